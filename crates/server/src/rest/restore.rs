//! `/v1` routes that bring back a file or folder as it was: in its bucket, or as a stream for another folder.

use crate::http::access::Asker;
use crate::http::body::{QueryParams, Sent};
use crate::http::openapi::{About, Changes, Routes, about};
use crate::http::target;
use axum::extract::State;
use axum::http::Uri;
use axum::response::{IntoResponse, Response};
use std::sync::Arc;
use wizefs_api::error::Result;
use wizefs_api::name::bucket_path;
use wizefs_api::{self as api, RestoreLine, RestoreQuery, lines};
use wizefs_fs::BucketPath;
use wizefs_node::Node;
use wizefs_storage::access::caller::Need;
use wizefs_storage::history::restore::{Export, Restore};

pub(super) fn routes() -> Routes {
    Routes::new()
        .post("/v1/buckets/{bucket}/restore", Need::WriteFiles, Changes::Bucket, restore, about_restore())
        .post("/v1/buckets/{bucket}/restore/{*path}", Need::WriteFiles, Changes::Bucket, restore, about_restore())
        .get("/v1/buckets/{bucket}/tree", Need::Read, tree, about_tree())
        .get("/v1/buckets/{bucket}/tree/{*path}", Need::Read, tree, about_tree())
}

fn about_restore() -> About {
    let about = about("Bring a file or folder back as it was; lines of progress come before the result");
    about.query::<RestoreQuery>().optional_body::<api::ChosenFiles>().lines::<RestoreLine>()
}

fn about_tree() -> About {
    let about = about("A file or folder as it was, as JSON lines; each line of the type data is followed by its bytes");
    about.query::<api::TreeQuery>().media(lines::MIXED)
}

fn chosen(query: &RestoreQuery, sent: &Sent) -> Result<Vec<BucketPath>> {
    if !query.deleted {
        return Ok(Vec::new());
    }
    sent.json_or_default::<api::ChosenFiles>()?.paths.iter().map(|path| bucket_path(&path.bytes())).collect()
}

/// If the client disconnects, the restore stops.
async fn restore(
    State(node): State<Arc<Node>>,
    Asker(caller): Asker,
    uri: Uri,
    QueryParams(query): QueryParams<RestoreQuery>,
    sent: Sent,
) -> Response {
    match target(&uri).and_then(|target| Ok((target, chosen(&query, &sent)?, query.checked()?))) {
        Ok(((name, path), chosen, query)) => lines::lines(move |lines| {
            let result = Restore {
                history: &node.history,
                caller: &caller,
                name: &name,
                path: &path,
                query: &query,
                chosen: &chosen,
            }
            .run(&mut |line| {
                lines.line(&line)?;
                lines.flush()
            })?;
            // The changes are made, even if nobody reads the last line.
            let _gone = lines.line(&api::Warned::of(result));
            Ok(())
        }),
        Err(error) => error.into_response(),
    }
}

async fn tree(
    State(node): State<Arc<Node>>,
    Asker(caller): Asker,
    uri: Uri,
    QueryParams(query): QueryParams<api::TreeQuery>,
) -> Response {
    let api::TreeQuery { at, exact, links, force, dry_run } = query;
    let query = RestoreQuery { at, exact, force, dry_run, ..RestoreQuery::default() };
    match target(&uri) {
        Ok((name, path)) => lines::mixed(move |lines| {
            Export::send(
                &Restore {
                    history: &node.history,
                    caller: &caller,
                    name: &name,
                    path: &path,
                    query: &query,
                    chosen: &[],
                },
                links,
                lines,
            )
        }),
        Err(error) => error.into_response(),
    }
}
