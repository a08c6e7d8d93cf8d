//! Finds out what the files of an existing stage represent, from their attributes, when the bucket is opened.

use super::access::{self, Entered, open_dir};
use super::fill::{clear, is_as_recorded, is_other_member, set_mtime};
use super::numbers;
use super::partial_fill;
use super::partial_fill::Filling;
use super::stage::Stage;
use super::view::{Number, TOP};
use super::xattrs::{Apart, Dated, Hollow, Listed};
use crate::change::Row;
use crate::error::FsResult;
use crate::listing;
use crate::path::BucketPath;
use crate::recorder::Recorder;
use crate::stat::{Id, Kind, Stat};
use crate::table::{self, InodeRow, NameRow};
use rustix::fs::{AtFlags, Mode};
use std::collections::HashMap;
use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use wizefs_zip::archive::{MemberId, MemberInfo};

/// The name of a conflicting file begins with this much of its own, so that it is never too long.
const CONFLICT_CHARS: usize = 56;

/// An inode that replaced an older one in the stage.
struct Successor {
    id: Id,
    ctime_ns: i64,
    member: Option<MemberId>,
}

/// What has been found in a stage so far.
struct Repair<'a> {
    stage: &'a Stage,
    recorder: &'a Arc<Recorder>,
    by_member: HashMap<MemberId, Number>,
    /// By the old inode, which the table may still have.
    successors: HashMap<u64, Successor>,
    /// Filled directories, each with the old inode that the table may still have.
    filled: Vec<(Id, Id)>,
    /// Directories that must still be read, by their path in the stage.
    left: Vec<PathBuf>,
}

impl Stage {
    /// Read the stage, which is new or comes from an earlier session. Move the rows that a crash kept from moving.
    ///
    /// # Errors
    /// The stage cannot be read.
    pub(super) fn learn(&self, recorder: &Arc<Recorder>) -> FsResult<()> {
        let top = self.open_tree()?;
        if !self.is_left || Listed::of(&top)?.is_none() {
            Listed { anchor: (0, 0), was: Id::ROOT.0, whole: false }.set(&top)?;
            if let Some((mtime_ns, ctime_ns)) = self.numbers.top() {
                set_mtime(&top, mtime_ns)?;
                self.numbers.set_top(ctime_ns, Stat::of_fd(&top)?.ctime_ns);
            }
        }
        let by_member = {
            let view = self.view.lock();
            view.below(TOP).into_iter().filter_map(|number| Some((view.member(number)?, number))).collect()
        };
        let mut repair = Repair {
            stage: self,
            recorder,
            by_member,
            successors: HashMap::new(),
            filled: Vec::new(),
            left: vec![PathBuf::new()],
        };
        while let Some(path) = repair.left.pop() {
            // Open one directory after the other, because the whole path may be too long for the kernel.
            let mut fd = Entered::of(top.try_clone()?)?;
            for name in &path {
                fd = open_dir(&fd, name)?;
            }
            repair.directory(&fd, &path)?;
        }
        repair.move_rows()?;
        // On a full disk, the note cannot be written. An existing stage must be usable in any case.
        if self.is_left && !self.is_theirs { Ok(()) } else { self.note_left() }
    }

    /// Call this before the stage is removed. For a directory that was never filled, restore the old inode in the table, because
    /// the next stage finds the rows of its contents only by that one.
    ///
    /// # Errors
    /// The error of the sink.
    pub(super) fn leave_unread(&self) -> FsResult<()> {
        let recorder = self.recorder()?;
        let _names = recorder.lock_names();
        let unread: Vec<_> = self.inodes.lock().unread.iter().map(|(id, (_, was))| (*id, *was)).collect();
        let mut rows = Vec::new();
        for (id, was) in unread.into_iter().filter(|(id, was)| was != id && was.0 != 0) {
            let Some(row) = recorder.inode_row(id)? else { continue };
            for (dir, name) in &row.links {
                let key = table::name_key(Id(*dir), OsStr::from_bytes(name));
                rows.push(table::set(key, &NameRow { id: was.0, kind: Kind::Directory })?);
            }
            rows.push(table::set(table::inode_key(was), &row)?);
            rows.push(table::delete(table::inode_key(id)));
        }
        recorder.stream.note(rows);
        Ok(())
    }

    fn tie(&self, number: Number, id: Id) {
        let mut view = self.view.lock();
        if view.inode(number).is_none() || number == TOP {
            if let Ok(key) = numbers::key(&view, number)
                && number != TOP
            {
                // It is not known whether a program has changed the file since it was created.
                self.numbers.stands_for(id, key, 0, None);
            }
            view.set_inode(number, Some(id));
            self.inodes.lock().inodes.insert(id, number);
        }
    }
}

impl Repair<'_> {
    /// The node of the archive with the same path.
    fn at(&self, path: &Path) -> Option<Number> {
        let path = BucketPath::new(path.as_os_str().as_bytes()).ok()?;
        self.stage.view.lock().at(&path)
    }

    /// The directory of the archive that the one at `path` represents. If another program has changed the archive, the attributes
    /// may name a different member by now, so the path counts.
    fn stands_for(&self, path: &Path, listed: Option<Listed>) -> Option<Number> {
        let is_theirs = self.stage.is_theirs;
        let known = listed.filter(|_| !is_theirs).and_then(|listed| self.anchored(listed.anchor));
        let by_path = || self.at(path).filter(|&at| self.stage.view.lock().kind(at) == Kind::Directory);
        known.or_else(|| if is_theirs || listed.is_some_and(|listed| !listed.whole) { by_path() } else { None })
    }

    /// The directory of the archive that an anchor leads to. After a move, it may lead to another directory, or wrongly to the
    /// root.
    fn anchored(&self, (member, up): (u64, u32)) -> Option<Number> {
        let view = self.stage.view.lock();
        let member = *self.by_member.get(&MemberId(member))?;
        (0..up)
            .try_fold(member, |at, _| view.parent(at))
            .filter(|&at| up > 0 && at != TOP && view.kind(at) == Kind::Directory)
    }

    fn directory(&mut self, fd: &OwnedFd, path: &Path) -> FsResult<()> {
        let id = self.recorder.inodes.id_of(&Stat::of_fd(fd)?);
        let listed = Listed::of(fd)?;
        let number = if id == Id::ROOT { Some(TOP) } else { self.stands_for(path, listed) };
        if let Some(number) = number {
            self.stage.tie(number, id);
        }
        if let Some(listed) = listed.filter(|listed| !listed.whole) {
            // It can only contain files that we have created.
            clear(fd)?;
            if let Some(number) = number {
                self.stage.set_unread(id, number, Id(listed.was));
            }
            return Ok(());
        }
        if let Some(listed) = listed {
            self.filled.push((id, Id(listed.was)));
        }
        self.files(fd, path)?;
        match number {
            // Add what another program has added to the archive, because it was not removed here.
            Some(number) if self.stage.is_theirs => self.stage.add_theirs(self.recorder, fd, id, number),
            _ => {
                let members = Apart::of(fd)?.0.into_iter();
                let view = self.stage.view.lock();
                let named = members.filter_map(|id| Some((view.name(*self.by_member.get(&MemberId(id))?).into(), id)));
                self.stage.set_apart(id, named.collect());
                Ok(())
            }
        }
    }

    fn files(&mut self, fd: &OwnedFd, path: &Path) -> FsResult<()> {
        for mut name in listing::names(fd.try_clone()?)? {
            let stat = Stat::of_name(fd, &name)?;
            if stat.kind != Kind::File && self.has_their_member(&path.join(&name), stat.kind)? {
                name = self.give_way(fd, &name)?.unwrap_or(name);
            }
            match stat.kind {
                Kind::Directory => self.sub(fd, &name, &stat, path.join(&name))?,
                Kind::File => self.file(fd, &name, &stat, path)?,
                _ => {}
            }
        }
        Ok(())
    }

    fn sub(&mut self, dir: &OwnedFd, name: &OsStr, stat: &Stat, path: PathBuf) -> FsResult<()> {
        let fd = open_dir(dir, name)?;
        let id = self.recorder.inodes.id_of(stat);
        let listed = Listed::of(&fd)?;
        if listed.is_some_and(|listed| !listed.whole) && self.stands_for(&path, listed).is_none() {
            tracing::warn!(archive = %self.stage.archive.path().display(), ?path, "a directory is gone from the archive");
            clear(&fd)?;
            return Ok(rustix::fs::unlinkat(dir, name, AtFlags::REMOVEDIR)?);
        }
        self.left.push(path);
        if let Some(listed) = listed {
            self.successors.insert(listed.was, Successor { id, ctime_ns: stat.ctime_ns, member: None });
        }
        Ok(())
    }

    fn file(&mut self, dir: &OwnedFd, name: &OsStr, stat: &Stat, path: &Path) -> FsResult<()> {
        let (Some(hollow), dated) = self.notes(dir, name, stat)? else {
            let is_taken = self.has_their_member(&path.join(name), Kind::File)?;
            return if is_taken { self.give_way(dir, name).map(drop) } else { Ok(()) };
        };
        // Another program may have replaced or removed the member.
        let Some(info) = self.member(hollow, &path.join(name)) else {
            return Ok(rustix::fs::unlinkat(dir, name, AtFlags::empty())?);
        };
        let note = self.stage.note_of(stat.ino);
        let is_same = info.crc == hollow.crc;
        if dated.is_some() || note.exists() {
            let (file, is_opened_up) = access::to_change((dir, name, stat.mode))?;
            let file = File::from(file);
            let is_filled = self.finish(&file, is_same.then_some(&info), &note, dated);
            if is_opened_up {
                rustix::fs::fchmod(&file, Mode::from_raw_mode(stat.mode))?;
            }
            if is_filled? {
                return Ok(());
            }
        }
        let mut stat = Stat::of_name(dir, name)?;
        // The file must be reset if its member was replaced, or if its size is different. The size differs if it was written in
        // another boot and never synced, if it was truncated and the attribute was not updated, or if btrfs stored the name but
        // not yet the size.
        if info.id.0 != hollow.member || !is_same || stat.size != info.size {
            let (file, _) = access::to_change((dir, name, stat.mode))?;
            stat = self.stage.stand_for(&file, &info, hollow.was)?;
        }
        let id = self.recorder.inodes.id_of(&stat);
        if let Some(&number) = self.by_member.get(&info.id) {
            self.stage.tie(number, id);
        }
        self.stage.set_hollow((id, self.recorder.inodes.ino_of(&stat)), info.id);
        self.successors.insert(hollow.was, Successor { id, ctime_ns: stat.ctime_ns, member: Some(info.id) });
        Ok(())
    }

    /// Whether another program has put something at this path of the archive, which the next commit would replace by a staged entry
    /// of this kind.
    fn has_their_member(&self, path: &Path, staged: Kind) -> FsResult<bool> {
        let Some(number) = self.at(path).filter(|_| self.stage.is_theirs) else { return Ok(false) };
        let view = self.stage.view.lock();
        let kind = view.kind(number);
        let member = view.member(number).and_then(|member| self.stage.archive.member(member));
        drop(view);
        let Some(member) = member.filter(|_| kind == Kind::File) else { return Ok(kind != staged) };

        let mut hasher = blake3::Hasher::new();
        let read = self.stage.archive.read_whole(member.id, &mut |bytes| {
            hasher.update(bytes);
            Ok(())
        });
        // A damaged member is nobody's work.
        Ok(read.is_ok() && !self.recorder.stream.sink().had_content(&member.path, hasher.finalize().as_bytes())?)
    }

    /// Free the name of a staged entry for such a member. Unless it is a kept version, it gets another name, which this returns.
    fn give_way(&self, dir: &OwnedFd, name: &OsStr) -> FsResult<Option<OsString>> {
        let sink = self.recorder.stream.sink();
        let stat = Stat::of_name(dir, name)?;
        let row = self.recorder.inode_row(self.recorder.inodes.id_of(&stat))?.filter(|row| row.describes(&stat));
        let hashes = row.as_ref().and_then(|row| row.content.hashes());
        if sink.keeps_replaced() && hashes.is_some_and(|hashes| sink.keeps(stat.size, &hashes.blake3)) {
            rustix::fs::unlinkat(dir, name, AtFlags::empty())?;
            return Ok(None);
        }

        let mut other: String = name.to_string_lossy().chars().take(CONFLICT_CHARS).collect();
        other.push_str(&format!(".conflict-{:x}", stat.ino));
        tracing::warn!(archive = %self.stage.archive.path().display(), ?name, other, "another program has changed this path too");
        rustix::fs::renameat(dir, name, dir, &other)?;
        Ok(Some(other.into()))
    }

    /// What the file `name` in `dir` represents, if its content is still in the archive, and the time that it must get again.
    fn notes(&self, dir: &OwnedFd, name: &OsStr, stat: &Stat) -> FsResult<(Option<Hollow>, Option<Dated>)> {
        let notes = access::reading((dir, name, stat.mode), |fd| Ok((Hollow::of(fd)?, Dated::of(fd)?)))?;
        let after = Stat::of_name(dir, name)?;
        // Only we have changed it, to read the attribute.
        if after.ctime_ns != stat.ctime_ns {
            let id = self.recorder.inodes.id_of(stat);
            if let Some(row) = self.recorder.inode_row(id)?.filter(|row| row.matches(stat)) {
                let row = InodeRow { ctime_ns: after.ctime_ns, ..row };
                self.recorder.stream.note(vec![table::set(table::inode_key(id), &row)?]);
            }
        }
        Ok(notes)
    }

    /// The node was killed while a member arrived in `file`. If programs had written it, it gets the rest, and otherwise only its time.
    /// Returns whether it has its content.
    fn finish(&self, file: &File, member: Option<&MemberInfo>, note: &Path, dated: Option<Dated>) -> FsResult<bool> {
        let filling = member.map(|info| Filling::resume((info.id, info.size), file, note)).transpose()?.flatten();
        let Some(filling) = filling else {
            partial_fill::remove(note);
            dated.map_or(Ok(()), |dated| dated.restore(file))?;
            return Ok(false);
        };

        let archive = &self.stage.archive;
        let mut arrived: Option<[u8; 32]> = None;
        filling.end(archive, filling.copy(archive), |hash| arrived = hash)?;

        let id = self.recorder.inodes.id_of(&Stat::of_fd(file)?);
        if let Some(row) = self.recorder.inode_row(id)?.filter(|row| is_other_member(row, arrived)) {
            self.recorder.stream.note(vec![table::set(table::inode_key(id), &row.differing(true))?]);
        }
        Ok(true)
    }

    /// The member that the file at `path` represents, or else the member at the same path.
    fn member(&self, hollow: Hollow, path: &Path) -> Option<MemberInfo> {
        let id = MemberId(hollow.member);
        let known = self.stage.archive.member(id).filter(|info| info.crc == hollow.crc);
        // If another program has changed the archive, the position of a member may belong to a different one.
        let known = known.filter(|_| !self.stage.is_theirs || id.is_drawn());
        let by_path = || {
            let number = self.at(path)?;
            let member = self.stage.view.lock().member(number)?;
            self.stage.archive.member(member)
        };
        known.or_else(by_path).filter(|info| info.kind == Kind::File)
    }

    /// Move the rows that a crash kept from following their inodes.
    fn move_rows(&self) -> FsResult<()> {
        let stream = &self.recorder.stream;
        for &(dir, was) in &self.filled {
            let mut rows = Vec::new();
            for (name, row) in table::names_in(stream.sink(), was)? {
                let successor = self.successors.get(&row.id);
                if was == dir && successor.is_none() {
                    continue;
                }
                self.move_row((dir, was), &name, &row, successor, &mut rows)?;
            }
            stream.note(rows);
        }
        stream.drain()
    }

    fn move_row(
        &self,
        (dir, was): (Id, Id),
        name: &[u8],
        row: &NameRow,
        successor: Option<&Successor>,
        rows: &mut Vec<Row>,
    ) -> FsResult<()> {
        let id = successor.map_or(Id(row.id), |successor| successor.id);
        if let Some(mut inode) = self.recorder.inode_row(Id(row.id))? {
            inode.links = vec![(dir.0, name.to_vec())];
            if let Some(successor) = successor {
                let info = successor.member.and_then(|member| self.stage.archive.member(member));
                if is_as_recorded(&inode, info.as_ref()) {
                    inode.ctime_ns = successor.ctime_ns;
                }
                rows.push(table::delete(table::inode_key(Id(row.id))));
            }
            rows.push(table::set(table::inode_key(id), &inode)?);
        }
        let name = OsStr::from_bytes(name);
        if was != dir {
            rows.push(table::delete(table::name_key(was, name)));
        }
        rows.push(table::set(table::name_key(dir, name), &NameRow { id: id.0, kind: row.kind })?);
        Ok(())
    }
}
