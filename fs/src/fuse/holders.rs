//! Finds the processes that keep a mount busy.

use rustix::fs::{AtFlags, CWD, StatxFlags, makedev, statx};
use std::path::Path;

/// A process with a file, folder or program in a mount.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Holder {
    /// Process id.
    pub pid: u32,
    /// Its command name.
    pub command: String,
}

/// The processes that hold something on the mount with device number `dev`. Looks only at links in procfs, never into
/// the mount.
pub(super) fn holders(mountpoint: &Path, dev: u64) -> Vec<Holder> {
    // Files that the mount covers have the same paths.
    let on_mount = |link: &Path| links_into(link, mountpoint) && device_behind(link) == Some(dev);
    processes(&|process| uses(process, &on_mount) || maps(process, dev))
}

/// The processes that have a file in `folder` open, or their working directory in it.
pub fn users_of(folder: &Path) -> Vec<Holder> {
    processes(&|process| uses(process, &|link| links_into(link, folder)))
}

/// All processes except this one for which `is_one` is true.
fn processes(is_one: &dyn Fn(&Path) -> bool) -> Vec<Holder> {
    let Ok(processes) = std::fs::read_dir("/proc") else {
        return Vec::new();
    };
    let mut found = Vec::new();
    for process in processes.flatten() {
        let Some(pid) = process.file_name().to_str().and_then(|name| name.parse().ok()) else {
            continue;
        };
        if pid != std::process::id() && is_one(&process.path()) {
            let command = std::fs::read_to_string(process.path().join("comm")).unwrap_or_default();
            found.push(Holder { pid, command: command.trim().to_owned() });
        }
    }
    found.sort_by_key(|holder| holder.pid);
    found
}

fn links_into(link: &Path, folder: &Path) -> bool {
    std::fs::read_link(link).is_ok_and(|to| to.starts_with(folder))
}

/// Device number of the file behind a link in procfs. The kernel answers this itself, without asking the daemon of a mount.
fn device_behind(link: &Path) -> Option<u64> {
    let found = statx(CWD, link, AtFlags::STATX_DONT_SYNC, StatxFlags::empty()).ok()?;
    Some(makedev(found.stx_dev_major, found.stx_dev_minor))
}

/// Whether `inside` is true for the working directory, the root or an open file of a process.
fn uses(process: &Path, inside: &dyn Fn(&Path) -> bool) -> bool {
    let has_open = |fds: std::fs::ReadDir| fds.flatten().any(|fd| inside(&fd.path()));
    inside(&process.join("cwd"))
        || inside(&process.join("root"))
        || std::fs::read_dir(process.join("fd")).is_ok_and(has_open)
}

/// Whether a process has mapped a file of the mount with this device number.
fn maps(process: &Path, dev: u64) -> bool {
    let maps = std::fs::read_to_string(process.join("maps")).unwrap_or_default();
    let (major, minor) = (rustix::fs::major(dev), rustix::fs::minor(dev));
    let device = format!(" {major:02x}:{minor:02x} ");
    maps.lines().any(|line| line.contains(&device))
}
