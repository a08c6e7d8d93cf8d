//! The host names and addresses that people gave for the nodes. Nodes tell them to one another, and look them up again when a node
//! does not answer at its last address.

use crate::{failed, with_port};
use parking_lot::Mutex;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::hex;
use wizefs_ledger::Ledger;

pub(super) const ROW: &[u8] = b"peer/names";
/// Maximum number of names of a node. The newest ones stay.
const MOST: usize = 4;
/// No host name with a port has more bytes.
const LONGEST: usize = 260;

/// For the key of each node, in hex: each `HOST:PORT`, and a number that is higher for newer ones.
pub(crate) type NameList = BTreeMap<String, BTreeMap<String, u64>>;

/// The names that this node knows.
pub(super) struct Names(Mutex<NameList>);

impl Names {
    pub(super) fn load(ledger: &Ledger) -> Names {
        let row = ledger.local(ROW).ok().flatten();
        Names(Mutex::new(row.and_then(|row| serde_json::from_slice(&row).ok()).unwrap_or_default()))
    }

    pub(super) fn all(&self) -> NameList {
        self.0.lock().clone()
    }

    /// Get the names of the node with this key.
    pub(super) fn of(&self, key: &[u8; 32]) -> Vec<String> {
        self.0.lock().get(&hex(key)).into_iter().flat_map(BTreeMap::keys).cloned().collect()
    }

    /// Add a name as the newest one of a node.
    pub(super) fn add(&self, ledger: &Ledger, key: &[u8; 32], name: &str) -> Result<()> {
        let newest = self.0.lock().get(&hex(key)).and_then(|names| names.values().copied().max());
        let names = BTreeMap::from([(name.to_owned(), newest.unwrap_or_default().saturating_add(1))]);
        self.save(ledger, [(&hex(key), &names)])?;
        ledger.sync().map_err(failed)
    }

    /// Add what another node knows about the nodes with these keys.
    pub(super) fn learn<'a>(
        &self,
        ledger: &Ledger,
        keys: impl Iterator<Item = &'a [u8; 32]>,
        theirs: &NameList,
    ) -> Result<()> {
        self.save(ledger, keys.filter_map(|key| theirs.get_key_value(&hex(key))))
    }

    fn save<'a>(
        &self,
        ledger: &Ledger,
        more: impl IntoIterator<Item = (&'a String, &'a BTreeMap<String, u64>)>,
    ) -> Result<()> {
        let mut known = self.0.lock();
        let mut new = known.clone();
        more.into_iter().for_each(|(key, names)| merge(new.entry(key.clone()).or_default(), names));
        if new == *known {
            return Ok(());
        }
        let row = serde_json::to_vec(&new).map_err(|e| Error::new(Kind::Internal, e.to_string()))?;
        *known = new;
        // A disk that hangs must not stop greetings.
        drop(known);
        ledger.write_local(&[(ROW.to_vec(), Some(row))]).map_err(failed)
    }
}

/// Add names to those of a node. The result does not depend on the order in which they arrive.
fn merge(known: &mut BTreeMap<String, u64>, more: &BTreeMap<String, u64>) {
    for (name, order) in more.iter().filter(|(name, _)| name.len() <= LONGEST && with_port(name).as_ref() == Some(name))
    {
        let newest = known.entry(name.clone()).or_default();
        *newest = (*newest).max(*order);
    }
    let mut names: Vec<_> = std::mem::take(known).into_iter().collect();
    names.sort_by_key(|(_, order)| Reverse(*order));
    known.extend(names.into_iter().take(MOST));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_agree_on_the_newest_names() {
        let list = |names: &[(&str, u64)]| names.iter().map(|(name, order)| ((*name).to_owned(), *order)).collect();
        let one: BTreeMap<_, _> = list(&[("a:1", 1), ("b:1", 2), ("c:1", 3), ("d:1", 4)]);
        let other: BTreeMap<_, _> =
            list(&[("a:1", 6), ("e:1", 5), ("no name", 9), (&format!("{}:1", "x".repeat(LONGEST)), 9)]);
        for order in [[&one, &other], [&other, &one]] {
            let mut known = BTreeMap::new();
            order.into_iter().for_each(|more| merge(&mut known, more));
            assert_eq!(known, list(&[("a:1", 6), ("c:1", 3), ("d:1", 4), ("e:1", 5)]));
        }
    }
}
