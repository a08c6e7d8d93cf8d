//! A copy-on-write view: the content that a file had at one instant, while programs go on changing it.
//!
//! A writer saves the pages that it is about to change. The reader reads the live file first, and then overlays the saved pages. In
//! that order it needs no lock while it reads.

use crate::error::FsResult;
use parking_lot::Mutex;
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::fs::File;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};

const PAGE_BYTES: u64 = 4096;
/// The saved pages of all views stay in memory up to this size. Further ones go into nameless files,
const MEMORY_BYTES: u64 = 32 << 20;
/// as long as their disk has this much free space.
const MARGIN_BYTES: u64 = 256 << 20;

static SAVED_BYTES: AtomicU64 = AtomicU64::new(0);

#[derive(Debug)]
pub(crate) struct View {
    pub(crate) size: u64,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// The reader has everything before this offset.
    position: u64,
    /// The saved pages, by their offsets.
    pages: BTreeMap<u64, Page>,
    spill: Option<File>,
    /// What this view has added to [`SAVED_BYTES`].
    saved_bytes: u64,
    is_abandoned: bool,
}

#[derive(Debug)]
enum Page {
    InMemory(Vec<u8>),
    /// At this offset of the spill file.
    Spilled(u64),
}

impl Drop for State {
    fn drop(&mut self) {
        SAVED_BYTES.fetch_sub(self.saved_bytes, Ordering::Relaxed);
    }
}

impl View {
    pub(crate) fn new(size: u64) -> View {
        View { size, state: Mutex::default() }
    }

    /// Whether this many more saved bytes would not stay in memory.
    pub(crate) fn would_spill(bytes: u64) -> bool {
        SAVED_BYTES.load(Ordering::Relaxed) + bytes > MEMORY_BYTES
    }

    /// The part of `range` that the reader still needs.
    pub(crate) fn unread(&self, range: &Range<u64>) -> Range<u64> {
        let start = range.start.max(self.state.lock().position);
        start..range.end.min(self.size).max(start)
    }

    /// Save the pages of `range`, which is about to change in `file`. `folder` gets the spill file.
    pub(crate) fn save(&self, file: &File, range: &Range<u64>, folder: &Path) -> FsResult<()> {
        let mut state = self.state.lock();
        let start = range.start.max(state.position);
        let end = range.end.min(self.size);
        if start >= end {
            return Ok(());
        }

        for offset in (start - start % PAGE_BYTES..end).step_by(PAGE_BYTES as usize) {
            if !state.pages.contains_key(&offset) {
                let mut bytes = vec![0; PAGE_BYTES.min(self.size - offset) as usize];
                file.read_exact_at(&mut bytes, offset)?;
                state.keep(offset, bytes, folder)?;
            }
        }

        // Each spill file takes a descriptor. Large views are few, and it is normal that they spill.
        if state.spill.is_some() && self.size <= super::LARGE_BYTES {
            crate::busy::note_shortage();
        }
        Ok(())
    }

    /// Give up the content, and free its pages.
    pub(crate) fn abandon(&self) {
        let mut state = self.state.lock();
        *state = State::default();
        state.position = self.size;
        state.is_abandoned = true;
    }

    pub(crate) fn is_abandoned(&self) -> bool {
        self.state.lock().is_abandoned
    }

    /// Read the next bytes. `buffer` has whole pages, or room for the rest. Returns 0 at the end, and for an abandoned view.
    pub(crate) fn read(&self, file: &File, buffer: &mut [u8]) -> FsResult<usize> {
        let start = self.state.lock().position;
        let length = (self.size - start).min(buffer.len() as u64) as usize;
        let buffer = &mut buffer[..length];

        let mut live = 0;
        while live < length {
            match file.read_at(&mut buffer[live..], start + live as u64)? {
                0 => break,
                count => live += count,
            }
        }

        let mut state = self.state.lock();
        if state.is_abandoned {
            return Ok(0);
        }
        let mut offset = start;
        for page in buffer.chunks_mut(PAGE_BYTES as usize) {
            let end = offset + page.len() as u64;
            match (state.pages.remove(&offset), &state.spill) {
                (Some(Page::InMemory(bytes)), _) => page.copy_from_slice(&bytes),
                (Some(Page::Spilled(at)), Some(spill)) => spill.read_exact_at(page, at)?,
                (None, _) if end <= start + live as u64 => {}
                // The file was truncated behind the mount.
                _ => return Err(Errno::NODATA.into()),
            }
            offset = end;
        }
        state.position = offset;
        Ok(length)
    }
}

impl State {
    fn keep(&mut self, offset: u64, bytes: Vec<u8>, folder: &Path) -> FsResult<()> {
        let at = self.saved_bytes;
        self.saved_bytes += PAGE_BYTES;
        let total = SAVED_BYTES.fetch_add(PAGE_BYTES, Ordering::Relaxed);
        if total < MEMORY_BYTES {
            self.pages.insert(offset, Page::InMemory(bytes));
            return Ok(());
        }

        let spill = match &mut self.spill {
            Some(spill) => spill,
            none => {
                let flags = OFlags::TMPFILE | OFlags::RDWR | OFlags::CLOEXEC;
                none.insert(rustix::fs::open(folder, flags, Mode::RUSR | Mode::WUSR)?.into())
            }
        };
        let disk = rustix::fs::fstatvfs(&*spill)?;
        if disk.f_bavail.saturating_mul(disk.f_frsize) < MARGIN_BYTES {
            return Err(Errno::NOSPC.into());
        }

        spill.write_all_at(&bytes, at)?;
        self.pages.insert(offset, Page::Spilled(at));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file_of(size: u64) -> (File, Vec<u8>) {
        let mut content = vec![0; size as usize];
        blake3::Hasher::new().finalize_xof().fill(&mut content);
        let file = tempfile::tempfile().unwrap();
        file.write_all_at(&content, 0).unwrap();
        (file, content)
    }

    #[test]
    fn a_view_keeps_its_content_through_writes_and_truncations() {
        let mut random = blake3::Hasher::new().update(b"views").finalize_xof();
        let mut below = |limit: u64| {
            let mut bytes = [0; 8];
            random.fill(&mut bytes);
            u64::from_le_bytes(bytes) % limit
        };

        for _ in 0..300 {
            let (file, content) = file_of(below(60_000));
            let view = View::new(content.len() as u64);
            let mut seen: Vec<u8> = Vec::new();
            while seen.len() < content.len() {
                let at = below(70_000);
                if below(5) == 0 {
                    view.save(&file, &(at..u64::MAX), &std::env::temp_dir()).unwrap();
                    file.set_len(at).unwrap();
                } else {
                    let length = below(9_000);
                    view.save(&file, &(at..at + length), &std::env::temp_dir()).unwrap();
                    file.write_all_at(&vec![7; length as usize], at).unwrap();
                }

                let mut buffer = [0; 8192];
                let count = view.read(&file, &mut buffer).unwrap();
                seen.extend(&buffer[..count]);
            }
            assert!(seen == content);
        }
    }

    #[test]
    fn pages_beyond_the_memory_limit_are_spilled() {
        let (file, content) = file_of(MEMORY_BYTES + 10_000);
        let view = View::new(content.len() as u64);
        view.save(&file, &(0..u64::MAX), &std::env::temp_dir()).unwrap();
        file.set_len(0).unwrap();
        assert!(view.state.lock().spill.is_some());

        let mut seen = vec![0; content.len()];
        view.read(&file, &mut seen).unwrap();
        assert!(seen == content);
    }

    #[test]
    fn an_unannounced_truncation_is_an_error() {
        let (file, _) = file_of(10_000);
        let view = View::new(10_000);
        file.set_len(9_000).unwrap();
        assert!(view.read(&file, &mut [0; 16_384]).is_err());
    }
}
