//! `ROOT/mounts.json`: what this machine remembers about mounts and mountpoints. A backup does not contain it.

use super::bare::BareFolder;
use crate::api::{MountRequest, WantedBy};
use crate::name::BucketName;
use crate::root::Root;
use crate::state_file;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// A mount that fstab or a unit has asked for. It lasts until the next boot, at which they ask again.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct SystemMount {
    pub(super) by: WantedBy,
    /// Otherwise it comes from a unit, or from a single `mount -t wizefs`.
    is_in_fstab: bool,
    pub(super) request: MountRequest,
    boot: String,
}

impl SystemMount {
    /// Whether it is still wanted after somebody has unmounted it.
    pub(super) fn is_configured(&self) -> bool {
        self.by == WantedBy::Unit || is_in_fstab(&self.request)
    }
}

fn is_in_fstab(request: &MountRequest) -> bool {
    // A container may have none.
    let fstab = std::fs::read("/etc/fstab").unwrap_or_default();
    request.mountpoint.as_deref().is_some_and(|place| mounts_at_boot(&String::from_utf8_lossy(&fstab), place))
}

fn mounts_at_boot(fstab: &str, place: &Path) -> bool {
    fstab.lines().any(|line| match line.split_whitespace().collect::<Vec<&str>>()[..] {
        [source, path, "wizefs" | "fuse.wizefs", options, ..] if !source.starts_with('#') => {
            let is_on_demand = options.split(',').any(|option| matches!(option, "noauto" | "x-systemd.automount"));
            !is_on_demand && Path::new(&path.replace("\\040", " ")) == place
        }
        _ => false,
    })
}

/// A folder whose permissions were removed.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Guarded {
    pub(super) path: PathBuf,
    pub(super) inode: u64,
    pub(super) removed_bits: u32,
    /// Where its file system is mounted.
    pub(super) disk: PathBuf,
    /// The folder, if a late disk is going to cover it.
    #[serde(skip)]
    pub(super) below_disk: Option<Arc<BareFolder>>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Note {
    pub(super) system: Option<SystemMount>,
    pub(super) guarded: Option<Guarded>,
    /// The folders into which files were moved from the mountpoint.
    pub(super) strays: Vec<PathBuf>,
}

/// Only the process with the lock of the root may have one.
pub(crate) struct MountNotes {
    file: PathBuf,
    boot: String,
    all: Mutex<BTreeMap<BucketName, Note>>,
}

impl MountNotes {
    pub(crate) fn open(root: &Root) -> MountNotes {
        let file = root.path().join("mounts.json");
        // No bucket can be opened without it, and that error is reported.
        let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();

        let mut all: BTreeMap<BucketName, Note> = state_file::load(&file).unwrap_or_else(|error| {
            tracing::warn!(%error, "the mounts of fstab are forgotten until they are mounted again");
            BTreeMap::new()
        });
        for note in all.values_mut() {
            note.system.take_if(|system| system.boot != boot || system.is_in_fstab && !system.is_configured());
        }
        MountNotes { file, boot, all: Mutex::new(all) }
    }

    pub(super) fn get(&self, name: &BucketName) -> Note {
        self.all.lock().get(name).cloned().unwrap_or_default()
    }

    /// The buckets whose note fulfils a condition.
    pub(super) fn names(&self, condition: impl Fn(&Note) -> bool) -> Vec<BucketName> {
        self.all.lock().iter().filter(|(_, note)| condition(note)).map(|(name, _)| name.clone()).collect()
    }

    /// Note a request of fstab or a unit. The path of a passfile is saved, and a passphrase is not.
    pub(crate) fn want(&self, name: &BucketName, by: WantedBy, request: &MountRequest) {
        let request = MountRequest { passphrase: None, ..request.clone() };
        let is_in_fstab = is_in_fstab(&request);
        self.change(name, |note| note.system = Some(SystemMount { by, is_in_fstab, request, boot: self.boot.clone() }));
    }

    pub(super) fn change(&self, name: &BucketName, change: impl FnOnce(&mut Note)) {
        let mut all = self.all.lock();
        let before = serde_json::to_value(&*all).ok();
        change(all.entry(name.clone()).or_default());
        all.retain(|_, note| note.system.is_some() || note.guarded.is_some() || !note.strays.is_empty());

        if serde_json::to_value(&*all).ok() != before
            && let Err(error) = state_file::save(&self.file, &*all)
        {
            // Users need their mounts to free a full disk. This node still has the note.
            tracing::warn!(bucket = %name, %error, "the next node will not know this change of its mount");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_lines_that_are_mounted_at_boot_count() {
        let fstab = "a\t/srv/my\\040docs/  wizefs nofail 0 0\r\n#b /b wizefs defaults\nc /c wizefs user,noauto\nd /d ext4 defaults";
        for (place, expected) in [("/srv/my docs", true), ("/b", false), ("/c", false), ("/d", false)] {
            assert_eq!(mounts_at_boot(fstab, Path::new(place)), expected, "{place}");
        }
    }
}
