//! Opens the checked pieces of an encrypted file. Nothing of its content is written to a disk for that.

use super::{Piece, Verified, damaged};
use crate::cipher::{BucketKeys, Opener, RECORD_BYTES, Record, TEXT_BYTES, corrected, opened_size, text};
use crate::error::FsResult;
use std::sync::Arc;

const RECORD: u64 = RECORD_BYTES as u64;
const TEXT: u64 = TEXT_BYTES as u64;

/// The way from stored pieces to the bytes `first..=last` of the content.
#[derive(Debug, Clone)]
pub(super) struct Opening {
    keys: Arc<BucketKeys>,
    corrects: bool,
    first: u64,
    last: u64,
    /// Number of the record with which the next piece begins.
    record: u64,
}

impl Verified {
    /// The content of this stored file, whose pieces are compared as before.
    ///
    /// # Errors
    /// [`FsError::Damaged`](crate::FsError::Damaged) for a length that no stored file has.
    pub fn opened(self, keys: &Arc<BucketKeys>) -> FsResult<Self> {
        opened_size(self.source.size).ok_or_else(damaged)?;
        Ok(Self { keys: Some(Arc::clone(keys)), ..self })
    }

    /// Correct one wrong byte in each encrypted record, for a version that was kept with its damage.
    #[must_use]
    pub fn correcting(self) -> Self {
        Self { corrects: true, ..self }
    }
}

impl Opening {
    pub(super) fn new(keys: Arc<BucketKeys>, corrects: bool, first: u64, last: u64) -> Self {
        Self { keys, corrects, first, last, record: first / TEXT }
    }

    /// The stored bytes that hold the content, first and last.
    pub(super) fn stored(&self) -> (u64, u64) {
        (self.first / TEXT * RECORD, (self.last / TEXT + 1) * RECORD - 1)
    }

    /// The next piece begins at this stored byte.
    pub(super) fn continue_at(&mut self, stored: u64) {
        self.record = stored / RECORD;
    }

    /// The content of the next piece, which is whole records.
    pub(super) fn open(&mut self, piece: &[u8]) -> FsResult<Piece> {
        let mut opener = Opener::new(&self.keys);
        let mut bytes = Vec::with_capacity(piece.len() / RECORD_BYTES * TEXT_BYTES);
        let start = self.record * TEXT;
        for stored in piece.chunks(RECORD_BYTES) {
            let stored: &Record = stored.try_into().map_err(|_| damaged())?;
            let mut record = *stored;
            if opener.open(None, self.record, &mut record).is_err() {
                let right = if self.corrects { corrected(&self.keys, self.record, stored) } else { None };
                record = *right.ok_or_else(damaged)?;
                opener.open(None, self.record, &mut record).map_err(|_| damaged())?;
            }
            bytes.extend_from_slice(text(&mut record));
            self.record += 1;
        }
        let end = bytes.len().min(usize::try_from(self.last - start + 1).unwrap_or(usize::MAX));
        Ok(Piece { bytes: Arc::new(bytes.into()), range: self.first.saturating_sub(start) as usize..end })
    }
}
