//! Mounting and unmounting with fusermount3, because ordinary users may not mount.

use crate::descriptors::open_dir;
use crate::error::{FsError, FsResult};
use crate::owner_access::while_granted;
use rustix::fs::Access;
use rustix::io::{Errno, FdFlags, IoSliceMut};
use rustix::net::{
    AddressFamily, RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SocketFlags, SocketType, recvmsg, socketpair,
};
use std::io;
use std::mem::MaybeUninit;
use std::os::fd::{AsRawFd, BorrowedFd, OwnedFd};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};

const PROGRAM: &str = "fusermount3";

/// Mount at `mountpoint` with these comma-separated options. fusermount3 sends the device of the mount back over a socket.
///
/// # Errors
/// What fusermount3 prints; `ENOENT` if it is not installed.
pub(super) fn mount(mountpoint: &Path, options: &str) -> FsResult<OwnedFd> {
    // fusermount3 refuses a folder that its user may not write.
    if rustix::fs::access(mountpoint, Access::WRITE_OK | Access::EXEC_OK) == Err(Errno::ACCESS) {
        return while_granted(open_dir(mountpoint)?, || run_mount(mountpoint, options));
    }
    run_mount(mountpoint, options)
}

fn run_mount(mountpoint: &Path, options: &str) -> FsResult<OwnedFd> {
    let what = || format!("mount at {}", mountpoint.display());
    let (ours, theirs) = socketpair(AddressFamily::UNIX, SocketType::STREAM, SocketFlags::CLOEXEC, None)?;
    let number = theirs.as_raw_fd();
    let mut command = Command::new(PROGRAM);
    command.args(["-o", options, "--"]).arg(mountpoint).env("_FUSE_COMMFD", number.to_string());
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
    // SAFETY: `fcntl` may be called between fork and exec, and the descriptor is open until after `spawn`.
    unsafe {
        command.pre_exec(move || Ok(rustix::io::fcntl_setfd(BorrowedFd::borrow_raw(number), FdFlags::empty())?));
    }
    let child = command.spawn().map_err(|error| FsError::os(format!("{}: {PROGRAM}", what()), error))?;
    // Now only the child has this end, so that `receive` returns when the child ends.
    drop(theirs);
    let device = receive(&ours);
    let said = child.wait_with_output()?.stderr;
    let said = String::from_utf8_lossy(&said);
    // It works as root, and a mount without `allow_other` keeps root out.
    let cause = if said.contains("failed to access mountpoint") {
        " (only root can mount inside another FUSE mount)"
    } else {
        ""
    };
    let errno = if said.contains("mount failed: Permission denied") { Errno::ACCESS } else { Errno::PERM };
    device?.ok_or_else(|| FsError::os(format!("{}: {}{cause}", what(), said.trim()), errno))
}

/// Until the first `stat`, the kernel believes that root owns the top folder, and refuses its owner's `chmod`. Another program has to
/// make that call, because a kill during its own request would hang this process.
pub(super) fn announce_owner(mountpoint: &Path) {
    if !rustix::process::geteuid().is_root()
        && let Err(error) = Command::new("stat").arg("--").arg(mountpoint).stdin(Stdio::null()).output()
    {
        tracing::debug!(%error, "the kernel learns the owner of the top folder later");
    }
}

/// Receive a descriptor. `None` if the other end is closed without sending one.
fn receive(socket: &OwnedFd) -> io::Result<Option<OwnedFd>> {
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let mut control = RecvAncillaryBuffer::new(&mut space);
    let mut byte = [0];
    loop {
        match recvmsg(socket, &mut [IoSliceMut::new(&mut byte)], &mut control, RecvFlags::CMSG_CLOEXEC) {
            Err(Errno::INTR) => {}
            received => {
                received?;
                break;
            }
        }
    }
    let rights = control.drain().find_map(|message| match message {
        RecvAncillaryMessage::ScmRights(mut descriptors) => descriptors.next(),
        _ => None,
    });
    Ok(rights)
}

/// Unmount. With `lazy`, unmount even if the mount is in use.
///
/// # Errors
/// `EBUSY` for a mount that is in use, `EINVAL` with the message of fusermount3 for every other refusal.
pub(super) fn unmount(mountpoint: &Path, lazy: bool, what: String) -> FsResult<()> {
    let mut command = Command::new(PROGRAM);
    command.arg("-u");
    if lazy {
        command.arg("-z");
    }
    let done = command.arg("--").arg(mountpoint).output().map_err(|error| FsError::os(what.clone(), error))?;
    if done.status.success() {
        return Ok(());
    }
    let said = String::from_utf8_lossy(&done.stderr);
    let errno = if said.contains("busy") { Errno::BUSY } else { Errno::INVAL };
    Err(FsError::os(format!("{what}: {}", said.trim()), errno))
}
