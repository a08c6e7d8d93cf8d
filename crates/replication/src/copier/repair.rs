//! Repairs damaged files with the recorded content, which the packs or other nodes of the chain have.

use super::Copier;
use crate::downloads::{Download, unless_full};
use std::collections::HashMap;
use std::io::Read;
use std::time::Duration;
use wizefs_api::Inexact;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, pasted};
use wizefs_fs::error::FsResult;
use wizefs_fs::{AnyBucket, Applied, Attributes, BucketPath, FoundKind, FsError, Replacing, Restoring, Source};
use wizefs_ledger::{BucketId, Content, Entry, Hashes, Leaf, TreePath};
use wizefs_peer::Wanted;
use wizefs_storage::buckets::follower::{self, ToDo};
use wizefs_storage::buckets::open_bucket::OpenBucket;
use wizefs_storage::buckets::replaced::Replaced;
use wizefs_storage::buckets::rights::{Rights, RightsAt};
use wizefs_storage::chain::marks;
use wizefs_storage::content_source::CopyProgress;
use wizefs_storage::files::conditions::Conditional;
use wizefs_storage::ledger_paths::{bucket_path, tree_path};

const EARLIER: &str = "an earlier version, because the last one was not captured";
/// How long a repair of a copy waits without progress.
const STUCK: Duration = Duration::from_secs(30);

/// The error of a node that is alone, and whose packs cannot give a content.
fn nowhere(name: &BucketName, path: &BucketPath, why: &Error) -> Error {
    let error = Error::new(Kind::Unsupported, format!("no other machine has {name}/{path}, and {why}"));
    error.hint(format!("if you have a copy: wizefs repair {} --from COPY", pasted(format!("{name}/{path}"))))
}

/// The attributes of a file that goes back to its last good content. Those of an outside edit go back too, but its group and others
/// get no permission that they have lost since.
fn repaired_attributes(present: &Leaf, good: &Leaf, is_outside_edit: bool) -> Attributes {
    let mtime_ns = good.mtime_ns;
    if !is_outside_edit && present.content.file().is_some() == good.content.file().is_some() {
        return Attributes { mode: present.mode, uid: present.uid, gid: present.gid, mtime_ns };
    }
    Attributes { mode: good.mode & (present.mode | !0o066), uid: good.uid, gid: good.gid, mtime_ns }
}

impl Copier {
    /// Fetch paths of a copy again, because a check found that they differ from the chain. Other buckets stay as they are.
    pub fn fetch_again(&self, id: &BucketId, paths: &[Vec<u8>]) -> Result<()> {
        if paths.is_empty() || !self.catalog.is_copy(id)? {
            return Ok(());
        }
        let rows: Vec<_> = paths.iter().map(|path| follower::to_do(id, path, ToDo::Read)).collect();
        self.ledger.write_local(&rows)?;
        self.local_copies.wake_copying();
        Ok(())
    }

    /// Wait until nothing that [`Self::fetch_again`] marked is left.
    ///
    /// # Errors
    /// [`Kind::Unreachable`] if no node sends it.
    pub fn wait_for_copy(&self, name: &BucketName, id: &BucketId) -> Result<()> {
        if self.local_copies.wait_for_copying(STUCK, &|| Ok(self.local_copies.copied(id)?.is_some()))? {
            return Ok(());
        }
        if self.runner.is_stopping() {
            return Err(Error::new(Kind::Stopping, "the node is stopping"));
        }
        let text = format!("no reachable node has the recorded content of {name}");
        Err(Error::new(Kind::Unreachable, text).hint("wizefs nodes shows which ones are away"))
    }

    /// Begin to repair paths of a bucket of this node. What they have now is saved in `replaced` first.
    pub fn repairs<'a>(&'a self, bucket: &'a OpenBucket, replaced: &'a Replaced) -> Result<Repairs<'a>> {
        let past = self.readers.past_of(&bucket.id)?;
        let rights = RightsAt::new(&self.buckets, &past, past.end())?;
        Ok(Repairs {
            copier: self,
            bucket,
            replaced,
            rights,
            written: HashMap::new(),
            folders: Vec::new(),
            inexact: Vec::new(),
        })
    }
}

/// The repairs of one command.
pub struct Repairs<'a> {
    copier: &'a Copier,
    bucket: &'a OpenBucket,
    replaced: &'a Replaced,
    rights: RightsAt,
    /// The repaired files that had several names, by their inodes in the manifest.
    written: HashMap<u64, BucketPath>,
    /// The folders that were made again.
    folders: Vec<(TreePath, Entry)>,
    pub inexact: Vec<Inexact>,
}

impl Repairs<'_> {
    /// Make a path what the ledger says, or what it said in the earlier entry `good`.
    ///
    /// # Errors
    /// [`Kind::Unsupported`] if a node that is alone does not keep the content; [`Kind::Unreachable`]; as [`Replaced::save`].
    pub fn repair(&mut self, path: &BucketPath, mut good: Option<Entry>) -> Result<()> {
        let name = &self.bucket.name;
        let stored = self.bucket.stored_path(path)?;
        let used = self.bucket.fs()?;
        let fs = used.stored();
        let failed = |error| Error::cannot("repair", name, path, error);
        let files = Restoring::of(&fs).map_err(failed)?;

        let (entry, mut rights, is_alike) = self.prepare(&fs, &files, path)?;
        let marks = marks::Marks::of(&self.copier.ledger, &self.bucket.id);
        if good.is_none() && !is_alike && wizefs_storage::history::is_unhashed(&entry) {
            // It was lost while it was being written.
            good = marks.last_hashed(&entry, &tree_path(&stored)?)?;
            self.inexact.extend(good.is_some().then(|| Inexact { path: path.into(), problem: EARLIER.into() }));
        }
        if let (Some(present), Some(good)) = (entry.leaf(), good.as_ref().and_then(Entry::leaf)) {
            rights.metadata = rights.metadata.with(repaired_attributes(present, good, marks.is_found(&entry)?));
        }
        let entry = good.unwrap_or(entry);
        let files = files.marked(marks.mark(&entry)?);
        let write = |source: Source<'_>| files.write(&stored, source, &rights.metadata, Replacing::Anything);
        let save = || self.replaced.save(&fs, &stored);

        let applied = match entry.leaf().map(|leaf| &leaf.content) {
            None if is_alike => write(Source::Present).map_err(failed)?,
            None => save().and_then(|()| write(Source::Folder).map_err(failed))?,
            Some(Content::Symlink { target }) => {
                save().and_then(|()| write(Source::Symlink(target)).map_err(failed))?
            }
            Some(Content::File { hashes: None, .. }) => {
                return Err(Error::new(Kind::Busy, format!("{name}/{path} is still being written")));
            }
            Some(Content::File { size, hashes: Some(Hashes { blake3, .. }), .. }) => {
                match self.other_name(&fs, &rights, (&stored, blake3)) {
                    Some(other) => save().and_then(|()| write(Source::Link(&other, *blake3)).map_err(failed))?,
                    None => {
                        let keep =
                            || save().map(|()| self.copier.versions.keep_before_repair(&self.bucket.id, &fs, &stored));
                        self.write_content(path, Wanted { size: *size, blake3: *blake3 }, keep, write)?
                    }
                }
            }
        };

        if entry.is_directory() && !is_alike {
            self.folders.push((tree_path(&stored)?, entry));
        }
        if rights.has_links() {
            self.written.insert(rights.metadata.inode, stored);
        }
        self.note(path, &rights, applied);
        tracing::info!(bucket = %name, %path, "replaced with the recorded content");
        Ok(())
    }

    /// Whether this is the folder with the first part of a long encrypted name. It comes back with its entry.
    pub fn is_part_of_long_name(&self, path: &BucketPath) -> bool {
        // The repair of the path reports the error.
        let is_decrypted = self.bucket.stored_path(path).is_ok_and(|stored| stored != *path);
        is_decrypted
            && path.split_last().is_some_and(|(_, name)| wizefs_fs::cipher::is_carrier(name.as_encoded_bytes()))
    }

    /// Give the folders that were made again their pipes, devices and times.
    pub fn finish(&mut self) -> Result<()> {
        for (folder, entry) in std::mem::take(&mut self.folders) {
            let used = self.bucket.fs()?;
            let files = Restoring::of(&used.stored())?;
            let write = |path: &TreePath, source: Source<'_>, rights: &Rights| {
                files.write(&bucket_path(path)?, source, &rights.metadata, Replacing::Nothing).map_err(Error::from)
            };

            for (special, rights) in self.rights.specials_in(&self.copier.buckets, &folder, &entry)? {
                if let Some(path) = folder.join(&special.name) {
                    write(&path, Source::Special(&special), &rights)?;
                }
            }
            write(&folder, Source::Present, &self.rights.of(&self.copier.buckets, &folder, &entry, None)?)?;
        }

        // The next repair finds the other names of a file by its new inode.
        if !self.written.is_empty() {
            self.bucket.fs()?.snapshot()?;
        }
        Ok(())
    }

    /// Make the folders above a path. Returns its entry, its rights, and whether something of its kind is there.
    fn prepare(&mut self, fs: &AnyBucket, files: &Restoring, path: &BucketPath) -> Result<(Entry, Rights, bool)> {
        let name = &self.bucket.name;
        let at = self.bucket.tree_path(path)?;
        let stored = self.bucket.stored_path(path)?;
        let Some(entry) = self.copier.ledger.entry(&self.bucket.id, &at)? else {
            return Err(Error::new(
                Kind::Unsupported,
                format!("{name}/{path} is not a file: only files can be fetched"),
            ));
        };

        let failed = |error| Error::cannot("repair", name, path, error);
        if fs.written().map_err(failed)?.contains(&stored)
            && !fs.is_unreadable(&stored)
            && fs.record().map_err(failed)?.open_writers.contains(&stored)
        {
            // Its later saves would go into the replaced file.
            let error = Error::new(Kind::Busy, format!("{name}/{path} is open for writing"));
            return Err(error.hint("stop the program that uses it, and repeat the repair"));
        }
        if let Some((folder, _)) = stored.split_last()
            && fs.inspect(&folder).map_err(failed)?.is_none()
        {
            self.make_folder(fs, files, &folder)?;
        }

        let there = fs.inspect(&stored).map_err(failed)?.map(|found| found.kind);
        let is_alike = there == Some(if entry.is_directory() { FoundKind::Directory } else { FoundKind::File });
        let present = if is_alike { Some(files.metadata(&stored).map_err(failed)?) } else { None };
        let mut rights = self.rights.of(&self.copier.buckets, &at, &entry, present.as_ref())?;
        if present.is_none() && !rights.is_listed {
            rights = self.rights.of_last_save(&self.copier.buckets, &at, &entry)?.unwrap_or(rights);
        }
        Ok((entry, rights, is_alike))
    }

    /// Let `put` store a copy that the user has brought, and give it its rights. `put` gets a mask for its mode.
    pub fn with_copy(
        &mut self,
        fs: &AnyBucket,
        path: &BucketPath,
        blake3: [u8; 32],
        put: impl FnOnce(u32) -> Result<()>,
    ) -> Result<()> {
        let files = Restoring::of(fs).map_err(|error| Error::cannot("restore", &self.bucket.name, path, error))?;
        let stored = self.bucket.stored_path(path)?;
        let (entry, rights, is_alike) = self.prepare(&fs.stored(), &files, path)?;
        // A put keeps the owner and the ACL of the file that it replaces.
        let keeps_rights = is_alike && files.metadata(&stored)?.has_accounts_of(&rights.metadata);
        if is_alike && entry.hashed().is_none_or(|(_, recorded)| recorded != blake3) {
            // The rights are those of a later, foreign content.
            return put(0o7777);
        }
        let other = self.other_name(&fs.stored(), &rights, (&stored, &blake3));
        put(if keeps_rights { 0o7777 } else { 0o700 })?;

        let source = other.as_ref().map_or(Source::Present, |other| Source::Link(other, blake3));
        let applied = files.write(&stored, source, &rights.metadata, Replacing::Anything);
        self.note(path, &rights, applied?);
        Ok(())
    }

    fn note(&mut self, path: &BucketPath, rights: &Rights, applied: Applied) {
        self.inexact
            .extend(rights.problem(applied).map(|problem| Inexact { path: path.into(), problem: problem.into() }));
    }

    /// Make a missing folder at a stored path, with those above it.
    fn make_folder(&mut self, fs: &AnyBucket, files: &Restoring, stored: &BucketPath) -> Result<()> {
        let mut folder = BucketPath::ROOT;
        for name in stored.components() {
            folder = folder.join(name).map_err(FsError::from)?;
            let at = tree_path(&folder)?;
            if fs.inspect(&folder)?.is_none()
                && let Some(entry) = self.copier.ledger.entry(&self.bucket.id, &at)?
            {
                let rights = self.rights.of(&self.copier.buckets, &at, &entry, None)?;
                let applied = files.write(&folder, Source::Folder, &rights.metadata, Replacing::Nothing);
                self.note(&self.bucket.opened_path(&folder), &rights, applied?);
                self.folders.push((at, entry));
            }
        }
        Ok(())
    }

    /// Another name of a file that has the right content. After an error, the file is written again.
    fn other_name(
        &self,
        fs: &AnyBucket,
        rights: &Rights,
        (own, blake3): (&BucketPath, &[u8; 32]),
    ) -> Option<BucketPath> {
        let (AnyBucket::Loopback(files), true) = (fs, rights.has_links()) else { return None };
        let inode = rights.metadata.inode;
        if let Some(repaired) = self.written.get(&inode) {
            return Some(repaired.clone());
        }

        let other = files.paths_of(inode, 2).ok()?.into_iter().find(|other| other != own)?;
        let is_right = files.check_content(&other, blake3).ok()?.hashes.blake3 == *blake3;
        files.known_content(&other).ok()?.filter(|_| is_right).map(|_| other)
    }

    /// The content comes from the packs, or else from another node.
    fn write_content(
        &self,
        path: &BucketPath,
        wanted: Wanted,
        mut save: impl FnMut() -> Result<()>,
        write: impl Fn(Source<'_>) -> FsResult<Applied>,
    ) -> Result<Applied> {
        let name = &self.bucket.name;
        let mut put = |content: &mut dyn Read| {
            // The old file is saved when all has arrived, so that it includes what a program has written in the meantime.
            let mut content = Conditional { content, wanted: &mut save, refused: None };
            let written = write(Source::Bytes(&mut content));
            content.refused.map_or(Ok(written), Err)
        };

        let kept = self.copier.repositories.open(&self.bucket.id, wanted.size, &wanted.blake3);
        match kept.and_then(|kept| kept.check().map(|()| kept).map_err(Error::from)) {
            Ok(kept) => put(&mut kept.reader())?.map_err(|error| Error::cannot("repair", name, path, error)),
            Err(why) if !self.copier.members.has_others() => Err(nowhere(name, path, &why)),
            Err(_) => {
                let (_, bucket) = self.copier.catalog.bucket_by_id(&self.bucket.id)?;
                let at = self.bucket.tree_path(path)?;
                let mut arriving =
                    Download { downloads: &self.copier.downloads, bucket: &bucket, path: &at, wanted }.whole()?;
                put(&mut arriving)?.map_err(|error| unless_full(error, &arriving))
            }
        }
    }
}
