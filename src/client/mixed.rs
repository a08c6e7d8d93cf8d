//! Replies of JSON lines, of which some announce bytes that follow them.

use super::{Client, decode_line};
use serde::de::DeserializeOwned;
use wizefs_api::error::Result;

/// A part of such a reply.
pub(crate) enum Part<'a, Line> {
    Line(Line),
    Bytes(&'a [u8]),
}

impl Client {
    /// Fetch `uri`, and pass each part to `each`. `announces` says how many bytes follow a line.
    pub(crate) fn mixed<Line: DeserializeOwned>(
        &self,
        uri: &str,
        announces: impl Fn(&Line) -> u64,
        mut each: impl FnMut(Part<'_, Line>) -> Result<()>,
    ) -> Result<()> {
        let (mut line, mut bytes_left) = (Vec::new(), 0_u64);
        let split = |mut chunk: &[u8]| {
            while !chunk.is_empty() {
                if bytes_left > 0 {
                    let bytes;
                    (bytes, chunk) = chunk.split_at(bytes_left.min(chunk.len() as u64) as usize);
                    bytes_left -= bytes.len() as u64;
                    each(Part::Bytes(bytes))?;
                    continue;
                }
                let text;
                (text, chunk) =
                    chunk.split_at(chunk.iter().position(|byte| *byte == b'\n').map_or(chunk.len(), |at| at + 1));
                line.extend_from_slice(text);
                if line.ends_with(b"\n") {
                    let decoded = decode_line(&std::mem::take(&mut line))?;
                    bytes_left = announces(&decoded);
                    each(Part::Line(decoded))?;
                }
            }
            Ok(())
        };
        self.download(uri, |_| (), split).map(drop)
    }
}
