//! Records: 4,040 bytes of content in a page of the disk, so that a crash leaves an old or a new one, and never half of one.

use super::keys::BucketKeys;
use ring::aead::{Aad, LessSafeKey, Nonce};

/// Bytes of a record on the disk.
pub const RECORD_BYTES: usize = 4096;
/// Bytes of content in a record.
pub const TEXT_BYTES: usize = 4040;
pub(super) const ID_BYTES: usize = 16;
/// Where the encrypted content begins.
pub(super) const TEXT_AT: usize = ID_BYTES + NONCE_BYTES;
const NONCE_BYTES: usize = 24;
/// Where the tag begins.
pub(super) const TAG_AT: usize = TEXT_AT + TEXT_BYTES;

/// Ties the records of a file to it. Random, drawn with its first record.
pub(crate) type FileId = [u8; ID_BYTES];
/// A record on the disk.
pub(crate) type Record = [u8; RECORD_BYTES];

/// A record or a name is not what was stored with the keys of the bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("it was not stored by this bucket, or is damaged")]
pub struct NotOpened;

/// The size of the content in a stored file of this length; `None` for a length that no stored file has.
pub fn opened_size(stored: u64) -> Option<u64> {
    let (records, rest) = (stored / RECORD_BYTES as u64, stored % RECORD_BYTES as u64);
    match records {
        0 => (rest == 0).then_some(0),
        _ if rest > TEXT_BYTES as u64 => None,
        _ => Some((records - 1) * TEXT_BYTES as u64 + rest),
    }
}

/// The length of the stored file for content of this size.
pub(crate) fn stored_size(size: u64) -> u64 {
    match size.checked_sub(1) {
        None => 0,
        Some(last) => (last / TEXT_BYTES as u64 + 1) * RECORD_BYTES as u64 + last % TEXT_BYTES as u64 + 1,
    }
}

/// Whether a record is a hole: a page of zeros.
pub(crate) fn is_hole(record: &Record) -> bool {
    record[..ID_BYTES] == [0; ID_BYTES] && record.iter().all(|byte| *byte == 0)
}

/// The content of a record that was opened or is about to be sealed.
pub(crate) fn text(record: &mut Record) -> &mut [u8] {
    &mut record[TEXT_AT..TAG_AT]
}

/// Authenticated with a record: which file it is of, and its place there.
pub(super) fn place(id: &FileId, index: u64) -> Aad<[u8; ID_BYTES + 8]> {
    let mut place = [0; ID_BYTES + 8];
    place[..ID_BYTES].copy_from_slice(id);
    place[ID_BYTES..].copy_from_slice(&index.to_le_bytes());
    Aad::from(place)
}

/// Seals the records of one write. They share a key, and their nonces count up.
pub(crate) struct Sealer {
    key: LessSafeKey,
    nonce: [u8; NONCE_BYTES],
}

impl Sealer {
    /// `nonce` must be random, and never used again.
    pub(crate) fn new(keys: &BucketKeys, nonce: [u8; NONCE_BYTES]) -> Self {
        Self { key: keys.gcm(&start(&nonce)), nonce }
    }

    /// Seal `record`, whose [`text`] is the content, as the one with this number of the file `id`.
    pub(crate) fn seal(&mut self, id: &FileId, index: u64, record: &mut Record) {
        let nonce = end(&self.nonce);
        record[..ID_BYTES].copy_from_slice(id);
        record[ID_BYTES..TEXT_AT].copy_from_slice(&self.nonce);
        let sealed = self.key.seal_in_place_separate_tag(
            Nonce::assume_unique_for_key(nonce),
            place(id, index),
            &mut record[TEXT_AT..TAG_AT],
        );
        let tag = sealed.expect("invariant: a record is shorter than AES-GCM allows");
        record[TAG_AT..].copy_from_slice(tag.as_ref());
        for byte in self.nonce[NONCE_BYTES - 12..].iter_mut().rev() {
            *byte = byte.wrapping_add(1);
            if *byte != 0 {
                break;
            }
        }
    }
}

pub(super) fn start(nonce: &[u8]) -> [u8; 12] {
    nonce[..12].try_into().expect("invariant: a nonce has 24 bytes")
}

pub(super) fn end(nonce: &[u8]) -> [u8; 12] {
    nonce[12..].try_into().expect("invariant: a nonce has 24 bytes")
}

/// Opens records; remembers the key of the last one, because those of a write share it.
pub(crate) struct Opener<'a> {
    keys: &'a BucketKeys,
    last: Option<([u8; 12], LessSafeKey)>,
}

impl<'a> Opener<'a> {
    /// Opens records of the bucket with these keys.
    pub(crate) fn new(keys: &'a BucketKeys) -> Self {
        Self { keys, last: None }
    }

    /// Open the record with this number in place: its content is [`text`] then. Without an `id` it may be of any file.
    ///
    /// # Errors
    /// [`NotOpened`]; its text is not the content then.
    pub(crate) fn open(&mut self, id: Option<&FileId>, index: u64, record: &mut Record) -> Result<(), NotOpened> {
        if is_hole(record) {
            return Ok(());
        }
        let (own, nonce) = record[..TEXT_AT].split_at(ID_BYTES);
        let own: FileId = own.try_into().expect("invariant: it was cut there");
        let (start, end) = (start(nonce), end(nonce));
        if id.is_some_and(|id| *id != own) {
            return Err(NotOpened);
        }
        if self.last.as_ref().is_none_or(|(last, _)| *last != start) {
            self.last = Some((start, self.keys.gcm(&start)));
        }
        let (_, key) = self.last.as_ref().expect("invariant: it was just set");
        let opened = key.open_in_place(Nonce::assume_unique_for_key(end), place(&own, index), &mut record[TEXT_AT..]);
        opened.map(drop).map_err(|_| NotOpened)
    }
}

/// The file that a record says it is of; `None` for a hole.
pub(crate) fn id_of(record_start: &[u8]) -> Option<FileId> {
    let id: FileId = record_start[..ID_BYTES].try_into().expect("invariant: it has as many bytes");
    (id != [0; ID_BYTES]).then_some(id)
}
