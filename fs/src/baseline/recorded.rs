//! Compares single groups of a file with its recorded content, by the inner hashes.

use crate::verified::{GROUP_BYTES, InnerHashes};
use blake3::hazmat::{ChainingValue, HasherExt, Mode, merge_subtrees_non_root, merge_subtrees_root};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::io::{BufReader, Read, Seek, SeekFrom};
use std::ops::Range;
use std::os::unix::fs::FileExt;

const PAIR_BYTES: u64 = 64;
/// A pair is cached if its subtree has more than one in this many of all groups. So about as many pairs are.
const UPPER_PAIRS: u64 = 2048;

/// The content that a file had when programs began to write it.
#[derive(Debug)]
pub(crate) struct Recorded {
    pub(crate) size: u64,
    pub(crate) blake3: [u8; 32],
    tree: Mutex<Option<Tree>>,
}

#[derive(Debug)]
struct Tree {
    hashes: InnerHashes,
    /// The verified subtrees beside the last path from the root. They make a pass over all groups linear.
    verified: Vec<Subtree>,
    /// The pairs near the root that were read, by their offsets. Random writes need them again and again.
    upper: HashMap<u64, [ChainingValue; 2]>,
    /// A newer content has taken the name of its file.
    is_pinned: bool,
}

#[derive(Debug, Clone)]
struct Subtree {
    groups: Range<u64>,
    /// The number of pairs before its own in the file.
    first_pair: u64,
    hash: ChainingValue,
}

impl Recorded {
    pub(super) fn new(size: u64, blake3: [u8; 32]) -> Recorded {
        Recorded { size, blake3, tree: Mutex::default() }
    }

    /// Open the inner hashes, if that is needed. Call this with `pins` before they are replaced.
    pub(crate) fn open(&self, pins: bool, open: impl FnOnce() -> Option<InnerHashes>) {
        let mut tree = self.tree.lock();
        if tree.is_none() && self.size > GROUP_BYTES {
            *tree = open().map(|hashes| Tree { hashes, verified: Vec::new(), upper: HashMap::new(), is_pinned: false });
        }
        if let Some(tree) = &mut *tree {
            tree.is_pinned |= pins;
        }
    }

    /// Give back the descriptor, because thousands of closed files may wait for their hashes.
    pub(crate) fn close(&self) {
        self.tree.lock().take_if(|tree| !tree.is_pinned);
    }

    /// Whether a group is known to have had other bytes. Inner hashes that are missing or damaged prove nothing.
    pub(super) fn differs(&self, group: u64, bytes: &[u8], hash: Option<ChainingValue>) -> bool {
        if self.size <= GROUP_BYTES {
            return blake3::hash(bytes) != self.blake3;
        }

        let root = Subtree { groups: 0..self.size.div_ceil(GROUP_BYTES), first_pair: 0, hash: self.blake3 };
        let Some(recorded) = self.tree.lock().as_mut().and_then(|tree| tree.leaf(&root, group)) else { return false };
        let compute = || blake3::Hasher::new().set_input_offset(group * GROUP_BYTES).update(bytes).finalize_non_root();
        hash.unwrap_or_else(compute) != recorded
    }
}

impl Tree {
    /// The hash of a group. `None` unless the pairs above it lead to the root.
    fn leaf(&mut self, root: &Subtree, group: u64) -> Option<ChainingValue> {
        let mut at = loop {
            match self.verified.pop() {
                Some(subtree) if subtree.groups.contains(&group) => break subtree,
                Some(_) => {}
                None => break root.clone(),
            }
        };

        while at.groups.end - at.groups.start > 1 {
            let (left, right) = self.children(&at, root)?;
            if left.groups.contains(&group) {
                self.verified.push(right);
                at = left;
            } else {
                at = right;
            }
        }
        Some(at.hash)
    }

    /// The pairs are in post-order: a subtree of n groups has n - 1 of them, and its own is the last.
    fn children(&mut self, parent: &Subtree, root: &Subtree) -> Option<(Subtree, Subtree)> {
        let count = parent.groups.end - parent.groups.start;
        let offset = self.hashes.start + (parent.first_pair + count - 2) * PAIR_BYTES;
        let [left, right] = match self.upper.get(&offset) {
            Some(pair) => *pair,
            None => self.read_pair(offset).filter(|pair| merge(pair, parent.groups == root.groups) == parent.hash)?,
        };
        if count > root.groups.end / UPPER_PAIRS {
            self.upper.insert(offset, [left, right]);
        }

        let left_count = count.next_power_of_two() / 2;
        let middle = parent.groups.start + left_count;
        Some((
            Subtree { groups: parent.groups.start..middle, first_pair: parent.first_pair, hash: left },
            Subtree { groups: middle..parent.groups.end, first_pair: parent.first_pair + left_count - 1, hash: right },
        ))
    }

    fn read_pair(&self, offset: u64) -> Option<[ChainingValue; 2]> {
        let mut pair: [ChainingValue; 2] = Default::default();
        self.hashes.file.read_exact_at(pair.as_flattened_mut(), offset).ok()?;
        Some(pair)
    }
}

fn merge([left, right]: &[ChainingValue; 2], is_root: bool) -> ChainingValue {
    match is_root {
        true => merge_subtrees_root(left, right, Mode::Hash).into(),
        false => merge_subtrees_non_root(left, right, Mode::Hash),
    }
}

/// Whether all inner hashes of a content with more than one group can be read, and lead to its BLAKE3.
pub(crate) fn are_sound(hashes: &InnerHashes, size: u64, blake3: &[u8; 32]) -> bool {
    fn top_pair(pairs: &mut impl Read, count: u64) -> Option<[ChainingValue; 2]> {
        let left_count = count.next_power_of_two() / 2;
        let mut below: [Option<ChainingValue>; 2] = [None; 2];
        for (hash, count) in below.iter_mut().zip([left_count, count - left_count]) {
            if count > 1 {
                *hash = Some(merge(&top_pair(pairs, count)?, false));
            }
        }

        let mut pair: [ChainingValue; 2] = Default::default();
        pairs.read_exact(pair.as_flattened_mut()).ok()?;
        below.iter().zip(pair).all(|(below, own)| below.is_none_or(|below| below == own)).then_some(pair)
    }

    let mut pairs = BufReader::new(&hashes.file);
    pairs.seek(SeekFrom::Start(hashes.start)).is_ok()
        && top_pair(&mut pairs, size.div_ceil(GROUP_BYTES)).is_some_and(|pair| merge(&pair, true) == *blake3)
}
