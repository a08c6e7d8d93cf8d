//! Buckets as file systems.
//!
//! A bucket is a backing (a directory or a zip archive) that is served as an ordinary folder through FUSE. The changes that
//! programs make in it become a stream of numbered [`change::Change`]s without gaps, which goes to a [`change::ChangeSink`]. This
//! crate does not know the ledger, an async runtime or the network.
//!
//! Read in this order: [`vfs`] (what a file system must do), [`loopback`] (the first kind), [`ZipBucket`] (the second), [`change`]
//! (what is reported), [`intent`] and `settle` (how no change is missed), [`LoopbackBucket`] (everything together), [`fuse`] (the
//! kernel).

#![warn(missing_docs)]

pub mod actor;
mod any_bucket;
mod baseline;
mod bucket;
pub mod busy;
mod case_sensitivity;
pub mod change;
pub mod cipher;
mod content;
mod descriptors;
pub mod error;
mod exclusion;
pub mod fuse;
pub mod handle;
pub mod hashing;
mod heartbeat;
mod holes;
mod import;
mod inode;
pub mod intent;
mod interrupt;
pub mod lease;
pub mod listing;
pub mod loopback;
pub mod lz;
pub mod manifest;
mod mark;
mod memory;
mod metadata;
pub mod meter;
mod noatime;
mod open_handles;
mod owner_access;
pub mod packs;
mod privilege;
mod procfs;
mod ranges;
mod read_only;
mod read_twice;
mod recorder;
pub mod recover;
mod removed;
mod replaceable_sink;
mod restoring;
pub mod sealed;
mod settle;
mod sha256;
pub mod sparse;
pub mod stat;
mod stream;
mod sync_errors;
pub mod table;
pub mod threads;
mod upload;
mod verified;
pub mod vfs;
mod writers;
mod zip;

#[cfg(test)]
#[path = "../../tests/it/seed.rs"]
mod seed;

pub use actor::{Actor, Actors};
pub use any_bucket::AnyBucket;
pub use bucket::{
    Applied, Attributes, BucketOptions, ContentCheck, Delay, Durability, Found, FoundKind, Level, LoopbackBucket,
    Metadata, Stored, SyncReport, Waited,
};
pub use case_sensitivity::expect_case_sensitive;
pub use change::{
    Cause, Change, ChangeSink, Content, ContentWriter, Evidence, Hashes, LedgerEntry, Mark, Op, Put, Row, RowVisitor,
    SinkError,
};
pub use error::FsError;
pub use exclusion::{BadPattern, Exclusion};
pub use fuse::{
    Holder, Mount, MountEntry, MountOptions, Requests, Unanswered, UnmountError, clear_stale_mount, fuse_mounts_in,
    mount_holding, mount_table, users_of,
};
pub use import::{ImportProgress, Unread};
pub use interrupt::interruptible;
pub use lz::{LzBucket, LzFs};
pub use mark::{Notice, Provenance};
pub use memory::MemorySink;
pub use metadata::{Account, Credentials};
pub use owner_access::{ignoring_write_protection, remove_tree};
pub use recorder::Purpose;
pub use recover::Recovery;
pub use restoring::{Observed, Replacing, Restoring, Source};
pub use upload::uploading;
pub use verified::{PIECE_BYTES, Piece, Pieces, Verified};
pub(crate) use wizefs_zip::path;
pub use wizefs_zip::path::{BucketPath, PathError};
pub use zip::{ArchiveCheck, ZipBucket, ZipFs, ZipOptions};
