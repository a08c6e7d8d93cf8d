//! The places of uploads. Each needs a worker thread, so there are few, and no client gets all of them.

use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_storage::access::Caller;

/// The most uploads of one client at once.
const SHARE: usize = 64;
/// The most uploads of all clients at once.
const TOTAL: usize = 3 * SHARE;
/// The most uploads of one token, with those that wait. Each has a connection, and a listener has 1,024.
const MOST_OF_TOKEN: usize = 4 * SHARE;
/// How long a queue may stand still. Uploads are not read while they wait.
const PATIENCE: Duration = Duration::from_secs(60);

/// The right to receive one upload.
pub(crate) struct Place {
    /// Its holders count the uploads of the client.
    _queue: Arc<Queue>,
    _of_client: OwnedSemaphorePermit,
    _of_all: OwnedSemaphorePermit,
}

struct Queue {
    places: Arc<Semaphore>,
    /// The number of uploads that have got a place.
    admitted: AtomicU64,
}

impl Queue {
    fn new(places: usize) -> Queue {
        Queue { places: Arc::new(Semaphore::new(places)), admitted: AtomicU64::new(0) }
    }

    /// A long queue on a slow machine is no reason to give up.
    async fn wait(&self) -> Result<OwnedSemaphorePermit> {
        let mut turn = std::pin::pin!(Arc::clone(&self.places).acquire_owned());
        loop {
            let before = self.admitted.load(Ordering::Relaxed);
            match tokio::time::timeout(PATIENCE, &mut turn).await {
                Ok(Ok(place)) => {
                    self.admitted.fetch_add(1, Ordering::Relaxed);
                    return Ok(place);
                }
                Err(_) if self.admitted.load(Ordering::Relaxed) != before => {}
                _ => return Err(too_many()),
            }
        }
    }
}

fn too_many() -> Error {
    Error::new(Kind::Overloaded, "too many uploads at once")
}

/// Wait for a place for a caller.
///
/// # Errors
/// [`Kind::Overloaded`] if the queue stands still, or that of a token is full.
pub(crate) async fn place(caller: &Caller) -> Result<Place> {
    place_of((caller.token().is_some() || !caller.is_owner()).then(|| caller.actor().to_string())).await
}

/// Each named token and each admitted account has a share. The other clients are the owner, and have one together.
async fn place_of(token: Option<String>) -> Result<Place> {
    static ALL: LazyLock<Queue> = LazyLock::new(|| Queue::new(TOTAL));
    static CLIENTS: Mutex<BTreeMap<Option<String>, Arc<Queue>>> = Mutex::new(BTreeMap::new());

    let is_owner = token.is_none();
    let own = Arc::clone(CLIENTS.lock().entry(token).or_insert_with(|| Arc::new(Queue::new(SHARE))));
    let uploads = Arc::strong_count(&own) - 1;
    if !is_owner && uploads > MOST_OF_TOKEN {
        return Err(too_many());
    }
    Ok(Place { _of_client: own.wait().await?, _of_all: ALL.wait().await?, _queue: own })
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::FutureExt;

    #[test]
    fn stalled_uploads_block_only_their_own_token() {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build().unwrap();
        runtime.block_on(async {
            let place = |name: &str| place_of(Some(name.to_owned()));
            let mut stalled = Vec::new();
            for _ in 0..SHARE {
                stalled.push(place("scanner").await.unwrap());
            }

            assert_eq!(place("scanner").await.err().unwrap().kind, Kind::Overloaded);
            assert!(place("ann").await.is_ok());

            let mut waiting = Vec::from_iter((SHARE..MOST_OF_TOKEN).map(|_| Box::pin(place("scanner"))));
            assert!(waiting.iter_mut().all(|upload| upload.now_or_never().is_none()));
            assert!(place("scanner").now_or_never().unwrap().is_err(), "it would keep its connection");
            drop(waiting);
            stalled.pop();
            assert!(place("scanner").await.is_ok());
        });
    }
}
