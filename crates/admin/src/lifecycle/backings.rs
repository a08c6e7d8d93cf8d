//! Gives a bucket another backing: one that has moved, or one that has replaced it.

use super::Lifecycle;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_storage::buckets::identity::Backing;
use wizefs_storage::catalog::backing;
use wizefs_storage::mounts::guard::Guard;

impl Lifecycle {
    /// Give an adopted folder another path, whatever is there.
    pub fn move_backing(&self, name: &BucketName, folder: &Path) -> Result<()> {
        let _one_at_a_time = self.catalog.lifecycle.lock();
        let conf = self.catalog.conf(name)?;
        self.buckets.refuse_mounted(name)?;
        if !Backing::of(&self.buckets, &conf).is_adopted_folder()? || !folder.is_absolute() {
            return Err(Error::new(Kind::Usage, "only an adopted folder can get another path, which must be absolute"));
        }
        self.mounts.note_path(&conf, folder).map(drop)
    }

    /// Accept what is now at the path of a backing.
    pub fn accept_backing(&self, name: &BucketName) -> Result<()> {
        let _one_at_a_time = self.catalog.lifecycle.lock();
        let conf = self.catalog.conf(name)?;
        let backing = Backing::of(&self.buckets, &conf);
        self.buckets.refuse_mounted(name)?;
        let folder = &conf.originpath;
        if !backing::is_there(&conf)? {
            let error = Error::new(Kind::FileMissing, format!("{} does not exist", folder.display()));
            return Err(error.hint("create or restore it, and run this command again"));
        }

        Guard::release_at(&self.mounts, folder);
        backing.prepare_replacement()?;
        backing.remember()?;
        // The caller mounts it next, perhaps with other options.
        self.mounts.attempts.end(name);
        Ok(())
    }
}
