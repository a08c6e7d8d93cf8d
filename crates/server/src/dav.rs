//! WebDAV at `/dav/ORIGIN`, for machines that cannot mount.
//!
//! The crate dav-server uses the same calls of the node as all other routes. Reads are compared with the ledger and writes are
//! recorded, whether or not the bucket is mounted.

mod access;
mod conditions;
mod dates;
mod entry;
mod file;
mod locks;
mod remote_copy;
mod request;
mod tree;

use crate::http::access::caller_of;
use crate::http::body::{self, Upload};
use crate::http::content;
use crate::http::forward::{Home, Sender, at_home};
use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse, Response};
use dav_server::davpath::DavPath;
use dav_server::fs::{
    DavDirEntry, DavFile, DavFileSystem, DavMetaData, DavProp, FsError, FsFuture, FsStream, OpenOptions, ReadDirMeta,
};
use dav_server::{DavHandler, DavMethod, DavMethodSet};
use entry::{Meta, Named};
use futures_util::future::ready;
use futures_util::{FutureExt, StreamExt};
use request::{Purpose, Transfer};
use std::sync::Arc;
use tree::Tree;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_api::response::failure;
use wizefs_fs::{BucketPath, FoundKind};
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::{Action, Caller};
use wizefs_storage::files::conditions::Conditions;

/// The start of all WebDAV paths.
const PREFIX: &str = "/dav";

/// The handler with the locks of clients. All listeners share it, so that a lock holds for every client.
pub(crate) struct State {
    handler: DavHandler,
    locks: locks::Locks,
}

impl Default for State {
    fn default() -> State {
        let mut methods = DavMethodSet::WEBDAV_RW;
        // A file is stored as a whole.
        methods.remove(DavMethod::Patch);
        let locks = locks::Locks::default();
        let handler = DavHandler::builder()
            .strip_prefix(PREFIX)
            .methods(methods)
            .locksystem(Box::new(locks.clone()))
            .autoindex(false)
            .build_handler();
        State { handler, locks }
    }
}

impl State {
    /// Whether a client has locked a path, or anything below it.
    pub(crate) fn is_locked(&self, name: &BucketName, path: &BucketPath) -> bool {
        // No client can lock a path that WebDAV cannot name.
        let place = DavPath::new(&format!("/{name}/{}", wizefs_api::url::segments(path.as_bytes())));
        place.is_ok_and(|place| self.locks.touch(&place))
    }
}

/// Whether this is a WebDAV request.
pub(crate) fn is_dav(path: &str) -> bool {
    path == PREFIX || path.starts_with("/dav/")
}

/// Handle a WebDAV request, at the home of the bucket that it changes.
pub(crate) async fn serve(node: Arc<Node>, dav: &State, sender: Sender, request: Request) -> Result<Response> {
    let caller = caller_of(request.extensions())?.clone();
    if let Err(error) = request::expect_allowed(&node, &caller, &request) {
        return Ok(crate::http::gate::refuse(request, error).await);
    }

    let here = |request| answer(Arc::clone(&node), dav, caller, sender, request).map(IntoResponse::into_response);
    match request::changed_bucket(&request) {
        Some(bucket) => at_home(&node, sender, &bucket, request, here).await,
        None => Ok(here(request).await),
    }
}

/// Refuse requests that lead out of a bucket, or would create, move or delete one, before the crate handles them. To delete a
/// folder, the crate deletes the files in it first, so a bucket would be empty before the refusal.
async fn answer(
    node: Arc<Node>,
    dav: &State,
    caller: Caller,
    sender: Sender,
    mut request: Request,
) -> Result<Response> {
    let (method, place) = (request.method().clone(), request::place(request.uri())?);
    let changes = !matches!(method.as_str(), "GET" | "HEAD" | "OPTIONS" | "PROPFIND" | "LOCK" | "UNLOCK");
    if changes && request::is_top(&place) {
        return Err(Error::new(Kind::Unauthorised, "WebDAV cannot create, move or delete buckets"));
    }
    conditions::readable(request.headers_mut())?;
    // The crate's own check of a folder needs a listing of everything in it, and stack for each level.
    request.headers_mut().remove("x-litmus");
    let mut purpose = Purpose::of(&method);
    let mut tops = vec![place.clone()];
    let mut modified_ns: Option<i64> = None;
    match method.as_str() {
        "GET" | "HEAD" => {
            if let Some(reply) = download(&node, &caller, &place, request.headers()).await? {
                return Ok(if method == Method::HEAD { reply.map(|_| Body::empty()) } else { reply });
            }
        }
        "PUT" => match body::unfit(request.headers()) {
            Some(why) => return Ok(Upload::of_body(request.into_body()).refuse_as(why).await),
            None => request = request::measured(request),
        },
        "COPY" | "MOVE" => {
            let transfer = Transfer::of(&mut request, &place)?;
            if transfer.leaves_its_bucket() {
                let error = Error::new(Kind::Unsupported, "a file cannot be moved to another bucket; copy it instead");
                return Ok(failure(&error, StatusCode::BAD_GATEWAY));
            }
            if let Sender::Peer = sender {
                node.catalog.refuse_private(&transfer.to.0)?;
            }
            if transfer.from.0 != transfer.to.0
                && let Some(home) = Home::of(&node, &caller, &transfer.to.0).await?
            {
                return remote_copy::copy(node, caller, home, transfer, request.headers()).await;
            }
            tops.push(transfer.target());
            let (node, caller) = (Arc::clone(&node), caller.clone());
            purpose = blocking(move || transfer.purpose(&node, &caller)).await?;
        }
        "DELETE" if request::is_deep(request.headers()) => {
            request = request::harmless(request).await?.map(Body::from);
            let (node, caller, (name, path)) =
                (Arc::clone(&node), caller.clone(), Place::of(place.as_bytes())?.inside()?);
            purpose = blocking(move || Purpose::of_delete(&node, &caller, &name, &path)).await?;
        }
        "PROPPATCH" => {
            let patch = request::harmless(request).await?;
            modified_ns = dates::requested(patch.body())?;
            request = patch.map(Body::from);
        }
        _ => request = request::harmless(request).await?.map(Body::from),
    }
    check_account(&node, &caller, (&method, request.headers()), &place).await?;
    let conditions = crate::http::ranges::conditions(request.headers());
    let buckets = Buckets { node: Arc::clone(&node), caller: caller.clone(), purpose, tops, conditions };
    let config = DavHandler::builder().filesystem(Box::new(buckets));
    let mut reply = dav.handler.handle_with(config, request).await.map(Body::new);
    *reply.status_mut() = status(&method, reply.status());
    // The crate announces that it writes parts of files, which a bucket does not.
    if let Some(classes) = reply.headers_mut().get_mut("dav") {
        *classes = HeaderValue::from_static("1,2,3");
    }
    let Some(time_ns) = modified_ns else { return Ok(reply) };
    let (name, path) = Place::of(place.as_bytes())?.inside()?;
    dates::apply(node, caller, name, path, time_ns, reply).await
}

/// Refuse what the crate would do without a call of the node, or whose refusal it would take for an empty folder.
async fn check_account(
    node: &Arc<Node>,
    caller: &Caller,
    (method, headers): (&Method, &HeaderMap),
    place: &BucketPath,
) -> Result<()> {
    let (true, Ok(Place::In(name, path))) = (caller.has_account(), Place::of(place.as_bytes())) else { return Ok(()) };
    let (node, caller, method, is_deep) = (Arc::clone(node), caller.clone(), method.clone(), request::is_deep(headers));
    blocking(move || {
        let action = match method.as_str() {
            "LOCK" | "UNLOCK" | "PROPPATCH" => Action::Write,
            "PROPFIND" if is_deep && node.files.kind_at(&name, &path)? == Some(FoundKind::Directory) => Action::Read,
            _ => Action::Look,
        };
        node.access.check_access(&caller, &name, &path, action)
    })
    .await
}

/// The status of a reply, where that of the crate is wrong.
fn status(method: &Method, given: StatusCode) -> StatusCode {
    match (method.as_str(), given) {
        // An interrupted body is the fault of the client, not of a server behind this one.
        ("PUT", StatusCode::BAD_GATEWAY) => StatusCode::BAD_REQUEST,
        // RFC 4918, 9.1: a folder is not listed with everything below it.
        ("PROPFIND", StatusCode::NOT_IMPLEMENTED) => StatusCode::FORBIDDEN,
        ("PUT", StatusCode::PAYLOAD_TOO_LARGE) => StatusCode::PRECONDITION_FAILED,
        (_, StatusCode::LOOP_DETECTED) => StatusCode::LOCKED,
        (_, StatusCode::URI_TOO_LONG) => StatusCode::UNAUTHORIZED,
        (_, given) => given,
    }
}

/// A file is sent like every download, in checked pieces. `None` if there is no file.
async fn download(
    node: &Arc<Node>,
    caller: &Caller,
    place: &BucketPath,
    headers: &HeaderMap,
) -> Result<Option<Response>> {
    let Ok((name, path)) = Place::of(place.as_bytes()).and_then(Place::inside) else { return Ok(None) };
    match content::reply(Arc::clone(node), caller, name, path, headers, false).await {
        Err(error) if error.kind == Kind::NotAFile => Ok(None),
        sent => sent.map(Some),
    }
}

/// What a WebDAV path refers to.
enum Place {
    /// The folder of all buckets.
    Top,
    In(BucketName, BucketPath),
}

impl Place {
    fn of(bytes: &[u8]) -> Result<Place> {
        let bytes = bytes.strip_prefix(b"/").unwrap_or(bytes);
        let bytes = bytes.strip_suffix(b"/").unwrap_or(bytes);
        if bytes.is_empty() {
            return Ok(Place::Top);
        }
        let cut = bytes.iter().position(|byte| *byte == b'/').unwrap_or(bytes.len());
        let name = BucketName::new(&String::from_utf8_lossy(&bytes[..cut]))?;
        Ok(Place::In(name, bucket_path(bytes.get(cut + 1..).unwrap_or_default())?))
    }

    /// A path in a bucket, below its root, which may be changed.
    fn inside(self) -> Result<(BucketName, BucketPath)> {
        match self {
            Place::In(name, path) if !path.is_root() => Ok((name, path)),
            _ => Err(Error::new(Kind::Unauthorised, "that is not a path in a bucket")),
        }
    }
}

/// The same for a path of the WebDAV crate.
fn inside(path: &DavPath) -> Result<(BucketName, BucketPath), FsError> {
    Place::of(path.as_bytes()).and_then(Place::inside).map_err(|error| dav_error(&error))
}

/// Convert a failure to an error of the WebDAV crate.
fn dav_error(error: &Error) -> FsError {
    match error.kind {
        // An invalid name does not exist. If it were to be created, the other checks of its path refuse it.
        Kind::FileMissing | Kind::BucketUnknown | Kind::BucketName | Kind::BadPath => FsError::NotFound,
        Kind::FileExists => FsError::Exists,
        Kind::NoSpace => FsError::InsufficientStorage,
        Kind::Unsupported | Kind::NotAFile | Kind::Refused | Kind::Unauthorised => FsError::Forbidden,
        // The crate has no errors for these; the reply gets the right status.
        Kind::Precondition => FsError::TooLarge,
        Kind::Busy => FsError::LoopDetected,
        Kind::Passphrase => FsError::PathTooLong,
        _ if error.is_denied => FsError::Forbidden,
        _ => {
            tracing::warn!("a WebDAV request failed: {error}");
            FsError::GeneralFailure
        }
    }
}

/// The crate walks through folders by recursion. Some thousand nested ones would use up the stack and end the process. So
/// folders deeper than this, below the requested one, are not entered.
const MOST_LEVELS: usize = 128;

/// All buckets as one file system with a folder for each, for one request.
#[derive(Clone)]
struct Buckets {
    node: Arc<Node>,
    caller: Caller,
    purpose: Purpose,
    /// The path of the request.
    tops: Vec<BucketPath>,
    /// The crate checks these only before an upload.
    conditions: Conditions,
}

impl Buckets {
    /// Run a call of the node on a worker thread.
    fn run<'a, T: Send + 'static>(
        &self,
        work: impl FnOnce(&Node, &Caller) -> Result<T, FsError> + Send + 'static,
    ) -> FsFuture<'a, T> {
        let (node, caller) = (Arc::clone(&self.node), self.caller.clone());
        async move {
            match blocking(move || Ok(work(&node, &caller))).await {
                Ok(result) => result,
                Err(error) => Err(dav_error(&error)),
            }
        }
        .boxed()
    }

    /// Whether a folder is deeper than the crate may go.
    fn is_too_deep(&self, folder: &DavPath) -> bool {
        let parts = |bytes: &[u8]| bytes.split(|byte| *byte == b'/').filter(|part| !part.is_empty()).count();
        let folder = folder.as_bytes();
        let above = |top: &&BucketPath| folder.strip_prefix(b"/").unwrap_or(folder).starts_with(top.as_bytes());
        let top = self.tops.iter().filter(above).map(|top| parts(top.as_bytes())).max();
        parts(folder) > top.unwrap_or_default() + MOST_LEVELS
    }

    /// Whether the crate must take this path for a file, so that it leaves the whole folder to one call of [`Tree`].
    fn is_whole(&self, path: &DavPath) -> bool {
        let path = path.as_bytes();
        let path = path.strip_prefix(b"/").unwrap_or(path);
        let path = path.strip_suffix(b"/").unwrap_or(path);
        matches!(self.purpose, Purpose::Replace | Purpose::Delete) && self.tops.iter().any(|top| top.as_bytes() == path)
    }

    /// Whether entity tags need quotes: as a property they do, but in headers the crate adds them itself.
    fn quotes_tags(&self) -> bool {
        matches!(self.purpose, Purpose::Properties)
    }

    /// Run a call that changes one path in a bucket.
    fn change<'a>(
        &self,
        path: &DavPath,
        work: impl FnOnce(&Node, &Caller, &BucketName, &BucketPath) -> Result<()> + Send + 'static,
    ) -> FsFuture<'a, ()> {
        let place = inside(path);
        self.run(move |node, caller| {
            let (name, path) = place?;
            work(node, caller, &name, &path).map_err(|error| dav_error(&error))
        })
    }

    /// Run a call with a source and a target.
    fn between<'a>(
        &self,
        from: &DavPath,
        to: &DavPath,
        work: impl FnOnce(Tree<'_>, Tree<'_>) -> Result<()> + Send + 'static,
    ) -> FsFuture<'a, ()> {
        let (from, to) = (inside(from), inside(to));
        self.run(move |node, caller| {
            let (from, to) = (from?, to?);
            work(Tree::at(node, caller, &from.0, &from.1), Tree::at(node, caller, &to.0, &to.1))
                .map_err(|error| dav_error(&error))
        })
    }
}

impl DavFileSystem for Buckets {
    fn open<'a>(&'a self, path: &'a DavPath, mut options: OpenOptions) -> FsFuture<'a, Box<dyn DavFile>> {
        async move {
            let (name, path) = inside(path)?;
            if matches!(self.purpose, Purpose::Lock) {
                // RFC 4918 7.3: a locked name has a file from the beginning. The crate only opens it.
                options.create_new = true;
                let mut file = file::Writing::start(
                    Arc::clone(&self.node),
                    self.caller.clone(),
                    name,
                    path,
                    &options,
                    self.conditions.clone(),
                )
                .await?;
                file.flush().await?;
                return Ok(file);
            }
            if options.write || options.append {
                // An upload replaces the file completely; parts of files cannot be written this way.
                if options.append || !options.truncate {
                    return Err(FsError::NotImplemented);
                }
                return file::Writing::start(
                    Arc::clone(&self.node),
                    self.caller.clone(),
                    name,
                    path,
                    &options,
                    self.conditions.clone(),
                )
                .await;
            }
            file::Reading::open(Arc::clone(&self.node), self.caller.clone(), name, path).await
        }
        .boxed()
    }

    fn read_dir<'a>(&'a self, path: &'a DavPath, _: ReadDirMeta) -> FsFuture<'a, FsStream<Box<dyn DavDirEntry>>> {
        if self.is_too_deep(path) {
            return ready(Err(FsError::Forbidden)).boxed();
        }
        let (place, quoted) = (Place::of(path.as_bytes()), self.quotes_tags());
        let listed = self.run(move |node, caller| {
            let entries = match place.map_err(|error| dav_error(&error))? {
                Place::Top => node
                    .catalog
                    .bucket_names()
                    .into_iter()
                    .filter(|name| caller.can_read(&node.access, name))
                    .map(|name| Named::bucket(name.as_str()))
                    .collect(),
                Place::In(name, path) => {
                    let listed = node.files.list(caller, &name, &path).map_err(|error| dav_error(&error))?;
                    listed.entries.iter().filter_map(|entry| Named::of(entry, quoted)).collect::<Vec<_>>()
                }
            };
            Ok(entries)
        });
        async move {
            let entries = listed.await?.into_iter().map(|entry| Ok(Box::new(entry) as Box<dyn DavDirEntry>));
            Ok(futures_util::stream::iter(entries).boxed() as FsStream<Box<dyn DavDirEntry>>)
        }
        .boxed()
    }

    fn metadata<'a>(&'a self, path: &'a DavPath) -> FsFuture<'a, Box<dyn DavMetaData>> {
        let (place, quoted) = (Place::of(path.as_bytes()), self.quotes_tags());
        let is_whole = self.is_whole(path);
        self.run(move |node, caller| {
            let meta = match place.map_err(|error| dav_error(&error))? {
                Place::Top => Meta::folder(),
                // The field `If` can name any path.
                Place::In(name, _) if !caller.can_read(&node.access, &name) => return Err(FsError::NotFound),
                Place::In(name, path) => {
                    let entry = node.files.entry_at(caller, &name, &path).map_err(|error| dav_error(&error))?;
                    Meta::of(&entry, quoted).ok_or(FsError::NotFound)?
                }
            };
            Ok(Box::new(if is_whole { meta.into_file() } else { meta }) as Box<dyn DavMetaData>)
        })
    }

    fn create_dir<'a>(&'a self, path: &'a DavPath) -> FsFuture<'a, ()> {
        self.change(path, |node, caller, name, path| node.files.make_dir(caller, name, path))
    }

    fn remove_dir<'a>(&'a self, path: &'a DavPath) -> FsFuture<'a, ()> {
        self.change(path, |node, caller, name, path| node.files.remove_dir(caller, name, path))
    }

    fn remove_file<'a>(&'a self, path: &'a DavPath) -> FsFuture<'a, ()> {
        match self.purpose {
            // The crate removes the destination first. It must stay until its replacement is complete.
            Purpose::Replace => ready(Ok(())).boxed(),
            _ => self.change(path, |node, caller, name, path| Tree::at(node, caller, name, path).remove()),
        }
    }

    fn rename<'a>(&'a self, from: &'a DavPath, to: &'a DavPath) -> FsFuture<'a, ()> {
        self.between(from, to, |from, to| from.move_to(to))
    }

    fn copy<'a>(&'a self, from: &'a DavPath, to: &'a DavPath) -> FsFuture<'a, ()> {
        self.between(from, to, |from, to| from.copy_to(to))
    }

    /// Properties cannot be changed, so every change is refused.
    fn patch_props<'a>(
        &'a self,
        _: &'a DavPath,
        patch: Vec<(bool, DavProp)>,
    ) -> FsFuture<'a, Vec<(StatusCode, DavProp)>> {
        let refused = patch.into_iter().map(|(_, property)| (StatusCode::FORBIDDEN, property));
        ready(Ok(refused.collect())).boxed()
    }

    fn get_quota(&self) -> FsFuture<'_, (u64, Option<u64>)> {
        let is_top = self.tops.iter().all(BucketPath::is_root);
        self.run(move |node, caller| {
            let buckets = node.buckets.buckets().map_err(|error| dav_error(&error))?;
            let used = buckets
                .iter()
                .filter(|bucket| caller.can_read(&node.access, &bucket.origin))
                .map(|bucket| bucket.bytes)
                .sum::<u64>();
            let (free, _) = node.inspector.free_space().map_err(|error| dav_error(&error))?;
            // The free space. The crate subtracts the used space, for which it takes the size of anything except the root.
            Ok((used, Some(if is_top { used.saturating_add(free) } else { free })))
        })
    }
}
