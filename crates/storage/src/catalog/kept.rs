//! The folders of deleted buckets. A delete only renames a bucket's folder to `buckets/.kept-ID`, so it needs no room, and an
//! undelete renames it back.
//!
//! The ledger changes first, and says where each folder belongs. [`Node::settle_folder`] moves it there after a kill, after a
//! statement that came too late, and on a machine with a copy.

use super::conf::bucket_id;
use super::removal::Fate;
use crate::api;
use crate::config::unreadable;
use crate::error::{Error, Kind, Result};
use crate::name::{BucketKind, BucketName};
use crate::node::cluster::Cluster;
use crate::node::copies::Copies;
use crate::node::mounts::guard::Guard;
use crate::node::versions::Versions;
use crate::node::{Node, WantedMounts};
use crate::registry::{self, BucketConf};
use crate::root::{Root, make_folder};
use crate::text_file;
use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use wizefs_ledger::{Bucket, BucketId};

/// Prefix of the folders that are kept.
const KEPT: &str = ".kept-";
/// Prefix of those that are being erased.
pub(super) const ERASING: &str = ".deleted-";
/// How the names of a bucket's own archive, and of the folder beside it, end.
const ARCHIVE_ENDINGS: [&str; 2] = [".zip", ".zip.lzfs"];

/// Where the folder of a bucket is while that is deleted. It need not exist.
pub(in crate::node) struct KeptFolder {
    pub(in crate::node) path: PathBuf,
    /// Its name while it is being erased.
    pub(super) erasing: PathBuf,
}

impl KeptFolder {
    pub(in crate::node) fn of(root: &Root, id: &BucketId) -> KeptFolder {
        let [path, erasing] = [KEPT, ERASING].map(|prefix| root.buckets().join(format!("{prefix}{id}")));
        KeptFolder { path, erasing }
    }

    /// The buckets that have one.
    pub(in crate::node) fn all(root: &Root) -> impl Iterator<Item = BucketId> {
        let entries = std::fs::read_dir(root.buckets()).into_iter().flatten().flatten();
        entries.filter_map(|entry| entry.file_name().to_str()?.strip_prefix(KEPT)?.parse().ok())
    }

    pub(in crate::node) fn exists(&self) -> bool {
        !matches!(self.path.try_exists(), Ok(false))
    }

    pub(super) fn conf(&self) -> Result<BucketConf> {
        let path = self.path.join("wizefs.conf");
        let text = std::fs::read(&path)
            .map_err(|e| Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e))?;
        text_file::json(&text).map_err(|problem| unreadable(&path, &problem))
    }

    /// Make one without files.
    pub(super) fn make_empty(&self, name: &BucketName, id: &BucketId) -> Result<()> {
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
    fn prepare(&self, conf: &BucketConf) -> io::Result<()> {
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
    pub(in crate::node) fn erase(&self) -> Result<()> {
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

impl Node {
    /// The description in a kept folder, with the path that the backing has now.
    pub(in crate::node) fn kept_conf(&self, id: &BucketId) -> Result<BucketConf> {
        let folder = KeptFolder::of(&self.root, id);
        let mut conf = folder.conf()?;
        if !conf.adopted {
            let former = self.registry.lock().own_backing(&conf.origin, conf.kind()?);
            conf.originpath = folder.path.join(former.file_name().unwrap_or_default());
        }
        Ok(conf)
    }

    /// The description of a bucket whose folder is here, whether or not it is deleted. A damaged one is reported elsewhere.
    pub(in crate::node) fn live_or_kept_conf(&self, id: &BucketId) -> Option<BucketConf> {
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
    fn needs_name(&self, bucket: &Bucket) -> bool {
        let is_of_stranger = self.ledger.has_strangers() && bucket.record.owner != *self.wallet.public();
        !bucket.record.closed || is_of_stranger
    }

    /// Whether this machine has a folder of the bucket under any name, or one that is about to get its name.
    pub(in crate::node) fn uses_folder_of(&self, bucket: &Bucket) -> bool {
        let is_returning = || self.needs_name(bucket) && KeptFolder::of(&self.root, &bucket.id).exists();
        self.name_here(&bucket.id).is_some() || is_returning()
    }

    /// The name of a folder that must give it up, because its bucket is deleted or has another name.
    fn outdated_name(&self, bucket: &Bucket) -> Result<Option<BucketName>> {
        let Some(name) = self.name_here(&bucket.id) else { return Ok(None) };
        if self.needs_name(bucket) {
            return Ok((name.as_str() != bucket.record.name.as_str()).then_some(name));
        }
        // Other folders do not have the last files, so they go as copies do.
        let has_last_files = bucket.record.owner == *self.wallet.public()
            && !Copies::of(self).is_behind(&bucket.id)?
            && !Cluster::of(self).has_outdated_files()?;
        Ok(has_last_files.then_some(name))
    }

    /// The buckets whose folders are not where the ledger wants them.
    pub(in crate::node) fn unsettled_folders(&self) -> Result<Vec<Bucket>> {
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

    /// Move the folder of a bucket to where the ledger wants it.
    ///
    /// # Errors
    /// [`Kind::BucketExists`] while another folder has its name.
    pub(in crate::node) fn settle_folder(&self, id: &BucketId) -> Result<()> {
        let _one_at_a_time = self.lifecycle.lock();
        let Some(bucket) = self.ledger.bucket(id)? else { return Ok(()) };
        if let Some(name) = self.outdated_name(&bucket)? {
            if self.mount_state(&name).0 != api::MountState::Unmounted {
                self.unmount_now(&name, true)?;
            }
            Versions::of(self).without_jobs(id, || self.remove_bucket(&name, id, Fate::Kept, || Ok(())))?;
        }
        if self.needs_name(&bucket) && KeptFolder::of(&self.root, id).exists() {
            self.bring_back(id, &BucketName::new(bucket.record.name.as_str())?)?;
        }
        Versions::of(self).changed(id);
        Ok(())
    }

    /// Finish the deletes and undeletes that a kill has interrupted. A full disk must not prevent a node from starting.
    pub(in crate::node) fn settle_folders(&self) {
        let report = |error: Error| tracing::warn!(%error, "the folder of a bucket is not where it belongs");
        KeptFolder::all(&self.root).for_each(|id| self.unlist_if_kept(&id).unwrap_or_else(report));
        for bucket in self.unsettled_folders().map_err(report).unwrap_or_default() {
            self.settle_folder(&bucket.id).unwrap_or_else(report);
        }
    }

    /// Refuse a name that a folder on this machine has. A create that has failed may have left an empty one.
    pub(super) fn check_folder_is_free(&self, name: &BucketName) -> Result<()> {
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

    /// Give a kept folder this name. The caller holds the lock `lifecycle`.
    pub(super) fn bring_back(&self, id: &BucketId, name: &BucketName) -> Result<()> {
        self.check_folder_is_free(name)?;
        let folder = KeptFolder::of(&self.root, id);
        let mut conf = BucketConf { origin: name.clone(), ..folder.conf()? };
        if conf.adopted {
            Guard::release_at(self, &conf.originpath);
        } else {
            conf.originpath = self.registry.lock().own_backing(name, conf.kind()?);
        }
        folder
            .prepare(&conf)
            .map_err(|e| Error::io(Kind::Root, format!("cannot use {}", folder.path.display()), &e))?;
        self.registry.lock().put_back(&conf, &folder.path)?;
        if let Err(error) = WantedMounts::of(self).resume(name) {
            tracing::warn!(bucket = %name, %error, "it is not among the buckets to mount at the start");
        }
        tracing::info!(bucket = %name, "undeleted");
        Ok(())
    }
}
