//! Which connections the port keeps. Each node of the chain has its own places, so that neither strangers nor other nodes can keep it
//! out. A new connection always gets a place, and an older one gives way.

use parking_lot::Mutex;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::Arc;
use tokio::sync::oneshot;

/// Maximum number of connections of one node. It needs one for messages and one for files.
const OF_NODE: usize = 16;
/// Maximum number of all other connections, including those that have not shown a key yet.
const OF_STRANGERS: usize = 64;

/// For whom a connection counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Holder {
    /// The node with this key.
    Node([u8; 32]),
    /// Somebody in this network.
    Stranger(IpAddr),
}

impl Holder {
    /// With IPv6, one machine usually has all addresses that begin with the same 64 bits.
    pub(super) fn stranger(address: IpAddr) -> Holder {
        Holder::Stranger(match address.to_canonical() {
            IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
            address => address,
        })
    }

    fn shares_places_with(self, other: Holder) -> bool {
        self == other || matches!((self, other), (Holder::Stranger(_), Holder::Stranger(_)))
    }
}

#[derive(Default)]
struct Table {
    last: u64,
    /// The connections, oldest first. Dropping the sender ends one.
    taken: BTreeMap<u64, (Holder, oneshot::Sender<()>)>,
}

impl Table {
    /// If the places that `holder` uses are overfull, end the oldest connection of whoever has the most of them.
    fn make_room(&mut self, holder: Holder) {
        let mut rivals: BTreeMap<Holder, (usize, Reverse<u64>)> = BTreeMap::new();
        for (number, (rival, _)) in self.taken.iter().filter(|(_, (other, _))| holder.shares_places_with(*other)) {
            rivals.entry(*rival).or_insert((0, Reverse(*number))).0 += 1;
        }
        let most = if matches!(holder, Holder::Node(_)) { OF_NODE } else { OF_STRANGERS };
        let is_overfull = rivals.values().map(|(count, _)| count).sum::<usize>() > most;
        if let Some((_, Reverse(oldest))) = rivals.into_values().max().filter(|_| is_overfull) {
            self.taken.remove(&oldest);
        }
    }
}

/// The places of one port.
#[derive(Default)]
pub(super) struct Places(Arc<Mutex<Table>>);

impl Places {
    /// Give a new connection a place. The receiver completes when it must give way.
    pub(super) fn take(&self, holder: Holder) -> (Place, oneshot::Receiver<()>) {
        let (mut table, (keep, lost)) = (self.0.lock(), oneshot::channel());
        table.last += 1;
        let number = table.last;
        table.taken.insert(number, (holder, keep));
        table.make_room(holder);
        (Place { table: Arc::clone(&self.0), number }, lost)
    }
}

/// The place of one connection. Dropping it makes the place free.
pub(super) struct Place {
    table: Arc<Mutex<Table>>,
    number: u64,
}

impl Place {
    /// Count the connection for this holder from now on.
    pub(super) fn pass_to(&self, holder: Holder) {
        let mut table = self.table.lock();
        if let Some((own, _)) = table.taken.get_mut(&self.number).filter(|(own, _)| *own != holder) {
            *own = holder;
            table.make_room(holder);
        }
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        self.table.lock().taken.remove(&self.number);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    type Connection = (Place, oneshot::Receiver<()>);

    fn connect(places: &Places, address: &str) -> Connection {
        places.take(Holder::stranger(address.parse().unwrap()))
    }

    fn open(connections: &mut [Connection]) -> Vec<usize> {
        let is_open = |(_, lost): &mut Connection| lost.try_recv() == Err(oneshot::error::TryRecvError::Empty);
        connections.iter_mut().map(is_open).enumerate().filter_map(|(at, is_open)| is_open.then_some(at)).collect()
    }

    #[test]
    fn a_flood_from_one_network_ends_only_its_own_connections() {
        let places = Places::default();
        let mut others = [connect(&places, "::ffff:192.0.2.1"), connect(&places, "2001:db8:0:1::1")];
        let mut flood: Vec<_> = (0..200).map(|host| connect(&places, &format!("2001:db8::{host}"))).collect();
        assert_eq!(open(&mut others), [0, 1]);
        assert_eq!(open(&mut flood), Vec::from_iter(200 - (OF_STRANGERS - 2)..200));
        drop((others, flood));
        assert!(places.0.lock().taken.is_empty());
    }

    #[test]
    fn a_node_takes_only_its_own_places() {
        let places = Places::default();
        let of_node = |key| {
            let connection = connect(&places, "192.0.2.1");
            connection.0.pass_to(Holder::Node([key; 32]));
            connection
        };
        let mut honest = [of_node(1)];
        let mut greedy: Vec<_> = (0..100).map(|_| of_node(2)).collect();
        let mut strangers: Vec<_> = (0..100).map(|host| connect(&places, &format!("192.0.2.{host}"))).collect();
        assert_eq!(open(&mut honest), [0]);
        assert_eq!(open(&mut greedy), Vec::from_iter(100 - OF_NODE..100));
        assert_eq!(open(&mut strangers), Vec::from_iter(100 - OF_STRANGERS..100));
    }
}
