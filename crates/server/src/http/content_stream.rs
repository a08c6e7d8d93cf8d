//! The content of a file as a stream of checked pieces, in memory that does not depend on its size.

use axum::body::Bytes;
use futures_util::stream::{self, Stream, TryStreamExt};
use rustix::io::Errno;
use std::collections::VecDeque;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::task::JoinHandle;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::{Piece, Pieces};
use wizefs_runner::blocking::blocking;

/// After this many pieces, the others are checked in parts, on several processors.
const FEW: usize = 8;
/// Number of pieces in a part. Sending one costs a system call, and wakes the client.
const PART: u64 = 4;
/// How many parts are read ahead.
const AHEAD: usize = 4;
/// How many downloads may read ahead. The others read one piece at a time, so that many downloads need little memory.
static PLACES: Semaphore = Semaphore::const_new(16);

/// What is still to be sent.
struct Rest {
    coming: VecDeque<JoinHandle<Result<Vec<Piece>>>>,
    pieces: Pieces,
    /// Number of pieces that were read one at a time.
    count: usize,
    place: Option<SemaphorePermit<'static>>,
}

/// The next pieces. Nothing is read until somebody asks.
pub(crate) fn rest(pieces: Pieces) -> impl Stream<Item = Result<Bytes>> + Send {
    let parts = stream::try_unfold(Rest { coming: VecDeque::new(), pieces, count: 0, place: None }, Rest::read);
    let pieces = parts.map_ok(|part| stream::iter(part.into_iter().map(|piece| Ok(Bytes::from_owner(piece)))));
    pieces.try_flatten().inspect_err(|error| tracing::error!("a download breaks off: {error}"))
}

impl Rest {
    /// The next pieces, and what follows them; `None` at the end.
    async fn read(mut self) -> Result<Option<(Vec<Piece>, Rest)>> {
        if self.place.is_none() && self.count >= FEW {
            self.place = PLACES.try_acquire().ok();
        }
        if self.place.is_none() {
            let (piece, pieces) = next(self.pieces).await?;
            return Ok(piece.map(|piece| (vec![piece], Rest { pieces, count: self.count + 1, ..self })));
        }
        let ahead = if self.pieces.is_packed() { 1 } else { AHEAD };
        // These are tasks and not threads, because the processor that has checked a part then also sends it from its cache.
        while self.coming.len() < ahead
            && let Some(part) = self.pieces.split_off(PART)
        {
            self.coming.push_back(tokio::spawn(all(part)));
        }
        let Some(part) = self.coming.pop_front() else { return Ok(None) };
        let part = part.await.map_err(|e| Error::new(Kind::Internal, format!("reading failed: {e}")))??;
        Ok(Some((part, self)))
    }
}

/// The next piece. This thread reads what is in the kernel's cache, because waking another one takes longer.
async fn next(mut pieces: Pieces) -> Result<(Option<Piece>, Pieces)> {
    let (piece, pieces) = match pieces.next_piece_at_once() {
        Err(error) if error.errno() == Errno::AGAIN => blocking(move || Ok((pieces.next_piece(), pieces))).await?,
        piece => (piece, pieces),
    };
    Ok((piece?, pieces))
}

async fn all(mut pieces: Pieces) -> Result<Vec<Piece>> {
    let mut read = Vec::new();
    while let (Some(piece), rest) = next(pieces).await? {
        read.push(piece);
        pieces = rest;
    }
    Ok(read)
}
