//! The logs of others that this node cosigns. Each has a file in `ROOT/witnessed`, which is synced before a cosignature leaves.

use super::{Witnesses, usage};
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::features::mail::Mail;
use crate::{config, root};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::io::ErrorKind;
use std::path::PathBuf;
use wizefs_ledger::checkpoint::cosigner_key;
use wizefs_ledger::{Checkpoint, LogKey, Vkey};

/// Where others ask this node, below its public address.
pub(super) const PATH: &str = "/.well-known/wizefs/witness";
const FORMAT: u32 = 1;

/// The file of one log.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Log {
    version: u32,
    /// The contact, or the origin.
    name: String,
    /// The verifier key of the log.
    pub(super) log: String,
    url: String,
    /// The key name of the cosignatures.
    pub(super) cosigner: String,
    /// It makes the key of the cosignatures another one at each beginning, so that no key ever signs two histories.
    beginning: u64,
    /// An ended log keeps its file for the same reason.
    pub(super) is_ended: bool,
    /// The last checkpoint that was cosigned, with the signatures of its log and of this node.
    pub(super) checkpoint: Option<String>,
}

/// The name of a log in files and addresses.
pub(super) fn id_of(origin: &str) -> String {
    api::hex(&Sha256::digest(origin))
}

impl Log {
    pub(super) fn seen(&self) -> Result<Option<Checkpoint>> {
        let seen = self.checkpoint.as_deref().map(Checkpoint::unchecked).transpose();
        seen.map_err(|_| {
            Error::new(Kind::ConfigParse, format!("the checkpoint that is kept for {} is damaged", self.name))
        })
    }
}

impl Witnesses<'_> {
    fn folder(&self) -> PathBuf {
        self.node.root().path().join("witnessed")
    }

    fn log_path(&self, id: &str) -> PathBuf {
        self.folder().join(format!("{id}.json"))
    }

    pub(super) fn conflict_path(&self, id: &str) -> PathBuf {
        self.folder().join(format!("{id}.conflict"))
    }

    pub(super) fn log(&self, id: &str) -> Result<Option<Log>> {
        let path = self.log_path(id);
        // An older copy of the file would let the same key sign a second history.
        let unreadable = |problem: &str| {
            config::unreadable(&path, &problem).hint("wizefs witness for --again starts again with a new key")
        };
        match std::fs::read(&path).map(|bytes| serde_json::from_slice::<Log>(&bytes)) {
            Ok(Ok(log)) if log.version == FORMAT => Ok(Some(log)),
            Ok(Ok(log)) => Err(unreadable(&format!("this program does not know version {}", log.version))),
            Ok(Err(problem)) => Err(unreadable(&problem.to_string())),
            Err(e) if e.kind() == ErrorKind::NotFound => Ok(None),
            Err(e) => Err(Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e)),
        }
    }

    pub(super) fn save_log(&self, id: &str, log: &Log) -> Result<()> {
        let text = serde_json::to_string_pretty(log).map_err(|e| Error::new(Kind::Internal, e.to_string()))?;
        config::save(&self.log_path(id), format!("{text}\n").as_bytes(), 0o600)
    }

    /// The nodes of a chain share the key of their log, so a witness has its own.
    fn key_path(&self) -> PathBuf {
        self.node.root().wallets().join("witness.key")
    }

    pub(super) fn key_for(&self, log: &Log) -> Result<LogKey> {
        let key = LogKey::load(&self.key_path()).map_err(|e| Error::new(Kind::ConfigOpen, e.to_string()))?;
        Ok(key.derived(&format!("witness {} {}", log.log, log.beginning)))
    }

    fn make_folder_and_key(&self) -> Result<()> {
        root::make_folder(&self.folder(), 0o700)?;
        let synced = std::fs::File::open(self.node.root().path()).and_then(|root| root.sync_all());
        synced.map_err(|e| Error::io(Kind::ConfigSave, "cannot sync the root folder", &e))?;
        if self.key_path().exists() {
            return Ok(());
        }
        LogKey::generate()
            .and_then(|key| key.save(&self.key_path()))
            .map_err(|e| Error::new(Kind::ConfigSave, e.to_string()))
    }

    fn describe(&self, id: &str, log: Log) -> Result<api::WitnessedLog> {
        Ok(api::WitnessedLog {
            v: api::V,
            key: cosigner_key(&log.cosigner, &self.key_for(&log)?.public()),
            size: log.seen()?.map_or(0, |seen| seen.size),
            conflict: Some(self.conflict_path(id)).filter(|path| path.exists()).map(|path| path.display().to_string()),
            name: log.name,
            log: log.log,
            url: log.url,
        })
    }

    pub(super) fn logs(&self) -> Result<Vec<api::WitnessedLog>> {
        let mut logs = Vec::new();
        for entry in std::fs::read_dir(self.folder()).into_iter().flatten().flatten() {
            if let Some(id) = entry.file_name().to_str().and_then(|name| name.strip_suffix(".json"))
                && let Some(log) = self.log(id)?.filter(|log| !log.is_ended)
            {
                logs.push(self.describe(id, log)?);
            }
        }
        logs.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(logs)
    }

    /// The name and the key of the log that the user means.
    fn log_of(&self, who: &str) -> Result<(String, Vkey)> {
        let (name, key) = match self.logs().unwrap_or_default().into_iter().find(|log| log.name == who) {
            _ if who.contains('+') => (None, who.to_owned()),
            Some(known) => (Some(who), known.log),
            None => (Some(who), Mail::of(self.node).log_of_contact(who)?),
        };
        let key = Vkey::parse(&key).ok_or_else(|| usage("this is not the verifier key of a log"))?;
        if key.name == self.origin() {
            return Err(usage("this is your own log, and only somebody else can be its witness"));
        }
        Ok((name.unwrap_or(&key.name).to_owned(), key))
    }

    /// Begin or end to cosign a log.
    pub(super) fn witness_for(&self, request: &api::WitnessFor) -> Result<api::WitnessedLog> {
        let (name, key) = self.log_of(request.who.trim())?;
        let id = id_of(&key.name);
        let _cosigning = self.state.cosigning.lock();
        let known = if request.again { None } else { self.log(&id)? };
        let address =
            || Ok::<_, Error>(format!("{}{PATH}", Mail::of(self.node).public_address(request.at.as_deref())?));
        let log = match known {
            Some(log) if log.log != key.to_string() => {
                let error = Error::new(Kind::Refused, format!("the log of {name} had another key before"));
                return Err(error.hint("if its owner confirms the new key, add --again"));
            }
            Some(log) if request.at.is_none() => Log { is_ended: request.end, ..log },
            Some(log) => Log { is_ended: request.end, url: address()?, ..log },
            None if request.end => {
                return Err(Error::new(Kind::NotFound, format!("this node is not a witness for {name}")));
            }
            None => {
                let earlier = self.log(&id).ok().flatten().filter(|_| request.at.is_none());
                let url = earlier.map_or_else(address, |log| Ok(log.url))?;
                let cosigner = url.split_once("://").map_or(&*url, |(_, rest)| rest).to_owned();
                let (log, beginning) = (key.to_string(), api::now_us());
                Log { version: FORMAT, name, log, url, cosigner, beginning, is_ended: false, checkpoint: None }
            }
        };
        self.make_folder_and_key()?;
        if request.again {
            self.put_conflict_aside(&id)?;
        }
        self.save_log(&id, &log)?;
        self.describe(&id, log)
    }

    /// The evidence of a second history outlasts a new beginning.
    fn put_conflict_aside(&self, id: &str) -> Result<()> {
        let path = self.conflict_path(id);
        match std::fs::rename(&path, path.with_added_extension(api::now_us().to_string())) {
            Err(e) if e.kind() != ErrorKind::NotFound => {
                Err(Error::io(Kind::ConfigSave, format!("cannot rename {}", path.display()), &e))
            }
            _ => Ok(()),
        }
    }
}
