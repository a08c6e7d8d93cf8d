//! Copies of other nodes' buckets: which ones this node has, and which of their paths may differ from the chain.

mod catch_up;
mod change_home;
mod compare;
mod deleted;
pub(super) mod distrust;
mod download;
mod dropped;
mod excluded;
mod fetching;
mod final_rights;
mod first_history;
mod flaws;
mod former_home;
mod given_up;
mod health;
mod holders;
mod holdings;
mod home_refusal;
mod lacking;
mod list;
mod mirror;
mod moving;
mod needs;
mod own_work;
mod readers;
mod readers_since;
mod refill;
mod repair;
mod rollback;
mod serve;
pub(super) mod sink;
mod snapshots;
mod succession;
mod survey;
mod survivor;
mod versions;
mod waiting;

pub(super) use fetching::FETCHER;
pub(super) use health::SURVEY;
pub(crate) use needs::Needs;
pub(crate) use readers::Readers;

use super::Node;
use super::buckets::conf::bucket_id;
use super::cluster::Cluster;
use super::versions::Versions;
use crate::clock::age;
use crate::error::{Error, Kind, Result};
use crate::name::{BucketKind, BucketName};
use crate::notary::Notary;
use crate::peer::Links;
use crate::peer::copying::Lack;
use crate::problem::Problem;
use crate::registry::BucketConf;
use crate::runner::{ONLY, Pace, Worker, only_if};
use crate::warning::Warning;
use mirror::{Pass, Problems};
use parking_lot::Mutex;
use sink::{Follower, seen_row};
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use tokio_util::sync::CancellationToken;
use wizefs_fs::ChangeSink;
use wizefs_ledger::{Bucket, BucketId, History, Logged, Nodes, Order, TreePath};

/// Interval between checks for something to copy.
const LOOK: Duration = Duration::from_millis(500);
/// Pause after an update, so that several blocks are handled together.
const REST: Duration = Duration::from_millis(100);
/// Time after which a failed update is tried again.
const AGAIN: Duration = Duration::from_secs(3);
/// How long a mount waits for a copy that makes no progress.
pub(super) const STUCK: Duration = Duration::from_secs(5);

/// What the task that updates copies shares with the node.
#[derive(Default)]
pub(super) struct State {
    last_round: Mutex<Option<Round>>,
    /// Number of paths that were updated since the node started.
    updated: AtomicU64,
    /// Number of finished rounds through all buckets.
    rounds: AtomicU64,
    /// Why paths of each copy failed when they were last tried.
    problems: Mutex<BTreeMap<BucketId, Problems>>,
    /// Between two passes: the position up to which a copy has all contents, although some paths are still marked.
    kept_until: Mutex<BTreeMap<BucketId, u64>>,
    /// Why the last work on a bucket failed as a whole.
    failures: Mutex<BTreeMap<BucketId, String>>,
    /// The buckets when the deleted ones were last removed.
    without_deleted: Mutex<deleted::Inventory>,
    /// Which machines had which buckets when they were last asked.
    survey: Mutex<survey::Survey>,
    metadata: compare::Comparisons,
    /// Held while a copy is dropped or made.
    dropping: Mutex<()>,
    /// The buckets whose missing versions are to be fetched, and whether their packs are checked first.
    fetching: Mutex<BTreeMap<BucketId, bool>>,
    first_histories: Mutex<first_history::FirstHistories>,
    /// The buckets that this machine is about to give up. `None` stands for all.
    withdrawals: Mutex<Vec<Option<BucketId>>>,
    /// The buckets that are being handed over, each with the token that cancels that.
    hands: Mutex<BTreeMap<BucketId, CancellationToken>>,
    /// The number of the node to which a bucket is being handed.
    successors: Mutex<BTreeMap<BucketId, u64>>,
    /// What a bucket still lacked after a takeover had returned it to a snapshot.
    left_lacking: Mutex<BTreeMap<BucketId, crate::peer::copying::Lacking>>,
    /// What the last rescue or takeover of a bucket has to say.
    warnings: Mutex<BTreeMap<BucketName, Vec<Warning>>>,
    /// The inodes and contents that were saved before a foreign content replaced them.
    saved: Mutex<std::collections::BTreeSet<(u64, [u8; 32])>>,
}

/// A pass through all buckets.
#[derive(Clone, Copy)]
struct Round {
    height: u64,
    ended_us: u64,
    is_complete: bool,
}

/// Keeps the copies on this node up to date with the chain.
pub(super) static COPIER: Worker<Node> = Worker {
    name: "copies",
    pace: Pace { rest: REST..=REST, ..Pace::every(LOOK) },
    backoff: |_| REST..=AGAIN,
    due: |node, now_us| Ok(only_if(Copies::of(node).is_round_due(now_us))),
    run: |node, _| Copies::of(node).round(),
    problem: |_, error| Problem::task_failed("copies", "the copies of other nodes' files are out of date", error),
    finish: None,
};

/// The copies of buckets on this node and on the others.
pub(crate) struct Copies<'a> {
    node: &'a Node,
    state: &'a Arc<State>,
}

impl<'a> Copies<'a> {
    pub(crate) fn of(node: &'a Node) -> Copies<'a> {
        Copies { node, state: &node.copies }
    }

    fn links(&self) -> &'a Arc<Links> {
        Cluster::of(self.node).links()
    }

    fn is_round_due(&self, now_us: u64) -> bool {
        let last = *self.state.last_round.lock();
        match last {
            None => true,
            Some(last) => last.height != self.node.height() || !last.is_complete && age(now_us, last.ended_us) >= AGAIN,
        }
    }

    fn round(&self) -> Result<()> {
        let height = self.node.height();
        let followed = sink::following(|| self.follow_others());
        self.state.rounds.fetch_add(1, Ordering::Relaxed);

        *self.state.last_round.lock() =
            Some(Round { height, ended_us: self.node.runner.now_us(), is_complete: followed? });
        Ok(())
    }

    /// Update the copies now.
    pub(super) fn wake_copying(&self) {
        self.node.runner.hurry(&COPIER, ONLY);
    }

    /// Update the copies soon, because the chain has a new block.
    pub(super) fn notify_block(&self) {
        self.node.runner.wake(&COPIER);
    }

    /// Update all copies from the chain. Returns whether all of them are complete.
    fn follow_others(&self) -> Result<bool> {
        let Some(nodes) = self.node.ledger.nodes() else { return Ok(true) };
        if Cluster::of(self.node).links().is_set_back() {
            // The chain here is old, too.
            return Ok(false);
        }
        let buckets = self.node.ledger.buckets()?;
        let mut is_done = self.drop_deleted(&buckets)?;
        for bucket in &buckets {
            if self.node.is_stopping() {
                return Ok(false);
            }
            is_done &= self.note_outcome(bucket, self.follow_bucket(&nodes, &bucket.id));
        }
        Ok(is_done)
    }

    /// Keep the error that stops all work on a bucket, and log it if it is new. Returns whether the work is done.
    fn note_outcome(&self, bucket: &Bucket, is_done: Result<bool>) -> bool {
        let mut failures = self.state.failures.lock();
        match &is_done {
            Ok(_) => drop(failures.remove(&bucket.id)),
            Err(error) if failures.get(&bucket.id) == Some(&error.message) => {}
            Err(error) => {
                tracing::warn!(bucket = %bucket.record.name, %error, "the copy here is out of date");
                failures.insert(bucket.id, error.message.clone());
            }
        }
        is_done.unwrap_or(false)
    }

    /// Update the files of a bucket, if this node needs them from the others. Returns whether it has all that it needs.
    fn follow_bucket(&self, nodes: &Nodes, id: &BucketId) -> Result<bool> {
        self.state.kept_until.lock().remove(id);
        // Its home may have changed while other buckets were copied.
        let (name, bucket) = self.bucket_by_id(id)?;
        Readers::of(self.node).undo_abandoned_admission(&bucket)?;
        let is_here = self.node.registry.lock().contains(&name);
        if bucket.record.owner == *self.node.wallet.public() {
            let is_handed = !is_here && !bucket.record.closed && bucket.counts.files > 0 && !self.was_home(id)?;
            return if is_handed || self.is_behind(id)? { self.bring_up_to_date(&name, &bucket) } else { Ok(true) };
        }
        let wanted = self.holders(nodes, &bucket)?;
        let is_wanted = Cluster::of(self.node).own_number().is_some_and(|own| wanted.contains(&own));
        if !is_wanted {
            self.set_dropped(id, false)?;
        }
        let follows = if self.node.ledger.has_strangers() {
            // No stranger makes this machine store anything.
            is_wanted && self.has_files_of(&bucket)
        } else {
            is_wanted && !self.is_dropped(id)? || is_here && !self.is_private(&bucket)?
        };
        if !follows {
            return Ok(true);
        }

        let is_done = self.follow_home(&name, &bucket)?;
        Ok(self.request_first_history(id)? && is_done)
    }

    /// Whether this machine has a folder for a bucket. An earlier bucket of the same name does not count.
    pub(crate) fn has_files_of(&self, bucket: &Bucket) -> bool {
        let conf = BucketName::new(bucket.record.name.as_str()).and_then(|name| self.node.conf(&name));
        conf.is_ok_and(|conf| conf.id == bucket.id.to_string())
    }

    /// The copies that no longer follow, because their private bucket is deleted, or this machine is not among its readers.
    pub(super) fn frozen(&self, nodes: &Nodes) -> Result<Vec<BucketName>> {
        let mut frozen = Vec::new();
        for name in self.node.bucket_names() {
            let Ok(id) = self.node.conf(&name).and_then(|conf| bucket_id(&conf)) else { continue };
            if self.is_frozen(nodes, &id)? {
                frozen.push(name);
            }
        }
        Ok(frozen)
    }

    pub(super) fn is_frozen(&self, nodes: &Nodes, id: &BucketId) -> Result<bool> {
        let Some(own) = Cluster::of(self.node).own_number() else { return Ok(false) };
        let bucket = self.node.ledger.bucket(id)?;
        let Some(bucket) = bucket.filter(|bucket| bucket.record.owner != *self.node.wallet.public()) else {
            return Ok(false);
        };
        let is_deleted = bucket.record.closed && self.node.ledger.has_strangers();
        Ok(is_deleted || self.is_private(&bucket)? && !self.holders(nodes, &bucket)?.contains(&own))
    }

    fn bucket_by_id(&self, id: &BucketId) -> Result<(BucketName, Bucket)> {
        let bucket = self.node.ledger.bucket(id)?;
        let bucket = bucket.ok_or_else(|| Error::new(Kind::BucketUnknown, "there is no such bucket"))?;
        Ok((BucketName::new(bucket.record.name.as_str())?, bucket))
    }

    /// Make the files of a bucket what the chain says. Returns whether all of them are.
    pub(super) fn follow_home(&self, name: &BucketName, bucket: &Bucket) -> Result<bool> {
        if !self.node.ledger.has_strangers() || bucket.record.owner == *self.node.wallet.public() {
            self.make_copy(name, bucket)?;
        }
        if self.has_lost_folder(bucket)? {
            tracing::warn!(bucket = %name, "the folder of this copy is gone, and is made again");
            self.node.switch_kind(name, &|| {
                Notary::clear(&self.node.ledger, &bucket.id)?;
                self.make_folder(name, bucket)
            })?;
        }
        Versions::of(self.node).begin_copy(&bucket.id, || self.ask_for_keeping(bucket))?;
        let is_leaving = self.was_home(&bucket.id)? || !self.is_copy(&bucket.id)?;
        if !is_leaving {
            self.begin_comparison(bucket)?;
            self.follow_exclusions(&bucket.id)?;
        }
        let size = self.node.ledger.size();
        self.prefetch_snapshot(bucket)?;
        let is_done = !is_leaving && self.copied(&bucket.id)? >= Some(size) || {
            if bucket_id(&self.node.conf(name)?)? != bucket.id {
                return Err(Error::new(Kind::BucketExists, format!("another bucket of this node is called {name}")));
            }
            if is_leaving {
                self.leave_home(name, bucket)?;
            }
            let is_done = Pass::new(self, name, bucket)?.run()?;
            Versions::of(self.node).copied(&bucket.id, size);
            is_done
        };
        if is_done {
            self.state.metadata.complete(&bucket.id);
        }

        // A new home needs the snapshots most when files are missing.
        let is_home = bucket.record.owner == *self.node.wallet.public();
        let is_kept = !is_done && !is_home && self.keep_moving_files(bucket)?;
        let has_snapshots = (is_done || is_kept || is_home) && self.fetch_snapshots(bucket, size)?;
        if is_kept && has_snapshots {
            Versions::of(self.node).persist(&bucket.id);
            self.state.kept_until.lock().insert(bucket.id, size);
        }
        Ok(is_done && has_snapshots)
    }

    /// Keep the problems of a pass, and log those that are new.
    fn note_problems(&self, name: &BucketName, bucket: &BucketId, problems: Problems) {
        let mut all = self.state.problems.lock();
        let known = all.entry(*bucket).or_default();
        for (path, error) in problems.iter().filter(|(path, _)| !known.contains_key(*path)) {
            // A file that has changed again, and a machine that is away, are everyday events.
            match error.kind {
                Kind::Busy | Kind::Damaged | Kind::Unreachable | Kind::Stopping | Kind::BucketUnknown => {
                    tracing::debug!(bucket = %name, %path, %error, "not copied yet");
                }
                _ => tracing::warn!(bucket = %name, %path, %error, "not copied"),
            }
        }
        *known = problems;
    }

    /// Get the first `most` paths that the copy of a bucket lacks. A folder stands for all that was not compared in it yet.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub(crate) fn lacking(&self, bucket: &BucketId, most: usize) -> Result<Vec<Lack>> {
        let marked = sink::all_to_do(&self.node.ledger, bucket, most, |_| true)?;
        let problems = self.state.problems.lock();
        let problem = |path: &TreePath| Some(problems.get(bucket)?.get(path)?.message.clone());
        Ok(marked.into_iter().map(|(path, _)| Lack { problem: problem(&path), path }).collect())
    }

    /// Keep a copy of another node's bucket from now on, because this node is about to become its home.
    pub(crate) fn keep_copy(&self, id: &BucketId) -> Result<()> {
        Cluster::of(self.node).have_newest()?;
        let (name, bucket) = self.bucket_by_id(id)?;
        self.set_dropped(id, false)?;
        self.make_copy(&name, &bucket)?;
        self.wake_copying();

        // Only the deleted bucket of a stranger stays.
        if self.node.ledger.has_strangers() && !self.has_files_of(&bucket) {
            let error =
                Error::new(Kind::BucketExists, format!("the new home still has a deleted bucket called {name}"));
            return Err(error.hint(format!("wizefs delete {name} --copy")));
        }
        Ok(())
    }

    /// Create a folder for the copy of a bucket, unless it has one. Members of an archive become files in it.
    fn make_copy(&self, name: &BucketName, bucket: &Bucket) -> Result<()> {
        if self.node.registry.lock().contains(name) {
            return Ok(());
        }
        // A copy that was just dropped may still be losing its versions.
        let _dropping = self.state.dropping.lock();
        if self.is_dropped(&bucket.id)? && bucket.record.owner != *self.node.wallet.public() {
            return Err(Error::new(Kind::BucketUnknown, format!("the copy of {name} has just been dropped")));
        }
        if self.node.uses_folder_of(bucket) && !self.has_files_of(bucket) {
            return Err(Error::new(Kind::Busy, format!("{name} is being undeleted")).hint("try again"));
        }
        self.make_folder(name, bucket)
    }

    /// Let no copy be made while the result lives.
    pub(super) fn pause_new_copies(&self) -> parking_lot::MutexGuard<'a, ()> {
        self.state.dropping.lock()
    }

    /// Whether the folder of a copy is missing in the root. An adopted one may be on a disk that returns.
    fn has_lost_folder(&self, bucket: &Bucket) -> Result<bool> {
        let name = BucketName::new(bucket.record.name.as_str())?;
        let own = self.node.registry.lock().own_backing(&name, BucketKind::Loopback);
        let is_own = self.node.registry.lock().backing(&name).is_some_and(|backing| backing == own);
        let is_missing = own.symlink_metadata().is_err_and(|error| error.kind() == std::io::ErrorKind::NotFound);
        Ok(is_own && is_missing && self.is_copy(&bucket.id)?)
    }

    fn make_folder(&self, name: &BucketName, bucket: &Bucket) -> Result<()> {
        let (size, id) = (self.node.ledger.size(), &bucket.id);
        // These rows make it a copy, so they are written before anybody can open the bucket.
        let mut rows = sink::rows_of_new_copy(id, size).to_vec();
        rows.extend([Versions::row_of_new_copy(id), (sink::history_row(id), Some(Vec::new()))]);
        self.node.ledger.write_local(&rows)?;
        self.state.first_histories.lock().remove(id);
        let backing = self.node.registry.lock().own_backing(name, BucketKind::Loopback);
        self.node.registry.lock().make_state_dir(name)?;
        super::buckets::backing::make(BucketKind::Loopback, &backing)?;
        // This writes to the ledger. Once the bucket is listed, `status` would wait for that, also while the disk hangs.
        crate::migrations::migrate_bucket(self.node, id)?;
        let conf = BucketConf::new(name.clone(), BucketKind::Loopback, backing, false);
        self.node.registry.lock().put_bucket(&BucketConf { id: id.to_string(), ..conf })?;
        tracing::info!(bucket = %name, "copying it from another node");
        Ok(())
    }

    /// Visit the final transactions of a copy's bucket whose paths are not marked yet, oldest first.
    fn visit_news(&self, bucket: &BucketId, visit: &mut dyn FnMut(Logged) -> ControlFlow<()>) -> Result<()> {
        self.visit_final(bucket, self.marked_until(bucket)?, visit)
    }

    /// Visit the final transactions of a bucket from a position in the log on.
    fn visit_final(
        &self,
        bucket: &BucketId,
        from: Option<u64>,
        visit: &mut dyn FnMut(Logged) -> ControlFlow<()>,
    ) -> Result<()> {
        let mut each = |logged: Option<Logged>| match logged {
            Some(logged) if logged.index.is_some() => visit(logged),
            Some(_) => ControlFlow::Break(()),
            None => ControlFlow::Continue(()),
        };
        Ok(self.node.ledger.visit_history(&History::Bucket(*bucket), Order::OldestFirst, from, &mut each)?)
    }

    /// Get the position in the log up to which the changed paths of a copy are marked.
    pub(super) fn marked_until(&self, bucket: &BucketId) -> Result<Option<u64>> {
        let seen = self.node.ledger.local(&seen_row(bucket))?;
        Ok(seen.and_then(|bytes| bytes.try_into().ok()).map(u64::from_be_bytes))
    }

    /// Get the sink for the changes in a bucket: a notary, or a [`Follower`] if the bucket is a copy.
    pub(super) fn sink_of(&self, conf: &BucketConf) -> Result<Arc<dyn ChangeSink>> {
        let id = bucket_id(conf)?;
        crate::migrations::migrate_bucket(self.node, &id)?;
        let home = self.home_of(conf)?;
        let packs = Versions::of(self.node).packs(&id);
        if home.is_some() || self.is_behind(&id)? {
            return Ok(Arc::new(Follower::new(Arc::clone(&self.node.ledger), id, home, packs)));
        }
        let notary = Notary::own(Arc::clone(&self.node.ledger), id)?;
        let notary = notary.naming_actors(Arc::clone(&self.node.attribution), !self.node.is_encrypted(&id)?);
        Ok(self.node.sealer.sink(self.node, id, Arc::new(notary), packs))
    }

    /// Whether a bucket is changed only from the chain, because it is a copy or behind.
    pub(crate) fn follows(&self, conf: &BucketConf) -> Result<bool> {
        Ok(self.home_of(conf)?.is_some() || self.is_behind(&bucket_id(conf)?)?)
    }

    /// Get the name of a bucket's home, if that is another node.
    pub(super) fn home_of(&self, conf: &BucketConf) -> Result<Option<String>> {
        // A node that is alone has no copies.
        if self.node.ledger.nodes().is_none() {
            return Ok(None);
        }
        let known = self.node.ledger.bucket(&bucket_id(conf)?)?;
        Ok(known.and_then(|known| Cluster::of(self.node).other_node(&known.record.owner)))
    }

    /// Whether deleting a bucket deletes only the copy on this machine. The user must ask for that, unless the home is a stranger.
    pub(super) fn deletes_only_copy(&self, conf: &BucketConf, is_asked_for: bool) -> Result<bool> {
        let name = &conf.origin;
        if self.node.ledger.standing() == wizefs_ledger::Standing::Gone {
            return Ok(true);
        }

        match self.home_of(conf)? {
            None if is_asked_for => {
                let error = Error::new(Kind::Refused, format!("{name} is not a copy: this machine is its home"));
                Err(error.hint(format!("move it first: wizefs hand {name} NODE")))
            }
            None => Ok(false),
            Some(_) if is_asked_for || self.node.ledger.has_strangers() => Ok(true),
            Some(home) => {
                let error = Error::new(Kind::Refused, format!("{name} is a copy: its home is {home}"));
                Err(error.hint(format!(
                    "delete it there: wizefs delete {name}. To drop only this copy: wizefs delete {name} --copy"
                )))
            }
        }
    }

    /// Wait for the copy of another node's bucket before it is mounted. If the copy makes no progress, the mount shows
    /// the files that are here.
    pub(super) fn expect_copy(&self, name: &BucketName) -> Result<()> {
        if self.node.ledger.nodes().is_none() {
            return Ok(());
        }
        if self.node.ledger.has_strangers() && !self.node.registry.lock().contains(name) {
            Cluster::of(self.node).try_for_newest();
        }
        let Some(bucket) = self.node.ledger.bucket_named(name.as_str())? else { return Ok(()) };
        if Cluster::of(self.node).other_node(&bucket.record.owner).is_none() {
            return self.wait_until_writable(name);
        }
        let own = Cluster::of(self.node).own_number().unwrap_or_default();
        if let Err(error) = Readers::of(self.node).expect_reader(&bucket.id, own) {
            // A former reader keeps what it has.
            return if self.node.registry.lock().contains(name) { Ok(()) } else { Err(error) };
        }
        self.check_home_shares(name, &bucket)?;
        self.set_dropped(&bucket.id, false)?;
        self.make_copy(name, &bucket)?;
        let size = self.node.ledger.size();
        if !self.wait_for_copying(STUCK, &|| Ok(self.copied(&bucket.id)? >= Some(size)))? {
            tracing::warn!(bucket = %name, "not everything in it could be copied yet");
        }
        Ok(())
    }

    /// Wait until something is done, or copying has made no progress for `patience`. Returns whether it is done.
    pub(super) fn wait_for_copying(&self, patience: Duration, is_done: &dyn Fn() -> Result<bool>) -> Result<bool> {
        let progress = || (self.state.updated.load(Ordering::Relaxed), Cluster::of(self.node).links().received());
        let (mut last, mut moved) = (progress(), Instant::now());
        let rounds = || self.state.rounds.load(Ordering::Relaxed);
        // After the present round and a whole one, all files were tried. Later progress may be that of other buckets.
        let enough = rounds() + 2;
        self.wake_copying();
        while !is_done()? {
            if last != progress() && rounds() < enough {
                (last, moved) = (progress(), Instant::now());
            }
            if moved.elapsed() > patience || self.node.is_stopping() {
                return Ok(false);
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        Ok(true)
    }

    /// Wait a moment until the copy of a bucket has the change that its home has just made for a client of this node.
    pub(crate) fn expect_update(&self, name: &BucketName) -> Result<()> {
        let is_here = self.node.registry.lock().contains(name);
        if !is_here || !Cluster::of(self.node).try_for_newest() {
            return Ok(());
        }
        let (id, size, until) = (bucket_id(&self.node.conf(name)?)?, self.node.ledger.size(), Instant::now() + STUCK);
        self.wake_copying();
        while self.copied(&id)?.is_none_or(|copied| copied < size) && Instant::now() < until && !self.node.is_stopping()
        {
            std::thread::sleep(Duration::from_millis(20));
        }
        Ok(())
    }

    /// Get the position in the log up to which this node has all files of a bucket. `None` while some are missing.
    pub(crate) fn copied(&self, bucket: &BucketId) -> Result<Option<u64>> {
        let known = self.node.ledger.bucket(bucket)?;
        if let Some(own) = known.filter(|known| known.record.owner == *self.node.wallet.public())
            && !self.is_behind(bucket)?
        {
            return Ok(self.flaw_of_home(&own)?.is_none().then(|| self.node.ledger.size()));
        }
        if !self.is_copy(bucket)? {
            return Ok(None);
        }
        if self.has_lost_folder(&self.bucket_by_id(bucket)?.1)? || self.unseen_round(bucket)?.is_some() {
            self.wake_copying();
            return Ok(None);
        }
        // The position is read first, because paths are marked before it grows.
        let mut position = self.node.ledger.size();
        self.visit_news(bucket, &mut |logged| {
            position = position.min(logged.index.unwrap_or(position));
            ControlFlow::Break(())
        })?;
        if let Some(snapshot) = self.unfetched_snapshot(bucket)? {
            position = position.min(snapshot.index);
        }
        Ok(self.lacking(bucket, 1).is_ok_and(|lacking| lacking.is_empty()).then_some(position))
    }
}
