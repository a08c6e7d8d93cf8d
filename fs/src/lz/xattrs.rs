//! Notes on files and directories of the stage that say what they represent, so that this is clear after a crash.
//!
//! They are extended attributes, which programs in the mount do not see.

use crate::error::{FsError, FsResult};
use crate::owner_access::granted;
use rustix::fs::XattrFlags;
use rustix::io::Errno;
use std::fs::File;
use std::os::fd::AsFd;

/// On a file whose content is only in the archive: [`Hollow`].
const HOLLOW: &str = "user.wizefs.hollow";
/// On a hollow file whose content is being copied: [`Dated`].
const DATED: &str = "user.wizefs.dated";
/// On a directory that represents one of the archive: [`Listed`].
const LISTED: &str = "user.wizefs.listed";

/// On a directory: [`Apart`].
const APART: &str = "user.wizefs.apart";
/// A test whether notes can be written.
const TRIED: &str = "user.wizefs.tried";
/// The longest note, in bytes.
const NOTE_MAX: usize = 64 * 1024;

/// A file whose content is only in the archive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Hollow {
    /// The member.
    pub(super) member: u64,
    /// CRC-32 of its content, because another program may have replaced the member.
    pub(super) crc: u32,
    /// The inode that the table had for it before, or 0.
    pub(super) was: u64,
}

/// The modification time that a hollow file had before the first byte was copied into it, in nanoseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Dated(pub(super) i64);

/// A directory of the archive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Listed {
    /// A member below it, and how many levels above that the directory is, so that it can be found.
    pub(super) anchor: (u64, u32),
    /// The inode that the table had for it before, or 0.
    pub(super) was: u64,
    /// Whether its contents are in the stage too.
    pub(super) whole: bool,
}

/// Members of a directory that nothing in the stage can represent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Apart(pub(super) Vec<u64>);

fn numbers<const N: usize>(bytes: &[u8]) -> Option<[u64; N]> {
    let mut found = [0; N];
    let (words, rest) = bytes.as_chunks::<8>();
    if words.len() != N || !rest.is_empty() {
        return None;
    }
    for (number, word) in found.iter_mut().zip(words) {
        *number = u64::from_le_bytes(*word);
    }
    Some(found)
}

fn bytes(numbers: &[u64]) -> Vec<u8> {
    numbers.iter().flat_map(|number| number.to_le_bytes()).collect()
}

fn read(fd: impl AsFd, name: &str) -> FsResult<Option<Vec<u8>>> {
    let mut value = vec![0_u8; if name == APART { NOTE_MAX } else { 64 }];
    match rustix::fs::fgetxattr(fd, name, &mut value) {
        Ok(length) => {
            value.truncate(length);
            Ok(Some(value))
        }
        Err(Errno::NODATA) => Ok(None),
        Err(errno) => Err(FsError::os("read a note in the stage", errno)),
    }
}

fn write(fd: impl AsFd, name: &str, value: &[u64]) -> FsResult<()> {
    let written = rustix::fs::fsetxattr(fd, name, &bytes(value), XattrFlags::empty());
    written.map_err(|errno| match errno {
        Errno::OPNOTSUPP => {
            FsError::os("the disk of the archive does not support extended attributes, which an lz bucket needs", errno)
        }
        errno => FsError::os("note in the stage", errno),
    })
}

fn remove(fd: impl AsFd, name: &str) -> FsResult<()> {
    // A program may have write-protected the file since it was opened.
    let removed = granted(&fd, || Ok(rustix::fs::fremovexattr(&fd, name)?));
    match removed.map_err(|error| error.errno()) {
        Ok(()) | Err(Errno::NODATA) => Ok(()),
        Err(errno) => Err(FsError::os("note in the stage", errno)),
    }
}

/// Check that notes can be written at `fd`.
///
/// # Errors
/// `EOPNOTSUPP` if the disk has no extended attributes.
pub(super) fn expect_kept(fd: impl AsFd) -> FsResult<()> {
    write(&fd, TRIED, &[])?;
    rustix::fs::fremovexattr(fd, TRIED).map_err(|errno| FsError::os("note in the stage", errno))
}

impl Hollow {
    /// The note on an open file.
    pub(super) fn of(fd: impl AsFd) -> FsResult<Option<Self>> {
        let value = read(fd, HOLLOW)?;
        Ok(value.and_then(|value| numbers(&value)).map(|[member, crc, was]| Self { member, crc: crc as u32, was }))
    }

    /// Write the note on an open file.
    pub(super) fn set(self, fd: impl AsFd) -> FsResult<()> {
        write(fd, HOLLOW, &[self.member, u64::from(self.crc), self.was])
    }

    /// Remove the note, because the file has its content now.
    pub(super) fn clear(fd: impl AsFd) -> FsResult<()> {
        remove(fd, HOLLOW)
    }

    /// As [`Hollow::clear`], and synced when this returns. Otherwise, a program could overwrite the file with the same length and
    /// sync it with `fdatasync`, which does not write attributes on ext4. After a power cut, the note would be back, and with it
    /// the old content from the archive.
    pub(super) fn clear_durably(file: &File) -> FsResult<()> {
        Self::clear(file)?;
        Ok(file.sync_all()?)
    }
}

impl Dated {
    /// The note on an open file.
    pub(super) fn of(fd: impl AsFd) -> FsResult<Option<Self>> {
        Ok(read(fd, DATED)?.and_then(|value| numbers(&value)).map(|[mtime_ns]| Self(mtime_ns as i64)))
    }

    /// Write the note on an open file.
    pub(super) fn set(self, fd: impl AsFd) -> FsResult<()> {
        granted(&fd, || write(&fd, DATED, &[self.0 as u64]))
    }

    /// Give the file this time again, and remove the note.
    pub(super) fn restore(self, fd: impl AsFd) -> FsResult<()> {
        super::fill::set_mtime(&fd, self.0)?;
        remove(fd, DATED)
    }
}

impl Listed {
    /// The note on an open directory.
    pub(super) fn of(fd: impl AsFd) -> FsResult<Option<Self>> {
        let value = read(fd, LISTED)?;
        Ok(value.and_then(|value| numbers(&value)).map(|[member, up, was, whole]| Self {
            anchor: (member, u32::try_from(up).unwrap_or(u32::MAX)),
            was,
            whole: whole != 0,
        }))
    }

    /// Write the note on an open directory.
    pub(super) fn set(self, fd: impl AsFd) -> FsResult<()> {
        write(fd, LISTED, &[self.anchor.0, u64::from(self.anchor.1), self.was, u64::from(self.whole)])
    }
}

impl Apart {
    /// The note on an open directory.
    pub(super) fn of(fd: impl AsFd) -> FsResult<Self> {
        let value = read(fd, APART)?.unwrap_or_default();
        Ok(Self(value.as_chunks::<8>().0.iter().map(|id| u64::from_le_bytes(*id)).collect()))
    }

    /// Write the note on an open directory.
    pub(super) fn set(&self, fd: impl AsFd) -> FsResult<()> {
        write(fd, APART, &self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_noted_is_read_again() {
        let dir = tempfile::tempdir().unwrap();
        let file = File::create(dir.path().join("f")).unwrap();
        assert_eq!(Hollow::of(&file).unwrap(), None);
        let hollow = Hollow { member: u64::MAX, crc: u32::MAX, was: 3 };
        hollow.set(&file).unwrap();
        assert_eq!(Hollow::of(&file).unwrap(), Some(hollow));
        Hollow::clear(&file).unwrap();
        Hollow::clear(&file).unwrap();
        assert_eq!(Hollow::of(&file).unwrap(), None);
        let dir = File::open(dir.path()).unwrap();
        let listed = Listed { anchor: (5, 2), was: 9, whole: true };
        listed.set(&dir).unwrap();
        assert_eq!(Listed::of(&dir).unwrap(), Some(listed));
        assert_eq!(Apart::of(&dir).unwrap(), Apart(vec![]));
        let apart = Apart((1..100).collect());
        apart.set(&dir).unwrap();
        assert_eq!(Apart::of(&dir).unwrap(), apart);
    }
}
