//! Reads the folder that is copied into an encrypted bucket: an ordinary one, or the stored files of a bucket with the same key.

use super::attributes::USER;
use super::bucket::KEY_FILE;
use super::damage::Damage;
use super::detect::{has_records, has_stored_name};
use super::disk::Disk;
use super::strays::names_for;
use crate::cipher::{BucketKeys, Label, RECORD_BYTES, TEXT_BYTES, is_carrier, opened_size};
use crate::error::{ErrnoLike, FsError, FsResult};
use crate::metadata::grow;
use crate::stat::{OWN_XATTRS, Stat};
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fs::{File, OpenOptions};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// An error about something in the source.
pub(super) fn of_source(path: &Path, error: impl Into<ErrnoLike>) -> FsError {
    FsError::os(format!("cannot read {}", path.display()), error)
}

pub(super) fn names_in(folder: &Path) -> FsResult<Vec<OsString>> {
    let names = std::fs::read_dir(folder).and_then(|entries| entries.map(|entry| Ok(entry?.file_name())).collect());
    names.map_err(|error| of_source(folder, error))
}

/// How the source is read.
pub(super) struct Source {
    /// The keys, if it has stored files. What they do not decrypt there is taken as it is.
    pub(super) keys: Option<Arc<BucketKeys>>,
}

impl Source {
    /// What is in `folder`: each name, and where it is on the disk. `is_top` for the source itself.
    pub(super) fn entries(&self, folder: &Path, is_top: bool) -> FsResult<BTreeMap<OsString, PathBuf>> {
        let names = names_in(folder)?;
        let Some(keys) = &self.keys else {
            return Ok(names.into_iter().map(|name| (name.clone(), folder.join(name))).collect());
        };
        let mut found = Vec::new();
        for name in names.into_iter().filter(|name| !(is_top && name == KEY_FILE)) {
            let path = folder.join(&name);
            match is_carrier(name.as_bytes()).then(|| names_in(&path)) {
                Some(Ok(rests)) => found.extend(
                    rests
                        .iter()
                        .map(|rest| (keys.open_long_name(name.as_bytes(), rest.as_bytes()).ok(), path.join(rest))),
                ),
                _ => found.push((keys.open_name(name.as_bytes()).ok(), path)),
            }
        }
        // Strays come last, because they may need another name.
        found.sort_by(|a, b| (a.0.is_none(), &a.1).cmp(&(b.0.is_none(), &b.1)));
        let mut entries = BTreeMap::new();
        for (name, path) in found {
            let name = name.map_or_else(|| path.file_name().unwrap_or_default().to_owned(), OsString::from_vec);
            let free = names_for(&name).find(|name| !entries.contains_key(name));
            entries.extend(free.map(|name| (name, path)));
        }
        Ok(entries)
    }

    /// The size of the content of a file with these attributes, if it is not damaged.
    pub(super) fn size(&self, stat: &Stat) -> u64 {
        self.keys.as_ref().and_then(|_| opened_size(stat.size)).unwrap_or(stat.size)
    }

    /// The target of a symbolic link.
    pub(super) fn target(&self, link: &Path) -> FsResult<Vec<u8>> {
        let target = std::fs::read_link(link).map_err(|error| of_source(link, error))?.into_os_string().into_vec();
        match self.keys.as_ref().map(|keys| keys.opened_target(&target)) {
            Some(None) if !self.is_stray(link) => Err(undecryptable("its target")),
            opened => Ok(opened.flatten().unwrap_or(target)),
        }
    }

    /// The extended attributes: names and values.
    pub(super) fn attributes(&self, path: &Path) -> FsResult<Vec<(OsString, Vec<u8>)>> {
        let names = match grow(|buffer| rustix::fs::llistxattr(path, buffer)) {
            Err(error) if error.errno() == Errno::OPNOTSUPP => return Ok(Vec::new()),
            names => names.map_err(|error| of_source(path, error.errno()))?,
        };
        let is_copied = |name: &&[u8]| !name.is_empty() && !name.starts_with(OWN_XATTRS.as_bytes());
        let read = |name: &[u8]| {
            let value = grow(|buffer| rustix::fs::lgetxattr(path, OsStr::from_bytes(name), buffer));
            let value = value.map_err(|error| of_source(path, error.errno()))?;
            let decrypted = self.keys.as_ref().and_then(|keys| {
                let own = keys.open_text(name.strip_prefix(USER)?, Label::Attribute).ok()?;
                Some(keys.open_value(&own, &value).map(|value| ([USER, &own].concat(), value)))
            });
            let decrypted = decrypted.transpose().map_err(|_| undecryptable("an attribute"))?;
            let (name, value) = decrypted.unwrap_or_else(|| (name.to_vec(), value));
            Ok((OsString::from_vec(name), value))
        };
        names.split(|byte| *byte == 0).filter(is_copied).map(read).collect()
    }

    /// Open a regular file.
    pub(super) fn open(&self, path: &Path) -> FsResult<SourceFile> {
        let flags = libc::O_NOFOLLOW | libc::O_NONBLOCK;
        let file = OpenOptions::new().read(true).custom_flags(flags).open(path).map_err(|e| of_source(path, e))?;
        let mut stored = None;
        if let Some(keys) = &self.keys {
            let damage = Damage::of(keys, &file).map_err(|error| of_source(path, error.errno()))?;
            let is_of_another_bucket = || has_stored_name(path) && has_records(&file).unwrap_or(false);
            if damage.has_own_record || !self.is_stray(path) || is_of_another_bucket() {
                if damage.is_total() {
                    return Err(undecryptable("its content"));
                }
                stored = Some((Arc::clone(keys), damage));
            }
        }
        Ok(SourceFile { path: path.to_owned(), file, stored })
    }

    /// Whether the last name of `path` cannot be decrypted.
    fn is_stray(&self, path: &Path) -> bool {
        let mut names = path.iter().rev().map(OsStr::as_bytes);
        let name = names.next().unwrap_or_default();
        let dir = names.next().unwrap_or_default();
        self.keys.as_ref().is_some_and(|keys| keys.open_name(name).or_else(|_| keys.open_long_name(dir, name)).is_err())
    }
}

fn undecryptable(what: &str) -> FsError {
    FsError::os(format!("{what} cannot be decrypted"), Errno::IO)
}

/// The content of a file of the source.
pub(super) struct SourceFile {
    path: PathBuf,
    file: File,
    /// Of an encrypted file.
    stored: Option<(Arc<BucketKeys>, Damage)>,
}

impl SourceFile {
    pub(super) fn size(&self) -> FsResult<u64> {
        match &self.stored {
            Some((_, damage)) => Ok(damage.size),
            None => Disk::len(&self.file).map_err(|error| of_source(&self.path, error)),
        }
    }

    /// Which content is lost, as a sentence. `None` if all of it is there.
    pub(super) fn loss(&self) -> Option<String> {
        self.stored.as_ref().and_then(|(_, damage)| damage.loss())
    }

    /// Where data may begin at or behind `offset`; `None` if only a hole follows.
    pub(super) fn next_data(&self, offset: u64) -> FsResult<Option<u64>> {
        let (text, record) = if self.stored.is_some() { (TEXT_BYTES as u64, RECORD_BYTES as u64) } else { (1, 1) };
        let found = self.file.next_data(offset / text * record).map_err(|error| of_source(&self.path, error))?;
        Ok(found.map(|at| offset.max(at / record * text)))
    }

    /// Read at `offset`; fewer bytes than asked only at the end.
    pub(super) fn read(&self, offset: u64, piece: &mut [u8]) -> FsResult<usize> {
        if let Some((keys, damage)) = &self.stored {
            return damage.read(keys, &self.file, offset, piece);
        }
        let mut filled = 0;
        while filled < piece.len() {
            match self.file.read_at(&mut piece[filled..], offset + filled as u64) {
                Ok(0) => break,
                Ok(read) => filled += read,
                Err(error) if error.kind() == std::io::ErrorKind::Interrupted => {}
                Err(error) => return Err(of_source(&self.path, error)),
            }
        }
        Ok(filled)
    }
}
