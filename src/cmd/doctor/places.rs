//! The root folder: who can write it, its dead mounts and its ports, and whether its node answers.

use super::{Finding, listed};
use crate::client::Client;
use crate::cmd::Context;
use rustix::fs::{Access, access};
use std::io::ErrorKind;
use std::net::TcpListener;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;
use std::sync::mpsc::channel;
use std::time::Duration;
use wizefs_api::name::pasted;
use wizefs_datadir::config::{Config, Listen};
use wizefs_datadir::registry::Registry;
use wizefs_datadir::root::{Root, lock_holder, problems};

/// A node that does not answer for this long hangs.
const PATIENCE: Duration = Duration::from_secs(5);

pub(super) fn folders(root: &Root) -> Finding {
    let path = root.path();
    let shown = path.display();
    let Some(there) = path.ancestors().find(|folder| folder.exists()) else {
        return Finding::error("folders", format!("no part of {shown} exists"), "choose one with --root DIR");
    };
    let writable = access(there, Access::WRITE_OK | Access::EXEC_OK).is_ok();
    let is_dir = there.is_dir();
    match (is_dir, writable, there == path) {
        (false, ..) => {
            Finding::error("folders", format!("{} is not a folder", there.display()), "choose one with --root DIR")
        }
        (_, false, _) => Finding::error(
            "folders",
            format!("{} cannot be written", there.display()),
            "choose another folder with --root DIR, or repair the permissions",
        ),
        (_, _, true) => owner(path).unwrap_or_else(|| Finding::ok("folders", format!("root folder {shown}"))),
        (_, _, false) => Finding::ok("folders", format!("root folder {shown}, which wizefs create makes")),
    }
}

fn owner(path: &Path) -> Option<Finding> {
    let owner = path.metadata().ok()?.uid();
    let me = rustix::process::geteuid().as_raw();
    (owner != me).then(|| {
        let text = format!("{} belongs to user {owner}, and you are {me}", path.display());
        Finding::warning("folders", text, "use wizefs as its owner, or another folder: --root DIR")
    })
}

/// Close the keys to other users. What stays open is in the list of problems.
pub(super) fn make_private(root: &Root) -> Vec<Finding> {
    let mut found = Vec::new();

    for (path, mode) in problems::exposed_keys(root).unwrap_or_default() {
        found.push(match std::fs::set_permissions(&path, std::fs::Permissions::from_mode(mode)) {
            Ok(()) => Finding::fixed("keys", format!("only you can read {}", path.display())),
            Err(e) => {
                let text = format!("cannot make {} private: {}", path.display(), wizefs_api::error::plain(&e));
                Finding::error("keys", text, "use wizefs as the owner of the folder")
            }
        });
    }
    found
}

/// The state that the node reports, or without a node the ledger. If there is no ledger yet, none is created.
pub(super) fn node_and_ledger(context: &Context, config: &Config, root: &Root, fix: bool) -> Vec<Finding> {
    let mut found = Vec::new();
    let reported = match Client::running(config) {
        Err(error) => Err(Finding::failed("node", &error)),
        Ok(Some(client)) => served(client, root),
        Ok(None) => {
            found.push(Finding::ok("node", "not running"));
            found.extend(mounts(root, fix));
            found.extend(ports(config));
            if root.ledger().is_dir() || root.log_key().exists() {
                context
                    .with_node(|client| listed::of_node(client, root))
                    .map_err(|error| Finding::failed("ledger", &error))
            } else {
                Err(Finding::ok("ledger", "none yet; wizefs create makes it"))
            }
        }
    };

    match reported {
        Ok(reported) => found.extend(reported),
        Err(why_not) => {
            found.push(why_not);
            found.extend(listed::without_node(root));
        }
    }
    found
}

/// The state that a running node reports, unless it hangs.
fn served(client: Client, root: &Root) -> Result<Vec<Finding>, Finding> {
    let (sender, answer) = channel();
    let own = root.clone();
    // A node that never answers must not hide the other findings. The thread ends with this process.
    std::thread::spawn(move || sender.send(listed::of_node(&client, &own)));

    match answer.recv_timeout(PATIENCE) {
        Ok(found) => found.map_err(|error| Finding::failed("node", &error)),
        Err(_) => {
            let pid = lock_holder(root).map_or_else(|| "PID".to_owned(), |pid| pid.to_string());
            let text = format!("the node (pid {pid}) has not answered for {} s", PATIENCE.as_secs());
            Err(Finding::error("node", text, format!("end it: kill -KILL {pid}, then: wizefs doctor --fix")))
        }
    }
}

/// Mounts of this root folder without a running node are dead.
fn mounts(root: &Root, fix: bool) -> Vec<Finding> {
    let all = match wizefs_storage::catalog::mountpoint::our_mounts() {
        Ok(all) => all,
        Err(error) => return vec![Finding::failed("mounts", &error)],
    };
    let (mut places, mut folders) = (vec![root.mnt()], Vec::new());
    if let Ok(registry) = Registry::open(root.path()) {
        places.extend(registry.names().filter_map(|name| registry.mountpoint(name)).map(Path::to_owned));
        folders.extend(registry.names().filter_map(|name| registry.backing(name)));
    }
    places.extend(std::fs::canonicalize(root.mnt()));
    let ours = all.iter().filter(|mount| places.iter().any(|place| mount.starts_with(place)));
    // If a dead mount hides an adopted folder, any command clears it.
    let bad: Vec<Finding> = ours.filter_map(|place| dead(place, fix || folders.contains(place))).collect();
    if bad.is_empty() { vec![Finding::ok("mounts", "no dead mounts")] } else { bad }
}

fn dead(place: &Path, fix: bool) -> Option<Finding> {
    // `stat` may still be answered from the kernel's cache.
    if rustix::fs::statfs(place).err() != Some(rustix::io::Errno::NOTCONN) {
        return None;
    }
    let shown = place.display();
    if !fix {
        let text = format!("{shown} is dead: its node was killed");
        return Some(Finding::error("mounts", text, "detach it with wizefs doctor --fix, or mount the bucket again"));
    }
    Some(match wizefs_fs::clear_stale_mount(place) {
        Ok(_) => Finding::fixed("mounts", format!("the dead mount at {shown} is detached")),
        Err(error) => Finding::error("mounts", error.to_string(), format!("fusermount3 -u -z {}", pasted(place))),
    })
}

/// Whether the ports are free for a node that starts now.
fn ports(config: &Config) -> Vec<Finding> {
    let wanted = [
        ("REST", "--listen", config.listen),
        ("gRPC", "--grpc-listen", config.grpc_listen),
        ("chain routes", "--chain-listen", config.chain_listen),
        ("keys and values", "--key-listen", config.key_listen),
        ("published sites", "--site-listen", config.site_listen),
    ];
    let mut found = Vec::new();
    for (service, flag, listen) in wanted {
        let Listen::On(address) = listen else { continue };
        found.push(match TcpListener::bind(address) {
            Ok(_) => Finding::ok("ports", format!("{address} for {service} is free")),
            Err(e) if e.kind() == ErrorKind::AddrInUse => {
                let hint =
                    format!("ss -ltnp shows the program; choose another port with {flag} 127.0.0.1:0, or {flag} off");
                Finding::error("ports", format!("{address} for {service} is taken by another program"), hint)
            }
            Err(e) => {
                let text = format!("{address} for {service} cannot be used: {}", wizefs_api::error::plain(&e));
                Finding::error("ports", text, format!("choose another address with {flag} 127.0.0.1:0, or {flag} off"))
            }
        });
    }
    found
}
