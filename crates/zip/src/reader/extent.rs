//! The position and sizes of a member in an archive.

use rawzip::ZipFileHeaderRecord;

/// Deflate cannot store more than this many bytes of content in one byte.
pub(super) const DEFLATE_RATIO_MAX: u64 = 1032;
/// Extra content that is always allowed, because the ratio does not apply to tiny members.
const RATIO_SLACK: u64 = 64 * 1024;

/// The position and sizes of a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Extent {
    /// Position of its local header.
    pub(crate) place: u64,
    /// Size in the archive.
    pub(crate) packed: u64,
    /// Size of the content.
    pub(crate) size: u64,
}

impl Extent {
    /// The values in the record itself.
    pub(crate) fn of(record: &ZipFileHeaderRecord<'_>) -> Self {
        let (packed, size) = (record.compressed_size_hint(), record.uncompressed_size_hint());
        Self { place: record.local_header_offset(), packed, size }
    }
}

/// Whether `packed` bytes cannot contain `size` bytes of content.
pub(crate) fn claims_too_much(method: u16, encrypted: bool, packed: u64, size: u64) -> bool {
    let deflate_bound = packed.saturating_mul(DEFLATE_RATIO_MAX).saturating_add(RATIO_SLACK);
    (method == 8 && size > deflate_bound) || (method == 0 && !encrypted && size != packed)
}
