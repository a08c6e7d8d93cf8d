//! Checks signatures on separate threads while the replay continues.

use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::{Scope, ScopedJoinHandle};

use parking_lot::Mutex;

use crate::parallel::processors;
use crate::transaction::Transaction;

/// How many transactions are passed on at once.
const CHUNK: usize = 256;
/// How many of these groups may wait, which limits the memory.
const IN_FLIGHT: usize = 16;

/// A transaction whose signature is to be checked.
pub(super) struct Signed {
    pub(super) block: u64,
    pub(super) index: u64,
    pub(super) transaction: Transaction,
    pub(super) bytes: Vec<u8>,
}

/// An invalid signature: block, log index.
pub(super) type Place = (u64, u64);

/// The threads.
pub(super) struct Signatures<'s> {
    chunk: Vec<Signed>,
    queue: Option<SyncSender<Vec<Signed>>>,
    workers: Vec<ScopedJoinHandle<'s, Vec<Place>>>,
}

/// The queue that the threads read.
type Queue = Mutex<Receiver<Vec<Signed>>>;

/// A queue for [`Signatures::start`].
pub(super) fn queue() -> (SyncSender<Vec<Signed>>, Queue) {
    let (sender, receiver) = sync_channel(IN_FLIGHT);
    (sender, Mutex::new(receiver))
}

impl<'s> Signatures<'s> {
    /// Start a thread for each processor.
    pub(super) fn start<'e>(
        scope: &'s Scope<'s, 'e>,
        sender: SyncSender<Vec<Signed>>,
        queue: &'e Queue,
    ) -> Signatures<'s> {
        let work = move || {
            let mut bad = Vec::new();
            loop {
                let next = queue.lock().recv();
                let Ok(chunk) = next else { return bad };
                let fails = |signed: &&Signed| !signed.transaction.signature_holds(&signed.bytes);
                bad.extend(chunk.iter().filter(fails).map(|signed| (signed.block, signed.index)));
            }
        };
        let workers = (0..processors()).map(|_| scope.spawn(work)).collect();
        Signatures { chunk: Vec::with_capacity(CHUNK), queue: Some(sender), workers }
    }

    /// Pass on a transaction.
    pub(super) fn check(&mut self, signed: Signed) {
        self.chunk.push(signed);
        if self.chunk.len() >= CHUNK {
            self.flush();
        }
    }

    fn flush(&mut self) {
        if let Some(queue) = &self.queue {
            let chunk = std::mem::take(&mut self.chunk);
            // This fails only if every worker panicked, which joining them reveals.
            queue.send(chunk).unwrap_or_default();
        }
    }

    /// Wait for the rest, and return the invalid signatures.
    pub(super) fn finish(mut self) -> Vec<Place> {
        self.flush();
        self.queue = None;
        let join = |worker: ScopedJoinHandle<'s, Vec<Place>>| match worker.join() {
            Ok(bad) => bad,
            Err(panic) => std::panic::resume_unwind(panic),
        };
        self.workers.into_iter().flat_map(join).collect()
    }
}
