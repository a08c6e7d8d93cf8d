//! Offsite stores: where they are, how they are reached, and what their objects are. FORMAT.md section 17 describes every byte.
//!
//! Nothing here knows a node. `features/offsite` sends, checks and rescues, and `node/versions/remote.rs` fetches packs.

pub(crate) mod accounts;
pub(crate) mod apart;
mod cipher;
pub(crate) mod credentials;
mod disk_thread;
mod folder;
pub(crate) mod format;
pub(crate) mod identity;
pub(crate) mod notes;
pub(crate) mod rebuild;
pub(crate) mod recovery;
pub(crate) mod s3;
pub(crate) mod settings;
mod slot;
pub(crate) mod small_files;
pub(crate) mod spool;
mod store;
pub(crate) mod waiting;

pub(crate) use slot::{Slot, Table};
pub(crate) use store::{Deleted, Listing, PackRead, Stop, Store, Written, damaged};
