//! Transactions and their bytes. FORMAT.md section 2 describes them, with vectors.
//!
//! A transfer has no sequence number, because spent outputs prevent its replay. The body tags 19, 20, 22 and 24 are reserved for
//! a grant, a name, a message and the rotation of the log key.

use borsh::{BorshDeserialize, BorshSerialize};

use crate::address::AddressHash;
use crate::codec::{DecodeError, Label, MAX_TRANSACTION, TreePath, decode_versioned, encode};
use crate::handover::Handover;
use crate::hash::{BlockHash, BucketId, Hash, TxId};
use crate::wallet::{PublicKey, Signature, Wallet};

pub(crate) mod action;
mod body;
mod coins;
mod content;
mod nodes;
pub(crate) mod pair;
mod rules;
pub(crate) mod shard;
mod token;

use action::Action;
use shard::ShardStatement;

pub use coins::{Output, OutputRef, Transfer};
pub use content::{Content, Hashes};
pub use nodes::{FIRST_RULES, MAX_NODES, NodeRecord, Nodes, RULES, Role};
pub use pair::{Pair, Part};
pub use token::{MAX_SEATS, MAX_TITLE, Mint, TokenId, TokenOp};

/// Prefix of the bytes that the author of a transaction signs.
pub(crate) const TRANSACTION_DOMAIN: &[u8] = b"wizefs tx v1\0";
/// Maximum number of inputs, and of outputs, of a transfer.
pub(crate) const MAX_COINS: usize = 256;

/// One leaf of the log.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Transaction {
    /// Format version.
    pub version: Version,
    /// The chain it belongs to; on another chain it is invalid.
    pub chain: Hash,
    /// Its author and what it states.
    pub envelope: Envelope,
}

/// Format version of a transaction, which is its first byte. Zero marks the stub of an erased one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
pub enum Version {
    /// The only version so far.
    V1 = 1,
}

/// The three kinds of transactions.
#[expect(clippy::large_enum_variant, reason = "nearly every value is of the largest variant")]
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum Envelope {
    /// Stated by an author, with a gapless sequence number.
    Authored(Authored) = 0,
    /// A transfer of coins. Spent outputs prevent a replay, so it needs no sequence number.
    Transfer(Transfer) = 1,
    /// First leaf of every block; the block's signature covers it.
    Coinbase(Coinbase) = 2,
}

/// A signed statement of one author.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Authored {
    /// Who states it.
    pub author: PublicKey,
    /// The author's own count of statements, from 0 without gaps.
    pub sequence: u64,
    /// When it happened, microseconds since 1970 UTC.
    pub time_us: u64,
    /// Random bytes that make the leaf hash unguessable.
    pub salt: [u8; 16],
    /// What is stated.
    pub body: Body,
    /// Signature over `TRANSACTION_DOMAIN` and all canonical bytes before it; always the last 64 bytes.
    pub signature: Signature,
}

/// What an author states.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Body {
    /// A new bucket. Its id is the txid of this transaction.
    CreateBucket {
        /// Name, unique among the open buckets.
        name: Label,
        /// Kind of file system.
        kind: BucketKind,
    },
    /// The deletion of a bucket; its history stays.
    DeleteBucket {
        /// The bucket.
        bucket: BucketId,
    },
    /// A deleted bucket is open again, with its entries. In a chain with nodes, it needs rules 5.
    UndeleteBucket {
        /// The bucket.
        bucket: BucketId,
        /// Its name from now on, unique among the open buckets.
        name: Label,
    },
    /// A change in a bucket.
    File(FileBody),
    /// Another node becomes the home of a bucket, and states its changes from now on.
    Hand {
        /// The bucket.
        bucket: BucketId,
        /// Wallet of the new home.
        owner: PublicKey,
    },
    /// The number of nodes that must have the files of a bucket.
    Copies {
        /// The bucket.
        bucket: BucketId,
        /// Their number with the home, at least 1.
        copies: u8,
    },
    /// Which nodes the chain has.
    Nodes(Nodes),
    /// A change of a token.
    Token(TokenOp),
    /// A key gets another value, or none.
    KeyValue(Pair),
    /// A wallet gets a new key. The wallet need not be the author's, because both keys have signed the handover.
    Rotate(Handover),
    /// Nothing, in place of a statement that came too late. It uses up the sequence number, and needs rules 2.
    Skip,
    /// Something about stake, a request, readers or a shard. It needs rules 2.
    Action(Action),
}

/// Kind of a bucket, with the numbers of `wizefs.conf`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
pub enum BucketKind {
    /// A directory.
    Loopback = 1,
    /// A read-only archive.
    Zip = 2,
    /// A read-write archive.
    Lz = 3,
    /// A directory whose files and names are encrypted.
    Sealed = 4,
}

/// One change in a bucket.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct FileBody {
    /// The bucket it happened in.
    pub bucket: BucketId,
    /// The bucket's own number of the change.
    pub change: u64,
    /// What caused it.
    pub cause: Cause,
    /// Transaction of the entry this one replaces or removes at its path (rename: at `to`; exchange: at `b`).
    pub prior: Option<TxId>,
    /// Rename: transaction of the entry moved from `from`. Exchange: of the entry at `a`. Otherwise none.
    pub source: Option<TxId>,
    /// What happened.
    pub op: FileOp,
}

/// What caused a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
pub enum Cause {
    /// A program, through the mount.
    Mount = 0,
    /// Put, remove, or the services for them.
    Put = 1,
    /// Found when a tree was adopted.
    Import = 2,
    /// A program, through the mount; found after a crash.
    Recovered = 3,
    /// A change outside the mount, which is recorded but not vouched for.
    Foreign = 4,
}

/// What happened to which path. All paths name an entry, never the root, except in `Mkdir`, which may set the root's mode.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum FileOp {
    /// A file or symlink has this content. Missing parents are implied, and anything else at the path is replaced.
    Put(Put) = 1,
    /// Nothing is at the path any more. A directory is removed with everything below it.
    Remove {
        /// Where.
        path: TreePath,
    } = 2,
    /// The entry moved and replaced what was at `to`. A directory moves with everything below it.
    Rename {
        /// Old path.
        from: TreePath,
        /// New path.
        to: TreePath,
    } = 3,
    /// Two entries changed places.
    Exchange {
        /// One path.
        a: TreePath,
        /// The other path.
        b: TreePath,
    } = 4,
    /// A directory is at the path with this mode; if there was one already, its mode changed.
    Mkdir {
        /// Where; the root is allowed.
        path: TreePath,
        /// Permission bits, 0o7777.
        mode: u32,
    } = 5,
    /// The directory at the path is gone.
    Rmdir {
        /// Where.
        path: TreePath,
    } = 6,
    /// As `Put`, but the author accepts a foreign state as their own.
    Accept(Put) = 7,
}

/// A file's or symlink's state.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Put {
    /// Where.
    pub path: TreePath,
    /// What is in it.
    pub content: Content,
    /// Permission bits, 0o7777.
    pub mode: u32,
    /// Owner when the file was settled. A later change is not recorded by itself.
    pub uid: u32,
    /// Group when the file was settled. A later change is not recorded by itself.
    pub gid: u32,
    /// Modification time, nanoseconds since 1970 UTC. A later change is not recorded by itself.
    pub mtime_ns: i64,
    /// How it was established that nobody could still write it.
    pub evidence: Evidence,
}

/// How it was established that a content was complete.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
pub enum Evidence {
    /// A read lease was held while hashing.
    Lease = 0,
    /// Equal statx before and after.
    Stat = 1,
    /// It was not: writers are open, and the hashes are null.
    OpenWriters = 2,
}

/// The first leaf of a block. It creates the reward, and links the log to the chain of headers and states.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Coinbase {
    /// Height of its block.
    pub height: u64,
    /// Hash of the block before; zero in genesis.
    pub previous_block: BlockHash,
    /// State root after the block before; the empty map's root in genesis.
    pub previous_state: Hash,
    /// Who gets the reward.
    pub address: AddressHash,
    /// Coins created; if zero, there is no output.
    pub reward: u64,
}

/// What remains of an erased transaction: enough to replay the chain without its content. It is stored in place of the
/// transaction and starts with the byte 0. The leaf hash stays in the log.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Erased {
    /// Format version of the stub: 0.
    pub version: ErasedVersion,
    /// The erased transaction's author.
    pub author: PublicKey,
    /// The author's sequence number that it used.
    pub sequence: u64,
    /// Its time, microseconds since 1970 UTC.
    pub time_us: u64,
    /// Its [`Body`] tag, and the [`FileOp`] tag or 0.
    pub kind: [u8; 2],
    /// Its effects on the state map, as hashes.
    pub updates: Vec<StateUpdate>,
}

/// Format version of an erased transaction's stub.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
pub(crate) enum ErasedVersion {
    /// The only version so far.
    V0 = 0,
}

/// One update of the state map, in the stub of an erased transaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct StateUpdate {
    /// Key of the map.
    pub key: Hash,
    /// SHA-256 of the value; none when the key was removed.
    pub value: Option<Hash>,
}

impl Transaction {
    /// The canonical bytes.
    pub fn to_bytes(&self) -> Vec<u8> {
        encode(self)
    }

    /// Decode canonical bytes.
    ///
    /// # Errors
    /// Anything that is not exactly the encoding of a well-formed transaction.
    pub fn from_bytes(bytes: &[u8]) -> Result<Transaction, DecodeError> {
        if bytes.len() > MAX_TRANSACTION {
            return Err(DecodeError::Oversize(bytes.len()));
        }
        let transaction: Transaction = decode_versioned(bytes)?;
        transaction.check_shape().map_err(|what| DecodeError::Malformed(what.into()))?;
        Ok(transaction)
    }

    /// The txid of canonical bytes.
    pub fn id(bytes: &[u8]) -> TxId {
        Hash::leaf(bytes)
    }

    /// When it was stated, microseconds since 1970 UTC. None for a coinbase, which has its block's time.
    pub fn time_us(&self) -> Option<u64> {
        match &self.envelope {
            Envelope::Authored(authored) => Some(authored.time_us),
            Envelope::Transfer(transfer) => Some(transfer.time_us),
            Envelope::Coinbase(_) => None,
        }
    }

    /// Its author; `None` for a coinbase.
    pub fn author(&self) -> Option<&PublicKey> {
        match &self.envelope {
            Envelope::Authored(authored) => Some(&authored.author),
            Envelope::Transfer(transfer) => Some(&transfer.author),
            Envelope::Coinbase(_) => None,
        }
    }

    /// The last 8 bytes of the salt of a statement. They are random, unless its author has chosen them.
    pub fn mark(&self) -> Option<[u8; 8]> {
        let Envelope::Authored(authored) = &self.envelope else { return None };
        authored.salt.last_chunk().copied()
    }

    /// The value that it sets or removes, if it is one.
    pub fn pair(&self) -> Option<&Pair> {
        match self.body()? {
            Body::KeyValue(pair) => Some(pair),
            _ => None,
        }
    }

    /// What it states; `None` for a transfer or a coinbase.
    pub fn body(&self) -> Option<&Body> {
        match &self.envelope {
            Envelope::Authored(authored) => Some(&authored.body),
            _ => None,
        }
    }

    /// Whether it only uses up a sequence number.
    pub(crate) fn is_skip(&self) -> bool {
        matches!(self.body(), Some(Body::Skip))
    }

    /// The change of a token it states, if it is one.
    pub fn token(&self) -> Option<&TokenOp> {
        match self.body()? {
            Body::Token(op) => Some(op),
            _ => None,
        }
    }

    /// The change in a bucket it states, if it is one.
    pub fn file(&self) -> Option<&FileBody> {
        match &self.envelope {
            Envelope::Authored(Authored { body: Body::File(file), .. }) => Some(file),
            _ => None,
        }
    }

    /// Sign in place, with the author's wallet, and return the canonical bytes.
    pub(crate) fn sign(&mut self, wallet: &Wallet) -> Vec<u8> {
        self.attach(wallet.sign_hash(&self.signing_hash()))
    }

    /// The hash that the author signs with ECDSA.
    pub fn signing_hash(&self) -> Hash {
        let bytes = encode(self);
        Hash::of(&[TRANSACTION_DOMAIN, &bytes[..bytes.len().saturating_sub(Signature::LENGTH)]])
    }

    /// The canonical bytes with this signature, which is not checked here.
    pub fn signed_with(mut self, signature: Signature) -> Vec<u8> {
        self.attach(signature)
    }

    /// As [`Transaction::signed_with`], for a caller that keeps the transaction.
    fn attach(&mut self, signature: Signature) -> Vec<u8> {
        match &mut self.envelope {
            Envelope::Authored(authored) => authored.signature = signature,
            Envelope::Transfer(transfer) => transfer.signature = signature,
            Envelope::Coinbase(_) => {}
        }
        encode(self)
    }

    /// The canonical bytes, signed with the author's wallet.
    pub fn signed_by(mut self, wallet: &Wallet) -> Vec<u8> {
        match self.envelope {
            Envelope::Coinbase(_) => encode(&self),
            _ => self.sign(wallet),
        }
    }

    /// Whether `bytes`, this transaction's encoding, carry the author's signature; a coinbase carries none.
    pub fn signature_holds(&self, bytes: &[u8]) -> bool {
        let (author, signature) = match &self.envelope {
            Envelope::Authored(authored) => (&authored.author, &authored.signature),
            Envelope::Transfer(transfer) => (&transfer.author, &transfer.signature),
            Envelope::Coinbase(_) => return true,
        };
        match bytes.len().checked_sub(Signature::LENGTH) {
            Some(unsigned) => author.verify(&[TRANSACTION_DOMAIN, &bytes[..unsigned]], signature),
            None => false,
        }
    }
}

impl Body {
    /// What it states about a shard, if it does.
    pub fn shard(&self) -> Option<&ShardStatement> {
        match self {
            Body::Action(Action::Shard(statement)) => Some(statement),
            _ => None,
        }
    }
}

impl Erased {
    /// Whether it was a change in a bucket.
    pub(crate) fn is_change(&self) -> bool {
        matches!(self.kind, [3, _])
    }

    /// Whether it was a rename or an exchange.
    pub(crate) fn is_move(&self) -> bool {
        matches!(self.kind, [3, 3 | 4])
    }
}

impl FileOp {
    fn tag(&self) -> u8 {
        match self {
            FileOp::Put(_) => 1,
            FileOp::Remove { .. } => 2,
            FileOp::Rename { .. } => 3,
            FileOp::Exchange { .. } => 4,
            FileOp::Mkdir { .. } => 5,
            FileOp::Rmdir { .. } => 6,
            FileOp::Accept(_) => 7,
        }
    }

    /// The path it ends at (exchange: `b`), and the other one it touches (rename: `from`, exchange: `a`).
    pub fn paths(&self) -> (&TreePath, Option<&TreePath>) {
        match self {
            FileOp::Put(put) | FileOp::Accept(put) => (&put.path, None),
            FileOp::Remove { path } | FileOp::Mkdir { path, .. } | FileOp::Rmdir { path } => (path, None),
            FileOp::Rename { from, to } => (to, Some(from)),
            FileOp::Exchange { a, b } => (b, Some(a)),
        }
    }

    /// Whether it states the content of a regular file.
    pub(crate) fn is_of_file(&self) -> bool {
        match self {
            FileOp::Put(put) | FileOp::Accept(put) => put.content.file().is_some(),
            _ => false,
        }
    }

    /// Whether it states the content of a file that is stored encrypted.
    pub fn is_sealed(&self) -> bool {
        matches!(self, FileOp::Put(put) | FileOp::Accept(put) if put.content.is_sealed())
    }

    /// What it moved: new path, old path.
    pub fn moves(&self) -> Vec<(&TreePath, &TreePath)> {
        match self {
            FileOp::Rename { from, to } => vec![(to, from)],
            FileOp::Exchange { a, b } => vec![(b, a), (a, b)],
            _ => Vec::new(),
        }
    }

    /// Whether the operation removes or moves away what is at `path`, directly or with a directory above it.
    pub fn takes_away(&self, path: &TreePath) -> bool {
        match self {
            FileOp::Put(put) | FileOp::Accept(put) => path.below(&put.path).is_some_and(|rest| !rest.is_empty()),
            FileOp::Mkdir { .. } => false,
            FileOp::Remove { path: gone } | FileOp::Rmdir { path: gone } => path.below(gone).is_some(),
            FileOp::Rename { .. } | FileOp::Exchange { .. } => {
                self.moves().into_iter().any(|(_, from)| path.below(from).is_some())
            }
        }
    }
}
