//! Settling: when no program can write to a file any more, hash it and report the change.
//!
//! A worker takes a read lease on the backing file, which the kernel refuses while any writer or writable mapping exists. It
//! hashes the file under the lease, and reports under the namespace lock. A new writer sets the inode's flag, and the worker
//! stops within one chunk.

mod reporting;

use crate::change::{Cause, Evidence, Hashes, Row};
use crate::content::KeptAs;
use crate::content::{self, Aside};
use crate::error::{FsError, FsResult};
use crate::hashing::{Hashed, Verdict};
use crate::inode::{Dirty, Inode, Received, Writing};
use crate::lease::{LeaseAnswer, ReadLease};
use crate::meter;
use crate::read_twice::END_BYTES;
use crate::recorder::{Idle, Namespace, Purpose, Recorder, at_of};
use crate::stat::Stat;
use crate::table::Settled;
use crate::vfs::NODE;
use rustix::fs::OFlags;
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::fs::File;
use std::os::unix::fs::FileExt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// A refused lease is requested again when a writer has ended, and in any case after this time. The pause then doubles up to the
/// second value.
const REFUSED_FIRST: Duration = Duration::from_millis(20);
const REFUSED_LAST: Duration = Duration::from_secs(5);

/// Result of an attempt to settle a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// It was reported with this number, or there was nothing to report.
    Done(Option<u64>),
    /// A program is writing it. The next attempt starts when that ends.
    Writers,
    /// A program that wizefs does not know of has the file open for writing.
    Refused,
    /// The file changed while it was hashed. Try again.
    Changed,
}

/// The hashes of a file, their verdict, and the pass, unless the file was hashed while it was received.
type Pass = (Hashes, Verdict, Option<Hashed<Aside>>);

/// The result of hashing a file.
struct Established {
    stat: Stat,
    hashes: Hashes,
    verdict: Verdict,
    evidence: Evidence,
    began: Instant,
    /// Intent for writes that may follow unseen.
    next: Option<u64>,
}

impl Recorder {
    /// Process the queue until it stops. Runs at a lower priority than the programs in the mount.
    pub(crate) fn work(&self) {
        crate::stream::yield_to_programs();
        let mut pauses: BTreeMap<u64, Duration> = BTreeMap::new();
        while let Some((inode, since)) = self.queue.pop() {
            self.finish_copies(&inode);
            let outcome = self.settle(&inode, false);
            match &outcome {
                Ok(_) => self.settle_failures.lock().remove(&inode.id.0),
                Err(error) => self.settle_failures.lock().insert(inode.id.0, error.errno()),
            };

            let outcome = outcome.unwrap_or_else(|error| {
                tracing::warn!(ino = inode.ino.0, %error, "cannot settle a file, trying again");
                if error.is_exhausted() {
                    self.inodes.relieve();
                }
                Outcome::Refused
            });
            if let Outcome::Done(Some(_)) = outcome {
                meter::SETTLE_LAG.observe(since.elapsed());
            }
            if !matches!(outcome, Outcome::Done(_)) {
                self.report_if_overdue(&inode);
            }
            match outcome {
                Outcome::Done(_) | Outcome::Writers => {
                    pauses.remove(&inode.id.0);
                }
                Outcome::Changed => self.queue.push_later(&inode, Duration::from_millis(1)),
                Outcome::Refused => {
                    self.writers.watch(&inode);
                    let pause = pauses.entry(inode.id.0).or_insert(REFUSED_FIRST);
                    self.queue.push_later(&inode, *pause);
                    *pause = (*pause * 2).min(REFUSED_LAST);
                }
            }
            self.queue.job_ended();
        }
    }

    /// Report a file that has not come to rest for long, unless another worker is hashing it.
    fn report_if_overdue(&self, inode: &Arc<Inode>) {
        let writing = inode.writing.lock();
        let is_overdue = writing.hashing.is_none() && writing.dirty.as_ref().is_some_and(|dirty| dirty.is_overdue());
        drop(writing);
        if is_overdue && let Err(error) = self.report_open_content(inode) {
            tracing::warn!(ino = inode.ino.0, %error, "open file not reported");
        }
    }

    /// Try to settle `inode`. With `in_close`, a `close(2)` waits for the result. The closing handle is still open for writing,
    /// so the file is checked with two equal `statx` instead of a lease.
    ///
    /// # Errors
    /// The backing or the table cannot be read. The content stays unreported, and its intents stay valid.
    pub(crate) fn settle(&self, inode: &Arc<Inode>, in_close: bool) -> FsResult<Outcome> {
        self.hash_views(inode);
        let flag = Arc::new(AtomicBool::new(false));
        {
            let mut writing = inode.writing.lock();
            if writing.dirty.is_none() {
                return Ok(Outcome::Done(None));
            }
            let busy = if in_close { writing.writers > writing.flushed } else { writing.writers > 0 };
            if busy || writing.hashing.is_some() {
                return Ok(Outcome::Writers);
            }
            if inode.edits().state.lock().has_views() {
                return Ok(Outcome::Changed);
            }
            if self.is_as_before_opening(inode, &writing)? {
                self.end_without_put(inode, &mut writing, Vec::new());
                return Ok(Outcome::Done(None));
            }
            writing.hashing = Some(flag.clone());
        }
        let mut is_suspect = false;
        let outcome = self.settle_claimed(inode, &flag, in_close, &mut is_suspect);
        let mut writing = inode.writing.lock();
        writing.hashing = None;
        writing.refused = matches!(outcome, Ok(Outcome::Refused) | Err(_));
        writing.refused_since = writing.refused.then(|| writing.refused_since.unwrap_or_else(Instant::now));
        if matches!(outcome, Ok(Outcome::Refused)) && writing.writers == 0 {
            self.track_refusal(inode);
        }
        let is_final = matches!(outcome, Ok(Outcome::Done(_))) && writing.dirty.is_none();
        let was_unseen = is_final && std::mem::take(&mut writing.moves_unseen);
        drop(writing);
        if was_unseen {
            self.attributes_changed(inode);
        }
        inode.hashed.notify_all();

        if is_suspect {
            self.examine(inode, Purpose::Check);
        }
        if matches!(outcome, Ok(Outcome::Done(None))) {
            self.keep_orphans();
        }
        outcome
    }

    /// Whether programs have opened a file for writing, and left it as its row says. Then it need not be read.
    fn is_as_before_opening(&self, inode: &Inode, writing: &Writing) -> FsResult<bool> {
        let tracking = inode.edits().tracking.lock();
        let is_unwritten = tracking.is_only_opened && tracking.changes == 0;
        drop(tracking);
        if !is_unwritten || writing.refused {
            return Ok(false);
        }

        let Some(Idle { stat, row: Some(row) }) = self.idle(inode, writing)? else { return Ok(false) };
        Ok(row.matches(&stat) && !row.differs())
    }

    /// A closed descriptor is opened by the file's name, which a rename may be changing. So only a look under the lock proves a loss.
    fn stat_unless_gone(&self, inode: &Inode) -> FsResult<Option<Stat>> {
        if let Some(stat) = inode.stat_named()? {
            return Ok(Some(stat));
        }
        let _names = self.lock_names();
        inode.stat_named()
    }

    /// Sets `is_suspect` if the file differs from its record, and no program has changed it.
    fn settle_claimed(
        &self,
        inode: &Arc<Inode>,
        flag: &AtomicBool,
        in_close: bool,
        is_suspect: &mut bool,
    ) -> FsResult<Outcome> {
        let Some(mut before) = self.stat_unless_gone(inode)? else {
            self.drop_content(inode, &mut inode.writing.lock());
            return Ok(Outcome::Done(None));
        };
        if let Some(behind) = self.behind.get() {
            match (behind.complete)(inode) {
                Err(error) if error.errno() == Errno::IO && self.is_unfilled(inode) => {
                    return self.settle_unreadable(inode, error);
                }
                completed => completed?,
            }
            before = inode.stat()?;
        }
        if self.is_too_hollow(inode, &before) {
            return self.settle_hollow(inode, flag);
        }
        let began = Instant::now();
        // Open it for reading, because the kernel grants read leases only on such descriptors.
        let file = inode.reader()?;
        if self.shared && !in_close {
            wait_until_changes_show(&Stat::of_fd(&file)?);
        }
        let ask = || if in_close { Ok(LeaseAnswer::Unsupported) } else { self.ask_for_lease(inode, &file) };
        let lease = match ask()? {
            LeaseAnswer::Granted(lease) => Some(lease),
            LeaseAnswer::Writers => return Ok(Outcome::Refused),
            LeaseAnswer::Unsupported => None,
        };
        let stat = Stat::of_fd(&file)?;
        // A lease would make an `open` with `O_NONBLOCK` fail in an adopted folder. So it is held only before and after hashing,
        // and the times show whether the file was written in between.
        let is_let_in = lease.is_some() && self.shared && stat.shows_changes();
        let lease = lease.filter(|_| !is_let_in);
        let is_undisturbed =
            |lease: Option<&ReadLease<'_>>| !flag.load(Ordering::Acquire) && lease.is_none_or(ReadLease::is_held);
        let mut keep_going = || {
            let is_as_before = || Stat::of_fd(&file).is_ok_and(|now| now.same_times(&stat));
            // At the end of a session, stop hashing. The next session continues.
            is_undisturbed(lease.as_ref()) && !self.queue.is_stopping() && (!is_let_in || is_as_before())
        };
        let Some((hashes, verdict, hashed)) = self.hash(inode, &file, &stat, &mut keep_going)? else {
            return Ok(self.disturbed(flag));
        };
        if verdict == Verdict::ChangedUnwritten && self.leave_unwritten(inode, flag, in_close, is_suspect)? {
            return Ok(Outcome::Done(None));
        }
        let _unreported = hashed.as_ref().map(|hashed| hashed.inner.unreported());
        hashed.into_iter().for_each(|hashed| self.outboards.keep(inode.id.0, hashed));
        self.keep_end(inode, &file, &stat, &hashes)?;
        self.keep_data_hash(inode, &file, (&stat, &hashes), &mut keep_going)?;
        let asked_again = if is_let_in { ask()? } else { LeaseAnswer::Unsupported };
        let lease = match asked_again {
            LeaseAnswer::Granted(again) => Some(again),
            LeaseAnswer::Writers => return Ok(Outcome::Refused),
            LeaseAnswer::Unsupported => lease,
        };
        let undisturbed = || is_undisturbed(lease.as_ref());
        let evidence = evidence(lease.as_ref());
        let next = if in_close && self.passes_through(inode) {
            let is_foreign = inode.writing.lock().dirty.as_ref().is_some_and(|dirty| dirty.cause == Cause::Foreign);
            let next = self.note_write(inode, Some((stat.size, stat.ctime_ns)), is_foreign, NODE)?;
            // As when a writer begins: the new data of an overwrite could reach the disk before the new change time.
            self.intents.sync().inspect_err(|_| self.intents.end_now(&[next]))?;
            Some(next)
        } else {
            None
        };
        let mut found = Established { stat, hashes, verdict, evidence, began, next };
        let outcome = self.report(inode, &mut found, &undisturbed, flag);
        // It is still there if nothing was reported.
        self.intents.end_now(found.next.as_slice());
        outcome
    }

    /// Keep the end of an encrypted file that has grown since its last report, because it will probably grow again.
    fn keep_end(&self, inode: &Inode, file: &File, stat: &Stat, hashes: &Hashes) -> FsResult<()> {
        if self.outboards.are_sealed() && self.inode_row(inode.id)?.is_some_and(|row| row.size < stat.size) {
            let mut end = vec![0; stat.size.min(END_BYTES as u64) as usize];
            let at = stat.size - end.len() as u64;
            // If the file has become shorter, this content is not reported.
            if file.read_exact_at(&mut end, at).is_ok() {
                self.ends.keep(hashes.blake3, &end);
            }
        }
        Ok(())
    }

    /// A very sparse file has no inner hashes. The hash of its data shows damage before the next write, without reading its holes.
    fn keep_data_hash(
        &self,
        inode: &Inode,
        file: &File,
        (stat, hashes): (&Stat, &Hashes),
        keep_going: &mut dyn FnMut() -> bool,
    ) -> FsResult<()> {
        if self.is_too_sparse(inode, stat)
            && self.outboards.kept(inode.id.0, stat.size, &hashes.blake3).is_none()
            && let Some(hash) = content::hash_data(file, stat.size, keep_going)?
        {
            self.outboards.keep_data_hash(inode.id.0, &hash);
        }
        Ok(())
    }

    /// Report a file with too many holes by its size. The hash of its data stays here, so that a restored copy can be recognised.
    fn settle_hollow(&self, inode: &Arc<Inode>, flag: &AtomicBool) -> FsResult<Outcome> {
        let file = inode.reader()?;
        let mut keep_going = || !flag.load(Ordering::Acquire) && !self.queue.is_stopping();
        let Some(hash) = content::hash_data(&file, file.metadata()?.len(), &mut keep_going)? else {
            return Ok(self.disturbed(flag));
        };
        self.outboards.keep_data_hash(inode.id.0, &hash);
        self.report_size(inode).map(Outcome::Done)
    }

    /// A file differs from its record, but no program has written it. Unless it needs a put for a new name or mode, it gets none.
    fn leave_unwritten(
        &self,
        inode: &Inode,
        flag: &AtomicBool,
        in_close: bool,
        is_suspect: &mut bool,
    ) -> FsResult<bool> {
        let mut writing = inode.writing.lock();
        let (Some(dirty), Some(row)) = (&writing.dirty, self.inode_row(inode.id)?) else { return Ok(false) };
        let stat = inode.stat()?;
        let has_new_name = inode.names().iter().any(|name| !row.links.contains(&at_of(name)));
        if dirty.accepted || has_new_name || row.mode != stat.mode || flag.load(Ordering::Acquire) {
            return Ok(false);
        }

        // A duplicate of the closed descriptor may still write without a request.
        if !(in_close && self.passes_through(inode)) {
            *is_suspect = !row.differs() || row.ctime_ns != stat.ctime_ns;
            self.end_without_put(inode, &mut writing, Vec::new());
        }
        Ok(true)
    }

    /// A member cannot be unpacked, so no program has written it. It stays in the archive as it is.
    fn settle_unreadable(&self, inode: &Arc<Inode>, error: FsError) -> FsResult<Outcome> {
        let _names = self.lock_names();
        let mut writing = inode.writing.lock();
        let rows = self.damage_rows(inode, &inode.stat()?)?;
        let is_accepted = writing.dirty.as_ref().is_some_and(|dirty| dirty.accepted);
        self.end_without_put(inode, &mut writing, rows);
        if is_accepted { Err(error) } else { Ok(Outcome::Done(None)) }
    }

    fn end_without_put(&self, inode: &Inode, writing: &mut Writing, rows: Vec<Row>) {
        self.note(rows, writing.dirty.take().map_or_else(Vec::new, |dirty| dirty.intents));
        writing.reports += 1;
        self.mark_clean(inode);
    }

    /// Request a lease, if leases are reliable there.
    pub(crate) fn ask_for_lease<'a>(&self, inode: &Inode, file: &'a File) -> FsResult<LeaseAnswer<'a>> {
        if self.leases.are_sound_for(inode) { ReadLease::ask(file) } else { Ok(LeaseAnswer::Unsupported) }
    }

    fn disturbed(&self, flag: &AtomicBool) -> Outcome {
        if flag.load(Ordering::Acquire) { Outcome::Writers } else { Outcome::Changed }
    }

    /// Hash a file, unless it was hashed while it was received. Returns `None` if it is stopped, or if the file has become
    /// shorter. Other changes are detected when the file is reported.
    fn hash(
        &self,
        inode: &Inode,
        file: &File,
        before: &Stat,
        keep_going: &mut dyn FnMut() -> bool,
    ) -> FsResult<Option<Pass>> {
        let received = inode.writing.lock().dirty.as_ref().and_then(|dirty| dirty.received);
        if let Some(received) = received.filter(|it| (it.size, it.ctime_ns) == (before.size, before.ctime_ns)) {
            return Ok(Some((received.hashes, Verdict::Expected, None)));
        }

        let comparison = self.comparison(inode, inode.edits().tracking.lock().baseline.clone());
        let hashing = match self.is_only_found(inode) && !self.stream.sink().has_room_for_found(file) {
            true => self.outboards.hashing_unkept(file, before.size)?,
            false => self.hashing_version(inode, file, before.size, KeptAs::RepairCopy)?,
        };
        let hashing = hashing.comparing(comparison.clone());
        let Some(hashed) = content::hash_by(hashing, file, before.size, keep_going)? else { return Ok(None) };
        if !hashed.is_opened
            && let Some(dirty) = &mut inode.writing.lock().dirty
        {
            dirty.accepted = false;
        }
        Ok(Some((hashed.hashes, comparison.verdict(&hashed, before), Some(hashed))))
    }

    /// Report the result under every name of the inode, if it is still valid.
    fn report(
        &self,
        inode: &Arc<Inode>,
        found: &mut Established,
        undisturbed: &dyn Fn() -> bool,
        flag: &AtomicBool,
    ) -> FsResult<Outcome> {
        let names = self.lock_names();
        self.report_locked(&names, inode, &mut inode.writing.lock(), found, (undisturbed, flag))
    }

    /// Report a file that was just received, under the lock under which it got its name. Returns `None` if a program is already
    /// writing it, or has written it.
    ///
    /// # Errors
    /// As [`Recorder::settle`].
    pub(crate) fn report_received(
        &self,
        names: &Namespace<'_>,
        inode: &Arc<Inode>,
        writing: &mut Writing,
        received: Received,
    ) -> FsResult<Option<u64>> {
        let began = Instant::now();
        let file = inode.open_granted(OFlags::RDONLY | OFlags::NONBLOCK)?;
        let lease = match self.ask_for_lease(inode, &file)? {
            LeaseAnswer::Granted(lease) => Some(lease),
            LeaseAnswer::Writers => return Ok(None),
            LeaseAnswer::Unsupported => None,
        };
        let stat = Stat::of_fd(&file)?;
        if (stat.size, stat.ctime_ns) != (received.size, received.ctime_ns) {
            return Ok(None);
        }
        let evidence = evidence(lease.as_ref());
        let mut found =
            Established { stat, hashes: received.hashes, verdict: Verdict::Expected, evidence, began, next: None };
        let undisturbed = || lease.as_ref().is_none_or(ReadLease::is_held);
        match self.report_locked(names, inode, writing, &mut found, (&undisturbed, &AtomicBool::new(false)))? {
            Outcome::Done(number) => Ok(number),
            Outcome::Writers | Outcome::Refused | Outcome::Changed => Ok(None),
        }
    }

    fn report_locked(
        &self,
        names: &Namespace<'_>,
        inode: &Arc<Inode>,
        writing: &mut Writing,
        found: &mut Established,
        (undisturbed, flag): (&dyn Fn() -> bool, &AtomicBool),
    ) -> FsResult<Outcome> {
        // Get the attributes under this lock, which a change of attributes also takes while the content is unreported.
        let Some(stat) = inode.stat_named()? else {
            // It was removed while it was hashed, and hashing has stored its inner hashes.
            self.outboards.forget(inode.id.0, found.stat.size);
            self.drop_content(inode, writing);
            return Ok(Outcome::Done(None));
        };
        if !undisturbed() {
            return Ok(self.disturbed(flag));
        }
        if !stat.same_times(&found.stat) {
            return Ok(Outcome::Changed);
        }
        self.apply_verdict(inode, writing, found.verdict);
        let Some(dirty) = &writing.dirty else {
            return Ok(Outcome::Done(None));
        };
        let content = Settled::Hashed { hashes: found.hashes, lease: found.evidence == Evidence::Lease };
        let number = self.report_content(names, inode, dirty, &stat, content, found.evidence)?;
        if number.is_none() {
            self.note_orphan(inode, dirty, &inode.edits().state.lock());
        }
        // A program that shares the descriptor may already be writing again. It adds to the content that was just reported.
        let cause = if dirty.cause == Cause::Foreign { Cause::Foreign } else { Cause::Mount };
        writing.dirty = found.next.take().map(|id| Box::new(Dirty::new(vec![id], cause, &stat)));
        writing.reports += 1;
        writing.last_hash = Some((Instant::now(), found.began.elapsed()));
        if writing.dirty.is_none() {
            self.mark_clean(inode);
        } else {
            self.mark_logged(inode, &mut inode.edits().state.lock(), self.stream.last());
        }
        Ok(Outcome::Done(number))
    }
}

/// If hashing the file takes longer than a clock step, wait until a new change would get a later time than the one in `stat`.
fn wait_until_changes_show(stat: &Stat) {
    /// Smaller files are hashed in a moment.
    const SMALL: u64 = 4 << 20;
    if stat.size > SMALL && !stat.shows_changes() {
        std::thread::sleep(Duration::from_millis(30));
    }
}

fn evidence(lease: Option<&ReadLease<'_>>) -> Evidence {
    if lease.is_some() { Evidence::Lease } else { Evidence::Stat }
}
