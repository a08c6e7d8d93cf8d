//! `/v1` routes that only the interface needs.

use super::RouteState;
use crate::http::access::Asker;
use crate::http::auth::{InPerson, Owner};
use crate::http::body::{QueryParams, Sent};
use crate::http::openapi::{Changes, Routes, about};
use crate::http::{answer, bucket_at, download_results, segment};
use crate::ui::archive::Selection;
use crate::ui::archive::ZIP;
use crate::ui::assets;
use axum::Extension;
use axum::extract::State;
use axum::http::Uri;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use std::sync::Arc;
use utoipa::IntoParams;
use wizefs_api as api;
use wizefs_api::error::Result;
use wizefs_api::response::json;
use wizefs_node::Node;
use wizefs_storage::access::caller::Need;

pub(crate) fn routes() -> Routes {
    let change = about("Change settings, and keep them in node.conf").body::<api::SettingsChange>();
    let offering =
        about("Make an address at which files and folders can be fetched once as a zip archive, without a token");
    let labelling = about("Choose the name under which the interface of this machine shows a bucket");
    let naming = about("Name the relay for calls; needs node.sock or a session");
    let unnaming = about("Use no relay for calls; needs node.sock or a session");
    assets::routes()
        .post(
            "/v1/archives",
            Need::ReadSome,
            Changes::NoBucket,
            offer,
            offering.body::<api::NewArchive>().reply::<api::DownloadAddress>(),
        )
        .get(
            "/v1/downloads/archives/{id}",
            Need::Any,
            archive,
            about("Fetch an archive from such an address").media(ZIP),
        )
        .put(
            "/v1/buckets/{bucket}/label",
            Need::Owner,
            Changes::LocalBucket,
            label,
            labelling.body::<api::NewLabel>().reply::<api::NewLabel>(),
        )
        .get("/v1/samples", Need::Monitor, samples, about("One value a minute for a day").reply::<api::Samples>())
        .get("/v1/doctor", Need::Owner, doctor, about("What wizefs doctor finds").reply::<api::Doctor>())
        .post(
            "/v1/doctor/fix",
            Need::Owner,
            Changes::NoBucket,
            fix,
            about("Repair what is safe to repair").reply::<api::Doctor>(),
        )
        .get("/v1/settings", Need::Owner, settings, about("The settings in force").reply::<api::Settings>())
        .patch("/v1/settings", Need::Owner, Changes::NoBucket, change_settings, change.reply::<api::Settings>())
        .put(
            "/v1/relay",
            Need::Owner,
            Changes::NoBucket,
            set_relay,
            naming.body::<api::NewRelay>().reply::<api::Settings>(),
        )
        .delete("/v1/relay", Need::Owner, Changes::NoBucket, remove_relay, unnaming.reply::<api::Settings>())
        .get(
            "/v1/places",
            Need::Path,
            places,
            about("Folders and archives of this machine; only for the node's own user, and with a token")
                .query::<PlacesQuery>()
                .reply::<api::Places>(),
        )
        .merge(routes_of_other_processes())
}

/// A command does the work of these.
fn routes_of_other_processes() -> Routes {
    Routes::new()
        .post(
            "/v1/offsite/rescue",
            Need::Path,
            Changes::NoBucket,
            rescue,
            about("Restore this empty node from a backup; it ends, and starts again")
                .body::<api::NewRescue>()
                .reply::<api::RescueBegun>(),
        )
        .post(
            "/v1/offsite/rehearse",
            Need::Path,
            Changes::NoBucket,
            rehearse,
            about("Restore from a backup into a temporary folder, and compare the files")
                .body::<api::NewRescue>()
                .lines::<api::Working<api::Rescued>>(),
        )
        .post(
            "/v1/nodes/join",
            Need::Owner,
            Changes::NoBucket,
            join,
            about("Join the chain of another machine; this node ends, and starts again")
                .body::<api::JoinRequest>()
                .reply::<api::JoinBegun>(),
        )
}

async fn offer(
    State(node): State<Arc<Node>>,
    Extension(state): Extension<Arc<RouteState>>,
    Asker(caller): Asker,
    sent: Sent,
) -> Response {
    let address = |id| api::DownloadAddress { v: api::V, url: format!("/v1/downloads/archives/{id}") };
    answer(move || {
        let new: api::NewArchive = sent.json()?;
        caller.require(&node.access, Need::ReadFiles, Some(&new.bucket))?;
        state.archives.add(&caller, Selection::of(&node, &caller, new)?).map(address)
    })
    .await
}

async fn archive(State(node): State<Arc<Node>>, Extension(state): Extension<Arc<RouteState>>, uri: Uri) -> Response {
    let id = segment(&uri, 3);
    match state.archives.take(&node, &id) {
        Ok((selection, caller)) => {
            let reply = async { selection.reply(Arc::clone(&node), caller.clone()) };
            download_results::track(&node, &caller, &id, reply).await
        }
        Err(error) => error.into_response(),
    }
}

async fn label(State(node): State<Arc<Node>>, uri: Uri, sent: Sent) -> Response {
    answer(move || {
        let new: api::NewLabel = sent.json()?;
        node.ui.set_label(&bucket_at(&uri, 2)?, &new.label).map(|()| new)
    })
    .await
}

async fn samples(State(node): State<Arc<Node>>) -> Response {
    answer(move || Ok(node.ui.samples())).await
}

async fn doctor(State(node): State<Arc<Node>>) -> Response {
    answer(move || node.ui.doctor(false)).await
}

async fn fix(State(node): State<Arc<Node>>) -> Response {
    answer(move || node.ui.doctor(true)).await
}

async fn settings(State(node): State<Arc<Node>>) -> Response {
    answer(move || Ok(node.ui.settings())).await
}

async fn set_relay(State(node): State<Arc<Node>>, _: InPerson, sent: Sent) -> Response {
    answer(move || node.ui.set_relay(Some(&sent.json()?))).await
}

async fn remove_relay(State(node): State<Arc<Node>>, _: InPerson) -> Response {
    answer(move || node.ui.set_relay(None)).await
}

async fn change_settings(State(node): State<Arc<Node>>, sent: Sent) -> Response {
    answer(move || node.lifecycle.change_settings(&sent.json()?).map(|()| node.ui.settings())).await
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct PlacesQuery {
    /// A folder; the default is the home folder of the node's user.
    path: String,
}

async fn places(State(node): State<Arc<Node>>, QueryParams(query): QueryParams<PlacesQuery>) -> Response {
    answer(move || node.ui.places(&query.path)).await
}

async fn rescue(State(node): State<Arc<Node>>, _: Owner, sent: Sent) -> Response {
    answer(move || node.ui.rescue(&sent.json()?)).await
}

async fn rehearse(State(node): State<Arc<Node>>, _: Owner, sent: Sent) -> Result<Response> {
    let request: api::NewRescue = sent.json()?;
    Ok(api::lines::lines(move |lines| node.ui.rehearse(&request, lines)))
}

async fn join(State(node): State<Arc<Node>>, sent: Sent) -> Response {
    let request: api::JoinRequest = match sent.json() {
        Ok(request) => request,
        Err(error) => return error.into_response(),
    };
    match node.ui.join(&request).await {
        Ok(begun) => json(&begun),
        Err(error) => error.into_response(),
    }
}
