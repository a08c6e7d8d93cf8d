//! Takes what a recovery has given up from the former ledger of a machine into its new one: its changes, readers and holds.
//! Its private rows go along.
//!
//! The changes become pending again, so its own buckets go on as if it had only been away.

use std::ops::ControlFlow;
use wizefs_api::now_us;
use wizefs_datadir::root::rows::{self, Base, bucket_key};
use wizefs_ledger::stake::{Action, records};
use wizefs_ledger::{
    Body, BucketId, Content, Draft, Entry, FileOp, Ledger, LedgerError, Pair, Put, Row, Statement, Transaction,
    TreePath,
};
use wizefs_stores::Slot;

pub(crate) type Result<T> = std::result::Result<T, LedgerError>;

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

/// Whether it may open an entry to others that a change of its path is undone. `last` is what the path had in the former ledger.
fn changes_access(op: &FileOp, entry: &Entry, last: Option<&Entry>) -> bool {
    let rights = |entry: &Entry| (entry.mode(), entry.leaf().map(|leaf| (leaf.uid, leaf.gid)));
    match (op, last) {
        // Only a new owner, mode or ACL repeats a folder or a content.
        (FileOp::Mkdir { .. }, _) => true,
        (FileOp::Put(put), _) if entry.leaf().is_some_and(|leaf| leaf.content == put.content) => true,
        (_, Some(last)) => rights(last) != rights(entry),
        (op, None) => !op.moves().is_empty(),
    }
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
        self.note_late_changes(&own)?;

        let position = self.arrived.size() - 1;
        let mut serial: u64 = 0;
        self.arrived.resume(own, &mut |body| match body {
            Body::File(_) | Body::CreateBucket { .. } | Body::DeleteBucket { .. } | Body::Copies { .. } => {}
            Body::UndeleteBucket { .. } => {}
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
            _ => *body = Body::Skip,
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

    /// Give the new ledger the private rows of the former one, except those that name its log.
    pub(super) fn keep_private_rows(&self) -> Result<()> {
        const ROWS_AT_ONCE: usize = 4096;

        let mut page: Vec<Row> = Vec::new();
        let mut written = Ok(());
        self.former.local_scan(&[], &mut |key, value| {
            page.extend((!rows::belongs_to_log(key)).then(|| (key.to_vec(), Some(value.to_vec()))));
            if page.len() == ROWS_AT_ONCE {
                written = self.arrived.write_local(&std::mem::take(&mut page));
            }
            if written.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        written.and_then(|()| self.arrived.write_local(&page))?;

        if self.lost_blocks() > 0 {
            Slot::all().try_for_each(|slot| slot.forget_log(self.arrived))?;
        }
        Ok(())
    }

    /// Fit the rows of a bucket to the new log. Call this after [`Fork::keep_private_rows`] and [`Fork::resume`].
    pub(super) fn adapt_rows(&self, id: &BucketId) -> Result<()> {
        let was_home = is_home(self.former, id)? || self.former.local(&bucket_key(id, b'#', &[]))?.is_some();
        let mut changed: Vec<Row> = vec![(rows::namings(id), None), (rows::fetched(id), None)];
        if !self.goes_on(id)? {
            rows::FOLLOWED.iter().try_for_each(|tag| self.arrived.clear_local(&bucket_key(id, *tag, &[])))?;
            // A root that was set back fetches blocks first, so its files may be older than its ledger.
            let is_current = was_home && self.former.local(rows::SET_BACK)?.is_none();
            changed.extend(to_compare(id, if is_current { Base::Home(self.size) } else { Base::Copy }));
            changed.extend(self.former.local(&Base::key(id))?.map(|earlier| (Base::key(id), Some(earlier))));
        }
        if let Some(copied) = self.former.local(&rows::copied(id))? {
            changed.push((rows::copied(id), Some(copied.min(self.size.to_be_bytes().to_vec()))));
        }
        self.arrived.write_local(&changed)
    }

    /// Note the saves and the new permissions that come too late, because their bucket has another home now.
    fn note_late_changes(&self, own: &[Transaction]) -> Result<()> {
        let first = now_us();
        for (number, transaction) in (first..).zip(own) {
            let Some(file) = transaction.file() else { continue };
            if self.arrived.bucket(&file.bucket)?.is_none() || is_home(self.arrived, &file.bucket)? {
                continue;
            }

            let mut late: Vec<Row> = Vec::new();
            if let FileOp::Put(put) | FileOp::Accept(put) = &file.op {
                let path = self.last_path(&file.bucket, transaction)?.unwrap_or_else(|| put.path.clone());
                let key = [&rows::given_up(&file.bucket)[..], &number.to_be_bytes()].concat();
                let mut put = Put { path, ..put.clone() };
                // The row has a draft, which does not say how the file is stored.
                if let Content::File { is_sealed, .. } = &mut put.content {
                    *is_sealed = false;
                }
                late.push((key, borsh::to_vec(&(first, file.cause, put)).ok()));
            }
            let (path, other) = file.op.paths();
            for path in other.into_iter().chain([path]) {
                if let Some(entry) = self.arrived.entry(&file.bucket, path)?
                    && changes_access(&file.op, &entry, self.former.entry(&file.bucket, path)?.as_ref())
                {
                    late.push(([&rows::given_up_rights(&file.bucket)[..], path.as_bytes()].concat(), Some(Vec::new())));
                }
            }
            self.arrived.write_local(&late)?;
        }
        Ok(())
    }

    /// Where the document of a final put was at last. Editors save under another name.
    fn last_path(&self, id: &BucketId, put: &Transaction) -> Result<Option<TreePath>> {
        let index = self.former.transaction(&Transaction::id(&put.to_bytes()))?.and_then(|logged| logged.index);
        let (Some(index), Some(past)) = (index, self.former.past(id, &mut |_| ControlFlow::Continue(()))?) else {
            return Ok(None);
        };
        let Some(event) = past.events_at(self.former, index)?.pop() else { return Ok(None) };
        past.document_path(self.former, past.end(), event.document)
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
