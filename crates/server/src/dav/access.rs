//! Gives a copy the group, the permissions and the ACLs of its original, so that nobody else can read it.

use wizefs_api::error::{Error, Result};
use wizefs_api::name::BucketName;
use wizefs_fs::{BucketPath, Metadata, Replacing, Restoring, Source};
use wizefs_node::Node;
use wizefs_storage::access::{Action, Caller};

/// The copy keeps its owner.
pub(super) fn give(
    node: &Node,
    caller: &Caller,
    name: &BucketName,
    path: &BucketPath,
    original: &Metadata,
) -> Result<()> {
    let bucket = node.buckets.bucket(name)?;
    let fs = bucket.fs()?;
    let stored = bucket.stored_path(path)?;
    let failed = |error| Error::cannot("set the permissions of", name, path, error);

    let files = Restoring::of(&fs).map_err(failed)?;
    let present = files.metadata(&stored).map_err(failed)?;
    let mut wanted = present.clone().with_access_of(original);
    wanted.uid = present.uid;

    if !present.has_rights_of(&wanted) {
        bucket.check_access(caller, &fs, path, Action::Own)?;
        files.write(&stored, Source::Present, &wanted, Replacing::Anything).map_err(failed)?;
    }
    Ok(())
}
