//! The sweep for room. `budget` chooses what stays; this gives it the contents of a bucket, and carries that out.

use super::job::Job;
use super::manifests::Marker;
use super::repair_copies::{GivenUp, RepairCopies};
use super::thinning::OldVersions;
use crate::repositories::budget::{self, Budget, Copies, Shelf, Usage};
use crate::repositories::limits::{Dropping, Stuck};
use crate::repositories::repository::Effort;
use crate::repositories::retention::Dropped;
use wizefs_api::error::{Error, Result};
use wizefs_fs::packs::{Purpose, Sweep};

struct Contents<'a> {
    sweep: &'a Sweep<'a>,
    manifests: Marker<'a>,
    versions: OldVersions<'a>,
    copies: RepairCopies<'a>,
}

impl Shelf for Contents<'_> {
    fn chosen_bytes(&self) -> u64 {
        self.sweep.chosen_bytes()
    }

    fn weigh(&self, versions: &[usize]) -> Result<u64> {
        self.versions.weigh(versions)
    }

    fn keep(&mut self, version: usize, limit: u64) -> Result<()> {
        self.versions.mark(&[version], limit).map(drop)
    }

    fn keep_months(&mut self, limit: u64) -> Result<()> {
        self.versions.mark_months(&mut self.manifests, limit)
    }

    fn keep_expired(&mut self, limit: u64) -> Result<()> {
        self.versions.mark_expired(&mut self.manifests, limit)
    }

    fn keep_copies(&mut self, copies: Copies, limit: u64) -> Result<()> {
        self.copies.mark(copies, limit)
    }
}

impl Job<'_> {
    /// Drop what is worth least if the bucket keeps too much.
    pub(super) fn make_room(&self, effort: Effort) -> Result<()> {
        if self.repository.is_sweep_due(effort, || self.last_snapshot())? { self.sweep_for_room() } else { Ok(()) }
    }

    /// The position of the tree that must stay. A full disk gets no newer snapshot, so there the last one must not keep it full.
    fn last_snapshot(&self) -> Result<u64> {
        if self.repository.disk().is_full { Ok(u64::MAX) } else { self.needed_from() }
    }

    pub(super) fn sweep_for_room(&self) -> Result<()> {
        let pending = self.pending_versions()?;
        let (sweep, past) = self.begin_sweep_without(Purpose::Room, &pending.iter().map(|it| it.row.put).collect())?;
        let (budget, dropping) = (self.repository.budget(), self.repository.dropping()?);
        let needed_from = self.last_snapshot()?;
        let staying = if dropping == Dropping::Anything { needed_from..=needed_from } else { 0..=u64::MAX };
        let recent_from = self.recent_from(&past)?.min(needed_from);

        self.mark_undone(&past, &mut |size, blake3| sweep.mark(size, blake3).map_err(Error::from))?;
        let mut manifests = Marker::begin(self, &sweep)?;
        manifests.mark_from(recent_from.min(*staying.start()))?;
        let copies = RepairCopies::find(self, &sweep, &past)?;
        let mut versions = OldVersions::find(self, &sweep, &past, (recent_from, copies.present()))?;
        versions.add_pending(pending)?;

        let ranks = versions.ranks();
        let mut contents = Contents { sweep: &sweep, manifests, versions, copies };
        let usage = budget::choose(&mut contents, &ranks, &budget)?;
        let Contents { versions, mut copies, .. } = contents;
        let chosen = sweep.chosen_bytes();

        // These come last, so that nothing is dropped for them.
        versions.mark_within(staying)?;
        if dropping == Dropping::Nothing {
            copies.mark(Copies::All, u64::MAX)?;
        }
        let GivenUp { count: second_copies, has_pending_loss } = copies.give_up_rest()?;

        // Another machine may have begun a hold meanwhile.
        if dropping != Dropping::Nothing && self.repository.dropping()? == Dropping::Nothing {
            return Ok(());
        }
        // A store has the present files too.
        let second_copies = if self.repository.has_store() { 0 } else { second_copies };
        // The report comes first, so that no crash can hide a drop.
        self.note_drop(Dropped { second_copies, ..versions.give_up_rest()? })?;

        let usage = Usage { versions: usage.versions + (sweep.chosen_bytes() - chosen), ..usage };
        let stuck = (!has_pending_loss).then_some(Stuck { bytes: 0, free: 0, dropping, needed_from });
        self.finish_sweep(sweep, &budget, usage, stuck)
    }

    fn note_drop(&self, dropped: Dropped) -> Result<()> {
        if dropped.versions + dropped.second_copies == 0 {
            return Ok(());
        }
        tracing::info!(bucket = %self.name, dropped.versions, dropped.second_copies, "dropping contents for room");
        self.repository.change_retention(|retention| retention.add_drop(dropped))
    }

    fn finish_sweep(&self, sweep: Sweep<'_>, budget: &Budget, usage: Usage, stuck: Option<Stuck>) -> Result<()> {
        let repository = self.repository;
        let chosen = sweep.chosen_bytes();
        let unjudged = sweep.marked_bytes().saturating_sub(chosen);
        // Packs are rewritten until their unused bytes are at most half of what the sweep has freed of the limit.
        let target = budget.target(usage.exempt());
        let most = target.midpoint(budget.limit(usage.exempt())).min(sweep.marked_bytes() + chosen / 32);
        sweep.finish(most, &mut |_| std::ops::ControlFlow::Continue(()))?;
        repository.change_retention(|retention| retention.usage = usage)?;

        let after = repository.budget();
        tracing::info!(bucket = %self.name, before = budget.bytes, after = after.bytes, "made room for versions");
        let is_stuck = chosen > target || after.is_exceeded(usage);
        let (bytes, free) = (after.bytes.saturating_sub(unjudged), after.disk.free);
        *repository.stuck.lock() = stuck.filter(|_| is_stuck).map(|stuck| Stuck { bytes, free, ..stuck });
        self.note_sweep(repository.tally().dropped)
    }
}
