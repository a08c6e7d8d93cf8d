//! Where a bucket may be mounted, and what the kernel has mounted there.

use super::bare_folder::BareFolder;
use std::fs::DirBuilder;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, pasted};
use wizefs_datadir::root::Root;
use wizefs_fs::{FsError, MountEntry, mount_holding, mount_table};

/// What is mounted at `path` itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MountedThere {
    /// Nothing.
    Nothing,
    /// A mount of ours, alive or dead.
    Wizefs,
    /// Another file system.
    Other,
}

/// How to allow ordinary users to mount for other users.
pub const ALLOW_OTHERS: &str = "if you need it: echo user_allow_other | sudo tee -a /etc/fuse.conf";
const APPARMOR: &str = "AppArmor or SELinux refuses it, and dmesg shows the rule. Choose a mountpoint in your home folder or in /mnt, \
    or start a container with --security-opt apparmor=unconfined";

pub(crate) fn expect_others_allowed(name: &BucketName) -> Result<()> {
    let text = || format!("{name} cannot be mounted for other users: /etc/fuse.conf forbids it");
    if may_allow_other() { Ok(()) } else { Err(Error::new(Kind::Fuse, text()).hint(ALLOW_OTHERS)) }
}

/// The error of a mount that the kernel or fusermount3 has refused. Only a security module answers `EACCES` if the device is usable.
pub(crate) fn refusal(what: String, cause: &FsError) -> Error {
    let error = Error::new(Kind::Fuse, format!("{what}: {cause}"));
    let has_device = || std::fs::File::options().read(true).write(true).open("/dev/fuse").is_ok();
    if error.message.contains("inside another FUSE mount") {
        return error.hint("choose a mountpoint outside of other mounts, such as those of adopted folders");
    }
    if cause.errno() == rustix::io::Errno::ACCESS && has_device() { error.hint(APPARMOR) } else { error }
}

/// Whether this user may give other users access to a mount.
pub fn may_allow_other() -> bool {
    rustix::process::geteuid().is_root()
        || std::fs::read_to_string("/etc/fuse.conf").is_ok_and(|text| lets_others_in(&text))
}

fn lets_others_in(conf: &str) -> bool {
    conf.lines().any(|line| line.trim() == "user_allow_other")
}

/// Ask the kernel what is mounted at `path` itself.
pub(crate) fn mounted_at(path: &Path) -> Result<MountedThere> {
    Ok(match mount_holding(&table()?, path).filter(|entry| entry.mountpoint == path) {
        None => MountedThere::Nothing,
        Some(entry) if entry.bucket.is_some() => MountedThere::Wizefs,
        Some(_) => MountedThere::Other,
    })
}

/// The mountpoint of the file system that has `path`.
pub(crate) fn of_disk(path: &Path) -> Result<PathBuf> {
    Ok(mount_holding(&table()?, path).map_or_else(|| "/".into(), |entry| entry.mountpoint.clone()))
}

/// The mount of the file system that has `path`, if the table can be read.
pub(crate) fn entry_of_disk(path: &Path) -> Option<MountEntry> {
    mount_holding(&table().ok()?, path).cloned()
}

/// All mountpoints of wizefs that this process sees, whichever node serves them.
///
/// # Errors
/// The table of mounts cannot be read.
pub fn our_mounts() -> Result<Vec<PathBuf>> {
    Ok(table()?.into_iter().filter(|entry| entry.bucket.is_some()).map(|entry| entry.mountpoint).collect())
}

/// Where a mount of `bucket` may be that was made at `noted`, if a folder above it was renamed since.
pub(crate) fn moved_from(bucket: &BucketName, noted: &Path) -> Result<Vec<PathBuf>> {
    let mut found = table()?;
    if found.iter().any(|entry| entry.mountpoint == noted) || noted.exists() {
        return Ok(Vec::new());
    }
    found.retain(|entry| entry.bucket.as_deref() == Some(bucket.as_str()));
    Ok(found.into_iter().map(|entry| entry.mountpoint).filter(|path| path.file_name() == noted.file_name()).collect())
}

fn table() -> Result<Vec<MountEntry>> {
    mount_table().map_err(|e| Error::io(Kind::Fuse, "cannot read /proc/self/mountinfo", &e))
}

/// A mountpoint that may be used.
#[derive(Debug)]
pub(crate) struct Place {
    /// Absolute and without symbolic links.
    pub(crate) path: PathBuf,
    /// wizefs has created the folder.
    pub(crate) ours: bool,
}

/// The path without symbolic links, as in the kernel's table of mounts. If it cannot be resolved, it is returned as it is. This
/// sends no request to a file system that is mounted at the path.
pub(crate) fn real(path: &Path) -> PathBuf {
    std::fs::canonicalize(path).unwrap_or_else(|_| path.to_owned())
}

/// Check the mountpoint of `bucket`, and create the default one. The caller has already cleared a dead mount there.
///
/// # Errors
/// [`Kind::Mountpoint`] or [`Kind::AlreadyMounted`] say why it cannot be used.
pub(crate) fn prepare(root: &Root, bucket: &BucketName, backing: &Path, wanted: Option<&Path>) -> Result<Place> {
    prepare_with_default(root, bucket, backing, wanted, &root.mnt().join(bucket.as_str()))
}

/// As [`prepare`], with another default mountpoint.
pub(crate) fn prepare_with_default(
    root: &Root,
    bucket: &BucketName,
    backing: &Path,
    wanted: Option<&Path>,
    default: &Path,
) -> Result<Place> {
    let refused = |kind, text: String| Err(Error::new(kind, text));
    let ours = wanted.is_none_or(|path| path == default);
    let path = wanted.unwrap_or(default);
    if ours
        && let Err(e) = DirBuilder::new().mode(0o755).create(path)
        && e.kind() != std::io::ErrorKind::AlreadyExists
    {
        return Err(Error::io(Kind::Mountpoint, format!("cannot make the mountpoint {}", path.display()), &e));
    }
    let real = match std::fs::canonicalize(path) {
        Ok(real) => real,
        Err(e) => {
            let what = format!("the mountpoint {} cannot be used", path.display());
            let error = Error::io(Kind::Mountpoint, what, &e);
            return Err(match e.kind() {
                std::io::ErrorKind::NotFound => error.hint(format!("mkdir -p {}", pasted(path))),
                _ => error,
            });
        }
    };
    if !real.is_dir() {
        return refused(Kind::Mountpoint, format!("the mountpoint {} is not a folder", path.display()));
    }
    if let Some(what) = forbidden(&real, root, backing) {
        let error = Error::new(Kind::Mountpoint, format!("the mountpoint {} is {what}", path.display()));
        let is_folder = real == self::real(backing);
        return Err(if is_folder { error.hint(format!("wizefs mount {bucket} --in-place")) } else { error });
    }
    if mounted_at(&real)? != MountedThere::Nothing {
        let error = Error::new(Kind::AlreadyMounted, format!("something is already mounted at {}", path.display()));
        return Err(error.hint(format!(
            "findmnt {} shows what. Unmount that, or choose another folder for {bucket}",
            pasted(path)
        )));
    }
    Ok(Place { path: real, ours })
}

impl Place {
    /// Open the folder.
    ///
    /// # Errors
    /// [`Kind::MountpointNotEmpty`], unless it `may_have_files`.
    pub(crate) fn open(&self, may_have_files: bool) -> Result<BareFolder> {
        let path = self.path.display();
        let cannot =
            |e: std::io::Error| Error::io(Kind::Mountpoint, format!("cannot look into the mountpoint {path}"), &e);

        let bare = BareFolder::open(&self.path).map_err(cannot)?;
        if !may_have_files && !bare.entries().map_err(cannot)?.is_empty() {
            return Err(Error::new(Kind::MountpointNotEmpty, format!("the mountpoint {path} is not empty")));
        }
        Ok(bare)
    }
}

/// Why a folder cannot be a mountpoint. A mount over the backing or the root's own folders would hide files that the node needs.
fn forbidden(real: &Path, root: &Root, backing: &Path) -> Option<&'static str> {
    let (root_path, mnt, backing) = (self::real(root.path()), self::real(&root.mnt()), self::real(backing));
    if real.starts_with(&backing) {
        Some("inside the bucket's own backing")
    } else if backing.starts_with(real) {
        Some("above the bucket's own backing")
    } else if root_path.starts_with(real) {
        Some("above the root folder")
    } else if real.starts_with(&root_path) && (!real.starts_with(&mnt) || real == mnt) {
        Some("inside the root folder, where only mnt/ORIGIN may be used")
    } else {
        None
    }
}

/// Whether the path is a default mountpoint, which wizefs creates and removes.
pub(crate) fn is_default(root: &Root, path: &Path) -> bool {
    let mnt = std::fs::canonicalize(root.mnt()).unwrap_or_else(|_| root.mnt());
    path.parent().is_some_and(|parent| parent == mnt && !path.as_os_str().as_bytes().ends_with(b"/"))
}

/// How many threads answer the kernel for each mount: one more than there are processors, because one may wait for a disk.
pub(crate) fn threads() -> usize {
    std::thread::available_parallelism().map_or(2, usize::from) + 1
}

/// Remove a mountpoint that wizefs created. It stays if it is not empty.
pub(crate) fn remove_folder(path: &Path, ours: bool) {
    if ours && let Err(e) = std::fs::remove_dir(path) {
        tracing::debug!(error = %e, mountpoint = %path.display(), "the mountpoint stays");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fuse_conf_is_understood() {
        fn check(conf: &str, expect: bool) {
            assert_eq!(lets_others_in(conf), expect, "{conf:?}");
        }
        check("", false);
        check("# user_allow_other\nmount_max = 10\n", false);
        check("mount_max = 10\nuser_allow_other \n", true);
    }

    #[test]
    fn places_are_checked() {
        let dir = tempfile::tempdir().unwrap();
        let top = dir.path();
        let root = Root::new(&top.join("root"));
        root.create().unwrap();
        let name = BucketName::new("docs").unwrap();
        let backing = top.join("backing");
        for folder in ["backing/inside", "free", "full/x", "root/mnt/other"] {
            std::fs::create_dir_all(top.join(folder)).unwrap();
        }
        std::fs::write(top.join("file"), "").unwrap();
        let check = |wanted: Option<&str>, expect: Option<Kind>| {
            let wanted = wanted.map(|path| top.join(path));
            let place = prepare(&root, &name, &backing, wanted.as_deref()).and_then(|place| place.open(false));
            assert_eq!(place.as_ref().err().map(|e| e.kind), expect, "{wanted:?} {place:?}");
        };
        check(None, None);
        check(Some("free"), None);
        check(Some("root/mnt/other"), None);
        check(Some("none"), Some(Kind::Mountpoint));
        check(Some("file"), Some(Kind::Mountpoint));
        check(Some("full"), Some(Kind::MountpointNotEmpty));
        check(Some("backing"), Some(Kind::Mountpoint));
        check(Some("backing/inside"), Some(Kind::Mountpoint));
        check(Some(""), Some(Kind::Mountpoint));
        check(Some("root"), Some(Kind::Mountpoint));
        check(Some("root/mnt"), Some(Kind::Mountpoint));
        check(Some("root/ledger"), Some(Kind::Mountpoint));
        assert!(prepare(&root, &name, &backing, None).unwrap().ours);
        assert!(is_default(&root, &std::fs::canonicalize(root.mnt()).unwrap().join("docs")));
    }
}
