//! The types and the runtime for openraft: tokio, with longer timeouts and random numbers that a simulation can repeat.

use std::cell::RefCell;
use std::future::Future;
use std::time::Duration;

use openraft::{AsyncRuntime, EmptyNode, OptionalSend, TokioInstant, TokioRuntime};
use rand::rngs::StdRng;
use rand::{RngCore, SeedableRng};
use serde::{Deserialize, Serialize};

/// The shortest time for which openraft waits for an answer. It asks for the interval of its heartbeats, which is less than the
/// round trip of a far or busy link.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);

/// What raft orders: the height and hash of a block. The block itself is not in the log, because the chain stores it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Ordered {
    pub(crate) height: u64,
    pub(crate) hash: [u8; 32],
}

/// Whether an ordered block is part of the chain.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Outcome(pub(crate) bool);

/// The content of openraft's snapshots: the receiving node fetches the blocks up to this height.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct UpTo(pub(crate) u64);

openraft::declare_raft_types!(
    pub(crate) Types: D = Ordered, R = Outcome, Node = EmptyNode, SnapshotData = UpTo, AsyncRuntime = Runtime,
);

pub(crate) type Raft = openraft::Raft<Types>;
pub(crate) type Entry = openraft::Entry<Types>;
pub(crate) type LogId = openraft::LogId<u64>;
pub(crate) type StorageError = openraft::StorageError<u64>;
pub(crate) type StoredMembership = openraft::StoredMembership<u64, EmptyNode>;

/// Run work that may wait for the disk, without blocking other tasks.
pub(crate) fn blocking<T>(work: impl FnOnce() -> T) -> T {
    match tokio::runtime::Handle::try_current().map(|handle| handle.runtime_flavor()) {
        Ok(tokio::runtime::RuntimeFlavor::MultiThread) => tokio::task::block_in_place(work),
        _ => work(),
    }
}

thread_local! {
    /// The random number generator of this thread.
    static CHANCE: RefCell<StdRng> = RefCell::new(StdRng::from_entropy());
}

/// Seed the random number generator of this thread, so that a simulation can be repeated.
#[cfg(test)]
pub(crate) fn seed_chance(seed: u64) {
    CHANCE.with_borrow_mut(|chance| *chance = StdRng::seed_from_u64(seed));
}

/// Tokio, with [`ANSWER_TIMEOUT`] and random numbers from [`Chance`].
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Runtime;

/// Draws from the random number generator of the thread.
pub(crate) struct Chance;

impl RngCore for Chance {
    fn next_u32(&mut self) -> u32 {
        CHANCE.with_borrow_mut(RngCore::next_u32)
    }

    fn next_u64(&mut self) -> u64 {
        CHANCE.with_borrow_mut(RngCore::next_u64)
    }

    fn fill_bytes(&mut self, bytes: &mut [u8]) {
        CHANCE.with_borrow_mut(|chance| chance.fill_bytes(bytes));
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), rand::Error> {
        CHANCE.with_borrow_mut(|chance| chance.try_fill_bytes(bytes))
    }
}

impl AsyncRuntime for Runtime {
    type JoinError = <TokioRuntime as AsyncRuntime>::JoinError;
    type JoinHandle<T: OptionalSend + 'static> = <TokioRuntime as AsyncRuntime>::JoinHandle<T>;
    type Sleep = <TokioRuntime as AsyncRuntime>::Sleep;
    type Instant = TokioInstant;
    type TimeoutError = <TokioRuntime as AsyncRuntime>::TimeoutError;
    type Timeout<R, T: Future<Output = R> + OptionalSend> = <TokioRuntime as AsyncRuntime>::Timeout<R, T>;
    type ThreadLocalRng = Chance;
    type OneshotSender<T: OptionalSend> = <TokioRuntime as AsyncRuntime>::OneshotSender<T>;
    type OneshotReceiverError = <TokioRuntime as AsyncRuntime>::OneshotReceiverError;
    type OneshotReceiver<T: OptionalSend> = <TokioRuntime as AsyncRuntime>::OneshotReceiver<T>;

    fn spawn<T>(future: T) -> Self::JoinHandle<T::Output>
    where
        T: Future + OptionalSend + 'static,
        T::Output: OptionalSend + 'static,
    {
        TokioRuntime::spawn(future)
    }

    fn sleep(duration: Duration) -> Self::Sleep {
        TokioRuntime::sleep(duration)
    }

    fn sleep_until(deadline: Self::Instant) -> Self::Sleep {
        TokioRuntime::sleep_until(deadline)
    }

    fn timeout<R, F: Future<Output = R> + OptionalSend>(duration: Duration, future: F) -> Self::Timeout<R, F> {
        TokioRuntime::timeout(duration.max(ANSWER_TIMEOUT), future)
    }

    fn timeout_at<R, F: Future<Output = R> + OptionalSend>(deadline: Self::Instant, future: F) -> Self::Timeout<R, F> {
        TokioRuntime::timeout_at(deadline, future)
    }

    fn is_panic(error: &Self::JoinError) -> bool {
        TokioRuntime::is_panic(error)
    }

    fn thread_rng() -> Chance {
        Chance
    }

    fn oneshot<T: OptionalSend>() -> (Self::OneshotSender<T>, Self::OneshotReceiver<T>) {
        TokioRuntime::oneshot()
    }
}
