//! The list of wanted mounts.
//!
//! `--at-start` puts a name into `node.conf`, and its place and options into `buckets/ORIGIN/mount.json`. The requests of fstab and
//! units are in [`MountNotes`](super::notes::MountNotes), and take precedence.

use super::guard::Guard;
use super::{Mounts, in_place, other_accounts};
use crate::buckets::mounted::Mounted;
use crate::catalog::backing;
use crate::catalog::mountpoint::{MountedThere, mounted_at, real};
use crate::history_mounts::options;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, MountRequest, WantedBy};
use wizefs_datadir::config::{self, unreadable};

impl Mounts {
    pub fn wanted_names(&self) -> Vec<BucketName> {
        let mut names = self.live_config.chosen.mounts();
        for name in self.mount_notes.names(|note| note.system.is_some()) {
            if !names.contains(&name) {
                names.push(name);
            }
        }
        names
    }

    pub fn is_wanted(&self, name: &BucketName) -> bool {
        self.wanted_names().contains(name)
    }

    /// Whether a bucket is wanted at a place or with options that a plain request would not give it.
    pub fn is_configured(&self, name: &BucketName) -> Result<bool> {
        let request = self.resolved_request(name, &MountRequest::default())?;
        Ok(!is_plain(&MountRequest { in_place: false, ..request }))
    }

    /// Leave a bucket unmounted until the next start. Returns whether the node was waiting to mount it for fstab or a unit.
    pub(super) fn cancel_wanted(&self, name: &BucketName) -> bool {
        let was_awaited = self.mount_notes.get(name).system.is_some() && self.attempts.error(name).is_some();
        self.attempts.end(name);
        self.mount_notes.forget_unless_configured(name);
        was_awaited
    }

    /// Take the request of fstab or a unit off the list.
    pub fn forget_system(&self, name: &BucketName) {
        self.attempts.end(name);
        self.mount_notes.forget(name);
    }

    /// The file from which the node itself unlocks a bucket.
    pub(super) fn wanted_passfile(&self, name: &BucketName) -> Option<PathBuf> {
        self.mount_notes.get(name).system?.request.passfile
    }

    /// Where a wanted bucket belongs.
    pub(super) fn wanted_place(&self, name: &BucketName) -> Option<PathBuf> {
        // The mount reports a damaged description.
        let request = self.completed_request(name, &MountRequest::default()).ok().filter(|_| self.is_wanted(name))?;
        match request.mountpoint {
            Some(path) => Some(real(&path)),
            None if request.in_place => Some(real(&self.catalog.conf(name).ok()?.originpath)),
            None => Some(real(&self.root.mnt()).join(name.as_str())),
        }
    }

    /// Whether a folder is the lasting or the guarded mountpoint of a bucket, so that files in it are strays.
    pub(super) fn is_own_place(&self, name: &BucketName, path: &Path) -> bool {
        let is_at_start =
            self.mount_notes.get(name).system.is_none() && self.wanted_place(name).as_deref() == Some(path);
        is_at_start || Guard::of(self, name).at(path).is_some()
    }

    /// Follow a change of the list in `node.conf`.
    pub fn follow_list(&self, name: &BucketName) {
        if !self.is_wanted(name) {
            self.attempts.end(name);
            self.release_if_unmounted(name);
        }
    }

    /// Mount a bucket. A request without a place means the one that the bucket has in the list. Otherwise an adopted folder is
    /// mounted over itself, unless the mount is read-only, which would stop the programs that work there.
    ///
    /// # Errors
    /// As `Mounts::mount` and [`Mounts::check_own_folder`].
    pub fn mount_with_defaults(&self, name: &BucketName, request: &MountRequest) -> Result<api::Mounted> {
        let leaves_choice = !request.has_place() && !request.read_only && !self.is_wanted(name);
        if leaves_choice && self.catalog.conf(name).is_ok_and(|conf| backing::is_possible(&conf)) {
            self.check_own_folder(name)?;
            return self.mount(name, &MountRequest { in_place: true, ..request.clone() });
        }
        self.mount_for_system(name, request)
    }

    /// As [`Mounts::mount_with_defaults`], for a unit. Its default place is always `mnt/BUCKET`.
    pub fn mount_for_system(&self, name: &BucketName, request: &MountRequest) -> Result<api::Mounted> {
        self.mount(name, &self.resolved_request(name, request)?)
    }

    /// Call this before wizefs itself chooses a bucket's adopted folder as its mountpoint.
    ///
    /// # Errors
    /// [`Kind::Mountpoint`] if that would hide another mount, or other accounts would lose their access to the folder.
    pub fn check_own_folder(&self, name: &BucketName) -> Result<()> {
        let has_place = self.is_wanted(name) || self.buckets.mount_request(name).is_some();
        match self.catalog.conf(name) {
            Ok(conf) if backing::is_possible(&conf) && !has_place => {
                in_place::check_no_mount_below(name, &conf.originpath)?;
                other_accounts::check(name, &conf.originpath)
            }
            // The mount reports an unknown bucket.
            _ => Ok(()),
        }
    }

    fn resolved_request(&self, name: &BucketName, request: &MountRequest) -> Result<MountRequest> {
        if self.is_wanted(name) { self.completed_request(name, request) } else { Ok(request.clone()) }
    }

    /// Mount a bucket for fstab or a unit. After a failure, it stays wanted if its disk is missing, or if it has been at that place
    /// before. Other failures may be typing errors.
    pub fn add_wanted_for(&self, by: WantedBy, name: &BucketName, request: &MountRequest) -> Result<api::Mounted> {
        let request = self.resolved_request(name, request)?;
        let place = request.mountpoint.as_deref().map(real);
        // `mount -a` accepts any mount at its place. `inspect` reports other options.
        let is_there = place.is_some() && self.buckets.with_mount(name, Mounted::place) == place;
        let asked = if is_there { &MountRequest::default() } else { &request };

        let has_disk = place.as_ref().map_or(Ok(()), |place| Guard::of(self, name).require_disk(place));
        let error = match has_disk.and_then(|()| self.mount_or_keep(name, &request, asked)) {
            Ok((mounted, _)) => {
                self.mount_notes.want(name, by, &request);
                return Ok(mounted);
            }
            Err(error) => error,
        };

        let _one_at_a_time = self.catalog.lifecycle.lock();
        let is_known = place.is_some_and(|place| self.is_own_place(name, &place));
        if (is_known || request.awaits_disk(&error)) && self.buckets.mount_request(name).is_none() {
            self.mount_notes.want(name, by, &request);
            self.note_failure(name, error.clone());
        }
        Err(error)
    }

    /// Mount a bucket now and at each start. One that is mounted already stays as it is, unless the request asks for something else.
    ///
    /// # Errors
    /// As `Mounts::mount`; [`Kind::ConfigSave`].
    pub fn add_wanted(&self, name: &BucketName, request: &MountRequest) -> Result<api::Mounted> {
        if !request.has_place() {
            self.check_own_folder(name)?;
        }
        let (mounted, used) = self.mount_or_keep(name, &self.completed_request(name, request)?, request)?;
        let saved =
            self.save_request(name, &used).and_then(|()| self.live_config.chosen.want_mount(&self.root, name, true));
        let unsaved =
            |error: Error| Error { message: format!("{name} is mounted only until the node stops: {error}"), ..error };
        saved.map(|()| mounted).map_err(unsaved)
    }

    /// Unmount a bucket, and mount it at the start no more. If it was not mounted, the reply has an empty mountpoint.
    ///
    /// # Errors
    /// As [`Mounts::unmount`]; [`Kind::ConfigSave`].
    pub fn unmount_for_good(&self, name: &BucketName, lazy: bool) -> Result<api::Unmounted> {
        let is_known = self.is_wanted(name) || Guard::of(self, name).has_any();
        let unmounted = match self.unmount(name, lazy) {
            Err(error) if matches!(error.kind, Kind::NotMounted | Kind::BucketUnknown) && is_known => api::Unmounted {
                v: api::V,
                bucket: name.clone(),
                mountpoint: PathBuf::new(),
                detached: false,
                node_ends: false,
            },
            unmounted => unmounted?,
        };

        let removed = self.remove_wanted(name);
        if unmounted.mountpoint.as_os_str().is_empty() {
            // Only this frees the mountpoint of an encrypted bucket.
            Guard::of(self, name).release_all();
        }
        self.release_if_unmounted(name);
        removed.map(|()| unmounted)
    }

    /// Mount a bucket at the start no more, and forget its place and options.
    ///
    /// # Errors
    /// [`Kind::ConfigSave`].
    pub(crate) fn remove_wanted(&self, name: &BucketName) -> Result<()> {
        self.forget_system(name);
        self.live_config.chosen.want_mount(&self.root, name, false)?;
        self.remove_wanted_file(name)
    }

    fn remove_wanted_file(&self, name: &BucketName) -> Result<()> {
        let path = self.wanted_file(name);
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
    pub(crate) fn note_in_folder(&self, name: &BucketName) -> Result<()> {
        if !self.live_config.chosen.mounts().contains(name) {
            return self.remove_wanted_file(name);
        }
        if self.wanted_file(name).exists() { Ok(()) } else { self.save_request(name, &MountRequest::default()) }
    }

    /// After an undelete: want the mounts of a bucket again, and guard its mountpoint. One that has got another use is left alone.
    ///
    /// # Errors
    /// [`Kind::ConfigParse`]; [`Kind::ConfigSave`].
    pub(crate) fn resume_wanted(&self, name: &BucketName) -> Result<()> {
        self.history_mounts.plan(name);
        let Some(MountRequest { mountpoint, .. }) = self.saved_request(name)? else { return Ok(()) };
        let place = mountpoint.as_deref().map(real);
        if place.as_deref().is_some_and(|place| !self.is_free(place)) {
            return Ok(());
        }
        self.live_config.chosen.want_mount(&self.root, name, true)?;
        if let Some(place) = place {
            Guard::of(self, name).set_before_first_mount(&place);
        }
        // Nobody on this machine has unmounted a copy, so nobody would mount it again.
        if self.catalog.home_of(&self.catalog.conf(name)?)?.is_some() {
            self.retry(name);
        }
        Ok(())
    }

    /// Whether this is an empty folder that no bucket uses.
    fn is_free(&self, place: &Path) -> bool {
        let is_wanted = self.wanted_names().iter().any(|name| self.wanted_place(name).as_deref() == Some(place));
        !is_wanted
            && Guard::buckets_at(self, place).is_empty()
            && matches!(mounted_at(place), Ok(MountedThere::Nothing))
            && std::fs::read_dir(place).is_ok_and(|mut entries| entries.next().is_none())
    }

    /// The saved mountpoint of a bucket that is not mounted at the start. `--at-start` without a place means it.
    pub fn former_place(&self, name: &BucketName) -> Option<PathBuf> {
        // The mount reports a damaged file.
        self.saved_request(name).ok().flatten()?.mountpoint.filter(|_| !self.is_wanted(name))
    }

    /// Mount a bucket, unless its mount already fulfils what was `asked`. Also returns the request of the mount.
    fn mount_or_keep(
        &self,
        name: &BucketName,
        completed: &MountRequest,
        asked: &MountRequest,
    ) -> Result<(api::Mounted, MountRequest)> {
        let error = match self.mount(name, completed) {
            Ok(mounted) => return Ok((mounted, completed.clone())),
            Err(error) if error.kind == Kind::AlreadyMounted => error,
            Err(error) => return Err(error),
        };

        let describe = |mounted: &Mounted| (mounted.request.clone(), mounted.place(), mounted.is_read_only());
        match self.buckets.with_mount(name, describe) {
            Some((used, place, read_only)) if is_plain(asked) || options(asked) == options(&used) => {
                let read_only = read_only || self.catalog.follows(&self.catalog.conf(name)?)?;
                Ok((self.mount_reply(name, place, read_only), used))
            }
            _ => Err(error),
        }
    }

    /// A request without a place gets the saved one, and without options the saved ones. If no place is saved, an adopted folder is
    /// mounted over itself, so that programs keep using its path.
    pub(super) fn completed_request(&self, name: &BucketName, request: &MountRequest) -> Result<MountRequest> {
        let conf = self.catalog.conf(name)?;
        if request.has_place() {
            return Ok(request.clone());
        }
        let saved = match self.mount_notes.get(name).system {
            Some(system) => system.request,
            None => {
                let saved = self.saved_request(name)?.unwrap_or_default();
                MountRequest { in_place: saved.mountpoint.is_none() && backing::is_possible(&conf), ..saved }
            }
        };

        let MountRequest { passfile, passphrase, .. } = request.clone();
        let in_place = saved.in_place;
        let options = if is_plain(request) { &saved } else { request };
        Ok(MountRequest { mountpoint: saved.mountpoint.clone(), in_place, passfile, passphrase, ..*options })
    }

    fn wanted_file(&self, name: &BucketName) -> PathBuf {
        self.catalog.registry.lock().state_dir(name).join("mount.json")
    }

    fn saved_request(&self, name: &BucketName) -> Result<Option<MountRequest>> {
        let path = self.wanted_file(name);
        match std::fs::read(&path) {
            Ok(text) => serde_json::from_slice(&text).map_err(|problem| unreadable(&path, &problem)),
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(e) => Err(Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e)),
        }
    }

    fn save_request(&self, name: &BucketName, request: &MountRequest) -> Result<()> {
        let new = options(request);
        // A start must not need to write, because the disk may be full.
        if self.saved_request(name).is_ok_and(|old| old.is_some_and(|old| options(&old) == new)) {
            return Ok(());
        }
        config::save(&self.wanted_file(name), format!("{new:#}\n").as_bytes(), 0o600)
    }
}

/// Whether a request names neither a place nor an option.
fn is_plain(request: &MountRequest) -> bool {
    options(request) == options(&MountRequest::default())
}
