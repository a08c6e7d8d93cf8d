//! Types for coins and blocks: `wallet`, `send`, `block`, `mine`.

use crate::{LogLine, TxStatus};
use serde::{Deserialize, Serialize};

/// A wallet: `wizefs wallet`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Wallet {
    /// [`super::V`].
    pub v: u32,
    /// Its name.
    pub name: String,
    /// Its address.
    pub address: String,
    /// X||Y, 128 hex digits.
    pub public_key: String,
    /// Coins that it can spend, including pending transfers.
    pub balance: u64,
    /// Whether a passphrase protects its key.
    pub sealed: bool,
    /// Whether this is an old key of a wallet. It can do nothing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub retired: bool,
}

/// `wizefs wallet list`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Wallets {
    /// [`super::V`].
    pub v: u32,
    /// Sorted by name.
    pub wallets: Vec<Wallet>,
}

/// A new wallet.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct NewWallet {
    /// Its name.
    pub name: String,
    /// The passphrase that protects its key, if it shall have one.
    #[serde(default)]
    pub passphrase: Option<String>,
}

/// Coins to send.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct SendRequest {
    /// Address of the receiver.
    pub to: String,
    /// Coins.
    pub amount: u64,
    /// The passphrase of the wallet, if it has one.
    #[serde(default)]
    pub passphrase: Option<String>,
}

/// Coins for an address.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Receiver {
    /// The address.
    pub address: String,
    /// Coins.
    pub amount: u64,
}

/// A transfer to prepare.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct TransferRequest {
    /// Public key of the sender, 128 hex digits.
    pub from: String,
    /// Address of the receiver.
    pub to: String,
    /// Coins.
    pub amount: u64,
}

/// The canonical bytes of a transfer, signed or not.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct TransferBytes {
    /// Base64.
    pub bytes: String,
    /// Seal a block immediately.
    #[serde(default)]
    pub minenow: bool,
}

/// `wizefs send`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Sent {
    /// [`super::V`].
    pub v: u32,
    /// The transaction id.
    pub txid: String,
    /// `pending` or `final`.
    pub status: TxStatus,
    /// Its block.
    pub block: Option<u64>,
}

/// `wizefs block`, `wizefs mine`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Block {
    /// [`super::V`].
    pub v: u32,
    /// Height of the block.
    pub height: u64,
    /// Its hash.
    pub hash: String,
    /// Hash of the previous block.
    pub previous: String,
    /// When it was sealed.
    pub time: String,
    /// Address of the sealer.
    pub sealer: String,
    /// The name of the machine whose wallet that is, if the chain has several machines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// Index of its first transaction in the log.
    pub first_index: u64,
    /// Number of transactions.
    pub count: u32,
    /// Root of the log after this block.
    pub log_root: String,
    /// Root of the state after this block.
    pub state_root: String,
    /// Leading zero bits that its hash must have.
    pub stamp_bits: u8,
    /// The number that gives the hash these bits.
    pub nonce: u64,
    /// Its transactions.
    pub transactions: Vec<LogLine>,
}

/// The passphrase of a wallet, if it has one.
#[derive(Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
pub struct WalletPassphrase {
    /// As text.
    pub passphrase: Option<String>,
    /// Or its exact bytes, in Base64.
    #[schema(value_type = Option<String>)]
    pub passphrase_b64: Option<crate::Passphrase>,
}

impl std::fmt::Debug for WalletPassphrase {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("WalletPassphrase")
    }
}

/// `wizefs wallet rotate`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Rotated {
    /// The transaction.
    #[serde(flatten)]
    pub sent: Sent,
    /// The wallet. It shows its new key once the transaction is final.
    pub wallet: Wallet,
}
