//! Finds the exceptions that no verifier can derive from a package: the chosen moment, what came later, and how the folder differs.

use super::Export;
use super::choice::{Choice, change_in, visit};
use super::contents::found;
use super::part::above;
use crate::evidence;
use std::collections::{BTreeSet, HashSet};
use std::ops::ControlFlow;
use wizefs_api::NoteRecord;
use wizefs_api::error::Result;
use wizefs_api::name::bucket_path;
use wizefs_api::warning::{self, Warning};
use wizefs_evidence::package::exceptions::{Code, Exceptions};
use wizefs_evidence::package::table;
use wizefs_fs::BucketPath;
use wizefs_ledger::{Evidence, FileOp, Order, TreePath};
use wizefs_storage::files::foreign::Foreign;
use wizefs_storage::history::databases::journals_of;
use wizefs_storage::snapshots::Snapshots;

/// What has happened to the exported folder after its moment.
#[derive(Default)]
struct Later {
    /// The numbers of the changes.
    changes: HashSet<u64>,
    newest_us: Option<u64>,
    /// The paths that they have replaced, moved or removed.
    paths: HashSet<TreePath>,
    notes: u64,
}

fn is_within(places: &HashSet<TreePath>, path: &TreePath) -> bool {
    above(path).any(|above| places.contains(&above))
}

impl Export {
    pub(super) fn shown(&self, stored: &TreePath) -> String {
        table::shown(self.then.opened_path(stored).as_bytes())
    }

    /// The paths at which the folder differs from the ledger, and whether this machine could compare all of it.
    pub fn differences(&self) -> (BTreeSet<BucketPath>, bool) {
        if !self.then.is_here(&self.exporter.catalog) {
            return (BTreeSet::new(), false);
        }
        let name = &self.then.name;
        let top = self.then.opened_path(&self.top.stored_path);
        let findings = self.exporter.buckets.findings(name).below(&top);
        let known: Vec<BucketPath> =
            findings.iter().filter_map(|finding| bucket_path(&finding.path.bytes()).ok()).collect();

        match Foreign::of(&self.exporter.files, name).and_then(|foreign| foreign.differences(&top, &known)) {
            Ok(paths) => (BTreeSet::from_iter(paths), true),
            // The package states that the comparison has failed.
            Err(_) => (BTreeSet::from_iter(known), false),
        }
    }

    pub(super) fn stated(&self, choice: &Choice) -> Result<Exceptions> {
        let mut stated = Exceptions::default();
        let later = self.later(choice)?;
        if self.is_past() {
            self.state_moment(&later, &mut stated)?;
        } else if self.is_alone {
            // Otherwise they were made while the export ran.
            stated.count(Code::NotFinal, later.changes.len() as u64 + later.notes);
        }
        stated.count(Code::NotFinal, self.pending_notes());
        if self.is_part() {
            stated.count(Code::AroundPart, self.around_part(choice)?);
            let hiding = choice.absences.iter().filter(|absence| absence.hides_history);
            stated.list(Code::HistoryBegins, hiding.map(|absence| table::time(absence.end_us)));
        }

        self.state_bucket(&mut stated)?;
        stated.flag(Code::Erasures, self.is_part() && choice.ends_with_erasure);
        self.state_files(&later, &mut stated)?;

        let (differences, is_compared) = self.differences();
        // After a recovery, the home may be no member any more.
        let bucket = self.exporter.ledger.bucket_named(self.then.name.as_str())?;
        let is_home = bucket.is_some_and(|bucket| bucket.record.owner == *self.exporter.ledger.own().public());
        stated.flag(Code::NotCompared, !is_compared || !is_home);
        if is_compared {
            stated.count(Code::Differs, self.exporter.buckets.findings(&self.then.name).unnamed().iter().sum());
        }
        for path in differences {
            // A package of the past names no later file.
            let is_named = self.is_present || self.then.find(&self.exporter.ledger, &path)?.is_some();
            stated.add(Code::Differs, 1, is_named.then(|| table::shown(path.as_bytes())));
        }
        Ok(stated)
    }

    /// While files are changing, the last snapshot stands in for the present.
    fn is_past(&self) -> bool {
        !self.is_present || self.then.moment.is_earlier
    }

    fn pending_notes(&self) -> u64 {
        let pending = self.exporter.ledger.pending_from(0);
        let notes = pending.iter().filter_map(|(_, _, transaction)| NoteRecord::key_parts(&transaction.pair()?.key));
        notes.filter(|(bucket, _)| *bucket == self.then.id).count() as u64
    }

    /// Count what a part leaves out: the changes and notes of other entries that had its path, and the notes on folders above it.
    fn around_part(&self, choice: &Choice) -> Result<u64> {
        let ledger = &self.exporter.ledger;
        let top = &self.top.stored_path;
        let parents: HashSet<TreePath> = above(top).skip(1).collect();
        let near = self.then.past.transactions_near(ledger, top)?;

        let mut changes: HashSet<u64> = HashSet::new();
        for index in near.range(..self.then.end).filter(|index| !choice.entries.contains(index)) {
            let Some(logged) = ledger.transaction_at(*index)? else { continue };
            let Some(change) = logged.transaction.as_ref().and_then(|transaction| transaction.file()) else { continue };
            let (path, other) = change.op.paths();
            let is_near = |path: &TreePath| path.below(top).is_some() || (other.is_some() && parents.contains(path));
            if other.into_iter().chain([path]).any(is_near) {
                changes.insert(change.change);
            }
        }

        let mut count = changes.difference(&choice.changes).count() as u64;
        for note in self.exporter.notes.all(self.then.id) {
            let note = note?;
            let is_shown = note.logged.index.is_some_and(|index| choice.entries.contains(&index));
            let Some(record) = note.record.filter(|_| !is_shown) else { continue };
            let Ok(path) = TreePath::new(record.path.bytes()) else { continue };

            let is_about_part = path.below(top).is_some() || choice.changes.contains(&record.change);
            count += u64::from(parents.contains(&path) || (is_about_part && note.number <= choice.note));
        }
        Ok(count)
    }

    fn later(&self, choice: &Choice) -> Result<Later> {
        let mut later = Later::default();
        // Where the exported entries are, after their moves.
        let mut places: HashSet<TreePath> = HashSet::from([self.top.stored_path.clone()]);

        visit(self, Order::OldestFirst, self.then.end, &mut |logged, transaction| {
            let Some(change) = change_in(self, logged, transaction)? else { return Ok(ControlFlow::Continue(())) };
            let (path, other) = change.op.paths();
            let mut is_relevant = is_within(&places, path) || places.iter().any(|place| change.op.takes_away(place));
            for (to, from) in change.op.moves().into_iter().filter(|_| self.is_part()) {
                let mut moved: Vec<TreePath> = places.iter().filter_map(|place| place.rebased(from, to)).collect();
                moved.extend((is_within(&places, from) && !is_within(&places, to)).then(|| to.clone()));
                is_relevant |= !moved.is_empty();
                places.extend(moved);
            }

            if is_relevant {
                later.changes.insert(change.change);
                later.newest_us = Some(logged.time_us);
            }
            if is_relevant && !matches!(change.op, FileOp::Mkdir { .. }) {
                later.paths.extend(other.into_iter().chain([path]).cloned());
            }
            Ok(ControlFlow::Continue(()))
        })?;

        for note in self.exporter.notes.all(self.then.id) {
            let note = note?;
            if note.number <= choice.note {
                break;
            }
            // An erased note may have been about anything.
            let path = note.record.and_then(|record| TreePath::new(record.path.bytes()).ok());
            later.notes += u64::from(path.is_none_or(|path| is_within(&places, &path)));
        }
        Ok(later)
    }

    fn state_moment(&self, later: &Later, stated: &mut Exceptions) -> Result<()> {
        let chosen = self.chosen_time.filter(|_| !self.then.moment.is_earlier).or(self.then.moment.time.parse().ok());
        let chosen = chosen.map_or(0, |time| time.as_microsecond().unsigned_abs());
        stated.add(Code::EarlierMoment, 0, [table::time(chosen)]);
        if let Some(newest_us) = later.newest_us {
            let span = format!("{} \u{2013} {}", table::time(chosen), table::time(newest_us));
            stated.add(Code::LaterChanges, later.changes.len() as u64, [span]);
        }
        stated.count(Code::LaterNotes, later.notes);
        stated.flag(Code::OtherPath, self.other_path()?.is_some());
        Ok(())
    }

    /// The path that today's entry had at that moment, if that is another one.
    fn other_path(&self) -> Result<Option<BucketPath>> {
        self.then.other_path(&self.exporter.ledger, &self.then.opened_path(&self.top.stored_path))
    }

    fn state_bucket(&self, stated: &mut Exceptions) -> Result<()> {
        let ledger = &self.exporter.ledger;
        for lifetime in ledger.buckets_ever_named(self.then.name.as_str())? {
            stated.flag(Code::Deleted, lifetime.id == self.then.id && lifetime.deleted.is_some());
        }
        stated.count(Code::Namesakes, ledger.count_namesakes(&self.then.id)?);
        for (pattern, since_us, until_us) in self.exclusions.periods() {
            let until = until_us.map_or_else(String::new, |time_us| format!(" {}", table::time(time_us)));
            let pattern = table::shown(pattern.as_bytes());
            let item = format!("{pattern}: {} \u{2013}{until}", table::time(since_us));
            // A pattern can name a path outside a part.
            stated.add(Code::Exclusions, 1, (!self.is_part()).then_some(item));
        }
        stated.flag(Code::SecondHistory, evidence::has_second_history(&self.exporter.evidence)?);

        let has_snapshots = Snapshots::of(&self.exporter.ledger, &self.then.id).latest()?.is_some();
        stated.flag(Code::NotSnapshot, has_snapshots && !self.then.moment.has_existed && !self.then.moment.is_earlier);

        // The numbers in a whole history show its erasures.
        let erased = self.then.past.last_erased(ledger, u64::MAX)?;
        stated.flag(Code::Erasures, erased.is_some_and(|index| self.is_part() || index >= self.then.end));
        if self.is_part() {
            for note in self.exporter.notes.all(self.then.id) {
                stated.flag(Code::Erasures, note?.record.is_none());
            }
        }
        Ok(())
    }

    fn state_files(&self, later: &Later, stated: &mut Exceptions) -> Result<()> {
        self.walk(&mut |path, entry| {
            let Some(leaf) = entry.leaf() else { return Ok(()) };
            let is_partial =
                leaf.evidence == Evidence::Stat && self.then.is_partial(&self.exporter.ledger, &found(path, entry))?;
            if is_partial || (*path == self.top.stored_path && self.lacks_journal()?) {
                stated.list(Code::Unfinished, [self.shown(path)]);
            }
            if (self.is_past() || self.is_alone) && above(path).any(|above| later.paths.contains(&above)) {
                stated.list(Code::ChangedLater, [self.shown(path)]);
            }
            Ok(())
        })
    }

    /// Whether the part is a single SQLite database, whose last transactions are in a file beside it.
    fn lacks_journal(&self) -> Result<bool> {
        let path = self.then.opened_path(&self.top.stored_path);
        for journal in journals_of(&path).filter(|_| !self.top.entry.is_directory()) {
            // The longer name may be invalid.
            if self.then.stored_path(&journal).is_ok() && self.then.find(&self.exporter.ledger, &journal)?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// What the owner can do about some exceptions. This may name paths and machines that the package does not.
    pub(super) fn advice(&self, stated: &Exceptions) -> Result<Vec<Warning>> {
        let name = &self.then.name;
        let differs = stated.items(Code::Differs).first().filter(|_| self.is_present);
        let advice = [
            differs.map(|path| warning::package_differs(name, path)),
            self.unasked_home().map(|home| warning::package_not_from_home(name, &home)),
            (!stated.items(Code::Trashed).is_empty()).then(warning::package_without_trash),
            self.lacks_journal()?.then(warning::package_without_journal),
            self.other_path()?.map(|other| warning::other_entry_then(&format!("{name}/{other}"))),
            self.then.moment.is_earlier.then(|| warning::earlier_snapshot(&self.then.moment.time)),
        ];
        Ok(advice.into_iter().flatten().collect())
    }
}
