//! Types for calls between contacts. The browser carries sound and picture, and messages carry offer and answer.

use serde::{Deserialize, Serialize};

/// What a message does to a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum CallStep {
    /// Begins it.
    Offer,
    /// Takes it.
    Answer,
    /// Declines or cancels it.
    End,
}

/// One step of a call, as it is signed.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct Call {
    /// The step.
    pub(crate) step: CallStep,
    /// Whether the sender's camera is on.
    #[serde(default)]
    pub(crate) video: bool,
    /// The session description of WebRTC, with all candidates. At most 32 KiB.
    #[serde(default)]
    pub(crate) sdp: String,
    /// In an offer: the address of the caller's relay. The called browser asks it for its own public address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) relay: Option<String>,
}

impl Call {
    /// The bytes of its texts.
    pub(crate) fn bytes(&self) -> usize {
        self.sdp.len() + self.relay.as_ref().map_or(0, String::len)
    }
}

/// What became of an offer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum CallState {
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
pub(crate) struct RecentCall {
    /// The id of the offer.
    pub(crate) id: String,
    /// The contact.
    pub(crate) who: String,
    /// Whether this root has called.
    pub(crate) mine: bool,
    /// What became of it.
    pub(crate) state: CallState,
    /// The contact's offer or answer, whose signature is checked.
    pub(crate) theirs: Option<Call>,
    /// How far the offer has come.
    pub(crate) delivery: super::Delivery,
    /// Why it waits, or has failed.
    pub(crate) problem: Option<String>,
}

/// The calls of the last minutes.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub(crate) struct RecentCalls {
    /// [`super::V`].
    pub(crate) v: u32,
    /// The calls.
    pub(crate) calls: Vec<RecentCall>,
}

/// A TURN server through which calls can go.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewRelay {
    /// Its address, such as `turn:example.org:3478`.
    pub(crate) url: String,
    /// Its `static-auth-secret`. Without one, the present secret stays.
    #[serde(default)]
    pub(crate) secret: String,
    /// Use only the relay, so that contacts do not learn your addresses.
    #[serde(default)]
    pub(crate) always: bool,
}

/// The relay as a browser needs it. The secret stays in the node.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct Relay {
    /// Its address.
    pub(crate) url: String,
    /// Whether calls use only the relay.
    pub(crate) always: bool,
    /// The name of a login for 12 hours.
    pub(crate) username: Option<String>,
    /// Its password.
    pub(crate) credential: Option<String>,
    /// Why there is no login.
    pub(crate) problem: Option<String>,
}
