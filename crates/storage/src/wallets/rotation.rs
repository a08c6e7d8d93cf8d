//! Gives a wallet a new key.
//!
//! Order: both keys go into the wallet's keyring on the disk, the ledger records the handover, and the wallet's file is replaced
//! when that is final. The ledger alone decides which key is valid, so a crash at any step loses nothing.

use super::Wallets;
use crate::chain::keys::key;
use crate::chain::sealer::BlockSubscriber;
use wizefs_api as api;
use wizefs_api::clock::SECOND;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::wallets::{self, Keyring};
use wizefs_ledger::BucketId;
use wizefs_ledger::{Handover, LogKey, Statement, Wallet};

impl Wallets {
    /// Replace the key of a wallet. Its name, address and passphrase stay, and so does everything that it owns.
    ///
    /// # Errors
    /// [`Kind::NotFound`]; [`Kind::Passphrase`]; [`Kind::Refused`] for a retired key, and for a copy of a node's key;
    /// [`Kind::NotFinal`] if a majority of several nodes is away.
    pub fn rotate(&self, name: &str, pass: &api::WalletPassphrase) -> Result<api::Rotated> {
        self.consensus.ready_to_decide()?;
        // An earlier rotation may still be pending.
        self.chain.seal()?;
        self.follow_rotations()?;
        let kept = self.kept_wallet(name)?;
        let is_own = kept.address == self.ledger.own().address();
        if is_own && kept.name != wallets::DEFAULT {
            let error = Error::new(Kind::Refused, format!("{} is a copy of the wallet default", kept.name));
            return Err(error.hint("wizefs wallet rotate default"));
        }
        let (old, passphrase) = super::unlock(&kept, pass)?;
        let new = Wallet::generate().map_err(wallets::failed)?;
        let keyring = Keyring::of(&self.root, &kept.name);
        for key in [&old, &new] {
            keyring.add(key, passphrase.as_ref().map(|secret| secret.as_slice()))?;
        }
        if is_own {
            self.ledger.hold_key(new.clone());
        }
        *self.is_rotating.lock() = true;
        let sent = self.state_handover(&Handover::sign(&old, &new));
        self.follow_rotations()?;
        Ok(api::Rotated { sent: sent?, wallet: self.wallet_named(&kept.name)? })
    }

    /// Record that a wallet which is kept elsewhere has a new key, so that its old key can do nothing on this chain either.
    ///
    /// # Errors
    /// [`Kind::Refused`] if the handover is not valid, is already recorded, or is about a node's wallet.
    pub fn record_handover(&self, handover: &Handover) -> Result<api::Sent> {
        if self.ledger.first_key(&handover.old)? == *self.ledger.own().public() {
            return Err(Error::new(Kind::Refused, "only wizefs wallet rotate can change the key of this node"));
        }
        self.state_handover(handover)
    }

    fn state_handover(&self, handover: &Handover) -> Result<api::Sent> {
        let txid = self.chain.state_on_ledger(Statement::Rotate(handover.clone()))?;
        self.chain.seal_or_keep()?;
        if !self.chain.has_handover(handover)? {
            return Err(Error::new(Kind::Refused, "another machine has just given this wallet a new key"));
        }
        self.sent(&txid)
    }

    /// Finish the rotations that were pending, or that a crash interrupted. If that fails, the next block tries again.
    pub fn finish_rotations(&self) {
        let is_rotating = *self.is_rotating.lock();
        if is_rotating && let Err(error) = self.follow_rotations() {
            tracing::warn!(%error, "the file of a wallet may still have its old key");
        }
    }

    /// Give the file of each wallet the key that it has after the last block.
    fn follow_rotations(&self) -> Result<()> {
        let mut is_rotating = self.is_rotating.lock();
        *is_rotating = true;
        let mut is_pending = false;
        for kept in Keyring::wallets(&self.root)? {
            let key = self.ledger.final_key(&kept.file.public())?;
            if key != kept.file.public() {
                Keyring::of(&self.root, &kept.name).install(&key)?;
                self.chain.keys_changed.send_replace(());
            }
            is_pending |= self.ledger.present_key(&key)? != key;
        }
        *is_rotating = is_pending;
        Ok(())
    }
}

/// Fail if the next start would not find the keys of this ledger.
pub fn expect_saved(wallets: &Wallets) -> Result<()> {
    let Wallets { root, ledger, .. } = wallets;
    // During a rotation, the file has the old key for a moment.
    let settled = wallets.is_rotating.try_lock_for(SECOND).filter(|is_rotating| !**is_rotating);
    let wallet_path = root.wallets().join(wallets::DEFAULT);
    let wallet = key(&wallet_path, false, Wallet::load, Wallet::generate, Wallet::save)?;
    let log_key = key(&root.log_key(), false, LogKey::load, LogKey::generate, LogKey::save)?;

    // A ledger that cannot be read is listed by itself.
    let first = ledger.first_address(&wallet.address());
    let is_retired = settled.is_some() && ledger.final_key(wallet.public()).is_ok_and(|key| key != *wallet.public());
    let wrong = if is_retired || first.is_ok_and(|first| first != ledger.own().public().address()) {
        wallet_path
    } else if log_key.public() != ledger.genesis().log_key {
        root.log_key()
    } else {
        return Ok(());
    };
    let message = format!("the key {} is not the current one of this ledger", wrong.display());
    Err(Error::new(Kind::ConfigParse, message).hint("restore it from a copy"))
}

impl BlockSubscriber for Wallets {
    fn after_seal(&self, _changes: &[(BucketId, u64)]) {
        self.finish_rotations();
    }
}
