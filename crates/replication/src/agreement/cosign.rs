//! Cosignatures: each node signs checkpoints that match its own log, so that no node can rewrite the log unnoticed.

use super::Agreement;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use tokio::task::JoinSet;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::config;
use wizefs_ledger::checkpoint::cosigner_key;
use wizefs_ledger::stake::StakeKey;
use wizefs_ledger::{Checkpoint, NodeRecord, Nodes};
use wizefs_peer::PeerKeys;

/// How long a proof waits for the other nodes.
const PATIENCE: Duration = Duration::from_secs(2);

impl Agreement {
    /// Cosign a checkpoint, if this node's own log has the same root at that size. Returns the line to add. The line
    /// does not say that the checkpoint is the newest, because the chain may grow while a proof is made.
    ///
    /// # Errors
    /// [`Kind::Refused`] if it does not.
    pub fn cosign(&self, note: &str) -> Result<String> {
        let refused = |why: &str| Error::new(Kind::Refused, format!("this checkpoint is not cosigned: {why}"));
        let stated = Checkpoint::unchecked(note).map_err(|e| refused(&e.to_string()))?;
        if stated.origin != wizefs_ledger::checkpoint::origin(&self.ledger.chain_id()) {
            return Err(refused("it belongs to another log"));
        }
        // The last block of the checkpoint may not be here yet.
        let until = Instant::now() + PATIENCE / 2;
        while self.ledger.size() < stated.size && Instant::now() < until {
            std::thread::sleep(Duration::from_millis(20));
        }
        if self.ledger.log_root(stated.size)? != Some(stated.root) {
            return Err(refused("the log of this node differs, or is not that long yet"));
        }
        let nodes = self.ledger.nodes().ok_or_else(|| refused("this node is alone"))?;
        let own = nodes.of(self.ledger.own().public()).ok_or_else(|| refused("this node has left the chain"))?;
        let keys: std::sync::Arc<PeerKeys> = self.links().keys()?;
        let time = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
        Ok(stated.cosign(&witness_name(&stated.origin, own), &keys.cosigner, time))
    }

    /// Add cosignatures to a signed checkpoint: this node's own, and those of the nodes that answer in time.
    pub(super) fn with_cosignatures(&self, note: &str) -> String {
        let mut note = note.to_owned();
        let Some(nodes) = self.ledger.nodes().filter(|nodes| nodes.list.len() > 1) else { return note };
        let own = self.cosign(&note);
        let lines = self.runtime().map(|runtime| runtime.block_on(self.ask_to_cosign(&nodes, &note)));
        let lines: Vec<String> = own.into_iter().chain(lines.unwrap_or_default()).collect();
        // Under stake, only other tools need these lines.
        if lines.len() < majority(&nodes) && !nodes.is_staked() {
            tracing::warn!(
                signed = lines.len(),
                nodes = nodes.list.len(),
                "a proof lacks the signatures of a majority"
            );
        }
        note.extend(lines);
        note
    }

    /// Collect the valid cosignatures of the other nodes. A single wrong line would make the whole proof invalid.
    async fn ask_to_cosign(&self, nodes: &Nodes, note: &str) -> Vec<String> {
        let Ok(stated) = Checkpoint::unchecked(note) else { return Vec::new() };
        let mut asked = JoinSet::new();
        for other in nodes.list.iter().filter(|node| node.wallet != *self.ledger.own().public()) {
            let (links, other, note) = (self.links().clone(), other.clone(), note.to_owned());
            if links.heard(other.number).0 {
                asked.spawn(async move { links.cosign(other.number, note).await.map(|line| (other, line)) });
            }
        }
        let is_valid = |node: &NodeRecord, line: &str| {
            stated.is_cosigned_in(line, &witness_name(&stated.origin, node), &node.cosigner_key)
        };
        let mut lines = Vec::new();
        let all = async {
            while let Some(answered) = asked.join_next().await {
                match answered {
                    Ok(Ok((other, line))) if is_valid(&other, &line) => lines.push(line),
                    Ok(Ok((other, _))) => tracing::warn!(node = %other.name, "its cosignature is not valid"),
                    Ok(Err(error)) => tracing::debug!(%error, "not cosigned"),
                    Err(error) => tracing::warn!(%error, "asking for a cosignature failed"),
                }
            }
        };
        if tokio::time::timeout(PATIENCE, all).await.is_err() {
            tracing::debug!("not all nodes cosigned in time");
        }
        lines
    }

    /// The names of the nodes in a policy, with the keys of their cosignatures. Under stake, these are the voters. `None` on a node
    /// that is alone.
    pub fn cosigners(&self) -> Option<Vec<(String, String)>> {
        let nodes = self.ledger.nodes().filter(|nodes| nodes.list.len() > 1)?;
        let origin = wizefs_ledger::checkpoint::origin(&self.ledger.chain_id());
        let key = |node: &NodeRecord| cosigner_key(&witness_name(&origin, node), &node.cosigner_key);
        let counted = nodes.list.iter().filter(|node| node.stake > 0 || !nodes.is_staked());
        Some(counted.map(|node| (format!("node:{}", node.name), key(node))).collect())
    }

    /// Get the key that checks all proofs, if the chain votes by stake.
    pub fn stake_key(&self) -> Result<Option<StakeKey>> {
        Ok(self.ledger.stake_key()?)
    }

    /// Get the key that others need for the proofs of this chain: the stake key, or else that of the log.
    pub fn proof_key(&self) -> Result<String> {
        Ok(self.stake_key()?.map_or_else(|| self.ledger.vkey(), |key| key.to_string()))
    }

    /// Keep the stake key in the root folder, where `verify` finds it without a node. Remove it if the chain has none.
    pub(crate) fn save_stake_key(&self) -> Result<()> {
        let path = self.root.stake_keys();
        match self.stake_key()?.map(|key| format!("{key}\n")) {
            Some(line) if std::fs::read(&path).is_ok_and(|saved| saved == line.as_bytes()) => Ok(()),
            Some(line) => config::save(&path, line.as_bytes(), 0o644),
            None if !path.exists() => Ok(()),
            None => std::fs::remove_file(&path)
                .map_err(|e| Error::io(Kind::ConfigSave, format!("cannot remove {}", path.display()), &e)),
        }
    }

    /// Get the policy for the proofs of this chain: the line of the stake key, or else [`Agreement::c2sp_policy`].
    ///
    /// # Errors
    /// As there.
    pub fn policy(&self) -> Result<String> {
        self.stake_key()?.map_or_else(|| self.c2sp_policy(), |key| Ok(format!("{key}\n")))
    }

    /// Get a C2SP `tlog-policy` with the log's key, and a majority of the nodes as witnesses. Under stake it needs so many voters that
    /// they have more than two thirds of the stake, whichever they are.
    ///
    /// # Errors
    /// [`Kind::Refused`] on a node that is alone.
    pub fn c2sp_policy(&self) -> Result<String> {
        let nodes = self.cosigners().ok_or_else(|| {
            let error = Error::new(Kind::Refused, "only this machine keeps the history, so nobody cosigns it");
            error.hint("its verifier key is a policy: wizefs status --json shows it as vkey")
        })?;
        let group = match self.ledger.voters() {
            Some(voters) => group_of("majority", voters.list.len() - voters.may_fail(), &nodes),
            None => majority_group("majority", &nodes),
        };
        Ok(format!("log {}\n{group}quorum majority\n", self.ledger.vkey()))
    }
}

/// The lines of a policy that define these witnesses, and a group that needs most of them.
pub fn majority_group(group: &str, witnesses: &[(String, String)]) -> String {
    group_of(group, witnesses.len() / 2 + 1, witnesses)
}

fn group_of(group: &str, needed: usize, witnesses: &[(String, String)]) -> String {
    let lines: String = witnesses.iter().map(|(name, key)| format!("witness {name} {key}\n")).collect();
    let names: Vec<&str> = witnesses.iter().map(|(name, _)| name.as_str()).collect();
    format!("{lines}group {group} {needed} {}\n", names.join(" "))
}

/// The number of cosignatures that the policy requires.
fn majority(nodes: &Nodes) -> usize {
    nodes.list.len() / 2 + 1
}

/// Get the name of a node in its cosignatures. Its number would not do, because that changes when it is set back.
fn witness_name(origin: &str, node: &NodeRecord) -> String {
    format!("{origin}/{}", node.name)
}
