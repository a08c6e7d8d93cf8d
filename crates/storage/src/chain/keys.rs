//! The wallet `default` and the log key, which are created together with the chain, and the ledger that they open.

use super::open_errors;
use std::fs::File;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::registry::Registry;
use wizefs_datadir::root::Root;
use wizefs_datadir::wallets;
use wizefs_ledger::{KeyError, Ledger, LedgerError, LogKey, OpenOptions, Wallet};

/// With this many pending transactions, new changes wait for a block.
const MEMPOOL_LIMIT: u64 = 16_384;
/// The name of the log key until its chain exists. No wallet can have this name.
const BEGUN: &str = ".log.key";

/// Open the chain, or create it with new keys on first use.
pub fn open_ledger(root: &Root, registry: &Registry, stamp_bits: u8) -> Result<Ledger> {
    let (folder, begun) = (root.ledger(), root.wallets().join(BEGUN));
    let is_first = is_first_use(root, registry, &begun)?;
    if !is_first && is_empty(&folder)? {
        let text = format!("the ledger of this root is gone: {} is empty", folder.display());
        let hint = format!(
            "mount it, or restore it from a copy. Without one, this rescues the files of an encrypted bucket: \
             wizefs --root NEW create NAME --encrypt --from {}/NAME/data",
            root.buckets().display()
        );
        return Err(Error::new(Kind::LedgerDamaged, text).hint(hint));
    }
    let wallet = key(&root.wallets().join(wallets::DEFAULT), is_first, Wallet::load, Wallet::generate, Wallet::save)?;
    let log_path = if is_first { begun.clone() } else { root.log_key() };
    let log_key = key(&log_path, is_first, LogKey::load, LogKey::generate, LogKey::save)?;
    let options = OpenOptions { wallet, log_key, create: is_first, stamp_bits, mempool_limit: MEMPOOL_LIMIT };
    let ledger = Ledger::open(&folder, options).map_err(|e| open_errors::open_ledger(&folder, e))?;
    if is_first {
        let named = std::fs::rename(&begun, root.log_key()).and_then(|()| File::open(root.wallets())?.sync_all());
        named.map_err(|e| Error::io(Kind::ConfigSave, format!("cannot make {}", root.log_key().display()), &e))?;
    }
    wallets::Keyring::of(root, wallets::DEFAULT).plain_keys().into_iter().for_each(|key| ledger.hold_key(key));
    if let Err(LedgerError::Refused(why)) = ledger.signer() {
        let hint = format!("restore {} from a copy that was made after wizefs wallet rotate", root.wallets().display());
        return Err(Error::new(Kind::ConfigOpen, why).hint(hint));
    }
    Ok(ledger)
}

/// Whether this root never had a chain. If a ledger has vanished, or its disk is not mounted, wizefs must not create a new one.
/// The log key gets its final name when the chain exists, and buckets are created later.
fn is_first_use(root: &Root, registry: &Registry, begun: &Path) -> Result<bool> {
    if exists(&root.log_key())? {
        return Ok(false);
    }
    Ok(exists(begun)? || (is_empty(&root.ledger())? && is_empty(&root.buckets())? && registry.names().next().is_none()))
}

fn is_empty(folder: &Path) -> Result<bool> {
    let failed = |e: std::io::Error| Error::io(Kind::Root, format!("cannot read {}", folder.display()), &e);
    Ok(std::fs::read_dir(folder).map_err(failed)?.next().is_none())
}

fn exists(path: &Path) -> Result<bool> {
    path.try_exists().map_err(|e| Error::io(Kind::ConfigOpen, format!("cannot look for {}", path.display()), &e))
}

/// Load a key. Only a root without a chain gets a new key, because an existing chain accepts no other.
pub(crate) fn key<K>(
    path: &Path,
    fresh: bool,
    load: impl Fn(&Path) -> std::result::Result<K, KeyError>,
    generate: impl Fn() -> std::result::Result<K, KeyError>,
    save: impl Fn(&K, &Path) -> std::result::Result<(), KeyError>,
) -> Result<K> {
    if exists(path)? {
        return load(path)
            .map_err(|e| Error::new(Kind::ConfigParse, format!("cannot use the key {}: {e}", path.display())));
    }
    if !fresh {
        let text = format!("the key {} is missing, and the ledger accepts no other", path.display());
        return Err(Error::new(Kind::ConfigOpen, text).hint("restore it from a copy"));
    }
    let cannot_save =
        |e: KeyError| Error::new(Kind::ConfigSave, format!("cannot make the key {}: {e}", path.display()));
    let key = generate().map_err(cannot_save)?;
    save(&key, path).map_err(cannot_save)?;
    Ok(key)
}
