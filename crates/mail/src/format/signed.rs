//! A line of JSON, and a second line with a wallet's signature over the first.

use super::{invalid, json_line};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use wizefs_api::error::Result;
use wizefs_api::hex;
use wizefs_ledger::{Hash, PublicKey, Wallet};

/// What can be signed.
pub(crate) trait Document: Serialize + DeserializeOwned {
    /// Its name in errors and under the signature, so that no signature is valid for another kind.
    const KIND: &str;

    /// The key that must have signed it, in hex.
    fn public_key(&self) -> &str;

    /// Which rule of the format it breaks.
    fn fault(&self) -> Option<&'static str>;
}

#[derive(Serialize, Deserialize)]
struct SecondLine {
    signature: String,
}

/// A valid document with a valid signature.
#[derive(Debug, Clone)]
pub(crate) struct Signed<T> {
    document: T,
    /// The key that signed.
    pub(crate) key: PublicKey,
    /// Both lines.
    pub(crate) lines: String,
}

impl<T: Document> Signed<T> {
    pub(crate) fn sign(document: T, wallet: &Wallet) -> Result<Signed<T>> {
        let line = json_line(&document)?;
        let signature = hex(&wallet.sign(&covered(T::KIND, &line)).0);
        let lines = format!("{line}\n{}\n", json_line(&SecondLine { signature })?);
        Ok(Signed { document, key: *wallet.public(), lines })
    }

    /// Read and check both lines. Blanks and empty lines around them do not count.
    pub(crate) fn parse(text: &str) -> Result<Signed<T>> {
        let kind = T::KIND;
        let malformed = || invalid(format!("the {kind} is incomplete, or is not a {kind} of wizefs"));
        let (line, second) = text.trim().split_once('\n').ok_or_else(malformed)?;
        let (line, second) = (line.trim(), second.trim());
        let document: T = serde_json::from_str(line).map_err(|_| malformed())?;
        let second: SecondLine = serde_json::from_str(second).map_err(|_| malformed())?;
        let key: PublicKey = document.public_key().parse().map_err(|_| malformed())?;
        if !second.signature.parse().is_ok_and(|signature| key.verify(&covered(kind, line), &signature)) {
            return Err(invalid(format!("the signature of the {kind} is wrong: it was changed or forged")));
        }
        match document.fault() {
            Some(fault) => Err(invalid(format!("the {kind} is not valid: {fault}"))),
            None => Ok(Signed { document, key, lines: format!("{line}\n{}\n", json_line(&second)?) }),
        }
    }

    /// The SHA-256 of both lines.
    pub(crate) fn sha256(&self) -> String {
        Hash::of(&[self.lines.as_bytes()]).to_string()
    }
}

fn covered<'a>(kind: &'a str, line: &'a str) -> [&'a [u8]; 4] {
    [b"wizefs ", kind.as_bytes(), b" v1\0", line.as_bytes()]
}

impl<T> std::ops::Deref for Signed<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.document
    }
}
