//! Notes, which say why a change was made, and the erasure of notes and names. Both are values on the chain.

use crate::access::{Access, Action, Caller};
use crate::buckets::OpenBuckets;
use crate::catalog::Catalog;
use crate::catalog::conf::bucket_id;
use crate::chain::Chain;
use crate::history;
use crate::holds::Holds;
use crate::ledger_paths::tree_path;
use crate::services::Storage;
use parking_lot::Mutex;
use std::collections::HashSet;
use std::ops::{ControlFlow, Range};
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, NoteRecord, TxStatus, WHO_KEY};
use wizefs_fs::{Actors, BucketPath};
use wizefs_ledger::store::Direction;
use wizefs_ledger::{BucketId, Draft, Hash, Ledger, LogScope, Logged, Order, Pair, Statement, Transaction, TxId};

/// Begins the private row of a record whose erasure has begun. The state no longer leads to it.
const ERASING_ROW: &[u8] = b"erasing/";

/// What a note is about: a path, and one of its changes or else the last.
pub type Subject = (BucketPath, Option<String>);

/// Adds, finds and erases notes.
pub struct Notes {
    ledger: Arc<Ledger>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    holds: Arc<Holds>,
    buckets: Arc<OpenBuckets>,
    access: Arc<Access>,
    /// Notes get their numbers one at a time.
    numbering: Mutex<()>,
}

impl Notes {
    pub(crate) fn new(storage: &Storage) -> Arc<Notes> {
        Arc::new(Notes {
            ledger: Arc::clone(&storage.ledger),
            chain: Arc::clone(&storage.chain),
            catalog: Arc::clone(&storage.catalog),
            holds: Arc::clone(&storage.holds),
            buckets: Arc::clone(&storage.buckets),
            access: Arc::clone(&storage.access),
            numbering: Mutex::default(),
        })
    }

    /// Refuse a note that could not be recorded. Returns its bucket.
    pub fn check(&self, name: &BucketName, text: &str) -> Result<BucketId> {
        api::note_text(text)?;
        let id = bucket_id(&self.catalog.conf(name)?)?;
        if self.catalog.is_encrypted(&id)? {
            let error = Error::new(Kind::Unsupported, format!("{name} is encrypted, but a note would be readable"));
            return Err(error.hint("keep it in a file of the bucket instead"));
        }
        Ok(id)
    }

    /// Record a note, and seal it.
    pub fn add(&self, caller: &Caller, name: &BucketName, subject: Subject, text: &str) -> Result<api::Changed> {
        self.access.check_access(caller, name, &subject.0, Action::Write)?;
        self.check(name, text)?;
        history::Scope::of(&subject.0).make_final(&self.buckets, name)?;
        let path = (&subject.0).into();
        let txid = self.submit(name, &[subject], text)?.pop().unwrap_or_default();
        self.chain.seal_or_keep()?;
        let block = self.chain.logged(&txid)?.and_then(|logged| logged.block);
        let status = if block.is_some() { TxStatus::Final } else { TxStatus::Pending };
        Ok(api::Changed { v: api::V, txid: Some(txid.to_string()), status, block, bucket: name.clone(), path })
    }

    /// Record the same note about each subject. They stay pending.
    pub fn submit(&self, name: &BucketName, subjects: &[Subject], text: &str) -> Result<Vec<TxId>> {
        let id = self.check(name, text)?;
        let _numbering = self.numbering.lock();
        let mut number = self.newest_before(&id, u64::MAX)?.map_or(0, |note| note.number) + 1;
        while self.ledger.pending_value(&NoteRecord::key(&id, number))?.is_some() {
            number += 1;
        }
        let draft = |(number, subject): (u64, &Subject)| {
            let change = self.change(name, &id, subject)?;
            let record = NoteRecord { path: (&subject.0).into(), change, text: text.trim().to_owned() };
            setting(&NoteRecord::key(&id, number), &serde_json::to_vec(&record).unwrap_or_default())
        };
        let txids = self.chain.state_all((number..).zip(subjects).map(draft).collect::<Result<_>>()?)?;
        self.chain.sealer.notice();
        Ok(txids)
    }

    /// The number of the change that a note is about; 0 for a folder that no change names.
    fn change(&self, name: &BucketName, id: &BucketId, (path, txid): &Subject) -> Result<u64> {
        let (ledger, stored) = (&self.ledger, tree_path(path)?);
        if let Some(txid) = txid {
            let logged = txid.parse().ok().map(|txid| self.chain.logged(&txid)).transpose()?.flatten();
            let change =
                logged.and_then(|logged| logged.transaction?.file().cloned()).filter(|file| file.bucket == *id);
            let unknown = || Error::new(Kind::NotFound, format!("{txid} is not a change in {name}"));
            let change = change.ok_or_else(unknown)?;

            let is_at_path = change.op.paths().0.below(&stored).is_some();
            if !is_at_path && !self.changes_in(&LogScope::Path(*id, stored))?.contains(&change.change) {
                return Err(Error::new(Kind::NotFound, format!("{txid} is not a change of {name}/{path}")));
            }
            return Ok(change.change);
        }
        let last = match ledger.entry(id, &stored)? {
            Some(entry) if entry.is_directory() => return Ok(0),
            Some(entry) => self.chain.logged(&entry.txid)?,
            None if path.is_root() => return Ok(0),
            None => ledger.last_change(id, &stored)?,
        };
        last.as_ref().and_then(change_of).ok_or_else(|| {
            let error = Error::new(Kind::FileMissing, format!("the history of {name} has no {path}"));
            error.hint(format!("wizefs list {name} shows the files"))
        })
    }

    fn newest_before(&self, id: &BucketId, number: u64) -> Result<Option<Note>> {
        let from = NoteRecord::key(id, number.saturating_sub(1));
        let found = self.ledger.nearest_value(&from, Direction::Backward)?;
        let Some((key, stored)) = found else { return Ok(None) };
        let Some((_, own)) = NoteRecord::key_parts(&key).filter(|(of, own)| of == id && *own < number) else {
            return Ok(None);
        };
        let record = serde_json::from_slice(&stored.value).ok();
        Ok(self.chain.logged(&stored.txid)?.map(|logged| Note { number: own, logged, record }))
    }

    /// The notes of a bucket, newest first.
    pub fn all(&self, id: BucketId) -> impl Iterator<Item = Result<Note>> {
        let mut before = Some(u64::MAX);
        std::iter::from_fn(move || {
            let note = self.newest_before(&id, before.take()?).transpose()?;
            before = note.as_ref().ok().map(|note| note.number);
            Some(note)
        })
    }

    /// At most `n` notes that belong to a history and have these positions in the log, newest first.
    pub(super) fn in_history(&self, history: &LogScope, positions: Range<u64>, n: usize) -> Result<Vec<Logged>> {
        let (id, path) = match history {
            LogScope::All => return Ok(Vec::new()),
            LogScope::Bucket(id) => (id, None),
            LogScope::Path(id, path) => (id, Some(path)),
        };
        let (mut found, mut changes) = (Vec::new(), None);
        for note in self.all(*id) {
            let Note { logged, record: Some(record), .. } = note? else { continue };
            match logged.index {
                Some(index) if index < positions.start || found.len() == n => break,
                Some(index) if index < positions.end => {}
                _ => continue,
            }
            if path.is_some_and(|path| path.as_bytes() != record.path.bytes()) {
                let known = changes.take().map_or_else(|| self.changes_in(history), Ok)?;
                if !changes.insert(known).contains(&record.change) {
                    continue;
                }
            }
            found.push(logged);
        }
        Ok(found)
    }

    fn changes_in(&self, history: &LogScope) -> Result<HashSet<u64>> {
        let mut changes = HashSet::new();
        let visited = self.ledger.visit_lineage(history, Order::NewestFirst, None, &mut |logged| {
            changes.extend(logged.as_ref().and_then(change_of));
            ControlFlow::Continue(())
        });
        Ok(visited.map(|()| changes)?)
    }

    /// Whether a transaction is a note or a record of names.
    pub fn is_erasable(transaction: &Transaction) -> bool {
        let is_record = |pair: &Pair| pair.key.starts_with(WHO_KEY) || NoteRecord::key_parts(&pair.key).is_some();
        transaction.pair().is_some_and(|pair| is_record(pair) && api::whole_value(pair).is_some())
    }

    /// Erase a note or a record of names. Returns its place, or `None` if the transaction is neither.
    ///
    /// # Errors
    /// [`Kind::Refused`] under a hold. Any bucket may use a record of names.
    pub fn forget(&self, txid: &TxId, dry_run: bool) -> Result<Option<(u64, u64)>> {
        let ledger = &self.ledger;
        let Some(Logged { index, block, transaction, .. }) = self.chain.logged(txid)? else { return Ok(None) };
        let pair =
            transaction.as_ref().filter(|transaction| Notes::is_erasable(transaction)).and_then(Transaction::pair);
        let (Some(Pair { key, .. }), Some(place)) = (pair, index.zip(block)) else { return Ok(None) };
        let buckets = match NoteRecord::key_parts(key) {
            Some((bucket, _)) => vec![bucket],
            None => ledger.buckets()?.iter().map(|one| one.id).collect(),
        };
        buckets.iter().try_for_each(|bucket| self.holds.refuse(bucket))?;
        if !dry_run {
            let (id, row) = (key.strip_prefix(WHO_KEY), [ERASING_ROW, &txid.0].concat());
            id.map_or(Ok(()), |id| self.chain.attribution.forget(id))?;
            ledger.write_local(&[(row.clone(), Some(Vec::new()))])?;
            // Otherwise those who erase their own name would record it again.
            let _nobody = id.map(|_| Actors::default().act());
            // The state has the value too. An empty one keeps the number of a note in use.
            self.chain.record_and_seal(vec![setting(key, &[])?])?;
            ledger.forget_value(txid).and_then(|_| ledger.write_local(&[(row, None)]))?;
        }
        Ok(Some(place))
    }

    /// Erase the notes about a change or its path, because they have that path. Also finish the erasures that have failed.
    pub fn forget_about(&self, bucket: Hash, txid: &TxId) -> Result<()> {
        let mut notes: Vec<TxId> = Vec::new();
        let begun = self.ledger.local_scan(ERASING_ROW, &mut |key, _| {
            notes.extend(key.last_chunk().copied().map(Hash));
            ControlFlow::Continue(())
        });
        begun?;
        let transaction = self.chain.logged(txid)?.and_then(|logged| logged.transaction);
        if let Some(change) = transaction.as_ref().and_then(Transaction::file) {
            self.chain.seal()?;
            let has_path = |record: &NoteRecord| record.path.bytes() == change.op.paths().0.as_bytes();
            for note in self.all(bucket) {
                let Note { logged, record, .. } = note?;
                let is_about =
                    |record: NoteRecord| record.change == change.change || record.change == 0 && has_path(&record);
                notes.extend(record.is_some_and(is_about).then_some(logged.txid));
            }
        }
        notes.iter().try_for_each(|note| self.forget(note, false).map(drop))
    }
}

/// A final note.
pub struct Note {
    pub number: u64,
    pub logged: Logged,
    /// None if it is erased. `logged` is then what has taken its place.
    pub record: Option<NoteRecord>,
}

fn change_of(logged: &Logged) -> Option<u64> {
    Some(logged.transaction.as_ref()?.file()?.change)
}

fn setting(key: &[u8], value: &[u8]) -> Result<Draft> {
    let pair = Pair::setting(key, Some(value)).ok().and_then(|pairs| <[Pair; 1]>::try_from(pairs).ok());
    let [pair] = pair.ok_or_else(|| Error::new(Kind::BadPath, "this path is too long for a note"))?;
    Ok(Draft { time_us: api::now_us(), statement: Statement::KeyValue(pair) })
}
