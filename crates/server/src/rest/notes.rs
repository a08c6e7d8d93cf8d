//! `/v1` routes for notes, and the note that a request may have about its own change.

use crate::http::access::Asker;
use crate::http::body::Sent;
use crate::http::openapi::{About, Changes, Routes, about};
use crate::http::{answer, target};
use axum::extract::State;
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, NOTE_FIELD};
use wizefs_node::Node;
use wizefs_storage::access::caller::Need;
use wizefs_storage::notes::Subject;

pub(super) fn routes() -> Routes {
    let noting = || about("Say why a change was made").body::<api::NewNote>().reply::<api::Changed>();
    Routes::new().post("/v1/buckets/{bucket}/notes", Need::WriteFiles, Changes::Bucket, add, noting()).post(
        "/v1/buckets/{bucket}/notes/{*path}",
        Need::WriteFiles,
        Changes::Bucket,
        add,
        noting(),
    )
}

/// The description of a route that uses [`noted`].
pub(super) fn with_note(about: About) -> About {
    about.field("Wizefs-Note", "one line in UTF-8 that says why; it is recorded as a note")
}

async fn add(State(node): State<Arc<Node>>, Asker(caller): Asker, uri: Uri, sent: Sent) -> Response {
    answer(move || {
        let ((name, path), api::NewNote { text, txid }) = (target(&uri)?, sent.json()?);
        let noted = node.notes.add(&caller, &name, (path, txid), &text)?;
        let pending = api::unless_final(noted.block);
        Ok(api::Warned::plain(noted).listing(pending))
    })
    .await
}

/// Make a change, and record the note of its request. `subjects` says what was changed. A note that would be refused prevents the
/// change. The note is sealed unless the change `stays_pending`.
pub(super) fn noted<T>(
    node: &Node,
    (name, headers, stays_pending): (&BucketName, &HeaderMap, bool),
    change: impl FnOnce() -> Result<T>,
    subjects: impl FnOnce(&T) -> Vec<Subject>,
) -> Result<T> {
    let Some(field) = headers.get(NOTE_FIELD) else { return change() };
    let text = str::from_utf8(field.as_bytes()).map_err(|_| Error::new(Kind::Usage, "a note must be in UTF-8"))?;
    node.notes.check(name, text)?;
    let done = change()?;
    let submitted = node.notes.submit(name, &subjects(&done), text);
    let recorded = submitted.and_then(|_| if stays_pending { Ok(()) } else { node.chain.seal_or_keep() });
    recorded
        .map_err(|error| Error { message: format!("the change is made, but its note is not: {error}"), ..error })?;
    Ok(done)
}
