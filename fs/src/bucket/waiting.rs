//! Waits until the ledger has what a command needs, and no longer.

#[cfg(test)]
mod tests;

use super::{LoopbackBucket, SyncReport};
use crate::error::FsResult;
use crate::inode::{Inode, Writing};
use crate::path::BucketPath;
use crate::recorder::Occasion;
use crate::stat::{Kind, change_clock_ns};
use crate::stream::Waited;
use rustix::io::Errno;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// How long [`LoopbackBucket::sync`] waits for the kernel to release a file that its program has closed.
pub(super) const RELEASE_WAIT: Duration = Duration::from_secs(2);

/// How long [`LoopbackBucket::sync`] waits for the hashes of files that are almost all holes. Programs create such files in a
/// moment, however large they are.
const HOLLOW_WAIT: Duration = Duration::from_millis(300);

/// The time of a file may be this far ahead of the clock for change times.
const CLOCK_LAG_NS: i64 = 20_000_000;

/// What the ledger must have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Level {
    /// The changes that have their place in the log. The wait ends at this time, and at the hash of a large file.
    Queued(Instant),
    /// Also each finished save, however long its hash takes. This starts no snapshot, but may wait behind one.
    Saves,
    /// Also the open files. This concerns the whole bucket.
    Snapshot,
}

impl LoopbackBucket {
    /// Wait until the ledger has the changes at or below `scope`.
    ///
    /// # Errors
    /// The ledger cannot accept the changes. [`Level::Queued`] reports that as a delay.
    pub(crate) fn wait_for(&self, scope: &BucketPath, level: Level) -> FsResult<Waited> {
        match level {
            Level::Queued(deadline) if self.may_lack_changes(scope) => {
                return Ok(self.recorder.stream.catch_up(deadline));
            }
            Level::Queued(_) => {}
            Level::Saves => self.record_saves(scope)?,
            Level::Snapshot => drop(self.sync()?),
        }
        Ok(Waited::Done)
    }

    /// Whether a change in the queue may concern this path. For a folder, any may.
    fn may_lack_changes(&self, scope: &BucketPath) -> bool {
        let is_folder = self.find(scope).is_ok_and(|(inode, _)| inode.kind == Kind::Directory);
        is_folder || self.is_pending(scope) || self.is_undelivered(scope)
    }

    /// The files at or below `scope` whose contents are not reported yet.
    fn changing_files(&self, scope: &BucketPath) -> FsResult<Vec<Arc<Inode>>> {
        let top = match self.find(scope) {
            // A missing file has only its removal to deliver.
            Err(error) if matches!(error.errno(), Errno::NOENT | Errno::NOTDIR) => return Ok(Vec::new()),
            found => found?.0,
        };
        if top.kind != Kind::Directory {
            return Ok(Vec::from_iter(self.recorder.is_changing(&top).then_some(top)));
        }

        let mut files: Vec<Arc<Inode>> = Vec::new();
        for inode in self.recorder.dirty_inodes() {
            let is_inside =
                |path: &BucketPath| path.components().take(scope.components().count()).eq(scope.components());
            if self.recorder.current_links(&inode, None)?.iter().any(|(_, path)| is_inside(path)) {
                files.push(inode);
            }
        }
        Ok(files)
    }

    fn record_saves(&self, scope: &BucketPath) -> FsResult<()> {
        let files = self.changing_files(scope)?;
        let has_changes = !files.is_empty();
        let open: Vec<Arc<Inode>> = self.settle_now(files)?.into_iter().map(|(inode, _)| inode).collect();
        self.recorder.freeze_saves_after_pause(&open);

        if has_changes || self.may_lack_changes(scope) { self.recorder.stream.drain_for_client() } else { Ok(()) }
    }

    /// Hash and report these files. Returns those for which that is not possible now.
    fn settle_now(&self, files: Vec<Arc<Inode>>) -> FsResult<Vec<(Arc<Inode>, Progress)>> {
        let start = (Instant::now(), change_clock_ns());
        let hurry = |inode: Arc<Inode>| (self.hurry(&inode), inode.brief_writer_left(), inode);
        let waiting: Vec<(u64, Duration, Arc<Inode>)> = files.into_iter().map(hurry).collect();

        let mut unhashed: Vec<(Arc<Inode>, Progress)> = Vec::new();
        for (reports, patience, inode) in waiting {
            let progress = self.wait_for_report(&inode, reports, start, patience)?;
            if progress != Progress::Reported {
                unhashed.push((inode, progress));
            }
        }
        Ok(unhashed)
    }

    /// Record everything done so far. If programs have changed anything, this takes a snapshot. Returns when the
    /// changes are pending in the ledger.
    ///
    /// # Errors
    /// The ledger cannot accept the changes.
    pub fn sync(&self) -> FsResult<SyncReport> {
        let unhashed = self.settle_now(self.recorder.dirty_inodes())?;
        // A database that has just committed is not being written.
        self.recorder.freeze_saves_after_pause(&Vec::from_iter(unhashed.iter().map(|(inode, _)| Arc::clone(inode))));
        let mut report = SyncReport::default();
        let has_open_files = !unhashed.is_empty();
        for (inode, progress) in unhashed {
            self.recorder.report_open_content(&inode)?;
            let links = self.recorder.current_links(&inode, None)?;
            let files = if progress == Progress::Waiting { &mut report.hashing } else { &mut report.open_writers };
            files.extend(links.into_iter().map(|(_, path)| path));
        }
        report.open_writers.sort();
        report.hashing.sort();
        if has_open_files || self.recorder.snapshots.schedule.has_changes_of_programs() {
            self.recorder.take_snapshot(Occasion::Request)?;
        }
        self.recorder.snapshots.wait_for_present();
        self.recorder.keep_orphans();
        self.recorder.finish_all_copies();
        self.recorder.stream.drain()?;
        self.recorder.end_sealed()?;
        report.through = self.recorder.stream.delivered();
        Ok(report)
    }

    /// Let a worker settle a file at once. Returns how often it has been reported so far.
    fn hurry(&self, inode: &Arc<Inode>) -> u64 {
        let mut writing = inode.writing.lock();
        // Forget an earlier refusal, because the file may be readable now.
        writing.refused = false;
        let reports = writing.reports;
        drop(writing);

        self.recorder.queue.push(inode, true);
        reports
    }

    /// Wait until the content of `inode` has been reported more than `reports` times. Stop waiting if the file stays open for
    /// writing. Also stop if the wait, which began at `start`, takes too long, and the file is written again and again or is almost
    /// all holes. `patience` is the time for an unknown writer to end.
    fn wait_for_report(
        &self,
        inode: &Arc<Inode>,
        reports: u64,
        (start, start_ns): (Instant, i64),
        patience: Duration,
    ) -> FsResult<Progress> {
        loop {
            let seen = self.recorder.queue.jobs_ended();
            match progress(inode, reports, || self.is_kernel_busy(), start + RELEASE_WAIT) {
                Progress::Waiting if start.elapsed() > RELEASE_WAIT && is_written_after(inode, start_ns) => {
                    return Ok(Progress::Open);
                }
                Progress::Waiting if is_worth_it(inode, start) || !self.recorder.is_hollow(inode) => {
                    // A second worker would end its job at once, and wake this thread for nothing.
                    if inode.writing.lock().hashing.is_none() {
                        self.recorder.queue.push(inode, true);
                    }
                }
                // A worker tries again by itself.
                Progress::Refused if start.elapsed() < patience => {}
                ended => return Ok(ended),
            }
            if let Some(problem) = self.recorder.stream.problem() {
                return Err(problem.into());
            }
            // A closed bucket has no workers.
            self.recorder.stream.expect_running()?;
            self.recorder.queue.wait_for_job(seen, Duration::from_millis(10));
        }
    }

    pub(super) fn is_kernel_busy(&self) -> bool {
        self.recorder.kernel().is_some_and(|kernel| kernel.is_busy())
    }

    /// Wait until the ledger has every change reported so far. Does not wait for files that are not hashed yet.
    ///
    /// # Errors
    /// The ledger cannot accept the changes.
    pub fn drain(&self) -> FsResult<()> {
        // An operation that changes names notes everything about the change before it releases this lock.
        drop(self.recorder.lock_names());
        self.recorder.wait_for_files();
        self.recorder.stream.drain()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Progress {
    Reported,
    Open,
    /// The file has an unknown writer, or cannot be read.
    Refused,
    Waiting,
}

/// Whether to wait longer for a file that is almost all holes, since `start`. False if its size is already recorded.
fn is_worth_it(inode: &Inode, start: Instant) -> bool {
    start.elapsed() < HOLLOW_WAIT && inode.writing.lock().dirty.as_ref().is_some_and(|dirty| !dirty.reported_open)
}

/// Whether a program has written the file after this time of the clock for change times.
fn is_written_after(inode: &Inode, time_ns: i64) -> bool {
    // A write sets both times to the same value, and a change of attributes does not.
    inode
        .stat()
        .is_ok_and(|stat| stat.mtime_ns == stat.ctime_ns && stat.ctime_ns > time_ns.saturating_add(CLOCK_LAG_NS))
}

/// `busy` says whether the kernel may still have to report a `close` from which a program has returned.
fn progress(inode: &Inode, reports: u64, busy: impl FnOnce() -> bool, release_by: Instant) -> Progress {
    let writing = inode.writing.lock();
    if writing.dirty.is_none() || writing.reports > reports {
        return Progress::Reported;
    }
    if is_held(&writing, busy, release_by) {
        return Progress::Open;
    }
    if writing.refused && writing.hashing.is_none() { Progress::Refused } else { Progress::Waiting }
}

/// Whether a program keeps the file open for writing. A file that it has closed will be released soon.
pub(super) fn is_held(writing: &Writing, busy: impl FnOnce() -> bool, release_by: Instant) -> bool {
    let closing = || writing.flushed >= writing.writers || busy();
    writing.writers > 0 && (Instant::now() > release_by || !closing())
}
