//! The content of one encrypted file, read and changed in steps. Between any two of them a kill or a power cut leaves a file that
//! opens.
//!
//! The bytes after the end of the content are set to zero before the file grows, because a crash may have left data there.

use super::disk::Disk;
use crate::cipher::{
    BucketKeys, FileId, Opener, RECORD_BYTES, Record, Sealer, TEXT_BYTES, id_of, is_hole, opened_size, stored_size,
    text,
};
use crate::error::{FsError, FsResult};
use rustix::fs::FallocateFlags;
use rustix::io::Errno;
use rustix::rand::{GetRandomFlags, getrandom};
use std::cell::RefCell;
use std::sync::OnceLock;

const RECORD: u64 = RECORD_BYTES as u64;
const TEXT: u64 = TEXT_BYTES as u64;
/// Records that are written or read at once: those of the longest request of the kernel, wherever it begins.
const RECORDS_AT_ONCE: u64 = 262;
/// The longest content: the stored file must be one that Linux can have.
const SIZE_MAX: u64 = i64::MAX as u64 / RECORD * TEXT;

thread_local! {
    /// A buffer for records, which each thread uses again.
    static RECORDS: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

/// The state of an open encrypted file.
#[derive(Debug)]
pub(super) struct Content {
    /// Length of the stored file.
    stored: u64,
    size: u64,
    id: OnceLock<FileId>,
    /// Whether the bytes after the end are zeros.
    is_tidy: bool,
}

fn damaged(what: &str) -> FsError {
    FsError::Damaged(format!("{what} was not stored by this bucket, or is damaged"))
}

fn random<const N: usize>() -> FsResult<[u8; N]> {
    let mut bytes = [0; N];
    getrandom(&mut bytes, GetRandomFlags::empty())?;
    Ok(bytes)
}

/// The records in `bytes`.
fn records(bytes: &mut [u8]) -> impl Iterator<Item = &mut Record> {
    bytes.as_chunks_mut().0.iter_mut()
}

impl Content {
    /// The content of a stored file with this length.
    ///
    /// # Errors
    /// [`FsError::Damaged`] for a length that no stored file has.
    pub(super) fn new(stored: u64) -> FsResult<Self> {
        let size = opened_size(stored).ok_or_else(|| damaged("the file"))?;
        Ok(Self { stored, size, id: OnceLock::new(), is_tidy: stored == 0 })
    }

    /// Bytes of content.
    pub(super) fn size(&self) -> u64 {
        self.size
    }

    /// The id of the file, from the first record that is not a hole.
    fn id(&self, disk: &impl Disk) -> FsResult<Option<&FileId>> {
        if self.stored > 0 && self.id.get().is_none() {
            let mut at = 0;
            while let Some(data) = disk.next_data(at)?.map(|data| data / RECORD * RECORD).filter(|at| *at < self.stored)
            {
                let mut start = [0; 16];
                disk.read(&mut start, data)?;
                if let Some(id) = id_of(&start) {
                    return Ok(Some(self.id.get_or_init(|| id)));
                }
                at = data + RECORD;
            }
        }
        Ok(self.id.get())
    }

    /// Read at `offset`; fewer bytes than asked only at the end.
    pub(super) fn read(&self, keys: &BucketKeys, disk: &impl Disk, offset: u64, buf: &mut [u8]) -> FsResult<usize> {
        let length = self.size.saturating_sub(offset).min(buf.len() as u64) as usize;
        let (mut at, mut left) = (offset, &mut buf[..length]);
        let id = if left.is_empty() { None } else { self.id(disk)? };
        let mut opener = Opener::new(keys);
        while !left.is_empty() {
            let first = at / TEXT;
            let count = ((at + left.len() as u64 - 1) / TEXT - first + 1).min(RECORDS_AT_ONCE);
            RECORDS.with_borrow_mut(|bytes| -> FsResult<()> {
                let bytes = room(bytes, count);
                disk.read(bytes, first * RECORD)?;
                for (index, record) in (first..).zip(records(bytes)) {
                    opener.open(id, index, record).map_err(|_| damaged(&format!("record {index}")))?;
                    let text = &text(record)[(at - index * TEXT) as usize..];
                    let length = text.len().min(left.len());
                    let (now, later) = std::mem::take(&mut left).split_at_mut(length);
                    now.copy_from_slice(&text[..length]);
                    (left, at) = (later, at + length as u64);
                }
                Ok(())
            })?;
        }
        Ok(length)
    }

    /// Write `data` at `at`, and return how much of it was written. The file stays readable after an error.
    pub(super) fn write(&mut self, keys: &BucketKeys, disk: &impl Disk, at: u64, data: &[u8]) -> FsResult<usize> {
        let end = at.checked_add(data.len() as u64).filter(|end| *end <= SIZE_MAX).ok_or(Errno::FBIG)?;
        let before = self.size;
        let Err(error) = self.write_steps(keys, disk, (at, end), data) else { return Ok(data.len()) };
        self.look_again(disk);
        // The disk became full on the way. The file has grown by what fitted, as on every disk.
        if self.size > before.max(at) { Ok((self.size.min(end) - at) as usize) } else { Err(error) }
    }

    fn write_steps(
        &mut self,
        keys: &BucketKeys,
        disk: &impl Disk,
        (mut at, end): (u64, u64),
        mut data: &[u8],
    ) -> FsResult<()> {
        if end > self.size {
            self.prepare_growth(keys, disk)?;
        }
        if data.is_empty() {
            return Ok(());
        }
        let id = match self.id(disk)? {
            Some(id) => *id,
            None => random()?,
        };
        let mut sealer = Sealer::new(keys, random()?);
        while !data.is_empty() {
            let first = at / TEXT;
            let count = ((end - 1) / TEXT - first + 1).min(RECORDS_AT_ONCE);
            let length = ((first + count) * TEXT).min(end) - at;
            let (now, later) = data.split_at(length as usize);
            RECORDS.with_borrow_mut(|bytes| -> FsResult<()> {
                let bytes = room(bytes, count);
                self.fill(keys, disk, (at, now), (first, &mut *bytes))?;
                (first..).zip(records(bytes)).for_each(|(index, record)| sealer.seal(&id, index, record));
                Ok(disk.write(bytes, first * RECORD)?)
            })?;
            (at, data) = (at + length, later);
        }
        self.id.get_or_init(|| id);
        if end > self.size {
            self.set_len(disk, end)?;
        }
        Ok(())
    }

    /// Put the content of records into `bytes`: `data` at `at`, and the old content around it.
    fn fill(
        &self,
        keys: &BucketKeys,
        disk: &impl Disk,
        (at, data): (u64, &[u8]),
        (first, bytes): (u64, &mut [u8]),
    ) -> FsResult<()> {
        let end = at + data.len() as u64;
        for (index, record) in (first..).zip(records(bytes)) {
            let start = index * TEXT;
            let (from, to) = (at.max(start), end.min(start + TEXT));
            let known = self.size.clamp(start, start + TEXT);
            if from > start || to < known {
                self.open_record(keys, disk, index, record)?;
            }
            text(record)[(from - start) as usize..(to - start) as usize]
                .copy_from_slice(&data[(from - at) as usize..(to - at) as usize]);
            text(record)[(to.max(known) - start) as usize..].fill(0);
        }
        Ok(())
    }

    /// Read and open one record. Bytes after the end of the content become zeros.
    fn open_record(&self, keys: &BucketKeys, disk: &impl Disk, index: u64, record: &mut Record) -> FsResult<()> {
        let known = self.size.saturating_sub(index * TEXT).min(TEXT) as usize;
        if known == 0 {
            text(record).fill(0);
            return Ok(());
        }
        disk.read(record, index * RECORD)?;
        let opened = Opener::new(keys).open(self.id(disk)?, index, record);
        opened.map_err(|_| damaged(&format!("record {index}")))?;
        text(record)[known..].fill(0);
        Ok(())
    }

    /// Cut or lengthen the content.
    pub(super) fn resize(&mut self, keys: &BucketKeys, disk: &impl Disk, size: u64) -> FsResult<()> {
        if size > SIZE_MAX {
            return Err(Errno::FBIG.into());
        }
        let mut resize = || -> FsResult<()> {
            if size > self.size {
                self.prepare_growth(keys, disk)?;
                return self.set_len(disk, size);
            }
            self.is_tidy &= size == self.size;
            self.set_len(disk, size)?;
            self.tidy(keys, disk).map(drop)
        };
        resize().inspect_err(|_| self.look_again(disk))
    }

    /// Durably erase the data that a crash left after the end of the file.
    fn prepare_growth(&mut self, keys: &BucketKeys, disk: &impl Disk) -> FsResult<()> {
        if self.tidy(keys, disk)? { Ok(disk.sync()?) } else { Ok(()) }
    }

    /// Set all bytes after the end of the content to zero. Returns whether a record had to be written.
    fn tidy(&mut self, keys: &BucketKeys, disk: &impl Disk) -> FsResult<bool> {
        let mut is_written = false;
        if self.is_tidy {
            return Ok(false);
        }
        if self.size == 0 {
            // A record may be there whose write was interrupted.
            self.set_len(disk, 0)?;
            self.id = OnceLock::new();
        } else {
            let last = (self.size - 1) / TEXT;
            is_written = self.tidy_record(keys, disk, last)?;
            let behind = (last + 1) * RECORD;
            let mut rest = [0; RECORD_BYTES];
            disk.read(&mut rest, behind)?;
            if !is_hole(&rest) {
                disk.punch(behind, RECORD)?;
            }
        }
        self.is_tidy = true;
        Ok(is_written)
    }

    fn tidy_record(&self, keys: &BucketKeys, disk: &impl Disk, last: u64) -> FsResult<bool> {
        let keep = (self.size - last * TEXT) as usize;
        let mut record = [0; RECORD_BYTES];
        disk.read(&mut record, last * RECORD)?;
        if keep == TEXT_BYTES || is_hole(&record) {
            return Ok(false);
        }
        let id = id_of(&record).ok_or_else(|| damaged(&format!("record {last}")))?;
        let opened = Opener::new(keys).open(self.id(disk)?, last, &mut record);
        opened.map_err(|_| damaged(&format!("record {last}")))?;
        let behind = &mut text(&mut record)[keep..];
        if behind.iter().any(|byte| *byte != 0) {
            behind.fill(0);
            Sealer::new(keys, random()?).seal(&id, last, &mut record);
            disk.write(&record, last * RECORD)?;
            return Ok(true);
        }
        Ok(false)
    }

    fn set_len(&mut self, disk: &impl Disk, size: u64) -> FsResult<()> {
        disk.set_len(stored_size(size))?;
        (self.stored, self.size) = (stored_size(size), size);
        Ok(())
    }

    /// Read the length of the file again after a failure.
    fn look_again(&mut self, disk: &impl Disk) {
        self.is_tidy = false;
        let stored = disk.len().ok();
        if let Some((stored, size)) = stored.and_then(|stored| Some((stored, opened_size(stored)?))) {
            (self.stored, self.size) = (stored, size);
        }
    }

    /// `fallocate(2)`, without the modes that move data.
    pub(super) fn allocate(
        &mut self,
        keys: &BucketKeys,
        disk: &impl Disk,
        mode: FallocateFlags,
        (at, length): (u64, u64),
    ) -> FsResult<()> {
        let end = at.checked_add(length).filter(|end| *end <= SIZE_MAX).ok_or(Errno::FBIG)?;
        let what = mode.difference(FallocateFlags::KEEP_SIZE | FallocateFlags::UNSHARE_RANGE);
        if what == FallocateFlags::PUNCH_HOLE {
            return self.zero(keys, disk, at, length);
        }
        if what == FallocateFlags::ZERO_RANGE {
            self.zero(keys, disk, at, length)?;
        } else if !what.is_empty() {
            // A record cannot move, because its number is authenticated.
            return Err(Errno::INVAL.into());
        }
        let first = at / TEXT;
        disk.reserve(first * RECORD, (end.div_ceil(TEXT) - first) * RECORD)?;
        if end > self.size && !mode.contains(FallocateFlags::KEEP_SIZE) { self.resize(keys, disk, end) } else { Ok(()) }
    }

    /// Set a range to zero, without lengthening the file.
    pub(super) fn zero(&mut self, keys: &BucketKeys, disk: &impl Disk, at: u64, length: u64) -> FsResult<()> {
        let end = at.saturating_add(length).min(self.size);
        if at >= end {
            return Ok(());
        }
        // Whole records, and the last one up to the end of the content, become holes.
        let (first, last) = (at.div_ceil(TEXT), if end == self.size { end.div_ceil(TEXT) } else { end / TEXT });
        if first >= last {
            return self.write(keys, disk, at, &vec![0; (end - at) as usize]).map(drop);
        }
        if at < first * TEXT {
            self.write(keys, disk, at, &vec![0; (first * TEXT - at) as usize])?;
        }
        disk.punch(first * RECORD, (last - first) * RECORD)?;
        if last * TEXT < end {
            self.write(keys, disk, last * TEXT, &vec![0; (end - last * TEXT) as usize])?;
        }
        Ok(())
    }
}

/// A buffer for this many records.
fn room(bytes: &mut Vec<u8>, records: u64) -> &mut [u8] {
    let length = records as usize * RECORD_BYTES;
    if bytes.len() < length {
        bytes.resize(length, 0);
    }
    &mut bytes[..length]
}

#[cfg(test)]
mod tests;
