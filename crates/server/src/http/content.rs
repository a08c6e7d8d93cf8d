//! The content of a file as a reply: complete, in parts, or not at all.
//!
//! It is read in pieces, which are checked before they are sent.

use super::content_stream::rest;
use super::hot_files::{self, KnownReply};
use super::ranges::{Wanted, wanted};
use axum::body::{Body, Bytes};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use axum::response::Response;
use futures_util::stream::{self, StreamExt};
use jiff::Timestamp;
use jiff::fmt::rfc2822::DateTimePrinter;
use std::sync::Arc;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_fs::{BucketPath, Piece, Pieces, Verified};
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::{Action, Caller};
use wizefs_storage::files::reading::Recorded;
use wizefs_storage::history::PastTree;

/// Prevents a file from running as a page of this node, because anybody may have written it.
const SANDBOX: &str = "sandbox; default-src 'none'";
/// The permissions that a copy must not get, because it lacks the file's ACL. Only a reply with `check_first` has it.
const UMASK: HeaderName = HeaderName::from_static("wizefs-umask");

/// Reply with the requested part of the file at `path`, which is compared with the ledger. With `check_first`, all of it is
/// compared before the reply begins.
///
/// # Errors
/// As `Files::recorded` and `Files::open_recorded`.
pub(crate) async fn reply(
    node: Arc<Node>,
    caller: &Caller,
    name: BucketName,
    path: BucketPath,
    headers: &HeaderMap,
    check_first: bool,
) -> Result<Response> {
    let asked_for = hot_files::HotFile { bucket: name.clone(), path: path.clone() };
    let for_umask = check_first.then(|| (Arc::clone(&node), name.clone(), path.clone()));
    let before = asked_for.before();
    let known = |said: &Arc<KnownReply>| node.files.get_at_once(&name, &path, &said.recorded);
    let (opened, recorded) = match before.as_ref().filter(|_| !caller.has_account()).and_then(known) {
        Some((recorded, content)) => (opened(headers, &recorded, content)?, recorded),
        None => {
            let (fields, caller) = (headers.clone(), caller.clone());
            let open = move || {
                node.access.check_access(&caller, &name, &path, Action::Read)?;
                for last in [false, false, true] {
                    let recorded = node.files.recorded(&name, &path)?;
                    if asked(&fields, &recorded) == Wanted::Nothing {
                        return Ok((Opened::Nothing(StatusCode::NOT_MODIFIED), Arc::new(recorded)));
                    }
                    let (recorded, content) = node.files.open_recorded(&name, &path, recorded, check_first)?;
                    node.files.check_opened(&caller, &name, &path, &recorded)?;
                    match opened(&fields, &recorded, content) {
                        // If it was written since it was opened, the ledger now has another entry.
                        Err(error) if error.kind == Kind::Damaged && !last => {}
                        begun => return Ok((begun?, Arc::new(recorded))),
                    }
                }
                Err(Error::new(Kind::Busy, "it changed while it was read"))
            };
            blocking(open).await?
        }
    };
    let same = before.filter(|said| Arc::ptr_eq(&said.recorded, &recorded));
    let said =
        same.unwrap_or_else(|| Arc::new(KnownReply { head: describe(&recorded), recorded: Arc::clone(&recorded) }));
    asked_for.served(Arc::clone(&said));

    let mut response = respond(&said.head, &recorded, opened)?;
    if let Some((node, name, path)) = for_umask {
        let umask = blocking(move || Ok(node.files.umask_for_copy(&name, &path))).await?;
        set(response.headers_mut(), UMASK, &umask.to_string());
    }
    Ok(response)
}

/// As [`reply`], with the file as it was. This blocks.
///
/// # Errors
/// As [`PastTree::existing`] and [`PastTree::open`].
pub(crate) fn past_reply(
    node: &Node,
    tree: &PastTree,
    path: &BucketPath,
    headers: &HeaderMap,
    check_first: bool,
) -> Result<Response> {
    tree.check_access(&node.history, path, Action::Read)?;
    let found = tree.existing(&node.ledger, path)?;
    let (recorded, about) = tree.recorded(&node.history, path, &found)?;
    let mut head = describe(&recorded);
    set(&mut head, HeaderName::from_static("wizefs-past"), &serde_json::to_string(&about).unwrap_or_default());
    for (name, value) in api::warning_fields(&about.warnings(&format!("{}/{path}", tree.name))) {
        head.append(name, value);
    }
    if check_first {
        set(&mut head, UMASK, &node.history.umask_for_version(tree, &found).to_string());
    }

    let mut check = if check_first { Verified::check } else { Verified::check_beginning };
    respond(&head, &recorded, opened(headers, &recorded, tree.open_checked(&node.history, &found, &mut check)?)?)
}

fn respond(head: &HeaderMap, recorded: &Recorded, opened: Opened) -> Result<Response> {
    let size = recorded.stored.size;
    let (status, sent) = match opened {
        Opened::Nothing(status) => (status, Sent::Nothing),
        Opened::Whole(begun) => (StatusCode::OK, Sent::Whole(begun.body())),
        Opened::Part(first, last, begun) => (StatusCode::PARTIAL_CONTENT, Sent::Part(first, last, begun.body())),
        Opened::Several(content, parts) => {
            (StatusCode::PARTIAL_CONTENT, several(content, parts, size, media(recorded))?)
        }
    };
    Ok(assemble(head, size, status, sent))
}

fn asked(headers: &HeaderMap, recorded: &Recorded) -> Wanted {
    wanted(headers, recorded.stored.size, &recorded.tag(), modified(recorded))
}

/// The requested content, opened.
fn opened(headers: &HeaderMap, recorded: &Recorded, content: Verified) -> Result<Opened> {
    Ok(match asked(headers, recorded) {
        Wanted::Nothing => Opened::Nothing(StatusCode::NOT_MODIFIED),
        Wanted::Other => {
            return Err(Error::new(Kind::Precondition, "the file has changed: its entity tag does not match If-Match"));
        }
        Wanted::Outside => Opened::Nothing(StatusCode::RANGE_NOT_SATISFIABLE),
        Wanted::Whole => Opened::Whole(Begun::of(content.all())?),
        Wanted::Parts(parts) => match parts.as_slice() {
            [(first, last)] => Opened::Part(*first, *last, Begun::of(content.pieces(*first, *last))?),
            _ => Opened::Several(content, parts),
        },
    })
}

/// The part of the file that is requested.
enum Opened {
    Nothing(StatusCode),
    Whole(Begun),
    Part(u64, u64, Begun),
    Several(Verified, Vec<(u64, u64)>),
}

/// Content whose first piece is read and checked before the reply begins, so that damage there gives an error. Later damage
/// breaks the connection. Wrong bytes are never sent.
struct Begun {
    first: Option<Piece>,
    rest: Option<Pieces>,
}

impl Begun {
    fn of(mut pieces: Pieces) -> Result<Begun> {
        let first = pieces.next_piece()?;
        Ok(Begun { first, rest: (!pieces.is_at_end()).then_some(pieces) })
    }

    fn body(self) -> Body {
        let first = self.first.map(Bytes::from_owner).unwrap_or_default();
        match self.rest {
            None => Body::from(first),
            Some(pieces) => Body::from_stream(stream::iter([Ok(first)]).chain(rest(pieces))),
        }
    }
}

/// The content of a reply.
enum Sent {
    Nothing,
    Whole(Body),
    Part(u64, u64, Body),
    /// Several parts: the separator, the total length, and the body.
    Several(String, u64, Body),
}

fn assemble(described: &HeaderMap, size: u64, status: StatusCode, sent: Sent) -> Response {
    let (length, range, body) = match sent {
        Sent::Nothing if status == StatusCode::RANGE_NOT_SATISFIABLE => {
            (Some(0), Some(format!("bytes */{size}")), Body::empty())
        }
        Sent::Nothing => (None, None, Body::empty()),
        Sent::Whole(body) => (Some(size), None, body),
        Sent::Part(first, last, body) => (Some(last - first + 1), Some(format!("bytes {first}-{last}/{size}")), body),
        Sent::Several(boundary, length, body) => {
            let mut reply = with_head(described, status, body);
            let several = format!("multipart/byteranges; boundary={boundary}");
            set(reply.headers_mut(), header::CONTENT_TYPE, &several);
            set(reply.headers_mut(), header::CONTENT_LENGTH, &length.to_string());
            return reply;
        }
    };
    let mut reply = with_head(described, status, body);
    let head = reply.headers_mut();
    if let Some(length) = length {
        set(head, header::CONTENT_LENGTH, &length.to_string());
    }
    if let Some(range) = range {
        set(head, header::CONTENT_RANGE, &range);
    }
    reply
}

fn with_head(described: &HeaderMap, status: StatusCode, body: Body) -> Response {
    let mut reply = Response::new(body);
    *reply.status_mut() = status;
    reply.headers_mut().clone_from(described);
    reply
}

/// The head fields for a file. `wizefs-stored` is the JSON of [`wizefs_api::Stored`].
fn describe(recorded: &Recorded) -> HeaderMap {
    let (stored, mut fields) = (&recorded.stored, HeaderMap::new());
    let head = &mut fields;
    set(head, header::CONTENT_TYPE, &media(recorded));
    set(head, header::CONTENT_DISPOSITION, &disposition(stored.path.text()));
    set(head, header::ETAG, &recorded.tag());
    set(head, header::ACCEPT_RANGES, "bytes");
    if let Some(date) =
        modified(recorded).and_then(|time| DateTimePrinter::new().timestamp_to_rfc9110_string(&time).ok())
    {
        set(head, header::LAST_MODIFIED, &date);
    }
    set(head, header::CACHE_CONTROL, "no-cache");
    set(head, header::X_CONTENT_TYPE_OPTIONS, "nosniff");
    set(head, header::CONTENT_SECURITY_POLICY, SANDBOX);
    let block = stored.block.map_or_else(|| "pending".to_owned(), |block| format!("block={block}"));
    set(head, HeaderName::from_static("wizefs-verified"), &block);
    // Non-ASCII text is sent as UTF-8 bytes; JSON escapes control characters.
    let described = serde_json::to_string(stored).unwrap_or_default();
    set(head, HeaderName::from_static("wizefs-stored"), &described);
    set(head, HeaderName::from_static("wizefs-mode"), &recorded.mode.to_string());
    fields
}

fn set(head: &mut HeaderMap, name: HeaderName, value: &str) {
    if let Ok(value) = HeaderValue::from_bytes(value.as_bytes()) {
        head.insert(name, value);
    }
}

/// When the content was last changed, to the second. `None` if HTTP cannot express that time.
fn modified(recorded: &Recorded) -> Option<Timestamp> {
    Timestamp::from_second(recorded.mtime_ns.div_euclid(1_000_000_000)).ok()
}

/// The media type by the name.
fn media(recorded: &Recorded) -> String {
    let guess = mime_guess::from_path(recorded.stored.path.text()).first_or_octet_stream();
    match guess.type_().as_str() {
        "text" => format!("{guess}; charset=utf-8"),
        _ => guess.to_string(),
    }
}

/// The name under which a browser saves the file: never a path or a second field, whatever the name contains (RFC 6266, RFC
/// 8187).
pub(crate) fn disposition(path: &str) -> String {
    let name = path.rsplit('/').next().unwrap_or_default();
    let plain: String =
        name.chars().map(|c| if c.is_ascii_graphic() && !"\"\\%/".contains(c) || c == ' ' { c } else { '_' }).collect();
    let mut text = format!("attachment; filename=\"{plain}\"");
    if plain != name {
        text = format!("{text}; filename*=UTF-8''{}", wizefs_api::url::segment(name.as_bytes()));
    }
    text
}

/// Several parts in one body, each with its own head. The separator is random, so that no content can contain it.
fn several(content: Verified, parts: Vec<(u64, u64)>, size: u64, media: String) -> Result<Sent> {
    let random =
        wizefs_api::random::bytes::<16>().map_err(|e| Error::io(Kind::Internal, "cannot draw a boundary", &e))?;
    let boundary = api::hex(&random);
    let start = format!("\r\n--{boundary}\r\nContent-Type: {media}\r\nContent-Range: bytes ");
    let head = move |(first, last): (u64, u64)| format!("{start}{first}-{last}/{size}\r\n\r\n");
    let tail = format!("\r\n--{boundary}--\r\n");
    let bytes = parts.iter().map(|part| head(*part).len() as u64 + part.1 - part.0 + 1).sum::<u64>();
    let length = bytes + tail.len() as u64;
    let parts = stream::iter(parts).flat_map(move |part| {
        let head = stream::iter([Ok(Bytes::from(head(part)))]);
        head.chain(rest(content.pieces(part.0, part.1)))
    });
    Ok(Sent::Several(boundary, length, Body::from_stream(parts.chain(stream::iter([Ok(Bytes::from(tail))])))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_cannot_write_its_own_header() {
        fn check(path: &str, expect: &str) {
            assert_eq!(disposition(path), format!("attachment; {expect}"), "{path:?}");
        }
        check("a/b.txt", r#"filename="b.txt""#);
        check("a b", r#"filename="a b""#);
        check("x\"; y=\"z", r#"filename="x_; y=_z"; filename*=UTF-8''x%22%3B%20y%3D%22z"#);
        check("a\r\nSet-Cookie: b", r#"filename="a__Set-Cookie: b"; filename*=UTF-8''a%0D%0ASet-Cookie%3A%20b"#);
        check("ä.txt", r#"filename="_.txt"; filename*=UTF-8''%C3%A4.txt"#);
        check("a\\..\\b", r#"filename="a_.._b"; filename*=UTF-8''a%5C..%5Cb"#);
    }
}
