//! What the recorder knows about the edits of one file, and its frozen contents.

use super::{Inode, View};
use crate::change::{Evidence, Hashes};
use crate::content::Unreported;
use crate::error::FsResult;
use parking_lot::Mutex;
use std::fs::File;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Instant;

/// The hash of a larger file delays all later changes noticeably.
pub(crate) const LARGE_BYTES: u64 = 64 << 20;

/// The state of a file that has been written. [`super::Writing`] is released, and cannot get these fields.
#[derive(Debug, Default)]
pub(crate) struct Edits {
    pub(crate) state: Mutex<EditState>,
    /// Held while its views are hashed.
    pub(crate) hashing: Mutex<()>,
    /// It was written since its last put, and the kernel has not said by whom.
    pub(crate) has_unknown_writer: AtomicBool,
}

#[derive(Debug, Default)]
pub(crate) struct EditState {
    /// The present content has no place in the log yet.
    pub(crate) is_unlogged: bool,
    /// The last put was taken while a program was in the middle of writing.
    pub(crate) is_partial: bool,
    /// A handle or a mapping may write without a request.
    pub(crate) has_unseen_writer: bool,
    /// The number of changes in progress.
    pub(crate) active: u32,
    /// The number of times that the content got a place in the log.
    pub(crate) round: u64,
    /// When the content becomes a save, unless it is written before.
    pub(crate) save_at: Option<Instant>,
    /// When the saver looks at the file next.
    pub(crate) scheduled: Option<Instant>,
    /// The views that are not hashed yet, oldest first.
    pub(crate) frozen: Vec<Arc<Frozen>>,
    /// While the file is watched for unseen writes: its modification time and size after the last seen change.
    pub(crate) stamp: Option<(i64, u64)>,
    /// An unseen write has happened since the watch began.
    pub(crate) is_disturbed: bool,
    /// One intent for each writer since the last put, so that crash recovery can name them.
    pub(crate) intents: Vec<u64>,
    /// Whether the file has an intent for its content, and not only for its name.
    pub(crate) has_write_intent: bool,
}

/// A file that cannot be examined has no stamp, and so counts as changed.
fn stamp_of(inode: &Inode) -> Option<(i64, u64)> {
    inode.stat().ok().map(|stat| (stat.mtime_ns, stat.size))
}

impl EditState {
    /// From now on, notice writes that come without a request.
    pub(crate) fn watch(&mut self, inode: &Inode) {
        self.check_stamp(inode);
        self.stamp = stamp_of(inode);
        self.is_disturbed = false;
    }

    /// Abandon the views if the file has changed unseen.
    pub(crate) fn check_stamp(&mut self, inode: &Inode) {
        if self.stamp.is_some() && self.active == 0 && self.stamp != stamp_of(inode) {
            self.is_disturbed = true;
            inode.edits().has_unknown_writer.store(true, Ordering::Release);
            self.frozen.iter().for_each(|frozen| frozen.view.abandon());
        }
    }

    /// A new handle may write without a request.
    pub(crate) fn expect_unseen(&mut self, inode: &Inode, must_watch: bool) {
        self.has_unseen_writer = true;
        if must_watch && self.stamp.is_none() {
            self.stamp = stamp_of(inode);
        }
    }

    pub(crate) fn begin(&mut self, inode: &Inode) {
        self.check_stamp(inode);
        self.active += 1;
    }

    pub(crate) fn end(&mut self, inode: &Inode) {
        self.active -= 1;
        if self.stamp.is_some() {
            self.stamp = stamp_of(inode).or(self.stamp);
        }
    }

    /// Whether the content is a finished save.
    pub(crate) fn is_saved(&self) -> bool {
        self.save_at.is_some_and(|at| at <= Instant::now())
    }

    pub(crate) fn has_views(&self) -> bool {
        !self.frozen.is_empty()
    }
}

/// Why a file is frozen.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Occasion {
    /// Its program has finished a save.
    Save,
    /// A save with too many holes for [`Occasion::Save`] is about to be removed.
    SparseRemoval,
    /// Somebody waits for the result.
    Request,
    Timer,
}

impl Occasion {
    pub(crate) fn is_snapshot(self) -> bool {
        matches!(self, Occasion::Request | Occasion::Timer)
    }
}

/// A content whose put waits for its hashes.
#[derive(Debug)]
pub(crate) struct Frozen {
    pub(crate) view: View,
    pub(crate) occasion: Occasion,
    /// It is opened when it is needed, because thousands of views may wait.
    pub(crate) file: Mutex<Option<Arc<File>>>,
    pub(crate) number: OnceLock<u64>,
    pub(crate) result: OnceLock<(Hashes, Evidence, Unreported)>,
}

impl Frozen {
    pub(crate) fn is_large(&self) -> bool {
        self.view.size > LARGE_BYTES
    }

    pub(crate) fn file(&self, inode: &Inode) -> FsResult<Arc<File>> {
        let mut file = self.file.lock();
        match &*file {
            Some(file) => Ok(Arc::clone(file)),
            None => Ok(Arc::clone(file.insert(Arc::new(inode.reader()?)))),
        }
    }
}

/// The open handles of a file.
#[derive(Debug, Default)]
pub(crate) struct Routes {
    pub(crate) handles: u32,
    pub(crate) is_through: bool,
    pub(crate) has_waited: bool,
}
