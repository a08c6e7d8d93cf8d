//! Copies a large content into the packs from a view, while programs go on changing its file.
//!
//! Such a view has no place in the log, so it delays no other change. A crash ends it, and the content is then lost.

use super::Recorder;
use super::edits::MAX_SAVED_AT_ONCE;
use crate::error::FsResult;
use crate::inode::{Inode, Keeping, View};
use crate::packs::{Entry, Need, Packs};
use std::fs::File;
use std::io::{self, BufReader, Read};
use std::ops::Range;
use std::sync::Arc;

const CHUNK_BYTES: usize = 1 << 20;

/// It must be asked for whole pages.
struct ViewReader<'a>(&'a Keeping);

impl Read for ViewReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.view.read(&self.0.file, buffer).map_err(io::Error::other)
    }
}

impl Recorder {
    /// Begin to copy the content that `file` has now.
    pub(super) fn keep_by_view(&self, packs: &Arc<Packs>, inode: &Arc<Inode>, file: File, content: Entry) {
        let keeping = Keeping {
            view: View::new(content.size),
            file,
            content,
            packs: Arc::clone(packs),
            receiving: Some(packs.begin_receiving()).into(),
        };
        let mut state = inode.edits().state.lock();
        state.keeping.push(Arc::new(keeping));
        self.copying.lock().insert(inode.id, Arc::clone(inode));
        drop(state);
        self.queue.push(inode, true);
    }

    /// Call this before the bytes of `range` change.
    pub(super) fn preserve_for_copy(&self, inode: &Inode, keeping: &Keeping, range: &Range<u64>) {
        let unread = keeping.view.unread(range);
        let is_little = unread.end - unread.start <= MAX_SAVED_AT_ONCE;
        if !is_little || keeping.view.save(&keeping.file, range, self.outboards.folder()).is_err() {
            self.finish_copies(inode);
        }
    }

    /// Complete the copies of a file's contents. The caller holds no lock of the inode.
    pub(crate) fn finish_copies(&self, inode: &Inode) {
        let Some(edits) = inode.edits.get() else { return };
        loop {
            let Some(keeping) = edits.state.lock().keeping.first().cloned() else { return };
            let mut receiving = keeping.receiving.lock();
            if receiving.is_none() {
                continue;
            }

            if let Err(error) = self.copy_view(inode, &keeping) {
                tracing::warn!(ino = inode.ino.0, %error, "a replaced content is not kept");
            }
            keeping.view.abandon();
            *receiving = None;

            let mut state = edits.state.lock();
            state.keeping.remove(0);
            if state.keeping.is_empty() {
                self.copying.lock().remove(&inode.id);
            }
        }
    }

    pub(crate) fn finish_all_copies(&self) {
        let files: Vec<Arc<Inode>> = self.copying.lock().values().cloned().collect();
        files.iter().for_each(|inode| self.finish_copies(inode));
    }

    fn copy_view(&self, inode: &Inode, keeping: &Keeping) -> FsResult<()> {
        let Keeping { packs, content, .. } = keeping;
        // A content that cannot fit must not fill the disk with its beginning.
        let may_fill_disk =
            packs.has_room(Need::Established, content.size)? && self.may_fill_disk_for(packs, inode, *content);
        let need = if may_fill_disk { Need::Established } else { Need::Version };
        packs.copy(&mut BufReader::with_capacity(CHUNK_BYTES, ViewReader(keeping)), *content, need).map(drop)
    }
}
