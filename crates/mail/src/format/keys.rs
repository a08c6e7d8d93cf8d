//! `wallets/sealing.key`: the keys that open letters, and the secrets of this root's boxes.
//!
//! The key of each month is a hash of the one before. So an old backup opens new letters, but a stolen file does not open the letters
//! of months whose keys were destroyed.

use super::card::Monthly;
use super::sealing::Identities;
use super::{DAY, random};
use bech32::{Bech32, Hrp};
use serde::{Deserialize, Serialize};
use std::str::FromStr;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{hex, unhex};
use wizefs_datadir::root::Root;
use wizefs_ledger::{Hash, PublicKey};
use zeroize::Zeroizing;

/// How long one key is on the card, in seconds.
const MONTH: i64 = 30 * DAY;
/// For how many months a key is kept after that.
const KEPT: i64 = 2;

/// 32 secret bytes, from which keys are derived.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
struct Seed(Zeroizing<[u8; 32]>);

impl TryFrom<String> for Seed {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Seed, &'static str> {
        unhex(&Zeroizing::new(text)).map(|bytes| Seed(bytes.into())).ok_or("a secret is not 64 hex digits")
    }
}

impl From<Seed> for String {
    fn from(seed: Seed) -> String {
        hex(&*seed.0)
    }
}

impl Seed {
    fn derive(&self, purpose: &str) -> Seed {
        Seed(Hash::of(&[b"wizefs sealing v1\0", &*self.0, purpose.as_bytes()]).0.into())
    }

    /// The crate reads identities only from their text.
    fn identity<T: FromStr>(&self, prefix: &str) -> T {
        let text = bech32::encode_upper::<Bech32>(Hrp::parse_unchecked(prefix), &*self.derive(prefix).0);
        let identity = text.ok().and_then(|text| Zeroizing::new(text).parse().ok());
        identity.expect("invariant: any 32 bytes are an identity")
    }

    fn post_quantum(&self) -> age::pq::Identity {
        self.identity("AGE-SECRET-KEY-PQ-")
    }

    fn x25519(&self) -> age::x25519::Identity {
        self.identity("AGE-SECRET-KEY-")
    }
}

/// The keys that go with one key of the wallet. A thief of that key has probably stolen these too, so they change together.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Generation {
    public_key: String,
    lasting: Seed,
    /// The oldest month whose key is kept, counted from 1970, and its seed.
    month: u16,
    monthly: Seed,
}

impl Generation {
    /// The months from the oldest one on, with their seeds.
    fn months(&self) -> impl Iterator<Item = (u16, Seed)> {
        (self.month..=u16::MAX).zip(std::iter::successors(Some(self.monthly.clone()), |seed| Some(seed.derive("next"))))
    }

    /// This month, or the oldest one if that is later.
    fn at(&self, month: u16) -> (u16, Seed) {
        self.months().find(|(number, _)| *number >= month).expect("invariant: the months end with the highest number")
    }
}

fn month_of(time: i64) -> u16 {
    u16::try_from(time.max(0) / MONTH).unwrap_or(u16::MAX)
}

/// The content of the file.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Keys {
    generations: Vec<Generation>,
    /// The name on the card.
    pub name: String,
    /// The lines of the boxes. The last one is on the card.
    pub boxes: Vec<String>,
    /// The text of the card. It is here too, because the bucket may be locked.
    pub card: String,
}

impl Keys {
    /// Read the file of a root; `None` if there is none.
    pub fn load(root: &Root) -> Result<Option<Keys>> {
        let path = root.sealing_key();
        let bytes = match std::fs::read(&path) {
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => return Ok(None),
            read => read.map_err(|e| Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e))?,
        };
        // The message of the parser may contain a secret.
        let keys = serde_json::from_slice(&Zeroizing::new(bytes));
        keys.map(Some).map_err(|_| Error::new(Kind::ConfigParse, format!("{} is damaged", path.display())))
    }

    /// Destroy old keys, and make new ones if the wallet has a new key. Returns the recipients for the card: the lasting one, the one
    /// for older programs, and that of this month.
    pub(crate) fn renew(&mut self, signer: &PublicKey, now: i64) -> Result<(String, String, Monthly)> {
        for generation in &mut self.generations {
            (generation.month, generation.monthly) = generation.at(month_of(now - KEPT * MONTH));
        }
        let public_key = signer.to_string();
        let newest = match self.generations.pop_if(|last| last.public_key == public_key) {
            Some(newest) => newest,
            None => {
                let (lasting, monthly) = (Seed(random()?.into()), Seed(random()?.into()));
                Generation { public_key, lasting, month: month_of(now), monthly }
            }
        };
        let (month, seed) = newest.at(month_of(now));
        let destroyed = (i64::from(month) + 1 + KEPT) * MONTH;
        let monthly = Monthly { age: seed.post_quantum().to_public().to_string(), destroyed };
        let (age, x25519) = (newest.lasting.post_quantum().to_public(), newest.lasting.x25519().to_public());
        self.generations.push(newest);
        Ok((age.to_string(), x25519.to_string(), monthly))
    }

    /// All keys that may open a letter now. The next month is among them, because the clock may have been set back.
    pub fn identities(&self, now: i64) -> Identities {
        let mut all = Identities::new();
        for generation in self.generations.iter().rev() {
            let last = month_of(now + MONTH).max(generation.month.saturating_add(KEPT as u16));
            for (_, seed) in generation.months().take_while(|(month, _)| *month <= last) {
                all.push(Box::new(seed.post_quantum()));
            }
            all.push(Box::new(generation.lasting.post_quantum()));
            all.push(Box::new(generation.lasting.x25519()));
        }
        all
    }

    /// The secret with which this root takes a letter back from a box. It is the same in every attempt to deliver that letter.
    pub(crate) fn claim(&self, letter: &str) -> String {
        self.generations
            .first()
            .map(|first| first.lasting.derive(&format!("claim {letter}")).into())
            .unwrap_or_default()
    }
}
