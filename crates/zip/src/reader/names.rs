//! Turns the name of a member into a path that stays inside the bucket.

use crate::path::{NAME_MAX_BYTES, PATH_MAX_BYTES};
use std::borrow::Cow;

/// Largest depth of a path. Deeper ones are hostile, because each level needs a row of the index.
const DEPTH_MAX: usize = 255;

/// Turn a name into a safe path: without leading or double slashes, `.`, `..` and NUL, and with components of at most 255 bytes.
/// With `windows`, backslashes also separate components. `None` if nothing is left, or if the path is too long or too deep.
pub(crate) fn inside(name: Cow<'_, [u8]>, windows: bool) -> Option<Cow<'_, [u8]>> {
    let separates = |byte: u8| byte == b'/' || (windows && byte == b'\\');
    if name.len() > PATH_MAX_BYTES {
        return None;
    }
    let trimmed = name.strip_suffix(b"/").unwrap_or(&name);
    let plain = |part: &[u8]| !part.is_empty() && part != b"." && part != b".." && part.len() <= NAME_MAX_BYTES;
    let clean = !trimmed.iter().any(|&b| b == 0 || (windows && b == b'\\'));
    if clean && trimmed.split(|&b| b == b'/').all(plain) {
        let deep = trimmed.iter().filter(|&&b| b == b'/').count() >= DEPTH_MAX;
        let len = trimmed.len();
        return (!deep).then(|| match name {
            Cow::Borrowed(bytes) => Cow::Borrowed(&bytes[..len]),
            Cow::Owned(mut bytes) => {
                bytes.truncate(len);
                Cow::Owned(bytes)
            }
        });
    }
    let mut path = Vec::with_capacity(name.len());
    let mut depth = 0;
    for part in name.split(|&b| separates(b)).filter(|part| !matches!(*part, b"" | b"." | b"..")) {
        if depth > 0 {
            path.push(b'/');
        }
        depth += 1;
        let part: Vec<u8> = part.iter().map(|&b| if b == 0 { b'_' } else { b }).collect();
        path.extend_from_slice(&shortened(part));
    }
    (depth > 0 && depth <= DEPTH_MAX).then_some(Cow::Owned(path))
}

/// Shorten a component to the limit of file systems. Its checksum replaces the part that was cut off.
fn shortened(mut part: Vec<u8>) -> Vec<u8> {
    if part.len() > NAME_MAX_BYTES {
        let mark = format!("~{:08x}", crc32fast::hash(&part));
        let mut keep = NAME_MAX_BYTES - mark.len();
        // Do not cut within a UTF-8 character.
        while keep > 0 && part[keep] & 0xC0 == 0x80 {
            keep -= 1;
        }
        part.truncate(keep);
        part.extend_from_slice(mark.as_bytes());
    }
    part
}

/// Add a number to `name` before its extension, as programs do for copies: `a (2).txt`.
pub(crate) fn numbered(name: &[u8], number: u32) -> Vec<u8> {
    let dot = name.iter().rposition(|&b| b == b'.').filter(|&at| at > 0).unwrap_or(name.len());
    let suffix = format!(" ({number})");
    let extension = &name[dot..];
    let room = NAME_MAX_BYTES.saturating_sub(suffix.len() + extension.len());
    let mut new = name[..dot.min(room)].to_vec();
    new.extend_from_slice(suffix.as_bytes());
    new.extend_from_slice(extension);
    new.truncate(NAME_MAX_BYTES);
    new
}

/// The same value for all names whose numbered copies may be equal after they were cut.
pub(crate) fn stem_of_copies(name: &[u8]) -> Vec<u8> {
    // This number is the longest, so it leaves the shortest part of the name.
    numbered(name, u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn check(name: &[u8], windows: bool, expect: Option<&[u8]>) {
        assert_eq!(inside(Cow::Borrowed(name), windows).as_deref(), expect, "{name:?}");
        assert_eq!(inside(Cow::Owned(name.to_vec()), windows).as_deref(), expect, "{name:?}");
    }

    #[test]
    fn no_name_leads_outside() {
        check(b"a/b.txt", false, Some(b"a/b.txt"));
        check(b"a/b/", false, Some(b"a/b"));
        check(b"/etc/passwd", false, Some(b"etc/passwd"));
        check(b"../../etc/passwd", false, Some(b"etc/passwd"));
        check(b"a/./b//c/..", false, Some(b"a/b/c"));
        check(b"./a", false, Some(b"a"));
        check(b"a\\b", false, Some(b"a\\b"));
        check(b"a\\..\\b", true, Some(b"a/b"));
        check(b"C:\\x", true, Some(b"C:/x"));
        check(b"a\0b", false, Some(b"a_b"));
        check(b"..", false, None);
        check(b"", false, None);
        check(b"///", false, None);
        check(&b"a/".repeat(255), false, Some(&b"a/".repeat(255)[..509]));
        check(&b"a/".repeat(256), false, None);
        check(&[b'a'; 17_000], false, None);
    }

    #[test]
    fn long_components_are_cut_and_stay_apart() {
        let long = |last: &str| format!("{}{last}", "ä".repeat(200));
        let a = inside(Cow::Owned(long("1").into_bytes()), false).unwrap().into_owned();
        let b = inside(Cow::Owned(long("2").into_bytes()), false).unwrap().into_owned();
        assert!(a.len() <= 255 && a != b);
        assert!(std::str::from_utf8(&a).is_ok());
    }

    #[test]
    fn copies_are_numbered_before_the_extension() {
        assert_eq!(numbered(b"a.txt", 2), b"a (2).txt");
        assert_eq!(numbered(b"README", 1), b"README (1)");
        assert_eq!(numbered(b".profile", 1), b".profile (1)");
        assert!(numbered(&[b'x'; 255], 1).len() <= 255);
        assert!(numbered(&[b"a.".as_slice(), &[b'x'; 253]].concat(), 1).len() <= 255);
    }

    proptest! {
        #[test]
        fn whatever_comes_out_is_a_path(name in prop::collection::vec(any::<u8>(), 0..600), windows: bool) {
            if let Some(path) = inside(Cow::Borrowed(&name), windows) {
                prop_assert!(crate::path::BucketPath::new(path.into_owned()).is_ok());
            }
        }
    }
}
