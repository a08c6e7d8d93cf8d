//! Prints what witnesses and voters say about the time of a proof.

use crate::terminal::Terminal;
use jiff::{SignedDuration, Timestamp};
use wizefs_api::error::Result;
use wizefs_api::quantity::count;
use wizefs_api::{AnchorVerdict, CertifiedBlock, Confirmation, Verified, WitnessKind};

const FROM_OWNER: &str = "Its key came with the owner's key, so the owner may have made it: get it from the cosigner, and give it with --witnesses";
const DAY_SECONDS: i64 = 86_400;
/// A voter refuses a block whose time is further than this from its clock.
const VOTER_TOLERANCE: SignedDuration = SignedDuration::from_secs(30);

/// Whether a trusted witness or the voters say that the entry existed at the time `before`.
pub(super) fn is_before(before: Timestamp, confirmed: Option<Timestamp>, block: Option<&CertifiedBlock>) -> bool {
    let voted = block.and_then(|block| block.time.parse::<Timestamp>().ok()?.checked_add(VOTER_TOLERANCE).ok());
    confirmed.into_iter().chain(voted).any(|time| time <= before)
}

/// The earlier one of the blocks that voters have signed: in the chain of a proof, and in its main chain.
pub(super) fn first_block<'v>(
    own: Option<&'v CertifiedBlock>,
    anchor: Option<&'v AnchorVerdict>,
) -> Option<&'v CertifiedBlock> {
    own.into_iter().chain(anchor.and_then(|anchor| anchor.certified.as_ref())).min_by_key(|block| &block.time)
}

/// A block and its signers, as a part of a sentence.
pub(super) fn signed(CertifiedBlock { block, time, percent, .. }: &CertifiedBlock) -> String {
    format!("block {block} of {time}, signed by {percent} % of the stake")
}

/// Print on which keys the times of voters and main chains rest.
pub(super) fn show_chains(
    out: &Terminal,
    block: Option<&CertifiedBlock>,
    anchor: Option<&AnchorVerdict>,
) -> Result<()> {
    let of_block = block.map(|block| ("that block", &block.fingerprint));
    for (what, fingerprint) in of_block.into_iter().chain(anchor.map(|anchor| ("that anchor", &anchor.fingerprint))) {
        out.line(&format!("! {what} rests on the key with the fingerprint {fingerprint}, which the owner could have made: compare it with another member"))?;
    }
    Ok(())
}

/// The earliest time that a trusted witness confirms.
pub(super) fn confirmed(dated: &Verified) -> Option<Timestamp> {
    dated.confirmed.as_ref().filter(|one| one.trusted)?.time.parse().ok()
}

pub(super) fn show(out: &Terminal, dated: &Verified) -> Result<()> {
    show_chains(out, dated.certified.as_ref(), dated.anchor.as_ref())?;
    let claim = if dated.compared == "absence" { "this was recorded" } else { "it existed" };
    for witness @ Confirmation { time, problem, .. } in &dated.witnesses {
        match problem {
            None => show_confirmed(out, claim, witness)?,
            Some(problem) => out.line(&format!(
                "! a witness is not checked, because {problem}. It calls itself {}, and says {time}",
                claimed_name(witness)
            ))?,
        }
    }

    let independent = dated.witnesses.iter().find(|one| one.trusted && !one.from_owner);
    let other = earliest(independent.and_then(|one| one.time.parse().ok()), dated.anchor.as_ref());
    // The time of a certified block is printed instead of the owner's.
    let own = dated.time.as_deref().filter(|_| dated.certified.is_none() || other.is_some());
    let own: Option<Timestamp> = own.and_then(|time| time.parse().ok());
    own.and_then(|own| doubt(own, other)).map_or(Ok(()), |doubt| out.line(&format!("! {doubt}")))
}

/// The earliest time from a clock other than the owner's.
fn earliest(confirmed: Option<Timestamp>, anchor: Option<&AnchorVerdict>) -> Option<Timestamp> {
    confirmed.into_iter().chain(anchor.and_then(|anchor| anchor.time.parse().ok())).min()
}

/// Print the time of a trusted witness, and on what that trust rests.
pub(super) fn show_confirmed(out: &Terminal, claim: &str, witness: &Confirmation) -> Result<()> {
    let said = format!("{claim} by {}, says {}", witness.time, identity(witness));
    if witness.from_owner {
        return out.line(&format!("! {said}. {FROM_OWNER}"));
    }
    out.line(&format!("{} {said}", out.mark(true)))
}

/// Who a trusted witness is. Anybody can choose the name of a key, or the names under a root of their own.
pub(super) fn identity(witness: &Confirmation) -> String {
    match (witness.kind, &witness.fingerprint) {
        (WitnessKind::Cosigner, Some(fingerprint)) => format!("the cosigner with the fingerprint {fingerprint}"),
        (WitnessKind::Authority, Some(fingerprint)) => {
            format!("{} (under the root that you gave, fingerprint {fingerprint})", claimed_name(witness))
        }
        (_, None) => claimed_name(witness),
    }
}

/// The name in a statement. It is cut, so that it cannot pass for a verdict of its own.
pub(super) fn claimed_name(witness: &Confirmation) -> String {
    witness.key.as_ref().unwrap_or(&witness.by).chars().take(100).collect()
}

/// What speaks against the time of the owner's clock.
fn doubt(own: Timestamp, confirmed: Option<Timestamp>) -> Option<String> {
    let Some(confirmed) = confirmed else { return Some("only the owner's clock says when".to_owned()) };
    let seconds = confirmed.as_second() - own.as_second();
    let days = seconds.unsigned_abs() / DAY_SECONDS.unsigned_abs();
    let span = if days < 730 { count(days, "day") } else { count(days * 4 / 1461, "year") };
    match seconds {
        _ if seconds > DAY_SECONDS => Some(format!("nobody confirms the {span} between")),
        _ if seconds < -DAY_SECONDS => Some("the owner's clock says a later time, so it was wrong".to_owned()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certified_block_counts_thirty_seconds_later() {
        let time = "2026-12-25T09:00:00Z".to_owned();
        let block = CertifiedBlock {
            block: 1,
            time,
            percent: 75,
            entry: wizefs_api::EntryPlace::In,
            fingerprint: String::new(),
        };
        let check =
            |before: &str, witness: &str| is_before(before.parse().unwrap(), witness.parse().ok(), Some(&block));
        assert!(check("2026-12-25T09:00:30Z", "") && !check("2026-12-25T09:00:29Z", ""));
        assert!(check("2026-12-25T09:00:30Z", "2027-01-01T00:00:00Z"));
        assert!(check("2026-01-01T00:00:00Z", "2025-01-01T00:00:00Z"));
    }

    #[test]
    fn more_than_a_day_between_the_two_times_is_named() {
        let check = |own: &str| doubt(own.parse().unwrap(), "2026-12-25T09:00:00Z".parse().ok());
        assert_eq!([check("2026-12-24T09:00:00Z"), check("2026-12-26T09:00:00Z")], [None, None]);
        assert_eq!(check("2026-12-24T08:59:59Z").unwrap(), "nobody confirms the 1 day between");
        assert_eq!(check("2017-06-23T03:58:11Z").unwrap(), "nobody confirms the 9 years between");
        assert!(check("2026-12-26T09:00:01Z").unwrap().contains("was wrong"));
    }
}
