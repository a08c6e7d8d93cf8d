//! The roots of the Debian package. Their nodes run only as systemd units, so that they are restarted and have the unit's settings.

use crate::root::{LOCK_PATIENCE, Root, socket};
use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::time::{Duration, Instant};
use wizefs_api::error::{Error, Kind, Result};

pub const PACKAGED_ROOT: &str = "/var/lib/wizefs";
const UNITS: [(&str, &str); 2] = [(PACKAGED_ROOT, "wizefs-node"), ("/var/lib/wizefs-main", "wizefs-main")];
const LOCAL_DISKS_TIMEOUT: Duration = Duration::from_secs(3);
const POLL: Duration = Duration::from_millis(200);

/// Whether a node has been set up in this folder.
pub fn is_root(folder: impl AsRef<Path>) -> bool {
    Root::new(folder.as_ref()).ledger().exists()
}

/// The unit that runs the node of a root.
#[derive(Debug, Clone, Copy)]
pub struct Unit {
    root: &'static str,
    name: &'static str,
}

impl Unit {
    /// `None` for other roots, without systemd, and if the unit is masked or was given another root.
    pub fn of(folder: &Path) -> Option<Unit> {
        let unit = Unit::packaged(folder)?;
        let variable = format!("WIZEFS_ROOT={}", unit.root);
        property(unit.name, "Environment").split(' ').any(|found| found == variable).then_some(unit)
    }

    fn packaged(folder: &Path) -> Option<Unit> {
        let real = |path: &Path| std::fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
        let (root, name) = UNITS.into_iter().find(|(root, _)| real(Path::new(root)) == real(folder))?;
        Some(Unit { root, name })
    }

    /// Start the node, and wait until it serves.
    pub fn start(self) -> Result<()> {
        let mut arguments = vec!["start", "--no-ask-password", self.name];
        // The unit comes after local-fs.target, which may be waiting for the line of fstab that has called us.
        if is_root(self.root) && !is_shutting_down() && !has_local_disks_soon() {
            arguments.push("--job-mode=ignore-dependencies");
        }

        let ran = systemctl(&arguments).map_err(|e| Error::io(Kind::Background, "cannot run systemctl", &e))?;
        if ran.status.success() {
            return Ok(());
        }
        let output = String::from_utf8_lossy(&ran.stderr);
        let text = format!("cannot start {}: {}", self.name, output.lines().next().unwrap_or_default());
        Err(Error::new(Kind::Background, text).hint(format!("sudo journalctl -e -u {}", self.name)))
    }

    pub fn restart_command(self) -> String {
        format!("systemctl restart {}", self.name)
    }

    /// Wait briefly for a node that systemd is about to start. A command that opened the root now would keep that node out.
    pub fn wait_if_starting(root: &Path) {
        let Some(unit) = Unit::packaged(root) else { return };
        let start = Instant::now();
        while matches!(socket::connect(root), Ok(None))
            && start.elapsed() < LOCK_PATIENCE
            && property(unit.name, "ActiveState") == "activating"
        {
            std::thread::sleep(POLL);
        }
    }

    /// Refuse to run the node in this process, unless it belongs to the unit or is the main process of an administrator's own.
    pub fn require_inside(root: &Path) -> Result<()> {
        if std::env::var("SYSTEMD_EXEC_PID").is_ok_and(|pid| pid == std::process::id().to_string()) {
            return Ok(());
        }
        let Some(Unit { root, name }) = Unit::of(root) else { return Ok(()) };
        if std::fs::read_to_string("/proc/self/cgroup").is_ok_and(|groups| groups.contains(&format!("/{name}.service")))
        {
            return Ok(());
        }

        let error = Error::new(Kind::RootLocked, format!("the node of {root} runs only as the unit {name}"));
        Err(error.hint(format!("systemctl start {name}; journalctl -f -u {name}")))
    }
}

fn has_local_disks_soon() -> bool {
    let start = Instant::now();
    while property("local-fs.target", "ActiveState") != "active" {
        if start.elapsed() > LOCAL_DISKS_TIMEOUT {
            return false;
        }
        std::thread::sleep(POLL);
    }
    true
}

fn is_shutting_down() -> bool {
    systemctl(&["is-system-running"]).is_ok_and(|ran| ran.stdout.starts_with(b"stopping"))
}

/// Empty if systemd is not installed or not running.
fn property(unit: &str, name: &str) -> String {
    match systemctl(&["show", "--value", "--property", name, unit]) {
        Ok(ran) => String::from_utf8_lossy(&ran.stdout).trim().to_owned(),
        Err(_) => String::new(),
    }
}

fn systemctl(arguments: &[&str]) -> std::io::Result<Output> {
    // mount(8) removes PATH.
    Command::new("/bin/systemctl").args(arguments).stdin(Stdio::null()).output()
}
