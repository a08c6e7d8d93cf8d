//! `wizefs list --deleted`, `wizefs bucket undelete` and `wizefs bucket erase`.

use crate::cmd::Context;
use crate::cmd::confirm::{Effect, confirm};
use crate::cmd::offsite::erased_where;
use crate::terminal::Table;
use axum::http::Method;
use wizefs_api::error::Result;
use wizefs_api::name::{BucketName, escape};
use wizefs_api::quantity::{count, short, size};
use wizefs_api::url::segment;
use wizefs_api::{BucketErased, DeletedBucket, DeletedBuckets, Undeleted};

const ROUTE: &str = "/v1/deleted-buckets";

#[derive(Debug, clap::Args)]
#[command(after_help = "\
It comes back with its files, versions and settings, and is not mounted.

Examples:
  wizefs list --deleted                              the deleted buckets, with their ids
  wizefs bucket undelete docs
  wizefs bucket undelete 3f9c2a7be014 --as old-docs  if its name is in use again")]
pub(super) struct UndeleteArgs {
    /// The id of a deleted bucket, or a name for the last one that had it
    #[arg(value_name = "NAME|ID")]
    wanted: String,
    /// Give it this name
    #[arg(long = "as", value_name = "NAME")]
    name: Option<String>,
}

#[derive(Debug, clap::Args)]
#[command(after_help = "\
This erases its files and versions on this machine and in its backups. An adopted folder or archive stays, and so do the names and \
hashes in the ledger. A bucket that is not deleted is never erased.

Examples:
  wizefs delete docs; wizefs bucket erase docs --yes")]
pub(super) struct EraseArgs {
    /// The id of a deleted bucket, or a name that only one of them has
    #[arg(value_name = "NAME|ID")]
    wanted: String,
    /// Do not ask
    #[arg(long, short)]
    yes: bool,
    /// Go on without a majority of the machines
    #[arg(long)]
    force: bool,
}

pub(crate) fn all(context: &Context) -> Result<DeletedBuckets> {
    context.with_node(|client| client.get(ROUTE))
}

pub(crate) fn list(context: &Context) -> Result<()> {
    let (out, deleted) = (&context.out, all(context)?);
    if out.json {
        return out.document(&deleted);
    }
    if deleted.buckets.is_empty() {
        out.note("this machine keeps no deleted bucket");
        return Ok(());
    }
    let headings = ["BUCKET", "ID", "FILES", "SIZE", "VERSIONS", "DELETED", "KEPT UNTIL"];
    let mut table = Table::new(&headings, &[false, false, true, true, true]);
    for bucket in &deleted.buckets {
        let cells = vec![
            bucket.origin.to_string(),
            short(&bucket.id).to_owned(),
            bucket.files.to_string(),
            size(bucket.bytes),
            size(bucket.versions_bytes),
            out.time(&bucket.deleted),
            bucket.until.as_ref().map_or_else(|| out.dash().to_owned(), |until| out.time(until)),
        ];
        table.row(out, cells)?;
    }
    table.flush(out)?;
    out.hint("to bring one back: wizefs bucket undelete ID");
    Ok(())
}

pub(super) fn undelete(context: &Context, args: &UndeleteArgs) -> Result<()> {
    bring_back(context, &args.wanted, args.name.as_deref().map(BucketName::new).transpose()?.as_ref())
}

pub(crate) fn bring_back(context: &Context, wanted: &str, name: Option<&BucketName>) -> Result<()> {
    let query = name.map(|name| format!("?as={}", segment(name.as_str().as_bytes()))).unwrap_or_default();
    let uri = format!("{ROUTE}/{}/undelete{query}", segment(wanted.as_bytes()));
    let undeleted: Undeleted = context.with_node(|client| client.call(Method::POST, &uri, None::<&()>))?;
    if context.out.json {
        return context.out.document(&undeleted);
    }
    let (out, bucket) = (&context.out, &undeleted.bucket);
    out.done(&format!("bucket {bucket} is back, with its history"));
    match &undeleted.former_mountpoint {
        Some(place) => {
            out.warn(&format!(
                "it is no longer mounted at the start, because {} is missing or in use",
                place.display()
            ));
            out.hint(&format!("when that is an empty folder: wizefs mount {bucket} --at-start"));
        }
        None => out.hint(&format!("wizefs mount {bucket}")),
    }
    Ok(())
}

/// What an erasure takes of a deleted bucket.
fn contents(bucket: &DeletedBucket) -> String {
    let versions = format!("{} of versions", size(bucket.versions_bytes));
    match &bucket.released {
        Some(place) => format!("{versions}; {} stays", escape(&place.to_string_lossy())),
        None => format!("{}, {}, and {versions}", count(bucket.files, "file"), size(bucket.bytes)),
    }
}

pub(super) fn erase(context: &Context, args: &EraseArgs) -> Result<()> {
    context.prepare_erasure()?;
    let deleted = all(context)?;
    let bucket = deleted.only(&args.wanted)?;
    confirm(&context.out, Effect::Loss, args.yes, || {
        Ok(Some(format!("erase the deleted bucket {} ({}) {}", bucket.origin, contents(bucket), erased_where(context))))
    })?;
    let uri = format!("{ROUTE}/{}?force={}", bucket.id, args.force);
    let erased: BucketErased = context.with_node(|client| client.call(Method::DELETE, &uri, None::<&()>))?;
    if context.out.json {
        return context.out.document(&erased);
    }
    context.out.done(&format!("the deleted bucket {} is erased; the ledger keeps its history", erased.bucket));
    Ok(())
}
