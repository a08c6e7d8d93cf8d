//! `ROOT/mounts.json`: what this machine remembers about mounts and mountpoints. A backup does not contain it.

use crate::api::{MountRequest, WantedBy};
use crate::name::BucketName;
use crate::root::Root;
use crate::state_file;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::PathBuf;

/// A mount that fstab or a unit has asked for. It lasts until the next boot, at which they ask again.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct SystemMount {
    pub(super) by: WantedBy,
    pub(super) request: MountRequest,
    boot: String,
}

/// A folder whose write permissions were removed.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Guarded {
    pub(super) path: PathBuf,
    pub(super) inode: u64,
    pub(super) removed_bits: u32,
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
            note.system.take_if(|system| system.boot != boot);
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
        self.change(name, |note| note.system = Some(SystemMount { by, request, boot: self.boot.clone() }));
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
