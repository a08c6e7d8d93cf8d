//! Writes the stream of a tree into a folder. No link in that folder is followed, and a file gets its name when it is complete.

use crate::api::{TreeEntry, TreeKind};
use crate::atomic_file;
use crate::error::{Error, Kind, Result};
use crate::name::bucket_path;
use rustix::fs::{AtFlags, CWD, FileType, Gid, Mode, OFlags, Timespec, Timestamps, UTIME_OMIT, Uid};
use rustix::io::Errno;
use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use wizefs_fs::{Attributes, BucketPath, sparse};

const FOLDER: OFlags = OFlags::RDONLY.union(OFlags::DIRECTORY).union(OFlags::CLOEXEC);

/// The folder of `--to`.
pub(super) struct Destination<'a> {
    top: &'a Path,
    /// Whether files that are there may be replaced.
    force: bool,
    /// The open folders, from `top` down to the one of the last entry.
    folders: Vec<Folder>,
    /// The name of a file or link until it is complete.
    temporary: OsString,
    arriving: Option<Arriving>,
}

struct Folder {
    fd: OwnedFd,
    /// The permission bits that a new folder gets when all is in it.
    mode: Option<u32>,
}

/// A file whose bytes are arriving.
struct Arriving {
    path: BucketPath,
    file: File,
    size: u64,
    written: u64,
    attributes: Attributes,
}

/// Something that has the name of an entry.
pub(super) enum Obstacle {
    /// It must not be replaced, for this reason.
    Stays(String),
    IsReplaced,
}

fn malformed() -> Error {
    Error::new(Kind::Internal, "the node has sent a tree that cannot be understood")
}

fn attributes_of(entry: &TreeEntry) -> Result<Attributes> {
    let ((uid, gid), mtime_ns) = entry.owner.zip(entry.mtime_ns).ok_or_else(malformed)?;
    Ok(Attributes { mode: entry.mode, uid, gid, mtime_ns })
}

impl<'a> Destination<'a> {
    pub(super) fn new(top: &'a Path, force: bool) -> Result<Destination<'a>> {
        let name = atomic_file::temporary_name("restore");
        let temporary = name.map_err(|e| Error::io(Kind::Internal, "cannot draw a name", &e))?.into();
        Ok(Destination { top, force, folders: Vec::new(), temporary, arriving: None })
    }

    /// Whether anything may be in the way.
    pub(super) fn is_used(&self) -> bool {
        match std::fs::read_dir(self.top) {
            Ok(mut entries) => entries.next().is_some(),
            Err(error) => error.kind() != io::ErrorKind::NotFound,
        }
    }

    fn place_of(&self, path: &BucketPath) -> PathBuf {
        if path.is_root() { self.top.to_owned() } else { self.top.join(OsStr::from_bytes(path.as_bytes())) }
    }

    /// What is in the way of an entry. Nothing is written.
    pub(super) fn obstacle(&self, entry: &TreeEntry) -> Result<Option<Obstacle>> {
        let path = bucket_path(&entry.path.bytes())?;
        let place = self.place_of(&path);
        // What is behind a link is not in the way, because the link is not followed.
        let mut above = place.ancestors().skip(1).take(path.components().count().saturating_sub(1));
        let found = if path.is_root() { place.metadata() } else { place.symlink_metadata() };
        let why = match (found.ok().map(|found| found.is_dir()), entry.kind == TreeKind::Directory) {
            (None, _) | (Some(true), true) => return Ok(None),
            _ if above.any(Path::is_symlink) => return Ok(None),
            (Some(true), false) => "is a folder",
            (Some(false), _) if path.is_root() => "is not a folder",
            (Some(false), _) if self.force => return Ok(Some(Obstacle::IsReplaced)),
            (Some(false), _) => "already exists",
        };
        Ok(Some(Obstacle::Stays(format!("{} {why}", place.display()))))
    }

    fn failed(&self, path: &BucketPath, error: &io::Error) -> Error {
        let kind = if error.kind() == io::ErrorKind::AlreadyExists { Kind::FileExists } else { Kind::Failed };
        Error::io(kind, format!("cannot write {}", self.place_of(path).display()), error).without_hint()
    }

    /// Begin with the next entry. The one before it is complete.
    pub(super) fn add(&mut self, entry: &TreeEntry) -> Result<()> {
        self.finish_file()?;
        let path = bucket_path(&entry.path.bytes())?;
        if self.folders.is_empty() {
            let mode = path.is_root().then_some(entry.mode);
            self.open_top(mode).map_err(|error| self.failed(&BucketPath::ROOT, &error))?;
        }
        let Some((_, name)) = path.split_last() else { return Ok(()) };
        let depth = path.components().count();
        self.close_folders(depth)?;
        if self.folders.len() != depth {
            return Err(malformed());
        }
        let added = match (entry.kind, &entry.target) {
            (TreeKind::Directory, _) => self.add_folder(name, entry.mode),
            (TreeKind::Symlink, Some(target)) => self.add_link(name, &target.bytes(), attributes_of(entry)?),
            (TreeKind::Symlink, None) => return Err(malformed()),
            (TreeKind::File, _) => self.add_file(&path, entry.size, attributes_of(entry)?),
        };
        added.map_err(|error| self.failed(&path, &error))
    }

    fn folder(&self) -> io::Result<&OwnedFd> {
        Ok(&self.folders.last().ok_or(Errno::BADF)?.fd)
    }

    fn open_top(&mut self, mode: Option<u32>) -> io::Result<()> {
        let mode = mode.filter(|_| !self.top.exists());
        std::fs::create_dir_all(self.top)?;
        let fd = rustix::fs::openat(CWD, self.top, FOLDER, Mode::empty())?;
        if mode.is_some() {
            rustix::fs::fchmod(&fd, Mode::RWXU)?;
        }
        self.folders.push(Folder { fd, mode });
        Ok(())
    }

    fn add_folder(&mut self, name: &OsStr, mode: u32) -> io::Result<()> {
        let above = self.folder()?;
        let is_folder = |mode| FileType::from_raw_mode(mode) == FileType::Directory;
        let is_new = match rustix::fs::mkdirat(above, name, Mode::RWXU) {
            Err(Errno::EXIST) if is_folder(rustix::fs::statat(above, name, AtFlags::SYMLINK_NOFOLLOW)?.st_mode) => {
                false
            }
            Err(Errno::EXIST) if self.force => {
                rustix::fs::unlinkat(above, name, AtFlags::empty())?;
                rustix::fs::mkdirat(above, name, Mode::RWXU).map(|()| true)?
            }
            made => made.map(|()| true)?,
        };
        let fd = rustix::fs::openat(above, name, FOLDER | OFlags::NOFOLLOW, Mode::empty())?;
        self.folders.push(Folder { fd, mode: is_new.then_some(mode) });
        Ok(())
    }

    /// Leave only `depth` folders open.
    fn close_folders(&mut self, depth: usize) -> Result<()> {
        for Folder { fd, mode } in self.folders.split_off(depth.min(self.folders.len())) {
            let set = mode.map_or(Ok(()), |mode| rustix::fs::fchmod(fd, Mode::from_raw_mode(mode)));
            set.map_err(|errno| self.failed(&BucketPath::ROOT, &errno.into()))?;
        }
        Ok(())
    }

    fn add_link(&self, name: &OsStr, target: &[u8], attributes: Attributes) -> io::Result<()> {
        let (folder, flags) = (self.folder()?, AtFlags::SYMLINK_NOFOLLOW);
        rustix::fs::symlinkat(OsStr::from_bytes(target), folder, &self.temporary)?;
        let (uid, gid) = (Uid::from_raw(attributes.uid), Gid::from_raw(attributes.gid));
        let _only_root_may = rustix::fs::chownat(folder, &self.temporary, Some(uid), Some(gid), flags);
        let (tv_sec, tv_nsec) =
            (attributes.mtime_ns.div_euclid(1_000_000_000), attributes.mtime_ns.rem_euclid(1_000_000_000));
        let last_access = Timespec { tv_sec: 0, tv_nsec: UTIME_OMIT };
        let times = Timestamps { last_access, last_modification: Timespec { tv_sec, tv_nsec } };
        rustix::fs::utimensat(folder, &self.temporary, &times, flags)?;
        self.give_name(name)
    }

    fn add_file(&mut self, path: &BucketPath, size: u64, attributes: Attributes) -> io::Result<()> {
        let flags = OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL | OFlags::CLOEXEC;
        let file = rustix::fs::openat(self.folder()?, &self.temporary, flags, Mode::RUSR | Mode::WUSR)?.into();
        self.arriving = Some(Arriving { path: path.clone(), file, size, written: 0, attributes });
        Ok(())
    }

    /// Write the next bytes of the last file. Zeros become holes.
    pub(super) fn write(&mut self, bytes: &[u8]) -> Result<()> {
        let mut arriving = self.arriving.take().ok_or_else(malformed)?;
        sparse::write_at(&arriving.file, bytes, arriving.written)
            .map_err(|error| self.failed(&arriving.path, &error))?;
        arriving.written += bytes.len() as u64;
        self.arriving = Some(arriving);
        Ok(())
    }

    fn finish_file(&mut self) -> Result<()> {
        let Some(Arriving { path, file, size, written, attributes }) = self.arriving.take() else { return Ok(()) };
        let (_, name) = path.split_last().filter(|_| written == size).ok_or_else(malformed)?;
        let finish = || {
            file.set_len(size)?;
            attributes.give_to(&file).map_err(|error| error.errno())?;
            if self.force {
                // A power cut must not leave an empty file in the place of the old one.
                file.sync_data()?;
            }
            self.give_name(name)
        };
        finish().map_err(|error| self.failed(&path, &error))
    }

    fn give_name(&self, name: &OsStr) -> io::Result<()> {
        let folder = self.folder()?;
        atomic_file::rename(folder.as_fd(), self.temporary.as_ref(), name.as_ref(), self.force)
    }

    /// Remove the last file, if it is not complete.
    pub(super) fn abandon(&mut self) {
        self.arriving = None;
        if let Ok(folder) = self.folder() {
            let _maybe_absent = rustix::fs::unlinkat(folder, &self.temporary, AtFlags::empty());
        }
    }

    /// The last entry is complete. Bring all of them to the disk.
    pub(super) fn finish(&mut self) -> Result<()> {
        self.finish_file()?;
        self.close_folders(1)?;
        let synced = self.folders.first().map_or(Ok(()), |top| rustix::fs::syncfs(&top.fd));
        synced.map_err(|errno| self.failed(&BucketPath::ROOT, &errno.into()))?;
        self.close_folders(0)
    }
}

impl Drop for Destination<'_> {
    fn drop(&mut self) {
        self.abandon();
    }
}
