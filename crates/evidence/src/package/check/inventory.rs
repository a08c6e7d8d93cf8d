//! Compares what is in a package with what should be there, and collects every difference.

use super::MAX_LINE;
use crate::package::litter::is_litter;
use crate::package::names::composed;
use crate::package::source::{BESIDE, Item, Place, unreadable};
use crate::package::{Source, invalid};
use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, HashMap, HashSet};
use wizefs_api::error::{Kind, Result};
use wizefs_api::{self as api, PackageDifference};

/// The largest file that is tried with other line ends, in bytes.
const MAX_TEXT: usize = 16 << 20;

/// How a file differs: the code, and the end of a sentence.
#[derive(Clone, Copy)]
pub(super) struct Flaw(&'static str, &'static str);

impl Flaw {
    pub(super) const ADDED: Flaw = Flaw("added", "was added, and is not part of the evidence");
    pub(super) const CHANGED: Flaw = Flaw("changed", "was changed after the export");
    pub(super) const UNTRUE: Flaw = Flaw("untrue", "does not follow from the signed history");
    const MISSING: Flaw = Flaw("missing", "is missing");
    const LINE_ENDS: Flaw = Flaw("line-ends", "differs only in its line ends, as after git or a transfer in text mode");
    const IRREGULAR: Flaw = Flaw("irregular", "is not a regular file");
    const AMBIGUOUS: Flaw = Flaw("ambiguous", "is there twice, or programs would unpack it differently");
    const ENCODING: Flaw = Flaw("encoding", "has a name in a code page that does not give exactly one signed name");
}

pub(super) struct Inventory<'a> {
    pub(super) source: &'a Source,
    /// Gets the number of bytes that were just read.
    pub(super) progress: &'a (dyn Fn(u64) + Sync),
    /// The files that should be there, in form NFC, with the SHA-256 of those that could be read.
    expected: Mutex<HashMap<String, Option<[u8; 32]>>>,
    /// Only the first difference of a file is kept, because the others follow from it.
    differences: Mutex<BTreeMap<String, Flaw>>,
    /// The differences that are not about one file.
    others: Mutex<Vec<String>>,
}

/// The value, or `None` if the package is at fault. The caller notes that.
fn unless_invalid<T>(result: Result<T>) -> Result<Option<T>> {
    match result {
        Err(error) if error.kind == Kind::Damaged => Ok(None),
        other => other.map(Some),
    }
}

impl<'a> Inventory<'a> {
    pub(super) fn new(source: &'a Source, progress: &'a (dyn Fn(u64) + Sync)) -> Inventory<'a> {
        Inventory {
            source,
            progress,
            expected: Mutex::default(),
            differences: Mutex::default(),
            others: Mutex::default(),
        }
    }

    pub(super) fn note(&self, name: &str, flaw: Flaw) {
        self.differences.lock().entry(composed(name)).or_insert(flaw);
    }

    pub(super) fn differs(&self, name: &str) -> bool {
        self.differences.lock().contains_key(name)
    }

    /// Note why a part of the check has ended, unless a file that differs explains it.
    pub(super) fn attempt<T>(&self, result: Result<T>) -> Result<Option<T>> {
        if let Err(error) = &result
            && !error.message.split([' ', ':']).any(|word| self.differs(word))
        {
            self.others.lock().push(error.message.clone());
        }
        unless_invalid(result)
    }

    /// Expect a file, with this size if that is known. Returns its SHA-256, or notes why it has none.
    pub(super) fn require(&self, name: &str, size: Option<u64>) -> Result<Option<[u8; 32]>> {
        if let Some(known) = self.expected.lock().get(&composed(name)).filter(|_| size.is_none()) {
            return Ok(*known);
        }

        let found = match self.source.places(name)[..] {
            [] => Err(Flaw::MISSING),
            [Place::File(_) | Place::Member(_)] => self.hash(name, size)?.ok_or(Flaw::CHANGED),
            [Place::Irregular] => Err(Flaw::IRREGULAR),
            _ => Err(Flaw::AMBIGUOUS),
        };
        let sha256 = found.inspect_err(|flaw| self.note(name, *flaw)).ok();
        self.expected.lock().insert(composed(name), sha256);
        Ok(sha256)
    }

    /// None if the file has another size, or cannot be unpacked.
    fn hash(&self, name: &str, size: Option<u64>) -> Result<Option<[u8; 32]>> {
        let mut read: u64 = 0;
        let sha256 = unless_invalid(self.source.read(name, &mut |bytes| {
            (self.progress)(bytes.len() as u64);
            read += bytes.len() as u64;
            if size.is_some_and(|size| read > size) { Err(invalid("it is too long")) } else { Ok(()) }
        }))?;
        Ok(sha256.filter(|_| size.is_none_or(|size| read == size)))
    }

    /// Expect a file with the content that was signed.
    pub(super) fn compare(&self, name: &str, sha256: &[u8; 32], size: Option<u64>) -> Result<()> {
        if self.require(name, size)? == Some(*sha256) {
            return Ok(());
        }
        self.note(name, Flaw::CHANGED);

        let Some(bytes) = unless_invalid(self.source.whole(name, MAX_TEXT))? else { return Ok(()) };
        let lines: Vec<&[u8]> =
            bytes.split(|byte| *byte == b'\n').map(|line| line.strip_suffix(b"\r").unwrap_or(line)).collect();
        let texts = [lines.join(&b'\n'), lines.join(&b"\r\n"[..])];
        if texts.iter().any(|text| *text != bytes && Sha256::digest(text)[..] == *sha256) {
            self.differences.lock().insert(composed(name), Flaw::LINE_ENDS);
        }
        Ok(())
    }

    /// Expect a file with the content that the history gives.
    pub(super) fn compare_derived(&self, name: &str, sha256: &[u8; 32]) -> Result<()> {
        if self.require(name, None)? != Some(*sha256) {
            self.note(name, Flaw::UNTRUE);
        }
        Ok(())
    }

    /// Read the lines of a file. It is hashed each time, because it may change while the check runs.
    pub(super) fn lines(&self, name: &str, max: usize, each: &mut dyn FnMut(&[u8]) -> Result<()>) -> Result<()> {
        if self.require(name, None)? != Some(self.source.lines(name, max, each)?) {
            return Err(invalid(format!("{name} changed during the check")));
        }
        Ok(())
    }

    /// The lines of a manifest that can be read, and whether those are all.
    pub(super) fn manifest(&self, name: &str) -> Result<(BTreeMap<String, [u8; 32]>, bool)> {
        let mut listed: BTreeMap<String, [u8; 32]> = BTreeMap::new();
        let mut is_whole = true;
        let read = self.lines(name, MAX_LINE, &mut |line| {
            let text = String::from_utf8_lossy(line);
            let (digits, file) = text.trim_end_matches(['\r', '\n']).split_once("  ").unwrap_or_default();
            is_whole &= match api::unhex(digits) {
                Some(sha256) => {
                    listed.insert(file.to_owned(), sha256).is_none()
                        && text == crate::package::manifest_line(&sha256, file)
                }
                None => false,
            };
            Ok(())
        });
        Ok((listed, unless_invalid(read)?.is_some() && is_whole))
    }

    /// Judge all that was not expected. Returns the differences, and the files that are not covered.
    pub(super) fn finish(self) -> Result<(Vec<PackageDifference>, Vec<String>)> {
        let expected = std::mem::take(&mut *self.expected.lock());
        let mut folders: HashSet<&str> = HashSet::from(["", "data/", BESIDE, ".././", "./"]);
        folders.extend(expected.keys().flat_map(|name| name.match_indices('/').map(|(at, _)| &name[..=at])));

        // SQLite leaves these beside a database that it has read. A log with content would change what the database says.
        let is_beside = |name: &str, end: &str| name.strip_suffix(end).is_some_and(|base| expected.contains_key(base));
        let is_harmless = |name: &String| {
            folders.contains(name.as_str())
                || is_litter(name, &folders)
                || is_beside(name, "-shm")
                || (is_beside(name, "-wal")
                    && self.source.places(name).len() == 1
                    && self.source.whole(name, 0).is_ok())
        };

        let mut not_covered: Vec<String> = Vec::new();
        for Item { names, place } in &self.source.items {
            let name = &names[0];
            match (names.iter().filter(|name| expected.contains_key(*name)).count(), place) {
                (1, _) => {}
                (2.., _) => self.note(name, Flaw::ENCODING),
                (_, Place::Irregular) => self.note(name, Flaw::IRREGULAR),
                (_, Place::Ambiguous) => self.note(name, Flaw::AMBIGUOUS),
                _ if !names.iter().any(is_harmless) => match place {
                    Place::EmptyFolder => not_covered.push(name.clone()),
                    _ => self.note(name, if names.len() > 1 { Flaw::ENCODING } else { Flaw::ADDED }),
                },
                (_, Place::Member(member))
                    if member.may_hide_member(self.source.passphrase()).map_err(unreadable)? =>
                {
                    self.note(name, Flaw::AMBIGUOUS)
                }
                _ if name.is_empty() || name.ends_with('/') => {}
                _ => not_covered.push(name.clone()),
            }
        }
        not_covered.sort();

        let mut others = self.others.into_inner();
        if self.source.has_stray_bytes {
            others.push("the archive has bytes outside its members, so programs may unpack it differently".to_owned());
        }
        let of_file = |(file, Flaw(kind, text))| PackageDifference { kind, text: format!("{file} {text}"), file };
        let general = others.into_iter().map(|text| PackageDifference { kind: "invalid", file: String::new(), text });
        Ok((self.differences.into_inner().into_iter().map(of_file).chain(general).collect(), not_covered))
    }
}
