//! This machine's own addresses: where it listens for other nodes, and where they reach it.

use rustix::net::{AddressFamily, SocketFlags, SocketType, socket_with, sockopt};
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};
use std::ops::Range;

/// The ports among which a node chooses one to keep. Linux gives those from 32768 on to any program while the node is off.
const LASTING_PORTS: Range<u16> = 14_000..30_000;
/// How many of them are tried before the choice is left to Linux.
const TRIES: usize = 100;

/// Listen on an address. For port 0, a port is chosen that will probably be free at the next start too.
pub fn bind(at: SocketAddr) -> io::Result<TcpListener> {
    for _ in (0..TRIES).take_while(|_| at.port() == 0) {
        let offset = u16::from_le_bytes(wizefs_api::random::bytes()?) % (LASTING_PORTS.end - LASTING_PORTS.start);
        let mut candidate = at;
        candidate.set_port(LASTING_PORTS.start + offset);
        if let Ok(listener) = bind_exactly(candidate) {
            return Ok(listener);
        }
    }
    bind_exactly(at)
}

/// `[::]` means all addresses of both families, or those of IPv4 on a machine without IPv6.
fn bind_exactly(at: SocketAddr) -> io::Result<TcpListener> {
    if at.ip() != Ipv6Addr::UNSPECIFIED {
        return TcpListener::bind(at);
    }
    match bind_both(at) {
        Err(error) if error != rustix::io::Errno::ADDRINUSE => TcpListener::bind((Ipv4Addr::UNSPECIFIED, at.port())),
        bound => Ok(bound?),
    }
}

fn bind_both(at: SocketAddr) -> rustix::io::Result<TcpListener> {
    let socket = socket_with(AddressFamily::INET6, SocketType::STREAM, SocketFlags::CLOEXEC, None)?;
    // The default of this option is a setting of the machine.
    sockopt::set_ipv6_v6only(&socket, false)?;
    sockopt::set_socket_reuseaddr(&socket, true)?;
    rustix::net::bind(&socket, &at)?;
    rustix::net::listen(&socket, 128)?;
    Ok(socket.into())
}

/// Get the first address at which other machines can reach this one, IPv4 before IPv6. `None` without a network.
pub fn reachable_address() -> Option<IpAddr> {
    let mut first = std::ptr::null_mut();
    // SAFETY: the call fills `first` with a list that is freed below, once, and read only before that.
    if unsafe { libc::getifaddrs(&raw mut first) } != 0 {
        return None;
    }
    let (mut found, mut next) = (Vec::new(), first);
    // SAFETY: each entry is valid until the list is freed, and its address has the type that its family says.
    unsafe {
        while let Some(entry) = next.as_ref() {
            next = entry.ifa_next;
            let is_connected = entry.ifa_flags & libc::IFF_RUNNING as u32 != 0;
            found.extend(entry.ifa_addr.as_ref().filter(|_| is_connected).and_then(|address| ip(address)));
        }
        libc::freeifaddrs(first);
    }
    found.sort_by_key(IpAddr::is_ipv6);
    found.into_iter().find(is_for_others)
}

/// # Safety
/// `address` is the beginning of a socket address of its family.
unsafe fn ip(address: &libc::sockaddr) -> Option<IpAddr> {
    let start = std::ptr::from_ref(address);
    // SAFETY: the family says which type is behind the pointer.
    unsafe {
        match i32::from(address.sa_family) {
            libc::AF_INET => {
                let address = start.cast::<libc::sockaddr_in>().read_unaligned();
                Some(Ipv4Addr::from(address.sin_addr.s_addr.to_ne_bytes()).into())
            }
            libc::AF_INET6 => {
                let address = start.cast::<libc::sockaddr_in6>().read_unaligned();
                Some(Ipv6Addr::from(address.sin6_addr.s6_addr).into())
            }
            _ => None,
        }
    }
}

fn is_for_others(address: &IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => !address.is_loopback() && !address.is_link_local() && !address.is_unspecified(),
        // Link-local addresses also need the name of an interface.
        IpAddr::V6(address) => !address.is_loopback() && !address.is_unicast_link_local() && !address.is_unspecified(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chosen_port_is_none_that_linux_gives_away() {
        let listener = bind((Ipv4Addr::LOCALHOST, 0).into()).unwrap();
        let chosen = listener.local_addr().unwrap();
        assert!((1024..32_768).contains(&chosen.port()), "{chosen}");
        assert_eq!(bind(chosen).unwrap_err().kind(), io::ErrorKind::AddrInUse);
    }

    #[test]
    fn an_address_that_only_this_machine_has_is_no_good_to_others() {
        for (address, good) in [("127.0.0.1", false), ("169.254.1.1", false), ("192.168.1.7", true), ("::1", false)] {
            assert_eq!(is_for_others(&address.parse().unwrap()), good, "{address}");
        }
        assert!(reachable_address().is_none_or(|address| is_for_others(&address)));
    }
}
