//! Excluded files are recorded like all others, but they are neither kept nor compared with their records.
//!
//! A move to an excluded path is recorded as a removal and a put, so whoever reads the log sees a deletion. A move in the other direction
//! is followed by a put, so that the content is kept and copied from then on.

use super::{Loss, Recorder};
use crate::actor::{Actor, Actors};
use crate::change::{Cause, Content, Evidence, Op};
use crate::error::FsResult;
use crate::exclusion::Exclusion;
use crate::inode::Inode;
use crate::path::BucketPath;
use crate::stat::{Id, Kind, Stat};
use crate::table;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// A recorded entry that a move takes along.
struct Moved {
    id: Id,
    kind: Kind,
    from: BucketPath,
    to: BucketPath,
    was_excluded: bool,
    is_excluded: bool,
}

impl Moved {
    fn new(exclusion: &Exclusion, (id, kind): (Id, Kind), from: BucketPath, to: BucketPath) -> Moved {
        let covers = |path: &BucketPath| exclusion.covers(path.as_bytes(), kind == Kind::Directory);
        Moved { id, kind, was_excluded: covers(&from), is_excluded: covers(&to), from, to }
    }

    fn crosses(&self) -> bool {
        self.was_excluded != self.is_excluded
    }

    fn is_deletion(&self) -> bool {
        self.crosses() && self.is_excluded
    }
}

impl Recorder {
    pub(crate) fn exclusion(&self) -> Option<Arc<Exclusion>> {
        self.exclusion.read().clone()
    }

    /// Whether all names of an inode are excluded. Without a name, whether the last ones were.
    pub(crate) fn is_excluded(&self, inode: &Inode) -> bool {
        let Some(exclusion) = self.exclusion() else { return false };
        let covers = |path: &BucketPath| exclusion.covers(path.as_bytes(), inode.kind == Kind::Directory);

        let names = inode.names();
        if !names.is_empty() {
            // After an error, the file is protected.
            let are_excluded = names.iter().all(|it| self.path(&it.parent, &it.name).is_ok_and(|path| covers(&path)))
                && self.hard_links(inode).is_ok_and(|paths| paths.iter().all(covers));
            inode.was_excluded.store(are_excluded, Ordering::Release);
        }
        inode.was_excluded.load(Ordering::Acquire)
    }

    /// Whether a file has several names, of which one is excluded. That one does not save its content.
    pub(super) fn has_excluded_link(&self, inode: &Inode) -> FsResult<bool> {
        let Some(exclusion) = self.exclusion() else { return Ok(false) };
        Ok(self.hard_links(inode)?.iter().any(|path| exclusion.covers(path.as_bytes(), false)))
    }

    /// The recorded paths of a file, if it has several.
    fn hard_links(&self, inode: &Inode) -> FsResult<Vec<BucketPath>> {
        let links = self.inode_row(inode.id)?.map(|row| row.links).filter(|links| links.len() > 1);
        let mut paths: Vec<BucketPath> = Vec::new();
        for (dir, name) in links.unwrap_or_default() {
            let folder = self.recorded_folder(Id(dir))?;
            paths.extend(folder.map(|folder| folder.join(OsStr::from_bytes(&name))).transpose()?);
        }
        Ok(paths)
    }

    /// The actors of these changes, with the mark of an encrypted bucket if all that they put is excluded.
    pub(super) fn marking_excluded(&self, mut by: Actors, cause: Cause, ops: &[Op]) -> Actors {
        let exclusion = self.exclusion().filter(|_| matches!(cause, Cause::Mount | Cause::Put));
        if let Some(exclusion) = exclusion
            && let Some(mark) = exclusion.mark()
        {
            let mut puts = ops.iter().filter(|op| matches!(op, Op::Put(_) | Op::Accept(_))).peekable();
            if puts.peek().is_some() && puts.flat_map(Op::paths).all(|path| exclusion.covers(path.as_bytes(), false)) {
                by.add(&Actor::Exclusion(mark).into());
            }
        }
        by
    }

    /// The recorded entries that a move needs more than a rename for, each folder before what is in it.
    fn crossing(&self, from: &BucketPath, to: &BucketPath) -> FsResult<Vec<Moved>> {
        let Some(exclusion) = self.exclusion() else { return Ok(Vec::new()) };
        let Some((_, row)) = self.recorded_at(from)? else { return Ok(Vec::new()) };
        let top = Moved::new(&exclusion, (Id(row.id), row.kind), from.clone(), to.clone());
        let takes_all = top.is_deletion();

        let mut crossing: Vec<Moved> = Vec::new();
        let mut left = vec![top];
        while let Some(entry) = left.pop() {
            let may_differ_below = entry.crosses() || (!entry.is_excluded && exclusion.has_paths());
            if entry.kind == Kind::Directory && (takes_all || may_differ_below) {
                for (name, row) in self.recorded_names(entry.id)? {
                    let name = OsStr::from_bytes(&name);
                    let (from, to) = (entry.from.join(name)?, entry.to.join(name)?);
                    left.push(Moved::new(&exclusion, (Id(row.id), row.kind), from, to));
                }
            }
            if takes_all || (entry.crosses() && entry.kind != Kind::Directory) {
                crossing.push(entry);
            }
        }
        Ok(crossing)
    }

    /// Call this before a move, without a lock of the recorder. It keeps the contents that count as deleted afterwards.
    pub(crate) fn before_move(&self, from: &BucketPath, to: &BucketPath) -> FsResult<()> {
        for entry in self.crossing(from, to)?.iter().filter(|entry| entry.kind == Kind::File && entry.crosses()) {
            let prepare = || -> FsResult<()> {
                let inode = self.open_path(&entry.from)?;
                if entry.is_excluded {
                    self.settle(&inode, false)?;
                    drop(self.before_loss(&inode, Loss::Protection)?);
                } else {
                    self.hash_views(&inode);
                }
                Ok(())
            };
            // A move must work like a removal. Whoever follows the log finds that a content is missing.
            if let Err(error) = prepare() {
                tracing::debug!(path = %entry.from, %error, "a moved file may not be kept");
            }
        }
        Ok(())
    }

    /// The changes that record a move, unless a rename says all. Call this before it, under the namespace lock. The moved entry has
    /// the attributes `top`.
    pub(crate) fn changes_of_move(
        &self,
        (from, to): (&BucketPath, &BucketPath),
        top: &Stat,
    ) -> FsResult<Option<Vec<(Cause, Op)>>> {
        let crossing = self.crossing(from, to)?;
        let Some(first) = crossing.first() else { return Ok(None) };
        let is_deletion = first.from == *from && first.is_excluded;

        let deleted = crossing.iter().rev().filter(|entry| entry.is_excluded);
        let mut changes: Vec<(Cause, Op)> =
            deleted.map(|entry| (Cause::Mount, Op::gone(entry.kind == Kind::Directory, entry.from.clone()))).collect();
        if !is_deletion {
            changes.push((Cause::Mount, Op::Rename { from: from.clone(), to: to.clone() }));
        }
        for entry in &crossing {
            changes.extend(self.repetition(entry, top)?);
        }

        // Changes of one cause reach the ledger together.
        changes.sort_by_key(|(cause, _)| *cause != Cause::Mount);
        Ok(Some(changes))
    }

    /// The change that states a moved entry again at its new path.
    fn repetition(&self, entry: &Moved, top: &Stat) -> FsResult<Option<(Cause, Op)>> {
        let Some(row) = self.inode_row(entry.id)? else { return Ok(None) };
        let path = entry.to.clone();
        // It may be gone, because nobody compares an excluded file with its record.
        let inode = self.open_path(&entry.from).ok();
        let stat = Stat { mode: row.mode, ..inode.as_ref().and_then(|inode| inode.stat().ok()).unwrap_or(*top) };
        let stat = self.as_stated(entry.id, &stat)?;

        let put = match (entry.kind, inode) {
            (Kind::Directory, _) => return Ok(Some((Cause::Mount, Op::Mkdir { path, mode: stat.mode }))),
            // Its next use finds an edit from outside, or its next hash states it.
            (Kind::File, _) if !entry.is_excluded && !row.describes(&stat) => None,
            (Kind::File, _) => row.put_again(path.clone(), &stat).or_else(|| {
                let content = Content::File { size: row.size, hashes: None };
                entry.is_excluded.then(|| table::put(path, content, &stat, Evidence::OpenWriters))
            }),
            (_, Some(link)) => {
                let target = rustix::fs::readlinkat(&*link.fd()?, "", Vec::new())?.into_bytes();
                Some(table::put(path, Content::Symlink { target }, &stat, Evidence::Lease))
            }
            (_, None) => None,
        };
        Ok(put.map(|put| (row.cause_again(), row.mark().op(put))))
    }
}
