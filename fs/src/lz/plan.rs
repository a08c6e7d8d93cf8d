//! Finds the edits that make the archive equal to the stage, at the paths that have changed.
//!
//! The caller holds the namespace lock, and the paths of all reported changes are noted, so a moved file is found at its new
//! place. A member leaves the archive only after a last search for it in the stage.

mod contents;
mod leaving;

pub(super) use contents::Puts;

use super::access::{Entered, open_dir};
use super::changed_paths::Paths;
use super::pending_edits::{Draft, Step};
use super::stage::Stage;
use super::view::{Number, TOP, View};
use crate::error::FsResult;
use crate::listing;
use crate::path::BucketPath;
use crate::recorder::Recorder;
use crate::stat::{Id, Kind, Stat};
use std::collections::{HashMap, HashSet};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;
use wizefs_zip::archive::{Edit, MemberInfo};

/// Largest number of files in one commit, because they stay open until it is finished.
const FILES_MAX: usize = 4096;
/// Permission bits of a directory without a member of its own.
const IMPLIED_MODE: u32 = 0o755;

/// A draft in progress.
pub(super) struct Plan<'a> {
    stage: &'a Stage,
    recorder: &'a Arc<Recorder>,
    view: &'a mut View,
    puts: Puts,
    draft: Draft,
    files_max: usize,
    /// Nodes that were not found where the archive has them. At the end they are removed, unless the stage has something at their
    /// current place.
    missing: Vec<Number>,
    /// Nodes that were moved aside, and have not been found elsewhere yet.
    aside: HashSet<Number>,
    /// The node of every directory of the stage that has its final place.
    placed: HashMap<Id, Number>,
    /// Directories whose own member is up to date.
    described: HashSet<Number>,
    /// Files that have been handled.
    seen: HashSet<Id>,
}

/// A directory of the stage.
struct Dir {
    fd: Entered,
    number: Number,
    path: BucketPath,
}

impl<'a> Plan<'a> {
    pub(super) fn new(stage: &'a Stage, recorder: &'a Arc<Recorder>, view: &'a mut View, puts: Puts) -> Self {
        let limit = rustix::process::getrlimit(rustix::process::Resource::Nofile).current.unwrap_or(u64::MAX);
        Self {
            stage,
            recorder,
            view,
            puts,
            draft: Draft::default(),
            files_max: FILES_MAX.min(usize::try_from(limit / 4).unwrap_or(FILES_MAX)),
            missing: Vec::new(),
            aside: HashSet::new(),
            placed: HashMap::new(),
            described: HashSet::new(),
            seen: HashSet::new(),
        }
    }

    /// Compare `paths`.
    ///
    /// # Errors
    /// The stage cannot be read. The view is then unchanged.
    pub(super) fn make(mut self, paths: &Paths) -> FsResult<Draft> {
        match self.look_at(paths).and_then(|()| self.let_leave()) {
            Ok(()) => Ok(self.draft),
            Err(error) => {
                self.draft.undo(self.view, self.stage);
                Err(error)
            }
        }
    }

    fn look_at(&mut self, paths: &Paths) -> FsResult<()> {
        let mut last: Option<Dir> = None;
        for (path, deep) in paths {
            let Some((parent, name)) = path.split_last() else {
                let top = self.top()?;
                self.directory(&top, *deep)?;
                continue;
            };
            if last.as_ref().is_none_or(|dir| dir.path != parent) {
                last = self.reach(&parent)?;
            }
            if let Some(dir) = &last {
                self.entry(dir, name, *deep)?;
                self.dated(dir)?;
            } else if let Some(number) = self.view.at(path)
                && self.is_gone(&parent)?
            {
                self.is_missing(number);
            }
        }
        Ok(())
    }

    fn top(&self) -> FsResult<Dir> {
        Ok(Dir { fd: Entered::of(self.stage.open_tree()?)?, number: TOP, path: BucketPath::ROOT })
    }

    /// The directory at `path`, after its node was moved to its place. `None` if there is no such directory, or if it is not
    /// filled.
    fn reach(&mut self, path: &BucketPath) -> FsResult<Option<Dir>> {
        let mut dir = self.top()?;
        for name in path.components() {
            let Some(stat) = Stat::of_name_opt(&dir.fd, name)? else { return Ok(None) };
            if stat.kind != Kind::Directory {
                return Ok(None);
            }
            dir = self.sub(&dir, name, &stat)?;
        }
        let id = self.recorder.inodes.id_of(&Stat::of_fd(&dir.fd)?);
        Ok((!self.stage.is_unread(id)).then_some(dir))
    }

    fn sub(&mut self, dir: &Dir, name: &OsStr, stat: &Stat) -> FsResult<Dir> {
        let before = self.draft.edits.0.len();
        let number = self.place_directory(dir, name, stat)?;
        if before != self.draft.edits.0.len() {
            self.explicit(dir)?;
        }
        Ok(Dir { fd: open_dir(&dir.fd, name)?, number, path: dir.path.join(name)? })
    }

    /// Compare `name` in `dir` and, if `deep`, everything below it.
    fn entry(&mut self, dir: &Dir, name: &OsStr, deep: bool) -> FsResult<()> {
        let before = (self.draft.edits.0.len(), self.missing.len());
        match Stat::of_name_opt(&dir.fd, name)? {
            None => {
                if let Some(number) = self.view.child(dir.number, name.as_bytes()) {
                    self.is_missing(number);
                }
            }
            Some(stat) => match stat.kind {
                Kind::Directory => {
                    let fresh = self.view.child(dir.number, name.as_bytes()).is_none();
                    let sub = self.sub(dir, name, &stat)?;
                    if self.view.member(sub.number).is_some() || stat.mode != IMPLIED_MODE {
                        self.explicit(&sub)?;
                    }
                    self.directory(&sub, deep || fresh)?;
                }
                Kind::File => self.file(dir, name, &stat)?,
                Kind::Symlink => self.symlink(dir, name, &stat)?,
                // An archive cannot contain this, and the mount does not create it.
                _ => {}
            },
        }
        if before != (self.draft.edits.0.len(), self.missing.len()) {
            self.explicit(dir)?;
        }
        Ok(())
    }

    /// Compare the contents of a directory, if `deep`.
    fn directory(&mut self, dir: &Dir, deep: bool) -> FsResult<()> {
        let id = self.recorder.inodes.id_of(&Stat::of_fd(&dir.fd)?);
        if !deep || self.stage.is_unread(id) {
            return Ok(());
        }
        let names = listing::names(dir.fd.try_clone()?)?;
        if names.is_empty() {
            // It may have lost its last member under another path.
            self.explicit(dir)?;
        }
        for name in &names {
            self.entry(dir, name, true)?;
        }
        for number in self.view.children(dir.number).to_vec() {
            if names.binary_search_by(|name| name.as_bytes().cmp(self.view.name(number))).is_err() {
                self.is_missing(number);
            }
        }
        Ok(())
    }

    fn is_missing(&mut self, number: Number) {
        let Some(parent) = self.view.parent(number) else { return };
        // Something can be missing only in a filled directory. Everything else exists only in the archive.
        let is_read = self
            .view
            .inode(parent)
            .is_some_and(|dir| !self.stage.is_unread(dir) && !self.stage.is_apart(dir, self.view.name(number)));
        if is_read {
            self.missing.push(number);
        }
    }

    /// The node that represents `id`, if it is in the archive.
    fn tied(&self, id: Id) -> Option<Number> {
        let number = self.stage.inodes.lock().inodes.get(&id).copied()?;
        (self.view.inode(number) == Some(id)).then_some(number)
    }

    /// From now on, only `number` represents `id`.
    fn tie(&mut self, number: Number, id: Id) {
        if let Some(other) = self.tied(id).filter(|&other| other != number) {
            self.draft.steps.push(Step::Inode(other, Some(id)));
            self.view.set_inode(other, None);
        }
        let before = self.view.inode(number);
        if before != Some(id) {
            self.draft.steps.push(Step::Inode(number, before));
            self.view.set_inode(number, Some(id));
            self.stage.inodes.lock().inodes.insert(id, number);
        }
    }

    fn info(&self, number: Number) -> Option<MemberInfo> {
        self.view.member(number).and_then(|member| self.stage.archive.member(member))
    }

    /// Move the node of a directory of the stage to its place, or create one. Returns the node.
    fn place_directory(&mut self, dir: &Dir, name: &OsStr, stat: &Stat) -> FsResult<Number> {
        let id = self.recorder.inodes.id_of(stat);
        if let Some(&number) = self.placed.get(&id) {
            return Ok(number);
        }
        let there = self.view.child(dir.number, name.as_bytes());
        let number = match (self.tied(id), there) {
            (Some(mine), Some(there)) if mine == there => mine,
            (Some(mine), _) => {
                self.rename(mine, dir, name)?;
                mine
            }
            // The node comes from an earlier session or an import, and represents no other inode.
            (None, Some(there)) if self.view.kind(there) == Kind::Directory && self.view.inode(there).is_none() => {
                there
            }
            (None, _) => {
                self.free(dir, name)?;
                let number = self.insert(dir.number, name, Kind::Directory);
                let path = dir.path.join(name)?;
                self.add(number, Edit::Directory { path, mode: stat.mode, mtime_ns: stat.mtime_ns });
                self.described.insert(number);
                number
            }
        };
        self.tie(number, id);
        self.placed.insert(id, number);
        Ok(number)
    }

    /// Give a directory its own member when something in it changes, because it must stay when its members are removed.
    fn explicit(&mut self, dir: &Dir) -> FsResult<()> {
        if dir.number == TOP || !self.described.insert(dir.number) {
            return Ok(());
        }
        let stat = dir.fd.stat()?;
        if self.view.member(dir.number).is_some() {
            return self.attributes(dir.number, &dir.path, &stat);
        }
        let (path, mode, mtime_ns) = (dir.path.clone(), stat.mode, stat.mtime_ns);
        self.add(dir.number, Edit::Directory { path, mode, mtime_ns });
        Ok(())
    }

    /// A change in a directory also changes its modification time, even if the changed file is not in the archive.
    fn dated(&mut self, dir: &Dir) -> FsResult<()> {
        if self.view.member(dir.number).is_some() { self.explicit(dir) } else { Ok(()) }
    }

    /// Add an edit that creates the content of a node.
    fn add(&mut self, number: Number, edit: Edit) {
        self.draft.edits.0.push(edit);
        self.draft.made.push(number);
    }

    fn symlink(&mut self, dir: &Dir, name: &OsStr, stat: &Stat) -> FsResult<()> {
        let id = self.recorder.inodes.id_of(stat);
        if let Some(mine) = self.tied(id) {
            return self.keep(mine, dir, name, stat);
        }
        let target = rustix::fs::readlinkat(&dir.fd, name, Vec::new())?.into_bytes();
        if let Some(there) = self.view.child(dir.number, name.as_bytes())
            && self.view.kind(there) == Kind::Symlink
            && self.view.inode(there).is_none()
            && self.info(there).is_some_and(|info| self.stage.target(&info).is_ok_and(|other| other == target))
        {
            self.tie(there, id);
            return self.keep(there, dir, name, stat);
        }
        self.free(dir, name)?;
        let number = self.insert(dir.number, name, Kind::Symlink);
        self.tie(number, id);
        self.add(number, Edit::Symlink { path: dir.path.join(name)?, target, mtime_ns: stat.mtime_ns });
        Ok(())
    }

    /// Keep content that is already in the archive, but with this name and these attributes.
    fn keep(&mut self, number: Number, dir: &Dir, name: &OsStr, stat: &Stat) -> FsResult<()> {
        if self.view.child(dir.number, name.as_bytes()) != Some(number) {
            self.rename(number, dir, name)?;
        }
        self.attributes(number, &dir.path.join(name)?, stat)
    }

    fn attributes(&mut self, number: Number, path: &BucketPath, stat: &Stat) -> FsResult<()> {
        let Some(info) = self.info(number) else { return Ok(()) };
        let mode = if info.kind == Kind::Symlink { info.mode } else { stat.mode };
        if (info.mode, info.mtime_ns) != (mode, stat.mtime_ns) {
            self.draft.edits.0.push(Edit::Attributes { path: path.clone(), mode, mtime_ns: stat.mtime_ns });
        }
        Ok(())
    }

    fn insert(&mut self, dir: Number, name: &OsStr, kind: Kind) -> Number {
        let number = self.view.insert(dir, name.as_bytes(), kind, None);
        self.draft.steps.push(Step::Inserted(number));
        number
    }

    fn rename(&mut self, number: Number, dir: &Dir, name: &OsStr) -> FsResult<()> {
        self.free(dir, name)?;
        self.aside.remove(&number);
        // Get the path only now, because moving another node aside may have moved this one too.
        let from = self.view.path(number)?;
        self.take_out(number);
        self.view.put_in(number, dir.number, name.as_bytes());
        self.draft.edits.0.push(Edit::Rename { from, to: dir.path.join(name)? });
        Ok(())
    }

    fn take_out(&mut self, number: Number) {
        if let Some((dir, name)) = self.view.take_out(number) {
            self.draft.steps.push(Step::TakenOut(number, dir, name));
        }
    }

    /// Free this name. The node that has it is moved aside, until it is found elsewhere or removed at the end.
    fn free(&mut self, dir: &Dir, name: &OsStr) -> FsResult<()> {
        let Some(there) = self.view.child(dir.number, name.as_bytes()) else { return Ok(()) };
        let to = self.free_name(there);
        let from = self.view.path(there)?;
        self.take_out(there);
        self.view.put_in(there, TOP, to.as_bytes());
        self.draft.edits.0.push(Edit::Rename { from, to: BucketPath::new(to.into_bytes())? });
        self.aside.insert(there);
        self.missing.push(there);
        Ok(())
    }

    /// A name in the root that is not used in the archive.
    fn free_name(&self, number: Number) -> String {
        let mut name = format!(".wizefs-moving-{number}");
        while self.view.child(TOP, name.as_bytes()).is_some() {
            name.push('~');
        }
        name
    }
}
