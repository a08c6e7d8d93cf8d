//! The side of C2SP `tlog-witness` that answers, at the address for everybody.

use super::Witnesses;
use super::logs::{PATH, id_of};
use crate::error::{Error, Result};
use crate::features::offsite::Offsite;
use crate::http::{blocking, body};
use crate::node::Node;
use crate::{api, config};
use axum::extract::Request;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use std::sync::Arc;
use std::time::Instant;
use tokio::sync::Semaphore;
use wizefs_ledger::{Checkpoint, ConsistencyFile, Hash, Vkey};

/// The largest request, in bytes. C2SP `signed-note` demands room for 16 signatures of 5 kB, in base64.
const MAX_REQUEST: usize = 128 << 10;
/// The threads that strangers may keep busy.
static WORKERS: Semaphore = Semaphore::const_new(4);

type Answer = (StatusCode, String);

fn refusal(status: StatusCode, why: &str) -> Answer {
    (status, format!("{why}\n"))
}

fn unknown_log() -> Answer {
    refusal(StatusCode::NOT_FOUND, "this log is not known here")
}

/// Whether a request is for this node as a witness.
pub(crate) fn is_public(path: &str) -> bool {
    path.strip_prefix(PATH).is_some_and(|rest| rest.starts_with('/'))
}

/// Answer a request, and count it.
pub(crate) async fn serve_public(node: Arc<Node>, request: Request) -> Response {
    let (start, method) = (Instant::now(), request.method().clone());
    let (status, text) = route(Arc::clone(&node), request).await.unwrap_or_else(|error: Error| {
        // The message may name files of this machine.
        tracing::warn!(%error, "cannot be a witness");
        refusal(StatusCode::INTERNAL_SERVER_ERROR, "this witness does not work")
    });
    node.counters().answered("site", method.as_str(), status.as_u16(), start.elapsed());
    let media = if status == StatusCode::CONFLICT { "text/x.tlog.size" } else { "text/plain; charset=utf-8" };
    let head = [
        (header::CONTENT_TYPE, media),
        (header::CACHE_CONTROL, "no-store"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    (status, head, text).into_response()
}

async fn route(node: Arc<Node>, request: Request) -> Result<Answer> {
    let below = request.uri().path().strip_prefix(PATH).unwrap_or_default().to_owned();
    let id = below.strip_suffix("/checkpoint").and_then(|id| id.strip_prefix('/'));
    let id = id.filter(|id| id.len() == 64 && id.bytes().all(|byte| byte.is_ascii_hexdigit())).map(str::to_owned);
    let work: Box<dyn FnOnce(Witnesses<'_>) -> Result<Answer> + Send> = match (request.method().as_str(), id) {
        ("GET" | "HEAD", Some(id)) => Box::new(move |witnesses| witnesses.last_cosigned(&id)),
        ("POST", _) if below == "/add-checkpoint" => {
            let sent = axum::body::to_bytes(body::paced(request).into_body(), MAX_REQUEST).await;
            let Some(text) = sent.ok().and_then(|bytes| String::from_utf8(bytes.into()).ok()) else {
                return Ok(refusal(StatusCode::BAD_REQUEST, "a request is text of at most 128 KiB"));
            };
            Box::new(move |witnesses| {
                let answer = witnesses.add_checkpoint(&text)?;
                // A rescued cosigner must know what it has signed.
                if answer.0.is_success() {
                    Offsite::of(witnesses.node).secure_briefly();
                }
                Ok(answer)
            })
        }
        _ if below == "/add-checkpoint" => return Ok(refusal(StatusCode::METHOD_NOT_ALLOWED, "use POST")),
        _ => return Ok(refusal(StatusCode::NOT_FOUND, "there is nothing here")),
    };
    // The place goes with the work, which continues if the client hangs up.
    let place = WORKERS.acquire().await;
    blocking(move || (work(Witnesses::of(&node)), place).0).await
}

impl Witnesses<'_> {
    fn last_cosigned(&self, id: &str) -> Result<Answer> {
        let note = self.log(id)?.filter(|log| !log.is_ended).and_then(|log| log.checkpoint);
        Ok(note.map_or_else(unknown_log, |note| (StatusCode::OK, note)))
    }

    /// Cosign a checkpoint if it continues the last one of its log.
    fn add_checkpoint(&self, text: &str) -> Result<Answer> {
        let parsed = ConsistencyFile::parse(text).ok();
        let Some((new, request)) =
            parsed.and_then(|request| Some((Checkpoint::unchecked(&request.checkpoint).ok()?, request)))
        else {
            return Ok(refusal(StatusCode::BAD_REQUEST, "the request is malformed"));
        };
        let id = id_of(&new.origin);
        let _cosigning = self.state.cosigning.lock();
        let Some(mut log) = self.log(&id)?.filter(|log| !log.is_ended) else { return Ok(unknown_log()) };
        let key = Vkey::parse(&log.log).filter(|key| Checkpoint::verify(&request.checkpoint, key).is_ok());
        let Some(key) = key else {
            return Ok(refusal(StatusCode::FORBIDDEN, "the key of this log has not signed the checkpoint"));
        };
        // The extension lines are cosigned too.
        let body = format!("{}\n", request.checkpoint.rsplit_once("\n\n").unwrap_or_default().0);
        if request.old > new.size || body.contains("\n\n") {
            return Ok(refusal(
                StatusCode::BAD_REQUEST,
                "the old size is too large, or the checkpoint has an empty line",
            ));
        }
        let seen = log.seen()?;
        let old = seen.clone().unwrap_or_else(|| Checkpoint { size: 0, ..new.clone() });
        if request.old != old.size {
            return Ok((StatusCode::CONFLICT, format!("{}\n", old.size)));
        }
        if new.size == 0 && new.root != Hash::of(&[]) {
            return Ok(refusal(StatusCode::UNPROCESSABLE_ENTITY, "an empty log has another root"));
        }
        if request.check(&old).is_err() {
            // Anybody can send wrong hashes. So such a request must not take the place of two roots for one size.
            let is_evidence = if new.size == old.size { new != old } else { !self.conflict_path(&id).exists() };
            if let Some(cosigned) = log.checkpoint.as_ref().filter(|_| is_evidence) {
                config::save(&self.conflict_path(&id), format!("{cosigned}\n{text}").as_bytes(), 0o600)?;
            }
            return Ok(refusal(StatusCode::UNPROCESSABLE_ENTITY, "the checkpoint does not continue the last one"));
        }
        // The time is rounded up, because the checkpoint existed by then.
        let line = self.key_for(&log)?.cosign(&log.cosigner, &body, api::now_us().div_ceil(1_000_000));
        if seen.as_ref() != Some(&new) {
            let own = format!("\u{2014} {} ", key.name);
            let signatures: String =
                request.checkpoint[body.len()..].split_inclusive('\n').filter(|line| line.starts_with(&own)).collect();
            log.checkpoint = Some(format!("{body}\n{signatures}{line}"));
            self.save_log(&id, &log)?;
        }
        Ok((StatusCode::OK, line))
    }
}
