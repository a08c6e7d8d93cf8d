//! Notices writers that end without a release.
//!
//! These are mappings whose descriptor is closed, and programs that work in the backing. The kernel reports both with
//! `IN_CLOSE_WRITE` at the last close or `munmap` (`inotify(7)`).

use crate::error::FsResult;
use crate::inode::Inode;
use crate::lease::through_procfs;
use parking_lot::Mutex;
use rustix::event::{EventfdFlags, PollFd, PollFlags, Timespec, eventfd, poll};
use rustix::fs::inotify::{self, CreateFlags, ReadFlags, Reader, WatchFlags};
use rustix::io::Errno;
use std::collections::HashMap;
use std::mem::MaybeUninit;
use std::os::fd::OwnedFd;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

/// Number of bytes of events to read at once. An event without a name has 16.
const EVENTS_BYTES: usize = 4096;

/// Waits for the writers of files.
#[derive(Debug)]
pub(crate) struct Writers {
    /// `None` if the user cannot have more inotify instances. Then files are only checked from time to time.
    events: Option<OwnedFd>,
    /// Readable when [`Writers::stop`] was called.
    stop: OwnedFd,
    /// Files by their watch. The references are weak, so that the watch ends with its file.
    watched: Mutex<HashMap<i32, Weak<Inode>>>,
}

/// The result of a wait.
#[derive(Debug)]
pub(crate) enum Heard {
    /// The writers of these files are gone.
    Closed(Vec<Arc<Inode>>),
    /// The deadline has passed.
    Nothing,
    /// [`Writers::stop`] was called.
    Stop,
}

impl Writers {
    /// Create one that watches no file yet.
    ///
    /// # Errors
    /// The descriptor that ends a wait cannot be created.
    pub(crate) fn new() -> FsResult<Self> {
        let events = inotify::init(CreateFlags::CLOEXEC | CreateFlags::NONBLOCK)
            .inspect_err(|errno| tracing::debug!(%errno, "no inotify, so files with other writers are polled"));
        let stop = eventfd(0, EventfdFlags::CLOEXEC)?;
        Ok(Self { events: events.ok(), stop, watched: Mutex::new(HashMap::new()) })
    }

    /// Report when the next writer of `inode` is gone. To learn about a writer that exists now, call this first, and then check
    /// whether it still exists.
    pub(crate) fn watch(&self, inode: &Arc<Inode>) {
        let Some(events) = &self.events else { return };
        let mut watched = self.watched.lock();
        let added = inode.fd().and_then(|fd| {
            let flags = WatchFlags::CLOSE_WRITE | WatchFlags::ONESHOT;
            Ok(through_procfs(fd, |path| inotify::add_watch(events, path, flags))?)
        });
        match added {
            Ok(watch) => drop(watched.insert(watch, Arc::downgrade(inode))),
            Err(error) => tracing::debug!(ino = inode.ino.0, %error, "cannot watch a file, so it is polled"),
        }
    }

    /// Wait until writers are gone, or until `deadline`.
    pub(crate) fn wait(&self, deadline: Instant) -> Heard {
        let left = deadline.saturating_duration_since(Instant::now());
        let Ok(timeout) = Timespec::try_from(left) else { return Heard::Nothing };
        let mut waits = vec![PollFd::new(&self.stop, PollFlags::IN)];
        waits.extend(self.events.as_ref().map(|events| PollFd::new(events, PollFlags::IN)));
        match poll(&mut waits, Some(&timeout)) {
            Ok(_) if !waits[0].revents().is_empty() => Heard::Stop,
            Ok(1..) => Heard::Closed(self.read()),
            Ok(0) | Err(Errno::INTR) => Heard::Nothing,
            Err(errno) => {
                tracing::error!(%errno, "cannot wait for writers");
                std::thread::park_timeout(left.min(Duration::from_secs(1)));
                Heard::Nothing
            }
        }
    }

    fn read(&self) -> Vec<Arc<Inode>> {
        let (mut closed, mut ended) = (Vec::new(), Vec::new());
        let mut buffer = [MaybeUninit::uninit(); EVENTS_BYTES];
        if let Some(events) = &self.events {
            let mut reader = Reader::new(events, &mut buffer);
            while let Ok(event) = reader.next() {
                let to = if event.events().contains(ReadFlags::IGNORED) { &mut ended } else { &mut closed };
                to.push(event.wd());
            }
        }
        let mut watched = self.watched.lock();
        let inodes = closed.iter().filter_map(|watch| watched.get(watch)?.upgrade()).collect();
        // A watch ends with its event, or with its file.
        ended.iter().for_each(|watch| drop(watched.remove(watch)));
        inodes
    }

    /// End the wait.
    pub(crate) fn stop(&self) {
        if let Err(errno) = rustix::io::write(&self.stop, &1_u64.to_ne_bytes()) {
            tracing::error!(%errno, "cannot end a waiting thread");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inode::InodeTable;
    use std::ffi::OsStr;
    use std::fs::File;

    #[test]
    fn the_end_of_a_writer_is_heard_of_once_and_that_of_a_reader_never() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("f");
        std::fs::write(&path, b"content").unwrap();
        let inodes = InodeTable::new(File::open(dir.path()).unwrap().into()).unwrap();
        let (inode, _) = inodes.open_name(inodes.root(), OsStr::new("f")).unwrap();
        let writers = Writers::new().unwrap();
        let open = || File::options().write(true).open(&path).unwrap();
        let writer = open();
        writers.watch(&inode);
        drop(File::open(&path).unwrap());
        assert!(matches!(writers.wait(Instant::now()), Heard::Nothing));
        drop(writer);
        let Heard::Closed(inodes) = writers.wait(Instant::now() + Duration::from_secs(20)) else {
            panic!("the writer's end is not heard of");
        };
        assert!(inodes.iter().all(|closed| Arc::ptr_eq(closed, &inode)) && inodes.len() == 1);
        drop(open());
        assert!(matches!(writers.wait(Instant::now()), Heard::Nothing), "it was asked for one");
        assert!(writers.watched.lock().is_empty());
        writers.stop();
        assert!(matches!(writers.wait(Instant::now() + Duration::from_secs(20)), Heard::Stop));
    }
}
