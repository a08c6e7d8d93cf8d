//! The rules for locked coins: they give a weight, return after 21 days, and burn after a double signature.

use super::{ApplyError, Step, refuse};
use crate::codec::encode;
use crate::state::stake::Stake;
use crate::state::{EntryVersion, row};
use crate::transaction::action::{Action, DoubleSignature, Request, StakeOp};
use crate::transaction::{Authored, NodeRecord, Nodes, Output, OutputRef, Role};
use crate::voting::UNBONDING_US;
use crate::wallet::PublicKey;

/// The engine multiplies sums of weights, which must not overflow.
const MAX_STAKE: u64 = 1 << 56;

impl Step<'_> {
    /// `author` is the first key of the wallet that states it.
    pub(super) fn action(
        &mut self,
        action: Action,
        nodes: &Nodes,
        authored: &Authored,
        author: &PublicKey,
    ) -> Result<(), ApplyError> {
        match action {
            Action::Readers { bucket, wallets } => {
                self.open_bucket(&bucket, author)?;
                if wallets.iter().any(|wallet| nodes.of(wallet).is_none()) {
                    return refuse("a reader must be a node of the chain");
                }
                self.set(row::readers(&bucket), encode(&(EntryVersion::V1, wallets)));
                Ok(())
            }
            Action::Agree(agreement) => self.agree(&agreement, nodes, author),
            Action::Shard(statement) => self.shard(statement, nodes, author),
            Action::Stake(StakeOp::Lock { amount, inputs }) => self.lock(amount, &inputs, nodes, author),
            Action::Stake(StakeOp::Back) => {
                if !self.begin_unbonding(author, authored)? {
                    return refuse("the wallet has no coins that are locked for a vote");
                }
                self.end_vote(nodes, |node| node.wallet == *author)
            }
            Action::Stake(StakeOp::Fetch) => self.fetch(nodes, authored, author),
            Action::Stake(StakeOp::Evidence(double)) => self.slash(&double, nodes),
            Action::Stake(op @ StakeOp::Allowance(bytes)) => {
                self.use_request(&Request::Stake(op), nodes, author)?;
                self.set(row::allowance(), encode(&(EntryVersion::V1, bytes)));
                Ok(())
            }
        }
    }

    fn lock(&mut self, amount: u64, inputs: &[OutputRef], nodes: &Nodes, author: &PublicKey) -> Result<(), ApplyError> {
        let Some(NodeRecord { cosigner_key, .. }) = nodes.of(author).filter(|node| node.role == Role::Miner) else {
            return refuse("only a node that may get a vote locks coins");
        };
        // Coins must stay with the key that may have misused them.
        let before = self.look().stake(author)?;
        if self.look().stake_of_key(cosigner_key)?.map(|(wallet, _)| wallet) != before.as_ref().map(|_| *author) {
            return refuse("the wallet or the cosigner key of this node has other locked coins");
        }
        let spent = self.spend(inputs, author)?;
        let Some(rest) = spent.checked_sub(amount.into()).and_then(|rest| u64::try_from(rest).ok()) else {
            return refuse(format!("inputs hold {spent} coins, not {amount}"));
        };
        // More coins must not help against earlier evidence, so the height stays.
        let (coins, height) = before.map_or((0, self.at.height), |before| (before.coins, before.height));
        let Some(coins) = coins.checked_add(amount).filter(|coins| *coins <= MAX_STAKE) else {
            return refuse("a node cannot lock that many coins");
        };
        let stake = Stake { version: EntryVersion::V1, coins, height, back_us: None, cosigner_key: *cosigner_key };
        self.set(row::stake(author), encode(&stake));
        self.pay(rest, author);
        Ok(())
    }

    /// Begin the time after which a wallet gets its coins. Returns false if it has none, or that time has begun already.
    pub(super) fn begin_unbonding(&mut self, wallet: &PublicKey, authored: &Authored) -> Result<bool, ApplyError> {
        let Some(stake) = self.look().stake(wallet)?.filter(|stake| stake.back_us.is_none()) else { return Ok(false) };
        let back_us = Some(self.at.time_us.unwrap_or(authored.time_us));
        self.set(row::stake(wallet), encode(&Stake { back_us, ..stake }));
        Ok(true)
    }

    fn fetch(&mut self, nodes: &Nodes, authored: &Authored, author: &PublicKey) -> Result<(), ApplyError> {
        let Some(Stake { coins, back_us: Some(back_us), .. }) = self.look().stake(author)? else {
            return refuse("the wallet has no coins whose vote has ended");
        };
        let free_us = if nodes.is_staked() { back_us.saturating_add(UNBONDING_US) } else { 0 };
        let why = "the coins stay locked for 21 days after their vote has ended";
        if authored.time_us < free_us {
            return refuse(why);
        }
        if self.at.time_us.is_some_and(|time_us| time_us < free_us) {
            return Err(ApplyError::Early(why));
        }
        self.remove(row::stake(author));
        self.pay(coins, author);
        Ok(())
    }

    fn slash(&mut self, DoubleSignature { key, messages }: &DoubleSignature, nodes: &Nodes) -> Result<(), ApplyError> {
        let message = &messages[0].message;
        let found = self.look().stake_of_key(key)?.filter(|(_, stake)| stake.height < message.height);
        let Some((wallet, _)) = found else { return refuse("that key has no coins that were locked before it signed") };
        if message.chain != self.chain || !messages.iter().all(|signed| signed.is_signed_by(key)) {
            return refuse("that key has not signed both messages for this chain");
        }
        self.remove(row::stake(&wallet));
        self.end_vote(nodes, |node| node.cosigner_key == *key)
    }

    fn end_vote(&mut self, nodes: &Nodes, is_meant: impl Fn(&NodeRecord) -> bool) -> Result<(), ApplyError> {
        let Some(after) = nodes.without_vote(is_meant) else { return refuse("the last voter must keep its vote") };
        self.set(row::nodes(), encode(&(EntryVersion::V1, after)));
        Ok(())
    }

    /// Make output 0 of this transaction.
    fn pay(&mut self, amount: u64, wallet: &PublicKey) {
        if amount > 0 {
            let output = Output { amount, address: wallet.address() };
            self.set(row::output(&OutputRef { txid: self.txid, index: 0 }), encode(&output));
        }
    }
}
