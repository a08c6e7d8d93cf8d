//! The backing of a bucket: its own directory, or an adopted directory or archive.

use super::mountpoint;
use std::fs::{DirBuilder, File};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_datadir::passphrase::Passphrase;
use wizefs_datadir::registry::BucketConf;
use wizefs_datadir::root::Root;
use wizefs_fs::lz::{Archive, expect_stage};
use wizefs_fs::{FsError, ZipFs, expect_case_sensitive};
use wizefs_stores::settings::Settings;
use zeroize::Zeroizing;

/// Longest passphrase, in bytes.
const PASSPHRASE_MAX: usize = 64 * 1024;

/// Buckets and their backings.
pub type Backings = [(BucketName, PathBuf)];

/// Choose the backing of a new bucket: `own`, or the adopted folder or archive, which must not overlap with `others`. The caller
/// must not hold a lock that is needed to answer the kernel, because the adopted folder may be in a mount of this node.
///
/// # Errors
/// [`Kind::Usage`] if an archive is needed and missing, [`Kind::Unsupported`] for an archive that cannot be written,
/// [`Kind::FileMissing`], [`Kind::NotAFile`] and [`Kind::ConfigChange`] if it cannot be adopted, [`Kind::Archive`] and
/// [`Kind::Passphrase`] for an archive that cannot be read.
pub fn of_new(
    request: &api::Create,
    kind: BucketKind,
    root: &Root,
    (own, others): (PathBuf, &Backings),
) -> Result<PathBuf> {
    let name = &request.origin;
    match (kind, &request.from) {
        (BucketKind::Lz, _) if request.passfile.is_some() => {
            let text = "archives with encrypted members are read-only";
            Err(Error::new(Kind::Unsupported, text).hint(format!("wizefs create {name} --kind zip --from ARCHIVE.zip")))
        }
        (BucketKind::Loopback, _) if request.passfile.is_some() => {
            Err(Error::new(Kind::Usage, "--passfile is for archives with encrypted members"))
        }
        (BucketKind::Lz | BucketKind::Loopback, None) => Ok(own),
        (BucketKind::Lz, Some(from)) => archive(from, kind, None, root, others),
        (BucketKind::Zip, None) => {
            let text = format!("{name} would be a zip bucket, which needs an archive");
            Err(Error::new(Kind::Usage, text).hint(format!("wizefs create {name} --kind zip --from ARCHIVE.zip")))
        }
        (BucketKind::Zip, Some(from)) => archive(from, kind, request.passfile.as_deref(), root, others),
        (BucketKind::Loopback, Some(from)) => folder(from, root, others),
    }
}

/// Create the backing of a new bucket that adopts nothing.
///
/// # Errors
/// [`Kind::Root`].
pub fn make(kind: BucketKind, backing: &Path) -> Result<()> {
    let cannot = |e: &std::io::Error| Error::io(Kind::Root, format!("cannot make {}", backing.display()), e);
    match kind {
        // The top folder of the mount has the same mode.
        BucketKind::Loopback => DirBuilder::new().recursive(true).mode(0o755).create(backing).map_err(|e| cannot(&e)),
        BucketKind::Zip => Ok(()),
        // An archive that a crash left is as empty as a new one.
        BucketKind::Lz if backing.is_file() => Ok(()),
        BucketKind::Lz => Archive::create(backing).map_err(|error| Error::from(FsError::from(error))),
    }
}

/// Whether the backing of a bucket exists.
///
/// # Errors
/// The configuration has an unknown kind.
pub fn is_there(conf: &BucketConf) -> Result<bool> {
    Ok(match conf.kind()? {
        BucketKind::Loopback => conf.originpath.is_dir(),
        BucketKind::Zip | BucketKind::Lz => conf.originpath.is_file(),
    })
}

/// Read the passphrase in a file: its whole content except a line end.
///
/// # Errors
/// [`Kind::Passphrase`] when it cannot be read, is empty or too long.
pub(crate) fn passphrase(path: &Path) -> Result<Passphrase> {
    let read = std::fs::read(path);
    let bytes = read.map(Zeroizing::new);
    let bytes = bytes
        .map_err(|e| Error::io(Kind::Passphrase, format!("cannot read the passphrase in {}", path.display()), &e))?;
    let mut given = bytes.clone();
    for end in *b"\n\r" {
        if given.last() == Some(&end) {
            given.pop();
        }
    }
    if given.is_empty() || given.len() > PASSPHRASE_MAX {
        let why = if given.is_empty() { "is empty" } else { "is too long" };
        return Err(Error::new(Kind::Passphrase, format!("{} does not hold a passphrase: it {why}", path.display())));
    }
    Ok(Passphrase::new(given, &bytes))
}

/// Open an archive with whichever form of its passphrase fits.
pub(crate) fn unlock<T>(
    passphrase: Option<&Passphrase>,
    mut open: impl FnMut(Option<Vec<u8>>) -> Result<T, FsError>,
) -> Result<T, FsError> {
    let Some(passphrase) = passphrase else { return open(None) };
    let is_wrong = |error: &FsError| matches!(error, FsError::Passphrase(_));
    passphrase.open(is_wrong, |form| open(Some(form.to_vec()))).map(|(opened, _)| opened)
}

/// Check an archive that a bucket is to adopt, and return its real path. For kind lz, it must also be writable.
fn archive(from: &Path, kind: BucketKind, passfile: Option<&Path>, root: &Root, others: &Backings) -> Result<PathBuf> {
    let real = resolve(from)?;
    if !real.is_file() {
        return Err(
            Error::new(Kind::NotAFile, format!("{} is not a file", from.display())).hint("--from needs an archive")
        );
    }
    apart(&real, root, others)?;
    let passphrase = passfile.map(passphrase).transpose()?;
    let file =
        File::open(&real).map_err(|e| Error::io(Kind::FileMissing, format!("cannot read {}", real.display()), &e))?;
    let writable =
        if kind == BucketKind::Lz { Archive::expect_writable(&file).map_err(wizefs_fs::FsError::from) } else { Ok(()) };
    let open = |form| ZipFs::open(file.try_clone()?, Default::default(), form, None)?.check_passphrase();
    let checked = writable.and_then(|()| unlock(passphrase.as_ref(), open));
    checked.map_err(|error| {
        let error = Error::from(error);
        let hint = match error.kind {
            Kind::Passphrase if kind == BucketKind::Lz => {
                "archives with encrypted members are read-only: use --kind zip, with the passphrase in --passfile FILE"
            }
            Kind::Passphrase => "write the passphrase into a file, and use --passfile FILE",
            _ => "wizefs can adopt zip archives that other programs can open",
        };
        Error::new(error.kind, format!("{}: {}", from.display(), error.message)).hint(hint)
    })?;
    if kind == BucketKind::Lz {
        expect_stage(&real).map_err(|error| Error::from(error).hint("use --kind zip to read it only"))?;
    }
    Ok(real)
}

/// The real path of an existing folder or archive.
pub fn resolve(path: &Path) -> Result<PathBuf> {
    std::fs::canonicalize(path).map_err(|e| {
        Error::io(Kind::FileMissing, format!("cannot adopt {}", path.display()), &e)
            .hint("name an existing folder or archive")
    })
}

/// Check a folder that a bucket is to adopt, and return its real path.
pub(crate) fn folder(from: &Path, root: &Root, others: &Backings) -> Result<PathBuf> {
    let real = resolve(from)?;
    if !real.is_dir() {
        return Err(
            Error::new(Kind::NotAFile, format!("{} is not a folder", from.display())).hint("--from needs a folder")
        );
    }
    apart(&real, root, others)?;
    expect_case_sensitive(&real).map_err(|error| {
        let hint = "use a folder on a disk with case-sensitive names (ext4, xfs, btrfs)";
        let error = Error::from(error);
        Error::new(error.kind, format!("cannot adopt {}: {}", from.display(), error.message)).hint(hint)
    })?;
    Ok(real)
}

/// Check a folder that is to be copied into an encrypted bucket, and return its real path. It may be in use, also by a bucket.
pub fn source(from: &Path, root: &Root) -> Result<PathBuf> {
    let real = resolve(from)?;
    if !real.is_dir() {
        let error = Error::new(Kind::NotAFile, format!("{} is not a folder", from.display()));
        return Err(error.hint("with --encrypt, --from needs a folder"));
    }
    let root = resolve(root.path())?;
    if root.starts_with(&real) {
        let text = format!("{} contains the root folder {}, and so its own copy", real.display(), root.display());
        return Err(Error::new(Kind::ConfigChange, text).hint("choose a folder inside it"));
    }
    Ok(real)
}

/// Check that a folder or archive is outside the root folder, and does not overlap with another bucket.
pub fn apart(real: &Path, root: &Root, others: &Backings) -> Result<()> {
    let refused = |text: String| Err(Error::new(Kind::ConfigChange, text).hint("choose one that no other bucket uses"));
    let root_path = resolve(root.path())?;
    if real.starts_with(&root_path) || root_path.starts_with(real) {
        let text = format!("{} and the root folder {} overlap", real.display(), root_path.display());
        return Err(Error::new(Kind::ConfigChange, text).hint("choose a folder beside the root folder"));
    }
    if Settings::readable(root).iter().any(|it| Path::new(&it.store).starts_with(real)) {
        return refused(format!("{} contains the offsite store", real.display()));
    }
    for (name, other) in others {
        if real.starts_with(other) || other.starts_with(real) {
            return refused(format!("{} overlaps with the bucket {name}", real.display()));
        }
    }
    if mountpoint::mounted_at(real)? == mountpoint::MountedThere::Wizefs {
        return refused(format!("{} is a mounted bucket", real.display()));
    }
    Ok(())
}

/// Whether a bucket can be mounted over its own folder.
pub fn is_possible(conf: &BucketConf) -> bool {
    conf.adopted && conf.kind().is_ok_and(|kind| kind == BucketKind::Loopback)
}

/// The folder cannot be reached, because a mount of another node hides it.
pub(crate) fn covered(folder: &Path) -> Error {
    let text = format!("another node has mounted a bucket over {}", folder.display());
    Error::new(Kind::AlreadyMounted, text).hint("unmount it there first")
}
