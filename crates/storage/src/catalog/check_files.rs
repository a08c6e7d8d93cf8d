//! The files that say when something was checked, and how far a check has come.

use super::Catalog;

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;
use wizefs_api::error::{Error, Result};
use wizefs_api::name::BucketName;
use wizefs_datadir::state_file;

/// The name of a bucket has no blank, so it differs from these.
const LEDGER: &str = "the ledger";
const VERSIONS_OF: &str = "the versions of ";

/// What a check reads.
pub enum Target {
    Files(BucketName),
    Versions(BucketName),
    Ledger,
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Target::Files(name) => write!(f, "{name}"),
            Target::Versions(name) => write!(f, "{VERSIONS_OF}{name}"),
            Target::Ledger => f.write_str(LEDGER),
        }
    }
}

impl FromStr for Target {
    type Err = Error;

    fn from_str(subject: &str) -> Result<Target> {
        match subject.strip_prefix(VERSIONS_OF) {
            Some(name) => BucketName::new(name).map(Target::Versions),
            None if subject == LEDGER => Ok(Target::Ledger),
            None => BucketName::new(subject).map(Target::Files),
        }
    }
}

impl Catalog {
    pub(crate) fn check_file(&self, target: &Target, what: &str) -> PathBuf {
        let of_bucket = |name, part| self.registry.lock().state_dir(name).join(format!("{part}-{what}"));
        match target {
            Target::Files(name) => of_bucket(name, "files"),
            Target::Versions(name) => of_bucket(name, "versions"),
            Target::Ledger => self.root.health_file(&format!("ledger-{what}")),
        }
    }

    /// The file in which an unfinished check keeps its position.
    pub fn check_bookmark(&self, target: &Target) -> PathBuf {
        self.check_file(target, "checking")
    }

    /// Make a check due before its time. It counts as unfinished, so the request survives a restart.
    pub fn request_check(&self, target: &Target) {
        if let Err(error) = state_file::save(&self.check_bookmark(target), &None::<()>) {
            // A full or failing disk is listed by itself.
            tracing::info!(%error, "the check of {target} keeps its usual time");
        }
    }
}
