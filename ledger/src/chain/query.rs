//! Queries: blocks, transactions, entries, buckets, proofs, private rows.

use std::time::Instant;

use super::index::{block_key, height_of, txid_key};
use super::*;
use crate::codec::Label;
use crate::hash::BlockHash;
use crate::log::Stored;
use crate::state::{Bucket, DirectoryId, Entry, EntryNode, EntryVersion, Look, StoredValue, row, stored};
use crate::store::Direction;

/// A name in a directory, and what is recorded there.
pub type Named = (Vec<u8>, Entry);

impl Ledger {
    /// The last block.
    pub fn tip(&self) -> Block {
        self.live.lock().tip.clone()
    }

    /// Height of the last block that survives a power cut. See [`Ledger::adopt_logged`].
    pub fn synced_height(&self) -> u64 {
        self.synced.load(Ordering::Acquire)
    }

    /// Number of transactions in the log, including coinbases.
    pub fn size(&self) -> u64 {
        self.live.lock().tip.header.log_size
    }

    /// A number that changes with every change of the pending or sealed transactions. What was read after this call is current as
    /// long as the number stays the same.
    pub fn revision(&self) -> u64 {
        self.revision.load(Ordering::Acquire)
    }

    /// Change the revision, because readers see something new.
    pub(super) fn revised(&self) {
        self.revision.fetch_add(1, Ordering::Release);
    }

    /// The signed checkpoint of the log at the tip: a C2SP signed note.
    pub fn checkpoint(&self) -> String {
        self.live.lock().checkpoint.clone()
    }

    /// Which transactions are pending.
    pub fn pending(&self) -> Pending {
        self.live.lock().mempool.span()
    }

    /// Wait until at least `count` transactions are pending, or `timeout` has passed.
    pub fn wait_pending(&self, count: u64, timeout: Duration) -> Pending {
        let deadline = Instant::now() + timeout;
        let mut live = self.live.lock();
        let too_few = |live: &mut Live| live.trouble().is_none() && live.mempool.span().count() < count;
        self.arrived.wait_while_until(&mut live, too_few, deadline);
        live.mempool.span()
    }

    /// Wait until no transaction with a number below `cut` is pending, or `patience` is over. Returns whether none is.
    pub fn wait_sealed(&self, cut: u64, patience: Duration) -> bool {
        let deadline = Instant::now() + patience;
        let mut live = self.live.lock();
        let is_pending = |live: &mut Live| live.trouble().is_none() && live.mempool.span().first < cut;
        self.room.wait_while_until(&mut live, is_pending, deadline);
        live.mempool.span().first >= cut
    }

    /// The pending transactions from number `from` on: number, txid, transaction.
    pub fn pending_from(&self, from: u64) -> Vec<(u64, TxId, Transaction)> {
        let waiting = self.live.lock().mempool.range(from, u64::MAX);
        waiting.into_iter().map(|(number, waiting)| (number, waiting.txid, waiting.transaction())).collect()
    }

    /// The oldest pending change of a file.
    pub fn first_pending_change(&self) -> Option<TxId> {
        let waiting = self.live.lock().mempool.range(0, u64::MAX);
        waiting.into_iter().find(|(_, waiting)| waiting.transaction().file().is_some()).map(|(_, waiting)| waiting.txid)
    }

    /// The last change number of each bucket that has pending changes below `cut`.
    pub fn pending_changes(&self, cut: u64) -> Vec<(BucketId, u64)> {
        self.live.lock().mempool.changes(cut)
    }

    /// The value of a private row.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn local(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.read(self.store.get(Column::Local, key))
    }

    /// Visit the private rows whose keys start with `prefix`, in order.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn local_scan(&self, prefix: &[u8], visit: &mut Visitor<'_>) -> Result<()> {
        self.local_scan_from(prefix, prefix, visit)
    }

    /// As [`Ledger::local_scan`], starting at the first of these rows whose whole key is at least `from`.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn local_scan_from(&self, prefix: &[u8], from: &[u8], visit: &mut Visitor<'_>) -> Result<()> {
        self.read(self.store.scan_within(Column::Local, prefix, from.max(prefix), visit))
    }

    /// The block at a height.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn block(&self, height: u64) -> Result<Option<Block>> {
        let bytes = self.read(self.store.get(Column::Blocks, &height.to_be_bytes()))?;
        let block = bytes.map(|bytes| Block::from_bytes(&bytes)).transpose();
        self.read(block.map_err(|error| StoreError::Corrupt(format!("block {height}: {error}"))))
    }

    /// The block with this hash.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn block_by_hash(&self, hash: &BlockHash) -> Result<Option<Block>> {
        let Some(height) = self.indexed(&block_key(hash))? else { return Ok(None) };
        Ok(self.block(height)?.filter(|block| block.hash() == *hash))
    }

    /// The block that holds entry `index` of the log.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn block_of(&self, index: u64) -> Result<Option<Block>> {
        match self.height_of(index)? {
            Some(height) => self.block(height),
            None => Ok(None),
        }
    }

    /// Height of the block that holds entry `index` of the log.
    pub(super) fn height_of(&self, index: u64) -> Result<Option<u64>> {
        if index >= self.size() {
            return Ok(None);
        }
        self.read(height_of(&*self.store, index))
    }

    pub(super) fn indexed(&self, key: &[u8]) -> Result<Option<u64>> {
        let value = self.read(self.store.get(Column::Index, key))?;
        value.map(|value| self.read(stored(&value))).transpose()
    }

    /// The transaction with this id, sealed or pending.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn transaction(&self, txid: &TxId) -> Result<Option<Logged>> {
        if let Some(waiting) = self.live.lock().mempool.get(txid) {
            return Ok(Some(Logged::pending(&waiting)));
        }
        let Some(index) = self.indexed(&txid_key(txid))? else { return Ok(None) };
        Ok(self.transaction_at(index)?.filter(|logged| logged.txid == *txid))
    }

    /// Entry `index` of the log.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn transaction_at(&self, index: u64) -> Result<Option<Logged>> {
        let Some(block) = self.block_of(index)? else { return Ok(None) };
        Ok(Some(self.logged(index, &block)?))
    }

    /// As [`Ledger::transaction_at`], but faster, because it does not look for the block. `None` also if the entry is erased.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn bare_transaction_at(&self, index: u64) -> Result<Option<(TxId, Transaction)>> {
        if let Some(bytes) = self.read(self.store.get(Column::Transactions, &index.to_be_bytes()))?
            && let Ok(transaction) = Transaction::from_bytes(&bytes)
        {
            return Ok(Some((Transaction::id(&bytes), transaction)));
        }

        // The slow way distinguishes an erased entry from a damaged one.
        let Some(logged) = self.transaction_at(index)? else { return Ok(None) };
        Ok(logged.transaction.map(|transaction| (logged.txid, transaction)))
    }

    /// The same for [`Ledger::transaction`].
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn bare_transaction(&self, txid: &TxId) -> Result<Option<Transaction>> {
        if let Some(waiting) = self.live.lock().mempool.get(txid) {
            return Ok(Some(waiting.transaction()));
        }

        let Some(index) = self.indexed(&txid_key(txid))? else { return Ok(None) };
        match self.bare_transaction_at(index)? {
            Some((found, transaction)) if found == *txid => Ok(Some(transaction)),
            _ => Ok(None),
        }
    }

    /// Entry `index` of the log, which is in `block`.
    pub(super) fn logged(&self, index: u64, block: &Block) -> Result<Logged> {
        let bytes = self.read(self.store.get(Column::Transactions, &index.to_be_bytes()))?;
        let corrupt = |what: String| StoreError::Corrupt(format!("transaction {index}: {what}"));
        let Some(bytes) = bytes else { return self.read(Err(corrupt("missing".into()))) };
        let height = block.header.height;
        if bytes.first() == Some(&0) {
            let stub: crate::transaction::Erased = self.read(stored(&bytes))?;
            let txid = self.read(Stored::new(&*self.store, block.header.log_size).leaf(index))?;
            let time_us = stub.time_us;
            return Ok(Logged { txid, index: Some(index), block: Some(height), time_us, transaction: None });
        }
        let transaction = self.read(Transaction::from_bytes(&bytes).map_err(|error| corrupt(error.to_string())))?;
        Ok(Logged {
            txid: Transaction::id(&bytes),
            index: Some(index),
            block: Some(height),
            time_us: transaction.time_us().unwrap_or(block.header.time_us),
            transaction: Some(transaction),
        })
    }

    /// What is recorded at a path, pending transactions included. The root has no entry.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn entry(&self, bucket: &BucketId, path: &TreePath) -> Result<Option<Entry>> {
        let place = self.read(Look(&Current(self)).place(bucket, path))?;
        Ok(place.entry)
    }

    fn directory(&self, bucket: &BucketId, path: &TreePath) -> Result<Option<DirectoryId>> {
        if path.is_root() {
            return Ok(self.bucket(bucket)?.map(|bucket| bucket.id));
        }
        Ok(self.entry(bucket, path)?.and_then(|entry| match entry.node {
            EntryNode::Directory { id, .. } => Some(id),
            EntryNode::Leaf(_) => None,
        }))
    }

    /// Names and entries in a directory, sorted by name bytes; none if it is not a directory.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn list(&self, bucket: &BucketId, directory: &TreePath) -> Result<Option<Vec<Named>>> {
        match self.directory(bucket, directory)? {
            Some(id) => Ok(Some(self.children(bucket, &id, b"", usize::MAX)?)),
            None => Ok(None),
        }
    }

    /// At most `limit` names in a directory, starting at the name `from`.
    fn children(&self, bucket: &BucketId, directory: &DirectoryId, from: &[u8], limit: usize) -> Result<Vec<Named>> {
        let mut children = Vec::new();
        let scanned = Look(&Current(self)).children(bucket, directory, from, &mut |name, entry| {
            children.push((name.to_vec(), entry));
            if children.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        self.read(scanned)?;
        Ok(children)
    }

    /// Visit every entry of a bucket: each directory before its contents, and siblings sorted by name bytes.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn entries(
        &self,
        bucket: &BucketId,
        visit: &mut dyn FnMut(&TreePath, &Entry) -> ControlFlow<()>,
    ) -> Result<()> {
        let children = |id: &DirectoryId, from: &[u8], limit| self.children(bucket, id, from, limit);
        let Some(directory) = walk_tree(TreePath::root(), *bucket, &children, visit)? else { return Ok(()) };
        self.read(Err(StoreError::Corrupt(format!("an entry in {directory:?} has no valid name"))))
    }

    /// A bucket, open or deleted, including pending changes.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn bucket(&self, id: &BucketId) -> Result<Option<Bucket>> {
        let current = Current(self);
        let look = Look(&current);
        let Some(record) = self.read(look.bucket(id))? else { return Ok(None) };
        let counts = self.read(look.counts(id))?;
        Ok(Some(Bucket { id: *id, record, counts }))
    }

    /// Get the final value of a key. `None` if it has none. Pending changes are not included, because other nodes do not have them.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn value(&self, key: &[u8]) -> Result<Option<StoredValue>> {
        self.read(Look(&Sealed(&*self.store)).row(&row::value(key)))
    }

    /// As [`Ledger::value`], including pending changes.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn pending_value(&self, key: &[u8]) -> Result<Option<StoredValue>> {
        self.read(Look(&Current(self)).row(&row::value(key)))
    }

    /// The first final value at or after a key, or backward the last one at or before it, with its key.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn nearest_value(&self, from: &[u8], direction: Direction) -> Result<Option<(Vec<u8>, StoredValue)>> {
        let (prefix, mut found) = (row::value(&[]), None);
        self.read(self.store.scan(Column::State, &row::value(from), direction, &mut |key, value| {
            found = key.strip_prefix(&prefix[..]).map(|key| stored(value).map(|value| (key.to_vec(), value)));
            ControlFlow::Break(())
        }))?;
        self.read(found.transpose())
    }

    /// The open bucket with this name.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn bucket_named(&self, name: &str) -> Result<Option<Bucket>> {
        let Ok(name) = Label::new(name) else { return Ok(None) };
        match self.read(Look(&Current(self)).named(&name))? {
            Some(id) => self.bucket(&id),
            None => Ok(None),
        }
    }

    /// The number of nodes that must have the files of a bucket, if it was stated.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn copies(&self, id: &BucketId) -> Result<Option<u8>> {
        let stated = self.read(Look(&Current(self)).row::<(EntryVersion, u8)>(&row::copies(id)))?;
        Ok(stated.map(|(_, copies)| copies))
    }

    /// The open buckets, sorted by name.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn buckets(&self) -> Result<Vec<Bucket>> {
        let mut ids = Vec::new();
        let scanned = Current(self).scan(b"n", b"n", &mut |_, id| {
            ids.push(id.to_vec());
            ControlFlow::Continue(())
        });
        self.read(scanned)?;
        let mut buckets = Vec::with_capacity(ids.len());
        for id in ids {
            let id: BucketId = self.read(stored(&id))?;
            buckets.extend(self.bucket(&id)?);
        }
        Ok(buckets)
    }

    /// Check the whole chain from genesis on, on a snapshot. The ledger stays in use.
    ///
    /// # Errors
    /// The check could not run, because the store cannot be read at all, or the disk has no room for its temporary data. Damage
    /// is in the report.
    pub fn fsck(
        &self,
        progress: &mut dyn FnMut(crate::fsck::Progress) -> ControlFlow<()>,
    ) -> Result<crate::fsck::Report> {
        let (mut report, dir) = (Ok(crate::fsck::Report::default()), self.dir.as_deref());
        let can_write = self.space() == crate::Space::Ample && self.poisoned().is_none() && self.failing().is_none();
        let files = self.store.check_files(can_write);
        self.store.drop_cache();
        let done = self.store.snapshot(&mut |read| report = crate::fsck::check(read, dir, progress));
        self.read(done)?;
        let mut report = report.map_err(unmade)?;
        // Any other error says nothing about the ledger, and the next write reports it.
        if let Err(StoreError::Corrupt(why)) = files {
            report.add(None, None, format!("the ledger would not open again: {why}"));
        }
        if let Some(dir) = &self.dir {
            let _nobody_seals = self.sealer.lock();
            let _nobody_syncs = self.tip_file.lock();
            self.read(tip::check(dir, &*self.store))?.into_iter().for_each(|problem| report.push(problem));
        }
        if let Some(dir) = &self.dir
            && let Err(error) = crate::fsck::note_verdict(dir, &report)
        {
            tracing::warn!(%error, "cannot remember what the check of the ledger found");
        }
        // A cancelled check does not clear an earlier finding.
        let verdict = report.verdict();
        if verdict.is_some() || !report.cancelled {
            self.judge(verdict);
        }
        // Damage found while serving may be gone when the ledger is opened again, so it is reported but not saved.
        if report.problems.is_empty()
            && let Some(reason) = self.poisoned()
        {
            report.add(None, None, reason);
        }

        let is_sound = report.problems.is_empty() && !report.cancelled;
        if is_sound
            && can_write
            && let Err(error) = self.store.merge_small_files()
        {
            // The result of the check still holds, and the next one retries.
            tracing::warn!(%error, "cannot merge the small files of the store");
        }
        Ok(report)
    }

    /// Pass on the result of a read. Damage poisons the ledger, because the next write would build on it.
    pub(super) fn read<T>(&self, result: std::result::Result<T, StoreError>) -> Result<T> {
        result.map_err(|error| self.unread(error))
    }
}

/// The error of a replay that could not run. It says nothing about the ledger.
pub(super) fn unmade(error: StoreError) -> LedgerError {
    if error == StoreError::Full { LedgerError::Full } else { LedgerError::Store(error) }
}

/// Entries that a walk reads at once, because a directory may not fit into memory.
const PAGE: usize = 1_024;

/// Returns at most a number of entries of a directory, starting at a name.
type Children<'a> = dyn Fn(&DirectoryId, &[u8], usize) -> Result<Vec<Named>> + 'a;

/// Visit everything below a directory: each directory before its contents. The walk ends at an entry that has no valid path, and
/// returns the directory of that entry.
pub(super) fn walk_tree(
    top: TreePath,
    id: DirectoryId,
    children: &Children<'_>,
    visit: &mut dyn FnMut(&TreePath, &Entry) -> ControlFlow<()>,
) -> Result<Option<TreePath>> {
    let mut stack = vec![Walk::new(top, id)];
    while let Some(walk) = stack.last_mut() {
        if walk.page.len() == 0 && !walk.done {
            let page = children(&walk.id, &walk.from, PAGE)?;
            walk.done = page.len() < PAGE;
            // The first name after the last one of this page.
            walk.from = page.last().map_or_else(Vec::new, |(name, _)| [name, &b"\0"[..]].concat());
            walk.page = page.into_iter();
        }
        let Some((name, entry)) = walk.page.next() else {
            stack.pop();
            continue;
        };
        let Some(path) = walk.directory.join(&name) else { return Ok(Some(walk.directory.clone())) };
        if visit(&path, &entry).is_break() {
            break;
        }
        if let EntryNode::Directory { id, .. } = entry.node {
            stack.push(Walk::new(path, id));
        }
    }
    Ok(None)
}

/// A directory being walked.
struct Walk {
    directory: TreePath,
    id: DirectoryId,
    page: std::vec::IntoIter<Named>,
    /// The name at which the next page starts.
    from: Vec<u8>,
    /// Whether there is no next page.
    done: bool,
}

impl Walk {
    fn new(directory: TreePath, id: DirectoryId) -> Walk {
        Walk { directory, id, page: Vec::new().into_iter(), from: Vec::new(), done: false }
    }
}

impl Logged {
    pub(super) fn pending(waiting: &Waiting) -> Logged {
        let transaction = waiting.transaction();
        let time_us = transaction.time_us().unwrap_or_default();
        Logged { txid: waiting.txid, index: None, block: None, time_us, transaction: Some(transaction) }
    }
}
