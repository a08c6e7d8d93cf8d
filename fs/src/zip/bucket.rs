//! A zip archive as a bucket. Its members are recorded once, and then served and compared.

use super::{ZipFs, ino_of, recorded_convention};
use crate::bucket::{ContentCheck, Found, FoundKind, SyncReport, private};
use crate::change::{Cause, ChangeSink, Content, Evidence, Hashes, Op, Put, Row as SinkRow};
use crate::content::Outboards;
use crate::error::{FsError, FsResult};
use crate::hashing::{self, Hashed, Hashing};
use crate::import::{ImportProgress, Unread, Watch};
use crate::path::BucketPath;
use crate::read_only::ReadOnly;
use crate::stat::Stat;
use crate::stream::Stream;
use crate::verified::{PIECE_BYTES, Verified};
use crate::vfs::{CachePolicy, Vfs};
use borsh::{BorshDeserialize, BorshSerialize};
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use std::fs::File;
use std::io::{Seek, SeekFrom, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use wizefs_zip::reader::{Convention, Member, RowKind};

/// Rows of the bucket's table: the archive as it was recorded, and how much of it has been imported.
const ARCHIVE_KEY: &[u8] = b"zip-archive";
const NEXT_KEY: &[u8] = b"zip-next";
/// Number of bytes that are read at once.
const CHUNK_BYTES: usize = 1024 * 1024;

/// How to open a zip bucket.
#[derive(Debug, Clone)]
pub struct ZipOptions {
    /// Path of the archive.
    pub archive: PathBuf,
    /// The bucket's own folder, in which requested members are unpacked.
    pub state: PathBuf,
    /// Passphrase for encrypted members.
    pub passphrase: Option<Vec<u8>>,
}

/// An open zip bucket.
#[derive(Debug)]
pub struct ZipBucket {
    fs: Arc<ZipFs>,
    stream: Arc<Stream>,
    archive: PathBuf,
    state: PathBuf,
    /// Whether there is a passphrase, and it opens the first encrypted member.
    has_passphrase: bool,
}

/// Result of comparing the archive file with its recorded hash.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ArchiveCheck {
    /// Every byte is the same.
    Same,
    /// The file has another BLAKE3 hash.
    Differs {
        /// Hash when it was recorded.
        expected: [u8; 32],
        /// Hash now.
        found: [u8; 32],
    },
}

/// The archive as it was recorded, encoded with borsh.
#[derive(Debug, BorshSerialize, BorshDeserialize)]
struct Recorded {
    size: u64,
    mtime_ns: i64,
    blake3: [u8; 32],
}

/// Open the file at `path`. `O_NONBLOCK` prevents waiting for the other end of a pipe.
fn open_archive(path: &Path) -> FsResult<File> {
    let opened = File::options().read(true).custom_flags(libc::O_NONBLOCK).open(path);
    let file = opened.map_err(|e| FsError::os(path.display().to_string(), e))?;
    match file.metadata()?.is_file() {
        true => Ok(file),
        false => Err(FsError::Archive(format!("{} is not a file", path.display()))),
    }
}

impl ZipBucket {
    /// Open the archive, and continue after the sink's last number.
    ///
    /// # Errors
    /// The archive cannot be opened or is not an archive, the passphrase is wrong, or the sink cannot be read.
    pub fn open(options: ZipOptions, sink: Arc<dyn ChangeSink>) -> FsResult<Arc<Self>> {
        let file = open_archive(&options.archive)?;
        let has_passphrase = options.passphrase.is_some();
        private(&options.state)?;
        let convention = recorded_convention::of(&*sink)?;
        let fs = Arc::new(ZipFs::open(file, convention, options.passphrase, Some(options.state.clone()))?);
        if has_passphrase {
            fs.check_passphrase()?;
        }
        let stream = Stream::start(sink)?;
        Ok(Arc::new(Self { fs, stream, archive: options.archive, state: options.state, has_passphrase }))
    }

    /// The size and the BLAKE3 of the archive that was imported. This needs no passphrase.
    ///
    /// # Errors
    /// The sink cannot be read.
    pub fn recorded_archive(sink: &dyn ChangeSink) -> FsResult<Option<(u64, [u8; 32])>> {
        let Some(row) = sink.row(ARCHIVE_KEY)? else { return Ok(None) };
        let recorded: Recorded = borsh::from_slice(&row)?;
        Ok(Some((recorded.size, recorded.blake3)))
    }

    /// Whether the archive was changed, replaced or removed since it was opened.
    pub fn is_outdated(&self) -> bool {
        let found = open_archive(&self.archive).ok().and_then(|file| Stat::of_fd(&file).ok());
        !found.is_some_and(|found| self.fs.is_as_opened(&found))
    }

    /// A message if the bucket no longer shows the current archive.
    pub fn trouble(&self) -> Option<String> {
        let archive = self.archive.display();
        self.is_outdated().then(|| format!("{archive} was changed or replaced by another program while it was open"))
    }

    /// The file system, for the FUSE adapter.
    pub fn vfs(&self) -> Arc<dyn Vfs> {
        Arc::new(ReadOnly(Arc::clone(&self.fs)))
    }

    pub(crate) fn trust(&self) -> CachePolicy {
        CachePolicy::IMMUTABLE
    }

    /// Record every member that is not recorded yet. Returns when the changes are pending in the ledger, with a list of the
    /// members that cannot be read. Members with another passphrase than the first one are in that list too.
    ///
    /// # Errors
    /// [`FsError::Interrupted`] if `watch` breaks; [`FsError::Passphrase`] if members are encrypted and there is no passphrase;
    /// [`FsError::Archive`] if the archive has changed since an earlier import began.
    pub fn import(&self, watch: Watch<'_>) -> FsResult<(ImportProgress, Vec<Unread>)> {
        self.same_archive()?;
        let done = self.recorded_until()?;
        let mut progress = ImportProgress { special: self.fs.reader.index().hidden, ..ImportProgress::default() };
        let mut unread = Vec::new();
        let mut position = 0_u64;
        let index = self.fs.reader.index();
        let mut dirs = vec![0];
        while let Some(dir) = dirs.pop() {
            let Some(row) = index.row(dir) else { continue };
            for &child in index.children(row) {
                position += 1;
                let Some(row) = index.row(child) else { continue };
                if row.kind == RowKind::Directory {
                    dirs.push(child);
                }
                if position <= done {
                    progress.known += u64::from(row.kind != RowKind::Directory);
                    continue;
                }
                self.stream.admit(false)?;
                match self.operation(child, &mut progress, &mut *watch) {
                    Ok(op) => self.note(op, position)?,
                    Err(FsError::Interrupted) => return self.stop_import(FsError::Interrupted),
                    Err(error @ FsError::Passphrase(_)) if !self.has_passphrase => return self.stop_import(error),
                    Err(error) => unread.push(Unread { path: self.path(child)?, problem: error.to_string() }),
                }
                if watch(&progress).is_break() {
                    return self.stop_import(FsError::Interrupted);
                }
            }
        }
        self.stream.drain()?;
        Ok((progress, unread))
    }

    fn stop_import<T>(&self, error: FsError) -> FsResult<T> {
        self.stream.drain()?;
        Err(error)
    }

    fn recorded_until(&self) -> FsResult<u64> {
        let row = self.stream.row(NEXT_KEY)?;
        let number = row.map(|row| <[u8; 8]>::try_from(row.as_slice()).map(u64::from_le_bytes)).transpose();
        Ok(number.map_err(|_| Errno::IO)?.unwrap_or(0))
    }

    /// Check that this is the archive of an earlier import. At the first import, store its hash.
    fn same_archive(&self) -> FsResult<()> {
        let Stat { size, mtime_ns, .. } = self.fs.archive;
        let Some(row) = self.stream.row(ARCHIVE_KEY)? else {
            let recorded = Recorded { size, mtime_ns, blake3: self.hash_archive()? };
            let value = borsh::to_vec(&recorded).map_err(|_| Errno::IO)?;
            recorded_convention::note(Convention::Second, &self.stream)?;
            self.stream.note(vec![SinkRow { key: ARCHIVE_KEY.to_vec(), value: Some(value) }]);
            return Ok(());
        };
        let recorded: Recorded = borsh::from_slice(&row).map_err(|_| Errno::IO)?;
        if (recorded.size, recorded.mtime_ns) != (size, mtime_ns) && recorded.blake3 != self.hash_archive()? {
            return Err(FsError::Archive("the archive was changed since its import began".into()));
        }
        Ok(())
    }

    /// BLAKE3 hash of the file that is now at the archive's path.
    fn hash_archive(&self) -> FsResult<[u8; 32]> {
        let file = open_archive(&self.archive)?;
        let mut hasher = blake3::Hasher::new();
        let mut buffer = vec![0; CHUNK_BYTES];
        let mut at = 0;
        loop {
            let read = file.read_at(&mut buffer, at)?;
            if read == 0 {
                return Ok(hasher.finalize().into());
            }
            hasher.update(&buffer[..read]);
            at += read as u64;
        }
    }

    /// Compare the archive, byte for byte, with the recorded one. `None` if it has not been imported.
    ///
    /// # Errors
    /// The archive cannot be read.
    pub fn check_archive(&self) -> FsResult<Option<ArchiveCheck>> {
        let Some(row) = self.stream.row(ARCHIVE_KEY)? else { return Ok(None) };
        let recorded: Recorded = borsh::from_slice(&row).map_err(|_| Errno::IO)?;
        let found = self.hash_archive()?;
        let same = found == recorded.blake3;
        Ok(Some(if same { ArchiveCheck::Same } else { ArchiveCheck::Differs { expected: recorded.blake3, found } }))
    }

    /// The change that records row `number`. `None` for a directory without a member of its own.
    fn operation(&self, number: u32, progress: &mut ImportProgress, watch: Watch<'_>) -> FsResult<Option<Op>> {
        let row = self.fs.reader.index().row(number).ok_or(Errno::NOENT)?;
        let path = self.path(number)?;
        let stat = self.fs.stat(number, row);
        let content = match row.kind {
            RowKind::Directory if row.is_explicit() => {
                return Ok(Some(Op::Mkdir { path, mode: stat.mode }));
            }
            RowKind::Directory => return Ok(None),
            RowKind::Symlink => Content::Symlink { target: self.fs.target(number)? },
            RowKind::File => {
                let before = progress.bytes;
                // This may take hours, so it can be interrupted.
                let mut go_on = |count| {
                    progress.bytes += count;
                    if watch(&*progress).is_break() { Err(FsError::Interrupted) } else { Ok(()) }
                };
                let hashes = self.hash_to_record(&self.fs.member(number)?, &mut go_on);
                if hashes.is_err() {
                    progress.bytes = before;
                }
                let hashes = hashes?;
                Content::File { size: row.size, hashes: Some(hashes) }
            }
        };
        if self.fs.is_changed()? {
            return Err(FsError::Archive("the archive is being changed".into()));
        }
        progress.files += 1;
        let Stat { mode, uid, gid, mtime_ns, .. } = stat;
        Ok(Some(Op::Put(Put { path, content, mode, uid, gid, mtime_ns, evidence: Evidence::Stat })))
    }

    fn note(&self, op: Option<Op>, position: u64) -> FsResult<()> {
        let rows = vec![SinkRow { key: NEXT_KEY.to_vec(), value: Some(position.to_le_bytes().to_vec()) }];
        match op {
            Some(op) => {
                self.stream.emit(crate::Actors::default(), Cause::Import, vec![op], rows, None);
            }
            None => self.stream.note(rows),
        }
        Ok(())
    }

    fn path(&self, number: u32) -> FsResult<BucketPath> {
        Ok(BucketPath::new(self.fs.reader.index().path(number))?)
    }

    /// Pass the whole content of a member to `take`, in order, and check its length and CRC.
    fn read_whole(&self, member: &Member, take: &mut dyn FnMut(&[u8]) -> FsResult<()>) -> FsResult<()> {
        let mut unpacking = self.fs.reader.unpack(member)?;
        while let Some(bytes) = unpacking.next_part()? {
            take(bytes)?;
        }
        Ok(())
    }

    /// Hash a member. `go_on` gets the number of bytes after each part.
    fn hashed<W: Write>(
        &self,
        member: &Member,
        mut hashing: Hashing<W>,
        go_on: &mut dyn FnMut(u64) -> FsResult<()>,
    ) -> FsResult<Hashed<W>> {
        self.read_whole(member, &mut |bytes| {
            hashing.update(bytes)?;
            go_on(bytes.len() as u64)
        })?;
        Ok(hashing.finish()?)
    }

    /// Hash a member that will be recorded. For a large one, also store the inner hashes, so that parts of it can be checked.
    fn hash_to_record(&self, member: &Member, go_on: &mut dyn FnMut(u64) -> FsResult<()>) -> FsResult<Hashes> {
        if member.size <= PIECE_BYTES {
            return Ok(self.hashed(member, hashing::plain(), go_on)?.hashes);
        }
        let outboards = self.outboards()?;
        let hashed = self.hashed(member, outboards.hashing(), go_on)?;
        let hashes = hashed.hashes;
        outboards.keep(member.key, hashed);
        Ok(hashes)
    }

    fn outboards(&self) -> FsResult<Outboards> {
        // The members of an archive always get the same numbers, and each file of inner hashes names its content.
        Outboards::new(self.state.join("outboards"))
    }

    fn number_at(&self, path: &BucketPath) -> Option<u32> {
        self.fs.reader.index().at(path.components())
    }

    fn existing(&self, path: &BucketPath) -> FsResult<u32> {
        self.number_at(path).ok_or_else(|| FsError::os(path.to_string(), Errno::NOENT))
    }

    fn member_at(&self, path: &BucketPath) -> FsResult<Member> {
        let number = self.existing(path)?;
        match self.fs.reader.index().row(number).map(|row| row.kind) {
            Some(RowKind::File) => self.fs.member(number),
            Some(RowKind::Directory) => Err(FsError::os(path.to_string(), Errno::ISDIR)),
            _ => Err(FsError::os(path.to_string(), Errno::LOOP)),
        }
    }

    fn found(&self, number: u32) -> FsResult<Found> {
        let row = self.fs.reader.index().row(number).ok_or(Errno::NOENT)?;
        let stat = self.fs.stat(number, row);
        let kind = match row.kind {
            RowKind::File => FoundKind::File,
            RowKind::Directory => FoundKind::Directory,
            RowKind::Symlink => FoundKind::Symlink,
        };
        // A link whose target cannot be read is shown without one. Such a link is never recorded.
        let target = (kind == FoundKind::Symlink).then(|| self.fs.target(number).ok()).flatten();
        Ok(Found { path: self.path(number)?, kind, size: stat.size, mode: stat.mode, mtime_ns: stat.mtime_ns, target })
    }

    /// As [`crate::LoopbackBucket::list`].
    ///
    /// # Errors
    /// `ENOENT`, `ENOTDIR`.
    pub fn list(&self, path: &BucketPath) -> FsResult<Vec<Found>> {
        let (_, dir) = self.fs.directory(ino_of(self.existing(path)?))?;
        let children = self.fs.reader.index().children(dir);
        children.iter().map(|&child| self.found(child)).collect()
    }

    /// As [`crate::LoopbackBucket::inspect`].
    ///
    /// # Errors
    /// Only errors of the index.
    pub fn inspect(&self, path: &BucketPath) -> FsResult<Option<Found>> {
        self.number_at(path).map(|number| self.found(number)).transpose()
    }

    /// The content at `path`, unpacked into a nameless file.
    ///
    /// # Errors
    /// `ENOENT`; `ELOOP` for a symbolic link; the error of reading the member.
    pub fn open_file(&self, path: &BucketPath) -> FsResult<File> {
        let member = self.member_at(path)?;
        let mut random = [0; 8];
        rustix::rand::getrandom(&mut random, rustix::rand::GetRandomFlags::empty())?;
        let name = self.state.join(format!("unpacked-{:016x}", u64::from_le_bytes(random)));
        let flags = OFlags::RDWR | OFlags::CREATE | OFlags::EXCL | OFlags::CLOEXEC;
        let opened = rustix::fs::open(&name, flags, Mode::RUSR | Mode::WUSR);
        let mut file = File::from(opened.map_err(|e| FsError::os(name.display().to_string(), e))?);
        std::fs::remove_file(&name)?;
        self.read_whole(&member, &mut |bytes| Ok(file.write_all(bytes)?))?;
        file.seek(SeekFrom::Start(0))?;
        Ok(file)
    }

    /// As [`crate::LoopbackBucket::open_verified`].
    ///
    /// # Errors
    /// The same errors.
    pub fn open_verified(&self, path: &BucketPath, size: u64, expected: &[u8; 32]) -> FsResult<Verified> {
        let number = self.existing(path)?;
        Verified::open(self.open_file(path)?, size, *expected, |file| {
            self.outboards()?.inner_hashes(u64::from(number), file, size, expected)
        })
    }

    /// As [`ZipBucket::open_verified`], but the member is unpacked only as far as it is read.
    ///
    /// # Errors
    /// The same errors.
    pub fn open_for_parts(&self, path: &BucketPath, size: u64, expected: &[u8; 32]) -> FsResult<Verified> {
        let member = self.member_at(path)?;
        if member.size != size {
            return Err(FsError::Damaged("the content differs from the recorded content".into()));
        }
        let inner = || {
            self.outboards()?.inner_hashes_by(member.key, size, expected, |aside| {
                self.hashed(&member, Hashing::new(aside), &mut |_| Ok(())).map(Some)
            })
        };
        let (fs, read) = (Arc::clone(&self.fs), self.member_at(path)?);
        let read_at = move |out: &mut [u8], at| {
            fs.expect_as_opened()?;
            Ok(fs.reader.read(&read, at, out).map(drop)?)
        };
        Verified::part(Box::new(read_at), size, *expected, inner)
    }

    /// As [`crate::LoopbackBucket::check_content`]. If the content differs, the range is the whole member.
    ///
    /// # Errors
    /// The member cannot be read.
    pub fn check_content(&self, path: &BucketPath, expected: &[u8; 32]) -> FsResult<ContentCheck> {
        let member = self.member_at(path)?;
        let hashes = self.hashed(&member, hashing::plain(), &mut |_| Ok(()))?.hashes;
        let differs = hashes.blake3 != *expected && member.size > 0;
        let ranges = if differs { vec![(0, member.size - 1)] } else { Vec::new() };
        Ok(ContentCheck { size: member.size, hashes, ranges })
    }

    /// Wait until the ledger has every change.
    ///
    /// # Errors
    /// The problem that keeps changes from the ledger.
    pub fn sync(&self) -> FsResult<SyncReport> {
        self.drain()?;
        Ok(SyncReport { through: self.stream.delivered(), ..SyncReport::default() })
    }

    /// As [`crate::LoopbackBucket::drain`].
    ///
    /// # Errors
    /// The same errors.
    pub fn drain(&self) -> FsResult<()> {
        self.stream.drain()
    }

    /// Sync the archive, before its members are sealed.
    ///
    /// # Errors
    /// The error of `fdatasync`.
    pub fn persist(&self) -> FsResult<()> {
        self.fs.reader.file().sync_data().map_err(|e| FsError::os("sync of the archive", e))
    }

    /// Number of changes that the ledger has not accepted yet.
    pub fn unsettled(&self) -> u64 {
        self.stream.last().saturating_sub(self.stream.delivered())
    }

    /// Send the remaining changes, and end the thread.
    ///
    /// # Errors
    /// The problem that keeps changes from the ledger.
    pub fn close(&self) -> FsResult<()> {
        let drained = self.drain();
        self.stream.stop();
        drained
    }
}
