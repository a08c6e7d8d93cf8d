//! Makes all file changes of a commit, so that tests can replay what a power cut would leave.
//!
//! They replay every prefix of the writes, and random subsets of what was not synced. They open each result with the crate `zip`,
//! with wizefs and with four other programs.

use crate::error::{ZipError, ZipResult};
use rustix::fs::{FallocateFlags, Mode, OFlags};
use rustix::io::Errno;
use std::fmt;
use std::fs::File;
use std::os::fd::AsRawFd;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// Alignment of direct writes. No device has larger logical blocks.
pub(super) const BLOCK_BYTES: u64 = 4096;
/// Zeros that are written at once if the file system does not support holes.
static ZEROS: [u8; 64 * 1024] = [0; 64 * 1024];

/// One change of a file or folder. Most are reported before they are made.
#[derive(Debug)]
pub enum Step<'a> {
    /// A new, empty file was created.
    Create(&'a Path),
    /// The second file now shares the blocks of the first.
    Clone(&'a Path, &'a Path),
    /// Bytes were written at a position. If they go beyond the end of the file, the write may be torn.
    Write(&'a Path, u64, &'a [u8]),
    /// Bytes were written beyond the end of the file. Either all of them are there, or none.
    Append(&'a Path, u64, &'a [u8]),
    /// Zeros were written: position and length.
    Zero(&'a Path, u64, u64),
    /// The file was cut to this length.
    Truncate(&'a Path, u64),
    /// Everything written before is now on the disk.
    Sync(&'a Path),
    /// The file got another name, and replaced a file with that name.
    Rename(&'a Path, &'a Path),
    /// A name was removed.
    Remove(&'a Path),
    /// The names in the folder are now on the disk.
    SyncFolder(&'a Path),
}

/// Called with every step.
pub type Observer = Arc<dyn Fn(&Step<'_>) + Send + Sync>;

/// A file being written.
#[derive(Debug, Clone)]
pub(super) struct Output {
    pub(super) file: Arc<File>,
    pub(super) path: PathBuf,
}

/// Makes the changes and reports them.
#[derive(Default)]
pub(super) struct Disk {
    observer: Option<Observer>,
    written: AtomicU64,
}

impl fmt::Debug for Disk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Disk").field("written", &self.written).finish_non_exhaustive()
    }
}

/// A buffer that begins at a multiple of [`BLOCK_BYTES`] in memory, as direct writes require.
pub(super) struct Aligned {
    bytes: Vec<u8>,
    skip: usize,
    len: usize,
}

impl Aligned {
    pub(super) fn new(len: usize) -> Self {
        let block = BLOCK_BYTES as usize;
        let bytes = vec![0; len + block];
        let skip = bytes.as_ptr().align_offset(block).min(block);
        Self { bytes, skip, len }
    }

    pub(super) fn as_slice(&self) -> &[u8] {
        &self.bytes[self.skip..self.skip + self.len]
    }

    pub(super) fn as_mut_slice(&mut self) -> &mut [u8] {
        &mut self.bytes[self.skip..self.skip + self.len]
    }
}

fn failed(path: &Path, errno: impl Into<crate::error::ErrnoLike>) -> ZipError {
    ZipError::os(path.display().to_string(), errno)
}

fn is_btrfs(file: &File) -> bool {
    /// `BTRFS_SUPER_MAGIC` of `linux/magic.h`.
    const BTRFS: u32 = 0x9123_683E;
    rustix::fs::fstatfs(file).is_ok_and(|disk| disk.f_type as u32 == BTRFS)
}

/// Write `data` at `at` through a nameless file. The archive gets its blocks in one step.
fn append_shared(output: &Output, at: u64, data: &[u8]) -> ZipResult<usize> {
    let folder = output.path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let flags = OFlags::RDWR | OFlags::TMPFILE | OFlags::CLOEXEC;
    let beside = File::from(rustix::fs::open(folder, flags, Mode::RUSR | Mode::WUSR)?);
    beside.write_all_at(data, 0)?;
    let (mut from, mut to) = (0, at);
    Ok(rustix::fs::copy_file_range(&beside, Some(&mut from), &*output.file, Some(&mut to), data.len())?)
}

impl Disk {
    pub(super) fn new(observer: Option<Observer>) -> Self {
        Self { observer, written: AtomicU64::new(0) }
    }

    /// Number of bytes written so far.
    pub(super) fn written(&self) -> u64 {
        self.written.load(Ordering::Relaxed)
    }

    fn notify(&self, step: &Step<'_>) {
        if let Some(observer) = &self.observer {
            observer(step);
        }
    }

    fn count(&self, bytes: usize) {
        self.written.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    /// Create a file for reading and writing. With `replace`, an existing one is truncated.
    ///
    /// # Errors
    /// The error of the system call.
    pub(super) fn create(&self, path: &Path, mode: u32, replace: bool) -> ZipResult<Output> {
        self.notify(&Step::Create(path));
        let fresh = if replace { OFlags::TRUNC } else { OFlags::EXCL };
        let flags = OFlags::RDWR | OFlags::CREATE | OFlags::CLOEXEC | OFlags::NOFOLLOW | fresh;
        let fd = rustix::fs::open(path, flags, Mode::from_raw_mode(mode)).map_err(|e| failed(path, e))?;
        Ok(Output { file: Arc::new(File::from(fd)), path: path.to_owned() })
    }

    /// # Errors
    /// The error of the system call.
    pub(super) fn write(&self, output: &Output, at: u64, bytes: &[u8]) -> ZipResult<()> {
        self.notify(&Step::Write(&output.path, at, bytes));
        self.count(bytes.len());
        output.file.write_all_at(bytes, at).map_err(|e| failed(&output.path, e))
    }

    /// Write beyond the end, so that the file gets its new length only when all bytes are there. The kernel moves the end of a
    /// file once, after a complete direct write (ext4, XFS). btrfs writes files with checksums through its cache in any case, so
    /// there the bytes come from another file whose blocks are shared. If neither is possible, the write may be torn, and
    /// recovery repairs that. `at` and the length must be multiples of [`BLOCK_BYTES`].
    ///
    /// # Errors
    /// The error of the system call. The file then has its old length.
    pub(super) fn append(&self, output: &Output, at: u64, bytes: &Aligned) -> ZipResult<()> {
        let data = bytes.as_slice();
        let length = output.file.metadata()?.len();
        // Reserve the space before the end can move.
        let room = rustix::fs::fallocate(&*output.file, FallocateFlags::KEEP_SIZE, at, data.len() as u64);
        if let Err(errno @ (Errno::NOSPC | Errno::DQUOT | Errno::FBIG)) = room {
            output.file.set_len(length)?;
            return Err(failed(&output.path, errno));
        }
        self.notify(&Step::Append(&output.path, at, data));
        self.count(data.len());
        if is_btrfs(&output.file) {
            if matches!(append_shared(output, at, data), Ok(written) if written == data.len()) {
                return Ok(());
            }
            output.file.set_len(length)?;
        }
        let direct = self.append_directly(output, at, data);
        let written = match direct {
            Ok(written) => Ok(written),
            Err(Errno::INVAL | Errno::OPNOTSUPP) => output.file.write_all_at(data, at).map(|()| data.len()),
            Err(errno) => Err(errno.into()),
        };
        match written {
            Ok(written) if written == data.len() => Ok(()),
            short => {
                output.file.set_len(length)?;
                Err(short.err().map_or_else(|| failed(&output.path, Errno::NOSPC), |e| failed(&output.path, e)))
            }
        }
    }

    fn append_directly(&self, output: &Output, at: u64, data: &[u8]) -> Result<usize, Errno> {
        let name = format!("/proc/self/fd/{}", output.file.as_raw_fd());
        let direct = rustix::fs::open(name, OFlags::WRONLY | OFlags::DIRECT | OFlags::CLOEXEC, Mode::empty())?;
        rustix::io::pwrite(&direct, data, at)
    }

    /// Write zeros. They need no space if the file system supports holes.
    ///
    /// # Errors
    /// The error of the system call.
    pub(super) fn zero(&self, output: &Output, at: u64, len: u64) -> ZipResult<()> {
        if len == 0 {
            return Ok(());
        }
        self.notify(&Step::Zero(&output.path, at, len));
        let flags = FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE;
        match rustix::fs::fallocate(&*output.file, flags, at, len) {
            Ok(()) => return Ok(()),
            Err(Errno::OPNOTSUPP | Errno::NOSYS) => {}
            Err(errno) => return Err(failed(&output.path, errno)),
        }
        let mut done = 0;
        while done < len {
            let count = usize::try_from(len - done).unwrap_or(usize::MAX).min(ZEROS.len());
            output.file.write_all_at(&ZEROS[..count], at + done).map_err(|e| failed(&output.path, e))?;
            self.count(count);
            done += count as u64;
        }
        Ok(())
    }

    /// Let `to` share all blocks of `from`.
    ///
    /// # Errors
    /// The error of the system call, for example `EOPNOTSUPP` if blocks cannot be shared.
    pub(super) fn clone_file(&self, from: &Output, to: &Output) -> ZipResult<()> {
        rustix::fs::ioctl_ficlone(&*to.file, &*from.file).map_err(|e| failed(&to.path, e))?;
        self.notify(&Step::Clone(&from.path, &to.path));
        Ok(())
    }

    /// # Errors
    /// The error of the system call.
    pub(super) fn truncate(&self, output: &Output, len: u64) -> ZipResult<()> {
        self.notify(&Step::Truncate(&output.path, len));
        output.file.set_len(len).map_err(|e| failed(&output.path, e))
    }

    /// # Errors
    /// The error of the system call.
    pub(super) fn sync(&self, output: &Output) -> ZipResult<()> {
        output.file.sync_all().map_err(|e| failed(&output.path, e))?;
        self.notify(&Step::Sync(&output.path));
        Ok(())
    }

    /// # Errors
    /// The error of the system call.
    pub(super) fn rename(&self, from: &Path, to: &Path) -> ZipResult<()> {
        self.notify(&Step::Rename(from, to));
        std::fs::rename(from, to).map_err(|e| failed(to, e))
    }

    /// Remove a file, if it exists.
    ///
    /// # Errors
    /// The error of the system call.
    pub(super) fn remove(&self, path: &Path) -> ZipResult<()> {
        self.notify(&Step::Remove(path));
        match std::fs::remove_file(path) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(failed(path, error)),
            _ => Ok(()),
        }
    }

    /// # Errors
    /// The error of the system call.
    pub(super) fn sync_folder(&self, folder: &Path) -> ZipResult<()> {
        let opened = File::open(folder).map_err(|e| failed(folder, e))?;
        opened.sync_all().map_err(|e| failed(folder, e))?;
        self.notify(&Step::SyncFolder(folder));
        Ok(())
    }
}
