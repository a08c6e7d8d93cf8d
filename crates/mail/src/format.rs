//! Cards and sealed letters: their formats and their keys. docs/FORMAT.md describes the bytes.
//!
//! Nothing here knows the node. The commands use it too.

pub mod box_protocol;
pub mod card;
pub(crate) mod content;
pub mod keys;
pub mod letter;
pub mod sealing;
pub(crate) mod signed;
#[cfg(test)]
mod tests;
pub(crate) mod zipped;

use wizefs_api::error::{Error, Kind, Result};

/// Seconds in a day.
pub(crate) const DAY: i64 = 86_400;

/// Seconds since 1970.
pub fn now() -> i64 {
    jiff::Timestamp::now().as_second()
}

/// 32 random bytes.
pub(crate) fn random() -> Result<[u8; 32]> {
    wizefs_api::random::bytes().map_err(|e| Error::io(Kind::Failed, "no random numbers", &e))
}

/// Whether a text is this many lower-case hex digits.
pub(crate) fn is_hex(text: &str, digits: usize) -> bool {
    text.len() == digits && text.bytes().all(|digit| matches!(digit, b'0'..=b'9' | b'a'..=b'f'))
}

/// The failure for a card, a letter or a sealed file that is not valid.
pub(crate) fn invalid(why: impl Into<String>) -> Error {
    Error::new(Kind::Damaged, why).hint("ask the sender to send it again")
}

/// A value as one line of JSON, without the line end.
pub(crate) fn json_line(value: &impl serde::Serialize) -> Result<String> {
    serde_json::to_string(value).map_err(|e| Error::new(Kind::Internal, format!("cannot write JSON: {e}")))
}
