//! Keys and values, which any author may set. A long value is stated in parts.

use std::io::{self, Read};

use borsh::{BorshDeserialize, BorshSerialize};

use crate::codec::{bounded_bytes, invalid};

/// Maximum length of a key, in bytes.
pub(crate) const MAX_KEY: usize = 1024;
/// Maximum length of a part, in bytes.
pub(crate) const MAX_PART: usize = 60_000;
/// Maximum length of a value, in bytes.
pub(crate) const MAX_VALUE: usize = 1 << 20;

/// A new value of a key, or a part of one.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Pair {
    /// 1 to 1,024 bytes.
    #[borsh(deserialize_with = "key_bytes")]
    pub key: Vec<u8>,
    /// Number of parts of this value that follow. The key gets the value with the last part. The same author must have
    /// stated all parts in order.
    pub left: u8,
    /// Number of parts that came before.
    pub before: u8,
    /// The part. None removes the key.
    pub value: Option<Part>,
}

/// Bytes of a value, at most 60,000.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize)]
pub struct Part(pub Vec<u8>);

impl BorshDeserialize for Part {
    fn deserialize_reader<R: Read>(reader: &mut R) -> io::Result<Part> {
        bounded_bytes(reader, MAX_PART).map(Part)
    }
}

fn key_bytes<R: Read>(reader: &mut R) -> io::Result<Vec<u8>> {
    let key = bounded_bytes(reader, MAX_KEY)?;
    if key.is_empty() {
        return Err(invalid("a key is empty"));
    }
    Ok(key)
}

impl Pair {
    /// Make the pairs that set `key` to `value`, or remove it: one pair, or one for each part.
    ///
    /// # Errors
    /// The key or the value has a length that is not allowed.
    pub fn setting(key: &[u8], value: Option<&[u8]>) -> Result<Vec<Pair>, &'static str> {
        if key.is_empty() || key.len() > MAX_KEY {
            return Err("a key has 1 to 1024 bytes");
        }
        let pair = |left, before, value| Pair { key: key.to_vec(), left, before, value };
        let Some(value) = value else { return Ok(vec![pair(0, 0, None)]) };
        if value.len() > MAX_VALUE {
            return Err("a value has at most 1 MiB: store larger ones as files");
        }
        let parts: Vec<&[u8]> = if value.is_empty() { vec![value] } else { value.chunks(MAX_PART).collect() };
        let last = parts.len() as u8 - 1;
        Ok((0..).zip(parts).map(|(before, part)| pair(last - before, before, Some(Part(part.to_vec())))).collect())
    }

    /// Check the pair by itself. The error is the broken rule.
    pub(crate) fn check_shape(&self) -> Result<(), &'static str> {
        let parts = usize::from(self.left) + usize::from(self.before) + 1;
        match &self.value {
            _ if self.key.is_empty() || self.key.len() > MAX_KEY => Err("a key has 1 to 1024 bytes"),
            None if parts > 1 => Err("a removal cannot have parts"),
            Some(part) if parts > 1 && part.0.is_empty() => Err("a part is empty"),
            Some(part) if part.0.len() > MAX_PART || parts > MAX_VALUE.div_ceil(MAX_PART) => Err("a value is too long"),
            _ => Ok(()),
        }
    }
}
