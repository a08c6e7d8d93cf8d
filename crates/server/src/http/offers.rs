//! Downloads that a browser may fetch once and without a token, because it cannot send one with them.

use parking_lot::Mutex;
use std::time::{Duration, Instant};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::random;
use wizefs_node::Node;
use wizefs_storage::access::caller::Caller;

/// How long the address of a download works.
const LIFETIME: Duration = Duration::from_secs(60);
/// The most downloads that wait.
const MAX_OFFERS: usize = 64;

struct Offer<T> {
    id: blake3::Hash,
    made: Instant,
    /// Who has asked for it.
    caller: Caller,
    download: T,
}

pub(crate) struct Offers<T>(Mutex<Vec<Offer<T>>>);

impl<T> Default for Offers<T> {
    fn default() -> Self {
        Offers(Mutex::default())
    }
}

impl<T> Offers<T> {
    /// Returns the id for its address.
    pub(crate) fn add(&self, caller: &Caller, download: T) -> Result<String> {
        let id = random::text().map_err(|e| Error::io(Kind::Internal, "cannot make an address", &e))?;
        let mut offers = self.0.lock();
        offers.retain(|offer| offer.made.elapsed() < LIFETIME);
        if offers.len() >= MAX_OFFERS {
            return Err(Error::new(Kind::Overloaded, "too many downloads wait to be fetched"));
        }
        offers.push(Offer { id: blake3::hash(id.as_bytes()), made: Instant::now(), caller: caller.clone(), download });
        Ok(id)
    }

    /// The offer with this id, which is used up, and who has asked for it.
    pub(crate) fn take(&self, node: &Node, id: &[u8]) -> Result<(T, Caller)> {
        let hash = blake3::hash(id);
        let found = self.0.lock().extract_if(.., |offer| offer.id == hash).next();
        found
            .filter(|offer| offer.made.elapsed() < LIFETIME && !node.access.sessions().is_void(offer.made))
            .map(|offer| (offer.download, offer.caller))
            .ok_or_else(|| {
                Error::new(Kind::NotFound, "this address works once, and only for a minute")
                    .hint("start the download again")
            })
    }
}
