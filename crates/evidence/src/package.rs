//! Packages of evidence: a folder with its history and proofs, as a BagIt bag. FORMAT.md section 14 describes them.
//!
//! The exporter and the verifier derive the tables with the same code: `excerpt` has the entries of the log, `trail` turns them into
//! rows, `tree` into the folder, and `summary` into facts and `exceptions`.
//! `sink` writes a package, `source` reads one, and `check` judges it. None of them knows a node.
//!
//! Exporter and verifier share code: `trail` turns the entries of the log into rows, and `summary` turns the rows into
//! exceptions. Archives are read by `zip/src/reader/strict.rs`, because the reader of mounts repairs names.

mod check;
pub(crate) mod exceptions;
pub(crate) mod excerpt;
mod litter;
pub(crate) mod moved;
pub(crate) mod names;
pub(crate) mod sink;
mod source;
pub(crate) mod summary;
pub(crate) mod table;
#[cfg(test)]
mod tests;
pub(crate) mod times;
pub(crate) mod trail;
pub(crate) mod tree;

pub(crate) use check::{Outcome, check};
pub(crate) use source::Source;

use crate::error::{Error, Kind};
use crate::name::escape;

pub(crate) const BAGIT: &str = "bagit.txt";
pub(crate) const BAG_INFO: &str = "bag-info.txt";
pub(crate) const MANIFEST: &str = "manifest-sha256.txt";
pub(crate) const TAG_MANIFEST: &str = "tagmanifest-sha256.txt";
pub(crate) const REPORT: &str = "report.html";
pub(crate) const AUDIT: &str = "audit.csv";
pub(crate) const FILES: &str = "files.csv";
pub(crate) const LOG: &str = "evidence/log.txt";
pub(crate) const NAMES: &str = "evidence/names.txt";
pub(crate) const STATED: &str = "evidence/stated.txt";
pub(crate) const PROOF: &str = "export.tlog-proof";
pub(crate) const GROWTH: &str = "export.growth";
pub(crate) const STAMP: &str = "export.tsr";
pub(crate) const SIGNATURE: &str = "export.sig";

/// The version of a package. The first line of its excerpt names it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Format {
    First,
    Second,
}

/// A line of a manifest, as `sha256sum` writes it.
pub(crate) fn manifest_line(sha256: &[u8; 32], name: &str) -> String {
    format!("{}  {name}\n", crate::api::hex(sha256))
}

fn invalid(text: impl AsRef<str>) -> Error {
    Error::new(Kind::Damaged, escape(text.as_ref())).without_hint()
}
