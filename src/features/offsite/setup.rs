//! Gives a root its store, changes how it is reached, and takes it away.

use super::erasing::HIDES_DELETED;
use super::journal::{self, Batch, Health, Position};
use super::{Offsite, Times, reattach, workers};
use crate::api::lines::Watch;
use crate::api::{self, AddOffsite, OffsiteAdded, OffsiteRemoved};
use crate::error::{Error, Kind, Result};
use crate::node::copies::Copies;
use crate::node::errors;
use crate::node::versions::Holds;
use crate::offsite::credentials::Credentials;
use crate::offsite::recovery::Recovery;
use crate::offsite::settings::{self, Address, Settings};
use crate::offsite::{Deleted, Stop, Store};
use crate::terminal::size;
use crate::web::Certificates;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// A path without links, even if its end does not exist yet.
fn resolved(path: &Path) -> PathBuf {
    let resolve = |above: &Path| Some(above.canonicalize().ok()?.join(path.strip_prefix(above).ok()?));
    path.ancestors().find_map(resolve).unwrap_or_else(|| path.to_owned())
}

fn in_use(address: &Address) -> Error {
    let error = Error::new(Kind::Busy, format!("{address} is a store already"));
    error.hint("each root needs a new prefix or folder. wizefs offsite rescue gets back what is there, and its recovery file with --take-over continues it")
}

impl Offsite<'_> {
    /// Refuse a folder whose files would be sent into itself, or would go with the root.
    fn expect_apart(&self, address: &Address) -> Result<()> {
        let Address::Folder(path) = address else { return Ok(()) };
        let backings = self.node.backings().into_iter().map(|(_, backing)| backing);
        let taken = backings.chain(crate::node::our_mounts()?).chain([self.node.root().path().to_owned()]);
        let path = resolved(path);
        match taken.map(|other| resolved(&other)).find(|other| path.starts_with(other)) {
            Some(other) => Err(Error::new(Kind::Usage, format!("the store cannot be inside {}", other.display()))
                .hint("choose a folder on another disk")),
            None => Ok(()),
        }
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

        let key = match request.key.as_deref().filter(|_| matches!(address, Address::S3(_))) {
            Some(text) => {
                Some(Credentials::parse(text.as_bytes(), None).map_err(|why| Credentials::unusable("the key", &why))?)
            }
            // A folder needs none, and S3 says that it is missing.
            None => old.and_then(|_| Credentials::load(self.node.root()).ok()),
        };
        Ok((settings, key))
    }

    /// Begin to send to a store. One that this root has used is continued, at any address.
    pub(super) fn add(&self, request: &AddOffsite) -> Result<OffsiteAdded> {
        let root = self.node.root();
        crate::root::trial::expect_original(root.path())?;
        let old = Settings::load(root)?;
        let (mut settings, key) = self.requested(request, old.as_ref())?;
        let address = settings.address()?;

        let is_known = old.is_some() || request.recovery.is_some();
        let recovery = match (&old, &request.recovery) {
            (Some(_), _) => Recovery::load(root)?,
            (None, Some(text)) => Recovery::parse(text.as_bytes(), "the recovery file")?,
            (None, None) => Store::create(&address).and_then(|()| Recovery::generate(self.node.ledger().vkey()))?,
        };
        if old.is_none() && recovery.log != Some(self.node.ledger().vkey()) {
            let error = Error::new(Kind::FileExists, "the recovery file exists, and belongs to another root");
            return Err(error.hint("name a new file"));
        }
        let recovery = recovery.at(&settings);

        let stop = self.until_stopping();
        let mut store = Store::new(&settings, key.as_ref(), &recovery, Arc::clone(&stop))?;
        let has_moved = old.as_ref().is_some_and(|old| old.store != settings.store);
        if has_moved || is_known && old.is_none() {
            reattach::expect_known(&store, &address, old.as_ref())?;
        }
        let mut warnings: Vec<String> = Vec::new();
        match store.probe() {
            Ok(probed) => {
                settings.is_conditional = probed.is_conditional;
                warnings.extend(match probed.deleted {
                    Ok(Deleted::Gone) => None,
                    Ok(Deleted::Hidden) => Some(HIDES_DELETED.to_owned()),
                    Err(error) => Some(format!("the store refuses to delete, so erased data stays there: {error}")),
                });
            }
            // A full store must be attached before it can be emptied.
            Err(error) if error.kind == Kind::NoSpace && is_known => {
                settings.is_conditional = old.as_ref().is_some_and(|old| old.is_conditional && !has_moved);
                warnings.push(error.message);
            }
            Err(error) => return Err(error),
        }

        let save = || {
            key.iter().try_for_each(|key| key.save(root))?;
            recovery.save(root).and_then(|()| settings.save(root)).and_then(|()| self.remote().attach())
        };
        if !is_known {
            self.begin(&store, &address, &stop, save)?;
        } else if has_moved || old.is_none() || request.take_over || Health::load(self.node.ledger())?.stopped.is_some()
        {
            warnings.extend(self.reattach(&store, &stop, request, save)?);
        } else {
            save()?;
        }
        if has_moved {
            warnings.push("earlier recovery files name the old address, so a rescue with them needs --from".to_owned());
        }
        let present = if old.is_none() { self.remote().keep_present()? } else { Vec::new() };

        *self.state.times.lock() = Times::default();
        self.node.runner().forget(&super::SENDER, crate::runner::ONLY);
        let buckets = self.node.buckets()?;
        Ok(OffsiteAdded {
            v: api::V,
            new: old.is_none(),
            buckets: buckets.len() as u64,
            bytes: buckets.iter().map(|bucket| bucket.bytes).sum(),
            present,
            warnings,
            conditional: settings.is_conditional,
            same_disk: self.is_on_same_disk(),
            recovery: recovery.to_text().to_string(),
            store: settings.store,
        })
    }

    /// Take a new store with its first step.
    fn begin(&self, store: &Store, address: &Address, stop: &Stop, save: impl FnOnce() -> Result<()>) -> Result<()> {
        let (_writing, ledger) = (self.lock(stop)?, self.node.ledger());
        if settings::is_set(self.node.root()) || !self.remote().stored()?.is_empty() {
            let error = Error::new(Kind::ConfigChange, "this root still counts on an earlier store");
            return Err(error.hint("wizefs offsite remove ends that"));
        }
        if !store.list()?.is_empty() {
            return Err(in_use(address));
        }
        self.forget_store()?;
        let (position, health) = (Position::new()?, Health { since_us: api::now_us(), ..Health::default() });
        journal::write(ledger, &[position.row(), health.row()])?;
        let claimed = save().and_then(|()| self.journal(stop)?.commit(Batch::default(), position));
        if let Err(error) = claimed {
            self.forget_store()?;
            return Err(if error.kind == Kind::Busy { in_use(address) } else { error });
        }
        Ok(())
    }

    fn forget_store(&self) -> Result<()> {
        let ledger = self.node.ledger();
        self.remote().detach()?;
        ledger.clear_local(journal::ROWS).and_then(|()| ledger.sync()).map_err(errors::ledger)?;
        self.state.is_listed.store(false, Ordering::Relaxed);
        // A bucket that was opened in between has the store again.
        settings::remove(self.node.root()).and_then(|()| self.remote().detach())
    }

    /// Send no more. What only the store has is fetched first, unless `force`. Nothing is deleted there.
    pub(super) fn remove(&self, force: bool, watch: Watch<'_>) -> Result<OffsiteRemoved> {
        if !settings::is_set(self.node.root()) && self.remote().stored()?.is_empty() {
            Settings::expect(self.node.root())?;
        }
        self.watched(watch, |stop| {
            let (_writing, all) = (self.lock(stop)?, self.remote().all()?);
            let remote = || all.values().map(|packs| packs.spread().remote).sum::<u64>();
            for (id, _) in all.iter().filter(|(_, packs)| force && packs.spread().remote > 0) {
                Holds::of(self.node).refuse(id)?;
            }
            all.values().for_each(|packs| packs.set_eviction(false));
            if !force && let Err(error) = self.fetch_returned(stop) {
                // Their versions already count as lost.
                tracing::warn!(%error, "cannot look for lost packs");
            }
            let wanted = remote();
            let fetched = if force { Ok(()) } else { self.fetch_all(stop) };
            if let Err(error) = fetched {
                all.values().for_each(|packs| packs.set_eviction(true));
                let error = Error::new(error.kind, format!("{} are only in the store: {error}", size(remote())));
                return Err(error.hint("to give up these versions: wizefs offsite remove --force"));
            }
            let (left, overfull) = (remote(), self.remote().overfull());
            let waiting: u64 = self.summarise(self.waiting()?.values())?.iter().map(|line| line.bytes).sum();
            if let Err(error) = self.remote().keep_lists(|_| true) {
                // A full disk must not prevent the removal.
                tracing::warn!(%error, "large versions may not come back if this store is added again");
            }
            self.forget_store()?;
            if left > 0 {
                Copies::of(self.node).fetch_lost_versions()?;
            }
            Ok(OffsiteRemoved { v: api::V, fetched: wanted.saturating_sub(left), left: left + waiting, overfull })
        })
    }

    fn fetch_all(&self, stop: &Stop) -> Result<()> {
        let (all, no_room) = (self.remote().all()?, || Error::new(Kind::NoSpace, "the disk has no room for them"));
        for packs in all.values() {
            if packs.spread().remote > 0 && packs.bytes() > packs.capacity(u64::MAX).map_err(errors::fs)? {
                return Err(no_room());
            }
            workers::each(&packs.remote_packs(), |(name, _)| match stop() {
                true => Err(Error::new(Kind::Failed, "the work was stopped")),
                false => packs.fetch(name).map_err(errors::fs),
            })?;
            // Packs that come back are not synced, and a power cut may have damaged those from earlier.
            packs.check(&mut |_| std::ops::ControlFlow::Continue(())).map_err(errors::fs)?;
        }
        if all.values().any(|packs| packs.spread().remote > 0) {
            return Err(no_room());
        }
        let folder = self.node.root().path().join("versions");
        let synced = File::open(folder).map_or(Ok(()), |folder| rustix::fs::syncfs(&folder));
        synced.map_err(|errno| errors::fs(errno.into()))
    }
}
