//! The effect of a transaction on the state, and when it is allowed.
//!
//! A statement is refused only if it can never be true. The chain records what happened to files, and refusing the truth would
//! stop the recording. So a put replaces whatever was at its path or above it, and a rmdir removes everything that is still
//! recorded below.

use crate::voting::records;
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::ops::ControlFlow;

use super::{
    BucketRecord, Counts, DirectoryId, Effect, Entry, EntryNode, EntryVersion, KeyRecord, Leaf, Look, Place,
    StoredValue, View, directory_id, row,
};
use crate::block::{CertificateKind, Header};
use crate::codec::{Label, TreePath, encode};
use crate::handover::Handover;
use crate::hash::{BucketId, Hash, TxId};
use crate::store::{StoreError, Visitor};
use crate::transaction::{
    Authored, Body, BucketKind, Coinbase, Envelope, FileBody, FileOp, Nodes, Output, OutputRef, Pair, Put, Transaction,
    Transfer,
};
use crate::voting::MAX_ROWS;
use crate::wallet::PublicKey;

mod requests;
mod rights;
mod shards;
mod stake;
mod tokens;

/// The block that takes a transaction, as far as the rules need it. The default is for a pending transaction, and for a block that
/// one node seals alone, because that takes the effects of the pending one.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct At {
    pub(crate) height: u64,
    /// Only of a block on which the machines vote by stake, because only they check its time.
    pub(crate) time_us: Option<u64>,
}

impl At {
    pub(crate) fn of(header: &Header) -> At {
        match header.certificate {
            CertificateKind::Solo => At::default(),
            _ => At { height: header.height, time_us: header.is_staked().then_some(header.time_us) },
        }
    }
}

/// Why a transaction does not apply.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ApplyError {
    /// The entries that it replaces are not those that it names.
    #[error("prior is not the entry it replaces")]
    Prior,
    /// It cannot be true.
    #[error("{0}")]
    Refused(String),
    /// It spends an output that does not exist.
    #[error("output {}:{} is already spent, or never existed", .0.txid, .0.index)]
    Spent(OutputRef),
    /// It needs other rules than those that the chain has, or than this program knows.
    #[error("{0}")]
    Rules(String),
    /// A later block can take it. A pending transaction never gets this error.
    #[error("{0}")]
    Early(&'static str),
    /// The state cannot be read.
    #[error(transparent)]
    Store(#[from] StoreError),
}

fn refuse<T>(why: impl Into<String>) -> Result<T, ApplyError> {
    Err(ApplyError::Refused(why.into()))
}

/// What a pending `transaction` does to the state that `view` shows. This does not check its signature, nor the fields of a coinbase.
pub(crate) fn apply(view: &dyn View, txid: TxId, transaction: &Transaction) -> Result<Vec<Effect>, ApplyError> {
    apply_at(view, At::default(), txid, transaction)
}

fn apply_at(view: &dyn View, at: At, txid: TxId, transaction: &Transaction) -> Result<Vec<Effect>, ApplyError> {
    let mut step = Step { view, at, chain: transaction.chain, txid, rows: BTreeMap::new(), max_rows: usize::MAX };
    match &transaction.envelope {
        Envelope::Authored(authored) => step.authored(authored)?,
        Envelope::Transfer(transfer) => step.transfer(transfer)?,
        Envelope::Coinbase(coinbase) => step.coinbase(coinbase),
    }
    step.check_rows(0)?;
    if let Some((time_us, author)) = at.time_us.zip(transaction.author()) {
        let before = Look(view);
        step.charge(transaction, &before.nodes()?.unwrap_or_default(), &before.first_key(author)?, time_us)?;
    }
    Ok(step.rows.into_iter().collect())
}

/// As [`apply`], for a transaction of a block. Under rules 1, a statement that came too late is void: it uses up its sequence
/// number and changes nothing else. Later rules refuse it, and its author states a skip.
pub(crate) fn apply_or_void(
    view: &dyn View,
    at: At,
    txid: TxId,
    transaction: &Transaction,
) -> Result<Vec<Effect>, ApplyError> {
    let refused = match apply_at(view, at, txid, transaction) {
        Err(refused @ (ApplyError::Refused(_) | ApplyError::Prior)) => refused,
        applied => return applied,
    };
    let Envelope::Authored(authored) = &transaction.envelope else { return Err(refused) };
    let look = Look(view);
    let may_be_void = look.nodes()?.is_some_and(|nodes| !nodes.has_rules_2());
    if may_be_void
        && look.sequence(&authored.author)? == authored.sequence
        && look.signs_for(&authored.author)?.is_some()
    {
        return Ok(void(authored));
    }
    Err(refused)
}

/// As [`apply_or_void`], for a transaction that was accepted earlier. A late statement of a node is void under all rules, because
/// a skip will have the same effect.
///
/// A transaction has no effects if its coins were spent or its key was retired through another node since then, or if the chain
/// has used its sequence number for another statement. That happens when a wallet is used on two nodes at once, and after the
/// ledger was replaced by an older copy. Under rules 2 the same is true of a late statement of another wallet, for which no node
/// can sign a skip.
pub(crate) fn apply_pending(view: &dyn View, txid: TxId, transaction: &Transaction) -> Result<Vec<Effect>, ApplyError> {
    let refused = match apply_or_void(view, At::default(), txid, transaction) {
        Err(refused @ (ApplyError::Spent(_) | ApplyError::Refused(_) | ApplyError::Prior)) => refused,
        applied => return applied,
    };
    let look = Look(view);
    let Some(nodes) = look.nodes()? else { return Err(refused) };
    let authored = match &transaction.envelope {
        Envelope::Authored(authored) => authored,
        Envelope::Transfer(_) => return Ok(Vec::new()),
        Envelope::Coinbase(_) => return Err(refused),
    };
    let Some(wallet) = look.signs_for(&authored.author)? else { return Ok(Vec::new()) };
    match authored.sequence.cmp(&look.sequence(&authored.author)?) {
        _ if nodes.has_rules_2() && nodes.of(&wallet).is_none() => Ok(Vec::new()),
        Ordering::Less => Ok(Vec::new()),
        Ordering::Equal => Ok(void(authored)),
        Ordering::Greater => Err(refused),
    }
}

/// The effects of a statement that only uses up its sequence number.
fn void(authored: &Authored) -> Vec<Effect> {
    vec![(row::author(&authored.author), Some(encode(&(authored.sequence + 1))))]
}

/// One transaction being applied: reads see its own writes.
struct Step<'a> {
    view: &'a dyn View,
    at: At,
    chain: Hash,
    txid: TxId,
    rows: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    max_rows: usize,
}

impl View for Step<'_> {
    fn get(&self, row: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        match self.rows.get(row) {
            Some(value) => Ok(value.clone()),
            None => self.view.get(row),
        }
    }

    /// Scans the state before the transaction. That is enough, because rows are scanned only before any of them is written.
    fn scan(&self, prefix: &[u8], from: &[u8], visit: &mut Visitor<'_>) -> Result<(), StoreError> {
        self.view.scan(prefix, from, visit)
    }
}

impl Step<'_> {
    fn look(&self) -> Look<'_> {
        Look(self)
    }

    fn set(&mut self, row: Vec<u8>, value: Vec<u8>) {
        self.rows.insert(row, Some(value));
    }

    fn remove(&mut self, row: Vec<u8>) {
        self.rows.insert(row, None);
    }

    /// Refuse a transaction that would change too many rows with `more` further ones.
    fn check_rows(&self, more: usize) -> Result<(), ApplyError> {
        match self.rows.len() + more <= self.max_rows {
            true => Ok(()),
            false => refuse(format!("under stake, one change makes or removes fewer than {MAX_ROWS} entries")),
        }
    }

    fn authored(&mut self, authored: &Authored) -> Result<(), ApplyError> {
        let nodes = self.look().nodes()?.unwrap_or_default();
        if matches!(authored.body, Body::Skip | Body::Action(_)) && !nodes.has_rules_2() {
            let what = if authored.body == Body::Skip { "a skip" } else { "this statement" };
            return Err(ApplyError::Rules(format!("{what} needs rules 2")));
        }
        if matches!(authored.body, Body::UndeleteBucket { .. }) && !nodes.list.is_empty() && !nodes.has_rules_5() {
            return Err(ApplyError::Rules("an undeletion needs rules 5".into()));
        }
        let author = &self.wallet_of(&authored.author)?;
        let next = self.look().sequence(&authored.author)?;
        if authored.sequence != next {
            return refuse(format!("sequence number {} instead of {next}", authored.sequence));
        }
        self.set(row::author(&authored.author), encode(&(next + 1)));
        if nodes.is_staked() {
            self.max_rows = MAX_ROWS;
            self.check_right(&authored.body, &nodes, author)?;
        }
        match &authored.body {
            Body::Skip => Ok(()),
            Body::Action(action) => self.action(action.clone(), &nodes, authored, author),
            Body::CreateBucket { name, kind } => self.create_bucket(name, *kind, author),
            Body::DeleteBucket { bucket } => {
                let mut record = self.open_bucket(bucket, author)?;
                if nodes.has_rules_3() && self.get(&row::value(&records::hold_key(bucket)))?.is_some() {
                    return refuse(format!("bucket {} is under a hold", record.name));
                }
                record.closed = true;
                self.remove(row::name(&record.name));
                self.set(row::bucket(bucket), encode(&record));
                Ok(())
            }
            Body::UndeleteBucket { bucket, name } => self.undelete_bucket(bucket, name, author),
            Body::File(file) => self.file(file, author),
            Body::Hand { bucket, owner } => self.hand(bucket, owner, author),
            Body::Copies { bucket, copies } => {
                if *copies == 0 {
                    return refuse("the files of a bucket must be on one node at least");
                }
                self.open_bucket(bucket, author)?;
                self.set(row::copies(bucket), encode(&(EntryVersion::V1, copies)));
                Ok(())
            }
            Body::KeyValue(pair) => self.set_pair(pair, author),
            Body::Token(op) => self.token(op, author),
            Body::Rotate(handover) => self.rotate(handover, author),
            Body::Nodes(after) => self.set_nodes(after, authored, author),
        }
    }

    fn set_nodes(&mut self, after: &Nodes, authored: &Authored, author: &PublicKey) -> Result<(), ApplyError> {
        for node in &after.list {
            if self.look().first_key(&node.wallet)? != node.wallet {
                return refuse(format!("node {} has a key of another wallet", node.name));
            }
        }
        match self.look().nodes()? {
            Some(before) if before.is_staked() || after.is_staked() => {
                self.check_staked_nodes((&before, after), authored, author)?;
            }
            None if after.is_staked() => return refuse("the first nodes of a chain have no weights"),
            before => after.check_follows(before.as_ref(), author).map_err(ApplyError::Refused)?,
        }
        after.check_rules().map_err(ApplyError::Rules)?;
        self.set(row::nodes(), encode(&(EntryVersion::V1, after)));
        Ok(())
    }

    /// The first key of the wallet for which `key` signs.
    fn wallet_of(&self, key: &PublicKey) -> Result<PublicKey, ApplyError> {
        self.look().signs_for(key)?.map_or_else(|| refuse("the key is retired: its wallet has a new one"), Ok)
    }

    fn rotate(&mut self, handover: &Handover, author: &PublicKey) -> Result<(), ApplyError> {
        let Handover { old, new, .. } = handover;
        let (first, nodes) = (self.wallet_of(old)?, self.look().nodes()?.unwrap_or_default());
        if !handover.holds() {
            return refuse("the handover is not signed by both keys");
        }
        // A node could not continue without its new key.
        if let Some(node) = nodes.of(&first).filter(|_| first != *author) {
            return refuse(format!("only node {} can change its key", node.name));
        }
        if self.look().key(&new.address())?.is_some() || self.look().sequence(new)? > 0 || nodes.of(new).is_some() {
            return refuse("the new key was used before");
        }
        let record = |retired| encode(&KeyRecord { version: EntryVersion::V1, first, retired });
        self.set(row::key(&old.address()), record(Some(handover.clone())));
        self.set(row::key(&new.address()), record(None));
        Ok(())
    }

    fn create_bucket(&mut self, name: &Label, kind: BucketKind, owner: &PublicKey) -> Result<(), ApplyError> {
        if self.look().named(name)?.is_some() {
            return refuse(format!("bucket {name} already exists"));
        }
        let version = EntryVersion::V1;
        let record = BucketRecord { version, name: name.clone(), kind, owner: *owner, mode: None, closed: false };
        let id = self.txid;
        self.set(row::name(name), encode(&id));
        self.set(row::counts(&id), encode(&Counts::default()));
        self.set(row::bucket(&id), encode(&record));
        Ok(())
    }

    fn undelete_bucket(&mut self, id: &BucketId, name: &Label, author: &PublicKey) -> Result<(), ApplyError> {
        let Some(record) = self.look().bucket(id)?.filter(|record| record.closed) else {
            return refuse(format!("there is no deleted bucket {id}"));
        };
        if record.owner != *author {
            return refuse(format!("bucket {} belongs to another wallet", record.name));
        }
        if self.look().named(name)?.is_some() {
            return refuse(format!("bucket {name} already exists"));
        }
        self.set(row::name(name), encode(id));
        self.set(row::bucket(id), encode(&BucketRecord { name: name.clone(), closed: false, ..record }));
        Ok(())
    }

    fn open_bucket(&self, id: &BucketId, author: &PublicKey) -> Result<BucketRecord, ApplyError> {
        match self.look().bucket(id)? {
            None => refuse(format!("there is no bucket {id}")),
            Some(record) if record.closed => refuse(format!("bucket {} is deleted", record.name)),
            Some(record) if record.owner != *author => {
                refuse(format!("bucket {} belongs to another wallet", record.name))
            }
            Some(record) => Ok(record),
        }
    }

    fn hand(&mut self, id: &BucketId, owner: &PublicKey, author: &PublicKey) -> Result<(), ApplyError> {
        let Some(nodes) = self.look().nodes()? else { return refuse("the chain has no other node") };
        let Some(mut record) = self.look().bucket(id)?.filter(|record| !record.closed) else {
            return refuse(format!("there is no bucket {id}"));
        };
        if nodes.of(owner).is_none() {
            return refuse("the new home of a bucket must be a node of the chain");
        }
        // The old home may be gone. Then any node that seals blocks may state the new one, and everybody can see who
        // did.
        if record.owner != *author && !nodes.seals(author) {
            return refuse(format!("bucket {} belongs to another wallet", record.name));
        }
        record.owner = *owner;
        self.set(row::bucket(id), encode(&record));
        Ok(())
    }

    fn set_pair(&mut self, pair: &Pair, author: &PublicKey) -> Result<(), ApplyError> {
        let (row, begun) = (row::value(&pair.key), row::begun(author, &pair.key));
        let Some(part) = &pair.value else {
            self.remove(row);
            return Ok(());
        };
        let mut stored = StoredValue { version: EntryVersion::V1, txid: self.txid, parts: 0, value: Vec::new() };
        if pair.before > 0 {
            match self.look().row::<StoredValue>(&begun)? {
                Some(found) if found.parts == pair.before => stored.value = found.value,
                _ => return refuse("the parts of the value before this one are missing"),
            }
            self.remove(begun.clone());
        }
        stored.parts = pair.before + 1;
        stored.value.extend_from_slice(&part.0);
        self.set(if pair.left == 0 { row } else { begun }, encode(&stored));
        Ok(())
    }

    fn file(&mut self, body: &FileBody, author: &PublicKey) -> Result<(), ApplyError> {
        let bucket = &body.bucket;
        let mut record = self.open_bucket(bucket, author)?;
        if self.look().priors(bucket, &body.op)? != (body.prior, body.source) {
            return Err(ApplyError::Prior);
        }
        if body.op.is_sealed() != (record.kind == BucketKind::Sealed && body.op.is_of_file()) {
            return refuse(format!("the files of bucket {} are stored in another way", record.name));
        }
        let mut tree = Tree { counts: self.look().counts(bucket)?, bucket: *bucket, step: self };
        match &body.op {
            FileOp::Put(put) | FileOp::Accept(put) => tree.put(put, body)?,
            FileOp::Remove { path } | FileOp::Rmdir { path } => tree.take(path)?,
            FileOp::Rename { from, to } => tree.rename(from, to)?,
            FileOp::Exchange { a, b } => tree.exchange(a, b)?,
            FileOp::Mkdir { path, mode } if path.is_root() => {
                record.mode = Some(*mode);
                tree.step.set(row::bucket(bucket), encode(&record));
            }
            FileOp::Mkdir { path, mode } => tree.mkdir(path, *mode)?,
        }
        let counts = encode(&tree.counts);
        self.set(row::counts(bucket), counts);
        Ok(())
    }

    /// Remove outputs of a wallet, and return their sum.
    fn spend(&mut self, inputs: &[OutputRef], wallet: &PublicKey) -> Result<u128, ApplyError> {
        let (owner, mut spent) = (wallet.address(), 0);
        for input in inputs {
            match self.look().row::<Output>(&row::output(input))? {
                None => return Err(ApplyError::Spent(*input)),
                Some(output) if self.look().first_address(&output.address)? != owner => {
                    return refuse("an input belongs to another wallet");
                }
                Some(output) => spent += u128::from(output.amount),
            }
            self.remove(row::output(input));
        }
        Ok(spent)
    }

    fn transfer(&mut self, transfer: &Transfer) -> Result<(), ApplyError> {
        let spent = self.spend(&transfer.inputs, &self.wallet_of(&transfer.author)?)?;
        let made: u128 = transfer.outputs.iter().map(|output| u128::from(output.amount)).sum();
        if made != spent {
            return refuse(format!("inputs hold {spent} coins, outputs {made}"));
        }
        for (index, output) in (0..).zip(&transfer.outputs) {
            self.set(row::output(&OutputRef { txid: self.txid, index }), encode(output));
        }
        Ok(())
    }

    fn coinbase(&mut self, coinbase: &Coinbase) {
        if coinbase.reward > 0 {
            let output = Output { amount: coinbase.reward, address: coinbase.address };
            self.set(row::output(&OutputRef { txid: self.txid, index: 0 }), encode(&output));
        }
    }
}

/// The tree of one bucket while one transaction changes it.
struct Tree<'s, 'a> {
    step: &'s mut Step<'a>,
    bucket: BucketId,
    counts: Counts,
}

impl Tree<'_, '_> {
    fn write(&mut self, directory: &DirectoryId, name: &[u8], node: EntryNode) {
        let entry = Entry { version: EntryVersion::V1, txid: self.step.txid, node };
        self.counts.count(&entry, 1);
        self.step.set(row::entry(&self.bucket, directory, name), encode(&entry));
    }

    /// Remove an entry. A directory is removed with everything below it.
    fn drop_entry(&mut self, directory: &DirectoryId, name: &[u8], entry: &Entry) -> Result<(), ApplyError> {
        self.detach(directory, name, entry);
        let EntryNode::Directory { id, .. } = entry.node else { return Ok(()) };
        let mut below = vec![id];
        while let Some(id) = below.pop() {
            let mut children = Vec::new();
            self.step.look().children(&self.bucket, &id, b"", &mut |name, entry| {
                children.push((name.to_vec(), entry));
                if children.len() > self.step.max_rows { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            })?;
            self.step.check_rows(children.len())?;
            for (name, entry) in children {
                self.detach(&id, &name, &entry);
                if let EntryNode::Directory { id, .. } = entry.node {
                    below.push(id);
                }
            }
        }
        Ok(())
    }

    /// Remove one row.
    fn detach(&mut self, directory: &DirectoryId, name: &[u8], entry: &Entry) {
        self.counts.count(entry, -1);
        self.step.remove(row::entry(&self.bucket, directory, name));
    }

    /// The directory that contains `path`, and its name there. Missing directories above it are implied.
    fn parent<'p>(&mut self, path: &'p TreePath) -> Result<(DirectoryId, &'p [u8]), ApplyError> {
        let mut directory = self.bucket;
        let mut names = path.components().peekable();
        let mut depth = 0;
        while let Some(name) = names.next() {
            if names.peek().is_none() {
                return Ok((directory, name));
            }
            depth += 1;
            let entry = self.step.look().child(&self.bucket, &directory, name)?;
            directory = match entry.as_ref().map(|entry| &entry.node) {
                Some(EntryNode::Directory { id, .. }) => *id,
                _ => {
                    if let Some(entry) = &entry {
                        self.drop_entry(&directory, name, entry)?;
                    }
                    let id = directory_id(&self.step.txid, depth);
                    self.write(&directory, name, EntryNode::Directory { id, mode: None });
                    id
                }
            };
        }
        refuse("the root directory is not an entry")
    }

    /// Make room for a new entry at `path`. Returns where it goes, and what was there.
    fn clear<'p>(&mut self, path: &'p TreePath) -> Result<(DirectoryId, &'p [u8], Option<Entry>), ApplyError> {
        let (directory, name) = self.parent(path)?;
        let entry = self.step.look().child(&self.bucket, &directory, name)?;
        if let Some(entry) = &entry {
            self.drop_entry(&directory, name, entry)?;
        }
        Ok((directory, name, entry))
    }

    fn put(&mut self, put: &Put, body: &FileBody) -> Result<(), ApplyError> {
        let (directory, name, _) = self.clear(&put.path)?;
        let leaf = Leaf {
            put: None,
            cause: body.cause,
            content: put.content.clone(),
            mode: put.mode,
            uid: put.uid,
            gid: put.gid,
            mtime_ns: put.mtime_ns,
            evidence: put.evidence,
        };
        self.write(&directory, name, EntryNode::Leaf(leaf));
        Ok(())
    }

    fn take(&mut self, path: &TreePath) -> Result<(), ApplyError> {
        let Some((_, name)) = path.split() else { return refuse("the root directory is not an entry") };
        if let Place { directory: Some(directory), entry: Some(entry) } = self.step.look().place(&self.bucket, path)? {
            self.drop_entry(&directory, name, &entry)?;
        }
        Ok(())
    }

    fn mkdir(&mut self, path: &TreePath, mode: u32) -> Result<(), ApplyError> {
        let (directory, name) = self.parent(path)?;
        let entry = self.step.look().child(&self.bucket, &directory, name)?;
        let id = match entry {
            Some(Entry { node: EntryNode::Directory { id, .. }, .. }) => {
                self.counts.directories = self.counts.directories.wrapping_sub(1);
                id
            }
            other => {
                if let Some(entry) = &other {
                    self.drop_entry(&directory, name, entry)?;
                }
                directory_id(&self.step.txid, path.components().count() as u32)
            }
        };
        self.write(&directory, name, EntryNode::Directory { id, mode: Some(mode) });
        Ok(())
    }

    fn rename(&mut self, from: &TreePath, to: &TreePath) -> Result<(), ApplyError> {
        let Some(moved) = self.detach_at(from)? else {
            return refuse(format!("nothing is recorded at {from:?}, so it cannot be renamed"));
        };
        let (directory, name, _) = self.clear(to)?;
        self.write(&directory, name, moved);
        Ok(())
    }

    fn exchange(&mut self, a: &TreePath, b: &TreePath) -> Result<(), ApplyError> {
        let (at_a, at_b) = (self.detach_at(a)?, self.detach_at(b)?);
        if at_a.is_none() && at_b.is_none() {
            return refuse(format!("nothing is recorded at {a:?} and {b:?}, so they cannot be exchanged"));
        }
        for (path, node) in [(b, at_a), (a, at_b)] {
            if let Some(node) = node {
                let (directory, name) = self.parent(path)?;
                self.write(&directory, name, node);
            }
        }
        Ok(())
    }

    /// Remove the entry at `path`, so that it can be written elsewhere. What is below a directory stays.
    fn detach_at(&mut self, path: &TreePath) -> Result<Option<EntryNode>, ApplyError> {
        let Some((_, name)) = path.split() else { return refuse("the root directory is not an entry") };
        let place = self.step.look().place(&self.bucket, path)?;
        let Place { directory: Some(directory), entry: Some(entry) } = place else { return Ok(None) };
        self.detach(&directory, name, &entry);
        let content: Hash = entry.content_txid();
        Ok(Some(match entry.node {
            EntryNode::Leaf(leaf) => EntryNode::Leaf(Leaf { put: Some(content), ..leaf }),
            directory => directory,
        }))
    }
}
