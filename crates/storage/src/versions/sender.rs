//! Follows the log of a bucket, and adds the contents that a store lacks. They come from the local packs, the present files, or
//! another store.
//!
//! The sender does not take the turn of the bucket, so a store that hangs delays no job. What is erased while it copies has left a
//! note for the next sweep of the store.

use super::file_reader::FileReader;
use super::job::{Job, visiting};
use super::outflow::Outflow;
use super::tally::content_put;
use crate::buckets::stored::StoredFiles;
use crate::catalog::disks::is_hanging;
use crate::catalog::kept::KeptFolder;
use crate::repositories::replica::{Content, Replica, Sent};
use rustix::io::Errno;
use std::collections::HashSet;
use std::ops::{ControlFlow, Range};
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::error::FsResult;
use wizefs_fs::manifest::Part;
use wizefs_fs::packs::{Pace, Packs, STORE_AWAY, STORE_REFUSES};
use wizefs_ledger::{Cause, Entry, LogScope, Logged, Order, Past, TreePath, TxId};
use wizefs_peer::Wanted;
use wizefs_stores::Slot;

/// This many unreadable contents are tried again in each round. The others follow when one of them can be read.
const MOST_RETRIED: usize = 256;

/// Adds contents to the packs of one store.
pub(super) struct Intake<'a, 'o> {
    pub(super) job: &'a Job<'a>,
    pub(super) replica: &'a Replica,
    outflow: &'a mut Outflow<'o>,
    /// The other stores that have not answered.
    absent: Vec<Slot>,
    /// The files of a deleted bucket, so that its archive is opened only once.
    deleted_files: Option<StoredFiles>,
}

impl<'a, 'o> Intake<'a, 'o> {
    pub(super) fn new(job: &'a Job<'a>, replica: &'a Replica, outflow: &'a mut Outflow<'o>) -> Self {
        Intake { job, replica, outflow, absent: Vec::new(), deleted_files: None }
    }

    /// The inner error is that of the source.
    pub(super) fn attempt(&mut self, copy: impl FnOnce(&Arc<Packs>, Pace<'_>) -> FsResult<()>) -> Result<FsResult<()>> {
        let packs = &self.replica.packs;
        match self.outflow.fill(packs, |pace| copy(packs, pace))? {
            Err(error) if error.errno() == Errno::NOSPC => {
                Err(Error::new(Kind::NoSpace, "the disk of the root has no room for the packs on their way"))
            }
            copied => Ok(copied.inspect_err(|error| tracing::debug!(%error, "a content is not sent from there"))),
        }
    }

    /// Whether the store has a content, or has got it from the local packs now.
    fn take_kept(&mut self, content @ (size, blake3): Content) -> Result<bool> {
        if self.replica.has(content)? {
            return Ok(true);
        }
        let local = &self.job.repository.packs;
        Ok(self.job.is_here(size, &blake3)?
            && self.attempt(|packs, pace| packs.copy_from(local, size, &blake3, pace))?.is_ok())
    }

    fn files(&mut self) -> Result<StoredFiles> {
        let bucket = &self.job.bucket;
        if !KeptFolder::of(&self.job.versions.root, &bucket.id).exists() {
            return StoredFiles::of(&self.job.versions.buckets, bucket);
        }
        match &self.deleted_files {
            Some(files) => Ok(files.clone()),
            None => {
                Ok(self.deleted_files.insert(StoredFiles::of_deleted(&self.job.versions.buckets, &bucket.id)?).clone())
            }
        }
    }

    fn take_file(&mut self, (size, blake3): Content, path: &TreePath) -> Result<bool> {
        let job = self.job;
        self.outflow.connect()?;
        let gives_up = || is_hanging(&job.versions.catalog, &job.name) || job.advance(0, 0).is_err();
        // The contents count as unreadable, and the bucket has a problem that says why.
        let Some(Ok(files)) = (!gives_up()).then(|| self.files()) else { return Ok(false) };

        let path = wizefs_api::name::bucket_path(path.as_bytes())?;
        let copied = self.attempt(|packs, pace| {
            let mut reader = FileReader::begin(files, path, Wanted { size, blake3 }, &gives_up)?;
            packs.copy_bytes(&mut reader, size, &blake3, pace)
        })?;
        Ok(copied.is_ok())
    }

    pub(super) fn take_from_stores(&mut self, content @ (size, blake3): Content) -> Result<bool> {
        for other in self.job.versions.repositories.stores_with(&self.replica.id, content)? {
            if self.absent.contains(&other.slot) {
                continue;
            }
            match self.attempt(|packs, pace| packs.copy_from(&other.packs, size, &blake3, pace))? {
                Ok(()) => return Ok(true),
                Err(error) if matches!(error.errno(), STORE_AWAY | STORE_REFUSES) => self.absent.push(other.slot),
                Err(_) => {}
            }
        }
        Ok(false)
    }

    fn take_version(&mut self, content: Content) -> Result<bool> {
        Ok(self.take_kept(content)? || self.take_from_stores(content)?)
    }

    /// If its file is replaced meanwhile, the local packs have it afterwards.
    fn take_present(&mut self, content: Content, path: &TreePath) -> Result<bool> {
        Ok(self.take_kept(content)? || self.take_file(content, path)? || self.take_version(content)?)
    }

    /// The size of a content if only other stores have it, and else 0.
    fn bytes_elsewhere(&self, content: Content) -> Result<u64> {
        let is_elsewhere =
            !self.replica.has(content)? && self.job.versions.repositories.is_backed_up(&self.replica.id, content)?;
        Ok(if is_elsewhere { content.0 } else { 0 })
    }

    fn take_manifest(&mut self, head: Part) -> Result<()> {
        let replica = self.replica;
        let is_missing = |part: Part| Ok(!replica.packs.is_kept(part.size, &part.blake3)?);
        for part in self.job.parts_to_copy(head, &is_missing)? {
            self.take_version((part.size, part.blake3))?;
        }
        Ok(())
    }
}

pub(super) struct Sender<'a, 'o> {
    intake: Intake<'a, 'o>,
    job: &'a Job<'a>,
    past: Past,
    sent: Sent,
    /// The log is followed up to this size.
    end: u64,
    /// What was replaced before this position is not wanted.
    first: u64,
    /// Whether a replaced content was missing while the recorder was still copying one.
    has_come_early: bool,
}

impl<'a, 'o> Sender<'a, 'o> {
    /// Bring a store up to the last block. It keeps replaced contents for `keep` days.
    pub(super) fn run(intake: Intake<'a, 'o>, keep: Option<u32>) -> Result<()> {
        let (job, replica) = (intake.job, intake.replica);
        if replica.packs.has_losses()? {
            replica.request_survey()?;
            replica.packs.clear_losses()?;
        }

        let (past, sent) = (job.past()?, replica.sent());
        // A copy gets its contents after their transactions.
        let is_copy = job.versions.catalog.is_copy(&job.bucket.id)?;
        let end = if is_copy { job.repository.tally().followed.min(past.end()) } else { past.end() };
        let first = job.first_in_store(&past, &sent, keep)?;
        let mut sender = Sender { intake, job, past, sent, end, first, has_come_early: false };

        let is_current = sender.sent.is_surveyed && sender.sent.exclusions == job.exclusions.last_change();
        if !is_current || !sender.follow()? {
            sender.survey()?;
        }
        // A copy gets a manifest after its snapshot, too.
        if let Some(head) = job.snapshots().latest()?.and_then(|snapshot| snapshot.record.head()) {
            sender.intake.take_manifest(head)?;
        }
        if sender.has_come_early {
            return Err(Error::new(Kind::NotKept, super::shortfall::STILL_STORING));
        }
        replica.save(&Sent { until: end, ..sender.sent })
    }

    /// Add the versions that it has missed in the part of the log that it has followed.
    pub(super) fn carry(intake: Intake<'a, 'o>, keep: Option<u32>) -> Result<()> {
        let job = intake.job;
        let (past, sent) = (job.past()?, intake.replica.sent());
        let (first, end) = (job.first_in_store(&past, &sent, keep)?, sent.until);
        Sender { intake, job, past, sent, end, first, has_come_early: false }.send_history()
    }

    fn send_history(&mut self) -> Result<()> {
        self.send_manifests(self.first..self.end)?;
        self.send_replaced(0..self.end).map(drop)
    }

    /// Compare all that the store should have with its index.
    fn survey(&mut self) -> Result<()> {
        let Sender { intake, job, past, sent, .. } = self;
        *sent = Sent {
            is_surveyed: true,
            exclusions: job.exclusions.last_change(),
            lacking: 0,
            elsewhere: 0,
            lacking_puts: Vec::new(),
            ..intake.replica.sent()
        };
        job.each_present(past, self.end, &mut |present| {
            if !intake.take_present((present.size, present.blake3), present.path)? {
                sent.note_lacking(present.entry.content_txid());
            }
            Ok(())
        })?;
        self.send_history()
    }

    /// Send what the new transactions have brought. Returns false if only a survey can say what is lacking.
    fn follow(&mut self) -> Result<bool> {
        let (job, new) = (self.job, self.sent.until..self.end);
        let replaced = self.send_replaced(new.clone())?;
        self.send_manifests(new.clone())?;

        let retried = std::mem::take(&mut self.sent.lacking_puts);
        let others = self.sent.lacking - retried.len() as u64;
        self.sent.lacking = 0;
        let mut is_clear = true;
        for put in retried.iter().filter(|put| !replaced.contains(put)) {
            is_clear &= job.versions.chain.logged(put)?.map_or(Ok(false), |logged| self.send_put(&logged))?;
        }
        is_clear &= others == 0 || self.sent.lacking == retried.len() as u64;
        self.sent.lacking += others;

        let history = LogScope::Bucket(job.bucket.id);
        visiting(|step| {
            job.ledger.visit_history(&history, Order::OldestFirst, Some(new.start), &mut |logged| match logged {
                Some(logged) if !is_clear || logged.index.is_none_or(|index| index >= new.end) => {
                    ControlFlow::Break(())
                }
                Some(logged) if !replaced.contains(&logged.txid) => {
                    step(self.send_put(&logged).map(|was_clear| is_clear = was_clear))
                }
                _ => ControlFlow::Continue(()),
            })
        })?;
        Ok(is_clear)
    }

    /// Send the content that a transaction has put, and none has replaced. Returns false if it is not clear where that is.
    fn send_put(&mut self, logged: &Logged) -> Result<bool> {
        let job = self.job;
        job.advance(0, 0)?;
        let Some((index, transaction)) = logged.index.zip(logged.transaction.as_ref()) else { return Ok(false) };
        let Some((content, first_path)) = content_put(transaction) else {
            // A recovery records a move from an excluded path without its puts.
            let is_recovered_move =
                transaction.file().is_some_and(|file| file.cause == Cause::Recovered && !file.op.moves().is_empty());
            return Ok(!is_recovered_move || job.exclusions.last_change().is_none());
        };
        if self.intake.take_kept(content)? {
            return Ok(true);
        }

        let Some((path, entry)) = self.present_at(index, first_path, content)? else { return Ok(false) };
        let is_excluded = job.exclusions.covers_entry(&job.versions.chain, path.as_bytes(), &entry)?;
        if !is_excluded && !self.intake.take_present(content, &path)? {
            self.sent.note_lacking(logged.txid);
        }
        Ok(true)
    }

    /// Where the content of the put with this index is now.
    fn present_at(&self, index: u64, first_path: &TreePath, content: Content) -> Result<Option<(TreePath, Entry)>> {
        let (past, ledger) = (&self.past, self.job.ledger);
        let with_content = |path: TreePath| -> Result<Option<(TreePath, Entry)>> {
            let entry = past.entry(ledger, self.end, &path)?;
            Ok(entry.filter(|entry| entry.hashed() == Some(content)).map(|entry| (path, entry)))
        };
        if let Some(found) = with_content(first_path.clone())? {
            return Ok(Some(found));
        }
        let Some(event) = past.events_at(ledger, index)?.pop() else { return Ok(None) };
        past.document_path(ledger, self.end, event.document)?.map_or(Ok(None), with_content)
    }

    /// Send the versions that these transactions have made. Returns the puts of all replaced contents, unless this is a survey.
    fn send_replaced(&mut self, indexes: Range<u64>) -> Result<HashSet<TxId>> {
        let Sender { intake, job, past, sent, .. } = self;
        let is_receiving = job.repository.packs.is_receiving();
        let mut puts: HashSet<TxId> = HashSet::new();

        job.each_replaced_or_left_out(past, indexes.clone(), &mut |row| {
            puts.extend((indexes.start > 0).then_some(row.put));
            if row.index < self.first || !job.counts_version(&row)? || job.is_forgotten(&row)? {
                return Ok(());
            }
            if !intake.take_version((row.size, row.blake3))? {
                self.has_come_early |= is_receiving;
                sent.elsewhere = sent.elsewhere.saturating_add(intake.bytes_elsewhere((row.size, row.blake3))?);
            }
            Ok(())
        })?;
        Ok(puts)
    }

    /// Send the manifests that describe the trees at these positions.
    fn send_manifests(&mut self, positions: Range<u64>) -> Result<()> {
        let snapshots = self.job.snapshots();
        let mut next = snapshots.before(positions.start)?.map_or(0, |snapshot| snapshot.index);
        while let Some(snapshot) = snapshots.from(next)?.filter(|snapshot| snapshot.index < positions.end) {
            self.job.advance(0, 0)?;
            next = snapshot.index + 1;
            if let Some(head) = snapshot.record.head() {
                self.intake.take_manifest(head)?;
                self.sent.elsewhere += self.intake.bytes_elsewhere((head.size, head.blake3))?;
            }
        }
        Ok(())
    }
}

impl Sent {
    fn note_lacking(&mut self, put: TxId) {
        self.lacking += 1;
        if self.lacking_puts.len() < MOST_RETRIED {
            self.lacking_puts.push(put);
        }
    }
}
