//! The keys of wallets, and which of its own keys this node signs with.
//!
//! While the rotation of its wallet is pending, a node needs two keys: the new one signs statements, and the old one the blocks
//! up to the one with the rotation.

use super::*;
use crate::address::AddressHash;
use crate::handover::Handover;
use crate::state::Look;
use crate::wallet::PublicKey;

/// A wallet as the chain knows it: by its first key, whichever key signs for it now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Owner(pub(super) PublicKey);

impl Owner {
    /// The first key, which buckets, tokens and the list of nodes name.
    pub fn public(&self) -> &PublicKey {
        &self.0
    }

    /// The wallet's address.
    pub fn address(&self) -> AddressHash {
        self.0.address()
    }
}

impl Ledger {
    /// The wallet of this node.
    pub fn own(&self) -> &Owner {
        &self.wallet
    }

    /// Hold another key, and sign with it once the chain says that it belongs to this node's wallet.
    pub fn hold_key(&self, key: Wallet) {
        self.keys.lock().push(key);
    }

    /// The key that signs this node's next statement.
    ///
    /// # Errors
    /// [`LedgerError::Refused`] if this node holds only retired keys; or see [`LedgerError`].
    pub fn signer(&self) -> Result<Wallet> {
        self.signer_in(&Current(self))
    }

    /// The key of this node's wallet after the last block.
    ///
    /// # Errors
    /// As [`Ledger::signer`].
    pub fn final_signer(&self) -> Result<Wallet> {
        self.signer_in(&Sealed(&*self.store))
    }

    pub(super) fn signer_in(&self, view: &dyn View) -> Result<Wallet> {
        let present = self.read(Look(view).present_key(self.wallet.public()))?;
        let held = self.keys.lock().iter().find(|key| *key.public() == present).cloned();
        held.ok_or_else(|| LedgerError::Refused("the key of this node is retired, and its new key is not here".into()))
    }

    /// The first key of the wallet that has or had `key`, pending rotations included.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn first_key(&self, key: &PublicKey) -> Result<PublicKey> {
        self.read(Look(&Current(self)).first_key(key))
    }

    /// The address of the wallet that has or had a key with this address, pending rotations included.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn first_address(&self, address: &AddressHash) -> Result<AddressHash> {
        self.read(Look(&Current(self)).first_address(address))
    }

    /// The key that signs for the wallet that has or had `key`, pending rotations included.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn present_key(&self, key: &PublicKey) -> Result<PublicKey> {
        self.read(Look(&Current(self)).present_key(key))
    }

    /// As [`Ledger::present_key`], after the last block.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn final_key(&self, key: &PublicKey) -> Result<PublicKey> {
        self.read(Look(&Sealed(&*self.store)).present_key(key))
    }

    /// The handovers that lead from the first key of its wallet to `key`, in order.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn handovers(&self, key: &PublicKey) -> Result<Vec<Handover>> {
        let all = self.read(Look(&Current(self)).handovers_from(self.first_key(key)?.address()))?;
        Ok(all.into_iter().take_while(|handover| handover.old != *key).collect())
    }

    /// The addresses of all keys of a wallet, because coins may be sent to each of them.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn addresses(&self, address: &AddressHash) -> Result<Vec<AddressHash>> {
        let first = self.first_address(address)?;
        let later = self.read(Look(&Current(self)).handovers_from(first))?;
        Ok(std::iter::once(first).chain(later.iter().map(|handover| handover.new.address())).collect())
    }
}
