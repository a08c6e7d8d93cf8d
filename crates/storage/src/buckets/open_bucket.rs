//! A bucket in use, and its paths and sizes as the ledger has them.

use super::{OpenBuckets, mounted};
use crate::ledger_paths::tree_path;
use parking_lot::{Mutex, RwLock, RwLockReadGuard};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_fs::cipher::{BucketKeys, RECORD_BYTES, TEXT_BYTES, opened_size};
use wizefs_fs::{AnyBucket, BucketPath, Hashes};
use wizefs_ledger::{BucketId, Entry, EntryNode, Leaf, TreePath};

/// A bucket in use.
pub struct OpenBucket {
    /// Its name.
    pub name: BucketName,
    /// Its id on the ledger.
    pub id: BucketId,
    /// The file system. Replaced when a mount asks for other promises, hence the lock.
    pub fs: RwLock<AnyBucket>,
    /// Of an encrypted bucket: what finds its paths in the ledger.
    pub(crate) keys: Option<Arc<BucketKeys>>,
    /// Its files are encrypted, and this node has no key: it keeps a copy for another node.
    pub(crate) is_locked: bool,
    /// Whether the backing existed before the bucket.
    pub adopted: bool,
    /// How many checks of the mounts have passed since it was last used.
    pub(super) unused: AtomicU32,
    /// The bucket is closed. Callers that found it before may still hold it.
    pub(super) closed: AtomicBool,
    /// A mount has ended, and the bucket still has to be recorded and closed.
    pub(crate) has_ended_mount: AtomicBool,
    pub(crate) options: Mutex<super::Promises>,
    pub(crate) mount: Mutex<Option<mounted::Mounted>>,
    /// Held while changes made through a mount are recorded. This takes long for large files, because they are hashed.
    pub(crate) recording: Mutex<()>,
    /// How many changes were found when it was opened, until a mount reports them.
    pub(crate) recovered: Mutex<u64>,
}

impl OpenBucket {
    /// The file system. It is neither closed nor replaced while the guard is held.
    ///
    /// # Errors
    /// [`Kind::Busy`] when the bucket was closed since it was found.
    pub fn fs(&self) -> Result<RwLockReadGuard<'_, AnyBucket>> {
        self.is_used();
        let fs = self.fs.read();
        if self.closed.load(Ordering::Acquire) {
            let error = Error::new(Kind::Busy, format!("{} was just closed", self.name));
            return Err(error.hint("try again"));
        }
        Ok(fs)
    }

    /// The keys, if the bucket is encrypted and unlocked.
    pub fn keys(&self) -> Option<&BucketKeys> {
        self.keys.as_deref()
    }

    /// Whether somebody waits to close or reopen the bucket. Long work should then release its guard.
    pub fn is_awaited(&self) -> bool {
        self.fs.try_read().is_none()
    }

    /// Like [`OpenBucket::fs`], but returns `None` instead of waiting.
    pub fn fs_at_once(&self) -> Option<RwLockReadGuard<'_, AnyBucket>> {
        self.fs.try_read().filter(|_| !self.closed.load(Ordering::Acquire))
    }
}

/// SHA-256 of a stored file's content in hex; empty for an encrypted one, of which it is known to nobody.
pub(crate) fn sha256_of(bucket: &OpenBucket, hashes: &Hashes) -> String {
    if bucket.keys.is_some() { String::new() } else { api::hex(&hashes.sha256) }
}

impl OpenBucket {
    /// Where the ledger has `path`.
    ///
    /// # Errors
    /// [`Kind::BadPath`].
    pub fn tree_path(&self, path: &BucketPath) -> Result<TreePath> {
        tree_path(&self.stored_path(path)?)
    }

    /// Where the disk has `path`.
    ///
    /// # Errors
    /// [`Kind::BadPath`].
    pub fn stored_path(&self, path: &BucketPath) -> Result<BucketPath> {
        let stored = self.keys.as_ref().map_or_else(|| Ok(path.clone()), |keys| keys.stored_path(path));
        stored.map_err(|e| Error::new(Kind::BadPath, e.to_string()))
    }

    /// Whether the second hash of its files can be computed. For encrypted ones, that needs the key.
    pub fn has_second_hashes(&self) -> bool {
        !self.is_locked
    }

    /// The path that the ledger has as `stored`.
    pub fn opened_path(&self, stored: &BucketPath) -> BucketPath {
        self.keys.as_ref().map_or_else(|| stored.clone(), |keys| keys.opened_path(stored))
    }

    /// The parts of the content that are in these parts of the stored file, first and last byte inclusive. The ledger has the file
    /// with the size `recorded`.
    pub fn content_ranges(&self, stored: Vec<(u64, u64)>, recorded: u64) -> Vec<(u64, u64)> {
        let (record, text) = (RECORD_BYTES as u64, TEXT_BYTES as u64);
        let size = self.content_size(recorded);
        let opened = |(first, last): (u64, u64)| {
            let start = first / record * text;
            (start < size).then(|| (start, size.min((last / record + 1) * text) - 1))
        };
        if self.keys.is_none() { stored } else { stored.into_iter().filter_map(opened).collect() }
    }

    /// The size of the content of a file that the ledger has with this one.
    pub fn content_size(&self, recorded: u64) -> u64 {
        self.keys.as_ref().and_then(|_| opened_size(recorded)).unwrap_or(recorded)
    }
}

impl OpenBuckets {
    /// What the ledger has in the directory at `path`, by name.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub(crate) fn recorded_in(&self, bucket: &OpenBucket, path: &BucketPath) -> Result<Vec<(Vec<u8>, Entry)>> {
        let at = bucket.tree_path(path)?;
        let recorded = self.ledger.list(&bucket.id, &at)?.unwrap_or_default();
        let Some(keys) = &bucket.keys else { return Ok(recorded) };
        let mut opened = Vec::with_capacity(recorded.len());
        for (name, entry) in recorded {
            if let Ok(name) = keys.open_name(&name) {
                opened.push((name, entry));
                continue;
            }
            // The first part of a long name is a directory.
            let (EntryNode::Directory { .. }, Some(below)) = (&entry.node, at.join(&name)) else { continue };
            for (rest, entry) in self.ledger.list(&bucket.id, &below)?.unwrap_or_default() {
                opened.extend(keys.open_long_name(&name, &rest).ok().map(|name| (name, entry)));
            }
        }
        opened.sort_by(|a, b| a.0.cmp(&b.0));
        Ok(opened)
    }

    /// What the ledger has at a path, if it is a file or symbolic link.
    pub fn leaf(&self, bucket: &OpenBucket, path: &BucketPath) -> Result<Option<(Entry, Leaf)>> {
        let entry = self.ledger.entry(&bucket.id, &bucket.tree_path(path)?)?;
        Ok(entry.and_then(|entry| match entry.node.clone() {
            EntryNode::Leaf(leaf) => Some((entry, leaf)),
            EntryNode::Directory { .. } => None,
        }))
    }
}
