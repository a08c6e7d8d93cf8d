//! Compares a file with its record before it is used, if anything has touched it behind the mount.
//!
//! Only the content decides. The same content is recognised, whatever its inode and times are. Another one goes to `found`.
//!
//! A file is read if its times or its inode have changed. Reading every file at each `open` would stall databases, and would miss
//! what happens while it is open. The baseline covers that time: `edits` updates it with each change, and the pass that hashes
//! the file compares the two.

use super::{Namespace, Recorder, at_of};
use crate::baseline::are_sound;
use crate::content::KeptAs;
use crate::content::{Aside, MAX_HOLES, has_inner_hashes, hash_data};
use crate::error::{FsError, FsResult};
use crate::hashing::Hashed;
use crate::inode::{Inode, Name, Writing};
use crate::interrupt;
use crate::mark::Notice;
use crate::path::BucketPath;
use crate::stat::{Id, Kind, Stat, change_clock_ns};
use crate::table::{InodeRow, Settled};
use rustix::fs::OFlags;
use rustix::io::Errno;
use std::fs::File;
use std::sync::Arc;
use std::time::Duration;

/// After this time, a change gets a later time than the last one.
const TICK: Duration = Duration::from_millis(30);

/// Why a file is examined.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// Its bytes stay. An edit becomes a foreign version, and damage is only noted.
    Use,
    /// As `Use`, but the file is read whatever its times say.
    Check,
    /// As `Check`, but an edit stays unrecorded.
    Compare,
    /// A program is about to write it. Damage becomes a version too.
    Write,
    /// A program is about to remove, replace or empty it.
    Removal,
    /// A command is about to do that, and handles the bytes that cannot be kept.
    Keep,
}

impl Purpose {
    pub(super) fn destroys(self) -> bool {
        matches!(self, Purpose::Write | Purpose::Removal | Purpose::Keep)
    }

    pub(super) fn is_check(self) -> bool {
        matches!(self, Purpose::Check | Purpose::Compare)
    }
}

/// A file that programs have not written since its last put.
pub(crate) struct Idle {
    pub(crate) stat: Stat,
    pub(crate) row: Option<InodeRow>,
}

/// A name of a file, and the file that the table has under it.
pub(super) struct Link {
    pub(super) name: Name,
    pub(super) path: BucketPath,
    pub(super) recorded: Option<(Id, InodeRow)>,
}

/// A file that is being examined.
pub(super) struct Suspect<'a> {
    pub(super) inode: &'a Arc<Inode>,
    pub(super) purpose: Purpose,
    pub(super) idle: Idle,
    pub(super) file: File,
    pub(super) hashed: Option<Hashed<Aside>>,
}

impl Recorder {
    /// Call this before an operation on `inode`, without a lock of the recorder.
    pub(crate) fn examine(&self, inode: &Arc<Inode>, purpose: Purpose) {
        if let Err(error) = self.try_examine(inode, purpose) {
            // The operation must work on an unreadable file too. That stays foreign, and `verify` reports it.
            tracing::debug!(ino = inode.ino.0, %error, "cannot compare a file with its record");
        }
    }

    pub(crate) fn try_examine(&self, inode: &Arc<Inode>, purpose: Purpose) -> FsResult<()> {
        let compared = self.compare_with_record(inode, purpose);
        if purpose.destroys() {
            self.wait_for_found(inode.id)?;
        }
        compared
    }

    fn compare_with_record(&self, inode: &Arc<Inode>, purpose: Purpose) -> FsResult<()> {
        match inode.kind {
            Kind::File => {
                if self.needs_reading(inode, purpose)?.is_some() {
                    self.read_and_compare(inode, purpose)?;
                } else if purpose.destroys() {
                    self.save_if_disturbed(inode, Some(purpose))?;
                }
                if purpose == Purpose::Use { self.learn_mark(inode) } else { Ok(()) }
            }
            Kind::Symlink if !purpose.destroys() && self.is_in_place(inode)? => self.learn_mark(inode),
            _ if inode.id == Id::ROOT || self.is_in_place(inode)? => Ok(()),
            Kind::Directory if self.behind.get().is_none() => self.links_to_examine(inode).map(drop),
            Kind::Symlink if !self.is_excluded(inode) => self.keep_symlink(inode, purpose),
            _ => Ok(()),
        }
    }

    /// Whether a rename or removal needs no examination of an inode with these attributes. This makes no system call.
    pub(crate) fn is_untouched(&self, inode: &Inode, stat: &Stat) -> FsResult<bool> {
        if self.found_put_of(inode.id).is_some() {
            return Ok(false);
        }
        if inode.kind != Kind::File {
            return self.is_in_place(inode);
        }
        if inode.writing.lock().dirty.is_some() || self.is_unfilled(inode) {
            return Ok(false);
        }

        let Some(row) = self.inode_row(inode.id)? else { return Ok(false) };
        Ok(has_name_of(&row, inode) && row.matches(stat) && !row.differs() && !row.is_foreign())
    }

    /// Whether the table has an inode under one of its names.
    pub(crate) fn is_in_place(&self, inode: &Inode) -> FsResult<bool> {
        Ok(self.inode_row(inode.id)?.is_some_and(|row| has_name_of(&row, inode)))
    }

    /// `None` if the file has writes that its next hash compares.
    pub(crate) fn idle(&self, inode: &Inode, writing: &Writing) -> FsResult<Option<Idle>> {
        if let Some(dirty) = &writing.dirty {
            let state = inode.edits().state.lock();
            let is_written = state.is_unlogged || state.has_views() || state.has_unseen_writer;
            if is_written || dirty.accepted || self.is_unfilled(inode) {
                return Ok(None);
            }
        }

        let row = self.inode_row(inode.id)?;
        let lacks_hashes = writing.dirty.is_some() && row.as_ref().is_some_and(|row| row.content == Settled::Open);
        Ok(inode.stat_named()?.filter(|_| !lacks_hashes).map(|stat| Idle { stat, row }))
    }

    /// Call this before a write through an open handle, without a lock of the recorder.
    pub(super) fn examine_open(&self, inode: &Arc<Inode>) {
        let edits = inode.edits();
        if !edits.state.lock().is_unlogged {
            return self.examine(inode, Purpose::Write);
        }

        // An edit right after a write would not show in the time of the file.
        let written_ns = edits.tracking.lock().written_ns;
        if written_ns.is_some_and(|last| is_after(change_clock_ns(), last))
            && let Err(error) = self.save_if_disturbed(inode, None)
        {
            // The write reports the error.
            tracing::debug!(ino = inode.ino.0, %error, "cannot look for an outside edit");
        }
    }

    /// A file with unrecorded writes may also have been edited behind the mount. Then it is frozen like a save, whose hash judges it.
    /// With a `purpose`, so is one whose difference has been noticed before.
    fn save_if_disturbed(&self, inode: &Arc<Inode>, purpose: Option<Purpose>) -> FsResult<()> {
        let Some(edits) = inode.edits.get().filter(|_| self.snapshots.are_on()) else { return Ok(()) };
        let has_own_time = inode.writing.lock().dirty.as_ref().is_none_or(|dirty| dirty.times_set);
        let mut state = edits.state.lock();
        if !state.is_unlogged || state.active > 0 {
            return Ok(());
        }

        let tracking = edits.tracking.lock();
        let stat = inode.stat()?;
        let is_later = !has_own_time && tracking.written_ns.is_some_and(|last| is_after(stat.mtime_ns, last));
        let even_if_known = match purpose {
            None => false,
            // A database may truncate its file many times a second.
            Some(Purpose::Write) => !tracking.is_difference_frozen,
            Some(_) => true,
        };
        if (even_if_known && tracking.is_known_to_differ)
            || (tracking.baseline.sees_all_writes() && (is_later || !tracking.baseline.allows_size(stat.size)))
        {
            state.save_at = Some(std::time::Instant::now());
        }
        Ok(())
    }

    fn needs_reading(&self, inode: &Arc<Inode>, purpose: Purpose) -> FsResult<Option<Idle>> {
        let Some(idle) = self.idle(inode, &inode.writing.lock())? else { return Ok(None) };
        let Some(row) = idle.row.as_ref().filter(|_| !purpose.is_check()) else { return Ok(Some(idle)) };

        let is_needed = if !has_name_of(row, inode) {
            true
        } else if row.differs() {
            row.ctime_ns != idle.stat.ctime_ns || (purpose.destroys() && self.snapshots.are_on())
        } else if !row.matches(&idle.stat) || (purpose == Purpose::Use && self.has_good_content_again(inode, row)?) {
            true
        } else if self.is_unfilled(inode) {
            // The change time of a stage says nothing about the member.
            self.may_be_their_member(inode)
        } else {
            purpose == Purpose::Write && self.cannot_compare_groups(inode, row, &idle.stat)
        };
        Ok(is_needed.then_some(idle))
    }

    /// Whether a program has written the last good content over a foreign one.
    fn has_good_content_again(&self, inode: &Inode, row: &InodeRow) -> FsResult<bool> {
        let Some(hashes) = row.content.hashes().filter(|_| row.is_foreign()) else { return Ok(false) };
        let Some(path) = self.newest_path(inode)? else { return Ok(false) };
        let good = self.stream.sink().last_vouched(&path)?;
        let mode = self.as_stated(inode.id, &Stat { mode: row.mode, ..inode.stat()? })?.mode;
        Ok(good.is_some_and(|good| good.hashes == Some(*hashes) && good.mode == mode))
    }

    /// Whether a file lacks sound inner hashes before its first write, so that it must be read whole.
    fn cannot_compare_groups(&self, inode: &Inode, row: &InodeRow, stat: &Stat) -> bool {
        let Some(hashes) = row.content.hashes().filter(|_| has_inner_hashes(row.size)) else { return false };
        if inode.edits().tracking.lock().changes > 0 {
            return false;
        }

        let kept = self.outboards.kept(inode.id.0, row.size, &hashes.blake3);
        if kept.is_some_and(|kept| are_sound(&kept, row.size, &hashes.blake3)) {
            return false;
        }
        !self.is_too_sparse(inode, stat) || self.has_other_data(inode, stat)
    }

    /// Whether the data between the holes of a file differs from its stored hash.
    fn has_other_data(&self, inode: &Inode, stat: &Stat) -> bool {
        let Some(kept) = self.outboards.data_hash(inode.id.0) else { return false };
        let found = inode.reader().and_then(|file| hash_data(&file, stat.size, &mut || true));
        // After an error, the whole file is read, which reports it.
        !found.is_ok_and(|found| found == Some(kept))
    }

    /// Whether reading a file would make a program wait long for the hash of zeros.
    pub(crate) fn is_too_sparse(&self, inode: &Inode, stat: &Stat) -> bool {
        stat.holes() > MAX_HOLES && self.is_hollow(inode)
    }

    /// The names of `inode`. The folders above them are recognised first, because a backing that was copied has new inodes.
    pub(super) fn links_to_examine(&self, inode: &Arc<Inode>) -> FsResult<Vec<Link>> {
        let names = self.lock_names();
        let mut links: Vec<Link> = Vec::new();

        for (name, path) in self.current_links(inode, self.inode_row(inode.id)?.as_ref())? {
            let folder = if inode.kind == Kind::Directory { inode } else { &name.parent };
            self.recognize(&names, &self.dir_path(folder)?, None)?;
            links.push(self.link_at(name, path)?);
        }
        links.sort_by_key(|link| link.recorded.is_none());
        Ok(links)
    }

    pub(super) fn link_at(&self, name: Name, path: BucketPath) -> FsResult<Link> {
        let recorded = match self.name_row(name.parent.id, &name.name)? {
            Some(named) if named.kind != Kind::Directory => {
                self.inode_row(Id(named.id))?.map(|row| (Id(named.id), row))
            }
            _ => None,
        };
        Ok(Link { name, path, recorded })
    }

    fn read_and_compare(&self, inode: &Arc<Inode>, purpose: Purpose) -> FsResult<()> {
        // An encrypted file opens only if its record vouches for it.
        if !self.outboards.are_sealed() && self.is_excluded(inode) {
            return Ok(());
        }
        let _one_at_a_time = inode.edits().examining.lock();
        self.keep_replaced_by(inode)?;
        let links = self.links_to_examine(inode)?;
        let is_pointless = purpose == Purpose::Removal && !self.refresh_snapshots() && inode.stat()?.nlink == 1;
        if links.is_empty() || is_pointless {
            return Ok(());
        }

        // Opening may need a grant, which moves the change time.
        let file = self.open_to_examine(inode).inspect_err(|error| {
            if purpose == Purpose::Removal && self.snapshots.are_on() && error.errno() == Errno::ACCESS {
                self.stream.note(links.iter().map(|link| Notice::Lost.row(&link.path)).collect());
            }
        })?;
        let Some(idle) = self.needs_reading(inode, purpose)? else { return Ok(()) };
        if !idle.stat.shows_changes() && !idle.row.as_ref().is_some_and(|row| row.matches(&idle.stat)) {
            std::thread::sleep(TICK);
        }

        let mut suspect = Suspect { inode, purpose, idle, file, hashed: None };
        for link in &links {
            if self.has_recorded_content(&mut suspect, link)? {
                return self.recognize_suspect(suspect, link);
            }
        }
        self.found(suspect, &links)
    }

    pub(super) fn open_to_examine(&self, inode: &Arc<Inode>) -> FsResult<File> {
        if let Some(behind) = self.behind.get()
            && let Some(unpacked) = (behind.unpack)(inode)?
        {
            return Ok(unpacked);
        }
        self.open_granted(inode, || inode.open(OFlags::RDONLY | OFlags::NONBLOCK))
    }

    fn has_recorded_content(&self, suspect: &mut Suspect<'_>, link: &Link) -> FsResult<bool> {
        let Some((id, row)) = &link.recorded else { return Ok(false) };
        match (&row.content, self.outboards.data_hash(id.0)) {
            // While an encrypted bucket was a locked copy, the second hash was another one.
            (Settled::Hashed { hashes, .. }, _) => self.has_content(suspect, row.size, &hashes.blake3),
            (Settled::Open, Some(kept)) => {
                Ok(hash_data(&suspect.file, suspect.idle.stat.size, &mut || true)? == Some(kept))
            }
            (Settled::Open, None) => Ok(*id == suspect.inode.id && row.matches(&suspect.idle.stat)),
            _ => Ok(false),
        }
    }

    pub(super) fn has_content(&self, suspect: &mut Suspect<'_>, size: u64, blake3: &[u8; 32]) -> FsResult<bool> {
        if suspect.idle.stat.size == size && suspect.hashed.is_none() {
            suspect.hashed = Some(self.hash_suspect(suspect, false)?);
        }
        Ok(suspect.hashed.as_ref().is_some_and(|hashed| hashed.hashes.blake3 == *blake3))
    }

    /// With `keeps`, the content goes into the packs.
    pub(super) fn hash_suspect(&self, suspect: &Suspect<'_>, keeps: bool) -> FsResult<Hashed<Aside>> {
        let size = suspect.idle.stat.size;
        let hashing = match keeps {
            true => self.outboards.hashing_for(&suspect.file, size, KeptAs::Version)?,
            false => self.outboards.hashing_unkept(&suspect.file, size)?,
        };

        let mut keep_going = || !interrupt::must_stop() && !self.queue.is_stopping();
        match crate::content::hash_by(hashing, &suspect.file, size, &mut keep_going)? {
            Some(hashed) => Ok(hashed),
            None if keep_going() => Err(super::changed_meanwhile()),
            None => Err(FsError::Interrupted),
        }
    }

    /// Call `act` with the locks of a report, unless the file has changed while it was read.
    pub(super) fn if_unchanged<T>(
        &self,
        suspect: &Suspect<'_>,
        act: impl FnOnce(&Namespace<'_>, &mut Writing) -> FsResult<T>,
    ) -> FsResult<T> {
        let names = self.lock_names();
        let mut writing = suspect.inode.writing.lock();
        match self.idle(suspect.inode, &writing)? {
            Some(now) if now.stat.same_times(&suspect.idle.stat) => act(&names, &mut writing),
            _ => Err(super::changed_meanwhile()),
        }
    }

    fn recognize_suspect(&self, mut suspect: Suspect<'_>, link: &Link) -> FsResult<()> {
        let is_foreign = link.recorded.as_ref().is_some_and(|(_, row)| row.is_foreign());
        if is_foreign && self.put_if_vouched(&mut suspect, link)? {
            return Ok(());
        }

        let hashed = suspect.hashed.take();
        self.if_unchanged(&suspect, |names, writing| {
            self.succeed_file(names, link, (suspect.inode, writing), &suspect.idle.stat, false)?;
            if let Some(hashed) = hashed {
                self.outboards.keep(suspect.inode.id.0, hashed);
            }
            Ok(())
        })
    }
}

fn is_after(time_ns: i64, earlier_ns: i64) -> bool {
    time_ns > earlier_ns + TICK.as_nanos() as i64
}

fn has_name_of(row: &InodeRow, inode: &Inode) -> bool {
    inode.names().iter().any(|name| row.links.contains(&at_of(name)))
}
