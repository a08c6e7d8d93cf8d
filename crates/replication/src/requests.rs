//! Requests: what no machine decides alone under stake.

mod nodes;
mod wording;

use crate::agreement::{Agreement, newest_nodes};
use crate::holders::Holders;
use crate::local_copies::LocalCopies;
use crate::peers::Peers;
use crate::readers::{Readers, naming, wallets_of};
use crate::roles::Roles;
use std::sync::Arc;
use std::time::{Duration, Instant};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::shard::{ShardOp, ShardStatement};
use wizefs_ledger::stake::{Action, OpenRequest, Request, StakeOp};
use wizefs_ledger::{Ledger, NodeRecord, Nodes, Role, Statement};
use wizefs_storage::chain::consensus::{PATIENCE, SHORT_PATIENCE};
use wizefs_storage::chain::{Chain, state};
use wizefs_storage::members::Members;
use wizefs_storage::services::Storage;
use wording::{kind_of, text_of};

/// The fewest digits by which a request is named.
const SHORT_ID: usize = 8;
/// A machine that lacks more blocks than this gets no weight.
const MAX_BEHIND: u64 = 100;

/// Changes the machines and rules of the chain: at once, or under stake by a request that the others agree to.
pub struct Requests {
    ledger: Arc<Ledger>,
    members: Arc<Members>,
    agreement: Arc<Agreement>,
    chain: Arc<Chain>,
    readers: Arc<Readers>,
    local_copies: Arc<LocalCopies>,
    holders: Arc<Holders>,
    roles: Arc<Roles>,
}

impl Requests {
    pub(crate) fn new(storage: &Storage, peers: &Peers, holders: &Arc<Holders>, roles: &Arc<Roles>) -> Arc<Requests> {
        Arc::new(Requests {
            ledger: Arc::clone(&storage.ledger),
            members: Arc::clone(&storage.members),
            agreement: Arc::clone(&peers.agreement),
            chain: Arc::clone(&storage.chain),
            readers: Arc::clone(&peers.readers),
            local_copies: Arc::clone(&peers.local_copies),
            holders: Arc::clone(holders),
            roles: Arc::clone(roles),
        })
    }

    /// Those to which a machine has agreed, and those that locked coins make.
    fn open(&self) -> Result<Vec<OpenRequest>> {
        let mut open = self.ledger.requests()?;
        let mut weights = self.ledger.requested_weights()?;
        weights.retain(|wanted| open.iter().all(|known| known.id != wanted.id));
        open.append(&mut weights);
        Ok(open)
    }

    pub fn list(&self) -> Result<api::RequestList> {
        let (open, nodes) = (self.open()?, self.ledger.nodes().unwrap_or_default());
        let requests = open.iter().map(|one| self.line(one, &open, &nodes)).collect::<Result<_>>()?;
        Ok(api::RequestList { v: api::V, requests })
    }

    fn line(&self, one: &OpenRequest, open: &[OpenRequest], nodes: &Nodes) -> Result<api::RequestLine> {
        let id = one.id.to_string();
        let others: Vec<String> = open.iter().filter(|it| it.id != one.id).map(|it| it.id.to_string()).collect();
        let is_unique = |digits: &usize| others.iter().all(|other| other[..*digits] != id[..*digits]);
        let is_by_home = self.is_stated_by_home(&one.request, nodes)?;
        let counts = |node: &&NodeRecord| match &one.request {
            Request::Hand { owner, .. } if is_by_home || *owner == node.wallet => *owner == node.wallet,
            _ if nodes.is_staked() => node.stake > 0,
            _ => node.role == Role::Miner,
        };
        let names = |has_agreed: bool| {
            let chosen = nodes.list.iter().filter(counts).filter(|it| one.agreed.contains(&it.number) == has_agreed);
            chosen.map(|node| node.name.to_string()).collect()
        };
        Ok(api::RequestLine {
            short_id: id[..(SHORT_ID..id.len()).find(is_unique).unwrap_or(id.len())].to_owned(),
            kind: kind_of(&one.request, nodes).to_owned(),
            text: text_of(&one.request, nodes, &self.ledger)?,
            agreed: names(true),
            waiting: names(false),
            own: self.has_agreed(one),
            id,
        })
    }

    fn has_agreed(&self, one: &OpenRequest) -> bool {
        self.members.own_number().is_some_and(|own| one.agreed.contains(&own))
    }

    /// Whether it moves a bucket whose home is still a node. Then only the new home must agree, and only the present one states it.
    pub(super) fn is_stated_by_home(&self, request: &Request, nodes: &Nodes) -> Result<bool> {
        let Request::Hand { bucket, .. } = request else { return Ok(false) };
        let bucket = self.ledger.bucket(bucket)?;
        Ok(bucket.is_some_and(|bucket| nodes.of(&bucket.record.owner).is_some()))
    }

    fn find(&self, id: &str) -> Result<OpenRequest> {
        let id = id.trim().to_ascii_lowercase();
        let hint = "wizefs agree lists the open requests";
        if id.len() < SHORT_ID {
            return Err(
                Error::new(Kind::Usage, format!("the id of a request has at least {SHORT_ID} digits")).hint(hint)
            );
        }
        let mut found = self.open()?.into_iter().filter(|one| one.id.to_string().starts_with(&id));
        match (found.next(), found.next()) {
            (Some(one), None) => Ok(one),
            (Some(_), _) => Err(Error::new(Kind::Usage, format!("several requests begin with {id}")).hint(hint)),
            _ => Err(Error::new(Kind::NotFound, format!("there is no open request {id}")).hint(hint)),
        }
    }

    /// Agree to the request whose id begins so, or take that back. The answer is final when this returns.
    ///
    /// # Errors
    /// [`Kind::NotFound`]; [`Kind::Refused`] for a weight of a machine that is away or behind; [`Kind::NotFinal`].
    pub fn answer(&self, id: &str, yes: bool) -> Result<api::Agreed> {
        let nodes = newest_nodes(&self.agreement)?;
        let one = self.find(id)?;
        if self.has_agreed(&one) == yes {
            return self.outcome(one, &nodes);
        }
        let preparation = if yes { self.prepare(&one.request, &nodes)? } else { Vec::new() };
        let action = self.ledger.agreement(one.request.clone(), yes)?;
        if !matches!(&action, Action::Agree(agreement) if agreement.id() == one.id) {
            return Err(ended());
        }
        state(&self.chain, preparation.into_iter().chain([action.into()]))?;
        self.outcome(one, &nodes)
    }

    /// Make a request, to which this node agrees.
    ///
    /// # Errors
    /// [`Kind::Refused`] before the switch; [`Kind::NotFinal`].
    pub fn make(&self, request: Request) -> Result<api::Agreed> {
        let nodes = newest_nodes(&self.agreement)?;
        if !nodes.is_staked() {
            let error = Error::new(Kind::Refused, "the machines do not vote by stake, so nothing needs a request");
            return Err(error.hint("wizefs stake --help says how they begin"));
        }
        let action = self.ledger.agreement(request.clone(), true)?;
        let Action::Agree(agreement) = &action else { return Err(ended()) };
        let one = OpenRequest::new(agreement.id(), request);
        if !self.open()?.iter().any(|known| known.id == one.id && self.has_agreed(known)) {
            state(&self.chain, [action.into()])?;
        }
        self.outcome(one, &nodes)
    }

    /// As [`Requests::make`], for a command that fails unless the request takes effect at once. `then` says what the user does next.
    pub fn make_instead(&self, request: Request, then: &str) -> Result<()> {
        let api::Agreed { request, is_done, .. } = self.make(request)?;
        let api::RequestLine { short_id, text, waiting, .. } = request;
        let error = Error::new(Kind::NotFinal, format!("request {short_id} waits for the others: {text}"));
        let hint = format!("on {}: wizefs agree {short_id}{then}", waiting.join(", "));
        if is_done { Ok(()) } else { Err(error.hint(hint)) }
    }

    /// Check what this node is about to agree to. Returns the statements that come first.
    fn prepare(&self, request: &Request, nodes: &Nodes) -> Result<Vec<Statement>> {
        match request {
            Request::Nodes(after) => {
                let gains = |node: &&NodeRecord| nodes.get(node.number).map_or(0, |known| known.stake) < node.stake;
                after.list.iter().filter(gains).try_for_each(|node| self.expect_fit(node))?;
                self.roles.expect_quorum_of(after)?;
                if !nodes.is_staked() {
                    return self.naming_holders();
                }
            }
            Request::Hand { bucket, owner } if owner == self.ledger.own().public() => {
                self.local_copies.keep_copy(bucket)?;
            }
            _ => {}
        }
        Ok(Vec::new())
    }

    /// Refuse a weight for a machine that would not vote, because the chain could stand still then.
    fn expect_fit(&self, node: &NodeRecord) -> Result<()> {
        if node.wallet == *self.ledger.own().public() {
            return Ok(());
        }
        let tip = self.ledger.tip().header.height;
        let greeted = async { tokio::time::timeout(SHORT_PATIENCE, self.agreement.links().greet(node.number)).await };
        let why = match (self.agreement.runtime()?.block_on(greeted), self.agreement.links().heard(node.number).1) {
            (Ok(Ok(())), Some(height)) if height.saturating_add(MAX_BEHIND) < tip => "is behind",
            (Ok(Ok(())), _) if self.agreement.links().has_no_voice(node.number) => "was set back",
            (Ok(Ok(())), _) => return Ok(()),
            _ => "is away",
        };
        let error = Error::new(Kind::Refused, format!("{} {why}, so it gets no weight now", node.name));
        Err(error.hint("try again when wizefs nodes shows that it has all blocks"))
    }

    /// State a request if it is decided, and say where it stands. `nodes` are those before the answer of this node.
    fn outcome(&self, mut one: OpenRequest, nodes: &Nodes) -> Result<api::Agreed> {
        let mut open = self.open()?;
        match open.iter().find(|known| known.id == one.id) {
            Some(known) => one = known.clone(),
            None => one.agreed.retain(|number| Some(*number) != self.members.own_number()),
        }
        let line = self.line(&one, &open, nodes)?;
        if self.is_ready(&one, nodes)? {
            match state(&self.chain, [one.request.clone().into()]) {
                // Another node may have stated it.
                Err(error) if error.kind == Kind::Refused && self.has_effect(&one.request)? => {}
                stated => stated?,
            }
            open = self.open()?;
        }
        let is_done = open.iter().all(|known| known.id != one.id) && self.has_effect(&one.request)?;
        if !is_done && self.ledger.nodes().as_ref() != Some(nodes) {
            return Err(ended());
        }
        if is_done && !nodes.is_staked() {
            self.wait_for_first_vote();
        }
        Ok(api::Agreed { v: api::V, request: line, is_done })
    }

    /// Whether this node may state a request now.
    pub(super) fn is_ready(&self, one: &OpenRequest, nodes: &Nodes) -> Result<bool> {
        let has_new_home = match &one.request {
            Request::Hand { owner, .. } => nodes.of(owner).is_some_and(|new| one.agreed.contains(&new.number)),
            _ => true,
        };
        let is_miner = nodes.of(self.ledger.own().public()).is_some_and(|own| own.role == Role::Miner);
        Ok(one.is_decided && has_new_home && is_miner && !self.is_stated_by_home(&one.request, nodes)?)
    }

    /// Whether the chain is as a request wants it.
    fn has_effect(&self, request: &Request) -> Result<bool> {
        let ledger = &self.ledger;
        let has_effect = match request {
            Request::Nodes(wanted) => Ok(ledger.nodes().as_ref() == Some(wanted)),
            Request::Hand { bucket, owner } => {
                ledger.bucket(bucket).map(|found| found.is_some_and(|found| found.record.owner == *owner))
            }
            Request::Stake(StakeOp::Allowance(bytes)) => ledger.allowance().map(|allowance| allowance == *bytes),
            Request::Value(pair) => {
                let wanted = pair.value.as_ref().map(|value| &value.0);
                ledger.value(&pair.key).map(|found| found.as_ref().map(|found| &found.value) == wanted)
            }
            Request::Shard(ShardStatement { name, op, .. }) => ledger.shard(name).map(|found| match (op, found) {
                (ShardOp::Admit(new), Some(shard)) => {
                    shard.admission == *new && shard.ended.is_none() && (shard.may_restart || shard.size == 0)
                }
                (_, shard) => shard.is_some_and(|shard| shard.ended.is_some()),
            }),
            _ => Ok(false),
        };
        Ok(has_effect?)
    }

    /// Wait a moment for the first block with a certificate, because no proof has the stake line before.
    fn wait_for_first_vote(&self) {
        let until = Instant::now() + PATIENCE;
        while !self.ledger.tip().header.is_staked() && Instant::now() < until {
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// The statements that name, for each bucket of this node, the machines that have its files or must have them.
    fn naming_holders(&self) -> Result<Vec<Statement>> {
        let nodes = self.ledger.nodes().unwrap_or_default();
        let mut statements = Vec::new();
        for line in self.holders.copy_list()?.buckets.iter().filter(|line| !line.copies.is_empty()) {
            let bucket = self.readers.known(&line.bucket)?;
            if bucket.record.owner == *self.ledger.own().public() && !self.readers.is_private(&bucket.id)? {
                statements.push(naming(&bucket.id, wallets_of(&nodes, line.copies.iter().map(|copy| &copy.node))?));
            }
        }
        Ok(statements)
    }
}

fn ended() -> Error {
    Error::new(Kind::Refused, "the request has ended, because the nodes have changed")
        .hint("wizefs agree lists the open requests")
}
