//! Witnesses: others who confirm the time of this log, and this node as a witness for theirs.
//!
//! `ask` gets a statement, `records` keeps it on the chain, and `proofs` adds it to proofs. `rounds` decides when to ask. `logs` and
//! `public` are the other side.

mod ask;
mod logs;
mod problems;
mod proofs;
mod public;
mod records;
mod rounds;
mod routes;

pub(crate) use proofs::Confirmed;
pub(crate) use public::{is_public, serve_public};
pub(super) use rounds::ASKER;
pub(crate) use routes::routes;

use crate::api::{self, WitnessKind};
use crate::config::file::{self, Setting, Witness};
use crate::error::{Error, Kind, Result};
use crate::node::Node;
use crate::node::chain::changes::changes_since;
use crate::node::cluster::Cluster;
use crate::node::cluster::cosign::majority_group;
use crate::time_stamp::Roots;
use crate::web::web_url;
use crate::{config, root};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use wizefs_ledger::proof::Cosigner;

/// The authorities that need no address.
const KNOWN: [(&str, &str); 1] = [("digicert", "http://timestamp.digicert.com/")];
/// The most witnesses of one node. Each proof asks all of them.
const MAX_WITNESSES: usize = 16;

#[derive(Default)]
pub(super) struct State {
    /// Held while witnesses are added or removed.
    changing: Mutex<()>,
    /// One lock for each witness, which is held while it is asked. A cosigner refuses checkpoints that arrive out of order.
    asking: Mutex<BTreeMap<String, Arc<Mutex<()>>>>,
    /// Held from comparing another log until its checkpoint is stored.
    cosigning: Mutex<()>,
}

/// The witnesses of a node.
#[derive(Clone, Copy)]
pub(crate) struct Witnesses<'a> {
    node: &'a Node,
    state: &'a State,
}

fn usage(text: impl Into<String>) -> Error {
    Error::new(Kind::Usage, text).hint("wizefs witness --help has examples")
}

/// Make the settings of a witness, or refuse them.
fn settings(name: &str, new: &api::NewWitness) -> Result<Witness> {
    let known = KNOWN.iter().find(|(known, _)| *known == name).map(|(_, url)| *url);
    let url = new.url.as_deref().or(known).ok_or_else(|| usage(format!("{name} needs an address")))?;
    let ca = new.ca.as_deref().map(|ca| Roots::to_pem(ca.as_bytes())).transpose();
    let ca = ca.map_err(|why| usage(format!("the root certificate cannot be used: {why}")))?;
    let key = new.key.as_deref().map(|key| key.trim().to_owned());
    let witness = Witness { name: name.to_owned(), url: url.trim().to_owned(), ca, key };
    match &new.login {
        Some(login) if !login.contains(':') => Err(usage("a login has the form user:password")),
        Some(_) if checked_url(&witness)?.scheme() != "https" => Err(usage("a login is sent only to an https address")),
        _ => checked_url(&witness).map(|_| witness),
    }
}

/// The address of a witness, if all its settings can be used. Somebody may have typed them into the file.
fn checked_url(witness: &Witness) -> Result<url::Url> {
    let Witness { name, url, ca, key } = witness;
    if !api::is_plain_name(name) {
        return Err(usage(format!("a witness cannot be called {name:?}: use up to 64 of a-z, 0-9, '.', '_' and '-'")));
    }
    match key {
        Some(_) if ca.is_some() => return Err(usage("a witness has a root certificate or a key, but not both")),
        Some(key) if Cosigner::parse(key).is_none() => return Err(usage("this is not the verifier key of a cosigner")),
        _ => {}
    }
    web_url(url).ok_or_else(|| usage("an address begins with http:// or https://, and has no user or password"))
}

/// The first line of a file with a login. It names the only server that gets it.
fn login_head(url: &url::Url) -> String {
    url.origin().ascii_serialization() + "\n"
}

impl<'a> Witnesses<'a> {
    pub(crate) fn of(node: &'a Node) -> Witnesses<'a> {
        Witnesses { node, state: &node.features().witnesses }
    }

    /// The name of this node's own log.
    fn origin(&self) -> String {
        wizefs_ledger::checkpoint::origin(&self.node.ledger().chain_id())
    }

    fn all(&self) -> Result<Vec<Witness>> {
        Ok(file::witnesses(self.node.root().path())?.all)
    }

    /// The file with the login for a witness. Others may read `node.conf`.
    fn login_path(&self, name: &str) -> PathBuf {
        self.node.root().wallets().join(".witness-logins").join(name)
    }

    fn save_login(&self, name: &str, login: Option<&str>) -> Result<()> {
        let path = self.login_path(name);
        let Some(login) = login else {
            return match std::fs::remove_file(&path) {
                Err(e) if e.kind() != std::io::ErrorKind::NotFound => {
                    Err(Error::io(Kind::ConfigSave, format!("cannot remove {}", path.display()), &e))
                }
                _ => Ok(()),
            };
        };
        root::make_folder(&path.with_file_name(""), 0o700)?;
        config::save(&path, login.as_bytes(), 0o600)
    }

    /// The witnesses that this node asks, and how they are doing.
    pub(crate) fn standings(&self) -> Result<Vec<api::Witness>> {
        let describe = |witness: Witness| {
            let last = self.last_statement(&witness.name)?;
            let failure = self.contact(&witness.name)?.failure;
            Ok(api::Witness {
                kind: if witness.key.is_some() { WitnessKind::Cosigner } else { WitnessKind::Authority },
                confirmed_size: last.map(|last| last.size),
                confirmed_time: last.map(|last| api::time_of(last.time_us)),
                unconfirmed: changes_since(self.node.ledger(), last.map_or(0, |last| last.size))?.count,
                hint: failure.as_ref().and_then(|failure| failure.hint.clone()),
                problem: failure.map(|failure| failure.message),
                name: witness.name,
                url: witness.url,
            })
        };
        self.all()?.into_iter().map(describe).collect()
    }

    /// Whether this node asks an authority.
    pub(in crate::features) fn has_authority(&self) -> bool {
        // Each proof warns of settings that cannot be read.
        self.all().unwrap_or_default().iter().any(|witness| witness.key.is_none())
    }

    fn list(&self) -> Result<api::Witnesses> {
        let every = file::witnesses(self.node.root().path())?.every;
        Ok(api::Witnesses { v: api::V, every, witnesses: self.standings()?, logs: self.logs()? })
    }

    /// Add a witness or replace its settings, and ask it. It stays if that fails, because its owner may first have to admit this log.
    fn add(&self, name: &str, new: &api::NewWitness) -> Result<api::Witnesses> {
        let witness = settings(name, new)?;
        let own = format!("{}/", self.origin());
        if witness.key.as_ref().is_some_and(|key| key.starts_with(&own)) {
            return Err(usage("this key belongs to one of your own machines, which cannot confirm your time"));
        }
        {
            let _changing = self.state.changing.lock();
            let mut all = self.all()?;
            let is_same = all.contains(&witness);
            all.retain(|other| other.name != name);
            if let Some(twin) = all.iter().find(|other| other.key.is_some() && other.key == witness.key) {
                return Err(usage(format!("the witness {} already has this key", twin.name)));
            }
            if all.len() >= MAX_WITNESSES {
                return Err(usage(format!("a node has at most {MAX_WITNESSES} witnesses")));
            }
            all.push(witness.clone());
            let head = login_head(&checked_url(&witness)?);
            self.save_login(name, new.login.as_ref().map(|login| head + login).as_deref())?;
            if !is_same {
                self.save_contact(name, &self.contact(name)?.successor(self.node.ledger().size()))?;
            }
            file::change(self.node.root().path(), &[Setting::Witnesses(&all)])?;
        }
        self.ask_now(&[witness])
            .map_err(|error| Error { message: format!("{name} is added, but {error}"), ..error })?;
        self.list()
    }

    /// Stop asking a witness. Its statements stay, and proofs still carry them.
    fn remove(&self, name: &str) -> Result<api::Witnesses> {
        let _changing = self.state.changing.lock();
        let (removed, rest): (Vec<_>, Vec<_>) = self.all()?.into_iter().partition(|witness| witness.name == name);
        let Some(removed) = removed.first() else {
            return Err(Error::new(Kind::NotFound, format!("no witness is called {name}")).hint("wizefs witness list"));
        };
        file::change(self.node.root().path(), &[Setting::Witnesses(&rest)])?;
        if checked_url(removed).is_ok() {
            self.save_login(name, None)?;
        }
        self.list()
    }

    /// A C2SP `tlog-policy` that demands the key of the log, a majority of its nodes, and a majority of its cosigners. Under stake,
    /// the stake key takes the place of the first two.
    pub(in crate::features) fn policy(&self) -> Result<String> {
        let cluster = Cluster::of(self.node);
        let nodes = cluster.cosigners().filter(|_| !self.node.ledger().is_staked());
        let mut groups = Vec::from_iter(nodes.map(|nodes| ("group:nodes", nodes)));
        let cosigners: Vec<_> = self.all()?.into_iter().filter_map(|one| Some((one.name, one.key?))).collect();
        groups.extend((!cosigners.is_empty()).then_some(("group:cosigners", cosigners)));
        let mut text = format!("log {}\n", cluster.proof_key()?);
        for (_, key) in self.node.ledger().stake_keys()? {
            if !text.contains(&key.to_string()) {
                text +=
                    &format!("# The stake key before a recovery, which confirms the dates until then:\n# log {key}\n");
            }
        }
        text.extend(groups.iter().map(|(group, members)| majority_group(group, members)));
        Ok(match &groups[..] {
            [] => text + "quorum none\n",
            [(group, _)] => text + &format!("quorum {group}\n"),
            _ => text + "group group:both all group:nodes group:cosigners\nquorum group:both\n",
        })
    }
}
