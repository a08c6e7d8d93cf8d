//! Rename, replace and exchange.

use super::LoopbackFs;
use super::names::{Place, open_place};
use crate::change::{Cause, Content, Evidence, Mark, Op, Row};
use crate::error::FsResult;
use crate::inode::{Inode, Writing};
use crate::intent::{At, Intent};
use crate::owner_access::changing;
use crate::path::{BucketPath, PathError};
use crate::recorder::{Loss, Namespace, Purpose, Secured};
use crate::stat::{Kind, Stat};
use crate::table::{self, InodeRow, NameRow, Settled};
use crate::vfs::{Caller, Ino, NODE};
use rustix::fs::RenameFlags;
use std::cell::Cell;
use std::ffi::OsStr;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// An inode in a rename, with its earlier attributes and its locked write state.
struct Side<'a> {
    inode: &'a Arc<Inode>,
    before: Stat,
    writing: &'a mut Writing,
}

/// A rename that was just done in the backing.
struct Renamed<'a> {
    names: &'a Namespace<'a>,
    from: Place<'a>,
    to: Place<'a>,
    /// `None` if a path is too long to be recorded.
    paths: (Option<BucketPath>, Option<BucketPath>),
    /// What is recorded instead of a rename, if it moves files to or from excluded paths.
    crossing: Option<Vec<(Cause, Op)>>,
    id: u64,
}

/// What is at a place, and its attributes.
type Opened = (Arc<Inode>, Stat);

/// Both ends of a rename, under the namespace lock.
struct Locked<'a> {
    names: Namespace<'a>,
    source: Opened,
    target: Option<Opened>,
    /// Of the target, if it is replaced.
    secured: Option<Secured>,
}

fn rename_in_backing(from: &Place<'_>, to: &Place<'_>, moved: &Inode, flags: RenameFlags) -> FsResult<()> {
    let rename = || Ok(rustix::fs::renameat_with(&*from.fd, from.name, &*to.fd, to.name, flags)?);
    let in_both = || changing(&from.fd, || changing(&to.fd, rename));
    // A directory that moves gets another entry for its parent.
    if moved.kind == Kind::Directory { changing(moved.fd()?, in_both) } else { in_both() }
}

impl LoopbackFs {
    /// Lock the names and open the source and the target of a rename. Both are examined first if anything has touched them.
    fn lock_both(&self, from: &Place<'_>, to: &Place<'_>, flags: RenameFlags) -> FsResult<Locked<'_>> {
        self.recorder.examine(&to.dir, Purpose::Use);
        if !flags.intersects(RenameFlags::EXCHANGE | RenameFlags::NOREPLACE) {
            // A source that stays foreign is read only once.
            let purpose = Cell::new(Some(Purpose::Use));
            let (names, source, doomed) =
                self.lock_losing(to, Loss::Name, || self.lock_leaving(from, purpose.take()))?;
            let target = doomed.as_ref().map(|(secured, stat)| (Arc::clone(&secured.inode), *stat));
            return Ok(Locked { names, source, target, secured: doomed.map(|(secured, _)| secured) });
        }

        let (names, source) = self.lock_leaving(from, Some(Purpose::Use))?;
        let Some((target, _)) = open_place(&self.recorder.inodes, to)? else {
            return Ok(Locked { names, source, target: None, secured: None });
        };
        drop(names);
        // An exchange repeats the puts of both files, with their marks.
        self.recorder.examine(&source.0, Purpose::Use);
        self.recorder.examine(&target, Purpose::Use);

        let (names, source) = self.lock_leaving(from, None)?;
        Ok(Locked { names, source, target: open_place(&self.recorder.inodes, to)?, secured: None })
    }

    fn paths_of(&self, from: &Place<'_>, to: &Place<'_>) -> FsResult<(Option<BucketPath>, Option<BucketPath>)> {
        Ok((self.recorder.recorded_path(&from.dir, from.name)?, self.recorder.recorded_path(&to.dir, to.name)?))
    }

    /// As [`Renamed::crossing`]. An exchange cannot be recorded so. It is refused as by a file system that has none.
    fn crossing(
        &self,
        paths: &(Option<BucketPath>, Option<BucketPath>),
        moved: &Stat,
        exchanges: bool,
    ) -> FsResult<Option<Vec<(Cause, Op)>>> {
        let (Some(from), Some(to)) = paths else { return Ok(None) };
        let crossing = self.recorder.changes_of_move((from, to), moved)?;
        if exchanges && (crossing.is_some() || self.recorder.changes_of_move((to, from), moved)?.is_some()) {
            return Err(rustix::io::Errno::INVAL.into());
        }
        Ok(crossing)
    }

    pub(super) fn rename_name(
        &self,
        from: (Ino, &OsStr),
        to: (Ino, &OsStr),
        flags: RenameFlags,
        who: Caller,
    ) -> FsResult<()> {
        self.recorder.stream.admit(false)?;
        let (from, to) = (self.place(from.0, from.1)?, self.place(to.0, to.1)?);
        let _limit = self.recorder.limit_removed();
        if self.recorder.exclusion().is_some()
            && let (Some(from), Some(to)) = self.paths_of(&from, &to)?
        {
            self.recorder.before_move(&from, &to)?;
        }
        let Locked { names, source: (inode, before), target, secured } = self.lock_both(&from, &to, flags)?;
        let paths = self.paths_of(&from, &to)?;
        let exchanges = flags.contains(RenameFlags::EXCHANGE);
        // The content of a directory could not be reported under such a path, and an exchange cannot be reported by half.
        if (paths.1.is_none() && (inode.kind == Kind::Directory || exchanges)) || (paths.0.is_none() && exchanges) {
            return Err(PathError::PathTooLong.into());
        }
        let crossing = self.crossing(&paths, &before, exchanges)?;
        let same = target.as_ref().is_some_and(|(target, _)| Arc::ptr_eq(target, &inode));
        // Hold these until the table is updated. Otherwise a new writer would see a change time that is newer than the one in the
        // table.
        let mut writing = inode.writing.lock();
        let mut target_writing = match &target {
            Some((target, _)) if !same => Some(target.writing.lock()),
            _ => None,
        };
        let mut target_noted = None;
        if let (true, Some((target, replaced)), Some(writing)) = (exchanges, &target, &mut target_writing) {
            self.recorder.keep_saves(&names, target, writing, replaced);
            target_noted = Some(self.recorder.note_if_changed(target, writing, replaced)?);
        }
        let noted = self.recorder.note_if_changed(&inode, &writing, &before)?;
        let intent = Intent::Rename { from: from.at(), to: to.at(), inode: inode.id.0 };
        let rename = || rename_in_backing(&from, &to, &inode, flags);
        let (id, ()) = self.with_intent(intent, who, || match (&secured, &target, &mut target_writing) {
            (Some(secured), Some((_, replaced)), Some(writing)) => {
                self.recorder.unlinking(&names, (secured, replaced, writing), (&to.dir, to.name), rename)
            }
            _ => rename(),
        })?;
        if same {
            // Both names belong to the same file, so the kernel keeps both.
            self.recorder.intents.end_now(&[id]);
            return Ok(());
        }
        self.recorder.moved(&names, paths.0.iter().chain(&paths.1));
        if let (Some(from), Some(to)) = &paths {
            self.recorder.inodes.moved(from, to, exchanges);
        }
        self.recorder.touch(&[from.key(), to.key()]);
        let done = Renamed { names: &names, from, to, paths, crossing, id };
        let moved = Side { inode: &inode, before, writing: &mut writing };
        let target = match (&target, &mut target_writing) {
            (Some((inode, before)), Some(writing)) => Some(Side { inode, before: *before, writing }),
            _ => None,
        };
        match target {
            Some(target) if exchanges => self.exchanged(&done, moved, target)?,
            target => self.renamed(&done, moved, target)?,
        }
        noted.end_with_report(&mut writing);
        if let (Some(noted), Some(writing)) = (target_noted, &mut target_writing) {
            noted.end_with_report(writing);
        }
        Ok(())
    }

    fn renamed(&self, done: &Renamed<'_>, moved: Side<'_>, target: Option<Side<'_>>) -> FsResult<()> {
        let Renamed { from, to, .. } = done;
        let source_row = self.recorder.name_row(from.dir.id, from.name)?;
        moved.inode.drop_name(from.dir.ino, from.name);
        moved.inode.add_name(&to.dir, to.name);
        let mut rows = Vec::new();
        if let Some(target) = target {
            target.inode.drop_name(to.dir.ino, to.name);
            if target.inode.kind == Kind::Directory {
                rows.push(table::delete(table::inode_key(target.inode.id)));
            } else {
                rows.extend(self.unlinked(target.inode, target.writing, to, &target.before)?);
            }
        }
        let is_known = source_row.as_ref().is_some_and(|row| row.id == moved.inode.id.0);
        let (true, (Some(from_path), Some(to_path))) = (is_known, done.paths.clone()) else {
            return self.renamed_unreported(done, moved, source_row, rows);
        };
        rows.push(table::delete(table::name_key(from.dir.id, from.name)));
        rows.extend(self.moved_rows(&moved, from, to)?);
        self.recorder.imply_dirs(&to.dir, &mut rows)?;
        // Unreported content will be reported under its new name, so the intent must last until then.
        let ends = match &mut moved.writing.dirty {
            Some(dirty) => {
                dirty.intents.push(done.id);
                vec![]
            }
            None => vec![done.id],
        };
        let Some(changes) = &done.crossing else {
            self.recorder.emit(done.names, Cause::Mount, Op::Rename { from: from_path, to: to_path }, rows, ends);
            return Ok(());
        };
        for of_one_cause in changes.chunk_by(|(one, _), (other, _)| one == other) {
            let ops = of_one_cause.iter().map(|(_, op)| op.clone()).collect();
            self.recorder.emit_all(done.names, of_one_cause[0].0, ops, std::mem::take(&mut rows), Vec::new());
        }
        self.recorder.note(Vec::new(), ends);
        Ok(())
    }

    /// Handle a rename of something that the ledger does not have, or whose new path is too long to be recorded. A put of its own
    /// replaces what was at the new name. The ledger may still have something at the old name (`source`), whose removal must be
    /// reported.
    fn renamed_unreported(
        &self,
        done: &Renamed<'_>,
        mut moved: Side<'_>,
        source: Option<NameRow>,
        mut rows: Vec<Row>,
    ) -> FsResult<()> {
        let Renamed { from, to, .. } = done;
        let (from_path, to_path) = done.paths.clone();
        let target_row = self.recorder.name_row(to.dir.id, to.name)?;
        let mut ops = Vec::new();
        if let Some(row) = source {
            rows.push(table::delete(table::name_key(from.dir.id, from.name)));
            ops.extend(from_path.map(|path| Op::gone(row.kind == Kind::Directory, path)));
            if row.id == moved.inode.id.0 {
                rows.extend(self.moved_row(&moved, from, to)?);
                // The next put in the directory reports the directory too.
                moved.inode.recorded.store(false, Ordering::Release);
            }
        }
        let put = match to_path.clone() {
            Some(path) => self.unreported(&mut moved, to, path, vec![done.id], &mut rows)?,
            None => None,
        };
        let cause = if put.is_some() { Cause::Foreign } else { Cause::Mount };
        ops.extend(put);
        // The report of the file will end its intents.
        let ends = if moved.inode.kind == Kind::File && to_path.is_some() { vec![] } else { vec![done.id] };
        // A directory created behind the mount, or a special file, is not recorded. But it may have replaced a recorded name.
        if (to_path.is_none() || !matches!(moved.inode.kind, Kind::File | Kind::Symlink))
            && let Some(row) = target_row
        {
            rows.push(table::delete(table::name_key(to.dir.id, to.name)));
            ops.extend(to_path.map(|path| Op::gone(row.kind == Kind::Directory, path)));
        }
        if ops.is_empty() {
            self.recorder.note(rows, ends);
        } else {
            self.recorder.emit_all(done.names, cause, ops, rows, ends);
        }
        Ok(())
    }

    /// Something that the ledger does not have was moved to `to`. The content of a file is queued to be hashed, and a symbolic
    /// link is put.
    fn unreported(
        &self,
        moved: &mut Side<'_>,
        to: &Place<'_>,
        path: BucketPath,
        intents: Vec<u64>,
        rows: &mut Vec<Row>,
    ) -> FsResult<Option<Op>> {
        let inode = moved.inode;
        if inode.kind == Kind::Symlink {
            let stat = to.stat()?;
            rows.extend(self.recorder.marked_rows_of(
                inode.id,
                (&to.dir, to.name),
                &stat,
                Settled::Symlink,
                Mark::Foreign,
            )?);
            self.recorder.imply_dirs(&to.dir, rows)?;
            let content = Content::Symlink { target: self.target(inode)? };
            return Ok(Some(Op::Put(table::put(path, content, &stat, Evidence::Lease))));
        }
        if inode.kind == Kind::File {
            let clean = moved.writing.dirty.is_none();
            let cause = if clean { Cause::Foreign } else { Cause::Mount };
            self.recorder.mark_dirty(inode, moved.writing, intents, cause, &moved.before);
            if clean {
                self.recorder.queue.push_locked(inode, moved.writing);
            }
        }
        Ok(None)
    }

    /// The rows that change when a reported name moves.
    fn moved_rows(&self, moved: &Side<'_>, from: &Place<'_>, to: &Place<'_>) -> FsResult<Vec<Row>> {
        let inode = moved.inode;
        let name_row = NameRow { id: inode.id.0, kind: inode.kind };
        let mut rows = vec![table::set(table::name_key(to.dir.id, to.name), &name_row)?];
        rows.extend(self.moved_row(moved, from, to)?);
        Ok(rows)
    }

    fn moved_row(&self, moved: &Side<'_>, from: &Place<'_>, to: &Place<'_>) -> FsResult<Option<Row>> {
        let Some(mut row) = self.recorder.inode_row(moved.inode.id)? else { return Ok(None) };
        row.moved(&moved.before, &to.stat()?, &from.at(), to.at());
        Ok(Some(table::set(table::inode_key(moved.inode.id), &row)?))
    }

    fn exchanged(&self, done: &Renamed<'_>, mut a: Side<'_>, mut b: Side<'_>) -> FsResult<()> {
        let Renamed { from, to, .. } = done;
        let a_known = self.recorder.name_row(from.dir.id, from.name)?.is_some();
        let b_known = self.recorder.name_row(to.dir.id, to.name)?.is_some();
        a.inode.drop_name(from.dir.ino, from.name);
        b.inode.drop_name(to.dir.ino, to.name);
        a.inode.add_name(&to.dir, to.name);
        b.inode.add_name(&from.dir, from.name);
        let mut rows = Vec::new();
        let (Some(a_path), Some(b_path)) = done.paths.clone() else {
            return Err(PathError::PathTooLong.into());
        };
        let mut ops = Vec::new();
        // If the ledger has only one of the two, that one is renamed and the other is reported for the first time.
        match (a_known, b_known) {
            (true, true) => {
                rows.extend(self.moved_rows(&a, from, to)?);
                rows.extend(self.moved_rows(&b, to, from)?);
                ops.push(Op::Exchange { a: a_path, b: b_path });
            }
            (true, false) => {
                rows.push(table::delete(table::name_key(from.dir.id, from.name)));
                rows.extend(self.moved_rows(&a, from, to)?);
                ops.push(Op::Rename { from: a_path.clone(), to: b_path });
                ops.extend(self.unreported(&mut b, from, a_path, vec![], &mut rows)?);
            }
            (false, true) => {
                rows.push(table::delete(table::name_key(to.dir.id, to.name)));
                rows.extend(self.moved_rows(&b, to, from)?);
                ops.push(Op::Rename { from: b_path.clone(), to: a_path });
                ops.extend(self.unreported(&mut a, to, b_path, vec![], &mut rows)?);
            }
            (false, false) => {
                ops.extend(self.unreported(&mut a, to, b_path, vec![], &mut rows)?);
                ops.extend(self.unreported(&mut b, from, a_path, vec![], &mut rows)?);
            }
        }
        let ends = if a.writing.dirty.is_none() && b.writing.dirty.is_none() { vec![done.id] } else { vec![] };
        if ops.is_empty() {
            self.recorder.note(rows, ends);
        } else {
            let has_foreign_link = ops.iter().any(|op| matches!(op, Op::Put(_)));
            let cause = if has_foreign_link { Cause::Foreign } else { Cause::Mount };
            self.recorder.emit_all(done.names, cause, ops, rows, ends);
        }
        // Unreported content will be reported under its new name, so the intent must last until then. Each side needs an intent
        // of its own, because the other may be reported or removed earlier.
        match (&mut a.writing.dirty, &mut b.writing.dirty) {
            (None, None) => {}
            (Some(dirty), None) | (None, Some(dirty)) => dirty.intents.push(done.id),
            (Some(dirty), Some(other)) => {
                dirty.intents.push(done.id);
                let second = Intent::Link { at: from.at(), inode: b.inode.id.0 };
                other.intents.push(self.recorder.intents.note(second, NODE.uid, NODE.pid)?);
            }
        }
        Ok(())
    }
}

impl InodeRow {
    /// Update the row after a rename, which changes the change time on most file systems.
    fn moved(&mut self, before: &Stat, after: &Stat, from: &At, to: At) {
        if self.matches(before) {
            self.ctime_ns = after.ctime_ns;
        }
        self.links.retain(|link| link != from && *link != to);
        self.links.push(to);
    }
}
