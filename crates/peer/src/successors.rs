//! Machines that greet this one although its chain does not list them. They may have joined while it was off, and their blocks prove
//! themselves.

use crate::connection::{Traffic, connect};
use crate::copying::decode;
use crate::keys::Expected;
use crate::link::{read, send};
use crate::{Links, Version, failed};
use axum::http::Method;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::net::{IpAddr, SocketAddr};
use wizefs_api::error::Result;
use wizefs_ledger::MAX_NODES;
use wizefs_ledger::stake::{FinalBlock, MAX_BLOCK_COST, cost, cost_of};

/// A key, and where it listens.
pub type Successor = ([u8; 32], SocketAddr);
pub(super) type Successors = Mutex<VecDeque<Successor>>;

impl Links {
    /// Note an unknown machine, if it claims later blocks of this chain. Each address has one place.
    pub fn note_successor(&self, key: [u8; 32], from: IpAddr, version: &Version) {
        let is_ahead =
            version.chain == self.ledger.chain_id().to_string() && version.height > self.ledger.tip().header.height;
        let from = from.to_canonical();
        let mut known = self.successors.lock();
        if is_ahead && known.len() < MAX_NODES && known.iter().all(|(_, address)| address.ip() != from) {
            known.push_back((key, SocketAddr::new(from, version.port)));
        }
    }

    pub fn next_successor(&self) -> Option<Successor> {
        self.successors.lock().pop_front()
    }

    /// Ask such a machine for the blocks after the last one here.
    pub async fn blocks_of(&self, (key, address): Successor) -> Result<Vec<FinalBlock>> {
        let (mut sender, _) = connect(&address.to_string(), &*self.keys()?, Expected::Key(key), Traffic::Files).await?;
        let path = format!("/peer/final?after={}", self.ledger.tip().header.height);
        decode(&read(send(&mut sender, Method::GET, &path, Vec::new()).await?).await?)
    }

    /// The answer to [`Links::blocks_of`].
    pub fn final_blocks(&self, after: u64) -> Result<Vec<FinalBlock>> {
        let mut blocks: Vec<FinalBlock> = Vec::new();
        let mut total: u64 = 0;
        for height in after.saturating_add(1)..=self.ledger.tip().header.height {
            let Some(block) = self.ledger.final_at(height).map_err(failed)? else { break };
            total += cost(0) + cost_of(&block.merged.transactions);
            blocks.push(block);
            if total >= MAX_BLOCK_COST {
                break;
            }
        }
        Ok(blocks)
    }
}
