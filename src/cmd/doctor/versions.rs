//! The space that versions take, and the contents that are not kept.

use super::Finding;
use crate::api::{Reindexed, StatusReply, VersionsMode};
use crate::client::{Client, segment};
use crate::cmd::Context;
use crate::error::Result;
use crate::terminal::{count, size};
use axum::http::Method;

pub(super) fn check(client: &Client) -> Result<Vec<Finding>> {
    let status: StatusReply = client.get("/v1/status")?;
    let states = status.buckets.iter().filter_map(|bucket| Some((&bucket.status.origin, bucket.versions.as_ref()?)));
    let mut found: Vec<Finding> = states
        .clone()
        .filter_map(|(name, state)| {
            let hint = match state.not_kept {
                0 => format!("wizefs versions {name}/PATH shows which versions of a file are kept"),
                _ => format!(
                    "wizefs bucket versions {name} shows the space, and wizefs forget --content {name} frees some"
                ),
            };
            Some(Finding::warning("versions", format!("{name}: {}", state.problem.as_ref()?), hint))
        })
        .collect();
    let keeping = states.clone().filter(|(_, state)| state.mode != VersionsMode::Off).count() as u64;
    if keeping > 0 {
        let bytes = size(states.map(|(_, state)| state.bytes).sum());
        let text =
            format!("{bytes} for {}; wizefs forget --content erases replaced contents", count(keeping, "bucket"));
        found.push(Finding::ok("versions", text));
    }
    Ok(found)
}

/// Rebuild the index of the packs of each bucket that has some. This reads them all.
pub(super) fn reindex(context: &Context) -> Result<Vec<Finding>> {
    context.with_node(|client| {
        let status: StatusReply = client.get("/v1/status")?;
        let mut found = Vec::new();
        for bucket in
            status.buckets.iter().filter(|bucket| bucket.versions.as_ref().is_some_and(|state| state.bytes > 0))
        {
            let name = &bucket.status.origin;
            let uri = format!("/v1/buckets/{}/packs/reindex", segment(name.as_str().as_bytes()));
            let Reindexed { records, .. } = client.call(Method::POST, &uri, None::<&()>)?;
            let text = format!("{name}: the index of its packs lacked {}", count(records, "record"));
            found.extend((records > 0).then(|| Finding::fixed("versions", text)));
        }
        Ok(found)
    })
}
