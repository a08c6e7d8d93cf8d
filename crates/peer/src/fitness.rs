//! What the greetings of a node show about its program, its ledger and its clock.

use serde::{Deserialize, Serialize};
use std::time::Duration;
use wizefs_ledger::{Ledger, Space};

/// Voters refuse a block whose time differs from their clock by more than this.
const MAX_SKEW: Duration = Duration::from_secs(30);

/// Why a node cannot write. It sends no text, because the machines may not trust one another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Impairment {
    LedgerDamaged,
    DiskFull,
    DiskFailing,
    /// Any other cause, also one that only a later version knows.
    #[serde(other)]
    Unknown,
}

impl Impairment {
    pub(super) fn of(ledger: &Ledger, has_trouble: bool) -> Option<Impairment> {
        if ledger.poisoned().is_some() {
            Some(Impairment::LedgerDamaged)
        } else if ledger.space() != Space::Ample {
            Some(Impairment::DiskFull)
        } else if ledger.failing().is_some() {
            Some(Impairment::DiskFailing)
        } else {
            has_trouble.then_some(Impairment::Unknown)
        }
    }
}

#[derive(Debug, Clone, Copy, Default)]
pub struct Fitness {
    pub(super) impairment: Option<Impairment>,
    /// Its clock differs from the one here by at least this much.
    pub(super) skew: Duration,
    /// It has another block at some height. Two machines with one key have then sealed apart.
    pub has_other_history: bool,
    /// Its last greeting was refused, because its program is older than 0.3.0.
    pub is_too_old: bool,
}

impl Fitness {
    pub fn is_only_skewed(self) -> bool {
        self.impairment.is_none() && !self.has_other_history && self.skew > MAX_SKEW
    }

    pub fn describe(self, name: &str) -> Option<String> {
        Some(match self.impairment {
            _ if self.is_too_old => crate::unsupported(name),
            _ if self.has_other_history => format!("{name} has another history than this machine"),
            Some(Impairment::LedgerDamaged) => format!("the ledger of {name} is damaged"),
            Some(Impairment::DiskFull) => format!("the disk of {name} is full"),
            Some(Impairment::DiskFailing) => format!("the disk of {name} fails"),
            Some(Impairment::Unknown) => format!("{name} cannot write"),
            None if self.is_only_skewed() => {
                format!("the clocks of {name} and this machine differ by more than {} seconds", MAX_SKEW.as_secs())
            }
            None => return None,
        })
    }
}
