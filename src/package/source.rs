//! Reads the files of a package, which is a folder or a zip archive that somebody else has made.

use super::names::composed;
use super::{PROOF, invalid};
use crate::error::{Error, Kind, Result};
use crate::passphrase::Passphrase;
use crate::proof_check::missing;
use sha2::{Digest, Sha256};
use std::collections::HashMap;
use std::fs::File;
use std::io::Read;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use wizefs_zip::reader::{Convention, RowKind};
use wizefs_zip::{Reader, ZipError};

const PIECE_BYTES: usize = 256 * 1024;

enum Place {
    File(PathBuf),
    /// The number of a member.
    Member(u32),
}

/// An open package.
pub(crate) struct Source {
    archive: Option<Reader>,
    /// By their names in form NFC.
    files: HashMap<String, Place>,
}

fn not_regular(name: &str) -> Error {
    invalid(format!("{name} is not a regular file"))
}

fn unreadable(error: ZipError) -> Error {
    match error {
        ZipError::Passphrase(why) => Error::new(Kind::Passphrase, why).hint("--passfile FILE gives the passphrase"),
        other => invalid(format!("the archive cannot be read: {other}")),
    }
}

fn files_in(top: &Path) -> Result<Vec<(String, Place)>> {
    let (mut files, mut folders) = (Vec::new(), vec![(String::new(), top.to_owned())]);
    while let Some((prefix, folder)) = folders.pop() {
        for entry in std::fs::read_dir(&folder).map_err(|e| missing(&folder, &e))? {
            let (kind, entry) =
                entry.and_then(|entry| Ok((entry.file_type()?, entry))).map_err(|e| missing(&folder, &e))?;
            let name = entry
                .file_name()
                .into_string()
                .map_err(|name| invalid(format!("{prefix}{} was added", name.display())))?;
            match () {
                () if kind.is_dir() => folders.push((format!("{prefix}{name}/"), entry.path())),
                () if kind.is_file() => files.push((format!("{prefix}{name}"), Place::File(entry.path()))),
                () => return Err(not_regular(&format!("{prefix}{name}"))),
            }
        }
    }
    Ok(files)
}

/// A name that occurs twice is shown with a number, so it counts as an added file.
fn members_of(archive: &Reader) -> Result<Vec<(String, Place)>> {
    let (index, mut files) = (archive.index(), Vec::new());
    if index.hidden > 0 {
        return Err(invalid("the archive has a member without a valid name"));
    }
    for (number, row) in (0..).map_while(|number| Some((number, index.row(number)?))) {
        let name = || String::from_utf8_lossy(&index.path(number)).into_owned();
        match row.kind {
            RowKind::Directory => {}
            RowKind::File => files.push((name(), Place::Member(number))),
            RowKind::Symlink => return Err(not_regular(&name())),
        }
    }
    Ok(files)
}

fn open_archive(path: &Path, passphrase: &dyn Fn() -> Result<Passphrase>) -> Result<Reader> {
    let open = |passphrase: Option<&[u8]>| {
        let file = File::open(path).map_err(|e| missing(path, &e))?;
        let archive =
            Reader::open(file, Convention::default(), passphrase.map(<[u8]>::to_vec), None).map_err(unreadable)?;
        archive.check_passphrase().map_err(unreadable).map(|()| archive)
    };
    let is_locked = |error: &Error| error.kind == Kind::Passphrase;
    match open(None) {
        Err(error) if is_locked(&error) => {
            passphrase()?.open(is_locked, |form| open(Some(form))).map(|(archive, _)| archive)
        }
        opened => opened,
    }
}

impl Source {
    /// `passphrase` is asked only for an encrypted archive. The package may be the only folder at the top.
    pub(crate) fn open(path: &Path, passphrase: &dyn Fn() -> Result<Passphrase>) -> Result<Source> {
        let found = std::fs::metadata(path).map_err(|e| missing(path, &e))?;
        let archive = match () {
            () if found.is_dir() => None,
            () if found.is_file() => Some(open_archive(path, passphrase)?),
            () => return Err(not_regular(&path.display().to_string())),
        };
        let listed = archive.as_ref().map_or_else(|| files_in(path), members_of)?;
        let tops = listed.iter().filter_map(|(name, _)| name.strip_suffix(PROOF));
        let top = tops.filter(|top| top.is_empty() || top.find('/') == Some(top.len() - 1)).min().map(str::to_owned);
        let top =
            top.ok_or_else(|| invalid(format!("{} is not a package, because it has no {PROOF}", path.display())))?;
        let mut files = HashMap::with_capacity(listed.len());
        for (name, place) in listed {
            let inner =
                name.strip_prefix(&top).ok_or_else(|| invalid(format!("{name} lies beside the package {top}")))?;
            if files.insert(composed(inner), place).is_some() {
                return Err(invalid(format!("{inner} is there twice")));
            }
        }
        Ok(Source { archive, files })
    }

    /// The text of the proof that signs it.
    pub(crate) fn proof(&self) -> Result<String> {
        self.text(PROOF)
    }

    /// A proof, as mail or an editor may have saved it.
    pub(super) fn text(&self, name: &str) -> Result<String> {
        // UTF-16 needs more room.
        self.whole(name, 4 * wizefs_ledger::checkpoint::MAX_NOTE).map(|bytes| crate::text_file::tidy(&bytes))
    }

    /// The names of all files, in form NFC.
    pub(super) fn names(&self) -> impl Iterator<Item = &String> {
        self.files.keys()
    }

    /// Pass the bytes of a file to `each`, and return their SHA-256.
    pub(super) fn read(&self, name: &str, each: &mut dyn FnMut(&[u8]) -> Result<()>) -> Result<[u8; 32]> {
        let mut hash = Sha256::new();
        let mut take = |bytes: &[u8]| {
            hash.update(bytes);
            each(bytes)
        };
        match (self.files.get(&composed(name)), &self.archive) {
            (Some(Place::File(path)), _) => {
                let opened = File::options().read(true).custom_flags(libc::O_NOFOLLOW | libc::O_NONBLOCK).open(path);
                let mut file = opened.map_err(|e| missing(path, &e))?.take(0);
                let mut piece = Vec::with_capacity(PIECE_BYTES);
                while file.limit() == 0 {
                    piece.clear();
                    file.set_limit(PIECE_BYTES as u64);
                    file.read_to_end(&mut piece).map_err(|e| missing(path, &e))?;
                    take(&piece)?;
                }
            }
            (Some(Place::Member(number)), Some(archive)) => {
                let member = archive.member(*number).map_err(unreadable)?;
                let mut content = archive.unpack(&member).map_err(unreadable)?;
                while let Some(piece) = content.next_part().map_err(unreadable)? {
                    take(piece)?;
                }
            }
            _ => return Err(invalid(format!("{name} is missing"))),
        }
        Ok(hash.finalize().into())
    }

    /// As [`Source::read`], line by line. Each line has its end, and at most `max` bytes.
    pub(super) fn lines(&self, name: &str, max: usize, each: &mut dyn FnMut(&[u8]) -> Result<()>) -> Result<[u8; 32]> {
        let mut line = Vec::new();
        let sha256 = self.read(name, &mut |bytes| {
            for part in bytes.split_inclusive(|byte| *byte == b'\n') {
                line.extend_from_slice(part);
                if line.len() > max {
                    return Err(invalid(format!("{name} has a line that is too long")));
                }
                if line.ends_with(b"\n") {
                    each(&line)?;
                    line.clear();
                }
            }
            Ok(())
        })?;
        if line.is_empty() { Ok(sha256) } else { Err(invalid(format!("{name} is cut off"))) }
    }

    /// A small file.
    pub(super) fn whole(&self, name: &str, max: usize) -> Result<Vec<u8>> {
        let mut all = Vec::new();
        self.read(name, &mut |bytes| {
            all.extend_from_slice(bytes);
            if all.len() > max { Err(invalid(format!("{name} is too large"))) } else { Ok(()) }
        })?;
        Ok(all)
    }
}
