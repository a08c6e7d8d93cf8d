//! Opens, checks and closes buckets.

pub mod check_times;
pub(crate) mod durability;
pub mod encryption;
mod exclusions;
pub mod findings;
pub mod follower;
pub mod identity;
mod idle;
pub(crate) mod mounted;
pub mod notices;
pub mod open_bucket;
pub mod replaced;
pub mod rights;
mod sink;
pub mod snapshots;
mod status;
pub mod stored;
pub mod waiting;
mod warnings;
mod watches;

use crate::catalog::conf::bucket_id;
use crate::catalog::{Catalog, backing, mountpoint};
use crate::chain::Chain;
use crate::chain::consensus::Consensus;
use crate::migrations::Migrations;
use crate::repositories::Repositories;
use identity::Backing;
use open_bucket::OpenBucket;
use parking_lot::{Mutex, RwLock, RwLockWriteGuard};
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::Weak;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_api::warning::Warning;
use wizefs_datadir::registry::BucketConf;
use wizefs_datadir::root::Root;
use wizefs_fs::lz::has_stage;
use wizefs_fs::sealed::SealedBucket;
use wizefs_fs::{AnyBucket, BucketOptions, Durability, LoopbackBucket, LzBucket, ZipBucket, ZipOptions};
use wizefs_ledger::{BucketId, Ledger};
use wizefs_runner::Runner;

/// How long to wait for current users before a bucket is closed or reopened. An upload lasts as long as its client likes, and a
/// longer wait would block the whole node.
const USERS_PATIENCE: Duration = Duration::from_secs(5);

/// Opens, unlocks and closes buckets, and knows the state of those that are open.
pub struct OpenBuckets {
    root: Root,
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    consensus: Arc<dyn Consensus>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    migrations: Arc<Migrations>,
    repositories: Arc<Repositories>,
    /// Buckets in use. Each is opened when it is first needed.
    pub open: Mutex<BTreeMap<BucketName, Arc<OpenBucket>>>,
    /// The keys of encrypted buckets, while these are open.
    pub(crate) unlocked: Mutex<BTreeMap<BucketName, encryption::Unlocked>>,
    /// One bucket is opened at a time.
    pub(crate) opening: Mutex<()>,
    /// Lazily unmounted buckets, which programs may still use.
    pub(crate) detached: Mutex<Vec<(BucketName, wizefs_fs::Mount)>>,
    checks: findings::Checks,
    /// What the last rescue or takeover of a bucket has to say.
    pub warnings: Mutex<BTreeMap<BucketName, Vec<Warning>>>,
    /// The keys with which the past of a bucket is open, although the bucket may be deleted.
    past_keys: Mutex<Vec<Weak<encryption::PastKeys>>>,
}

impl OpenBuckets {
    pub(crate) fn new(
        root: &Root,
        ledger: &Arc<Ledger>,
        runner: &Arc<Runner>,

        chain: &Arc<Chain>,
        catalog: &Arc<Catalog>,
        migrations: &Arc<Migrations>,
        repositories: &Arc<Repositories>,
    ) -> Arc<OpenBuckets> {
        Arc::new(OpenBuckets {
            root: root.clone(),
            ledger: Arc::clone(ledger),
            runner: Arc::clone(runner),
            consensus: Arc::clone(&chain.consensus),
            chain: Arc::clone(chain),
            catalog: Arc::clone(catalog),
            migrations: Arc::clone(migrations),
            repositories: Arc::clone(repositories),
            open: Mutex::default(),
            unlocked: Mutex::default(),
            opening: Mutex::default(),
            detached: Mutex::default(),
            checks: findings::Checks::default(),
            warnings: Mutex::default(),
            past_keys: Mutex::default(),
        })
    }

    /// Rewrite the archive of an lz bucket without holes.
    ///
    /// # Errors
    /// [`Kind::Unsupported`] for the other kinds; [`Kind::NoSpace`], [`Kind::Archive`].
    pub fn compact(&self, name: &BucketName) -> Result<api::Compacted> {
        let conf = self.catalog.conf(name)?;
        if conf.kind()? != BucketKind::Lz {
            let text = format!("{name} is a {} bucket: only lz buckets can be compacted", conf.kind()?.as_str());
            return Err(Error::new(Kind::Unsupported, text));
        }
        let before = std::fs::metadata(&conf.originpath).map_or(0, |found| found.len());
        let bucket = self.bucket(name)?;
        let compacted = bucket.fs()?.compact()?;
        self.chain.seal_or_keep()?;
        Ok(api::Compacted {
            v: api::V,
            bucket: name.clone(),
            archive: conf.originpath,
            bytes_before: before,
            bytes: compacted.length,
        })
    }

    /// Return the bucket, and open it if necessary. Opening recovers what a crash left.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`], and whatever prevents opening the bucket.
    pub fn bucket(&self, name: &BucketName) -> Result<Arc<OpenBucket>> {
        let bucket = self.stored_bucket(name)?;
        if bucket.is_locked || self.has_lost_key(&bucket) { Err(encryption::locked(name)) } else { Ok(bucket) }
    }

    /// As [`OpenBuckets::bucket`], also for the locked copy of an encrypted bucket. Its paths and contents are the stored ones.
    pub fn stored_bucket(&self, name: &BucketName) -> Result<Arc<OpenBucket>> {
        let bucket = self.bucket_with(name, None)?;
        if self.has_lost_key(&bucket) && !self.catalog.follows(&self.catalog.conf(name)?)? {
            return Err(encryption::locked(name));
        }
        Ok(bucket)
    }

    /// Return the bucket with these promises. If it is open with others, it is reopened.
    pub(super) fn bucket_with(&self, name: &BucketName, wanted: Option<Promises>) -> Result<Arc<OpenBucket>> {
        let known = self.open.lock().get(name).cloned();
        if known.is_none() {
            self.wait_for_disk(name);
        }
        if wanted.is_none()
            && let Some(bucket) = known.filter(|bucket| !self.is_outdated(bucket))
        {
            return Ok(bucket);
        }
        // Held while opening, so that no bucket is opened twice; not the table's own lock, because the sealer needs that.
        let _one_at_a_time = self.opening.lock();
        // Read this only now, because a delete may have been in progress before.
        let conf = self.catalog.conf(name)?;
        let mut known = self.open.lock().get(name).cloned();
        if known.take_if(|bucket| self.is_outdated(bucket)).is_some()
            && let Err(error) = self.close_unopened(name)
        {
            if self.open.lock().contains_key(name) {
                return Err(error);
            }
            // Changes that are stored beside the archive are recovered when it is opened below.
            tracing::warn!(bucket = %name, %error, "the archive was changed by another program: opened again");
        }
        // A copy was just unlocked.
        if known.take_if(|bucket| bucket.is_locked && self.unlocked.lock().contains_key(name)).is_some() {
            self.close_unopened(name)?;
        }
        if let Some(bucket) = known {
            let promises = *bucket.options.lock();
            if let Some(wanted) = wanted.filter(|wanted| *wanted != promises) {
                self.refuse_while_detached(name)?;
                drop(bucket.recording.lock());
                let mut fs = alone(&bucket)?;
                fs.close()?;
                *fs = self.open_fs(&conf, wanted, &bucket.recovered)?;
                *bucket.options.lock() = wanted;
            }
            return Ok(bucket);
        }
        let promises = wanted.unwrap_or(Promises::NONE);
        let recovered = Mutex::new(0);
        let fs = self.open_fs(&conf, promises, &recovered)?;
        let id = bucket_id(&conf)?;
        let keys = if let AnyBucket::Sealed(fs) = &fs { Some(Arc::clone(fs.keys())) } else { None };
        let bucket = Arc::new(OpenBucket {
            name: name.clone(),
            id,
            is_locked: keys.is_none() && self.catalog.is_encrypted(&id)?,
            keys,
            fs: RwLock::new(fs),
            adopted: conf.adopted,
            unused: AtomicU32::new(0),
            closed: AtomicBool::new(false),
            has_ended_mount: AtomicBool::new(false),
            options: Mutex::new(promises),
            mount: Mutex::new(None),
            recording: Mutex::new(()),
            recovered,
        });
        self.open.lock().insert(name.clone(), Arc::clone(&bucket));
        Ok(bucket)
    }

    /// Wait for a disk that hangs, without the lock that all other buckets need.
    pub(super) fn wait_for_disk(&self, name: &BucketName) {
        let adopted = self.catalog.with_confs(|confs| confs.get(name).filter(|conf| conf.adopted).cloned());
        if let Some(conf) = adopted {
            let _reported_by_the_opening = rustix::fs::statvfs(&conf.originpath);
        }
    }

    /// Whether another program has changed the archive of an open, unmounted bucket. If so, it must be reopened.
    fn is_outdated(&self, bucket: &OpenBucket) -> bool {
        let is_mounted = || bucket.mount.try_lock().is_none_or(|mounted| mounted.is_some());
        bucket.fs_at_once().is_some_and(|fs| fs.is_outdated())
            && !is_mounted()
            && !self.has_detached_mount(&bucket.name)
    }

    fn open_fs(&self, conf: &BucketConf, promises: Promises, recovered: &Mutex<u64>) -> Result<AnyBucket> {
        // Through a mount of wizefs, the bucket would read that mount and not its backing.
        if mountpoint::mounted_at(&mountpoint::real(&conf.originpath))? == mountpoint::MountedThere::Wizefs {
            return Err(backing::covered(&conf.originpath));
        }
        Backing::of(self, conf).before_opening()?;
        // Opening writes to the disk. If it is nearly full, the ledger's reserve is released, so that files can still be removed.
        self.ledger.ease()?;
        let sink = self.sink_of(conf)?;
        let state = self.catalog.registry.lock().state_dir(&conf.origin);
        let passphrase = conf.passfile.as_deref().map(backing::passphrase).transpose()?;
        if conf.kind()? == BucketKind::Zip {
            let opened = backing::unlock(passphrase.as_ref(), |passphrase| {
                let archive = ZipOptions { archive: conf.originpath.clone(), state: state.clone(), passphrase };
                ZipBucket::open(archive, Arc::clone(&sink))
            });
            return Ok(AnyBucket::Zip(opened?));
        }
        let options = BucketOptions {
            backing: conf.originpath.clone(),
            state: state.clone(),
            adopted: conf.adopted,
            durability: match promises.durability {
                api::Durability::Relaxed => Durability::Relaxed,
                api::Durability::Close => Durability::Close,
                api::Durability::Strict => Durability::Strict,
            },
            read_only: promises.read_only,
            exclusive: promises.exclusive,
        };
        let (fs, recovery) = if conf.kind()? == BucketKind::Lz {
            match LzBucket::open(options, Arc::clone(&sink)) {
                // If nothing can be written, the archive is opened for reading only.
                Err(error) if (error.errno() == Errno::ROFS || error.is_full()) && !has_stage(&conf.originpath) => {
                    tracing::warn!(bucket = %conf.origin, %error, "the archive can only be read");
                    let archive = ZipOptions { archive: conf.originpath.clone(), state, passphrase: None };
                    return Ok(AnyBucket::Zip(ZipBucket::open(archive, sink)?));
                }
                opened => {
                    let (bucket, recovery) = opened?;
                    (AnyBucket::Lz(bucket), recovery)
                }
            }
        } else if let Some(key) = self.key_to_open(conf)? {
            let (bucket, recovery) = SealedBucket::open(options, key.secret(), sink)?;
            (AnyBucket::Sealed(bucket), recovery)
        } else {
            let (bucket, recovery) = LoopbackBucket::open(options, sink)?;
            (AnyBucket::Loopback(bucket), recovery)
        };
        self.repositories.keep_losses_of(&bucket_id(conf)?, &fs);
        let keys = || Ok(if let AnyBucket::Sealed(fs) = &fs { Some(Arc::clone(fs.keys())) } else { None });
        crate::exclusions::Exclusions::read(&self.ledger, &bucket_id(conf)?, keys)?.apply(&fs);
        *recovered.lock() += recovery.recovered + recovery.foreign;
        Ok(fs)
    }

    /// The open bucket with this id.
    pub fn open_bucket(&self, id: &BucketId) -> Option<Arc<OpenBucket>> {
        self.open.lock().values().find(|bucket| bucket.id == *id).cloned()
    }

    /// Wait for the current users of the bucket, record their changes, and close it.
    ///
    /// # Errors
    /// [`Kind::Busy`] if that takes too long.
    pub fn close_bucket(&self, name: &BucketName) -> Result<()> {
        let _one_at_a_time = self.opening.lock();
        self.close_unopened(name)
    }

    /// Like [`OpenBuckets::close_bucket`], for a caller that holds the lock `opening`.
    pub(super) fn close_unopened(&self, name: &BucketName) -> Result<()> {
        let Some(bucket) = self.open.lock().get(name).cloned() else { return Ok(()) };
        let fs = alone(&bucket)?;
        let closed = fs.close();
        // Changes that could not be written into an archive are stored beside it. They are recovered when the bucket is reopened.
        if closed.is_ok() || matches!(&*fs, AnyBucket::Lz(_)) {
            self.open.lock().remove(name);
            // The locked copy of a bucket is closed because it was just unlocked.
            if !bucket.is_locked {
                self.forget_key(name);
            }
            bucket.closed.store(true, Ordering::Release);
        }
        Ok(closed?)
    }

    pub fn open_buckets(&self) -> Vec<Arc<OpenBucket>> {
        self.open.lock().values().cloned().collect()
    }
}

/// What a bucket promises while it is open.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Promises {
    pub(super) durability: api::Durability,
    pub(super) read_only: bool,
    pub(super) exclusive: bool,
}

impl Promises {
    /// The promises of a bucket that is not mounted.
    pub(super) const NONE: Promises =
        Promises { durability: api::Durability::Relaxed, read_only: false, exclusive: false };
}

/// Lock the file system of a bucket for exclusive use.
pub(super) fn alone(bucket: &OpenBucket) -> Result<RwLockWriteGuard<'_, AnyBucket>> {
    bucket.fs.try_write_for(USERS_PATIENCE).ok_or_else(|| {
        let error = Error::new(Kind::Busy, format!("{} is in use: files are being stored in it", bucket.name));
        error.hint("try again when the upload has ended")
    })
}
