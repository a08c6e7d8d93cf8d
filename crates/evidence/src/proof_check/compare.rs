//! Compares a path on the disk with what a valid proof says was there.

use super::{Claim, damaged, slice};
use std::fs::File;
use std::io::{ErrorKind, Read};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::cipher;
use wizefs_fs::hashing::Hashed;
use wizefs_ledger::{Content, Entry, FileBody, FileOp, Hashes};

/// The size of a read.
const CHUNK: usize = 1 << 20;

/// What a proof says was at a path.
pub(super) enum Subject<'a> {
    Leaf {
        content: &'a Content,
    },
    Folder,
    Nothing,
    /// Something went from one path to another, and the proof does not say what it was.
    Moved {
        from: &'a [u8],
        to: &'a [u8],
    },
}

impl<'a> Subject<'a> {
    /// What a state proof shows.
    pub(super) fn of_entry(entry: Option<&'a Entry>) -> Subject<'a> {
        match entry.map(Entry::leaf) {
            Some(Some(leaf)) => Subject::Leaf { content: &leaf.content },
            Some(None) => Subject::Folder,
            None => Subject::Nothing,
        }
    }

    /// What a change shows without a state proof.
    pub(super) fn of_change(change: &'a FileBody) -> Result<Subject<'a>> {
        Ok(match &change.op {
            FileOp::Put(put) | FileOp::Accept(put) => Subject::Leaf { content: &put.content },
            FileOp::Mkdir { .. } => Subject::Folder,
            FileOp::Remove { .. } | FileOp::Rmdir { .. } => Subject::Nothing,
            FileOp::Rename { from, to } => Subject::Moved { from: from.as_bytes(), to: to.as_bytes() },
            FileOp::Exchange { .. } => return Err(only_moved()),
        })
    }

    /// Compare the file of the claim with this. Returns the name of what was compared.
    pub(super) fn compare(&self, claim: &Claim<'_>) -> Result<&'static str> {
        let (file, shown) = (claim.file, claim.file.display());
        if claim.opening.is_some() && !matches!(self, Subject::Leaf { content } if content.is_sealed()) {
            return Err(uncompared("the proof is not about an encrypted file").hint("omit --open"));
        }
        if claim.slice.is_some() && !matches!(self, Subject::Leaf { content: Content::File { .. } }) {
            return Err(uncompared("the proof is not about the bytes of a file").hint("omit --range"));
        }
        match self {
            Subject::Leaf { content: Content::File { size, hashes: Some(hashes), is_sealed } } => {
                compare_content(claim, *size, hashes, *is_sealed).map(|()| "content")
            }
            Subject::Leaf { content: Content::File { hashes: None, .. } } => {
                Err(uncompared("the file was still being written, so the proof has only its size"))
            }
            Subject::Leaf { content: Content::Symlink { target } } => compare_link(file, target).map(|()| "link"),
            Subject::Nothing if is_gone(file)? => Ok("absence"),
            Subject::Moved { from, to } if shared_names(file, from) > shared_names(file, to) && is_gone(file)? => {
                Ok("absence")
            }
            Subject::Nothing => Err(damaged(format!("the proof says that nothing was there, but {shown} exists"))),
            Subject::Moved { .. } => Err(only_moved()),
            Subject::Folder if is_gone(file)? => Err(damaged(format!("the folder {shown} does not exist"))),
            Subject::Folder if file.is_dir() => Ok("folder"),
            Subject::Folder => Err(damaged(format!("the proof is for a folder, but {shown} is not a folder"))),
        }
    }
}

fn compare_content(claim: &Claim<'_>, size: u64, hashes: &Hashes, is_encrypted: bool) -> Result<()> {
    let file = claim.file;
    if let Some((slice, first, last)) = claim.slice {
        let proven = slice::decode(slice, &hashes.blake3, size, first, last);
        let proven = proven.ok_or_else(|| damaged(format!("the slice does not prove bytes {first}-{last}")))?;
        let mut found = Vec::new();
        let read = File::open(file).and_then(|file| file.take(slice::MOST + 1).read_to_end(&mut found));
        read.map_err(|e| missing(file, &e))?;
        return if found == proven { Ok(()) } else { Err(differs(file)) };
    }
    let found = hashed(file)?;
    let is_stored = found.size == size && found.hashes.blake3 == hashes.blake3;
    match &claim.opening {
        _ if is_stored && (is_encrypted || found.hashes.sha256 == hashes.sha256) => Ok(()),
        Some(salt) if cipher::commitment(salt, &found.hashes.sha256) == hashes.sha256 => Ok(()),
        None if is_encrypted => Err(uncompared("the proof is about an encrypted file, and nothing opens it")
            .hint("add --open PROOF.open; the owner gets that file from wizefs proof --open")),
        _ => Err(differs(file)),
    }
}

fn compare_link(file: &Path, target: &[u8]) -> Result<()> {
    match std::fs::read_link(file) {
        Ok(found) if found.as_os_str().as_bytes() == target => Ok(()),
        Ok(_) => Err(differs(file)),
        Err(e) if e.kind() == ErrorKind::InvalidInput => {
            Err(damaged(format!("the proof is for a symbolic link, but {} is not a link", file.display())))
        }
        Err(e) => Err(missing(file, &e)),
    }
}

/// How many names at the end of `file` are those of a recorded path.
fn shared_names(file: &Path, recorded: &[u8]) -> usize {
    let names = file.iter().rev().zip(recorded.rsplit(|byte| *byte == b'/'));
    names.take_while(|(given, recorded)| given.as_bytes() == *recorded).count()
}

/// Whether nothing is there. If `stat` fails for another reason, something may be there.
fn is_gone(file: &Path) -> Result<bool> {
    // With a slash at its end, the name of a file would not be found. An empty name would not be found either.
    match Path::new(".").join(file).components().as_path().symlink_metadata() {
        Ok(_) => Ok(false),
        Err(e) if matches!(e.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => Ok(true),
        Err(e) => Err(missing(file, &e)),
    }
}

/// Size and hashes of a file.
pub fn hashed(path: &Path) -> Result<Hashed<std::io::Sink>> {
    let mut file = File::open(path).map_err(|e| missing(path, &e))?;
    let (mut hashing, mut chunk) = (wizefs_fs::hashing::plain(), vec![0; CHUNK]);
    let found = loop {
        let count = file.read(&mut chunk).map_err(|e| missing(path, &e))?;
        if count == 0 {
            break hashing.finish();
        }
        hashing.update(&chunk[..count]).map_err(|e| missing(path, &e))?;
    };
    found.map_err(|e| missing(path, &e))
}

/// The error for a proof that is in its log, but has nothing to compare with the file.
pub(super) fn uncompared(why: &str) -> Error {
    damaged(format!("nothing was compared: {why}"))
}

fn only_moved() -> Error {
    uncompared("the proof shows a move, but not what was moved").hint("ask for a proof that was made with --state")
}

pub(super) fn differs(file: &Path) -> Error {
    damaged(format!("{} differs from the proven content", file.display()))
}

/// The error if a file cannot be read.
pub fn missing(file: &Path, error: &std::io::Error) -> Error {
    Error::io(Kind::FileMissing, format!("cannot read {}", file.display()), error).without_hint()
}
