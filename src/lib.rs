//! wizefs: folders whose history you can prove.
//!
//! This package is the node: the command line, the services, and the only package where file systems (`wizefs-fs`) and the ledger
//! (`wizefs-ledger`) meet.
//!
//! ```text
//! cli -> cmd -> client -> rest -> features -> node -> { registry, notary -> ledger } , { buckets of wizefs-fs }
//! ```
//!
//! A command is always a client of the same routes, over the socket of the running node or inside its own process.

pub mod api;
mod atomic_file;
pub mod cli;
pub mod client;
mod clock;
pub mod cmd;
pub mod config;
pub mod error;
mod features;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
pub mod grpc;
mod http;
mod last_valid;
mod metrics;
mod migrations;
pub mod name;
mod node;
pub mod notary;
mod offsite;
mod package;
mod parallel;
mod passphrase;
pub mod peer;
mod port;
mod problem;
pub mod proof_check;
mod quantity;
mod random;
mod recovery_key;
mod registry;
mod rest;
pub mod root;
mod runner;
mod server;
mod service;
mod site;
mod socket_owner;
mod spool;
mod state_file;
pub mod terminal;
mod text_file;
mod time_stamp;
pub mod trace;
mod verify;
mod wallets;
mod warning;
mod web;
mod when;
mod who;
