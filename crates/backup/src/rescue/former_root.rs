//! Sets aside what a root has, so that a rescue can take its place. Nothing is deleted.

use super::{Rescue, ledger};
use std::fs::File;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::root::{Root, RootLock, format, make_folder, trial};
use wizefs_datadir::users::Users;
use wizefs_datadir::{config, last_valid};
use wizefs_stores::recovery::Recovery;
use wizefs_stores::settings::{self, RESCUE_FILE};

/// Begins the name of the folder that gets it. A number follows.
const PREFIX: &str = "before-rescue-";
/// That folder until it is complete.
const UNFINISHED: &str = "before-rescue.part";
/// What belongs to a history, beside the settings and the tokens. The root may be the top of a disk, so other names may be anybody's. The alerts stay in force.
const NAMES: [&str; 10] =
    ["buckets", "wizedb.conf", "ledger", "wallets", "stake.keys", "witnessed", "tls", "users", "offsite", format::FILE];

/// What a rescue finds in its root.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Occupant {
    /// No history, or one that `rescue` knows how to treat.
    None,
    /// The history that is being rescued.
    Own,
    Other,
    /// Something that an interrupted rescue has begun to set aside.
    Leaving,
}

pub(super) fn has_history(root: &Root) -> bool {
    let has_entries = |folder| std::fs::read_dir(folder).is_ok_and(|mut entries| entries.next().is_some());
    [root.wallets(), root.ledger(), root.buckets()].iter().any(has_entries)
}

fn last_number(root: &Root) -> Option<u32> {
    names_in(root).filter_map(|name| name.strip_prefix(PREFIX)?.parse().ok()).max()
}

fn folder(root: &Root, number: u32) -> PathBuf {
    root.path().join(format!("{PREFIX}{number}"))
}

/// Where the last rescue has set a history aside.
pub(super) fn last_folder(root: &Root) -> Option<PathBuf> {
    last_number(root).map(|number| folder(root, number))
}

/// A root that cannot be listed fails at the next step.
fn names_in(root: &Root) -> impl Iterator<Item = String> {
    std::fs::read_dir(root.path()).into_iter().flatten().flatten().flat_map(|entry| entry.file_name().into_string())
}

impl Rescue {
    pub fn occupant_of(&self, root: &Root) -> Occupant {
        if self.is_trial || trial::is_trial(root.path()) || settings::folder(root).join(RESCUE_FILE).exists() {
            Occupant::None
        } else if root.path().join(UNFINISHED).exists() {
            Occupant::Leaving
        } else if !has_history(root) {
            Occupant::None
        } else if self.is_of(root) {
            Occupant::Own
        } else {
            Occupant::Other
        }
    }

    fn is_of(&self, root: &Root) -> bool {
        Recovery::load(root).is_ok_and(|own| own.has_key_of(&self.recovery))
    }

    /// Refuse a store that cannot be used, while the root is still untouched.
    pub fn expect_store(&self) -> Result<()> {
        ledger::steps_in(&self.store()?, self).map(drop)
    }

    /// Move the history of a root without a node into a folder in it. Its own packs stay, because the store may lack the newest.
    pub fn set_aside(&self, root: &Root) -> Result<()> {
        let _lock = RootLock::wait(root, || true)?;
        format::expect_known_directory(root)?;
        let unfinished = root.path().join(UNFINISHED);
        make_folder(&unfinished, 0o700)?;

        let mut names: Vec<String> = names_in(root).filter(|name| name.starts_with("health.")).collect();
        names.extend((!self.is_of(root)).then(|| "versions".to_owned()));
        for file in [Users::FILE, config::file::NAME] {
            names.extend([file.to_owned(), last_valid::copy_of(Path::new(file)).display().to_string()]);
        }
        names.extend(NAMES.map(str::to_owned));
        let failed =
            |name: &str, e| Error::io(Kind::Root, format!("cannot set {} aside", root.path().join(name).display()), &e);
        for name in names.iter().filter(|name| root.path().join(name).symlink_metadata().is_ok()) {
            std::fs::rename(root.path().join(name), unfinished.join(name)).map_err(|e| failed(name, e))?;
        }

        let folder = folder(root, last_number(root).unwrap_or(0).saturating_add(1));
        let finished = File::open(&unfinished).and_then(|moved| moved.sync_all());
        finished.and_then(|()| std::fs::rename(&unfinished, folder)).map_err(|e| failed(UNFINISHED, e))
    }
}
