//! Read leases of the kernel (`fcntl(2)`, `F_SETLEASE`): the only exact way to know that no program can write to a file.

pub(crate) use crate::descriptors::{reopen, reopen_noatime};
use crate::error::{FsError, FsResult};
use crate::inode::{BRIEF_WRITER, Inode};
use crate::owner_access::granted;
pub use crate::procfs::through_procfs;
use crate::stat::{Kind, Stat};
use parking_lot::RwLock;
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use std::fs::File;
use std::os::fd::{AsFd, AsRawFd};
use std::time::{Duration, Instant};

/// Keep a broken lease from ending the process: the kernel sends SIGIO, which is fatal by default.
pub(crate) fn ignore_lease_signal() {
    // SAFETY: SIG_IGN installs no handler that could run.
    unsafe {
        libc::signal(libc::SIGIO, libc::SIG_IGN);
    }
}

/// The answer to a request for a lease.
#[derive(Debug)]
pub(crate) enum LeaseAnswer<'a> {
    /// No program has the file open for writing or mapped writable. A new writer waits until this is dropped.
    Granted(ReadLease<'a>),
    /// A program has the file open for writing.
    Writers,
    /// The backing does not support leases.
    Unsupported,
}

/// A held lease on a file opened read-only. Dropping it lets writers in.
#[derive(Debug)]
pub(crate) struct ReadLease<'a> {
    file: &'a File,
}

impl<'a> ReadLease<'a> {
    /// Request a read lease, without waiting.
    ///
    /// # Errors
    /// Errors other than "there is a writer" and "not supported".
    pub(crate) fn ask(file: &'a File) -> FsResult<LeaseAnswer<'a>> {
        match set_lease(file, libc::F_RDLCK) {
            Ok(()) => Ok(LeaseAnswer::Granted(Self { file })),
            Err(Errno::AGAIN) => Ok(LeaseAnswer::Writers),
            Err(Errno::INVAL | Errno::OPNOTSUPP | Errno::ACCESS | Errno::PERM | Errno::NOSYS) => {
                Ok(LeaseAnswer::Unsupported)
            }
            Err(errno) => Err(FsError::os("read lease", errno)),
        }
    }

    /// Whether no program has tried to write since it was granted.
    pub(crate) fn is_held(&self) -> bool {
        // SAFETY: plain fcntl on an open descriptor.
        let lease = unsafe { libc::fcntl(self.file.as_raw_fd(), libc::F_GETLEASE) };
        lease == libc::F_RDLCK
    }
}

impl Drop for ReadLease<'_> {
    fn drop(&mut self) {
        if let Err(errno) = set_lease(self.file, libc::F_UNLCK) {
            tracing::debug!(%errno, "read lease had ended before it was released");
        }
    }
}

fn set_lease(file: &File, kind: i32) -> Result<(), Errno> {
    // SAFETY: plain fcntl on an open descriptor.
    let done = unsafe { libc::fcntl(file.as_raw_fd(), libc::F_SETLEASE, kind) };
    if done == 0 { Ok(()) } else { Err(Errno::from_io_error(&std::io::Error::last_os_error()).unwrap_or(Errno::IO)) }
}

/// The disks of a backing on which a lease proves that no program writes. NFS and CIFS refuse leases even if there is no writer,
/// and overlayfs grants them even if there is one.
#[derive(Debug)]
pub(crate) struct Leases {
    /// By device number; that of the top directory comes first.
    sound: RwLock<Vec<(u64, bool)>>,
}

impl Leases {
    /// Test the disk of the directory `top`. Other disks are tested when a file on them is used.
    ///
    /// # Errors
    /// As [`leases_are_sound`].
    pub(crate) fn new(top: impl AsFd) -> FsResult<Self> {
        let dev = Stat::of_fd(&top)?.dev;
        Ok(Self { sound: RwLock::new(vec![(dev, leases_are_sound(top)?)]) })
    }

    /// Whether a lease on `inode` is reliable.
    pub(crate) fn are_sound_for(&self, inode: &Inode) -> bool {
        let dev = inode.backing.0;
        let known = |sound: &[(u64, bool)]| sound.iter().find(|(known, _)| *known == dev).map(|(_, sound)| *sound);
        if let Some(sound) = known(&self.sound.read()) {
            return sound;
        }
        let are_sound_in = |dir: &Inode| dir.fd().and_then(leases_are_sound).unwrap_or(false);
        // Test in the directory of the file, which is on the same disk unless the file alone is mounted there.
        let dir = || inode.names().into_iter().map(|name| name.parent).find(|dir| dir.backing.0 == dev);
        let found = match inode.kind {
            Kind::Directory => are_sound_in(inode),
            _ => dir().is_some_and(|dir| are_sound_in(&dir)),
        };
        let mut sound = self.sound.write();
        // All handles of a file must use the same answer, so the first one counts.
        known(&sound).unwrap_or_else(|| {
            sound.push((dev, found));
            found
        })
    }
}

/// Whether leases on this backing are reliable: none may be granted while a writable mapping exists, even if its descriptor is
/// closed. (overlayfs grants one.) Creates and removes a nameless file in `dir`.
///
/// # Errors
/// The nameless file cannot be created.
pub(crate) fn leases_are_sound(dir: impl AsFd) -> FsResult<bool> {
    let flags = OFlags::TMPFILE | OFlags::RDWR | OFlags::CLOEXEC;
    let created = granted(&dir, || Ok(rustix::fs::openat(&dir, ".", flags, Mode::RUSR | Mode::WUSR)?));
    let file = match created.map_err(|error| error.errno()) {
        Ok(fd) => File::from(fd),
        // The disk has no nameless files, or the folder can only be read.
        Err(Errno::OPNOTSUPP | Errno::ISDIR | Errno::INVAL | Errno::ROFS | Errno::ACCESS | Errno::PERM) => {
            return Ok(false);
        }
        Err(errno) => return Err(FsError::os("probe of the backing", errno)),
    };
    file.set_len(4096)?;
    let reader = reopen(&file, OFlags::RDONLY)?;
    let map = Mapping::new(&file)?;
    drop(file);
    let while_mapped = matches!(ReadLease::ask(&reader)?, LeaseAnswer::Granted(_));
    drop(map);
    let gone_by = Instant::now() + BRIEF_WRITER;
    loop {
        match ReadLease::ask(&reader)? {
            // A request for a lease cannot wait, so it is repeated.
            LeaseAnswer::Writers if Instant::now() < gone_by => std::thread::sleep(Duration::from_millis(5)),
            afterwards => return Ok(!while_mapped && matches!(afterwards, LeaseAnswer::Granted(_))),
        }
    }
}

/// One shared writable page, unmapped on drop.
struct Mapping(*mut std::ffi::c_void);

impl Mapping {
    fn new(file: &File) -> FsResult<Self> {
        use rustix::mm::{MapFlags, ProtFlags, mmap};
        // SAFETY: a new mapping at an address that the kernel chooses, which is never read or written.
        let page =
            unsafe { mmap(std::ptr::null_mut(), 4096, ProtFlags::READ | ProtFlags::WRITE, MapFlags::SHARED, file, 0) }?;
        Ok(Self(page))
    }
}

impl Drop for Mapping {
    fn drop(&mut self) {
        // SAFETY: `new` mapped the page, and nothing refers to it.
        if let Err(errno) = unsafe { rustix::mm::munmap(self.0, 4096) } {
            tracing::warn!(%errno, "probe page stays mapped");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_writer_or_mapping_refuses_the_lease_and_its_end_grants_it() {
        ignore_lease_signal();
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("f");
        std::fs::write(&path, b"content").unwrap();
        let writer = File::options().read(true).write(true).open(&path).unwrap();
        let reader = File::open(&path).unwrap();
        assert!(matches!(ReadLease::ask(&reader).unwrap(), LeaseAnswer::Writers));
        drop(writer);
        let LeaseAnswer::Granted(lease) = ReadLease::ask(&reader).unwrap() else {
            panic!("no writer is left");
        };
        assert!(lease.is_held());
        let refused = File::options().write(true).custom_flags(libc::O_NONBLOCK).open(&path);
        assert_eq!(refused.unwrap_err().raw_os_error(), Some(libc::EAGAIN));
        assert!(!lease.is_held(), "a writer's wish must be visible");
    }

    use std::os::unix::fs::OpenOptionsExt;

    #[test]
    fn a_file_is_opened_again_by_its_last_descriptor() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("f");
        std::fs::write(&path, b"content").unwrap();
        let last = std::sync::Arc::new(File::open(&path).unwrap());
        let again = reopen(last, OFlags::RDONLY).unwrap();
        assert_eq!(std::io::read_to_string(again).unwrap(), "content");
    }

    #[test]
    fn the_probe_believes_this_file_system() {
        let dir = tempfile::tempdir().unwrap();
        let fd = File::open(dir.path()).unwrap();
        assert!(leases_are_sound(&fd).unwrap());
    }
}
