//! Keeps the role `write` from destroying the last copy of a content.

use crate::api::VersionsMode;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::versions::{Holds, Versions};
use crate::node::{Node, errors};
use wizefs_fs::{BucketPath, FoundKind};

impl Node {
    /// Refuse to let such a client replace or remove a file that should have a version, and has none.
    pub(crate) fn expect_replaceable(&self, name: &BucketName, path: &BucketPath) -> Result<()> {
        if crate::who::may_destroy() {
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

        if self.is_as_recorded(name, path)? && versions.warning(name, path).is_none() {
            return Ok(());
        }
        let text = format!("{name}/{path} has no kept version, so the role write cannot replace or remove it");
        Err(Error::new(Kind::Unauthorised, text)
            .hint(format!("its owner sees why with wizefs bucket versions {name}, or wizefs verify {name}")))
    }

    /// This reads the file, because its times do not show every change.
    fn is_as_recorded(&self, name: &BucketName, path: &BucketPath) -> Result<bool> {
        let content = match self.get(name, path) {
            Err(error) if error.kind == Kind::Damaged => return Ok(false),
            // Another client has just removed it.
            Err(error) if error.kind == Kind::FileMissing => return Ok(true),
            found => found?.1,
        };
        Ok(std::io::copy(&mut content.reader(), &mut std::io::sink()).is_ok())
    }
}
