//! Writes, flushes and syncs open files.

use super::LoopbackFs;
use crate::error::FsResult;
use crate::handle::FileHandle;
use crate::inode::Inode;
use crate::privilege::without_fsetid;
use crate::recorder::{Alteration, Edit, Loss};
use crate::settle::Outcome;
use crate::vfs::{CopyRange, Durability, Fh, NODE};
use parking_lot::RwLockReadGuard;
use rustix::fs::FallocateFlags;
use rustix::io::{Errno, ReadWriteFlags};
use std::fs::File;
use std::io::{self, IoSlice};
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// How often a `close` hashes a file if another holder of the descriptor keeps writing it.
const TRIES: usize = 3;
/// `copy_file_range` works in parts of this size, because a snapshot waits for the present one.
const COPY_BYTES: u64 = 2 << 20;

/// Append `data` to the file, even if another program appends at the same time.
pub(super) fn append_all(file: &File, mut data: &[u8]) -> FsResult<()> {
    while !data.is_empty() {
        match rustix::io::pwritev2(file, &[IoSlice::new(data)], 0, ReadWriteFlags::APPEND) {
            Ok(0) => return Err(io::Error::from(io::ErrorKind::WriteZero).into()),
            Ok(written) => data = &data[written..],
            Err(Errno::INTR) => {}
            Err(errno) => return Err(errno.into()),
        }
    }
    Ok(())
}

impl LoopbackFs {
    /// An open file.
    ///
    /// # Errors
    /// `EBADF`.
    pub(crate) fn handle(&self, fh: Fh) -> FsResult<Arc<FileHandle>> {
        self.files.get(fh)
    }

    /// Change the backing file behind `fh` by `write`, which stores `data`.
    ///
    /// # Errors
    /// Those of `write`; the change could not be noted.
    pub(crate) fn write_with(
        &self,
        fh: Fh,
        data: &[u8],
        drop_set_id: bool,
        write: impl FnOnce(&File, &Edit<'_>) -> FsResult<()>,
    ) -> FsResult<usize> {
        let handle = self.files.get(fh)?;
        let (_writing, edit) = self.begin_change(&handle)?;
        let file = handle.file()?;
        if drop_set_id {
            // A request before this write has already cleared the bit that depends on the groups of the writer.
            self.drop_set_id(&handle.inode, file, NODE)?;
        }
        write(file, &edit)?;
        Ok(data.len())
    }

    /// The files that programs have open for writing. A durable close may have reported them, although they are still open.
    pub(crate) fn open_for_writing(&self) -> Vec<Arc<Inode>> {
        self.files.filter_map(|handle| handle.writable().then(|| handle.inode.clone()))
    }

    /// The content is about to change through `handle`. It is not recorded until the result is dropped.
    fn begin_change<'a>(&'a self, handle: &'a FileHandle) -> FsResult<(RwLockReadGuard<'a, ()>, Edit<'a>)> {
        self.recorder.expect_not_closing()?;
        let secured = self.recorder.before_loss(&handle.inode, Loss::Bytes)?;

        let writing = handle.writes.read();
        self.written_again(handle)?;

        let edit = self.recorder.begin_edit(secured)?;
        edit.attribute_to(handle);
        Ok((writing, edit))
    }

    /// A flushed handle is written again, through a duplicate descriptor or a mapping that outlives the `close`.
    fn written_again(&self, handle: &FileHandle) -> FsResult<()> {
        // If the bucket has moved, the change is found later. The pages of a mapping would be lost if this failed.
        if !handle.flushed.load(Ordering::Acquire) || !self.recorder.stream.records_programs() {
            return Ok(());
        }
        // Counts this handle once more as a writer, which notes an intent if the content has been reported in the meantime. The
        // mark is removed only after that, so that other writes through the handle wait for the intent too.
        let _acting = handle.by.act();
        self.recorder.begin_write(&handle.inode, false, NODE)?;
        if self.recorder.passes_through(&handle.inode) && self.recorder.writes_unseen(handle.flags) {
            self.recorder.track_unseen(&handle.inode, handle.flags);
        }
        self.recorder.end_write(&handle.inode, handle.flushed.swap(false, Ordering::AcqRel));
        Ok(())
    }

    /// Handle a `close(2)` of one descriptor. A file can have several.
    pub(super) fn flushed(&self, handle: &FileHandle) -> FsResult<()> {
        if handle.writable() {
            let _no_write = handle.writes.write();
            // Count it under the lock, before `written_again` can see the mark and remove it.
            let mut writing = handle.inode.writing.lock();
            writing.flushed += u32::from(!handle.flushed.swap(true, Ordering::AcqRel));
        }
        match self.recorder.durability {
            Durability::Close | Durability::Strict if handle.changes() => self.record_now(handle)?,
            Durability::Relaxed | Durability::Close | Durability::Strict => return Ok(()),
        }
        if handle.writable() && self.recorder.passes_through(&handle.inode) {
            // A duplicate of the descriptor may still write unseen until the release.
            self.written_again(handle)?;
        }
        Ok(())
    }

    pub(super) fn sync_file(&self, fh: Fh, data_only: bool) -> FsResult<()> {
        let handle = self.files.get(fh)?;
        handle.sync(data_only)?;
        if handle.writable() {
            self.recorder.expect_unreplaced(&handle.inode)?;
        }
        // This also applies to a read-only descriptor, because `fsync` concerns the file.
        self.recorder.intents.sync()?;
        self.recorder.note_fsync(&handle.inode);
        if self.recorder.durability == Durability::Strict {
            self.record_now(&handle)?;
        }
        Ok(())
    }

    /// Report the content, and wait until the ledger has it. If other programs are still writing, report the size only.
    fn record_now(&self, handle: &FileHandle) -> FsResult<()> {
        if handle.writable() && !self.recorder.stream.records_programs() {
            return Err(Errno::ROFS.into());
        }
        self.recorder.stream.expect_running()?;
        let mut outcome = Outcome::Changed;
        let is_hollow = self.recorder.is_hollow(&handle.inode);
        for _ in 0..TRIES {
            if outcome == Outcome::Changed && !is_hollow {
                outcome = self.recorder.settle(&handle.inode, handle.writable())?;
            }
        }
        let is_logged = self.recorder.is_as_logged(&handle.inode, &handle.inode.writing.lock());
        if !matches!(outcome, Outcome::Done(_)) && (!is_logged || self.recorder.has_unseen_writer(&handle.inode)) {
            self.recorder.report_open(&handle.inode)?;
        }
        let number = self.recorder.stream.last();
        self.recorder.stream.wait(number)
    }

    pub(super) fn allocate(&self, fh: Fh, mode: FallocateFlags, offset: u64, len: u64) -> FsResult<()> {
        let handle = self.files.get(fh)?;
        let (_writing, edit) = self.begin_change(&handle)?;
        let file = handle.file()?;
        let range = if mode.intersects(FallocateFlags::COLLAPSE_RANGE | FallocateFlags::INSERT_RANGE) {
            offset..u64::MAX
        } else if mode.intersects(FallocateFlags::PUNCH_HOLE | FallocateFlags::ZERO_RANGE) {
            offset..offset.saturating_add(len)
        } else {
            0..0
        };
        let allocate = || without_fsetid(|| rustix::fs::fallocate(file, mode, offset, len));
        Ok(edit.apply(file, Alteration::Other(range), allocate)?)
    }

    pub(super) fn copy(&self, range: CopyRange) -> FsResult<usize> {
        let from = self.files.get(range.from.0)?;
        let to = self.files.get(range.to.0)?;
        let total = range.len.min(i32::MAX as u64);

        let mut done = 0;
        while done < total {
            let len = COPY_BYTES.min(total - done);
            match self.copy_part((&from, range.from.1 + done), (&to, range.to.1 + done), len) {
                Ok(copied) if copied == len => done += copied,
                Ok(copied) => return Ok((done + copied) as usize),
                Err(error) if done == 0 => return Err(error),
                // The next call gets the error, as after a short write.
                Err(_) => break,
            }
        }
        Ok(done as usize)
    }

    fn copy_part(
        &self,
        (from, mut from_at): (&FileHandle, u64),
        (to, mut to_at): (&FileHandle, u64),
        len: u64,
    ) -> FsResult<u64> {
        let (_writing, edit) = self.begin_change(to)?;
        let alteration = Alteration::Other(to_at..to_at.saturating_add(len));

        let source = from.file()?;
        let target = to.file()?;
        let copy = || rustix::fs::copy_file_range(source, Some(&mut from_at), target, Some(&mut to_at), len as usize);
        Ok(edit.apply(target, alteration, || without_fsetid(copy))? as u64)
    }
}
