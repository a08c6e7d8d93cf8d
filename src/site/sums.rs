//! `SHA256SUMS`: the hashes of all files of a site, so that `sha256sum -c` checks it without wizefs.

use std::collections::BTreeMap;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::escape;
use wizefs_fs::BucketPath;

/// The most files in a site.
pub(crate) const MOST_FILES: usize = 100_000;
/// The longest list of files that is followed, in bytes.
pub(crate) const MOST_SUMS: usize = MOST_FILES * 256;

/// The SHA-256 of each file, by its path.
pub(crate) type Sums = BTreeMap<Vec<u8>, [u8; 32]>;

/// The text of the file. As in coreutils, a line begins with a backslash if its path is escaped.
pub(crate) fn to_text(sums: &Sums) -> Vec<u8> {
    let mut text = Vec::new();
    for (path, hash) in sums {
        let is_odd = path.iter().any(|byte| b"\\\n\r".contains(byte));
        text.extend_from_slice(if is_odd { b"\\" } else { b"" });
        text.extend_from_slice(api::hex(hash).as_bytes());
        text.extend_from_slice(b"  ");
        for byte in path {
            match byte {
                b'\\' => text.extend_from_slice(b"\\\\"),
                b'\n' => text.extend_from_slice(b"\\n"),
                b'\r' => text.extend_from_slice(b"\\r"),
                byte => text.push(*byte),
            }
        }
        text.push(b'\n');
    }
    text
}

/// Read the text of the file. Somebody else wrote it, so every path is checked.
///
/// # Errors
/// [`Kind::Damaged`] names the first line that cannot be right.
pub(crate) fn parse(text: &[u8]) -> Result<Sums> {
    let damaged =
        |line: usize, why: &str| Error::new(Kind::Damaged, format!("line {line} of SHA256SUMS {why}")).without_hint();
    let mut sums = Sums::new();
    for (number, line) in (1..).zip(text.split(|byte| *byte == b'\n')) {
        if line.is_empty() {
            continue;
        }
        let (path, hash) = entry(line).ok_or_else(|| damaged(number, "is not a hash and a path"))?;
        if super::is_added(&path) || sums.insert(path.clone(), hash).is_some() {
            let name = escape(&String::from_utf8_lossy(&path));
            return Err(damaged(number, &format!("names {name}, which cannot be there")));
        }
        if sums.len() > MOST_FILES {
            return Err(damaged(number, "is one too many: a site has at most 100,000 files"));
        }
    }
    // A file cannot also be a folder.
    match sums.keys().find(|path| folders_above(path).any(|folder| sums.contains_key(folder))) {
        None => Ok(sums),
        Some(path) => {
            let name = escape(&String::from_utf8_lossy(path));
            Err(Error::new(Kind::Damaged, format!("SHA256SUMS names {name}, which is inside a file")).without_hint())
        }
    }
}

fn entry(line: &[u8]) -> Option<(Vec<u8>, [u8; 32])> {
    let (is_escaped, line) = line.strip_prefix(b"\\").map_or((false, line), |rest| (true, rest));
    let (hash, path) = line.split_at_checked(64)?;
    let path = path.strip_prefix(b"  ").or_else(|| path.strip_prefix(b" *"))?;
    let path = if is_escaped { unescaped(path)? } else { path.to_vec() };
    // Neither absolute nor out of the folder, and in its only spelling.
    let checked =
        BucketPath::new(path.clone()).ok().filter(|checked| checked.as_bytes() == path && !checked.is_root())?;
    Some((checked.as_bytes().to_vec(), api::unhex(std::str::from_utf8(hash).ok()?)?))
}

fn unescaped(path: &[u8]) -> Option<Vec<u8>> {
    let (mut plain, mut bytes) = (Vec::with_capacity(path.len()), path.iter());
    while let Some(byte) = bytes.next() {
        plain.push(match byte {
            b'\\' => match bytes.next()? {
                b'\\' => b'\\',
                b'n' => b'\n',
                b'r' => b'\r',
                _ => return None,
            },
            byte => *byte,
        });
    }
    Some(plain)
}

/// The folders that contain a path, from the top.
pub(crate) fn folders_above(path: &[u8]) -> impl Iterator<Item = &[u8]> {
    path.iter().enumerate().filter(|(_, byte)| **byte == b'/').map(|(at, _)| &path[..at])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_path_comes_back() {
        let paths: [&[u8]; 6] = [b"a b", b"back\\slash", b"line\nend", b"return\r", b"sub/\xff", "\u{e4}".as_bytes()];
        let sums: Sums = paths.iter().map(|path| (path.to_vec(), [7; 32])).collect();
        assert_eq!(parse(&to_text(&sums)).unwrap(), sums);
        let hash = "07".repeat(32);
        let one: Sums = [(b"a\\b".to_vec(), [7; 32])].into();
        assert_eq!(to_text(&one), format!("\\{hash}  a\\\\b\n").into_bytes());
    }

    #[test]
    fn what_another_site_writes_stays_in_its_folder() {
        let hash = "ab".repeat(32);
        let line = |path: &str| format!("{hash}  {path}\n");
        assert_eq!(parse(line("a/b").as_bytes()).unwrap().len(), 1);
        assert_eq!(parse(format!("{hash} *a").as_bytes()).unwrap().len(), 1);
        for path in ["../a", "/etc/passwd", "a/../b", "a//b", "./a", "a/", "", "SHA256SUMS", "SHA256SUMS.proof"] {
            assert_eq!(parse(line(path).as_bytes()).unwrap_err().kind, Kind::Damaged, "{path}");
        }
        for text in [
            line("a") + &line("a"),
            line("a/b") + &line("a"),
            "xy  a".to_owned(),
            format!("{hash}a"),
            format!("\\{hash}  \\x"),
        ] {
            assert_eq!(parse(text.as_bytes()).unwrap_err().kind, Kind::Damaged, "{text}");
        }
    }
}
