//! Files that programs are still writing: which ones they are, and the contents that were recorded before they grew.

use super::LoopbackBucket;
use crate::error::FsResult;
use crate::hashing::Hashing;
use crate::path::BucketPath;
use crate::stat::Stat;
use crate::verified::{PIECE_BYTES, Verified, fill};
use rustix::io::ReadWriteFlags;
use std::collections::BTreeSet;
use std::fs::File;
use std::sync::Arc;

/// The first `size` bytes of a file, as they were before it grew.
struct Beginning {
    file: File,
    size: u64,
    /// The last of these bytes, if the file has others there now.
    end: Arc<[u8]>,
}

impl Beginning {
    fn read_at(&self, bytes: &mut [u8], at: u64) -> FsResult<()> {
        let end_at = self.size.saturating_sub(self.end.len() as u64);
        let (before, within) = bytes.split_at_mut(end_at.saturating_sub(at).min(bytes.len() as u64) as usize);
        fill(&self.file, before, at, ReadWriteFlags::empty())?;
        let kept = self.end.iter().skip(at.saturating_sub(end_at) as usize);
        within.iter_mut().zip(kept).for_each(|(byte, kept)| *byte = *kept);
        Ok(())
    }
}

impl LoopbackBucket {
    /// As [`LoopbackBucket::open_verified`], but the file may have grown since it had this content.
    pub(crate) fn open_beginning(&self, path: &BucketPath, size: u64, expected: &[u8; 32]) -> FsResult<Verified> {
        let (file, end) = (self.open_file(path)?, self.recorder.ends.of(expected));
        let stat = Stat::of_fd(&file)?;
        let (outboards, id) = (&self.recorder.outboards, self.recorder.inodes.id_of(&stat));
        if stat.size < size || (stat.size == size && end.is_none()) {
            return Verified::open(file, size, *expected, |file| outboards.inner_hashes(id.0, file, size, expected));
        }
        let beginning = Arc::new(Beginning { file, size, end: end.unwrap_or_default() });
        let hash = |aside| {
            let (mut hashing, mut buffer) = (Hashing::new(aside), vec![0; PIECE_BYTES as usize]);
            for at in (0..size).step_by(buffer.len()) {
                let piece = &mut buffer[..(size - at).min(PIECE_BYTES) as usize];
                beginning.read_at(piece, at)?;
                hashing.update(piece)?;
            }
            Ok(Some(hashing.finish()?))
        };
        let shared = Arc::clone(&beginning);
        let read_at = Box::new(move |bytes: &mut [u8], at| shared.read_at(bytes, at));
        Verified::part(read_at, size, *expected, || outboards.inner_hashes_by(id.0, size, expected, hash))
    }

    /// At most `most` paths that have changes, or new contents, which are in no sealed block.
    pub(crate) fn unsealed(&self, most: usize) -> FsResult<Vec<BucketPath>> {
        let mut paths = BTreeSet::new();
        for inode in self.recorder.dirty_inodes() {
            if paths.len() < most
                && let Some(stat) = inode.stat_named()?
                && !self.recorder.is_as_hashed(&inode, &stat)?
            {
                paths.extend(self.recorder.current_links(&inode, None)?.into_iter().map(|(_, path)| path));
            }
        }
        // These come second, because a content moves on into the stream.
        self.recorder.stream.unsealed(&mut |path| paths.extend((paths.len() < most).then(|| path.clone())))?;
        Ok(paths.into_iter().take(most).collect())
    }

    /// The files that programs have open for writing through the bucket, also after it was closed.
    pub(crate) fn written(&self) -> FsResult<Vec<BucketPath>> {
        let mut paths = Vec::new();
        for inode in self.fs.open_for_writing() {
            paths.extend(self.recorder.current_links(&inode, None)?.into_iter().map(|(_, path)| path));
        }
        paths.sort();
        paths.dedup();
        Ok(paths)
    }
}
