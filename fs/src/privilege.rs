//! Handles privileges that the node has and the programs in a mount do not.

use crate::stat::Stat;
use crate::vfs::Caller;
use rustix::thread::{CapabilitySet, capabilities, set_capabilities};

/// Call `act` without the privilege to keep set-user-id and set-group-id bits when a file changes (`CAP_FSETID`). The backing
/// then clears them, as it would for the program. This applies to the current thread, and to later writes of the kernel to files
/// that `act` registers.
pub(crate) fn without_fsetid<T>(act: impl FnOnce() -> T) -> T {
    let Ok(held) = capabilities(None) else { return act() };
    if !held.effective.contains(CapabilitySet::FSETID) {
        return act();
    }
    let mut less = held;
    less.effective -= CapabilitySet::FSETID;
    if let Err(errno) = set_capabilities(None, less) {
        tracing::warn!(%errno, "written files may keep their set-id bits");
        return act();
    }
    let done = act();
    if let Err(errno) = set_capabilities(None, held) {
        tracing::warn!(%errno, "new files may lose their set-id bits");
    }
    done
}

/// The set-user-id and set-group-id bits that a file loses when `who` writes it without the privilege to keep them. The
/// set-group-id bit of a file that its group cannot execute stays if `who` is in that group.
pub(crate) fn set_id_lost(stat: &Stat, who: Caller) -> u32 {
    let mut lost = stat.mode & libc::S_ISUID;
    if stat.mode & libc::S_ISGID != 0 && (stat.mode & libc::S_IXGRP != 0 || !is_in_group(who, stat.gid)) {
        lost |= libc::S_ISGID;
    }
    lost
}

/// Whether `who` is in the group `gid`, or is root.
pub(crate) fn is_in_group(who: Caller, gid: u32) -> bool {
    who.uid == 0 || who.gid == gid || groups_of(who.pid).contains(&gid)
}

/// The supplementary groups of a process. One that is not visible from here has none.
pub(crate) fn groups_of(pid: u32) -> Vec<u32> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let groups = status.lines().find_map(|line| line.strip_prefix("Groups:")).unwrap_or_default();
    groups.split_whitespace().filter_map(|group| group.parse().ok()).collect()
}
