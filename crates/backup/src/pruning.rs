//! Says what is going to leave a store, and `offsite prune`, which deletes it now.

use crate::backup::Backup;
use crate::{Offsite, deletion};
use std::collections::BTreeMap;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::lines::Watch;
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, OffsitePruned, OffsiteWaiting};
use wizefs_ledger::BucketId;
use wizefs_storage::repositories::Leaving;
use wizefs_storage::versions::store_sweep::Consent;
use wizefs_stores::Stop;
use wizefs_stores::format::{PackName, StoredPack};
use wizefs_stores::waiting::{Reason, Waiting};

/// What a prune is about: the buckets that have had one name, or else the objects that no step names and all announced erasures.
#[derive(Clone, Copy)]
enum Scope<'a> {
    Buckets(&'a [BucketId]),
    Unnamed,
}

impl Scope<'_> {
    fn has(self, bucket: Option<BucketId>) -> bool {
        match self {
            Scope::Buckets(ids) => bucket.is_some_and(|id| ids.contains(&id)),
            Scope::Unnamed => bucket.is_none(),
        }
    }

    fn consent(self, bucket: &BucketId) -> Consent {
        if self.has(None) || self.has(Some(*bucket)) { Consent::Given } else { Consent::NotAsked }
    }
}

impl Offsite {
    /// Prune each store that is there.
    pub fn prune(&self, name: Option<&BucketName>, dry_run: bool, watch: Watch<'_>) -> Result<OffsitePruned> {
        self.expect_any()?;
        let ids = name.map(|name| self.prunable(name)).transpose()?;
        let scope = ids.as_deref().map_or(Scope::Unnamed, Scope::Buckets);

        self.watched(watch, |stop| {
            let connected = self.connected(stop)?;
            let results: Vec<_> = connected.iter().map(|it| it.named(it.prune(scope, dry_run, stop))).collect();
            let mut all = OffsitePruned {
                v: api::V,
                dry_run,
                unknown: 0,
                deleted: Vec::new(),
                absent: Vec::new(),
                warnings: Vec::new(),
            };
            for pruned in results {
                let (deleted, unknown) = pruned?;
                all.deleted.extend(deleted);
                all.unknown += unknown;
            }
            let absent = self.all().into_iter().filter(|backup| connected.iter().all(|it| it.slot != backup.slot));
            all.absent = absent.map(|backup| backup.name()).collect();
            all.warnings.extend(self.hidden_deletions().filter(|_| !all.deleted.is_empty()));
            if let Some(name) = name {
                all.warnings.extend(self.versions.stays_in_deleted(name)?);
            }
            Ok(all)
        })
    }

    fn prunable(&self, name: &BucketName) -> Result<Vec<BucketId>> {
        let ids = self.ids_of(name, |_| true)?;
        if ids.is_empty() {
            return Err(Error::new(Kind::BucketUnknown, format!("no bucket was ever called {name}")));
        }
        ids.iter().try_for_each(|id| self.holds.refuse(id)).map(|()| ids)
    }
}

impl Backup<'_> {
    /// One line for each bucket of which these objects and contents are former ones.
    pub(super) fn summarise<'w>(
        &self,
        objects: impl Iterator<Item = &'w Waiting>,
        contents: Vec<(BucketId, Leaving)>,
    ) -> Result<Vec<OffsiteWaiting>> {
        let is_copy = |it: &Waiting| matches!(it.reason, Reason::Merged | Reason::Replaced | Reason::Missing);
        let objects = objects.filter(|waiting| !waiting.is_deleted() && !is_copy(waiting));
        let objects = objects.map(|it| (it.bucket(), Leaving { bytes: it.size, until_us: it.until_us() }));

        let mut sums: BTreeMap<Option<BucketName>, (u64, u64)> = BTreeMap::new();
        for (id, leaving) in objects.chain(contents.into_iter().map(|(id, leaving)| (Some(id), leaving))) {
            let name = id.map_or(Ok(None), |id| self.offsite.bucket_name(&id))?;
            let (bytes, until_us) = sums.entry(name).or_insert((0, u64::MAX));
            *bytes += leaving.bytes;
            *until_us = leaving.until_us.min(*until_us);
        }
        let line = |(bucket, (bytes, until_us))| OffsiteWaiting { bucket, bytes, until: api::time_of(until_us) };
        Ok(sums.into_iter().map(line).collect())
    }

    fn pruned_objects(&self, scope: Scope<'_>) -> Result<BTreeMap<String, Waiting>> {
        let mut chosen = self.waiting()?;
        chosen.retain(|_, waiting| scope.has(waiting.bucket()));
        for waiting in chosen.values_mut() {
            let is_copy = matches!(waiting.reason, Reason::Merged | Reason::Replaced);
            waiting.reason = if is_copy { Reason::Replaced } else { Reason::Pruned };
        }
        Ok(chosen)
    }

    /// A doubted pack cannot be rewritten, so only its deletion erases anything in it.
    fn doubted_packs(&self, scope: Scope<'_>) -> Result<Vec<(PackName, StoredPack)>> {
        let doubted = self.remote().doubted()?;
        let is_chosen = |pack: &PackName| doubted.contains(pack) && scope.has(Some(pack.bucket));
        Ok(self.remote().stored()?.into_iter().filter(|(pack, _)| is_chosen(pack)).collect())
    }

    /// Returns what is deleted, and the bytes that stay in objects which no step names.
    fn prune(&self, scope: Scope<'_>, dry_run: bool, stop: &Stop) -> Result<(Vec<OffsiteWaiting>, u64)> {
        let (writing, remote) = (self.lock(stop)?, self.remote());
        // A root that has given way must not leave this order for later.
        let mut journal = self.journal(stop)?;
        journal.sweep(&|_| Consent::NotAsked)?;
        self.update_waits()?;

        let mut contents = remote.leaving()?;
        contents.retain(|(id, _)| scope.consent(id) == Consent::Given);
        let doubted = self.doubted_packs(scope)?;
        contents.extend(
            doubted.iter().map(|(pack, it)| (pack.bucket, Leaving { bytes: it.size, until_us: api::now_us() })),
        );
        let deleted = self.summarise(self.pruned_objects(scope)?.values(), contents)?;
        let unknown = self.waiting()?.into_values().filter(|it| it.pack.is_none() && !scope.has(None));
        let unknown = unknown.map(|waiting| waiting.size).sum();
        if dry_run {
            return Ok((deleted, unknown));
        }

        self.retire(&doubted, Reason::Pruned)?;
        doubted.iter().try_for_each(|(pack, _)| remote.give_up_pack(pack))?;
        journal.sweep(&|id| scope.consent(id))?;
        self.set_waiting(self.pruned_objects(scope)?)?;
        deletion::retry_refused(&self.offsite.ledger, self.slot)?;
        drop(writing);

        if let Err(mut error) = self.round(stop, true) {
            if !deleted.is_empty() && self.summarise(self.pruned_objects(scope)?.values(), Vec::new())?.is_empty() {
                error.message = format!("the objects are deleted, but the upload still fails: {error}");
            }
            return Err(error);
        }
        if !deleted.is_empty() && !remote.leaving()?.is_empty() {
            let error =
                Error::new(Kind::Refused, "the store deletes nothing while it keeps erased contents under a notice");
            return Err(error.hint("wizefs offsite prune ends that notice, unless its bucket is under a hold"));
        }
        self.expect_deleted().map(|()| (deleted, unknown))
    }
}
