//! Hashes bytes in one pass: SHA-256, and BLAKE3 with its inner hashes above groups of 16 KiB.
//!
//! The length need not be known in advance: a subtree is finished when more bytes follow it, and the last group at the end. The
//! result is the plain BLAKE3 hash of the same bytes.

mod comparison;
mod pass;

pub(crate) use comparison::{Comparison, Verdict};
pub(crate) use pass::Filled;

use crate::change::{ContentWriter, Hashes};
use crate::cipher::{BucketKeys, Opening};
use crate::sha256::Sha256;
use crate::verified::GROUP_BYTES;
use blake3::Hasher;
use blake3::hazmat::{ChainingValue, HasherExt, Mode, merge_subtrees_non_root, merge_subtrees_root};
use std::io::{self, Write};
use std::sync::Arc;

/// The second hash.
enum Content {
    /// SHA-256 of the bytes.
    Plain(Box<Sha256>),
    /// A commitment to the SHA-256 of what they are when opened.
    Sealed(Box<Opening>),
    /// It is recorded together with a BLAKE3, which the caller compares.
    Recorded([u8; 32]),
    /// Nobody needs it.
    Skipped,
}

impl Content {
    fn update(&mut self, bytes: &[u8]) {
        match self {
            Content::Plain(sha256) => sha256.update(bytes),
            Content::Sealed(opening) => opening.update(bytes),
            Content::Recorded(_) | Content::Skipped => {}
        }
    }
}

/// A pass in progress. Pairs of inner hashes go to `inner` in post-order, 64 bytes each.
pub struct Hashing<W> {
    content: Content,
    writer: Option<Arc<dyn ContentWriter>>,
    tree: Tree<W>,
}

/// BLAKE3 in progress.
struct Tree<W> {
    size: u64,
    /// The last group so far. It is not finished until it is known whether another one follows.
    group: Hasher,
    /// Groups before that.
    groups: u64,
    /// Hashes of the complete subtrees that they form, from the left, each larger than the next.
    subtrees: Vec<ChainingValue>,
    inner: W,
    comparison: Option<Arc<Comparison>>,
}

/// The result of a pass.
pub struct Hashed<W> {
    /// Number of bytes.
    pub size: u64,
    /// Their hashes.
    pub hashes: Hashes,
    /// Whether there is a second hash: not of a file of an encrypted bucket that does not open.
    pub is_opened: bool,
    /// The writer of the inner hashes.
    pub inner: W,
}

/// Hashing without inner hashes.
pub fn plain() -> Hashing<io::Sink> {
    Hashing::new(io::sink())
}

impl<W: Write> Hashing<W> {
    /// Start without any bytes.
    pub(crate) fn new(inner: W) -> Self {
        Self::of(Content::Plain(Box::default()), inner)
    }

    /// As [`Hashing::new`], for a stored file of the encrypted bucket with these keys: the second hash is the commitment to its
    /// content.
    pub(crate) fn sealed(keys: Arc<BucketKeys>, inner: W) -> Self {
        Self::of(Content::Sealed(Box::new(Opening::new(keys))), inner)
    }

    /// As [`Hashing::new`], for a caller that needs only BLAKE3.
    pub(crate) fn without_second_hash(inner: W) -> Self {
        Self::of(Content::Skipped, inner)
    }

    fn of(content: Content, inner: W) -> Self {
        let tree = Tree { size: 0, group: Hasher::new(), groups: 0, subtrees: Vec::new(), inner, comparison: None };
        Self { content, writer: None, tree }
    }

    /// Use this SHA-256 instead of computing it. The caller must compare the BLAKE3.
    pub(crate) fn with_sha256(self, sha256: [u8; 32]) -> Self {
        Self { content: Content::Recorded(sha256), ..self }
    }

    /// Also pass the bytes to `writer`. The caller holds it until the change is reported.
    pub(crate) fn writing_to(self, writer: Option<Arc<dyn ContentWriter>>) -> Self {
        Self { writer, ..self }
    }

    /// Also compare the bytes with a baseline.
    pub(crate) fn comparing(mut self, comparison: Arc<Comparison>) -> Self {
        if let (Some(writer), Some(recorded)) = (&self.writer, comparison.recorded()) {
            writer.resembles(recorded.size, &recorded.blake3);
        }
        self.tree.comparison = Some(comparison);
        self
    }

    /// Add the next bytes.
    ///
    /// # Errors
    /// Inner hashes cannot be written.
    pub fn update(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.content.update(bytes);
        if let Some(writer) = &self.writer {
            writer.write(bytes);
        }
        self.tree.update(bytes)
    }

    /// Finish after the last byte.
    ///
    /// # Errors
    /// Inner hashes cannot be written.
    pub fn finish(mut self) -> io::Result<Hashed<W>> {
        let blake3 = self.tree.finish()?;
        let content = match self.content {
            Content::Plain(sha256) => Some(sha256.finish()),
            Content::Sealed(opening) => opening.finish(&blake3),
            Content::Recorded(sha256) => Some(sha256),
            Content::Skipped => None,
        };
        if let Some(writer) = &self.writer {
            writer.finish(&blake3);
        }
        let hashes = Hashes { blake3, sha256: content.unwrap_or_default() };
        Ok(Hashed { size: self.tree.size, hashes, is_opened: content.is_some(), inner: self.tree.inner })
    }
}

impl<W: Write> Tree<W> {
    fn update(&mut self, mut bytes: &[u8]) -> io::Result<()> {
        self.size += bytes.len() as u64;
        while !bytes.is_empty() {
            if self.group.count() == GROUP_BYTES {
                self.next_group()?;
            }
            let room = (GROUP_BYTES - self.group.count()) as usize;
            let (now, later) = bytes.split_at(room.min(bytes.len()));
            self.group.update(now);
            if let Some(comparison) = &self.comparison {
                comparison.add(now, &self.group);
            }
            bytes = later;
        }
        Ok(())
    }

    /// The current group is full, and another one follows.
    fn next_group(&mut self) -> io::Result<()> {
        let mut hash = self.group.finalize_non_root();
        self.groups += 1;
        // Two complete subtrees of the same size become one.
        for _ in 0..self.groups.trailing_zeros() {
            let Some(left) = self.subtrees.pop() else { break };
            self.pair(&left, &hash)?;
            hash = merge_subtrees_non_root(&left, &hash, Mode::Hash);
        }
        self.subtrees.push(hash);
        self.group = Hasher::new();
        self.group.set_input_offset(self.groups * GROUP_BYTES);
        Ok(())
    }

    fn pair(&mut self, left: &ChainingValue, right: &ChainingValue) -> io::Result<()> {
        self.inner.write_all(left)?;
        self.inner.write_all(right)
    }

    fn finish(&mut self) -> io::Result<[u8; 32]> {
        if let Some(comparison) = &self.comparison {
            comparison.finish();
        }
        Ok(match self.subtrees.pop() {
            None => self.group.finalize().into(),
            Some(mut left) => {
                let mut right = self.group.finalize_non_root();
                loop {
                    self.pair(&left, &right)?;
                    let Some(before) = self.subtrees.pop() else { break };
                    right = merge_subtrees_non_root(&left, &right, Mode::Hash);
                    left = before;
                }
                merge_subtrees_root(&left, &right, Mode::Hash).into()
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bao_tree::io::sync::outboard_post_order;
    use bao_tree::{BaoTree, BlockSize};
    use sha2::{Digest, Sha256};

    /// Hash bytes in pieces of every size, and compare with the plain functions and another implementation of the inner hashes.
    fn check(size: usize, piece: usize) {
        let bytes: Vec<u8> = (0..size).map(|i| (i * 31 % 251) as u8).collect();
        let mut hashing = Hashing::new(Vec::new());
        for piece in bytes.chunks(piece) {
            hashing.update(piece).unwrap();
        }
        let found = hashing.finish().unwrap();
        assert_eq!(found.size, size as u64);
        assert_eq!(found.hashes.blake3, *blake3::hash(&bytes).as_bytes(), "{size} by {piece}");
        assert_eq!(found.hashes.sha256[..], Sha256::digest(&bytes)[..]);
        let mut expected = Vec::new();
        let tree = BaoTree::new(size as u64, BlockSize::from_chunk_log(4));
        outboard_post_order(&bytes[..], tree, &mut expected).unwrap();
        assert_eq!(found.inner, expected, "{size} by {piece}");
    }

    #[test]
    fn equals_the_plain_hashes_and_the_known_tree() {
        const GROUP: usize = GROUP_BYTES as usize;
        for groups in 0..18 {
            for size in [groups * GROUP, groups * GROUP + 1, (groups * GROUP + GROUP) - 1] {
                for piece in [1_000, GROUP, 3 * GROUP + 5, 1 << 20] {
                    check(size, piece);
                }
            }
        }
    }
}
