//! `/v1` routes about the files of a bucket. Contents stream in both directions.

use super::RouteState;
use super::notes::{noted, with_note};
use super::past::tree_at;
use crate::http::access::Asker;
use crate::http::body::{self, QueryParams, Sent, Upload};
use crate::http::openapi::{About, Changes, Routes, about};
use crate::http::places::place;
use crate::http::ranges::conditions;
use crate::http::{answer, bucket_at, content, target};
use axum::Extension;
use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, Uri};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::path::PathBuf;
use std::sync::Arc;
use utoipa::IntoParams;
use wizefs_admin::verify;
use wizefs_admin::verify::from_copy::FromCopy;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind};
use wizefs_api::name::BucketName;
use wizefs_fs::BucketPath;
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::caller::{Caller, Need};
use wizefs_storage::files::PutOptions;
use wizefs_storage::files::guard::Fate;
use wizefs_storage::files::listing::ListQuery;
use wizefs_storage::files::order::Order;
use wizefs_storage::history::Scope;

pub(super) fn routes() -> Routes {
    let listed = || {
        about("List a folder, or one path")
            .query::<ListQuery>()
            .query::<Order>()
            .query::<PastQuery>()
            .reply::<api::Listing>()
    };
    Routes::new()
        .get("/v1/buckets/{bucket}/entries", Need::ReadFiles, list, listed())
        .get("/v1/buckets/{bucket}/entries/", Need::ReadFiles, list, listed())
        .get("/v1/buckets/{bucket}/entries/{*path}", Need::ReadFiles, list, listed())
        .get(
            "/v1/buckets/{bucket}/files/{*path}",
            Need::ReadFiles,
            fetch,
            about_content("Fetch a file, compared with the ledger").query::<FetchQuery>(),
        )
        .put(
            "/v1/buckets/{bucket}/files/{*path}",
            Need::WriteFiles,
            Changes::Bucket,
            store,
            conditional("Store a file, and replace an existing one")
                .query::<StoreQuery>()
                .upload(BYTES)
                .reply::<api::Stored>(),
        )
        .delete(
            "/v1/buckets/{bucket}/files/{*path}",
            Need::WriteFiles,
            Changes::Bucket,
            remove,
            conditional("Remove a file").query::<RemoveQuery>().reply::<api::Changed>(),
        )
        .post(
            "/v1/buckets/{bucket}/accept/{*path}",
            Need::Owner,
            Changes::Bucket,
            accept,
            with_note(about("Sign a foreign state as your own")).reply::<api::Changed>(),
        )
        .post(
            "/v1/buckets/{bucket}/accept",
            Need::Owner,
            Changes::Bucket,
            accept_many,
            with_note(about("Sign the foreign states of several paths as your own"))
                .body::<api::AcceptRequest>()
                .reply::<api::Accepted>(),
        )
        .put(
            "/v1/buckets/{bucket}/restore/{*path}",
            Need::Owner,
            Changes::Bucket,
            restore,
            about("Replace a file with a copy, only if that has the recorded content")
                .upload(BYTES)
                .reply::<api::Repaired>(),
        )
        .post("/v1/buckets/{bucket}/batch", Need::WriteFiles, Changes::Bucket, batch, about_batch())
        .post("/v1/keep", Need::Path, Changes::NoBucket, keep, about_keep())
        .post("/v1/buckets/{bucket}/repair", Need::Owner, Changes::LocalBucket, repair, about_repair())
        .post("/v1/buckets/{bucket}/repair/{*path}", Need::Owner, Changes::LocalBucket, repair, about_repair())
}

const BYTES: &str = "application/octet-stream";

/// The description of a route that changes a file.
fn conditional(summary: &str) -> About {
    with_note(about(summary))
        .field("If-Match", "entity tags, or *: only if the present file has one of them; else 412")
        .field("If-None-Match", "entity tags, or *: only if the present file has none of them; else 412")
}

/// The description of a route that returns content.
pub(super) fn about_content(summary: &str) -> About {
    about(summary)
        .field("Range", "parts of it, in bytes")
        .field("If-None-Match", "entity tags that the client has: the BLAKE3 in quotes")
        .field("If-Match", "entity tags: only this content is wanted; else 412")
        .field("If-Range", "an entity tag: send parts only if the file still has this content")
        .content()
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct PastQuery {
    /// WHEN: list the folder as it was then.
    at: Option<String>,
    /// List only what was deleted from the folder, each name with its last entry. It excludes `at`.
    deleted: bool,
    /// With `deleted`: list the files of all folders below it, with those in the trash, and without temporary files.
    recursive: bool,
}

async fn list(
    State(node): State<Arc<Node>>,
    Asker(caller): Asker,
    uri: Uri,
    QueryParams(query): QueryParams<ListQuery>,
    QueryParams(order): QueryParams<Order>,
    QueryParams(past): QueryParams<PastQuery>,
) -> Response {
    let mut reply = answer(move || {
        let (name, path) = target(&uri)?;
        let listing = match (&past.at, past.deleted) {
            (None, false) => api::Listing::Present(node.files.list_ordered(&caller, &name, &path, &query, order)?),
            (None, true) if past.recursive => api::Listing::Past(Box::new(
                tree_at(&node, &caller, (&name, Scope::Saves(&path)), "now")?.list_deleted_files(
                    &node.history,
                    &path,
                    &query,
                    order,
                )?,
            )),
            (None, true) => api::Listing::Past(Box::new(
                tree_at(&node, &caller, (&name, Scope::Saves(&path)), "now")?.list_deleted(
                    &node.history,
                    &path,
                    &query,
                    order,
                )?,
            )),
            (Some(when), false) => api::Listing::Past(Box::new(
                tree_at(&node, &caller, (&name, Scope::of(&path)), when)?.list(&node.history, &path, &query, order)?,
            )),
            (Some(_), true) => return Err(Error::new(Kind::Usage, "deleted excludes at")),
        };
        let warnings = match &listing {
            api::Listing::Past(past) => past.moment.warnings(&name),
            api::Listing::Present(_) => Vec::new(),
        };
        Ok(api::Warned::plain(listing).listing(warnings))
    })
    .await;
    reply.headers_mut().insert("wizefs-time", (api::now_us() / 1000).into());
    reply
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct StoreQuery {
    /// Permission bits as a decimal number. The default is that of the file that is replaced, or 420 (0644) for a new file.
    mode: Option<u32>,
    /// For one of many files: answer before the change is in a block. `/v1/sync` makes all of them final.
    pending: bool,
    /// When the file was last changed, in milliseconds since 1970. The default is now.
    modified: Option<i64>,
    /// Do not replace a file that is locked, is open for writing, or was modified after this time. A listing has the node's time in
    /// its field `wizefs-time`.
    seen_ms: Option<u64>,
    /// This many folders at the start of the path must exist. The others are created.
    existing: usize,
}

async fn store(
    State(node): State<Arc<Node>>,
    Extension(state): Extension<Arc<RouteState>>,
    Asker(caller): Asker,
    uri: Uri,
    QueryParams(query): QueryParams<StoreQuery>,
    headers: HeaderMap,
    content: Body,
) -> Response {
    let _place = match place(&caller).await {
        Ok(place) => place,
        Err(error) => return error.into_response(),
    };
    let mut upload = Upload::of_body(content).of_client(&headers);
    if let Some(why) = body::unfit(&headers) {
        return upload.refuse_as(why).await;
    }
    let (name, path) = match target(&uri) {
        Ok(target) => target,
        Err(error) => return answer(move || upload.settle(Err::<(), _>(error))).await,
    };
    let mode = query.mode.map(|mode| mode & 0o777);
    answer(move || {
        let mtime_ns = query.modified.map(|milliseconds| milliseconds.saturating_mul(1_000_000));
        let options = PutOptions { mode, mtime_ns, stays_pending: query.pending };
        let expect_wanted = || {
            if let Some(seen_ms) = query.seen_ms {
                node.files.in_use(&name, seen_ms, &|path| state.dav.is_locked(&name, path))?.expect_free(&path)?;
            }
            node.files.expect_folders(&name, &path, query.existing)
        };
        let put =
            || node.files.replace(&caller, &conditions(&headers), &expect_wanted, (&name, &path), options, &mut upload);
        let stored = noted(&node, (&name, &headers, query.pending), put, |(stored, _)| {
            vec![(path.clone(), stored.txid.clone())]
        });
        let (reply, fate) = upload.settle(stored)?;

        let mut warned = api::Warned::plain(reply);
        if !query.pending {
            let pending = api::unless_final(warned.reply.block);
            warned = warned.listing(node.versions.warning(&name, &path)).listing(pending);
        }
        Ok(warned.listing(fate.warning(&name, &path).filter(|_| fate != Fate::Unversioned)))
    })
    .await
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
pub(super) struct FetchQuery {
    /// Read and compare the whole file before the reply begins, so that damage gives an error instead of a broken connection.
    pub(super) check_first: bool,
    /// WHEN: fetch the file as it was then; 410 if that content is not kept. The field `wizefs-past` of the reply has the moment.
    pub(super) at: Option<String>,
}

async fn fetch(
    State(node): State<Arc<Node>>,
    Asker(caller): Asker,
    uri: Uri,
    QueryParams(query): QueryParams<FetchQuery>,
    headers: HeaderMap,
) -> Response {
    match target(&uri) {
        Ok(target) => content_at(node, caller, target, headers, query).await,
        Err(error) => error.into_response(),
    }
}

/// The content of a file, as it is or as it was.
pub(super) async fn content_at(
    node: Arc<Node>,
    caller: Caller,
    (name, path): (BucketName, BucketPath),
    headers: HeaderMap,
    FetchQuery { check_first, at }: FetchQuery,
) -> Response {
    let reply = match at {
        Some(when) => {
            blocking(move || {
                content::past_reply(
                    &node,
                    &tree_at(&node, &caller, (&name, Scope::of(&path)), &when)?,
                    &path,
                    &headers,
                    check_first,
                )
            })
            .await
        }
        None => content::reply(node, &caller, name, path, &headers, check_first).await,
    };
    reply.unwrap_or_else(IntoResponse::into_response)
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct RemoveQuery {
    /// For one of many: remove a file or an empty folder, and answer before the change is in a block. `/v1/sync` makes all of them
    /// final.
    pending: bool,
}

async fn remove(
    State(node): State<Arc<Node>>,
    Asker(caller): Asker,
    uri: Uri,
    QueryParams(query): QueryParams<RemoveQuery>,
    headers: HeaderMap,
) -> Response {
    answer(move || {
        let (name, path) = target(&uri)?;
        let remove = || {
            if !query.pending {
                return node.files.remove_file(&caller, &conditions(&headers), &name, &path);
            }
            let fate = node.files.remove_entry(&caller, &conditions(&headers), &name, &path)?;
            let (bucket, path) = (name.clone(), (&path).into());
            Ok((
                api::Changed { v: api::V, txid: None, status: api::TxStatus::Pending, block: None, bucket, path },
                fate,
            ))
        };
        let (reply, fate) = noted(&node, (&name, &headers, query.pending), remove, |(removed, _)| {
            vec![(path.clone(), removed.txid.clone())]
        })?;
        let pending = reply.txid.as_ref().and_then(|_| api::unless_final(reply.block));
        let is_routine = fate == Fate::Unversioned && node.catalog.is_filled_by_wizefs(&name);
        Ok(api::Warned::new(reply, fate.warning(&name, &path).filter(|_| !is_routine)).listing(pending))
    })
    .await
}

fn about_batch() -> About {
    /// Enough for about 100,000 entries.
    const MAX_BYTES: usize = 32 << 20;

    about("Move or delete many entries, if they are still as they were listed")
        .body::<api::BatchRequest>()
        .limit(MAX_BYTES)
        .reply::<api::BatchReply>()
}

async fn batch(
    State(node): State<Arc<Node>>,
    Extension(state): Extension<Arc<RouteState>>,
    Asker(caller): Asker,
    uri: Uri,
    sent: Sent,
) -> Response {
    answer(move || {
        let name = bucket_at(&uri, 2)?;
        node.files.batch(&caller, &name, sent.json()?, &|path| state.dav.is_locked(&name, path))
    })
    .await
}

fn about_repair() -> About {
    about("Replace damaged files with the recorded content from the kept versions or another node")
        .reply::<api::Repaired>()
}

async fn repair(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    match target(&uri) {
        Ok((name, path)) => answer(move || verify::repair(&node.verifier, &name, &path).map(api::Warned::of)).await,
        Err(error) => error.into_response(),
    }
}

fn about_keep() -> About {
    about("Keep the contents of files in adopted folders, before they are replaced outside wizefs")
        .body::<api::KeepRequest>()
        .reply::<api::KeepReply>()
}

async fn keep(State(node): State<Arc<Node>>, Asker(caller): Asker, sent: Sent) -> Response {
    answer(move || {
        let api::KeepRequest { paths } = sent.json()?;
        let files: Vec<PathBuf> = paths.iter().map(|path| OsString::from_vec(path.bytes()).into()).collect();
        Ok(api::Warned::new(api::KeepReply { v: api::V }, node.files.guard_local_files(&caller, &files)?))
    })
    .await
}

async fn accept(State(node): State<Arc<Node>>, uri: Uri, headers: HeaderMap) -> Response {
    answer(move || {
        let (name, path) = target(&uri)?;
        let accept = || node.files.accept(&name, &path);
        let accepted = noted(&node, (&name, &headers, false), accept, |accepted| {
            vec![(path.clone(), accepted.reply.txid.clone())]
        })?;
        let pending = api::unless_final(accepted.reply.block);
        Ok(accepted.listing(pending))
    })
    .await
}

async fn accept_many(State(node): State<Arc<Node>>, uri: Uri, headers: HeaderMap, sent: Sent) -> Response {
    answer(move || {
        let (name, api::AcceptRequest { paths }) = (bucket_at(&uri, 2)?, sent.json()?);
        let asked: Vec<api::WirePath> = paths.iter().map(|one| one.path.clone()).collect();
        let subjects = |reply: &api::Accepted| {
            let accepted = asked.iter().filter(|path| reply.left.iter().all(|left| left.path != **path));
            accepted.filter_map(|path| Some((BucketPath::new(path.bytes()).ok()?, None))).collect()
        };
        noted(&node, (&name, &headers, false), || verify::accept_reviewed(&node.verifier, &name, paths), subjects)
    })
    .await
}

async fn restore(
    State(node): State<Arc<Node>>,
    Asker(caller): Asker,
    uri: Uri,
    headers: HeaderMap,
    content: Body,
) -> Response {
    let _place = match place(&caller).await {
        Ok(place) => place,
        Err(error) => return error.into_response(),
    };
    let mut upload = Upload::of_body(content).of_client(&headers);
    if let Some(why) = body::unfit(&headers) {
        return upload.refuse_as(why).await;
    }
    answer(move || {
        let restored =
            target(&uri).and_then(|(name, path)| FromCopy::of(&node.verifier, &name)?.with_copy(&path, &mut upload));
        upload.settle(restored).map(api::Warned::of)
    })
    .await
}
