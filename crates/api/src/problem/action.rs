//! [`Action`]: a remedy that wizefs can carry out. The page has a button for it, and the command line prints its command.

use crate::name::{BucketName, pasted};
use crate::quantity::short;
use serde::{Deserialize, Serialize};
use std::fmt;

/// A step towards the end of a problem.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(tag = "do", rename_all = "kebab-case")]
#[schema(as = RemedyAction)]
pub enum Action {
    /// Undo the changes after a transaction: those of some accounts, or of everybody if none is named.
    Restore {
        bucket: BucketName,
        at: String,
        by: Vec<String>,
    },
    /// Replace damaged and missing files with the recorded ones.
    Repair {
        bucket: BucketName,
    },
    /// Sign the changes that were made outside wizefs.
    Accept {
        bucket: BucketName,
    },
    /// Compare the files with the ledger.
    Verify {
        bucket: BucketName,
    },
    /// Read the kept contents.
    VerifyVersions {
        bucket: BucketName,
    },
    /// Check the ledger from its first block.
    VerifyLedger,
    /// Let the node check everything regularly.
    VerifyEvery {
        days: u32,
    },
    Mount {
        bucket: BucketName,
    },
    /// Record everything, and take a snapshot.
    Sync {
        bucket: BucketName,
    },
    KeepVersions {
        bucket: BucketName,
    },
    /// Choose the days and the space of versions.
    SetVersions {
        bucket: BucketName,
    },
    /// Close the key files to other users.
    Fix,
    AddBackup,
    /// Save the recovery file of the backups.
    SaveRecovery,
    BackUp,
    /// Check the offsite stores; with `read`, every byte of them.
    CheckBackup {
        read: bool,
    },
    AddWitness,
    AskWitnesses,
    /// Anchor this shard on its main chain.
    Anchor,
    /// Make a machine the home of a bucket whose home is gone.
    TakeOver {
        bucket: BucketName,
        machine: String,
    },
    /// Send a test message, or with `heartbeat` one heartbeat.
    TestAlerts {
        heartbeat: bool,
    },
}

/// The command.
impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("wizefs ")?;
        match self {
            Action::Restore { bucket, at, by } if by.is_empty() => write!(f, "restore {bucket} --at {}", short(at)),
            Action::Restore { bucket, at, by } => {
                write!(f, "restore {bucket} --at {} --by {}", short(at), pasted(by.join(",")))
            }
            Action::Repair { bucket } => write!(f, "repair {bucket}"),
            Action::Accept { bucket } => write!(f, "accept {bucket} --all"),
            Action::Verify { bucket } => write!(f, "verify {bucket}"),
            Action::VerifyVersions { bucket } => write!(f, "verify {bucket} --versions"),
            Action::VerifyLedger => f.write_str("integrity"),
            Action::VerifyEvery { days } => write!(f, "verify --every {days}"),
            Action::Mount { bucket } => write!(f, "mount {bucket} --at-start"),
            Action::Sync { bucket } => write!(f, "sync {bucket}"),
            Action::KeepVersions { bucket } => write!(f, "bucket versions {bucket} on"),
            Action::SetVersions { bucket } => write!(f, "bucket versions {bucket}"),
            Action::Fix => f.write_str("doctor --fix"),
            Action::AddBackup | Action::SaveRecovery => f.write_str("offsite add --help"),
            Action::BackUp => f.write_str("sync --offsite"),
            Action::CheckBackup { read } => write!(f, "offsite check{}", if *read { " --read" } else { "" }),
            Action::AddWitness => f.write_str("witness --help"),
            Action::AskWitnesses => f.write_str("witness now"),
            Action::Anchor => f.write_str("sync --main"),
            Action::TakeOver { bucket, machine } => write!(f, "hand {bucket} {machine} --force"),
            Action::TestAlerts { heartbeat } => write!(f, "{} --test", if *heartbeat { "heartbeat" } else { "notify" }),
        }
    }
}

impl Action {
    /// One action of each kind.
    pub fn samples(bucket: &BucketName) -> Vec<Action> {
        let bucket = || bucket.clone();
        vec![
            Action::Restore { bucket: bucket(), at: "0123456789abcdef".repeat(4), by: vec!["ann".to_owned()] },
            Action::Repair { bucket: bucket() },
            Action::Accept { bucket: bucket() },
            Action::Verify { bucket: bucket() },
            Action::VerifyVersions { bucket: bucket() },
            Action::VerifyLedger,
            Action::VerifyEvery { days: 7 },
            Action::Mount { bucket: bucket() },
            Action::Sync { bucket: bucket() },
            Action::KeepVersions { bucket: bucket() },
            Action::SetVersions { bucket: bucket() },
            Action::Fix,
            Action::AddBackup,
            Action::SaveRecovery,
            Action::BackUp,
            Action::CheckBackup { read: true },
            Action::AddWitness,
            Action::AskWitnesses,
            Action::Anchor,
            Action::TakeOver { bucket: bucket(), machine: "lab".to_owned() },
            Action::TestAlerts { heartbeat: false },
        ]
    }
}
