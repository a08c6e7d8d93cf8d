//! `wizefs offsite prune`.

use super::described;
use crate::cmd::Context;
use crate::cmd::confirm::{Effect, confirm};
use crate::terminal::{Measure, Progress};
use axum::http::Method;
use wizefs_api::OffsitePruned;
use wizefs_api::error::Result;
use wizefs_api::name::BucketName;

#[derive(Debug, clap::Args)]
#[command(after_help = "\
A backup keeps a dropped copy for 30 days. One that was away keeps erased \
versions for a week. This deletes them now, from each backup that is there, also a full one. Files and versions that this machine \
keeps stay.

Examples:
  wizefs offsite prune video --dry-run
  wizefs offsite prune video --yes
  wizefs offsite prune --yes              erased versions, and the objects that no step names")]
pub(super) struct Args {
    /// The bucket, which may be deleted [default: the erased versions of all buckets, and the objects that no step names]
    #[arg(value_name = "BUCKET")]
    origin: Option<String>,
    /// Say what would be deleted, and delete nothing
    #[arg(long)]
    dry_run: bool,
    /// Do not ask; a script needs this
    #[arg(long, short, conflicts_with = "dry_run")]
    yes: bool,
}

fn request(context: &Context, bucket: Option<&BucketName>, dry_run: bool) -> Result<OffsitePruned> {
    let bucket = bucket.map(|name| format!("&bucket={}", wizefs_api::url::segment(name.as_str().as_bytes())));
    let uri = format!("/v1/offsite/prune?dry_run={dry_run}{}", bucket.unwrap_or_default());
    let progress = Progress::start(&context.out, "pruning the store", Measure::Bytes, None);
    context.with_node(|client| client.work(Method::POST, &uri, None::<&()>, &progress))
}

fn all_described(pruned: &OffsitePruned) -> Option<String> {
    (!pruned.deleted.is_empty()).then(|| Vec::from_iter(pruned.deleted.iter().map(described)).join(", and "))
}

pub(super) fn run(context: &Context, args: &Args) -> Result<()> {
    let out = &context.out;
    let bucket = args.origin.as_deref().map(BucketName::new).transpose()?;
    let mut pruned = request(context, bucket.as_ref(), !args.yes)?;

    if let Some(deleted) = all_described(&pruned).filter(|_| !args.yes && !args.dry_run) {
        confirm(out, Effect::Loss, args.yes, || Ok(Some(format!("erase {deleted} from the backup"))))?;
        pruned = request(context, bucket.as_ref(), false)?;
    }

    match (all_described(&pruned), &bucket) {
        _ if out.json => return out.document(&pruned),
        (Some(deleted), _) if pruned.dry_run => return out.line(&format!("would delete {deleted}")),
        (Some(deleted), _) => out.done(&format!("deleted {deleted}")),
        (None, Some(name)) => out.note(&format!("nothing of {name} waits for its deletion")),
        (None, None) => out.note("no unknown object waits; for a bucket: wizefs offsite prune ORIGIN"),
    }
    Ok(())
}
