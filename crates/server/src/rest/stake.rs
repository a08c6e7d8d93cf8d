//! `/v1/stake` and `/v1/requests`: locked coins, and what the machines agree to.

use super::nodes::Forced;
use crate::http::body::{QueryParams, Sent};
use crate::http::openapi::{Changes, Routes, about};
use crate::http::{answer, bucket_at, segment};
use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use serde::Deserialize;
use std::sync::Arc;
use utoipa::IntoParams;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::stake::{MIN_ALLOWANCE, Request, StakeOp};
use wizefs_node::Node;
use wizefs_storage::access::caller::Need;
use wizefs_storage::chain::consensus::Consensus;

pub(super) fn routes() -> Routes {
    let stake = |text| about(text).reply::<api::StakeReply>();
    let agreed = |text| about(text).reply::<api::Agreed>();
    let readers = |text| about(text).query::<Freshness>().reply::<api::Readers>();
    let naming = about("Name the machines that may have its files").body::<api::NewReaders>().reply::<api::Readers>();
    let allowance = agreed("Request another daily allowance").body::<api::NewAllowance>();
    Routes::new()
        .get(
            "/v1/stake",
            Need::ReadSome,
            show,
            stake("The locked coins and the weights of all nodes").query::<Freshness>(),
        )
        .post(
            "/v1/stake",
            Need::Owner,
            Changes::NoBucket,
            lock,
            stake("Lock coins of this node").body::<api::NewStake>(),
        )
        .delete(
            "/v1/stake",
            Need::Owner,
            Changes::NoBucket,
            give_up,
            stake("Give up the vote of this node").query::<Forced>(),
        )
        .post(
            "/v1/stake/vote",
            Need::Owner,
            Changes::NoBucket,
            vote_again,
            stake("Vote although the root folder is a copy"),
        )
        .get(
            "/v1/requests",
            Need::Owner,
            list,
            about("The open requests").query::<Freshness>().reply::<api::RequestList>(),
        )
        .post("/v1/requests", Need::Owner, Changes::NoBucket, request_allowance, allowance)
        .put("/v1/requests/{id}", Need::Owner, Changes::NoBucket, agree, agreed("Agree to a request"))
        .delete("/v1/requests/{id}", Need::Owner, Changes::NoBucket, take_back, agreed("Take an agreement back"))
        .get("/v1/buckets/{bucket}/readers", Need::Owner, show_readers, readers("The machines that may have its files"))
        .put("/v1/buckets/{bucket}/readers", Need::Owner, Changes::LocalBucket, set_readers, naming)
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct Freshness {
    /// Wait a moment for the blocks that are final on other nodes.
    newest: bool,
}

impl Freshness {
    fn then<T>(&self, node: &Node, read: impl FnOnce() -> Result<T>) -> Result<T> {
        if self.newest {
            node.agreement.try_for_newest();
        }
        read()
    }
}

type Shared = State<Arc<Node>>;

async fn show(State(node): Shared, QueryParams(wanted): QueryParams<Freshness>) -> Response {
    answer(move || wanted.then(&node, || node.stake.show())).await
}

async fn lock(State(node): Shared, sent: Sent) -> Response {
    answer(move || match sent.json::<api::NewStake>()?.amount {
        0 => Err(Error::new(Kind::Usage, "a stake has at least one coin")),
        amount => node.stake.lock(amount),
    })
    .await
}

async fn give_up(State(node): Shared, QueryParams(query): QueryParams<Forced>) -> Response {
    answer(move || node.stake.give_up(query.force)).await
}

async fn vote_again(State(node): Shared) -> Response {
    answer(move || node.cluster.vote_again().and_then(|()| node.stake.show())).await
}

async fn list(State(node): Shared, QueryParams(wanted): QueryParams<Freshness>) -> Response {
    answer(move || wanted.then(&node, || node.requests.list())).await
}

async fn request_allowance(State(node): Shared, sent: Sent) -> Response {
    answer(move || match sent.json::<api::NewAllowance>()?.allowance {
        ..MIN_ALLOWANCE => Err(Error::new(Kind::Usage, "an allowance has at least 1 MiB")),
        bytes => node.requests.make(Request::Stake(StakeOp::Allowance(bytes))),
    })
    .await
}

async fn agree(State(node): Shared, uri: Uri) -> Response {
    answer(move || node.requests.answer(&String::from_utf8_lossy(&segment(&uri, 2)), true)).await
}

async fn take_back(State(node): Shared, uri: Uri) -> Response {
    answer(move || node.requests.answer(&String::from_utf8_lossy(&segment(&uri, 2)), false)).await
}

async fn show_readers(State(node): Shared, uri: Uri, QueryParams(wanted): QueryParams<Freshness>) -> Response {
    answer(move || wanted.then(&node, || node.readers.show(&bucket_at(&uri, 2)?))).await
}

async fn set_readers(State(node): Shared, uri: Uri, sent: Sent) -> Response {
    answer(move || node.homes.set_readers(&bucket_at(&uri, 2)?, &sent.json::<api::NewReaders>()?.readers)).await
}
