//! The position that a time means, also after a clock was wrong.

use super::documents::{HOUR, START, change_at};
use super::*;

const YEAR: u64 = 365 * 24;

/// Changes at these hours after the start. Returns for each asked hour the last change until then, and whether a jump is reported.
fn answers<const N: usize>(hours: &[u64], asked: [u64; N]) -> [(Option<usize>, bool); N] {
    let mut fixture = Fixture::new();
    let mut ends = Vec::new();
    for hour in hours {
        ends.push(change_at(&mut fixture, START + hour * HOUR, vec![put("f", 1)], true)[0] + 1);
    }

    let (ledger, past) = (&fixture.ledger, past_of(&fixture.ledger, &fixture.bucket));
    asked.map(|hour| {
        let end = past.end_at_time(ledger, START + hour * HOUR).unwrap();
        let jump = past.clock_jump_near(ledger, START + hour * HOUR).unwrap();
        (ends.iter().position(|known| Some(*known) == end), jump.is_some())
    })
}

#[test]
fn with_a_right_clock_a_time_means_the_last_change_until_then() {
    let expected = [(None, false), (Some(0), false), (Some(0), false), (Some(2), false)];
    assert_eq!(answers(&[10, 20, 30], [9, 10, 19, 99]), expected);
}

#[test]
fn a_date_in_the_future_hides_no_later_change() {
    let expected = [(Some(0), true), (Some(2), false), (Some(3), false)];
    assert_eq!(answers(&[10, 200 * YEAR, 30, 40], [15, 35, 45]), expected);
}

#[test]
fn a_clock_that_was_set_back_does_not_mix_up_the_past_and_is_reported() {
    let hours = [100, 200, 300, 150, 160, 400];
    let expected = [(Some(0), false), (Some(0), true), (Some(1), false), (Some(2), true), (Some(5), false)];
    assert_eq!(answers(&hours, [120, 155, 250, 350, 450]), expected);
}

#[test]
fn a_wrong_date_that_has_passed_since_loses_against_a_long_history() {
    let hours = [10, 1000, 20, 500, 900, 1500];
    assert_eq!(answers(&hours, [25, 600, 1200]).map(|(last, _)| last), [Some(2), Some(3), Some(4)]);
}

#[test]
fn one_wrong_date_counts_as_one_day_however_far_off_it_is() {
    let in_the_past = [YEAR + 100, YEAR + 200, YEAR + 300, 0, YEAR + 299];
    assert_eq!(answers(&in_the_past, [YEAR + 250])[0].0, Some(1));

    let ahead = [10, 11, YEAR, 10, 100, 200, 300, YEAR + 100];
    assert_eq!(answers(&ahead, [250])[0].0, Some(5));
}
