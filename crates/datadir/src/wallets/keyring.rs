//! Every key that a rotated wallet has had, in `wallets/.keys/NAME/ADDRESS`.
//!
//! None is ever removed, because an old key may still own something on another chain, or in a backup of this one.

use super::{Kept, failed, list, save};
use crate::atomic_file::Replacement;
use crate::root::Root;
use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::{PublicKey, Wallet, WalletFile};
use zeroize::Zeroizing;

/// The folder of all keyrings. No wallet can have this name.
const FOLDER: &str = ".keys";

/// The keys of one wallet.
pub struct Keyring {
    folder: PathBuf,
    /// The wallet's own file.
    file: PathBuf,
}

impl Keyring {
    /// The keyring of the wallet with this name.
    pub fn of(root: &Root, name: &str) -> Keyring {
        Keyring { folder: root.wallets().join(FOLDER).join(name), file: root.wallets().join(name) }
    }

    /// The wallets that may have a keyring.
    pub fn wallets(root: &Root) -> Result<Vec<Kept>> {
        if root.wallets().join(FOLDER).exists() { list(root) } else { Ok(Vec::new()) }
    }

    /// Keep a key durably.
    pub fn add(&self, key: &Wallet, passphrase: Option<&[u8]>) -> Result<()> {
        let made = DirBuilder::new().recursive(true).mode(0o700).create(&self.folder);
        made.and_then(|()| self.sync_folders()).map_err(|e| self.cannot_save(&e))?;
        match save(key, &self.path(key.public()), passphrase) {
            Err(error) if error.kind == Kind::FileExists => Ok(()),
            saved => saved,
        }
    }

    /// The keys that can be read without a passphrase.
    pub fn plain_keys(&self) -> Vec<Wallet> {
        let entries = fs::read_dir(&self.folder).into_iter().flatten().flatten();
        entries.filter_map(|entry| Wallet::load(&entry.path()).ok()).collect()
    }

    /// Replace the wallet's file by this key in one step. If the key was made elsewhere, the file stays as it is.
    pub fn install(&self, key: &PublicKey) -> Result<()> {
        let (source, copy) = (self.path(key), self.folder.join(".copy"));
        if !source.exists() || WalletFile::read(&source).map_err(failed)?.public() != *key {
            return Ok(());
        }
        let replace = || {
            let key = Zeroizing::new(fs::read(&source)?);
            Replacement::write(&copy, &key, 0o600)?.commit(&self.file)
        };
        replace().map_err(|e| self.cannot_save(&e))
    }

    fn path(&self, key: &PublicKey) -> PathBuf {
        self.folder.join(key.address().to_string())
    }

    /// Sync `.keys` and `wallets`.
    fn sync_folders(&self) -> io::Result<()> {
        self.folder.ancestors().skip(1).take(2).try_for_each(|folder| File::open(folder)?.sync_all())
    }

    fn cannot_save(&self, error: &io::Error) -> Error {
        Error::io(Kind::ConfigSave, format!("cannot save the new key of {}", self.file.display()), error)
    }
}
