//! Checkpoints with the line that shows who has signed their block.

use super::certified::{VOTERS, voters_key};
use super::*;
use crate::checkpoint::origin;
use crate::stake_key::{Change, StakeKey, StakeLine};
use crate::state::stored;
use crate::voters::Voters;

impl Ledger {
    /// The one line of policy that checks the proofs of this chain. None unless the machines vote by stake.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn stake_key(&self) -> Result<Option<StakeKey>> {
        let first = self.voters_until(self.tip().header.height)?.into_iter().next();
        Ok(first.map(|(_, voters)| StakeKey { origin: origin(&self.chain), voters: voters.hash() }))
    }

    /// All voters from the switch until after a block, each with the block that has brought them.
    fn voters_until(&self, height: u64) -> Result<Vec<(u64, Voters)>> {
        let mut rows = Vec::new();
        self.read(self.store.scan(Column::Meta, &voters_key(height), Direction::Backward, &mut |key, value| {
            let Some(height) = key.strip_prefix(VOTERS).and_then(|rest| rest.try_into().ok()) else {
                return ControlFlow::Break(());
            };
            rows.push(stored::<Voters>(value).map(|voters| (u64::from_be_bytes(height), voters)));
            ControlFlow::Continue(())
        }))?;
        let rows: Vec<(u64, Voters)> = self.read(rows.into_iter().collect())?;
        let mut since_switch: Vec<_> = rows.into_iter().take_while(|(_, voters)| !voters.list.is_empty()).collect();
        since_switch.reverse();
        Ok(since_switch)
    }

    /// The first block with a certificate whose log has an entry, if there is one.
    pub(super) fn first_certified(&self, index: u64) -> Result<Option<Block>> {
        let (tip, Some(own)) = (self.tip().header.height, self.block_of(index)?) else { return Ok(None) };
        let after_switch = self.voters_until(tip)?.first().map_or(0, |(height, _)| height + 1);
        let block = if own.header.height < after_switch { self.block(after_switch)? } else { Some(own) };
        Ok(block.filter(|block| block.header.is_staked() && block.header.height <= tip))
    }

    /// The line for the checkpoint after a block. It is empty unless the block has a certificate.
    pub(super) fn stake_line(&self, block: &Block) -> Result<String> {
        if !block.header.is_staked() {
            return Ok(String::new());
        }
        self.line_from(block, self.voters_until(block.header.height.saturating_sub(1))?)
    }

    /// As [`Ledger::stake_line`], for somebody who knows the voters with this hash. It has only the changes since then.
    pub(super) fn stake_line_since(&self, block: &Block, known: Hash) -> Result<String> {
        let mut all = self.voters_until(block.header.height.saturating_sub(1))?;
        match all.iter().position(|(_, voters)| voters.hash() == known).filter(|_| block.header.is_staked()) {
            Some(at) => self.line_from(block, all.split_off(at)),
            None => {
                Err(LedgerError::Refused("the voters that the main chain knows have not signed the last block".into()))
            }
        }
    }

    fn line_from(&self, block: &Block, voters: Vec<(u64, Voters)>) -> Result<String> {
        let height = block.header.height;
        let missing = || self.unread(StoreError::Corrupt(format!("the voters of block {height} cannot be proven")));
        let mut before = voters.into_iter();
        let (_, first) = before.next().ok_or_else(missing)?;
        let change = |(height, voters): (u64, Voters)| {
            let (block, certificate) = self.block(height)?.zip(self.certificate(height)?).ok_or_else(missing)?;
            Ok(Change { height, block: block.hash(), certificate, voters })
        };
        let changes: Vec<Change> = before.map(change).collect::<Result<_>>()?;
        let next_voters = match self.read(self.store.get(Column::Meta, &voters_key(height)))? {
            Some(row) => self.read(stored::<Voters>(&row))?.hash(),
            None => changes.last().map_or(&first, |change| &change.voters).hash(),
        };
        let certificate = self.certificate(height)?.ok_or_else(missing)?;
        Ok(StakeLine { first, changes, header: block.header.clone(), next_voters, certificate }.to_text())
    }
}
