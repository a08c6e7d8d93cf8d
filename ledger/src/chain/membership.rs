//! Finds the entries of the log that tie a key to the name of a node.

use super::*;
use crate::transaction::Body;

/// Where an authored transaction has the tag of its body.
const TAG_OFFSET: usize = 130;
/// The tags of [`Body::Nodes`] and [`Body::Rotate`].
const TAGS: [u8; 2] = [16, 23];

impl Ledger {
    /// The numbers of the nodes that are marked as roaming.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn roaming(&self) -> Result<std::collections::BTreeSet<u64>> {
        let mut numbers = std::collections::BTreeSet::new();
        for node in self.nodes().filter(crate::Nodes::has_rules_4).unwrap_or_default().list {
            let mark = self.value(&crate::voting::records::roaming_key(&node.wallet))?;
            numbers.extend(mark.map(|_| node.number));
        }
        Ok(numbers)
    }

    /// All lists of nodes and all rotations of keys, oldest first, each with its index. They have no index rows, so this scans the log.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn membership_entries(&self) -> Result<Vec<(u64, Body)>> {
        let mut found: Vec<(u64, Body)> = Vec::new();
        self.read(self.store.scan(Column::Transactions, &[], Direction::Forward, &mut |key, bytes| {
            // An erased entry does not decode, and may have any byte there.
            if bytes.get(TAG_OFFSET).is_some_and(|tag| TAGS.contains(tag))
                && let Ok(transaction) = Transaction::from_bytes(bytes)
                && let Some(body @ (Body::Nodes(_) | Body::Rotate(_))) = transaction.body()
                && let Ok(index) = key.try_into()
            {
                found.push((u64::from_be_bytes(index), body.clone()));
            }
            ControlFlow::Continue(())
        }))?;
        Ok(found)
    }
}
