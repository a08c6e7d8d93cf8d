//! Replies of unknown length: JSON lines, or one document, which a worker thread produces while the client reads.

use crate::error::{Error, Kind, Result};
use crate::{ErrorBody, Progress, Working};
use axum::body::{Body, Bytes};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use std::cell::RefCell;
use std::ops::ControlFlow;
use std::time::{Duration, Instant};
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio::sync::{Semaphore, oneshot};

/// Lines are sent together when they reach this size ...
const BATCH_BYTES: usize = 16 * 1024;
/// ... or when the oldest has waited this long and another one arrives.
const BATCH_TIME: Duration = Duration::from_millis(50);
/// The shortest time between two lines of progress.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(100);
/// The media type of [`mixed`].
pub const MIXED: &str = "application/octet-stream";

/// The most streamed replies at once, because each needs a worker thread while its client reads.
static STREAMS: Semaphore = Semaphore::const_new(128);

/// One type for the work of all replies, so that the code which runs it is compiled once.
type Work = Box<dyn FnOnce(&mut Lines) -> Result<()> + Send>;

/// Where a worker writes its lines. `Break` means that the client is gone and the work should stop.
pub struct Lines {
    sender: Sender<Result<Bytes>>,
    batch: Vec<u8>,
    sent: Instant,
}

impl Lines {
    /// Add a line.
    pub fn line(&mut self, value: &impl Serialize) -> ControlFlow<()> {
        if serde_json::to_writer(&mut self.batch, value).is_err() {
            return ControlFlow::Break(());
        }
        self.batch.push(b'\n');
        if self.batch.len() >= BATCH_BYTES || self.sent.elapsed() >= BATCH_TIME {
            self.flush()
        } else {
            ControlFlow::Continue(())
        }
    }

    /// Whether the client is still there, for work that has not found anything for a while.
    pub fn are_read(&self) -> ControlFlow<()> {
        if self.sender.is_closed() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }

    /// Send the lines so far, for example before waiting for more.
    pub fn flush(&mut self) -> ControlFlow<()> {
        self.sent = Instant::now();
        if self.batch.is_empty() {
            return self.are_read();
        }
        match self.sender.blocking_send(Ok(Bytes::from(std::mem::take(&mut self.batch)))) {
            Ok(()) => ControlFlow::Continue(()),
            Err(_) => ControlFlow::Break(()),
        }
    }
}

impl std::io::Write for Lines {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.batch.extend_from_slice(bytes);
        let flow = if self.batch.len() >= BATCH_BYTES { Lines::flush(self) } else { ControlFlow::Continue(()) };
        if flow.is_break() { Err(std::io::ErrorKind::BrokenPipe.into()) } else { Ok(bytes.len()) }
    }

    fn flush(&mut self) -> std::io::Result<()> {
        if Lines::flush(self).is_break() { Err(std::io::ErrorKind::BrokenPipe.into()) } else { Ok(()) }
    }
}

/// Reply with the lines that `work` writes on a worker thread. A failure becomes the last line.
pub fn lines(work: impl FnOnce(&mut Lines) -> Result<()> + Send + 'static) -> Response {
    with_last_line("application/x-ndjson", Box::new(work))
}

/// As [`lines`], but a line may announce bytes that follow it.
pub fn mixed(work: impl FnOnce(&mut Lines) -> Result<()> + Send + 'static) -> Response {
    with_last_line(MIXED, Box::new(work))
}

fn with_last_line(kind: &'static str, work: Work) -> Response {
    let work = move |lines: &mut Lines| {
        let flow = work(lines).map_or_else(|error| lines.line(&ErrorBody::from(&error)), ControlFlow::Continue);
        if flow.is_break() {
            tracing::debug!("the client of a streamed reply went away before its last line");
        }
        Ok(())
    };
    streamed(kind, work)
}

/// Gets the progress of long work, and may stop it.
pub type Watch<'a> = &'a dyn Fn(Progress) -> ControlFlow<()>;

/// Reply with lines of [`Working`]. A failure before the first line gets its HTTP status, and a later one becomes the last line.
pub async fn working<T: Serialize>(work: impl FnOnce(Watch<'_>) -> Result<T> + Send + 'static) -> Response {
    let (early, early_failure) = oneshot::channel();
    let reply = lines(move |lines| {
        let state = RefCell::new((lines, Some(early)));
        let result = work(&|progress| {
            let (lines, early) = &mut *state.borrow_mut();
            if lines.sent.elapsed() < PROGRESS_INTERVAL {
                return ControlFlow::Continue(());
            }
            early.take();
            lines.line(&Working::<T>::Progress { progress })
        });
        match (result, state.into_inner()) {
            // The work is done, even if nobody reads the result.
            (Ok(done), (lines, _)) => _ = lines.line(&Working::Done(done)),
            (Err(error), (_, Some(early))) => drop(early.send(error)),
            (Err(error), (_, None)) => return Err(error),
        }
        Ok(())
    });
    early_failure.await.map_or(reply, IntoResponse::into_response)
}

/// Reply with one JSON document, which a worker thread writes piece by piece. A failure cuts it off.
pub fn document(work: impl FnOnce(&mut Lines) -> serde_json::Result<()> + Send + 'static) -> Response {
    let work = |lines: &mut Lines| match work(lines) {
        Err(error) if !error.is_io() => Err(Error::new(Kind::LedgerDamaged, error.to_string())),
        _ => Ok(()),
    };
    streamed("application/json", work)
}

/// Reply with the bytes that `work` writes on a worker thread. A failure cuts them off.
pub fn streamed(kind: &'static str, work: impl FnOnce(&mut Lines) -> Result<()> + Send + 'static) -> Response {
    start(kind, Box::new(work))
}

fn start(kind: &'static str, work: Work) -> Response {
    let Ok(place) = STREAMS.try_acquire() else {
        return Error::new(Kind::Overloaded, "too many streamed replies at once").into_response();
    };
    let (sender, receiver) = channel(8);
    tokio::task::spawn_blocking(wizefs_fs::Actors::carry(move || {
        let _place = place;
        let mut lines = Lines { sender, batch: Vec::new(), sent: Instant::now() };
        let done = work(&mut lines);
        let flow = lines.flush();
        if let (Err(error), ControlFlow::Continue(())) = (done, flow) {
            tracing::warn!(%error, "a streamed reply is cut off");
            drop(lines.sender.blocking_send(Err(error)));
        } else if flow.is_break() {
            tracing::debug!("the client of a streamed reply went away");
        }
    }));
    ([(header::CONTENT_TYPE, kind)], body(receiver)).into_response()
}

fn body(receiver: Receiver<Result<Bytes>>) -> Body {
    Body::from_stream(futures_util::stream::unfold(receiver, |mut receiver| async {
        let piece = receiver.recv().await?;
        Some((piece, receiver))
    }))
}
