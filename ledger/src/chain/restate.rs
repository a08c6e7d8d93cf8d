//! Signs pending statements again if the chain has used their sequence numbers for others.
//!
//! That happens after the ledger was replaced by an older copy. The chain then has statements that this node made and does not
//! know any more, and it has given their numbers a second time.

use super::*;
use crate::state::apply::apply_pending;
use crate::state::{Look, Overlay};
use crate::store::{Batch, SyncMode};
use crate::transaction::Envelope;

impl Ledger {
    /// Sign this node's pending statements again if their sequence numbers do not continue those on the chain.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn restate(&self) -> Result<()> {
        if !self.is_overtaken()? {
            return Ok(());
        }
        let _writer = self.writer.lock();
        let _sealer = self.sealer.lock();
        self.check_health()?;
        let (sealed, pending) = (Sealed(&*self.store), self.live.lock().mempool.range(0, u64::MAX));
        let (mut over, mut batch) = (Overlay::new(), Batch::default());
        for (number, waiting) in pending {
            let view = Layered { over: &over, base: &sealed };
            let mut transaction = waiting.transaction();
            if let Envelope::Authored(authored) = &mut transaction.envelope
                && self.first_key(&authored.author)? == *self.wallet.public()
                && !self.is_logged(&waiting.txid)?
            {
                let signer = self.signer_in(&view)?;
                authored.author = *signer.public();
                authored.sequence = Look(&view).sequence(&authored.author).map_err(|error| self.unread(error))?;
                transaction = self.with_priors(&Look(&view), transaction)?;
                let bytes = transaction.sign(&signer);
                batch.put(Column::Mempool, number.to_be_bytes(), bytes);
            }
            let effects = match apply_pending(&view, waiting.txid, &transaction) {
                Ok(effects) => effects,
                Err(ApplyError::Store(error)) => return Err(self.unread(error)),
                Err(other) => return Err(LedgerError::Refused(other.to_string())),
            };
            over.extend(effects.into_iter().map(|(row, value)| (row, (value, number))));
        }
        self.store.write(batch, SyncMode::Synced).map_err(|error| self.failed(error))?;
        let live = open::load(&*self.store, &self.genesis).map_err(|error| self.failed(error))?;
        *self.live.lock() = live;
        self.revised();
        Ok(())
    }

    /// Whether the first pending statement of this node does not continue its sequence on the chain.
    fn is_overtaken(&self) -> Result<bool> {
        let _sealer = self.sealer.lock();
        let sealed = Sealed(&*self.store);
        let key = self.final_key(self.wallet.public())?;
        let pending = self.live.lock().mempool.range(0, u64::MAX);
        for (_, waiting) in pending {
            if let Envelope::Authored(first) = waiting.transaction().envelope
                && self.first_key(&first.author)? == *self.wallet.public()
                && !self.is_logged(&waiting.txid)?
            {
                return Ok(first.author != key || first.sequence != self.read(Look(&sealed).sequence(&key))?);
            }
        }
        Ok(false)
    }
}
