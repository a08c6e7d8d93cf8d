//! The keys of wallets. A wallet is known by its first key forever, and only its newest key signs.

use borsh::{BorshDeserialize, BorshSerialize};

use super::{EntryVersion, Look, row};
use crate::address::AddressHash;
use crate::handover::Handover;
use crate::store::StoreError;
use crate::wallet::PublicKey;

/// One key of a wallet that has had several.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct KeyRecord {
    pub(crate) version: EntryVersion,
    /// The wallet's first key.
    pub(crate) first: PublicKey,
    /// The handover that retired this key.
    pub(crate) retired: Option<Handover>,
}

impl Look<'_> {
    pub(crate) fn key(&self, address: &AddressHash) -> Result<Option<KeyRecord>, StoreError> {
        self.row(&row::key(address))
    }

    /// The first key of the wallet that has or had `key`.
    pub(crate) fn first_key(&self, key: &PublicKey) -> Result<PublicKey, StoreError> {
        Ok(self.key(&key.address())?.map_or(*key, |record| record.first))
    }

    /// The address of the wallet that has or had a key with this address.
    pub(crate) fn first_address(&self, address: &AddressHash) -> Result<AddressHash, StoreError> {
        Ok(self.key(address)?.map_or(*address, |record| record.first.address()))
    }

    /// As [`Look::first_key`], but none if `key` is retired.
    pub(crate) fn signs_for(&self, key: &PublicKey) -> Result<Option<PublicKey>, StoreError> {
        Ok(self.key(&key.address())?.map_or(Some(*key), |record| record.retired.is_none().then_some(record.first)))
    }

    /// The handovers from the key with this address on, in order.
    pub(crate) fn handovers_from(&self, mut address: AddressHash) -> Result<Vec<Handover>, StoreError> {
        let mut handovers: Vec<Handover> = Vec::new();
        while let Some(handover) = self.key(&address)?.and_then(|record| record.retired) {
            if handovers.contains(&handover) {
                return Err(StoreError::Corrupt("the keys of a wallet form a cycle".into()));
            }
            address = handover.new.address();
            handovers.push(handover);
        }
        Ok(handovers)
    }

    /// The key that signs for the wallet that has or had `key`.
    pub(crate) fn present_key(&self, key: &PublicKey) -> Result<PublicKey, StoreError> {
        Ok(self.handovers_from(key.address())?.last().map_or(*key, |last| last.new))
    }
}
