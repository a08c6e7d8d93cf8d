//! A preview: the ledger as it would be if its pending transactions were sealed now. It gives them positions, and so a past.
//!
//! Its block exists only in memory, and is signed with a throw-away key. The rest is read from the store, so a preview ends with the
//! next real block.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};

use super::seal::{Parent, lay};
use super::{Ledger, LedgerError, Live, OpenOptions, Result};
use crate::block::{Block, CertificateKind};
use crate::checkpoint::LogKey;
use crate::keyfile::KeyError;
use crate::mempool::{Mempool, Waiting};
use crate::store::layer::Layer;
use crate::store::{Store, SyncMode};
use crate::wallet::Wallet;

/// The previews of a ledger that build on its last block.
#[derive(Default)]
pub(super) struct Previews {
    are_outdated: Arc<AtomicBool>,
    /// The newest one, and the revision of the ledger that it shows.
    newest: Option<(u64, Arc<Ledger>)>,
}

/// What a preview knows beyond a ledger.
pub(super) struct Preview {
    pub(super) original: Weak<Ledger>,
    pub(super) this: Weak<Ledger>,
    is_outdated: Arc<AtomicBool>,
}

impl Ledger {
    /// A ledger that has one more block, with the pending transactions of this one. `None` if there are none. It is only for
    /// reading, and fails with [`LedgerError::Refused`] once this ledger has another block or an erasure.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn preview(self: &Arc<Ledger>) -> Result<Option<Arc<Ledger>>> {
        let _sealer = self.sealer.lock();
        let revision = self.revision();
        let is_outdated = match &*self.previews.lock() {
            Previews { newest: Some((shown, newest)), .. } if *shown == revision => return Ok(Some(newest.clone())),
            previews => previews.are_outdated.clone(),
        };

        let store = Arc::new(Layer::new(self.store.clone(), is_outdated.clone()));
        let no_key = |error: KeyError| LedgerError::Refused(error.to_string());
        let keys = OpenOptions::new(Wallet::generate().map_err(no_key)?, LogKey::generate().map_err(no_key)?);
        let Some(live) = self.seal_into(&*store, &keys)? else { return Ok(None) };

        let preview = Arc::new_cyclic(|this| Ledger {
            preview: Some(Preview { original: Arc::downgrade(self), this: this.clone(), is_outdated }),
            ..Ledger::assemble(store, self.genesis.clone(), self.wallet, keys, live)
        });
        self.previews.lock().newest = Some((revision, preview.clone()));
        Ok(Some(preview))
    }

    /// Write a block with the pending transactions into another store. The caller prevents sealing.
    fn seal_into(&self, store: &dyn Store, keys: &OpenOptions) -> Result<Option<Live>> {
        let (pending, tip, edge, nodes, voters) = {
            let live = self.live.lock();
            (
                live.mempool.range(0, u64::MAX),
                live.tip.clone(),
                live.edge.clone(),
                live.nodes.clone(),
                live.voters.clone(),
            )
        };
        let pending = self.still_true(pending.into_iter().map(|(_, waiting)| waiting).collect())?;
        if pending.is_empty() {
            return Ok(None);
        }

        let waiting: Vec<&Waiting> = pending.iter().map(|waiting| &**waiting).collect();
        let kind = if self.is_staked() { CertificateKind::Stake } else { CertificateKind::Solo };
        let parent = Parent { genesis: &self.genesis, tip: Some(&tip), edge, voters, cache: None };
        let laid = self.read(lay(&*self.store, parent, &waiting, self.final_signer()?.public(), kind))?;
        let block = Block::sign(laid.header.clone(), &keys.wallet);
        let made = laid.finish(block, &keys.log_key);
        self.read(store.write(made.batch, SyncMode::Buffered))?;

        Ok(Some(Live {
            tip: made.block,
            checkpoint: made.checkpoint,
            edge: made.edge,
            nodes: made.nodes.or(nodes),
            voters: made.voters,
            mempool: Mempool::default(),
            poisoned: None,
            found: None,
        }))
    }

    /// Call this before the chain, or the index of a past, is changed in the store.
    pub(super) fn outdate_previews(&self) {
        std::mem::take(&mut *self.previews.lock()).are_outdated.store(true, Ordering::SeqCst);
    }

    pub(super) fn is_outdated_preview(&self) -> bool {
        self.preview.as_ref().is_some_and(|preview| preview.is_outdated.load(Ordering::SeqCst))
    }
}
