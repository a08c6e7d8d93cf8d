//! Reaches an open file by a path, for system calls that take no `O_PATH` descriptor.

use std::os::fd::{AsFd, AsRawFd};
use std::path::Path;

/// Call `act` with the procfs path of the file behind `fd`, which works for a nameless file too. The path contains the number of
/// the descriptor, so `fd` must stay open until `act` returns.
pub fn through_procfs<T>(fd: impl AsFd, act: impl FnOnce(&Path) -> T) -> T {
    act(Path::new(&format!("/proc/self/fd/{}", fd.as_fd().as_raw_fd())))
}
