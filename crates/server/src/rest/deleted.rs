//! `/v1` routes about deleted buckets.

use crate::api;
use crate::features::offsite::Offsite;
use crate::http::access::Need;
use crate::http::body::QueryParams;
use crate::http::openapi::{Changes, Routes, about};
use crate::http::{answer, segment};
use crate::name::BucketName;
use crate::node::Node;
use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use serde::Deserialize;
use std::sync::Arc;
use utoipa::IntoParams;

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
    answer(move || node.deleted_buckets()).await
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default, deny_unknown_fields)]
struct UndeleteQuery {
    /// Its name from now on, instead of the one that it had.
    #[serde(rename = "as")]
    name: Option<String>,
}

async fn undelete(State(node): State<Arc<Node>>, uri: Uri, QueryParams(query): QueryParams<UndeleteQuery>) -> Response {
    answer(move || node.undelete(&wanted(&uri), query.name.as_deref().map(BucketName::new).transpose()?)).await
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default, deny_unknown_fields)]
struct EraseQuery {
    /// Go on without a majority of the machines.
    force: bool,
}

async fn erase(State(node): State<Arc<Node>>, uri: Uri, QueryParams(query): QueryParams<EraseQuery>) -> Response {
    answer(move || Offsite::of(&node).erase_bucket(&wanted(&uri), query.force)).await
}
