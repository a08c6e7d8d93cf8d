//! `node.sock`, the control socket of a running node.
//!
//! Only its owner may connect. It is reached through an open descriptor of the root folder, so that the path may be longer than a
//! socket address (108 bytes).

use rustix::fs::{Mode, OFlags, fchmod, open};
use rustix::net::{AddressFamily, SocketAddrUnix, SocketFlags, SocketType, bind, listen, socket_with};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};

const NAME: &str = "node.sock";

/// Listen on `<root>/node.sock`, and replace the socket of a killed node. The caller holds the lock of the root folder.
///
/// # Errors
/// [`Kind::Root`] if the socket cannot be created.
pub fn listen_on(root: &(impl AsRef<Path> + ?Sized)) -> Result<UnixListener> {
    let root = root.as_ref();
    let failed = |what: &str, e: std::io::Error| {
        Error::io(Kind::Root, format!("cannot {what} {}", root.join(NAME).display()), &e)
    };
    let folder = open_root(root).map_err(|e| failed("reach", e))?;
    match rustix::fs::unlinkat(&folder, NAME, rustix::fs::AtFlags::empty()) {
        Ok(()) | Err(rustix::io::Errno::NOENT) => {}
        Err(e) => return Err(failed("replace", e.into())),
    }
    let socket = socket_with(AddressFamily::UNIX, SocketType::STREAM, SocketFlags::CLOEXEC, None)
        .map_err(|e| failed("make", e.into()))?;
    // bind(2) gives the file the mode of the socket, so other users can never connect, not even for a moment.
    let bound = fchmod(&socket, Mode::from_raw_mode(0o600))
        .and_then(|()| SocketAddrUnix::new(short_path(&folder)))
        .and_then(|address| bind(&socket, &address))
        .and_then(|()| listen(&socket, 128));
    bound.map_err(|e| failed("listen on", e.into()))?;
    Ok(UnixListener::from(socket))
}

/// Remove the socket so that commands no longer find this node.
pub fn remove(root: &(impl AsRef<Path> + ?Sized)) {
    let root = root.as_ref();
    if let Err(e) = std::fs::remove_file(root.join(NAME)) {
        tracing::debug!(error = %e, "node.sock was gone already");
    }
}

/// Connect to the running node; `None` if there is none.
///
/// # Errors
/// [`Kind::Unauthorised`] if the node belongs to another user, [`Kind::Unreachable`] for anything unexpected.
pub fn connect(root: &(impl AsRef<Path> + ?Sized)) -> Result<Option<UnixStream>> {
    let root = root.as_ref();
    let connected = open_root(root).and_then(|folder| UnixStream::connect(short_path(&folder)));
    match connected {
        Ok(stream) => Ok(Some(stream)),
        Err(e) => match e.raw_os_error() {
            Some(libc::ENOENT | libc::ECONNREFUSED | libc::ENOTDIR) => Ok(None),
            Some(libc::EACCES | libc::EPERM) => {
                let text = format!("the node of {} belongs to another user", root.display());
                Err(Error::new(Kind::Unauthorised, text).hint("run this as the user who started it"))
            }
            _ => {
                let what = format!("cannot reach the node of {}", root.display());
                Err(Error::io(Kind::Unreachable, what, &e))
            }
        },
    }
}

fn open_root(root: &Path) -> std::io::Result<OwnedFd> {
    Ok(open(root, OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC, Mode::empty())?)
}

fn short_path(folder: &OwnedFd) -> PathBuf {
    PathBuf::from(format!("/proc/self/fd/{}/{NAME}", folder.as_raw_fd()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn a_root_path_longer_than_a_socket_address_works() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("x".repeat(200));
        std::fs::create_dir(&root).unwrap();
        assert!(connect(&root).unwrap().is_none());

        let listener = listen_on(&root).unwrap();
        let mode = std::fs::metadata(root.join(NAME)).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        assert!(connect(&root).unwrap().is_some());

        drop(listener);
        assert!(connect(&root).unwrap().is_none(), "a socket without a listener is not a node");
        let _again = listen_on(&root).unwrap();
        remove(&root);
        assert!(connect(&root).unwrap().is_none());
    }
}
