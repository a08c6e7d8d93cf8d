//! Compares all metadata of a copy with that of its home: before the copy becomes the home, and after the home could not be asked.

use super::Copier;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_ledger::{Bucket, BucketId, NodeRecord, TreePath};
use wizefs_peer::copying::{Comparison, Source};
use wizefs_storage::buckets::follower::{HasMetadata, Marks, ToDo};

/// Interval between questions whether a home can send the metadata that a copy lacks.
const PROBE_INTERVAL: Duration = Duration::from_secs(60);
/// How long a home waits for a comparison that makes no progress.
const TIMEOUT: Duration = Duration::from_secs(60);
/// Interval between its questions.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The most losses that a comparison names.
const MOST_LOSSES: usize = 100;

/// A comparison that a home has asked for.
struct Request {
    number: u64,
    has_begun: bool,
    comparison: Comparison,
}

/// The comparisons of this node's copies.
#[derive(Default)]
pub(super) struct Comparisons {
    requests: Mutex<BTreeMap<BucketId, Request>>,
    /// When the home of a bucket was last asked whether it can send metadata.
    probed: Mutex<BTreeMap<BucketId, Instant>>,
}

impl Comparisons {
    /// Change the comparison of a bucket, if one is running.
    fn note(&self, bucket: &BucketId, change: impl FnOnce(&mut Comparison)) {
        let mut requests = self.requests.lock();
        if let Some(request) = requests.get_mut(bucket).filter(|it| it.has_begun && !it.comparison.is_done) {
            change(&mut request.comparison);
        }
    }

    pub(super) fn note_loss(&self, bucket: &BucketId, loss: String) {
        self.note(bucket, |Comparison { losses, .. }| {
            if losses.len() < MOST_LOSSES && !losses.contains(&loss) {
                losses.push(loss);
            }
        });
    }

    /// Count paths that are up to date now.
    pub(super) fn count(&self, bucket: &BucketId, paths: usize) {
        self.note(bucket, |comparison| comparison.paths += paths as u64);
    }

    /// The copy of a bucket has no marked path.
    pub(super) fn complete(&self, bucket: &BucketId) {
        self.note(bucket, |comparison| comparison.is_done = true);
    }
}

impl Copier {
    /// Have the future home of a bucket of this node compare all metadata with this one's.
    ///
    /// # Errors
    /// [`Kind::Refused`] names what it cannot keep; [`Kind::Busy`] if it makes no progress.
    pub(crate) fn expect_metadata_kept(&self, bucket: &Bucket, new: &NodeRecord) -> Result<()> {
        let (name, node) = (&bucket.record.name, &new.name);
        let source = Source { links: self.agreement.links(), node: new.number, bucket: &bucket.id };
        let number = jiff::Timestamp::now().as_microsecond().unsigned_abs();
        let (mut paths, mut moved) = (0, Instant::now());
        let losses = loop {
            let comparison = self.agreement.runtime()?.block_on(source.compare(number))?;
            if comparison.is_done {
                break comparison.losses;
            }
            if comparison.paths != paths {
                (paths, moved) = (comparison.paths, Instant::now());
            }
            if moved.elapsed() > TIMEOUT || self.runner.is_stopping() {
                let text = format!("{node} does not have the attributes of all files of {name} yet");
                return Err(Error::new(Kind::Busy, text).hint("try again later"));
            }
            std::thread::sleep(POLL_INTERVAL);
        };
        let error = Error::new(Kind::Refused, format!("{node} has all files, but would lose {}", listed(&losses)));
        let hint = format!("to hand it over without that: wizefs hand {name} {node} --force");
        if losses.is_empty() { Ok(()) } else { Err(error.hint(hint)) }
    }

    /// Begin the comparison with this number for the home of a bucket, or say how far it is.
    pub fn compare(&self, bucket: &BucketId, number: u64) -> Comparison {
        let mut requests = self.metadata.requests.lock();
        if let Some(request) = requests.get(bucket).filter(|request| request.number == number) {
            return request.comparison.clone();
        }
        requests.insert(*bucket, Request { number, has_begun: false, comparison: Comparison::default() });
        self.local_copies.wake_copying();
        Comparison::default()
    }

    /// Mark all of a copy if its home has asked for that, or can now send metadata that the copy lacks.
    pub(super) fn begin_comparison(&self, bucket: &Bucket) -> Result<()> {
        let (ledger, id, state) = (&self.ledger, &bucket.id, &self.metadata);
        let requested = state.requests.lock().get(id).filter(|request| !request.has_begun).map(|it| it.number);
        let has_all = HasMetadata::of(ledger, id)? == HasMetadata::All;
        if requested.is_none() && (has_all || !self.can_ask_home(bucket)) {
            return Ok(());
        }
        Marks::of(ledger, id).add(&TreePath::root(), ToDo::Deep)?;
        HasMetadata::All.set(ledger, id)?;
        if let Some(request) = state.requests.lock().get_mut(id).filter(|request| Some(request.number) == requested) {
            request.has_begun = true;
        }
        Ok(())
    }

    fn can_ask_home(&self, bucket: &Bucket) -> bool {
        let probed = &self.metadata.probed;
        let home = self.members.others().into_iter().find(|node| node.wallet == bucket.record.owner);
        let Some(home) = home.filter(|home| self.agreement.links().heard(home.number).0) else { return false };
        if probed.lock().get(&bucket.id).is_some_and(|last| last.elapsed() < PROBE_INTERVAL) {
            return false;
        }
        probed.lock().insert(bucket.id, Instant::now());
        self.answers_for_metadata(bucket, home.number)
    }

    /// Whether a node is there, has the bucket, and is new enough to send metadata.
    pub(super) fn answers_for_metadata(&self, bucket: &Bucket, node: u64) -> bool {
        let source = Source { links: self.agreement.links(), node, bucket: &bucket.id };
        self.agreement.runtime().is_ok_and(|runtime| runtime.block_on(source.metadata(&[])).is_ok())
    }
}
