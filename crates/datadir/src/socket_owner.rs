//! The user who has a TCP socket of this machine.
//!
//! The kernel is asked over netlink (sock_diag(7)) for the socket. A closed socket has no owner any more, and its user
//! would read as 0, which is root. So only a socket that a process still has open counts.

use rustix::io::Errno;
use rustix::net::netlink::SOCK_DIAG;
use rustix::net::{AddressFamily, RecvFlags, SendFlags, SocketFlags, SocketType, recv, send, socket_with};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

/// `SOCK_DIAG_BY_FAMILY`.
const BY_FAMILY: u16 = 20;
const REQUEST: u16 = 1;
const TCP: u8 = 6;
/// The lengths of `nlmsghdr`, `inet_diag_req_v2` and `inet_diag_msg`.
const HEAD: usize = 16;
const QUESTION: usize = 56;
const ANSWER: usize = 72;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Socket {
    pub user: u32,
    pub inode: u32,
}

/// The user who listens on exactly this IPv4 address, if the kernel names one.
pub(crate) fn listening_user(address: SocketAddr) -> Option<u32> {
    Some(socket_at(address, SocketAddr::new(Ipv4Addr::UNSPECIFIED.into(), 0)).ok()??.user)
}

/// The open socket at `here`, which is connected to `there`.
pub fn socket_at(here: SocketAddr, there: SocketAddr) -> std::io::Result<Option<Socket>> {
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

    #[test]
    fn an_answer_that_is_cut_short_is_nobody() {
        let address: SocketAddr = "127.0.0.1:1".parse().unwrap();
        for length in 0..HEAD + ANSWER {
            assert_eq!(answer(&vec![0; length], address, address), None);
        }
    }
}
