//! What the host of a box and its clients agree on: addresses, secrets, stamps, and the JSON of requests and replies.

use super::is_hex;
use axum::http::Uri;
use serde::{Deserialize, Serialize};
use std::time::Duration;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::Hash;

/// The path of all boxes.
pub const PATH: &str = "/.well-known/wizefs/box/";
/// How long a request for the list waits for a change.
pub const WAIT: Duration = Duration::from_secs(30);
/// The size of a part of a letter that is posted in parts. nginx takes 1 MiB in a request by default.
pub(crate) const PART_BYTES: u64 = 512 << 10;
/// The zero bits at the beginning of a stamp's hash.
const STAMP_BITS: u32 = 20;

/// The public id of a box or a letter, for its secret.
pub(crate) fn id_of(secret: &str) -> String {
    Hash::of(&[secret.as_bytes()]).to_string()
}

/// `http://HOST[:PORT]` or `https://HOST[:PORT]` without a slash at the end, if the text is such an address.
pub fn host_address(text: &str) -> Option<String> {
    let uri: Uri = text.parse().ok()?;
    let (scheme, authority) = (uri.scheme_str()?, uri.authority()?);
    let port = authority.port_u16().map(|port| format!(":{port}")).unwrap_or_default();
    let plain = format!("{scheme}://{}{port}", authority.host());
    let is_web = ["http", "https"].contains(&scheme) && (1..=255).contains(&authority.host().len());
    (is_web && plain == text.trim_end_matches('/')).then_some(plain)
}

/// Where a box is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct BoxAddress {
    pub(crate) host: String,
    pub(crate) id: String,
}

impl BoxAddress {
    /// Read the address on a card. The path is fixed, so that a card cannot direct requests at another service.
    pub(crate) fn parse(text: &str) -> Option<BoxAddress> {
        let (host, id) = text.split_once(PATH).filter(|(_, id)| is_hex(id, 64))?;
        Some(BoxAddress { host: host_address(host)?, id: id.to_owned() })
    }

    /// Read the line that `box add` prints: the address and the secret.
    pub(crate) fn of_line(line: &str) -> Result<(BoxAddress, &str)> {
        let parse = || {
            let (host, secret) = line.split_once('#').filter(|(_, secret)| is_hex(secret, 64))?;
            Some((BoxAddress { host: host_address(host)?, id: id_of(secret) }, secret))
        };
        parse().ok_or_else(|| {
            let error = Error::new(Kind::Usage, "this is not the line of a box, or not all of it");
            error.hint("the host of the box gets the line from: wizefs box add NAME")
        })
    }
}

impl std::fmt::Display for BoxAddress {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}{PATH}{}", self.host, self.id)
    }
}

/// The query with which a letter is announced, and then posted.
#[derive(Debug, Default, Deserialize)]
pub struct Posting {
    /// The id of the letter. Posting it twice stores it once.
    pub letter: String,
    pub size: u64,
    /// When the box deletes it, in seconds since 1970.
    pub until: Option<i64>,
    pub stamp: Option<u64>,
    /// If the body is only a part of the letter: the position of its first byte.
    pub at: Option<u64>,
}

/// The reply to an announcement: the box has room.
#[derive(Serialize, Deserialize)]
pub struct Challenge {
    pub challenge: String,
    /// Whether the box takes a letter in parts.
    #[serde(default)]
    pub parts: bool,
}

/// The reply to a posted letter: the host's ledger has recorded it.
#[derive(Serialize, Deserialize)]
pub struct Postmark {
    pub txid: Option<String>,
    pub sha256: String,
    /// Null if the transaction is not final yet.
    pub proof: Option<String>,
}

/// The letters in a box, oldest first.
#[derive(Serialize, Deserialize)]
pub struct Listing {
    /// Changes with the list. A request with this tag waits for a change.
    pub tag: String,
    pub letters: Vec<Listed>,
}

#[derive(Serialize, Deserialize)]
pub struct Listed {
    pub letter: String,
    pub size: u64,
}

/// A Hashcash puzzle for one letter, which makes floods expensive.
pub(crate) struct Puzzle([u8; 32]);

impl Puzzle {
    pub(crate) fn new(challenge: &str, id: &str, letter: &str) -> Puzzle {
        Puzzle(Hash::of(&[b"wizefs stamp v1\0", challenge.as_bytes(), id.as_bytes(), letter.as_bytes()]).0)
    }

    pub(crate) fn is_solved_by(&self, stamp: u64) -> bool {
        let &[a, b, c, d, ..] = blake3::keyed_hash(&self.0, &stamp.to_le_bytes()).as_bytes();
        u32::from_be_bytes([a, b, c, d]).leading_zeros() >= STAMP_BITS
    }

    /// Find a stamp. The search starts at random, because a box takes each stamp once.
    pub(crate) fn solve(&self) -> Result<u64> {
        let mut stamp = u64::from_le_bytes(super::random()?.first_chunk().copied().unwrap_or_default());
        while !self.is_solved_by(stamp) {
            stamp = stamp.wrapping_add(1);
        }
        Ok(stamp)
    }
}
