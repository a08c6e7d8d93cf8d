//! Tests the store: rebuilds the ledger from it as a rescue would, and reads a share of its packs.

use crate::backup::{self, Backup};
use crate::journal::{self, Journal, Position};
use crate::shares::{Shares, share_of};
use crate::{Offsite, workers};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use wizefs_api::clock::{DAY, HOUR, WEEK, age};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::lines::Watch;
use wizefs_api::problem::{Action, Code, Problem};
use wizefs_api::quantity::{count, size};
use wizefs_api::{self as api, ErrorBody, OffsiteChecked};
use wizefs_datadir::root::{Root, trial};
use wizefs_runner::{Pace, Worker};
use wizefs_storage::catalog::incidents;
use wizefs_storage::versions::remote::Remote;
use wizefs_stores::format::{Base, Changes, PackName, SPARE, StoredPack, step_name};
use wizefs_stores::rebuild::Contents;
use wizefs_stores::waiting::Reason;
use wizefs_stores::{Listing, Slot, Stop, Store, Table, damaged};

/// The time between two checks that nobody has asked for. The first one comes after a day.
pub(super) const INTERVAL: Duration = WEEK;

/// It is a separate worker, so that a check does not delay an upload.
pub static CHECKER: Worker<Offsite> = Worker {
    name: "offsite-check",
    pace: Pace::every(Duration::from_secs(5)),
    backoff: |_| Duration::from_secs(5)..=HOUR,
    due: |offsite, now_us| Ok(backup::subjects(offsite, |backup| backup.is_check_due(now_us))),
    run: |offsite, subject| Backup::of_subject(offsite, subject).map_or(Ok(()), |backup| backup.check_in_background()),
    problem: |subject, error| crate::problems::failed(subject, &as_failed_check(error)),
    finish: None,
};

fn as_failed_check(error: &Error) -> Error {
    let retry = "if the right store is connected, this uploads what it has lost: wizefs offsite check";
    let hint = match &error.hint {
        Some(hint) => format!("{hint}; {retry}"),
        None => retry.to_owned(),
    };
    Error::new(error.kind, format!("the last check has failed: {error}")).hint(hint)
}

/// Who wants a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Depth {
    Scheduled,
    /// A person. This also refills a store that has lost its last step, which may only be the wrong disk.
    Share,
    /// The same, with every pack.
    All,
}

/// The root in which the ledger is rebuilt. It has keys and names, so it is removed afterwards, and after a crash.
pub(super) struct Scratch(pub(crate) Root);

impl Scratch {
    pub(super) fn of(root: &Root, slot: Slot) -> Scratch {
        Scratch(Root::new(&slot.folder(root).join("check")))
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // Usually it is not there. If it stays, the next start removes it.
        drop(std::fs::remove_dir_all(self.0.path()));
    }
}

/// What the store should have, and what it lists, at one moment.
struct Expected {
    position: Position,
    stored: BTreeMap<PackName, StoredPack>,
    wanted: BTreeMap<PackName, StoredPack>,
    /// The number of packs that were merged and are not deleted yet. They are not read.
    merged: u64,
    listing: Listing,
}

/// What reading the packs has shown.
#[derive(Default)]
struct PacksRead {
    shares: Vec<usize>,
    /// The packs that seem damaged.
    suspects: BTreeSet<PackName>,
    /// Why the store has refused one of the others.
    refusal: Option<Error>,
}

/// Refuse objects that a rescue cannot read at once.
fn expect_none_cold(listing: &Listing) -> Result<()> {
    let classes: Vec<&String> = listing.values().filter_map(|listed| listed.cold_class.as_ref()).collect();
    let Some(class) = classes.first() else { return Ok(()) };

    let objects = count(classes.len() as u64, "object");
    let text = format!("the store has {objects} in the archive class {class}, which a rescue cannot read");
    Err(Error::new(Kind::Unreachable, text).hint("remove that lifecycle rule, and move them back to a standard class"))
}

/// The message of damage, or else the error.
fn finding<T>(result: Result<T>) -> Result<Option<String>> {
    match result {
        Err(error) if error.kind == Kind::Damaged => Ok(Some(error.message)),
        result => result.map(|_| None),
    }
}

fn described(checked: &OffsiteChecked, title: &str) -> String {
    let objects = count(checked.damaged.len() as u64, "damaged or missing object");
    let loss = if checked.lost.is_empty() { "" } else { ", and versions are lost" };
    format!("{objects} in {title}{loss}")
}

impl Journal<'_> {
    /// The names of the steps and parts that the store must have.
    fn ledger_objects(&self) -> Result<Vec<String>> {
        let has_spares = self.backup.has_row(Table::HasSpares)?;
        Ok(self.position.objects().into_iter().filter(|name| has_spares || !name.starts_with(SPARE)).collect())
    }
}

impl Offsite {
    /// Check each store that is there. One that fails does not keep the others from it.
    pub fn check(&self, depth: Depth, watch: Watch<'_>) -> Result<OffsiteChecked> {
        self.expect_any()?;
        trial::expect_original(self.root.path())?;
        self.watched(watch, |stop| {
            let connected = self.connected(stop)?;
            let results: Vec<Result<OffsiteChecked>> = connected.iter().map(|it| it.check(depth, stop)).collect();

            let mut all = OffsiteChecked { v: api::V, ..OffsiteChecked::default() };
            for (backup, checked) in connected.iter().zip(results) {
                let checked = checked?;
                let prefix = if backup.has_others() { format!("{}: ", backup.name()) } else { String::new() };
                let named = |lines: Vec<String>| lines.into_iter().map(|line| format!("{prefix}{line}"));
                all.stores.push(backup.name());
                all.objects += checked.objects;
                all.merged += checked.merged;
                all.bytes += checked.bytes;
                all.damaged.extend(named(checked.damaged));
                all.lost.extend(named(checked.lost));
                all.returned.extend(named(checked.returned));
                all.unknown.extend(named(checked.unknown));
                all.problem = all.problem.or(checked.problem);
            }
            Ok(all)
        })
    }
}

impl Backup<'_> {
    fn is_check_due(&self, now_us: u64) -> Result<bool> {
        let health = self.health()?;
        let is_due = match health.checked_us {
            Some(checked_us) if health.shares != Shares::default() => age(now_us, checked_us) >= INTERVAL,
            _ => age(now_us, health.since_us) >= DAY,
        };
        Ok(is_due && health.stopped.is_none() && !self.is_away())
    }

    fn check_in_background(&self) -> Result<()> {
        let stop = self.until_stopping();
        let checked = self.check_until(&stop, Depth::Scheduled).map(drop);
        // It is due again when the store is back.
        checked.or_else(|error| if self.absence(&stop).is_some() { Ok(()) } else { Err(error) })
    }

    /// Why the check that is due has not succeeded.
    pub(super) fn failed_check(&self) -> Option<api::ErrorFields> {
        let error = self.offsite.runner.failures(CHECKER.name).remove(&self.subject())?;
        Some(ErrorBody::from(&as_failed_check(&error)).error)
    }

    fn check(&self, depth: Depth, stop: &Stop) -> Result<OffsiteChecked> {
        if self.is_away() {
            // It has just come back. The check reports what keeps it from catching up.
            drop(self.round(stop, true));
        }
        let checked = self.check_until(stop, depth);
        match &checked {
            Ok(_) => self.offsite.runner.forget(CHECKER.name, &self.subject()),
            Err(_) if stop() => {}
            // The next round asks the store again, and so ends this if the store is back.
            Err(error) => self.change_health(|health| health.failure = Some(ErrorBody::from(error).error))?,
        }
        self.named(checked)
    }

    fn check_until(&self, stop: &Stop, depth: Depth) -> Result<OffsiteChecked> {
        let _checking = backup::lock(&self.state.checking, stop)?;
        let mut checked = OffsiteChecked { v: api::V, ..OffsiteChecked::default() };
        let moved_before = self.state.moved.load(Ordering::Relaxed);

        let (expected, mut rebuilt) = self.test_ledger(stop, depth, &mut checked)?;
        let PacksRead { shares, suspects, refusal } = match self.read_packs(stop, depth, &expected) {
            Err(error) if !stop() && self.absence(stop).is_none() => return self.note_unreadable(error),
            read => read?,
        };
        checked.objects += expected.wanted.len() as u64;
        checked.merged = expected.merged;
        checked.bytes = self.state.moved.load(Ordering::Relaxed) - moved_before;

        if let Err(error) = &rebuilt
            && error.kind == Kind::Damaged
            && checked.damaged.is_empty()
        {
            checked.damaged.push(error.message.clone());
        }
        let needs_base = rebuilt.as_ref().is_err_and(|error| matches!(error.kind, Kind::Damaged | Kind::NotKept));
        self.repair(stop, &suspects, needs_base, &mut checked)?;
        if needs_base && checked.problem.is_none() {
            (_, rebuilt) = self.test_ledger(stop, depth, &mut OffsiteChecked::default())?;
        }

        // A share with a refused pack does not count as read.
        let shares = if refusal.is_some() { Vec::new() } else { shares };
        if let Some(refusal) = refusal {
            rebuilt = Err(refusal);
        }
        let rebuilt = rebuilt.and_then(|()| self.expect_replacements());

        self.note_check(&checked, depth, &shares, rebuilt.as_ref().err())?;
        match rebuilt {
            // A retry each hour would download all again, and the status has this error.
            Err(error) if depth != Depth::Scheduled && checked.damaged.is_empty() => Err(error),
            _ => Ok(checked),
        }
    }

    /// Compare only the names of the objects, and the sizes of the packs. The problem lasts until a check has repaired them.
    pub(super) fn expect_complete_listing(&self, stop: &Stop) -> Result<()> {
        let _writing = self.lock(stop)?;
        let journal = self.journal(stop)?;
        let listing = journal.store.list()?;

        let mut packs = self.wanted_packs()?;
        packs.retain(|pack, stored| listing.get(&pack.object()).is_none_or(|it| it.size != stored.object.size));
        let mut of_ledger = journal.ledger_objects()?;
        of_ledger.retain(|name| !listing.contains_key(name));
        let missing = packs.len() + of_ledger.len();
        if missing == 0 {
            return Ok(());
        }

        let error = damaged(format!("the store has lost {}", count(missing as u64, "object")));
        let error = error.hint("test the backup, which uploads them again: wizefs offsite check");
        self.change_health(|health| health.damage = Some(ErrorBody::from(&error).error))?;
        Err(error)
    }

    /// A full store may have deleted packs that its ledger still needs.
    fn expect_replacements(&self) -> Result<()> {
        for waiting in self.waiting()?.values().filter(|waiting| waiting.is_deleted()) {
            if waiting.bucket().is_some_and(|id| self.offsite.versions.has_versions(&id)) {
                let error = Error::new(
                    Kind::NoSpace,
                    "erased packs were deleted, and the store has no room for their other files",
                );
                return Err(error.hint("free some space there, and run: wizefs sync --offsite; wizefs offsite check"));
            }
        }
        Ok(())
    }

    /// Uploads may work although objects cannot be read, so this problem lasts until a check succeeds.
    fn note_unreadable<T>(&self, error: Error) -> Result<T> {
        self.change_health(|health| health.damage = Some(ErrorBody::from(&as_failed_check(&error)).error))?;
        Err(error)
    }

    /// Check the steps and the base, and rebuild the ledger. The inner error says why a rescue would fail, or was not tried.
    fn test_ledger(&self, stop: &Stop, depth: Depth, checked: &mut OffsiteChecked) -> Result<(Expected, Result<()>)> {
        let scratch = Scratch::of(&self.offsite.root, self.slot);
        let writing = self.lock(stop)?;
        let mut journal = self.journal(stop)?;
        let expected = self.check_steps(&mut journal, depth, checked)?;

        let advance = |bytes: u64| {
            self.state.moved.fetch_add(bytes, Ordering::Relaxed);
            journal.expect_running()
        };
        let Position { first, next, .. } = expected.position;
        let contents = self
            .expect_testable(&expected.position)
            .and_then(|()| Contents::read(&journal.store, (first, next - 1), &scratch.0, &advance));
        // The rebuild is slow, and must not block uploads.
        drop(writing);

        let rebuilt = contents.and_then(|contents| {
            let ledger = Arc::new(contents.open_ledger(&scratch.0, &advance)?);
            self.compare(&expected, &contents, &ledger, &scratch)
        });
        match rebuilt {
            Err(error) if matches!(error.kind, Kind::Unreachable | Kind::Unauthorised) => Err(error),
            rebuilt => Ok((expected, rebuilt)),
        }
    }

    fn expect_testable(&self, position: &Position) -> Result<()> {
        /// A test must not take the room that the real ledger needs.
        const MARGIN_BYTES: u64 = 160 << 20;

        if position.base.is_none() || position.epoch == [0; 32] {
            return Err(
                Error::new(Kind::NotKept, "the upload of the ledger is not finished").hint("wizefs sync --offsite")
            );
        }
        let needed = MARGIN_BYTES + 4 * (position.base_bytes() + position.step_bytes);
        if self.offsite.inspector.free_space()?.0 < needed {
            let text = format!("rebuilding the ledger needs {} on the disk of the root", size(needed));
            return Err(Error::new(Kind::NoSpace, text).hint("free some space"));
        }
        Ok(())
    }

    /// Compare a rebuilt ledger and its index of the packs with those here.
    fn compare(
        &self,
        expected: &Expected,
        contents: &Contents,
        rebuilt: &Arc<wizefs_ledger::Ledger>,
        scratch: &Scratch,
    ) -> Result<()> {
        if let Some(gap) = &contents.gap {
            return Err(damaged(gap.clone()));
        }
        let tip = rebuilt.tip();
        let own = self.offsite.ledger.block(tip.header.height)?;
        let is_same = contents.last_hash == expected.position.previous && contents.packs == expected.stored;
        if !is_same || Some(tip.header.height) < expected.position.height || own != Some(tip) {
            return Err(damaged("the ledger in the store differs from the one here".to_owned()));
        }

        Remote::import(rebuilt, Slot::FIRST, contents, Changes::default())?;
        match self.remote().count_unindexed(rebuilt, &scratch.0.path().join("packs"))? {
            0 => Ok(()),
            files => Err(damaged(format!("the index in the store lacks {}", count(files, "file")))),
        }
    }

    /// Read both copies of each step and each part. With damage, the next round sends a new base.
    fn check_steps(&self, journal: &mut Journal<'_>, depth: Depth, checked: &mut OffsiteChecked) -> Result<Expected> {
        // The repair sends what this step has.
        match journal.finish_pending() {
            Err(error) if error.kind == Kind::Damaged => journal.remove_pending()?,
            Err(error) if error.kind == Kind::NoSpace => {}
            finished => finished?,
        }
        let steps = journal.expect_no_later_step()?;
        let listing = journal.store.list()?;
        expect_none_cold(&listing).or_else(|cold| self.note_unreadable(cold))?;

        let position = journal.position.clone();
        let parts: BTreeMap<_, _> = position.base.iter().flat_map(Base::objects).collect();
        let has_own_base = parts.keys().any(|name| listing.contains_key(name));
        if !steps.is_empty() && !has_own_base && journal.store.last_readable(steps.iter().copied())?.is_none() {
            return Err(journal::foreign());
        }
        if depth == Depth::Scheduled && !steps.contains(&position.next.saturating_sub(1)) {
            journal.expect_writer()?;
        }

        let names = journal.ledger_objects()?;
        let findings = workers::each(&names, |name| match parts.get(name.trim_start_matches(SPARE)) {
            Some(part) => finding(journal.store.get_exact(name, &part.hash)),
            None => finding(journal.store.step_in(name)),
        })?;
        checked.objects = names.len() as u64;
        for (name, finding) in names.iter().zip(findings) {
            let Some(finding) = finding else { continue };
            checked.damaged.push(finding);
            journal.give_up_claim(name)?;
            journal.request_base()?;
        }

        let stored = self.remote().stored()?;
        let merged = self.waiting()?.into_values().filter(|waiting| waiting.reason == Reason::Merged);
        let merged = merged.filter_map(|waiting| waiting.pack).filter(|(pack, _)| !stored.contains_key(pack)).count();
        Ok(Expected { position, stored, wanted: self.wanted_packs()?, merged: merged as u64, listing })
    }

    /// Read the packs that are due, beside the uploads.
    fn read_packs(&self, stop: &Stop, depth: Depth, expected: &Expected) -> Result<PacksRead> {
        let packs: Vec<(&PackName, &StoredPack)> = expected.wanted.iter().collect();
        let health = self.health()?;
        let bytes_of = |share| packs.iter().filter(|(pack, _)| share_of(pack) == share).map(|(_, it)| it.size).sum();
        let shares = match depth {
            Depth::All => Shares::all(),
            _ => health.shares.due(api::now_us(), health.since_us, bytes_of),
        };

        let store = Store::of(&self.offsite.root, self.slot, Arc::clone(stop))?;
        let reported = self.remote().suspects()?;
        let results = workers::each(&packs, |(pack, stored)| {
            if stop() {
                return Err(Error::new(Kind::Failed, "the check was stopped"));
            }
            let listed_size = expected.listing.get(&pack.object()).map(|listed| listed.size);
            let mut is_suspect = listed_size != Some(stored.object.size) || reported.contains(pack);
            if !is_suspect && shares.contains(&share_of(pack)) {
                is_suspect = match finding(store.get_exact(&pack.object(), &stored.object.hash)) {
                    // The key has read the ledger, so this is about one object, and must not prevent other repairs.
                    Err(error) if error.kind == Kind::Unauthorised => return Ok(Err(error)),
                    found => found?.is_some(),
                };
                self.state.moved.fetch_add(stored.object.size, Ordering::Relaxed);
            }
            Ok(Ok(is_suspect))
        })?;

        let mut read = PacksRead { shares, ..PacksRead::default() };
        for ((pack, _), result) in packs.into_iter().zip(results) {
            match result {
                Ok(is_suspect) => read.suspects.extend(is_suspect.then(|| pack.clone())),
                Err(error) => {
                    read.refusal = Some(Error { message: format!("cannot read {}: {error}", pack.object()), ..error })
                }
            }
        }
        Ok(read)
    }

    pub(super) fn note_damage(&self, checked: &OffsiteChecked) -> Result<()> {
        let check = Action::CheckBackup { read: true };
        let remedy = format!("find out why the store loses data, and check all of it: {check}");
        let subject = if checked.lost.is_empty() { "" } else { "offsite" };
        let problem =
            Problem::new(Code::REPLICA_DAMAGED, subject, described(checked, &self.title()), remedy).offering([check]);
        incidents::note(&self.offsite.catalog, &problem, self.offsite.runner.now_us())
    }

    /// Keep the result for the status. A loss, or damage that nobody has seen, stays a problem until it is acknowledged.
    fn note_check(
        &self,
        checked: &OffsiteChecked,
        depth: Depth,
        shares: &[usize],
        untested: Option<&Error>,
    ) -> Result<()> {
        if !checked.lost.is_empty() || depth == Depth::Scheduled && !checked.damaged.is_empty() {
            self.note_damage(checked)?;
        }

        let summary = format!("the last check has found {}", described(checked, &self.title()));
        let damage = match (&checked.problem, untested) {
            (Some(problem), _) => Some(damaged(format!("{summary}, and cannot repair that: {}", problem.message))),
            (None, Some(error)) => {
                // Only another check ends this problem.
                let hint = wizefs_api::problem::retry(error.hint.as_deref(), "wizefs offsite check");
                Some(Error::new(error.kind, format!("the backup is not tested: {error}")).hint(hint))
            }
            (None, None) if checked.lost.is_empty() => None,
            (None, None) => Some(damaged(summary).hint("wizefs bucket versions ORIGIN says which buckets lack some")),
        };
        let now_us = api::now_us();
        self.change_health(|health| {
            health.checked_us = Some(now_us);
            health.shares.note_read(shares, now_us);
            if damage.is_none() {
                health.tested_us = Some(now_us);
            }
            health.damage = damage.map(|error| ErrorBody::from(&error).error);
        })
    }
}

impl Journal<'_> {
    /// Forget the claim with this name, if it is one.
    fn give_up_claim(&mut self, name: &str) -> Result<()> {
        let mut position = self.position.clone();
        let Some(claim) = position.claims.extract_if(.., |claim| step_name(*claim) == name).last() else {
            return Ok(());
        };
        if claim < position.first {
            journal::write(self.ledger(), &[crate::deletion::garbage_row(self.backup.slot, name, true)])?;
        }
        self.note(position)
    }
}
