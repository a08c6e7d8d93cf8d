//! `doctor --fix` for the index of the versions.

use super::Finding;
use crate::cmd::Context;
use axum::http::Method;
use wizefs_api::error::Result;
use wizefs_api::quantity::count;
use wizefs_api::url::segment;
use wizefs_api::{Reindexed, Status};

/// Rebuild the index of the packs of each bucket that has some. This reads them all.
pub(super) fn reindex(context: &Context) -> Result<Vec<Finding>> {
    context.with_node(|client| {
        let status: Status = client.get("/v1/status")?;
        let mut found = Vec::new();
        for bucket in
            status.buckets.iter().filter(|bucket| bucket.versions.as_ref().is_some_and(|state| state.bytes > 0))
        {
            let name = &bucket.origin;
            let uri = format!("/v1/buckets/{}/packs/reindex", segment(name.as_str().as_bytes()));
            let Reindexed { records, .. } = client.call(Method::POST, &uri, None::<&()>)?;
            let text = format!("{name}: the index of its packs lacked {}", count(records, "record"));
            found.extend((records > 0).then(|| Finding::fixed("versions", text)));
        }
        Ok(found)
    })
}
