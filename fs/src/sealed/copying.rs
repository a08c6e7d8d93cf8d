//! Copies an existing folder into an encrypted bucket. The folder itself is only read.
//!
//! A file gets its modification time last. So a copy that was interrupted continues with the files that do not have the right one.
//! At the end, every file is compared with its source: a power cut may have left a file with the right time and without its data.

use super::bucket::{SealedBucket, has_names_of};
use super::fs::SealedFs;
use super::source::{Source, of_source};
use crate::error::{FsError, FsResult};
use crate::import::{ImportProgress, Unread, Watch};
use crate::path::BucketPath;
use crate::stat::{Kind, Stat};
use crate::vfs::{Attr, Fh, Ino, NODE, ReadFs, SetAttr, SetTime, Vfs};
use rustix::fs::{CWD, XattrFlags};
use rustix::io::Errno;
use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::ffi::OsStr;
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::Arc;

/// Bytes that are read at once.
const PIECE: usize = 1 << 20;
/// Permission bits of a file or folder until its content is complete.
const INCOMPLETE: u32 = 0o700;

/// A name in a directory of the bucket.
type Place<'a> = (Ino, &'a OsStr);

impl SealedBucket {
    /// Copy the folder `source` into the bucket: files, folders, links, owners, permissions, times and attributes. What an earlier
    /// call has copied is only compared. Returns what could not be copied, too. If `source` has stored files of a bucket
    /// with the same secret, they are decrypted as far as they can be.
    ///
    /// # Errors
    /// [`FsError::Busy`] while another call does the same; [`FsError::Interrupted`] if `watch` breaks, after which the same call continues; the disk is full; the ledger accepts nothing.
    pub fn copy_from(&self, source: &Path, watch: Watch<'_>) -> FsResult<(ImportProgress, Vec<Unread>)> {
        let busy = || FsError::Busy("a folder is being copied into the bucket already".to_owned());
        let _alone = self.copying.try_lock().ok_or_else(busy)?;
        let mut copying = Copying {
            fs: self.vfs(),
            source: Source { keys: has_names_of(source, &self.keys)?.then(|| Arc::clone(&self.keys)) },
            exclusion: self.inner().recorder().exclusion(),
            watch,
            progress: ImportProgress::default(),
            unread: Vec::new(),
            linked: HashMap::new(),
            pieces: [vec![0; PIECE], vec![0; PIECE]],
            is_comparing: false,
        };
        let copied = copying.everything(source);
        copying.forget_linked();
        let Copying { progress, unread, .. } = copying;
        copied.and_then(|()| self.inner().drain()).map(|()| (progress, unread))
    }
}

struct Copying<'a> {
    fs: Arc<SealedFs>,
    source: Source,
    exclusion: Option<Arc<crate::Exclusion>>,
    watch: Watch<'a>,
    progress: ImportProgress,
    unread: Vec<Unread>,
    /// Files with several names, by device and number in the source. The copy is held until the end.
    linked: HashMap<(u64, u64), Ino>,
    /// What is read of a file and of its copy.
    pieces: [Vec<u8>; 2],
    /// Everything was copied, and is compared now.
    is_comparing: bool,
}

impl Copying<'_> {
    fn everything(&mut self, source: &Path) -> FsResult<()> {
        for is_comparing in [false, true] {
            self.is_comparing = is_comparing;
            self.forget_linked();
            self.unread.clear();
            self.folder(source, Ino::ROOT, &BucketPath::ROOT)?;
        }
        Ok(())
    }

    fn forget_linked(&mut self) {
        self.linked.drain().for_each(|(_, ino)| self.fs.forget(ino, 1));
    }

    /// Copy what is in a folder, and then its own attributes: the time changes with every new name in it.
    fn folder(&mut self, from: &Path, to: Ino, path: &BucketPath) -> FsResult<()> {
        for (name, from) in self.source.entries(from, path.is_root())? {
            let copied = path.join(&name).map_err(FsError::from);
            let copied = copied.and_then(|path| self.entry(&from, (to, &name), &path));
            match copied {
                Err(error) if error.is_of_one() || matches!(error, FsError::Path(_)) => {
                    let path = path.join(&name).unwrap_or_else(|_| path.clone());
                    self.left_out(&path, error.to_string());
                }
                copied => copied?,
            }
            self.report_progress()?;
        }
        let stat = Stat::of_name(CWD, from.as_os_str()).map_err(|error| of_source(from, error.errno()))?;
        self.attributes((from, &stat), to, path)
    }

    /// Note that the copy lacks `path`, or a part of it.
    fn left_out(&mut self, path: &BucketPath, problem: String) {
        let unread = Unread { path: path.clone(), problem };
        if self.unread.last() != Some(&unread) {
            self.unread.push(unread);
        }
    }

    fn report_progress(&mut self) -> FsResult<()> {
        match (self.watch)(&self.progress) {
            ControlFlow::Continue(()) => Ok(()),
            ControlFlow::Break(()) => Err(FsError::Interrupted),
        }
    }

    /// Copy what is at `from`, unless it was copied before.
    fn entry(&mut self, from: &Path, to: Place<'_>, path: &BucketPath) -> FsResult<()> {
        let stat = Stat::of_name(CWD, from.as_os_str()).map_err(|error| of_source(from, error.errno()))?;
        if self.exclusion.as_ref().is_some_and(|it| it.covers_plain(path.as_bytes(), stat.kind == Kind::Directory)) {
            return Ok(());
        }
        let mut found = self.find(to)?;
        // Something else was there when an earlier call copied it.
        if let Some(other) = found.take_if(|found| found.stat.kind != stat.kind) {
            self.fs.forget(other.ino, 1);
            self.remove(to, other.stat.kind)?;
        }
        let ino = match (stat.kind, found) {
            (Kind::Directory, found) => {
                let made = found.map_or_else(|| self.fs.mkdir(to.0, to.1, INCOMPLETE, NODE), Ok)?;
                let copied = self.folder(from, made.ino, path);
                self.fs.forget(made.ino, 1);
                return copied;
            }
            (Kind::File, found) => self.file((from, &stat), to, found, path)?,
            (Kind::Symlink, found) => self.link((from, &stat), to, found, path)?,
            (_, Some(found)) => found.ino,
            (_, None) => {
                let mode = from.symlink_metadata().map_err(|error| of_source(from, error))?.mode();
                let made = self.fs.mknod(to.0, to.1, mode, stat.rdev, NODE)?;
                self.progress.special += 1;
                self.attributes((from, &stat), made.ino, path).map(|()| made.ino)?
            }
        };
        match self.linked.entry((stat.dev, stat.ino)) {
            Entry::Vacant(first) if stat.nlink > 1 => {
                first.insert(ino);
            }
            _ => self.fs.forget(ino, 1),
        }
        Ok(())
    }

    /// What is at a place. The caller holds a lookup of it.
    fn find(&self, (dir, name): Place<'_>) -> FsResult<Option<Attr>> {
        match self.fs.lookup(dir, name) {
            Err(error) if error.errno() == Errno::NOENT => Ok(None),
            found => found.map(Some),
        }
    }

    fn remove(&self, (dir, name): Place<'_>, kind: Kind) -> FsResult<()> {
        match kind {
            Kind::Directory => self.fs.rmdir(dir, name, NODE),
            _ => self.fs.unlink(dir, name, NODE),
        }
    }

    fn link(
        &mut self,
        (from, stat): (&Path, &Stat),
        to: Place<'_>,
        found: Option<Attr>,
        path: &BucketPath,
    ) -> FsResult<Ino> {
        let target = self.source.target(from)?;
        let ino = match found {
            Some(found) if self.fs.readlink(found.ino).is_ok_and(|there| there == target) => found.ino,
            found => {
                if let Some(other) = found {
                    self.fs.forget(other.ino, 1);
                    self.remove(to, other.stat.kind)?;
                }
                self.fs.symlink(to.0, to.1, &target, NODE)?.ino
            }
        };
        self.progress.files += u64::from(!self.is_comparing);
        self.attributes((from, stat), ino, path).map(|()| ino)
    }

    /// Copy a regular file, or give its copy another name if it has one already.
    fn file(
        &mut self,
        (from, stat): (&Path, &Stat),
        to: Place<'_>,
        found: Option<Attr>,
        path: &BucketPath,
    ) -> FsResult<Ino> {
        let first = self.linked.get(&(stat.dev, stat.ino)).copied();
        if let Some(found) = found {
            let is_it = match first {
                Some(first) => first == found.ino,
                None if self.is_comparing => self.is_same(from, &found, path)?,
                None => (found.stat.size, found.stat.mtime_ns) == (self.source.size(stat), stat.mtime_ns),
            };
            if is_it {
                self.progress.known += u64::from(!self.is_comparing);
                return self.attributes((from, stat), found.ino, path).map(|()| found.ino);
            }
            self.fs.forget(found.ino, 1);
            self.remove(to, Kind::File)?;
        }
        if let Some(first) = first {
            let linked = self.fs.link(first, to.0, to.1, NODE)?;
            self.progress.files += u64::from(!self.is_comparing);
            return Ok(linked.ino);
        }
        let (attr, opened) = self.fs.create(to.0, to.1, INCOMPLETE, libc::O_WRONLY | libc::O_EXCL, NODE)?;
        // While the file is open, its attributes belong to the same change as its content.
        let copied =
            self.content(from, attr.ino, opened.fh).and_then(|()| self.attributes((from, stat), attr.ino, path));
        self.fs.release(opened.fh);
        if let Err(error) = copied {
            self.fs.forget(attr.ino, 1);
            // Nobody should take a part of the file for all of it.
            return self.remove(to, Kind::File).and(Err(error));
        }
        if self.is_comparing && !self.is_same(from, &self.fs.getattr(attr.ino)?, path)? {
            self.left_out(path, "the file was changed while it was copied".to_owned());
        }
        self.progress.files += u64::from(!self.is_comparing);
        Ok(attr.ino)
    }

    /// Copy the content of a file. Pieces of zeros become holes.
    fn content(&mut self, from: &Path, ino: Ino, to: Fh) -> FsResult<()> {
        let source = self.source.open(from)?;
        let (mut next, mut end) = (0, 0);
        while let Some(at) = source.next_data(next)? {
            let piece = &mut self.pieces[0];
            let read = source.read(at, piece)?;
            if read == 0 {
                break;
            }
            next = at + read as u64;
            if piece[..read].iter().any(|byte| *byte != 0) {
                // Less is written only if the disk is full.
                if self.fs.write(to, at, &piece[..read], false)? < read {
                    return Err(Errno::NOSPC.into());
                }
                end = next;
            }
            if !self.is_comparing {
                self.progress.bytes += read as u64;
                self.report_progress()?;
            }
        }
        let size = source.size()?;
        if end < size {
            self.fs.setattr(ino, Some(to), SetAttr { size: Some(size), ..SetAttr::default() }, NODE)?;
        }
        Ok(())
    }

    /// Whether a copy has the content of its source. Notes what is lost in the source itself.
    fn is_same(&mut self, from: &Path, copy: &Attr, path: &BucketPath) -> FsResult<bool> {
        let source = self.source.open(from)?;
        if let Some(loss) = source.loss() {
            self.left_out(path, loss);
        }
        let fh = self.fs.open(copy.ino, libc::O_RDONLY, NODE)?.fh;
        let mut compare = || -> FsResult<bool> {
            let [piece, copied] = &mut self.pieces;
            let mut next = 0;
            loop {
                let in_copy = match self.fs.lseek(fh, next as i64, libc::SEEK_DATA) {
                    Err(error) if error.errno() == Errno::NXIO => None,
                    found => Some(found? as u64),
                };
                // Holes that both have are skipped.
                let Some(at) = source.next_data(next)?.into_iter().chain(in_copy).min() else { break };
                let read = source.read(at, piece)?;
                let there = self.fs.read(fh, at, copied)?;
                if piece[..read] != copied[..there] {
                    return Ok(false);
                }
                if read == 0 {
                    break;
                }
                next = at + read as u64;
            }
            Ok(source.size()? == copy.stat.size)
        };
        let is_same = compare();
        self.fs.release(fh);
        match is_same {
            // Its records do not open, so it is copied again.
            Err(FsError::Damaged(_)) => Ok(false),
            is_same => is_same,
        }
    }

    /// Give the copy `ino` the attributes of its source, the times last.
    fn attributes(&mut self, (from, stat): (&Path, &Stat), ino: Ino, path: &BucketPath) -> FsResult<()> {
        let there = self.fs.getattr(ino)?.stat;
        if (there.uid, there.gid) != (stat.uid, stat.gid) {
            let owner = SetAttr { uid: Some(stat.uid), gid: Some(stat.gid), ..SetAttr::default() };
            match self.fs.setattr(ino, None, owner, NODE) {
                // An ordinary user cannot give files away, and keeps them.
                Err(error) if error.errno() == Errno::PERM => {}
                set => drop(set?),
            }
        }
        match self.extended_attributes(from, ino) {
            // The content matters more, so the file stays.
            Err(error) if error.is_of_one() => self.left_out(path, format!("an attribute is missing: {error}")),
            copied => copied?,
        }
        let there = self.fs.getattr(ino)?.stat;
        let mode = Some(stat.mode).filter(|mode| stat.kind != Kind::Symlink && there.mode != *mode);
        if mode.is_some() || there.mtime_ns != stat.mtime_ns {
            let (atime, mtime) = (Some(SetTime::At(stat.atime_ns)), Some(SetTime::At(stat.mtime_ns)));
            self.fs.setattr(ino, None, SetAttr { mode, atime, mtime, ..SetAttr::default() }, NODE)?;
        }
        Ok(())
    }

    /// Copy all extended attributes that can be copied. Returns the error of the first one that cannot.
    fn extended_attributes(&self, from: &Path, ino: Ino) -> FsResult<()> {
        let mut copied = Ok(());
        for (name, value) in self.source.attributes(from)? {
            if self.fs.getxattr(ino, &name).is_ok_and(|there| there == value) {
                continue;
            }
            let is_of_system = !name.as_bytes().starts_with(b"user.") && !name.as_bytes().starts_with(b"system.");
            match self.fs.setxattr(ino, &name, &value, XattrFlags::empty()) {
                // Labels of the system, which only root may set.
                Err(error) if is_of_system && matches!(error.errno(), Errno::PERM | Errno::OPNOTSUPP) => {}
                set => copied = copied.and(set),
            }
        }
        copied
    }
}
