//! Settling: when no program can write to a file any more, hash it and report the change.
//!
//! A worker takes a read lease on the backing file, which the kernel refuses while any writer or writable mapping exists. It
//! hashes the file under the lease, and reports under the namespace lock. A new writer sets the inode's flag, and the worker
//! stops within one chunk.

pub use crate::recorder::Queue;

use crate::change::{Cause, Content, Evidence, Hashes, Op};
use crate::content::{self, Unreported};
use crate::error::{FsError, FsResult};
use crate::inode::{Dirty, Inode, Name, Received, Writing};
use crate::lease::{LeaseAnswer, ReadLease};
use crate::meter;
use crate::path::BucketPath;
use crate::read_twice::END_BYTES;
use crate::recorder::{Namespace, Recorder, at_of};
use crate::stat::{Id, Kind, Stat};
use crate::stream::Pending;
use crate::table::{self, InodeRow, NameRow, Settled};
use crate::vfs::NODE;
use rustix::fs::OFlags;
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::fs::File;
use std::os::unix::ffi::OsStrExt;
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
pub enum Outcome {
    /// It was reported with this number, or there was nothing to report.
    Done(Option<u64>),
    /// A program is writing it. The next attempt starts when that ends.
    Writers,
    /// A program that wizefs does not know of has the file open for writing.
    Refused,
    /// The file changed while it was hashed. Try again.
    Changed,
}

/// The result of hashing a file.
struct Established {
    stat: Stat,
    hashes: Hashes,
    evidence: Evidence,
    began: Instant,
    /// Intent for writes that may follow unseen.
    next: Option<u64>,
}

impl Recorder {
    /// Process the queue until it stops. Runs at a lower priority than the programs in the mount.
    pub fn work(&self) {
        crate::stream::yield_to_programs();
        let mut pauses: BTreeMap<u64, Duration> = BTreeMap::new();
        while let Some((inode, since)) = self.queue.pop() {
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
    pub fn settle(&self, inode: &Arc<Inode>, in_close: bool) -> FsResult<Outcome> {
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
            writing.hashing = Some(flag.clone());
        }
        let outcome = self.settle_claimed(inode, &flag, in_close);
        let mut writing = inode.writing.lock();
        writing.hashing = None;
        writing.refused = matches!(outcome, Ok(Outcome::Refused) | Err(_));
        inode.note_refusal(writing.refused);
        let is_final = matches!(outcome, Ok(Outcome::Done(_))) && writing.dirty.is_none();
        let was_unseen = is_final && std::mem::take(&mut writing.moves_unseen);
        drop(writing);
        if was_unseen {
            self.attributes_changed(inode);
        }
        inode.hashed.notify_all();
        outcome
    }

    /// A closed descriptor is opened by the file's name, which a rename may be changing. So only a look under the lock proves a loss.
    fn stat_unless_gone(&self, inode: &Inode) -> FsResult<Option<Stat>> {
        if let Some(stat) = inode.stat_named()? {
            return Ok(Some(stat));
        }
        let _names = self.lock_names();
        inode.stat_named()
    }

    fn settle_claimed(&self, inode: &Arc<Inode>, flag: &AtomicBool, in_close: bool) -> FsResult<Outcome> {
        let Some(mut before) = self.stat_unless_gone(inode)? else {
            self.drop_content(inode, &mut inode.writing.lock());
            return Ok(Outcome::Done(None));
        };
        if let Some(behind) = self.behind.get() {
            (behind.complete)(inode)?;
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
        let hashed = match self.hash(inode, &file, &stat, &mut keep_going) {
            // If an encrypted file cannot be decrypted, only its size is known, and no program has written it so.
            Err(FsError::Damaged(why)) if is_undisturbed(lease.as_ref()) && Stat::of_fd(&file)?.same_times(&stat) => {
                tracing::warn!(ino = inode.ino.0, %why, "recorded as foreign, by its size");
                return self.report_damaged(inode).map(Outcome::Done);
            }
            Err(FsError::Damaged(_)) => None,
            hashed => hashed?,
        };
        let Some((hashes, _unreported)) = hashed else { return Ok(self.disturbed(flag)) };
        self.keep_end(inode, &file, &stat, &hashes)?;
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
        let mut found = Established { stat, hashes, evidence, began, next };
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

    fn report_damaged(&self, inode: &Arc<Inode>) -> FsResult<Option<u64>> {
        if let Some(dirty) = &mut inode.writing.lock().dirty {
            (dirty.cause, dirty.accepted) = (Cause::Foreign, false);
        }
        self.report_size(inode)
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
    ) -> FsResult<Option<(Hashes, Unreported)>> {
        let received = inode.writing.lock().dirty.as_ref().and_then(|dirty| dirty.received);
        if let Some(received) = received.filter(|it| (it.size, it.ctime_ns) == (before.size, before.ctime_ns)) {
            return Ok(Some((received.hashes, None)));
        }
        self.outboards.hash_to_report(inode.id.0, file, before.size, keep_going)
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
    pub fn report_received(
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
        let mut found = Established { stat, hashes: received.hashes, evidence, began, next: None };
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
        let Some(dirty) = &writing.dirty else {
            return Ok(Outcome::Done(None));
        };
        let content = Settled::Hashed { hashes: found.hashes, lease: found.evidence == Evidence::Lease };
        let number = self.report_content(names, inode, dirty, &stat, content, found.evidence)?;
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

    /// Emit a put for each name of the inode, unless the same content was reported before and nothing has been written since.
    pub(crate) fn report_content(
        &self,
        names: &Namespace<'_>,
        inode: &Arc<Inode>,
        dirty: &Dirty,
        stat: &Stat,
        content: Settled,
        evidence: Evidence,
    ) -> FsResult<Option<u64>> {
        self.report_pending(names, inode, dirty, stat, (content, evidence), None)
    }

    /// As [`Recorder::report_content`], for puts that may still wait for their hashes.
    pub(crate) fn report_pending(
        &self,
        names: &Namespace<'_>,
        inode: &Arc<Inode>,
        dirty: &Dirty,
        stat: &Stat,
        (content, evidence): (Settled, Evidence),
        pending: Option<Pending>,
    ) -> FsResult<Option<u64>> {
        let row = self.inode_row(inode.id)?;
        let links = self.current_links(inode, row.as_ref())?;
        let intents = dirty.intents.clone();
        if links.is_empty() {
            self.outboards.forget(inode.id.0, stat.size);
            self.note(Vec::new(), intents);
            return Ok(None);
        }
        let new = InodeRow {
            ctime_ns: stat.ctime_ns,
            size: stat.size,
            mode: stat.mode,
            content,
            links: links.iter().map(|(name, _)| at_of(name)).collect(),
            intent: intents.iter().copied().max().unwrap_or(0),
        };
        if let Some(old) = row.as_ref().filter(|old| !content::has_inner_hashes(new.size) && old.size != new.size) {
            self.outboards.forget(inode.id.0, old.size);
        }
        let is_foreign = dirty.cause == Cause::Foreign;
        let was_foreign = row.as_ref().is_some_and(InodeRow::is_foreign);
        let needs_put = dirty.mtime_before_ns == i64::MIN;
        let written = needs_put || (!dirty.times_set && stat.mtime_ns != dirty.mtime_before_ns);
        let same = !written && row.as_ref().is_some_and(|old| old.says_the_same(&new));
        // Only hashes can show that what was touched behind the mount is still the recorded content.
        let keeps_its_mark = is_foreign == was_foreign || (is_foreign && new.content.hashes().is_some());
        if same && keeps_its_mark && self.are_reported(inode, &links)? {
            self.note(vec![table::set(table::inode_key(inode.id), &new.marked(was_foreign))?], intents);
            return Ok(None);
        }
        let new = new.marked(is_foreign);
        let mut rows = vec![table::set(table::inode_key(inode.id), &new)?];
        let mut ops = Vec::with_capacity(links.len());
        for (name, path) in links {
            self.imply_dirs(&name.parent, &mut rows)?;
            let name_row = NameRow { id: inode.id.0, kind: Kind::File };
            rows.push(table::set(table::name_key(name.parent.id, &name.name), &name_row)?);
            let put = table::put(path, content_of(&new), stat, evidence);
            ops.push(if dirty.accepted { Op::Accept(put) } else { Op::Put(put) });
        }
        let number = self.emit_pending(names, self.actors_of(inode, dirty.cause), dirty.cause, ops, rows, pending);
        self.intents.end_after(number, intents);
        Ok(Some(number))
    }

    /// Whether the table has all these names for `inode`. The inode's row alone is not enough, because one of its names may now
    /// belong to another file.
    fn are_reported(&self, inode: &Inode, links: &[(Name, BucketPath)]) -> FsResult<bool> {
        for (name, _) in links {
            let row = self.name_row(name.parent.id, &name.name)?;
            if row.is_none_or(|row| row.id != inode.id.0) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// The current names of `inode` in the backing, with their paths. Checks the names known here and those in the table.
    ///
    /// # Errors
    /// The error of the sink or the backing.
    pub fn current_links(&self, inode: &Arc<Inode>, row: Option<&InodeRow>) -> FsResult<Vec<(Name, BucketPath)>> {
        let mut links = Vec::new();
        for name in inode.names() {
            if !name.holds(inode)? {
                inode.drop_name(name.parent.ino, &name.name);
            } else if let Some(path) = self.path_of(&name)? {
                links.push((name, path));
            }
        }
        for (dir, name) in row.map_or(&[][..], |row| &row.links) {
            let known = links.iter().any(|(link, _)| link.parent.id.0 == *dir && link.name.as_bytes() == name);
            if known {
                continue;
            }
            if let Some(parent) = self.dir_by_rows(Id(*dir))? {
                let name = Name { parent, name: std::ffi::OsStr::from_bytes(name).to_owned() };
                if name.holds(inode)?
                    && let Some(path) = self.path_of(&name)?
                {
                    links.push((name, path));
                }
            }
        }
        Ok(links)
    }

    /// The path of a name. `None` if its directory was moved behind the mount, or if it is too deep to be recorded. Such a file
    /// is foreign, and must not prevent the report of others.
    fn path_of(&self, name: &Name) -> FsResult<Option<BucketPath>> {
        let found = match self.recorded_path(&name.parent, &name.name) {
            Err(error) if error.errno() == Errno::STALE => None,
            found => found?,
        };
        if found.is_none() {
            tracing::warn!(name = %name.name.display(), "not recorded: moved behind the mount, or too deep");
        }
        Ok(found)
    }

    /// The directory with this id, found through the table if it is not in use. `None` if it does not exist.
    ///
    /// # Errors
    /// The error of the sink or the backing.
    pub fn dir_by_rows(&self, id: Id) -> FsResult<Option<Arc<Inode>>> {
        // Go up to the root through the reported names, and then open them from the top. There is no recursion, because the
        // directory may be thousands of levels deep.
        let (mut at, mut names) = (id, Vec::new());
        while at != Id::ROOT {
            let row = self.inode_row(at)?;
            let Some((parent, name)) = row.and_then(|row| row.links.into_iter().next()) else { return Ok(None) };
            names.push((at, name));
            at = Id(parent);
        }
        let mut dir = self.inodes.root().clone();
        for (id, name) in names.into_iter().rev() {
            match self.inodes.open_name(&dir, std::ffi::OsStr::from_bytes(&name)) {
                Ok((inode, _)) if inode.id == id => dir = inode,
                Ok(_) => return Ok(None),
                Err(error) if error.errno() == Errno::NOENT => return Ok(None),
                Err(error) => return Err(error),
            }
        }
        Ok(Some(dir))
    }

    /// Report the size of a file that stays open for writing. Its hash follows later.
    ///
    /// # Errors
    /// As [`Recorder::settle`].
    pub fn report_open(&self, inode: &Arc<Inode>) -> FsResult<()> {
        let names = self.lock_names();
        let mut writing = inode.writing.lock();
        let Some(dirty) = &mut writing.dirty else {
            return Ok(());
        };
        let first = !std::mem::replace(&mut dirty.reported_open, true);
        // A removed file has nothing to report.
        let Some(stat) = inode.stat_named()? else { return Ok(()) };
        let row = self.inode_row(inode.id)?;
        // If the file was overwritten in place, only its change time differs.
        let same = row.is_some_and(|row| row.content == Settled::Open && row.matches(&stat));
        if same && !first {
            return Ok(());
        }
        let as_reported = Dirty {
            intents: Vec::new(),
            cause: dirty.cause,
            mtime_before_ns: i64::MIN,
            times_set: false,
            since: dirty.since,
            reported_open: true,
            accepted: false,
            received: None,
        };
        self.mark_unlogged(inode, &mut inode.edits().state.lock());
        self.report_content(&names, inode, &as_reported, &stat, Settled::Open, Evidence::OpenWriters).map(drop)
    }
}

impl InodeRow {
    fn says_the_same(&self, new: &Self) -> bool {
        let content = match (&self.content, &new.content) {
            (Settled::Hashed { hashes: old, .. }, Settled::Hashed { hashes: new, .. }) => old == new,
            (old, new) => old == new,
        };
        let (mut before, mut after) = (self.links.clone(), new.links.clone());
        before.sort();
        after.sort();
        content && before == after && (self.size, self.mode) == (new.size, new.mode)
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

fn content_of(row: &InodeRow) -> Content {
    Content::File { size: row.size, hashes: row.content.hashes().copied() }
}
