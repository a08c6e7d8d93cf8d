//! `forget --content --since`: narrows a choice to what an attack has written.
//!
//! The output of ransomware may be all that is left of a file, and a key may turn up. So it stays while its original is not kept.
//! With `--by`, only what a restore has undone counts as output. The rest may be real work from just before the attack.

use super::choice::Choice;
use super::job::Job;
use crate::chain::attribution::Records;
use crate::exclusions::Exclusions;
use std::collections::{HashMap, HashSet};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, Actor, WhyKept};
use wizefs_ledger::{Logged, Past, Replaced};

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

/// The accounts of `--by`.
struct Suspects<'a> {
    job: &'a Job<'a>,
    names: Vec<String>,
    records: Records,
}

impl Suspects<'_> {
    fn actors_of(&mut self, change: &Logged) -> Result<&[Actor]> {
        let record = self.records.of(&self.job.versions.ledger, change)?;
        Ok(record.map_or(&[][..], |record| &record.by))
    }

    /// Whether only they have made a put. It may also have the work of others.
    fn have_made(&mut self, put: &Logged) -> Result<bool> {
        let accounts: Vec<String> = self.actors_of(put)?.iter().filter_map(Actor::account).collect();
        Ok(!accounts.is_empty() && accounts.iter().all(|account| self.names.contains(account)))
    }

    fn is_undone_by_restore(&mut self, row: &Replaced) -> Result<bool> {
        let Some(change) = self.job.ledger.transaction_at(row.index)? else { return Ok(false) };
        Ok(self.actors_of(&change)?.iter().any(|actor| actor.restore.is_some()))
    }
}

/// What `--since` does with a replaced content.
enum Verdict {
    /// It existed before.
    Earlier,
    OfOthers,
    Spared(WhyKept),
    Erased,
}

impl Job<'_> {
    /// Keep in a choice only the contents that were first written from the position `since` on, by these accounts or by any.
    ///
    /// # Errors
    /// [`Kind::NotFound`] if others have written all of them.
    pub fn narrow(&self, past: &Past, choice: &mut Choice, since: u64, by: Option<&str>) -> Result<()> {
        let names = by.map(|accounts| self.versions.chain.attribution.recorded_names(accounts));
        let mut suspects = names.map(|names| Suspects { job: self, names, records: Records::default() });
        let lineage = self.lineage(past, since)?;
        let mut judge = |row: &Replaced| -> Result<Verdict> {
            let Some((index, put)) = self.new_put(past, row, since)? else { return Ok(Verdict::Earlier) };
            if let Some(suspects) = &mut suspects {
                if !suspects.have_made(&put)? {
                    return Ok(Verdict::OfOthers);
                }
                if !suspects.is_undone_by_restore(row)? {
                    return Ok(Verdict::Spared(WhyKept::NotUndone));
                }
            }
            Ok(if lineage.may_follow_lost(index, since) {
                Verdict::Spared(WhyKept::NoPredecessor)
            } else {
                Verdict::Erased
            })
        };

        let mut has_others = false;
        for row in std::mem::take(&mut choice.chosen) {
            match judge(&row)? {
                Verdict::Earlier => {}
                Verdict::OfOthers => has_others = true,
                Verdict::Spared(why) => choice.spared.push((row, why)),
                Verdict::Erased => choice.chosen.push(row),
            }
        }
        let mut is_meant =
            |row: &Replaced| judge(row).map(|verdict| matches!(verdict, Verdict::Spared(_) | Verdict::Erased));
        for (row, home) in std::mem::take(&mut choice.of_others) {
            choice.of_others.extend(is_meant(&row)?.then_some((row, home)));
        }
        for row in std::mem::take(&mut choice.of_namesakes) {
            choice.of_namesakes.extend(is_meant(&row)?.then_some(row));
        }

        if let Some(accounts) = by.filter(|_| has_others && choice.chosen.is_empty() && choice.spared.is_empty()) {
            let error = Error::new(Kind::NotFound, format!("{accounts} has written no replaced content since then"));
            return Err(error.hint(format!("wizefs log {} shows the accounts", self.name)));
        }
        Ok(())
    }

    /// The put of a version and its index, if no put before the position `since` had that content.
    fn new_put(&self, past: &Past, row: &Replaced, since: u64) -> Result<Option<(u64, Logged)>> {
        self.advance(0, 0)?;
        let Some(put) = self.versions.chain.logged(&row.put)? else { return Ok(None) };
        let puts = past.puts_with_hash(self.ledger, &api::hex(&row.blake3))?;
        let index = put.index.filter(|own| puts.iter().chain([own]).all(|index| *index >= since));
        Ok(index.map(|index| (index, put)))
    }

    fn lineage(&self, past: &Past, since: u64) -> Result<Lineage> {
        let exclusions = Exclusions::of(&self.versions.buckets, &self.bucket.id)?;
        let mut lineage = Lineage::default();
        self.each_replaced(past, since..past.end(), &mut |row| {
            let Some(put) = self.index_of(&row.put)? else { return Ok(()) };
            lineage.replaced_by.insert(row.index, put);
            let is_wanted = put < since && row.size > 0 && !self.is_forgotten(&row)?;
            if !is_wanted
                || self.can_return(past, (row.size, row.blake3))?
                || exclusions.covered_replaced(&self.versions.chain, &row)?
            {
                return Ok(());
            }

            let successor = self.ledger.transaction_at(row.index)?.and_then(|it| it.transaction);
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
