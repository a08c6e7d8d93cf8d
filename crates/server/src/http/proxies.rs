//! Recognises a proxy on this machine by its process, because some add nothing to a request.

use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// Apache, Caddy and Traefik always add `X-Forwarded-For`.
const PROGRAMS: [&str; 5] = ["nginx", "openresty", "haproxy", "stunnel", "stunnel4"];

/// Whether one of these programs has the socket with this inode and owner.
pub(super) fn has_socket(inode: u32, user: u32) -> bool {
    // Errors are of processes that have just ended, or that this user may not see.
    let processes = std::fs::read_dir("/proc").into_iter().flatten().flatten().map(|entry| entry.path());
    processes.filter(|process| is_proxy(process)).any(|process| may_have_socket(&process, inode, user))
}

fn is_proxy(process: &Path) -> bool {
    std::fs::read_to_string(process.join("comm")).is_ok_and(|name| PROGRAMS.contains(&name.trim_end()))
}

fn may_have_socket(process: &Path, inode: u32, user: u32) -> bool {
    let socket = format!("socket:[{inode}]");
    match std::fs::read_dir(process.join("fd")) {
        Ok(open) => open.flatten().any(|fd| fd.path().read_link().is_ok_and(|target| target == Path::new(&socket))),
        // Only root sees the descriptors of other users. A proxy of root is a master process, which connects nowhere.
        Err(_) => user != 0 && process.metadata().is_ok_and(|found| found.uid() == user),
    }
}
