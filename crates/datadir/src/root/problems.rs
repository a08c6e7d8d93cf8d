//! The problems of a root folder that need no node: free space, and who can use its keys.

use super::Root;
use rustix::fs::{StatVfs, statvfs};
use std::io::{self, ErrorKind};
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::pasted;
use wizefs_api::problem::{Action, Code, Problem};
use wizefs_api::quantity::size;

/// The ledger reserves this much for removes, and refuses everything else below it.
const RESERVE: u64 = 64 << 20;
/// Less free space than this may be used up soon.
const LITTLE: u64 = 1 << 30;

pub fn inspect(root: &Root) -> Vec<Problem> {
    let mut found = Vec::new();

    match disk_of(root) {
        Ok(disk) => found.extend(space(&disk, "", RESERVE, LITTLE)),
        Err(error) => found.push(Problem::unreadable("disk", "disk", "the free space is unknown", &error)),
    }

    match exposed_keys(root) {
        Err(error) => found.push(Problem::unreadable("keys", "keys", "the keys cannot be checked", &error)),
        Ok(exposed) => {
            for (path, mode) in exposed {
                let name = path.file_name().unwrap_or_default().display();
                let message = format!("others can read {}", path.display());
                found.push(
                    Problem::new(Code::KEYS_EXPOSED, name, message, format!("chmod {mode:o} {}", pasted(&path)))
                        .offering([Action::Fix]),
                );
            }
        }
    }
    found
}

/// The disk on which the root is, or will be.
pub fn disk_of(root: &Root) -> Result<StatVfs> {
    let place = root.path().ancestors().find(|folder| folder.exists()).unwrap_or(root.path());
    statvfs(place).map_err(|e| Error::io(Kind::Failed, place.display(), &e.into()).hint("df -h"))
}

pub fn free_bytes(disk: &StatVfs) -> u64 {
    disk.f_bavail.saturating_mul(disk.f_frsize)
}

/// The problem of the disk of a bucket, or of the root if `bucket` is empty. Below `full` free bytes, that is an error. Below
/// `little` it is a warning, and also below 5 % of the disk, up to 10 GiB.
pub fn space(disk: &StatVfs, bucket: &str, full: u64, little: u64) -> Option<Problem> {
    let owner = if bucket.is_empty() { "the root folder" } else { bucket };
    let problem = |state: &str, remedy: &str| {
        Problem::new(Code::DISK_SPACE, bucket, format!("the disk of {owner} {state}"), remedy)
    };
    let little = (disk.f_blocks.saturating_mul(disk.f_frsize) / 20).clamp(little, 10 << 30);

    if disk.f_files > 0 && disk.f_favail == 0 {
        Some(problem("is full: no inode is free", "remove files; df -i shows where they are").fatal())
    } else if free_bytes(disk) < full {
        Some(problem("is full: you can only remove files", "free some space").fatal())
    } else if free_bytes(disk) < little {
        Some(problem(&format!("has less than {} free", size(little)), "free some space soon"))
    } else {
        None
    }
}

/// The keys, their folder and the ledger if others have access, each with the mode that it should have.
pub fn exposed_keys(root: &Root) -> Result<Vec<(PathBuf, u32)>> {
    let folder = root.wallets();
    let unreadable = |e: io::Error| {
        Error::io(Kind::Failed, format!("{} cannot be read", folder.display()), &e)
            .hint("use wizefs as the owner of the folder")
    };
    if !folder.exists() {
        return Ok(Vec::new());
    }

    let mut paths = vec![folder.clone()];
    for entry in std::fs::read_dir(&folder).map_err(unreadable)? {
        paths.push(entry.map_err(unreadable)?.path());
    }

    let mut exposed = Vec::new();
    for path in paths {
        let metadata = match path.symlink_metadata() {
            // It was the temporary name of a new key.
            Err(e) if e.kind() == ErrorKind::NotFound => continue,
            metadata => metadata.map_err(unreadable)?,
        };
        if !metadata.is_symlink() && metadata.permissions().mode() & 0o077 != 0 {
            exposed.push((path, if metadata.is_dir() { 0o700 } else { 0o600 }));
        }
    }

    if root.is_ledger_exposed() {
        exposed.push((root.ledger(), 0o700));
    }
    Ok(exposed)
}
