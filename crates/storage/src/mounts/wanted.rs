//! The list of wanted mounts.
//!
//! `--at-start` puts a name into `node.conf`, and its place and options into `buckets/ORIGIN/mount.json`. The requests of fstab and
//! units are in [`MountNotes`](super::notes::MountNotes), and take precedence.

use super::guard::Guard;
use super::history::HistoryMounts;
use super::mountpoint::{MountedThere, mounted_at, real};
use super::{Mounted, in_place, other_accounts};
use crate::api::{self, MountRequest, WantedBy};
use crate::config::{self, unreadable};
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::Node;
use crate::node::copies::Copies;
use std::path::{Path, PathBuf};

/// The mounts of a node that outlast it.
pub(crate) struct WantedMounts<'n> {
    pub(super) node: &'n Node,
}

impl<'n> WantedMounts<'n> {
    pub(crate) fn of(node: &'n Node) -> WantedMounts<'n> {
        WantedMounts { node }
    }

    pub(super) fn names(&self) -> Vec<BucketName> {
        let mut names = self.node.chosen.mounts();
        for name in self.node.mount_notes.names(|note| note.system.is_some()) {
            if !names.contains(&name) {
                names.push(name);
            }
        }
        names
    }

    pub(crate) fn has(&self, name: &BucketName) -> bool {
        self.names().contains(name)
    }

    /// Whether a bucket is wanted at a place or with options that a plain request would not give it.
    pub(crate) fn is_configured(&self, name: &BucketName) -> Result<bool> {
        let request = self.resolved(name, &MountRequest::default())?;
        Ok(!is_plain(&MountRequest { in_place: false, ..request }))
    }

    /// Leave a bucket unmounted until the next start. Returns whether the node was waiting to mount it for fstab or a unit.
    pub(super) fn cancel(&self, name: &BucketName) -> bool {
        let was_awaited = self.node.mount_notes.get(name).system.is_some() && self.node.attempts.error(name).is_some();
        self.node.attempts.end(name);
        self.node.mount_notes.forget_unless_configured(name);
        was_awaited
    }

    /// Take the request of fstab or a unit off the list.
    pub(crate) fn forget_system(&self, name: &BucketName) {
        self.node.attempts.end(name);
        self.node.mount_notes.forget(name);
    }

    /// The file from which the node itself unlocks a bucket.
    pub(super) fn passfile(&self, name: &BucketName) -> Option<PathBuf> {
        self.node.mount_notes.get(name).system?.request.passfile
    }

    /// Where a wanted bucket belongs.
    pub(super) fn place(&self, name: &BucketName) -> Option<PathBuf> {
        // The mount reports a damaged description.
        let request = self.completed(name, &MountRequest::default()).ok().filter(|_| self.has(name))?;
        match request.mountpoint {
            Some(path) => Some(real(&path)),
            None if request.in_place => Some(real(&self.node.conf(name).ok()?.originpath)),
            None => Some(real(&self.node.root.mnt()).join(name.as_str())),
        }
    }

    /// Whether a folder is the lasting or the guarded mountpoint of a bucket, so that files in it are strays.
    pub(super) fn is_own_place(&self, name: &BucketName, path: &Path) -> bool {
        let is_at_start = self.node.mount_notes.get(name).system.is_none() && self.place(name).as_deref() == Some(path);
        is_at_start || Guard::of(self.node, name).at(path).is_some()
    }

    /// Follow a change of the list in `node.conf`.
    pub(in crate::node) fn follow_list(&self, name: &BucketName) {
        if !self.has(name) {
            self.node.attempts.end(name);
            self.node.release_if_unmounted(name);
        }
    }

    /// Mount a bucket. A request without a place means the one that the bucket has in the list. Otherwise an adopted folder is
    /// mounted over itself, unless the mount is read-only, which would stop the programs that work there.
    ///
    /// # Errors
    /// As [`Node::mount`] and [`WantedMounts::check_own_folder`].
    pub(crate) fn mount(&self, name: &BucketName, request: &MountRequest) -> Result<api::Mounted> {
        let leaves_choice = !request.has_place() && !request.read_only && !self.has(name);
        if leaves_choice && self.node.conf(name).is_ok_and(|conf| in_place::is_possible(&conf)) {
            self.check_own_folder(name)?;
            return self.node.mount(name, &MountRequest { in_place: true, ..request.clone() });
        }
        self.mount_for_system(name, request)
    }

    /// As [`WantedMounts::mount`], for a unit. Its default place is always `mnt/BUCKET`.
    pub(crate) fn mount_for_system(&self, name: &BucketName, request: &MountRequest) -> Result<api::Mounted> {
        self.node.mount(name, &self.resolved(name, request)?)
    }

    /// Call this before wizefs itself chooses a bucket's adopted folder as its mountpoint.
    ///
    /// # Errors
    /// [`Kind::Mountpoint`] if that would hide another mount, or other accounts would lose their access to the folder.
    pub(in crate::node) fn check_own_folder(&self, name: &BucketName) -> Result<()> {
        let has_place = self.has(name) || self.node.mount_request(name).is_some();
        match self.node.conf(name) {
            Ok(conf) if in_place::is_possible(&conf) && !has_place => {
                in_place::check_no_mount_below(name, &conf.originpath)?;
                other_accounts::check(name, &conf.originpath)
            }
            // The mount reports an unknown bucket.
            _ => Ok(()),
        }
    }

    fn resolved(&self, name: &BucketName, request: &MountRequest) -> Result<MountRequest> {
        if self.has(name) { self.completed(name, request) } else { Ok(request.clone()) }
    }

    /// Mount a bucket for fstab or a unit. After a failure, it stays wanted if its disk is missing, or if it has been at that place
    /// before. Other failures may be typing errors.
    pub(crate) fn add_for(&self, by: WantedBy, name: &BucketName, request: &MountRequest) -> Result<api::Mounted> {
        let node = self.node;
        let request = self.resolved(name, request)?;
        let place = request.mountpoint.as_deref().map(real);
        // `mount -a` accepts any mount at its place. `inspect` reports other options.
        let is_there = place.is_some() && node.with_mount(name, Mounted::place) == place;
        let asked = if is_there { &MountRequest::default() } else { &request };

        let has_disk = place.as_ref().map_or(Ok(()), |place| Guard::of(node, name).require_disk(place));
        let error = match has_disk.and_then(|()| self.mount_or_keep(name, &request, asked)) {
            Ok((mounted, _)) => {
                node.mount_notes.want(name, by, &request);
                return Ok(mounted);
            }
            Err(error) => error,
        };

        let _one_at_a_time = node.lifecycle.lock();
        let is_known = place.is_some_and(|place| self.is_own_place(name, &place));
        if (is_known || request.awaits_disk(&error)) && node.mount_request(name).is_none() {
            node.mount_notes.want(name, by, &request);
            self.failed(name, error.clone());
        }
        Err(error)
    }

    /// Mount a bucket now and at each start. One that is mounted already stays as it is, unless the request asks for something else.
    ///
    /// # Errors
    /// As [`Node::mount`]; [`Kind::ConfigSave`].
    pub(crate) fn add(&self, name: &BucketName, request: &MountRequest) -> Result<api::Mounted> {
        if !request.has_place() {
            self.check_own_folder(name)?;
        }
        let (mounted, used) = self.mount_or_keep(name, &self.completed(name, request)?, request)?;
        let saved = self.save(name, &used).and_then(|()| self.node.chosen.want_mount(&self.node.root, name, true));
        let unsaved =
            |error: Error| Error { message: format!("{name} is mounted only until the node stops: {error}"), ..error };
        saved.map(|()| mounted).map_err(unsaved)
    }

    /// Unmount a bucket, and mount it at the start no more. If it was not mounted, the reply has an empty mountpoint.
    ///
    /// # Errors
    /// As [`Node::unmount`]; [`Kind::ConfigSave`].
    pub(crate) fn unmount(&self, name: &BucketName, lazy: bool) -> Result<api::Unmounted> {
        let is_known = self.has(name) || Guard::of(self.node, name).has_any();
        let unmounted = match self.node.unmount(name, lazy) {
            Err(error) if matches!(error.kind, Kind::NotMounted | Kind::BucketUnknown) && is_known => api::Unmounted {
                v: api::V,
                bucket: name.clone(),
                mountpoint: PathBuf::new(),
                detached: false,
                node_ends: false,
            },
            unmounted => unmounted?,
        };

        let removed = self.remove(name);
        if unmounted.mountpoint.as_os_str().is_empty() {
            // Only this frees the mountpoint of an encrypted bucket.
            Guard::of(self.node, name).release_all();
        }
        self.node.release_if_unmounted(name);
        removed.map(|()| unmounted)
    }

    /// Mount a bucket at the start no more, and forget its place and options.
    ///
    /// # Errors
    /// [`Kind::ConfigSave`].
    pub(in crate::node) fn remove(&self, name: &BucketName) -> Result<()> {
        self.forget_system(name);
        self.node.chosen.want_mount(&self.node.root, name, false)?;
        self.remove_file(name)
    }

    fn remove_file(&self, name: &BucketName) -> Result<()> {
        let path = self.file(name);
        match std::fs::remove_file(&path) {
            Err(e) if e.kind() != std::io::ErrorKind::NotFound => {
                Err(Error::io(Kind::ConfigSave, format!("cannot remove {}", path.display()), &e))
            }
            _ => Ok(()),
        }
    }

    /// Before a delete: leave the bucket's folder a `mount.json` exactly if it is mounted at the start.
    ///
    /// # Errors
    /// [`Kind::ConfigSave`].
    pub(in crate::node) fn note_in_folder(&self, name: &BucketName) -> Result<()> {
        if !self.node.chosen.mounts().contains(name) {
            return self.remove_file(name);
        }
        if self.file(name).exists() { Ok(()) } else { self.save(name, &MountRequest::default()) }
    }

    /// After an undelete: want the mounts of a bucket again, and guard its mountpoint. One that has got another use is left alone.
    ///
    /// # Errors
    /// [`Kind::ConfigParse`]; [`Kind::ConfigSave`].
    pub(in crate::node) fn resume(&self, name: &BucketName) -> Result<()> {
        HistoryMounts::of(self.node).plan(name);
        let Some(MountRequest { mountpoint, .. }) = self.saved(name)? else { return Ok(()) };
        let place = mountpoint.as_deref().map(real);
        if place.as_deref().is_some_and(|place| !self.is_free(place)) {
            return Ok(());
        }
        self.node.chosen.want_mount(&self.node.root, name, true)?;
        if let Some(place) = place {
            Guard::of(self.node, name).set_before_first_mount(&place);
        }
        // Nobody on this machine has unmounted a copy, so nobody would mount it again.
        if Copies::of(self.node).home_of(&self.node.conf(name)?)?.is_some() {
            self.retry(name);
        }
        Ok(())
    }

    /// Whether this is an empty folder that no bucket uses.
    fn is_free(&self, place: &Path) -> bool {
        let is_wanted = self.names().iter().any(|name| self.place(name).as_deref() == Some(place));
        !is_wanted
            && Guard::buckets_at(self.node, place).is_empty()
            && matches!(mounted_at(place), Ok(MountedThere::Nothing))
            && std::fs::read_dir(place).is_ok_and(|mut entries| entries.next().is_none())
    }

    /// The saved mountpoint of a bucket that is not mounted at the start. `--at-start` without a place means it.
    pub(in crate::node) fn former_place(&self, name: &BucketName) -> Option<PathBuf> {
        // The mount reports a damaged file.
        self.saved(name).ok().flatten()?.mountpoint.filter(|_| !self.has(name))
    }

    /// Mount a bucket, unless its mount already fulfils what was `asked`. Also returns the request of the mount.
    fn mount_or_keep(
        &self,
        name: &BucketName,
        completed: &MountRequest,
        asked: &MountRequest,
    ) -> Result<(api::Mounted, MountRequest)> {
        let node = self.node;
        let error = match node.mount(name, completed) {
            Ok(mounted) => return Ok((mounted, completed.clone())),
            Err(error) if error.kind == Kind::AlreadyMounted => error,
            Err(error) => return Err(error),
        };

        let describe = |mounted: &Mounted| (mounted.request.clone(), mounted.place(), mounted.is_read_only());
        match node.with_mount(name, describe) {
            Some((used, place, read_only)) if is_plain(asked) || options(asked) == options(&used) => {
                let read_only = read_only || Copies::of(node).follows(&node.conf(name)?)?;
                Ok((node.mount_reply(name, place, read_only), used))
            }
            _ => Err(error),
        }
    }

    /// A request without a place gets the saved one, and without options the saved ones. If no place is saved, an adopted folder is
    /// mounted over itself, so that programs keep using its path.
    pub(super) fn completed(&self, name: &BucketName, request: &MountRequest) -> Result<MountRequest> {
        let conf = self.node.conf(name)?;
        if request.has_place() {
            return Ok(request.clone());
        }
        let saved = match self.node.mount_notes.get(name).system {
            Some(system) => system.request,
            None => {
                let saved = self.saved(name)?.unwrap_or_default();
                MountRequest { in_place: saved.mountpoint.is_none() && in_place::is_possible(&conf), ..saved }
            }
        };

        let MountRequest { passfile, passphrase, .. } = request.clone();
        let in_place = saved.in_place;
        let options = if is_plain(request) { &saved } else { request };
        Ok(MountRequest { mountpoint: saved.mountpoint.clone(), in_place, passfile, passphrase, ..*options })
    }

    fn file(&self, name: &BucketName) -> PathBuf {
        self.node.registry.lock().state_dir(name).join("mount.json")
    }

    fn saved(&self, name: &BucketName) -> Result<Option<MountRequest>> {
        let path = self.file(name);
        match std::fs::read(&path) {
            Ok(text) => serde_json::from_slice(&text).map_err(|problem| unreadable(&path, &problem)),
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(e) => Err(Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e)),
        }
    }

    fn save(&self, name: &BucketName, request: &MountRequest) -> Result<()> {
        let new = options(request);
        // A start must not need to write, because the disk may be full.
        if self.saved(name).is_ok_and(|old| old.is_some_and(|old| options(&old) == new)) {
            return Ok(());
        }
        config::save(&self.file(name), format!("{new:#}\n").as_bytes(), 0o600)
    }
}

/// The place and the options of a request, without its secrets. A folder that is mounted over itself knows its place.
pub(super) fn options(request: &MountRequest) -> serde_json::Value {
    let mountpoint = request.mountpoint.as_deref().filter(|_| !request.in_place).map(real);
    let kept = MountRequest { mountpoint, passfile: None, passphrase: None, ..request.clone() };
    serde_json::to_value(kept).unwrap_or_default()
}

/// Whether a request names neither a place nor an option.
fn is_plain(request: &MountRequest) -> bool {
    options(request) == options(&MountRequest::default())
}
