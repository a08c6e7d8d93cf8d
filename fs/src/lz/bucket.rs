//! A writable zip archive as a bucket: an ordinary bucket on the stage, and an archive that follows it.

use super::fs::StageFs;
use super::limits::Reach;
use super::numbered::{LzFs, NumberedKernel};
use super::outside::Outside;
use super::plan::Puts;
use super::stage::Stage;
use crate::bucket::{BucketOptions, ContentCheck, Found, LoopbackBucket, Stored, SyncReport};
use crate::change::Cause;
use crate::change::{ChangeSink, ContentWriter, Hashes};
use crate::error::{FsError, FsResult};
use crate::hashing::{self, Hashed, Hashing};
use crate::inode::Inode;
use crate::listing::Part;
use crate::path::BucketPath;
use crate::recorder::{OnDemand, Purpose};
use crate::recover::Recovery;
use crate::stat::Kind;
use crate::verified::Verified;
use crate::vfs::{CachePolicy, Kernel};
use crate::zip::recorded_convention;
use parking_lot::Mutex;
use rustix::io::Errno;
use std::fs::File;
use std::io::{Read, Write};
use std::path::PathBuf;
use std::sync::Arc;
use std::thread::JoinHandle;
use wizefs_zip::archive::{Committed, MemberId, Problem};

/// An open lz bucket.
#[derive(Debug)]
pub struct LzBucket {
    fs: Arc<LzFs>,
    pub(super) bucket: Arc<LoopbackBucket>,
    pub(super) stage: Arc<Stage>,
    /// Number of references to the stage that the bucket itself has. A reader of a member has one more.
    own_references: usize,
    state: PathBuf,
    outside: Arc<Outside>,
    follower: Mutex<Option<JoinHandle<()>>>,
}

impl LzBucket {
    /// Open the archive at the path of the backing, and continue with what an earlier session left beside it.
    ///
    /// # Errors
    /// As [`LoopbackBucket::open`]; [`FsError::Archive`] if it is not an archive, or cannot be changed; [`FsError::Busy`] if
    /// another process uses it.
    pub fn open(options: BucketOptions, sink: Arc<dyn ChangeSink>) -> FsResult<(Arc<Self>, Recovery)> {
        let boot_id = std::fs::read_to_string("/proc/sys/kernel/random/boot_id")?;
        Self::open_in_boot(options, sink, boot_id.trim())
    }

    /// As [`LzBucket::open`], with this id of the system's boot.
    ///
    /// # Errors
    /// As [`LzBucket::open`].
    pub fn open_in_boot(
        options: BucketOptions,
        sink: Arc<dyn ChangeSink>,
        boot_id: &str,
    ) -> FsResult<(Arc<Self>, Recovery)> {
        let convention = recorded_convention::of(&*sink)?;
        let stage = Arc::new(Stage::open(&options.backing, &options.state, convention, super::top_mode::of(&*sink)?)?);
        let state = options.state.clone();
        let is_adopted = options.adopted;
        let outside = Arc::new(Outside::of(&stage, &state)?);
        // The archive may belong to another user, but only we use its stage.
        let options = BucketOptions { backing: stage.tree(), adopted: false, exclusive: true, ..options };
        let (bucket, recovery) = LoopbackBucket::open_prepared(options, sink, boot_id, &mut |recorder| {
            let (unread, hollow) = (Arc::downgrade(&stage), Arc::downgrade(&stage));
            let (touched, moved) = (Arc::clone(&stage.touched), Arc::clone(&stage.touched));
            let unfilled = Arc::downgrade(&stage);
            let packed = Arc::downgrade(&stage);
            let folder = state.clone();
            let changes = Arc::clone(&outside);
            let behind = OnDemand {
                has_changed: Box::new(move |()| changes.has_changed()),
                is_adopted,
                owner: rustix::process::geteuid().is_root().then_some(stage.owner),
                unpack: Box::new(move |inode| {
                    let Some(stage) = packed.upgrade() else { return Ok(None) };
                    stage.hollow(inode).map(|hollow| stage.unpack(&hollow, &folder)).transpose()
                }),
                is_unfilled: Box::new(move |inode| {
                    unfilled.upgrade().is_some_and(|stage| stage.hollow(inode).is_some())
                }),
                is_unread: Box::new(move |dir| unread.upgrade().is_some_and(|stage| stage.is_unread(dir))),
                reported: Box::new(move |ops| ops.iter().for_each(|op| touched.reported(op))),
                moved: Box::new(move |path| moved.note(path.clone(), true, 0)),
                complete: Box::new(move |inode| hollow.upgrade().map_or(Ok(()), |stage| stage.fill_to_hash(inode))),
            };
            // Both are set only once, because each recorder is prepared only once.
            let _is_new = (stage.recorder.set(Arc::clone(recorder)), recorder.behind.set(behind));
            recorded_convention::note(convention, &recorder.stream)?;
            stage.learn(recorder)
        })?;
        if stage.is_left {
            stage.touched.note(BucketPath::ROOT, true, 0);
        }
        let follower = Arc::clone(&stage);
        let thread = crate::threads::spawn("archive", move || follower.follow())?;
        let fs = Arc::new(LzFs::new(StageFs::new(bucket.vfs(), Arc::clone(&stage)), Arc::clone(&stage)));
        let own_references = Arc::strong_count(&stage);
        Ok((
            Arc::new(Self { fs, bucket, stage, own_references, state, outside, follower: Mutex::new(Some(thread)) }),
            recovery,
        ))
    }

    /// The file system, for the FUSE adapter.
    pub fn vfs(&self) -> Arc<LzFs> {
        Arc::clone(&self.fs)
    }

    /// The bucket on the stage.
    pub(crate) fn inner(&self) -> &Arc<LoopbackBucket> {
        &self.bucket
    }

    pub(crate) fn trust(&self) -> CachePolicy {
        self.bucket.trust()
    }

    pub(crate) fn served_to(&self, kernel: Option<Arc<dyn Kernel>>) {
        let stage = Arc::downgrade(&self.stage);
        self.bucket.served_to(kernel.map(|kernel| -> Arc<dyn Kernel> { Arc::new(NumberedKernel { kernel, stage }) }));
    }

    /// As [`LzBucket::reach`]. Call this before something is changed at `path`.
    fn reach_to_change(&self, path: &BucketPath, whole: bool) -> FsResult<Option<Arc<Inode>>> {
        let found = self.reach(path, whole)?;
        let inodes = &self.stage.recorder()?.inodes;
        let mut dir = inodes.root().clone();
        for name in path.components() {
            match inodes.open_name(&dir, name) {
                Ok((inode, _)) if inode.kind == Kind::Directory => dir = inode,
                _ => break,
            }
        }
        self.stage.keep_filled(&dir)?;
        Ok(found)
    }

    /// Call this before the bucket on the stage is changed at `path`.
    pub(crate) fn prepare_change(&self, path: &BucketPath) -> FsResult<()> {
        self.stage.expect_writable()?;
        Reach::of(path).check()?;
        self.reach_to_change(path, true).map(drop)
    }

    /// Fill the directories on the way to `path`. With `whole`, also fill the directory at `path` itself.
    fn reach(&self, path: &BucketPath, whole: bool) -> FsResult<Option<Arc<Inode>>> {
        let recorder = self.stage.recorder()?;
        let mut inode = recorder.inodes.root().clone();
        for name in path.components() {
            self.stage.look_into(&inode)?;
            inode = match recorder.inodes.open_name(&inode, name) {
                Ok((inode, _)) => inode,
                Err(error) if matches!(error.errno(), Errno::NOENT | Errno::NOTDIR) => {
                    self.stage.expect_shown(&inode, name)?;
                    return Ok(None);
                }
                Err(error) => return Err(error),
            };
        }
        if whole {
            self.stage.look_into(&inode)?;
        }
        Ok(Some(inode))
    }

    /// As [`LoopbackBucket::put`]. The archive contains the file when this returns.
    ///
    /// # Errors
    /// The same errors, and those of [`LzBucket::sync`].
    pub fn put(
        &self,
        path: &BucketPath,
        mode: Option<u32>,
        mtime_ns: Option<i64>,
        data: &mut dyn Read,
    ) -> FsResult<Stored> {
        self.prepare_change(path)?;
        let stored = self.bucket.put(path, mode, mtime_ns, data)?;
        self.stage.commit()?;
        Ok(stored)
    }

    /// As [`LoopbackBucket::remove`]. The archive no longer contains the file when this returns.
    ///
    /// # Errors
    /// The same errors, and those of [`LzBucket::sync`].
    pub fn remove(&self, path: &BucketPath) -> FsResult<u64> {
        self.stage.expect_writable()?;
        self.reach_to_change(path, false)?;
        let number = self.bucket.remove(path)?;
        match self.stage.commit() {
            // The removal is in the archive. Only other changes do not fit.
            Err(error) if error.is_full() && !self.stage.touched.contains(path) => {
                tracing::warn!(%error, "the archive does not contain earlier changes yet");
            }
            done => done?,
        }
        Ok(number)
    }

    /// As [`LoopbackBucket::accept`].
    ///
    /// # Errors
    /// The same errors.
    pub fn accept(&self, path: &BucketPath, cause: Cause) -> FsResult<u64> {
        self.reach(path, false)?;
        self.bucket.accept(path, cause)
    }

    /// As [`LoopbackBucket::make_dir`].
    ///
    /// # Errors
    /// The same errors.
    pub fn make_dir(&self, path: &BucketPath, mode: u32) -> FsResult<()> {
        self.stage.expect_writable()?;
        Reach::of(path).check()?;
        self.reach_to_change(path, false)?;
        self.bucket.make_dir(path, mode)
    }

    /// As [`LoopbackBucket::remove_dir`].
    ///
    /// # Errors
    /// The same errors.
    pub fn remove_dir(&self, path: &BucketPath) -> FsResult<()> {
        self.stage.expect_writable()?;
        if let Some(inode) = self.reach_to_change(path, true)? {
            self.stage.expect_empty(&inode)?;
        }
        self.bucket.remove_dir(path)
    }

    /// As [`LoopbackBucket::rename`].
    ///
    /// # Errors
    /// The same errors.
    pub fn rename(&self, from: &BucketPath, to: &BucketPath) -> FsResult<()> {
        self.stage.expect_writable()?;
        self.reach_to_change(from, false)?;
        if let Some(inode) = self.reach_to_change(to, true)? {
            self.stage.expect_empty(&inode)?;
        }
        if let Some((dir, name)) = from.split_last()
            && let Some(dir) = self.reach(&dir, true)?
        {
            self.stage.may_move((&dir, name), Reach::of(from), Reach::of(to))?;
        }
        self.bucket.rename(from, to)
    }

    /// As [`LoopbackBucket::open_verified`].
    ///
    /// # Errors
    /// The same errors, and those of [`LzBucket::open_file`].
    pub fn open_verified(&self, path: &BucketPath, size: u64, expected: &[u8; 32]) -> FsResult<Verified> {
        let inode = self.reach(path, false)?.ok_or_else(|| FsError::os(path.to_string(), Errno::NOENT))?;
        let outboards = &self.stage.recorder()?.outboards;
        Verified::open(self.open_file(path)?, size, *expected, |file| {
            outboards.inner_hashes(inode.id.0, file, size, expected)
        })
    }

    /// As [`LzBucket::open_verified`], but a file whose content is only in the archive is unpacked only as far as it is read.
    ///
    /// # Errors
    /// The same errors.
    pub fn open_for_parts(&self, path: &BucketPath, size: u64, expected: &[u8; 32]) -> FsResult<Verified> {
        let inode = self.reach(path, false)?.ok_or_else(|| FsError::os(path.to_string(), Errno::NOENT))?;
        let Some(hollow) = self.stage.hollow(&inode) else { return self.bucket.open_verified(path, size, expected) };
        let is_full = hollow.is_full.read();
        if *is_full {
            return self.bucket.open_verified(path, size, expected);
        }
        let (member, pin) = (hollow.member, self.stage.archive.pin(hollow.member)?);
        if self.stage.archive.member(member).is_none_or(|info| info.size != size) {
            return Err(FsError::Damaged("the content differs from the recorded content".into()));
        }
        let inner = || {
            let outboards = &self.stage.recorder()?.outboards;
            outboards
                .inner_hashes_by(inode.id.0, size, expected, |aside| self.hashed(member, Hashing::new(aside)).map(Some))
        };
        let stage = Arc::clone(&self.stage);
        let read_at = move |out: &mut [u8], at: u64| {
            let mut filled = 0;
            while filled < out.len() {
                match stage.archive.read(pin.id(), at + filled as u64, &mut out[filled..])? {
                    0 => return Err(Errno::IO.into()),
                    count => filled += count,
                }
            }
            Ok(())
        };
        Verified::part(Box::new(read_at), size, *expected, inner)
    }

    /// As [`LoopbackBucket::open_beginning`].
    pub(crate) fn open_beginning(&self, path: &BucketPath, size: u64, expected: &[u8; 32]) -> FsResult<Verified> {
        let hollow = self.reach(path, false)?.and_then(|inode| self.stage.hollow(&inode));
        if hollow.is_some_and(|hollow| !*hollow.is_full.read()) {
            return self.open_for_parts(path, size, expected);
        }
        self.bucket.open_beginning(path, size, expected)
    }

    /// Whether the archive contains everything, and nobody reads it.
    pub(crate) fn is_idle(&self) -> bool {
        let is_read = Arc::strong_count(&self.stage) > self.own_references;
        !is_read && self.bucket.unsettled() == 0 && self.stage.is_committed() && !self.is_outdated()
    }

    /// As [`LoopbackBucket::list`].
    ///
    /// # Errors
    /// The same errors.
    pub fn list(&self, path: &BucketPath) -> FsResult<Vec<Found>> {
        self.reach(path, true)?;
        self.bucket.list(path)
    }

    /// As [`LoopbackBucket::list_part`].
    ///
    /// # Errors
    /// The same errors.
    pub fn list_part(&self, path: &BucketPath, part: &Part<'_>) -> FsResult<(Vec<Found>, usize)> {
        self.reach(path, true)?;
        self.bucket.list_part(path, part)
    }

    /// As [`LoopbackBucket::inspect`].
    ///
    /// # Errors
    /// The same errors.
    pub fn inspect(&self, path: &BucketPath) -> FsResult<Option<Found>> {
        self.reach(path, false)?;
        self.bucket.inspect(path)
    }

    /// As [`LoopbackBucket::open_file`]. A file whose content is only in the archive is unpacked into a nameless file.
    ///
    /// # Errors
    /// The same errors, or the error of reading the member.
    pub fn open_file(&self, path: &BucketPath) -> FsResult<File> {
        let inode = self.reach(path, false)?;
        let Some(hollow) = inode.and_then(|inode| self.stage.hollow(&inode)) else {
            return self.bucket.open_file(path);
        };
        let is_full = hollow.is_full.read();
        if *is_full {
            return self.bucket.open_file(path);
        }
        self.stage.unpack(&hollow, &self.state)
    }

    /// As [`LoopbackBucket::check_content`]. If a member of the archive differs, the range is the whole member.
    ///
    /// # Errors
    /// The same errors, or the error of reading the member.
    pub fn check_content(&self, path: &BucketPath, expected: &[u8; 32]) -> FsResult<ContentCheck> {
        let inode = self.reach(path, false)?;
        let hollow = inode.and_then(|inode| self.stage.hollow(&inode));
        let Some(hollow) = hollow else { return self.bucket.check_content(path, expected) };
        let is_full = hollow.is_full.read();
        if *is_full {
            return self.bucket.check_content(path, expected);
        }
        let (size, hashes) = self.hash(hollow.member, None)?;
        drop(is_full);
        if hashes.blake3 == *expected && self.bucket.is_damaged(path)? {
            // The archive was put back.
            self.bucket.examine(path, Purpose::Check)?;
        }
        let differs = hashes.blake3 != *expected && size > 0;
        let ranges = if differs { vec![(0, size - 1)] } else { Vec::new() };
        Ok(ContentCheck { size, hashes, ranges })
    }

    /// Size and hashes of a member. Its bytes also go to `writer`.
    pub(super) fn hash(&self, member: MemberId, writer: Option<Arc<dyn ContentWriter>>) -> FsResult<(u64, Hashes)> {
        let hashed = self.hashed(member, hashing::plain().writing_to(writer))?;
        Ok((hashed.size, hashed.hashes))
    }

    fn hashed<W: Write>(&self, member: MemberId, mut hashing: Hashing<W>) -> FsResult<Hashed<W>> {
        self.stage.archive.read_whole(member, &mut |bytes| hashing.update(bytes))?;
        Ok(hashing.finish()?)
    }

    /// As [`LoopbackBucket::settle`].
    ///
    /// # Errors
    /// The same errors.
    pub fn settle(&self, path: &BucketPath) -> FsResult<Stored> {
        self.reach(path, false)?;
        self.bucket.settle(path)
    }

    /// Stop changing the archive and the stage. If the bucket is then closed, it leaves the same state as a killed node.
    pub fn abandon(&self) {
        self.stage.give_up("abandoned".into());
    }

    /// As [`LoopbackBucket::is_pending`].
    pub fn is_pending(&self, path: &BucketPath) -> bool {
        self.bucket.is_pending(path)
    }

    /// As [`LoopbackBucket::sync`]. The archive contains every file that is at rest when this returns.
    ///
    /// # Errors
    /// The same errors; `ENOSPC` and other errors of writing the archive; [`FsError::Archive`] if another program has changed it.
    /// The stage keeps what is not in the archive.
    pub fn sync(&self) -> FsResult<SyncReport> {
        let report = self.bucket.sync()?;
        self.stage.commit()?;
        Ok(report)
    }

    /// Update the archive, and rewrite it without holes.
    ///
    /// # Errors
    /// As [`LzBucket::sync`].
    pub fn compact(&self) -> FsResult<Committed> {
        self.sync()?;
        self.stage.compact()
    }

    /// Problems of the archive itself.
    ///
    /// # Errors
    /// The archive cannot be read.
    pub fn problems(&self) -> FsResult<Vec<Problem>> {
        match self.trouble() {
            Some(what) => Ok(vec![Problem { path: None, what }]),
            None => Ok(self.stage.archive.check()?),
        }
    }

    /// Whether another program has changed the archive since it was opened.
    pub fn is_outdated(&self) -> bool {
        self.stage.is_outdated()
    }

    /// Whether another program has changed the archive while it was closed, and its members were not compared since.
    pub fn needs_comparison(&self) -> bool {
        self.outside.has_changed()
    }

    /// All members were compared with their records.
    pub fn note_compared(&self) {
        self.outside.note_compared();
    }

    /// The reason why nothing can be changed, if there is one.
    pub fn trouble(&self) -> Option<String> {
        self.stage.trouble().or_else(|| self.is_outdated().then(|| self.stage.written_by_another()))
    }

    /// Close the bucket, as [`LoopbackBucket::close`]. If the archive contains everything, the stage is removed. Changes of the
    /// stage that did not come through wizefs go into the archive too.
    ///
    /// # Errors
    /// The same errors, and those of [`LzBucket::sync`] except for `ENOSPC`. The stage then keeps what is not in the archive.
    pub fn close(&self) -> FsResult<()> {
        let synced = self.sync();
        self.stage.touched.end();
        if let Some(thread) = self.follower.lock().take()
            && thread.join().is_err()
        {
            tracing::error!("the thread that follows with the archive panicked");
        }
        if synced.is_ok() && self.stage.is_committed() {
            self.stage.leave_unread()?;
            self.stage.report_top_mode()?;
        }
        self.bucket.close()?;
        match synced.and_then(|_| self.commit_rest()) {
            // An operation that waits for the archive has already returned this error. The stage keeps what does not fit.
            Err(error) if error.is_full() => {
                tracing::warn!(archive = %self.stage.archive.path().display(), %error, "cannot update the archive");
                Ok(())
            }
            Ok(()) if self.stage.is_committed() => {
                if let Err(error) = self.stage.keep_numbers() {
                    tracing::warn!(%error, "cannot store the inode numbers, so files of the archive will get new ones");
                }
                self.stage.remove()?;
                self.outside.close(&self.stage)
            }
            done => done,
        }
    }

    /// Commit the rest. No program changes the stage any more, so the remaining differences were never reported.
    fn commit_rest(&self) -> FsResult<()> {
        if self.stage.touched.is_empty() || self.bucket.recorder().dirty_count() > 0 {
            return Ok(());
        }
        self.stage.commit_with(Puts::Everything).map(drop)
    }
}
