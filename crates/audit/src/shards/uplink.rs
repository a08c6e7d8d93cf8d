//! The way from a shard to its main chain. No node of that chain is believed: each answer that counts has a proof.

use super::wire::{About, Peer, Position, Proven, ProvenList, Question, Reply, route_of};
use super::{Shards, listing, name_of};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::escape;
use wizefs_ledger::shard::ShardStatement;
use wizefs_ledger::stake::{StakeKey, records};
use wizefs_ledger::{Body, Label, Ledger, Policy, ProofFile, Standing, Transaction, Trust};
use wizefs_peer::{Call, Expected};
use wizefs_stores::notes::{self, MAIN_CHAIN};

/// For how long a command asks further nodes of the main chain.
pub(super) const TIMEOUT: Duration = Duration::from_secs(10);
/// How long one of several nodes may be silent, until the next one is asked. Connecting takes two round trips of up to two seconds.
pub(super) const NODE_TIMEOUT: Duration = Duration::from_millis(4500);
/// The most addresses that are taken from one answer.
pub(super) const MAX_PEERS: usize = 16;
/// The longest proof of a statement, in bytes.
const MAX_PROOF: usize = 256 << 10;

/// The value on the chain of a shard that names its main chain.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Membership {
    /// The name of the shard.
    pub(super) name: String,
    /// The name of the inviting node. Users know the main chain by it.
    pub(super) host: String,
    /// The key that checks the proofs of the main chain.
    pub(super) key: String,
    pub(super) peers: Vec<Peer>,
}

/// What this machine has learned of the main chain. It is no part of the log, because each anchor would then cause the next.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Contact {
    /// The stake key, if the main chain has switched to stake after this one had joined.
    pub(super) key: Option<String>,
    pub(super) peers: Vec<Peer>,
    /// The newest anchor.
    pub(super) last: Option<LastAnchor>,
    /// Why the last attempt to anchor has failed.
    pub(super) problem: Option<api::ErrorFields>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct LastAnchor {
    pub(super) restarts: u32,
    pub(super) size: u64,
    pub(super) time_us: u64,
}

/// This chain as a shard.
pub(super) struct Uplink<'a> {
    pub(super) shards: &'a Shards,

    pub(super) name: Label,
    pub(super) host: String,
    /// The name of the main chain's log.
    pub(super) origin: String,
    pub(super) key: String,
    peers: Vec<Peer>,
}

/// A connection with one node of the main chain.
pub(super) struct Session {
    call: Call,
    route: String,
    host: String,
    about: Option<About>,
}

/// An error of the main chain as one of this node. All that may pass by waiting is [`Kind::NotFinal`].
pub(super) fn passed_on(host: &str, error: &Error) -> Error {
    let (message, hint) = (escape(&error.message), error.hint.as_deref().map(escape));
    match error.kind {
        Kind::Refused | Kind::Unauthorised | Kind::Usage | Kind::Spent | Kind::Unsupported => {
            Error { message: format!("{host} refuses: {message}"), hint, ..Error::new(error.kind, "") }
        }
        _ => Error::new(Kind::NotFinal, format!("the main chain of {host} is away: {message}")).hint("try again later"),
    }
}

/// The name of the log that has this key.
pub(super) fn origin_in(key: &str) -> &str {
    key.split('+').next().unwrap_or_default()
}

impl Session {
    pub(super) fn ask<T: DeserializeOwned>(&mut self, question: &Question) -> Result<T> {
        let reply = self.call.ask::<Reply<T>>(&self.route, question).map_err(|error| passed_on(&self.host, &error))?;
        self.about = Some(reply.about);
        Ok(reply.answer)
    }

    pub(super) fn position(&mut self) -> Result<Position> {
        self.ask(&Question::Position)
    }

    pub(super) fn state(&mut self, statement: &ShardStatement, anchor: Option<&ShardStatement>) -> Result<Proven> {
        let encoded = |statement: &ShardStatement| STANDARD.encode(statement.to_bytes());
        self.ask(&Question::State { statement: encoded(statement), anchor: anchor.map(encoded) })
    }
}

impl<'a> Uplink<'a> {
    /// What the chain says about its main chain. A machine that has left the chain speaks for it no more.
    pub(super) fn membership(ledger: &Ledger) -> Result<Option<Membership>> {
        let stored = ledger.value(records::MAIN)?;
        let stored = stored.filter(|_| ledger.standing() != Standing::Gone);
        Ok(stored.and_then(|stored| serde_json::from_slice(&stored.value).ok()))
    }

    /// `None` unless this chain is a shard.
    pub(super) fn of(shards: &'a Shards) -> Result<Option<Uplink<'a>>> {
        let Some(Membership { name, host, key, peers }) = Uplink::membership(&shards.ledger)? else { return Ok(None) };
        let origin = origin_in(&key).to_owned();
        let mut uplink = Uplink { shards, name: name_of(&name)?, host, origin, key, peers };
        let contact = uplink.contact()?;
        let learned: Vec<Peer> = contact.peers.into_iter().filter(|peer| !uplink.peers.contains(peer)).collect();
        uplink.peers.extend(learned);
        uplink.key = contact.key.unwrap_or(uplink.key);
        Ok(Some(uplink))
    }

    /// Ask whether the main chain has switched to stake, unless that is known.
    pub(super) fn confirm_key(&self) -> Result<()> {
        if StakeKey::parse(&self.key).is_some() {
            return Ok(());
        }
        self.exchange(Instant::now() + NODE_TIMEOUT, Session::position).map(drop)
    }

    /// As [`Uplink::of`], after [`Uplink::confirm_key`]. If the main chain is away, its last known key stays.
    pub(super) fn with_newest_key(shards: &'a Shards) -> Result<Option<Uplink<'a>>> {
        if let Some(Err(error)) = Uplink::of(shards)?.map(|uplink| uplink.confirm_key()) {
            tracing::debug!(%error, "the key of the main chain is not confirmed");
        }
        Uplink::of(shards)
    }

    /// The key of a private row about this main chain.
    pub(super) fn row(&self, kind: &str, rest: &[u8]) -> Vec<u8> {
        [format!("{MAIN_CHAIN}{}/{kind}/", self.origin).as_bytes(), rest].concat()
    }

    pub(super) fn contact(&self) -> Result<Contact> {
        let row = self.shards.ledger.local(&self.row("contact", &[]))?;
        Ok(row.and_then(|text| serde_json::from_slice(&text).ok()).unwrap_or_default())
    }

    pub(super) fn note(&self, change: impl FnOnce(&mut Contact)) -> Result<()> {
        let _noting = self.shards.noting.lock();
        let before = self.contact()?;
        let mut contact = before.clone();
        change(&mut contact);
        if contact == before {
            return Ok(());
        }
        let row = (self.row("contact", &[]), serde_json::to_vec(&contact).ok());
        Ok(notes::write_backed_up(&self.shards.root, &self.shards.ledger, row)?)
    }

    /// Do `work` with one node after the other, until it succeeds. A refusal says more than a node that is away.
    pub(super) fn exchange<T>(&self, until: Instant, mut work: impl FnMut(&mut Session) -> Result<T>) -> Result<T> {
        let (first, count) = (self.shards.first_peer.load(Ordering::Relaxed), self.peers.len());
        let mut failure: Option<Error> = None;
        for turn in (0..count).take_while(|_| Instant::now() < until) {
            let at = (first + turn) % count;
            let left = until.saturating_duration_since(Instant::now());
            let limit = if turn + 1 == count { left } else { left.min(NODE_TIMEOUT) };
            let done = self.open(&self.peers[at], limit).and_then(|mut it| Ok((work(&mut it)?, it.about)));
            self.shards.first_peer.store(at + usize::from(done.is_err()), Ordering::Relaxed);
            match done {
                Ok((value, about)) => {
                    about.into_iter().for_each(|about| self.learn(about));
                    return Ok(value);
                }
                Err(error) => failure = failure.filter(|first| first.kind != Kind::NotFinal).or(Some(error)),
            }
        }
        Err(failure.unwrap_or_else(|| passed_on(&self.host, &Error::new(Kind::Unreachable, "no node has answered"))))
    }

    fn open(&self, peer: &Peer, patience: Duration) -> Result<Session> {
        let expected = Expected::Key(api::unhex(&peer.key).unwrap_or_default());
        let call = Call::open(&peer.address, self.shards.ledger.link_key(), expected, patience);
        let call = call.map_err(|error| passed_on(&self.host, &error))?;
        Ok(Session { call, route: route_of(self.name.as_str()), host: self.host.clone(), about: None })
    }

    /// Keep the addresses of the other nodes. A stake key replaces only the key of the log, which each member has anyway.
    fn learn(&self, About { key, mut peers }: About) {
        let is_switch =
            StakeKey::parse(&self.key).is_none() && StakeKey::parse(&key).is_some() && origin_in(&key) == self.origin;
        peers.truncate(MAX_PEERS);
        let noted = self.note(|contact| {
            // An answer does not name the node that gives it.
            contact.peers.retain(|old| peers.iter().all(|new| new.key != old.key));
            contact.peers.splice(0..0, peers);
            contact.peers.sort_by_key(|peer| peer.key.clone());
            contact.peers.truncate(2 * MAX_PEERS);
            contact.key = contact.key.take().or(is_switch.then_some(key));
        });
        if let Err(error) = noted {
            tracing::debug!(%error, "the addresses of the main chain are not noted");
        }
    }

    /// Whether the main chain has signed this checkpoint.
    pub(super) fn trusts(&self, note: &str) -> bool {
        Policy::of_key(&self.key).is_some_and(|policy| matches!(policy.judge(note), Ok(Trust::Trusted(_))))
    }

    pub(super) fn unproven(&self) -> Error {
        let error =
            Error::new(Kind::Untrusted, format!("the answer of {} has no valid proof of its main chain", self.host));
        error.hint(format!("on {}: wizefs invite --shard, if that chain has a new key. Run its line here", self.host))
    }

    /// The transaction that a proof shows in the log of the main chain.
    pub(super) fn proven(&self, text: &str) -> Result<Transaction> {
        let proof =
            ProofFile::parse(text).ok().filter(|proof| text.len() <= MAX_PROOF && self.trusts(&proof.checkpoint));
        Ok(proof.and_then(|proof| proof.check().ok()).ok_or_else(|| self.unproven())?.transaction)
    }

    /// Have the main chain record a statement, and check that it has.
    pub(super) fn state_proven(&self, session: &mut Session, statement: &ShardStatement) -> Result<()> {
        let anchor = self.fresh_anchor(&session.position()?)?;
        let stated = self.proven(&session.state(statement, anchor.as_ref())?.proof)?;
        if stated.body().and_then(Body::shard) == Some(statement) { Ok(()) } else { Err(self.unproven()) }
    }

    /// The shards of the main chain. The node that answers can leave some out, or show an earlier state.
    pub(super) fn list(&self) -> Result<Vec<api::ShardLine>> {
        let logged = self.exchange(Instant::now() + TIMEOUT, |session| {
            let ProvenList { checkpoint, proofs } = session.ask(&Question::List)?;
            let logged = |text: String| {
                let proof = ProofFile::parse(&(text + &checkpoint)).ok()?;
                Some((proof.index, proof.check().ok()?.transaction))
            };
            let all = proofs.into_iter().map(logged).collect::<Option<Vec<_>>>();
            all.filter(|_| self.trusts(&checkpoint)).ok_or_else(|| self.unproven())
        })?;
        Ok(listing::lines(logged))
    }
}
