//! Prints what witnesses say about the time of a proof.

use crate::api::{Confirmation, DatedVerdict};
use crate::error::Result;
use crate::terminal::{Terminal, count};
use jiff::Timestamp;

const DAY_SECONDS: i64 = 86_400;

/// The earliest time that a trusted witness confirms.
pub(super) fn confirmed(dated: &DatedVerdict) -> Option<Timestamp> {
    dated.confirmed.as_ref().filter(|one| one.trusted)?.time.parse().ok()
}

pub(super) fn show(out: &Terminal, dated: &DatedVerdict) -> Result<()> {
    let claim = if dated.verdict.compared == "absence" { "this was recorded" } else { "it existed" };
    for witness @ Confirmation { time, problem, .. } in &dated.witnesses {
        let by = name_of(witness);
        out.line(&match problem {
            None => format!("{} {claim} by {time}, says {by}", out.mark(true)),
            Some(problem) => {
                format!("! a witness is not checked, because {problem}. It calls itself {by}, and says {time}")
            }
        })?;
    }
    let own = dated.verdict.verified.time.as_deref().and_then(|time| time.parse().ok());
    own.and_then(|own| doubt(own, confirmed(dated))).map_or(Ok(()), |doubt| out.line(&format!("! {doubt}")))
}

/// Whoever wrote the policy has chosen the name of a cosigner, so its key is added.
pub(super) fn name_of(Confirmation { by, key, .. }: &Confirmation) -> String {
    key.as_ref().map_or_else(|| by.clone(), |key| format!("{by} (the cosigner {key})"))
}

/// What speaks against the time of the owner's clock.
pub(super) fn doubt(own: Timestamp, confirmed: Option<Timestamp>) -> Option<String> {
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
    fn more_than_a_day_between_the_two_times_is_named() {
        let check = |own: &str| doubt(own.parse().unwrap(), "2026-12-25T09:00:00Z".parse().ok());
        assert_eq!([check("2026-12-24T09:00:00Z"), check("2026-12-26T09:00:00Z")], [None, None]);
        assert_eq!(check("2026-12-24T08:59:59Z").unwrap(), "nobody confirms the 1 day between");
        assert_eq!(check("2017-06-23T03:58:11Z").unwrap(), "nobody confirms the 9 years between");
        assert!(check("2026-12-26T09:00:01Z").unwrap().contains("was wrong"));
    }
}
