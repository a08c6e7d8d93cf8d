//! The first certificates and anchors of an entry. A newer checkpoint carries them, so that it does not lose their dates.

use super::Evidence;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_evidence::package::excerpt::{Date, DateKind};
use wizefs_evidence::proof_check::dated_part;
use wizefs_ledger::proof::TimeLine;
use wizefs_ledger::shard::ProvenAnchor;
use wizefs_ledger::{Block, Checkpoint, Ledger};

/// The most dates of one kind for one entry. A proof has room for eight.
const MAX_OF_KIND: usize = 4;

/// Who has signed a date for a beginning of the log.
pub(crate) enum Signer {
    Voters(Block),
    MainChain(ProvenAnchor),
}

impl Signer {
    /// For each stake key or main chain, the first one that has the entry `index`, oldest first.
    pub(crate) fn first(evidence: &Evidence, kind: DateKind, index: u64) -> Result<Vec<Signer>> {
        let mut all: Vec<Signer> = match kind {
            DateKind::Voters => {
                let blocks = evidence.ledger.first_certified_blocks(index)?;
                blocks.into_iter().map(Signer::Voters).collect()
            }
            DateKind::Anchor => evidence.shards.first_anchors(index + 1)?.into_iter().map(Signer::MainChain).collect(),
        };
        all.truncate(MAX_OF_KIND);
        Ok(all)
    }

    pub(crate) fn size(&self) -> u64 {
        match self {
            Signer::Voters(block) => block.header.log_size,
            Signer::MainChain(anchor) => anchor.checkpoint.size,
        }
    }

    pub(crate) fn second(&self) -> u64 {
        let time_us = match self {
            Signer::Voters(block) => block.header.time_us,
            Signer::MainChain(anchor) => anchor.claimed_time_us(),
        };
        time_us / 1_000_000
    }

    pub(crate) fn date(&self, ledger: &Ledger) -> Result<Date> {
        let (kind, line) = match self {
            Signer::Voters(block) => (DateKind::Voters, ledger.stake_line(block)?),
            Signer::MainChain(anchor) => (DateKind::Anchor, anchor.to_line()),
        };
        Ok(Date { kind, second: self.second(), line })
    }
}

/// Add those that the checkpoint of a proof lacks.
pub(super) fn add_to(evidence: &Evidence, proof: &mut String) -> Result<()> {
    let Some(dated) = dated_part(proof) else { return Ok(()) };
    let own = Checkpoint::unchecked(&dated.checkpoint).map_err(|e| Error::new(Kind::LedgerDamaged, e.to_string()))?;

    for kind in DateKind::ALL {
        for signer in Signer::first(evidence, kind, dated.index)? {
            let size = signer.size();
            let line = signer.date(&evidence.ledger)?.line;
            if size > own.size || dated.checkpoint.contains(&line) {
                continue;
            }

            let path = evidence.ledger.consistency_proof(size, own.size)?.path;
            let root = evidence.ledger.log_root(size)?.unwrap_or_default();
            *proof += &TimeLine::new(Checkpoint { size, root, ..own.clone() }, path, line.into()).to_earlier_text();
        }
    }
    Ok(())
}
