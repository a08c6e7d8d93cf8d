//! Opens the files of a new message, and proves them.

use crate::Mail;
use crate::format::content::{FileNote, Source};
use crate::format::letter::FILES;
use sha2::{Digest, Sha256};
use std::io::{self, Cursor, Read};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_api::{self as api, FileAt};
use wizefs_evidence::proof_check::slice;
use wizefs_fs::{BucketPath, FoundKind, Pieces, Verified};
use wizefs_storage::files::{Files, existing};
use wizefs_storage::log::Log;

/// A slice contains whole groups of this many bytes.
const GROUP_BYTES: u64 = 16 << 10;

/// A file of a new message.
pub(super) struct Attachment<'a> {
    pub(super) note: FileNote,
    pub(super) mtime_ns: i64,
    /// Present if its bucket is encrypted.
    pub(super) source: Option<Source>,
    /// The bytes to seal.
    pub(super) content: Box<dyn Read + 'a>,
}

/// A file that is opened when it is read, because a message may have more files than a process can have open.
struct Unopened<F> {
    open: F,
    reader: Option<Box<dyn Read>>,
}

impl<F: FnMut() -> Result<Box<dyn Read>>> Read for Unopened<F> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        match &mut self.reader {
            Some(reader) => reader.read(out),
            None => self.reader.insert((self.open)().map_err(io::Error::other)?).read(out),
        }
    }
}

impl Mail {
    /// Open these files, and all files below these folders. `with_slices` if the recipient has wizefs.
    /// `left` gets a sentence for each link and special file in a folder.
    pub(super) fn attachments(
        &self,
        wanted: &[FileAt],
        with_slices: bool,
        left: &mut Vec<String>,
    ) -> Result<Vec<Attachment<'_>>> {
        let mut all = Vec::new();
        for FileAt { bucket, path, range } in wanted {
            let top = bucket_path(path.as_bytes())?;
            let paths = self.files_below(bucket, &top, FILES - all.len(), left)?;
            if range.is_some() && (wanted.len() > 1 || paths != [top.clone()]) {
                return Err(Error::new(Kind::Usage, "a range is a part of one file").without_hint());
            }
            // A folder arrives under its own name.
            let above = path.rfind('/').map_or(0, |slash| slash + 1);
            for path in paths {
                let name = String::from_utf8_lossy(&path.as_bytes()[above..]).into_owned();
                let name = if top.is_root() { format!("{bucket}/{name}") } else { name };
                all.push((bucket, path, FileNote { name, range: *range, ..FileNote::default() }));
            }
        }
        all.into_iter().map(|(bucket, path, note)| self.attach(bucket, &path, note, with_slices)).collect()
    }

    /// The regular files at and below a path.
    fn files_below(
        &self,
        name: &BucketName,
        top: &BucketPath,
        most: usize,
        left: &mut Vec<String>,
    ) -> Result<Vec<BucketPath>> {
        let bucket = self.buckets.bucket(name)?;
        let fs = bucket.fs()?;
        let kind = if top.is_root() { FoundKind::Directory } else { existing(&fs, name, top)?.kind };
        let (mut files, mut open) = (Vec::new(), vec![(top.clone(), kind)]);
        while let Some((path, kind)) = open.pop() {
            match kind {
                FoundKind::Directory => {
                    open.extend(fs.list(&path)?.into_iter().rev().map(|found| (found.path, found.kind)));
                }
                FoundKind::Symlink | FoundKind::Special => {
                    left.push(format!("{name}/{path} was left out: it is not a regular file"));
                }
                _ if files.len() == most => {
                    let error = Error::new(Kind::TooLarge, format!("a message has at most {FILES} files"));
                    return Err(error.hint("share smaller folders, or an archive"));
                }
                _ => files.push(path),
            }
        }
        if files.is_empty() {
            return Err(Error::new(Kind::NotAFile, format!("there is no regular file at or below {name}/{top}")));
        }
        Ok(files)
    }

    fn attach(
        &self,
        name: &BucketName,
        path: &BucketPath,
        mut note: FileNote,
        with_slices: bool,
    ) -> Result<Attachment<'_>> {
        // Only the proof of a whole file always says that it is foreign.
        let get = if note.range.is_none() { Files::get_marked } else { Files::get };
        let (recorded, content) = get(&self.files, name, path)?;
        let (size, is_encrypted) = (recorded.stored.size, self.buckets.bucket(name)?.keys().is_some());
        if note.range.is_some_and(|[first, last]| first > last || last >= size) {
            let text = format!("{name}/{path} has {size} bytes, so this range does not exist");
            return Err(Error::new(Kind::Usage, text).hint("the first byte has the number 0"));
        }
        let parts = note.name.split('/').count();
        let source = is_encrypted.then(|| Source { txid: recorded.stored.txid.clone().unwrap_or_default(), parts });
        let mtime_ns = recorded.mtime_ns;
        note.size = note.range.map_or(size, |[first, last]| last - first + 1);
        let is_known = note.range.is_none() && !is_encrypted;
        note.sha256 = if is_known { recorded.stored.sha256 } else { sha256(pieces(&content, note.range))? };
        // The slice of any other range would give away the bytes around it.
        let is_exact = |[first, last]: [u64; 2]| {
            first % GROUP_BYTES == 0
                && (last + 1 == size || (last + 1) % GROUP_BYTES == 0)
                && last - first < slice::MOST
        };
        let is_provable = note.range.is_none_or(|range| with_slices && !is_encrypted && is_exact(range));
        let prove = if is_encrypted { Log::prove_opened } else { Log::prove };
        let proof = is_provable.then(|| prove(&self.log, name, path, false)).transpose()?;
        if proof.as_ref().is_some_and(|proof| proof.txid != recorded.stored.txid) {
            return Err(changed(name, path));
        }
        // The sender has not chosen to show where a moved file was. People without wizefs get no proof anyway.
        if let Some(proof) = proof.filter(|proof| !with_slices || proof.former_path().is_none()) {
            // The route warns if the upload still fails when the letter is sealed.
            wizefs_audit::evidence::release(&self.evidence)?;
            (note.proof, note.open) = (proof.proof, proof.open);
            if let Some([first, last]) = note.range {
                let slice = content.slice(first, last)?;
                let note = FileNote { slice: Some(slice.len() as u64), ..note };
                return Ok(Attachment { note, mtime_ns, source, content: Box::new(Cursor::new(slice)) });
            }
        }
        let (name, path, range) = (name.clone(), path.clone(), note.range);
        let open = move || -> Result<Box<dyn Read>> {
            let (now, content) = get(&self.files, &name, &path)?;
            let is_same = now.blake3 == recorded.blake3;
            if is_same { Ok(Box::new(pieces(&content, range).into_reader())) } else { Err(changed(&name, &path)) }
        };
        Ok(Attachment { note, mtime_ns, source, content: Box::new(Unopened { open, reader: None }) })
    }
}

fn changed(name: &BucketName, path: &BucketPath) -> Error {
    Error::new(Kind::Busy, format!("{name}/{path} is being changed"))
}

fn pieces(content: &Verified, range: Option<[u64; 2]>) -> Pieces {
    range.map_or_else(|| content.all(), |[first, last]| content.pieces(first, last))
}

fn sha256(mut pieces: Pieces) -> Result<String> {
    let mut hash = Sha256::new();
    while let Some(piece) = pieces.next_piece()? {
        hash.update(&*piece);
    }
    Ok(api::hex(&hash.finalize()))
}
