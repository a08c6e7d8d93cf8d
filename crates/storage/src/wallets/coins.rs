//! Coins and blocks: balances, transfers that clients sign, mining.

use super::Wallets;
use crate::access::Caller;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::time::{Duration, Instant};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::wallets::{self, Kept};
use wizefs_ledger::{AddressHash, Hash, PublicKey, Signature, Transaction, TxId, WalletFile};

/// How long a prepared transfer waits for its signature.
const PATIENCE: Duration = Duration::from_secs(600);
/// The most prepared transfers to keep. A new one replaces the oldest.
const MOST_PREPARED: usize = 1024;

/// Transfers prepared for clients that sign them themselves.
#[derive(Default)]
pub struct Prepared(Mutex<HashMap<Hash, Draft>>);

/// A prepared transfer.
struct Draft {
    since: Instant,
    transaction: Transaction,
    /// Its bytes, once it is signed. A client that missed the reply can sign again, and gets the same transfer.
    signed: Option<Vec<u8>>,
}

impl Prepared {
    pub(super) fn keep(&self, transaction: Transaction) -> Hash {
        let handle = transaction.signing_hash();
        let mut kept = self.0.lock();
        kept.retain(|_, draft| draft.since.elapsed() < PATIENCE);
        if kept.len() >= MOST_PREPARED
            && let Some(oldest) = kept.iter().min_by_key(|(_, draft)| draft.since).map(|(handle, _)| *handle)
        {
            kept.remove(&oldest);
        }
        kept.insert(handle, Draft { since: Instant::now(), transaction, signed: None });
        handle
    }

    /// Sign a prepared transfer, and return its bytes. A wrong signature does not use it up.
    fn sign(&self, handle: &Hash, signature: Signature) -> Result<Option<Vec<u8>>> {
        let mut kept = self.0.lock();
        let Some(draft) = kept.get_mut(handle).filter(|draft| draft.since.elapsed() < PATIENCE) else {
            return Ok(None);
        };
        let bytes = draft.transaction.clone().signed_with(signature);
        if !Transaction::from_bytes(&bytes).is_ok_and(|signed| signed.signature_holds(&bytes)) {
            return Err(Error::new(Kind::Refused, "the transfer is not signed by its author"));
        }
        Ok(Some(draft.signed.get_or_insert(bytes).clone()))
    }
}

impl Wallets {
    fn wallet_line(&self, kept: &Kept, balance: u64) -> Result<api::Wallet> {
        let retired = self.is_retired(kept)?;
        Ok(api::Wallet {
            v: api::V,
            name: kept.name.clone(),
            address: kept.address.to_string(),
            public_key: kept.file.public().to_string(),
            balance: if retired { 0 } else { balance },
            sealed: kept.is_sealed(),
            retired,
        })
    }

    fn is_retired(&self, kept: &Kept) -> Result<bool> {
        Ok(self.ledger.final_key(&kept.file.public())? != kept.file.public())
    }

    /// The wallets here, with the addresses that they keep over rotations.
    fn kept_wallets(&self) -> Result<Vec<Kept>> {
        let with_address = |kept: Kept| Ok(Kept { address: self.chain.address_of(&kept.address)?, ..kept });
        wallets::list(&self.root)?.into_iter().map(with_address).collect()
    }

    /// One of them, by name or address.
    pub fn kept_wallet(&self, name: &str) -> Result<Kept> {
        if let Ok(address) = name.parse::<AddressHash>() {
            for kept in self.kept_wallets()? {
                if kept.address == address && !self.is_retired(&kept)? {
                    return Ok(kept);
                }
            }
        }
        let kept = wallets::find(&self.root, name)?;
        Ok(Kept { address: self.chain.address_of(&kept.address)?, ..kept })
    }

    /// How many coins an address can spend.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub fn balance(&self, address: &AddressHash) -> Result<u64> {
        Ok(self.ledger.balance(address)?)
    }

    /// The wallets kept here, and their coins.
    ///
    /// # Errors
    /// The folder or the ledger cannot be read.
    pub fn wallets(&self) -> Result<Vec<api::Wallet>> {
        let kept = self.kept_wallets()?;
        let balances = self.ledger.balances(kept.iter().map(|kept| kept.address))?;
        let balance_of = |kept: &Kept| balances.get(&kept.address).copied().unwrap_or_default();
        kept.iter().map(|kept| self.wallet_line(kept, balance_of(kept))).collect()
    }

    /// Addresses of the wallets kept here, sorted by name.
    ///
    /// # Errors
    /// The folder cannot be read.
    pub fn wallet_addresses(&self) -> Result<Vec<AddressHash>> {
        Ok(self.kept_wallets()?.into_iter().map(|kept| kept.address).collect())
    }

    /// Show one wallet kept here, by name or address.
    ///
    /// # Errors
    /// [`Kind::NotFound`] if there is none.
    pub fn wallet_named(&self, name: &str) -> Result<api::Wallet> {
        let kept = self.kept_wallet(name)?;
        self.wallet_line(&kept, self.balance(&kept.address)?)
    }

    /// Draft a transfer for the owner of `from` to sign.
    ///
    /// # Errors
    /// [`Kind::Refused`] if there are not enough coins.
    pub fn draft_transfer(&self, from: &PublicKey, to: AddressHash, amount: u64) -> Result<Transaction> {
        Ok(self.ledger.draft_transfer(from, to, amount)?)
    }

    /// Draft a transfer, and keep it until its signature arrives. Returns the hash to sign, which identifies the transfer.
    ///
    /// # Errors
    /// As [`Wallets::draft_transfer`].
    pub fn prepare_transfer(&self, from: &PublicKey, to: AddressHash, amount: u64) -> Result<Hash> {
        Ok(self.prepared.keep(self.draft_transfer(from, to, amount)?))
    }

    /// Accept a prepared transfer with its signature. Returns `None` if the hash is unknown or too old.
    ///
    /// # Errors
    /// [`Kind::Refused`] for a wrong signature, after which the right one is still accepted; as [`Wallets::transfer`].
    pub fn sign_transfer(&self, handle: &Hash, signature: Signature, mine: bool) -> Result<Option<api::Sent>> {
        let signed = self.prepared.sign(handle, signature)?;
        signed.map(|bytes| self.transfer(bytes, mine)).transpose()
    }

    /// Accept a signed transfer. With `mine`, it is final when this returns, unless no block can be made at the moment.
    /// Otherwise it is durable, and comes into the next block.
    ///
    /// # Errors
    /// [`Kind::Refused`] if it is not valid; [`Kind::Spent`] if another transfer has spent the coins.
    pub fn transfer(&self, bytes: Vec<u8>, mine: bool) -> Result<api::Sent> {
        let txid = self.ledger.submit_transfer(bytes)?;
        let kept = if mine { self.chain.seal_or_keep() } else { self.ledger.sync().map_err(Error::from) };
        self.chain.sealer.notice();
        // The transfer is accepted anyway, so repeating it would pay twice.
        kept.map_err(|mut error| {
            error.message = format!("the transfer {txid} is pending, but not durable yet: {}", error.message);
            error.hint("do not repeat it before wizefs log shows that it is gone")
        })?;
        self.sent(&txid)
    }

    pub fn sent(&self, txid: &TxId) -> Result<api::Sent> {
        let block = self.ledger.transaction(txid)?.and_then(|logged| logged.block);
        let status = if block.is_some() { api::TxStatus::Final } else { api::TxStatus::Pending };
        Ok(api::Sent { v: api::V, txid: txid.to_string(), status, block })
    }

    /// Send coins of a wallet in this root that has no passphrase.
    ///
    /// # Errors
    /// [`Kind::Passphrase`] if the wallet has one; as [`Wallets::transfer`].
    pub fn send(&self, from: &str, to: AddressHash, amount: u64, mine: bool) -> Result<api::Sent> {
        let kept = self.kept_wallet(from)?;
        let WalletFile::Plain(wallet) = &kept.file else {
            return Err(Error::new(Kind::Passphrase, format!("wallet {} has a passphrase", kept.name)));
        };
        wallets::until_unspent(|| {
            let transaction = self.draft_transfer(wallet.public(), to, amount)?;
            self.transfer(transaction.signed_by(wallet), mine)
        })
    }

    /// Seal a block with a stamp now, even if nothing is pending, because each block pays a reward.
    ///
    /// # Errors
    /// As `Chain::seal`.
    pub fn mine(&self) -> Result<api::Block> {
        if self.members.is_staked() {
            // No block has a stamp or a reward there.
            return self.chain.seal_empty_block().and_then(|()| self.log.block(Caller::node(), None));
        }
        let mut height = self.ledger.tip().header.height + 1;
        self.chain.seal()?;
        // Blocks of other nodes may come first, and need no stamp.
        loop {
            match self.ledger.block(height)? {
                Some(block)
                    if block.header.stamp_bits == self.ledger.genesis().stamp_bits || block.header.is_staked() =>
                {
                    return self.log.block(Caller::node(), Some(&height.to_string()));
                }
                Some(_) => height += 1,
                None => self.chain.seal_empty_block()?,
            }
        }
    }

    /// Keep a transaction until [`Wallets::sign_transfer`] gets its signature. Returns the hash to sign.
    pub fn keep_prepared(&self, transaction: Transaction) -> TxId {
        self.prepared.keep(transaction)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wizefs_ledger::{Envelope, Output, OutputRef, Transfer, Wallet};

    fn wallet() -> Wallet {
        Wallet::from_secret(&[7; 32]).unwrap()
    }

    fn transfer(number: u64) -> Transaction {
        let wallet = wallet();
        let transfer = Transfer {
            author: *wallet.public(),
            time_us: number,
            salt: [0; 16],
            inputs: vec![OutputRef { txid: Hash::ZERO, index: 0 }],
            outputs: vec![Output { amount: 1, address: wallet.address() }],
            signature: wallet.sign(&[b"not yet"]),
        };
        let version = wizefs_ledger::transaction::Version::V1;
        Transaction { version, chain: Hash::ZERO, envelope: Envelope::Transfer(transfer) }
    }

    fn sign(prepared: &Prepared, handle: &Hash) -> Option<Vec<u8>> {
        prepared.sign(handle, wallet().sign_hash(handle)).unwrap()
    }

    #[test]
    fn prepared_transfers_are_bounded_and_may_be_signed_again() {
        let prepared = Prepared::default();
        let handles: Vec<Hash> = (0..MOST_PREPARED as u64 + 10).map(|number| prepared.keep(transfer(number))).collect();
        assert_eq!(prepared.0.lock().len(), MOST_PREPARED);
        assert!(handles[..10].iter().all(|handle| sign(&prepared, handle).is_none()), "the oldest gave way");
        let newest = handles.last().unwrap();
        // A wrong signature does not use it up.
        let wrong = prepared.sign(newest, wallet().sign_hash(&handles[0]));
        assert_eq!(wrong.map_err(|error| error.kind), Err(Kind::Refused));
        let signed = transfer(MOST_PREPARED as u64 + 9).signed_by(&wallet());
        assert_eq!(sign(&prepared, newest), Some(signed.clone()));
        assert_eq!(sign(&prepared, newest), Some(signed), "a client that missed the reply signs again");
    }

    #[test]
    fn many_signers_of_a_handle_make_one_transfer() {
        let prepared = Prepared::default();
        let handle = prepared.keep(transfer(1));
        let mut made: Vec<Vec<u8>> = std::thread::scope(|scope| {
            let running: Vec<_> = (0..8).map(|_| scope.spawn(|| sign(&prepared, &handle).unwrap())).collect();
            running.into_iter().map(|thread| thread.join().unwrap()).collect()
        });
        made.dedup();
        assert_eq!(made.len(), 1);
    }
}
