//! The chain of this node: records statements, and seals them into blocks. [`crate::log`] shows and proves them.

pub mod attribution;
pub mod changes;
pub mod consensus;
pub mod events;
pub(crate) mod first_put;
pub mod keys;
mod last_change;
pub mod marks;
pub mod notary;
pub(crate) mod open_errors;
pub mod sealer;
pub mod second_history;
mod voted_time;
mod waiting;

use crate::members::{self, Members};
use crate::snapshots::Record;
use attribution::Attribution;
use consensus::Consensus;
use sealer::BlockSubscriber;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::watch;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_datadir::root::Root;
use wizefs_datadir::wallets::DEFAULT;
use wizefs_fs::Actors;
use wizefs_ledger::{
    AddressHash, BucketId, Draft, Handover, Hash, Ledger, LedgerError, Logged, Standing, Statement, TxId,
};

/// Records statements, seals them into blocks, and tells others about each block.
pub struct Chain {
    root: Root,
    pub(crate) ledger: Arc<Ledger>,

    members: Arc<Members>,
    pub(crate) consensus: Arc<dyn Consensus>,
    pub sealer: sealer::Sealer,
    pub events: events::Events,
    pub(crate) attribution: Arc<Attribution>,
    pub(crate) keys_changed: watch::Sender<()>,
}

impl Chain {
    pub(crate) fn new(
        root: &Root,
        ledger: &Arc<Ledger>,
        members: &Arc<Members>,
        consensus: &Arc<dyn Consensus>,
    ) -> Result<Arc<Chain>> {
        let records_who = wizefs_datadir::config::file::records_who(root.path())?;
        Ok(Arc::new_cyclic(|chain| Chain {
            root: root.clone(),
            ledger: Arc::clone(ledger),
            members: Arc::clone(members),
            consensus: Arc::clone(consensus),
            sealer: sealer::Sealer::new(Weak::clone(chain)),
            events: events::Events::new(),
            attribution: Arc::new(Attribution::new(Arc::clone(ledger), records_who)),
            keys_changed: watch::Sender::default(),
        }))
    }

    /// Call a service before and after each block, after those that have subscribed earlier.
    pub(crate) fn subscribe(&self, subscriber: &Arc<impl BlockSubscriber + 'static>) {
        self.sealer.subscribers.lock().push(Arc::downgrade(subscriber) as Weak<dyn BlockSubscriber>);
    }

    pub fn state_on_ledger(&self, statement: Statement) -> Result<BucketId> {
        let draft = Draft { time_us: api::now_us(), statement };
        self.state_all(vec![draft])?
            .pop()
            .ok_or_else(|| Error::new(Kind::Internal, "the ledger gave no transaction id"))
    }

    /// Record statements for the client of this thread. They stay pending.
    pub fn state_all(&self, drafts: Vec<Draft>) -> Result<Vec<TxId>> {
        let by = vec![Actors::current(); drafts.len()];
        Ok(self.attribution.submit(drafts, &by, true, &[])?)
    }

    /// Seal the pending transactions. Afterwards, everything submitted before the call is final.
    ///
    /// # Errors
    /// The data could not be made durable, or the block could not be written; [`Kind::NotFinal`] if a majority of several nodes is away.
    pub fn seal(&self) -> Result<()> {
        self.sealer.seal(self, consensus::PATIENCE)
    }

    /// Record statements of this node, and seal them. If they cannot be sealed now, the sealer tries again later.
    pub fn record_and_seal(&self, drafts: Vec<Draft>) -> Result<()> {
        self.state_all(drafts).and_then(|_| self.seal()).inspect_err(|_| self.sealer.notice())
    }

    /// As [`Chain::seal`], where it is enough that everything becomes final once a majority of the nodes is there.
    pub(super) fn seal_or_wait(&self, patience: Duration) -> Result<()> {
        match self.sealer.seal(self, patience) {
            Err(error) if error.kind == Kind::NotFinal => {
                tracing::warn!("{error}");
                Ok(())
            }
            sealed => sealed,
        }
    }

    /// Seal what was accepted. When no block can be made for now, for example because the disk of a bucket fails, it stays pending
    /// and is durable. That does not count as a failure of the change.
    ///
    /// # Errors
    /// It could not be made durable either.
    pub fn seal_or_keep(&self) -> Result<()> {
        // Another machine may soon have its majority back, but a laptop is away for long.
        match self.members.own_presence() {
            members::Presence::Roaming => self.seal_unless_stalled(),
            members::Presence::AlwaysOn => self.seal_or_keep_within(consensus::PATIENCE),
        }
    }

    pub fn seal_or_keep_within(&self, patience: Duration) -> Result<()> {
        let Err(error) = self.sealer.seal(self, patience) else { return Ok(()) };
        self.ledger.sync().map_err(|_| error.clone())?;
        tracing::warn!(%error, "accepted, but not in a block yet");
        self.sealer.notice();
        Ok(())
    }

    /// The address of the node's wallet, and its name.
    pub fn wallet(&self) -> (String, &'static str) {
        (self.ledger.own().address().to_string(), DEFAULT)
    }

    /// What records who makes a change.
    pub fn attribution(&self) -> &Attribution {
        &self.attribution
    }

    /// Changes when a wallet gets a new key, or a mount may have unlocked a bucket.
    pub fn keys_changed(&self) -> watch::Receiver<()> {
        self.keys_changed.subscribe()
    }

    /// Write pending transactions to the disk, because nothing is shown that a power cut could undo. Returns false if the ledger
    /// accepts no writes: then only final transactions may be shown.
    pub(crate) fn may_show_pending(&self) -> Result<bool> {
        match self.ledger.sync() {
            Ok(()) => Ok(true),
            Err(LedgerError::Poisoned(_) | LedgerError::Full) => Ok(false),
            Err(LedgerError::Store(_)) if self.ledger.failing().is_some() => Ok(false),
            Err(error) => Err(Error::from(error)),
        }
    }

    /// Make a block under stake, where none is empty.
    pub fn state_skip(&self) -> Result<()> {
        let draft = Draft { time_us: api::now_us(), statement: Statement::Skip };
        self.ledger.submit_own(vec![draft], &[])?;
        self.seal().inspect_err(|_| self.sealer.notice())
    }

    /// Have the machines make a block, even an empty one, and wait for it.
    ///
    /// # Errors
    /// [`Kind::NotFinal`].
    pub fn order_block(&self) -> Result<()> {
        if !self.members.is_staked() {
            return self.consensus.order_empty_block();
        }
        // Without a quorum, the statement would stay pending.
        self.consensus.have_newest().and_then(|()| self.state_skip())
    }

    /// Refuse `what` while several machines have lower rules than these.
    ///
    /// # Errors
    /// [`Kind::Unsupported`] names those with an older program; [`Kind::Busy`] while the rules are being raised.
    pub fn expect_rules_from(&self, rules: u32, what: &str) -> Result<()> {
        if self.ledger.nodes().is_none_or(|nodes| nodes.rules >= rules || nodes.list.len() == 1) {
            return Ok(());
        }
        let old = self.members.others().into_iter().filter(|other| self.consensus.rules_of(other.number) < rules);
        let old: Vec<String> = old.map(|other| other.name.to_string()).collect();
        Err(match old.is_empty() {
            true => Error::new(Kind::Busy, format!("the chain is about to get the rules for {what}"))
                .hint("try again in a moment"),
            false => Error::new(Kind::Unsupported, format!("{what} needs a newer wizefs on {}", listed(&old)))
                .hint("update wizefs there, and start it"),
        })
    }

    pub fn logged(&self, txid: &Hash) -> Result<Option<Logged>> {
        Ok(self.ledger.transaction(txid)?)
    }

    /// Seal a block even if nothing is pending.
    pub(crate) fn seal_empty_block(&self) -> Result<()> {
        if self.ledger.standing() == Standing::Together {
            return self.order_block();
        }
        self.ledger.seal_always(0)?;
        self.sealer.announce(self);
        Ok(())
    }

    /// Whether the chain follows this handover.
    pub fn has_handover(&self, handover: &Handover) -> Result<bool> {
        Ok(self.ledger.handovers(&handover.new)?.contains(handover))
    }

    /// The address of the wallet that has or had a key with this address.
    pub fn address_of(&self, address: &AddressHash) -> Result<AddressHash> {
        Ok(self.ledger.first_address(address)?)
    }
}

/// The ledger, with positions for its pending transactions if those cannot become final.
pub(crate) fn ledger_with_pending(chain: &Chain) -> Result<Arc<Ledger>> {
    let preview = if chain.is_stalled() { chain.ledger.preview()? } else { None };
    Ok(preview.unwrap_or_else(|| Arc::clone(&chain.ledger)))
}

pub fn has_pending(ledger: &Ledger, id: &BucketId) -> bool {
    ledger.pending_changes(u64::MAX).iter().any(|(bucket, _)| bucket == id)
}

pub(crate) fn has_pending_snapshot(ledger: &Ledger, id: &BucketId) -> bool {
    ledger.pending_from(0).iter().any(|(_, _, transaction)| Record::stated_in(transaction, id).is_some())
}

/// Record statements of this node, and wait until they are final.
pub fn state(chain: &Chain, statements: impl IntoIterator<Item = Statement>) -> Result<()> {
    chain.record_and_seal(statements.into_iter().map(|statement| Draft { time_us: api::now_us(), statement }).collect())
}
