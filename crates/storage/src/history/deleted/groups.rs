//! Deletions as events: what one program of one account has deleted without a pause.

use super::{Deleted, Fate};
use crate::chain::attribution::Records;
use crate::history::{History, PastTree};
use std::collections::HashMap;
use std::hash::Hash;
use wizefs_api::error::Result;
use wizefs_api::{self as api, Actor};
use wizefs_ledger::TxId;

/// A longer pause between two deletions ends a group.
const PAUSE_US: u64 = 2_000_000;
/// The description of a group names at most this many files.
const MOST_NAMED: usize = 5;

/// One event of deleting.
pub(crate) struct Group {
    by: Vec<Actor>,
    /// The newest first. Each has the transaction by which a command can name the group.
    pub(crate) files: Vec<(TxId, Deleted)>,
    /// Of the last deletion.
    time_us: Option<u64>,
}

/// For each deletion, with its author and its time, the number of its group. Both are counted from the newest.
fn numbers<K: Eq + Hash>(deletions: impl IntoIterator<Item = (K, u64)>) -> Vec<usize> {
    let mut last_of_author: HashMap<K, (usize, u64)> = HashMap::new();
    let mut count = 0;
    let number_of = |(author, time_us): (K, u64)| {
        let number = match last_of_author.get(&author) {
            Some((number, next_us)) if next_us.abs_diff(time_us) <= PAUSE_US => *number,
            _ => count,
        };
        count = count.max(number + 1);
        last_of_author.insert(author, (number, time_us));
        number
    };
    deletions.into_iter().map(number_of).collect()
}

impl Group {
    /// The groups of these files, the newest first. The missing ones are one group.
    pub(crate) fn all_of(history: &History, tree: &PastTree, mut files: Vec<Deleted>) -> Result<Vec<Group>> {
        files.sort_by_key(|file| std::cmp::Reverse((file.index, file.fate != Fate::Missing)));

        let mut records = Records::default();
        let mut singles: Vec<Group> = Vec::new();
        for file in files {
            let logged = match file.fate {
                Fate::Missing => None,
                Fate::Removed | Fate::InTrash => tree.transaction_at(&history.ledger, file.index)?,
            };
            let Some(logged) = logged else {
                singles.push(Group { by: Vec::new(), files: vec![(file.found.entry.txid, file)], time_us: None });
                continue;
            };
            let record = records.of(&history.ledger, &logged)?;
            let by = record.map(|record| record.by.clone()).unwrap_or_default();
            singles.push(Group { by, files: vec![(logged.txid, file)], time_us: Some(logged.time_us) });
        }

        let author = |single: &Group| single.time_us.map(|_| Actor::list(&single.by));
        let numbers = numbers(singles.iter().map(|single| (author(single), single.time_us.unwrap_or(0))));
        let mut groups: Vec<Group> = Vec::new();
        for (number, single) in numbers.into_iter().zip(singles) {
            match groups.get_mut(number) {
                Some(group) => group.files.extend(single.files),
                None => groups.push(single),
            }
        }
        Ok(groups)
    }

    /// The first deletion, so that it stays the same while the group grows.
    pub(crate) fn id(&self) -> String {
        self.files.last().map(|(txid, _)| txid.to_string()).unwrap_or_default()
    }

    /// Whether one of its transactions begins with these digits.
    pub(crate) fn has_id(&self, digits: &str) -> bool {
        self.files.iter().any(|(txid, _)| txid.to_string().starts_with(digits))
    }

    pub(crate) fn summary(&self, tree: &PastTree) -> api::Deletion {
        let first = self.files.iter().rev().take(MOST_NAMED);
        api::Deletion {
            id: self.id(),
            time: self.time_us.map(api::time_of),
            by: self.by.clone(),
            files: self.files.len() as u64,
            names: first.map(|(_, file)| tree.opened_path(&file.path).to_string()).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_ends_with_a_pause_of_its_own_program_and_not_with_another_one() {
        let seconds = [("rm", 60), ("git", 59), ("rm", 58), ("rm", 57), ("git", 50), ("rm", 54), ("git", 49)];
        assert_eq!(numbers(seconds.map(|(program, second)| (program, second * 1_000_000))), [0, 1, 0, 0, 2, 3, 2]);
    }
}
