//! Why this machine lacks files of a bucket, and will not have them by waiting.

use super::Copies;
use crate::error::{Kind, Result};
use crate::name::BucketName;
use crate::node::buckets::identity::Backing;
use crate::node::files::ledger_paths::tree_path;
use crate::notary::bucket_key;
use wizefs_fs::BucketPath;
use wizefs_ledger::{Bucket, BucketId};

/// Row of a home that has given up fetching its files, until a check has compared all of them.
const UNCHECKED: u8 = b'l';
const SET_BACK: &str = "its root folder was set back to an earlier state";

impl Copies<'_> {
    /// Say why a bucket of this node does not count as complete, if that is so.
    pub(super) fn flaw_of_home(&self, bucket: &Bucket) -> Result<Option<String>> {
        if self.links().is_set_back() {
            return Ok(Some(SET_BACK.to_owned()));
        }
        let name = BucketName::new(bucket.record.name.as_str())?;
        let conf = self.node.conf(&name);
        if conf.is_ok_and(|conf| !self.node.is_served(&name) && Backing::of(self.node, &conf).require().is_err()) {
            return Ok(Some("its folder is missing".to_owned()));
        }
        if self.is_unchecked(&bucket.id)? {
            return Ok(Some(format!("it could not fetch all files: run wizefs verify {name} there")));
        }
        let found = self.node.last_check(&name).0.checked.as_ref().map_or(0, |last| last.damaged + last.missing);
        let text = format!("its last check found damaged or missing files: run wizefs verify {name} there");
        Ok((found > 0).then_some(text))
    }

    pub(in crate::node) fn is_unchecked(&self, id: &BucketId) -> Result<bool> {
        Ok(self.node.ledger.local(&bucket_key(id, UNCHECKED, &[]))?.is_some())
    }

    /// Note that a bucket of this node may lack files that the chain has.
    pub(super) fn note_unchecked(&self, id: &BucketId) -> Result<()> {
        Ok(self.node.ledger.write_local(&[(bucket_key(id, UNCHECKED, &[]), Some(Vec::new()))])?)
    }

    /// Note that a whole bucket was compared with the chain, so that its findings name all that it lacks.
    pub(crate) fn note_checked(&self, id: &BucketId) -> Result<()> {
        if !self.is_unchecked(id)? {
            return Ok(());
        }
        Ok(self.node.ledger.write_local(&[(bucket_key(id, UNCHECKED, &[]), None)])?)
    }

    /// Say why a copy does not get a path that it awaits. `None` if that only takes time.
    pub(crate) fn obstacle(&self, id: &BucketId, path: &BucketPath) -> Result<Option<String>> {
        if self.is_frozen(&self.node.ledger.nodes().unwrap_or_default(), id)? {
            let text = "it stays as it was, because its home has deleted it, or has not named this machine as a reader";
            return Ok(Some(text.to_owned()));
        }
        if self.links().is_set_back() {
            return Ok(Some(SET_BACK.to_owned()));
        }
        if let Some(failure) = self.state.failures.lock().get(id) {
            return Ok(Some(failure.clone()));
        }
        let (path, all) = (tree_path(path)?, self.state.problems.lock());
        let Some(problems) = all.get(id) else { return Ok(None) };
        let mut upwards = std::iter::successors(Some(path), |path| path.split().map(|(folder, _)| folder));
        let problem = upwards.find_map(|path| problems.get(&path));
        Ok(problem
            .filter(|error| !matches!(error.kind, Kind::Busy | Kind::Stopping))
            .map(|error| error.message.clone()))
    }
}
