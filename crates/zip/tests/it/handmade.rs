//! Archives in the form of other programs, built field by field.

use std::io::{Seek, SeekFrom, Write};

/// A member. Its bytes are stored unless it has a method.
#[derive(Debug, Clone, Default)]
pub(crate) struct Member {
    pub(crate) name: Vec<u8>,
    pub(crate) content: Vec<u8>,
    /// Number of zeros after the content, which are a hole in the file.
    pub(crate) zeros: u64,
    /// System and version of the program that made it.
    pub(crate) made_by: (u8, u8),
    pub(crate) flags: u16,
    pub(crate) attributes: u32,
    pub(crate) extra: Vec<u8>,
    /// Method, and size and CRC of the content, if `content` is compressed.
    pub(crate) packed: Option<(u16, u64, u32)>,
}

impl Member {
    pub(crate) fn new(name: impl Into<Vec<u8>>, content: impl Into<Vec<u8>>) -> Self {
        Self { name: name.into(), content: content.into(), made_by: (3, 20), ..Self::default() }
    }
}

/// Create an archive of `members`. Values that do not fit into a field are cut to their low bits.
pub(crate) fn archive(members: &[Member]) -> tempfile::NamedTempFile {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    let mut directory = Vec::new();
    for member in members {
        let place = file.stream_position().unwrap();
        let stored = member.content.len() as u64 + member.zeros;
        let (method, size, crc) = member.packed.unwrap_or((0, stored, crc32fast::hash(&member.content)));
        let mut head = Vec::new();
        for field in [20, member.flags, method, 0x6000, 0x5A21] {
            head.extend_from_slice(&field.to_le_bytes());
        }
        for field in [crc, stored as u32, size as u32] {
            head.extend_from_slice(&field.to_le_bytes());
        }
        head.extend_from_slice(&(member.name.len() as u16).to_le_bytes());
        head.extend_from_slice(&(member.extra.len() as u16).to_le_bytes());
        file.write_all(&[b"PK\x03\x04", &head[..], &member.name, &member.extra, &member.content].concat()).unwrap();
        file.seek(SeekFrom::Current(member.zeros as i64)).unwrap();
        directory.extend_from_slice(&[b'P', b'K', 1, 2, member.made_by.1, member.made_by.0]);
        directory.extend_from_slice(&[&head[..], &[0; 6]].concat());
        directory.extend_from_slice(&member.attributes.to_le_bytes());
        directory.extend_from_slice(&(place as u32).to_le_bytes());
        directory.extend_from_slice(&[&member.name[..], &member.extra].concat());
    }
    let (count, at) = ((members.len() as u16).to_le_bytes(), file.stream_position().unwrap() as u32);
    file.write_all(&directory).unwrap();
    file.write_all(&[&b"PK\x05\x06\0\0\0\0"[..], &count, &count].concat()).unwrap();
    file.write_all(&[(directory.len() as u32).to_le_bytes(), at.to_le_bytes()].concat()).unwrap();
    file.write_all(&[0, 0]).unwrap();
    file
}
