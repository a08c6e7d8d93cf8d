//! What the machines have last reported about their copies.

use std::collections::BTreeMap;
use wizefs_api::BucketCopies;
use wizefs_api::clock::{MINUTE, age};
use wizefs_api::name::BucketName;

#[derive(Default)]
pub(super) struct Survey {
    pub(super) buckets: Vec<BucketCopies>,
    progress: BTreeMap<BucketName, Progress>,
}

struct Progress {
    /// A copy has had all files up to this position in the log.
    position: u64,
    reached_us: u64,
}

impl Survey {
    pub(super) fn note_position(&mut self, bucket: &BucketName, position: u64, now_us: u64) {
        if self.progress.get(bucket).is_none_or(|known| known.position != position) {
            self.progress.insert(bucket.clone(), Progress { position, reached_us: now_us });
        }
    }

    /// The copy of a bucket that changes all the time is never complete. It is healthy as long as it advances.
    pub(super) fn is_advancing(&self, bucket: &BucketName, now_us: u64) -> bool {
        self.progress.get(bucket).is_some_and(|known| age(now_us, known.reached_us) < MINUTE)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_that_stays_at_one_position_does_not_advance() {
        let docs = BucketName::new("docs").unwrap();
        let mut survey = Survey::default();
        assert!(!survey.is_advancing(&docs, 0));

        for (second, position, advances) in [(0, 5, true), (45, 5, true), (90, 5, false), (105, 6, true)] {
            survey.note_position(&docs, position, second * 1_000_000);
            assert_eq!(survey.is_advancing(&docs, second * 1_000_000), advances, "at {second} s");
        }
    }
}
