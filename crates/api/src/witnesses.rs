//! Types for witnesses: `witness add`, `list`, `now`, `remove` and `for`.

use serde::{Deserialize, Serialize};

/// Begins the key of the value that is the statement of a witness. Its name, a slash and the size of the log follow.
pub const TIME_KEY: &[u8] = wizefs_ledger::stake::records::TIME;

/// The name of the witness and the size of the log in such a key.
pub fn time_key_parts(key: &[u8]) -> Option<(&str, u64)> {
    let (name, size) = key.strip_prefix(TIME_KEY)?.split_last_chunk()?;
    Some((str::from_utf8(name).ok()?.strip_suffix('/')?, u64::from_be_bytes(*size)))
}

/// What a witness says about a proof.
#[derive(Debug, Clone, Serialize)]
pub struct Confirmation {
    /// The entry existed by this time.
    pub time: String,
    /// The name on the certificate, or in the policy.
    pub by: String,
    pub kind: WitnessKind,
    /// Of a cosigner: the name and the id of its key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// Of the cosigner's key, or of a root certificate that the user has given.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fingerprint: Option<String>,
    /// Whether its key came only in one file with the key of the log, so that the owner may have made it.
    pub from_owner: bool,
    /// Otherwise anybody may have written the time and the name.
    pub trusted: bool,
    /// Why it is not trusted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
}

/// How a witness confirms a log.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum WitnessKind {
    /// With a time stamp of RFC 3161.
    #[default]
    Authority,
    /// With a C2SP cosignature. It also refuses a second history.
    Cosigner,
}

/// A witness that this node asks.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Witness {
    /// What its owner calls it.
    pub name: String,
    /// Where it is asked.
    pub url: String,
    /// How it confirms.
    pub kind: WitnessKind,
    /// The number of entries that it has confirmed; null before its first answer.
    pub confirmed_size: Option<u64>,
    /// When that was recorded.
    pub confirmed_time: Option<String>,
    /// The number of changes since.
    pub unconfirmed: u64,
    /// Why the last request has failed.
    pub problem: Option<String>,
    /// What may help against that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hint: Option<String>,
}

impl Witness {
    /// Its problem, as a sentence.
    pub fn trouble(&self) -> Option<String> {
        Some(format!("the witness {} does not confirm the log: {}", self.name, self.problem.as_ref()?))
    }
}

/// A log of somebody else, for which this node is a witness.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct WitnessedLog {
    /// [`super::V`].
    pub v: u32,
    /// The contact, or the name of the log.
    pub name: String,
    /// The verifier key of the log.
    pub log: String,
    /// Where its owner asks this node.
    pub url: String,
    /// The verifier key of the cosignatures.
    pub key: String,
    /// The number of entries that this node has cosigned.
    pub size: u64,
    /// The file with a request that did not continue the log.
    pub conflict: Option<String>,
}

impl WitnessedLog {
    /// Its conflict, as a sentence.
    pub fn trouble(&self) -> Option<String> {
        let path = self.conflict.as_ref()?;
        Some(format!("a request for {} did not continue that log, and was refused. It is kept in {path}", self.name))
    }
}

/// `wizefs witness list`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Witnesses {
    /// [`super::V`].
    pub v: u32,
    /// The fewest minutes between two requests that nobody has asked for.
    pub every: u32,
    /// Those that this node asks.
    pub witnesses: Vec<Witness>,
    /// The logs that this node cosigns.
    pub logs: Vec<WitnessedLog>,
}

/// `wizefs witness add`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct NewWitness {
    /// Where it is asked. The name `digicert` needs none.
    pub url: Option<String>,
    /// The root certificates of an authority, as PEM.
    pub ca: Option<String>,
    /// The verifier key of a cosigner.
    pub key: Option<String>,
    /// `user:password`, for an address with HTTPS.
    pub login: Option<String>,
}

/// `wizefs witness for`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct WitnessFor {
    /// A contact, or the verifier key of a log.
    pub who: String,
    /// Where others reach this node.
    pub at: Option<String>,
    /// Start again with another key, and accept any history.
    pub again: bool,
    /// Stop cosigning.
    pub end: bool,
}
