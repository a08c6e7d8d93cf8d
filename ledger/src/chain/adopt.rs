//! Checks a block of several nodes completely, and writes it.

use std::collections::BTreeMap;
use std::sync::mpsc::sync_channel;
use std::thread;

use super::merge::MOST_MERGED;
use super::seal::{Laid, Parent, lay};
use super::submit::local_batch;
use super::*;
use crate::block::{CertificateKind, Header};
use crate::chain::certified::FinalBlock;
use crate::parallel::in_parallel;
use crate::state::apply::{At, apply_or_void};
use crate::state::{Look, Memo, Overlay, cover};
use crate::store::SyncMode;
use crate::transaction::Body;
use crate::voters::Certificate;
use crate::voting::{MAX_BLOCK_COST, MAX_BLOCK_ROWS, cost_of};
use crate::wallet::PublicKey;

/// The signatures of at most this many blocks are checked before their turn.
const AHEAD: usize = 64;

/// A decoded transaction of a lane: id, transaction, canonical bytes.
type Stated<'a> = (TxId, Transaction, &'a [u8]);

/// The transactions of a block whose signatures are all valid. The error is the broken rule.
pub(super) type Signed<'a> = std::result::Result<Vec<Stated<'a>>, &'static str>;

/// A block, and its certificate.
type Offered<'a> = (&'a MergedBlock, Option<&'a Certificate>);

/// What a node changes because of a transaction. A power cut must not leave those changes without their block.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Reach {
    /// Only rows of the ledger.
    #[default]
    Ledger,
    /// Also the files of a bucket.
    Files,
    /// Also its buckets or keys.
    Node,
}

/// Transactions that apply one after the other to the state after the last block.
pub(super) struct Applied {
    pub(super) taken: Vec<Waiting>,
    /// Their combined effects.
    pub(super) over: Overlay,
    /// Their block.
    pub(super) at: At,
    /// How many more rows they may change.
    pub(super) rows_left: usize,
    reach: Reach,
}

impl Applied {
    pub(super) fn new(at: At) -> Applied {
        let rows_left = if at.time_us.is_some() { MAX_BLOCK_ROWS } else { usize::MAX };
        Applied { taken: Vec::new(), over: Overlay::new(), at, rows_left, reach: Reach::default() }
    }

    /// Add a transaction if it applies. `sealed` is the state after the last block.
    pub(super) fn add(
        &mut self,
        sealed: &dyn View,
        txid: TxId,
        transaction: &Transaction,
        bytes: &[u8],
    ) -> std::result::Result<(), ApplyError> {
        let effects = apply_or_void(&Layered { over: &self.over, base: sealed }, self.at, txid, transaction)?;
        let rows_left = self.rows_left.checked_sub(effects.len());
        self.rows_left = rows_left.ok_or(ApplyError::Early("the block changes too many rows"))?;
        cover(&mut self.over, &effects);
        self.taken.push(Waiting::new(txid, transaction, bytes.to_vec(), effects));
        self.reach = self.reach.max(match transaction.body() {
            _ if transaction.pair().is_some() => Reach::Ledger,
            Some(Body::Skip | Body::File(_)) => Reach::Files,
            _ => Reach::Node,
        });
        Ok(())
    }
}

/// Everything that follows from the transactions of the next block.
pub(super) struct Checked {
    applied: Applied,
    laid: Laid,
}

impl Checked {
    /// The header, in which the sealer may still choose time, stamp and nonce.
    pub(super) fn header(&self) -> Header {
        self.laid.header.clone()
    }

    /// What the voters vote on if the block has this header. None in a chain that never had any.
    pub(super) fn value_of(&self, header: &Header) -> Option<Hash> {
        self.laid.voters.as_ref().map(|voters| voters.value_of(&header.hash()))
    }
}

impl Ledger {
    /// Write a block of another node, or one on which the nodes agreed, and private rows in the same synced write. The block is
    /// checked completely first. If it does not follow the last block, only the rows are written.
    ///
    /// # Errors
    /// [`LedgerError::Refused`] if the block is invalid. Then nothing is written, and this node disagrees with the others. For
    /// the rest see [`LedgerError`].
    pub fn adopt(&self, merged: &MergedBlock, rows: &[Row]) -> Result<Adopted> {
        self.adopt_with((merged, None), None, rows, Reach::Ledger)
    }

    /// As [`Ledger::adopt`], for a block that a majority has on its disks, so that this node gets it again after a power cut. If
    /// the block only changes values, it is not synced before the next [`Ledger::sync`]. Until then, tell other nodes only the
    /// [`Ledger::synced_height`].
    ///
    /// # Errors
    /// As [`Ledger::adopt`].
    pub fn adopt_logged(&self, merged: &MergedBlock, rows: &[Row]) -> Result<Adopted> {
        self.adopt_with((merged, None), None, rows, Reach::Files)
    }

    /// As [`Ledger::adopt_logged`], for a block with its certificate. Its voters have synced it before they have signed.
    ///
    /// # Errors
    /// As [`Ledger::adopt`].
    pub fn adopt_certified(&self, merged: &MergedBlock, certificate: &Certificate, rows: &[Row]) -> Result<Adopted> {
        self.adopt_with((merged, Some(certificate)), None, rows, Reach::Files)
    }

    /// Adopt final blocks that this node has missed, oldest first. They are synced together, and the signatures of the next ones
    /// are checked while one is written. If only the first blocks are valid, these are written.
    ///
    /// # Errors
    /// As [`Ledger::adopt`]. [`LedgerError::Refused`] only if no block was written.
    pub fn adopt_all(&self, blocks: &[MergedBlock]) -> Result<Adopted> {
        self.adopt_each(blocks.iter().map(|merged| (merged, None)), MOST_MERGED)
    }

    /// As [`Ledger::adopt_all`], also for blocks that need a certificate.
    ///
    /// # Errors
    /// As there.
    pub fn adopt_final(&self, blocks: &[FinalBlock]) -> Result<Adopted> {
        self.adopt_each(blocks.iter().map(|block| (&block.merged, block.certificate.as_ref())), MOST_MERGED)
    }

    /// As [`Ledger::adopt_final`], for blocks from a backup of this node. One that it has sealed alone may have any size.
    ///
    /// # Errors
    /// As there.
    pub fn adopt_saved(&self, blocks: &[FinalBlock]) -> Result<Adopted> {
        self.adopt_each(blocks.iter().map(|block| (&block.merged, block.certificate.as_ref())), usize::MAX)
    }

    fn adopt_each<'a>(&self, blocks: impl Iterator<Item = Offered<'a>> + Send, most: usize) -> Result<Adopted> {
        let last = self.tip().header.height;
        let blocks = blocks.skip_while(|(merged, _)| merged.block.header.height <= last);
        let mut changes: Option<BTreeMap<BucketId, u64>> = None;
        let adopted = thread::scope(|scope| {
            let (sender, receiver) = sync_channel(AHEAD);
            scope.spawn(move || {
                blocks.map(|offered| (offered, self.signed(offered.0, most))).all(|next| sender.send(next).is_ok())
            });
            for (offered, signed) in receiver {
                if let Adopted::Written(own) = self.adopt_with(offered, Some(signed), &[], Reach::Node)? {
                    changes.get_or_insert_default().extend(own);
                }
            }
            Ok(())
        });
        match (adopted, changes) {
            (Ok(()) | Err(LedgerError::Refused(_)), Some(changes)) => {
                self.sync_store().map(|()| Adopted::Written(changes.into_iter().collect()))
            }
            (adopted, _) => adopted.map(|()| Adopted::PassedOver),
        }
    }

    /// Adopt a block, and sync it if it has a transaction of the reach `synced_from` or more.
    fn adopt_with(
        &self,
        (merged, certificate): Offered<'_>,
        signed: Option<Signed<'_>>,
        rows: &[Row],
        synced_from: Reach,
    ) -> Result<Adopted> {
        self.revive()?;
        let sealer = self.sealer.lock();
        self.check_health()?;
        self.make_room()?;
        let mode = |reach| if reach >= synced_from { SyncMode::Synced } else { SyncMode::Buffered };
        if merged.block.header.previous != self.tip().hash() {
            self.store.write(local_batch(rows), mode(Reach::Ledger)).map_err(|error| self.failed(error))?;
            return Ok(Adopted::PassedOver);
        }
        let checked = self.check_once(merged, signed)?;
        let certificate = self.check_certificate(&merged.block.header, &checked, certificate)?;
        let Checked { applied, laid } = checked;
        let first_left = self.first_left(&applied)?;
        let changes = self.pending_changes(first_left);
        let mut made = laid.finish(merged.block.clone(), &self.log_key);
        certificate.inspect(|certificate| made.certify(certificate));
        made.batch.rows.extend(local_batch(rows).rows);
        self.write_block(made, first_left, mode(applied.reach))?;
        // A node that catches up adopts the next block at once.
        parking_lot::MutexGuard::unlock_fair(sealer);
        Ok(Adopted::Written(changes))
    }

    /// Check a block that will probably be adopted next, so that adopting it only has to write. Nothing is done for a block that
    /// does not follow the last one.
    ///
    /// # Errors
    /// As [`Ledger::adopt`].
    pub fn check_ahead(&self, merged: &MergedBlock) -> Result<()> {
        self.check_and_keep(merged).map(drop)
    }

    /// Check a block if it follows the last one, and keep the result for adopting it. Returns the value on which its voters vote.
    pub(super) fn check_and_keep(&self, merged: &MergedBlock) -> Result<Option<Hash>> {
        self.revive()?;
        let _sealer = self.sealer.lock();
        self.check_health()?;
        if merged.block.header.previous != self.tip().hash() {
            return Ok(None);
        }
        let checked = self.check_once(merged, None)?;
        let value = checked.value_of(&merged.block.header);
        *self.checked.lock() = Some((merged.block.clone(), checked));
        Ok(value)
    }

    /// Returns the certificate if the block needs one.
    fn check_certificate<'a>(
        &self,
        header: &Header,
        checked: &Checked,
        certificate: Option<&'a Certificate>,
    ) -> Result<Option<&'a Certificate>> {
        let Some((voters, value)) = self.voters().zip(checked.value_of(header)) else { return Ok(None) };
        let certificate = certificate.ok_or("it has no certificate");
        let place = (header.chain, header.height);
        let valid = certificate.and_then(|certificate| certificate.check(&voters, place, value).map(|()| certificate));
        valid.map(Some).map_err(|why| LedgerError::Refused(format!("block {}: {why}", header.height)))
    }

    /// Check a block that follows the last one, unless this node has just proposed or checked exactly this one.
    fn check_once(&self, merged: &MergedBlock, signed: Option<Signed<'_>>) -> Result<Checked> {
        let header = &merged.block.header;
        let refused = |why: &str| LedgerError::Refused(format!("block {}: {why}", header.height));
        let sealer = self.read(Look(&Sealed(&*self.store)).signs_for(&header.sealer))?;
        let sealer = sealer.ok_or_else(|| refused("the key of its sealer is retired"))?;
        if !self.may_be_sealed_by(&sealer, header.certificate) {
            return Err(refused("its sealer may not seal it"));
        }
        let known = self.checked.lock().take_if(|(block, checked)| {
            *block == merged.block
                && checked.applied.taken.iter().map(|waiting| &waiting.bytes).eq(&merged.transactions)
        });
        known.map_or_else(
            || self.check(header, signed.unwrap_or_else(|| self.signed(merged, MOST_MERGED))),
            |(_, checked)| Ok(checked),
        )
    }

    pub(super) fn may_be_sealed_by(&self, sealer: &PublicKey, kind: CertificateKind) -> bool {
        may_seal(&self.genesis, self.live.lock().nodes.as_ref(), sealer, kind)
    }

    /// Check what needs no state: the signatures of a block and of its transactions.
    fn signed<'a>(&self, merged: &'a MergedBlock, most: usize) -> Signed<'a> {
        let is_too_costly = merged.block.header.is_staked() && cost_of(&merged.transactions) > MAX_BLOCK_COST;
        if merged.transactions.len() > most || is_too_costly {
            return Err("it has more transactions than a block may have");
        }
        if !merged.block.signature_holds() {
            return Err("its signature is not valid");
        }
        let stated = self.stated(&merged.transactions);
        match stated.len() == merged.transactions.len() {
            true => Ok(stated),
            false => Err("a transaction is malformed, or not signed by its author"),
        }
    }

    /// Check the rest of a block that follows the last one.
    fn check(&self, header: &Header, signed: Signed<'_>) -> Result<Checked> {
        let refused = |why: &str| LedgerError::Refused(format!("block {}: {why}", header.height));
        if let Some(broken) = self.header_rules(header.certificate).broken_by(header).next() {
            return Err(refused(broken));
        }
        let sealed = Sealed(&*self.store);
        let sealed = Memo::new(&sealed);
        let mut applied = Applied::new(At::of(header));
        for (txid, transaction, bytes) in signed.map_err(refused)? {
            applied.add(&sealed, txid, &transaction, bytes).map_err(|error| match error {
                ApplyError::Store(error) => self.unread(error),
                why => refused(&format!("a transaction does not apply: {why}")),
            })?;
        }
        let checked = self.lay_out(applied, &header.sealer, header.certificate)?;
        let Header { time_us, stamp_bits, nonce, .. } = *header;
        if *header != (Header { time_us, stamp_bits, nonce, ..checked.header() }) {
            return Err(refused("its header does not match its transactions"));
        }
        Ok(checked)
    }

    /// The rules for the header of the next block.
    pub(super) fn header_rules(&self, kind: CertificateKind) -> HeaderRules {
        let live = self.live.lock();
        HeaderRules::new(&self.genesis, live.nodes.as_ref(), Some(&live.tip.header), kind)
    }

    /// Decode transactions and check their signatures on all processors, up to the first invalid one. Those that are pending here
    /// were already checked when they were accepted.
    pub(super) fn stated<'a>(&self, lane: &'a [Vec<u8>]) -> Vec<Stated<'a>> {
        let txids: Vec<TxId> = lane.iter().map(|bytes| Transaction::id(bytes)).collect();
        let known: Vec<bool> = {
            let live = self.live.lock();
            txids.iter().map(|txid| live.mempool.number(txid).is_some()).collect()
        };
        let lane: Vec<_> = lane.iter().zip(txids).zip(known).collect();
        let read = in_parallel(&lane, |&((bytes, txid), is_known)| {
            let transaction = Transaction::from_bytes(bytes).ok()?;
            // A coinbase has no author. It is refused, because a node may not create coins for itself.
            let is_stated = transaction.author().is_some() && transaction.chain == self.chain;
            (is_stated && (is_known || transaction.signature_holds(bytes))).then_some((txid, transaction, &bytes[..]))
        });
        read.into_iter().map_while(|stated| stated).collect()
    }

    /// Build the header and the rows of the next block.
    pub(super) fn lay_out(&self, applied: Applied, sealer: &PublicKey, kind: CertificateKind) -> Result<Checked> {
        let (tip, edge, voters) = {
            let live = self.live.lock();
            (live.tip.clone(), live.edge.clone(), live.voters.clone())
        };
        let cache = self.node_cache.lock();
        let parent = Parent { genesis: &self.genesis, tip: Some(&tip), edge, voters, cache: cache.after(&tip.hash()) };
        let taken: Vec<&Waiting> = applied.taken.iter().collect();
        let laid = self.read(lay(&*self.store, parent, &taken, sealer, kind))?;
        Ok(Checked { applied, laid })
    }
}
