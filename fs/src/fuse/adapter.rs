//! Translates FUSE requests to [`Vfs`] calls. It makes no decisions about files.

use super::acl;
use super::convert::{
    NOTHING, acting, caller, code, dir_flags, file_attr, file_type, maker, set_time, time, type_bits,
};
use super::features;
use super::replies::{Adapter, empty, for_its_size, shown, xattr};
use crate::stat::Kind;
use crate::vfs::{self, Attr, CopyRange, Fh, Ino, SetAttr};
use fuser::{
    AccessFlags, CopyFileRangeFlags, Errno, FallocateFlags, FileHandle, FileType, Filesystem, Generation, INodeNo,
    IoctlFlags, KernelConfig, LockOwner, Mode, OpenFlags, Owner, RenameFlags, ReplyAttr, ReplyCopyFileRange,
    ReplyCreate, ReplyData, ReplyDirectory, ReplyDirectoryPlus, ReplyEmpty, ReplyEntry, ReplyIoctl, ReplyLseek,
    ReplyOpen, ReplyStatfs, ReplyStatx, ReplyWrite, ReplyXattr, Request, SecurityContext, StatxAttr, StatxMask, Whence,
    WriteFlags, XattrFlags,
};
use std::cell::RefCell;
use std::ffi::OsStr;
use std::io;
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

const READ: u32 = 4;
const SEARCH: u32 = 1;

thread_local! {
    /// Reused by the reads of a worker thread.
    static READ_BUFFER: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

impl Filesystem for Adapter {
    fn init(&mut self, _req: &Request, config: &mut KernelConfig) -> io::Result<()> {
        features::negotiate(config, self.checked, self.trust.exclusive);
        Ok(())
    }

    fn destroy(&self) {
        self.handles.release_all(&*self.vfs);
    }

    fn lookup(&self, req: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEntry) {
        if self.replay.is_at(req.pid(), Ino(parent.0), name) {
            return self.entry_before(Ino(parent.0), name, reply);
        }
        // Programs never look these up. The kernel does, to resolve the file handle of an inode that it has forgotten.
        if name == "." || name == ".." {
            return self.entry(self.vfs.known(Ino(parent.0), name == ".."), reply);
        }
        match self.vfs.admit(Ino(parent.0), caller(req), SEARCH).and_then(|()| self.vfs.lookup(Ino(parent.0), name)) {
            // Inode number 0 lets the kernel cache that the name does not exist.
            Err(error) if error.errno() == rustix::io::Errno::NOENT && self.trust.exclusive => {
                reply.entry(&self.trust.ttl, &NOTHING, Generation(0));
            }
            found => self.entry(found, reply),
        }
    }

    fn forget(&self, _req: &Request, ino: INodeNo, nlookup: u64) {
        self.backings.forgotten(Ino(ino.0));
        self.contents.forgotten(Ino(ino.0));
        self.listings.forgotten(Ino(ino.0));
        self.vfs.forget(Ino(ino.0), nlookup);
    }

    fn getattr(&self, _req: &Request, ino: INodeNo, fh: Option<FileHandle>, reply: ReplyAttr) {
        let attr = self.vfs.getattr(Ino(ino.0));
        self.attr(if fh.is_some() { attr.map(for_its_size) } else { attr }, reply);
    }

    fn statx(&self, _req: &Request, ino: INodeNo, _fh: Option<FileHandle>, _mask: StatxMask, reply: ReplyStatx) {
        if self.trust.immutable {
            // Archives and past trees have no birth times. After this reply, the kernel stops asking for that of each file.
            return reply.error(Errno::ENOSYS);
        }
        match self.vfs.getattr(Ino(ino.0)) {
            Ok(attr) => {
                let btime = (attr.stat.btime_ns != 0).then(|| time(attr.stat.btime_ns));
                reply.statx(&self.kept(attr.caching), &StatxAttr { btime, ..file_attr(&attr).into() });
            }
            Err(error) => reply.error(code(&error)),
        }
    }

    fn setattr(
        &self,
        req: &Request,
        ino: INodeNo,
        changes: fuser::SetAttr,
        fh: Option<FileHandle>,
        kill_suid_gid: bool,
        reply: ReplyAttr,
    ) {
        let _acting = acting(req);
        let fuser::SetAttr { mode, uid, gid, size, atime, mtime, .. } = changes;
        let mode = mode.map(|mode| u32::from(mode.bits()));
        let (atime, mtime) = match (set_time(atime), set_time(mtime)) {
            (Ok(atime), Ok(mtime)) => (atime, mtime),
            (Err(error), _) | (_, Err(error)) => return reply.error(error),
        };
        let mut set = SetAttr { mode, uid, gid, size, atime, mtime, drop_set_id: kill_suid_gid };
        // The kernel sends a request that sets nothing before a write that must clear these bits. Root may keep them.
        set.drop_set_id |= set.is_empty() && req.uid() != Some(0);
        let fh = fh.map(|fh| Fh(fh.0));
        self.attr(self.vfs.setattr(Ino(ino.0), fh, set, caller(req)), reply);
    }

    fn readlink(&self, _req: &Request, ino: INodeNo, reply: ReplyData) {
        match self.vfs.readlink(Ino(ino.0)) {
            Ok(target) => reply.data(&target),
            Err(error) => reply.error(code(&error)),
        }
    }

    fn mknod(
        &self,
        req: &Request,
        parent: INodeNo,
        name: &OsStr,
        kind: FileType,
        mode: Mode,
        umask: Mode,
        rdev: u32,
        owner: Owner,
        _labels: &[SecurityContext<'_>],
        reply: ReplyEntry,
    ) {
        let _acting = acting(req);
        let mode = type_bits(kind) | self.masked(parent, mode, umask);
        let made = self.vfs.mknod(Ino(parent.0), name, mode, u64::from(rdev), maker(req, owner));
        self.entry(made, reply);
    }

    fn mkdir(
        &self,
        req: &Request,
        parent: INodeNo,
        name: &OsStr,
        mode: Mode,
        umask: Mode,
        owner: Owner,
        _labels: &[SecurityContext<'_>],
        reply: ReplyEntry,
    ) {
        let _acting = acting(req);
        if self.replay.is_by(req.pid()) {
            return self.entry(self.vfs.lookup(Ino(parent.0), name), reply);
        }
        let mode = self.masked(parent, mode, umask);
        self.entry(self.vfs.mkdir(Ino(parent.0), name, mode, maker(req, owner)), reply);
    }

    fn unlink(&self, req: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        let _acting = acting(req);
        if self.replay.is_by(req.pid()) {
            return empty(self.expect_removed(Ino(parent.0), name), reply);
        }
        empty(self.vfs.unlink(Ino(parent.0), name, caller(req)), reply);
    }

    fn rmdir(&self, req: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        let _acting = acting(req);
        self.plain.forget();
        empty(self.vfs.rmdir(Ino(parent.0), name, caller(req)), reply);
    }

    fn symlink(
        &self,
        req: &Request,
        parent: INodeNo,
        name: &OsStr,
        target: &Path,
        owner: Owner,
        _labels: &[SecurityContext<'_>],
        reply: ReplyEntry,
    ) {
        let _acting = acting(req);
        let target = target.as_os_str().as_bytes();
        self.entry(self.vfs.symlink(Ino(parent.0), name, target, maker(req, owner)), reply);
    }

    fn rename(
        &self,
        req: &Request,
        parent: INodeNo,
        name: &OsStr,
        newparent: INodeNo,
        newname: &OsStr,
        flags: RenameFlags,
        _whiteout: Option<Owner>,
        reply: ReplyEmpty,
    ) {
        let _acting = acting(req);
        self.plain.forget();
        let flags = rustix::fs::RenameFlags::from_bits_retain(flags.bits());
        let (from, to) = ((Ino(parent.0), name), (Ino(newparent.0), newname));
        empty(self.vfs.rename(from, to, flags, caller(req)), reply);
    }

    fn link(&self, req: &Request, ino: INodeNo, newparent: INodeNo, newname: &OsStr, reply: ReplyEntry) {
        let _acting = acting(req);
        self.entry(self.vfs.link(Ino(ino.0), Ino(newparent.0), newname, caller(req)), reply);
    }

    fn open(&self, req: &Request, ino: INodeNo, flags: OpenFlags, _kill_suid_gid: bool, reply: ReplyOpen) {
        let _acting = acting(req);
        let flags = if self.replay.is_by(req.pid()) { libc::O_RDONLY } else { flags.0 };
        match self.vfs.admit(Ino(ino.0), caller(req), READ) {
            Ok(()) => self.open_file(Ino(ino.0), flags, caller(req), reply),
            Err(error) => reply.error(code(&error)),
        }
    }

    fn read(
        &self,
        _req: &Request,
        _ino: INodeNo,
        fh: FileHandle,
        offset: u64,
        size: u32,
        _flags: OpenFlags,
        _lock_owner: Option<LockOwner>,
        reply: ReplyData,
    ) {
        READ_BUFFER.with_borrow_mut(|buffer| {
            let size = size as usize;
            if buffer.len() < size {
                buffer.resize(size, 0);
            }
            match self.vfs.read(Fh(fh.0), offset, &mut buffer[..size]) {
                Ok(read) => reply.data(&buffer[..read]),
                Err(error) => reply.error(code(&error)),
            }
        });
    }

    fn write(
        &self,
        _req: &Request,
        ino: INodeNo,
        fh: FileHandle,
        offset: u64,
        data: &[u8],
        write_flags: WriteFlags,
        flags: OpenFlags,
        _lock_owner: Option<LockOwner>,
        reply: ReplyWrite,
    ) {
        let drop_set_id = write_flags.contains(WriteFlags::FUSE_WRITE_KILL_SUIDGID);
        // Pages of a mapping are written at their offset, even if the file is open with O_APPEND.
        let is_mapped = write_flags.contains(WriteFlags::FUSE_WRITE_CACHE);
        let write = || self.vfs.write(Fh(fh.0), offset, data, drop_set_id);
        let written = if is_mapped {
            crate::recorder::writing_back(write)
        } else if flags.0 & libc::O_APPEND != 0 {
            self.vfs.append(Fh(fh.0), offset, data, drop_set_id)
        } else {
            write()
        };
        if let Some(recorder) = self.recorder.as_ref().filter(|_| is_mapped) {
            recorder.note_mapped_write(Ino(ino.0));
        }
        if flags.0 & libc::O_ACCMODE == libc::O_WRONLY {
            self.drop_behind(Ino(ino.0), offset, data.len() as u64);
        }
        // A handle with passthrough sends only direct writes. After a cached one, the kernel asks for the sync itself.
        let must_sync = flags.0 & libc::O_DSYNC != 0 && self.backings.passes_through(Fh(fh.0));
        let sync = || self.vfs.fsync(Fh(fh.0), flags.0 & libc::O_SYNC != libc::O_SYNC);
        match written.and_then(|written| if must_sync { sync().map(|()| written) } else { Ok(written) }) {
            Ok(written) => reply.written(written as u32),
            Err(error) => reply.error(code(&error)),
        }
    }

    fn flush(&self, _req: &Request, _ino: INodeNo, fh: FileHandle, _owner: LockOwner, reply: ReplyEmpty) {
        empty(self.vfs.flush(Fh(fh.0)), reply);
    }

    fn release(
        &self,
        _req: &Request,
        ino: INodeNo,
        fh: FileHandle,
        flags: OpenFlags,
        _lock_owner: Option<LockOwner>,
        _flush: bool,
        reply: ReplyEmpty,
    ) {
        self.running.released(Ino(ino.0), flags.0);
        self.backings.closed(Fh(fh.0));
        self.handles.closed(Fh(fh.0));
        self.vfs.release(Fh(fh.0));
        if flags.0 & libc::O_ACCMODE != libc::O_RDONLY {
            self.contents.written(Ino(ino.0), || Some(self.vfs.getattr(Ino(ino.0)).ok()?.stat));
        }
        reply.ok();
    }

    fn fsync(&self, _req: &Request, _ino: INodeNo, fh: FileHandle, datasync: bool, reply: ReplyEmpty) {
        empty(self.vfs.fsync(Fh(fh.0), datasync), reply);
    }

    fn opendir(&self, req: &Request, ino: INodeNo, _flags: OpenFlags, reply: ReplyOpen) {
        if self.trust.exclusive {
            // From now on the kernel opens directories without asking, and caches their listings.
            return reply.error(Errno::ENOSYS);
        }
        match self.vfs.admit(Ino(ino.0), caller(req), READ | SEARCH).and_then(|()| self.vfs.opendir(Ino(ino.0))) {
            Ok(fh) => {
                self.handles.directories.lock().insert(fh);
                reply.opened(FileHandle(fh.0), dir_flags(&self.trust));
            }
            Err(error) => reply.error(code(&error)),
        }
    }

    fn readdir(&self, _req: &Request, ino: INodeNo, fh: FileHandle, offset: u64, mut reply: ReplyDirectory) {
        let read = self.entries(Ino(ino.0), Fh(fh.0), offset, &mut |entry| {
            let kind = entry.kind.map_or(FileType::RegularFile, file_type);
            shown(reply.add(INodeNo(entry.ino), entry.next, kind, entry.name))
        });
        match read {
            Ok(()) => reply.ok(),
            Err(error) => reply.error(code(&error)),
        }
    }

    fn readdirplus(&self, _req: &Request, ino: INodeNo, fh: FileHandle, offset: u64, mut reply: ReplyDirectoryPlus) {
        let read = self.entries(Ino(ino.0), Fh(fh.0), offset, &mut |entry| {
            let looked_up = entry.name != "." && entry.name != "..";
            let attr = if looked_up { self.vfs.lookup(Ino(ino.0), entry.name) } else { self.vfs.getattr(Ino(ino.0)) };
            let attr = match attr {
                Ok(attr) => attr,
                // Removed since the listing was made.
                Err(error) if error.errno() == rustix::io::Errno::NOENT => return ControlFlow::Continue(()),
                // The name is listed, and a program that asks for its attributes gets the error.
                Err(_) => {
                    let kind = entry.kind.map_or(FileType::RegularFile, file_type);
                    return shown(reply.add_without_attr(INodeNo(entry.ino), entry.next, kind, entry.name));
                }
            };
            let (file, generation) = (file_attr(&attr), Generation(attr.generation));
            let full = reply.add(entry.next, entry.name, &self.kept(attr.caching), &file, generation);
            if full && looked_up {
                self.vfs.forget(attr.ino, 1);
            }
            shown(full)
        });
        match read {
            Ok(()) => reply.ok(),
            Err(error) => reply.error(code(&error)),
        }
    }

    fn releasedir(&self, _req: &Request, _ino: INodeNo, fh: FileHandle, _flags: OpenFlags, reply: ReplyEmpty) {
        self.handles.directories.lock().remove(&Fh(fh.0));
        self.vfs.releasedir(Fh(fh.0));
        reply.ok();
    }

    fn fsyncdir(&self, _req: &Request, ino: INodeNo, fh: FileHandle, _data: bool, reply: ReplyEmpty) {
        if !self.trust.exclusive {
            return empty(self.vfs.fsyncdir(Fh(fh.0)), reply);
        }
        let synced = self.vfs.opendir(Ino(ino.0)).and_then(|fh| {
            let synced = self.vfs.fsyncdir(fh);
            self.vfs.releasedir(fh);
            synced
        });
        empty(synced, reply);
    }

    fn statfs(&self, _req: &Request, ino: INodeNo, reply: ReplyStatfs) {
        match self.vfs.statfs(Ino(ino.0)) {
            Ok(s) => reply.statfs(
                s.f_blocks,
                s.f_bfree,
                s.f_bavail,
                s.f_files,
                s.f_ffree,
                s.f_bsize as u32,
                s.f_namemax as u32,
                s.f_frsize as u32,
            ),
            Err(error) => reply.error(code(&error)),
        }
    }

    fn setxattr(
        &self,
        req: &Request,
        ino: INodeNo,
        name: &OsStr,
        value: &[u8],
        flags: XattrFlags,
        _position: u32,
        _kill_sgid: bool,
        reply: ReplyEmpty,
    ) {
        let _acting = acting(req);
        self.plain.forget();
        let flags = rustix::fs::XattrFlags::from_bits_retain(flags.bits().cast_unsigned());
        let set = self.vfs.setxattr(Ino(ino.0), name, value, flags);
        empty(set.and_then(|()| acl::was_set(&*self.vfs, Ino(ino.0), name, caller(req))), reply);
    }

    fn getxattr(&self, req: &Request, ino: INodeNo, name: &OsStr, size: u32, reply: ReplyXattr) {
        // The other attributes need no permission, and the kernel itself asks for the ACL.
        let is_content = name.as_bytes().starts_with(b"user.");
        let admitted = if is_content { self.vfs.admit(Ino(ino.0), caller(req), READ) } else { Ok(()) };
        xattr(acl::answer(name, admitted.and_then(|()| self.vfs.getxattr(Ino(ino.0), name))), size, reply);
    }

    fn listxattr(&self, _req: &Request, ino: INodeNo, size: u32, reply: ReplyXattr) {
        xattr(self.vfs.listxattr(Ino(ino.0)), size, reply);
    }

    fn removexattr(&self, req: &Request, ino: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        let _acting = acting(req);
        self.plain.forget();
        empty(self.vfs.removexattr(Ino(ino.0), name), reply);
    }

    fn access(&self, _req: &Request, ino: INodeNo, mask: AccessFlags, reply: ReplyEmpty) {
        // The kernel asks only if it does not check permissions itself. Then the caller is root, who may do everything except run
        // a file that is not executable.
        let allowed = self.vfs.getattr(Ino(ino.0)).and_then(|Attr { stat, .. }| {
            let runs = stat.kind != Kind::File || stat.mode & 0o111 != 0;
            if mask.contains(AccessFlags::X_OK) && !runs { Err(rustix::io::Errno::ACCESS.into()) } else { Ok(()) }
        });
        empty(allowed, reply);
    }

    fn create(
        &self,
        req: &Request,
        parent: INodeNo,
        name: &OsStr,
        mode: Mode,
        umask: Mode,
        OpenFlags(flags): OpenFlags,
        _kill_suid_gid: bool,
        owner: Owner,
        _labels: &[SecurityContext<'_>],
        reply: ReplyCreate,
    ) {
        let _acting = acting(req);
        if self.replay.is_by(req.pid()) {
            return self.created(self.open_created(Ino(parent.0), name, caller(req)), libc::O_RDONLY, reply);
        }
        let mode = self.masked(parent, mode, umask);
        self.created(self.vfs.create(Ino(parent.0), name, mode, flags, maker(req, owner)), flags, reply);
    }

    fn tmpfile(
        &self,
        req: &Request,
        parent: INodeNo,
        mode: Mode,
        umask: Mode,
        OpenFlags(flags): OpenFlags,
        _kill_suid_gid: bool,
        owner: Owner,
        _labels: &[SecurityContext<'_>],
        reply: ReplyCreate,
    ) {
        let _acting = acting(req);
        let mode = self.masked(parent, mode, umask);
        self.created(self.vfs.tmpfile(Ino(parent.0), mode, flags, maker(req, owner)), flags, reply);
    }

    fn fallocate(
        &self,
        _req: &Request,
        _ino: INodeNo,
        fh: FileHandle,
        offset: u64,
        length: u64,
        mode: FallocateFlags,
        reply: ReplyEmpty,
    ) {
        let mode = rustix::fs::FallocateFlags::from_bits_retain(mode.bits().cast_unsigned());
        empty(self.vfs.fallocate(Fh(fh.0), mode, offset, length), reply);
    }

    fn ioctl(
        &self,
        _req: &Request,
        _ino: INodeNo,
        _fh: FileHandle,
        _flags: IoctlFlags,
        _cmd: u32,
        _in_data: &[u8],
        _out_size: u32,
        reply: ReplyIoctl,
    ) {
        // Programs ask with an ioctl whether a file is a terminal.
        reply.error(Errno::ENOTTY);
    }

    fn lseek(&self, _req: &Request, _ino: INodeNo, fh: FileHandle, offset: u64, whence: Whence, reply: ReplyLseek) {
        let whence = match whence {
            Whence::Data => libc::SEEK_DATA,
            Whence::Hole => libc::SEEK_HOLE,
        };
        match self.vfs.lseek(Fh(fh.0), offset.cast_signed(), whence) {
            Ok(at) => reply.offset(at.cast_unsigned()),
            Err(error) => reply.error(code(&error)),
        }
    }

    fn copy_file_range(
        &self,
        _req: &Request,
        _ino_in: INodeNo,
        fh_in: FileHandle,
        offset_in: u64,
        _ino_out: INodeNo,
        fh_out: FileHandle,
        offset_out: u64,
        len: u64,
        _flags: CopyFileRangeFlags,
        reply: ReplyCopyFileRange,
    ) {
        let range = CopyRange { from: (vfs::Fh(fh_in.0), offset_in), to: (vfs::Fh(fh_out.0), offset_out), len };
        match self.vfs.copy_file_range(range) {
            Ok(copied) => reply.copied(copied as u64),
            Err(error) => reply.error(code(&error)),
        }
    }
}
