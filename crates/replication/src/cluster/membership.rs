//! The chain's nodes: invite, add, remove and list them.

use super::roaming::Presence;
use super::{Cluster, beside, rules};
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::cluster::roles::{Roles, Step};
use crate::node::copies::{Copies, Readers};
use crate::node::stake::Requests;
use crate::peer::{self, Admitted, Asking, Guest, Invitations, Undelivered};
use std::net::{Ipv4Addr, SocketAddr};
use wizefs_ledger::stake::Request;
use wizefs_ledger::{
    Bucket, BucketId, Draft, FIRST_RULES, Label, LogKey, NodeRecord, Nodes, Role, Standing, Statement,
};

/// How often a change to the list of nodes is tried, if other nodes change it at the same time.
const TRIES: usize = 5;
/// How long a greeting may take. A round trip has up to two seconds.
const GREETING_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(3);

impl Cluster<'_> {
    /// Invite a machine or a shard. From then on, the port for other nodes is open.
    ///
    /// # Errors
    /// [`Kind::PortTaken`]; [`Kind::Refused`] on a node that left, or never gets a vote.
    pub(crate) async fn invite(&self, request: &api::InviteRequest, guest: Guest) -> Result<api::Invited> {
        if self.node.ledger.standing() == Standing::Gone {
            return Err(Error::new(Kind::Refused, "this node has left the chain: another one has to invite"));
        }
        if self.is_wallet_node() {
            return Err(Error::new(Kind::Refused, "this node never gets a vote: another one has to invite"));
        }
        if guest == Guest::RoamingNode {
            self.expect_markable(None)?;
        }
        let wanted = request.at.as_deref().map(host_and_port).transpose()?;
        let open = self.open_port(wanted.as_deref()).await?;
        let address = match wanted {
            // Port 0 means any free port, and no port means the open one. Its number is known now.
            Some(wanted) => match wanted.rsplit_once(':') {
                Some((host, port)) if port == "0" || request.at.as_ref() != Some(&wanted) => {
                    format!("{host}:{}", open.port())
                }
                _ => wanted,
            },
            None if !open.ip().is_unspecified() => open.to_string(),
            None => {
                let own = peer::reachable_address().ok_or_else(|| {
                    let error = Error::new(Kind::Usage, "this machine has no address at which others could reach it");
                    error.hint("say how they reach it: wizefs invite --at HOST")
                })?;
                SocketAddr::new(own, open.port()).to_string()
            }
        };
        if open.ip() == Ipv4Addr::UNSPECIFIED && address.starts_with('[') {
            let error =
                Error::new(Kind::Usage, format!("{address} is an IPv6 address, and this node listens only on IPv4"));
            return Err(error.hint(format!("wizefs stop; wizefs node --peer-listen '[::]:{}'", open.port())));
        }
        let is_given = request.at.is_some();
        let (node, wallet, name) = (self.node.to_arc(), request.wallet, request.name.clone());
        let invitation = beside(move || {
            name.map_or(Ok(()), |name| Cluster::of(&node).name_itself(&name))?;
            let keys = Cluster::of(&node).links().keys()?;
            if is_given {
                Cluster::of(&node).links().add_name(&keys.public(), &address)?;
            }
            node.cluster.invitations.make(&node.ledger, &keys, address, (guest, wallet))
        });
        let until = jiff::Timestamp::now() + peer::GOOD_FOR;
        Ok(api::Invited { v: api::V, invitation: invitation.await?.to_string(), until: until.to_string() })
    }

    /// Get the invitations that this node has made.
    pub(crate) fn invitations(&self) -> &Invitations {
        &self.state.invitations
    }

    /// Remember where a node can be reached, and try to reach it there. The other nodes learn it from this one.
    ///
    /// # Errors
    /// [`Kind::NotFound`]; [`Kind::Usage`].
    pub(crate) async fn add_address(&self, name: &str, at: &str) -> Result<api::AddressReply> {
        let nodes = self.node.ledger.nodes().unwrap_or_default();
        let record = nodes.list.into_iter().find(|node| node.name.as_str() == name).ok_or_else(|| no_node(name))?;
        let at = host_and_port(at)?;
        let node = self.node.to_arc();
        let saved = at.clone();
        beside(move || Cluster::of(&node).links().add_name(&record.peer_key, &saved)).await?;
        let mut problem = None;
        if Some(record.number) != self.own_number() {
            problem = self.links().reach_at(record.number, &[at].into()).await.err().map(|error| error.message);
        }
        Ok(api::AddressReply { list: self.nodes(), problem })
    }

    /// Give this machine another name on the chain.
    fn name_itself(&self, name: &str) -> Result<()> {
        let unfit = || Error::new(Kind::Usage, format!("{name} cannot be the name of this node"));
        let name = Label::new(name).map_err(|_| unfit())?;
        let is_named = self
            .node
            .ledger
            .nodes()
            .is_some_and(|nodes| nodes.of(self.node.wallet.public()).is_some_and(|own| own.name == name));
        let changed = self.change_nodes(|nodes| {
            let own = nodes.list.iter_mut().find(|node| node.wallet == *self.node.wallet.public());
            own.into_iter().for_each(|own| own.name = name.clone());
            let is_taken = nodes.list.iter().filter(|node| node.name == name).count() > 1;
            if is_taken { Err(unfit()) } else { Ok(!is_named) }
        });
        changed.map(drop)
    }

    /// Check the invitation of a machine. Returns what the machine must know before it joins.
    pub(crate) fn admit(&self, asking: &Asking, key: &[u8; 32]) -> Result<Admitted> {
        let nodes = self.nodes_now()?;
        // A machine that is already on the chain did not receive the last answer, so its invitation is not checked
        // again.
        if !nodes.list.iter().any(|node| node.peer_key == *key) {
            self.state.invitations.admit(&self.node.ledger, Guest::Node, &asking.secret, key)?;
            if let Some(NodeRecord { name, .. }) =
                nodes.list.iter().find(|node| node.wallet.to_string() == asking.wallet)
            {
                let error = Error::new(
                    Kind::Refused,
                    format!("the node {name} has the same wallet: this root is that node, or a copy of it"),
                );
                return Err(error.hint(format!("to replace it, first run on another machine: wizefs leave {name}. Or join with another root: wizefs --root DIR join INVITATION")));
            }
        }
        rules::with_newcomer(&nodes, asking)?;
        self.expect_readable_for(asking)?;
        // Under stake, it gets the chain only after the others have agreed.
        if nodes.is_staked() {
            self.enlist(asking, key)?;
        }
        // The chain must list its nodes before the new machine copies it, because the copy must say who may seal
        // blocks.
        let nodes = if self.node.ledger.nodes().is_none() { self.change_nodes(|_| Ok(true))? } else { nodes };
        let own = nodes.of(self.node.wallet.public());
        Ok(Admitted {
            host: own.map(|node| node.name.to_string()).unwrap_or_default(),
            host_number: own.map(|node| node.number).unwrap_or_default(),
            height: self.node.ledger.tip().header.height,
            port: asking.port,
            addresses: self.links().addresses(),
            ..Admitted::default()
        })
    }

    /// Add a machine that has received the chain to its nodes. The change is final when this returns.
    pub(crate) fn add_node(&self, asking: &Asking, key: &[u8; 32]) -> Result<Admitted> {
        let admitted = self.admit(asking, key)?;
        let nodes = self.enlist(asking, key)?;
        let node = nodes.list.iter().find(|node| node.peer_key == *key);
        let node = node.ok_or_else(|| Error::new(Kind::Internal, "the new node is not on the chain"))?;
        // The log key is sent last, because its owner can sign for the log.
        let log_key = LogKey::load(&self.node.root.log_key()).map_err(crate::wallets::failed)?;
        Ok(Admitted {
            number: node.number,
            name: node.name.to_string(),
            height: self.node.ledger.tip().header.height,
            log_key: Some(*log_key.seed()),
            ..admitted
        })
    }

    /// Put a machine on the list of nodes, unless it is there.
    fn enlist(&self, asking: &Asking, key: &[u8; 32]) -> Result<Nodes> {
        let malformed = || Error::new(Kind::Usage, "the request of the other machine is malformed");
        let wallet = asking.wallet.parse().map_err(|_| malformed())?;
        let wanted = Label::new(&asking.name).map_err(|_| malformed())?;
        let is_wallet = self.state.invitations.is_for_wallet(&self.node.ledger, &asking.secret)?;
        let role = if is_wallet { Role::Wallet } else { Role::Miner };
        // Raft's rows may still give the only vote to a machine that has left.
        if self.node.ledger.standing() == Standing::Alone {
            self.runtime()?.block_on(super::tending::part(&self.node.to_arc(), Standing::Alone));
        }
        // The mark comes first, so that the machine never has a vote.
        if self.state.invitations.is_for_roaming(&self.node.ledger, &asking.secret)? {
            self.state_presence(&wallet, &wanted, Presence::Roaming)?;
        }
        self.change_nodes(|nodes| {
            if nodes.list.iter().any(|node| node.peer_key == *key) {
                return Ok(false);
            }
            nodes.rules = rules::with_newcomer(nodes, asking)?;
            nodes.last += 1;
            let (number, name) = (nodes.last, free_name(nodes, &wanted)?);
            let cosigner_key = asking.cosigner;
            nodes.list.push(NodeRecord { number, name, wallet, peer_key: *key, cosigner_key, role, stake: 0 });
            Ok(true)
        })
    }

    /// Remove this node or another one from the chain. The change is final when this returns.
    ///
    /// # Errors
    /// [`Kind::NotFound`]; [`Kind::Refused`] for the only one; [`Kind::NotFinal`] without a majority.
    pub(crate) fn remove_node(&self, name: &str, force: bool) -> Result<api::Warned<api::LeftNode>> {
        let nodes = self.node.ledger.nodes().unwrap_or_default();
        let Some(node) = nodes.list.iter().find(|node| node.name.as_str() == name && self.has_others()) else {
            return Ok(api::Warned::plain(self.unlist(name)?));
        };

        let remove = || {
            let warnings = Roles::of(self.node).check(Step::Leave(node), force)?;
            match self.unlist(name) {
                // It takes effect when the others have agreed, and nobody is told then.
                Err(error) if error.kind == Kind::NotFinal && !warnings.is_empty() => Err(Error {
                    message: format!("{error}. Afterwards: {}", crate::warning::joined(&warnings)),
                    ..error
                }),
                reply => Ok(api::Warned::new(reply?, warnings)),
            }
        };
        if node.wallet == *self.node.wallet.public() {
            Copies::of(self.node).withdrawing(None, remove).inspect(|_| self.wait_for_next_master())
        } else {
            remove()
        }
    }

    /// A master that has left may have the only vote, so it must not be stopped before it has passed that on.
    fn wait_for_next_master(&self) {
        let until = std::time::Instant::now() + super::PATIENCE;
        while self
            .consensus()
            .is_some_and(|raft| raft.voters() == [raft.number()] || raft.master() == Some(raft.number()))
            && std::time::Instant::now() < until
        {
            std::thread::sleep(std::time::Duration::from_millis(20));
        }
    }

    /// As [`Cluster::remove_node`], without asking what is lost.
    pub(crate) fn unlist(&self, name: &str) -> Result<api::LeftNode> {
        if self.is_wallet_node() && !self.is_staked() {
            return self.leave_through_others(name);
        }
        self.wait_for_master();
        let mut is_own = false;
        let removed = self.change_nodes(|nodes| {
            let at = nodes.list.iter().position(|node| node.name.as_str() == name).ok_or_else(|| no_node(name))?;
            if nodes.list.len() == 1 {
                return Err(Error::new(Kind::Refused, format!("{name} is the only node, so it cannot leave")));
            }
            is_own = nodes.list[at].wallet == *self.node.wallet.public();
            let last_voter = || Error::new(Kind::Refused, format!("{name} is the last voter, so it cannot leave"));
            *nodes = nodes.without(nodes.list[at].number).ok_or_else(last_voter)?;
            Ok(true)
        });
        match removed {
            // Nodes that have removed this one do not answer it any more.
            Err(error) if is_own && error.kind == Kind::NotFinal => Err(may_have_left(error.kind)),
            removed => removed.map(|_| api::LeftNode { v: api::V, name: name.to_owned(), own: is_own }),
        }
    }

    /// Whether this node never gets a vote. Then it cannot change the list of nodes.
    fn is_wallet_node(&self) -> bool {
        let nodes = self.node.ledger.nodes();
        nodes.is_some_and(|nodes| nodes.of(self.node.wallet.public()).is_some_and(|own| own.role == Role::Wallet))
    }

    /// Ask the other nodes to remove this one.
    fn leave_through_others(&self, name: &str) -> Result<api::LeftNode> {
        let nodes = self.node.ledger.nodes().unwrap_or_default();
        if nodes.of(self.node.wallet.public()).is_none_or(|own| own.name.as_str() != name) {
            let error = Error::new(Kind::Refused, "this node never gets a vote, and can remove only itself");
            return Err(error.hint(format!("run it on another machine: wizefs leave {name}")));
        }
        let (runtime, links) = (self.runtime()?, self.links());
        let mut why = Error::new(Kind::Unreachable, "no other node is reachable");
        for node in nodes.list.iter().filter(|node| node.role == Role::Miner) {
            match runtime.block_on(links.leave(node.number)) {
                Ok(Ok(())) => return Ok(api::LeftNode { v: api::V, name: name.to_owned(), own: true }),
                Ok(Err(error)) if error.kind == Kind::NotFinal => return Err(may_have_left(error.kind)),
                Err(Undelivered::AnswerLost) => return Err(may_have_left(Kind::Unreachable)),
                Ok(Err(error)) | Err(Undelivered::NotSent(error)) => why = error,
            }
        }
        Err(why)
    }

    /// Get the chain's nodes, or only this one if the chain does not list any.
    fn nodes_now(&self) -> Result<Nodes> {
        if let Some(nodes) = self.node.ledger.nodes() {
            return Ok(nodes);
        }
        let keys = self.links().keys()?;
        let own = NodeRecord {
            number: 1,
            name: own_name(),
            wallet: *self.node.wallet.public(),
            peer_key: keys.public(),
            cosigner_key: keys.cosigner.public(),
            role: Role::Miner,
            stake: 0,
        };
        Ok(Nodes { rules: FIRST_RULES, epoch: 0, last: 1, list: vec![own] })
    }

    /// Change the list of nodes. If another node changed it first, try again. `change` returns whether there is
    /// anything to change. Under stake, all but leaving is a request.
    pub(super) fn change_nodes(&self, mut change: impl FnMut(&mut Nodes) -> Result<bool>) -> Result<Nodes> {
        for _ in 0..TRIES {
            if self.is_staked() {
                self.try_for_newest();
            }
            let mut nodes = self.nodes_now()?;
            let is_staked = nodes.is_staked();
            if !change(&mut nodes)? {
                return Ok(nodes);
            }
            if is_staked && nodes.of(self.node.wallet.public()).is_some() {
                let is_joining = nodes.last > self.nodes_now()?.last;
                let then = if is_joining { "; then run the same line here again" } else { "" };
                return Requests::of(self.node).make_instead(Request::Nodes(nodes.clone()), then).map(|()| nodes);
            }
            let time_us = api::now_us();
            let draft = Draft { time_us, statement: Statement::Nodes(nodes.clone()) };
            self.node.ledger.submit_own(vec![draft], &[])?;
            self.node.seal()?;
            if self.node.ledger.nodes().as_ref() == Some(&nodes) {
                return Ok(nodes);
            }
        }
        Err(Error::new(Kind::Busy, "other nodes change the list of nodes at the same time").hint("try again"))
    }

    /// List the nodes as this one sees them.
    pub(crate) fn nodes(&self) -> api::NodeList {
        let (cluster, tip) = (self.consensus(), self.node.ledger.tip().header.height);
        let master = cluster.as_ref().and_then(|cluster| cluster.master());
        let voters = cluster.as_ref().map(|cluster| cluster.voters()).unwrap_or_default();
        let nodes = self.node.ledger.nodes().map(|nodes| nodes.list).unwrap_or_default();
        let own = self.node.wallet.public();
        let addresses = self.links().addresses();
        let roaming = self.roaming();
        let line = |node: &NodeRecord| {
            let is_own = node.wallet == *own;
            let (is_heard, height) = self.links().heard(node.number);
            let height = if is_own { Some(tip) } else { height };
            let address = if is_own { self.address() } else { addresses.get(&node.number).copied() };
            api::NodeLine {
                number: node.number,
                name: node.name.to_string(),
                role: match () {
                    // A node that is alone needs no votes.
                    () if master == Some(node.number) || nodes.len() == 1 => api::NodeRole::Master,
                    () if node.role == Role::Wallet => api::NodeRole::Wallet,
                    () if voters.contains(&node.number) || node.stake > 0 => api::NodeRole::Voter,
                    () => api::NodeRole::Follower,
                },
                own: is_own,
                reachable: is_own || is_heard,
                height,
                behind: height.map(|height| tip.saturating_sub(height)),
                address: address.map(|address| address.to_string()),
                wallet: node.wallet.address().to_string(),
                roaming: roaming.contains(&node.number),
            }
        };
        api::NodeList { v: api::V, nodes: nodes.iter().map(line).collect() }
    }

    /// State a new bucket with `create`, and wait until it is final. Another node may take the name at any moment until then.
    pub(in crate::node) fn claim_name(
        &self,
        name: &BucketName,
        create: impl FnOnce() -> Result<BucketId>,
    ) -> Result<BucketId> {
        let other = || -> Result<Option<String>> {
            let other = self.node.ledger.bucket_named(name.as_str())?;
            Ok(other.and_then(|other| self.other_node(&other.record.owner)))
        };
        let id = match create() {
            Err(error) if error.kind == Kind::Refused => return Err(other()?.map_or(error, |node| taken(name, &node))),
            created => created?,
        };
        if !self.has_others() {
            return Ok(id);
        }
        // The bucket gets its folder only when its name is final.
        self.node.seal().map_err(|error| match (error.kind, error.hint.clone()) {
            (Kind::NotFinal, Some(hint)) => error.hint(format!("{hint}. Then run this command again")),
            _ => error,
        })?;
        match self.node.ledger.bucket(&id)? {
            Some(_) => Ok(id),
            None => Err(taken(name, &other()?.unwrap_or_else(|| "another node".to_owned()))),
        }
    }

    /// Greet all other nodes at once. Each comes with the kind of its error, if it has not accepted that.
    pub(in crate::node) fn greet_others(&self) -> Vec<(NodeRecord, Option<Kind>)> {
        let Ok(runtime) = self.runtime() else { return Vec::new() };
        let greetings = self.others().into_iter().map(|node| async move {
            match tokio::time::timeout(GREETING_TIMEOUT, self.links().greet(node.number)).await {
                Ok(greeted) => (node, greeted.err().map(|error| error.kind)),
                Err(_) => (node, Some(Kind::Unreachable)),
            }
        });
        runtime.block_on(futures_util::future::join_all(greetings))
    }

    /// The other nodes that answer now.
    pub(crate) fn reachable_others(&self) -> Vec<NodeRecord> {
        self.greet_others().into_iter().filter(|(_, error)| error.is_none()).map(|(node, _)| node).collect()
    }

    /// Whether the chain has other nodes, and this one takes part.
    pub(crate) fn has_others(&self) -> bool {
        self.node.ledger.standing() == Standing::Together
    }

    /// Get the number and name of a bucket's home, if that is another node.
    pub(crate) fn home_elsewhere(&self, name: &BucketName) -> Result<Option<(u64, String)>> {
        let Some(bucket) = self.node.ledger.bucket_named(name.as_str())? else {
            return Ok(None);
        };
        let nodes = self.node.ledger.nodes().unwrap_or_default();
        let home = nodes.of(&bucket.record.owner).filter(|home| home.wallet != *self.node.wallet.public());
        Ok(home.map(|home| (home.number, home.name.to_string())))
    }

    /// Refuse to change a bucket of a stranger, or one that this node may not read.
    ///
    /// # Errors
    /// [`Kind::Unauthorised`].
    pub(crate) fn expect_home(&self, bucket: &Bucket) -> Result<()> {
        let Some(home) = self.other_node(&bucket.record.owner) else { return Ok(()) };
        if !self.node.ledger.has_strangers() {
            return Readers::of(self.node).expect_reader(&bucket.id, self.own_number().unwrap_or_default());
        }
        let error = Error::new(Kind::Unauthorised, format!("{} is changed only on {home}", bucket.record.name));
        Err(error.hint("under stake, no machine changes the bucket of another one"))
    }

    /// Get the name of the node with this wallet, if it is another one. `None` if the chain does not list any nodes.
    pub(crate) fn other_node(&self, wallet: &wizefs_ledger::PublicKey) -> Option<String> {
        if wallet == self.node.wallet.public() {
            return None;
        }
        let nodes = self.node.ledger.nodes()?;
        Some(nodes.of(wallet).map_or_else(|| "a node that left".to_owned(), |node| node.name.to_string()))
    }
}

fn host_and_port(at: &str) -> Result<String> {
    peer::with_port(at).ok_or_else(|| Error::new(Kind::Usage, format!("{at:?} is not HOST or HOST:PORT")))
}

pub(in crate::node) fn no_node(name: &str) -> Error {
    Error::new(Kind::NotFound, format!("the chain has no node {name}")).hint("wizefs nodes lists them")
}

fn may_have_left(kind: Kind) -> Error {
    let text = "this machine has asked to leave, but the others have not confirmed it, so the result is unknown";
    Error::new(kind, text).hint("it may still take effect; wizefs nodes on another machine shows whether it has")
}

/// Make the error for a name that another node's bucket already has. Names are unique on the whole chain.
pub(in crate::node) fn taken(name: &BucketName, node: &str) -> Error {
    let error = Error::new(Kind::BucketExists, format!("a bucket of {node} is called {name}"));
    error.hint("choose another name: names are unique among the buckets of all nodes")
}

/// Get this machine's host name, without characters that the chain does not allow in names.
pub(crate) fn own_name() -> Label {
    let host = rustix::system::uname().nodename().to_string_lossy().into_owned();
    let first = host.split('.').next().unwrap_or_default();
    let allowed: String = first.chars().filter(|c| c.is_ascii_alphanumeric() || "_-".contains(*c)).collect();
    let name = Label::new(allowed.trim_start_matches('-')).or_else(|_| Label::new("node"));
    name.expect("invariant: node is a name")
}

/// Get the first of `wanted`, `wanted-2`, `wanted-3` ... that no node has.
fn free_name(nodes: &Nodes, wanted: &Label) -> Result<Label> {
    let is_free = |name: &Label| nodes.list.iter().all(|node| node.name != *name);
    if is_free(wanted) {
        return Ok(wanted.clone());
    }
    let numbered = (2..100).filter_map(|number| Label::new(format!("{wanted}-{number}")).ok()).find(is_free);
    numbered.ok_or_else(|| Error::new(Kind::Usage, format!("{wanted} cannot be the name of another node")))
}
