//! What a rescued bucket depends on outside its own files: parent folders, a disk, a mountpoint, and the targets of links.

use std::ops::ControlFlow;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;
use wizefs_api::MountRequest;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::warning::{self, Warning};
use wizefs_datadir::registry::BucketConf;
use wizefs_datadir::root::Root;
use wizefs_ledger::{Content, Ledger};
use wizefs_replication::copier::Copier;
use wizefs_storage::buckets::rights::blocked_by;
use wizefs_storage::catalog::conf::bucket_id;
use wizefs_stores::format::SmallFile;
use wizefs_stores::small_files::{self, SmallFiles};

/// Remove permissions from a path. Returns whether it had any of them.
fn revoke(path: &Path, permissions: u32) -> Result<bool> {
    let failed = |e| Error::io(Kind::Failed, format!("cannot change the permissions of {}", path.display()), &e);
    let mode = path.metadata().map_err(failed)?.mode() & 0o7777;
    if mode & permissions == 0 {
        return Ok(false);
    }
    std::fs::set_permissions(path, PermissionsExt::from_mode(mode & !permissions)).map_err(failed)?;
    Ok(true)
}

/// Make the missing folders above an adopted path. One of them may have been all that kept other accounts out.
pub(super) fn make_parents(files: &SmallFiles, saved: &BucketConf) {
    for (file, folder) in small_files::tops(&saved.origin, &saved.originpath).into_iter().skip(1).rev() {
        // Most exist. If one cannot be made, the files go into the root.
        if let Some(rights) = files.get(&file)
            && std::fs::create_dir(folder).is_ok()
        {
            small_files::set_top(folder, Some(rights));
        }
    }
}

/// The permissions that a parent made useless. If it admitted only some accounts, and names others now, that may have been any.
fn blocked_formerly(saved: &SmallFile, present: Option<&SmallFile>) -> u32 {
    let was_selective = small_files::has_acl(saved) || blocked_by(saved.mode) != 0;
    let names_same_accounts = present.is_some_and(|present| present.bytes == saved.bytes);
    if was_selective && !names_same_accounts { 0o077 } else { blocked_by(saved.mode) }
}

/// Keep the accounts out of an adopted folder that its parents kept out on the old machine. Returns a warning if that was necessary.
pub(super) fn protect_as_parents_did(files: &SmallFiles, conf: &BucketConf) -> Result<Option<Warning>> {
    let mut blocked_before = 0;
    let mut blocked_now = 0;
    for (file, folder) in small_files::tops(&conf.origin, &conf.originpath).into_iter().skip(1) {
        let present = small_files::parent_of(folder);
        blocked_before |= files.get(&file).map_or(0, |saved| blocked_formerly(saved, present.as_ref()));
        blocked_now |= present.map_or(0, |present| blocked_by(present.mode));
    }

    let is_changed = revoke(&conf.originpath, blocked_before & !blocked_now)?;
    let path = conf.originpath.display();
    Ok(is_changed.then(|| warning::fewer_permissions(&path)))
}

/// A warning if an adopted folder is written to another disk than before, because its own is not mounted.
pub(super) fn absent_disk(name: &BucketName, identity: &[u8]) -> Result<Option<Warning>> {
    let Some(disk) = Copier::absent_disk(identity)? else { return Ok(None) };
    Ok(Some(warning::disk_absent(name, &disk.display())))
}

/// Restore the options with which a bucket is mounted at start. Returns a warning if its mountpoint is missing.
pub(super) fn restore_mount(root: &Root, conf: &BucketConf, file: &SmallFile) -> Result<Option<Warning>> {
    let name = &conf.origin;
    // The node reports a damaged file when it starts.
    let request: MountRequest = serde_json::from_slice(&file.bytes).unwrap_or_default();
    if request.in_place && !conf.adopted {
        return Ok(None);
    }
    small_files::write(root, &format!("buckets/{name}/mount.json"), file)?;

    // It is not created, because the backup does not have the permissions of its parents.
    let Some(path) = request.mountpoint.filter(|path| !path.exists()) else { return Ok(None) };
    Ok(Some(warning::mountpoint_missing(name, &path.display())))
}

/// A warning if a bucket has absolute symbolic links, through which a program in a trial could change the original.
pub(super) fn absolute_links(ledger: &Ledger, conf: &BucketConf) -> Result<Option<Warning>> {
    let mut links: Vec<String> = Vec::new();
    let visited = ledger.entries(&bucket_id(conf)?, &mut |path, entry| {
        if let Some(Content::Symlink { target }) = entry.leaf().map(|leaf| &leaf.content)
            && target.starts_with(b"/")
        {
            links.push(format!("{}/{path}", conf.origin));
        }
        ControlFlow::Continue(())
    });
    visited?;

    Ok((!links.is_empty()).then(|| warning::links_leave_trial(&links)))
}
