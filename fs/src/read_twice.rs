//! Hashes a file that may be written without a request, so that it can have no view.
//!
//! The file is read up to its end, and then once more. If both readings agree, the file had exactly this content at the moment
//! between them. So a log that only grows can be hashed, while a file that is overwritten meanwhile cannot.

use crate::cipher::RECORD_BYTES;
use crate::error::FsResult;
use crate::hashing::{Hashed, Hashing};
use crate::meter::HASHED_BYTES;
use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::sync::atomic::Ordering;

/// An append to an encrypted file changes at most this many of its last bytes: the last record, and what follows it.
pub(crate) const END_BYTES: usize = 2 * RECORD_BYTES;
/// Number of bytes that are read at once.
const CHUNK_BYTES: usize = 1 << 20;
/// The end is read when no more than this is left before it.
const NEAR_BYTES: u64 = 64 << 10;
/// How often the end is read if it changes all the time.
const TRIES: usize = 100;
/// A file may grow by an eighth and this many bytes while it is read. Otherwise the reading might never end.
const GROWTH_BYTES: u64 = 16 << 20;

/// The content that a file had at one moment.
pub(crate) struct Reading<W> {
    pub(crate) hashed: Hashed<W>,
    /// Its last bytes: at least [`END_BYTES`], or all.
    pub(crate) end: Vec<u8>,
}

/// Hash `file`. Returns `None` if it is overwritten meanwhile or grows too fast, or if `keep_going` stops it.
///
/// # Errors
/// The file cannot be read.
pub(crate) fn take<W: Write>(
    file: &File,
    mut hashing: Hashing<W>,
    keep_going: &mut dyn FnMut() -> bool,
) -> FsResult<Option<Reading<W>>> {
    let first_size = file.metadata()?.len();
    let most = first_size.saturating_add(first_size / 8 + GROWTH_BYTES);
    let mut buffer = vec![0; CHUNK_BYTES];
    let (mut at, mut tries) = (0, 0);
    let end = loop {
        let size = file.metadata()?.len();
        if size < at || size > most || tries == TRIES {
            return Ok(None);
        }
        let before_end = (size - at).saturating_sub(END_BYTES as u64);
        if before_end > NEAR_BYTES {
            let chunk = &mut buffer[..before_end.min(CHUNK_BYTES as u64) as usize];
            if !keep_going() || !fill(file, chunk, at)? {
                return Ok(None);
            }
            hashing.update(chunk)?;
            at += chunk.len() as u64;
        } else if let Some(end) = read_end(file, at, size, &mut buffer)? {
            break end;
        } else {
            tries += 1;
        }
    };
    hashing.update(&end)?;
    let hashed = hashing.finish()?;
    HASHED_BYTES.fetch_add(hashed.size, Ordering::Relaxed);
    let mut again = blake3::Hasher::new();
    while again.count() < at {
        let chunk = &mut buffer[..(at - again.count()).min(CHUNK_BYTES as u64) as usize];
        if !keep_going() || !fill(file, chunk, again.count())? {
            return Ok(None);
        }
        again.update(chunk);
    }
    let is_same = again.update(&end).finalize() == hashed.hashes.blake3;
    Ok(is_same.then_some(Reading { hashed, end }))
}

/// Read everything from `at` on twice. The file had `size` bytes a moment ago. Returns `None` if the readings differ.
fn read_end(file: &File, at: u64, size: u64, buffer: &mut [u8]) -> FsResult<Option<Vec<u8>>> {
    let (first, second) = buffer.split_at_mut(buffer.len() / 2);
    let count = file.read_at(first, at)?;
    let is_all = count < first.len() && at + count as u64 >= size;
    let (first, second) = (&first[..count], &mut second[..count]);
    Ok((is_all && fill(file, second, at)? && first == second).then(|| first.to_vec()))
}

/// Fill `bytes` from position `at`. Returns false if the file ends earlier.
fn fill(file: &File, bytes: &mut [u8], at: u64) -> FsResult<bool> {
    match file.read_exact_at(bytes, at) {
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(false),
        read => Ok(read.map(|()| true)?),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hashing::plain;

    const SIZE: usize = 3 * CHUNK_BYTES + 5;

    /// Take a reading while `change` is called before each chunk, with the number of that call. Returns it with the final content.
    fn taken(size: usize, change: impl Fn(&File, u64)) -> (Option<Hashed<io::Sink>>, Vec<u8>) {
        let file = tempfile::tempfile().unwrap();
        file.write_all_at(&(0..size).map(|at| (at % 251) as u8).collect::<Vec<_>>(), 0).unwrap();
        let mut calls = 0;
        let mut keep_going = || {
            calls += 1;
            change(&file, calls);
            true
        };
        let reading = take(&file, plain(), &mut keep_going).unwrap();
        let mut content = vec![0; file.metadata().unwrap().len() as usize];
        file.read_exact_at(&mut content, 0).unwrap();
        (reading.map(|reading| reading.hashed), content)
    }

    fn append(file: &File, count: usize) {
        file.write_all_at(&vec![7; count], file.metadata().unwrap().len()).unwrap();
    }

    #[test]
    fn a_file_at_rest_is_hashed_whole() {
        for size in [0, 1, END_BYTES, END_BYTES + NEAR_BYTES as usize + 1, SIZE] {
            let (hashed, content) = taken(size, |_, _| {});
            assert_eq!(hashed.unwrap().hashes.blake3, *blake3::hash(&content).as_bytes(), "{size}");
        }
    }

    #[test]
    fn a_growing_file_is_hashed_up_to_a_length_that_it_had() {
        let (hashed, content) = taken(SIZE, |file, _| append(file, 100));
        let (hashed, size) = hashed.map(|hashed| (hashed.hashes, hashed.size as usize)).unwrap();
        assert!(size > SIZE && size < content.len() && (size - SIZE).is_multiple_of(100), "{size}");
        assert_eq!(hashed.blake3, *blake3::hash(&content[..size]).as_bytes());
    }

    #[test]
    fn a_mixture_of_two_contents_is_never_hashed() {
        let overwrite = |file: &File, call| {
            if call == 2 {
                file.write_all_at(b"new", 0).unwrap();
                file.write_all_at(b"new", 2 * CHUNK_BYTES as u64).unwrap();
                append(file, 100);
            }
        };
        assert!(taken(SIZE, overwrite).0.is_none());
        assert!(taken(SIZE, |file, call| file.set_len(SIZE as u64 / call).unwrap()).0.is_none());
    }

    #[test]
    fn a_file_that_grows_faster_than_it_is_read_is_given_up() {
        assert!(taken(SIZE, |file, _| append(file, 4 * CHUNK_BYTES)).0.is_none());
    }
}
