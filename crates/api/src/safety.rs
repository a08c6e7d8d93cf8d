//! Types for the answers to "are my files safe?", with which the page and `wizefs status` begin.

use crate::problem::Action;
use serde::{Deserialize, Serialize};

/// Four answers.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct Safety {
    /// [`super::V`].
    pub(crate) v: u32,
    pub(crate) recording: SafetyAnswer,
    pub(crate) check: SafetyAnswer,
    pub(crate) backup: SafetyAnswer,
    /// Whether somebody else confirms the times.
    pub(crate) time: SafetyAnswer,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum SafetyState {
    Ok,
    /// It is about to be well.
    Busy,
    /// Nothing is wrong, and nothing is known.
    None,
    Warn,
    Bad,
}

#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct SafetyAnswer {
    pub(crate) state: SafetyState,
    /// The stable name of the answer, or the code of a problem.
    pub(crate) code: String,
    /// The answer in English, without its time.
    pub(crate) message: String,
    /// The number of buckets that it is about.
    pub(crate) count: u64,
    pub(crate) time: Option<String>,
    /// What to do next.
    pub(crate) actions: Vec<Action>,
}
