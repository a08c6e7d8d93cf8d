//! Pending transactions that came too late, because other nodes have changed the state since they were accepted.
//!
//! A node must use each of its sequence numbers, so it replaces its own late statements by skips. All others are dropped.
//!
//! A bucket is changed on one node only. So a transaction is late only if two nodes want the same name, token or wallet at once,
//! or if its bucket was handed over.
//!
//! Under stake, a proposer may pick from a lane. So a node drops a pending transaction only when all before it are final, or can
//! never be.

use std::collections::HashSet;

use super::adopt::Applied;
use super::*;
use crate::state::apply::{At, apply_or_void, apply_pending};
use crate::state::{Effect, Overlay, cover};
use crate::store::{Batch, SyncMode};
use crate::transaction::{Body, Envelope};

/// What a pending transaction would do now.
struct Outlook {
    /// Empty if it is dropped.
    effects: Vec<Effect>,
    /// Whether a block takes only a skip in its place.
    needs_skip: bool,
}

impl Ledger {
    /// Whether the oldest pending statement came too late, so that no block takes it. [`Ledger::lane`] then replaces or drops it.
    pub fn is_lane_late(&self) -> bool {
        let oldest = {
            let live = self.live.lock();
            let first = live.mempool.span().first;
            live.mempool.range(first, first + 1).pop()
        };
        let Some((_, waiting)) = oldest else { return false };
        let outlook = self.outlook(&Sealed(&*self.store), &waiting);
        outlook.is_ok_and(|outlook| outlook.needs_skip || self.is_dead(&waiting, &outlook.effects).unwrap_or(false))
    }

    /// Whether a transaction of another wallet can never be final. A block drops those, but not one that is accepted while it is written.
    fn is_dead(&self, waiting: &Waiting, effects: &[Effect]) -> Result<bool> {
        Ok(effects.is_empty() && !self.is_of_node(&waiting.transaction())?)
    }

    /// Replace all late statements by skips, durably, if the oldest pending one is late. The others can wait until then, because
    /// a block takes everything before them.
    pub(super) fn skip_late(&self) -> Result<()> {
        if !self.is_lane_late() {
            return Ok(());
        }
        self.revive()?;
        let _writer = self.writer.lock();
        let _sealer = self.sealer.lock();
        self.check_health()?;
        self.make_room()?;
        let sealed = Sealed(&*self.store);
        let pending = self.live.lock().mempool.range(0, u64::MAX);
        let mut mempool = Mempool::new(self.pending().first);
        let mut batch = Batch::default();
        for (number, waiting) in pending {
            let current = self.brought_up_to_date(&Layered { over: &mempool.overlay, base: &sealed }, &waiting)?;
            if mempool.span().count() == 0 && self.is_dead(&current, &current.effects)? {
                mempool = Mempool::new(number + 1);
                batch.delete(Column::Mempool, number.to_be_bytes());
                continue;
            }
            if current.txid != waiting.txid {
                batch.put(Column::Mempool, number.to_be_bytes(), current.bytes.clone());
            }
            mempool.push(current);
        }
        tracing::warn!(count = batch.rows.len(), "statements of this node came too late, and are not recorded");
        batch.put(Column::Meta, FIRST_PENDING, mempool.span().first.to_be_bytes());
        self.store.write(batch, SyncMode::Synced).map_err(|error| self.failed(error))?;
        self.live.lock().mempool = mempool;
        self.revised();
        self.room.notify_all();
        Ok(())
    }

    /// What remains of pending transactions for a block that this node seals alone.
    pub(super) fn still_true(&self, waiting: Vec<Arc<Waiting>>) -> Result<Vec<Arc<Waiting>>> {
        if self.live.lock().nodes.is_none() {
            return Ok(waiting);
        }
        let sealed = Sealed(&*self.store);
        let mut over = Overlay::new();
        let mut taken = Vec::with_capacity(waiting.len());
        for waiting in waiting {
            let current = self.brought_up_to_date(&Layered { over: &over, base: &sealed }, &waiting)?;
            if !current.effects.is_empty() {
                cover(&mut over, &current.effects);
                taken.push(Arc::new(current));
            }
        }
        Ok(taken)
    }

    /// Number of the first own transaction that stays pending when a block with these is sealed.
    pub(super) fn first_left(&self, applied: &Applied) -> Result<u64> {
        let (taken, mut first) = {
            let live = self.live.lock();
            let taken: HashSet<u64> = applied.taken.iter().filter_map(|one| live.mempool.number(&one.txid)).collect();
            (taken, live.mempool.span().first)
        };
        // Under stake, a proposer may take a transfer and leave out the statements before it. Those must not be lost.
        if applied.at.time_us.is_none() {
            first = taken.iter().max().map_or(first, |last| last + 1);
        }
        let sealed = Sealed(&*self.store);
        let after = Layered { over: &applied.over, base: &sealed };
        loop {
            let Some((_, waiting)) = self.live.lock().mempool.range(first, first + 1).pop() else { return Ok(first) };
            if !taken.contains(&first) && self.is_still_wanted(&after, applied.at, &waiting)? {
                return Ok(first);
            }
            first += 1;
        }
    }

    /// Whether a pending transaction must stay after a block that has not taken it, and leads to the state `view`.
    fn is_still_wanted(&self, view: &dyn View, at: At, waiting: &Waiting) -> Result<bool> {
        let transaction = waiting.transaction();
        // A skip is not needed any more if its statement took effect after all.
        if !transaction.is_skip() && self.is_of_node(&transaction)? {
            return Ok(at.time_us.is_none() || !self.is_logged(&waiting.txid)?);
        }
        match apply_pending(view, waiting.txid, &transaction) {
            // Its wallet was faster through another node, so it would stay pending forever.
            Ok(effects) if effects.is_empty() => Ok(false),
            Err(ApplyError::Store(error)) => Err(self.unread(error)),
            // Any member can use up the allowance of the other wallets, and must not hold up this node by that.
            _ => Ok(!self.lacks_shared_allowance(view, at, &transaction, &waiting.bytes)?),
        }
    }

    /// Whether a block has this transaction.
    pub(super) fn is_logged(&self, txid: &TxId) -> Result<bool> {
        let Some(index) = self.indexed(&index::txid_key(txid))? else { return Ok(false) };
        Ok(self.transaction_at(index)?.is_some_and(|logged| logged.txid == *txid))
    }

    /// Whether this is a statement of a node's wallet. Those are never dropped, because they record files.
    pub(super) fn is_of_node(&self, transaction: &Transaction) -> Result<bool> {
        let Envelope::Authored(authored) = &transaction.envelope else { return Ok(false) };
        let wallet = self.first_key(&authored.author)?;
        Ok(self.live.lock().nodes.as_ref().is_none_or(|nodes| nodes.of(&wallet).is_some()))
    }

    fn outlook(&self, view: &dyn View, waiting: &Waiting) -> Result<Outlook> {
        let transaction = waiting.transaction();
        let outlook = match apply_or_void(view, At::default(), waiting.txid, &transaction) {
            Ok(effects) => Ok(Outlook { effects, needs_skip: false }),
            Err(error @ ApplyError::Store(_)) => Err(error),
            Err(_) => apply_pending(view, waiting.txid, &transaction)
                .map(|effects| Outlook { needs_skip: !effects.is_empty(), effects }),
        };
        outlook.map_err(|error| match error {
            ApplyError::Store(error) => self.unread(error),
            other => LedgerError::Refused(other.to_string()),
        })
    }

    /// A pending transaction with the effects that it has in `view`, or a skip in its place. The skip keeps the number of the
    /// change, because its bucket waits until that is sealed.
    fn brought_up_to_date(&self, view: &dyn View, waiting: &Waiting) -> Result<Waiting> {
        let Outlook { effects, needs_skip } = self.outlook(view, waiting)?;
        let bytes = if needs_skip { self.skip_for(&waiting.transaction())? } else { waiting.bytes.clone() };
        Ok(Waiting { txid: Transaction::id(&bytes), bytes, effects, change: waiting.change })
    }

    /// Sign a skip with the key and the sequence number of a statement.
    fn skip_for(&self, late: &Transaction) -> Result<Vec<u8>> {
        let not_own = || LedgerError::Refused("a statement came too late, and its key is not here".into());
        let Envelope::Authored(late) = &late.envelope else { return Err(not_own()) };
        let key = self.keys.lock().iter().find(|key| *key.public() == late.author).cloned().ok_or_else(not_own)?;
        Ok(self.unsigned(&late.author, late.sequence, now_us(), Body::Skip)?.sign(&key))
    }
}
