//! What a main chain states about a shard.

use borsh::{BorshDeserialize, BorshSerialize};

use super::pair::MAX_PART;
use crate::address::AddressHash;
use crate::checkpoint::{LogKey, origin, verify_ed25519};
use crate::codec::{Label, encode};
use crate::hash::{BucketId, Hash};

/// Prefix of what the link key signs.
const DOMAIN: &[u8] = b"wizefs shard v1\0";
/// No verifier key or stake key has more bytes.
const MAX_KEY: usize = 256;
/// The most buckets that a shard shows.
pub(crate) const MAX_SHOWN: usize = 64;
/// The longest address that a shard shows, in bytes.
pub(crate) const MAX_URL: usize = 512;

/// A statement about the shard with this name.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ShardStatement {
    /// It stays taken for ever.
    pub name: Label,
    /// What happens to it.
    pub op: ShardOp,
}

/// What happens to a shard.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum ShardOp {
    /// A chain becomes a shard, or a shard is admitted again.
    Admit(Admission) = 0,
    /// Its log has grown.
    Anchor(Anchor) = 1,
    /// It names some of its buckets, in place of those that it named before.
    Show(Show) = 2,
    /// It gets no more anchors. If the shard has asked for that, this has the signature of its link key.
    End(Option<[u8; 64]>) = 3,
}

/// The keys of a shard.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Admission {
    /// The verifier key of its log, or its stake key.
    pub key: String,
    /// The key with which its machines connect.
    pub link: [u8; 32],
    /// Where coins go that are sent to its name.
    pub wallet: AddressHash,
}

/// A checkpoint of a shard that continues the last one.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Anchor {
    /// How often the shard has begun a history that does not continue the one before.
    pub restarts: u32,
    /// A signed note.
    pub checkpoint: String,
    /// The consistency proof from the last anchor.
    pub path: Vec<Hash>,
}

/// Buckets that a shard makes known.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Show {
    /// One more than the counter of the shard, so that nobody can repeat an earlier statement.
    pub counter: u64,
    /// Where they are published. It may be empty.
    pub url: String,
    /// Their names and ids.
    pub buckets: Vec<(Label, BucketId)>,
    /// Of the link key.
    pub signature: [u8; 64],
}

impl Admission {
    /// The rules check the key when it is stated.
    pub fn new(key: String, link: [u8; 32], wallet: AddressHash) -> Admission {
        Admission { key, link, wallet }
    }

    /// The name of the shard's log.
    pub fn origin(&self) -> &str {
        self.key.split('+').next().unwrap_or_default()
    }

    fn check_shape(&self) -> Result<(), &'static str> {
        let chain = self.origin().rsplit('/').next().and_then(|id| id.parse().ok());
        let is_key = self.key.len() <= MAX_KEY && self.key.bytes().all(|byte| byte.is_ascii_graphic());
        match is_key && chain.is_some_and(|chain| origin(&chain) == self.origin()) {
            true => Ok(()),
            false => Err("a shard needs the verifier key or the stake key of a chain"),
        }
    }
}

impl Show {
    /// What the link key signs. The signature itself is left out.
    fn signed_bytes(&self, main: &str, name: &Label) -> Vec<u8> {
        [DOMAIN, &encode(&(main, name, 2u8, self.counter, &self.url, &self.buckets))].concat()
    }

    pub(crate) fn is_signed_by(&self, link: &[u8; 32], main: &str, name: &Label) -> bool {
        verify_ed25519(link, &self.signed_bytes(main, name), &self.signature)
    }

    fn check_shape(&self) -> Result<(), &'static str> {
        if self.buckets.len() > MAX_SHOWN || !self.buckets.is_sorted_by(|one, next| one.0 < next.0) {
            return Err("a shard shows at most 64 buckets, which are listed once and in order");
        }
        match self.url.len() <= MAX_URL && self.url.bytes().all(|byte| byte.is_ascii_graphic()) {
            true => Ok(()),
            false => Err("an address has at most 512 visible ASCII characters"),
        }
    }
}

/// What the link key signs to end a shard of the log `main`.
pub(crate) fn end_bytes(main: &str, name: &Label, counter: u64) -> Vec<u8> {
    [DOMAIN, &encode(&(main, name, 3u8, counter))].concat()
}

impl ShardStatement {
    /// A statement that needs no signature of the link key.
    pub fn new(name: Label, op: ShardOp) -> ShardStatement {
        ShardStatement { name, op }
    }

    /// Show buckets to the main chain whose log has the name `main`.
    pub fn show(
        link: &LogKey,
        (main, name, counter): (&str, Label, u64),
        url: String,
        mut buckets: Vec<(Label, BucketId)>,
    ) -> ShardStatement {
        buckets.sort();
        buckets.dedup();
        let show = Show { counter, url, buckets, signature: [0; 64] };
        let signature = link.sign(&show.signed_bytes(main, &name));
        ShardStatement { name, op: ShardOp::Show(Show { signature, ..show }) }
    }

    /// End a shard from its own side.
    pub fn end(link: &LogKey, (main, name, counter): (&str, Label, u64)) -> ShardStatement {
        let signature = link.sign(&end_bytes(main, &name, counter));
        ShardStatement { name, op: ShardOp::End(Some(signature)) }
    }

    /// Whether the main chain decides it, and not the shard. Under stake it then needs a request.
    pub fn is_decision(&self) -> bool {
        matches!(self.op, ShardOp::Admit(_) | ShardOp::End(None))
    }

    /// Its bytes in a transaction, after the tag of the body.
    pub fn to_bytes(&self) -> Vec<u8> {
        encode(self)
    }

    /// None unless the bytes are exactly those of a statement.
    pub fn from_bytes(bytes: &[u8]) -> Option<ShardStatement> {
        crate::codec::decode(bytes).ok()
    }

    /// Check the rules that need no state.
    ///
    /// # Errors
    /// The broken rule.
    pub fn check_shape(&self) -> Result<(), &'static str> {
        match &self.op {
            ShardOp::Admit(admission) => admission.check_shape(),
            ShardOp::Anchor(anchor) if anchor.checkpoint.len() + 32 * anchor.path.len() > MAX_PART => {
                Err("an anchor has at most 60,000 bytes")
            }
            ShardOp::Show(show) => show.check_shape(),
            ShardOp::Anchor(_) | ShardOp::End(_) => Ok(()),
        }
    }
}
