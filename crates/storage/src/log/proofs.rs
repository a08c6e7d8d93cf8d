//! Proofs for people without a node: of the state at a path, that one log continues another, and of parts of files.

use super::Log;
use crate::access::Caller;
use crate::chain::Chain;
use crate::chain::first_put::first_put;
use crate::files::Files;
use crate::files::foreign::Foreign;
use crate::history::Visibility;
use sha2::{Digest, Sha256};
use std::cell::{Cell, LazyCell};
use std::sync::Arc;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, pasted};
use wizefs_evidence::proof_check::{self, slice};
use wizefs_fs::cipher::{self, BucketKeys};
use wizefs_fs::{BucketPath, Verified};
use wizefs_ledger::{
    BucketId, Checkpoint, Content, Entry, FileOp, Hash, Ledger, LedgerError, LogScope, Logged, Order, ProofFile,
    StateProof, Transaction, TreePath, TxId,
};

/// The private row about the last checkpoint that was saved elsewhere: the size of its log, and the time in microseconds since
/// 1970.
const WITNESSED: &[u8] = b"witnessed";

/// A checkpoint that was saved outside the root folder.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LastWitnessed {
    /// Size of its log.
    pub size: u64,
    /// Root of its log.
    pub root: Option<String>,
    /// When it was saved.
    pub time: Option<String>,
}

impl Log {
    /// Make a proof of the state, which needs the next block. `prove` gets the function that waits for a block of several nodes.
    pub fn with_next_block<T>(&self, prove: impl FnOnce(&dyn Fn(u64)) -> Result<T, LedgerError>) -> Result<T> {
        self.have_certified_block()?;
        let failed = Cell::new(None);
        let proven = prove(&|height| {
            if self.ledger.tip().header.height < height {
                failed.set(self.chain.seal_empty_block().err());
            }
        });
        // A node that is alone may have sealed the block itself.
        self.chain.sealer.announce(&self.chain);
        proven.map_err(|error| failed.take().unwrap_or_else(|| Error::from(error)))
    }

    /// The block of the switch to stake has no certificate, so proofs need one more.
    fn have_certified_block(&self) -> Result<()> {
        if self.ledger.is_staked() && !self.ledger.tip().header.is_staked() {
            self.chain.seal_empty_block()?;
        }
        Ok(())
    }

    /// Prove what is at a path, or which change removed it. The proof is the transaction in the log. With `state`, the reply also
    /// proves that this is the current state. `state` alone is the proof if there is no transaction: nothing was ever recorded,
    /// the removal was erased, or a folder was created together with the files in it. The bucket is synced first.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::Busy`] while the file is being written. Without `state`, [`Kind::FileMissing`] if nothing
    /// was ever recorded there, and [`Kind::NotAFile`] for a folder without its own transaction.
    pub fn prove(&self, name: &BucketName, path: &BucketPath, state: bool) -> Result<api::Proof> {
        let request = ProofRequest { state, ..ProofRequest::default() };
        request.prove(self, name, path, request.subject(self, name, path)?)
    }

    /// Refuse the proof of a path if its transaction names another path, and the log hides that transaction from the caller.
    pub fn check_proof_shown(&self, caller: &Caller, path: &BucketPath, proof: &api::Proof) -> Result<()> {
        let Some(index) = proof.index.filter(|_| caller.has_account()) else { return Ok(()) };
        let name = &proof.bucket;
        let asked = self.buckets.bucket(name)?.tree_path(path)?;

        if let Some(logged) = self.ledger.transaction_at(index)? {
            let change = logged.transaction.as_ref().and_then(Transaction::file);
            let names_no_other = change.is_some_and(|change| change.op.paths() == (&asked, None));
            if names_no_other || Visibility::of(caller).shows(&self.history, &logged)? {
                return Ok(());
            }
        }
        let text = format!("the proof of {name}/{path} names another path, which the account may not see");
        Err(Error::new(Kind::Unauthorised, text).hint("it needs an access token without --as"))
    }

    /// Both have one checkpoint: the other nodes of the chain sign it, too.
    fn with_cosignatures(
        &self,
        mut proof: Option<ProofFile>,
        mut state: Option<StateProof>,
    ) -> (Option<ProofFile>, Option<StateProof>) {
        let notes = proof.iter_mut().map(|proof| &mut proof.checkpoint);
        let mut notes: Vec<&mut String> =
            notes.chain(state.iter_mut().map(|state| &mut state.coinbase.checkpoint)).collect();
        if let Some(signed) = notes.first().map(|note| self.consensus.cosigned(note)) {
            notes.iter_mut().for_each(|note| signed.clone_into(note));
        }
        (proof, state)
    }

    /// As [`Log::prove`], for somebody who has the content of an encrypted file and not the key: also what opens the commitment to
    /// it.
    ///
    /// # Errors
    /// As there; [`Kind::Unsupported`] if the file is not encrypted.
    pub fn prove_opened(&self, name: &BucketName, path: &BucketPath, state: bool) -> Result<api::Proof> {
        let request = ProofRequest { state, open: true, ..ProofRequest::default() };
        request.prove(self, name, path, request.subject(self, name, path)?)
    }

    /// Find the transaction that states what is at a path. Returns `None` for a folder without its own transaction.
    pub(super) fn stated_by(&self, entry: &Entry, path: &TreePath) -> Result<Option<TxId>> {
        let logged = self.ledger.transaction(&entry.content_txid())?;
        let is_said = |logged: &Logged| {
            let file = logged.transaction.as_ref().and_then(Transaction::file);
            file.is_some_and(|file| entry.is_stated_by(&file.op, path))
        };
        Ok(logged.filter(is_said).map(|logged| logged.txid))
    }

    /// Find the transaction that removed what was at a path. If it was erased, return `None` with `surely`, and otherwise the
    /// newest transaction that is left about this path.
    fn taken_away_by(&self, id: &BucketId, path: &TreePath, surely: bool) -> Result<Option<TxId>> {
        let history = self.ledger.history(&LogScope::Path(*id, path.clone()), Order::NewestFirst, None, 1);
        // If nothing was ever at the path, no transaction removed it, even if the folders above are gone.
        let Some(newest) = history?.into_iter().next() else { return Ok(None) };
        let last = self.ledger.last_change(id, path)?;
        let goes = |logged: &Logged| {
            let file = logged.transaction.as_ref().and_then(Transaction::file);
            file.is_some_and(|file| file.op.takes_away(path))
        };
        let gone = last.filter(goes).map(|logged| logged.txid);
        Ok(if surely { gone } else { gone.or(Some(newest.txid)) })
    }

    /// Make the bao slice of bytes `first..=last` of a file, which is checked against the ledger.
    ///
    /// # Errors
    /// As [`Files::get`]; [`Kind::Usage`] for a range that the file does not have or that is too long.
    pub fn slice(&self, name: &BucketName, path: &BucketPath, first: u64, last: u64) -> Result<Vec<u8>> {
        let (recorded, content) = self.files.get(name, path)?;
        check_range(name, path, recorded.stored.size, (first, last), self.buckets.bucket(name)?.keys.is_some())?;
        Ok(content.slice(first, last)?)
    }

    /// Prove that the current log begins with the log of `old` entries.
    ///
    /// # Errors
    /// [`Kind::Usage`] if the log is shorter than that.
    pub fn prove_since(&self, old: u64) -> Result<api::Consistency> {
        let size = self.ledger.size();
        if old > size {
            return Err(Error::new(Kind::Usage, format!("the log has {size} entries, not {old}")));
        }
        self.have_certified_block()?;
        let proof = self.ledger.prove_since(old)?;
        Ok(api::Consistency { v: api::V, old, proof: proof.to_text() })
    }

    /// Note that a checkpoint was saved elsewhere. From then on, a rewrite of the history up to it can be detected.
    ///
    /// # Errors
    /// [`Kind::Usage`] if it is not a checkpoint of the current log.
    pub fn witnessed(&self, size: u64, root: &Hash) -> Result<()> {
        let known = self.ledger.log_root(size)?;
        if known != Some(*root) {
            return Err(Error::new(Kind::Usage, "that is not a checkpoint of this log"));
        }
        let now = jiff::Timestamp::now().as_microsecond();
        let row = (WITNESSED.to_vec(), Some([size.to_be_bytes(), now.to_be_bytes()].concat()));
        Ok(self.ledger.write_local(&[row])?)
    }

    /// The last checkpoint that was saved elsewhere.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub fn last_witnessed(&self) -> Result<Option<LastWitnessed>> {
        let Some(row) = self.ledger.local(WITNESSED)? else { return Ok(None) };
        let number = |at: usize| row.get(at..at + 8).and_then(|bytes| bytes.try_into().ok()).map(u64::from_be_bytes);
        let Some(size) = number(0) else { return Ok(None) };
        let time = number(8).and_then(|micros| i64::try_from(micros).ok()).map(api::time);
        let root = self.ledger.log_root(size)?;
        Ok(Some(LastWitnessed { size, root: root.map(|root| root.to_string()), time }))
    }
}

/// The error if no transaction states what is at a path.
pub(super) fn unproven(name: &BucketName, path: &BucketPath, is_there: bool) -> Error {
    if is_there {
        let text =
            format!("{name}/{path} is a folder without a transaction of its own: it was created with the files in it");
        return Error::new(Kind::NotAFile, text).hint("add --state and -o FILE: the state proves that it exists");
    }
    let error = Error::new(Kind::FileMissing, format!("the ledger has no transaction about {name}/{path}"));
    error.hint(format!("wizefs list {name} shows the files"))
}

/// The error for a file whose present content has no hash in the ledger, or may change at any moment. Its proof might not fit it.
fn unhashed(name: &BucketName, path: &BucketPath) -> Error {
    let text = format!("{name}/{path} is still being written, so its content is not final");
    let verify = format!("wizefs verify {}", pasted(format!("{name}/{path}")));
    Error::new(Kind::Busy, text).hint(format!("close the file and try again; if no program has it open: {verify}"))
}

/// What is asked for with a proof of a path.
#[derive(Debug, Clone, Copy, Default)]
pub struct ProofRequest {
    /// Also prove that it is the current version.
    pub state: bool,
    /// Also open the commitment to the content of an encrypted file.
    pub open: bool,
    /// Prove the oldest put since which the content is unchanged.
    pub first: bool,
    /// Use the newest checkpoint also under stake, because witnesses confirm only a later one than that of the transaction.
    pub newest: bool,
}

/// A transaction that is to be proven, and the state proof that goes with it. One of them is there.
pub(super) struct Subject {
    pub(super) txid: Option<TxId>,
    pub(super) state: Option<StateProof>,
    /// What is at the path.
    pub(super) entry: Option<Entry>,
    /// Where the ledger has the path.
    pub(super) stored_path: TreePath,
    /// Of an encrypted bucket.
    pub(super) keys: Option<Arc<BucketKeys>>,
}

impl ProofRequest {
    /// Make the proof, and find out whether an older date can be proven.
    ///
    /// # Errors
    /// As [`Log::prove_opened`]. With `first`, [`Kind::Usage`] if `state` is asked for too, and [`Kind::NotAFile`] if no file or
    /// link is at the path.
    pub fn answer(self, log: &Log, name: &BucketName, path: &BucketPath) -> Result<api::Proof> {
        let subject = self.subject(log, name, path)?;
        let content = |entry: &Entry| present_content(&log.files, name, path, entry);
        let dated = self.dated(log, name, path, subject, &content)?;
        Ok(api::Proof { on_disk: Foreign::of(&log.files, name)?.difference(path), ..dated })
    }

    /// Refuse what cannot be proven of any path in this kind of bucket.
    pub(super) fn check(self, name: &BucketName, path: &BucketPath, is_encrypted: bool) -> Result<()> {
        if self.first && self.state {
            return Err(Error::new(Kind::Usage, "first excludes state, because the state names only the newest put"));
        }
        if self.open && !is_encrypted {
            let text = format!("{name} is not encrypted: a proof of {name}/{path} is already about its content");
            return Err(Error::new(Kind::Unsupported, text));
        }
        if path.is_root() {
            return Err(Error::new(Kind::NotAFile, format!("{name} is a bucket: name a file in it")));
        }
        Ok(())
    }

    /// Prove the subject, or with `first` its oldest put. `content` opens the file of its entry.
    pub(super) fn dated(
        self,
        log: &Log,
        name: &BucketName,
        path: &BucketPath,
        mut subject: Subject,
        content: &dyn Fn(&Entry) -> Option<Verified>,
    ) -> Result<api::Proof> {
        let first = unchanged_since(&log.ledger, &subject, content)?;
        if self.first {
            let none = || Error::new(Kind::NotAFile, format!("no file is at {name}/{path}, so it has no first put"));
            subject.txid = Some(first.as_ref().ok_or_else(|| none().hint("omit --first"))?.txid);
        }
        let time = |logged: Logged| i64::try_from(logged.time_us).ok().map(api::time);
        let proven = subject.txid.map(|txid| log.chain.logged(&txid)).transpose()?.flatten();
        let unchanged_since = first.filter(|first| Some(first.txid) != subject.txid).and_then(time);
        Ok(api::Proof { time: proven.and_then(time), unchanged_since, ..self.prove(log, name, path, subject)? })
    }

    fn subject(self, log: &Log, name: &BucketName, path: &BucketPath) -> Result<Subject> {
        let bucket = log.buckets.bucket(name)?;
        self.check(name, path, bucket.keys.is_some())?;
        // Under stake, no other member can prevent the proof of a final change, so other changes may stay pending.
        let may_leave_pending = log.ledger.is_staked() && !self.state;
        bucket.fs()?.record_file(path)?;
        // Only a snapshot gives a hash to a file that is still being written.
        let needs_snapshot = bucket.fs()?.is_pending(path) || log.buckets.is_comparing(name);
        let open_writers = match (needs_snapshot, may_leave_pending) {
            (true, true) => log.files.sync_unsealed(name)?,
            (true, false) => log.files.sync(Some(name), false)?.open_writers,
            (false, true) => Vec::new(),
            (false, false) => log.files.sync_path(name, path).map(|()| Vec::new())?,
        };
        if open_writers.contains(&format!("{name}/{path}")) {
            return Err(unhashed(name, path));
        }
        let (id, path_there) = (bucket.id, bucket.tree_path(path)?);
        let prove_state = || {
            log.consensus.try_for_newest();
            log.with_next_block(|wait| log.ledger.prove_state(&id, &path_there, wait))
        };
        let state = self.state.then(prove_state).transpose()?;
        let entry = match &state {
            Some(state) => state.check().map_err(|e| Error::new(Kind::LedgerDamaged, e.to_string()))?.entry,
            None => log.ledger.entry(&id, &path_there)?,
        };
        let txid = match &entry {
            Some(entry) if entry.leaf().is_some_and(|leaf| matches!(leaf.content.file(), Some((_, None)))) => {
                return Err(unhashed(name, path));
            }
            Some(entry) => log.stated_by(entry, &path_there)?,
            None => log.taken_away_by(&id, &path_there, state.is_some())?,
        };
        if txid.is_none() && state.is_none() {
            return Err(unproven(name, path, entry.is_some()));
        }
        let logged = txid.filter(|_| may_leave_pending).map(|txid| log.chain.logged(&txid)).transpose()?.flatten();
        if logged.is_some_and(|logged| logged.index.is_none()) {
            log.chain.seal()?;
        }
        Ok(Subject { txid, state, entry, stored_path: path_there, keys: bucket.keys.clone() })
    }

    fn prove(self, log: &Log, name: &BucketName, path: &BucketPath, subject: Subject) -> Result<api::Proof> {
        let Subject { txid, state, keys, .. } = subject;
        let open = self.open.then(|| opening(&log.chain, name, path, txid, keys.as_deref())).transpose()?;
        log.have_certified_block()?;
        let made = txid.map(|txid| match &state {
            Some(state) => log.ledger.prove_beside(&txid, state),
            None if self.newest => log.ledger.prove(&txid),
            None => log.ledger.prove_earliest(&txid),
        });
        let pending = || Error::new(Kind::Busy, format!("the last change of {name}/{path} is still pending"));
        let proof = made.map(|made| made?.ok_or_else(pending)).transpose()?;
        let (proof, state) = log.with_cosignatures(proof, state);
        let checkpoint = match (&proof, &state) {
            (Some(proof), _) => &proof.checkpoint,
            (None, Some(state)) => &state.coinbase.checkpoint,
            (None, None) => return Err(pending()),
        };
        let stated = Checkpoint::unchecked(checkpoint);
        let stated = stated.map_err(|e| Error::new(Kind::LedgerDamaged, e.to_string()))?;
        let block = proof.as_ref().map(|proof| log.ledger.block_of(proof.index)).transpose()?;
        Ok(api::Proof {
            v: api::V,
            txid: txid.map(|txid| txid.to_string()),
            index: proof.as_ref().map(|proof| proof.index),
            block: block.flatten().map(|block| block.header.height),
            log_size: stated.size,
            bucket: name.clone(),
            path: path.into(),
            proof: proof.map(|proof| proof.to_text()),
            state_block: state.as_ref().map(|state| state.block),
            state: state.map(|state| state.to_text()),
            open,
            files: Vec::new(),
            time: None,
            unchanged_since: None,
            on_disk: None,
            past: None,
            confirmed: false,
            warnings: Vec::new(),
        })
    }
}

/// The text that opens the commitment in a transaction.
fn opening(
    chain: &Chain,
    name: &BucketName,
    path: &BucketPath,
    txid: Option<TxId>,
    keys: Option<&BucketKeys>,
) -> Result<String> {
    let logged = txid.map(|txid| chain.logged(&txid)).transpose()?.flatten();
    let op = logged.as_ref().and_then(|logged| logged.transaction.as_ref()?.file()).map(|file| &file.op);
    let blake3 = match op {
        Some(FileOp::Put(put) | FileOp::Accept(put)) => put.content.file().and_then(|(_, blake3)| blake3),
        _ => None,
    };
    let salt = keys.zip(blake3).map(|(keys, blake3)| keys.salt(&blake3));
    let none = || Error::new(Kind::NotAFile, format!("{name}/{path} has no content that could be opened"));
    salt.map(|salt| proof_check::opening_text(&salt)).ok_or_else(none)
}

/// The put since which the file or link of a subject is unchanged.
fn unchanged_since(
    ledger: &Ledger,
    subject: &Subject,
    content: &dyn Fn(&Entry) -> Option<Verified>,
) -> Result<Option<Logged>> {
    let Some(entry) = &subject.entry else { return Ok(None) };
    let Some(leaf) = entry.leaf() else { return Ok(None) };
    let sha256 = LazyCell::new(|| sha256_of(&content(entry)?));
    let is_same = |old: &Content| match (old, &leaf.content, &subject.keys) {
        _ if *old == leaf.content => true,
        // The same bytes are encrypted differently each time that they are saved.
        (Content::File { size, hashes: Some(old), .. }, Content::File { size: now, .. }, Some(keys)) if size == now => {
            sha256.is_some_and(|sha256| cipher::commitment(&keys.salt(&old.blake3), &sha256) == old.sha256)
        }
        _ => false,
    };
    first_put(ledger, (entry.txid, subject.stored_path.clone()), is_same)
}

/// The content of this present entry; `None` if the file cannot be read, or has changed since.
fn present_content(files: &Files, name: &BucketName, path: &BucketPath, entry: &Entry) -> Option<Verified> {
    let (recorded, content) = files.open_recorded(name, path, files.recorded(name, path).ok()?, false).ok()?;
    (recorded.stored.txid == Some(entry.content_txid().to_string())).then_some(content)
}

/// `None` if the content cannot be read.
fn sha256_of(content: &Verified) -> Option<[u8; 32]> {
    let (mut pieces, mut hash) = (content.all(), Sha256::new());
    while let Some(piece) = pieces.next_piece().ok()? {
        hash.update(&*piece);
    }
    Some(hash.finalize().into())
}

/// Refuse a range of a file with `size` bytes that cannot be proven.
pub(super) fn check_range(
    name: &BucketName,
    path: &BucketPath,
    size: u64,
    (first, last): (u64, u64),
    is_encrypted: bool,
) -> Result<()> {
    if first > last || last >= size {
        let text = format!("{name}/{path} has only {size} bytes, so the range {first}-{last} does not exist");
        return Err(Error::new(Kind::Usage, text));
    }
    if last - first >= slice::MOST {
        let text = format!("a proof of a range has at most {} bytes", slice::MOST);
        return Err(Error::new(Kind::Usage, text).hint("prove the whole file, or several ranges"));
    }
    if is_encrypted {
        let text = format!("{name}/{path} is encrypted: a part of it cannot be proven");
        return Err(Error::new(Kind::Unsupported, text).hint("prove all of its content: wizefs proof --open"));
    }
    Ok(())
}
