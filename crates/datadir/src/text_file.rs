//! Reads text that people have edited: UTF-8, or what a byte-order mark says. No encoding is guessed.

use encoding_rs::UTF_8;
use serde::de::DeserializeOwned;
use std::borrow::Cow;

/// The text in a file. All line ends become `\n`.
///
/// # Errors
/// The bytes are not text. The message begins with "it".
pub fn decode(bytes: &[u8]) -> Result<String, String> {
    text_in(bytes).map(Cow::into_owned)
}

fn text_in(bytes: &[u8]) -> Result<Cow<'_, str>, String> {
    let (text, encoding, is_malformed) = UTF_8.decode(bytes);
    let text = with_newlines(text);
    let line_of = |mark: char| text.chars().take_while(|it| *it != mark).filter(|it| *it == '\n').count() + 1;
    if is_malformed {
        let line = line_of(char::REPLACEMENT_CHARACTER);
        return Err(format!("it is not {} in line {line}: save it as UTF-8", encoding.name()));
    }
    if text.contains('\0') {
        return Err(format!("it has a zero byte in line {}, as UTF-16 does: save it as UTF-8", line_of('\0')));
    }
    Ok(text)
}

fn with_newlines(text: Cow<'_, str>) -> Cow<'_, str> {
    if text.contains('\r') { text.replace("\r\n", "\n").replace('\r', "\n").into() } else { text }
}

/// Why bytes are not text, as [`decode`] says it.
pub fn flaw(bytes: &[u8]) -> Option<String> {
    text_in(bytes).err()
}

/// Blanks that editors and mail programs put around a line.
const BLANKS: [char; 4] = [' ', '\t', '\u{a0}', '\u{feff}'];

/// As [`decode`], without blanks around the lines, and with an end after each. Malformed bytes become U+FFFD, so that they do no harm
/// in a comment. Where they can matter, the caller asks for the [`flaw`].
pub fn trimmed(bytes: &[u8]) -> String {
    let text = with_newlines(UTF_8.decode(bytes).0);
    text.lines().flat_map(|line| [line.trim_matches(BLANKS), "\n"]).collect()
}

/// A text of a strict format, such as a proof, as it was before somebody mailed or saved it. It is [`trimmed`], and has empty lines
/// only between other lines, one at a time. Signatures are checked afterwards, so this makes no false text valid.
pub fn tidy(bytes: &[u8]) -> String {
    let text = trimmed(bytes);
    let blocks = text.split("\n\n").map(|block| block.trim_matches('\n')).filter(|block| !block.is_empty());
    blocks.map(|block| format!("{block}\n")).collect::<Vec<_>>().join("\n")
}

/// Parse JSON that people write.
///
/// # Errors
/// Why the text is not the expected JSON.
pub fn json<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    let text = text_in(bytes)?;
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
        ]
    }

    #[test]
    fn text_is_the_same_however_it_was_saved() {
        for text in ["", "one\ntwo\n", "\u{fc}ber \u{1f511} x", "{\"a\": 7}\n"] {
            for (how, bytes) in saved(text) {
                assert_eq!(decode(&bytes).as_deref(), Ok(text), "{how}");
            }
        }
    }

    #[test]
    fn bytes_that_are_not_text_get_the_cause_and_the_remedy() {
        let cases: [(&[u8], &str); 4] = [
            (b"one\r\n\xfcber", "not UTF-8 in line 2"),
            (b"\xff\xfe\x00\xd8", "not UTF-16LE in line 1"),
            (b"o\0n\0e\0", "zero byte in line 1"),
            (b"\0o\0n\0e", "zero byte in line 1"),
        ];
        for (bytes, cause) in cases {
            let problem = decode(bytes).unwrap_err();
            assert!(problem.contains(cause) && problem.ends_with("save it as UTF-8"), "{problem}");
            assert_eq!(json::<serde_json::Value>(bytes), Err(problem));
        }
    }

    #[test]
    fn a_strict_text_is_tidied() {
        let strict = "a b\nc\n\n\u{2014} d\n";
        let changed = ["a b\nc\n\n\u{2014} d", "\n \n  a b \nc\t\n \n\n\n\u{2014} d\u{a0}\n\n \n", strict];
        for (how, bytes) in changed.into_iter().flat_map(saved) {
            assert_eq!(tidy(&bytes), strict, "{how}");
        }
        assert_eq!(tidy(b"a b\r\nc\n\r\x97 d"), "a b\nc\n\n\u{fffd} d\n");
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
