//! `wizefs undelete`, which means `wizefs restore --deleted`, or `wizefs bucket undelete` for the name of a deleted bucket.

use crate::cmd::bucket::deleted;
use crate::cmd::{Context, complete};
use clap_complete::engine::ArgValueCompleter;
use std::ffi::OsString;
use wizefs_api::error::{Kind, Result};
use wizefs_api::quantity::short;
use wizefs_api::{DeletedBucket, V};

/// Restore deleted files, as restore --deleted does, or a deleted bucket.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  wizefs list docs --deleted        what was deleted
  wizefs undelete docs/report.txt
  wizefs undelete docs --last       what was deleted last
  wizefs undelete docs/2026         all files that were deleted from it
  wizefs undelete docs              the bucket itself, while no bucket has that name")]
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
    let restoring = super::Args {
        target: args.target.clone(),
        at: args.at.clone(),
        deleted: true,
        last: args.last,
        group: args.group.clone(),
        force: args.force,
        dry_run: args.dry_run,
        yes: args.yes,
        ..super::Args::default()
    };
    match super::run(context, &restoring) {
        Err(error) if error.kind == Kind::BucketUnknown => match deleted_bucket(context, args) {
            Some(bucket) if args.dry_run => foretell(context, &bucket),
            Some(bucket) => deleted::bring_back(context, &bucket.id, None),
            None => Err(error),
        },
        Ok(()) => {
            if let Some(DeletedBucket { id, origin, .. }) = deleted_bucket(context, args) {
                let command = format!("wizefs bucket undelete {} --as NAME", short(&id));
                context.out.hint(&format!("to bring back the deleted bucket that was called {origin}: {command}"));
            }
            Ok(())
        }
        failed => failed,
    }
}

/// The deleted bucket that the command means, if it chooses no files.
fn deleted_bucket(context: &Context, args: &Args) -> Option<DeletedBucket> {
    let chooses_files = args.at.is_some() || args.last || args.group.is_some();
    let name = args.target.to_str().filter(|_| !chooses_files)?;
    deleted::all(context).ok()?.last(name.trim_end_matches('/')).ok().cloned()
}

fn foretell(context: &Context, bucket: &DeletedBucket) -> Result<()> {
    if context.out.json {
        return context
            .out
            .document(&serde_json::json!({ "v": V, "dry_run": true, "bucket": bucket.origin, "id": bucket.id }));
    }
    context.out.line(&format!("would bring back the bucket {}", bucket.origin))
}
