//! Routes for shards: `/v1/shards` on both sides, and `/v1/main` on a shard.

use crate::http::auth::InPerson;
use crate::http::body::Sent;
use crate::http::openapi::{Changes, Routes, about};
use crate::http::{answer, segment};
use axum::Json;
use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use std::sync::Arc;
use wizefs_api as api;
use wizefs_api::error::Result;
use wizefs_audit::shards::name_of;
use wizefs_node::Node;
use wizefs_peer::Guest;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::caller::Need;

pub(crate) fn routes() -> Routes {
    let inviting = about("Invite another history to be a shard").body::<api::InviteRequest>().reply::<api::Invited>();
    let joining = about("Become a shard of the inviting chain").body::<api::JoinMain>().reply::<api::ShardStatus>();
    let showing = about("Name buckets in the list of shards").body::<api::ShowBuckets>().reply::<api::ShardList>();
    let drafting = about("Prepare a transfer on the main chain").body::<api::TransferRequest>();
    let paying = about("Hand a signed transfer to the main chain").body::<api::TransferBytes>().reply::<api::Sent>();
    let ending = |summary| about(summary).reply::<api::LeftShard>();
    Routes::new()
        .get(
            "/v1/shards",
            Need::Owner,
            list,
            about("The shards of the main chain, or of this one").reply::<api::ShardList>(),
        )
        .post("/v1/shards", Need::Owner, Changes::NoBucket, invite, inviting)
        .delete(
            "/v1/shards/{name}",
            Need::Owner,
            Changes::NoBucket,
            remove,
            ending("End the anchoring of a shard of this chain"),
        )
        .get(
            "/v1/main/policy",
            Need::ReadSome,
            policy,
            about("The key that checks the proofs of all shards").reply::<api::NodePolicy>(),
        )
        .put("/v1/main", Need::Owner, Changes::NoBucket, join, joining)
        .delete("/v1/main", Need::Owner, Changes::NoBucket, leave, ending("End the anchoring of this chain"))
        .post(
            "/v1/main/anchor",
            Need::Owner,
            Changes::NoBucket,
            sync,
            about("Anchor all that is final").reply::<api::ShardStatus>(),
        )
        .put("/v1/main/buckets", Need::Owner, Changes::NoBucket, show, showing)
        .get(
            "/v1/main/wallets",
            Need::Owner,
            wallets,
            about("The wallets, with their coins on the main chain").reply::<api::Wallets>(),
        )
        .post("/v1/main/transfers/draft", Need::Owner, Changes::NoBucket, draft, drafting.reply::<api::TransferBytes>())
        .post("/v1/main/transfers", Need::Owner, Changes::NoBucket, transfer, paying)
}

type Shared = State<Arc<Node>>;

async fn list(State(node): Shared) -> Response {
    answer(move || node.shards.list()).await
}

async fn policy(State(node): Shared) -> Response {
    answer(move || node.shards.policy()).await
}

async fn invite(State(node): Shared, sent: Sent) -> Result<Json<api::Invited>> {
    let (request, main) = (sent.json::<api::InviteRequest>()?, Arc::clone(&node));
    blocking(move || main.main_chain.expect_fit()).await?;
    node.cluster.invite(&request, Guest::Shard).await.map(Json)
}

async fn remove(State(node): Shared, uri: Uri) -> Response {
    answer(move || node.main_chain.remove(&name_of(&String::from_utf8_lossy(&segment(&uri, 2)))?)).await
}

async fn join(State(node): Shared, _: InPerson, sent: Sent) -> Response {
    answer(move || node.shards.join(&sent.json()?)).await
}

async fn leave(State(node): Shared, _: InPerson) -> Response {
    answer(move || node.shards.leave()).await
}

async fn sync(State(node): Shared) -> Response {
    answer(move || Ok(api::Warned::new(node.shards.sync()?, node.offsite.secure_log()))).await
}

async fn show(State(node): Shared, sent: Sent) -> Response {
    answer(move || node.shards.show(&sent.json()?)).await
}

async fn wallets(State(node): Shared) -> Response {
    answer(move || node.shards.wallets()).await
}

async fn draft(State(node): Shared, sent: Sent) -> Response {
    answer(move || node.shards.draft(sent.json()?)).await
}

async fn transfer(State(node): Shared, sent: Sent) -> Response {
    answer(move || node.shards.transfer(sent.json()?)).await
}
