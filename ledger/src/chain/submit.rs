//! Accepts drafts: signs them and stores them as pending transactions, in one write.

use super::pieces::pieces_before;
use super::*;
use crate::mempool::{Draft, Statement};
use crate::parallel::in_parallel;
use crate::state::{Look, Memo, Overlay};
use crate::store::{Batch, SyncMode};
use crate::transaction::{Authored, Body, BucketKind, Content, Envelope, FileBody, FileOp, TokenOp, Version};
use crate::wallet::{PublicKey, Signature};

/// Number of pending transactions from which [`Ledger::submit`] waits, in a chain of several nodes.
const MOST_WAITING: u64 = 65_536;

/// Private rows removed in one write.
const CLEARED: usize = 4_096;

/// The transactions for some drafts, and the txid of each draft.
type Prepared = (Vec<Waiting>, Vec<TxId>);

impl Ledger {
    /// Sign and accept drafts, and write private rows with them, in one atomic write that is not synced. Waits while the mempool
    /// is full. Returns the txids in order. Under stake, a very large change of files comes after pieces of it, whose txids are not
    /// returned.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn submit(&self, author: &Wallet, drafts: Vec<Draft>, rows: &[Row]) -> Result<Vec<TxId>> {
        self.submit_as(Some(author), drafts, &[], rows)
    }

    /// As [`Ledger::submit`], for the wallet of this node, whichever key it has by then.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn submit_own(&self, drafts: Vec<Draft>, rows: &[Row]) -> Result<Vec<TxId>> {
        self.submit_as(None, drafts, &[], rows)
    }

    /// As [`Ledger::submit_own`]. The salt of each draft ends with the mark at the same position, if there is one.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn submit_marked(&self, drafts: Vec<Draft>, marks: &[Option<[u8; 8]>], rows: &[Row]) -> Result<Vec<TxId>> {
        self.submit_as(None, drafts, marks, rows)
    }

    /// An unsigned change of a token, for a wallet that signs elsewhere. [`Ledger::submit_transfer`] takes the signed one.
    ///
    /// # Errors
    /// [`LedgerError::Refused`] if it would be refused now; or see [`LedgerError`].
    pub fn draft_token(&self, author: &PublicKey, op: TokenOp) -> Result<Transaction> {
        let _writer = self.writer.lock();
        let sequence = self.read(Look(&Current(self)).sequence(author))?;
        let transaction =
            self.complete(author, sequence, Draft { time_us: now_us(), statement: Statement::Token(op) })?;
        match apply(&Current(self), Hash::ZERO, &transaction) {
            Ok(_) => Ok(transaction),
            Err(ApplyError::Store(error)) => Err(self.unread(error)),
            Err(other) => Err(LedgerError::Refused(other.to_string())),
        }
    }

    fn submit_as(
        &self,
        author: Option<&Wallet>,
        drafts: Vec<Draft>,
        marks: &[Option<[u8; 8]>],
        rows: &[Row],
    ) -> Result<Vec<TxId>> {
        if drafts.is_empty() {
            return self.write_local(rows).map(|()| Vec::new());
        }
        self.revive()?;
        let _writer = self.wait_for_room()?;
        self.check_health()?;
        self.make_room()?;
        let (accepted, txids) = match author {
            Some(author) => self.prepare(author, drafts, marks)?,
            None => self.prepare(&self.signer()?, drafts, marks)?,
        };
        let first = self.live.lock().mempool.span().next;
        let mut batch = local_batch(rows);
        for (number, waiting) in (first..).zip(&accepted) {
            batch.put(Column::Mempool, number.to_be_bytes(), waiting.bytes.clone());
        }
        self.store.write(batch, SyncMode::Buffered).map_err(|error| self.failed(error))?;
        let mut live = self.live.lock();
        accepted.into_iter().for_each(|waiting| live.mempool.push(waiting));
        self.revised();
        self.arrived.notify_all();
        Ok(txids)
    }

    /// Wait until the mempool has room, and take the writer's lock. The lock is not held while waiting, because making room may
    /// need it.
    pub(super) fn wait_for_room(&self) -> Result<parking_lot::MutexGuard<'_, ()>> {
        let is_full =
            |live: &mut Live| live.trouble().is_none() && live.mempool.span().count() >= self.most_pending(live);
        loop {
            self.room.wait_while(&mut self.live.lock(), is_full);
            let writer = self.writer.lock();
            if !is_full(&mut self.live.lock()) {
                return Ok(writer);
            }
        }
    }

    /// Where several nodes seal, pending transactions may wait for a majority of them, and programs should not have to wait for
    /// that.
    fn most_pending(&self, live: &Live) -> u64 {
        match live.nodes.as_ref().is_some_and(|nodes| nodes.list.len() > 1) {
            true => self.mempool_limit.max(MOST_WAITING),
            false => self.mempool_limit,
        }
    }

    /// Complete, sign and apply drafts. A signature covers `prior`, which may name a transaction of the same batch that is not
    /// signed yet. So all are first signed on all processors as if they were independent, and the few that are not are signed
    /// again.
    fn prepare(&self, author: &Wallet, drafts: Vec<Draft>, marks: &[Option<[u8; 8]>]) -> Result<Prepared> {
        // No other thread accepts transactions now. Sealing moves rows, but does not change them.
        let current = Current(self);
        let current = Memo::new(&current);
        let look = Look(&current);
        let first = look.sequence(author.public()).map_err(|error| self.unread(error))?;
        let mut guesses = Vec::with_capacity(drafts.len());
        for (sequence, draft) in (first..).zip(drafts) {
            let mut transaction = self.complete(author.public(), sequence, draft)?;
            if let (Some(Some(mark)), Envelope::Authored(authored)) =
                (marks.get(guesses.len()), &mut transaction.envelope)
            {
                authored.salt[8..].copy_from_slice(mark);
            }
            guesses.push(self.with_priors(&look, transaction)?);
        }
        let signed = in_parallel(&guesses, |guess| {
            let mut transaction = guess.clone();
            let bytes = transaction.sign(author);
            (transaction, bytes)
        });
        let mut over = Overlay::new();
        let mut accepted = Vec::with_capacity(signed.len());
        for (number, (transaction, bytes)) in (0..).zip(signed) {
            let waiting = match self.accept(&Layered { over: &over, base: &current }, author, transaction, bytes) {
                Err(LedgerError::Refused(_)) if self.read(look.nodes())?.is_some_and(|nodes| nodes.is_staked()) => {
                    return self.prepare_in_pieces(&current, author, guesses);
                }
                waiting => waiting?,
            };
            over.extend(waiting.effects.iter().map(|(row, value)| (row.clone(), (value.clone(), number))));
            accepted.push(waiting);
        }
        let txids = accepted.iter().map(|waiting| waiting.txid).collect();
        Ok((accepted, txids))
    }

    /// Sign and apply transactions one after the other, each after the pieces that it needs.
    fn prepare_in_pieces(&self, base: &dyn View, author: &Wallet, wholes: Vec<Transaction>) -> Result<Prepared> {
        let (mut over, mut accepted, mut txids) = (Overlay::new(), Vec::<Waiting>::new(), Vec::new());
        let first = self.read(Look(base).sequence(author.public()))?;
        for whole in wholes {
            let Envelope::Authored(whole) = whole.envelope else { continue };
            let mut bodies = Vec::new();
            if let Body::File(file) = &whole.body {
                let pieces = pieces_before(&Look(&Layered { over: &over, base }), &file.bucket, &file.op);
                bodies.extend(self.read(pieces)?.into_iter().map(|op| Body::File(FileBody { op, ..file.clone() })));
            }
            for body in bodies.into_iter().chain([whole.body]) {
                let (view, number) = (Layered { over: &over, base }, accepted.len() as u64);
                let mut transaction = self.unsigned(author.public(), first + number, whole.time_us, body)?;
                if let Envelope::Authored(authored) = &mut transaction.envelope {
                    // It may have a mark.
                    authored.salt[8..].copy_from_slice(&whole.salt[8..]);
                }
                let mut transaction = self.with_priors(&Look(&view), transaction)?;
                let bytes = transaction.sign(author);
                let waiting = self.accept(&view, author, transaction, bytes)?;
                over.extend(waiting.effects.iter().map(|(row, value)| (row.clone(), (value.clone(), number))));
                accepted.push(waiting);
            }
            txids.extend(accepted.last().map(|waiting| waiting.txid));
        }
        Ok((accepted, txids))
    }

    /// Apply one transaction. Complete and sign it again if an earlier one of its batch changed what it replaces.
    fn accept(&self, view: &dyn View, author: &Wallet, transaction: Transaction, bytes: Vec<u8>) -> Result<Waiting> {
        let txid = Transaction::id(&bytes);
        match apply(view, txid, &transaction) {
            Ok(effects) => Ok(Waiting::new(txid, &transaction, bytes, effects)),
            Err(ApplyError::Store(error)) => Err(self.unread(error)),
            Err(ApplyError::Prior) => {
                let mut transaction = self.with_priors(&Look(view), transaction)?;
                let bytes = transaction.sign(author);
                let txid = Transaction::id(&bytes);
                match apply(view, txid, &transaction) {
                    Ok(effects) => Ok(Waiting::new(txid, &transaction, bytes, effects)),
                    Err(ApplyError::Store(error)) => Err(self.unread(error)),
                    Err(other) => Err(LedgerError::Refused(other.to_string())),
                }
            }
            Err(other) => Err(LedgerError::Refused(other.to_string())),
        }
    }

    /// A transaction that lacks only `prior`, `source` and its signature.
    fn complete(&self, author: &PublicKey, sequence: u64, draft: Draft) -> Result<Transaction> {
        let body = match draft.statement {
            Statement::CreateBucket { name, kind } => Body::CreateBucket { name, kind },
            Statement::DeleteBucket { bucket } => Body::DeleteBucket { bucket },
            Statement::UndeleteBucket { bucket, name } => Body::UndeleteBucket { bucket, name },
            Statement::Hand { bucket, owner } => Body::Hand { bucket, owner },
            Statement::Copies { bucket, copies } => Body::Copies { bucket, copies },
            Statement::KeyValue(pair) => {
                pair.check_shape().map_err(|what| LedgerError::Refused(what.into()))?;
                Body::KeyValue(pair)
            }
            Statement::Skip => Body::Skip,
            Statement::Action(action) => {
                action.check_shape().map_err(|what| LedgerError::Refused(what.into()))?;
                Body::Action(action)
            }
            Statement::Token(op) => {
                self.refuse_other_node(author)?;
                op.check_shape().map_err(|what| LedgerError::Refused(what.into()))?;
                Body::Token(op)
            }
            Statement::Rotate(handover) => Body::Rotate(handover),
            Statement::Nodes(nodes) => {
                nodes.check_shape().map_err(|what| LedgerError::Refused(what.into()))?;
                Body::Nodes(nodes)
            }
            Statement::File { bucket, change, cause, op } => {
                let body = FileBody { bucket, change, cause, prior: None, source: None, op };
                body.check_shape().map_err(|what| LedgerError::Refused(what.into()))?;
                Body::File(body)
            }
        };
        self.unsigned(author, sequence, draft.time_us, body)
    }

    /// A statement with a new salt, and without a signature.
    pub(super) fn unsigned(&self, author: &PublicKey, sequence: u64, time_us: u64, body: Body) -> Result<Transaction> {
        let salt = random().map_err(|error| LedgerError::Store(StoreError::Io(error.to_string())))?;
        let authored = Authored { author: *author, sequence, time_us, salt, body, signature: Signature::UNSIGNED };
        Ok(Transaction { version: Version::V1, chain: self.chain, envelope: Envelope::Authored(authored) })
    }

    pub(super) fn with_priors(&self, look: &Look<'_>, mut transaction: Transaction) -> Result<Transaction> {
        if let Envelope::Authored(Authored { body: Body::File(file), .. }) = &mut transaction.envelope {
            let priors = look.priors(&file.bucket, &file.op);
            (file.prior, file.source) = priors.map_err(|error| self.unread(error))?;
            let bucket = look.bucket(&file.bucket).map_err(|error| self.unread(error))?;
            if let FileOp::Put(put) | FileOp::Accept(put) = &mut file.op
                && let Content::File { is_sealed, .. } = &mut put.content
            {
                *is_sealed = bucket.is_some_and(|bucket| bucket.kind == BucketKind::Sealed);
            }
        }
        Ok(transaction)
    }

    /// Write private rows without a transaction, unsynced.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn write_local(&self, rows: &[Row]) -> Result<()> {
        self.revive()?;
        self.check_health()?;
        self.make_room()?;
        self.store.write(local_batch(rows), SyncMode::Buffered).map_err(|error| self.failed(error))
    }

    /// Remove the private rows whose keys start with `prefix`, in several unsynced writes.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn clear_local(&self, prefix: &[u8]) -> Result<()> {
        let mut from = prefix.to_vec();
        loop {
            let mut rows: Vec<Row> = Vec::new();
            self.read(self.store.scan_within(Column::Local, prefix, &from, &mut |key, _| {
                if rows.len() == CLEARED {
                    return ControlFlow::Break(());
                }
                rows.push((key.to_vec(), None));
                ControlFlow::Continue(())
            }))?;
            let Some((last, _)) = rows.last() else { return Ok(()) };
            from = [&last[..], b"\0"].concat();
            self.write_local(&rows)?;
        }
    }

    /// Drop the pending statements from number `from` on, and write `rows` with that, durably. Their sequence numbers and pending
    /// numbers are used again, which is safe as long as nobody has seen them. Pending transfers stay, because they do not depend
    /// on files, and their authors may already have an answer.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn truncate_pending(&self, from: u64, rows: &[Row]) -> Result<()> {
        self.revive()?;
        let _writer = self.writer.lock();
        let _sealer = self.sealer.lock();
        self.check_health()?;
        let mut batch = local_batch(rows);
        let (mut next, dropped) = {
            let live = self.live.lock();
            (from.max(live.mempool.span().first), live.mempool.range(from, u64::MAX))
        };
        for (number, waiting) in dropped {
            batch.delete(Column::Mempool, number.to_be_bytes());
            if matches!(waiting.transaction().envelope, Envelope::Transfer(_)) {
                // The same write gives it its new number, so it never disappears.
                batch.put(Column::Mempool, next.to_be_bytes(), waiting.bytes.clone());
                next += 1;
            }
        }
        self.store.write(batch, SyncMode::Synced).map_err(|error| self.failed(error))?;
        let live = open::load(&*self.store, &self.genesis).map_err(|error| self.failed(error))?;
        *self.live.lock() = live;
        self.revised();
        self.room.notify_all();
        Ok(())
    }

    /// Sync all accepted transactions, blocks and private rows to the disk. This must happen before anybody sees a pending
    /// transaction.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn sync(&self) -> Result<()> {
        self.revive()?;
        self.check_health()?;
        self.sync_store()
    }
}

pub(super) fn local_batch(rows: &[Row]) -> Batch {
    let mut batch = Batch::default();
    for (key, value) in rows {
        match value {
            Some(value) => batch.put(Column::Local, key.clone(), value.clone()),
            None => batch.delete(Column::Local, key.clone()),
        }
    }
    batch
}
