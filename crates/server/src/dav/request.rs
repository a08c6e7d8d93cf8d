//! Checks what a WebDAV request asks for, before crate dav-server handles it.

use super::tree::Tree;
use super::{PREFIX, Place, is_dav};
use crate::http::body::Sent;
use crate::http::rest_of;
use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, Method, Uri, header};
use futures_util::StreamExt;
use std::io;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_api::url::segments;
use wizefs_fs::{BucketPath, FoundKind};
use wizefs_node::Node;
use wizefs_storage::access::caller::{Caller, Need};

/// Facts about the request that the crate does not pass on to its calls.
#[derive(Debug, Clone)]
pub(super) enum Purpose {
    /// PROPFIND: entity tags are properties, and need quotes.
    Properties,
    /// LOCK: if nothing is there, an empty file is created.
    Lock,
    /// COPY or MOVE: the destination is replaced as a whole, or kept.
    Replace,
    /// DELETE of a folder with everything in it.
    Delete,
    /// Everything else.
    Other,
}

impl Purpose {
    pub(super) fn of(method: &Method) -> Purpose {
        match method.as_str() {
            "PROPFIND" => Purpose::Properties,
            "LOCK" => Purpose::Lock,
            _ => Purpose::Other,
        }
    }

    /// # Errors
    /// As [`Tree::expect_removable`].
    pub(super) fn of_delete(node: &Node, caller: &Caller, name: &BucketName, path: &BucketPath) -> Result<Purpose> {
        match node.files.kind_at(name, path) {
            Ok(Some(FoundKind::Directory)) => {
                Tree::at(node, caller, name, path).expect_removable().map(|()| Purpose::Delete)
            }
            _ => Ok(Purpose::Other),
        }
    }
}

/// Whether a folder is meant with its contents.
pub(super) fn is_deep(headers: &HeaderMap) -> bool {
    headers.get("depth").is_none_or(|depth| depth != "0")
}

/// The path in the folder of all buckets, decoded once and checked like every path.
pub(super) fn place(uri: &Uri) -> Result<BucketPath> {
    bucket_path(&rest_of(uri, 1))
}

/// Whether it is the folder of buckets, or a bucket itself.
pub(super) fn is_top(place: &BucketPath) -> bool {
    place.components().count() < 2
}

/// The bucket whose home serves a request. Locks count as changes, because the home must know them. A COPY is served at the home of
/// its source, because only that node has the newest content.
pub(super) fn changed_bucket(request: &Request) -> Option<BucketName> {
    if matches!(request.method().as_str(), "GET" | "HEAD" | "OPTIONS" | "PROPFIND") {
        return None;
    }
    match Place::of(place(request.uri()).ok()?.as_bytes()).ok()? {
        Place::Top => None,
        Place::In(name, _) => Some(name),
    }
}

/// Refuse a request that its caller may not make, or a change with a query, which would be ignored. This comes before it is forwarded to a home.
pub(super) fn expect_allowed(node: &Node, caller: &Caller, request: &Request) -> Result<()> {
    let method = request.method().as_str();
    let need = match method {
        "GET" | "HEAD" | "OPTIONS" | "PROPFIND" | "COPY" => Need::ReadFiles,
        "PUT" | "MKCOL" | "MOVE" | "DELETE" | "PROPPATCH" | "LOCK" | "UNLOCK" => Need::WriteFiles,
        _ => Need::Owner,
    };
    let expect = |need: Need, place: BucketPath| match Place::of(place.as_bytes())? {
        Place::In(name, _) => caller.require(&node.access, need, Some(&name)),
        Place::Top if need == Need::ReadFiles => caller.require(&node.access, Need::ReadSome, None),
        Place::Top => caller.require(&node.access, Need::Owner, None),
    };

    expect(need, place(request.uri())?)?;
    let has_query = request.uri().query().is_some_and(|query| !query.is_empty());
    if has_query && changed_bucket(request).is_some() {
        return Err(Error::new(Kind::Usage, "WebDAV takes no parameters, so nothing was done").without_hint());
    }
    if matches!(method, "COPY" | "MOVE") { expect(Need::WriteFiles, destination(request.headers())?) } else { Ok(()) }
}

/// A COPY or MOVE.
#[derive(Debug)]
pub(super) struct Transfer {
    pub(super) from: (BucketName, BucketPath),
    pub(super) to: (BucketName, BucketPath),
    target: BucketPath,
    is_copy: bool,
    /// Whether a folder is meant with its contents.
    is_deep: bool,
    may_overwrite: bool,
}

impl Transfer {
    /// The request for the file or folder at `source`. It continues with the checked destination, so that the crate cannot read
    /// a different one from it.
    ///
    /// # Errors
    /// [`Kind::Usage`], [`Kind::BadPath`], [`Kind::BucketName`]; [`Kind::Unauthorised`] for a destination that is not in a
    /// bucket, or is in the source or around it.
    pub(super) fn of(request: &mut Request, source: &BucketPath) -> Result<Transfer> {
        let target = destination(request.headers())?;
        if is_within(source, &target) || is_within(&target, source) {
            let text = format!("{source} and {target} are the same, or one contains the other");
            return Err(Error::new(Kind::Unauthorised, text));
        }
        let checked = HeaderValue::from_str(&format!("{PREFIX}/{}", segments(target.as_bytes())));
        let checked = checked.map_err(|e| Error::new(Kind::Internal, format!("a path in a header: {e}")))?;
        request.headers_mut().insert("destination", checked);
        let (from, to) = (Place::of(source.as_bytes())?.inside()?, Place::of(target.as_bytes())?.inside()?);
        let (is_copy, is_deep) = (request.method().as_str() == "COPY", is_deep(request.headers()));
        let may_overwrite = request.headers().get("overwrite").is_none_or(|overwrite| overwrite != "F");
        Ok(Transfer { from, to, target, is_copy, is_deep, may_overwrite })
    }

    /// The destination, in the folder of all buckets.
    pub(super) fn target(&self) -> BucketPath {
        self.target.clone()
    }

    /// Whether it is a MOVE to another bucket, which is another file system.
    pub(super) fn leaves_its_bucket(&self) -> bool {
        !self.is_copy && self.from.0 != self.to.0
    }

    /// Refuse what could be done only in part, before anything changes. The crate reports all other problems of source and
    /// destination.
    ///
    /// # Errors
    /// [`Kind::NotAFile`] for a destination that WebDAV does not have; as [`Tree::expect_intact`] and [`Tree::expect_removable`].
    pub(super) fn purpose(self, node: &Node, caller: &Caller) -> Result<Purpose> {
        let kind =
            |(name, path): &(BucketName, BucketPath)| node.files.entry_at(caller, name, path).map(|entry| entry.kind);
        let (source, target) = (kind(&self.from), kind(&self.to));
        match (source.as_deref(), target.as_deref()) {
            (_, Ok(kind)) if !matches!(kind, "file" | "directory") => {
                let text = format!("{}/{} is neither a file nor a folder", self.to.0, self.to.1);
                return Err(Error::new(Kind::NotAFile, text));
            }
            (Ok("directory"), _) if !self.is_deep => return Ok(Purpose::Other),
            (_, Ok(_)) if !self.may_overwrite => {}
            (Ok("file"), Ok("file") | Err(_)) => {}
            (Ok("file" | "directory"), target) => {
                if target.is_ok() {
                    Tree::at(node, caller, &self.to.0, &self.to.1).expect_removable()?;
                }
                if self.is_copy {
                    Tree::at(node, caller, &self.from.0, &self.from.1).expect_intact()?;
                }
            }
            _ => {}
        }
        Ok(Purpose::Replace)
    }
}

/// The destination of a COPY or MOVE, which must be in a bucket.
fn destination(headers: &HeaderMap) -> Result<BucketPath> {
    let uri = headers.get("destination").and_then(|value| value.to_str().ok()?.parse::<Uri>().ok());
    let uri = uri.ok_or_else(|| Error::new(Kind::Usage, "the field Destination has no address"))?;
    let place = if is_dav(uri.path()) { place(&uri)? } else { BucketPath::ROOT };
    if is_top(&place) {
        return Err(Error::new(Kind::Unauthorised, format!("{} is not a path in a bucket", uri.path())));
    }
    Ok(place)
}

/// Whether `path` is `around` or below it.
fn is_within(path: &BucketPath, around: &BucketPath) -> bool {
    let rest = path.as_bytes().strip_prefix(around.as_bytes());
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(b"/"))
}

/// The most start and end tags in the XML of a request. The crate parses nested elements by recursion, so some thousands of them
/// would use up the stack and end the process.
const MOST_MARKS: usize = 512;

/// The same request, with XML that the crate can parse safely.
///
/// # Errors
/// [`Kind::Usage`]; as [`Sent::bytes`].
pub(super) async fn harmless(request: Request) -> Result<Request<axum::body::Bytes>> {
    let (head, body) = request.into_parts();
    let bytes = Sent::of(Request::new(body)).await.bytes()?;
    if !is_harmless(&bytes) {
        let text = format!("the XML of the request has a document type, or more than {MOST_MARKS} marks");
        return Err(Error::new(Kind::Usage, text).without_hint());
    }
    Ok(Request::from_parts(head, bytes))
}

/// Counts everything that looks like the start of a tag. A document type is refused, because an entity could turn few tags into
/// many.
fn is_harmless(xml: &[u8]) -> bool {
    const DOCTYPE: &[u8] = b"<!doctype";
    // Characters may have two bytes.
    let text: Vec<u8> = xml.iter().copied().filter(|byte| *byte != 0).collect();
    let marks = text.iter().filter(|byte| **byte == b'<').count();
    marks <= MOST_MARKS && !text.windows(DOCTYPE.len()).any(|part| part.eq_ignore_ascii_case(DOCTYPE))
}

/// The length may be in another field than Content-Length, as the Finder of macOS sends it. A body with a different length
/// fails, so that it is not stored.
pub(super) fn measured(request: Request) -> Request {
    let headers = request.headers();
    let announced = headers.get("x-expected-entity-length").and_then(|value| value.to_str().ok()?.parse::<u64>().ok());
    match announced {
        Some(length) if !headers.contains_key(header::CONTENT_LENGTH) => request.map(|body| exactly(body, length)),
        _ => request,
    }
}

fn exactly(body: Body, length: u64) -> Body {
    let pieces = body.into_data_stream();
    Body::from_stream(futures_util::stream::unfold(Some((pieces, length)), |state| async {
        let (mut pieces, missing) = state?;
        let wrong = || Some((Err(io::Error::other("the body does not have the announced length")), None));
        match pieces.next().await {
            Some(Ok(piece)) => match missing.checked_sub(piece.len() as u64) {
                Some(missing) => Some((Ok(piece), Some((pieces, missing)))),
                None => wrong(),
            },
            Some(Err(e)) => Some((Err(io::Error::other(e)), None)),
            None if missing > 0 => wrong(),
            None => None,
        }
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn xml_that_would_take_the_stack_is_known() {
        fn check(xml: &str, expect: bool) {
            assert_eq!(is_harmless(xml.as_bytes()), expect, "{}", &xml[..xml.len().min(80)]);
            let wide: Vec<u8> = xml.encode_utf16().flat_map(u16::to_le_bytes).collect();
            assert_eq!(is_harmless(&wide), expect, "in two bytes: {}", &xml[..xml.len().min(80)]);
        }
        check("", true);
        check(
            "<?xml version=\"1.0\"?><propfind xmlns=\"DAV:\"><prop><getetag/><resourcetype/></prop></propfind>",
            true,
        );
        check(&"<a>".repeat(MOST_MARKS), true);
        check(&"<a>".repeat(MOST_MARKS + 1), false);
        // In UTF-16, the second byte of this name looks like the end of an element.
        check(&"<\u{12f}>".repeat(MOST_MARKS + 1), false);
        check("<!DOCTYPE a [<!ENTITY b \"<c><c><c>\">]><a>&b;&b;&b;</a>", false);
    }
}
