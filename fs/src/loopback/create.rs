//! Creates files, directories, symbolic links and special files.

use super::LoopbackFs;
use super::names::{Place, at};
use crate::change::{Cause, Content, Evidence, Mark, Op};
use crate::content::Aside;
use crate::error::{FsError, FsResult};
use crate::handle::passed;
use crate::hashing::Hashed;
use crate::inode::{Inode, Received, Tracking};
use crate::intent::Intent;
use crate::lease::reopen;
use crate::owner_access::changing;
use crate::recorder::{Expected, Loss, Secured, changed_meanwhile};
use crate::stat::Stat;
use crate::table::{self, InodeRow, Settled};
use crate::upload;
use crate::vfs::{Attr, Caller, Ino, NODE, Opened};
use rustix::fs::{AtFlags, FileType, Mode, OFlags, RenameFlags};
use rustix::io::Errno;
use rustix::process::{Gid, Uid};
use std::ffi::OsStr;
use std::fs::File;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

/// A new file: its inode, a descriptor if one is needed, and its attributes.
type Made = (Arc<Inode>, Option<File>, Stat);

impl LoopbackFs {
    pub(super) fn create_file(
        &self,
        parent: Ino,
        name: &OsStr,
        mode: u32,
        flags: i32,
        who: Caller,
    ) -> FsResult<(Attr, Opened)> {
        self.recorder.stream.admit(false)?;
        self.leave_some(who)?;
        self.recorder.refresh_snapshots();
        self.recorder.queue.wait_for_room();
        let place = self.place(parent, name)?;
        self.recorder.expect_named(&place.dir, true)?;
        let writable = flags & libc::O_ACCMODE != libc::O_RDONLY;
        let made = self.make_file(&place, mode, flags, writable, who);
        let (inode, file, stat) = match made {
            Err(error) if error.errno() == Errno::EXIST && flags & libc::O_EXCL == 0 => {
                let (inode, _) = self.recorder.inodes.open_name(&place.dir, name)?;
                let opened = self.open_file(&inode, flags, who)?;
                let stat = inode.stat()?;
                self.recorder.inodes.hold(&inode);
                return Ok((self.attr(&inode, stat), opened));
            }
            made => made?,
        };
        let opened = self.opened_new(&inode, file, flags, who);
        if !writable {
            self.recorder.queue.push(&inode, false);
        } else if opened.is_err() {
            self.recorder.end_write(&inode, false);
        }
        let opened = opened?;
        self.recorder.inodes.hold(&inode);
        Ok((self.attr(&inode, stat), opened))
    }

    /// Create a regular file and mark it as dirty. If it is `writable`, count a writer, because a sync must not settle it before
    /// its program has opened it. Returns a descriptor unless the kernel opens the file itself.
    fn make_file(&self, place: &Place<'_>, mode: u32, flags: i32, writable: bool, who: Caller) -> FsResult<Made> {
        let can_be_mapped = flags & libc::O_ACCMODE == libc::O_RDWR;
        // If the kernel opens the file for its program itself, only a reader is kept, which does not prevent the lease.
        let through = self.recorder.passes_through(&place.dir);
        let flags = if through { OFlags::NOATIME } else { passed(flags) };
        let flags = flags | OFlags::CREATE | OFlags::EXCL | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        let mode = Mode::from_raw_mode(mode & 0o7777);
        let _gate = self.recorder.snapshots.enter();
        let making = self.recorder.making();
        self.recorder.expect_not_closing()?;
        let (id, (file, kept, stat)) = self.with_intent(Intent::Create { at: place.at() }, who, || {
            let inodes = &self.recorder.inodes;
            let open = || Ok(rustix::fs::openat(&*place.fd, place.name, flags, mode)?);
            let file = inodes.relieved(|| changing(&place.fd, open))?;
            let finished = || -> FsResult<_> {
                give_to(place, self.recorder.owner_of_new(who), mode)?;
                let stat = inodes.stat_of(&file)?;
                Ok((stat, if through { None } else { Some(self.descriptor_to_keep(place, &file)?) }))
            };
            let (stat, path) = finished().inspect_err(|_| take_back(place, AtFlags::empty()))?;
            Ok(match path {
                Some(path) => (Some(File::from(file)), path.into(), stat),
                None => (None, file, stat),
            })
        })?;
        let inode = self.recorder.inodes.adopt(&place.dir, place.name, &stat, Some(kept));
        if !self.recorder.shared {
            inode.capabilities.are_none();
        }
        let before = Stat { mtime_ns: i64::MIN, ..stat };
        let mut writing = inode.writing.lock();
        self.recorder.mark_dirty(&inode, &mut writing, vec![id], Cause::Mount, &before);
        // Another program may have opened it already.
        if writing.writers == 0 && writing.reports == 0 && inode.edits().tracking.lock().changes == 0 {
            *inode.edits().tracking.lock() = Tracking::of_new_file();
        }
        writing.writers += u32::from(writable);
        writing.moves_unseen = can_be_mapped;
        drop((writing, making));
        Ok((inode, file, stat))
    }

    /// The descriptor for the inode of a new file. If it can read, hashing need not open the file again.
    fn descriptor_to_keep(&self, place: &Place<'_>, file: &OwnedFd) -> FsResult<File> {
        // The permissions of the file may forbid reading.
        if self.recorder.is_own_and_local(&place.dir)
            && let Ok(reader) = reopen(file, OFlags::RDONLY | OFlags::NOATIME)
        {
            return Ok(reader);
        }
        self.recorder.inodes.relieved(|| reopen(file, OFlags::PATH))
    }

    /// Create a file without a name. It is recorded when it gets one.
    pub(super) fn make_nameless(&self, parent: Ino, mode: u32, flags: i32, who: Caller) -> FsResult<(Attr, Opened)> {
        self.recorder.stream.admit(false)?;
        self.leave_some(who)?;
        self.recorder.refresh_snapshots();
        let (dir, inodes) = (self.inode(parent)?.fd()?, &self.recorder.inodes);
        let kept = OFlags::from_bits_retain((flags & libc::O_EXCL) as u32);
        let bits = Mode::from_raw_mode(mode & 0o7777);
        let open = || Ok(File::from(rustix::fs::openat(&*dir, ".", passed(flags) | OFlags::TMPFILE | kept, bits)?));
        let file = inodes.relieved(open)?;
        let (uid, gid) = new_owner(&dir, &inodes.stat_of(&file)?, who.owner())?;
        if uid.is_some() || gid.is_some() {
            rustix::fs::fchown(&file, uid, gid)?;
        }
        let stat = inodes.stat_of(&file)?;
        let inode = inodes.adopt_nameless(&stat, Some(inodes.relieved(|| reopen(&file, OFlags::PATH))?.into()));
        let mut writing = inode.writing.lock();
        self.recorder.mark_dirty(&inode, &mut writing, Vec::new(), Cause::Mount, &Stat { mtime_ns: i64::MIN, ..stat });
        *inode.edits().tracking.lock() = Tracking::of_new_file();
        writing.writers += 1;
        writing.moves_unseen = true;
        drop(writing);
        let opened = self.opened_new(&inode, Some(file), flags, who);
        let opened = opened.inspect_err(|_| self.recorder.end_write(&inode, false))?;
        inodes.hold(&inode);
        Ok((self.attr(&inode, stat), opened))
    }

    /// Move the complete file `temporary` in `dir`, which was received and hashed, to `name`. The `intents` end with it. Returns
    /// the number of the change, which is reported before another operation can use the name. Returns `None` if a program is
    /// already writing the file, so that the report must wait.
    ///
    /// It is busy unless `name` has what is expected.
    ///
    /// # Errors
    /// The error of a system call.
    pub(crate) fn replace(
        &self,
        dir: &Arc<Inode>,
        temporary: &OsStr,
        name: &OsStr,
        mut intents: Vec<u64>,
        (hashed, mut mark): (Hashed<Aside>, Mark),
        expected: Expected<'_>,
    ) -> FsResult<(Arc<Inode>, Option<u64>)> {
        let fd = dir.fd()?;
        let from = Place { dir: dir.clone(), fd: fd.clone(), name: temporary };
        let to = Place { dir: dir.clone(), fd, name };
        let _limit = self.recorder.limit_removed();
        let (names, (), target) =
            self.lock_losing(&to, Loss::NameByCommand, || Ok((self.recorder.lock_names(), ())))?;
        let (inode, stat) = self.recorder.inodes.open_name(dir, temporary)?;
        let mut locked = target.as_ref().map(|(target, _)| (&*target.inode, target.inode.writing.lock()));
        self.recorder.check_name(expected, locked.as_ref().map(|(target, writing)| (*target, &**writing)))?;
        if let Some((target, _)) = &locked {
            let is_repeated = |row: &InodeRow| row.content.hashes() == Some(&hashed.hashes) && !row.is_foreign();
            mark =
                mark.max(self.recorder.inode_row(target.id)?.filter(is_repeated).map_or(Mark::None, |row| row.mark()));
        }
        if mark.is_foreign() {
            intents.push(self.recorder.note_write(&inode, None, true, NODE)?);
        }
        let intent = Intent::Rename { from: from.at(), to: to.at(), inode: inode.id.0 };
        let rename = || changing(&to.fd, || give_name(&from, &to, expected));
        let (id, ()) = self.with_intent(intent, NODE, || match (&target, &mut locked) {
            (Some((secured, before)), Some((_, writing))) => {
                self.recorder.unlinking(&names, (secured, before, writing), (dir, name), rename)
            }
            _ => rename(),
        })?;
        inode.drop_name(dir.ino, temporary);
        inode.add_name(dir, name);
        if let (Some((Secured { inode: target, .. }, before)), Some((_, mut writing))) = (&target, locked) {
            target.drop_name(dir.ino, name);
            let rows = self.unlinked(target, &mut writing, &to, before)?;
            drop(writing);
            self.recorder.stream.note(rows.into_iter().collect());
            // If it has other names, the kernel has cached a link count that is now too high.
            self.recorder.attributes_changed(target);
        }
        let before = Stat { mtime_ns: i64::MIN, ..stat };
        intents.push(id);
        let hashes = hashed.hashes;
        let _unreported = hashed.inner.unreported();
        self.recorder.outboards.keep(inode.id.0, hashed);
        let mut writing = inode.writing.lock();
        // A program may have opened it by its temporary name.
        let untouched = writing.is_untouched();
        self.recorder.mark_dirty(&inode, &mut writing, intents, Cause::Put, &before);
        self.recorder.track_restored(&inode, mark, &hashes.blake3)?;
        // The rename has updated the change time.
        let Some(stat) = inode.stat().ok().filter(|_| untouched) else { return Ok((inode.clone(), None)) };
        let received = Received { size: stat.size, ctime_ns: stat.ctime_ns, hashes };
        if let Some(dirty) = &mut writing.dirty {
            dirty.received = Some(received);
        }
        let number = self.recorder.report_received(&names, &inode, &mut writing, received).unwrap_or_else(|error| {
            // The file has its name. The caller gets the error when it waits for the report.
            tracing::debug!(%error, "a put is left to be settled");
            None
        });
        drop(writing);
        Ok((inode, number))
    }

    /// Create the directory `name` for a put below it. That put also adds the directory to the table, and ends the intent.
    ///
    /// # Errors
    /// The error of a system call.
    pub(crate) fn make_parent(&self, dir: &Arc<Inode>, name: &OsStr) -> FsResult<(u64, Arc<Inode>)> {
        let intent = Intent::Create { at: at(dir, name) };
        let fd = dir.fd()?;
        let make = || Ok(rustix::fs::mkdirat(&*fd, name, Mode::from_raw_mode(upload::mode_in(&fd, 0o755)))?);
        let (id, ()) = self.with_intent(intent, NODE, || changing(&fd, make))?;
        let inode = self.recorder.inodes.open_name(dir, name)?.0;
        inode.is_implied.store(true, std::sync::atomic::Ordering::Release);
        upload::give_to(&fd, &*inode.fd()?, self.recorder.owner_of_new(upload::creator()))?;
        Ok((id, inode))
    }

    pub(super) fn make_inode(&self, parent: Ino, name: &OsStr, mode: u32, rdev: u64, who: Caller) -> FsResult<Attr> {
        self.recorder.stream.admit(false)?;
        let place = self.place(parent, name)?;
        let kind = FileType::from_raw_mode(mode);
        if matches!(kind, FileType::RegularFile | FileType::Unknown) {
            let (inode, file, stat) = self.make_file(&place, mode, libc::O_RDONLY, false, who)?;
            drop(file);
            self.recorder.inodes.hold(&inode);
            self.recorder.queue.push(&inode, false);
            return Ok(self.attr(&inode, stat));
        }
        let bits = Mode::from_raw_mode(mode & 0o7777);
        let _gate = self.recorder.snapshots.enter();
        let (id, attr) = self.with_intent(Intent::Create { at: place.at() }, who, || {
            changing(&place.fd, || Ok(rustix::fs::mknodat(&*place.fd, name, kind, bits, rdev)?))?;
            self.made(&place, who, bits, AtFlags::empty())
        })?;
        // Special files are only in the manifests of snapshots.
        self.recorder.touch(&[place.key()]);
        self.recorder.intents.end_now(&[id]);
        Ok(attr)
    }

    pub(super) fn make_dir(&self, parent: Ino, name: &OsStr, mode: u32, who: Caller) -> FsResult<Attr> {
        self.recorder.stream.admit(false)?;
        let place = self.place(parent, name)?;
        let bits = Mode::from_raw_mode(mode & 0o7777);
        let names = self.recorder.lock_names();
        let path = self.recorder.path(&place.dir, name)?;
        let (id, attr) = self.with_intent(Intent::Create { at: place.at() }, who, || {
            changing(&place.fd, || Ok(rustix::fs::mkdirat(&*place.fd, name, bits)?))?;
            self.made(&place, who, bits, AtFlags::REMOVEDIR)
        })?;
        let inode = self.inode(attr.ino)?;
        let mut rows = Vec::new();
        self.recorder.imply_dirs(&place.dir, &mut rows)?;
        self.recorder.follows(&place.dir, name, &inode, &attr.stat)?;
        rows.extend(self.recorder.dir_rows(&inode, &place.dir, name, &attr.stat)?);
        inode.recorded.store(true, std::sync::atomic::Ordering::Release);
        let op = Op::Mkdir { path, mode: attr.stat.mode };
        self.recorder.emit(&names, Cause::Mount, op, rows, vec![id]);
        Ok(attr)
    }

    pub(crate) fn make_symlink(
        &self,
        parent: Ino,
        name: &OsStr,
        target: &[u8],
        who: Caller,
        mark: Mark,
    ) -> FsResult<Attr> {
        self.recorder.stream.admit(false)?;
        let place = self.place(parent, name)?;
        let names = self.recorder.lock_names();
        let path = self.recorder.path(&place.dir, name)?;
        let (id, attr) = self.with_intent(Intent::Create { at: place.at() }, who, || {
            changing(&place.fd, || Ok(rustix::fs::symlinkat(OsStr::from_bytes(target), &*place.fd, name)?))?;
            self.made(&place, who, Mode::empty(), AtFlags::empty())
        })?;
        let link = self.recorder.inodes.id_of(&attr.stat);
        let mut rows = self.recorder.marked_rows_of(link, (&place.dir, name), &attr.stat, Settled::Symlink, mark)?;
        self.recorder.imply_dirs(&place.dir, &mut rows)?;
        let content = Content::Symlink { target: target.to_vec() };
        let put = table::put(path, content, &attr.stat, Evidence::Lease);
        self.recorder.emit(&names, mark.cause(Cause::Mount), mark.op(put), rows, vec![id]);
        Ok(attr)
    }

    /// Give a new file at `place` to the caller, and look it up for the kernel. Remove it if that fails.
    fn made(&self, place: &Place<'_>, who: Caller, mode: Mode, removed_by: AtFlags) -> FsResult<Attr> {
        let given =
            give_to(place, self.recorder.owner_of_new(who), mode).and_then(|()| self.entry(&place.dir, place.name));
        given.inspect_err(|_| take_back(place, removed_by))
    }
}

/// Rename a received file. A file can appear at a free name at any time, because creating one takes no lock.
fn give_name(from: &Place<'_>, to: &Place<'_>, expected: Expected<'_>) -> FsResult<()> {
    if let Expected::Nothing = expected {
        match rustix::fs::renameat_with(&*from.fd, from.name, &*to.fd, to.name, RenameFlags::NOREPLACE) {
            Err(Errno::EXIST) => return Err(changed_meanwhile()),
            // Not every file system has this flag.
            Err(Errno::INVAL) => {}
            renamed => return Ok(renamed?),
        }
    }
    Ok(rustix::fs::renameat(&*from.fd, from.name, &*to.fd, to.name)?)
}

/// Change the owner of a new file at `place`. This clears the set-id bits, so they are set again.
fn give_to(place: &Place<'_>, owner: (u32, u32), mode: Mode) -> FsResult<()> {
    if owner == NODE.owner() {
        return Ok(());
    }
    let stat = place.stat()?;
    let (uid, gid) = new_owner(&place.fd, &stat, owner)?;
    if uid.is_none() && gid.is_none() {
        return Ok(());
    }
    rustix::fs::chownat(&*place.fd, place.name, uid, gid, AtFlags::SYMLINK_NOFOLLOW)?;
    if mode.intersects(Mode::SUID | Mode::SGID) {
        // Use the bits that the file has, because a default list may have removed some of `mode`.
        rustix::fs::chmodat(&*place.fd, place.name, Mode::from_raw_mode(stat.mode), AtFlags::empty())?;
    }
    Ok(())
}

/// The user and group that a new file in `dir` must get for its `owner`. `None` if it has them already.
fn new_owner(dir: &OwnedFd, stat: &Stat, owner: (u32, u32)) -> FsResult<(Option<Uid>, Option<Gid>)> {
    let inherits_group = Stat::of_fd(dir)?.mode & libc::S_ISGID != 0;
    let (uid, gid) = owner;
    let uid = (stat.uid != uid).then(|| Uid::from_raw(uid));
    let gid = (stat.gid != gid && !inherits_group).then(|| Gid::from_raw(gid));
    Ok((uid, gid))
}

/// Undo a creation after a later step has failed.
fn take_back(place: &Place<'_>, flags: AtFlags) {
    if let Err(errno) = rustix::fs::unlinkat(&*place.fd, place.name, flags) {
        tracing::warn!(name = ?place.name, error = %FsError::from(errno), "cannot remove an incomplete file");
    }
}
