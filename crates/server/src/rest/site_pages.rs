//! Published sites as browsers get them.
//!
//! The host name of a request chooses the site. Files are found as GitHub Pages finds them. Nothing else of the node can be
//! reached under such a name, and a site can neither read another one nor leave anything in the browser that outlives it.

use super::tokens;
use crate::http::content;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};
use percent_encoding::percent_decode_str;
use std::ffi::OsStr;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, is_left_out};
use wizefs_api::url::segments;
use wizefs_api::{PUBLIC_TOKENS, SiteNote};
use wizefs_fs::{BucketPath, FoundKind};
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;
use wizefs_sites::is_public;
use wizefs_sites::redirects::Route;
use wizefs_storage::access::Caller;
use wizefs_web::AGENT;

/// What a page may do: load everything from its own site, and nothing from elsewhere.
const POLICY: &str = "default-src 'self' 'unsafe-inline' 'unsafe-eval' data: blob:; form-action 'self'; base-uri 'self'; \
    frame-ancestors 'self'";
/// These fields separate sites from each other. A site cannot weaken them.
const FIELDS: [(HeaderName, &str); 5] = [
    (header::CONTENT_SECURITY_POLICY, POLICY),
    (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (header::REFERRER_POLICY, "same-origin"),
    (HeaderName::from_static("cross-origin-opener-policy"), "same-origin"),
    (HeaderName::from_static("cross-origin-resource-policy"), "same-origin"),
];
/// Fields about the file in the bucket, which visitors do not get.
const PRIVATE: [&str; 4] = ["content-disposition", "wizefs-verified", "wizefs-stored", "wizefs-mode"];
/// The field that tells `wizefs follow` why there is no page.
pub const WHY: &str = "wizefs-page";
/// Its value if the host name is not that of a site.
pub const NO_SITE: &str = "no-site";

/// The reply to a request for the site of this name; `None` if the host name is not that of a site.
pub(crate) async fn serve(node: Arc<Node>, site: Option<String>, request: Request) -> Response {
    let mut reply = match refused(&node, &request) {
        Some((status, why)) => plain(status, why),
        None => match request.uri().path().strip_prefix(PUBLIC_TOKENS).map(str::to_owned) {
            Some(id) => tokens::public(node, id).await,
            None => page(node, site, request).await,
        },
    };
    let head = reply.headers_mut();
    PRIVATE.iter().for_each(|name| drop(head.remove(*name)));
    for (name, value) in FIELDS {
        head.insert(name, HeaderValue::from_static(value));
    }
    reply
}

fn plain(status: StatusCode, text: &str) -> Response {
    let head = [(header::CONTENT_TYPE, "text/plain; charset=utf-8"), (header::CACHE_CONTROL, "no-cache")];
    (status, head, format!("{text}\n")).into_response()
}

/// Why a request gets no page.
fn refused(node: &Node, request: &Request) -> Option<(StatusCode, &'static str)> {
    let field = |name: &str| request.headers().get(name).map_or("", |value| value.to_str().unwrap_or("?"));
    if ![Method::GET, Method::HEAD].contains(request.method()) {
        return Some((StatusCode::METHOD_NOT_ALLOWED, "A site can only be read."));
    }
    if node.runner.is_stopping() {
        return Some((StatusCode::SERVICE_UNAVAILABLE, "The node is stopping."));
    }
    if field("service-worker") == "script" {
        return Some((StatusCode::FORBIDDEN, "A site cannot install a service worker, because that would outlive it."));
    }
    let is_own = matches!(field("sec-fetch-site"), "" | "none" | "same-origin");
    let is_visit = field("sec-fetch-mode") == "navigate" && field("sec-fetch-dest") == "document";
    (!is_own && !is_visit).then_some((StatusCode::FORBIDDEN, "Other sites may only link to this one."))
}

async fn page(node: Arc<Node>, site: Option<String>, mut request: Request) -> Response {
    let name = site.and_then(|site| BucketName::new(&site).ok());
    let Some((name, note)) = name.and_then(|name| node.sites.served_site(&name).map(|note| (name, note))) else {
        return ([(WHY, NO_SITE)], plain(StatusCode::NOT_FOUND, "There is no site of this name here.")).into_response();
    };
    // RFC 9110, 14.2: ranges are only defined for GET.
    if request.method() == Method::HEAD {
        request.headers_mut().remove(header::RANGE);
    }
    let found = {
        let (node, name, uri, head) =
            (Arc::clone(&node), name.clone(), request.uri().clone(), request.headers().clone());
        blocking(move || {
            let page = find(&node, &name, &note, &uri, &head)?;
            let is_other = matches!(&page, Page::File(path, _) if node.sites.has_other_encoding(&name, path));
            Ok((page, is_other))
        })
        .await
    };
    let has_other_encoding = found.as_ref().is_ok_and(|(_, is_other)| *is_other);
    let reply = match found.map(|(page, _)| page) {
        Ok(Page::File(path, StatusCode::OK)) => {
            content::reply(node, Caller::node(), name, path, request.headers(), false).await
        }
        Ok(Page::File(path, status)) => {
            let reply = content::reply(node, Caller::node(), name, path, &HeaderMap::new(), false).await;
            reply.map(|mut reply| {
                *reply.status_mut() = status;
                reply.headers_mut().remove(header::ETAG);
                reply.headers_mut().remove(header::LAST_MODIFIED);
                reply
            })
        }
        Ok(Page::Elsewhere(to, status)) => match HeaderValue::try_from(to.into_bytes()) {
            Ok(to) => Ok((status, [(header::LOCATION, to)]).into_response()),
            Err(_) => Ok(plain(StatusCode::NOT_FOUND, "There is no such page.")),
        },
        Ok(Page::Missing) => Ok(plain(StatusCode::NOT_FOUND, "There is no such page.")),
        Err(error) => Err(error),
    };
    reply.map_or_else(|error| failed(&error), |reply| if has_other_encoding { without_charset(reply) } else { reply })
}

/// Let the browser find the encoding in the file.
fn without_charset(mut reply: Response) -> Response {
    let bare = |media: &HeaderValue| HeaderValue::from_str(media.to_str().ok()?.strip_suffix("; charset=utf-8")?).ok();
    if let Some(media) = reply.headers().get(header::CONTENT_TYPE).and_then(bare) {
        reply.headers_mut().insert(header::CONTENT_TYPE, media);
    }
    reply
}

/// Visitors do not learn what the owner must know.
fn failed(error: &Error) -> Response {
    match error.kind {
        Kind::FileMissing | Kind::NotAFile | Kind::BucketUnknown => {
            plain(StatusCode::NOT_FOUND, "There is no such page.")
        }
        Kind::Precondition => plain(StatusCode::PRECONDITION_FAILED, "The page has changed."),
        Kind::Busy | Kind::Overloaded | Kind::Stopping => {
            plain(StatusCode::SERVICE_UNAVAILABLE, "The page is being changed. Try again in a moment.")
        }
        Kind::Damaged => {
            tracing::warn!("a page of a site is damaged: {error}");
            let mut reply = plain(StatusCode::INTERNAL_SERVER_ERROR, "The page is damaged where it is kept.");
            reply.headers_mut().insert(WHY, HeaderValue::from_static("damaged"));
            reply
        }
        _ => {
            tracing::warn!(kind = error.kind.name(), "a page of a site cannot be sent: {error}");
            plain(
                StatusCode::INTERNAL_SERVER_ERROR,
                "The page cannot be sent, because something is wrong with the site.",
            )
        }
    }
}

/// What a site has for a request.
enum Page {
    File(BucketPath, StatusCode),
    Elsewhere(String, StatusCode),
    Missing,
}

fn find(node: &Node, name: &BucketName, note: &SiteNote, uri: &Uri, head: &HeaderMap) -> Result<Page> {
    let query = uri.query().map_or(String::new(), |query| format!("?{query}"));
    let asked: Vec<u8> = percent_decode_str(uri.path()).collect();
    let route = node.sites.rules(name).lookup(uri.path(), uri.query().unwrap_or_default());
    // `wizefs follow` needs each file as it is.
    let is_follower = head.get(header::USER_AGENT).is_some_and(|agent| agent.as_bytes().starts_with(AGENT.as_bytes()));
    let is_shadowed = route.as_ref().is_some_and(|route| route.is_forced) && !is_follower;
    for spelling in spellings(asked).into_iter().filter(|_| !is_shadowed) {
        if let Some(page) = own_page(node, name, note, &spelling, &query)? {
            return Ok(page);
        }
    }
    if let Some(to) = neighbour(node, note, uri.path(), head) {
        return Ok(Page::Elsewhere(to + &query, StatusCode::FOUND));
    }
    if let Some(Route { to, status, .. }) = route {
        let status = StatusCode::from_u16(status).unwrap_or(StatusCode::FOUND);
        if status.is_redirection() {
            return Ok(Page::Elsewhere(to, status));
        }
        let shown: Vec<u8> = percent_decode_str(to.split(['?', '#']).next().unwrap_or_default()).collect();
        for shown in [shown.clone(), [&shown, &b"/"[..]].concat()] {
            if let Some(Page::File(path, _)) = own_page(node, name, note, &shown, "")? {
                return Ok(Page::File(path, status));
            }
        }
    }
    Ok(match own_page(node, name, note, b"/404.html", "")? {
        Some(Page::File(path, _)) => Page::File(path, StatusCode::NOT_FOUND),
        _ => Page::Missing,
    })
}

/// The path as it was asked for, and then in the other Unicode forms, because a folder from a Mac may have other names than the
/// links to it.
fn spellings(asked: Vec<u8>) -> Vec<Vec<u8>> {
    let others = match std::str::from_utf8(&asked) {
        Ok(text) if !text.is_ascii() => vec![
            ComposingNormalizerBorrowed::new_nfc().normalize(text).into_owned().into_bytes(),
            DecomposingNormalizerBorrowed::new_nfd().normalize(text).into_owned().into_bytes(),
        ],
        _ => Vec::new(),
    };
    let others = others.into_iter().filter(|other| *other != asked).collect::<Vec<_>>();
    std::iter::once(asked).chain(others).collect()
}

/// The file for a decoded path: itself, `P.html`, or `P/index.html`, for which `P` leads to `P/`.
fn own_page(node: &Node, name: &BucketName, note: &SiteNote, asked: &[u8], query: &str) -> Result<Option<Page>> {
    let bare = asked.strip_prefix(b"/").unwrap_or(asked);
    let path = BucketPath::new(bare.strip_suffix(b"/").unwrap_or(bare)).ok().filter(|path| !is_hidden(path));
    let Some(path) = path else { return Ok(None) };
    let is_file = |path: &BucketPath| -> Result<bool> {
        // What `publish` and `follow` have copied is meant for everybody.
        Ok(node.files.kind_at(name, path)? == Some(FoundKind::File)
            && (note.filled || is_public_file(node, name, path)?))
    };
    let is_folder = path.is_root() || asked.ends_with(b"/");
    if !is_folder {
        let page = BucketPath::new([path.as_bytes(), b".html"].concat()).ok();
        for file in [Some(path.clone()), page].into_iter().flatten() {
            if is_file(&file)? {
                return Ok(Some(Page::File(file, StatusCode::OK)));
            }
        }
    }
    match path.join(OsStr::new("index.html")) {
        Ok(index) if is_file(&index)? => Ok(Some(match is_folder {
            true => Page::File(index, StatusCode::OK),
            false => Page::Elsewhere(format!("/{}/{query}", segments(path.as_bytes())), StatusCode::MOVED_PERMANENTLY),
        })),
        _ => Ok(None),
    }
}

/// Whether the permissions of a file and of its folders let everybody read it. The top folder was published by name.
fn is_public_file(node: &Node, name: &BucketName, file: &BucketPath) -> Result<bool> {
    let bucket = node.buckets.bucket(name)?;
    let fs = bucket.fs()?;
    let upwards = std::iter::successors(Some(file.clone()), |path| Some(path.split_last()?.0));
    for path in upwards.take_while(|path| !path.is_root()) {
        let found = fs.inspect(&path)?;
        if !found.is_some_and(|found| is_public(found.mode, found.kind == FoundKind::Directory)) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Whether visitors never get this file: a bucket of the user may contain `.git` or `.env`.
fn is_hidden(path: &BucketPath) -> bool {
    path.components().any(|part| is_left_out(part.as_encoded_bytes()))
}

/// Where `/~NAME/PATH` leads: to the neighbour NAME of the node on which the site was published.
fn neighbour(node: &Node, note: &SiteNote, path: &str, head: &HeaderMap) -> Option<String> {
    let rest = path.strip_prefix("/~")?;
    let (name, path) = rest.split_once('/').unwrap_or((rest, ""));
    let name = BucketName::new(name).ok().filter(BucketName::is_host_name)?;
    let host = head.get(header::HOST)?.to_str().ok()?;
    let here = |name: &BucketName| Some(format!("//{name}.{}/{path}", host.split_once('.')?.1));
    if note.from.is_none() {
        return node.sites.served_site(&name).and_then(|_| here(&name));
    }
    let (scheme, above) = note.around.as_deref()?.split_once("://")?;
    let there = format!("{scheme}://{name}.{above}");
    match node.sites.copy_of(&there) {
        Some(copy) => here(&copy),
        None => Some(there + path),
    }
}
