//! Reads the rows that version 0.2.0 has written about the versions of a bucket.

use super::retention::{Dropped, Retention};
use super::rows;
use super::tally::Tally;
use crate::error::Result;
use crate::node::errors;
use borsh::BorshDeserialize;
use wizefs_ledger::{BucketId, Ledger};

const TALLY: u8 = b't';
const RETENTION: u8 = b'k';
const UNKEPT: u8 = b'u';

#[derive(BorshDeserialize)]
struct FormerTally {
    followed: u64,
    is_initial: bool,
    _unkept: (bool, u64, u8),
    gap: Option<u64>,
    missed: u64,
    missed_us: u64,
    unreported: u64,
    dropped: u64,
}

#[derive(BorshDeserialize)]
struct FormerRetention {
    _capacity: (u64, Option<[u64; 2]>),
    _clock: (u64, Option<[u64; 2]>),
    _swept: Option<[u64; 4]>,
    thinned_until: u64,
    dropped: Option<Dropped>,
    is_announced: bool,
}

/// Decode the first fields of a row.
fn beginning_of<T: BorshDeserialize>(ledger: &Ledger, bucket: &BucketId, tag: u8) -> Result<Option<T>> {
    let row = ledger.local(&rows::key(bucket, tag, &[])).map_err(errors::ledger)?;
    Ok(row.and_then(|row| T::deserialize(&mut row.as_slice()).ok()))
}

/// A survey finds the present contents that are not kept again.
pub(super) fn tally(ledger: &Ledger, bucket: &BucketId) -> Result<Option<Tally>> {
    Ok(beginning_of(ledger, bucket, TALLY)?.map(|former| {
        let FormerTally { followed, is_initial, gap, missed, missed_us, unreported, dropped, .. } = former;
        Tally { is_initial, gap, missed, missed_us, unreported, dropped, ..Tally::beginning_at(followed) }
    }))
}

pub(super) fn retention(ledger: &Ledger, bucket: &BucketId) -> Result<Option<Retention>> {
    Ok(beginning_of(ledger, bucket, RETENTION)?.map(|former| {
        let FormerRetention { thinned_until, dropped, is_announced, .. } = former;
        Retention { thinned_until, dropped, is_announced, ..Retention::default() }
    }))
}

/// Call this when their successors are stored.
pub(super) fn remove(ledger: &Ledger, bucket: &BucketId) -> Result<()> {
    let clear = |tag| ledger.clear_local(&rows::key(bucket, tag, &[])).map_err(errors::ledger);
    [UNKEPT, TALLY, RETENTION].into_iter().try_for_each(clear)
}
