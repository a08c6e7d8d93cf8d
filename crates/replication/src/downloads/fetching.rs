//! Fetches missing versions from the other machines, unless they were erased.

use super::Copies;
use super::rollback::is_key_file;
use super::versions::is_away;
use crate::api::VersionsMode;
use crate::clock::SECOND;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::Node;
use crate::node::cluster::Cluster;
use crate::node::versions::Versions;
use crate::peer::copying::{Holding, Item};
use crate::problem::Problem;
use crate::runner::{ONLY, Pace, Worker, only_if};
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::atomic::Ordering;
use wizefs_ledger::{Bucket, BucketId, NodeRecord};

/// Fetches versions beside the copier, because a long history must not delay the copies of new files.
pub(in crate::node) static FETCHER: Worker<Node> = Worker {
    name: "version-fetch",
    pace: Pace::every(SECOND),
    backoff: |_| SECOND..=SECOND,
    due: |node, _| Ok(only_if(!Copies::of(node).requested_fetches().is_empty())),
    run: |node, _| {
        Copies::of(node).fetch_requested_versions();
        Ok(())
    },
    problem: |_, error| Problem::task_failed("version-fetch", "missing versions are not fetched", error),
    finish: None,
};

/// The result of one attempt to fetch versions.
#[derive(Default)]
struct Attempt {
    has_fetched: bool,
    /// Whether a machine became unreachable, so that a retry may get more.
    is_interrupted: bool,
    last_failure: Option<Error>,
    /// Why it has ended early. That is no failure for a job that fetches what fits.
    no_room: Option<Error>,
}

impl Copies<'_> {
    /// Fetch a version into the packs, unless it is erased.
    pub(super) fn keep_version(&self, bucket: &Bucket, item: &Item) -> Result<()> {
        if self.is_erased(bucket, &item.put)? {
            return Ok(());
        }

        self.keep_content(bucket, &item.path, item.wanted())?;
        if self.is_erased(bucket, &item.put)? {
            Versions::of(self.node).erase_soon(&bucket.id, Vec::new())?;
        }
        Ok(())
    }

    /// Fetch the missing versions that one of `nodes` offers, newest first, as far as they fit.
    fn fetch_items(&self, bucket: &Bucket, nodes: &[NodeRecord], items: &[Item]) -> Result<Attempt> {
        let mut attempt = Attempt::default();
        let found = self.elsewhere(bucket, nodes, items)?;
        for (item, found) in items.iter().zip(found).rev() {
            self.state.updated.fetch_add(1, Ordering::Relaxed);
            attempt.is_interrupted |= found.is_unanswered;
            if !found.is_offered || self.holding(bucket, item)? != Holding::Missing {
                continue;
            }

            match self.keep_version(bucket, item) {
                Ok(()) => attempt.has_fetched = true,
                Err(error) if error.kind == Kind::NoSpace || self.node.is_stopping() => {
                    let message = format!("another machine has the content, but this one cannot take it: {error}");
                    attempt.no_room = Some(Error { message, ..error });
                    break;
                }
                Err(error) => {
                    let message = format!("an old version in {} has not arrived: {error}", bucket.record.name);
                    attempt.is_interrupted |= is_away(&error);
                    attempt.last_failure = Some(Error { message, ..error });
                }
            }
        }
        Ok(attempt)
    }

    fn can_fetch(&self, id: &BucketId) -> bool {
        Cluster::of(self.node).has_others() && Versions::of(self.node).mode(id) == VersionsMode::On
    }

    /// Fetch a version that somebody wants to read. Returns false if no machine that is on keeps it. A failed transfer is an error.
    pub(in crate::node) fn fetch_version(&self, id: &BucketId, item: Item) -> Result<bool> {
        if !self.can_fetch(id) {
            return Ok(false);
        }
        let (_, bucket) = self.bucket_by_id(id)?;
        if is_key_file(&bucket, &item.path) {
            return Ok(false);
        }

        let attempt = self.fetch_items(&bucket, &self.heard_others(), std::slice::from_ref(&item))?;
        // Another reader or a background job may have fetched it meanwhile.
        if Versions::of(self.node).is_kept(id, item.size, &item.blake3)? {
            return Ok(true);
        }
        match attempt.last_failure.or(attempt.no_room) {
            Some(error) => Err(error),
            None if attempt.is_interrupted => {
                let text = "this machine lacks the content, and another one that may have it has not answered";
                Err(Error::new(Kind::Unreachable, text).hint("try again; wizefs nodes shows which ones are away"))
            }
            None => Ok(false),
        }
    }

    /// Fetch all versions and manifests that this machine lacks and another one has.
    pub(crate) fn fetch_versions(&self, id: &BucketId) -> Result<()> {
        self.retry_last_snapshot(id)?;
        self.fetch_versions_from(id, &self.heard_others())?.last_failure.map_or(Ok(()), Err)
    }

    fn fetch_versions_from(&self, id: &BucketId, nodes: &[NodeRecord]) -> Result<Attempt> {
        if !self.can_fetch(id) {
            return Ok(Attempt::default());
        }

        let (_, bucket) = self.bucket_by_id(id)?;
        let mut attempt = self.fetch_items(&bucket, nodes, &self.versions_that_are(&bucket, Holding::Missing)?)?;
        attempt.is_interrupted |= !self.fetch_old_manifests(&bucket, nodes)?;

        if attempt.has_fetched {
            Versions::of(self.node).note_fetched(id)?;
        }
        Ok(attempt)
    }

    /// Fetch from the other machines, in the background, what this one has lost together with its store.
    pub(crate) fn fetch_lost_versions(&self) -> Result<()> {
        for bucket in self.node.ledger.buckets()? {
            if self.can_fetch(&bucket.id) {
                self.fetches_versions(&bucket.id, true);
            }
        }
        Ok(())
    }

    /// The remedy for lost versions, if another machine may have them.
    pub(crate) fn fetch_hint(&self, name: &BucketName) -> Option<String> {
        Cluster::of(self.node)
            .has_others()
            .then(|| format!("fetch lost versions from the other machines: wizefs repair {name}"))
    }

    /// Whether [`Copies::fetch_versions`] is due or runs in the background. With `begin`, it is due from now on, after a check of the packs:
    /// the caller is about to give up its own versions.
    pub(crate) fn fetches_versions(&self, id: &BucketId, begin: bool) -> bool {
        if begin {
            self.state.fetching.lock().insert(*id, true);
            self.node.runner.hurry(&FETCHER, ONLY);
        }
        self.state.fetching.lock().contains_key(id)
    }

    fn check_packs(&self, id: &BucketId) -> Result<()> {
        let watch = |_| {
            self.state.updated.fetch_add(1, Ordering::Relaxed);
            ControlFlow::Continue(())
        };
        Versions::of(self.node).check(&self.bucket_by_id(id)?.0, &watch).map(drop)
    }

    /// The buckets whose missing versions are due, and whether their packs are checked first.
    fn requested_fetches(&self) -> BTreeMap<BucketId, bool> {
        let mut requested = self.state.fetching.lock().clone();
        for id in self.due_first_histories() {
            requested.entry(id).or_insert(false);
        }
        requested
    }

    fn fetch_requested_versions(&self) {
        for (id, checks) in self.requested_fetches() {
            let checked = if checks { self.check_packs(&id) } else { Ok(()) };

            let nodes = self.heard_others();
            let attempt = self.fetch_versions_from(&id, &nodes).unwrap_or_else(|error| Attempt {
                has_fetched: false,
                is_interrupted: is_away(&error),
                last_failure: Some(error),
                no_room: None,
            });
            let is_finished = !attempt.is_interrupted && !self.node.is_stopping();
            let noted = if is_finished { self.note_history_sources(&id, &nodes) } else { Ok(()) };

            if let Some(error) = attempt.last_failure.or(checked.and(noted).err()) {
                // Whoever has asked for them compares the versions afterwards.
                tracing::warn!(bucket = %id, %error, "not all versions are fetched");
            }
            if checks {
                let own = Cluster::of(self.node).own_number();
                self.state.successors.lock().retain(|other, number| (*other, Some(*number)) != (id, own));
            }
            self.state.fetching.lock().retain(|other, other_checks| (*other, *other_checks) != (id, checks));
        }
    }
}
