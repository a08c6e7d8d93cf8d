//! Turns differences into changes, in an order in which each step is possible.
//!
//! Removed files come first. Then come new and moved names, with parents before their contents, and each only when its place is
//! free. Removed directories come last, or just before the name that replaces them. Names that moved in a circle become
//! exchanges.

use super::Recovery;
use super::attribution::Claims;
use super::differences::{Appeared, Differences, Gone, Place};
use crate::change::Cause;
use crate::error::{FsError, FsResult};
use crate::inode::Inode;
use crate::intent::{At, Intent};
use crate::path::BucketPath;
use crate::recorder::{Namespace, Recorder};
use crate::stat::{Id, Kind, Stat};
use crate::vfs::NODE;
use std::collections::{HashMap, HashSet};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

/// A name that exists now; `from` is the reported name that it came from.
pub(super) struct Item {
    pub(super) new: Appeared,
    pub(super) from: Option<At>,
}

pub(super) struct Replay<'a> {
    pub(super) recorder: &'a Arc<Recorder>,
    pub(super) names: &'a Namespace<'a>,
    pub(super) claims: &'a Claims<'a>,
    pub(super) recovery: &'a mut Recovery,
    /// New intents for changes that had none.
    pub(super) answered: Vec<u64>,
}

impl<'a> Replay<'a> {
    pub(super) fn new(
        recorder: &'a Arc<Recorder>,
        names: &'a Namespace<'a>,
        claims: &'a Claims<'a>,
        recovery: &'a mut Recovery,
    ) -> Self {
        Self { recorder, names, claims, recovery, answered: Vec::new() }
    }

    pub(super) fn run(&mut self, differences: Differences) -> FsResult<()> {
        let Differences { dirs, appeared, mut gone, changed, .. } = differences;
        let (mut items, mut left) = (Vec::new(), HashSet::new());
        for new in appeared {
            let path = match self.recorder.path(&new.dir, &new.name) {
                // The path is too long to be recorded.
                Err(FsError::Path(_)) => {
                    self.recovery.foreign += 1;
                    continue;
                }
                path => path?,
            };
            let is_intruder = new.replaced.is_some() && self.claims.is_intruder(&new.at(), new.inode.id.0);
            if is_intruder || self.claims.name(&new.at(), &path, new.stat.ctime_ns).is_none() {
                self.recovery.foreign += 1;
                continue;
            }
            self.answer_for(Intent::Create { at: new.at() })?;
            let from = self.moved_from(&new, &dirs, &mut gone, &left)?;
            left.extend(from.clone());
            items.push(Item { new, from });
        }
        self.claim_gone(&items, &mut gone)?;
        let (mut lost_dirs, lost_files): (Vec<_>, Vec<_>) =
            gone.into_iter().partition(|lost| lost.row.kind == Kind::Directory);
        for lost in lost_files {
            self.gone(lost)?;
        }
        self.replaced(&items, &mut lost_dirs)?;
        self.work_off(items, &mut lost_dirs)?;
        // The deepest directories come first, because a directory must be empty before it is removed.
        for lost in lost_dirs.into_iter().rev() {
            self.gone(lost)?;
        }
        for (inode, stat, at) in changed {
            self.changed(&inode, &stat, &at)?;
        }
        self.read_again()
    }

    /// A reported file or directory has changed, or was reported while it was open.
    fn changed(&mut self, inode: &Arc<Inode>, stat: &Stat, at: &Place) -> FsResult<()> {
        let row = self.recorder.inode_row(inode.id)?;
        // A directory above it was moved to a path that is too long.
        let Some(path) = self.recorder.recorded_path(&at.0, &at.1)? else {
            self.recovery.foreign += 1;
            return Ok(());
        };
        let as_left = row.as_ref().is_some_and(|row| row.matches(stat));
        let settled = row.map_or(0, |row| row.last_intent());
        let at = (at.0.id.0, at.1.as_bytes().to_vec());
        let claimed = self.claims.content(inode.id.0, &at, settled, &path, stat.ctime_ns);
        match claimed.or(as_left.then_some(Cause::Recovered)) {
            Some(_) if inode.kind == Kind::Directory => {
                let sealed = Some((stat.size, stat.ctime_ns));
                self.answer_for(Intent::Write { inode: inode.id.0, at, sealed, foreign: false })?;
                self.new_mode(inode, path, stat)
            }
            Some(cause) => self.requeue(inode, cause, stat),
            None => {
                self.recovery.foreign += 1;
                Ok(())
            }
        }
    }

    /// After a power cut, a file can have new times but old content. So files whose changes were reported but not sealed are read
    /// from the disk again, whatever their times are.
    fn read_again(&mut self) -> FsResult<()> {
        for path in self.claims.unsealed() {
            if let Some((inode, stat)) = self.find(path)?
                && inode.kind == Kind::File
                && inode.writing.lock().dirty.is_none()
            {
                self.look_at(&inode, Cause::Recovered, &stat)?;
            }
        }
        Ok(())
    }

    fn find(&self, path: &BucketPath) -> FsResult<Option<(Arc<Inode>, Stat)>> {
        let mut inode = self.recorder.inodes.root().clone();
        let mut stat = inode.stat()?;
        for name in path.components() {
            match self.recorder.inodes.open_name(&inode, name) {
                Ok(found) => (inode, stat) = found,
                Err(error) if error.is_of_one() => return Ok(None),
                Err(error) => return Err(error),
            }
        }
        Ok(Some((inode, stat)))
    }

    /// Write an intent for a change that was attributed by its time, so that recovery finds one after another crash.
    fn answer_for(&mut self, intent: Intent) -> FsResult<()> {
        if self.claims.go_by_time() {
            self.answered.push(self.recorder.intents.note(intent, NODE.uid, NODE.pid)?);
        }
        Ok(())
    }

    /// Mark the removed names that wizefs can account for: those that are claimed, and everything in a directory that was removed
    /// or replaced in this way.
    fn claim_gone(&mut self, items: &[Item], gone: &mut [Gone]) -> FsResult<()> {
        let mut ours: HashSet<u64> =
            items.iter().filter_map(|item| item.new.replaced.as_ref()).map(|row| row.id).collect();
        // Parents come before their contents.
        for lost in gone {
            let path = self.path_by_rows(&lost.at)?;
            let claimed = path.is_some_and(|path| self.claims.name(&lost.at, &path, lost.dir_ctime_ns).is_some());
            lost.ours = claimed || (lost.with_parent && ours.contains(&lost.at.0));
            if lost.ours {
                ours.insert(lost.row.id);
                self.answer_for(Intent::Remove { at: lost.at.clone(), inode: lost.row.id })?;
            }
        }
        Ok(())
    }

    /// Report the removal of names that now belong to another kind of file, unless the old file moved.
    fn replaced(&mut self, items: &[Item], lost_dirs: &mut Vec<Gone>) -> FsResult<()> {
        for item in items {
            let Some(row) = item.new.replaced.as_ref().filter(|row| row.kind != item.new.inode.kind) else {
                continue;
            };
            let at = item.new.at();
            if items.iter().any(|other| other.from.as_ref() == Some(&at)) {
                continue;
            }
            let lost = Gone { at, row: row.clone(), dir_ctime_ns: 0, with_parent: true, ours: true };
            if row.kind == Kind::Directory {
                lost_dirs.insert(0, lost);
            } else {
                self.gone(lost)?;
            }
        }
        Ok(())
    }

    /// The reported name that `new` came from, if it is gone or belongs to another inode now. Only names in `left` count,
    /// because another hard link of the inode may already have come from there.
    fn moved_from(
        &self,
        new: &Appeared,
        dirs: &HashMap<Id, Arc<Inode>>,
        gone: &mut Vec<Gone>,
        left: &HashSet<At>,
    ) -> FsResult<Option<At>> {
        let Some(row) = self.recorder.inode_row(new.inode.id)? else {
            return Ok(None);
        };
        let here = new.at();
        // A directory has only one name, so its lost name is this one.
        if new.inode.kind == Kind::Directory
            && let Some(index) = gone.iter().position(|lost| lost.row.id == new.inode.id.0)
        {
            return Ok(Some(gone.remove(index).at));
        }
        for link in row.links.iter().filter(|link| **link != here && !left.contains(*link)) {
            if let Some(index) = gone.iter().position(|lost| lost.at == *link) {
                gone.remove(index);
                return Ok(Some(link.clone()));
            }
            // This directory was found by its identity, so it may have moved too.
            let Some(dir) = dirs.get(&Id(link.0)) else {
                continue;
            };
            let there = Stat::of_name_opt(&*dir.fd()?, OsStr::from_bytes(&link.1))?;
            let still = there.is_some_and(|stat| new.inode.is(&stat));
            let known = self.recorder.name_row(Id(link.0), OsStr::from_bytes(&link.1))?;
            if !still && known.is_some_and(|row| row.id == new.inode.id.0) {
                return Ok(Some(link.clone()));
            }
        }
        Ok(None)
    }
}
