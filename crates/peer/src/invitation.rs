//! Invitations: one line with which one machine can become a node within an hour.
//!
//! The line contains the address of the inviting node, the beginning of its key's hash, and a secret. The node keeps
//! only a hash of the secret.

use crate::keys::digest;
use crate::{DEFAULT_PORT, PeerKeys, failed};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::fmt;
use std::str::FromStr;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::Ledger;

/// How long an invitation is valid.
pub const GOOD_FOR: Duration = Duration::from_secs(3600);
/// Maximum number of wrong secrets in a minute. After that, all requests are refused.
const TRIES: u32 = 10;
const VERSION: u8 = 1;
/// An earlier program refuses the invitation of a shard, because it would give up its history for it.
const SHARD_VERSION: u8 = 2;
const ROWS: &[u8] = b"peer/invitation/";
const SHARD_ROWS: &[u8] = b"peer/shard-invitation/";

/// Whom an invitation is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Guest {
    /// A machine that becomes a node of this chain.
    Node,
    /// The same, for one that comes and goes.
    RoamingNode,
    /// Another chain, whose checkpoints this one records.
    Shard,
}

/// What `wizefs join` takes: `HOST:PORT/TOKEN`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Invitation {
    /// Host and port of the node that invites.
    pub address: String,
    /// The beginning of the SHA-256 of its key.
    pub digest: [u8; 16],
    /// Proves that the new machine is invited.
    pub secret: [u8; 16],
    pub is_for_shard: bool,
}

impl fmt::Display for Invitation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let version = if self.is_for_shard { SHARD_VERSION } else { VERSION };
        let token = [&[version][..], &self.digest, &self.secret].concat();
        write!(f, "{}/{}", self.address, bs58::encode(token).into_string())
    }
}

impl FromStr for Invitation {
    type Err = String;

    fn from_str(text: &str) -> std::result::Result<Invitation, String> {
        let malformed = || "an invitation is HOST:PORT/TOKEN, as wizefs invite prints it".to_owned();
        // Accept the whole line that wizefs invite prints.
        let text = text.trim().trim_start_matches("wizefs join ").trim();
        let (address, token) = text.rsplit_once('/').ok_or_else(malformed)?;
        let token = bs58::decode(token).into_vec().map_err(|_| malformed())?;
        let (version, rest) = token.split_first().ok_or_else(malformed)?;
        if ![VERSION, SHARD_VERSION].contains(version) {
            return Err(format!("the invitation has version {version}: it is from a newer wizefs, or mistyped"));
        }
        let (digest, secret) = rest.split_first_chunk::<16>().ok_or_else(malformed)?;
        let secret = secret.try_into().map_err(|_| malformed())?;
        let address = with_port(address).ok_or_else(malformed)?;
        Ok(Invitation { address, digest: *digest, secret, is_for_shard: *version == SHARD_VERSION })
    }
}

/// Add the default port to `HOST[:PORT]`, if it has none. `None` if the text is malformed.
pub fn with_port(address: &str) -> Option<String> {
    let is_host =
        |host: &str| !host.is_empty() && host.chars().all(|c| c.is_ascii_alphanumeric() || ".-:[]".contains(c));
    match address.rsplit_once(':') {
        Some((host, port)) if !host.ends_with(':') && (!host.contains(':') || host.ends_with(']')) => {
            (is_host(host) && port.parse::<u16>().is_ok()).then(|| address.to_owned())
        }
        _ if address.contains(':') && !address.starts_with('[') => {
            is_host(address).then(|| format!("[{address}]:{DEFAULT_PORT}"))
        }
        _ => is_host(address).then(|| format!("{address}:{DEFAULT_PORT}")),
    }
}

/// What the node stores about an invitation.
#[derive(Debug, Serialize, Deserialize)]
struct Kept {
    /// When it expires, in seconds since 1970.
    until: u64,
    /// The key that used the invitation first, in hex. No other key may use it.
    used_by: Option<String>,
    /// The machine never gets a vote.
    #[serde(default)]
    wallet: bool,
    /// It comes and goes.
    #[serde(default)]
    roaming: bool,
}

/// The invitations that this node has made.
#[derive(Default)]
pub struct Invitations {
    /// When the present minute began, and the number of wrong secrets since then.
    wrong: Mutex<Option<(Instant, u32)>>,
}

fn row(guest: Guest, secret: &[u8; 16]) -> Vec<u8> {
    [if guest == Guest::Shard { SHARD_ROWS } else { ROWS }, &Sha256::digest(secret)[..]].concat()
}

fn now() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs()
}

impl Invitations {
    /// Create an invitation.
    pub fn make(
        &self,
        ledger: &Ledger,
        keys: &PeerKeys,
        address: String,
        (guest, wallet): (Guest, bool),
    ) -> Result<Invitation> {
        let secret = wizefs_api::random::bytes::<16>()
            .map_err(|e| Error::io(Kind::Internal, "cannot make an invitation", &e))?;
        let kept =
            Kept { until: now() + GOOD_FOR.as_secs(), used_by: None, wallet, roaming: guest == Guest::RoamingNode };
        self.keep(ledger, row(guest, &secret), &kept)?;
        Ok(Invitation { address, digest: digest(&keys.public()), secret, is_for_shard: guest == Guest::Shard })
    }

    fn keep(&self, ledger: &Ledger, row: Vec<u8>, kept: &Kept) -> Result<()> {
        let text = serde_json::to_vec(kept).map_err(|e| Error::new(Kind::Internal, e.to_string()))?;
        let written = ledger.write_local(&[(row, Some(text))]).and_then(|()| ledger.sync());
        written.map_err(failed)
    }

    fn kept(ledger: &Ledger, row: &[u8]) -> Result<Option<Kept>> {
        let kept = ledger.local(row).map_err(failed)?;
        Ok(kept.and_then(|text| serde_json::from_slice(&text).ok()))
    }

    /// Whether the invited machine never gets a vote.
    pub fn is_for_wallet(&self, ledger: &Ledger, secret: &[u8; 16]) -> Result<bool> {
        Ok(Invitations::kept(ledger, &row(Guest::Node, secret))?.is_some_and(|kept| kept.wallet))
    }

    pub fn is_for_roaming(&self, ledger: &Ledger, secret: &[u8; 16]) -> Result<bool> {
        Ok(Invitations::kept(ledger, &row(Guest::Node, secret))?.is_some_and(|kept| kept.roaming))
    }

    /// Check whether the machine with this key may join. It may use the same invitation again, but no other machine
    /// may.
    pub fn admit(&self, ledger: &Ledger, guest: Guest, secret: &[u8; 16], key: &[u8; 32]) -> Result<()> {
        let mut wrong = self.wrong.lock();
        let (since, count) =
            wrong.filter(|(since, _)| since.elapsed() < Duration::from_secs(60)).unwrap_or((Instant::now(), 0));
        if count >= TRIES {
            return Err(Error::new(Kind::Overloaded, "too many wrong invitations: try again in a minute"));
        }
        let kept = Invitations::kept(ledger, &row(guest, secret))?;
        let key = api::hex(key);
        match kept {
            Some(kept) if kept.until >= now() && kept.used_by.as_ref().is_none_or(|used| *used == key) => {
                self.keep(ledger, row(guest, secret), &Kept { used_by: Some(key), ..kept })
            }
            _ => {
                *wrong = Some((since, count + 1));
                let error = Error::new(
                    Kind::Unauthorised,
                    "the invitation is wrong, was already used, or is older than an hour",
                );
                let flag = if guest == Guest::Shard { " --shard" } else { "" };
                Err(error.hint(format!("on a node of the chain, wizefs invite{flag} prints a new one")))
            }
        }
    }

    /// End an invitation that this key has used.
    pub fn withdraw(&self, ledger: &Ledger, guest: Guest, secret: &[u8; 16], key: &[u8; 32]) -> Result<()> {
        let (row, key) = (row(guest, secret), api::hex(key));
        match Invitations::kept(ledger, &row)? {
            Some(kept) if kept.used_by == Some(key) => ledger.write_local(&[(row, None)]).map_err(failed),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invitation_is_one_line_that_can_be_pasted() {
        let address = "203.0.113.7:12000".to_owned();
        let invitation = Invitation { address, digest: [7; 16], secret: [9; 16], is_for_shard: false };
        let other = Invitation { is_for_shard: true, ..invitation.clone() };
        assert_eq!(other.to_string().parse(), Ok(other));
        let text = invitation.to_string();
        assert!(text.len() < 70, "{text}");
        assert_eq!(text.parse(), Ok(invitation.clone()));
        assert_eq!(format!(" wizefs join {text}\n").parse(), Ok(invitation));
        for bad in ["", "203.0.113.7:12000", "203.0.113.7:12000/xyz", &text[..text.len() - 3], "a b/xyz"] {
            assert!(bad.parse::<Invitation>().is_err(), "{bad}");
        }
    }

    #[test]
    fn a_host_without_a_port_has_the_usual_one() {
        fn check(text: &str, expect: Option<&str>) {
            assert_eq!(with_port(text).as_deref(), expect, "{text}");
        }
        check("office", Some("office:12000"));
        check("office:12001", Some("office:12001"));
        check("192.0.2.1", Some("192.0.2.1:12000"));
        check("::1", Some("[::1]:12000"));
        check("[::1]", Some("[::1]:12000"));
        check("[::1]:7", Some("[::1]:7"));
        check("office:x", None);
        check("", None);
        check("a b", None);
    }
}
