//! Opens a stored file while it is hashed, to commit to its content.

use super::keys::{BucketKeys, KEY_FILE_MAGIC};
use super::record::{FileId, Opener, RECORD_BYTES, Record, TEXT_BYTES, id_of, text};
use crate::sha256::Sha256;
use std::sync::Arc;

/// A stored file that is being opened from its first byte on.
pub(crate) struct Opening {
    keys: Arc<BucketKeys>,
    sha256: Sha256,
    id: Option<FileId>,
    /// Number of the next record.
    index: u64,
    /// The bytes behind the last complete record.
    rest: Vec<u8>,
    /// The last complete record, opened: only the end of the file says how much of it is content.
    last: Box<Record>,
    is_opened: bool,
}

impl Opening {
    pub(crate) fn new(keys: Arc<BucketKeys>) -> Self {
        let (rest, last) = (Vec::with_capacity(RECORD_BYTES), Box::new([0; RECORD_BYTES]));
        Self { keys, sha256: Sha256::default(), id: None, index: 0, rest, last, is_opened: true }
    }

    /// The next bytes of the stored file.
    pub(crate) fn update(&mut self, mut bytes: &[u8]) {
        let keys = Arc::clone(&self.keys);
        let mut opener = Opener::new(&keys);
        while self.is_opened && !bytes.is_empty() {
            let missing = RECORD_BYTES - self.rest.len();
            let (now, later) = bytes.split_at(missing.min(bytes.len()));
            bytes = later;
            if now.len() == RECORD_BYTES {
                self.record(&mut opener, now);
                continue;
            }
            self.rest.extend_from_slice(now);
            if self.rest.len() == RECORD_BYTES {
                let whole = std::mem::take(&mut self.rest);
                self.record(&mut opener, &whole);
                self.rest = whole;
                self.rest.clear();
            }
        }
    }

    fn record(&mut self, opener: &mut Opener<'_>, record: &[u8]) {
        if self.index > 0 {
            self.sha256.update(text(&mut self.last));
        }
        self.last.copy_from_slice(record);
        self.id = self.id.or_else(|| id_of(record));
        self.is_opened = opener.open(self.id.as_ref(), self.index, &mut self.last).is_ok();
        self.index += 1;
    }

    /// The commitment to the content of the file, whose BLAKE3 is given. `None` if it does not open. The bucket's key file is not
    /// encrypted, so its content are its bytes.
    pub(crate) fn finish(mut self, stored_blake3: &[u8; 32]) -> Option<[u8; 32]> {
        if self.index == 0 {
            if !self.rest.is_empty() && !self.rest.starts_with(KEY_FILE_MAGIC) {
                return None;
            }
            self.sha256.update(&self.rest);
        } else if self.is_opened && self.rest.len() <= TEXT_BYTES {
            self.sha256.update(&text(&mut self.last)[..self.rest.len()]);
        } else {
            return None;
        }
        Some(self.keys.commitment(stored_blake3, &self.sha256.finish()))
    }
}
