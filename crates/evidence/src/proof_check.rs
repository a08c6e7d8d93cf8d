//! Compares files with proofs: without a node, a root folder or a network.

mod anchor;
mod compare;
mod dates;
pub mod fingerprint;
mod page;
pub mod slice;
mod stake;
mod time;

pub use anchor::claims_anchor;
pub use compare::{hashed, missing};
pub use dates::Dates;
pub(crate) use dates::substitute;
pub use page::Page;
pub use stake::claims_stake;
pub(crate) use time::cosignature_in;
pub use time::{Trusted, confirmations, dated_part, judge, stamped};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use compare::{Subject, differs, uncompared};
use sha2::{Digest, Sha256};
use std::fs::File;
use std::io::Read;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::escape;
use wizefs_api::{self as api, Standing, Verified, log_line};
use wizefs_datadir::text_file;
use wizefs_ledger::proof::{self, Logged, TimeLine};
use wizefs_ledger::{
    Checkpoint, ConsistencyFile, Content, Entry, FileOp, InclusionProof, Policy, ProofError, ProofFile, Put,
    StateProof, TokenProof, Transaction, Trust, Vkey,
};

/// The standing of a file that is the current version.
const CURRENT: &str = "current";
/// The standing of a path where nothing is.
const ABSENT: &str = "absent";
/// The most bytes to read of a checkpoint; none is longer, also in UTF-16.
const MOST_NOTE: u64 = 4 * wizefs_ledger::checkpoint::MAX_NOTE as u64;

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

/// Check a file against a proof of any kind. FORMAT.md, "Verdicts", has the rules that all verifiers share.
///
/// # Errors
/// [`Kind::Damaged`] if anything is not valid; [`Kind::FileMissing`] if the file does not exist. An untrusted signer is not an
/// error; the reply says so.
pub fn verdict(claim: &Claim<'_>) -> Result<Verified> {
    let Claim { file, proof, policy, .. } = *claim;
    if ConsistencyFile::is_one(proof) {
        check_consistency(file, proof, policy)
    } else if TokenProof::is_one(proof) {
        check_token(file, proof, policy)
    } else if StateProof::is_one(proof) {
        state_verdict(claim)
    } else {
        transaction_verdict(claim)
    }
}

fn transaction_verdict(claim: &Claim<'_>) -> Result<Verified> {
    let (proven, mut verified) = logged(claim.proof, claim.policy, claim.state.is_none())?;
    let change = proven.transaction.file().ok_or_else(|| uncompared("the transaction is not about a file"))?;
    let compared = match claim.state {
        Some(state) => {
            let (entry, standing) = standing(state, &proven)?;
            verified.state = Some(standing);
            // The content is taken from the transaction, because its author has signed that.
            let is_leaf = entry.as_ref().and_then(Entry::leaf).is_some();
            if is_leaf { Subject::of_change(change)? } else { Subject::of_entry(entry.as_ref()) }.compare(claim)?
        }
        None => Subject::of_change(change)?.compare(claim)?,
    };
    verified.range = claim.slice.map(|(_, first, last)| (first, last));
    Ok(Verified { compared, cause: Some(log_line::cause_name(change.cause)), ..verified })
}

/// The transaction that a proof shows in a log, and who has signed that log. An earlier checkpoint vouches only for
/// the transaction, so it counts only if that `is_alone`.
pub fn logged(text: &str, policy: &Policy, is_alone: bool) -> Result<(Logged, Verified)> {
    let proof = ProofFile::parse(text).map_err(refuted)?;
    let mut verified =
        if is_alone { judged_entry("proof", policy, &proof)? } else { judged("proof", policy, &proof.checkpoint)? };
    let proven = proof.check().map_err(|error| match is_of_unknown_kind(&proof) {
        true => uncompared("this wizefs does not know the kind of entry in the proof").hint("try a newer wizefs"),
        false => refuted(error),
    })?;
    describe(&mut verified, &proven.transaction, proof.index, &proven.txid.to_string());
    Ok((proven, verified))
}

/// Whether the entry is in the log, but is no transaction that this program can read.
fn is_of_unknown_kind(proof: &ProofFile) -> bool {
    let is_in_log = |log: Checkpoint| {
        let inclusion = InclusionProof { index: proof.index, size: log.size, path: proof.path.clone() };
        inclusion.verify(&Transaction::id(&proof.bytes), &log.root)
    };
    Transaction::from_bytes(&proof.bytes).is_err() && Checkpoint::unchecked(&proof.checkpoint).is_ok_and(is_in_log)
}

/// Check that a consistency proof continues the log of the checkpoint in `file`.
///
/// # Errors
/// [`Kind::Damaged`] if it does not.
pub(crate) fn check_consistency(file: &Path, proof: &str, policy: &Policy) -> Result<Verified> {
    let proof = ConsistencyFile::parse(proof).map_err(refuted)?;
    let verified = judged("consistency", policy, &proof.checkpoint)?;
    let mut old = Vec::new();
    let read = File::open(file).and_then(|file| file.take(MOST_NOTE).read_to_end(&mut old));
    read.map_err(|e| missing(file, &e))?;
    let (flaw, old) = (text_file::flaw(&old), text_file::tidy(&old));
    let stated = policy.judge(&old).and_then(|_| Checkpoint::unchecked(&old));
    let continued = stated.map_err(ProofError::from).and_then(|stated| proof.check(&stated));
    continued.map_err(|e| {
        let why = flaw.unwrap_or_else(|| e.to_string());
        damaged(format!("the log in the proof does not continue {}: {why}", file.display()))
    })?;
    Ok(verified)
}

fn state_verdict(claim: &Claim<'_>) -> Result<Verified> {
    let state = StateProof::parse(claim.proof).map_err(refuted)?;
    let found = state.check().map_err(refuted)?;
    let mut verified = judged_entry("state", claim.policy, &state.coinbase)?;
    let compared = Subject::of_entry(found.entry.as_ref()).compare(claim)?;
    verified.state = Some(standing_of(&state, &found));
    verified.range = claim.slice.map(|(_, first, last)| (first, last));
    let cause = found.entry.as_ref().and_then(Entry::leaf).map(|leaf| log_line::cause_name(leaf.cause));
    Ok(Verified { compared, cause, ..verified })
}

/// Check a file against the proof of who owns its content.
///
/// # Errors
/// As [`verdict`].
pub(crate) fn check_token(file: &Path, text: &str, policy: &Policy) -> Result<Verified> {
    let proof = TokenProof::parse(text).map_err(refuted)?;
    let (token, key) = proof.check().map_err(refuted)?;
    let mut verified = judged_entry("token", policy, &proof.coinbase)?;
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
    Ok(Verified { compared: "content", ..verified })
}

/// Check that a small file, whose bytes are in memory, was the current version in the log of its proofs.
///
/// # Errors
/// [`Kind::Damaged`]. An untrusted signer is not an error; the reply says so.
pub fn check_current(content: &[u8], proof: &str, state: &str, policy: &Policy) -> Result<Verified> {
    let (proven, mut verified) = logged(proof, policy, false)?;
    let (_, standing) = standing(state, &proven)?;
    let change = proven.transaction.file().filter(|change| !change.op.is_sealed() && standing.standing == CURRENT);
    let hashes = change.and_then(|change| match &change.op {
        FileOp::Put(Put { content: Content::File { hashes, .. }, .. })
        | FileOp::Accept(Put { content: Content::File { hashes, .. }, .. }) => *hashes,
        _ => None,
    });
    let is_it = hashes.is_some_and(|hashes| {
        hashes.blake3 == *blake3::hash(content).as_bytes() && hashes.sha256 == <[u8; 32]>::from(Sha256::digest(content))
    });
    if !is_it {
        return Err(damaged("the file differs from the proven content".to_owned()));
    }
    verified.state = Some(standing);
    Ok(Verified { compared: "content", cause: change.map(|change| log_line::cause_name(change.cause)), ..verified })
}

/// As [`judged`], for the checkpoint of a proof or an earlier one that it carries.
fn judged_entry(kind: &'static str, policy: &Policy, proof: &ProofFile) -> Result<Verified> {
    let earlier = TimeLine::earlier_notes(&proof.checkpoint, proof.index).map_err(refuted)?;
    judged(kind, policy, substitute(&proof.checkpoint, &earlier, policy)?.unwrap_or(&proof.checkpoint))
}

/// Whether the policy trusts the signers of a checkpoint.
pub(crate) fn judged(kind: &'static str, policy: &Policy, note: &str) -> Result<Verified> {
    let stated = Checkpoint::unchecked(note).map_err(|e| damaged(e.to_string()))?;
    let certified = match policy.names(&stated.origin) {
        true => policy.certified(note),
        false => policy.anchored(note).map(|anchored| anchored?.certified),
    };
    let stake_key = certified.map_err(|e| damaged(e.to_string()))?.map(|block| block.key.to_string());
    let named = |key: Vkey| vec![stake_key.unwrap_or_else(|| key.to_string())];
    let (signer, keys) = match policy.judge(note).map_err(|e| damaged(e.to_string()))? {
        Trust::Trusted(key) => ("trusted", named(key)),
        Trust::NoTrustedKey(ids) => ("unchecked", ids.iter().map(|id| format!("{}+{id}", stated.origin)).collect()),
        Trust::TooFewWitnesses(key) => ("too-few-witnesses", named(key)),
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
        compared: "checkpoint",
        cause: None,
        confirmed: None,
        witnesses: Vec::new(),
        certified: None,
        anchor: None,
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

/// The entry in a state proof and what the proof says, if it has the same subject as the proven transaction.
fn standing(text: &str, proven: &Logged) -> Result<(Option<Entry>, Standing)> {
    let state = StateProof::parse(text).map_err(refuted)?;
    let found = state.check().map_err(refuted)?;
    // Their texts may differ, because witnesses may have signed only one of them.
    if found.checkpoint != proven.checkpoint {
        return Err(damaged("the proof and the state proof have different checkpoints".to_owned()));
    }
    let change = proven.transaction.file().filter(|change| change.bucket == state.bucket);
    let fits = change.is_some_and(|change| match &found.entry {
        Some(entry) => entry.content_txid() == proven.txid && entry.is_stated_by(&change.op, &state.path),
        None => change.op.takes_away(&state.path),
    });
    if !fits {
        return Err(damaged(format!("at block {}, there was another version, or none", state.block)));
    }
    let standing = standing_of(&state, &found);
    Ok((found.entry, standing))
}

fn standing_of(state: &StateProof, found: &proof::Standing) -> Standing {
    let (bucket, path) = (found.bucket.name.to_string(), api::path_of(state.path.as_bytes()));
    Standing { block: state.block, bucket, path, standing: if found.entry.is_some() { CURRENT } else { ABSENT } }
}

fn refuted(error: ProofError) -> Error {
    damaged(error.to_string())
}

fn damaged(text: String) -> Error {
    Error::new(Kind::Damaged, escape(&text)).without_hint()
}
