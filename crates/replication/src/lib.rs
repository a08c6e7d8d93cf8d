//! Several machines on one chain: they agree on blocks, and keep copies of each other's buckets.

pub mod agreement;
pub mod cluster;
pub mod copier;
pub mod downloads;
pub mod holders;
pub mod homes;
pub mod local_copies;
pub mod peers;
pub mod readers;
pub mod requests;
pub mod roles;
pub mod services;
pub mod stake;
