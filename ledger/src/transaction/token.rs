//! Statements about tokens: who owns a content, and who may use it.

use borsh::{BorshDeserialize, BorshSerialize};

use crate::address::AddressHash;
use crate::codec::TreePath;
use crate::hash::{BucketId, Hash};
use crate::wallet::PublicKey;

/// Maximum number of people who may use a token at a time.
pub const MAX_SEATS: u8 = 64;
/// Maximum length of a title, in bytes.
pub const MAX_TITLE: usize = 1_024;

/// Names a token: the SHA-256 of its content.
pub type TokenId = Hash;

/// What happens to a token.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum TokenOp {
    /// The content of a file gets a token, which the author owns.
    Mint(Mint) = 0,
    /// The token gets another owner. Its loans stay.
    Give {
        /// The token.
        token: TokenId,
        /// A key of the new owner.
        to: PublicKey,
    } = 1,
    /// Somebody may use the content.
    Lend {
        /// The token.
        token: TokenId,
        /// The user.
        to: AddressHash,
        /// Until when, microseconds since 1970 UTC. Zero ends the loan.
        until_us: u64,
    } = 2,
    /// The token ends, and its content may be minted again.
    Burn {
        /// The token.
        token: TokenId,
    } = 3,
    /// As `Mint`, for an encrypted file. It opens the commitment in the file's entry.
    MintOpened {
        /// The file, with its stored path.
        mint: Mint,
        /// SHA-256 of the content.
        token: TokenId,
        /// The salt of the commitment.
        salt: [u8; 32],
    } = 4,
}

/// A file whose content gets a token.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Mint {
    /// An open bucket of the author.
    pub bucket: BucketId,
    /// The file. The token's id comes from its entry, so the author cannot choose it.
    pub path: TreePath,
    /// The name of the work.
    pub title: String,
    /// How many people may use it at a time.
    pub seats: u8,
}

impl TokenOp {
    /// The file, if this is a mint.
    pub fn mint(&self) -> Option<&Mint> {
        match self {
            TokenOp::Mint(mint) | TokenOp::MintOpened { mint, .. } => Some(mint),
            _ => None,
        }
    }

    pub(crate) fn check_shape(&self) -> Result<(), &'static str> {
        match (self, self.mint()) {
            (TokenOp::Give { to, .. }, _) if !to.is_valid() => Err("the new owner's key is not a secp256k1 key"),
            (_, Some(mint)) if mint.seats > MAX_SEATS => Err("a token has at most 64 seats"),
            (_, Some(mint)) if mint.title.len() > MAX_TITLE => Err("a title has at most 1024 bytes"),
            _ => Ok(()),
        }
    }
}
