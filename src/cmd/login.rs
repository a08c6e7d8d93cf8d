//! `wizefs login`.

use super::{Context, complete};
use serde_json::json;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use wizefs_api::V;
use wizefs_api::error::Result;
use wizefs_datadir::config::autostart;
use wizefs_datadir::root::Root;

/// The unit of the package, and the root that it serves.
const SYSTEM_UNIT: &str = "/usr/lib/systemd/system/wizefs-node.service";
const SYSTEM_ROOT: &str = "/var/lib/wizefs";

/// Whether the node starts when you log in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Switch {
    /// It does.
    On,
    /// It does not.
    Off,
}

/// Start the node when you log in
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Writes a unit for systemd in your own folder. The node then mounts the buckets that were mounted with --at-start. \
After loginctl enable-linger, it starts at boot and needs no login.

Examples:
  wizefs login        is it on?
  wizefs login on     from the next login on
  wizefs login off")]
pub struct Args {
    /// on or off [default: print which it is]
    #[arg(value_name = "SWITCH", value_enum, hide_possible_values = true)]
    switch: Option<Switch>,
}

/// Change it, or print it.
///
/// # Errors
/// As `autostart::set`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let root = context.config()?.root;
    if let Some(switch) = args.switch {
        autostart::set(&root, switch == Switch::On)?;
    }
    if args.switch == Some(Switch::On) {
        for other in autostart::other_roots(&root) {
            let what = if other.is_dir() { "also starts" } else { "is missing, but is still set to start" };
            let other = word(&other);
            context.out.alert(&format!("{other} {what} when you log in; to end that: wizefs --root {other} login off"));
        }
    }
    let is_on = autostart::is_on(&root) == Some(true);
    if context.out.json {
        return context.out.document(&json!({"v": V, "login": is_on}));
    }
    context.out.line(if is_on { "the node starts when you log in" } else { "the node does not start when you log in" })
}

/// A path as one word of a shell.
fn word(path: &Path) -> String {
    String::from_utf8_lossy(&complete::quoted(path.as_os_str().as_bytes(), None)).into_owned()
}

/// Say how the node of this root is started at boot, without a login.
pub(super) fn advise_start_at_boot(context: &Context) -> Result<()> {
    let root = context.config()?.root;
    if wizefs_datadir::root::container::has(&Root::new(&root)) {
        return Ok(());
    }
    let how = if root == Path::new(SYSTEM_ROOT) && Path::new(SYSTEM_UNIT).exists() && autostart::has_systemd() {
        "systemctl enable wizefs-node".to_owned()
    } else if autostart::is_on(&root).is_some() {
        format!("wizefs --root {} login on && loginctl enable-linger", word(&root))
    } else {
        let program = std::env::current_exe().unwrap_or_else(|_| "wizefs".into());
        // In a crontab, a percent sign ends the line.
        let line = format!("@reboot {} --root {} node", word(&program), word(&root)).replace('%', "\\%");
        format!("add this line with crontab -e: {line}")
    };
    context.out.hint(&format!("to start this node at boot: {how}"));
    Ok(())
}
