//! Replies with their warnings, and the warnings that follow from the fields of a reply.

mod derived;

use crate::warning::{self, Warning};
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use percent_encoding::{AsciiSet, CONTROLS, percent_decode, utf8_percent_encode};
use serde::{Deserialize, Serialize};

/// Each header of this name has one [`Warning`] as JSON, percent-encoded. It is for replies that are not JSON, or are streamed.
pub(crate) const WARNING_LIST_FIELD: &str = "wizefs-warning-list";

/// A reply whose fields may call for warnings.
pub trait Warns {
    fn warnings(&self) -> Vec<Warning>;
}

/// A reply with its warnings.
#[derive(Debug, Serialize, Deserialize)]
pub struct Warned<T> {
    #[serde(flatten)]
    pub reply: T,
    /// A command gets these from its client, which takes them out of every reply.
    #[serde(skip_deserializing, skip_serializing_if = "Vec::is_empty")]
    pub warning_list: Vec<Warning>,
}

impl<T: Warns> Warned<T> {
    pub fn of(reply: T) -> Warned<T> {
        let warnings = reply.warnings();
        Warned::plain(reply).listing(warnings)
    }
}

impl<T> Warned<T> {
    pub fn plain(reply: T) -> Warned<T> {
        Warned { reply, warning_list: Vec::new() }
    }

    pub fn new(reply: T, warnings: impl IntoIterator<Item = Warning>) -> Warned<T> {
        Warned::plain(reply).listing(warnings)
    }

    /// Add warnings.
    pub fn listing(mut self, more: impl IntoIterator<Item = Warning>) -> Warned<T> {
        self.warning_list.extend(more);
        self
    }

    /// Add the warnings that follow from the reply.
    pub fn with_derived(self) -> Warned<T>
    where
        T: Warns,
    {
        let warnings = self.reply.warnings();
        self.listing(warnings)
    }
}

/// The warning for a change that is in no block, although its request has waited for one.
pub fn unless_final(block: Option<u64>) -> Option<Warning> {
    block.is_none().then(warning::not_final)
}

/// What any reply may say about its warnings.
#[derive(Default, Deserialize)]
struct Heard {
    warning_list: Vec<Warning>,
}

/// The warnings in a JSON document.
pub fn warnings_in(json: &[u8]) -> Vec<Warning> {
    // Most lines of a long reply are not parsed twice.
    if !str::from_utf8(json).is_ok_and(|text| text.contains("warning_list")) {
        return Vec::new();
    }
    // A reply that is no such object has no warnings.
    serde_json::from_slice::<Heard>(json).unwrap_or_default().warning_list
}

/// The headers for these warnings.
pub fn warning_fields(warnings: &[Warning]) -> Vec<(HeaderName, HeaderValue)> {
    const ESCAPED: &AsciiSet = &CONTROLS.add(b'%').add(b',');

    let field = |warning: &Warning| {
        let json = serde_json::to_string(warning).ok()?;
        // Percent-encoded text is a valid value.
        let value = HeaderValue::from_str(&utf8_percent_encode(&json, ESCAPED).to_string()).ok()?;
        Some((HeaderName::from_static(WARNING_LIST_FIELD), value))
    };
    warnings.iter().filter_map(field).collect()
}

/// The reverse of [`warning_fields`].
pub fn warnings_in_fields(headers: &HeaderMap) -> Vec<Warning> {
    let texts = headers.get_all(WARNING_LIST_FIELD).iter().map(|field| percent_decode(field.as_bytes()));
    texts.filter_map(|json| serde_json::from_str(&json.decode_utf8_lossy()).ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_warnings_of_a_reply_are_heard_in_their_order() {
        let reply = Warned::new(json!({"v": 1}), [warning::short_passphrase()]).listing([warning::not_final()]);
        let sent = serde_json::to_vec(&reply).unwrap();
        assert_eq!(warnings_in(&sent), [warning::short_passphrase(), warning::not_final()]);
    }

    #[test]
    fn a_reply_without_warnings_has_no_list() {
        assert_eq!(serde_json::to_string(&Warned::new(json!({"v": 1}), None)).unwrap(), r#"{"v":1}"#);
        assert_eq!(warnings_in(br#"{"path":"warning_list"}"#), []);
    }

    #[test]
    fn each_warning_passes_through_headers() {
        let all = [warning::samples(), vec![warning::other(&"Büro, 100 %\n")]].concat();
        let headers = HeaderMap::from_iter(warning_fields(&all));
        assert_eq!(warnings_in_fields(&headers), all);
    }
}
