//! `wizefs login`.

use super::Context;
use crate::api::V;
use crate::config::autostart;
use crate::error::Result;
use serde_json::json;

/// Whether the node starts when you log in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Switch {
    /// It does.
    On,
    /// It does not.
    Off,
}

/// Start the node when you log in
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Writes a unit for systemd in your own folder. The node then mounts the buckets that were mounted with --at-start.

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
pub fn run(context: &Context, args: &Args) -> Result<()> {
    if let Some(switch) = args.switch {
        autostart::set(&context.config()?.root, switch == Switch::On)?;
    }
    let is_on = autostart::is_on() == Some(true);
    if context.out.json {
        return context.out.document(&json!({"v": V, "login": is_on}));
    }
    context.out.line(if is_on { "the node starts when you log in" } else { "the node does not start when you log in" })
}
