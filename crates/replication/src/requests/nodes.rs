//! Changes the list of machines, and the rules that they follow.

use super::Requests;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::stake::Request;
use wizefs_ledger::{Draft, FIRST_RULES, NodeRecord, Nodes, RULES, Role, Statement};
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::members::own_name;

/// How often a change to the list of nodes is tried, if other nodes change it at the same time.
const TRIES: usize = 5;

impl Requests {
    /// Get the chain's nodes, or only this one if the chain does not list any.
    pub(crate) fn nodes_now(&self) -> Result<Nodes> {
        if let Some(nodes) = self.ledger.nodes() {
            return Ok(nodes);
        }
        let keys = self.agreement.links().keys()?;
        let own = NodeRecord {
            number: 1,
            name: own_name(),
            wallet: *self.ledger.own().public(),
            peer_key: keys.public(),
            cosigner_key: keys.cosigner.public(),
            role: Role::Miner,
            stake: 0,
        };
        Ok(Nodes { rules: FIRST_RULES, epoch: 0, last: 1, list: vec![own] })
    }

    /// Change the list of nodes. If another node changed it first, try again. `change` returns whether there is
    /// anything to change. Under stake, all but leaving is a request.
    pub(crate) fn change_nodes(&self, mut change: impl FnMut(&mut Nodes) -> Result<bool>) -> Result<Nodes> {
        for _ in 0..TRIES {
            if self.members.is_staked() {
                self.agreement.try_for_newest();
            }
            let mut nodes = self.nodes_now()?;
            let is_staked = nodes.is_staked();
            if !change(&mut nodes)? {
                return Ok(nodes);
            }
            if is_staked && nodes.of(self.ledger.own().public()).is_some() {
                let is_joining = nodes.last > self.nodes_now()?.last;
                let then = if is_joining { "; then run the same line here again" } else { "" };
                return self.make_instead(Request::Nodes(nodes.clone()), then).map(|()| nodes);
            }
            let time_us = api::now_us();
            let draft = Draft { time_us, statement: Statement::Nodes(nodes.clone()) };
            self.ledger.submit_own(vec![draft], &[])?;
            self.chain.seal()?;
            if self.ledger.nodes().as_ref() == Some(&nodes) {
                return Ok(nodes);
            }
        }
        Err(Error::new(Kind::Busy, "other nodes change the list of nodes at the same time").hint("try again"))
    }

    /// Refuse stake or a shard, which `what` names, while several machines do not have the rules for it.
    ///
    /// # Errors
    /// As `Chain::expect_rules_from`.
    pub fn expect_rules(&self, what: &str) -> Result<()> {
        self.chain.expect_rules_from(ACTION_RULES, what)
    }

    /// Give a chain of one machine the rules of this program. An earlier program cannot open it afterwards.
    pub fn raise_own_rules(&self) -> Result<()> {
        let raise = |nodes: &mut Nodes| {
            let is_due = nodes.rules < RULES && nodes.list.len() == 1;
            nodes.rules = if is_due { RULES } else { nodes.rules };
            Ok(is_due)
        };
        self.change_nodes(raise).map(drop)
    }
}

/// The rules that stake and shards need.
const ACTION_RULES: u32 = 2;
