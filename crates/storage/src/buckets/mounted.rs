//! The mount that an open bucket has. [`crate::mounts`] makes and ends it.

use super::OpenBuckets;
use super::watches::Watches;
use crate::catalog::bare_folder::BareFolder;
use parking_lot::Mutex;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, pasted};
use wizefs_datadir::registry::BucketConf;
use wizefs_fs::{AnyBucket, BucketPath, Mount, MountEntry};

/// A mount of this node.
pub(crate) struct Mounted {
    pub(crate) mount: Mount,
    pub(crate) path: PathBuf,
    /// The request that created it, without a passphrase.
    pub(crate) request: api::MountRequest,
    /// The folder below it. For a mount in place, the one below its late disk.
    pub(crate) bare: Option<Arc<BareFolder>>,
    /// The programs that were in its backing before it covered that.
    pub(crate) bypassing: RefCell<Vec<wizefs_fs::Holder>>,
    /// The mount that has its adopted backing, unless it covers that.
    pub(crate) disk: Option<MountEntry>,
    /// The watch over its adopted folder, unless it covers that.
    pub(crate) own_path: Option<Arc<OwnPath>>,
}

impl Mounted {
    pub(super) fn file_system(&self) -> AnyBucket {
        self.mount.bucket().clone()
    }

    /// Whether it is read-only even at the bucket's home.
    pub(crate) fn is_read_only(&self) -> bool {
        self.request.read_only || self.mount.bucket().is_read_only()
    }

    /// Where it is, or was last known to be.
    pub(crate) fn place(&self) -> PathBuf {
        self.mount.present_mountpoint().unwrap_or_else(|| self.path.clone())
    }

    /// Whether another program has unmounted or detached it. A detached mount still serves the files that are open.
    pub(crate) fn is_removed(&self) -> bool {
        self.mount.is_gone() || self.mount.present_mountpoint().is_none()
    }
}

impl OpenBuckets {
    pub fn refuse_mounted(&self, name: &BucketName) -> Result<()> {
        let Some(place) = self.with_mount(name, Mounted::place) else { return Ok(()) };
        if let Some(error) = self.cover_of(name) {
            return Err(error);
        }
        let text = format!("{name} is already mounted at {}", place.display());
        Err(Error::new(Kind::AlreadyMounted, text).hint(format!("wizefs unmount {name}")))
    }

    /// Look at the mount of a bucket, if it has one.
    pub(crate) fn with_mount<T>(&self, name: &BucketName, look: impl FnOnce(&Mounted) -> T) -> Option<T> {
        let open = self.open.lock().get(name).cloned()?;
        let mounted = open.mount.lock();
        mounted.as_ref().map(look)
    }

    /// Get the request that mounted a bucket, if it is mounted.
    pub fn mount_request(&self, name: &BucketName) -> Option<api::MountRequest> {
        self.with_mount(name, |mounted| mounted.request.clone())
    }

    /// Whether programs can use a bucket through a mount, which may be detached.
    pub fn is_served(&self, name: &BucketName) -> bool {
        self.mount_request(name).is_some() || self.has_detached_mount(name)
    }

    /// The error of a bucket whose mount another file system hides.
    pub fn cover_of(&self, name: &BucketName) -> Option<Error> {
        Some(covered(name, &self.with_mount(name, |mounted| mounted.mount.cover())??))
    }

    /// Whether the bucket is mounted, and where.
    pub fn mount_state(&self, name: &BucketName) -> (api::MountState, Option<PathBuf>) {
        if let Some(place) = self.with_mount(name, Mounted::place) {
            return (api::MountState::Mounted, Some(place));
        }
        match self.catalog.registry.lock().mountpoint(name) {
            Some(path) => (api::MountState::Stale, Some(path.to_owned())),
            None => (api::MountState::Unmounted, None),
        }
    }

    /// As [`OpenBuckets::mount_state`], for users. A mount does not count if another program has removed or covered it, or while this node
    /// is creating or removing it.
    pub(crate) fn visible_mount_state(&self, name: &BucketName) -> (api::MountState, Option<PathBuf>) {
        let is_hidden = |mounted: &Mounted| mounted.is_removed() || mounted.mount.cover().is_some();
        if let Some((false, place)) = self.with_mount(name, |mounted| (is_hidden(mounted), mounted.place())) {
            return (api::MountState::Mounted, Some(place));
        }

        match self.catalog.registry.lock().abandoned_mountpoint(name) {
            Some(path) => (api::MountState::Stale, Some(path.to_owned())),
            None => (api::MountState::Unmounted, None),
        }
    }

    /// Refuse to close or replace a bucket while programs still use a detached mount of it.
    pub fn refuse_while_detached(&self, name: &BucketName) -> Result<()> {
        let detached = self.detached.lock();
        let Some((_, mount)) = detached.iter().find(|(other, mount)| other == name && !mount.is_gone()) else {
            return Ok(());
        };

        let users = busy(name.as_str(), &mount.holders(), &[]);
        let text = format!("programs still use {name} through a detached mount: {users}");
        Err(Error::new(Kind::Busy, text).hint("close them, or let them leave the folder"))
    }

    pub(super) fn has_detached_mount(&self, name: &BucketName) -> bool {
        self.detached.lock().iter().any(|(other, mount)| other == name && !mount.is_gone())
    }

    /// Whether the path of the bucket's folder leads to a mount of this node.
    pub fn is_in_place(&self, conf: &BucketConf) -> bool {
        self.mount_request(&conf.origin).is_some_and(|request| request.in_place)
    }
}

pub(crate) fn covered(name: &BucketName, cover: &Path) -> Error {
    let text = format!("another file system was mounted at {}, and hides the mount of {name}", cover.display());
    let hint = format!(
        "umount {0}. If it belongs there, then run wizefs unmount {name}, mount it again, and mount {name}",
        pasted(cover)
    );
    Error::new(Kind::Busy, text).hint(hint)
}

pub(crate) fn describe(holders: &[wizefs_fs::Holder]) -> Vec<String> {
    holders.iter().map(|holder| format!("{} ({})", holder.command, holder.pid)).collect()
}

pub(crate) fn busy(name: &str, holders: &[wizefs_fs::Holder], mounts: &[String]) -> Error {
    let programs = describe(holders).into_iter();
    let listed: Vec<String> = programs.chain(mounts.iter().map(|place| format!("the mount at {place}"))).collect();
    let who = if listed.is_empty() { "a program".to_owned() } else { listed.join(", ") };
    Error::new(Kind::Busy, format!("{name} is in use by {who}"))
        .hint(format!("close them or let them leave the folder, or detach it now: wizefs unmount {name} --lazy"))
}

/// It ends with its mount.
#[derive(Default)]
pub(crate) struct OwnPath {
    /// Locked during a look.
    pub(crate) watches: Mutex<Watches>,
    /// Some of the paths that differed at the last look.
    pub(crate) changed: Mutex<BTreeSet<BucketPath>>,
}

impl OwnPath {
    pub(crate) fn is_due(&self) -> bool {
        !self.changed.lock().is_empty() || self.watches.try_lock().is_none_or(|mut watches| watches.has_news())
    }
}
