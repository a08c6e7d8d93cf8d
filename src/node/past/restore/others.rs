//! `restore --by`: undoes the changes of one account, and leaves the later work of the others.

use super::Job;
use super::compare::Difference;
use crate::api::Actor;
use crate::error::Result;
use crate::node::errors;
use crate::who::Records;
use std::collections::BTreeSet;
use wizefs_fs::BucketPath;
use wizefs_ledger::Entry;

impl Job<'_> {
    /// Remove the paths that other accounts have saved from `differences`, and return them.
    pub(super) fn leave_work_of_others(&self, differences: &mut Vec<Difference>) -> Result<Vec<BucketPath>> {
        let Some(account) = &self.query.by else { return Ok(Vec::new()) };
        let mut records = Records::default();
        let mut left = BTreeSet::new();
        let mut folders = BTreeSet::new();

        for difference in differences.iter().filter(|difference| difference.present.is_some()) {
            let Some(recorded) = &difference.recorded else { continue };
            if self.is_by_others(recorded, account, &mut records)? {
                left.insert(difference.path.clone());
                let parent = |path: &BucketPath| path.split_last().map(|(folder, _)| folder);
                folders.extend(std::iter::successors(parent(&difference.path), parent));
            }
        }

        differences.retain(|difference| {
            let was_folder = difference.wanted.as_ref().is_some_and(|wanted| wanted.entry.is_directory());
            !left.contains(&difference.path) && (was_folder || !folders.contains(&difference.path))
        });
        Ok(left.into_iter().collect())
    }

    /// Whether an entry is newer than the moment, and `account` is known to have no part in it.
    pub(super) fn is_by_others(&self, entry: &Entry, account: &str, records: &mut Records) -> Result<bool> {
        let Some(logged) = self.node.logged(&entry.txid)? else { return Ok(false) };
        if logged.index.is_some_and(|index| index < self.then.end) {
            return Ok(false);
        }

        let record = records.of(&self.node.attribution, &logged).map_err(errors::ledger)?;
        let is_other = |actor: &Actor| actor.account().is_some_and(|name| name != account);
        Ok(record.is_some_and(|record| !record.by.is_empty() && record.by.iter().all(is_other)))
    }
}
