//! Compares parts of a file with its BLAKE3: bao slices, with groups of 16 KiB (crate bao-tree).
//!
//! A slice has the size of the file (u64, little-endian) and then, from the top of the tree, the pairs of inner hashes and the
//! groups of content that the range needs.

#[cfg(test)]
#[path = "../../../../tests/it/random_cases.rs"]
mod random_cases;

use bao_tree::io::sync::DecodeResponseIter;
use bao_tree::io::{BaoContentItem, DecodeError};
use bao_tree::{BaoTree, BlockSize, ChunkNum, ChunkRanges};

/// Groups of 2^4 chunks of 1 KiB.
const GROUP: BlockSize = BlockSize::from_chunk_log(4);
/// The size of a chunk.
const CHUNK: u64 = 1024;
/// The most content in a slice, because slices are created and read in memory.
pub const MOST: u64 = 64 << 20;

fn chunks(first: u64, last: u64) -> ChunkRanges {
    ChunkRanges::from(ChunkNum(first / CHUNK)..ChunkNum(last / CHUNK + 1))
}

/// The bytes `first..=last` that a slice proves for the file with this BLAKE3 and size; none if the slice is not valid for it.
pub fn decode(slice: &[u8], root: &[u8; 32], size: u64, first: u64, last: u64) -> Option<Vec<u8>> {
    let (content, end) = decode_beginning(slice, root, size, first, last);
    (end == End::Whole).then_some(content)
}

/// How a slice ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum End {
    /// After the last byte of the range.
    Whole,
    /// Earlier.
    Short,
    /// With bytes that do not belong to the file.
    Wrong,
}

/// The proven bytes at the beginning of `first..=last`, and how the slice ends after them.
pub fn decode_beginning(slice: &[u8], root: &[u8; 32], size: u64, first: u64, last: u64) -> (Vec<u8>, End) {
    let mut content = Vec::with_capacity(slice.len());
    let Some((stated, mut encoded)) = slice.split_first_chunk::<8>() else { return (content, End::Short) };
    if u64::from_le_bytes(*stated) != size || first > last || last >= size || last - first >= MOST {
        return (content, End::Wrong);
    }
    let ranges = chunks(first, last);
    for item in DecodeResponseIter::new((*root).into(), BaoTree::new(size, GROUP), &mut encoded, &ranges) {
        match item {
            Ok(BaoContentItem::Leaf(leaf)) => {
                let end = leaf.offset + leaf.data.len() as u64;
                let (from, to) = (leaf.offset.max(first), end.min(last + 1));
                if from < to {
                    content.extend_from_slice(&leaf.data[(from - leaf.offset) as usize..(to - leaf.offset) as usize]);
                }
            }
            Ok(BaoContentItem::Parent(_)) => {}
            Err(DecodeError::ParentHashMismatch(_) | DecodeError::LeafHashMismatch(_)) => return (content, End::Wrong),
            Err(_) => return (content, End::Short),
        }
    }
    let is_whole = content.len() as u64 == last - first + 1 && encoded.is_empty();
    (content, if is_whole { End::Whole } else { End::Wrong })
}

/// The slice with bytes `first..=last` of `file`, which has `size` bytes and the BLAKE3 `root`. It hashes the whole file, so only
/// tests use it, to compare other slices with.
pub fn encode(file: &std::fs::File, root: &[u8; 32], size: u64, first: u64, last: u64) -> std::io::Result<Vec<u8>> {
    use bao_tree::io::outboard::PreOrderMemOutboard;
    use bao_tree::io::sync;

    let tree = BaoTree::new(size, GROUP);
    let mut outboard = PreOrderMemOutboard { root: (*root).into(), tree, data: vec![0; tree.outboard_size() as usize] };
    sync::outboard(std::io::BufReader::new(file), tree, &mut outboard)?;
    let mut slice = size.to_le_bytes().to_vec();
    sync::encode_ranges_validated(file, &outboard, &chunks(first, last), &mut slice)?;
    Ok(slice)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;

    fn check(size: u64, first: u64, last: u64) {
        let bytes: Vec<u8> = (0..size).map(|at| (at * 31 % 251) as u8).collect();
        let mut file = tempfile::tempfile().unwrap();
        file.write_all(&bytes).unwrap();
        std::io::Seek::rewind(&mut file).unwrap();
        let root = *blake3::hash(&bytes).as_bytes();
        let slice = encode(&file, &root, size, first, last).unwrap();
        let expect = &bytes[first as usize..=last as usize];
        assert_eq!(decode(&slice, &root, size, first, last).as_deref(), Some(expect), "{size} {first}-{last}");
        for at in (0..slice.len()).step_by(97) {
            let mut altered = slice.clone();
            altered[at] ^= 1;
            assert_eq!(decode(&altered, &root, size, first, last), None, "byte {at}");
        }
        assert_eq!(decode(&slice[..slice.len() - 1], &root, size, first, last), None);
        let (beginning, end) = decode_beginning(&slice[..slice.len() - 1], &root, size, first, last);
        assert!(end == End::Short && expect.starts_with(&beginning) && expect.len() - beginning.len() <= 16_384);
        assert_eq!(decode(&[&slice[..], &[0]].concat(), &root, size, first, last), None);
        assert_eq!(decode(&slice, &root, size + 1, first, last), None);
        assert_eq!(decode(&slice, &root, size, first, size), None);
    }

    #[test]
    fn edited_slices_are_refused() {
        let bytes: Vec<u8> = (0..200_000u64).map(|at| (at * 31 % 251) as u8).collect();
        let mut file = tempfile::tempfile().unwrap();
        file.write_all(&bytes).unwrap();
        std::io::Seek::rewind(&mut file).unwrap();
        let root = *blake3::hash(&bytes).as_bytes();
        let (size, first, last) = (bytes.len() as u64, 70_000, 70_500);
        let good = encode(&file, &root, size, first, last).unwrap();
        for mut random in random_cases::cases(20_000) {
            let mut altered = edited(&mut random, &good);
            let range =
                [(first, last), (0, 0), (size - 1, size - 1), (first, u64::MAX), (last, first)][random.below(5)];
            for size in [size, random.next(), u64::MAX, 1 << 40, 0] {
                // A slice that claims a different size is refused before it is read.
                if let Some(stated) = altered.first_chunk_mut::<8>().filter(|_| range.0 % 2 == 0) {
                    *stated = size.to_le_bytes();
                }
                if let Some(proven) = decode(&altered, &root, size, range.0, range.1) {
                    // The proven bytes are those of the file, whatever else the slice contains.
                    assert_eq!(proven, bytes[range.0 as usize..=range.1 as usize]);
                }
            }
        }
    }

    #[test]
    fn slices_prove_their_range_and_nothing_else() {
        check(1, 0, 0);
        check(5, 1, 3);
        check(16_384, 0, 16_383);
        check(100_000, 50_000, 50_001);
        check(3_000_000, 16_384, 40_000);
        check(3_000_000, 2_999_999, 2_999_999);
    }

    /// Changes, inserts and removes bytes at a few places.
    fn edited(random: &mut random_cases::Random, good: &[u8]) -> Vec<u8> {
        let mut bytes = good.to_vec();
        for _ in 0..=random.below(4) {
            let at = random.below(bytes.len() + 1);
            let end = (at + random.below(9)).min(bytes.len());
            match random.below(5) {
                0 | 1 if at < bytes.len() => bytes[at] ^= 1 << random.below(8),
                2 => drop(bytes.drain(at..end)),
                3 => drop(bytes.splice(at..at, random.next().to_le_bytes())),
                4 => bytes.truncate(at),
                _ => bytes[at..end].fill(0xff),
            }
        }
        bytes
    }
}
