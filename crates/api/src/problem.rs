//! [`Problem`]: something that a person should know about a node. docs/MONITORING.md lists the codes.

mod action;

pub(crate) use action::Action;

use crate::error::Error;
use serde::{Deserialize, Serialize};
use std::fmt::Display;
use std::time::Duration;

/// An error prevents wizefs from working, and makes `doctor` fail. A warning needs attention, too.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Severity {
    Warning,
    Error,
}

impl Severity {
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Severity::Warning => "warning",
            Severity::Error => "error",
        }
    }
}

/// A kind of problem.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Code {
    /// Scripts and alert rules rely on it.
    pub(crate) name: &'static str,
    /// The check of `doctor` that shows it.
    pub(crate) area: &'static str,
    severity: Severity,
    /// Whether the owner may accept it instead of repairing it.
    can_acknowledge: bool,
}

const fn error(name: &'static str, area: &'static str) -> Code {
    Code { name, area, severity: Severity::Error, can_acknowledge: false }
}

const fn warning(name: &'static str, area: &'static str) -> Code {
    Code { severity: Severity::Warning, ..error(name, area) }
}

const fn acceptable(code: Code) -> Code {
    Code { can_acknowledge: true, ..code }
}

impl Code {
    pub(crate) const LEDGER_DAMAGED: Code = error("ledger-damaged", "ledger");
    pub(crate) const DISK_FAILING: Code = error("disk-failing", "ledger");
    pub(crate) const DISK_SPACE: Code = acceptable(warning("disk-space", "disk"));
    pub(crate) const CLOCK_WRONG: Code = acceptable(error("clock-wrong", "clock"));
    pub(crate) const TOKEN_CANNOT_WRITE: Code = acceptable(warning("token-cannot-write", "users"));
    pub(crate) const KEYS_EXPOSED: Code = error("keys-exposed", "keys");
    pub(crate) const KEYS_DAMAGED: Code = error("keys-damaged", "keys");

    pub(crate) const UNREADABLE: Code = error("unreadable", "node");
    pub(crate) const TASK_FAILED: Code = warning("task-failed", "node");
    pub(crate) const UNCLEAN_STOP: Code = acceptable(warning("unclean-stop", "node"));
    pub(crate) const RESTART_NEEDED: Code = acceptable(warning("restart-needed", "node"));
    pub(crate) const CERTIFICATE_EXPIRES: Code = warning("certificate-expires", "node");

    pub(crate) const BUCKET_BROKEN: Code = error("bucket-broken", "buckets");
    pub(crate) const BUCKET_MISSING: Code = acceptable(error("bucket-missing", "buckets"));
    pub(crate) const BUCKET_HANGS: Code = error("bucket-hangs", "buckets");
    pub(crate) const NOT_RECORDING: Code = acceptable(warning("not-recording", "buckets"));
    pub(crate) const MOUNT_DIFFERS: Code = acceptable(warning("mount-differs", "buckets"));
    pub(crate) const STRAY_FILES: Code = warning("stray-files", "buckets");
    pub(crate) const FILES_DIFFER: Code = warning("files-differ", "buckets");
    pub(crate) const FILES_EXCLUDED: Code = acceptable(warning("files-excluded", "buckets"));
    pub(crate) const MASS_CHANGE: Code = acceptable(warning("mass-change", "buckets"));
    pub(crate) const VERSIONS_MISSING: Code = acceptable(warning("versions-missing", "versions"));
    pub(crate) const VERSIONS_DROPPED: Code = acceptable(warning("versions-dropped", "versions"));
    pub(crate) const VERSIONS_DAMAGED: Code = acceptable(warning("versions-damaged", "versions"));

    pub(crate) const CHECKS_OFF: Code = acceptable(warning("checks-off", "checks"));
    pub(crate) const CHECK_OVERDUE: Code = acceptable(warning("check-overdue", "checks"));
    pub(crate) const CHECK_FAILED: Code = acceptable(warning("check-failed", "checks"));
    pub(crate) const REPLICA_DAMAGED: Code = acceptable(warning("replica-damaged", "checks"));

    pub(crate) const BACKUP_FAILED: Code = warning("backup-failed", "offsite");
    pub(crate) const BACKUP_BEHIND: Code = warning("backup-behind", "offsite");
    pub(crate) const BACKUP_INCOMPLETE: Code = acceptable(warning("backup-incomplete", "offsite"));
    pub(crate) const BACKUP_LOCKED: Code = acceptable(warning("backup-locked", "offsite"));
    pub(crate) const BACKUP_ERASING: Code = acceptable(warning("backup-erasing", "offsite"));
    pub(crate) const BACKUP_WITHOUT_RECOVERY: Code = warning("backup-without-recovery", "offsite");
    pub(crate) const BACKUP_UNCHECKED: Code = warning("backup-unchecked", "offsite");

    pub(crate) const WITNESS_FAILED: Code = warning("witness-failed", "witness");
    pub(crate) const WITNESS_CONFLICT: Code = acceptable(warning("witness-conflict", "witness"));
    pub(crate) const ANCHOR_FAILED: Code = warning("anchor-failed", "shard");
    pub(crate) const MAIL_FAILED: Code = acceptable(warning("mail-failed", "mail"));

    pub(crate) const CHAIN_STALLED: Code = error("chain-stalled", "ledger");
    pub(crate) const NODE_EXCLUDED: Code = error("node-excluded", "ledger");
    pub(crate) const MACHINE_DOWN: Code = acceptable(warning("machine-down", "cluster"));
    pub(crate) const SNAPSHOT_INCOMPLETE: Code = acceptable(warning("snapshot-incomplete", "versions"));
    pub(crate) const BYTES_LOST: Code = acceptable(warning("bytes-lost", "buckets"));
    pub(crate) const RECOVERY_DIFFERS: Code = acceptable(warning("recovery-differs", "buckets"));
    pub(crate) const FILES_SET_ASIDE: Code = acceptable(warning("files-set-aside", "cluster"));
    pub(crate) const COPY_INCOMPLETE: Code = acceptable(warning("copy-incomplete", "cluster"));

    pub(crate) const NOTIFY_FAILED: Code = warning("notify-failed", "alerts");
    pub(crate) const HEARTBEAT_FAILED: Code = warning("heartbeat-failed", "alerts");
}

/// The remedy for failed work: what its error advises, and the command that repeats it.
pub(crate) fn retry(hint: Option<&str>, command: &str) -> String {
    match hint {
        Some(hint) if hint.contains("; then retry: ") => hint.to_owned(),
        Some(hint) => format!("{hint}; then retry: {command}"),
        None => command.to_owned(),
    }
}

/// One entry of the list of problems. Its code and its subject identify it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = NodeProblem)]
pub(crate) struct Problem {
    /// The stable name of its kind.
    pub(crate) code: String,
    /// The bucket, machine, witness or task that it is about. Empty for the node itself.
    pub(crate) subject: String,
    pub(crate) severity: Severity,
    /// The check of `doctor` that shows it.
    pub(crate) area: String,
    /// When it was first seen.
    pub(crate) since: String,
    pub(crate) message: String,
    /// What to do, on the command line.
    pub(crate) remedy: String,
    /// The steps of the remedy that wizefs can carry out, the usual one first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) actions: Vec<Action>,
    /// Whether the owner may accept it instead of repairing it.
    pub(crate) can_acknowledge: bool,
    /// The state is normal until it has lasted this long.
    #[serde(skip)]
    pub(crate) tolerance: Duration,
    /// Whether the tolerance also ends it if it is listed already.
    #[serde(skip)]
    pub(crate) is_excused: bool,
    /// It is listed at once, but no alert hears of it until it has lasted this long.
    #[serde(skip)]
    pub(crate) patience: Duration,
    /// When this number rises, the problem has become worse, and is announced again.
    #[serde(skip)]
    pub(crate) level: u64,
}

impl Problem {
    pub(crate) fn new(
        code: Code,
        subject: impl Display,
        message: impl Into<String>,
        remedy: impl Into<String>,
    ) -> Problem {
        Problem {
            code: code.name.to_owned(),
            subject: subject.to_string(),
            severity: code.severity,
            area: code.area.to_owned(),
            since: String::new(),
            message: message.into(),
            remedy: remedy.into(),
            actions: Vec::new(),
            can_acknowledge: code.can_acknowledge,
            tolerance: Duration::ZERO,
            is_excused: false,
            patience: Duration::ZERO,
            level: 0,
        }
    }

    /// A problem whose whole remedy is one action.
    pub(crate) fn solved_by(action: Action, code: Code, subject: impl Display, message: impl Into<String>) -> Problem {
        Problem::new(code, subject, message, action.to_string()).offering([action])
    }

    /// The same for failed work, whose error may advise something before its action is repeated.
    pub(crate) fn advising(self, hint: Option<&str>) -> Problem {
        Problem { remedy: retry(hint, &self.remedy), ..self }
    }

    /// The same problem, with the actions that its remedy names.
    pub(crate) fn offering(self, actions: impl IntoIterator<Item = Action>) -> Problem {
        Problem { actions: Vec::from_iter(actions), ..self }
    }

    /// The state of a subject is unknown. `consequence` says what that means.
    pub(crate) fn unreadable(area: &str, subject: impl Display, consequence: &str, error: &Error) -> Problem {
        let remedy = error.hint.as_deref().unwrap_or("see node.log");
        let problem = Problem::new(Code::UNREADABLE, subject, format!("{consequence}: {error}"), remedy);
        Problem { area: area.to_owned(), ..problem }
    }

    /// The failure of background work without its own code. Such work is retried soon, so a short failure does not count.
    pub(crate) fn task_failed(task: &str, consequence: &str, error: &Error) -> Problem {
        let remedy = error.hint.as_deref().unwrap_or("see node.log; a running node retries by itself");
        Problem::new(Code::TASK_FAILED, task, format!("{consequence}: {error}"), remedy).after(crate::clock::MINUTE)
    }

    /// The same problem, which counts only when it has lasted this long.
    pub(crate) fn after(self, tolerance: Duration) -> Problem {
        Problem { tolerance, ..self }
    }

    /// The same problem, grown so bad that wizefs cannot work.
    pub(crate) fn fatal(self) -> Problem {
        Problem { severity: Severity::Error, can_acknowledge: false, level: 1, ..self }
    }

    pub(crate) fn is(&self, code: Code) -> bool {
        self.code == code.name
    }

    /// Whether both are the same entry of the list.
    pub(crate) fn is_same(&self, other: &Problem) -> bool {
        self.code == other.code && self.subject == other.subject
    }
}
