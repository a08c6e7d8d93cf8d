//! Takes a store away from a root. Nothing is deleted there.

use crate::backup::Backup;
use crate::{Offsite, journal};
use std::sync::atomic::Ordering;
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::lines::Watch;
use wizefs_api::quantity::size;
use wizefs_api::{self as api, OffsiteChecked, OffsiteRemoved, VersionsMode};
use wizefs_ledger::BucketId;
use wizefs_stores::recovery::Recovery;
use wizefs_stores::settings::{self, Settings};
use wizefs_stores::{Stop, identity, notes};

impl Offsite {
    /// The store with this name, or else the only one.
    fn chosen(&self, name: Option<&str>) -> Result<Backup<'_>> {
        let all = self.all();
        let names = Vec::from_iter(all.iter().map(Backup::name));
        let found = match (name, self.orphan()) {
            (Some(name), _) => all.iter().find(|backup| backup.name() == name.trim().to_lowercase()).copied(),
            (None, Some(slot)) => Some(self.at(slot)),
            (None, None) => all.first().copied().filter(|_| all.len() == 1),
        };
        found.ok_or_else(|| match names.is_empty() {
            true => settings::no_store(),
            false => Error::new(Kind::Usage, format!("name one of the stores of this root: {}", listed(&names)))
                .hint("wizefs offsite remove NAME"),
        })
    }

    /// Send no more. The versions that only this store has are fetched first, unless `force`.
    pub fn remove(&self, name: Option<&str>, force: bool, watch: Watch<'_>) -> Result<OffsiteRemoved> {
        let _changing = self.changing.lock();
        let backup = self.chosen(name)?;
        self.watched(watch, |stop| backup.remove(force, stop))
    }
}

impl Backup<'_> {
    fn remove(&self, force: bool, stop: &Stop) -> Result<OffsiteRemoved> {
        let _checking = crate::backup::lock(&self.state.checking, stop)?;
        let (_writing, remote) = (self.lock(stop)?, self.remote());
        if !force && let Err(error) = self.trust_returned(stop) {
            // Their versions already count as lost.
            tracing::warn!(%error, "cannot look for lost packs");
        }
        let only_here = remote.only_here(None, stop)?;
        let is_kept_here = |id: &BucketId| self.offsite.repositories.mode(id) == VersionsMode::On;
        let wanted: u64 = only_here.iter().filter(|(id, _)| is_kept_here(id)).map(|(_, bytes)| bytes).sum();

        let _protections = if force {
            only_here.keys().try_for_each(|id| self.offsite.holds.refuse(id))?;
            Vec::new()
        } else {
            remote.retrieve_all(stop).map_err(|error| {
                let what = if wanted > 0 { size(wanted) } else { "the permissions of old snapshots".to_owned() };
                let error = Error::new(error.kind, format!("{what} are only in the store: {error}"));
                error.hint(format!("to give up these versions: wizefs offsite remove {}", self.arguments_to_force()))
            })?
        };
        let fetched = if force { 0 } else { wanted };
        let left = only_here.values().sum::<u64>() - fetched;
        let waiting = self.summarise(self.waiting()?.values(), remote.leaving()?)?;

        let ledger = &self.offsite.ledger;
        for writer in identity::writers(ledger, self.slot)? {
            journal::write(ledger, &notes::backed_up(identity::removed_row(writer)))?;
        }
        self.forget()?;
        if left > 0 {
            self.offsite.downloads.fetch_lost_versions()?;
        }
        Ok(OffsiteRemoved {
            v: api::V,
            fetched,
            left: left + waiting.iter().map(|line| line.bytes).sum::<u64>(),
            overfull: self.offsite.versions.overfull(),
        })
    }

    fn arguments_to_force(&self) -> String {
        format!("{} --force", self.subject()).trim_start().to_owned()
    }

    /// The caller holds the lock.
    fn trust_returned(&self, stop: &Stop) -> Result<()> {
        let has_lost = self.waiting()?.values().any(|waiting| waiting.reason.is_lost());
        if !has_lost && self.remote().doubted()?.is_empty() {
            return Ok(());
        }
        let mut journal = self.journal(stop)?;
        let listing = journal.store.list()?;
        journal.take_back(&listing, &mut OffsiteChecked::default())
    }

    /// Remove all that this root knows of the store. The caller holds the lock.
    pub(super) fn forget(&self) -> Result<()> {
        let (root, ledger) = (&self.offsite.root, &self.offsite.ledger);
        let shared = if self.has_others() { &[][..] } else { &notes::SHARED };
        let cleared =
            self.slot.clear_rows(ledger).and_then(|()| shared.iter().try_for_each(|it| ledger.clear_local(it)));
        cleared.and_then(|()| ledger.sync())?;
        self.state.is_listed.store(false, Ordering::Relaxed);

        settings::remove(root, self.slot)?;
        self.remote().reload()?;
        if settings::is_set(root) { Recovery::load(root)?.at(&Settings::readable(root)).save(root) } else { Ok(()) }
    }
}
