//! Locked coins, and what follows from them: votes and requests.

use crate::agreement::{Agreement, newest_nodes};
use crate::peers::Peers;
use crate::readers::Readers;
use crate::requests::Requests;
use crate::roles::{Roles, Step};
use std::sync::Arc;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::stake::{Action, StakeOp, UNBONDING_US};
use wizefs_ledger::{Ledger, NodeRecord, Role};
use wizefs_storage::chain::{Chain, state};
use wizefs_storage::folders::Folders;
use wizefs_storage::services::Storage;
use wizefs_storage::wallets::Wallets;

/// Locks and releases the coins of this machine.
pub struct Stake {
    ledger: Arc<Ledger>,
    agreement: Arc<Agreement>,
    chain: Arc<Chain>,
    readers: Arc<Readers>,
    wallets: Arc<Wallets>,
    roles: Arc<Roles>,
    requests: Arc<Requests>,
}

impl Stake {
    pub(crate) fn new(
        storage: &Storage,
        peers: &Peers,
        folders: &Folders,
        roles: &Arc<Roles>,
        requests: &Arc<Requests>,
    ) -> Arc<Stake> {
        Arc::new(Stake {
            ledger: Arc::clone(&storage.ledger),
            agreement: Arc::clone(&peers.agreement),
            chain: Arc::clone(&storage.chain),
            readers: Arc::clone(&peers.readers),
            wallets: Arc::clone(&folders.wallets),
            roles: Arc::clone(roles),
            requests: Arc::clone(requests),
        })
    }

    pub fn show(&self) -> Result<api::StakeReply> {
        let ledger = &self.ledger;
        let nodes = ledger.nodes().unwrap_or_default();
        Ok(api::StakeReply {
            v: api::V,
            is_staked: nodes.is_staked(),
            key: self.agreement.stake_key()?.map(|key| key.to_string()),
            allowance: ledger.allowance()?,
            may_fail: ledger.voters().map_or(0, |voters| voters.may_fail()),
            has_quorum: self.agreement.missing_voters(&self.agreement.silent_voters()).is_none(),
            abstains: self.agreement.abstains(),
            frozen: self.readers.frozen(&nodes)?,
            coins: self.wallets.balance(&self.ledger.own().address())?,
            nodes: nodes.list.iter().map(|node| self.line(node)).collect::<Result<_>>()?,
        })
    }

    fn line(&self, node: &NodeRecord) -> Result<api::StakeLine> {
        let stake = self.ledger.stake_of(&node.wallet)?;
        let own = node.wallet == *self.ledger.own().public();
        Ok(api::StakeLine {
            name: node.name.to_string(),
            own,
            reachable: own || self.agreement.links().heard(node.number).0,
            abstains: self.agreement.is_abstaining(node),
            may_vote: node.role == Role::Miner,
            weight: node.stake,
            locked: stake.as_ref().map_or(0, |stake| stake.coins),
            returns: stake.and_then(|stake| stake.back_us).map(|back_us| api::time_of(back_us + UNBONDING_US)),
            today: self.ledger.used_allowance(node.number, self.agreement.next_time_us())?,
        })
    }

    /// Lock coins of this node. That is final when this returns.
    ///
    /// # Errors
    /// [`Kind::Refused`] without enough coins; [`Kind::Unsupported`] while a machine has an older program; [`Kind::NotFinal`].
    pub fn lock(&self, amount: u64) -> Result<api::StakeReply> {
        let nodes = newest_nodes(&self.agreement)?;
        self.requests.expect_rules("stake")?;
        self.requests.raise_own_rules()?;
        let coins = self.wallets.balance(&self.ledger.own().address())?;
        if coins < amount {
            let name = nodes.of(self.ledger.own().public()).map_or("NODE", |own| own.name.as_str());
            let error = Error::new(Kind::Refused, format!("this machine has {coins} coins, not {amount}"));
            return Err(error.hint(format!("on a machine with coins: wizefs send default {name} {}", amount - coins)));
        }
        let before = self.locked()?;
        state(&self.chain, [self.ledger.locking(amount)?.into()])?;
        if self.locked()? <= before {
            return Err(Error::new(Kind::Spent, "nothing was locked, because the coins were spent at the same time"));
        }
        self.show()
    }

    fn locked(&self) -> Result<u64> {
        let stake = self.ledger.stake_of(self.ledger.own().public())?;
        Ok(stake.map_or(0, |stake| stake.coins))
    }

    /// Give up the vote of this node. Before the switch, its coins return at once.
    ///
    /// # Errors
    /// [`Kind::Refused`] without locked coins, and for the last voter; [`Kind::NotFinal`].
    pub fn give_up(&self, force: bool) -> Result<api::Warned<api::StakeReply>> {
        let nodes = newest_nodes(&self.agreement)?;
        let warning = self.roles.check(Step::GiveUpVote, force)?;
        let fetch = (!nodes.is_staked()).then_some(StakeOp::Fetch);
        state(&self.chain, [StakeOp::Back].into_iter().chain(fetch).map(|op| Action::Stake(op).into()))?;
        Ok(api::Warned::new(self.show()?, warning))
    }
}
