//! Gives files their contents: as hard links, from the spare folder, from other paths, from the packs, and only then from other nodes.

use super::batch::{Item, Recorded};
use super::index::Origin;
use super::{ARRIVING, Mirror, part_name};
use crate::downloads::{Download, Room, SMALL_BYTES};
use crate::local_copies::Problems;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::mpsc::sync_channel;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::{Attributes, BucketPath, FoundKind, FsError, Metadata, Source, sparse};
use wizefs_ledger::{BucketKind, Content};
use wizefs_peer::Wanted;
use wizefs_runner::parallel::in_parallel;
use wizefs_storage::buckets::follower::{self, ToDo};

/// Files that are fetched at once.
const AT_ONCE: usize = 4;
/// Permission bits of a file until it has its access control list.
const PRIVATE: u32 = 0o600;

/// A content that is ready to get its name.
enum Ready {
    /// A small one, which was compared with the chain.
    Bytes(Vec<u8>),
    /// A file beside the bucket, and the node whose outline it follows.
    File(PathBuf, Option<u64>),
}

fn failed(error: std::io::Error) -> Error {
    Error::from(FsError::from(error))
}

impl Mirror<'_> {
    /// Give these files their contents. Each content is fetched once.
    pub(super) fn make_contents(&self, files: &[(&Item, Wanted)]) -> Problems {
        let mut problems = Problems::new();
        let room = self.room();
        // The index lacks what a file has now in a copy of an earlier version, and at a former home.
        for (item, _) in files {
            if let (Ok(Some(known)), Ok((inode, _))) = (self.copy.known_content(&item.at), self.copy.inode_at(&item.at))
            {
                problems.extend(self.index.add(inode, known.blake3).err().map(|error| (item.path.clone(), error)));
            }
        }
        let mut missing: BTreeMap<[u8; 32], Vec<(&Item, Wanted)>> = BTreeMap::new();
        for (item, wanted, is_reused) in self.reuse_all(files, &room) {
            match is_reused {
                Ok(true) => {}
                Ok(false) => missing.entry(wanted.blake3).or_default().push((item, wanted)),
                Err(error) => drop(problems.insert(item.path.clone(), error)),
            }
        }
        let threads = AT_ONCE.min(missing.len());
        let missing = Mutex::new(missing.into_values());
        let (sender, fetched) = sync_channel(AT_ONCE);
        std::thread::scope(|scope| {
            for sender in std::iter::repeat_n(sender, threads) {
                let (mut next, room) = (std::iter::from_fn(|| missing.lock().next()), &room);
                scope.spawn(move || next.try_for_each(|same| sender.send((self.fetch(&same, room), same)).ok()));
            }
            for (ready, same) in fetched {
                let placed = ready.and_then(|(at, ready)| self.place(same[at].0, same[at].1, ready).map(|()| at));
                for (at, (item, wanted)) in same.into_iter().enumerate() {
                    let is_done = placed.clone().and_then(|first| Ok(first == at || self.reuse(item, wanted, &room)?));
                    let damaged = || Error::new(Kind::Damaged, "its content was damaged after it had arrived");
                    let problem = is_done.map_or_else(Some, |is_done| (!is_done).then(damaged));
                    problems.extend(problem.map(|error| (item.path.clone(), error)));
                }
            }
        });
        problems
    }

    /// [`Mirror::reuse`] for each file. Those of a rescue come first, on several threads. Files with
    /// the same content share a thread, because they share its spare file.
    fn reuse_all<'a>(&self, files: &[(&'a Item, Wanted)], room: &Room<'_>) -> Vec<(&'a Item, Wanted, Result<bool>)> {
        let (mut new, mut others) = (BTreeMap::<[u8; 32], Vec<_>>::new(), Vec::new());
        for file @ (item, wanted) in files {
            let is_new = item.given.as_ref().is_none_or(|given| given.is_listed) && item.old_mode.is_none();
            if is_new { new.entry(wanted.blake3).or_default() } else { &mut others }.push(*file);
        }
        let reuse = |files: Vec<(&'a Item, Wanted)>| -> Vec<_> {
            files.into_iter().map(|(item, wanted)| (item, wanted, self.reuse(item, wanted, room))).collect()
        };
        let new = in_parallel(new.into_values().collect(), |same| follower::following(|| reuse(same)));
        new.into_iter().flatten().chain(reuse(others)).collect()
    }

    /// Give a file its content without the network. Returns whether that was possible.
    fn reuse(&self, item: &Item, wanted: Wanted, room: &Room<'_>) -> Result<bool> {
        if self.keep_or_link(item, wanted)? {
            return Ok(true);
        }
        let spare = self.spare_path(&wanted.blake3);
        if spare.exists() && self.place_if_right(item, wanted, Ready::File(spare, None))? {
            return Ok(true);
        }
        for inode in self.index.inodes_with(&wanted.blake3)? {
            let Some(other) = self.copy.paths_of(inode, 1)?.pop() else {
                self.index.set(inode, None)?;
                continue;
            };
            // Until a node says more, the new file is open to no more people than the one that it is made of.
            let metadata = self.copy.metadata(&other).ok().filter(|_| item.given.is_none());
            if let Some(ready) = self.duplicate(&other, (item, wanted), room)?
                && self.place_if_right(item, wanted, ready)?
            {
                metadata.map(|it| self.write(&item.at, Source::Present, &it)).transpose()?;
                return Ok(true);
            }
        }
        if self.unpack_new(item, wanted, room) {
            return self.claim(item, wanted).map(|()| true);
        }
        self.unpack(item, wanted, room)?.map_or(Ok(false), |ready| self.place_if_right(item, wanted, ready))
    }

    /// Make a file from the packs in one pass, if it replaces nothing. A rescue has many of those. Returns whether that has worked,
    /// and leaves it to [`Mirror::unpack`] to find out why not.
    fn unpack_new(&self, item: &Item, wanted: Wanted, room: &Room<'_>) -> bool {
        let (Recorded::Leaf(leaf), None, true) = (&item.recorded, item.old_mode, item.is_trusted) else { return false };
        let attributes = Attributes { mode: leaf.mode, uid: leaf.uid, gid: leaf.gid, mtime_ns: leaf.mtime_ns };
        let metadata = match &item.given {
            None => Metadata::default().with(attributes),
            Some(given) if given.is_listed => given.metadata.clone(),
            Some(_) => return false,
        };
        let packs = self.copier.repositories.packs_with(&self.bucket.id, wanted.size, &wanted.blake3);
        let Ok(Some(packs)) = packs else { return false };
        let sha256 = match &leaf.content {
            // An encrypted file has a commitment there.
            Content::File { hashes: Some(hashes), .. } if self.bucket.record.kind != BucketKind::Sealed => {
                Some(hashes.sha256)
            }
            _ => None,
        };
        room.take(wanted.size).is_ok_and(|_taken| {
            self.write(&item.at, Source::Packs(&packs, wanted.size, wanted.blake3, sha256), &metadata).is_ok()
        }) && (metadata.mtime_ns == leaf.mtime_ns || self.copy.note_modified(&item.at).is_ok())
    }

    /// Take a content out of the packs. `None` if they cannot give it, and another machine may.
    fn unpack(&self, item: &Item, wanted: Wanted, room: &Room<'_>) -> Result<Option<Ready>> {
        let unpacked = self.read_kept(item, wanted, room);
        let is_last_hope = || self.copier.downloads.sources(self.bucket).is_ok_and(|others| others.is_empty());
        unpacked
            .map(Some)
            .or_else(|error| if error.kind != Kind::NotKept && is_last_hope() { Err(error) } else { Ok(None) })
    }

    fn read_kept(&self, item: &Item, wanted: Wanted, room: &Room<'_>) -> Result<Ready> {
        let content = self.copier.repositories.open(&self.bucket.id, wanted.size, &wanted.blake3)?;
        if wanted.size < SMALL_BYTES {
            let mut bytes = Vec::new();
            return content.reader().read_to_end(&mut bytes).map(|_| Ready::Bytes(bytes)).map_err(failed);
        }
        let part = self.part_of(item)?;
        let write = || {
            let file = File::options().write(true).create(true).truncate(true).mode(PRIVATE).open(&part);
            let file = file.and_then(|file| file.set_len(wanted.size).map(|()| file)).map_err(failed)?;
            let (mut pieces, mut at) = (content.all(), 0);
            while let Some(piece) = pieces.next_piece()? {
                // Most of a file may be holes, so its size does not say whether it fits.
                drop(room.take(piece.len() as u64).map_err(|error| room.take(wanted.size).err().unwrap_or(error))?);
                sparse::write_at(&file, &piece, at).map_err(failed)?;
                at += piece.len() as u64;
            }
            Ok(())
        };
        write().inspect_err(|_| drop(std::fs::remove_file(&part))).map(|()| Ready::File(part, None))
    }

    /// Keep the file that is at a path, or make the path a hard link, as it is on the home. Returns whether one of that was possible.
    fn keep_or_link(&self, item: &Item, wanted: Wanted) -> Result<bool> {
        let own = self.has_content(&item.at, wanted, item.what)?.then(|| self.copy.inode_at(&item.at));
        let own = own.transpose()?;
        let origin = item.given.as_ref().map(|given| Origin { blake3: wanted.blake3, inode: given.origin });
        if let Some(inode) = origin.map(|origin| self.index.inode_of(origin)).transpose()?.flatten() {
            if own.is_some_and(|(own, _)| own == inode) {
                return Ok(true);
            }
            if let Some(other) = self.copy.paths_of(inode, 1)?.pop()
                && self.has_content(&other, wanted, item.what)?
            {
                self.found(&item.path)?.map_or(Ok(()), |found| self.remove(&found))?;
                return self.write_bare(&item.at, Source::Link(&other, wanted.blake3), PRIVATE).map(|()| true);
            }
        }
        let Some((inode, names)) = own else { return Ok(false) };
        // Its other names are another file's on the home, if one of them has claimed the inode.
        let is_claimed = self.index.origin_of(inode)?.is_some_and(|claim| claim.inode != inode);
        // Without metadata, only other permission bits show that.
        let has_other_mode = matches!(&item.recorded, Recorded::Leaf(leaf) if item.old_mode != Some(leaf.mode));
        let is_separate = if origin.is_some() { is_claimed } else { has_other_mode };
        if names > 1 && is_separate { Ok(false) } else { self.claim(item, wanted).map(|()| true) }
    }

    /// Whether the wanted content is at a path.
    pub(super) fn has_content(&self, path: &BucketPath, wanted: Wanted, what: Option<ToDo>) -> Result<bool> {
        let found = self.copy.inspect(path)?;
        if found.is_none_or(|found| found.kind != FoundKind::File || found.size != wanted.size) {
            return Ok(false);
        }
        let known = self.copy.known_content(path)?.filter(|_| what != Some(ToDo::Read));
        // Reading a file takes less time than fetching it again.
        let known = known.or_else(|| Some(self.copy.check_content(path, &wanted.blake3).ok()?.hashes));
        Ok(known.is_some_and(|hashes| hashes.blake3 == wanted.blake3))
    }

    /// Copy the file at `other`. `None` if it cannot be read, or turns out to have another content.
    fn duplicate(&self, other: &BucketPath, (item, wanted): (&Item, Wanted), room: &Room<'_>) -> Result<Option<Ready>> {
        let Ok(file) = self.copy.open_file(other) else { return Ok(None) };
        let _taken = room.take(file.metadata().map_err(failed)?.blocks() * 512)?;
        if wanted.size < SMALL_BYTES {
            let mut bytes = Vec::new();
            let is_read = file.take(SMALL_BYTES).read_to_end(&mut bytes).is_ok();
            return Ok((is_read && blake3::hash(&bytes) == wanted.blake3).then_some(Ready::Bytes(bytes)));
        }
        let part = self.part_of(item)?;
        let created = File::options().write(true).create(true).truncate(true).mode(PRIVATE).open(&part);
        let copied = created.and_then(|to| sparse::copy(&file, &to));
        Ok(copied.is_ok().then_some(Ready::File(part, None)))
    }

    fn part_of(&self, item: &Item) -> Result<PathBuf> {
        let folder = self.folder.join(ARRIVING);
        std::fs::create_dir_all(&folder).map_err(failed)?;
        Ok(folder.join(part_name(&item.path)))
    }

    /// Fetch a content under one of its paths. Returns which one that is.
    fn fetch(&self, same: &[(&Item, Wanted)], room: &Room<'_>) -> Result<(usize, Ready)> {
        let mut problem = Error::new(Kind::Stopping, "the node is stopping");
        for (at, &(item, wanted)) in same.iter().enumerate().take_while(|_| !self.copier.runner.is_stopping()) {
            let download =
                Download { downloads: &self.copier.downloads, bucket: self.bucket, path: &item.path, wanted };
            let ready = if wanted.size < SMALL_BYTES {
                download.small(room).map(Ready::Bytes)
            } else {
                let (part, old) = (self.part_of(item)?, self.copy.open_file(&item.at).ok());
                download.large(&part, old.as_ref(), room).map(|node| Ready::File(part, Some(node)))
            };
            match ready {
                Ok(ready) => return Ok((at, ready)),
                Err(error) if error.kind == Kind::NoSpace => return Err(error),
                Err(error) => problem = error,
            }
        }
        Err(problem)
    }

    fn place_if_right(&self, item: &Item, wanted: Wanted, ready: Ready) -> Result<bool> {
        match self.place(item, wanted, ready) {
            Err(error) if error.kind == Kind::Damaged => Ok(false),
            placed => placed.map(|()| true),
        }
    }

    /// Give a content its name. A file that turns out to have another content is deleted.
    fn place(&self, item: &Item, wanted: Wanted, ready: Ready) -> Result<()> {
        self.replacing(&item.at, || match ready {
            Ready::Bytes(bytes) => self.write_bare(&item.at, Source::Bytes(&mut &bytes[..]), PRIVATE),
            Ready::File(file, node) => self.move_in(&file, (item, wanted), node),
        })?;
        self.claim(item, wanted)
    }

    fn move_in(&self, file: &Path, (item, wanted): (&Item, Wanted), outlined_by: Option<u64>) -> Result<()> {
        let moved = self.write_bare(&item.at, Source::Moved(file, wanted.blake3), PRIVATE);
        if moved.as_ref().is_err_and(|error| error.kind == Kind::Damaged) {
            outlined_by.into_iter().for_each(|node| self.copier.agreement.links().doubt(node));
            std::fs::remove_file(file).map_err(failed)?;
        }
        moved
    }

    /// Note in the index what a file has.
    fn claim(&self, item: &Item, wanted: Wanted) -> Result<()> {
        let (inode, _) = self.copy.inode_at(&item.at)?;
        match &item.given {
            Some(given) => self.index.set(inode, Some(Origin { blake3: wanted.blake3, inode: given.origin })),
            None => self.index.add(inode, wanted.blake3),
        }
    }
}
