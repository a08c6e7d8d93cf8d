//! Records a file that does not come to rest, where no snapshot does that: without versions, and for writers that the node cannot see.
//!
//! Such a file stays unreported, with its intents, until it is at rest. So checks do not compare it with the ledger, and a recovery
//! reads it again.

use super::{Occasion, Recorder};
use crate::change::Evidence;
use crate::content::Aside;
use crate::error::FsResult;
use crate::hashing::Verdict;
use crate::inode::{Dirty, Inode};
use crate::read_twice::{self, Reading};
use crate::recorder::Purpose;
use crate::stat::{Id, Stat};
use crate::table::Settled;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::fs::File;
use std::os::fd::AsRawFd;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// A file that does not come to rest is reported this often,
const INTERVAL: Duration = Duration::from_secs(60);
/// but at most once in this many times its hash time.
const REHASH_FACTOR: u32 = 10;
/// After this time, a change gets a later time than the last one, and an append has its new size.
const TICK: Duration = Duration::from_millis(30);

/// The unreported files that were hashed while they were open.
#[derive(Debug, Default)]
pub(super) struct OpenFiles(Mutex<HashMap<Id, Arc<Mutex<OpenFile>>>>);

/// Locked while the file is hashed, before the namespace lock.
#[derive(Debug, Default)]
struct OpenFile {
    /// Its attributes, if it did not change while it was last hashed.
    rested: Option<Stat>,
}

impl OpenFiles {
    pub(super) fn forget(&self, id: Id) {
        self.0.lock().remove(&id);
    }
}

impl Dirty {
    /// Whether the content has waited too long for its file to come to rest.
    pub(crate) fn is_overdue(&self) -> bool {
        self.since.elapsed() >= INTERVAL
    }

    fn make_overdue(&mut self) {
        self.since = Instant::now().checked_sub(INTERVAL).unwrap_or(self.since);
    }
}

impl Recorder {
    pub(crate) fn has_unseen_writer(&self, inode: &Inode) -> bool {
        let is_refused = inode.writing.lock().refused;
        is_refused || inode.edits().state.lock().has_unseen_writer
    }

    /// Return the files with unseen writers. Those whose times have changed count as written.
    pub(crate) fn notice_unseen_writes(&self) -> Vec<Arc<Inode>> {
        let mut files = self.dirty_inodes();
        files.retain(|inode| self.has_unseen_writer(inode));
        files.iter().for_each(|inode| self.notice_unseen_write(inode));
        files
    }

    pub(super) fn notice_unseen_write(&self, inode: &Arc<Inode>) {
        let writing = inode.writing.lock();
        // After an error, the workers report the file.
        if let (Some(_), Ok(Some(stat)), Ok(row)) = (&writing.dirty, inode.stat_named(), self.inode_row(inode.id))
            && !row.is_some_and(|row| row.matches(&stat))
        {
            self.mark_unlogged(inode, &mut inode.edits().state.lock());
            self.snapshots.note_change(true);
        }
    }

    /// Report the present content of a file that is not at rest, unless the next snapshot will.
    ///
    /// # Errors
    /// As [`Recorder::report_open`].
    pub(crate) fn report_open_content(&self, inode: &Arc<Inode>) -> FsResult<()> {
        let began = Instant::now();
        self.postpone(inode, Duration::ZERO);

        self.examine(inode, Purpose::Use);
        let is_unseen = self.has_unseen_writer(inode);
        if is_unseen {
            self.notice_unseen_write(inode);
        }
        let is_logged = self.is_as_logged(inode, &inode.writing.lock());
        let is_written = inode.edits().state.lock().is_unlogged;
        if (is_logged && !is_unseen) || ((is_written || is_logged) && self.can_take_snapshot()) {
            return Ok(());
        }

        if is_unseen || !is_written || self.is_hollow(inode) {
            self.read_open_content(inode)?;
        } else {
            self.freeze_alone(inode)?;
        }
        self.postpone(inode, began.elapsed());
        Ok(())
    }

    fn postpone(&self, inode: &Inode, hash_time: Duration) {
        if let Some(dirty) = &mut inode.writing.lock().dirty {
            dirty.since = Instant::now() + (hash_time * REHASH_FACTOR).saturating_sub(INTERVAL);
        }
    }

    fn freeze_alone(&self, inode: &Arc<Inode>) -> FsResult<()> {
        self.fill_to_freeze(inode);

        let (gate, names) = self.close_gate();
        let mut writing = inode.writing.lock();
        self.freeze(&names, inode, (&mut writing, &mut inode.edits().state.lock()), Occasion::Request)?;
        drop((writing, names, gate));

        self.hash_views(inode);
        Ok(())
    }

    /// Read a file twice. If both reads match, report the content with the evidence `stat`. Otherwise report only the size.
    ///
    /// # Errors
    /// As [`Recorder::report_open`].
    pub(crate) fn read_open_content(&self, inode: &Arc<Inode>) -> FsResult<()> {
        let open = match &inode.writing.lock().dirty {
            Some(_) => Arc::clone(self.open_files.0.lock().entry(inode.id).or_default()),
            None => return Ok(()),
        };
        let mut open = open.lock();
        let is_hashed = self.hash_open(inode, &mut open).unwrap_or_else(|error| {
            tracing::debug!(ino = inode.ino.0, %error, "cannot hash an open file");
            false
        });
        if !is_hashed {
            self.report_open(inode)?;
        }
        Ok(())
    }

    /// If `inode` was hashed while it was open, let the next worker read it again, whatever its times say.
    pub(crate) fn doubt_open_content(&self, inode: &Arc<Inode>, dirty: &mut Dirty) {
        self.open_files.forget(inode.id);
        let mut state = inode.edits().state.lock();
        if state.has_write_intent || state.has_views() {
            self.mark_unlogged(inode, &mut state);
            self.snapshots.note_change(true);
            dirty.make_overdue();
        }
    }

    /// Whether the last report of `inode` has hashes, and size and times show no change since.
    ///
    /// # Errors
    /// The error of the sink.
    pub(crate) fn is_as_hashed(&self, inode: &Inode, stat: &Stat) -> FsResult<bool> {
        Ok(self.inode_row(inode.id)?.is_some_and(|row| row.content.hashes().is_some() && row.matches(stat)))
    }

    /// Returns false if the content could not be hashed.
    fn hash_open(&self, inode: &Arc<Inode>, open: &mut OpenFile) -> FsResult<bool> {
        let round = inode.edits().state.lock().round;
        self.hash_views(inode);
        let Some(stat) = inode.stat_named()? else { return Ok(true) };
        if open.rested.is_some_and(|rested| rested.same_times(&stat)) && self.is_as_hashed(inode, &stat)? {
            return Ok(true);
        }
        open.rested = None;
        if self.is_hollow(inode) {
            return Ok(false);
        }
        if let Some(behind) = self.behind.get() {
            (behind.complete)(inode)?;
        }
        let file = inode.reader()?;
        let before = Stat::of_fd(&file)?;
        if !before.shows_changes() {
            std::thread::sleep(TICK);
        }
        let shows_changes = before.shows_changes();
        protect_mapped_pages(&file);
        let mut keep_going = || !self.queue.is_stopping() && !is_overwritten(&file, &before);
        let tracking = inode.edits().tracking.lock();
        let changes = tracking.changes;
        let comparison = self.comparison(inode, tracking.baseline.clone());
        drop(tracking);

        let reading = read_twice::take(&file, self.outboards.hashing().comparing(comparison.clone()), &mut keep_going)?;
        let Some(reading) = reading.filter(|reading| reading.hashed.is_opened) else { return Ok(false) };
        open.rested = (shows_changes && Stat::of_fd(&file)?.same_times(&before)).then_some(before);

        let verdict = comparison.verdict(&reading.hashed, &Stat::of_fd(&file)?);
        if verdict != Verdict::Expected && inode.edits().tracking.lock().changes != changes {
            // The baseline is older than the reading.
            return Ok(false);
        }
        if verdict == Verdict::ChangedUnwritten && self.note_open_damage(inode, &before)? {
            return Ok(true);
        }
        self.apply_verdict(inode, &mut inode.writing.lock(), verdict);
        self.report_reading(inode, (round, &before), reading).map(|()| true)
    }

    /// If an open file differs from its record although nothing has touched it, note that, and leave the good content in the ledger.
    fn note_open_damage(&self, inode: &Arc<Inode>, stat: &Stat) -> FsResult<bool> {
        let _names = self.lock_names();
        let _writing = inode.writing.lock();
        if !self.is_as_hashed(inode, stat)? {
            return Ok(false);
        }
        self.mark_unexpected(inode, &mut inode.edits().tracking.lock(), Verdict::Altered);
        self.stream.note(self.damage_rows(inode, stat)?);
        Ok(true)
    }

    /// Report a reading that began in this round of edits, with the attributes `before`, unless a later content is reported.
    fn report_reading(
        &self,
        inode: &Arc<Inode>,
        (round, before): (u64, &Stat),
        Reading { hashed, end }: Reading<Aside>,
    ) -> FsResult<()> {
        let names = self.lock_names();
        let mut writing = inode.writing.lock();
        let mut state = inode.edits().state.lock();
        let is_newest = state.round == round;
        let (true, Some(dirty), Some(now)) = (is_newest, &mut writing.dirty, inode.stat_named()?) else {
            return Ok(());
        };
        self.note_write_intent(inode, dirty, &mut state)?;
        // With the earlier change time, the row does not match a file that has changed meanwhile.
        let stat = Stat { size: hashed.size, ctime_ns: before.ctime_ns, ..now };
        let content = Settled::Hashed { hashes: hashed.hashes, lease: false };
        if self.outboards.are_sealed() {
            self.ends.keep(hashed.hashes.blake3, &end);
        }
        let _unreported = hashed.inner.unreported();
        inode.edits().tracking.lock().extend_appended(hashed.size, hashed.hashes.blake3);
        self.outboards.keep(inode.id.0, hashed);
        let without_intents = Dirty::new(Vec::new(), dirty.cause, &stat);
        state.is_partial |=
            self.report_content(&names, inode, &without_intents, &stat, content, Evidence::Stat)?.is_some();
        Ok(())
    }
}

/// Whether the file has changed without growing. Then it is not worth reading on.
fn is_overwritten(file: &File, before: &Stat) -> bool {
    let seems_so = || Stat::of_fd(file).is_ok_and(|now| now.mtime_ns != before.mtime_ns && now.size <= before.size);
    seems_so() && {
        // An append sets the time before the size.
        std::thread::sleep(TICK);
        seems_so()
    }
}

/// Begin to write the changed pages to the disk. A write through a mapping changes the times only if its page was clean.
pub(super) fn protect_mapped_pages(file: &File) {
    // SAFETY: the descriptor is open, and the call uses no memory of ours.
    if unsafe { libc::sync_file_range(file.as_raw_fd(), 0, 0, libc::SYNC_FILE_RANGE_WRITE) } != 0 {
        tracing::debug!(error = %std::io::Error::last_os_error(), "writes through a mapping may stay unnoticed");
    }
}

#[cfg(test)]
mod tests {
    use crate::change::{Evidence, Op};
    use crate::vfs::{Ino, NODE, Vfs};
    use crate::{BucketOptions, BucketPath, Durability, LoopbackBucket, MemorySink};
    use std::sync::Arc;
    use std::time::Duration;

    #[test]
    fn a_worker_hashes_an_open_file_when_its_minute_is_over() {
        let (backing, state) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let options = BucketOptions {
            backing: backing.path().into(),
            state: state.path().into(),
            adopted: false,
            exclusive: false,
            read_only: false,
            durability: Durability::Relaxed,
        };
        let sink = Arc::<MemorySink>::default();
        let (bucket, _) = LoopbackBucket::open(options, sink.clone()).unwrap();
        let (_, made) = bucket.vfs().create(Ino::ROOT, "log".as_ref(), 0o644, libc::O_WRONLY, NODE).unwrap();
        bucket.vfs().write(made.fh, 0, b"line", false).unwrap();
        let (recorder, inode) = (bucket.recorder(), bucket.find(&BucketPath::new("log").unwrap()).unwrap().0);
        let work = || {
            let seen = recorder.queue.jobs_ended();
            recorder.queue.push(&inode, true);
            recorder.queue.wait_for_job(seen, Duration::from_secs(60));
            bucket.drain().unwrap();
            sink.changes()
        };
        assert!(work().is_empty());
        inode.writing.lock().dirty.as_mut().unwrap().make_overdue();
        let changes = work();
        let Op::Put(put) = &changes[0].op else { panic!("{changes:?}") };
        assert_eq!(put.evidence, Evidence::Stat);
        let hashes = bucket.known_content(&put.path).unwrap().unwrap();
        assert_eq!(hashes.blake3, *blake3::hash(b"line").as_bytes());
        bucket.close().unwrap();
    }
}
