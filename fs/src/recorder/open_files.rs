//! Records the content of files that stay open for writing, or are opened again before a worker can hash them.
//!
//! Such a file stays unreported, with its intents, until it is at rest. So checks do not compare it with the ledger, and a recovery
//! reads it again.

use super::Recorder;
use crate::change::{Cause, Evidence};
use crate::content::Aside;
use crate::error::FsResult;
use crate::inode::{Dirty, Inode};
use crate::snapshot::{self, Snapshot};
use crate::stat::{Id, Stat};
use crate::table::Settled;
use crate::vfs::NODE;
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
    has_intent: bool,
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
    /// Report the present content of a file that is not at rest, with the evidence `stat`. If it is overwritten meanwhile, or cannot
    /// be read, report its size.
    ///
    /// # Errors
    /// As [`Recorder::report_open`].
    pub(crate) fn report_open_content(&self, inode: &Arc<Inode>) -> FsResult<()> {
        let open = match &mut inode.writing.lock().dirty {
            Some(dirty) => {
                dirty.since = Instant::now();
                Arc::clone(self.open_files.0.lock().entry(inode.id).or_default())
            }
            None => return Ok(()),
        };
        let mut open = open.lock();
        let began = Instant::now();
        let is_hashed = self.hash_open(inode, &mut open).unwrap_or_else(|error| {
            tracing::debug!(ino = inode.ino.0, %error, "cannot hash an open file");
            false
        });
        if !is_hashed {
            self.report_open(inode)?;
        }
        if let Some(dirty) = &mut inode.writing.lock().dirty {
            dirty.since = Instant::now() + (began.elapsed() * REHASH_FACTOR).saturating_sub(INTERVAL);
        }
        Ok(())
    }

    /// If `inode` was hashed while it was open, let the next worker read it again, whatever its times say.
    pub(crate) fn doubt_open_content(&self, inode: &Inode, dirty: &mut Dirty) {
        if self.open_files.0.lock().remove(&inode.id).is_some() {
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
        let reports = inode.writing.lock().reports;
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
        let snapshot = snapshot::take(&file, self.outboards.hashing(), &mut keep_going)?;
        let Some(snapshot) = snapshot.filter(|snapshot| snapshot.hashed.is_opened) else { return Ok(false) };
        open.rested = (shows_changes && Stat::of_fd(&file)?.same_times(&before)).then_some(before);
        self.report_snapshot(inode, open, (reports, &before), snapshot).map(|()| true)
    }

    /// Report a snapshot, unless the file was settled since it had `reports` reports and the attributes `before`.
    fn report_snapshot(
        &self,
        inode: &Arc<Inode>,
        open: &mut OpenFile,
        (reports, before): (u64, &Stat),
        Snapshot { hashed, end }: Snapshot<Aside>,
    ) -> FsResult<()> {
        let names = self.lock_names();
        let mut writing = inode.writing.lock();
        let is_newest = writing.reports == reports;
        let (true, Some(dirty), Some(now)) = (is_newest, &mut writing.dirty, inode.stat_named()?) else {
            return Ok(());
        };
        if !open.has_intent {
            // A new file has only an intent for its name. A recovery would then trust the times in the row.
            dirty.intents.push(self.note_write(inode, None, dirty.cause == Cause::Foreign, NODE)?);
            open.has_intent = true;
        }
        // With the earlier change time, the row does not match a file that has changed meanwhile.
        let stat = Stat { size: hashed.size, ctime_ns: before.ctime_ns, ..now };
        let content = Settled::Hashed { hashes: hashed.hashes, lease: false };
        if self.outboards.are_sealed() {
            self.ends.keep(hashed.hashes.blake3, &end);
        }
        let _unreported = hashed.inner.unreported();
        self.outboards.keep(inode.id.0, hashed);
        let without_intents = Dirty::new(Vec::new(), dirty.cause, &stat);
        self.report_content(&names, inode, &without_intents, &stat, content, Evidence::Stat).map(drop)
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
fn protect_mapped_pages(file: &File) {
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
