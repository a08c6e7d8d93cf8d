//! Passthrough: the kernel reads and writes backing files itself, and asks the daemon only to open and close them.

use crate::error::FsResult;
use crate::lease::{reopen, reopen_noatime};
use crate::privilege::without_fsetid;
use crate::vfs::{Backing, Fh, Ino};
use fuser::BackingId;
use parking_lot::Mutex;
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use std::collections::HashMap;
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::sync::Arc;

/// When the kernel knows this many files, those that are not open are released.
const KNOWN_MAX: usize = 1024;

/// How the handles of one file are served. Handles that are open at the same time must be served in the same way, or the kernel
/// returns EIO.
#[derive(Debug)]
pub(super) enum IoPath {
    /// The kernel uses the backing file that it knows by this id.
    Through(BackingId),
    /// The kernel asks us for every read and write, because this file cannot be passed through.
    Asking,
}

/// Files that are registered with the kernel, open or not. They are kept, because registering a file again costs a system call.
#[derive(Debug)]
pub(super) struct Backings {
    /// All changes of permission bits come through the mount. Then the kernel knows the bits, and asks us to clear the set-id
    /// bits before a write that must clear them. Otherwise every write clears them, even a write by root.
    knows_bits: bool,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    known: HashMap<Ino, Known>,
    open: HashMap<Fh, Arc<IoPath>>,
}

#[derive(Debug)]
struct Known {
    /// A new file may have the number of an old one that is still open.
    generation: u64,
    way: Arc<IoPath>,
}

impl Backings {
    pub(super) fn new(knows_bits: bool) -> Self {
        Self { knows_bits, state: Mutex::default() }
    }

    /// How to serve `fh`, a new handle on `backing`. `register` registers the file with the kernel.
    ///
    /// # Errors
    /// The kernel cannot register another file.
    pub(super) fn opened(
        &self,
        ino: Ino,
        fh: Fh,
        backing: &Backing,
        register: impl Fn(&OwnedFd) -> io::Result<BackingId>,
    ) -> io::Result<Arc<IoPath>> {
        let mut state = self.state.lock();
        let known = state.known.get(&ino).filter(|known| known.generation == backing.generation);
        let way = match known {
            Some(known) => known.way.clone(),
            None => {
                let register = || registered(&backing.fd, register);
                let way = Arc::new(IoPath::of(if self.knows_bits { register() } else { without_fsetid(register) })?);
                state.make_room();
                state.known.insert(ino, Known { generation: backing.generation, way: way.clone() });
                way
            }
        };
        state.open.insert(fh, way.clone());
        Ok(way)
    }

    pub(super) fn passes_through(&self, fh: Fh) -> bool {
        self.state.lock().open.get(&fh).is_some_and(|way| matches!(**way, IoPath::Through(_)))
    }

    /// `fh` is closed.
    pub(super) fn closed(&self, fh: Fh) {
        let way = self.state.lock().open.remove(&fh);
        // The last handle releases the file in the kernel. Do that outside the lock.
        drop(way);
    }

    /// The kernel has forgotten an inode. Release its file, because a removed file would otherwise stay on the disk.
    pub(super) fn forgotten(&self, ino: Ino) {
        let mut state = self.state.lock();
        if state.known.get(&ino).is_some_and(Known::is_idle) {
            let known = state.known.remove(&ino);
            // Unlock first, because the disk may now free the file.
            drop(state);
            drop(known);
        }
    }
}

impl State {
    fn make_room(&mut self) {
        if self.known.len() >= KNOWN_MAX {
            self.known.retain(|_, known| !known.is_idle());
        }
    }
}

impl Known {
    fn is_idle(&self) -> bool {
        Arc::strong_count(&self.way) == 1
    }
}

impl IoPath {
    fn of(registered: io::Result<BackingId>) -> io::Result<Self> {
        match registered {
            Ok(id) => Ok(Self::Through(id)),
            Err(error) if refuses_always(&error) => Ok(Self::Asking),
            Err(error) => Err(error),
        }
    }
}

/// Register the file of the `O_PATH` descriptor `path`. Linux before 6.12 accepts only files that are open for reading.
fn registered<T>(path: &OwnedFd, register: impl Fn(&OwnedFd) -> io::Result<T>) -> io::Result<T> {
    match register(path) {
        Err(error) if error.raw_os_error() == Some(libc::EBADF) => {
            let opened = reopen_noatime(path, OFlags::RDONLY | OFlags::NONBLOCK);
            register(&opened.map_err(|error| io::Error::from(error.errno()))?.into())
        }
        answer => answer,
    }
}

/// Whether the kernel can never pass this file through: its file system is stacked on another one, or the kernel does not support
/// the file.
fn refuses_always(error: &io::Error) -> bool {
    let always = [Errno::LOOP, Errno::OPNOTSUPP, Errno::INVAL, Errno::PERM, Errno::NOTTY, Errno::BADF];
    Errno::from_io_error(error).is_some_and(|errno| always.contains(&errno))
}

/// Whether the environment asks that all data passes through the node.
pub(super) fn is_switched_off() -> bool {
    std::env::var_os("WIZEFS_PASSTHROUGH").is_some_and(|value| value == "off")
}

/// Whether the kernel can pass files of the backing `dir` through on the session behind `device`. This is tried with a nameless
/// file, once for each mount, before the mount is served.
///
/// # Errors
/// The nameless file cannot be created, although the file system supports such files.
pub(super) fn is_possible(device: impl AsFd, dir: &OwnedFd) -> FsResult<bool> {
    let flags = OFlags::TMPFILE | OFlags::RDWR | OFlags::CLOEXEC;
    let file = match rustix::fs::openat(dir, ".", flags, Mode::RUSR | Mode::WUSR) {
        Ok(file) => file,
        Err(Errno::OPNOTSUPP | Errno::ISDIR | Errno::INVAL | Errno::ROFS | Errno::ACCESS) => return Ok(false),
        Err(errno) => return Err(errno.into()),
    };
    let path = reopen(&file, OFlags::PATH)?;
    match registered(&path.into(), |fd| BackingId::create_raw(&device, fd)) {
        Ok(id) => {
            close_raw(&device, id)?;
            Ok(true)
        }
        Err(error) => {
            tracing::info!(%error, "no passthrough: reads and writes go through the node");
            Ok(false)
        }
    }
}

/// Release an id that no handle uses.
fn close_raw(device: impl AsFd, id: u32) -> FsResult<()> {
    /// `FUSE_DEV_IOC_BACKING_CLOSE` of `linux/fuse.h`.
    const CLOSE: rustix::ioctl::Opcode = rustix::ioctl::opcode::write::<u32>(229, 2);
    // SAFETY: the request takes a pointer to a u32 and does not keep it.
    unsafe { Ok(rustix::ioctl::ioctl(device, rustix::ioctl::Setter::<CLOSE, u32>::new(id))?) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Read;

    #[test]
    fn a_kernel_that_refuses_o_path_gets_a_file_open_for_reading() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("f");
        std::fs::write(&path, "content").unwrap();
        let held = rustix::fs::open(&path, OFlags::PATH, Mode::empty()).unwrap();
        let read = |fd: &OwnedFd| {
            let mut text = String::new();
            std::fs::File::from(fd.try_clone()?).read_to_string(&mut text).map(|_| text)
        };
        assert_eq!(read(&held).unwrap_err().raw_os_error(), Some(libc::EBADF));
        assert_eq!(registered(&held, read).unwrap(), "content");
    }
}
