//! The wallets that the node keeps: make one, send with its passphrase, and see what came and went.

pub mod coins;
pub mod rotation;

use crate::access::Caller;
use crate::chain::Chain;
use crate::chain::consensus::Consensus;
use crate::log::{Log, Names};
use crate::members::Members;
use crate::services::Storage;
use parking_lot::Mutex;
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::passphrase::{Passphrase, Secret};
use wizefs_datadir::root::Root;
use wizefs_datadir::wallets::{self, Kept};
use wizefs_ledger::{AddressHash, Envelope, Ledger, LogScope, Order, Transaction, Wallet, WalletFile};

/// The most transactions that are looked at for those of an address.
const MOST: u64 = 200_000;

/// The wallets of this machine, their coins and their keys.
pub struct Wallets {
    root: Root,
    ledger: Arc<Ledger>,
    members: Arc<Members>,
    consensus: Arc<dyn Consensus>,
    chain: Arc<Chain>,
    log: Arc<Log>,
    /// Whether the file of a wallet may still have to get its new key.
    is_rotating: Mutex<bool>,
    /// Transfers that wait for a signature.
    prepared: coins::Prepared,
}

impl Wallets {
    pub(crate) fn new(storage: &Storage, log: &Arc<Log>) -> Arc<Wallets> {
        Arc::new(Wallets {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            members: Arc::clone(&storage.members),
            consensus: Arc::clone(&storage.consensus),
            chain: Arc::clone(&storage.chain),
            log: Arc::clone(log),
            is_rotating: Mutex::new(true),
            prepared: coins::Prepared::default(),
        })
    }

    /// Make a wallet, protected if there is a passphrase.
    ///
    /// # Errors
    /// [`Kind::FileExists`] if the name is taken, [`Kind::Usage`] for one that is not valid.
    pub fn create_wallet(&self, name: &str, passphrase: Option<&str>) -> Result<api::Wallet> {
        let wallet = Wallet::generate().map_err(wallets::failed)?;
        let secret = passphrase.filter(|text| !text.is_empty()).map(|text| typed(text).for_new());
        wallets::keep(&self.root, name, &wallet, secret.as_ref().map(|secret| secret.as_slice()))?;
        self.wallet_named(name)
    }

    /// Send coins of a wallet that is kept here, also of one with a passphrase.
    ///
    /// # Errors
    /// [`Kind::Passphrase`] if it is missing or wrong; as [`Wallets::transfer`].
    pub fn send_from(&self, name: &str, to: AddressHash, amount: u64, passphrase: Option<&str>) -> Result<api::Sent> {
        let kept = self.kept_wallet(name)?;
        if kept.address == to {
            return Err(Error::new(Kind::Usage, "sender and receiver are the same address"));
        }
        let Some(passphrase) = passphrase.filter(|_| kept.is_sealed()) else {
            return self.send(name, to, amount, false);
        };
        let wallet = wallets::open(&kept.file, &typed(passphrase))?.0;
        wallets::until_unspent(|| {
            let transaction = self.draft_transfer(wallet.public(), to, amount)?;
            self.transfer(transaction.signed_by(&wallet), false)
        })
    }

    /// The newest transfers and rewards of a wallet or an address, at most `n`.
    ///
    /// # Errors
    /// [`Kind::NotFound`] if there is no such wallet; the ledger cannot be read.
    pub fn wallet_log(&self, name: &str, n: usize) -> Result<Vec<api::LogLine>> {
        let address = match name.parse::<AddressHash>() {
            Ok(address) => address,
            Err(_) => self.kept_wallet(name)?.address,
        };
        let addresses = self.ledger.addresses(&address)?;
        let (mut found, mut left) = (Vec::new(), MOST);
        let visited = self.ledger.visit_history(&LogScope::All, Order::NewestFirst, None, &mut |logged| {
            left -= 1;
            found.extend(logged.filter(|logged| {
                logged.transaction.as_ref().is_some_and(|transaction| is_about(transaction, &addresses))
            }));
            if left == 0 || found.len() >= n { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        visited?;
        let mut names = Names::new(Caller::node());
        found.iter().map(|logged| names.line(&self.log, logged)).collect()
    }
}

/// The key of a wallet, and the passphrase that opened it.
pub fn unlock(kept: &Kept, pass: &api::WalletPassphrase) -> Result<(Wallet, Option<Secret>)> {
    let given = match (&kept.file, &pass.passphrase, &pass.passphrase_b64) {
        (WalletFile::Plain(wallet), ..) => return Ok((wallet.clone(), None)),
        (_, Some(text), _) => typed(text),
        (_, _, Some(bytes)) => Passphrase::new(bytes.0.clone(), &bytes.0),
        _ => return Err(Error::new(Kind::Passphrase, format!("wallet {} has a passphrase", kept.name))),
    };
    wallets::open(&kept.file, &given).map(|(wallet, secret)| (wallet, Some(secret)))
}

fn typed(text: &str) -> Passphrase {
    Passphrase::new(text.as_bytes().to_vec().into(), text.as_bytes())
}

fn is_about(transaction: &Transaction, addresses: &[AddressHash]) -> bool {
    match &transaction.envelope {
        Envelope::Coinbase(coinbase) => addresses.contains(&coinbase.address),
        Envelope::Transfer(transfer) => {
            addresses.contains(&transfer.author.address())
                || transfer.outputs.iter().any(|output| addresses.contains(&output.address))
        }
        Envelope::Authored(_) => false,
    }
}
