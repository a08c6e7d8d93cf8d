//! Types for encrypted buckets.

use crate::name::BucketName;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::path::PathBuf;
use zeroize::Zeroizing;

/// A passphrase in a request, in Base64. It is never printed, and wiped from memory when it goes.
#[derive(Clone, PartialEq, Eq)]
pub struct Passphrase(pub Zeroizing<Vec<u8>>);

impl Passphrase {
    pub fn bytes(&self) -> &[u8] {
        &self.0
    }
}

impl std::fmt::Debug for Passphrase {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Passphrase")
    }
}

impl Serialize for Passphrase {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&Zeroizing::new(STANDARD.encode(&*self.0)))
    }
}

impl<'de> Deserialize<'de> for Passphrase {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = Zeroizing::new(String::deserialize(deserializer)?);
        let bytes = STANDARD.decode(&*text).map_err(|_| D::Error::custom("a passphrase is not in Base64"))?;
        if bytes.is_empty() { Err(D::Error::custom("a passphrase is empty")) } else { Ok(Self(Zeroizing::new(bytes))) }
    }
}

/// `wizefs bucket passwd`. Either the old passphrase or a recovery file opens the bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct NewPassphrase {
    /// The present passphrase, in Base64.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    pub old: Option<Passphrase>,
    /// Absolute path of a recovery file.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    pub recovery: Option<PathBuf>,
    /// The recovery key as it was typed, or the content of its file, in Base64, instead of the path.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub recovery_content: Option<Passphrase>,
    /// The new passphrase, in Base64: UTF-8 text in Unicode form NFC.
    #[schema(value_type = String)]
    pub new: Passphrase,
}

/// The reply to [`NewPassphrase`].
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PassphraseChanged {
    /// [`super::V`].
    pub v: u32,
    /// The bucket.
    pub bucket: BucketName,
}

/// A request for the recovery file of an encrypted bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct RecoveryRequest {
    /// The passphrase, in Base64.
    #[schema(value_type = String)]
    pub passphrase: Passphrase,
}

/// A recovery file: who has it can read the bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Recovery {
    /// [`super::V`].
    pub v: u32,
    /// The bucket.
    pub bucket: BucketName,
    /// The content of the file, in Base64: one line of text, which can be printed.
    #[schema(value_type = String)]
    pub content: Passphrase,
}
