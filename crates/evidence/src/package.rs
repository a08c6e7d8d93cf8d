//! Packages of evidence: a folder with its history and proofs, as a BagIt bag. FORMAT.md section 14 describes them.
//!
//! The exporter and the verifier derive the tables with the same code: `excerpt` has the entries of the log, `trail` turns them into
//! rows, `tree` into the folder, and `summary` into facts and `exceptions`.
//! `sink` writes a package, `source` reads one, and `check` judges it. None of them knows a node.
//!
//! Exporter and verifier share code: `trail` turns the entries of the log into rows, and `summary` turns the rows into
//! exceptions. Archives are read by `crates/zip/src/reader/strict.rs`, because the reader of mounts repairs names.

pub mod check;
pub mod exceptions;
pub mod excerpt;
mod litter;
pub mod moved;
pub mod names;
pub mod sink;
mod source;
pub mod summary;
pub mod table;
#[cfg(test)]
mod tests;
pub mod times;
pub mod trail;
pub mod tree;

pub use check::{Outcome, check};
pub use source::Source;

use wizefs_api as api;
use wizefs_api::error::{Error, Kind};
use wizefs_api::name::escape;

pub const BAGIT: &str = "bagit.txt";
pub const BAG_INFO: &str = "bag-info.txt";
pub const MANIFEST: &str = "manifest-sha256.txt";
pub const TAG_MANIFEST: &str = "tagmanifest-sha256.txt";
pub const REPORT: &str = "report.html";
pub const AUDIT: &str = "audit.csv";
pub const FILES: &str = "files.csv";
pub const LOG: &str = "evidence/log.txt";
pub const NAMES: &str = "evidence/names.txt";
pub const STATED: &str = "evidence/stated.txt";
pub const PROOF: &str = "export.tlog-proof";
pub const GROWTH: &str = "export.growth";
pub const STAMP: &str = "export.tsr";
pub const SIGNATURE: &str = "export.sig";

/// The version of a package. The first line of its excerpt names it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    First,
    Second,
}

/// A line of a manifest, as `sha256sum` writes it.
pub fn manifest_line(sha256: &[u8; 32], name: &str) -> String {
    format!("{}  {name}\n", api::hex(sha256))
}

fn invalid(text: impl AsRef<str>) -> Error {
    Error::new(Kind::Damaged, escape(text.as_ref())).without_hint()
}
