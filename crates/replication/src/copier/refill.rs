//! Makes the files of a bucket again from its packs, on a machine that has only the ledger. They are filled as those of a copy are.

use super::Copies;
use super::mirror::Pass;
use super::sink;
use crate::error::Result;
use crate::name::{BucketKind, BucketName};
use crate::node::buckets::conf::bucket_id;
use crate::node::buckets::identity::Backing;
use crate::node::chain::marks::is_foreign;
use crate::node::health::check_times::{CheckTimes, Target};
use crate::registry::BucketConf;
use crate::warning::{self, Warning};
use std::ops::ControlFlow;
use std::sync::atomic::Ordering;
use wizefs_ledger::{BucketId, TreePath};

/// Files of this size come last, so that their packs arrive while the others are made.
pub(super) const LARGE_BYTES: u64 = 64 << 20;

impl Copies<'_> {
    /// Give a bucket an empty folder, which is a copy until [`Copies::end_refill`]. An adopted one gets its path if that is free.
    pub(crate) fn begin_refill(&self, saved: &BucketConf) -> Result<BucketConf> {
        let name = &saved.origin;
        if self.node.registry.lock().contains(name) {
            return self.resume_refill(self.node.conf(name)?);
        }
        self.mark_for_refill(&bucket_id(saved)?)?;
        self.node.registry.lock().make_state_dir(name)?;
        let make = |path| crate::node::buckets::backing::make(BucketKind::Loopback, path);
        let is_usable = |path| {
            let entries = || std::fs::read_dir(path).map_or(usize::MAX, |entries| entries.take(2).count());
            // A new file system has this empty folder, which fsck makes again.
            let is_empty =
                || entries() == 0 || entries() == 1 && std::fs::remove_dir(saved.originpath.join("lost+found")).is_ok();
            make(path).is_ok() && is_empty() && rustix::fs::access(path, rustix::fs::Access::WRITE_OK).is_ok()
        };
        let path = saved.originpath.as_path();
        let is_outside = !path.starts_with(self.node.root.path()) && !self.node.root.path().starts_with(path);
        let adopted = saved.adopted && saved.kind()? == BucketKind::Loopback && is_outside && is_usable(path);
        let own = self.node.registry.lock().own_backing(name, BucketKind::Loopback);
        let backing = if adopted { path.to_owned() } else { make(&own).map(|()| own.clone())? };
        let conf = BucketConf::new(name.clone(), BucketKind::Loopback, backing, adopted);
        let conf =
            BucketConf { id: saved.id.clone(), importing: false, site: saved.site.clone(), role: saved.role, ..conf };
        // An empty folder would otherwise count as the mountpoint of a missing disk.
        Backing::of(self.node, &conf).remember()?;
        self.node.registry.lock().put_bucket(&conf).map(|()| conf)
    }

    /// Note that all files of a bucket must be made again.
    pub(in crate::node) fn mark_for_refill(&self, id: &BucketId) -> Result<()> {
        let ledger = &self.node.ledger;
        let rows = sink::rows_of_new_copy(id, ledger.size());
        Ok(ledger.write_local(&rows).and_then(|()| ledger.sync())?)
    }

    /// During an interruption, people may have worked in an adopted folder or replaced its disk. So all paths are compared again.
    fn resume_refill(&self, conf: BucketConf) -> Result<BucketConf> {
        if conf.adopted && self.needs_refill(&conf)? {
            let backing = Backing::of(self.node, &conf);
            if backing.lacks_disk() {
                backing.require()?;
            }
            crate::node::buckets::backing::make(BucketKind::Loopback, &conf.originpath)?;
            backing.remember()?;
            let row = sink::to_do(&bucket_id(&conf)?, &[], sink::ToDo::Deep);
            self.node.ledger.write_local(&[row])?;
        }
        Ok(conf)
    }

    /// Whether a bucket still has paths that are not what the ledger says.
    pub(crate) fn needs_refill(&self, conf: &BucketConf) -> Result<bool> {
        self.is_copy(&bucket_id(conf)?)
    }

    /// Return the recorded tree to its last snapshot, before any file is made.
    pub(crate) fn prepare_refill(&self, conf: &BucketConf) -> Result<()> {
        let (name, bucket) = self.bucket_by_id(&bucket_id(conf)?)?;
        if bucket.record.owner == *self.node.wallet.public() {
            self.note_warnings(&name, self.roll_back(&name, &bucket, false)?)?;
        }
        Ok(())
    }

    /// Make each path what the ledger says. Returns those that failed, and why.
    pub(crate) fn refill(&self, conf: &BucketConf) -> Result<Vec<(String, crate::error::Error)>> {
        let (name, bucket) = self.bucket_by_id(&bucket_id(conf)?)?;
        let is_small = |path: &TreePath| {
            let entry = self.node.ledger.entry(&bucket.id, path).ok().flatten();
            entry.and_then(|entry| entry.leaf()?.content.file()).is_none_or(|(size, _)| size < LARGE_BYTES)
        };
        let pass = Pass::new(self, &name, &bucket)?;
        sink::following(|| pass.run_for(&is_small).and_then(|_| pass.run()))?;
        if let Some(folder) = pass.replaced_folder() {
            self.note_warnings(&name, [warning::changed_during_rescue(&name, &folder)])?;
        }
        let problems = self.state.problems.lock().remove(&bucket.id).unwrap_or_default();
        Ok(problems.into_iter().map(|(path, error)| (format!("{name}/{path}"), error)).collect())
    }

    /// Let a bucket of this node be changed again. That of another node stays a copy.
    pub(crate) fn end_refill(&self, conf: &BucketConf, is_whole: bool) -> Result<()> {
        let (name, bucket) = self.bucket_by_id(&bucket_id(conf)?)?;
        if bucket.record.owner != *self.node.wallet.public() {
            return Ok(());
        }
        self.note_warnings(&name, sink::following(|| self.give_final_rights(&name, &bucket, false))?)?;
        self.note_warnings(&name, self.foreign_files(&name, &bucket)?)?;
        if !is_whole {
            self.note_unchecked(&bucket.id)?;
        }
        self.node.switch_role(&name, &|| self.end_copy(&name, &bucket.id))
    }

    /// A warning if files have come back that nobody vouches for. The next check lists them.
    fn foreign_files(&self, name: &BucketName, bucket: &wizefs_ledger::Bucket) -> Result<Option<Warning>> {
        let past = self.past_of(&bucket.id)?;
        let mut paths: Vec<String> = Vec::new();
        let walked = past.walk(&self.node.ledger, past.end(), &TreePath::root(), &mut |path, entry| {
            paths.extend(is_foreign(entry).then(|| format!("{name}/{path}")));
            ControlFlow::Continue(())
        });
        walked?;
        if paths.is_empty() {
            return Ok(None);
        }

        CheckTimes::of(self.node).request(&Target::Files(name.clone()));
        Ok(Some(warning::already_foreign(&super::rollback::named(bucket, &paths))))
    }

    /// The number of paths that were brought up to date since the node started.
    pub(crate) fn updated(&self) -> u64 {
        self.state.updated.load(Ordering::Relaxed)
    }
}
