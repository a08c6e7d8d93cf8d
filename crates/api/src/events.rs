//! Types for `/v1/events`.

use crate::name::BucketName;
use crate::{LogLine, MessageEvent};
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// An event. Its name is in `event:`, and the other fields are in `data:`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(untagged)]
pub enum Event {
    /// `block`: a block was sealed; its transactions follow.
    Block(BlockEvent),
    /// `transaction`: a transaction is final.
    Transaction(Box<LogLine>),
    /// `mount`.
    Mount(MountEvent),
    /// `unmount`.
    Unmount(UnmountEvent),
    /// `verify`: the node checks a bucket, or has checked something in it.
    Verify(VerifyEvent),
    /// `import`: an import that needs no client has begun or ended.
    Import(ImportEvent),
    /// `message`: a conversation or a contact has changed.
    Message(MessageEvent),
}

impl Event {
    /// The name of the event.
    pub fn name(&self) -> &'static str {
        match self {
            Event::Block(_) => "block",
            Event::Transaction(_) => "transaction",
            Event::Mount(_) => "mount",
            Event::Unmount(_) => "unmount",
            Event::Verify(_) => "verify",
            Event::Import(_) => "import",
            Event::Message(_) => "message",
        }
    }
}

/// A block was sealed.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct BlockEvent {
    /// [`super::V`].
    pub v: u32,
    /// Its height.
    pub height: u64,
    /// Its hash.
    pub hash: String,
    /// When it was sealed.
    pub time: String,
    /// Index of its first transaction in the log.
    pub first_index: u64,
    /// Number of transactions.
    pub count: u32,
}

/// A bucket was mounted.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct MountEvent {
    /// [`super::V`].
    pub v: u32,
    /// When.
    pub time: String,
    /// The bucket.
    pub bucket: BucketName,
    /// Where.
    #[schema(value_type = String)]
    pub mountpoint: PathBuf,
    /// Whether it is read-only.
    pub read_only: bool,
}

/// A bucket was unmounted.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct UnmountEvent {
    /// [`super::V`].
    pub v: u32,
    /// When.
    pub time: String,
    /// The bucket.
    pub bucket: BucketName,
    /// Where it was.
    #[schema(value_type = String)]
    pub mountpoint: PathBuf,
    /// Whether it was only detached, because programs still use it.
    pub detached: bool,
}

/// A check of a bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct VerifyEvent {
    /// [`super::V`].
    pub v: u32,
    /// When.
    pub time: String,
    /// The bucket.
    pub bucket: BucketName,
    /// Whether there are new findings; otherwise the check has just begun.
    pub checked: bool,
}

/// An import that needs no client.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ImportEvent {
    /// [`super::V`].
    pub v: u32,
    /// When.
    pub time: String,
    /// The bucket.
    pub bucket: BucketName,
    /// Whether it has ended, complete or not.
    pub ended: bool,
}
