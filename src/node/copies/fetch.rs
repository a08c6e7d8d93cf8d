//! Makes paths of a copy what the chain says: folders, links and attributes from the chain, contents from the nodes that have them.

use super::Copies;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::cluster::Cluster;
use crate::node::copies::sink::{ToDo, following};
use crate::node::errors;
use crate::peer::{Arriving, Holder, Wanted};
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::{Read, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use wizefs_fs::{Attributes, BucketPath, Found, FoundKind, FsError, LoopbackBucket};
use wizefs_ledger::{Bucket, Content, EntryNode, Hash, Leaf, TreePath};

/// Files that are fetched at once.
const AT_ONCE: usize = 4;
/// Size from which the beginning of a file is kept when its transfer breaks off.
const LARGE_BYTES: u64 = 16 << 20;
/// Size of the parts of a file that are compared with the chain.
const GROUP_BYTES: u64 = 16 << 10;
/// Permission bits of a folder of which the chain says nothing else.
pub(super) const FOLDER_MODE: u32 = 0o755;

/// A file that is to be fetched.
struct Missing<'a> {
    path: &'a TreePath,
    at: BucketPath,
    leaf: Leaf,
    wanted: Wanted,
}

/// What a look at a path led to.
enum Looked<'a> {
    Done,
    Missing(Box<Missing<'a>>),
}

impl<'n> Copies<'n> {
    /// Bring these paths up to date with the chain. Returns those that are, and logs the others.
    pub(super) fn make_true(
        &self,
        copy: &Arc<LoopbackBucket>,
        bucket: &Bucket,
        paths: &[(TreePath, ToDo)],
    ) -> BTreeSet<TreePath> {
        let (mut done, mut missing) = (BTreeSet::new(), Vec::new());
        for (path, what) in paths {
            match self.make_path(copy, bucket, path, *what) {
                Ok(Looked::Done) => drop(done.insert(path.clone())),
                Ok(Looked::Missing(file)) => missing.push(file),
                Err(error) => tracing::warn!(bucket = %bucket.record.name, %path, %error, "not copied"),
            }
        }
        let (missing, done) = (Mutex::new(missing.into_iter()), Mutex::new(done));
        let fetch = || {
            loop {
                let next = missing.lock().next();
                let Some(file) = next.filter(|_| !self.node.is_stopping()) else { return };
                match self.fetch(copy, bucket, &file) {
                    Ok(()) => drop(done.lock().insert(file.path.clone())),
                    Err(error) => {
                        tracing::debug!(bucket = %bucket.record.name, path = %file.path, %error, "not fetched")
                    }
                }
            }
        };
        std::thread::scope(|scope| {
            for _ in 1..AT_ONCE.min(missing.lock().len()) {
                scope.spawn(|| following(fetch));
            }
            fetch();
        });
        done.into_inner()
    }

    fn make_path<'a>(
        &self,
        copy: &LoopbackBucket,
        bucket: &Bucket,
        path: &'a TreePath,
        what: ToDo,
    ) -> Result<Looked<'a>> {
        let at = BucketPath::new(path.as_bytes()).map_err(|e| Error::new(Kind::BadPath, e.to_string()))?;
        let found = copy.inspect(&at).map_err(errors::fs)?;
        if path.is_root() {
            return set_mode(copy, &at, found, bucket.record.mode).map(|()| Looked::Done);
        }
        let entry = self.node.ledger.entry(&bucket.id, path).map_err(errors::ledger)?;
        let Some(entry) = entry else {
            return found.map_or(Ok(()), |found| remove(copy, &found)).map(|()| Looked::Done);
        };
        self.make_way(copy, &at)?;
        let leaf = match entry.node {
            EntryNode::Directory { mode, .. } => {
                if found.as_ref().is_none_or(|found| found.kind != FoundKind::Directory) {
                    found.map_or(Ok(()), |found| remove(copy, &found))?;
                    copy.make_dir(&at, mode.unwrap_or(FOLDER_MODE)).map_err(errors::fs)?;
                }
                let found = copy.inspect(&at).map_err(errors::fs)?;
                return set_mode(copy, &at, found, mode).map(|()| Looked::Done);
            }
            EntryNode::Leaf(leaf) => leaf,
        };
        match &leaf.content {
            // Still being written at home: a later change has its content.
            Content::File { hashes: None, .. } => Ok(Looked::Done),
            Content::Symlink { target } => {
                if found.as_ref().and_then(|found| found.target.as_ref()) != Some(target) {
                    found.map_or(Ok(()), |found| remove(copy, &found))?;
                    copy.make_symlink(&at, target).map_err(errors::fs)?;
                }
                Ok(Looked::Done)
            }
            Content::File { size, hashes: Some(hashes) } => {
                let wanted = Wanted { size: *size, blake3: hashes.blake3 };
                if is_here(copy, &at, found.as_ref(), &wanted, what)? {
                    copy.set_attributes(&at, attributes(&leaf)).map_err(errors::fs)?;
                    return Ok(Looked::Done);
                }
                if let Some(found) = found.filter(|found| found.kind == FoundKind::Directory) {
                    remove(copy, &found)?;
                }
                Ok(Looked::Missing(Box::new(Missing { path, at, leaf, wanted })))
            }
        }
    }

    /// Sees to it that all above a path are folders.
    pub(super) fn make_way(&self, copy: &LoopbackBucket, path: &BucketPath) -> Result<()> {
        let Some((above, _)) = path.split_last().filter(|(above, _)| !above.is_root()) else { return Ok(()) };
        let found = copy.inspect(&above).map_err(errors::fs)?;
        if found.as_ref().is_some_and(|found| found.kind == FoundKind::Directory) {
            return Ok(());
        }
        self.make_way(copy, &above)?;
        found.map_or(Ok(()), |found| remove(copy, &found))?;
        copy.make_dir(&above, FOLDER_MODE).map_err(errors::fs)
    }

    /// Fetches a file, and puts it in its place when all of it is as the chain says.
    fn fetch(&self, copy: &LoopbackBucket, bucket: &Bucket, file: &Missing<'_>) -> Result<()> {
        let mode = Some(file.leaf.mode);
        let stored = if file.wanted.size < LARGE_BYTES {
            let mut arriving = self.arriving(bucket, file.path, file.wanted, 0)?;
            copy.put(&file.at, mode, &mut arriving).map_err(|error| unless_full(error, &arriving))
        } else {
            let kept = self.receive_aside(bucket, file)?;
            let mut content = Kept::open(&kept, file.wanted.blake3).map_err(|e| errors::fs(e.into()))?;
            let stored = copy.put(&file.at, mode, &mut content).map_err(errors::fs);
            if stored.is_ok() || content.is_wrong {
                std::fs::remove_file(&kept).map_err(|e| errors::fs(e.into()))?;
            }
            stored
        };
        stored?;
        copy.set_attributes(&file.at, attributes(&file.leaf)).map_err(errors::fs)
    }

    /// Receives a large file beside the bucket, where its beginning survives a break and a restart of the node.
    fn receive_aside(&self, bucket: &Bucket, file: &Missing<'_>) -> Result<PathBuf> {
        let folder = self.arriving_folder(&BucketName::new(bucket.record.name.as_str())?);
        let name = Hash::of(&[&file.wanted.blake3, file.path.as_bytes()]).to_string();
        let path = folder.join(name);
        let open = || {
            std::fs::create_dir_all(&folder)?;
            let kept = File::options().create(true).append(true).open(&path)?;
            // Only whole groups were compared with the chain before they were written.
            let from = kept.metadata()?.len().min(file.wanted.size) / GROUP_BYTES * GROUP_BYTES;
            kept.set_len(from).map(|()| (kept, from))
        };
        let failed = |e: std::io::Error| errors::fs(e.into());
        let (mut kept, from) = open().map_err(failed)?;
        if from > 0 {
            tracing::info!(bucket = %bucket.record.name, path = %file.path, from, "continuing to fetch it");
        }
        let mut arriving = self.arriving(bucket, file.path, file.wanted, from)?;
        while let Some(piece) = arriving.next_piece().map_err(|_| arriving.why())? {
            if self.node.is_stopping() {
                return Err(Error::new(Kind::Stopping, "the node is stopping"));
            }
            kept.write_all(&piece).map_err(failed)?;
        }
        Ok(path)
    }

    /// Gets the folder for large files of a copy that have not arrived completely.
    pub(super) fn arriving_folder(&self, name: &BucketName) -> PathBuf {
        self.node.registry.lock().state_dir(name).join("arriving")
    }

    /// Requests the content of a file from the other nodes.
    pub(super) fn arriving(&self, bucket: &Bucket, path: &TreePath, wanted: Wanted, from: u64) -> Result<Arriving<'n>> {
        let (links, runtime) = (Cluster::of(self.node).links(), Cluster::of(self.node).runtime()?);
        let mut others = Cluster::of(self.node).others();
        if self.is_copy(&bucket.id)? {
            // A machine that is gone would cost seconds for each file, and a copy tries again anyway.
            others.retain(|node| links.heard(node.number).0);
        }
        // First the nodes that are reachable and sent what they were asked for, and of these the bucket's home.
        others.sort_by_key(|node| {
            let is_bad = !links.heard(node.number).0 || links.is_doubted(node.number);
            (is_bad, node.wallet != bucket.record.owner, node.number)
        });
        let holders = others.into_iter().map(|node| Holder { number: node.number, name: node.name.to_string() });
        Ok(Arriving::new(links, runtime, (&bucket.id, path), (wanted, from), holders.collect()))
    }
}

/// A large file that has arrived completely. After a power failure, its beginning may be damaged.
struct Kept {
    file: File,
    hasher: blake3::Hasher,
    expected: [u8; 32],
    is_wrong: bool,
}

impl Kept {
    fn open(path: &Path, expected: [u8; 32]) -> std::io::Result<Kept> {
        Ok(Kept { file: File::open(path)?, hasher: blake3::Hasher::new(), expected, is_wrong: false })
    }
}

impl Read for Kept {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        let count = self.file.read(buffer)?;
        self.hasher.update(&buffer[..count]);
        self.is_wrong = count == 0 && !buffer.is_empty() && self.hasher.finalize() != self.expected;
        if self.is_wrong { Err(std::io::Error::other("the kept beginning of the file was damaged")) } else { Ok(count) }
    }
}

/// Explains why a file was not stored: the disk is full, or the other nodes did not send it.
pub(super) fn unless_full(error: FsError, arriving: &Arriving<'_>) -> Error {
    let error = errors::fs(error);
    if error.kind == Kind::NoSpace { error } else { arriving.why() }
}

pub(super) fn attributes(leaf: &Leaf) -> Attributes {
    Attributes { mode: leaf.mode, uid: leaf.uid, gid: leaf.gid, mtime_ns: leaf.mtime_ns }
}

/// Whether the wanted content is at a path.
fn is_here(
    copy: &LoopbackBucket,
    path: &BucketPath,
    found: Option<&Found>,
    wanted: &Wanted,
    what: ToDo,
) -> Result<bool> {
    if found.is_none_or(|found| found.kind != FoundKind::File || found.size != wanted.size) {
        return Ok(false);
    }
    let known = match what {
        ToDo::Look => copy.known_content(path).map_err(errors::fs)?,
        ToDo::Read => None,
    };
    // Reading a file takes less time than fetching it again.
    let known = match known {
        None => Some(copy.check_content(path, &wanted.blake3).map_err(errors::fs)?.hashes),
        known => known,
    };
    Ok(known.is_some_and(|hashes| hashes.blake3 == wanted.blake3))
}

/// Gives a folder the permission bits that the chain has, when it has some.
fn set_mode(copy: &LoopbackBucket, path: &BucketPath, found: Option<Found>, mode: Option<u32>) -> Result<()> {
    match (found, mode) {
        (Some(found), Some(mode)) if found.mode != mode => copy.set_mode(path, mode).map_err(errors::fs),
        _ => Ok(()),
    }
}

/// Removes what is at a path, with all below it.
fn remove(copy: &LoopbackBucket, found: &Found) -> Result<()> {
    if found.kind != FoundKind::Directory {
        return copy.remove(&found.path).map(drop).map_err(errors::fs);
    }
    for below in copy.list(&found.path).map_err(errors::fs)? {
        remove(copy, &below)?;
    }
    copy.remove_dir(&found.path).map_err(errors::fs)
}
