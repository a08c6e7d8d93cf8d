//! Paths as the ledger has them. Those of an encrypted bucket are stored paths, which only its key opens.

use crate::api;
use crate::error::{Error, Kind, Result};
use crate::node::{Node, OpenBucket};
use wizefs_fs::cipher::{BucketKeys, RECORD_BYTES, TEXT_BYTES, opened_size};
use wizefs_fs::{BucketPath, Hashes};
use wizefs_ledger::{Content, Entry, EntryNode, Envelope, FileOp, Leaf, Logged, Put, Transaction, TreePath};

/// The same path in the words of the ledger.
pub(crate) fn tree_path(path: &BucketPath) -> Result<TreePath> {
    TreePath::new(path.as_bytes()).map_err(|e| Error::new(Kind::BadPath, e.to_string()))
}

/// The path as its owner knows it.
pub(in crate::node) fn opened(keys: &BucketKeys, stored: &TreePath) -> TreePath {
    let opened = BucketPath::new(stored.as_bytes()).map(|stored| keys.opened_path(&stored));
    opened.ok().and_then(|path| TreePath::new(path.as_bytes()).ok()).unwrap_or_else(|| stored.clone())
}

/// Size and target as the owner knows them. The hashes stay those of the stored file.
pub(super) fn opened_content(keys: &BucketKeys, content: &Content) -> Content {
    match content {
        Content::File { size, hashes, is_sealed } => {
            Content::File { size: opened_size(*size).unwrap_or(*size), hashes: *hashes, is_sealed: *is_sealed }
        }
        Content::Symlink { target } => {
            Content::Symlink { target: keys.opened_target(target).unwrap_or_else(|| target.clone()) }
        }
    }
}

/// A transaction about an encrypted bucket as its owner reads it.
pub(in crate::node) fn opened_transaction(keys: &BucketKeys, logged: &Logged) -> Logged {
    let path = |path: &TreePath| opened(keys, path);
    let put = |put: &Put| Put { path: path(&put.path), content: opened_content(keys, &put.content), ..put.clone() };
    let mut logged = logged.clone();
    let transaction = logged.transaction.as_mut();
    let Some(Transaction { envelope: Envelope::Authored(authored), .. }) = transaction else { return logged };
    if let wizefs_ledger::Body::Token(wizefs_ledger::TokenOp::MintOpened { mint, .. }) = &mut authored.body {
        mint.path = path(&mint.path);
    }
    if let wizefs_ledger::Body::File(file) = &mut authored.body {
        file.op = match &file.op {
            FileOp::Put(new) => FileOp::Put(put(new)),
            FileOp::Accept(new) => FileOp::Accept(put(new)),
            FileOp::Remove { path: at } => FileOp::Remove { path: path(at) },
            FileOp::Rename { from, to } => FileOp::Rename { from: path(from), to: path(to) },
            FileOp::Exchange { a, b } => FileOp::Exchange { a: path(a), b: path(b) },
            FileOp::Mkdir { path: at, mode } => FileOp::Mkdir { path: path(at), mode: *mode },
            FileOp::Rmdir { path: at } => FileOp::Rmdir { path: path(at) },
        };
    }
    logged
}

/// SHA-256 of a stored file's content in hex; empty for an encrypted one, of which it is known to nobody.
pub(super) fn sha256_of(bucket: &OpenBucket, hashes: &Hashes) -> String {
    if bucket.keys.is_some() { String::new() } else { api::hex(&hashes.sha256) }
}

impl OpenBucket {
    /// Where the ledger has `path`.
    ///
    /// # Errors
    /// [`Kind::BadPath`].
    pub(crate) fn tree_path(&self, path: &BucketPath) -> Result<TreePath> {
        tree_path(&self.stored_path(path)?)
    }

    /// Where the disk has `path`.
    ///
    /// # Errors
    /// [`Kind::BadPath`].
    pub(crate) fn stored_path(&self, path: &BucketPath) -> Result<BucketPath> {
        let stored = self.keys.as_ref().map_or_else(|| Ok(path.clone()), |keys| keys.stored_path(path));
        stored.map_err(|e| Error::new(Kind::BadPath, e.to_string()))
    }

    /// Whether the second hash of its files can be computed. For encrypted ones, that needs the key.
    pub(crate) fn has_second_hashes(&self) -> bool {
        !self.is_locked
    }

    /// The path that the ledger has as `stored`.
    pub(crate) fn opened_path(&self, stored: &BucketPath) -> BucketPath {
        self.keys.as_ref().map_or_else(|| stored.clone(), |keys| keys.opened_path(stored))
    }

    /// The parts of the content that are in these parts of the stored file, first and last byte inclusive. The ledger has the file
    /// with the size `recorded`.
    pub(crate) fn content_ranges(&self, stored: Vec<(u64, u64)>, recorded: u64) -> Vec<(u64, u64)> {
        let (record, text) = (RECORD_BYTES as u64, TEXT_BYTES as u64);
        let size = self.content_size(recorded);
        let opened = |(first, last): (u64, u64)| {
            let start = first / record * text;
            (start < size).then(|| (start, size.min((last / record + 1) * text) - 1))
        };
        if self.keys.is_none() { stored } else { stored.into_iter().filter_map(opened).collect() }
    }

    /// The size of the content of a file that the ledger has with this one.
    pub(crate) fn content_size(&self, recorded: u64) -> u64 {
        self.keys.as_ref().and_then(|_| opened_size(recorded)).unwrap_or(recorded)
    }
}

impl Node {
    /// What the ledger has in the directory at `path`, by name.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub(super) fn recorded_in(&self, bucket: &OpenBucket, path: &BucketPath) -> Result<Vec<(Vec<u8>, Entry)>> {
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
    pub(super) fn leaf(&self, bucket: &OpenBucket, path: &BucketPath) -> Result<Option<(Entry, Leaf)>> {
        let entry = self.ledger.entry(&bucket.id, &bucket.tree_path(path)?)?;
        Ok(entry.and_then(|entry| match entry.node.clone() {
            EntryNode::Leaf(leaf) => Some((entry, leaf)),
            EntryNode::Directory { .. } => None,
        }))
    }
}
