//! Opens a node for a data directory that is being restored from a backup.

use crate::Node;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use wizefs_api::error::Result;
use wizefs_api::lines::Watch;
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, Rescued};
use wizefs_backup::rescue::ledger::{self, Source};
use wizefs_backup::rescue::{Plan, Rescue, files, result, take_over};
use wizefs_backup::workers;
use wizefs_datadir::config::Config;
use wizefs_datadir::root::{Root, RootLock, trial};
use wizefs_stores::Slot;
use wizefs_stores::settings::{self, RESCUE_FILE, Settings};
use wizefs_stores::small_files::SmallFiles;

/// Get back the root of `config`, or continue with that.
///
/// # Errors
/// The root is not empty; the store cannot be used; `Kind::Damaged` if it has no valid ledger.
pub fn rescue(config: &Config, from: &Rescue, watch: Watch<'_>) -> Result<Rescued> {
    let bytes = AtomicU64::new(0);
    let (node, mut plan) = open(config, from, None, &bytes, watch)?;
    let report = || {
        let bytes = bytes.load(Ordering::Relaxed) + node.versions.remote(Slot::FIRST).fetched_bytes();
        _ = watch(api::Progress { files: node.copier.updated(), bytes });
    };

    let filled = workers::beside(|| files::fill_all(&node.offsite, &mut plan, from), report);
    let claimed = if filled.is_ok() && !from.is_trial { take_over(&node.offsite) } else { Ok(()) };
    let closed = node.close();
    let rescued =
        filled.and_then(|filled| claimed.and(closed).and_then(|()| result(&node.offsite, from, plan, filled)))?;
    settings::remove_file(&node.root, Slot::FIRST, RESCUE_FILE).map(|()| rescued)
}

/// A node with the ledger of a trial and no files.
pub struct Opened {
    pub node: Arc<Node>,
    /// Why later changes are missing.
    pub gap: Option<String>,
    pub files: SmallFiles,
}

/// Open a root from whose past `bucket` can be restored.
///
/// With `is_of_past`, it also finds the replaced contents that wait for their deletion.
pub fn open_for_restore(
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

    wizefs_datadir::root::make_folder(root.path(), 0o755)?;
    let lock = RootLock::wait(&root, || true)?;
    let mut plan = Plan::of(&root, from)?;
    wizefs_storage::migrations::migrate_files(&root, &lock)?;
    if from.is_trial {
        wizefs_datadir::config::save(&root.path().join(trial::FILE), format!("{}\n", trial::NOTICE).as_bytes(), 0o444)?;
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
