//! `put`: receives a file beside its destination, hashes it at the same time, and renames it into place.

use super::LoopbackBucket;
use super::copied::set_modified;
use crate::change::{Hashes, Mark};
use crate::cipher::RECORD_BYTES;
use crate::content::Aside;
use crate::error::{FsError, FsResult};
use crate::hashing::{Filled, Hashed, Hashing};
use crate::inode::Inode;
use crate::intent::Intent;
use crate::loopback::Arrival;
use crate::metadata::ACCESS_LIST;
use crate::owner_access::{changing, granted};
use crate::path::BucketPath;
use crate::recorder::Expected;
use crate::sparse;
use crate::stat::{Kind, OWN_XATTRS, Stat};
use crate::upload;
use crate::vfs::ReadFs;
use rustix::fs::{AtFlags, Gid, Mode, OFlags, Uid, XattrFlags};
use rustix::io::Errno;
use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io::{self, Read, Write};
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

/// Permission bits of a new file, unless the caller gives others.
const NEW_MODE: u32 = 0o644;
/// Number of bytes that are received, written and hashed at once.
const PIECE_BYTES: usize = 128 * 1024;
/// Number of bytes that are sent to the disk together while more are received.
const WRITTEN_BACK_BYTES: u64 = 16 * 1024 * 1024;

/// The result of a `put`.
#[derive(Debug, Clone, Copy)]
pub struct Stored {
    /// Number of the change.
    pub number: u64,
    /// Size in bytes.
    pub size: u64,
    /// Hashes of the content.
    pub hashes: Hashes,
}

type Finish<'a> = &'a dyn Fn(&File) -> FsResult<()>;

/// A content that comes unchecked from the packs.
#[derive(Clone, Copy)]
pub(crate) struct Kept {
    /// The hash that it must have.
    pub(crate) blake3: [u8; 32],
    /// The recorded SHA-256 of that content. Computing it again would be a third of the work of a rescue.
    pub(crate) sha256: Option<[u8; 32]>,
}

/// What a put does, apart from storing the content.
pub(crate) struct NewFile<'a> {
    pub(crate) mode: Option<u32>,
    pub(crate) mtime_ns: Option<i64>,
    /// Of a file that is restored: gives it its metadata when it is complete. Its zeros become holes.
    pub(crate) recorded: Option<Finish<'a>>,
    pub(crate) kept: Option<Kept>,
    pub(crate) mark: Mark,
    /// What it may replace.
    pub(crate) expected: Expected<'a>,
}

/// Which zeros of a received file take no space on the disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Holes {
    Nowhere,
    /// A part of a page at the end.
    AtEnd,
    Everywhere,
}

/// A directory that was created for a put.
struct MadeDir {
    parent: Arc<Inode>,
    name: OsString,
    intent: u64,
}

/// The empty end of a content. It fails if the folder was moved meanwhile, because the caller has checked and reports the old path.
struct StillThere<'a> {
    bucket: &'a LoopbackBucket,
    folder: &'a BucketPath,
    dir: &'a Arc<Inode>,
}

impl Read for StillThere<'_> {
    fn read(&mut self, _: &mut [u8]) -> std::io::Result<usize> {
        match self.bucket.find(self.folder) {
            Ok((found, _)) if found.id == self.dir.id => Ok(0),
            _ => Err(Errno::BUSY.into()),
        }
    }
}

impl LoopbackBucket {
    /// Store `data` as `path`. This replaces an existing file atomically, and creates missing directories. The new file keeps the
    /// owner, access control list and extended attributes of the old one, and without a `mode` also its permission bits. Returns
    /// when the change is pending in the ledger.
    ///
    /// The file gets the modification time `mtime_ns` before it is recorded, if there is one.
    ///
    /// # Errors
    /// `EISDIR` for a directory, `ENOSPC`, or the error of reading `data`. The old content is then unchanged.
    pub fn put(
        &self,
        path: &BucketPath,
        mode: Option<u32>,
        mtime_ns: Option<i64>,
        data: &mut dyn Read,
    ) -> FsResult<Stored> {
        self.admit_change(false)?;
        let (folder, name) = path.split_last().ok_or(Errno::ISDIR)?;
        let (dir, made) = self.make_dirs(&folder)?;
        let data = &mut data.chain(StillThere { bucket: self, folder: &folder, dir: &dir });
        let intents = made.iter().map(|made| made.intent).collect();
        let new =
            NewFile { mode, mtime_ns, recorded: None, kept: None, mark: Mark::None, expected: Expected::Anything };
        let (inode, reported) = self.put_in(&dir, name, &new, data, intents).inspect_err(|_| self.unmake_dirs(made))?;
        self.notify_kernel(&dir, name);
        let Some(stored) = reported else { return self.settled(&inode) };
        self.recorder.stream.wait(stored.number)?;
        Ok(stored)
    }

    /// Store a file that is private until `finish` gives it its metadata. `kept` is as in [`NewFile`].
    pub(crate) fn put_recorded(
        &self,
        (dir, name): (&Arc<Inode>, &OsStr),
        (data, kept): (&mut dyn Read, Option<Kept>),
        mark: Mark,
        expected: Expected<'_>,
        finish: Finish<'_>,
    ) -> FsResult<()> {
        let new = NewFile { mode: Some(0o600), mtime_ns: None, recorded: Some(finish), kept, mark, expected };
        let (inode, reported) = self.put_in(dir, name, &new, data, Vec::new())?;
        self.notify_kernel(dir, name);
        if reported.is_none() { self.settled(&inode).map(drop) } else { Ok(()) }
    }

    /// As [`LoopbackBucket::put`], in an open directory. The `intents` end with the put. Returns what was stored, if it has
    /// already been reported.
    pub(crate) fn put_in(
        &self,
        dir: &Arc<Inode>,
        name: &OsStr,
        new: &NewFile<'_>,
        data: &mut dyn Read,
        mut intents: Vec<u64>,
    ) -> FsResult<(Arc<Inode>, Option<Stored>)> {
        let there = match self.recorder.inodes.open_name(dir, name) {
            Err(error) if error.errno() == Errno::NOENT => None,
            there => Some(there?),
        };
        if there.as_ref().is_some_and(|(inode, _)| inode.kind == Kind::Directory) {
            return Err(FsError::os(name.display().to_string(), Errno::ISDIR));
        }
        let replaced = there.filter(|(inode, _)| inode.kind == Kind::File && new.recorded.is_none());
        // A path that cannot be found fails the put later.
        let path = || self.recorder.path(dir, name).ok();
        let covers = |it: Arc<crate::Exclusion>| path().is_some_and(|path| it.covers(path.as_bytes(), false));
        let is_excluded = self.recorder.exclusion().is_some_and(covers);
        let temporary = self.recorder.staged.new_name()?;
        let temporary = &temporary.name;
        let (stage, hashed) = self.stage((dir, temporary), replaced, new, (data, is_excluded))?;
        intents.push(stage);
        let place = (dir.ino, name);
        self.fs.vacate(place);
        let (size, hashes) = (hashed.size, hashed.hashes);
        let replaced = self.fs.replace(dir, temporary, name, intents, (hashed, new.mark), new.expected);
        let (inode, number) = replaced.inspect_err(|_| self.unstage(dir, temporary, stage))?;
        if new.recorded.is_none() {
            self.fs.inherit(place, Arrival::Made);
        }
        Ok((inode, number.map(|number| Stored { number, size, hashes })))
    }

    /// Write `data` to the new file `name` in `dir`, with the attributes of the file that it replaces.
    fn stage(
        &self,
        (dir, name): (&Arc<Inode>, &OsStr),
        replaced: Option<(Arc<Inode>, Stat)>,
        &NewFile { mode, mtime_ns, recorded, kept, .. }: &NewFile<'_>,
        (data, is_excluded): (&mut dyn Read, bool),
    ) -> FsResult<(u64, Hashed<Aside>)> {
        let at = (dir.id.0, name.as_bytes().to_vec());
        let id = self.recorder.intents.note(Intent::Stage { at }, 0, 0)?;
        let mut write = || -> FsResult<Hashed<Aside>> {
            let flags = OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL | OFlags::CLOEXEC;
            // Writing a file clears its set-id bits.
            let old_mode = replaced.as_ref().map(|(_, stat)| stat.mode & 0o777);
            let fd = dir.fd()?;
            let wanted = mode.or(old_mode).unwrap_or_else(|| upload::mode_in(&fd, NEW_MODE));
            let wanted = Mode::from_raw_mode(wanted & 0o7777);
            let mut file = File::from(changing(&fd, || Ok(rustix::fs::openat(&*fd, name, flags, wanted)?))?);
            if let Some((inode, stat)) = &replaced {
                let mode = if mode.is_none() { stat.mode & 0o777 } else { Stat::of_fd(&file)?.mode };
                self.take_after(&file, inode, stat, mode)?;
            } else {
                upload::give_to(&fd, &file, self.recorder.owner_of_new(upload::creator()))?;
            }
            let holes = match recorded {
                Some(_) => Holes::Everywhere,
                None if self.recorder.outboards.are_sealed() => Holes::AtEnd,
                None => Holes::Nowhere,
            };
            let outboards = &self.recorder.outboards;
            let hashing = match kept {
                Some(Kept { sha256: Some(sha256), .. }) => outboards.hashing_kept().with_sha256(sha256),
                None if !is_excluded => outboards.hashing(),
                _ => outboards.hashing_kept(),
            };
            let hashed = receive(data, &mut file, hashing, holes)?;
            if kept.is_some_and(|kept| kept.blake3 != hashed.hashes.blake3) {
                return Err(FsError::Damaged("the kept content is damaged".into()));
            }
            // Otherwise the processors are idle while the caller syncs its batch.
            if kept.is_some() && hashed.size > PIECE_BYTES as u64 {
                sparse::start_writing_back(&file, 0, hashed.size);
            }
            if let Some(mtime_ns) = mtime_ns {
                set_modified(&file, mtime_ns)?;
            }
            if let Some(recorded) = recorded {
                recorded(&file)?;
            }
            Ok(hashed)
        };
        let hashed = write().inspect_err(|_| self.unstage(dir, name, id))?;
        Ok((id, hashed))
    }

    /// Give `file` the permission bits `mode`, and the attributes of `inode`: the owner if the node may change it, the access
    /// control list and the extended attributes.
    fn take_after(&self, file: &File, inode: &Inode, stat: &Stat, mode: u32) -> FsResult<()> {
        match rustix::fs::fchown(file, Some(Uid::from_raw(stat.uid)), Some(Gid::from_raw(stat.gid))) {
            Ok(()) | Err(Errno::PERM) => {}
            Err(errno) => return Err(FsError::os("keep the owner", errno)),
        }
        // The directory may have given the file another list.
        match rustix::fs::fremovexattr(file, ACCESS_LIST) {
            Ok(()) | Err(Errno::NODATA | Errno::OPNOTSUPP) => {}
            Err(errno) => return Err(FsError::os("keep the access control list", errno)),
        }
        let names = match self.fs.listxattr(inode.ino) {
            Err(error) if error.errno() == Errno::OPNOTSUPP => Vec::new(),
            names => names?,
        };
        // Setting an attribute needs write permission, whatever the final bits are.
        rustix::fs::fchmod(file, Mode::RUSR | Mode::WUSR)?;
        for name in names.split(|byte| *byte == 0).filter(|name| is_kept(name)) {
            let value = self.fs.getxattr(inode.ino, OsStr::from_bytes(name))?;
            let set = rustix::fs::fsetxattr(file, OsStr::from_bytes(name), &value, XattrFlags::empty());
            set.map_err(|errno| FsError::os(format!("keep {}", String::from_utf8_lossy(name)), errno))?;
        }
        // This comes last, because an access control list changes the bits of the group.
        Ok(rustix::fs::fchmod(file, Mode::from_raw_mode(mode))?)
    }

    pub(super) fn unstage(&self, dir: &Inode, name: &OsStr, id: u64) {
        let removed = dir.fd().and_then(|fd| granted(&fd, || Ok(rustix::fs::unlinkat(&*fd, name, AtFlags::empty())?)));
        match removed {
            Ok(()) => self.recorder.intents.end_now(&[id]),
            // It was never created.
            Err(error) if error.errno() == Errno::NOENT => self.recorder.intents.end_now(&[id]),
            Err(error) => tracing::debug!(%error, "temporary file of a put left for recovery"),
        }
    }

    /// Open the directory `path`, and create it and its parents if they are missing. Returns those that were created.
    fn make_dirs(&self, path: &BucketPath) -> FsResult<(Arc<Inode>, Vec<MadeDir>)> {
        let mut made = Vec::new();
        match self.make_missing(path, &mut made) {
            Ok(dir) => Ok((dir, made)),
            Err(error) => {
                self.unmake_dirs(made);
                Err(error)
            }
        }
    }

    fn make_missing(&self, path: &BucketPath, made: &mut Vec<MadeDir>) -> FsResult<Arc<Inode>> {
        let mut at = self.recorder.inodes.root().clone();
        for name in path.components() {
            at = match self.recorder.inodes.open_name(&at, name) {
                Ok((inode, _)) => inode,
                Err(error) if error.errno() == Errno::NOENT => match self.fs.make_parent(&at, name) {
                    Ok((intent, inode)) => {
                        made.push(MadeDir { parent: at.clone(), name: name.to_owned(), intent });
                        self.notify_kernel(&at, name);
                        inode
                    }
                    // Another put has just created the same directory.
                    Err(error) if error.errno() == Errno::EXIST => self.recorder.inodes.open_name(&at, name)?.0,
                    Err(error) => return Err(error),
                },
                Err(error) => return Err(error),
            };
            if at.kind != Kind::Directory {
                return Err(FsError::os(path.to_string(), Errno::NOTDIR));
            }
        }
        Ok(at)
    }

    /// Remove the directories created for a put that failed. A directory that is in use by now stays, and a put in it implies it.
    fn unmake_dirs(&self, made: Vec<MadeDir>) {
        for MadeDir { parent, name, intent } in made.into_iter().rev() {
            let removed =
                parent.fd().and_then(|fd| granted(&fd, || Ok(rustix::fs::unlinkat(&*fd, &name, AtFlags::REMOVEDIR)?)));
            if let Err(error) = removed {
                tracing::debug!(%error, "cannot remove a directory created for a put");
            }
            self.notify_kernel(&parent, &name);
            self.recorder.intents.end_now(&[intent]);
        }
    }
}

/// Whether an extended attribute belongs to the file, and not to its content: security attributes and our own do not.
fn is_kept(name: &[u8]) -> bool {
    !name.is_empty() && !name.starts_with(b"security.") && !name.starts_with(OWN_XATTRS.as_bytes())
}

/// Write `data` to `file` and hash it.
fn receive(data: &mut dyn Read, file: &mut File, hashing: Hashing<Aside>, holes: Holes) -> FsResult<Hashed<Aside>> {
    let (mut size, mut on_its_way) = (0, 0);
    let mut take = |piece: &mut Vec<u8>| -> FsResult<Filled> {
        piece.resize(PIECE_BYTES, 0);
        let count = fill(data, piece)?;
        piece.truncate(count);
        size += count as u64;
        let is_last = count < PIECE_BYTES;
        let end = if holes == Holes::AtEnd && is_last { count % RECORD_BYTES } else { 0 };
        let hole = if piece[count - end..].iter().all(|byte| *byte == 0) { end } else { 0 };
        match holes {
            Holes::Everywhere => sparse::write_at(file, piece, size - count as u64)?,
            Holes::Nowhere | Holes::AtEnd => file.write_all(&piece[..count - hole])?,
        }
        if hole > 0 || (holes == Holes::Everywhere && is_last && piece.last().is_none_or(|byte| *byte == 0)) {
            file.set_len(size)?;
        }
        if size - on_its_way >= WRITTEN_BACK_BYTES {
            sparse::start_writing_back(file, on_its_way, size);
            on_its_way = size;
        }
        Ok(if is_last { Filled::Last } else { Filled::More })
    };
    hashing.run(&mut take)?.ok_or(FsError::Interrupted)
}

/// Fill `room` from `data`. Returns fewer bytes only at the end.
fn fill(data: &mut dyn Read, room: &mut [u8]) -> io::Result<usize> {
    let mut count = 0;
    while count < room.len() {
        match data.read(&mut room[count..]) {
            Ok(0) => break,
            Ok(read) => count += read,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(count)
}
