//! The data directory: its layout and lock, and the files in it with settings, buckets, keys and access tokens.

pub mod accounts;
pub mod atomic_file;
pub mod config;
pub mod last_valid;
pub mod passphrase;
pub mod recovery_key;
pub mod registry;
pub mod root;
pub mod service;
pub mod socket_owner;
pub mod spool;
pub mod state_file;
pub mod text_file;
pub mod users;
pub mod wallets;
