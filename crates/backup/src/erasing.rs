//! What happens in the stores when a person deletes a bucket or erases contents.

use crate::backup::Backup;
use crate::{Offsite, PROOF_TIMEOUT, journal};
use wizefs_admin::lifecycle::delete::Deletion;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::warning::{self, Warning};
use wizefs_api::{self as api, ErrorBody, STILL_THERE, Warned};
use wizefs_ledger::{BucketId, Row};
use wizefs_storage::buckets::encryption::key_file;
use wizefs_storage::catalog::conf::bucket_id;
use wizefs_storage::versions::Versions;
use wizefs_storage::versions::store_sweep::NOTICE_DAYS;
use wizefs_stores::notes::{self, Erased, KEY_FILES};
use wizefs_stores::waiting::{DAYS, Waiting};

/// Where a person has erased something. Several buckets may have had one name.
#[derive(Clone, Copy)]
pub struct ErasedIn<'a> {
    pub name: &'a BucketName,
    pub is_deleted: bool,
}

/// Add the way out to the error of a full store.
pub(super) fn explain_full(error: Error) -> Error {
    let Some(hint) = error.hint.clone().filter(|_| error.kind == Kind::NoSpace) else { return error };
    error.hint(format!(
        "{hint}; or erase what you do not need with wizefs forget or wizefs bucket erase, and then wizefs offsite prune ORIGIN. \
        After ransomware, restore first, and erase only its output: wizefs forget --content ORIGIN --since TIME --by ACCOUNT"
    ))
}

impl Offsite {
    /// The name of the bucket whose packs have this id. It may be deleted.
    pub(crate) fn bucket_name(&self, id: &BucketId) -> Result<Option<BucketName>> {
        for id in [*id, Versions::archive_packs_id(id)] {
            if let Some(bucket) = self.ledger.bucket(&id)? {
                return BucketName::new(bucket.record.name.as_str()).map(Some);
            }
        }
        Ok(None)
    }

    /// Delete a bucket, whose last files are uploaded first. For a dropped copy, the warning says what happens to its backup.
    pub fn delete_bucket(&self, name: &BucketName, how: Deletion) -> Result<Warned<api::Deleted>> {
        if !self.is_used() || !self.buckets.bucket_state(name).0 {
            return self.lifecycle.delete(name, how);
        }
        // A bucket that cannot be recorded or uploaded can still be deleted.
        let uploaded = wizefs_storage::buckets::waiting::record(&self.buckets, name).and_then(|()| self.flush());
        // The upload has reported a status that cannot be read.
        let lacks = self.status().map(|status| status.lacks).unwrap_or_default();
        let lacks = lacks.into_iter().find(|line| api::is_about(line, name));
        let key_row = self.key_row(name);
        let deleted = self.lifecycle.delete(name, how)?;

        // The packs have that key file too.
        drop(journal::write(&self.ledger, &Vec::from_iter(key_row.into_iter().flat_map(notes::backed_up))));
        // The status has this failure, and the next round begins the wait.
        drop(self.flush());
        if deleted.reply.days > 0 {
            return Ok(deleted);
        }
        let lacks = match (uploaded, lacks) {
            (Err(error), _) => format!(
                ", which may lack its last changes, and still have what was erased since the last upload ({error})"
            ),
            (_, Some(why)) => format!(", which is incomplete ({why})"),
            _ => String::new(),
        };
        Ok(deleted.listing([warning::backup_keeps_bucket(name, DAYS.into(), &lacks)]))
    }

    /// Erase a deleted bucket, also in the stores. The warnings say what stays.
    pub fn erase_bucket(&self, wanted: &str, force: bool) -> Result<Warned<api::BucketErased>> {
        let Warned { reply, warning_list } = self.lifecycle.erase_deleted(wanted, force)?;
        let name = reply.bucket.clone();
        Ok(self.after_erasure(reply, false, Some(ErasedIn { name: &name, is_deleted: true })).listing(warning_list))
    }

    /// The row with the key file of an encrypted bucket, so that no single pack can cost its backup.
    fn key_row(&self, name: &BucketName) -> Option<Row> {
        let id = self.catalog.with_confs(|confs| bucket_id(confs.get(name)?).ok())?;
        let file = std::fs::read(key_file(self.root.path(), name)?).ok()?;
        Some(([KEY_FILES, &id.0].concat(), Some(file)))
    }

    /// Let the stores follow an erasure in a bucket, unless it `is_dry_run`. The warning says what stays there.
    pub fn after_erasure<T>(&self, reply: T, is_dry_run: bool, bucket: Option<ErasedIn<'_>>) -> Warned<T> {
        let mut warned = Warned::plain(reply);
        if !self.is_used() || is_dry_run {
            return warned;
        }

        let rounds = self.rounds_within(PROOF_TIMEOUT);
        for backup in self.all() {
            let round = rounds.iter().find(|(tried, _)| tried.slot == backup.slot).map(|(_, result)| result.clone());
            warned = warned.listing(backup.what_stays(round, bucket));
        }
        warned.listing(self.hidden_deletions())
    }

    /// A warning if a provider keeps what wizefs has deleted.
    pub(super) fn hidden_deletions(&self) -> Option<Warning> {
        // The upload has reported a row that cannot be read.
        let is_hidden = self.all().iter().any(|backup| backup.health().is_ok_and(|health| health.hides_deleted));
        is_hidden.then(warning::store_hides_deleted)
    }

    /// The ids of the packs of all buckets that have had a name, and are deleted or not.
    pub(super) fn ids_of(&self, name: &BucketName, is_chosen: impl Fn(bool) -> bool) -> Result<Vec<BucketId>> {
        let mut buckets = self.ledger.buckets_ever_named(name.as_str())?;
        buckets.retain(|bucket| is_chosen(bucket.deleted.is_some()));
        Ok(buckets.iter().flat_map(|it| [it.id, Versions::archive_packs_id(&it.id)]).collect())
    }
}

impl Backup<'_> {
    /// Under a notice: the number of its last step without the erasures. Nothing is deleted meanwhile, so a rescue can read the
    /// store as it was then.
    pub(super) fn step_before_erasure(&self) -> Result<Option<u64>> {
        if self.remote().leaving()?.is_empty() { Ok(None) } else { Ok(self.health()?.returned_at) }
    }

    /// The warning after an erasure. `round` is its upload, if that was tried.
    fn what_stays(&self, round: Option<Result<()>>, bucket: Option<ErasedIn<'_>>) -> Option<Warning> {
        let Some(round) = round.filter(|_| !self.is_away()) else {
            return Some(warning::store_away(&self.title(), NOTICE_DAYS.into()));
        };
        let stays = match self.named(round.and_then(|()| self.expect_deleted()).and_then(|()| self.leftovers(bucket))) {
            Ok(leftovers) => leftovers,
            Err(error) => Some(format!("{STILL_THERE}: {error}; wizefs sync --offsite tries again")),
        };
        stays.map(|stays| warning::store_keeps_erased(&stays))
    }

    pub(super) fn expect_deleted(&self) -> Result<()> {
        let health = self.health()?;
        health.undeleted.or(health.unswept).map_or(Ok(()), |error| Err(ErrorBody { error }.into()))
    }

    fn leftovers(&self, bucket: Option<ErasedIn<'_>>) -> Result<Option<String>> {
        let mut places: Vec<String> = Vec::new();
        let mut ids: Vec<BucketId> = Vec::new();
        if let Some(ErasedIn { name, is_deleted }) = bucket {
            ids = self.offsite.ids_of(name, |was_deleted| was_deleted == is_deleted)?;
            let is_left =
                |it: &Waiting| it.reason.may_be_only_copy() && it.bucket().is_some_and(|id| ids.contains(&id));
            let is_doubted = self.remote().doubted()?.iter().any(|pack| ids.contains(&pack.bucket));
            if is_doubted || self.waiting()?.values().any(is_left) {
                places.push(format!("in former packs of {name} (wizefs offsite prune {name})"));
            }
        }

        let unfollowed = Erased::buckets(&self.offsite.ledger, self.slot)?;
        if !self.remote().leaving()?.is_empty() {
            places.push("until the notice about its earlier erasures is over (wizefs offsite prune)".to_owned());
        } else if unfollowed.iter().any(|id| bucket.is_none() || ids.contains(id)) {
            places.push("until a hold has ended, or its damage is checked (wizefs offsite check)".to_owned());
        }
        if self.waiting()?.values().any(|waiting| waiting.pack.is_none()) {
            places.push("in objects that no step names (wizefs offsite prune)".to_owned());
        }
        Ok((!places.is_empty())
            .then(|| format!("{} may still have what is erased here, {}", self.title(), places.join(", and "))))
    }
}
