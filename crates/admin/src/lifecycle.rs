//! The life of a bucket, from its creation to its deletion.

mod backings;
mod create;
pub mod delete;
mod deleted;
pub mod imports;
mod passphrase;
mod remounting;
pub mod rescue;
mod settings;

use crate::retention::Retention;
use std::sync::{Arc, Weak};
use wizefs_datadir::root::Root;
use wizefs_ledger::Ledger;
use wizefs_replication::agreement::Agreement;
use wizefs_replication::cluster::Cluster;
use wizefs_replication::copier::Copier;
use wizefs_replication::holders::Holders;
use wizefs_replication::local_copies::LocalCopies;
use wizefs_replication::peers::Peers;
use wizefs_replication::roles::Roles;
use wizefs_replication::services::Replication;
use wizefs_runner::Runner;
use wizefs_storage::buckets::OpenBuckets;
use wizefs_storage::catalog::Catalog;
use wizefs_storage::chain::Chain;
use wizefs_storage::files::Files;
use wizefs_storage::folders::Folders;
use wizefs_storage::history_mounts::HistoryMounts;
use wizefs_storage::holds::Holds;
use wizefs_storage::live_config::LiveConfig;
use wizefs_storage::members::Members;
use wizefs_storage::mounts::Mounts;
use wizefs_storage::past_mounts::PastMounts;
use wizefs_storage::removal::Removal;
use wizefs_storage::repositories::Repositories;
use wizefs_storage::run_mode::RunMode;
use wizefs_storage::services::Storage;
use wizefs_storage::versions::Versions;

/// Creates, adopts, moves, deletes and undeletes buckets.
pub struct Lifecycle {
    root: Root,
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    run_mode: RunMode,
    live_config: Arc<LiveConfig>,
    members: Arc<Members>,
    agreement: Arc<Agreement>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    holds: Arc<Holds>,
    repositories: Arc<Repositories>,
    buckets: Arc<OpenBuckets>,
    local_copies: Arc<LocalCopies>,
    versions: Arc<Versions>,
    files: Arc<Files>,
    past_mounts: Arc<PastMounts>,
    history_mounts: Arc<HistoryMounts>,
    mounts: Arc<Mounts>,
    removal: Arc<Removal>,
    holders: Arc<Holders>,
    roles: Arc<Roles>,
    copier: Arc<Copier>,
    cluster: Arc<Cluster>,
    retention: Arc<Retention>,
    weak: Weak<Lifecycle>,
}

impl Lifecycle {
    pub(crate) fn new(
        storage: &Storage,
        peers: &Peers,
        folders: &Folders,
        replication: &Replication,
        retention: &Arc<Retention>,
    ) -> Arc<Lifecycle> {
        Arc::new_cyclic(|weak| Lifecycle {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            run_mode: storage.run_mode,
            live_config: Arc::clone(&storage.live_config),
            members: Arc::clone(&storage.members),
            agreement: Arc::clone(&peers.agreement),
            chain: Arc::clone(&storage.chain),
            catalog: Arc::clone(&storage.catalog),
            holds: Arc::clone(&storage.holds),
            repositories: Arc::clone(&storage.repositories),
            buckets: Arc::clone(&storage.buckets),
            local_copies: Arc::clone(&peers.local_copies),
            versions: Arc::clone(&folders.versions),
            files: Arc::clone(&folders.files),
            past_mounts: Arc::clone(&folders.past_mounts),
            history_mounts: Arc::clone(&folders.history_mounts),
            mounts: Arc::clone(&folders.mounts),
            removal: Arc::clone(&folders.removal),
            holders: Arc::clone(&replication.holders),
            roles: Arc::clone(&replication.roles),
            copier: Arc::clone(&replication.copier),
            cluster: Arc::clone(&replication.cluster),
            retention: Arc::clone(retention),
            weak: Weak::clone(weak),
        })
    }

    /// This service, for a task or thread that outlives the caller.
    fn to_arc(&self) -> Arc<Lifecycle> {
        self.weak.upgrade().expect("invariant: a service that is borrowed is in its Arc")
    }
}
