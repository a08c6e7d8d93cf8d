//! Shards: other chains whose checkpoints this one records. FORMAT.md section 16 has the bytes.

pub use crate::proof::anchor::{Anchored, ProvenAnchor};
pub use crate::proof::coins::{CoinProof, Coins};
pub use crate::state::shard::Shard;
pub use crate::transaction::shard::*;
