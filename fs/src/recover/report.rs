//! Reports one difference: the change, and the rows of the table that follow from it.

use super::differences::{Appeared, Gone};
use super::replay::Replay;
use crate::actor::{Actor, Actors};
use crate::change::{Cause, Content, Evidence, Mark, Op, Row};
use crate::error::FsResult;
use crate::hashing::Verdict;
use crate::inode::Inode;
use crate::intent::{At, Intent};
use crate::path::BucketPath;
use crate::recorder::{at_of, if_short};
use crate::stat::{Id, Kind, Stat};
use crate::table::{self, InodeRow, NameRow, Settled};
use crate::vfs::NODE;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

impl Replay<'_> {
    /// Report a move; `occupant` is the inode that gets the old name in an exchange.
    pub(super) fn moved(&mut self, new: &Appeared, from: &At, occupant: Option<&Inode>) -> FsResult<()> {
        let Some(from_path) = self.path_by_rows(from)? else {
            return self.appeared(new);
        };
        let to = new.at();
        let to_path = self.place(new)?;
        let inode = &new.inode;
        let to_key = table::name_key(Id(to.0), OsStr::from_bytes(&to.1));
        let from_key = table::name_key(Id(from.0), OsStr::from_bytes(&from.1));
        let mut rows = vec![table::set(to_key, &NameRow { id: inode.id.0, kind: inode.kind })?];
        rows.extend(self.relinked(inode, from, &to)?);
        let op = match occupant {
            Some(other) => {
                rows.push(table::set(from_key, &NameRow { id: other.id.0, kind: other.kind })?);
                rows.extend(self.relinked(other, &to, from)?);
                Op::Exchange { a: from_path, b: to_path }
            }
            None => {
                rows.extend(self.displaced(&to, inode)?);
                rows.push(table::delete(from_key));
                Op::Rename { from: from_path, to: to_path }
            }
        };
        self.imply_dirs(new, &mut rows)?;
        self.emit(op, rows, self.claims.last_at(&to));
        self.arrived(new)
    }

    /// The move has been reported. Now check the content of a file, or the permission bits of a directory.
    pub(super) fn arrived(&mut self, new: &Appeared) -> FsResult<()> {
        let (inode, stat) = (&new.inode, &new.stat);
        match inode.kind {
            Kind::File => self.look_at(inode, Cause::Recovered, stat)?,
            Kind::Directory => self.new_mode(inode, self.place(new)?, stat)?,
            _ => {}
        }
        Ok(())
    }

    /// Report the permission bits of a reported directory, if they changed.
    pub(super) fn new_mode(&mut self, inode: &Inode, path: BucketPath, stat: &Stat) -> FsResult<()> {
        if let Some(mut row) = self.recorder.inode_row(inode.id)?
            && row.mode != stat.mode
        {
            row.mode = stat.mode;
            let rows = vec![table::set(table::inode_key(inode.id), &row)?];
            self.emit(Op::Mkdir { path, mode: stat.mode }, rows, self.claims.intents_of(inode.id.0, None).max());
        }
        Ok(())
    }

    /// The new row of an inode whose name was taken by a rename. A directory loses its row, while a file or symbolic link keeps
    /// its other names.
    fn displaced(&self, to: &At, inode: &Inode) -> FsResult<Option<Row>> {
        let row = self.recorder.name_row(Id(to.0), OsStr::from_bytes(&to.1))?;
        let Some(other) = row.filter(|row| row.id != inode.id.0) else { return Ok(None) };
        let key = table::inode_key(Id(other.id));
        let Some(mut row) = self.recorder.inode_row(Id(other.id))? else { return Ok(None) };
        row.links.retain(|link| link != to);
        let gone = other.kind == Kind::Directory || row.links.is_empty();
        Ok(Some(if gone { table::delete(key) } else { table::set(key, &row)? }))
    }

    pub(super) fn relinked(&self, inode: &Inode, from: &At, to: &At) -> FsResult<Option<Row>> {
        let Some(mut row) = self.recorder.inode_row(inode.id)? else {
            return Ok(None);
        };
        row.links.retain(|link| link != from && link != to);
        row.links.push(to.clone());
        Ok(Some(table::set(table::inode_key(inode.id), &row)?))
    }

    pub(super) fn appeared(&mut self, new: &Appeared) -> FsResult<()> {
        let path = self.place(new)?;
        let (inode, stat) = (&new.inode, &new.stat);
        match inode.kind {
            Kind::File => self.requeue(inode, Cause::Recovered, stat)?,
            Kind::Directory => {
                let mut rows = self.recorder.dir_rows(inode, &new.dir, &new.name, stat)?;
                self.imply_dirs(new, &mut rows)?;
                self.emit(Op::Mkdir { path, mode: stat.mode }, rows, self.claims.last_at(&new.at()));
            }
            Kind::Symlink => {
                let target = rustix::fs::readlinkat(&*inode.fd()?, "", Vec::new())?.into_bytes();
                let mut rows = self.recorder.rows_of(inode.id, &new.dir, &new.name, stat, Settled::Symlink)?;
                self.imply_dirs(new, &mut rows)?;
                let put = table::put(path, Content::Symlink { target }, stat, Evidence::Lease);
                self.emit(Op::Put(put), rows, self.claims.last_at(&new.at()));
            }
            _ => {}
        }
        Ok(())
    }

    pub(super) fn gone(&mut self, lost: Gone) -> FsResult<()> {
        let key = table::name_key(Id(lost.at.0), OsStr::from_bytes(&lost.at.1));
        let Some(path) = self.path_by_rows(&lost.at)? else {
            // Its directory was removed together with what replaced it.
            self.recorder.stream.note(vec![table::delete(key)]);
            return Ok(());
        };
        if !lost.ours {
            self.recovery.foreign += 1;
            return Ok(());
        }
        let mut rows = vec![table::delete(key)];
        if let Some(bytes) = self.recorder.stream.row(&table::inode_key(Id(lost.row.id)))? {
            let mut row: InodeRow = table::decode(&bytes)?;
            row.links.retain(|link| *link != lost.at);
            let key = table::inode_key(Id(lost.row.id));
            rows.push(if row.links.is_empty() { table::delete(key) } else { table::set(key, &row)? });
        }
        let op = Op::gone(lost.row.kind == Kind::Directory, path);
        self.emit(op, rows, self.claims.last_at(&lost.at));
        Ok(())
    }

    /// Queue the content of `inode` to be compared. This gets its own intent, because it may take longer than this recovery,
    /// which ends the other intents.
    pub(super) fn requeue(&mut self, inode: &Arc<Inode>, cause: Cause, stat: &Stat) -> FsResult<()> {
        self.recovery.recovered += 1;
        self.look_at(inode, cause, stat)
    }

    pub(super) fn look_at(&self, inode: &Arc<Inode>, cause: Cause, stat: &Stat) -> FsResult<()> {
        if self.recorder.may_be_their_member(inode) && self.recorder.is_in_place(inode)? {
            // No program in the mount has written it, so it is examined like any other member.
            return Ok(());
        }

        let row = self.updated_row(inode.id)?;
        // The stage of an archive is repaired before this, which changes its files.
        let is_too_late = self.recorder.behind.get().is_none() && self.claims.is_too_late(stat);
        let is_foreign = is_too_late
            || self.claims.is_foreign(inode.id.0)
            || self.claims.is_damaged(inode.id.0)
            || row.as_ref().is_some_and(InodeRow::is_foreign);
        let cause = if is_foreign { Cause::Foreign } else { cause };
        let id = self.recorder.note_write(inode, row.as_ref().map(InodeRow::left), cause == Cause::Foreign, NODE)?;
        let mut ids = vec![id];
        for name in inode.names().iter().skip(1) {
            let intent = Intent::Link { at: at_of(name), inode: inode.id.0 };
            ids.push(self.recorder.intents.note(intent, NODE.uid, NODE.pid)?);
        }
        let settled = row.as_ref().map_or(0, |row| row.last_intent());
        let at = inode.names().first().map(at_of);
        let by = self.users_of(self.claims.intents_of(inode.id.0, at.as_ref()).filter(|id| *id > settled));
        let mut writing = inode.writing.lock();
        self.track(inode, row.as_ref(), cause, stat)?;
        self.recorder.mark_dirty(inode, &mut writing, ids, cause, stat);
        self.recorder.note_closed_by_crash(inode);
        self.recorder.add_actors(inode, &by);
        drop(writing);
        self.recorder.queue.push(inode, true);
        Ok(())
    }

    /// Bring the row of a file up to date with its last put and its intents.
    fn updated_row(&self, id: Id) -> FsResult<Option<InodeRow>> {
        let Some(old) = self.recorder.inode_row(id)? else { return Ok(None) };
        let mut row = old.clone();

        // A file that was written again during its hash has that hash only in its put.
        if row.content == Settled::Open
            && let Some((_, entry)) = self.recorder.delivered_entry(id)?
            && let Some(hashes) = entry.hashes.filter(|_| entry.size == row.size)
        {
            let mark = row.mark().max(entry.mark);
            row = InodeRow { content: Settled::Hashed { hashes, lease: false }, ..row }.marked(mark);
        }

        if self.claims.was_emptied(id.0) {
            // Nothing of that content is left to compare.
            row = InodeRow { content: Settled::Open, ..row }.marked(Mark::None).differing(false);
        }

        if row != old {
            self.recorder.stream.note(vec![table::set(table::inode_key(id), &row)?]);
        }
        Ok(Some(row))
    }

    /// Give a file the baseline that its row and its intents describe.
    fn track(&self, inode: &Inode, row: Option<&InodeRow>, cause: Cause, stat: &Stat) -> FsResult<()> {
        let is_damaged = self.claims.is_damaged(inode.id.0) || row.is_some_and(InodeRow::differs);
        let mark = if cause == Cause::Foreign { Mark::Foreign } else { Mark::None };
        self.recorder.begin_tracking(inode, row, mark)?;

        let overwritten = self.claims.overwritten(inode.id.0, inode.names().first().map(at_of).as_ref());
        let mut tracking = inode.edits().tracking.lock();
        if is_damaged {
            tracking.is_known_to_differ = false;
            self.recorder.mark_unexpected(inode, &mut tracking, Verdict::Altered);
        }
        if !overwritten.is_empty() || row.is_none_or(|row| row.size != stat.size) {
            tracking.baseline.expect_unseen(None);
            tracking.has_writes = true;
        }

        // The old intents end with this recovery.
        for groups in overwritten.into_iter().chain(std::iter::once(0..0)) {
            tracking.baseline.forget(groups.clone());
            self.recorder.note_overwrite(inode, &mut tracking, groups);
        }
        Ok(())
    }

    /// An intent has the user of its process, and nothing else about it.
    fn users_of(&self, intents: impl IntoIterator<Item = u64>) -> Actors {
        let mut all = Actors::default();
        for uid in intents.into_iter().filter_map(|id| self.recorder.intents.user_of(id)) {
            all.add(&Actor::Process { uid, login: None, program: None }.into());
        }
        all
    }

    /// Report a change as the work of the user who has caused `intent`.
    pub(super) fn emit(&mut self, op: Op, rows: Vec<Row>, intent: Option<u64>) {
        self.recorder.emit_by(self.names, self.users_of(intent), Cause::Recovered, vec![op], rows, Vec::new());
        self.recovery.recovered += 1;
    }

    /// The path of `new`, using the place of its directory in the ledger.
    fn place(&self, new: &Appeared) -> FsResult<BucketPath> {
        match self.recorder.recorded_folder(new.dir.id)? {
            Some(dir) => Ok(dir.join(&new.name)?),
            None => self.recorder.path(&new.dir, &new.name),
        }
    }

    /// Add rows for the directories that `new` implies, if its directory is not in the ledger.
    fn imply_dirs(&self, new: &Appeared, rows: &mut Vec<Row>) -> FsResult<()> {
        match self.recorder.recorded_folder(new.dir.id)? {
            Some(_) => Ok(()),
            None => self.recorder.imply_dirs(&new.dir, rows),
        }
    }

    /// The path that a reported name now has in the ledger. `None` if it is not reported, or if its path is too long.
    pub(super) fn path_by_rows(&self, at: &At) -> FsResult<Option<BucketPath>> {
        let name = OsStr::from_bytes(&at.1);
        if self.recorder.name_row(Id(at.0), name)?.is_none() {
            return Ok(None);
        }
        let Some(dir) = self.recorder.recorded_folder(Id(at.0))? else { return Ok(None) };
        Ok(if_short(dir.join(name))?)
    }
}
