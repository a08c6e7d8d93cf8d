//! `accept`: the owner signs the current state of a path.
//!
//! That can be a file, a directory, a symbolic link, or a missing name.

use super::LoopbackBucket;
use crate::actor::Actors;
use crate::change::{Cause, Content, Evidence, Mark, Op};
use crate::error::{FsError, FsResult};
use crate::inode::Inode;
use crate::path::BucketPath;
use crate::stat::{Kind, Stat};
use crate::table::{self, Settled};
use rustix::io::Errno;
use std::sync::Arc;

impl LoopbackBucket {
    /// Record the current state of `path` as the owner's: the content of a file, a directory without its contents, or a symbolic
    /// link. If there is nothing that can be recorded, record the removal of what the ledger has at this path, with everything in
    /// it. Returns the number of the change.
    ///
    /// A removal or a directory gets `cause`, because it has no operation `accept`.
    ///
    /// # Errors
    /// `ENOENT` if the ledger has nothing there either; busy if a program is writing the file; `EINVAL` for the root.
    pub fn accept(&self, path: &BucketPath, cause: Cause) -> FsResult<u64> {
        self.admit_change(false)?;
        if path.is_root() {
            return Err(FsError::os("the root of a bucket cannot be accepted", Errno::INVAL));
        }
        let found = match self.find(path) {
            Err(error) if matches!(error.errno(), Errno::NOENT | Errno::NOTDIR) => None,
            found => Some(found?),
        };
        if found.as_ref().is_none_or(|(inode, _)| inode.kind != Kind::Directory) {
            // If its folder is gone too, the kernel finds that out by itself.
            drop(self.uncache(path));
        }
        match found {
            Some((inode, stat)) if inode.kind == Kind::File => self.accept_content(&inode, &stat),
            _ => {
                let number = self.accept_name(path, cause)?;
                self.recorder.stream.wait(number)?;
                Ok(number)
            }
        }
    }

    /// Record that something is gone which only the ledger knows, because it never arrived on this machine.
    ///
    /// # Errors
    /// `EEXIST` if something is there; the ledger accepts nothing.
    pub fn accept_loss(&self, path: &BucketPath, is_directory: bool) -> FsResult<u64> {
        self.admit_change(false)?;
        let names = self.recorder.lock_names();
        if self.find(path).is_ok() {
            return Err(FsError::os(path.to_string(), Errno::EXIST));
        }
        let gone = Op::gone(is_directory, path.clone());
        let number = self.recorder.emit(&names, Cause::Put, gone, Vec::new(), Vec::new());
        drop(names);
        self.recorder.stream.wait(number)?;
        Ok(number)
    }

    fn accept_content(&self, inode: &Arc<Inode>, stat: &Stat) -> FsResult<u64> {
        let before = Stat { mtime_ns: i64::MIN, ..*stat };
        let mut writing = inode.writing.lock();
        let cause = writing.dirty.as_ref().map_or(Cause::Foreign, |dirty| dirty.cause);
        let writers = self.recorder.replace_actors(inode, Actors::default());
        self.recorder.mark_dirty(inode, &mut writing, Vec::new(), Cause::Put, &before);
        if let Some(dirty) = &mut writing.dirty {
            (dirty.accepted, dirty.cause) = (true, Cause::Put);
        }
        drop(writing);
        let accepted = self.settled(inode).inspect_err(|_| {
            // The owner has not accepted any later writes.
            if let Some(dirty) = &mut inode.writing.lock().dirty {
                (dirty.accepted, dirty.cause) = (false, cause);
                let meanwhile = self.recorder.replace_actors(inode, writers);
                self.recorder.add_actors(inode, &meanwhile.without(&self.recorder.acting(Cause::Put)));
            }
        });
        if let Some(kernel) = self.recorder.kernel() {
            kernel.content_changed(inode.ino);
        }
        Ok(accepted?.number)
    }

    /// Accept a directory, a symbolic link, or a missing name.
    fn accept_name(&self, path: &BucketPath, cause: Cause) -> FsResult<u64> {
        let names = self.recorder.lock_names();
        let (dir, name) = path.split_last().ok_or(Errno::INVAL)?;
        // Look again, now that names cannot change.
        let there = match self.find(path) {
            Err(error) if matches!(error.errno(), Errno::NOENT | Errno::NOTDIR) => None,
            found => Some(found?).filter(|(inode, _)| matches!(inode.kind, Kind::Directory | Kind::Symlink)),
        };
        let Some((inode, stat)) = there else {
            let recorded = self.recorder.recorded_at(path)?;
            let (at, row) = recorded.ok_or_else(|| FsError::os(path.to_string(), Errno::NOENT))?;
            let mut rows = Vec::new();
            self.recorder.unrecord(&names, at, &row, &mut rows)?;
            let op = Op::gone(row.kind == Kind::Directory, path.clone());
            return Ok(self.recorder.emit(&names, cause, op, rows, Vec::new()));
        };
        self.recorder.recognize(&names, if inode.kind == Kind::Directory { path } else { &dir }, None)?;
        let (parent, _) = self.find(&dir)?;
        let mut rows = Vec::new();
        if let Some(row) = self.recorder.name_row(parent.id, name)?.filter(|row| row.id != inode.id.0) {
            self.recorder.unrecord(&names, (parent.id.0, name.as_encoded_bytes().to_vec()), &row, &mut rows)?;
        }
        self.recorder.imply_dirs(&parent, &mut rows)?;
        let op = if inode.kind == Kind::Directory {
            rows.extend(self.recorder.dir_rows(&inode, &parent, name, &stat)?);
            Op::Mkdir { path: path.clone(), mode: stat.mode }
        } else {
            rows.extend(self.recorder.marked_rows_of(
                inode.id,
                (&parent, name),
                &stat,
                Settled::Symlink,
                Mark::Accepted,
            )?);
            let target = rustix::fs::readlinkat(&*inode.fd()?, "", Vec::new())?.into_bytes();
            Op::Accept(table::put(path.clone(), Content::Symlink { target }, &stat, Evidence::Lease))
        };
        let cause = if inode.kind == Kind::Directory { cause } else { Cause::Put };
        Ok(self.recorder.emit(&names, cause, op, rows, Vec::new()))
    }
}
