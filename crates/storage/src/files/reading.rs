//! Finds the ledger's record of a present file, and opens its content for a reader.

use super::{Files, being_written, establish, existing, status_of};
use crate::access::{Action, Caller, Disk, denied};
use crate::buckets::open_bucket::OpenBucket;
use crate::chain::marks::Marks;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, pasted};
use wizefs_api::{self as api, TxStatus};
use wizefs_fs::{AnyBucket, BucketPath, FoundKind, FsError, Mark, Metadata, PIECE_BYTES, Verified};
use wizefs_ledger::Leaf;

/// Whether a reader gets an outside edit that is kept, but not accepted.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OutsideEdit {
    Allow,
    Refuse,
}

/// The ledger's record of an existing file.
#[derive(Debug)]
pub struct Recorded {
    /// The record as clients get it.
    pub stored: api::Stored,
    /// Permission bits.
    pub mode: u32,
    /// The user and the group.
    owner: (u32, u32),
    /// When the content was last changed, in nanoseconds since 1970.
    pub mtime_ns: i64,
    /// Bytes of the stored file, which is larger than its content if it is encrypted.
    recorded_size: u64,
    /// BLAKE3 of the stored file.
    pub blake3: [u8; 32],
    /// The revision of the ledger before the record was read.
    revision: u64,
}

impl Recorded {
    /// The record of a leaf whose stored file has this size and BLAKE3.
    pub(crate) fn of(
        stored: api::Stored,
        leaf: &Leaf,
        (recorded_size, blake3): (u64, [u8; 32]),
        revision: u64,
    ) -> Recorded {
        Recorded {
            stored,
            mode: leaf.mode,
            owner: (leaf.uid, leaf.gid),
            mtime_ns: leaf.mtime_ns,
            recorded_size,
            blake3,
            revision,
        }
    }

    /// Its entity tag.
    pub fn tag(&self) -> String {
        format!("\"{}\"", self.stored.blake3)
    }
}

/// How often a file that differs from its entry, or has none, is checked before it counts as damaged.
const DOUBTS: usize = 3;
/// How often a file that other programs keep creating and removing is checked before the node gives up.
const LOOKS: usize = 100;

impl Files {
    /// Return the ledger's record of the file at `path`.
    ///
    /// # Errors
    /// [`Kind::FileMissing`], [`Kind::NotAFile`], [`Kind::Busy`] while it is being written, [`Kind::Damaged`] if it is foreign.
    pub fn recorded(&self, name: &BucketName, path: &BucketPath) -> Result<Recorded> {
        self.find_record(name, path, OutsideEdit::Refuse)
    }

    /// As [`Files::get`], but also for an outside edit, because the caller passes its mark on.
    pub fn get_marked(&self, name: &BucketName, path: &BucketPath) -> Result<(Recorded, Verified)> {
        self.open_recorded(name, path, self.find_record(name, path, OutsideEdit::Allow)?, true)
    }

    fn find_record(&self, name: &BucketName, path: &BucketPath, edit: OutsideEdit) -> Result<Recorded> {
        let bucket = self.buckets.bucket(name)?;
        let fs = bucket.fs()?;
        let (mut doubts, mut looks) = (0, 0);
        let recorded = loop {
            let found = existing(&fs, name, path)?;
            if found.kind != FoundKind::File {
                return Err(Error::new(Kind::NotAFile, format!("{name}/{path} is not a regular file")));
            }
            if !establish(&fs, path)? {
                return Err(being_written(name, path));
            }
            let error = match self.last_recorded(&bucket, path, edit) {
                Err(error) if error.kind == Kind::Damaged => error,
                last_recorded => break last_recorded?,
            };
            // Another program may have removed the file since it was found, or created it since `establish`.
            fs.drain()?;
            let is_same = fs.inspect(path)?.is_some_and(|now| now == found);
            doubts = if is_same && !fs.is_pending(path) { doubts + 1 } else { 0 };
            looks += 1;
            if doubts == DOUBTS {
                return Err(unreadable(&fs, name, path).unwrap_or(error));
            }
            if looks == LOOKS {
                return Err(
                    Error::new(Kind::Busy, format!("{name}/{path} keeps being created and removed")).hint("try again")
                );
            }
        };
        if recorded.stored.status == TxStatus::Pending {
            // Never show a transaction that a power cut could undo. Final ones are already on the disk.
            self.ledger.sync()?;
        }
        Ok(recorded)
    }

    /// Return the ledger's record of the file at `path`, even if the record is not on the disk yet.
    pub(super) fn last_recorded(&self, bucket: &OpenBucket, path: &BucketPath, edit: OutsideEdit) -> Result<Recorded> {
        let (name, revision) = (&bucket.name, self.ledger.revision());
        let foreign = |what: &str| {
            let error = Error::new(Kind::Damaged, format!("{name}/{path} {what}: it did not come through wizefs"));
            error.hint(format!("if it is right, sign it: wizefs accept {}", pasted(format!("{name}/{path}"))))
        };
        let (entry, leaf) = self.buckets.leaf(bucket, path)?.ok_or_else(|| foreign("is not in the ledger"))?;
        // The mount of an encrypted bucket does not open it either.
        if bucket.keys.is_some() && leaf.cause == wizefs_ledger::Cause::Foreign {
            return Err(foreign("is not accepted"));
        }
        let marks = Marks::of(&self.ledger, &bucket.id);
        if leaf.cause == wizefs_ledger::Cause::Foreign
            && ((edit == OutsideEdit::Refuse && marks.is_found(&entry)?) || marks.mark(&entry)? == Mark::Damaged)
        {
            let text = format!("{name}/{path} is not accepted: it has bytes that did not come through wizefs");
            let hint = format!(
                "wizefs get with --at now reads it anyway; if it is right, sign it: wizefs accept {}",
                pasted(format!("{name}/{path}"))
            );
            return Err(Error::new(Kind::Damaged, text).hint(hint));
        }
        let Some((recorded_size, Some(blake3))) = leaf.content.file() else {
            return Err(being_written(name, path));
        };
        let logged = self.chain.logged(&entry.content_txid())?;
        let stored = api::Stored {
            v: api::V,
            txid: Some(entry.content_txid().to_string()),
            status: status_of(logged.as_ref()),
            block: logged.and_then(|logged| logged.block),
            bucket: name.clone(),
            path: path.into(),
            size: bucket.content_size(recorded_size),
            blake3: api::hex(&blake3),
            sha256: leaf.sha256().map(|sha256| api::hex(&sha256)).unwrap_or_default(),
            verified: Some(true),
        };
        Ok(Recorded::of(stored, &leaf, (recorded_size, blake3), revision))
    }

    /// Open the content of a file that [`Files::recorded`] has returned. The content is compared with the ledger while it is read;
    /// with `check_first`, all of it is compared before this returns. If the file was replaced since, this returns the new
    /// content and its record.
    ///
    /// # Errors
    /// As [`Files::recorded`]; [`Kind::Damaged`] if the content differs from the ledger.
    pub fn open_recorded(
        &self,
        name: &BucketName,
        path: &BucketPath,
        mut recorded: Recorded,
        check_first: bool,
    ) -> Result<(Recorded, Verified)> {
        let bucket = self.buckets.bucket(name)?;
        let mut doubts = 0;
        loop {
            let (fs, size, hash) = (bucket.fs()?, recorded.recorded_size, &recorded.blake3);
            let checked = if check_first {
                fs.open_verified(path, size, hash).and_then(|content| content.check().map(|()| content))
            } else {
                fs.open_for_parts(path, size, hash).and_then(|content| content.check_beginning().map(|()| content))
            };
            let is_archive = matches!(*fs, AnyBucket::Lz(_) | AnyBucket::Zip(_));
            drop(fs);
            match checked {
                Ok(content) => return Ok((recorded, content)),
                Err(FsError::Damaged(_)) => {}
                // A damaged member fails its own checksum, before it is compared with the ledger.
                Err(FsError::Os { errno: rustix::io::Errno::IO, .. }) if is_archive => {}
                Err(error) => return Err(Error::cannot("read", name, path, error)),
            }
            // The content may be newer than the ledger's record. So record it now if necessary, and deliver all changes.
            let fs = bucket.fs()?;
            establish(&fs, path)?;
            fs.drain()?;
            drop(fs);
            let now = self.recorded(name, path)?;
            // A file that is replaced again and again can differ several times. It only counts if the record is still the same.
            doubts += usize::from(now.stored.txid == recorded.stored.txid);
            if doubts == DOUBTS {
                self.check_times.note_damage(name, Some(path));
                let text = format!("{name}/{path} differs from the ledger");
                let hint = format!("wizefs verify {}", pasted(format!("{name}/{path}")));
                return Err(Error::new(Kind::Damaged, text).hint(hint));
            }
            recorded = now;
        }
    }

    /// Open the file at `path`. Every byte is compared with the ledger before this returns, and again while it is read.
    ///
    /// # Errors
    /// As [`Files::open_recorded`].
    pub fn get(&self, name: &BucketName, path: &BucketPath) -> Result<(Recorded, Verified)> {
        let recorded = self.recorded(name, path)?;
        self.open_recorded(name, path, recorded, true)
    }

    /// As [`Files::get`], if the caller may read the file.
    pub fn get_for(&self, caller: &Caller, name: &BucketName, path: &BucketPath) -> Result<(Recorded, Verified)> {
        self.open_for(caller, name, path, true)
    }

    /// As [`Files::get_for`]. Without `check_first`, the content is compared only while it is read.
    pub fn open_for(
        &self,
        caller: &Caller,
        name: &BucketName,
        path: &BucketPath,
        check_first: bool,
    ) -> Result<(Recorded, Verified)> {
        self.access.check_access(caller, name, path, Action::Read)?;
        let (recorded, content) = self.open_recorded(name, path, self.recorded(name, path)?, check_first)?;
        self.check_opened(caller, name, path, &recorded).map(|()| (recorded, content))
    }

    /// Refuse a file that was opened for a caller who may not read it. A program may have moved it to the path since the first check,
    /// and away again, so its recorded owner and mode must admit the caller too.
    pub fn check_opened(&self, caller: &Caller, name: &BucketName, path: &BucketPath, opened: &Recorded) -> Result<()> {
        let Some(who) = caller.credentials()? else { return Ok(()) };
        let bucket = self.buckets.bucket(name)?;
        let mut way = Disk::of(&*bucket.fs()?).way(&bucket.stored_path(path)?)?;
        let is_allowed_now = way.allows(who, Action::Read);

        // An archive does not record the owners that its files have.
        if !bucket.is_archive() {
            let (mode, (uid, gid)) = (opened.mode, opened.owner);
            way.entry = Some(Metadata { mode, uid, gid, ..way.entry.unwrap_or_default() });
        }
        if is_allowed_now && way.allows(who, Action::Read) { Ok(()) } else { Err(denied(name, path)) }
    }

    /// Like [`Files::get`], but only for a small file of an open bucket that is final, matches its record, and is not being
    /// changed. Otherwise returns `None`, which is not an error. Waits only for the disk. The ledger is not asked if it has not
    /// changed since `known` was read.
    pub fn get_at_once(
        &self,
        name: &BucketName,
        path: &BucketPath,
        known: &Arc<Recorded>,
    ) -> Option<(Arc<Recorded>, Verified)> {
        let bucket = self.buckets.open.lock().get(name).cloned()?;
        bucket.is_used();
        let fs = bucket.fs_at_once()?;
        let file = fs.open_settled(path, PIECE_BYTES).ok()??;
        let recorded = match known.revision == self.ledger.revision() {
            true => Arc::clone(known),
            false => Arc::new(self.last_recorded(&bucket, path, OutsideEdit::Refuse).ok()?),
        };
        if recorded.stored.status != TxStatus::Final {
            return None;
        }
        let content = Verified::open_small(file, recorded.stored.size, recorded.blake3).ok()?;
        Some((recorded, content))
    }
}

/// Why a member of an archive is not on the ledger. It cannot be read, so it cannot be accepted either.
fn unreadable(fs: &AnyBucket, name: &BucketName, path: &BucketPath) -> Option<Error> {
    let problem = if fs.is_read_only() { fs.open_file(path).err()? } else { return None };
    let mut error = Error::cannot("read", name, path, problem);
    if error.kind == Kind::Failed {
        error = Error::new(Kind::Damaged, error.message).without_hint();
    }
    Some(error)
}
