//! A file in a letter: what the note says about it, and the comparison of its bytes with that and with the sender's ledger.

use super::sealing::damaged;
use super::{invalid, is_hex};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::io::{self, Cursor, Read};
use wizefs_api::error::{Error, Result};
use wizefs_api::{hex, unhex};
use wizefs_evidence::proof_check::{self, slice};
use wizefs_fs::{BucketPath, cipher};
use wizefs_ledger::{Cause, Content, FileOp, Hashes, Policy, ProofFile, Transaction, Trust};

/// The longest name with its folders, in bytes.
const NAME_BYTES: usize = 1024;

/// What a note says about a file.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct FileNote {
    pub(crate) name: String,
    pub(crate) size: u64,
    pub(crate) sha256: String,
    /// The first and last byte, if this is a part of a file.
    pub(crate) range: Option<[u64; 2]>,
    /// The length of the bao slice that the letter has in place of that part.
    pub(crate) slice: Option<u64>,
    /// The proof that the sender's log has the whole file.
    pub(crate) proof: Option<String>,
    /// What opens the commitment in that proof, if the file is in an encrypted bucket.
    pub(crate) open: Option<String>,
    /// Only in a note that the sender keeps: where the name is, if it is encrypted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) source: Option<Source>,
}

/// A file of an encrypted bucket.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Source {
    /// The transaction that has its path.
    pub(crate) txid: String,
    /// The name in the letter has so many of the last parts of `ORIGIN/PATH`.
    pub(crate) parts: usize,
}

impl FileNote {
    /// The same without anything that an encrypted bucket hides. `number` tells it from the other files of its note.
    pub(crate) fn concealed(&self, number: usize, source: Source) -> FileNote {
        let (name, sha256) = (format!("encrypted-{number}"), "0".repeat(64));
        FileNote { name, sha256, open: None, source: Some(source), ..self.clone() }
    }

    pub(super) fn is_valid(&self) -> bool {
        let is_path = BucketPath::new(self.name.as_str()).is_ok_and(|path| !path.is_root());
        let fits = |[first, last]: [u64; 2]| first <= last && Some(last - first) == self.size.checked_sub(1);
        is_path
            && self.name.len() <= NAME_BYTES
            && is_hex(&self.sha256, 64)
            && self.range.is_none_or(fits)
            && self.slice.is_some() == (self.range.is_some() && self.proof.is_some())
            && self.slice.is_none_or(|length| length <= slice::MOST + (1 << 20))
    }

    /// The size and the hashes in the proof, if it is valid for this verifier key or stake key.
    fn recorded(&self, key: &str) -> Option<(u64, Hashes)> {
        let proof = ProofFile::parse(self.proof.as_ref()?).ok()?;
        let trust = Policy::of_key(key)?.judge(&proof.checkpoint).ok()?;
        let proven = proof.check().ok().filter(|_| matches!(trust, Trust::Trusted(_)))?;
        let change = proven.transaction.file().filter(|change| change.op.is_sealed() == self.open.is_some())?;
        let (FileOp::Put(put) | FileOp::Accept(put)) = &change.op else { return None };
        let Content::File { size, hashes, .. } = &put.content else { return None };
        Some((*size, (*hashes)?))
    }

    /// Whether the sender's ledger vouches for this content. It does not for content that came from outside wizefs.
    pub(crate) fn is_vouched_for(&self) -> bool {
        let proof = self.proof.as_deref().and_then(|text| ProofFile::parse(text).ok());
        let transaction = proof.and_then(|proof| Transaction::from_bytes(&proof.bytes).ok());
        transaction.as_ref().and_then(Transaction::file).is_some_and(|change| change.cause != Cause::Foreign)
    }

    /// What the ledger has as the second hash of this content.
    fn commitment(&self) -> Option<[u8; 32]> {
        let sha256 = unhex(&self.sha256)?;
        let Some(open) = &self.open else { return Some(sha256) };
        Some(cipher::commitment(&proof_check::opening_of(open).ok()?, &sha256))
    }

    /// Read this file from a letter. `key` checks the proofs of the sender.
    pub(crate) fn read<'a>(&'a self, letter: &'a mut dyn Read, key: &str) -> Result<Checked<'a>> {
        let unproven = || invalid(format!("{} is not what its sender's ledger has recorded", self.name));
        let recorded = self.proof.as_ref().map(|_| self.recorded(key).ok_or_else(unproven)).transpose()?;
        let content: Box<dyn Read> = match (recorded, self.range.zip(self.slice)) {
            (Some((size, hashes)), Some(([first, last], length))) => {
                let mut encoded = Vec::new();
                letter.take(length).read_to_end(&mut encoded).map_err(|_| damaged())?;
                Box::new(Cursor::new(slice::decode(&encoded, &hashes.blake3, size, first, last).ok_or_else(unproven)?))
            }
            (Some((_, hashes)), None) if self.commitment() != Some(hashes.sha256) => return Err(unproven()),
            _ => Box::new(letter.take(self.size)),
        };
        Ok(Checked { note: self, content, hash: Sha256::new(), size: 0, fault: None })
    }
}

/// The bytes of a file. Reading fails at their end if they are not those of the note.
pub(crate) struct Checked<'a> {
    note: &'a FileNote,
    content: Box<dyn Read + 'a>,
    hash: Sha256,
    size: u64,
    /// Why reading has failed.
    pub(crate) fault: Option<Error>,
}

impl Read for Checked<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let count = self.content.read(out).inspect_err(|_| self.fault = Some(damaged()))?;
        self.hash.update(&out[..count]);
        self.size += count as u64;
        let is_end = count == 0 && !out.is_empty();
        if is_end && (self.size != self.note.size || hex(&self.hash.clone().finalize()) != self.note.sha256) {
            self.fault = Some(invalid(format!("{} is not the file that its sender has signed", self.note.name)));
            return Err(io::ErrorKind::InvalidData.into());
        }
        Ok(count)
    }
}
