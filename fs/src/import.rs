//! Adopts an existing directory, and records every file in place. Unchanged files that are already recorded are skipped, so that
//! an interrupted import can continue.

use crate::bucket::LoopbackBucket;
use crate::change::{Cause, Content, Evidence, Op};
use crate::error::{FsError, FsResult};
use crate::inode::Inode;
use crate::listing;
use crate::path::BucketPath;
use crate::recorder::Recorder;
use crate::settle::Outcome;
use crate::stat::{Kind, Stat};
use crate::table::{self, NameRow, Settled};
use crate::vfs::{Ino, NODE};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

/// How far an import has come, and what it did.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ImportProgress {
    /// Files and symbolic links recorded.
    pub files: u64,
    /// Bytes hashed.
    pub bytes: u64,
    /// Files that were recorded before.
    pub known: u64,
    /// Files left out because another program has them open for writing.
    pub busy: u64,
    /// Sockets, pipes and devices, which are not recorded.
    pub special: u64,
}

/// Something that cannot be read and is therefore not recorded: a member of an archive, or a folder that contains itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unread {
    /// Its path.
    pub path: BucketPath,
    /// The reason.
    pub problem: String,
}

/// Called after each file. Break to stop the import.
pub(crate) type Watch<'a> = &'a mut dyn FnMut(&ImportProgress) -> ControlFlow<()>;

impl LoopbackBucket {
    /// Record every file of the backing whose current state is not recorded yet. Returns when the changes are pending in the
    /// ledger, with a list of what could not be read.
    ///
    /// # Errors
    /// [`FsError::Interrupted`] if `watch` breaks, after which recorded files stay recorded; or the backing cannot be read.
    pub fn import(&self, watch: Watch<'_>) -> FsResult<(ImportProgress, Vec<Unread>)> {
        let recorder = self.recorder();
        let _importing = recorder.snapshots.importing.read();
        let mut import = Import { recorder, progress: ImportProgress::default(), unread: Vec::new(), watch };
        let mut dirs = vec![recorder.inodes.root().clone()];
        while let Some(dir) = dirs.pop() {
            let names = match listing::names_in(&dir) {
                Err(error) if dir.ino != Ino::ROOT && error.is_of_one() => {
                    import.unread(recorder.dir_path(&dir)?, &error);
                    continue;
                }
                names => names?,
            };
            for name in names {
                import.entry(&dir, &name, &mut dirs)?;
            }
        }
        let Import { progress, unread, .. } = import;
        recorder.stream.drain()?;
        Ok((progress, unread))
    }
}

struct Import<'a> {
    recorder: &'a Arc<Recorder>,
    progress: ImportProgress,
    unread: Vec<Unread>,
    watch: Watch<'a>,
}

impl Import<'_> {
    fn entry(&mut self, dir: &Arc<Inode>, name: &OsStr, dirs: &mut Vec<Arc<Inode>>) -> FsResult<()> {
        self.recorder.stream.admit(false)?;
        // What is mounted there is not even asked for its attributes.
        if self.is_excluded(dir, name, true)? && self.is_excluded(dir, name, false)? {
            return Ok(());
        }
        let (inode, stat) = match self.recorder.inodes.open_name(dir, name) {
            Ok(found) => found,
            Err(error) if error.errno() == Errno::NOENT => return Ok(()),
            Err(error) if error.errno() == Errno::LOOP => {
                let problem = "the folder contains itself, because one of its parents is mounted here".to_owned();
                self.unread.push(Unread { path: self.recorder.path(dir, name)?, problem });
                return Ok(());
            }
            Err(error) if error.is_of_one() => {
                self.unread(self.recorder.path(dir, name)?, &error);
                return Ok(());
            }
            Err(error) => return Err(error),
        };
        if self.is_excluded(dir, name, inode.kind == Kind::Directory)? {
            return Ok(());
        }
        let row = self.recorder.name_row(dir.id, name)?;
        let named = row.is_some_and(|row| row.id == inode.id.0);
        match inode.kind {
            Kind::Directory => {
                if !named {
                    self.directory(dir, name, &inode, &stat)?;
                }
                dirs.push(inode);
                return Ok(());
            }
            Kind::File => self.file(dir, name, &inode, &stat, named)?,
            Kind::Symlink if named => self.progress.known += 1,
            Kind::Symlink => self.symlink(dir, name, &inode, &stat)?,
            _ => self.progress.special += 1,
        }
        match (self.watch)(&self.progress) {
            ControlFlow::Continue(()) => Ok(()),
            ControlFlow::Break(()) => {
                self.recorder.stream.drain()?;
                Err(FsError::Interrupted)
            }
        }
    }

    fn is_excluded(&self, dir: &Arc<Inode>, name: &OsStr, is_folder: bool) -> FsResult<bool> {
        let Some(exclusion) = self.recorder.exclusion() else { return Ok(false) };
        Ok(self.recorder.recorded_path(dir, name)?.is_some_and(|path| exclusion.covers(path.as_bytes(), is_folder)))
    }

    fn directory(&self, dir: &Arc<Inode>, name: &OsStr, inode: &Arc<Inode>, stat: &Stat) -> FsResult<()> {
        let names = self.recorder.lock_names();
        let path = self.recorder.path(dir, name)?;
        let rows = self.recorder.dir_rows(inode, dir, name, stat)?;
        let op = Op::Mkdir { path, mode: stat.mode };
        self.recorder.emit(&names, Cause::Import, op, rows, Vec::new());
        Ok(())
    }

    fn symlink(&mut self, dir: &Arc<Inode>, name: &OsStr, inode: &Arc<Inode>, stat: &Stat) -> FsResult<()> {
        let names = self.recorder.lock_names();
        let path = self.recorder.path(dir, name)?;
        let target = rustix::fs::readlinkat(&*inode.fd()?, "", Vec::new())?.into_bytes();
        let rows = self.recorder.rows_of(inode.id, dir, name, stat, Settled::Symlink)?;
        let put = table::put(path, Content::Symlink { target }, stat, Evidence::Lease);
        self.recorder.emit(&names, Cause::Import, Op::Put(put), rows, Vec::new());
        self.progress.files += 1;
        Ok(())
    }

    fn file(&mut self, dir: &Arc<Inode>, name: &OsStr, inode: &Arc<Inode>, stat: &Stat, named: bool) -> FsResult<()> {
        let row = self.recorder.inode_row(inode.id)?;
        let unchanged = row.filter(|row| row.matches(stat));
        if let Some(mut row) = unchanged {
            if named {
                self.progress.known += 1;
                return Ok(());
            }
            // This is another name of a recorded file, so the content is known.
            let names = self.recorder.lock_names();
            let path = self.recorder.path(dir, name)?;
            if let Some(put) = row.put_again(path, stat) {
                row.links.push((dir.id.0, name.as_bytes().to_vec()));
                let name_row = NameRow { id: inode.id.0, kind: inode.kind };
                let rows = vec![
                    table::set(table::inode_key(inode.id), &row)?,
                    table::set(table::name_key(dir.id, name), &name_row)?,
                ];
                self.recorder.emit(&names, Cause::Import, Op::Put(put), rows, Vec::new());
                self.progress.files += 1;
                return Ok(());
            }
        }
        match self.content(inode, stat) {
            Err(error) if error.is_of_one() => {
                // The file need not be hashed, unless a program writes it.
                self.recorder.drop_content(inode, &mut inode.writing.lock());
                self.unread(self.recorder.path(dir, name)?, &error);
                Ok(())
            }
            done => done,
        }
    }

    fn unread(&mut self, path: BucketPath, error: &FsError) {
        self.unread.push(Unread { path, problem: error.errno().to_string() });
    }

    fn content(&mut self, inode: &Arc<Inode>, stat: &Stat) -> FsResult<()> {
        self.recorder.mark_dirty(inode, &mut inode.writing.lock(), Vec::new(), Cause::Import, stat);
        if self.recorder.is_hollow(inode) {
            self.leave_to_workers(inode, stat)?;
            self.progress.files += 1;
            return self.recorder.report_open(inode);
        }
        loop {
            match self.recorder.settle(inode, false)? {
                Outcome::Done(_) => {
                    self.progress.files += 1;
                    self.progress.bytes += stat.size;
                    return Ok(());
                }
                Outcome::Changed => {}
                Outcome::Writers | Outcome::Refused => {
                    self.leave_to_workers(inode, stat)?;
                    self.progress.busy += 1;
                    return Ok(());
                }
            }
        }
    }

    /// Leave the file dirty. A worker records it when its writer is gone, or else the next session does.
    fn leave_to_workers(&self, inode: &Arc<Inode>, stat: &Stat) -> FsResult<()> {
        let id = self.recorder.note_write(inode, None, false, NODE)?;
        self.recorder.mark_dirty(inode, &mut inode.writing.lock(), vec![id], Cause::Import, stat);
        self.recorder.queue.push(inode, false);
        Ok(())
    }
}
