//! The user at the other end of a connection from this machine, as the kernel knows it.

use crate::api::Actor;
use crate::socket_owner::{Socket, socket_at};
use std::net::SocketAddr;
use std::sync::OnceLock;

/// The process at the other end of `node.sock`.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Process {
    pub(crate) uid: u32,
    pub(crate) pid: u32,
}

impl Process {
    /// A command that is the node itself.
    pub(crate) fn own() -> Process {
        Process { uid: rustix::process::geteuid().as_raw(), pid: std::process::id() }
    }

    pub(crate) fn actor(self) -> Actor {
        Actor { uid: Some(self.uid), login: wizefs_fs::actor::login_of(self.pid), ..Actor::via("command") }
    }
}

/// The two ends of a TCP connection. The kernel is asked at the first need, and once for a connection.
#[derive(Debug)]
pub(crate) struct Caller {
    theirs: SocketAddr,
    ours: SocketAddr,
    socket: OnceLock<Option<Socket>>,
    is_proxy: OnceLock<bool>,
}

impl Caller {
    /// A client at `theirs` that has connected to `ours`.
    pub(crate) fn new(theirs: SocketAddr, ours: SocketAddr) -> Caller {
        Caller { theirs, ours, socket: OnceLock::new(), is_proxy: OnceLock::new() }
    }

    pub(crate) fn address(&self) -> std::net::IpAddr {
        self.theirs.ip().to_canonical()
    }

    /// The client's user id; `None` if the kernel does not know it, for example because the client is on another machine.
    pub(crate) fn user(&self) -> Option<u32> {
        Some(self.socket()?.user)
    }

    /// Whether the client is a known proxy program. This looks at every process.
    pub(super) fn is_proxy(&self) -> bool {
        *self
            .is_proxy
            .get_or_init(|| self.socket().is_some_and(|socket| super::proxies::has_socket(socket.inode, socket.user)))
    }

    fn socket(&self) -> Option<Socket> {
        *self.socket.get_or_init(|| {
            socket_at(self.theirs, self.ours).unwrap_or_else(|e| {
                tracing::warn!(error = %e, "the kernel does not say which user has connected");
                None
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::{TcpListener, TcpStream};

    fn connected(listen: &str, connect: &str) -> (TcpStream, TcpStream) {
        let listener = TcpListener::bind(listen).unwrap();
        let client = TcpStream::connect((connect, listener.local_addr().unwrap().port())).unwrap();
        (client, listener.accept().unwrap().0)
    }

    #[test]
    fn the_kernel_knows_who_has_connected() {
        let me = rustix::process::geteuid().as_raw();
        for (listen, connect) in [("127.0.0.1:0", "127.0.0.1"), ("[::]:0", "127.0.0.1"), ("[::1]:0", "::1")] {
            let (client, ours) = connected(listen, connect);
            let caller = Caller::new(ours.peer_addr().unwrap(), ours.local_addr().unwrap());
            assert_eq!(caller.user(), Some(me), "{listen}");
            drop(client);
            assert_eq!(caller.user(), Some(me), "it was asked once");
        }
    }

    #[test]
    fn a_closed_socket_and_a_listening_one_are_nobody() {
        let (client, ours) = connected("127.0.0.1:0", "127.0.0.1");
        let (theirs, here) = (ours.peer_addr().unwrap(), ours.local_addr().unwrap());
        drop(client);
        assert_eq!(Caller::new(theirs, here).user(), None, "a closed socket would be root's");
        let all = TcpListener::bind("0.0.0.0:0").unwrap();
        let far = SocketAddr::new([192, 0, 2, 7].into(), all.local_addr().unwrap().port());
        assert_eq!(Caller::new(far, here).user(), None);
    }
}
