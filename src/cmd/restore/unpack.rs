//! Writes the stream of a tree into a folder. No link in that folder is followed, and a file gets its name when it is complete.
//! An entry that the folder cannot hold is skipped.

use rustix::fs::{AtFlags, CWD, FileType, Mode, OFlags};
use rustix::io::Errno;
use std::collections::HashSet;
use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{bucket_path, is_below};
use wizefs_api::{self as api, Inexact, Restored, Skipped, TreeEntry, TreeKind};
use wizefs_datadir::atomic_file;
use wizefs_fs::lease::through_procfs;
use wizefs_fs::{Attributes, BucketPath, Metadata, sparse};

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
    inexact: Vec<Inexact>,
    /// The entries that could not be written, and why. All that is below a folder among them is skipped too.
    skipped: Vec<(BucketPath, Error)>,
    /// The files and links that the node has sent, and that are not written. Also the folders.
    unwritten: HashSet<BucketPath>,
    unwritten_folders: u64,
    /// The permission bits that the first entry must not give to anybody, and whether any were withheld.
    pub(super) blocked: u32,
    pub(super) is_narrowed: bool,
    /// Whether `blocked` must also hold in a folder that stays open to others.
    pub(super) is_decrypted: bool,
    /// Whether the file system has ignored that.
    pub(super) is_exposed: bool,
}

struct Folder {
    fd: OwnedFd,
    path: BucketPath,
    /// What it gets when all is in it.
    metadata: Option<Metadata>,
    /// The names that it had before, if they may be replaced. On a disk that ignores case, any other name may be a file of this run.
    replaceable: HashSet<OsString>,
}

/// A file whose bytes are arriving.
struct Arriving {
    path: BucketPath,
    file: File,
    size: u64,
    written: u64,
    metadata: Metadata,
}

/// Something that has the name of an entry.
pub(super) enum Obstacle {
    /// It must not be replaced, for this reason.
    Stays(String),
    IsReplaced(PathBuf),
}

fn malformed() -> Error {
    Error::new(Kind::Internal, "the node has sent a tree that cannot be understood")
}

pub(super) fn metadata_of(entry: &TreeEntry) -> Metadata {
    let own = (rustix::process::geteuid().as_raw(), rustix::process::getegid().as_raw());
    let (uid, gid) = entry.owner.unwrap_or(own);
    let mtime_ns = entry.mtime_ns.unwrap_or(api::now_us() as i64 * 1000);

    let mut metadata = Metadata::default().with(Attributes { mode: entry.mode, uid, gid, mtime_ns });
    metadata.xattrs.extend(entry.xattrs.iter().cloned());
    metadata
}

fn names_in(folder: &OwnedFd) -> io::Result<HashSet<OsString>> {
    let name_of = |entry: rustix::fs::DirEntry| OsStr::from_bytes(entry.file_name().to_bytes()).to_owned();
    rustix::fs::Dir::read_from(folder)?.map(|entry| Ok(name_of(entry?))).collect()
}

/// Open a folder that gets its permissions later. An earlier run may have left it write-protected.
fn open_privately(above: impl AsFd, name: &OsStr, flags: OFlags) -> io::Result<OwnedFd> {
    let fd = rustix::fs::openat(above, name, FOLDER | OFlags::PATH | flags, Mode::empty())?;
    match through_procfs(&fd, |path| rustix::fs::chmod(path, Mode::RWXU)) {
        // The folder of another user may still be writable.
        Ok(()) | Err(Errno::PERM) => Ok(rustix::fs::openat(&fd, ".", FOLDER, Mode::empty())?),
        Err(errno) => Err(errno.into()),
    }
}

impl<'a> Destination<'a> {
    pub(super) fn new(top: &'a Path, force: bool) -> Result<Destination<'a>> {
        let name = atomic_file::temporary_name("restore");
        let temporary = name.map_err(|e| Error::io(Kind::Internal, "cannot draw a name", &e))?.into();
        Ok(Destination {
            top,
            force,
            folders: Vec::new(),
            temporary,
            arriving: None,
            inexact: Vec::new(),
            skipped: Vec::new(),
            unwritten: HashSet::new(),
            unwritten_folders: 0,
            blocked: 0,
            is_narrowed: false,
            is_decrypted: false,
            is_exposed: false,
        })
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
            (Some(false), _) if self.force => return Ok(Some(Obstacle::IsReplaced(place))),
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
        let mut metadata = metadata_of(entry);
        if self.folders.is_empty() {
            self.begin(path.is_root(), &mut metadata).map_err(|error| self.failed(&BucketPath::ROOT, &error))?;
        }
        let Some((_, name)) = path.split_last() else { return Ok(()) };
        if self.skipped.last().is_some_and(|(skipped, _)| is_below(&path, skipped)) {
            self.count_unwritten(path, entry.kind);
            return Ok(());
        }
        let depth = path.components().count();
        self.close_folders(depth);
        if self.folders.len() != depth {
            return Err(malformed());
        }
        if self.is_decrypted
            && depth == 1
            && self.stays_open().map_err(|error| self.failed(&BucketPath::ROOT, &error))?
        {
            metadata.mode &= !self.blocked;
        }

        let added = match (entry.kind, &entry.target, entry.special) {
            (TreeKind::Directory, ..) => self.add_folder((&path, name), metadata),
            (TreeKind::File, ..) => self.add_file(&path, entry.size, metadata),
            (TreeKind::Symlink, Some(target), _) => self.add_symlink((&path, name), &target.bytes(), &metadata),
            (TreeKind::Link, Some(target), _) => self.add_link(name, &bucket_path(&target.bytes())?),
            (TreeKind::Special, _, Some(special)) => self.add_special((&path, name), special, &metadata),
            _ => return Err(malformed()),
        };
        if let Err(error) = added {
            self.skip(path, entry.kind, &error);
        }
        Ok(())
    }

    fn skip(&mut self, path: BucketPath, kind: TreeKind, error: &io::Error) {
        self.abandon();
        let mut why = self.failed(&path, error);
        why.message += match error.kind() {
            io::ErrorKind::AlreadyExists => ", perhaps under a name that differs only in case",
            io::ErrorKind::NotFound | io::ErrorKind::InvalidInput => {
                ", perhaps because the disk does not allow this name"
            }
            _ => "",
        };
        self.inexact.pop_if(|note| note.path.bytes() == path.as_bytes());
        self.skipped.push((path.clone(), why));
        self.count_unwritten(path, kind);
    }

    fn count_unwritten(&mut self, path: BucketPath, kind: TreeKind) {
        match kind {
            TreeKind::Directory => self.unwritten_folders += 1,
            TreeKind::Special => {}
            TreeKind::File | TreeKind::Symlink | TreeKind::Link => drop(self.unwritten.insert(path)),
        }
    }

    /// Add what has happened here to the result of the node, whose paths begin with `source`.
    pub(super) fn correct(&mut self, source: &BucketPath, result: &mut Restored) -> Result<()> {
        let in_bucket = |path: &BucketPath| match result.is_folder {
            true if source.is_root() => Ok(path.clone()),
            true => bucket_path(&[source.as_bytes(), path.as_bytes()].join(&b'/')),
            false => Ok(source.clone()),
        };
        let by_node: HashSet<Vec<u8>> = result.skipped.iter().map(|skipped| skipped.path.bytes()).collect();

        for path in &self.unwritten {
            let is_counted = !by_node.contains(in_bucket(path)?.as_bytes());
            result.restored = result.restored.saturating_sub(is_counted.into());
        }
        result.folders = result.folders.saturating_sub(self.unwritten_folders);
        for (path, error) in &self.skipped {
            result.skipped.push(Skipped::new(&in_bucket(path)?, error));
        }
        result.inexact.append(&mut self.inexact);
        Ok(())
    }

    /// Whether other accounts may enter the top folder, and it keeps its permissions.
    fn stays_open(&self) -> io::Result<bool> {
        let top = self.folders.first().ok_or(Errno::BADF)?;
        Ok(top.metadata.is_none() && rustix::fs::fstat(&top.fd)?.st_mode & 0o011 != 0)
    }

    fn folder(&self) -> io::Result<&OwnedFd> {
        Ok(&self.folders.last().ok_or(Errno::BADF)?.fd)
    }

    /// Open the top folder for the first entry, and keep out the accounts that its former parents kept out.
    fn begin(&mut self, is_folder: bool, first: &mut Metadata) -> io::Result<()> {
        if is_folder {
            first.mode &= !self.blocked;
            self.open_top(Some(first.clone()))?;
            self.is_narrowed = self.blocked != 0 && self.folders.iter().any(|top| top.metadata.is_some());
            return Ok(());
        }

        // In a private folder, a single file can have its recorded permissions.
        if self.blocked != 0 && !self.top.exists() {
            let mode = if self.blocked & 0o070 == 0 { 0o750 } else { 0o700 };
            let folder = Attributes { mode, uid: first.uid, gid: first.gid, mtime_ns: first.mtime_ns };
            self.is_narrowed = true;
            return self.open_top(Some(Metadata::default().with(folder)));
        }
        self.open_top(None)?;
        if self.blocked != 0 && self.stays_open()? {
            first.mode &= !self.blocked;
            self.is_narrowed = true;
        }
        Ok(())
    }

    /// A folder that exists keeps its permissions, unless it is empty and too open, or `--force` cannot write to it.
    fn open_top(&mut self, mut metadata: Option<Metadata>) -> io::Result<()> {
        // After any other error than a missing folder, opening it fails too.
        if let (Some(wanted), Ok(there)) = (&metadata, rustix::fs::stat(self.top)) {
            let allowed = match wanted {
                wanted if wanted.has_acl() => 0,
                wanted if wanted.gid != there.st_gid => wanted.closed_mode(),
                wanted => wanted.mode,
            };
            let is_too_open = there.st_mode & 0o055 & !allowed != 0;
            let is_own = there.st_uid == rustix::process::geteuid().as_raw() && there.st_mode & libc::S_ISVTX == 0;
            let is_protected = rustix::fs::access(self.top, rustix::fs::Access::WRITE_OK).is_err();

            let is_changed = (is_too_open && is_own && !self.is_used()) || (is_protected && self.force);
            if !is_changed {
                metadata = None;
                let is_exposing = is_too_open && !self.is_decrypted;
                self.note(
                    &BucketPath::ROOT,
                    is_exposing.then_some("perhaps more permissions, because the folder existed"),
                );
            }
        }
        std::fs::create_dir_all(self.top)?;

        let fd = match metadata {
            Some(_) => open_privately(CWD, self.top.as_os_str(), OFlags::empty())?,
            None => rustix::fs::openat(CWD, self.top, FOLDER, Mode::empty())?,
        };
        let replaceable = if self.force { names_in(&fd)? } else { HashSet::new() };
        self.folders.push(Folder { fd, path: BucketPath::ROOT, metadata, replaceable });
        Ok(())
    }

    fn may_replace(&self, name: &OsStr) -> bool {
        self.folders.last().is_some_and(|folder| folder.replaceable.contains(name))
    }

    fn add_folder(&mut self, (path, name): (&BucketPath, &OsStr), metadata: Metadata) -> io::Result<()> {
        let (above, may_replace) = (self.folder()?, self.may_replace(name));
        let is_folder = |mode| FileType::from_raw_mode(mode) == FileType::Directory;
        let is_ours = match rustix::fs::mkdirat(above, name, Mode::RWXU) {
            Err(Errno::EXIST) if is_folder(rustix::fs::statat(above, name, AtFlags::SYMLINK_NOFOLLOW)?.st_mode) => {
                may_replace
            }
            Err(Errno::EXIST) if may_replace => {
                rustix::fs::unlinkat(above, name, AtFlags::empty())?;
                rustix::fs::mkdirat(above, name, Mode::RWXU).map(|()| true)?
            }
            made => made.map(|()| true)?,
        };

        let fd = if is_ours {
            open_privately(above, name, OFlags::NOFOLLOW)?
        } else {
            let fd = rustix::fs::openat(above, name, FOLDER | OFlags::NOFOLLOW, Mode::empty())?;
            self.note(
                path,
                Some(if self.force {
                    "the permissions of a folder whose name differs only in case"
                } else {
                    "its own permissions, because the folder existed and --force was not given"
                }),
            );
            fd
        };
        let replaceable = if may_replace { names_in(&fd)? } else { HashSet::new() };
        self.folders.push(Folder { fd, path: path.clone(), metadata: is_ours.then_some(metadata), replaceable });
        Ok(())
    }

    /// Leave only `depth` folders open.
    fn close_folders(&mut self, depth: usize) {
        for Folder { fd, path, metadata, .. } in self.folders.split_off(depth.min(self.folders.len())).into_iter().rev()
        {
            if let Some(Err(error)) = metadata.map(|metadata| self.give(&path, &metadata, fd)) {
                self.note(&path, Some(&format!("other permissions, because of: {}", wizefs_api::error::plain(&error))));
            }
        }
    }

    fn note(&mut self, path: &BucketPath, problem: Option<&str>) {
        self.inexact.extend(problem.map(|problem| Inexact { path: path.into(), problem: problem.to_owned() }));
    }

    fn give(&mut self, path: &BucketPath, metadata: &Metadata, fd: impl AsFd) -> io::Result<()> {
        let applied = metadata.give_to(&fd);
        // Only the result shows what a disk without permissions has done.
        let there = rustix::fs::fstat(&fd)?.st_mode;
        if FileType::from_raw_mode(there) != FileType::Symlink && there & 0o077 & !metadata.mode != 0 {
            self.is_exposed |= metadata.mode & 0o077 == 0;
            self.note(path, Some("more permissions, because the disk does not store them"));
        } else {
            self.note(path, Inexact::problem_of(applied.map_err(|error| error.errno())?));
        }
        Ok(())
    }

    /// Give what has the temporary name its metadata, and then its name.
    fn finish_temporary(&mut self, (path, name): (&BucketPath, &OsStr), metadata: &Metadata) -> io::Result<()> {
        let flags = OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        self.give(path, metadata, rustix::fs::openat(self.folder()?, &self.temporary, flags, Mode::empty())?)?;
        self.give_name(name)
    }

    fn add_symlink(&mut self, place: (&BucketPath, &OsStr), target: &[u8], metadata: &Metadata) -> io::Result<()> {
        rustix::fs::symlinkat(OsStr::from_bytes(target), self.folder()?, &self.temporary)?;
        self.finish_temporary(place, metadata)
    }

    fn add_special(
        &mut self,
        place: (&BucketPath, &OsStr),
        (file_type, device): (u32, u64),
        metadata: &Metadata,
    ) -> io::Result<()> {
        match rustix::fs::mknodat(
            self.folder()?,
            &self.temporary,
            FileType::from_raw_mode(file_type),
            Mode::empty(),
            device,
        ) {
            Err(Errno::PERM | Errno::OPNOTSUPP) => self.note(place.0, Some("left out, because it cannot be made here")),
            made => made.map_err(io::Error::from).and_then(|()| self.finish_temporary(place, metadata))?,
        }
        Ok(())
    }

    /// Make a hard link to an earlier entry, or a copy on a file system without them.
    fn add_link(&self, name: &OsStr, first: &BucketPath) -> io::Result<()> {
        // Another file may be in its place.
        if self.unwritten.contains(first) {
            return Err(Errno::NOENT.into());
        }
        let mut file = self.folders.first().ok_or(Errno::BADF)?.fd.try_clone()?;
        for part in first.components() {
            file = rustix::fs::openat(&file, part, OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty())?;
        }

        let folder = self.folder()?;
        match through_procfs(&file, |from| {
            rustix::fs::linkat(CWD, from, folder, &self.temporary, AtFlags::SYMLINK_FOLLOW)
        }) {
            Err(Errno::PERM | Errno::OPNOTSUPP | Errno::XDEV | Errno::MLINK) => {
                sparse::copy(&through_procfs(&file, |from| File::open(from))?, &self.create_temporary()?)?;
            }
            linked => linked?,
        }
        self.give_name(name)
    }

    fn create_temporary(&self) -> io::Result<File> {
        let flags = OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL | OFlags::CLOEXEC;
        Ok(rustix::fs::openat(self.folder()?, &self.temporary, flags, Mode::RUSR | Mode::WUSR)?.into())
    }

    fn add_file(&mut self, path: &BucketPath, size: u64, metadata: Metadata) -> io::Result<()> {
        let file = self.create_temporary()?;
        self.arriving = Some(Arriving { path: path.clone(), file, size, written: 0, metadata });
        Ok(())
    }

    /// Write the next bytes of the last file. Zeros become holes.
    pub(super) fn write(&mut self, bytes: &[u8]) {
        // The bytes of a skipped file still arrive.
        let Some(mut arriving) = self.arriving.take() else { return };
        match sparse::write_at(&arriving.file, bytes, arriving.written) {
            Ok(()) => {
                arriving.written += bytes.len() as u64;
                self.arriving = Some(arriving);
            }
            Err(error) => self.skip(arriving.path, TreeKind::File, &error),
        }
    }

    fn finish_file(&mut self) -> Result<()> {
        let Some(Arriving { path, file, size, written, metadata }) = self.arriving.take() else { return Ok(()) };
        let (_, name) = path.split_last().filter(|_| written == size).ok_or_else(malformed)?;
        let mut finish = || {
            file.set_len(size)?;
            self.give(&path, &metadata, &file)?;
            if self.force {
                // A power cut must not leave an empty file in the place of the old one.
                file.sync_data()?;
            }
            self.give_name(name)
        };
        if let Err(error) = finish() {
            self.skip(path, TreeKind::File, &error);
        }
        Ok(())
    }

    fn give_name(&self, name: &OsStr) -> io::Result<()> {
        let folder = self.folder()?;
        atomic_file::rename(folder.as_fd(), self.temporary.as_ref(), name.as_ref(), self.may_replace(name))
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
        self.close_folders(1);
        let synced = self.folders.first().map_or(Ok(()), |top| rustix::fs::syncfs(&top.fd));
        synced.map_err(|errno| self.failed(&BucketPath::ROOT, &errno.into()))?;
        self.close_folders(0);
        Ok(())
    }
}

impl Drop for Destination<'_> {
    fn drop(&mut self) {
        self.abandon();
    }
}
