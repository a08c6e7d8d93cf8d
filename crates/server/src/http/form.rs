//! Forms with files, read as a stream: one file for the predecessor's `putfile`, and many for a site.

use super::body::Upload;
use super::strict::not_understood;
use axum::body::Body;
use axum::http::{HeaderMap, header};
use futures_util::{Stream, StreamExt, TryStreamExt, stream};
use multer::bytes::Bytes;
use multer::{Field, Multipart};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use wizefs_api::error::{Error, Kind, Result};

/// The field with the file, as the predecessor named it.
const FIELD: &str = "filename";
const HOW_TO_SEND: &str = "curl -F \"filename=@FILE\" sends a file";
/// The most bytes to receive without completing a part of the form. What comes before the first part, and the heads of parts, is
/// kept in memory until it ends.
const HELD: usize = 1 << 20;

/// Bytes received since the last part was understood.
#[derive(Clone, Default)]
struct Held(Arc<AtomicUsize>);

impl Held {
    fn understood(&self) {
        self.0.store(0, Ordering::Relaxed);
    }

    /// A body that fails if too many bytes arrive without completing a part.
    fn bounded(self, body: Body) -> impl Stream<Item = io::Result<Bytes>> {
        body.into_data_stream().map_err(io::Error::other).and_then(move |piece| {
            let came = Arc::clone(&self.0);
            async move {
                // The form reads everything that has arrived before it parses any of it. If that is much, there is nothing more.
                if came.load(Ordering::Relaxed) > HELD / 2 {
                    tokio::task::yield_now().await;
                }
                match came.fetch_add(piece.len(), Ordering::Relaxed) > HELD {
                    true => Err(io::Error::other("the head of a part is too long")),
                    false => Ok(piece),
                }
            }
        })
    }
}

/// A form whose next part is the file.
pub(crate) struct Form {
    form: Multipart<'static>,
    held: Held,
    /// The name of the file, as the client sent it.
    pub(crate) name: String,
    field: Field<'static>,
}

fn broken(error: multer::Error) -> Error {
    Error::new(Kind::Usage, format!("the form cannot be read: {}", chain(&error)))
}

impl Form {
    /// Read up to the content of the file.
    ///
    /// # Errors
    /// [`Kind::Usage`] if this is not a form, or has no file in the field.
    pub(crate) async fn open(headers: &HeaderMap, body: Body) -> Result<Form> {
        let media = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
        let boundary = multer::parse_boundary(media)
            .map_err(|_| Error::new(Kind::Usage, "the request has no form with a file").hint(HOW_TO_SEND))?;
        let held = Held::default();
        let first = Rest(Multipart::new(held.clone().bounded(body), boundary), held).next().await?;
        first.ok_or_else(|| Error::new(Kind::Usage, format!("the form has no field called {FIELD}")))
    }

    /// The content of the file, and then the rest of the form. Must be called on a thread of the runtime.
    pub(crate) fn content(self) -> (Upload, Rest) {
        let (pieces, rest) = self.pieces();
        (Upload::of_stream(pieces), rest)
    }

    /// The same for a form that may have only this file. Otherwise the content fails at its end, so that nothing is stored.
    pub(crate) fn only_content(self) -> Upload {
        let (pieces, rest) = self.pieces();
        let end = stream::once(async { rest.end().await.map(|()| Bytes::new()) });
        Upload::of_stream(pieces.chain(end).boxed())
    }

    fn pieces(self) -> (impl Stream<Item = Result<Bytes>> + Send + Unpin + 'static, Rest) {
        let Form { form, held, field, .. } = self;
        let note = held.clone();
        // Only the client can cause errors here, because the field reads nothing but its body.
        let content = field.inspect_ok(move |_| note.understood()).map_err(|e| super::body::broken_off(&e, &chain(&e)));
        (content, Rest(form, held))
    }
}

/// An error with its cause, because that of the form does not say that the client was too slow.
fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut at = error.source();
    while let Some(cause) = at {
        text = format!("{text}: {cause}");
        at = cause.source();
    }
    text
}

/// The rest of the form after the file.
pub(crate) struct Rest(Multipart<'static>, Held);

impl Rest {
    /// Read up to the content of the next file, if there is one.
    pub(crate) async fn next(mut self) -> Result<Option<Form>> {
        let Some(field) = self.0.next_field().await.map_err(broken)? else { return Ok(None) };
        self.1.understood();
        if field.name() != Some(FIELD) {
            let error = not_understood(&format!("the field \"{:.100}\" is unknown", field.name().unwrap_or_default()));
            self.drain_from(field).await;
            return Err(error.hint(HOW_TO_SEND));
        }
        let name = field.file_name().filter(|name| !name.is_empty()).map(str::to_owned);
        let name = name.ok_or_else(|| Error::new(Kind::Usage, "the file in the form has no name"))?;
        Ok(Some(Form { form: self.0, held: self.1, name, field }))
    }

    /// Refuse a form that goes on.
    async fn end(self) -> Result<()> {
        let Some(Form { form, held, field, .. }) = self.next().await? else { return Ok(()) };
        Rest(form, held).drain_from(field).await;
        Err(not_understood("the form has a second file, and this route takes one"))
    }

    async fn drain_from(self, mut field: Field<'static>) {
        while let Ok(Some(_)) = field.chunk().await {
            self.1.understood();
        }
        // The form gives the next field only after this one is gone.
        drop(field);
        self.drain().await;
    }

    /// Read it, because a client that is still sending would take the closed connection for the answer.
    pub(crate) async fn drain(mut self) {
        while let Ok(Some(mut field)) = self.0.next_field().await {
            self.1.understood();
            while let Ok(Some(_)) = field.chunk().await {
                self.1.understood();
            }
        }
    }
}
