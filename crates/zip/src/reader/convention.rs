//! How the members of an archive are shown.
//!
//! A bucket keeps the convention with which it was recorded, so that the recorded paths stay valid.
//!
//! The first convention guessed encodings with a method for web pages, and gave a shared name to the first member. It searched
//! for backslashes in the raw bytes. It also hid empty members with the attributes of a pipe or with invalid ones.

use super::raw_name::RawName;
use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::Encoding;
use std::borrow::Cow;

/// The rules for names, file types and duplicates.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Convention {
    /// For archives that were recorded before there was another convention.
    First,
    /// The current rules.
    #[default]
    Second,
}

/// Collects names that need a guess, for the first convention.
pub(super) struct FirstGuess {
    detector: EncodingDetector,
    is_needed: bool,
}

impl std::fmt::Debug for FirstGuess {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("FirstGuess").finish_non_exhaustive()
    }
}

/// The guessed encoding. `None` stands for code page 437.
#[derive(Debug, Clone, Copy)]
pub(super) struct FirstCharset(Option<&'static Encoding>);

impl FirstGuess {
    pub(super) fn new() -> Self {
        Self { detector: EncodingDetector::new(Iso2022JpDetection::Deny), is_needed: false }
    }

    pub(super) fn see(&mut self, name: &RawName<'_>) {
        if !name.is_utf_8 && std::str::from_utf8(name.raw).is_err() {
            self.detector.feed(name.raw, false);
            self.detector.feed(b"\n", false);
            self.is_needed = true;
        }
    }

    pub(super) fn charset(mut self) -> FirstCharset {
        self.detector.feed(b"", true);
        let guessed = self.detector.guess(None, Utf8Detection::Deny);
        FirstCharset((self.is_needed && guessed != encoding_rs::WINDOWS_1252).then_some(guessed))
    }
}

impl FirstCharset {
    pub(super) fn decode<'a>(self, name: &RawName<'a>) -> Cow<'a, [u8]> {
        if let Some(text) = name.said() {
            return Cow::Borrowed(text);
        }
        if std::str::from_utf8(name.raw).is_ok() {
            return Cow::Borrowed(name.raw);
        }
        let text = match self.0 {
            Some(encoding) => encoding.decode_without_bom_handling(name.raw).0.into_owned(),
            None => oem_cp::decode_string_complete_table(name.raw, &oem_cp::code_table::DECODING_TABLE_CP437),
        };
        Cow::Owned(text.into_bytes())
    }
}
