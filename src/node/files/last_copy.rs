//! Keeps the role `write` from destroying the last copy of a content.

use crate::api::VersionsMode;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::versions::{Holds, Versions};
use crate::node::{Node, OpenBucket, errors};
use wizefs_fs::{BucketPath, FoundKind, Verified};

impl Node {
    /// Refuse to let such a client replace or remove a file that should have a version, and has none.
    pub(crate) fn expect_replaceable(&self, name: &BucketName, path: &BucketPath) -> Result<()> {
        if !crate::who::has_role_write() {
            return Ok(());
        }
        let bucket = self.bucket(name)?;
        let found = bucket.fs()?.inspect(path).map_err(errors::fs)?;
        if found.is_none_or(|found| found.kind != FoundKind::File || found.size == 0) {
            return Ok(());
        }

        let versions = Versions::of(self);
        if versions.mode(&bucket.id) != VersionsMode::On {
            // The owner has chosen to keep no old contents.
            return Holds::of(self).refuse(&bucket.id);
        }

        if self.has_version(&bucket, path)? {
            return Ok(());
        }
        let text = format!("{name}/{path} has no kept version, so the role write cannot replace or remove it");
        Err(Error::new(Kind::Unauthorised, text)
            .hint(format!("its owner sees why with wizefs bucket versions {name}, or wizefs verify {name}")))
    }

    /// This reads the file and its version, because either may differ from the record unnoticed.
    fn has_version(&self, bucket: &OpenBucket, path: &BucketPath) -> Result<bool> {
        let (recorded, present) = match self.get(&bucket.name, path) {
            Err(error) if error.kind == Kind::Damaged => return Ok(false),
            // Another client has just removed it.
            Err(error) if error.kind == Kind::FileMissing => return Ok(true),
            found => found?,
        };

        let versions = Versions::of(self);
        let is_intact = |content: Verified| std::io::copy(&mut content.reader(), &mut std::io::sink()).is_ok();
        Ok(is_intact(present)
            && versions.warning(&bucket.name, path).is_none()
            && versions.open(&bucket.id, recorded.recorded_size, &recorded.blake3).is_ok_and(is_intact))
    }
}
