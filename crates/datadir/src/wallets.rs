//! The wallets of a root folder: key files in one folder, each named by its file.

mod keyring;

pub use keyring::Keyring;

use crate::passphrase::{Passphrase, Secret};
use crate::root::Root;
use std::path::{Path, PathBuf};

use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::{AddressHash, KeyError, Label, Wallet, WalletFile};

/// The wallet that signs the changes in buckets, seals blocks and gets the coins.
pub const DEFAULT: &str = "default";
/// Names that other keys in the folder use.
const TAKEN: [&str; 4] = ["log.key", "node.key", "sealing.key", "witness.key"];

/// A wallet in the root folder.
pub struct Kept {
    /// Its name.
    pub name: String,
    /// The address of its key. After a rotation, only the ledger knows the wallet's own address.
    pub address: AddressHash,
    /// Its key file.
    pub file: WalletFile,
}

/// The path of the wallet with this name, whether or not it exists.
///
/// # Errors
/// [`Kind::Usage`] if this cannot be a name.
pub(crate) fn path(root: &Root, name: &str) -> Result<PathBuf> {
    if Label::new(name).is_err() || TAKEN.contains(&name) {
        let error = Error::new(Kind::Usage, format!("{name:?} cannot be the name of a wallet"));
        return Err(
            error.hint("a name has 1 to 255 of the characters A-Z a-z 0-9 . _ - and does not start with . or -")
        );
    }
    Ok(root.wallets().join(name))
}

/// All wallets, sorted by name. Other files are skipped.
///
/// # Errors
/// The folder cannot be read.
pub fn list(root: &Root) -> Result<Vec<Kept>> {
    Ok(files(root)?.into_iter().filter_map(Result::ok).collect())
}

/// The problems of files that have the name of a wallet but are not valid wallets.
///
/// # Errors
/// As [`list`].
pub fn unread(root: &Root) -> Result<Vec<KeyError>> {
    Ok(files(root)?.into_iter().filter_map(Result::err).collect())
}

/// The files that have the name of a wallet, sorted by it.
fn files(root: &Root) -> Result<Vec<std::result::Result<Kept, KeyError>>> {
    let folder = root.wallets();
    let cannot = |e: std::io::Error| Error::io(Kind::ConfigOpen, format!("cannot read {}", folder.display()), &e);
    let entries = std::fs::read_dir(&folder).map_err(cannot)?.collect::<std::io::Result<Vec<_>>>().map_err(cannot)?;
    let names = entries.into_iter().filter_map(|entry| entry.file_name().into_string().ok());
    let mut files: Vec<_> = names.filter_map(|name| Some((path(root, &name).ok()?, name))).collect();
    files.sort();
    let read = |(path, name): (PathBuf, String)| {
        let file = WalletFile::read(&path)?;
        Ok(Kept { name, address: file.public().address(), file })
    };
    Ok(files.into_iter().map(read).collect())
}

/// The wallet with this name or address.
///
/// # Errors
/// [`Kind::NotFound`] if there is none; [`Kind::ConfigParse`] if its file is damaged.
pub fn find(root: &Root, name_or_address: &str) -> Result<Kept> {
    if let Ok(path) = path(root, name_or_address)
        && path.exists()
    {
        let file = WalletFile::read(&path).map_err(failed)?;
        return Ok(Kept { name: name_or_address.to_owned(), address: file.public().address(), file });
    }
    let address = name_or_address.parse::<AddressHash>().ok();
    let found = list(root)?.into_iter().find(|wallet| Some(wallet.address) == address);
    found.ok_or_else(|| {
        Error::new(Kind::NotFound, format!("there is no wallet with the name or address {name_or_address}"))
            .hint("wizefs wallet list shows all wallets")
    })
}

impl Kept {
    /// The key. Asks for a passphrase if the file is sealed.
    ///
    /// # Errors
    /// [`Kind::Passphrase`].
    pub fn open(&self, ask: impl FnOnce(&str) -> Result<Passphrase>) -> Result<Wallet> {
        match &self.file {
            WalletFile::Plain(wallet) => Ok(wallet.clone()),
            WalletFile::Sealed(_) => Ok(open(&self.file, &ask(&format!("wallet {}", self.name))?)?.0),
        }
    }

    /// Whether a passphrase protects it.
    pub fn is_sealed(&self) -> bool {
        matches!(self.file, WalletFile::Sealed(_))
    }
}

/// Open a sealed key file; the form of the passphrase that opens it comes with the key.
///
/// # Errors
/// [`Kind::Passphrase`] when it is wrong.
pub fn open(file: &WalletFile, passphrase: &Passphrase) -> Result<(Wallet, Secret)> {
    let is_wrong = |error: &KeyError| matches!(error, KeyError::Passphrase(_));
    passphrase.open(is_wrong, |form| file.open(form)).map_err(|error| match passphrase.hint() {
        Some(hint) if is_wrong(&error) => failed(error).hint(hint),
        _ => failed(error),
    })
}

/// Keep a new wallet, sealed when a passphrase is given.
///
/// # Errors
/// [`Kind::FileExists`] if the name is taken; [`Kind::Usage`] for an invalid one.
pub fn keep(root: &Root, name: &str, wallet: &Wallet, passphrase: Option<&[u8]>) -> Result<PathBuf> {
    let path = path(root, name)?;
    save(wallet, &path, passphrase)?;
    Ok(path)
}

/// Write a key file.
///
/// # Errors
/// [`Kind::FileExists`]; the file cannot be written.
pub fn save(wallet: &Wallet, path: &Path, passphrase: Option<&[u8]>) -> Result<()> {
    let saved = match passphrase {
        Some(passphrase) => wallet.save_sealed(path, passphrase),
        None => wallet.save(path),
    };
    saved.map_err(|error| match error {
        KeyError::Io(_, e) if e.kind() == std::io::ErrorKind::AlreadyExists => {
            Error::new(Kind::FileExists, format!("{} already exists", path.display())).hint("choose another name")
        }
        other => failed(other),
    })
}

/// Prepare and submit a transfer. Repeat that if other transfers have spent the same coins.
///
/// # Errors
/// Those of `attempt`; [`Kind::Spent`] if that happens too often.
pub fn until_unspent<T>(mut attempt: impl FnMut() -> Result<T>) -> Result<T> {
    /// In each round one of the competing transfers succeeds, so this is enough for a realistic number of them.
    const MOST_ATTEMPTS: usize = 256;
    for _ in 1..MOST_ATTEMPTS {
        match attempt() {
            Err(error) if error.kind == Kind::Spent => tracing::debug!(%error, "drafted again"),
            done => return done,
        }
    }
    attempt()
}

/// A failure with a key file.
pub fn failed(error: KeyError) -> Error {
    match &error {
        KeyError::Passphrase(_) | KeyError::Sealed(_) => Error::new(Kind::Passphrase, error.to_string()),
        KeyError::Malformed(_) => Error::new(Kind::ConfigParse, error.to_string()),
        KeyError::Io(path, e) => Error::io(Kind::ConfigOpen, format!("key file {}", path.display()), e),
        KeyError::Random(_) => Error::new(Kind::Failed, error.to_string()),
    }
}
