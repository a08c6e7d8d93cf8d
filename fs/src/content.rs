//! Hashing files, and finding damaged bytes later.
//!
//! The inner hashes of the BLAKE3 tree (the outboard) are stored beside the bucket, so that damage can be narrowed down to byte
//! ranges (crate bao-tree).

use crate::change::{ChangeSink, ContentWriter};
use crate::cipher::BucketKeys;
use crate::error::{FsError, FsResult};
use crate::hashing::{Filled, Hashed, Hashing};
use crate::interrupt;
use crate::meter::HASHED_BYTES;
use crate::stat::Stat;
use crate::verified::{GROUP_BYTES, InnerHashes};
use bao_tree::io::outboard::PostOrderOutboard;
use bao_tree::io::sync::valid_ranges;
use bao_tree::{BaoTree, BlockSize, ChunkRanges};
use rustix::io::Errno;
use std::fs::File;
use std::io::{self, Seek, SeekFrom, Write};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

/// Groups of 2^4 chunks of 1 KiB.
const GROUP: BlockSize = BlockSize::from_chunk_log(4);
/// Number of bytes that are read at once. Hashing can be stopped between two reads.
pub(crate) const CHUNK_BYTES: usize = 512 * 1024;
/// The unit in which [`hash_data`] skips zeros.
const PAGE_BYTES: usize = 4096;
const MAGIC: &[u8; 8] = b"wizob\0\0\x01";
/// Begins the file that replaces the inner hashes of content with too many holes.
const DATA_MAGIC: &[u8; 8] = b"wizod\0\0\x01";
const HEADER_BYTES: u64 = 8 + 32 + 8;
/// Size of the inner hashes that each group except the last adds.
const PAIR_BYTES: u64 = 64;
/// Directory for inner hashes that are still being written, beside the finished ones.
const NEW: &str = "new";

/// Hash `size` bytes of `file`. `keep_going` is called at least once for each MiB. The inner hashes are written to `inner`.
///
/// Returns `None` if it is stopped, or if the file is shorter than `size`.
///
/// # Errors
/// The file cannot be read, or the inner hashes cannot be written.
pub(crate) fn hash<W: Write>(
    file: &File,
    size: u64,
    keep_going: &mut dyn FnMut() -> bool,
    inner: W,
) -> FsResult<Option<Hashed<W>>> {
    hash_by(Hashing::new(inner), file, size, keep_going)
}

/// As [`hash`], by a pass that has begun.
pub(crate) fn hash_by<W: Write>(
    hashing: Hashing<W>,
    file: &File,
    size: u64,
    keep_going: &mut dyn FnMut() -> bool,
) -> FsResult<Option<Hashed<W>>> {
    let mut at = 0;
    hashing.run(&mut |chunk| {
        chunk.resize((size - at).min(CHUNK_BYTES as u64) as usize, 0);
        if at < size && !keep_going() {
            return Ok(Filled::Stopped);
        }
        match file.read_exact_at(chunk, at) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(Filled::Stopped),
            read => read?,
        }

        at += chunk.len() as u64;
        HASHED_BYTES.fetch_add(chunk.len() as u64, Ordering::Relaxed);
        Ok(if at < size { Filled::More } else { Filled::Last })
    })
}

/// Hash the pages of `file` that are not all zeros, with their positions. So it makes no difference where a copy has its holes.
/// Returns `None` if `keep_going` stops it, or if the file is shorter than `size`.
///
/// # Errors
/// The file cannot be read.
pub(crate) fn hash_data(file: &File, size: u64, keep_going: &mut dyn FnMut() -> bool) -> FsResult<Option<[u8; 32]>> {
    let mut hasher = blake3::Hasher::new();
    let mut buffer = vec![0; CHUNK_BYTES];
    let mut at = 0;
    while let Some(data) = next_data(file, at)?.filter(|data| *data < size) {
        at = data - data % PAGE_BYTES as u64;
        let chunk = &mut buffer[..(size - at).min(CHUNK_BYTES as u64) as usize];
        match file.read_exact_at(chunk, at) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(None),
            read => read?,
        }
        for page in chunk.chunks(PAGE_BYTES) {
            if *page != [0; PAGE_BYTES][..page.len()] {
                hasher.update(&at.to_le_bytes()).update(page);
            }
            at += page.len() as u64;
        }
        if !keep_going() {
            return Ok(None);
        }
    }
    Ok(Some(hasher.update(&size.to_le_bytes()).finalize().into()))
}

/// Whether content of `size` bytes has inner hashes. A single group has none.
pub(crate) fn has_inner_hashes(size: u64) -> bool {
    size > GROUP_BYTES
}

/// The inner hashes of the files of a bucket, one file for each inode.
pub(crate) struct Outboards {
    dir: PathBuf,
    /// Of an encrypted bucket, whose second hashes are of what is in its files.
    keys: OnceLock<Arc<BucketKeys>>,
    /// Gets the contents that are hashed to be recorded.
    sink: Option<Arc<dyn ChangeSink>>,
}

impl std::fmt::Debug for Outboards {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Outboards").field("dir", &self.dir).finish_non_exhaustive()
    }
}

/// What the kept content of a pass is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum KeptAs {
    RepairCopy,
    /// Its file is about to lose it.
    Version,
}

impl Outboards {
    /// Store them in `dir`, which is created if it is missing.
    ///
    /// # Errors
    /// The directory cannot be created.
    pub(crate) fn new(dir: PathBuf) -> FsResult<Self> {
        std::fs::create_dir_all(dir.join(NEW))?;
        Ok(Self { dir, keys: OnceLock::new(), sink: None })
    }

    /// Offer each content that is hashed to be recorded to `sink`.
    pub(crate) fn recording_to(self, sink: Arc<dyn ChangeSink>) -> Self {
        Self { sink: Some(sink), ..self }
    }

    /// The files are those of the encrypted bucket with these keys.
    pub(crate) fn open_with(&self, keys: Arc<BucketKeys>) {
        self.keys.get_or_init(|| keys);
    }

    /// Whether the files are those of an encrypted bucket.
    pub(crate) fn are_sealed(&self) -> bool {
        self.keys.get().is_some()
    }

    fn hashing_to<W: Write>(&self, inner: W) -> Hashing<W> {
        match self.keys.get() {
            Some(keys) => Hashing::sealed(Arc::clone(keys), inner),
            None => Hashing::new(inner),
        }
    }

    /// Hash as [`hash`], with the second hash that the bucket has.
    ///
    /// # Errors
    /// As there.
    pub(crate) fn hash_again(&self, file: &File, size: u64) -> FsResult<Option<Hashed<io::Sink>>> {
        let hashed = hash_by(self.hashing_to(io::sink()), file, size, &mut || !interrupt::must_stop())?;
        if hashed.is_none() && interrupt::must_stop() { Err(FsError::Interrupted) } else { Ok(hashed) }
    }

    /// Remove the files of a process that was killed while hashing. No other thread may hash here at the same time.
    pub(crate) fn sweep(&self) {
        for left in std::fs::read_dir(self.dir.join(NEW)).into_iter().flatten().flatten() {
            discard(&left.path());
        }
    }

    fn path(&self, ino: u64) -> PathBuf {
        self.dir.join(format!("{ino:016x}"))
    }

    /// Start a pass whose inner hashes stay in a temporary file until [`Outboards::keep`].
    pub(crate) fn hashing(&self) -> Hashing<Aside> {
        self.recording(self.aside(), KeptAs::RepairCopy)
    }

    /// As [`Outboards::hashing`], for a content that need not go into the packs.
    pub(crate) fn hashing_kept(&self) -> Hashing<Aside> {
        self.hashing_to(self.aside())
    }

    fn recording(&self, mut inner: Aside, kept_as: KeptAs) -> Hashing<Aside> {
        let writer = self.sink.as_deref().and_then(|sink| match kept_as {
            KeptAs::RepairCopy => sink.content_writer(),
            KeptAs::Version => sink.version_writer(),
        });
        inner.writer.clone_from(&writer);
        self.hashing_to(inner).writing_to(writer)
    }

    fn aside(&self) -> Aside {
        static PASSES: AtomicU64 = AtomicU64::new(0);
        Aside {
            path: self.dir.join(NEW).join(PASSES.fetch_add(1, Ordering::Relaxed).to_string()),
            is_wanted: true,
            file: None,
            writer: None,
        }
    }

    /// Store the inner hashes that were computed for inode `ino`. If that fails, for example because the disk is full, damage
    /// cannot be narrowed down to byte ranges later. This is not an error.
    pub(crate) fn keep(&self, ino: u64, hashed: Hashed<Aside>) {
        let path = self.path(ino);
        let is_wanted = hashed.inner.is_wanted;
        if let Err(error) = hashed.inner.place(&hashed.hashes.blake3, hashed.size, &path) {
            tracing::warn!(path = %path.display(), %error, "cannot store inner hashes");
        }
        if !is_wanted {
            self.forget(ino, hashed.size);
        }
    }

    /// Hash as [`hash`] does. The inner hashes stay in a temporary file until [`Outboards::keep`].
    pub(crate) fn hash_aside(
        &self,
        file: &File,
        size: u64,
        keep_going: &mut dyn FnMut() -> bool,
    ) -> FsResult<Option<Hashed<Aside>>> {
        hash_by(self.hashing_of(file, size)?, file, size, keep_going)
    }

    /// As [`Outboards::hashing`], for `size` bytes of `file`.
    pub(crate) fn hashing_of(&self, file: &File, size: u64) -> FsResult<Hashing<Aside>> {
        self.hashing_for(file, size, KeptAs::RepairCopy)
    }

    /// As [`Outboards::hashing_of`], for a content that may need more room than a repair copy.
    pub(crate) fn hashing_for(&self, file: &File, size: u64, kept_as: KeptAs) -> FsResult<Hashing<Aside>> {
        Ok(self.recording(self.aside_of(file, size)?, kept_as))
    }

    /// As [`Outboards::hashing_of`], for a content that is only compared.
    pub(crate) fn hashing_unkept(&self, file: &File, size: u64) -> FsResult<Hashing<Aside>> {
        Ok(self.hashing_to(self.aside_of(file, size)?))
    }

    fn aside_of(&self, file: &File, size: u64) -> FsResult<Aside> {
        let mut inner = self.aside();
        if has_inner_hashes(size) {
            // For a file that is almost all holes, they would need more space than the file.
            let on_disk = file.metadata()?.blocks().saturating_mul(512);
            inner.is_wanted = size / GROUP_BYTES * PAIR_BYTES <= on_disk || !has_hole(file, size);
        }
        Ok(inner)
    }

    /// The stored inner hashes of inode `ino`, if they belong to this content.
    pub(crate) fn kept(&self, ino: u64, size: u64, blake3: &[u8; 32]) -> Option<InnerHashes> {
        let path = self.path(ino);
        Some(InnerHashes { file: kept_for(&path, size, blake3)?, start: HEADER_BYTES, path: Some(path) })
    }

    /// A private folder outside the backing.
    pub(crate) fn folder(&self) -> &Path {
        &self.dir
    }

    /// The inner hashes of `file`, whose content has the BLAKE3 hash `expected`. If they are lost, they are computed and stored
    /// again, provided that the content is as expected.
    ///
    /// # Errors
    /// [`FsError::Damaged`] if they are lost and the content is not as expected, or the error of reading.
    pub(crate) fn inner_hashes(&self, ino: u64, file: &File, size: u64, expected: &[u8; 32]) -> FsResult<InnerHashes> {
        self.inner_hashes_by(ino, size, expected, |aside| hash(file, size, &mut || true, aside))
    }

    /// As [`Outboards::inner_hashes`]. `hash` reads the content, and is called only if they are lost.
    ///
    /// # Errors
    /// The same errors.
    pub(crate) fn inner_hashes_by(
        &self,
        ino: u64,
        size: u64,
        expected: &[u8; 32],
        hash: impl FnOnce(Aside) -> FsResult<Option<Hashed<Aside>>>,
    ) -> FsResult<InnerHashes> {
        if let Some(kept) = self.kept(ino, size, expected) {
            return Ok(kept);
        }
        let path = self.path(ino);
        let damaged = || FsError::Damaged("the content differs from the recorded content".into());
        let hashed = hash(self.aside())?;
        let hashed = hashed.filter(|hashed| hashed.hashes.blake3 == *expected).ok_or_else(damaged)?;
        let file = hashed.inner.place(expected, size, &path)?.ok_or_else(damaged)?;
        Ok(InnerHashes { file, start: HEADER_BYTES, path: Some(path) })
    }

    /// Store the hash of the data between the holes of inode `ino`. Without it, a restored copy counts as foreign.
    pub(crate) fn keep_data_hash(&self, ino: u64, hash: &[u8; 32]) {
        if let Err(error) = std::fs::write(self.path(ino), [&DATA_MAGIC[..], hash].concat()) {
            tracing::warn!(ino, %error, "cannot store the hash of a sparse file");
        }
    }

    /// The hash that [`Outboards::keep_data_hash`] has stored.
    pub(crate) fn data_hash(&self, ino: u64) -> Option<[u8; 32]> {
        let mut bytes = [0; DATA_MAGIC.len() + 32];
        File::open(self.path(ino)).ok()?.read_exact_at(&mut bytes, 0).ok()?;
        bytes.strip_prefix(DATA_MAGIC)?.try_into().ok()
    }

    /// Remove the inner hashes of `ino`, whose content had `size` bytes.
    pub(crate) fn forget(&self, ino: u64, size: u64) {
        if !has_inner_hashes(size) {
            return;
        }
        if let Err(error) = std::fs::remove_file(self.path(ino))
            && error.kind() != io::ErrorKind::NotFound
        {
            tracing::warn!(ino, %error, "inner hashes not removed");
        }
    }

    /// The file with inode number `from` now has the number `to`.
    pub(crate) fn moved(&self, from: u64, to: u64) {
        if let Err(error) = std::fs::rename(self.path(from), self.path(to))
            && error.kind() != io::ErrorKind::NotFound
        {
            tracing::warn!(from, to, %error, "inner hashes not moved");
        }
    }

    /// The byte ranges (both ends inclusive) in which `file` differs from the content with the BLAKE3 hash `expected`. Without
    /// stored inner hashes, that is the whole file.
    ///
    /// # Errors
    /// The error of reading.
    pub(crate) fn damaged_ranges(&self, ino: u64, file: &File, expected: &[u8; 32]) -> FsResult<Vec<(u64, u64)>> {
        let size = file.metadata()?.len();
        let Some(tree) = self.load(ino, expected) else {
            return Ok(if size == 0 { vec![] } else { vec![(0, size - 1)] });
        };
        let expected_size = tree.tree.size();
        let end = size.max(expected_size);
        let mut damaged = Vec::new();
        let mut good_until = 0;
        for valid in valid_ranges(tree, Positioned(file), &ChunkRanges::all()) {
            let valid = valid?;
            let (start, stop) = (valid.start.0 * 1024, (valid.end.0 * 1024).min(expected_size));
            if start > good_until {
                damaged.push((good_until, start - 1));
            }
            good_until = good_until.max(stop);
        }
        if good_until < end {
            damaged.push((good_until, end - 1));
        }
        Ok(damaged)
    }

    fn load(&self, ino: u64, root: &[u8; 32]) -> Option<PostOrderOutboard<Vec<u8>>> {
        let bytes = std::fs::read(self.path(ino)).ok()?;
        let (header, data) = bytes.split_at_checked(HEADER_BYTES as usize)?;
        let size = u64::from_le_bytes(header[40..48].try_into().ok()?);
        let tree = BaoTree::new(size, GROUP);
        let matches = &header[..8] == MAGIC && header[8..40] == root[..] && data.len() as u64 == tree.outboard_size();
        matches.then(|| PostOrderOutboard { root: (*root).into(), tree, data: data.to_vec() })
    }
}

/// Open the outboard at `path`, if it belongs to this content.
fn kept_for(path: &Path, size: u64, root: &[u8; 32]) -> Option<File> {
    let file = File::open(path).ok()?;
    let mut header = [0; HEADER_BYTES as usize];
    file.read_exact_at(&mut header, 0).ok()?;
    let expected = HEADER_BYTES + BaoTree::new(size, GROUP).outboard_size();
    let same = &header[..8] == MAGIC && header[8..40] == root[..] && header[40..] == size.to_le_bytes();
    (same && file.metadata().ok()?.len() == expected).then_some(file)
}

/// Writes inner hashes to a temporary file, which is created for the first of them. An error is kept until `place`. The file is
/// removed unless it was moved to its final path.
#[derive(Debug)]
pub(crate) struct Aside {
    path: PathBuf,
    /// If not, they are dropped.
    is_wanted: bool,
    file: Option<io::Result<io::BufWriter<File>>>,
    writer: Unreported,
}

/// While this lives, the sink does not take a content for unused, although no change names it yet.
pub(crate) type Unreported = Option<Arc<dyn ContentWriter>>;

impl Aside {
    /// What the caller of [`Outboards::keep`] holds until the change is reported.
    pub(crate) fn unreported(&self) -> Unreported {
        self.writer.clone()
    }

    fn create(&self) -> io::Result<io::BufWriter<File>> {
        let options = File::options().read(true).write(true).create(true).truncate(true).to_owned();
        let mut file = io::BufWriter::new(options.open(&self.path)?);
        file.write_all(&[0; HEADER_BYTES as usize])?;
        Ok(file)
    }

    /// Move the file to `path`. Returns `None` if there are no inner hashes, because the content is a single group.
    fn place(mut self, root: &[u8; 32], size: u64, path: &Path) -> io::Result<Option<File>> {
        let Some(file) = self.file.take() else { return Ok(None) };
        let place = || {
            let mut file = file?;
            file.seek(SeekFrom::Start(0))?;
            file.write_all(MAGIC)?;
            file.write_all(root)?;
            file.write_all(&size.to_le_bytes())?;
            let file = file.into_inner()?;
            std::fs::rename(&self.path, path)?;
            Ok(Some(file))
        };
        place().inspect_err(|_| discard(&self.path))
    }
}

impl Drop for Aside {
    fn drop(&mut self) {
        if self.file.is_some() {
            discard(&self.path);
        }
    }
}

impl Write for Aside {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.is_wanted && self.file.is_none() {
            self.file = Some(self.create());
        }
        if let Some(Ok(file)) = &mut self.file
            && let Err(error) = file.write_all(bytes)
        {
            self.file = Some(Err(error));
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn discard(temporary: &Path) {
    if let Err(error) = std::fs::remove_file(temporary) {
        tracing::debug!(%error, "no temporary file to remove");
    }
}

/// A read past the end fails as "unexpected end", which the tree treats as "not valid".
struct Positioned<'a>(&'a File);

impl positioned_io::ReadAt for Positioned<'_> {
    fn read_at(&self, pos: u64, buf: &mut [u8]) -> io::Result<usize> {
        FileExt::read_at(self.0, buf, pos)
    }
}

/// Whether `file` has a hole before `size`. Its number of blocks does not say that, because content that is not on the disk yet,
/// or is compressed there, also takes little space. Changes the read position of `file`.
pub(crate) fn has_hole(file: &File, size: u64) -> bool {
    rustix::fs::seek(file, rustix::fs::SeekFrom::Hole(0)).is_ok_and(|hole| hole < size)
}

/// With more holes, reading a hollow file makes a program wait long for the hash of zeros.
pub(crate) const MAX_HOLES: u64 = 1 << 30;

/// Whether a file is mostly holes, and has more of them than [`MAX_HOLES`].
pub(crate) fn has_too_many_holes(file: &File) -> FsResult<bool> {
    let stat = Stat::of_fd(file)?;
    Ok(stat.holes() > MAX_HOLES.max(stat.size / 2) && has_hole(file, stat.size))
}

/// Where data begins in `file` at or behind `offset`; `None` if only a hole follows. Changes the read position of `file`.
pub(crate) fn next_data(file: &File, offset: u64) -> io::Result<Option<u64>> {
    match rustix::fs::seek(file, rustix::fs::SeekFrom::Data(offset)) {
        Ok(at) => Ok(Some(at)),
        Err(Errno::NXIO) => Ok(None),
        Err(Errno::INVAL | Errno::OPNOTSUPP) => Ok(Some(offset)),
        Err(errno) => Err(errno.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn content(size: usize) -> Vec<u8> {
        (0..size).map(|i| (i * 31 % 251) as u8).collect()
    }

    fn check(size: usize, edit: impl Fn(&mut Vec<u8>), expect: &[(u64, u64)]) {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("f");
        let mut bytes = content(size);
        std::fs::write(&path, &bytes).unwrap();
        let boards = Outboards::new(dir.path().join("outboards")).unwrap();
        let file = File::open(&path).unwrap();
        let hashed = boards.hash_aside(&file, size as u64, &mut || true).unwrap().unwrap();
        let hashes = hashed.hashes;
        boards.keep(7, hashed);
        assert_eq!(hashes.blake3, *blake3::hash(&bytes).as_bytes());
        edit(&mut bytes);
        std::fs::write(&path, &bytes).unwrap();
        let file = File::open(&path).unwrap();
        let found = boards.damaged_ranges(7, &file, &hashes.blake3).unwrap();
        assert_eq!(found, expect, "size {size}");
    }

    #[test]
    fn what_a_killed_process_left_is_removed_and_nothing_else() {
        let dir = tempfile::tempdir().unwrap();
        let boards = Outboards::new(dir.path().into()).unwrap();
        std::fs::write(dir.path().join("f"), content(100_000)).unwrap();
        let file = File::open(dir.path().join("f")).unwrap();
        let hashed = boards.hash_aside(&file, 100_000, &mut || true).unwrap().unwrap();
        let hashes = hashed.hashes;
        boards.keep(7, hashed);
        std::fs::write(dir.path().join(NEW).join("ThreadId(9)"), "half").unwrap();
        boards.sweep();
        assert_eq!(std::fs::read_dir(dir.path().join(NEW)).unwrap().count(), 0);
        assert_eq!(boards.damaged_ranges(7, &file, &hashes.blake3).unwrap(), []);
    }

    #[test]
    fn names_the_damaged_ranges() {
        check(0, |_| {}, &[]);
        check(5, |b| b[2] ^= 1, &[(0, 4)]);
        check(100_000, |b| b[50_000] ^= 1, &[(49_152, 65_535)]);
        check(100_000, |b| b.truncate(99_999), &[(98_304, 99_999)]);
        check(100_000, |b| b.push(0), &[(100_000, 100_000)]);
        check(3_000_000, |b| (b[0], b[2_999_999]) = (9, 9), &[(0, 16_383), (2_998_272, 2_999_999)]);
    }

    #[test]
    fn stops_when_told_or_when_the_file_is_short() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("f");
        std::fs::write(&path, content(10)).unwrap();
        let file = File::open(&path).unwrap();
        assert!(hash(&file, 10, &mut || false, io::sink()).unwrap().is_none());
        assert!(hash(&file, 11, &mut || true, io::sink()).unwrap().is_none());
    }
}
