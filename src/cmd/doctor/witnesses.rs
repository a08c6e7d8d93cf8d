//! The witnesses that do not answer.

use super::Finding;
use crate::api::{StatusReply, Witness};
use crate::client::Client;
use crate::error::Result;
use crate::terminal::count;

pub(super) fn check(client: &Client) -> Result<Vec<Finding>> {
    let status: StatusReply = client.get("/v1/status")?;
    let finding = |witness: &Witness| match witness.trouble() {
        Some(trouble) => Finding::warning("witness", trouble, "wizefs witness now asks again"),
        None => {
            Finding::ok("witness", format!("{} has {} to confirm", witness.name, count(witness.unconfirmed, "change")))
        }
    };
    Ok(status.witnesses.iter().map(finding).collect())
}
