//! Erases contents, so that no file of the packs has their bytes: for `forget`, for the modes `present` and `off`, and with a bucket.
//!
//! A row notes each erasure before it begins. So the next job finishes one that was interrupted.

use super::Versions;
use super::job::Job;
use crate::repositories::budget::Usage;
use crate::repositories::repository::Effort;
use crate::repositories::retention::Retention;
use crate::version_rows::{self, Erasure};
use wizefs_api::error::{Error, Result};
use wizefs_ledger::BucketId;
use wizefs_stores::notes::Erased;

impl Job<'_> {
    pub fn note_erasure(&self) -> Result<()> {
        self.note(self.erasure()?.unwrap_or(Erasure::Contents))
    }

    /// As [`Job::note_erasure`], for what a person has asked to erase. That leaves the offsite stores too.
    pub fn note_named_erasure(&self) -> Result<()> {
        self.note_for_stores(&Erased::default())
    }

    fn note_for_stores(&self, erased: &Erased) -> Result<()> {
        let mut notes = vec![version_rows::set(
            version_rows::erasure(&self.bucket.id),
            &self.erasure()?.unwrap_or(Erasure::Contents),
        )?];
        notes.extend(erased.row(&self.versions.root, &self.bucket.id));
        Ok(self.ledger.write_local(&notes).and_then(|()| self.ledger.sync())?)
    }

    pub fn note(&self, erasure: Erasure) -> Result<()> {
        let noted = self.ledger.write_local(&[version_rows::set(version_rows::erasure(&self.bucket.id), &erasure)?]);
        Ok(noted.and_then(|()| self.ledger.sync())?)
    }

    fn erasure(&self) -> Result<Option<Erasure>> {
        version_rows::get(self.ledger, &version_rows::erasure(&self.bucket.id))
    }

    pub(super) fn is_erasing(&self) -> Result<bool> {
        Ok(self.erasure()?.is_some())
    }

    pub fn finish_erasure(&self) -> Result<()> {
        if !self.is_erasing()? {
            return Ok(());
        }
        self.erase_unneeded().and_then(|()| self.end_erasure())
    }

    /// Whether this is a bucket of messages or mailboxes.
    pub(super) fn has_letters(&self) -> bool {
        self.versions.catalog.with_confs(|confs| confs.get(&self.name).is_some_and(|conf| conf.role.is_some()))
    }

    /// Erase the replaced contents of a bucket that keeps only the present ones.
    pub(super) fn erase_replaced(&self) -> Result<()> {
        // The sender of a letter is told that its files are removed, so they leave the stores too.
        if self.has_letters() {
            self.note_for_stores(&Erased { before: self.ledger.size(), ..Erased::default() })?;
        } else {
            self.note_erasure()?;
        }
        self.erase_released(&[]).and_then(|()| self.end_erasure())
    }

    pub fn end_erasure(&self) -> Result<()> {
        let erased_xattrs = version_rows::key(&self.bucket.id, version_rows::ERASED_XATTRS, &[]);
        let inodes = Vec::from_iter(self.erased_inodes()?);
        if !inodes.is_empty() {
            let for_stores = Erased { inodes, ..Erased::default() }.row(&self.versions.root, &self.bucket.id);
            self.ledger.write_local(for_stores.as_slice())?;
            // The bucket's table has had them too.
            if let Err(error) = self.ledger.purge_local(&self.bucket.id.0) {
                // An erasure must be able to free a full disk.
                tracing::warn!(%error, "erased attributes stay in the ledger's files until these are merged");
            }
        }
        self.versions.repositories.clear_caches(&self.bucket.id)?;

        // Later attributes of these files are kept.
        self.ledger.clear_local(&erased_xattrs)?;
        self.repository.change_retention(|retention| retention.usage = Usage::default())?;
        if self.erasure()? == Some(Erasure::Transaction) {
            // These may name its file.
            self.repository.change_retention(|retention| retention.dropped_early.clear())?;
            let mut tally = self.repository.tally();
            tally.missed_paths.clear();
            tally.lost.paths.clear();
            self.repository.save_tally(&tally, Vec::new())?;
            self.ledger.purge_local(&version_rows::prefix(&self.bucket.id))?;
        }
        Ok(self.ledger.write_local(&[(version_rows::erasure(&self.bucket.id), None)])?)
    }

    /// Erase all packs and their rows.
    pub(super) fn erase_all(&self) -> Result<()> {
        self.repository.close_contents();
        self.repository.packs.erase()?;
        self.repository.change_retention(|retention| *retention = Retention::default())?;

        // The marks of erased versions stay. A former offsite store may still have these contents, and must not bring them back.
        let marks = version_rows::forgotten_rows(&self.bucket.id);
        for tag in 0..=u8::MAX {
            let prefix = version_rows::key(&self.bucket.id, tag, &[]);
            if prefix != marks || self.bucket.record.closed {
                self.ledger.clear_local(&prefix)?;
            }
        }
        self.end_erasure()
    }
}

impl Versions {
    /// Finish the erasures that were interrupted. A failure shows in the status.
    pub fn finish_erasures(&self) {
        for id in version_rows::erasures(&self.ledger).unwrap_or_default() {
            if let Err(error) = self.tend(&id, Effort::Changes) {
                tracing::warn!(bucket = %id, %error, "erased contents are still in the packs");
            }
        }
    }

    /// Erase the key files that were replaced in an encrypted bucket.
    ///
    /// # Errors
    /// The packs cannot be rewritten.
    pub fn erase_key_files(&self, id: &BucketId) -> Result<()> {
        self.tend(id, Effort::Changes).map_err(|error| {
            let message =
                format!("the passphrase is changed, but the old key file is still among the versions: {error}");
            Error { message, ..error }.hint("wizefs sync tries again to erase it")
        })
    }
}
