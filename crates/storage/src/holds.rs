//! Legal holds. A hold is a value on the chain, so it is signed, dated, and known to all machines.

use crate::chain::Chain;
use crate::chain::consensus::Consensus;
use std::sync::Arc;
use wizefs_api as api;
use wizefs_api::error::Result;
use wizefs_api::name::BucketName;
use wizefs_ledger::stake::records::hold_key;
use wizefs_ledger::{Body, BucketId, Ledger, Pair, TxId};

/// The longest reason, in bytes.
pub const MAX_REASON: usize = 1000;

/// Says which buckets are under a legal hold.
pub struct Holds {
    ledger: Arc<Ledger>,
    consensus: Arc<dyn Consensus>,
    chain: Arc<Chain>,
}

impl Holds {
    pub(crate) fn new(ledger: &Arc<Ledger>, consensus: &Arc<dyn Consensus>, chain: &Arc<Chain>) -> Arc<Holds> {
        Arc::new(Holds { ledger: Arc::clone(ledger), consensus: Arc::clone(consensus), chain: Arc::clone(chain) })
    }

    pub fn get(&self, id: &BucketId) -> Result<Option<api::Hold>> {
        let stored = self.ledger.value(&hold_key(id))?;
        stored.map(|stored| self.described(&stored.value, &stored.txid)).transpose()
    }

    fn described(&self, reason: &[u8], txid: &TxId) -> Result<api::Hold> {
        let logged = self.chain.logged(txid)?;
        Ok(api::Hold {
            reason: String::from_utf8_lossy(reason).into_owned(),
            txid: txid.to_string(),
            block: logged.as_ref().and_then(|logged| logged.block),
            time: api::time_of(logged.map_or(0, |logged| logged.time_us)),
        })
    }

    /// Refuse to erase anything of a bucket that is under a hold, or about to be.
    ///
    /// # Errors
    /// `Kind::Refused`.
    pub fn refuse(&self, id: &BucketId) -> Result<()> {
        self.consensus.try_for_newest();
        let key = hold_key(id);
        let pending = self.ledger.pending_from(0).into_iter().find_map(|(_, txid, transaction)| {
            let Body::KeyValue(Pair { key: own, value: Some(reason), .. }) = transaction.body()? else { return None };
            (*own == key).then(|| self.described(&reason.0, &txid))
        });
        let Some(hold) = self.get(id)?.or(pending.transpose()?) else { return Ok(()) };
        let bucket = self.ledger.bucket(id)?;
        Err(hold.refusal(&bucket.map_or_else(|| id.to_string(), |bucket| bucket.record.name.to_string())))
    }

    /// The last deleted bucket with this name, or else the one whose id begins with it.
    pub fn deleted(&self, wanted: &BucketName) -> Result<Option<BucketId>> {
        let (ledger, wanted) = (&self.ledger, wanted.as_str());
        if let Some(last) = ledger.buckets_ever_named(wanted)?.last() {
            return Ok(last.deleted.map(|_| last.id));
        }
        let is_meant = |id: &BucketId| wanted.len() >= api::ID_DIGITS && id.to_string().starts_with(wanted);
        let Some(id) = ledger.all_buckets()?.into_iter().find(is_meant) else {
            return Ok(None);
        };
        Ok(ledger.bucket(&id)?.filter(|bucket| bucket.record.closed).map(|bucket| bucket.id))
    }
}
