//! What a transaction says that a file or symbolic link contains.
//!
//! The bytes of a file's content begin with another tag if the file is stored encrypted.

use std::io::{self, Read, Write};

use borsh::{BorshDeserialize, BorshSerialize};

use crate::codec::{MAX_TARGET, bounded_bytes, invalid};

/// Tag of a file's content.
const FILE: u8 = 0;
/// Tag of a symbolic link's content.
const SYMLINK: u8 = 1;
/// Tag of the content of a file that is stored encrypted.
const SEALED_FILE: u8 = 2;

/// Content of an entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Content {
    /// A regular file.
    File {
        /// Bytes. For an encrypted file, those of the stored file.
        size: u64,
        /// None while writers are open, because the content may still change.
        hashes: Option<Hashes>,
        /// Whether it is stored encrypted, see [`Hashes`]. In a draft, the ledger sets this from the kind of the bucket.
        is_sealed: bool,
    },
    /// A symbolic link.
    Symlink {
        /// Where it points, 1 to 4,095 bytes.
        target: Vec<u8>,
    },
}

/// Both hashes of a file's content.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Hashes {
    /// BLAKE3. For an encrypted file, that of the stored file, which anybody can check.
    pub blake3: [u8; 32],
    /// SHA-256. For an encrypted file, the commitment to it, which only its key opens.
    pub sha256: [u8; 32],
}

impl Content {
    /// Size and BLAKE3 of a file as it is stored; `None` for a symbolic link.
    pub fn file(&self) -> Option<(u64, Option<[u8; 32]>)> {
        match self {
            Content::File { size, hashes, .. } => Some((*size, hashes.map(|hashes| hashes.blake3))),
            Content::Symlink { .. } => None,
        }
    }

    /// Whether it is a file that is stored encrypted.
    pub fn is_sealed(&self) -> bool {
        matches!(self, Content::File { is_sealed: true, .. })
    }
}

impl BorshSerialize for Content {
    fn serialize<W: Write>(&self, writer: &mut W) -> io::Result<()> {
        match self {
            Content::File { size, hashes, is_sealed: false } => (FILE, size, hashes).serialize(writer),
            Content::File { size, hashes, is_sealed: true } => (SEALED_FILE, size, hashes).serialize(writer),
            Content::Symlink { target } => (SYMLINK, target).serialize(writer),
        }
    }
}

impl BorshDeserialize for Content {
    fn deserialize_reader<R: Read>(reader: &mut R) -> io::Result<Content> {
        match u8::deserialize_reader(reader)? {
            tag @ (FILE | SEALED_FILE) => {
                let (size, hashes) = BorshDeserialize::deserialize_reader(reader)?;
                Ok(Content::File { size, hashes, is_sealed: tag == SEALED_FILE })
            }
            SYMLINK => Ok(Content::Symlink { target: target_bytes(reader)? }),
            tag => Err(io::Error::new(io::ErrorKind::InvalidData, format!("Unexpected variant tag: {tag}"))),
        }
    }
}

/// Read a symlink target. Its length is checked before memory is allocated.
fn target_bytes<R: Read>(reader: &mut R) -> io::Result<Vec<u8>> {
    let target = bounded_bytes(reader, MAX_TARGET)?;
    if target.is_empty() {
        return Err(invalid("a symlink target is empty"));
    }
    Ok(target)
}
