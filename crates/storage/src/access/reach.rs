//! Decides whether an account can get to the top folder of a bucket without the node's ports.
//!
//! The permissions inside a bucket often admit everybody, because a closed folder above it, or a private mount, keeps others out.

use super::{Action, Way};
use crate::name::BucketName;
use crate::node::health::ask_disk;
use crate::node::mounts::in_place;
use crate::node::mounts::mountpoint::may_allow_other;
use crate::node::{Node, key_file};
use std::path::{Path, PathBuf};
use wizefs_fs::{Credentials, Metadata};

/// Whether `who` can get to a mount of the bucket, or to its adopted folder. An error, or a disk that hangs, denies access.
pub(super) fn can_reach(node: &Node, who: &Credentials, name: &BucketName) -> bool {
    let owns_data_directory = who.uid == 0 || who.uid == rustix::process::geteuid().as_raw();
    if owns_data_directory {
        return true;
    }

    let (who, mountpoint, folder) = (who.clone(), shared_mountpoint(node, name), uncovered_folder(node, name));
    if mountpoint.is_none() && folder.is_none() {
        return false;
    }
    let look = move || {
        let folder = folder.and_then(|folder| folder.canonicalize().ok());
        mountpoint.iter().chain(&folder).any(|place| can_look_at(&who, place))
    };
    matches!(ask_disk(node, name, look), Ok(Some(true)))
}

/// The place of a mount that admits other accounts.
fn shared_mountpoint(node: &Node, name: &BucketName) -> Option<PathBuf> {
    let request = node.mount_request(name)?;
    let admits_others = request.allow_other || (request.in_place && may_allow_other());
    node.mount_state(name).1.filter(|_| admits_others)
}

/// An adopted folder whose own path leads to readable files.
fn uncovered_folder(node: &Node, name: &BucketName) -> Option<PathBuf> {
    let conf = node.conf(name).ok()?;
    let is_plain_folder = in_place::is_possible(&conf) && key_file(node.root.path(), name).is_none();
    (is_plain_folder && !node.is_in_place(&conf)).then_some(conf.originpath)
}

/// Whether `who` may pass all folders above a path that has no symbolic links.
fn can_look_at(who: &Credentials, place: &Path) -> bool {
    let folders: Option<Vec<Metadata>> = place.ancestors().skip(1).map(|it| Metadata::of_folder(it).ok()).collect();
    folders.is_some_and(|folders| Way { folders, ..Way::default() }.allows(who, Action::Look))
}
