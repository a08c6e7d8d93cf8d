//! Copies contents from one set of packs into another. Only the missing records are read, and they stay compressed.

use super::allowance::Need;
use super::check::{judge_record, read_record};
use super::index::PackKey;
use super::reader::{MAX_DEPTH, damaged, not_kept};
use super::record::{Entry, HEADER_BYTES, Kind, MAX_PIECE_BYTES, Record, entries};
use super::spool::Pass;
use super::{Packs, no_room};
use crate::error::{FsError, FsResult};
use std::fs::File;
use std::io::Read;
use std::ops::ControlFlow;
use std::sync::Arc;

/// Gets the number of bytes that are about to be added, and may stop the work. No lock of the packs keeps it from uploading them.
pub type Pace<'a> = &'a mut dyn FnMut(u64) -> ControlFlow<()>;

pub(super) fn paced(pace: Pace<'_>, bytes: usize) -> FsResult<()> {
    if pace(bytes as u64).is_break() { Err(FsError::Interrupted) } else { Ok(()) }
}

struct Copying<'a> {
    from: &'a Packs,
    to: &'a Packs,
    open: Option<(PackKey, File)>,
    pace: Pace<'a>,
}

impl Copying<'_> {
    /// Each list is written after its entries.
    fn copy(&mut self, entry: Entry, depth: usize) -> FsResult<()> {
        let mut state = self.to.state.lock();
        let known = self.to.find_trusted(&state, entry)?;
        if let Some(known) = &known {
            state.mark(known);
        }
        drop(state);
        if known.as_ref().is_some_and(|known| known.kind != Kind::List) {
            return Ok(());
        }

        let found = self.from.find_trusted(&self.from.state.lock(), entry)?;
        let found = found.filter(|_| depth < MAX_DEPTH).ok_or_else(not_kept)?;
        if found.kind != Kind::List {
            let record = self.from.read_piece(entry, &mut self.open)?;
            return self.append(&record, entry.size);
        }

        entries(&found.list).try_for_each(|below| self.copy(below, depth + 1))?;
        if known.is_some_and(|known| known.list == found.list) {
            return Ok(());
        }
        self.append(&Record { kind: Kind::List, id: entry.id, body: found.list.into() }, entry.size)
    }

    fn append(&mut self, record: &Record<'_>, size: u64) -> FsResult<()> {
        paced(self.pace, HEADER_BYTES + record.body.len())?;
        let mut state = self.to.state.lock();
        let room = state.room(Need::Copy, size).ok_or_else(no_room)?;
        self.to.append(&mut state, record, size, Some(room))?;
        state.note_new_record(record.id);
        state.stores += 1;
        Ok(())
    }
}

impl Packs {
    /// A piece as it is stored, after it was compared with its id.
    pub(super) fn read_piece(&self, entry: Entry, open: &mut Option<(PackKey, File)>) -> FsResult<Record<'static>> {
        let read = match self.spooled(&entry, Pass::Last)? {
            Some((location, stored)) => judge_record(&stored, &entry.id, &location),
            None => {
                let location = self.locate(&entry, open)?;
                read_record(&open.as_ref().ok_or_else(not_kept)?.1, &entry.id, &location)?
            }
        };
        read.map(|(record, _)| record).ok_or_else(damaged)
    }

    /// Add a content that other packs have. No limit applies but the margin of the disk.
    ///
    /// # Errors
    /// `ENODATA` if they lack it; [`FsError::Damaged`]; [`FsError::Interrupted`] if `pace` breaks; `ENOSPC` if there is no room; the
    /// error of reading or writing.
    pub fn copy_from(
        self: &Arc<Self>,
        from: &Arc<Packs>,
        size: u64,
        blake3: &[u8; 32],
        pace: Pace<'_>,
    ) -> FsResult<()> {
        let content = Entry { id: *blake3, size };
        let _pin = from.pin(content)?;
        if !from.is_in_packs(content)? {
            let mut loose = from.open_loose(content)?.ok_or_else(not_kept)?;
            return self.copy_bytes(&mut loose, size, blake3, pace);
        }
        if size == 0 {
            return Ok(());
        }
        Copying { from, to: self, open: None, pace: &mut *pace }.copy(content, 0)
    }

    /// As [`Packs::copy_from`], from the bytes of the content.
    ///
    /// # Errors
    /// The same errors.
    pub fn copy_bytes(
        self: &Arc<Self>,
        bytes: &mut dyn Read,
        size: u64,
        blake3: &[u8; 32],
        pace: Pace<'_>,
    ) -> FsResult<()> {
        let mut writer = self.writer(Need::Copy).ok_or_else(no_room)?;
        let mut hasher = blake3::Hasher::new();
        let mut rest = bytes.take(size);
        let mut piece: Vec<u8> = Vec::new();
        while (&mut rest).take(MAX_PIECE_BYTES as u64).read_to_end(&mut piece)? > 0 {
            paced(pace, piece.len())?;
            hasher.update(&piece);
            writer.update(&piece)?;
            piece.clear();
        }

        if hasher.finalize() != *blake3 {
            return Err(FsError::Damaged("the file differs from its record".into()));
        }
        self.state.lock().stores += 1;
        writer.finish(*blake3).map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{Disk, id, random, read, store};
    use super::*;

    /// Returns the bytes that were added.
    fn copy(from: &Arc<Packs>, to: &Arc<Packs>, content: &[u8]) -> FsResult<u64> {
        let mut added = 0;
        let pace = &mut |bytes| {
            added += bytes;
            ControlFlow::Continue(())
        };
        to.copy_from(from, content.len() as u64, &id(content), pace).map(|()| added)
    }

    #[test]
    fn only_the_missing_records_are_copied_also_after_an_interruption() {
        let (disk, other_disk) = (Disk::new(), Disk::new());
        let (from, to) = (disk.open(), other_disk.open());
        let first = random(1, 8 << 20);
        let second = [&first[..4 << 20], b"changed", &first[4 << 20..]].concat();
        [&first, &second].into_iter().for_each(|content| store(&from, content));

        let stop_half_way =
            &mut |_| if to.bytes() > 4 << 20 { ControlFlow::Break(()) } else { ControlFlow::Continue(()) };
        let interrupted = to.copy_from(&from, first.len() as u64, &id(&first), stop_half_way);
        assert!(matches!(interrupted, Err(FsError::Interrupted)) && !to.is_kept(8 << 20, &id(&first)).unwrap());

        assert!(copy(&from, &to, &first).unwrap() < 5 << 20);
        assert!(copy(&from, &to, &second).unwrap() < 1 << 20);
        assert_eq!((copy(&from, &to, &second).unwrap(), to.bytes()), (0, from.bytes()));
        assert!(read(&to, &first).unwrap() && read(&to, &second).unwrap());
        assert!(copy(&from, &to, b"unknown").is_err());
    }

    #[test]
    fn a_doubted_pack_keeps_its_rows_until_all_its_contents_are_stored_again() {
        let (disk, other_disk) = (Disk::new(), Disk::new());
        let (local, packs) = (disk.open(), other_disk.open());
        let (kept, lost) = (random(1, 300_000), random(2, 300_000));
        store(&local, &kept);
        [&kept, &lost].into_iter().for_each(|content| store(&packs, content));
        let name = packs.close().unwrap().remove(0);
        let is_kept = |content: &[u8]| packs.is_kept(content.len() as u64, &id(content)).unwrap();

        packs.set_doubted(&name, true);
        assert!(!is_kept(&kept) && !is_kept(&lost));
        packs.replace_doubted(&|_| Ok(Vec::new()), &local, &mut |_| ControlFlow::Continue(())).unwrap();
        assert!(is_kept(&kept) && packs.remove_replaced().unwrap().is_empty());
        assert_eq!(packs.doubted_pack_of(300_000, &id(&lost)).unwrap().as_ref(), Some(&name));

        packs.set_doubted(&name, false);
        assert!(read(&packs, &lost).unwrap());
        packs.set_doubted(&name, true);
        store(&packs, &lost);
        assert_eq!(packs.remove_replaced().unwrap(), [name]);
        assert!(read(&packs, &lost).unwrap());
    }
}
