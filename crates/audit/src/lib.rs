//! Evidence for people outside: the anchors of shards, the statements of witnesses, and the proofs and packages that carry them.

pub mod evidence;
pub mod export;
pub mod services;
pub mod shards;
pub mod witnesses;
