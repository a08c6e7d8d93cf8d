//! The id of a member, and its entry in the central directory.

use crate::error::ZipResult;
use crate::kind::Kind;
use crate::path::BucketPath;

/// Identifies one content of a member for as long as it is in the archive, over commits, renames and restarts. New content gets a
/// new id, even under the same name.
///
/// For a member that another program wrote and that was never moved, this is the offset of its local header. All other ids are
/// stored in the archive, in the extra field 0x7A57.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct MemberId(pub u64);

impl MemberId {
    /// A bit that no offset in a file has.
    const DRAWN: u64 = 1 << 63;

    /// A new random id.
    ///
    /// # Errors
    /// The kernel has no random numbers.
    pub(super) fn draw() -> ZipResult<Self> {
        let mut random = [0; 8];
        rustix::rand::getrandom(&mut random, rustix::rand::GetRandomFlags::empty())?;
        Ok(Self(u64::from_le_bytes(random) | Self::DRAWN))
    }

    /// Whether it is random, so that it never identifies another content.
    pub fn is_drawn(self) -> bool {
        self.0 & Self::DRAWN != 0
    }
}

/// The entry of a member in the central directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberInfo {
    /// Identifies its content.
    pub id: MemberId,
    /// Its path, without the `/` at the end of a directory.
    pub path: BucketPath,
    /// File, directory or symbolic link.
    pub kind: Kind,
    /// Size of the content, or of the target of a symbolic link.
    pub size: u64,
    /// Size in the archive.
    pub packed: u64,
    /// CRC-32 of the content.
    pub crc: u32,
    /// Permission bits.
    pub mode: u32,
    /// Last modification, in nanoseconds since 1970.
    pub mtime_ns: i64,
    /// BLAKE3 hash of the content, if the archive has it (extra field 0x7A57).
    pub blake3: Option<[u8; 32]>,
}
