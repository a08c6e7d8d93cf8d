//! Excludes the places in an adopted folder that do not belong to it: other FUSE mounts, and what cannot be read.

use super::Excluder;
use crate::buckets::open_bucket::OpenBucket;
use crate::catalog::{backing, mountpoint};
use crate::exclusions::Exclusions;
use crate::files::foreign::FOLDER_OF_FSCK;
use crate::ledger_paths::tree_path;
use std::os::unix::ffi::OsStrExt;
use wizefs_api::ExclusionsRequest;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::{BucketPath, Exclusion, fuse_mounts_in, mount_table};

impl Excluder<'_> {
    /// Call this before the folder is read. A FUSE mount may show decrypted files, which must not get into the versions.
    ///
    /// # Errors
    /// Such a mount cannot be excluded.
    pub fn exclude_other_places(&self, bucket: &OpenBucket) -> Result<()> {
        let conf = self.files.catalog.conf(self.name)?;
        if !backing::is_possible(&conf) || self.files.catalog.follows(&conf)? {
            return Ok(());
        }

        let fsck = wizefs_api::name::bucket_path(FOLDER_OF_FSCK)?;
        if bucket.fs()?.list(&fsck).is_err_and(|error| error.errno() == rustix::io::Errno::ACCESS) {
            self.exclude_unreadable(bucket, vec![fsck]);
        }

        let folder = mountpoint::real(&conf.originpath);
        let table = mount_table().map_err(|e| Error::io(Kind::Fuse, "cannot read /proc/self/mountinfo", &e))?;
        let mounts =
            fuse_mounts_in(&table, &folder).into_iter().filter_map(|it| it.mountpoint.strip_prefix(&folder).ok());
        let mounts =
            mounts.map(|path| wizefs_api::name::bucket_path(path.as_os_str().as_bytes())).collect::<Result<_>>()?;
        self.exclude_once(bucket, mounts).map_err(|error| {
            let message = format!("another FUSE mount in {} cannot be excluded: {error}", folder.display());
            Error { message, ..error }
        })
    }

    pub fn exclude_unreadable(&self, bucket: &OpenBucket, paths: Vec<BucketPath>) {
        if let Err(error) = self.exclude_once(bucket, paths) {
            // A check reports them then.
            tracing::warn!(bucket = %self.name, %error, "paths that cannot be read are not excluded");
        }
    }

    /// A path stays included if files are recorded below it, or if the owner has ended its exclusion before.
    fn exclude_once(&self, bucket: &OpenBucket, paths: Vec<BucketPath>) -> Result<()> {
        let exclusions = Exclusions::of(&self.files.buckets, &bucket.id)?;
        let periods = exclusions.periods();

        let mut add: Vec<String> = Vec::new();
        for path in paths.iter().filter(|path| !exclusions.covers(path.as_bytes(), true)) {
            let pattern = Exclusion::pattern_of(path);
            let below = self.files.ledger.list(&bucket.id, &tree_path(path)?)?;
            if below.unwrap_or_default().is_empty() && periods.iter().all(|(known, ..)| *known != pattern) {
                add.push(pattern);
            }
        }
        if add.is_empty() { Ok(()) } else { self.change(&ExclusionsRequest { add, remove: Vec::new() }).map(drop) }
    }
}
