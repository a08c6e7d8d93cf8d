//! Reads text that people have edited. Byte-order marks, UTF-16 and other line ends are handled here and nowhere else.

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};
use serde::de::DeserializeOwned;
use zeroize::Zeroizing;

/// The text in a file: UTF-8 or UTF-16, with or without a byte-order mark. All line ends become `\n`.
///
/// # Errors
/// The text has another encoding. The message begins with "it".
pub fn decode(bytes: &[u8]) -> Result<String, String> {
    let (encoding, content) = encoding_of(bytes);
    let text = match encoding.decode_without_bom_handling_and_without_replacement(content) {
        Some(text) => text.into_owned(),
        None if encoding == UTF_8 => return Err(not_utf8(content)),
        None => return Err(format!("it begins like {} text, but is not valid", encoding.name())),
    };
    match text.contains('\r') {
        true => Ok(text.replace("\r\n", "\n").replace('\r', "\n")),
        false => Ok(text),
    }
}

/// Blanks that editors and mail programs put around a line.
const BLANKS: [char; 4] = [' ', '\t', '\u{a0}', '\u{feff}'];

/// As [`decode`], without blanks around the lines, and with an end after each. Text that is not Unicode is decoded as Windows-1252.
pub(crate) fn trimmed(bytes: &[u8]) -> String {
    let (encoding, content) = encoding_of(bytes);
    let encoding = if encoding == UTF_8 && std::str::from_utf8(content).is_err() { WINDOWS_1252 } else { encoding };
    let text = encoding.decode_without_bom_handling(content).0.replace("\r\n", "\n").replace('\r', "\n");
    text.lines().flat_map(|line| [line.trim_matches(BLANKS), "\n"]).collect()
}

/// A text of a strict format, such as a proof, as it was before somebody mailed or saved it. It is [`trimmed`], and has empty lines
/// only between other lines, one at a time. Signatures are checked afterwards, so this makes no false text valid.
pub(crate) fn tidy(bytes: &[u8]) -> String {
    let text = trimmed(bytes);
    let blocks = text.split("\n\n").map(|block| block.trim_matches('\n')).filter(|block| !block.is_empty());
    blocks.map(|block| format!("{block}\n")).collect::<Vec<_>>().join("\n")
}

/// The first line of a text without its end, as far as it is in `bytes`, and whether it is Unicode. Other text is decoded as
/// Windows-1252, which Windows uses in western countries.
pub fn first_line(bytes: &[u8]) -> (Zeroizing<String>, bool) {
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

/// Parse JSON.
///
/// # Errors
/// Why the text is not the expected JSON.
pub fn json<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    let problem = match serde_json::from_slice(bytes) {
        Ok(value) => return Ok(value),
        Err(problem) => problem,
    };
    let text = decode(bytes)?;
    if text.as_bytes() == bytes {
        return Err(mistake(&text).map_or_else(|| problem.to_string(), str::to_owned));
    }
    serde_json::from_str(&text).map_err(|problem| mistake(&text).map_or_else(|| problem.to_string(), str::to_owned))
}

/// Find a common mistake in JSON. A parser would only name its position.
fn mistake(text: &str) -> Option<&'static str> {
    let begins = |marks: &[&str]| text.lines().any(|line| marks.iter().any(|mark| line.trim_start().starts_with(mark)));
    match text.trim_start() {
        "" => Some("it is empty"),
        _ if begins(&["```"]) => Some("it has a code fence (```), which is not part of JSON: remove that line"),
        _ if begins(&["//", "/*", "#"]) => Some("it has comments, which JSON does not allow: remove them"),
        _ if text.contains(['\u{201c}', '\u{201d}', '\u{201e}', '\u{ab}', '\u{bb}']) => {
            Some("it has typographic quotes: JSON has straight ones (\")")
        }
        _ => None,
    }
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

fn not_utf8(bytes: &[u8]) -> String {
    let at = std::str::from_utf8(bytes).map_or_else(|e| e.valid_up_to(), str::len);
    let line = bytes[..at].iter().filter(|byte| **byte == b'\n').count() + 1;
    format!("it is not UTF-8 in line {line}: save it as UTF-8")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A text as editors save it.
    fn saved(text: &str) -> Vec<(&'static str, Vec<u8>)> {
        let wide = |text: &str, bytes: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
        let windows = text.replace('\n', "\r\n");
        vec![
            ("plain", text.into()),
            ("marked", [b"\xef\xbb\xbf", text.as_bytes()].concat()),
            ("Windows", windows.clone().into()),
            ("old Mac", text.replace('\n', "\r").into()),
            ("UTF-16LE", [b"\xff\xfe", &wide(&windows, u16::to_le_bytes)[..]].concat()),
            ("UTF-16BE", [b"\xfe\xff", &wide(&windows, u16::to_be_bytes)[..]].concat()),
            ("unmarked UTF-16LE", wide(text, u16::to_le_bytes)),
            ("unmarked UTF-16BE", wide(text, u16::to_be_bytes)),
        ]
    }

    #[test]
    fn text_is_the_same_however_it_was_saved() {
        for text in ["", "one\ntwo\n", "\u{fc}ber \u{1f511} x", "{\"a\": 7}\n"] {
            for (how, bytes) in saved(text) {
                assert_eq!(decode(&bytes).as_deref(), Ok(text), "{how}");
                let (line, is_unicode) = first_line(&bytes);
                assert_eq!((&**line, is_unicode), (text.lines().next().unwrap_or_default(), true), "{how}");
            }
        }
        assert!(decode(b"one\n\xfcber").unwrap_err().contains("line 2"));
        let (line, is_unicode) = first_line(b"\xfcber\nx");
        assert_eq!((&**line, is_unicode), ("\u{fc}ber", false));
        assert!(decode(b"\xff\xfe\x00\xd8").is_err());
    }

    #[test]
    fn a_strict_text_is_tidied() {
        let strict = "a b\nc\n\n\u{2014} d\n";
        let changed = ["a b\nc\n\n\u{2014} d", "\n \n  a b \nc\t\n \n\n\n\u{2014} d\u{a0}\n\n \n", strict];
        for (how, bytes) in changed.into_iter().flat_map(saved).filter(|(how, _)| !how.starts_with("unmarked")) {
            assert_eq!(tidy(&bytes), strict, "{how}");
        }
        assert_eq!(tidy(b"a b\r\nc\n\r\x97 d"), strict);
        assert_eq!(tidy(b" \n"), "");
        assert_eq!(trimmed(b"\n a\r\r\nb"), "\na\n\nb\n");
    }

    #[test]
    fn json_is_read_however_it_was_saved_and_mistakes_are_named() {
        for (how, bytes) in saved("{\n  \"a\": 7\n}\n") {
            assert_eq!(json::<serde_json::Value>(&bytes), Ok(serde_json::json!({"a": 7})), "{how}");
        }
        let cases = [
            ("", "empty"),
            (" \n\u{feff}", "line 2"),
            ("# settings\n{}", "comments"),
            ("```json\n{}\n```", "code fence"),
            ("{\u{201c}a\u{201d}: 7}", "typographic"),
            ("{\"a\": 7,}", "trailing comma"),
        ];
        for (text, cause) in cases {
            for (how, bytes) in saved(text) {
                let problem = json::<serde_json::Value>(&bytes).unwrap_err();
                assert!(problem.contains(cause), "{how}: {problem}");
            }
        }
    }
}
