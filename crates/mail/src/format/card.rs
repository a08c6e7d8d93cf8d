//! A card: what a person gives to others, so that they can seal letters and check signatures.

use super::box_protocol::BoxAddress;
use super::signed::{Document, Signed};
use super::{DAY, sealing};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha512};
use wizefs_api::error::Result;
use wizefs_ledger::stake::StakeKey;
use wizefs_ledger::{Handover, PublicKey, Vkey};

/// The longest card, in bytes. It has room for more than 400 changes of the key.
pub const MOST_BYTES: usize = 256 << 10;
/// The longest name, in bytes.
pub(crate) const NAME_BYTES: usize = 64;
/// Where a node shows its card to everybody.
pub const PATH: &str = "/.well-known/wizefs/card";
/// A monthly key must live this long to be used, because a letter may wait at its sender and then in the box.
const LEAST_LIFE: i64 = 50 * DAY;

/// The first line of a card.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Card {
    pub(crate) v: u32,
    pub(crate) name: String,
    /// The address of the first key, which stays when the key changes.
    pub(crate) address: String,
    pub(crate) public_key: String,
    /// The changes from the first key to this one.
    pub(crate) handovers: Vec<String>,
    /// The lasting post-quantum recipient.
    pub(crate) age: String,
    /// The recipient for versions of age before 1.3.
    pub(crate) age_x25519: String,
    pub(crate) monthly: Monthly,
    pub(crate) r#box: Option<String>,
    /// The verifier key of the log.
    pub(crate) log: String,
    /// The stake key, if the chain votes by stake. `log` is then only for cosigners, because every member has that key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) stake: Option<String>,
    pub(crate) time: String,
}

/// A recipient whose key will be destroyed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Monthly {
    pub(crate) age: String,
    /// When, in seconds since 1970.
    pub(crate) destroyed: i64,
}

impl Document for Card {
    const KIND: &str = "card";

    fn public_key(&self) -> &str {
        &self.public_key
    }

    fn fault(&self) -> Option<&'static str> {
        let are_recipients = [&self.age, &self.monthly.age].iter().all(|key| sealing::recipient(key).is_ok());
        let are_keys = Vkey::parse(&self.log).is_some() && self.stake.iter().all(|key| StakeKey::parse(key).is_some());
        let rules = [
            (self.v == 1, "it needs a newer wizefs"),
            (self.name.len() <= NAME_BYTES, "its name is too long"),
            (self.owns_address() == Some(true), "its key does not belong to its address"),
            (are_recipients && are_keys, "one of its keys is malformed"),
            (self.r#box.is_none() || self.box_address().is_some(), "the address of its box is malformed"),
            (self.time.parse::<Timestamp>().is_ok(), "its time is malformed"),
        ];
        rules.into_iter().find_map(|(holds, fault)| (!holds).then_some(fault))
    }
}

impl Card {
    /// The key that checks the proofs of this person.
    pub(crate) fn proof_key(&self) -> &str {
        self.stake.as_ref().unwrap_or(&self.log)
    }

    pub(crate) fn handovers(&self) -> Vec<Handover> {
        self.handovers.iter().map_while(|text| text.parse().ok()).collect()
    }

    fn owns_address(&self) -> Option<bool> {
        let (key, handovers) = (self.public_key.parse::<PublicKey>().ok()?, self.handovers());
        let first = handovers.first().map_or(key, |handover| handover.old);
        Some(first.address().to_string() == self.address && Handover::follow(&first, &handovers)? == key)
    }

    pub(crate) fn box_address(&self) -> Option<BoxAddress> {
        BoxAddress::parse(self.r#box.as_deref()?)
    }

    pub(crate) fn made(&self) -> Timestamp {
        self.time.parse().unwrap_or_default()
    }

    /// The recipient for a letter that goes through the box, and the time from which nobody can open it.
    pub(crate) fn recipient_at(&self, now: i64) -> (&str, i64) {
        match self.monthly.destroyed >= now + LEAST_LIFE {
            true => (&self.monthly.age, self.monthly.destroyed),
            false => (&self.age, i64::MAX),
        }
    }
}

impl Signed<Card> {
    /// Read a card, also from the body of a mail: between other text, quoted, or with its long lines broken. Returns `None` if the
    /// text has no JSON.
    pub(crate) fn find(text: &str) -> Option<Result<Signed<Card>>> {
        let lines: Vec<&str> = text[text.find('{')?..].lines().collect();
        let bare: Vec<&str> = lines.iter().map(|line| line.trim_start_matches(['>', ' ']).trim()).collect();
        let repaired = |joined: &String| {
            let (first, rest) = joined[joined.find(r#"{"v":"#)?..].rsplit_once(r#"{"signature":"#)?;
            Signed::parse(&format!("{first}\n{{\"signature\":{}}}", rest.split_once('}')?.0)).ok()
        };
        // A line was broken in a word or at a space. The signature shows which reading is right.
        let readings = [lines.concat(), bare.concat(), bare.join(" ")];
        Some(readings.iter().find_map(repaired).map_or_else(|| Signed::parse(text), Ok))
    }

    /// Whether this card has the key of `known`, or one to which that key was handed over.
    pub(crate) fn continues(&self, known: &Signed<Card>) -> bool {
        self.address == known.address && Handover::follow(&known.key, &self.handovers()) == Some(self.key)
    }

    /// Whether it takes the place of `known`.
    pub(crate) fn replaces(&self, known: &Signed<Card>) -> bool {
        self.continues(known) && (self.key != known.key || self.made() > known.made())
    }
}

/// 60 digits that two people compare. They depend on the signing keys alone, which vouch for the rest of the cards.
pub(crate) fn check_code(one: &PublicKey, other: &PublicKey) -> String {
    let hash = Sha512::digest([b"wizefs code v1\0".as_slice(), &one.min(other).0, &one.max(other).0].concat());
    let number = |bytes: &[u8]| bytes.iter().fold(0_u64, |number, byte| number << 8 | u64::from(*byte));
    hash.as_chunks::<5>().0.iter().map(|bytes| format!("{:05}", number(bytes) % 100_000)).collect::<Vec<_>>().join(" ")
}
