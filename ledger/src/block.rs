//! Blocks, and the parameters of a chain. FORMAT.md sections 3 and 4 describe their bytes.
//!
//! The nonce is the last field of a header, so that the search for a stamp hashes all but the last 47 bytes only once. A coinbase
//! repeats the hash and the state root of the previous block, so that one checkpoint authenticates every earlier header and
//! state.

use std::io::{self, Read};

use borsh::{BorshDeserialize, BorshSerialize};

use crate::codec::{DecodeError, decode_versioned, encode, invalid};
use crate::hash::{BlockHash, Hash};
use crate::wallet::{PublicKey, Signature, Wallet};

/// Prefix of the bytes that a sealer signs; the block hash follows.
pub(crate) const BLOCK_DOMAIN: &[u8] = b"wizefs block v1\0";
/// Prefix of the genesis parameters in the chain id.
pub(crate) const GENESIS_DOMAIN: &[u8] = b"wizefs genesis v1\0";
/// Coins that the genesis block creates.
pub(crate) const EMISSION: u64 = 1_000_000;
/// Coins that every later block creates.
pub(crate) const REWARD: u64 = 10;
/// Default Hashcash stamp of a new chain, in leading zero bits.
pub const DEFAULT_STAMP_BITS: u8 = 16;
/// Hardest stamp that a chain may require.
pub const MAX_STAMP_BITS: u8 = 24;

/// The parameters of a chain, which also identify it.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Genesis {
    /// Format version.
    pub version: GenesisVersion,
    /// Random bytes.
    pub random: [u8; 32],
    /// Wallet of the node that created the chain. It receives the emission, and seals blocks until other nodes are stated.
    pub wallet: PublicKey,
    /// Ed25519 key that signs checkpoints.
    pub log_key: [u8; 32],
    /// When the chain was created, microseconds since 1970 UTC.
    pub time_us: u64,
    /// Coins that the genesis block creates.
    pub emission: u64,
    /// Coins that every later block creates.
    pub reward: u64,
    /// Leading zero bits that the hash of a stamped block must have.
    pub stamp_bits: u8,
}

/// Format version of genesis parameters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
pub enum GenesisVersion {
    /// The only version so far.
    V1 = 1,
}

impl Genesis {
    /// SHA-256(`GENESIS_DOMAIN` || parameters).
    pub fn chain_id(&self) -> Hash {
        Hash::of(&[GENESIS_DOMAIN, &encode(self)])
    }
}

/// A block's header, 239 bytes. The nonce is last, so that a stamp search hashes all but the last 47 bytes once.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize)]
pub struct Header {
    /// Format version.
    pub version: HeaderVersion,
    /// The chain it belongs to.
    pub chain: Hash,
    /// Blocks before it.
    pub height: u64,
    /// Hash of the block before; zero in genesis.
    pub previous: BlockHash,
    /// The sealer's clock, or the time of the block before if that is later. Microseconds since 1970 UTC. Under rules 2, a block of
    /// several nodes may be earlier than the one before.
    pub time_us: u64,
    /// The node that sealed and signed it.
    pub sealer: PublicKey,
    /// Log index of its first transaction, the coinbase.
    pub first_index: u64,
    /// Transactions in it, at least 1.
    pub count: u32,
    /// Size of the log after it.
    pub log_size: u64,
    /// RFC 6962 root of the log after it.
    pub log_root: Hash,
    /// Root of the state map after it.
    pub state_root: Hash,
    /// Leading zero bits its hash must have.
    pub stamp_bits: u8,
    /// What makes it final.
    pub certificate: CertificateKind,
    /// Varied until the hash matches the stamp.
    pub nonce: u64,
}

/// Format version of a header.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
pub enum HeaderVersion {
    /// The only version so far.
    V1 = 1,
}

/// What makes a block final.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
pub enum CertificateKind {
    /// One sealer's signature.
    Solo = 1,
    /// A majority of the voting nodes has it on the disk.
    Raft = 2,
    /// More than two thirds of the stake have signed it. It has no stamp, and the nonce 0.
    Stake = 3,
}

impl BorshDeserialize for Header {
    fn deserialize_reader<R: Read>(reader: &mut R) -> io::Result<Header> {
        let (version, chain, height, previous, time_us, sealer) = BorshDeserialize::deserialize_reader(reader)?;
        let (first_index, count, log_size, log_root, state_root) = BorshDeserialize::deserialize_reader(reader)?;
        let (stamp_bits, certificate, nonce) = BorshDeserialize::deserialize_reader(reader)?;
        let is_misplaced = match certificate {
            CertificateKind::Solo => false,
            // All nodes must agree on which blocks are valid, and those of 0.3 refuse this nonce.
            CertificateKind::Raft => (stamp_bits, nonce) == (0, u64::MAX),
            CertificateKind::Stake => (stamp_bits, nonce) != (0, 0),
        };
        if is_misplaced {
            return Err(invalid("a stamp is misplaced"));
        }
        Ok(Header {
            version,
            chain,
            height,
            previous,
            time_us,
            sealer,
            first_index,
            count,
            log_size,
            log_root,
            state_root,
            stamp_bits,
            certificate,
            nonce,
        })
    }
}

impl Header {
    /// Whether the machines vote on it by stake.
    pub fn is_staked(&self) -> bool {
        self.certificate == CertificateKind::Stake
    }

    /// The canonical bytes.
    pub fn to_bytes(&self) -> Vec<u8> {
        encode(self)
    }

    /// The block's id, which also has the zero bits of the stamp.
    pub fn hash(&self) -> BlockHash {
        Hash::of(&[&self.to_bytes()])
    }
}

/// A sealed block: header and signature. Its transactions are the log's entries from `first_index`.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Block {
    /// Header.
    pub header: Header,
    /// The sealer's signature over `BLOCK_DOMAIN` and the block hash.
    pub signature: Signature,
}

impl Block {
    /// Sign a stamped header.
    pub(crate) fn sign(header: Header, wallet: &Wallet) -> Block {
        let signature = wallet.sign(&[BLOCK_DOMAIN, &header.hash().0]);
        Block { header, signature }
    }

    /// The block's id.
    pub fn hash(&self) -> BlockHash {
        self.header.hash()
    }

    /// Whether the sealer's signature is valid.
    pub(crate) fn signature_holds(&self) -> bool {
        self.header.sealer.verify(&[BLOCK_DOMAIN, &self.hash().0], &self.signature)
    }

    /// The canonical bytes.
    pub fn to_bytes(&self) -> Vec<u8> {
        encode(self)
    }

    /// Decode canonical bytes.
    ///
    /// # Errors
    /// Anything that is not exactly the encoding of a block.
    pub fn from_bytes(bytes: &[u8]) -> Result<Block, DecodeError> {
        decode_versioned(bytes)
    }
}
