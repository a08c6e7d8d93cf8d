//! Blocks on which the machines vote by stake: one proposes, all check it, and a certificate makes it final.

use std::io;

use borsh::{BorshDeserialize, BorshSerialize};

use super::adopt::Applied;
use super::*;
use crate::block::{CertificateKind, Header};
use crate::state::apply::{At, apply_or_void};
use crate::state::{Look, Memo, stored};
use crate::store::Read;
use crate::transaction::Envelope;
use crate::voters::{Certificate, Voters};
use crate::voting::{MAX_BLOCK_COST, cost, cost_of};

/// The rows of a block that stay free for each further lane, however many one transaction changes.
const RESERVED_ROWS: usize = 256;

/// Begins the keys of the rows of [`Column::Meta`] with the voters after a block that has changed them. Its height follows.
pub(crate) const VOTERS: &[u8] = b"voters";

pub(crate) fn voters_key(height: u64) -> Vec<u8> {
    [VOTERS, &height.to_be_bytes()].concat()
}

/// Key of the row of [`Column::Meta`] with the certificate of a block.
pub(crate) fn certificate_key(height: u64) -> Vec<u8> {
    [&b"certificate"[..], &height.to_be_bytes()].concat()
}

/// The voters since their last change.
pub(super) fn last_voters(read: &dyn Read) -> std::result::Result<Option<Voters>, StoreError> {
    let mut found = None;
    read.scan(Column::Meta, &voters_key(u64::MAX), Direction::Backward, &mut |key, value| {
        found = key.starts_with(VOTERS).then(|| stored(value));
        ControlFlow::Break(())
    })?;
    found.transpose()
}

/// The first transactions of a lane that together cost at most `room`.
pub(super) fn within(lane: &[Vec<u8>], mut room: u64) -> &[Vec<u8>] {
    let fits = |bytes: &&Vec<u8>| room.checked_sub(cost(bytes.len())).map(|left| room = left).is_some();
    &lane[..lane.iter().take_while(fits).count()]
}

/// A final block for a machine that has missed it. Without a certificate, it has the bytes of a [`MergedBlock`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FinalBlock {
    /// The block.
    pub merged: MergedBlock,
    /// It has one if the machines have voted on it by stake.
    pub certificate: Option<Certificate>,
}

impl FinalBlock {
    /// A block on which the machines have voted by stake.
    pub fn new(merged: MergedBlock, certificate: Certificate) -> FinalBlock {
        FinalBlock { merged, certificate: Some(certificate) }
    }
}

impl BorshSerialize for FinalBlock {
    fn serialize<W: io::Write>(&self, writer: &mut W) -> io::Result<()> {
        self.merged.serialize(writer)?;
        self.certificate.iter().try_for_each(|certificate| certificate.serialize(writer))
    }
}

impl BorshDeserialize for FinalBlock {
    fn deserialize_reader<R: io::Read>(reader: &mut R) -> io::Result<FinalBlock> {
        let merged = MergedBlock::deserialize_reader(reader)?;
        let certificate =
            merged.block.header.is_staked().then(|| Certificate::deserialize_reader(reader)).transpose()?;
        Ok(FinalBlock { merged, certificate })
    }
}

impl Ledger {
    /// Build and sign the next block from what applies in these lanes, without writing it. None if nothing applies. Each lane gets
    /// an equal share of the block, and what one does not need goes to the others. `now_us` is the clock of this node.
    ///
    /// Returns the block with the value on which the voters vote.
    ///
    /// # Errors
    /// [`LedgerError::Refused`] unless this node is a voter; or see [`LedgerError`].
    pub fn propose_for_vote(&self, lanes: &[&[Vec<u8>]], now_us: u64) -> Result<Option<(MergedBlock, Hash)>> {
        self.revive()?;
        let _sealer = self.sealer.lock();
        self.check_health()?;
        if !self.may_be_sealed_by(self.wallet.public(), CertificateKind::Stake) {
            return Err(LedgerError::Refused("this node has no vote".into()));
        }
        let mut lanes = lanes.iter().map(|lane| self.unsealed(lane)).collect::<Result<Vec<_>>>()?;
        lanes.sort_by_cached_key(|lane| cost_of(lane));
        let (sealed, time_us) = (Sealed(&*self.store), self.header_rules(CertificateKind::Stake).time_us(now_us));
        let (sealed, mut room) = (Memo::new(&sealed), MAX_BLOCK_COST);
        let mut applied = Applied::new(self.next_at(Some(time_us)));
        for (done, lane) in lanes.iter().enumerate() {
            let sharing = lanes.len() - done;
            room -= self.add_lane(&mut applied, &sealed, within(lane, room / sharing as u64), sharing)?;
        }
        if applied.taken.is_empty() {
            return Ok(None);
        }
        let signer = self.final_signer()?;
        let transactions = applied.taken.iter().map(|waiting| waiting.bytes.clone()).collect();
        let checked = self.lay_out(applied, signer.public(), CertificateKind::Stake)?;
        let block = Block::sign(Header { time_us, ..checked.header() }, &signer);
        let value = checked.value_of(&block.header);
        *self.checked.lock() = Some((block.clone(), checked));
        Ok(value.map(|value| (MergedBlock { block, transactions }, value)))
    }

    /// Add transactions until the lane has its share of the rows that are left for `sharing` lanes. Returns what they cost.
    fn add_lane(&self, applied: &mut Applied, sealed: &dyn View, lane: &[Vec<u8>], sharing: usize) -> Result<u64> {
        let (for_others, mut total) = (applied.rows_left - applied.rows_left / sharing, 0);
        let reserved = for_others.min(RESERVED_ROWS * (sharing - 1));
        applied.rows_left -= reserved;
        for (txid, transaction, bytes) in self.stated(lane) {
            if self.is_passed_over(&Layered { over: &applied.over, base: sealed }, applied.at, &transaction, bytes)? {
                continue;
            }
            match applied.add(sealed, txid, &transaction, bytes) {
                Ok(()) => total += cost(bytes.len()),
                Err(ApplyError::Store(error)) => return Err(self.unread(error)),
                // Another lane may have had a copy of it.
                Err(ApplyError::Spent(_)) => {}
                // Finding that may have taken long, and nobody pays for it. An honest node replaces or drops this one.
                Err(_) => break,
            }
            if applied.rows_left + reserved <= for_others {
                break;
            }
        }
        applied.rows_left += reserved;
        Ok(total)
    }

    /// Whether a transaction does not apply, but says nothing about those after it in its lane: a block or another lane has used its
    /// sequence number, or the other wallets have used up their allowance.
    fn is_passed_over(&self, view: &dyn View, at: At, transaction: &Transaction, bytes: &[u8]) -> Result<bool> {
        let is_used = match &transaction.envelope {
            Envelope::Authored(authored) => authored.sequence < self.read(Look(view).sequence(&authored.author))?,
            _ => false,
        };
        Ok(is_used || self.lacks_shared_allowance(view, at, transaction, bytes)?)
    }

    /// Whether the author is no node, and the allowance of all such wallets has no room for this transaction.
    pub(super) fn lacks_shared_allowance(
        &self,
        view: &dyn View,
        at: At,
        transaction: &Transaction,
        bytes: &[u8],
    ) -> Result<bool> {
        let (look, Some((author, time_us))) = (Look(view), transaction.author().zip(at.time_us)) else {
            return Ok(false);
        };
        let lacks = || {
            let is_full = look.used(0, time_us)?.saturating_add(cost(bytes.len())) > look.allowance()?;
            Ok(is_full && look.nodes()?.unwrap_or_default().of(&look.first_key(author)?).is_none())
        };
        self.read(lacks())
    }

    /// The transaction of a lane that a block would take first, if there is one now. A block with only that one is valid.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn first_applicable<'a>(&self, lane: &'a [Vec<u8>], now_us: u64) -> Result<Option<&'a Vec<u8>>> {
        let sealed = Sealed(&*self.store);
        let (sealed, at) =
            (Memo::new(&sealed), self.next_at(Some(self.header_rules(CertificateKind::Stake).time_us(now_us))));
        for bytes in within(self.unsealed(lane)?, MAX_BLOCK_COST) {
            let Ok(transaction) = Transaction::from_bytes(bytes) else { break };
            if self.is_passed_over(&sealed, at, &transaction, bytes)? {
                continue;
            }
            // Only this one is tried, and only if it is signed, because anybody can send a lane.
            let Some((txid, ..)) = self.stated(std::slice::from_ref(bytes)).pop() else { break };
            return match apply_or_void(&sealed, at, txid, &transaction) {
                Err(ApplyError::Store(error)) => Err(self.unread(error)),
                applied => Ok(applied.ok().map(|_| bytes)),
            };
        }
        Ok(None)
    }

    /// A lane without its first transactions that are in the log already, because it was sent before their block.
    fn unsealed<'a>(&self, lane: &'a [Vec<u8>]) -> Result<&'a [Vec<u8>]> {
        let mut rest = lane;
        while let Some((first, others)) = rest.split_first()
            && self.is_logged(&Transaction::id(first))?
        {
            rest = others;
        }
        Ok(rest)
    }

    /// The place of the next block, for the rules.
    pub(super) fn next_at(&self, time_us: Option<u64>) -> At {
        At { height: self.live.lock().tip.header.height + 1, time_us }
    }

    /// Check a proposed block completely, except for its time against the clock. Returns the value on which the voters vote.
    ///
    /// # Errors
    /// [`LedgerError::Refused`] if it is not a valid next block; or see [`LedgerError`].
    pub fn check_proposal(&self, merged: &MergedBlock) -> Result<Hash> {
        let value = if merged.block.header.is_staked() { self.check_and_keep(merged)? } else { None };
        value.ok_or_else(|| LedgerError::Refused("the block is not one for the next vote".into()))
    }

    /// The certificate of a block. None unless the machines have voted on it by stake.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub(crate) fn certificate(&self, height: u64) -> Result<Option<Certificate>> {
        let bytes = self.read(self.store.get(Column::Meta, &certificate_key(height)))?;
        self.read(bytes.as_deref().map(stored).transpose())
    }

    /// As [`Ledger::merged_at`], with the certificate of the block.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn final_at(&self, height: u64) -> Result<Option<FinalBlock>> {
        let Some(merged) = self.merged_at(height)? else { return Ok(None) };
        let missing = || self.unread(StoreError::Corrupt(format!("the certificate of block {height} is missing")));
        let certificate = merged.block.header.is_staked().then(|| self.certificate(height)?.ok_or_else(missing));
        Ok(Some(FinalBlock { certificate: certificate.transpose()?, merged }))
    }
}
