//! Continues a store that has moved, a copy of it, or one that another machine has written to. A store is known by its steps.

use crate::backup::{Backup, lock};
use crate::check::Scratch;
use crate::journal::{self, Health, Journal, Position};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::atomic::Ordering;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::warning::{self, Warning};
use wizefs_ledger::{Cause, Ledger, Standing};
use wizefs_storage::chain::second_history;
use wizefs_storage::versions::remote::Remote;
use wizefs_stores::format::{Changes, PackName, StoredPack, Writer, step_name};
use wizefs_stores::notes::Erased;
use wizefs_stores::rebuild::Contents;
use wizefs_stores::settings::{Address, Settings};
use wizefs_stores::waiting::{DAYS, Reason, Waiting};
use wizefs_stores::{Listing, Stop, Store, Table, identity};

/// What may be given up for a store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Takeover {
    None,
    /// Another writer, and the versions that this copy lacks.
    Allowed,
    /// Its newer saves too.
    Forced,
}

/// How the steps at a place relate to those that this root has written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Found {
    Current,
    OlderCopy,
    /// This root has written later steps than it remembers.
    OutdatedRoot,
    OtherWriter,
}

/// What the ledger in a store has, and this root lacks.
#[derive(Debug, Default)]
struct OnlyThere {
    has_saves: bool,
    /// Those whose files are neither here nor at a home that answers.
    buckets: Vec<String>,
}

/// Who has written the last step at a place, if the recovery file opens any.
pub(super) fn last_writer(store: &Store, address: &Address) -> Result<Option<Writer>> {
    match store.last_writer() {
        Err(error) if error.kind == Kind::Unreachable && matches!(address, Address::Folder(_)) => Ok(None),
        writer => writer,
    }
}

/// The refusal of a place whose steps the recovery file does not open.
pub(super) fn unknown_place(address: &Address, old: Option<&Settings>) -> Error {
    match old {
        Some(old) => {
            let text = format!("this root has a store already: {}, and {address} is not a copy of it", old.store);
            Error::new(Kind::ConfigChange, text)
                .hint("add a further store with --as NEW-NAME, copy that store there first, or end it with wizefs offsite remove")
        }
        None => Error::new(Kind::FileExists, format!("the recovery file exists, and opens no store at {address}"))
            .hint("for a new store, name a new file"),
    }
}

fn lists(listing: &Listing, pack: &PackName, stored: &StoredPack) -> bool {
    listing.get(&pack.object()).is_some_and(|listed| listed.size == stored.object.size)
}

impl Backup<'_> {
    /// Use this store from now on; `save` writes its settings. Returns what the user must know.
    pub(super) fn reattach(
        &self,
        store: &Store,
        stop: &Stop,
        takeover: Takeover,
        save: impl FnOnce() -> Result<()>,
    ) -> Result<Vec<Warning>> {
        let _checking = lock(&self.state.checking, stop)?;
        let _writing = self.lock(stop)?;
        self.attach(store, stop, takeover, |position| {
            // No test of another place says anything about this one.
            let unfinished = Error::new(Kind::Busy, "the change of the store is not finished").hint(journal::TAKE_OVER);
            let stopped = Some(api::ErrorBody::from(&unfinished).error);
            let Health { away_since_us, returned_at, .. } = self.health()?;
            let health = Health { stopped, away_since_us, returned_at, since_us: api::now_us(), ..Health::default() };
            journal::write(&self.offsite.ledger, &[position.row(self.slot), health.row(self.slot)])?;
            save()
        })
    }

    /// A rescued root takes each other store of the old one over when it appears. The caller holds the lock.
    pub(super) fn claim_inherited(&self, stop: &Stop) -> Result<()> {
        let (root, ledger) = (&self.offsite.root, &self.offsite.ledger);
        let former = identity::former_writers(ledger, self.slot)?;
        if former.is_empty() || Position::load(ledger, self.slot)?.next > 0 {
            return Ok(());
        }
        let store = Store::of(root, self.slot, Stop::clone(stop))?;
        identity::expect_no_other(root, ledger, self.slot, &store)?;

        let claimed = match store.last_writer()? {
            Some(writer) if former.contains(&writer) => self.attach(&store, stop, Takeover::Allowed, |_| Ok(())),
            Some(_) => Err(journal::other_writer()),
            None => return Err(journal::foreign()),
        };
        if let Err(error) = &claimed
            && error.kind == Kind::Busy
        {
            self.change_health(|health| health.stopped = Some(api::ErrorBody::from(error).error))?;
        }
        claimed.map(drop)
    }

    fn compare_steps(&self, store: &Store, position: &Position, steps: &BTreeSet<u64>) -> Result<Found> {
        let next = steps.last().map_or(0, |last| last + 1);
        let has_last = position.next > 0 && store.get_either(&step_name(position.next - 1), &position.previous).is_ok();
        let is_own = store.last_readable(steps.iter().copied())?.is_some_and(|last| last.writer == position.writer);
        let has_unanswered = is_own && next == position.next + 1 && self.has_pending();

        Ok(match next.cmp(&position.next) {
            _ if has_last && (next == position.next || has_unanswered) => Found::Current,
            std::cmp::Ordering::Less if is_own => Found::OlderCopy,
            std::cmp::Ordering::Greater if is_own && !has_unanswered => Found::OutdatedRoot,
            _ => Found::OtherWriter,
        })
    }

    /// Refuse steps that this root may not continue. Returns whether it discards saves.
    fn expect_continuable(
        &self,
        found: Found,
        takeover: Takeover,
        only_there: impl FnOnce() -> Result<OnlyThere>,
    ) -> Result<bool> {
        let has_unknown_steps = matches!(found, Found::OutdatedRoot | Found::OtherWriter);
        let OnlyThere { has_saves: drops_saves, buckets } =
            if has_unknown_steps && takeover != Takeover::None { only_there()? } else { OnlyThere::default() };
        if let Some(first) = buckets.first().filter(|_| takeover != Takeover::Forced) {
            let saves = if drops_saves { ", and all later saves" } else { "" };
            let text = format!(
                "a takeover would discard the files of {}, which no reachable machine has{saves}",
                listed(&buckets)
            );
            let hint =
                format!("save them first: wizefs offsite rescue FILE {first} --to DIR. Then use --take-over --force");
            return Err(Error::new(Kind::Busy, text).hint(hint));
        }
        if (found == Found::OutdatedRoot || drops_saves) && takeover != Takeover::Forced {
            let text = "this root is older than its store. A takeover would discard all later saves, holds, erasures and token removals";
            let hint = format!("{}. To discard them, use --take-over --force", journal::RESCUE_NEWER);
            return Err(Error::new(Kind::Busy, text).hint(hint));
        }
        if takeover == Takeover::None && has_unknown_steps {
            let error = Error::new(Kind::Busy, "the store has steps that this root does not know as its own");
            return Err(error.hint(journal::TAKE_OVER));
        }
        Ok(drops_saves)
    }

    /// Compare the listing with the index, so that the next round sends what is lacking. `begin` is called before any change.
    fn attach(
        &self,
        store: &Store,
        stop: &Stop,
        takeover: Takeover,
        begin: impl FnOnce(&Position) -> Result<()>,
    ) -> Result<Vec<Warning>> {
        let ledger = &self.offsite.ledger;
        // A root that has removed its store has no position.
        let position = Position::load(ledger, self.slot).or_else(|_| Position::new())?;
        let (steps, listing) = (store.steps()?, store.list()?);
        let found = self.compare_steps(store, &position, &steps)?;
        let drops_saves = self.expect_continuable(found, takeover, || self.only_there(store, &steps, stop))?;

        let mut warnings = Vec::from_iter(self.accept_loss(&listing, takeover, stop)?);
        if matches!(found, Found::OutdatedRoot | Found::OtherWriter) && position.next > 0 {
            warnings.push(warning::store_of_other_root());
        }
        // A member of a cluster may only be behind the others.
        if drops_saves && ledger.standing() != Standing::Together {
            second_history::note(&self.offsite.chain)?;
        }
        begin(&position)?;
        let mut writers = identity::former_writers(ledger, self.slot)?;
        if let Some(writer) = store.last_writer()?.filter(|it| *it != position.writer && !writers.contains(it)) {
            writers.push(writer);
            journal::write(ledger, &[identity::former_writers_row(self.slot, &writers)])?;
        }
        self.state.is_listed.store(false, Ordering::Relaxed);
        if position.next == 0 {
            self.learn_index(store, &steps, stop)?;
        }

        let mut journal = Journal::even_if_stopped(*self, stop)?;
        let has_packs = self.doubt_unlisted(&listing)?;
        if found != Found::Current || !has_packs || !position.objects().iter().all(|name| listing.contains_key(name)) {
            journal.restart(steps.last().map_or(0, |last| last + 1))?;
            warnings.push(warning::ledger_uploaded_again());
        }
        self.forget_absent(&listing)?;
        crate::deletion::retry_refused(ledger, self.slot)?;
        if !self.has_pending() && !journal.note_unknown(&listing)?.is_empty() {
            warnings.push(warning::store_has_unused_objects(DAYS.into()));
        }

        self.change_health(|health| health.stopped = None)?;
        let claimed = journal.finish_pending().and_then(|()| journal.claim());
        let claimed = claimed.and_then(|()| journal.take_back(&listing, &mut api::OffsiteChecked::default()));
        let claimed = claimed.and_then(|()| journal.replace_doubted(&listing));
        warnings.extend(claimed.err().map(|error| warning::store_not_taken_over(&error)));
        Ok(warnings)
    }

    fn only_there(&self, store: &Store, steps: &BTreeSet<u64>, stop: &Stop) -> Result<OnlyThere> {
        let scratch = Scratch::of(&self.offsite.root, self.slot);
        let advance = |_| if stop() { Err(Error::new(Kind::Stopping, "the takeover was interrupted")) } else { Ok(()) };
        let contents = Contents::newest(store, steps, &scratch.0, &advance);
        let opened = contents.and_then(|contents| Ok((contents.open_ledger(&scratch.0, &advance)?, contents)));
        let (stored, contents) = match opened {
            // No rescue could get them back.
            Err(error) if error.kind == Kind::Damaged => return Ok(OnlyThere::default()),
            opened => opened?,
        };

        let mut buckets: Vec<String> = Vec::new();
        for bucket in self.offsite.ledger.buckets()? {
            let has_home_elsewhere =
                self.offsite.agreement.reachable_others().iter().any(|node| node.wallet == bucket.record.owner);
            let is_stored = contents.packs.keys().any(|pack| pack.bucket == bucket.id);
            if is_stored && !has_home_elsewhere && !self.offsite.catalog.has_files_of(&bucket) {
                buckets.push(bucket.record.name.to_string());
            }
        }
        Ok(OnlyThere { has_saves: self.has_unknown_saves(&stored)?, buckets })
    }

    /// Whether another ledger has changes of files that this one lacks.
    fn has_unknown_saves(&self, stored: &Ledger) -> Result<bool> {
        for index in (0..stored.size()).rev() {
            let Some(logged) = stored.transaction_at(index)? else { continue };
            if self.offsite.chain.logged(&logged.txid)?.is_some() {
                break;
            }
            // A rescue records its own return to a snapshot. An erased transaction was a change too.
            if logged.transaction.is_none_or(|it| it.file().is_some_and(|change| change.cause != Cause::Recovered)) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Refuse a listing without versions that only the old copy has, unless that is a takeover. Returns the warning about them.
    fn accept_loss(&self, listing: &Listing, takeover: Takeover, stop: &Stop) -> Result<Option<Warning>> {
        let mut unlisted = self.wanted_packs()?;
        unlisted.retain(|pack, stored| !lists(listing, pack, stored));
        if unlisted.is_empty() {
            return Ok(None);
        }

        let names: HashSet<String> = unlisted.keys().map(|pack| pack.name.clone()).collect();
        let mut lost = self.remote().only_here(Some(&names), stop)?;
        let waiting = self.waiting()?;
        for (pack, stored) in unlisted.iter().filter(|(pack, _)| waiting.contains_key(&pack.object())) {
            *lost.entry(pack.bucket).or_default() += stored.size;
        }
        if lost.is_empty() {
            return Ok(None);
        }

        let lacking = warning::store_copy_lacks(lost.values().sum());
        if takeover == Takeover::None {
            return Err(
                Error::new(Kind::NotKept, lacking.message).hint("finish the copy, or give them up with --take-over")
            );
        }
        lost.keys().try_for_each(|id| self.offsite.holds.refuse(id)).map(|()| Some(lacking))
    }

    /// Returns whether the listing has all packs.
    fn doubt_unlisted(&self, listing: &Listing) -> Result<bool> {
        let mut unlisted = self.remote().stored()?;
        unlisted.retain(|pack, stored| !lists(listing, pack, stored));
        unlisted.keys().try_for_each(|pack| self.doubt(pack)).map(|()| unlisted.is_empty())
    }

    /// The waiting objects that this store does not list are gone, unless they have an only copy and come back.
    fn forget_absent(&self, listing: &Listing) -> Result<()> {
        let (missing, gone): (BTreeMap<String, Waiting>, BTreeMap<String, Waiting>) = self
            .waiting()?
            .into_iter()
            .filter(|(name, _)| !listing.contains_key(name))
            .partition(|(_, waiting)| waiting.pack.is_some() && waiting.reason.may_be_only_copy());

        self.set_waiting(missing.into_iter().map(|(name, old)| (name, Waiting { reason: Reason::Missing, ..old })))?;
        journal::write(
            &self.offsite.ledger,
            &Vec::from_iter(gone.keys().map(|name| Waiting::row(self.slot, name, None))),
        )
    }

    /// After `offsite remove` or a rescue, only the steps know what the packs have.
    fn learn_index(&self, store: &Store, steps: &BTreeSet<u64>, stop: &Stop) -> Result<()> {
        let scratch = Scratch::of(&self.offsite.root, self.slot);
        let advance = |_| if stop() { Err(Error::new(Kind::Stopping, "the takeover was interrupted")) } else { Ok(()) };
        let contents = match Contents::newest(store, steps, &scratch.0, &advance) {
            // Its packs then wait like all unknown objects.
            Err(error) if error.kind == Kind::Damaged => return Ok(()),
            contents => contents?,
        };
        let mut waiting: BTreeMap<String, Waiting> = BTreeMap::new();
        for changes in contents.changes() {
            waiting.extend(changes?.private.iter().filter_map(|(key, value)| Waiting::decode(key, value.as_ref()?)));
        }
        for pack in contents.packs.keys() {
            waiting.remove(&pack.object());
        }
        self.set_waiting(waiting)?;

        // It has missed the erasures since its last step.
        let missed = Erased { was_away: self.leave().is_some(), ..Erased::default() };
        journal::write(&self.offsite.ledger, &missed.rows_for_all(self.slot, &contents))?;
        self.change_health(|health| health.returned_at = Some(contents.last))?;
        Remote::import(&self.offsite.ledger, self.slot, &contents, Changes::default())?;
        self.remote().reload()
    }
}

impl Journal<'_> {
    /// Begin new steps at `next` or later. The next round sends a base.
    fn restart(&mut self, next: u64) -> Result<()> {
        self.remove_pending()?;
        let next = next.max(self.position.next);
        let writer = self.position.writer;
        journal::write(self.ledger(), &[(self.backup.key(Table::Unclaimed), Some(Vec::new()))])?;
        self.note(Position { writer, next, first: next, ..Position::new()? })
    }
}
