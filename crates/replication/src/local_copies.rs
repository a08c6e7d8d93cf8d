//! The copies of other machines' buckets on this one: makes them, and says how far each has followed the chain.

mod dropped;
mod excluded;
mod flaws;
mod home_refusal;

use crate::agreement::Agreement;

use crate::readers::Readers;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use wizefs_api::VersionsMode;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_datadir::registry::BucketConf;
use wizefs_datadir::root::rows::{self, seen as seen_row};

use wizefs_ledger::{Bucket, BucketId, Ledger, Logged, TreePath};
use wizefs_peer::copying::Lack;
use wizefs_runner::{ONLY, Runner};
use wizefs_storage::buckets::{OpenBuckets, follower};
use wizefs_storage::catalog::Catalog;
use wizefs_storage::catalog::conf::bucket_id;
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::chain::consensus::PATIENCE;
use wizefs_storage::content_source::CopyProgress;
use wizefs_storage::members::Members;
use wizefs_storage::migrations::Migrations;
use wizefs_storage::repositories::Repositories;
use wizefs_storage::services::Storage;
use wizefs_storage::snapshots::{Snapshot, Snapshots};
use wizefs_storage::versions::Versions;

/// The worker that keeps the copies up to date.
pub(crate) const COPIER_NAME: &str = "copies";
/// How long a mount waits for a copy that makes no progress.
pub(super) const STUCK: Duration = Duration::from_secs(5);

/// Makes the copies on this machine, and knows how far each has followed the chain.
pub struct LocalCopies {
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    members: Arc<Members>,
    agreement: Arc<Agreement>,
    catalog: Arc<Catalog>,
    migrations: Arc<Migrations>,
    repositories: Arc<Repositories>,
    buckets: Arc<OpenBuckets>,
    readers: Arc<Readers>,
    /// Number of paths that were updated since the node started.
    pub(crate) updated: AtomicU64,
    /// Number of finished rounds through all buckets.
    pub(crate) rounds: AtomicU64,
    /// Why paths of each copy failed when they were last tried.
    pub(crate) problems: Mutex<BTreeMap<BucketId, Problems>>,
    /// Why the last work on a bucket failed as a whole.
    pub(crate) failures: Mutex<BTreeMap<BucketId, String>>,
    /// Held while a copy is dropped or made.
    pub(crate) dropping: Mutex<()>,
    pub(crate) first_histories: Mutex<FirstHistories>,
}

impl LocalCopies {
    pub(crate) fn new(storage: &Storage, agreement: &Arc<Agreement>, readers: &Arc<Readers>) -> Arc<LocalCopies> {
        Arc::new(LocalCopies {
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            members: Arc::clone(&storage.members),
            agreement: Arc::clone(agreement),
            catalog: Arc::clone(&storage.catalog),
            migrations: Arc::clone(&storage.migrations),
            repositories: Arc::clone(&storage.repositories),
            buckets: Arc::clone(&storage.buckets),
            readers: Arc::clone(readers),
            updated: AtomicU64::default(),
            rounds: AtomicU64::default(),
            problems: Mutex::default(),
            failures: Mutex::default(),
            dropping: Mutex::default(),
            first_histories: Mutex::default(),
        })
    }

    /// Update the copies now.
    pub fn wake_copying(&self) {
        self.runner.hurry(COPIER_NAME, ONLY);
    }

    /// Update the copies soon, because the chain has a new block.
    pub(super) fn notify_block(&self) {
        self.runner.wake(COPIER_NAME);
    }

    /// Keep the problems of a pass, and log those that are new.
    pub(crate) fn note_problems(&self, name: &BucketName, bucket: &BucketId, problems: Problems) {
        let mut all = self.problems.lock();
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
        let marked = follower::all_to_do(&self.ledger, bucket, most, |_| true)?;
        let problems = self.problems.lock();
        let problem = |path: &TreePath| Some(problems.get(bucket)?.get(path)?.message.clone());
        Ok(marked.into_iter().map(|(path, _)| Lack { problem: problem(&path), path }).collect())
    }

    /// Keep a copy of another node's bucket from now on, because this node is about to become its home.
    pub fn keep_copy(&self, id: &BucketId) -> Result<()> {
        self.agreement.have_newest()?;
        let (name, bucket) = self.catalog.bucket_by_id(id)?;
        self.set_dropped(id, false)?;
        self.make_copy(&name, &bucket)?;
        self.wake_copying();

        // Only the deleted bucket of a stranger stays.
        if self.ledger.has_strangers() && !self.catalog.has_files_of(&bucket) {
            let error =
                Error::new(Kind::BucketExists, format!("the new home still has a deleted bucket called {name}"));
            return Err(error.hint(format!("wizefs delete {name} --copy")));
        }
        Ok(())
    }

    /// Create a folder for the copy of a bucket, unless it has one. Members of an archive become files in it.
    pub(crate) fn make_copy(&self, name: &BucketName, bucket: &Bucket) -> Result<()> {
        if self.catalog.registry.lock().contains(name) {
            return Ok(());
        }
        // A copy that was just dropped may still be losing its versions.
        let _dropping = self.dropping.lock();
        if self.is_dropped(&bucket.id)? && bucket.record.owner != *self.ledger.own().public() {
            return Err(Error::new(Kind::BucketUnknown, format!("the copy of {name} has just been dropped")));
        }
        if self.catalog.uses_folder_of(bucket) && !self.catalog.has_files_of(bucket) {
            return Err(Error::new(Kind::Busy, format!("{name} is being undeleted")).hint("try again"));
        }
        self.make_folder(name, bucket)
    }

    /// Whether the folder of a copy is missing in the root. An adopted one may be on a disk that returns.
    pub(crate) fn has_lost_folder(&self, bucket: &Bucket) -> Result<bool> {
        let name = BucketName::new(bucket.record.name.as_str())?;
        let own = self.catalog.registry.lock().own_backing(&name, BucketKind::Loopback);
        let is_own = self.catalog.registry.lock().backing(&name).is_some_and(|backing| backing == own);
        let is_missing = own.symlink_metadata().is_err_and(|error| error.kind() == std::io::ErrorKind::NotFound);
        Ok(is_own && is_missing && self.catalog.is_copy(&bucket.id)?)
    }

    pub(crate) fn make_folder(&self, name: &BucketName, bucket: &Bucket) -> Result<()> {
        let (size, id) = (self.ledger.size(), &bucket.id);
        // These rows make it a copy, so they are written before anybody can open the bucket.
        let mut rows = follower::rows_of_new_copy(id, size).to_vec();
        rows.extend([Versions::row_of_new_copy(id), (follower::history_row(id), Some(Vec::new()))]);
        self.ledger.write_local(&rows)?;
        self.first_histories.lock().remove(id);
        let backing = self.catalog.registry.lock().own_backing(name, BucketKind::Loopback);
        self.catalog.registry.lock().make_state_dir(name)?;
        wizefs_storage::catalog::backing::make(BucketKind::Loopback, &backing)?;
        // This writes to the ledger. Once the bucket is listed, `status` would wait for that, also while the disk hangs.
        wizefs_storage::migrations::migrate_bucket(&self.migrations, id)?;
        let conf = BucketConf::new(name.clone(), BucketKind::Loopback, backing, false);
        self.catalog.registry.lock().put_bucket(&BucketConf { id: id.to_string(), ..conf })?;
        tracing::info!(bucket = %name, "copying it from another node");
        Ok(())
    }

    /// Visit the final transactions of a copy's bucket whose paths are not marked yet, oldest first.
    pub(crate) fn visit_news(&self, bucket: &BucketId, visit: &mut dyn FnMut(Logged) -> ControlFlow<()>) -> Result<()> {
        self.readers.visit_final(bucket, self.marked_until(bucket)?, visit)
    }

    /// Get the position in the log up to which the changed paths of a copy are marked.
    pub(super) fn marked_until(&self, bucket: &BucketId) -> Result<Option<u64>> {
        let seen = self.ledger.local(&seen_row(bucket))?;
        Ok(seen.and_then(|bytes| bytes.try_into().ok()).map(u64::from_be_bytes))
    }

    /// Whether deleting a bucket deletes only the copy on this machine. The user must ask for that, unless the home is a stranger.
    pub fn deletes_only_copy(&self, conf: &BucketConf, is_asked_for: bool) -> Result<bool> {
        let name = &conf.origin;
        if self.ledger.standing() == wizefs_ledger::Standing::Gone {
            return Ok(true);
        }

        match self.catalog.home_of(conf)? {
            None if is_asked_for => {
                let error = Error::new(Kind::Refused, format!("{name} is not a copy: this machine is its home"));
                Err(error.hint(format!("move it first: wizefs hand {name} NODE")))
            }
            None => Ok(false),
            Some(_) if is_asked_for || self.ledger.has_strangers() => Ok(true),
            Some(home) => {
                let error = Error::new(Kind::Refused, format!("{name} is a copy: its home is {home}"));
                Err(error.hint(format!(
                    "delete it there: wizefs delete {name}. To drop only this copy: wizefs delete {name} --copy"
                )))
            }
        }
    }

    /// Wait until something is done, or copying has made no progress for `patience`. Returns whether it is done.
    pub(super) fn wait_for_copying(&self, patience: Duration, is_done: &dyn Fn() -> Result<bool>) -> Result<bool> {
        let progress = || (self.updated.load(Ordering::Relaxed), self.agreement.links().received());
        let (mut last, mut moved) = (progress(), Instant::now());
        let rounds = || self.rounds.load(Ordering::Relaxed);
        // After the present round and a whole one, all files were tried. Later progress may be that of other buckets.
        let enough = rounds() + 2;
        self.wake_copying();
        while !is_done()? {
            if last != progress() && rounds() < enough {
                (last, moved) = (progress(), Instant::now());
            }
            if moved.elapsed() > patience || self.runner.is_stopping() {
                return Ok(false);
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        Ok(true)
    }

    /// Wait a moment until the copy of a bucket has the change that its home has just made for a client of this node.
    pub fn expect_update(&self, name: &BucketName) -> Result<()> {
        let is_here = self.catalog.registry.lock().contains(name);
        if !is_here || !self.agreement.try_for_newest() {
            return Ok(());
        }
        let (id, size, until) = (bucket_id(&self.catalog.conf(name)?)?, self.ledger.size(), Instant::now() + STUCK);
        self.wake_copying();
        while self.copied(&id)?.is_none_or(|copied| copied < size)
            && Instant::now() < until
            && !self.runner.is_stopping()
        {
            std::thread::sleep(Duration::from_millis(20));
        }
        Ok(())
    }

    fn fetched_until(&self, id: &BucketId) -> Result<u64> {
        let row = self.ledger.local(&rows::fetched(id))?;
        Ok(row.and_then(|bytes| bytes.first_chunk().copied()).map_or(0, u64::from_be_bytes))
    }

    /// The first snapshot that this copy has still to fetch.
    pub(super) fn unfetched_snapshot(&self, id: &BucketId) -> Result<Option<Snapshot>> {
        if self.repositories.mode(id) == VersionsMode::Off {
            return Ok(None);
        }
        Snapshots::of(&self.ledger, id).from(self.fetched_until(id)?)
    }

    /// Let a copy fetch its last snapshot again if it lacks the manifest. It may have got room, or have kept no versions before.
    pub fn retry_last_snapshot(&self, id: &BucketId) -> Result<()> {
        if !self.catalog.is_copy(id)? || self.repositories.mode(id) == VersionsMode::Off {
            return Ok(());
        }
        let Some(last) = Snapshots::of(&self.ledger, id).latest()? else { return Ok(()) };
        let Some(head) = last.record.head() else { return Ok(()) };
        if self.repositories.is_kept(id, head.size, &head.blake3)? {
            return Ok(());
        }

        let until = self.fetched_until(id)?.min(last.index);
        let row = (rows::fetched(id), Some(until.to_be_bytes().to_vec()));
        self.ledger.write_local(&[row])?;
        self.wake_copying();
        Ok(())
    }
}

/// Why paths could not be brought up to date.
pub(super) type Problems = BTreeMap<TreePath, Error>;

/// For each new copy that is ready for the old versions: the numbers of the nodes that it has asked.
pub(crate) type FirstHistories = BTreeMap<BucketId, BTreeSet<u64>>;

impl CopyProgress for LocalCopies {
    fn copied(&self, bucket: &BucketId) -> Result<Option<u64>> {
        let known = self.ledger.bucket(bucket)?;
        if let Some(own) = known.filter(|known| known.record.owner == *self.ledger.own().public())
            && !self.catalog.is_behind(bucket)?
        {
            return Ok(self.flaw_of_home(&own)?.is_none().then(|| self.ledger.size()));
        }
        if !self.catalog.is_copy(bucket)? {
            return Ok(None);
        }
        if self.has_lost_folder(&self.catalog.bucket_by_id(bucket)?.1)? || self.unseen_round(bucket)?.is_some() {
            self.wake_copying();
            return Ok(None);
        }
        // The position is read first, because paths are marked before it grows.
        let mut position = self.ledger.size();
        self.visit_news(bucket, &mut |logged| {
            position = position.min(logged.index.unwrap_or(position));
            ControlFlow::Break(())
        })?;
        if let Some(snapshot) = self.unfetched_snapshot(bucket)? {
            position = position.min(snapshot.index);
        }
        Ok(self.lacking(bucket, 1).is_ok_and(|lacking| lacking.is_empty()).then_some(position))
    }

    fn wait_until_writable(&self, name: &BucketName) -> Result<()> {
        if self.ledger.nodes().is_none() {
            return Ok(());
        }
        let is_ready = || {
            let bucket = self.ledger.bucket_named(name.as_str())?;
            let Some(own) = bucket.filter(|bucket| bucket.record.owner == *self.ledger.own().public()) else {
                return Ok(true);
            };
            Ok(!self.agreement.links().is_set_back() && !self.catalog.is_behind(&own.id)?)
        };
        if !is_ready()? {
            self.wait_for_copying(PATIENCE, &is_ready)?;
            // The mount becomes writable under this lock.
            drop(self.catalog.lifecycle.lock());
        }
        Ok(())
    }

    fn expect_copy(&self, name: &BucketName) -> Result<()> {
        if self.ledger.nodes().is_none() {
            return Ok(());
        }
        if self.ledger.has_strangers() && !self.catalog.registry.lock().contains(name) {
            self.agreement.try_for_newest();
        }
        let Some(bucket) = self.ledger.bucket_named(name.as_str())? else { return Ok(()) };
        if self.members.other_node(&bucket.record.owner).is_none() {
            return self.wait_until_writable(name);
        }
        let own = self.members.own_number().unwrap_or_default();
        if let Err(error) = self.readers.expect_reader(&bucket.id, own) {
            // A former reader keeps what it has.
            return if self.catalog.registry.lock().contains(name) { Ok(()) } else { Err(error) };
        }
        self.check_home_shares(name, &bucket)?;
        self.set_dropped(&bucket.id, false)?;
        self.make_copy(name, &bucket)?;
        let size = self.ledger.size();
        if !self.wait_for_copying(STUCK, &|| Ok(self.copied(&bucket.id)? >= Some(size)))? {
            tracing::warn!(bucket = %name, "not everything in it could be copied yet");
        }
        Ok(())
    }
}
