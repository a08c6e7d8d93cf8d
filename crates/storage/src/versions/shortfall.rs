//! Says what a store lacks of the buckets on this machine, and of the deleted ones that it can undelete.

use super::Versions;
use super::remote::Remote;
use crate::catalog::disks::is_hanging;
use crate::catalog::kept::KeptFolder;
use crate::repositories::repository::Repository;
use crate::repositories::tally::Tally;
use crate::snapshots::Snapshots;
use wizefs_api::Finding;
use wizefs_api::VersionsMode;
use wizefs_api::error::Result;
use wizefs_api::name::BucketName;
use wizefs_api::quantity::{count, short};
use wizefs_ledger::{Bucket, BucketId};

/// Ends a shortfall that a copy of a busy bucket often has for a moment.
pub const COPY_IS_BEHIND: &str = "its copy on this machine is not up to date";
pub(super) const STILL_STORING: &str = "its contents are still being stored";
const VERSIONS_OFF: &str = "its versions are off, so none of its contents is sent";
const PACK_DAMAGED: &str = "one of its packs is damaged in the store, and wizefs offsite check repairs what it can";
/// The most paths that are looked at for files that are still being written.
const MOST_OPEN: usize = 100;

/// Says what a backup lacks of a bucket with these findings, because its files were changed outside wizefs.
type OutsideChanges<'a> = &'a dyn Fn(&BucketName, &[Finding]) -> Result<Option<String>>;

impl Remote<'_> {
    /// The final contents of the buckets here that are in none of its packs, each with the reason.
    pub fn shortfalls(&self, outside: OutsideChanges<'_>) -> Vec<String> {
        let of_bucket = |name: BucketName| {
            let found = self
                .versions
                .repositories
                .named(&name)
                .and_then(|id| self.shortfall(&name, &*self.versions.repositories.repository(&id)?, outside));
            found.unwrap_or_else(|error| vec![format!("{name}: {error}")])
        };
        let of_deleted = |id: BucketId| {
            // A ledger that cannot be read fails the round.
            let bucket = self.versions.undeletable_bucket(&id).ok().flatten()?;
            let why = self.shortfall_of_deleted(&bucket).unwrap_or_else(|error| Some(error.message))?;
            let (name, id) = (&bucket.record.name, id.to_string());
            Some(format!("the deleted {name}: {why} (if you do not need it: wizefs bucket erase {})", short(&id)))
        };
        let live = self.versions.catalog.bucket_names().into_iter().flat_map(of_bucket);
        live.chain(self.versions.repositories.all().into_iter().filter_map(of_deleted)).collect()
    }

    fn shortfall_of_deleted(&self, bucket: &Bucket) -> Result<Option<String>> {
        let id = &bucket.id;
        if self.versions.protected_archive(id).is_some() || self.versions.is_archive_backed_up(id)? {
            return self.versions.archive_shortfall(self.slot, id);
        }
        if self.versions.repositories.mode(id) == VersionsMode::Off {
            return Ok(KeptFolder::of(&self.versions.root, id).exists().then(|| VERSIONS_OFF.to_owned()));
        }
        if self.has_suspects(Some(id))? {
            return Ok(Some(PACK_DAMAGED.to_owned()));
        }

        let replica = self.versions.repositories.replica(self.slot, id)?;
        let (failure, lacking) = (replica.failure.lock().clone(), replica.sent().lacking);
        let unread = || format!("{}, which cannot be read on this machine", count(lacking, "file"));
        Ok(failure.or_else(|| (lacking > 0).then(unread)))
    }

    /// Why it is not even known what the store lacks of a bucket.
    fn uncertainty(&self, name: &BucketName, id: &BucketId) -> Result<Option<String>> {
        let why = if self.versions.repositories.mode(id) == VersionsMode::Off {
            VERSIONS_OFF
        } else if self.has_suspects(Some(id))? {
            PACK_DAMAGED
        } else if is_hanging(&self.versions.catalog, name) {
            "its disk does not answer"
        } else if self.versions.catalog.awaits_newer_files(id)? {
            "its newer files are still being fetched from the other machines"
        } else if self.versions.catalog.is_unchecked(id)? {
            "some of its files have not come back, and wizefs verify names them"
        } else if self.versions.buckets.is_comparing(name) {
            "its folder is still being compared with the ledger"
        } else {
            return Ok(None);
        };
        Ok(Some(why.to_owned()))
    }

    fn shortfall(
        &self,
        name: &BucketName,
        repository: &Repository,
        outside: OutsideChanges<'_>,
    ) -> Result<Vec<String>> {
        let id = &repository.id;
        let one = |why: &str| Ok(vec![format!("{name}: {why}")]);
        if self.versions.protected_archive(id).is_some() {
            return self.versions.archive_shortfall(self.slot, id)?.map_or(Ok(Vec::new()), |why| one(&why));
        }
        if let Some(why) = self.uncertainty(name, id)? {
            return one(&why);
        }
        if let Some(folder) = self.versions.buckets.unreadable_folder(name) {
            return Ok(vec![format!("{name}/{folder}: this folder cannot be read")]);
        }
        let findings = self.versions.buckets.findings(name).findings;
        if !findings.is_empty()
            && !self.versions.catalog.is_encrypted(id)?
            && let Some(why) = outside(name, &findings)?
        {
            return one(&why);
        }

        let replica = self.versions.repositories.replica(self.slot, id)?;
        let sent = replica.sent();
        if let Some(why) = replica.failure.lock().as_ref() {
            return one(why);
        }
        if self.versions.is_behind(repository, &Tally { followed: sent.until, ..Tally::default() })? {
            return one(COPY_IS_BEHIND);
        }

        let mut found: Vec<String> = Vec::new();
        if sent.lacking > 0 {
            let files = count(sent.lacking, "present file");
            found.push(format!(
                "{name}: the contents of {files} are not kept, because their files are missing, cannot be read, or differ from the ledger"
            ));
        }
        let latest = Snapshots::of(&self.versions.ledger, id).before(sent.until)?;
        if let Some(head) = latest.as_ref().and_then(|snapshot| snapshot.record.head())
            && !self.versions.catalog.is_copy(id)?
            && !replica.has((head.size, head.blake3))?
        {
            found.push(format!("{name}: the owners, ACLs and hard links of its last snapshot, until the next one"));
        }
        // A rescue takes open files from the snapshot.
        if latest.is_none_or(|snapshot| !snapshot.record.unsure.is_empty()) {
            found.extend(self.versions.files_being_written(name, id)?);
        }
        Ok(found)
    }
}

impl Versions {
    fn files_being_written(&self, name: &BucketName, id: &BucketId) -> Result<Vec<String>> {
        let mut found: Vec<String> = Vec::new();
        let Some(open) = self.buckets.open_bucket(id) else { return Ok(found) };
        for path in open.fs_at_once().map_or(Ok(Vec::new()), |fs| fs.unsealed(MOST_OPEN))? {
            let entry = self.ledger.entry(id, &crate::ledger_paths::tree_path(&path)?);
            let content = entry?.and_then(|entry| entry.leaf()?.content.file());
            if content.is_some_and(|(_, blake3)| blake3.is_none()) {
                // These lines are saved, logged and mailed, so they have no name of an encrypted file.
                if open.keys.is_some() {
                    return Ok(vec![format!("{name}: files that are still being written")]);
                }
                found.push(format!("{name}/{path}: still being written"));
            }
        }
        Ok(found)
    }
}
