//! What happens in the store when a person deletes a bucket, erases contents, or prunes.

use super::journal::{self, Health};
use super::{Offsite, deletion};
use crate::api::lines::Watch;
use crate::api::{self, ErrorBody, OffsitePruned, OffsiteWaiting, STILL_THERE, Warned};
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::buckets::conf::bucket_id;
use crate::node::buckets::removal::Deletion;
use crate::node::versions::{Archives, Holds};
use crate::node::{errors, key_file};
use crate::offsite::notes::{self, KEY_FILES};
use crate::offsite::settings::Settings;
use crate::offsite::waiting::{DAYS, Reason, Waiting};
use std::collections::BTreeMap;
use wizefs_ledger::{BucketId, Row};

pub(super) const HIDES_DELETED: &str =
    "the S3 bucket has versioning, so the provider keeps erased data until a lifecycle rule removes old versions";

/// Where a person has erased something. Several buckets may have had one name.
#[derive(Clone, Copy)]
pub(crate) struct ErasedIn<'a> {
    pub(crate) name: &'a BucketName,
    pub(crate) is_deleted: bool,
}

impl Offsite<'_> {
    /// The name of the bucket whose packs have this id. It may be deleted.
    pub(crate) fn bucket_name(&self, id: &BucketId) -> Result<Option<BucketName>> {
        for id in [*id, Archives::packs_id(id)] {
            if let Some(bucket) = self.node.ledger().bucket(&id).map_err(errors::ledger)? {
                return BucketName::new(bucket.record.name.as_str()).map(Some);
            }
        }
        Ok(None)
    }

    fn owner_of(&self, waiting: &Waiting) -> Result<Option<BucketName>> {
        waiting.bucket().map_or(Ok(None), |id| self.bucket_name(&id))
    }

    /// The waiting objects of all buckets that had this name, or else those of no bucket.
    fn waiting_of(&self, name: Option<&BucketName>) -> Result<BTreeMap<String, Waiting>> {
        let mut found = BTreeMap::new();
        for (object, waiting) in self.waiting()? {
            if self.owner_of(&waiting)?.as_ref() == name {
                found.insert(object, waiting);
            }
        }
        Ok(found)
    }

    /// One line for each bucket of which these objects have former contents.
    pub(super) fn summarise<'w>(&self, all: impl Iterator<Item = &'w Waiting>) -> Result<Vec<OffsiteWaiting>> {
        let mut sums: BTreeMap<Option<BucketName>, (u64, u64)> = BTreeMap::new();
        for waiting in all {
            if waiting.is_deleted() || matches!(waiting.reason, Reason::Merged | Reason::Replaced | Reason::Missing) {
                continue;
            }
            let (bytes, until_us) = sums.entry(self.owner_of(waiting)?).or_insert((0, u64::MAX));
            *bytes += waiting.size;
            *until_us = waiting.until_us().min(*until_us);
        }

        let line = |(bucket, (bytes, until_us))| OffsiteWaiting { bucket, bytes, until: api::time_of(until_us) };
        Ok(sums.into_iter().map(line).collect())
    }

    /// Add the way out to the error of a full store.
    pub(super) fn explain_full(error: Error) -> Error {
        let Some(hint) = error.hint.clone().filter(|_| error.kind == Kind::NoSpace) else { return error };
        error.hint(format!(
            "{hint}; or erase what you do not need with wizefs forget or wizefs delete, and then wizefs offsite prune ORIGIN. \
            After ransomware, restore first, and erase only its output: wizefs forget --content ORIGIN --since TIME --by ACCOUNT"
        ))
    }

    /// Delete a bucket, whose last files are uploaded first. The warning says what happens to its backup.
    pub(crate) fn delete_bucket(&self, name: &BucketName, how: Deletion) -> Result<Warned<api::Deleted>> {
        if !self.is_used() || !self.node.bucket_state(name).0 {
            return self.node.delete_with(name, how);
        }
        // A bucket that cannot be recorded or uploaded can still be deleted.
        let uploaded = crate::node::past::record(self.node, name).and_then(|()| self.flush());
        let lacks = self.remote().shortfalls().into_iter().find(|(bucket, _)| bucket == name);
        let key_row = self.key_row(name);
        let deleted = self.node.delete_with(name, how)?;

        // The packs have that key file too.
        drop(journal::write(self.node.ledger(), &Vec::from_iter(key_row.into_iter().flat_map(notes::backed_up))));
        // The status has this failure, and the next round begins the wait.
        drop(self.flush());
        let lacks = match (uploaded, lacks) {
            (Err(error), _) => format!(
                ", which may lack its last changes, and still have what was erased since the last upload ({error})"
            ),
            (_, Some((_, why))) => format!(", which is incomplete ({why})"),
            _ => String::new(),
        };
        let warning = format!(
            "for {DAYS} days, the offsite store keeps the backup of {name}{lacks}; to erase it now: wizefs offsite prune {name}"
        );
        Ok(deleted.and(Some(warning)))
    }

    /// The row with the key file of an encrypted bucket, so that no single pack can cost its backup.
    fn key_row(&self, name: &BucketName) -> Option<Row> {
        let id = self.node.with_confs(|confs| bucket_id(confs.get(name)?).ok())?;
        let file = std::fs::read(key_file(self.node.root().path(), name)?).ok()?;
        Some(([KEY_FILES, &id.0].concat(), Some(file)))
    }

    /// Let the store follow an erasure in a bucket, unless it `is_dry_run`. The warning says what stays there.
    pub(crate) fn after_erasure<T>(&self, reply: T, is_dry_run: bool, bucket: Option<ErasedIn<'_>>) -> Warned<T> {
        if !self.is_used() {
            return Warned { reply, warning: None };
        }
        if is_dry_run {
            // The erasure itself reports rows that cannot be read.
            return Warned { reply, warning: bucket.and_then(|it| self.foretell_erasure(it.name).ok()?) };
        }
        let warning = match self.flush().and_then(|()| self.expect_deleted()).and_then(|()| self.leftovers(bucket)) {
            Ok(leftovers) => leftovers,
            Err(error) => Some(format!("{STILL_THERE}: {error}; wizefs sync --offsite tries again")),
        };
        // The upload has reported a row that cannot be read.
        let is_hidden = Health::load(self.node.ledger()).is_ok_and(|health| health.hides_deleted);
        Warned { reply, warning }.and(is_hidden.then(|| HIDES_DELETED.to_owned()))
    }

    /// Waiting packs cannot be rewritten, so an erasure takes all of them.
    fn foretell_erasure(&self, name: &BucketName) -> Result<Option<String>> {
        let mut taken = self.waiting_of(Some(name))?;
        taken.retain(|_, it| {
            it.reason == Reason::Removed && it.bucket().is_some_and(|id| self.remote().has_versions(&id))
        });
        let bytes = crate::terminal::size(taken.values().map(|waiting| waiting.size).sum());
        let warning =
            format!("this also erases all replaced contents of {name} that the offsite store still keeps ({bytes})");
        Ok((!taken.is_empty()).then_some(warning))
    }

    fn expect_deleted(&self) -> Result<()> {
        Health::load(self.node.ledger())?.undeleted.map_or(Ok(()), |error| Err(ErrorBody { error }.into()))
    }

    fn leftovers(&self, bucket: Option<ErasedIn<'_>>) -> Result<Option<String>> {
        let mut places: Vec<String> = Vec::new();
        if let Some(ErasedIn { name, is_deleted }) = bucket {
            let mut buckets = self.node.ledger().buckets_ever_named(name.as_str()).map_err(errors::ledger)?;
            buckets.retain(|bucket| bucket.deleted.is_some() == is_deleted);
            let ids: Vec<BucketId> = buckets.iter().flat_map(|it| [it.id, Archives::packs_id(&it.id)]).collect();

            let is_left =
                |it: &Waiting| it.reason.may_be_only_copy() && it.bucket().is_some_and(|id| ids.contains(&id));
            if self.waiting()?.values().any(is_left) {
                places.push(format!("in former packs of {name} (wizefs offsite prune {name})"));
            }
        }
        if !self.waiting_of(None)?.is_empty() {
            places.push("in objects that no step names (wizefs offsite prune)".to_owned());
        }
        Ok((!places.is_empty())
            .then(|| format!("the offsite store may still have what is erased here, {}", places.join(", and "))))
    }

    /// Delete the waiting objects of the buckets with this name now, or else those that no step names.
    pub(super) fn prune(&self, name: Option<&BucketName>, dry_run: bool, watch: Watch<'_>) -> Result<OffsitePruned> {
        Settings::expect(self.node.root())?;
        name.map_or(Ok(()), |name| self.expect_prunable(name))?;

        self.watched(watch, |stop| {
            let writing = self.lock(stop)?;
            // A root that has given way must not leave this order for later.
            self.journal(stop)?;
            self.update_waits()?;
            let mut chosen = self.waiting_of(name)?;
            for waiting in chosen.values_mut() {
                let is_copy = matches!(waiting.reason, Reason::Merged | Reason::Replaced);
                waiting.reason = if is_copy { Reason::Replaced } else { Reason::Pruned };
            }
            let unknown = if name.is_some() { self.waiting_of(None)?.values().map(|it| it.size).sum() } else { 0 };
            let pruned = OffsitePruned { v: api::V, dry_run, unknown, deleted: self.summarise(chosen.values())? };
            if dry_run {
                return Ok(pruned);
            }

            self.set_waiting(chosen)?;
            deletion::retry_refused(self.node.ledger())?;
            drop(writing);
            if let Err(mut error) = self.round(stop, true) {
                if !pruned.deleted.is_empty() && self.summarise(self.waiting_of(name)?.values())?.is_empty() {
                    error.message = format!("the objects are deleted, but the upload still fails: {error}");
                }
                return Err(error);
            }
            self.expect_deleted().map(|()| pruned)
        })
    }

    fn expect_prunable(&self, name: &BucketName) -> Result<()> {
        let buckets = self.node.ledger().buckets_ever_named(name.as_str()).map_err(errors::ledger)?;
        if buckets.is_empty() {
            return Err(Error::new(Kind::BucketUnknown, format!("no bucket was ever called {name}")));
        }
        buckets.iter().try_for_each(|bucket| Holds::of(self.node).refuse(&bucket.id))
    }
}
