//! Guards each mountpoint from its mount on, so that no write lands in it unnoticed while the mount is away. The guard ends when the
//! user unmounts the bucket, unless that is encrypted, or wanted there.
//!
//! The folder loses its permissions. Root ignores those, so its files are moved aside and reported. A lasting immutable flag
//! would stop root too, but also an administrator who removes the folder.

use super::Mounts;
use super::notes::Guarded;
use crate::buckets::encryption::key_file;
use crate::buckets::identity::Backing;
use crate::catalog::bare_folder::BareFolder;
use crate::catalog::mountpoint::{MountedThere, is_default, mounted_at, of_disk, real, remove_folder};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::name::{BucketName, pasted};
use wizefs_api::problem::{Code, Problem};
use wizefs_datadir::registry::BucketConf;

/// Other users cannot even enter, or a Samba session would stay in the empty folder.
const GUARDED_BITS: u32 = 0o277;

/// The guards of one bucket's mountpoints.
pub struct Guard<'a> {
    mounts: &'a Mounts,
    name: &'a BucketName,
}

impl<'a> Guard<'a> {
    pub fn of(mounts: &'a Mounts, name: &'a BucketName) -> Guard<'a> {
        Guard { mounts, name }
    }

    /// Release a guarded folder that gets another use.
    pub fn release_at(mounts: &Mounts, path: &Path) {
        for name in Guard::buckets_at(mounts, path) {
            Guard::of(mounts, &name).release_if(|guarded| guarded == path);
        }
    }

    /// Release a folder in which this bucket is going to be mounted, unless another one is wanted there.
    pub(super) fn take_over(&self, path: &Path) {
        for name in Guard::buckets_at(self.mounts, path).iter().filter(|name| *name != self.name) {
            let other = Guard::of(self.mounts, name);
            other.release_if(|guarded| guarded == path && !other.is_wanted_at(path));
        }
    }

    /// The buckets that guard this folder.
    pub(super) fn buckets_at(mounts: &Mounts, path: &Path) -> Vec<BucketName> {
        mounts.mount_notes.names(|note| note.guards.iter().any(|guarded| guarded.path == path))
    }

    fn all(&self) -> Vec<Guarded> {
        self.mounts.mount_notes.get(self.name).guards
    }

    pub(super) fn has_any(&self) -> bool {
        !self.all().is_empty()
    }

    /// The mountpoint that the user has chosen last, and not given up.
    pub(super) fn last_place(&self, conf: &BucketConf) -> Option<PathBuf> {
        let is_chosen = |path: &PathBuf| *path != conf.originpath && !is_default(&self.mounts.root, path);
        self.all().pop().map(|guarded| guarded.path).filter(is_chosen)
    }

    pub(super) fn at(&self, path: &Path) -> Option<Guarded> {
        self.all().into_iter().find(|guarded| guarded.path == path)
    }

    fn is_wanted_at(&self, path: &Path) -> bool {
        self.mounts.wanted_place(self.name).as_deref() == Some(path)
    }

    /// The place of the bucket's mount, and the folder below it.
    pub(super) fn below_mount(&self) -> Option<(PathBuf, Arc<BareFolder>)> {
        self.mounts.buckets.with_mount(self.name, |mounted| Some((mounted.place(), mounted.bare.clone()?)))?
    }

    /// The bare folder at `path`, unless it is missing or another mount covers it.
    fn folder_at(&self, path: &Path) -> Option<Arc<BareFolder>> {
        let is_bare = || matches!(mounted_at(path), Ok(MountedThere::Nothing));
        match self.below_mount() {
            Some((place, bare)) if place == path => Some(bare),
            // A mount may come in between.
            _ if is_bare() => BareFolder::open(path).ok().filter(|_| is_bare()).map(Arc::new),
            _ => None,
        }
    }

    /// As [`Guard::folder_at`], if it is still the folder that was guarded.
    fn same_folder(&self, guarded: &Guarded) -> Option<Arc<BareFolder>> {
        self.folder_at(&guarded.path).filter(|bare| bare.inode().is_ok_and(|inode| inode == guarded.inode))
    }

    /// Guard the folder below the bucket's mount.
    pub(super) fn set(&self) {
        let is_in_place = self.mounts.buckets.mount_request(self.name).is_some_and(|request| request.in_place);
        if !is_in_place && let Some((path, bare)) = self.below_mount() {
            self.set_on(&path, &bare);
        }
    }

    /// Guard an empty mountpoint of a bucket that cannot be mounted yet.
    pub(super) fn set_before_first_mount(&self, path: &Path) {
        if self.at(path).is_none()
            && let Some(bare) = self.folder_at(path)
            && bare.entries().is_ok_and(|entries| entries.is_empty())
        {
            self.set_on(path, &bare);
        }
    }

    /// Guard the folder that is at the path of an adopted one while its disk is absent. An old copy of the files is left alone.
    pub(super) fn set_without_disk(&self, conf: &BucketConf) {
        let path = &conf.originpath;
        let backing = Backing::of(&self.mounts.buckets, conf);
        // It is opened first, because the disk may come at any moment.
        let Some(bare) = self.folder_at(path).filter(|_| backing.lacks_disk()) else { return };
        if !backing.has_newer_entries() && bare.entries().is_ok_and(|entries| !entries.is_empty()) {
            return;
        }

        self.set_on(path, &bare);
        self.mounts.mount_notes.change(self.name, |note| {
            if let Some(guarded) = note.guards.iter_mut().find(|guarded| guarded.path == *path) {
                guarded.below_disk = Some(bare);
            }
        });
    }

    /// The folder of [`Guard::set_without_disk`], if a disk hides it now. It may also have become the backing itself.
    pub(super) fn below_disk(&self) -> Option<Arc<BareFolder>> {
        let hidden =
            |guarded: Guarded| guarded.below_disk.filter(|bare| matches!(bare.is_at(&guarded.path), Ok(false)));
        self.all().into_iter().find_map(hidden)
    }

    /// Fail while the disk of the mountpoint is absent, because it would cover the mount when it comes.
    pub(super) fn require_disk(&self, place: &Path) -> Result<()> {
        let name = self.name;
        let Some(guarded) = self.at(&real(place)) else { return Ok(()) };
        if of_disk(&guarded.disk)? == guarded.disk {
            return Ok(());
        }

        let text = format!("the mountpoint of {name} is missing: no disk is mounted at {}", guarded.disk.display());
        Err(Error::new(Kind::FileMissing, text)
            .hint(format!("mount that disk. If it is gone for good: wizefs mount {name}")))
    }

    fn set_on(&self, path: &Path, bare: &BareFolder) {
        let earlier = self.at(path).filter(|guarded| bare.inode().is_ok_and(|inode| inode == guarded.inode));
        if !self.is_encrypted() {
            self.release_if(|former| former != path && !self.is_wanted_at(former));
        }

        let set = || -> io::Result<()> {
            let inode = bare.inode()?;
            let mode = bare.mode()?;
            let removed_bits = mode & GUARDED_BITS | earlier.map_or(0, |guarded| guarded.removed_bits);

            let disk = of_disk(path.parent().unwrap_or(path)).map_err(io::Error::other)?;
            let guarded = Guarded { path: path.to_owned(), inode, removed_bits, disk, below_disk: None };
            self.mounts.mount_notes.change(self.name, |note| {
                note.guards.retain(|other| other.path != path);
                note.guards.push(guarded);
            });
            bare.set_mode(mode & !GUARDED_BITS)
        };
        if let Err(error) = set() {
            // It may belong to another user. Files in it are still reported.
            tracing::debug!(bucket = %self.name, %error, "its mountpoint stays writable");
        }
    }

    /// A folder above a mountpoint was renamed.
    pub(super) fn follow(&self, from: &Path, to: &Path) {
        self.mounts.mount_notes.change(self.name, |note| {
            note.guards
                .iter_mut()
                .filter(|guarded| guarded.path == from)
                .for_each(|guarded| guarded.path = to.to_owned());
        });
    }

    /// Guard an empty folder of a locked bucket again. `cp -a` gives it its permissions back, even if it then fails.
    fn renew(&self, path: &Path, bare: &BareFolder) {
        // A mount may be about to use it.
        if self.is_encrypted()
            && let Some(_one_at_a_time) = self.mounts.catalog.lifecycle.try_lock()
            && self.at(path).is_some()
        {
            self.set_on(path, bare);
        }
    }

    pub(super) fn is_encrypted(&self) -> bool {
        key_file(self.mounts.root.path(), self.name).is_some()
    }

    /// The user has unmounted a bucket that is not encrypted.
    pub(super) fn release_unwanted(&self) {
        self.release_if(|path| !self.is_wanted_at(path));
    }

    pub(crate) fn release_all(&self) {
        self.release_if(|_| true);
    }

    /// Give folders their permissions back.
    fn release_if(&self, condition: impl Fn(&Path) -> bool) {
        for guarded in self.all().into_iter().filter(|guarded| condition(&guarded.path)) {
            if let Some(bare) = self.same_folder(&guarded)
                && let Err(error) = bare.mode().and_then(|mode| bare.set_mode(mode | guarded.removed_bits))
            {
                tracing::warn!(folder = %guarded.path.display(), %error, "cannot restore the permissions");
            }
            self.mounts.mount_notes.change(self.name, |note| note.guards.retain(|other| other.path != guarded.path));
            remove_folder(&guarded.path, is_default(&self.mounts.root, &guarded.path));
        }
    }

    /// Move what is below the bucket's mount into a new folder beside it.
    pub(super) fn move_strays(&self) {
        let Some((path, bare)) = self.below_mount() else { return };
        if bare.entries().is_ok_and(|entries| entries.is_empty()) {
            return;
        }

        let time = jiff::Timestamp::now().strftime("%Y%m%dT%H%M%S%.3fZ");
        let aside = path.with_file_name(format!("{}.stray-{time}", self.name));
        // The note comes first, so that a crash cannot hide the files.
        self.mounts.mount_notes.change(self.name, |note| {
            note.strays.retain(|folder| folder.exists());
            note.strays.push(aside.clone());
        });
        if let Err(error) = bare.while_writable(|| bare.move_entries(&aside)) {
            // `inspect` reports them.
            tracing::warn!(bucket = %self.name, %error, "files stay hidden below its mount");
        }
    }

    /// Report the files that were written to the mountpoint, and are not in the bucket.
    pub fn inspect(&self) -> Result<Option<Problem>> {
        let name = self.name;
        let mut places: Vec<String> = Vec::new();
        let mut remedies: Vec<String> = Vec::new();

        for folder in self.mounts.mount_notes.get(name).strays {
            if let Some(files) = describe(&folder, BareFolder::open(&folder).and_then(|bare| bare.entries()))? {
                places.push(format!("{files} (moved to {})", folder.display()));
                remedies.push(format!(
                    "copy what you need from {} into the bucket, and remove that folder",
                    pasted(&folder)
                ));
            }
        }

        let moved = places.len();
        if let Some((path, bare)) = self.below_mount()
            && let Some(files) = describe(&path, bare.entries())?
        {
            places.push(format!("{files} (hidden below the mount at {})", path.display()));
            remedies.push(format!(
                "restart the program that writes them. To reach them, run wizefs unmount {name} --not-at-start, and unmount a disk that covers them"
            ));
        }
        for (path, bare) in self.all().into_iter().filter_map(|guarded| self.uncovered(guarded)) {
            let Some(files) = describe(&path, bare.entries())? else {
                self.renew(&path, &bare);
                continue;
            };
            places.push(format!("{files} (in {})", path.display()));
            remedies.push(format!(
                "chmod u+w {}, move the files out, and mount the bucket. If it no longer belongs there: wizefs unmount {name} --not-at-start",
                pasted(&path)
            ));
        }

        if places.is_empty() {
            return Ok(None);
        }
        let message =
            format!("files were written to the bare mountpoint of {name}, and are not recorded: {}", places.join("; "));
        let problem = Problem::new(Code::STRAY_FILES, name, message, remedies.join("; "));
        Ok(Some(Problem { level: (moved + places.len()) as u64, ..problem }))
    }

    /// A guarded mountpoint, while nothing is mounted there.
    fn uncovered(&self, guarded: Guarded) -> Option<(PathBuf, Arc<BareFolder>)> {
        if self.below_mount().is_some_and(|(place, _)| place == guarded.path) {
            return None;
        }

        let backing = self.mounts.catalog.registry.lock().backing(self.name)?;
        // When the disk of an adopted folder is there, its path leads to the bucket's own files.
        let bare = if backing == guarded.path { self.same_folder(&guarded) } else { self.folder_at(&guarded.path) };
        Some((guarded.path, bare?))
    }
}

/// The first names in a folder, if it has any.
fn describe(folder: &Path, entries: io::Result<Vec<std::ffi::OsString>>) -> Result<Option<String>> {
    match entries {
        Ok(entries) if entries.is_empty() => Ok(None),
        Ok(entries) => {
            let names: Vec<String> = entries.iter().map(|name| format!("{:?}", name.to_string_lossy())).collect();
            Ok(Some(listed(&names)))
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(Error::io(Kind::Mountpoint, format!("cannot read {}", folder.display()), &error)),
    }
}
