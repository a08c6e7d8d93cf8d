//! The time by which the waits of the store end. It follows the system clock, but a jump of that counts only when it has lasted.

use borsh::{BorshDeserialize, BorshSerialize};
use std::time::Duration;
use wizefs_api::clock::{DAY, HOUR, age};

/// A smaller change of the clock is no jump.
const JUMP: Duration = Duration::from_secs(2 * DAY.as_secs());
/// A machine may have been off for this long.
const LONGEST_PAUSE: Duration = Duration::from_secs(2 * 365 * DAY.as_secs());

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) struct TrustedClock {
    /// The last reading, to an hour. It is 0 before the first one.
    seen_us: u64,
    jump: Option<Jump>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
struct Jump {
    from_us: u64,
    to_us: u64,
}

impl TrustedClock {
    /// The state after a reading. A jump that may be a pause has lasted after a day, and any other one when the waits before it have had their `days`.
    pub(super) fn after(self, now_us: u64, days: u32) -> TrustedClock {
        let mut trusted_us = self.seen_us;

        if let Some(mut jump) = self.jump {
            let is_forward = jump.to_us > jump.from_us;
            let is_back_in_time = now_us < jump.from_us && age(now_us, jump.from_us) >= JUMP;
            let has_gone_back = now_us < jump.to_us && age(now_us, jump.to_us) >= JUMP;
            let may_be_pause = is_forward && age(jump.to_us, jump.from_us) <= LONGEST_PAUSE;
            let patience = if may_be_pause { DAY } else { DAY * days.saturating_add(1) };

            if !is_back_in_time && (has_gone_back || !is_forward) {
                // It was corrected.
                trusted_us = jump.from_us;
            } else if has_gone_back || !is_forward && age(now_us, self.seen_us) > LONGEST_PAUSE {
                jump.to_us = now_us;
                return TrustedClock { seen_us: now_us, jump: Some(jump) };
            } else if age(now_us, jump.to_us) < patience {
                return self.seen_at(now_us);
            }
        }

        let has_jumped = trusted_us > 0 && age(now_us, trusted_us) >= JUMP;
        let jump = has_jumped.then_some(Jump { from_us: trusted_us, to_us: now_us });
        TrustedClock { jump, ..self.seen_at(now_us) }
    }

    fn seen_at(self, now_us: u64) -> TrustedClock {
        let seen_us = if age(now_us, self.seen_us) >= HOUR { now_us } else { self.seen_us };
        TrustedClock { seen_us, ..self }
    }

    /// The time before a jump that has not lasted yet.
    pub(super) fn before_jump_us(self) -> Option<u64> {
        self.jump.map(|jump| jump.from_us)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY_US: u64 = 86_400_000_000;

    /// After readings on these days: the day before the jump that is still in doubt.
    fn doubt(days: &[u64]) -> Option<u64> {
        let clock = days.iter().fold(TrustedClock::default(), |clock, day| clock.after(day * DAY_US, 30));
        clock.before_jump_us().map(|time_us| time_us / DAY_US)
    }

    #[test]
    fn a_jump_forward_counts_after_a_day_unless_it_is_corrected() {
        assert_eq!([doubt(&[100, 101]), doubt(&[100, 160, 160]), doubt(&[100, 160, 161])], [None, Some(100), None]);
        assert_eq!(
            [doubt(&[100, 160, 100]), doubt(&[100, 160, 130]), doubt(&[100, 160, 190])],
            [None, Some(100), Some(160)]
        );
    }

    #[test]
    fn a_jump_of_many_years_counts_only_when_the_days_have_passed() {
        assert_eq!(doubt(&[100, 9000, 9001, 9002, 9003]), Some(100));
        assert_eq!(doubt(&Vec::from_iter([100].into_iter().chain(9000..9032))), None);
    }

    #[test]
    fn a_clock_that_is_behind_counts_only_when_the_days_have_passed() {
        assert_eq!(
            [doubt(&[9000, 10, 11]), doubt(&[9000, 10, 7000]), doubt(&[9000, 10, 9001])],
            [Some(9000), Some(9000), None]
        );
        assert_eq!(doubt(&[9000, 10, 40, 41]), None);
    }
}
