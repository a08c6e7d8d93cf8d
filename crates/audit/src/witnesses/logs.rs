//! The logs of others that this node cosigns. Each has a file in `ROOT/witnessed`, which is synced before a cosignature leaves.

use super::Witnesses;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::io::ErrorKind;
use std::path::PathBuf;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::{config, root};
use wizefs_ledger::checkpoint::cosigner_key;
use wizefs_ledger::{Checkpoint, LogKey};

/// Where others ask this node, below its public address.
pub const PATH: &str = "/.well-known/wizefs/witness";
pub const FORMAT: u32 = 1;

/// The file of one log.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Log {
    pub version: u32,
    /// The contact, or the origin.
    pub name: String,
    /// The verifier key of the log.
    pub log: String,
    pub url: String,
    /// The key name of the cosignatures.
    pub cosigner: String,
    /// It makes the key of the cosignatures another one at each beginning, so that no key ever signs two histories.
    pub beginning: u64,
    /// An ended log keeps its file for the same reason.
    pub is_ended: bool,
    /// The last checkpoint that was cosigned, with the signatures of its log and of this node.
    pub checkpoint: Option<String>,
}

/// The name of a log in files and addresses.
pub fn id_of(origin: &str) -> String {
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

impl Witnesses {
    fn folder(&self) -> PathBuf {
        self.root.path().join("witnessed")
    }

    fn log_path(&self, id: &str) -> PathBuf {
        self.folder().join(format!("{id}.json"))
    }

    pub(super) fn conflict_path(&self, id: &str) -> PathBuf {
        self.folder().join(format!("{id}.conflict"))
    }

    pub fn log(&self, id: &str) -> Result<Option<Log>> {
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

    pub fn save_log(&self, id: &str, log: &Log) -> Result<()> {
        let text = serde_json::to_string_pretty(log).map_err(|e| Error::new(Kind::Internal, e.to_string()))?;
        config::save(&self.log_path(id), format!("{text}\n").as_bytes(), 0o600)
    }

    /// The nodes of a chain share the key of their log, so a witness has its own.
    fn key_path(&self) -> PathBuf {
        self.root.wallets().join("witness.key")
    }

    pub(super) fn key_for(&self, log: &Log) -> Result<LogKey> {
        let key = LogKey::load(&self.key_path()).map_err(|e| Error::new(Kind::ConfigOpen, e.to_string()))?;
        Ok(key.derived(&format!("witness {} {}", log.log, log.beginning)))
    }

    pub fn make_folder_and_key(&self) -> Result<()> {
        root::make_folder(&self.folder(), 0o700)?;
        let synced = std::fs::File::open(self.root.path()).and_then(|root| root.sync_all());
        synced.map_err(|e| Error::io(Kind::ConfigSave, "cannot sync the root folder", &e))?;
        if self.key_path().exists() {
            return Ok(());
        }
        LogKey::generate()
            .and_then(|key| key.save(&self.key_path()))
            .map_err(|e| Error::new(Kind::ConfigSave, e.to_string()))
    }

    pub fn describe(&self, id: &str, log: Log) -> Result<api::WitnessedLog> {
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

    pub fn logs(&self) -> Result<Vec<api::WitnessedLog>> {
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

    /// The evidence of a second history outlasts a new beginning.
    pub fn put_conflict_aside(&self, id: &str) -> Result<()> {
        let path = self.conflict_path(id);
        match std::fs::rename(&path, path.with_added_extension(api::now_us().to_string())) {
            Err(e) if e.kind() != ErrorKind::NotFound => {
                Err(Error::io(Kind::ConfigSave, format!("cannot rename {}", path.display()), &e))
            }
            _ => Ok(()),
        }
    }
}
