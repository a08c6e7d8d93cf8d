//! Makes the table's rows for directories and symbolic links.

use super::Recorder;
use crate::change::{Mark, Row};
use crate::error::FsResult;
use crate::inode::Inode;
use crate::stat::{Id, Kind, Stat};
use crate::table::{self, InodeRow, NameRow, Settled};
use crate::vfs::Ino;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;
use std::sync::atomic::Ordering;

impl Recorder {
    /// Add rows for `dir` and the directories above it that are missing in the table, because a put in them implies them.
    ///
    /// # Errors
    /// The error of the sink or the backing.
    pub(crate) fn imply_dirs(&self, dir: &Arc<Inode>, rows: &mut Vec<Row>) -> FsResult<()> {
        let (mut at, mut dirs) = (dir.clone(), Vec::new());
        while at.ino != Ino::ROOT && !at.recorded.load(Ordering::Acquire) {
            let name = self.current_name(&at)?;
            let parent = name.parent.clone();
            dirs.push((at, name));
            at = parent;
        }
        for (at, name) in dirs.into_iter().rev() {
            match self.name_row(name.parent.id, &name.name)? {
                Some(row) if row.id == at.id.0 => {}
                Some(row) if row.kind == Kind::Directory => {
                    self.succeed((&name.parent, &name.name), &row, (&at, &at.stat()?))?;
                }
                _ => rows.extend(self.dir_rows(&at, &name.parent, &name.name, &at.stat()?)?),
            }
            at.recorded.store(true, Ordering::Release);
        }
        Ok(())
    }

    /// A directory was created at a name. If another directory was reported there and has disappeared without a report, the names
    /// reported in it are missing in the new one.
    ///
    /// # Errors
    /// The error of the sink.
    pub(crate) fn follows(&self, parent: &Inode, name: &OsStr, inode: &Arc<Inode>, stat: &Stat) -> FsResult<()> {
        match self.name_row(parent.id, name)? {
            Some(row) if row.kind == Kind::Directory && row.id != inode.id.0 => {
                self.succeed((parent, name), &row, (inode, stat))
            }
            _ => Ok(()),
        }
    }

    /// The rows of a directory with this name.
    ///
    /// # Errors
    /// The error of the sink.
    pub(crate) fn dir_rows(&self, inode: &Inode, parent: &Inode, name: &OsStr, stat: &Stat) -> FsResult<Vec<Row>> {
        self.rows_of(inode.id, parent, name, stat, Settled::Directory)
    }

    /// The rows of a directory or symbolic link that gets this name. A symbolic link keeps its other names.
    ///
    /// # Errors
    /// The error of the sink.
    pub(crate) fn rows_of(
        &self,
        id: Id,
        parent: &Inode,
        name: &OsStr,
        stat: &Stat,
        content: Settled,
    ) -> FsResult<Vec<Row>> {
        self.marked_rows_of(id, (parent, name), stat, content, Mark::None)
    }

    /// As [`Recorder::rows_of`], with a mark.
    pub(crate) fn marked_rows_of(
        &self,
        id: Id,
        (parent, name): (&Inode, &OsStr),
        stat: &Stat,
        content: Settled,
        mark: Mark,
    ) -> FsResult<Vec<Row>> {
        let at = (parent.id.0, name.as_bytes().to_vec());
        let others = if content == Settled::Symlink { self.inode_row(id)? } else { None };
        let mut links = others.map_or_else(Vec::new, |row| row.links);
        links.retain(|link| *link != at);
        links.push(at);
        let row = InodeRow {
            ctime_ns: stat.ctime_ns,
            size: stat.size,
            mode: stat.mode,
            content,
            links,
            intent: self.intents.next() - 1,
        };
        let row = row.marked(mark);
        let name_row = NameRow { id: id.0, kind: stat.kind };
        Ok(vec![table::set(table::inode_key(id), &row)?, table::set(table::name_key(parent.id, name), &name_row)?])
    }
}
