//! The third kind of bucket: a writable zip archive, LZFS (Loopback Zipped).
//!
//! The archive is a checkpoint: a complete zip at every moment, even after a kill or a power cut. [`wizefs_zip::Archive`] reads
//! and rewrites it, and does not know about mounts. Programs work in a directory beside it, the stage, which an ordinary bucket
//! serves and records. Their changes go into the archive in the background.
//!
//! So recording, recovery and durability are those of a loopback bucket. The stage is compared with the archive at the paths of
//! reported changes, and the differences become edits. After a crash, the same code compares the whole stage.
//!
//! A file goes into the archive when it is at rest, with the hash that the ledger has. If it is written during the commit, the
//! commit fails, and the next one takes the file.

mod access;
mod bucket;
mod changed_paths;
mod commit;
mod fill;
mod fs;
mod import;
mod last_seen;
mod limits;
mod numbered;
mod numbers;
mod outside;
mod partial_fill;
mod pending_edits;
mod plan;
mod repair;
mod reserved_space;
mod stage;
mod top_mode;
mod unstaged;
mod unsynced_dirs;
mod view;
mod xattrs;

pub use bucket::LzBucket;
pub use numbered::LzFs;
pub use stage::{expect_stage, has_stage};
pub use wizefs_zip::Archive;
