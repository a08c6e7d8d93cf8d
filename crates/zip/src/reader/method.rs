//! Compression methods, with the numbers of APPNOTE 4.4.5.

pub(crate) const STORED: u16 = 0;
pub(crate) const DEFLATE: u16 = 8;
pub(crate) const DEFLATE64: u16 = 9;
pub(crate) const BZIP2: u16 = 12;
/// Old number of Zstandard.
pub(crate) const ZSTD_OLD: u16 = 20;
pub(crate) const ZSTD: u16 = 93;
/// Not a compression method. An extra field contains the actual one.
pub(crate) const AES: u16 = 99;

/// Whether this method is supported.
pub(crate) fn is_known(number: u16) -> bool {
    matches!(number, STORED | DEFLATE | DEFLATE64 | BZIP2 | ZSTD_OLD | ZSTD)
}
