//! The list of all stores, which each of them gets as a small file. So a rescued root knows the others. It has no keys.

use crate::journal::{Health, Position};
use serde::{Deserialize, Serialize};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::root::Root;
use wizefs_ledger::Ledger;
use wizefs_stores::format::{SmallFile, Writer};
use wizefs_stores::recovery::Place;
use wizefs_stores::settings::Settings;
use wizefs_stores::{Slot, identity};

/// Its name among the small files.
pub(super) const FILE: &str = "stores";

#[derive(Serialize, Deserialize)]
struct Listed {
    settings: Settings,
    writers: Vec<Writer>,
}

/// The list for one store, which comes first in it.
pub(super) fn file(root: &Root, ledger: &Ledger, own: Slot) -> Result<SmallFile> {
    let mut all = Settings::readable(root);
    all.sort_by_key(|settings| settings.slot != own);
    let mut list: Vec<Listed> = Vec::new();
    for settings in all {
        list.push(Listed { writers: identity::writers(ledger, settings.slot)?, settings });
    }
    let bytes = serde_json::to_vec(&list).map_err(|e| Error::new(Kind::Internal, e.to_string()))?;
    Ok(SmallFile { mode: 0o600, bytes })
}

/// The other stores in a list.
pub(super) fn others(file: &SmallFile) -> Vec<Place> {
    // That of a newer program names none.
    let list: Vec<Listed> = serde_json::from_slice(&file.bytes).unwrap_or_default();
    list.iter().skip(1).map(|listed| Place::of(&listed.settings)).collect()
}

/// Give a rescued root the name and the rules of its store, and the other stores unless it is a trial.
pub(super) fn inherit(root: &Root, ledger: &Ledger, file: &SmallFile, is_trial: bool) -> Result<()> {
    // The root can do without the list of a newer program.
    let list: Vec<Listed> = serde_json::from_slice(&file.bytes).unwrap_or_default();
    let wanted = if is_trial { 1 } else { Slot::COUNT };

    for (slot, Listed { mut settings, writers }) in Slot::all().zip(list).take(wanted) {
        let mut rows = vec![identity::former_writers_row(slot, &writers)];
        if slot == Slot::FIRST {
            settings = Settings::expect(root, slot)?.with_rules_of(&settings);
        } else {
            let since_us = api::now_us();
            let health =
                Health { since_us, away_since_us: settings.is_folder().then_some(since_us), ..Health::default() };
            rows.extend([Position::new()?.row(slot), health.row(slot)]);
        }
        ledger.write_local(&rows).and_then(|()| ledger.sync())?;
        settings.slot = slot;
        settings.save(root)?;
    }
    Ok(())
}
