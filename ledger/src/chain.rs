//! The ledger: one chain, its mempool and its store.
//!
//! Three locks, taken in this order: `writer` (accepts transactions), `sealer` (seals blocks), `live` (what readers see, held
//! only briefly). A row is read from the mempool's overlay first and then from the store. Sealing writes the store first and
//! clears the overlay afterwards, so a reader never misses a change.

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use parking_lot::{Condvar, Mutex};

use crate::block::{Block, EMISSION, Genesis, GenesisVersion, MAX_STAMP_BITS, REWARD};
use crate::checkpoint::{Checkpoint, LogKey, Vkey, origin};
use crate::codec::{TreePath, decode_versioned, encode};
use crate::hash::{BucketId, Hash, TxId};
use crate::keyfile::random;
use crate::log::Edge;
use crate::mempool::{Mempool, Pending, Waiting};
use crate::reserve::{FLOOR, LOW, PLENTY, Reserve};
use crate::state::apply::{ApplyError, apply};
use crate::state::{Layered, NodeCache, Sealed, View, map};
use crate::store::rocks::RocksStore;
use crate::store::{Column, Direction, Store, StoreError, Visitor, scan_prefix};
use crate::transaction::{Nodes, Transaction};
use crate::wallet::{KeyError, Wallet};

mod adopt;
pub(crate) mod certified;
mod coins;
mod copy;
mod find;
mod forget;
pub(crate) mod history;
pub(crate) mod index;
mod keys;
mod late;
mod membership;
mod merge;
mod open;
mod past;
mod pieces;
mod preview;
mod prove;
mod query;
mod restate;
mod resume;
mod rules;
mod seal;
mod shards;
pub(crate) mod stake;
mod stake_line;
mod submit;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod tip;
mod tokens;

pub use copy::Arrival;
pub use find::Lifetime;
pub use forget::Forgotten;
pub use keys::Owner;
pub use merge::{Adopted, MergedBlock, Standing};
pub(crate) use open::{FIRST_PENDING, GENESIS, LATEST_CHECKPOINT, TIP, verifier};
pub use past::{ClockJump, Event, EventKind, Held, Past, Removed, Replaced};
pub use prove::Bundle;
pub use query::Named;
pub(crate) use rules::{HeaderRules, is_marker, may_recover, may_seal};
pub(crate) use seal::{coinbase, write_state};

/// Default number of pending transactions from which submit waits.
pub(crate) const MEMPOOL_LIMIT: u64 = 8_192;

/// How to open a ledger.
#[derive(Debug, Clone)]
pub struct OpenOptions {
    /// The node's wallet: the one that created the chain, or the one of another of its nodes.
    pub wallet: Wallet,
    /// The key that signs checkpoints. It must be the chain's.
    pub log_key: LogKey,
    /// Create a new chain if there is none.
    pub create: bool,
    /// Stamp of a new chain in leading zero bits, at most [`crate::MAX_STAMP_BITS`].
    pub stamp_bits: u8,
    /// Number of pending transactions from which [`Ledger::submit`] waits for a seal.
    pub mempool_limit: u64,
}

/// Why a ledger cannot be opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// There is no ledger, and none should be created.
    #[error("there is no ledger here")]
    Absent,
    /// It belongs to other keys.
    #[error("the ledger belongs to a different {0}")]
    WrongKey(&'static str),
    /// It is too damaged to open even read-only. [`crate::fsck_dir`] reports the details.
    #[error("the ledger is damaged: {0}")]
    Damaged(String),
    /// The stamp is harder than a chain may require.
    #[error("a stamp of {0} bits exceeds the limit")]
    Stamp(u8),
    /// No random numbers for a new chain.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// The store is full, locked or failing.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Why the ledger refused an operation, grouped by what the caller can do.
#[derive(Debug, thiserror::Error)]
pub enum LedgerError {
    /// The request can never be valid on this chain, and nothing was accepted. Change the request.
    #[error("refused: {0}")]
    Refused(String),
    /// A transfer spends coins that an earlier transfer has already spent. Draft it again.
    #[error("refused: {0}")]
    Spent(String),
    /// The disk is full, and nothing was accepted. Repeat when there is space.
    #[error("the disk of the ledger is full")]
    Full,
    /// The ledger is damaged and read-only.
    #[error("the ledger is damaged and accepts no changes: {0}")]
    Poisoned(String),
    /// Reading or writing failed. Unless this is [`StoreError::Corrupt`], the disk failed and no damage is known: repeat when the
    /// disk works again.
    #[error("ledger store: {0}")]
    Store(StoreError),
}

/// A private row: its key, and its value or `None` to remove it.
pub type Row = (Vec<u8>, Option<Vec<u8>>);

/// How much disk space the ledger has left.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Space {
    /// Enough.
    Ample,
    /// Only the released reserve is left. New writes should be refused, so that settles and removes still fit.
    Reserve,
    /// Nothing more is accepted.
    Full,
}

/// Which transactions a history contains.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LogScope {
    /// All.
    All,
    /// Those of one bucket, including its creation and deletion.
    Bucket(BucketId),
    /// Those of one path, followed through renames of it and of directories above it. For a present or former directory, also those below it.
    Path(BucketId, TreePath),
}

/// Order of a history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Order {
    /// From the newest.
    NewestFirst,
    /// From the oldest.
    OldestFirst,
}

/// One transaction in a history.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Logged {
    /// Its id.
    pub txid: TxId,
    /// Index in the log; none while pending.
    pub index: Option<u64>,
    /// Height of its block; none while pending.
    pub block: Option<u64>,
    /// Its own time, or for a coinbase that of its block. Microseconds since 1970 UTC.
    pub time_us: u64,
    /// The transaction; none if it is erased.
    pub transaction: Option<Transaction>,
}

/// How long a finding of plenty of space is trusted. Every change in a mount asks for the space, and no disk fills up that
/// quickly.
const PLENTY_LASTS_MS: u64 = 50;
/// Pause between attempts to write to a failing disk.
const RETRY: Duration = Duration::from_secs(1);

/// Result of a ledger operation.
pub type Result<T> = std::result::Result<T, LedgerError>;

/// One chain with its mempool. Every method may be called from any thread.
pub struct Ledger {
    store: Arc<dyn Store>,
    /// Directory of the files beside the store; none for a store in memory.
    dir: Option<PathBuf>,
    reserve: Option<Reserve>,
    wallet: Owner,
    /// The keys that this node holds for its wallet.
    keys: Mutex<Vec<Wallet>>,
    log_key: LogKey,
    genesis: Genesis,
    chain: Hash,
    mempool_limit: u64,
    writer: Mutex<()>,
    sealer: Mutex<()>,
    live: Mutex<Live>,
    /// The block that this node has proposed or checked last, so that adopting it does not repeat the work.
    checked: Mutex<Option<(Block, adopt::Checked)>>,
    /// Used only under the sealer's lock.
    node_cache: Mutex<NodeCache>,
    pasts: past::Indexes,
    previews: Mutex<preview::Previews>,
    /// Present if this is the preview of another ledger.
    preview: Option<preview::Preview>,
    /// Height of the last block that is known to be on the disk.
    synced: AtomicU64,
    /// Held while the tip file is written or compared, because a sync writes it without the sealer's lock.
    tip_file: Mutex<()>,
    /// Signalled when transactions are added to the pending ones.
    arrived: Condvar,
    /// See [`Ledger::revision`].
    revision: AtomicU64,
    /// Signalled when pending transactions are sealed or dropped.
    room: Condvar,
    /// Set when a write has failed. Before the next write, the store must be recovered and `live` read again.
    stalled: AtomicBool,
    /// Why writes fail, unless the disk is full.
    failing: Mutex<Option<Failing>>,
    /// When there was last plenty of space, in milliseconds since `began`; 0 if there was not.
    plenty_at: AtomicU64,
    began: Instant,
}

/// A disk that refuses writes.
struct Failing {
    reason: String,
    /// When a write was last attempted.
    tried: Option<Instant>,
}

/// What changes as the chain grows.
struct Live {
    tip: Block,
    checkpoint: String,
    edge: Edge,
    /// None until the chain states its nodes.
    nodes: Option<Nodes>,
    /// None until the machines first vote by stake.
    voters: Option<crate::voters::Voters>,
    mempool: Mempool,
    /// Damage found while serving. It stays until the ledger is opened again.
    poisoned: Option<String>,
    /// Damage found by a check. A later check that finds none clears it.
    found: Option<String>,
}

impl Live {
    /// Why no writes are accepted, if so.
    fn trouble(&self) -> Option<&String> {
        self.poisoned.as_ref().or(self.found.as_ref())
    }
}

impl Ledger {
    /// The parameters the chain was created with.
    pub fn genesis(&self) -> &Genesis {
        &self.genesis
    }

    /// The id of the chain.
    pub fn chain_id(&self) -> Hash {
        self.chain
    }

    /// C2SP verifier key of the log key.
    pub fn vkey(&self) -> String {
        verifier(&self.genesis).to_string()
    }

    /// Why no more writes are accepted; `None` while they are.
    pub fn poisoned(&self) -> Option<String> {
        self.live.lock().trouble().cloned()
    }

    /// Why writes fail for now; `None` while the disk works. The ledger accepts writes again as soon as the disk does.
    pub fn failing(&self) -> Option<String> {
        self.failing.lock().as_ref().map(|failing| failing.reason.clone())
    }

    /// How much disk space is left. Creates the reserve again when there is plenty.
    pub fn space(&self) -> Space {
        if self.stalled.load(Ordering::Acquire) && self.failing.lock().is_none() {
            return Space::Full;
        }
        let now = self.began.elapsed().as_millis() as u64 + 1;
        let plenty_at = self.plenty_at.load(Ordering::Acquire);
        if plenty_at > 0 && now.saturating_sub(plenty_at) < PLENTY_LASTS_MS {
            return Space::Ample;
        }
        let (Some(free), Some(reserve)) = (self.store.free_space(), &self.reserve) else { return Space::Ample };
        let had_it = reserve.is_held();
        let is_held = had_it || reserve.hold(free);
        if is_held {
            reserve.for_erasure().hold(if had_it { free } else { free - crate::reserve::RESERVE });
        }
        self.plenty_at.store(if is_held && free >= PLENTY { now } else { 0 }, Ordering::Release);
        match free {
            _ if is_held => Space::Ample,
            ..FLOOR => Space::Full,
            _ if reserve.is_given() => Space::Reserve,
            // A disk that is too small for the reserve, or cannot allocate blocks for it, is judged only by its free space.
            PLENTY.. => Space::Ample,
            LOW.. if !reserve.fits() => Space::Ample,
            _ => Space::Reserve,
        }
    }

    /// As [`Ledger::space`], for a change that is noted beside the ledger first. On btrfs, even that needs free blocks.
    pub fn space_for_change(&self) -> Space {
        const NO_ROOM: u64 = 1 << 20;

        let space = self.space();
        let had_plenty = self.plenty_at.load(Ordering::Acquire) > 0;
        // The first write reports a reserve that cannot be removed.
        if !had_plenty && self.store.free_space().is_some_and(|free| free < NO_ROOM) && self.ease().is_ok() {
            return self.space();
        }
        space
    }

    /// Call this before a write. It releases the reserve when space is low, and refuses when that is not enough, because
    /// RocksDB's own background writes must not meet a full disk.
    fn make_room(&self) -> Result<()> {
        let free_if_low = || self.store.free_space().filter(|free| *free < LOW);
        let (Some(_), Some(reserve)) = (free_if_low(), &self.reserve) else { return Ok(()) };

        // A reserve that another thread is releasing has no name any more, and its blocks are not free yet.
        let _one_at_a_time = reserve.easing.lock();
        let Some(free) = free_if_low() else { return Ok(()) };
        let eased = reserve.ease(free).map_err(|error| LedgerError::Store(error.into()))?;
        if free < FLOOR && !eased { Err(LedgerError::Full) } else { Ok(()) }
    }

    /// Release the reserve if the disk is nearly full, for a caller that must write beside the ledger before it can remove
    /// anything.
    ///
    /// # Errors
    /// The reserve cannot be removed.
    pub fn ease(&self) -> Result<()> {
        match self.make_room() {
            Err(LedgerError::Full) => Ok(()),
            done => done,
        }
    }

    /// Call this before versions are erased. On a full disk, it releases the room that this needs.
    ///
    /// # Errors
    /// A reserve cannot be removed.
    pub fn prepare_erasure(&self) -> Result<()> {
        self.ease()?;
        let (Some(free), Some(reserve)) = (self.store.free_space(), &self.reserve) else { return Ok(()) };
        if free < 2 * LOW || reserve.is_given() {
            reserve.for_erasure().release().map_err(|error| LedgerError::Store(error.into()))?;
        }
        Ok(())
    }

    /// Refuse to write on a damaged ledger.
    fn check_health(&self) -> Result<()> {
        match self.live.lock().trouble() {
            Some(reason) => Err(LedgerError::Poisoned(reason.clone())),
            None => Ok(()),
        }
    }

    /// Classify a failed write. Damage poisons the ledger. A full or failing disk stalls it until writes work again.
    fn failed(&self, error: StoreError) -> LedgerError {
        let reason = match error {
            StoreError::Corrupt(reason) => {
                self.poison(reason.clone());
                return LedgerError::Poisoned(reason);
            }
            StoreError::Full => None,
            StoreError::Io(reason) | StoreError::Locked(reason) => Some(reason),
        };
        if reason.is_none()
            && let Some(reserve) = &self.reserve
        {
            reserve.give();
        }
        self.plenty_at.store(0, Ordering::Release);
        let mut failing = self.failing.lock();
        if let Some(reason) = &reason
            && failing.is_none()
        {
            tracing::error!(reason, "the ledger cannot write to its disk");
        }
        let tried = failing.take().and_then(|failing| failing.tried);
        *failing = reason.clone().map(|reason| Failing { reason, tried });
        self.stalled.store(true, Ordering::Release);
        reason.map_or(LedgerError::Full, |reason| LedgerError::Store(StoreError::Io(reason)))
    }

    fn poison(&self, reason: String) {
        if self.live.lock().poisoned.is_none() {
            tracing::error!(reason, "the ledger takes no more writes");
        }
        self.live.lock().poisoned.get_or_insert(reason);
        self.room.notify_all();
        self.arrived.notify_all();
    }

    /// Accept no more writes because of what a check found, or accept them again if it found nothing.
    fn judge(&self, found: Option<String>) {
        if let Some(reason) = &found {
            tracing::error!(reason, "the ledger takes no more writes");
        }
        self.live.lock().found = found;
        self.room.notify_all();
        self.arrived.notify_all();
    }

    /// Classify a failed read. Damage poisons the ledger, because the next write would build on it.
    fn unread(&self, error: StoreError) -> LedgerError {
        if self.is_outdated_preview() {
            return LedgerError::Refused("pending changes became final while they were read: try again".into());
        }
        if let StoreError::Corrupt(reason) = &error {
            self.poison(reason.clone());
        }
        LedgerError::Store(error)
    }

    /// After a failed write, recover the store and read its contents again, as soon as the disk accepts writes. Only the store
    /// shows whether the failed write took place. Every method that writes calls this first.
    ///
    /// # Errors
    /// The disk is still full, or still fails.
    pub fn revive(&self) -> Result<()> {
        if !self.stalled.load(Ordering::Acquire) {
            return Ok(());
        }
        self.check_retry()?;
        if let Some(reason) = &self.live.lock().poisoned {
            return Err(LedgerError::Poisoned(reason.clone()));
        }
        let _writer = self.writer.lock();
        let _sealer = self.sealer.lock();
        if self.stalled.load(Ordering::Acquire) {
            self.check_retry()?;
            self.make_room()?;
            if let Some(failing) = &mut *self.failing.lock() {
                failing.tried = Some(Instant::now());
            }
            let again = self.store.recover().and_then(|()| open::load(&*self.store, &self.genesis));
            let again = again.map_err(|error| self.failed(error))?;
            let mut live = self.live.lock();
            let lost = tip::lost(&live.tip, &again.tip);
            let poisoned = again.poisoned.or(lost).or(live.poisoned.take());
            if let Some(reason) = &poisoned {
                tracing::error!(reason, "the ledger takes no more writes");
            }
            let found = live.found.take();
            *live = Live { poisoned, found, ..again };
            drop(live);
            self.revised();
            if self.failing.lock().take().is_some() {
                tracing::warn!("the disk of the ledger works again");
            }
            self.stalled.store(false, Ordering::Release);
            self.room.notify_all();
        }
        Ok(())
    }

    /// Refuse to retry a disk that failed a moment ago.
    fn check_retry(&self) -> Result<()> {
        match &*self.failing.lock() {
            Some(Failing { reason, tried: Some(tried) }) if tried.elapsed() < RETRY => {
                Err(LedgerError::Store(StoreError::Io(reason.clone())))
            }
            _ => Ok(()),
        }
    }
}

/// The state, including pending transactions.
struct Current<'a>(&'a Ledger);

impl View for Current<'_> {
    fn get(&self, row: &[u8]) -> std::result::Result<Option<Vec<u8>>, StoreError> {
        if let Some((value, _)) = self.0.live.lock().mempool.overlay.get(row) {
            return Ok(value.clone());
        }
        self.0.store.get(Column::State, row)
    }

    fn scan(&self, prefix: &[u8], from: &[u8], visit: &mut Visitor<'_>) -> std::result::Result<(), StoreError> {
        // Copy the changed rows, because a visitor may take long, and may call back into the ledger.
        let over = {
            let live = self.0.live.lock();
            let part = live.mempool.overlay.range(from.to_vec()..).take_while(|(row, _)| row.starts_with(prefix));
            part.map(|(row, value)| (row.clone(), value.clone())).collect()
        };
        Layered { over: &over, base: &Sealed(&*self.0.store) }.scan(prefix, from, visit)
    }
}

/// Microseconds since 1970 UTC.
fn now_us() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or(Duration::ZERO);
    since.as_micros() as u64
}
