//! Makes the files of a bucket again from its packs, on a machine that has only the ledger. They are filled as those of a copy are.

use super::Copier;
use super::mirror::Pass;
use std::ops::ControlFlow;
use std::sync::atomic::Ordering;
use wizefs_api::error::{Error, Result};
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_api::warning::{self, Warning};
use wizefs_datadir::registry::BucketConf;
use wizefs_ledger::{BucketId, TreePath};
use wizefs_storage::buckets::follower;
use wizefs_storage::buckets::identity::Backing;
use wizefs_storage::catalog::check_files::Target;
use wizefs_storage::catalog::conf::bucket_id;
use wizefs_storage::chain::marks::is_foreign;

/// Files of this size come last, so that their packs arrive while the others are made.
pub(super) const LARGE_BYTES: u64 = 64 << 20;

impl Copier {
    /// Give a bucket an empty folder, which is a copy until [`Copier::end_refill`]. An adopted one gets its path if that is free.
    pub fn begin_refill(&self, saved: &BucketConf) -> Result<BucketConf> {
        let name = &saved.origin;
        if self.catalog.registry.lock().contains(name) {
            return self.resume_refill(self.catalog.conf(name)?);
        }
        self.mark_for_refill(&bucket_id(saved)?)?;
        self.catalog.registry.lock().make_state_dir(name)?;
        let make = |path| wizefs_storage::catalog::backing::make(BucketKind::Loopback, path);
        let is_usable = |path| {
            let entries = || std::fs::read_dir(path).map_or(usize::MAX, |entries| entries.take(2).count());
            // A new file system has this empty folder, which fsck makes again.
            let is_empty =
                || entries() == 0 || entries() == 1 && std::fs::remove_dir(saved.originpath.join("lost+found")).is_ok();
            make(path).is_ok() && is_empty() && rustix::fs::access(path, rustix::fs::Access::WRITE_OK).is_ok()
        };
        let path = saved.originpath.as_path();
        let is_outside = !path.starts_with(self.root.path()) && !self.root.path().starts_with(path);
        let adopted = saved.adopted && saved.kind()? == BucketKind::Loopback && is_outside && is_usable(path);
        let own = self.catalog.registry.lock().own_backing(name, BucketKind::Loopback);
        let backing = if adopted { path.to_owned() } else { make(&own).map(|()| own.clone())? };
        let conf = BucketConf::new(name.clone(), BucketKind::Loopback, backing, adopted);
        let conf =
            BucketConf { id: saved.id.clone(), importing: false, site: saved.site.clone(), role: saved.role, ..conf };
        // An empty folder would otherwise count as the mountpoint of a missing disk.
        Backing::of(&self.buckets, &conf).remember()?;
        self.catalog.registry.lock().put_bucket(&conf).map(|()| conf)
    }

    /// Note that all files of a bucket must be made again.
    pub fn mark_for_refill(&self, id: &BucketId) -> Result<()> {
        let ledger = &self.ledger;
        let rows = follower::rows_of_new_copy(id, ledger.size());
        Ok(ledger.write_local(&rows).and_then(|()| ledger.sync())?)
    }

    /// During an interruption, people may have worked in an adopted folder or replaced its disk. So all paths are compared again.
    fn resume_refill(&self, conf: BucketConf) -> Result<BucketConf> {
        if conf.adopted && self.needs_refill(&conf)? {
            let backing = Backing::of(&self.buckets, &conf);
            if backing.lacks_disk() {
                backing.require()?;
            }
            wizefs_storage::catalog::backing::make(BucketKind::Loopback, &conf.originpath)?;
            backing.remember()?;
            let row = follower::to_do(&bucket_id(&conf)?, &[], follower::ToDo::Deep);
            self.ledger.write_local(&[row])?;
        }
        Ok(conf)
    }

    /// Whether a bucket still has paths that are not what the ledger says.
    pub fn needs_refill(&self, conf: &BucketConf) -> Result<bool> {
        self.catalog.is_copy(&bucket_id(conf)?)
    }

    /// Return the recorded tree to its last snapshot, before any file is made.
    pub fn prepare_refill(&self, conf: &BucketConf) -> Result<()> {
        let (name, bucket) = self.catalog.bucket_by_id(&bucket_id(conf)?)?;
        if bucket.record.owner == *self.ledger.own().public() {
            self.buckets.note_warnings(&name, self.roll_back(&name, &bucket, false)?)?;
        }
        Ok(())
    }

    /// Make each path what the ledger says. Returns those that failed, and why.
    pub fn refill(&self, conf: &BucketConf) -> Result<Vec<(String, Error)>> {
        let (name, bucket) = self.catalog.bucket_by_id(&bucket_id(conf)?)?;
        let is_small = |path: &TreePath| {
            let entry = self.ledger.entry(&bucket.id, path).ok().flatten();
            entry.and_then(|entry| entry.leaf()?.content.file()).is_none_or(|(size, _)| size < LARGE_BYTES)
        };
        let pass = Pass::new(self, &name, &bucket)?;
        follower::following(|| pass.run_for(&is_small).and_then(|_| pass.run()))?;
        if let Some(folder) = pass.replaced_folder() {
            self.buckets.note_warnings(&name, [warning::changed_during_rescue(&name, &folder)])?;
        }
        let problems = self.local_copies.problems.lock().remove(&bucket.id).unwrap_or_default();
        Ok(problems.into_iter().map(|(path, error)| (format!("{name}/{path}"), error)).collect())
    }

    /// Let a bucket of this node be changed again. That of another node stays a copy.
    pub fn end_refill(&self, conf: &BucketConf, is_whole: bool) -> Result<()> {
        let (name, bucket) = self.catalog.bucket_by_id(&bucket_id(conf)?)?;
        if bucket.record.owner != *self.ledger.own().public() {
            return Ok(());
        }
        self.buckets.note_warnings(&name, follower::following(|| self.give_final_rights(&name, &bucket, false))?)?;
        self.buckets.note_warnings(&name, self.foreign_files(&name, &bucket)?)?;
        if !is_whole {
            self.local_copies.note_unchecked(&bucket.id)?;
        }
        self.mounts.switch_role(&name, &|| self.end_copy(&name, &bucket.id))
    }

    /// A warning if files have come back that nobody vouches for. The next check lists them.
    fn foreign_files(&self, name: &BucketName, bucket: &wizefs_ledger::Bucket) -> Result<Option<Warning>> {
        let past = self.readers.past_of(&bucket.id)?;
        let mut paths: Vec<String> = Vec::new();
        let walked = past.walk(&self.ledger, past.end(), &TreePath::root(), &mut |path, entry| {
            paths.extend(is_foreign(entry).then(|| format!("{name}/{path}")));
            ControlFlow::Continue(())
        });
        walked?;
        if paths.is_empty() {
            return Ok(None);
        }

        self.catalog.request_check(&Target::Files(name.clone()));
        Ok(Some(warning::already_foreign(&super::rollback::named(bucket, &paths))))
    }

    /// The number of paths that were brought up to date since the node started.
    pub fn updated(&self) -> u64 {
        self.local_copies.updated.load(Ordering::Relaxed)
    }
}
