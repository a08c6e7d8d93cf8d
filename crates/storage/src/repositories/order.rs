//! The order in which versions are dropped. This is a pure function of their sizes and times.

use std::time::Duration;
use wizefs_api::clock::{DAY, HOUR};

/// A content that has stayed unchanged for this long is established.
const SETTLED: Duration = DAY.saturating_mul(30);
/// A shorter lifetime counts as this one. Otherwise a quick second save would make a letter worth less than a disk image.
const SHORTEST_LIFE: Duration = HOUR;

/// How a content has lived, from its first put until it was replaced, or until now.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Life {
    pub(super) length: Duration,
    pub(super) is_adopted: bool,
    pub(super) saw_first_midnight: bool,
    pub(super) saw_midnight: bool,
}

impl Life {
    /// Such contents are bounded by what the bucket had at its beginning or a month ago, so no program can fill a disk with them.
    pub(crate) fn is_established(self) -> bool {
        self.has_lasted(SETTLED) || self.saw_first_midnight
    }

    /// An adopted content may have any age.
    pub(crate) fn has_lasted(self, time: Duration) -> bool {
        self.is_adopted || self.length >= time
    }
}

/// A content that the bucket does not have any more.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Version {
    pub(crate) size: u64,
    pub(crate) life: Life,
    /// The time since it was replaced.
    pub(crate) age: Duration,
    /// Whether its file was removed, and not overwritten.
    pub(crate) is_deleted: bool,
    pub(crate) backup: Backup,
}

/// Whether an offsite store has a version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Backup {
    None,
    /// No store has had its chance yet.
    Awaited,
    Done,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Tier {
    Established,
    /// It was deleted within the last day.
    JustDeleted,
    /// Any other that is within its days.
    Recent,
    Expired,
}

/// The greatest goes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Rank {
    pub(crate) tier: Tier,
    pub(crate) is_backed_up: bool,
    /// Size × (1 + age ÷ lifetime), in millionths of a byte.
    pub(crate) burden: u128,
}

/// The rank of a version in a bucket that keeps them for these days.
pub(crate) fn rank(version: Version, days: u32) -> Rank {
    let Version { size, life, age, is_deleted, backup } = version;
    let tier = if days == 0 || age > DAY * days {
        if backup == Backup::Awaited { Tier::Recent } else { Tier::Expired }
    } else if life.is_established() {
        Tier::Established
    } else if is_deleted && age <= DAY {
        Tier::JustDeleted
    } else {
        Tier::Recent
    };

    // So one state of each day outlasts the others.
    let lifetime = life.length.max(if life.saw_midnight { DAY } else { SHORTEST_LIFE });
    let factor = (lifetime + age).as_micros() * 1_000_000 / lifetime.as_micros();
    Rank { tier, is_backed_up: backup == Backup::Done, burden: factor.saturating_mul(size.into()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wizefs_api::clock::MINUTE;
    use wizefs_api::clock::SECOND;

    fn version(size: u64, length: Duration, age: Duration) -> Version {
        Version { size, life: Life { length, ..Life::default() }, age, is_deleted: false, backup: Backup::None }
    }

    #[test]
    fn large_old_and_short_lived_versions_go_first() {
        let usual = version(1000, 2 * HOUR, DAY);
        for worse in [version(2000, 2 * HOUR, DAY), version(1000, 2 * HOUR, 2 * DAY), version(1000, HOUR, DAY)] {
            assert!(rank(worse, 30) > rank(usual, 30), "{worse:?}");
        }

        let overnight = Version { life: Life { length: MINUTE, saw_midnight: true, ..Life::default() }, ..usual };
        assert!(rank(overnight, 30) < rank(usual, 30));
        assert!(rank(version(100 << 10, SECOND, 10 * DAY), 30) < rank(version(20 << 20, DAY, 10 * DAY), 30));
    }

    #[test]
    fn a_version_that_no_store_has_goes_last() {
        let (large, small) = (version(1 << 30, HOUR, DAY), version(1, DAY, HOUR));
        assert!(rank(Version { backup: Backup::Done, ..small }, 30) > rank(large, 30));
        assert!(rank(small, 0) > rank(Version { backup: Backup::Awaited, ..large }, 0));
    }

    #[test]
    fn a_tier_follows_from_the_life_and_ends_with_the_days() {
        let tier =
            |life, age, is_deleted| rank(Version { size: 1, life, age, is_deleted, backup: Backup::None }, 30).tier;
        let new = Life { length: 29 * DAY, ..Life::default() };
        for life in [
            Life { is_adopted: true, ..new },
            Life { saw_first_midnight: true, ..new },
            Life { length: SETTLED, ..new },
        ] {
            assert_eq!(
                [tier(life, 30 * DAY, false), tier(life, 30 * DAY + SECOND, true)],
                [Tier::Established, Tier::Expired]
            );
        }
        assert_eq!(
            [tier(new, DAY, true), tier(new, DAY + SECOND, true), tier(new, HOUR, false)],
            [Tier::JustDeleted, Tier::Recent, Tier::Recent]
        );
        assert_eq!(rank(version(1, DAY, Duration::ZERO), 0).tier, Tier::Expired);
    }
}
