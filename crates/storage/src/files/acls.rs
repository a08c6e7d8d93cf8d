//! Reads the ACL of a file, and says which permissions a copy without it may have.

use crate::error::Result;
use crate::name::BucketName;
use crate::node::Node;
use crate::node::past::{PastFound, PastTree};
use crate::node::snapshots::RightsAt;
use wizefs_fs::{BucketPath, Metadata, Restoring};

/// The permissions of everybody except the owner.
const NOT_OWNER: u32 = 0o077;

impl Node {
    /// The metadata of an entry. `None` in a read-only archive, which has no ACLs.
    pub(crate) fn metadata(&self, name: &BucketName, path: &BucketPath) -> Result<Option<Metadata>> {
        let bucket = self.bucket(name)?;
        let fs = bucket.fs()?;
        Ok(Restoring::metadata_in(&fs, &bucket.stored_path(path)?)?)
    }

    /// The permissions that a copy of a file must not get. With an ACL, the mode has its mask in place of the group's permissions.
    pub(crate) fn umask_for_copy(&self, name: &BucketName, path: &BucketPath) -> u32 {
        match self.metadata(name, path) {
            Ok(Some(metadata)) if metadata.has_acl() => NOT_OWNER,
            Ok(_) => 0,
            // The content is sound, and a private copy is safe.
            Err(_) => NOT_OWNER,
        }
    }

    /// As [`Node::umask_for_copy`], for a version.
    pub(crate) fn umask_for_version(&self, tree: &PastTree, found: &PastFound) -> u32 {
        let rights = RightsAt::new(self, &tree.past, found.end);
        match rights.and_then(|rights| rights.of(self, &found.stored_path, &found.entry, None)) {
            Ok(rights) if !rights.metadata.has_acl() => NOT_OWNER & !rights.metadata.mode,
            // That is also safe if the snapshot cannot be read.
            _ => NOT_OWNER,
        }
    }
}
