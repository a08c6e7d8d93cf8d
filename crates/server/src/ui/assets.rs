//! `/ui/`: the web interface. Its files are built from `ui/src`, checked in, and compiled into the program.

use crate::http::openapi::{Routes, about};
use crate::http::segment;
use axum::http::{HeaderMap, StatusCode, Uri, header};
use axum::response::{IntoResponse, Redirect, Response};
use flate2::Compression;
use flate2::write::GzEncoder;
use std::io::Write;
use std::sync::OnceLock;
use wizefs_api::error::{Error, Kind};
use wizefs_storage::access::caller::Need;

/// A file of the interface: its name, its media type and its content.
type File = (&'static str, &'static str, &'static [u8]);

const FILES: [File; 13] = [
    ("", "text/html; charset=utf-8", include_bytes!("../../../../ui/dist/index.html")),
    ("app.js", "text/javascript; charset=utf-8", include_bytes!("../../../../ui/dist/app.js")),
    ("shared.js", "text/javascript; charset=utf-8", include_bytes!("../../../../ui/dist/shared.js")),
    ("later.js", "text/javascript; charset=utf-8", include_bytes!("../../../../ui/dist/later.js")),
    ("en.js", "text/javascript; charset=utf-8", include_bytes!("../../../../ui/dist/en.js")),
    ("de.js", "text/javascript; charset=utf-8", include_bytes!("../../../../ui/dist/de.js")),
    ("proof.js", "text/javascript; charset=utf-8", include_bytes!("../../../../ui/dist/proof.js")),
    ("app.css", "text/css; charset=utf-8", include_bytes!("../../../../ui/dist/app.css")),
    ("icon.svg", "image/svg+xml", include_bytes!("../../../../ui/dist/icon.svg")),
    ("manifest.json", "application/manifest+json", include_bytes!("../../../../ui/dist/manifest.json")),
    ("licences.txt", "text/plain; charset=utf-8", include_bytes!("../../../../ui/dist/licences.txt")),
    (CHECKER, "text/html; charset=utf-8", include_bytes!("../../../../ui/dist/check.html")),
    (OPENER, "text/html; charset=utf-8", include_bytes!("../../../../ui/dist/open.html")),
];
/// The page that checks proofs without a node. It has its own policy, and is saved instead of shown.
pub const CHECKER: &str = "check.html";
/// The same for the page that opens sealed files.
pub const OPENER: &str = "open.html";
/// What the page may do: load its own files, ask this node, and show previews, in which nothing runs.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' blob:; \
    media-src blob:; frame-src blob:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; manifest-src 'self'; \
    require-trusted-types-for 'script'";

pub(crate) fn routes() -> Routes {
    let page = || about("The web interface").media("text/html").page();
    Routes::new().get("/ui", Need::Any, begin, page()).get("/ui/", Need::Any, serve, page()).get(
        "/ui/{file}",
        Need::Any,
        serve,
        about("A file of the web interface").media("*/*").page(),
    )
}

/// A page that `wizefs ui` saves.
pub fn page(wanted: &str) -> &'static [u8] {
    FILES.iter().find(|(name, ..)| *name == wanted).map_or(&[], |(.., content)| content)
}

async fn begin() -> Redirect {
    Redirect::to("/ui/")
}

async fn serve(uri: Uri, headers: HeaderMap) -> Response {
    let wanted = segment(&uri, 1);
    let Some(at) = FILES.iter().position(|(name, ..)| name.as_bytes() == wanted) else {
        let name = String::from_utf8_lossy(&wanted).into_owned();
        return Error::new(Kind::NotFound, format!("the interface has no file {name}")).into_response();
    };
    let (name, media, content) = FILES[at];
    let kept = if [CHECKER, OPENER].contains(&name) { &format!("attachment; filename=\"{name}\"") } else { "inline" };
    let tag = format!("\"{}\"", &blake3::hash(content).to_hex()[..16]);
    let says = |field: &header::HeaderName, word: &str| {
        headers.get(field).and_then(|value| value.to_str().ok()).is_some_and(|text| text.contains(word))
    };
    let is_known = says(&header::IF_NONE_MATCH, &tag);
    let head = [
        (header::CONTENT_TYPE, media),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::CONTENT_DISPOSITION, kept),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "no-referrer"),
        // A new version of the node has new files.
        (header::CACHE_CONTROL, "no-cache"),
        (header::ETAG, &tag),
        (header::VARY, "accept-encoding"),
        (header::HeaderName::from_static("cross-origin-opener-policy"), "same-origin"),
    ];
    match packed(at).filter(|_| says(&header::ACCEPT_ENCODING, "gzip")) {
        _ if is_known => (StatusCode::NOT_MODIFIED, head).into_response(),
        Some(packed) => (head, [(header::CONTENT_ENCODING, "gzip")], packed).into_response(),
        None => (head, content).into_response(),
    }
}

/// A file as it goes to browsers, which may be on another computer. It is compressed when it is first wanted.
fn packed(at: usize) -> Option<&'static [u8]> {
    static PACKED: [OnceLock<Option<Vec<u8>>>; FILES.len()] = [const { OnceLock::new() }; FILES.len()];
    let packed = PACKED[at].get_or_init(|| {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
        encoder.write_all(FILES[at].2).and_then(|()| encoder.finish()).ok()
    });
    packed.as_deref()
}
