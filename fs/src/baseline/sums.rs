//! Checksums of the groups that programs have written. They are only in memory.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::num::NonZeroU64;
use std::ops::Range;
use std::sync::{Arc, LazyLock};
use twox_hash::XxHash3_64;

const PAGE_GROUPS: u64 = 64;

/// It is secret, so that an edit behind the mount cannot be adjusted to a checksum.
static SEED: LazyLock<u64> = LazyLock::new(|| RandomState::new().hash_one(0));

type Page = [Option<NonZeroU64>; PAGE_GROUPS as usize];

/// Clones share their pages, because a snapshot takes one while programs wait.
#[derive(Debug, Clone, Default)]
pub(super) struct Sums(BTreeMap<u64, Arc<Page>>);

/// Zeros at the end do not count, so a hole or a longer file changes no checksum.
pub(super) fn trimmed(mut bytes: &[u8]) -> &[u8] {
    while let Some(rest) = bytes.strip_suffix(&[0; 256]) {
        bytes = rest;
    }
    while let [rest @ .., 0] = bytes {
        bytes = rest;
    }
    bytes
}

pub(super) fn sum_of(bytes: &[u8]) -> NonZeroU64 {
    NonZeroU64::MIN | XxHash3_64::oneshot_with_seed(*SEED, trimmed(bytes))
}

impl Sums {
    pub(super) fn get(&self, group: u64) -> Option<NonZeroU64> {
        self.0.get(&(group / PAGE_GROUPS))?[(group % PAGE_GROUPS) as usize]
    }

    pub(super) fn set(&mut self, group: u64, bytes: &[u8]) {
        let page = self.0.entry(group / PAGE_GROUPS).or_insert_with(|| Arc::new([None; PAGE_GROUPS as usize]));
        Arc::make_mut(page)[(group % PAGE_GROUPS) as usize] = Some(sum_of(bytes));
    }

    pub(super) fn remove(&mut self, groups: &Range<u64>) {
        for (number, page) in self.0.range_mut(groups.start / PAGE_GROUPS..=groups.end / PAGE_GROUPS) {
            for (group, sum) in (number * PAGE_GROUPS..).zip(Arc::make_mut(page)) {
                if groups.contains(&group) {
                    *sum = None;
                }
            }
        }
    }
}
