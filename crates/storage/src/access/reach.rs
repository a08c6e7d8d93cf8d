//! Decides whether an account can get to the top folder of a bucket without the node's ports.
//!
//! The permissions inside a bucket often admit everybody, because a closed folder above it, or a private mount, keeps others out.

use super::{Access, Action, Way};
use crate::buckets::OpenBuckets;
use crate::buckets::encryption::key_file;
use crate::catalog::backing;
use crate::catalog::disks::ask_disk;
use crate::catalog::mountpoint::may_allow_other;
use std::path::{Path, PathBuf};
use wizefs_api::name::BucketName;
use wizefs_fs::{Credentials, Metadata};

/// Whether `who` can get to a mount of the bucket, or to its adopted folder. An error, or a disk that hangs, denies access.
pub(super) fn can_reach(access: &Access, who: &Credentials, name: &BucketName) -> bool {
    let owns_data_directory = who.uid == 0 || who.uid == rustix::process::geteuid().as_raw();
    if owns_data_directory {
        return true;
    }

    let (who, mountpoint, folder) =
        (who.clone(), shared_mountpoint(&access.buckets, name), uncovered_folder(access, name));
    if mountpoint.is_none() && folder.is_none() {
        return false;
    }
    let look = move || {
        let folder = folder.and_then(|folder| folder.canonicalize().ok());
        mountpoint.iter().chain(&folder).any(|place| can_look_at(&who, place))
    };
    matches!(ask_disk(&access.catalog, name, look), Ok(Some(true)))
}

/// The place of a mount that admits other accounts.
fn shared_mountpoint(buckets: &OpenBuckets, name: &BucketName) -> Option<PathBuf> {
    let request = buckets.mount_request(name)?;
    let admits_others = request.allow_other || (request.in_place && may_allow_other());
    buckets.mount_state(name).1.filter(|_| admits_others)
}

/// An adopted folder whose own path leads to readable files.
fn uncovered_folder(access: &Access, name: &BucketName) -> Option<PathBuf> {
    let conf = access.catalog.conf(name).ok()?;
    let is_plain_folder = backing::is_possible(&conf) && key_file(access.root.path(), name).is_none();
    (is_plain_folder && !access.buckets.is_in_place(&conf)).then_some(conf.originpath)
}

/// Whether `who` may pass all folders above a path that has no symbolic links.
fn can_look_at(who: &Credentials, place: &Path) -> bool {
    let folders: Option<Vec<Metadata>> = place.ancestors().skip(1).map(|it| Metadata::of_folder(it).ok()).collect();
    folders.is_some_and(|folders| Way { folders, ..Way::default() }.allows(who, Action::Look))
}
