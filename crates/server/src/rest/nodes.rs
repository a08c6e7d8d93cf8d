//! `/v1/nodes`: the chain's nodes.

use crate::http::body::{QueryParams, Sent};
use crate::http::openapi::{Changes, Routes, about};
use crate::http::{answer, bucket_at, segment};
use axum::extract::State;
use axum::http::Uri;
use axum::response::{IntoResponse, Response};
use std::sync::Arc;
use wizefs_api as api;
use wizefs_api::error::Error;
use wizefs_api::response::json;
use wizefs_node::Node;
use wizefs_peer::Guest;
use wizefs_storage::access::caller::Need;
use wizefs_storage::members::Presence;

pub(super) fn routes() -> Routes {
    let invitation = about("Invite another machine to be a node of the chain");
    Routes::new()
        .get("/v1/nodes", Need::Owner, list, about("The chain's nodes").reply::<api::NodeList>())
        .get("/v1/nodes/copies", Need::Owner, copies, about("Which nodes have which bucket").reply::<api::CopyList>())
        .get(
            "/v1/nodes/policy",
            Need::ReadSome,
            policy,
            about("The nodes' keys, for verify --policy").query::<PolicyForm>().reply::<api::NodePolicy>(),
        )
        .post(
            "/v1/nodes/invite",
            Need::Owner,
            Changes::NoBucket,
            invite,
            invitation.body::<api::InviteRequest>().reply::<api::Invited>(),
        )
        .post(
            "/v1/nodes/recover",
            Need::Owner,
            Changes::NoBucket,
            recover,
            about("Continue without a lost majority").query::<Forced>().reply::<api::Recovered>(),
        )
        .put(
            "/v1/buckets/{bucket}/home",
            Need::Owner,
            Changes::LocalBucket,
            hand,
            about("Make another node the home of a bucket").body::<api::HandRequest>().reply::<api::Handed>(),
        )
        .get(
            "/v1/buckets/{bucket}/copies",
            Need::Owner,
            copies_of_bucket,
            about("The machines that have its files").reply::<api::Copies>(),
        )
        .put(
            "/v1/buckets/{bucket}/copies",
            Need::Owner,
            Changes::LocalBucket,
            set_copies,
            about("Choose how many machines must have its files").body::<api::CopiesRequest>().reply::<api::Copies>(),
        )
        .post(
            "/v1/nodes/{name}/addresses",
            Need::Owner,
            Changes::NoBucket,
            add_address,
            about("Say where a node can be reached").body::<api::AddressRequest>().reply::<api::AddressReply>(),
        )
        .put(
            "/v1/nodes/{name}/roaming",
            Need::Owner,
            Changes::NoBucket,
            set_roaming,
            about("Say whether a machine comes and goes").body::<api::RoamingRequest>().reply::<api::NodeList>(),
        )
        .delete(
            "/v1/nodes/{name}",
            Need::Owner,
            Changes::NoBucket,
            remove,
            about("Remove a node from the chain").query::<Forced>().reply::<api::LeftNode>(),
        )
}

async fn list(State(node): State<Arc<Node>>) -> Response {
    answer(move || Ok(node.agreement.nodes())).await
}

async fn copies(State(node): State<Arc<Node>>) -> Response {
    answer(move || node.holders.copy_list()).await
}

#[derive(Debug, Default, serde::Deserialize, utoipa::IntoParams)]
#[serde(default)]
struct PolicyForm {
    /// A C2SP `tlog-policy`, also under stake.
    c2sp: bool,
}

async fn policy(State(node): State<Arc<Node>>, QueryParams(form): QueryParams<PolicyForm>) -> Response {
    answer(move || {
        Ok(api::NodePolicy {
            v: api::V,
            policy: if form.c2sp { node.agreement.c2sp_policy()? } else { node.agreement.policy()? },
        })
    })
    .await
}

async fn invite(State(node): State<Arc<Node>>, sent: Sent) -> Response {
    let request: api::InviteRequest = match sent.json() {
        Ok(request) => request,
        Err(error) => return error.into_response(),
    };
    match node.cluster.invite(&request, if request.roaming { Guest::RoamingNode } else { Guest::Node }).await {
        Ok(invited) => json(&invited),
        Err(error) => error.into_response(),
    }
}

#[derive(Debug, Default, serde::Deserialize, utoipa::IntoParams)]
#[serde(default)]
pub(super) struct Forced {
    /// Go on although the quorum, files or versions are lost. The `warning_list` of the reply names them.
    pub(super) force: bool,
}

async fn recover(State(node): State<Arc<Node>>, QueryParams(query): QueryParams<Forced>) -> Response {
    match node.cluster.recover(query.force).await {
        Ok(recovered) => json(&recovered),
        Err(error) => error.into_response(),
    }
}

async fn hand(State(node): State<Arc<Node>>, uri: Uri, sent: Sent) -> Response {
    let cancel = tokio_util::sync::CancellationToken::new();
    let _when_client_goes = cancel.clone().drop_guard();
    answer(move || {
        let request: api::HandRequest = sent.json()?;
        node.homes.hand(&bucket_at(&uri, 2)?, &request.node, request.force, cancel).map(api::Warned::of)
    })
    .await
}

async fn copies_of_bucket(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    answer(move || node.holders.copies(&bucket_at(&uri, 2)?)).await
}

async fn set_copies(State(node): State<Arc<Node>>, uri: Uri, sent: Sent) -> Response {
    answer(move || {
        let request: api::CopiesRequest = sent.json()?;
        node.holders.set_copies(&bucket_at(&uri, 2)?, request.copies)
    })
    .await
}

async fn add_address(State(node): State<Arc<Node>>, uri: Uri, sent: Sent) -> Response {
    let name = String::from_utf8_lossy(&segment(&uri, 2)).into_owned();
    let added = async {
        let api::AddressRequest { at } = sent.json()?;
        let reply = node.cluster.add_address(&name, &at).await?;
        let silent = reply.warning(&name, &at);
        Ok::<_, Error>(api::Warned::plain(reply).listing(silent))
    };
    added.await.map_or_else(IntoResponse::into_response, |reply| json(&reply))
}

async fn set_roaming(State(node): State<Arc<Node>>, uri: Uri, sent: Sent) -> Response {
    let name = String::from_utf8_lossy(&segment(&uri, 2)).into_owned();
    answer(move || node.cluster.set_presence(&name, Presence::of(sent.json::<api::RoamingRequest>()?.roaming))).await
}

async fn remove(State(node): State<Arc<Node>>, uri: Uri, QueryParams(query): QueryParams<Forced>) -> Response {
    let name = String::from_utf8_lossy(&segment(&uri, 2)).into_owned();
    answer(move || node.cluster.remove_node(&name, query.force)).await
}
