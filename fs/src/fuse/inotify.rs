//! inotify events for changes that do not come through the mount, such as an upload over REST.
//!
//! FUSE has no message that creates them: the kernel creates an event when a program changes something. So a thread of the node
//! repeats each change in the mount, like a program, and the adapter answers it without changing anything. This happens only
//! while a program watches the mount.

use super::convert::NOTHING;
use super::replies::Adapter;
use crate::error::FsResult;
use crate::recorder::Recorder;
use crate::stat::{Kind, Stat};
use crate::vfs::{Attr, Caller, Ino, Opened};
use fuser::{FileAttr, Generation, INodeNo, Notifier, ReplyEntry};
use parking_lot::{Condvar, Mutex, MutexGuard};
use rustix::fs::{AtFlags, CWD, Mode, OFlags, ResolveFlags};
use rustix::io::Errno;
use std::ffi::{OsStr, OsString};
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

/// Changes are collected for this long, because looking for watching programs takes milliseconds.
const BATCH: Duration = Duration::from_millis(200);
/// How long an unmount waits for the thread to leave the mount.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(2);

/// A directory and a name in it.
type Place = (Ino, OsString);

/// The change that is being repeated now; shared by the thread and the adapter.
#[derive(Debug, Default)]
pub(super) struct Replay {
    /// The thread that repeats it, as requests name it; 0 for none.
    thread: AtomicU32,
    place: Mutex<Option<Place>>,
}

/// The thread that repeats changes.
#[derive(Debug)]
pub(super) struct Replayer {
    changes: Mutex<Changes>,
    added: Condvar,
    /// Held while the thread has something open in the mount, which keeps the mount busy.
    inside: Mutex<()>,
}

#[derive(Debug, Default)]
struct Changes {
    places: Vec<Place>,
    ended: bool,
}

/// Where changes are repeated.
pub(super) struct Target {
    pub(super) mountpoint: PathBuf,
    pub(super) device: u64,
    pub(super) notifier: Notifier,
    pub(super) recorder: Weak<Recorder>,
    pub(super) replay: Arc<Replay>,
}

impl Replay {
    /// Whether a request of this thread repeats a change.
    pub(super) fn is_by(&self, thread: u32) -> bool {
        thread != 0 && self.thread.load(Ordering::Acquire) == thread
    }

    /// The same, for a lookup: the thread also looks up the directories on the way.
    pub(super) fn is_at(&self, thread: u32, dir: Ino, name: &OsStr) -> bool {
        self.is_by(thread) && self.place.lock().as_ref().is_some_and(|place| place.0 == dir && place.1 == name)
    }

    fn set(&self, place: Option<&Place>) {
        *self.place.lock() = place.cloned();
        let thread = rustix::thread::gettid().as_raw_nonzero().get().unsigned_abs();
        self.thread.store(if place.is_some() { thread } else { 0 }, Ordering::Release);
    }
}

/// Answers to the thread.
impl Adapter {
    /// The state before the change: a name that exists now was missing, and a missing one existed.
    pub(super) fn entry_before(&self, dir: Ino, name: &OsStr, reply: ReplyEntry) {
        if self.exists(dir, name) {
            return reply.error(fuser::Errno::ENOENT);
        }
        let uid = rustix::process::geteuid().as_raw();
        let removed = FileAttr { ino: INodeNo(1 << 62), perm: 0o600, nlink: 1, uid, ..NOTHING };
        reply.entry(&Duration::ZERO, &removed, Generation(0));
    }

    /// Open the file that the thread pretends to create. Read-only, so that it does not count as a writer.
    pub(super) fn open_created(&self, dir: Ino, name: &OsStr, who: Caller) -> FsResult<(Attr, Opened)> {
        let attr = self.vfs.lookup(dir, name)?;
        let opened = self.vfs.open(attr.ino, libc::O_RDONLY, who);
        Ok((attr, opened.inspect_err(|_| self.vfs.forget(attr.ino, 1))?))
    }

    /// Answer a repeated removal. It fails if another program has created the name again.
    pub(super) fn expect_removed(&self, dir: Ino, name: &OsStr) -> FsResult<()> {
        if self.exists(dir, name) { Err(Errno::EXIST.into()) } else { Ok(()) }
    }

    fn exists(&self, dir: Ino, name: &OsStr) -> bool {
        let found = self.vfs.lookup(dir, name);
        found.map(|attr| self.vfs.forget(attr.ino, 1)).is_ok()
    }
}

impl Replayer {
    /// Start the thread; [`Replayer::end`] ends it.
    ///
    /// # Errors
    /// The system refuses another thread.
    pub(super) fn start(target: Target) -> FsResult<Arc<Self>> {
        let replayer = Arc::new(Self { changes: Mutex::default(), added: Condvar::new(), inside: Mutex::default() });
        let thread = replayer.clone();
        std::thread::Builder::new().name("inotify".into()).spawn(move || thread.run(&target))?;
        Ok(replayer)
    }

    /// `name` in `dir` was created, replaced or removed.
    pub(super) fn changed(&self, dir: Ino, name: &OsStr) {
        self.changes.lock().places.push((dir, name.to_owned()));
        self.added.notify_one();
    }

    /// Keep the thread out of the mount while the guard lives. `None` if it does not leave in time.
    pub(super) fn keep_out(&self) -> Option<MutexGuard<'_, ()>> {
        self.inside.try_lock_for(LEAVE_TIMEOUT)
    }

    /// End the thread.
    pub(super) fn end(&self) {
        self.changes.lock().ended = true;
        self.added.notify_one();
    }

    fn run(&self, target: &Target) {
        while let Some(places) = self.next_batch() {
            if !is_watched(target.device) {
                continue;
            }
            for place in places {
                let inside = self.inside.lock();
                target.replay.set(Some(&place));
                if let Err(error) = target.repeat(&place) {
                    tracing::debug!(name = ?place.1, %error, "no inotify event for a change");
                }
                target.replay.set(None);
                drop(inside);
            }
        }
    }

    /// The changes of the next [`BATCH`] in which there are any; `None` at the end.
    fn next_batch(&self) -> Option<Vec<Place>> {
        let mut changes = self.changes.lock();
        while changes.places.is_empty() && !changes.ended {
            self.added.wait(&mut changes);
        }
        let end = Instant::now() + BATCH;
        while !changes.ended && !self.added.wait_until(&mut changes, end).timed_out() {}
        let mut places = std::mem::take(&mut changes.places);
        places.dedup();
        (!changes.ended).then_some(places)
    }
}

impl Target {
    fn repeat(&self, (dir, name): &Place) -> FsResult<()> {
        let Some(recorder) = self.recorder.upgrade() else { return Ok(()) };
        let Some(inode) = recorder.inodes.find(*dir) else { return Ok(()) };
        let folder = self.open_folder(Path::new(OsStr::from_bytes(recorder.dir_path(&inode)?.as_bytes())))?;
        let kind = match recorder.inodes.open_name(&inode, name) {
            Err(error) if error.errno() == Errno::NOENT => None,
            found => Some(found?.1.kind),
        };
        // The kernel creates only names that it does not know, and another program may have looked this one up.
        self.notifier.inval_entry(INodeNo(dir.0), name)?;
        let flags = OFlags::WRONLY | OFlags::CREATE | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
        match kind {
            Some(Kind::File) => drop(rustix::fs::openat(&folder, name, flags, Mode::RUSR | Mode::WUSR)?),
            Some(Kind::Directory) => rustix::fs::mkdirat(&folder, name, Mode::RWXU)?,
            Some(_) => {}
            None => rustix::fs::unlinkat(&folder, name, AtFlags::empty())?,
        }
        Ok(())
    }

    /// Open a folder of the mount. Fails if another file system is mounted there, because the change would be made again on that
    /// one.
    fn open_folder(&self, path: &Path) -> FsResult<OwnedFd> {
        let flags = OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC;
        let top = rustix::fs::openat(CWD, &self.mountpoint, flags, Mode::empty())?;
        if Stat::of_fd(&top)?.dev != self.device {
            return Err(Errno::XDEV.into());
        }
        if path.as_os_str().is_empty() {
            return Ok(top);
        }
        let within = ResolveFlags::BENEATH | ResolveFlags::NO_SYMLINKS | ResolveFlags::NO_XDEV;
        Ok(rustix::fs::openat2(&top, path, flags, Mode::empty(), within)?)
    }
}

/// Whether a program watches something on this device. Root sees the watches of all programs, other users only those of their own
/// programs. The node itself is left out, because it has thousands of descriptors and watches only backings.
fn is_watched(device: u64) -> bool {
    let (major, minor) = (rustix::fs::major(device), rustix::fs::minor(device));
    let mark = format!(" sdev:{:x} ", (major << 20) | minor);
    let Ok(processes) = std::fs::read_dir("/proc") else { return false };
    let own = std::fs::read_link("/proc/self").unwrap_or_default();
    let is_other = |name: &OsStr| name.as_bytes().first().is_some_and(u8::is_ascii_digit) && name != own.as_os_str();
    processes.flatten().any(|process| is_other(&process.file_name()) && has_watch(&process.path(), &mark))
}

/// Whether a process has an inotify or fanotify descriptor whose watches contain `mark`.
fn has_watch(process: &Path, mark: &str) -> bool {
    let Ok(descriptors) = std::fs::read_dir(process.join("fd")) else { return false };
    descriptors.flatten().any(|descriptor| {
        let target = std::fs::read_link(descriptor.path()).unwrap_or_default();
        let watches = ["anon_inode:inotify", "anon_inode:[fanotify]"].iter().any(|kind| target.as_os_str() == *kind);
        let info = process.join("fdinfo").join(descriptor.file_name());
        watches && std::fs::read_to_string(info).is_ok_and(|info| info.contains(mark))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustix::fs::inotify::{CreateFlags, WatchFlags, add_watch, init};

    #[test]
    fn a_watch_on_a_device_is_found_until_it_ends() {
        let dir = tempfile::tempdir().unwrap();
        let file = std::fs::File::open(dir.path()).unwrap();
        let device = Stat::of_fd(&file).unwrap().dev;
        let (major, minor) = (rustix::fs::major(device), rustix::fs::minor(device));
        let (mark, process) = (format!(" sdev:{:x} ", (major << 20) | minor), Path::new("/proc/self"));
        let watches = init(CreateFlags::CLOEXEC).unwrap();
        assert!(!has_watch(process, " sdev:fffff "));
        add_watch(&watches, dir.path(), WatchFlags::CREATE).unwrap();
        assert!(has_watch(process, &mark));
        let mut other = std::process::Command::new("sleep").arg("600").stdin(watches).spawn().unwrap();
        let is_found = is_watched(device);
        other.kill().and_then(|()| other.wait()).unwrap();
        assert!(is_found);
    }
}
