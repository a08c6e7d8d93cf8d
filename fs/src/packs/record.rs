//! The bytes of a record in a pack: a header that a scan can find again behind damage, and a piece or a list.

use parking_lot::Mutex;
use std::borrow::Cow;
use zstd::bulk::{Compressor, Decompressor};

/// The BLAKE3 of a piece or of a whole content, or the hash of a list below the top one.
pub(crate) type Id = [u8; 32];

const MAGIC: &[u8; 4] = b"wzv1";

/// Magic, kind, id and the length of the body.
const CHECKED_BYTES: usize = 41;

pub(super) const HEADER_BYTES: usize = CHECKED_BYTES + 4;

/// The largest piece. No body is longer.
pub(super) const MAX_PIECE_BYTES: usize = 256 << 10;

const ENTRY_BYTES: usize = 40;

/// Compressors that no thread uses now, because a new one takes longer than a small piece.
static COMPRESSORS: Mutex<Vec<Compressor<'static>>> = Mutex::new(Vec::new());
/// The same for reading.
static DECOMPRESSORS: Mutex<Vec<Decompressor<'static>>> = Mutex::new(Vec::new());

/// What a body is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, borsh::BorshSerialize, borsh::BorshDeserialize)]
#[borsh(use_discriminant = true)]
pub(super) enum Kind {
    Bytes = 0,
    Zstd = 1,
    List = 2,
}

/// A content, or a part of one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) id: Id,
    /// The number of content bytes.
    pub(crate) size: u64,
}

#[derive(Debug)]
pub(super) struct Record<'a> {
    pub(super) kind: Kind,
    pub(super) id: Id,
    pub(super) body: Cow<'a, [u8]>,
}

impl<'a> Record<'a> {
    /// A piece, compressed if that is shorter.
    pub(super) fn piece(id: Id, bytes: &'a [u8]) -> Self {
        let idle = COMPRESSORS.lock().pop();
        let compressed = idle.or_else(|| Compressor::new(1).ok()).and_then(|mut compressor| {
            let compressed = compressor.compress(bytes).ok();
            COMPRESSORS.lock().push(compressor);
            compressed
        });
        match compressed.filter(|compressed| compressed.len() < bytes.len()) {
            Some(compressed) => Self { kind: Kind::Zstd, id, body: compressed.into() },
            None => Self { kind: Kind::Bytes, id, body: bytes.into() },
        }
    }

    /// A list. The top one has the id of its `content`.
    pub(super) fn list(entries: &[Entry], content: Option<Id>) -> Self {
        let body: Vec<u8> =
            entries.iter().flat_map(|entry| entry.id.into_iter().chain(entry.size.to_le_bytes())).collect();
        Self { kind: Kind::List, id: content.unwrap_or_else(|| list_id(&body)), body: body.into() }
    }

    pub(super) fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(HEADER_BYTES + self.body.len());
        bytes.extend_from_slice(MAGIC);
        bytes.push(self.kind as u8);
        bytes.extend_from_slice(&self.id);
        bytes.extend_from_slice(&(self.body.len() as u32).to_le_bytes());
        let check = blake3::hash(&bytes);
        bytes.extend_from_slice(&check.as_bytes()[..4]);
        bytes.extend_from_slice(&self.body);
        bytes
    }

    /// The record with which `bytes` begin, if its header is right and its body is there.
    pub(super) fn parse(bytes: &'a [u8]) -> Option<Self> {
        let (header, rest) =
            bytes.split_first_chunk::<HEADER_BYTES>().filter(|(header, _)| header.starts_with(MAGIC))?;
        let (checked, check) = header.split_at(CHECKED_BYTES);
        if blake3::hash(checked).as_bytes()[..4] != *check {
            return None;
        }
        let kind = borsh::from_slice(&checked[4..5]).ok()?;
        let length = u32::from_le_bytes(checked[37..].try_into().ok()?) as usize;
        let body = rest.get(..length).filter(|_| length <= MAX_PIECE_BYTES)?;
        Some(Self { kind, id: checked[5..37].try_into().ok()?, body: body.into() })
    }

    /// The number of content bytes, if the body matches the id. A top list cannot be compared with its id, so any list counts.
    pub(super) fn checked_size(&self) -> Option<u64> {
        if self.kind == Kind::List {
            let is_list = !self.body.is_empty() && self.body.len().is_multiple_of(ENTRY_BYTES);
            return entries(&self.body).try_fold(0_u64, |sum, entry| sum.checked_add(entry.size)).filter(|_| is_list);
        }
        let bytes = match self.kind {
            Kind::Zstd => decompress(&self.body, MAX_PIECE_BYTES)?.into(),
            _ => Cow::Borrowed(&*self.body),
        };
        (blake3::hash(&bytes) == self.id).then_some(bytes.len() as u64)
    }
}

pub(super) fn list_id(body: &[u8]) -> Id {
    blake3::derive_key("wizefs list v1", body)
}

/// The entries in the body of a list.
pub(super) fn entries(body: &[u8]) -> impl Iterator<Item = Entry> {
    body.as_chunks::<ENTRY_BYTES>().0.iter().filter_map(|bytes| {
        let (id, size) = bytes.split_first_chunk()?;
        Some(Entry { id: *id, size: u64::from_le_bytes(size.try_into().ok()?) })
    })
}

/// The piece in a frame, if it has at most `size` bytes.
pub(super) fn decompress(frame: &[u8], size: usize) -> Option<Vec<u8>> {
    let idle = DECOMPRESSORS.lock().pop();
    let mut decompressor = idle.or_else(|| Decompressor::new().ok())?;
    let piece = decompressor.decompress(frame, size.min(MAX_PIECE_BYTES)).ok()?;
    DECOMPRESSORS.lock().push(decompressor);
    Some(piece)
}
