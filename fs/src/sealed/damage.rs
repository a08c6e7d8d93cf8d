//! Finds what can be saved of a damaged stored file, and reads or rewrites it.
//!
//! A record with one wrong byte is corrected. Other damaged records are lost, and read as zeros. No byte is returned that is not
//! authenticated.

use super::disk::Disk;
use crate::cipher::{
    BucketKeys, FileId, Opener, RECORD_BYTES, Record, TEXT_BYTES, corrected, id_of, is_hole, opened_size, stored_size,
    text,
};
use crate::error::{FsError, FsResult};
use std::collections::BTreeMap;
use std::fs::File;
use std::ops::Range;

const RECORD: u64 = RECORD_BYTES as u64;
const TEXT: u64 = TEXT_BYTES as u64;
/// Give up correcting a file after this many records that cannot be corrected, because each takes a tenth of a second.
const FAILURES_MAX: usize = 16;
/// The most ranges that a message names.
const NAMED: usize = 8;

/// The state of a stored file, which may also be undamaged.
#[derive(Debug, Default)]
pub(super) struct Damage {
    /// Number of complete records.
    records: u64,
    /// Bytes of content that the file has.
    pub(super) size: u64,
    /// The file ends in the middle of its content.
    is_cut: bool,
    /// The bytes behind the last record are not all zeros.
    has_junk: bool,
    /// At least one record was stored with the keys of the bucket.
    pub(super) has_own_record: bool,
    /// Records as they were stored, by their numbers.
    corrected: BTreeMap<u64, Box<Record>>,
    /// Numbers of records that cannot be decrypted, or belong to another file. In ascending order.
    lost: Vec<Range<u64>>,
}

/// Successive records of one file. `None` for records that cannot be decrypted.
type Run = (Option<FileId>, Range<u64>);

/// The file that most records belong to.
fn main_id(runs: &[Run]) -> Option<FileId> {
    let mut counts = BTreeMap::new();
    for (id, records) in runs {
        if let Some(id) = id {
            *counts.entry(*id).or_insert(0) += records.end - records.start;
        }
    }
    counts.into_iter().max_by_key(|(_, count)| *count).map(|(id, _)| id)
}

impl Damage {
    /// Read all of `file`.
    pub(super) fn of(keys: &BucketKeys, file: &File) -> FsResult<Self> {
        let length = Disk::len(file)?;
        let mut damage = Self { records: length / RECORD, ..Self::default() };
        let runs = damage.scan(keys, file)?;
        let id = main_id(&runs);
        damage.has_own_record = id.is_some();
        damage.lost = runs.into_iter().filter(|(of, _)| of.is_none() || *of != id).map(|(_, run)| run).collect();
        let mut tail = [0; RECORD_BYTES];
        file.read(&mut tail, damage.records * RECORD)?;
        damage.has_junk = !is_hole(&tail);
        if let Some(last) = damage.records.checked_sub(1) {
            let mut used = length % RECORD;
            // The length of a file that was cut off says nothing about its last record.
            if damage.has_junk || used == 0 {
                let mut record = damage.record(&mut Opener::new(keys), file, last)?;
                used = used.max(text(&mut record).iter().rposition(|byte| *byte != 0).map_or(0, |at| at as u64 + 1));
            }
            damage.size = last * TEXT + used.min(TEXT);
        }
        damage.is_cut = opened_size(length) != Some(damage.size);
        Ok(damage)
    }

    /// Decrypt or correct each record that is not a hole.
    fn scan(&mut self, keys: &BucketKeys, file: &File) -> FsResult<Vec<Run>> {
        let mut opener = Opener::new(keys);
        let mut runs: Vec<Run> = Vec::new();
        let mut record = [0; RECORD_BYTES];
        let mut failures = 0;
        let mut next = 0;
        while let Some(index) = file.next_data(next * RECORD)?.map(|at| at / RECORD).filter(|at| *at < self.records) {
            next = index + 1;
            file.read(&mut record, index * RECORD)?;
            let mut is_good = opener.open(None, index, &mut record.clone()).is_ok();
            if !is_good && failures < FAILURES_MAX {
                match corrected(keys, index, &record) {
                    Some(right) => {
                        (record, is_good) = (*right, true);
                        self.corrected.insert(index, right);
                    }
                    None => failures += 1,
                }
            }
            if is_hole(&record) {
                continue;
            }
            let id = id_of(&record).filter(|_| is_good);
            match runs.last_mut() {
                Some((of, run)) if *of == id && run.end == index => run.end = next,
                _ => runs.push((id, index..next)),
            }
        }
        Ok(runs)
    }

    fn is_lost(&self, index: u64) -> bool {
        self.lost.get(self.lost.partition_point(|lost| lost.end <= index)).is_some_and(|lost| lost.contains(&index))
    }

    /// The record with this number, decrypted.
    fn record(&self, opener: &mut Opener<'_>, file: &File, index: u64) -> FsResult<Record> {
        let mut record = [0; RECORD_BYTES];
        match self.corrected.get(&index) {
            _ if self.is_lost(index) => {}
            Some(right) => record = **right,
            None => file.read(&mut record, index * RECORD)?,
        }
        opener
            .open(None, index, &mut record)
            .map_err(|_| FsError::os("the file has changed", rustix::io::Errno::IO))?;
        Ok(record)
    }

    /// Read content at `offset`; fewer bytes than asked only at the end.
    pub(super) fn read(&self, keys: &BucketKeys, file: &File, offset: u64, buf: &mut [u8]) -> FsResult<usize> {
        let length = self.size.saturating_sub(offset).min(buf.len() as u64) as usize;
        let mut opener = Opener::new(keys);
        let mut done = 0;
        while done < length {
            let at = offset + done as u64;
            let mut record = self.record(&mut opener, file, at / TEXT)?;
            let text = &text(&mut record)[(at % TEXT) as usize..];
            let count = text.len().min(length - done);
            buf[done..done + count].copy_from_slice(&text[..count]);
            done += count;
        }
        Ok(length)
    }

    /// Whether the file has bytes, and none of them can be decrypted.
    pub(super) fn is_total(&self) -> bool {
        !self.has_own_record && (!self.lost.is_empty() || self.records == 0 && self.is_cut)
    }

    /// Whether [`Damage::repair`] would change nothing.
    pub(super) fn is_none(&self) -> bool {
        self.corrected.is_empty() && self.lost.is_empty() && !self.has_junk && !self.is_cut
    }

    /// What is corrected without a loss, as a sentence. `None` if nothing is.
    pub(super) fn correction(&self) -> Option<String> {
        // A corrected record is lost all the same if it belongs to another file.
        match self.corrected.keys().filter(|index| !self.is_lost(**index)).count() {
            0 if self.has_junk && self.loss().is_none() => Some("wrong bytes behind the content were removed".into()),
            0 => None,
            1 => Some("one wrong byte was corrected".into()),
            count => Some(format!("{count} wrong bytes were corrected")),
        }
    }

    /// Which content is lost, as a sentence. `None` if all of it is there.
    pub(super) fn loss(&self) -> Option<String> {
        let bytes = |lost: &Range<u64>| format!("{}-{}", lost.start * TEXT, (lost.end * TEXT).min(self.size) - 1);
        let lost = self.lost.iter().filter(|lost| lost.start * TEXT < self.size);
        let mut ranges: Vec<String> = lost.map(bytes).collect();
        if ranges.len() > NAMED {
            let more = ranges.split_off(NAMED).len();
            ranges.push(format!("and {more} more ranges"));
        }
        let zeros = format!("the bytes {} cannot be decrypted, and are zeros now", ranges.join(", "));
        let cut = format!("the file is cut off after {} bytes", self.size);
        match (ranges.is_empty(), self.is_cut) {
            (true, false) => None,
            (true, true) => Some(cut),
            (false, false) => Some(zeros),
            (false, true) => Some(format!("{zeros}; {cut}")),
        }
    }

    /// Copy the bytes that [`Damage::repair`] discards to the same positions in `saved`, durably.
    pub(super) fn save_lost(&self, file: &File, saved: &File) -> FsResult<()> {
        let mut record = [0; RECORD_BYTES];
        for index in self.lost.iter().cloned().flatten().chain([self.records]) {
            file.read(&mut record, index * RECORD)?;
            saved.write(&record, index * RECORD)?;
        }
        saved.set_len(Disk::len(file)?)?;
        Ok(saved.sync_all()?)
    }

    /// Rewrite `file` so that all of it can be decrypted. After a crash, the same can be done again.
    pub(super) fn repair(&self, file: &File) -> FsResult<()> {
        for (index, record) in &self.corrected {
            file.write(&record[..], index * RECORD)?;
        }
        for lost in &self.lost {
            file.punch(lost.start * RECORD, (lost.end - lost.start) * RECORD)?;
        }
        file.set_len(stored_size(self.size))?;
        file.punch(self.records * RECORD, RECORD)?;
        Ok(file.sync()?)
    }
}
