//! Says what a bucket keeps, and what it does not.

use super::Versions;
use super::job::Job;
use crate::repositories::repository::{Effort, Repository};
use crate::repositories::settings::Source;
use crate::repositories::tally::{Obstacle, Tally};
use crate::repositories::unwatched;
use crate::run_mode::RunMode;
use wizefs_api::error::{Result, listed};
use wizefs_api::name::BucketName;
use wizefs_api::quantity::{count, size};
use wizefs_api::warning::{self, Warning};
use wizefs_api::{self as api, VersionsMode};
use wizefs_fs::BucketPath;
use wizefs_ledger::BucketId;

/// Fewer bytes of replaced contents would not help a full disk.
const WORTH_FREEING: u64 = 1 << 20;

/// Why contents are not kept, as the end of a sentence.
fn reason(repository: &Repository, obstacle: Obstacle) -> String {
    let space = size(repository.space());
    match obstacle {
        Obstacle::None => "they are not stored yet".to_owned(),
        Obstacle::Unreadable => "their files are missing, cannot be read, or differ from the ledger".to_owned(),
        Obstacle::Space => format!("they do not fit into the {space} for versions"),
        Obstacle::Disk => "the disk is too full for versions".to_owned(),
    }
}

/// How many present contents are not kept, and why.
fn unkept(repository: &Repository, tally: &Tally) -> Option<String> {
    let (files, why) = (count(tally.unkept, "present file"), reason(repository, repository.obstacle(tally)));
    (tally.unkept > 0).then(|| format!("the contents of {files} are not kept, because {why}"))
}

impl Repository {
    /// Repair copies get only a part of the free room, so the disk may be the reason although it is not full.
    fn obstacle(&self, tally: &Tally) -> Obstacle {
        let would_fit = self.packs.bytes().saturating_add(tally.unkept_bytes) <= self.space() / 10 * 8;
        if tally.obstacle == Obstacle::Space && would_fit { Obstacle::Disk } else { tally.obstacle }
    }

    /// About the bytes of this disk that only replaced contents hold.
    fn bytes_to_free(&self) -> u64 {
        let replaced = self.retention().replaced.map_or(0, |replaced| replaced.bytes);
        replaced.min(self.packs.bytes())
    }

    /// Whether the user should learn how to free room.
    fn is_disk_nearly_full(&self) -> bool {
        let disk = self.disk();
        disk.free < 2 * disk.margin()
    }
}

/// What is wrong with the versions of a bucket, as one sentence. It lacks `missed` replaced contents.
fn problem(repository: &Repository, tally: &Tally, missed: u64) -> Option<String> {
    let settings = repository.settings();
    let mut parts = Vec::from_iter(unkept(repository, tally).filter(|_| repository.lacks_needed_copies(tally)));
    if settings.mode == VersionsMode::On && missed > 0 {
        // The sentence stands without the names.
        let paths = repository.printable(tally.missed_paths.iter().take(missed as usize).cloned()).unwrap_or_default();
        let of = if paths.is_empty() { String::new() } else { format!(", most recently of {}", listed(&paths)) };
        parts.push(format!("it lacks {}{of}", count(missed, "earlier version")));
    }
    if let Source::Damaged(why) = settings.source {
        parts.push(why);
    }
    parts.extend(repository.failure.lock().as_ref().map(|why| format!("some contents may not be kept: {why}")));
    (!parts.is_empty()).then(|| parts.join("; "))
}

impl Job<'_> {
    fn busy_paths(&self) -> Result<Vec<api::WirePath>> {
        let mut paths: Vec<api::WirePath> = Vec::new();
        for drop in self.repository.early_drops().iter().filter(|drop| !drop.is_deleted) {
            paths.push((&self.opened(&drop.path)?).into());
        }
        paths.sort_by_key(api::WirePath::bytes);
        Ok(paths)
    }

    pub fn reply(&self) -> Result<api::VersionsReply> {
        let replaced_bytes = self.replaced_bytes_to_show()?;
        let state = self.versions.state_of(self.repository)?;
        let since = state.complete_since.map(|height| self.ledger.block(height)).transpose()?;
        let since_us = match since.flatten() {
            // After a date in the future, each block repeats it.
            Some(block) if block.header.time_us > api::now_us() => {
                let last = self.ledger.transaction_at(block.header.log_size.saturating_sub(1))?;
                last.map(|last| last.time_us)
            }
            block => block.map(|block| block.header.time_us),
        };

        let others = self.versions.repositories.deleted(&self.name)?.into_iter().filter(|id| *id != self.bucket.id);
        let deleted_bytes = others
            .filter_map(|id| self.versions.repositories.repository(&id).ok())
            .map(|other| other.packs.bytes())
            .sum();
        Ok(api::VersionsReply {
            v: api::V,
            bucket: self.name.clone(),
            replaced_bytes,
            automatic_space: self.repository.disk().share(),
            complete_since_time: since_us.map(api::time_of),
            deleted_bytes,
            snapshots: self.repository.kept_snapshots()?,
            busy: self.busy_paths()?,
            state,
        })
    }
}

impl Versions {
    /// The number of present contents that neither the local packs nor a store have.
    fn count_unkept(&self, repository: &Repository, tally: &Tally) -> Result<u64> {
        let all = self.repositories.replicas(&repository.id)?.into_iter().map(|replica| replica.sent());
        let current = all.filter(|sent| sent.is_surveyed && sent.until >= tally.followed);
        Ok(current.map(|sent| sent.lacking).fold(tally.unkept, u64::min))
    }

    pub fn state_of(&self, repository: &Repository) -> Result<api::VersionsState> {
        let (settings, tally) = (repository.settings(), repository.tally());
        let has_losses = repository.packs.has_losses()?;
        let is_on = settings.mode != VersionsMode::Off;
        if has_losses && is_on {
            self.repositories.changed(&repository.id);
        }
        let is_outdated = tally.needs_survey || has_losses || self.is_recount_due(&repository.id)?;
        let is_unsure = is_outdated || repository.lacks_needed_copies(&tally);
        let is_complete = settings.mode == VersionsMode::On && !is_unsure;
        let since = match tally.gap {
            _ if !is_complete || repository.failure.lock().is_some() || self.is_behind(repository, &tally)? => None,
            Some(index) => self.ledger.transaction_at(index)?,
            None => self.chain.logged(&repository.id)?,
        };
        let missed = if tally.missed_us >= settings.protected_since_us() { tally.missed } else { 0 };
        let replaced = repository.bytes_to_free();
        let only_offsite = self.repositories.bytes_offsite(&repository.id)?;
        Ok(api::VersionsState {
            mode: settings.mode,
            days: settings.days,
            space: repository.space(),
            is_capped: settings.is_capped(),
            bytes: repository.packs.bytes() + only_offsite,
            to_free: (replaced >= WORTH_FREEING && repository.is_disk_nearly_full()).then_some(replaced),
            only_offsite,
            complete_since: since.and_then(|logged| logged.block),
            not_kept: if is_on { self.count_unkept(repository, &tally)? } else { 0 },
            hold: self.holds.get(&repository.id)?,
            is_undecided: settings.source == Source::Nobody,
            problem: problem(repository, &tally, missed),
            dropped: repository.last_drop()?,
            // `Retention` adds them for clients.
            mounts: Vec::new(),
        })
    }

    /// What a bucket keeps, as far as that is counted. Without a keeper, it is counted first.
    ///
    /// # Errors
    /// The packs or the ledger cannot be read.
    pub fn state(&self, name: &BucketName) -> Result<api::VersionsState> {
        let repository = self.repositories.repository(&self.repositories.named(name)?)?;
        if self.run_mode == RunMode::Command && repository.settings().mode != VersionsMode::Off {
            let counted = Job::begin(self, &repository, &unwatched)
                .and_then(|job| job.count().and_then(|()| job.recount_if_asked()));
            *repository.failure.lock() = counted.err().map(|error| error.message);
        }
        if repository.packs.bytes() > 0
            && repository.is_disk_nearly_full()
            && let Ok(Some(job)) = Job::begin_if_free(self, &repository, &unwatched)
        {
            // The last estimate will do.
            drop(job.replaced_bytes());
        }
        self.state_of(&repository)
    }

    /// Whether present contents only wait for the keeper, or for the files of a copy that lags behind its home.
    pub fn is_storing(&self, name: &BucketName) -> Result<bool> {
        let id = self.repositories.named(name)?;
        let repository = self.repositories.repository(&id)?;
        let tally = repository.tally();
        let may_arrive = tally.obstacle == Obstacle::Unreadable && self.catalog.is_copy(&id)?;

        Ok(repository.lacks_needed_copies(&tally) && (tally.obstacle == Obstacle::None || may_arrive))
    }

    /// Whether it is a problem that present files have no repair copy.
    pub fn lacks_needed_copies(&self, name: &BucketName) -> Result<bool> {
        let repository = self.repositories.repository(&self.repositories.named(name)?)?;
        Ok(repository.lacks_needed_copies(&repository.tally()))
    }

    /// What to do about the present contents that are not kept.
    pub fn remedy(&self, name: &BucketName) -> Result<String> {
        let repository = self.repositories.repository(&self.repositories.named(name)?)?;
        Ok(match repository.obstacle(&repository.tally()) {
            Obstacle::None => format!("wizefs sync {name}"),
            Obstacle::Unreadable => format!("wizefs verify {name} names those files"),
            Obstacle::Disk => "free some space on the disk of the root folder".to_owned(),
            _ => format!(
                "wizefs bucket versions {name} --space auto or --space SIZE allows more space, and wizefs forget --content {name}/PATH erases the old versions of a path for good"
            ),
        })
    }

    /// As [`Versions::state`], up to the last block, and with the bytes of replaced contents.
    ///
    /// # Errors
    /// The same errors.
    pub fn show(&self, name: &BucketName) -> Result<api::VersionsReply> {
        let repository = self.repositories.repository(&self.repositories.named(name)?)?;
        let job = Job::begin(self, &repository, &unwatched)?;
        // A failure is part of the reply.
        drop(job.tend(Effort::Changes));
        job.reply()
    }

    /// Keep what has become final in one bucket or in all, and name the buckets where that is not possible.
    ///
    /// # Errors
    /// [`wizefs_api::error::Kind::BucketUnknown`].
    pub fn sync(&self, name: Option<&BucketName>) -> Result<Vec<api::NotKept>> {
        let buckets = name
            .map_or_else(|| Ok(self.repositories.all()), |name| self.repositories.named(name).map(|id| [id].into()))?;
        let mut found = Vec::new();
        for id in buckets {
            match self.sync_bucket(&id) {
                Ok(not_kept) => found.extend(not_kept),
                Err(error) => {
                    // A folder of which the ledger knows nothing belongs to no bucket.
                    let Some(known) = self.ledger.bucket(&id)? else { continue };
                    let bucket = BucketName::new(known.record.name.as_str())?;
                    found.push(api::NotKept {
                        bucket,
                        files: 0,
                        message: format!("its contents are not kept: {error}"),
                    });
                }
            }
        }
        Ok(found)
    }

    fn sync_bucket(&self, id: &BucketId) -> Result<Option<api::NotKept>> {
        let repository = self.repositories.repository(id)?;
        let job = Job::begin(self, &repository, &unwatched)?;
        // A failure is part of the problem.
        drop(job.tend(if self.run_mode == RunMode::Command { Effort::All } else { Effort::Changes }));
        let tally = repository.tally();
        let is_loss_open = tally.lost.count > 0 && self.buckets.has_lost_bytes(&job.name);
        let lost = is_loss_open.then(|| {
            format!(
                "it has lost {}, which wizefs problems names",
                count(tally.lost.count, "established or held content")
            )
        });
        let message = problem(&repository, &tally, tally.unreported)
            .into_iter()
            .chain(lost)
            .reduce(|one, other| format!("{one}; {other}"));
        let message = message.filter(|_| !job.bucket.record.closed);
        // If this fails, they are named again.
        drop(repository.save_tally(&Tally { unreported: 0, ..tally.clone() }, Vec::new()));
        Ok(message.map(|message| api::NotKept {
            bucket: job.name.clone(),
            files: tally.unreported + if repository.lacks_needed_copies(&tally) { tally.unkept } else { 0 },
            message,
        }))
    }

    /// A sentence for whoever has just stored a file, if its content should be kept and is not.
    pub fn warning(&self, name: &BucketName, path: &BucketPath) -> Option<Warning> {
        let bucket =
            self.buckets.bucket(name).ok().filter(|bucket| self.repositories.mode(&bucket.id) != VersionsMode::Off)?;
        let entry = self.ledger.entry(&bucket.id, &bucket.tree_path(path).ok()?).ok()??;
        let (size, blake3) = entry.leaf()?.content.file()?;
        let is_kept =
            || blake3.is_none_or(|blake3| self.repositories.is_kept(&bucket.id, size, &blake3).unwrap_or(false));
        let is_kept = is_kept() || self.tend(&bucket.id, Effort::Changes).is_ok() && is_kept();
        // After an error, it is better to warn.
        (!is_kept && self.lacks_needed_copies(name).unwrap_or(true))
            .then(|| warning::content_not_kept(&format!("{name}/{path}"), name))
    }
}
