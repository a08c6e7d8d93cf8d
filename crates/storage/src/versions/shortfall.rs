//! Says what a store lacks of the buckets on this machine, and of the deleted ones that it can undelete.

use super::remote::Remote;
use super::repository::Repository;
use super::tally::Tally;
use super::{Archives, Versions};
use crate::api::VersionsMode;
use crate::error::Result;
use crate::name::BucketName;
use crate::node::Foreign;
use crate::node::buckets::kept::KeptFolder;
use crate::node::copies::Copies;
use crate::node::health::is_hanging;
use crate::node::snapshots::Snapshots;
use crate::terminal::{count, short};
use wizefs_ledger::{Bucket, BucketId};

/// Ends a shortfall that a copy of a busy bucket often has for a moment.
pub(crate) const COPY_IS_BEHIND: &str = "its copy on this machine is not up to date";
pub(super) const STILL_STORING: &str = "its contents are still being stored";
const VERSIONS_OFF: &str = "its versions are off, so none of its contents is sent";
const PACK_DAMAGED: &str = "one of its packs is damaged in the store, and wizefs offsite check repairs what it can";

/// The most paths that are looked at for files that are still being written.
const MOST_OPEN: usize = 100;

impl Remote<'_> {
    /// The final contents of the buckets here that are in none of its packs, each with the reason.
    pub(crate) fn shortfalls(&self) -> Vec<String> {
        let versions = self.versions;
        let of_bucket = |name: BucketName| {
            let found = versions.named(&name).and_then(|id| self.shortfall(&name, &*versions.repository(&id)?));
            found.unwrap_or_else(|error| vec![format!("{name}: {error}")])
        };
        let of_deleted = |id: BucketId| {
            // A ledger that cannot be read fails the round.
            let bucket = versions.node.undeletable_bucket(&id).ok().flatten()?;
            let why = self.shortfall_of_deleted(&bucket).unwrap_or_else(|error| Some(error.message))?;
            let (name, id) = (&bucket.record.name, id.to_string());
            Some(format!("the deleted {name}: {why} (if you do not need it: wizefs bucket erase {})", short(&id)))
        };
        let live = versions.node.bucket_names().into_iter().flat_map(of_bucket);
        live.chain(versions.all().into_iter().filter_map(of_deleted)).collect()
    }

    fn shortfall_of_deleted(&self, bucket: &Bucket) -> Result<Option<String>> {
        let (versions, id) = (self.versions, &bucket.id);
        let archives = Archives::of(versions.node);
        if archives.protected(id).is_some() || archives.is_backed_up(id)? {
            return archives.shortfall(self.slot, id);
        }
        if versions.mode(id) == VersionsMode::Off {
            return Ok(KeptFolder::of(&versions.node.root, id).exists().then(|| VERSIONS_OFF.to_owned()));
        }
        if self.has_suspects(Some(id))? {
            return Ok(Some(PACK_DAMAGED.to_owned()));
        }

        let replica = versions.replica(self.slot, id)?;
        let (failure, lacking) = (replica.failure.lock().clone(), replica.sent().lacking);
        let unread = || format!("{}, which cannot be read on this machine", count(lacking, "file"));
        Ok(failure.or_else(|| (lacking > 0).then(unread)))
    }

    /// Why it is not even known what the store lacks of a bucket.
    fn uncertainty(&self, name: &BucketName, id: &BucketId) -> Result<Option<String>> {
        let node = self.versions.node;
        let why = if self.versions.mode(id) == VersionsMode::Off {
            VERSIONS_OFF
        } else if self.has_suspects(Some(id))? {
            PACK_DAMAGED
        } else if is_hanging(node, name) {
            "its disk does not answer"
        } else if Copies::of(node).awaits_newer_files(id)? {
            "its newer files are still being fetched from the other machines"
        } else if Copies::of(node).is_unchecked(id)? {
            "some of its files have not come back, and wizefs verify names them"
        } else if node.is_comparing(name) {
            "its folder is still being compared with the ledger"
        } else {
            return Ok(None);
        };
        Ok(Some(why.to_owned()))
    }

    fn shortfall(&self, name: &BucketName, repository: &Repository) -> Result<Vec<String>> {
        let (versions, id) = (self.versions, &repository.id);
        let one = |why: &str| Ok(vec![format!("{name}: {why}")]);
        if Archives::of(versions.node).protected(id).is_some() {
            return Archives::of(versions.node).shortfall(self.slot, id)?.map_or(Ok(Vec::new()), |why| one(&why));
        }
        if let Some(why) = self.uncertainty(name, id)? {
            return one(&why);
        }
        if let Some(folder) = versions.node.unreadable_folder(name) {
            return Ok(vec![format!("{name}/{folder}: this folder cannot be read")]);
        }
        let findings = versions.node.findings(name).findings;
        if !findings.is_empty()
            && !versions.node.is_encrypted(id)?
            && let Some(why) = Foreign::of(versions.node, name)?.shortfall(&findings)?
        {
            return one(&why);
        }

        let replica = versions.replica(self.slot, id)?;
        let sent = replica.sent();
        if let Some(why) = replica.failure.lock().as_ref() {
            return one(why);
        }
        if versions.is_behind(repository, &Tally { followed: sent.until, ..Tally::default() })? {
            return one(COPY_IS_BEHIND);
        }

        let mut found: Vec<String> = Vec::new();
        if sent.lacking > 0 {
            let files = count(sent.lacking, "present file");
            found.push(format!(
                "{name}: the contents of {files} are not kept, because their files are missing, cannot be read, or differ from the ledger"
            ));
        }
        let latest = Snapshots::of(versions.node, id).before(sent.until)?;
        if let Some(head) = latest.as_ref().and_then(|snapshot| snapshot.record.head())
            && !Copies::of(versions.node).is_copy(id)?
            && !replica.has((head.size, head.blake3))?
        {
            found.push(format!("{name}: the owners, ACLs and hard links of its last snapshot, until the next one"));
        }
        // A rescue takes open files from the snapshot.
        if latest.is_none_or(|snapshot| !snapshot.record.unsure.is_empty()) {
            found.extend(versions.files_being_written(name, id)?);
        }
        Ok(found)
    }
}

impl Versions<'_> {
    fn files_being_written(&self, name: &BucketName, id: &BucketId) -> Result<Vec<String>> {
        let mut found: Vec<String> = Vec::new();
        let Some(open) = self.node.open_bucket(id) else { return Ok(found) };
        for path in open.fs_at_once().map_or(Ok(Vec::new()), |fs| fs.unsealed(MOST_OPEN))? {
            let entry = self.node.ledger.entry(id, &crate::node::files::ledger_paths::tree_path(&path)?);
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
