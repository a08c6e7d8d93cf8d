//! Gives a root a store, and changes how it is reached.

use crate::Offsite;
use crate::backup::Backup;
use crate::journal::{self, Batch, Health, Position};
use crate::reattach::{self, Takeover};
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::warning::{self, Warning};
use wizefs_api::{self as api, AddOffsite, OffsiteAdded};
use wizefs_stores::apart::{self, resolved};
use wizefs_stores::credentials::Credentials;
use wizefs_stores::recovery::Recovery;
use wizefs_stores::settings::{self, Address, Settings};
use wizefs_stores::{Deleted, Slot, Stop, Store, Table, identity, notes};
use wizefs_web::Certificates;

/// What `add` does with a place.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Addition {
    /// It begins a store there.
    New,
    /// It continues a store of this root that has moved, was removed, or has had another writer.
    Reattached,
    /// It changes only the settings.
    Changed,
}

fn in_use(address: &Address) -> Error {
    let error = Error::new(Kind::Busy, format!("{address} is a store already"));
    error.hint("each root needs a new prefix or folder. wizefs offsite rescue gets back what is there, and its recovery file with --take-over continues it")
}

impl Offsite {
    /// Refuse a folder whose files would be sent into itself, or would go with the root.
    fn expect_apart(&self, address: &Address) -> Result<()> {
        let Address::Folder(path) = address else { return Ok(()) };
        wizefs_datadir::root::container::expect_volume(&self.root, path, "the store")?;
        let backings = self.catalog.backings().into_iter().map(|(_, backing)| backing);
        let taken =
            backings.chain(wizefs_storage::catalog::mountpoint::our_mounts()?).chain([self.root.path().to_owned()]);
        let path = resolved(path);
        match taken.map(|other| resolved(&other)).find(|other| path.starts_with(other)) {
            Some(other) => Err(Error::new(Kind::Usage, format!("the store cannot be inside {}", other.display()))
                .hint("choose a folder on another disk")),
            None => Ok(()),
        }
    }

    /// A slot whose store has lost its settings.
    pub(super) fn orphan(&self) -> Option<Slot> {
        // Rows that cannot be read fail the next round.
        let has_packs = |slot: &Slot| slot.has_rows(&self.ledger, Table::Pack, &[]).unwrap_or(false);
        Slot::all().find(|slot| has_packs(slot) && !slot.is_used(&self.root))
    }

    /// The store that a request is about, unless it is a new one. Without a name, that is the one at its address, or else `main`.
    fn meant(&self, request: &AddOffsite, address: &Address) -> Result<Option<Settings>> {
        let root = &self.root;
        let mut all = self.all().iter().map(Backup::settings).collect::<Result<Vec<Settings>>>()?;
        if let Some(name) = request.name.as_deref().map(settings::checked_name).transpose()? {
            return Ok(all.into_iter().find(|settings| settings.name == name));
        }
        if all.len() < 2 || self.orphan().is_some() {
            return Ok(all.pop().filter(|_| self.orphan().is_none()));
        }

        if let Address::Folder(_) = address
            && let store =
                Store::new(&Settings::new(address, None, None)?, None, &Recovery::load(root)?, Arc::new(|| false))?
            && let Some(writer) = reattach::last_writer(&store, address)?
            && let Some(found) = identity::store_of(root, &self.ledger, writer)?
        {
            return Ok(Some(found));
        }
        let names = wizefs_api::error::listed(&Vec::from_iter(all.iter().map(|settings| settings.name.clone())));
        all.retain(|settings| settings.store == address.to_string());
        match all.pop().filter(|_| all.is_empty()) {
            Some(only) => Ok(Some(only)),
            None => Err(Error::new(Kind::ConfigChange, format!("this root has the stores {names}"))
                .hint("say with --as NAME which one this is, or give a new name for a further store")),
        }
    }

    fn free_slot(&self) -> Result<Slot> {
        let free = self.orphan().or_else(|| Slot::all().find(|slot| !slot.is_used(&self.root)));
        free.ok_or_else(|| {
            let error = Error::new(Kind::ConfigChange, format!("a root can have {} stores", Slot::COUNT));
            error.hint("wizefs offsite remove NAME ends one")
        })
    }

    /// The settings and the key that a request asks for. What it leaves out stays as it is.
    fn requested(&self, request: &AddOffsite, old: Option<&Settings>) -> Result<(Settings, Option<Credentials>)> {
        let address = Address::parse(&request.store)?;
        if !request.insecure && old.is_none_or(|old| old.store != address.to_string()) {
            address.expect_secure()?;
        }
        self.expect_apart(&address)?;

        let region = request.region.as_deref().or(old.map(|old| old.region.as_str()));
        let mut settings = Settings::new(&address, region, request.every.or(old.map(|old| old.every)))?;
        settings.ca = request.ca.clone().map(Certificates).or(old.map(|old| old.ca.clone())).unwrap_or_default();
        match old {
            Some(old) => settings = settings.with_rules_of(old),
            None => settings.slot = self.free_slot()?,
        }
        if let Some(name) = &request.name {
            settings.name = settings::checked_name(name)?;
        }
        settings.away = request.away.or(settings.away);
        settings.keep = request.keep.or(settings.keep.filter(|_| !request.keep_all));

        let key = match request.key.as_deref().filter(|_| matches!(address, Address::S3(_))) {
            Some(text) => {
                Some(Credentials::parse(text.as_bytes(), None).map_err(|why| Credentials::unusable("the key", &why))?)
            }
            // A folder needs none, and S3 says that it is missing.
            None => old.and_then(|old| Credentials::load(&self.root, old).ok()),
        };
        Ok((settings, key))
    }

    /// All stores of a root have one key.
    fn recovery_for(&self, request: &AddOffsite) -> Result<Recovery> {
        let (root, log) = (&self.root, self.ledger.vkey());
        if settings::is_set(root) {
            return Recovery::load(root);
        }
        let Some(text) = &request.recovery else { return Recovery::generate(log) };
        let recovery = Recovery::parse(text.as_bytes(), "the recovery file")?;
        if recovery.log != Some(log) {
            let error = Error::new(Kind::FileExists, "the recovery file exists, and belongs to another root");
            return Err(error.hint("name a new file"));
        }
        Ok(recovery)
    }

    /// Look at the place. Nothing is written there.
    fn judge_place(
        &self,
        request: &AddOffsite,
        old: Option<&Settings>,
        (settings, store): (&Settings, &Store),
    ) -> Result<Addition> {
        let (root, address) = (&self.root, settings.address()?);
        let is_first = !settings::is_set(root);
        if is_first && request.recovery.is_none() {
            return Ok(Addition::New);
        }
        let backup = self.at(settings.slot);
        let is_as_before = old.is_some_and(|old| old.store == settings.store);
        if is_as_before && !request.take_over && backup.health()?.stopped.is_none() {
            // A disk in a drawer must not lose versions by an order that was given in its absence.
            let days = |settings: &Settings| settings.keep.unwrap_or(u32::MAX);
            if old.is_some_and(|old| days(settings) < days(old)) {
                identity::expect_no_other(root, &self.ledger, settings.slot, store)?;
            }
            return Ok(Addition::Changed);
        }

        let Some(writer) = reattach::last_writer(store, &address)? else {
            return match old {
                None if !is_first => Ok(Addition::New),
                Some(_) if is_as_before && !backup.has_others() => Ok(Addition::Reattached),
                _ => Err(reattach::unknown_place(&address, old)),
            };
        };
        match identity::store_of(root, &self.ledger, writer)?.filter(|found| found.slot != settings.slot) {
            Some(other) => Err(Error::new(Kind::ConfigChange, format!("{address} has the store {}", other.name))
                .hint("each store needs its own disk, folder or prefix, so mount the other disk first")),
            None => Ok(Addition::Reattached),
        }
    }

    /// Begin to send to a store. One that this root has used is continued, at any address.
    pub fn add(&self, request: &AddOffsite) -> Result<OffsiteAdded> {
        let root = &self.root;
        wizefs_datadir::root::trial::expect_original(root.path())?;
        let _changing = self.changing.lock();
        let old = self.meant(request, &Address::parse(&request.store)?)?;
        let (mut settings, key) = self.requested(request, old.as_ref())?;
        let (backup, address, recovery) = (self.at(settings.slot), settings.address()?, self.recovery_for(request)?);

        if old.as_ref().is_none_or(|old| old.store != settings.store) {
            apart::check_backup_place(&address, &recovery)?;
        }

        let stop = backup.until_stopping();
        let mut store = Store::new(&settings, key.as_ref(), &recovery, Arc::clone(&stop))?;
        let addition = self.judge_place(request, old.as_ref(), (&settings, &store))?;
        if addition == Addition::New {
            Store::create(&address)?;
        }
        let has_moved = old.as_ref().is_some_and(|old| old.store != settings.store);
        settings.is_conditional = old.as_ref().is_some_and(|old| old.is_conditional && !has_moved);
        let mut warnings = Vec::from_iter(probe(&mut store, &mut settings, addition)?);

        let is_first = !settings::is_set(root);
        let save = || {
            if is_first && request.recovery.is_none() {
                settings::save_secret(root, Slot::FIRST, settings::UNSAVED_FILE, &[])?;
            }
            backup.save(&settings, key.as_ref(), &recovery, old.is_none())
        };
        match addition {
            Addition::New => backup.begin(&store, &address, &stop, save)?,
            Addition::Reattached => warnings.extend(backup.reattach(&store, &stop, takeover_of(request), save)?),
            Addition::Changed => save()?,
        }
        if has_moved {
            warnings.push(warning::store_moved());
        }
        let present = if is_first { self.versions.keep_present()? } else { Vec::new() };
        self.all().iter().for_each(Backup::forget_rounds);

        let buckets = self.buckets.buckets()?;
        Ok(OffsiteAdded {
            v: api::V,
            new: old.is_none(),
            buckets: buckets.len() as u64,
            bytes: buckets.iter().map(|bucket| bucket.bytes).sum(),
            present,
            warnings,
            conditional: settings.is_conditional,
            same_disk: backup.is_on_same_disk(),
            recovery: Recovery::load(root)?.to_text().to_string(),
            name: settings.name,
            keep: settings.keep,
            store: settings.store,
        })
    }

    /// Hand out the recovery file to a client that saves it, or has just done so.
    pub fn hand_out_recovery(&self) -> Result<api::OffsiteRecovery> {
        let (root, _changing) = (&self.root, self.changing.lock());
        self.expect_any()?;
        let recovery = Recovery::load(root)?.to_text().to_string();
        settings::remove_file(root, Slot::FIRST, settings::UNSAVED_FILE)?;
        Ok(api::OffsiteRecovery { v: api::V, recovery })
    }
}

fn takeover_of(request: &AddOffsite) -> Takeover {
    match (request.take_over, request.force) {
        (false, _) => Takeover::None,
        (true, false) => Takeover::Allowed,
        (true, true) => Takeover::Forced,
    }
}

/// Try a test object, and note in the settings what it shows. Returns a warning.
fn probe(store: &mut Store, settings: &mut Settings, addition: Addition) -> Result<Option<Warning>> {
    let probed = match store.probe() {
        // A full store must be attached before it can be emptied.
        Err(error) if error.kind == Kind::NoSpace && addition != Addition::New => {
            return Ok(Some(warning::store_full(&error)));
        }
        probed => probed?,
    };
    settings.is_conditional = probed.is_conditional;
    Ok(match probed.deleted {
        Ok(Deleted::Gone) => None,
        Ok(Deleted::Hidden) => Some(warning::store_hides_deleted()),
        Err(error) => Some(warning::store_refuses_deletion(&error)),
    })
}

impl Backup<'_> {
    fn save(&self, settings: &Settings, key: Option<&Credentials>, recovery: &Recovery, is_new: bool) -> Result<()> {
        let root = &self.offsite.root;
        // The notes so far are about the other stores.
        if settings::is_set(root) {
            notes::distribute(root, &self.offsite.ledger)?;
        }
        let mut all = Settings::readable(root);
        all.retain(|other| other.slot != self.slot);
        all.push(settings.clone());
        all.sort_by_key(|settings| settings.slot);

        key.iter().try_for_each(|key| key.save(root, self.slot))?;
        recovery.clone().at(&all).save(root)?;
        settings.save(root)?;
        self.remote().reconnect();
        if is_new { self.remote().reload() } else { Ok(()) }
    }

    /// Take a new store with its first step.
    fn begin(&self, store: &Store, address: &Address, stop: &Stop, save: impl FnOnce() -> Result<()>) -> Result<()> {
        let (_writing, ledger) = (self.lock(stop)?, &self.offsite.ledger);
        if !self.remote().stored()?.is_empty() {
            let error = Error::new(Kind::ConfigChange, "this root still counts on an earlier store");
            return Err(error.hint("wizefs offsite remove ends that"));
        }
        if !store.list()?.is_empty() {
            return Err(in_use(address));
        }
        self.forget()?;
        let (position, health) = (Position::new()?, Health { since_us: api::now_us(), ..Health::default() });
        journal::write(ledger, &[position.row(self.slot), health.row(self.slot)])?;
        let claimed = save().and_then(|()| self.journal(stop)?.commit(Batch::default(), position));
        if let Err(error) = claimed {
            self.forget()?;
            return Err(if error.kind == Kind::Busy { in_use(address) } else { error });
        }
        Ok(())
    }
}
