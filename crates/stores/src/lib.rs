//! Offsite stores: where they are, how they are reached, and what their objects are. FORMAT.md section 17 describes every byte.
//!
//! Nothing here knows a node. `features/offsite` sends, checks and rescues, and `node/versions/remote.rs` fetches packs.

pub mod accounts;
pub mod apart;
mod cipher;
pub mod credentials;
mod disk_thread;
mod folder;
pub mod format;
pub mod identity;
pub mod notes;
pub mod rebuild;
pub mod recovery;
pub mod s3;
pub mod settings;
mod slot;
pub mod small_files;
pub mod spool;
mod store;
pub mod waiting;

pub use slot::{Slot, Table};
pub use store::{Deleted, Listing, PackRead, Stop, Store, Written, damaged};
