//! The routes that mount and unmount buckets.

use crate::http::access::Asker;
use crate::http::body::{QueryParams, Sent};
use crate::http::openapi::{Changes, Routes, about};
use crate::http::{answer, bucket_at};
use axum::extract::State;
use axum::http::Uri;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use std::sync::Arc;
use utoipa::IntoParams;
use wizefs_admin::verify;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind};
use wizefs_api::response::json;
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::caller::Need;

pub(super) fn routes() -> Routes {
    Routes::new()
        .post(
            "/v1/buckets/{bucket}/mount",
            Need::Owner,
            Changes::LocalBucket,
            mount,
            about("Mount a bucket").query::<MountQuery>().body::<api::MountRequest>().reply::<api::Mounted>(),
        )
        .post(
            "/v1/buckets/{bucket}/backing",
            Need::Path,
            Changes::LocalBucket,
            accept_backing,
            about("Accept the folder that is now at the path of an adopted one")
                .query::<BackingQuery>()
                .reply::<api::Checked>(),
        )
        .post(
            "/v1/buckets/{bucket}/unmount",
            Need::Owner,
            Changes::LocalBucket,
            unmount,
            about("Unmount, then settle and seal").query::<UnmountQuery>().reply::<api::Unmounted>(),
        )
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct MountQuery {
    /// Also mount it whenever the node starts. Without a mountpoint, an adopted folder is mounted over itself.
    at_start: bool,
    /// Keep it mounted until it is unmounted or the machine reboots, also over restarts of the node.
    #[param(inline)]
    wanted_by: Option<api::WantedBy>,
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct BackingQuery {
    /// The absolute path of the folder, if it has another one now.
    path: Option<String>,
}

async fn accept_backing(
    State(node): State<Arc<Node>>,
    uri: Uri,
    QueryParams(query): QueryParams<BackingQuery>,
) -> Response {
    answer(move || {
        let name = bucket_at(&uri, 2)?;
        if let Some(path) = &query.path {
            node.lifecycle.move_backing(&name, path.as_ref())?;
        }
        node.lifecycle.accept_backing(&name)?;
        node.inspector.check(&name)
    })
    .await
}

async fn mount(
    Asker(caller): Asker,
    State(node): State<Arc<Node>>,
    uri: Uri,
    QueryParams(query): QueryParams<MountQuery>,
    sent: Sent,
) -> Response {
    let request: api::MountRequest = match sent.json() {
        Ok(request) => request,
        Err(error) => return error.into_response(),
    };
    if request.mountpoint.as_ref().is_some_and(|path| !path.is_absolute()) {
        return Error::new(Kind::Mountpoint, "the mountpoint must be an absolute path").into_response();
    }
    answer(move || {
        let name = bucket_at(&uri, 2)?;
        caller.require_for_paths(&node.access, &[&request.mountpoint, &request.passfile])?;
        let mounted = match query.wanted_by {
            _ if query.at_start => node.mounts.add_wanted(&name, &request)?,
            Some(by) => node.mounts.add_wanted_for(by, &name, &request)?,
            None => node.mounts.mount_with_defaults(&name, &request)?,
        };
        verify::look_for_changes(&node.verifier, &name);
        Ok(api::Warned::of(node.mounts.with_bypasses(mounted)))
    })
    .await
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct UnmountQuery {
    /// Detach it if programs use it.
    lazy: bool,
    /// Mount it at the start no more. Then it is no error if it is not mounted now.
    not_at_start: bool,
    /// Ignore `not_at_start` for a bucket that has its own mountpoint or mount options, so that they are not forgotten.
    unless_configured: bool,
    /// The unit that has wanted the mount stops.
    for_unit: bool,
    /// A logout or a shutdown ends it: wait until programs have left, and keep the mountpoint write-protected.
    for_system: bool,
}

async fn unmount(State(node): State<Arc<Node>>, uri: Uri, QueryParams(query): QueryParams<UnmountQuery>) -> Response {
    let name = match bucket_at(&uri, 2) {
        Ok(name) => name,
        Err(error) => return error.into_response(),
    };
    let work = move || {
        if query.for_unit {
            node.mounts.forget_system(&name);
        }
        let stays_wanted = query.unless_configured && node.mounts.is_configured(&name)?;
        if query.not_at_start && !stays_wanted {
            node.mounts.unmount_for_good(&name, query.lazy)
        } else if query.for_unit || query.for_system {
            node.mounts.unmount_for_system(&name, query.lazy)
        } else {
            node.mounts.unmount(&name, query.lazy)
        }
    };
    match blocking(work).await {
        Ok(unmounted) => json(&unmounted),
        Err(error) => error.into_response(),
    }
}
