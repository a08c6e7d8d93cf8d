//! Proofs for people without a node: of the state at a path, that one log continues another, and of parts of files.

use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::cluster::Cluster;
use crate::node::{Node, errors};
use crate::proof_check;
use crate::proof_check::slice;
use wizefs_fs::BucketPath;
use wizefs_ledger::{
    BucketId, Checkpoint, Entry, FileOp, Hash, History, LedgerError, Logged, Order, ProofFile, Standing, StateProof,
    Transaction, TreePath, TxId,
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

impl Node {
    /// Make a proof of the state, which needs an empty block after it. With other nodes, that block is requested, and one with
    /// transactions may come instead.
    pub(crate) fn with_next_block<T>(&self, prove: impl Fn() -> Result<T, LedgerError>) -> Result<T> {
        const TRIES: usize = 20;
        let mut proven = prove();
        for _ in 1..TRIES {
            if !matches!(proven, Err(LedgerError::Refused(_))) || self.ledger.standing() != Standing::Together {
                break;
            }
            self.seal_empty_block()?;
            proven = prove();
        }
        // A node that is alone may have sealed the block itself.
        self.sealer.announce(self);
        proven.map_err(errors::ledger)
    }
}

/// The error if no transaction states what is at a path.
fn unproven(name: &BucketName, path: &BucketPath, is_there: bool) -> Error {
    if is_there {
        let text =
            format!("{name}/{path} is a folder without a transaction of its own: it was created with the files in it");
        return Error::new(Kind::NotAFile, text).hint("add --state and -o FILE: the state proves that it exists");
    }
    let error = Error::new(Kind::FileMissing, format!("the ledger has no transaction about {name}/{path}"));
    error.hint(format!("wizefs list {name} shows the files"))
}

impl Node {
    /// Prove what is at a path, or which change removed it. The proof is the transaction in the log. With `state`, the reply also
    /// proves that this is the current state. `state` alone is the proof if there is no transaction: nothing was ever recorded,
    /// the removal was erased, or a folder was created together with the files in it. The bucket is synced first.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::Busy`] while the file is being written. Without `state`, [`Kind::FileMissing`] if nothing
    /// was ever recorded there, and [`Kind::NotAFile`] for a folder without its own transaction.
    pub fn prove(&self, name: &BucketName, path: &BucketPath, state: bool) -> Result<api::Proof> {
        self.sync(Some(name), false)?;
        let bucket = self.bucket(name)?;
        let (id, path_there) = (bucket.id, bucket.tree_path(path)?);
        if path.is_root() {
            return Err(Error::new(Kind::NotAFile, format!("{name} is a bucket: name a file in it")));
        }
        let state = state.then(|| self.with_next_block(|| self.ledger.prove_state(&id, &path_there))).transpose()?;
        let current = match &state {
            Some(state) => state.check().map_err(|e| Error::new(Kind::LedgerDamaged, e.to_string()))?.entry,
            None => self.ledger.entry(&id, &path_there).map_err(errors::ledger)?,
        };
        let proven = match &current {
            Some(entry) => self.stated_by(entry, &path_there)?,
            None => self.taken_away_by(&id, &path_there, state.is_some())?,
        };
        if proven.is_none() && state.is_none() {
            return Err(unproven(name, path, current.is_some()));
        }
        let made = proven.map(|txid| match &state {
            Some(state) => self.ledger.prove_beside(&txid, state),
            None => self.ledger.prove(&txid),
        });
        let pending = || Error::new(Kind::Busy, format!("the last change of {name}/{path} is still pending"));
        let proof = made.map(|made| made.map_err(errors::ledger)?.ok_or_else(pending)).transpose()?;
        let (proof, state) = self.with_cosignatures(proof, state);
        let checkpoint = match (&proof, &state) {
            (Some(proof), _) => &proof.checkpoint,
            (None, Some(state)) => &state.coinbase.checkpoint,
            (None, None) => return Err(pending()),
        };
        let stated = Checkpoint::unchecked(checkpoint);
        let stated = stated.map_err(|e| Error::new(Kind::LedgerDamaged, e.to_string()))?;
        let block =
            proof.as_ref().map(|proof| self.ledger.block_of(proof.index)).transpose().map_err(errors::ledger)?;
        Ok(api::Proof {
            v: api::V,
            txid: proven.map(|txid| txid.to_string()),
            index: proof.as_ref().map(|proof| proof.index),
            block: block.flatten().map(|block| block.header.height),
            log_size: stated.size,
            bucket: name.clone(),
            path: path.into(),
            proof: proof.map(|proof| proof.to_text()),
            state_block: state.as_ref().map(|state| state.block),
            state: state.map(|state| state.to_text()),
            open: None,
            files: Vec::new(),
        })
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
        if let Some(signed) = notes.first().map(|note| Cluster::of(self).cosigned(note)) {
            notes.iter_mut().for_each(|note| signed.clone_into(note));
        }
        (proof, state)
    }

    /// As [`Node::prove`], for somebody who has the content of an encrypted file and not the key: also what opens the commitment to
    /// it.
    ///
    /// # Errors
    /// As there; [`Kind::Unsupported`] if the file is not encrypted.
    pub fn prove_opened(&self, name: &BucketName, path: &BucketPath, state: bool) -> Result<api::Proof> {
        let bucket = self.bucket(name)?;
        let Some(keys) = &bucket.keys else {
            let text = format!("{name} is not encrypted: a proof of {name}/{path} is already about its content");
            return Err(Error::new(Kind::Unsupported, text));
        };
        let mut proof = self.prove(name, path, state)?;
        let txid = proof.txid.as_deref().and_then(|txid| txid.parse::<Hash>().ok());
        let logged = txid.map(|txid| self.ledger.transaction(&txid)).transpose().map_err(errors::ledger)?.flatten();
        let op = logged.as_ref().and_then(|logged| logged.transaction.as_ref()?.file()).map(|file| &file.op);
        let blake3 = match op {
            Some(FileOp::Put(put) | FileOp::Accept(put)) => put.content.file().and_then(|(_, blake3)| blake3),
            _ => None,
        };
        let none = || Error::new(Kind::NotAFile, format!("{name}/{path} has no content that could be opened"));
        let blake3 = blake3.ok_or_else(none)?;
        proof.open = Some(proof_check::opening_text(&keys.salt(&blake3)));
        Ok(proof)
    }

    /// Find the transaction that states what is at a path. Returns `None` for a folder without its own transaction.
    fn stated_by(&self, entry: &Entry, path: &TreePath) -> Result<Option<TxId>> {
        let logged = self.ledger.transaction(&entry.content_txid()).map_err(errors::ledger)?;
        let is_said = |logged: &Logged| {
            let file = logged.transaction.as_ref().and_then(Transaction::file);
            file.is_some_and(|file| entry.is_stated_by(&file.op, path))
        };
        Ok(logged.filter(is_said).map(|logged| logged.txid))
    }

    /// Find the transaction that removed what was at a path. If it was erased, return `None` with `surely`, and otherwise the
    /// newest transaction that is left about this path.
    fn taken_away_by(&self, id: &BucketId, path: &TreePath, surely: bool) -> Result<Option<TxId>> {
        let history = self.ledger.history(&History::Path(*id, path.clone()), Order::NewestFirst, None, 1);
        // If nothing was ever at the path, no transaction removed it, even if the folders above are gone.
        let Some(newest) = history.map_err(errors::ledger)?.into_iter().next() else { return Ok(None) };
        let last = self.ledger.last_change(id, path).map_err(errors::ledger)?;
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
    /// As [`Node::get`]; [`Kind::Usage`] for a range that the file does not have or that is too long.
    pub fn slice(&self, name: &BucketName, path: &BucketPath, first: u64, last: u64) -> Result<Vec<u8>> {
        let (recorded, content) = self.get(name, path)?;
        let size = recorded.stored.size;
        if first > last || last >= size {
            return Err(Error::new(
                Kind::Usage,
                format!("{name}/{path} has only {size} bytes, so the range {first}-{last} does not exist"),
            ));
        }
        if last - first >= slice::MOST {
            let text = format!("a proof of a range has at most {} bytes", slice::MOST);
            return Err(Error::new(Kind::Usage, text).hint("prove the whole file, or several ranges"));
        }
        if self.bucket(name)?.keys.is_some() {
            let text = format!("{name}/{path} is encrypted: a part of it cannot be proven");
            return Err(Error::new(Kind::Unsupported, text).hint("prove all of its content: wizefs proof --open"));
        }
        content.slice(first, last).map_err(errors::fs)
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
        let proof = self.ledger.prove_since(old).map_err(errors::ledger)?;
        Ok(api::Consistency { v: api::V, old, proof: proof.to_text() })
    }

    /// Note that a checkpoint was saved elsewhere. From then on, a rewrite of the history up to it can be detected.
    ///
    /// # Errors
    /// [`Kind::Usage`] if it is not a checkpoint of the current log.
    pub fn witnessed(&self, size: u64, root: &Hash) -> Result<()> {
        let known = self.ledger.log_root(size).map_err(errors::ledger)?;
        if known != Some(*root) {
            return Err(Error::new(Kind::Usage, "that is not a checkpoint of this log"));
        }
        let now = jiff::Timestamp::now().as_microsecond();
        let row = (WITNESSED.to_vec(), Some([size.to_be_bytes(), now.to_be_bytes()].concat()));
        self.ledger.write_local(&[row]).map_err(errors::ledger)
    }

    /// The last checkpoint that was saved elsewhere.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub fn last_witnessed(&self) -> Result<Option<LastWitnessed>> {
        let Some(row) = self.ledger.local(WITNESSED).map_err(errors::ledger)? else { return Ok(None) };
        let number = |at: usize| row.get(at..at + 8).and_then(|bytes| bytes.try_into().ok()).map(u64::from_be_bytes);
        let Some(size) = number(0) else { return Ok(None) };
        let time = number(8).and_then(|micros| i64::try_from(micros).ok()).map(api::time);
        let root = self.ledger.log_root(size).map_err(errors::ledger)?;
        Ok(Some(LastWitnessed { size, root: root.map(|root| root.to_string()), time }))
    }
}
