//! Several nodes, one chain.
//!
//! Each node sends its pending transactions to the master, which merges them into a block. Once a majority has the
//! block on disk, every node checks and writes it. openraft elects the master and orders the blocks. Its log and votes
//! are private rows of the ledger, and can be deleted, because the chain itself is the state. This crate needs the
//! ledger and tokio, but no network: nodes reach one another through [`Peers`].
//!
//! A block is made in four steps:
//!
//! 1. A node brings its data to the disk, and hands its pending transactions to the master instead of sealing them.
//! 2. The master merges them, and has openraft order the hash of the block. A small block travels with that entry, and a large
//!    one before it.
//! 3. A node confirms when it has the block and the entry on its disk. With a majority, the block is ordered.
//! 4. Every node checks the whole block, and writes it in one batch with raft's `applied`. A block that has only values is synced
//!    with the next write, because a majority has it and nothing outside the ledger follows it.

#![warn(missing_docs)]

mod blocks;
mod cluster;
mod contacts;
mod disk;
mod fetch;
mod leadership;
mod log;
mod machine;
mod master;
mod members;
mod message;
mod network;
mod position;
mod runtime;
pub mod stake;
#[cfg(test)]
mod tests;
mod to_master;
mod unsynced;
mod window;

#[cfg(test)]
#[path = "../../../tests/it/seed.rs"]
mod seed;

pub use cluster::{Cluster, Listener, Timing, blocks_after};
pub use message::{Message, PeerError, Peers, Reply, pack_lane, unpack_blocks, unpack_lane};
pub use position::{LongestLog, Position};
