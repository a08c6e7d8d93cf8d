//! Types for calls between contacts. The browser carries sound and picture, and messages carry offer and answer.

use serde::{Deserialize, Serialize};

/// What a message does to a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum CallStep {
    /// Begins it.
    Offer,
    /// Takes it.
    Answer,
    /// Declines or cancels it.
    End,
}

/// One step of a call, as it is signed.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Call {
    /// The step.
    pub step: CallStep,
    /// Whether the sender's camera is on.
    #[serde(default)]
    pub video: bool,
    /// The session description of WebRTC, with all candidates. At most 32 KiB.
    #[serde(default)]
    pub sdp: String,
    /// In an offer: the address of the caller's relay. The called browser asks it for its own public address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub relay: Option<String>,
}

impl Call {
    /// The bytes of its texts.
    pub fn bytes(&self) -> usize {
        self.sdp.len() + self.relay.as_ref().map_or(0, String::len)
    }
}

/// What became of an offer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum CallState {
    /// It can be answered now.
    Ringing,
    /// It was answered. The node does not learn whether the browsers connect, or when they hang up.
    Answered,
    /// It was answered, and then one side gave up.
    Ended,
    /// The called side has declined it.
    Declined,
    /// The caller has given up, or it is too old.
    Missed,
}

/// A call of the last minutes.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct RecentCall {
    /// The id of the offer.
    pub id: String,
    /// The contact.
    pub who: String,
    /// Whether this root has called.
    pub mine: bool,
    /// What became of it.
    pub state: CallState,
    /// The contact's offer or answer, whose signature is checked.
    pub theirs: Option<Call>,
    /// How far the offer has come.
    pub delivery: crate::Delivery,
    /// Why it waits, or has failed.
    pub problem: Option<String>,
}

/// The calls of the last minutes.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct RecentCalls {
    /// [`super::V`].
    pub v: u32,
    /// The calls.
    pub calls: Vec<RecentCall>,
}

/// A TURN server through which calls can go.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRelay {
    /// Its address, such as `turn:example.org:3478`.
    pub url: String,
    /// Its `static-auth-secret`. Without one, the present secret stays.
    #[serde(default)]
    pub secret: String,
    /// Use only the relay, so that contacts do not learn your addresses.
    #[serde(default)]
    pub always: bool,
}

/// The relay as a browser needs it. The secret stays in the node.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Relay {
    /// Its address.
    pub url: String,
    /// Whether calls use only the relay.
    pub always: bool,
    /// The name of a login for 12 hours.
    pub username: Option<String>,
    /// Its password.
    pub credential: Option<String>,
    /// Why there is no login.
    pub problem: Option<String>,
}
