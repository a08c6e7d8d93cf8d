//! `forget`: erases the content of one transaction, or the replaced contents of a path, and says what stays.

use super::Retention;
use std::collections::HashSet;
use wizefs_api::error::{Error, Result};
use wizefs_api::lines::Watch;
use wizefs_api::name::BucketName;
use wizefs_api::warning::{self, Warning};
use wizefs_api::when::When;
use wizefs_api::{self as api, VersionsMode};
use wizefs_fs::BucketPath;
use wizefs_ledger::{BucketId, FileBody, FileOp, Transaction, TxId};
use wizefs_replication::roles::Step;
use wizefs_storage::access::Caller;
use wizefs_storage::buckets::replaced::SavedFile;
use wizefs_storage::buckets::waiting::Behind;
use wizefs_storage::history::{PastTree, Pending, Scope};
use wizefs_storage::repositories::unwatched;
use wizefs_storage::version_rows::Erasure;
use wizefs_storage::versions::choice;
use wizefs_storage::versions::forget::Selection;
use wizefs_storage::versions::job::Job;
use wizefs_storage::versions::saved_files::Erasing;
use wizefs_storage::versions::tally::content_put;

impl Retention {
    /// Let `forget` erase a transaction of a bucket, and then erase its content. Without `forget`, erase nothing. Returns another
    /// version that has the same content, because of which that stays.
    ///
    /// # Errors
    /// [`wizefs_api::error::Kind::Refused`] under a hold; the errors of `forget`.
    pub(super) fn forget_put(
        &self,
        (id, txid): (&BucketId, &TxId),
        forget: Option<&dyn Fn() -> Result<()>>,
    ) -> Result<Option<String>> {
        let repository = self.repositories.repository(id)?;
        let job = Job::begin(&self.versions, &repository, &unwatched)?;
        self.holds.refuse(&job.bucket.id)?;

        let transaction = self.chain.logged(txid)?.and_then(|logged| logged.transaction);
        let put = match transaction.as_ref().and_then(Transaction::file) {
            // After an erased move, only the earlier path leads to the content.
            Some(FileBody { op: FileOp::Rename { .. }, source: Some(put), .. }) => put,
            _ => txid,
        };
        let content = self.chain.logged(put)?.and_then(|logged| Some(content_put(&logged.transaction?)?.0));
        let other = match content {
            Some((size, blake3))
                if repository.settings().mode != VersionsMode::Off
                    && job.can_return(&job.past()?, (size, blake3))? =>
            {
                job.needed_by(&job.past()?, &blake3, &HashSet::from([*txid]))?
            }
            _ => None,
        };
        let other = other.map(|(_, path)| job.shown(&path)).transpose()?;
        let Some(forget) = forget else { return Ok(other) };

        let saved = content.map(|content| job.saved_with(put, content)).transpose()?.unwrap_or_default();
        let forget = || forget().and_then(|()| saved.iter().try_for_each(SavedFile::remove));

        let _paused = self.past_mounts.before_erasure(id)?;
        if repository.settings().mode == VersionsMode::Off && repository.packs.bytes() == 0 {
            return forget().map(|()| None);
        }
        let xattrs = job.xattrs_erasure_of_put(txid)?;
        // The row of a content that is not kept has its path, and goes when its replacement is counted.
        job.count()?;
        job.note(Erasure::Transaction)?;
        job.note_named_erasure()?;
        forget()?;
        self.ledger.write_local(xattrs.as_slice())?;
        job.finish_erasure().map_err(|error| {
            let message = format!("the transaction is erased, but its content is not yet: {error}");
            Error { message, ..error }.hint("wizefs sync tries it again")
        })?;

        match content.filter(|_| other.is_some()) {
            Some(content) if job.can_return(&job.past()?, content)? => Ok(other),
            _ => Ok(None),
        }
    }

    /// Check that versions of a bucket may be erased. The warning names the other machines that keep their own.
    pub fn check_erasure(&self, name: &BucketName, force: bool) -> Result<Vec<Warning>> {
        let id = self.repositories.named(name)?;
        let mut warnings = self.roles.check(Step::Erase(&id), force)?;

        if let Some(bucket) = self.ledger.bucket(&id)? {
            if self.readers.is_frozen(&self.ledger.nodes().unwrap_or_default(), &id)? {
                warnings.push(warning::stays_in_frozen_copy(name));
            }
            warnings.extend(self.stays_elsewhere(&bucket)?);
        }
        warnings.extend(self.versions.stays_in_deleted(name)?);
        Ok(warnings)
    }

    /// The warning that names the other machines with versions of a bucket.
    pub(crate) fn stays_elsewhere(&self, bucket: &wizefs_ledger::Bucket) -> Result<Option<Warning>> {
        let machines = self.holders.machines_with_any_files(bucket)?;
        let others = machines.iter().filter(|node| node.wallet != *self.ledger.own().public());
        let others: Vec<String> = others.map(|node| node.name.to_string()).collect();
        Ok((!others.is_empty()).then(|| warning::stays_on_machines(&others)))
    }

    /// Erase replaced contents of the documents at or below `path`.
    ///
    /// # Errors
    /// [`wizefs_api::error::Kind::Refused`] under a hold; [`wizefs_api::error::Kind::Passphrase`] for a path in a locked bucket.
    pub fn forget_contents(
        &self,
        (name, path): (&BucketName, &BucketPath),
        (selection, dry_run): (Selection<'_>, bool),
        watch: Watch<'_>,
    ) -> Result<api::Warned<api::ContentsErased>> {
        if !dry_run {
            self.ledger.prepare_erasure()?;
        }
        selection.before.into_iter().chain(selection.since).try_for_each(When::refuse_year)?;
        let Behind(warning) = self.buckets.wait_before_erasure(name, path);
        let position = |when: &str| {
            PastTree::final_at(
                &self.history,
                Caller::node(),
                (name, Scope::of(path)),
                (when, Pending::LeftOut),
                &mut |progress| watch(progress),
            )
        };
        let before = selection.before.map(position).transpose()?;
        let since = selection.since.map(position).transpose()?;
        let id = self.repositories.named(name)?;
        let top = choice::stored_path(&self.versions, (name, &id), path)?;
        let repository = self.repositories.repository(&id)?;
        let job = Job::begin(&self.versions, &repository, watch)?;
        self.holds.refuse(&job.bucket.id)?;
        job.finish_erasure()?;

        let past = job.past()?;
        let before = before.map_or(u64::MAX, |tree| tree.end);
        let end = before.min(past.end());
        let mut choice = job.choose(&past, &top, end)?;
        job.add_companions(&past, &top, end, &mut choice)?;
        if let Some(since) = &since {
            job.narrow(&past, &mut choice, since.end, selection.by)?;
        }
        let contents = choice.chosen.iter().map(|row| (row.size, row.blake3)).collect();
        let puts = choice.chosen.iter().map(|row| row.put).collect();
        let all_before = if since.is_none() { before } else { 0 };
        let erasing = Erasing { puts, contents, documents: &choice.documents, top: Some(&top), all_before };
        let saved = job.choose_saved(&past, &erasing)?;
        let mut reply = job.describe(job.plan(&past, &choice, &saved)?, dry_run)?;
        reply.present = job.count_present(&past, &top)?;
        if !dry_run {
            saved.iter().try_for_each(SavedFile::remove)?;
            reply.freed = saved.iter().map(|file| file.size).sum();
        }
        let bytes = repository.packs.bytes();
        // A content may be on its way from another machine.
        if dry_run || bytes == 0 && !repository.has_store() && self.ledger.nodes().is_none() {
            return Ok(api::Warned::new(reply, warning));
        }

        let _paused = self.past_mounts.before_erasure(&id)?;
        // If the notes are interrupted, the census would never hear of them.
        let counted = repository.counted.lock().take();
        let has_chosen = !choice.chosen.is_empty();
        let forgotten = job.note_forgotten(choice.chosen)?;
        if has_chosen { job.note_named_erasure() } else { job.note_erasure() }?;
        *repository.counted.lock() = counted;
        job.erase_released(&forgotten).and_then(|()| job.end_erasure()).map_err(|error| {
            let message = format!("the erasure has begun, but is not finished: {error}");
            Error { message, ..error }.hint("wizefs sync tries it again")
        })?;

        job.state_tombstones();
        reply.freed += bytes.saturating_sub(repository.packs.bytes());
        Ok(api::Warned::new(reply, warning))
    }
}
