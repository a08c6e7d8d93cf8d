//! Reads the files of a package, which is a folder or a zip archive that somebody else has made.

use super::litter::is_system_name;
use super::names::composed;
use super::{BAGIT, PROOF, invalid};
use crate::proof_check::missing;
use sha2::{Digest, Sha256};
use std::collections::HashMap;
use std::fs::File;
use std::io::Read;
use std::ops::ControlFlow;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::passphrase::{Passphrase, Secret};
use wizefs_zip::ZipError;
use wizefs_zip::reader::{Member, strict};

const PIECE_BYTES: usize = 256 * 1024;
/// Begins the name of what lies beside the package.
pub(super) const BESIDE: &str = "../";

pub(super) enum Place {
    File(PathBuf),
    EmptyFolder,
    Member(Member),
    /// A link, a device or a pipe.
    Irregular,
    /// A member that programs would unpack differently.
    Ambiguous,
}

/// Something in the folder or archive.
pub(super) struct Item {
    /// What its path may mean, in form NFC: at least one text. That of a folder ends with a slash.
    pub(super) names: Vec<String>,
    pub(super) place: Place,
}

/// An open package.
#[derive(Default)]
pub struct Source {
    pub(super) items: Vec<Item>,
    /// The numbers of the items that may have each name.
    numbers: HashMap<String, Vec<usize>>,
    pub(super) has_stray_bytes: bool,
    passphrase: Option<Secret>,
}

pub(super) fn unreadable(error: ZipError) -> Error {
    match error {
        ZipError::Passphrase(why) => Error::new(Kind::Passphrase, why).hint("--passfile FILE gives the passphrase"),
        other => invalid(format!("the archive cannot be read: {other}")),
    }
}

fn open_folder(top: &Path) -> Result<Source> {
    let mut items: Vec<Item> = Vec::new();
    let mut folders = vec![(String::new(), top.to_owned())];
    while let Some((prefix, folder)) = folders.pop() {
        let failed = |error: std::io::Error| missing(&folder, &error);
        let mut entries = std::fs::read_dir(&folder).map_err(failed)?.peekable();
        if entries.peek().is_none() {
            items.push(Item { names: vec![prefix.clone()], place: Place::EmptyFolder });
        }

        for entry in entries {
            let entry = entry.map_err(failed)?;
            let kind = entry.file_type().map_err(failed)?;
            let name =
                entry.file_name().into_string().unwrap_or_else(|name| super::table::shown(name.as_encoded_bytes()));
            if kind.is_dir() {
                folders.push((format!("{prefix}{name}/"), entry.path()));
            } else {
                let place = if kind.is_file() { Place::File(entry.path()) } else { Place::Irregular };
                items.push(Item { names: vec![format!("{prefix}{name}")], place });
            }
        }
    }
    Ok(Source { items, ..Source::default() })
}

fn open_archive(path: &Path, ask: &dyn Fn() -> Result<Passphrase>) -> Result<Source> {
    let listing = strict::list(File::open(path).map_err(|e| missing(path, &e))?).map_err(unreadable)?;

    let mut contents = listing.members.iter().filter_map(|member| member.content.as_ref());
    let mut passphrase: Option<Secret> = None;
    if let Some(locked) = contents.find(|content| content.check_passphrase(None).is_err()) {
        let opens =
            |form: &[u8]| locked.check_passphrase(Some(form)).map(|()| Secret::new(form.to_vec())).map_err(unreadable);
        passphrase = Some(ask()?.open(|error: &Error| error.kind == Kind::Passphrase, opens)?.0);
    }

    let item = |member: strict::RawMember| Item {
        names: member.names,
        place: member.content.map_or(Place::Ambiguous, Place::Member),
    };
    let items = listing.members.into_iter().map(item).collect();
    Ok(Source { items, has_stray_bytes: listing.has_stray_bytes, passphrase, ..Source::default() })
}

/// The folder of a package, if this is the path of its proof or its first file.
fn top_in(path: &str) -> Option<&str> {
    let top = path.strip_suffix(PROOF).or_else(|| path.strip_suffix(BAGIT))?;
    (top.is_empty() || top.ends_with('/')).then_some(top)
}

/// A path as the package in the folder `top` sees it.
fn relative(path: &str, top: &str) -> String {
    let path = composed(path);
    if let Some(inner) = path.strip_prefix(top) {
        return inner.to_owned();
    }

    // Where case is ignored, litter could be unpacked into this package. So none counts beside it.
    if top.split('/').any(|name| is_system_name(name.trim_end_matches(['.', ' ']))) && !top.starts_with(&path) {
        return format!("{BESIDE}{BESIDE}{path}");
    }

    let shared = path.rmatch_indices('/').map(|(at, _)| at + 1).find(|end| top.starts_with(&path[..*end]));
    format!("{BESIDE}{}", &path[shared.unwrap_or(0)..])
}

impl Source {
    /// `passphrase` is asked only for an encrypted archive. The package may lie in further folders.
    pub fn open(path: &Path, passphrase: &dyn Fn() -> Result<Passphrase>) -> Result<Source> {
        let mut source = match std::fs::metadata(path).map_err(|e| missing(path, &e))? {
            found if found.is_dir() => open_folder(path)?,
            found if found.is_file() => open_archive(path, passphrase)?,
            _ => return Err(invalid(format!("{} is not a regular file", path.display()))),
        };

        let markers = source.items.iter().filter_map(|item| Some((top_in(&item.names[0])?, item)));
        let Some((_, outermost)) = markers.min_by_key(|(top, _)| (top.matches('/').count(), *top)) else {
            return Err(invalid(format!("{} is not a package, because it has no {PROOF}", path.display())));
        };
        // All members must agree on one reading of its name.
        let outside = |top: &String| {
            source.items.iter().filter(|item| !item.names.iter().any(|name| composed(name).starts_with(top))).count()
        };
        let top = outermost
            .names
            .iter()
            .filter_map(|name| top_in(name))
            .map(composed)
            .min_by_key(outside)
            .unwrap_or_default();

        for (number, item) in source.items.iter_mut().enumerate() {
            for name in std::mem::take(&mut item.names).iter().map(|name| relative(name, &top)) {
                if !item.names.contains(&name) {
                    source.numbers.entry(name.clone()).or_default().push(number);
                    item.names.push(name);
                }
            }
        }
        Ok(source)
    }

    pub(super) fn passphrase(&self) -> Option<&[u8]> {
        self.passphrase.as_ref().map(|secret| &secret[..])
    }

    /// The text of the proof that signs it.
    pub fn proof(&self) -> Result<String> {
        self.text(PROOF)
    }

    /// A proof, as mail or an editor may have saved it.
    pub(super) fn text(&self, name: &str) -> Result<String> {
        // UTF-16 needs more room.
        self.whole(name, 4 * wizefs_ledger::checkpoint::MAX_NOTE).map(|bytes| wizefs_datadir::text_file::tidy(&bytes))
    }

    /// All that may have this name.
    pub(super) fn places(&self, name: &str) -> Vec<&Place> {
        self.numbers.get(&composed(name)).into_iter().flatten().map(|number| &self.items[*number].place).collect()
    }

    pub(super) fn has(&self, name: &str) -> bool {
        !self.places(name).is_empty()
    }

    /// Pass the bytes of a file to `each`, and return their SHA-256.
    pub(super) fn read(&self, name: &str, each: &mut dyn FnMut(&[u8]) -> Result<()>) -> Result<[u8; 32]> {
        let mut hash = Sha256::new();
        let mut take = |bytes: &[u8]| {
            hash.update(bytes);
            each(bytes)
        };
        match self.places(name)[..] {
            [Place::File(path)] => {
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
            [Place::Member(member)] => {
                let mut taken = Ok(());
                let unpacked = member.unpack_exactly(self.passphrase(), &mut |piece| {
                    taken = take(piece);
                    if taken.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
                });
                unpacked.map_err(|why| invalid(format!("{name} cannot be unpacked: {why}"))).and(taken)?;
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
