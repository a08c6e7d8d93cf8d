//! Compares files with proofs: without a node, a root folder or a network.

pub mod slice;

use crate::api::log_line;
use crate::api::{self, Standing, Verified};
use crate::error::{Error, Kind, Result};
use crate::name::escape;
use crate::text_file;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest, Sha256};
use std::fs::File;
use std::io::{ErrorKind, Read};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use wizefs_fs::hashing::Hashed;
use wizefs_fs::{Hashes, cipher};
use wizefs_ledger::{
    Checkpoint, ConsistencyFile, Content, EntryNode, FileOp, Policy, ProofError, ProofFile, Put, StateProof,
    TokenProof, Transaction, Trust,
};

/// The standing of a file that is the current version.
const CURRENT: &str = "current";
/// The standing of a path where nothing is.
const ABSENT: &str = "absent";
/// The most bytes to read of a checkpoint; none is longer.
const MOST_NOTE: u64 = 65_536;
/// The size of a read.
const CHUNK: usize = 1 << 20;

/// What to check about a file.
pub struct Claim<'a> {
    /// The file, folder or symbolic link, or the path where nothing should be.
    pub file: &'a Path,
    /// The text of the proof file.
    pub proof: &'a str,
    /// The text of the state proof.
    pub state: Option<&'a str>,
    /// A bao slice, and the range of bytes that `file` contains.
    pub slice: Option<(&'a [u8], u64, u64)>,
    /// What opens the commitment to the content of an encrypted file; without it, `file` is the stored one.
    pub opening: Option<[u8; 32]>,
    /// The trusted signers.
    pub policy: &'a Policy,
}

/// The first line of a file that opens the commitment to a content.
pub const OPENING: &str = "wizefs.invalid/opened-content@v1\n";

/// The text of the file that opens a commitment with this salt.
pub fn opening_text(salt: &[u8; 32]) -> String {
    format!("{OPENING}{}\n", STANDARD.encode(salt))
}

/// The salt in such a file.
///
/// # Errors
/// [`Kind::Damaged`].
pub fn opening_of(text: &str) -> Result<[u8; 32]> {
    let salt = text.strip_prefix(OPENING).and_then(|rest| STANDARD.decode(rest.strip_suffix('\n')?).ok());
    let salt = salt.and_then(|salt| salt.try_into().ok());
    salt.ok_or_else(|| damaged("the file that should open the commitment is not one".to_owned()))
}

/// Check a file against its proofs.
///
/// # Errors
/// [`Kind::Damaged`] if anything is not valid; [`Kind::FileMissing`] if the file does not exist. An untrusted signer is not an
/// error; the reply says so.
pub fn check(claim: &Claim<'_>) -> Result<Verified> {
    let proof = ProofFile::parse(claim.proof).map_err(refuted)?;
    let proven = proof.check().map_err(refuted)?;
    let mut verified = judged("proof", claim.policy, &proof.checkpoint)?;
    describe(&mut verified, &proven.transaction, proof.index, &proven.txid.to_string());
    verified.state = claim.state.map(|state| standing(state, &proven)).transpose()?;
    compare(claim, &proven.transaction, verified.state.as_ref().map(|state| state.standing))?;
    verified.range = claim.slice.map(|(_, first, last)| (first, last));
    Ok(verified)
}

/// Check that a consistency proof continues the log of the checkpoint in `file`.
///
/// # Errors
/// [`Kind::Damaged`] if it does not.
pub fn check_consistency(file: &Path, proof: &str, policy: &Policy) -> Result<Verified> {
    let mut old = Vec::new();
    let read = File::open(file).and_then(|file| file.take(MOST_NOTE + 1).read_to_end(&mut old));
    read.map_err(|e| missing(file, &e))?;
    let old = text_file::decode(&old).map_err(|why| damaged(format!("{}: {why}", file.display())))?;
    let stated = Checkpoint::unchecked(&old).map_err(|e| damaged(format!("{}: {e}", file.display())))?;
    policy.judge(&old).map_err(|e| damaged(format!("{}: {e}", file.display())))?;
    let proof = ConsistencyFile::parse(proof).map_err(refuted)?;
    proof.check(&stated).map_err(refuted)?;
    judged("consistency", policy, &proof.checkpoint)
}

/// Check a file against a state proof only: that it was at its path after a block, or that nothing was.
///
/// # Errors
/// As [`check`].
pub fn check_state(file: &Path, text: &str, policy: &Policy) -> Result<Verified> {
    let state = StateProof::parse(text).map_err(refuted)?;
    let found = state.check().map_err(refuted)?;
    let mut verified = judged("state", policy, &state.coinbase.checkpoint)?;
    let standing = match found.entry.as_ref().map(|entry| &entry.node) {
        None if is_gone(file)? => ABSENT,
        None => {
            return Err(damaged(format!("the proof says that nothing was there, but {} exists", file.display())));
        }
        Some(EntryNode::Leaf(leaf)) => {
            let claim = Claim { file, proof: "", state: None, slice: None, opening: None, policy };
            compare_with(&claim, &leaf.content, leaf.is_sealed)?;
            CURRENT
        }
        Some(EntryNode::Directory { .. }) if is_folder(file)? => CURRENT,
        Some(EntryNode::Directory { .. }) => return Err(no_folder(file)),
    };
    verified.state = Some(standing_of(&state, &found, standing));
    Ok(verified)
}

/// Check a file against the proof of who owns its content.
///
/// # Errors
/// As [`check`].
pub fn check_token(file: &Path, text: &str, policy: &Policy) -> Result<Verified> {
    let proof = TokenProof::parse(text).map_err(refuted)?;
    let (token, key) = proof.check().map_err(refuted)?;
    let mut verified = judged("token", policy, &proof.coinbase.checkpoint)?;
    let found = hashed(file)?;
    if found.hashes.sha256 != proof.token.0 {
        return Err(differs(file));
    }
    verified.txid = Some(token.mint.to_string());
    verified.size = Some(found.size);
    verified.sha256 = Some(proof.token.to_string());
    verified.token = Some(api::Ownership {
        block: proof.block,
        name: token.title,
        owner: token.owner.address().to_string(),
        owner_key: key.to_string(),
        users: token.lent.iter().map(Into::into).collect(),
    });
    Ok(verified)
}

/// Check that a small file, whose bytes are in memory, was the current version in the log of its proofs.
///
/// # Errors
/// [`Kind::Damaged`]. An untrusted signer is not an error; the reply says so.
pub fn check_current(content: &[u8], proof: &str, state: &str, policy: &Policy) -> Result<Verified> {
    let proof = ProofFile::parse(proof).map_err(refuted)?;
    let proven = proof.check().map_err(refuted)?;
    let mut verified = judged("proof", policy, &proof.checkpoint)?;
    describe(&mut verified, &proven.transaction, proof.index, &proven.txid.to_string());
    let standing = standing(state, &proven)?;
    let change = proven.transaction.file().filter(|change| !change.is_sealed && standing.standing == CURRENT);
    let hashes = change.and_then(|change| match &change.op {
        FileOp::Put(Put { content: Content::File { hashes, .. }, .. })
        | FileOp::Accept(Put { content: Content::File { hashes, .. }, .. }) => *hashes,
        _ => None,
    });
    let is_it = hashes.is_some_and(|hashes| {
        hashes.blake3 == *blake3::hash(content).as_bytes() && hashes.sha256 == <[u8; 32]>::from(Sha256::digest(content))
    });
    verified.state = Some(standing);
    if is_it { Ok(verified) } else { Err(damaged("the file differs from the proven content".to_owned())) }
}

/// Whether the policy trusts the signers of a checkpoint.
fn judged(kind: &'static str, policy: &Policy, note: &str) -> Result<Verified> {
    let stated = Checkpoint::unchecked(note).map_err(|e| damaged(e.to_string()))?;
    let (signer, keys) = match policy.judge(note).map_err(|e| damaged(e.to_string()))? {
        Trust::Trusted(key) => ("trusted", vec![key.to_string()]),
        Trust::NoTrustedKey(ids) => ("unchecked", ids.iter().map(|id| format!("{}+{id}", stated.origin)).collect()),
        Trust::TooFewWitnesses(key) => ("too-few-witnesses", vec![key.to_string()]),
    };
    Ok(Verified {
        v: api::V,
        r#type: kind,
        ok: true,
        signer,
        keys,
        log: stated.origin,
        log_size: stated.size,
        txid: None,
        index: None,
        time: None,
        author: None,
        op: None,
        bucket_id: None,
        path: api::WirePath::default(),
        size: None,
        blake3: None,
        sha256: None,
        range: None,
        state: None,
        token: None,
        exit: if signer == "trusted" { 0 } else { Kind::Untrusted.exit() },
    })
}

fn describe(verified: &mut Verified, transaction: &Transaction, index: u64, txid: &str) {
    let micros = transaction.time_us().and_then(|time| i64::try_from(time).ok());
    let line = log_line::of_transaction(transaction);
    verified.txid = Some(txid.to_owned());
    verified.index = Some(index);
    verified.time = micros.map(api::time);
    verified.author = transaction.author().map(|author| author.address().to_string());
    verified.op = Some(line.op);
    verified.bucket_id = transaction.file().map(|file| file.bucket.to_string());
    verified.path = line.path;
    verified.size = line.size;
    verified.blake3 = line.blake3;
    verified.sha256 = line.sha256;
}

/// Compare the file with the transaction; `standing` says what that means for the path in the state proof.
fn compare(claim: &Claim<'_>, transaction: &Transaction, standing: Option<&str>) -> Result<()> {
    let file = claim.file;
    let change = transaction.file().ok_or_else(|| damaged("the transaction is not about a file".to_owned()))?;
    let (is_gone, is_folder) = (is_gone(file)?, is_folder(file)?);
    match (&change.op, standing) {
        (FileOp::Put(put) | FileOp::Accept(put), None | Some(CURRENT)) => {
            compare_with(claim, &put.content, change.is_sealed)
        }
        // Without a state proof, either path may be given: nothing is left at the old one, and a folder may be at the new one.
        (FileOp::Rename { .. } | FileOp::Exchange { .. }, None) if is_gone || is_folder => Ok(()),
        (FileOp::Mkdir { .. }, None) | (_, Some(CURRENT)) => {
            if is_folder {
                Ok(())
            } else {
                Err(no_folder(file))
            }
        }
        _ if is_gone => Ok(()),
        _ => Err(damaged(format!("the proof says that the file was removed, but {} exists", file.display()))),
    }
}

/// Whether nothing is there. If `stat` fails for another reason, something may be there.
fn is_gone(file: &Path) -> Result<bool> {
    match file.symlink_metadata() {
        Ok(_) => Ok(false),
        Err(e) if matches!(e.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => Ok(true),
        Err(e) => Err(missing(file, &e)),
    }
}

fn is_folder(file: &Path) -> Result<bool> {
    Ok(!is_gone(file)? && file.is_dir())
}

fn compare_with(claim: &Claim<'_>, content: &Content, is_sealed: bool) -> Result<()> {
    match content {
        _ if claim.opening.is_some() && !is_sealed => {
            Err(damaged("the proof is not about an encrypted file".to_owned()))
        }
        Content::File { size, hashes: Some(hashes) } => match &claim.opening {
            None => compare_content(claim, *size, &hashes.blake3, &|found| is_sealed || found.sha256 == hashes.sha256),
            Some(salt) => {
                let found = hashed(claim.file)?;
                let same = cipher::commitment(salt, &found.hashes.sha256) == hashes.sha256;
                if same { Ok(()) } else { Err(differs(claim.file)) }
            }
        },
        Content::File { hashes: None, .. } => {
            Err(damaged("the file was still being written: its content is not in the ledger".to_owned()))
        }
        Content::Symlink { target } => {
            let found = std::fs::read_link(claim.file).map_err(|e| missing(claim.file, &e))?;
            if found.as_os_str().as_bytes() == target.as_slice() { Ok(()) } else { Err(differs(claim.file)) }
        }
    }
}

/// Compare the file with a size and BLAKE3, and with what `agrees` says of its hashes.
fn compare_content(claim: &Claim<'_>, size: u64, blake3: &[u8; 32], agrees: &dyn Fn(&Hashes) -> bool) -> Result<()> {
    let path = claim.file;
    if let Some((slice, first, last)) = claim.slice {
        let proven = slice::decode(slice, blake3, size, first, last);
        let proven = proven.ok_or_else(|| damaged(format!("the slice does not prove bytes {first}-{last}")))?;
        let mut found = Vec::new();
        let read = File::open(path).and_then(|file| file.take(slice::MOST + 1).read_to_end(&mut found));
        read.map_err(|e| missing(path, &e))?;
        return if found == proven { Ok(()) } else { Err(differs(path)) };
    }
    let found = hashed(path)?;
    let equal = found.size == size && found.hashes.blake3 == *blake3 && agrees(&found.hashes);
    if equal { Ok(()) } else { Err(differs(path)) }
}

/// Size and hashes of a file.
pub(crate) fn hashed(path: &Path) -> Result<Hashed<std::io::Sink>> {
    let mut file = File::open(path).map_err(|e| missing(path, &e))?;
    let (mut hashing, mut chunk) = (wizefs_fs::hashing::plain(), vec![0; CHUNK]);
    let found = loop {
        let count = file.read(&mut chunk).map_err(|e| missing(path, &e))?;
        if count == 0 {
            break hashing.finish();
        }
        hashing.update(&chunk[..count]).map_err(|e| missing(path, &e))?;
    };
    found.map_err(|e| missing(path, &e))
}

/// What a state proof says, if it has the same subject as the proof.
fn standing(text: &str, proven: &wizefs_ledger::proof::Logged) -> Result<Standing> {
    let state = StateProof::parse(text).map_err(refuted)?;
    let found = state.check().map_err(refuted)?;
    // Their texts may differ, because witnesses may have signed only one of them.
    if found.checkpoint != proven.checkpoint {
        return Err(damaged("the proof and the state proof have different checkpoints".to_owned()));
    }
    let change = proven.transaction.file().filter(|change| change.bucket == state.bucket);
    let standing = match (&found.entry, change) {
        (Some(entry), Some(change))
            if entry.content_txid() == proven.txid && entry.is_stated_by(&change.op, &state.path) =>
        {
            CURRENT
        }
        (None, Some(change)) if change.op.takes_away(&state.path) => ABSENT,
        _ => return Err(damaged(format!("at block {}, there was another version, or none", state.block))),
    };
    Ok(standing_of(&state, &found, standing))
}

fn standing_of(state: &StateProof, found: &wizefs_ledger::proof::Standing, standing: &'static str) -> Standing {
    let (bucket, path) = (found.bucket.name.to_string(), api::path_of(state.path.as_bytes()));
    Standing { block: state.block, bucket, path, standing }
}

fn no_folder(file: &Path) -> Error {
    damaged(format!("the proof is for a folder, but {} is not a folder", file.display()))
}

fn refuted(error: ProofError) -> Error {
    damaged(error.to_string())
}

fn damaged(text: String) -> Error {
    Error::new(Kind::Damaged, escape(&text)).without_hint()
}

fn differs(file: &Path) -> Error {
    damaged(format!("{} differs from the proven content", file.display()))
}

/// The error if a file cannot be read.
pub(crate) fn missing(file: &Path, error: &std::io::Error) -> Error {
    Error::io(Kind::FileMissing, format!("cannot read {}", file.display()), error).without_hint()
}
