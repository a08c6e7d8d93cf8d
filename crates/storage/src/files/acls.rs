//! Reads the ACL of a file, and says which permissions a copy without it may have.

use super::Files;
use wizefs_api::error::Result;
use wizefs_api::name::BucketName;
use wizefs_fs::{BucketPath, Metadata, Restoring};

/// The permissions of everybody except the owner.
pub(crate) const NOT_OWNER: u32 = 0o077;

impl Files {
    /// The metadata of an entry. `None` in a read-only archive, which has no ACLs.
    pub fn metadata(&self, name: &BucketName, path: &BucketPath) -> Result<Option<Metadata>> {
        let bucket = self.buckets.bucket(name)?;
        let fs = bucket.fs()?;
        Ok(Restoring::metadata_in(&fs, &bucket.stored_path(path)?)?)
    }

    /// The permissions that a copy of a file must not get. With an ACL, the mode has its mask in place of the group's permissions.
    pub fn umask_for_copy(&self, name: &BucketName, path: &BucketPath) -> u32 {
        match self.metadata(name, path) {
            Ok(Some(metadata)) if metadata.has_acl() => NOT_OWNER,
            Ok(_) => 0,
            // The content is sound, and a private copy is safe.
            Err(_) => NOT_OWNER,
        }
    }
}
