//! Buckets and their history on one machine. It knows other machines only through [`chain::consensus`] and [`content_source`].
//!
//! [`services`] and [`folders`] build the services in their order. Each has the module of its name.

pub mod access;
pub mod buckets;
pub mod catalog;
pub mod chain;
pub mod content_source;
mod documents;
pub mod exclusions;
pub mod files;
pub mod folders;
pub mod history;
pub mod history_mounts;
pub mod holds;
pub mod ledger_paths;
pub mod live_config;
pub mod log;
pub mod members;
pub mod migrations;
pub mod mounts;
pub mod notes;
pub mod past_mounts;
pub mod removal;
pub mod repositories;
pub mod run_mode;
pub mod services;
pub mod snapshots;
pub mod version_rows;
pub mod versions;
pub mod wallets;
