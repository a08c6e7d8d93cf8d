//! [`Problem`]: something that a person should know about a node. docs/MONITORING.md lists the codes.

mod action;

pub use action::Action;

use crate::error::Error;
use serde::{Deserialize, Serialize};
use std::fmt::Display;
use std::time::Duration;

/// An error prevents wizefs from working, and makes `doctor` fail. A warning needs attention, too.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    Warning,
    Error,
}

impl Severity {
    pub fn as_str(self) -> &'static str {
        match self {
            Severity::Warning => "warning",
            Severity::Error => "error",
        }
    }
}

/// A kind of problem.
#[derive(Debug, Clone, Copy)]
pub struct Code {
    /// Scripts and alert rules rely on it.
    pub name: &'static str,
    /// The check of `doctor` that shows it.
    pub area: &'static str,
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
    pub const LEDGER_DAMAGED: Code = error("ledger-damaged", "ledger");
    pub const DISK_FAILING: Code = error("disk-failing", "ledger");
    pub const DISK_SPACE: Code = acceptable(warning("disk-space", "disk"));
    pub const CLOCK_WRONG: Code = acceptable(error("clock-wrong", "clock"));
    pub const TOKEN_CANNOT_WRITE: Code = acceptable(warning("token-cannot-write", "users"));
    pub const KEYS_EXPOSED: Code = error("keys-exposed", "keys");
    pub const KEYS_DAMAGED: Code = error("keys-damaged", "keys");

    pub const UNREADABLE: Code = error("unreadable", "node");
    pub(crate) const TASK_FAILED: Code = warning("task-failed", "node");
    pub const UNCLEAN_STOP: Code = acceptable(warning("unclean-stop", "node"));
    pub const RESTART_NEEDED: Code = acceptable(warning("restart-needed", "node"));
    pub const CERTIFICATE_EXPIRES: Code = warning("certificate-expires", "node");

    pub const BUCKET_BROKEN: Code = error("bucket-broken", "buckets");
    pub const BUCKET_MISSING: Code = acceptable(error("bucket-missing", "buckets"));
    pub const BUCKET_HANGS: Code = error("bucket-hangs", "buckets");
    pub const NOT_RECORDING: Code = acceptable(warning("not-recording", "buckets"));
    pub const MOUNT_DIFFERS: Code = acceptable(warning("mount-differs", "buckets"));
    pub const STRAY_FILES: Code = warning("stray-files", "buckets");
    pub const FILES_DIFFER: Code = warning("files-differ", "buckets");
    pub const FILES_EXCLUDED: Code = acceptable(warning("files-excluded", "buckets"));
    pub const MASS_CHANGE: Code = acceptable(warning("mass-change", "buckets"));
    pub const VERSIONS_MISSING: Code = acceptable(warning("versions-missing", "versions"));
    pub const VERSIONS_DROPPED: Code = acceptable(warning("versions-dropped", "versions"));
    pub const VERSIONS_DAMAGED: Code = acceptable(warning("versions-damaged", "versions"));

    pub const CHECKS_OFF: Code = acceptable(warning("checks-off", "checks"));
    pub const CHECK_OVERDUE: Code = acceptable(warning("check-overdue", "checks"));
    pub const CHECK_FAILED: Code = acceptable(warning("check-failed", "checks"));
    pub const REPLICA_DAMAGED: Code = acceptable(warning("replica-damaged", "checks"));

    pub const BACKUP_FAILED: Code = warning("backup-failed", "offsite");
    pub const BACKUP_BEHIND: Code = warning("backup-behind", "offsite");
    pub const BACKUP_INCOMPLETE: Code = acceptable(warning("backup-incomplete", "offsite"));
    pub const BACKUP_LOCKED: Code = acceptable(warning("backup-locked", "offsite"));
    pub const BACKUP_ERASING: Code = acceptable(warning("backup-erasing", "offsite"));
    pub const BACKUP_WITHOUT_RECOVERY: Code = warning("backup-without-recovery", "offsite");
    pub const BACKUP_UNCHECKED: Code = warning("backup-unchecked", "offsite");

    pub const WITNESS_FAILED: Code = warning("witness-failed", "witness");
    pub const WITNESS_CONFLICT: Code = acceptable(warning("witness-conflict", "witness"));
    pub const ANCHOR_FAILED: Code = warning("anchor-failed", "shard");
    pub const MAIL_FAILED: Code = acceptable(warning("mail-failed", "mail"));

    pub const CHAIN_STALLED: Code = error("chain-stalled", "ledger");
    pub const NODE_EXCLUDED: Code = error("node-excluded", "ledger");
    pub const MACHINE_DOWN: Code = acceptable(warning("machine-down", "cluster"));
    pub const SNAPSHOT_INCOMPLETE: Code = acceptable(warning("snapshot-incomplete", "versions"));
    pub const BYTES_LOST: Code = acceptable(warning("bytes-lost", "buckets"));
    pub const RECOVERY_DIFFERS: Code = acceptable(warning("recovery-differs", "buckets"));
    pub const FILES_SET_ASIDE: Code = acceptable(warning("files-set-aside", "cluster"));
    pub const COPY_INCOMPLETE: Code = acceptable(warning("copy-incomplete", "cluster"));

    pub const NOTIFY_FAILED: Code = warning("notify-failed", "alerts");
    pub const HEARTBEAT_FAILED: Code = warning("heartbeat-failed", "alerts");
}

/// The remedy for failed work: what its error advises, and the command that repeats it.
pub fn retry(hint: Option<&str>, command: &str) -> String {
    match hint {
        Some(hint) if hint.contains("; then retry: ") => hint.to_owned(),
        Some(hint) => format!("{hint}; then retry: {command}"),
        None => command.to_owned(),
    }
}

/// One entry of the list of problems. Its code and its subject identify it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = NodeProblem)]
pub struct Problem {
    /// The stable name of its kind.
    pub code: String,
    /// The bucket, machine, witness or task that it is about. Empty for the node itself.
    pub subject: String,
    pub severity: Severity,
    /// The check of `doctor` that shows it.
    pub area: String,
    /// When it was first seen.
    pub since: String,
    pub message: String,
    /// What to do, on the command line.
    pub remedy: String,
    /// The steps of the remedy that wizefs can carry out, the usual one first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub actions: Vec<Action>,
    /// Whether the owner may accept it instead of repairing it.
    pub can_acknowledge: bool,
    /// The state is normal until it has lasted this long.
    #[serde(skip)]
    pub tolerance: Duration,
    /// Whether the tolerance also ends it if it is listed already.
    #[serde(skip)]
    pub is_excused: bool,
    /// It is listed at once, but no alert hears of it until it has lasted this long.
    #[serde(skip)]
    pub patience: Duration,
    /// When this number rises, the problem has become worse, and is announced again.
    #[serde(skip)]
    pub level: u64,
}

impl Problem {
    pub fn new(code: Code, subject: impl Display, message: impl Into<String>, remedy: impl Into<String>) -> Problem {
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
    pub fn solved_by(action: Action, code: Code, subject: impl Display, message: impl Into<String>) -> Problem {
        Problem::new(code, subject, message, action.to_string()).offering([action])
    }

    /// The same for failed work, whose error may advise something before its action is repeated.
    pub fn advising(self, hint: Option<&str>) -> Problem {
        Problem { remedy: retry(hint, &self.remedy), ..self }
    }

    /// The same problem, with the actions that its remedy names.
    pub fn offering(self, actions: impl IntoIterator<Item = Action>) -> Problem {
        Problem { actions: Vec::from_iter(actions), ..self }
    }

    /// The state of a subject is unknown. `consequence` says what that means.
    pub fn unreadable(area: &str, subject: impl Display, consequence: &str, error: &Error) -> Problem {
        let remedy = error.hint.as_deref().unwrap_or("see node.log");
        let problem = Problem::new(Code::UNREADABLE, subject, format!("{consequence}: {error}"), remedy);
        Problem { area: area.to_owned(), ..problem }
    }

    /// The failure of background work without its own code. Such work is retried soon, so a short failure does not count.
    pub fn task_failed(task: &str, consequence: &str, error: &Error) -> Problem {
        let remedy = error.hint.as_deref().unwrap_or("see node.log; a running node retries by itself");
        Problem::new(Code::TASK_FAILED, task, format!("{consequence}: {error}"), remedy).after(crate::clock::MINUTE)
    }

    /// The same problem, which counts only when it has lasted this long.
    pub fn after(self, tolerance: Duration) -> Problem {
        Problem { tolerance, ..self }
    }

    /// The same problem, grown so bad that wizefs cannot work.
    pub fn fatal(self) -> Problem {
        Problem { severity: Severity::Error, can_acknowledge: false, level: 1, ..self }
    }

    pub fn is(&self, code: Code) -> bool {
        self.code == code.name
    }

    /// Whether both are the same entry of the list.
    pub fn is_same(&self, other: &Problem) -> bool {
        self.code == other.code && self.subject == other.subject
    }
}
