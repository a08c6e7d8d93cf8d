//! Features and limits that are negotiated with the kernel when a mount starts.

use fuser::{InitFlags, KernelConfig};

/// Features that are requested if the kernel has them.
const WANTED: [InitFlags; 9] = [
    InitFlags::FUSE_ATOMIC_O_TRUNC,
    InitFlags::FUSE_DO_READDIRPLUS,
    InitFlags::FUSE_READDIRPLUS_AUTO,
    InitFlags::FUSE_PARALLEL_DIROPS,
    InitFlags::FUSE_CACHE_SYMLINKS,
    // Without it, the kernel asks for an extended attribute before each write.
    InitFlags::FUSE_HANDLE_KILLPRIV_V2,
    InitFlags::FUSE_PASSTHROUGH,
    InitFlags::FUSE_EXPORT_SUPPORT,
    InitFlags::FUSE_DONT_MASK,
];

/// Largest write that the kernel may send, in bytes. The kernel lowers it to its own limit.
const WRITE_BYTES_MAX: u32 = 1024 * 1024;

/// Request the features. With `checked`, the kernel checks permissions. With `exclusive`, nothing else changes the backing.
pub(super) fn negotiate(config: &mut KernelConfig, checked: bool, exclusive: bool) {
    // If access control lists are enabled, the kernel always checks permissions.
    let lists = checked.then_some(InitFlags::FUSE_POSIX_ACL);
    // The kernel then drops the cached content of a file whenever its modification time changes, also after its own writes.
    let distrust = (!exclusive).then_some(InitFlags::FUSE_AUTO_INVAL_DATA);
    for flag in WANTED.into_iter().chain(lists).chain(distrust) {
        if let Err(missing) = config.add_capabilities(flag) {
            tracing::debug!(?missing, "kernel without a feature");
        }
    }
    // The parts of a direct append would arrive in any order.
    config.remove_capabilities(InitFlags::FUSE_ASYNC_DIO);
    if let Err(limit) = config.set_max_write(WRITE_BYTES_MAX) {
        tracing::debug!(limit, "smaller writes");
    }
    // The kernel reads our files from the file system of the backing, which must not be stacked on another one.
    if let Err(limit) = config.set_max_stack_depth(1) {
        tracing::debug!(limit, "no passthrough");
    }
    if let Err(limit) = config.set_max_background(64) {
        tracing::debug!(limit, "fewer background requests");
    }
}
