//! The problems of the offsite stores.

use crate::backup::Backup;
use crate::{Offsite, check};
use std::time::Duration;
use wizefs_api::clock::{DAY, HOUR, MINUTE, age, timestamp};
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::name::{BucketName, pasted};
use wizefs_api::problem::{Action, Code, Problem};
use wizefs_api::quantity::{count, short, size};
use wizefs_api::{ErrorBody, OffsiteStatus, OffsiteStore, Status, is_about};
use wizefs_datadir::root::trial::NOTICE;
use wizefs_storage::members::Presence;
use wizefs_storage::versions::shortfall::COPY_IS_BEHIND;
use wizefs_stores::recovery::Recovery;
use wizefs_stores::settings::{self, DEFAULT_AWAY};

const SYNC: Action = Action::BackUp;
/// The time in which a new disk should have got the versions of the others. That is two turns of each.
const CARRYING: Duration = DAY.saturating_mul(30);

/// A store with a name has had its leave already.
pub(super) fn failed(subject: &str, error: &Error) -> Problem {
    let patience = if error.kind == Kind::Unreachable && subject.is_empty() { DEFAULT_AWAY } else { Duration::ZERO };
    let message = format!("{}: {error}", format!("offsite {subject}").trim_end());
    Problem {
        patience,
        ..Problem::solved_by(SYNC, Code::BACKUP_FAILED, subject, message).advising(error.hint.as_deref())
    }
}

impl Offsite {
    /// `offsite remove` also removes the recovery file, and the index of the packs.
    fn lost_settings(&self) -> Option<Problem> {
        let recovery = Recovery::path(&self.root);
        let is_lost = self.orphan().is_some() || self.all().is_empty() && recovery.exists();
        let message = "the settings of the offsite store are gone, so nothing is backed up";
        let remedy = format!("wizefs offsite add ADDRESS --recovery {}", pasted(recovery.display().to_string()));
        is_lost.then(|| Problem::new(Code::BACKUP_FAILED, "", message, remedy).after(MINUTE))
    }

    /// Without the recovery file, no store can be restored. The remedy writes it again for one of them.
    fn unsaved_recovery(&self, stores: &[OffsiteStore]) -> Option<Problem> {
        let is_unsaved = settings::folder(&self.root).join(settings::UNSAVED_FILE).exists();
        let store = stores.first().filter(|_| is_unsaved)?;
        let message = "the recovery file of the backup was never saved, so nobody can restore from it";
        let remedy = format!("wizefs offsite add {} --as {} --recovery FILE", pasted(&store.store), store.name);
        let problem = Problem::new(Code::BACKUP_WITHOUT_RECOVERY, "", message, remedy).offering([Action::SaveRecovery]);
        // Whoever adds a backup needs a moment to save the file.
        Some(Problem { patience: 10 * MINUTE, ..problem })
    }

    /// Add the stores to a status, and return their problems.
    pub fn inspect(&self, status: &mut Status) -> Result<Vec<Problem>> {
        let mut found = Vec::from_iter(self.lost_settings());
        let mut all: Vec<OffsiteStatus> = Vec::new();
        let mut every = Duration::MAX;
        for backup in self.all() {
            let own = backup.named(backup.status())?;
            found.extend(backup.problems(&own)?);
            every = every.min(Duration::from_secs(backup.settings()?.every.into()));
            all.push(own);
        }
        if all.is_empty() {
            return Ok(found);
        }

        let best = status.offsite.insert(self.most_current(all));
        let behind = |message: &str, remedy: &str| Problem::new(Code::BACKUP_BEHIND, "", message, remedy);
        if best.trial {
            let remedy = "stop its node and remove its folder when the rehearsal is over";
            return Ok(vec![behind(NOTICE, remedy)]);
        }
        found.extend(self.unsaved_recovery(&best.stores));
        if best.problem.is_some() {
            return Ok(found);
        }

        let unfinished =
            best.stores.iter().find(|store| store.block.is_none() && store.connected && store.problem.is_none());
        if best.lag >= (HOUR + every).as_secs() {
            let hours = count(best.lag / HOUR.as_secs(), "hour");
            let is_any_there = best.stores.iter().any(|store| store.connected);
            let message = format!("changes have waited {hours} for the offsite store");
            found.push(match self.chain.stalled_since_us() {
                Some(_) => {
                    behind(&message, "let this machine reach the others, because only final changes are backed up")
                }
                None if is_any_there => Problem::solved_by(SYNC, Code::BACKUP_BEHIND, "", message),
                None => behind(&message, &format!("connect a store, and run: {SYNC}")).offering([SYNC]),
            });
        } else if !best.sending {
            found.push(behind("no node runs, so changes are not sent to the offsite store", "wizefs node"));
        } else if unfinished.is_some() {
            let message = "the first upload to the offsite store is not finished";
            found.push(Problem::solved_by(SYNC, Code::BACKUP_BEHIND, "", message));
        }
        Ok(found)
    }
}

impl Backup<'_> {
    /// What messages call it.
    pub(super) fn title(&self) -> String {
        format!("the offsite store {}", self.subject()).trim_end().to_owned()
    }

    fn problems(&self, status: &OffsiteStatus) -> Result<Vec<Problem>> {
        let (subject, title, health) = (self.subject(), self.title(), self.health()?);
        let mut found =
            Vec::from_iter(status.problem.clone().map(|error| failed(&subject, &ErrorBody { error }.into())));

        // What a disk in a drawer has lacked is sent when it is back.
        if !status.lacks.is_empty() && !self.is_away() {
            let message = format!("{title} lacks {}", listed(&status.lacks));
            let problem =
                Problem::new(Code::BACKUP_INCOMPLETE, &subject, message, format!("remove the cause, and run: {SYNC}"))
                    .offering([SYNC]);
            let is_copying = status.lacks.iter().all(|line| line.ends_with(COPY_IS_BEHIND));
            let presence = self.presence_of_homes(&status.lacks)?;
            found.push(if is_copying { presence.excuse(problem.after(10 * MINUTE)) } else { problem });
        }

        let elsewhere: u64 = status.stores.iter().map(|store| store.elsewhere).sum();
        if elsewhere > 0 {
            let message = format!("{title} lacks {} of versions that another store has", size(elsewhere));
            let remedy =
                "connect both at once, or free some space on this machine, which carries them from one to the other";
            found.push(
                Problem::new(Code::BACKUP_INCOMPLETE, format!("{subject}/versions"), message, remedy).after(CARRYING),
            );
        }

        let tested_us = health.tested_us.unwrap_or(health.since_us);
        if age(self.offsite.runner.now_us(), tested_us) > check::INTERVAL + 3 * DAY + self.leave().unwrap_or_default() {
            let message = format!("{title} has passed no check since {}", timestamp(tested_us));
            found.push(Problem::solved_by(
                Action::CheckBackup { read: false },
                Code::BACKUP_UNCHECKED,
                &subject,
                message,
            ));
        }

        if let Some(error) = health.undeleted.or(health.unswept) {
            let message = format!("{title} keeps objects that should be deleted: {}", error.message);
            found
                .push(Problem::solved_by(SYNC, Code::BACKUP_LOCKED, &subject, message).advising(error.hint.as_deref()));
        }
        found.extend(self.notice()?);
        Ok(found)
    }

    /// Whether all that a store lacks must come from machines that may be away.
    fn presence_of_homes(&self, lacks: &[String]) -> Result<Presence> {
        for bucket in self.offsite.ledger.buckets()? {
            let name = BucketName::new(bucket.record.name.as_str())?;
            let is_lacked = lacks.iter().any(|line| is_about(line, &name));
            if is_lacked && self.offsite.holders.presence_of_home(&bucket) == Presence::AlwaysOn {
                return Ok(Presence::AlwaysOn);
            }
        }
        Ok(Presence::Roaming)
    }

    /// Announce the erasures that the store has missed.
    fn notice(&self) -> Result<Option<Problem>> {
        let announced = self.remote().leaving()?;
        let Some(until_us) = announced.iter().map(|(_, leaving)| leaving.until_us).min() else { return Ok(None) };
        let mut names: Vec<String> = Vec::new();
        for (id, _) in &announced {
            let Some(name) = self.offsite.bucket_name(id)? else { continue };
            let bucket = self.offsite.ledger.bucket(id)?;
            // Another bucket may have the name of a deleted one.
            let is_deleted = bucket.is_some_and(|bucket| bucket.record.closed);
            names.push(if is_deleted {
                format!("{} (the deleted {name})", short(&id.to_string()))
            } else {
                name.to_string()
            });
        }

        let bytes = size(announced.iter().map(|(_, leaving)| leaving.bytes).sum());
        let message = format!(
            "{bytes} of {} were erased while {} was away. It still has them, and deletes them from {} on",
            listed(&names),
            self.title(),
            timestamp(until_us)
        );
        let step = self.step_before_erasure()?.map(|step| format!(" --step {step}")).unwrap_or_default();
        let remedy = format!(
            "to delete them now: wizefs offsite prune. If nobody has ordered that, keep them with wizefs bucket hold BUCKET REASON, \
            and get them back with wizefs --root NEW-DIR offsite rescue FILE --from {}{step}",
            pasted(self.settings()?.store)
        );
        Ok(Some(Problem::new(Code::BACKUP_ERASING, self.subject(), message, remedy)))
    }
}
