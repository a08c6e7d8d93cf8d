//! Downloads that a browser may fetch once and without a token, because it cannot send one with them.

use crate::error::{Error, Kind, Result};
use crate::node::Sessions;
use crate::random;
use parking_lot::Mutex;
use std::time::{Duration, Instant};

/// How long the address of a download works.
const LIFETIME: Duration = Duration::from_secs(60);
/// The most downloads that wait.
const MAX_OFFERS: usize = 64;

/// Each has the hash of its id, and the time when it was made.
pub(crate) struct Offers<T>(Mutex<Vec<(blake3::Hash, Instant, T)>>);

impl<T> Default for Offers<T> {
    fn default() -> Self {
        Offers(Mutex::default())
    }
}

impl<T> Offers<T> {
    /// Returns the id for its address.
    pub(crate) fn add(&self, offer: T) -> Result<String> {
        let id = random::text().map_err(|e| Error::io(Kind::Internal, "cannot make an address", &e))?;
        let mut offers = self.0.lock();
        offers.retain(|(_, since, _)| since.elapsed() < LIFETIME);
        if offers.len() >= MAX_OFFERS {
            return Err(Error::new(Kind::Overloaded, "too many downloads wait to be fetched"));
        }
        offers.push((blake3::hash(id.as_bytes()), Instant::now(), offer));
        Ok(id)
    }

    /// The offer with this id, which is used up.
    pub(crate) fn take(&self, sessions: &Sessions, id: &[u8]) -> Result<T> {
        let hash = blake3::hash(id);
        let found = self.0.lock().extract_if(.., |(known, ..)| *known == hash).next();
        found
            .filter(|(_, since, _)| since.elapsed() < LIFETIME && !sessions.is_void(*since))
            .map(|(.., offer)| offer)
            .ok_or_else(|| {
                Error::new(Kind::NotFound, "this address works once, and only for a minute")
                    .hint("start the download again")
            })
    }
}
