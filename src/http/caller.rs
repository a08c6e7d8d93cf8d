//! The user at the other end of a connection from this machine, as the kernel knows it.
//!
//! The kernel is asked over netlink (sock_diag(7)) for the client's socket. A closed socket has no owner any more, and its user
//! would read as 0, which is root. So only a socket that a process still has open counts.

use crate::api::Actor;
use rustix::io::Errno;
use rustix::net::netlink::SOCK_DIAG;
use rustix::net::{AddressFamily, RecvFlags, SendFlags, SocketFlags, SocketType, recv, send, socket_with};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::OnceLock;

/// `SOCK_DIAG_BY_FAMILY`.
const BY_FAMILY: u16 = 20;
const REQUEST: u16 = 1;
const TCP: u8 = 6;
/// The lengths of `nlmsghdr`, `inet_diag_req_v2` and `inet_diag_msg`.
const HEAD: usize = 16;
const QUESTION: usize = 56;
const ANSWER: usize = 72;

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

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Socket {
    user: u32,
    inode: u32,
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

/// The open socket at `here`, which is connected to `there`.
fn socket_at(here: SocketAddr, there: SocketAddr) -> std::io::Result<Option<Socket>> {
    let (here, there) = (canonical(here), canonical(there));
    let socket = socket_with(AddressFamily::NETLINK, SocketType::DGRAM, SocketFlags::CLOEXEC, Some(SOCK_DIAG))?;
    send(&socket, &question(here, there), SendFlags::empty())?;
    let mut reply = [0; 4096];
    // The kernel answers before `send` returns.
    match recv(&socket, &mut reply, RecvFlags::DONTWAIT) {
        Ok((_, length)) => Ok(answer(reply.get(..length).unwrap_or_default(), here, there)),
        Err(Errno::AGAIN) => Ok(None),
        Err(e) => Err(e.into()),
    }
}

/// IPv4 addresses as such, also in the spelling of IPv6.
fn canonical(address: SocketAddr) -> SocketAddr {
    SocketAddr::new(address.ip().to_canonical(), address.port())
}

fn question(here: SocketAddr, there: SocketAddr) -> Vec<u8> {
    let family = if here.is_ipv4() { AddressFamily::INET } else { AddressFamily::INET6 };
    let mut bytes = Vec::with_capacity(HEAD + QUESTION);
    bytes.extend(((HEAD + QUESTION) as u32).to_ne_bytes());
    bytes.extend(BY_FAMILY.to_ne_bytes());
    bytes.extend(REQUEST.to_ne_bytes());
    bytes.extend([0; 8]);
    bytes.extend([family.as_raw() as u8, TCP, 0, 0]);
    // Every state of a connection.
    bytes.extend(u32::MAX.to_ne_bytes());
    bytes.extend(here.port().to_be_bytes());
    bytes.extend(there.port().to_be_bytes());
    for address in [here, there] {
        let mut field = [0; 16];
        match address.ip() {
            IpAddr::V4(ip) => field[..4].copy_from_slice(&ip.octets()),
            IpAddr::V6(ip) => field = ip.octets(),
        }
        bytes.extend(field);
    }
    // Any interface, and no cookie.
    bytes.extend([0; 4]);
    bytes.extend([0xff; 8]);
    bytes
}

/// The socket in the kernel's answer, if it is about exactly this connection. The kernel may answer with a listening socket.
fn answer(reply: &[u8], here: SocketAddr, there: SocketAddr) -> Option<Socket> {
    let kind = u16::from_ne_bytes(reply.get(4..6)?.try_into().ok()?);
    let body = reply.get(HEAD..HEAD + ANSWER).filter(|_| kind == BY_FAMILY)?;
    let port = |at: usize| Some(u16::from_be_bytes(body.get(at..at + 2)?.try_into().ok()?));
    let number = |at: usize| Some(u32::from_ne_bytes(body.get(at..at + 4)?.try_into().ok()?));
    let is_v4 = u16::from(body[0]) == AddressFamily::INET.as_raw();
    let address = |at: usize| -> Option<IpAddr> {
        let field: [u8; 16] = body.get(at..at + 16)?.try_into().ok()?;
        let v4 = Ipv4Addr::new(field[0], field[1], field[2], field[3]);
        Some(if is_v4 { IpAddr::V4(v4) } else { IpAddr::V6(Ipv6Addr::from(field)).to_canonical() })
    };
    let is_it = SocketAddr::new(address(8)?, port(4)?) == here && SocketAddr::new(address(24)?, port(6)?) == there;
    let (user, inode) = (number(64)?, number(68)?);
    (is_it && inode != 0).then_some(Socket { user, inode })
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

    #[test]
    fn an_answer_that_is_cut_short_is_nobody() {
        let address: SocketAddr = "127.0.0.1:1".parse().unwrap();
        for length in 0..HEAD + ANSWER {
            assert_eq!(answer(&vec![0; length], address, address), None);
        }
    }
}
