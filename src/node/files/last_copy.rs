//! Keeps the role `write` from destroying the last copy of a content.

use super::establish;
use crate::api::VersionsMode;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::versions::{Holds, Versions};
use crate::node::{Node, errors};
use wizefs_fs::{BucketPath, FoundKind};

impl Node {
    /// Refuse to let such a client replace or remove a file that should have a version, and has none.
    pub(super) fn expect_replaceable(&self, name: &BucketName, path: &BucketPath) -> Result<()> {
        if crate::who::may_destroy() {
            return Ok(());
        }
        let bucket = self.bucket(name)?;
        let found = bucket.fs()?.inspect(path).map_err(errors::fs)?;
        if found.is_none_or(|found| found.kind != FoundKind::File) {
            return Ok(());
        }

        let versions = Versions::of(self);
        if versions.mode(&bucket.id) != VersionsMode::On {
            // The owner has chosen to keep no old contents.
            return Holds::of(self).refuse(&bucket.id);
        }

        // A program may have saved the file a moment ago.
        establish(&*bucket.fs()?, path)?;
        if versions.warning(name, path).is_none() {
            return Ok(());
        }
        let text = format!("{name}/{path} has no kept version, so the role write cannot replace or remove it");
        Err(Error::new(Kind::Unauthorised, text)
            .hint(format!("its owner sees why with: wizefs bucket versions {name}")))
    }
}
