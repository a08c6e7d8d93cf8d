//! Erases contents, so that no file of the packs has their bytes: for `forget`, for the modes `present` and `off`, and with a bucket.
//!
//! A row notes each erasure before it begins. So the next job finishes one that was interrupted.

use super::budget::Usage;
use super::job::{Effort, Job};
use super::retention::Retention;
use super::{Remote, Versions, rows};
use crate::error::{Error, Result};
use crate::offsite::notes::Erased;
use wizefs_ledger::BucketId;

/// What an erasure is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, borsh::BorshSerialize, borsh::BorshDeserialize)]
pub(super) enum Erasure {
    Contents,
    /// Its hashes go too, also from the files that once had the index of the packs.
    Transaction,
}

impl Job<'_> {
    pub(super) fn note_erasure(&self) -> Result<()> {
        self.note(self.erasure()?.unwrap_or(Erasure::Contents))
    }

    /// As [`Job::note_erasure`], for what a person has asked to erase. That leaves the offsite stores too.
    pub(super) fn note_named_erasure(&self) -> Result<()> {
        self.note_for_stores(&Erased::default())
    }

    fn note_for_stores(&self, erased: &Erased) -> Result<()> {
        let mut notes = vec![rows::set(rows::erasure(&self.bucket.id), &self.erasure()?.unwrap_or(Erasure::Contents))?];
        notes.extend(erased.row(&self.node.root, &self.bucket.id));
        Ok(self.ledger.write_local(&notes).and_then(|()| self.ledger.sync())?)
    }

    pub(super) fn note(&self, erasure: Erasure) -> Result<()> {
        let noted = self.ledger.write_local(&[rows::set(rows::erasure(&self.bucket.id), &erasure)?]);
        Ok(noted.and_then(|()| self.ledger.sync())?)
    }

    fn erasure(&self) -> Result<Option<Erasure>> {
        rows::get(self.ledger, &rows::erasure(&self.bucket.id))
    }

    pub(super) fn is_erasing(&self) -> Result<bool> {
        Ok(self.erasure()?.is_some())
    }

    pub(super) fn finish_erasure(&self) -> Result<()> {
        if !self.is_erasing()? {
            return Ok(());
        }
        self.erase_unneeded().and_then(|()| self.end_erasure())
    }

    /// Whether this is a bucket of messages or mailboxes.
    pub(super) fn has_letters(&self) -> bool {
        self.node.with_confs(|confs| confs.get(&self.name).is_some_and(|conf| conf.role.is_some()))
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

    pub(super) fn end_erasure(&self) -> Result<()> {
        let erased_xattrs = rows::key(&self.bucket.id, rows::ERASED_XATTRS, &[]);
        let inodes = Vec::from_iter(self.erased_inodes()?);
        if !inodes.is_empty() {
            let for_stores = Erased { inodes, ..Erased::default() }.row(&self.node.root, &self.bucket.id);
            self.ledger.write_local(for_stores.as_slice())?;
            // The bucket's table has had them too.
            if let Err(error) = self.ledger.purge_local(&self.bucket.id.0) {
                // An erasure must be able to free a full disk.
                tracing::warn!(%error, "erased attributes stay in the ledger's files until these are merged");
            }
        }
        self.versions.clear_caches(&self.bucket.id)?;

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
            self.ledger.purge_local(&rows::prefix(&self.bucket.id))?;
        }
        Ok(self.ledger.write_local(&[(rows::erasure(&self.bucket.id), None)])?)
    }

    /// Erase all packs and their rows.
    pub(super) fn erase_all(&self) -> Result<()> {
        self.repository.close_contents();
        self.repository.packs.erase()?;
        self.repository.change_retention(|retention| *retention = Retention::default())?;

        // The marks of erased versions stay. A former offsite store may still have these contents, and must not bring them back.
        let marks = Remote::forgotten_rows(&self.bucket.id);
        for tag in 0..=u8::MAX {
            let prefix = rows::key(&self.bucket.id, tag, &[]);
            if prefix != marks || self.bucket.record.closed {
                self.ledger.clear_local(&prefix)?;
            }
        }
        self.end_erasure()
    }
}

impl Versions<'_> {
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
}
