//! Extended attributes of encrypted buckets. Those of `user.` are encrypted. The others belong to the system, which must be able to
//! read them: access control lists, capabilities, security labels.

use super::fs::SealedFs;
use crate::bucket::Metadata;
use crate::cipher::{BucketKeys, Label};
use crate::error::{FsError, FsResult};
use crate::vfs::{Ino, ReadFs, Vfs};
use rustix::fs::XattrFlags;
use rustix::io::Errno;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::{OsStrExt, OsStringExt};

pub(super) const USER: &[u8] = b"user.";
/// Longest name of an extended attribute.
const NAME_MAX: usize = 255;

impl SealedFs {
    /// The stored name of an attribute, and its name without `user.` if it is encrypted.
    fn attribute<'a>(&self, name: &'a OsStr) -> FsResult<(OsString, Option<&'a [u8]>)> {
        let Some(own) = name.as_bytes().strip_prefix(USER) else { return Ok((name.to_owned(), None)) };
        let stored = [USER, self.keys.seal_text(own, Label::Attribute).as_bytes()].concat();
        if stored.len() > NAME_MAX {
            return Err(FsError::os("the name of the attribute is too long for an encrypted bucket", Errno::RANGE));
        }
        Ok((OsString::from_vec(stored), Some(own)))
    }

    pub(super) fn attribute_value(&self, ino: Ino, name: &OsStr) -> FsResult<Vec<u8>> {
        let (stored, own) = self.attribute(name)?;
        let value = self.inner.getxattr(ino, &stored)?;
        let Some(own) = own else { return Ok(value) };
        let opened = self.keys.open_value(own, &value);
        opened.map_err(|error| FsError::Damaged(format!("the attribute {}: {error}", name.display())))
    }

    pub(super) fn attribute_names(&self, ino: Ino) -> FsResult<Vec<u8>> {
        let stored = self.inner.listxattr(ino)?;
        let mut names = Vec::with_capacity(stored.len());
        for name in stored.split(|byte| *byte == 0).filter(|name| !name.is_empty()) {
            match name.strip_prefix(USER).map(|own| self.keys.open_text(own, Label::Attribute)) {
                None => names.extend_from_slice(name),
                Some(Ok(own)) => names.extend([USER, &own].concat()),
                // It was not stored by this bucket.
                Some(Err(_)) => continue,
            }
            names.push(0);
        }
        Ok(names)
    }

    pub(super) fn set_attribute(&self, ino: Ino, name: &OsStr, value: &[u8], flags: XattrFlags) -> FsResult<()> {
        let (stored, own) = self.attribute(name)?;
        match own {
            Some(own) => self.inner.setxattr(ino, &stored, &self.keys.seal_value(own, value), flags),
            None => self.inner.setxattr(ino, &stored, value, flags),
        }
    }

    pub(super) fn remove_attribute(&self, ino: Ino, name: &OsStr) -> FsResult<()> {
        self.inner.removexattr(ino, &self.attribute(name)?.0)
    }
}

impl BucketKeys {
    /// Decrypt the extended attributes in stored metadata. Those that this bucket has not stored are left out, as in its mount.
    pub fn open_xattrs(&self, metadata: &mut Metadata) {
        let stored: Vec<_> = metadata.xattrs.extract_if(.., |name, _| name.starts_with(USER)).collect();
        for (name, value) in stored {
            if let Ok(own) = self.open_text(&name[USER.len()..], Label::Attribute)
                && let Ok(value) = self.open_value(&own, &value)
            {
                metadata.xattrs.insert([USER, &own].concat(), value);
            }
        }
    }
}
