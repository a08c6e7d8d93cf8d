//! What a copy asks other nodes beside contents: the outline of a file, metadata, and what they lack. The answers are encoded with borsh.

use crate::Links;
use crate::content::{SILENCE, Wanted};
use crate::link::{read, send};
use axum::http::Method;
use borsh::{BorshDeserialize, BorshSerialize};
use std::io;
use std::ops::Range;
use std::sync::Arc;
use tokio::time::timeout;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::url::segments;
use wizefs_api::{self as api, VersionsMode};
use wizefs_fs::{FsError, Metadata, Verified, sparse};
use wizefs_ledger::{BucketId, Replaced, TreePath, TxId};

/// Size of the parts of a file that are compared with the chain.
pub const GROUP_BYTES: u64 = 16 << 10;
/// The most hashes in an outline.
const MOST_HASHES: u64 = 4096;
/// The most ranges in an outline.
const MOST_RANGES: usize = 1 << 16;
/// The most items in a list of paths or sentences.
pub const MOST_LISTED: usize = 4096;
/// Maximum size of an answer under stake, in bytes.
const MOST_UNDER_STAKE: usize = 8 << 20;

/// Read a list of at most [`MOST_LISTED`] items, because each needs many times its bytes in memory.
fn short_list<T: BorshDeserialize, R: io::Read>(reader: &mut R) -> io::Result<Vec<T>> {
    match u32::deserialize_reader(reader)? as usize {
        count @ ..=MOST_LISTED => (0..count).map(|_| T::deserialize_reader(reader)).collect(),
        _ => Err(io::Error::new(io::ErrorKind::InvalidData, "a list is too long")),
    }
}

/// Where a file has data, and the hashes by which a node can find the parts that it has already.
#[derive(Debug, BorshSerialize, BorshDeserialize)]
pub struct Outline {
    /// Everything except the holes, in order.
    pub data: Vec<Range<u64>>,
    /// The BLAKE3 subtree hash of each unit, if they were asked for.
    pub hashes: Vec<[u8; 32]>,
}

impl Outline {
    /// The number of bytes for which the outline of a file of this size has one hash.
    pub fn unit_bytes(size: u64) -> u64 {
        size.div_ceil(MOST_HASHES).next_power_of_two().max(GROUP_BYTES)
    }

    /// The outline of a file about which only the size is known.
    fn blank(size: u64) -> Outline {
        Outline { data: std::iter::once(0..size).collect(), hashes: Vec::new() }
    }

    /// # Errors
    /// The file or its inner hashes cannot be read.
    pub fn of(content: &Verified, with_hashes: bool) -> Result<Outline, FsError> {
        let (size, mut outline) = (content.size(), Outline::blank(content.size()));
        if let Some(file) = content.file() {
            outline.data = sparse::data_of(file, size, MOST_RANGES)?;
        }
        if with_hashes {
            outline.hashes = content.subtree_hashes(Outline::unit_bytes(size))?;
        }
        Ok(outline)
    }
}

/// What a node says about the metadata of a path.
#[derive(Debug, Clone, BorshSerialize, BorshDeserialize)]
pub enum Answer {
    Known(Metadata),
    /// The path has none beside the chain's: it is in an archive, or lost.
    Nothing,
    /// A later change has moved or removed it.
    Outdated,
    /// The node may not read it.
    Unreadable,
    /// The node has only a copy, which is not up to date there.
    Unknown,
}

/// The answers for the first paths of a request.
#[derive(Debug, BorshSerialize, BorshDeserialize)]
pub struct Answers {
    /// The user and the group as which the node runs.
    pub user: (u32, u32),
    #[borsh(deserialize_with = "short_list")]
    pub paths: Vec<Answer>,
}

/// How far a node is with comparing all metadata of its copy with the home's.
#[derive(Debug, Clone, Default, BorshSerialize, BorshDeserialize)]
pub struct Comparison {
    /// The number of paths that it has compared.
    pub paths: u64,
    pub is_done: bool,
    /// The first things that it cannot keep, as sentences.
    #[borsh(deserialize_with = "short_list")]
    pub losses: Vec<String>,
}

/// A path that a copy lacks.
#[derive(Debug, Clone, BorshSerialize, BorshDeserialize)]
pub struct Lack {
    /// Where, as it is stored.
    pub path: TreePath,
    /// Why the last try failed. `None` while it only waits for its turn.
    pub problem: Option<String>,
}

/// What a node lacks of a bucket, and whether it works on that.
#[derive(Debug, Clone, Default, BorshSerialize, BorshDeserialize)]
pub struct Lacking {
    /// How often it has tried all its copies since it started.
    pub rounds: u64,
    /// Changes while it copies anything.
    pub progress: u64,
    /// The number of paths that it lacks. All are counted only if it was asked for contents alone.
    pub count: u64,
    /// The first of them.
    #[borsh(deserialize_with = "short_list")]
    pub paths: Vec<Lack>,
    /// Why it cannot work on the bucket at all.
    pub failure: Option<String>,
    /// Of the home: the first paths whose changes are in no block yet.
    #[borsh(deserialize_with = "short_list")]
    pub unsent: Vec<TreePath>,
}

/// Which contents of a bucket a node keeps.
#[derive(Debug, Clone, Copy, BorshSerialize, BorshDeserialize)]
pub struct Keeping {
    pub mode: VersionsMode,
    /// It has all that were replaced from this position in the log on.
    pub complete_from: u64,
}

/// The settings for versions at the home of a bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize, serde::Serialize, serde::Deserialize)]
pub struct HomeSettings {
    pub mode: VersionsMode,
    pub days: u32,
    pub space: Option<u64>,
}

/// What a home knows about a foreign content: the end of the key of its row, and the value.
pub type PassedMark = ([u8; 16], [u8; 2]);

/// A version of a file.
#[derive(Debug, Clone, BorshSerialize, BorshDeserialize)]
pub struct Item {
    pub put: TxId,
    pub path: TreePath,
    pub size: u64,
    pub blake3: [u8; 32],
}

impl Item {
    /// `None` unless the entry is a file with hashes.
    pub fn of(path: &TreePath, entry: &wizefs_ledger::Entry) -> Option<Item> {
        let (size, blake3) = entry.hashed()?;
        Some(Item { put: entry.content_txid(), path: path.clone(), size, blake3 })
    }

    pub fn wanted(&self) -> Wanted {
        Wanted { size: self.size, blake3: self.blake3 }
    }
}

impl From<&Replaced> for Item {
    fn from(row: &Replaced) -> Item {
        Item { put: row.put, path: row.path.clone(), size: row.size, blake3: row.blake3 }
    }
}

/// Whether a node has the content of an [`Item`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Holding {
    Missing,
    Kept,
    /// Its user has erased it.
    Erased,
    /// It has the content, but is about to drop its copy or to leave.
    Leaving,
}

pub fn encode(value: &impl BorshSerialize) -> Result<Vec<u8>> {
    borsh::to_vec(value).map_err(|e| Error::io(Kind::Internal, "cannot encode a message", &e))
}

pub fn decode<T: BorshDeserialize>(bytes: &[u8]) -> Result<T> {
    T::try_from_slice(bytes).map_err(|e| Error::io(Kind::Failed, "a message of another node is malformed", &e))
}

/// Asks one node about one bucket.
pub struct Source<'a> {
    pub links: &'a Arc<Links>,
    pub node: u64,
    pub bucket: &'a BucketId,
}

impl Source<'_> {
    pub async fn outline(&self, path: &TreePath, wanted: Wanted, with_hashes: bool) -> Result<Outline> {
        let (path, size, blake3) = (segments(path.as_bytes()), wanted.size, api::hex(&wanted.blake3));
        let uri = format!("/peer/outline/{}/{path}?size={size}&blake3={blake3}&hashes={with_hashes}", self.bucket);
        self.ask(Method::GET, &uri, Vec::new()).await
    }

    pub async fn metadata(&self, paths: &[&TreePath]) -> Result<Answers> {
        self.ask(Method::POST, &format!("/peer/metadata/{}", self.bucket), encode(&paths)?).await
    }

    /// Begin the comparison with this number, or ask how far it is.
    pub async fn compare(&self, number: u64) -> Result<Comparison> {
        self.ask(Method::POST, &format!("/peer/compare/{}/{number}", self.bucket), Vec::new()).await
    }

    pub async fn lacking(&self, contents_only: bool) -> Result<Lacking> {
        self.ask(Method::GET, &format!("/peer/lacking/{}/{contents_only}", self.bucket), Vec::new()).await
    }

    pub async fn keeping(&self) -> Result<Option<Keeping>> {
        self.ask(Method::GET, &format!("/peer/keeping/{}", self.bucket), Vec::new()).await
    }

    pub async fn holdings(&self, items: &[Item]) -> Result<Vec<Holding>> {
        self.ask(Method::POST, &format!("/peer/holdings/{}", self.bucket), encode(&items)?).await
    }

    /// Tell the node that it is about to become the home, which has these settings.
    pub async fn send_settings(&self, settings: HomeSettings) -> Result<()> {
        self.ask(Method::POST, &format!("/peer/settings/{}/true", self.bucket), encode(&settings)?).await
    }

    pub async fn send_marks(&self, marks: &[PassedMark]) -> Result<()> {
        self.ask(Method::POST, &format!("/peer/marks/{}", self.bucket), encode(&marks)?).await
    }

    /// Whether the node is fetching the versions that it lacks. With `begin`, it starts to.
    pub async fn fetches_versions(&self, begin: bool) -> Result<bool> {
        self.ask(Method::POST, &format!("/peer/fetch/{}/{begin}", self.bucket), Vec::new()).await
    }

    async fn ask<T: BorshDeserialize>(&self, method: Method, uri: &str, body: Vec<u8>) -> Result<T> {
        let asked = async { read(send(&mut self.links.file_sender(self.node).await?, method, uri, body).await?).await };
        match timeout(SILENCE, asked).await {
            Ok(Ok(reply)) if reply.len() > MOST_UNDER_STAKE && self.links.ledger.has_strangers() => {
                Err(Error::new(Kind::Failed, "the answer of another node is too long"))
            }
            Ok(Ok(reply)) => decode(&reply),
            Ok(Err(error)) => Err(error),
            Err(_) => Err(Error::new(Kind::Unreachable, "the node does not answer").without_hint()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_with_a_very_long_list_is_refused() {
        let answers = |count| encode(&Answers { user: (0, 0), paths: vec![Answer::Unknown; count] }).unwrap();
        assert_eq!(decode::<Answers>(&answers(MOST_LISTED)).unwrap().paths.len(), MOST_LISTED);
        assert!(decode::<Answers>(&answers(MOST_LISTED + 1)).is_err());
    }
}
