//! Handles a content that wizefs has found, and has not recorded.
//!
//! An edit becomes a foreign version at once. Damage is only noted, so the ledger, copies and backups keep the good content as the
//! present one. It becomes a version when its bytes are about to be changed or removed.
//!
//! A write or a removal waits until the ledger has the foreign version, unless the ledger refuses changes: a full disk must not
//! block a removal.

use super::examine::{Link, Purpose, Suspect};
use super::puts::Puts;
use super::{Namespace, Recorder};
use crate::actor::Actors;
use crate::change::{Cause, Evidence, Hashes, Mark, Op, Row};
use crate::content::Aside;
use crate::error::FsResult;
use crate::hashing::Hashed;
use crate::inode::Inode;
use crate::mark::{Notice, Provenance};
use crate::path::BucketPath;
use crate::stat::{Id, Kind, Stat};
use crate::table::{self, InodeRow, Settled};
use parking_lot::MutexGuard;
use std::collections::VecDeque;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

impl Recorder {
    /// The file has a content that is recorded under none of its names.
    pub(super) fn found(&self, mut suspect: Suspect<'_>, links: &[Link]) -> FsResult<()> {
        let Some(link) = links.first() else { return Ok(()) };
        if self.may_be_stray(link) {
            return Ok(());
        }
        if link.recorded.is_some() && self.put_if_vouched(&mut suspect, link)? {
            return Ok(());
        }

        let inode = suspect.inode;
        let (mark, is_wanted) = self.classify(&mut suspect, link)?;
        if (is_wanted || suspect.purpose.destroys()) && self.can_keep(&suspect, link)? {
            let hashed = self.hash_suspect(&suspect, true)?;
            if self.stream.sink().keeps(hashed.size, &hashed.hashes.blake3) {
                let mark = if self.is_known_damage(Some(&hashed))? { Mark::Damaged } else { mark };
                return self.put_found(&suspect, link, hashed, mark);
            }
        }

        // Even without a version, the put of moved damage protects its good content.
        let is_moved_damage = mark == Mark::Damaged && link.recorded.is_none() && !suspect.purpose.destroys();
        if is_moved_damage
            && !self.is_too_sparse(inode, &suspect.idle.stat)
            && self.make_way(&link.path, suspect.purpose)?
        {
            return self.put_found(&suspect, link, self.hash_suspect(&suspect, false)?, mark);
        }

        self.note_unkept(&suspect, link, mark)
    }

    /// Mark and report a content that gets no put.
    fn note_unkept(&self, suspect: &Suspect<'_>, link: &Link, mark: Mark) -> FsResult<()> {
        let inode = suspect.inode;
        if mark == Mark::Damaged {
            self.note_damaged_content(suspect)?;
        }

        self.if_unchanged(suspect, |names, writing| {
            // A file that was moved here keeps the row of its former name.
            let is_successor = |(id, row): &(Id, InodeRow)| {
                row.content != Settled::Symlink && (*id == inode.id || suspect.idle.row.is_none())
            };
            if mark == Mark::Damaged && link.recorded.as_ref().is_some_and(is_successor) {
                self.succeed_file(names, link, (inode, writing), &suspect.idle.stat, true)?;
            } else if mark == Mark::Damaged && (link.recorded.is_none() || self.is_adopted()) {
                self.stream.note(self.damage_rows(inode, &suspect.idle.stat)?);
            }
            if writing.dirty.is_some() {
                let mut tracking = inode.edits().tracking.lock();
                tracking.mark = tracking.mark.max(mark);
                tracking.is_known_to_differ = true;
                tracking.is_difference_frozen = false;
            }

            if mark == Mark::Foreign && suspect.purpose == Purpose::Write && self.snapshots.are_on() {
                inode.edits().tracking.lock().unkept_at = Some(link.path.clone());
            }

            let notice = match suspect.purpose {
                Purpose::Removal if self.snapshots.are_on() => Notice::Lost,
                Purpose::Removal | Purpose::Keep => return Ok(()),
                _ if link.recorded.is_none() => Notice::Foreign,
                _ => Notice::of(mark),
            };
            self.stream.note(vec![notice.row(&link.path)]);
            Ok(())
        })
    }

    /// Remember the hash of damage that gets no put, so that it is still damage after a copy has given it a new inode and time.
    fn note_damaged_content(&self, suspect: &Suspect<'_>) -> FsResult<()> {
        if let Some(hashed) = suspect.hashed.as_ref().filter(|hashed| hashed.size > 0) {
            let blake3 = &hashed.hashes.blake3;
            let provenance = self.next_provenance((hashed.size, blake3), Mark::Damaged, false)?;
            self.stream.note(vec![provenance.row(blake3)]);
        }
        Ok(())
    }

    /// A stray among encrypted files is not encrypted, so neither its name nor its bytes may be recorded.
    pub(super) fn may_be_stray(&self, link: &Link) -> bool {
        self.outboards.are_sealed() && link.recorded.is_none()
    }

    /// The rows which say that a file with these attributes lacks its recorded content. Its `writing` is locked.
    pub(crate) fn damage_rows(&self, inode: &Arc<Inode>, stat: &Stat) -> FsResult<Vec<Row>> {
        let row = self.inode_row(inode.id)?;
        let links = self.current_links(inode, row.as_ref())?;
        let mut rows: Vec<Row> = links.iter().map(|(_, path)| Notice::Damaged.row(path)).collect();

        if let Some(row) = row {
            let row = InodeRow { ctime_ns: stat.ctime_ns, ..row };
            rows.push(table::set(table::inode_key(inode.id), &row.differing(true))?);
        }
        Ok(rows)
    }

    /// The mark of a found content, and whether it becomes a version although nothing is about to destroy it.
    fn classify(&self, suspect: &mut Suspect<'_>, link: &Link) -> FsResult<(Mark, bool)> {
        let moved = self.mark_of_moved(suspect, link)?;
        if moved == Some(Mark::Damaged) {
            // Under a new name it takes the place of no good content, and only a put keeps its mark there.
            return Ok((Mark::Damaged, link.recorded.is_none()));
        }

        let stat = &suspect.idle.stat;
        let may_keep = suspect.purpose != Purpose::Compare;
        let Some((id, row)) = &link.recorded else { return Ok((Mark::Foreign, may_keep)) };
        // Nobody should edit the bucket's own folder, so a check calls each change there damage.
        let may_be_edited = self.is_adopted() || !(suspect.purpose.is_check() || self.outboards.are_sealed());
        let is_same_file = *id == suspect.inode.id;
        let is_edited = may_be_edited
            && !self.is_known_damage(suspect.hashed.as_ref())?
            && (moved.is_some() || self.looks_edited(suspect.inode, stat, (*id, row), &link.path)?);
        if is_edited && !(is_same_file && row.is_damaged()) {
            return Ok((Mark::Foreign, may_keep));
        }

        // It may have damage, but also the work of a program. Some of those keep the modification time.
        let is_resized = row.size != stat.size && (!is_same_file || row.ctime_ns != stat.ctime_ns);
        Ok((Mark::Damaged, may_keep && self.is_adopted() && (is_edited || is_resized)))
    }

    fn is_known_damage(&self, hashed: Option<&Hashed<Aside>>) -> FsResult<bool> {
        match hashed {
            Some(hashed) if hashed.size > 0 => Ok(self.provenance(&hashed.hashes.blake3)?.is_damaged),
            _ => Ok(false),
        }
    }

    /// If a file was moved behind the mount: whether it is damaged or only foreign, by what the table says under its former name.
    fn mark_of_moved(&self, suspect: &mut Suspect<'_>, link: &Link) -> FsResult<Option<Mark>> {
        let inode = suspect.inode;
        let is_moved = link.recorded.as_ref().is_none_or(|(id, _)| *id != inode.id);
        let Some(row) = suspect.idle.row.clone().filter(|_| is_moved) else { return Ok(None) };
        let (Some(hashes), Some((dir, name))) = (row.content.hashes(), row.links.first()) else { return Ok(None) };
        if self.has_content(suspect, row.size, &hashes.blake3)? {
            return Ok(Some(row.mark().max(Mark::Foreign)));
        }

        let former = self.recorded_folder(Id(*dir))?.unwrap_or_default().join(OsStr::from_bytes(name))?;
        let is_edited = !row.is_damaged() && self.looks_edited(inode, &suspect.idle.stat, (inode.id, &row), &former)?;
        Ok(Some(if is_edited { Mark::Foreign } else { Mark::Damaged }))
    }

    /// Whether a check would take a file that differs from its record for edited. It is not read.
    pub(crate) fn is_edit(&self, inode: &Arc<Inode>) -> FsResult<bool> {
        let Some(link) = self.links_to_examine(inode)?.into_iter().next() else { return Ok(false) };
        let Some((id, row)) = &link.recorded else { return Ok(!self.outboards.are_sealed()) };
        let own = self.inode_row(inode.id)?;
        if !self.is_adopted() || own.as_ref().is_some_and(InodeRow::is_damaged) {
            return Ok(false);
        }

        let is_moved = *id != inode.id && own.is_some();
        Ok(is_moved || self.looks_edited(inode, &inode.stat()?, (*id, row), &link.path)?)
    }

    /// An edit gives a file a modification time that wizefs has not seen, and a failing disk does not. In an archive, it gives the
    /// member a checksum that fits.
    fn looks_edited(
        &self,
        inode: &Inode,
        stat: &Stat,
        (id, row): (Id, &InodeRow),
        path: &BucketPath,
    ) -> FsResult<bool> {
        if let Some(behind) = self.behind.get().filter(|_| self.is_unfilled(inode)) {
            return Ok((behind.unpack)(inode).is_ok());
        }
        let is_untouched = id == inode.id && row.ctime_ns == stat.ctime_ns;
        Ok(!is_untouched && !self.has_seen_time(id, path, stat.mtime_ns)?)
    }

    /// Whether a put at this path is possible. A recorded file above it, or a folder there, is recorded as removed. Unless it stays
    /// as a version of an adopted folder, that happens only for bytes that would be lost.
    pub(super) fn make_way(&self, path: &BucketPath, purpose: Purpose) -> FsResult<bool> {
        if !self.can_take_snapshot() || self.stream.admit(false).is_err() {
            return Ok(false);
        }

        let names = self.lock_names();
        let mut above = BucketPath::ROOT;
        let mut folder = Id::ROOT;
        for name in path.components() {
            let Some(row) = self.name_row(folder, name)? else { break };
            above = above.join(name)?;
            if (row.kind == Kind::Directory) != (above == *path) {
                folder = Id(row.id);
                continue;
            }

            let gives_way = purpose.destroys() || (self.is_adopted() && self.stream.sink().keeps_replaced());
            if gives_way {
                let mut rows = vec![Provenance::FOUND.row(&Provenance::of_swap(above.as_bytes()))];
                self.unrecord(&names, (folder.0, name.as_bytes().to_vec()), &row, &mut rows)?;
                self.emit(&names, Cause::Foreign, Op::gone(row.kind == Kind::Directory, above), rows, Vec::new());
            }
            return Ok(gives_way);
        }
        Ok(true)
    }

    fn can_keep(&self, suspect: &Suspect<'_>, link: &Link) -> FsResult<bool> {
        Ok(!self.is_too_sparse(suspect.inode, &suspect.idle.stat)
            && self.stream.sink().has_room_for_found(&suspect.file)
            && self.make_way(&link.path, suspect.purpose)?)
    }

    /// If the file has the last content at its path that was not foreign, record that again.
    pub(super) fn put_if_vouched(&self, suspect: &mut Suspect<'_>, link: &Link) -> FsResult<bool> {
        self.stream.drain_for_client()?;
        let Some(vouched) = self.stream.sink().last_vouched(&link.path)? else { return Ok(false) };
        let Some(Hashes { blake3, .. }) = vouched.hashes else { return Ok(false) };

        let stat = &suspect.idle.stat;
        let mode = self.as_stated(self.inodes.id_of(stat), stat)?.mode;
        let is_back = vouched.mode == mode && self.has_content(suspect, vouched.size, &blake3)?;
        if !is_back || self.stream.admit(false).is_err() {
            return Ok(false);
        }
        let hashed = self.hash_suspect(suspect, true)?;
        if hashed.hashes.blake3 != blake3 {
            return Err(super::changed_meanwhile());
        }
        self.put_found(suspect, link, hashed, vouched.mark).map(|()| true)
    }

    fn put_found(&self, suspect: &Suspect<'_>, link: &Link, hashed: Hashed<Aside>, mark: Mark) -> FsResult<()> {
        let inode = suspect.inode;
        let stat = &suspect.idle.stat;
        let content = Settled::Hashed { hashes: hashed.hashes, lease: false };
        let _unreported = hashed.inner.unreported();
        let had_writes = self.has_foreign_writes(link.recorded.as_ref().map(|(_, row)| row))?;

        self.if_unchanged(suspect, |names, writing| {
            let links = self.current_links(inode, suspect.idle.row.as_ref())?;
            let row = InodeRow::of_file(stat, content, &links, 0).marked(mark);
            let has_writes = had_writes
                || writing.dirty.as_ref().is_some_and(|dirty| dirty.cause == Cause::Foreign)
                    && inode.edits().tracking.lock().has_writes;
            self.outboards.keep(inode.id.0, hashed);

            let puts = Puts {
                cause: Cause::Put,
                by: Actors::default(),
                evidence: Evidence::Stat,
                has_writes,
                is_news: !matches!(suspect.purpose, Purpose::Removal | Purpose::Keep),
                rows: self.displaced(link, inode)?,
                pending: None,
            };
            let number = self.emit_puts(names, (inode, stat), &links, &row, puts)?;
            self.note_found(names, inode.id, number);
            // A rescue returns to the last snapshot.
            self.snapshots.note_change(true);

            if let Some(dirty) = &mut writing.dirty {
                dirty.cause = if mark.is_foreign() { Cause::Foreign } else { Cause::Mount };
                dirty.mtime_before_ns = stat.mtime_ns;
                inode.edits().tracking.lock().close();
                self.begin_tracking(inode, Some(&row), mark)?;
            }
            Ok(())
        })
    }

    /// The rows of the inode that had a name before `inode`.
    pub(super) fn displaced(&self, link: &Link, inode: &Inode) -> FsResult<Vec<Row>> {
        let mut rows: Vec<Row> = Vec::new();
        if let Some((id, row)) = link.recorded.as_ref().filter(|(id, _)| *id != inode.id) {
            self.left_behind(&link.name.parent, &link.name.name, *id, &mut rows)?;
            if rows.iter().any(|row| row.value.is_none()) {
                self.outboards.forget(id.0, row.size);
                rows.extend(self.forget_time(*id)?);
            }
        }
        Ok(rows)
    }

    /// The change with this number is the put of a content that was found in this inode.
    pub(super) fn note_found(&self, _names: &Namespace<'_>, id: Id, number: u64) {
        self.undelivered_found().push_back((number, id));
    }

    /// The number of the last such put of an inode, unless the sink has it.
    pub(super) fn found_put_of(&self, id: Id) -> Option<u64> {
        let puts = self.undelivered_found();
        let (number, _) = puts.iter().rfind(|(_, found_in)| *found_in == id)?;
        Some(*number)
    }

    /// Call this before the bytes of an inode are destroyed. Any earlier use may have found them, and a kill must not lose that put.
    pub(super) fn wait_for_found(&self, id: Id) -> FsResult<()> {
        match self.found_put_of(id) {
            Some(number) => self.stream.wait(number),
            None => Ok(()),
        }
    }

    fn undelivered_found(&self) -> MutexGuard<'_, VecDeque<(u64, Id)>> {
        let mut puts = self.found_puts.lock();
        while let Some((number, _)) = puts.front() {
            // A new sink may have lower numbers.
            if self.stream.delivered() < *number && *number <= self.stream.last() {
                break;
            }
            puts.pop_front();
        }
        puts
    }
}
