//! Finds the cuts of an edited content in the list of the earlier one, because hashing a piece is faster than searching for its end.
//!
//! The list is only a guess. A piece counts if its bytes have that hash, so the result is the same as without the list.

use super::Packs;
use super::record::{Entry, MAX_PIECE_BYTES, entries};

pub(super) struct Earlier {
    /// Where the last of `rest` begins.
    position: u64,
    /// The pieces and lists from there to the end, in reverse order.
    rest: Vec<Entry>,
    /// The piece that follows the last result, which is unchanged too.
    next: Option<Entry>,
}

impl Earlier {
    pub(super) fn new(content: Entry) -> Earlier {
        Earlier { position: 0, rest: vec![content], next: None }
    }

    /// The piece with which `bytes` begin, if the earlier content had it at this position. The next one must be unchanged too, because
    /// its first byte decides the cut.
    pub(super) fn same_piece(&mut self, packs: &Packs, at: u64, bytes: &[u8]) -> Option<Entry> {
        let piece = self.next.take().or_else(|| self.unchanged(packs, at, bytes))?;
        self.next = Some(self.unchanged(packs, at + piece.size, bytes.get(piece.size as usize..)?)?);
        Some(piece)
    }

    fn unchanged(&mut self, packs: &Packs, at: u64, bytes: &[u8]) -> Option<Entry> {
        let piece = self.piece_at(packs, at)?;
        (blake3::hash(bytes.get(..piece.size as usize)?) == piece.id).then_some(piece)
    }

    /// The entry that begins at this position. It may be a short list, which matches no bytes.
    fn piece_at(&mut self, packs: &Packs, at: u64) -> Option<Entry> {
        while self.position <= at {
            let entry = *self.rest.last()?;
            let end = self.position.saturating_add(entry.size);
            if end > at && entry.size <= MAX_PIECE_BYTES as u64 {
                return (self.position == at).then_some(entry);
            }

            self.rest.pop();
            // A list that cannot be read is skipped. A damaged one could name itself.
            let list = (end > at).then(|| packs.find(&packs.state.lock(), &entry.id).ok()).flatten().flatten();
            let below: Vec<Entry> = list.map_or_else(Vec::new, |list| entries(&list.list).collect());
            if below.is_empty() || below.iter().any(|below| below.size >= entry.size) {
                self.position = end;
            } else {
                self.rest.extend(below.into_iter().rev());
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::packs::tests::{Disk, id, random, read, store};
    use crate::packs::writer::first_piece;

    fn entry(content: &[u8]) -> Entry {
        Entry { id: id(content), size: content.len() as u64 }
    }

    /// The number of pieces of `content` that were not guessed. Each guess must be the piece that a search finds.
    fn searched(packs: &Packs, earlier: &[u8], content: &[u8]) -> usize {
        let mut earlier = Earlier::new(entry(earlier));
        let (mut at, mut searched) = (0, 0);
        while at < content.len() {
            let piece = first_piece(&content[at..]);
            match earlier.same_piece(packs, at as u64, &content[at..]) {
                Some(same) => assert_eq!(same, entry(piece), "at {at}"),
                None => searched += 1,
            }
            at += piece.len();
        }
        searched
    }

    #[test]
    fn only_the_pieces_near_an_edit_are_searched_and_the_cuts_stay_the_same() {
        let disk = Disk::new();
        let packs = disk.open();
        let earlier = random(1, 8 << 20);
        assert!(searched(&packs, &earlier, &earlier) > 64, "a content that is not kept has no list");
        store(&packs, &earlier);

        let mut edited = earlier.clone();
        // This byte makes the first cut, and belongs to the second piece.
        edited[first_piece(&earlier).len()] ^= 1;
        edited[5_000_000] ^= 1;
        let appended = [&earlier, &b"more"[..]].concat();
        for content in [&edited, &appended, &earlier[..3_000_000]] {
            assert!(searched(&packs, &earlier, content) <= 8);

            let writer = packs.content_writer().unwrap();
            writer.resembles(earlier.len() as u64, &id(&earlier));
            content.chunks(500_003).for_each(|part| writer.write(part));
            writer.finish(&id(content));
            assert!(read(&packs, content).unwrap());

            let bytes = packs.bytes();
            store(&packs, content);
            assert_eq!(packs.bytes(), bytes, "without the guess, it has the same records");
        }
    }
}
