//! Finds the stored files and the key of an encrypted bucket without its ledger, so that a new bucket can get a copy of them.
//!
//! The new bucket has the same key. So the recovery key stays valid, and an interrupted copy needs no second passphrase.

use std::path::{Path, PathBuf};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, pasted};
use wizefs_datadir::recovery_key;
use wizefs_fs::sealed::{KEY_FILE, find_stored, has_stored_names, is_key_of, is_stored, key_files_of, top_of};
use wizefs_ledger::{BucketKey, KeyError};

/// The folder of the stored files in the bucket's own folder.
const DATA: &str = "data";

/// A folder with the stored files of an encrypted bucket, and what can open them.
pub struct Rescue {
    /// The folder.
    pub stored: PathBuf,
    key_files: Vec<PathBuf>,
    recovery: Option<PathBuf>,
}

impl Rescue {
    /// Look at the folder of `request`, which may be the stored folder, one in it, or the bucket's own folder around it. `None`
    /// for an ordinary folder, even if it has a copy of a key file.
    pub fn of_request(request: &api::Create) -> Option<Rescue> {
        let from = request.from.as_ref()?.canonicalize().ok()?;
        let stored = if from.join("wizefs.conf").is_file() { from.join(DATA) } else { from };
        let recovery = request.recovery.clone();
        let has_recovery = recovery.as_ref().is_some_and(|path| path.exists());
        let is_rescue = has_stored_names(&stored).ok()? && (has_recovery || is_stored(&stored));
        is_rescue.then(|| Rescue { key_files: key_files_of(&stored), stored, recovery })
    }

    /// Whether the passphrase must be the one that the files have now. With the recovery key, it is a new one.
    pub fn needs_old_passphrase(&self) -> bool {
        self.recovery.is_none()
    }

    /// The key of the stored files.
    ///
    /// # Errors
    /// [`Kind::Passphrase`] for a wrong passphrase or recovery key; [`Kind::Damaged`] if no key file is intact;
    /// [`Kind::FileMissing`] if the recovery file does not exist.
    pub(super) fn key(&self, passphrase: &[u8]) -> Result<BucketKey> {
        let folder = self.stored.display();
        let is_its = |key: &BucketKey| is_key_of(&self.stored, key.secret()).map_err(Error::from);
        if let Some(path) = &self.recovery {
            if !path.exists() {
                let text =
                    format!("{folder} has encrypted files, and the recovery file {} does not exist", path.display());
                let hint = "name the file with their recovery key, or leave --recovery out and give their passphrase";
                return Err(Error::new(Kind::FileMissing, text).hint(hint));
            }
            let key = recovery_key::load(path)?;
            let text = format!("{} is not the recovery key of {folder}", path.display());
            return if is_its(&key)? { Ok(key) } else { Err(Error::new(Kind::Passphrase, text)) };
        }
        let recover = "give their recovery key with --recovery FILE";
        let problem = if self.key_files.is_empty() { "is missing" } else { "is damaged, or of another bucket" };
        let mut error =
            Error::new(Kind::Damaged, format!("{folder} has encrypted files, and their {KEY_FILE} {problem}"))
                .hint(format!("put a copy of {KEY_FILE} into {}, or {recover}", top_of(&self.stored).display()));
        for path in &self.key_files {
            match std::fs::read(path).map(|file| BucketKey::open(&file, path, passphrase)) {
                Ok(Ok((key, _))) if is_its(&key)? => return Ok(key),
                Ok(Err(KeyError::Passphrase(_))) => {
                    let text =
                        format!("{folder} has encrypted files with another passphrase, or their {KEY_FILE} is damaged");
                    error = Error::new(Kind::Passphrase, text).hint(format!("try again, or {recover}"));
                }
                Ok(_) => {}
                Err(e) => return Err(Error::io(Kind::Failed, format!("cannot read {}", path.display()), &e)),
            }
        }
        Err(error)
    }
}

/// Refuse to copy an ordinary folder with stored files somewhere in it, because the copy would not decrypt them.
///
/// # Errors
/// [`Kind::Unsupported`].
pub(super) fn expect_no_stored_files(name: &BucketName, source: &Path) -> Result<()> {
    let Some(found) = find_stored(source) else { return Ok(()) };
    let top = top_of(&found);
    let text = format!(
        "{} has the files of an encrypted bucket, and a copy of {} would not decrypt them",
        top.display(),
        source.display()
    );
    let recovery = if key_files_of(top).is_empty() { " --recovery FILE" } else { "" };
    let rescue = format!("wizefs create {name} --encrypt --from {}{recovery}", pasted(top));
    Err(Error::new(Kind::Unsupported, text)
        .hint(format!("move them away to copy the rest, or rescue them alone: {rescue}")))
}
