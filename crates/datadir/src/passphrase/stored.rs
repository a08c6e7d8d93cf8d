//! Reads the passphrase in a file as it was read when something was encrypted with it. Stored keys depend on each of these guesses.

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};
use zeroize::Zeroizing;

/// The first line of a text without its end, as far as it is in `bytes`, and whether it is Unicode. Other text is decoded as
/// Windows-1252, which Windows uses in western countries.
pub(super) fn first_line(bytes: &[u8]) -> (Zeroizing<String>, bool) {
    let (encoding, content) = encoding_of(bytes);
    let width = if encoding == UTF_8 { 1 } else { 2 };
    let is_end = |unit: &[u8]| match encoding {
        e if e == UTF_16LE => matches!(unit, [b'\n' | b'\r', 0]),
        e if e == UTF_16BE => matches!(unit, [0, b'\n' | b'\r']),
        _ => matches!(unit, [b'\n' | b'\r']),
    };
    let units = content.chunks_exact(width).take_while(|unit| !is_end(unit)).count();
    let line = &content[..units * width];
    let decoded = encoding.decode_without_bom_handling_and_without_replacement(line);
    let is_unicode = decoded.is_some();
    let text = decoded.unwrap_or_else(|| WINDOWS_1252.decode_without_bom_handling(line).0);
    (Zeroizing::new(text.into_owned()), is_unicode)
}

/// The encoding of a text, and the text without its byte-order mark.
fn encoding_of(bytes: &[u8]) -> (&'static Encoding, &[u8]) {
    match Encoding::for_bom(bytes) {
        Some((encoding, mark)) => (encoding, &bytes[mark..]),
        None => (unmarked_utf16(bytes).unwrap_or(UTF_8), bytes),
    }
}

/// Detect UTF-16 without a byte-order mark. Text has no NUL characters, but in UTF-16 one of the two bytes of most letters is 0.
fn unmarked_utf16(bytes: &[u8]) -> Option<&'static Encoding> {
    let zeros = |first: usize| bytes.iter().skip(first).step_by(2).filter(|byte| **byte == 0).count();
    match (zeros(0), zeros(1)) {
        (0, low) if 4 * low > bytes.len() => Some(UTF_16LE),
        (high, 0) if 4 * high > bytes.len() => Some(UTF_16BE),
        _ => None,
    }
}
