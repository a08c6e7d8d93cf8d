//! Answers "are my files safe?" from the status and its problems.

use jiff::Timestamp;
use wizefs_api::problem::{Action, Code, Problem, Severity};
use wizefs_api::{
    BucketStatus, Buckets, MountState, NotRecording, NotRecordingReason, OffsiteStatus, Safety, SafetyAnswer,
    SafetyState, Status, V, Witness,
};

pub(super) fn judge(status: &Status, buckets: &Buckets, problems: &[Problem]) -> Safety {
    Safety {
        v: V,
        recording: recording(buckets, problems),
        check: last_check(&buckets.buckets, problems),
        backup: backup(status.offsite.as_ref(), &status.not_recording, problems),
        time: trusted_time(&status.witnesses, problems),
    }
}

fn is_any(problem: &Problem, codes: &[Code]) -> bool {
    codes.iter().any(|code| problem.is(*code))
}

fn recording(reply: &Buckets, problems: &[Problem]) -> SafetyAnswer {
    const ABOUT_RECORDING: [Code; 5] =
        [Code::NOT_RECORDING, Code::STRAY_FILES, Code::MOUNT_DIFFERS, Code::MASS_CHANGE, Code::FILES_EXCLUDED];

    // Errors come first.
    let problem = problems.iter().find(|it| it.severity == Severity::Error || is_any(it, &ABOUT_RECORDING));
    let stopped = Vec::from_iter(reply.not_recording.iter().filter(|it| it.reason != NotRecordingReason::Elsewhere));
    if !stopped.is_empty() && problem.is_none_or(|problem| problem.severity != Severity::Error) {
        let unlocked = stopped.iter().filter(|it| it.reason != NotRecordingReason::Passphrase);
        return SafetyAnswer::about(stopped.len(), SafetyState::Warn, "off", |buckets| format!("off for {buckets}"))
            .offering(unlocked.map(|it| Action::Mount { bucket: it.bucket.clone() }));
    }
    if let Some(problem) = problem {
        return SafetyAnswer::of_problem(problem);
    }

    let buckets = &reply.buckets;
    let is_importing = buckets.iter().any(|bucket| bucket.importing.is_some());
    if is_importing || !reply.mounted_elsewhere.is_empty() || !reply.not_imported.is_empty() {
        return SafetyAnswer::new(SafetyState::Warn, "partial", "not all files are covered");
    }
    match buckets.iter().filter(|bucket| bucket.state == MountState::Mounted && bucket.home.is_none()).count() {
        0 => SafetyAnswer::new(SafetyState::None, "none-mounted", "no bucket is mounted"),
        mounted => SafetyAnswer::about(mounted, SafetyState::Ok, "on", |buckets| format!("on for {buckets}")),
    }
}

fn last_check(buckets: &[BucketStatus], problems: &[Problem]) -> SafetyAnswer {
    let next_step = |status: &BucketStatus| {
        let (checked, bucket) = (status.checked.as_ref()?, status.origin.clone());
        if checked.damaged + checked.missing > 0 {
            return Some(Action::Repair { bucket });
        }
        // A repair leaves those of them that are new, and `verify` advises on each.
        (checked.foreign > 0).then_some(Action::Verify { bucket })
    };
    if let Some(action) = buckets.iter().find_map(next_step) {
        return SafetyAnswer::new(SafetyState::Warn, "differences", "differences found").offering([action]);
    }
    let about_checks = [Code::FILES_DIFFER, Code::VERSIONS_DAMAGED, Code::VERSIONS_MISSING];
    if let Some(problem) = problems.iter().find(|it| it.area == "checks" || is_any(it, &about_checks)) {
        return SafetyAnswer::of_problem(problem);
    }

    let locked = buckets.iter().filter(|bucket| bucket.locked == Some(true)).count();
    let times: Vec<Timestamp> = buckets.iter().filter_map(|it| it.checked.as_ref()?.time.parse().ok()).collect();
    let unchecked = buckets.len() - times.len();
    if locked > 0 {
        return SafetyAnswer::about(locked, SafetyState::None, "locked", |buckets| {
            format!("unlock {buckets} for the check")
        });
    }
    let answer = if unchecked > 0 || buckets.is_empty() {
        SafetyAnswer::about(unchecked, SafetyState::None, "unchecked", |buckets| format!("none yet for {buckets}"))
    } else {
        SafetyAnswer::new(SafetyState::Ok, "passed", "passed").at(times.into_iter().min())
    };

    // The command line names the first one.
    let mut by_need = Vec::from_iter(buckets);
    by_need.sort_by_key(|bucket| bucket.checked.is_some());
    answer.offering(by_need.iter().map(|bucket| Action::Verify { bucket: bucket.origin.clone() }))
}

fn backup(store: Option<&OffsiteStatus>, stopped: &[NotRecording], problems: &[Problem]) -> SafetyAnswer {
    let warn = |code: &str, message: &str| SafetyAnswer::new(SafetyState::Warn, code, message);
    let is_of_backup = |it: &&Problem| {
        it.area == "offsite" || (it.is(Code::REPLICA_DAMAGED) && matches!(it.subject.as_str(), "" | "offsite"))
    };
    // Nobody can change the files of a locked bucket.
    let misses_changes = stopped.iter().any(|it| it.reason != NotRecordingReason::Passphrase);

    match (store, problems.iter().find(is_of_backup)) {
        (Some(store), _) if store.problem.is_some() => {
            SafetyAnswer::new(SafetyState::Bad, Code::BACKUP_FAILED.name, "the backup has failed")
        }
        (_, Some(problem)) => SafetyAnswer::of_problem(problem),
        (None, _) => warn("no-backup", "no backup yet").offering([Action::AddBackup]),
        (Some(store), _) if !store.lacks.is_empty() => warn(Code::BACKUP_INCOMPLETE.name, "the backup is incomplete"),
        _ if misses_changes => warn("unrecorded", "changes in unmounted folders are not backed up"),
        (Some(store), _) if store.same_disk => warn("same-disk", "on the same disk"),
        (Some(store), _) => match store.tested.as_ref().and_then(|time| time.parse().ok()) {
            None => warn("untested", "not tested yet").offering([Action::CheckBackup { read: false }]),
            tested => SafetyAnswer::new(SafetyState::Ok, "tested", "tested").at(tested),
        },
    }
}

fn trusted_time(witnesses: &[Witness], problems: &[Problem]) -> SafetyAnswer {
    if let Some(problem) = problems.iter().find(|problem| problem.is(Code::WITNESS_FAILED)) {
        return SafetyAnswer::of_problem(problem);
    }
    let newest: Option<Timestamp> = witnesses.iter().filter_map(|it| it.confirmed_time.as_ref()?.parse().ok()).max();
    match newest {
        None => SafetyAnswer::new(SafetyState::Warn, "unconfirmed", "not confirmed yet")
            .offering([if witnesses.is_empty() { Action::AddWitness } else { Action::AskWitnesses }]),
        _ if witnesses.iter().any(|witness| witness.unconfirmed == 0) => {
            SafetyAnswer::new(SafetyState::Ok, "confirmed", "confirmed").at(newest)
        }
        _ => SafetyAnswer::new(SafetyState::Busy, "waiting", "new changes wait; last confirmed").at(newest),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_confirmed_only_if_a_witness_has_seen_everything() {
        let witness = |unconfirmed| Witness {
            unconfirmed,
            confirmed_time: Some("2026-12-25T09:00:00Z".to_owned()),
            ..Witness::default()
        };
        let failed = Problem::new(Code::WITNESS_FAILED, "office", "no answer", "");

        assert_eq!(trusted_time(&[], &[]).actions, [Action::AddWitness]);
        assert_eq!(trusted_time(&[witness(3)], &[]).state, SafetyState::Busy);
        assert_eq!(trusted_time(&[witness(3), witness(0)], &[]).state, SafetyState::Ok);
        assert_eq!(trusted_time(&[witness(0)], &[failed]).code, "witness-failed");
    }

    #[test]
    fn nothing_is_safe_because_there_is_nothing() {
        assert_eq!(backup(None, &[], &[]).state, SafetyState::Warn);
        assert_eq!(last_check(&[], &[]).state, SafetyState::None);
    }
}
