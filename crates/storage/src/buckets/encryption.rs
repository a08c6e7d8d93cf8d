//! Encrypted buckets: their key files, and the keys of those that are unlocked.
//!
//! A bucket is unlocked while it is open with its key. The key file is in the bucket's own folder and among its stored files, so
//! that a copy of either is enough.

use super::OpenBuckets;
use super::open_bucket::OpenBucket;
use crate::catalog::conf::bucket_id;
use crate::catalog::{Catalog, backing};
use rustix::process::{DumpableBehavior, set_dumpable_behavior};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::Weak;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_datadir::registry::BucketConf;
use wizefs_datadir::{config, recovery_key, text_file};
use wizefs_fs::cipher::BucketKeys;
use wizefs_fs::sealed::{KEY_FILE, is_all_recorded};
use wizefs_fs::{AnyBucket, BucketPath};
use wizefs_ledger::{Bucket, BucketId, BucketKey, Content, Counts, EntryNode, KeyError, Leaf, TreePath};

/// A bucket that was unlocked: its key, and the content of the key file that opened.
#[derive(Clone)]
pub struct Unlocked {
    pub key: BucketKey,
    file: Vec<u8>,
}

/// The key file of an encrypted bucket in its own folder below `root`, or among its files if that one is gone. `None` for a bucket
/// that is not encrypted.
pub fn key_file(root: &Path, name: &BucketName) -> Option<PathBuf> {
    let folder = root.join("buckets").join(name.as_str());
    let (own, stored) = (folder.join(KEY_FILE), folder.join("data").join(KEY_FILE));
    if own.is_file() {
        return Some(own);
    }
    // A bucket that is not encrypted may have a file with that name, even the key file of another bucket.
    let bucket = BucketKey::bucket_of(&stored)?;
    let conf = std::fs::read(folder.join("wizefs.conf")).ok();
    let conf = conf.and_then(|bytes| text_file::json::<BucketConf>(&bytes).ok());
    conf.is_none_or(|conf| conf.id == bucket.to_string()).then_some(stored)
}

pub(crate) fn locked(name: &BucketName) -> Error {
    Error::new(Kind::Passphrase, format!("{name} is encrypted, and locked")).hint(format!("wizefs mount {name}"))
}

pub fn failed(name: &BucketName, error: KeyError) -> Error {
    let wrong = format!("the passphrase of {name} is wrong");
    match error {
        KeyError::Passphrase(_) => Error::new(Kind::Passphrase, wrong)
            .hint(format!("try again, or use a recovery file: wizefs bucket passwd {name} --recovery FILE")),
        KeyError::Malformed(_) => Error::new(Kind::Damaged, error.to_string()),
        KeyError::Io(..) | KeyError::Sealed(_) | KeyError::Random(_) => Error::new(Kind::Failed, error.to_string()),
    }
}

/// The key in the content of a key file, for a bucket that this machine does not have.
pub(crate) fn open_key(
    name: &BucketName,
    id: &BucketId,
    file: &[u8],
    passphrase: &api::Passphrase,
) -> Result<BucketKey> {
    let (key, bucket) =
        BucketKey::open(file, Path::new(KEY_FILE), &passphrase.0).map_err(|e| failed(name, e).without_hint())?;
    if bucket != *id {
        return Err(Error::new(Kind::Damaged, format!("the key file of {name} is of another bucket")).without_hint());
    }
    forbid_core_dumps();
    Ok(key)
}

/// A core dump would put the keys in the memory of the node on the disk.
fn forbid_core_dumps() {
    if let Err(errno) = set_dumpable_behavior(DumpableBehavior::NotDumpable) {
        tracing::warn!(%errno, "a core dump of the node would contain the key");
    }
}

/// Why a new bucket cannot be encrypted, if so.
///
/// # Errors
/// [`Kind::Unsupported`].
pub fn may_encrypt(request: &api::Create, kind: BucketKind) -> Result<()> {
    let name = &request.origin;
    if kind != BucketKind::Loopback {
        let text = format!("{name} would be a {} bucket, which cannot be encrypted", kind.as_str());
        return Err(Error::new(Kind::Unsupported, text).hint(format!("wizefs create {name} --kind loopback --encrypt")));
    }
    Ok(())
}

impl OpenBuckets {
    /// Whether the key of a bucket is missing; `None` for one that is not encrypted.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub(super) fn is_locked(&self, conf: &BucketConf) -> Result<Option<bool>> {
        let Ok(id) = bucket_id(conf) else { return Ok(None) };
        Ok(self.catalog.is_encrypted(&id)?.then(|| !self.unlocked.lock().contains_key(&conf.origin)))
    }

    /// The files of a bucket that its owner has stored: without the key file of an encrypted one.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub fn own_files(&self, bucket: &Bucket) -> Result<Counts> {
        let Counts { files, directories, bytes } = bucket.counts;
        let key = TreePath::new(KEY_FILE.as_bytes()).map_err(|e| Error::new(Kind::Internal, e.to_string()))?;
        let stored = match bucket.record.kind {
            wizefs_ledger::BucketKind::Sealed => self.ledger.entry(&bucket.id, &key)?,
            _ => None,
        };
        let Some(EntryNode::Leaf(Leaf { content: Content::File { size, .. }, .. })) = stored.map(|entry| entry.node)
        else {
            return Ok(bucket.counts);
        };
        Ok(Counts { files: files.saturating_sub(1), directories, bytes: bytes.saturating_sub(size) })
    }

    /// The key of an encrypted bucket.
    ///
    /// # Errors
    /// [`Kind::Passphrase`] while it is locked.
    pub fn key(&self, name: &BucketName) -> Result<BucketKey> {
        self.unlocked.lock().get(name).map(|known| known.key.clone()).ok_or_else(|| locked(name))
    }

    /// The key with which the files of a bucket are opened; `None` if they are opened as they are stored. Those are the files of a
    /// bucket that is not encrypted, and of a locked copy, which this node keeps for another one and cannot read.
    ///
    /// # Errors
    /// As [`OpenBuckets::key`].
    pub(super) fn key_to_open(&self, conf: &BucketConf) -> Result<Option<BucketKey>> {
        if !self.catalog.is_encrypted(&bucket_id(conf)?)? {
            return Ok(None);
        }
        match self.key(&conf.origin) {
            Err(_) if self.catalog.follows(conf)? => Ok(None),
            key => key.map(Some),
        }
    }

    /// Write the key file of a bucket that is on the ledger now, and unlock it.
    pub fn keep_key(&self, conf: &BucketConf, key: BucketKey, passphrase: &api::Passphrase) -> Result<()> {
        let name = &conf.origin;
        let file = key.sealed(&bucket_id(conf)?, &passphrase.0).map_err(|error| failed(name, error))?;
        let state = self.catalog.registry.lock().state_dir(name);
        config::save(&state.join(KEY_FILE), &file, 0o600)?;
        self.unlocked.lock().insert(name.clone(), Unlocked { key, file });
        Ok(())
    }

    /// Unlock a bucket with the key that it had a moment ago. Its key file is read again, because a newer one may have arrived.
    pub(crate) fn unlock_again(&self, name: &BucketName, key: BucketKey) -> Result<()> {
        let file = self.key_files(&self.catalog.conf(name)?).iter().find_map(|path| std::fs::read(path).ok());
        self.unlocked.lock().insert(name.clone(), Unlocked { key, file: file.ok_or_else(|| locked(name))? });
        Ok(())
    }

    /// Unlock a bucket that is about to be mounted, or remember the file with the passphrase of an archive.
    ///
    /// # Errors
    /// As [`OpenBuckets::unlock`]; [`Kind::Unsupported`] if there is nothing to unlock.
    pub(crate) fn unlock_to_mount(&self, conf: BucketConf, request: &api::MountRequest) -> Result<BucketConf> {
        match &request.passfile {
            // The command did not know that the bucket is encrypted, because there was no key file yet.
            Some(passfile) if self.catalog.is_encrypted(&bucket_id(&conf)?)? => {
                let passphrase = api::Passphrase(backing::passphrase(passfile)?.for_new());
                self.unlock(&conf, Some(&passphrase)).map(|()| conf)
            }
            passfile => {
                let conf = self.with_passfile(conf, passfile.as_deref())?;
                self.unlock(&conf, request.passphrase.as_ref()).map(|()| conf)
            }
        }
    }

    /// Unlock a bucket that is about to be opened.
    ///
    /// # Errors
    /// [`Kind::Passphrase`] for a wrong passphrase, or none; [`Kind::Usage`] if the bucket is not encrypted; [`Kind::Damaged`] if
    /// no key file is left.
    pub fn unlock(&self, conf: &BucketConf, passphrase: Option<&api::Passphrase>) -> Result<()> {
        let (name, id) = (&conf.origin, bucket_id(conf)?);
        let Some(passphrase) = passphrase else {
            return if self.catalog.is_encrypted(&id)? { self.key(name).map(drop) } else { Ok(()) };
        };
        if !self.catalog.is_encrypted(&id)? {
            return Err(Error::new(Kind::Usage, format!("{name} is not encrypted: it has no passphrase")));
        }
        let unlocked = self.open_key_file(conf, passphrase)?;
        self.unlocked.lock().insert(name.clone(), unlocked);
        Ok(())
    }

    /// The key of an encrypted bucket, for somebody who has its passphrase.
    ///
    /// # Errors
    /// As [`OpenBuckets::unlock`].
    pub fn open_key_file(&self, conf: &BucketConf, passphrase: &api::Passphrase) -> Result<Unlocked> {
        let (name, id) = (&conf.origin, bucket_id(conf)?);
        let mut problem = None;
        for path in self.key_files(conf) {
            let Ok(file) = std::fs::read(&path) else { continue };
            match BucketKey::open(&file, &path, &passphrase.0) {
                Ok((key, bucket)) if bucket == id => {
                    forbid_core_dumps();
                    return Ok(Unlocked { key, file });
                }
                Ok(_) => problem = Some(Error::new(Kind::Damaged, format!("{} is of another bucket", path.display()))),
                // The other one may be older, and have an older passphrase.
                Err(error @ KeyError::Passphrase(_)) => return Err(failed(name, error)),
                Err(error) => problem = Some(failed(name, error)),
            }
        }
        let missing = || Error::new(Kind::Damaged, format!("the key file of {name} is missing"));
        let hint = format!(
            "restore {KEY_FILE} from a copy, or use a recovery file: wizefs bucket passwd {name} --recovery FILE"
        );
        Err(problem.unwrap_or_else(missing).hint(hint))
    }

    /// Remember another file with the passphrase. An open bucket is closed, so that it is reopened with the new passphrase.
    pub fn with_passfile(&self, conf: BucketConf, passfile: Option<&Path>) -> Result<BucketConf> {
        let Some(passfile) = passfile else { return Ok(conf) };
        if conf.kind()? != BucketKind::Zip {
            let text = format!("{} has no encrypted members: only zip buckets can have them", conf.origin);
            return Err(Error::new(Kind::Unsupported, text));
        }
        backing::passphrase(passfile)?;
        self.close_bucket(&conf.origin)?;
        let conf = BucketConf { passfile: Some(passfile.to_owned()), ..conf };
        self.catalog.registry.lock().put_bucket(&conf)?;
        Ok(conf)
    }

    /// Where the key file is: in the bucket's own folder, and among its files.
    fn key_files(&self, conf: &BucketConf) -> [PathBuf; 2] {
        [self.catalog.registry.lock().state_dir(&conf.origin).join(KEY_FILE), conf.originpath.join(KEY_FILE)]
    }

    /// Put back what is missing or altered of the key file of an unlocked bucket.
    ///
    /// # Errors
    /// It cannot be written.
    pub fn restore_key_file(&self, conf: &BucketConf, bucket: &OpenBucket) -> Result<()> {
        let Some(Unlocked { file, .. }) = self.unlocked.lock().get(&conf.origin).cloned() else { return Ok(()) };
        let [own, stored] = self.key_files(conf);
        let is_same = |path: &Path| std::fs::read(path).is_ok_and(|found| found == file);
        if !is_same(&own) {
            config::save(&own, &file, 0o600)?;
        }
        if is_same(&stored) {
            return Ok(());
        }
        let used = bucket.fs()?;
        let AnyBucket::Sealed(fs) = &*used else { return Ok(()) };
        let path = BucketPath::new(KEY_FILE).map_err(|e| Error::new(Kind::Internal, e.to_string()))?;
        fs.inner().put(&path, Some(0o600), None, &mut &file[..])?;
        Ok(())
    }

    /// Whether a locked bucket may have changes that are not recorded, because the node was killed. A copy records nothing.
    ///
    /// # Errors
    /// Its own folder cannot be read.
    pub fn has_unrecorded(&self, name: &BucketName) -> Result<bool> {
        let is_open = self.open.lock().contains_key(name);
        if is_open || self.catalog.is_copy(&bucket_id(&self.catalog.conf(name)?)?)? {
            return Ok(false);
        }
        let state = self.catalog.registry.lock().state_dir(name);
        Ok(is_all_recorded(&state).map(|is_all| !is_all)?)
    }

    /// This node has only a copy of a bucket from now on. Its own key file would keep an old passphrase, because the new home changes
    /// only the one among the files.
    pub fn leave_key(&self, name: &BucketName) -> Result<()> {
        let [own, stored] = self.key_files(&self.catalog.conf(name)?);
        if stored.is_file() && own.is_file() {
            std::fs::remove_file(&own)
                .map_err(|e| Error::io(Kind::Failed, format!("cannot remove {}", own.display()), &e))?;
        }
        Ok(())
    }

    /// Lock a bucket that was unlocked for something that failed or is done.
    pub fn lock_again(&self, name: &BucketName) {
        let is_unlocked = self.unlocked.lock().contains_key(name);
        if is_unlocked
            && !self.is_served(name)
            && let Err(error) = self.close_bucket(name)
        {
            tracing::warn!(bucket = %name, "locked, but still open: {error}");
        }
        if self.mount_request(name).is_none() {
            self.forget_key(name);
        }
    }

    /// Lock a bucket at once. Programs in a detached mount and requests that have begun can finish.
    pub(crate) fn forget_key(&self, name: &BucketName) {
        if self.unlocked.lock().remove(name).is_some() {
            self.forget_checks(name);
        }
    }

    /// Whether a bucket was locked, and is not closed yet.
    pub(super) fn has_lost_key(&self, bucket: &OpenBucket) -> bool {
        bucket.keys.is_some() && !self.unlocked.lock().contains_key(&bucket.name)
    }

    /// The keys of an encrypted bucket that is open and unlocked.
    pub fn unlocked_keys(&self, id: &BucketId) -> Option<Arc<BucketKeys>> {
        self.open_bucket(id).filter(|bucket| !self.has_lost_key(bucket))?.keys.clone()
    }

    /// The recovery file of an encrypted bucket, for somebody who has its passphrase.
    ///
    /// # Errors
    /// [`Kind::Unsupported`] if it is not encrypted; as `Mounts::mount` for a wrong passphrase.
    pub fn recovery_of(&self, name: &BucketName, request: &api::RecoveryRequest) -> Result<api::Recovery> {
        let conf = self.encrypted_conf(name)?;
        let text = recovery_key::text(&self.open_key_file(&conf, &request.passphrase)?.key);
        let content = api::Passphrase(text.as_bytes().to_vec().into());
        Ok(api::Recovery { v: api::V, bucket: name.clone(), content })
    }

    /// The configuration of an encrypted bucket.
    pub fn encrypted_conf(&self, name: &BucketName) -> Result<BucketConf> {
        let conf = self.catalog.conf(name)?;
        if !self.catalog.is_encrypted(&bucket_id(&conf)?)? {
            return Err(Error::new(Kind::Unsupported, format!("{name} is not encrypted: it has no passphrase")));
        }
        Ok(conf)
    }

    /// The key in the recovery file that somebody gives instead of the passphrase, if it opens this bucket.
    pub fn recovered(&self, conf: &BucketConf, request: &api::NewPassphrase) -> Result<Option<BucketKey>> {
        let name = &conf.origin;
        let key = match (&request.recovery, &request.recovery_content) {
            (Some(path), _) => recovery_key::load(path)?,
            (None, Some(content)) => recovery_key::parse(content.bytes(), "this")
                .map_err(|error| Error { kind: Kind::Passphrase, ..error })?,
            (None, None) => return Ok(None),
        };
        if !wizefs_fs::sealed::is_key_of(&conf.originpath, key.secret())? {
            return Err(Error::new(
                Kind::Passphrase,
                format!("this is the recovery key of another bucket than {name}"),
            ));
        }
        Ok(Some(key))
    }
}

/// The past of a bucket is unlocked while this lives.
pub(crate) struct PastKeys {
    bucket: BucketId,
    keys: Arc<BucketKeys>,
}

impl OpenBuckets {
    pub(crate) fn unlock_past(&self, bucket: BucketId, keys: Arc<BucketKeys>) -> Arc<PastKeys> {
        let unlocked = Arc::new(PastKeys { bucket, keys });
        let mut all = self.past_keys.lock();
        all.retain(|keys| keys.strong_count() > 0);
        all.push(Arc::downgrade(&unlocked));
        unlocked
    }

    fn past_keys(&self, id: &BucketId) -> Option<Arc<BucketKeys>> {
        let all = self.past_keys.lock();
        all.iter().filter_map(Weak::upgrade).find(|past| past.bucket == *id).map(|past| Arc::clone(&past.keys))
    }
}

/// The keys of an encrypted bucket, which must be unlocked.
pub(crate) fn keys_of(buckets: &OpenBuckets, name: &BucketName, id: &BucketId) -> Result<Option<Arc<BucketKeys>>> {
    if !buckets.catalog.is_encrypted(id)? {
        return Ok(None);
    }
    if is_here(&buckets.catalog, name, id) {
        return Ok(Some(Arc::new(BucketKeys::new(buckets.key(name)?.secret()))));
    }
    buckets.past_keys(id).map(Some).ok_or_else(|| {
        let error = Error::new(Kind::Passphrase, format!("{name} was encrypted, and is locked"));
        error.hint(format!("a mount of its past unlocks it: wizefs mount {name} --at WHEN --passfile FILE"))
    })
}

/// Whether this is the bucket that has this name on this machine now.
pub(crate) fn is_here(catalog: &Catalog, name: &BucketName, id: &BucketId) -> bool {
    catalog.conf(name).and_then(|conf| bucket_id(&conf)).is_ok_and(|present| present == *id)
}
