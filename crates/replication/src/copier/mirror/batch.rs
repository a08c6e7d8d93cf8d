//! Makes some marked paths of a copy what the chain says: first their names, then their contents, and last their metadata.

use super::Mirror;
use super::metadata::{Asked, Given};
use super::moves::NewMoves;
use crate::local_copies::Problems;
use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_fs::{BucketPath, FoundKind, Source};
use wizefs_ledger::{Cause, Content, EntryNode, Leaf, TreePath};
use wizefs_peer::Wanted;
use wizefs_storage::buckets::follower::{self, Marks, ToDo};
use wizefs_storage::buckets::replaced::Replaced;
use wizefs_storage::buckets::rights::distrust::without_set_id;
use wizefs_storage::chain::marks;
use wizefs_storage::files::foreign::is_of_fsck;
use wizefs_storage::ledger_paths::{FOLDER_MODE, bucket_path};

/// What the chain has at a path. Under stake, this lacks the set-id bits that another machine has stated.
pub(super) enum Recorded {
    Nothing,
    /// With its permission bits, unless it is only implied.
    Folder(Option<u32>),
    Leaf(Box<Leaf>),
}

/// A path of a batch.
pub(super) struct Item {
    pub(super) path: TreePath,
    pub(super) at: BucketPath,
    /// `None` for a folder that is in the batch only because of a path in it.
    pub(super) what: Option<ToDo>,
    pub(super) recorded: Recorded,
    /// Its metadata, if a node has it.
    pub(super) given: Option<Given>,
    /// Whether its home has moved or removed it, in a change that is not final yet.
    pub(super) is_outdated: bool,
    /// Whether it gets its recorded owner and set-id bits.
    pub(super) is_trusted: bool,
    /// The permission bits of the file that the copy had there.
    pub(super) old_mode: Option<u32>,
    /// Those of its folder there.
    pub(super) old_folder_mode: Option<u32>,
}

impl Item {
    /// The content of a file.
    fn wanted(&self) -> Option<Wanted> {
        let Recorded::Leaf(leaf) = &self.recorded else { return None };
        let (size, blake3) = leaf.content.file()?;
        Some(Wanted { size, blake3: blake3? })
    }
}

impl Mirror<'_> {
    /// Update these paths, and remove their marks. Returns those that failed, or must wait for a move.
    pub(super) fn update(&self, paths: &[(TreePath, ToDo)], moves: &mut NewMoves) -> Result<Problems> {
        let mut items = self.items(paths)?;
        moves.update(self.copier, &self.bucket.id)?;
        items.retain(|item| !moves.cover(&item.path) && !self.is_closed_to_node(item));
        let asked = self.ask_for_metadata(&mut items)?;
        let mut problems = Problems::new();
        let mut files = Vec::new();
        for item in &items {
            match self.make_name(item) {
                Ok(()) => files.extend(item.wanted().map(|wanted| (item, wanted))),
                Err(error) => drop(problems.insert(item.path.clone(), error)),
            }
        }
        problems.extend(self.make_contents(&files));
        // A folder gets its time when nothing in it changes any more.
        for item in items.iter().rev() {
            if !problems.contains_key(&item.path)
                && let Err(error) = self.apply_metadata(item, &asked)
            {
                problems.insert(item.path.clone(), error);
            }
        }
        // A folder may have been listed after its move.
        moves.update(self.copier, &self.bucket.id)?;
        let outdated = items.iter().filter(|item| item.is_outdated).map(|item| &item.path);
        for path in paths.iter().map(|(path, _)| path).filter(|path| moves.cover(path)).chain(outdated) {
            problems.insert(path.clone(), Error::new(Kind::Busy, "it has just been moved or removed").without_hint());
        }
        problems.retain(|path, _| paths.binary_search_by(|(marked, _)| marked.cmp(path)).is_ok());
        if problems.len() == paths.len() {
            return Ok(problems);
        }
        if let Asked::Failed(error) = asked {
            problems = paths.iter().map(|(path, _)| (path.clone(), error.clone())).chain(problems).collect();
        }
        let done = paths.iter().filter(|(path, _)| !problems.contains_key(path));
        let rows: Vec<_> = done.map(|(path, _)| follower::done(&self.bucket.id, path)).collect();
        self.copier.local_copies.updated.fetch_add(rows.len() as u64, Ordering::Relaxed);
        self.copier.metadata.count(&self.bucket.id, rows.len());
        self.commit(&rows).map(|()| problems)
    }

    /// Whether this is the `lost+found` of an adopted disk, which only root may enter.
    fn is_closed_to_node(&self, item: &Item) -> bool {
        self.is_adopted
            && is_of_fsck(&item.at)
            && self.copy.list(&item.at).is_err_and(|error| error.errno() == rustix::io::Errno::ACCESS)
    }

    /// The paths and the folders that they are in, each before what is in it. Excluded ones stay as they are.
    fn items(&self, paths: &[(TreePath, ToDo)]) -> Result<Vec<Item>> {
        let folders = paths.iter().filter_map(|(path, _)| Some((path.split()?.0, None)));
        let all: BTreeMap<_, _> = folders.chain(paths.iter().map(|(path, what)| (path.clone(), Some(*what)))).collect();
        let mut items = Vec::with_capacity(all.len());
        for (path, what) in all {
            let (entry, old) = (self.entry(&path)?, self.found(&path).ok().flatten());
            let is_excluded = match &entry {
                Some(entry) => self.exclusions.covers_entry(&self.copier.chain, path.as_bytes(), entry)?,
                None => self
                    .exclusions
                    .covers(path.as_bytes(), old.as_ref().is_some_and(|it| it.kind == FoundKind::Directory)),
            };
            if is_excluded {
                continue;
            }

            let is_trusted =
                !self.has_strangers || entry.as_ref().is_some_and(|it| self.copier.buckets.has_stated_leaf(it));
            let taken = |mode| if is_trusted { mode } else { without_set_id(mode) };
            // A folder keeps the bits that it has, because its entry does not say who has stated them.
            let old_folder_mode = old.as_ref().filter(|old| old.kind == FoundKind::Directory).map(|old| old.mode);
            let of_folder = |mode: u32| taken(mode) | mode & old_folder_mode.unwrap_or(0);
            let recorded = match entry.map(|entry| entry.node) {
                _ if path.is_root() => {
                    let bucket = self.ledger.bucket(&self.bucket.id)?;
                    Recorded::Folder(bucket.and_then(|bucket| bucket.record.mode).map(of_folder))
                }
                Some(EntryNode::Directory { mode, .. }) => Recorded::Folder(mode.map(of_folder)),
                Some(EntryNode::Leaf(leaf)) => Recorded::Leaf(Box::new(Leaf { mode: taken(leaf.mode), ..leaf })),
                None => Recorded::Nothing,
            };
            let old_mode = old.filter(|old| old.kind == FoundKind::File).map(|old| old.mode);
            items.push(Item {
                at: bucket_path(&path)?,
                path,
                what,
                recorded,
                given: None,
                is_outdated: false,
                is_trusted,
                old_mode,
                old_folder_mode,
            });
        }
        Ok(items)
    }

    /// Remove what must go, and make a folder or a symbolic link. A file only gets room.
    fn make_name(&self, item: &Item) -> Result<()> {
        let found = self.copy.inspect(&item.at)?;
        let kind = found.as_ref().map(|found| found.kind);
        let remove = || found.as_ref().map_or(Ok(()), |found| self.remove(found));
        let clear = || remove().and_then(|()| self.make_way(&item.at));
        self.save_vouched(item)?;
        let content = match &item.recorded {
            Recorded::Nothing => return remove(),
            Recorded::Folder(_) if kind == Some(FoundKind::Directory) => return self.mark_below(item, false),
            Recorded::Folder(mode) => {
                clear()?;
                // It is private until it has its access control list.
                self.write_bare(&item.at, Source::Folder, mode.map_or(FOLDER_MODE, |_| 0o700))?;
                return self.mark_below(item, true);
            }
            Recorded::Leaf(leaf) => &leaf.content,
        };
        match content {
            // An older content stays until a later change has the new one.
            Content::File { hashes: None, .. } => {
                Err(Error::new(Kind::Busy, "only its size is recorded so far").without_hint())
            }
            Content::File { .. } if kind == Some(FoundKind::File) => Ok(()),
            Content::File { .. } => clear(),
            Content::Symlink { target } if found.as_ref().and_then(|it| it.target.as_ref()) == Some(target) => Ok(()),
            Content::Symlink { target } => {
                clear().and_then(|()| self.write_bare(&item.at, Source::Symlink(target), 0o777))
            }
        }
    }

    /// Save the file at a path if a foreign content is about to replace it, and it has the last content that was not foreign. The
    /// foreign one may be damage on the home. A kept version needs no such copy.
    fn save_vouched(&self, item: &Item) -> Result<()> {
        let is_foreign = matches!(&item.recorded, Recorded::Leaf(leaf) if leaf.cause == Cause::Foreign);
        let (true, Some(wanted), Some(_)) = (is_foreign, item.wanted(), item.old_mode) else { return Ok(()) };
        let Some(entry) = self.entry(&item.path)? else { return Ok(()) };
        let vouched = marks::Marks::of(self.ledger, &self.bucket.id).last_vouched(&entry, &item.path)?;
        let Some((size, blake3)) = vouched.and_then(|entry| entry.hashed()) else { return Ok(()) };
        if self.copier.repositories.is_kept(&self.bucket.id, size, &blake3)? {
            return Ok(());
        }
        let Some(inode) = self.copy.inode_at(&item.at).ok().map(|(inode, _)| inode) else { return Ok(()) };
        if blake3 == wanted.blake3 || !self.has_content(&item.at, Wanted { size, blake3 }, None)? {
            return Ok(());
        }
        // It is saved only once, although the new content may take several tries.
        if self.copier.saved.lock().contains(&(inode, blake3)) {
            return Ok(());
        }
        drop(self.room().take(size)?);
        let name = BucketName::new(self.bucket.record.name.as_str())?;
        let replaced = Replaced::new(&self.copier.buckets, &name)?;
        replaced.save(self.fs, &item.at)?;
        self.copier.saved.lock().insert((inode, blake3));
        let folder = replaced.folder().unwrap_or_default();
        tracing::warn!(bucket = %name, path = %item.path, folder, "foreign on its home: the content before is saved");
        Ok(())
    }

    /// Mark what is in a folder, if the folder is new or has a deep mark. That mark may have come from this very batch.
    fn mark_below(&self, folder: &Item, is_new: bool) -> Result<()> {
        let marks = Marks::of(self.ledger, &self.bucket.id);
        if !is_new && (folder.what.is_none() || marks.get(&folder.path)? <= Some(ToDo::Look)) {
            return Ok(());
        }
        self.paths_in(&folder.path)?.iter().try_for_each(|below| marks.add(below, ToDo::Deep))
    }
}
