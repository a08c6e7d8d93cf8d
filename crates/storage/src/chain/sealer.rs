//! The sealer: turns pending transactions into blocks, each only when its data is durable.
//!
//! Order: cut the mempool, sync the buckets with changes below the cut, seal, end their intents. A block is sealed every 500 ms
//! while there is work, or when it has 4,096 transactions. If sealing is slow, the pause grows up to 5 s.

use crate::error::{Error, Kind, Result};
use crate::node::Node;
use crate::node::chain::marks::Marks;
use crate::node::cluster::Cluster;
use crate::node::cluster::{self, rollback};
use crate::node::files::ledger_paths::tree_path;
use crate::node::health::mass_changes::DETECTOR;
use crate::node::snapshots;
use crate::node::versions::Versions;
use crate::peer::Links;
use parking_lot::{Condvar, Mutex};
use std::fs::File;
use std::io::ErrorKind;
use std::sync::{Arc, Weak};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use wizefs_fs::packs::Packs;
use wizefs_fs::{BucketPath, Change, ChangeSink, ContentWriter, LedgerEntry, Row, RowVisitor, SinkError};
use wizefs_ledger::{BucketId, Standing, TreePath};

/// Pause between blocks while there is work.
const INTERVAL: Duration = Duration::from_millis(500);
/// The longest pause under load.
const INTERVAL_MAX: Duration = Duration::from_secs(5);
/// With this many pending transactions, a block is sealed at once.
const BLOCK_FULL: u64 = 4096;
/// A block has no more transactions than this, so that sealing needs little memory.
const BLOCK_MOST: u64 = 2 * BLOCK_FULL;
/// The pause is this many times as long as sealing the last block took, so that sealing stays a small part of the work.
const PAUSE_FACTOR: u32 = 4;
/// The nice value of the sealer's thread, so that programs in the mounts come first.
const NICENESS: i32 = 5;

/// Seals in the background and on demand.
pub(in crate::node) struct Sealer {
    node: Weak<Node>,
    shared: Arc<Shared>,
    thread: Mutex<Option<JoinHandle<()>>>,
    /// One block at a time; holds how long the last one took.
    sealing: Mutex<Duration>,
    /// The height after which a command has waited for a block in vain.
    pub(super) stuck_after: Mutex<Option<u64>>,
}

#[derive(Default)]
pub(super) struct Shared {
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
    pub(in crate::node) fn new(node: Weak<Node>) -> Sealer {
        Sealer {
            node,
            shared: Arc::default(),
            thread: Mutex::default(),
            sealing: Mutex::default(),
            stuck_after: Mutex::default(),
        }
    }

    pub(in crate::node) fn failure(&self) -> Option<Error> {
        self.shared.failure.lock().clone()
    }

    /// Start the thread.
    pub(in crate::node) fn start(&self) -> Result<()> {
        let (node, shared) = (Weak::clone(&self.node), Arc::clone(&self.shared));
        // A mempool that a crash left is work from the start.
        shared.wanted.lock().work = true;
        let thread = std::thread::Builder::new().name("sealer".to_owned()).spawn(move || run(&node, &shared));
        *self.thread.lock() = Some(thread.map_err(|e| Error::io(Kind::Failed, "cannot start the sealer", &e))?);
        Ok(())
    }

    /// End the thread.
    pub(in crate::node) fn end(&self) {
        self.shared.wanted.lock().end = true;
        self.shared.changed.notify_all();
        if let Some(thread) = self.thread.lock().take() {
            // The last reference to the node may be the sealer's own.
            if thread.thread().id() != std::thread::current().id() && thread.join().is_err() {
                tracing::error!("the sealer panicked");
            }
        }
    }

    /// The sink for the changes of a bucket. It passes them to the notary, and wakes the sealer.
    pub(in crate::node) fn sink(
        &self,
        node: &Node,
        bucket: BucketId,
        notary: Arc<dyn ChangeSink>,
        packs: Option<Arc<Packs>>,
    ) -> Arc<dyn ChangeSink> {
        let links = Arc::clone(Cluster::of(node).links());
        Arc::new(WakingSink {
            bucket,
            notary,
            packs,
            links,
            ledger: Arc::clone(&node.ledger),
            shared: Arc::clone(&self.shared),
        })
    }

    /// Wake the sealer for work that did not come through a bucket.
    pub(in crate::node) fn notice(&self) {
        self.shared.notice(false);
    }

    /// Seal what is pending now. With several nodes, wait for the others for at most `patience`.
    pub(super) fn seal(&self, node: &Node, patience: Duration) -> Result<()> {
        let asked = node.ledger.pending().next;
        let mut took = self.sealing.lock();
        if Cluster::of(node).is_handed_in(asked) {
            // Another thread has synced these changes together with its own.
            drop(took);
            return Cluster::of(node).order(asked, patience);
        }
        let start = Instant::now();
        let end = node.ledger.pending().next;
        for (id, _) in node.ledger.pending_changes(end) {
            persist(node, &id)?;
            Versions::of(node).persist(&id);
        }
        loop {
            let first = node.ledger.pending().first;
            if first >= end {
                break;
            }
            if node.ledger.standing() == Standing::Together {
                node.ledger.sync()?;
                Cluster::of(node).hand_in_below(end);
                // Release the lock, so that other threads can send their changes during the wait.
                drop(took);
                return Cluster::of(node).order(end, patience);
            }
            self.seal_block(node, end.min(first + BLOCK_MOST))?;
        }
        *took = start.elapsed();
        Ok(())
    }

    /// Seal the pending transactions below `cut`, whose data is durable.
    fn seal_block(&self, node: &Node, cut: u64) -> Result<()> {
        let changes = node.ledger.pending_changes(cut);
        let Some(block) = node.ledger.seal(cut)? else { return Ok(()) };
        tracing::debug!(height = block.header.height, count = block.header.count, "sealed");
        self.sealed(node, &changes);
        Ok(())
    }

    /// Handle a new block, which has this node's own changes up to these numbers.
    pub(in crate::node) fn sealed(&self, node: &Node, changes: &[(BucketId, u64)]) {
        for (id, last) in changes {
            Versions::of(node).changed(id);
            node.runner.request(&DETECTOR, &id.to_string());
            if let Some(bucket) = node.open_bucket(id)
                && let Some(fs) = bucket.fs_at_once()
            {
                fs.retire(*last);
            }
        }
        node.finish_rotations();
        self.announce(node);
        if has_unsynced_block(node) {
            self.notice();
        }
    }

    /// Notify requests that follow the log or the events that there is a new block.
    pub(in crate::node) fn announce(&self, node: &Node) {
        *self.shared.blocks.lock() += 1;
        self.shared.sealed.notify_all();
        node.events.ring();
    }

    /// Wait for a block after `seen`, at most `timeout`; returns the count of blocks.
    pub(super) fn wait_for_block(&self, seen: u64, timeout: Duration) -> u64 {
        let mut blocks = self.shared.blocks.lock();
        if *blocks == seen {
            self.shared.sealed.wait_for(&mut blocks, timeout);
        }
        *blocks
    }
}

fn has_unsynced_block(node: &Node) -> bool {
    node.ledger.synced_height() < node.ledger.tip().header.height
}

/// Sync the last blocks if no later write has done that, because the other nodes hear only of synced ones.
fn sync_blocks(node: &Node) -> Result<()> {
    if has_unsynced_block(node) { node.ledger.sync().map_err(Error::from) } else { Ok(()) }
}

/// Make the data and names of a bucket durable. A bucket that is being opened is synced through the path of its backing, because
/// its recovery already reports changes and may wait for the sealer. If the backing is gone, for example with an unplugged disk,
/// there is nothing to sync, and the changes of other buckets are sealed anyway.
fn persist(node: &Node, id: &BucketId) -> Result<()> {
    if let Some(bucket) = node.open_bucket(id) {
        // The path of a folder that is mounted over itself leads to this node.
        let mounted = bucket.mount.lock().as_ref().map(|mounted| mounted.file_system());
        if let Some(fs) = mounted {
            return Ok(fs.persist()?);
        }
        if let Some(fs) = bucket.fs_at_once() {
            return Ok(fs.persist()?);
        }
    }
    let Some(backing) = node.backing_of(id)? else { return Ok(()) };
    let synced = File::open(&backing).and_then(|folder| Ok(rustix::fs::syncfs(folder)?));
    if let Err(e) = &synced
        && matches!(e.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory)
    {
        tracing::warn!(backing = %backing.display(), "sealed without syncing a bucket, because its backing is gone");
        return Ok(());
    }
    synced.map_err(|e| Error::io(Kind::Failed, format!("cannot sync {}", backing.display()), &e))
}

/// The thread: wait for work, let it gather, seal.
fn run(node: &Weak<Node>, shared: &Shared) {
    if let Err(e) = rustix::process::setpriority_process(None, NICENESS) {
        tracing::debug!(error = %e, "the sealer runs at normal priority");
    }
    let mut pause = INTERVAL;
    let mut rest = Duration::ZERO;
    while gather(shared, pause, rest) {
        let Some(node) = node.upgrade() else { return };
        let sealed = sync_blocks(&node).and_then(|()| node.sealer.seal(&node, cluster::SHORT_PATIENCE));
        *shared.failure.lock() = sealed.clone().err();
        match sealed {
            Ok(()) => {
                let took = *node.sealer.sealing.lock();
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
    fn notice(&self, full: bool) {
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

/// A sink whose submits wake the sealer. It admits no changes while the machine is set back, because its files may be old.
struct WakingSink {
    bucket: BucketId,
    notary: Arc<dyn ChangeSink>,
    packs: Option<Arc<Packs>>,
    links: Arc<Links>,
    ledger: Arc<wizefs_ledger::Ledger>,
    shared: Arc<Shared>,
}

impl WakingSink {
    fn ask<T>(&self, path: &BucketPath, ask: impl FnOnce(Marks<'_>, TreePath) -> Result<T>) -> Result<T, SinkError> {
        let answer = tree_path(path).and_then(|path| ask(Marks::of(&self.ledger, &self.bucket), path));
        answer.map_err(|error| SinkError::Failing(error.message))
    }
}

impl ChangeSink for WakingSink {
    fn last_number(&self) -> Result<u64, SinkError> {
        self.notary.last_number()
    }

    fn admits(&self) -> Result<(), SinkError> {
        if self.links.is_set_back() {
            return Err(SinkError::Elsewhere(rollback::TROUBLE.to_owned()));
        }
        self.notary.admits()
    }

    fn records_actors(&self) -> bool {
        self.notary.records_actors()
    }

    fn submit(&self, changes: &[Change], by: &[wizefs_fs::Actors], rows: &[Row]) -> Result<(), SinkError> {
        // Also wake the sealer before the submit, which may wait until the sealer has made room.
        self.shared.notice(self.ledger.pending().count() >= BLOCK_FULL);
        self.notary.submit(changes, by, rows)?;
        self.shared.notice(self.ledger.pending().count() >= BLOCK_FULL);
        Ok(())
    }

    fn row(&self, key: &[u8]) -> Result<Option<Vec<u8>>, SinkError> {
        self.notary.row(key)
    }

    fn rows(&self, prefix: &[u8], visit: RowVisitor<'_>) -> Result<(), SinkError> {
        self.notary.rows(prefix, visit)
    }

    fn unsealed(&self, visit: &mut dyn FnMut(&wizefs_fs::BucketPath)) -> Result<(), SinkError> {
        self.notary.unsealed(visit)
    }

    fn has_link(&self, path: &wizefs_fs::BucketPath, target: &[u8]) -> Result<bool, SinkError> {
        self.notary.has_link(path, target)
    }

    fn entry(&self, path: &BucketPath) -> Result<Option<LedgerEntry>, SinkError> {
        self.ask(path, |marks, path| marks.ledger_entry(&path, false))
    }

    fn last_vouched(&self, path: &BucketPath) -> Result<Option<LedgerEntry>, SinkError> {
        self.ask(path, |marks, path| marks.ledger_entry(&path, true))
    }

    fn had_content(&self, path: &BucketPath, blake3: &[u8; 32]) -> Result<bool, SinkError> {
        self.ask(path, |marks, path| marks.had_content(path, blake3))
    }

    fn has_room_for_found(&self, file: &std::fs::File) -> bool {
        // After an error the file is not kept, which its caller reports.
        self.packs.as_ref().is_some_and(|packs| packs.has_room_for_found(file).unwrap_or(false))
    }

    fn has_copies(&self) -> bool {
        self.ledger.nodes().is_some()
    }

    fn version_writer(&self) -> Option<Arc<dyn ContentWriter>> {
        self.packs.as_ref()?.version_writer()
    }

    fn manifest_writer(&self) -> Option<Arc<dyn ContentWriter>> {
        self.packs.as_ref()?.manifest_writer()
    }

    fn content_writer(&self) -> Option<Arc<dyn ContentWriter>> {
        self.packs.as_ref()?.content_writer()
    }

    fn keeps(&self, size: u64, blake3: &[u8; 32]) -> bool {
        // An index that cannot be read keeps nothing.
        self.packs.as_ref().is_some_and(|packs| packs.is_kept(size, blake3).unwrap_or(false))
    }

    fn keeps_replaced(&self) -> bool {
        self.packs.as_ref().is_some_and(|packs| packs.keeps_replaced())
    }

    fn takes_snapshots(&self) -> bool {
        self.packs.as_ref().is_some_and(|packs| packs.are_on())
    }

    fn drops_snapshots(&self) -> bool {
        !snapshots::Record::are_allowed(&self.ledger)
    }

    fn submit_snapshot(&self, snapshot: &wizefs_fs::change::Snapshot) -> Result<(), SinkError> {
        // The sealer syncs only the packs of buckets with pending changes.
        if let Some(Err(error)) = self.packs.as_ref().map(|packs| packs.sync()) {
            tracing::warn!(%error, "a manifest may not be kept");
        }
        snapshots::submit(&self.ledger, &self.bucket, snapshot).map_err(crate::notary::trouble)?;
        self.shared.notice(false);
        Ok(())
    }
}
