//! The keys and settings of a root, which go into the store beside its ledger and its packs.

use crate::format::SmallFile;
use rustix::fs::{AtFlags, CWD, StatxFlags, statx};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Component, Path};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_datadir::root::{Root, format, make_folder};
use wizefs_datadir::users::Users;
use wizefs_datadir::{config, last_valid};

/// Their paths below the root. `*` is any name.
const PATTERNS: [&str; 14] = [
    "wallets/*",
    "tls/*",
    "witnessed/*",
    "users",
    "stake.keys",
    format::FILE,
    "buckets/*/wizefs.conf",
    "buckets/*/wizefs.key",
    "buckets/*/mount.json",
    "buckets/*/history.json",
    "buckets/*/label",
    "buckets/*/mass-changes",
    "buckets/*/backing.json",
    "versions/*/settings",
];
type Validity = fn(&[u8]) -> bool;
/// The files that are reported when they are damaged. They must then not replace the good ones in the store.
const VALIDATED: [(&str, Validity); 2] =
    [(config::file::NAME, config::file::is_valid), (Users::FILE, Users::are_valid)];
/// A larger file is none of ours, in bytes.
const MAX_BYTES: u64 = 4 << 20;
/// The name among the files of a bucket for the rights of its adopted folder, which are not on the ledger.
pub const TOP: &str = "top";
const ACL: &str = "system.posix_acl_access";

/// Files by their paths below the root.
pub type SmallFiles = BTreeMap<String, SmallFile>;

/// Whether no earlier content of this file may stay in the store, because a new one ends a key or a passphrase.
pub fn is_key(path: &str) -> bool {
    path.starts_with("wallets/") || path.ends_with("/wizefs.key")
}

fn is_below(path: &Path) -> bool {
    path.components().all(|part| matches!(part, Component::Normal(_)))
}

fn is_gone(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory)
}

fn collect(root: &Path, pattern: &str, found: &mut SmallFiles) -> io::Result<()> {
    let Some((folder, rest)) = pattern.split_once('*') else { return add(root, pattern.to_owned(), found) };
    let entries = match std::fs::read_dir(root.join(folder)) {
        Err(e) if is_gone(&e) => return Ok(()),
        entries => entries?,
    };
    for entry in entries {
        let name = entry?.file_name();
        // The others are deleted buckets, and files that are being replaced.
        let is_wanted =
            |name: &&str| !name.ends_with(".tmp") && !name.starts_with(".deleted-") && !name.starts_with(".kept-");
        name.to_str().filter(is_wanted).map_or(Ok(()), |name| add(root, format!("{folder}{name}{rest}"), found))?;
    }
    Ok(())
}

fn add(root: &Path, path: String, found: &mut SmallFiles) -> io::Result<()> {
    let read = || {
        let metadata = std::fs::metadata(root.join(&path))?;
        let bytes = (metadata.is_file() && metadata.len() <= MAX_BYTES).then(|| std::fs::read(root.join(&path)));
        Ok(bytes.transpose()?.map(|bytes| SmallFile { mode: metadata.mode() & 0o666, bytes }))
    };
    match read() {
        Err(e) if is_gone(&e) => Ok(()),
        read => read.map(|file: Option<SmallFile>| found.extend(file.map(|file| (path, file)))),
    }
}

/// Whether this is one of the validated files, and valid. `None` for the others.
pub fn is_valid(path: &str, file: &SmallFile) -> Option<bool> {
    let (_, is_valid) = VALIDATED.iter().find(|(name, _)| *name == path)?;
    Some(is_valid(&file.bytes))
}

fn add_last_valid(root: &Path, name: &str, is_valid: Validity, found: &mut SmallFiles) -> io::Result<()> {
    let path = root.join(name);
    if let Some(bytes) = last_valid::read(&path, is_valid)? {
        found.insert(name.to_owned(), SmallFile { mode: path.metadata()?.mode() & 0o666, bytes });
    }
    Ok(())
}

/// Read all of them.
pub fn read(root: &Root) -> Result<SmallFiles> {
    let failed = |name: &str, e: io::Error| {
        Error::io(Kind::ConfigOpen, format!("cannot read {}", root.path().join(name).display()), &e)
    };
    let mut found = SmallFiles::new();

    for (name, is_valid) in VALIDATED {
        add_last_valid(root.path(), name, is_valid, &mut found).map_err(|e| failed(name, e))?;
    }

    let secrets = match found.get(config::file::NAME) {
        Some(settings) => config::file::secret_files(&settings.bytes),
        None => Vec::new(),
    };

    let named = secrets.iter().filter(|path| is_below(path)).filter_map(|path| path.to_str());
    for pattern in PATTERNS.into_iter().chain(named) {
        collect(root.path(), pattern, &mut found).map_err(|e| failed(pattern, e))?;
    }
    Ok(found)
}

/// Write one of them durably.
pub fn write(root: &Root, path: &str, file: &SmallFile) -> Result<()> {
    if !is_below(Path::new(path)) {
        return Err(
            Error::new(Kind::Damaged, format!("the store has a file outside the root: {path:?}")).without_hint()
        );
    }
    let place = root.path().join(path);
    make_folder(place.parent().unwrap_or(&place), 0o700)?;
    config::save(&place, &file.bytes, file.mode)?;

    if is_valid(path, file) == Some(true) {
        last_valid::keep(&place, Some(&file.bytes));
    }
    Ok(())
}

/// An adopted path and the folders above it, each with the name of the small file for its rights.
pub fn tops<'p>(bucket: &BucketName, path: &'p Path) -> Vec<(String, &'p Path)> {
    let name = |level: usize| match level {
        0 => format!("buckets/{bucket}/{TOP}"),
        _ => format!("buckets/{bucket}/{TOP}{level}"),
    };
    path.ancestors().enumerate().map(|(level, folder)| (name(level), folder)).collect()
}

/// The small files of [`tops`], for the folders that are there.
pub fn read_tops(bucket: &BucketName, path: &Path) -> SmallFiles {
    let rights = |folder: &Path| if folder == path { top_of(folder) } else { parent_of(folder) };
    tops(bucket, path).into_iter().filter_map(|(file, folder)| Some((file, rights(folder)?))).collect()
}

/// The mode of a folder, with its owner and its group as bytes. The kernel answers from its cache if it can.
pub(crate) fn top_of(folder: &Path) -> Option<SmallFile> {
    let found =
        statx(CWD, folder, AtFlags::STATX_DONT_SYNC, StatxFlags::MODE | StatxFlags::UID | StatxFlags::GID).ok()?;
    Some(SmallFile {
        mode: u32::from(found.stx_mode) & 0o7777,
        bytes: borsh::to_vec(&(found.stx_uid, found.stx_gid)).ok()?,
    })
}

/// As `top_of`, with the ACL behind those bytes. No snapshot has that of a folder above a bucket.
pub fn parent_of(folder: &Path) -> Option<SmallFile> {
    let mut rights = top_of(folder)?;
    let mut acl = vec![0; 64 << 10];
    // Most folders have none.
    let length = rustix::fs::getxattr(folder, ACL, &mut acl[..]).unwrap_or(0);
    rights.bytes.extend(&acl[..length]);
    Some(rights)
}

/// Whether the bytes of [`parent_of`] have an ACL.
pub fn has_acl(rights: &SmallFile) -> bool {
    rights.bytes.len() > size_of::<(u32, u32)>()
}

/// Give a folder these rights, as far as this user may. Without them, it is private.
pub fn set_top(folder: &Path, top: Option<&SmallFile>) {
    let owned = top.map_or(Ok(()), |top| -> io::Result<()> {
        let mut acl = &top.bytes[..];
        let (uid, gid): (u32, u32) = borsh::BorshDeserialize::deserialize(&mut acl)?;
        std::os::unix::fs::chown(folder, Some(uid), Some(gid))?;
        if !acl.is_empty() {
            rustix::fs::setxattr(folder, ACL, acl, rustix::fs::XattrFlags::empty())?;
        }
        Ok(())
    });
    // The rights of a group must not go to another one.
    let mode = top.filter(|_| owned.is_ok()).map_or(0o700, |top| top.mode);
    if let Err(error) = std::fs::set_permissions(folder, PermissionsExt::from_mode(mode)) {
        tracing::warn!(%error, folder = %folder.display(), "it keeps the rights that it has");
    }
}
