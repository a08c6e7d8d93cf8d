//! The user at the other end of a connection from this machine, as the kernel knows it.

use std::net::SocketAddr;
use std::sync::OnceLock;
use wizefs_api::Actor;
use wizefs_datadir::socket_owner::{Socket, socket_at};
use wizefs_storage::access::{Caller, Presence};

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

    /// Only the node's own account and root can connect to `node.sock`.
    pub(crate) fn caller(self) -> Caller {
        let actor = Actor { uid: Some(self.uid), login: wizefs_fs::actor::login_of(self.pid), ..Actor::via("command") };
        Caller::owner(actor, Presence::Owner)
    }
}

/// The two ends of a TCP connection. The kernel is asked at the first need, and once for a connection.
#[derive(Debug)]
pub(crate) struct Remote {
    theirs: SocketAddr,
    ours: SocketAddr,
    socket: OnceLock<Option<Socket>>,
    is_proxy: OnceLock<bool>,
}

impl Remote {
    /// A client at `theirs` that has connected to `ours`.
    pub(crate) fn new(theirs: SocketAddr, ours: SocketAddr) -> Remote {
        Remote { theirs, ours, socket: OnceLock::new(), is_proxy: OnceLock::new() }
    }

    pub(crate) fn address(&self) -> std::net::IpAddr {
        self.theirs.ip().to_canonical()
    }

    /// The client's user id; `None` if the kernel does not know it, for example because the client is on another machine.
    pub(crate) fn user(&self) -> Option<u32> {
        Some(self.socket()?.user)
    }

    /// Whether the client may use a sign-in link that `asker` has asked for. Other accounts of this machine can read a link in the
    /// process list. An SSH tunnel belongs to the account that has logged in, also if that has used `sudo`.
    pub(crate) fn may_use_link_of(&self, asker: &Actor) -> bool {
        match self.user() {
            // Such a link is made by the page, for an access token.
            _ if asker.uid.is_none() => true,
            Some(uid) => [asker.uid, asker.login].contains(&Some(uid)),
            None => !self.address().is_loopback(),
        }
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
            let remote = Remote::new(ours.peer_addr().unwrap(), ours.local_addr().unwrap());
            assert_eq!(remote.user(), Some(me), "{listen}");
            drop(client);
            assert_eq!(remote.user(), Some(me), "it was asked once");
        }
    }

    #[test]
    fn a_link_is_for_the_account_that_has_asked_or_logged_in_and_for_other_machines() {
        let may_use = |address: &str, user: Option<u32>| {
            let address: SocketAddr = address.parse().unwrap();
            let socket = OnceLock::from(user.map(|user| Socket { user, inode: 1 }));
            let asker = Actor { uid: Some(7), login: Some(8), ..Actor::via("command") };
            Remote { socket, ..Remote::new(address, address) }.may_use_link_of(&asker)
        };
        assert_eq!([7, 8, 9].map(|uid| may_use("127.0.0.1:1", Some(uid))), [true, true, false]);
        assert_eq!([may_use("127.0.0.1:1", None), may_use("192.0.2.7:1", None)], [false, true]);
    }

    #[test]
    fn a_closed_socket_and_a_listening_one_are_nobody() {
        let (client, ours) = connected("127.0.0.1:0", "127.0.0.1");
        let (theirs, here) = (ours.peer_addr().unwrap(), ours.local_addr().unwrap());
        drop(client);
        assert_eq!(Remote::new(theirs, here).user(), None, "a closed socket would be root's");
        let all = TcpListener::bind("0.0.0.0:0").unwrap();
        let far = SocketAddr::new([192, 0, 2, 7].into(), all.local_addr().unwrap().port());
        assert_eq!(Remote::new(far, here).user(), None);
    }
}
