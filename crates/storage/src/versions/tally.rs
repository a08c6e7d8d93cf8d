//! Counts the contents of a bucket that are not kept, by following its final transactions.
//!
//! Each present one has a row, so that it can be stored later. The whole tree is compared with the packs only at the beginning, and
//! after they have lost records.

use super::job::{Job, PAGE, is_removal, visiting};
use crate::repositories::lives::Lives;
use crate::repositories::tally::{Lost, Tally};
use crate::version_rows;
use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::{BTreeMap, HashSet};
use std::ops::ControlFlow;
use std::sync::atomic::Ordering;
use wizefs_api::VersionsMode;
use wizefs_api::error::Result;
use wizefs_ledger::{Cause, FileOp, LogScope, Logged, Order, Past, Replaced, Transaction, TreePath, TxId};

/// How urgent a repair copy is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) enum Class {
    /// A change has just brought its content, so `sync` waits for it.
    Change,
    /// The same, for a small file that was saved again. That is likely to be saved soon once more, so other copies give way to it.
    Save,
    /// The bucket had it at its beginning, or a sweep has dropped it.
    Earlier,
}

/// A present content that is not kept.
#[derive(Debug, Clone, BorshSerialize, BorshDeserialize)]
pub(super) struct Unkept {
    /// The place of its put in the log.
    pub(super) index: u64,
    pub(super) class: Class,
    pub(super) size: u64,
    pub(super) blake3: [u8; 32],
    /// Where it was last known to be.
    pub(super) path: TreePath,
    /// The packs would grow by at least this many bytes; 0 until that was found out.
    pub(super) growth: u64,
}

/// The size and the BLAKE3 of a content, and the place of one of its puts.
pub(super) type RowKey = (u64, [u8; 32], u64);

impl Unkept {
    pub(super) fn key(&self) -> RowKey {
        (self.size, self.blake3, self.index)
    }
}

pub(super) const CLASSES: [Class; 3] = [Class::Save, Class::Change, Class::Earlier];

/// Changes of the tally and its rows, which are written together.
pub(super) struct Update<'a> {
    job: &'a Job<'a>,
    pub(super) tally: Tally,
    rows: BTreeMap<Vec<u8>, Option<Unkept>>,
    /// The paths of established or held contents that are gone.
    lost: Vec<TreePath>,
}

impl<'a> Update<'a> {
    pub(super) fn new(job: &'a Job<'a>) -> Update<'a> {
        Update { job, tally: job.repository.tally(), rows: BTreeMap::new(), lost: Vec::new() }
    }

    /// The rows of a class are ordered by size.
    fn prefix(&self, class: Class, size: u64, blake3: &[u8; 32]) -> Vec<u8> {
        version_rows::key(
            &self.job.bucket.id,
            version_rows::UNKEPT,
            &[&[class as u8][..], &size.to_be_bytes(), blake3].concat(),
        )
    }

    fn key(&self, class: Class, (size, blake3, index): RowKey) -> Vec<u8> {
        [&self.prefix(class, size, &blake3)[..], &index.to_be_bytes()].concat()
    }

    fn get(&self, key: RowKey) -> Result<Option<Unkept>> {
        for class in CLASSES {
            let key = self.key(class, key);
            let row = self.rows.get(&key).cloned().map_or_else(|| version_rows::get(self.job.ledger, &key), Ok)?;
            if row.is_some() {
                return Ok(row);
            }
        }
        Ok(None)
    }

    /// Whether a content has any row, so that a present file has it.
    fn has_content(&self, size: u64, blake3: &[u8; 32]) -> Result<bool> {
        let mut is_found = false;
        for prefix in CLASSES.map(|class| self.prefix(class, size, blake3)) {
            let mut unwritten = self.rows.range(prefix.clone()..).take_while(|(key, _)| key.starts_with(&prefix));
            is_found |= unwritten.any(|(_, row)| row.is_some());

            let scanned = self.job.ledger.local_scan(&prefix, &mut |key, _| {
                is_found |= !self.rows.contains_key(key);
                if is_found { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            });
            scanned?;
        }
        Ok(is_found)
    }

    /// Add a row, or replace the one of the same put. An excluded content gets none.
    pub(super) fn set(&mut self, row: Unkept) -> Result<()> {
        self.remove(row.key())?;
        if self.job.is_excluded(&row)? {
            return Ok(());
        }
        self.tally.unkept += 1;
        self.tally.unkept_bytes = self.tally.unkept_bytes.saturating_add(row.size);
        self.rows.insert(self.key(row.class, row.key()), Some(row));
        Ok(())
    }

    pub(super) fn remove(&mut self, key: RowKey) -> Result<Option<Unkept>> {
        if self.rows.len() >= PAGE {
            self.write()?;
        }
        let row = self.get(key)?;
        if let Some(row) = &row {
            self.tally.unkept = self.tally.unkept.saturating_sub(1);
            self.tally.unkept_bytes = self.tally.unkept_bytes.saturating_sub(row.size);
            self.rows.insert(self.key(row.class, key), None);
        }
        Ok(row)
    }

    /// Give a present content a row, if it is not kept.
    fn add(&mut self, index: u64, (size, blake3): (u64, [u8; 32]), path: &TreePath, is_save: bool) -> Result<()> {
        if self.get((size, blake3, index))?.is_some() {
            return Ok(());
        }
        let class = match (self.tally.is_initial, is_save && size <= wizefs_fs::packs::SMALL_BYTES) {
            (true, _) => Class::Earlier,
            (false, true) => Class::Save,
            (false, false) => Class::Change,
        };
        self.set(Unkept { index, class, size, blake3, path: path.clone(), growth: 0 })
    }

    /// Report that a content is gone which should have had its full time.
    pub(super) fn note_lost(&mut self, replaced: &Replaced) {
        self.lost.push(replaced.path.clone());
    }

    fn report_lost(&mut self) -> Result<()> {
        if self.lost.is_empty() {
            return Ok(());
        }
        let Job { versions, name, .. } = self.job;
        let lost = &mut self.tally.lost;
        if !versions.buckets.has_lost_bytes(name) {
            *lost = Lost::default();
        }

        lost.count += self.lost.len() as u64;
        lost.paths.append(&mut self.lost);
        lost.paths.truncate(wizefs_api::error::MOST_NAMED);
        let paths: Vec<String> = lost.paths.iter().map(|path| format!("{name}/{path}")).collect();
        versions.buckets.note_lost_among(name, &paths, lost.count)
    }

    /// The stored rows of one class that follow a row.
    pub(super) fn page(&self, class: Class, after: Option<&Unkept>) -> Result<Vec<Unkept>> {
        let prefix = version_rows::key(&self.job.bucket.id, version_rows::UNKEPT, &[class as u8]);
        let from = after.map_or_else(|| prefix.clone(), |row| [self.key(class, row.key()), vec![0]].concat());
        let mut page = Vec::new();
        let scanned = self.job.ledger.local_scan_from(&prefix, &from, &mut |_, value| {
            page.extend(borsh::from_slice::<Unkept>(value).ok());
            if page.len() < PAGE { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        Ok(scanned.map(|()| page)?)
    }

    /// The packs are synced first, because a row may go for records that are only in memory so far.
    pub(super) fn write(&mut self) -> Result<()> {
        self.report_lost()?;
        if !self.rows.is_empty() {
            self.job.repository.packs.sync()?;
        }
        let encode = |(key, row): (Vec<u8>, Option<Unkept>)| match row {
            Some(row) => version_rows::set(key, &row),
            None => Ok((key, None)),
        };
        let rows = std::mem::take(&mut self.rows).into_iter().map(encode).collect::<Result<_>>()?;
        self.job.repository.save_tally(&self.tally, rows)
    }
}

/// The size and BLAKE3 that a transaction puts, and where.
pub fn content_put(transaction: &Transaction) -> Option<((u64, [u8; 32]), &TreePath)> {
    let (FileOp::Put(put) | FileOp::Accept(put)) = &transaction.file()?.op else { return None };
    let (size, blake3) = put.content.file()?;
    Some(((size, blake3?), &put.path))
}

impl Job<'_> {
    /// Bring the tally up to date.
    pub fn count(&self) -> Result<()> {
        let mut update = Update::new(self);
        // Whatever is imported after this moment comes after `end`.
        let is_importing = self.versions.catalog.conf(&self.name).is_ok_and(|conf| conf.importing);
        let Some(end) = self.countable_until()? else { return Ok(()) };
        if self.repository.packs.has_losses()? {
            update.tally.needs_survey = true;
            update.write()?;
            self.repository.packs.clear_losses()?;
        }
        if update.tally.needs_survey {
            self.survey(&mut update)?;
        }
        if self.follow(&mut update, end)? {
            update.tally.is_initial &= is_importing;
        }
        update.write()
    }

    /// The position up to which the log can be counted. `None` during a restore, which moves contents.
    pub(super) fn countable_until(&self) -> Result<Option<u64>> {
        if self.repository.restores.load(Ordering::Acquire) > 0 { Ok(None) } else { self.arrived_until() }
    }

    pub(super) fn index_of(&self, put: &TxId) -> Result<Option<u64>> {
        Ok(self.versions.chain.logged(put)?.and_then(|logged| logged.index))
    }

    /// Compare the tree and the replaced contents with the packs, as far as the log was followed.
    fn survey(&self, update: &mut Update<'_>) -> Result<()> {
        let past = self.past()?;
        self.survey_present(update, &past)?;
        self.survey_replaced(update, &past)?;
        update.tally.needs_survey = false;
        self.finish_survey(update)
    }

    /// The same, also before the last gap. That misses no more versions than before, because the old gaps have been judged.
    /// Nobody may see the tally between its reset and that limit, so it is written once.
    pub(super) fn survey_from_beginning(&self) -> Result<()> {
        let (mut update, past) = (Update::new(self), self.past()?);
        self.survey_present(&mut update, &past)?;

        let before = update.tally.clone();
        update.tally = Tally { gap: None, missed: 0, dropped: 0, ..update.tally };
        self.survey_replaced(&mut update, &past)?;

        let missed = update.tally.missed.min(before.missed);
        let unreported = before.unreported.min(missed);
        update.tally = Tally { missed, missed_us: before.missed_us, unreported, ..update.tally };
        self.finish_survey(&mut update)
    }

    fn survey_present(&self, update: &mut Update<'_>, past: &Past) -> Result<()> {
        self.each_present(past, update.tally.followed.min(past.end()), &mut |present| {
            let is_kept = self.is_here(present.size, &present.blake3)?;
            if is_kept && update.tally.unkept == 0 {
                return Ok(());
            }
            match self.index_of(&present.entry.content_txid())? {
                Some(index) if is_kept => update.remove((present.size, present.blake3, index)).map(drop),
                Some(index) => update.add(index, (present.size, present.blake3), present.path, false),
                None => Ok(()),
            }
        })
    }

    fn survey_replaced(&self, update: &mut Update<'_>, past: &Past) -> Result<()> {
        let end = update.tally.followed.min(past.end());
        let is_expected = update.tally.is_initial || self.is_erasing()?;
        let recent_from = if is_expected { u64::MAX } else { self.recent_from(past)? };
        for row in self.lacking_versions(past, update.tally.gap.map_or(0, |gap| gap + 1)..end)? {
            update.tally.note_gap(&row, row.index >= recent_from && !self.is_forgotten(&row)?);
        }
        Ok(())
    }

    /// Renew what else depends on the kept contents, and store the tally.
    fn finish_survey(&self, update: &mut Update<'_>) -> Result<()> {
        self.check_checkpoints()?;
        self.repository.change_retention(|retention| retention.replaced = None)?;
        self.repository.unreadable.lock().clear();
        update.write()
    }

    /// The contents that these transactions have replaced, and that neither the packs nor a present file have.
    pub(super) fn lacking_versions(&self, past: &Past, indexes: std::ops::Range<u64>) -> Result<Vec<Replaced>> {
        let mut lacking: Vec<Replaced> = Vec::new();
        self.each_replaced(past, indexes, &mut |row| {
            if !self.is_kept(row.size, &row.blake3)? && self.repeated_by(&row)?.is_none() {
                lacking.push(row);
            }
            Ok(())
        })?;

        let mut absent: HashSet<[u8; 32]> = lacking.iter().map(|row| row.blake3).collect();
        self.remove_present(&mut absent)?;
        lacking.retain(|row| absent.contains(&row.blake3));
        Ok(lacking)
    }

    /// Take those contents out of a set that a file has now. A restore may just have moved them back.
    pub(super) fn remove_present(&self, contents: &mut HashSet<[u8; 32]>) -> Result<()> {
        if contents.is_empty() || self.bucket.record.closed {
            return Ok(());
        }
        self.drain()?;
        let visited = self.ledger.entries(&self.bucket.id, &mut |path, entry| {
            if let Some((_, blake3)) = entry.hashed().filter(|_| !self.exclusions.covers(path.as_bytes(), false)) {
                contents.remove(&blake3);
            }
            ControlFlow::Continue(())
        });
        Ok(visited?)
    }

    /// Count the transactions before `end`. Returns false if replaced contents may still arrive.
    fn follow(&self, update: &mut Update<'_>, end: u64) -> Result<bool> {
        let from = update.tally.followed;
        let mut last = None;
        visiting(|step| {
            self.ledger.visit_history(
                &LogScope::Bucket(self.bucket.id),
                Order::OldestFirst,
                Some(from),
                &mut |logged| {
                    let Some(logged) = logged else { return ControlFlow::Continue(()) };
                    let Some(index) = logged.index.filter(|index| *index < end) else { return ControlFlow::Break(()) };
                    last = Some(index);
                    step(self.advance(0, 0).and_then(|()| self.follow_one(update, index, &logged)))
                },
            )
        })?;
        let Some(last) = last else { return Ok(true) };
        if update.tally.unkept > 0 {
            if self.repository.packs.is_receiving() || self.is_home_away()? {
                return Ok(false);
            }
            let past = self.past()?;
            self.each_replaced(&past, from..last + 1, &mut |row| self.count_replaced(update, &past, &row))?;
        }
        update.tally.followed = last + 1;
        Ok(true)
    }

    fn follow_one(&self, update: &mut Update<'_>, index: u64, logged: &Logged) -> Result<()> {
        let Some(transaction) = &logged.transaction else { return Ok(()) };
        if transaction.file().is_some_and(|file| file.prior.is_some() && self.is_key_file(file.op.paths().0)) {
            self.note_named_erasure()?;
        }
        if !self.is_home() && self.is_put_forgotten(&logged.txid)? {
            // Its content may have arrived after the erasure.
            self.note_erasure()?;
        }
        // A recovery records a move from an excluded path without its puts.
        let is_recovered_move =
            transaction.file().is_some_and(|file| file.cause == Cause::Recovered && !file.op.moves().is_empty());
        update.tally.needs_survey |= is_recovered_move && self.exclusions.last_change().is_some();

        let is_save = transaction.file().is_some_and(|file| file.prior.is_some());
        let Some((content, path)) = content_put(transaction) else { return Ok(()) };
        if self.repository.has_store() {
            self.repository.unsent.fetch_add(content.0, Ordering::Relaxed);
        }
        if self.is_here(content.0, &content.1)? { Ok(()) } else { update.add(index, content, path, is_save) }
    }

    /// The place of the put that has replaced a content with the same one, as after `chmod`.
    pub(super) fn repeated_by(&self, replaced: &Replaced) -> Result<Option<u64>> {
        let transaction = self.ledger.transaction_at(replaced.index)?.and_then(|it| it.transaction);
        let is_same =
            transaction.as_ref().and_then(content_put).is_some_and(|((_, blake3), _)| blake3 == replaced.blake3);
        Ok(is_same.then_some(replaced.index))
    }

    fn count_replaced(&self, update: &mut Update<'_>, past: &Past, replaced: &Replaced) -> Result<()> {
        let Replaced { size, blake3, .. } = *replaced;
        let Some(put) = self.index_of(&replaced.put)? else { return Ok(()) };
        let had_no_copy = update.remove((size, blake3, put))?.is_some();
        let is_largest = size >= update.tally.headroom(self.repository.settings().protected_since_us());
        if had_no_copy && is_largest && !is_removal(self.ledger, replaced.index)? {
            update.tally.largest_copied = (size, replaced.time_us);
        }
        if !had_no_copy || self.is_kept(size, &blake3)? || update.has_content(size, &blake3)? {
            return Ok(());
        }

        let is_wanted = self.repository.settings().mode == VersionsMode::On && !self.is_forgotten(replaced)?;
        if is_wanted && self.fetch(replaced)? {
            return Ok(());
        }
        let is_missed = is_wanted && !self.is_beginning(past, put, replaced)?;
        update.tally.note_gap(replaced, is_missed);

        if is_missed && self.is_home() {
            let is_established = Lives::of(self.ledger, past)?.until(&blake3, replaced.time_us)?.is_established();
            if is_established || self.versions.holds.get(&self.bucket.id)?.is_some() {
                update.note_lost(replaced);
            }
        }
        Ok(())
    }

    /// Whether a content is only what a snapshot has seen of a file that was still growing, as in a long copy.
    fn is_beginning(&self, past: &Past, put: u64, replaced: &Replaced) -> Result<bool> {
        let events = past.events_at(self.ledger, put)?;
        let next = self.ledger.transaction_at(replaced.index)?.and_then(|it| it.transaction);
        let has_grown = next.as_ref().and_then(content_put).is_some_and(|((size, _), _)| size > replaced.size);
        Ok(has_grown && events.iter().any(|event| !event.is_finished))
    }
}
