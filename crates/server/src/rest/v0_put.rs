//! The body of `POST /buckets/ORIGIN/put` of the predecessor: `{"data":{"name":"N","content":"C"}}`.

use axum::http::HeaderMap;
use headers::{ContentLength, HeaderMapExt};
use serde::{Deserialize, Serialize};
use std::io::Read;
use utoipa::ToSchema;
use wizefs_api::error::{Error, Kind, Result};

/// The largest body. Each upload has all of it in memory.
const MAX_BYTES: u64 = 8 << 20;

/// The whole body.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Text {
    data: TextFile,
}

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct TextFile {
    /// The path of the file.
    pub(super) name: String,
    /// Its content.
    pub(super) content: String,
}

impl TextFile {
    /// Read the body of a request. If its stated length is too large, nothing is read.
    ///
    /// # Errors
    /// [`Kind::TooLarge`]; [`Kind::Usage`] if it is not the expected JSON.
    pub(super) fn read(headers: &HeaderMap, body: impl Read) -> Result<TextFile> {
        if headers.typed_get().is_some_and(|ContentLength(length)| length > MAX_BYTES) {
            return Err(too_large());
        }
        let mut json = Vec::new();
        let read = body.take(MAX_BYTES + 1).read_to_end(&mut json);
        read.map_err(|e| Error::io(Kind::Usage, "the body of the request cannot be read", &e))?;
        if json.len() as u64 > MAX_BYTES {
            return Err(too_large());
        }

        let malformed = |e| Error::new(Kind::Usage, format!("the body is not the JSON that is expected: {e}"));
        serde_json::from_slice::<Text>(&json).map(|text| text.data).map_err(malformed)
    }
}

/// The failures of this route have no hint, so the message has the remedy.
fn too_large() -> Error {
    let limit = MAX_BYTES >> 20;
    let text = format!("the body has more than {limit} MiB: send a large file with PUT /v1/buckets/BUCKET/files/PATH");
    Error::new(Kind::TooLarge, text)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(body: impl Read) -> Result<(String, String)> {
        TextFile::read(&HeaderMap::new(), body).map(|file| (file.name, file.content))
    }

    #[test]
    fn the_fields_may_have_any_order() {
        let json = r#"{"data": {"content": "\u00e4\n", "name": "a/b"}}"#;
        assert_eq!(read(json.as_bytes()), Ok(("a/b".to_owned(), "\u{e4}\n".to_owned())));
    }

    #[test]
    fn other_json_is_refused() {
        for json in [
            "",
            "{}",
            r#"{"data":{"name":"a"}}"#,
            r#"{"data":{"name":"a","content":"b"}} x"#,
            r#"{"data":{"name":"a","content":"b"},"dry_run":true}"#,
            r#"{"data":{"name":"a","content":"b","dry_run":true}}"#,
        ] {
            assert_eq!(read(json.as_bytes()).unwrap_err().kind, Kind::Usage, "{json}");
        }
    }

    #[test]
    fn a_body_may_reach_the_limit_and_an_endless_one_is_refused() {
        let padded = || br#"{"data":{"name":"a","content":"b"}}"#.chain(std::io::repeat(b' '));
        assert!(read(padded().take(MAX_BYTES)).is_ok());
        assert_eq!(read(padded()).unwrap_err().kind, Kind::TooLarge);
    }
}
