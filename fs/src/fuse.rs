//! The kernel side. No other module names fuser.

mod acl;
mod adapter;
mod burst;
mod contents;
mod control;
mod convert;
mod drop_behind;
mod features;
mod fusermount;
mod holders;
mod inotify;
mod listings;
mod mount;
mod mountinfo;
mod opening;
mod passthrough;
mod replies;
mod running_programs;
mod watchdog;

pub use holders::{Holder, users_of};
pub use mount::{Mount, MountOptions, UnmountError, clear_stale_mount, mount_immutable, mount_uncached};
pub use mountinfo::{MountEntry, fuse_mounts_in, mount_holding, mount_table, parse_mount_table};
pub use watchdog::{Requests, Unanswered};
