//! Keeps the ledger, the keys and the contents of this root in offsite stores. Each of them is a complete `Backup`.
//!
//! `setup` adds and removes a store, and `reattach` continues it at another address. A `round` finds what is new, the `journal`
//! commits it, `sweeps` follow erasures, and `deletion` removes what `retention` finds due. `check` tests a store, and `rescue` makes a
//! root from it. This file does things with all stores.

mod adopted_rights;
mod backup;
mod carrying;
pub mod check;
mod deletion;
mod erasing;
mod independence;
mod journal;
mod problems;
mod pruning;
mod reattach;
mod removal;
mod repair;
pub mod rescue;
mod retention;
mod round;
mod setup;
mod shares;
mod status;
mod store_list;
mod sweeps;
mod trusted_clock;
pub mod workers;

pub use backup::SENDER;
pub use check::CHECKER;
pub use erasing::ErasedIn;
pub use rescue::Rescue;
pub use rescue::former_root::Occupant;

use backup::Backup;
use parking_lot::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use wizefs_admin::health::Inspector;
use wizefs_admin::lifecycle::Lifecycle;
use wizefs_admin::services::Admin;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::lines::Watch;
use wizefs_api::warning::{self, Warning};
use wizefs_api::{self as api, OffsiteStatus};
use wizefs_datadir::root::{Root, trial};
use wizefs_ledger::Ledger;
use wizefs_replication::agreement::Agreement;
use wizefs_replication::copier::Copier;
use wizefs_replication::downloads::Downloads;
use wizefs_replication::holders::Holders;
use wizefs_replication::peers::Peers;
use wizefs_replication::services::Replication;
use wizefs_runner::Runner;
use wizefs_storage::access::Access;
use wizefs_storage::buckets::{OpenBuckets, snapshots};
use wizefs_storage::catalog::Catalog;
use wizefs_storage::chain::Chain;
use wizefs_storage::files::Files;
use wizefs_storage::folders::Folders;
use wizefs_storage::holds::Holds;
use wizefs_storage::repositories::Repositories;
use wizefs_storage::run_mode::RunMode;
use wizefs_storage::services::Storage;
use wizefs_storage::versions::Versions;
use wizefs_storage::wallets::Wallets;
use wizefs_stores::settings::{self, Settings};
use wizefs_stores::{Slot, Stop};

/// How long a proof waits until a store has its block.
const PROOF_TIMEOUT: Duration = Duration::from_secs(10);
/// How long another machine waits for that.
const BRIEF_TIMEOUT: Duration = Duration::from_millis(1500);

/// The backups of this data directory.
pub struct Offsite {
    root: Root,
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    run_mode: RunMode,
    agreement: Arc<Agreement>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    holds: Arc<Holds>,
    repositories: Arc<Repositories>,
    buckets: Arc<OpenBuckets>,
    access: Arc<Access>,
    downloads: Arc<Downloads>,
    versions: Arc<Versions>,
    files: Arc<Files>,
    wallets: Arc<Wallets>,
    holders: Arc<Holders>,
    copier: Arc<Copier>,
    lifecycle: Arc<Lifecycle>,
    inspector: Arc<Inspector>,
    stores: [backup::State; Slot::COUNT],
    /// Held while a store is added or removed.
    changing: Mutex<()>,
    /// When the first round of a node that stops has begun.
    stopping_since: OnceLock<Instant>,
}

impl Offsite {
    pub fn new(
        storage: &Storage,
        peers: &Peers,
        folders: &Folders,
        replication: &Replication,
        admin: &Admin,
    ) -> Arc<Offsite> {
        Arc::new(Offsite {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            run_mode: storage.run_mode,
            agreement: Arc::clone(&peers.agreement),
            chain: Arc::clone(&storage.chain),
            catalog: Arc::clone(&storage.catalog),
            holds: Arc::clone(&storage.holds),
            repositories: Arc::clone(&storage.repositories),
            buckets: Arc::clone(&storage.buckets),
            access: Arc::clone(&storage.access),
            downloads: Arc::clone(&peers.downloads),
            versions: Arc::clone(&folders.versions),
            files: Arc::clone(&folders.files),
            wallets: Arc::clone(&folders.wallets),
            holders: Arc::clone(&replication.holders),
            copier: Arc::clone(&replication.copier),
            lifecycle: Arc::clone(&admin.lifecycle),
            inspector: Arc::clone(&admin.inspector),
            stores: Default::default(),
            changing: Mutex::default(),
            stopping_since: OnceLock::default(),
        })
    }

    fn at(&self, slot: Slot) -> Backup<'_> {
        Backup { offsite: self, slot, state: &self.stores[slot.number()] }
    }

    fn all(&self) -> Vec<Backup<'_>> {
        Slot::used(&self.root).into_iter().map(|slot| self.at(slot)).collect()
    }

    /// Whether this root writes to a store.
    fn is_used(&self) -> bool {
        settings::is_set(&self.root) && !trial::is_trial(self.root.path())
    }

    /// Refuse a root without a store, or with settings that cannot be used.
    fn expect_any(&self) -> Result<()> {
        if !Settings::readable(&self.root).is_empty() {
            return Ok(());
        }
        self.all().first().ok_or_else(settings::no_store)?.settings().map(drop)
    }

    /// The stores that are there now.
    ///
    /// # Errors
    /// There is none.
    fn connected(&self, stop: &Stop) -> Result<Vec<Backup<'_>>> {
        let all = self.all();
        let absences = wizefs_runner::parallel::map(Slot::COUNT, &all, |backup| backup.absence(stop));
        let connected = all.iter().zip(&absences).filter(|(_, absence)| absence.is_none());
        let connected: Vec<Backup<'_>> = connected.map(|(backup, _)| *backup).collect();
        match absences.into_iter().flatten().next() {
            Some(error) if connected.is_empty() && all.len() > 1 => {
                Err(Error { message: format!("no store is connected: {error}"), ..error })
            }
            Some(error) if connected.is_empty() => Err(error),
            _ => Ok(connected),
        }
    }

    /// Make a round for each store that was there when it was last tried, which ends after `timeout`.
    fn rounds_within(&self, timeout: Duration) -> Vec<(Backup<'_>, Result<()>)> {
        let mut tried = if self.is_used() { self.all() } else { Vec::new() };
        if !tried.iter().all(Backup::is_away) {
            tried.retain(|backup| !backup.is_away());
        }
        let results = wizefs_runner::parallel::map(Slot::COUNT, &tried, |backup| backup.round_within(timeout));
        tried.into_iter().zip(results).collect()
    }

    /// Send what is new, but wait only a moment. That has worked if any store has it, because a rescue takes the newest.
    fn flush_within(&self, timeout: Duration) -> Result<()> {
        let results = self.rounds_within(timeout).into_iter().map(|(backup, result)| backup.named(result));
        results.reduce(|first, next| if first.is_err() && next.is_ok() { next } else { first }).unwrap_or(Ok(()))
    }

    pub fn flush(&self) -> Result<()> {
        self.flush_within(PROOF_TIMEOUT)
    }

    /// Send the last changes before a node ends. A failure is left in a file, for the command that waits for the end.
    fn last_round(&self) {
        let root = &self.root;
        let noted = match self.flush().and_then(|()| self.expect_contents_sent()) {
            Ok(()) => settings::remove_file(root, Slot::FIRST, settings::UNSENT_FILE),
            Err(error) => {
                tracing::warn!(%error, "the last changes are not in the offsite store");
                settings::save_secret(root, Slot::FIRST, settings::UNSENT_FILE, error.message.as_bytes())
            }
        };
        if let Err(error) = noted {
            tracing::warn!(%error, "cannot note how the last upload has ended");
        }
    }

    fn expect_contents_sent(&self) -> Result<()> {
        let lacks = if self.is_used() { self.status()?.lacks } else { Vec::new() };
        if lacks.is_empty() { Ok(()) } else { Err(Error::new(Kind::NotKept, wizefs_api::error::listed(&lacks))) }
    }

    /// Upload a restriction at once. Returns a warning if a rescue would lift it.
    pub fn secure_restriction(&self) -> Option<Warning> {
        let error = self.flush().err()?;
        Some(warning::backup_lacks_change(&error))
    }

    /// Refuse to show this log to a cosigner or a main chain if another root has taken its place, because they would then refuse that one.
    pub fn expect_not_replaced(&self) -> Result<()> {
        for backup in self.all() {
            let stopped = backup.health()?.stopped.map(|error| Error::from(api::ErrorBody { error }));
            stopped.filter(|error| error.kind == Kind::Busy).map_or(Ok(()), Err)?;
        }
        Ok(())
    }

    /// Send what is new while another machine waits for an answer. A failure is in the list of problems.
    pub fn secure_briefly(&self) {
        drop(self.flush_within(BRIEF_TIMEOUT));
    }

    /// Send the blocks and anchors so far, because somebody else is about to see them. Returns a warning if that fails.
    pub fn secure_log(&self) -> Option<Warning> {
        // The round reports rows that cannot be read.
        let is_sent = self.all().iter().any(|backup| backup.has_whole_log().unwrap_or(false));
        let error = if is_sent { None } else { self.flush().err() };
        error.map(|error| warning::backup_lacks_log(&error))
    }

    /// Make everything final, and send it to each store that is there.
    pub fn sync(&self, lists: bool, watch: Watch<'_>) -> Result<OffsiteStatus> {
        self.expect_any()?;
        self.watched(watch, |stop| {
            let mut names = self.catalog.bucket_names();
            names.retain(|name| !wizefs_storage::catalog::disks::is_hanging(&self.catalog, name));
            names.iter().for_each(|name| self.files.keep_outside_edits(name));
            snapshots::request(&self.buckets, None);
            if let Err(error) = self.files.sync(None, false) {
                tracing::debug!(%error, "only what is final already is sent");
            }
            names.iter().for_each(|name| self.versions.catch_up(name));

            let connected = self.connected(stop)?;
            let results = wizefs_runner::parallel::map(Slot::COUNT, &connected, |it| it.named(it.sync(lists, stop)));
            results.into_iter().collect::<Result<()>>()?;
            self.status()
        })
    }

    /// Do work whose bytes `watch` sees, and which it can stop.
    fn watched<T: Send>(&self, watch: Watch<'_>, work: impl FnOnce(&Stop) -> Result<T> + Send) -> Result<T> {
        let moved = || Slot::all().map(|slot| self.at(slot).moved_bytes()).sum::<u64>();
        let (before, stopping, is_left) = (moved(), self.runner.stopping(), Arc::new(AtomicBool::new(false)));
        let stop: Stop = {
            let is_left = Arc::clone(&is_left);
            Arc::new(move || *stopping.borrow() || is_left.load(Ordering::Relaxed))
        };
        workers::beside(
            || work(&stop),
            || {
                let flow = watch(api::Progress { files: 0, bytes: moved() - before });
                is_left.fetch_or(flow.is_break(), Ordering::Relaxed);
            },
        )
    }
}

/// Remove what a crash has left of a check.
pub fn sweep(root: &Root) {
    Slot::all().for_each(|slot| drop(check::Scratch::of(root, slot)));
}
