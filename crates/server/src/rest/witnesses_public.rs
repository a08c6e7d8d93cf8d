//! The routes of C2SP `tlog-witness`, at the address for everybody.

use crate::http::body;
use axum::extract::Request;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use std::sync::Arc;
use std::time::Instant;
use wizefs_api::error::{Error, Result};
use wizefs_audit::witnesses::logs::PATH;
use wizefs_audit::witnesses::public::{Answer, MAX_REQUEST, WORKERS, refusal};
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;

/// Answer a request, and count it.
pub(crate) async fn serve_public(node: Arc<Node>, request: Request) -> Response {
    let (start, method) = (Instant::now(), request.method().clone());
    let (status, text) = route(Arc::clone(&node), request).await.unwrap_or_else(|error: Error| {
        // The message may name files of this machine.
        tracing::warn!(%error, "cannot be a witness");
        refusal(StatusCode::INTERNAL_SERVER_ERROR, "this witness does not work")
    });
    node.counters.answered("site", method.as_str(), status.as_u16(), start.elapsed());
    let media = if status == StatusCode::CONFLICT { "text/x.tlog.size" } else { "text/plain; charset=utf-8" };
    let head = [
        (header::CONTENT_TYPE, media),
        (header::CACHE_CONTROL, "no-store"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    (status, head, text).into_response()
}

type Work = Box<dyn FnOnce(&Node) -> Result<Answer> + Send>;

async fn route(node: Arc<Node>, request: Request) -> Result<Answer> {
    let below = request.uri().path().strip_prefix(PATH).unwrap_or_default().to_owned();
    let id = below.strip_suffix("/checkpoint").and_then(|id| id.strip_prefix('/'));
    let id = id.filter(|id| id.len() == 64 && id.bytes().all(|byte| byte.is_ascii_hexdigit())).map(str::to_owned);
    let work: Work = match (request.method().as_str(), id) {
        ("GET" | "HEAD", Some(id)) => Box::new(move |node| node.witnesses.last_cosigned(&id)),
        ("POST", _) if below == "/add-checkpoint" => {
            let sent = axum::body::to_bytes(body::paced(request).into_body(), MAX_REQUEST).await;
            let Some(text) = sent.ok().and_then(|bytes| String::from_utf8(bytes.into()).ok()) else {
                return Ok(refusal(StatusCode::BAD_REQUEST, "a request is text of at most 128 KiB"));
            };
            Box::new(move |node| {
                let answer = node.witnesses.add_checkpoint(&text)?;
                // A rescued cosigner must know what it has signed.
                if answer.0.is_success() {
                    node.offsite.secure_briefly();
                }
                Ok(answer)
            })
        }
        _ if below == "/add-checkpoint" => return Ok(refusal(StatusCode::METHOD_NOT_ALLOWED, "use POST")),
        _ => return Ok(refusal(StatusCode::NOT_FOUND, "there is nothing here")),
    };
    // The place goes with the work, which continues if the client hangs up.
    let place = WORKERS.acquire().await;
    blocking(move || (work(&node), place).0).await
}
