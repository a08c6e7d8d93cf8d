//! The name of a member in its headers: the raw bytes, and what is known about their encoding.
//!
//! Source: APPNOTE 4.6.9 (Unicode path).

use rawzip::ZipFileHeaderRecord;
use rawzip::extra_fields::ExtraFieldId;

/// Systems whose names may have backslashes between components: FAT, OS/2, NTFS, VFAT.
const WINDOWS_HOSTS: [u8; 5] = [0, 6, 10, 11, 14];

/// The name of a member in its headers.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RawName<'a> {
    pub(crate) raw: &'a [u8],
    /// Whether the headers declare it as UTF-8.
    pub(crate) is_utf_8: bool,
    /// Content of the extra field 0x7075, if there is one.
    pub(crate) unicode: Option<&'a [u8]>,
    /// Whether it was written on DOS or Windows.
    pub(crate) is_windows: bool,
}

impl<'a> RawName<'a> {
    pub(crate) fn of(record: &'a ZipFileHeaderRecord<'_>) -> Self {
        let mut fields = record.extra_fields();
        let unicode = fields.find(|(id, _)| *id == ExtraFieldId::INFO_ZIP_UNICODE_PATH).map(|(_, data)| data);
        let host = record.version_made_by().creator_system().as_u8();
        let is_windows = WINDOWS_HOSTS.contains(&host);
        Self { raw: record.file_path().as_bytes(), is_utf_8: record.flags().is_utf8(), unicode, is_windows }
    }

    /// The name in UTF-8, if the headers declare it.
    pub(crate) fn said(&self) -> Option<&'a [u8]> {
        self.unicode.and_then(|field| unicode_path(field, self.raw)).or(self.is_utf_8.then_some(self.raw))
    }
}

/// The name in the field 0x7075, if it belongs to the name `raw`. If not, an older program has renamed the member since.
fn unicode_path<'a>(field: &'a [u8], raw: &[u8]) -> Option<&'a [u8]> {
    let (&version, rest) = field.split_first()?;
    let (crc, name) = rest.split_at_checked(4)?;
    let made_for = u32::from_le_bytes(crc.try_into().ok()?);
    let fits = version == 1 && made_for == crc32fast::hash(raw) && std::str::from_utf8(name).is_ok();
    fits.then_some(name)
}
