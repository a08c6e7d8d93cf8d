//! A folder that has outlasted its root or its ledger. A rescue changes no file in it, because it may be newer than the backup.

use super::Copier;
use std::ffi::OsStr;
use std::fs::File;
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_api::{self as api, ForeignChange, warning};
use wizefs_datadir::registry::BucketConf;
use wizefs_datadir::root::rows::bucket_key;
use wizefs_datadir::text_file;
use wizefs_fs::Restoring;
use wizefs_ledger::{BucketId, Entry, TreePath};
use wizefs_storage::buckets::identity::Backing;
use wizefs_storage::buckets::notices::SURVIVED;
use wizefs_storage::buckets::rights::{RightsAt, top_folder};
use wizefs_storage::catalog::conf::bucket_id;
use wizefs_storage::catalog::mountpoint::our_mounts;
use wizefs_storage::files::foreign::Foreign;

/// How the recorded files look in a folder.
#[derive(Default)]
struct Likeness {
    recorded: u64,
    present: u64,
    equal: u64,
    /// Those with an earlier content.
    older: u64,
}

/// `None` for a file that cannot be read.
fn hash_of(path: &Path) -> Option<[u8; 32]> {
    Some(blake3::Hasher::new().update_reader(File::open(path).ok()?).ok()?.finalize().into())
}

/// A folder that cannot be read has none.
fn count_files(folder: &Path) -> u64 {
    let count = |entry: std::fs::DirEntry| match entry.file_type() {
        Ok(kind) if kind.is_dir() => count_files(&entry.path()),
        kind => u64::from(kind.is_ok_and(|kind| kind.is_file())),
    };
    std::fs::read_dir(folder).into_iter().flatten().flatten().map(count).sum()
}

impl Copier {
    /// Whether the path of an adopted folder still leads to its files, and not to an old backup or to something else. `identity` is
    /// the `backing.json` of the old root.
    pub fn has_survived(&self, saved: &BucketConf, identity: &[u8]) -> Result<bool> {
        let (name, bucket) = self.catalog.bucket_by_id(&bucket_id(saved)?)?;
        if self.catalog.registry.lock().contains(&name) {
            return self.is_taken_back(&bucket.id);
        }

        let folder = &saved.originpath;
        let root = self.root.path();
        if saved.kind()? != BucketKind::Loopback || folder.starts_with(root) || root.starts_with(folder) {
            return Ok(false);
        }
        // If the mount of a killed node stays, the next line finds it.
        drop(wizefs_fs::clear_stale_mount(folder));
        if our_mounts()?.contains(folder) || !folder.is_dir() || bucket.record.owner != *self.ledger.own().public() {
            return Ok(false);
        }

        if Backing::of(&self.buckets, saved).has_identity(identity) {
            // An empty one is filled.
            return Ok(std::fs::read_dir(folder)
                .into_iter()
                .flatten()
                .flatten()
                .any(|it| it.file_name() != "lost+found"));
        }
        let Likeness { recorded, present, equal, older } = self.likeness(saved)?;
        Ok(present == recorded && older == 0 && equal > 0 && 2 * equal >= recorded)
    }

    fn is_taken_back(&self, id: &BucketId) -> Result<bool> {
        Ok(self.ledger.local(&bucket_key(id, SURVIVED, &[]))?.is_some())
    }

    /// The number of files in which a folder differs from the ledger. It needs no key.
    pub fn count_differences(&self, conf: &BucketConf) -> Result<u64> {
        let Likeness { recorded, present, equal, .. } = self.likeness(conf)?;
        Ok(recorded - equal + count_files(&conf.originpath).saturating_sub(present))
    }

    /// Move the files of a bucket with an own folder back from `former`, where that folder was set aside. Returns its settings
    /// if they were there.
    pub fn move_survivor_back(&self, saved: &BucketConf, former: &Path) -> Result<Option<BucketConf>> {
        let (name, bucket) = self.catalog.bucket_by_id(&bucket_id(saved)?)?;
        if self.catalog.registry.lock().contains(&name) {
            return self.is_taken_back(&bucket.id)?.then(|| self.catalog.conf(&name)).transpose();
        }
        // Without its settings, the folder stays where it is, and the bucket comes from the store.
        let conf = std::fs::read(former.join("wizefs.conf")).ok();
        let conf = conf.and_then(|bytes| text_file::json::<BucketConf>(&bytes).ok());
        let is_same = conf.is_some_and(|conf| conf.id == saved.id && !conf.adopted);
        if !is_same || saved.kind()? != BucketKind::Loopback || bucket.record.owner != *self.ledger.own().public() {
            return Ok(None);
        }

        let own = self.catalog.registry.lock().own_backing(&name, BucketKind::Loopback);
        let files = former.join(own.file_name().unwrap_or_default());
        if files.exists() {
            self.catalog.registry.lock().make_state_dir(&name)?;
            std::fs::rename(&files, &own)
                .map_err(|e| Error::io(Kind::Root, format!("cannot move {} back", files.display()), &e))?;
        }
        Ok(own.is_dir().then(|| BucketConf { originpath: own, ..saved.clone() }))
    }

    fn likeness(&self, saved: &BucketConf) -> Result<Likeness> {
        let mut likeness = Likeness::default();
        let id = bucket_id(saved)?;
        let visited = self.ledger.entries(&id, &mut |path, entry| {
            let Some((leaf, (_, blake3))) = entry.leaf().zip(entry.hashed()) else { return ControlFlow::Continue(()) };
            let file = saved.originpath.join(OsStr::from_bytes(path.as_bytes()));
            likeness.recorded += 1;

            if let Ok(found) = file.symlink_metadata()
                && found.is_file()
            {
                let hash = hash_of(&file);
                let mtime_ns = found.mtime().saturating_mul(1_000_000_000).saturating_add(found.mtime_nsec());
                let is_version = |hash: [u8; 32]| self.repositories.is_kept(&id, found.len(), &hash).unwrap_or(true);

                likeness.present += 1;
                if hash == Some(blake3) {
                    likeness.equal += 1;
                } else if mtime_ns < leaf.mtime_ns || hash.is_some_and(is_version) {
                    likeness.older += 1;
                }
            }
            ControlFlow::Continue(())
        });
        Ok(visited.map(|()| likeness)?)
    }

    /// Give a bucket its folder back.
    pub fn take_back(&self, saved: &BucketConf) -> Result<()> {
        let name = &saved.origin;
        let id = bucket_id(saved)?;
        if !self.catalog.registry.lock().contains(name) {
            self.catalog.registry.lock().make_state_dir(name)?;
            let row = (bucket_key(&id, SURVIVED, &[]), Some(api::now_us().to_be_bytes().to_vec()));
            self.ledger.write_local(&[row])?;
            self.migrations.seed_table(&id, &*self.buckets.sink_of(saved)?)?;
            self.end_copy(name, &id)?;
            Backing::of(&self.buckets, saved).remember()?;
            self.catalog.registry.lock().put_bucket(saved)?;
        }

        // A folder in the root is no copy, and an encrypted one cannot be opened yet.
        if !saved.adopted {
            return Ok(());
        }
        let warning = match self.paths_with_other_access(saved) {
            Ok(paths) if paths.is_empty() => return Ok(()),
            Ok(paths) => warning::access_differs(&paths),
            Err(error) => warning::access_not_compared(name, &error),
        };
        self.buckets.note_warnings(name, [warning])
    }

    /// A copy that was made without `cp -a` has the right contents, but may be open to other accounts.
    fn paths_with_other_access(&self, saved: &BucketConf) -> Result<Vec<String>> {
        let (name, bucket) = self.catalog.bucket_by_id(&bucket_id(saved)?)?;
        let past = self.readers.past_of(&bucket.id)?;
        let rights = RightsAt::new(&self.buckets, &past, past.end())?;
        let open = self.buckets.stored_bucket(&name)?;
        let files = Restoring::of(&open.fs()?.stored())?;

        let mut paths: Vec<String> = Vec::new();
        let mut compare = |path: &TreePath, entry: &Entry| -> Result<()> {
            // The comparison of the contents names a missing entry.
            let Ok(present) = files.metadata(&wizefs_storage::ledger_paths::bucket_path(path)?) else { return Ok(()) };
            let wanted = rights.of(&self.buckets, path, entry, None)?;
            if wanted.is_listed && (present.mode != wanted.metadata.mode || !present.has_accounts_of(&wanted.metadata))
            {
                paths.push(format!("{name}/{path}"));
            }
            Ok(())
        };

        compare(&TreePath::root(), &top_folder(&bucket.id, bucket.record.mode))?;
        self.migrations.each_entry(&bucket.id, &mut compare)?;
        Ok(paths)
    }

    /// The disk on which a folder with this identity was, if it is not mounted.
    pub fn absent_disk(identity: &[u8]) -> Result<Option<PathBuf>> {
        Backing::absent_disk(identity)
    }

    /// How an adopted folder differs from the ledger. Its edits are kept as foreign versions.
    pub fn later_changes(&self, name: &BucketName) -> Result<Vec<ForeignChange>> {
        let foreign = Foreign::of(&self.files, name)?;
        foreign.keep_edits()?;
        Ok(foreign.review(self.buckets.findings(name).findings)?.changes)
    }
}
