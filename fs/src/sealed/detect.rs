//! Tells the stored files of an encrypted bucket from ordinary ones without a key, so that no copy takes them for content.
//!
//! A name in Base64 is not enough, because caches have such names too. The files must have the form of records, or a key file must
//! be with them.

use super::bucket::KEY_FILE;
use crate::cipher::{
    BucketKeys, FileId, KEY_FILE_MAGIC, Opener, RECORD_BYTES, Record, is_carrier, is_hole, looks_stored,
};
use std::fs::{DirEntry, File};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

/// The most files of one folder that are read.
const SAMPLES: usize = 16;
/// An encrypted record has all 256 values of a byte, or nearly all.
const VALUES_MIN: usize = 250;

/// The first folder at or below `source` that has stored files.
pub fn find_stored(source: &Path) -> Option<PathBuf> {
    search(source, |_| true)
}

/// Whether `folder` has the stored files of a bucket, or of one folder of it.
pub fn is_stored(folder: &Path) -> bool {
    search(folder, has_stored_name).is_some()
}

/// The folder with all stored files of the bucket to which `folder` belongs.
pub fn top_of(folder: &Path) -> &Path {
    folder.ancestors().find(|above| !has_stored_name(above)).unwrap_or(folder)
}

/// The files that may have the key of the stored files in `folder`: in the bucket's own folder, and among the stored files.
pub fn key_files_of(folder: &Path) -> Vec<PathBuf> {
    let top = top_of(folder);
    let own = top.ends_with("data").then(|| top.with_file_name(KEY_FILE));
    own.into_iter().chain([top.join(KEY_FILE)]).filter(|path| path.is_file()).collect()
}

/// Whether `page` was stored with these keys, as the record with this number.
pub fn is_record_of(keys: &BucketKeys, index: u64, page: &[u8]) -> bool {
    Record::try_from(page).is_ok_and(|mut record| Opener::new(keys).open(None, index, &mut record).is_ok())
}

/// Look at `top`, and at the folders below it that `enters` allows. What cannot be read is passed over, because a copy names that.
fn search(top: &Path, enters: impl Fn(&Path) -> bool) -> Option<PathBuf> {
    let mut folders = vec![top.to_owned()];
    while let Some(folder) = folders.pop() {
        let entries: Vec<DirEntry> = std::fs::read_dir(&folder).into_iter().flatten().flatten().collect();
        if has_stored_files(&folder, &entries) {
            return Some(folder);
        }
        let below = entries.iter().filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
        folders.extend(below.map(DirEntry::path).filter(|path| enters(path)));
    }
    None
}

fn has_stored_files(folder: &Path, entries: &[DirEntry]) -> bool {
    let named: Vec<PathBuf> = entries.iter().map(DirEntry::path).filter(|path| has_stored_name(path)).collect();
    if named.is_empty() {
        return false;
    }
    let others = entries.iter().filter(|entry| entry.file_name() != KEY_FILE).count() - named.len();
    let forms: Vec<bool> = named.iter().filter_map(|path| has_stored_form(path)).take(SAMPLES).collect();
    let stored = forms.iter().filter(|is_stored| **is_stored).count();
    let has_key = || key_files_of(folder).iter().any(|path| is_key_file(path));
    (stored > 0 && 2 * stored >= forms.len()) || (named.len() > others && has_key())
}

/// Whether the last name of `path` looks like a stored one, or is the second part of a long one.
pub(super) fn has_stored_name(path: &Path) -> bool {
    let mut names = path.iter().rev().map(OsStrExt::as_bytes);
    names
        .next()
        .is_some_and(|name| name != KEY_FILE.as_bytes() && (looks_stored(name) || names.next().is_some_and(is_carrier)))
}

/// Whether a file or link looks encrypted. `None` for what has no content to tell by.
fn has_stored_form(path: &Path) -> Option<bool> {
    let metadata = path.symlink_metadata().ok()?;
    if metadata.is_symlink() {
        return Some(looks_stored(path.read_link().ok()?.as_os_str().as_bytes())).filter(|is_stored| *is_stored);
    }
    (metadata.is_file() && metadata.len() > 0).then(|| open(path).and_then(|file| has_records(&file)).ok())?
}

/// Whether a file begins with a record. Another record of the same file must follow, or the zeros that end a stored file.
pub(super) fn has_records(file: &File) -> io::Result<bool> {
    let length = file.metadata()?.len();
    let page = RECORD_BYTES as u64;
    let Some(last) = (length / page).checked_sub(1) else { return Ok(false) };
    let read = |index: u64| {
        let mut record = [0; RECORD_BYTES];
        let count = length.saturating_sub(index * page).min(page) as usize;
        file.read_exact_at(&mut record[..count], index * page).map(|()| record)
    };
    let records = [read(0)?, read(last.min(1))?, read(last)?];
    let [first, second, end] = &records;
    let is_same_file = |other: &Record| other != first && other.starts_with(&first[..size_of::<FileId>()]);
    if is_random(first) && (is_same_file(second) || is_same_file(end)) {
        return Ok(true);
    }
    // A file with one record, or with holes, has no second id to compare.
    let is_alone = last == 0 || records.iter().any(is_hole);
    Ok(is_alone && records.iter().any(is_random) && length % page > 0 && is_hole(&read(last + 1)?))
}

fn is_random(record: &Record) -> bool {
    let mut seen = [false; 256];
    record.iter().for_each(|byte| seen[usize::from(*byte)] = true);
    seen.iter().filter(|is_seen| **is_seen).count() >= VALUES_MIN
}

fn is_key_file(path: &Path) -> bool {
    let mut start = vec![0; KEY_FILE_MAGIC.len()];
    open(path).and_then(|file| file.read_exact_at(&mut start, 0)).is_ok() && start.starts_with(KEY_FILE_MAGIC)
}

fn open(path: &Path) -> io::Result<File> {
    File::options().read(true).custom_flags(libc::O_NONBLOCK).open(path)
}
