//! Who is asking, and what they may do.
//!
//! Each operation whose result depends on that gets a [`Caller`]. Its role and its buckets decide which requests it may make at all. If
//! it has an account, `rules` decides for each path as the kernel would, with the permissions that `present` reads from the disk.
//! `past/history/access.rs` adds those that an old version had. Unless its token names the bucket, it must also `reach` that.

mod caller;
mod present;
mod reach;
mod rules;

pub(crate) use caller::{Caller, Need, Presence};
pub(in crate::node) use present::{Disk, denied};
pub(crate) use rules::Action;
pub(in crate::node) use rules::{Permission, Way};
