//! Finds the stored files and the key of an encrypted bucket without its ledger, so that a new bucket can get a copy of them.
//!
//! The new bucket has the same key. So the recovery key stays valid, and an interrupted copy needs no second passphrase.

use crate::api;
use crate::error::{Error, Kind, Result};
use crate::node::errors;
use crate::recovery_key;
use std::path::PathBuf;
use wizefs_fs::sealed::{KEY_FILE, has_stored_names, is_key_of};
use wizefs_ledger::{BucketKey, KeyError};

/// The folder of the stored files in the bucket's own folder.
const DATA: &str = "data";

/// A folder with the stored files of an encrypted bucket, and what can open them.
pub(crate) struct Rescue {
    /// The folder.
    pub(crate) stored: PathBuf,
    key_files: Vec<PathBuf>,
    recovery: Option<PathBuf>,
}

impl Rescue {
    /// Look at the folder of `request`, which may be the stored folder or the bucket's own folder around it. Its recovery file
    /// counts if it exists. `None` for an ordinary folder, even if it has a copy of a key file.
    pub(crate) fn of_request(request: &api::Create) -> Option<Rescue> {
        let from = request.from.as_ref()?.canonicalize().ok()?;
        let stored = if from.join("wizefs.conf").is_file() { from.join(DATA) } else { from };
        let own = stored.ends_with(DATA).then(|| stored.with_file_name(KEY_FILE));
        let key_files: Vec<_> = own.into_iter().chain([stored.join(KEY_FILE)]).filter(|path| path.is_file()).collect();
        let recovery = request.recovery.clone().filter(|path| path.exists());
        let has_key = recovery.is_some() || !key_files.is_empty();
        (has_key && has_stored_names(&stored).ok()?).then_some(Rescue { stored, key_files, recovery })
    }

    /// Whether the passphrase must be the one that the files have now. With the recovery key, it is a new one.
    pub(crate) fn needs_old_passphrase(&self) -> bool {
        self.recovery.is_none()
    }

    /// The key of the stored files.
    ///
    /// # Errors
    /// [`Kind::Passphrase`] for a wrong passphrase or recovery key; [`Kind::Damaged`] if no key file is intact.
    pub(super) fn key(&self, passphrase: &[u8]) -> Result<BucketKey> {
        let folder = self.stored.display();
        let is_its = |key: &BucketKey| is_key_of(&self.stored, key.secret()).map_err(errors::fs);
        if let Some(path) = &self.recovery {
            let key = recovery_key::load(path)?;
            let text = format!("{} is not the recovery key of {folder}", path.display());
            return if is_its(&key)? { Ok(key) } else { Err(Error::new(Kind::Passphrase, text)) };
        }
        let mut error = Error::new(Kind::Damaged, format!("{folder} has encrypted files, but not their key file"));
        for path in &self.key_files {
            match std::fs::read(path).map(|file| BucketKey::open(&file, path, passphrase)) {
                Ok(Ok((key, _))) if is_its(&key)? => return Ok(key),
                Ok(Err(KeyError::Passphrase(_))) => {
                    error =
                        Error::new(Kind::Passphrase, format!("{folder} has encrypted files with another passphrase"));
                }
                Ok(_) => {}
                Err(e) => return Err(Error::io(Kind::Failed, format!("cannot read {}", path.display()), &e)),
            }
        }
        Err(error.hint("give their passphrase, or their recovery key with --recovery FILE"))
    }
}
