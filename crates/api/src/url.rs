//! Paths as parts of an address: percent-encoded by bytes.

use crate::name::BucketName;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_encode};
use wizefs_fs::BucketPath;

/// The characters that stay unencoded in a path segment or a query value.
const PLAIN: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
/// The same, and the slashes of a path.
const PLAIN_PATH: &AsciiSet = &PLAIN.remove(b'/');

/// One path segment.
pub fn segment(bytes: &[u8]) -> String {
    percent_encode(bytes, PLAIN).to_string()
}

/// `/v1/buckets/BUCKET/NAME/PATH`.
pub fn route(bucket: &BucketName, name: &str, path: &BucketPath) -> String {
    let tail = if path.is_root() { String::new() } else { format!("/{}", segments(path.as_bytes())) };
    format!("/v1/buckets/{}/{name}{tail}", segment(bucket.as_str().as_bytes()))
}

/// A path in a bucket. Its slashes are kept.
pub fn segments(bytes: &[u8]) -> String {
    percent_encode(bytes, PLAIN_PATH).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_percent_encoded_by_bytes() {
        assert_eq!(segments(b"a b/\xff?.txt"), "a%20b/%FF%3F.txt");
        assert_eq!(segment(b"a/b"), "a%2Fb");
    }
}
