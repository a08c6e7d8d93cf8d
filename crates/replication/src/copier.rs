//! Brings the copies on this machine up to date with the chain, one bucket after the other.

mod catch_up;
mod compare;
mod deleted;
mod final_rights;
pub(crate) mod first_history;
mod former_home;
mod given_up;
mod mirror;
mod moving;
mod needs;
pub(crate) mod old_versions;
mod own_work;
mod refill;
mod repair;
mod rollback;
mod snapshots;
mod survivor;

pub use needs::Needs;
pub(crate) use old_versions::FETCHER;

use crate::agreement::Agreement;
use crate::downloads::Downloads;
use crate::holders::Holders;
use crate::local_copies::LocalCopies;
use crate::peers::Peers;
use crate::readers::Readers;
use crate::roles::Roles;
use mirror::Pass;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use wizefs_api::clock::age;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::problem::Problem;
use wizefs_datadir::root::Root;
use wizefs_ledger::{Bucket, BucketId, Ledger, Nodes};
use wizefs_peer::copying::Lacking;
use wizefs_runner::{Pace, Runner, Worker, only_if};
use wizefs_storage::buckets::{OpenBuckets, follower};
use wizefs_storage::catalog::Catalog;
use wizefs_storage::catalog::conf::bucket_id;
use wizefs_storage::chain::Chain;
use wizefs_storage::chain::notary::Notary;
use wizefs_storage::content_source::CopyProgress;
use wizefs_storage::files::Files;
use wizefs_storage::folders::Folders;
use wizefs_storage::history::History;
use wizefs_storage::holds::Holds;
use wizefs_storage::members::Members;
use wizefs_storage::migrations::Migrations;
use wizefs_storage::mounts::Mounts;
use wizefs_storage::removal::Removal;
use wizefs_storage::repositories::Repositories;
use wizefs_storage::services::Storage;
use wizefs_storage::versions::Versions;

/// Interval between checks for something to copy.
const LOOK: Duration = Duration::from_millis(500);
/// Pause after an update, so that several blocks are handled together.
const REST: Duration = Duration::from_millis(100);
/// Time after which a failed update is tried again.
const AGAIN: Duration = Duration::from_secs(3);

/// Brings the copies on this machine up to date with the chain, and repairs files from other machines.
pub struct Copier {
    root: Root,
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    members: Arc<Members>,
    agreement: Arc<Agreement>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    holds: Arc<Holds>,
    migrations: Arc<Migrations>,
    repositories: Arc<Repositories>,
    buckets: Arc<OpenBuckets>,
    readers: Arc<Readers>,
    local_copies: Arc<LocalCopies>,
    downloads: Arc<Downloads>,
    versions: Arc<Versions>,
    files: Arc<Files>,
    history: Arc<History>,
    mounts: Arc<Mounts>,
    removal: Arc<Removal>,
    holders: Arc<Holders>,
    roles: Arc<Roles>,
    last_round: Mutex<Option<Round>>,
    /// Between two passes: the position up to which a copy has all contents, although some paths are still marked.
    kept_until: Mutex<BTreeMap<BucketId, u64>>,
    /// The buckets when the deleted ones were last removed.
    without_deleted: Mutex<deleted::Inventory>,
    metadata: compare::Comparisons,
    /// What a bucket still lacked after a takeover had returned it to a snapshot.
    pub(crate) left_lacking: Mutex<BTreeMap<BucketId, Lacking>>,
    /// The inodes and contents that were saved before a foreign content replaced them.
    saved: Mutex<std::collections::BTreeSet<(u64, [u8; 32])>>,
}

impl Copier {
    pub(crate) fn new(
        storage: &Storage,
        peers: &Peers,
        folders: &Folders,
        holders: &Arc<Holders>,
        roles: &Arc<Roles>,
    ) -> Arc<Copier> {
        Arc::new(Copier {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            members: Arc::clone(&storage.members),
            agreement: Arc::clone(&peers.agreement),
            chain: Arc::clone(&storage.chain),
            catalog: Arc::clone(&storage.catalog),
            holds: Arc::clone(&storage.holds),
            migrations: Arc::clone(&storage.migrations),
            repositories: Arc::clone(&storage.repositories),
            buckets: Arc::clone(&storage.buckets),
            readers: Arc::clone(&peers.readers),
            local_copies: Arc::clone(&peers.local_copies),
            downloads: Arc::clone(&peers.downloads),
            versions: Arc::clone(&folders.versions),
            files: Arc::clone(&folders.files),
            history: Arc::clone(&folders.history),
            mounts: Arc::clone(&folders.mounts),
            removal: Arc::clone(&folders.removal),
            holders: Arc::clone(holders),
            roles: Arc::clone(roles),
            last_round: Mutex::default(),
            kept_until: Mutex::default(),
            without_deleted: Mutex::default(),
            metadata: compare::Comparisons::default(),
            left_lacking: Mutex::default(),
            saved: Mutex::default(),
        })
    }

    fn is_round_due(&self, now_us: u64) -> bool {
        let last = *self.last_round.lock();
        match last {
            None => true,
            Some(last) => {
                last.height != self.chain.height() || !last.is_complete && age(now_us, last.ended_us) >= AGAIN
            }
        }
    }

    fn round(&self) -> Result<()> {
        let height = self.chain.height();
        let followed = follower::following(|| self.follow_others());
        self.local_copies.rounds.fetch_add(1, Ordering::Relaxed);

        *self.last_round.lock() = Some(Round { height, ended_us: self.runner.now_us(), is_complete: followed? });
        Ok(())
    }

    /// Update all copies from the chain. Returns whether all of them are complete.
    fn follow_others(&self) -> Result<bool> {
        let Some(nodes) = self.ledger.nodes() else { return Ok(true) };
        if self.agreement.links().is_set_back() {
            // The chain here is old, too.
            return Ok(false);
        }
        let buckets = self.ledger.buckets()?;
        let mut is_done = self.drop_deleted(&buckets)?;
        for bucket in &buckets {
            if self.runner.is_stopping() {
                return Ok(false);
            }
            is_done &= self.note_outcome(bucket, self.follow_bucket(&nodes, &bucket.id));
        }
        Ok(is_done)
    }

    /// Keep the error that stops all work on a bucket, and log it if it is new. Returns whether the work is done.
    fn note_outcome(&self, bucket: &Bucket, is_done: Result<bool>) -> bool {
        let mut failures = self.local_copies.failures.lock();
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
        self.kept_until.lock().remove(id);
        // Its home may have changed while other buckets were copied.
        let (name, bucket) = self.catalog.bucket_by_id(id)?;
        self.readers.undo_abandoned_admission(&bucket)?;
        let is_here = self.catalog.registry.lock().contains(&name);
        if bucket.record.owner == *self.ledger.own().public() {
            let is_handed =
                !is_here && !bucket.record.closed && bucket.counts.files > 0 && !self.catalog.was_home(id)?;
            return if is_handed || self.catalog.is_behind(id)? {
                self.bring_up_to_date(&name, &bucket)
            } else {
                Ok(true)
            };
        }
        let wanted = self.readers.holders(nodes, &bucket)?;
        let is_wanted = self.members.own_number().is_some_and(|own| wanted.contains(&own));
        if !is_wanted {
            self.local_copies.set_dropped(id, false)?;
        }
        let follows = if self.ledger.has_strangers() {
            // No stranger makes this machine store anything.
            is_wanted && self.catalog.has_files_of(&bucket)
        } else {
            is_wanted && !self.local_copies.is_dropped(id)? || is_here && !self.readers.is_private_bucket(&bucket)?
        };
        if !follows {
            return Ok(true);
        }

        let is_done = self.follow_home(&name, &bucket)?;
        Ok(self.request_first_history(id)? && is_done)
    }

    /// Make the files of a bucket what the chain says. Returns whether all of them are.
    pub(super) fn follow_home(&self, name: &BucketName, bucket: &Bucket) -> Result<bool> {
        if !self.ledger.has_strangers() || bucket.record.owner == *self.ledger.own().public() {
            self.local_copies.make_copy(name, bucket)?;
        }
        if self.local_copies.has_lost_folder(bucket)? {
            tracing::warn!(bucket = %name, "the folder of this copy is gone, and is made again");
            self.mounts.switch_kind(name, &|| {
                Notary::clear(&self.ledger, &bucket.id)?;
                self.local_copies.make_folder(name, bucket)
            })?;
        }
        self.versions.begin_copy(&bucket.id, || self.downloads.ask_for_keeping(bucket))?;
        let is_leaving = self.catalog.was_home(&bucket.id)? || !self.catalog.is_copy(&bucket.id)?;
        if !is_leaving {
            self.begin_comparison(bucket)?;
            self.local_copies.follow_exclusions(&bucket.id)?;
        }
        let size = self.ledger.size();
        self.prefetch_snapshot(bucket)?;
        let is_done = !is_leaving && self.local_copies.copied(&bucket.id)? >= Some(size) || {
            if bucket_id(&self.catalog.conf(name)?)? != bucket.id {
                return Err(Error::new(Kind::BucketExists, format!("another bucket of this node is called {name}")));
            }
            if is_leaving {
                self.leave_home(name, bucket)?;
            }
            let is_done = Pass::new(self, name, bucket)?.run()?;
            self.versions.copied(&bucket.id, size);
            is_done
        };
        if is_done {
            self.metadata.complete(&bucket.id);
        }

        // A new home needs the snapshots most when files are missing.
        let is_home = bucket.record.owner == *self.ledger.own().public();
        let is_kept = !is_done && !is_home && self.keep_moving_files(bucket)?;
        let has_snapshots = (is_done || is_kept || is_home) && self.fetch_snapshots(bucket, size)?;
        if is_kept && has_snapshots {
            self.repositories.persist(&bucket.id);
            self.kept_until.lock().insert(bucket.id, size);
        }
        Ok(is_done && has_snapshots)
    }

    /// Let no copy be made while the result lives.
    pub fn pause_new_copies(&self) -> parking_lot::MutexGuard<'_, ()> {
        self.local_copies.dropping.lock()
    }
}

/// A pass through all buckets.
#[derive(Clone, Copy)]
struct Round {
    height: u64,
    ended_us: u64,
    is_complete: bool,
}

/// Keeps the copies on this node up to date with the chain.
pub(super) static COPIER: Worker<Copier> = Worker {
    name: crate::local_copies::COPIER_NAME,
    pace: Pace { rest: REST..=REST, ..Pace::every(LOOK) },
    backoff: |_| REST..=AGAIN,
    due: |copier, now_us| Ok(only_if(copier.is_round_due(now_us))),
    run: |copier, _| copier.round(),
    problem: |_, error| Problem::task_failed("copies", "the copies of other nodes' files are out of date", error),
    finish: None,
};
