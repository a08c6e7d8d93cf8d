//! What a user decides about keeping. Before anything is erased, holds and other machines are checked, and mounts of the past pause.

mod erasure;
mod forget;
mod holds;
mod settings;

use std::sync::Arc;
use wizefs_ledger::Ledger;
use wizefs_replication::agreement::Agreement;
use wizefs_replication::cluster::Cluster;
use wizefs_replication::holders::Holders;
use wizefs_replication::local_copies::LocalCopies;
use wizefs_replication::peers::Peers;
use wizefs_replication::readers::Readers;
use wizefs_replication::roles::Roles;
use wizefs_replication::services::Replication;
use wizefs_storage::buckets::OpenBuckets;
use wizefs_storage::catalog::Catalog;
use wizefs_storage::chain::Chain;
use wizefs_storage::folders::Folders;
use wizefs_storage::history::History;
use wizefs_storage::holds::Holds;
use wizefs_storage::log::Log;
use wizefs_storage::notes::Notes;
use wizefs_storage::past_mounts::PastMounts;
use wizefs_storage::repositories::Repositories;
use wizefs_storage::services::Storage;
use wizefs_storage::versions::Versions;

/// Changes what is kept of a bucket: its settings, its hold, and erasures.
pub struct Retention {
    ledger: Arc<Ledger>,
    agreement: Arc<Agreement>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    holds: Arc<Holds>,
    repositories: Arc<Repositories>,
    buckets: Arc<OpenBuckets>,
    readers: Arc<Readers>,
    local_copies: Arc<LocalCopies>,
    versions: Arc<Versions>,
    history: Arc<History>,
    notes: Arc<Notes>,
    log: Arc<Log>,
    past_mounts: Arc<PastMounts>,
    holders: Arc<Holders>,
    roles: Arc<Roles>,
    cluster: Arc<Cluster>,
}

impl Retention {
    pub(crate) fn new(
        storage: &Storage,
        peers: &Peers,
        folders: &Folders,
        replication: &Replication,
    ) -> Arc<Retention> {
        Arc::new(Retention {
            ledger: Arc::clone(&storage.ledger),
            agreement: Arc::clone(&peers.agreement),
            chain: Arc::clone(&storage.chain),
            catalog: Arc::clone(&storage.catalog),
            holds: Arc::clone(&storage.holds),
            repositories: Arc::clone(&storage.repositories),
            buckets: Arc::clone(&storage.buckets),
            readers: Arc::clone(&peers.readers),
            local_copies: Arc::clone(&peers.local_copies),
            versions: Arc::clone(&folders.versions),
            history: Arc::clone(&folders.history),
            notes: Arc::clone(&folders.notes),
            log: Arc::clone(&folders.log),
            past_mounts: Arc::clone(&folders.past_mounts),
            holders: Arc::clone(&replication.holders),
            roles: Arc::clone(&replication.roles),
            cluster: Arc::clone(&replication.cluster),
        })
    }
}
