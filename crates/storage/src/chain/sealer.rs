//! The sealer: turns pending transactions into blocks, each only when its data is durable.
//!
//! Order: cut the mempool, sync the buckets with changes below the cut, seal, end their intents. A block is sealed every 500 ms
//! while there is work, or when it has 4,096 transactions. If sealing is slow, the pause grows up to 5 s.

use super::{Chain, consensus};

use parking_lot::{Condvar, Mutex};
use std::sync::{Arc, Weak};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::{BucketId, Ledger, Standing};

/// Pause between blocks while there is work.
const INTERVAL: Duration = Duration::from_millis(500);
/// The longest pause under load.
const INTERVAL_MAX: Duration = Duration::from_secs(5);
/// With this many pending transactions, a block is sealed at once.
pub(crate) const BLOCK_FULL: u64 = 4096;
/// A block has no more transactions than this, so that sealing needs little memory.
const BLOCK_MOST: u64 = 2 * BLOCK_FULL;
/// The pause is this many times as long as sealing the last block took, so that sealing stays a small part of the work.
const PAUSE_FACTOR: u32 = 4;
/// The nice value of the sealer's thread, so that programs in the mounts come first.
const NICENESS: i32 = 5;

/// A service that has work to do before or after each block. See [`Chain::subscribe`].
pub(crate) trait BlockSubscriber: Send + Sync {
    /// Changes of this bucket are about to be sealed. After an error they stay pending.
    fn before_seal(&self, _bucket: &BucketId) -> Result<()> {
        Ok(())
    }

    /// There is a new block. It has this node's own changes of these buckets, up to these numbers.
    fn after_seal(&self, changes: &[(BucketId, u64)]);
}

/// Seals in the background and on demand.
pub struct Sealer {
    chain: Weak<Chain>,
    pub(crate) shared: Arc<Shared>,
    pub(super) subscribers: Mutex<Vec<Weak<dyn BlockSubscriber>>>,
    thread: Mutex<Option<JoinHandle<()>>>,
    /// One block at a time; holds how long the last one took.
    sealing: Mutex<Duration>,
    /// The height after which a command has waited for a block in vain.
    pub(super) stuck_after: Mutex<Option<u64>>,
}

#[derive(Default)]
pub(crate) struct Shared {
    wanted: Mutex<Wanted>,
    changed: Condvar,
    /// Counts blocks, for requests that follow the log.
    blocks: Mutex<u64>,
    sealed: Condvar,
    /// Why the thread could not seal its last block.
    failure: Mutex<Option<Error>>,
}

#[derive(Default)]
struct Wanted {
    work: bool,
    full: bool,
    end: bool,
}

impl Sealer {
    pub(super) fn new(chain: Weak<Chain>) -> Sealer {
        Sealer {
            chain,
            shared: Arc::default(),
            subscribers: Mutex::default(),
            thread: Mutex::default(),
            sealing: Mutex::default(),
            stuck_after: Mutex::default(),
        }
    }

    pub fn failure(&self) -> Option<Error> {
        self.shared.failure.lock().clone()
    }

    /// Start the thread.
    pub fn start(&self) -> Result<()> {
        let (chain, shared) = (Weak::clone(&self.chain), Arc::clone(&self.shared));
        // A mempool that a crash left is work from the start.
        shared.wanted.lock().work = true;
        let thread = std::thread::Builder::new().name("sealer".to_owned()).spawn(move || run(&chain, &shared));
        *self.thread.lock() = Some(thread.map_err(|e| Error::io(Kind::Failed, "cannot start the sealer", &e))?);
        Ok(())
    }

    /// End the thread.
    pub fn end(&self) {
        self.shared.wanted.lock().end = true;
        self.shared.changed.notify_all();
        if let Some(thread) = self.thread.lock().take() {
            // The last reference to the chain may be the sealer's own.
            if thread.thread().id() != std::thread::current().id() && thread.join().is_err() {
                tracing::error!("the sealer panicked");
            }
        }
    }

    /// Wake the sealer for work that did not come through a bucket.
    pub fn notice(&self) {
        self.shared.notice(false);
    }

    /// Without one of them, a block could be ahead of its data.
    fn subscribers(&self) -> Result<Vec<Arc<dyn BlockSubscriber>>> {
        let all: Option<Vec<_>> = self.subscribers.lock().iter().map(Weak::upgrade).collect();
        all.ok_or_else(|| Error::new(Kind::Stopping, "the node is stopping"))
    }

    /// Seal what is pending now. With several nodes, wait for the others for at most `patience`.
    pub(super) fn seal(&self, chain: &Chain, patience: Duration) -> Result<()> {
        let asked = chain.ledger.pending().next;
        let mut took = self.sealing.lock();
        if chain.consensus.is_handed_in(asked) {
            // Another thread has synced these changes together with its own.
            drop(took);
            return chain.consensus.order(asked, patience);
        }
        let start = Instant::now();
        let end = chain.ledger.pending().next;
        let subscribers = self.subscribers()?;
        for (id, _) in chain.ledger.pending_changes(end) {
            subscribers.iter().try_for_each(|subscriber| subscriber.before_seal(&id))?;
        }
        loop {
            let first = chain.ledger.pending().first;
            if first >= end {
                break;
            }
            if chain.ledger.standing() == Standing::Together {
                chain.ledger.sync()?;
                chain.consensus.hand_in_below(end);
                // Release the lock, so that other threads can send their changes during the wait.
                drop(took);
                return chain.consensus.order(end, patience);
            }
            self.seal_block(chain, end.min(first + BLOCK_MOST))?;
        }
        *took = start.elapsed();
        Ok(())
    }

    /// Seal the pending transactions below `cut`, whose data is durable.
    fn seal_block(&self, chain: &Chain, cut: u64) -> Result<()> {
        let changes = chain.ledger.pending_changes(cut);
        let Some(block) = chain.ledger.seal(cut)? else { return Ok(()) };
        tracing::debug!(height = block.header.height, count = block.header.count, "sealed");
        self.sealed(chain, &changes);
        Ok(())
    }

    /// Handle a new block, which has this node's own changes up to these numbers.
    pub fn sealed(&self, chain: &Chain, changes: &[(BucketId, u64)]) {
        for subscriber in self.subscribers().unwrap_or_default() {
            subscriber.after_seal(changes);
        }
        self.announce(chain);
        if has_unsynced_block(&chain.ledger) {
            self.notice();
        }
    }

    /// Notify requests that follow the log or the events that there is a new block.
    pub fn announce(&self, chain: &Chain) {
        *self.shared.blocks.lock() += 1;
        self.shared.sealed.notify_all();
        chain.events.ring();
    }

    /// Wait for a block after `seen`, at most `timeout`; returns the count of blocks.
    pub(crate) fn wait_for_block(&self, seen: u64, timeout: Duration) -> u64 {
        let mut blocks = self.shared.blocks.lock();
        if *blocks == seen {
            self.shared.sealed.wait_for(&mut blocks, timeout);
        }
        *blocks
    }
}

fn has_unsynced_block(ledger: &Ledger) -> bool {
    ledger.synced_height() < ledger.tip().header.height
}

/// Sync the last blocks if no later write has done that, because the other nodes hear only of synced ones.
fn sync_blocks(ledger: &Ledger) -> Result<()> {
    if has_unsynced_block(ledger) { ledger.sync().map_err(Error::from) } else { Ok(()) }
}

/// The thread: wait for work, let it gather, seal.
fn run(chain: &Weak<Chain>, shared: &Shared) {
    if let Err(e) = rustix::process::setpriority_process(None, NICENESS) {
        tracing::debug!(error = %e, "the sealer runs at normal priority");
    }
    let mut pause = INTERVAL;
    let mut rest = Duration::ZERO;
    while gather(shared, pause, rest) {
        let Some(chain) = chain.upgrade() else { return };
        let sealed = sync_blocks(&chain.ledger).and_then(|()| chain.sealer.seal(&chain, consensus::SHORT_PATIENCE));
        *shared.failure.lock() = sealed.clone().err();
        match sealed {
            Ok(()) => {
                let took = *chain.sealer.sealing.lock();
                pause = (took * PAUSE_FACTOR).clamp(INTERVAL, INTERVAL_MAX);
                rest = took.min(INTERVAL_MAX);
            }
            Err(e) => {
                match e.kind {
                    Kind::NotFinal => tracing::debug!("{e}"),
                    _ => tracing::error!("cannot seal a block: {e}"),
                }
                pause = INTERVAL_MAX;
                rest = INTERVAL_MAX;
                shared.wanted.lock().work = true;
            }
        }
    }
}

/// Wait until there is work, then for `pause` or until a block is full, but never less than `rest`. Returns false when the sealer
/// ends.
fn gather(shared: &Shared, pause: Duration, rest: Duration) -> bool {
    let mut wanted = shared.wanted.lock();
    while !wanted.work && !wanted.end {
        shared.changed.wait(&mut wanted);
    }
    let start = Instant::now();
    while !wanted.end {
        let patience = if wanted.full { rest } else { pause };
        let left = patience.saturating_sub(start.elapsed());
        if left.is_zero() {
            break;
        }
        shared.changed.wait_for(&mut wanted, left);
    }
    wanted.work = false;
    wanted.full = false;
    !wanted.end
}

impl Shared {
    pub(crate) fn notice(&self, full: bool) {
        let mut wanted = self.wanted.lock();
        if !wanted.work || (full && !wanted.full) {
            wanted.work = true;
            wanted.full |= full;
            self.changed.notify_all();
        }
    }
}

impl Drop for Sealer {
    fn drop(&mut self) {
        self.end();
    }
}
