//! Folders as web sites: what `wizefs publish` and `wizefs follow` share.
//!
//! A site is the folder that a generator writes, with four more files at the top: `SHA256SUMS` names every other file, the next two
//! prove it, and the last one has the key that checks these proofs.

pub(crate) mod base;
pub(crate) mod fetch;
pub(crate) mod fill;
mod links;
pub(crate) mod source;
pub(crate) mod sums;
pub(crate) mod surprises;

/// The largest site that is followed, in bytes.
pub(crate) const MOST_BYTES: u64 = 1 << 30;
/// The hashes of all other files, as `sha256sum` writes them.
pub(crate) const SUMS: &str = "SHA256SUMS";
/// The proof of that file.
pub(crate) const PROOF: &str = "SHA256SUMS.proof";
/// The proof that it was the current version.
pub(crate) const STATE: &str = "SHA256SUMS.proof.state";
/// The verifier key of the log, or its stake key.
pub(crate) const KEY: &str = "SHA256SUMS.key";

/// Whether the file at this path is one that wizefs adds to a site.
pub(crate) fn is_added(path: &[u8]) -> bool {
    [SUMS, PROOF, STATE, KEY].iter().any(|name| name.as_bytes() == path)
}

/// Whether a file is a page. Pages are stored last, when everything that they show is there.
pub(crate) fn is_page(path: &[u8]) -> bool {
    let ends =
        |ending: &[u8]| path.len() > ending.len() && path[path.len() - ending.len()..].eq_ignore_ascii_case(ending);
    ends(b".html") || ends(b".htm")
}
