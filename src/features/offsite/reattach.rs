//! Continues a store that has moved, a copy of it, or one that another machine has written to. A store is known by its steps.

use super::Offsite;
use super::check::Scratch;
use super::journal::{self, Health, Journal, Position, UNCLAIMED};
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::node::chain::second_history;
use crate::node::errors;
use crate::node::versions::Holds;
use crate::offsite::format::{PackName, StoredPack, step_name};
use crate::offsite::rebuild::Contents;
use crate::offsite::settings::{Address, Settings};
use crate::offsite::waiting::{DAYS, Reason, Waiting};
use crate::offsite::{Listing, Stop, Store};
use crate::terminal::size;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use wizefs_ledger::{Cause, Standing};

/// Refuse a place whose steps the recovery file does not open. Nothing is written there.
pub(super) fn expect_known(store: &Store, address: &Address, old: Option<&Settings>) -> Result<()> {
    let steps = match store.steps() {
        Err(error) if error.kind == Kind::Unreachable && matches!(address, Address::Folder(_)) => BTreeSet::new(),
        steps => steps?,
    };
    if store.last_readable(steps.into_iter())?.is_some() {
        return Ok(());
    }

    Err(match old {
        Some(old) => {
            let text = format!("this root has a store already: {}, and {address} is not a copy of it", old.store);
            Error::new(Kind::ConfigChange, text)
                .hint("copy that store there first, or end it with wizefs offsite remove")
        }
        None => Error::new(Kind::FileExists, format!("the recovery file exists, and opens no store at {address}"))
            .hint("for a new store, name a new file"),
    })
}

fn lists(listing: &Listing, pack: &PackName, stored: &StoredPack) -> bool {
    listing.get(&pack.object()).is_some_and(|listed| listed.size == stored.object.size)
}

impl Offsite<'_> {
    /// Use this store from now on; `save` writes its settings. Returns what the user must know.
    pub(super) fn reattach(
        &self,
        store: &Store,
        stop: &Stop,
        request: &api::AddOffsite,
        save: impl FnOnce() -> Result<()>,
    ) -> Result<Vec<String>> {
        let _checking = super::lock(&self.state.checking, stop)?;
        let _writing = self.lock(stop)?;
        let ledger = self.node.ledger();
        // A root that has removed its store has no position.
        let position = Position::load(ledger).or_else(|_| Position::new())?;
        let steps = store.steps()?;
        let listing = store.list()?;

        let next = steps.last().map_or(0, |last| last + 1);
        let has_last = position.next > 0 && store.get_either(&step_name(position.next - 1), &position.previous).is_ok();
        let is_own = store.last_readable(steps.iter().copied())?.is_some_and(|last| last.writer == position.writer);
        let has_unanswered = is_own && next == position.next + 1 && journal::has_pending(self.node);
        let is_at_end = has_last && (next == position.next || has_unanswered);
        let is_older_copy = is_own && next < position.next;
        let is_root_outdated = is_own && next > position.next && !has_unanswered;
        let has_unknown_steps = !is_at_end && !is_older_copy;
        let drops_saves = has_unknown_steps && request.take_over && self.has_unknown_saves(store, &steps, stop)?;
        if (is_root_outdated || drops_saves) && !request.force {
            let text = "this root is older than its store. A takeover would discard all later saves, holds, erasures and token removals";
            let hint = format!("{}. To discard them, use --take-over --force", journal::RESCUE_NEWER);
            return Err(Error::new(Kind::Busy, text).hint(hint));
        }
        if !request.take_over && has_unknown_steps {
            let error = Error::new(Kind::Busy, "the store has steps that this root does not know as its own");
            return Err(error.hint(journal::TAKE_OVER));
        }
        let mut warnings = Vec::from_iter(self.accept_loss(&listing, request.take_over)?);
        if has_unknown_steps && position.next > 0 {
            warnings.push("repeat all holds, erasures and token removals that only the other root had".to_owned());
        }
        // A member of a cluster may only be behind the others.
        if drops_saves && ledger.standing() != Standing::Together {
            second_history::note(self.node)?;
        }

        // No test of another place says anything about this one.
        let unfinished = Error::new(Kind::Busy, "the change of the store is not finished").hint(journal::TAKE_OVER);
        let stopped = Some(api::ErrorBody::from(&unfinished).error);
        journal::write(
            ledger,
            &[position.row(), Health { stopped, since_us: api::now_us(), ..Health::default() }.row()],
        )?;
        self.state.is_listed.store(false, Ordering::Relaxed);
        save()?;

        let mut journal = Journal::even_if_stopped(*self, stop)?;
        if position.next == 0 {
            warnings.extend(self.learn_packs(store, &steps)?);
        }
        let has_packs = self.remote().stored()?.iter().all(|(pack, stored)| lists(&listing, pack, stored));
        if !is_at_end || !has_packs || !position.objects().iter().all(|name| listing.contains_key(name)) {
            journal.restart(&listing, next)?;
            warnings.push("the ledger is uploaded again".to_owned());
        }
        self.forget_absent(&listing)?;
        super::deletion::retry_refused(ledger)?;
        if !journal::has_pending(self.node) && !journal.note_unknown(&listing)?.is_empty() {
            warnings.push(format!(
                "objects that this root does not use may contain erased data. They stay for {DAYS} days, or until: wizefs offsite prune"
            ));
        }

        Health::change(self.node, |health| health.stopped = None)?;
        warnings.extend(
            journal
                .finish_pending()
                .and_then(|()| journal.claim())
                .err()
                .map(|error| format!("the store is not taken over yet: {error}")),
        );
        Ok(warnings)
    }

    /// Whether the ledger in the store has changes of files that this one lacks.
    fn has_unknown_saves(&self, store: &Store, steps: &BTreeSet<u64>, stop: &Stop) -> Result<bool> {
        let scratch = Scratch::of(self.node.root());
        let advance = |_| if stop() { Err(Error::new(Kind::Stopping, "the takeover was interrupted")) } else { Ok(()) };
        let contents = Contents::newest(store, steps, &scratch.0, &advance);
        let stored = match contents.and_then(|contents| contents.open_ledger(&scratch.0, &advance)) {
            // No rescue could get them back.
            Err(error) if error.kind == Kind::Damaged => return Ok(false),
            stored => stored?,
        };

        for index in (0..stored.size()).rev() {
            let Some(logged) = stored.transaction_at(index).map_err(errors::ledger)? else { continue };
            if self.node.logged(&logged.txid)?.is_some() {
                break;
            }
            // A rescue records its own return to a snapshot. An erased transaction was a change too.
            if logged.transaction.is_none_or(|it| it.file().is_some_and(|change| change.cause != Cause::Recovered)) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Refuse a listing without packs that only the old store has, unless `is_forced`. Returns the warning about them.
    fn accept_loss(&self, listing: &Listing, is_forced: bool) -> Result<Option<String>> {
        let mut lost: Vec<(PackName, StoredPack)> = Vec::new();
        for (pack, stored) in self.wanted_packs()? {
            if !lists(listing, &pack, &stored) && self.is_intact_here(&pack, &stored)? != Some(true) {
                lost.push((pack, stored));
            }
        }
        if lost.is_empty() {
            return Ok(None);
        }

        let bytes = size(lost.iter().map(|(_, stored)| stored.size).sum());
        let text = format!("this copy lacks {bytes} of versions and deleted files that are not on this machine");
        if !is_forced {
            return Err(Error::new(Kind::NOT_KEPT, text).hint("finish the copy, or give them up with --take-over"));
        }
        let buckets: BTreeSet<_> = lost.iter().map(|(pack, _)| pack.bucket).collect();
        buckets.iter().try_for_each(|id| Holds::of(self.node).refuse(id)).map(|()| Some(text))
    }

    /// The waiting objects that this store does not list are gone, unless they have an only copy and come back.
    fn forget_absent(&self, listing: &Listing) -> Result<()> {
        let (missing, gone): (BTreeMap<String, Waiting>, BTreeMap<String, Waiting>) = self
            .waiting()?
            .into_iter()
            .filter(|(name, _)| !listing.contains_key(name))
            .partition(|(_, waiting)| waiting.pack.is_some() && waiting.reason.may_be_only_copy());

        self.set_waiting(missing.into_iter().map(|(name, old)| (name, Waiting { reason: Reason::Missing, ..old })))?;
        journal::write(self.node.ledger(), &Vec::from_iter(gone.keys().map(|name| Waiting::row(name, None))))
    }

    /// After `offsite remove`, only the steps know what the packs are. Returns a warning if some have versions that are not here.
    fn learn_packs(&self, store: &Store, steps: &BTreeSet<u64>) -> Result<Option<String>> {
        let contents = match Contents::newest(store, steps, &Scratch::of(self.node.root()).0, &|_| Ok(())) {
            // Its packs then wait like all unknown objects.
            Err(error) if error.kind == Kind::Damaged => return Ok(None),
            contents => contents?,
        };
        let mut waiting: BTreeMap<String, Waiting> = BTreeMap::new();
        for changes in contents.changes() {
            waiting.extend(changes?.private.iter().filter_map(|(key, value)| Waiting::decode(key, value.as_ref()?)));
        }
        self.set_waiting(waiting)?;

        let mut here: Vec<(PackName, StoredPack)> = Vec::new();
        let mut absent: Vec<(PackName, StoredPack)> = Vec::new();
        for (pack, stored) in contents.packs {
            let list = if self.is_intact_here(&pack, &stored)? == Some(true) { &mut here } else { &mut absent };
            list.push((pack, stored));
        }
        // The next upload ends this wait.
        self.retire(&here, Reason::Removed)?;
        self.retire(&absent, Reason::Missing)?;
        Ok((!absent.is_empty())
            .then(|| "wizefs offsite check brings back the versions that only this store has".to_owned()))
    }
}

impl Journal<'_> {
    /// Begin new steps at `next` or later. The next round sends a base, and the packs that the store lacks.
    fn restart(&mut self, listing: &Listing, next: u64) -> Result<()> {
        self.remove_pending()?;
        let next = next.max(self.position.next);
        let Position { writer, lost, .. } = self.position.clone();
        journal::write(self.ledger(), &[(UNCLAIMED.to_vec(), Some(Vec::new()))])?;
        self.note(Position { writer, next, first: next, lost, ..Position::new()? })?;

        self.offsite.remote().keep_lists(|pack| !listing.contains_key(&pack.object()))?;
        for (pack, stored) in self.offsite.remote().stored()? {
            // A check salvages a pack that is only cut short.
            let is_only_copy = || {
                Ok::<_, Error>(
                    listing.contains_key(&pack.object()) && self.offsite.is_intact_here(&pack, &stored)?.is_none(),
                )
            };
            if !lists(listing, &pack, &stored) && !is_only_copy()? {
                self.replace_missing(&pack, &stored)?;
            }
        }
        Ok(())
    }
}
