//! Files that have lost their name behind the mount. The kernel still has that name in its cache, and programs may have them open.
//!
//! Nothing more is saved into such a file. What programs have written before becomes a version under its former name.

use super::Recorder;
use super::puts::Puts;
use crate::actor::Actors;
use crate::baseline::Baseline;
use crate::change::{Cause, Evidence, Mark};
use crate::error::{FsError, FsResult};
use crate::inode::{Dirty, EditState, Inode, Name};
use crate::mark::Notice;
use crate::path::BucketPath;
use crate::stat::{Id, Stat};
use crate::table::{InodeRow, Settled};
use rustix::io::Errno;
use std::fs::File;
use std::sync::Arc;

/// Readers of a file with more hard links do not check them all.
const MANY_NAMES: usize = 16;

/// A file without a name, whose last writes are not recorded.
#[derive(Debug)]
pub(super) struct Orphan {
    inode: Arc<Inode>,
    /// `None` if its bytes are gone.
    file: Option<File>,
    by: Actors,
    mark: Mark,
    baseline: Baseline,
}

/// Whether another directory has the name of this one, or of one above it.
fn is_folder_replaced(folder: &Arc<Inode>) -> FsResult<bool> {
    let mut at = Arc::clone(folder);
    while let Some(name) = at.names().pop() {
        match Stat::of_name_opt(name.parent.fd()?, &name.name)? {
            Some(there) if at.is(&there) => at = name.parent,
            there => return Ok(there.is_some()),
        }
    }
    Ok(false)
}

/// Whether a program may have written a file without a request since its last hash.
fn has_unseen_writes(inode: &Inode) -> bool {
    // A file that is gone cannot show the opposite.
    let Ok(stat) = inode.stat() else { return true };
    let tracking = inode.edits().tracking.lock();
    match &tracking.baseline.recorded {
        Some(recorded) if tracking.overwritten.all().is_empty() => recorded.size != stat.size,
        _ => !tracking.baseline.is_unwritten(&stat),
    }
}

fn replaced_behind_mount() -> FsError {
    FsError::os("replaced behind the mount", Errno::STALE)
}

impl Recorder {
    /// Refuse to open a file by a name that it has lost. After `ESTALE`, the kernel looks the path up again. `writes` also checks the
    /// folders above it.
    pub(crate) fn expect_named(&self, inode: &Inode, writes: bool) -> FsResult<()> {
        if self.lost_names(inode, writes)?.is_empty() {
            return Ok(());
        }

        // Only a look under the lock rules out a rename in the mount.
        let _names = self.lock_names();
        let lost = self.lost_names(inode, writes)?;
        if lost.is_empty() {
            return Ok(());
        }

        // The request does not say by which name it has come, and the others must work again.
        if lost.len() < inode.names().len() {
            lost.iter().for_each(|name| inode.drop_name(name.parent.ino, &name.name));
            self.uncache(lost)?;
        }
        Err(replaced_behind_mount())
    }

    fn lost_names(&self, inode: &Inode, writes: bool) -> FsResult<Vec<Name>> {
        let mut lost: Vec<Name> = Vec::new();
        let has_many = !writes && inode.name_count() > MANY_NAMES;
        if inode.is_unlinked() || has_many {
            return Ok(lost);
        }

        for name in inode.names() {
            let folder = if writes { self.recorded_path(&name.parent, &name.name).map(drop) } else { Ok(()) };
            match folder.and_then(|()| self.is_still_at(inode, &name)) {
                Ok(true) => {}
                Err(error) if error.errno() != Errno::STALE => return Err(error),
                _ => lost.push(name),
            }
        }
        Ok(lost)
    }

    /// This needs a thread, because the kernel may hold the lock of the folder until the present request is answered.
    fn uncache(&self, lost: Vec<Name>) -> FsResult<()> {
        if let Some(kernel) = self.kernel() {
            let notify = move || lost.iter().for_each(|name| kernel.name_changed(name.parent.ino, &name.name));
            std::thread::Builder::new().name("uncache".into()).spawn(notify)?;
        }
        Ok(())
    }

    /// Whether a file is gone, or has given all its names to other files, and not through the mount.
    pub(crate) fn is_replaced(&self, inode: &Inode) -> FsResult<bool> {
        let names = inode.names();
        for name in &names {
            let is_lost = match Stat::of_name_opt(name.parent.fd()?, &name.name)? {
                Some(there) => !inode.is(&there) || is_folder_replaced(&name.parent)?,
                None => inode.stat_named()?.is_none(),
            };
            if !is_lost {
                return Ok(false);
            }
        }
        Ok(!names.is_empty() && !inode.is_unlinked())
    }

    /// Refuse to confirm a save into such a file. The caller holds no lock but the gate.
    pub(crate) fn expect_unreplaced(&self, inode: &Inode) -> FsResult<()> {
        if !self.is_replaced(inode)? {
            return Ok(());
        }
        let _no_removal = inode.writing.lock();
        if self.is_replaced(inode)? { Err(replaced_behind_mount()) } else { Ok(()) }
    }

    /// An unreported file cannot get its put, because it has no name. Its `writing` is locked.
    pub(crate) fn note_orphan(&self, inode: &Inode, dirty: &Dirty, state: &EditState) {
        let is_written = || state.is_unlogged || (state.has_unseen_writer && has_unseen_writes(inode));
        // If its folder cannot be opened, that is gone too.
        if inode.is_unlinked() || !is_written() || !self.is_replaced(inode).unwrap_or(true) {
            return;
        }
        let Some(inode) = self.dirty_inode(inode.id) else { return };

        let mark = Recorder::next_mark(&inode, dirty, None, &Settled::Open);
        let by = self.actors_of(&inode, mark.cause(Cause::Mount));
        let mut tracking = inode.edits().tracking.lock();
        tracking.is_orphan = true;
        let baseline = tracking.baseline.clone();
        drop(tracking);

        // Without the file, the loss gets a notice.
        self.orphans.lock().push(Orphan { file: inode.reader().ok(), inode, by, mark, baseline });
    }

    /// Record the last writes to the files whose names `successor` has taken, because they are the earlier versions.
    pub(super) fn keep_replaced_by(&self, successor: &Inode) -> FsResult<()> {
        for name in successor.names() {
            let Some(row) = self.name_row(name.parent.id, &name.name)?.filter(|row| row.id != successor.id.0) else {
                continue;
            };
            let Some(inode) = self.dirty_inode(Id(row.id)) else { continue };

            let writing = inode.writing.lock();
            let mut state = inode.edits().state.lock();
            if let Some(dirty) = writing.dirty.as_ref().filter(|_| state.active == 0)
                && self.is_replaced(&inode)?
            {
                self.note_orphan(&inode, dirty, &state);
                self.mark_logged(&inode, &mut state, self.stream.last());
            }
        }
        self.keep_orphans();
        Ok(())
    }

    /// Give each orphan a version, or else a notice. The caller holds no lock.
    pub(crate) fn keep_orphans(&self) {
        let _in_order = self.keeping_orphans.lock();
        let orphans = std::mem::take(&mut *self.orphans.lock());

        for orphan in orphans {
            let Some(name) = orphan.inode.names().pop() else { continue };
            // If its folder is gone too, the notice has only the file's own name.
            let path = self.path(&name.parent, &name.name);
            let shown = path.as_ref().cloned().or_else(|_| BucketPath::ROOT.join(&name.name)).unwrap_or_default();

            if let Err(error) = path.and_then(|path| self.put_orphan(orphan, name, path)) {
                tracing::debug!(%error, "the last writes to a replaced file have no version");
                self.stream.note(vec![Notice::Lost.row(&shown)]);
            }
        }
    }

    fn put_orphan(&self, orphan: Orphan, name: Name, path: BucketPath) -> FsResult<()> {
        let inode = &orphan.inode;
        let file = orphan.file.filter(|_| self.snapshots.are_on() && !self.is_hollow(inode)).ok_or(Errno::NODATA)?;
        let stat = Stat::of_fd(&file)?;

        let comparison = self.comparison(inode, orphan.baseline);
        let hashing = self.outboards.hashing_of(&file, stat.size)?.comparing(comparison.clone());
        let hashed = crate::content::hash_by(hashing, &file, stat.size, &mut || true)?.ok_or(Errno::NODATA)?;
        let mark = orphan.mark.max(self.mark_for(&inode.edits().tracking.lock(), comparison.verdict(&hashed, &stat)));

        let names = self.lock_names();
        let has_later_put = self.name_row(name.parent.id, &name.name)?.is_some_and(|row| row.id != inode.id.0);
        if has_later_put || !self.stream.sink().keeps(stat.size, &hashed.hashes.blake3) {
            return Err(Errno::NODATA.into());
        }

        let puts = Puts {
            cause: Cause::Mount,
            by: if mark.is_foreign() { Actors::default() } else { orphan.by },
            evidence: Evidence::Stat,
            has_writes: true,
            is_news: true,
            rows: vec![Notice::Foreign.row(&path)],
            pending: None,
        };
        let links = [(name, path)];
        let row = InodeRow::of_file(&stat, Settled::Hashed { hashes: hashed.hashes, lease: false }, &links, 0);
        self.emit_puts(&names, (inode, &stat), &links, &row.marked(mark), puts).map(drop)
    }
}
