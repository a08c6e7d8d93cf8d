//! The last bytes of recent contents of encrypted files that grow.
//!
//! An append encrypts the last record again. Without its old bytes, a recorded content would be gone before a copy could fetch it.

use crate::read_twice::END_BYTES;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;

/// Number of ends in memory.
const MOST: usize = 512;

/// The BLAKE3 of a content, and its last bytes.
type End = ([u8; 32], Arc<[u8]>);

/// The one that was used last comes first.
#[derive(Debug, Default)]
pub(crate) struct Ends(Mutex<VecDeque<End>>);

impl Ends {
    /// Keep the end of the content with this BLAKE3, which ends with `bytes`.
    pub(crate) fn keep(&self, blake3: [u8; 32], bytes: &[u8]) {
        let mut ends = self.0.lock();
        ends.truncate(MOST - 1);
        ends.push_front((blake3, bytes[bytes.len().saturating_sub(END_BYTES)..].into()));
    }

    pub(crate) fn of(&self, blake3: &[u8; 32]) -> Option<Arc<[u8]>> {
        let mut ends = self.0.lock();
        let at = ends.iter().position(|(known, _)| known == blake3)?;
        let (_, bytes) = ends.remove(at)?;
        ends.push_front((*blake3, Arc::clone(&bytes)));
        Some(bytes)
    }
}
