//! Lets a machine join its chain again, after the other machines continued without it.
//!
//! The machine gets new keys, because it has forgotten its votes. It keeps its wallet, and so stays the home
//! and the reader of its buckets.

use crate::given_up::{Fork, to_compare};
use crate::{PeerKeys, failed};
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::registry::Registry;
use wizefs_datadir::root::Root;
use wizefs_datadir::root::rows::Base;
use wizefs_datadir::wallets;
use wizefs_ledger::{BucketId, Ledger, LogKey, OpenOptions, PublicKey, Wallet};

/// Files for the new keys until the chain has arrived.
const WALLET: &str = ".again-wallet.key";
const NODE: &str = ".again-node.key";

/// Load the new keys, or create them if they are missing. An interrupted attempt continues with the same ones.
pub(super) fn new_keys(root: &Root) -> Result<(Wallet, PeerKeys)> {
    Ok((crate::join::wallet_at(&root.wallets().join(WALLET))?, PeerKeys::at(&root.wallets().join(NODE))?))
}

/// Open a ledger with the keys that the root has had so far. `None` if they or the ledger are missing or damaged, which is a reason
/// to join again.
pub(super) fn open_as_before(root: &Root, folder: &Path) -> Option<Ledger> {
    let wallet = Wallet::load(&root.wallets().join(wallets::DEFAULT)).ok()?;
    Ledger::open(folder, OpenOptions::new(wallet, LogKey::load(&root.log_key()).ok()?)).ok()
}

/// The ledger of this root, unless it is missing or damaged.
pub(super) fn sound_ledger(root: &Root) -> Option<Ledger> {
    open_as_before(root, &root.ledger()).filter(|ledger| ledger.poisoned().is_none())
}

/// The name that this machine has on its chain, if it has one.
pub fn former_name(root: &Root) -> Option<wizefs_ledger::Label> {
    let ledger = open_as_before(root, &root.ledger())?;
    Some(ledger.nodes()?.of(ledger.own().public())?.name.clone())
}

/// The first key of the wallet that this root has had so far.
pub(super) fn first_key(root: &Root) -> Option<PublicKey> {
    match open_as_before(root, &root.ledger()) {
        Some(ledger) => Some(*ledger.own().public()),
        None => Some(*Wallet::load(&root.wallets().join(wallets::DEFAULT)).ok()?.public()),
    }
}

/// The key that signs for the wallet `first` on the chain in `arrived`.
///
/// # Errors
/// [`Kind::ConfigChange`] if this root does not have it.
pub(super) fn signer(root: &Root, arrived: &Path, first: &PublicKey) -> Result<Wallet> {
    let ledger = open_as_before(root, arrived).filter(|ledger| ledger.own().public() == first);
    ledger.and_then(|ledger| ledger.final_signer().ok()).ok_or_else(|| {
        let error = Error::new(
            Kind::ConfigChange,
            "the chain does not have the key of this root's wallet, as after a wallet rotate that was given up",
        );
        error.hint("to join with a new wallet, and then take over its buckets: --force")
    })
}

/// Note in the arrived chain what this machine has. Returns the number of its blocks that were given up.
///
/// # Errors
/// [`Kind::ConfigChange`] if its buckets are those of another chain.
pub(super) fn carry_over(root: &Root, arrived: &Ledger, is_same_chain: bool) -> Result<u64> {
    // Without a sound former ledger, all that the chain has never recorded is set aside.
    let former = sound_ledger(root);
    let fork = match &former {
        Some(former) => Fork::of(former, arrived).map_err(failed)?,
        None => None,
    };
    if let Some(fork) = &fork {
        fork.keep_private_rows().and_then(|()| fork.resume()).map_err(failed)?;
    }

    let registry = Registry::open(root.path())?;
    for name in registry.names() {
        let id: BucketId = registry.bucket(name)?.id.parse().map_err(|_| other_chain(root))?;
        let adapted = match (arrived.bucket(&id).map_err(failed)?, &fork) {
            (None, _) if !is_same_chain => return Err(other_chain(root)),
            (None, _) => arrived.write_local(&[Base::Abandoned.row(&id)]),
            (Some(_), Some(fork)) => fork.adapt_rows(&id),
            (Some(_), None) => arrived.write_local(&to_compare(&id, Base::Copy)),
        };
        adapted.map_err(failed)?;
    }
    arrived.sync().map_err(failed)?;
    Ok(fork.map_or(0, |fork| fork.lost_blocks()))
}

pub(super) fn other_chain(root: &Root) -> Error {
    let text = format!("the buckets of {} belong to another chain", root.path().display());
    Error::new(Kind::ConfigChange, text).hint("join with another root: wizefs --root DIR join INVITATION")
}

/// Use the new keys from now on. An old wallet stays under another name, because it may have coins.
pub(super) fn use_new_keys(root: &Root, keeps_wallet: bool) -> Result<()> {
    let folder: PathBuf = root.wallets();
    let number = std::process::id();
    if !keeps_wallet {
        rename(&folder.join(wallets::DEFAULT), &folder.join(format!("before-joining-{number}")))?;
        rename(&folder.join(WALLET), &folder.join(wallets::DEFAULT))?;
    }
    rename(&folder.join("node.key"), &folder.join(format!(".before-joining-{number}-node.key")))?;
    rename(&folder.join(NODE), &folder.join("node.key"))
}

fn rename(from: &Path, to: &Path) -> Result<()> {
    match std::fs::rename(from, to) {
        Err(e) if e.kind() != std::io::ErrorKind::NotFound => {
            Err(Error::io(Kind::ConfigSave, format!("cannot rename {}", from.display()), &e))
        }
        _ => Ok(()),
    }
}
