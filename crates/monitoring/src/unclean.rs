//! Notices that the last node was killed or lost its power: it has left the file that it removes when it stops.

use crate::Health;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::OpenOptionsExt;
use std::time::SystemTime;
use wizefs_api::clock::{DAY, age, modified_us, timestamp};
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::problem::{Code, Problem};
use wizefs_datadir::root::Root;

const RUNNING: &str = "running";
/// The same file after it was found. Its time says when.
const UNCLEAN: &str = "unclean";

/// These files are empty, so they fail only on a disk that is a problem itself.
fn log_failure(result: io::Result<()>) {
    if let Err(error) = result
        && error.kind() != ErrorKind::NotFound
    {
        tracing::info!(%error, "cannot note how the node stops");
    }
}

/// Call this when the root is opened.
pub fn notice(root: &Root) {
    let found = root.health_file(UNCLEAN);
    let renamed = fs::rename(root.health_file(RUNNING), &found);
    log_failure(renamed.and_then(|()| File::open(found)?.set_modified(SystemTime::now())));
}

pub(super) fn inspect(health: &Health) -> Option<Problem> {
    let found_us = match health.root.health_file(UNCLEAN).metadata() {
        Ok(metadata) => modified_us(&metadata),
        Err(e) if e.kind() == ErrorKind::NotFound => return None,
        Err(e) => {
            return Some(Problem::unreadable(
                "node",
                "last stop",
                "it may have been unclean",
                &Error::io(Kind::Failed, UNCLEAN, &e),
            ));
        }
    };
    if age(health.runner.now_us(), found_us) > DAY {
        return None;
    }

    let mut message = format!("the node was killed, crashed or lost its power before {}", timestamp(found_us));
    // A ledger that cannot be read is a problem of its own.
    let recovered = health.buckets.recovered_files(found_us).unwrap_or_default();
    if !recovered.is_empty() {
        message += &format!("; the last saves before the present content may lack versions: {}", listed(&recovered));
    }
    let remedy = "look for the cause in node.log and in the system log. This ends after a day";
    Some(Problem { level: found_us, ..Problem::new(Code::UNCLEAN_STOP, "", message, remedy) })
}

pub(super) fn acknowledge(root: &Root) -> Result<()> {
    let path = root.health_file(UNCLEAN);
    fs::remove_file(&path).map_err(|e| Error::io(Kind::ConfigSave, format!("cannot remove {}", path.display()), &e))
}

impl Health {
    pub fn note_start(&self) {
        self.stay_for_hooks();
        let path = self.root.health_file(RUNNING);
        log_failure(File::options().append(true).create(true).mode(0o600).open(path).map(drop));
    }

    pub fn note_clean_stop(&self) {
        log_failure(fs::remove_file(self.root.health_file(RUNNING)));
    }
}
