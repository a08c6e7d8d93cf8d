//! Runs raft's work on the ledger, and notices when the disk is full, fails or hangs.
//!
//! openraft ends at any error of its storage, so the work is repeated until the disk takes it. Meanwhile `leadership` keeps the
//! node silent, so that the others elect a master among themselves.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::{Instant, sleep};
use wizefs_ledger::store::StoreError;
use wizefs_ledger::{Ledger, LedgerError};

use crate::runtime::blocking;

/// Interval between attempts to use a disk that is full or fails.
const RETRY: Duration = Duration::from_millis(500);
/// The disk is probed when work takes longer than this. Slow work alone proves nothing, because it may be a large block.
const SLOW: Duration = Duration::from_secs(1);
/// A disk hangs if a probe takes longer than this.
const PROBE_TIMEOUT: Duration = Duration::from_secs(4);
/// The row that a probe deletes. It never exists.
const PROBE: &[u8] = b"raft/probe";

/// The ledger, and what is known about its disk.
pub(crate) struct Disk {
    pub(crate) ledger: Arc<Ledger>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// When each piece of running work began.
    running: Vec<Instant>,
    /// When the running probe began.
    probing: Option<Instant>,
    /// The last failure and its time, until a probe succeeds.
    failure: Option<(String, Instant)>,
    is_closed: bool,
}

impl Disk {
    pub(crate) fn new(ledger: Arc<Ledger>) -> Arc<Disk> {
        Arc::new(Disk { ledger, state: Mutex::default() })
    }

    /// Run work on the ledger once.
    pub(crate) fn run<T>(&self, work: impl FnOnce(&Ledger) -> Result<T, LedgerError>) -> Result<T, LedgerError> {
        let begun = Instant::now();
        {
            let mut state = self.state.lock();
            if state.is_closed {
                return Err(LedgerError::Store(StoreError::Io("this node no longer takes part".into())));
            }
            state.running.push(begun);
        }
        let done = blocking(|| work(&self.ledger));
        let mut state = self.state.lock();
        if let Some(at) = state.running.iter().position(|other| *other == begun) {
            state.running.swap_remove(at);
        }
        if let Some(why) = done.as_ref().err().and_then(describe) {
            state.failure = Some((why, Instant::now()));
        }
        done
    }

    /// Run work on the ledger, and repeat it while the disk is full or fails. openraft ends at the first error that it gets.
    pub(crate) async fn retry<T>(
        &self,
        mut work: impl FnMut(&Ledger) -> Result<T, LedgerError>,
    ) -> Result<T, LedgerError> {
        loop {
            match self.run(&mut work) {
                Err(error) if is_temporary(&error) && !self.state.lock().is_closed => sleep(RETRY).await,
                done => return done,
            }
        }
    }

    /// Refuse all further work, so that raft can end even if the disk still fails.
    pub(crate) fn close(&self) {
        self.state.lock().is_closed = true;
    }

    /// Get the reason why the ledger cannot be written now, if there is one.
    pub(crate) fn trouble(&self) -> Option<String> {
        let state = self.state.lock();
        match state.probing.map(|begun| begun.elapsed()) {
            Some(waited) if waited > PROBE_TIMEOUT => {
                Some(format!("the disk holding the ledger has not answered for {} s", waited.as_secs()))
            }
            _ => state.failure.as_ref().map(|(why, _)| why.clone()),
        }
    }

    /// Probe the disk with a synced write while work fails or is slow. An idle disk is left alone.
    pub(crate) async fn watch(&self) {
        loop {
            sleep(RETRY).await;
            {
                let mut state = self.state.lock();
                if state.failure.is_none() && state.running.iter().all(|begun| begun.elapsed() < SLOW) {
                    continue;
                }
                state.probing = Some(Instant::now());
            }
            let probed = self.run(|ledger| ledger.write_local(&[(PROBE.to_vec(), None)]).and_then(|()| ledger.sync()));
            let mut state = self.state.lock();
            state.probing = None;
            // Other work, such as a read, may still fail. It has done so again within this time.
            state.failure.take_if(|(_, failed)| probed.is_ok() && failed.elapsed() > 2 * RETRY);
        }
    }
}

fn is_temporary(error: &LedgerError) -> bool {
    matches!(
        error,
        LedgerError::Full | LedgerError::Store(StoreError::Full | StoreError::Io(_) | StoreError::Locked(_))
    )
}

/// Describe an error, if the disk or damage has caused it.
fn describe(error: &LedgerError) -> Option<String> {
    match error {
        LedgerError::Store(why) => Some(format!("the disk holding the ledger fails: {why}")),
        LedgerError::Full | LedgerError::Poisoned(_) => Some(error.to_string()),
        _ => None,
    }
}
