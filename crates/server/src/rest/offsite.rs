//! Routes for the offsite store: `/v1/offsite`.

use crate::http::answer;
use crate::http::auth::InPerson;
use crate::http::body::{QueryParams, Sent};
use crate::http::openapi::{Changes, Routes, about};
use axum::extract::State;
use axum::response::Response;
use serde::Deserialize;
use std::sync::Arc;
use utoipa::IntoParams;
use wizefs_api::name::BucketName;
use wizefs_api::warning::{self, Warning};
use wizefs_api::{self as api, Warned, Working, lines};
use wizefs_backup::check::Depth;
use wizefs_node::Node;
use wizefs_storage::access::caller::Need;
use wizefs_stores::waiting::DAYS;

pub(crate) fn routes() -> Routes {
    let adding = about("Send everything to a store from now on").body::<api::AddOffsite>().reply::<api::OffsiteAdded>();
    let removing = about("Fetch what only the store has, and send no more").query::<RemoveQuery>();
    let sending = about("Send all that is final").query::<SyncQuery>().lines::<Working<api::OffsiteStatus>>();
    let flushing = about("Send what is new, for at most 10 seconds").reply::<api::OffsiteStatus>();
    let checking = about("Test the store, and repair it").query::<CheckQuery>();
    let pruning = about("Delete objects before their 30 days are over")
        .query::<PruneQuery>()
        .lines::<Working<api::OffsitePruned>>();
    let handing = about("Hand out the recovery file, which then counts as saved").reply::<api::OffsiteRecovery>();
    Routes::new()
        .get("/v1/offsite", Need::Owner, status, about("What the offsite store has").reply::<api::OffsiteStatus>())
        .put("/v1/offsite", Need::Owner, Changes::NoBucket, add, adding)
        .delete("/v1/offsite", Need::Owner, Changes::NoBucket, remove, removing.lines::<Working<api::OffsiteRemoved>>())
        .post("/v1/offsite/recovery", Need::Owner, Changes::NoBucket, recovery, handing)
        .post("/v1/offsite/sync", Need::Owner, Changes::NoBucket, sync, sending)
        .post("/v1/offsite/prune", Need::Owner, Changes::NoBucket, prune, pruning)
        .post("/v1/offsite/flush", Need::Owner, Changes::NoBucket, flush, flushing)
        .post(
            "/v1/offsite/check",
            Need::Owner,
            Changes::NoBucket,
            check,
            checking.lines::<Working<api::OffsiteChecked>>(),
        )
}

type Shared = State<Arc<Node>>;

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct RemoveQuery {
    /// Give up what only the store has.
    force: bool,
    /// Which store, if there are several.
    name: Option<String>,
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct CheckQuery {
    /// Read every pack, instead of a share.
    read: bool,
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct PruneQuery {
    /// The bucket, which may be deleted. Without it, the objects that no step names.
    bucket: Option<String>,
    /// Only say what would be deleted.
    dry_run: bool,
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct SyncQuery {
    /// Also list the store, and fail if it has lost earlier objects.
    list: bool,
}

async fn status(State(node): Shared) -> Response {
    answer(move || node.offsite.status()).await
}

async fn add(State(node): Shared, _: InPerson, sent: Sent) -> Response {
    answer(move || node.offsite.add(&sent.json()?).map(Warned::of)).await
}

async fn recovery(State(node): Shared, _: InPerson) -> Response {
    answer(move || node.offsite.hand_out_recovery()).await
}

async fn remove(State(node): Shared, _: InPerson, QueryParams(query): QueryParams<RemoveQuery>) -> Response {
    lines::working(move |watch| node.offsite.remove(query.name.as_deref(), query.force, watch).map(Warned::of)).await
}

/// The warnings after work on the stores that are there.
fn absent_stores(status: &api::OffsiteStatus) -> Vec<Warning> {
    status.stores.iter().filter(|store| !store.connected).map(|store| warning::store_absent(&store.name)).collect()
}

async fn sync(State(node): Shared, QueryParams(query): QueryParams<SyncQuery>) -> Response {
    lines::working(move |watch| {
        let status = node.offsite.sync(query.list, watch)?;
        let absent = absent_stores(&status);
        Ok(Warned::plain(status).listing(absent))
    })
    .await
}

async fn flush(State(node): Shared) -> Response {
    answer(move || node.offsite.flush().and_then(|()| node.offsite.status())).await
}

async fn check(State(node): Shared, QueryParams(query): QueryParams<CheckQuery>) -> Response {
    let depth = if query.read { Depth::All } else { Depth::Share };
    lines::working(move |watch| {
        let checked = node.offsite.check(depth, watch)?;
        let unknown = &checked.unknown;
        let expiring = (!unknown.is_empty()).then(|| warning::unnamed_objects_expire(DAYS.into(), unknown));
        Ok(Warned::plain(checked).listing(expiring).listing(absent_stores(&node.offsite.status()?)))
    })
    .await
}

async fn prune(State(node): Shared, _: InPerson, QueryParams(query): QueryParams<PruneQuery>) -> Response {
    lines::working(move |watch| {
        let name = query.bucket.as_deref().map(BucketName::new).transpose()?;
        node.offsite.prune(name.as_ref(), query.dry_run, watch).map(Warned::of)
    })
    .await
}
