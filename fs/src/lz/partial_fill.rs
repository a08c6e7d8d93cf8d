//! Copies a member into its file in the stage. That of a large member arrives in the background, and its writers do not wait for it.
//!
//! Each range is noted in a separate file before it is written, so that it is clear after a crash which bytes came from the
//! program. A commit uses the same ranges to find the pieces of the member that must be compressed again.

use super::xattrs::{Dated, Hollow};
use crate::error::{FsError, FsResult};
use crate::ranges::Ranges;
use crate::stat::Stat;
use parking_lot::{Condvar, Mutex, MutexGuard};
use rustix::io::Errno;
use std::fs::File;
use std::io::Write;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use wizefs_zip::archive::{Archive, MemberId};

/// Size of a range in the note: offset and length, little-endian. The note begins with the id of the boot.
const RECORD_BYTES: usize = 16;
/// Smaller members are copied completely before they are written.
pub(super) const BIG: u64 = 4 * 1024 * 1024;

/// The current boot. Written data that was not synced is still there only in the same boot.
fn boot() -> FsResult<Vec<u8>> {
    Ok(std::fs::read("/proc/sys/kernel/random/boot_id")?)
}

/// A file whose content is still arriving in the stage.
#[derive(Debug)]
pub(super) struct Filling {
    member: MemberId,
    /// Size of the member in bytes.
    size: u64,
    note: PathBuf,
    state: Mutex<State>,
    ended: Condvar,
}

#[derive(Debug)]
struct State {
    /// Closed at the end, because the file cannot be settled while a descriptor is open for writing.
    file: Option<Arc<File>>,
    written: Ranges,
    /// The file in which written ranges are noted, from the first write on.
    noted: Option<File>,
    /// Everything before this position has been copied.
    copied: u64,
    /// The modification time that the file would have without the copying.
    mtime_ns: i64,
    end: Option<Result<(), Errno>>,
}

impl State {
    /// Store the next bytes of the member, except where a program has written.
    fn copy_next(&mut self, bytes: &[u8]) -> std::io::Result<()> {
        let file = self.file.as_ref().ok_or(Errno::BADF)?;
        let at = self.copied;
        for (piece, is_written) in self.written.split(at..at + bytes.len() as u64) {
            if !is_written {
                file.write_all_at(&bytes[(piece.start - at) as usize..(piece.end - at) as usize], piece.start)?;
            }
        }
        self.copied += bytes.len() as u64;
        Ok(())
    }
}

/// Prefix of the names of these notes.
pub(super) const NOTES: &[u8] = b"written-";

/// The note of the file with this inode number in the folder of the stage.
pub(super) fn note_of(folder: &Path, inode: u64) -> PathBuf {
    folder.join(format!("written-{inode:x}"))
}

impl Filling {
    /// Begin to fill `file`, which represents `member` and has these attributes. Reserves space for all of it now.
    ///
    /// # Errors
    /// `ENOSPC`. The file is then unchanged.
    pub(super) fn begin(member: MemberId, stat: &Stat, file: File, note: PathBuf) -> FsResult<Self> {
        let dated = Dated(stat.mtime_ns);
        dated.set(&file)?;
        match rustix::fs::fallocate(&file, rustix::fs::FallocateFlags::KEEP_SIZE, 0, stat.size) {
            Ok(()) | Err(Errno::OPNOTSUPP) => {}
            Err(Errno::INVAL) if stat.size == 0 => {}
            Err(errno) => return dated.restore(&file).and(Err(FsError::os("space for a file of the archive", errno))),
        }
        Ok(Self::new((member, stat.size), file, note, Ranges::default(), stat.mtime_ns))
    }

    /// Continue what a killed node has begun. `None` unless programs have written the file in this boot.
    ///
    /// # Errors
    /// The note cannot be read.
    pub(super) fn resume(member: (MemberId, u64), file: &File, note: &Path) -> FsResult<Option<Self>> {
        let bytes = match std::fs::read(note) {
            Ok(bytes) => bytes,
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => return Ok(None),
            Err(e) => return Err(FsError::os(note.display().to_string(), e)),
        };

        let mut written = Ranges::default();
        for record in bytes.strip_prefix(&boot()?[..]).unwrap_or_default().as_chunks::<RECORD_BYTES>().0 {
            let number = |at: usize| record[at..at + 8].iter().rev().fold(0, |n, &b| n << 8 | u64::from(b));
            written.add(number(0)..number(0).saturating_add(number(8)));
        }
        if written.all().is_empty() {
            return Ok(None);
        }
        Ok(Some(Self::new(member, file.try_clone()?, note.to_owned(), written, Stat::of_fd(file)?.mtime_ns)))
    }

    fn new((member, size): (MemberId, u64), file: File, note: PathBuf, written: Ranges, mtime_ns: i64) -> Self {
        let state = State { file: Some(Arc::new(file)), written, noted: None, copied: 0, mtime_ns, end: None };
        Self { member, size, note, state: Mutex::new(state), ended: Condvar::new() }
    }

    /// The member from which the content comes.
    pub(super) fn member(&self) -> MemberId {
        self.member
    }

    /// The ranges written so far.
    pub(super) fn written(&self) -> Vec<Range<u64>> {
        self.state.lock().written.all()
    }

    /// Call `write`, which writes `len` bytes at `offset`.
    ///
    /// # Errors
    /// The error of `write`, or the range cannot be noted.
    pub(super) fn write(&self, offset: u64, len: usize, write: impl FnOnce() -> FsResult<usize>) -> FsResult<usize> {
        let mut state = self.state.lock();
        if let Some(Err(errno)) = state.end {
            return Err(FsError::os("content of a file of the archive", errno));
        }
        let range = offset..offset.saturating_add(len as u64);
        if state.end.is_none() {
            let record = [range.start.to_le_bytes(), (len as u64).to_le_bytes()].concat();
            match &mut state.noted {
                Some(noted) => noted.write_all(&record)?,
                None => {
                    let mut noted =
                        File::create(&self.note).map_err(|e| FsError::os(self.note.display().to_string(), e))?;
                    noted.write_all(&[boot()?, record].concat())?;
                    state.noted = Some(noted);
                }
            }
        }
        state.written.add(range);
        let done = write()?;
        if let Some(file) = &state.file {
            state.mtime_ns = Stat::of_fd(&**file)?.mtime_ns;
        }
        Ok(done)
    }

    /// Set the modification time that the file will have at the end, unless it is written after this.
    pub(super) fn date(&self, mtime_ns: i64) -> FsResult<()> {
        let mut state = self.state.lock();
        state.mtime_ns = mtime_ns;
        state.file.as_ref().map_or(Ok(()), |file| Dated(mtime_ns).set(file))
    }

    /// Read content from `offset` on, from the file or from the member. `None` if the file has all of it.
    ///
    /// # Errors
    /// The error of reading.
    pub(super) fn read(&self, archive: &Archive, offset: u64, out: &mut [u8]) -> FsResult<Option<usize>> {
        let (file, pieces) = {
            let state = self.state.lock();
            if let Some(Err(errno)) = state.end {
                return Err(FsError::os("content of a file of the archive", errno));
            }
            let Some(file) = state.file.clone() else { return Ok(None) };
            let mut here = state.written.clone();
            here.add(0..state.copied);
            here.add(self.size..u64::MAX);
            (file, here.split(offset..offset.saturating_add(out.len() as u64)))
        };
        let mut done = 0;
        for (piece, is_here) in pieces {
            let part = &mut out[done..done + (piece.end - piece.start) as usize];
            let read = if is_here {
                file.read_at(part, piece.start)?
            } else {
                archive.read(self.member, piece.start, part)?
            };
            done += read;
            if read < part.len() {
                break;
            }
        }
        Ok(Some(done))
    }

    /// Copy everything that no program has written, and return the BLAKE3 of the member.
    ///
    /// # Errors
    /// The member cannot be read, or the file cannot be written.
    pub(super) fn copy(&self, archive: &Archive) -> FsResult<[u8; 32]> {
        let mut hasher = blake3::Hasher::new();
        archive.read_whole(self.member, &mut |bytes| {
            hasher.update(bytes);
            self.state.lock().copy_next(bytes)
        })?;
        if hasher.count() != self.size {
            return Err(FsError::os("the content does not have the size in the archive", Errno::IO));
        }

        let file = self.state.lock().file.clone().ok_or(Errno::BADF)?;
        file.sync_data()?;
        Ok(hasher.finalize().into())
    }

    /// End with the result of [`Filling::copy`]. If the file has its content then, `filled` gets the hash of the member, or `None` for a
    /// damaged one. Otherwise the file stays hollow.
    ///
    /// # Errors
    /// Why it stays hollow. The waiting threads get that too.
    pub(super) fn end(
        &self,
        archive: &Archive,
        copied: FsResult<[u8; 32]>,
        filled: impl FnOnce(Option<[u8; 32]>),
    ) -> FsResult<()> {
        let mut state = self.state.lock();
        let ended = self.conclude(&mut state, archive, copied).map(filled);
        state.file = None;
        state.noted = None;
        state.end = Some(ended.as_ref().map(|_| ()).map_err(FsError::errno));
        self.ended.notify_all();
        ended
    }

    fn conclude(&self, state: &mut State, archive: &Archive, copied: FsResult<[u8; 32]>) -> FsResult<Option<[u8; 32]>> {
        let file = state.file.clone().ok_or(Errno::BADF)?;
        let is_written = !state.written.all().is_empty();
        let arrived = match copied {
            // The writes of programs are kept, so the file gets what is left of the member.
            Err(error) if is_written && error.errno() == Errno::IO => self.salvage(state, archive).map(|()| None),
            copied => copied.map(Some),
        };
        Dated(state.mtime_ns).restore(&*file)?;
        let hash = arrived?;

        // The content is on the disk before the attribute is removed, because it counts after that.
        Hollow::clear_durably(&file)?;
        if is_written {
            remove(&self.note);
        }
        Ok(hash)
    }

    /// Copy the readable parts behind the damage. The others stay zeros.
    fn salvage(&self, state: &mut State, archive: &Archive) -> FsResult<()> {
        const STEP_BYTES: u64 = 128 << 10;
        const MAX_FAILURES: u32 = 64;
        let mut buffer = vec![0; STEP_BYTES as usize];
        let mut failures = 0;

        while state.copied < self.size && failures < MAX_FAILURES {
            match archive.read(self.member, state.copied, &mut buffer) {
                Ok(count @ 1..) => state.copy_next(&buffer[..count])?,
                _ => {
                    failures += 1;
                    state.copied += STEP_BYTES;
                }
            }
        }
        Ok(state.file.as_ref().ok_or(Errno::BADF)?.sync_data()?)
    }

    /// Wait for the end.
    ///
    /// # Errors
    /// The reason for the failure.
    pub(super) fn wait(&self) -> FsResult<()> {
        let mut state = self.state.lock();
        loop {
            match state.end {
                Some(ended) => return ended.map_err(|errno| FsError::os("content of a file of the archive", errno)),
                None => wait(&self.ended, &mut state),
            }
        }
    }
}

fn wait(ended: &Condvar, state: &mut MutexGuard<'_, State>) {
    ended.wait(state);
}

/// Remove a note.
pub(super) fn remove(note: &Path) {
    if let Err(error) = std::fs::remove_file(note) {
        tracing::debug!(%error, "cannot remove a note of written ranges");
    }
}
