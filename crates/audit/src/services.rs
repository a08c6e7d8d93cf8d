//! Builds the services of this package in their order.

use crate::evidence::Evidence;
use crate::export::Exporter;
use crate::shards::Shards;
use crate::shards::main_chain::MainChain;
use crate::witnesses::Witnesses;
use std::sync::Arc;
use wizefs_backup::Offsite;
use wizefs_replication::peers::Peers;
use wizefs_replication::services::Replication;
use wizefs_storage::folders::Folders;
use wizefs_storage::services::Storage;

/// What lets people outside check the history.
pub struct Audit {
    pub main_chain: Arc<MainChain>,
    pub shards: Arc<Shards>,
    pub witnesses: Arc<Witnesses>,
    pub evidence: Arc<Evidence>,
    pub exporter: Arc<Exporter>,
}

impl Audit {
    pub fn new(
        storage: &Storage,
        peers: &Peers,
        folders: &Folders,
        replication: &Replication,
        offsite: &Arc<Offsite>,
    ) -> Audit {
        let main_chain = MainChain::new(storage, peers, folders, replication, offsite);
        let shards = Shards::new(storage, peers, folders, replication, offsite, &main_chain);
        let witnesses = Witnesses::new(storage, peers, folders, offsite);
        let evidence = Evidence::new(storage, peers, offsite, &shards, &witnesses);
        let exporter = Exporter::new(storage, peers, folders, &shards, &witnesses, &evidence);
        Audit { main_chain, shards, witnesses, evidence, exporter }
    }
}
