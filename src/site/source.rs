//! Where the files of a published site come from: a folder of this machine, or one in a bucket.

use super::base::Base;
use super::fill::Listing;
use super::sums::MOST_FILES;
use super::{is_added, is_page};
use crate::client::Client;
use sha2::{Digest, Sha256};
use std::collections::BTreeSet;
use std::fs::File;
use std::io::{Cursor, Read};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::name::{BucketName, escape, is_left_out, pasted};
use wizefs_api::url::{segment, segments};
use wizefs_datadir::spool::Spool;
use wizefs_sites::is_public;

/// Larger files are read twice instead of being kept in memory.
const SMALL: u64 = 4 << 20;
/// How often a file is read that a program is just writing.
pub(crate) const LOOKS: usize = 5;
/// The size of a read.
const CHUNK: usize = 1 << 20;

/// A file of the site.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SourceFile {
    /// Its path in the site.
    pub(crate) path: Vec<u8>,
    /// Whether its permissions, or those of a folder in the site, keep others from reading it.
    is_private: bool,
    place: Place,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Place {
    Disk(PathBuf),
    Bucket(BucketName, Vec<u8>),
}

/// A file as it was read.
pub(crate) struct Content {
    /// The SHA-256 in hex.
    pub(crate) sha256: String,
    /// How many bytes it has.
    pub(crate) size: u64,
    /// The bytes, if the file is small.
    pub(crate) text: Option<Vec<u8>>,
    again: Box<dyn Read + Send>,
}

impl Content {
    /// The content, to be stored. A small one stays in `text`.
    pub(crate) fn take_reader(&mut self) -> Box<dyn Read + Send> {
        match &self.text {
            Some(text) => Box::new(Cursor::new(text.clone())),
            None => std::mem::replace(&mut self.again, Box::new(std::io::empty())),
        }
    }
}

/// Put pages last, because they need everything else, and each group in the order of its paths.
fn sorted(mut files: Vec<SourceFile>) -> Vec<SourceFile> {
    files.sort_by(|a, b| (is_page(&a.path), &a.path).cmp(&(is_page(&b.path), &b.path)));
    files
}

/// Refuse a site with private files. Publishing them would reveal them, and leaving them out could take a site offline unnoticed.
pub(crate) fn check_public(files: &[SourceFile]) -> Result<()> {
    let private = files.iter().filter(|file| file.is_private);
    let names: Vec<String> = private.map(|file| escape(&String::from_utf8_lossy(&file.path))).collect();
    if names.is_empty() {
        return Ok(());
    }
    let text = format!("nothing was published, because not everybody may read these files: {}", listed(&names));
    Err(Error::new(Kind::Refused, text).hint("move them out of the site, or run chmod o+rX on them and their folders"))
}

/// The files of a folder in a bucket.
/// `left_out` gets the paths that a site does not have.
///
/// # Errors
/// As `Files::list`.
pub(crate) fn of_bucket(
    client: &Client,
    name: &BucketName,
    below: &[u8],
    left_out: &mut Vec<Vec<u8>>,
) -> Result<Vec<SourceFile>> {
    let prefix = if below.is_empty() { Vec::new() } else { [below, b"/"].concat() };
    let mut files = Vec::new();
    let listing = Listing::read(client, name, below)?;
    for (place, sha256) in listing.files {
        let Some(path) = place.strip_prefix(prefix.as_slice()).map(<[u8]>::to_vec) else {
            let text = format!("{name}/{} is not a folder", String::from_utf8_lossy(below));
            return Err(Error::new(Kind::NotAFile, text));
        };
        if is_added(&path) || path.split(|byte| *byte == b'/').any(is_left_out) {
            left_out.push(path);
            continue;
        }
        if sha256.is_none() {
            expect_vouched_file(client, name, &place)?;
        }
        let is_private = listing.private.contains(&place);
        files.push(SourceFile { path, is_private, place: Place::Bucket(name.clone(), place) });
    }
    Ok(sorted(files))
}

/// Refuse a foreign file too, because its copy in the site would have no mark.
fn expect_vouched_file(client: &Client, name: &BucketName, path: &[u8]) -> Result<()> {
    let shown = format!("{name}/{}", String::from_utf8_lossy(path));

    for entry in client.get::<api::Entries>(&entry_of(name, path))?.entries {
        if entry.kind != "file" {
            let error = Error::new(Kind::NotAFile, format!("{shown} is not a regular file"));
            return Err(error.hint("replace it by a file, or remove it"));
        }
        if entry.state == Some(api::EntryState::Foreign) {
            let error = Error::new(Kind::Damaged, format!("{shown} has bytes that did not come through wizefs"));
            return Err(error.hint(format!("if it is right, sign it: wizefs accept {}", pasted(&shown))));
        }
    }
    Ok(())
}

fn entry_of(name: &BucketName, path: &[u8]) -> String {
    format!("/v1/buckets/{}/entries/{}", segment(name.as_str().as_bytes()), segments(path))
}

/// A folder that is still to be read: where it is, its path in the site, and the folders around it.
type Left = (PathBuf, Vec<u8>, Vec<PathBuf>);

/// The files of a folder of this machine. Links inside the folder are followed.
/// `left_out` gets the paths that a site does not have.
///
/// # Errors
/// [`Kind::FileMissing`]; [`Kind::NotAFile`] for a link out of the folder, a loop of links, and whatever is not a file.
pub(crate) fn of_folder(folder: &Path, left_out: &mut Vec<Vec<u8>>) -> Result<Vec<SourceFile>> {
    let cannot = |path: &Path, e: &std::io::Error| {
        Error::io(Kind::FileMissing, format!("cannot read {}", path.display()), e).without_hint()
    };
    let top = std::fs::canonicalize(folder).map_err(|e| cannot(folder, &e))?;
    let (mut files, mut folders, mut private) = (Vec::new(), 0, BTreeSet::<Vec<u8>>::new());
    let mut left: Vec<Left> = vec![(top.clone(), Vec::new(), vec![top.clone()])];
    while let Some((folder, below, above)) = left.pop() {
        for entry in std::fs::read_dir(&folder).map_err(|e| cannot(&folder, &e))? {
            let entry = entry.map_err(|e| cannot(&folder, &e))?;
            let (name, place) = (entry.file_name(), entry.path());
            let path = if below.is_empty() {
                name.as_bytes().to_vec()
            } else {
                [below.as_slice(), b"/", name.as_bytes()].concat()
            };
            if is_left_out(name.as_bytes()) || is_added(&path) {
                left_out.push(path);
                continue;
            }
            let is_link = entry.file_type().map_err(|e| cannot(&place, &e))?.is_symlink();
            let real = if is_link { linked(&top, &place)? } else { place.clone() };
            let found = std::fs::metadata(&real).map_err(|e| cannot(&place, &e))?;
            let is_private = private.contains(&below) || !is_public(found.mode(), found.is_dir());
            if found.is_dir() {
                // As bytes, because comparing parts takes minutes in a deep tree.
                if above.iter().any(|folder| folder.as_os_str() == real.as_os_str()) {
                    return Err(odd(&place, "leads to a folder around it"));
                }
                folders += 1;
                private.extend(is_private.then(|| path.clone()));
                left.push((real.clone(), path, [above.as_slice(), &[real]].concat()));
            } else if found.is_file() {
                files.push(SourceFile { path, is_private, place: Place::Disk(real) });
            } else {
                return Err(odd(&place, "is not a file"));
            }
            if files.len().max(folders) > MOST_FILES {
                let text = "a site has at most 100,000 files, and as many folders";
                return Err(Error::new(Kind::TooLarge, text).without_hint());
            }
        }
    }
    Ok(sorted(files))
}

/// Where a link leads, if that is in the folder. Somebody may have forgotten a link to private files.
fn linked(top: &Path, link: &Path) -> Result<PathBuf> {
    match std::fs::canonicalize(link) {
        Ok(real) if real.starts_with(top) => Ok(real),
        Ok(real) => Err(odd(link, &format!("leads out of the site, to {}", real.display()))),
        Err(_) => Err(odd(link, "leads nowhere")),
    }
}

fn odd(path: &Path, why: &str) -> Error {
    let error = Error::new(Kind::NotAFile, format!("{} {why}", escape(&path.display().to_string())));
    error.hint("replace it by a copy, or remove it")
}

impl SourceFile {
    /// Read and hash the file. With a `base`, links to that address become links within the site.
    ///
    /// # Errors
    /// It cannot be read, or differs from the ledger; [`Kind::Busy`] if a program keeps writing to it.
    pub(crate) fn read(&self, client: &Client, spool: &mut Spool, base: Option<&Base>) -> Result<Content> {
        for _ in 0..LOOKS {
            let before = self.stamp();
            let content = self.read_once(client, spool, base)?;
            if self.stamp() == before {
                return Ok(content);
            }
        }
        Err(self.changing())
    }

    /// The error for a file that is different each time.
    pub(crate) fn changing(&self) -> Error {
        let name = escape(&String::from_utf8_lossy(&self.path));
        Error::new(Kind::Busy, format!("{name} keeps changing")).hint("publish the site when it is complete")
    }

    /// Size and time of a file of this machine, which show whether it was written.
    fn stamp(&self) -> Option<(u64, SystemTime)> {
        let Place::Disk(path) = &self.place else { return None };
        let found = std::fs::metadata(path).ok()?;
        Some((found.len(), found.modified().ok()?))
    }

    fn read_once(&self, client: &Client, spool: &mut Spool, base: Option<&Base>) -> Result<Content> {
        let rewrites = base.filter(|_| Base::is_for(&self.path));
        let mut again: Box<dyn Read + Send> = match &self.place {
            Place::Disk(path) => Box::new(self.open(path)?),
            Place::Bucket(name, path) => {
                spool.clear()?;
                let uri = format!("/v1/buckets/{}/files/{}", segment(name.as_str().as_bytes()), segments(path));
                client.download(&uri, |_| (), |chunk| spool.write(chunk))?;
                Box::new(spool.since(0))
            }
        };
        let mut text = Vec::new();
        let most = if rewrites.is_some() { u64::MAX } else { SMALL };
        self.fill(&mut (&mut again).take(most), &mut text)?;
        if let Some(base) = rewrites {
            text = base.rewritten(&self.path, &text);
        }
        let mut hash = Sha256::new_with_prefix(&text);
        if rewrites.is_some() || (text.len() as u64) < SMALL {
            let size = text.len() as u64;
            return Ok(Content { sha256: api::hex(&hash.finalize()), size, text: Some(text), again });
        }
        let mut size = text.len() as u64;
        drop(text);
        let mut chunk = vec![0; CHUNK];
        loop {
            let read = again.read(&mut chunk).map_err(|e| self.unread(&e))?;
            if read == 0 {
                break;
            }
            hash.update(&chunk[..read]);
            size += read as u64;
        }
        let again: Box<dyn Read + Send> = match &self.place {
            Place::Disk(path) => Box::new(self.open(path)?),
            Place::Bucket(..) => Box::new(spool.since(0)),
        };
        Ok(Content { sha256: api::hex(&hash.finalize()), size, text: None, again })
    }

    fn open(&self, path: &Path) -> Result<File> {
        File::open(path).map_err(|e| self.unread(&e))
    }

    fn fill(&self, from: &mut dyn Read, text: &mut Vec<u8>) -> Result<()> {
        from.read_to_end(text).map(drop).map_err(|e| self.unread(&e))
    }

    fn unread(&self, error: &std::io::Error) -> Error {
        let name = escape(&String::from_utf8_lossy(&self.path));
        Error::io(Kind::FileMissing, format!("cannot read {name}"), error).hint("publish it again when it is complete")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::symlink;

    #[test]
    fn links_are_followed_inside_the_folder_only() {
        let dir = tempfile::tempdir().unwrap();
        let site = dir.path().join("site");
        std::fs::create_dir_all(site.join("v2")).unwrap();
        std::fs::create_dir_all(site.join(".git")).unwrap();
        std::fs::create_dir_all(site.join(".well-known")).unwrap();
        for file in
            ["a.css", "index.html", "v2/index.html", ".git/config", ".well-known/x", "SHA256SUMS", "v2/SHA256SUMS"]
        {
            std::fs::write(site.join(file), file).unwrap();
        }
        std::fs::write(dir.path().join("private"), "private").unwrap();
        symlink("v2", site.join("latest")).unwrap();
        let paths = || {
            let files = of_folder(&site, &mut Vec::new())?;
            Ok::<_, Error>(files.into_iter().map(|file| String::from_utf8(file.path).unwrap()).collect::<Vec<_>>())
        };
        let all = [
            ".well-known/x",
            "a.css",
            "latest/SHA256SUMS",
            "v2/SHA256SUMS",
            "index.html",
            "latest/index.html",
            "v2/index.html",
        ];
        assert_eq!(paths().unwrap(), all);
        for target in ["../private", "..", ".", "nothing"] {
            symlink(target, site.join("v2/odd")).unwrap();
            let error = paths().unwrap_err();
            assert!(error.kind == Kind::NotAFile && error.message.contains("v2/odd"), "{target}: {error:?}");
            std::fs::remove_file(site.join("v2/odd")).unwrap();
        }
        assert_eq!(paths().unwrap(), all);
    }
}
