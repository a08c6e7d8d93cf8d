//! Decides which versions stay, and stores, drops and erases them.
//!
//! All of that is the work of a [`job::Job`]. The keeper runs jobs in the background, and commands run them when they need the result.
//! [`crate::repositories::budget`] and `thinning` decide which versions are dropped, and `sweep` is the garbage collection.

mod archives;
mod check;
pub mod choice;
mod copy;
mod deleted;
mod doubts;
mod erase;
mod erasing_sweep;
mod excluded;
mod file_reader;
mod fill;
pub mod forget;
mod gaps;
pub mod job;
pub mod keeper;
pub(crate) mod manifests;
pub mod outflow;
mod pending;
mod protection;
pub mod remote;
mod repair_copies;
mod replaced_bytes;
mod report;
mod retrieval;
mod room;
pub mod saved_files;
mod sender;
mod settings;
pub mod shortfall;
mod since;
pub mod store_sweep;
mod sweep;
pub mod tally;
mod thinning;
mod tombstones;
mod undone;

use crate::buckets::OpenBuckets;
use crate::buckets::check_times::CheckTimes;
use crate::catalog::Catalog;
use crate::chain::Chain;
use crate::chain::consensus::Consensus;
use crate::content_source::{ContentSource, CopyProgress};
use crate::holds::Holds;
use crate::members::Members;
use crate::repositories::Repositories;
use crate::run_mode::RunMode;
use crate::services::Storage;
use std::sync::Arc;
use wizefs_datadir::root::Root;
use wizefs_ledger::Ledger;
use wizefs_runner::Runner;

/// Keeps, thins and erases the versions of all buckets, and sends them to the backups.
pub struct Versions {
    root: Root,
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    run_mode: RunMode,
    members: Arc<Members>,
    consensus: Arc<dyn Consensus>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    holds: Arc<Holds>,
    repositories: Arc<Repositories>,
    buckets: Arc<OpenBuckets>,
    check_times: Arc<CheckTimes>,
    copy_progress: Arc<dyn CopyProgress>,
    content_source: Arc<dyn ContentSource>,
    keeper: keeper::Keeper,
}

impl Versions {
    pub(crate) fn new(
        storage: &Storage,
        copy_progress: &Arc<dyn CopyProgress>,
        content_source: &Arc<dyn ContentSource>,
    ) -> Arc<Versions> {
        Arc::new(Versions {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            run_mode: storage.run_mode,
            members: Arc::clone(&storage.members),
            consensus: Arc::clone(&storage.consensus),
            chain: Arc::clone(&storage.chain),
            catalog: Arc::clone(&storage.catalog),
            holds: Arc::clone(&storage.holds),
            repositories: Arc::clone(&storage.repositories),
            buckets: Arc::clone(&storage.buckets),
            check_times: Arc::clone(&storage.check_times),
            copy_progress: Arc::clone(copy_progress),
            content_source: Arc::clone(content_source),
            keeper: keeper::Keeper::default(),
        })
    }
}
