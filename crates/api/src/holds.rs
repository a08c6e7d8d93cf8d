//! Types for `bucket hold`.

use crate::error::{Error, Kind};
use crate::name::BucketName;
use serde::{Deserialize, Serialize};

/// Begins the key of the value that is a hold. The bucket's id follows, in hex. No text begins with this byte.
pub(crate) const HOLD_KEY: &[u8] = wizefs_ledger::stake::records::HOLD;

/// A legal hold: no recorded content of the bucket may be dropped or erased.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Hold {
    /// Why.
    pub reason: String,
    /// The transaction that began it.
    pub txid: String,
    /// Its block.
    pub block: Option<u64>,
    /// Its time.
    pub time: String,
}

impl Hold {
    /// The error for whatever would erase something of this bucket.
    pub fn refusal(&self, bucket: &str) -> Error {
        let text = format!("nothing of {bucket} may be erased, because it is under a hold: {}", self.reason);
        Error::new(Kind::Refused, text).hint(format!("when the hold is over: wizefs bucket hold {bucket} --end"))
    }
}

/// Begins a hold.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct HoldRequest {
    /// Why. Every machine of the chain can read it, and it cannot be erased.
    pub reason: String,
}

/// `wizefs bucket hold`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct HoldReply {
    /// [`super::V`].
    pub v: u32,
    /// The bucket.
    pub bucket: BucketName,
    /// Its hold, if there is one.
    pub hold: Option<Hold>,
}
