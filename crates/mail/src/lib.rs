//! Contacts, conversations and boxes, as files in two ordinary buckets.
//!
//! The files are the only state. Each step is final before the next one begins, and does no harm if it is repeated. So a killed node
//! loses and doubles nothing.
//!
//! A letter travels in three steps:
//!
//! 1. `send` seals it into `messages/.outbox`, and then stores its note.
//! 2. `outbox` posts it to the recipient's box, stores the postmark, and then removes it from the outbox.
//! 3. `receive` stores the files, the note and a receipt. Only then is the letter deleted from the box.
//!
//! The box and the recipient know a repeated letter by its id. Note and files are one sealed file, so that they arrive and are
//! taken back together.

mod attachments;
mod box_client;
mod boxes;
mod calls;
mod contacts;
mod conversation;
mod courier;
pub mod format;
mod host;
mod identity;
mod outbox;
mod parts;
mod receive;
mod roles;
mod send;
mod store;
mod witnessing;

pub use contacts::PASSPHRASE;
pub use courier::carry_mail;

use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::sync::{Notify, watch};
use wizefs_admin::lifecycle::Lifecycle;
use wizefs_admin::retention::Retention;
use wizefs_admin::services::Admin;
use wizefs_api::error::Error;
use wizefs_audit::evidence::Evidence;
use wizefs_audit::services::Audit;
use wizefs_audit::witnesses::Witnesses;
use wizefs_datadir::root::Root;
use wizefs_ledger::Ledger;
use wizefs_replication::agreement::Agreement;
use wizefs_replication::peers::Peers;
use wizefs_runner::Runner;
use wizefs_storage::buckets::OpenBuckets;
use wizefs_storage::catalog::Catalog;
use wizefs_storage::chain::Chain;
use wizefs_storage::files::Files;
use wizefs_storage::folders::Folders;
use wizefs_storage::live_config::LiveConfig;
use wizefs_storage::log::Log;
use wizefs_storage::repositories::Repositories;
use wizefs_storage::run_mode::RunMode;
use wizefs_storage::services::Storage;
use wizefs_storage::wallets::Wallets;

/// The contacts, conversations and boxes of this data directory.
pub struct Mail {
    root: Root,
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    run_mode: RunMode,
    live_config: Arc<LiveConfig>,
    agreement: Arc<Agreement>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    repositories: Arc<Repositories>,
    buckets: Arc<OpenBuckets>,
    files: Arc<Files>,
    log: Arc<Log>,
    wallets: Arc<Wallets>,
    retention: Arc<Retention>,
    lifecycle: Arc<Lifecycle>,
    witnesses: Arc<Witnesses>,
    evidence: Arc<Evidence>,
    /// One message is sealed at a time, so that the outbox has them in order.
    sealing: Mutex<()>,
    /// The same for the steps of calls, which must not wait for a large file.
    calling: Mutex<()>,
    /// One change of contacts or conversations at a time. Nobody waits for the network or for a large file with it.
    turn: Mutex<()>,
    /// One change of the keys or the card at a time.
    identity: Mutex<()>,
    host: host::Host,
    /// One bucket gets its role at a time.
    creating: Mutex<()>,
    errands: Mutex<BTreeMap<courier::Errand, courier::Attempts>>,
    /// Why the errands are unknown, or old letters stay in their boxes.
    planning_error: Mutex<Option<Error>>,
    /// When strangers were removed, by address. What they wrote before that is deleted from the box too.
    dismissed: Mutex<BTreeMap<String, jiff::Timestamp>>,
    /// Changes when a contact is added or removed.
    contacts_changed: watch::Sender<()>,
    /// Wakes the courier.
    work: Notify,
}

impl Mail {
    pub fn new(storage: &Storage, peers: &Peers, folders: &Folders, admin: &Admin, audit: &Audit) -> Arc<Mail> {
        Arc::new(Mail {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            run_mode: storage.run_mode,
            live_config: Arc::clone(&storage.live_config),
            agreement: Arc::clone(&peers.agreement),
            chain: Arc::clone(&storage.chain),
            catalog: Arc::clone(&storage.catalog),
            repositories: Arc::clone(&storage.repositories),
            buckets: Arc::clone(&storage.buckets),
            files: Arc::clone(&folders.files),
            log: Arc::clone(&folders.log),
            wallets: Arc::clone(&folders.wallets),
            retention: Arc::clone(&admin.retention),
            lifecycle: Arc::clone(&admin.lifecycle),
            witnesses: Arc::clone(&audit.witnesses),
            evidence: Arc::clone(&audit.evidence),
            sealing: Mutex::default(),
            calling: Mutex::default(),
            turn: Mutex::default(),
            identity: Mutex::default(),
            host: host::Host::default(),
            creating: Mutex::default(),
            errands: Mutex::default(),
            planning_error: Mutex::default(),
            dismissed: Mutex::default(),
            contacts_changed: watch::Sender::default(),
            work: Notify::default(),
        })
    }

    /// Report a change in a conversation to watchers and to the courier.
    fn mail_changed(&self, who: &str, id: Option<&str>) {
        self.chain.report_message(who, id);
        self.work.notify_one();
    }
}
