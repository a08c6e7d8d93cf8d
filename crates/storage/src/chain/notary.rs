//! The notary turns the changes of a bucket into signed transactions. No other code makes transactions about files.

use super::attribution::Attribution;
use crate::version_rows::trouble;
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_api as api;
use wizefs_datadir::root::rows::bucket_key;
use wizefs_fs::{Actors, BucketPath, Change, ChangeSink, Op, Row, RowVisitor, SinkError};
use wizefs_ledger::{
    BucketId, Draft, FileOp, Hash, Label, Ledger, LedgerError, Space, Standing, Statement, TreePath, TxId, Wallet,
};

/// Changes that may wait for the other nodes of a chain.
pub const MOST_PENDING: u64 = 60_000;
/// Before the id of a bucket, the key of a row that says that the ledger has refused one of its changes.
const REFUSED: &[u8] = b"refused/";

/// Takes the changes of one bucket.
pub struct Notary {
    ledger: Arc<Ledger>,
    /// None for the ledger's own wallet, whose key may change.
    wallet: Option<Wallet>,
    bucket: BucketId,
    /// Why the ledger accepts no changes of this bucket, if that is so.
    unknown: Option<&'static str>,
    /// What names the actors of its changes, and whether that includes their programs.
    attribution: Option<(Arc<Attribution>, bool)>,
}

impl Notary {
    /// The notary of `bucket`, which signs with `wallet`.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub fn new(ledger: Arc<Ledger>, wallet: Wallet, bucket: BucketId) -> Result<Notary, LedgerError> {
        Ok(Notary { wallet: Some(wallet), ..Notary::own(ledger, bucket)? })
    }

    /// As [`Notary::new`], with the wallet of the ledger, whichever key that has.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub fn own(ledger: Arc<Ledger>, bucket: BucketId) -> Result<Notary, LedgerError> {
        let unknown = match ledger.bucket(&bucket)? {
            None => Some(
                "the ledger does not know this bucket: it belongs to another root folder, or is older than the bucket",
            ),
            Some(known) if known.record.closed => Some("according to the ledger, this bucket was deleted"),
            Some(_) => None,
        };
        Ok(Notary { ledger, wallet: None, bucket, unknown, attribution: None })
    }

    /// Name the actors of the changes. Programs would tell what kinds of files an encrypted bucket has.
    pub(crate) fn naming_actors(self, attribution: Arc<Attribution>, has_programs: bool) -> Notary {
        Notary { attribution: Some((attribution, has_programs)), ..self }
    }

    /// Remove the notes of a deleted bucket, because nobody needs them and they contain names of files.
    ///
    /// # Errors
    /// The ledger cannot be written.
    pub fn clear(ledger: &Ledger, bucket: &BucketId) -> Result<(), LedgerError> {
        ledger.clear_local(&bucket.0)
    }

    /// The number of the last change that this node has stated in a bucket, or 0.
    pub fn last_change(ledger: &Ledger, bucket: &BucketId) -> Result<u64, SinkError> {
        let Some(bytes) = ledger.local(&bucket_key(bucket, b'#', &[])).map_err(trouble)? else { return Ok(0) };
        let number = <[u8; 8]>::try_from(bytes.as_slice());
        number.map(u64::from_be_bytes).map_err(|_| SinkError::Broken("the number of the last change is damaged".into()))
    }

    /// State changes that follow the one with the number `last`, in a bucket whose files then follow the log.
    pub fn restate(
        ledger: &Ledger,
        bucket: &BucketId,
        last: u64,
        changes: &[(wizefs_ledger::Cause, FileOp)],
    ) -> Result<(), LedgerError> {
        let time_us = api::now_us();
        let draft = |(change, (cause, op))| Draft {
            time_us,
            statement: Statement::File { bucket: *bucket, change, cause, op },
        };
        ledger.submit_own((last + 1..).zip(changes.iter().cloned()).map(draft).collect(), &[]).map(drop)
    }

    /// Name a bucket of which the ledger has refused a change. Each is named once, as `fsync` reports a failed write once.
    pub fn take_refusal(ledger: &Ledger, wanted: Option<&str>) -> Result<Option<Label>, LedgerError> {
        let mut buckets = Vec::new();
        ledger.local_scan(REFUSED, &mut |key, _| {
            buckets.extend(key[REFUSED.len()..].try_into().map(Hash));
            ControlFlow::Continue(())
        })?;
        for id in buckets {
            let name = ledger.bucket(&id)?.filter(|bucket| !bucket.record.closed).map(|bucket| bucket.record.name);
            if let Some(name) = name.filter(|name| wanted.is_none_or(|wanted| wanted == name.as_str())) {
                ledger.write_local(&[([REFUSED, &id.0].concat(), None)])?;
                return Ok(Some(name));
            }
        }
        Ok(None)
    }

    /// Refuse changes if the ledger would refuse each of them, because they would be recorded nowhere.
    fn check_known(&self) -> Result<(), SinkError> {
        self.unknown.map_or(Ok(()), |why| Err(SinkError::Broken(why.into())))
    }

    fn state(&self, drafts: Vec<Draft>, by: &[Actors], rows: &[wizefs_ledger::Row]) -> Result<Vec<TxId>, LedgerError> {
        match (&self.wallet, &self.attribution) {
            (Some(wallet), _) => self.ledger.submit(wallet, drafts, rows),
            (None, Some((attribution, has_programs))) => attribution.submit(drafts, by, *has_programs, rows),
            (None, None) => self.ledger.submit_own(drafts, rows),
        }
    }

    fn draft(&self, change: &Change) -> Result<Draft, SinkError> {
        let statement = Statement::File {
            bucket: self.bucket,
            change: change.number,
            cause: cause(change.cause),
            op: file_op(&change.op)?,
        };
        Ok(Draft { time_us: change.time_us, statement })
    }

    fn rows(&self, last: Option<u64>, rows: &[Row]) -> Vec<wizefs_ledger::Row> {
        let own = rows.iter().map(|row| (bucket_key(&self.bucket, b'r', &row.key), row.value.clone()));
        let last = last.map(|last| (bucket_key(&self.bucket, b'#', &[]), Some(last.to_be_bytes().to_vec())));
        own.chain(last).collect()
    }

    /// Submit changes one by one. If the ledger refuses one, the bucket's table and the ledger contradict each other, which is a
    /// bug. The other changes are still recorded, the next `sync` fails, and `verify` names the files that differ.
    fn submit_singly(&self, changes: &[Change], by: &[Actors], rows: &[Row]) -> Result<(), SinkError> {
        for (at, change) in changes.iter().enumerate() {
            let by = by.get(at..=at).unwrap_or_default();
            let (draft, rows) = (self.draft(change)?, self.rows(Some(change.number), &[]));
            let stated = match self.state(vec![draft.clone()], by, &rows) {
                // A record of its actors that is refused must not cost the change.
                Err(LedgerError::Refused(_)) if !by.is_empty() => self.state(vec![draft], &[], &rows),
                stated => stated,
            };
            match stated {
                Ok(_) => {}
                Err(LedgerError::Refused(why)) => {
                    tracing::error!(change = change.number, op = ?change.op, %why, "the ledger refuses a change");
                    let row = ([REFUSED, &self.bucket.0].concat(), Some(Vec::new()));
                    self.ledger.write_local(&[row]).map_err(trouble)?;
                }
                Err(error) => return Err(trouble(error)),
            }
        }
        let last = changes.last().map(|change| change.number);
        self.state(Vec::new(), &[], &self.rows(last, rows)).map_err(trouble)?;
        Ok(())
    }
}

impl ChangeSink for Notary {
    fn last_number(&self) -> Result<u64, SinkError> {
        Notary::last_change(&self.ledger, &self.bucket)
    }

    fn admits(&self) -> Result<(), SinkError> {
        self.check_known()?;
        if let Some(why) = self.ledger.poisoned() {
            return Err(SinkError::Broken(why));
        }
        match self.ledger.standing() {
            Standing::Alone => {}
            Standing::Gone => {
                return Err(SinkError::Elsewhere("this node has left the chain, and can only be read".into()));
            }
            // Programs would have to wait for a majority of the nodes. They get an error at once, as on a full disk.
            Standing::Together if self.ledger.pending().count() >= MOST_PENDING => {
                return Err(SinkError::NoSpace("too much waits for the other nodes".into()));
            }
            Standing::Together => {}
        }
        self.ledger.revive().map_err(trouble)?;
        match self.ledger.space_for_change() {
            Space::Ample => Ok(()),
            Space::Reserve | Space::Full => Err(SinkError::NoSpace("the disk is full".into())),
        }
    }

    fn records_actors(&self) -> bool {
        self.attribution.as_ref().is_some_and(|(attribution, _)| attribution.is_on())
    }

    fn submit(&self, changes: &[Change], by: &[Actors], rows: &[Row]) -> Result<(), SinkError> {
        if !changes.is_empty() {
            self.check_known()?;
        }
        let drafts = changes.iter().map(|change| self.draft(change)).collect::<Result<Vec<_>, _>>()?;
        let last = changes.last().map(|change| change.number);
        match self.state(drafts, by, &self.rows(last, rows)) {
            Ok(_) => Ok(()),
            Err(LedgerError::Refused(why)) => {
                // Without a valid key, every change would be refused and then skipped.
                self.ledger.signer().map_err(trouble)?;
                tracing::warn!(%why, "a batch is refused; its changes are submitted one by one");
                self.submit_singly(changes, by, rows)
            }
            Err(error) => Err(trouble(error)),
        }
    }

    fn row(&self, key: &[u8]) -> Result<Option<Vec<u8>>, SinkError> {
        self.ledger.local(&bucket_key(&self.bucket, b'r', key)).map_err(trouble)
    }

    fn rows(&self, prefix: &[u8], visit: RowVisitor<'_>) -> Result<(), SinkError> {
        let head = bucket_key(&self.bucket, b'r', &[]).len();
        let prefix = bucket_key(&self.bucket, b'r', prefix);
        self.ledger.local_scan(&prefix, &mut |key, value| visit(&key[head..], value)).map_err(trouble)
    }

    fn unsealed(&self, visit: &mut dyn FnMut(&BucketPath)) -> Result<(), SinkError> {
        for (_, _, transaction) in self.ledger.pending_from(self.ledger.pending().first) {
            let Some(file) = transaction.file().filter(|file| file.bucket == self.bucket) else { continue };
            let (path, other) = file.op.paths();
            for path in [Some(path), other].into_iter().flatten() {
                if let Ok(path) = BucketPath::new(path.as_bytes()) {
                    visit(&path);
                }
            }
        }
        Ok(())
    }

    fn has_link(&self, path: &BucketPath, target: &[u8]) -> Result<bool, SinkError> {
        has_link(&self.ledger, &self.bucket, path, target)
    }
}

/// Whether the ledger has a symbolic link with this target at `path`.
pub(crate) fn has_link(
    ledger: &Ledger,
    bucket: &BucketId,
    path: &BucketPath,
    target: &[u8],
) -> Result<bool, SinkError> {
    let entry = ledger.entry(bucket, &tree_path(path)?).map_err(trouble)?;
    let wanted = wizefs_ledger::Content::Symlink { target: target.to_vec() };
    Ok(entry.as_ref().and_then(wizefs_ledger::Entry::leaf).is_some_and(|leaf| leaf.content == wanted))
}

fn tree_path(path: &BucketPath) -> Result<TreePath, SinkError> {
    TreePath::new(path.as_bytes()).map_err(|e| SinkError::Broken(format!("{path}: {e}")))
}

fn file_op(op: &Op) -> Result<FileOp, SinkError> {
    Ok(match op {
        Op::Put(new) => FileOp::Put(put(new)?),
        Op::Accept(new) => FileOp::Accept(put(new)?),
        Op::Remove { path } => FileOp::Remove { path: tree_path(path)? },
        Op::Rename { from, to } => FileOp::Rename { from: tree_path(from)?, to: tree_path(to)? },
        Op::Exchange { a, b } => FileOp::Exchange { a: tree_path(a)?, b: tree_path(b)? },
        Op::Mkdir { path, mode } => FileOp::Mkdir { path: tree_path(path)?, mode: *mode },
        Op::Rmdir { path } => FileOp::Rmdir { path: tree_path(path)? },
    })
}

fn put(put: &wizefs_fs::Put) -> Result<wizefs_ledger::Put, SinkError> {
    Ok(wizefs_ledger::Put {
        path: tree_path(&put.path)?,
        content: match &put.content {
            wizefs_fs::Content::File { size, hashes } => wizefs_ledger::Content::File {
                size: *size,
                hashes: hashes.map(|h| wizefs_ledger::Hashes { blake3: h.blake3, sha256: h.sha256 }),
                is_sealed: false,
            },
            wizefs_fs::Content::Symlink { target } => wizefs_ledger::Content::Symlink { target: target.clone() },
        },
        mode: put.mode,
        uid: put.uid,
        gid: put.gid,
        mtime_ns: put.mtime_ns,
        evidence: match put.evidence {
            wizefs_fs::Evidence::Lease => wizefs_ledger::Evidence::Lease,
            wizefs_fs::Evidence::Stat => wizefs_ledger::Evidence::Stat,
            wizefs_fs::Evidence::OpenWriters => wizefs_ledger::Evidence::OpenWriters,
        },
    })
}

fn cause(cause: wizefs_fs::Cause) -> wizefs_ledger::Cause {
    match cause {
        wizefs_fs::Cause::Mount => wizefs_ledger::Cause::Mount,
        wizefs_fs::Cause::Put => wizefs_ledger::Cause::Put,
        wizefs_fs::Cause::Import => wizefs_ledger::Cause::Import,
        wizefs_fs::Cause::Recovered => wizefs_ledger::Cause::Recovered,
        wizefs_fs::Cause::Foreign => wizefs_ledger::Cause::Foreign,
    }
}
