//! Watches the backing of a bucket with versions, and checks the log against what it has seen.
//!
//! The recorder must keep six invariants:
//!
//! 1. A hashed content has existed.
//! 2. Outside bytes are marked, and damage in an unwritten file gets no put (`versions/outside.rs`).
//! 3. An unsealed change has an intent. Without one, a crash breaks 5, or makes the change foreign.
//! 4. After a sync, each finished save has a put, unless the node has crashed.
//! 5. When work ends, the log equals the disk (`Driven::assert_recorded_is_there`).
//! 6. A recorded content is kept. With packs, it may be present instead.

use crate::fold::Fold;
use crate::packed;
use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use wizefs_fs::packs::Packs;
use wizefs_fs::{Change, Content, MemorySink, Op, Put};

type Blake3 = [u8; 32];

#[derive(Default)]
pub(crate) struct Observer {
    existed: BTreeSet<Blake3>,
    /// The finished saves since the last crash, each with one of its names.
    saves: BTreeMap<Blake3, PathBuf>,
    /// The contents whose kept bytes have been compared with their hashes.
    compared: BTreeSet<Blake3>,
}

/// A file of the backing.
pub(crate) struct StoredFile {
    path: PathBuf,
    pub(crate) inode: u64,
    pub(crate) bytes: Vec<u8>,
}

/// The files below a folder. It skips those that the kernel cannot reach by a path, and the folders that are not made yet.
fn files_below(folder: &Path) -> Vec<StoredFile> {
    let mut files = Vec::new();
    for path in std::fs::read_dir(folder).into_iter().flatten().map(|entry| entry.unwrap().path()) {
        let Ok(metadata) = path.symlink_metadata() else { continue };
        if metadata.is_dir() {
            files.extend(files_below(&path));
        } else if metadata.is_file()
            && let Ok(bytes) = std::fs::read(&path)
        {
            files.push(StoredFile { path, inode: metadata.ino(), bytes });
        }
    }
    files
}

fn hash(bytes: &[u8]) -> Blake3 {
    blake3::hash(bytes).into()
}

/// The BLAKE3 of the content that a change puts.
pub(crate) fn hash_in(change: &Change) -> Option<Blake3> {
    let (Op::Put(put) | Op::Accept(put)) = &change.op else { return None };
    let Content::File { hashes, .. } = put.content else { return None };
    Some(hashes?.blake3)
}

fn size_in(change: &Change) -> u64 {
    match &change.op {
        Op::Put(Put { content: Content::File { size, .. }, .. })
        | Op::Accept(Put { content: Content::File { size, .. }, .. }) => *size,
        _ => 0,
    }
}

impl Observer {
    /// Call this after each change of a content.
    pub(crate) fn look(&mut self, backing: &Path) {
        // A file is empty between its creation or truncation and its first write.
        self.existed.insert(hash(b""));
        self.existed.extend(files_below(backing).iter().map(|file| hash(&file.bytes)));
    }

    pub(crate) fn note_saves(&mut self, backing: &Path, is_finished: impl Fn(&StoredFile) -> bool) {
        for file in files_below(backing).into_iter().filter(is_finished) {
            self.saves.insert(hash(&file.bytes), file.path);
        }
    }

    pub(crate) fn note_crash(&mut self) {
        self.saves.clear();
    }

    /// Check the invariants 1, 4 and 6 after a sync.
    pub(crate) fn check(&mut self, sink: &MemorySink, packs: Option<&Arc<Packs>>) {
        let changes = sink.changes();
        let present = Fold::of(&changes);
        let mut recorded = BTreeSet::new();

        for change in &changes {
            let Some(blake3) = hash_in(change) else { continue };
            let kept = match packs {
                Some(packs) => packed::content(packs, size_in(change), &blake3),
                None => sink.content(&blake3).map(|kept| kept.to_vec()),
            };
            match kept {
                Some(kept) if self.compared.insert(blake3) => {
                    assert_eq!(hash(&kept), blake3, "other bytes are kept for {change:?}")
                }
                Some(_) => {}
                None => {
                    assert!(packs.is_some() && present.has_content(&blake3), "this content is not kept: {change:?}")
                }
            }
            assert!(self.existed.contains(&blake3), "this content has never existed: {change:?}");
            recorded.insert(blake3);
        }

        for (blake3, path) in &self.saves {
            assert!(recorded.contains(blake3), "a finished save of {} has no put: {changes:#?}", path.display());
        }
    }
}
