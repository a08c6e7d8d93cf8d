//! What each request needs to know about the files of a site. It is read once for each content.

use crate::Sites;
use crate::redirects::{self, Redirects};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::io::Read;
use std::sync::Arc;
use wizefs_api::error::Result;
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_fs::{BucketPath, FoundKind, FsError};

/// The bytes at the beginning of a text that show its encoding.
const SNIFFED_BYTES: u64 = 64 << 10;
/// The bytes at the beginning in which a page or a style sheet declares it.
const DECLARING_BYTES: usize = 1024;
/// The most results of one kind that are kept.
const MAX_RULES: usize = 64;
const MAX_ENCODINGS: usize = 10_000;

/// Results by the hash of the content that they come from.
pub(crate) type Known<T> = Mutex<HashMap<String, T>>;

impl Sites {
    /// The rules of a site. If the file cannot be read, there are none.
    pub fn rules(&self, name: &BucketName) -> Arc<Redirects> {
        let parse = |text: &[u8]| match text.len() as u64 > redirects::MOST_BYTES {
            true => Arc::default(),
            false => Arc::new(Redirects::parse(&wizefs_datadir::text_file::trimmed(text))),
        };
        let read = || -> Result<Arc<Redirects>> {
            let path = bucket_path(redirects::FILE.as_bytes())?;
            if self.files.kind_at(name, &path)? != Some(FoundKind::File) {
                return Ok(Arc::default());
            }
            self.remembered((&self.rules, MAX_RULES), (name, &path), redirects::MOST_BYTES + 1, parse)
        };
        read()
            .inspect_err(|error| tracing::warn!(site = %name, "its _redirects cannot be read: {error}"))
            .unwrap_or_default()
    }

    /// Whether a file is a text that is not in UTF-8. If it cannot be read, its reply says so.
    pub fn has_other_encoding(&self, name: &BucketName, path: &BucketPath) -> bool {
        let is_text = mime_guess::from_path(path.to_string()).first().is_some_and(|media| media.type_() == "text");
        let known = (&self.encodings, MAX_ENCODINGS);
        is_text && self.remembered(known, (name, path), SNIFFED_BYTES, is_other_encoding).unwrap_or(false)
    }

    /// What `make` says about the first bytes of a file.
    fn remembered<T: Clone>(
        &self,
        (known, most): (&Known<T>, usize),
        (name, path): (&BucketName, &BucketPath),
        bytes: u64,
        make: impl FnOnce(&[u8]) -> T,
    ) -> Result<T> {
        let tag = self.files.recorded(name, path)?.tag();
        if let Some(value) = known.lock().get(&tag) {
            return Ok(value.clone());
        }
        let ((recorded, content), mut text) = (self.files.get(name, path)?, Vec::new());
        content.reader().take(bytes).read_to_end(&mut text).map_err(FsError::from)?;
        let (value, mut known) = (make(&text), known.lock());
        if known.len() >= most {
            known.clear();
        }
        Ok(known.entry(recorded.tag()).or_insert(value).clone())
    }
}

/// Whether the beginning of a text is not UTF-8, or declares something else. Its last character may be cut.
fn is_other_encoding(text: &[u8]) -> bool {
    let head = String::from_utf8_lossy(&text[..text.len().min(DECLARING_BYTES)]).to_lowercase();
    let declared = head
        .strip_prefix("@charset")
        .or_else(|| head.split("<meta").skip(1).find_map(|tag| Some(tag.split('>').next()?.split_once("charset")?.1)));
    let is_label = |c: char| c.is_ascii_alphanumeric() || "-_".contains(c);
    let label = declared.and_then(|rest| rest.split(|c| !is_label(c)).find(|word| !word.is_empty()));
    let encoding = label.and_then(|label| encoding_rs::Encoding::for_label(label.as_bytes()));
    encoding.is_some_and(|encoding| encoding != encoding_rs::UTF_8)
        || std::str::from_utf8(text).is_err_and(|error| error.error_len().is_some())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_utf_8_unless_it_shows_otherwise() {
        let others: [&[u8]; 4] = [
            b"<META charset=\"ISO-8859-1\">",
            b"<meta name=a><meta http-equiv=Content-Type content='text/html; charset=shift_jis'>",
            b"@charset \"windows-1252\";",
            b"5 \xb5g",
        ];
        assert!(others.into_iter().all(is_other_encoding));
        let own: [&[u8]; 4] = [b"<meta charset=utf-8>", b"<p>charset=latin1", "5 µg".as_bytes(), b"cut \xc2"];
        assert!(!own.into_iter().any(is_other_encoding));
    }
}
