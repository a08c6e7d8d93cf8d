//! The objects of a store: packs as they are, and steps and the parts of bases in borsh and zstd.

use crate::store::MAX_OBJECT;
use borsh::{BorshDeserialize, BorshSerialize};
use std::io::Read;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::{BucketId, Row};

pub const PACKS: &str = "packs/";
pub(crate) const STEPS: &str = "steps/";
pub(crate) const BASES: &str = "bases/";
/// Has a second copy of each step and each part of a base, under the same name.
pub const SPARE: &str = "spare/";
const VERSION: u8 = 2;

/// Chosen at random by a root for each of its stores, so it also tells these apart.
pub type Writer = [u8; 16];

/// What was written under a name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct StoredObject {
    /// With its encryption.
    pub size: u64,
    /// The BLAKE3 without it.
    pub hash: [u8; 32],
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct PackName {
    pub bucket: BucketId,
    pub name: String,
}

impl PackName {
    pub fn object(&self) -> String {
        format!("{PACKS}{}", self.name)
    }

    /// The end of the key of a row about it.
    pub fn to_key(&self) -> Vec<u8> {
        [&self.bucket.0, self.name.as_bytes()].concat()
    }

    pub fn from_key(key: &[u8]) -> Option<PackName> {
        let (bucket, name) = key.split_first_chunk()?;
        Some(PackName { bucket: wizefs_ledger::Hash(*bucket), name: str::from_utf8(name).ok()?.to_owned() })
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct StoredPack {
    pub size: u64,
    pub object: StoredObject,
}

#[derive(Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SmallFile {
    pub mode: u32,
    pub bytes: Vec<u8>,
}

impl SmallFile {
    pub fn of_number(number: u64) -> SmallFile {
        SmallFile { mode: 0o600, bytes: number.to_be_bytes().to_vec() }
    }

    pub fn number(&self) -> Option<u64> {
        self.bytes.first_chunk().copied().map(u64::from_be_bytes)
    }
}

/// What a step or a part of a base adds to all before it.
#[derive(Default, BorshSerialize, BorshDeserialize)]
pub struct Changes {
    /// Pieces of `Ledger::export`. Only a base has them.
    pub chain: Vec<Vec<u8>>,
    /// Each is a block with its certificate.
    pub blocks: Vec<Vec<u8>>,
    pub packs: Vec<(PackName, StoredPack)>,
    /// Rows for the indexes of the packs.
    pub rows: Vec<(BucketId, Vec<u8>)>,
    pub dropped: Vec<PackName>,
    /// By their paths below the root. `None` removes one.
    pub files: Vec<(String, Option<SmallFile>)>,
    /// Private rows of the ledger. Version 1 ends before them.
    pub private: Vec<Row>,
}

impl Changes {
    /// The bytes that it has before compression.
    pub fn size(&self) -> usize {
        borsh::object_length(self).unwrap_or(usize::MAX)
    }

    pub fn is_empty(&self) -> bool {
        self.size() == Changes::default().size()
    }
}

/// All of a root at one moment. Each part is one [`Changes`].
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Base {
    pub name: String,
    pub parts: Vec<StoredObject>,
}

impl Base {
    pub fn part_name(&self, number: usize) -> String {
        format!("{BASES}{}/{number:020}", self.name)
    }

    pub fn objects(&self) -> impl Iterator<Item = (String, &StoredObject)> {
        self.parts.iter().enumerate().map(|(number, part)| (self.part_name(number), part))
    }
}

/// The commit of some changes.
#[derive(BorshSerialize, BorshDeserialize)]
pub struct Step {
    pub number: u64,
    /// The BLAKE3 of the step before.
    pub previous: [u8; 32],
    pub writer: Writer,
    /// The number of the last step with a base; 0 while there is none.
    pub first: u64,
    pub base: Option<Base>,
    pub changes: Changes,
}

pub fn step_name(number: u64) -> String {
    format!("{STEPS}{number:020}")
}

pub fn spare_name(name: &str) -> String {
    format!("{SPARE}{name}")
}

/// The names of both copies of a step or a part.
pub fn both_names(name: String) -> [String; 2] {
    let spare = spare_name(&name);
    [name, spare]
}

/// The number of a step, from the name of either copy.
pub fn step_number(name: &str) -> Option<u64> {
    let name = name.strip_prefix(SPARE).unwrap_or(name);
    name.strip_prefix(STEPS)?.parse().ok().filter(|number| step_name(*number) == name)
}

/// Whether wizefs could have written an object with this name.
pub fn is_own_name(name: &str) -> bool {
    if step_number(name).is_some() {
        return true;
    }
    let name = name.strip_prefix(SPARE).unwrap_or(name);
    let is_hex = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    let parts = name.strip_prefix(PACKS).and_then(|rest| rest.split_once('-'));
    let parts = parts.or_else(|| name.strip_prefix(BASES)?.split_once('/'));
    parts.is_some_and(|(one, other)| is_hex(one) && is_hex(other))
}

impl Step {
    /// Whether it only says that its writer has the store from now on.
    pub fn is_claim(&self) -> bool {
        self.base.is_none() && self.changes.is_empty()
    }

    pub(super) fn from_bytes(bytes: &[u8]) -> Result<Step> {
        decode(bytes)
    }
}

/// The bytes of a step or a part.
pub fn encode(value: &impl BorshSerialize) -> Result<Vec<u8>> {
    let encoded = borsh::to_vec(&(VERSION, value)).and_then(|bytes| zstd::bulk::compress(&bytes, 1));
    encoded.map_err(|e| Error::io(Kind::Internal, "cannot encode an object", &e))
}

pub fn decode<T: BorshDeserialize>(compressed: &[u8]) -> Result<T> {
    let malformed = || Error::new(Kind::Damaged, "an object in the store is malformed").without_hint();
    let mut bytes = Vec::new();
    let read = zstd::Decoder::with_buffer(compressed).and_then(|it| it.take(MAX_OBJECT as u64).read_to_end(&mut bytes));
    match read.ok().and(bytes.split_first()).ok_or_else(malformed)? {
        (&VERSION, rest) => borsh::from_slice(rest).map_err(|_| malformed()),
        (1, rest) => borsh::from_slice(&[rest, &0_u32.to_le_bytes()].concat()).map_err(|_| malformed()),
        (version, _) => {
            let error = Error::new(
                Kind::Unsupported,
                format!("the store has the format {version}, which this program does not know"),
            );
            Err(error.hint("use a newer wizefs"))
        }
    }
}
