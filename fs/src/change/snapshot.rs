//! What a sink gets for a snapshot.

use super::ContentWriter;
use borsh::{BorshDeserialize, BorshSerialize};
use std::ops::Range;
use std::sync::Arc;

/// A snapshot, for its sink.
#[derive(Debug)]
pub struct Snapshot {
    /// Its instant, in microseconds since 1970.
    pub time_us: u64,
    /// The number of the last change before it.
    pub change: u64,
    /// From this change on, the tree after each change has existed, except in `gaps` and `long_gaps`.
    pub since: u64,
    /// The changes after which a written file was not in the log yet.
    pub gaps: Vec<Range<u64>>,
    /// For each gap, the time of its last write. From then on, the files were as after the change at its end.
    pub quiet_us: Vec<u64>,
    /// Further gaps, each with that time. Each is only about the file of the change at its end.
    pub long_gaps: Vec<(Range<u64>, u64)>,
    /// How many of the last changes are puts of files that were being written.
    pub partial: u64,
    /// The puts that have only a size, because their files could not be captured.
    pub uncaptured: Vec<u64>,
    /// Whether a command has waited for it.
    pub is_requested: bool,
    /// The metadata of all entries. An archive has none, and the packs may be full.
    pub manifest: Option<Written>,
}

/// A manifest that is in the packs. No sweep drops its new parts while this lives.
#[derive(Debug)]
pub struct Written {
    /// Its head.
    pub head: Part,
    /// The head of the manifest that has all its parts except `added`.
    pub base: Option<Part>,
    /// The other parts, as [`crate::manifest::Manifest::walk`] visits them.
    pub added: Vec<(Part, Option<u64>)>,
    pub(crate) _pins: Vec<Arc<dyn ContentWriter>>,
}

/// A content in the packs that belongs to a manifest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Part {
    /// Its BLAKE3.
    pub blake3: [u8; 32],
    /// Its size in bytes.
    pub size: u64,
}

impl Part {
    /// The part with this hash and size.
    pub fn new(blake3: [u8; 32], size: u64) -> Part {
        Part { blake3, size }
    }
}
