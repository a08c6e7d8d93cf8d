//! Why this machine lacks files of a bucket, and will not have them by waiting.

use super::LocalCopies;
use wizefs_api::error::{Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_datadir::root::rows::bucket_key;
use wizefs_fs::BucketPath;
use wizefs_ledger::{Bucket, BucketId};
use wizefs_storage::buckets::identity::Backing;
use wizefs_storage::catalog::role::UNCHECKED;
use wizefs_storage::ledger_paths::tree_path;

const SET_BACK: &str = "its root folder was set back to an earlier state";

impl LocalCopies {
    /// Say why a bucket of this node does not count as complete, if that is so.
    pub(crate) fn flaw_of_home(&self, bucket: &Bucket) -> Result<Option<String>> {
        if self.agreement.links().is_set_back() {
            return Ok(Some(SET_BACK.to_owned()));
        }
        let name = BucketName::new(bucket.record.name.as_str())?;
        let conf = self.catalog.conf(&name);
        if conf.is_ok_and(|conf| !self.buckets.is_served(&name) && Backing::of(&self.buckets, &conf).require().is_err())
        {
            return Ok(Some("its folder is missing".to_owned()));
        }
        if self.catalog.is_unchecked(&bucket.id)? {
            return Ok(Some(format!("it could not fetch all files: run wizefs verify {name} there")));
        }
        let found = self.buckets.last_check(&name).0.checked.as_ref().map_or(0, |last| last.damaged + last.missing);
        let text = format!("its last check found damaged or missing files: run wizefs verify {name} there");
        Ok((found > 0).then_some(text))
    }

    /// Note that a bucket of this node may lack files that the chain has.
    pub(crate) fn note_unchecked(&self, id: &BucketId) -> Result<()> {
        Ok(self.ledger.write_local(&[(bucket_key(id, UNCHECKED, &[]), Some(Vec::new()))])?)
    }

    /// Note that a whole bucket was compared with the chain, so that its findings name all that it lacks.
    pub fn note_checked(&self, id: &BucketId) -> Result<()> {
        if !self.catalog.is_unchecked(id)? {
            return Ok(());
        }
        Ok(self.ledger.write_local(&[(bucket_key(id, UNCHECKED, &[]), None)])?)
    }

    /// Say why a copy does not get a path that it awaits. `None` if that only takes time.
    pub fn obstacle(&self, id: &BucketId, path: &BucketPath) -> Result<Option<String>> {
        if self.readers.is_frozen(&self.ledger.nodes().unwrap_or_default(), id)? {
            let text = "it stays as it was, because its home has deleted it, or has not named this machine as a reader";
            return Ok(Some(text.to_owned()));
        }
        if self.agreement.links().is_set_back() {
            return Ok(Some(SET_BACK.to_owned()));
        }
        if let Some(failure) = self.failures.lock().get(id) {
            return Ok(Some(failure.clone()));
        }
        let (path, all) = (tree_path(path)?, self.problems.lock());
        let Some(problems) = all.get(id) else { return Ok(None) };
        let mut upwards = std::iter::successors(Some(path), |path| path.split().map(|(folder, _)| folder));
        let problem = upwards.find_map(|path| problems.get(&path));
        Ok(problem
            .filter(|error| !matches!(error.kind, Kind::Busy | Kind::Stopping))
            .map(|error| error.message.clone()))
    }
}
