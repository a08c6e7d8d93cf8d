//! Reads an archive that serves as evidence. It repairs nothing, and finds what different programs would unpack differently.
//!
//! Some programs follow the central directory, and others the local headers. Some believe a name, and others its attributes.

use super::charset::all_readings;
use super::convention::Convention;
use super::decoder::Decoder;
use super::decrypt::Locked;
use super::directory::{Directory, broken};
use super::extent::Extent;
use super::member::{self, DESCRIPTOR, DirectoryRecord, Local, Member, SIGNATURE, UTF_8};
use super::raw_name::RawName;
use crate::error::{ZipError, ZipResult};
use rawzip::ZipFileHeaderRecord;
use rawzip::extra_fields::{ExtraFieldId, ExtraFields};
use std::fs::File;
use std::ops::ControlFlow;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

const PIECE_BYTES: u64 = 256 * 1024;
const DESCRIPTOR_SIGNATURE: &[u8] = b"PK\x07\x08";
/// The flags for patches, and for the encryption of PKWARE.
const ODD_FLAGS: u16 = 0x2060;
/// The sizes of the end record, and of the zip64 record and locator before it.
const END_BYTES: u64 = 22;
const END64_BYTES: u64 = 76;
/// Extra fields that can make a member a link: ASi Unix, and the one of libarchive.
const TYPE_FIELDS: [u16; 2] = [0x756e, 0x6c78];
const DOS_VOLUME_OR_DIRECTORY: u32 = 0x18;

/// One record of the central directory.
#[derive(Debug)]
pub struct RawMember {
    /// What its name may mean, at least one text. A name in a code page has several. That of a directory ends with a slash.
    pub names: Vec<String>,
    /// Its bytes, or `None` if programs would not agree on its name, type or content.
    pub content: Option<Member>,
}

/// All records of an archive.
#[derive(Debug)]
pub struct Listing {
    /// In the order of the central directory.
    pub members: Vec<RawMember>,
    /// Whether some bytes belong to no member, or to two. A program that reads the archive as a stream may find other members.
    pub has_stray_bytes: bool,
}

/// Where a member begins, and where it may end. A descriptor does not say how long it is.
struct Span {
    start: u64,
    ends: Vec<u64>,
}

/// Read all headers of an archive.
///
/// # Errors
/// [`ZipError::Archive`] if it is none, or uses a method that is not supported.
pub fn list(file: File) -> ZipResult<Listing> {
    let mut directory = Directory::read(&file, Convention::default())?;
    let file = Arc::new(file);
    let end_of_content = directory.archive.directory_offset();
    let mut members: Vec<RawMember> = Vec::new();
    let mut spans: Vec<Span> = Vec::new();
    let mut has_slashes = false;
    let mut with_backslashes: Vec<usize> = Vec::new();

    directory.each(&mut |record, Extent { place, packed, size }| {
        let claim = DirectoryRecord {
            place,
            packed,
            size,
            crc: record.crc32(),
            method: record.compression_method().as_u16(),
            encrypted: record.flags().is_encrypted(),
            end_of_content,
        };
        let mut names = readings(&RawName::of(record));
        if RawName::of(record).raw.contains(&b'/') {
            has_slashes = true;
        } else if names[0].contains('/') {
            with_backslashes.push(members.len());
        }

        let content = match member::find(&file, &claim, members.len() as u64) {
            Ok((member, local)) => {
                spans.push(Span { start: place, ends: ends_of(&file, &claim, &local, member.extent().1)? });
                let is_plain = has_one_name(record, &local, &mut names)
                    && has_one_type(record, names[0].ends_with('/'))
                    && has_one_size(&claim, &local)
                    && is_ordinary(&file, record, &local)?;
                is_plain.then_some(member)
            }
            Err(member::Flaw::Unsupported(why)) => return Err(broken(why)),
            Err(member::Flaw::Damaged(_)) => None,
        };
        members.push(RawMember { names, content });
        Ok(())
    })?;

    // Some programs would put only these members elsewhere.
    for number in with_backslashes.into_iter().filter(|_| has_slashes) {
        members[number].content = None;
    }

    let is_whole = is_gapless(spans, end_of_content) && has_one_end(&file, &directory)?;
    Ok(Listing { members, has_stray_bytes: !is_whole })
}

/// A name with slashes between its components, and without `./` before them.
fn with_slashes(name: &str) -> String {
    let name = if name.contains('/') { name.to_owned() } else { name.replace('\\', "/") };
    match name.strip_prefix("./") {
        Some(rest) if !rest.is_empty() => rest.to_owned(),
        // Dropbox writes this for the top.
        _ if name == "/" => "./".to_owned(),
        _ => name,
    }
}

fn readings(name: &RawName<'_>) -> Vec<String> {
    let text = str::from_utf8(name.raw).ok();
    if name.is_utf_8 || name.raw.is_ascii() || (text.is_some() && !name.is_windows) {
        return vec![with_slashes(&String::from_utf8_lossy(name.raw))];
    }

    let mut names: Vec<String> = Vec::from_iter(text.map(with_slashes));
    for reading in all_readings(name.raw).map(|reading| with_slashes(&reading)) {
        if !names.contains(&reading) {
            names.push(reading);
        }
    }
    names
}

/// Whether all headers give the same path, which stays in the archive. A Unicode Path field selects one of `names`.
fn has_one_name(record: &ZipFileHeaderRecord<'_>, local: &Local, names: &mut Vec<String>) -> bool {
    let name = RawName::of(record);
    if local.name != name.raw || (local.flags & UTF_8 != 0) != name.is_utf_8 {
        return false;
    }

    for (id, data) in record.extra_fields().chain(ExtraFields::new(&local.extra)) {
        if TYPE_FIELDS.contains(&id.as_u16()) {
            return false;
        }
        if id == ExtraFieldId::INFO_ZIP_UNICODE_PATH {
            let stated = with_slashes(&String::from_utf8_lossy(data.get(5..).unwrap_or_default()));
            if !names.contains(&stated) {
                return false;
            }
            *names = vec![stated];
        }
    }

    // Programs drop or resolve these. For an empty name, unzip overwrites the previous file.
    let path = names[0].strip_suffix('/').unwrap_or(&names[0]);
    let is_odd =
        path.split('/').any(|part| ["", "."].contains(&part)) || path.split(['/', '\\']).any(|part| part == "..");
    names[0] == "./" || !(is_odd || path.contains('\0'))
}

/// Whether the attributes say what the name says: an empty directory, or a regular file.
fn has_one_type(record: &ZipFileHeaderRecord<'_>, is_directory: bool) -> bool {
    let attributes = record.external_attributes();
    let unix_type = (attributes >> 16) & libc::S_IFMT;
    if is_directory {
        record.uncompressed_size_hint() == 0 && unix_type != libc::S_IFLNK
    } else {
        attributes & DOS_VOLUME_OR_DIRECTORY == 0 && [0, libc::S_IFREG].contains(&unix_type)
    }
}

/// Whether the sizes in the local header are those of the directory, or are left to a descriptor.
fn has_one_size(claim: &DirectoryRecord, local: &Local) -> bool {
    let zip64 = ExtraFields::new(&local.extra).find(|(id, _)| *id == ExtraFieldId::ZIP64);
    let mut large = zip64.map_or(&[][..], |(_, data)| data.as_chunks::<8>().0).iter();
    let has_descriptor = local.flags & DESCRIPTOR != 0;

    [(local.sizes.1, claim.size), (local.sizes.0, claim.packed)].into_iter().all(|(small, real)| {
        let stated = match small {
            u32::MAX => large.next().map_or(u64::MAX, |bytes| u64::from_le_bytes(*bytes)),
            _ => small.into(),
        };
        stated == real || (has_descriptor && [0, u64::MAX].contains(&stated))
    })
}

/// Programs skip a member that needs a later version, is on another disk, or has odd flags.
fn is_ordinary(file: &File, record: &ZipFileHeaderRecord<'_>, local: &Local) -> ZipResult<bool> {
    let mut fixed = [0; 36];
    file.read_exact_at(&mut fixed, record.central_directory_offset())?;
    let number = |at: usize| u16::from_le_bytes([fixed[at], fixed[at + 1]]);

    let latest_version: u8 = if [0, 8].contains(&number(10)) { 45 } else { 63 };
    Ok(fixed[6] <= latest_version && (number(8) | local.flags) & ODD_FLAGS == 0 && [0, u16::MAX].contains(&number(34)))
}

/// A descriptor must repeat the directory. It may have a signature, and its sizes have 4 or 8 bytes.
fn ends_of(file: &File, claim: &DirectoryRecord, local: &Local, content_end: u64) -> ZipResult<Vec<u64>> {
    if local.flags & DESCRIPTOR == 0 {
        return Ok(vec![content_end]);
    }
    // The directory that follows is longer than this.
    let mut found = [0; 24];
    file.read_exact_at(&mut found, content_end)?;

    let mut ends: Vec<u64> = Vec::new();
    for width in [4, 8] {
        let whole = [
            DESCRIPTOR_SIGNATURE,
            &claim.crc.to_le_bytes(),
            &claim.packed.to_le_bytes()[..width],
            &claim.size.to_le_bytes()[..width],
        ]
        .concat();
        let forms = [&whole[..], &whole[4..]].into_iter().filter(|form| found.starts_with(form));
        ends.extend(forms.map(|form| content_end + form.len() as u64));
    }
    Ok(ends)
}

/// Whether the members follow one another from the first byte to the directory.
fn is_gapless(mut spans: Vec<Span>, end_of_content: u64) -> bool {
    spans.push(Span { start: end_of_content, ends: Vec::new() });
    spans.sort_unstable_by_key(|span| span.start);
    spans[0].start == 0 && spans.array_windows().all(|[one, next]| one.ends.contains(&next.start))
}

/// Whether each end record names this directory, and no other record follows.
fn has_one_end(file: &File, directory: &Directory) -> ZipResult<bool> {
    let start = directory.archive.directory_offset();
    let end_record = directory.archive.eocd_offset();
    let Some(first) = end_record.checked_sub(END64_BYTES) else { return Ok(directory.members == 0) };

    // The search for the end record has limited this length.
    let mut tail = vec![0; file.metadata()?.len().saturating_sub(first).max(END64_BYTES + END_BYTES) as usize];
    file.read_exact_at(&mut tail, first)?;
    let number =
        |at: usize, bytes: usize| tail[at..at + bytes].iter().rfold(0, |sum, byte| sum << 8 | u64::from(*byte));

    let is_zip64 = tail[56..].starts_with(b"PK\x06\x07");
    let size = if is_zip64 { first } else { end_record }.wrapping_sub(start);
    if is_zip64 && [number(40, 8), number(48, 8), number(64, 8)] != [size, start, first] {
        return Ok(false);
    }

    let names = |at: usize, bytes: usize, real: u64| {
        let mask = (1 << (8 * bytes)) - 1;
        number(at, bytes) == real & mask || (is_zip64 && number(at, bytes) == mask)
    };
    let has_more =
        tail[(END64_BYTES + END_BYTES) as usize..].windows(4).any(|it| it == SIGNATURE || it == b"PK\x05\x06");
    Ok(names(84, 2, directory.members) && names(88, 4, size) && names(92, 4, start) && !has_more)
}

impl Member {
    /// Check that a passphrase opens it. One that is not encrypted needs none.
    ///
    /// # Errors
    /// [`ZipError::Passphrase`].
    pub fn check_passphrase(&self, passphrase: Option<&[u8]>) -> ZipResult<()> {
        match self.input(passphrase) {
            // Unpacking it reports the damage.
            Ok(_) | Err(Locked::Read(_)) => Ok(()),
            Err(locked) => Err(ZipError::Passphrase(locked.to_string())),
        }
    }

    /// Pass the whole content to `each`, until that breaks.
    ///
    /// # Errors
    /// The content is damaged, or other bytes hide behind its compressed stream.
    pub fn unpack_exactly(
        &self,
        passphrase: Option<&[u8]>,
        each: &mut dyn FnMut(&[u8]) -> ControlFlow<()>,
    ) -> ZipResult<()> {
        let mut decoder = Decoder::start(self, self.input(passphrase).map_err(broken)?)?;
        let mut piece = vec![0; self.size.min(PIECE_BYTES) as usize];
        while decoder.at < self.size {
            let wanted = (self.size - decoder.at).min(PIECE_BYTES) as usize;
            let read = decoder.read(&mut piece[..wanted], false)?;
            if each(&piece[..read]).is_break() {
                return Ok(());
            }
        }

        match decoder.finish_counting(self, true)? {
            0 => Ok(()),
            _ => Err(broken("bytes follow its compressed content")),
        }
    }

    /// Whether a program that reads a stream may find an earlier end of it, or another member. This is for unsigned members.
    ///
    /// # Errors
    /// The archive cannot be read.
    pub fn may_hide_member(&self, passphrase: Option<&[u8]>) -> ZipResult<bool> {
        let (start, end) = self.extent();
        for at in (start..end).step_by(PIECE_BYTES as usize) {
            let mut piece = vec![0; (end - at).min(PIECE_BYTES + 3) as usize];
            self.file().read_exact_at(&mut piece, at)?;
            if piece.windows(4).any(|bytes| bytes == SIGNATURE || bytes == DESCRIPTOR_SIGNATURE) {
                return Ok(true);
            }
        }
        Ok(start < end && self.unpack_exactly(passphrase, &mut |_| ControlFlow::Continue(())).is_err())
    }
}
