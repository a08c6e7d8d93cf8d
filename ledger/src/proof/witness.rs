//! Witnesses, and their signatures on checkpoints: C2SP `tlog-cosignature`, with Ed25519 or ML-DSA-44.

use crate::hash::Hash;
use ml_dsa::signature::Verifier;
use ml_dsa::{EncodedVerifyingKey, MlDsa44, Signature, VerifyingKey};

pub(super) use crate::checkpoint::COSIGNATURE as ED25519;
use crate::checkpoint::{Checkpoint, NoteLine, Vkey, key_id, parse_vkey};

/// Note type of an ML-DSA-44 cosignature.
const ML_DSA_44: u8 = 0x06;

/// A witness: somebody who saw a log and signs its checkpoints.
#[derive(Debug, Clone)]
pub(super) struct Witness {
    name: String,
    kind: u8,
    key: Vec<u8>,
}

/// The verifier key of a witness that cosigns checkpoints.
#[derive(Debug, Clone)]
pub struct Cosigner(pub(super) Witness);

/// What a cosignature says, and whether a policy believes it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Cosignature {
    /// The name of the witness in the policy, or else the name in the line.
    pub name: String,
    /// The name and the id of its key, as a verifier key begins.
    pub key: String,
    /// When the witness had the checkpoint, in seconds since 1970.
    pub time: u64,
    /// Whether the policy has its key. Otherwise nothing was checked.
    pub is_trusted: bool,
    /// The hash that the id of its key begins, if the policy has that key.
    pub key_hash: Option<Hash>,
    /// Whether the key belongs to a node of the same chain, whose owner can choose the time.
    pub is_of_own_node: bool,
}

impl Cosigner {
    /// Read a verifier key line; `None` if it is not that of a witness.
    pub fn parse(line: &str) -> Option<Cosigner> {
        Witness::parse(line).map(Cosigner)
    }

    /// Whether `line` is exactly one line with a valid cosignature of this witness.
    pub fn has_cosigned(&self, checkpoint: &Checkpoint, line: &str) -> bool {
        let line = line.strip_suffix('\n').and_then(NoteLine::parse);
        line.is_some_and(|line| {
            self.0.made(&line) && self.0.has_signed(checkpoint, &checkpoint.text(), &line.signature)
        })
    }
}

impl Checkpoint {
    /// Whether `line` is exactly one line with a valid cosignature of this witness, as [`Checkpoint::cosign`] makes it.
    pub fn is_cosigned_in(&self, line: &str, name: &str, key: &[u8; 32]) -> bool {
        Cosigner(Witness { name: name.to_owned(), kind: ED25519, key: key.to_vec() }).has_cosigned(self, line)
    }
}

impl Witness {
    /// Read a verifier key line.
    pub(super) fn parse(line: &str) -> Option<Witness> {
        let (name, kind, key) = parse_vkey(line)?;
        let is_whole = match kind {
            ED25519 => key.len() == 32,
            ML_DSA_44 => EncodedVerifyingKey::<MlDsa44>::try_from(key.as_slice()).is_ok(),
            _ => false,
        };
        is_whole.then_some(Witness { name, kind, key })
    }

    /// The key, which identifies the witness.
    pub(super) fn key(&self) -> &[u8] {
        &self.key
    }

    /// The hash that its key id begins.
    pub(super) fn key_hash(&self) -> Hash {
        Hash::of(&[self.name.as_bytes(), b"\n", &[self.kind], &self.key])
    }

    /// Whether a line claims to be a signature of this witness.
    pub(super) fn made(&self, line: &NoteLine<'_>) -> bool {
        line.name == self.name && line.id == key_id(&self.name, self.kind, &self.key)
    }

    /// Whether `signature`, which starts with its time, is the witness's for a checkpoint whose note has this text.
    pub(super) fn has_signed(&self, checkpoint: &Checkpoint, text: &str, signature: &[u8]) -> bool {
        let Some((time, signature)) = signature.split_first_chunk::<8>() else { return false };
        let time = u64::from_be_bytes(*time);
        if time > i64::MAX as u64 {
            return false;
        }
        if self.kind == ED25519 {
            let Ok(key) = self.key.as_slice().try_into() else { return false };
            let vkey = Vkey { name: self.name.clone(), key };
            return vkey.verify(format!("cosignature/v1\ntime {time}\n{text}").as_bytes(), signature);
        }
        let key = EncodedVerifyingKey::<MlDsa44>::try_from(self.key.as_slice());
        let (Ok(key), Ok(signature)) = (key, Signature::<MlDsa44>::try_from(signature)) else { return false };
        // The signature does not cover extension lines, so a checkpoint with such lines is not the one that was signed.
        let message = (text == checkpoint.text()).then(|| self.message(checkpoint, time)).flatten();
        message.is_some_and(|message| VerifyingKey::decode(&key).verify(&message, &signature).is_ok())
    }

    /// What is signed with ML-DSA-44: the whole tree as a subtree.
    fn message(&self, checkpoint: &Checkpoint, time: u64) -> Option<Vec<u8>> {
        let counted = |name: &str| Some([&[u8::try_from(name.len()).ok()?], name.as_bytes()].concat());
        let (witness, log) = (counted(&self.name)?, counted(&checkpoint.origin)?);
        let (time, start, end) = (time.to_be_bytes(), 0u64.to_be_bytes(), checkpoint.size.to_be_bytes());
        Some([b"subtree/v1\n\0", &witness[..], &time, &log, &start, &end, &checkpoint.root.0].concat())
    }
}
