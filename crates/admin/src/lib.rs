//! Operations on whole buckets, which need both the storage and the cluster: create, delete, erase, check and repair.

pub mod counters;
pub mod health;
pub mod lifecycle;
pub mod retention;
pub mod services;
pub mod values;
pub mod verify;
