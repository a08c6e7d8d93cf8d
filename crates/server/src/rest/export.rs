//! Routes that send a package: as a zip archive, or as lines for the command, which writes it with its own rights.

use super::RouteState;
use crate::http::access::Asker;
use crate::http::body::{QueryParams, Sent};
use crate::http::openapi::{Changes, Routes, about};
use crate::http::{answer, download_results, segment, target};
use axum::Extension;
use axum::extract;
use axum::http::{HeaderValue, Method, Uri, header};
use axum::response::{IntoResponse, Response};
use std::io::{self, Write};
use std::sync::Arc;
use wizefs_api::Warns;
use wizefs_api::error::Result;
use wizefs_api::lines::{self, Lines};
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_api::{self as api, ExportQuery, PackageFile, PackageLine, Warned};
use wizefs_audit::export::Export;
use wizefs_audit::export::bag::unwritten;
use wizefs_datadir::passphrase::Secret;
use wizefs_evidence::package::sink::{Archive, Sink, check_passphrase};
use wizefs_fs::BucketPath;
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::caller::{Caller, Need};

const ZIP: &str = "application/zip";
/// The most bytes that one line announces, unless they come at once.
const BATCH_BYTES: usize = 64 * 1024;

/// What a client wants.
pub(super) struct Request {
    caller: Caller,
    name: BucketName,
    path: BucketPath,
    query: ExportQuery,
    passphrase: Option<Secret>,
}

type Shared = extract::State<Arc<Node>>;

pub(crate) fn routes() -> Routes {
    let exported =
        || about("Sign a package of evidence, and send it. A failure cuts it off").query::<ExportQuery>().media(ZIP);
    let offering = about("Make an address at which a package can be fetched once, without a token");
    Routes::new()
        .get("/v1/buckets/{bucket}/export", Need::Read, export, exported())
        .get("/v1/buckets/{bucket}/export/{*path}", Need::Read, export, exported())
        .post(
            "/v1/exports",
            Need::ReadSome,
            Changes::NoBucket,
            offer,
            offering.body::<api::NewExport>().reply::<api::ExportAddress>(),
        )
        .get(
            "/v1/downloads/exports/{id}",
            Need::Any,
            download,
            about("Fetch a package from such an address").media(ZIP),
        )
}

impl Request {
    fn export(&self, node: Arc<Node>) -> Result<Export> {
        Export::new(Arc::clone(&node.exporter), &self.caller, (&self.name, &self.path), &self.query)
    }

    /// `download` is the id of its address, under which the warnings can be fetched afterwards.
    async fn reply(self, node: Arc<Node>, download: Option<Vec<u8>>) -> Result<Response> {
        let (export, request) = blocking(move || Ok((self.export(node)?, self))).await?;
        if request.query.lines {
            return Ok(lines::mixed(move |lines| send_lines(&export, lines)));
        }
        let top = format!("{}-evidence", request.name);
        let disposition = HeaderValue::from_str(&format!("attachment; filename=\"{top}.zip\"")).ok();
        let mut reply = lines::streamed(ZIP, move |lines| {
            let passphrase = request.passphrase.as_ref().map(|secret| &secret[..]);
            let exported = export.write(&mut Archive::new(lines, &top, passphrase))?;
            download.inspect(|id| download_results::warn(id, exported.warnings()));
            Ok(())
        });
        reply.headers_mut().extend(disposition.map(|field| (header::CONTENT_DISPOSITION, field)));
        reply.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        Ok(reply)
    }
}

async fn export(
    extract::State(node): Shared,
    Asker(caller): Asker,
    method: Method,
    uri: Uri,
    QueryParams(query): QueryParams<ExportQuery>,
) -> Result<Response> {
    let (name, path) = target(&uri)?;
    let request = Request { caller, name, path, query, passphrase: None };
    // Nobody would get that package, so it is not signed.
    if method == Method::HEAD {
        blocking(move || request.export(node).map(drop)).await?;
        return Ok(lines::streamed(ZIP, |_| Ok(())));
    }
    request.reply(node, None).await
}

/// The export is checked now, because a browser cannot say why a download has failed.
async fn offer(
    extract::State(node): Shared,
    Extension(state): Extension<Arc<RouteState>>,
    Asker(caller): Asker,
    sent: Sent,
) -> Response {
    answer(move || {
        let api::NewExport { bucket, path, at, partial, trash, passphrase } = sent.json()?;
        caller.require(&node.access, Need::Read, Some(&bucket))?;
        let passphrase = passphrase.map(|text| Secret::new(text.into_bytes()));
        passphrase.iter().try_for_each(|secret| check_passphrase(secret))?;
        let query = ExportQuery { at, partial, trash, lines: false };
        let request =
            Request { caller: caller.clone(), name: bucket, path: bucket_path(&path.bytes())?, query, passphrase };
        let export = request.export(Arc::clone(&node))?;
        export.read_contents()?;
        let id = state.exports.add(&caller, request)?;
        Ok(api::ExportAddress {
            v: api::V,
            url: format!("/v1/downloads/exports/{id}"),
            differs: export.differences().0.first().filter(|_| export.is_present).map(BucketPath::to_string),
            home: export.unasked_home(),
            leaves_out_trash: export.leaves_out_trash()?,
        })
    })
    .await
}

async fn download(
    extract::State(node): Shared,
    Extension(state): Extension<Arc<RouteState>>,
    uri: Uri,
) -> Result<Response> {
    let id = segment(&uri, 3);
    let (request, caller) = state.exports.take(&node, &id)?;
    let reply = async { caller.attributing(request.reply(Arc::clone(&node), Some(id.clone()))).await.into_response() };
    Ok(download_results::track(&node, &caller, &id, reply).await)
}

fn send_lines(export: &Export, lines: &mut Lines) -> Result<()> {
    let mut sink = LineSink { lines, batch: Vec::new() };
    sink.line(&PackageLine::Start { bytes: export.bytes }).map_err(unwritten)?;
    let exported = export.write(&mut sink)?;
    sink.line(&PackageLine::Done(Box::new(Warned::of(exported)))).map_err(unwritten)
}

struct LineSink<'a> {
    lines: &'a mut Lines,
    /// Rows of the tables come one by one.
    batch: Vec<u8>,
}

impl LineSink<'_> {
    fn line(&mut self, line: &PackageLine) -> io::Result<()> {
        if self.lines.line(line).is_break() { Err(io::ErrorKind::BrokenPipe.into()) } else { Ok(()) }
    }
}

impl Sink for LineSink<'_> {
    fn begin(&mut self, file: &PackageFile) -> io::Result<()> {
        self.finish()?;
        self.line(&PackageLine::File(file.clone()))
    }

    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.batch.extend_from_slice(bytes);
        if self.batch.len() < BATCH_BYTES { Ok(()) } else { self.finish() }
    }

    fn finish(&mut self) -> io::Result<()> {
        self.line(&PackageLine::Data { size: self.batch.len() as u64 })?;
        self.lines.write_all(&self.batch)?;
        self.batch.clear();
        Ok(())
    }
}
