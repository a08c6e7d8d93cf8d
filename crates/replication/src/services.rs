//! Builds the services that need the whole storage, in their order.

use crate::cluster::Cluster;
use crate::copier::Copier;
use crate::holders::Holders;
use crate::homes::Homes;
use crate::peers::Peers;
use crate::requests::Requests;
use crate::roles::Roles;
use crate::stake::Stake;
use std::sync::Arc;
use wizefs_datadir::config::Listen;
use wizefs_storage::folders::Folders;
use wizefs_storage::services::Storage;

/// Keeps the copies up to date, and changes the machines and their roles.
pub struct Replication {
    pub holders: Arc<Holders>,
    pub roles: Arc<Roles>,
    pub requests: Arc<Requests>,
    pub stake: Arc<Stake>,
    pub copier: Arc<Copier>,
    pub homes: Arc<Homes>,
    pub cluster: Arc<Cluster>,
}

impl Replication {
    /// `listen` is the address for the other machines.
    pub fn new(storage: &Storage, peers: &Peers, folders: &Folders, listen: Listen) -> Replication {
        let holders = Holders::new(storage, peers);
        let roles = Roles::new(storage, peers, folders, &holders);
        let requests = Requests::new(storage, peers, &holders, &roles);
        let stake = Stake::new(storage, peers, folders, &roles, &requests);
        let copier = Copier::new(storage, peers, folders, &holders, &roles);
        let homes = Homes::new(storage, peers, folders, &holders, &roles, &requests, &copier);
        let cluster = Cluster::new(storage, peers, folders, &holders, &roles, &requests, listen);

        let runner = &storage.runner;
        runner.add(&crate::cluster::RAISER, &cluster);
        runner.add(&crate::cluster::DUTIES, &cluster);
        runner.add(&crate::copier::COPIER, &copier);
        runner.add(&crate::holders::health::SURVEY, &holders);
        runner.add(&crate::copier::FETCHER, &copier);

        Replication { holders, roles, requests, stake, copier, homes, cluster }
    }
}
