//! The work that remains after a commit has become visible.
//!
//! From then on, the commit cannot fail, because a caller that gets an error would repeat it on an archive that has already
//! changed. If the disk refuses a step, it is done later. Until then, the notes say which state is ours.

use super::commit_note::Record;
use super::disk::{Disk, Output};
use super::filler;
use super::table::Table;
use super::{Archive, Keeper, Stamp, side_folder};
use crate::error::ZipResult;
use crate::reader::convention::Convention;
use std::path::Path;
use std::sync::Arc;

/// The remaining steps, in order.
#[derive(Debug, Default)]
pub(super) struct Rest {
    /// The archive was replaced by another file, and the folder is not synced yet.
    pub(super) is_renamed: bool,
    /// The file was cut, and is not synced yet.
    pub(super) is_cut: bool,
    /// Start and end of unused ranges that are not zeros yet.
    pub(super) dead: Vec<(u64, u64)>,
    /// The commit was made in place. Contents that are kept for pins become unused when the pins are gone, and the note lists
    /// them.
    pub(super) is_in_place: bool,
}

impl Archive {
    /// Do `rest` now, or later if the disk refuses it.
    pub(super) fn leave(&self, rest: Rest) {
        *self.rest.lock() = Some(rest);
        if let Err(error) = self.settle() {
            tracing::warn!(archive = %self.path.display(), %error, "cannot clean up after a commit, trying again later");
        }
    }

    /// Finish the last commit. When this returns, it is durable, and its removed contents are gone.
    ///
    /// # Errors
    /// The error of the disk. The next call tries again, and so does the next commit.
    pub fn settle(&self) -> ZipResult<()> {
        let mut rest = self.rest.lock();
        let Some(left) = rest.as_mut() else { return Ok(()) };
        let (output, table, is_any_kept) = {
            let state = self.state.read();
            (state.output.clone(), Arc::clone(&state.table), !state.kept.is_empty())
        };
        if left.is_renamed {
            let parent = self.path.parent().filter(|parent| !parent.as_os_str().is_empty());
            self.disk.sync_folder(parent.unwrap_or(Path::new(".")))?;
            left.is_renamed = false;
        }
        if left.is_cut {
            self.disk.sync(&output)?;
            left.is_cut = false;
        }
        while let Some(&(from, to)) = left.dead.last() {
            self.disk.zero(&output, from, to - from)?;
            left.dead.pop();
        }
        if left.is_in_place {
            filler::fill(&self.disk, &output, &table, &self.kept_in(&output), false)?;
        }
        if left.is_in_place && is_any_kept {
            self.keep(&[self.stamp()?])?;
        } else {
            if left.is_in_place {
                self.disk.sync(&output)?;
            }
            self.at_rest()?;
        }
        *rest = None;
        Ok(())
    }

    /// Extents of `output` that are kept for pins.
    fn kept_in(&self, output: &Output) -> Vec<(u64, u64)> {
        let state = self.state.read();
        let here = state.kept.values().filter(|kept| Arc::ptr_eq(&kept.output.file, &output.file));
        here.map(|kept| kept.extent).collect()
    }

    /// The file is in its final state. Note that first, and then remove the note about the commit.
    pub(super) fn at_rest(&self) -> ZipResult<()> {
        self.keep(&[self.stamp()?])?;
        Record::remove(&self.disk, &side_folder::beside(&self.path))
    }

    /// Read the directory again after a failed commit.
    pub(super) fn reload(&self) -> ZipResult<()> {
        let mut state = self.state.write();
        state.table = Arc::new(Table::load(&state.output.file, self.convention)?);
        self.located.lock().clear();
        self.contents.forget_places();
        Ok(())
    }
}

/// Call this after recovery has finished a commit. Does the remaining work, and removes the note.
///
/// # Errors
/// The error of the disk.
pub(super) fn after_recovery(
    disk: &Disk,
    output: &Output,
    keeper: Option<&Keeper>,
    convention: Convention,
) -> ZipResult<()> {
    filler::fill(disk, output, &Table::load(&output.file, convention)?, &[], true)?;
    disk.sync(output)?;
    let length = output.file.metadata()?.len();
    keeper.map_or(Ok(()), |keeper| keeper(&[Stamp::made(&output.file, length)?]))?;
    Record::remove(disk, &side_folder::beside(&output.path))
}

#[cfg(test)]
mod tests {
    use super::super::{Edit, Edits, Keeper, NewMember, Policy, Source, Strategy};
    use super::*;
    use crate::archive::Options;
    use crate::path::BucketPath;
    use rustix::io::Errno;
    use std::sync::atomic::{AtomicBool, Ordering};

    fn path(text: &str) -> BucketPath {
        BucketPath::new(text).unwrap()
    }

    fn put(at: &str) -> Edit {
        let source = Source::Bytes(at.into());
        Edit::Put(NewMember { path: path(at), source, mode: 0o644, mtime_ns: 0, blake3: None })
    }

    fn content(archive: &Archive, at: &str) -> Option<Vec<u8>> {
        let mut bytes = vec![0; 10];
        let read = archive.read(archive.find(&path(at))?.id, 0, &mut bytes).unwrap();
        bytes.truncate(read);
        Some(bytes)
    }

    /// Checks that a commit succeeds although the disk refuses its last note, and that it is not repeated.
    #[track_caller]
    fn check(policy: Policy, expect: Strategy) {
        let dir = tempfile::tempdir().unwrap();
        let place = dir.path().join("a.zip");
        Archive::create(&place).unwrap();
        let is_full = Arc::new(AtomicBool::new(false));
        let full = Arc::clone(&is_full);
        let keeper: Keeper = Arc::new(move |stamps| match stamps {
            [_] if full.load(Ordering::Relaxed) => Err(Errno::NOSPC.into()),
            _ => Ok(()),
        });
        let open = || {
            Archive::open(&place, Options { policy, keeper: Some(Arc::clone(&keeper)), ..Options::default() }).unwrap()
        };
        let archive = open();
        archive.commit(&Edits(vec![put("first"), put("a"), put("b")])).unwrap();

        is_full.store(true, Ordering::Relaxed);
        let moved = Edits(vec![Edit::Rename { from: path("a"), to: path("b") }, put("c")]);
        assert_eq!(archive.commit(&moved).unwrap().strategy, expect);
        let is_moved = |archive: &Archive| {
            content(archive, "a").is_none() && content(archive, "b").is_some_and(|bytes| bytes == b"a")
        };
        assert!(is_moved(&archive));
        assert!(archive.settle().is_err() && archive.commit(&moved).is_err());
        assert!(is_moved(&archive), "what cannot be made changes nothing");

        is_full.store(false, Ordering::Relaxed);
        archive.settle().unwrap();
        archive.commit(&Edits(vec![put("d")])).unwrap();
        assert!(is_moved(&archive) && archive.check().unwrap().is_empty());
        is_full.store(true, Ordering::Relaxed);
        archive.commit(&Edits(vec![put("e")])).unwrap();
        drop(archive);
        is_full.store(false, Ordering::Relaxed);
        let archive = open();
        assert_eq!((content(&archive, "e"), is_moved(&archive)), (Some(b"e".to_vec()), true));
        assert!(archive.check().unwrap().is_empty());
    }

    #[test]
    fn a_commit_that_is_true_does_not_fail_any_more() {
        check(Policy { rewrite_below: 0, reflink: false }, Strategy::Extend);
        check(Policy { rewrite_below: u64::MAX, reflink: false }, Strategy::Rewrite);
    }
}
