//! The rules for what no machine decides alone under stake. The machines agree to a request, and then a miner states it.
//!
//! So the log has the same statement as without stake, and its readers need not count agreements.

use super::{ApplyError, Step, refuse};
use crate::codec::encode;
use crate::hash::BucketId;
use crate::state::row;
use crate::state::stake::are_enough;
use crate::transaction::action::{Agreement, Request};
use crate::transaction::{Authored, Nodes, Role};
use crate::voting::{MAX_AGREEMENTS, MIN_VOTERS};
use crate::wallet::PublicKey;

impl Step<'_> {
    pub(super) fn agree(&mut self, agreement: &Agreement, nodes: &Nodes, author: &PublicKey) -> Result<(), ApplyError> {
        let mut own = self.look().agreements(author)?;
        let id = agreement.request.id(&own.nodes);
        match (agreement.yes, own.has(&id)) {
            _ if nodes.of(author).is_none() => return refuse("only a node of the chain can agree"),
            _ if agreement.nodes != own.nodes => return refuse("the nodes have changed, so the request has ended"),
            (true, true) => return refuse("this node has agreed already"),
            (false, false) => return refuse("this node has not agreed"),
            (true, false) if own.list.len() == MAX_AGREEMENTS => {
                return refuse("this node has agreed to 16 open requests: take one of them back");
            }
            (true, false) => own.list.push((id, self.txid)),
            (false, true) => own.list.retain(|(other, _)| *other != id),
        }
        self.set(row::agreements(author), encode(&own));
        Ok(())
    }

    /// Remove the agreements to a request, so that it is stated only once. Returns the wallets that have agreed.
    fn end_request(&mut self, request: &Request, nodes: &Nodes) -> Result<Vec<PublicKey>, ApplyError> {
        let (id, mut agreed) = (request.id(&self.look().nodes_hash()?), Vec::new());
        for node in &nodes.list {
            let mut own = self.look().agreements(&node.wallet)?;
            if own.has(&id) {
                own.list.retain(|(other, _)| *other != id);
                self.set(row::agreements(&node.wallet), encode(&own));
                agreed.push(node.wallet);
            }
        }
        Ok(agreed)
    }

    /// As [`Step::end_request`], where enough nodes must have agreed.
    pub(super) fn use_request(
        &mut self,
        request: &Request,
        nodes: &Nodes,
        author: &PublicKey,
    ) -> Result<Vec<PublicKey>, ApplyError> {
        let agreed = self.end_request(request, nodes)?;
        match (are_enough(nodes, |node| agreed.contains(&node.wallet)), nodes.is_staked()) {
            (false, true) => refuse("more than two thirds of the stake must agree to that first"),
            (false, false) => refuse("every node that may get a vote must agree to that first"),
            (true, _) if !nodes.seals(author) => refuse("only a node that may get a vote states a request"),
            (true, _) => Ok(agreed),
        }
    }

    /// The new home must agree. The others decide only for a home that is gone.
    pub(super) fn check_hand(
        &mut self,
        (bucket, owner): (&BucketId, &PublicKey),
        nodes: &Nodes,
        author: &PublicKey,
    ) -> Result<(), ApplyError> {
        let request = Request::Hand { bucket: *bucket, owner: *owner };
        let agreed = match self.look().bucket(bucket)?.map(|record| record.owner) {
            Some(home) if home == *author => self.end_request(&request, nodes)?,
            Some(home) if nodes.of(&home).is_some() => return refuse("the home of the bucket is still a node"),
            _ => self.use_request(&request, nodes, author)?,
        };
        if agreed.contains(owner) { Ok(()) } else { refuse("the new home of the bucket must agree first") }
    }

    /// Judge a statement of the nodes if these have weights, before it or after it.
    pub(super) fn check_staked_nodes(
        &mut self,
        (before, after): (&Nodes, &Nodes),
        authored: &Authored,
        author: &PublicKey,
    ) -> Result<(), ApplyError> {
        let is_leaving = nodes_after_leaving(before, author).as_ref() == Some(after);
        // Only a block that its sealer has made alone has such a statement.
        let is_recovery = self.at.time_us.is_none() && after.epoch > before.epoch && after.list.len() == 1;
        if !is_leaving {
            after.check_follows(Some(before), author).map_err(ApplyError::Refused)?;
            self.check_weights(before, after)?;
        }
        if !is_leaving && !is_recovery {
            self.use_request(&Request::Nodes(after.clone()), before, author)?;
        }
        for gone in before.list.iter().filter(|node| after.of(&node.wallet).is_none()) {
            self.begin_unbonding(&gone.wallet, authored)?;
        }
        Ok(())
    }

    fn check_weights(&self, before: &Nodes, after: &Nodes) -> Result<(), ApplyError> {
        let miners = after.list.iter().filter(|node| node.role == Role::Miner).count();
        if !before.is_staked() && (miners < MIN_VOTERS || after.voters().count() != miners) {
            return refuse(
                "voting by stake begins with at least four nodes, and all that may get a vote need a weight",
            );
        }
        if !after.is_staked() && after.list.len() > 1 {
            return refuse("the last voter must keep its vote");
        }
        if after.clone().balanced() != *after {
            return refuse("no node may have a third of the stake, unless fewer than four have equal weights");
        }
        for node in after.voters() {
            let stake = self.look().stake(&node.wallet)?;
            let stake = stake.filter(|stake| stake.back_us.is_none() && stake.cosigner_key == node.cosigner_key);
            if node.role != Role::Miner || stake.is_none_or(|stake| stake.coins < node.stake) {
                return refuse(format!("node {} has not locked {} coins", node.name, node.stake));
            }
        }
        Ok(())
    }
}

fn nodes_after_leaving(nodes: &Nodes, wallet: &PublicKey) -> Option<Nodes> {
    nodes.without(nodes.of(wallet)?.number)
}
