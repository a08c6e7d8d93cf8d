//! Brings a copy to the recorded tree, and never gives up a content that the tree still names.
//!
//! One pass has three steps. `replay` marks the paths of new transactions, and repeats their moves. `batch` makes each marked path
//! what the chain says, with contents that are here before those of other nodes. What either step removes or replaces goes to the
//! spare folder, which is emptied last.
//!
//! Metadata comes from the home, because it is not on the chain. A mark ends when its data is on the disk, and a copy without
//! marks is complete.

mod batch;
mod files;
mod index;
mod metadata;
mod moves;
mod replay;
mod tree;

use super::Copier;
use crate::downloads::Room;
use crate::local_copies::Problems;
use index::Index;
use moves::NewMoves;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::warning::{self, Warning};
use wizefs_fs::{AnyBucket, Applied, Attributes, BucketPath, LoopbackBucket, Metadata, Replacing, Restoring, Source};
use wizefs_ledger::{Bucket, BucketId, Entry, Ledger, TreePath};
use wizefs_storage::buckets::follower::{self, ToDo};
use wizefs_storage::buckets::replaced::Replaced;
use wizefs_storage::content_source::ContentSource;
use wizefs_storage::exclusions::Exclusions;

/// Number of paths that are updated before their data is synced.
const PATHS: usize = 512;
/// The folder for contents that have left the tree, each under its BLAKE3.
const SPARE: &str = "spare";
/// The folder for large files that have not arrived completely.
const ARRIVING: &str = "arriving";

/// A copy, open for changes.
struct Mirror<'a> {
    copier: &'a Copier,
    ledger: &'a Ledger,
    bucket: &'a Bucket,
    fs: &'a AnyBucket,
    copy: &'a LoopbackBucket,
    files: Restoring,
    index: Index<'a>,
    /// The bucket's own folder.
    folder: &'a Path,
    /// For the files that people have changed in its folder.
    replaced: &'a Replaced,
    is_adopted: bool,
    exclusions: &'a Exclusions,
    /// Whether the home is not trusted with owners and rights.
    has_strangers: bool,
}

/// One pass over a copy.
pub(super) struct Pass<'a> {
    copier: &'a Copier,
    name: &'a BucketName,
    bucket: &'a Bucket,
    folder: PathBuf,
    replaced: Replaced,
    is_adopted: bool,
}

impl<'a> Pass<'a> {
    pub(super) fn new(copier: &'a Copier, name: &'a BucketName, bucket: &'a Bucket) -> Result<Pass<'a>> {
        let folder = copier.catalog.registry.lock().state_dir(name);
        let (replaced, is_adopted) = (Replaced::new(&copier.buckets, name)?, copier.catalog.conf(name)?.adopted);
        Ok(Pass { copier, name, bucket, folder, replaced, is_adopted })
    }

    /// Try each marked path once. Returns whether none is left.
    pub(super) fn run(&self) -> Result<bool> {
        let is_done = self.run_for(&|_| true);

        if self.replaced.folder().is_some() {
            self.copier.report_aside(
                self.name,
                &self.replaced,
                &format!("files that were changed in this copy of {}", self.name),
            )?;
        }
        is_done
    }

    /// Where this pass has saved files that people had changed.
    pub(super) fn replaced_folder(&self) -> Option<String> {
        self.replaced.folder()
    }

    /// As [`Pass::run`], for some of the paths.
    pub(super) fn run_for(&self, is_wanted: &dyn Fn(&TreePath) -> bool) -> Result<bool> {
        let id = &self.bucket.id;
        self.with(|mirror| mirror.replay())?;
        let (mut problems, mut moves) = (Problems::new(), NewMoves::default());
        while !self.copier.runner.is_stopping() {
            let paths = follower::all_to_do(&self.copier.ledger, id, PATHS, |path| {
                !problems.contains_key(path) && is_wanted(path)
            });
            let paths = paths?;
            if paths.is_empty() {
                // An editor removes the old file of a document. If the new one never arrives, that is all that is left.
                if self.folder.join(SPARE).exists() && (problems.is_empty() || self.is_home_there()) {
                    self.with(|mirror| mirror.empty_spare())?;
                }
                remove_all_but(&self.folder.join(ARRIVING), &problems.keys().map(part_name).collect())?;
                let is_done = problems.is_empty();
                self.copier.local_copies.note_problems(self.name, id, problems);
                return Ok(is_done);
            }
            let failed = self.with(|mirror| mirror.update(&paths, &mut moves))?;
            let repaired = paths.into_iter().filter(|(path, what)| *what == ToDo::Read && !failed.contains_key(path));
            self.copier.buckets.repaired(self.name, &repaired.map(|(path, _)| path).collect::<Vec<_>>());
            problems.extend(failed);
        }
        Ok(false)
    }

    fn is_home_there(&self) -> bool {
        let is_own = self.bucket.record.owner == *self.copier.ledger.own().public();
        !is_own && self.copier.downloads.expect_answer_of_home(self.bucket).is_ok()
    }

    /// The bucket is held only for one step, so that it can be mounted or closed in between.
    fn with<T>(&self, step: impl FnOnce(&Mirror<'_>) -> Result<T>) -> Result<T> {
        let Pass { copier, name, bucket, folder, replaced, is_adopted } = self;
        let open = copier.buckets.stored_bucket(name)?;
        let used = open.fs()?;
        let fs = used.stored();
        let AnyBucket::Loopback(copy) = &fs else {
            return Err(Error::new(Kind::Unsupported, format!("the copy of {name} is not a folder")));
        };
        let ledger = &*copier.ledger;
        let (index, has_strangers) = (Index::new(ledger, bucket.id), ledger.has_strangers());
        step(&Mirror {
            copier,
            ledger,
            bucket,
            fs: &fs,
            copy,
            files: Restoring::of_copy(copy),
            index,
            folder,
            replaced,
            is_adopted: *is_adopted,
            exclusions: &Exclusions::of(&copier.buckets, &bucket.id)?,
            has_strangers,
        })
    }
}

impl Mirror<'_> {
    fn entry(&self, path: &TreePath) -> Result<Option<Entry>> {
        Ok(self.ledger.entry(&self.bucket.id, path)?)
    }

    fn room(&self) -> Room<'_> {
        Room::new(&self.copier.ledger, self.bucket, self.folder)
    }

    fn write(&self, path: &BucketPath, source: Source<'_>, metadata: &Metadata) -> Result<Applied> {
        Ok(self.files.write(path, source, metadata, Replacing::Anything)?)
    }

    /// Write an entry that gets its metadata at the end of its batch.
    fn write_bare(&self, path: &BucketPath, source: Source<'_>, mode: u32) -> Result<()> {
        let (uid, gid) = wizefs_storage::buckets::rights::distrust::own_user();
        let mtime_ns = api::now_us() as i64 * 1000;
        // If no machine sends metadata, a new version keeps the ACL of the old one. A free path has none.
        let old = self
            .files
            .recorded_metadata(path)
            .unwrap_or_else(|_| Metadata::default().with(Attributes { mode, uid, gid, mtime_ns }));
        let attributes = Attributes { mode, uid: old.uid, gid: old.gid, mtime_ns };
        self.write(path, source, &old.with(attributes)).map(drop)
    }

    /// Bring the changes in the copy to the disk, and then write `rows`, which say that they are made.
    fn commit(&self, rows: &[wizefs_ledger::Row]) -> Result<()> {
        let through = self.fs.sync()?.through;
        self.fs.persist()?;
        self.copier.repositories.persist(&self.bucket.id);
        self.ledger.write_local(rows)?;
        self.fs.retire(through);
        Ok(())
    }

    /// Delete the spare contents that no marked path needs.
    fn empty_spare(&self) -> Result<()> {
        self.replay()?;
        remove_all_but(&self.folder.join(SPARE), &self.needed()?)
    }

    /// The names in the spare folder of the contents that marked paths need.
    fn needed(&self) -> Result<BTreeSet<String>> {
        let mut paths = follower::all_to_do(self.ledger, &self.bucket.id, usize::MAX, |_| true)?;
        let (mut needed, mut moves) = (BTreeSet::new(), NewMoves::default());
        loop {
            while let Some((path, what)) = paths.pop() {
                let content = self.entry(&path)?.and_then(|entry| entry.leaf()?.content.file()?.1);
                needed.extend(content.map(|blake3| api::hex(&blake3)));
                if content.is_none() && (what != ToDo::Look || self.found(&path)?.is_none()) {
                    paths.extend(self.recorded_in(&path)?.into_iter().map(|below| (below, ToDo::Deep)));
                }
            }
            // A move may have hidden a path from this search.
            if !moves.update(self.copier, &self.bucket.id)? {
                return Ok(needed);
            }
            paths.extend(std::mem::take(&mut moves.ends).into_iter().map(|end| (end, ToDo::Deep)));
        }
    }
}

/// Keep the spare contents of a copy that becomes the home without all its files. Returns what the user must know.
pub(super) fn save_spare(copier: &Copier, name: &BucketName) -> Result<Option<Warning>> {
    let spare = copier.catalog.registry.lock().state_dir(name).join(SPARE);
    if !spare.read_dir().is_ok_and(|mut files| files.next().is_some()) {
        return Ok(None);
    }

    let replaced = Replaced::new(&copier.buckets, name)?;
    replaced.take(&spare)?;
    Ok(replaced.folder().map(|folder| warning::earlier_contents_saved(name, &folder)))
}

/// Delete what a bucket has only while it is a copy.
pub(super) fn clean_up(ledger: &Ledger, bucket: &BucketId, folder: &Path) -> Result<()> {
    Index::new(ledger, *bucket).clear()?;
    [SPARE, ARRIVING].into_iter().try_for_each(|name| remove_all_but(&folder.join(name), &BTreeSet::new()))
}

/// The name under which the file for a path arrives. A newer version of the file continues with what is there.
fn part_name(path: &TreePath) -> String {
    blake3::hash(path.as_bytes()).to_string()
}

/// Delete the files in a folder that have none of these names, and the folder if none is left.
fn remove_all_but(folder: &Path, names: &BTreeSet<String>) -> Result<()> {
    let remove = || {
        let mut is_empty = true;
        for file in std::fs::read_dir(folder)? {
            let file = file?;
            match file.file_name().to_str().is_some_and(|name| names.contains(name)) {
                true => is_empty = false,
                false => std::fs::remove_file(file.path())?,
            }
        }
        if is_empty { std::fs::remove_dir(folder) } else { Ok(()) }
    };
    match remove() {
        Err(e) if e.kind() != std::io::ErrorKind::NotFound => {
            Err(Error::io(Kind::Failed, format!("cannot empty {}", folder.display()), &e))
        }
        _ => Ok(()),
    }
}
