//! Types for the answers to "are my files safe?", with which the page and `wizefs status` begin.

use crate::problem::Action;
use crate::problem::Problem;
use crate::problem::Severity;
use crate::quantity::count;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// Four answers.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Safety {
    /// [`super::V`].
    pub v: u32,
    pub recording: SafetyAnswer,
    pub check: SafetyAnswer,
    pub backup: SafetyAnswer,
    /// Whether somebody else confirms the times.
    pub time: SafetyAnswer,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum SafetyState {
    Ok,
    /// It is about to be well.
    Busy,
    /// Nothing is wrong, and nothing is known.
    None,
    Warn,
    Bad,
}

#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct SafetyAnswer {
    pub state: SafetyState,
    /// The stable name of the answer, or the code of a problem.
    pub code: String,
    /// The answer in English, without its time.
    pub message: String,
    /// The number of buckets that it is about.
    pub count: u64,
    pub time: Option<String>,
    /// What to do next.
    pub actions: Vec<Action>,
}

impl SafetyAnswer {
    pub fn new(state: SafetyState, code: &str, message: impl Into<String>) -> SafetyAnswer {
        SafetyAnswer {
            state,
            code: code.to_owned(),
            message: message.into(),
            count: 0,
            time: None,
            actions: Vec::new(),
        }
    }

    /// An answer about some buckets. `message` gets their number in words.
    pub fn about(buckets: usize, state: SafetyState, code: &str, message: impl Fn(String) -> String) -> SafetyAnswer {
        let buckets = buckets as u64;
        SafetyAnswer { count: buckets, ..SafetyAnswer::new(state, code, message(count(buckets, "bucket"))) }
    }

    pub fn of_problem(problem: &Problem) -> SafetyAnswer {
        let state = if problem.severity == Severity::Error { SafetyState::Bad } else { SafetyState::Warn };
        SafetyAnswer::new(state, &problem.code, &problem.message)
    }

    pub fn at(self, time: Option<Timestamp>) -> SafetyAnswer {
        SafetyAnswer { time: time.map(|time| time.to_string()), ..self }
    }

    pub fn offering(self, actions: impl IntoIterator<Item = Action>) -> SafetyAnswer {
        SafetyAnswer { actions: Vec::from_iter(actions), ..self }
    }
}
