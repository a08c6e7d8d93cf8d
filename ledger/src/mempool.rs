//! The mempool: transactions that are accepted but not sealed.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::Arc;

use crate::codec::Label;
use crate::handover::Handover;
use crate::hash::{BucketId, TxId};
use crate::state::{Effect, Overlay};
use crate::transaction::action::{Action, Request};
use crate::transaction::{BucketKind, Cause, FileOp, Nodes, Pair, TokenOp, Transaction};
use crate::wallet::PublicKey;

/// A statement to be signed: a transaction without what only the ledger knows (chain, author, sequence number, `prior`).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Draft {
    /// When it happened, microseconds since 1970 UTC.
    pub time_us: u64,
    /// What is stated.
    pub statement: Statement,
}

/// What a [`Draft`] states.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Statement {
    /// A new bucket; its id is the txid that submit returns.
    CreateBucket {
        /// Name.
        name: Label,
        /// Kind of file system.
        kind: BucketKind,
    },
    /// The deletion of a bucket.
    DeleteBucket {
        /// The bucket.
        bucket: BucketId,
    },
    /// A deleted bucket is open again, with its entries. In a chain with nodes, it needs rules 5.
    UndeleteBucket {
        /// The bucket.
        bucket: BucketId,
        /// Its name from now on, unique among the open buckets.
        name: Label,
    },
    /// A change in a bucket.
    File {
        /// The bucket.
        bucket: BucketId,
        /// The bucket's own number of the change.
        change: u64,
        /// What caused it.
        cause: Cause,
        /// What happened.
        op: FileOp,
    },
    /// Another node becomes the home of a bucket, and states its changes from now on.
    Hand {
        /// The bucket.
        bucket: BucketId,
        /// Wallet of the new home.
        owner: PublicKey,
    },
    /// The number of nodes that must have the files of a bucket.
    Copies {
        /// The bucket.
        bucket: BucketId,
        /// Their number with the home, at least 1.
        copies: u8,
    },
    /// Which nodes the chain has.
    Nodes(Nodes),
    /// A key gets another value, or none.
    KeyValue(Pair),
    /// A change of a token.
    Token(TokenOp),
    /// A wallet gets a new key.
    Rotate(Handover),
    /// Nothing. It needs rules 2.
    Skip,
    /// Something about stake, a request, readers or a shard. It needs rules 2.
    Action(Action),
}

impl From<Action> for Statement {
    fn from(action: Action) -> Statement {
        Statement::Action(action)
    }
}

impl From<Request> for Statement {
    fn from(request: Request) -> Statement {
        match request {
            Request::Hand { bucket, owner } => Statement::Hand { bucket, owner },
            Request::Nodes(nodes) => Statement::Nodes(nodes),
            Request::Stake(op) => Action::Stake(op).into(),
            Request::Value(pair) => Statement::KeyValue(pair),
            Request::Shard(statement) => Action::Shard(statement).into(),
        }
    }
}

/// Which transactions are pending: numbers `first..next`. A number belongs to one pending transaction until that is sealed or
/// truncated. To seal all of them, use `next` as the cut.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Pending {
    /// Number of the oldest.
    pub first: u64,
    /// Number the next one will get.
    pub next: u64,
}

impl Pending {
    /// How many are pending.
    pub fn count(&self) -> u64 {
        self.next - self.first
    }
}

/// A pending transaction.
#[derive(Debug)]
pub(crate) struct Waiting {
    pub(crate) txid: TxId,
    /// Canonical bytes.
    pub(crate) bytes: Vec<u8>,
    /// Its effects on the state, after those of all transactions before it.
    pub(crate) effects: Vec<Effect>,
    /// Bucket and number of the change, if it states one.
    pub(crate) change: Option<(BucketId, u64)>,
}

impl Waiting {
    pub(crate) fn new(txid: TxId, transaction: &Transaction, bytes: Vec<u8>, effects: Vec<Effect>) -> Waiting {
        let change = transaction.file().map(|file| (file.bucket, file.change));
        Waiting { txid, bytes, effects, change }
    }

    /// Decode it again. Only the bytes are kept, so that the mempool stays small.
    pub(crate) fn transaction(&self) -> Transaction {
        Transaction::from_bytes(&self.bytes).expect("invariant: checked when it was accepted")
    }
}

/// The pending transactions in order, and their combined effects on the state.
#[derive(Debug, Default)]
pub(crate) struct Mempool {
    first: u64,
    queue: VecDeque<Arc<Waiting>>,
    /// Their combined effects. A row is removed when the last transaction that wrote it is sealed.
    pub(crate) overlay: Overlay,
    /// The number of each, by its txid.
    numbers: HashMap<TxId, u64>,
}

impl Mempool {
    /// An empty mempool whose first transaction will have number `first`.
    pub(crate) fn new(first: u64) -> Mempool {
        Mempool { first, ..Mempool::default() }
    }

    pub(crate) fn span(&self) -> Pending {
        Pending { first: self.first, next: self.first + self.queue.len() as u64 }
    }

    /// Add the next transaction.
    pub(crate) fn push(&mut self, waiting: Waiting) {
        let number = self.span().next;
        for (row, value) in &waiting.effects {
            self.overlay.insert(row.clone(), (value.clone(), number));
        }
        self.numbers.insert(waiting.txid, number);
        self.queue.push_back(Arc::new(waiting));
    }

    /// The transactions with numbers `from..to`, as far as they exist, with their numbers.
    pub(crate) fn range(&self, from: u64, to: u64) -> Vec<(u64, Arc<Waiting>)> {
        let span = self.span();
        let (from, to) = (from.max(span.first), to.min(span.next));
        let skipped = (from - span.first) as usize;
        let wanted = to.saturating_sub(from) as usize;
        (from..).zip(self.queue.iter().skip(skipped).take(wanted).cloned()).collect()
    }

    /// The number of a transaction.
    pub(crate) fn number(&self, txid: &TxId) -> Option<u64> {
        self.numbers.get(txid).copied()
    }

    pub(crate) fn get(&self, txid: &TxId) -> Option<Arc<Waiting>> {
        let number = self.number(txid)?;
        self.queue.get((number - self.first) as usize).cloned()
    }

    /// Drop the sealed transactions, which are all below `cut`.
    pub(crate) fn sealed(&mut self, cut: u64) {
        while self.first < cut
            && let Some(waiting) = self.queue.pop_front()
        {
            self.numbers.remove(&waiting.txid);
            self.first += 1;
        }
        self.overlay.retain(|_, (_, number)| *number >= cut);
    }

    /// The last change of each bucket below `cut`.
    pub(crate) fn changes(&self, cut: u64) -> Vec<(BucketId, u64)> {
        let below = cut.saturating_sub(self.first) as usize;
        let mut last = BTreeMap::new();
        for (bucket, change) in self.queue.iter().take(below).filter_map(|waiting| waiting.change) {
            last.insert(bucket, change);
        }
        last.into_iter().collect()
    }
}
