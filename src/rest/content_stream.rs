//! The content of a file as a stream of checked pieces, in memory that does not depend on its size.

use crate::error::Result;
use crate::node::errors;
use crate::rest::blocking;
use axum::body::Bytes;
use futures_util::stream::{self, Stream};
use rustix::io::Errno;
use tokio::sync::{Semaphore, SemaphorePermit, mpsc};
use wizefs_fs::{Piece, Pieces};

/// After this many pieces, the others are read and checked on another processor while this one sends.
const FEW: usize = 8;
/// Size of those pieces. Each costs a system call, and wakes the client.
const LARGE_BYTES: u64 = 512 << 10;
/// How many of them are read ahead.
const AHEAD: usize = 12;
/// How many downloads may read ahead. The others read one small piece at a time, so that many downloads need little memory.
static PLACES: Semaphore = Semaphore::const_new(4);

/// The pieces that are still to be sent.
enum Rest {
    /// The thread that sends also reads what is in the kernel's cache, because waking another thread takes longer. The number is
    /// that of the pieces read so far.
    Here(Pieces, usize),
    /// The next pieces are read while the previous ones are sent.
    Coming { read: mpsc::Receiver<Result<Piece>>, _place: SemaphorePermit<'static> },
}

/// The next pieces. Nothing is read until somebody asks.
pub(crate) fn rest(pieces: Pieces) -> impl Stream<Item = Result<Bytes>> + Send {
    stream::try_unfold(Rest::Here(pieces, 0), async |rest| {
        let (piece, rest) = rest.read().await.inspect_err(|error| tracing::error!("a download breaks off: {error}"))?;
        Ok(piece.map(|piece| (Bytes::from_owner(piece), rest)))
    })
}

impl Rest {
    /// What follows when `count` pieces have been read here.
    fn after(mut pieces: Pieces, count: usize) -> Rest {
        let place = if count < FEW || pieces.is_at_end() { None } else { PLACES.try_acquire().ok() };
        let Some(place) = place else { return Rest::Here(pieces, count) };
        pieces.enlarge(LARGE_BYTES);
        let (queue, read) = mpsc::channel(AHEAD);
        tokio::spawn(async move {
            if let Err(error) = read_ahead(pieces, &queue).await {
                queue.send(Err(error)).await.ok();
            }
        });
        Rest::Coming { read, _place: place }
    }

    /// The next piece, and the stream after it; none at the end.
    async fn read(mut self) -> Result<(Option<Piece>, Rest)> {
        let (mut pieces, count) = match self {
            Rest::Coming { ref mut read, .. } => return Ok((read.recv().await.transpose()?, self)),
            Rest::Here(pieces, count) => (pieces, count),
        };
        let (piece, pieces) = match pieces.next_piece_at_once() {
            Err(error) if error.errno() == Errno::AGAIN => blocking(move || Ok((pieces.next_piece(), pieces))).await?,
            piece => (piece, pieces),
        };
        Ok((piece.map_err(errors::fs)?, Rest::after(pieces, count + 1)))
    }
}

/// Fill the queue whenever it is half empty. No thread waits for a slow client.
async fn read_ahead(mut pieces: Pieces, queue: &mpsc::Sender<Result<Piece>>) -> Result<()> {
    while !pieces.is_at_end() && queue.reserve_many(AHEAD / 2).await.is_ok() {
        let queue = queue.clone();
        let fill = move || {
            while let Ok(room) = queue.try_reserve()
                && let Some(piece) = pieces.next_piece().map_err(errors::fs)?
            {
                room.send(Ok(piece));
            }
            Ok(pieces)
        };
        pieces = blocking(fill).await?;
    }
    Ok(())
}
