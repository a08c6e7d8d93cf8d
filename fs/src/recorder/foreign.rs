//! Tells the content that wizefs vouches for from foreign content.
//!
//! Foreign content stays foreign through every operation and crash, until its owner accepts it or a program replaces all of it.

use super::Recorder;
use crate::change::Cause;
use crate::content::hash_data;
use crate::error::FsResult;
use crate::inode::{Inode, Name, Writing};
use crate::stat::{Id, Kind, Stat};
use crate::table::{InodeRow, Settled};
use crate::vfs::NODE;
use rustix::fs::OFlags;
use std::sync::Arc;

/// An intent that says that a file had changed behind the mount. It ends with the changes reported before it is dropped.
pub(crate) struct ForeignIntent<'a> {
    recorder: &'a Recorder,
    id: Option<u64>,
}

impl ForeignIntent<'_> {
    /// Keep the intent until the content of the file is reported, if that is still to come.
    pub(crate) fn end_with_report(mut self, writing: &mut Writing) {
        if let Some(dirty) = &mut writing.dirty {
            dirty.intents.extend(self.id.take());
        }
    }
}

impl Drop for ForeignIntent<'_> {
    fn drop(&mut self) {
        if let Some(id) = self.id {
            self.recorder.note(Vec::new(), vec![id]);
        }
    }
}

impl Recorder {
    /// Call this before a file gets another name. Otherwise a recovery would blame that operation for foreign content.
    ///
    /// # Errors
    /// The intent cannot be written, or the table cannot be read.
    pub(crate) fn note_if_changed(&self, inode: &Inode, writing: &Writing, stat: &Stat) -> FsResult<ForeignIntent<'_>> {
        let mut noted = ForeignIntent { recorder: self, id: None };
        if inode.kind == Kind::File && writing.dirty.is_none() {
            let row = self.inode_row(inode.id)?;
            if !row.as_ref().is_some_and(|row| row.matches(stat)) {
                noted.id = Some(self.note_write(inode, row.as_ref().map(InodeRow::left), true, NODE)?);
            }
        }
        Ok(noted)
    }

    /// A writer has cut `inode` to nothing, so no foreign byte is left in it.
    pub(crate) fn emptied(&self, inode: &Inode) {
        if let Some(dirty) = inode.writing.lock().dirty.as_mut().filter(|dirty| dirty.cause == Cause::Foreign) {
            dirty.cause = Cause::Mount;
        }
    }

    /// Whether wizefs vouches for the content of a file. One that was touched or restored is read, and is known from then on if it
    /// has the recorded content.
    ///
    /// # Errors
    /// The file or the table cannot be read.
    pub(crate) fn vouches_for(&self, inode: &Arc<Inode>) -> FsResult<bool> {
        // A program writes it through the mount, or did so a moment ago.
        let is_written = || inode.writing.lock().dirty.as_ref().is_some_and(|dirty| dirty.cause != Cause::Foreign);
        if inode.kind != Kind::File || is_written() {
            return Ok(true);
        }
        let is_as_reported = || -> FsResult<bool> {
            let stat = inode.stat()?;
            Ok(self.inode_row(inode.id)?.is_some_and(|row| row.vouches_for(&stat)))
        };
        // Look again after taking the lock, which a change of attributes holds until the table has the new change time.
        Ok(is_as_reported()? || is_written() || is_as_reported()? || self.recognize_content(inode)?)
    }

    /// Call this before a change, without a lock. In a backing that was restored from a copy, the table has other inodes, and the
    /// change would be missing from the log.
    pub(crate) fn recognize_copy(&self, inode: &Arc<Inode>) {
        let recognize = || -> FsResult<()> {
            let is_known = self.behind.get().is_some() || inode.writing.lock().dirty.is_some();
            if is_known || inode.kind == Kind::Symlink || self.inode_row(inode.id)?.is_some() {
                return Ok(());
            }
            for name in inode.names() {
                self.recognize(&self.lock_names(), &self.path(&name.parent, &name.name)?, None)?;
            }
            self.vouches_for(inode).map(drop)
        };
        if let Err(error) = recognize() {
            // It counts as foreign, and `verify` reports it.
            tracing::debug!(ino = inode.ino.0, %error, "not recognized");
        }
    }

    /// Compare a file with the content that is recorded for each of its names.
    fn recognize_content(&self, inode: &Arc<Inode>) -> FsResult<bool> {
        let recorded = self.recorded_contents(inode)?;
        if recorded.is_empty() {
            return Ok(false);
        }
        let file = self.open_granted(inode, || inode.open(OFlags::RDONLY | OFlags::NONBLOCK))?;
        let stat = Stat::of_fd(&file)?;
        for (name, id, content) in recorded {
            let is_same = match (&content, self.outboards.data_hash(id.0)) {
                // While an encrypted bucket was a locked copy, the second hash was another one.
                (Settled::Hashed { hashes, .. }, _) => {
                    self.outboards.hash_again(&file, stat.size)?.is_some_and(|it| it.hashes.blake3 == hashes.blake3)
                }
                (_, Some(kept)) => hash_data(&file, stat.size, &mut || true)? == Some(kept),
                (_, None) => false,
            };
            if is_same {
                let path = self.path(&name.parent, &name.name)?;
                self.recognize_by(&self.lock_names(), &path, Some((&stat, content.hashes())))?;
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The names of a file for which content of its size is recorded and not foreign, with the recorded inode and that content.
    fn recorded_contents(&self, inode: &Arc<Inode>) -> FsResult<Vec<(Name, Id, Settled)>> {
        let size = inode.stat()?.size;
        let mut recorded = Vec::new();
        for name in inode.names() {
            // A name that it had earlier may be another file's now.
            if !name.holds(inode)? {
                continue;
            }
            let named = self.name_row(name.parent.id, &name.name)?.filter(|row| row.kind == Kind::File);
            let Some(id) = named.map(|row| Id(row.id)) else { continue };
            if let Some(row) = self.inode_row(id)?.filter(|row| row.size == size && !row.is_foreign()) {
                recorded.push((name, id, row.content));
            }
        }
        Ok(recorded)
    }
}
