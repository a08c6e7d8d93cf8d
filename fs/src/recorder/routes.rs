//! Decides whether the reads and writes of a handle pass through the node.
//!
//! The kernel refuses cached and passthrough handles of one file at the same time. So the first handle decides until the last one is
//! released. With snapshots, a first handle that writes makes the file cached. A direct writer would be faster, but a mapping that
//! joins it either writes unseen, or undoes its writes with stale pages.

use super::Recorder;
use crate::inode::{Inode, Routes};
use parking_lot::MutexGuard;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// How long a handle waits at most for those of the other route. Their programs have usually closed them already, because an `open`
/// can overtake a release.
const RELEASE_WAIT: Duration = Duration::from_millis(20);
/// Reading through the node instead of the kernel takes about a microsecond more for this many bytes.
const BYTES_PER_US: u64 = 1 << 10;

/// How long it is worth waiting for passthrough.
fn time_to_gain(inode: &Inode) -> Duration {
    Duration::from_micros(inode.likely_size() / BYTES_PER_US).min(RELEASE_WAIT)
}

impl Recorder {
    /// Leases must detect mappings for that, because otherwise a file is at rest only if we see all of its writes.
    fn can_pass_through(&self, inode: &Inode) -> bool {
        self.through.load(Ordering::Acquire) && self.leases.are_sound_for(inode)
    }

    /// Whether the kernel reads and writes `inode` itself. For a folder: whether it would for a new file.
    pub(crate) fn passes_through(&self, inode: &Inode) -> bool {
        if !self.can_pass_through(inode) {
            return false;
        }
        // After the last handle, its mappings may remain.
        let routes = inode.routes.lock();
        routes.is_through || (routes.handles == 0 && !self.snapshots.are_on())
    }

    /// Count a new handle until [`Recorder::end_route`]. Returns whether it is passed through.
    pub(crate) fn begin_route(&self, inode: &Inode, flags: i32) -> bool {
        let access = flags & libc::O_ACCMODE;
        let must_be_seen = access != libc::O_RDONLY && self.snapshots.are_on();
        let is_through = !must_be_seen && self.can_pass_through(inode);

        let mut routes = inode.routes.lock();
        let is_in_the_way = |routes: &Routes| routes.handles > 0 && routes.is_through != is_through;
        if is_in_the_way(&routes) && access != libc::O_WRONLY && !routes.has_waited {
            let began = Instant::now();
            let patience =
                if is_through { MutexGuard::unlocked(&mut routes, || time_to_gain(inode)) } else { RELEASE_WAIT };
            while is_in_the_way(&routes) && began.elapsed() < patience {
                MutexGuard::unlocked(&mut routes, || std::thread::sleep(RELEASE_WAIT / 200));
            }
            routes.has_waited = true;
        }

        if routes.handles == 0 {
            *routes = Routes { is_through, ..Routes::default() };
        }
        routes.handles += 1;
        routes.is_through
    }

    pub(crate) fn end_route(&self, inode: &Inode) {
        inode.routes.lock().handles -= 1;
    }

    /// Whether a passthrough handle with these flags can write without a request. With snapshots, only its mappings can.
    pub(crate) fn writes_unseen(&self, flags: i32) -> bool {
        match flags & libc::O_ACCMODE {
            libc::O_RDONLY => false,
            libc::O_WRONLY => !self.snapshots.are_on(),
            _ => true,
        }
    }
}
