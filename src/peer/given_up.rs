//! Takes what a recovery has given up from the former ledger of a machine into its new one: its changes, readers and holds.
//!
//! The changes become pending again, so its own buckets go on as if it had only been away.

use crate::api::now_us;
use crate::notary::bucket_key;
use crate::root::rows::{self, Base};
use std::ops::ControlFlow;
use wizefs_ledger::stake::{Action, records};
use wizefs_ledger::{Body, BucketId, Draft, Ledger, LedgerError, Pair, Row, Statement, Transaction};

type Result<T> = std::result::Result<T, LedgerError>;

pub(super) struct Fork<'a> {
    former: &'a Ledger,
    arrived: &'a Ledger,
    /// The height and the log size of the last block that both have.
    height: u64,
    size: u64,
}

fn digest_of_tree(ledger: &Ledger, id: &BucketId) -> Result<blake3::Hash> {
    let mut hasher = blake3::Hasher::new();
    ledger.entries(id, &mut |path, entry| {
        hasher.update(&entry.txid.0).update(path.as_bytes());
        ControlFlow::Continue(())
    })?;
    Ok(hasher.finalize())
}

fn is_home(ledger: &Ledger, id: &BucketId) -> Result<bool> {
    Ok(ledger.bucket(id)?.is_some_and(|bucket| bucket.record.owner == *ledger.own().public()))
}

impl<'a> Fork<'a> {
    /// `None` if the two are different chains.
    pub(super) fn of(former: &'a Ledger, arrived: &'a Ledger) -> Result<Option<Fork<'a>>> {
        for height in (0..=former.tip().header.height.min(arrived.tip().header.height)).rev() {
            if let Some(block) = former.block(height)?
                && arrived.block(height)?.as_ref() == Some(&block)
            {
                return Ok(Some(Fork { former, arrived, height, size: block.header.log_size }));
            }
        }
        Ok(None)
    }

    pub(super) fn lost_blocks(&self) -> u64 {
        self.former.tip().header.height - self.height
    }

    pub(super) fn resume(&self) -> Result<()> {
        self.resume_changes()?;
        for bucket in self.former.buckets()? {
            for statement in self.readers(&bucket.id)?.into_iter().chain(self.hold(&bucket.id)?) {
                match self.arrived.submit_own(vec![Draft { time_us: now_us(), statement }], &[]) {
                    // Under stake, only the home of a bucket holds it.
                    Err(LedgerError::Refused(why)) => {
                        tracing::warn!(bucket = %bucket.record.name, why, "not stated again")
                    }
                    stated => drop(stated?),
                }
            }
        }
        self.arrived.write_local(&[(rows::RESUMED.to_vec(), Some(self.arrived.pending().next.to_be_bytes().to_vec()))])
    }

    fn resume_changes(&self) -> Result<()> {
        let signer = self.arrived.signer()?;
        let mut own: Vec<Transaction> = Vec::new();
        for index in self.size..self.former.size() {
            let transaction = self.former.transaction_at(index)?.and_then(|logged| logged.transaction);
            own.extend(transaction.filter(|transaction| transaction.author() == Some(signer.public())));
        }
        own.extend(self.former.pending_from(0).into_iter().map(|(_, _, transaction)| transaction));

        let position = self.arrived.size() - 1;
        let mut serial: u64 = 0;
        self.arrived.resume(own, &mut |body| match body {
            Body::File(_) | Body::CreateBucket { .. } | Body::DeleteBucket { .. } | Body::Copies { .. } => {}
            Body::KeyValue(pair)
                if [records::WHO, records::NOTE, records::ERASED, records::EXCLUDE]
                    .iter()
                    .any(|kind| pair.key.starts_with(kind)) => {}
            // The key of a snapshot has a position in the former log.
            Body::KeyValue(pair) if pair.key.starts_with(records::SNAPSHOT) => {
                if let Some(bucket) = records::bucket_in(&pair.key) {
                    pair.key = records::snapshot_key(&bucket, position, serial);
                }
                serial += u64::from(pair.left == 0);
            }
            // The rest is about machines, coins or checkpoints of the other branch, or might replace a newer value.
            _ => *body = Body::SKIP,
        })
    }

    /// The statement that gives a bucket of this machine its last readers. It can name only those that are nodes now.
    fn readers(&self, id: &BucketId) -> Result<Option<Statement>> {
        let mut wallets = self.former.readers(id)?;
        if self.lost_blocks() == 0 || !is_home(self.arrived, id)? || wallets == self.arrived.readers(id)? {
            return Ok(None);
        }
        let nodes = self.arrived.nodes().unwrap_or_default();
        wallets.retain(|wallet| nodes.of(wallet).is_some());
        Ok(Some(Action::Readers { bucket: *id, wallets }.into()))
    }

    /// The statements that begin a hold again, whichever machine had begun it.
    fn hold(&self, id: &BucketId) -> Result<Vec<Statement>> {
        let key = records::hold_key(id);
        let Some(hold) = self.former.pending_value(&key)? else { return Ok(Vec::new()) };
        if self.arrived.transaction(&hold.txid)?.is_some() || self.arrived.value(&key)?.is_some() {
            return Ok(Vec::new());
        }
        let pairs = Pair::setting(&key, Some(&hold.value)).map_err(|why| LedgerError::Refused(why.to_string()))?;
        Ok(pairs.into_iter().map(Statement::KeyValue).collect())
    }

    /// The private rows of a bucket for the new ledger. Call this after [`Fork::resume`].
    pub(super) fn rows_of(&self, id: &BucketId) -> Result<Vec<Row>> {
        let was_home = is_home(self.former, id)? || self.former.local(&bucket_key(id, b'#', &[]))?.is_some();
        let mut carried: Vec<Row> = Vec::new();
        let mut prefixes = vec![rows::forgotten(id)];
        if self.goes_on(id)? {
            prefixes.push(id.0.to_vec());
        } else {
            // A root that was set back fetches blocks first, so its files may be older than its ledger.
            let is_current = was_home && self.former.local(rows::SET_BACK)?.is_none();
            carried.extend(to_compare(id, if is_current { Base::Home(self.size) } else { Base::Copy }));
            prefixes.extend([Base::key(id), rows::copied(id)]);
        }

        for prefix in prefixes {
            self.former.local_scan(&prefix, &mut |key, value| {
                carried.push((key.to_vec(), Some(value.to_vec())));
                ControlFlow::Continue(())
            })?;
        }

        // These have positions in the former log.
        carried.extend([(rows::namings(id), None), (rows::fetched(id), None)]);
        if let Some(copied) = self.former.local(&rows::copied(id))? {
            carried.push((rows::copied(id), Some(copied.min(self.size.to_be_bytes().to_vec()))));
        }
        Ok(carried)
    }

    /// Whether this machine has changed a bucket until now, and both ledgers have the same tree of it.
    fn goes_on(&self, id: &BucketId) -> Result<bool> {
        for row in [rows::seen(id), rows::behind(id), Base::key(id), rows::SET_BACK.to_vec()] {
            if self.former.local(&row)?.is_some() {
                return Ok(false);
            }
        }
        Ok(is_home(self.former, id)?
            && is_home(self.arrived, id)?
            && digest_of_tree(self.former, id)? == digest_of_tree(self.arrived, id)?)
    }
}

/// The rows that make the node compare the files of a bucket with the chain, as a former home does.
pub(super) fn to_compare(id: &BucketId, base: Base) -> Vec<Row> {
    vec![(bucket_key(id, b'#', &[]), Some(0u64.to_be_bytes().to_vec())), base.row(id)]
}
