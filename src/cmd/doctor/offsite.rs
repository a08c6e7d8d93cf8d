//! Whether the offsite store gets the changes.

use super::Finding;
use crate::api::StatusReply;
use crate::client::Client;
use crate::error::{Result, listed};

pub(super) fn check(client: &Client) -> Result<Vec<Finding>> {
    let Some(status) = client.get::<StatusReply>("/v1/status")?.offsite else { return Ok(Vec::new()) };
    let again = "wizefs sync --offsite";
    Ok(vec![match (status.trouble(), status.block) {
        (Some((trouble, hint)), _) => Finding::warning("offsite", trouble, hint.as_deref().unwrap_or(again)),
        (None, None) => Finding::warning("offsite", "the first upload is not finished", again),
        _ if !status.lacks.is_empty() => {
            Finding::warning("offsite", format!("the store lacks {}", listed(&status.lacks)), again)
        }
        (None, Some(block)) => Finding::ok("offsite", format!("the store has everything up to block {block}")),
    }])
}
