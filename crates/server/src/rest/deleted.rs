//! `/v1` routes about deleted buckets.

use crate::http::body::QueryParams;
use crate::http::openapi::{Changes, Routes, about};
use crate::http::{answer, segment};
use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use serde::Deserialize;
use std::sync::Arc;
use utoipa::IntoParams;
use wizefs_api as api;
use wizefs_api::name::BucketName;
use wizefs_node::Node;
use wizefs_storage::access::caller::Need;

pub(super) fn routes() -> Routes {
    Routes::new()
        .get(
            "/v1/deleted-buckets",
            Need::Owner,
            list,
            about("The deleted buckets that this node keeps").reply::<api::DeletedBuckets>(),
        )
        .post(
            "/v1/deleted-buckets/{id}/undelete",
            Need::Owner,
            Changes::NoBucket,
            undelete,
            about("Bring a deleted bucket back; a name in place of the id means the last one with that name")
                .query::<UndeleteQuery>()
                .reply::<api::Undeleted>(),
        )
        .delete(
            "/v1/deleted-buckets/{id}",
            Need::Owner,
            Changes::NoBucket,
            erase,
            about(
                "Erase a deleted bucket on this node and in its backups; a name that only one has can replace the id",
            )
            .query::<EraseQuery>()
            .reply::<api::BucketErased>(),
        )
}

/// The name or id in the path.
fn wanted(uri: &Uri) -> String {
    String::from_utf8_lossy(&segment(uri, 2)).into_owned()
}

async fn list(State(node): State<Arc<Node>>) -> Response {
    answer(move || node.lifecycle.deleted_buckets()).await
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default, deny_unknown_fields)]
struct UndeleteQuery {
    /// Its name from now on, instead of the one that it had.
    #[serde(rename = "as")]
    name: Option<String>,
}

async fn undelete(State(node): State<Arc<Node>>, uri: Uri, QueryParams(query): QueryParams<UndeleteQuery>) -> Response {
    answer(move || node.lifecycle.undelete(&wanted(&uri), query.name.as_deref().map(BucketName::new).transpose()?))
        .await
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default, deny_unknown_fields)]
struct EraseQuery {
    /// Go on without a majority of the machines.
    force: bool,
}

async fn erase(State(node): State<Arc<Node>>, uri: Uri, QueryParams(query): QueryParams<EraseQuery>) -> Response {
    answer(move || node.offsite.erase_bucket(&wanted(&uri), query.force)).await
}
