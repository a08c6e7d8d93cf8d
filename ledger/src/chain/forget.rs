//! Erasure: removes the bytes of a transaction, and keeps its leaf hash and its effect on the state.

use super::index::index_rows;
use super::*;
use crate::state::{Entry, EntryNode, Look, Sealed, Token, View, row, stored};
use crate::store::{Batch, SyncMode};
use crate::transaction::{Authored, Envelope, Erased, ErasedVersion};

/// Key of the row of [`Column::Meta`] that names the bucket of the erased transaction at a log index. It exists as long as the
/// bytes of that transaction may still be in the store's files.
fn unpurged(index: u64) -> Vec<u8> {
    [UNPURGED, &index.to_be_bytes()].concat()
}

/// Prefix of the keys of those rows.
const UNPURGED: &[u8] = b"purge";

/// The private row with the id of the transaction that was erased last.
const LAST_ERASED: &[u8] = b"last-erased";

/// Called with the row of an entry, its value, and the decoded entry.
type EntryVisitor<'a> = dyn FnMut(&[u8], &[u8], &Entry) -> ControlFlow<()> + 'a;

/// Returns the bucket of a transaction, or why it cannot be erased.
type Erasable = fn(&Ledger, &TxId, &Transaction) -> Result<BucketId>;

/// An erased transaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Forgotten {
    /// Its index in the log.
    pub index: u64,
    /// Height of its block.
    pub block: u64,
    /// The bucket it was about.
    pub bucket: BucketId,
}

impl Ledger {
    /// Erase a transaction about a file permanently, but only on this node: copies and backups elsewhere keep it. It must not
    /// state what a path contains now, unless the bucket is deleted, and is never undeleted afterwards. This takes as long as a check
    /// of the chain up to the transaction. If the bytes of an erased transaction could not be removed from the disk, this tries it again.
    ///
    /// # Errors
    /// [`LedgerError::Refused`] if the transaction is unknown, pending, current, or not about a file. [`LedgerError::Full`] if
    /// the disk has no room to find out its effects, which later checks need, or to rewrite the files that contain it. In the
    /// second case the transaction is erased, but must be erased once more.
    pub fn forget(&self, txid: &TxId) -> Result<Forgotten> {
        self.erase(txid, Ledger::change_of_file)
    }

    /// As [`Ledger::forget`], for a value of one part that another has replaced. It belongs to no bucket, so that is zero.
    ///
    /// # Errors
    /// As there.
    pub fn forget_value(&self, txid: &TxId) -> Result<Forgotten> {
        self.erase(txid, Ledger::replaced_value)
    }

    /// Bytes that change with each erasure. A backup that was made with others may have an erased transaction.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn erasure_mark(&self) -> Result<Vec<u8>> {
        self.local(LAST_ERASED).map(Option::unwrap_or_default)
    }

    /// `erasable` refuses a transaction, or returns its bucket.
    fn erase(&self, txid: &TxId, erasable: Erasable) -> Result<Forgotten> {
        let refuse = |why: &str| Err(LedgerError::Refused(why.into()));
        self.revive()?;
        if let Some(place) = self.half_erased(txid)? {
            self.purge()?;
            return Ok(place);
        }
        let (place, transaction) = self.final_transaction(txid, erasable)?;
        let Envelope::Authored(Authored { author, sequence, time_us, body, .. }) = &transaction.envelope else {
            return refuse("only transactions about files can be erased");
        };
        let updates = self.updates_of(place.index)?;
        let past = self.pasts.of(&place.bucket);
        let mut past = past.lock();
        let locks = (self.writer.lock(), self.sealer.lock());
        self.check_health()?;
        // Another call may have erased it since.
        self.final_transaction(txid, erasable)?;
        self.refuse_current(&place.bucket, txid)?;
        let version = ErasedVersion::V0;
        let kind = body.kind();
        let stub = Erased { version, author: *author, sequence: *sequence, time_us: *time_us, kind, updates };
        let mut batch = Batch::default();
        batch.put(Column::Transactions, place.index.to_be_bytes(), encode(&stub));
        batch.put(Column::Meta, unpurged(place.index), encode(&place.bucket));
        batch.put(Column::Local, LAST_ERASED, txid.0);
        self.hide_entries(&place.bucket, txid, &mut batch)?;
        index_rows(place.index, txid, &transaction, &mut |key, _| {
            // The row that leads from its id to its index stays. The rows that link it to this bucket and path are removed.
            if key.first() != Some(&b't') {
                batch.delete(Column::Index, key);
            }
        });
        past.discard(&mut batch);
        self.outdate_previews();
        let written = self.store.write(batch, SyncMode::Synced).map_err(|error| self.failed(error));
        // Removing its bytes from the disk may take long, so others may write during that time.
        drop(locks);
        self.pasts.note_erasure();
        drop(past);
        written?;
        self.purge()?;
        Ok(place)
    }

    /// Remove the bytes of erased transactions that are still on the disk, because an earlier attempt may have been interrupted.
    pub(super) fn purge(&self) -> Result<()> {
        let mut erased = Vec::new();
        self.read(scan_prefix(&*self.store, Column::Meta, UNPURGED, &mut |key, bucket| {
            erased.push((key.to_vec(), bucket.to_vec()));
            ControlFlow::Continue(())
        }))?;
        if erased.is_empty() {
            return Ok(());
        }
        // Rewriting files needs space.
        self.make_room()?;
        // Its bytes from when it was pending, and the private rows that the file system wrote with it.
        let mut said = vec![(Column::Mempool, Vec::new()), (Column::Local, Vec::new())];
        // The title of a burnt token.
        said.push((Column::State, b"t".to_vec()));
        let mut done = Batch::default();
        for (key, bucket) in erased {
            said.push((Column::Transactions, key[UNPURGED.len()..].to_vec()));
            // The entries of its bucket, present and past.
            let bucket = self.read(stored(&bucket))?;
            said.push((Column::State, if bucket == Hash::ZERO { row::value(&[]) } else { row::entry_prefix(&bucket) }));
            self.drop_past(&bucket)?;
            done.delete(Column::Meta, key);
        }
        self.purge_rows(&said)?;
        self.store.write(done, SyncMode::Synced).map_err(|error| self.failed(error))
    }

    /// Rewrite the store's files, so that former values of the private rows with this prefix are gone from the disk.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn purge_local(&self, prefix: &[u8]) -> Result<()> {
        self.revive()?;
        self.check_health()?;
        self.make_room()?;
        self.purge_rows(&[(Column::Local, prefix.to_vec())])
    }

    fn purge_rows(&self, prefixes: &[(Column, Vec<u8>)]) -> Result<()> {
        self.pasts.wait_for_snapshots();
        self.store.purge(prefixes).map_err(|error| self.failed(error))
    }

    /// The place of an erased transaction whose bytes may still be on the disk.
    fn half_erased(&self, txid: &TxId) -> Result<Option<Forgotten>> {
        let Some(Logged { index: Some(index), block: Some(block), transaction: None, .. }) = self.transaction(txid)?
        else {
            return Ok(None);
        };
        let noted = self.read(self.store.get(Column::Meta, &unpurged(index)))?;
        let bucket = noted.map(|bucket| self.read(stored(&bucket))).transpose()?;
        Ok(bucket.map(|bucket| Forgotten { index, block, bucket }))
    }

    /// What [`Ledger::forget`] would erase now. Nothing is erased.
    ///
    /// # Errors
    /// As [`Ledger::forget`].
    pub fn may_forget(&self, txid: &TxId) -> Result<Forgotten> {
        if let Some(place) = self.half_erased(txid)? {
            return Ok(place);
        }
        let (place, _) = self.final_transaction(txid, Ledger::change_of_file)?;
        self.refuse_current(&place.bucket, txid)?;
        Ok(place)
    }

    /// A transaction that is sealed, not erased, and of a kind that may be.
    fn final_transaction(&self, txid: &TxId, erasable: Erasable) -> Result<(Forgotten, Transaction)> {
        let refuse = |why: String| Err(LedgerError::Refused(why));
        let Some(logged) = self.transaction(txid)? else { return refuse(format!("there is no transaction {txid}")) };
        let (Some(index), Some(block)) = (logged.index, logged.block) else {
            return refuse("it is still pending: only final transactions can be erased".into());
        };
        let Some(transaction) = logged.transaction else { return refuse("it is already erased".into()) };
        Ok((Forgotten { index, block, bucket: erasable(self, txid, &transaction)? }, transaction))
    }

    fn change_of_file(&self, _txid: &TxId, transaction: &Transaction) -> Result<BucketId> {
        let minted_in = transaction.token().and_then(|op| Some(op.mint()?.bucket));
        let bucket = transaction.file().map(|file| file.bucket).or(minted_in);
        bucket.ok_or_else(|| LedgerError::Refused("only transactions about files can be erased".into()))
    }

    fn replaced_value(&self, txid: &TxId, transaction: &Transaction) -> Result<BucketId> {
        match transaction.pair().filter(|pair| (pair.before, pair.left) == (0, 0)) {
            Some(pair) if self.value(&pair.key)?.is_none_or(|stored| stored.txid != *txid) => Ok(Hash::ZERO),
            _ => Err(LedgerError::Refused("only a value that was replaced can be erased".into())),
        }
    }

    /// What the transaction at `index` did to the state map; empty if that can no longer be determined.
    fn updates_of(&self, index: u64) -> Result<Vec<crate::transaction::StateUpdate>> {
        let (mut updates, dir) = (Ok(None), self.dir.as_deref());
        let done = self.store.snapshot(&mut |read| updates = crate::fsck::updates_of(read, dir, index));
        self.read(done)?;
        Ok(updates.map_err(super::query::unmade)?.unwrap_or_default())
    }

    /// Refuse if `txid` stated a token or an entry of the bucket, in the sealed state or with the pending transactions. Once the
    /// deletion of a bucket is sealed, none of its entries is current.
    fn refuse_current(&self, bucket: &BucketId, txid: &TxId) -> Result<()> {
        let views: [&dyn View; 2] = [&Current(self), &Sealed(&*self.store)];
        if let Some(id) = self.token_changed_by(txid)? {
            for view in views {
                if self.read(Look(view).row::<Token>(&row::token(&id)))?.is_some_and(|token| token.mint == *txid) {
                    return Err(LedgerError::Refused("its token still exists: burn the token first".into()));
                }
            }
        }
        if self.is_closed(bucket)? {
            return Ok(());
        }
        for view in views {
            let mut current = false;
            self.stated_entries(view, bucket, txid, &mut |_, _, entry| {
                // An implied directory says only that something was below it.
                current = !matches!(entry.node, EntryNode::Directory { mode: None, .. });
                if current { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            })?;
            if current {
                let why = "it is the present version of a path: remove or replace the file first, then run wizefs sync";
                return Err(LedgerError::Refused(why.into()));
            }
        }
        Ok(())
    }

    /// Whether the bucket is deleted after the last block.
    fn is_closed(&self, bucket: &BucketId) -> Result<bool> {
        let record = self.read(Look(&Sealed(&*self.store)).bucket(bucket))?;
        Ok(record.is_some_and(|record| record.closed))
    }

    /// Replace what a transaction left in a deleted bucket by hashes, because the entries of that bucket stay in the state.
    fn hide_entries(&self, bucket: &BucketId, txid: &TxId, batch: &mut Batch) -> Result<()> {
        if !self.is_closed(bucket)? {
            return Ok(());
        }
        let sealed = Sealed(&*self.store);
        let mut counts = self.read(Look(&sealed).counts(bucket))?;
        self.stated_entries(&sealed, bucket, txid, &mut |row, value, entry| {
            if let Some((key, hash)) = row::in_map(row, value) {
                batch.put(Column::State, row::hidden(&key), hash.0);
                batch.delete(Column::State, row);
                counts.count(entry, -1);
            }
            ControlFlow::Continue(())
        })?;
        batch.put(Column::State, row::counts(bucket), encode(&counts));
        Ok(())
    }

    /// Visit the entries of a bucket that `txid` set or moved, or whose content it recorded: row, value and entry.
    fn stated_entries(
        &self,
        view: &dyn View,
        bucket: &BucketId,
        txid: &TxId,
        visit: &mut EntryVisitor<'_>,
    ) -> Result<()> {
        let (prefix, mut damage) = (row::entry_prefix(bucket), None);
        let scanned = view.scan(&prefix, &prefix, &mut |row, value| match stored::<Entry>(value) {
            Ok(entry) if entry.txid == *txid || entry.content_txid() == *txid => visit(row, value, &entry),
            Ok(_) => ControlFlow::Continue(()),
            Err(error) => {
                damage = Some(error);
                ControlFlow::Break(())
            }
        });
        self.read(scanned.and_then(|()| damage.map_or(Ok(()), Err)))
    }
}
