//! The side of the main chain: it admits shards, and states for them what they have signed.

use super::uplink::Uplink;
use super::wire::{
    About, Accepted, Application, MAX_ADDRESSES, MAX_HANDOVERS, Paid, Peer, Position, Proven, ProvenList, Question,
    Reply,
};
use super::{listing, name_of, own_origin};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use parking_lot::Mutex;
use serde_json::{Value, json};
use std::collections::HashMap;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OwnedMutexGuard;
use tokio::time::Instant;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_backup::Offsite;
use wizefs_ledger::shard::{Admission, Shard, ShardOp, ShardStatement};
use wizefs_ledger::stake::{Action, Request};
use wizefs_ledger::{Checkpoint, Draft, Handover, Label, Ledger, Transaction, TxId};
use wizefs_peer::Guest;
use wizefs_replication::agreement::Agreement;
use wizefs_replication::cluster::Cluster;
use wizefs_replication::peers::Peers;
use wizefs_replication::requests::Requests;
use wizefs_replication::services::Replication;
use wizefs_storage::chain::Chain;
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::folders::Folders;
use wizefs_storage::log::Log;
use wizefs_storage::members::Members;
use wizefs_storage::services::Storage;
use wizefs_storage::wallets::Wallets;

/// A shard gets one answer that is not cheap for each such time.
const PACE: Duration = Duration::from_secs(1);
/// A longer question counts once for each such number of bytes.
const PACE_BYTES: usize = 4096;
/// The number of such answers that it gets without a pause.
const BURST: u32 = 10;

/// This chain as the main chain of its shards.
pub struct MainChain {
    ledger: Arc<Ledger>,
    members: Arc<Members>,
    agreement: Arc<Agreement>,
    chain: Arc<Chain>,
    log: Arc<Log>,
    wallets: Arc<Wallets>,
    requests: Arc<Requests>,
    cluster: Arc<Cluster>,
    offsite: Arc<Offsite>,
    /// For each shard of this chain, until when it has used up its answers. Held while it is served.
    turns: Mutex<HashMap<Label, Arc<tokio::sync::Mutex<tokio::time::Instant>>>>,
}

impl MainChain {
    pub(crate) fn new(
        storage: &Storage,
        peers: &Peers,
        folders: &Folders,
        replication: &Replication,
        offsite: &Arc<Offsite>,
    ) -> Arc<MainChain> {
        Arc::new(MainChain {
            ledger: Arc::clone(&storage.ledger),
            members: Arc::clone(&storage.members),
            agreement: Arc::clone(&peers.agreement),
            chain: Arc::clone(&storage.chain),
            log: Arc::clone(&folders.log),
            wallets: Arc::clone(&folders.wallets),
            requests: Arc::clone(&replication.requests),
            cluster: Arc::clone(&replication.cluster),
            offsite: Arc::clone(offsite),
            turns: Mutex::default(),
        })
    }

    fn shard(&self, name: &Label) -> Result<Shard> {
        let unknown =
            || Error::new(Kind::NotFound, format!("there is no shard {name}")).hint("wizefs shards lists them");
        self.ledger.shard(name)?.ok_or_else(unknown)
    }

    /// Whether any chain is anchored here now.
    pub(super) fn has_shards(&self) -> Result<bool> {
        Ok(self.ledger.shards()?.iter().any(|shard| shard.ended.is_none()))
    }

    fn expect_no_shard(&self) -> Result<()> {
        let Some(own) = Uplink::membership(&self.ledger)? else { return Ok(()) };
        let error = Error::new(Kind::Refused, format!("this history is the shard {}, and a shard has none", own.name));
        Err(error.hint(format!("run it on {}", own.host)))
    }

    /// Refuse new shards if this chain cannot have any.
    pub fn expect_fit(&self) -> Result<()> {
        self.expect_no_shard()?;
        self.requests.expect_rules("a shard")
    }

    /// Admit an invited chain, whose machines have the key `link`. A chain that is a shard already needs no invitation, unless it
    /// wants to begin another history.
    ///
    /// # Errors
    /// [`Kind::Unauthorised`] for a wrong invitation; [`Kind::Refused`]; [`Kind::NotFinal`] while a request waits.
    pub fn admit(&self, application: &Application, link: [u8; 32]) -> Result<Accepted> {
        let ledger = &self.ledger;
        let admission = Admission::new(application.key.clone(), link, parsed(&application.wallet)?);
        let known_name = ledger.shard_name(admission.origin())?;
        let name = known_name.map_or_else(|| name_of(&application.name), Ok)?;
        let known = ledger.shard(&name)?;
        let is_same = |shard: &&Shard| shard.admission.link == link && shard.admission.origin() == admission.origin();
        let is_ready = |shard: &Shard| shard.admission == admission && (shard.may_restart || shard.size == 0);
        let present = known.as_ref().filter(is_same).filter(|shard| shard.ended.is_none());
        if !present.is_some_and(|shard| !application.again || is_ready(shard)) {
            self.cluster.invitations().admit(ledger, Guest::Shard, &application.secret, &link)?;
            if application.main.as_ref().is_some_and(|main| *main != own_origin(&self.ledger)) {
                let error = Error::new(Kind::Refused, "this history is a shard of another main chain");
                return Err(error.hint("end that first: wizefs leave --shard"));
            }
            // People who read a verdict take lab and LAB for the same shard.
            let is_alike = |other: &Label| other.as_str().eq_ignore_ascii_case(name.as_str());
            let is_own = known.as_ref().is_some_and(|shard| is_same(&shard));
            if !is_own && ledger.shard_names()?.iter().any(is_alike) {
                let error = Error::new(Kind::Refused, format!("the name {name} belongs to another shard"));
                return Err(error.hint("choose another one with --as NAME"));
            }
            self.expect_fit()?;
            self.requests.raise_own_rules()?;
            self.decide(
                ShardStatement::new(name.clone(), ShardOp::Admit(admission)),
                "; then run the same line here again",
            )?;
            self.shard(&name)?;
        }
        // One invitation allows one new history.
        self.cluster.invitations().withdraw(ledger, Guest::Shard, &application.secret, &link)?;
        let own = ledger.nodes().and_then(|nodes| nodes.of(ledger.own().public()).cloned()).ok_or_else(malformed)?;
        let (host, host_key) = (own.name.to_string(), api::hex(&own.peer_key));
        Ok(Accepted { name: name.to_string(), host, host_key, about: self.about()? })
    }

    /// End the anchoring of a shard.
    pub fn remove(&self, name: &Label) -> Result<api::LeftShard> {
        self.agreement.ready_to_decide()?;
        self.expect_no_shard()?;
        if self.shard(name)?.ended.is_none() {
            self.decide(ShardStatement::new(name.clone(), ShardOp::End(None)), "")?;
        }
        if self.shard(name)?.ended.is_none() {
            return Err(Error::new(Kind::Busy, format!("{name} was admitted again at the same time")).hint("try again"));
        }
        Ok(api::LeftShard { v: api::V, name: name.to_string(), own: false })
    }

    /// State what the main chain decides. Under stake, that is a request.
    fn decide(&self, statement: ShardStatement, then: &str) -> Result<()> {
        statement.check_shape().map_err(|why| Error::new(Kind::Usage, why))?;
        match self.ledger.is_staked() {
            true => self.requests.make_instead(Request::Shard(statement), then),
            false => self.state(statement),
        }
    }

    /// Record a statement. Another node may come first, so the caller looks at the row afterwards.
    fn state(&self, statement: ShardStatement) -> Result<()> {
        self.agreement.ready_to_decide()?;
        self.chain.record_and_seal(vec![Draft { time_us: api::now_us(), statement: Action::Shard(statement).into() }])
    }

    /// Wait for the turn of the shard with this name.
    ///
    /// # Errors
    /// [`Kind::Unauthorised`] unless `link` is its key.
    pub async fn turn(&self, name: &str, link: &[u8; 32]) -> Result<(Label, Turn)> {
        let name =
            Label::new(name).ok().filter(|name| self.shard(name).is_ok_and(|shard| shard.admission.link == *link));
        let name = name.ok_or_else(|| {
            Error::new(Kind::Unauthorised, "it knows no such shard")
                .hint("on the main chain: wizefs invite --shard. Run its line here")
        })?;
        let fresh = || Arc::new(tokio::sync::Mutex::new(Instant::now()));
        let turn = Arc::clone(self.turns.lock().entry(name.clone()).or_insert_with(fresh));
        Ok((name, Turn(turn.lock_owned().await)))
    }

    /// Answer a shard that has its turn. One that has ended gets only its own anchors.
    ///
    /// # Errors
    /// [`Kind::Refused`] for what breaks a rule; [`Kind::NotFinal`] without a majority.
    pub fn answer(&self, name: &Label, question: Question) -> Result<Reply<Value>> {
        let shard = self.shard(name)?;
        if question.is_write() {
            self.expect_allowance()?;
        }
        let answer = match question {
            Question::Position => json!(position(&shard)),
            Question::Anchor { restarts, size } => json!(self.first_anchor(name, restarts, size)?),
            _ if shard.ended.is_some() => return Err(Error::new(Kind::Refused, format!("the shard {name} has ended"))),
            Question::State { statement, anchor } => json!(self.state_for(name, &statement, anchor.as_deref())?),
            Question::List => json!(self.proven_list()?),
            Question::Coins { addresses, handovers } => json!(self.coins(&addresses, &handovers)?),
            Question::Draft { from, to, amount } => {
                json!(STANDARD.encode(self.wallets.draft_transfer(&parsed(&from)?, parsed(&to)?, amount)?.to_bytes()))
            }
            Question::Transfer { bytes } => json!(self.pay(STANDARD.decode(bytes).map_err(|_| malformed())?)?),
        };
        Ok(Reply { about: self.about()?, answer })
    }

    /// Under stake, a quarter of the allowance is not for shards. Otherwise they could keep this node from voting to remove them.
    fn expect_allowance(&self) -> Result<()> {
        let ledger = &self.ledger;
        let Some(own) = self.members.own_number().filter(|_| ledger.is_staked()) else { return Ok(()) };
        let used = ledger.used_allowance(own, api::now_us())?;
        if used > ledger.allowance()? / 4 * 3 {
            return Err(Error::new(Kind::Overloaded, "its node has used most of its allowance for today"));
        }
        Ok(())
    }

    fn about(&self) -> Result<About> {
        let nodes = self.ledger.nodes().unwrap_or_default();
        let peer = |(number, address): (u64, std::net::SocketAddr)| {
            Some(Peer { key: api::hex(&nodes.get(number)?.peer_key), address: address.to_string() })
        };
        Ok(About {
            key: self.agreement.proof_key()?,
            peers: self.agreement.links().addresses().into_iter().filter_map(peer).collect(),
        })
    }

    fn state_for(&self, name: &Label, bytes: &str, anchor: Option<&str>) -> Result<Proven> {
        let statement = statement_of(name, bytes)?;
        if !matches!(statement.op, ShardOp::Anchor(_)) && self.shard(name)?.voters.is_some() {
            // A removed member keeps the link key, but gets no further block of the voters.
            let anchor = anchor.map(|bytes| statement_of(name, bytes)).transpose()?;
            let unvouched =
                || Error::new(Kind::Refused, format!("the voters of {name} have not signed a new block for this"));
            self.state(anchor.filter(|anchor| matches!(anchor.op, ShardOp::Anchor(_))).ok_or_else(unvouched)?)?;
        }

        self.state(statement.clone())?;
        let overtaken = || Error::new(Kind::Refused, "another statement of this shard has come first");
        let txid = match &statement.op {
            ShardOp::Anchor(anchor) => {
                let size = Checkpoint::unchecked(&anchor.checkpoint).map_err(|_| malformed())?.size;
                self.offsite.secure_briefly();
                return self.first_anchor(name, anchor.restarts, size)?.ok_or_else(overtaken);
            }
            ShardOp::Show(_) => self.shard(name)?.show,
            _ => self.shard(name)?.ended,
        };
        Ok(Proven { proof: self.prove(&txid.ok_or_else(overtaken)?)?, previous: 0 })
    }

    fn first_anchor(&self, name: &Label, restarts: u32, size: u64) -> Result<Option<Proven>> {
        let found = self.ledger.first_anchor(name, restarts, size)?;
        found.map(|(txid, previous)| Ok(Proven { proof: self.prove(&txid)?, previous })).transpose()
    }

    /// Prove a final transaction, for each policy of this chain.
    fn prove(&self, txid: &TxId) -> Result<String> {
        let proof = self.ledger.prove_earliest(txid)?;
        let mut proof = proof.ok_or_else(|| Error::new(Kind::NotFinal, "the statement is not final yet"))?;
        if !self.ledger.is_staked() {
            proof.checkpoint = self.agreement.cosigned(&proof.checkpoint);
        }
        Ok(proof.to_text())
    }

    fn sources(&self) -> Result<Vec<TxId>> {
        self.agreement.try_for_newest();
        Ok(self.ledger.shards()?.iter().flat_map(listing::sources).collect())
    }

    pub(super) fn list(&self) -> Result<Vec<api::ShardLine>> {
        let found = |txid: &TxId| Ok(self.chain.logged(txid)?.and_then(|logged| logged.index.zip(logged.transaction)));
        let logged = self.sources()?.iter().map(found).collect::<Result<Vec<_>>>()?;
        Ok(listing::lines(logged.into_iter().flatten().collect()))
    }

    fn proven_list(&self) -> Result<ProvenList> {
        let (checkpoint, proofs) = self.ledger.prove_all(&self.sources()?)?;
        Ok(ProvenList { checkpoint, proofs: proofs.iter().map(|proof| proof.to_text()).collect() })
    }

    fn coins(&self, addresses: &[String], handovers: &[String]) -> Result<String> {
        if addresses.len() > MAX_ADDRESSES || handovers.len() > MAX_HANDOVERS {
            return Err(malformed());
        }
        let addresses = addresses.iter().map(|text| parsed(text)).collect::<Result<Vec<_>>>()?;
        self.agreement.have_newest()?;
        for text in handovers {
            let handover: Handover = parsed(text)?;
            if !self.chain.has_handover(&handover)?
                && let Err(error) = self.wallets.record_handover(&handover)
            {
                // The proof shows that to the shard.
                tracing::debug!(%error, "a handover is not recorded");
            }
        }
        let proof = self.log.with_next_block(|wait| self.ledger.prove_coins_waiting(&addresses, wait))?;
        Ok(proof.to_text())
    }

    /// Record a transfer, unless the log has it. A shard repeats it at the next node after a lost answer.
    fn pay(&self, bytes: Vec<u8>) -> Result<Paid> {
        self.agreement.ready_to_decide()?;
        let txid = Transaction::id(&bytes);
        match self.chain.logged(&txid)? {
            None => drop(self.wallets.transfer(bytes, true)?),
            Some(logged) if logged.block.is_none() => self.chain.seal()?,
            Some(_) => {}
        }
        let spent = || Error::new(Kind::Spent, "another transfer has spent these coins");
        let block = self.chain.logged(&txid)?.ok_or_else(spent)?.block.unwrap_or_default();
        Ok(Paid { proof: self.prove(&txid)?, block })
    }
}

/// The right of a shard to be served. It has one at a time on each node.
pub struct Turn(OwnedMutexGuard<Instant>);

impl Turn {
    /// Wait until the shard may get the answer to a question of this length.
    pub async fn pace(&mut self, bytes: usize) {
        let (now, used_until) = (Instant::now(), *self.0);
        tokio::time::sleep(used_until.saturating_duration_since(now + PACE * BURST)).await;
        *self.0 = used_until.max(now) + PACE * bytes.div_ceil(PACE_BYTES) as u32;
    }
}

fn malformed() -> Error {
    Error::new(Kind::Usage, "the question of the shard is malformed")
}

fn parsed<T: FromStr>(text: &str) -> Result<T> {
    text.parse().map_err(|_| malformed())
}

/// Decode what the shard with this name wants to state.
fn statement_of(name: &Label, bytes: &str) -> Result<ShardStatement> {
    let statement = STANDARD.decode(bytes).ok().and_then(|bytes| ShardStatement::from_bytes(&bytes));
    let statement = statement.filter(|it| it.name == *name && !it.is_decision()).ok_or_else(malformed)?;
    statement.check_shape().map_err(|why| Error::new(Kind::Usage, why))?;
    Ok(statement)
}

fn position(shard: &Shard) -> Position {
    Position {
        restarts: shard.restarts,
        may_restart: shard.may_restart,
        size: shard.size,
        root: shard.root.to_string(),
        voters: shard.voters.map(|voters| voters.to_string()),
        counter: shard.counter,
        has_ended: shard.ended.is_some(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_shard_gets_a_burst_and_then_one_statement_a_second() {
        let start = Instant::now();
        let mut turn = Turn(Arc::new(tokio::sync::Mutex::new(start)).lock_owned().await);
        for _ in 0..=BURST {
            turn.pace(PACE_BYTES).await;
        }
        assert_eq!(start.elapsed(), Duration::ZERO);
        for _ in 0..20 {
            turn.pace(PACE_BYTES).await;
        }
        assert_eq!(start.elapsed(), PACE * 20);
        turn.pace(5 * PACE_BYTES).await;
        turn.pace(1).await;
        assert_eq!(start.elapsed(), PACE * 26);
    }
}
