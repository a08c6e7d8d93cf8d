//! Shards: chains of their own whose checkpoints a main chain records.
//!
//! `main_chain` is the side that records. `uplink` is the other one: a shard joins and leaves in `membership`, has its growth recorded
//! in `anchors`, adds that to its `proofs`, and uses the main chain's `coins`. Both sides make the `listing`, and speak `wire`.

mod anchors;
mod coins;
mod listing;
pub mod main_chain;
mod membership;
mod proofs;
mod uplink;
pub mod wire;

pub use anchors::ANCHORER;

use main_chain::MainChain;
use parking_lot::Mutex;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::time::Instant;
use uplink::Uplink;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_backup::Offsite;
use wizefs_datadir::root::Root;
use wizefs_ledger::{Label, Ledger};
use wizefs_replication::agreement::Agreement;
use wizefs_replication::peers::Peers;
use wizefs_replication::readers::Readers;
use wizefs_replication::requests::Requests;
use wizefs_replication::services::Replication;
use wizefs_runner::Runner;
use wizefs_storage::chain::Chain;
use wizefs_storage::folders::Folders;
use wizefs_storage::members::Members;
use wizefs_storage::run_mode::RunMode;
use wizefs_storage::services::Storage;
use wizefs_storage::wallets::Wallets;

/// This chain as a shard of a main chain.
pub struct Shards {
    root: Root,
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    run_mode: RunMode,
    members: Arc<Members>,
    agreement: Arc<Agreement>,
    chain: Arc<Chain>,
    readers: Arc<Readers>,
    wallets: Arc<Wallets>,
    requests: Arc<Requests>,
    offsite: Arc<Offsite>,
    main_chain: Arc<MainChain>,
    /// Held while this chain joins or leaves.
    changing: Mutex<()>,
    /// When this node has last offered an anchor. Held until the answer is stored.
    anchoring: Mutex<Option<Instant>>,
    /// Held while the row about the contact with the main chain is changed.
    noting: Mutex<()>,
    /// The node of the main chain that is asked first.
    first_peer: AtomicUsize,
}

impl Shards {
    pub(crate) fn new(
        storage: &Storage,
        peers: &Peers,
        folders: &Folders,
        replication: &Replication,
        offsite: &Arc<Offsite>,
        main_chain: &Arc<MainChain>,
    ) -> Arc<Shards> {
        Arc::new(Shards {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            run_mode: storage.run_mode,
            members: Arc::clone(&storage.members),
            agreement: Arc::clone(&peers.agreement),
            chain: Arc::clone(&storage.chain),
            readers: Arc::clone(&peers.readers),
            wallets: Arc::clone(&folders.wallets),
            requests: Arc::clone(&replication.requests),
            offsite: Arc::clone(offsite),
            main_chain: Arc::clone(main_chain),
            changing: Mutex::default(),
            anchoring: Mutex::default(),
            noting: Mutex::default(),
            first_peer: AtomicUsize::default(),
        })
    }

    /// The way to the main chain of this one.
    fn uplink(&self) -> Result<Uplink<'_>> {
        let error = Error::new(Kind::Refused, "this history is no shard, so it has no main chain");
        Uplink::of(self)?.ok_or_else(|| error.hint("on the main chain, wizefs invite --shard prints the line to join"))
    }

    /// The shards of the main chain, or else those of this one.
    pub fn list(&self) -> Result<api::ShardList> {
        let (own, shards) = match Uplink::of(self)? {
            Some(uplink) => (Some(uplink.name.to_string()), uplink.list()?),
            None => (None, self.main_chain.list()?),
        };
        Ok(api::ShardList { v: api::V, own, shards })
    }

    /// The key of the main chain, or else that of this one. It checks the proofs of all shards.
    pub fn policy(&self) -> Result<api::Warned<api::NodePolicy>> {
        let failure = Uplink::of(self)?.and_then(|uplink| uplink.confirm_key().err());
        let warning = failure.map(|error| wizefs_api::warning::main_key_unconfirmed(&error));

        let key = Uplink::of(self)?.map_or_else(|| self.agreement.proof_key(), |uplink| Ok(uplink.key))?;
        Ok(api::Warned::new(api::NodePolicy { v: api::V, policy: format!("{key}\n") }, warning))
    }

    /// How far this chain is anchored, if it is a shard. Nobody is asked.
    pub(crate) fn status(&self) -> Result<Option<api::ShardStatus>> {
        Uplink::of(self)?.map(|uplink| uplink.status()).transpose()
    }
}

/// The name of the log of this node.
fn own_origin(ledger: &Ledger) -> String {
    wizefs_ledger::checkpoint::origin(&ledger.chain_id())
}

pub fn name_of(text: &str) -> Result<Label> {
    Label::new(text).map_err(|_| Error::new(Kind::Usage, format!("{text:?} cannot be the name of a shard")))
}
