//! The connection between the nodes of one chain: HTTP/2 over mutual TLS 1.3, with keys that the chain lists.
//!
//! The port is closed until the first invitation. A machine whose key is not on the chain can only ask to join.

mod address;
mod call;
mod connection;
mod content;
pub mod copying;
mod discovery;
mod fitness;
mod given_up;
mod instances;
mod invitation;
pub mod join;
mod keys;
mod link;
mod names;
mod pacing;
mod rejoin;
pub mod root_marker;
mod successors;
mod votes;
mod voting_rights;

pub use address::{bind, reachable_address};
pub use call::Call;
pub use connection::Traffic;
pub use content::{Arriving, Holder, PART_BYTES, Part, Wanted};
pub use invitation::{GOOD_FOR, Guest, Invitation, Invitations, with_port};
pub use join::{Admitted, Asking, Joined, Joining, expect_no_anchors, expect_no_buckets, expect_no_store, greet, join};
pub use keys::{Expected, PeerKeys, key_in};
pub use link::{CopyPositions, Links, Undelivered, Ways};
pub use pacing::Paced;
pub use rejoin::former_name;
pub use successors::Successor;
pub use votes::{BULK_QUERY, Outbox, VOTES_ROUTE, packets_in};
pub use voting_rights::Progress;

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use tokio::sync::watch;
use wizefs_api::error::{Error, Kind};
use wizefs_ledger::LedgerError;

/// Default port for other nodes.
pub const DEFAULT_PORT: u16 = 12_000;
/// Version of the protocol between nodes.
pub const PROTOCOL: u32 = 1;
/// A peer must know these rules, which came with 0.3.0. A greeting has no version of the program to compare.
const OLDEST_PEER_RULES: u32 = 4;

/// Refuse to work with the machine `name` if its program is older than 0.3.0. `rules` are the newest that it knows.
///
/// # Errors
/// [`Kind::Refused`]. The message has the remedy, because the other machine only writes it to its log.
pub fn expect_supported(name: &str, rules: u32) -> Result<(), Error> {
    if rules >= OLDEST_PEER_RULES {
        return Ok(());
    }
    Err(Error::new(Kind::Refused, unsupported(name)).without_hint())
}

fn unsupported(name: &str) -> String {
    format!("the wizefs on {name} is too old for this cluster: update it to 0.3.0 first")
}

/// The open port. Dropping it closes the port and its connections.
pub struct Port {
    /// The address on which it listens.
    pub address: SocketAddr,
    /// Dropping it stops the tasks that serve the port.
    pub _end: watch::Sender<bool>,
}

/// The private rows that say where the other machines are.
pub fn address_rows(ledger: &wizefs_ledger::Ledger) -> wizefs_api::error::Result<Vec<wizefs_ledger::Row>> {
    let mut rows = Vec::new();
    for prefix in [discovery::ADDRESSES, names::ROW] {
        let scanned = ledger.local_scan(prefix, &mut |key, row| {
            rows.push((key.to_vec(), Some(row.to_vec())));
            std::ops::ControlFlow::Continue(())
        });
        scanned.map_err(failed)?;
    }
    Ok(rows)
}

/// Convert an error of the ledger while a machine joins or is invited.
fn failed(error: LedgerError) -> Error {
    let kind = if matches!(error, LedgerError::Full) { Kind::NoSpace } else { Kind::Failed };
    Error::new(kind, error.to_string())
}

/// Choose where a node listens that others reach at `HOST:PORT`: on all addresses of IPv4 and IPv6, or only on loopback if
/// `HOST` is a loopback address.
pub fn listen_for(reached_at: Option<&str>) -> SocketAddr {
    let (host, port) = reached_at.and_then(|at| at.rsplit_once(':')).unwrap_or_default();
    let port = port.parse().unwrap_or(DEFAULT_PORT);
    let ip = host.trim_start_matches('[').trim_end_matches(']').parse::<IpAddr>();
    match ip {
        Ok(ip) if ip.is_loopback() => SocketAddr::new(ip, port),
        _ if host == "localhost" => SocketAddr::new(Ipv4Addr::LOCALHOST.into(), port),
        _ => SocketAddr::new(Ipv6Addr::UNSPECIFIED.into(), port),
    }
}

/// The first message that two nodes exchange on every connection.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Version {
    /// [`PROTOCOL`].
    pub protocol: u32,
    /// The newest rules by which the sender can check blocks.
    pub rules: u32,
    /// Id of its chain.
    pub chain: String,
    /// Height of its last block that survives a power cut.
    pub height: u64,
    /// Its clock, microseconds since 1970 UTC.
    pub time_us: u64,
    /// Its own port for other nodes, at the address from which it connects. 0 if the port is closed.
    pub port: u16,
    /// The addresses of the other nodes that it knows, by number.
    pub addresses: BTreeMap<u64, SocketAddr>,
    /// The address on which it listens, if that is only one. It may connect from another one.
    #[serde(default)]
    pub listen: Option<SocketAddr>,
    /// The host names of the nodes that it knows.
    #[serde(default)]
    pub names: names::NameList,
    /// A number that it drew when it started. Two running copies of one root have different ones.
    #[serde(default)]
    pub instance: u64,
    /// The highest block that the receiver has ever reported to the sender. If the receiver has less, its root folder was replaced
    /// by an old copy.
    #[serde(default)]
    pub known_height: u64,
    /// Whether this happened to the sender.
    #[serde(default)]
    pub set_back: bool,
    /// The height and the hash of its newest block that the receiver has a block for, too.
    #[serde(default)]
    pub shared_block: Option<(u64, String)>,
    /// Why the sender cannot write.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub impairment: Option<fitness::Impairment>,
}
