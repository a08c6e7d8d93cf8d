//! Makes a root from its store: first the `ledger`, the keys and the index of the packs, and then the `files`. Both only read the store.
//!
//! A file in the root says how far that has come. While it exists, no node opens the root.

mod checks;
mod files;
mod former_root;
mod ledger;
mod surroundings;

pub(crate) use former_root::Occupant;

use super::journal::Position;
use super::round::HEIGHT;
use super::{Offsite, store_list, workers};
use crate::api::lines::Watch;
use crate::api::{self, ErrorBody, Rescued};
use crate::config::Config;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::Node;
use crate::node::copies::Copies;
use crate::node::exclusions::Excluder;
use crate::node::versions::Versions;
use crate::offsite::credentials::Credentials;
use crate::offsite::format::{SmallFile, Writer};
use crate::offsite::recovery::{Place, Recovery};
use crate::offsite::settings::{self, RESCUE_FILE, Settings};
use crate::offsite::small_files::SmallFiles;
use crate::offsite::{Slot, Store};
use crate::root::{Root, RootLock, trial};
use crate::warning;
use borsh::{BorshDeserialize, BorshSerialize};
use files::Filled;
use ledger::Source;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use wizefs_ledger::Standing;

/// Where a root comes from.
pub(crate) struct Rescue {
    pub(crate) recovery: Recovery,
    pub(crate) settings: Settings,
    pub(crate) key: Option<Credentials>,
    /// Whether the root only reads the store.
    pub(crate) is_trial: bool,
    /// Whether its files go into a plain folder.
    pub(crate) is_export: bool,
    /// Whether files are left out whose packs the store refuses to give, and whether the room is not checked first.
    pub(crate) is_forced: bool,
    /// Whether files get the numbers of their accounts even if those have other names here.
    pub(crate) keeps_ids: bool,
    /// The later steps of the store are not read.
    pub(crate) last_step: Option<u64>,
}

impl Rescue {
    fn store(&self) -> Result<Store> {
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
    pub(crate) fn height(&self) -> Result<u64> {
        Ok(self.last_files()?.get(HEIGHT).and_then(SmallFile::number).unwrap_or(0))
    }

    /// The other stores that its root had at the last upload.
    pub(crate) fn other_places(&self) -> Result<Vec<Place>> {
        Ok(self.last_files()?.get(store_list::FILE).map(store_list::others).unwrap_or_default())
    }

    /// The store from which the interrupted rescue of a root comes.
    pub(crate) fn begun_at(root: &Root) -> Option<String> {
        let is_begun = settings::folder(root).join(RESCUE_FILE).exists();
        // Without its settings, it begins again.
        Settings::load(root, Slot::FIRST).ok().flatten().filter(|_| is_begun).map(|settings| settings.store)
    }
}

/// How far a rescue has come.
#[derive(Default, BorshSerialize, BorshDeserialize)]
struct Plan {
    writer: Writer,
    /// The small files of the buckets, when the ledger is complete.
    files: Option<SmallFiles>,
    gap: Option<String>,
    unnamed: u64,
    lacks: BTreeSet<String>,
    is_damaged: bool,
}

impl Plan {
    /// That of an interrupted rescue, or a new one for an empty root.
    fn of(root: &Root, Rescue { recovery, is_trial, .. }: &Rescue) -> Result<Plan> {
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

    fn save(&self, root: &Root) -> Result<()> {
        let bytes = borsh::to_vec(self).map_err(|e| Error::io(Kind::Internal, "cannot encode the rescue", &e))?;
        settings::save_secret(root, Slot::FIRST, RESCUE_FILE, &bytes)
    }
}

/// Get back the root of `config`, or continue with that.
///
/// # Errors
/// The root is not empty; the store cannot be used; [`Kind::Damaged`] if it has no valid ledger.
pub(crate) fn rescue(config: &Config, from: &Rescue, watch: Watch<'_>) -> Result<Rescued> {
    let bytes = AtomicU64::new(0);
    let (node, mut plan) = open(config, from, None, &bytes, watch)?;
    let report = || {
        let bytes = bytes.load(Ordering::Relaxed) + Versions::of(&node).remote(Slot::FIRST).fetched_bytes();
        _ = watch(api::Progress { files: Copies::of(&node).updated(), bytes });
    };

    let filled = workers::beside(|| files::fill_all(&node, &mut plan, from), report);
    let claimed = if filled.is_ok() && !from.is_trial { take_over(&node) } else { Ok(()) };
    let closed = node.close();
    let rescued = filled.and_then(|filled| claimed.and(closed).and_then(|()| result(&node, from, plan, filled)))?;
    settings::remove_file(node.root(), Slot::FIRST, RESCUE_FILE).map(|()| rescued)
}

/// A node with the ledger of a trial and no files.
pub(crate) struct Opened {
    pub(crate) node: Arc<Node>,
    /// Why later changes are missing.
    pub(crate) gap: Option<String>,
    pub(crate) files: SmallFiles,
}

/// Open a root from whose past `bucket` can be restored.
///
/// With `is_of_past`, it also finds the replaced contents that wait for their deletion.
pub(crate) fn open_for_restore(
    config: &Config,
    from: &Rescue,
    (bucket, is_of_past): (&BucketName, bool),
    watch: Watch<'_>,
) -> Result<Opened> {
    let (node, plan) = open(config, from, Some((bucket, is_of_past)), &AtomicU64::new(0), watch)?;
    Ok(Opened { node, gap: plan.gap, files: plan.files.unwrap_or_default() })
}

/// Make the ledger, unless an interrupted rescue has done that, and open the root.
fn open(
    config: &Config,
    from: &Rescue,
    restored: Option<(&BucketName, bool)>,
    bytes: &AtomicU64,
    watch: Watch<'_>,
) -> Result<(Arc<Node>, Plan)> {
    let root = Root::new(&config.root);
    Plan::of(&root, from)?;
    let store = from.store()?;
    let source = Source { root: &root, store: &store, from, restored, bytes };
    // A wrong address or key leaves nothing here.
    let steps = ledger::steps_in(&store, from)?;

    crate::root::make_folder(root.path(), 0o755)?;
    let lock = RootLock::wait(&root, || true)?;
    let mut plan = Plan::of(&root, from)?;
    crate::migrations::migrate_files(&root, &lock)?;
    if from.is_trial {
        crate::config::save(&root.path().join(trial::FILE), format!("{}\n", trial::NOTICE).as_bytes(), 0o444)?;
    }
    from.key.iter().try_for_each(|key| key.save(&root, Slot::FIRST))?;
    from.recovery.save(&root)?;
    plan.save(&root)?;
    // An interrupted rescue may have learnt the name of the store. Settings that cannot be read are replaced.
    let earlier = Settings::load(&root, Slot::FIRST).ok().flatten();
    from.settings.clone().with_rules_of(earlier.as_ref().unwrap_or(&from.settings)).save(&root)?;

    if plan.files.is_none() {
        let work = || source.make_ledger(steps, &mut plan);
        workers::beside(work, || _ = watch(api::Progress { files: 0, bytes: bytes.load(Ordering::Relaxed) }))?;
        plan.save(&root)?;
    }
    from.recovery.clone().at(&Settings::readable(&root)).save(&root)?;
    Ok((Node::open_rescued(config, lock)?, plan))
}

/// Claim the store. If that fails, the status says why, and each round tries again.
fn take_over(node: &Node) -> Result<()> {
    let backup = Offsite::of(node).at(Slot::FIRST);
    let claimed = backup.journal(&backup.until_stopping()).and_then(|mut journal| {
        journal.finish_pending()?;
        journal.claim()
    });
    backup.change_health(|health| health.failure = claimed.err().map(|error| ErrorBody::from(&error).error))
}

fn result(node: &Node, from: &Rescue, plan: Plan, filled: Filled) -> Result<Rescued> {
    let health = Offsite::of(node).at(Slot::FIRST).health()?;
    let mut warnings = filled.warnings;
    warnings.extend(node.bucket_names().iter().flat_map(|name| Copies::of(node).take_warnings(name)));

    let named = from.recovery.places();
    if !from.is_trial && !named.is_empty() && named.iter().all(|place| place.store != from.settings.store) {
        let store = crate::name::pasted(&from.settings.store);
        warnings.push(warning::recovery_file_outdated(&store));
    }

    for other in Settings::readable(node.root()).iter().filter(|settings| settings.slot != Slot::FIRST) {
        let (name, store) = (&other.name, crate::name::pasted(&other.store));
        warnings.push(match other.is_folder() {
            true => warning::store_continued(name, &store),
            false => warning::store_needs_key(name, &store),
        });
    }
    if let Some(folder) = former_root::last_folder(node.root()) {
        warnings.push(warning::former_root_kept(&folder.display()));
    }

    // A list that cannot be read admits nobody, and is in the list of problems.
    let mut users = node.users().list().unwrap_or_default();
    users.retain(|user| !user.removed && !user.expired);
    if !from.is_trial && !users.is_empty() {
        warnings.push(warning::tokens_work_again(&Vec::from_iter(users.into_iter().map(|user| user.name))));
    }

    let (buckets, tip) = (node.buckets()?, node.ledger().tip().header);
    if from.is_trial {
        let encrypted = buckets.iter().filter(|bucket| bucket.locked.is_some());
        warnings.extend(encrypted.map(|bucket| warning::passphrase_not_tested(&bucket.origin)));
    }
    let excluded = buckets.iter().map(|it| Excluder::of(node, &it.origin).count_files()).sum::<Result<u64>>()?;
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
        others: node.ledger().standing() == Standing::Together,
    })
}
