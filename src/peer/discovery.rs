//! Where the other nodes are. Each has one address, at which connections are opened. If it does not answer there, it is searched for
//! under its names, and at the addresses that it or other nodes reported.

use super::connection::{Sender, Traffic, connect};
use super::keys::Expected;
use super::{Links, Version};
use crate::error::{Error, Kind, Result};
use futures_util::future::select_ok;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::ops::ControlFlow;
use wizefs_ledger::Row;

const ADDRESSES: &[u8] = b"peer/address/";
/// Maximum number of other addresses at which a node is searched for.
const MOST_CANDIDATES: usize = 8;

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
    pub(crate) fn found(&self, number: u64, address: SocketAddr) {
        match self.link(number).messages.get() {
            Some(_) => self.add_candidate(number, address),
            None => self.set_address(number, address),
        }
    }

    fn set_address(&self, number: u64, address: SocketAddr) {
        let address = canonical(address);
        let before = self.link(number).address.lock().replace(address);
        if before == Some(address) {
            return;
        }
        before.into_iter().for_each(|before| self.add_candidate(number, before));
        if let Err(error) = self.ledger.write_local(&[address_row(number, address)]) {
            tracing::debug!(%error, "cannot save the address of a node");
        }
    }

    fn add_candidate(&self, number: u64, address: SocketAddr) {
        let address = canonical(address);
        let link = self.link(number);
        let mut candidates = link.candidates.lock();
        candidates.retain(|known| *known != address);
        candidates.insert(0, address);
        candidates.truncate(MOST_CANDIDATES);
    }

    /// Note the names and addresses that the node `from` reported.
    pub(super) fn learn_addresses(&self, from: u64, version: &Version) {
        version.listen.into_iter().for_each(|address| self.add_candidate(from, address));
        for (number, address) in &version.addresses {
            let is_known = self.link(*number).address.lock().is_some();
            if is_known { self.add_candidate(*number, *address) } else { self.set_address(*number, *address) }
        }
        if let Err(error) = self.names.learn(&self.ledger, &version.names) {
            tracing::debug!(%error, "cannot save the names of the nodes");
        }
    }

    /// Get the known addresses, by node number.
    pub(crate) fn addresses(&self) -> BTreeMap<u64, SocketAddr> {
        let links = self.links.lock();
        links.iter().filter_map(|(number, link)| Some((*number, (*link.address.lock())?))).collect()
    }

    /// Remember that the node with this key can be reached at `HOST:PORT`. All nodes learn it with the next greetings.
    ///
    /// # Errors
    /// The ledger cannot be written.
    pub(crate) fn add_name(&self, key: &[u8; 32], name: &str) -> Result<()> {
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
    pub(crate) async fn reach_at(&self, number: u64, names: &BTreeSet<String>) -> Result<Sender> {
        if names.is_empty() {
            return Err(unknown_address(number));
        }
        let attempts = names.iter().map(|name| Box::pin(self.connect(number, name, Traffic::Messages)));
        let (mut sender, address) = select_ok(attempts).await.map(|(connected, _)| connected)?;
        self.introduce(number, &mut sender).await?;
        let link = self.link(number);
        link.messages.set(Some(sender.clone()));
        // What ended the last connection may have ended this one, too, without a notice.
        link.files.set(None);
        self.set_address(number, address);
        Ok(sender)
    }

    /// Search for a node that does not answer at its address. Returns whether it was found. Only one search runs at a time.
    pub(super) async fn search(&self, number: u64) -> Result<bool> {
        let link = self.link(number);
        let Ok(_one_at_a_time) = link.searching.try_lock() else { return Ok(false) };
        let mut names: BTreeSet<String> = link.candidates.lock().iter().map(ToString::to_string).collect();
        names.extend(self.names.of(&self.key_of(number)?));
        let tried = *link.address.lock();
        names.retain(|name| name.parse().ok().is_none_or(|address| Some(address) != tried));
        match self.reach_at(number, &names).await {
            Err(error) if error.kind == Kind::Unreachable => Ok(false),
            reached => reached.map(|_| true),
        }
    }
}
