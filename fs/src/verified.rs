//! Compares content with its BLAKE3 hash while it is read, so that no unchecked byte is returned.
//!
//! A small file is read completely first. A larger one is read in pieces. Each piece is a whole subtree of the hash tree, and is
//! checked with the inner hashes from the time when the file was recorded. So reading a part costs its own bytes and a few
//! hashes, and the memory does not depend on the size of the file.

mod buffer;
mod opened;
mod slices;

use crate::cipher::{BucketKeys, opened_size};
use crate::error::{FsError, FsResult};
use blake3::Hasher;
use blake3::hazmat::{ChainingValue, HasherExt, Mode, merge_subtrees_non_root, merge_subtrees_root};
use buffer::{Buffer, Spare};
use opened::Opening;
use rustix::io::{Errno, ReadWriteFlags};
use std::fs::File;
use std::io::{self, Read};
use std::ops::{Deref, Range};
use std::path::PathBuf;
use std::sync::Arc;

/// Size of a group, the smallest subtree whose hash is stored.
pub(crate) const GROUP_BYTES: u64 = 16 * 1024;
/// Number of groups that are read and checked at once.
const PIECE_GROUPS: u64 = 8;
/// Size of a piece, except after [`Pieces::split_off`]. A file of at most this size is a single piece.
pub const PIECE_BYTES: u64 = PIECE_GROUPS * GROUP_BYTES;
/// Size of a pair of inner hashes.
const PAIR: u64 = 64;

/// The inner hashes of a file above its groups, in post-order.
#[derive(Debug)]
pub(crate) struct InnerHashes {
    pub(crate) file: File,
    /// Position of the first pair.
    pub(crate) start: u64,
    /// Path of the file, so that it can be removed if it is damaged.
    pub(crate) path: Option<PathBuf>,
}

/// An open file, and the BLAKE3 hash that its content must have.
#[derive(Debug, Clone)]
pub struct Verified {
    source: Arc<Source>,
    /// Of an encrypted file: pieces are opened before they are given away.
    keys: Option<Arc<BucketKeys>>,
    corrects: bool,
}

#[derive(Debug)]
struct Source {
    origin: Origin,
    size: u64,
    root: [u8; 32],
    content: Content,
}

/// Fills a buffer with the content from a position.
pub(crate) type ReadAt = dyn Fn(&mut [u8], u64) -> FsResult<()> + Send + Sync;

/// Where the content comes from.
enum Origin {
    File(File),
    /// A part of a file, such as a member of an archive.
    Part(Box<ReadAt>),
}

impl std::fmt::Debug for Origin {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(if matches!(self, Self::File(_)) { "File" } else { "Part" })
    }
}

#[derive(Debug)]
enum Content {
    /// The whole content, already checked.
    Whole(Arc<Buffer>),
    /// Read in pieces, which are checked with these inner hashes.
    Tree(InnerHashes),
}

/// A subtree that has not been read yet.
#[derive(Debug, Clone, Copy)]
struct Subtree {
    /// Its first group.
    group: u64,
    /// Number of groups.
    groups: u64,
    /// Number of pairs before its own, in post-order.
    before: u64,
    /// Its hash. `None` for the root, which is compared in another way.
    hash: Option<ChainingValue>,
}

fn damaged() -> FsError {
    FsError::Damaged("the content differs from the recorded content".into())
}

impl Verified {
    /// Open `file`, whose content must have this size and BLAKE3 hash. Content of a single piece is checked now. `inner` is
    /// called only for larger content.
    ///
    /// # Errors
    /// [`FsError::Damaged`], or the error of reading or of `inner`.
    pub(crate) fn open(
        file: File,
        size: u64,
        root: [u8; 32],
        inner: impl FnOnce(&File) -> FsResult<InnerHashes>,
    ) -> FsResult<Self> {
        if size <= PIECE_BYTES {
            return Self::open_small(file, size, root);
        }
        if file.metadata()?.len() != size {
            return Err(damaged());
        }
        let content = Content::Tree(inner(&file)?);
        Ok(Self::new(Source { origin: Origin::File(file), size, root, content }))
    }

    /// As [`Verified::open`], for content that `read_at` reads.
    ///
    /// # Errors
    /// The same errors.
    pub(crate) fn part(
        read_at: Box<ReadAt>,
        size: u64,
        root: [u8; 32],
        inner: impl FnOnce() -> FsResult<InnerHashes>,
    ) -> FsResult<Self> {
        let content = if size > PIECE_BYTES {
            Content::Tree(inner()?)
        } else {
            let mut bytes = vec![0; size as usize];
            read_at(&mut bytes, 0)?;
            if blake3::hash(&bytes) != root {
                return Err(damaged());
            }
            Content::Whole(Arc::new(bytes.into()))
        };
        Ok(Self::new(Source { origin: Origin::Part(read_at), size, root, content }))
    }

    /// As `Verified::open`, for content of a single piece. Larger content counts as damaged.
    ///
    /// # Errors
    /// [`FsError::Damaged`], or the error of reading.
    pub fn open_small(file: File, size: u64, root: [u8; 32]) -> FsResult<Self> {
        if size > PIECE_BYTES {
            return Err(damaged());
        }
        let bytes = read_all(&file, size)?;
        if blake3::hash(&bytes) != root {
            return Err(damaged());
        }
        let content = Content::Whole(Arc::new(bytes.into()));
        Ok(Self::new(Source { origin: Origin::File(file), size, root, content }))
    }

    fn new(source: Source) -> Self {
        Self { source: Arc::new(source), keys: None, corrects: false }
    }

    /// Size of the content in bytes.
    pub fn size(&self) -> u64 {
        let size = self.source.size;
        if self.keys.is_some() { opened_size(size).unwrap_or_default() } else { size }
    }

    /// The file, for callers that check it themselves. `None` if the content is a part of a file.
    pub fn file(&self) -> Option<&File> {
        match &self.source.origin {
            Origin::File(file) if self.keys.is_none() => Some(file),
            Origin::File(_) | Origin::Part(_) => None,
        }
    }

    /// The bytes `first..=last`, in pieces; `last` is less than the size.
    pub fn pieces(&self, first: u64, last: u64) -> Pieces {
        let is_there = first <= last && last < self.size();
        let opening = self.keys.as_ref().map(|keys| Opening::new(Arc::clone(keys), self.corrects, first, last));
        let (first, last) = opening.as_ref().map_or((first, last), Opening::stored);
        let groups = self.source.size.div_ceil(GROUP_BYTES);
        let top = Subtree { group: 0, groups, before: 0, hash: None };
        let stack = if is_there { vec![top] } else { Vec::new() };
        Pieces {
            source: Arc::clone(&self.source),
            first,
            last,
            stack,
            groups: PIECE_GROUPS,
            opening,
            spare: Spare::default(),
        }
    }

    /// The whole content, in pieces.
    pub fn all(&self) -> Pieces {
        match self.size() {
            0 => self.pieces(1, 0),
            size => self.pieces(0, size - 1),
        }
    }

    /// Read and check the first piece, unless the whole content has been checked already.
    ///
    /// # Errors
    /// As [`Verified::check`].
    pub fn check_beginning(&self) -> FsResult<()> {
        match self.source.content {
            Content::Whole(_) => Ok(()),
            Content::Tree(_) => self.all().next_piece().map(drop),
        }
    }

    /// Read and check the whole content.
    ///
    /// # Errors
    /// [`FsError::Damaged`], or the error of reading.
    pub fn check(&self) -> FsResult<()> {
        let mut pieces = self.all();
        if let Content::Tree(_) = self.source.content {
            while pieces.next_piece()?.is_some() {}
        }
        Ok(())
    }

    /// The hashes of the subtrees of BLAKE3 that have `unit_bytes` each, except for the last. That size is a power of two, at least
    /// 16 KiB, and less than the content's. No content is read. Content of a single piece has none.
    ///
    /// # Errors
    /// [`FsError::Damaged`] if the inner hashes are.
    pub fn subtree_hashes(&self, unit_bytes: u64) -> FsResult<Vec<[u8; 32]>> {
        let Content::Tree(inner) = &self.source.content else { return Ok(Vec::new()) };
        let mut stack =
            vec![Subtree { group: 0, groups: self.source.size.div_ceil(GROUP_BYTES), before: 0, hash: None }];
        let mut hashes = Vec::new();
        while let Some(subtree) = stack.pop() {
            if subtree.groups <= (unit_bytes / GROUP_BYTES).max(1) {
                hashes.extend(subtree.hash);
            } else {
                let [left, right] = self.source.halves(inner, &subtree, ReadWriteFlags::empty())?;
                stack.extend([right, left]);
            }
        }
        Ok(hashes)
    }

    /// A reader of the whole content. It fails where the content is damaged.
    pub fn reader(&self) -> impl Read + Send + use<> {
        self.all().into_reader()
    }
}

/// Checked bytes.
#[derive(Debug, Clone)]
pub struct Piece {
    bytes: Arc<Buffer>,
    range: Range<usize>,
}

impl Deref for Piece {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        self.bytes.get(self.range.clone()).unwrap_or_default()
    }
}

impl AsRef<[u8]> for Piece {
    fn as_ref(&self) -> &[u8] {
        self
    }
}

/// Checked pieces of a file, one after the other.
#[derive(Debug, Clone)]
pub struct Pieces {
    source: Arc<Source>,
    first: u64,
    last: u64,
    stack: Vec<Subtree>,
    /// Number of groups in the largest piece.
    groups: u64,
    opening: Option<Opening>,
    spare: Spare,
}

impl Pieces {
    /// The next piece. `None` at the end and after an error.
    ///
    /// # Errors
    /// [`FsError::Damaged`], or the error of reading.
    pub fn next_piece(&mut self) -> FsResult<Option<Piece>> {
        let piece = self.read_next(ReadWriteFlags::empty());
        if piece.is_err() {
            self.stack.clear();
        }
        piece
    }

    /// The next piece, if it can be read without waiting for a disk.
    ///
    /// # Errors
    /// `EAGAIN` if it cannot. The piece is then still the next one. Other errors are as for [`Pieces::next_piece`].
    pub fn next_piece_at_once(&mut self) -> FsResult<Option<Piece>> {
        let stack = self.stack.clone();
        let piece = self.read_next(ReadWriteFlags::NOWAIT);
        match &piece {
            Ok(_) => {}
            Err(error) if error.errno() == Errno::AGAIN => self.stack = stack,
            Err(_) => self.stack.clear(),
        }
        piece
    }

    /// Split off the content up to the next multiple of `count` pieces, so that another thread can read it. It is read as one
    /// large piece where the tree allows that. `None` at the end.
    pub fn split_off(&mut self, count: u64) -> Option<Pieces> {
        let first = self.first.max(self.stack.last()?.group * GROUP_BYTES);
        if first > self.last {
            return None;
        }
        let bytes = count.max(1) * PIECE_BYTES;
        self.first = (first + 1).next_multiple_of(bytes);
        // The root of the tree is never a piece, because its hash is of another kind.
        let groups = (bytes.min(self.source.size / 2) / GROUP_BYTES).max(PIECE_GROUPS);
        let part = Pieces { first, last: self.last.min(self.first - 1), groups, ..self.clone() };
        if let Some(opening) = &mut self.opening {
            opening.continue_at(self.first);
        }
        Some(part)
    }

    /// Whether the content is in an archive, where reading out of order is slow.
    pub fn is_packed(&self) -> bool {
        matches!(self.source.origin, Origin::Part(_))
    }

    /// A reader of the remaining pieces. It fails where the content is damaged.
    pub fn into_reader(self) -> impl Read + Send {
        Reader { pieces: self, piece: io::Cursor::new(Piece { bytes: Arc::default(), range: 0..0 }) }
    }

    /// Whether it is known that no piece follows.
    pub fn is_at_end(&self) -> bool {
        self.stack.is_empty()
    }

    fn read_next(&mut self, how: ReadWriteFlags) -> FsResult<Option<Piece>> {
        match (self.read_stored(how)?, &mut self.opening) {
            (Some(piece), Some(opening)) => opening.open(&piece).map(Some),
            (piece, _) => Ok(piece),
        }
    }

    fn read_stored(&mut self, how: ReadWriteFlags) -> FsResult<Option<Piece>> {
        while let Some(subtree) = self.stack.pop() {
            let start = subtree.group * GROUP_BYTES;
            let end = (start + subtree.groups * GROUP_BYTES).min(self.source.size);
            if end <= self.first || start > self.last {
                continue;
            }
            // Small pieces at the ends of a range keep damage beside it from being read.
            let most = if start >= self.first && end - 1 <= self.last { self.groups } else { PIECE_GROUPS };
            match &self.source.content {
                Content::Whole(bytes) => return Ok(Some(self.cut(Arc::clone(bytes), start))),
                Content::Tree(_) if subtree.groups <= most => {
                    let mut bytes = self.spare.take(usize::try_from(end - start).map_err(|_| damaged())?);
                    self.source.fill(bytes.as_mut(), start, how)?;
                    let found = Hasher::new().set_input_offset(start).update(&bytes).finalize_non_root();
                    if subtree.hash != Some(found) {
                        return Err(damaged());
                    }
                    return Ok(Some(self.cut(Arc::new(bytes), start)));
                }
                Content::Tree(inner) => {
                    let [left, right] = self.source.halves(inner, &subtree, how)?;
                    self.stack.extend([right, left]);
                }
            }
        }
        Ok(None)
    }

    /// The requested part of a piece that begins at `start`.
    fn cut(&self, bytes: Arc<Buffer>, start: u64) -> Piece {
        let end = bytes.len().min(usize::try_from(self.last - start + 1).unwrap_or(usize::MAX));
        let first = self.first.saturating_sub(start) as usize;
        Piece { bytes, range: first..end }
    }
}

impl Source {
    /// As [`fill`]. A part of a file cannot be read without waiting.
    fn fill(&self, bytes: &mut [u8], start: u64, how: ReadWriteFlags) -> FsResult<()> {
        match &self.origin {
            Origin::File(file) => fill(file, bytes, start, how),
            Origin::Part(_) if how.contains(ReadWriteFlags::NOWAIT) => Err(Errno::AGAIN.into()),
            Origin::Part(read_at) => read_at(bytes, start),
        }
    }

    /// The two halves of a subtree. Their hashes are checked against the hash of the subtree.
    fn halves(&self, inner: &InnerHashes, subtree: &Subtree, how: ReadWriteFlags) -> FsResult<[Subtree; 2]> {
        let Subtree { group, groups, before, hash } = *subtree;
        // The left half is the largest complete tree that leaves something for the right half.
        let left = groups.next_power_of_two() / 2;
        let right = groups - left;
        let at = inner.start + (before + groups - 2) * PAIR;
        let mut pair = [0; PAIR as usize];
        fill(&inner.file, &mut pair, at, how).map_err(|error| match error.errno() {
            Errno::AGAIN => error,
            _ => inner.distrust(),
        })?;
        let (one, two) = pair.split_at(32);
        let hashes: [ChainingValue; 2] =
            [one.try_into().map_err(|_| damaged())?, two.try_into().map_err(|_| damaged())?];
        let matches = match hash {
            Some(hash) => merge_subtrees_non_root(&hashes[0], &hashes[1], Mode::Hash) == hash,
            None => merge_subtrees_root(&hashes[0], &hashes[1], Mode::Hash) == self.root,
        };
        if !matches {
            return Err(inner.distrust());
        }
        Ok([
            Subtree { group, groups: left, before, hash: Some(hashes[0]) },
            Subtree { group: group + left, groups: right, before: before + left - 1, hash: Some(hashes[1]) },
        ])
    }
}

impl InnerHashes {
    /// Remove inner hashes that contradict the root. They are computed again when the content is opened the next time.
    fn distrust(&self) -> FsError {
        if let Some(path) = &self.path
            && let Err(error) = std::fs::remove_file(path)
        {
            tracing::debug!(path = %path.display(), %error, "cannot remove damaged inner hashes");
        }
        FsError::Damaged("the stored inner hashes of the file are damaged, and will be computed again".into())
    }
}

/// Fill `bytes` with those of a file from `start` on.
///
/// # Errors
/// [`FsError::Damaged`] if the file ends earlier. With [`ReadWriteFlags::NOWAIT`], `EAGAIN` if some of the bytes are not in the
/// kernel's memory.
pub(crate) fn fill(file: &File, bytes: &mut [u8], start: u64, how: ReadWriteFlags) -> FsResult<()> {
    let mut filled = 0;
    while filled < bytes.len() {
        let mut room = [io::IoSliceMut::new(&mut bytes[filled..])];
        match rustix::io::preadv2(file, &mut room, start + filled as u64, how) {
            Ok(0) => return Err(damaged()),
            Ok(count) => filled += count,
            Err(Errno::INTR) => {}
            // Not every file system supports this.
            Err(Errno::OPNOTSUPP) => return Err(Errno::AGAIN.into()),
            Err(errno) => return Err(errno.into()),
        }
    }
    Ok(())
}

/// Read a whole file, which must have this length.
fn read_all(file: &File, length: u64) -> FsResult<Vec<u8>> {
    let length = usize::try_from(length).map_err(|_| damaged())?;
    // The extra byte of capacity shows whether the file is longer, without another system call.
    let mut bytes = Vec::with_capacity(length + 1);
    while more(file, 0, &mut bytes)? > 0 && bytes.len() < length {}
    if bytes.len() == length { Ok(bytes) } else { Err(damaged()) }
}

/// Fill the spare capacity of `bytes`, which begin at `start`. Returns the number of bytes read.
fn more(file: &File, start: u64, bytes: &mut Vec<u8>) -> FsResult<usize> {
    loop {
        let at = start + bytes.len() as u64;
        match rustix::io::pread(file, rustix::buffer::spare_capacity(bytes), at) {
            Err(Errno::INTR) => {}
            read => return Ok(read?),
        }
    }
}

struct Reader {
    pieces: Pieces,
    piece: io::Cursor<Piece>,
}

impl Read for Reader {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        loop {
            let count = self.piece.read(out)?;
            if count > 0 || out.is_empty() {
                return Ok(count);
            }
            match self.pieces.next_piece() {
                Ok(Some(piece)) => self.piece = io::Cursor::new(piece),
                Ok(None) => return Ok(0),
                Err(error) => return Err(io::Error::other(error)),
            }
        }
    }
}

#[cfg(test)]
mod tests;
