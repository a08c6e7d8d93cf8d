//! Passes requests that change the files of a bucket to the node that is its home.

use crate::error::{Error, Kind, Result};
use crate::features::dav;
use crate::http::body::Upload;
use crate::http::{blocking, rest_of, segment};
use crate::name::BucketName;
use crate::node::Node;
use crate::node::cluster::Cluster;
use crate::node::copies::Copies;
use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, Method, Uri, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use std::sync::Arc;

/// Fields about the connection with the client, or about the client's rights on this node.
const OWN_FIELDS: [header::HeaderName; 8] = [
    header::AUTHORIZATION,
    header::CONNECTION,
    header::COOKIE,
    header::EXPECT,
    header::HOST,
    header::TRANSFER_ENCODING,
    header::UPGRADE,
    header::TE,
];

/// The routes for requests that other nodes pass on. They are not passed on again.
pub(crate) fn home_router(node: &Arc<Node>) -> Router {
    let others = |State(node): State<Arc<Node>>, request: Request| dav::serve(node, request);
    let routes = super::files::routes().router().fallback(others);
    routes.layer(from_fn_with_state(Arc::clone(node), unless_private)).with_state(Arc::clone(node))
}

/// Refuse requests of other nodes about the messages of this one.
async fn unless_private(State(node): State<Arc<Node>>, request: Request, next: Next) -> Result<Response> {
    let source = rest_of(request.uri(), if dav::is_dav(request.uri().path()) { 1 } else { 2 });
    let target = dav::destination(request.headers()).map(|path| path.as_bytes().to_vec()).unwrap_or_default();
    for place in [source, target] {
        let bucket = place.split(|byte| *byte == b'/').find(|part| !part.is_empty()).unwrap_or_default();
        if let Ok(name) = BucketName::new(&String::from_utf8_lossy(bucket))
            && let Err(error) = node.refuse_private(&name)
        {
            return Upload::of_body(request.into_body()).refuse(error).await;
        }
    }
    Ok(next.run(request).await)
}

/// The bucket whose files a request changes.
fn changed_bucket(method: &Method, uri: &Uri) -> Option<BucketName> {
    if matches!(method.as_str(), "GET" | "HEAD" | "OPTIONS" | "PROPFIND") {
        return None;
    }
    let is_v1 = uri.path().starts_with("/v1/buckets/")
        && matches!(&*segment(uri, 3), b"files" | b"accept")
        && !segment(uri, 2).is_empty();
    let place = match () {
        () if is_v1 => 2,
        () if dav::is_dav(uri.path()) => 1,
        () => return None,
    };
    BucketName::new(&String::from_utf8_lossy(&segment(uri, place))).ok()
}

/// Answer a request at the home of its bucket, or return it if this node can serve it.
///
/// # Errors
/// The reply of the home, or that it is not reachable.
pub(super) async fn pass_on(node: &Arc<Node>, request: Request) -> std::result::Result<Request, Response> {
    let Some(name) = changed_bucket(request.method(), request.uri()) else { return Ok(request) };
    if !Cluster::of(node).has_others() {
        return Ok(request);
    }
    let home = {
        let (node, name) = (Arc::clone(node), name.clone());
        blocking(move || Cluster::of(&node).home_elsewhere(&name)).await
    };
    match home {
        Ok(None) => Ok(request),
        Ok(Some((number, home))) => {
            let reply = send(node, number, request).await.map_err(|error| away(&error, &name, &home));
            match reply {
                Ok(reply) if reply.status().is_success() => {
                    let node = Arc::clone(node);
                    // The client may read the file here next.
                    let seen = blocking(move || Copies::of(&node).expect_update(&name)).await;
                    Err(seen.map_or_else(IntoResponse::into_response, |()| reply))
                }
                Ok(reply) => Err(reply),
                Err(error) => Err(error.into_response()),
            }
        }
        Err(error) => Err(error.into_response()),
    }
}

fn away(error: &Error, name: &BucketName, home: &str) -> Error {
    if error.kind != Kind::Unreachable {
        return error.clone();
    }
    let text = format!("{name} is changed on {home}, which is not reachable: nothing was changed");
    Error::new(Kind::Unreachable, text)
        .hint(format!("try again when it is back; if {home} is gone for good: wizefs hand {name} NODE --force"))
}

async fn send(node: &Arc<Node>, home: u64, request: Request) -> Result<Response> {
    let (mut parts, body) = request.into_parts();
    let path = parts.uri.path_and_query().map_or("/", |path| path.as_str());
    let uri = format!("https://wizefs.invalid/peer/home{path}").parse::<Uri>();
    parts.uri = uri.map_err(|e| Error::new(Kind::Usage, format!("the address of the request is malformed: {e}")))?;
    remove_own(&mut parts.headers);
    parts.version = axum::http::Version::HTTP_2;
    let reply = Cluster::of(node).links().forward(home, Request::from_parts(parts, body)).await?;
    let (mut parts, body) = reply.into_parts();
    remove_own(&mut parts.headers);
    parts.version = axum::http::Version::default();
    Ok(Response::from_parts(parts, Body::new(body)))
}

fn remove_own(fields: &mut HeaderMap) {
    OWN_FIELDS.iter().for_each(|name| drop(fields.remove(name)));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_changes_of_files_are_passed_on() {
        let check = |method: &str, uri: &str, expect: Option<&str>| {
            let found = changed_bucket(&method.parse().unwrap(), &uri.parse().unwrap());
            assert_eq!(found.map(|name| name.to_string()).as_deref(), expect, "{method} {uri}");
        };
        check("PUT", "/v1/buckets/docs/files/a/b?mode=420", Some("docs"));
        check("GET", "/v1/buckets/docs/files/a", None);
        check("DELETE", "/v1/buckets/docs", None);
        check("POST", "/v1/buckets/docs/mount", None);
        check("MOVE", "/dav/docs/a", Some("docs"));
        check("PROPFIND", "/dav/docs/", None);
        check("MKCOL", "/dav/", None);
        check("POST", "/v1/stop", None);
    }
}
