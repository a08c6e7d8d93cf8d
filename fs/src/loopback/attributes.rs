//! Attributes. New permission bits are recorded. New times are only in the next put, and the next snapshot.
//!
//! With snapshots or copies, a new owner or ACL is recorded like new permission bits. So the log says for which positions the rights
//! in a manifest hold, and copies learn of the change.

use super::LoopbackFs;
use crate::change::{Cause, Content, Evidence, Op};
use crate::error::FsResult;
use crate::inode::{Inode, Writing};
use crate::intent::Intent;
use crate::lease::through_procfs;
use crate::metadata::{ACCESS_LIST, Metadata, is_of_access};
use crate::owner_access::outside_grants;
use crate::privilege::set_id_lost;
use crate::recorder::{Alteration, Loss, Purpose, Recorder, at_of};
use crate::stat::{Id, Kind, Stat};
use crate::table::{self, InodeRow};
use crate::vfs::{Attr, Caller, Fh, Ino, NODE, SetAttr, SetTime};
use rustix::fs::{AtFlags, CWD, Mode, OFlags, Timespec, Timestamps, UTIME_NOW, UTIME_OMIT, XattrFlags};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::os::fd::OwnedFd;
use std::path::Path;
use std::sync::Arc;

/// The extended attribute that holds the capabilities of a program. The kernel asks for it before it writes to a file.
pub(super) const CAPABILITIES: &str = "security.capability";

/// How a change of attributes may change who has access, apart from the permission bits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access {
    Same,
    /// It sets the owner or the group, perhaps to the present ones.
    Owner,
    /// It changes the access control list of a file, or the one that a folder gives to new files.
    List,
}

impl Access {
    fn of_xattr(name: &OsStr) -> Self {
        if is_of_access(name.as_encoded_bytes()) { Self::List } else { Self::Same }
    }
}

impl LoopbackFs {
    pub(super) fn set_attributes(&self, ino: Ino, fh: Option<Fh>, set: SetAttr, who: Caller) -> FsResult<Attr> {
        let inode = self.inode(ino)?;
        if let Some(size) = set.size {
            self.truncate(&inode, fh, (size, set.drop_set_id), who)?;
        }
        let others = set.mode.is_some() || set.uid.is_some() || set.gid.is_some();
        let others = others || (set.drop_set_id && set.size.is_none());
        if others || set.atime.is_some() || set.mtime.is_some() {
            let access = if set.uid.is_some() || set.gid.is_some() { Access::Owner } else { Access::Same };
            self.change_attributes(&inode, who, access, || apply(&inode, &set, who))?;
        }
        if set.mtime.is_some()
            && let Some(dirty) = &mut inode.writing.lock().dirty
        {
            dirty.times_set = true;
        }
        let stat = inode.stat()?;
        Ok(self.attr(&inode, stat))
    }

    fn truncate(
        &self,
        inode: &Arc<Inode>,
        fh: Option<Fh>,
        (size, drop_set_id): (u64, bool),
        who: Caller,
    ) -> FsResult<()> {
        let handle = fh.and_then(|fh| self.files.get(fh).ok()).filter(|h| h.writable());
        if handle.is_none() {
            self.recorder.expect_named(inode, true)?;
            self.recorder.examine(inode, Purpose::Use);
        }
        let secured = self.recorder.before_loss(inode, if size == 0 { Loss::Everything } else { Loss::End })?;
        self.recorder.begin_write(inode, size == 0, who)?;

        let done = self.recorder.begin_edit(secured).and_then(|edit| {
            self.recorder.add_actors(inode, &self.recorder.acting(Cause::Mount));
            let cut = |file: &std::fs::File| -> FsResult<()> {
                if drop_set_id {
                    self.drop_set_id(inode, file, who)?;
                }
                Ok(edit.apply(file, Alteration::Resize(size), || file.set_len(size))?)
            };
            match handle {
                Some(handle) => handle.file().and_then(cut),
                None => inode.open(OFlags::WRONLY | OFlags::NONBLOCK).and_then(|file| cut(&file)),
            }
        });
        self.recorder.end_write(inode, false);
        done
    }

    /// Call `act`, which changes the change time of `inode` and perhaps its permission bits. If the file was unchanged since its
    /// last report, the table gets the new values, and new permission bits are reported with a put that repeats the content.
    pub(crate) fn change_attributes(
        &self,
        inode: &Arc<Inode>,
        who: Caller,
        access: Access,
        act: impl FnOnce() -> FsResult<()>,
    ) -> FsResult<()> {
        let act = || self.recorder.restamping(inode, act).and_then(|()| self.note_metadata(inode, access));
        let is_partial = || inode.edits().state.lock().is_partial;
        let has_next_put = |writing: &Writing| {
            writing.dirty.is_some() && (is_partial() || !self.recorder.is_as_logged(inode, writing))
        };

        self.recorder.examine(inode, Purpose::Use);
        self.recorder.freeze_finished_save(inode);
        self.recorder.hash_small_saves(inode);
        let gate = self.recorder.snapshots.enter();
        if !inode.kind.is_recorded() {
            return act();
        }
        // The next put will contain the attributes. The lock prevents a report in between.
        let writing = inode.writing.lock();
        if has_next_put(&writing) {
            return self.join_next_put(inode, &writing, access, act);
        }
        drop((writing, gate));

        self.recorder.stream.admit(false)?;
        let names = self.recorder.lock_names();
        // Hold this to the end. Otherwise a new writer would see a change time that is newer than the one in the table.
        let mut writing = inode.writing.lock();
        if has_next_put(&writing) {
            return self.join_next_put(inode, &writing, access, act);
        }
        let before = inode.stat()?;
        let row = self.recorder.inode_row(inode.id)?;
        let intent = Intent::Write {
            inode: inode.id.0,
            at: inode.names().first().map_or((0, Vec::new()), at_of),
            sealed: row.as_ref().map(|row| (row.size, row.ctime_ns)),
            foreign: Recorder::present_mark(row.as_ref(), &before).is_foreign(),
        };
        let stated_before = self.recorder.as_stated(inode.id, &before)?;
        let ids = self.note_attribute_intents(inode, intent, who)?;
        act().inspect_err(|_| self.recorder.intents.end_now(&ids))?;
        let after = inode.stat()?;
        let stated = self.recorder.as_stated(inode.id, &after)?;
        let has_new_mode = stated.mode != stated_before.mode;
        let has_new_access =
            access == Access::List || (stated.uid, stated.gid) != (stated_before.uid, stated_before.gid);
        if inode.id == Id::ROOT && (has_new_access || has_new_mode) {
            // Only snapshots have the permissions of the top folder.
            self.recorder.snapshots.schedule.hurry();
        }
        let known = row.filter(|row| inode.kind == Kind::Directory || row.matches(&before));
        let Some(mut row) = known else {
            // The file had changed since its last report, so the put with the new permission bits is foreign.
            if inode.kind == Kind::File && has_new_mode {
                self.recorder.mark_dirty(inode, &mut writing, ids, Cause::Foreign, &before);
                drop(writing);
                self.recorder.queue.push(inode, false);
            } else {
                self.recorder.intents.end_now(&ids);
            }
            return Ok(());
        };
        if inode.kind == Kind::File && after.mtime_ns != before.mtime_ns {
            self.recorder.note_time(inode.id, after.mtime_ns);
        }
        (row.ctime_ns, row.mode) = (after.ctime_ns, after.mode);
        let inode_row = table::set(table::inode_key(inode.id), &row)?;
        let is_reported = has_new_mode || (has_new_access && self.records_access());
        let ops = if is_reported { self.mode_ops(inode, &row, &stated)? } else { Vec::new() };
        if is_reported && ops.is_empty() && writing.dirty.is_some() {
            // The last put still waits for its hashes, so it cannot be repeated.
            self.recorder.mark_dirty(inode, &mut writing, ids, Cause::Mount, &before);
            self.recorder.note_close(inode, &writing);
        } else if ops.is_empty() {
            self.recorder.note(vec![inode_row], ids);
        } else {
            self.recorder.emit_all(&names, row.cause_again(), ops, vec![inode_row], ids);
        }
        Ok(())
    }

    fn note_attribute_intents(&self, inode: &Inode, write: Intent, who: Caller) -> FsResult<Vec<u64>> {
        let mut ids = vec![self.recorder.intents.note(write, who.uid, who.pid)?];
        if inode.kind == Kind::File {
            // Without this one, a recovery takes any content for the work of a program, and marks it as recovered.
            ids.extend(self.recorder.intents.note(
                Intent::Overwrite { inode: inode.id.0, groups: 0..0, is_damaged: false },
                NODE.uid,
                NODE.pid,
            ));
        }
        Ok(ids)
    }

    fn records_access(&self) -> bool {
        self.recorder.snapshots.are_on() || self.recorder.stream.sink().has_copies()
    }

    /// Let the next snapshot read the metadata of `inode`.
    fn note_metadata(&self, inode: &Inode, access: Access) -> FsResult<()> {
        if !self.recorder.snapshots.are_on() {
            return Ok(());
        }
        if inode.kind.is_recorded() {
            self.recorder.touch(&[table::inode_key(inode.id)]);
        } else {
            let keys = inode.names().into_iter().map(|name| table::name_key(name.parent.id, &name.name));
            self.recorder.touch(&Vec::from_iter(keys));
        }

        // The entry may be gone before that snapshot.
        if access == Access::List && Metadata::readable(inode.fd()?, &inode.stat()?, inode.id)?.has_acl() {
            self.recorder.note_acl()?;
        }
        Ok(())
    }

    /// Call `act` for an unreported file. Its next put names who has changed its mode or owner, because it states them. If new
    /// access is recorded, there is a put even if the content is the same.
    fn join_next_put(
        &self,
        inode: &Arc<Inode>,
        writing: &Writing,
        access: Access,
        act: impl FnOnce() -> FsResult<()>,
    ) -> FsResult<()> {
        /// No file has these permission bits.
        const UNKNOWN_MODE: u32 = u32::MAX;
        let stated = || self.recorder.as_stated(inode.id, &inode.stat()?).map(|stat| (stat.mode, stat.uid, stat.gid));

        let before = stated()?;
        act()?;
        let is_changed = stated()? != before || (access == Access::List && self.records_access());
        if is_changed {
            self.recorder.add_actors(inode, &self.recorder.acting(Cause::Mount));
            self.recorder.expect_put(inode, writing);
        }

        if is_changed
            && access != Access::Same
            && self.records_access()
            && let Some(row) = self.recorder.inode_row(inode.id)?
        {
            let row = InodeRow { mode: UNKNOWN_MODE, ..row };
            self.recorder.note(vec![table::set(table::inode_key(inode.id), &row)?], Vec::new());
        }
        Ok(())
    }

    fn mode_ops(&self, inode: &Arc<Inode>, row: &InodeRow, after: &Stat) -> FsResult<Vec<Op>> {
        let mut ops = Vec::new();
        for (_, path) in self.recorder.current_links(inode, Some(row))? {
            let op = match inode.kind {
                Kind::Directory => Some(Op::Mkdir { path, mode: after.mode }),
                Kind::Symlink => {
                    let content = Content::Symlink { target: self.target(inode)? };
                    Some(row.mark().op(table::put(path, content, after, Evidence::Lease)))
                }
                _ => row.put_again(path, after).map(|put| row.mark().op(put)),
            };
            ops.extend(op);
        }
        Ok(ops)
    }

    pub(super) fn set_xattr(&self, ino: Ino, name: &OsStr, value: &[u8], flags: XattrFlags) -> FsResult<()> {
        let inode = self.inode(ino)?;
        inode.capabilities.may_be_set();
        let set = |path: &Path| rustix::fs::setxattr(path, name, value, flags);
        self.change_xattr(&inode, name, || Ok(through_procfs(inode.fd()?, set)?))
    }

    fn change_xattr(&self, inode: &Arc<Inode>, name: &OsStr, act: impl FnOnce() -> FsResult<()>) -> FsResult<()> {
        let is_list = name == ACCESS_LIST;
        self.change_attributes(inode, NODE, Access::of_xattr(name), || {
            act()?;
            if is_list { self.recorder.follow_acl(inode) } else { Ok(()) }
        })?;
        // An access control list changes permission bits. If the kernel does not check permissions, it does not expect that.
        if is_list {
            self.recorder.attributes_changed(inode);
        }
        Ok(())
    }

    pub(super) fn remove_xattr(&self, ino: Ino, name: &OsStr) -> FsResult<()> {
        let inode = self.inode(ino)?;
        let remove = |path: &Path| rustix::fs::removexattr(path, name);
        self.change_xattr(&inode, name, || Ok(through_procfs(inode.fd()?, remove)?))
    }
}

/// Set everything except the size. The owner comes before the mode, because a new owner clears the set-id bits.
fn apply(inode: &Inode, set: &SetAttr, who: Caller) -> FsResult<()> {
    let fd = inode.fd()?;
    let lost = if set.drop_set_id && inode.kind == Kind::File { set_id_lost(&inode.stat()?, who) } else { 0 };
    if set.uid.is_some() || set.gid.is_some() {
        let uid = set.uid.map(rustix::process::Uid::from_raw);
        let gid = set.gid.map(rustix::process::Gid::from_raw);
        rustix::fs::chownat(&*fd, "", uid, gid, AtFlags::EMPTY_PATH)?;
    }
    if lost != 0 {
        let kept = Mode::from_raw_mode(inode.stat()?.mode & !lost);
        set_mode(&fd, kept)?;
    }
    if let Some(mode) = set.mode {
        if inode.kind == Kind::Symlink {
            return Err(super::not_supported("permission bits of a symbolic link"));
        }
        set_mode(&fd, Mode::from_raw_mode(mode & 0o7777))?;
    }
    if set.atime.is_some() || set.mtime.is_some() {
        let times = Timestamps { last_access: timespec(set.atime), last_modification: timespec(set.mtime) };
        set_times(inode, &fd, &times)?;
    }
    Ok(())
}

/// The way through procfs is slower, and only an `O_PATH` descriptor needs it.
fn set_mode(fd: &OwnedFd, mode: Mode) -> Result<(), Errno> {
    outside_grants(|| match rustix::fs::fchmod(fd, mode) {
        Err(Errno::BADF) => through_procfs(fd, |path| rustix::fs::chmod(path, mode)),
        done => done,
    })
}

fn set_times(inode: &Inode, fd: &OwnedFd, times: &Timestamps) -> FsResult<()> {
    if inode.kind != Kind::Symlink {
        return Ok(match rustix::fs::futimens(fd, times) {
            Err(Errno::BADF) => through_procfs(fd, |path| rustix::fs::utimensat(CWD, path, times, AtFlags::empty())),
            done => done,
        }?);
    }
    // procfs would follow the link, but a name in its directory does not.
    for name in inode.names() {
        if name.holds(inode)? {
            let dir = name.parent.fd()?;
            let flags = AtFlags::SYMLINK_NOFOLLOW;
            return Ok(rustix::fs::utimensat(&*dir, &name.name, times, flags)?);
        }
    }
    Err(Errno::STALE.into())
}

fn timespec(time: Option<SetTime>) -> Timespec {
    match time {
        None => Timespec { tv_sec: 0, tv_nsec: UTIME_OMIT },
        Some(SetTime::Now) => Timespec { tv_sec: 0, tv_nsec: UTIME_NOW },
        Some(SetTime::At(nanos)) => {
            Timespec { tv_sec: nanos.div_euclid(1_000_000_000), tv_nsec: nanos.rem_euclid(1_000_000_000) }
        }
    }
}
