//! Signed, ordered, provable history.
//!
//! Statements become [`transaction`]s, wait in the `mempool`, and are sealed into [`block`]s. They are the leaves of an RFC
//! 6962 log with signed [`checkpoint`]s, and a sparse Merkle map of the [`state`] says what is true now. Anybody can check a
//! [`proof`] offline, and [`fsck_dir`] rebuilds everything from the first block. `docs/FORMAT.md` describes every byte. This crate
//! does not use file systems, an async runtime or the network.

#![warn(missing_docs)]

mod address;
pub mod block;
mod bucket_key;
pub mod chain;
pub mod checkpoint;
pub mod codec;
mod fsck;
mod handover;
mod hash;
mod keyfile;
mod log;
mod mempool;
mod merkle;
mod mine;
mod parallel;
pub mod proof;
mod reserve;
pub mod shard;
pub mod stake;
mod stake_key;
pub mod state;
pub mod store;
pub mod transaction;
#[cfg(test)]
mod vectors;
mod voters;
mod voting;
#[cfg(test)]
mod wait;
mod wallet;

pub use address::{AddressHash, BadAddress};
pub use block::{Block, DEFAULT_STAMP_BITS, Genesis, Header, MAX_STAMP_BITS};
pub use bucket_key::BucketKey;
pub use chain::{
    Adopted, Arrival, Bundle, ClockJump, Event, EventKind, Forgotten, Held, Ledger, LedgerError, Lifetime, LogScope,
    Logged, MergedBlock, Named, OpenError, OpenOptions, Order, Owner, Past, Removed, Replaced, Row, Space, Standing,
};
pub use checkpoint::{Checkpoint, CheckpointError, LogKey, Vkey};
pub use codec::{Label, TreePath};
pub use fsck::{Problem, Progress, RebuildError, Report, fsck_dir, rebuild_dir};
pub use handover::{BadHandover, Handover};
pub use hash::{BlockHash, BucketId, Hash, TxId};
pub use keyfile::SealedKey;
pub use mempool::{Draft, Pending, Statement};
pub use proof::{
    ConsistencyFile, ConsistencyProof, InclusionProof, Policy, ProofError, ProofFile, StateProof, TokenProof, Trust,
};
pub use reserve::prepare_erasure_in;
pub use state::{Bucket, BucketRecord, Counts, Entry, EntryNode, Leaf, Loan, StoredValue, Token};
pub use transaction::{
    Authored, Body, BucketKind, Cause, Coinbase, Content, Envelope, Evidence, FIRST_RULES, FileBody, FileOp, Hashes,
    MAX_NODES, MAX_SEATS, MAX_TITLE, Mint, NodeRecord, Nodes, Output, OutputRef, Pair, Put, RULES, Role, TokenId,
    TokenOp, Transaction, Transfer,
};
pub use wallet::{KeyError, PublicKey, Signature, Wallet, WalletFile};
