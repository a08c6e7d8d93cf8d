//! The root folder: its folders, permissions and free space; ports, the node, the ledger and the buckets.

use super::{Context, Finding, offsite, shard, versions, witnesses};
use crate::api::{Checked, Status};
use crate::client::{Client, segment};
use crate::cmd::status::last_findings;
use crate::config::{Config, Listen};
use crate::error::Result;
use crate::name::pasted;
use crate::registry::Registry;
use crate::root::{Root, lock_holder};
use crate::terminal::{count, short, size};
use rustix::fs::{Access, access, statvfs};
use std::io::ErrorKind;
use std::net::TcpListener;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::mpsc::channel;
use std::time::Duration;

/// The ledger reserves this much for removes, and refuses everything else below it.
const RESERVE: u64 = 64 << 20;
/// Less free space than this may be used up soon.
const LITTLE: u64 = 1 << 30;
/// A node that does not answer for this long hangs.
const PATIENCE: Duration = Duration::from_secs(5);

/// The root folder and the space around it.
pub(super) fn folders(root: &Root) -> Vec<Finding> {
    let path = root.path();
    let shown = path.display();
    let Some(there) = path.ancestors().find(|folder| folder.exists()) else {
        return vec![Finding::error("folders", format!("no part of {shown} exists"), "choose one with --root DIR")];
    };
    let writable = access(there, Access::WRITE_OK | Access::EXEC_OK).is_ok();
    let is_dir = there.is_dir();
    let place = match (is_dir, writable, there == path) {
        (false, ..) => {
            Finding::error("folders", format!("{} is not a folder", there.display()), "choose one with --root DIR")
        }
        (_, false, _) => Finding::error(
            "folders",
            format!("{} cannot be written", there.display()),
            "choose another folder with --root DIR, or repair the permissions",
        ),
        (_, _, true) => owner(path).unwrap_or_else(|| Finding::ok("folders", format!("root folder {shown}"))),
        (_, _, false) => Finding::ok("folders", format!("root folder {shown}, created by the first command")),
    };
    vec![place, space(there)]
}

fn owner(path: &Path) -> Option<Finding> {
    let owner = path.metadata().ok()?.uid();
    let me = rustix::process::geteuid().as_raw();
    (owner != me).then(|| {
        let text = format!("{} belongs to user {owner}, and you are {me}", path.display());
        Finding::warning("folders", text, "use wizefs as its owner, or another folder: --root DIR")
    })
}

fn space(place: &Path) -> Finding {
    let stat = match statvfs(place) {
        Ok(stat) => stat,
        Err(errno) => return Finding::warning("disk", format!("free space is not known: {errno}"), "df -h"),
    };
    let free = stat.f_bavail.saturating_mul(stat.f_frsize);
    let text = format!("{} free", size(free));
    if stat.f_files > 0 && stat.f_favail == 0 {
        return Finding::error(
            "disk",
            "no inode is free, so no file can be created",
            "remove files; df -i shows where they are",
        );
    }
    match free {
        0..RESERVE => Finding::error("disk", format!("{text}: you can only remove files"), "free some space"),
        RESERVE..LITTLE => Finding::warning("disk", text, "free some space soon"),
        _ => Finding::ok("disk", text),
    }
}

/// Only their owner may read the keys.
pub(super) fn permissions(root: &Root, fix: bool) -> Vec<Finding> {
    let folder = root.wallets();
    if !folder.exists() {
        return Vec::new();
    }
    let mut keys = vec![folder.clone()];
    match std::fs::read_dir(&folder) {
        Ok(entries) => keys.extend(entries.flatten().map(|entry| entry.path())),
        Err(e) => {
            let text = format!("{} cannot be read: {}", folder.display(), crate::error::plain(&e));
            return vec![Finding::error("keys", text, "use wizefs as the owner of the folder")];
        }
    }
    let open: Vec<PathBuf> = keys.into_iter().filter(|path| mode(path).is_some_and(|mode| mode & 0o077 != 0)).collect();
    if open.is_empty() {
        return vec![Finding::ok("keys", "only you can read them")];
    }
    open.iter().map(|path| close(path, fix)).collect()
}

/// An older root lets every user of the machine use the ports.
pub(super) fn users(root: &Root, fix: bool) -> Option<Finding> {
    if !root.ledger().exists() || root.users().exists() {
        return None;
    }
    let text = "other users of this machine can use the ports, and so read and change every bucket";
    Some(match fix.then(|| root.create_users()) {
        Some(Ok(())) => Finding::fixed("users", "only you can use the ports, from the next start of the node on"),
        Some(Err(error)) => Finding::failed("users", &error),
        None => Finding::warning("users", text, "wizefs doctor --fix closes them, from the next start of the node on"),
    })
}

fn mode(path: &Path) -> Option<u32> {
    Some(path.symlink_metadata().ok().filter(|data| !data.is_symlink())?.permissions().mode())
}

fn close(path: &Path, fix: bool) -> Finding {
    let wanted = if path.is_dir() { 0o700 } else { 0o600 };
    let hint = format!("chmod {wanted:o} {}", pasted(path));
    if fix {
        return match std::fs::set_permissions(path, std::fs::Permissions::from_mode(wanted)) {
            Ok(()) => Finding::fixed("keys", format!("only you can read {}", path.display())),
            Err(e) => Finding::error(
                "keys",
                format!("cannot make {} private: {}", path.display(), crate::error::plain(&e)),
                hint,
            ),
        };
    }
    Finding::error("keys", format!("others can read {}", path.display()), hint)
}

/// The state that the node reports, or without a node the ledger. If there is no ledger yet, none is created.
pub(super) fn node_and_ledger(context: &Context, config: &Config, root: &Root, fix: bool) -> Vec<Finding> {
    match Client::running(config) {
        Err(error) => vec![Finding::failed("node", &error)],
        Ok(Some(client)) => served(client, root),
        Ok(None) => {
            let mut found = vec![Finding::ok("node", "not running")];
            found.extend(mounts(root, fix));
            found.extend(ports(config));
            if root.ledger().is_dir() {
                found.extend(unserved(context).unwrap_or_else(|error| vec![Finding::failed("ledger", &error)]));
            } else {
                found.push(Finding::ok("ledger", "none yet; the first command creates it"));
            }
            found
        }
    }
}

/// The state that a running node reports, unless it hangs.
fn served(client: Client, root: &Root) -> Vec<Finding> {
    let (sender, answer) = channel();
    // A node that never answers must not hide the other findings. The thread ends with this process.
    std::thread::spawn(move || {
        let found = client.get::<Status>("/v1/status").map(|status| {
            let mut found = vec![node(&status)];
            found.extend(ledger(&status));
            found.extend(buckets(&client, &status));
            found.extend(versions::check(&client).unwrap_or_else(|error| vec![Finding::failed("versions", &error)]));
            found.extend(outsiders(&client));
            found
        });
        sender.send(found)
    });
    match answer.recv_timeout(PATIENCE) {
        Ok(Ok(found)) => found,
        Ok(Err(error)) => vec![Finding::failed("node", &error)],
        Err(_) => {
            let pid = lock_holder(root).map_or_else(|| "PID".to_owned(), |pid| pid.to_string());
            let text = format!("the node (pid {pid}) has not answered for {} s", PATIENCE.as_secs());
            vec![Finding::error("node", text, format!("end it: kill -KILL {pid}, then: wizefs doctor --fix"))]
        }
    }
}

/// Mounts of this root folder without a running node are dead.
fn mounts(root: &Root, fix: bool) -> Vec<Finding> {
    let all = match crate::node::our_mounts() {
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
    if rustix::fs::stat(place).err() != Some(rustix::io::Errno::NOTCONN) {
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

fn unserved(context: &Context) -> Result<Vec<Finding>> {
    context.with_node(|client| {
        let status: Status = client.get("/v1/status")?;
        let mut found = ledger(&status);
        found.extend(buckets(client, &status));
        found.extend(versions::check(client)?);
        found.extend(outsiders(client));
        Ok(found)
    })
}

/// The findings about those who vouch for this history, or keep it.
fn outsiders(client: &Client) -> Vec<Finding> {
    let witnesses = witnesses::check(client).unwrap_or_else(|error| vec![Finding::failed("witness", &error)]);
    let shard = shard::check(client).unwrap_or_else(|error| vec![Finding::failed("shard", &error)]);
    let store = offsite::check(client).unwrap_or_else(|error| vec![Finding::failed("offsite", &error)]);
    witnesses.into_iter().chain(shard).chain(store).collect()
}

fn node(status: &Status) -> Finding {
    let node = &status.node;
    let pid = node.pid.unwrap_or_default();
    if node.version != env!("CARGO_PKG_VERSION") {
        let text =
            format!("the running node (pid {pid}) is version {}, this is {}", node.version, env!("CARGO_PKG_VERSION"));
        return Finding::warning("node", text, "restart it: wizefs stop, then start it again");
    }
    Finding::ok("node", format!("running, pid {pid}, REST {}", node.rest.as_deref().unwrap_or("off")))
}

fn ledger(status: &Status) -> Vec<Finding> {
    let ledger = &status.ledger;
    let mut found = Vec::new();
    match &status.node.problem {
        Some(problem) => found.push(Finding::error("ledger", problem.clone(), remedy(problem))),
        None => found.push(Finding::ok("ledger", format!("block {}, head {}", ledger.height, short(&ledger.head)))),
    }
    let head = ledger.head_time.as_deref().and_then(|time| time.parse::<jiff::Timestamp>().ok());
    if head.is_some_and(|head| head > jiff::Timestamp::now() + jiff::SignedDuration::from_secs(60)) {
        let text = format!("the newest block is from the future: {}", ledger.head_time.as_deref().unwrap_or_default());
        found.push(Finding::error("clock", text, "set the clock: sudo timedatectl set-ntp true"));
    }
    found
}

/// What to do about the problem that a node reports.
fn remedy(problem: &str) -> &'static str {
    let has = |word| problem.contains(word);
    match () {
        () if has("damaged") => "wizefs integrity shows the damage",
        () if has("disk") && has("full") => "free some space",
        () if has("disk") => {
            "dmesg may show what is wrong with the disk. The node continues by itself when it works again"
        }
        () if has("machines") || has("the others") => "wizefs nodes shows the state of the other machines",
        () => "wizefs integrity shows the damage",
    }
}

fn buckets(client: &Client, status: &Status) -> Vec<Finding> {
    let mut bad = Vec::new();
    for bucket in &status.buckets {
        bad.extend(last_findings(bucket).map(|(text, hint)| Finding::warning("buckets", text, hint)));
        let uri = format!("/v1/buckets/{}/check", segment(bucket.origin.as_str().as_bytes()));
        match client.get::<Checked>(&uri) {
            Err(error) => bad.push(Finding::failed("buckets", &error)),
            Ok(checked) => bad.extend(
                checked.problems.iter().filter(|problem| Some(*problem) != status.node.problem.as_ref()).map(
                    |problem| {
                        Finding::error(
                            "buckets",
                            format!("{}: {problem}", bucket.origin),
                            format!("wizefs check {}", bucket.origin),
                        )
                    },
                ),
            ),
        }
    }
    if bad.is_empty() {
        vec![Finding::ok("buckets", format!("{}, all in order", count(status.buckets.len() as u64, "bucket")))]
    } else {
        bad
    }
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
                let text = format!("{address} for {service} cannot be used: {}", crate::error::plain(&e));
                Finding::error("ports", text, format!("choose another address with {flag} 127.0.0.1:0, or {flag} off"))
            }
        });
    }
    found
}
