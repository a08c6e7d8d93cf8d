//! `LoopbackFs`: a directory as a bucket. Every operation uses inodes and directory descriptors, never a path string.

mod attributes;
mod create;
mod data;
mod handles;
mod inheriting;
mod names;
mod rename;
mod twice;

pub(crate) use attributes::Access;
pub(crate) use inheriting::Arrival;

use crate::actor::Actors;
use crate::change::{Cause, Mark};
use crate::descriptors::fill_reserve;
use crate::error::{FsError, FsResult};
use crate::handle::changes;
use crate::handle::{DirHandle, FileHandle, HandleTable, open_backing};
use crate::inode::Inode;
use crate::lease::{reopen, through_procfs};
use crate::listing;
use crate::metadata::grow;
use crate::owner_access::granted;
use crate::privilege::set_id_lost;
use crate::recorder::{Alteration, Loss, Purpose, Recorder, Secured};
use crate::stat::{Kind, Stat};
use crate::vfs::{
    Attr, AttrCaching, Backing, Caller, CopyRange, Dirent, Durability, Fh, Ino, Opened, ReadFs, SetAttr, StatFs,
};
use rustix::fs::{FallocateFlags, OFlags, RenameFlags, XattrFlags};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::ops::ControlFlow;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use twice::Twice;

/// Serves a directory as a bucket, and records the changes in it.
#[derive(Debug)]
pub struct LoopbackFs {
    recorder: Arc<Recorder>,
    files: HandleTable<FileHandle>,
    dirs: HandleTable<DirHandle>,
    twice: Twice,
}

impl LoopbackFs {
    /// Serve the directory that is the root inode of `recorder`.
    pub(crate) fn new(recorder: Arc<Recorder>) -> Self {
        let (files, dirs) = (HandleTable::default(), HandleTable::default());
        Self { recorder, files, dirs, twice: Twice::default() }
    }

    /// The directory has been mounted at `mountpoint`.
    pub(crate) fn mounted(&self, mountpoint: &Path) {
        self.recorder.inodes.expect_many();
        if self.recorder.shared {
            self.twice.mounted(self.recorder.inodes.root(), mountpoint);
        }
    }

    /// Set whether the kernel is offered to read and write files itself. Call this before a mount is served, because all open
    /// handles of a file must be served in the same way.
    pub fn pass_through(&self, through: bool) {
        self.recorder.through.store(through, Ordering::Release);
    }

    fn inode(&self, ino: Ino) -> FsResult<Arc<Inode>> {
        self.recorder.inodes.get(ino)
    }

    fn attr(&self, inode: &Inode, mut stat: Stat) -> Attr {
        let through = self.recorder.passes_through(inode);
        let caching = match written(inode, &stat, through) {
            Written::Not => AttrCaching::Normal,
            // The kernel itself writes the file, and drops the cached attributes when it does.
            Written::Seen if through => AttrCaching::Normal,
            Written::Seen => AttrCaching::Brief,
            Written::Unseen if through => AttrCaching::Off,
            Written::Unseen => {
                // The kernel may have pages that it has not written yet. A backup program would treat a file with too few blocks
                // as sparse, and save zeros.
                stat.blocks = stat.blocks.max(stat.size.div_ceil(512));
                AttrCaching::Brief
            }
        };
        Attr { ino: inode.ino, stat, generation: inode.generation(), caching }
    }

    /// The inode at `name`. Counts a lookup of the kernel.
    fn entry(&self, parent: &Arc<Inode>, name: &OsStr) -> FsResult<Attr> {
        let (inode, stat) = self.recorder.inodes.look_up(parent, name)?;
        self.recorder.inodes.hold(&inode);
        Ok(self.attr(&inode, stat))
    }

    /// Refuse the last descriptors to a program that has many files open, so that others can use them.
    fn leave_some(&self, who: Caller) -> FsResult<()> {
        /// Number of files that each program may open in any case.
        const FEW: usize = 16;
        if fill_reserve() || self.files.count(|handle| handle.pid == who.pid) < FEW {
            return Ok(());
        }
        self.recorder.inodes.relieve();
        if fill_reserve() { Ok(()) } else { Err(Errno::MFILE.into()) }
    }

    fn open_file(&self, inode: &Arc<Inode>, flags: i32, who: Caller) -> FsResult<Opened> {
        self.leave_some(who)?;
        if changes(flags) || self.recorder.is_adopted() {
            self.recorder.expect_named(inode, changes(flags))?;
        }
        if changes(flags) {
            self.recorder.refresh_snapshots();
        }
        let through = self.recorder.begin_route(inode, flags);
        self.open_routed(inode, flags, through, who).inspect_err(|_| self.recorder.end_route(inode))
    }

    fn open_routed(&self, inode: &Arc<Inode>, flags: i32, through: bool, who: Caller) -> FsResult<Opened> {
        let writable = flags & libc::O_ACCMODE != libc::O_RDONLY;
        let truncates = flags & libc::O_TRUNC != 0;
        let writes = writable || truncates;
        if truncates {
            self.twice.expect_unread(self.recorder.inodes.root(), inode, who.pid)?;
        }
        let mut emptying: Option<Secured> = None;
        if writes {
            let stat = if through { Some(inode.stat()?) } else { None };
            // The kernel does not check this when it opens the backing file itself.
            if stat.is_some_and(|stat| !stat.fixed.allows(flags)) {
                return Err(Errno::PERM.into());
            }
            let writes_unseen = through && self.recorder.writes_unseen(flags);
            let mut unseen: Option<Secured> = None;
            match (truncates, writes_unseen) {
                (true, _) => emptying = Some(self.recorder.before_loss(inode, Loss::Everything)?),
                (false, true) => unseen = Some(self.recorder.before_loss(inode, Loss::UnseenWriter(flags))?),
                (false, false) => self.recorder.examine(inode, Purpose::Use),
            }
            if truncates && writes_unseen {
                self.recorder.freeze_finished_save(inode);
                self.recorder.hash_small_saves(inode);
            }

            let is_author = truncates || (through && !self.recorder.snapshots.are_on());
            self.recorder.begin_writer(inode, truncates, is_author.then_some(who))?;
            if let Some(secured) = unseen {
                self.recorder.expect_unseen_writes(secured);
            }
            let loses_bits = stat.is_some_and(|stat| stat.mode & SET_ID != 0);
            self.moves_unseen(inode, loses_bits || flags & libc::O_ACCMODE == libc::O_RDWR);
        }

        let opened = self.open_or_offer(inode, flags, emptying, who);
        if writes && (!writable || opened.is_err()) {
            self.recorder.end_write(inode, false);
        }
        opened
    }

    /// Open the backing file, unless the kernel does it. `emptying` comes with `O_TRUNC`.
    fn open_or_offer(
        &self,
        inode: &Arc<Inode>,
        flags: i32,
        emptying: Option<Secured>,
        who: Caller,
    ) -> FsResult<Opened> {
        let (through, truncates) = (self.recorder.passes_through(inode), emptying.is_some());
        if through && !truncates {
            return self.opened(inode, None, flags, who);
        }
        let file = if let Some(secured) = emptying {
            let fd = inode.fd()?;
            let edit = self.recorder.begin_edit(secured)?;
            self.recorder.add_actors(inode, &self.recorder.acting(Cause::Mount));
            edit.apply(&fd, Alteration::Resize(0), || granted(&fd, || open_backing(inode, flags)))?
        } else {
            self.recorder.open_granted(inode, || open_backing(inode, flags))?
        };
        // A program that truncates a file must not keep its set-id bits.
        if truncates && who.uid != 0 {
            self.drop_set_id(inode, &file, who)?;
        }
        self.opened(inode, (!through).then_some(file), flags, who)
    }

    /// As [`LoopbackFs::opened`], for a file that was just created.
    fn opened_new(&self, inode: &Arc<Inode>, file: Option<std::fs::File>, flags: i32, who: Caller) -> FsResult<Opened> {
        let through = self.recorder.begin_route(inode, flags);
        self.opened(inode, file.filter(|_| !through), flags, who).inspect_err(|_| self.recorder.end_route(inode))
    }

    fn opened(&self, inode: &Arc<Inode>, file: Option<std::fs::File>, flags: i32, who: Caller) -> FsResult<Opened> {
        let through = self.recorder.passes_through(inode);
        let backing = if through { Some(Backing { fd: inode.fd()?, generation: inode.generation() }) } else { None };
        let by = if changes(flags) { self.recorder.acting(Cause::Mount) } else { Actors::default() };
        let writes_unseen = through && self.recorder.writes_unseen(flags);
        if writes_unseen {
            self.recorder.expect_overwrite(inode)?;
            inode.edits().state.lock().expect_unseen(inode, self.recorder.snapshots.are_on());
            self.recorder.track_unseen(inode, flags);
        }
        if writes_unseen || flags & libc::O_ACCMODE == libc::O_RDWR {
            self.recorder.add_possible_actors(inode, &by);
        }
        let fh = self.files.insert(FileHandle::new(inode, file, flags, who, by));
        Ok(Opened { fh, backing, is_unchanged: false })
    }

    /// If `unseen`, attributes of `inode` may change without a request until it is recorded, so the kernel must drop the cached
    /// ones.
    fn moves_unseen(&self, inode: &Inode, unseen: bool) {
        let was_unseen = unseen && std::mem::replace(&mut inode.writing.lock().moves_unseen, true);
        if unseen && !was_unseen && self.recorder.passes_through(inode) {
            self.recorder.attributes_changed(inode);
        }
    }
}

/// `lseek` for data or a hole, in a file without holes. Its end counts as a hole.
pub(crate) fn seek_in_data(size: u64, offset: i64, whence: i32) -> FsResult<i64> {
    let size = i64::try_from(size).unwrap_or(i64::MAX);
    if !(0..size).contains(&offset) {
        return Err(Errno::NXIO.into());
    }
    match whence {
        libc::SEEK_DATA => Ok(offset),
        libc::SEEK_HOLE => Ok(size),
        _ => Err(Errno::INVAL.into()),
    }
}

/// Set-user-id and set-group-id.
const SET_ID: u32 = libc::S_ISUID | libc::S_ISGID;

/// Whether a file may still be written.
enum Written {
    Not,
    /// By requests, or by the kernel, which then drops the attributes that it has cached.
    Seen,
    /// Possibly through a mapping.
    Unseen,
}

fn written(inode: &Inode, stat: &Stat, through: bool) -> Written {
    // An empty file cannot be changed through a mapping.
    if inode.kind != Kind::File || (stat.size == 0 && stat.mode & SET_ID == 0) {
        return Written::Not;
    }
    // Do not wait for the lock, because recording can hold it for long.
    match inode.writing.try_lock() {
        Some(writing) if writing.dirty.is_none() => Written::Not,
        // Without passthrough the kernel closes a file only after it has written the pages of its mappings.
        Some(writing) if !through && writing.writers == 0 => Written::Not,
        Some(writing) if !writing.moves_unseen => Written::Seen,
        None if !through => Written::Seen,
        _ => Written::Unseen,
    }
}

impl ReadFs for LoopbackFs {
    fn lookup(&self, parent: Ino, name: &OsStr) -> FsResult<Attr> {
        let attr = self.entry(&self.inode(parent)?, name)?;
        let inode = self.inode(attr.ino)?;
        if inode.kind == Kind::Directory && !self.recorder.outboards.are_sealed() {
            self.recorder.examine(&inode, Purpose::Use);
        } else if inode.name_count() > attr.stat.nlink as usize {
            // It was moved here behind the mount. This drops its former name now, because the kernel retries an `open` only once.
            drop(self.recorder.expect_named(&inode, false));
        }
        Ok(attr)
    }

    fn known(&self, ino: Ino, parent: bool) -> FsResult<Attr> {
        self.known_again(ino, parent)
    }

    fn forget(&self, ino: Ino, lookups: u64) {
        self.recorder.inodes.forget(ino, lookups);
    }

    fn getattr(&self, ino: Ino) -> FsResult<Attr> {
        let inode = self.inode(ino)?;
        let stat = inode.stat()?;
        Ok(self.attr(&inode, stat))
    }

    fn readlink(&self, ino: Ino) -> FsResult<Vec<u8>> {
        let fd = self.inode(ino)?.fd()?;
        Ok(rustix::fs::readlinkat(&*fd, "", Vec::new())?.into_bytes())
    }

    fn open(&self, ino: Ino, flags: i32, who: Caller) -> FsResult<Opened> {
        self.open_file(&self.inode(ino)?, flags, who)
    }

    fn read(&self, fh: Fh, offset: u64, buf: &mut [u8]) -> FsResult<usize> {
        let handle = self.files.get(fh)?;
        let file = handle.file()?;
        let mut done = 0;
        while done < buf.len() {
            match file.read_at(&mut buf[done..], offset + done as u64)? {
                0 => break,
                read => done += read,
            }
        }
        Ok(done)
    }

    fn flush(&self, fh: Fh) -> FsResult<()> {
        self.flushed(&*self.files.get(fh)?)
    }

    fn release(&self, fh: Fh) {
        if let Some(handle) = self.files.remove(fh) {
            self.released(handle);
        }
    }

    fn lseek(&self, fh: Fh, offset: i64, whence: i32) -> FsResult<i64> {
        let handle = self.files.get(fh)?;
        let file = handle.file()?;
        if !self.recorder.passes_through(&handle.inode) {
            let stat = Stat::of_fd(file)?;
            if matches!(written(&handle.inode, &stat, false), Written::Unseen) {
                return seek_in_data(stat.size, offset, whence);
            }
        }
        // SAFETY: plain lseek on an open descriptor; reads and writes here are positioned and do not use its offset.
        let at = unsafe { libc::lseek(file.as_raw_fd(), offset, whence) };
        if at < 0 {
            return Err(std::io::Error::last_os_error().into());
        }
        Ok(at)
    }

    fn opendir(&self, ino: Ino) -> FsResult<Fh> {
        let inode = self.inode(ino)?;
        Ok(self.dirs.insert(DirHandle { inode, entries: parking_lot::Mutex::new(None) }))
    }

    fn readdir(&self, fh: Fh, from: u64, visit: &mut dyn FnMut(Dirent<'_>) -> ControlFlow<()>) -> FsResult<()> {
        let handle = self.dirs.get(fh)?;
        let mut entries = handle.entries.lock();
        // After a rewind, read the directory again.
        if from == 0 {
            *entries = None;
        }
        let listed = match &mut *entries {
            Some(listed) => listed,
            none => {
                let mut listed = listing::read_entries(handle.inode.open(OFlags::RDONLY | OFlags::DIRECTORY)?)?;
                listed.retain(|entry| !self.recorder.staged.has(&entry.name));
                none.insert(listed)
            }
        };
        let start = usize::try_from(from).map_err(|_| Errno::INVAL)?;
        for (at, entry) in listed.iter().enumerate().skip(start) {
            let dirent = Dirent { ino: entry.ino, next: at as u64 + 1, kind: entry.kind, name: &entry.name };
            if visit(dirent).is_break() {
                break;
            }
        }
        Ok(())
    }

    fn releasedir(&self, fh: Fh) {
        self.dirs.remove(fh);
    }

    fn statfs(&self, ino: Ino) -> FsResult<StatFs> {
        let fd = self.inode(ino)?.fd()?;
        Ok(rustix::fs::fstatvfs(&*fd)?)
    }

    fn getxattr(&self, ino: Ino, name: &OsStr) -> FsResult<Vec<u8>> {
        let inode = self.inode(ino)?;
        if name == attributes::CAPABILITIES && inode.capabilities.is_bare() {
            return Err(Errno::NODATA.into());
        }
        through_procfs(inode.fd()?, |path| grow(|buf| rustix::fs::getxattr(path, name, buf)))
    }

    fn listxattr(&self, ino: Ino) -> FsResult<Vec<u8>> {
        through_procfs(self.inode(ino)?.fd()?, |path| grow(|buf| rustix::fs::listxattr(path, buf)))
    }
}

impl LoopbackFs {
    fn dir_fd(&self, fh: Fh) -> FsResult<Arc<OwnedFd>> {
        self.dirs.get(fh)?.inode.fd()
    }

    fn released(&self, handle: Arc<FileHandle>) {
        let Ok(handle) = Arc::try_unwrap(handle) else {
            tracing::error!("a file was released while in use");
            return;
        };
        let (writable, flushed) = (handle.writable(), handle.flushed.load(Ordering::Acquire));
        if handle.has_written() {
            self.recorder.note_close(&handle.inode, &handle.inode.writing.lock());
        }
        // Close the backing descriptor first, because it would prevent the lease.
        drop(handle.file);
        if writable {
            self.recorder.end_write(&handle.inode, flushed);
            self.end_unseen(&handle.inode);
        }
        self.recorder.end_route(&handle.inode);
    }

    /// Without passthrough, attributes are final after the last writer. The kernel drops the old ones now, and keeps the next.
    fn end_unseen(&self, inode: &Inode) {
        if self.recorder.passes_through(inode) {
            return;
        }
        let mut writing = inode.writing.lock();
        if writing.writers == 0 && std::mem::take(&mut writing.moves_unseen) {
            drop(writing);
            self.recorder.attributes_changed(inode);
        }
    }

    /// Clear the set-user-id and set-group-id bits that `who` must not keep. The kernel does not clear them, because wizefs itself
    /// may keep them.
    fn drop_set_id(&self, inode: &Inode, file: &std::fs::File, who: Caller) -> FsResult<()> {
        let stat = Stat::of_fd(file)?;
        let lost = set_id_lost(&stat, who);
        if lost != 0 {
            rustix::fs::fchmod(file, rustix::fs::Mode::from_raw_mode(stat.mode & !lost))?;
            self.recorder.attributes_changed(inode);
        }
        Ok(())
    }
}

/// The error of an operation that the bucket does not support.
fn not_supported(what: &str) -> FsError {
    FsError::os(what, Errno::OPNOTSUPP)
}

impl crate::vfs::Vfs for LoopbackFs {
    fn create(&self, parent: Ino, name: &OsStr, mode: u32, flags: i32, who: Caller) -> FsResult<(Attr, Opened)> {
        self.create_file(parent, name, mode, flags, who).inspect(|_| self.inherit((parent, name), Arrival::Made))
    }

    fn tmpfile(&self, parent: Ino, mode: u32, flags: i32, who: Caller) -> FsResult<(Attr, Opened)> {
        self.make_nameless(parent, mode, flags, who)
    }

    fn mknod(&self, parent: Ino, name: &OsStr, mode: u32, rdev: u64, who: Caller) -> FsResult<Attr> {
        self.make_inode(parent, name, mode, rdev, who)
    }

    fn mkdir(&self, parent: Ino, name: &OsStr, mode: u32, who: Caller) -> FsResult<Attr> {
        self.make_dir(parent, name, mode, who).inspect(|_| self.inherit((parent, name), Arrival::Made))
    }

    fn symlink(&self, parent: Ino, name: &OsStr, target: &[u8], who: Caller) -> FsResult<Attr> {
        self.make_symlink(parent, name, target, who, Mark::None)
    }

    fn link(&self, ino: Ino, parent: Ino, name: &OsStr, who: Caller) -> FsResult<Attr> {
        self.make_link(ino, parent, name, who)
    }

    fn unlink(&self, parent: Ino, name: &OsStr, who: Caller) -> FsResult<()> {
        self.vacate((parent, name));
        self.remove_name(parent, name, who)
    }

    fn rmdir(&self, parent: Ino, name: &OsStr, who: Caller) -> FsResult<()> {
        self.remove_dir(parent, name, who)
    }

    fn rename(&self, from: (Ino, &OsStr), to: (Ino, &OsStr), flags: RenameFlags, who: Caller) -> FsResult<()> {
        self.vacate(from);
        self.vacate(to);
        self.rename_name(from, to, flags, who).inspect(|()| self.inherit(to, Arrival::Moved))
    }

    fn setattr(&self, ino: Ino, fh: Option<Fh>, set: SetAttr, who: Caller) -> FsResult<Attr> {
        self.set_attributes(ino, fh, set, who)
    }

    fn write(&self, fh: Fh, offset: u64, data: &[u8], drop_set_id: bool) -> FsResult<usize> {
        self.write_with(fh, data, drop_set_id, |file, edit| {
            Ok(edit.apply(file, Alteration::Write(offset, data), || file.write_all_at(data, offset))?)
        })
    }

    fn append(&self, fh: Fh, _expected: u64, data: &[u8], drop_set_id: bool) -> FsResult<usize> {
        self.write_with(fh, data, drop_set_id, |file, edit| {
            edit.apply(file, Alteration::Append(data), || data::append_all(file, data))
        })
    }

    fn fsync(&self, fh: Fh, data_only: bool) -> FsResult<()> {
        self.sync_file(fh, data_only)
    }

    fn fsyncdir(&self, fh: Fh) -> FsResult<()> {
        let dir = reopen(self.dir_fd(fh)?, OFlags::RDONLY | OFlags::DIRECTORY)?;
        dir.sync_all()?;
        self.recorder.intents.sync()?;
        if self.recorder.durability == Durability::Strict {
            // Each change of names got its number before its operation returned.
            self.recorder.stream.wait(self.recorder.stream.last())?;
        }
        Ok(())
    }

    fn fallocate(&self, fh: Fh, mode: FallocateFlags, offset: u64, len: u64) -> FsResult<()> {
        self.allocate(fh, mode, offset, len)
    }

    fn copy_file_range(&self, range: CopyRange) -> FsResult<usize> {
        self.copy(range)
    }

    fn setxattr(&self, ino: Ino, name: &OsStr, value: &[u8], flags: XattrFlags) -> FsResult<()> {
        self.set_xattr(ino, name, value, flags)
    }

    fn removexattr(&self, ino: Ino, name: &OsStr) -> FsResult<()> {
        self.remove_xattr(ino, name)
    }
}
