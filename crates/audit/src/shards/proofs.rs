//! Moves the proofs of a shard to an anchored checkpoint, which then carries the proof of its anchor.
//!
//! This happens to finished proofs, so the core knows no shards.

use super::Shards;
use super::anchors::{Goal, ROWS};
use super::uplink::{TIMEOUT, Uplink};
use super::wire::Proven;
use std::ops::ControlFlow;
use std::time::Instant;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::warning::{self, Warning};
use wizefs_evidence::proof_check::dated_part;
use wizefs_ledger::shard::ProvenAnchor;
use wizefs_ledger::stake::StakeKey;
use wizefs_ledger::{Checkpoint, ConsistencyFile, ProofFile};
use wizefs_storage::chain::consensus::Consensus;
use wizefs_stores::notes::MAIN_CHAIN;

fn size_of(note: &str) -> Result<u64> {
    Ok(Checkpoint::unchecked(note).map_err(|e| Error::new(Kind::LedgerDamaged, e.to_string()))?.size)
}

impl Shards {
    /// Add an anchor to a proof and its state proof, or to one alone. They have one checkpoint. With `newest`, no earlier checkpoint is
    /// taken while the main chain answers. If there is no anchor, they stay as they are, and this returns a warning.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub(crate) fn anchor_proofs<'t>(
        &self,
        texts: impl IntoIterator<Item = &'t mut String>,
        newest: bool,
    ) -> Result<Option<Warning>> {
        let Some(uplink) = Uplink::with_newest_key(self)? else { return Ok(None) };
        let texts: Vec<_> = texts.into_iter().filter_map(|text| Some((dated_part(text)?, text))).collect();
        let Some((last, _)) = texts.iter().max_by_key(|(dated, _)| dated.index) else { return Ok(None) };
        let (needed, own) = (last.index + 1, size_of(&last.checkpoint)?);
        let note = match uplink.anchored_note(needed, own, newest) {
            Ok(note) => note,
            Err(error) => return Ok(Some(warning::proof_not_anchored(&error))),
        };
        let size = size_of(&note)?;
        // Witnesses confirm no earlier checkpoint. A single proof can carry that anchor beside its own checkpoint.
        if newest && size < own && texts.len() == 1 {
            return Ok(None);
        }
        for (dated, text) in texts {
            let start = text.strip_suffix(&dated.to_text()).map(str::len);
            let start = start.ok_or_else(|| Error::new(Kind::Internal, "a proof does not end with its checkpoint"))?;
            let path = self.ledger.inclusion_proof(dated.index, size)?.path;
            text.replace_range(start.., &ProofFile { path, checkpoint: note.clone(), ..dated }.to_text());
        }
        Ok(None)
    }

    /// Make sure that this machine has the first anchor with at least this size, if it is a shard.
    pub(crate) fn have_anchor(&self, size: u64) -> Result<()> {
        match Uplink::with_newest_key(self)? {
            Some(uplink) => uplink.first_anchor(size, Instant::now() + TIMEOUT).map(drop),
            None => Ok(()),
        }
    }

    /// The first stored anchor with at least this size, of each main chain that this log has ever had, oldest first.
    pub(crate) fn first_anchors(&self, size: u64) -> Result<Vec<ProvenAnchor>> {
        let ledger = &self.ledger;
        let first_row = |prefix: &[u8], from: &[u8]| {
            let mut first: Option<(Vec<u8>, Vec<u8>)> = None;
            let scanned = ledger.local_scan_from(prefix, from, &mut |key, value| {
                first = Some((key.to_vec(), value.to_vec()));
                ControlFlow::Break(())
            });
            scanned.map(|()| first).map_err(Error::from)
        };

        let mut anchors: Vec<ProvenAnchor> = Vec::new();
        let mut from = MAIN_CHAIN.as_bytes().to_vec();
        while let Some((key, _)) = first_row(MAIN_CHAIN.as_bytes(), &from)? {
            // All origins have the same length, and '0' follows '/'.
            let chain = &key[..key.len().min(MAIN_CHAIN.len() + super::own_origin(&self.ledger).len())];
            from = [chain, b"0"].concat();

            let rows = [chain, b"/", ROWS.as_bytes(), b"/"].concat();
            if let Some((_, row)) = first_row(&rows, &[&rows[..], &size.to_be_bytes()].concat())?
                && let Ok(Proven { proof, .. }) = serde_json::from_slice(&row)
                && let Some(anchor) = ProvenAnchor::parse(&proof)
                && ledger.log_root(anchor.checkpoint.size)? == Some(anchor.checkpoint.root)
            {
                anchors.push(anchor);
            }
        }
        anchors.sort_by_key(|anchor| anchor.checkpoint.size);
        Ok(anchors)
    }

    /// As [`Shards::anchor_proofs`], for the proof that this log has only grown.
    pub(crate) fn anchor_growth(&self, text: &mut String) -> Result<Option<Warning>> {
        let (Some(uplink), Ok(growth)) = (Uplink::with_newest_key(self)?, ConsistencyFile::parse(text)) else {
            return Ok(None);
        };
        let own = size_of(&growth.checkpoint)?;
        let checkpoint = match uplink.anchored_note(own, own, true) {
            Ok(note) => note,
            Err(error) => return Ok(Some(warning::proof_not_anchored(&error))),
        };
        let path = self.ledger.consistency_proof(growth.old, size_of(&checkpoint)?)?.path;
        *text = ConsistencyFile { path, checkpoint, ..growth }.to_text();
        Ok(None)
    }
}

impl Uplink<'_> {
    /// A signed checkpoint with its anchor. It has `needed` entries or more. `own` is the size that the proof has without an anchor.
    fn anchored_note(&self, needed: u64, own: u64, newest: bool) -> Result<String> {
        let until = Instant::now() + TIMEOUT;
        let first = self.first_anchor(if newest { own } else { needed }, until).or_else(|error| {
            let last = self.stored(self.contact()?.last.unwrap_or_default().size.max(needed))?;
            last.map(|(anchor, _)| anchor).ok_or(error)
        })?;
        let note = self.note_of(&first)?;
        // The shard's own stake key refuses a checkpoint from before its switch.
        if self.shards.ledger.is_staked() && !StakeKey::is_claimed_in(&note) {
            return self.note_of(&self.first_anchor(own, until)?);
        }
        Ok(note)
    }

    fn note_of(&self, anchor: &ProvenAnchor) -> Result<String> {
        let note = self.shards.ledger.note_at(anchor.checkpoint.size)?;
        let note =
            note.ok_or_else(|| Error::new(Kind::Failed, "no block ends where the main chain has anchored this log"))?;
        Ok(self.shards.agreement.cosigned(&note) + &anchor.to_line())
    }

    /// The first anchor with at least this size. It is made if there is none. If the main chain is away, a later one will do.
    fn first_anchor(&self, size: u64, until: Instant) -> Result<ProvenAnchor> {
        if self.stored(size)?.is_none() {
            self.anchor(Goal { is_met: &|anchored| Ok(anchored >= size), may_restart: false, until })?;
        }
        let stored = match self.stored(size)? {
            Some((anchor, previous)) if previous < size => return Ok(anchor),
            stored => stored.map(|(anchor, _)| anchor),
        };
        // Another machine of this shard has offered it, or the main chain has a new key.
        let restarts = self.contact()?.last.unwrap_or_default().restarts;
        let restarts = stored.as_ref().map_or(restarts, |anchor| anchor.restarts);
        self.exchange(until, |session| self.fetch(session, restarts, size)).or_else(|error| stored.ok_or(error))
    }
}
