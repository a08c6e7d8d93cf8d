//! Finds the differences between the backing and the table, using only `stat`.

use super::attribution::Claims;
use crate::error::FsResult;
use crate::inode::Inode;
use crate::intent::At;
use crate::listing;
use crate::recorder::Recorder;
use crate::stat::{Id, Kind, Stat};
use crate::table::{self, NameRow, Settled};
use rustix::io::Errno;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::ffi::OsString;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

/// A name that exists, but is not in the table or belongs to another inode there.
pub(super) struct Appeared {
    pub(super) dir: Arc<Inode>,
    pub(super) name: OsString,
    pub(super) inode: Arc<Inode>,
    pub(super) stat: Stat,
    /// The row of the name, for another inode.
    pub(super) replaced: Option<NameRow>,
}

impl Appeared {
    pub(super) fn at(&self) -> At {
        (self.dir.id.0, self.name.as_bytes().to_vec())
    }

    /// A temporary name in the root, for a time in which the ledger has no other name for it.
    pub(super) fn aside(&self) -> At {
        (Id::ROOT.0, format!(".wizefs-moving-{:x}", self.inode.id.0).into_bytes())
    }
}

/// A name that is in the table, but does not exist.
pub(super) struct Gone {
    pub(super) at: At,
    pub(super) row: NameRow,
    /// Change time of its directory, or 0 if that is gone too.
    pub(super) dir_ctime_ns: i64,
    /// Whether its directory is gone too.
    pub(super) with_parent: bool,
    /// Whether wizefs can account for this. The replay decides it.
    pub(super) ours: bool,
}

/// A directory and a name in it.
pub(super) type Place = (Arc<Inode>, OsString);

/// Differences, parents before their contents.
#[derive(Default)]
pub(super) struct Differences {
    /// The directories that may have changed, with those above them. `None` means all.
    suspects: Option<HashSet<Id>>,
    /// Every directory that was compared.
    pub(super) dirs: HashMap<Id, Arc<Inode>>,
    pub(super) appeared: Vec<Appeared>,
    pub(super) gone: Vec<Gone>,
    /// Reported files that have changed, or may have, and directories with different permission bits.
    pub(super) changed: Vec<(Arc<Inode>, Stat, Place)>,
}

impl Differences {
    /// Compare the directories that the intents lead to, and those that are new in their place. After a power cut, that is all.
    pub(super) fn find(recorder: &Arc<Recorder>, claims: &Claims<'_>) -> FsResult<Self> {
        Self::find_in(recorder, claims, claims.directories(recorder)?)
    }

    fn find_in(recorder: &Arc<Recorder>, claims: &Claims<'_>, suspects: Option<HashSet<Id>>) -> FsResult<Self> {
        let mut differences = Self { suspects, ..Self::default() };
        let mut dirs = vec![recorder.inodes.root().clone()];
        let (mut lost_dirs, mut lost) = (Vec::new(), HashSet::new());
        while let Some(dir) = dirs.pop() {
            differences.dirs.insert(dir.id, dir.clone());
            differences.compare((recorder, claims), &dir, &mut dirs, &mut lost_dirs)?;
        }
        // It may have been moved behind the mount, into any directory.
        if differences.suspects.is_some() && lost_dirs.iter().any(|dir| !differences.dirs.contains_key(dir)) {
            return Self::find_in(recorder, claims, None);
        }
        while let Some(dir) = lost_dirs.pop() {
            // A directory that was only moved is compared at its new place.
            if differences.dirs.contains_key(&dir) || !lost.insert(dir) {
                continue;
            }
            for (name, row) in table::names_in(recorder.stream.sink(), dir)? {
                if row.kind == Kind::Directory {
                    lost_dirs.push(Id(row.id));
                }
                let at = (dir.0, name);
                differences.gone.push(Gone { at, row, dir_ctime_ns: 0, with_parent: true, ours: false });
            }
        }
        Ok(differences)
    }

    fn compare(
        &mut self,
        (recorder, claims): (&Arc<Recorder>, &Claims<'_>),
        dir: &Arc<Inode>,
        dirs: &mut Vec<Arc<Inode>>,
        lost_dirs: &mut Vec<Id>,
    ) -> FsResult<()> {
        if recorder.is_unread(dir.id) {
            return Ok(());
        }
        // If a directory is not reported, neither is anything in it.
        let reported = dir.id == Id::ROOT || recorder.inode_row(dir.id)?.is_some();
        let rows = if reported { table::names_in(recorder.stream.sink(), dir.id)? } else { Vec::new() };
        let mut rows: BTreeMap<Vec<u8>, NameRow> = rows.into_iter().collect();
        let names = match listing::names_in(dir) {
            // Its contents still exist.
            Err(error) if dir.id != Id::ROOT && error.is_of_one() => {
                tracing::warn!(ino = dir.ino.0, %error, "cannot read a folder");
                return Ok(());
            }
            names => names?,
        };
        for name in names {
            self.there((recorder, claims), (dir, name), &mut rows, (&mut *dirs, &mut *lost_dirs))?;
        }
        if rows.is_empty() {
            return Ok(());
        }
        let dir_ctime_ns = dir.stat()?.ctime_ns;
        for (name, row) in rows {
            if row.kind == Kind::Directory {
                lost_dirs.push(Id(row.id));
            }
            let at = (dir.id.0, name);
            self.gone.push(Gone { at, row, dir_ctime_ns, with_parent: false, ours: false });
        }
        Ok(())
    }

    /// Compare an existing name with its row, which is removed from `rows`.
    fn there(
        &mut self,
        (recorder, claims): (&Arc<Recorder>, &Claims<'_>),
        (dir, name): (&Arc<Inode>, OsString),
        rows: &mut BTreeMap<Vec<u8>, NameRow>,
        (dirs, lost_dirs): (&mut Vec<Arc<Inode>>, &mut Vec<Id>),
    ) -> FsResult<()> {
        let (inode, stat) = match recorder.inodes.open_name(dir, &name) {
            Ok(found) => found,
            Err(error) if error.errno() == Errno::NOENT => return Ok(()),
            // This is a parent directory that is mounted here, or a mount whose daemon has died. What it hides was not removed.
            Err(error) if error.is_of_one() => {
                tracing::warn!(name = %name.display(), %error, "cannot read a file");
                rows.remove(name.as_bytes());
                return Ok(());
            }
            Err(error) => return Err(error),
        };
        if !inode.kind.is_recorded() {
            return Ok(());
        }
        let row = rows.remove(name.as_bytes());
        let known = recorder.inode_row(inode.id)?;
        let is_in_place = known.is_some() && row.as_ref().is_some_and(|row| row.id == inode.id.0);
        let is_suspect = self.suspects.as_ref().is_none_or(|suspects| suspects.contains(&inode.id));
        if inode.kind == Kind::Directory && (is_suspect || !is_in_place) {
            dirs.push(inode.clone());
        }
        match (row, known) {
            (Some(row), Some(known)) if row.id == inode.id.0 => {
                let differs = match inode.kind {
                    // For a file that was reported while it was open, the content is not known yet.
                    Kind::File => {
                        let is_as_left =
                            known.matches(&stat) && !claims.may_be_written(inode.id.0, known.last_intent());
                        !is_as_left || known.content == Settled::Open
                    }
                    Kind::Directory => known.mode != stat.mode,
                    _ => false,
                };
                if differs {
                    self.changed.push((inode, stat, (dir.clone(), name)));
                }
            }
            (row, _) => {
                let replaced = row.filter(|row| row.id != inode.id.0);
                if let Some(row) = replaced.as_ref().filter(|row| row.kind == Kind::Directory) {
                    lost_dirs.push(Id(row.id));
                }
                self.appeared.push(Appeared { dir: dir.clone(), name, inode, stat, replaced });
            }
        }
        Ok(())
    }
}
