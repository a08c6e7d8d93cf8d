//! The problems of the offsite store.

use super::journal::Health;
use super::{Offsite, check};
use crate::api::{ErrorBody, StatusReply};
use crate::clock::{DAY, HOUR, MINUTE, age, timestamp};
use crate::error::{Error, Kind, Result, listed};
use crate::name::pasted;
use crate::node::versions::COPY_IS_BEHIND;
use crate::offsite::recovery::Recovery;
use crate::problem::{Code, Problem, retry};
use crate::terminal::count;
use std::time::Duration;

const SYNC: &str = "wizefs sync --offsite";
/// A disk may be late at a boot, and a line may be down for a moment.
const AWAY: Duration = Duration::from_secs(600);

pub(super) fn failed(error: &Error) -> Problem {
    let remedy = retry(error.hint.as_deref(), SYNC);
    let patience = if error.kind == Kind::Unreachable { AWAY } else { Duration::ZERO };
    Problem { patience, ..Problem::new(Code::BACKUP_FAILED, "", format!("offsite: {error}"), remedy) }
}

impl Offsite<'_> {
    /// `offsite remove` also removes the recovery file.
    fn lost_settings(&self) -> Vec<Problem> {
        let recovery = Recovery::path(self.node.root());
        if !recovery.exists() {
            return Vec::new();
        }

        let message = "the settings of the offsite store are gone, so nothing is backed up";
        let remedy = format!("wizefs offsite add ADDRESS --recovery {}", pasted(recovery.display().to_string()));
        vec![Problem::new(Code::BACKUP_FAILED, "", message, remedy).after(MINUTE)]
    }

    /// Add the store to a status, and return its problems.
    pub(in crate::features) fn inspect(&self, status: &mut StatusReply) -> Result<Vec<Problem>> {
        let store = self.status()?;
        let Some(settings) = super::Settings::load(self.node.root())? else { return Ok(self.lost_settings()) };
        let mut found = Vec::new();
        if store.trial {
            status.offsite = Some(store);
            let remedy = "stop its node and remove its folder when the rehearsal is over";
            return Ok(vec![Problem::new(Code::BACKUP_BEHIND, "", crate::root::trial::NOTICE, remedy)]);
        }

        let behind = |message: &str, remedy: &str| Problem::new(Code::BACKUP_BEHIND, "", message, remedy);
        if let Some(error) = store.problem.clone() {
            found.push(failed(&ErrorBody { error }.into()));
        } else if store.lag >= HOUR.as_secs() + u64::from(settings.every) {
            let hours = count(store.lag / HOUR.as_secs(), "hour");
            found.push(behind(&format!("changes have waited {hours} for the offsite store"), SYNC));
        } else if !store.sending {
            found.push(behind("no node runs, so changes are not sent to the offsite store", "wizefs node"));
        } else if store.block.is_none() {
            found.push(behind("the first upload to the offsite store is not finished", SYNC));
        }

        if !store.lacks.is_empty() {
            let message = format!("the offsite store lacks {}", listed(&store.lacks));
            let remedy = format!("remove the cause, and run: {SYNC}");
            let problem = Problem::new(Code::BACKUP_INCOMPLETE, "", message, remedy);

            let is_copying = store.lacks.iter().all(|line| line.ends_with(COPY_IS_BEHIND));
            found.push(if is_copying { problem.after(10 * MINUTE) } else { problem });
        }

        let health = Health::load(self.node.ledger())?;
        let tested_us = health.tested_us.unwrap_or(health.since_us);
        if age(self.node.runner().now_us(), tested_us) > check::INTERVAL + 3 * DAY {
            let message = format!("the offsite store has passed no check since {}", timestamp(tested_us));
            found.push(Problem::new(Code::BACKUP_UNCHECKED, "", message, "wizefs offsite check"));
        }

        if let Some(error) = health.undeleted {
            let message = format!("the offsite store keeps objects that should be deleted: {}", error.message);
            found.push(Problem::new(Code::BACKUP_LOCKED, "", message, retry(error.hint.as_deref(), SYNC)));
        }

        status.offsite = Some(store);
        Ok(found)
    }
}
