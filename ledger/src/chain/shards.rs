//! Questions about the shards of this chain, and the anchors that this chain offers as a shard.

use super::*;
use crate::codec::Label;
use crate::state::shard::Shard;
use crate::state::{Look, row, stored};
use crate::transaction::shard::Anchor;

impl Ledger {
    /// The shard with this name, after the last block.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn shard(&self, name: &Label) -> Result<Option<Shard>> {
        self.read(Look(&Sealed(&*self.store)).row(&row::shard(name)))
    }

    /// The name of the shard that has the log `origin`, after the last block.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn shard_name(&self, origin: &str) -> Result<Option<Label>> {
        self.read(Look(&Sealed(&*self.store)).row(&row::shard_name(origin)))
    }

    /// All shards after the last block, by their names.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn shards(&self) -> Result<Vec<Shard>> {
        let mut found = Vec::new();
        self.read(scan_prefix(&*self.store, Column::State, &[row::SHARD], &mut |_, value| {
            found.push(stored(value));
            ControlFlow::Continue(())
        }))?;
        self.read(found.into_iter().collect())
    }

    /// The names of all shards after the last block.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn shard_names(&self) -> Result<Vec<Label>> {
        let mut found = Vec::new();
        self.read(scan_prefix(&*self.store, Column::State, &[row::SHARD], &mut |key, _| {
            found.extend(str::from_utf8(&key[1..]).ok().and_then(|name| Label::new(name).ok()));
            ControlFlow::Continue(())
        }))?;
        Ok(found)
    }

    /// The first anchor of a shard with these restarts whose log has at least `size` entries, and the size of the anchor before it.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn first_anchor(&self, name: &Label, restarts: u32, size: u64) -> Result<Option<(TxId, u64)>> {
        let nearest = |size: u64, direction: Direction| {
            let (from, mut found) = (index::anchor_key(name, restarts, size), None);
            self.read(self.store.scan(Column::Index, &from, direction, &mut |key, value| {
                let size = key.strip_prefix(&from[..from.len() - 8]).and_then(index::index_in);
                found = size.map(|size| stored::<u64>(value).map(|index| (size, index)));
                ControlFlow::Break(())
            }))?;
            self.read(found.transpose())
        };
        let Some((size, index)) = nearest(size, Direction::Forward)? else { return Ok(None) };
        let previous = nearest(size.saturating_sub(1), Direction::Backward)?.map_or(0, |(size, _)| size);
        Ok(self.transaction_at(index)?.map(|logged| (logged.txid, previous)))
    }

    /// The key with which all machines of this chain speak to its main chain.
    pub fn link_key(&self) -> LogKey {
        self.log_key.derived("shard")
    }

    /// The anchor of the last block, for a main chain that has `old` entries of this log. `voters` are those that it knows.
    ///
    /// # Errors
    /// [`LedgerError::Refused`] if the log is shorter, or its last block does not follow from these voters.
    pub fn anchor(&self, restarts: u32, old: u64, voters: Option<Hash>) -> Result<Anchor> {
        let tip = self.tip();
        let stated = self.checkpoint_of(&tip);
        let checkpoint = match voters {
            None => stated.sign(&self.log_key) + &self.stake_line(&tip)?,
            Some(voters) => format!("{}\n{}", stated.text(), self.stake_line_since(&tip, voters)?),
        };
        Ok(Anchor { restarts, checkpoint, path: self.consistency_proof(old, stated.size)?.path })
    }
}
