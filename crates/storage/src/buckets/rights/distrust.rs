//! Under stake, no machine gives a file the owner, the set-id bits or the privileged attributes that another one has stated.

use crate::buckets::OpenBuckets;
use crate::buckets::open_bucket::OpenBucket;
use rustix::process::{getegid, geteuid};
use wizefs_fs::{AnyBucket, Attributes, Found, Metadata, Restoring};
use wizefs_ledger::{BucketId, Entry};

/// The permission bits without set-user-id and set-group-id.
const HARMLESS_BITS: u32 = 0o1777;
/// The most memory that the extended attributes of one path may need, in bytes.
const MOST_XATTR_BYTES: usize = 128 << 10;
/// What one of them needs beside its name and its value.
const BYTES_PER_XATTR: usize = 64;

pub fn without_set_id(mode: u32) -> u32 {
    mode & HARMLESS_BITS
}

/// The user and the group as which this node runs.
pub fn own_user() -> (u32, u32) {
    (geteuid().as_raw(), getegid().as_raw())
}

/// Drop the extended attributes that a copy does not take. Returns false if that includes those of `user.`, because they are too large.
pub fn keep_user_xattrs(sent: &mut Metadata) -> bool {
    sent.xattrs.retain(|name, _| name.starts_with(b"user."));
    let bytes: usize = sent.xattrs.iter().map(|(name, value)| BYTES_PER_XATTR + name.len() + value.len()).sum();
    if bytes > MOST_XATTR_BYTES {
        sent.xattrs.clear();
    }
    bytes <= MOST_XATTR_BYTES
}

/// Let a path keep the owner and the privileged attributes that it has here.
pub fn keep_rights(wanted: &mut Metadata, present: Option<Metadata>) {
    (wanted.uid, wanted.gid) = present.as_ref().map_or_else(own_user, |present| (present.uid, present.gid));
    wanted.mode = without_set_id(wanted.mode);
    wanted.xattrs.retain(|name, _| name.starts_with(b"user."));
    let xattrs = present.into_iter().flat_map(|present| present.xattrs);
    wanted.xattrs.extend(xattrs.filter(|(name, _)| !name.starts_with(b"user.")));
}

impl OpenBuckets {
    /// Whether the owner and the set-id bits of an entry may be given to a file. Under stake, this machine must have stated them.
    fn trusts(&self, entry: &Entry) -> bool {
        let ledger = &self.ledger;
        let author = || {
            let transaction = ledger.transaction(&entry.content_txid()).ok()??.transaction?;
            ledger.first_key(transaction.author()?).ok()
        };
        !ledger.has_strangers() || author() == Some(*self.ledger.own().public())
    }

    /// Whether an entry is a file or link that `OpenBuckets::trusts`.
    pub fn has_stated_leaf(&self, entry: &Entry) -> bool {
        !entry.is_directory() && self.trusts(entry)
    }

    /// The permission bits that something gets for which an entry has `mode`.
    pub fn mode_to_give(&self, entry: &Entry, mode: u32) -> u32 {
        if self.trusts(entry) { mode } else { without_set_id(mode) }
    }

    /// The attributes that the file of an entry gets when it is repaired or restored. `None` for a folder.
    pub fn attributes_to_give(&self, entry: &Entry) -> Option<Attributes> {
        let leaf = entry.leaf()?;
        let (mode, (uid, gid)) = match self.trusts(entry) {
            true => (leaf.mode, (leaf.uid, leaf.gid)),
            false => (without_set_id(leaf.mode), own_user()),
        };
        Some(Attributes { mode, uid, gid, mtime_ns: leaf.mtime_ns })
    }

    /// Whether what was found in `fs` has the mode of its entry, or stands in for something that has.
    pub fn has_mode_on_disk(&self, (bucket, fs): (&OpenBucket, &AnyBucket), found: &Found, entry: &Entry) -> bool {
        // What cannot be read differs.
        let stated = || {
            let is_opened = matches!(fs, AnyBucket::Sealed(_));
            let path = if is_opened { bucket.stored_path(&found.path).ok()? } else { found.path.clone() };
            Restoring::stated_mode_in(&fs.stored(), &path).ok()?
        };
        self.has_mode(&bucket.id, entry, found.mode)
            || stated().is_some_and(|mode| self.has_mode(&bucket.id, entry, mode))
    }

    /// Whether the permission bits `found` agree with those of an entry. Set-id bits may be missing where a copy has not taken them.
    pub fn has_mode(&self, bucket: &BucketId, entry: &Entry, found: u32) -> bool {
        let Some(recorded) = entry.mode().filter(|recorded| *recorded != found) else { return true };
        // The entry of a folder does not say who has stated its bits.
        let was_copied =
            || entry.is_directory() || !self.trusts(entry) || self.catalog.is_copy(bucket).unwrap_or(false);
        found == without_set_id(recorded) && self.ledger.has_strangers() && was_copied()
    }
}
