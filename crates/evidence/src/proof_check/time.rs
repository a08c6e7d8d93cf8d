//! Checks the times that witnesses have confirmed for a proof.

use super::{damaged, fingerprint, refuted};
use crate::time_stamp::{Fault, Roots, Stamp};
use jiff::Timestamp;
use wizefs_api::error::Result;
use wizefs_api::{self as api, Confirmation, WitnessKind};
use wizefs_ledger::proof::TimeLine;
use wizefs_ledger::{Checkpoint, Hash, Policy, ProofFile, StateProof, TokenProof};

/// Whom the user trusts.
pub struct Trusted {
    /// The keys of logs. They come from their owners, and so do the cosigners in it.
    pub policy: Policy,
    /// The cosigners whose keys the user has given separately.
    pub witnesses: Policy,
    pub roots: Roots,
}

impl Trusted {
    pub fn new(policy: Policy) -> Trusted {
        Trusted { policy, witnesses: Policy::default(), roots: Roots::built_in() }
    }
}

/// The part of a proof whose entry witnesses can confirm: the transaction, or the coinbase after a state.
pub fn dated_part(proof: &str) -> Option<ProofFile> {
    match proof {
        _ if TokenProof::is_one(proof) => Some(TokenProof::parse(proof).ok()?.coinbase),
        _ if StateProof::is_one(proof) => Some(StateProof::parse(proof).ok()?.coinbase),
        _ => ProofFile::parse(proof).ok(),
    }
}

/// What the witnesses in a proof say, oldest first. They confirm nothing unless the rest of the proof is valid.
///
/// # Errors
/// [`wizefs_api::error::Kind::Damaged`] if one of their statements is wrong.
pub fn confirmations(proof: &str, trusted: &Trusted) -> Result<Vec<Confirmation>> {
    let Some(dated) = dated_part(proof) else { return Ok(Vec::new()) };
    let lines = TimeLine::all_in(&dated.checkpoint, dated.index).map_err(refuted)?;
    let judge = |line: &TimeLine| judge(&line.confirmed, &line.statement, trusted);
    let mut found = lines.iter().map(judge).collect::<Result<Vec<_>>>()?;
    found.sort_by(|one, other| one.time.cmp(&other.time));
    Ok(found)
}

/// The text of a statement that is a cosignature. Any other one is taken for a time stamp.
pub(crate) fn cosignature_in(statement: &[u8]) -> Option<&str> {
    str::from_utf8(statement).ok().filter(|text| text.starts_with('\u{2014}'))
}

/// What one statement says about a log.
pub fn judge(confirmed: &Checkpoint, statement: &[u8], trusted: &Trusted) -> Result<Confirmation> {
    match cosignature_in(statement) {
        Some(line) => cosigned(confirmed, line, trusted),
        None => stamped(confirmed.text().as_bytes(), statement, &trusted.roots),
    }
}

/// What a time stamp says about a text.
pub fn stamped(text: &[u8], reply: &[u8], roots: &Roots) -> Result<Confirmation> {
    let wrong = |(Fault::Wrong(why) | Fault::Unchecked(why))| damaged(format!("a time stamp in the proof {why}"));
    let stamp = Stamp::parse(reply).map_err(wrong)?;
    let by = stamp.authority().unwrap_or_else(|| "an authority without a name".into());
    match stamp.check(text, roots) {
        Ok(root) => {
            let fingerprint = (!root.is_built_in).then(|| fingerprint::of_hash(&Hash::of(&[&root.der])));
            Ok(Confirmation { fingerprint, ..confirmation(stamp.time(), by, None) })
        }
        Err(Fault::Unchecked(why)) => Ok(confirmation(stamp.time(), by, Some(format!("its time stamp {why}")))),
        Err(fault) => Err(wrong(fault)),
    }
}

fn cosigned(confirmed: &Checkpoint, line: &str, trusted: &Trusted) -> Result<Confirmation> {
    let wrong = |_| damaged("a cosignature in the proof is wrong".into());
    let separate = trusted.witnesses.cosignature(confirmed, line).map_err(wrong)?;
    let of_owner = trusted.policy.cosignature(confirmed, line).map_err(wrong)?;
    let from_owner = of_owner.is_trusted && !separate.is_trusted;
    let cosignature = if from_owner { of_owner } else { separate };

    let problem = match () {
        () if !cosignature.is_trusted => Some("the policy does not name this witness"),
        () if cosignature.is_of_own_node => Some("it is one of the owner's own machines"),
        () if cosignature.time == 0 => Some("it names no time"),
        () => None,
    };
    let time = i64::try_from(cosignature.time).ok().and_then(|time| Timestamp::from_second(time).ok());
    let said = confirmation(time.unwrap_or(Timestamp::MAX), cosignature.name, problem.map(str::to_owned));
    let fingerprint = cosignature.key_hash.as_ref().map(fingerprint::of_hash);
    Ok(Confirmation { kind: WitnessKind::Cosigner, key: Some(cosignature.key), fingerprint, from_owner, ..said })
}

fn confirmation(time: Timestamp, by: String, problem: Option<String>) -> Confirmation {
    Confirmation {
        time: api::time(time.as_second() * 1_000_000),
        by,
        kind: WitnessKind::Authority,
        key: None,
        fingerprint: None,
        from_owner: false,
        trusted: problem.is_none(),
        problem,
    }
}
