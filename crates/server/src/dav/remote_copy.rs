//! A COPY to a bucket that has another home. This node reads the file, and sends it there as a PUT.

use super::PREFIX;
use super::request::Transfer;
use crate::http::content_stream;
use crate::http::forward::Home;
use axum::body::Body;
use axum::http::{HeaderMap, Request, StatusCode, header};
use axum::response::Response;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::response::failure;
use wizefs_api::url::segments;
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::Caller;
use wizefs_storage::files::foreign::Foreign;

/// Copy a file of this node to the home of the destination, which checks its own locks.
pub(super) async fn copy(
    node: Arc<Node>,
    caller: Caller,
    home: Home,
    transfer: Transfer,
    headers: &HeaderMap,
) -> Result<Response> {
    // A condition may be about both files, and no node knows both.
    if headers.keys().any(|name| name == "if" || name.as_str().starts_with("if-")) {
        return Ok(refusal("a COPY to a bucket with another home cannot have conditions"));
    }
    let mut put = Request::put(format!("{PREFIX}/{}", segments(transfer.target().as_bytes())));
    if headers.get("overwrite").is_some_and(|overwrite| overwrite != "T") {
        put = put.header(header::IF_NONE_MATCH, "*");
    }
    let (bucket, path) = transfer.from;
    let open = move || {
        let (_, content) = node.files.get_for(&caller, &bucket, &path)?;
        Foreign::of(&node.files, &bucket)?.expect_vouched(&path)?;
        Ok(content)
    };
    let content = match blocking(open).await {
        Err(error) if error.kind == Kind::NotAFile => {
            return Ok(refusal("only files can be copied to a bucket with another home"));
        }
        opened => opened?,
    };
    let put = put.body(Body::from_stream(content_stream::rest(content.all())));
    home.forward(put.map_err(|e| Error::new(Kind::Usage, format!("the destination is malformed: {e}")))?).await
}

/// RFC 4918, 9.8.5: the status for a destination on another server.
fn refusal(text: &str) -> Response {
    failure(&Error::new(Kind::Unsupported, text).hint("download it, and upload it again"), StatusCode::BAD_GATEWAY)
}
