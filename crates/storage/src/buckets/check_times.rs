//! When the files, the versions and the ledger were last checked, by the node or by a command.

use crate::clock::{DAY, age, modified_us};
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::Node;
use crate::node::buckets::conf::bucket_id;
use crate::node::copies::Copies;
use crate::state_file;
use std::fmt;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::str::FromStr;
use wizefs_fs::BucketPath;

/// The name of a bucket has no blank, so it differs from these.
const LEDGER: &str = "the ledger";
const VERSIONS_OF: &str = "the versions of ";

/// What a check reads.
pub(crate) enum Target {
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

pub(crate) struct CheckTimes<'a> {
    node: &'a Node,
}

impl<'a> CheckTimes<'a> {
    pub(crate) fn of(node: &'a Node) -> CheckTimes<'a> {
        CheckTimes { node }
    }

    fn file(&self, target: &Target, what: &str) -> PathBuf {
        let of_bucket = |name, part| self.node.registry.lock().state_dir(name).join(format!("{part}-{what}"));
        match target {
            Target::Files(name) => of_bucket(name, "files"),
            Target::Versions(name) => of_bucket(name, "versions"),
            Target::Ledger => self.node.root.health_file(&format!("ledger-{what}")),
        }
    }

    /// The file in which an unfinished check keeps its position.
    pub(crate) fn bookmark(&self, target: &Target) -> PathBuf {
        self.file(target, "checking")
    }

    /// Make a check due before its time. It counts as unfinished, so the request survives a restart.
    pub(crate) fn request(&self, target: &Target) {
        if let Err(error) = state_file::save(&self.bookmark(target), &None::<()>) {
            // A full or failing disk is listed by itself.
            tracing::info!(%error, "the check of {target} keeps its usual time");
        }
    }

    /// A reader has found a damaged file. A check lists it, and any others.
    pub(in crate::node) fn note_damage(&self, name: &BucketName, path: Option<&BucketPath>) {
        let is_listed = match path {
            Some(path) => !self.node.findings(name).below(path).is_empty(),
            None => self.node.count_findings(name).is_ok_and(|[damaged, ..]| damaged > 0),
        };
        let is_running = self.node.last_check(name).1.is_some();
        if !is_listed && !is_running {
            self.request(&Target::Files(name.clone()));
        }
    }

    pub(crate) fn last(&self, target: &Target) -> Result<Option<u64>> {
        let Target::Files(name) = target else { return state_file::load(&self.file(target, "checked")) };

        self.node.count_findings(name)?;
        let Some(checked) = &self.node.last_check(name).0.checked else { return Ok(None) };
        let time: jiff::Timestamp = checked.time.parse().map_err(|e| Error::new(Kind::ConfigParse, format!("{e}")))?;
        Ok(Some(time.as_microsecond().unsigned_abs()))
    }

    /// Whether a check by hand must bypass the page cache, because it replaces a scheduled one.
    pub(crate) fn is_cache_old(&self, name: &BucketName) -> bool {
        let target = Target::Files(name.clone());
        let read_us = match state_file::load(&self.file(&target, "checked")) {
            Ok(Some(read_us)) => read_us,
            // An unknown time counts as long ago.
            _ => self.created(&target).unwrap_or(0),
        };
        self.bookmark(&target).exists() || age(self.node.runner.now_us(), read_us) >= DAY
    }

    /// When it came to this machine.
    pub(crate) fn created(&self, target: &Target) -> Result<u64> {
        Ok(self.first_recorded(target)?.max(self.node.root.arrival_us()?))
    }

    fn first_recorded(&self, target: &Target) -> Result<u64> {
        let (Target::Files(name) | Target::Versions(name)) = target else {
            let first = self.node.ledger.block(0)?;
            return Ok(first.map_or(0, |block| block.header.time_us));
        };

        let id = bucket_id(&self.node.conf(name)?)?;
        if !Copies::of(self.node).is_copy(&id)? {
            return Ok(self.node.logged(&id)?.map_or(0, |creation| creation.time_us));
        }
        let conf = self.node.registry.lock().state_dir(name).join("wizefs.conf");
        Ok(modified_us(&conf.metadata().map_err(|e| Error::io(Kind::ConfigOpen, conf.display(), &e))?))
    }

    /// A whole check has read the disk.
    pub(crate) fn save(&self, target: &Target) -> Result<()> {
        let bookmark = self.bookmark(target);
        let checked = self.file(target, "checked");
        let _one_at_a_time = self.node.health.check_times.lock();

        if let Err(e) = std::fs::remove_file(&bookmark)
            && e.kind() != ErrorKind::NotFound
        {
            return Err(Error::io(Kind::ConfigSave, format!("cannot remove {}", bookmark.display()), &e));
        }
        state_file::save(&checked, &self.node.runner.now_us())
    }

    /// As [`CheckTimes::save`], for a command that must also work on a full disk. The check then stays due.
    pub(crate) fn note(&self, target: &Target) {
        if let Err(error) = self.save(target) {
            tracing::debug!(%error, "the time of the check is not saved");
        }
    }
}
