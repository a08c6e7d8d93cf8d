//! `forget --content --since`: narrows a choice to what an attack has written.
//!
//! The output of ransomware may be all that is left of a file, and a key may turn up. So it stays while its original is not kept.

use super::choice::Choice;
use super::job::Job;
use crate::error::{Error, Kind, Result};
use crate::node::errors;
use crate::node::exclusions::Exclusions;
use crate::who::Records;
use std::collections::{HashMap, HashSet};
use wizefs_ledger::{Past, Replaced};

/// The replaced contents that existed at the beginning, and what has followed them. Each is named by the index of its put.
#[derive(Default)]
struct Lineage {
    /// Those that are not kept.
    lost: HashSet<u64>,
    /// What each later change has replaced.
    replaced_by: HashMap<u64, u64>,
    /// Whether a lost one was not overwritten, but removed or displaced. Any new file may be its successor.
    has_lost_without_successor: bool,
}

impl Lineage {
    /// Whether a put from the position `since` on may have the only trace of a lost content.
    fn may_follow_lost(&self, mut put: u64, since: u64) -> bool {
        while put >= since {
            match self.replaced_by.get(&put) {
                Some(earlier) if *earlier < put => put = *earlier,
                _ => return self.has_lost_without_successor,
            }
        }
        self.lost.contains(&put)
    }
}

impl Job<'_> {
    /// Keep in a choice only the contents that were first written from the position `since` on, by these accounts or by any.
    ///
    /// # Errors
    /// [`Kind::NotFound`] if others have written all of them.
    pub(super) fn narrow(&self, past: &Past, choice: &mut Choice, since: u64, by: Option<&str>) -> Result<()> {
        let names = by.map(|accounts| self.node.attribution.recorded_names(accounts));
        let mut records = Records::default();
        let mut has_others = false;
        let mut new_put = |row: &Replaced| -> Result<Option<u64>> {
            self.advance(0, 0)?;
            let Some(put) = self.node.logged(&row.put)? else { return Ok(None) };
            let puts = past.puts_with_hash(self.ledger, &crate::api::hex(&row.blake3)).map_err(errors::ledger)?;
            let Some(index) = put.index.filter(|own| puts.iter().chain([own]).all(|index| *index >= since)) else {
                return Ok(None);
            };
            let Some(names) = &names else { return Ok(Some(index)) };

            let record = records.of(&self.node.attribution, &put).map_err(errors::ledger)?;
            let authors: Vec<String> = record.iter().flat_map(|it| &it.by).filter_map(|it| it.account()).collect();
            // A put may also have the work of others.
            let is_theirs = !authors.is_empty() && authors.iter().all(|author| names.contains(author));
            has_others |= !is_theirs;
            Ok(is_theirs.then_some(index))
        };

        let lineage = self.lineage(past, since)?;
        for row in std::mem::take(&mut choice.chosen) {
            match new_put(&row)? {
                Some(put) if lineage.may_follow_lost(put, since) => choice.without_predecessor.push(row),
                Some(_) => choice.chosen.push(row),
                None => {}
            }
        }
        for (row, home) in std::mem::take(&mut choice.of_others) {
            choice.of_others.extend(new_put(&row)?.map(|_| (row, home)));
        }
        for row in std::mem::take(&mut choice.of_namesakes) {
            choice.of_namesakes.extend(new_put(&row)?.map(|_| row));
        }

        if let Some(accounts) =
            by.filter(|_| has_others && choice.chosen.is_empty() && choice.without_predecessor.is_empty())
        {
            let error = Error::new(Kind::NotFound, format!("{accounts} has written no replaced content since then"));
            return Err(error.hint(format!("wizefs log {} shows the accounts", self.name)));
        }
        Ok(())
    }

    fn lineage(&self, past: &Past, since: u64) -> Result<Lineage> {
        let exclusions = Exclusions::of(self.node, &self.bucket.id)?;
        let mut lineage = Lineage::default();
        self.each_replaced(past, since..past.end(), &mut |row| {
            let Some(put) = self.index_of(&row.put)? else { return Ok(()) };
            lineage.replaced_by.insert(row.index, put);
            let is_wanted = put < since && row.size > 0 && !self.is_forgotten(&row)?;
            if !is_wanted
                || self.can_return(past, (row.size, row.blake3))?
                || exclusions.covered_replaced(self.node, &row)?
            {
                return Ok(());
            }

            let successor =
                self.ledger.transaction_at(row.index).map_err(errors::ledger)?.and_then(|it| it.transaction);
            let size = successor.as_ref().and_then(super::tally::content_put).map_or(0, |((size, _), _)| size);
            lineage.has_lost_without_successor |= size == 0;
            lineage.lost.insert(put);
            Ok(())
        })?;
        Ok(lineage)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_may_follow_a_lost_content_is_spared() {
        // The puts 1 and 2 are from before. 1 is lost and overwritten twice, 2 is kept, and 13 is a new file.
        let replaced_by = HashMap::from([(10, 1), (11, 10), (12, 2)]);
        let mut lineage = Lineage { lost: HashSet::from([1]), replaced_by, has_lost_without_successor: false };
        let spared = |lineage: &Lineage| Vec::from_iter((10..14).filter(|put| lineage.may_follow_lost(*put, 10)));
        assert_eq!(spared(&lineage), [10, 11]);

        lineage.has_lost_without_successor = true;
        assert_eq!(spared(&lineage), [10, 11, 13]);
    }
}
