//! Since when each machine is a reader of a private bucket. It gets no content that had left the bucket before.

use super::Readers;
use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use wizefs_api as api;
use wizefs_api::error::{Error, Result};
use wizefs_datadir::root::rows;
use wizefs_ledger::stake::Action;
use wizefs_ledger::{Body, BucketId, Nodes, PublicKey, Transaction, TreePath};
use wizefs_peer::Wanted;

/// The private row with [`Removals`].
const REMOVALS: &[u8] = b"peer/removals";

#[derive(Default, BorshSerialize, BorshDeserialize)]
struct Namings {
    /// The position in the log up to which the history was read.
    end: u64,
    /// For each reader, the indexes of the statements that have named it without a break. `None` if there is no statement.
    readers: Option<BTreeMap<PublicKey, Vec<u64>>>,
    /// The key that has signed the last one.
    author: Option<PublicKey>,
}

/// When wallets were last removed from the nodes. A recovery does not count.
#[derive(Default, BorshSerialize, BorshDeserialize)]
struct Removals {
    /// The number of the newest node then. A removal matters only after its machine has joined again.
    last: u64,
    indexes: BTreeMap<PublicKey, u64>,
}

impl Readers {
    fn namings(&self, id: &BucketId) -> Result<Namings> {
        let key = rows::namings(id);
        let row = self.ledger.local(&key)?;
        let mut namings: Namings = row.and_then(|row| borsh::from_slice(&row).ok()).unwrap_or_default();

        let start = namings.end;
        self.visit_final(id, Some(start), &mut |logged| {
            let index = logged.index.unwrap_or_default();
            if let Some(Body::Action(Action::Readers { wallets, .. })) =
                logged.transaction.as_ref().and_then(Transaction::body)
            {
                namings.author = logged.transaction.as_ref().and_then(Transaction::author).copied();
                let readers = namings.readers.get_or_insert_default();
                readers.retain(|wallet, _| wallets.contains(wallet));
                for wallet in wallets {
                    readers.entry(*wallet).or_default().push(index);
                }
            }
            namings.end = index + 1;
            ControlFlow::Continue(())
        })?;

        if namings.end > start {
            // On a full disk, the next call reads the history again.
            drop(self.ledger.write_local(&[(key, borsh::to_vec(&namings).ok())]));
        }
        Ok(namings)
    }

    fn removals(&self) -> Result<Removals> {
        let ledger = &self.ledger;
        let last = ledger.nodes().unwrap_or_default().last;
        let cached: Option<Removals> = ledger.local(REMOVALS)?.and_then(|row| borsh::from_slice(&row).ok());
        if let Some(cached) = cached.filter(|cached| cached.last == last) {
            return Ok(cached);
        }

        let mut removals = Removals { last, ..Removals::default() };
        let mut before = Nodes::default();
        for (index, body) in ledger.membership_entries()? {
            let Body::Nodes(after) = body else { continue };
            let gone =
                before.list.iter().filter(|node| after.epoch == before.epoch && after.of(&node.wallet).is_none());
            removals.indexes.extend(gone.map(|node| (node.wallet, index)));
            before = after;
        }
        // On a full disk, the next call reads the log again.
        drop(ledger.write_local(&[(REMOVALS.to_vec(), borsh::to_vec(&removals).ok())]));
        Ok(removals)
    }

    /// The wallets of the readers, each with the position in the log since which it is one. A machine that was removed must be named again.
    pub(crate) fn named(&self, id: &BucketId) -> Result<BTreeMap<PublicKey, u64>> {
        let mut named: BTreeMap<PublicKey, u64> = BTreeMap::new();
        if self.ledger.readers(id)?.is_empty() {
            return Ok(named);
        }

        let removals = self.removals()?;
        for (wallet, indexes) in self.namings(id)?.readers.unwrap_or_default() {
            if let Some(since) = indexes.into_iter().find(|index| Some(index) > removals.indexes.get(&wallet)) {
                named.insert(wallet, since);
            }
        }
        Ok(named)
    }

    /// Whether the home that has last named the readers has included itself.
    pub(super) fn has_named_itself(&self, id: &BucketId) -> Result<bool> {
        let ledger = &self.ledger;
        if ledger.readers(id)?.is_empty() {
            return Ok(false);
        }
        let Namings { readers: Some(readers), author: Some(author), .. } = self.namings(id)? else { return Ok(false) };
        Ok(readers.contains_key(&ledger.first_key(&author)?))
    }

    pub(super) fn were_ever_named(&self, id: &BucketId) -> Result<bool> {
        Ok(self.namings(id)?.readers.is_some())
    }

    /// The position in the log from which the node with this number may have the contents of a bucket. A home gets all.
    pub(crate) fn since(&self, id: &BucketId, number: u64) -> Result<u64> {
        if !self.is_private(id)? || self.successors.lock().get(id) == Some(&number) {
            return Ok(0);
        }

        let nodes = self.ledger.nodes().unwrap_or_default();
        let Some(node) = nodes.get(number) else { return Ok(u64::MAX) };
        if self.catalog.bucket_by_id(id)?.1.record.owner == node.wallet {
            return Ok(0);
        }
        Ok(self.named(id)?.get(&node.wallet).copied().unwrap_or(u64::MAX))
    }

    /// Whether the reader with this number may have a content.
    pub(crate) fn may_have(&self, id: &BucketId, number: u64, path: &TreePath, wanted: Wanted) -> Result<bool> {
        let ledger = &self.ledger;
        let is_it = |entry: Option<wizefs_ledger::Entry>| {
            entry.and_then(|entry| entry.hashed()) == Some((wanted.size, wanted.blake3))
        };
        if !self.is_private(id)? || is_it(ledger.entry(id, path)?) {
            return Ok(true);
        }
        let since = self.since(id, number)?;
        if since == 0 {
            return Ok(true);
        }

        let past = self.past_of(id)?;
        let puts = past.puts_with_hash(ledger, &api::hex(&wanted.blake3))?;
        // The parts of a manifest have no put.
        if puts.last().is_none_or(|last| *last >= since) {
            return Ok(true);
        }

        let since = since.min(past.end());
        let was_at = |path: &TreePath| past.entry(ledger, since, path).map(is_it).map_err(Error::from);
        for index in puts.into_iter().rev() {
            for event in past.events_at(ledger, index)? {
                if let Some(path) = past.document_path(ledger, since, event.document)?
                    && was_at(&path)?
                {
                    return Ok(true);
                }
            }
        }
        was_at(path)
    }
}
