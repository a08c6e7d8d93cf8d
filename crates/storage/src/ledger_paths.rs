//! Paths as the ledger has them. Those of an encrypted bucket are stored paths, which only its key opens.

use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::BucketPath;
use wizefs_fs::cipher::{BucketKeys, opened_size};
use wizefs_ledger::{Content, Envelope, FileOp, Logged, Put, Transaction, TreePath};

/// The same path in the words of the ledger.
pub fn tree_path(path: &BucketPath) -> Result<TreePath> {
    TreePath::new(path.as_bytes()).map_err(|e| Error::new(Kind::BadPath, e.to_string()))
}

/// The path as its owner knows it.
pub(crate) fn opened(keys: &BucketKeys, stored: &TreePath) -> TreePath {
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
pub(crate) fn opened_transaction(keys: &BucketKeys, logged: &Logged) -> Logged {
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

pub fn bucket_path(path: &TreePath) -> Result<BucketPath> {
    wizefs_api::name::bucket_path(path.as_bytes())
}

/// The mode of a folder that is only implied by its files.
pub const FOLDER_MODE: u32 = 0o755;

pub(crate) fn stored_path(keys: Option<&BucketKeys>, path: &BucketPath) -> Result<TreePath> {
    let Some(keys) = keys else { return tree_path(path) };
    tree_path(&keys.stored_path(path).map_err(|e| Error::new(Kind::BadPath, e.to_string()))?)
}
