//! Questions about stake and requests, and the statements that change them.

use super::*;
use crate::state::Look;
use crate::state::stake::Stake;
use crate::state::stake::are_enough;
use crate::transaction::action::{Action, Agreement, Request, StakeOp};
use crate::transaction::{Body, Role};
use crate::voters::Voters;
use crate::voting::MIN_VOTERS;
use crate::wallet::PublicKey;

/// A request to which a machine has agreed, and that is not stated yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OpenRequest {
    /// It is the same on all machines.
    pub id: Hash,
    /// What is requested.
    pub request: Request,
    /// The numbers of the nodes that have agreed.
    pub agreed: Vec<u64>,
    /// Whether these decide it.
    pub is_decided: bool,
}

impl OpenRequest {
    /// A request to which nobody has agreed.
    pub fn new(id: Hash, request: Request) -> OpenRequest {
        OpenRequest { id, request, agreed: Vec::new(), is_decided: false }
    }
}

impl Ledger {
    /// Those who vote on the next block. None unless the machines vote by stake.
    pub fn voters(&self) -> Option<Voters> {
        self.live.lock().voters.clone().filter(|voters| !voters.list.is_empty())
    }

    /// Whether the machines vote on the next block by stake.
    pub fn is_staked(&self) -> bool {
        self.live.lock().nodes.as_ref().is_some_and(Nodes::is_staked)
    }

    /// Whether the machines have ever voted by stake. A recovery ends the voting, but does not make them trust one another.
    pub fn has_strangers(&self) -> bool {
        self.live.lock().voters.is_some()
    }

    /// The locked coins of a wallet after the last block.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn stake_of(&self, wallet: &PublicKey) -> Result<Option<Stake>> {
        self.read(Look(&Sealed(&*self.store)).stake(wallet))
    }

    /// The wallets of the machines that may have the files of a bucket under stake, besides its home.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn readers(&self, bucket: &BucketId) -> Result<Vec<PublicKey>> {
        self.read(Look(&Sealed(&*self.store)).readers(bucket))
    }

    /// The bytes that a machine may add to the log in a day under stake.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn allowance(&self) -> Result<u64> {
        self.read(Look(&Sealed(&*self.store)).allowance())
    }

    /// What the node with this number has used of that on the day of `time_us`. All other wallets share the number 0.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn used_allowance(&self, number: u64, time_us: u64) -> Result<u64> {
        self.read(Look(&Sealed(&*self.store)).used(number, time_us))
    }

    /// The action with which this node locks coins.
    ///
    /// # Errors
    /// [`LedgerError::Refused`] if it has too few; or see [`LedgerError`].
    pub fn locking(&self, amount: u64) -> Result<Action> {
        let (inputs, _) = self.choose_inputs(self.wallet.public(), amount)?;
        Ok(Action::Stake(StakeOp::Lock { amount, inputs }))
    }

    /// The action with which this node agrees to a request, or takes that back.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn agreement(&self, request: Request, yes: bool) -> Result<Action> {
        Ok(Action::Agree(Agreement { nodes: self.read(Look(&Current(self)).nodes_hash())?, yes, request }))
    }

    /// The open requests after the last block.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn requests(&self) -> Result<Vec<OpenRequest>> {
        // The rows must all be those of one block.
        let _sealer = self.sealer.lock();
        let (nodes, mut open) = (self.nodes().unwrap_or_default(), Vec::<OpenRequest>::new());
        for node in &nodes.list {
            for (id, txid) in self.read(Look(&Sealed(&*self.store)).agreements(&node.wallet))?.list {
                match open.iter_mut().find(|known| known.id == id) {
                    Some(known) => known.agreed.push(node.number),
                    None => {
                        let request = self.request_in(&txid)?;
                        open.push(OpenRequest { id, request, agreed: vec![node.number], is_decided: false });
                    }
                }
            }
        }
        for one in &mut open {
            one.is_decided = are_enough(&nodes, |node| one.agreed.contains(&node.number));
        }
        Ok(open)
    }

    /// The weights that nodes have asked for by locking coins, as requests to which nobody has agreed. Each node has its own, so that
    /// none can hold up another's. One more has them all, because a weight may be too large without the others.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn requested_weights(&self) -> Result<Vec<OpenRequest>> {
        let _sealer = self.sealer.lock();
        let (sealed, nodes) = (Sealed(&*self.store), self.nodes().unwrap_or_default());
        let (mut together, mut wanted) = (nodes.clone(), Vec::new());
        for at in (0..nodes.list.len()).filter(|at| nodes.list[*at].role == Role::Miner) {
            let stake = self.read(Look(&sealed).stake(&nodes.list[at].wallet))?.filter(|stake| stake.back_us.is_none());
            let mut single = nodes.clone();
            single.list[at].stake = stake.map_or(0, |stake| stake.coins);
            together.list[at].stake = single.list[at].stake;
            wanted.extend(nodes.is_staked().then(|| single.balanced()));
        }
        let have_all_locked = together.list.iter().all(|node| node.role != Role::Miner || node.stake > 0);
        if nodes.is_staked() || have_all_locked && together.voters().count() >= MIN_VOTERS {
            wanted.push(together.balanced());
        }
        let (hash, mut open) = (self.read(Look(&sealed).nodes_hash())?, Vec::<OpenRequest>::new());
        for request in wanted.into_iter().filter(|wanted| *wanted != nodes).map(Request::Nodes) {
            if open.iter().all(|known| known.request != request) {
                open.push(OpenRequest::new(request.id(&hash), request));
            }
        }
        Ok(open)
    }

    fn request_in(&self, txid: &TxId) -> Result<Request> {
        let transaction = self.transaction(txid)?.and_then(|logged| logged.transaction);
        match transaction.as_ref().and_then(Transaction::body) {
            Some(Body::Action(Action::Agree(agreement))) => Ok(agreement.request.clone()),
            _ => self.read(Err(StoreError::Corrupt(format!("the agreement {txid} is missing")))),
        }
    }
}
