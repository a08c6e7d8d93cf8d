//! The chain's nodes: invite, add, remove and list them.

use super::{Cluster, beside, rules};
use crate::roles::Step;
use std::net::{Ipv4Addr, SocketAddr};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_ledger::{Bucket, BucketId, Label, LogKey, NodeRecord, Nodes, Role, Standing};
use wizefs_peer::{Admitted, Asking, Guest, Invitations, Undelivered};
use wizefs_storage::chain::consensus::PATIENCE;
use wizefs_storage::members::{Presence, no_node};

impl Cluster {
    /// Invite a machine or a shard. From then on, the port for other nodes is open.
    ///
    /// # Errors
    /// [`Kind::PortTaken`]; [`Kind::Refused`] on a node that left, or never gets a vote.
    pub async fn invite(&self, request: &api::InviteRequest, guest: Guest) -> Result<api::Invited> {
        if self.ledger.standing() == Standing::Gone {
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
                let own = wizefs_peer::reachable_address().ok_or_else(|| {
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
        let (cluster, wallet, name) = (self.to_arc(), request.wallet, request.name.clone());
        let invitation = beside(move || {
            name.map_or(Ok(()), |name| cluster.name_itself(&name))?;
            let keys = cluster.agreement.links().keys()?;
            if is_given {
                cluster.agreement.links().add_name(&keys.public(), &address)?;
            }
            cluster.invitations.make(&cluster.ledger, &keys, address, (guest, wallet))
        });
        let until = jiff::Timestamp::now() + wizefs_peer::GOOD_FOR;
        Ok(api::Invited { v: api::V, invitation: invitation.await?.to_string(), until: until.to_string() })
    }

    /// Get the invitations that this node has made.
    pub fn invitations(&self) -> &Invitations {
        &self.invitations
    }

    /// Remember where a node can be reached, and try to reach it there. The other nodes learn it from this one.
    ///
    /// # Errors
    /// [`Kind::NotFound`]; [`Kind::Usage`].
    pub async fn add_address(&self, name: &str, at: &str) -> Result<api::AddressReply> {
        let nodes = self.ledger.nodes().unwrap_or_default();
        let record = nodes.list.into_iter().find(|node| node.name.as_str() == name).ok_or_else(|| no_node(name))?;
        let at = host_and_port(at)?;
        let cluster = self.to_arc();
        let saved = at.clone();
        beside(move || cluster.agreement.links().add_name(&record.peer_key, &saved)).await?;
        let mut problem = None;
        if Some(record.number) != self.members.own_number() {
            problem =
                self.agreement.links().reach_at(record.number, &[at].into()).await.err().map(|error| error.message);
        }
        Ok(api::AddressReply { list: self.agreement.nodes(), problem })
    }

    /// Give this machine another name on the chain.
    fn name_itself(&self, name: &str) -> Result<()> {
        let unfit = || Error::new(Kind::Usage, format!("{name} cannot be the name of this node"));
        let name = Label::new(name).map_err(|_| unfit())?;
        let is_named = self
            .ledger
            .nodes()
            .is_some_and(|nodes| nodes.of(self.ledger.own().public()).is_some_and(|own| own.name == name));
        let changed = self.requests.change_nodes(|nodes| {
            let own = nodes.list.iter_mut().find(|node| node.wallet == *self.ledger.own().public());
            own.into_iter().for_each(|own| own.name = name.clone());
            let is_taken = nodes.list.iter().filter(|node| node.name == name).count() > 1;
            if is_taken { Err(unfit()) } else { Ok(!is_named) }
        });
        changed.map(drop)
    }

    /// Check the invitation of a machine. Returns what the machine must know before it joins.
    pub fn admit(&self, asking: &Asking, key: &[u8; 32]) -> Result<Admitted> {
        let nodes = self.requests.nodes_now()?;
        // A machine that is already on the chain did not receive the last answer, so its invitation is not checked
        // again.
        if !nodes.list.iter().any(|node| node.peer_key == *key) {
            self.invitations.admit(&self.ledger, Guest::Node, &asking.secret, key)?;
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
        let nodes = if self.ledger.nodes().is_none() { self.requests.change_nodes(|_| Ok(true))? } else { nodes };
        let own = nodes.of(self.ledger.own().public());
        Ok(Admitted {
            host: own.map(|node| node.name.to_string()).unwrap_or_default(),
            host_number: own.map(|node| node.number).unwrap_or_default(),
            height: self.ledger.tip().header.height,
            port: asking.port,
            addresses: self.agreement.links().addresses(),
            ..Admitted::default()
        })
    }

    /// Add a machine that has received the chain to its nodes. The change is final when this returns.
    pub fn add_node(&self, asking: &Asking, key: &[u8; 32]) -> Result<Admitted> {
        let admitted = self.admit(asking, key)?;
        let nodes = self.enlist(asking, key)?;
        let node = nodes.list.iter().find(|node| node.peer_key == *key);
        let node = node.ok_or_else(|| Error::new(Kind::Internal, "the new node is not on the chain"))?;
        // The log key is sent last, because its owner can sign for the log.
        let log_key = LogKey::load(&self.root.log_key()).map_err(wizefs_datadir::wallets::failed)?;
        Ok(Admitted {
            number: node.number,
            name: node.name.to_string(),
            height: self.ledger.tip().header.height,
            log_key: Some(*log_key.seed()),
            ..admitted
        })
    }

    /// Put a machine on the list of nodes, unless it is there.
    fn enlist(&self, asking: &Asking, key: &[u8; 32]) -> Result<Nodes> {
        let malformed = || Error::new(Kind::Usage, "the request of the other machine is malformed");
        let wallet = asking.wallet.parse().map_err(|_| malformed())?;
        let wanted = Label::new(&asking.name).map_err(|_| malformed())?;
        let is_wallet = self.invitations.is_for_wallet(&self.ledger, &asking.secret)?;
        let role = if is_wallet { Role::Wallet } else { Role::Miner };
        // Raft's rows may still give the only vote to a machine that has left.
        if self.ledger.standing() == Standing::Alone {
            self.agreement.runtime()?.block_on(super::tending::part(&self.to_arc(), Standing::Alone));
        }
        // The mark comes first, so that the machine never has a vote.
        if self.invitations.is_for_roaming(&self.ledger, &asking.secret)? {
            self.state_presence(&wallet, &wanted, Presence::Roaming)?;
        }
        self.requests.change_nodes(|nodes| {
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
    pub fn remove_node(&self, name: &str, force: bool) -> Result<api::Warned<api::LeftNode>> {
        let nodes = self.ledger.nodes().unwrap_or_default();
        let Some(node) = nodes.list.iter().find(|node| node.name.as_str() == name && self.members.has_others()) else {
            return Ok(api::Warned::plain(self.unlist(name)?));
        };

        let remove = || {
            let warnings = self.roles.check(Step::Leave(node), force)?;
            match self.unlist(name) {
                // It takes effect when the others have agreed, and nobody is told then.
                Err(error) if error.kind == Kind::NotFinal && !warnings.is_empty() => Err(Error {
                    message: format!("{error}. Afterwards: {}", wizefs_api::warning::joined(&warnings)),
                    ..error
                }),
                reply => Ok(api::Warned::new(reply?, warnings)),
            }
        };
        if node.wallet == *self.ledger.own().public() {
            self.holders.withdrawing(None, remove).inspect(|_| self.wait_for_next_master())
        } else {
            remove()
        }
    }

    /// A master that has left may have the only vote, so it must not be stopped before it has passed that on.
    fn wait_for_next_master(&self) {
        let until = std::time::Instant::now() + PATIENCE;
        while self
            .agreement
            .consensus()
            .is_some_and(|raft| raft.voters() == [raft.number()] || raft.master() == Some(raft.number()))
            && std::time::Instant::now() < until
        {
            std::thread::sleep(std::time::Duration::from_millis(20));
        }
    }

    /// As [`Cluster::remove_node`], without asking what is lost.
    pub fn unlist(&self, name: &str) -> Result<api::LeftNode> {
        if self.is_wallet_node() && !self.members.is_staked() {
            return self.leave_through_others(name);
        }
        self.agreement.wait_for_master();
        let mut is_own = false;
        let removed = self.requests.change_nodes(|nodes| {
            let at = nodes.list.iter().position(|node| node.name.as_str() == name).ok_or_else(|| no_node(name))?;
            if nodes.list.len() == 1 {
                return Err(Error::new(Kind::Refused, format!("{name} is the only node, so it cannot leave")));
            }
            is_own = nodes.list[at].wallet == *self.ledger.own().public();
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
        let nodes = self.ledger.nodes();
        nodes.is_some_and(|nodes| nodes.of(self.ledger.own().public()).is_some_and(|own| own.role == Role::Wallet))
    }

    /// Ask the other nodes to remove this one.
    fn leave_through_others(&self, name: &str) -> Result<api::LeftNode> {
        let nodes = self.ledger.nodes().unwrap_or_default();
        if nodes.of(self.ledger.own().public()).is_none_or(|own| own.name.as_str() != name) {
            let error = Error::new(Kind::Refused, "this node never gets a vote, and can remove only itself");
            return Err(error.hint(format!("run it on another machine: wizefs leave {name}")));
        }
        let (runtime, links) = (self.agreement.runtime()?, self.agreement.links());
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

    /// State a new bucket with `create`, and wait until it is final. Another node may take the name at any moment until then.
    pub fn claim_name(&self, name: &BucketName, create: impl FnOnce() -> Result<BucketId>) -> Result<BucketId> {
        let other = || -> Result<Option<String>> {
            let other = self.ledger.bucket_named(name.as_str())?;
            Ok(other.and_then(|other| self.members.other_node(&other.record.owner)))
        };
        let id = match create() {
            Err(error) if error.kind == Kind::Refused => return Err(other()?.map_or(error, |node| taken(name, &node))),
            created => created?,
        };
        if !self.members.has_others() {
            return Ok(id);
        }
        // The bucket gets its folder only when its name is final.
        self.chain.seal().map_err(|error| match (error.kind, error.hint.clone()) {
            (Kind::NotFinal, Some(hint)) => error.hint(format!("{hint}. Then run this command again")),
            _ => error,
        })?;
        match self.ledger.bucket(&id)? {
            Some(_) => Ok(id),
            None => Err(taken(name, &other()?.unwrap_or_else(|| "another node".to_owned()))),
        }
    }

    /// Refuse to change a bucket of a stranger, or one that this node may not read.
    ///
    /// # Errors
    /// [`Kind::Unauthorised`].
    pub fn expect_home(&self, bucket: &Bucket) -> Result<()> {
        let Some(home) = self.members.other_node(&bucket.record.owner) else { return Ok(()) };
        if !self.ledger.has_strangers() {
            return self.readers.expect_reader(&bucket.id, self.members.own_number().unwrap_or_default());
        }
        let error = Error::new(Kind::Unauthorised, format!("{} is changed only on {home}", bucket.record.name));
        Err(error.hint("under stake, no machine changes the bucket of another one"))
    }
}

fn host_and_port(at: &str) -> Result<String> {
    wizefs_peer::with_port(at).ok_or_else(|| Error::new(Kind::Usage, format!("{at:?} is not HOST or HOST:PORT")))
}

fn may_have_left(kind: Kind) -> Error {
    let text = "this machine has asked to leave, but the others have not confirmed it, so the result is unknown";
    Error::new(kind, text).hint("it may still take effect; wizefs nodes on another machine shows whether it has")
}

/// Make the error for a name that another node's bucket already has. Names are unique on the whole chain.
pub fn taken(name: &BucketName, node: &str) -> Error {
    let error = Error::new(Kind::BucketExists, format!("a bucket of {node} is called {name}"));
    error.hint("choose another name: names are unique among the buckets of all nodes")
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
