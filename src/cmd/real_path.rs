//! Finds the bucket that has a path of this machine, so that commands take `./report.txt` as well as `ORIGIN/PATH`.

use super::Context;
use super::meant::{self, ForPart};
use crate::client::Client;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::{Component, Path, PathBuf};
use wizefs_api::Buckets;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, Target, bucket_path, escape};

/// What `statfs` says about a FUSE mount.
const FUSE_MAGIC: rustix::fs::FsWord = 0x6573_5546;

/// Whether a text can only be a path of this machine. No name of a bucket begins with a dot or a slash.
pub(super) fn is_real(typed: &OsStr) -> bool {
    matches!(Path::new(typed).components().next(), Some(Component::RootDir | Component::CurDir | Component::ParentDir))
}

fn is_mounted(path: &Path) -> bool {
    rustix::fs::statfs(path).is_ok_and(|folder| folder.f_type == FUSE_MAGIC)
}

/// Whether the working directory may be in a bucket.
pub(super) fn is_in_mount() -> bool {
    is_mounted(Path::new("."))
}

/// Read `ORIGIN[/PATH]`, or a path in a mounted bucket. Inside a mount, a text that begins with no bucket's name is a relative path.
///
/// # Errors
/// As [`Target::parse`]; [`Kind::BucketName`] for a path in no mount.
pub(super) fn target(context: &Context, typed: &OsStr) -> Result<Target> {
    find_target(context, typed, &|doubt| {
        context
            .out
            .alert(&format!("{doubt} means the bucket of that name; write ./{doubt} for the one in this folder"));
        Ok(())
    })
}

/// As [`target`], for a command that destroys something. A name that is a bucket and is also in this folder is refused.
pub(super) fn certain_target(context: &Context, typed: &OsStr) -> Result<Target> {
    find_target(context, typed, &|doubt| {
        let error = Error::new(Kind::Usage, format!("{doubt} is a bucket, and is also in this folder"));
        Err(error.hint(format!("write ./{doubt}/PATH for the one here, or PATH {doubt} for the bucket")))
    })
}

/// Whether this machine has a bucket of this name.
pub(super) fn is_bucket(client: &Client, name: &BucketName) -> Result<bool> {
    let buckets: Buckets = client.get("/v1/buckets")?;
    Ok(buckets.buckets.iter().any(|bucket| bucket.origin == *name))
}

/// `if_ambiguous` gets the first name of the text, if that has two meanings.
fn find_target(context: &Context, typed: &OsStr, if_ambiguous: &dyn Fn(&str) -> Result<()>) -> Result<Target> {
    let parsed = Target::parse(typed);
    let first = Path::new(OsStr::from_bytes(typed.as_bytes().split(|byte| *byte == b'/').next().unwrap_or_default()));
    let may_be_relative = !typed.is_empty() && (is_in_mount() || is_mounted(first));
    if !is_real(typed) && !may_be_relative {
        return parsed;
    }

    let buckets: Buckets = context.with_node(|client| client.get("/v1/buckets"))?;
    if let Some(named) = buckets.buckets.iter().find(|bucket| Path::new(bucket.origin.as_str()) == first) {
        let is_its_top = |here: PathBuf| find(&buckets, &here) == Some((named.origin.clone(), PathBuf::new()));
        if first.canonicalize().is_ok_and(|here| !is_its_top(here)) {
            if_ambiguous(named.origin.as_str())?;
        }
        return parsed;
    }

    let Some((bucket, below)) = find(&buckets, &resolved(Path::new(typed))?) else {
        if !is_real(typed) {
            return parsed;
        }
        let text = format!("{} is in no mounted bucket of this root", escape(&typed.to_string_lossy()));
        return Err(Error::new(Kind::BucketName, text)
            .hint("write ORIGIN/PATH; wizefs list shows the buckets and their mounts"));
    };
    let path = bucket_path(below.as_os_str().as_bytes())?;
    Ok(Target { bucket, folder: path.is_root() || typed.as_bytes().ends_with(b"/"), path })
}

/// Read `ORIGIN`, or the path of a bucket's mount.
///
/// # Errors
/// As [`BucketName::new`] and [`target`]; [`Kind::Usage`] for a path below the top of a bucket.
pub(super) fn bucket(context: &Context, typed: &str) -> Result<BucketName> {
    if !is_real(OsStr::new(typed)) {
        return meant::bucket(context, typed, ForPart::WholeBucket);
    }

    let Target { bucket, path, .. } = target(context, OsStr::new(typed))?;
    if !path.is_root() {
        let text = format!("{} is only a part of {bucket}, and this command takes a whole bucket", escape(typed));
        return Err(Error::new(Kind::Usage, text).hint(meant::retyped(typed, bucket.as_str())));
    }
    Ok(bucket)
}

/// The innermost bucket that has an absolute path, and the path in it.
fn find(buckets: &Buckets, path: &Path) -> Option<(BucketName, PathBuf)> {
    let mounts = buckets.buckets.iter().filter_map(|it| Some((&it.origin, it.mountpoint.clone()?)));
    let adopted = buckets.mounted_elsewhere.iter().map(|it| (&it.bucket, PathBuf::from(&it.folder)));

    let mut found: Vec<(BucketName, PathBuf)> = Vec::new();
    for (bucket, top) in mounts.chain(adopted) {
        // The node's paths have no links, and another bucket's mount may hang if it is touched.
        found.extend(path.strip_prefix(&top).ok().map(|below| (bucket.clone(), below.to_owned())));
    }
    found.into_iter().min_by_key(|(_, below)| below.components().count())
}

/// The absolute path without links above its last name. Its end may be gone, because deleted files have a history too.
fn resolved(typed: &Path) -> Result<PathBuf> {
    let path = super::absolute(typed)?;
    let is_link_itself = path.is_symlink() && !typed.as_os_str().as_bytes().ends_with(b"/");

    for above in path.ancestors().skip(usize::from(is_link_itself)) {
        if let (Ok(real), Ok(rest)) = (above.canonicalize(), path.strip_prefix(above)) {
            return Ok(real.components().chain(rest.components()).collect());
        }
    }
    Ok(path)
}
