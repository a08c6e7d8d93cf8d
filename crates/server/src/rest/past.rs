//! `/v1` routes about the past of a bucket: moments, the versions of a file, differences and mounts. This machine answers them,
//! wherever the home of the bucket is.

use crate::http::access::Asker;
use crate::http::body::{QueryParams, Sent};
use crate::http::openapi::{About, Changes, Routes, about};
use crate::http::{answer, bucket_at, segment, target};
use axum::extract::State;
use axum::http::Uri;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use std::ops::ControlFlow;
use std::sync::Arc;
use utoipa::IntoParams;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_api::{self as api, Working, lines};
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::caller::{Caller, Need};
use wizefs_storage::history::{Diff, PastTree, Scope, Version, versions_of};
use wizefs_storage::log::Names;
use wizefs_storage::past_mounts::Shown;
use wizefs_storage::repositories::unwatched;

pub(super) fn routes() -> Routes {
    Routes::new()
        .get(
            "/v1/buckets/{bucket}/moment",
            Need::ReadFiles,
            moment,
            about("The moment that a WHEN means; lines of progress come first while the history is indexed")
                .query::<MomentQuery>()
                .query::<SinceQuery>()
                .lines::<Working<api::Moment>>(),
        )
        .get(
            "/v1/buckets/{bucket}/versions/{*path}",
            Need::ReadFiles,
            versions,
            about("The versions of a file, newest first").query::<VersionsQuery>().lines::<api::VersionLine>(),
        )
        .get("/v1/buckets/{bucket}/diff", Need::ReadFiles, diff, compared())
        .get("/v1/buckets/{bucket}/diff/{*path}", Need::ReadFiles, diff, compared())
        .get(
            "/v1/buckets/{bucket}/mounts",
            Need::Owner,
            mounts,
            about("The mounts of the past").reply::<api::PastMountList>(),
        )
        .post(
            "/v1/buckets/{bucket}/mounts",
            Need::Owner,
            Changes::LocalBucket,
            mount,
            about("Mount a bucket as it was, read-only")
                .query::<MomentQuery>()
                .body::<api::MountRequest>()
                .reply::<api::Mounted>(),
        )
        .delete(
            "/v1/buckets/{bucket}/mounts/{block}",
            Need::Owner,
            Changes::LocalBucket,
            unmount,
            about("Unmount a mount of the past").query::<UnmountQuery>().reply::<api::Unmounted>(),
        )
        .merge(history_routes())
}

fn history_routes() -> Routes {
    let mounted = about("Mount the snapshots of a bucket as read-only folders").query::<HistoryQuery>();
    let unmounted = about("Unmount them").query::<UnmountQuery>().query::<EndQuery>().reply::<api::Unmounted>();
    Routes::new()
        .post(
            "/v1/buckets/{bucket}/history",
            Need::Owner,
            Changes::LocalBucket,
            mount_history,
            mounted.body::<api::MountRequest>().reply::<api::Mounted>(),
        )
        .delete("/v1/buckets/{bucket}/history", Need::Owner, Changes::LocalBucket, unmount_history, unmounted)
}

fn compared() -> About {
    about("What was added, changed, removed and moved between two moments")
        .query::<DiffQuery>()
        .lines::<api::DiffLine>()
}

/// The bucket at WHEN, for a reply that cannot show progress.
pub(super) fn tree_at(node: &Node, caller: &Caller, bucket: (&BucketName, Scope<'_>), when: &str) -> Result<PastTree> {
    PastTree::at(&node.history, caller, bucket, when, &mut unwatched)
}

#[derive(Debug, Deserialize, IntoParams)]
struct MomentQuery {
    /// WHEN: a block, a transaction, a time, a span back from now, or `now`. A time without an offset is in the zone of the node.
    at: String,
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct SinceQuery {
    /// A time before the bucket means its creation.
    since: bool,
    /// Wait only for the saves at or below this path, which may be empty, and take no snapshot.
    path: Option<String>,
}

async fn moment(
    State(node): State<Arc<Node>>,
    Asker(caller): Asker,
    uri: Uri,
    QueryParams(query): QueryParams<MomentQuery>,
    QueryParams(SinceQuery { since, path }): QueryParams<SinceQuery>,
) -> Response {
    let locate = if since { PastTree::stored_since } else { PastTree::stored_at };
    lines::working(move |watch| {
        let path = path.map(|path| bucket_path(path.as_bytes())).transpose()?;
        let scope = path.as_ref().map_or(Scope::Snapshot, Scope::Saves);
        let name = bucket_at(&uri, 2)?;
        let moment = locate(&node.history, &caller, (&name, scope), &query.at, &mut |progress| watch(progress))?.moment;
        let warnings = moment.warnings(&name);
        Ok(api::Warned::plain(moment).listing(warnings))
    })
    .await
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct VersionsQuery {
    /// Return at most this many, the newest ones.
    n: Option<usize>,
}

async fn versions(
    State(node): State<Arc<Node>>,
    Asker(caller): Asker,
    uri: Uri,
    QueryParams(query): QueryParams<VersionsQuery>,
) -> Response {
    let (checker, asker) = (Arc::clone(&node), caller.clone());
    // A file without versions gets the status of its error.
    let check = move || {
        let (name, path) = target(&uri)?;
        versions_of(&checker.history, &asker, &name, &path, &mut |_| Ok(ControlFlow::Break(()))).map(|()| (name, path))
    };
    let (name, path) = match blocking(check).await {
        Ok(target) => target,
        Err(error) => return error.into_response(),
    };
    lines::lines(move |lines| {
        let mut names = Names::new(&caller);
        let mut left = query.n.unwrap_or(usize::MAX);
        versions_of(&node.history, &caller, &name, &path, &mut |version| {
            let Version { logged, is_kept, is_present, is_partial, is_damaged, .. } = version;
            let Some(fewer) = left.checked_sub(1) else { return Ok(ControlFlow::Break(())) };
            left = fewer;
            let block_time = node.chain.deviating_block_time(&logged)?;
            Ok(lines.line(&api::VersionLine {
                put: api::LogLine { block_time, ..names.line(&node.log, &logged)? },
                kept: is_kept,
                present: is_present,
                partial: is_partial,
                damaged: is_damaged,
            }))
        })
    })
}

#[derive(Debug, Deserialize, IntoParams)]
struct DiffQuery {
    /// WHEN the comparison begins.
    from: String,
    /// WHEN it ends. The default is `now`.
    to: Option<String>,
}

async fn diff(
    State(node): State<Arc<Node>>,
    Asker(caller): Asker,
    uri: Uri,
    QueryParams(query): QueryParams<DiffQuery>,
) -> Response {
    let finder = Arc::clone(&node);
    let find = move || {
        let (name, path) = target(&uri)?;
        let old = tree_at(&finder, &caller, (&name, Scope::of(&path)), &query.from)?;
        let new = tree_at(&finder, &caller, (&name, Scope::of(&path)), query.to.as_deref().unwrap_or("now"))?;
        Diff::of(old, new, &finder.history, &path)
    };
    match blocking(find).await {
        Ok(diff) => lines::lines(move |lines| {
            diff.run(&node.history, &mut |line| match line {
                Some(line) => lines.line(&line),
                None => lines.are_read(),
            })
        }),
        Err(error) => error.into_response(),
    }
}

async fn mounts(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    answer(move || {
        let name = bucket_at(&uri, 2)?;
        let history = node.past_mounts.history_of(&name).map(|place| place.display().to_string());
        Ok(api::PastMountList { v: api::V, mounts: node.past_mounts.list_named(&name), history })
    })
    .await
}

fn mount_request(node: &Node, caller: &Caller, sent: &Sent) -> Result<api::MountRequest> {
    let request: api::MountRequest = sent.json()?;
    caller.require_for_paths(&node.access, &[&request.mountpoint, &request.passfile])?;
    if request.mountpoint.as_ref().is_some_and(|path| !path.is_absolute()) {
        return Err(Error::new(Kind::Mountpoint, "the mountpoint must be an absolute path"));
    }
    Ok(request)
}

async fn mount(
    Asker(caller): Asker,
    State(node): State<Arc<Node>>,
    uri: Uri,
    QueryParams(query): QueryParams<MomentQuery>,
    sent: Sent,
) -> Response {
    answer(move || {
        node.past_mounts
            .mount(&bucket_at(&uri, 2)?, &query.at, &mount_request(&node, &caller, &sent)?)
            .map(api::Warned::of)
    })
    .await
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct HistoryQuery {
    /// Also mount it like this whenever the node starts.
    at_start: bool,
}

async fn mount_history(
    Asker(caller): Asker,
    State(node): State<Arc<Node>>,
    uri: Uri,
    QueryParams(query): QueryParams<HistoryQuery>,
    sent: Sent,
) -> Response {
    answer(move || {
        node.history_mounts.mount(&bucket_at(&uri, 2)?, &mount_request(&node, &caller, &sent)?, query.at_start)
    })
    .await
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct EndQuery {
    /// Do not mount it when the node starts.
    not_at_start: bool,
}

async fn unmount_history(
    State(node): State<Arc<Node>>,
    uri: Uri,
    QueryParams(UnmountQuery { lazy }): QueryParams<UnmountQuery>,
    QueryParams(EndQuery { not_at_start }): QueryParams<EndQuery>,
) -> Response {
    answer(move || node.mounts.unmount_history(&bucket_at(&uri, 2)?, lazy, not_at_start)).await
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct UnmountQuery {
    /// Detach it if programs use it.
    lazy: bool,
}

async fn unmount(State(node): State<Arc<Node>>, uri: Uri, QueryParams(query): QueryParams<UnmountQuery>) -> Response {
    answer(move || {
        let block = String::from_utf8_lossy(&segment(&uri, 4)).parse();
        let block =
            block.map_err(|_| Error::new(Kind::Usage, "a mount of the past is named by the number of its block"))?;
        node.mounts.unmount_past(&bucket_at(&uri, 2)?, Shown::Block(block), query.lazy)
    })
    .await
}
