//! An archive as a file system: the loopback file system on the stage.
//!
//! Directories are filled before they are read. Hollow files are read from the archive, or filled before they are written.

mod open_files;

use super::limits::Reach;
use super::partial_fill::BIG;
use super::stage::Stage;
use crate::error::{FsError, FsResult};
use crate::inode::Inode;
use crate::loopback::{LoopbackFs, seek_in_data};
use crate::stat::Kind;
use crate::stream::now_us;
use crate::vfs::{
    Attr, Caller, CopyRange, Dirent, Fh, Ino, NODE, Opened, ReadFs, SetAttr, SetTime, StatFs, Vfs, open_existing,
};
use open_files::{Asking, Handle, OURS};
use parking_lot::Mutex;
use rustix::fs::{FallocateFlags, FileType, RenameFlags, XattrFlags};
use rustix::io::Errno;
use std::collections::HashMap;
use std::ffi::OsStr;
use std::ops::ControlFlow;
use std::os::unix::fs::FileExt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// Number of bytes that are copied at once from one file to another.
const COPY_BYTES: u64 = 1024 * 1024;

/// Serves the stage, and files whose content is only in the archive.
#[derive(Debug)]
pub(super) struct StageFs {
    inner: Arc<LoopbackFs>,
    stage: Arc<Stage>,
    next: AtomicU64,
    handles: Mutex<HashMap<u64, Arc<Handle>>>,
    /// Handles of the stage for which the kernel asks us for reads and writes, because other handles of the same file were
    /// already served in this way.
    kept_asking: Mutex<HashMap<u64, Asking>>,
}

impl StageFs {
    pub(super) fn new(inner: Arc<LoopbackFs>, stage: Arc<Stage>) -> Self {
        let (next, handles, kept_asking) = (AtomicU64::new(1), Mutex::default(), Mutex::default());
        Self { inner, stage, next, handles, kept_asking }
    }

    fn inode(&self, ino: Ino) -> FsResult<Arc<Inode>> {
        self.stage.recorder()?.inodes.get(ino)
    }

    /// Fill the directory `ino` if that has not been done.
    fn look_into(&self, ino: Ino) -> FsResult<()> {
        self.stage.look_into(&self.inode(ino)?)
    }

    /// The same for the directory that may be at `name`, because it must not be treated as empty.
    fn look_into_name(&self, parent: Ino, name: &OsStr) -> FsResult<()> {
        let parent = self.inode(parent)?;
        self.stage.look_into(&parent)?;
        self.stage.expect_shown(&parent, name)?;
        match self.stage.recorder()?.inodes.open_name(&parent, name) {
            Ok((inode, _)) => {
                self.stage.look_into(&inode)?;
                self.stage.expect_empty(&inode)
            }
            Err(error) if error.errno() == Errno::NOENT => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Call this before something is changed at `name` in the directory `parent`. Returns the directory.
    fn enter(&self, parent: Ino, name: &OsStr) -> FsResult<Arc<Inode>> {
        self.stage.admit()?;
        let parent = self.inode(parent)?;
        self.stage.look_into(&parent)?;
        self.stage.keep_filled(&parent)?;
        self.stage.expect_shown(&parent, name)?;
        Ok(parent)
    }

    /// Call this before `inode` itself is changed.
    fn keep_way_to(&self, inode: &Inode) -> FsResult<()> {
        inode.names().iter().try_for_each(|name| self.stage.keep_filled(&name.parent))
    }

    /// Call this before `who` creates something at `name`. Only root may create what belongs to another account.
    fn enter_new(&self, parent: Ino, name: &OsStr, who: Caller) -> FsResult<()> {
        let (owner, _) = self.stage.recorder()?.owner_of_new(NODE);
        if ![0, owner].contains(&who.uid) {
            return Err(other_owner());
        }
        Reach::of_dir(&self.enter(parent, name)?).with(name).check()
    }

    /// Check that the archive can also contain the file or directory `from` at the path `to`.
    fn may_move(&self, from: (Ino, &OsStr), to: (Ino, &OsStr)) -> FsResult<()> {
        let (source, target) = (self.inode(from.0)?, self.inode(to.0)?);
        let reaches = (Reach::of_dir(&source).with(from.1), Reach::of_dir(&target).with(to.1));
        self.stage.may_move((&source, from.1), reaches.0, reaches.1)
    }

    /// Check that `fh` can be used for writing. Our own handles are read-only.
    fn writable(&self, fh: Fh) -> FsResult<()> {
        if fh.0 & OURS != 0 {
            return Err(Errno::BADF.into());
        }
        self.stage.admit()
    }

    fn shown(&self, ask: impl FnOnce() -> FsResult<Attr>) -> FsResult<Attr> {
        let ended = self.stage.copies_ended.load(Ordering::SeqCst);
        let mut attr = ask()?;
        if attr.stat.kind == Kind::File {
            let inode = self.inode(attr.ino)?;
            if self.stage.copies_begun.load(Ordering::SeqCst) != ended {
                // A copy into this file holds the lock.
                let _writing = inode.writing.lock();
                attr.stat = inode.stat().unwrap_or(attr.stat);
            }
            attr.stat = self.stage.shown(inode.id, attr.stat);
        }
        Ok(attr)
    }
}

fn other_owner() -> FsError {
    FsError::os("everything in an archive has the same owner and group", Errno::PERM)
}

/// Call `read` until `buf` is full, or until the end of the file.
fn read_all(buf: &mut [u8], mut read: impl FnMut(&mut [u8], u64) -> FsResult<usize>) -> FsResult<usize> {
    let mut done = 0;
    while done < buf.len() {
        match read(&mut buf[done..], done as u64)? {
            0 => break,
            count => done += count,
        }
    }
    Ok(done)
}

impl ReadFs for StageFs {
    fn lookup(&self, parent: Ino, name: &OsStr) -> FsResult<Attr> {
        self.look_into(parent)?;
        self.shown(|| match self.inner.lookup(parent, name) {
            Err(error) if error.errno() == Errno::NOENT => {
                self.stage.expect_shown(&*self.inode(parent)?, name)?;
                Err(error)
            }
            found => found,
        })
    }

    fn known(&self, ino: Ino, parent: bool) -> FsResult<Attr> {
        self.shown(|| self.inner.known(ino, parent))
    }

    fn forget(&self, ino: Ino, lookups: u64) {
        self.inner.forget(ino, lookups);
        self.stage.forgotten(ino);
    }

    fn getattr(&self, ino: Ino) -> FsResult<Attr> {
        self.shown(|| self.inner.getattr(ino))
    }

    fn readlink(&self, ino: Ino) -> FsResult<Vec<u8>> {
        self.inner.readlink(ino)
    }

    fn open(&self, ino: Ino, flags: i32, who: Caller) -> FsResult<Opened> {
        let inode = self.inode(ino)?;
        let writable = flags & libc::O_ACCMODE != libc::O_RDONLY;
        let truncates = flags & libc::O_TRUNC != 0;
        if !writable
            && !truncates
            && let Some(opened) = self.open_hollow(&inode)?
        {
            return Ok(opened);
        }
        if writable || truncates {
            self.stage.admit()?;
            self.keep_way_to(&inode)?;
        }
        // With `O_DSYNC`, written data must be on the disk when a write returns, so the whole content must arrive first.
        let is_synced = flags & libc::O_DSYNC != 0;
        if writable
            && !truncates
            && !is_synced
            && let Some(hollow) = self.stage.hollow(&inode)
            && inode.stat()?.size >= BIG
        {
            return self.open_behind(&inode, &hollow, flags, who);
        }
        let opened = if truncates {
            self.stage.emptied(&inode, || self.inner.open(ino, flags, who))?
        } else {
            self.stage.fill(&inode)?;
            if writable {
                self.stage.is_rewritten(inode.id);
            }
            self.inner.open(ino, flags, who)?
        };
        Ok(self.one_way(inode.id, opened))
    }

    fn read(&self, fh: Fh, offset: u64, buf: &mut [u8]) -> FsResult<usize> {
        let Some(handle) = self.ours(fh)? else {
            return match self.filling(fh) {
                Some(filling) => {
                    read_all(buf, |rest, done| match filling.read(&self.stage.archive, offset + done, rest)? {
                        Some(read) => Ok(read),
                        None => self.inner.read(fh, offset + done, rest),
                    })
                }
                None => self.inner.read(fh, offset, buf),
            };
        };
        let is_full = handle.hollow.is_full.read();
        if *is_full {
            drop(is_full);
            let file = handle.file()?;
            return read_all(buf, |rest, done| Ok(file.read_at(rest, offset + done)?));
        }
        let filling = handle.hollow.filling.lock().clone();
        match filling {
            Some(filling) => read_all(buf, |rest, done| {
                let read = filling.read(&self.stage.archive, offset + done, rest)?;
                // The lock prevents the end of the filling, so this is never `None`.
                Ok(read.unwrap_or(0))
            }),
            None => read_all(buf, |rest, done| Ok(self.stage.archive.read(handle.pin.id(), offset + done, rest)?)),
        }
    }

    fn flush(&self, fh: Fh) -> FsResult<()> {
        if fh.0 & OURS == 0 { self.inner.flush(fh) } else { Ok(()) }
    }

    fn release(&self, fh: Fh) {
        let ours = self.handles.lock().remove(&fh.0);
        let id = match ours {
            Some(handle) => Some(handle.inode.id),
            None => {
                self.inner.release(fh);
                self.kept_asking.lock().remove(&fh.0).map(|asking| asking.id)
            }
        };
        if let Some(id) = id {
            self.asks_no_more(id);
        }
    }

    fn lseek(&self, fh: Fh, offset: i64, whence: i32) -> FsResult<i64> {
        let Some(handle) = self.ours(fh)? else {
            self.wait_for_content(fh)?;
            return self.inner.lseek(fh, offset, whence);
        };
        seek_in_data(handle.inode.stat()?.size, offset, whence)
    }

    fn opendir(&self, ino: Ino) -> FsResult<Fh> {
        self.look_into(ino)?;
        self.inner.opendir(ino)
    }

    fn readdir(&self, fh: Fh, from: u64, visit: &mut dyn FnMut(Dirent<'_>) -> ControlFlow<()>) -> FsResult<()> {
        self.inner.readdir(fh, from, visit)
    }

    fn releasedir(&self, fh: Fh) {
        self.inner.releasedir(fh);
    }

    fn statfs(&self, ino: Ino) -> FsResult<StatFs> {
        self.inner.statfs(ino)
    }

    fn getxattr(&self, ino: Ino, _name: &OsStr) -> FsResult<Vec<u8>> {
        self.inode(ino)?;
        Err(Errno::NODATA.into())
    }

    fn listxattr(&self, ino: Ino) -> FsResult<Vec<u8>> {
        self.inode(ino)?;
        Ok(Vec::new())
    }
}

impl Vfs for StageFs {
    fn create(&self, parent: Ino, name: &OsStr, mode: u32, flags: i32, who: Caller) -> FsResult<(Attr, Opened)> {
        self.enter_new(parent, name, who)?;
        // An existing file is opened in the normal way.
        let made = self.inner.create(parent, name, mode, flags | libc::O_EXCL, who);
        open_existing(self, (parent, name), flags, who, made)
    }

    fn tmpfile(&self, parent: Ino, _mode: u32, _flags: i32, _who: Caller) -> FsResult<(Attr, Opened)> {
        self.inode(parent)?;
        // It could not get a name later. Programs use a named file after this error.
        Err(FsError::os("a file of an archive has a name", Errno::OPNOTSUPP))
    }

    fn mknod(&self, parent: Ino, name: &OsStr, mode: u32, rdev: u64, who: Caller) -> FsResult<Attr> {
        self.enter_new(parent, name, who)?;
        match FileType::from_raw_mode(mode) {
            FileType::RegularFile | FileType::Unknown => self.inner.mknod(parent, name, mode, rdev, who),
            _ => Err(FsError::os("an archive can only contain files, directories and symbolic links", Errno::PERM)),
        }
    }

    fn mkdir(&self, parent: Ino, name: &OsStr, mode: u32, who: Caller) -> FsResult<Attr> {
        self.enter_new(parent, name, who)?;
        self.inner.mkdir(parent, name, mode, who)
    }

    fn symlink(&self, parent: Ino, name: &OsStr, target: &[u8], who: Caller) -> FsResult<Attr> {
        self.enter_new(parent, name, who)?;
        self.inner.symlink(parent, name, target, who)
    }

    fn link(&self, _ino: Ino, _parent: Ino, _name: &OsStr, _who: Caller) -> FsResult<Attr> {
        Err(FsError::os("an archive cannot contain hard links", Errno::PERM))
    }

    fn unlink(&self, parent: Ino, name: &OsStr, who: Caller) -> FsResult<()> {
        self.enter(parent, name)?;
        self.inner.unlink(parent, name, who)
    }

    fn rmdir(&self, parent: Ino, name: &OsStr, who: Caller) -> FsResult<()> {
        self.stage.admit()?;
        self.look_into_name(parent, name)?;
        self.stage.keep_filled(&self.inode(parent)?)?;
        self.inner.rmdir(parent, name, who)
    }

    fn rename(&self, from: (Ino, &OsStr), to: (Ino, &OsStr), flags: RenameFlags, who: Caller) -> FsResult<()> {
        // This rename leaves a device file behind, which an archive cannot contain. `EINVAL` says that the file system does not
        // support it.
        if flags.contains(RenameFlags::WHITEOUT) {
            return Err(Errno::INVAL.into());
        }
        self.enter(from.0, from.1)?;
        self.look_into_name(to.0, to.1)?;
        self.stage.keep_filled(&self.inode(to.0)?)?;
        self.may_move(from, to)?;
        if flags.contains(RenameFlags::EXCHANGE) {
            self.may_move(to, from)?;
        }
        self.inner.rename(from, to, flags, who)
    }

    fn setattr(&self, ino: Ino, fh: Option<Fh>, set: SetAttr, who: Caller) -> FsResult<Attr> {
        self.stage.admit()?;
        let inode = self.inode(ino)?;
        if set.uid.is_some() || set.gid.is_some() {
            let stat = inode.stat()?;
            if set.uid.is_some_and(|uid| uid != stat.uid) || set.gid.is_some_and(|gid| gid != stat.gid) {
                return Err(other_owner());
            }
        }
        self.keep_way_to(&inode)?;
        let fh = fh.filter(|fh| fh.0 & OURS == 0);
        let set_all = || self.inner.setattr(ino, fh, set, who);
        let attr = self.shown(|| match set.size {
            Some(0) => self.stage.emptied(&inode, set_all),
            Some(_) => {
                self.stage.fill(&inode)?;
                self.stage.is_rewritten(inode.id);
                set_all()
            }
            None => {
                match set.mtime {
                    Some(SetTime::At(mtime_ns)) => self.stage.date(&inode, mtime_ns)?,
                    Some(SetTime::Now) => self.stage.date(&inode, now_us() as i64 * 1000)?,
                    None => {}
                }
                set_all()
            }
        })?;
        if set.size.is_none() {
            self.stage.touch(&inode);
        }
        if ino == Ino::ROOT && set.mode.is_some() {
            self.stage.report_top_mode()?;
        }
        Ok(attr)
    }

    fn write(&self, fh: Fh, offset: u64, data: &[u8], drop_set_id: bool) -> FsResult<usize> {
        self.writable(fh)?;
        let write = || self.inner.write(fh, offset, data, drop_set_id);
        match self.filling(fh) {
            Some(filling) => filling.write(offset, data.len(), write),
            None => write(),
        }
    }

    fn append(&self, fh: Fh, expected: u64, data: &[u8], drop_set_id: bool) -> FsResult<usize> {
        // No other program writes in a stage, so the end is where the kernel expects it.
        self.write(fh, expected, data, drop_set_id)
    }

    fn fsync(&self, fh: Fh, data_only: bool) -> FsResult<()> {
        match self.ours(fh)? {
            None => {
                self.wait_for_content(fh)?;
                // An attribute, and not the size, says that a file was truncated, so `fdatasync` is not enough.
                let is_empty = data_only && self.inner.lseek(fh, 0, libc::SEEK_DATA).is_err();
                self.inner.fsync(fh, data_only && !is_empty)
            }
            Some(handle) => Ok(handle.file()?.sync_all()?),
        }
    }

    fn fsyncdir(&self, fh: Fh) -> FsResult<()> {
        self.inner.fsyncdir(fh)
    }

    fn fallocate(&self, fh: Fh, mode: FallocateFlags, offset: u64, len: u64) -> FsResult<()> {
        self.writable(fh)?;
        self.becomes_another(fh)?;
        self.inner.fallocate(fh, mode, offset, len)
    }

    fn copy_file_range(&self, range: CopyRange) -> FsResult<usize> {
        self.writable(range.to.0)?;
        self.becomes_another(range.to.0)?;
        if range.from.0.0 & OURS == 0 {
            self.wait_for_content(range.from.0)?;
            return self.inner.copy_file_range(range);
        }
        let mut buffer = vec![0; range.len.min(COPY_BYTES) as usize];
        let read = self.read(range.from.0, range.from.1, &mut buffer)?;
        if read == 0 {
            return Ok(0);
        }
        self.inner.write(range.to.0, range.to.1, &buffer[..read], true)
    }

    fn setxattr(&self, ino: Ino, _name: &OsStr, _value: &[u8], _flags: XattrFlags) -> FsResult<()> {
        self.inode(ino)?;
        Err(FsError::os("an archive cannot contain extended attributes", Errno::OPNOTSUPP))
    }

    fn removexattr(&self, ino: Ino, _name: &OsStr) -> FsResult<()> {
        self.inode(ino)?;
        Err(Errno::NODATA.into())
    }
}
