//! Adopted folders that are mounted over themselves, so that programs find the bucket at the folder's own path.
//!
//! While the bucket is mounted, the path leads to the mount. The bucket reaches the files beneath through descriptors that it
//! opened before. Nothing here follows the path during that time, because this process would wait for its own answers.

use super::Mounts;
use super::guard::Guard;
use crate::buckets::mounted::Mounted;
use crate::catalog::backing::{covered, is_possible};
use crate::catalog::mountpoint::{MountedThere, Place, mounted_at, our_mounts, real};
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, pasted};
use wizefs_datadir::registry::{BucketConf, Registry};
use wizefs_fs::{Holder, clear_stale_mount, users_of};

/// The folder of `conf` as the mountpoint of its own bucket. `wanted` is the place that the caller named, if any.
///
/// # Errors
/// [`Kind::Unsupported`] for a bucket that adopted no folder, [`Kind::Usage`] for another place, [`Kind::AlreadyMounted`].
pub(super) fn prepare(conf: &BucketConf, wanted: Option<&Path>) -> Result<Place> {
    let name = &conf.origin;
    if !is_possible(conf) {
        let what = if conf.adopted { "an archive" } else { "its own folder in the root folder" };
        let text = format!("{name} stores its files in {what}: only an adopted folder can be mounted over itself");
        return Err(Error::new(Kind::Unsupported, text).hint(format!("wizefs mount {name}")));
    }
    let path = real(&conf.originpath);
    if let Some(wanted) = wanted.filter(|wanted| real(wanted) != path) {
        let text = format!("{} is not the folder of {name}, which is {}", wanted.display(), path.display());
        let hint = format!(
            "wizefs mount {name} --in-place. To use that folder from now on: wizefs mount {name} {} --in-place --new-backing",
            pasted(wanted)
        );
        return Err(Error::new(Kind::Usage, text).hint(hint));
    }
    // Another file system, such as a disk, may be mounted there. The bucket is then mounted over it.
    if mounted_at(&path)? == MountedThere::Wizefs {
        return Err(covered(&path));
    }
    Ok(Place { path, ours: false })
}

/// Refuse to mount a bucket over `folder` if that would hide another bucket's mount, which could then not be unmounted.
pub(super) fn check_no_mount_below(name: &BucketName, folder: &Path) -> Result<()> {
    let folder = real(folder);
    let is_below = |place: &PathBuf| place.starts_with(&folder) && *place != folder;
    let Some(place) = our_mounts()?.into_iter().find(is_below) else { return Ok(()) };

    let text = format!("a mount over {} would hide the bucket at {}", folder.display(), place.display());
    let hint = format!("unmount that bucket first, or name another place: wizefs mount {name} MOUNTPOINT");
    Err(Error::new(Kind::Mountpoint, text).hint(hint))
}

/// Note the new path of a folder that has moved together with the mount over it.
pub(super) fn follow(registry: &mut Registry, name: &BucketName, folder: &Path) {
    let moved = registry.bucket(name).map(|conf| BucketConf { originpath: folder.to_owned(), ..conf });
    match moved.and_then(|conf| registry.put_bucket(&conf)) {
        Ok(()) => tracing::info!(bucket = %name, folder = %folder.display(), "its folder has moved"),
        Err(error) => tracing::warn!(bucket = %name, %error, "the new path of its folder is not noted"),
    }
}

/// Programs that opened the folder before the mount. They bypass it until they enter the folder again.
pub(super) fn bypassing(folder: &Path) -> Vec<Holder> {
    let own = std::env::current_exe().ok();
    let is_own = |holder: &Holder| std::fs::read_link(format!("/proc/{}/exe", holder.pid)).ok() == own;
    users_of(folder).into_iter().filter(|holder| !is_own(holder)).collect()
}

/// Those that have not left the folder or entered the mount since.
pub(super) fn still_bypassing(mounted: &Mounted) -> Vec<String> {
    let mut programs = mounted.bypassing.borrow_mut();
    if !programs.is_empty() {
        let is_among = |holders: &[Holder], pid: u32| holders.iter().any(|holder| holder.pid == pid);
        let at_path = bypassing(&mounted.place());
        let in_mount = mounted.mount.holders();
        *programs =
            at_path.into_iter().filter(|it| is_among(&programs, it.pid) && !is_among(&in_mount, it.pid)).collect();
    }
    crate::buckets::mounted::describe(&programs)
}

/// The message about a dead mount that was cleared.
pub fn uncovered(name: &BucketName, folder: &Path) -> String {
    format!("cleared a dead mount of {name} over {}, left by a node that was killed", folder.display())
}

impl Mounts {
    /// Let `mnt/BUCKET` lead to the folder over which the bucket is mounted.
    pub(super) fn add_link(&self, name: &BucketName, folder: &Path) {
        let link = self.root.mnt().join(name.as_str());
        // An earlier mount may have left its mountpoint. If files were written to that, its guard goes on reporting them.
        if std::fs::remove_dir(&link).is_ok() {
            Guard::release_at(self, &real(&self.root.mnt()).join(name.as_str()));
        }
        if let Err(error) = std::os::unix::fs::symlink(folder, &link) {
            tracing::warn!(bucket = %name, %error, "{} does not lead to its mount", link.display());
        }
    }

    /// Remove that link when the mount is gone, because work through it would no longer be recorded.
    pub(super) fn remove_link(&self, name: &BucketName) {
        let link = self.root.mnt().join(name.as_str());
        // Unlike `stat`, this sends no request to a mount at that path. The link of another bucket is the user's own.
        if link.read_link().is_ok()
            && self.catalog.conf(name).is_ok_and(|conf| is_possible(&conf))
            && let Err(error) = std::fs::remove_file(&link)
        {
            tracing::warn!(bucket = %name, %error, "cannot remove {}", link.display());
        }
    }

    /// The command that mounts a bucket where its user expects it.
    pub fn mount_hint(&self, name: &BucketName) -> String {
        let mount = format!("wizefs mount {name}");
        let Some(conf) = self.catalog.conf(name).ok().filter(|_| !self.is_wanted(name)) else { return mount };
        match Guard::of(self, name).last_place(&conf) {
            Some(place) => format!("{mount} {}", pasted(place)),
            None => mount,
        }
    }

    /// A mount over an encrypted bucket's mount would record its names in the clear, and keep it from being locked.
    pub(super) fn expect_no_vault_in(&self, folder: &Path) -> Result<()> {
        for vault in self.buckets.open_buckets().iter().filter(|bucket| bucket.keys.is_some()) {
            let name = &vault.name;
            if let Some(place) = self.buckets.with_mount(name, Mounted::place).filter(|place| place.starts_with(folder))
            {
                let text = format!("the encrypted bucket {name} is mounted at {}, inside this folder", place.display());
                let hint = format!("wizefs unmount {name}, mount it outside of {}, and try again", pasted(folder));
                return Err(Error::new(Kind::Mountpoint, text).hint(hint));
            }
        }
        Ok(())
    }

    /// At the start, remove the links and the dead mounts that a killed node left for folders mounted in place. Otherwise no command
    /// could reach these folders.
    pub fn uncover_folders(&self) {
        let names = self.catalog.bucket_names();
        names.iter().for_each(|name| self.remove_link(name));
        let mut registry = self.catalog.registry.lock();
        for name in names {
            let Some(place) = registry.mountpoint(&name).map(Path::to_owned) else { continue };
            if registry.backing(&name).is_none_or(|folder| real(&folder) != place) {
                continue;
            }
            match clear_stale_mount(&place).map_err(Error::from) {
                Ok(false) => {}
                Ok(true) => {
                    registry.clear_mountpoint(&name);
                    tracing::info!(bucket = %name, folder = %place.display(), "removed a dead mount");
                    self.uncovered.lock().insert(name, place);
                }
                Err(error) => tracing::error!(bucket = %name, "a dead mount hides its folder: {error}"),
            }
        }
    }

    /// Buckets whose folders were covered by a dead mount of a killed node, with the folders. The mounts were cleared at the
    /// start.
    pub fn uncovered(&self) -> Vec<(BucketName, PathBuf)> {
        self.uncovered.lock().iter().map(|(name, place)| (name.clone(), place.clone())).collect()
    }
}
