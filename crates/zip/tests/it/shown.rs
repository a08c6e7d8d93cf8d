//! Lists everything that an archive shows, and reads its content.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};
use wizefs_zip::reader::{Convention, IndexRow};
use wizefs_zip::{Kind, Reader, ZipError};

/// A member, and its number in the index.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Shown {
    pub(crate) number: u32,
    pub(crate) kind: Kind,
    pub(crate) mode: u16,
    pub(crate) size: u64,
    pub(crate) mtime_ns: i64,
}

pub(crate) fn data(name: &str) -> PathBuf {
    Path::new("tests/data").canonicalize().unwrap().join(name)
}

pub(crate) fn read(file: File, passphrase: Option<&str>) -> Result<Reader, ZipError> {
    Reader::open(file, Convention::Second, passphrase.map(Into::into), None)
}

/// Open an archive in `tests/data`.
pub(crate) fn open(name: &str, passphrase: Option<&str>) -> Reader {
    read(File::open(data(name)).unwrap(), passphrase).unwrap()
}

/// Everything in an archive, by path.
pub(crate) fn walk(reader: &Reader) -> BTreeMap<String, Shown> {
    let (index, mut found) = (reader.index(), BTreeMap::new());
    let mut dirs = vec![(String::new(), 0)];
    while let Some((path, dir)) = dirs.pop() {
        let dir = index.row(dir).unwrap();
        for &number in index.children(dir) {
            let row = index.row(number).unwrap();
            assert_eq!(index.find(dir, index.name(row)), Some(number));
            let path = format!("{path}{}", String::from_utf8_lossy(index.name(row)));
            let &IndexRow { kind, mode, size, mtime_ns, .. } = row;
            let kind = kind.into();
            if kind == Kind::Directory {
                dirs.push((format!("{path}/"), number));
            }
            assert!(found.insert(path, Shown { number, kind, mode, size, mtime_ns }).is_none(), "two of one name");
        }
    }
    found
}

pub(crate) fn content(reader: &Reader, shown: &Shown) -> Result<Vec<u8>, ZipError> {
    if shown.kind == Kind::Symlink {
        return reader.target(shown.number);
    }
    let member = reader.member(shown.number)?;
    let mut content = Vec::new();
    let mut part = vec![0; 70_000];
    loop {
        match reader.read(&member, content.len() as u64, &mut part)? {
            0 => return Ok(content),
            read => content.extend_from_slice(&part[..read]),
        }
    }
}
