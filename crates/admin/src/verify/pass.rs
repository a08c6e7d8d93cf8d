//! One run through one or several buckets. It saves the findings of each, and ends with one summary.

use super::resume::Position;
use super::{Check, Tell, Verifier, ahead, kept, place_on_disk};
use std::cell::RefCell;
use std::fs::File;
use std::ops::ControlFlow;
use std::time::Instant;
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, VerifyLine, VerifySummary};
use wizefs_fs::{AnyBucket, BucketPath};
use wizefs_storage::buckets::findings::Finished;
use wizefs_storage::catalog::check_files::Target;
use wizefs_storage::exclusions::Exclusions;
use wizefs_storage::files::exclusions::Excluder;

pub(super) struct Pass<'a> {
    verifier: &'a Verifier,
    detail: Tell,
    emit: &'a mut dyn FnMut(&VerifyLine) -> ControlFlow<()>,
    start: Instant,
    time: String,
    reported_at: Instant,
    pub(super) summary: VerifySummary,
    position: Option<&'a RefCell<Position>>,
    /// Whether outside edits become foreign versions.
    pub(super) keeps: bool,
    /// Why some parts were not compared.
    pub(super) left_out: Vec<Error>,
}

impl<'a> Pass<'a> {
    pub(super) fn new(
        verifier: &'a Verifier,
        detail: Tell,
        emit: &'a mut dyn FnMut(&VerifyLine) -> ControlFlow<()>,
    ) -> Pass<'a> {
        let start = Instant::now();
        let time = jiff::Timestamp::now().to_string();
        let summary = VerifySummary { v: api::V, ..VerifySummary::default() };
        Pass {
            verifier,
            detail,
            emit,
            start,
            time,
            reported_at: start,
            summary,
            position: None,
            keeps: true,
            left_out: Vec::new(),
        }
    }

    /// Continue from a position, and keep it up to date.
    pub(super) fn resuming(self, position: &'a RefCell<Position>) -> Pass<'a> {
        let Position { begun_us, passed, .. } = *position.borrow();
        let summary = VerifySummary { files: passed, ok: passed, ..self.summary };
        Pass { time: api::time_of(begun_us), summary, position: Some(position), ..self }
    }

    pub(super) fn bucket(&mut self, name: &BucketName, path: &BucketPath) -> Result<ControlFlow<()>> {
        let Pass { verifier, detail, position, .. } = *self;
        // Nobody needs a key to compare the copy of another machine's bucket.
        let bucket = verifier.buckets.stored_bucket(name)?;
        verifier.catalog.expect_comparable(name, &bucket.id)?;
        Excluder::of(&verifier.files, name).exclude_other_places(&bucket)?;
        let used = bucket.fs()?;
        // Of an encrypted bucket, what is stored is compared: the ledger has stored paths and hashes.
        let fs = used.stored();
        let stored = place_on_disk(&used, path)?;
        fs.drain()?;

        let reads_disk = position.is_some() || verifier.check_times.is_cache_old(name);
        if reads_disk
            && matches!(fs, AnyBucket::Lz(_) | AnyBucket::Zip(_))
            && let Some(archive) = verifier.catalog.with_confs(|confs| confs.get(name).cloned())
        {
            ahead::drop_pages(File::open(archive.originpath));
        }

        let before = if position.is_some() { 0 } else { self.summary.files };
        let mut findings = Vec::new();
        let mut check = Check {
            verifier,
            bucket: &bucket,
            fs: &fs,
            exclusions: &Exclusions::of(&verifier.buckets, &bucket.id)?,
            detail,
            reported_at: &mut self.reported_at,
            emit: &mut |line: &VerifyLine| {
                findings.extend(kept::finding(line, &self.time));
                (self.emit)(line)
            },
            summary: &mut self.summary,
            position,
            reads_disk,
            stuck: None,
            keeps: self.keeps,
        };
        if check.start(&stored)?.is_break() {
            return Ok(ControlFlow::Break(()));
        }
        self.left_out.extend(check.stuck);
        for finding in findings.iter_mut().filter(|_| self.keeps) {
            super::found::update_finding(verifier, &bucket, &fs, finding)?;
        }

        let differing = findings.iter().map(|finding| {
            let path = BucketPath::new(finding.path.bytes()).map_err(|e| Error::new(Kind::BadPath, e.to_string()))?;
            Ok(bucket.tree_path(&path)?.as_bytes().to_vec())
        });
        let differing = differing.collect::<Result<Vec<_>>>()?;

        let files = self.summary.files - before;
        verifier.buckets.keep_findings(Finished { bucket: name, path, time: self.time.clone(), files, findings });
        if path.is_root() {
            if reads_disk {
                verifier.check_times.note(&Target::Files(name.clone()));
            }
            if let AnyBucket::Lz(archive) = &fs
                && self.keeps
                && position.is_none()
            {
                archive.note_compared();
            }
            verifier.local_copies.note_checked(&bucket.id)?;
        }
        verifier.copier.fetch_again(&bucket.id, &differing).map(ControlFlow::Continue)
    }

    pub(super) fn finish(mut self) -> Result<()> {
        // A locked bucket is the least serious reason.
        self.left_out.sort_by_key(|error| error.kind == Kind::Passphrase);
        let messages: Vec<String> = self.left_out.iter().map(|error| error.message.clone()).collect();
        let left_out = self.left_out.into_iter().next().map(|first| Error { message: listed(&messages), ..first });

        let mut summary = self.summary;
        let bad = summary.damaged + summary.missing + summary.foreign > 0;
        let failure = if bad { Some(Kind::Damaged) } else { left_out.as_ref().map(|error| error.kind) };
        summary.exit = failure.map_or(0, Kind::exit);
        summary.seconds = self.start.elapsed().as_secs_f64();
        self.verifier.counters.verified(&summary);
        // At the end, it makes no difference whether the reader is still there.
        let _ended = (self.emit)(&VerifyLine::Summary(summary));

        match left_out {
            Some(error) if !bad => Err(error),
            // Damage decides the exit code, but must not hide that a disk is absent.
            Some(error) if error.kind == Kind::FileMissing => Err(Error { kind: Kind::Damaged, ..error }),
            _ => Ok(()),
        }
    }
}
