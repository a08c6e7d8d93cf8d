//! Open files of an encrypted bucket. All handles of a file share its size and a lock: a record must not be read half written.

use super::content::Content;
use super::disk::Disk;
use crate::error::{FsError, FsResult};
use crate::vfs::{Fh, Ino};
use parking_lot::{Mutex, RwLock};
use rustix::io::Errno;
use std::collections::HashMap;
use std::fs::File;
use std::sync::Arc;

/// An open file.
#[derive(Debug, Default)]
pub(super) struct OpenFile {
    /// `None` until it is needed.
    pub(super) content: RwLock<Option<Content>>,
}

impl OpenFile {
    /// Call `act` with the content while nobody changes it.
    pub(super) fn read<T>(&self, file: &File, act: impl FnOnce(&Content) -> FsResult<T>) -> FsResult<T> {
        if let Some(content) = &*self.content.read() {
            return act(content);
        }
        self.change(file, |content| act(content))
    }

    /// Call `act` with the content while nobody else uses it.
    pub(super) fn change<T>(&self, file: &File, act: impl FnOnce(&mut Content) -> FsResult<T>) -> FsResult<T> {
        let mut content = self.content.write();
        let content = match &mut *content {
            Some(content) => content,
            none => none.insert(Content::new(Disk::len(file)?)?),
        };
        act(content)
    }
}

/// The handles, and the files behind them.
#[derive(Debug, Default)]
pub(super) struct OpenFiles {
    handles: RwLock<HashMap<u64, (Ino, Arc<OpenFile>)>>,
    files: Mutex<HashMap<Ino, (Arc<OpenFile>, usize)>>,
}

impl OpenFiles {
    /// The file `ino`, which is used until [`OpenFiles::left`].
    pub(super) fn enter(&self, ino: Ino) -> Arc<OpenFile> {
        let mut files = self.files.lock();
        let (file, users) = files.entry(ino).or_default();
        *users += 1;
        Arc::clone(file)
    }

    /// End a use of the file.
    pub(super) fn left(&self, ino: Ino) {
        let mut files = self.files.lock();
        if let Some((_, users)) = files.get_mut(&ino) {
            *users -= 1;
            if *users == 0 {
                files.remove(&ino);
            }
        }
    }

    /// `fh` is a handle of `file` from now on, and a user of it.
    pub(super) fn opened(&self, fh: Fh, ino: Ino, file: Arc<OpenFile>) {
        self.handles.write().insert(fh.0, (ino, file));
    }

    /// The file behind a handle.
    ///
    /// # Errors
    /// `EBADF`.
    pub(super) fn get(&self, fh: Fh) -> FsResult<Arc<OpenFile>> {
        let handle = self.handles.read().get(&fh.0).map(|(_, file)| Arc::clone(file));
        handle.ok_or_else(|| FsError::os("unknown handle", Errno::BADF))
    }

    /// A handle is closed.
    pub(super) fn closed(&self, fh: Fh) {
        let handle = self.handles.write().remove(&fh.0);
        if let Some((ino, _)) = handle {
            self.left(ino);
        }
    }

    /// The size of the content of an open file. The stored file may be longer during a write.
    pub(super) fn size(&self, ino: Ino) -> Option<u64> {
        let file = self.files.lock().get(&ino).map(|(file, _)| Arc::clone(file))?;
        file.content.read().as_ref().map(Content::size)
    }
}
