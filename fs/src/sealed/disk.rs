//! Access to the stored form of an encrypted file. Tests replace it with a disk that loses power.

use crate::recorder::{Alteration, Edit};
use rustix::fs::FallocateFlags;
use rustix::io::Errno;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;

/// A stored file. Whole pages are written, and each is old or new after a crash.
pub(super) trait Disk {
    /// Its length.
    fn len(&self) -> io::Result<u64>;
    /// Fill `buffer` from `offset` on; what is behind the end is zeros.
    fn read(&self, buffer: &mut [u8], offset: u64) -> io::Result<()>;
    /// Write whole pages.
    fn write(&self, pages: &[u8], offset: u64) -> io::Result<()>;
    /// Cut or lengthen it.
    fn set_len(&self, length: u64) -> io::Result<()>;
    /// Set this range to zero. The file keeps its length.
    fn punch(&self, offset: u64, length: u64) -> io::Result<()>;
    /// Reserve space for this range. The file keeps its length.
    fn reserve(&self, offset: u64, length: u64) -> io::Result<()>;
    /// Bring what was written to the disk.
    fn sync(&self) -> io::Result<()>;
    /// Where data begins at or behind `offset`; `None` if only a hole follows.
    fn next_data(&self, offset: u64) -> io::Result<Option<u64>>;
}

impl Disk for File {
    fn len(&self) -> io::Result<u64> {
        Ok(self.metadata()?.len())
    }

    fn read(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        let mut done = 0;
        while done < buffer.len() {
            match self.read_at(&mut buffer[done..], offset + done as u64) {
                Ok(0) => break,
                Ok(read) => done += read,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        buffer[done..].fill(0);
        Ok(())
    }

    fn write(&self, pages: &[u8], offset: u64) -> io::Result<()> {
        self.write_all_at(pages, offset)
    }

    fn set_len(&self, length: u64) -> io::Result<()> {
        File::set_len(self, length)
    }

    fn punch(&self, offset: u64, length: u64) -> io::Result<()> {
        /// Zeros written at once where the disk has no holes.
        static ZEROS: [u8; 64 * 1024] = [0; 64 * 1024];
        let punched =
            rustix::fs::fallocate(self, FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE, offset, length);
        match punched {
            Err(Errno::OPNOTSUPP | Errno::NOSYS) => {
                let end = (offset + length).min(Disk::len(self)?);
                let mut at = offset;
                while at < end {
                    let now = (end - at).min(ZEROS.len() as u64);
                    self.write_all_at(&ZEROS[..now as usize], at)?;
                    at += now;
                }
                Ok(())
            }
            punched => Ok(punched?),
        }
    }

    fn reserve(&self, offset: u64, length: u64) -> io::Result<()> {
        Ok(rustix::fs::fallocate(self, FallocateFlags::KEEP_SIZE, offset, length)?)
    }

    fn sync(&self) -> io::Result<()> {
        self.sync_data()
    }

    fn next_data(&self, offset: u64) -> io::Result<Option<u64>> {
        crate::content::next_data(self, offset)
    }
}

/// A stored file whose changes the recorder follows.
pub(super) struct Preserving<'a> {
    pub(super) file: &'a File,
    pub(super) edit: &'a Edit<'a>,
}

impl Disk for Preserving<'_> {
    fn len(&self) -> io::Result<u64> {
        Disk::len(self.file)
    }

    fn read(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        Disk::read(self.file, buffer, offset)
    }

    fn write(&self, pages: &[u8], offset: u64) -> io::Result<()> {
        self.edit.apply(self.file, Alteration::Write(offset, pages), || Disk::write(self.file, pages, offset))
    }

    fn set_len(&self, length: u64) -> io::Result<()> {
        self.edit.apply(self.file, Alteration::Resize(length), || self.file.set_len(length))
    }

    fn punch(&self, offset: u64, length: u64) -> io::Result<()> {
        self.edit.apply(self.file, Alteration::Other(offset..offset.saturating_add(length)), || {
            self.file.punch(offset, length)
        })
    }

    fn reserve(&self, offset: u64, length: u64) -> io::Result<()> {
        self.file.reserve(offset, length)
    }

    fn sync(&self) -> io::Result<()> {
        self.file.sync()
    }

    fn next_data(&self, offset: u64) -> io::Result<Option<u64>> {
        self.file.next_data(offset)
    }
}
