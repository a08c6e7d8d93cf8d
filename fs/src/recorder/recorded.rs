//! What the table has for a path, whether or not the path still exists.
//!
//! Names in the table refer to the inodes that were reported, which may have changed since.

use super::{Namespace, Recorder};
use crate::change::{Hashes, Row};
use crate::error::FsResult;
use crate::inode::Inode;
use crate::intent::At;
use crate::owner_access::while_granted;
use crate::path::BucketPath;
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
    pub fn recorded_at(&self, path: &BucketPath) -> FsResult<Option<(At, NameRow)>> {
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
    fn recorded_names(&self, dir: Id) -> FsResult<Vec<(Vec<u8>, NameRow)>> {
        let prefix = table::name_prefix(dir);
        let rows = self.stream.rows(&prefix)?.into_iter();
        rows.map(|(key, row)| Ok((key[prefix.len()..].to_vec(), table::decode(&row)?))).collect()
    }

    /// Rows that remove the reported name at `at` and, for a directory, everything that is reported in it.
    ///
    /// # Errors
    /// The error of the sink.
    pub fn unrecord(&self, _names: &Namespace<'_>, at: At, row: &NameRow, rows: &mut Vec<Row>) -> FsResult<()> {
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
    pub fn recognize(
        &self,
        names: &Namespace<'_>,
        path: &BucketPath,
        content: Option<(&Stat, &Hashes)>,
    ) -> FsResult<()> {
        self.recognize_by(names, path, content.map(|(stat, hashes)| (stat, Some(hashes))))
    }

    /// As [`Recorder::recognize`], also for a file that is recorded without hashes.
    pub(super) fn recognize_by(
        &self,
        _names: &Namespace<'_>,
        path: &BucketPath,
        content: Option<(&Stat, Option<&Hashes>)>,
    ) -> FsResult<()> {
        let mut dir = self.inodes.root().clone();
        for name in path.components() {
            let (inode, stat) = self.inodes.open_name(&dir, name)?;
            let Some(row) = self.name_row(dir.id, name)?.filter(|row| row.kind == inode.kind) else { return Ok(()) };
            match inode.kind {
                Kind::File => return self.recognize_file((&dir, name), &row, (&inode, &stat), content),
                _ if row.id == inode.id.0 => {}
                _ => self.succeed((&dir, name), &row, (&inode, &stat))?,
            }
            dir = inode;
        }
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
            self.left_behind(dir, name, recorded, &mut rows)?;
            rows.extend(self.rows_of(inode.id, dir, name, stat, Settled::Symlink)?);
        }
        // Keep the reported state, because differences from it are still to be reported.
        if let (Some(was), Some(mut now)) = (was, self.inode_of(inode.id, &rows)?) {
            now.mode = was.mode;
            rows.push(table::set(table::inode_key(inode.id), &now)?);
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
    pub fn rehomed(&self, (was, now): (Id, Id), name: &[u8], row: &NameRow, rows: &mut Vec<Row>) -> FsResult<()> {
        rows.push(table::delete(table::name_key(was, OsStr::from_bytes(name))));
        rows.push(table::set(table::name_key(now, OsStr::from_bytes(name)), row)?);
        if let Some(mut inode) = self.inode_row(Id(row.id))? {
            for link in inode.links.iter_mut().filter(|(dir, link)| *dir == was.0 && link == name) {
                link.0 = now.0;
            }
            rows.push(table::set(table::inode_key(Id(row.id)), &inode)?);
        }
        Ok(())
    }

    /// Rows for the inode that had this name when it was reported, and no longer has it.
    fn left_behind(
        &self,
        dir: &Inode,
        name: &OsStr,
        recorded: &NameRow,
        rows: &mut Vec<Row>,
    ) -> FsResult<Option<InodeRow>> {
        let Some(was) = self.inode_row(Id(recorded.id))? else { return Ok(None) };
        let mut left = was.clone();
        left.links.retain(|(at, link)| (*at, link.as_slice()) != (dir.id.0, name.as_bytes()));
        let key = table::inode_key(Id(recorded.id));
        rows.push(if left.links.is_empty() { table::delete(key) } else { table::set(key, &left)? });
        Ok(Some(was))
    }

    fn recognize_file(
        &self,
        (dir, name): (&Arc<Inode>, &OsStr),
        recorded: &NameRow,
        (inode, stat): (&Arc<Inode>, &Stat),
        content: Option<(&Stat, Option<&Hashes>)>,
    ) -> FsResult<()> {
        let Some((hashed, found)) = content else { return Ok(()) };
        let same = |a: &Stat, b: &Stat| (a.dev, a.ino, a.size, a.ctime_ns) == (b.dev, b.ino, b.size, b.ctime_ns);
        let writing = inode.writing.lock();
        if writing.dirty.is_some() || !same(hashed, stat) {
            return Ok(());
        }
        let mut rows = Vec::new();
        let Some(was) = self.left_behind(dir, name, recorded, &mut rows)? else { return Ok(()) };
        // The permission bits may differ, because many programs restore files with others.
        if was.content.hashes() != found || was.size != stat.size {
            return Ok(());
        }
        let at = (dir.id.0, name.as_bytes().to_vec());
        // Its other names may have been recognised before.
        let mut links = match self.inode_row(inode.id)? {
            Some(row) if row.matches(stat) || recorded.id == inode.id.0 => row.links,
            _ => Vec::new(),
        };
        if !links.contains(&at) {
            links.push(at);
        }
        if recorded.id != inode.id.0 {
            self.outboards.moved(recorded.id, inode.id.0);
        }
        let is_foreign = was.is_foreign();
        let row = InodeRow { ctime_ns: stat.ctime_ns, mode: stat.mode, links, intent: self.intents.next() - 1, ..was };
        let row = row.marked(is_foreign);
        rows.push(table::set(table::inode_key(inode.id), &row)?);
        let name_row = NameRow { id: inode.id.0, kind: inode.kind };
        rows.push(table::set(table::name_key(dir.id, name), &name_row)?);
        self.stream.note(rows);
        Ok(())
    }
}
