//! Builds the services of this package in their order.

use crate::counters::Counters;
use crate::health::Inspector;
use crate::lifecycle::Lifecycle;
use crate::retention::Retention;
use crate::values::Values;
use crate::verify::Verifier;
use std::sync::Arc;
use wizefs_replication::peers::Peers;
use wizefs_replication::services::Replication;
use wizefs_storage::folders::Folders;
use wizefs_storage::services::Storage;

/// Operations on whole buckets.
pub struct Admin {
    pub counters: Arc<Counters>,
    pub values: Arc<Values>,
    pub retention: Arc<Retention>,
    pub lifecycle: Arc<Lifecycle>,
    pub inspector: Arc<Inspector>,
    pub verifier: Arc<Verifier>,
}

impl Admin {
    pub fn new(storage: &Storage, peers: &Peers, folders: &Folders, replication: &Replication) -> Admin {
        let counters = Arc::default();
        let values = Values::new(storage, peers, replication);
        let retention = Retention::new(storage, peers, folders, replication);
        let lifecycle = Lifecycle::new(storage, peers, folders, replication, &retention);
        let inspector = Inspector::new(storage, peers, folders, replication, &retention);
        let verifier = Verifier::new(storage, peers, folders, replication, &counters, &lifecycle);
        Admin { counters, values, retention, lifecycle, inspector, verifier }
    }
}
