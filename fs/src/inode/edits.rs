//! What the recorder knows about the edits of one file, and its frozen contents.

use super::{Inode, View};
use crate::baseline::Baseline;
use crate::change::Mark;
use crate::content::Unreported;
use crate::error::FsResult;
use crate::mark::Completion;
use crate::packs::{Claim, Entry, Packs, Receiving};
use crate::path::BucketPath;
use crate::ranges::Ranges;
use parking_lot::Mutex;
use std::fs::File;
use std::os::fd::OwnedFd;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Instant;

/// The hash of a larger file delays all later changes noticeably.
pub(crate) const LARGE_BYTES: u64 = 64 << 20;

/// The state of a file that has been written.
#[derive(Debug, Default)]
pub(crate) struct Edits {
    pub(crate) state: Mutex<EditState>,
    /// Locked after `state`, and during each change of the content.
    pub(crate) tracking: Mutex<Tracking>,
    /// Held while it is compared with its record, or that content is copied.
    pub(crate) examining: Mutex<()>,
    /// Held while its views are hashed.
    pub(crate) hashing: Mutex<()>,
    /// It was written since its last put, and the kernel has not said by whom.
    pub(crate) has_unknown_writer: AtomicBool,
}

#[derive(Debug, Default)]
pub(crate) struct EditState {
    /// The present content has no place in the log yet.
    pub(crate) is_unlogged: bool,
    /// When it may have last changed, in microseconds since 1970.
    pub(crate) written_us: u64,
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
    /// Whether the content that was recorded before this round has passed the hook.
    pub(crate) is_secured: bool,
    pub(crate) claim: Option<Claim>,
    /// Whether this round has waited for the saves before it.
    pub(crate) is_admitted: bool,
    /// The views that are being copied into the packs, oldest first.
    pub(crate) keeping: Vec<Arc<Keeping>>,
}

/// What an unreported file must contain, and where that came from.
#[derive(Debug, Default)]
pub(crate) struct Tracking {
    pub(crate) baseline: Baseline,
    pub(crate) mark: Mark,
    /// The mark already accounts for a difference from the baseline.
    pub(crate) is_known_to_differ: bool,
    /// The file has been frozen since that difference was noticed.
    pub(crate) is_difference_frozen: bool,
    /// As in [`crate::Provenance`].
    pub(crate) has_writes: bool,
    /// Its path, if it has outside bytes that could not be kept, and no program has overwritten any yet.
    pub(crate) unkept_at: Option<BucketPath>,
    /// A program has had it open for writing behind the mount.
    pub(crate) has_outside_writer: bool,
    /// It was replaced behind the mount.
    pub(crate) is_orphan: bool,
    /// It is unreported only because programs have opened it for writing.
    pub(crate) is_only_opened: bool,
    /// When the creation or the last change has ended, by the clock of file times.
    pub(crate) written_ns: Option<i64>,
    /// The size after the last change, if that was a write.
    pub(crate) written_size: Option<u64>,
    /// The number of changes so far,
    pub(crate) changes: u64,
    /// and that number after the last one that emptied the file.
    pub(crate) emptied_at: u64,
    /// The largest size in its puts, if that is known. A recovery needs no intent for the bytes behind it.
    pub(crate) logged_size: Option<u64>,
    /// The intent of its writers may not be on the disk yet, and no program has overwritten a recorded byte.
    pub(crate) has_unsynced_intent: bool,
    /// The groups that `intents` name.
    pub(crate) overwritten: Ranges,
    pub(crate) intents: Vec<u64>,
    /// The handle of a program may be write-only.
    pub(crate) reader: Option<File>,
}

impl Inode {
    /// The size of a written file, to schedule work. After a write through the node, this needs no system call.
    pub(crate) fn likely_size(&self) -> u64 {
        if let Some(tracking) = self.edits().tracking.try_lock()
            && let Some(size) = tracking.written_size.filter(|_| tracking.baseline.sees_all_writes())
        {
            return size;
        }
        // The scheduled work reports the error.
        self.stat().map_or(0, |stat| stat.size)
    }
}

impl Tracking {
    pub(crate) fn of_new_file() -> Tracking {
        let written_ns = Some(crate::stat::change_clock_ns());
        Tracking { baseline: Baseline::empty(), logged_size: Some(0), written_ns, ..Tracking::default() }
    }

    /// Whether the file was created a moment ago, and is not written yet. Its hash finds any bytes that it has all the same.
    pub(crate) fn is_new(&self) -> bool {
        const MOMENT_NS: i64 = 500_000_000;
        let is_recent =
            self.written_ns.is_some_and(|made| (made..made + MOMENT_NS).contains(&crate::stat::change_clock_ns()));
        is_recent && self.changes == 0 && self.baseline.recorded.is_none() && !self.is_orphan
    }

    /// The present content has been hashed.
    pub(crate) fn rebase(&mut self, baseline: Baseline) {
        self.close();
        self.baseline = baseline;
        self.is_known_to_differ = false;
        self.is_difference_frozen = false;
    }

    /// A file has been hashed with this content. If programs only append to it without requests, that beginning must stay.
    pub(crate) fn extend_appended(&mut self, size: u64, blake3: [u8; 32]) {
        if !self.baseline.sees_all_writes() && self.overwritten.all().is_empty() && !self.mark.is_foreign() {
            self.rebase(Baseline::of(size, blake3));
            self.baseline.expect_unseen(None);
        }
    }

    /// A program has changed the content. Foreign bytes are gone only if it `empties` the file.
    pub(crate) fn note_change(&mut self, empties: bool) {
        self.changes += 1;
        self.written_ns = Some(crate::stat::change_clock_ns());
        self.has_writes = true;
        if empties {
            self.emptied_at = self.changes;
            self.is_known_to_differ = false;
            self.is_difference_frozen = false;
        }
        if empties || !self.mark.is_foreign() {
            self.mark = Mark::None;
        }
    }

    /// Give back the descriptors. The next write opens them again.
    pub(crate) fn close(&mut self) {
        self.reader = None;
        if let Some(recorded) = &self.baseline.recorded {
            recorded.close();
        }
    }
}

/// A file that cannot be examined has no stamp, and so counts as changed.
fn stamp_of(inode: &Inode) -> Option<(i64, u64)> {
    inode.stat().ok().map(|stat| (stat.mtime_ns, stat.size))
}

impl EditState {
    /// Close the descriptors that writers have opened for the views, if the file can be opened again. Its `writing` is locked.
    pub(crate) fn close_views(&self, inode: &Inode) {
        if inode.name_count() > 0 {
            for frozen in &self.frozen {
                *frozen.file.lock() = None;
            }
        }
    }

    pub(crate) fn has_only_small_views(&self) -> bool {
        self.has_views() && !self.frozen.iter().any(|frozen| frozen.is_large())
    }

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

    /// What the pass of a new view keeps. No hook comes before an unseen write.
    pub(crate) fn first_pass(&self) -> Pass {
        if self.has_unseen_writer { Pass::Version } else { Pass::Repair }
    }

    pub(crate) fn is_keeping(&self, content: Entry) -> bool {
        self.keeping.iter().any(|keeping| keeping.content == content)
    }
}

/// A recorded content that is copied into the packs while its file changes.
#[derive(Debug)]
pub(crate) struct Keeping {
    pub(crate) view: View,
    pub(crate) file: File,
    pub(crate) content: Entry,
    pub(crate) packs: Arc<Packs>,
    /// Locked during the copy, and `None` after it.
    pub(crate) receiving: Mutex<Option<Receiving>>,
}

/// What the pass that hashes a view keeps.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pass {
    /// A repair copy, because the file still has that content.
    Repair,
    /// It has begun as such, and may find no room.
    AtRisk,
    /// The only copy.
    Version,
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
    pub(crate) pass: Mutex<Pass>,
    /// It is opened when it is needed, because thousands of views may wait.
    pub(crate) file: Mutex<Option<Arc<File>>>,
    /// Keeps the descriptor of a removed file open, which cannot be opened by name again.
    pub(crate) pinned: Mutex<Option<Arc<OwnedFd>>>,
    /// The reference by which the waiting put keeps the inode alive.
    pub(crate) holder: Weak<Mutex<Option<Arc<Inode>>>>,
    pub(crate) number: OnceLock<u64>,
    /// These three are from the file's [`Tracking`] at that instant.
    pub(crate) baseline: Baseline,
    pub(crate) changes: u64,
    pub(crate) mark: Mark,
    pub(crate) result: OnceLock<(Completion, Unreported)>,
    pub(crate) is_unreadable: AtomicBool,
}

impl Frozen {
    /// It is hashed or given up. Its put may wait longer, and must not keep the space or the descriptors of a removed file.
    pub(crate) fn release(&self) {
        self.view.abandon();
        *self.file.lock() = None;
        *self.pinned.lock() = None;
        if let Some(holder) = self.holder.upgrade() {
            *holder.lock() = None;
        }
    }

    /// The file is about to lose this content. Returns false if its pass has begun, and may not keep it.
    pub(crate) fn doom(&self) -> bool {
        let mut pass = self.pass.lock();
        if *pass == Pass::Repair {
            *pass = Pass::Version;
        }
        *pass == Pass::Version
    }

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
