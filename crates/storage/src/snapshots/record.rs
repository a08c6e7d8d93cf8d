//! The record of a snapshot: one value on the chain.

use crate::version_rows;
use serde::{Deserialize, Serialize};
use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicU64, Ordering};
use wizefs_api as api;
use wizefs_fs::manifest::Part;
use wizefs_ledger::stake::records::{SNAPSHOT, snapshot_key};
use wizefs_ledger::store::Direction;
use wizefs_ledger::{Body, BucketId, Draft, Hash, Ledger, LedgerError, Pair, Row, Statement, Transaction};

/// The most puts that a record names.
const MAX_PUTS: usize = 100;

/// FORMAT.md describes the fields.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Record {
    pub change: u64,
    pub since: u64,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<(u64, u64)>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub quiet: Vec<u64>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub long: Vec<(u64, u64, u64)>,
    pub partial: u64,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unsure: Vec<u64>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub requested: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub manifest: Option<(String, u64)>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub origin: Option<u64>,
}

/// The next possible key in a direction. `None` if `key` is none of this bucket's.
pub(super) fn neighbour(bucket: &BucketId, key: &[u8], direction: Direction) -> Option<Vec<u8>> {
    let prefix = [SNAPSHOT, &bucket.0].concat();
    let number = u128::from_be_bytes(key.strip_prefix(&prefix[..])?.try_into().ok()?);
    let next = if direction == Direction::Forward { number.checked_add(1) } else { number.checked_sub(1) }?;
    Some([&prefix[..], &next.to_be_bytes()].concat())
}

impl Record {
    /// Any node can state a value, so one that is no record is skipped.
    pub fn parse(value: &[u8]) -> Option<Record> {
        serde_json::from_slice(value).ok()
    }

    /// The record that a transaction states for this bucket.
    pub(crate) fn stated_in(transaction: &Transaction, bucket: &BucketId) -> Option<Record> {
        let Body::KeyValue(pair) = transaction.body()? else { return None };
        pair.key.strip_prefix(SNAPSHOT)?.strip_prefix(&bucket.0)?;
        Record::parse(api::whole_value(pair)?)
    }

    /// Whether a rescue may prefer an earlier snapshot. After `sync`, the user relies on all files that it has not named.
    pub fn may_be_skipped(&self) -> bool {
        !self.unsure.is_empty() && !self.requested
    }

    /// Whether the change with this number was late at a time, because its file was written already.
    pub(crate) fn is_late(&self, number: u64, time_us: u64) -> bool {
        if let Some((.., quiet_us)) = self.long.iter().find(|(_, end, _)| *end == number) {
            return *quiet_us <= time_us;
        }
        let mut gaps = self.gaps.iter().zip(&self.quiet);
        gaps.any(|((start, end), quiet_us)| (*start..=*end).contains(&number) && *quiet_us <= time_us)
    }

    /// The later changes that may be about a file which the log lacked after the change with this number.
    pub(crate) fn awaited_after(&self, number: u64) -> Vec<RangeInclusive<u64>> {
        let joined = self.gaps.iter().filter(|(start, end)| (*start..*end).contains(&number));
        let long = self.long.iter().filter(|(start, end, _)| (*start..*end).contains(&number));
        joined.map(|(_, end)| number + 1..=*end).chain(long.map(|(_, end, _)| *end..=*end)).collect()
    }

    /// The head of its manifest.
    pub fn head(&self) -> Option<Part> {
        let (hash, size) = self.manifest.as_ref()?;
        Some(Part::new(hash.parse::<Hash>().ok()?.0, *size))
    }

    /// Whether the chain accepts records. Under stake, a node of an earlier program would refuse their key.
    pub(crate) fn are_allowed(ledger: &Ledger) -> bool {
        ledger.nodes().is_none_or(|nodes| !nodes.is_staked() || nodes.has_rules_3())
    }

    pub fn state(&self, ledger: &Ledger, bucket: &BucketId, time_us: u64, rows: &[Row]) -> Result<(), LedgerError> {
        /// Orders the records that wait for the same block, even if the clock goes back.
        static SERIAL: AtomicU64 = AtomicU64::new(0);
        if !Record::are_allowed(ledger) {
            return Ok(());
        }
        SERIAL.fetch_max(time_us, Ordering::Relaxed);
        let key = snapshot_key(bucket, ledger.size(), SERIAL.fetch_add(1, Ordering::Relaxed));

        let value = serde_json::to_vec(self).map_err(|error| LedgerError::Refused(error.to_string()))?;
        let pairs = Pair::setting(&key, Some(&value)).map_err(|why| LedgerError::Refused(why.into()))?;
        let drafts = pairs.into_iter().map(|pair| Draft { time_us, statement: Statement::KeyValue(pair) });
        ledger.submit_own(drafts.collect(), rows).map(drop)
    }
}

/// State a snapshot that a bucket has taken.
pub(crate) fn submit(
    ledger: &Ledger,
    bucket: &BucketId,
    snapshot: &wizefs_fs::change::Snapshot,
) -> Result<(), LedgerError> {
    let manifest = snapshot.manifest.as_ref();
    let record = Record {
        change: snapshot.change,
        since: snapshot.since,
        gaps: snapshot.gaps.iter().map(|gap| (gap.start, gap.end)).collect(),
        quiet: snapshot.quiet_us.clone(),
        long: snapshot.long_gaps.iter().map(|(gap, quiet_us)| (gap.start, gap.end, *quiet_us)).collect(),
        partial: snapshot.partial,
        unsure: snapshot.uncaptured.iter().copied().take(MAX_PUTS).collect(),
        requested: snapshot.is_requested && !snapshot.uncaptured.is_empty(),
        manifest: manifest.map(|written| (Hash(written.head.blake3).to_string(), written.head.size)),
        origin: None,
    };

    let rows = Vec::from_iter(manifest.and_then(|written| version_rows::row_of(bucket, written)));
    match record.state(ledger, bucket, snapshot.time_us, &rows) {
        // Later changes must not wait behind a record that can never be accepted.
        Err(LedgerError::Refused(why)) => {
            tracing::warn!(%why, "the ledger refuses a snapshot");
            Ok(())
        }
        stated => stated,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RECORD: &[u8] = br#"{"gaps":[[3,5],[7,7]],"quiet":[100,200],"long":[[2,9,50]]}"#;

    #[test]
    fn changes_are_late_from_the_last_write_of_their_gap_on() {
        let record = Record::parse(RECORD).unwrap();
        let late = |time_us| (1..=10).filter(|number| record.is_late(*number, time_us)).collect::<Vec<_>>();
        assert_eq!([49, 99, 100, 200].map(late), [&[][..], &[9], &[3, 4, 5, 9], &[3, 4, 5, 7, 9]]);
    }

    #[test]
    fn a_long_gap_waits_only_for_its_own_file() {
        let record = Record::parse(RECORD).unwrap();
        assert_eq!(
            [1, 3, 5, 9].map(|number| record.awaited_after(number)),
            [&[][..], &[4..=5, 9..=9], std::slice::from_ref(&(9..=9)), &[]]
        );
    }
}
