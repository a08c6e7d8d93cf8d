//! Reads an archive without changing it, whatever program wrote it.
//!
//! The central directory becomes an index in memory. `directory` reads it, `entry` interprets a record, `charset` finds the
//! encoding of its name, `names` decides the path, and `build` makes a tree from them ([`Index`]). Content is unpacked when it is
//! read: `member` finds its bytes, `decrypt` and `decoder` unpack them, and `contents` keeps some of it in limited memory.
//!
//! The index takes one pass, or two if names have to be guessed. A member opens only if its local header agrees with the index. A
//! read takes its blocks from the cache, or else from a decoder that stands before them, from the nearest noted place, or from
//! the beginning. Places lie between two blocks of deflate, where its state is a few bits and 32 KiB of content.
//!
//! The crate `rawzip` reads the central directory. We read local headers ourselves, because we compare them field by field. The
//! crate `zip` needs 289 bytes for each member, and cannot continue in the middle of one. `miniz_oxide` inflates, because it is
//! the only decoder that can stop between blocks without unsafe code.

pub(crate) mod build;
pub(crate) mod charset;
pub(crate) mod contents;
pub(crate) mod convention;
mod decoder;
mod decrypt;
pub(crate) mod directory;
pub(crate) mod entry;
pub(crate) mod extent;
mod finder;
mod index;
mod inflate;
pub(crate) mod member;
mod method;
mod names;
pub(crate) mod raw_name;
mod sozip;
mod stored_crc;
pub mod strict;
mod windows;

pub use convention::Convention;
pub use index::{Index, IndexRow, RowKind};
pub use member::Member;

use crate::error::{ZipError, ZipResult};
use contents::{Contents, Unreadable};
use decoder::Decoder;
use decrypt::Locked;
use rustix::io::Errno;
use std::fs::File;
use std::path::PathBuf;
use std::sync::Arc;

/// Longest target of a symbolic link on Linux.
const TARGET_MAX: u64 = 4095;
/// Number of bytes that are unpacked at once when the whole content is read.
const CHUNK_BYTES: usize = 1024 * 1024;

/// An archive that is only read. Several threads can use it at the same time.
pub struct Reader {
    file: Arc<File>,
    index: Index,
    contents: Contents,
}

impl std::fmt::Debug for Reader {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Reader").field("members", &self.index.len()).finish_non_exhaustive()
    }
}

impl Reader {
    /// Read the index of `file`. `convention` decides the names of the members. Encrypted members can be read only with a
    /// `passphrase`. A nameless file in the directory `scratch` may store data that makes reads in the middle of large members
    /// fast.
    ///
    /// # Errors
    /// [`ZipError::Archive`] if it is not an archive.
    pub fn open(
        file: File,
        convention: Convention,
        passphrase: Option<Vec<u8>>,
        scratch: Option<PathBuf>,
    ) -> ZipResult<Self> {
        let index = build::index(&file, convention)?;
        tracing::debug!(members = index.len(), bytes = index.memory(), hidden = index.hidden, "archive indexed");
        Ok(Self { file: Arc::new(file), index, contents: Contents::new(passphrase, scratch) })
    }

    /// The archive file.
    pub fn file(&self) -> &File {
        &self.file
    }

    /// The index of its members.
    pub fn index(&self) -> &Index {
        &self.index
    }

    /// Check that the passphrase opens the first encrypted member.
    ///
    /// # Errors
    /// [`ZipError::Passphrase`] if it is missing or wrong.
    pub fn check_passphrase(&self) -> ZipResult<()> {
        let Some(number) = self.index.first_encrypted() else { return Ok(()) };
        // If the member cannot be read for another reason, this says nothing about the passphrase.
        let Ok(member) = self.member(number) else { return Ok(()) };
        match member.input(self.contents.passphrase()) {
            Ok(_) | Err(Locked::Read(_)) => Ok(()),
            Err(locked) => Err(self.unreadable(&member, locked.into())),
        }
    }

    /// The member of row `number`.
    ///
    /// # Errors
    /// `EIO` if its headers disagree, or if its bytes belong to another member; `EOPNOTSUPP` for an unknown method.
    pub fn member(&self, number: u32) -> ZipResult<Member> {
        member::locate(&self.file, &self.index, number)
    }

    /// Check the passphrase of `member` before it is read.
    ///
    /// # Errors
    /// [`ZipError::Passphrase`]; `EIO`.
    pub fn unlock(&self, member: &Member) -> ZipResult<()> {
        let input = member.input(self.contents.passphrase());
        input.map(drop).map_err(|locked| self.unreadable(member, locked.into()))
    }

    /// Read content from `offset` on. Returns the number of bytes, which is 0 at the end. Large members are not unpacked from
    /// their beginning each time.
    ///
    /// # Errors
    /// [`ZipError::Passphrase`]; `EIO` for damaged content.
    pub fn read(&self, member: &Member, offset: u64, out: &mut [u8]) -> ZipResult<usize> {
        let left = member.size.saturating_sub(offset);
        let count = out.len().min(usize::try_from(left).unwrap_or(usize::MAX));
        if count > 0 {
            let read = self.contents.read(member, offset, &mut out[..count]);
            read.map_err(|problem| self.unreadable(member, problem))?;
        }
        Ok(count)
    }

    /// Read the whole content of `member`, in order.
    ///
    /// # Errors
    /// As [`Reader::read`].
    pub fn unpack<'a>(&'a self, member: &'a Member) -> ZipResult<Unpacking<'a>> {
        let decoder = self.contents.decoder(member).map_err(|problem| self.unreadable(member, problem))?;
        let buffer = vec![0; CHUNK_BYTES.min(usize::try_from(member.size).unwrap_or(CHUNK_BYTES))];
        Ok(Unpacking { reader: self, member, decoder: Some(decoder), buffer })
    }

    /// The target of the symbolic link of row `number`.
    ///
    /// # Errors
    /// As [`Reader::member`] and [`Reader::read`]; `ENAMETOOLONG` for a long target, and `EIO` for an invalid one.
    pub fn target(&self, number: u32) -> ZipResult<Vec<u8>> {
        let member = self.member(number)?;
        if member.size > TARGET_MAX {
            return Err(ZipError::os("target of a symbolic link", Errno::NAMETOOLONG));
        }
        let mut target = vec![0; member.size as usize];
        self.read(&member, 0, &mut target)?;
        if target.is_empty() || target.contains(&0) {
            return Err(ZipError::os("target of a symbolic link", Errno::IO));
        }
        Ok(target)
    }

    fn unreadable(&self, member: &Member, problem: Unreadable) -> ZipError {
        let path = String::from_utf8_lossy(&self.index.path(member.key as u32)).into_owned();
        match problem {
            Unreadable::Damaged(error) if member.has_weak_passphrase_check() && error.raw_os_error().is_none() => {
                ZipError::Passphrase(format!("{path}: it has a different passphrase, or is damaged ({error})"))
            }
            Unreadable::Locked(Locked::Read(error)) | Unreadable::Damaged(error) => {
                tracing::warn!(member = %path, %error, "a member cannot be read");
                ZipError::os(format!("{path}: {error}"), Errno::IO)
            }
            Unreadable::Locked(locked) => ZipError::Passphrase(format!("{path}: {locked}")),
        }
    }
}

/// The content of a member, part by part.
pub struct Unpacking<'a> {
    reader: &'a Reader,
    member: &'a Member,
    /// `None` after the end.
    decoder: Option<Decoder>,
    buffer: Vec<u8>,
}

impl std::fmt::Debug for Unpacking<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Unpacking").field("member", self.member).finish_non_exhaustive()
    }
}

impl Unpacking<'_> {
    /// The next part. `None` after the last one, if the whole content matches its length and checksum.
    ///
    /// # Errors
    /// `EIO` for damaged content.
    pub fn next_part(&mut self) -> ZipResult<Option<&[u8]>> {
        let Some(mut decoder) = self.decoder.take() else { return Ok(None) };
        let damaged = |error: std::io::Error| self.reader.unreadable(self.member, error.into());
        let left = usize::try_from(self.member.size - decoder.at).unwrap_or(usize::MAX);
        if left == 0 {
            return decoder.finish(self.member, true).map(|()| None).map_err(damaged);
        }
        let wanted = self.buffer.len().min(left);
        let read = decoder.read(&mut self.buffer[..wanted], false).map_err(damaged)?;
        self.decoder = Some(decoder);
        Ok(Some(&self.buffer[..read]))
    }
}
