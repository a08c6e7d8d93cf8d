//! Makes sure that every request of the kernel is answered. If a handler panics, its program gets `EIO`, and requests that wait
//! for long are listed. A program whose request is never answered could not even be killed.

use super::burst::{Burst, has_request};
use crate::busy;
use crate::meter;
use crate::vfs::Ino;
use fuser::{
    AccessFlags, CopyFileRangeFlags, FallocateFlags, FileHandle, FileType, Filesystem, INodeNo, IoctlFlags,
    KernelConfig, LockOwner, Mode, OpenFlags, Owner, RenameFlags, ReplyAttr, ReplyCopyFileRange, ReplyCreate,
    ReplyData, ReplyDirectory, ReplyDirectoryPlus, ReplyEmpty, ReplyEntry, ReplyIoctl, ReplyLseek, ReplyOpen,
    ReplyStatfs, ReplyStatx, ReplyWrite, ReplyXattr, Request, SecurityContext, SetAttr, StatxMask, Whence, WriteFlags,
    XattrFlags,
};
use parking_lot::Mutex;
use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::io;
use std::os::fd::OwnedFd;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::{Duration, Instant};

/// A request that is being answered.
#[derive(Debug, Clone, Copy)]
pub struct Unanswered {
    /// The operation, as FUSE names it.
    pub operation: &'static str,
    /// The inode it is about.
    pub ino: Ino,
    /// The process that waits, or 0 for the kernel itself.
    pub pid: u32,
    /// When it arrived.
    pub since: Instant,
}

/// Number of requests for each operation, as FUSE names it.
pub type Requests = BTreeMap<&'static str, u64>;

/// What one thread is answering, and how many requests it has received.
#[derive(Debug, Default)]
struct Thread {
    now: Option<Unanswered>,
    /// There are few operations, so a search from the front is fast.
    done: Vec<(&'static str, u64)>,
}

type Slot = Arc<Mutex<Thread>>;

impl Thread {
    fn count(&mut self, operation: &'static str) {
        match self.done.iter_mut().find(|(known, _)| *known == operation) {
            Some((_, count)) => *count += 1,
            None => self.done.push((operation, 1)),
        }
    }
}

thread_local! {
    /// A thread belongs to one mount.
    static SLOT: OnceCell<Slot> = const { OnceCell::new() };
}

/// Observes the threads of a mount.
#[derive(Clone, Default)]
pub(super) struct Watch {
    slots: Arc<Mutex<Vec<Slot>>>,
    ended: Arc<AtomicBool>,
    pub(super) on_end: Arc<OnceLock<Box<dyn Fn() + Send + Sync>>>,
    pub(super) device: Arc<OnceLock<Weak<OwnedFd>>>,
}

impl std::fmt::Debug for Watch {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Watch").finish_non_exhaustive()
    }
}

impl Watch {
    /// Whether a request waits, or is being answered. Unlike fusectl, this misses one that a thread has read just now.
    pub(super) fn has_requests(&self) -> bool {
        let is_waiting = self.device.get().and_then(Weak::upgrade).is_some_and(|device| has_request(&device));
        is_waiting || self.oldest(Duration::ZERO).is_some()
    }

    /// Whether the mount has ended, so that no more requests will arrive.
    pub(super) fn has_ended(&self) -> bool {
        self.ended.load(Ordering::Acquire)
    }

    /// The oldest unanswered request, if it has waited for at least `patience`.
    pub(super) fn oldest(&self, patience: Duration) -> Option<Unanswered> {
        let slots = self.slots.lock();
        let at_work = slots.iter().filter_map(|slot| slot.lock().now);
        at_work.min_by_key(|request| request.since).filter(|request| request.since.elapsed() >= patience)
    }

    /// Number of requests since the mount began.
    pub(super) fn requests(&self) -> Requests {
        let mut requests = Requests::new();
        for slot in self.slots.lock().iter() {
            for (operation, count) in &slot.lock().done {
                *requests.entry(operation).or_default() += count;
            }
        }
        requests
    }

    fn slot(&self) -> Slot {
        let made = || {
            let slot = Slot::default();
            self.slots.lock().push(slot.clone());
            slot
        };
        SLOT.with(|slot| slot.get_or_init(made).clone())
    }

    /// Call `act`, which answers a request. [`Watch::oldest`] sees the request until `act` returns.
    fn during(&self, operation: &'static str, ino: INodeNo, req: &Request, act: impl FnOnce()) {
        let slot = self.slot();
        let since = Instant::now();
        {
            let mut thread = slot.lock();
            thread.now = Some(Unanswered { operation, ino: Ino(ino.0), pid: req.pid(), since });
            thread.count(operation);
        }
        // If `act` panics, unwinding drops the reply, and the program gets EIO. The thread continues with the next request.
        let ended = catch_unwind(AssertUnwindSafe(act));
        slot.lock().now = None;
        busy::note_request();
        meter::answered(operation, since.elapsed());
        if ended.is_err() {
            tracing::error!(operation, ino = ino.0, pid = req.pid(), "a request ended in a panic, its program got EIO");
        }
    }
}

/// A file system whose requests are watched.
pub(super) struct Watched<T> {
    pub(super) inner: T,
    pub(super) watch: Watch,
    pub(super) burst: Burst,
}

/// Forward the requests and watch them.
macro_rules! watched {
    ($($operation:ident($($arg:ident: $type:ty),*);)*) => {
        $(fn $operation(&self, req: &Request, ino: INodeNo, $($arg: $type),*) {
            self.watch.during(stringify!($operation), ino, req, || self.inner.$operation(req, ino, $($arg),*));
            self.burst.answered(req.pid(), stringify!($operation) == "read");
        })*
    };
}

impl<T: Filesystem> Filesystem for Watched<T> {
    fn init(&mut self, req: &Request, config: &mut KernelConfig) -> io::Result<()> {
        self.inner.init(req, config)
    }

    fn destroy(&self) {
        self.inner.destroy();
        self.watch.ended.store(true, Ordering::Release);
        if let Some(notify) = self.watch.on_end.get() {
            notify();
        }
    }

    // The kernel does not wait for a reply to this.
    fn forget(&self, req: &Request, ino: INodeNo, lookups: u64) {
        self.watch.slot().lock().count("forget");
        self.inner.forget(req, ino, lookups);
    }

    watched! {
        lookup(name: &OsStr, reply: ReplyEntry);
        getattr(fh: Option<FileHandle>, reply: ReplyAttr);
        statx(fh: Option<FileHandle>, mask: StatxMask, reply: ReplyStatx);
        setattr(changes: SetAttr, fh: Option<FileHandle>, kill_suid_gid: bool, reply: ReplyAttr);
        readlink(reply: ReplyData);
        mknod(
            name: &OsStr, kind: FileType, mode: Mode, umask: Mode, rdev: u32, owner: Owner,
            labels: &[SecurityContext<'_>], reply: ReplyEntry
        );
        mkdir(name: &OsStr, mode: Mode, umask: Mode, owner: Owner, labels: &[SecurityContext<'_>], reply: ReplyEntry);
        unlink(name: &OsStr, reply: ReplyEmpty);
        rmdir(name: &OsStr, reply: ReplyEmpty);
        symlink(link_name: &OsStr, target: &Path, owner: Owner, labels: &[SecurityContext<'_>], reply: ReplyEntry);
        rename(
            name: &OsStr, newparent: INodeNo, newname: &OsStr, flags: RenameFlags, whiteout: Option<Owner>,
            reply: ReplyEmpty
        );
        link(newparent: INodeNo, newname: &OsStr, reply: ReplyEntry);
        open(flags: OpenFlags, kill_suid_gid: bool, reply: ReplyOpen);
        read(fh: FileHandle, offset: u64, size: u32, flags: OpenFlags, owner: Option<LockOwner>, reply: ReplyData);
        write(
            fh: FileHandle, offset: u64, data: &[u8], write_flags: WriteFlags, flags: OpenFlags,
            owner: Option<LockOwner>, reply: ReplyWrite
        );
        flush(fh: FileHandle, owner: LockOwner, reply: ReplyEmpty);
        release(fh: FileHandle, flags: OpenFlags, owner: Option<LockOwner>, flush: bool, reply: ReplyEmpty);
        fsync(fh: FileHandle, datasync: bool, reply: ReplyEmpty);
        opendir(flags: OpenFlags, reply: ReplyOpen);
        readdir(fh: FileHandle, offset: u64, reply: ReplyDirectory);
        readdirplus(fh: FileHandle, offset: u64, reply: ReplyDirectoryPlus);
        releasedir(fh: FileHandle, flags: OpenFlags, reply: ReplyEmpty);
        fsyncdir(fh: FileHandle, datasync: bool, reply: ReplyEmpty);
        statfs(reply: ReplyStatfs);
        setxattr(name: &OsStr, value: &[u8], flags: XattrFlags, position: u32, kill_sgid: bool, reply: ReplyEmpty);
        getxattr(name: &OsStr, size: u32, reply: ReplyXattr);
        listxattr(size: u32, reply: ReplyXattr);
        removexattr(name: &OsStr, reply: ReplyEmpty);
        access(mask: AccessFlags, reply: ReplyEmpty);
        create(
            name: &OsStr, mode: Mode, umask: Mode, flags: OpenFlags, kill_suid_gid: bool, owner: Owner,
            labels: &[SecurityContext<'_>], reply: ReplyCreate
        );
        tmpfile(
            mode: Mode, umask: Mode, flags: OpenFlags, kill_suid_gid: bool, owner: Owner,
            labels: &[SecurityContext<'_>], reply: ReplyCreate
        );
        fallocate(fh: FileHandle, offset: u64, length: u64, mode: FallocateFlags, reply: ReplyEmpty);
        ioctl(fh: FileHandle, flags: IoctlFlags, cmd: u32, in_data: &[u8], out_size: u32, reply: ReplyIoctl);
        lseek(fh: FileHandle, offset: u64, whence: Whence, reply: ReplyLseek);
        copy_file_range(
            fh_in: FileHandle, offset_in: u64, ino_out: INodeNo, fh_out: FileHandle, offset_out: u64, len: u64,
            flags: CopyFileRangeFlags, reply: ReplyCopyFileRange
        );
    }
}
