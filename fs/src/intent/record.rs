//! The content of an intent, and its format on the disk.
//!
//! Each bucket has one append-only file. A record is `length u32 LE, first 4 bytes of BLAKE3 of the body, body` (borsh of
//! [`Record`]). A torn record ends the file, and so do zeros.

use crate::error::FsResult;
use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use std::ops::Range;

pub(super) const MAGIC: &[u8; 8] = b"wizint\0\x01";
const RECORD_BYTES_MAX: usize = 64 * 1024;

/// A directory (its identity) and a name in it.
pub type At = (u64, Vec<u8>);

/// What may happen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Intent {
    /// The content or attributes of an existing file may change.
    Write {
        /// Identity of the inode.
        inode: u64,
        /// One of its names.
        at: At,
        /// Size and change time at the last report. `None` if the file was never reported.
        sealed: Option<(u64, i64)>,
        /// The file had already changed since the last report.
        foreign: bool,
    },
    /// Some groups of a file may be overwritten.
    Overwrite {
        /// Identity of the inode.
        inode: u64,
        /// The groups.
        groups: Range<u64>,
        /// The file was found damaged.
        is_damaged: bool,
    },
    /// A file has been truncated to nothing.
    Emptied {
        /// Identity of the inode.
        inode: u64,
    },
    /// Something may be created here: a file, directory, symbolic link or special file.
    Create {
        /// The place.
        at: At,
    },
    /// This name may disappear.
    Remove {
        /// The place.
        at: At,
        /// Identity of the inode.
        inode: u64,
    },
    /// This name may move, or be exchanged with the other one.
    Rename {
        /// Old name.
        from: At,
        /// New name.
        to: At,
        /// Identity of the inode that moves.
        inode: u64,
    },
    /// This inode may get another name.
    Link {
        /// New name.
        at: At,
        /// Identity of the inode.
        inode: u64,
    },
    /// A temporary file of `put`. It is not a file of the user, and is removed after a crash.
    Stage {
        /// The place.
        at: At,
    },
}

const WRITE: u8 = 0;
const CREATE: u8 = 1;
const REMOVE: u8 = 2;
const RENAME: u8 = 3;
const LINK: u8 = 4;
const STAGE: u8 = 5;

/// An overwrite has no tag. It is stored as a write to this name, which no file has, with its groups in place of size and time.
const NO_NAME: &[u8] = b"/";
/// Stands for the folder of that name in an overwrite.
const OVERWRITTEN: u64 = 0;
/// Stands for the folder of that name in an overwrite that has removed all bytes.
const EMPTIED: u64 = 1;
/// The stored groups of such an overwrite.
const ALL_GROUPS: (u64, i64) = (0, -1);

impl BorshSerialize for Intent {
    fn serialize<W: Write>(&self, writer: &mut W) -> io::Result<()> {
        match self {
            Intent::Write { inode, at, sealed, foreign } => (WRITE, inode, at, sealed, foreign).serialize(writer),
            Intent::Overwrite { inode, groups, is_damaged } => {
                let groups = (groups.start, groups.end.cast_signed());
                (WRITE, inode, (OVERWRITTEN, NO_NAME), Some(groups), is_damaged).serialize(writer)
            }
            Intent::Emptied { inode } => (WRITE, inode, (EMPTIED, NO_NAME), Some(ALL_GROUPS), false).serialize(writer),
            Intent::Create { at } => (CREATE, at).serialize(writer),
            Intent::Remove { at, inode } => (REMOVE, at, inode).serialize(writer),
            Intent::Rename { from, to, inode } => (RENAME, from, to, inode).serialize(writer),
            Intent::Link { at, inode } => (LINK, at, inode).serialize(writer),
            Intent::Stage { at } => (STAGE, at).serialize(writer),
        }
    }
}

impl BorshDeserialize for Intent {
    fn deserialize_reader<R: Read>(reader: &mut R) -> io::Result<Intent> {
        Ok(match field(reader)? {
            WRITE => read_write(reader)?,
            CREATE => Intent::Create { at: field(reader)? },
            REMOVE => Intent::Remove { at: field(reader)?, inode: field(reader)? },
            RENAME => Intent::Rename { from: field(reader)?, to: field(reader)?, inode: field(reader)? },
            LINK => Intent::Link { at: field(reader)?, inode: field(reader)? },
            STAGE => Intent::Stage { at: field(reader)? },
            _ => return Err(io::ErrorKind::InvalidData.into()),
        })
    }
}

/// Read what follows the tag [`WRITE`].
fn read_write(reader: &mut impl Read) -> io::Result<Intent> {
    let (inode, at, sealed, foreign): (u64, At, Option<(u64, i64)>, bool) = field(reader)?;
    let groups = sealed.filter(|_| at.1 == NO_NAME);
    Ok(match groups {
        None => Intent::Write { inode, at, sealed, foreign },
        Some(ALL_GROUPS) if at.0 == EMPTIED && !foreign => Intent::Emptied { inode },
        Some((start, end)) => Intent::Overwrite { inode, groups: start..end.cast_unsigned(), is_damaged: foreign },
    })
}

fn field<T: BorshDeserialize>(reader: &mut impl Read) -> io::Result<T> {
    T::deserialize_reader(reader)
}

/// A record of the file.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Record {
    /// An intent.
    Noted {
        /// Its number; numbers only grow.
        id: u64,
        /// When it was written, in microseconds since 1970.
        time_us: u64,
        /// User.
        uid: u32,
        /// Process.
        pid: u32,
        /// What may happen.
        intent: Intent,
    },
    /// These intents have ended.
    Ended {
        /// Numbers.
        ids: Vec<u64>,
    },
}

pub(super) fn encode(record: &Record) -> FsResult<Vec<u8>> {
    let body = borsh::to_vec(record)?;
    let mut bytes = Vec::with_capacity(8 + body.len());
    bytes.extend_from_slice(&(body.len() as u32).to_le_bytes());
    bytes.extend_from_slice(&blake3::hash(&body).as_bytes()[..4]);
    bytes.extend_from_slice(&body);
    Ok(bytes)
}

/// Whether a file begins with `magic`, but has another version in its last byte.
pub(crate) fn is_other_version(bytes: &[u8], [name @ .., version]: &[u8; 8]) -> bool {
    bytes.strip_prefix(name).and_then(<[u8]>::first).is_some_and(|found| found != version)
}

/// The unfinished records, encoded, by number, and the highest number so far; `None` for another version of the format.
pub(super) fn parse(bytes: &[u8]) -> Option<(BTreeMap<u64, Vec<u8>>, u64)> {
    let (mut live, mut highest) = (BTreeMap::new(), 0);
    if is_other_version(bytes, MAGIC) {
        return None;
    }
    // Each record has a checksum, so a damaged header loses nothing.
    let mut rest = bytes.get(MAGIC.len()..).unwrap_or_default();
    while let Some((head, tail)) = rest.split_first_chunk::<8>() {
        let (length, sum) = head.split_at(4);
        let length = u32::from_le_bytes(length.try_into().ok()?) as usize;
        if length > RECORD_BYTES_MAX || length > tail.len() {
            break;
        }
        let (body, next) = tail.split_at(length);
        if blake3::hash(body).as_bytes()[..4] != *sum {
            break;
        }
        match Record::try_from_slice(body) {
            Ok(Record::Noted { id, .. }) => {
                highest = highest.max(id);
                live.insert(id, rest[..8 + length].to_vec());
            }
            Ok(Record::Ended { ids }) => {
                for id in ids {
                    live.remove(&id);
                }
            }
            Err(_) => break,
        }
        rest = next;
    }
    Some((live, highest))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn noted(id: u64, intent: Intent) -> Record {
        Record::Noted { id, time_us: 5, uid: 1000, pid: 77, intent }
    }

    /// One record of each kind, and where each begins.
    fn sound() -> (Vec<u8>, Vec<usize>) {
        let at = |name: &str| (1, name.as_bytes().to_vec());
        let records = [
            noted(1, Intent::Write { inode: 9, at: at("a"), sealed: Some((5, -1)), foreign: true }),
            noted(2, Intent::Create { at: at("b") }),
            noted(3, Intent::Remove { at: at("c"), inode: 8 }),
            Record::Ended { ids: vec![2, 1] },
            noted(4, Intent::Rename { from: at("d"), to: at("e"), inode: 7 }),
            noted(5, Intent::Link { at: at("f"), inode: 6 }),
            noted(6, Intent::Stage { at: at("g") }),
            Record::Ended { ids: vec![4] },
        ];
        let (mut bytes, mut starts) = (MAGIC.to_vec(), Vec::new());
        for record in records {
            starts.push(bytes.len());
            bytes.extend(encode(&record).unwrap());
        }
        (bytes, starts)
    }

    /// Correct the length and checksum of the record at `start`, so that its changed bytes are parsed and not only refused.
    fn mend(bytes: &mut [u8], start: usize) {
        let Some((head, body)) = bytes.get_mut(start..).and_then(|rest| rest.split_first_chunk_mut::<8>()) else {
            return;
        };
        let length = u32::from_le_bytes([head[0], head[1], head[2], head[3]]) as usize;
        if let Some(body) = body.get(..length) {
            head[4..].copy_from_slice(&blake3::hash(body).as_bytes()[..4]);
        }
    }

    #[test]
    fn what_has_ended_is_gone_and_a_torn_tail_is_the_end() {
        let (bytes, starts) = sound();
        let (live, highest) = parse(&bytes).unwrap();
        assert_eq!((live.keys().copied().collect::<Vec<_>>(), highest), (vec![3, 5, 6], 6));
        assert_eq!(parse(&[b"X", &bytes[1..]].concat()), Some((live, highest)));
        for length in MAGIC.len()..bytes.len() {
            let whole = starts.iter().skip(1).filter(|start| **start <= length).count();
            let (live, _) = parse(&bytes[..length]).unwrap();
            let expected = [0, 1, 2, 3, 1, 2, 3, 4][whole];
            assert_eq!(live.len(), expected, "cut at {length}");
        }
    }

    #[test]
    fn an_overwrite_is_stored_as_a_write_to_an_impossible_name() {
        let stored = |folder: u64, groups: (u64, i64), is_damaged: bool| {
            borsh::to_vec(&(0_u8, 9_u64, folder, "/", Some(groups), is_damaged)).unwrap()
        };
        let cases = [
            (Intent::Overwrite { inode: 9, groups: 2..5, is_damaged: false }, stored(0, (2, 5), false)),
            (Intent::Overwrite { inode: 9, groups: 0..u64::MAX, is_damaged: true }, stored(0, (0, -1), true)),
            (Intent::Emptied { inode: 9 }, stored(1, (0, -1), false)),
        ];
        for (intent, bytes) in cases {
            assert_eq!(borsh::to_vec(&intent).unwrap(), bytes);
            assert_eq!(Intent::try_from_slice(&bytes).unwrap(), intent);
        }
    }

    proptest! {
        #[test]
        fn edited_intents_are_read_or_refused(
            edits in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>(), any::<bool>()), 1..8),
            cut in prop::option::of(any::<prop::sample::Index>()),
            repair: bool,
        ) {
            let (mut bytes, starts) = sound();
            for (at, value, flips) in edits {
                let at = at.index(bytes.len());
                bytes[at] = if flips { bytes[at] ^ (1 << (value % 8)) } else { value };
            }
            if repair {
                starts.iter().for_each(|start| mend(&mut bytes, *start));
            }
            if let Some(cut) = cut {
                bytes.truncate(cut.index(bytes.len()));
            }
            if let Some((live, highest)) = parse(&bytes) {
                prop_assert!(live.keys().all(|id| *id <= highest));
            }
            // As a starting node does, continue with an unused number.
            let dir = tempfile::tempdir().unwrap();
            let path = dir.path().join("intents");
            std::fs::write(&path, &bytes).unwrap();
            if let Ok((intents, found)) = crate::intent::Intents::open(&path, 1) {
                let next = intents.note(Intent::Create { at: (1, b"new".to_vec()) }, 0, 0).unwrap();
                prop_assert!(found.iter().all(|found| found.id != next));
                drop(intents);
                let (_, again) = crate::intent::Intents::open(&path, 1).unwrap();
                prop_assert_eq!(again.len(), found.len() + 1);
            }
        }

        #[test]
        fn arbitrary_bytes_are_read_or_refused(bytes in prop::collection::vec(any::<u8>(), 0..300)) {
            let guided = [&MAGIC[..], &bytes].concat();
            for bytes in [&bytes, &guided] {
                if let Some((live, highest)) = parse(bytes) {
                    prop_assert!(live.keys().all(|id| *id <= highest));
                }
            }
        }
    }
}
