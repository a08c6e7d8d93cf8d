//! Finds what other programs have changed during a restore. The steps notice that only for their own paths, and only once.

use super::{Job, content_of};
use crate::history::{Diff, PastFound, PastTree};
use std::ops::ControlFlow;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{bucket_path, is_below};
use wizefs_api::{self as api, DiffChange};
use wizefs_fs::BucketPath;
use wizefs_runner::parallel::in_parallel;

impl Job<'_> {
    /// Add to `result` each path below `top` that was changed since the restore began, and is not as it should be in `after`.
    pub(super) fn recheck(&self, top: &BucketPath, after: &PastTree, result: &mut api::Restored) -> Result<()> {
        let diff = match Diff::of(self.now.clone(), after.clone(), self.history, top) {
            Err(error) if error.kind == Kind::FileMissing => return Ok(()),
            diff => diff?,
        };
        let mut changed = Vec::new();
        diff.run(self.history, &mut |line| {
            if let Some(line) = line {
                let from = api::WirePath { path: line.from, path_b64: line.from_b64 };
                changed.extend(from.path.is_some().then_some((from, false)));
                changed.push((line.path, matches!(line.change, DiffChange::Added | DiffChange::Moved)));
            }
            ControlFlow::Continue(())
        })?;
        let named: Vec<_> = result.skipped.iter().map(|it| bucket_path(&it.path.bytes())).collect::<Result<_>>()?;
        let compare = |(path, is_new): (api::WirePath, bool)| -> Result<Option<(BucketPath, bool, bool)>> {
            let path = bucket_path(&path.bytes())?;
            // The diff also names the place that a document has come from.
            if path != *top && !is_below(&path, top) {
                return Ok(None);
            }
            let Some(wanted) = self.wanted_at(&path)? else { return Ok(None) };
            let differs = content(&wanted) != content(&after.find(&self.history.ledger, &path)?);
            Ok(differs.then_some((path, is_new, wanted.is_some())))
        };
        for compared in in_parallel(changed, compare) {
            let Some((path, is_new, is_wanted)) = compared? else { continue };
            if named.iter().any(|it| *it == path || is_below(&path, it)) {
                continue;
            }
            if !is_wanted && !self.query.delete {
                result.newer += u64::from(is_new);
            } else {
                let error = Error::new(Kind::Busy, "another program has just changed it");
                result.skipped.push(api::Skipped::new(&path, &error));
            }
        }
        Ok(())
    }
}

/// Nothing, a folder, or the content of a file or link.
fn content(found: &Option<PastFound>) -> Option<Option<&wizefs_ledger::Content>> {
    found.as_ref().map(|found| content_of(&found.entry))
}
