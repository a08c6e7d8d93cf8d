//! What the table has for a path, whether or not the path still exists.
//!
//! Names in the table refer to the inodes that were reported, which may have changed since.

use super::examine::Link;
use super::{Namespace, Recorder};
use crate::change::{Hashes, Row};
use crate::error::FsResult;
use crate::inode::{Inode, Name, Writing};
use crate::intent::At;
use crate::owner_access::while_granted;
use crate::path::BucketPath;
use crate::recorder::at_of;
use crate::stat::{Id, Kind, Stat};
use crate::table::{self, InodeRow, NameRow, Settled};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::fs::File;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

impl Recorder {
    /// Call `open` for the file `inode`, whatever its permission bits say. If that updates the change time of a reported file, the
    /// table gets the new time, so that the file does not count as changed behind the mount.
    ///
    /// # Errors
    /// The error of `open`, or of the sink.
    pub(crate) fn open_granted(&self, inode: &Inode, open: impl Fn() -> FsResult<File>) -> FsResult<File> {
        match open() {
            Err(error) if error.errno() == Errno::ACCESS => {}
            opened => return opened,
        }
        // Hold this to the end. Otherwise a new writer would see a change time that is newer than the one in the table.
        let writing = inode.writing.lock();
        let before = inode.stat()?;
        let file = while_granted(inode.fd()?, open)?;
        let after = inode.stat()?;
        let is_unchanged = writing.dirty.is_none() && (after.size, after.mtime_ns) == (before.size, before.mtime_ns);
        if let Some(row) = self.inode_row(inode.id)?.filter(|row| is_unchanged && row.matches(&before)) {
            let row = InodeRow { ctime_ns: after.ctime_ns, ..row };
            self.note(vec![table::set(table::inode_key(inode.id), &row)?], Vec::new());
        }
        Ok(file)
    }

    /// The position and row that the table has for `path`; `None` if it has nothing there.
    ///
    /// # Errors
    /// The error of the sink.
    pub(crate) fn recorded_at(&self, path: &BucketPath) -> FsResult<Option<(At, NameRow)>> {
        let (mut dir, mut recorded) = (Id::ROOT, None);
        for name in path.components() {
            let Some(row) = self.name_row(dir, name)? else { return Ok(None) };
            let at = (dir.0, name.as_bytes().to_vec());
            dir = Id(row.id);
            recorded = Some((at, row));
        }
        Ok(recorded)
    }

    /// The reported names of a directory in byte order, as they will be when everything has been delivered. The caller holds the
    /// namespace lock.
    ///
    /// # Errors
    /// The error of the sink.
    pub(super) fn recorded_names(&self, dir: Id) -> FsResult<Vec<(Vec<u8>, NameRow)>> {
        let prefix = table::name_prefix(dir);
        let rows = self.stream.rows(&prefix)?.into_iter();
        rows.map(|(key, row)| Ok((key[prefix.len()..].to_vec(), table::decode(&row)?))).collect()
    }

    /// Rows that remove the reported name at `at` and, for a directory, everything that is reported in it.
    ///
    /// # Errors
    /// The error of the sink.
    pub(crate) fn unrecord(&self, _names: &Namespace<'_>, at: At, row: &NameRow, rows: &mut Vec<Row>) -> FsResult<()> {
        let mut gone = vec![(at, row.clone())];
        while let Some((at, row)) = gone.pop() {
            rows.push(table::delete(table::name_key(Id(at.0), OsStr::from_bytes(&at.1))));
            if row.kind == Kind::Directory {
                let below = self.recorded_names(Id(row.id))?.into_iter();
                gone.extend(below.map(|(name, below)| ((row.id, name), below)));
                rows.push(table::delete(table::inode_key(Id(row.id))));
            } else if let Some(mut inode) = self.inode_row(Id(row.id))? {
                inode.links.retain(|link| *link != at);
                let key = table::inode_key(Id(row.id));
                rows.push(if inode.links.is_empty() { table::delete(key) } else { table::set(key, &inode)? });
            }
        }
        Ok(())
    }

    /// Accept the file at `path` as the one in the table, even if its inode is different, as in a tree that was restored from a
    /// copy. Directories and symbolic links are recognised by name. A file is recognised by its hashes, with the attributes that
    /// it had before it was hashed.
    ///
    /// # Errors
    /// The error of the sink or the backing.
    pub(crate) fn recognize(
        &self,
        names: &Namespace<'_>,
        path: &BucketPath,
        content: Option<(&Stat, &Hashes)>,
    ) -> FsResult<()> {
        let mut dir = self.inodes.root().clone();
        for name in path.components() {
            let (inode, stat) = self.inodes.open_name(&dir, name)?;
            self.detach_if_moved((&dir, name), &inode)?;
            let Some(row) = self.name_row(dir.id, name)?.filter(|row| row.kind == inode.kind) else {
                dir = inode;
                continue;
            };
            match inode.kind {
                Kind::File => {
                    let Some(content) = content else { return Ok(()) };
                    let link = self.link_at(Name { parent: dir, name: name.to_owned() }, path.clone())?;
                    return self.recognize_file(names, &link, &inode, content);
                }
                _ if row.id == inode.id.0 => {}
                _ => self.succeed((&dir, name), &row, (&inode, &stat))?,
            }
            dir = inode;
        }
        Ok(())
    }

    /// A directory was moved behind the mount. The ledger still has it under its former name, so the rows for that get an id which no
    /// inode has. The directory is then a new one. The caller holds the namespace lock.
    fn detach_if_moved(&self, (dir, name): (&Inode, &OsStr), inode: &Inode) -> FsResult<()> {
        if inode.kind != Kind::Directory || self.behind.get().is_some() {
            return Ok(());
        }
        let Some(row) = self.inode_row(inode.id)? else { return Ok(()) };
        let Some((parent, former)) = row.links.first() else { return Ok(()) };
        let former = OsStr::from_bytes(former);
        if (*parent, former) == (dir.id.0, name) {
            return Ok(());
        }

        // A bind mount has it in both places.
        let is_still_there = match self.dir_by_rows(Id(*parent))? {
            Some(parent) => Name { parent, name: former.to_owned() }.holds(inode)?,
            None => false,
        };
        let is_named = |row: Option<NameRow>| row.is_some_and(|row| row.id == inode.id.0);
        if is_still_there || is_named(self.name_row(dir.id, name)?) {
            return Ok(());
        }

        let stand_in = Id::of(inode.id.0, crate::stream::now_us().cast_signed());
        let mut rows = vec![table::delete(table::inode_key(inode.id)), table::set(table::inode_key(stand_in), &row)?];
        if is_named(self.name_row(Id(*parent), former)?) {
            rows.push(table::set(table::name_key(Id(*parent), former), &NameRow { id: stand_in.0, kind: inode.kind })?);
        }
        for (child, row) in self.recorded_names(inode.id)? {
            self.rehomed((inode.id, stand_in), &child, &row, &mut rows)?;
        }
        self.stream.note(rows);
        inode.recorded.store(false, std::sync::atomic::Ordering::Release);
        Ok(())
    }

    /// `inode` replaces the inode that was reported with this name: a symbolic link, or a directory with its contents. The caller
    /// holds the namespace lock.
    ///
    /// # Errors
    /// The error of the sink.
    pub(super) fn succeed(
        &self,
        (dir, name): (&Inode, &OsStr),
        recorded: &NameRow,
        (inode, stat): (&Arc<Inode>, &Stat),
    ) -> FsResult<()> {
        let was = self.inode_row(Id(recorded.id))?;
        let mut rows = Vec::new();
        if inode.kind == Kind::Directory {
            rows.push(table::delete(table::inode_key(Id(recorded.id))));
            for (child, row) in self.recorded_names(Id(recorded.id))? {
                self.rehomed((Id(recorded.id), inode.id), &child, &row, &mut rows)?;
            }
            rows.extend(self.dir_rows(inode, dir, name, stat)?);
        } else {
            self.left_behind(dir, name, Id(recorded.id), &mut rows)?;
            rows.extend(self.rows_of(inode.id, dir, name, stat, Settled::Symlink)?);
        }
        // Keep the reported state, because differences from it are still to be reported.
        if let (Some(was), Some(mut now)) = (was, self.inode_of(inode.id, &rows)?) {
            now.mode = was.mode;
            rows.push(table::set(table::inode_key(inode.id), &now.marked(was.mark()))?);
        }
        self.stream.note(rows);
        Ok(())
    }

    fn inode_of(&self, id: Id, rows: &[Row]) -> FsResult<Option<InodeRow>> {
        let key = table::inode_key(id);
        let row = rows.iter().rev().find(|row| row.key == key).and_then(|row| row.value.as_deref());
        Ok(row.map(table::decode).transpose()?)
    }

    /// Rows for a name that was reported in the directory `was`, and now belongs to the directory `now`.
    ///
    /// # Errors
    /// The error of the sink.
    pub(crate) fn rehomed(
        &self,
        (was, now): (Id, Id),
        name: &[u8],
        row: &NameRow,
        rows: &mut Vec<Row>,
    ) -> FsResult<()> {
        rows.push(table::delete(table::name_key(was, OsStr::from_bytes(name))));
        rows.push(table::set(table::name_key(now, OsStr::from_bytes(name)), row)?);
        if let Some(mut inode) = self.inode_row(Id(row.id))? {
            for link in inode.links.iter_mut().filter(|(dir, _)| *dir == was.0) {
                link.0 = now.0;
            }
            rows.push(table::set(table::inode_key(Id(row.id)), &inode)?);
        }
        Ok(())
    }

    /// Rows for the inode that had this name when it was reported, and no longer has it.
    pub(super) fn left_behind(&self, dir: &Inode, name: &OsStr, id: Id, rows: &mut Vec<Row>) -> FsResult<()> {
        let Some(mut left) = self.inode_row(id)? else { return Ok(()) };
        left.links.retain(|(at, link)| (*at, link.as_slice()) != (dir.id.0, name.as_bytes()));
        let key = table::inode_key(id);
        rows.push(if left.links.is_empty() { table::delete(key) } else { table::set(key, &left)? });
        Ok(())
    }

    fn recognize_file(
        &self,
        names: &Namespace<'_>,
        link: &Link,
        inode: &Arc<Inode>,
        (hashed, found): (&Stat, &Hashes),
    ) -> FsResult<()> {
        let writing = inode.writing.lock();
        let stat = inode.stat()?;
        let is_unchanged = writing.dirty.is_none() && stat.same_file(hashed) && stat.same_times(hashed);
        if is_unchanged && link.recorded.as_ref().is_some_and(|(_, was)| was.content.hashes() == Some(found)) {
            self.succeed_file(names, link, (inode, &writing), &stat, false)?;
        }
        Ok(())
    }

    /// Give a file the row that the table has under one of its names. It has that content, unless it `differs` by damage.
    pub(super) fn succeed_file(
        &self,
        names: &Namespace<'_>,
        link: &Link,
        (inode, writing): (&Arc<Inode>, &Writing),
        stat: &Stat,
        differs: bool,
    ) -> FsResult<()> {
        let Some((id, compared)) = &link.recorded else { return Ok(()) };
        let mut taken = vec![at_of(&link.name)];
        if *id != inode.id && stat.nlink > 1 {
            taken.extend(self.copied_links(names, compared, inode)?);
        }
        let Some(was) = self.inode_row(*id)?.filter(|was| was.content == compared.content) else { return Ok(()) };
        let mut was = self.as_in_ledger(*id, was)?;

        let mut rows: Vec<Row> = Vec::new();
        if *id != inode.id {
            was.links.retain(|at| !taken.contains(at));
            let key = table::inode_key(*id);
            rows.push(if was.links.is_empty() { table::delete(key) } else { table::set(key, &was)? });
            rows.extend(self.forget_time(*id)?);
            self.outboards.moved(id.0, inode.id.0);
        }

        // Its other names may have been recognised before.
        let mut links = match self.inode_row(inode.id)? {
            Some(row) if row.matches(stat) || *id == inode.id => row.links,
            _ => Vec::new(),
        };
        for at in taken {
            let name_row = NameRow { id: inode.id.0, kind: inode.kind };
            rows.push(table::set(table::name_key(Id(at.0), OsStr::from_bytes(&at.1)), &name_row)?);
            if !links.contains(&at) {
                links.push(at);
            }
        }

        // The permission bits may differ, because many programs restore files with others.
        let mark = was.mark();
        let intent = if writing.dirty.is_some() { was.last_intent() } else { self.intents.next() - 1 };
        let row = InodeRow { ctime_ns: stat.ctime_ns, mode: stat.mode, links, intent, ..was };
        rows.push(table::set(table::inode_key(inode.id), &row.marked(mark).differing(differs))?);
        self.stream.note(rows);

        if !self.has_seen_time(inode.id, &link.path, stat.mtime_ns)? {
            self.note_time(inode.id, stat.mtime_ns);
        }
        Ok(())
    }

    /// The recorded names of a file that its copy `inode` has too.
    fn copied_links(&self, names: &Namespace<'_>, recorded: &InodeRow, inode: &Inode) -> FsResult<Vec<At>> {
        // Recognising a folder changes the ids that the other names refer to.
        let mut places: Vec<(BucketPath, &OsStr)> = Vec::new();
        for (dir, name) in &recorded.links {
            places.extend(self.recorded_folder(Id(*dir))?.map(|folder| (folder, OsStr::from_bytes(name))));
        }

        let mut links: Vec<At> = Vec::new();
        for (folder, name) in places {
            // `verify` reports a folder that is missing.
            let Ok(parent) = self.open_path(&folder) else { continue };
            let name = Name { parent, name: name.to_owned() };
            if name.holds(inode)? {
                self.recognize(names, &folder, None)?;
                links.push(at_of(&name));
            }
        }
        Ok(links)
    }

    /// The inode at a path of the backing.
    pub(crate) fn open_path(&self, path: &BucketPath) -> FsResult<Arc<Inode>> {
        path.components().try_fold(self.inodes.root().clone(), |dir, name| Ok(self.inodes.open_name(&dir, name)?.0))
    }

    /// The path that a reported directory has in the ledger.
    pub(crate) fn recorded_folder(&self, dir: Id) -> FsResult<Option<BucketPath>> {
        path_by_rows(dir, |id| self.inode_row(id))
    }
}

/// The first path of an inode in a table whose rows `row_of` returns.
pub(super) fn path_by_rows(
    mut id: Id,
    row_of: impl Fn(Id) -> FsResult<Option<InodeRow>>,
) -> FsResult<Option<BucketPath>> {
    let mut names: Vec<Vec<u8>> = Vec::new();
    while id != Id::ROOT {
        let Some((parent, name)) = row_of(id)?.and_then(|row| row.links.into_iter().next()) else { return Ok(None) };
        names.push(name);
        id = Id(parent);
    }

    names.reverse();
    Ok(super::if_short(BucketPath::new(names.join(&b'/')))?)
}
