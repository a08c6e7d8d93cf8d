//! Parts of files of many sizes, intact and damaged.

use super::*;
use crate::content::Outboards;

struct Kept {
    dir: tempfile::TempDir,
    boards: Outboards,
    bytes: Vec<u8>,
    root: [u8; 32],
}

impl Kept {
    fn new(size: usize) -> Kept {
        let dir = tempfile::tempdir().unwrap();
        let bytes: Vec<u8> = (0..size).map(|i| (i * 31 % 251) as u8).collect();
        std::fs::write(dir.path().join("f"), &bytes).unwrap();
        let boards = Outboards::new(dir.path().join("outboards")).unwrap();
        let hashed = boards.hash_aside(&Kept::file_in(&dir), size as u64, &mut || true).unwrap().unwrap();
        let root = hashed.hashes.blake3;
        boards.keep(7, hashed);
        assert_eq!(blake3::hash(&bytes), root);
        Kept { dir, boards, bytes, root }
    }

    fn file_in(dir: &tempfile::TempDir) -> File {
        File::open(dir.path().join("f")).unwrap()
    }

    fn open(&self) -> FsResult<Verified> {
        let size = self.bytes.len() as u64;
        Verified::open(Kept::file_in(&self.dir), size, self.root, |file| {
            self.boards.inner_hashes(7, file, size, &self.root)
        })
    }

    /// Everything up to the end or an error. The result must be the same whether or not reads may wait for the disk.
    fn part(&self, first: u64, last: u64) -> (Vec<u8>, bool) {
        let got = self.part_by(first, last, Pieces::next_piece);
        let at_once = self.part_by(first, last, |pieces| match pieces.next_piece_at_once() {
            Err(error) if error.errno() == Errno::AGAIN => pieces.next_piece(),
            piece => piece,
        });
        assert!(got == at_once, "{first}-{last}");
        let (mut pieces, mut bytes) = (self.open().unwrap().pieces(first, last), Vec::new());
        let mut parts = std::iter::from_fn(|| pieces.split_off(4));
        let is_whole = parts.all(|part| part.into_reader().read_to_end(&mut bytes).is_ok());
        assert!(
            is_whole == got.1 && if is_whole { bytes == got.0 } else { got.0.starts_with(&bytes) },
            "{first}-{last}"
        );
        got
    }

    fn part_by(&self, first: u64, last: u64, next: impl Fn(&mut Pieces) -> FsResult<Option<Piece>>) -> (Vec<u8>, bool) {
        let mut pieces = self.open().unwrap().pieces(first, last);
        let mut bytes = Vec::new();
        loop {
            match next(&mut pieces) {
                Ok(Some(piece)) => bytes.extend_from_slice(&piece),
                Ok(None) => return (bytes, true),
                Err(FsError::Damaged(_)) => {
                    assert!(next(&mut pieces).unwrap().is_none(), "nothing follows a failure");
                    return (bytes, false);
                }
                Err(error) => panic!("{error}"),
            }
        }
    }
}

const SIZES: [usize; 9] = [1, 16_384, 131_072, 131_073, 147_457, 262_144, 1_000_000, 2_097_152, 3_000_001];

#[test]
fn every_part_of_every_size_is_given_as_it_was_recorded() {
    for size in SIZES {
        let kept = Kept::new(size);
        assert!(kept.open().unwrap().check().is_ok());
        let size = size as u64;
        let places = [0, 1, 16_383, 16_384, 131_071, 131_072, 131_073, size / 2, size - 1];
        for first in places.into_iter().filter(|first| *first < size) {
            for last in places.into_iter().filter(|last| first <= *last && *last < size) {
                let (bytes, whole) = kept.part(first, last);
                assert!(whole && bytes == kept.bytes[first as usize..=last as usize], "{size} {first}-{last}");
            }
        }
        let mut read = Vec::new();
        kept.open().unwrap().reader().read_to_end(&mut read).unwrap();
        assert!(read == kept.bytes);
    }
    assert!(Kept::new(0).open().unwrap().all().next_piece().unwrap().is_none());
}

#[test]
fn no_wrong_byte_is_given() {
    for size in SIZES.into_iter().filter(|size| *size > PIECE_BYTES as usize) {
        let kept = Kept::new(size);
        for at in [0, size / 3, size - 1] {
            let mut wrong = kept.bytes.clone();
            wrong[at] ^= 1;
            std::fs::write(kept.dir.path().join("f"), &wrong).unwrap();
            let (bytes, whole) = kept.part(0, size as u64 - 1);
            assert!(!whole && bytes.len() <= at && kept.bytes.starts_with(&bytes), "{size} at {at}");
            let elsewhere = if at < size / 2 { size as u64 - 1 } else { 0 };
            assert!(kept.part(elsewhere, elsewhere).1, "what is not damaged can be had");
        }
        for length in [size - 1, size + 1] {
            let mut wrong = kept.bytes.clone();
            wrong.resize(length, 0);
            std::fs::write(kept.dir.path().join("f"), &wrong).unwrap();
            assert!(matches!(kept.open(), Err(FsError::Damaged(_))));
        }
    }
    for size in [0, 100] {
        let kept = Kept::new(size);
        for wrong in [vec![0; 100], kept.bytes[..size.saturating_sub(1)].to_vec(), [&kept.bytes[..], b"x"].concat()] {
            let is_wrong = wrong != kept.bytes;
            std::fs::write(kept.dir.path().join("f"), &wrong).unwrap();
            assert_eq!(matches!(kept.open(), Err(FsError::Damaged(_))), is_wrong, "{} for {size}", wrong.len());
        }
    }
}

/// Get the bytes that a slice proves, as crate bao-tree decodes it.
fn proven(slice: &[u8], kept: &Kept, first: u64, last: u64) -> Vec<u8> {
    use bao_tree::io::{BaoContentItem, sync::DecodeResponseIter};
    use bao_tree::{BaoTree, BlockSize, ChunkNum, ChunkRanges};
    let (size, encoded) = slice.split_first_chunk().unwrap();
    let tree = BaoTree::new(u64::from_le_bytes(*size), BlockSize::from_chunk_log(4));
    let chunks = ChunkRanges::from(ChunkNum(first / 1024)..ChunkNum(last / 1024 + 1));
    let items = DecodeResponseIter::new(kept.root.into(), tree, encoded, &chunks);
    let leaves = items.filter_map(|item| match item.unwrap() {
        BaoContentItem::Leaf(leaf) => Some(leaf.data),
        BaoContentItem::Parent(_) => None,
    });
    leaves.flatten().collect()
}

#[test]
fn a_slice_is_made_from_the_stored_inner_hashes() {
    for size in SIZES {
        let kept = Kept::new(size);
        let last = size as u64 - 1;
        for first in [0, last / 2 / 16_384 * 16_384, last / 16_384 * 16_384] {
            let slice = kept.open().unwrap().slice(first, last).unwrap();
            assert!(proven(&slice, &kept, first, last) == kept.bytes[first as usize..], "{size} from {first}");
        }
        let mut wrong = kept.bytes.clone();
        wrong[size - 1] ^= 1;
        std::fs::write(kept.dir.path().join("f"), &wrong).unwrap();
        assert!(matches!(kept.open().and_then(|file| file.slice(last, last)), Err(FsError::Damaged(_))));
        // Bytes in another group can still be sent.
        assert_eq!(size > PIECE_BYTES as usize, kept.open().and_then(|file| file.slice(0, 0)).is_ok());
    }
}

#[test]
fn lost_or_damaged_inner_hashes_are_made_again_from_good_content_only() {
    let kept = Kept::new(1_000_000);
    let board = kept.dir.path().join("outboards/0000000000000007");
    std::fs::remove_file(&board).unwrap();
    assert!(kept.open().unwrap().check().is_ok());
    let mut bytes = std::fs::read(&board).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    std::fs::write(&board, &bytes).unwrap();
    assert!(matches!(kept.open().unwrap().check(), Err(FsError::Damaged(_))));
    assert!(kept.open().unwrap().check().is_ok(), "made again");
    std::fs::remove_file(&board).unwrap();
    std::fs::write(kept.dir.path().join("f"), vec![1; 1_000_000]).unwrap();
    assert!(matches!(kept.open(), Err(FsError::Damaged(_))));
    assert!(!board.exists());
    assert_eq!(std::fs::read_dir(kept.dir.path().join("outboards/new")).unwrap().count(), 0);
}
