//! Brings the data of earlier releases to the current format, so that no other code has to know theirs.
//!
//! Three parts have a number each, which lies beside them. So old data brings its own number along when it comes back, as from a
//! backup or a copy of `ledger/`.
//!
//! | part | its number | migrated |
//! |---|---|---|
//! | the files of the data directory | `format.json` | as soon as the lock is held |
//! | the private rows of the ledger | the row `format` | before the node uses the ledger |
//! | the rows and versions of a bucket | the row `format/` and its id | when the node starts, or else before its first use |
//!
//! A number is raised after the last step. So each step must be able to continue after a kill, and must leave data alone that has the
//! new form already.

mod access_tokens;
mod backup_index;
mod backup_position;
pub(crate) mod backup_progress;
mod backup_settings;
mod ledger_mode;
mod mount_guards;
pub mod news;
mod past_index;
mod safe_defaults;
mod second_history;
mod small_file;
mod tables;
pub(crate) mod versions;

use crate::catalog::Catalog;
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::registry::Registry;
use wizefs_datadir::root::format::{self, CURRENT, Numbers};
use wizefs_datadir::root::{Root, RootLock};
use wizefs_ledger::{BucketId, Ledger};

/// Steps in their order, each with the format to which it leads.
type Steps<Step> = &'static [(u32, Step)];
type FileStep = fn(&Root) -> Result<()>;
type LedgerStep = fn(&Root, &Ledger) -> Result<()>;
/// It must not open the bucket or its versions, because both wait for it.
type BucketStep = fn(&Migrations, &BucketId) -> Result<()>;

/// Settings that people repair or put back by hand, also after the migration. They show their own form, so each start converts them.
const CONVERSIONS: &[FileStep] = &[access_tokens::flatten, backup_settings::add_name];
const FILE_STEPS: Steps<FileStep> = &[
    (1, mount_guards::make_list),
    (1, safe_defaults::give_roles),
    (1, safe_defaults::keep_authors_off),
    (1, safe_defaults::announce_settings),
];
const LEDGER_STEPS: Steps<LedgerStep> = &[
    (1, ledger_mode::make_private),
    (1, second_history::note_forks),
    (1, backup_position::move_lost_packs),
    (1, backup_progress::drop_replaced),
    (1, past_index::discard),
];
const BUCKET_STEPS: Steps<BucketStep> = &[
    (1, backup_index::split),
    (1, versions::turn_on_for_sites),
    (1, versions::move_automatic_space),
    (1, versions::convert_rows),
    (1, versions::recount_under_stake),
    (1, tables::add_lost_rows),
];
/// The key of the ledger's number. That of a bucket continues with a slash and its id.
const ROW: &[u8] = b"format";

/// Brings the rows and versions of each bucket to the current format.
pub struct Migrations {
    ledger: Arc<Ledger>,
    catalog: Arc<Catalog>,
    current: Mutex<BTreeSet<BucketId>>,
    /// One bucket is migrated at a time.
    migrating: Mutex<()>,
}

impl Migrations {
    pub(crate) fn new(ledger: &Arc<Ledger>, catalog: &Arc<Catalog>) -> Arc<Migrations> {
        Arc::new(Migrations {
            ledger: Arc::clone(ledger),
            catalog: Arc::clone(catalog),
            current: Mutex::default(),
            migrating: Mutex::default(),
        })
    }
}

/// The steps that data of this format still needs.
fn steps_after<Step: Copy>(format: u32, steps: Steps<Step>) -> impl Iterator<Item = Step> {
    steps.iter().filter(move |(target, _)| *target > format).map(|(_, step)| *step)
}

/// Migrate the files of a data directory. From the first step on, older programs refuse it.
pub fn migrate_files(root: &Root, _lock: &RootLock) -> Result<()> {
    let Numbers { migrated, .. } = Numbers::load(root)?;
    let convert = || CONVERSIONS.iter().try_for_each(|step| step(root));
    if migrated >= CURRENT {
        return convert();
    }

    Registry::open(root.path())?.bar_unnumbered_releases()?;
    Numbers { format: CURRENT, migrated }.save(root)?;
    convert()?;
    steps_after(migrated, FILE_STEPS).try_for_each(|step| step(root))?;
    Numbers { format: CURRENT, migrated: CURRENT }.save(root)
}

/// Migrate the private rows that belong to no bucket.
pub fn migrate_ledger(root: &Root, ledger: &Ledger) -> Result<()> {
    let run = |format| steps_after(format, LEDGER_STEPS).try_for_each(|step| step(root, ledger));
    match migrate_rows(ledger, ROW, "the ledger", run) {
        // It takes no changes, and the node must start to say what is damaged.
        Err(error) if error.kind == Kind::LedgerDamaged => {
            tracing::debug!(%error, "the ledger is migrated after its repair");
            Ok(())
        }
        migrated => migrated,
    }
}

/// Migrate all buckets of a node that starts. One that fails is tried again when it is used, and reports its error then.
pub fn migrate_buckets(migrations: &Migrations) {
    let ids: Vec<BucketId> =
        migrations.catalog.with_confs(|confs| confs.values().filter_map(|conf| conf.id.parse().ok()).collect());
    for id in ids {
        if let Err(error) = migrate_bucket(migrations, &id) {
            tracing::warn!(bucket = %id, %error, "the bucket cannot be used yet");
        }
    }
}

/// Migrate a bucket, which may be deleted. Call this before its files or its versions are opened.
pub fn migrate_bucket(migrations: &Migrations, id: &BucketId) -> Result<()> {
    let is_current = || migrations.current.lock().contains(id);
    if is_current() {
        return Ok(());
    }
    let _one_at_a_time = migrations.migrating.lock();
    if is_current() {
        return Ok(());
    }

    let run = |format| steps_after(format, BUCKET_STEPS).try_for_each(|step| step(migrations, id));
    migrate_rows(&migrations.ledger, &[ROW, b"/", &id.0].concat(), "the bucket", run)?;
    migrations.current.lock().insert(*id);
    Ok(())
}

/// Migrate the part whose number is in the row `key`. `run` gets that number, and does the steps after it.
fn migrate_rows(ledger: &Ledger, key: &[u8], what: &str, run: impl FnOnce(u32) -> Result<()>) -> Result<()> {
    let row = ledger.local(key)?;
    let format = row.and_then(|bytes| bytes.try_into().ok()).map_or(0, u32::from_be_bytes);
    format::expect_known(what, format)?;
    if format == CURRENT {
        return Ok(());
    }

    run(format).map_err(|error| Error { message: format!("cannot migrate {what}: {error}"), ..error })?;

    // The ledger keeps the order of its writes, so the number is never on the disk without the rows of the steps.
    let number = (key.to_vec(), Some(CURRENT.to_be_bytes().to_vec()));
    if let Err(error) = ledger.write_local(&[number]).and_then(|()| ledger.sync()) {
        // A full or damaged ledger can still be read. The next node repeats the steps.
        tracing::debug!(%error, "the format of {what} is not noted");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn targets<Step>(steps: Steps<Step>) -> Vec<u32> {
        steps.iter().map(|(target, _)| *target).collect()
    }

    #[test]
    fn the_steps_lead_in_order_to_the_current_format() {
        let all = [targets(FILE_STEPS), targets(LEDGER_STEPS), targets(BUCKET_STEPS)];
        assert!(all.iter().all(|targets| targets.is_sorted()), "{all:?}");
        assert_eq!(all.iter().flatten().max(), Some(&CURRENT));
    }
}
