//! The settings of one bucket on this machine: `ROOT/versions/BUCKET-ID/settings`. No other machine can lower them.

use super::Versions;
use super::budget::Usage;
use super::days::days_before;
use super::job::{Effort, Job};
use super::replaced_bytes::ReplacedBytes;
use super::tally::Tally;
use crate::api::lines::Watch;
use crate::api::{self, VersionsMode, VersionsRequest, now_us};
use crate::config::{self, unreadable};
use crate::error::{Error, Kind, Result};
use crate::name::{BucketKind, BucketName};
use crate::node::buckets::conf::bucket_id;
use crate::node::cluster::roles::{Roles, Step};
use crate::node::copies::Copies;
use crate::node::{PastMounts, errors, past};
use crate::registry::BucketConf;
use serde::{Deserialize, Serialize};
use std::fs::{DirBuilder, File};
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use wizefs_ledger::BucketId;

const FILE: &str = "settings";
const FORMAT: u32 = 2;
pub(super) const DEFAULT_DAYS: u32 = 30;

/// Where settings come from.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) enum Source {
    #[default]
    File,
    /// The bucket is older than versions, and nobody has chosen a mode.
    Nobody,
    /// The file cannot be used, for this reason. Nothing is dropped then.
    Damaged(String),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Settings {
    pub(super) version: u32,
    pub(super) mode: VersionsMode,
    pub(super) days: u32,
    /// `None` for a quarter of the disk.
    #[serde(default)]
    pub(super) space: Option<u64>,
    /// When this machine has followed the deletion of the bucket, in microseconds since 1970.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) deleted_us: Option<u64>,
    /// Whether established contents may exceed that quarter. A bucket from before 0.3.0 gets this only when its owner chooses it.
    #[serde(rename = "automatic-space")]
    pub(super) is_automatic: bool,
    #[serde(skip)]
    pub(super) source: Source,
}

impl Settings {
    pub(super) fn new(mode: VersionsMode, source: Source) -> Settings {
        Settings {
            version: FORMAT,
            mode,
            days: DEFAULT_DAYS,
            space: None,
            deleted_us: None,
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

    /// Whether the space limits established contents too.
    pub(super) fn is_capped(&self) -> bool {
        self.space.is_some() || !self.is_automatic
    }

    /// The days for which a replaced content stays.
    pub(super) fn kept_days(&self) -> u32 {
        if self.mode == VersionsMode::On { self.days } else { 0 }
    }

    /// By the clock, what has left the tree at this time or later is within its days.
    pub(super) fn protected_since_us(&self) -> u64 {
        days_before(now_us(), self.days)
    }
}

/// Refuse to keep what wizefs promises to remove.
fn refuse_for_letters(conf: &BucketConf, mode: VersionsMode, least: VersionsMode) -> Result<()> {
    if conf.role.is_none() || mode == VersionsMode::Off || mode == least {
        return Ok(());
    }
    let text =
        format!("{} cannot keep versions, because wizefs tells senders that it has removed their files", conf.origin);
    Err(Error::new(Kind::Unsupported, text))
}

impl Versions<'_> {
    /// The mode of a bucket that keeps no versions. An offsite store gets only what is kept.
    pub(crate) fn least_mode(&self) -> VersionsMode {
        if crate::offsite::settings::is_set(&self.node.root) { VersionsMode::Present } else { VersionsMode::Off }
    }

    /// Give a new bucket its settings. Without a `mode`, it keeps versions unless it is read-only, a site, or for letters.
    /// Those keep their present contents if the root has an offsite store.
    ///
    /// # Errors
    /// [`Kind::ConfigSave`].
    pub(in crate::node) fn create(&self, conf: &BucketConf, mode: Option<VersionsMode>) -> Result<()> {
        let is_off = conf.kind()? == BucketKind::Zip || conf.site.is_some() || conf.role.is_some();
        let default = match conf.passfile {
            Some(_) => VersionsMode::Off,
            None if is_off => self.least_mode(),
            None => VersionsMode::On,
        };
        let mode = mode.filter(|_| conf.role.is_none()).unwrap_or(default);
        let repository = self.repository(&bucket_id(conf)?)?;
        let _turn = repository.turn();
        repository.reset_tally(&Tally { is_initial: conf.importing, ..Tally::default() })?;
        repository.change_retention(|retention| retention.replaced = Some(ReplacedBytes::default()))?;
        repository.save_settings(Settings::new(mode, Source::File))
    }

    /// Change the settings of a bucket, and store or erase its contents accordingly.
    ///
    /// # Errors
    /// [`Kind::Refused`] under a hold; [`Kind::Unsupported`] for a bucket with letters; [`Kind::ConfigSave`].
    pub(crate) fn configure(
        &self,
        name: &BucketName,
        request: &VersionsRequest,
        watch: Watch<'_>,
    ) -> Result<api::VersionsReply> {
        if request.mode.is_some_and(|mode| mode != VersionsMode::On) {
            self.node.ledger.prepare_erasure().map_err(errors::ledger)?;
        }
        if !request.deleted {
            let id = self.named(name)?;
            let conf = self.node.conf(name).ok();
            conf.zip(request.mode).map_or(Ok(()), |(conf, mode)| refuse_for_letters(&conf, mode, self.least_mode()))?;
            past::record(self.node, name)?;
            self.node.seal_or_keep()?;
            let reply = self.configure_one(&id, request, watch)?;
            Copies::of(self.node).retry_last_snapshot(&id)?;
            return Ok(reply);
        }
        let replies = self.deleted(name)?.into_iter().map(|id| self.configure_one(&id, request, watch));
        let worst = replies.collect::<Result<Vec<_>>>()?.into_iter().max_by_key(|reply| reply.state.problem.is_some());
        worst.ok_or_else(|| Error::new(Kind::BucketUnknown, format!("this machine keeps nothing of a deleted {name}")))
    }

    fn configure_one(&self, id: &BucketId, request: &VersionsRequest, watch: Watch<'_>) -> Result<api::VersionsReply> {
        let repository = self.repository(id)?;
        let job = Job::begin(*self, &repository, watch)?;
        let name = &job.name;
        let old = repository.settings();
        let mode = match (request.mode, &old.source) {
            (Some(mode), _) => mode,
            (None, Source::File) => old.mode,
            (None, _) => {
                let error = Error::new(Kind::Usage, format!("choose a mode for {name} too: on, present or off"));
                return Err(error.hint(format!("wizefs bucket versions {name} on")));
            }
        };
        let _paused;
        if request.mode.is_some_and(|mode| mode != VersionsMode::On) {
            Roles::of(self.node).check(Step::Erase(&job.bucket.id), false)?;
            _paused = PastMounts::of(self.node).before_erasure(&job.bucket.id)?;
            if mode == old.mode { job.note_erasure() } else { job.note_erasure_of_replaced() }?;
            if old.mode == VersionsMode::On {
                job.forget_replaced(mode)?;
            }
        }
        if old.mode == VersionsMode::Off {
            repository.reset_tally(&Tally::beginning_at(self.node.ledger.size()))?;
        }
        let days = request.days.unwrap_or(old.days);
        let space = request.space.or(old.space.filter(|_| !request.automatic_space));
        let is_automatic = old.is_automatic || request.automatic_space;
        repository.save_settings(Settings { mode, days, space, is_automatic, ..old })?;
        repository.change_retention(|retention| retention.usage = Usage::default())?;
        job.tend(Effort::All)?;
        job.reply()
    }
}
