//! The keeper: one thread that runs jobs for the buckets that have changed, and from time to time for all. A node inside a command has
//! no such thread, and does that work before it closes.

use super::job::{Effort, Job};
use super::{Versions, unwatched};
use crate::api::VersionsMode;
use crate::error::{Error, Kind, Result};
use crate::name::BucketKind;
use crate::node::{Node, Role};
use parking_lot::{Condvar, Mutex};
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::{Arc, Weak};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use wizefs_ledger::BucketId;

/// All buckets are looked at this often, because other programs fill the disk too.
const INTERVAL: Duration = Duration::from_secs(60);
/// The bounds of the pause before a round. Within them, it is four times as long as the last round took.
const PAUSE: (Duration, Duration) = (Duration::from_millis(500), Duration::from_secs(10));
/// The nice value of the thread, so that programs in the mounts come first.
const NICENESS: i32 = 10;

#[derive(Default)]
pub(super) struct Keeper {
    shared: Arc<Shared>,
    thread: Mutex<Option<JoinHandle<()>>>,
}

#[derive(Default)]
struct Shared {
    wanted: Mutex<Wanted>,
    signal: Condvar,
}

#[derive(Default)]
struct Wanted {
    changed: BTreeSet<BucketId>,
    end: bool,
}

impl Keeper {
    fn end(&self) {
        self.shared.wanted.lock().end = true;
        self.shared.signal.notify_all();
        // The last reference to the node may be the keeper's own.
        let thread = self.thread.lock().take().filter(|thread| thread.thread().id() != std::thread::current().id());
        if thread.is_some_and(|thread| thread.join().is_err()) {
            tracing::error!("the keeper panicked");
        }
    }
}

impl Drop for Keeper {
    fn drop(&mut self) {
        self.end();
    }
}

impl Shared {
    /// Wait for a change or until `due`, and then for `pause`. Returns the changed buckets, or `None` at the end.
    fn next_round(&self, due: Instant, pause: Duration) -> Option<BTreeSet<BucketId>> {
        let mut wanted = self.wanted.lock();
        self.signal.wait_while_until(&mut wanted, |wanted| wanted.changed.is_empty() && !wanted.end, due);
        self.signal.wait_while_for(&mut wanted, |wanted| !wanted.end, pause);
        (!wanted.end).then(|| std::mem::take(&mut wanted.changed))
    }
}

fn run(node: &Weak<Node>, shared: &Shared) {
    if let Err(error) = rustix::process::setpriority_process(None, NICENESS) {
        tracing::debug!(%error, "the keeper runs at normal priority");
    }
    let mut due = Instant::now();
    let mut pause = PAUSE.0;
    while let Some(mut buckets) = shared.next_round(due, pause) {
        let Some(node) = node.upgrade() else { return };
        let versions = Versions::of(&node);
        let start = Instant::now();
        let effort = if start < due { Effort::Background } else { Effort::Periodic };
        if effort == Effort::Periodic {
            buckets.extend(versions.all());
            due = start + INTERVAL;
        }
        for id in buckets {
            match versions.tend_in_background(&id, effort, shared) {
                Err(error) if error.kind == Kind::Stopping => versions.changed(&id),
                Err(error) => tracing::debug!(bucket = %id, %error, "the versions are not up to date"),
                Ok(()) => {}
            }
        }
        pause = (start.elapsed() * 4).clamp(PAUSE.0, PAUSE.1);
    }
}

impl Versions<'_> {
    /// Start the keeper, unless the node serves only one command.
    ///
    /// # Errors
    /// The thread cannot be started.
    pub(in crate::node) fn start(&self) -> Result<()> {
        if self.node.role == Role::Command {
            return Ok(());
        }
        let keeper = &self.node.versions.keeper;
        let (node, shared) = (Weak::clone(&self.node.weak), Arc::clone(&keeper.shared));
        let thread = std::thread::Builder::new().name("keeper".to_owned()).spawn(move || run(&node, &shared));
        *keeper.thread.lock() = Some(thread.map_err(|e| Error::io(Kind::Failed, "cannot start the keeper", &e))?);
        Ok(())
    }

    /// End the keeper. This comes before the buckets are closed, because it opens them.
    pub(in crate::node) fn stop(&self) {
        self.node.versions.keeper.end();
    }

    /// A bucket has new final transactions, or its packs have lost records.
    pub(in crate::node) fn changed(&self, id: &BucketId) {
        let shared = &self.node.versions.keeper.shared;
        if shared.wanted.lock().changed.insert(*id) {
            shared.signal.notify_all();
        }
    }

    /// All first files of a bucket are recorded. A read-only archive is hashed without the packs, so its members are stored now. A
    /// failure shows in the status.
    pub(in crate::node) fn imported(&self, id: &BucketId, kind: BucketKind) {
        self.changed(id);
        if kind == BucketKind::Zip
            && let Err(error) = self.tend(id, Effort::All)
        {
            tracing::debug!(bucket = %id, %error, "the versions are not up to date");
        }
    }

    /// Do what the keeper would do after the changes of a command. A failure shows in the status.
    pub(in crate::node) fn finish_command(&self) {
        if self.node.role != Role::Command {
            return;
        }
        self.finish_erasures();
        let buckets = std::mem::take(&mut self.node.versions.keeper.shared.wanted.lock().changed);
        for id in buckets {
            if let Err(error) = self.tend(&id, Effort::Changes) {
                tracing::debug!(bucket = %id, %error, "the versions are not up to date");
            }
        }
    }

    pub(super) fn tend(&self, id: &BucketId, effort: Effort) -> Result<()> {
        Job::begin(*self, &*self.repository(id)?, &unwatched)?.tend(effort)
    }

    fn tend_in_background(&self, id: &BucketId, effort: Effort, shared: &Shared) -> Result<()> {
        let repository = self.repository(id)?;
        let watch = |_| match repository.is_awaited() || shared.wanted.lock().end {
            true => ControlFlow::Break(()),
            false => ControlFlow::Continue(()),
        };
        let job = Job::begin(*self, &repository, &watch)?;
        job.advance(0, 0)?;
        job.tend(effort)?;
        if effort == Effort::Periodic {
            repository.close_contents();
            // The first question about the past is then answered at once.
            let is_wanted = repository.settings().mode == VersionsMode::On && !job.bucket.record.closed;
            if is_wanted && self.node.ledger.pending().count() == 0 {
                job.past()?;
            }
        }
        Ok(())
    }
}
