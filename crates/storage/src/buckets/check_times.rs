//! When the files, the versions and the ledger were last checked, by the node or by a command.

use super::OpenBuckets;
use crate::catalog::Catalog;
use crate::catalog::check_files::Target;
use crate::catalog::conf::bucket_id;
use crate::chain::Chain;
use parking_lot::Mutex;
use std::io::ErrorKind;
use std::sync::Arc;
use wizefs_api::clock::{DAY, age, modified_us};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_datadir::root::Root;
use wizefs_datadir::state_file;
use wizefs_fs::BucketPath;
use wizefs_ledger::Ledger;
use wizefs_runner::Runner;

/// Remembers when the files, the versions and the ledger were last checked.
pub struct CheckTimes {
    root: Root,
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    buckets: Arc<OpenBuckets>,
    /// Held while the time of a check is written.
    check_times: Mutex<()>,
}

impl CheckTimes {
    pub(crate) fn new(
        root: &Root,
        ledger: &Arc<Ledger>,
        runner: &Arc<Runner>,
        chain: &Arc<Chain>,
        catalog: &Arc<Catalog>,
        buckets: &Arc<OpenBuckets>,
    ) -> Arc<CheckTimes> {
        Arc::new(CheckTimes {
            root: root.clone(),
            ledger: Arc::clone(ledger),
            runner: Arc::clone(runner),
            chain: Arc::clone(chain),
            catalog: Arc::clone(catalog),
            buckets: Arc::clone(buckets),
            check_times: Mutex::default(),
        })
    }

    /// A reader has found a damaged file. A check lists it, and any others.
    pub fn note_damage(&self, name: &BucketName, path: Option<&BucketPath>) {
        let is_listed = match path {
            Some(path) => !self.buckets.findings(name).below(path).is_empty(),
            None => self.buckets.count_findings(name).is_ok_and(|[damaged, ..]| damaged > 0),
        };
        let is_running = self.buckets.last_check(name).1.is_some();
        if !is_listed && !is_running {
            self.catalog.request_check(&Target::Files(name.clone()));
        }
    }

    pub fn last(&self, target: &Target) -> Result<Option<u64>> {
        let Target::Files(name) = target else { return state_file::load(&self.catalog.check_file(target, "checked")) };

        self.buckets.count_findings(name)?;
        let Some(checked) = &self.buckets.last_check(name).0.checked else { return Ok(None) };
        let time: jiff::Timestamp = checked.time.parse().map_err(|e| Error::new(Kind::ConfigParse, format!("{e}")))?;
        Ok(Some(time.as_microsecond().unsigned_abs()))
    }

    /// Whether a check by hand must bypass the page cache, because it replaces a scheduled one.
    pub fn is_cache_old(&self, name: &BucketName) -> bool {
        let target = Target::Files(name.clone());
        let read_us = match state_file::load(&self.catalog.check_file(&target, "checked")) {
            Ok(Some(read_us)) => read_us,
            // An unknown time counts as long ago.
            _ => self.created(&target).unwrap_or(0),
        };
        self.catalog.check_bookmark(&target).exists() || age(self.runner.now_us(), read_us) >= DAY
    }

    /// When it came to this machine.
    pub fn created(&self, target: &Target) -> Result<u64> {
        Ok(self.first_recorded(target)?.max(self.root.arrival_us()?))
    }

    fn first_recorded(&self, target: &Target) -> Result<u64> {
        let (Target::Files(name) | Target::Versions(name)) = target else {
            let first = self.ledger.block(0)?;
            return Ok(first.map_or(0, |block| block.header.time_us));
        };

        let id = bucket_id(&self.catalog.conf(name)?)?;
        if !self.catalog.is_copy(&id)? {
            return Ok(self.chain.logged(&id)?.map_or(0, |creation| creation.time_us));
        }
        let conf = self.catalog.registry.lock().state_dir(name).join("wizefs.conf");
        Ok(modified_us(&conf.metadata().map_err(|e| Error::io(Kind::ConfigOpen, conf.display(), &e))?))
    }

    /// A whole check has read the disk.
    pub fn save(&self, target: &Target) -> Result<()> {
        let bookmark = self.catalog.check_bookmark(target);
        let checked = self.catalog.check_file(target, "checked");
        let _one_at_a_time = self.check_times.lock();

        if let Err(e) = std::fs::remove_file(&bookmark)
            && e.kind() != ErrorKind::NotFound
        {
            return Err(Error::io(Kind::ConfigSave, format!("cannot remove {}", bookmark.display()), &e));
        }
        state_file::save(&checked, &self.runner.now_us())
    }

    /// As [`CheckTimes::save`], for a command that must also work on a full disk. The check then stays due.
    pub fn note(&self, target: &Target) {
        if let Err(error) = self.save(target) {
            tracing::debug!(%error, "the time of the check is not saved");
        }
    }
}
