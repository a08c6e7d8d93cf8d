//! How far a check of a whole bucket has come, so that it can continue after a restart.

use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use wizefs_fs::BucketPath;

/// With more differences, the position stays where it is, so that its file stays small.
const MAX_SUSPECTS: usize = 10_000;

/// All paths are the stored ones, so those of an encrypted bucket are not readable.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Position {
    pub(super) begun_us: u64,
    /// Everything before this path was compared.
    next: Vec<u8>,
    /// The number of files that did not differ.
    pub(super) passed: u64,
    /// The paths that differed, and the folders above them. They are compared again, because they may be repaired by then.
    suspects: BTreeSet<Vec<u8>>,
}

fn parts(path: &[u8]) -> impl Iterator<Item = &[u8]> {
    path.split(|byte| *byte == b'/')
}

impl Position {
    pub(super) fn new(begun_us: u64) -> Position {
        Position { begun_us, ..Position::default() }
    }

    /// Whether this path and all below it were compared, and did not differ.
    pub(super) fn has_passed(&self, path: &BucketPath) -> bool {
        let path = path.as_bytes();
        let first_difference = parts(path).zip(parts(&self.next)).find(|(own, next)| own != next);
        first_difference.is_some_and(|(own, next)| own < next) && !self.suspects.contains(path)
    }

    /// `path` is compared next, after this many files that did not differ.
    pub(super) fn advance(&mut self, path: &BucketPath, passed: u64) {
        if self.suspects.len() < MAX_SUSPECTS && parts(path.as_bytes()).gt(parts(&self.next)) {
            self.next = path.as_bytes().to_vec();
            self.passed = passed;
        }
    }

    pub(super) fn suspect(&mut self, path: &BucketPath) {
        let path = path.as_bytes();
        if self.suspects.len() >= MAX_SUSPECTS && parts(path).ge(parts(&self.next)) {
            return;
        }

        for (at, _) in path.iter().enumerate().filter(|(_, byte)| **byte == b'/') {
            self.suspects.insert(path[..at].to_vec());
        }
        self.suspects.insert(path.to_vec());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_was_compared_and_matched_is_skipped() {
        let path = |text: &str| BucketPath::new(text.as_bytes()).unwrap();
        let mut position = Position::new(0);
        assert!(!position.has_passed(&path("a")));

        position.suspect(&path("b/bad"));
        position.advance(&path("m/k"), 5);
        position.advance(&path("b/bad"), 6);

        for skipped in ["a", "b/good", "m/a"] {
            assert!(position.has_passed(&path(skipped)), "{skipped}");
        }
        // As bytes, `m-2` comes before `m/k`.
        for compared in ["b", "b/bad", "m", "m/k", "m/k/a", "m/z", "m-2", "z"] {
            assert!(!position.has_passed(&path(compared)), "{compared}");
        }
    }
}
