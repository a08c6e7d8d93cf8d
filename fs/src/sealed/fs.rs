//! `SealedFs`: names and contents for the kernel, stored names and records below.

use super::content::Content;
use super::disk::Preserving;
use super::open_files::{OpenFile, OpenFiles};
use super::places::too_long;
use super::set_aside::SetAside;
use crate::cipher::{BucketKeys, Label, RECORD_BYTES, TEXT_BYTES, is_carrier, opened_size};
use crate::error::{FsError, FsResult};
use crate::loopback::LoopbackFs;
use crate::recorder::Recorder;
use crate::stat::Kind;
use crate::vfs::{Attr, Caller, CopyRange, Dirent, Fh, Ino, Opened, ReadFs, SetAttr, StatFs, Vfs, open_existing};
use parking_lot::Mutex;
use rustix::fs::{FallocateFlags, RenameFlags, XattrFlags};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

/// The longest target of a symbolic link: encrypted, it must fit into one.
const TARGET_MAX: usize = 3040;

/// An encrypted bucket as a file system.
#[derive(Debug)]
pub struct SealedFs {
    pub(super) inner: Arc<LoopbackFs>,
    pub(super) keys: Arc<BucketKeys>,
    pub(super) recorder: Arc<Recorder>,
    files: OpenFiles,
    pub(super) set_aside: SetAside,
    /// Held while the directory of a long name is made or removed.
    pub(super) long_names: Mutex<()>,
    /// The last file in which a program has met damage, and whether that is still to be reported.
    pub(super) damage: Mutex<Option<(Ino, bool)>>,
}

/// The flags with which the stored file is opened: a part of a record is written together with the rest of it, and the end of the
/// content is not that of the file.
fn stored_flags(flags: i32) -> i32 {
    let flags = flags & !libc::O_APPEND;
    if flags & libc::O_ACCMODE == libc::O_WRONLY { flags & !libc::O_ACCMODE | libc::O_RDWR } else { flags }
}

impl SealedFs {
    /// Serve the files of `inner`, decrypted with `keys`.
    pub(super) fn new(
        inner: Arc<LoopbackFs>,
        recorder: Arc<Recorder>,
        keys: Arc<BucketKeys>,
        set_aside: SetAside,
    ) -> Self {
        Self {
            inner,
            keys,
            recorder,
            set_aside,
            files: OpenFiles::default(),
            long_names: Mutex::default(),
            damage: Mutex::default(),
        }
    }

    pub(super) fn note_damage(&self, ino: Ino) {
        let mut damage = self.damage.lock();
        if damage.is_none_or(|(known, _)| known != ino) {
            *damage = Some((ino, true));
        }
    }

    fn shown(&self, mut attr: Attr) -> FsResult<Attr> {
        match attr.stat.kind {
            Kind::File => {
                let size = self.files.size(attr.ino).or_else(|| opened_size(attr.stat.size));
                // A damaged file shows its stored length, and cannot be opened.
                attr.stat.size = size.unwrap_or(attr.stat.size);
            }
            Kind::Symlink => attr.stat.size = self.readlink(attr.ino)?.len() as u64,
            _ => {}
        }
        Ok(attr)
    }

    /// Note the handle that `open` opens of the file `ino`.
    fn opened(&self, ino: Ino, open: impl FnOnce(&OpenFile) -> FsResult<Opened>) -> FsResult<Opened> {
        let file = self.files.enter(ino);
        let opened = open(&file).inspect_err(|_| self.files.left(ino))?;
        self.files.opened(opened.fh, ino, file);
        Ok(opened)
    }

    /// Change the size of a file through the handle `fh`, or one of its own.
    fn resize(&self, ino: Ino, fh: Option<Fh>, (size, drop_set_id): (u64, bool), who: Caller) -> FsResult<()> {
        let Some(fh) = fh.filter(|fh| self.inner.handle(*fh).is_ok_and(|handle| handle.writable())) else {
            let flags = if size == 0 { libc::O_RDWR | libc::O_TRUNC } else { libc::O_RDWR };
            let fh = self.open(ino, flags, who)?.fh;
            let resized = if size == 0 { Ok(()) } else { self.resize(ino, Some(fh), (size, drop_set_id), who) };
            self.release(fh);
            return resized;
        };
        self.change(fh, drop_set_id, |content, disk| content.resize(&self.keys, disk, size))
    }

    /// Change a content. Its lock comes before the gate of snapshots, as in an `open` that truncates.
    fn change(
        &self,
        fh: Fh,
        drop_set_id: bool,
        act: impl FnOnce(&mut Content, &Preserving<'_>) -> FsResult<()>,
    ) -> FsResult<()> {
        self.files.get(fh)?.change(self.inner.handle(fh)?.file()?, |content| {
            self.inner.write_with(fh, &[], drop_set_id, |file, edit| act(content, &Preserving { file, edit })).map(drop)
        })
    }

    /// Write at `offset`, or at the end of the file.
    fn write_at(&self, fh: Fh, offset: Option<u64>, data: &[u8], drop_set_id: bool) -> FsResult<usize> {
        let mut written = 0;
        self.change(fh, drop_set_id, |content, disk| {
            let at = offset.unwrap_or(content.size());
            written = content.write(&self.keys, disk, at, data)?;
            Ok(())
        })?;
        Ok(written)
    }
}

impl ReadFs for SealedFs {
    fn lookup(&self, parent: Ino, name: &OsStr) -> FsResult<Attr> {
        let place = self.find(parent, name)?;
        let found = self.inner.lookup(place.dir, &place.name)?;
        let is_known = match found.stat.kind {
            Kind::Directory | Kind::Symlink => self.expect_known_name(place.dir, &place.name, found.ino),
            // A file is compared when it is opened.
            _ => Ok(()),
        };
        is_known.and_then(|()| self.shown(found)).inspect_err(|_| self.inner.forget(found.ino, 1))
    }

    fn known(&self, ino: Ino, parent: bool) -> FsResult<Attr> {
        let found = self.inner.known(ino, parent)?;
        let is_long = || self.inner.name_of(found.ino).is_some_and(|name| is_carrier(name.name.as_bytes()));
        if parent && is_long() {
            let above = self.inner.known(found.ino, true);
            self.inner.forget(found.ino, 1);
            return above;
        }
        self.shown(found)
    }

    fn forget(&self, ino: Ino, lookups: u64) {
        self.inner.forget(ino, lookups);
    }

    fn getattr(&self, ino: Ino) -> FsResult<Attr> {
        self.shown(self.inner.getattr(ino)?)
    }

    fn readlink(&self, ino: Ino) -> FsResult<Vec<u8>> {
        let target = self.keys.open_text(&self.inner.readlink(ino)?, Label::Target);
        target.map_err(|error| FsError::Damaged(format!("the target of the symbolic link: {error}")))
    }

    fn open(&self, ino: Ino, flags: i32, who: Caller) -> FsResult<Opened> {
        self.opened(ino, |file| {
            if flags & libc::O_TRUNC == 0 {
                self.expect_known_content(ino)?;
                return self.inner.open(ino, stored_flags(flags), who);
            }
            let mut content = file.content.write();
            let opened = self.inner.open(ino, stored_flags(flags), who)?;
            *content = None;
            Ok(opened)
        })
    }

    fn read(&self, fh: Fh, offset: u64, buf: &mut [u8]) -> FsResult<usize> {
        let (file, handle) = (self.files.get(fh)?, self.inner.handle(fh)?);
        let stored = handle.file()?;
        let read = file.read(stored, |content| content.read(&self.keys, stored, offset, buf));
        if matches!(read, Err(FsError::Damaged(_))) {
            self.note_damage(handle.inode.ino);
        }
        read
    }

    fn flush(&self, fh: Fh) -> FsResult<()> {
        self.inner.flush(fh)
    }

    fn release(&self, fh: Fh) {
        self.files.closed(fh);
        self.inner.release(fh);
    }

    fn lseek(&self, fh: Fh, offset: i64, whence: i32) -> FsResult<i64> {
        let (file, handle) = (self.files.get(fh)?, self.inner.handle(fh)?);
        let size = file.read(handle.file()?, |content| Ok(content.size()))?;
        let at = u64::try_from(offset).ok().filter(|at| *at < size).ok_or(Errno::NXIO)?;
        let record = at / TEXT_BYTES as u64 * RECORD_BYTES as u64;
        let stored = match self.inner.lseek(fh, record as i64, whence) {
            // Only a hole follows.
            Err(error) if error.errno() == Errno::NXIO && whence == libc::SEEK_HOLE => return Ok(offset),
            stored => stored? as u64,
        };
        let found = match whence {
            libc::SEEK_DATA => stored / RECORD_BYTES as u64 * TEXT_BYTES as u64,
            _ => (stored.div_ceil(RECORD_BYTES as u64) * TEXT_BYTES as u64).min(size),
        };
        if found >= size && whence == libc::SEEK_DATA {
            return Err(Errno::NXIO.into());
        }
        Ok(found.max(at) as i64)
    }

    fn opendir(&self, ino: Ino) -> FsResult<Fh> {
        self.inner.opendir(ino)
    }

    fn readdir(&self, fh: Fh, from: u64, visit: &mut dyn FnMut(Dirent<'_>) -> ControlFlow<()>) -> FsResult<()> {
        let dir = self.inner.dir_of(fh)?;
        self.inner.readdir(fh, from, &mut |entry| self.show(dir, entry, visit))
    }

    fn releasedir(&self, fh: Fh) {
        self.inner.releasedir(fh);
    }

    fn statfs(&self, ino: Ino) -> FsResult<StatFs> {
        self.inner.statfs(ino)
    }

    fn getxattr(&self, ino: Ino, name: &OsStr) -> FsResult<Vec<u8>> {
        self.attribute_value(ino, name)
    }

    fn listxattr(&self, ino: Ino) -> FsResult<Vec<u8>> {
        self.attribute_names(ino)
    }
}

impl Vfs for SealedFs {
    fn create(&self, parent: Ino, name: &OsStr, mode: u32, flags: i32, who: Caller) -> FsResult<(Attr, Opened)> {
        // An existing file is opened with the usual checks.
        let made = self.make((parent, name), who, |place| {
            let made = self.inner.create(place.dir, &place.name, mode, stored_flags(flags) | libc::O_EXCL, who);
            let (attr, opened) = made?;
            Ok((attr, self.opened(attr.ino, |_| Ok(opened))?))
        });
        open_existing(self, (parent, name), flags, who, made)
    }

    fn tmpfile(&self, parent: Ino, mode: u32, flags: i32, who: Caller) -> FsResult<(Attr, Opened)> {
        let (attr, opened) = self.inner.tmpfile(parent, mode, stored_flags(flags), who)?;
        Ok((attr, self.opened(attr.ino, |_| Ok(opened))?))
    }

    fn mknod(&self, parent: Ino, name: &OsStr, mode: u32, rdev: u64, who: Caller) -> FsResult<Attr> {
        self.make((parent, name), who, |place| self.inner.mknod(place.dir, &place.name, mode, rdev, who))
    }

    fn mkdir(&self, parent: Ino, name: &OsStr, mode: u32, who: Caller) -> FsResult<Attr> {
        self.make((parent, name), who, |place| self.inner.mkdir(place.dir, &place.name, mode, who))
    }

    fn symlink(&self, parent: Ino, name: &OsStr, target: &[u8], who: Caller) -> FsResult<Attr> {
        if target.len() > TARGET_MAX {
            return Err(too_long("the target of the symbolic link"));
        }
        let stored = self.keys.seal_text(target, Label::Target);
        let made =
            self.make((parent, name), who, |place| self.inner.symlink(place.dir, &place.name, stored.as_bytes(), who));
        self.shown(made?)
    }

    fn link(&self, ino: Ino, parent: Ino, name: &OsStr, who: Caller) -> FsResult<Attr> {
        self.shown(self.make((parent, name), who, |place| self.inner.link(ino, place.dir, &place.name, who))?)
    }

    fn unlink(&self, parent: Ino, name: &OsStr, who: Caller) -> FsResult<()> {
        self.take((parent, name), who, |place| self.inner.unlink(place.dir, &place.name, who))
    }

    fn rmdir(&self, parent: Ino, name: &OsStr, who: Caller) -> FsResult<()> {
        let remove = || self.take((parent, name), who, |place| self.inner.rmdir(place.dir, &place.name, who));
        match remove() {
            // It may contain only what the mount does not show.
            Err(error) if error.errno() == Errno::NOTEMPTY && self.tidy_target((parent, name))? => remove(),
            removed => removed,
        }
    }

    fn rename(&self, from: (Ino, &OsStr), to: (Ino, &OsStr), flags: RenameFlags, who: Caller) -> FsResult<()> {
        let source = self.find(from.0, from.1)?;
        let moved = self.make(to, who, |target| self.inner.rename(source.at(), target.at(), flags, who));
        let moved = match moved {
            // The directory that is replaced may contain only what the mount does not show.
            Err(error) if error.errno() == Errno::NOTEMPTY && self.tidy_target(to)? => {
                self.make(to, who, |target| self.inner.rename(source.at(), target.at(), flags, who))
            }
            moved => moved,
        };
        self.tidy(&source, who);
        moved
    }

    fn setattr(&self, ino: Ino, fh: Option<Fh>, set: SetAttr, who: Caller) -> FsResult<Attr> {
        if let Some(size) = set.size {
            self.resize(ino, fh, (size, set.drop_set_id), who)?;
        }
        let others = SetAttr { size: None, drop_set_id: set.drop_set_id && set.size.is_none(), ..set };
        if others.is_empty() && !others.drop_set_id {
            return self.getattr(ino);
        }
        self.shown(self.inner.setattr(ino, fh, others, who)?)
    }

    fn write(&self, fh: Fh, offset: u64, data: &[u8], drop_set_id: bool) -> FsResult<usize> {
        self.write_at(fh, Some(offset), data, drop_set_id)
    }

    fn append(&self, fh: Fh, _expected: u64, data: &[u8], drop_set_id: bool) -> FsResult<usize> {
        self.write_at(fh, None, data, drop_set_id)
    }

    fn fsync(&self, fh: Fh, data_only: bool) -> FsResult<()> {
        self.inner.fsync(fh, data_only)
    }

    fn fsyncdir(&self, fh: Fh) -> FsResult<()> {
        self.inner.fsyncdir(fh)
    }

    fn fallocate(&self, fh: Fh, mode: FallocateFlags, offset: u64, len: u64) -> FsResult<()> {
        self.change(fh, true, |content, disk| content.allocate(&self.keys, disk, mode, (offset, len)))
    }

    fn copy_file_range(&self, _range: CopyRange) -> FsResult<usize> {
        // The kernel copies by reading and writing then: records cannot be shared between files.
        Err(Errno::OPNOTSUPP.into())
    }

    fn setxattr(&self, ino: Ino, name: &OsStr, value: &[u8], flags: XattrFlags) -> FsResult<()> {
        self.set_attribute(ino, name, value, flags)
    }

    fn removexattr(&self, ino: Ino, name: &OsStr) -> FsResult<()> {
        self.remove_attribute(ino, name)
    }
}
