//! Routes for tokens, and the one that strangers may use.

use crate::http::body::{QueryParams, Sent};
use crate::http::openapi::{Changes, Routes, about};
use crate::http::{answer, segment};
use axum::extract::State;
use axum::http::{HeaderValue, Uri, header};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use std::sync::Arc;
use utoipa::IntoParams;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, TokenAction};
use wizefs_audit::evidence::{self, Anchor};
use wizefs_ledger::TokenId;
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::caller::Need;

pub(crate) fn routes() -> Routes {
    let changes = |summary| about(summary).body::<api::TokenRequest>().reply::<api::TokenChanged>();
    let action = |action| move |node, uri, sent| change(action, node, uri, sent);
    let minting = about("Give the content of a file a token").body::<api::MintRequest>();
    let preparing = about("Prepare a change for an owner who signs elsewhere").body::<api::PrepareToken>();
    Routes::new()
        .get(
            "/v1/tokens",
            Need::Owner,
            list,
            about("Tokens, sorted by id").query::<TokensQuery>().reply::<api::Tokens>(),
        )
        .post("/v1/tokens", Need::Owner, Changes::LocalBucket, mint, minting.reply::<api::TokenChanged>())
        .get("/v1/tokens/{sha256}", Need::Owner, show, about("The token of a content").reply::<api::Token>())
        .get(
            "/v1/tokens/{sha256}/events",
            Need::Owner,
            events,
            about("The history of a token").reply::<api::TokenEvents>(),
        )
        .get(
            "/v1/tokens/{sha256}/proof",
            Need::Owner,
            proof,
            about("The proof of who owns a content").media("text/plain"),
        )
        .post(
            "/v1/tokens/{sha256}/give",
            Need::Owner,
            Changes::NoBucket,
            action(TokenAction::Give),
            changes("Give a token to another owner"),
        )
        .post(
            "/v1/tokens/{sha256}/lend",
            Need::Owner,
            Changes::NoBucket,
            action(TokenAction::Lend),
            changes("Lend a token, or end a loan"),
        )
        .get(
            "/v1/token-receivers/{name}",
            Need::Owner,
            receiver,
            about("Whether somebody can use a token").reply::<api::TokenReceiver>(),
        )
        .post(
            "/v1/tokens/{sha256}/burn",
            Need::Owner,
            Changes::NoBucket,
            action(TokenAction::Burn),
            changes("End a token"),
        )
        .post(
            "/v1/tokens/{sha256}/prepare",
            Need::Owner,
            Changes::NoBucket,
            prepare,
            preparing.reply::<api::PreparedToken>(),
        )
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct TokensQuery {
    /// Only the tokens of this name, address or public key.
    owner: Option<String>,
    /// Only ids above this one.
    after: Option<String>,
    /// At most so many. The default and the limit are 1000.
    n: Option<usize>,
}

fn id_of(text: &str) -> Result<TokenId> {
    let id = text.strip_prefix("0x").unwrap_or(text).parse();
    id.map_err(|_| Error::new(Kind::Usage, "the id of a token is a SHA-256: 64 hexadecimal digits").without_hint())
}

fn id_in(uri: &Uri) -> Result<TokenId> {
    id_of(&String::from_utf8_lossy(&segment(uri, 2)))
}

async fn list(State(node): State<Arc<Node>>, QueryParams(query): QueryParams<TokensQuery>) -> Response {
    answer(move || node.tokens.tokens(query.owner.as_deref(), query.after.as_deref().map(id_of).transpose()?, query.n))
        .await
}

async fn mint(State(node): State<Arc<Node>>, sent: Sent) -> Response {
    answer(move || node.tokens.mint(&sent.json()?)).await
}

async fn show(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    answer(move || node.tokens.token(&id_in(&uri)?)).await
}

async fn events(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    answer(move || node.tokens.token_events(&id_in(&uri)?)).await
}

async fn proof(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    let prove = move || {
        let mut proof = node.tokens.prove_token(&id_in(&uri)?)?;
        let confirmed = evidence::finish(&node.evidence, &mut [&mut proof], Anchor::usual(&node.witnesses)?)?;
        Ok(evidence::text_reply(proof, &confirmed.warnings))
    };
    blocking(prove).await.into_response()
}

async fn change(action: TokenAction, State(node): State<Arc<Node>>, uri: Uri, sent: Sent) -> Response {
    answer(move || {
        let request: api::TokenRequest = sent.json_or_default()?;
        let reply = node.tokens.change_token(&id_in(&uri)?, action, &request)?;
        let to = request.to.filter(|_| matches!(action, TokenAction::Give));
        let pending = api::unless_final(reply.sent.block);
        Ok(api::Warned::new(reply, to.and_then(|to| node.tokens.receiver_warning(&to).ok()?)).listing(pending))
    })
    .await
}

async fn receiver(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    answer(move || {
        let warning = node.tokens.receiver_warning(&String::from_utf8_lossy(&segment(&uri, 2)))?;
        let reply = api::TokenReceiver { v: api::V, can_use: warning.is_none() };
        Ok(api::Warned::plain(reply).listing(warning))
    })
    .await
}

async fn prepare(State(node): State<Arc<Node>>, uri: Uri, sent: Sent) -> Response {
    answer(move || node.tokens.prepare_token(&id_in(&uri)?, &sent.json()?)).await
}

/// Answer a stranger who asks for the token with this id.
pub(crate) async fn public(node: Arc<Node>, id: String) -> Response {
    // Other errors may name files of this machine.
    let discreet = |error: Error| match error.kind {
        Kind::NotFound => error,
        _ => Error::new(Kind::Failed, "the token cannot be read"),
    };
    let mut reply = answer(move || node.tokens.public_token(&id_of(&id)?).map_err(discreet)).await;
    reply.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-cache"));
    reply
}
