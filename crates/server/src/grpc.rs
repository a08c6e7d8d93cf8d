//! gRPC: the calls of the predecessor on the same node, streams for files of any size, reflection and health.
//!
//! Calls only translate, like the REST routes. A failure has the status of its row in [`wizefs_api::error`].

#[allow(clippy::all, clippy::too_many_lines, unreachable_pub, reason = "made by prost and tonic")]
pub mod generated;
mod service;

use crate::http::auth::{Guard, Refusal};
use crate::http::connections::reached;
use crate::http::{access, body};
use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{HeaderValue, header};
use axum::middleware::Next;
use axum::response::Response;
use generated::wize_fs_service_server::{SERVICE_NAME, WizeFsServiceServer};
use http_body_util::BodyExt;
use service::Service;
use std::io::ErrorKind;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tonic::codec::CompressionEncoding;
use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::service::Routes;
use tonic::{Code, Status};
use tonic_health::ServingStatus;
use tonic_health::server::HealthReporter;
use wizefs_api::error::{Error, Kind};
use wizefs_node::Node;
use wizefs_storage::access::caller::Need;

/// The description of the services, for reflection.
const DESCRIPTORS: &[u8] = include_bytes!("grpc/descriptors.bin");
/// Most bytes of content in one message to the node.
const MESSAGE_CONTENT: usize = 4 << 20;
/// Most bytes of content in one message from the node. Stock clients accept 4 MiB by default, including the other fields.
const REPLY_CONTENT: usize = MESSAGE_CONTENT - 1024;
/// Most bytes of one message: the content, and names.
const MESSAGE: usize = MESSAGE_CONTENT + (64 << 10);
/// How often the health service checks whether the node accepts writes.
const LOOK: Duration = Duration::from_secs(1);

/// The gRPC services, which refuse requests that a foreign web page caused. Also starts the task that reports the node's health.
///
/// # Errors
/// [`Kind::Internal`]: the description of the service cannot be read.
pub(crate) fn router(node: &Arc<Node>, guard: Arc<Guard>) -> Result<Router, Error> {
    let described = |e: tonic_reflection::server::Error| Error::new(Kind::Internal, format!("gRPC reflection: {e}"));
    let reflection = || {
        tonic_reflection::server::Builder::configure()
            .register_encoded_file_descriptor_set(DESCRIPTORS)
            .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
    };
    let service = WizeFsServiceServer::new(Service::new(Arc::clone(node)));
    let (reporter, health) = tonic_health::server::health_reporter();
    tokio::spawn(report_health(reporter, Arc::downgrade(node), node.runner.stopping()));
    // Replies are not compressed. Stock clients announce that they accept it, but gain nothing on the same machine.
    let service = service.accept_compressed(CompressionEncoding::Gzip).accept_compressed(CompressionEncoding::Deflate);
    let routes = Routes::new(service.max_decoding_message_size(MESSAGE))
        .add_service(health)
        .add_service(reflection().build_v1().map_err(described)?)
        // Stock clients still use this older version.
        .add_service(reflection().build_v1alpha().map_err(described)?);
    Ok(routes
        .into_axum_router()
        .layer(axum::middleware::from_fn(explain_limit))
        .layer(axum::middleware::map_request(async |request: Request| paced(request).map(unbroken)))
        .layer(axum::middleware::from_fn_with_state((Arc::clone(node), guard), check))
        .layer(axum::middleware::from_fn_with_state(Arc::clone(node), count)))
}

/// Report to clients of the health service whether the node accepts writes, as long as the node exists. When it stops, end their
/// watches, because the node would wait for them.
async fn report_health(
    mut reporter: HealthReporter,
    node: std::sync::Weak<Node>,
    mut stopping: tokio::sync::watch::Receiver<bool>,
) {
    let mut look = tokio::time::interval(LOOK);
    loop {
        tokio::select! {
            _ = look.tick() => {}
            () = reached(&mut stopping) => {
                for service in [SERVICE_NAME, ""] {
                    reporter.set_service_status(service, ServingStatus::NotServing).await;
                    reporter.clear_service_status(service).await;
                }
                return;
            }
        }
        let Some(node) = node.upgrade() else { return };
        let status = match node.inspector.problem() {
            None => ServingStatus::Serving,
            Some(_) => ServingStatus::NotServing,
        };
        // The empty name stands for the whole server. Probes ask for it.
        for service in [SERVICE_NAME, ""] {
            reporter.set_service_status(service, status).await;
        }
    }
}

/// Refuse requests that a foreign web page caused, that lack the token, or that arrive while the node stops.
async fn check(State((node, guard)): State<(Arc<Node>, Arc<Guard>)>, mut request: Request, next: Next) -> Response {
    // HTTP/2 names the host in `:authority`.
    if let Some(authority) = request.uri().authority()
        && let Ok(host) = HeaderValue::from_str(authority.as_str())
    {
        request.headers_mut().insert(header::HOST, host);
    }
    if let Some(why) = guard.foreign(request.headers()) {
        return status(&Error::new(Kind::Unauthorised, why)).into_http();
    }
    let caller = match guard.admit(&request, "grpc") {
        Ok(caller) => caller,
        Err(Refusal { error, asks_for_token: true }) => {
            return Status::unauthenticated(format!("{error}: send the metadata authorization: Bearer TOKEN"))
                .into_http();
        }
        Err(Refusal { error, .. }) => return status(&error).into_http(),
    };
    if let Err(error) = caller.require(&node.access, need_of(request.uri().path()), None) {
        return status(&error).into_http();
    }
    if node.runner.is_stopping() {
        return status(&Error::new(Kind::Stopping, "the node is stopping")).into_http();
    }
    request.extensions_mut().insert(caller.clone());
    let request = access::watch_upload(&node, &caller, request);
    access::watch(&node, &caller, caller.attributing(next.run(request)).await)
}

/// What an rpc requires. Those for files check the bucket of their message themselves.
fn need_of(path: &str) -> Need {
    match path.trim_start_matches('/').split_once('/') {
        Some((SERVICE_NAME, "Get" | "GetStream" | "Put" | "PutStream" | "Remove")) => Need::ReadSome,
        Some((service, _)) if service.starts_with("grpc.health.") || service.starts_with("grpc.reflection.") => {
            Need::Any
        }
        _ => Need::Owner,
    }
}

/// Count the reply by its gRPC status code.
async fn count(State(node): State<Arc<Node>>, request: Request, next: Next) -> Response {
    let (start, path) = (Instant::now(), request.uri().path().to_owned());
    let reply = next.run(request).await;
    // A successful call has its status after its messages, in the trailers.
    let code = Status::from_header_map(reply.headers()).map_or(Code::Ok, |status| status.code());
    let call = path.rsplit('/').next().unwrap_or_default();
    node.counters.answered("grpc", call, u16::try_from(i32::from(code)).unwrap_or_default(), start.elapsed());
    reply
}

/// Add a hint to the refusal of a message that is too large. tonic refuses it before a call sees it.
async fn explain_limit(request: Request, next: Next) -> Response {
    let reply = next.run(request).await;
    // For compressed messages, tonic uses another code. Our own refusals have a `wizefs-kind`.
    let is_too_large = |refused: &Status| match refused.code() {
        Code::OutOfRange => true,
        Code::ResourceExhausted => !refused.metadata().contains_key("wizefs-kind"),
        _ => false,
    };
    match Status::from_header_map(reply.headers()) {
        Some(refused) if is_too_large(&refused) => too_large().into_http(),
        _ => reply,
    }
}

/// Apply the time limits of REST uploads to files, because a client that sends nothing occupies an upload slot. Requests for
/// health and reflection may stay open.
fn paced(request: Request) -> Request {
    let is_ours = request.uri().path().trim_start_matches('/').starts_with(SERVICE_NAME);
    if is_ours { body::paced(request) } else { request }
}

/// tonic treats a request that its client cancelled as complete, so half a file would be stored as the whole. To prevent that,
/// wrap the error of such a body in a type that tonic does not recognise.
fn unbroken(body: Body) -> Body {
    Body::new(body.map_err(|e| {
        let kind = if body::is_too_slow(&e) { ErrorKind::TimedOut } else { ErrorKind::Other };
        std::io::Error::new(kind, format!("the request was interrupted: {e}"))
    }))
}

fn too_large() -> Status {
    let text = "a message contains at most 4 MiB; use PutStream and GetStream for larger files";
    let reported = status(&Error::new(Kind::TooLarge, text).hint("use PutStream or GetStream"));
    // The code that tonic itself uses for this.
    Status::with_metadata(Code::OutOfRange, reported.message(), reported.metadata().clone())
}

/// Convert a failure to a gRPC status: code and message, with the kind, exit code and hint as metadata.
fn status(error: &Error) -> Status {
    if error.kind.http() >= 500 {
        tracing::warn!(kind = error.kind.name(), "{error}");
    }
    let mut more = MetadataMap::new();
    let mut add_field = |name: &'static str, value: &str| {
        // Text that a header cannot hold is left out.
        if let Ok(value) = MetadataValue::try_from(value.as_bytes()) {
            more.insert(name, value);
        }
    };
    add_field("wizefs-kind", error.kind.name());
    add_field("wizefs-exit", &error.kind.exit().to_string());
    add_field("wizefs-hint", error.hint.as_deref().unwrap_or_default());
    Status::with_metadata(Code::from_i32(error.kind.grpc().into()), error.message.clone(), more)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_status_says_what_the_command_line_says() {
        let missing = status(&Error::new(Kind::FileMissing, "there is no ä in docs"));
        assert_eq!((missing.code(), missing.message()), (Code::NotFound, "there is no ä in docs"));
        let reported = |name: &str| missing.metadata().get(name).unwrap().to_str().unwrap();
        assert_eq!((reported("wizefs-kind"), reported("wizefs-exit")), ("file-missing", "11"));
        assert_eq!(reported("wizefs-hint"), "wizefs list ORIGIN shows the files");
        assert_eq!(status(&Error::new(Kind::Signal(2), "stopped")).code(), Code::Cancelled);
    }
}
