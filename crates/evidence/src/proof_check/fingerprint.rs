//! The short form of a key, which people compare by telephone.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use wizefs_api::hex;
use wizefs_ledger::proof::Cosigner;
use wizefs_ledger::{Hash, Policy};

/// How much of the hash is compared.
const BYTES: usize = 12;

/// The fingerprint of a verifier key or a stake key. It is the hash that the id of the key begins, in six groups of four digits.
pub fn of(key: &str) -> Option<String> {
    Policy::of_key(key)?;
    of_any(key)
}

/// As [`of`], for the key of a cosigner.
pub fn of_cosigner(key: &str) -> Option<String> {
    Cosigner::parse(key)?;
    of_any(key)
}

fn of_any(key: &str) -> Option<String> {
    let [name, _id, typed] = key.splitn(3, '+').collect::<Vec<_>>()[..] else { return None };
    let hash = Hash::of(&[name.as_bytes(), b"\n", &STANDARD.decode(typed).ok()?]);
    Some(of_hash(&hash))
}

pub(super) fn of_hash(hash: &Hash) -> String {
    hash.0[..BYTES].chunks(2).map(hex).collect::<Vec<_>>().join(" ")
}
