//! Opens, checks and closes buckets.

pub(super) mod backing;
pub(crate) mod conf;
pub(crate) mod create;
mod deleted;
pub(super) mod encryption;
pub(super) mod findings;
pub(super) mod identity;
mod idle;
pub(super) mod imports;
pub(super) mod kept;
mod notices;
pub(crate) mod removal;
pub(super) mod rescue;

use super::copies::Copies;
use super::mounts::{in_place, mountpoint};
use super::{Node, OpenBucket};
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::{BucketKind, BucketName, pasted};
use crate::registry::BucketConf;
use conf::bucket_id;
use identity::Backing;
use parking_lot::{Mutex, RwLock, RwLockWriteGuard};
use rustix::io::Errno;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;
use wizefs_fs::lz::has_stage;
use wizefs_fs::sealed::SealedBucket;
use wizefs_fs::{AnyBucket, BucketOptions, Durability, LoopbackBucket, LzBucket, ZipBucket, ZipOptions};
use wizefs_ledger::BucketId;

/// How long to wait for current users before a bucket is closed or reopened. An upload lasts as long as its client likes, and a
/// longer wait would block the whole node.
const USERS_PATIENCE: Duration = Duration::from_secs(5);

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

impl Node {
    /// The names of all buckets, sorted.
    pub(crate) fn bucket_names(&self) -> Vec<BucketName> {
        self.registry.lock().names().cloned().collect()
    }

    /// Whether a bucket of that name exists, and whether it is mounted.
    pub(crate) fn bucket_state(&self, name: &BucketName) -> (bool, bool) {
        let created = self.registry.lock().contains(name);
        (created, created && self.mount_state(name).0 == api::MountState::Mounted)
    }

    /// Check structure and mount state, without reading file contents.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`], and configuration that cannot be read.
    pub(crate) fn check(&self, name: &BucketName) -> Result<api::Checked> {
        let status = self.bucket_status(name)?;
        let (conf, damage) = self.conf_or_known(name)?;
        let mut problems: Vec<String> = self.flaws(&status)?.into_iter().map(|flaw| flaw.message).collect();
        if let (Some(first), Some(hint)) = (problems.first_mut(), damage.and_then(|error| error.hint)) {
            *first += &format!(": {hint}");
        }
        if !self.is_in_place(&conf) && !backing::is_there(&conf)? {
            problems.push(format!("the backing {} is missing", conf.originpath.display()));
        } else if let Some(problem) = super::health::inspect_identity(self, &conf) {
            problems.push(problem.message);
        }
        problems.extend(super::health::blockers(self).into_iter().take(1).map(|problem| problem.message));
        let days_after_deletion = super::versions::Versions::of(self).days_after_deletion(&bucket_id(&conf)?);
        let BucketConf { originpath: backing, adopted, .. } = conf;
        Ok(api::Checked {
            v: api::V,
            ok: problems.is_empty(),
            bucket: status,
            backing,
            adopted,
            days_after_deletion,
            problems,
        })
    }

    /// What is wrong with the description and the mount of a bucket, each with its remedy. A damaged description comes first.
    pub(super) fn flaws(&self, status: &api::BucketStatus) -> Result<Vec<Error>> {
        let name = &status.origin;
        let (conf, damage) = self.conf_or_known(name)?;
        let mut flaws = Vec::from_iter(damage);
        let mut add = |message: &str, remedy: &str| flaws.push(Error::new(Kind::Failed, message).hint(remedy));
        let mount = self.mount_hint(name);

        if let Some(import) = &status.importing {
            let encrypt = if status.locked.is_some() { " --encrypt" } else { "" };
            add("the import is unfinished", &format!("wizefs create {name}{encrypt} --from {}", pasted(&import.from)));
        }

        match self.ledger.bucket(&bucket_id(&conf)?)? {
            None => add("the ledger does not know this bucket", "restore the ledger that belongs to this root"),
            Some(known) if known.record.closed => {
                add(
                    "according to the ledger, it was deleted",
                    &format!("if you do not need its files: wizefs delete {name}"),
                );
            }
            Some(_) => {}
        }

        if status.locked == Some(true) && status.home.is_none() && self.has_unrecorded(name)? {
            add("its node was killed, and the last changes are recorded when it is mounted", &mount);
        }
        if let (api::MountState::Stale, Some(place)) = (status.state, &status.mountpoint) {
            add(&format!("there is a dead mount at {}, left by a node that was killed", place.display()), &mount);
        }
        if let Some(error) = self.cover_of(name) {
            add(&error.message, &error.hint.unwrap_or_default());
        }

        let open = self.open.lock().get(name).cloned();
        if let Some(trouble) = open.and_then(|bucket| bucket.fs_at_once()?.trouble()) {
            add(&trouble, "remove the cause; then unmount the bucket, and mount it again");
        }
        Ok(flaws)
    }

    /// Rewrite the archive of an lz bucket without holes.
    ///
    /// # Errors
    /// [`Kind::Unsupported`] for the other kinds; [`Kind::NoSpace`], [`Kind::Archive`].
    pub(crate) fn compact(&self, name: &BucketName) -> Result<api::Compacted> {
        let conf = self.conf(name)?;
        if conf.kind()? != BucketKind::Lz {
            let text = format!("{name} is a {} bucket: only lz buckets can be compacted", conf.kind()?.as_str());
            return Err(Error::new(Kind::Unsupported, text));
        }
        let before = std::fs::metadata(&conf.originpath).map_or(0, |found| found.len());
        let bucket = self.bucket(name)?;
        let compacted = bucket.fs()?.compact()?;
        self.seal_or_keep()?;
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
    pub(crate) fn bucket(&self, name: &BucketName) -> Result<Arc<OpenBucket>> {
        let bucket = self.stored_bucket(name)?;
        if bucket.is_locked || self.has_lost_key(&bucket) { Err(encryption::locked(name)) } else { Ok(bucket) }
    }

    /// As [`Node::bucket`], also for the locked copy of an encrypted bucket. Its paths and contents are the stored ones.
    pub(crate) fn stored_bucket(&self, name: &BucketName) -> Result<Arc<OpenBucket>> {
        let bucket = self.bucket_with(name, None)?;
        if self.has_lost_key(&bucket) && !Copies::of(self).follows(&self.conf(name)?)? {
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
        let conf = self.conf(name)?;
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
            is_locked: keys.is_none() && self.is_encrypted(&id)?,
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
        let adopted = self.with_confs(|confs| confs.get(name).filter(|conf| conf.adopted).cloned());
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
            return Err(in_place::covered(&conf.originpath));
        }
        Backing::of(self, conf).before_opening()?;
        // Opening writes to the disk. If it is nearly full, the ledger's reserve is released, so that files can still be removed.
        self.ledger.ease()?;
        let sink = Copies::of(self).sink_of(conf)?;
        let state = self.registry.lock().state_dir(&conf.origin);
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
        super::versions::Versions::of(self).keep_losses_of(&bucket_id(conf)?, &fs);
        let keys = || Ok(if let AnyBucket::Sealed(fs) = &fs { Some(Arc::clone(fs.keys())) } else { None });
        super::exclusions::Exclusions::read(&self.ledger, &bucket_id(conf)?, keys)?.apply(&fs);
        *recovered.lock() += recovery.recovered + recovery.foreign;
        Ok(fs)
    }

    /// The open bucket with this id.
    pub(super) fn open_bucket(&self, id: &BucketId) -> Option<Arc<OpenBucket>> {
        self.open.lock().values().find(|bucket| bucket.id == *id).cloned()
    }

    /// Wait for the current users of the bucket, record their changes, and close it.
    ///
    /// # Errors
    /// [`Kind::Busy`] if that takes too long.
    pub(super) fn close_bucket(&self, name: &BucketName) -> Result<()> {
        let _one_at_a_time = self.opening.lock();
        self.close_unopened(name)
    }

    /// Like [`Node::close_bucket`], for a caller that holds the lock `opening`.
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
}

/// Lock the file system of a bucket for exclusive use.
pub(super) fn alone(bucket: &OpenBucket) -> Result<RwLockWriteGuard<'_, AnyBucket>> {
    bucket.fs.try_write_for(USERS_PATIENCE).ok_or_else(|| {
        let error = Error::new(Kind::Busy, format!("{} is in use: files are being stored in it", bucket.name));
        error.hint("try again when the upload has ended")
    })
}
