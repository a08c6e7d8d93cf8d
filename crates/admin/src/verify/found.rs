//! What a check does about a difference: it keeps outside edits as foreign versions, and marks damage.

use super::recorded::expectation;
use super::{Check, Verdict, Verifier};
use wizefs_api::error::{Error, Result};
use wizefs_api::name::bucket_path;
use wizefs_api::{Difference, Finding};
use wizefs_fs::{AnyBucket, BucketPath, FsError, Purpose};
use wizefs_ledger::Entry;
use wizefs_storage::buckets::open_bucket::OpenBucket;
use wizefs_storage::chain::marks::{Marks, is_foreign};
use wizefs_storage::ledger_paths::tree_path;

impl Check<'_> {
    pub(super) fn marks(&self) -> Marks<'_> {
        Marks::of(&self.verifier.ledger, &self.bucket.id)
    }

    /// Let the bucket keep or mark what differs at a path. Returns whether that has ended the difference.
    pub(super) fn keep_found(&self, path: &BucketPath, entry: Option<&Entry>, verdict: &Verdict) -> Result<bool> {
        if self.verifier.catalog.is_copy(&self.bucket.id)? {
            return Ok(false);
        }

        let at = tree_path(path)?;
        let check = if self.keeps { Purpose::Check } else { Purpose::Compare };
        let done = match (verdict, entry) {
            (Verdict::Damaged { fields, .. }, _) if fields.contains(&"content") => self.fs.examine(path, check),
            (Verdict::Damaged { fields, .. }, _) if fields.contains(&"target") => self.fs.examine(path, check),
            (Verdict::Damaged { fields, .. }, _) if fields.contains(&"kind") && self.bucket.adopted => {
                self.fs.examine(path, check)
            }
            (Verdict::Foreign, Some(_)) => self.fs.examine(path, Purpose::Use),
            (Verdict::Foreign, None) => self.fs.examine(path, check),
            // It has come and gone outside wizefs. Its version stays.
            (Verdict::Missing, Some(entry)) if self.keeps && self.marks().is_addition(entry, &at)? => {
                self.fs.record_missing(path)
            }
            _ => return Ok(false),
        };

        match done.and_then(|()| self.fs.drain()) {
            Err(error @ FsError::Interrupted) => return Err(Error::from(error)),
            // The difference is reported in any case.
            Err(error) => tracing::debug!(%path, %error, "a difference is not kept"),
            Ok(()) => {}
        }
        let now = self.entry(path)?;
        Ok(entry.is_some() && now.as_ref() != entry && !now.as_ref().is_some_and(is_foreign))
    }

    /// The entry of the edit that has just replaced the entry `before`. It is reported as foreign.
    pub(super) fn new_edit(&self, path: &BucketPath, before: Option<&Entry>) -> Result<Option<Entry>> {
        if before.is_none() {
            return Ok(None);
        }
        let now = self.entry(path)?.filter(|now| is_foreign(now) && Some(now) != before);
        Ok(now.filter(|_| is_recorded_edit(self.fs, path)))
    }

    /// A foreign file with the mark of damage differs from its last good entry, which this returns too.
    pub(super) fn with_mark(
        &self,
        path: &BucketPath,
        verdict: Verdict,
        entry: Option<Entry>,
    ) -> Result<(Verdict, Option<Entry>)> {
        let (Verdict::Foreign, Some(present)) = (&verdict, &entry) else { return Ok((verdict, entry)) };
        if !self.fs.is_damaged(path) {
            return Ok((verdict, entry));
        }

        let good =
            if is_foreign(present) { self.marks().last_good(present, &tree_path(path)?)? } else { entry.clone() };
        let expected = good.as_ref().and_then(Entry::leaf).and_then(expectation);
        let verdict = Verdict::Damaged {
            fields: vec!["content"],
            expected: expected.unwrap_or_else(|| "what programs have written".to_owned()),
            found: "bytes that no program has written through wizefs".to_owned(),
            ranges: Vec::new(),
        };
        Ok((verdict, good))
    }
}

/// Whether a file with a foreign entry is as that says, and has no damage.
fn is_recorded_edit(fs: &AnyBucket, stored: &BucketPath) -> bool {
    !fs.is_damaged(stored) && matches!(fs.has_unrecorded(stored), Ok(false))
}

/// A file that differed from the ledger is foreign once its edit is recorded.
pub(super) fn update_finding(
    verifier: &Verifier,
    bucket: &OpenBucket,
    fs: &AnyBucket,
    finding: &mut Finding,
) -> Result<()> {
    if finding.difference != Difference::Damaged || !finding.fields.iter().any(|field| field == "content") {
        return Ok(());
    }

    let stored = bucket.stored_path(&bucket_path(&finding.path.bytes())?)?;
    let entry = verifier.ledger.entry(&bucket.id, &tree_path(&stored)?)?;
    let logged =
        entry.filter(is_foreign).map(|entry| verifier.chain.logged(&entry.content_txid())).transpose()?.flatten();
    if is_recorded_edit(fs, &stored)
        && logged.is_some_and(|logged| logged.block.is_none() || logged.block > finding.block)
    {
        finding.difference = Difference::Foreign;
        finding.fields.clear();
        finding.ranges.clear();
    }
    Ok(())
}
