//! `/v1` routes about the ledger: the log, verify, integrity.

use crate::http::access::Asker;
use crate::http::auth::{NotOwner, Owner};
use crate::http::behind::wait_for_queued;
use crate::http::body::QueryParams;
use crate::http::openapi::{About, Changes, Routes, about};
use crate::http::{answer, bucket_at, rest_of, segment};
use axum::extract::State;
use axum::http::Uri;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::{Duration, Instant};
use utoipa::IntoParams;
use wizefs_admin::verify::{self, Tell};
use wizefs_api::error::Result;
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_api::{self as api, IntegrityLine, Replayed, VerifyLine, lines};
use wizefs_backup::ErasedIn;
use wizefs_fs::BucketPath;
use wizefs_node::Node;
use wizefs_storage::access::Action;
use wizefs_storage::access::caller::Need;
use wizefs_storage::log::LogQuery;
use wizefs_storage::log::search::SearchQuery;
use wizefs_storage::notes::Notes;

/// The shortest time between two progress reports.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(100);

pub(super) fn routes() -> Routes {
    Routes::new()
        .get("/v1/log", Need::Read, log, logged())
        .get("/v1/buckets/{bucket}/log", Need::ReadFiles, log, logged())
        .get("/v1/buckets/{bucket}/log/{*path}", Need::ReadFiles, log, logged())
        .get("/v1/verify", Need::Owner, verify_bytes, verified())
        .get("/v1/buckets/{bucket}/verify", Need::Read, verify_bytes, verified())
        .get("/v1/buckets/{bucket}/verify/{*path}", Need::Read, verify_bytes, verified())
        .post(
            "/v1/buckets/{bucket}/verify",
            Need::Write,
            Changes::LocalBucket,
            check_all,
            about("Let the node compare a whole bucket with the ledger, and answer at once").reply::<api::Findings>(),
        )
        .post(
            "/v1/buckets/{bucket}/verify/{*path}",
            Need::ReadFiles,
            Changes::LocalBucket,
            check_one,
            about("Compare a path with the ledger, and keep the result").reply::<api::Findings>(),
        )
        .get(
            "/v1/buckets/{bucket}/findings",
            Need::Read,
            findings,
            about("What the last check has found").reply::<api::Findings>(),
        )
        .get("/v1/buckets/{bucket}/changes", Need::Read, changes, reviewed())
        .get("/v1/buckets/{bucket}/changes/{*path}", Need::Read, changes, reviewed())
        .get("/v1/integrity", Need::Read, integrity, checked())
        .get("/v1/search", Need::ReadSome, search, found())
        .post(
            "/v1/transactions/{txid}/forget",
            Need::Owner,
            Changes::LocalBucket,
            forget,
            about("Erase the content of a transaction").query::<ForgetQuery>().reply::<api::Forgotten>(),
        )
}

fn logged() -> About {
    about("List the transactions, newest first").query::<LogQuery>().query::<EventsQuery>().lines::<api::LogLine>()
}

fn verified() -> About {
    about("Compare files with the ledger").query::<Tell>().lines::<api::VerifyLine>()
}

fn reviewed() -> About {
    about("What is new, changed, removed or damaged outside wizefs").query::<ChangesQuery>().reply::<api::Review>()
}

fn checked() -> About {
    let about = about("Check the whole chain; with progress, each line reports it, and the last one is the result");
    about.query::<IntegrityQuery>().reply::<api::Integrity>().lines::<IntegrityLine>()
}

fn found() -> About {
    about("Find files by name, content hash or transaction")
        .query::<SearchQuery>()
        .query::<LooseQuery>()
        .lines::<api::Match>()
}

/// The bucket and path of `/v1/buckets/BUCKET/WHAT[/PATH]`; none for `/v1/WHAT`. `expect` refuses the bucket.
fn scope(uri: &Uri, expect: impl Fn(&BucketName) -> Result<()>) -> Result<Option<(BucketName, BucketPath)>> {
    if !uri.path().starts_with("/v1/buckets/") {
        return Ok(None);
    }
    let name = bucket_at(uri, 2)?;
    expect(&name)?;
    Ok(Some((name, bucket_path(&rest_of(uri, 4))?)))
}

#[derive(Debug, Default, serde::Deserialize, utoipa::IntoParams)]
#[serde(default)]
struct EventsQuery {
    /// Say for each change of a bucket what it means for its document.
    events: bool,
}

async fn log(
    State(node): State<Arc<Node>>,
    Asker(caller): Asker,
    uri: Uri,
    QueryParams(query): QueryParams<LogQuery>,
    QueryParams(EventsQuery { events }): QueryParams<EventsQuery>,
) -> Response {
    // The log needs no copy of the files.
    let is_known = |name: &BucketName| node.readers.known(name).is_ok();
    match scope(&uri, |name| if is_known(name) { Ok(()) } else { node.buckets.bucket_status(name).map(drop) }) {
        Ok(scope) => {
            let behind = wait_for_queued(&node, scope.clone()).await;
            let reply = lines::lines(move |lines| {
                let scope = scope.as_ref().map(|(name, path)| (name, path));
                node.log.log(&caller, scope, (query, events), lines)
            });
            (behind, reply).into_response()
        }
        Err(error) => error.into_response(),
    }
}

async fn verify_bytes(State(node): State<Arc<Node>>, uri: Uri, QueryParams(detail): QueryParams<Tell>) -> Response {
    match scope(&uri, |name| node.buckets.bucket_status(name).map(drop)) {
        Ok(scope) => lines::lines(move |lines| {
            let scope = scope.as_ref().map(|(name, path)| (name, path));
            verify::run(&node.verifier, scope, detail, &mut |line| {
                lines.line(line)?;
                if matches!(line, VerifyLine::Progress(_)) { lines.flush() } else { ControlFlow::Continue(()) }
            })
        }),
        Err(error) => error.into_response(),
    }
}

/// The bucket at `/v1/buckets/BUCKET/...`, which exists.
fn existing(node: &Node, uri: &Uri) -> Result<BucketName> {
    let name = bucket_at(uri, 2)?;
    node.buckets.bucket_status(&name).map(|_exists| name)
}

async fn findings(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    answer(move || existing(&node, &uri).map(|name| node.buckets.findings(&name))).await
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct ChangesQuery {
    /// Compare the files now, instead of using what the last check has found.
    check: bool,
}

async fn changes(State(node): State<Arc<Node>>, uri: Uri, QueryParams(query): QueryParams<ChangesQuery>) -> Response {
    answer(move || verify::review(&node.verifier, &bucket_at(&uri, 2)?, &bucket_path(&rest_of(&uri, 4))?, query.check))
        .await
}

/// The check continues when the client is gone.
async fn check_all(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    answer(move || {
        let name = existing(&node, &uri)?;
        verify::begin(&node.verifier, &name)?;
        Ok(node.buckets.findings(&name))
    })
    .await
}

async fn check_one(State(node): State<Arc<Node>>, Asker(caller): Asker, uri: Uri) -> Response {
    answer(move || {
        let (name, path) = (existing(&node, &uri)?, bucket_path(&rest_of(&uri, 4))?);
        node.access.check_access(&caller, &name, &path, Action::Read)?;
        verify::run(&node.verifier, Some((&name, &path)), Tell::default(), &mut |_| ControlFlow::Continue(()))?;
        let mut findings = node.buckets.findings(&name);
        findings.findings.retain(|finding| !caller.has_account() || finding.path.bytes() == path.as_bytes());
        Ok(findings)
    })
    .await
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct ForgetQuery {
    /// Only check whether it is possible.
    dry_run: bool,
}

async fn forget(
    State(node): State<Arc<Node>>,
    owner: Result<Owner, NotOwner>,
    uri: Uri,
    QueryParams(query): QueryParams<ForgetQuery>,
) -> Response {
    let txid = String::from_utf8_lossy(&segment(&uri, 2)).into_owned();
    answer(move || {
        // It may be only the beginning of an id.
        let txid = match txid.parse::<wizefs_ledger::TxId>() {
            Ok(_) => txid,
            Err(_) => node.retention.forget(&txid, true)?.reply.txid,
        };
        // Otherwise the holder of a token could erase its own name.
        let logged = txid.parse().ok().map(|txid| node.chain.logged(&txid)).transpose()?.flatten();
        let transaction = logged.and_then(|logged| logged.transaction);
        if transaction.as_ref().is_some_and(Notes::is_erasable) {
            owner?;
        }

        let api::Warned { reply, warning_list } = node.retention.forget(&txid, query.dry_run)?;
        let bucket = match transaction.as_ref().and_then(|it| it.file()) {
            Some(change) => node.ledger.bucket(&change.bucket)?,
            None => None,
        };
        let Some(bucket) = bucket else {
            return Ok(node.offsite.after_erasure(reply, query.dry_run, None).listing(warning_list).with_derived());
        };

        let name = wizefs_api::name::BucketName::new(bucket.record.name.as_str())?;
        let erased_in = ErasedIn { name: &name, is_deleted: bucket.record.closed };
        Ok(node.offsite.after_erasure(reply, query.dry_run, Some(erased_in)).listing(warning_list).with_derived())
    })
    .await
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct IntegrityQuery {
    /// Report the progress from time to time.
    progress: bool,
}

/// Reply with one document or, with `progress`, with progress lines and the document as the last line.
async fn integrity(State(node): State<Arc<Node>>, QueryParams(query): QueryParams<IntegrityQuery>) -> Response {
    if !query.progress {
        return answer(move || node.log.integrity(&mut |_| ControlFlow::Continue(()))).await;
    }
    lines::lines(move |lines| {
        let mut reported_at = Instant::now();
        let report = node.log.integrity(&mut |Replayed { done, total }| {
            if reported_at.elapsed() < PROGRESS_INTERVAL {
                return ControlFlow::Continue(());
            }
            reported_at = Instant::now();
            lines.line(&IntegrityLine::Progress { progress: Replayed { done, total } })?;
            lines.flush()
        })?;
        // If nobody reads the last line, there is nobody to inform.
        let _gone = lines.line(&report);
        Ok(())
    })
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct LooseQuery {
    /// Find all words of the pattern in any case, with or without accents, and also in the names of files that are gone.
    loose: bool,
}

async fn search(
    Asker(caller): Asker,
    State(node): State<Arc<Node>>,
    QueryParams(query): QueryParams<SearchQuery>,
    QueryParams(LooseQuery { loose }): QueryParams<LooseQuery>,
) -> Result<Response> {
    let bucket = query.bucket.as_deref().map(BucketName::new).transpose()?;
    if let Some(name) = &bucket {
        caller.require(&node.access, Need::ReadFiles, Some(name))?;
    }
    node.log.check_search(&query, loose)?;
    let behind = wait_for_queued(&node, bucket.map(|name| (name, BucketPath::ROOT))).await;

    if query.bucket.is_some() || !caller.is_filtered() {
        return Ok((behind, lines::lines(move |lines| node.log.search(&caller, &query, loose, lines))).into_response());
    }
    let reply = lines::lines(move |lines| {
        let mut result = Ok(());
        for name in node.catalog.bucket_names().into_iter().filter(|name| caller.can_read(&node.access, name)) {
            let in_one = SearchQuery { pattern: query.pattern.clone(), bucket: Some(name.to_string()) };
            // A locked bucket is named after the matches of the others.
            result = result.and(node.log.search(&caller, &in_one, loose, lines));
        }
        result
    });
    Ok((behind, reply).into_response())
}
