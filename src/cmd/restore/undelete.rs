//! `wizefs undelete`, which means `wizefs restore --deleted`.

use crate::cmd::{Context, complete, restore};
use crate::error::Result;
use clap_complete::engine::ArgValueCompleter;
use std::ffi::OsString;

/// Restore deleted files; the same as restore --deleted.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  wizefs list docs --deleted        what was deleted
  wizefs undelete docs/report.txt
  wizefs undelete docs --last       what was deleted last
  wizefs undelete docs/2026         all files that were deleted from it")]
pub struct Args {
    /// A bucket, a file or folder in it, or a real path in a mount
    #[arg(value_name = "BUCKET[/PATH]", add = ArgValueCompleter::new(complete::targets))]
    target: OsString,
    /// Only the files that were deleted since WHEN
    #[arg(long, value_name = "WHEN")]
    at: Option<String>,
    /// Only the newest group of wizefs list --deleted
    #[arg(long)]
    last: bool,
    /// Only the group with this id
    #[arg(long, value_name = "ID", conflicts_with = "last")]
    group: Option<String>,
    /// Skip what cannot be restored
    #[arg(long)]
    force: bool,
    /// Say what would happen, and change nothing
    #[arg(long)]
    dry_run: bool,
    /// Do not ask
    #[arg(long, short)]
    yes: bool,
}

/// # Errors
/// As [`restore::run`].
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let restoring = restore::Args {
        target: args.target.clone(),
        at: args.at.clone(),
        deleted: true,
        last: args.last,
        group: args.group.clone(),
        force: args.force,
        dry_run: args.dry_run,
        yes: args.yes,
        ..restore::Args::default()
    };
    restore::run(context, &restoring)
}
