//! `ROOT/mounts.json`: what this machine remembers about mounts and mountpoints. A backup does not contain it.

use super::fstab;
use crate::catalog::bare_folder::BareFolder;
use crate::catalog::mountpoint::real;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use wizefs_api::name::BucketName;
use wizefs_api::{MountRequest, WantedBy};
use wizefs_datadir::root::Root;
use wizefs_datadir::state_file;

/// A mount that fstab or a unit has asked for. Each node reads fstab again, and each boot forgets the others.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct SystemMount {
    pub(super) by: WantedBy,
    /// Otherwise it comes from a unit, or from a single `mount -t wizefs`.
    is_in_fstab: bool,
    pub(super) request: MountRequest,
    boot: String,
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
    /// The place at which the bucket is wanted, and its last mountpoint. An encrypted one keeps all that it has had.
    pub(super) guards: Vec<Guarded>,
    /// The folders into which files were moved from the mountpoint.
    pub(super) strays: Vec<PathBuf>,
}

/// Only the process with the lock of the root may have one.
pub struct MountNotes {
    root: PathBuf,
    file: PathBuf,
    boot: String,
    all: Mutex<BTreeMap<BucketName, Note>>,
}

impl MountNotes {
    pub fn open(root: &Root) -> MountNotes {
        let file = root.path().join("mounts.json");
        // No bucket can be opened without it, and that error is reported.
        let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();

        let mut all: BTreeMap<BucketName, Note> = state_file::load(&file).unwrap_or_else(|error| {
            tracing::warn!(%error, "the mounts of fstab are forgotten until they are mounted again");
            BTreeMap::new()
        });
        for note in all.values_mut() {
            note.system.take_if(|system| system.boot != boot || system.is_in_fstab);
        }
        for (name, request) in fstab::lines_of(root.path()) {
            let line = SystemMount { by: WantedBy::Fstab, is_in_fstab: true, request, boot: boot.clone() };
            all.entry(name).or_default().system.get_or_insert(line);
        }
        MountNotes { root: root.path().to_owned(), file, boot, all: Mutex::new(all) }
    }

    pub(super) fn get(&self, name: &BucketName) -> Note {
        self.all.lock().get(name).cloned().unwrap_or_default()
    }

    /// The buckets whose note fulfils a condition.
    pub(super) fn names(&self, condition: impl Fn(&Note) -> bool) -> Vec<BucketName> {
        self.all.lock().iter().filter(|(_, note)| condition(note)).map(|(name, _)| name.clone()).collect()
    }

    /// Note a request of fstab or a unit. The path of a passfile is saved, and a passphrase is not.
    pub(super) fn want(&self, name: &BucketName, by: WantedBy, request: &MountRequest) {
        let request = MountRequest { passphrase: None, ..request.clone() };
        let is_in_fstab = by == WantedBy::Fstab && self.is_in_fstab(name, &request);
        self.change(name, |note| note.system = Some(SystemMount { by, is_in_fstab, request, boot: self.boot.clone() }));
    }

    fn is_in_fstab(&self, name: &BucketName, request: &MountRequest) -> bool {
        let place = |request: &MountRequest| request.mountpoint.as_deref().map(real);
        fstab::lines_of(&self.root).iter().any(|(other, line)| other == name && place(line) == place(request))
    }

    /// Forget a mount that has ended, unless a unit or a line of fstab still wants it.
    pub(super) fn forget_unless_configured(&self, name: &BucketName) {
        if self.get(name).system.is_some_and(|it| it.by == WantedBy::Fstab && !self.is_in_fstab(name, &it.request)) {
            self.forget(name);
        }
    }

    /// Forget the request of fstab or a unit. The mountpoint stays guarded for the next boot.
    pub fn forget(&self, name: &BucketName) {
        self.change(name, |note| note.system = None);
    }

    pub(super) fn change(&self, name: &BucketName, change: impl FnOnce(&mut Note)) {
        let mut all = self.all.lock();
        let before = serde_json::to_value(&*all).ok();
        change(all.entry(name.clone()).or_default());
        all.retain(|_, note| note.system.is_some() || !note.guards.is_empty() || !note.strays.is_empty());

        if serde_json::to_value(&*all).ok() != before
            && let Err(error) = state_file::save(&self.file, &*all)
        {
            // Users need their mounts to free a full disk. This node still has the note.
            tracing::warn!(bucket = %name, %error, "the next node will not know this change of its mount");
        }
    }
}
