//! Gives a wallet a new key.
//!
//! Order: both keys go into the wallet's keyring on the disk, the ledger records the handover, and the wallet's file is replaced
//! when that is final. The ledger alone decides which key is valid, so a crash at any step loses nothing.

use crate::api;
use crate::error::{Error, Kind, Result};
use crate::node::Node;
use crate::node::cluster::Cluster;
use crate::wallets::{self, Keyring};
use wizefs_ledger::{AddressHash, Handover, Statement, Wallet};

impl Node {
    /// Replace the key of a wallet. Its name, address and passphrase stay, and so does everything that it owns.
    ///
    /// # Errors
    /// [`Kind::NotFound`]; [`Kind::Passphrase`]; [`Kind::Refused`] for a retired key, and for a copy of a node's key;
    /// [`Kind::NotFinal`] if a majority of several nodes is away.
    pub(crate) fn rotate(&self, name: &str, pass: &api::WalletPassphrase) -> Result<api::Rotated> {
        Cluster::of(self).ready_to_decide()?;
        // An earlier rotation may still be pending.
        self.seal()?;
        self.follow_rotations()?;
        let kept = self.kept_wallet(name)?;
        let is_own = kept.address == self.wallet.address();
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
    pub(crate) fn record_handover(&self, handover: &Handover) -> Result<api::Sent> {
        if self.ledger.first_key(&handover.old)? == *self.wallet.public() {
            return Err(Error::new(Kind::Refused, "only wizefs wallet rotate can change the key of this node"));
        }
        self.state_handover(handover)
    }

    fn state_handover(&self, handover: &Handover) -> Result<api::Sent> {
        let txid = self.state_on_ledger(Statement::Rotate(handover.clone()))?;
        self.seal_or_keep()?;
        if !self.has_handover(handover)? {
            return Err(Error::new(Kind::Refused, "another machine has just given this wallet a new key"));
        }
        self.sent(&txid)
    }

    /// Whether the chain follows this handover.
    pub(crate) fn has_handover(&self, handover: &Handover) -> Result<bool> {
        Ok(self.ledger.handovers(&handover.new)?.contains(handover))
    }

    /// The address of the wallet that has or had a key with this address.
    pub(crate) fn address_of(&self, address: &AddressHash) -> Result<AddressHash> {
        Ok(self.ledger.first_address(address)?)
    }

    /// Finish the rotations that were pending, or that a crash interrupted. If that fails, the next block tries again.
    pub(in crate::node) fn finish_rotations(&self) {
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
                self.keys_changed.send_replace(());
            }
            is_pending |= self.ledger.present_key(&key)? != key;
        }
        *is_rotating = is_pending;
        Ok(())
    }
}
