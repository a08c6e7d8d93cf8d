//! The contents of an archive in memory: for each member a row of 56 bytes, a number of 4 bytes, and its name.

use crate::kind::Kind;
use std::ffi::OsStr;
use std::ops::Range;
use std::os::unix::ffi::OsStrExt;

/// Number of the root's row.
pub(crate) const ROOT: u32 = 0;

/// Properties of a row, as bits.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Marks(u8);

impl Marks {
    /// The content is encrypted.
    pub(crate) const ENCRYPTED: Self = Self(1);
    /// A directory with a member of its own. Other directories are only implied by their contents.
    pub(crate) const EXPLICIT: Self = Self(2);
    /// It is shown under a name that is not in its headers.
    pub(crate) const RENAMED: Self = Self(4);
    /// Its bytes overlap with those of another member, or it claims more content than its bytes can contain.
    pub(crate) const BOMB: Self = Self(8);

    pub(crate) fn has(self, mark: Self) -> bool {
        self.0 & mark.0 != 0
    }

    pub(crate) fn add(&mut self, mark: Self) {
        self.0 |= mark.0;
    }
}

/// A member, or a directory that members imply.
#[derive(Debug, Clone, Copy)]
pub struct IndexRow {
    /// For a file, the position of its local header. For a directory, the position of its first child in [`Index::order`].
    pub(crate) place: u64,
    /// For a file, its size in the archive. For a directory, its number of children.
    pub packed: u64,
    /// Size of the content.
    pub size: u64,
    /// Last modification, in nanoseconds since 1970.
    pub mtime_ns: i64,
    /// CRC-32 of the content.
    pub(crate) crc: u32,
    /// Number of the directory that contains it.
    pub parent: u32,
    pub(crate) name_at: u32,
    pub(crate) name_len: u8,
    pub(crate) marks: Marks,
    /// Compression method, with the numbers of the specification.
    pub(crate) method: u16,
    /// Permission bits.
    pub mode: u16,
    /// File, directory or symbolic link.
    pub kind: RowKind,
}

impl IndexRow {
    /// Whether a directory has a member of its own, and is not only implied by its contents.
    pub fn is_explicit(&self) -> bool {
        self.marks.has(Marks::EXPLICIT)
    }
}

/// The file types of members.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum RowKind {
    /// Regular file.
    File,
    /// Directory.
    Directory,
    /// Symbolic link.
    Symlink,
}

impl From<RowKind> for Kind {
    fn from(kind: RowKind) -> Self {
        match kind {
            RowKind::File => Self::File,
            RowKind::Directory => Self::Directory,
            RowKind::Symlink => Self::Symlink,
        }
    }
}

/// All members of an archive as a tree.
#[derive(Debug, Default)]
pub struct Index {
    pub(crate) rows: Vec<IndexRow>,
    pub(crate) names: Vec<u8>,
    /// Numbers of rows, grouped by directory and sorted by name.
    pub(crate) order: Vec<u32>,
    /// Start of the central directory. No content may go beyond it.
    pub(crate) end_of_content: u64,
    /// Number of members that are not shown, because they have no valid name.
    pub hidden: u64,
    /// Size of the content of all members.
    pub bytes: u64,
    /// Encoding of names that do not declare one.
    pub(crate) charset: super::charset::Charset,
}

impl Index {
    /// Number of rows, including the root.
    #[expect(clippy::len_without_is_empty, reason = "the root is always there")]
    pub fn len(&self) -> usize {
        self.rows.len()
    }

    /// The row `number`, from 0, which is the root.
    pub fn row(&self, number: u32) -> Option<&IndexRow> {
        self.rows.get(number as usize)
    }

    /// The last component of the row's path.
    pub fn name(&self, row: &IndexRow) -> &[u8] {
        let at = row.name_at as usize;
        &self.names[at..at + usize::from(row.name_len)]
    }

    /// Numbers of the rows in a directory, sorted by name.
    pub fn children(&self, dir: &IndexRow) -> &[u32] {
        self.order.get(self.positions(dir)).unwrap_or_default()
    }

    /// Positions of a directory's children in [`Index::order`].
    pub(crate) fn positions(&self, dir: &IndexRow) -> Range<usize> {
        if dir.kind != RowKind::Directory {
            return 0..0;
        }
        dir.place as usize..(dir.place + dir.packed) as usize
    }

    /// The row of `name` in the directory `dir`.
    pub fn find(&self, dir: &IndexRow, name: &[u8]) -> Option<u32> {
        let children = self.children(dir);
        let found = children.binary_search_by(|&child| self.name(&self.rows[child as usize]).cmp(name));
        found.ok().map(|at| children[at])
    }

    /// The first file whose content is encrypted.
    pub(crate) fn first_encrypted(&self) -> Option<u32> {
        let at = self.rows.iter().position(|row| row.marks.has(Marks::ENCRYPTED))?;
        u32::try_from(at).ok()
    }

    /// The components of a row's path, joined by `/`.
    pub fn path(&self, number: u32) -> Vec<u8> {
        let mut parts = Vec::new();
        let mut at = number;
        while at != ROOT {
            let row = &self.rows[at as usize];
            parts.push(self.name(row));
            at = row.parent;
        }
        parts.reverse();
        parts.join(&b'/')
    }

    /// The row at `path`, which has the form of a bucket path.
    pub fn at<'a>(&self, path: impl Iterator<Item = &'a OsStr>) -> Option<u32> {
        let mut at = ROOT;
        for name in path {
            at = self.find(self.row(at)?, name.as_bytes())?;
        }
        Some(at)
    }

    /// Memory that the index needs, in bytes.
    pub fn memory(&self) -> usize {
        self.rows.capacity() * size_of::<IndexRow>() + self.names.capacity() + self.order.capacity() * size_of::<u32>()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_costs_less_than_a_hundred_bytes() {
        // This is a row and its number. Names of members usually have 20 to 40 bytes.
        assert_eq!(size_of::<IndexRow>() + size_of::<u32>(), 60);
    }
}
