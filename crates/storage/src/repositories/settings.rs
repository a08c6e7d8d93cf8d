//! The settings of one bucket on this machine: `ROOT/versions/BUCKET-ID/settings`. No other machine can lower them.
//!
//! They take nothing out of a backup, and do not end it. [`Settings::changed`] and `Settings::days_in_backup` say how.

use super::Repositories;
use super::days::days_before;
use super::repository::Repository;
use super::retention::ReplacedBytes;
use super::tally::Tally;
use crate::catalog::conf::bucket_id;
use serde::{Deserialize, Serialize};
use std::fs::{DirBuilder, File};
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketKind;
use wizefs_api::{VersionsMode, VersionsRequest, now_us};
use wizefs_datadir::config::{self, unreadable};
use wizefs_datadir::registry::BucketConf;
use wizefs_stores::waiting;

const FILE: &str = "settings";
const FORMAT: u32 = 2;
pub(super) const DEFAULT_DAYS: u32 = 30;
/// A deleted bucket is kept at least this long, so that each delete can be undone.
pub(crate) const LEAST_DELETED_DAYS: u32 = 1;

/// Where settings come from.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Source {
    #[default]
    File,
    /// The bucket is older than versions, and nobody has chosen a mode.
    Nobody,
    /// The file cannot be used, for this reason. Nothing is dropped then.
    Damaged(String),
}

/// The days that a bucket had until they were lowered, when the ledger had the size `until`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FormerDays {
    pub days: u32,
    pub until: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Settings {
    pub version: u32,
    pub mode: VersionsMode,
    pub days: u32,
    /// The backups still give these to the versions from before.
    #[serde(rename = "former-days", default, skip_serializing_if = "Vec::is_empty")]
    pub former_days: Vec<FormerDays>,
    /// `None` for a quarter of the disk.
    #[serde(default)]
    pub space: Option<u64>,
    /// When this machine has followed the deletion of the bucket, in microseconds since 1970.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deleted_us: Option<u64>,
    /// Whether there has been a backup since then. Removing that must not end the days of the bucket.
    #[serde(rename = "deleted-with-backup", default, skip_serializing_if = "std::ops::Not::not")]
    pub deleted_with_backup: bool,
    /// Whether established contents may exceed that quarter. A bucket from before 0.3.0 gets this only when its owner chooses it.
    #[serde(rename = "automatic-space")]
    pub is_automatic: bool,
    #[serde(skip)]
    pub source: Source,
}

impl Settings {
    pub(crate) fn new(mode: VersionsMode, source: Source) -> Settings {
        Settings {
            version: FORMAT,
            mode,
            days: DEFAULT_DAYS,
            former_days: Vec::new(),
            space: None,
            deleted_us: None,
            deleted_with_backup: false,
            is_automatic: true,
            source,
        }
    }

    /// Without a usable file, a bucket that has had packs still keeps versions.
    pub(super) fn load(folder: &Path, has_packs: bool) -> Settings {
        let path = folder.join(FILE);
        let error = match std::fs::read(&path).map(|bytes| serde_json::from_slice::<Settings>(&bytes)) {
            Ok(Ok(settings)) if settings.version == FORMAT => return settings,
            Ok(Ok(settings)) => unreadable(&path, &format!("this program does not know version {}", settings.version)),
            Ok(Err(problem)) => unreadable(&path, &problem),
            Err(e) if e.kind() == std::io::ErrorKind::NotFound && !has_packs => {
                return Settings::new(VersionsMode::Off, Source::Nobody);
            }
            Err(e) => Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e),
        };
        let mode = if has_packs { VersionsMode::On } else { VersionsMode::Off };
        Settings::new(mode, Source::Damaged(error.message))
    }

    pub(super) fn save(&self, folder: &Path) -> Result<()> {
        let made = DirBuilder::new().recursive(true).mode(0o700).create(folder);
        let synced =
            made.and_then(|()| folder.ancestors().skip(1).take(2).try_for_each(|above| File::open(above)?.sync_all()));
        synced.map_err(|e| Error::io(Kind::ConfigSave, format!("cannot make {}", folder.display()), &e))?;
        let text = serde_json::to_string_pretty(self).map_err(|e| Error::new(Kind::Internal, e.to_string()))?;
        config::save(&folder.join(FILE), format!("{text}\n").as_bytes(), 0o600)
    }

    /// The settings after a request, which comes when the ledger has this size. `off` gives the mode `least`.
    pub fn changed(&self, request: &VersionsRequest, least: VersionsMode, ledger_size: u64) -> Settings {
        let days = request.days.unwrap_or(self.days);
        let mut former_days = self.former_days.clone();
        let has_backup = least != VersionsMode::Off;
        if has_backup && days < self.days {
            former_days.retain(|former| former.days > self.days);
            former_days.push(FormerDays { days: self.days, until: ledger_size });
        }
        Settings {
            mode: at_least(request.mode.unwrap_or(self.mode), least),
            days,
            former_days,
            space: request.space.or(self.space.filter(|_| !request.automatic_space)),
            is_automatic: self.is_automatic || request.automatic_space,
            ..self.clone()
        }
    }

    /// The days for which the bucket is kept after its deletion. The backups lose it then too, so they are at least those for
    /// which a backup keeps any only copy, and lowering the days beside one does not count.
    pub(crate) fn days_after_deletion(&self, has_backup: bool) -> u32 {
        let least = if has_backup || self.deleted_with_backup { waiting::DAYS } else { LEAST_DELETED_DAYS };
        self.former_days.iter().map(|former| former.days).fold(self.days.max(least), u32::max)
    }

    /// The days for which a backup with this `--keep` keeps a version. `None` is for ever. The bucket can only add days, and a version
    /// keeps those that it has got. `is_running` says whether some version from before a change is still within the former days.
    pub(crate) fn days_in_backup(
        &self,
        keep: Option<u32>,
        is_running: impl Fn(FormerDays) -> Result<bool>,
    ) -> Result<Option<u32>> {
        let Some(keep) = keep else { return Ok(None) };
        let mut days = keep.max(self.days);
        for former in &self.former_days {
            if former.days > days && is_running(*former)? {
                days = former.days;
            }
        }
        Ok(Some(days))
    }

    /// Whether the space limits established contents too.
    pub(crate) fn is_capped(&self) -> bool {
        self.space.is_some() || !self.is_automatic
    }

    /// The days for which a replaced content stays.
    pub(crate) fn kept_days(&self) -> u32 {
        if self.mode == VersionsMode::On { self.days } else { 0 }
    }

    /// By the clock, what has left the tree at this time or later is within its days.
    pub(crate) fn protected_since_us(&self) -> u64 {
        days_before(now_us(), self.days)
    }
}

fn at_least(mode: VersionsMode, least: VersionsMode) -> VersionsMode {
    if mode == VersionsMode::Off { least } else { mode }
}

/// Refuse to keep what wizefs promises to remove.
pub fn refuse_for_letters(conf: &BucketConf, mode: VersionsMode, least: VersionsMode) -> Result<()> {
    if conf.role.is_none() || mode == VersionsMode::Off || mode == least {
        return Ok(());
    }
    let text =
        format!("{} cannot keep versions, because wizefs tells senders that it has removed their files", conf.origin);
    Err(Error::new(Kind::Unsupported, text))
}

impl Repository {
    /// Change from the mode `off` to `present`. The caller has the turn.
    pub(crate) fn keep_present(&self) -> Result<()> {
        self.reset_tally(&Tally::beginning_at(self.ledger.size()))?;
        self.save_settings(Settings { mode: VersionsMode::Present, ..self.settings() })
    }
}

impl Repositories {
    pub(crate) fn has_backup(&self) -> bool {
        wizefs_stores::settings::is_set(&self.root)
    }

    /// The mode of a bucket that keeps no versions. A backup needs its snapshots, which the mode `off` does not have.
    pub fn least_mode(&self) -> VersionsMode {
        if self.has_backup() { VersionsMode::Present } else { VersionsMode::Off }
    }

    /// As [`Repositories::least_mode`], but an archive with a passphrase is backed up as it is.
    pub(crate) fn least_mode_of(&self, conf: &BucketConf) -> VersionsMode {
        if conf.passfile.is_some() { VersionsMode::Off } else { self.least_mode() }
    }

    /// Give a new bucket its settings. Without a `mode`, it keeps versions unless it is read-only, has a passphrase file, or is for letters.
    ///
    /// # Errors
    /// [`Kind::ConfigSave`].
    pub fn create(&self, conf: &BucketConf, mode: Option<VersionsMode>) -> Result<()> {
        let is_off = conf.kind()? == BucketKind::Zip || conf.passfile.is_some() || conf.role.is_some();
        let default = if is_off { VersionsMode::Off } else { VersionsMode::On };
        let mode = at_least(mode.filter(|_| conf.role.is_none()).unwrap_or(default), self.least_mode_of(conf));
        let repository = self.repository(&bucket_id(conf)?)?;
        let _turn = repository.turn();
        repository.reset_tally(&Tally { is_initial: conf.importing, ..Tally::default() })?;
        repository.change_retention(|retention| retention.replaced = Some(ReplacedBytes::default()))?;
        repository.save_settings(Settings::new(mode, Source::File))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One version is replaced on each day, which is also its place in the ledger. Returns the oldest that a backup keeps.
    fn oldest_in_backup(settings: &Settings, keep: Option<u32>, today: u64) -> u64 {
        let first_of = |days: u32| today.saturating_sub(days.into());
        let days = settings.days_in_backup(keep, |former| Ok(first_of(former.days) < former.until)).unwrap();
        days.map_or(0, first_of)
    }

    fn requests() -> Vec<VersionsRequest> {
        let mut all = Vec::new();
        for mode in [None, Some(VersionsMode::On), Some(VersionsMode::Present), Some(VersionsMode::Off)] {
            for (days, space) in [(None, Some(0)), (Some(0), None), (Some(10), None), (Some(90), None)] {
                all.push(VersionsRequest { mode, days, space, ..VersionsRequest::default() });
            }
        }
        all
    }

    #[test]
    fn no_change_ends_a_backup_or_takes_a_version_out_of_it_earlier() {
        let first = Settings { days: 60, ..Settings::new(VersionsMode::On, Source::File) };
        for old in requests().iter().map(|request| first.changed(request, VersionsMode::Present, 100)) {
            for new in requests().iter().map(|request| old.changed(request, VersionsMode::Present, 110)) {
                assert_ne!(new.mode, VersionsMode::Off);
                for keep in [None, Some(1), Some(30), Some(365)] {
                    for today in 110..220 {
                        let kept_until_now = |settings| oldest_in_backup(settings, keep, today).min(110);
                        assert!(kept_until_now(&new) <= kept_until_now(&old), "{old:?} {new:?} {keep:?} {today}");
                    }
                }
            }
        }
    }

    #[test]
    fn fewer_days_take_no_deleted_bucket_out_of_a_backup() {
        let request = VersionsRequest { days: Some(2), ..VersionsRequest::default() };
        let first = Settings { days: 90, ..Settings::new(VersionsMode::On, Source::File) };
        assert_eq!(first.changed(&request, VersionsMode::Present, 100).days_after_deletion(true), 90);

        let lowered_without_backup = first.changed(&request, VersionsMode::Off, 100);
        assert_eq!(lowered_without_backup.days_after_deletion(false), 2);
        assert_eq!(lowered_without_backup.days_after_deletion(true), 30);
    }

    #[test]
    fn fewer_days_count_in_a_backup_when_the_former_ones_are_over() {
        let request = VersionsRequest { days: Some(2), ..VersionsRequest::default() };
        let lowered = Settings::new(VersionsMode::On, Source::File).changed(&request, VersionsMode::Present, 100);
        assert_eq!([129, 130].map(|today| oldest_in_backup(&lowered, Some(7), today)), [99, 123]);
    }
}
