//! The exclusions of a bucket, now and in the past. Each change of them is a record on the chain.
//!
//! An encrypted bucket has encrypted patterns. So its home also marks each excluded put, and that decides where the key is lacking.
//! A put without a valid mark is protected.
//!
//! Every walk over a bucket asks this module. The recorder has only the present patterns.

use crate::chain::Chain;
use crate::chain::attribution::Records;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use std::sync::Arc;
use wizefs_api::ExclusionsRecord;
use wizefs_api::error::Result;
use wizefs_fs::Exclusion;
use wizefs_fs::cipher::BucketKeys;
use wizefs_ledger::stake::records::EXCLUDE;
use wizefs_ledger::store::Direction;
use wizefs_ledger::{BucketId, Entry, Replaced, TreePath, TxId};

/// The name under which the patterns are encrypted. No extended attribute can have it.
const LABEL: &[u8] = b"\0exclude";
/// The encrypted patterns are filled to a multiple of this length.
const FILL: usize = 256;

/// One final record.
struct Setting {
    index: u64,
    time_us: u64,
    round: u64,
    /// `None` without the key.
    known: Option<(Vec<String>, Arc<Exclusion>)>,
}

/// A pattern, and from when until when it applied.
pub type Period<'a> = (&'a str, u64, Option<u64>);

/// All settings of a bucket, the oldest first. Paths are the stored ones.
#[derive(Default)]
pub struct Exclusions(Vec<Setting>);

pub(crate) fn key_prefix(id: &BucketId) -> Vec<u8> {
    [EXCLUDE, &id.0].concat()
}

pub(crate) fn sealed(keys: &BucketKeys, patterns: &[String]) -> String {
    let mut json = serde_json::to_vec(patterns).unwrap_or_default();
    json.resize(json.len().next_multiple_of(FILL), b' ');
    STANDARD.encode(keys.seal_value(LABEL, &json))
}

fn unsealed(keys: &BucketKeys, sealed: &str) -> Option<Vec<String>> {
    serde_json::from_slice(&keys.open_value(LABEL, &STANDARD.decode(sealed).ok()?).ok()?).ok()
}

/// What a record excludes. One that cannot be read excludes nothing.
pub(crate) fn known(record: ExclusionsRecord, keys: Option<&Arc<BucketKeys>>) -> Option<(Vec<String>, Arc<Exclusion>)> {
    let patterns = match &record.sealed {
        Some(sealed) => unsealed(keys?, sealed)?,
        None => record.patterns,
    };
    let mut exclusion = Exclusion::new(&patterns).ok()?;
    if let Some(keys) = keys {
        exclusion = exclusion.sealed(Arc::clone(keys), record.round);
    }
    Some((patterns, Arc::new(exclusion)))
}

impl Exclusions {
    /// `keys` is called only if the bucket has a record.
    pub fn read(
        ledger: &wizefs_ledger::Ledger,
        id: &BucketId,
        keys: impl FnOnce() -> Result<Option<Arc<BucketKeys>>>,
    ) -> Result<Exclusions> {
        let prefix = key_prefix(id);
        let mut records: Vec<(u64, u64, ExclusionsRecord)> = Vec::new();
        let mut from = prefix.clone();
        while let Some((key, stored)) = ledger.nearest_value(&from, Direction::Forward)?
            && key.starts_with(&prefix)
        {
            let logged = ledger.transaction(&stored.txid)?;
            if let Some(wizefs_ledger::Logged { index: Some(index), time_us, .. }) = logged {
                records.push((index, time_us, serde_json::from_slice(&stored.value).unwrap_or_default()));
            }
            from = [&key[..], &[0]].concat();
        }
        records.sort_by_key(|(index, ..)| *index);

        let keys = if records.is_empty() { None } else { keys()? };
        let setting = |(index, time_us, record): (u64, u64, ExclusionsRecord)| Setting {
            index,
            time_us,
            round: record.round,
            known: known(record, keys.as_ref()),
        };
        Ok(Exclusions(records.into_iter().map(setting).collect()))
    }

    fn at(&self, end: u64) -> Option<&Setting> {
        self.0.iter().rfind(|setting| setting.index < end)
    }

    fn exclusion_at(&self, end: u64) -> Option<&Arc<Exclusion>> {
        Some(&self.at(end)?.known.as_ref()?.1)
    }

    /// The index of the last change.
    pub(crate) fn last_change(&self) -> Option<u64> {
        self.0.last().map(|setting| setting.index)
    }

    /// It rises whenever a path may stop being excluded.
    pub fn round(&self) -> u64 {
        self.0.last().map_or(0, |setting| setting.round)
    }

    /// `None` without the key.
    pub(crate) fn patterns(&self) -> Option<&[String]> {
        self.0.last().map_or(Some(&[]), |setting| Some(&setting.known.as_ref()?.0))
    }

    /// Each pattern that the bucket has ever had.
    pub fn periods(&self) -> Vec<Period<'_>> {
        let mut periods: Vec<Period<'_>> = Vec::new();
        for Setting { time_us, known, .. } in &self.0 {
            let patterns = known.as_ref().map_or(&[][..], |(patterns, _)| patterns);
            for (pattern, _, until) in &mut periods {
                *until = until.or(patterns.iter().all(|it| it != pattern).then_some(*time_us));
            }
            for pattern in patterns {
                if !periods.iter().any(|(known, _, until)| known == pattern && until.is_none()) {
                    periods.push((pattern, *time_us, None));
                }
            }
        }
        periods
    }

    pub(super) fn apply(&self, fs: &wizefs_fs::AnyBucket) {
        let has_patterns = self.patterns().is_some_and(|patterns| !patterns.is_empty());
        fs.exclude(self.exclusion_at(u64::MAX).filter(|_| has_patterns).cloned());
    }

    /// Whether a path is excluded now. This needs the key.
    pub fn covers(&self, path: &[u8], is_folder: bool) -> bool {
        self.covered_at(u64::MAX, path, is_folder)
    }

    /// The same at a position of the log.
    pub(crate) fn covered_at(&self, end: u64, path: &[u8], is_folder: bool) -> bool {
        self.exclusion_at(end).is_some_and(|exclusion| exclusion.covers(path, is_folder))
    }

    /// Whether a restore or an export of a position leaves a path alone. Its content of then, or its present one, is not kept.
    pub fn covered_then_or_now(&self, end: u64, path: &[u8], is_folder: bool) -> bool {
        self.covers(path, is_folder) || self.covered_at(end, path, is_folder)
    }

    /// Whether a recorded entry is excluded now.
    pub fn covers_entry(&self, chain: &Chain, path: &[u8], entry: &Entry) -> Result<bool> {
        match entry.is_directory() {
            true => Ok(self.covers(path, true)),
            false => self.covered_put(chain, u64::MAX, path, &entry.content_txid()),
        }
    }

    /// Whether a content was excluded when it was replaced or removed.
    pub(crate) fn covered_replaced(&self, chain: &Chain, row: &Replaced) -> Result<bool> {
        self.covered_put(chain, row.index, row.path.as_bytes(), &row.put)
    }

    /// Whether the content of a put was excluded at a position, at which it had this path.
    pub(crate) fn covered_put(&self, chain: &Chain, end: u64, path: &[u8], put: &TxId) -> Result<bool> {
        let Some(setting) = self.at(end) else { return Ok(false) };
        if let Some((_, exclusion)) = &setting.known {
            return Ok(exclusion.covers(path, false));
        }

        let Some(logged) = chain.logged(put)? else { return Ok(false) };
        let mut records = Records::default();
        let record = records.of(&chain.ledger, &logged)?;
        Ok(record.is_some_and(|record| record.by.iter().any(|actor| actor.excluded == Some(setting.round))))
    }

    /// Keep the entries that are not excluded now.
    pub fn included(&self, chain: &Chain, entries: Vec<(TreePath, Entry)>) -> Result<Vec<(TreePath, Entry)>> {
        let mut included: Vec<(TreePath, Entry)> = Vec::new();
        for (path, entry) in entries {
            if !self.covers_entry(chain, path.as_bytes(), &entry)? {
                included.push((path, entry));
            }
        }
        Ok(included)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn history(settings: &[&[&str]]) -> Exclusions {
        let setting = |(index, patterns): (u64, &&[&str])| {
            let record =
                ExclusionsRecord { patterns: patterns.iter().map(|it| it.to_string()).collect(), ..Default::default() };
            Setting { index: index * 10, time_us: index, round: 0, known: known(record, None) }
        };
        Exclusions((1..).zip(settings).map(setting).collect())
    }

    #[test]
    fn each_position_has_the_patterns_before_it_and_an_ended_one_stays_known() {
        let exclusions = history(&[&["a"], &["a", "b"], &["b"], &["b", "a"]]);
        assert_eq!(
            [10, 11, 30, 31, 41].map(|end| exclusions.covered_at(end, b"a", false)),
            [false, true, true, false, true]
        );
        assert_eq!(exclusions.periods(), [("a", 1, Some(3)), ("b", 2, None), ("a", 4, None)]);
    }

    #[test]
    fn encrypted_patterns_show_neither_their_text_nor_their_length() {
        let keys = BucketKeys::new(&[1; 32]);
        let (short, long) = (["a".to_owned()], ["diagnosis".to_owned(), "*.iso".to_owned()]);
        assert_eq!(sealed(&keys, &short).len(), sealed(&keys, &long).len());
        assert_eq!(unsealed(&keys, &sealed(&keys, &long)).unwrap(), long);
        assert_eq!(unsealed(&BucketKeys::new(&[2; 32]), &sealed(&keys, &long)), None);
    }
}
