//! Fills the stage: a directory with files that represent its members, and a hollow file with its content.
//!
//! The bucket's table knows a member by the inode of an earlier stage, so its rows move to the new inode. Nothing is reported,
//! because nothing has changed.

use super::access::Entered;
use super::numbers;
use super::partial_fill::Filling;
use super::stage::{HollowFile, Stage};
use super::view::Number;
use super::xattrs::{Hollow, Listed};
use crate::change::Row;
use crate::error::{FsError, FsResult};
use crate::hashing::Verdict;
use crate::inode::Inode;
use crate::intent::Intent;
use crate::lease::through_procfs;
use crate::listing;
use crate::recorder::{Purpose, Recorder, at_of};
use crate::stat::{Id, Kind, Stat};
use crate::table::{self, InodeRow, NameRow, Settled};
use crate::vfs::NODE;
use parking_lot::RwLockWriteGuard;
use rustix::fs::{AtFlags, Gid, Mode, OFlags, Timespec, Timestamps, UTIME_OMIT, Uid};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::fs::File;
use std::io::{Seek, SeekFrom, Write};
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use wizefs_zip::archive::{MemberId, MemberInfo};

/// Longest target of a symbolic link on Linux.
const TARGET_MAX: u64 = 4095;
/// Number of rows that are sent to the stream at once.
const ROWS_MAX: usize = 4096;

/// A change time that no file has. It shows that the content differs from the table, even if everything else is equal.
const NEVER: i64 = i64::MIN;

/// A child of a directory that is being filled.
struct Child {
    number: Number,
    /// Identifies it across sessions.
    key: u64,
    name: Box<[u8]>,
    kind: Kind,
    info: Option<MemberInfo>,
    anchor: Option<(MemberId, u32)>,
}

impl Stage {
    /// Fill the directory `dir` if that has not been done.
    ///
    /// # Errors
    /// Files cannot be created in the stage, or the archive cannot be read.
    pub(super) fn look_into(&self, dir: &Arc<Inode>) -> FsResult<()> {
        if dir.kind != Kind::Directory || !self.is_unread(dir.id) {
            return Ok(());
        }
        let _one_at_a_time = self.filling.lock();
        let Some((number, was)) = self.inodes.lock().unread.get(&dir.id).copied() else { return Ok(()) };
        let before = dir.stat()?;
        let fd = Entered::of(dir.open_granted(OFlags::RDONLY | OFlags::DIRECTORY)?.into())?;
        match self.fill_directory(&fd, dir.id, (number, was)) {
            Err(error) if error.is_full() && self.reserve.give_up() => self.fill_directory(&fd, dir.id, (number, was)),
            done => done,
        }?;
        set_mtime(&fd, before.mtime_ns)?;
        drop(fd);

        self.numbers.follow(dir.id, before.ctime_ns, dir.stat()?.ctime_ns);
        self.set_read(dir.id);
        Ok(())
    }

    fn fill_directory(&self, fd: &OwnedFd, dir: Id, (number, was): (Number, Id)) -> FsResult<()> {
        // Remove the rest of a failed attempt.
        clear(fd)?;
        let mut rows = Vec::new();
        for child in self.children(number)? {
            self.make(self.recorder()?, fd, (dir, was), &child, &mut rows)?;
            if rows.len() >= ROWS_MAX {
                self.recorder()?.stream.note(std::mem::take(&mut rows));
            }
        }
        self.keep_missing((dir, was), Some(fd), &mut rows)?;
        let stream = &self.recorder()?.stream;
        stream.note(rows);
        // Wait until the rows have moved, before anything else happens to the files. A full disk must not prevent reading: after
        // a crash, the rows are then moved again.
        if let Err(error) = stream.drain() {
            tracing::debug!(%error, "the rows of a directory have not moved yet");
        }
        let listed = Listed::of(fd)?;
        Listed { anchor: listed.map_or((0, 0), |l| l.anchor), was: was.0, whole: true }.set(fd)
    }

    /// Move the rows of names that the archive no longer contains to the new inode of the directory, so that they are found
    /// missing there.
    fn keep_missing(&self, (dir, was): (Id, Id), fd: Option<&OwnedFd>, rows: &mut Vec<Row>) -> FsResult<()> {
        if was == dir {
            return Ok(());
        }
        let recorder = self.recorder()?;
        for (name, row) in table::names_in(recorder.stream.sink(), was)? {
            let there = fd.map_or(Ok(None), |fd| Stat::of_name_opt(fd, OsStr::from_bytes(&name)))?;
            if there.is_none() {
                recorder.rehomed((was, dir), &name, &row, rows)?;
            }
        }
        Ok(())
    }

    fn children(&self, number: Number) -> FsResult<Vec<Child>> {
        let view = self.view.lock();
        let child = |&number: &Number| {
            Ok(Child {
                number,
                key: numbers::key(&view, number)?,
                name: view.name(number).into(),
                kind: view.kind(number),
                info: view.member(number).and_then(|member| self.archive.member(member)),
                anchor: if view.kind(number) == Kind::Directory { view.anchor(number) } else { None },
            })
        };
        view.children(number).iter().map(child).collect()
    }

    /// Create the file that represents a member, and move its rows. `dir` is the inode of the directory, and `was` the one that
    /// the table has for it.
    fn make(
        &self,
        recorder: &Recorder,
        fd: &OwnedFd,
        (dir, was): (Id, Id),
        child: &Child,
        rows: &mut Vec<Row>,
    ) -> FsResult<()> {
        let name = OsStr::from_bytes(&child.name);
        let known = match recorder.name_row(was, name)? {
            Some(row) => Some(row),
            None => recorder.name_row(dir, name)?,
        };
        let known = known.filter(|row| row.kind == child.kind);
        let known_as = known.as_ref().map_or(0, |row| row.id);
        let mut is_broken_link = false;
        let made = match child.kind {
            Kind::Directory => self.make_directory(fd, name, child, known_as),
            Kind::Symlink => self.make_symlink(fd, name, child, known.is_some().then_some(&mut is_broken_link)),
            _ => self.make_hollow(fd, name, child, known_as),
        };
        let stat = match (made, &child.info) {
            (Err(error), Some(info)) => return self.leave_apart((fd, dir), name, info, error),
            (made, _) => made?,
        };
        let id = recorder.inodes.id_of(&stat);
        self.numbers.stands_for(id, child.key, stat.mtime_ns, Some(stat.ctime_ns));
        self.view.lock().set_inode(child.number, Some(id));
        self.inodes.lock().inodes.insert(id, child.number);
        match (child.kind, &child.info) {
            (Kind::Directory, _) if child.anchor.is_some() => self.set_unread(id, child.number, Id(known_as)),
            (Kind::File, Some(info)) => self.set_hollow((id, recorder.inodes.ino_of(&stat)), info.id),
            _ => {}
        }
        let Some(known) = known else { return Ok(()) };
        if child.kind == Kind::Directory && child.anchor.is_none() {
            self.keep_missing((id, Id(known.id)), None, rows)?;
        }
        if let Some(mut row) = recorder.inode_row(Id(known.id))? {
            row.ctime_ns = if is_as_recorded(&row, child.info.as_ref()) { stat.ctime_ns } else { NEVER };
            row.links = vec![(dir.0, child.name.to_vec())];
            if child.kind == Kind::Symlink {
                row = row.differing(is_broken_link);
            }
            rows.push(table::set(table::inode_key(id), &row)?);
            rows.push(table::delete(table::inode_key(Id(known.id))));
            recorder.outboards.moved(known.id, id.0);
        }
        if was != dir {
            rows.push(table::delete(table::name_key(was, name)));
        }
        rows.push(table::set(table::name_key(dir, name), &NameRow { id: id.0, kind: child.kind })?);
        Ok(())
    }

    /// Create the files that represent members of `number` and are missing in the stage. The directory `fd` was already filled.
    ///
    /// # Errors
    /// As [`Stage::look_into`].
    pub(super) fn add_theirs(&self, recorder: &Recorder, fd: &OwnedFd, dir: Id, number: Number) -> FsResult<()> {
        let mut rows = Vec::new();
        for child in self.children(number)? {
            if Stat::of_name_opt(fd, OsStr::from_bytes(&child.name))?.is_none() {
                self.make(recorder, fd, (dir, dir), &child, &mut rows)?;
            }
        }
        recorder.stream.note(rows);
        Ok(())
    }

    /// Let the hollow file `fd` represent `info` from now on.
    pub(super) fn stand_for(&self, fd: &OwnedFd, info: &MemberInfo, was: u64) -> FsResult<Stat> {
        Hollow { member: info.id.0, crc: info.crc, was }.set(fd)?;
        rustix::fs::ftruncate(fd, info.size)?;
        rustix::fs::fchmod(fd, Mode::from_raw_mode(info.mode & 0o7777))?;
        set_mtime(fd, info.mtime_ns)?;
        Stat::of_fd(fd)
    }

    fn make_directory(&self, dir: &OwnedFd, name: &OsStr, child: &Child, known_as: u64) -> FsResult<Stat> {
        rustix::fs::mkdirat(dir, name, Mode::RWXU)?;
        let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        let fd = rustix::fs::openat(dir, name, flags, Mode::empty())?;
        let anchor = child.anchor.map_or((0, 0), |(member, up)| (member.0, up));
        Listed { anchor, was: known_as, whole: child.anchor.is_none() }.set(&fd)?;
        self.own(&fd)?;
        let mode = child.info.as_ref().map_or(0o755, |info| info.mode);
        rustix::fs::fchmod(&fd, Mode::from_raw_mode(mode & 0o7777))?;
        // A directory without a member gets the time of a member in it, because that is the same in every session.
        let inside = || self.archive.member(child.anchor?.0);
        if let Some(info) = child.info.clone().or_else(inside) {
            set_mtime(&fd, info.mtime_ns)?;
        }
        Stat::of_fd(&fd)
    }

    /// With `is_broken`, a damaged link points to itself. Then nothing follows it, and it can be repaired or removed.
    fn make_symlink(&self, dir: &OwnedFd, name: &OsStr, child: &Child, is_broken: Option<&mut bool>) -> FsResult<Stat> {
        let info = child.info.as_ref().ok_or(Errno::IO)?;
        let target = match (self.target(info), is_broken) {
            (Err(error), Some(is_broken)) if error.errno() == Errno::IO => {
                *is_broken = true;
                name.as_bytes().to_vec()
            }
            (target, _) => target?,
        };
        rustix::fs::symlinkat(OsStr::from_bytes(&target), dir, name)?;
        if rustix::process::geteuid().is_root() {
            let (uid, gid) = (Uid::from_raw(self.owner.0), Gid::from_raw(self.owner.1));
            rustix::fs::chownat(dir, name, Some(uid), Some(gid), AtFlags::SYMLINK_NOFOLLOW)?;
        }
        rustix::fs::utimensat(dir, name, &times(info.mtime_ns), AtFlags::SYMLINK_NOFOLLOW)?;
        Stat::of_name(dir, name)
    }

    /// The target of a symbolic link in the archive.
    pub(super) fn target(&self, info: &MemberInfo) -> FsResult<Vec<u8>> {
        if info.size > TARGET_MAX {
            return Err(FsError::os("target of a symbolic link", Errno::NAMETOOLONG));
        }
        let mut target = Vec::new();
        self.archive.read_whole(info.id, &mut |bytes| {
            target.extend_from_slice(bytes);
            Ok(())
        })?;
        if target.is_empty() || target.contains(&0) {
            return Err(FsError::os("target of a symbolic link", Errno::IO));
        }
        Ok(target)
    }

    fn make_hollow(&self, dir: &OwnedFd, name: &OsStr, child: &Child, known_as: u64) -> FsResult<Stat> {
        let info = child.info.as_ref().ok_or(Errno::IO)?;
        let flags = OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        let fd = rustix::fs::openat(dir, name, flags, Mode::RUSR | Mode::WUSR)?;
        // Write the attribute before the size. Otherwise a file with a size but no content would be read as zeros.
        Hollow { member: info.id.0, crc: info.crc, was: known_as }.set(&fd)?;
        rustix::fs::ftruncate(&fd, info.size)?;
        self.own(&fd)?;
        rustix::fs::fchmod(&fd, Mode::from_raw_mode(info.mode & 0o7777))?;
        set_mtime(&fd, info.mtime_ns)?;
        Stat::of_fd(&fd)
    }

    fn own(&self, fd: &OwnedFd) -> FsResult<()> {
        let stat = Stat::of_fd(fd)?;
        if (stat.uid, stat.gid) != self.owner && rustix::process::geteuid().is_root() {
            rustix::fs::fchown(fd, Some(Uid::from_raw(self.owner.0)), Some(Gid::from_raw(self.owner.1)))?;
        }
        Ok(())
    }

    /// Fill the file `inode` with its content, before a part of it is changed.
    ///
    /// # Errors
    /// `ENOSPC`, or the error of reading the member. The file is then unchanged.
    pub(super) fn fill(&self, inode: &Arc<Inode>) -> FsResult<()> {
        let Some(hollow) = self.hollow(inode) else { return Ok(()) };
        // Afterwards, an edit by another zip program would look like damage in the stage.
        self.recorder()?.examine(inode, Purpose::Use);
        self.fill_locked(inode, &hollow, hollow.at_rest()?)
    }

    /// As [`Stage::fill`], before `inode` is hashed. Does not wait for locks, because a program that opens the file may hold them
    /// while it waits for the hash to stop.
    ///
    /// # Errors
    /// The same errors; [`FsError::Busy`] if a program is opening the file.
    pub(super) fn fill_to_hash(&self, inode: &Arc<Inode>) -> FsResult<()> {
        let Some(hollow) = self.hollow(inode) else { return Ok(()) };
        let busy = || FsError::Busy("the file is being opened".into());
        let filling = hollow.filling.try_lock().ok_or_else(busy)?.clone();
        if let Some(filling) = filling {
            return filling.wait();
        }
        let is_full = hollow.is_full.try_write().ok_or_else(busy)?;
        if hollow.filling.try_lock().is_none_or(|filling| filling.is_some()) {
            return Err(busy());
        }
        self.fill_locked(inode, &hollow, is_full)
    }

    fn fill_locked(
        &self,
        inode: &Arc<Inode>,
        hollow: &HollowFile,
        mut is_full: RwLockWriteGuard<'_, bool>,
    ) -> FsResult<()> {
        if *is_full {
            return Ok(());
        }
        let recorder = self.recorder()?;
        // Hold this to the end, so that no thread sees a change time that is newer than the one in the table.
        let _writing = inode.writing.lock();
        let before = inode.stat()?;
        let row = recorder.inode_row(inode.id)?;
        let foreign = Recorder::present_mark(row.as_ref(), &before).is_foreign();
        let at = inode.names().first().map_or((0, Vec::new()), at_of);
        let sealed = row.as_ref().map(|row| (row.size, row.ctime_ns));
        let intent = Intent::Write { inode: inode.id.0, at, sealed, foreign };
        let id = recorder.intents.note(intent, NODE.uid, NODE.pid)?;

        self.copies_begun.fetch_add(1, Ordering::SeqCst);
        let mut differs = false;
        let filled = self.new_filling(inode, hollow, &before).and_then(|filling| {
            filling.end(&self.archive, filling.copy(&self.archive), |hash| {
                differs = row.as_ref().is_some_and(|row| is_other_member(row, hash));
                self.arrived(inode, &mut is_full, hash);
            })
        });
        self.copies_ended.fetch_add(1, Ordering::SeqCst);

        let after = inode.stat().inspect_err(|_| recorder.intents.end_now(&[id]))?;
        self.numbers.follow(inode.id, before.ctime_ns, after.ctime_ns);
        follow(recorder, inode.id, row, (&before, &after), id)?;
        if (differs && !foreign) || filled.as_ref().is_err_and(|error| error.errno() == Errno::IO) {
            recorder.stream.note(recorder.damage_rows(inode, &after)?);
        }
        filled
    }

    fn new_filling(&self, inode: &Inode, hollow: &HollowFile, before: &Stat) -> FsResult<Filling> {
        let file = inode.open_granted(OFlags::RDWR | OFlags::NONBLOCK)?;
        let note = self.note_of(before.ino);
        // After a full disk, an earlier attempt may have left the writes of programs.
        match Filling::resume(
            (hollow.member, self.archive.member(hollow.member).ok_or(Errno::NOENT)?.size),
            &file,
            &note,
        )? {
            Some(filling) => Ok(filling),
            None => Filling::begin(hollow.member, before, file, note),
        }
    }

    /// A file has got the content of its member, which has this hash, or is damaged.
    fn arrived(&self, inode: &Inode, is_full: &mut bool, hash: Option<[u8; 32]>) {
        let mut tracking = inode.edits().tracking.lock();
        let is_other = tracking.baseline.recorded.as_ref().is_some_and(|recorded| Some(recorded.blake3) != hash);
        if let Some(recorder) = self.recorder.get().filter(|_| is_other) {
            recorder.mark_unexpected(inode, &mut tracking, Verdict::Altered);
        }
        drop(tracking);

        *is_full = true;
        self.inodes.lock().hollow.remove(&inode.id);
    }

    /// The content of a hollow file, in a nameless file in `folder`.
    pub(super) fn unpack(&self, hollow: &HollowFile, folder: &Path) -> FsResult<File> {
        let mut random = [0; 8];
        rustix::rand::getrandom(&mut random, rustix::rand::GetRandomFlags::empty())?;
        let name = folder.join(format!("unpacked-{:016x}", u64::from_le_bytes(random)));
        let flags = OFlags::RDWR | OFlags::CREATE | OFlags::EXCL | OFlags::CLOEXEC;
        let opened = rustix::fs::open(&name, flags, Mode::RUSR | Mode::WUSR);
        let mut file = File::from(opened.map_err(|e| FsError::os(name.display().to_string(), e))?);
        std::fs::remove_file(&name)?;
        self.archive.read_whole(hollow.member, &mut |bytes| file.write_all(bytes))?;
        file.seek(SeekFrom::Start(0))?;
        Ok(file)
    }

    /// Call `open`, which opens a big file for writing, and let its content arrive in the background. The program must write
    /// through the returned [`Filling`]. This is `None` if the file is not hollow any more.
    ///
    /// # Errors
    /// The error of `open`. The inner result is `ENOSPC`, or another error that prevents the content from arriving.
    pub(super) fn fill_behind<T>(
        self: &Arc<Self>,
        inode: &Arc<Inode>,
        hollow: &Arc<HollowFile>,
        open: impl FnOnce() -> FsResult<T>,
    ) -> FsResult<(T, FsResult<Option<Arc<Filling>>>)> {
        let under_way = hollow.filling.lock().clone();
        if let Some(filling) = under_way {
            // Hold no lock here: `open` waits for a hash, which may wait for the content, which needs both locks to end.
            return Ok((open()?, Ok(Some(filling))));
        }
        let is_full = hollow.is_full.write();
        let mut slot = hollow.filling.lock();
        if slot.is_some() {
            drop((slot, is_full));
            return self.fill_behind(inode, hollow, open);
        }
        let before = inode.stat()?;
        // Call this before the file is changed, because `open` compares it with the table.
        let opened = open()?;
        if *is_full {
            return Ok((opened, Ok(None)));
        }
        let begun = self.begin_to_fill(inode, hollow, &before);
        *slot = begun.as_ref().ok().cloned();
        Ok((opened, begun.map(Some)))
    }

    fn begin_to_fill(
        self: &Arc<Self>,
        inode: &Arc<Inode>,
        hollow: &Arc<HollowFile>,
        before: &Stat,
    ) -> FsResult<Arc<Filling>> {
        let filling = Arc::new(self.new_filling(inode, hollow, before)?);
        let behind = (Arc::clone(self), Arc::clone(inode), Arc::clone(hollow), Arc::clone(&filling));
        std::thread::Builder::new().name("fill".into()).spawn(move || {
            let (stage, inode, hollow, filling) = behind;
            stage.fill_now(&inode, &hollow, &filling);
        })?;
        Ok(filling)
    }

    /// A program is about to set the modification time of `inode`. Content that is still arriving must not change it again.
    pub(super) fn date(&self, inode: &Inode, mtime_ns: i64) -> FsResult<()> {
        let filling = self.hollow(inode).and_then(|hollow| hollow.filling.lock().clone());
        filling.map_or(Ok(()), |filling| filling.date(mtime_ns))
    }

    fn fill_now(&self, inode: &Inode, hollow: &HollowFile, filling: &Arc<Filling>) {
        let copied = filling.copy(&self.archive);
        let mut is_full = hollow.is_full.write();
        let ended = filling.end(&self.archive, copied, |hash| {
            if hash.is_some() {
                self.inodes.lock().patched.insert(inode.id, Arc::clone(filling));
            }
            self.arrived(inode, &mut is_full, hash);
        });

        if let Err(error) = ended {
            tracing::warn!(%error, "cannot copy a member into the stage");
        }
        *hollow.filling.lock() = None;
    }

    /// Call `act`, which truncates `inode`, and note that the content in the archive no longer counts.
    ///
    /// # Errors
    /// The error of `act`.
    pub(super) fn emptied<T>(&self, inode: &Arc<Inode>, act: impl FnOnce() -> FsResult<T>) -> FsResult<T> {
        let act = || {
            // Do this now, because no thread can set the opposite here.
            self.is_rewritten(inode.id);
            act()
        };
        let Some(hollow) = self.hollow(inode) else { return act() };
        let mut is_full = hollow.at_rest()?;
        if *is_full {
            return act();
        }
        let done = act()?;
        Hollow::clear(inode.open_granted(OFlags::RDONLY | OFlags::NONBLOCK)?)?;
        *is_full = true;
        self.inodes.lock().hollow.remove(&inode.id);
        Ok(done)
    }
}

/// Update the row of an inode after its times have changed but its content has not.
fn follow(recorder: &Recorder, inode: Id, row: Option<InodeRow>, stats: (&Stat, &Stat), intent: u64) -> FsResult<()> {
    let (before, after) = stats;
    match row.filter(|row| row.matches(before)) {
        Some(mut row) => {
            row.ctime_ns = after.ctime_ns;
            recorder.note(vec![table::set(table::inode_key(inode), &row)?], vec![intent]);
        }
        None => recorder.intents.end_now(&[intent]),
    }
    Ok(())
}

/// Empty a directory that is not filled yet. It can only contain files that we have created.
pub(super) fn clear(dir: &OwnedFd) -> FsResult<()> {
    for name in listing::names(dir.try_clone()?)? {
        let is_dir = Stat::of_name(dir, &name)?.kind == Kind::Directory;
        let flags = if is_dir { AtFlags::REMOVEDIR } else { AtFlags::empty() };
        rustix::fs::unlinkat(dir, &name, flags)?;
    }
    Ok(())
}

/// Whether a member that has arrived with this hash, or damaged, is known to differ from its row.
pub(super) fn is_other_member(row: &InodeRow, hash: Option<[u8; 32]>) -> bool {
    hash.is_none() || row.content.hashes().is_some_and(|hashes| Some(hashes.blake3) != hash)
}

/// Whether a member is the recorded one, as far as this is known without unpacking it.
pub(super) fn is_as_recorded(row: &InodeRow, info: Option<&MemberInfo>) -> bool {
    match (&row.content, info) {
        _ if row.differs() => false,
        (Settled::Hashed { hashes, .. }, Some(info)) => {
            row.size == info.size && info.blake3.is_none_or(|blake3| blake3 == hashes.blake3)
        }
        (Settled::Open, _) => false,
        _ => true,
    }
}

fn times(mtime_ns: i64) -> Timestamps {
    let omitted = Timespec { tv_sec: 0, tv_nsec: UTIME_OMIT };
    let seconds = mtime_ns.div_euclid(1_000_000_000);
    let last_modification = Timespec { tv_sec: seconds, tv_nsec: mtime_ns.rem_euclid(1_000_000_000) };
    Timestamps { last_access: omitted, last_modification }
}

pub(super) fn set_mtime(fd: impl std::os::fd::AsFd, mtime_ns: i64) -> FsResult<()> {
    let set = |at: &Path| rustix::fs::utimensat(rustix::fs::CWD, at, &times(mtime_ns), AtFlags::empty());
    Ok(through_procfs(fd, set)?)
}
