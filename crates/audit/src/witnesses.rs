//! Witnesses: others who confirm the time of this log, and this node as a witness for theirs.
//!
//! `ask` gets a statement, `records` keeps it on the chain, and `proofs` adds it to proofs. `rounds` decides when to ask. `logs` and
//! `public` are the other side.

mod ask;
pub mod logs;
mod problems;
mod proofs;
pub mod public;
mod records;
mod rounds;

pub(crate) use proofs::Confirmed;
pub use public::is_public;
pub use rounds::ASKER;

use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, WitnessKind};
use wizefs_backup::Offsite;
use wizefs_datadir::config::file::{self, Setting, Witness};
use wizefs_datadir::config::{self};
use wizefs_datadir::root::{self, Root};
use wizefs_evidence::time_stamp::Roots;
use wizefs_ledger::Ledger;
use wizefs_ledger::proof::Cosigner;
use wizefs_replication::agreement::Agreement;
use wizefs_replication::agreement::cosign::majority_group;
use wizefs_replication::peers::Peers;
use wizefs_runner::Runner;
use wizefs_storage::chain::Chain;
use wizefs_storage::chain::changes::changes_since;
use wizefs_storage::files::Files;
use wizefs_storage::folders::Folders;
use wizefs_storage::members::Members;
use wizefs_storage::run_mode::RunMode;
use wizefs_storage::services::Storage;
use wizefs_web::web_url;

/// The authorities that need no address.
const KNOWN: [(&str, &str); 1] = [("digicert", "http://timestamp.digicert.com/")];
/// The most witnesses of one node. Each proof asks all of them.
const MAX_WITNESSES: usize = 16;

/// Asks witnesses to confirm this log, and confirms the logs of others.
pub struct Witnesses {
    root: Root,
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    run_mode: RunMode,
    members: Arc<Members>,
    agreement: Arc<Agreement>,
    chain: Arc<Chain>,
    files: Arc<Files>,
    offsite: Arc<Offsite>,
    /// Held while witnesses are added or removed.
    changing: Mutex<()>,
    /// One lock for each witness, which is held while it is asked. A cosigner refuses checkpoints that arrive out of order.
    asking: Mutex<BTreeMap<String, Arc<Mutex<()>>>>,
    /// Held from comparing another log until its checkpoint is stored.
    pub cosigning: Mutex<()>,
}

impl Witnesses {
    pub(crate) fn new(storage: &Storage, peers: &Peers, folders: &Folders, offsite: &Arc<Offsite>) -> Arc<Witnesses> {
        Arc::new(Witnesses {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            run_mode: storage.run_mode,
            members: Arc::clone(&storage.members),
            agreement: Arc::clone(&peers.agreement),
            chain: Arc::clone(&storage.chain),
            files: Arc::clone(&folders.files),
            offsite: Arc::clone(offsite),
            changing: Mutex::default(),
            asking: Mutex::default(),
            cosigning: Mutex::default(),
        })
    }

    /// The name of this node's own log.
    pub fn origin(&self) -> String {
        wizefs_ledger::checkpoint::origin(&self.ledger.chain_id())
    }

    pub fn all(&self) -> Result<Vec<Witness>> {
        Ok(file::witnesses(self.root.path())?.all)
    }

    /// The file with the login for a witness. Others may read `node.conf`.
    fn login_path(&self, name: &str) -> PathBuf {
        self.root.wallets().join(".witness-logins").join(name)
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
                unconfirmed: changes_since(&self.ledger, last.map_or(0, |last| last.size))?.count,
                hint: failure.as_ref().and_then(|failure| failure.hint.clone()),
                problem: failure.map(|failure| failure.message),
                name: witness.name,
                url: witness.url,
            })
        };
        self.all()?.into_iter().map(describe).collect()
    }

    /// Whether this node asks an authority.
    pub(crate) fn has_authority(&self) -> bool {
        // Each proof warns of settings that cannot be read.
        self.all().unwrap_or_default().iter().any(|witness| witness.key.is_none())
    }

    pub fn list(&self) -> Result<api::Witnesses> {
        let every = file::witnesses(self.root.path())?.every;
        Ok(api::Witnesses { v: api::V, every, witnesses: self.standings()?, logs: self.logs()? })
    }

    /// Add a witness or replace its settings, and ask it. It stays if that fails, because its owner may first have to admit this log.
    pub fn add(&self, name: &str, new: &api::NewWitness) -> Result<api::Witnesses> {
        let witness = settings(name, new)?;
        let own = format!("{}/", self.origin());
        if witness.key.as_ref().is_some_and(|key| key.starts_with(&own)) {
            return Err(usage("this key belongs to one of your own machines, which cannot confirm your time"));
        }
        {
            let _changing = self.changing.lock();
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
                self.save_contact(name, &self.contact(name)?.successor(self.ledger.size()))?;
            }
            file::change(self.root.path(), &[Setting::Witnesses(&all)])?;
        }
        self.ask_now(&[witness])
            .map_err(|error| Error { message: format!("{name} is added, but {error}"), ..error })?;
        self.list()
    }

    /// Stop asking a witness. Its statements stay, and proofs still carry them.
    pub fn remove(&self, name: &str) -> Result<api::Witnesses> {
        let _changing = self.changing.lock();
        let (removed, rest): (Vec<_>, Vec<_>) = self.all()?.into_iter().partition(|witness| witness.name == name);
        let Some(removed) = removed.first() else {
            return Err(Error::new(Kind::NotFound, format!("no witness is called {name}")).hint("wizefs witness list"));
        };
        file::change(self.root.path(), &[Setting::Witnesses(&rest)])?;
        if checked_url(removed).is_ok() {
            self.save_login(name, None)?;
        }
        self.list()
    }

    /// A C2SP `tlog-policy` that demands the key of the log, a majority of its nodes, and a majority of its cosigners. Under stake,
    /// the stake key takes the place of the first two.
    pub fn policy(&self) -> Result<String> {
        let nodes = self.agreement.cosigners().filter(|_| !self.ledger.is_staked());
        let mut groups = Vec::from_iter(nodes.map(|nodes| ("group:nodes", nodes)));
        let cosigners: Vec<_> = self.all()?.into_iter().filter_map(|one| Some((one.name, one.key?))).collect();
        groups.extend((!cosigners.is_empty()).then_some(("group:cosigners", cosigners)));
        let mut text = format!("log {}\n", self.agreement.proof_key()?);
        for (_, key) in self.ledger.stake_keys()? {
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

pub fn usage(text: impl Into<String>) -> Error {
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
