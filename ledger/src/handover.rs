//! A handover: one key of a wallet names the next. It can be checked without a ledger.

use std::fmt;
use std::str::FromStr;

use borsh::{BorshDeserialize, BorshSerialize};

use crate::codec::{decode, encode};
use crate::hash::{decode_hex, encode_hex};
use crate::wallet::{PublicKey, Signature, Wallet};

/// Prefix of the bytes that both keys sign.
const DOMAIN: &[u8] = b"wizefs handover v1\0";

/// The statement that `new` signs for a wallet in place of `old`.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Handover {
    /// The key that is retired.
    pub old: PublicKey,
    /// The key that signs from now on.
    pub new: PublicKey,
    by_old: Signature,
    /// The new key signs too, so that nobody can claim another person's key.
    by_new: Signature,
}

impl Handover {
    /// Sign a handover with both keys.
    pub fn sign(old: &Wallet, new: &Wallet) -> Handover {
        let message = [DOMAIN, &old.public().0, &new.public().0];
        Handover { old: *old.public(), new: *new.public(), by_old: old.sign(&message), by_new: new.sign(&message) }
    }

    /// Whether two different keys have signed it.
    pub(crate) fn holds(&self) -> bool {
        let message = [DOMAIN, &self.old.0, &self.new.0];
        self.old != self.new && self.old.verify(&message, &self.by_old) && self.new.verify(&message, &self.by_new)
    }

    /// The key that signs for `known` after these handovers, which are in order. `None` unless all of them hold, each continues
    /// the one before with a fresh key, and `known` is one of their keys.
    pub fn follow(known: &PublicKey, handovers: &[Handover]) -> Option<PublicKey> {
        let mut keys = vec![handovers.first().map_or(*known, |first| first.old)];
        for handover in handovers {
            if keys.last() != Some(&handover.old) || keys.contains(&handover.new) || !handover.holds() {
                return None;
            }
            keys.push(handover.new);
        }
        keys.last().copied().filter(|_| keys.contains(known))
    }
}

impl fmt::Display for Handover {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&encode_hex(&encode(self)))
    }
}

/// The text does not have 512 hex digits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not a handover: expected 512 hexadecimal digits")]
pub struct BadHandover;

impl FromStr for Handover {
    type Err = BadHandover;

    fn from_str(text: &str) -> Result<Handover, BadHandover> {
        let mut bytes = [0; 256];
        decode_hex(text, &mut bytes).ok_or(BadHandover)?;
        decode(&bytes).map_err(|_| BadHandover)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_unbroken_chain_leads_to_a_new_key() {
        let keys = [1, 2, 3, 4].map(|number| Wallet::from_secret(&[number; 32]).unwrap());
        let key = |at: usize| *keys[at].public();
        let step = |old: usize, new: usize| Handover::sign(&keys[old], &keys[new]);
        assert_eq!(Handover::follow(&key(0), &[]), Some(key(0)));
        for known in 0..3 {
            assert_eq!(Handover::follow(&key(known), &[step(0, 1), step(1, 2)]), Some(key(2)));
        }
        assert_eq!(Handover::follow(&key(1), &[step(0, 3)]), None, "a fork by the retired key");
        assert_eq!(Handover::follow(&key(0), &[step(0, 1), step(2, 3)]), None, "a gap");
        assert_eq!(Handover::follow(&key(1), &[step(0, 1), step(1, 0)]), None, "back to a retired key");
        let (good, other) = (step(0, 1), step(2, 3));
        assert!(!Handover { by_old: other.by_old, ..good.clone() }.holds());
        assert!(!Handover { by_new: other.by_new, ..good.clone() }.holds());
        assert_eq!(good.to_string().parse(), Ok(good));
    }
}
