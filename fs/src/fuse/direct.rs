//! Decides which handles bypass the kernel's cache of the mount, although they send their reads and writes to the node.
//!
//! Where readers get passthrough, nobody would use the pages that a writer leaves in that cache. So a write-only handle is direct if it
//! is the first of its file. Before Linux 6.19, a direct write can leave a stale page for a cached reader. So the handles that join such
//! a writer are direct too.

use crate::vfs::{Fh, Ino};
use parking_lot::Mutex;
use std::collections::HashMap;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Caching {
    Cached,
    Direct,
}

#[derive(Debug, Clone, Copy)]
struct Handle {
    caching: Caching,
    writes: bool,
}

/// The open handles that are not passed through, by their files.
#[derive(Debug, Default)]
pub(super) struct Directs(Mutex<HashMap<Ino, HashMap<Fh, Handle>>>);

impl Directs {
    /// Count a new handle with these `O_*` flags until [`Directs::closed`].
    pub(super) fn opened(&self, ino: Ino, fh: Fh, flags: i32, readers_pass_through: bool) -> Caching {
        let access = flags & libc::O_ACCMODE;
        let mut files = self.0.lock();
        let handles = files.entry(ino).or_default();

        let is_first_writer = handles.is_empty() && access == libc::O_WRONLY && readers_pass_through;
        let joins_direct_writer = handles.values().any(|other| other.writes && other.caching == Caching::Direct);
        let caching = if is_first_writer || joins_direct_writer { Caching::Direct } else { Caching::Cached };
        handles.insert(fh, Handle { caching, writes: access != libc::O_RDONLY });
        caching
    }

    pub(super) fn is_cached(&self, ino: Ino, fh: Fh) -> bool {
        self.0.lock().get(&ino).and_then(|handles| handles.get(&fh)).is_some_and(|it| it.caching == Caching::Cached)
    }

    /// `None` if the handle was passed through.
    pub(super) fn closed(&self, ino: Ino, fh: Fh) -> Option<Caching> {
        let mut files = self.0.lock();
        let handles = files.get_mut(&ino)?;
        let closed = handles.remove(&fh)?;
        if handles.is_empty() {
            files.remove(&ino);
        }
        Some(closed.caching)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Caching::{Cached, Direct};
    use libc::{O_APPEND, O_RDONLY, O_RDWR, O_WRONLY};

    #[test]
    fn a_first_writer_is_direct_and_never_open_beside_a_cached_handle() {
        let directs = Directs::default();
        let open = |fh, flags| directs.opened(Ino(7), Fh(fh), flags, true);
        let close = |fh| directs.closed(Ino(7), Fh(fh));

        assert_eq!([open(1, O_WRONLY | O_APPEND), open(2, O_RDONLY), open(3, O_RDWR)], [Direct; 3]);
        close(1);
        assert_eq!(open(4, O_RDONLY), Direct);
        close(3);
        assert_eq!([open(5, O_RDONLY), open(6, O_WRONLY)], [Cached; 2]);

        assert_eq!([2, 4, 5, 6, 6].map(close), [Some(Direct), Some(Direct), Some(Cached), Some(Cached), None]);
        assert!(directs.0.lock().is_empty());
        assert_eq!([open(7, O_RDWR), open(8, O_WRONLY)], [Cached; 2]);
        assert_eq!(directs.opened(Ino(8), Fh(9), O_WRONLY, false), Cached);
    }
}
