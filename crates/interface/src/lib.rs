//! The web interface: its files, and what it needs from the node besides the routes of the commands.

mod doctor;
mod folder_picker;
mod join;
mod labels;
mod relay;
mod rescue;
mod samples;

pub use rescue::failure_of;
pub use samples::SAMPLER;

use std::sync::{Arc, Weak};
use wizefs_admin::health::Inspector;
use wizefs_admin::services::Admin;
use wizefs_datadir::root::Root;
use wizefs_ledger::Ledger;
use wizefs_storage::buckets::OpenBuckets;
use wizefs_storage::catalog::Catalog;
use wizefs_storage::live_config::LiveConfig;
use wizefs_storage::members::Members;
use wizefs_storage::services::Storage;

/// What only the web interface asks of a node.
pub struct Ui {
    root: Root,
    ledger: Arc<Ledger>,
    live_config: Arc<LiveConfig>,
    members: Arc<Members>,
    catalog: Arc<Catalog>,
    buckets: Arc<OpenBuckets>,
    inspector: Arc<Inspector>,
    samples: samples::State,
    rehearsing: parking_lot::Mutex<()>,
    weak: Weak<Ui>,
}

impl Ui {
    pub fn new(storage: &Storage, admin: &Admin) -> Arc<Ui> {
        Arc::new_cyclic(|weak| Ui {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            live_config: Arc::clone(&storage.live_config),
            members: Arc::clone(&storage.members),
            catalog: Arc::clone(&storage.catalog),
            buckets: Arc::clone(&storage.buckets),
            inspector: Arc::clone(&admin.inspector),
            samples: samples::State::default(),
            rehearsing: parking_lot::Mutex::default(),
            weak: Weak::clone(weak),
        })
    }

    /// This service, for a task or thread that outlives the caller.
    fn to_arc(&self) -> Arc<Ui> {
        self.weak.upgrade().expect("invariant: a service that is borrowed is in its Arc")
    }
}
