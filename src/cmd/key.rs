//! `wizefs key`.

use super::Context;
use crate::client::Client;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{NodePolicy, Status, V};
use wizefs_evidence::proof_check::fingerprint;
use wizefs_ledger::stake::StakeKey;

/// Print the key that checks your proofs, and its fingerprint.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Give the key to the people who check your proofs. They compare its fingerprint with yours, for example by telephone.

Examples:
  wizefs key > office.key       your key; its fingerprint is shown beside it
  wizefs key office.key         the fingerprint of a key that you were given")]
pub struct Args {
    /// Print only the fingerprint of the key in FILE
    #[arg(value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
}

/// The key that checks the proofs of this chain. Under stake, it is the whole policy of the nodes.
pub(super) fn own(client: &Client) -> Result<String> {
    let status: Status = client.get("/v1/status")?;
    let of_nodes: Option<NodePolicy> = (status.nodes.len() > 1).then(|| client.get("/v1/nodes/policy")).transpose()?;
    let stake_key = of_nodes.and_then(|of_nodes| StakeKey::parse(of_nodes.policy.trim()));
    Ok(stake_key.map_or(status.ledger.vkey, |key| key.to_string()))
}

/// The one key of a log in a file. A second one would be trusted too, although nobody has compared it.
fn given(path: &Path) -> Result<String> {
    let text = super::contact::small_text(path)?;
    let lines = text.lines().filter(|line| !line.trim_start().starts_with('#'));
    let keys: Vec<&str> =
        lines.flat_map(str::split_whitespace).filter(|word| fingerprint::of(word).is_some()).collect();
    let [key] = keys[..] else {
        let what = if keys.is_empty() { "no complete key" } else { "more than one key" };
        return Err(Error::new(Kind::Usage, format!("{} has {what} of a log", path.display())).without_hint());
    };
    Ok(key.to_owned())
}

pub(super) fn run(context: &Context, args: &Args) -> Result<()> {
    let (out, key) = (&context.out, args.file.as_deref().map_or_else(|| context.with_node(own), given)?);
    let fingerprint = fingerprint::of(&key).unwrap_or_default();
    match args.file {
        _ if out.json => out.document(&serde_json::json!({"v": V, "key": key, "fingerprint": fingerprint})),
        Some(_) => out.line(&fingerprint),
        None => out.line(&key).inspect(|()| out.note(&format!("its fingerprint is {fingerprint}"))),
    }
}
