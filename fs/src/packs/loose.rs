//! Loose files: whole contents in the folder `loose`. Each was a file of the bucket or shares its blocks, so keeping it has cost no room.
//!
//! They have no rows. A name says the hash and the size, and each reader checks them.

use super::check::Checked;
use super::record::Entry;
use super::{Packs, State, no_room};
use crate::error::{FsError, FsResult};
use crate::procfs::through_procfs;
use crate::stat::Stat;
use rustix::fs::{AtFlags, CWD, Mode, OFlags};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::fs::{DirBuilder, File, Metadata, Permissions};
use std::io::{self, ErrorKind, Read};
use std::ops::ControlFlow;
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

const FOLDER: &str = "loose";
/// The extension of a file that did not match its name. It stays until the next sweep, because the disk may have failed only once.
const DAMAGED: &str = "damaged";
/// A check reports its progress after this many bytes.
const CHECKED_AT_ONCE: u64 = 16 << 20;

/// The content that a file of this name has, or had before its damage.
fn content_of(path: &Path) -> Option<Entry> {
    let (hash, size) = path.file_stem()?.to_str()?.split_once('-')?;
    Some(Entry { id: blake3::Hash::from_hex(hash).ok()?.into(), size: size.parse().ok()? })
}

fn bytes_of(file: &Metadata) -> u64 {
    file.len().min(file.blocks().saturating_mul(512))
}

fn if_there<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

/// A file keeps the permissions that it had in the bucket, which may forbid reading.
fn open(path: &Path) -> io::Result<File> {
    let open = || File::options().read(true).custom_flags(libc::O_NOFOLLOW | libc::O_NONBLOCK).open(path);
    match open() {
        Err(error) if error.kind() == ErrorKind::PermissionDenied => {
            std::fs::set_permissions(path, Permissions::from_mode(0o400))?;
            open()
        }
        opened => opened,
    }
}

impl State {
    /// Returns whether a sweep runs, and the mark is new.
    fn mark_loose(&mut self, content: Entry, bytes: u64) -> bool {
        let Some(marks) = &mut self.marks else { return false };
        let is_new = marks.loose.insert(content.id);
        if is_new {
            marks.bytes += bytes;
        }
        is_new
    }

    fn is_loose_marked(&self, content: Entry) -> bool {
        self.marks.as_ref().is_some_and(|marks| marks.loose.contains(&content.id))
    }
}

impl Packs {
    /// The bytes of the loose files. They are part of [`Packs::bytes`].
    pub fn loose_bytes(&self) -> u64 {
        self.state.lock().loose_bytes
    }

    fn loose_path(&self, content: Entry) -> PathBuf {
        self.folder.join(FOLDER).join(format!("{}-{}", blake3::Hash::from(content.id), content.size))
    }

    fn loose_paths(&self) -> io::Result<Vec<PathBuf>> {
        let entries = if_there(std::fs::read_dir(self.folder.join(FOLDER)))?;
        entries.into_iter().flatten().map(|entry| Ok(entry?.path())).collect()
    }

    /// Find out what the folder has.
    pub(super) fn count_loose(&self) -> FsResult<()> {
        let mut state = self.state.lock();
        state.loose_bytes = 0;
        for path in self.loose_paths()? {
            self.may_have_loose.store(true, Ordering::Release);
            state.loose_bytes += if_there(path.symlink_metadata())?.as_ref().map_or(0, bytes_of);
        }
        Ok(())
    }

    pub(super) fn find_loose(&self, content: Entry) -> FsResult<Option<Metadata>> {
        if !self.may_have_loose.load(Ordering::Acquire) {
            return Ok(None);
        }
        let found = if_there(self.loose_path(content).symlink_metadata())?;
        Ok(found.filter(|file| file.len() == content.size))
    }

    pub(crate) fn open_loose(&self, content: Entry) -> FsResult<Option<File>> {
        match self.find_loose(content)? {
            Some(_) => Ok(if_there(open(&self.loose_path(content)))?),
            None => Ok(None),
        }
    }

    /// The bytes of the loose file of a content, or 0 if that has a mark. `None` if there is none.
    pub(super) fn unmarked_loose_bytes(&self, content: Entry) -> FsResult<Option<u64>> {
        let found = self.find_loose(content)?;
        Ok(found.map(|file| if self.state.lock().is_loose_marked(content) { 0 } else { bytes_of(&file) }))
    }

    /// Returns the bytes of a new mark.
    pub(super) fn mark_loose(&self, content: Entry) -> FsResult<u64> {
        let Some(bytes) = self.find_loose(content)?.as_ref().map(bytes_of) else { return Ok(0) };
        Ok(if self.state.lock().mark_loose(content, bytes) { bytes } else { 0 })
    }

    /// Whether a file of this size may become a loose file.
    pub(crate) fn has_room_for_loose(&self, size: u64) -> bool {
        let unsent = self.spread().unsent;
        let state = self.state.lock();
        state.limit.is_some() && unsent.saturating_add(state.loose_bytes).saturating_add(size) <= state.allowance.loose
    }

    /// Let `link` give a file the name of its content. A sweep that runs leaves it.
    fn add_loose(&self, content: Entry, file: &Stat, link: impl Fn(&Path) -> Result<(), Errno>) -> FsResult<()> {
        let path = self.loose_path(content);
        let mut state = self.state.lock();
        state.limit.ok_or_else(no_room)?;
        match link(&path) {
            Err(Errno::NOENT) => {
                DirBuilder::new().recursive(true).mode(0o700).create(self.folder.join(FOLDER))?;
                link(&path)?;
            }
            linked => linked?,
        }

        let bytes = file.size.min(file.blocks.saturating_mul(512));
        self.may_have_loose.store(true, Ordering::Release);
        state.loose_bytes += bytes;
        state.mark_loose(content, bytes);
        Ok(())
    }

    /// Keep the file at a name, which has this content and is about to lose that name. The link reaches the disk no later than
    /// the removal.
    pub(crate) fn link(&self, (dir, name): (BorrowedFd<'_>, &OsStr), file: &Stat, content: Entry) -> FsResult<()> {
        self.add_loose(content, file, |path| rustix::fs::linkat(dir, name, CWD, path, AtFlags::empty()))
    }

    /// Keep a file with this content by sharing its blocks, and sync that.
    pub(crate) fn reflink(&self, file: &File, content: Entry) -> FsResult<()> {
        if self.lacks_reflinks.load(Ordering::Acquire) {
            return Err(Errno::OPNOTSUPP.into());
        }
        let flags = OFlags::TMPFILE | OFlags::WRONLY | OFlags::CLOEXEC;
        let shared = File::from(rustix::fs::open(&self.folder, flags, Mode::RUSR | Mode::WUSR)?);
        rustix::fs::ioctl_ficlone(&shared, file).inspect_err(|errno| {
            self.lacks_reflinks.store(*errno == Errno::OPNOTSUPP, Ordering::Release);
        })?;
        shared.sync_all()?;

        let link = |from: &Path, to: &Path| rustix::fs::linkat(CWD, from, CWD, to, AtFlags::SYMLINK_FOLLOW);
        self.add_loose(content, &Stat::of_fd(&shared)?, |path| through_procfs(&shared, |from| link(from, path)))?;
        Ok(self.sync_loose_names()?)
    }

    /// Give the loose file of a content a name in a bucket again. The caller then calls [`Packs::release_loose`].
    pub(crate) fn link_back(&self, content: Entry, (dir, name): (BorrowedFd<'_>, &OsStr)) -> FsResult<()> {
        Ok(rustix::fs::linkat(CWD, self.loose_path(content), dir.as_fd(), name, AtFlags::empty())?)
    }

    /// Remove the loose file of a content if it is a hard link to the bucket's file `own`, which a write would change too.
    /// Returns whether a separate loose file has the content.
    pub(crate) fn release_loose(&self, content: Entry, own: &Stat) -> FsResult<bool> {
        match self.find_loose(content)? {
            Some(file) if (file.dev(), file.ino()) == (own.dev, own.ino) => {
                self.remove_loose(&self.loose_path(content), |_| true).map(|_| false)
            }
            other => Ok(other.is_some()),
        }
    }

    /// Remove a loose file if `may_go` says so under the lock. Returns whether it did.
    fn remove_loose(&self, path: &Path, may_go: impl FnOnce(&State) -> bool) -> FsResult<bool> {
        // The disk frees the blocks when this is closed, which may take long and so comes after the lock.
        let pinned = File::options().read(true).custom_flags(libc::O_PATH | libc::O_NOFOLLOW).open(path);
        let Some(file) = if_there(pinned)? else { return Ok(false) };
        let bytes = bytes_of(&file.metadata()?);

        let mut state = self.state.lock();
        let is_removed = may_go(&state) && if_there(std::fs::remove_file(path))?.is_some();
        if is_removed {
            state.loose_bytes = state.loose_bytes.saturating_sub(bytes);
        }
        Ok(is_removed)
    }

    fn sync_loose_names(&self) -> io::Result<()> {
        File::open(self.folder.join(FOLDER))?.sync_all()?;
        File::open(&self.folder)?.sync_all()
    }

    /// Remove the loose files to which the running sweep has given no mark.
    pub(super) fn remove_unmarked_loose(&self) -> FsResult<()> {
        let mut has_removed = false;
        for path in self.loose_paths()? {
            let content = content_of(&path).filter(|content| self.loose_path(*content) == path);
            let _no_marking = self.marking.write();
            let may_go = |state: &State| state.marks.is_some() && !content.is_some_and(|it| state.is_loose_marked(it));
            has_removed |= self.remove_loose(&path, may_go)?;
        }

        if has_removed {
            self.state.lock().has_losses = true;
            self.sync_loose_names()?;
        }
        Ok(())
    }

    pub(super) fn erase_loose(&self, state: &mut State) -> FsResult<()> {
        if if_there(std::fs::remove_dir_all(self.folder.join(FOLDER)))?.is_some() {
            File::open(&self.folder)?.sync_all()?;
        }
        state.loose_bytes = 0;
        Ok(())
    }

    /// A content is not kept from now on, because its loose file differs.
    pub(super) fn set_loose_aside(&self, content: Entry) -> FsResult<()> {
        let path = self.loose_path(content);
        tracing::warn!(path = %path.display(), "a kept file is damaged");
        if_there(std::fs::rename(&path, path.with_extension(DAMAGED)))?;
        self.state.lock().note_loss();
        self.index.remove(&[])
    }

    /// Compare each loose file with its name, and add the result to `checked`.
    pub(super) fn check_loose(
        &self,
        checked: &mut Checked,
        progress: &mut dyn FnMut(&Checked) -> ControlFlow<()>,
    ) -> FsResult<()> {
        for path in self.loose_paths()? {
            let (Some(content), Some(file)) = (content_of(&path), if_there(open(&path))?) else { continue };
            // The page cache may hide damage of the disk for months.
            rustix::fs::fadvise(&file, 0, None, rustix::fs::Advice::DontNeed)?;

            let mut hasher = blake3::Hasher::new();
            // A read error leaves the hash incomplete.
            while let Ok(count @ 1..) = io::copy(&mut (&file).take(CHECKED_AT_ONCE), &mut hasher) {
                checked.bytes += count;
                if progress(checked).is_break() {
                    return Err(FsError::Interrupted);
                }
            }

            let was_damaged = path != self.loose_path(content);
            match (hasher.finalize() == content.id, was_damaged) {
                (true, true) => _ = if_there(std::fs::rename(&path, self.loose_path(content)))?,
                (false, false) => {
                    self.set_loose_aside(content)?;
                    checked.damaged += 1;
                }
                _ => {}
            }
        }
        Ok(())
    }
}
