//! The connection between the nodes of one chain: HTTP/2 over mutual TLS 1.3, with keys that the chain lists.
//!
//! The port is closed until the first invitation. A machine whose key is not on the chain can only ask to join.

mod address;
mod call;
mod connection;
mod content;
pub(crate) mod copying;
mod discovery;
mod fitness;
mod given_up;
mod instances;
mod invitation;
mod join;
mod keys;
mod link;
mod names;
mod pacing;
mod rejoin;
pub(crate) mod root_marker;
mod successors;
mod votes;
mod voting_rights;

pub(crate) use address::bind;
pub(crate) use address::reachable_address;
pub(crate) use call::Call;
pub(crate) use connection::Traffic;
pub(crate) use content::{Arriving, Holder, PART_BYTES, Part, Wanted};
pub(crate) use invitation::Invitation;
pub(crate) use invitation::{GOOD_FOR, Guest, Invitations, with_port};
pub(crate) use join::{Admitted, Asking, expect_no_anchors, expect_no_buckets, expect_no_store, greet, join};
pub(crate) use join::{Joined, Joining};
pub(crate) use keys::key_in;
pub use keys::{Expected, PeerKeys};
pub(crate) use link::{CopyPositions, Links, Undelivered, Ways};
pub(crate) use pacing::Paced;
pub(crate) use rejoin::former_name;
pub(crate) use successors::Successor;
pub(crate) use votes::{BULK_QUERY, Outbox, VOTES_ROUTE, packets_in};
pub(crate) use voting_rights::Progress;

use crate::error::{Error, Kind};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use tokio::sync::watch;
use wizefs_ledger::LedgerError;

/// Default port for other nodes.
pub(crate) const DEFAULT_PORT: u16 = 12_000;
/// Version of the protocol between nodes.
pub(crate) const PROTOCOL: u32 = 1;
/// A peer must know these rules, which came with 0.3.0. A greeting has no version of the program to compare.
const OLDEST_PEER_RULES: u32 = 4;

/// Refuse to work with the machine `name` if its program is older than 0.3.0. `rules` are the newest that it knows.
///
/// # Errors
/// [`Kind::Refused`]. The message has the remedy, because the other machine only writes it to its log.
pub(crate) fn expect_supported(name: &str, rules: u32) -> Result<(), Error> {
    if rules >= OLDEST_PEER_RULES {
        return Ok(());
    }
    Err(Error::new(Kind::Refused, unsupported(name)).without_hint())
}

fn unsupported(name: &str) -> String {
    format!("the wizefs on {name} is too old for this cluster: update it to 0.3.0 first")
}

/// The open port. Dropping it closes the port and its connections.
pub(crate) struct Port {
    /// The address on which it listens.
    pub(crate) address: SocketAddr,
    /// Dropping it stops the tasks that serve the port.
    pub(crate) _end: watch::Sender<bool>,
}

/// The private rows that say where the other machines are.
pub(crate) fn address_rows(ledger: &wizefs_ledger::Ledger) -> crate::error::Result<Vec<wizefs_ledger::Row>> {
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
pub(crate) fn listen_for(reached_at: Option<&str>) -> SocketAddr {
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
pub(crate) struct Version {
    /// [`PROTOCOL`].
    pub(crate) protocol: u32,
    /// The newest rules by which the sender can check blocks.
    pub(crate) rules: u32,
    /// Id of its chain.
    pub(crate) chain: String,
    /// Height of its last block that survives a power cut.
    pub(crate) height: u64,
    /// Its clock, microseconds since 1970 UTC.
    pub(crate) time_us: u64,
    /// Its own port for other nodes, at the address from which it connects. 0 if the port is closed.
    pub(crate) port: u16,
    /// The addresses of the other nodes that it knows, by number.
    pub(crate) addresses: BTreeMap<u64, SocketAddr>,
    /// The address on which it listens, if that is only one. It may connect from another one.
    #[serde(default)]
    pub(crate) listen: Option<SocketAddr>,
    /// The host names of the nodes that it knows.
    #[serde(default)]
    pub(crate) names: names::NameList,
    /// A number that it drew when it started. Two running copies of one root have different ones.
    #[serde(default)]
    pub(crate) instance: u64,
    /// The highest block that the receiver has ever reported to the sender. If the receiver has less, its root folder was replaced
    /// by an old copy.
    #[serde(default)]
    pub(crate) known_height: u64,
    /// Whether this happened to the sender.
    #[serde(default)]
    pub(crate) set_back: bool,
    /// The height and the hash of its newest block that the receiver has a block for, too.
    #[serde(default)]
    pub(crate) shared_block: Option<(u64, String)>,
    /// Why the sender cannot write.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) impairment: Option<fitness::Impairment>,
}
