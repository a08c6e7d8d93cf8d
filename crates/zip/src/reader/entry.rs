//! Translates a record of the central directory into the terms of a file system.
//!
//! Source: APPNOTE 4.4 (attributes, creators).

use super::TARGET_MAX;
use super::charset::Charset;
use super::convention::FirstCharset;
use super::index::RowKind;
use super::names;
use super::raw_name::RawName;
use rawzip::ZipFileHeaderRecord;
use rawzip::time::{UtcDateTime, ZipDateTimeKind};
use std::borrow::Cow;

/// 1980-01-01 in seconds since 1970.
const DOS_EPOCH_SECONDS: i64 = 315_532_800;

/// Systems that store Unix modes in the external attributes: Unix and Darwin.
const UNIX_HOSTS: [u8; 2] = [3, 19];
/// Bits of the external attributes that every system sets as DOS did.
const DOS_READ_ONLY: u32 = 0x01;
const DOS_DIRECTORY: u32 = 0x10;

/// What a record says about a member, without its sizes.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Facts<'a> {
    /// The path at which it is shown. `None` if no valid name is left.
    pub(crate) path: Option<Cow<'a, [u8]>>,
    /// Whether the name comes from an extra field, which the local header may lack.
    pub(crate) has_other_name: bool,
    pub(crate) kind: RowKind,
    /// Permission bits.
    pub(crate) mode: u16,
    /// Nanoseconds since 1970.
    pub(crate) mtime_ns: i64,
}

/// The Unix mode, if the archive was made on Unix. Otherwise 0.
fn unix_attributes(record: &ZipFileHeaderRecord<'_>) -> u32 {
    let host = record.version_made_by().creator_system().as_u8();
    if UNIX_HOSTS.contains(&host) { record.external_attributes() >> 16 } else { 0 }
}

/// Interpret a record. `charset` says how to read the names of the archive.
pub(crate) fn facts<'a>(record: &'a ZipFileHeaderRecord<'_>, charset: Charset) -> Facts<'a> {
    let name = RawName::of(record);
    let text = charset.decode(&name);
    let has_backslashes = backslashes_separate(&name, &text);
    let (attributes, unix) = (record.external_attributes(), unix_attributes(record));
    let size = record.uncompressed_size_hint();
    let is_named_as_directory = text.ends_with(b"/") || (has_backslashes && text.ends_with(b"\\"));
    let is_directory = if unix == 0 { attributes & DOS_DIRECTORY != 0 } else { unix & libc::S_IFMT == libc::S_IFDIR };
    // A member with content is a file, even if its attributes say otherwise. Nobody could read it if it were a directory.
    let kind = if is_named_as_directory || (is_directory && size == 0) {
        RowKind::Directory
    } else if unix & libc::S_IFMT == libc::S_IFLNK && size <= TARGET_MAX {
        RowKind::Symlink
    } else {
        RowKind::File
    };
    let mode = match (unix & libc::S_IFMT, kind) {
        (0, RowKind::Directory) if unix == 0 => 0o755,
        (0, _) if unix == 0 && attributes & DOS_READ_ONLY != 0 => 0o444,
        (0, _) if unix == 0 => 0o644,
        (0 | libc::S_IFREG | libc::S_IFLNK | libc::S_IFDIR, _) => (unix & 0o7777) as u16,
        (libc::S_IFIFO | libc::S_IFCHR | libc::S_IFBLK | libc::S_IFSOCK, _) => (unix & 0o7777) as u16,
        // These attributes are invalid.
        _ => 0o644,
    };
    let has_other_name = name.said().is_some_and(|said| said != name.raw);
    let path = names::inside(text, has_backslashes);
    let facts = Facts { path, has_other_name, kind, mode, mtime_ns: modified(record) };
    match charset.first() {
        Some(first) => facts_of_first(first, record, facts),
        None => facts,
    }
}

/// Interpret a record by the first convention. `facts` are the result of [`facts`].
fn facts_of_first<'a>(charset: FirstCharset, record: &'a ZipFileHeaderRecord<'_>, mut facts: Facts<'a>) -> Facts<'a> {
    let name = RawName::of(record);
    let (attributes, unix) = (record.external_attributes(), unix_attributes(record));
    let has_backslashes = name.is_windows && !name.raw.contains(&b'/');
    let is_named_as_directory = name.raw.ends_with(b"/") || (has_backslashes && name.raw.ends_with(b"\\"));
    let is_hidden = match unix & libc::S_IFMT {
        0 | libc::S_IFREG | libc::S_IFLNK | libc::S_IFDIR => false,
        _ => record.uncompressed_size_hint() == 0 && !is_named_as_directory,
    };
    let is_directory = if unix == 0 { attributes & DOS_DIRECTORY != 0 } else { unix & libc::S_IFMT == libc::S_IFDIR };
    facts.kind = match unix & libc::S_IFMT {
        _ if is_named_as_directory || is_directory => RowKind::Directory,
        libc::S_IFLNK => RowKind::Symlink,
        _ => RowKind::File,
    };
    facts.mode = match facts.kind {
        _ if unix != 0 => (unix & 0o7777) as u16,
        RowKind::Directory => 0o755,
        _ => facts.mode,
    };
    facts.path = names::inside(charset.decode(&name), has_backslashes).filter(|_| !is_hidden);
    facts
}

/// Whether backslashes separate the components of a name. This is decided from its text, because in its bytes, a backslash can be
/// half a character.
pub(crate) fn backslashes_separate(name: &RawName<'_>, text: &[u8]) -> bool {
    name.is_windows && !text.contains(&b'/')
}

/// The most exact time in the record, in nanoseconds since 1970. A time without a zone counts as UTC, so that every machine
/// records the same. An invalid date becomes 1980, where the format begins.
fn modified(record: &ZipFileHeaderRecord<'_>) -> i64 {
    let (seconds, nanos) = match record.last_modified() {
        ZipDateTimeKind::Utc(at) => (at.to_unix(), at.nanosecond()),
        ZipDateTimeKind::Local(at) => {
            let at = UtcDateTime::from_components(
                at.year(),
                at.month(),
                at.day(),
                at.hour(),
                at.minute(),
                at.second().min(59),
                0,
            );
            (at.map_or(DOS_EPOCH_SECONDS, |at| at.to_unix()), 0)
        }
    };
    seconds.saturating_mul(1_000_000_000).saturating_add(i64::from(nanos))
}
