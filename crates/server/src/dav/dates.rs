//! The modification time that Windows sends after an upload. dav-server confirms that property without storing it.

use axum::body::Body;
use axum::http::StatusCode;
use axum::response::Response;
use jiff::fmt::rfc2822::DateTimeParser;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_fs::BucketPath;
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::Caller;
use xmltree::{Element, XMLNode};

const PROPERTY: (&str, &str) = ("Win32LastModifiedTime", "urn:schemas-microsoft-com:");

/// The elements below `parent` that list the property.
fn listing_it(parent: &Element) -> impl Iterator<Item = (&Element, &Element)> {
    let children = parent.children.iter().filter_map(XMLNode::as_element);
    children.filter_map(|child| Some((child, child.get_child("prop")?.get_child(PROPERTY)?)))
}

/// The time in the body of a PROPPATCH, in nanoseconds since 1970.
pub(super) fn requested(body: &[u8]) -> Result<Option<i64>> {
    // dav-server refuses malformed XML.
    let Ok(update) = Element::parse(body) else { return Ok(None) };
    let Some((_, property)) = listing_it(&update).filter(|(step, _)| step.name == "set").last() else {
        return Ok(None);
    };

    let text = property.get_text().unwrap_or_default();
    match DateTimeParser::new().parse_timestamp(text.trim()).map(|time| i64::try_from(time.as_nanosecond())) {
        Ok(Ok(time_ns)) => Ok(Some(time_ns)),
        _ => {
            Err(Error::new(Kind::Usage, format!("{} must be an HTTP date from 1678 to 2261", PROPERTY.0))
                .without_hint())
        }
    }
}

/// Set the time if `reply` confirms it. By then, dav-server has checked the locks and the other properties.
pub(super) async fn apply(
    node: Arc<Node>,
    caller: Caller,
    name: BucketName,
    path: BucketPath,
    time_ns: i64,
    reply: Response,
) -> Result<Response> {
    if reply.status() != StatusCode::MULTI_STATUS {
        return Ok(reply);
    }
    let (head, body) = reply.into_parts();
    let body = axum::body::to_bytes(body, usize::MAX).await.map_err(|e| Error::new(Kind::Internal, e.to_string()))?;

    if status_in(&body).is_some_and(|status| status.contains(" 200 ")) {
        blocking(move || node.files.set_modified(&caller, &name, &path, time_ns)).await?;
    }
    Ok(Response::from_parts(head, Body::from(body)))
}

fn status_in(reply: &[u8]) -> Option<String> {
    let reply = Element::parse(reply).ok()?;
    let (result, _) = listing_it(reply.get_child("response")?).next()?;
    Some(result.get_child("status")?.get_text()?.into_owned())
}
