//! Released methods that [`Restoring::write`] has replaced. Programs may still use them.

use super::{Observed, Replacing, Restoring, Source};
use crate::bucket::{Attributes, Metadata};
use crate::error::FsResult;
use crate::path::BucketPath;
use crate::stream::now_us;
use rustix::io::Errno;
use std::io::Read;

#[doc(hidden)]
impl Restoring {
    pub fn put(
        &self,
        path: &BucketPath,
        attributes: Attributes,
        replaced: Option<&Observed>,
        data: &mut dyn Read,
    ) -> FsResult<()> {
        // A free path has no extended attributes to keep.
        let metadata = self.metadata(path).unwrap_or_default().with(attributes);
        self.write(path, Source::Bytes(data), &metadata, replaced.into()).map(drop)
    }

    pub fn make_symlink(&self, path: &BucketPath, target: &[u8], attributes: Attributes) -> FsResult<()> {
        self.write(path, Source::Symlink(target), &Metadata::default().with(attributes), Replacing::Nothing).map(drop)
    }

    pub fn make_dir(&self, path: &BucketPath, mode: u32) -> FsResult<()> {
        let (parent, _) = path.split_last().ok_or(Errno::ISDIR)?;
        self.stored.inspect(&parent)?;
        let Metadata { uid, gid, .. } = self.metadata(&parent)?;
        let attributes = Attributes { mode, uid, gid, mtime_ns: now_us() as i64 * 1000 };
        self.write(path, Source::Folder, &Metadata::default().with(attributes), Replacing::Nothing).map(drop)
    }

    pub fn set_dir_mode(&self, path: &BucketPath, mode: u32) -> FsResult<()> {
        self.stored.inspect(path)?;
        self.write(path, Source::Present, &Metadata { mode, ..self.metadata(path)? }, Replacing::Anything).map(drop)
    }

    pub fn set_attributes(&self, file: &Observed, attributes: Attributes) -> FsResult<()> {
        let path = &file.found.path;
        self.write(path, Source::Present, &self.metadata(path)?.with(attributes), Replacing::Unchanged(file)).map(drop)
    }
}
