//! `/v1` routes about buckets and the node.

use super::visible;
use crate::http::access::Asker;
use crate::http::body::{QueryParams, Sent};
use crate::http::openapi::{Changes, Routes, about};
use crate::http::{answer, bucket_at, warn_if_weak};
use axum::extract::State;
use axum::http::Uri;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use std::sync::Arc;
use utoipa::IntoParams;
use wizefs_admin::lifecycle::delete::Deletion;
use wizefs_admin::lifecycle::imports::Started;
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, lines};
use wizefs_backup::ErasedIn;
use wizefs_node::Node;
use wizefs_storage::access::caller::{Caller, Need};
use wizefs_storage::buckets::snapshots;
use wizefs_storage::chain::notary::Notary;

pub(super) fn routes() -> Routes {
    Routes::new()
        .get("/v1/status", Need::Any, status, about("The node at a glance").reply::<api::Status>())
        .get("/v1/buckets", Need::ReadSome, list, about("All buckets").reply::<api::Buckets>())
        .post(
            "/v1/buckets",
            Need::Owner,
            Changes::LocalBucket,
            create,
            about("Create a bucket; with `from`, lines of progress come first")
                .query::<CreateQuery>()
                .body::<api::Create>()
                .reply::<api::Created>()
                .lines::<api::CreateLine>(),
        )
        .delete(
            "/v1/buckets/{bucket}/copy",
            Need::Owner,
            Changes::LocalBucket,
            remove,
            about("Drop the copy of a bucket on this node").query::<DeleteQuery>().reply::<api::Deleted>(),
        )
        .delete(
            "/v1/buckets/{bucket}",
            Need::Owner,
            Changes::LocalBucket,
            remove,
            about("Delete a bucket, which is kept for its days").query::<DeleteQuery>().reply::<api::Deleted>(),
        )
        .get(
            "/v1/buckets/{bucket}/check",
            Need::Owner,
            check,
            about("Structure and mount state").reply::<api::Checked>(),
        )
        .put(
            "/v1/buckets/{bucket}/passphrase",
            Need::Owner,
            Changes::LocalBucket,
            passphrase,
            about("Change the passphrase of an encrypted bucket")
                .body::<api::NewPassphrase>()
                .reply::<api::PassphraseChanged>(),
        )
        .post(
            "/v1/buckets/{bucket}/recovery",
            Need::Owner,
            Changes::LocalBucket,
            recovery,
            about("The recovery file of an encrypted bucket, which opens it without the passphrase")
                .body::<api::RecoveryRequest>()
                .reply::<api::Recovery>(),
        )
        .post("/v1/buckets/{bucket}/sync", Need::WriteFiles, Changes::LocalBucket, sync_one, synced())
        .post(
            "/v1/buckets/{bucket}/compact",
            Need::Owner,
            Changes::Bucket,
            compact,
            about("Rewrite the archive of an lz bucket without holes").reply::<api::Compacted>(),
        )
        .post("/v1/sync", Need::Write, Changes::LocalBucket, sync_all, synced())
}

fn synced() -> crate::http::openapi::About {
    about("Make everything done so far final").query::<SyncQuery>().reply::<api::Synced>()
}

async fn status(State(node): State<Arc<Node>>, Asker(caller): Asker) -> Response {
    answer(move || Ok(visible::status(&node, &caller, node.health.status(&caller)?))).await
}

async fn list(State(node): State<Arc<Node>>, Asker(caller): Asker) -> Response {
    answer(move || {
        let reply = visible::buckets(&node, &caller, node.mounts.bucket_list()?);
        let labels = node.ui.labels(reply.buckets.iter().map(|bucket| &bucket.origin));
        Ok(api::Buckets { labels, ..reply })
    })
    .await
}

/// JSON lines: the progress while a directory is adopted, then the bucket. If the client disconnects, the import stops.
async fn create(
    State(node): State<Arc<Node>>,
    Asker(caller): Asker,
    QueryParams(query): QueryParams<CreateQuery>,
    sent: Sent,
) -> Response {
    let request = match sent.json() {
        Ok(request) => api::Create { versions: query.versions, ..request },
        Err(error) => return error.into_response(),
    };
    if let Err(error) = caller.require_for_paths(&node.access, &[&request.from, &request.passfile, &request.recovery]) {
        return error.into_response();
    }
    let passphrase = request.passphrase.clone();
    let warned = move |line| warn_if_weak(line, passphrase.as_ref().map(api::Passphrase::bytes));
    if query.detached && request.from.is_some() {
        return answer(move || {
            Ok(warned(match node.lifecycle.create_detached(request, query.mount)? {
                Started::Goes(progress) => api::CreateLine::Progress { progress },
                Started::Done(created) => api::CreateLine::Created(*created),
            }))
        })
        .await;
    }
    if request.from.is_none() {
        let create = move || node.lifecycle.create(&request, &mut |_| std::ops::ControlFlow::Continue(()));
        return answer(move || create().map(api::CreateLine::Created).map(warned)).await;
    }
    lines::lines(move |lines| {
        let created =
            node.lifecycle.create(&request, &mut |progress| lines.line(&api::CreateLine::Progress { progress }))?;
        // The bucket exists, even if nobody reads the last line.
        let _gone = lines.line(&warned(api::CreateLine::Created(created)));
        Ok(())
    })
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct CreateQuery {
    /// Answer when the first files of `from` are recorded, and record the others without the client.
    detached: bool,
    /// With `detached`: mount it when every file is recorded and at each start, a folder over itself.
    mount: bool,
    /// Which contents to keep. The default is `on`, and `off` for a read-only archive.
    #[param(inline)]
    versions: Option<api::VersionsMode>,
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct DeleteQuery {
    /// Unmount it first.
    unmount: bool,
    /// Go on without a majority of the machines. For a copy: also under a hold, or if no other machine has its contents.
    force: bool,
}

async fn remove(State(node): State<Arc<Node>>, uri: Uri, QueryParams(query): QueryParams<DeleteQuery>) -> Response {
    let how = Deletion { unmount: query.unmount, copy: crate::http::segment(&uri, 3) == b"copy", force: query.force };
    answer(move || node.offsite.delete_bucket(&bucket_at(&uri, 2)?, how)).await
}

async fn check(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    match bucket_at(&uri, 2) {
        Ok(name) => answer(move || node.inspector.check(&name)).await,
        Err(error) => error.into_response(),
    }
}

async fn passphrase(State(node): State<Arc<Node>>, Asker(caller): Asker, uri: Uri, sent: Sent) -> Response {
    let request: api::NewPassphrase = match sent.json() {
        Ok(request) => request,
        Err(error) => return error.into_response(),
    };
    answer(move || {
        caller.require_for_paths(&node.access, &[&request.recovery])?;
        let name = bucket_at(&uri, 2)?;
        let changed = warn_if_weak(node.lifecycle.change_passphrase(&name, &request)?, Some(request.new.bytes()));
        let erased_in = ErasedIn { name: &name, is_deleted: false };
        let stays = node.offsite.after_erasure((), false, Some(erased_in)).warning_list;
        let consequence = (!stays.is_empty()).then(wizefs_api::warning::old_passphrase_opens_backup);
        Ok(changed.listing(consequence).listing(stays))
    })
    .await
}

async fn recovery(State(node): State<Arc<Node>>, uri: Uri, sent: Sent) -> Response {
    answer(move || node.buckets.recovery_of(&bucket_at(&uri, 2)?, &sent.json()?)).await
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct SyncQuery {
    /// Fail if files are still being written, or if contents are not kept.
    strict: bool,
    /// Also wait until this number of machines have all files.
    copies: Option<u8>,
}

impl SyncQuery {
    fn work(&self, node: &Node, caller: &Caller, name: Option<&BucketName>) -> Result<api::Synced> {
        let outdated = snapshots::request(&node.buckets, name);
        let synced = visible::unfinished_files(node, caller, node.files.sync(name, false)?);
        if self.strict {
            synced.check_complete()?;
        }
        if let Some(name) = Notary::take_refusal(&node.ledger, name.map(BucketName::as_str))? {
            let error = Error::new(Kind::Refused, format!("the ledger has refused a change in {name}"));
            return Err(error.hint(format!("wizefs verify {name} names the files that are not recorded")));
        }
        let gaps = match self.copies {
            Some(copies) => node.holders.expect_copies(name, copies)?,
            None => Vec::new(),
        };
        let mut not_kept = node.versions.sync(name)?;
        // The message about a copy has its own remedy.
        let hint = not_kept.first().map(|first| format!("wizefs bucket versions {}", first.bucket));
        not_kept.extend(gaps);
        if caller.has_account() {
            not_kept.iter_mut().for_each(|gap| visible::hide_details(&mut gap.message));
        }
        if self.strict && !not_kept.is_empty() {
            let problems: Vec<String> = not_kept.iter().map(ToString::to_string).collect();
            let error = Error::new(Kind::NotKept, format!("everything is final, but not kept: {}", listed(&problems)));
            return Err(match hint {
                Some(hint) => error.hint(hint),
                None => error.without_hint(),
            });
        }
        if self.strict {
            node.mounts.expect_no_bypass(name)?;
        }
        let mut snapshots = snapshots::latest_of(&node.buckets, name, u64::MAX)?;
        snapshots.retain(|snapshot| !outdated.contains(&snapshot.bucket));
        snapshots.iter_mut().for_each(|snapshot| snapshot.unsure.retain(|_| !caller.has_account()));
        Ok(api::Synced {
            not_recording: node.mounts.not_recording_of(name)?,
            not_kept,
            dropped: if caller.has_account() { Vec::new() } else { node.repositories.announce_drops(name) },
            snapshots,
            ..synced
        })
    }
}

async fn sync_one(
    State(node): State<Arc<Node>>,
    Asker(caller): Asker,
    uri: Uri,
    QueryParams(query): QueryParams<SyncQuery>,
) -> Response {
    match bucket_at(&uri, 2) {
        Ok(name) => answer(move || query.work(&node, &caller, Some(&name)).map(api::Warned::of)).await,
        Err(error) => error.into_response(),
    }
}

async fn compact(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    match bucket_at(&uri, 2) {
        Ok(name) => answer(move || node.buckets.compact(&name)).await,
        Err(error) => error.into_response(),
    }
}

async fn sync_all(
    State(node): State<Arc<Node>>,
    Asker(caller): Asker,
    QueryParams(query): QueryParams<SyncQuery>,
) -> Response {
    answer(move || query.work(&node, &caller, None).map(api::Warned::of)).await
}
