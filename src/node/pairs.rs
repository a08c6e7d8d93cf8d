//! Keys and values on the chain, for programs that need a few words on all nodes.

use super::{Node, errors};
use crate::error::{Error, Kind, Result};
use wizefs_ledger::{Draft, Pair, Statement};

impl Node {
    /// Get the value of a key. With `newest`, the result includes everything that was final on any node before this
    /// call.
    ///
    /// # Errors
    /// [`Kind::NotFinal`] with `newest`, if a majority of the nodes is not reachable.
    pub fn value(&self, key: &[u8], newest: bool) -> Result<Option<Vec<u8>>> {
        if newest {
            self.have_newest()?;
        }
        let stored = self.ledger.value(key).map_err(errors::ledger)?;
        Ok(stored.map(|stored| stored.value))
    }

    /// Set or remove the values of keys. The change is final when this returns.
    ///
    /// # Errors
    /// [`Kind::Usage`] for a key or value that is too long; [`Kind::NotFinal`].
    pub fn set_values(&self, pairs: &[(&[u8], Option<&[u8]>)]) -> Result<()> {
        let mut drafts = Vec::new();
        for (key, value) in pairs {
            let time_us = jiff::Timestamp::now().as_microsecond().unsigned_abs();
            let parts = Pair::setting(key, *value).map_err(|what| Error::new(Kind::Usage, what))?;
            drafts.extend(parts.into_iter().map(|pair| Draft { time_us, statement: Statement::KeyValue(pair) }));
        }
        self.ledger.submit_own(drafts, &[]).map_err(errors::ledger)?;
        self.seal()
    }

    /// Whether this node is the master, which merges the transactions of all nodes. A node that is alone always is the
    /// master.
    pub fn is_master(&self) -> bool {
        self.peering.cluster().is_none_or(|cluster| cluster.master() == Some(cluster.number()))
    }
}
