//! Strays: files, folders and links that another program has left among the stored ones, such as `.DS_Store`.
//!
//! Their names cannot be decrypted, so the mount does not show them. `verify` names them as they are on the disk.

use super::bucket::{KEY_FILE, SealedBucket};
use super::damage::Damage;
use super::fs::SealedFs;
use super::stream::SealedStream;
use crate::bucket::{Found, FoundKind};
use crate::cipher::{Label, is_carrier};
use crate::error::{FsError, FsResult};
use crate::lease::{LeaseAnswer, ReadLease};
use crate::listing::names_in;
use crate::owner_access::granted;
use crate::path::BucketPath;
use crate::stat::Stat;
use crate::vfs::Ino;
use rustix::fs::{AtFlags, Mode, OFlags, RenameFlags};
use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

/// The names that a stray gets if it has to: its own, and then numbered ones.
pub(super) fn names_for(stray: &OsStr) -> impl Iterator<Item = OsString> {
    let numbered = (1_u64..).map(move |number| {
        let mut name = stray.to_owned();
        name.push(format!(".stray-{number}"));
        name
    });
    std::iter::once(stray.to_owned()).chain(numbered)
}

/// Refuse a stray that has a writer or has changed, because its last bytes would be lost with it.
fn expect_at_rest(file: &File, before: &Stat) -> FsResult<()> {
    if matches!(ReadLease::ask(file)?, LeaseAnswer::Writers) || !Stat::of_fd(file)?.same_times(before) {
        return Err(FsError::Busy("another program is still writing the file".into()));
    }
    Ok(())
}

impl SealedFs {
    /// If the directory `dir` has only strays, move them out of the bucket, so that it can be removed. Returns whether it had.
    pub(super) fn set_strays_aside(&self, dir: Ino) -> FsResult<bool> {
        let inode = self.recorder.inodes.get(dir)?;
        let names = names_in(&inode)?;
        let is_own = |name: &OsString| match is_carrier(name.as_bytes()) {
            true => !matches!(self.in_carrier(dir, name), Ok(None)),
            false => self.keys.open_name(name.as_bytes()).is_ok() || self.recorder.staged.has(name),
        };
        if names.is_empty() || names.iter().any(is_own) {
            return Ok(false);
        }
        self.set_aside.take(&inode, &self.recorder.dir_path(&inode)?, &names)?;
        Ok(true)
    }
}

impl SealedBucket {
    /// As [`SealedBucket::stored_path`], but the path of a stray if only that is there.
    ///
    /// # Errors
    /// The path is too long, or the backing cannot be read.
    pub fn place_on_disk(&self, path: &BucketPath) -> FsResult<BucketPath> {
        let stored = self.stored_path(path)?;
        let stray = if self.inner().inspect(&stored)?.is_none() { self.stray_at(path)? } else { None };
        Ok(stray.map_or(stored, |stray| stray.path))
    }

    /// The stray that `verify` names as `path`, with its path on the disk.
    pub(super) fn stray_at(&self, path: &BucketPath) -> FsResult<Option<Found>> {
        let Some((dir, name)) = path.split_last() else { return Ok(None) };
        let is_own = is_carrier(name.as_bytes())
            || dir.is_root() && name == KEY_FILE
            || self.keys.open_name(name.as_bytes()).is_ok()
            || self.inner().recorder().staged.has(name);
        match self.stored_path(&dir)?.join(name) {
            Ok(stored) if !is_own => self.inner().inspect(&stored),
            _ => Ok(None),
        }
    }

    /// A stray that `verify` names as `path`, in the folder of a long name.
    fn stray_beside_long_name(&self, path: &BucketPath) -> FsResult<Option<Found>> {
        let Some((dir, name)) = path.split_last() else { return Ok(None) };
        let dir = self.stored_path(&dir)?;
        let Ok(names) = self.inner().find(&dir).and_then(|(inode, _)| names_in(&inode)) else { return Ok(None) };
        let is_stray_in =
            |carrier: &[u8]| is_carrier(carrier) && self.keys.open_long_name(carrier, name.as_bytes()).is_err();
        for carrier in names.iter().filter(|carrier| is_stray_in(carrier.as_bytes())) {
            if let Some(found) = self.inner().inspect(&dir.join(carrier)?.join(name)?)? {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }

    /// Make the strays on `path` files of the bucket, which are still foreign. Returns the path of the last one if that had to get
    /// another name.
    pub(super) fn take_strays_in(&self, path: &BucketPath) -> FsResult<Option<BucketPath>> {
        let mut at = BucketPath::ROOT;
        for name in path.components() {
            let dir = at;
            at = dir.join(name)?;
            let is_taken = self.inner().inspect(&self.stored_path(&at)?)?.is_some();
            if is_taken && at != *path {
                continue;
            }
            let stray = match self.stray_at(&at)? {
                // This lists the folder, which is too slow for each of many foreign files.
                None if !is_taken || self.is_known(&at)? => self.stray_beside_long_name(&at)?,
                stray => stray,
            };
            let Some(stray) = stray else { continue };
            let free = self.free_path(&dir, name)?;
            self.take_in(&stray, &self.stored_path(&free)?)?;
            if is_taken {
                return Ok(Some(free));
            }
        }
        Ok(None)
    }

    /// Whether the file at `path` is unchanged since it was recorded.
    fn is_known(&self, path: &BucketPath) -> FsResult<bool> {
        Ok(self.inner().known_content(&self.stored_path(path)?)?.is_some())
    }

    fn free_path(&self, dir: &BucketPath, stray: &OsStr) -> FsResult<BucketPath> {
        for name in names_for(stray) {
            let path = dir.join(&name)?;
            if self.inner().inspect(&self.stored_path(&path)?)?.is_none() {
                return Ok(path);
            }
        }
        Err(rustix::io::Errno::EXIST.into())
    }

    /// Move `stray` to the stored path `to`. Its content or target is encrypted, unless that was done before.
    fn take_in(&self, stray: &Found, to: &BucketPath) -> FsResult<()> {
        self.make_carrier(to)?;
        let (from_dir, from_name) = self.place_of(&stray.path)?;
        let (dir, name) = self.place_of(to)?;
        let file = (stray.kind == FoundKind::File).then(|| self.inner().open_file(&stray.path)).transpose()?;
        match (file, &stray.target) {
            (Some(file), _) if !Damage::of(&self.keys, &file)?.has_own_record => {
                std::io::Seek::rewind(&mut &file)?;
                let before = Stat::of_fd(&file)?;
                let flags = OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL | OFlags::CLOEXEC;
                let create = || Ok(rustix::fs::openat(&*dir, &name, flags, Mode::from_raw_mode(stray.mode & 0o777))?);
                let mut stored = File::from(granted(&dir, create)?);
                let mut encrypt = || -> FsResult<()> {
                    std::io::copy(&mut SealedStream::new(&self.keys, &mut &file)?, &mut stored)?;
                    stored.set_modified(file.metadata()?.modified()?)?;
                    stored.sync_all()?;
                    expect_at_rest(&file, &before)
                };
                encrypt().or_else(|error| unlink(&dir, &name).and(Err(error)))?;
                unlink(&from_dir, &from_name)?;
            }
            (_, Some(target)) if self.keys.opened_target(target).is_none() => {
                let target = self.keys.seal_text(target, Label::Target);
                granted(&dir, || Ok(rustix::fs::symlinkat(&target, &*dir, &name)?))?;
                unlink(&from_dir, &from_name)?;
            }
            _ => {
                let rename =
                    || Ok(rustix::fs::renameat_with(&*from_dir, &from_name, &*dir, &name, RenameFlags::NOREPLACE)?);
                granted(&from_dir, || granted(&dir, rename))?;
            }
        }
        let (parent, _) = self.inner().find(&to.split_last().map_or(BucketPath::ROOT, |(dir, _)| dir))?;
        self.inner().notify_kernel(&parent, &name);
        self.inner().recorder().attributes_changed(&parent);
        self.stray_is_gone(stray)
    }

    /// Remove a stray file or link. The removal is recorded under the stored path of `path`, like that of any foreign file.
    pub(super) fn remove_stray(&self, stray: &Found, path: &BucketPath) -> FsResult<u64> {
        self.inner().admit_change(true)?;
        let (dir, name) = self.place_of(&stray.path)?;
        unlink(&dir, &name)?;
        self.stray_is_gone(stray)?;
        self.inner().accept_loss(&self.stored_path(path)?, false)
    }

    /// The ledger has a stray if it appeared shortly before a power cut.
    fn stray_is_gone(&self, stray: &Found) -> FsResult<()> {
        if self.inner().recorder().recorded_at(&stray.path)?.is_some() {
            self.inner().accept(&stray.path, crate::Cause::Put)?;
        }
        Ok(())
    }

    /// The directory and the name of a stored path.
    fn place_of(&self, stored: &BucketPath) -> FsResult<(Arc<OwnedFd>, OsString)> {
        let (dir, name) = stored.split_last().ok_or(rustix::io::Errno::INVAL)?;
        Ok((self.inner().find(&dir)?.0.fd()?, name.to_owned()))
    }
}

fn unlink(dir: &OwnedFd, name: &OsStr) -> FsResult<()> {
    granted(dir, || rustix::fs::unlinkat(dir, name, AtFlags::empty()).map_err(FsError::from))
}
