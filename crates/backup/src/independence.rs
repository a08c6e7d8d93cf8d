//! Whether a folder store can be lost together with the files that it backs up. Only the mount table and sysfs are read, so a
//! disk that hangs does not matter.

use crate::backup::Backup;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use wizefs_fs::{MountEntry, mount_holding, mount_table};
use wizefs_stores::settings::Address;

/// These end with the machine's power, or with a container.
const VOLATILE: [&str; 4] = ["tmpfs", "ramfs", "devtmpfs", "overlay"];

/// The disks below a block device, by their folders in sysfs: that of a partition, and those of LVM, LUKS and RAID.
fn disks_below(device: &Path) -> BTreeSet<PathBuf> {
    let Ok(device) = device.canonicalize() else { return BTreeSet::new() };
    if let Some(disk) = device.parent().filter(|_| device.join("partition").exists()) {
        return disks_below(disk);
    }
    // A real disk has none.
    let parts = std::fs::read_dir(device.join("slaves")).into_iter().flatten().flatten();
    let disks: BTreeSet<PathBuf> = parts.flat_map(|part| disks_below(&part.path())).collect();
    if disks.is_empty() { BTreeSet::from([device]) } else { disks }
}

/// What a mount depends on: its disks, its ZFS pool, or else its source.
fn media_of(mount: &MountEntry, sysfs: &Path) -> BTreeSet<PathBuf> {
    if mount.file_system == "zfs" {
        return mount.source.iter().take(1).map(PathBuf::from).collect();
    }
    let number = format!("{}:{}", rustix::fs::major(mount.device), rustix::fs::minor(mount.device));
    let mut media = disks_below(&sysfs.join("dev/block").join(number));
    // btrfs makes its numbers up.
    if media.is_empty() && mount.source.starts_with("/dev") {
        let device = mount.source.canonicalize().unwrap_or_else(|_| mount.source.clone());
        media = disks_below(&sysfs.join("class/block").join(device.file_name().unwrap_or_default()));
    }
    if media.is_empty() { BTreeSet::from([mount.source.clone()]) } else { media }
}

/// The paths have no symbolic links.
fn is_independent(store: &Path, places: &[PathBuf], mut table: Vec<MountEntry>, sysfs: &Path) -> bool {
    // The files of a bucket that is mounted in place are on the disk below.
    table.retain(|mount| mount.bucket.is_none());
    let Some(mount) = mount_holding(&table, store) else { return false };
    let media = media_of(mount, sysfs);
    let mut others = places.iter().filter_map(|place| mount_holding(&table, place));
    !VOLATILE.contains(&mount.file_system.as_str()) && others.all(|other| media_of(other, sysfs).is_disjoint(&media))
}

impl Backup<'_> {
    /// Whether the store is a folder on a disk of the root or of an adopted folder, or on no disk at all.
    pub(super) fn is_on_same_disk(&self) -> bool {
        let address = self.settings().and_then(|settings| settings.address());
        let Ok(Address::Folder(store)) = address else { return false };
        let real = |path: &Path| path.canonicalize().unwrap_or_else(|_| path.to_owned());

        let mut places = vec![real(self.offsite.root.path())];
        places.extend(self.offsite.catalog.with_confs(|confs| {
            confs.values().filter(|conf| conf.adopted).map(|conf| conf.originpath.clone()).collect::<Vec<PathBuf>>()
        }));
        // Without the table, nothing vouches for the store.
        !is_independent(&real(&store), &places, mount_table().unwrap_or_default(), Path::new("/sys"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::symlink;

    #[test]
    fn a_store_is_independent_only_on_another_disk_or_machine() {
        let sysfs = tempfile::tempdir().unwrap();
        let at = |path: &str| sysfs.path().join(path);
        for folder in ["dev/block", "class/block", "sda/sda1", "sda/sda2", "sda/sda3", "sdb/sdb1", "dm-0/slaves"] {
            std::fs::create_dir_all(at(folder)).unwrap();
        }
        for partition in ["sda/sda1", "sda/sda2", "sda/sda3", "sdb/sdb1"] {
            std::fs::write(at(partition).join("partition"), "").unwrap();
        }
        for (link, device) in [
            ("dev/block/8:1", "sda/sda1"),
            ("dev/block/8:17", "sdb/sdb1"),
            ("dev/block/254:0", "dm-0"),
            ("dm-0/slaves/sda2", "sda/sda2"),
            ("class/block/nosuch3", "sda/sda3"),
        ] {
            symlink(at(device), at(link)).unwrap();
        }
        let table = wizefs_fs::fuse::parse_mount_table(
            b"1 0 8:1 / / - ext4 /dev/root
2 1 254:0 / /lvm - xfs /dev/mapper/data
3 1 0:40 /home /subvolume - btrfs /dev/nosuch3
4 1 8:17 / /usb - ext4 /dev/sdb1
5 1 0:41 / /memory - tmpfs none
6 1 0:42 / /container - overlay overlay
7 1 0:43 / /nas - nfs4 nas:/backup
8 1 0:44 / /tank/docs - zfs tank/docs
9 1 0:45 / /tank/backup - zfs tank/backup
10 1 0:46 / /other - zfs other/backup
11 4 0:47 / /usb/photos - fuse.wizefs wizefs:photos",
        );
        let judge = |store: &str, adopted: &str| {
            is_independent(Path::new(store), &["/var/lib/wizefs".into(), adopted.into()], table.clone(), sysfs.path())
        };

        for store in ["/backup", "/lvm/a", "/subvolume/a", "/memory/a", "/container/a", "/tank/backup"] {
            assert!(!judge(store, "/tank/docs"), "{store}");
        }
        for store in ["/usb/office", "/nas/office", "/other"] {
            assert!(judge(store, "/tank/docs"), "{store}");
        }
        assert!(!judge("/usb/office", "/usb/photos"));
    }
}
