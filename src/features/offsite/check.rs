//! Compares the store with what this root has written to it, and sends again what is lost there.

use super::journal::{self, Health, Journal, Position};
use super::{Offsite, round, workers};
use crate::api::lines::Watch;
use crate::api::{self, ErrorBody, OffsiteChecked};
use crate::clock::{HOUR, WEEK, age};
use crate::error::{Error, Kind, Result};
use crate::node::health::incidents;
use crate::node::versions::Remote;
use crate::node::{Node, errors};
use crate::offsite::format::{BASES, Base, PACKS, PackName, StoredPack, step_name};
use crate::offsite::rebuild::Contents;
use crate::offsite::settings::{self, Settings};
use crate::offsite::{Stop, Store, damaged};
use crate::problem::{Code, Problem};
use crate::root::Root;
use crate::runner::{ONLY, Pace, Worker, only_if};
use crate::terminal::count;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

/// The time between two checks that nobody has asked for.
pub(super) const INTERVAL: Duration = WEEK;
/// Such a check reads one of this many packs.
const SAMPLE: usize = 100;
/// The folder in which the ledger is made again.
const FOLDER: &str = "check";

/// It is a separate worker, so that a check does not delay an upload.
pub(in crate::features) static CHECKER: Worker<Node> = Worker {
    name: "offsite-check",
    pace: Pace::every(Duration::from_secs(5)),
    backoff: |_| Duration::from_secs(5)..=HOUR,
    due: |node, now_us| Offsite::of(node).is_check_due(now_us).map(only_if),
    run: |node, _| Offsite::of(node).check_in_background(),
    problem: |_, error| super::problems::failed(&as_failed_check(error)),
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

/// How much of the store is read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Depth {
    Listing,
    Sample,
    All,
}

/// The message of damage, or else the error.
fn finding<T>(result: Result<T>) -> Result<Option<String>> {
    match result {
        Err(error) if error.kind == Kind::Damaged => Ok(Some(error.message)),
        result => result.map(|_| None),
    }
}

impl Offsite<'_> {
    fn is_check_due(&self, now_us: u64) -> Result<bool> {
        if !settings::is_set(self.node.root()) {
            return Ok(false);
        }
        let health = Health::load(self.node.ledger())?;
        Ok(health.stopped.is_none() && age(now_us, health.read_us.unwrap_or(health.since_us)) >= INTERVAL)
    }

    fn check_in_background(&self) -> Result<()> {
        let checked = self.check_until(&self.until_stopping(), Depth::Sample)?;
        if checked.damaged.is_empty() {
            return Ok(());
        }

        let message =
            format!("{} in the offsite store", count(checked.damaged.len() as u64, "damaged or missing object"));
        let remedy = "find out why the store loses data, and check all of it: wizefs offsite check --read";
        let problem = Problem::new(Code::REPLICA_DAMAGED, "", message, remedy);
        incidents::note(self.node, &problem, self.node.runner().now_us())
    }

    /// Why the check that is due has not succeeded.
    pub(super) fn failed_check(&self) -> Option<api::ErrorFields> {
        let error = self.node.runner().failures(&CHECKER, self.node).remove(ONLY)?;
        Some(ErrorBody::from(&as_failed_check(&error)).error)
    }

    pub(super) fn check(&self, depth: Depth, watch: Watch<'_>) -> Result<OffsiteChecked> {
        Settings::expect(self.node.root())?;
        self.watched(watch, |stop| {
            let checked = self.check_until(stop, depth);
            if let Err(error) = &checked
                && !stop()
            {
                // The next round asks the store again, and so ends this if the store is back.
                Health::change(self.node, |health| health.failure = Some(ErrorBody::from(error).error))?;
            }
            if checked.is_ok() {
                self.node.runner().forget(&CHECKER, ONLY);
            }
            checked
        })
    }

    fn check_until(&self, stop: &Stop, depth: Depth) -> Result<OffsiteChecked> {
        let mut checked = OffsiteChecked { v: api::V, ..OffsiteChecked::default() };
        let before = self.state.moved.load(Ordering::Relaxed);
        let stored: Vec<(PackName, StoredPack)> = {
            let _writing = self.lock(stop)?;
            let mut journal = self.journal(stop)?;
            self.check_steps(&mut journal, depth, &mut checked)?;
            self.remote().stored()?.into_iter().collect()
        };
        // Rounds continue meanwhile, because this may take hours.
        let store = Store::of(self.node.root(), Arc::clone(stop))?;
        let (listed, turn) = (store.list(PACKS)?, api::now_us() as usize);
        let numbered: Vec<_> = stored.iter().enumerate().collect();
        let suspects = workers::each(&numbered, |(at, (pack, stored))| {
            let is_read =
                depth == Depth::All || depth == Depth::Sample && at % SAMPLE == turn % SAMPLE.min(numbered.len());
            let is_listed = listed.get(&pack.object()) == Some(&stored.object.size);
            Ok(!is_listed
                || self.remote().is_suspect(pack)?
                || is_read && self.read_pack(&store, stop, pack, stored)?.is_some())
        })?;
        checked.objects += stored.len() as u64;
        checked.bytes = self.state.moved.load(Ordering::Relaxed) - before;
        let suspects = stored.iter().zip(suspects).filter(|(_, is_suspect)| *is_suspect).map(|((pack, _), _)| pack);
        self.repair(stop, &suspects.collect(), &mut checked)?;
        let summary = |problem: &str| {
            damaged(format!(
                "the last check has found {}{problem}",
                count(checked.damaged.len() as u64, "damaged object")
            ))
        };
        let damage = match &checked.problem {
            Some(problem) => Some(summary(&format!(", which are not sent again: {}", problem.message))),
            None if checked.lost.is_empty() => None,
            None => Some(
                summary(", and versions are lost").hint("wizefs bucket versions ORIGIN says which buckets lack some, and another wizefs offsite check ends this"),
            ),
        };
        let damage = damage.map(|error| ErrorBody::from(&error).error);
        Health::change(self.node, |health| {
            health.checked_us = Some(api::now_us());
            health.damage = damage;
            if depth != Depth::Listing {
                health.read_us = health.checked_us;
            }
        })?;
        Ok(checked)
    }

    fn read_pack(&self, store: &Store, stop: &Stop, pack: &PackName, stored: &StoredPack) -> Result<Option<String>> {
        if stop() {
            return Err(Error::new(Kind::Failed, "the check was stopped"));
        }
        self.state.moved.fetch_add(stored.object.size, Ordering::Relaxed);
        finding(store.get_exact(&pack.object(), &stored.object.hash))
    }

    /// Look for the steps and the base. With damage, the next round sends a new base.
    fn check_steps(&self, journal: &mut Journal<'_>, depth: Depth, checked: &mut OffsiteChecked) -> Result<()> {
        // If the step before it is lost, it is sent with the repair.
        if finding(journal.finish_pending())?.is_some() {
            journal.remove_pending()?;
        }
        let (steps, parts) = (journal.expect_no_later_step()?, journal.store.list(BASES)?);
        let (position, store) = (journal.position.clone(), &journal.store);
        let base: Vec<_> = position.base.iter().flat_map(Base::objects).collect();
        let is_own = steps.is_empty()
            || base.iter().any(|(name, _)| parts.contains_key(name))
            || steps.iter().rev().any(|number| store.step(*number).is_ok());
        if !is_own {
            return Err(journal::foreign());
        }
        // The wrong disk may be mounted, so only a person decides to repair that.
        if depth == Depth::Sample && !steps.contains(&position.next.saturating_sub(1)) {
            return journal.expect_writer();
        }
        let wanted: BTreeSet<u64> = (position.first..position.next).chain(position.claims.iter().copied()).collect();
        checked.objects = (wanted.len() + base.len()) as u64;
        let is_read = |number: &u64| depth != Depth::Listing || !steps.contains(number) || *number + 1 == position.next;
        let read: Vec<u64> = wanted.into_iter().filter(is_read).collect();
        let found = workers::each(&read, |number| finding(store.step(*number)))?;
        let lost: BTreeSet<u64> =
            read.iter().zip(&found).filter(|(_, it)| it.is_some()).map(|(number, _)| *number).collect();
        checked.damaged.extend(found.into_iter().flatten());
        for (name, part) in
            base.iter().filter(|(name, part)| depth != Depth::Listing || parts.get(name) != Some(&part.size))
        {
            checked.damaged.extend(finding(store.get_exact(name, &part.hash))?);
        }
        if depth == Depth::All && checked.damaged.is_empty() && position.base.is_some() {
            checked.damaged.extend(finding(self.rebuild(journal))?);
        }
        if checked.damaged.is_empty() {
            return Ok(());
        }
        let (gone, claims) = position.claims.iter().partition::<Vec<u64>, _>(|claim| lost.contains(claim));
        let rows: Vec<_> = gone.into_iter().map(|claim| journal::garbage_row(&step_name(claim), true)).collect();
        journal::write(self.node.ledger(), &rows)?;
        journal.note(Position { epoch: [0; 32], claims, ..position })
    }

    /// Make the ledger as a rescue would, and compare it with the one here.
    fn rebuild(&self, journal: &Journal<'_>) -> Result<()> {
        let (root, position) = (Root::new(&settings::folder(self.node.root()).join(FOLDER)), &journal.position);
        let clear = || drop(std::fs::remove_dir_all(root.path()));
        let advance = |bytes| {
            self.state.moved.fetch_add(bytes, Ordering::Relaxed);
            journal.expect_running()
        };
        let compare = || {
            root.create()?;
            let contents = Contents::read(&journal.store, (position.first, position.next - 1), &root, &advance)?;
            contents.gap.clone().map_or(Ok(()), |gap| Err(damaged(gap)))?;
            let tip = contents.open_ledger(&root, &advance)?.tip();
            let own = self.node.ledger().block(tip.header.height).map_err(errors::ledger)?;
            let is_same = contents.last_hash == position.previous && contents.packs == self.remote().stored()?;
            if is_same && Some(tip.header.height) >= position.height && own == Some(tip) {
                return Ok(());
            }
            Err(damaged("the ledger in the store differs from the one here".to_owned()))
        };
        clear();
        let compared = compare();
        clear();
        compared
    }

    /// Read these packs once more, give up those that are damaged, and send what is possible.
    fn repair(&self, stop: &Stop, suspects: &BTreeSet<&PackName>, checked: &mut OffsiteChecked) -> Result<()> {
        let (_writing, remote) = (self.lock(stop)?, self.remote());
        let mut journal = self.journal(stop)?;
        self.take_back(&mut journal, checked)?;
        checked.unknown = journal.find_garbage(&remote.stored()?)?;
        checked.unknown.retain(|name| !checked.returned.contains(name));
        // A round may have dropped some of them.
        for (pack, stored) in remote.stored()?.iter().filter(|(pack, _)| suspects.contains(pack)) {
            let Some(damage) = self.read_pack(&journal.store, stop, pack, stored)? else { continue };
            checked.damaged.push(damage);
            let mut position = Position { epoch: [0; 32], ..journal.position.clone() };
            // It may be another object of this store, which a new write would not replace.
            journal.note(position.clone()).and_then(|()| journal.store.delete(&pack.object()))?;
            if !remote.packs(&pack.bucket)?.mark_lost(&pack.name) {
                checked.lost.push(pack.object());
                position.lost.push((pack.clone(), *stored));
            }
            journal.note(position).and_then(|()| journal::write(self.node.ledger(), &[Remote::row(pack, None)]))?;
            remote.wake(&pack.bucket);
        }
        remote.clear_suspects()?;
        if [&checked.damaged, &checked.returned, &checked.unknown].iter().all(|found| found.is_empty()) {
            return Ok(());
        }
        // The last step may be among the lost ones.
        journal.is_confirmed = journal.expect_no_later_step().is_ok();
        let sent = remote.fill(&crate::node::versions::unwatched).and_then(|_| round::run(&mut journal));
        if checked.damaged.is_empty() {
            return sent;
        }
        checked.problem = sent.err().map(|error| ErrorBody::from(&error).error);
        Health::change(self.node, |health| health.failure = None)
    }

    /// Look for the packs that earlier checks have given up.
    fn take_back(&self, journal: &mut Journal<'_>, checked: &mut OffsiteChecked) -> Result<()> {
        let mut position = journal.position.clone();
        let listed = if position.lost.is_empty() { Default::default() } else { journal.store.list(PACKS)? };
        for (pack, stored) in journal.position.lost.iter().filter(|(pack, _)| listed.contains_key(&pack.object())) {
            let bytes = match journal.store.get_exact(&pack.object(), &stored.object.hash) {
                Err(error) if error.kind == Kind::Damaged => continue,
                bytes => bytes?,
            };
            checked.returned.extend(self.remote().take_back(pack, &bytes)?.then(|| pack.object()));
            position.lost.retain(|(lost, _)| lost != pack);
        }
        journal.note(position)
    }
}
