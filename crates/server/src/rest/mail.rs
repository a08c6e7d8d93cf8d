//! `/v1` routes about contacts, messages and boxes. [`super::public_routes`] serves strangers.

use crate::http::access::Asker;
use crate::http::auth::InPerson;
use crate::http::body::{QueryParams, Sent, Upload};
use crate::http::openapi::{Changes, Routes, about};
use crate::http::places::place;
use crate::http::{answer, segment};
use axum::extract::{Request, State};
use axum::http::{StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use std::sync::Arc;
use utoipa::IntoParams;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::response::{failure, json};
use wizefs_api::{self as api, Boxes, ContactChanged, Messages};
use wizefs_mail::format::letter::text_of;
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::caller::Need;

pub(crate) fn routes() -> Routes {
    let own_card = about("Your card, which is made on first use").body::<api::CardRequest>();
    let new_contact = about("Add a contact; needs node.sock or a session").body::<api::NewContact>();
    let conversation = about("A conversation, oldest first").query::<MessagesQuery>();
    let new_message = about("Send text and files, or a step of a call").body::<api::NewMessage>();
    let letter = about("Open a sealed letter that came by hand").upload("application/octet-stream");
    let new_box = about("Keep a box for somebody; needs node.sock or a session").body::<api::NewBox>();
    let used_box = about("Fetch from a box; needs node.sock or a session").body::<api::BoxLine>();
    Routes::new()
        .post("/v1/card", Need::Owner, Changes::NoBucket, card, own_card.reply::<api::OwnCard>())
        .get(
            "/v1/contacts",
            Need::Owner,
            contacts,
            about("Contacts, and strangers who have written").reply::<api::Contacts>(),
        )
        .put("/v1/contacts/{who}", Need::Owner, Changes::NoBucket, add_contact, new_contact.reply::<ContactChanged>())
        .delete(
            "/v1/contacts/{who}",
            Need::Owner,
            Changes::NoBucket,
            remove_contact,
            about("Remove a contact").reply::<ContactChanged>(),
        )
        .get("/v1/messages/{who}", Need::Owner, messages, conversation.reply::<api::Messages>())
        .post("/v1/messages/{who}", Need::Owner, Changes::NoBucket, send, new_message.reply::<Messages>())
        .delete(
            "/v1/messages/{who}/{id}",
            Need::Owner,
            Changes::NoBucket,
            end,
            about("End a share").reply::<Messages>(),
        )
        .get("/v1/calls", Need::Owner, calls, about("The calls of the last minutes").reply::<api::RecentCalls>())
        .get("/v1/shares", Need::Owner, shares, about("Your messages that have files").reply::<Messages>())
        .put("/v1/letters", Need::Owner, Changes::NoBucket, open, letter.reply::<Messages>())
        .post(
            "/v1/letters/exchange",
            Need::Owner,
            Changes::NoBucket,
            exchange,
            about("Deliver and fetch once, if no node runs").reply::<Messages>(),
        )
        .get("/v1/boxes", Need::Owner, boxes, about("Boxes that this node keeps or uses").reply::<Boxes>())
        .post("/v1/boxes", Need::Owner, Changes::NoBucket, use_box, used_box.reply::<Boxes>())
        .put("/v1/boxes/{name}", Need::Owner, Changes::NoBucket, add_box, new_box.reply::<api::BoxLine>())
        .delete(
            "/v1/boxes/{name}",
            Need::Owner,
            Changes::NoBucket,
            remove_box,
            about("Remove a box, or stop using one").reply::<Boxes>(),
        )
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct MessagesQuery {
    /// Only the messages after the one with this id.
    after: Option<String>,
    /// Only the newest ones.
    n: Option<usize>,
}

type Shared = State<Arc<Node>>;

fn text_at(uri: &Uri, number: usize) -> String {
    String::from_utf8_lossy(&segment(uri, number)).into_owned()
}

/// A damaged card or letter is a fault of the request, and not of the server.
fn refused(error: Error) -> Response {
    match error.kind {
        Kind::Damaged | Kind::Untrusted => failure(&error, StatusCode::BAD_REQUEST),
        _ => error.into_response(),
    }
}

async fn card(State(node): Shared, sent: Sent) -> Response {
    answer(move || node.mail.card(sent.json::<api::CardRequest>()?.name.as_deref())).await
}

async fn contacts(State(node): Shared) -> Response {
    answer(move || node.mail.contacts()).await
}

async fn add_contact(State(node): Shared, _: InPerson, uri: Uri, sent: Sent) -> Response {
    let added = blocking(move || node.mail.add_contact(&text_at(&uri, 2), &sent.json::<api::NewContact>()?.card));
    added.await.map_or_else(refused, |added| json(&added))
}

async fn remove_contact(State(node): Shared, uri: Uri) -> Response {
    answer(move || node.mail.remove_contact(&text_at(&uri, 2))).await
}

async fn messages(State(node): Shared, uri: Uri, QueryParams(query): QueryParams<MessagesQuery>) -> Response {
    let (after, most) = (query.after.filter(|id| !id.is_empty()), query.n.unwrap_or(usize::MAX));
    answer(move || node.mail.messages(&text_at(&uri, 2), after.as_deref(), most)).await
}

async fn send(State(node): Shared, uri: Uri, sent: Sent) -> Response {
    answer(move || {
        let mut new: api::NewMessage = sent.json()?;
        let who = text_at(&uri, 2);
        let messages = match new.call.take() {
            None => node.mail.send_message(&who, &new)?,
            Some(call) if new.files.is_empty() && (new.text.is_empty() || new.text == text_of(call.step)) => {
                node.mail.send_call(&who, call, new.re.as_deref())?
            }
            Some(_) => return Err(Error::new(Kind::Usage, "a step of a call has no text and no files").without_hint()),
        };

        let reply = crate::http::warn_if_weak(messages, new.passphrase.as_ref().map(api::Passphrase::bytes));
        let unsent = if new.files.is_empty() { None } else { wizefs_audit::evidence::release(&node.evidence)? };
        Ok(reply.listing(unsent).with_derived())
    })
    .await
}

async fn end(State(node): Shared, uri: Uri) -> Response {
    answer(move || node.mail.end_share(&text_at(&uri, 2), &text_at(&uri, 3))).await
}

async fn calls(State(node): Shared) -> Response {
    answer(move || node.mail.recent_calls()).await
}

async fn shares(State(node): Shared) -> Response {
    answer(move || node.mail.shares()).await
}

async fn open(State(node): Shared, Asker(caller): Asker, request: Request) -> Result<Response> {
    let _place = place(&caller).await?;
    let mut upload = Upload::of_body(request.into_body());
    let opened = blocking(move || {
        let opened = node.mail.open_letter(&mut upload);
        upload.settle(opened)
    });
    Ok(opened.await.map_or_else(refused, |opened| json(&opened)))
}

async fn exchange(State(node): Shared) -> Response {
    answer(move || {
        let done = node.mail.exchange_mail()?;
        let failures = Vec::from_iter(done.problems.iter().map(|problem| wizefs_api::warning::box_failed(problem)));
        Ok(api::Warned::plain(done).listing(failures))
    })
    .await
}

async fn boxes(State(node): Shared) -> Response {
    answer(move || node.mail.boxes()).await
}

async fn use_box(State(node): Shared, _: InPerson, sent: Sent) -> Response {
    answer(move || node.mail.use_box(&sent.json::<api::BoxLine>()?)).await
}

async fn add_box(State(node): Shared, _: InPerson, uri: Uri, sent: Sent) -> Response {
    answer(move || node.mail.add_box(&text_at(&uri, 2), &sent.json()?)).await
}

async fn remove_box(State(node): Shared, uri: Uri) -> Response {
    answer(move || node.mail.remove_box(&text_at(&uri, 2))).await
}
