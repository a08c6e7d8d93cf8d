//! Operations on names: link, unlink, rmdir.
//!
//! Each writes its intent, changes the backing and numbers its change under the namespace lock, so that the ledger has the
//! changes in the order in which they happened.

use super::LoopbackFs;
use crate::change::{Cause, Content, Evidence, Op, Row};
use crate::error::FsResult;
use crate::inode::{Inode, InodeTable, Writing};
use crate::intent::{At, Intent};
use crate::lease::through_procfs;
use crate::owner_access::changing;
use crate::path::BucketPath;
use crate::recorder::{Expected, Loss, Namespace, Purpose, Secured};
use crate::stat::{Kind, Stat};
use crate::table::{self, InodeRow, NameRow};
use crate::vfs::{Attr, Caller, Ino, NODE};
use rustix::fs::AtFlags;
use rustix::io::Errno;
use std::ffi::OsStr;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::sync::Arc;

/// A link that was just created in the backing.
struct Linked<'a> {
    names: &'a Namespace<'a>,
    place: &'a Place<'a>,
    path: BucketPath,
    before: Stat,
    after: Stat,
    id: u64,
}

pub(super) fn at(parent: &Inode, name: &OsStr) -> At {
    (parent.id.0, name.as_bytes().to_vec())
}

/// One end of an operation on names: an open directory and a name in it.
pub(super) struct Place<'a> {
    pub(super) dir: Arc<Inode>,
    pub(super) fd: Arc<OwnedFd>,
    pub(super) name: &'a OsStr,
}

impl Place<'_> {
    pub(super) fn at(&self) -> At {
        at(&self.dir, self.name)
    }

    /// The key of its row in the table.
    pub(super) fn key(&self) -> Vec<u8> {
        table::name_key(self.dir.id, self.name)
    }

    pub(super) fn stat(&self) -> FsResult<Stat> {
        Stat::of_name(&*self.fd, self.name)
    }

    fn unlink(&self, flags: AtFlags) -> FsResult<()> {
        changing(&self.fd, || Ok(rustix::fs::unlinkat(&*self.fd, self.name, flags)?))
    }
}

/// The inode at `place`; `None` if nothing is there.
pub(super) fn open_place(inodes: &InodeTable, place: &Place<'_>) -> FsResult<Option<(Arc<Inode>, Stat)>> {
    match inodes.leaving(&place.dir, place.name) {
        Ok(found) => Ok(Some(found)),
        Err(error) if error.errno() == Errno::NOENT => Ok(None),
        Err(error) => Err(error),
    }
}

/// What is at a place that is about to be removed or replaced, and its attributes.
pub(super) type Doomed = (Secured, Stat);

impl LoopbackFs {
    pub(super) fn place<'a>(&self, parent: Ino, name: &'a OsStr) -> FsResult<Place<'a>> {
        let dir = self.inode(parent)?;
        let fd = dir.fd()?;
        Ok(Place { dir, fd, name })
    }

    /// Note `intent` and call `act`. If `act` fails, end the intent at once.
    pub(super) fn with_intent<T>(
        &self,
        intent: Intent,
        who: Caller,
        act: impl FnOnce() -> FsResult<T>,
    ) -> FsResult<(u64, T)> {
        let id = self.recorder.intents.note(intent, who.uid, who.pid)?;
        match act() {
            Ok(done) => Ok((id, done)),
            Err(error) => {
                self.recorder.intents.end_now(&[id]);
                Err(error)
            }
        }
    }

    pub(super) fn make_link(&self, ino: Ino, parent: Ino, name: &OsStr, who: Caller) -> FsResult<Attr> {
        self.recorder.stream.admit(false)?;
        let inode = self.inode(ino)?;
        self.recorder.hash_small_saves(&inode);
        self.recorder.examine(&inode, Purpose::Use);
        let place = self.place(parent, name)?;
        let names = self.recorder.lock_names();
        let path = self.recorder.path(&place.dir, name)?;
        // Hold this until the table is updated. Otherwise a new writer would see a change time that is newer than the one in the
        // table.
        let mut writing = inode.writing.lock();
        inode.expect_not_given_away()?;
        let before = inode.stat()?;
        let noted = self.recorder.note_if_changed(&inode, &writing, &before)?;
        let intent = Intent::Link { at: place.at(), inode: inode.id.0 };
        let (id, ()) = self.with_intent(intent, who, || {
            let follow = AtFlags::SYMLINK_FOLLOW;
            let link = |from: &Path| rustix::fs::linkat(rustix::fs::CWD, from, &*place.fd, name, follow);
            changing(&place.fd, || Ok(through_procfs(inode.fd()?, link)?))
        })?;
        inode.add_name(&place.dir, name);
        let after = inode.stat()?;
        let link = Linked { names: &names, place: &place, path, before, after, id };
        self.report_link(&link, &inode, &mut writing)?;
        noted.end_with_report(&mut writing);
        drop(writing);
        self.recorder.inodes.hold(&inode);
        Ok(self.attr(&inode, after))
    }

    /// Report a new name. For an unchanged file, repeat the recorded content. Any other file is reported with its content later.
    fn report_link(&self, link: &Linked<'_>, inode: &Arc<Inode>, writing: &mut Writing) -> FsResult<()> {
        let Linked { names, place, path, before, after, id } = link;
        let row = self.recorder.inode_row(inode.id)?;
        let clean = writing.dirty.is_none();
        // The target of a symbolic link cannot change. Only its times may differ, for example after a recovery.
        let known = row.filter(|row| inode.kind == Kind::Symlink || (clean && row.matches(before)));
        let stated = &self.recorder.as_stated(inode.id, after)?;
        let put = match (inode.kind, &known) {
            (Kind::Symlink, Some(_)) => {
                let content = Content::Symlink { target: self.target(inode)? };
                Some(table::put(path.clone(), content, stated, Evidence::Lease))
            }
            (Kind::File, Some(row)) => row.put_again(path.clone(), stated),
            _ => None,
        };
        let cause = known.as_ref().map_or(Cause::Foreign, InodeRow::cause_again);
        if let (Some(mut row), Some(put)) = (known, put) {
            row.ctime_ns = after.ctime_ns;
            row.links.push(place.at());
            let name_row = NameRow { id: inode.id.0, kind: inode.kind };
            let mut rows = vec![
                table::set(table::inode_key(inode.id), &row)?,
                table::set(table::name_key(place.dir.id, place.name), &name_row)?,
            ];
            rows.extend(self.recorder.origin_row(inode.id, &row, path)?);
            self.recorder.imply_dirs(&place.dir, &mut rows)?;
            self.recorder.emit(names, cause, row.mark().op(put), rows, vec![*id]);
        } else if inode.kind == Kind::File {
            self.recorder.mark_dirty(inode, writing, vec![*id], cause, after);
            // The content may be that of a writer, whose puts then make this name too.
            self.recorder.add_actors(inode, &self.recorder.acting(Cause::Mount));
            self.recorder.queue.push_locked(inode, writing);
        } else {
            // Special files are not recorded. A link that was created behind the mount is foreign under its other names too.
            self.recorder.intents.end_now(&[*id]);
            self.recorder.touch(&[place.key()]);
        }
        Ok(())
    }

    pub(super) fn target(&self, inode: &Inode) -> FsResult<Vec<u8>> {
        Ok(rustix::fs::readlinkat(&*inode.fd()?, "", Vec::new())?.into_bytes())
    }

    /// Remove `name` in `dir` on behalf of the node.
    ///
    /// It is busy unless the name has what is expected.
    ///
    /// # Errors
    /// `EISDIR` for a directory, or the error of a system call.
    pub(crate) fn remove_in(
        &self,
        dir: &Arc<Inode>,
        name: &OsStr,
        cause: Cause,
        expected: Expected<'_>,
    ) -> FsResult<u64> {
        let place = Place { dir: dir.clone(), fd: dir.fd()?, name };
        if place.stat()?.kind == Kind::Directory {
            return Err(Errno::ISDIR.into());
        }
        self.remove_at(&place, cause, NODE, expected)
    }

    pub(super) fn remove_name(&self, parent: Ino, name: &OsStr, who: Caller) -> FsResult<()> {
        self.remove_at(&self.place(parent, name)?, Cause::Mount, who, Expected::Anything).map(drop)
    }

    /// Lock the names and open what is at a place. With a purpose, that is examined first if anything has touched it.
    pub(super) fn lock_leaving(
        &self,
        place: &Place<'_>,
        purpose: Option<Purpose>,
    ) -> FsResult<(Namespace<'_>, (Arc<Inode>, Stat))> {
        let names = self.recorder.lock_names();
        let (inode, stat) = self.recorder.inodes.leaving(&place.dir, place.name)?;

        match purpose {
            Some(purpose) if !self.recorder.is_untouched(&inode, &stat)? => {
                drop(names);
                self.recorder.examine(&inode, purpose);
                self.lock_leaving(place, None)
            }
            _ => Ok((names, (inode, stat))),
        }
    }

    /// Call `lock`, which locks the names, until what is at a place has passed the hook.
    pub(super) fn lock_losing<'a, T>(
        &'a self,
        place: &Place<'_>,
        loss: Loss,
        lock: impl Fn() -> FsResult<(Namespace<'a>, T)>,
    ) -> FsResult<(Namespace<'a>, T, Option<Doomed>)> {
        let mut passed: Option<Secured> = None;
        loop {
            let (names, other) = lock()?;
            let Some((inode, stat)) = open_place(&self.recorder.inodes, place)? else {
                return Ok((names, other, None));
            };
            let secured = match passed.filter(|secured| Arc::ptr_eq(&secured.inode, &inode)) {
                None => self.recorder.before_loss_at_once(&inode, &stat, loss)?,
                secured => secured,
            };
            if let Some(secured) = secured {
                return Ok((names, other, Some((secured, stat))));
            }

            drop(names);
            passed = Some(self.recorder.before_loss(&inode, loss)?);
        }
    }

    fn remove_at(&self, place: &Place<'_>, cause: Cause, who: Caller, expected: Expected<'_>) -> FsResult<u64> {
        let name = place.name;
        self.recorder.stream.admit(true)?;
        let _limit = self.recorder.limit_removed();
        // Open the file before it is removed, because its other names must be checked afterwards.
        let loss = if cause == Cause::Mount { Loss::Name } else { Loss::NameByCommand };
        let (names, (), doomed) = self.lock_losing(place, loss, || Ok((self.recorder.lock_names(), ())))?;
        let (secured, before) = doomed.ok_or(Errno::NOENT)?;
        let inode = Arc::clone(&secured.inode);
        // If a path is too long to be recorded, the ledger does not have the file, and its removal is not reported.
        let path = self.recorder.recorded_path(&place.dir, name)?;
        if let Some(path) = &path {
            self.twice.expect_not_given(self.recorder.inodes.root(), path.as_bytes(), who.pid)?;
        }
        let mut writing = inode.writing.lock();
        self.recorder.check_name(expected, Some((&inode, &writing)))?;
        let intent = Intent::Remove { at: place.at(), inode: inode.id.0 };
        let (id, ()) = self.with_intent(intent, who, || {
            let unlink = || place.unlink(AtFlags::empty());
            self.recorder.unlinking(&names, (&secured, &before, &mut writing), (&place.dir, name), unlink)
        })?;
        inode.drop_name(place.dir.ino, name);
        let mut rows = vec![table::delete(table::name_key(place.dir.id, name))];
        rows.extend(self.unlinked(&inode, &mut writing, place, &before)?);
        self.free_later(&inode, &before);
        if cause != Cause::Mount {
            // The kernel did not request this, so it has cached a link count that is now too high.
            self.recorder.attributes_changed(&inode);
        }
        if let Some(path) = path.filter(|_| inode.kind.is_recorded()) {
            return Ok(self.recorder.emit(&names, cause, Op::Remove { path }, rows, vec![id]));
        }
        self.recorder.note(rows, vec![id]);
        self.recorder.note_change(cause);
        Ok(self.recorder.stream.last())
    }

    fn free_later(&self, inode: &Inode, before: &Stat) {
        let recorder = &self.recorder;
        if recorder.is_own_and_local(inode)
            && let Ok(file) = inode.fd()
        {
            recorder.stream.free_later(file, before.blocks.saturating_mul(512), recorder.inodes.spare_descriptors());
        }
    }

    /// The table's row for `inode` after the name at `place` was removed. `before` are its attributes before that.
    pub(super) fn unlinked(
        &self,
        inode: &Arc<Inode>,
        writing: &mut Writing,
        place: &Place<'_>,
        before: &Stat,
    ) -> FsResult<Option<Row>> {
        // Nobody else can have made another name since. A file system may count wrongly, so the known names are checked, too.
        let was_last = before.nlink == 1 && inode.names().is_empty() && !self.recorder.shared;
        let after = if was_last { None } else { inode.stat_named()? };
        let Some(after) = after else {
            let mut recorded = before.size;
            if writing.dirty.is_some() {
                recorded = recorded.max(inode.edits().tracking.lock().logged_size.unwrap_or(u64::MAX));
            }
            self.recorder.outboards.forget(inode.id.0, recorded);
            inode.note_unlinked();
            let forgotten = [self.recorder.forget_time(inode.id)?, self.recorder.forget_stand_in(inode.id)?];
            self.recorder.stream.note(forgotten.into_iter().flatten().collect());
            self.recorder.drop_content(inode, writing);
            return Ok(Some(table::delete(table::inode_key(inode.id))));
        };
        let Some(mut row) = self.recorder.inode_row(inode.id)? else {
            return Ok(None);
        };
        if row.matches(before) {
            row.ctime_ns = after.ctime_ns;
        }
        let gone = place.at();
        row.links.retain(|link| *link != gone);
        Ok(Some(table::set(table::inode_key(inode.id), &row)?))
    }

    pub(super) fn remove_dir(&self, parent: Ino, name: &OsStr, who: Caller) -> FsResult<()> {
        self.recorder.stream.admit(true)?;
        let place = self.place(parent, name)?;
        let (names, (inode, before)) = self.lock_leaving(&place, Some(Purpose::Use))?;
        let path = self.recorder.recorded_path(&place.dir, name)?;
        let known = self.recorder.name_row(place.dir.id, name)?;
        let intent = Intent::Remove { at: place.at(), inode: inode.id.0 };
        let (id, ()) = self.with_intent(intent, who, || place.unlink(AtFlags::REMOVEDIR))?;
        self.recorder.moved(&names, &path);
        inode.drop_name(place.dir.ino, name);
        if known.is_none() {
            self.recorder.intents.end_now(&[id]);
            return Ok(());
        }
        self.free_later(&inode, &before);
        let mut rows =
            vec![table::delete(table::name_key(place.dir.id, name)), table::delete(table::inode_key(inode.id))];
        rows.extend(self.recorder.forget_stand_in(inode.id)?);
        if let Some(path) = path {
            self.recorder.emit(&names, Cause::Mount, Op::Rmdir { path }, rows, vec![id]);
        } else {
            self.recorder.note(rows, vec![id]);
        }
        Ok(())
    }
}
