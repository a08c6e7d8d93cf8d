//! Finds the files of a copy that somebody has edited outside wizefs.

use super::Roles;
use wizefs_api::error::{Error, Result, listed};
use wizefs_api::name::BucketName;
use wizefs_fs::{AnyBucket, BucketPath, Found, FoundKind};
use wizefs_ledger::{Bucket, Content, Entry, TreePath};
use wizefs_storage::exclusions::Exclusions;
use wizefs_storage::ledger_paths::tree_path;

/// A file or link on the disk that the newest tree does not have at its path.
pub(crate) struct Difference {
    pub(crate) found: Found,
    pub(crate) path: TreePath,
    /// Of its content or target.
    pub(crate) blake3: [u8; 32],
}

pub(crate) fn hash_of(content: &Content) -> Option<[u8; 32]> {
    match content {
        Content::File { hashes, .. } => hashes.map(|hashes| hashes.blake3),
        Content::Symlink { target } => Some(blake3::hash(target).into()),
    }
}

pub(crate) fn has_hash(entry: &Entry, blake3: [u8; 32]) -> bool {
    entry.leaf().and_then(|leaf| hash_of(&leaf.content)) == Some(blake3)
}

/// The hash of a file or link. A file is read only if the bucket's table does not have it.
fn hash_on_disk(fs: &AnyBucket, found: &Found) -> Result<[u8; 32]> {
    if let Some(target) = &found.target {
        return Ok(blake3::hash(target).into());
    }
    if let AnyBucket::Loopback(files) = fs
        && let Some(known) = files.known_content(&found.path)?
    {
        return Ok(known.blake3);
    }
    Ok(fs.check_content(&found.path, &[0; 32])?.hashes.blake3)
}

impl Roles {
    /// The files in a copy that differ from the chain although it has updated them.
    pub(super) fn edits_in_copy(&self, name: &BucketName, bucket: &Bucket) -> Result<Vec<BucketPath>> {
        let fs = self.buckets.stored_bucket(name)?.fs()?.stored();
        let mut edits: Vec<BucketPath> = Vec::new();
        for Difference { found, .. } in self.differences_on_disk(name, bucket, &fs)? {
            if !self.downloads.is_awaited(&bucket.id, &found.path)? {
                edits.push(found.path);
            }
        }
        Ok(edits)
    }

    pub(crate) fn differences_on_disk(
        &self,
        name: &BucketName,
        bucket: &Bucket,
        fs: &AnyBucket,
    ) -> Result<Vec<Difference>> {
        // The copy in an adopted folder replaces nothing that it cannot read. In the root, an error may pass, and is retried.
        let may_skip = self.catalog.conf(name)?.adopted && matches!(fs, AnyBucket::Loopback(_));
        let mut skipped: Vec<String> = Vec::new();
        let mut skip = |path: &BucketPath, error: wizefs_api::error::Error| {
            let message = format!("cannot read {name}/{path}: {error}");
            skipped.push(message.clone());
            if may_skip { Ok(()) } else { Err(wizefs_api::error::Error { message, ..error }) }
        };

        let mut differences: Vec<Difference> = Vec::new();
        let mut left: Vec<Found> = fs.list(&BucketPath::default())?;
        let exclusions = Exclusions::of(&self.buckets, &bucket.id)?;
        while let Some(found) = left.pop() {
            if exclusions.covers(found.path.as_bytes(), found.kind == FoundKind::Directory) {
                continue;
            }
            if found.kind == FoundKind::Directory {
                match fs.list(&found.path) {
                    Ok(below) => left.extend(below),
                    Err(error) => skip(&found.path, Error::from(error))?,
                }
            } else if found.kind == FoundKind::File || found.target.is_some() {
                let path = tree_path(&found.path)?;
                let newest = self.ledger.entry(&bucket.id, &path)?.filter(|_| !bucket.record.closed);
                match hash_on_disk(fs, &found) {
                    Ok(blake3) if newest.is_some_and(|entry| has_hash(&entry, blake3)) => {}
                    Ok(blake3) => differences.push(Difference { found, path, blake3 }),
                    Err(error) => skip(&found.path, error)?,
                }
            }
        }

        if !skipped.is_empty() {
            tracing::warn!("left as it is: {}", listed(&skipped));
        }
        Ok(differences)
    }
}
