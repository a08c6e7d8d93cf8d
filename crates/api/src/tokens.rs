//! Types for `wizefs token`. Names of fields and events follow ERC-721 and ERC-4907.

use crate::name::BucketName;
use crate::{Sent, TxStatus, WalletPassphrase, WirePath};
use serde::{Deserialize, Serialize};

/// Where the port for strangers has the token of a content. Its id follows.
pub const PUBLIC_TOKENS: &str = "/.well-known/wizefs/token/";

/// A token: ERC-721 metadata, with its owner and its users.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Token {
    /// [`super::V`].
    pub v: u32,
    /// Its title.
    pub name: String,
    /// One sentence that names the content and the log.
    pub description: String,
    /// The content as an RFC 6920 `ni:` URI, which names it by its hash.
    pub image: String,
    /// The path of this document on the port for strangers.
    pub external_url: String,
    /// Properties for programs that show tokens.
    pub attributes: Vec<TokenAttribute>,
    /// SHA-256 of the content, which is the token's id.
    pub sha256: String,
    /// Size of the content.
    pub size: u64,
    /// The transaction that minted it.
    pub txid: String,
    /// When it was minted.
    pub minted: Option<String>,
    /// Whether its last change is `pending` or `final`.
    pub status: TxStatus,
    /// Address of the owner.
    pub owner: String,
    /// The key that signs for the owner.
    pub owner_key: String,
    /// The name under which this node knows the owner. Strangers get no names, and no bucket or path.
    pub owner_name: Option<String>,
    /// The wallet here that owns it.
    pub wallet: Option<String>,
    /// Maximum number of users.
    pub seats: u8,
    /// The people to whom it is lent.
    pub users: Vec<TokenUser>,
    /// The bucket in which it was minted.
    pub bucket: Option<String>,
    /// The path that the file had then.
    #[serde(flatten)]
    pub path: WirePath,
}

/// A property of a token.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct TokenAttribute {
    /// Its name.
    pub trait_type: String,
    /// Its value.
    pub value: String,
}

/// Somebody to whom a token is lent.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct TokenUser {
    /// The address.
    pub address: String,
    /// The name under which this node knows it.
    pub name: Option<String>,
    /// When the loan expires.
    pub until: String,
    /// Whether that time has passed, by the clock of this machine. The seat is taken until the owner ends the loan.
    pub expired: bool,
}

impl From<&wizefs_ledger::Loan> for TokenUser {
    fn from(loan: &wizefs_ledger::Loan) -> TokenUser {
        let until = i64::try_from(loan.until_us).unwrap_or(i64::MAX);
        let expired = until <= jiff::Timestamp::now().as_microsecond();
        TokenUser { address: loan.address.to_string(), name: None, until: crate::time(until), expired }
    }
}

/// `wizefs token list`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Tokens {
    /// [`super::V`].
    pub v: u32,
    /// Sorted by id.
    pub tokens: Vec<Token>,
    /// The value of `after` for the next page; null if there is none.
    pub next: Option<String>,
}

/// `wizefs token mint`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct MintRequest {
    /// The bucket.
    pub bucket: BucketName,
    /// The file.
    #[serde(flatten)]
    pub path: WirePath,
    /// The name of the work. The default is the name of the file, or none if the bucket is encrypted.
    pub title: Option<String>,
    /// How many people may use it at a time, up to 64. The default is 1.
    pub seats: Option<u8>,
    /// Agree that the SHA-256 of an encrypted file becomes public.
    #[serde(default)]
    pub open: bool,
}

/// What an owner does with a token.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum TokenAction {
    /// Give it to another owner.
    Give,
    /// Begin, change or end a loan.
    Lend,
    /// End the token.
    Burn,
}

/// The details of a [`TokenAction`].
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default)]
pub struct TokenRequest {
    /// The receiver: a contact, a wallet here, a machine of the chain, a public key or an address.
    pub to: Option<String>,
    /// When a loan expires, in RFC 3339.
    pub until: Option<String>,
    /// End the loan.
    pub end: bool,
    /// The passphrase of the wallet that owns the token.
    #[serde(flatten)]
    pub pass: WalletPassphrase,
}

/// A change to prepare for an owner whose key is elsewhere.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PrepareToken {
    /// What to do.
    pub op: TokenAction,
    /// The details.
    #[serde(flatten)]
    pub request: TokenRequest,
}

/// A change that waits for the owner's signature, which `POST /sign` takes.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PreparedToken {
    /// [`super::V`].
    pub v: u32,
    /// The hash to sign. It is also the `txid` for `POST /sign`.
    pub hash: String,
    /// The unsigned transaction in Base64, so that the owner can check it.
    pub bytes: String,
}

/// The result of a change.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct TokenChanged {
    /// The transaction.
    #[serde(flatten)]
    pub sent: Sent,
    /// The token's id.
    pub sha256: String,
    /// The token now; null after a burn.
    pub token: Option<Token>,
}

/// A change in the history of a token.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct TokenEvent {
    /// What happened.
    #[serde(flatten)]
    pub what: TokenEventKind,
    /// The transaction.
    pub txid: String,
    /// Its block; null while it is pending.
    pub block: Option<u64>,
    /// When it was signed.
    pub time: String,
}

/// The name of an event, and its arguments.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(tag = "event", content = "args")]
pub enum TokenEventKind {
    /// The token was minted, given or burnt.
    #[serde(rename_all = "camelCase")]
    Transfer {
        /// The owner before; null for a mint.
        from: Option<String>,
        /// The owner afterwards; null for a burn.
        to: Option<String>,
        /// `0x` and the id.
        token_id: String,
    },
    /// A loan began, changed or ended.
    #[serde(rename_all = "camelCase")]
    UpdateUser {
        /// The user.
        user: String,
        /// Seconds since 1970 UTC; 0 if the loan was ended.
        expires: u64,
        /// `0x` and the id.
        token_id: String,
    },
}

/// The history of a content's tokens.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct TokenEvents {
    /// [`super::V`].
    pub v: u32,
    /// The last 1,000, newest first.
    pub events: Vec<TokenEvent>,
}

/// What a proof of ownership shows.
#[derive(Debug, Clone, Serialize)]
pub struct Ownership {
    /// The block after which it was so.
    pub block: u64,
    /// The token's title.
    pub name: String,
    /// Address of the owner.
    pub owner: String,
    /// The key that signed for the owner.
    pub owner_key: String,
    /// The people to whom it was lent.
    pub users: Vec<TokenUser>,
}

/// Somebody who is about to get a token.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct TokenReceiver {
    /// [`super::V`].
    pub v: u32,
    /// If not, `warning_list` says why.
    pub can_use: bool,
}
