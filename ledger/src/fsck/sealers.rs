//! Who may seal the next block of a replay. This is kept apart from the state, because erased transactions may hide that.

use std::collections::HashMap;

use crate::state::{Effect, row};
use crate::transaction::action::{Action, StakeOp};
use crate::transaction::{Body, NodeRecord, Nodes, Transaction};
use crate::wallet::PublicKey;

/// The nodes and the rotated keys, as stated so far.
#[derive(Default)]
pub(super) struct Sealers {
    /// None in a chain of one node.
    pub(super) nodes: Option<Nodes>,
    /// For each key of a rotation, the first key of its wallet; none if it is retired.
    keys: HashMap<PublicKey, Option<PublicKey>>,
}

impl Sealers {
    /// The first key of the wallet for which `key` signs; none if it is retired.
    pub(super) fn signs_for(&self, key: &PublicKey) -> Option<PublicKey> {
        self.keys.get(key).copied().unwrap_or(Some(*key))
    }

    /// How often the chain was continued without a majority.
    pub(super) fn epoch(&self) -> Option<u64> {
        self.nodes.as_ref().map(|nodes| nodes.epoch)
    }

    /// Follow a transaction. Without its `effects`, it is unknown whether it came too late, but that is rare.
    pub(super) fn see(&mut self, transaction: &Transaction, effects: Option<&[Effect]>) {
        let writes = |row: Vec<u8>| effects.is_none_or(|effects| effects.iter().any(|(other, _)| *other == row));
        match transaction.body() {
            Some(Body::Nodes(nodes)) if writes(row::nodes()) => self.nodes = Some(nodes.clone()),
            Some(Body::Rotate(handover)) if writes(row::key(&handover.new.address())) && handover.holds() => {
                let first = self.signs_for(&handover.old);
                self.keys.entry(handover.new).or_insert(first);
                self.keys.insert(handover.old, None);
            }
            Some(Body::Action(Action::Stake(StakeOp::Back))) => {
                let wallet = transaction.author().and_then(|key| self.signs_for(key));
                self.end_vote(|node| Some(node.wallet) == wallet);
            }
            Some(Body::Action(Action::Stake(StakeOp::Evidence(double)))) => {
                self.end_vote(|node| node.cosigner_key == double.key)
            }
            _ => {}
        }
    }

    fn end_vote(&mut self, is_meant: impl Fn(&NodeRecord) -> bool) {
        self.nodes = self.nodes.take().map(|nodes| nodes.without_vote(is_meant).unwrap_or(nodes));
    }
}
