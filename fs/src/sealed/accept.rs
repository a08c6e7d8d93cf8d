//! `accept` in an encrypted bucket. What is accepted can be read afterwards, so strays are encrypted and damage is repaired first.

use super::bucket::SealedBucket;
use super::damage::Damage;
use crate::bucket::{Found, FoundKind};
use crate::change::Cause;
use crate::error::{FsError, FsResult};
use crate::path::BucketPath;
use crate::stat::Stat;
use rustix::fs::OFlags;
use std::fs::File;
use std::os::unix::fs::OpenOptionsExt;

/// Whether content that cannot be decrypted may be given up.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Loss {
    Allowed,
    Refused,
}

fn undecryptable() -> FsError {
    FsError::Damaged(
        "nothing of it can be decrypted with the key of the bucket: restore it from a copy, or remove it".into(),
    )
}

impl SealedBucket {
    /// As [`LoopbackBucket::accept`](crate::LoopbackBucket::accept). Records that cannot be decrypted are set aside, and read as
    /// zeros from then on.
    ///
    /// Also returns a sentence for the owner if content is corrected or lost, or if a stray got another name.
    ///
    /// # Errors
    /// As there; [`FsError::Damaged`] if nothing of the file can be decrypted.
    pub fn accept(&self, path: &BucketPath) -> FsResult<(u64, Option<String>)> {
        self.accept_with(path, Cause::Put, Loss::Allowed)
    }

    /// As [`AnyBucket::accept_as_foreign`](crate::AnyBucket::accept_as_foreign).
    pub(crate) fn accept_as_foreign(&self, path: &BucketPath) -> FsResult<u64> {
        self.accept_with(path, Cause::Foreign, Loss::Refused).map(|(number, _)| number)
    }

    fn accept_with(&self, path: &BucketPath, cause: Cause, loss: Loss) -> FsResult<(u64, Option<String>)> {
        self.inner().admit_change(false)?;
        self.fs.recognize_path(path);
        let other = self.take_strays_in(path)?;
        let renamed = other.as_ref().map(|other| format!("a stray file had the same name, and is called {other} now"));
        let mut warnings = Vec::from_iter(renamed);
        let mut number = 0;
        for path in other.iter().chain([path]) {
            let stored = self.stored_path(path)?;
            match self.inner().inspect(&stored)? {
                Some(Found { kind: FoundKind::File, .. }) => warnings.extend(self.repair(&stored, loss)?),
                Some(Found { target: Some(target), .. }) if self.keys.opened_target(&target).is_none() => {
                    return Err(undecryptable());
                }
                _ => {}
            }
            number = self.inner().accept(&stored, cause)?;
        }
        Ok((number, (!warnings.is_empty()).then(|| warnings.join("; "))))
    }

    /// Make all of a stored file readable. Returns what was corrected and what is lost, as sentences.
    fn repair(&self, stored: &BucketPath, loss: Loss) -> FsResult<Vec<String>> {
        let file = self.inner().open_file(stored)?;
        let before = Stat::of_fd(&file)?;
        let damage = Damage::of(&self.keys, &file)?;
        if damage.is_none() {
            return Ok(Vec::new());
        }
        let (inode, _) = self.inner().find(stored)?;
        // No writer can begin while this is held.
        let writing = inode.lock_unhashed();
        if writing.writers > 0 || !inode.is(&before) || !inode.stat()?.same_times(&before) {
            return Err(FsError::Busy("the file is open for writing by another program".into()));
        }
        if damage.is_total() {
            return Err(undecryptable());
        }
        if loss == Loss::Refused && damage.loss().is_some() {
            let text = "a part of it cannot be decrypted: restore it from a copy, or accept it alone";
            return Err(FsError::Damaged(text.into()));
        }
        let loss = damage.loss().map(|loss| self.save_lost(&damage, &file, loss)).transpose()?;
        let modified = file.metadata()?.modified()?;
        let writable = inode.open_granted(OFlags::RDWR | OFlags::NONBLOCK)?;
        damage.repair(&writable)?;
        // Only the owner of a file may set its time.
        if let Err(error) = writable.set_modified(modified) {
            tracing::debug!(%error, "a repaired file has a new modification time");
        }
        drop(writing);
        self.inner().recorder().attributes_changed(&inode);
        Ok(damage.correction().into_iter().chain(loss).collect())
    }

    /// Save the bytes that the repair discards. Returns `loss` with their place.
    fn save_lost(&self, damage: &Damage, file: &File, loss: String) -> FsResult<String> {
        let folder = self.fs.set_aside.new_folder()?;
        let path = folder.join("damaged-records");
        damage.save_lost(file, &File::options().write(true).create_new(true).mode(0o600).open(&path)?)?;
        File::open(folder)?.sync_all()?;
        Ok(format!("{loss}; the damaged records are kept in {}", path.display()))
    }
}
