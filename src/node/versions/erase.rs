//! Erases contents, so that no file of the packs has their bytes: for `forget`, for the modes `present` and `off`, and with a bucket.
//!
//! A row notes each erasure before it begins. So the next job finishes one that was interrupted.

use super::job::{Effort, Job, PAGE};
use super::manifests::Marker;
use super::settings::{Settings, Source};
use super::sweep::Kept;
use super::tally::content_put;
use super::{Holds, Versions, rows, unwatched};
use crate::api::lines::Watch;
use crate::api::{self, VersionsMode};
use crate::error::{Error, Kind, Result};
use crate::name::{BucketName, bucket_path};
use crate::node::copies::Copies;
use crate::node::past::PastTree;
use crate::node::{PastMounts, errors};
use std::collections::HashMap;
use std::io::ErrorKind;
use wizefs_fs::BucketPath;
use wizefs_fs::packs::Purpose;
use wizefs_ledger::{BucketId, Past, Replaced, TreePath, TxId};

/// What an erasure is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, borsh::BorshSerialize, borsh::BorshDeserialize)]
enum Erasure {
    Contents,
    /// Its hashes go too, also from the files that once had the index of the packs.
    Transaction,
}

impl Job<'_> {
    pub(super) fn note_erasure(&self) -> Result<()> {
        self.note(self.erasure()?.unwrap_or(Erasure::Contents))
    }

    fn note(&self, erasure: Erasure) -> Result<()> {
        let noted = self.ledger.write_local(&[rows::set(rows::erasure(&self.bucket.id), &erasure)?]);
        noted.and_then(|()| self.ledger.sync()).map_err(errors::ledger)
    }

    fn erasure(&self) -> Result<Option<Erasure>> {
        rows::get(self.ledger, &rows::erasure(&self.bucket.id))
    }

    pub(super) fn is_erasing(&self) -> Result<bool> {
        Ok(self.erasure()?.is_some())
    }

    pub(super) fn finish_erasure(&self) -> Result<()> {
        if self.is_erasing()? { self.erase(&mut |_, _| ()) } else { Ok(()) }
    }

    /// Whether the user has erased the content of this version. It may still be kept for another one.
    pub(super) fn is_forgotten(&self, replaced: &Replaced) -> Result<bool> {
        Ok(self.ledger.local(&self.forgotten_key(&replaced.put)).map_err(errors::ledger)?.is_some())
    }

    fn forgotten_key(&self, put: &TxId) -> Vec<u8> {
        rows::key(&self.bucket.id, rows::FORGOTTEN, &put.0)
    }

    /// Note the versions that `goes` chooses. The notes stay, so that a content goes with the last version that has it.
    fn note_forgotten(&self, past: &Past, goes: &dyn Fn(&Replaced) -> bool) -> Result<()> {
        let write = |page: &mut Vec<_>| self.ledger.write_local(&std::mem::take(page)).map_err(errors::ledger);
        let mut page = Vec::new();
        self.each_replaced(past, 0..past.end(), &mut |row| {
            if goes(&row) {
                page.push((self.forgotten_key(&row.put), Some(Vec::new())));
                page.extend(self.xattrs_erasure(self.snapshots().before(row.index)?, &row.path)?);
                page.extend(self.xattrs_erasure_of_put(&row.put)?);
            }
            if page.len() < PAGE { Ok(()) } else { write(&mut page) }
        })?;
        write(&mut page)
    }

    /// Erase each record that no version needs.
    fn erase(&self, kept: Kept<'_>) -> Result<()> {
        let (sweep, past) = self.begin_sweep(Purpose::Erasure, kept)?;
        let keeps_none = self.repository.settings().mode != VersionsMode::On && !self.is_frozen()?;
        let is_held = Holds::of(self.node).get(&self.bucket.id)?.is_some();
        let mut oldest = past.end();
        let first = if keeps_none { self.needed_from()?.min(past.end()) } else { 0 };
        Marker::begin(self, &sweep)?.mark_from(first)?;
        self.mark_undone(&sweep, &past)?;
        self.each_replaced(&past, first..past.end(), &mut |row| {
            if !is_held && self.is_forgotten(&row)? {
                return Ok(());
            }
            oldest = oldest.min(row.index);
            kept(&row.blake3, &row.path);
            sweep.mark(row.size, &row.blake3).map_err(errors::fs)
        })?;
        sweep.finish(u64::MAX).map_err(errors::fs)?;
        self.repository.close_contents();
        self.note_sweep(oldest)?;
        self.end_erasure()
    }

    fn end_erasure(&self) -> Result<()> {
        // Later attributes of these files are kept.
        self.ledger.clear_local(&rows::key(&self.bucket.id, rows::ERASED_XATTRS, &[])).map_err(errors::ledger)?;
        if self.erasure()? == Some(Erasure::Transaction) {
            self.ledger.purge_local(&rows::prefix(&self.bucket.id)).map_err(errors::ledger)?;
        }
        self.ledger.write_local(&[(rows::erasure(&self.bucket.id), None)]).map_err(errors::ledger)
    }

    /// Erase all packs and their rows.
    pub(super) fn erase_all(&self) -> Result<()> {
        self.repository.close_contents();
        self.repository.packs.erase().map_err(errors::fs)?;
        self.ledger.clear_local(&rows::prefix(&self.bucket.id)).map_err(errors::ledger)?;
        self.end_erasure()
    }

    /// Remove what is left of a deleted bucket: at its home at once, and on other machines after their number of days.
    /// Under stake, it goes with the copy of that machine.
    pub(super) fn expire(&self) -> Result<()> {
        let is_home = self.bucket.record.owner == *self.node.wallet.public();
        let decides_itself = !is_home && self.ledger.is_staked();
        let is_kept = match decides_itself {
            true => Copies::of(self.node).has_files_of(&self.bucket),
            false => !self.bucket.record.closed || Holds::of(self.node).get(&self.bucket.id)?.is_some(),
        };
        if is_kept {
            return Ok(());
        }
        let settings = self.repository.settings();
        if !is_home && !decides_itself && settings.mode != VersionsMode::Off {
            match settings.deleted_us {
                _ if self.is_frozen()? => return Ok(()),
                None => return self.repository.save_settings(Settings { deleted_us: Some(api::now_us()), ..settings }),
                Some(deleted_us) if deleted_us >= settings.protected_since_us() => return Ok(()),
                Some(_) => {}
            }
        }
        self.repository.use_settings(Settings::new(VersionsMode::Off, Source::Nobody));
        self.erase_all()?;
        self.ledger.drop_past(&self.bucket.id).map_err(errors::ledger)?;
        match std::fs::remove_dir_all(&self.repository.folder) {
            Err(e) if e.kind() != ErrorKind::NotFound => {
                Err(Error::io(Kind::Failed, format!("cannot remove {}", self.repository.folder.display()), &e))
            }
            _ => Ok(()),
        }
    }

    /// `ORIGIN/PATH`, decrypted if the bucket is unlocked.
    fn shown(&self, stored: &TreePath) -> Result<String> {
        let stored = bucket_path(stored.as_bytes())?;
        let open = self.node.open_bucket(&self.bucket.id);
        Ok(format!("{}/{}", self.name, open.map_or_else(|| stored.clone(), |open| open.opened_path(&stored))))
    }
}

impl Versions<'_> {
    /// Let `forget` erase a transaction of a bucket, and then erase its content. Returns another version that has the same
    /// content, because of which that stays.
    ///
    /// # Errors
    /// [`Kind::Refused`] under a hold; the errors of `forget`.
    pub(in crate::node) fn forget(
        &self,
        (id, txid): (&BucketId, &TxId),
        forget: impl FnOnce() -> Result<()>,
    ) -> Result<Option<String>> {
        let repository = self.repository(id)?;
        let job = Job::begin(*self, &repository, &unwatched)?;
        Holds::of(self.node).refuse(&job.bucket.id)?;
        PastMounts::of(self.node).end_all(id)?;
        if repository.settings().mode == VersionsMode::Off && repository.packs.bytes() == 0 {
            return forget().map(|()| None);
        }
        let transaction = self.node.logged(txid)?.and_then(|logged| logged.transaction);
        let xattrs = job.xattrs_erasure_of_put(txid)?;
        let content = transaction.as_ref().and_then(content_put).map(|(content, _)| content);
        // The row of a content that is not kept has its path, and goes when its replacement is counted.
        job.count()?;
        job.note(Erasure::Transaction)?;
        forget()?;
        self.node.ledger.write_local(xattrs.as_slice()).map_err(errors::ledger)?;
        let mut other = None;
        let erased = job.erase(&mut |blake3, path| {
            if other.is_none() && content.is_some_and(|(size, own)| size > 0 && own == *blake3) {
                other = Some(path.clone());
            }
        });
        erased.map_err(|error| {
            let message = format!("the transaction is erased, but its content is not yet: {error}");
            Error { message, ..error }.hint("wizefs sync tries it again")
        })?;
        let is_kept = content.map(|(size, blake3)| job.is_kept(size, &blake3)).transpose()? == Some(true);
        other.filter(|_| is_kept).map(|path| job.shown(&path)).transpose()
    }

    /// Erase the contents that were replaced at or below `path` until the moment `before`. With a file's present path, these
    /// include its versions under earlier names.
    ///
    /// # Errors
    /// [`Kind::Refused`] under a hold; [`Kind::Passphrase`] for a path in a locked bucket.
    pub(crate) fn forget_contents(
        &self,
        (name, path): (&BucketName, &BucketPath),
        (before, dry_run): (Option<&str>, bool),
        watch: Watch<'_>,
    ) -> Result<api::ContentsErased> {
        let before = before
            .map(|when| PastTree::stored_at(self.node, name, when, &mut |progress| watch(progress)))
            .transpose()?;
        let id = self.named(name)?;
        let chosen = super::choice::Choice::of(self.node, (name, &id), path)?;
        let repository = self.repository(&id)?;
        let job = Job::begin(*self, &repository, watch)?;
        Holds::of(self.node).refuse(&job.bucket.id)?;
        let past = job.past()?;
        let end = before.map_or(u64::MAX, |tree| tree.end).min(past.end());
        let goes = |row: &Replaced| row.index < end && chosen.has(row);
        let mut going: HashMap<[u8; 32], u64> = HashMap::new();
        job.each_replaced(&past, 0..end, &mut |row| {
            if goes(&row) && row.size > 0 && job.is_kept(row.size, &row.blake3)? {
                *going.entry(row.blake3).or_default() += 1;
            }
            Ok(())
        })?;
        let (mut staying, mut other) = (0, None);
        let mut kept = |blake3: &[u8; 32], path: &TreePath| {
            if let Some(count) = going.remove(blake3) {
                staying += count;
                other.get_or_insert_with(|| path.clone());
            }
        };
        let bytes = repository.packs.bytes();
        if dry_run {
            job.each_needed(&past, |_, blake3, path| {
                kept(blake3, path);
                Ok(())
            })?;
            job.each_replaced(&past, 0..past.end(), &mut |row| {
                if !goes(&row) && !job.is_forgotten(&row)? {
                    kept(&row.blake3, &row.path);
                }
                Ok(())
            })?;
        } else if bytes > 0 {
            PastMounts::of(self.node).end_all(&id)?;
            job.note_forgotten(&past, &goes)?;
            job.note_erasure()?;
            job.erase(&mut kept).map_err(|error| {
                let message = format!("the erasure has begun, but is not finished: {error}");
                Error { message, ..error }.hint("wizefs sync tries it again")
            })?;
        }
        Ok(api::ContentsErased {
            v: api::V,
            bucket: name.clone(),
            erased: going.values().sum(),
            staying,
            content_stays: other.map(|path| job.shown(&path)).transpose()?,
            freed: bytes.saturating_sub(repository.packs.bytes()),
            dry_run,
        })
    }

    /// Finish the erasures that were interrupted. A failure shows in the status.
    pub(in crate::node) fn finish_erasures(&self) {
        for id in rows::erasures(&self.node.ledger).unwrap_or_default() {
            if let Err(error) = self.tend(&id, Effort::Changes) {
                tracing::warn!(bucket = %id, %error, "erased contents are still in the packs");
            }
        }
    }

    /// Erase the key files that were replaced in an encrypted bucket.
    ///
    /// # Errors
    /// The packs cannot be rewritten.
    pub(in crate::node) fn erase_key_files(&self, id: &BucketId) -> Result<()> {
        self.tend(id, Effort::Changes).map_err(|error| {
            let message =
                format!("the passphrase is changed, but the old key file is still among the versions: {error}");
            Error { message, ..error }.hint("wizefs sync tries again to erase it")
        })
    }

    /// Run `delete`, which deletes a bucket, while no job uses its files. If the node is killed afterwards, the next command erases the
    /// versions.
    pub(in crate::node) fn deleting<T>(&self, id: &BucketId, delete: impl FnOnce() -> T) -> T {
        // A bucket can be deleted even if its packs cannot be read, or the disk is full.
        let repository = self.repository(id).ok();
        let job = repository.as_ref().and_then(|repository| Job::begin(*self, repository, &unwatched).ok());
        if let Some(Err(error)) = job.as_ref().map(Job::note_erasure) {
            tracing::debug!(%error, "the erasure is not noted");
        }
        delete()
    }

    /// Erase the versions of a bucket that was just deleted on this machine.
    ///
    /// # Errors
    /// The packs cannot be removed.
    pub(in crate::node) fn remove(&self, id: &BucketId) -> Result<()> {
        PastMounts::of(self.node).end_all(id)?;
        if self.node.ledger.bucket(id).map_err(errors::ledger)?.is_none() {
            return Ok(());
        }
        Job::begin(*self, &*self.repository(id)?, &unwatched)?.expire()
    }
}
