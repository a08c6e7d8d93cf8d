//! Puts a copy of a file back, but only if it has the content that was recorded.

use super::Verifier;
use sha2::{Digest, Sha256};
use std::cell::RefCell;
use std::io::{self, Read};
use std::sync::Arc;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, pasted};
use wizefs_fs::cipher::{BucketKeys, RECORD_BYTES};
use wizefs_fs::sealed::is_record_of;
use wizefs_fs::{BucketPath, ignoring_write_protection};
use wizefs_ledger::{Cause, Content, Entry, Hashes};
use wizefs_storage::buckets::open_bucket::OpenBucket;
use wizefs_storage::buckets::replaced::Replaced;
use wizefs_storage::chain::marks::Marks;
use wizefs_storage::content_source::CopyProgress;
use wizefs_storage::files::conditions::Conditional;

/// Repairs files of one bucket from copies that the user has.
pub struct FromCopy<'n> {
    verifier: &'n Verifier,
    bucket: Arc<OpenBucket>,
}

/// What the ledger has of a file.
struct Recorded {
    size: u64,
    hashes: Hashes,
    mode: u32,
    mtime_ns: i64,
}

impl Recorded {
    /// `None` for a link, and for a file without hashes.
    fn of(content: &Content, mode: u32, mtime_ns: i64) -> Option<Recorded> {
        let Content::File { size, hashes: Some(hashes), .. } = content else { return None };
        Some(Recorded { size: *size, hashes: *hashes, mode, mtime_ns })
    }
}

/// Content that is hashed while it is read.
struct Hashing<'a> {
    content: &'a mut dyn Read,
    hashers: &'a RefCell<(Sha256, blake3::Hasher)>,
}

impl Read for Hashing<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.content.read(buffer)?;
        let (sha256, blake3) = &mut *self.hashers.borrow_mut();
        sha256.update(&buffer[..count]);
        blake3.update(&buffer[..count]);
        Ok(count)
    }
}

/// Whether `copy` is a stored file of the bucket with these keys, and a reader for all of it. Its first page that is not a hole
/// decides. If it has only zeros, it is stored if it has the `stored_size`.
fn peek<'a>(
    keys: Option<&BucketKeys>,
    stored_size: u64,
    copy: &'a mut dyn Read,
) -> io::Result<(bool, impl Read + use<'a>)> {
    let mut zeros = 0;
    let mut page = Vec::new();
    let is_stored = loop {
        let Some(keys) = keys else { break false };
        let count = Read::take(&mut *copy, RECORD_BYTES as u64).read_to_end(&mut page)?;
        if page.iter().any(|byte| *byte != 0) {
            break is_record_of(keys, zeros / RECORD_BYTES as u64, &page);
        }
        zeros += count as u64;
        page.clear();
        if count < RECORD_BYTES {
            break zeros == stored_size;
        }
    };
    Ok((is_stored, io::repeat(0).take(zeros).chain(io::Cursor::new(page)).chain(copy)))
}

impl<'n> FromCopy<'n> {
    /// # Errors
    /// As `OpenBuckets::bucket`.
    pub fn of(verifier: &'n Verifier, name: &BucketName) -> Result<FromCopy<'n>> {
        verifier.local_copies.wait_until_writable(name)?;
        Ok(FromCopy { verifier, bucket: verifier.buckets.bucket(name)? })
    }

    /// Store `copy` at `path`. It is compared with the ledger, and the present bytes are saved, before it gets its name. In an
    /// encrypted bucket, it may be the content or the stored file.
    ///
    /// # Errors
    /// [`Kind::Precondition`] if it has another content; [`Kind::FileMissing`] if there is nothing to compare it with. Then nothing
    /// has changed.
    pub fn with_copy(&self, path: &BucketPath, copy: &mut dyn Read) -> Result<api::Repaired> {
        let name = &self.bucket.name;
        let Recorded { size, hashes, mode, mtime_ns } = self.recorded(path)?;
        let stored_path = self.bucket.stored_path(path)?;
        let peeked = peek(self.bucket.keys(), size, copy);
        let (is_stored, mut copy) = peeked.map_err(|e| Error::io(Kind::Failed, "cannot read the copy", &e))?;
        let replaced = Replaced::new(&self.verifier.buckets, name)?;
        let fs = self.bucket.fs()?;
        let hashers = RefCell::new((Sha256::new(), blake3::Hasher::new()));
        let mut wanted = || {
            let (sha256, blake3) = hashers.borrow().clone();
            let is_recorded = match is_stored {
                true => *blake3.finalize().as_bytes() == hashes.blake3,
                false => self.is_content(&hashes, sha256.finalize().into()),
            };
            if !is_recorded {
                return Err(self.refusal(path, &stored_path));
            }
            let saved = replaced.save(&fs.stored(), &stored_path);
            saved.map(|()| self.verifier.versions.keep_before_repair(&self.bucket.id, &fs.stored(), &stored_path))
        };
        let mut hashing = Hashing { content: &mut copy, hashers: &hashers };
        let mut content = Conditional { content: &mut hashing, wanted: &mut wanted, refused: None };
        let mut repairs = self.verifier.copier.repairs(&self.bucket, &replaced)?;
        repairs.with_copy(&fs, path, hashes.blake3, |mask| {
            let stored = ignoring_write_protection(|| match is_stored {
                true => fs.stored().put(&stored_path, Some(mode & mask), Some(mtime_ns), &mut content),
                false => fs.put(path, Some(mode & mask), Some(mtime_ns), &mut content),
            });
            stored.map(drop).map_err(|e| content.refused.unwrap_or_else(|| Error::cannot("restore", name, path, e)))
        })?;
        drop(fs);
        self.verifier.chain.seal_or_keep().map_err(|error| {
            let saved = replaced.folder().map(|folder| format!("; the replaced bytes are saved in {folder}"));
            let done = format!("{name}/{path} was restored, but that is not recorded yet");
            Error { message: format!("{done}: {error}{}", saved.unwrap_or_default()), ..error }
        })?;
        self.verifier.versions.drop_saved_versions(&self.bucket.id, &replaced);
        let repaired = vec![path.into()];
        self.verifier.buckets.forget_findings(name, &repaired);
        Ok(api::Repaired {
            v: api::V,
            bucket: name.clone(),
            repaired,
            saved: replaced.folder(),
            foreign: Vec::new(),
            versions: None,
            inexact: repairs.inexact,
        })
    }

    /// The error for a copy with another content. In an encrypted bucket it may be a damaged stored file, which nobody should `put`.
    fn refusal(&self, path: &BucketPath, stored_path: &BucketPath) -> Error {
        let name = &self.bucket.name;
        let text = format!("this copy is not what was recorded of {name}/{path}, so nothing was changed");
        Error::new(Kind::Precondition, text).hint(match self.bucket.keys() {
            Some(_) => format!("try another copy; a backup of the root has it as buckets/{name}/data/{stored_path}"),
            None => format!("to store it as a new version: wizefs put COPY {}", pasted(format!("{name}/{path}"))),
        })
    }

    /// Of an encrypted file, the ledger has a commitment in place of the SHA-256.
    fn is_content(&self, recorded: &Hashes, sha256: [u8; 32]) -> bool {
        recorded.sha256 == self.bucket.keys().map_or(sha256, |keys| keys.commitment(&recorded.blake3, &sha256))
    }

    /// The newest content at a path that is not foreign.
    fn recorded(&self, path: &BucketPath) -> Result<Recorded> {
        let name = &self.bucket.name;
        let recorded = match self.verifier.buckets.leaf(&self.bucket, path)? {
            Some((entry, leaf)) if leaf.cause == Cause::Foreign => {
                let good = Marks::of(&self.verifier.ledger, &self.bucket.id)
                    .last_vouched(&entry, &self.bucket.tree_path(path)?)?;
                good.as_ref()
                    .and_then(Entry::leaf)
                    .and_then(|leaf| Recorded::of(&leaf.content, leaf.mode, leaf.mtime_ns))
            }
            found => found.and_then(|(_, leaf)| Recorded::of(&leaf.content, leaf.mode, leaf.mtime_ns)),
        };
        let Some(recorded) = recorded else {
            let text = format!("no content of {name}/{path} was recorded, so a copy cannot be compared with it");
            return Err(
                Error::new(Kind::FileMissing, text).hint(format!("wizefs log {}", pasted(format!("{name}/{path}"))))
            );
        };
        Ok(recorded)
    }
}
