//! The folders of deleted buckets. A delete only renames a bucket's folder to `buckets/.kept-ID`, so it needs no room, and an
//! undelete renames it back.
//!
//! The ledger changes first, and says where each folder belongs. [`crate::removal`] moves it there after a kill, after a
//! statement that came too late, and on a machine with a copy.

use super::Catalog;
use super::conf::bucket_id;
use crate::chain::notary::Notary;
use std::collections::BTreeSet;
use std::io;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_datadir::config::unreadable;
use wizefs_datadir::registry::{self, BucketConf, Registry};
use wizefs_datadir::root::{Root, make_folder};
use wizefs_datadir::text_file;
use wizefs_fs::remove_tree;
use wizefs_ledger::{Body, Bucket, BucketId, LogScope, Logged, Order, Transaction};

/// Prefix of the folders that are kept.
const KEPT: &str = ".kept-";
/// Prefix of those that are being erased.
pub(super) const ERASING: &str = ".deleted-";
/// How the names of a bucket's own archive, and of the folder beside it, end.
const ARCHIVE_ENDINGS: [&str; 2] = [".zip", ".zip.lzfs"];

/// Where the folder of a bucket is while that is deleted. It need not exist.
pub struct KeptFolder {
    pub path: PathBuf,
    /// Its name while it is being erased.
    pub(crate) erasing: PathBuf,
}

impl KeptFolder {
    pub fn of(root: &Root, id: &BucketId) -> KeptFolder {
        let [path, erasing] = [KEPT, ERASING].map(|prefix| root.buckets().join(format!("{prefix}{id}")));
        KeptFolder { path, erasing }
    }

    /// The buckets that have one.
    pub(crate) fn all(root: &Root) -> impl Iterator<Item = BucketId> {
        let entries = std::fs::read_dir(root.buckets()).into_iter().flatten().flatten();
        entries.filter_map(|entry| entry.file_name().to_str()?.strip_prefix(KEPT)?.parse().ok())
    }

    pub fn exists(&self) -> bool {
        !matches!(self.path.try_exists(), Ok(false))
    }

    pub fn conf(&self) -> Result<BucketConf> {
        let path = self.path.join("wizefs.conf");
        let text = std::fs::read(&path)
            .map_err(|e| Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e))?;
        text_file::json(&text).map_err(|problem| unreadable(&path, &problem))
    }

    /// Make one without files.
    pub fn make_empty(&self, name: &BucketName, id: &BucketId) -> Result<()> {
        // The next start removes an unfinished one.
        make_folder(&self.erasing, 0o700)?;
        let backing = self.erasing.join("data");
        super::backing::make(BucketKind::Loopback, &backing)?;
        let conf = BucketConf::new(name.clone(), BucketKind::Loopback, backing, false);
        registry::write_conf(&self.erasing, &BucketConf { id: id.to_string(), ..conf })?;
        registry::move_folder(&self.erasing, &self.path)
            .map_err(|e| Error::io(Kind::Root, format!("cannot make {}", self.path.display()), &e))
    }

    /// Give its archive the name that this backing has.
    pub(crate) fn prepare(&self, conf: &BucketConf) -> io::Result<()> {
        let archive = conf.originpath.file_name().and_then(|name| name.to_str()?.strip_suffix(".zip"));
        for entry in std::fs::read_dir(&self.path)?.collect::<io::Result<Vec<_>>>()? {
            let name = entry.file_name().to_string_lossy().into_owned();
            let ending = ARCHIVE_ENDINGS.iter().find(|ending| name.ends_with(**ending));
            if let Some((archive, ending)) = archive.zip(ending).filter(|_| !conf.adopted) {
                std::fs::rename(entry.path(), self.path.join(format!("{archive}{ending}")))?;
            }
        }
        Ok(())
    }

    /// Remove it with all its files. The next start continues after a kill.
    fn erase(&self) -> Result<()> {
        let unless_gone = |result: io::Result<()>, path: &Path| match result {
            Err(e) if e.kind() != io::ErrorKind::NotFound => {
                let what = format!("some files of a deleted bucket are still in {}", path.display());
                Err(Error::io(Kind::Failed, what, &e).hint("remove that folder by hand"))
            }
            _ => Ok(()),
        };
        unless_gone(registry::move_folder(&self.path, &self.erasing), &self.path)?;
        unless_gone(wizefs_fs::remove_tree(&self.erasing), &self.erasing)
    }
}

impl Catalog {
    /// The description in a kept folder, with the path that the backing has now.
    pub(crate) fn kept_conf(&self, id: &BucketId) -> Result<BucketConf> {
        let folder = KeptFolder::of(&self.root, id);
        let mut conf = folder.conf()?;
        if !conf.adopted {
            let former = self.registry.lock().own_backing(&conf.origin, conf.kind()?);
            conf.originpath = folder.path.join(former.file_name().unwrap_or_default());
        }
        Ok(conf)
    }

    /// The description of a bucket whose folder is here, whether or not it is deleted. A damaged one is reported elsewhere.
    pub(crate) fn live_or_kept_conf(&self, id: &BucketId) -> Option<BucketConf> {
        let hex = id.to_string();
        let live = self.with_confs(|confs| confs.values().find(|conf| conf.id == hex).cloned());
        live.or_else(|| self.kept_conf(id).ok())
    }

    /// The name under which this machine has the folder of a bucket.
    fn name_here(&self, id: &BucketId) -> Option<BucketName> {
        let id = id.to_string();
        self.with_confs(|confs| confs.values().find(|conf| conf.id == id).map(|conf| conf.origin.clone()))
    }

    /// Whether a folder of this bucket belongs under its name. Under stake, a copy outlasts the deletion.
    pub(crate) fn needs_name(&self, bucket: &Bucket) -> bool {
        let is_of_stranger = self.ledger.has_strangers() && bucket.record.owner != *self.ledger.own().public();
        !bucket.record.closed || is_of_stranger
    }

    /// Whether this machine has a folder of the bucket under any name, or one that is about to get its name.
    pub fn uses_folder_of(&self, bucket: &Bucket) -> bool {
        let is_returning = || self.needs_name(bucket) && KeptFolder::of(&self.root, &bucket.id).exists();
        self.name_here(&bucket.id).is_some() || is_returning()
    }

    /// The name of a folder that must give it up, because its bucket is deleted or has another name.
    pub(crate) fn outdated_name(&self, bucket: &Bucket) -> Result<Option<BucketName>> {
        let Some(name) = self.name_here(&bucket.id) else { return Ok(None) };
        if self.needs_name(bucket) {
            return Ok((name.as_str() != bucket.record.name.as_str()).then_some(name));
        }
        // Other folders do not have the last files, so they go as copies do.
        let has_last_files = bucket.record.owner == *self.ledger.own().public()
            && !self.is_behind(&bucket.id)?
            && !self.has_outdated_files()?;
        Ok(has_last_files.then_some(name))
    }

    /// The buckets whose folders are not where the ledger wants them.
    pub fn unsettled_folders(&self) -> Result<Vec<Bucket>> {
        let mut ids: BTreeSet<BucketId> = KeptFolder::all(&self.root).collect();
        self.with_confs(|confs| ids.extend(confs.values().filter_map(|conf| bucket_id(conf).ok())));

        let mut unsettled = Vec::new();
        for id in ids {
            let Some(bucket) = self.ledger.bucket(&id)? else { continue };
            let is_returning = self.needs_name(&bucket) && KeptFolder::of(&self.root, &id).exists();
            if is_returning || self.outdated_name(&bucket)?.is_some() {
                unsettled.push(bucket);
            }
        }
        Ok(unsettled)
    }

    /// Refuse a name that a folder on this machine has. A create that has failed may have left an empty one.
    pub fn check_folder_is_free(&self, name: &BucketName) -> Result<()> {
        let registry = self.registry.lock();
        let folder = registry.state_dir(name);
        if !registry.contains(name) {
            // What is not empty stays, and is reported below.
            drop([folder.join("data"), folder.clone()].map(std::fs::remove_dir));
        }
        if registry.contains(name) || folder.exists() {
            return Err(Error::new(Kind::BucketExists, format!("{} is in use", folder.display())).without_hint());
        }
        Ok(())
    }

    /// Whether a bucket is deleted, and this machine has followed that.
    pub(crate) fn is_deleted_here(&self, bucket: &Bucket) -> bool {
        bucket.record.closed && !self.uses_folder_of(bucket)
    }

    /// The last deletion of a bucket, which may be pending.
    pub fn last_deletion(&self, id: &BucketId) -> Result<Option<Logged>> {
        let is_deletion = |logged: &Logged| {
            matches!(logged.transaction.as_ref().and_then(Transaction::body), Some(Body::DeleteBucket { .. }))
        };
        let mut deletion = None;
        let visited = self.ledger.visit_history(&LogScope::Bucket(*id), Order::NewestFirst, None, &mut |logged| {
            deletion = logged.filter(is_deletion);
            if deletion.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        visited.map_err(Error::from).map(|()| deletion)
    }

    /// After a crash, take a bucket out of the list if its folder is kept under its id.
    pub(crate) fn unlist_if_kept(&self, id: &BucketId) -> Result<()> {
        let Ok(BucketConf { origin, .. }) = KeptFolder::of(&self.root, id).conf() else { return Ok(()) };
        let named = self.ledger.bucket_named(origin.as_str())?;
        let is_name_of_other = named.is_some_and(|bucket| bucket.id != *id);
        let mut registry = self.registry.lock();
        if is_name_of_other || registry.state_dir(&origin).exists() { Ok(()) } else { registry.remove_bucket(&origin) }
    }

    /// Erase the folder of a bucket that is removed, and the ledger's notes about its files.
    pub fn erase_folder(&self, id: &BucketId) -> Result<()> {
        let erased = KeptFolder::of(&self.root, id).erase();
        if let Err(error) = Notary::clear(&self.ledger, id) {
            tracing::warn!(bucket = %id, %error, "the ledger's folder still has notes about its files");
        }
        erased
    }
}

/// Finish erasing the folders that a crash has left.
pub fn sweep(root: &Root, registry: &mut Registry) -> Result<()> {
    let folder = root.buckets();
    let entries = std::fs::read_dir(&folder)
        .map_err(|e| Error::io(Kind::Root, format!("cannot read {}", folder.display()), &e))?;
    for entry in entries.flatten().filter(|entry| entry.file_name().to_string_lossy().starts_with(ERASING)) {
        let conf = std::fs::read(entry.path().join("wizefs.conf")).ok();
        let conf = conf.and_then(|text| serde_json::from_slice::<BucketConf>(&text).ok());
        if let Some(BucketConf { origin, .. }) = conf
            && registry.contains(&origin)
            && !registry.state_dir(&origin).exists()
        {
            registry.remove_bucket(&origin)?;
        }
        if let Err(error) = remove_tree(&entry.path()) {
            tracing::warn!(%error, folder = %entry.path().display(), "cannot remove the files of a deleted bucket");
        }
    }
    Ok(())
}
