//! Lets a machine join its chain again, after the other machines continued without it.
//!
//! The machine gets new keys, because the chain may have given its old ones up. Its buckets become copies. Files that only this
//! machine has are then stored in separate buckets, as when another machine takes over a bucket.

use super::{PeerKeys, failed};
use crate::error::{Error, Kind, Result};
use crate::notary::bucket_key;
use crate::registry::Registry;
use crate::root::Root;
use crate::wallets;
use std::path::{Path, PathBuf};
use wizefs_ledger::{BucketId, Ledger, Wallet};

/// Files for the new keys until the chain has arrived.
const WALLET: &str = ".again-wallet.key";
const NODE: &str = ".again-node.key";

/// Load the new keys, or create them if they are missing. An interrupted attempt continues with the same ones.
pub(super) fn new_keys(root: &Root) -> Result<(Wallet, PeerKeys)> {
    Ok((super::join::wallet_at(&root.wallets().join(WALLET))?, PeerKeys::at(&root.wallets().join(NODE))?))
}

/// Check that the arrived chain is the one that this machine had, and note there which buckets it had.
///
/// # Errors
/// [`Kind::ConfigChange`] if the chain does not know one of the buckets.
pub(super) fn note_buckets(root: &Root, arrived: &Ledger) -> Result<()> {
    let registry = Registry::open(root.path())?;
    let (mut rows, mut unknown) = (Vec::new(), Vec::new());
    for name in registry.names() {
        let conf = registry.bucket(name)?;
        let known = conf.id.parse::<BucketId>().ok().filter(|id| arrived.bucket(id).is_ok_and(|known| known.is_some()));
        match known {
            // The row says that this machine has numbered the changes in the bucket.
            Some(id) => rows.push((bucket_key(&id, b'#', &[]), Some(0u64.to_be_bytes().to_vec()))),
            None => unknown.push(name.to_string()),
        }
    }
    if unknown.is_empty() {
        return arrived.write_local(&rows).and_then(|()| arrived.sync()).map_err(failed);
    }
    let text = format!("the chain does not have these buckets of {}: {}", root.path().display(), unknown.join(", "));
    Err(Error::new(Kind::ConfigChange, text).hint("join with another root: wizefs --root DIR join INVITATION"))
}

/// Use the new keys from now on. The old wallet stays, because it may have coins.
pub(super) fn use_new_keys(root: &Root) -> Result<()> {
    let (folder, number) = (root.wallets(), std::process::id());
    let moves: [(PathBuf, PathBuf); 4] = [
        (folder.join(wallets::DEFAULT), folder.join(format!("before-joining-{number}"))),
        (folder.join(WALLET), folder.join(wallets::DEFAULT)),
        (folder.join("node.key"), folder.join(format!(".before-joining-{number}-node.key"))),
        (folder.join(NODE), folder.join("node.key")),
    ];
    moves.iter().try_for_each(|(from, to)| rename(from, to))
}

fn rename(from: &Path, to: &Path) -> Result<()> {
    match std::fs::rename(from, to) {
        Err(e) if e.kind() != std::io::ErrorKind::NotFound => {
            Err(Error::io(Kind::ConfigSave, format!("cannot rename {}", from.display()), &e))
        }
        _ => Ok(()),
    }
}
