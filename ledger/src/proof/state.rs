//! Proofs of the state after a block: that an entry is the current one at its path, or that nothing is there.
//!
//! A path is followed through the state map, with one proof for each row and one state root for all. The coinbase of the next
//! block repeats that root, and is itself proven to be in the log. So one checkpoint authenticates everything.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::file::{Result, decimal, hash, push_hashes};
use super::{ProofError, ProofFile};
use crate::checkpoint::Checkpoint;
use crate::codec::{TreePath, decode};
use crate::hash::{BucketId, Hash};
use crate::state::{BucketRecord, Entry, EntryNode, MapProof, row};
use crate::transaction::Envelope;

/// The first line of the file.
pub(super) const FIRST_LINE: &str = "wizefs.invalid/state-proof@v1";

/// A row of the state, and its proof.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RowProof {
    /// The key of the row, as in the format.
    pub(crate) row: Vec<u8>,
    /// Its value, if it has one.
    pub(crate) value: Option<Vec<u8>>,
    /// The proof in the map.
    pub(crate) proof: MapProof,
}

/// A proof that something, or nothing, was at a path after a block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StateProof {
    /// The block.
    pub block: u64,
    /// The bucket.
    pub bucket: BucketId,
    /// The path in it; not the root.
    pub path: TreePath,
    /// The row of the bucket, then one for each component, as far as the path can be followed.
    pub(crate) rows: Vec<RowProof>,
    /// The coinbase of the next block in the log, which repeats the state root.
    pub coinbase: ProofFile,
}

/// What a state proof proves.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Standing {
    /// The bucket.
    pub bucket: BucketRecord,
    /// The entry at the path; none if nothing is there, or the bucket is deleted.
    pub entry: Option<Entry>,
    /// The content of the checkpoint. A [`super::Policy`] judges its signatures.
    pub checkpoint: Checkpoint,
}

impl StateProof {
    /// Check everything, and return what is at the path.
    ///
    /// # Errors
    /// Something is not valid.
    pub fn check(&self) -> Result<Standing> {
        let (root, checkpoint) = state_root(self.block, &self.coinbase)?;
        let mut rows = self.rows.iter();
        let bucket = prove(rows.next(), &row::bucket(&self.bucket), &root)?;
        let bucket = bucket.ok_or(ProofError::Refuted("there is no such bucket"))?;
        let bucket: BucketRecord = decode(bucket).map_err(|_| ProofError::Refuted("the bucket's row is malformed"))?;
        let mut directory = self.bucket;
        let mut names = self.path.components().peekable();
        let mut found = None;
        while let Some(name) = names.next().filter(|_| !bucket.closed) {
            let key = row::entry(&self.bucket, &directory, name);
            let value = prove(rows.next(), &key, &root)?;
            let entry: Option<Entry> =
                value.map(decode).transpose().map_err(|_| ProofError::Refuted("the row of an entry is malformed"))?;
            match entry.as_ref().map(|entry| &entry.node) {
                Some(EntryNode::Directory { id, .. }) if names.peek().is_some() => directory = *id,
                _ => {
                    found = entry.filter(|_| names.peek().is_none());
                    break;
                }
            }
        }
        match rows.next() {
            None => Ok(Standing { bucket, entry: found, checkpoint }),
            Some(_) => Err(ProofError::Refuted("it has rows beyond the path")),
        }
    }

    /// Whether text begins like such a file.
    pub fn is_one(text: &str) -> bool {
        text.starts_with(FIRST_LINE)
    }

    /// The text of the file.
    pub fn to_text(&self) -> String {
        let path = STANDARD.encode(self.path.as_bytes());
        to_text(self.block, &format!("bucket {}\npath {path}", self.bucket), &self.rows, &self.coinbase)
    }

    /// Parse the text of a file.
    ///
    /// # Errors
    /// It does not have this format.
    pub fn parse(text: &str) -> Result<StateProof> {
        let Parts { block, subject, rows, coinbase } = Parts::parse(text, &["bucket ", "path "])?;
        let bucket = hex_field(subject[0], "bucket")?;
        let path = STANDARD.decode(subject[1]).ok().and_then(|path| TreePath::new(path).ok());
        let path = path.filter(|path| !path.is_root()).ok_or(ProofError::Malformed("path"))?;
        Ok(StateProof { block, bucket, path, rows, coinbase })
    }
}

/// What the text of every state proof has.
pub(super) struct Parts<'a> {
    pub(super) block: u64,
    /// The values of the lines that say what the proof is about.
    pub(super) subject: Vec<&'a str>,
    pub(super) rows: Vec<RowProof>,
    pub(super) coinbase: ProofFile,
}

impl<'a> Parts<'a> {
    /// Parse a proof whose subject has lines with these beginnings.
    pub(super) fn parse(text: &'a str, names: &[&'static str]) -> Result<Parts<'a>> {
        let (head, coinbase) = text.split_once("\n\n").ok_or(ProofError::Malformed("no empty line"))?;
        let mut lines = head.split('\n').peekable();
        if lines.next() != Some(FIRST_LINE) {
            return Err(ProofError::Malformed("it does not begin with wizefs.invalid/state-proof@v1"));
        }
        let mut field = |name| lines.next().and_then(|line| line.strip_prefix(name)).ok_or(ProofError::Malformed(name));
        let block = decimal(field("block ")?).ok_or(ProofError::Malformed("block"))?;
        let subject = names.iter().copied().map(field).collect::<Result<_>>()?;
        let mut rows = Vec::new();
        while let Some(line) = lines.next() {
            let mut row = row_line(line).ok_or(ProofError::Malformed("row"))?;
            while let Some(line) = lines.next_if(|line| !line.starts_with("row ")) {
                row.proof.siblings.push(hash(line).ok_or(ProofError::Malformed("sibling"))?);
            }
            rows.push(row);
        }
        Ok(Parts { block, subject, rows, coinbase: ProofFile::parse(coinbase)? })
    }
}

/// The text of a state proof.
pub(super) fn to_text(block: u64, subject: &str, rows: &[RowProof], coinbase: &ProofFile) -> String {
    let mut text = format!("{FIRST_LINE}\nblock {block}\n{subject}\n");
    for RowProof { row, value, proof } in rows {
        let row = STANDARD.encode(row);
        text += &match (value, &proof.leaf) {
            (Some(value), _) => format!("row {row} value {}\n", STANDARD.encode(value)),
            (None, None) => format!("row {row} empty\n"),
            (None, Some((key, value))) => {
                format!("row {row} other {} {}\n", STANDARD.encode(key.0), STANDARD.encode(value.0))
            }
        };
        push_hashes(&mut text, &proof.siblings);
    }
    text.push('\n');
    text.push_str(&coinbase.to_text());
    text
}

/// A hash in the subject. Each proof has one text, so upper-case digits are refused.
pub(super) fn hex_field(text: &str, name: &'static str) -> Result<Hash> {
    text.parse().ok().filter(|hash: &Hash| hash.to_string() == text).ok_or(ProofError::Malformed(name))
}

/// The state root after a block, from the proof of the next coinbase, and the checkpoint that authenticates it.
pub(super) fn state_root(block: u64, coinbase: &ProofFile) -> Result<(Hash, Checkpoint)> {
    let logged = coinbase.check()?;
    let Envelope::Coinbase(coinbase) = &logged.transaction.envelope else {
        return Err(ProofError::Refuted("the entry for the block is not a coinbase"));
    };
    if block.checked_add(1) != Some(coinbase.height) {
        return Err(ProofError::Refuted("the coinbase does not belong to the next block"));
    }
    Ok((coinbase.previous_state, logged.checkpoint))
}

/// The value that is proven for the expected row.
pub(super) fn prove<'a>(proof: Option<&'a RowProof>, row: &[u8], root: &Hash) -> Result<Option<&'a [u8]>> {
    let proof = proof.ok_or(ProofError::Refuted("a row is missing"))?;
    let key = row::map_key(row).ok_or(ProofError::Refuted("the state map does not contain a row"))?;
    let value = proof.value.as_deref();
    if proof.row != row || !proof.proof.verify(root, &key, value.map(|value| Hash::of(&[value]))) {
        return Err(ProofError::Refuted("a row does not match the state root"));
    }
    Ok(value)
}

fn row_line(line: &str) -> Option<RowProof> {
    let words: Vec<&str> = line.split(' ').collect();
    let bytes = |text: &str| STANDARD.decode(text).ok();
    let (row, value, leaf) = match words.as_slice() {
        ["row", row, "value", value] => {
            let (row, value) = (bytes(row)?, bytes(value)?);
            let leaf = (row::map_key(&row)?, Hash::of(&[&value]));
            (row, Some(value), Some(leaf))
        }
        ["row", row, "empty"] => (bytes(row)?, None, None),
        ["row", row, "other", key, value] => (bytes(row)?, None, Some((hash(key)?, hash(value)?))),
        _ => return None,
    };
    Some(RowProof { row, value, proof: MapProof { leaf, siblings: Vec::new() } })
}
