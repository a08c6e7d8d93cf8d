//! The second kind of bucket: a read-only zip archive.
//!
//! [`wizefs_zip::Reader`] reads it. This module serves its members as a file system, and records them. Nothing is ever written.

mod bucket;
pub(crate) mod recorded_convention;

pub use bucket::{ArchiveCheck, ZipBucket, ZipOptions};

use crate::error::{FsError, FsResult};
use crate::handle::HandleTable;
use crate::stat::{Fixed, Stat};
use crate::vfs::{Attr, AttrCaching, Caller, Dirent, Fh, Ino, Opened, ReadFs, StatFs};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::fs::File;
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use wizefs_zip::Reader;
use wizefs_zip::reader::{Convention, IndexRow, Member, RowKind};

/// Preferred size of reads. Smaller members are unpacked as a whole.
const READ_BYTES: u32 = 128 * 1024;
/// Number of positions that `.` and `..` take in a listing.
const DOTS: u64 = 2;

/// The members of a zip archive as a file system.
pub struct ZipFs {
    reader: Reader,
    /// Attributes of the archive when it was opened. Its members have its owner and device.
    archive: Stat,
    handles: HandleTable<Member>,
    dirs: HandleTable<u32>,
}

impl std::fmt::Debug for ZipFs {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ZipFs").field("members", &self.reader.index().len()).finish_non_exhaustive()
    }
}

impl ZipFs {
    /// Read the index of `file`. Encrypted members can be read only with a `passphrase`.
    ///
    /// A nameless file in the directory `scratch` may store data that makes reads in the middle of large members fast.
    ///
    /// # Errors
    /// [`FsError::Archive`] if it is not an archive.
    pub fn open(
        file: File,
        convention: Convention,
        passphrase: Option<Vec<u8>>,
        scratch: Option<PathBuf>,
    ) -> FsResult<Self> {
        let archive = Stat::of_fd(&file)?;
        Ok(Self {
            reader: Reader::open(file, convention, passphrase, scratch)?,
            archive,
            handles: HandleTable::default(),
            dirs: HandleTable::default(),
        })
    }

    /// Check that the passphrase opens the first encrypted member.
    ///
    /// # Errors
    /// [`FsError::Passphrase`] if it is missing or wrong.
    pub fn check_passphrase(&self) -> FsResult<()> {
        Ok(self.reader.check_passphrase()?)
    }

    fn row(&self, ino: Ino) -> FsResult<(u32, &IndexRow)> {
        let number = ino.0.checked_sub(Ino::ROOT.0).and_then(|number| u32::try_from(number).ok());
        let found = number.and_then(|number| Some((number, self.reader.index().row(number)?)));
        found.ok_or_else(|| Errno::NOENT.into())
    }

    fn directory(&self, ino: Ino) -> FsResult<(u32, &IndexRow)> {
        let (number, row) = self.row(ino)?;
        if row.kind != RowKind::Directory {
            return Err(Errno::NOTDIR.into());
        }
        Ok((number, row))
    }

    fn stat(&self, number: u32, row: &IndexRow) -> Stat {
        let dir = row.kind == RowKind::Directory;
        // A directory without a member of its own has the time of the archive.
        let mtime_ns = if dir && row.mtime_ns == 0 { self.archive.mtime_ns } else { row.mtime_ns };
        Stat {
            dev: self.archive.dev,
            ino: ino_of(number).0,
            kind: row.kind.into(),
            mode: u32::from(row.mode),
            // For a directory, 1 means that its subdirectories are not counted.
            nlink: 1,
            uid: self.archive.uid,
            gid: self.archive.gid,
            rdev: 0,
            size: row.size,
            blocks: if dir { 0 } else { row.packed.div_ceil(512) },
            blksize: READ_BYTES,
            atime_ns: mtime_ns,
            mtime_ns,
            ctime_ns: mtime_ns,
            btime_ns: 0,
            fixed: Fixed::No,
        }
    }

    fn attr(&self, number: u32, row: &IndexRow) -> Attr {
        Attr { ino: ino_of(number), stat: self.stat(number, row), generation: 0, caching: AttrCaching::Normal }
    }

    /// Whether another program has changed the archive since it was opened.
    fn is_changed(&self) -> FsResult<bool> {
        Ok(!self.is_as_opened(&Stat::of_fd(self.reader.file())?))
    }

    /// Whether a file is the archive, unchanged since it was opened.
    fn is_as_opened(&self, found: &Stat) -> bool {
        let of = |stat: &Stat| (stat.dev, stat.ino, stat.size, stat.mtime_ns);
        of(found) == of(&self.archive)
    }

    /// Check that the archive is unchanged, before reading at a position from the index.
    fn expect_as_opened(&self) -> FsResult<()> {
        if self.is_changed()? {
            return Err(FsError::os("the archive was changed while it was open", Errno::IO));
        }
        Ok(())
    }

    fn member(&self, number: u32) -> FsResult<Member> {
        self.expect_as_opened()?;
        Ok(self.reader.member(number)?)
    }

    fn target(&self, number: u32) -> FsResult<Vec<u8>> {
        self.expect_as_opened()?;
        Ok(self.reader.target(number)?)
    }
}

fn ino_of(number: u32) -> Ino {
    Ino(u64::from(number) + Ino::ROOT.0)
}

impl ReadFs for ZipFs {
    fn lookup(&self, parent: Ino, name: &OsStr) -> FsResult<Attr> {
        let (number, dir) = self.directory(parent)?;
        let found = match name.as_bytes() {
            b"." => Some(number),
            b".." => Some(dir.parent),
            name => self.reader.index().find(dir, name),
        };
        let number = found.ok_or(Errno::NOENT)?;
        let row = self.reader.index().row(number).ok_or(Errno::NOENT)?;
        Ok(self.attr(number, row))
    }

    fn known(&self, ino: Ino, parent: bool) -> FsResult<Attr> {
        let (number, row) = self.row(ino)?;
        self.getattr(ino_of(if parent { row.parent } else { number }))
    }

    fn forget(&self, _ino: Ino, _lookups: u64) {}

    fn getattr(&self, ino: Ino) -> FsResult<Attr> {
        let (number, row) = self.row(ino)?;
        Ok(self.attr(number, row))
    }

    fn readlink(&self, ino: Ino) -> FsResult<Vec<u8>> {
        let (number, row) = self.row(ino)?;
        if row.kind != RowKind::Symlink {
            return Err(Errno::INVAL.into());
        }
        self.target(number)
    }

    fn open(&self, ino: Ino, flags: i32, _who: Caller) -> FsResult<Opened> {
        if flags & libc::O_ACCMODE != libc::O_RDONLY || flags & libc::O_TRUNC != 0 {
            return Err(FsError::os("an archive", Errno::ROFS));
        }
        let (number, row) = self.row(ino)?;
        if row.kind == RowKind::Directory {
            return Err(Errno::ISDIR.into());
        }
        let member = self.member(number)?;
        // Report a wrong passphrase now, and not at the first read.
        self.reader.unlock(&member)?;
        Ok(Opened { fh: self.handles.insert(member), backing: None, is_unchanged: false })
    }

    fn read(&self, fh: Fh, offset: u64, buf: &mut [u8]) -> FsResult<usize> {
        let member = self.handles.get(fh)?;
        self.expect_as_opened()?;
        Ok(self.reader.read(&member, offset, buf)?)
    }

    fn flush(&self, _fh: Fh) -> FsResult<()> {
        Ok(())
    }

    fn release(&self, fh: Fh) {
        self.handles.remove(fh);
    }

    fn lseek(&self, fh: Fh, offset: i64, whence: i32) -> FsResult<i64> {
        let size = i64::try_from(self.handles.get(fh)?.size).unwrap_or(i64::MAX);
        if !(0..size).contains(&offset) {
            return Err(Errno::NXIO.into());
        }
        // A member is data up to its end. The end counts as a hole, as in every file.
        match whence {
            libc::SEEK_DATA => Ok(offset),
            libc::SEEK_HOLE => Ok(size),
            _ => Err(Errno::INVAL.into()),
        }
    }

    fn opendir(&self, ino: Ino) -> FsResult<Fh> {
        Ok(self.dirs.insert(self.directory(ino)?.0))
    }

    fn readdir(&self, fh: Fh, from: u64, visit: &mut dyn FnMut(Dirent<'_>) -> ControlFlow<()>) -> FsResult<()> {
        let number = *self.dirs.get(fh)?;
        let dir = self.reader.index().row(number).ok_or(Errno::NOENT)?;
        let dots = [(".", number), ("..", dir.parent)];
        for (position, (name, number)) in dots.into_iter().enumerate().skip(usize::try_from(from).unwrap_or(usize::MAX))
        {
            let next = position as u64 + 1;
            let name = OsStr::new(name);
            if visit(Dirent { ino: ino_of(number).0, next, kind: Some(crate::stat::Kind::Directory), name }).is_break()
            {
                return Ok(());
            }
        }
        let skip = usize::try_from(from.saturating_sub(DOTS)).unwrap_or(usize::MAX);
        let children = self.reader.index().children(dir);
        for (position, &child) in children.iter().enumerate().skip(skip) {
            let Some(row) = self.reader.index().row(child) else { continue };
            let name = OsStr::from_bytes(self.reader.index().name(row));
            let next = position as u64 + DOTS + 1;
            if visit(Dirent { ino: ino_of(child).0, next, kind: Some(row.kind.into()), name }).is_break() {
                return Ok(());
            }
        }
        Ok(())
    }

    fn releasedir(&self, fh: Fh) {
        self.dirs.remove(fh);
    }

    fn statfs(&self, _ino: Ino) -> FsResult<StatFs> {
        let mut space = rustix::fs::fstatvfs(self.reader.file())?;
        // Report a full file system of the size of all content, because nothing can be added.
        let blocks = self.reader.index().bytes.div_ceil(space.f_frsize.max(1));
        (space.f_blocks, space.f_bfree, space.f_bavail) = (blocks, 0, 0);
        (space.f_files, space.f_ffree, space.f_favail) = (self.reader.index().len() as u64, 0, 0);
        space.f_namemax = crate::path::NAME_MAX_BYTES as u64;
        Ok(space)
    }

    fn getxattr(&self, ino: Ino, _name: &OsStr) -> FsResult<Vec<u8>> {
        self.row(ino)?;
        Err(Errno::NODATA.into())
    }

    fn listxattr(&self, ino: Ino) -> FsResult<Vec<u8>> {
        self.row(ino)?;
        Ok(Vec::new())
    }
}
