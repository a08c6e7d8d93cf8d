//! Whether a shard gets its anchors.

use super::Finding;
use crate::api::StatusReply;
use crate::client::Client;
use crate::error::Result;
use crate::terminal::count;

pub(super) fn check(client: &Client) -> Result<Vec<Finding>> {
    let Some(shard) = client.get::<StatusReply>("/v1/status")?.shard else { return Ok(Vec::new()) };
    let again = "wizefs sync --main tries again";
    Ok(vec![match shard.problem {
        Some(problem) => Finding::warning("shard", format!("the last anchor has failed: {}", problem.message), again),
        None if shard.old_keys > 0 => {
            Finding::warning("shard", "a replaced key of a wallet may still spend on the main chain", again)
        }
        None => Finding::ok("shard", format!("{} has {} to anchor", shard.main, count(shard.unanchored, "change"))),
    }])
}
