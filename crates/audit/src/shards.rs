//! Shards: chains of their own whose checkpoints a main chain records.
//!
//! `main_chain` is the side that records. `uplink` is the other one: a shard joins and leaves in `membership`, has its growth recorded
//! in `anchors`, adds that to its `proofs`, and uses the main chain's `coins`. Both sides make the `listing`, and speak `wire`.

mod anchors;
mod coins;
mod listing;
mod main_chain;
mod membership;
mod proofs;
mod routes;
mod uplink;
pub(crate) mod wire;

pub(super) use anchors::ANCHORER;
pub(crate) use main_chain::MainChain;
pub(crate) use routes::routes;

use crate::api;
use crate::error::{Error, Kind, Result};
use crate::node::Node;
use crate::node::cluster::Cluster;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::time::Instant;
use uplink::Uplink;
use wizefs_ledger::Label;

#[derive(Default)]
pub(super) struct State {
    /// Held while this chain joins or leaves.
    changing: Mutex<()>,
    /// When this node has last offered an anchor. Held until the answer is stored.
    anchoring: Mutex<Option<Instant>>,
    /// Held while the row about the contact with the main chain is changed.
    noting: Mutex<()>,
    /// The node of the main chain that is asked first.
    first_peer: AtomicUsize,
    /// For each shard of this chain, until when it has used up its answers. Held while it is served.
    turns: Mutex<HashMap<Label, Arc<tokio::sync::Mutex<tokio::time::Instant>>>>,
}

/// What a node knows of shards, on either side.
#[derive(Clone, Copy)]
pub(crate) struct Shards<'a> {
    node: &'a Node,
    state: &'a State,
}

/// The name of the log of this node.
fn own_origin(node: &Node) -> String {
    wizefs_ledger::checkpoint::origin(&node.ledger().chain_id())
}

fn name_of(text: &str) -> Result<Label> {
    Label::new(text).map_err(|_| Error::new(Kind::Usage, format!("{text:?} cannot be the name of a shard")))
}

impl<'a> Shards<'a> {
    pub(crate) fn of(node: &'a Node) -> Shards<'a> {
        Shards { node, state: &node.features().shards }
    }

    /// The way to the main chain of this one.
    fn uplink(&self) -> Result<Uplink<'a>> {
        let error = Error::new(Kind::Refused, "this history is no shard, so it has no main chain");
        Uplink::of(*self)?.ok_or_else(|| error.hint("on the main chain, wizefs invite --shard prints the line to join"))
    }

    /// The shards of the main chain, or else those of this one.
    fn list(&self) -> Result<api::ShardList> {
        let (own, shards) = match Uplink::of(*self)? {
            Some(uplink) => (Some(uplink.name.to_string()), uplink.list()?),
            None => (None, MainChain::of(self.node).list()?),
        };
        Ok(api::ShardList { v: api::V, own, shards })
    }

    /// The key of the main chain, or else that of this one. It checks the proofs of all shards.
    fn policy(&self) -> Result<api::Warned<api::NodePolicy>> {
        let failure = Uplink::of(*self)?.and_then(|uplink| uplink.confirm_key().err());
        let warning = failure.map(|error| crate::warning::main_key_unconfirmed(&error));

        let key = Uplink::of(*self)?.map_or_else(|| Cluster::of(self.node).proof_key(), |uplink| Ok(uplink.key))?;
        Ok(api::Warned::new(api::NodePolicy { v: api::V, policy: format!("{key}\n") }, warning))
    }

    /// How far this chain is anchored, if it is a shard. Nobody is asked.
    pub(crate) fn status(&self) -> Result<Option<api::ShardStatus>> {
        Uplink::of(*self)?.map(|uplink| uplink.status()).transpose()
    }
}
