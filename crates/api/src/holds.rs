//! Types for `bucket hold`.

use crate::error::{Error, Kind};
use crate::name::BucketName;
use serde::{Deserialize, Serialize};

/// Begins the key of the value that is a hold. The bucket's id follows, in hex. No text begins with this byte.
pub(crate) const HOLD_KEY: &[u8] = wizefs_ledger::stake::records::HOLD;

/// A legal hold: no recorded content of the bucket may be dropped or erased.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct Hold {
    /// Why.
    pub(crate) reason: String,
    /// The transaction that began it.
    pub(crate) txid: String,
    /// Its block.
    pub(crate) block: Option<u64>,
    /// Its time.
    pub(crate) time: String,
}

impl Hold {
    /// The error for whatever would erase something of this bucket.
    pub(crate) fn refusal(&self, bucket: &str) -> Error {
        let text = format!("nothing of {bucket} may be erased, because it is under a hold: {}", self.reason);
        Error::new(Kind::Refused, text).hint(format!("when the hold is over: wizefs bucket hold {bucket} --end"))
    }
}

/// Begins a hold.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct HoldRequest {
    /// Why. Every machine of the chain can read it, and it cannot be erased.
    pub(crate) reason: String,
}

/// `wizefs bucket hold`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct HoldReply {
    /// [`super::V`].
    pub(crate) v: u32,
    /// The bucket.
    pub(crate) bucket: BucketName,
    /// Its hold, if there is one.
    pub(crate) hold: Option<Hold>,
}
