//! Changes names in a copy. No content leaves it without a name in the spare folder.

use super::{Mirror, SPARE};
use std::collections::BTreeSet;
use std::path::PathBuf;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::{BucketPath, Found, FoundKind, LoopbackBucket};
use wizefs_ledger::TreePath;
use wizefs_storage::ledger_paths::{FOLDER_MODE, bucket_path};

/// Create the missing folders above a path. `remove` gets what is in their way.
fn make_folders_above(copy: &LoopbackBucket, path: &BucketPath, remove: &dyn Fn(&Found) -> Result<()>) -> Result<()> {
    let mut missing = Vec::new();
    let mut above = path.split_last().map(|(above, _)| above);
    while let Some(folder) = above.take() {
        match copy.inspect(&folder)? {
            Some(found) if found.kind == FoundKind::Directory => break,
            found => found.map_or(Ok(()), |found| remove(&found))?,
        }
        above = folder.split_last().map(|(above, _)| above);
        missing.push(folder);
    }
    missing.iter().rev().try_for_each(|folder| copy.make_dir(folder, FOLDER_MODE).map_err(Error::from))
}

impl Mirror<'_> {
    pub(super) fn found(&self, path: &TreePath) -> Result<Option<Found>> {
        Ok(self.copy.inspect(&bucket_path(path)?)?)
    }

    /// The paths that the chain has in a folder.
    pub(super) fn recorded_in(&self, folder: &TreePath) -> Result<BTreeSet<TreePath>> {
        let named = self.ledger.list(&self.bucket.id, folder)?.unwrap_or_default();
        Ok(named.iter().filter_map(|(name, _)| folder.join(name)).collect())
    }

    /// The paths that the chain or the copy has in a folder. Special files are never recorded, and do not count.
    pub(super) fn paths_in(&self, folder: &TreePath) -> Result<BTreeSet<TreePath>> {
        let found = self.copy.list(&bucket_path(folder)?)?;
        let found = found.iter().filter(|found| found.kind != FoundKind::Special);
        let mut paths = self.recorded_in(folder)?;
        paths.extend(found.filter_map(|found| TreePath::new(found.path.as_bytes()).ok()));
        Ok(paths)
    }

    pub(super) fn make_way(&self, path: &BucketPath) -> Result<()> {
        make_folders_above(self.copy, path, &|found| self.remove(found))
    }

    pub(super) fn spare_path(&self, blake3: &[u8; 32]) -> PathBuf {
        self.folder.join(SPARE).join(api::hex(blake3))
    }

    /// Remove what is at a path, with all below it.
    pub(super) fn remove(&self, top: &Found) -> Result<()> {
        let (mut left, mut folders) = (vec![top.clone()], Vec::new());
        while let Some(found) = left.pop() {
            if found.kind == FoundKind::Directory {
                left.extend(self.copy.list(&found.path)?);
                folders.push(found.path);
            } else {
                self.replacing(&found.path, || self.copy.remove(&found.path).map(drop).map_err(Error::from))?;
            }
        }
        folders.iter().rev().try_for_each(|folder| self.copy.remove_dir(folder).map_err(Error::from))
    }

    /// Call `act`, which replaces or removes what is at `path`. A file gets a name in the spare folder first, unless it has another.
    pub(super) fn replacing(&self, path: &BucketPath, act: impl FnOnce() -> Result<()>) -> Result<()> {
        let found = self.copy.inspect(path)?;
        let Some(found) = found.filter(|found| found.kind == FoundKind::File) else { return act() };
        if self.is_adopted && self.copy.has_writer(path) {
            return Err(Error::new(Kind::Busy, "a program writes this file in the adopted folder, and must close it"));
        }
        let known = self.copy.known_content(path)?;
        // A file that the disk cannot read has no content to keep.
        let hashes = known.or_else(|| Some(self.copy.check_content(path, &[0; 32]).ok()?.hashes));
        let is_edit =
            known.is_none() && (self.is_adopted || hashes.map_or(Ok(false), |it| self.is_unrecorded(&it.blake3))?);
        if is_edit {
            self.replaced.save(self.fs, path)?;
        }
        let (inode, _) = self.copy.inode_at(path)?;
        let is_last = self.copy.paths_of(inode, 2)?.iter().all(|other| other == path);
        match hashes {
            Some(hashes) if is_last => self.keep_spare(&found, &hashes.blake3)?,
            Some(hashes) => self.index.add(inode, hashes.blake3)?,
            None => {}
        }
        if let Err(error) = act() {
            if is_edit && self.copy.inode_at(path).is_ok_and(|(now, _)| now == inode) {
                self.replaced.unsave(path);
            }
            return Err(error);
        }
        if is_last {
            self.index.set(inode, None)?;
            self.copy.forget_if_gone(inode)?;
        }
        Ok(())
    }

    /// Whether the bucket has never had this content, so that somebody has made it here.
    fn is_unrecorded(&self, blake3: &[u8; 32]) -> Result<bool> {
        let past = self.copier.readers.past_of(&self.bucket.id)?;
        Ok(past.puts_with_hash(self.ledger, &api::hex(blake3))?.is_empty())
    }

    fn keep_spare(&self, file: &Found, blake3: &[u8; 32]) -> Result<()> {
        // An adopted folder may be on another disk, from which the file must be copied.
        if self.is_adopted
            && let Err(error) = self.room().take(file.size)
        {
            return if self.needed()?.contains(&api::hex(blake3)) { Err(error) } else { Ok(()) };
        }
        let made = std::fs::create_dir_all(self.folder.join(SPARE));
        made.map_err(|e| Error::io(Kind::Failed, "cannot create the folder for spare contents", &e))?;
        Ok(self.copy.link_out(&file.path, &self.spare_path(blake3))?)
    }
}
