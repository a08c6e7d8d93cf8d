//! The rows about stake: locked coins, agreements, readers and the allowance.

use std::ops::ControlFlow;

use borsh::{BorshDeserialize, BorshSerialize};

use super::{EntryVersion, Look, row, stored};
use crate::hash::{BucketId, Hash, TxId};
use crate::store::StoreError;
use crate::transaction::{NodeRecord, Nodes, Role};
use crate::voting::{DAY_US, DEFAULT_ALLOWANCE};
use crate::wallet::PublicKey;

/// The locked coins of a wallet.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Stake {
    pub(crate) version: EntryVersion,
    /// How many.
    pub coins: u64,
    /// The block that locked the first of them. Only a double signature above it burns them.
    pub height: u64,
    /// When their vote was given up, in microseconds since 1970 UTC.
    pub back_us: Option<u64>,
    /// The key whose double signature burns them, also after its machine has left.
    pub cosigner_key: [u8; 32],
}

/// The requests to which a machine has agreed.
#[derive(Debug, BorshSerialize, BorshDeserialize)]
pub(crate) struct Agreements {
    pub(crate) version: EntryVersion,
    /// They count as long as the row with the nodes has this hash.
    pub(crate) nodes: Hash,
    /// The id of each request, and the transaction that has agreed to it.
    pub(crate) list: Vec<(Hash, TxId)>,
}

impl Agreements {
    pub(crate) fn has(&self, request: &Hash) -> bool {
        self.list.iter().any(|(id, _)| id == request)
    }
}

/// Whether the nodes that `has_agreed` selects decide a request: more than two thirds of the stake, or all miners before there is any.
pub(crate) fn are_enough(nodes: &Nodes, has_agreed: impl Fn(&NodeRecord) -> bool) -> bool {
    if !nodes.is_staked() {
        return nodes.list.iter().filter(|node| node.role == Role::Miner).all(has_agreed);
    }
    nodes.have_quorum(has_agreed)
}

impl Look<'_> {
    pub(crate) fn stake(&self, wallet: &PublicKey) -> Result<Option<Stake>, StoreError> {
        self.row(&row::stake(wallet))
    }

    /// The coins that a double signature of this key burns, and their wallet.
    pub(crate) fn stake_of_key(&self, key: &[u8; 32]) -> Result<Option<(PublicKey, Stake)>, StoreError> {
        let mut found = Ok(None);
        self.0.scan(&[row::STAKE], &[row::STAKE], &mut |row, value| {
            found = stored::<Stake>(value)
                .and_then(|stake| Ok((stake.cosigner_key == *key).then_some((stored(&row[1..])?, stake))));
            if matches!(found, Ok(None)) { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        found
    }

    /// The hash of the row with the nodes.
    pub(crate) fn nodes_hash(&self) -> Result<Hash, StoreError> {
        Ok(Hash::of(&[&self.0.get(&row::nodes())?.unwrap_or_default()]))
    }

    /// The agreements of a wallet that still count.
    pub(crate) fn agreements(&self, wallet: &PublicKey) -> Result<Agreements, StoreError> {
        let nodes = self.nodes_hash()?;
        let found = self.row::<Agreements>(&row::agreements(wallet))?.filter(|found| found.nodes == nodes);
        Ok(found.unwrap_or(Agreements { version: EntryVersion::V1, nodes, list: Vec::new() }))
    }

    pub(crate) fn readers(&self, bucket: &BucketId) -> Result<Vec<PublicKey>, StoreError> {
        Ok(self.row::<(EntryVersion, Vec<PublicKey>)>(&row::readers(bucket))?.map(|(_, all)| all).unwrap_or_default())
    }

    pub(crate) fn allowance(&self) -> Result<u64, StoreError> {
        Ok(self.row::<(EntryVersion, u64)>(&row::allowance())?.map_or(DEFAULT_ALLOWANCE, |(_, bytes)| bytes))
    }

    /// What the node with this number has used of its allowance on the day of `time_us`. All other wallets have the number 0.
    pub(crate) fn used(&self, number: u64, time_us: u64) -> Result<u64, StoreError> {
        let found = self.row::<(EntryVersion, u64, u64)>(&row::used(number))?;
        Ok(found.filter(|(_, day, _)| *day == time_us / DAY_US).map_or(0, |(_, _, bytes)| bytes))
    }
}
