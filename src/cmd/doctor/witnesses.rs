//! The witnesses that do not answer, and the logs of others that may have two histories.

use super::Finding;
use crate::api::{Witness, WitnessedLog, Witnesses};
use crate::client::Client;
use crate::error::{Kind, Result};
use crate::terminal::count;

pub(super) fn check(client: &Client) -> Result<Vec<Finding>> {
    let all: Witnesses = match client.get("/v1/witnesses") {
        // The node was started before an update.
        Err(error) if error.kind == Kind::NotFound => return Ok(Vec::new()),
        all => all?,
    };
    let conflict = |trouble| Finding::warning("witness", trouble, "ask the owner of that log whether it was restored");
    let conflicts = all.logs.iter().filter_map(WitnessedLog::trouble).map(conflict);
    let finding = |witness: &Witness| match witness.trouble() {
        Some(trouble) => Finding::warning("witness", trouble, "wizefs witness now asks again"),
        None => {
            Finding::ok("witness", format!("{} has {} to confirm", witness.name, count(witness.unconfirmed, "change")))
        }
    };
    Ok(all.witnesses.iter().map(finding).chain(conflicts).collect())
}
