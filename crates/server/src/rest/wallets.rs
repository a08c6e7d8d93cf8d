//! `/v1` routes for the wallets that the node keeps, and for looking through blocks and transactions.

use crate::http::access::Asker;
use crate::http::body::{QueryParams, Sent};
use crate::http::openapi::{Changes, Routes, about};
use crate::http::{answer, segment};
use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use serde::Deserialize;
use std::sync::Arc;
use utoipa::IntoParams;
use wizefs_api::error::{Error, Kind};
use wizefs_api::{self as api, lines, warning};
use wizefs_ledger::AddressHash;
use wizefs_node::Node;
use wizefs_storage::access::caller::Need;

pub(super) fn routes() -> Routes {
    Routes::new()
        .get(
            "/v1/heads",
            Need::Read,
            heads,
            about("Heads of blocks, newest first").query::<HeadsQuery>().reply::<api::Heads>(),
        )
        .get(
            "/v1/transactions/{txid}",
            Need::Read,
            transaction,
            about("A transaction").reply::<api::TransactionDetails>(),
        )
        .post(
            "/v1/wallets",
            Need::Owner,
            Changes::NoBucket,
            create,
            about("Make a wallet").body::<api::NewWallet>().reply::<api::Wallet>(),
        )
        .post(
            "/v1/wallets/{name}/send",
            Need::Owner,
            Changes::NoBucket,
            send,
            about("Send coins of a wallet that the node keeps").body::<api::SendRequest>().reply::<api::Sent>(),
        )
        .get(
            "/v1/wallets/{name}/log",
            Need::Owner,
            log,
            about("Transfers and rewards of a wallet or an address, newest first")
                .query::<WalletLogQuery>()
                .lines::<api::LogLine>(),
        )
        .post(
            "/v1/wallets/{name}/rotate",
            Need::Owner,
            Changes::NoBucket,
            rotate,
            about("Give a wallet a new key").body::<api::WalletPassphrase>().reply::<api::Rotated>(),
        )
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct HeadsQuery {
    /// Only blocks below this height.
    before: Option<u64>,
    /// At most so many, and no more than 1000. The default is 50.
    n: Option<u64>,
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct WalletLogQuery {
    /// At most so many. The default is 100.
    n: Option<usize>,
}

fn name_in(uri: &Uri) -> String {
    String::from_utf8_lossy(&segment(uri, 2)).into_owned()
}

async fn heads(State(node): State<Arc<Node>>, QueryParams(query): QueryParams<HeadsQuery>) -> Response {
    answer(move || node.log.heads(query.before, query.n.unwrap_or(50).min(1000))).await
}

async fn transaction(State(node): State<Arc<Node>>, Asker(caller): Asker, uri: Uri) -> Response {
    answer(move || node.log.transaction(&caller, &name_in(&uri))).await
}

async fn create(State(node): State<Arc<Node>>, sent: Sent) -> Response {
    answer(move || {
        let wanted: api::NewWallet = sent.json()?;
        let passphrase = wanted.passphrase.as_deref().filter(|text| !text.is_empty());
        Ok(crate::http::warn_if_weak(
            node.wallets.create_wallet(&wanted.name, passphrase)?,
            passphrase.map(str::as_bytes),
        ))
    })
    .await
}

async fn send(State(node): State<Arc<Node>>, uri: Uri, sent: Sent) -> Response {
    answer(move || {
        let api::SendRequest { to, amount, passphrase } = sent.json()?;
        let to: AddressHash = to.parse().map_err(|_| Error::new(Kind::Usage, "the address is not valid"))?;
        node.tokens.check_payee(&to)?;
        node.wallets.send_from(&name_in(&uri), to, amount, passphrase.as_deref())
    })
    .await
}

async fn rotate(State(node): State<Arc<Node>>, uri: Uri, sent: Sent) -> Response {
    answer(move || {
        let rotated = node.wallets.rotate(&name_in(&uri), &sent.json_or_default()?)?;
        let pending = rotated.sent.block.is_none().then(warning::old_key_valid);
        let unpassed = node.shards.pass_handovers();
        Ok(api::Warned::new(rotated, unpassed).listing(pending))
    })
    .await
}

async fn log(State(node): State<Arc<Node>>, uri: Uri, QueryParams(query): QueryParams<WalletLogQuery>) -> Response {
    lines::lines(move |lines| {
        for line in node.wallets.wallet_log(&name_in(&uri), query.n.unwrap_or(100))? {
            if lines.line(&line).is_break() {
                break;
            }
        }
        Ok(())
    })
}
