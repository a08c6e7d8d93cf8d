//! Makes a root from its store: first the `ledger`, the keys and the index of the packs, and then the `files`. Both only read the store.
//!
//! A file in the root says how far that has come. While it exists, no node opens the root.

mod checks;
pub mod files;
pub(crate) mod former_root;
pub mod ledger;
mod surroundings;

use crate::journal::Position;
use crate::round::HEIGHT;
use crate::{Offsite, store_list};
use borsh::{BorshDeserialize, BorshSerialize};
use files::Filled;
use std::collections::BTreeSet;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, ErrorBody, Rescued, warning};
use wizefs_datadir::root::{Root, trial};
use wizefs_ledger::Standing;
use wizefs_storage::files::exclusions::Excluder;
use wizefs_stores::credentials::Credentials;
use wizefs_stores::format::{SmallFile, Writer};
use wizefs_stores::recovery::{Place, Recovery};
use wizefs_stores::settings::{self, RESCUE_FILE, Settings};
use wizefs_stores::small_files::SmallFiles;
use wizefs_stores::{Slot, Store};

/// Where a root comes from.
pub struct Rescue {
    pub recovery: Recovery,
    pub settings: Settings,
    pub key: Option<Credentials>,
    /// Whether the root only reads the store.
    pub is_trial: bool,
    /// Whether its files go into a plain folder.
    pub is_export: bool,
    /// Whether files are left out whose packs the store refuses to give, and whether the room is not checked first.
    pub is_forced: bool,
    /// Whether files get the numbers of their accounts even if those have other names here.
    pub keeps_ids: bool,
    /// The later steps of the store are not read.
    pub last_step: Option<u64>,
}

impl Rescue {
    pub fn store(&self) -> Result<Store> {
        Store::new(&self.settings, self.key.as_ref(), &self.recovery, Arc::new(|| false))
    }

    /// The small files of the last steps, back to one that has the height.
    fn last_files(&self) -> Result<SmallFiles> {
        let store = self.store()?;
        let mut files = SmallFiles::new();
        for number in ledger::steps_in(&store, self)?.into_iter().rev() {
            let Some(step) = store.last_readable(std::iter::once(number))? else { continue };
            for (name, file) in step.changes.files {
                if let Some(file) = file {
                    files.entry(name).or_insert(file);
                }
            }
            if files.contains_key(HEIGHT) || step.base.is_some() {
                break;
            }
        }
        Ok(files)
    }

    /// The height of the last block in the store. That of an older version counts as 0.
    pub fn height(&self) -> Result<u64> {
        Ok(self.last_files()?.get(HEIGHT).and_then(SmallFile::number).unwrap_or(0))
    }

    /// The other stores that its root had at the last upload.
    pub fn other_places(&self) -> Result<Vec<Place>> {
        Ok(self.last_files()?.get(store_list::FILE).map(store_list::others).unwrap_or_default())
    }

    /// The store from which the interrupted rescue of a root comes.
    pub fn begun_at(root: &Root) -> Option<String> {
        let is_begun = settings::folder(root).join(RESCUE_FILE).exists();
        // Without its settings, it begins again.
        Settings::load(root, Slot::FIRST).ok().flatten().filter(|_| is_begun).map(|settings| settings.store)
    }
}

/// How far a rescue has come.
#[derive(Default, BorshSerialize, BorshDeserialize)]
pub struct Plan {
    writer: Writer,
    /// The small files of the buckets, when the ledger is complete.
    pub files: Option<SmallFiles>,
    pub gap: Option<String>,
    unnamed: u64,
    lacks: BTreeSet<String>,
    is_damaged: bool,
}

impl Plan {
    /// That of an interrupted rescue, or a new one for an empty root.
    pub fn of(root: &Root, Rescue { recovery, is_trial, .. }: &Rescue) -> Result<Plan> {
        let was_trial = trial::is_trial(root.path());
        if was_trial && !is_trial {
            let error = Error::new(Kind::Root, format!("{} is the root of a trial", root.path().display()));
            return Err(error.hint("remove that folder, or choose another one with --root DIR"));
        }
        if let Ok(saved) = std::fs::read(settings::folder(root).join(RESCUE_FILE))
            && was_trial == *is_trial
            && Recovery::load(root).is_ok_and(|own| own.has_key_of(recovery))
        {
            return borsh::from_slice(&saved)
                .map_err(|e| Error::io(Kind::ConfigParse, "cannot continue the rescue", &e));
        }
        if former_root::has_history(root) {
            let error = Error::new(Kind::Root, format!("{} has a history already", root.path().display()));
            let hint = "a rescue needs a root without buckets: move that folder away, or choose another one with --root DIR. \
                Afterwards, copy the newer files from its buckets/*/data into the mounts";
            return Err(error.hint(hint));
        }
        Ok(Plan { writer: Position::new()?.writer, ..Plan::default() })
    }

    pub fn save(&self, root: &Root) -> Result<()> {
        let bytes = borsh::to_vec(self).map_err(|e| Error::io(Kind::Internal, "cannot encode the rescue", &e))?;
        settings::save_secret(root, Slot::FIRST, RESCUE_FILE, &bytes)
    }
}

/// Claim the store. If that fails, the status says why, and each round tries again.
pub fn take_over(offsite: &Offsite) -> Result<()> {
    let backup = offsite.at(Slot::FIRST);
    let claimed = backup.journal(&backup.until_stopping()).and_then(|mut journal| {
        journal.finish_pending()?;
        journal.claim()
    });
    backup.change_health(|health| health.failure = claimed.err().map(|error| ErrorBody::from(&error).error))
}

pub fn result(offsite: &Offsite, from: &Rescue, plan: Plan, filled: Filled) -> Result<Rescued> {
    let health = offsite.at(Slot::FIRST).health()?;
    let mut warnings = filled.warnings;
    warnings.extend(offsite.catalog.bucket_names().iter().flat_map(|name| offsite.copier.take_warnings(name)));

    let named = from.recovery.places();
    if !from.is_trial && !named.is_empty() && named.iter().all(|place| place.store != from.settings.store) {
        let store = wizefs_api::name::pasted(&from.settings.store);
        warnings.push(warning::recovery_file_outdated(&store));
    }

    for other in Settings::readable(&offsite.root).iter().filter(|settings| settings.slot != Slot::FIRST) {
        let (name, store) = (&other.name, wizefs_api::name::pasted(&other.store));
        warnings.push(match other.is_folder() {
            true => warning::store_continued(name, &store),
            false => warning::store_needs_key(name, &store),
        });
    }
    if let Some(folder) = former_root::last_folder(&offsite.root) {
        warnings.push(warning::former_root_kept(&folder.display()));
    }

    // A list that cannot be read admits nobody, and is in the list of problems.
    let mut users = offsite.access.users().list().unwrap_or_default();
    users.retain(|user| !user.removed && !user.expired);
    if !from.is_trial && !users.is_empty() {
        warnings.push(warning::tokens_work_again(&Vec::from_iter(users.into_iter().map(|user| user.name))));
    }

    let (buckets, tip) = (offsite.buckets.buckets()?, offsite.ledger.tip().header);
    if from.is_trial {
        let encrypted = buckets.iter().filter(|bucket| bucket.locked.is_some());
        warnings.extend(encrypted.map(|bucket| warning::passphrase_not_tested(&bucket.origin)));
    }
    let excluded =
        buckets.iter().map(|it| Excluder::of(&offsite.files, &it.origin).count_files()).sum::<Result<u64>>()?;
    Ok(Rescued {
        v: api::V,
        store: from.settings.store.clone(),
        trial: from.is_trial,
        newer: filled.newer,
        incomplete: filled.is_incomplete,
        whole: plan.lacks.is_empty() && plan.gap.is_none() && filled.newer == 0 && !filled.is_incomplete,
        block: tip.height,
        time: api::time_of(tip.time_us),
        buckets: buckets.len() as u64,
        files: buckets.iter().map(|bucket| bucket.files).sum::<u64>().saturating_sub(excluded),
        excluded,
        lacks: Vec::from_iter(plan.lacks),
        damaged: plan.is_damaged,
        moved: filled.moved,
        warnings,
        unnamed: plan.unnamed,
        gap: plan.gap,
        problem: health.stopped.or(health.failure).filter(|_| !from.is_trial),
        others: offsite.ledger.standing() == Standing::Together,
    })
}
