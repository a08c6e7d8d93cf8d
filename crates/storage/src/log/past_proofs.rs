//! Proofs of what was at a path at a moment. They are ordinary proofs, and are about the content that `get` gives for that moment.

use super::Log;
use super::proofs::{ProofRequest, Subject, check_range, unproven};
use crate::access::Action;
use crate::history::{PastFound, PastTree, is_unhashed};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::BucketPath;
use wizefs_ledger::{Entry, LedgerError, StateProof, Transaction, TreePath, TxId};

/// What to do if the state cannot be proven.
const WITHOUT_STATE: &str = "without --state, the proof shows what was recorded, and when";

/// A path of a bucket at a moment, which is to be proven.
pub struct PastProof<'a> {
    log: &'a Log,
    tree: &'a PastTree,
    path: &'a BucketPath,
}

/// Whether both are nothing, a folder, or the same put.
fn is_same(one: Option<&Entry>, other: Option<&Entry>) -> bool {
    let put = |entry: &Entry| entry.leaf().map(|_| entry.content_txid());
    one.map(put) == other.map(put)
}

impl<'a> PastProof<'a> {
    pub fn of(log: &'a Log, tree: &'a PastTree, path: &'a BucketPath) -> PastProof<'a> {
        PastProof { log, tree, path }
    }

    /// Prove the transaction that stated what was there, or that removed it.
    ///
    /// # Errors
    /// As [`ProofRequest::answer`]. [`Kind::NotKept`] for a file that had no hashes yet. [`Kind::Unsupported`] if the state is asked
    /// for and cannot be proven.
    pub fn answer(&self, request: ProofRequest) -> Result<api::Proof> {
        let PastProof { log, tree, path } = *self;
        request.check(&tree.name, path, tree.keys.is_some())?;
        tree.check_access(&log.history, path, Action::Read)?;
        // The proof of a removal or an absence names entries whose permissions are unknown.
        let found = if tree.caller.has_account() {
            Some(tree.existing(&log.ledger, path)?)
        } else {
            tree.find(&log.ledger, path)?
        };
        let subject = self.subject(found.as_ref(), request.state)?;
        let content = |_: &Entry| tree.open(&log.history, found.as_ref()?).ok();
        let dated = request.dated(log, &tree.name, path, subject, &content)?;

        let mut past = api::ProvenPast { moment: tree.moment.clone(), was_open: false, is_partial: false };
        if let Some(found) = &found {
            past.was_open = found.was_open;
            past.is_partial = tree.is_partial(&log.ledger, found)?;
        }
        Ok(api::Proof { past: Some(past), ..dated })
    }

    /// The bao slice of bytes `first..=last` of the content.
    ///
    /// # Errors
    /// As [`Log::slice`] and [`PastTree::open`].
    pub fn slice(&self, first: u64, last: u64) -> Result<Vec<u8>> {
        let PastProof { log, tree, path } = *self;
        tree.check_access(&log.history, path, Action::Read)?;
        let found = tree.existing(&log.ledger, path)?;
        tree.expect_content(&found)?;
        check_range(&tree.name, path, tree.size_of(&found.entry), (first, last), tree.keys.is_some())?;
        let mut slice = Vec::new();
        tree.open_checked(&log.history, &found, &mut |content| content.slice(first, last).map(|made| slice = made))?;
        Ok(slice)
    }

    fn subject(&self, found: Option<&PastFound>, wants_state: bool) -> Result<Subject> {
        let PastProof { log, tree, path } = *self;
        if let Some(found) = found.filter(|found| is_unhashed(&found.entry)) {
            tree.expect_content(found)?;
        }
        let stored_path = found.map_or_else(|| tree.stored_path(path), |found| Ok(found.stored_path.clone()))?;
        let (state, end, entry) = match wants_state {
            true => self.state(&stored_path, found).map(|(state, end, entry)| (Some(state), end, entry))?,
            false => (None, tree.end, found.map(|found| found.entry.clone())),
        };
        let txid = match &entry {
            Some(entry) => log.stated_by(entry, &stored_path)?,
            None => self.removal(&stored_path, end)?,
        };
        if txid.is_none() && state.is_none() {
            return Err(if entry.is_some() { unproven(&tree.name, path, true) } else { tree.missing(path) });
        }
        Ok(Subject { txid, state, entry, stored_path, keys: tree.keys.clone() })
    }

    /// Prove a state that has what was found. Returns the proof, its position and its entry. Only blocks have a state, so for a
    /// moment within a block it is the state after that block, or else the one before it.
    fn state(&self, stored: &TreePath, found: Option<&PastFound>) -> Result<(StateProof, u64, Option<Entry>)> {
        let PastProof { log, tree, path } = *self;
        let PastTree { name, moment, .. } = tree;
        let refused = |why: &str| {
            let text = format!("the state of {name}/{path} {moment} cannot be proven, because {why}");
            Error::new(Kind::Unsupported, text).hint(WITHOUT_STATE)
        };
        if found.is_some_and(|found| found.was_open) {
            return Err(refused("the file was being written"));
        }
        let wanted = found.map(|found| &found.entry);
        let before = moment.block.checked_sub(1).filter(|_| moment.is_within_block);
        for height in std::iter::once(moment.block).chain(before) {
            let Some(block) = log.ledger.block(height)? else { continue };
            let end = block.header.log_size;
            if !is_same(tree.past.entry(&log.ledger, end, stored)?.as_ref(), wanted) {
                continue;
            }
            let state = self.state_after(stored, height)?;
            let entry = state.check().map_err(|e| Error::new(Kind::LedgerDamaged, e.to_string()))?.entry;
            // The bucket may have been deleted in this block.
            if is_same(entry.as_ref(), wanted) {
                return Ok((state, end, entry));
            }
        }
        Err(refused(match moment.may_hide_files {
            true => "changes of the bucket are erased",
            false => "it changed again within that block, and only blocks have a state",
        }))
    }

    fn state_after(&self, stored: &TreePath, height: u64) -> Result<StateProof> {
        let PastProof { log, tree, .. } = *self;
        let has_next_block = height < log.ledger.tip().header.height;
        if !has_next_block {
            log.consensus.try_for_newest();
        }
        // With the next block at hand, a refusal is final: waiting for other nodes would not help.
        log.with_next_block(|wait| match log.ledger.prove_state_at(&tree.id, stored, height, wait) {
            Err(LedgerError::Refused(why)) if has_next_block => {
                Ok(Err(Error::new(Kind::Unsupported, why).hint(WITHOUT_STATE)))
            }
            proven => proven.map(Ok),
        })?
    }

    /// The transaction that removed the last entry at a stored path before the position `end`. None if nothing was ever there, or
    /// if an erasure hides what happened.
    fn removal(&self, stored: &TreePath, end: u64) -> Result<Option<TxId>> {
        let PastProof { log, tree, .. } = *self;
        let mut before = if tree.past.may_hide_files(end) { 0 } else { end };
        // A later removal of a folder above it names the path too.
        while let Some(logged) = log.ledger.last_change_before(&tree.id, stored, before)? {
            let file = logged.transaction.as_ref().and_then(Transaction::file);
            let Some(index) = logged.index.filter(|_| file.is_some_and(|file| file.op.takes_away(stored))) else {
                break;
            };
            let was_there = |end| tree.past.entry(&log.ledger, end, stored).map(|entry| entry.is_some());
            if was_there(index)? {
                return Ok(matches!(was_there(index + 1), Ok(false)).then_some(logged.txid));
            }
            before = index;
        }
        Ok(None)
    }
}
