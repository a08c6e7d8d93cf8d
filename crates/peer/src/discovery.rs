//! Where the other nodes are. Each has one saved address, at which it has proven its key. If it does not answer there, it is searched
//! for under its names, and at the addresses that it or other nodes reported.

use crate::connection::{Sender, Traffic, connect};
use crate::keys::Expected;
use crate::link::Link;
use crate::{Links, Version};
use futures_util::future::select_ok;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::ops::ControlFlow;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::Row;

pub(super) const ADDRESSES: &[u8] = b"peer/address/";
/// Maximum number of addresses of a node that are kept from one reporter.
const MOST_CANDIDATES: usize = 4;

/// Where else a node may be.
#[derive(Default)]
pub(super) struct Candidates {
    /// For the number of each reporter, newest first. So none can crowd out what another has said.
    reported: BTreeMap<u64, Vec<SocketAddr>>,
    /// From where it has called while there was no connection to it. The next one is tried there, too.
    called_from: Option<SocketAddr>,
}

impl Candidates {
    fn add(&mut self, reporter: u64, address: SocketAddr) {
        let (known, address) = (self.reported.entry(reporter).or_default(), canonical(address));
        known.retain(|known| *known != address);
        known.insert(0, address);
        known.truncate(MOST_CANDIDATES);
    }

    fn all(&self) -> impl Iterator<Item = SocketAddr> {
        self.reported.values().flatten().copied()
    }
}

/// Make the private row with the address of a node.
pub(super) fn address_row(number: u64, address: SocketAddr) -> Row {
    ([ADDRESSES, &number.to_be_bytes()].concat(), Some(address.to_string().into_bytes()))
}

/// A port for both families sees IPv4 addresses in the form of IPv6, which a machine without IPv6 cannot use.
fn canonical(address: SocketAddr) -> SocketAddr {
    SocketAddr::new(address.ip().to_canonical(), address.port())
}

pub(super) fn unknown_address(number: u64) -> Error {
    Error::new(Kind::Unreachable, format!("the address of node {number} is not known")).without_hint()
}

impl Links {
    /// Read the addresses that were known when the node last ran.
    pub(super) fn load_addresses(&self) {
        let scanned = self.ledger.local_scan(ADDRESSES, &mut |key, value| {
            let number = key[ADDRESSES.len()..].try_into().map(u64::from_be_bytes);
            let address = std::str::from_utf8(value).ok().and_then(|text| text.parse().ok());
            if let Ok(number) = number {
                *self.link(number).address.lock() = address.map(canonical);
            }
            ControlFlow::Continue(())
        });
        if let Err(error) = scanned {
            tracing::warn!(%error, "the addresses of the other nodes cannot be read");
        }
    }

    /// Note the address from which a node has called. It does not replace one that works, because a router may have changed it.
    pub fn found(&self, number: u64, address: SocketAddr) {
        let link = self.link(number);
        let called_from = link.messages.get().is_none().then_some(canonical(address));
        let mut candidates = link.candidates.lock();
        candidates.add(number, address);
        candidates.called_from = called_from;
    }

    /// Note the names and addresses that the node `from` reported. Under stake, only its own names count.
    pub(super) fn learn_addresses(&self, from: u64, version: &Version) {
        let nodes = self.ledger.nodes().unwrap_or_default();
        let own = version.listen.map(|address| (from, address));
        let others = nodes.list.iter().filter_map(|node| Some((node.number, *version.addresses.get(&node.number)?)));
        for (number, address) in others.chain(own) {
            self.link(number).candidates.lock().add(from, address);
        }
        let named = nodes.list.iter().filter(|node| node.number == from || !nodes.is_staked());
        if let Err(error) = self.names.learn(&self.ledger, named.map(|node| &node.peer_key), &version.names) {
            tracing::debug!(%error, "cannot save the names of the nodes");
        }
    }

    /// Get the saved addresses, by node number. For a node that was not reached yet, this has the one that it has given itself.
    pub fn addresses(&self) -> BTreeMap<u64, SocketAddr> {
        let address = |number: &u64, link: &Link| {
            let saved = *link.address.lock();
            saved.or_else(|| link.candidates.lock().reported.get(number)?.first().copied())
        };
        self.links.lock().iter().filter_map(|(number, link)| Some((*number, address(number, link)?))).collect()
    }

    /// Get the addresses at which the next connection to a node is tried. Without a saved one, these are all candidates.
    pub(super) fn likely_addresses(&self, number: u64) -> BTreeSet<String> {
        let link = self.link(number);
        let saved = *link.address.lock();
        let mut candidates = link.candidates.lock();
        let likely = saved.into_iter().chain(candidates.called_from.take());
        likely.chain(candidates.all().filter(|_| saved.is_none())).map(|address| address.to_string()).collect()
    }

    /// Remember that the node with this key can be reached at `HOST:PORT`. The others learn it with the next greetings, but
    /// under stake only this node's own names.
    ///
    /// # Errors
    /// The ledger cannot be written.
    pub fn add_name(&self, key: &[u8; 32], name: &str) -> Result<()> {
        self.names.add(&self.ledger, key, name)
    }

    fn key_of(&self, number: u64) -> Result<[u8; 32]> {
        self.ledger.nodes().and_then(|nodes| Some(nodes.get(number)?.peer_key)).ok_or_else(|| unknown_address(number))
    }

    /// Connect to a node at `HOST:PORT`.
    pub(super) async fn connect(&self, number: u64, name: &str, traffic: Traffic) -> Result<(Sender, SocketAddr)> {
        connect(name, &*self.keys()?, Expected::Key(self.key_of(number)?), traffic).await
    }

    /// Connect to a node at all of these `HOST:PORT` at once. Its messages go to the first one that answers from now on.
    pub async fn reach_at(&self, number: u64, names: &BTreeSet<String>) -> Result<Sender> {
        if names.is_empty() {
            return Err(unknown_address(number));
        }
        let attempts = names.iter().map(|name| Box::pin(self.connect(number, name, Traffic::Messages)));
        let (mut sender, address) = select_ok(attempts).await.map(|(connected, _)| connected)?;
        self.introduce(number, &mut sender).await?;
        let (link, address) = (self.link(number), canonical(address));
        let before = link.address.lock().replace(address);
        link.messages.set(Some(sender.clone()));
        // What ended the last connection may have ended this one, too, without a notice.
        link.files.set(None);
        if before != Some(address) {
            before.into_iter().for_each(|before| link.candidates.lock().add(number, before));
            if let Err(error) = self.ledger.write_local(&[address_row(number, address)]) {
                tracing::debug!(%error, "cannot save the address of a node");
            }
        }
        Ok(sender)
    }

    /// Search for a node that does not answer at its address. Returns whether it was found. Only one search runs at a time.
    pub(super) async fn search(&self, number: u64) -> Result<bool> {
        let link = self.link(number);
        let Ok(_one_at_a_time) = link.searching.try_lock() else { return Ok(false) };
        let mut names: BTreeSet<String> = link.candidates.lock().all().map(|at| at.to_string()).collect();
        names.extend(self.names.of(&self.key_of(number)?));
        let tried = *link.address.lock();
        names.retain(|name| name.parse().ok().is_none_or(|address| Some(address) != tried));
        match self.reach_at(number, &names).await {
            Err(error) if error.kind == Kind::Unreachable => Ok(false),
            reached => reached.map(|_| true),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reporter_crowds_out_only_its_own_addresses() {
        let (mut candidates, at) = (Candidates::default(), |port| SocketAddr::from(([192, 0, 2, 1], port)));
        candidates.add(1, at(1));
        (2..=100).for_each(|port| candidates.add(2, at(port)));
        assert_eq!(Vec::from_iter(candidates.all()), [1, 100, 99, 98, 97].map(at));
    }
}
