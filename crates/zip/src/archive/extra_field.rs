//! The extra field 0x7A57, which wizefs adds to members (docs/FORMAT.md section 20).

use super::MemberId;
use super::field::{EXTRA_MAX, field, u16_at, u32_at};
use crate::kind::Kind;
use crate::path::{BucketPath, NAME_MAX_BYTES};
use crate::reader::member::Steps;
use rawzip::extra_fields::{ExtraFieldId, ExtraFields};

const OURS: ExtraFieldId = ExtraFieldId::new(0x7A57);
const OURS_VERSION: u8 = 1;
const TAG_BLAKE3: u8 = 1;
const TAG_HEADER: u8 = 2;
const TAG_STEPS: u8 = 3;
const TAG_MTIME: u8 = 4;
const TAG_ID: u8 = 7;
const TAG_PATH: u8 = 8;
const TAG_OF: u8 = 9;
const TAG_NAME: u8 = 10;
/// Enough room for those of our fields whose length does not vary.
const FIXED_MAX: usize = 256;

/// The content of the field 0x7A57.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Ours {
    pub(super) id: Option<MemberId>,
    pub(super) blake3: Option<[u8; 32]>,
    /// Length of the local header.
    pub(super) header: Option<u32>,
    pub(super) mtime_ns: Option<i64>,
    pub(super) steps: Option<Steps>,
    /// The path, if its bytes cannot be used as the name of the member, or differ from it.
    pub(super) path: Option<Vec<u8>>,
    /// CRC-32 of the member's name when the path was written.
    pub(super) name: Option<u32>,
    /// The content to which the other values belong.
    pub(super) of: Option<Of>,
}

/// Identifies a content as it is compressed. This is needed because programs that replace a member often keep its extra fields.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Of {
    pub(super) crc: u32,
    /// Size in the archive.
    pub(super) packed: u64,
}

impl Of {
    fn read(value: &[u8]) -> Option<Self> {
        let (crc, packed) = value.split_first_chunk()?;
        Some(Self { crc: u32::from_le_bytes(*crc), packed: u64::from_le_bytes(packed.try_into().ok()?) })
    }
}

impl Ours {
    /// Read our field from the extra fields `extra`. A later version of the field is ignored.
    pub(super) fn read(extra: &[u8]) -> Self {
        let mut ours = Self::default();
        let Some((_, data)) = ExtraFields::new(extra).find(|(id, _)| *id == OURS) else { return ours };
        let Some((&OURS_VERSION, mut rest)) = data.split_first() else { return ours };
        while let Some((head, more)) = rest.split_at_checked(3) {
            let Some((value, more)) = more.split_at_checked(usize::from(u16_at(head, 1))) else { break };
            match head[0] {
                TAG_BLAKE3 => ours.blake3 = value.try_into().ok(),
                TAG_HEADER => ours.header = value.try_into().ok().map(u32::from_le_bytes),
                TAG_STEPS => ours.steps = read_steps(value),
                TAG_MTIME => ours.mtime_ns = value.try_into().ok().map(i64::from_le_bytes),
                TAG_ID => ours.id = value.try_into().ok().map(|id| MemberId(u64::from_le_bytes(id))),
                TAG_PATH => ours.path = Some(value.to_vec()),
                TAG_OF => ours.of = Of::read(value),
                TAG_NAME => ours.name = value.try_into().ok().map(u32::from_le_bytes),
                _ => {}
            }
            rest = more;
        }
        ours
    }

    /// The path of the member whose name is `name`. `None` if another program has renamed it since.
    pub(super) fn path_of(&self, name: &[u8]) -> Option<Vec<u8>> {
        let path = BucketPath::new(self.path.as_deref()?).ok().filter(|path| !path.is_root())?;
        let is_its = self.name == Some(crc32fast::hash(name)) || is_likeness(name, path.as_bytes());
        is_its.then(|| path.as_bytes().to_vec())
    }

    /// Remove the values that do not belong to a content with this checksum and compressed size. The offsets of pieces must
    /// certainly belong to it, because reading begins at them.
    pub(super) fn of(mut self, crc: u32, packed: u64) -> Self {
        self.steps = self.steps.filter(|_| self.of == Some(Of { crc, packed }));
        self.blake3 = self.blake3.filter(|_| self.of.is_none_or(|of| of.crc == crc));
        self
    }

    /// Write the field. The offsets of pieces are left out if there is no room, because they only make reading faster.
    pub(super) fn write(&self, central: bool, out: &mut Vec<u8>) {
        let mut data = vec![OURS_VERSION];
        let data_len = self.path.as_ref().map_or(0, Vec::len);
        let mut put = |tag: u8, value: &[u8]| {
            data.push(tag);
            data.extend_from_slice(&(value.len() as u16).to_le_bytes());
            data.extend_from_slice(value);
        };
        if let Some(id) = self.id {
            put(TAG_ID, &id.0.to_le_bytes());
        }
        if let Some(hash) = &self.blake3 {
            put(TAG_BLAKE3, hash);
        }
        if let Some(mtime_ns) = self.mtime_ns {
            put(TAG_MTIME, &mtime_ns.to_le_bytes());
        }
        if let Some(path) = &self.path {
            put(TAG_PATH, path);
        }
        if let Some(name) = self.name {
            put(TAG_NAME, &name.to_le_bytes());
        }
        if central {
            if let Some(header) = self.header {
                put(TAG_HEADER, &header.to_le_bytes());
            }
            if let Some(Of { crc, packed }) = self.of.filter(|_| self.blake3.is_some() || self.steps.is_some()) {
                put(TAG_OF, &[&crc.to_le_bytes()[..], &packed.to_le_bytes()].concat());
            }
            let steps = self.steps.as_ref().map(write_steps);
            if let Some(steps) = steps.filter(|steps| data_len + steps.len() <= EXTRA_MAX - FIXED_MAX) {
                put(TAG_STEPS, &steps);
            }
        }
        field(OURS, &data, out);
    }
}

/// The name in the headers for a member with the path `path`.
pub(super) fn stored_name(path: &[u8], kind: Kind, ours: &mut Ours) -> Vec<u8> {
    let mut name = match std::str::from_utf8(path) {
        Ok(_) => path.to_vec(),
        Err(_) => {
            ours.path = Some(path.to_vec());
            likeness(path)
        }
    };
    if kind == Kind::Directory {
        name.push(b'/');
    }
    name
}

/// Whether `name` is the one that this program writes for `path`. If not, another program has renamed the member.
fn is_likeness(name: &[u8], path: &[u8]) -> bool {
    name.strip_suffix(b"/").unwrap_or(name) == likeness(path)
}

/// A name for a path that is not valid UTF-8. Other programs can show it, and create its components.
fn likeness(path: &[u8]) -> Vec<u8> {
    let mark = format!("~{:08x}", crc32fast::hash(path));
    let last = path.split(|&byte| byte == b'/').count() - 1;
    let components = path.split(|&byte| byte == b'/').enumerate().map(|(number, component)| {
        let mark = if number == last { &mark[..] } else { "" };
        let mut shown = String::from_utf8_lossy(component).into_owned();
        shown.truncate(shown.floor_char_boundary(NAME_MAX_BYTES - mark.len()));
        shown + mark
    });
    components.collect::<Vec<_>>().join("/").into_bytes()
}

/// Read the offsets of the pieces, which are stored as lengths of 4 bytes each.
fn read_steps(value: &[u8]) -> Option<Steps> {
    let (&log2, lengths) = value.split_first()?;
    let mut at = 0_u64;
    let lengths = lengths.as_chunks::<4>().0.iter();
    let offsets = lengths.map(|length| {
        at += u64::from(u32_at(length, 0));
        at
    });
    (10..40).contains(&log2).then(|| Steps { log2, offsets: offsets.collect() })
}

fn write_steps(steps: &Steps) -> Vec<u8> {
    let mut value = vec![steps.log2];
    let mut before = 0;
    for &offset in &steps.offsets {
        // A piece has at most 16 GiB of content. Pieces with more than 4 GiB of compressed bytes are never written by us.
        value.extend_from_slice(&u32::try_from(offset - before).unwrap_or(u32::MAX).to_le_bytes());
        before = offset;
    }
    value
}
