//! `/v1` routes about what this machine keeps of a bucket: its settings, its hold, its exclusions, and its packs.

use crate::http::body::{QueryParams, Sent};
use crate::http::openapi::{About, Changes, Routes, about};
use crate::http::{answer, bucket_at, rest_of};
use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use serde::Deserialize;
use std::sync::Arc;
use utoipa::IntoParams;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::bucket_path;
use wizefs_api::{self as api, Working, lines};
use wizefs_backup::ErasedIn;
use wizefs_node::Node;
use wizefs_storage::access::caller::Need;
use wizefs_storage::files::exclusions::Excluder;
use wizefs_storage::versions::forget::Selection;

pub(super) fn routes() -> Routes {
    let held = |summary| about(summary).reply::<api::HoldReply>();
    Routes::new()
        .get(
            "/v1/buckets/{bucket}/versions",
            Need::Read,
            show,
            about("What this machine keeps of a bucket").reply::<api::VersionsReply>(),
        )
        .put(
            "/v1/buckets/{bucket}/versions",
            Need::Owner,
            Changes::LocalBucket,
            configure,
            about("Choose what this machine keeps, and store or erase contents accordingly")
                .body::<api::VersionsRequest>()
                .lines::<Working<api::VersionsReply>>(),
        )
        .get("/v1/buckets/{bucket}/hold", Need::ReadFiles, hold, held("The legal hold of a bucket"))
        .put(
            "/v1/buckets/{bucket}/hold",
            Need::Owner,
            Changes::LocalBucket,
            begin_hold,
            held("Begin a legal hold").body::<api::HoldRequest>(),
        )
        .delete("/v1/buckets/{bucket}/hold", Need::Owner, Changes::LocalBucket, end_hold, held("End a legal hold"))
        .get(
            "/v1/buckets/{bucket}/exclusions",
            Need::Read,
            exclusions,
            about("The patterns of the paths that are not kept").reply::<api::ExclusionsReply>(),
        )
        .post(
            "/v1/buckets/{bucket}/exclusions",
            Need::Owner,
            Changes::LocalBucket,
            exclude,
            about("Add or remove such patterns").body::<api::ExclusionsRequest>().reply::<api::ExclusionsReply>(),
        )
        .post(
            "/v1/buckets/{bucket}/packs/verify",
            Need::Owner,
            Changes::LocalBucket,
            check,
            about("Read all kept contents, and heal damage from the present files")
                .lines::<Working<api::PacksChecked>>(),
        )
        .post(
            "/v1/buckets/{bucket}/packs/reindex",
            Need::Owner,
            Changes::LocalBucket,
            reindex,
            about("Read the packs, and add what their index lacks").reply::<api::Reindexed>(),
        )
        .post("/v1/buckets/{bucket}/packs/forget", Need::Owner, Changes::LocalBucket, forget, about_forget())
        .post("/v1/buckets/{bucket}/packs/forget/{*path}", Need::Owner, Changes::LocalBucket, forget, about_forget())
}

fn about_forget() -> About {
    about("Erase replaced contents on this machine")
        .query::<ForgetContentsQuery>()
        .lines::<Working<api::ContentsErased>>()
}

async fn show(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    answer(move || node.retention.show(&bucket_at(&uri, 2)?)).await
}

async fn configure(State(node): State<Arc<Node>>, uri: Uri, sent: Sent) -> Response {
    lines::working(move |watch| {
        let request: api::VersionsRequest = sent.json()?;
        let name = bucket_at(&uri, 2)?;
        let reply = node.retention.configure(&name, &request, watch)?;
        node.holders.state_settings()?;
        node.chain.seal_unless_stalled()?;

        let nearly_full = reply.state.hold_warning(&name).filter(|_| request.space.is_some());
        let is_raised = request.mode.is_some_and(|mode| mode != reply.state.mode);
        let raised = is_raised.then(|| wizefs_api::warning::backup_needs_current(&name));
        Ok(api::Warned::plain(reply).listing(raised).listing(nearly_full))
    })
    .await
}

async fn hold(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    answer(move || node.retention.show_hold(&bucket_at(&uri, 2)?)).await
}

/// Any machine may begin a hold, because the home may be the one that is in question.
async fn begin_hold(State(node): State<Arc<Node>>, uri: Uri, sent: Sent) -> Response {
    answer(move || {
        let reply = node.retention.set_hold(&bucket_at(&uri, 2)?, Some(&sent.json::<api::HoldRequest>()?.reason))?;
        Ok(reply.listing(node.offsite.secure_restriction()))
    })
    .await
}

async fn end_hold(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    answer(move || node.retention.set_hold(&bucket_at(&uri, 2)?, None)).await
}

async fn exclusions(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    answer(move || Excluder::of(&node.files, &bucket_at(&uri, 2)?).show()).await
}

async fn exclude(State(node): State<Arc<Node>>, uri: Uri, sent: Sent) -> Response {
    answer(move || {
        let name = bucket_at(&uri, 2)?;
        let reply = Excluder::of(&node.files, &name).change(&sent.json()?)?;
        let excluded =
            (reply.excluded_files > 0).then(|| wizefs_api::warning::files_excluded(&name, reply.excluded_files));
        Ok(api::Warned::plain(reply).listing(excluded))
    })
    .await
}

async fn check(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    lines::working(move |watch| node.versions.check(&bucket_at(&uri, 2)?, watch)).await
}

async fn reindex(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    answer(move || node.versions.reindex(&bucket_at(&uri, 2)?)).await
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct ForgetContentsQuery {
    /// WHEN. Only contents that were replaced until then are erased.
    before: Option<String>,
    /// WHEN. Only contents that were first written after it are erased.
    since: Option<String>,
    /// With `since`: only those of these accounts, separated by commas.
    by: Option<String>,
    /// Only count them.
    dry_run: bool,
    /// Go on without a majority of the machines.
    force: bool,
}

async fn forget(
    State(node): State<Arc<Node>>,
    uri: Uri,
    QueryParams(query): QueryParams<ForgetContentsQuery>,
) -> Response {
    let work = move |watch: lines::Watch<'_>| -> Result<api::Warned<api::ContentsErased>> {
        let (name, path) = (bucket_at(&uri, 2)?, bucket_path(&rest_of(&uri, 5))?);
        let selection =
            Selection { before: query.before.as_deref(), since: query.since.as_deref(), by: query.by.as_deref() };
        if selection.by.is_some() && selection.since.is_none() {
            return Err(Error::new(Kind::Usage, "by needs since"));
        }
        let of_machines = if query.dry_run { Vec::new() } else { node.retention.check_erasure(&name, query.force)? };
        let api::Warned { reply, warning_list: behind } =
            node.retention.forget_contents((&name, &path), (selection, query.dry_run), watch)?;
        Ok(node
            .offsite
            .after_erasure(reply, query.dry_run, Some(ErasedIn { name: &name, is_deleted: false }))
            .listing(of_machines)
            .listing(behind)
            .with_derived())
    };
    lines::working(work).await
}
