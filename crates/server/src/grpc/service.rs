//! The calls: names and contents in, a blocking call of the node on a worker thread, `OK` out.

use super::generated::wize_fs_service_server::WizeFsService;
use super::generated::{
    FilesystemRequest, FilesystemResponse, GetRequest, GetResponse, PutRequest, PutResponse, RemoveRequest,
    RemoveResponse,
};
use super::{MESSAGE_CONTENT, REPLY_CONTENT, status, too_large};
use crate::http::access::caller_of;
use crate::http::forward::Home;
use crate::http::places::place;
use crate::http::{body, content_stream};
use axum::body::Body;
use axum::http::Method;
use bytes::Bytes;
use futures_util::stream::{self, BoxStream};
use futures_util::{StreamExt, TryStreamExt};
use parking_lot::Mutex;
use std::io::Read;
use std::ops::ControlFlow;
use std::sync::Arc;
use tokio_util::io::{StreamReader, SyncIoBridge};
use tonic::{Code, Request, Response, Status, Streaming};
use wizefs_admin::lifecycle::delete::Deletion;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_fs::{BucketPath, Verified};
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::caller::{Caller, Need};
use wizefs_storage::files::PutOptions;
use wizefs_storage::files::conditions::Conditions;
use wizefs_storage::files::reading::Recorded;

/// The message of a successful call.
const OK: &str = "OK";
/// The error for a stream that names several files.
const OTHER: &str = "a later message names a different file than the first one";

/// The service of a node.
pub(super) struct Service {
    node: Arc<Node>,
}

type Reply<T> = Result<Response<T>, Status>;

type Content = BoxStream<'static, std::io::Result<Bytes>>;

/// What a call does to a file.
enum Change {
    Put(Content),
    Remove,
}

impl Service {
    pub(super) fn new(node: Arc<Node>) -> Service {
        Service { node }
    }

    async fn call<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Node) -> Result<T> + Send + 'static,
    ) -> Result<T, Status> {
        let node = Arc::clone(&self.node);
        blocking(move || work(&node)).await.map_err(|error| status(&error))
    }

    /// Change a bucket as this machine has it.
    async fn on_bucket(
        &self,
        request: Request<FilesystemRequest>,
        work: impl FnOnce(&Node, BucketName) -> Result<()> + Send + 'static,
    ) -> Reply<FilesystemResponse> {
        let origin = request.into_inner().origin;
        self.call(move |node| work(node, BucketName::new(&origin)?)).await?;
        Ok(Response::new(FilesystemResponse { executed: true, message: OK.to_owned() }))
    }

    /// Change a file at the home of its bucket. Returns the id of the transaction.
    async fn change(&self, caller: &Caller, origin: &str, filename: &str, change: Change) -> Result<String> {
        let (name, path) = target(origin, filename)?;
        caller.require(&self.node.access, Need::WriteFiles, Some(&name))?;
        let route = format!("/v1/buckets/{name}/files/{}", api::url::segments(path.as_bytes()));
        let (node, caller) = (Arc::clone(&self.node), caller.clone());
        // No route has an empty path, so this node refuses it.
        let home = Home::of(&node, &caller, &name).await?.filter(|_| !path.is_root());
        let txid = match (home, change) {
            (Some(home), Change::Put(content)) => {
                home.call::<api::Stored>(Method::PUT, &route, Body::from_stream(content)).await?.txid
            }
            (Some(home), Change::Remove) => {
                home.call::<api::Changed>(Method::DELETE, &route, Body::empty()).await?.txid
            }
            (None, Change::Put(content)) => {
                let _place = place(&caller).await?;
                let mut content = SyncIoBridge::new(StreamReader::new(content));
                blocking(move || {
                    node.files.put(&caller, &Conditions::default(), &name, &path, PutOptions::default(), &mut content)
                })
                .await?
                .txid
            }
            (None, Change::Remove) => {
                blocking(move || node.files.remove(&caller, &Conditions::default(), &name, &path)).await?.txid
            }
        };
        Ok(txid.unwrap_or_default())
    }

    async fn store(&self, caller: &Caller, origin: &str, filename: &str, content: Content) -> Reply<PutResponse> {
        let txid = self.change(caller, origin, filename, Change::Put(content)).await.map_err(|error| status(&error))?;
        Ok(Response::new(PutResponse { executed: true, message: OK.to_owned(), txid }))
    }

    async fn fetch(&self, request: Request<GetRequest>) -> Result<(Recorded, Verified), Status> {
        let caller = caller_in(&request)?;
        let GetRequest { filename, origin } = request.into_inner();
        let fetched = self.call(move |node| {
            let (name, path) = target(&origin, &filename)?;
            caller.require(&node.access, Need::ReadFiles, Some(&name))?;
            node.files.get_for(&caller, &name, &path)
        });
        fetched.await
    }
}

fn caller_in<T>(request: &Request<T>) -> Result<Caller, Status> {
    caller_of(request.extensions()).cloned().map_err(|error| status(&error))
}

fn target(origin: &str, filename: &str) -> Result<(BucketName, BucketPath)> {
    Ok((BucketName::new(origin)?, bucket_path(filename.as_bytes())?))
}

#[tonic::async_trait]
impl WizeFsService for Service {
    async fn create(&self, request: Request<FilesystemRequest>) -> Reply<FilesystemResponse> {
        let create = |node: &Node, origin| {
            let request = api::Create::new(origin);
            node.lifecycle.create(&request, &mut |_| ControlFlow::Continue(())).map(drop)
        };
        self.on_bucket(request, create).await
    }

    async fn delete(&self, request: Request<FilesystemRequest>) -> Reply<FilesystemResponse> {
        self.on_bucket(request, |node, name| node.offsite.delete_bucket(&name, Deletion::default()).map(drop)).await
    }

    async fn mount(&self, request: Request<FilesystemRequest>) -> Reply<FilesystemResponse> {
        let how = api::MountRequest::default();
        self.on_bucket(request, move |node, name| node.mounts.mount_with_defaults(&name, &how).map(drop)).await
    }

    async fn unmount(&self, request: Request<FilesystemRequest>) -> Reply<FilesystemResponse> {
        self.on_bucket(request, |node, name| node.mounts.unmount(&name, false).map(drop)).await
    }

    async fn put(&self, request: Request<PutRequest>) -> Reply<PutResponse> {
        let caller = caller_in(&request)?;
        let PutRequest { filename, content, origin } = request.into_inner();
        if content.len() > MESSAGE_CONTENT {
            return Err(too_large());
        }
        self.store(&caller, &origin, &filename, stream::iter([Ok(content)]).boxed()).await
    }

    async fn put_stream(&self, request: Request<Streaming<PutRequest>>) -> Reply<PutResponse> {
        let caller = caller_in(&request)?;
        let mut parts = request.into_inner();
        let first = parts.message().await.map_err(|e| broken_off(&e))?;
        let Some(first) = first else {
            return Err(Status::invalid_argument("the first message must name the file"));
        };
        let PutRequest { filename, content, origin } = first;
        let is_other = names_other(&origin, &filename);
        let fault = Arc::new(Mutex::new(None));
        let note = Arc::clone(&fault);
        // If a stream breaks off, or continues with another file, the reader fails, and nothing is stored.
        let rest = parts.map(move |part| {
            let refused = match part {
                Ok(part) if is_other(&part) => status(&Error::new(Kind::Usage, OTHER).without_hint()),
                Ok(part) => return Ok(part.content),
                Err(e) => broken_off(&e),
            };
            let failed = std::io::Error::other(refused.message().to_owned());
            *note.lock() = Some(refused);
            Err(failed)
        });
        let all = stream::iter([Ok(content)]).chain(rest);
        let stored = self.store(&caller, &origin, &filename, all.boxed()).await;
        let fault = fault.lock().take();
        fault.map_or(stored, Err)
    }

    async fn get(&self, request: Request<GetRequest>) -> Reply<GetResponse> {
        let (Recorded { stored, .. }, file) = self.fetch(request).await?;
        if stored.size > REPLY_CONTENT as u64 {
            return Err(too_large());
        }
        let read = move || {
            let mut content = Vec::new();
            file.reader().read_to_end(&mut content).map(|_| Bytes::from(content))
        };
        let content = tokio::task::spawn_blocking(read).await.map_err(std::io::Error::other).flatten()?;
        Ok(Response::new(part(content, stored.txid.unwrap_or_default())))
    }

    type GetStreamStream = BoxStream<'static, Result<GetResponse, Status>>;

    async fn get_stream(&self, request: Request<GetRequest>) -> Reply<Self::GetStreamStream> {
        let (Recorded { stored, .. }, file) = self.fetch(request).await?;
        let txid = stored.txid.unwrap_or_default();
        let (size, first) = (stored.size, part(Bytes::new(), txid.clone()));
        let parts = content_stream::rest(file.all())
            .map_ok(move |piece| part(piece, txid.clone()))
            .map_err(|error| status(&error));
        // An empty file also has one message, so that the client learns that it exists.
        let empty = stream::iter((size == 0).then_some(Ok(first)));
        Ok(Response::new(empty.chain(parts).boxed()))
    }

    async fn remove(&self, request: Request<RemoveRequest>) -> Reply<RemoveResponse> {
        let caller = caller_in(&request)?;
        let RemoveRequest { filename, origin } = request.into_inner();
        let txid = self.change(&caller, &origin, &filename, Change::Remove).await.map_err(|error| status(&error))?;
        Ok(Response::new(RemoveResponse { executed: true, message: OK.to_owned(), txid }))
    }
}

/// Why a stream ended early.
fn broken_off(e: &Status) -> Status {
    match e.code() {
        Code::OutOfRange => too_large(),
        _ => status(&body::broken_off(e, e.message())),
    }
}

/// Whether a message names a different file than the first message. Later messages need not name one.
fn names_other(origin: &str, filename: &str) -> impl Fn(&PutRequest) -> bool + Send + 'static + use<> {
    let first = (origin.to_owned(), filename.to_owned());
    move |part| {
        (!part.origin.is_empty() && part.origin != first.0) || (!part.filename.is_empty() && part.filename != first.1)
    }
}

fn part(content: Bytes, txid: String) -> GetResponse {
    GetResponse { executed: true, message: OK.to_owned(), content, txid }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_is_of_one_file() {
        fn check(origin: &str, filename: &str, expect: bool) {
            let part = PutRequest { origin: origin.into(), filename: filename.into(), ..PutRequest::default() };
            assert_eq!(names_other("docs", "a")(&part), expect, "{origin} {filename}");
        }
        check("", "", false);
        check("docs", "a", false);
        check("docs", "b", true);
        check("work", "a", true);
    }
}
