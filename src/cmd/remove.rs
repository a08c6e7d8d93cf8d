//! `wizefs remove`.

use super::{Context, complete, real_path, standing};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use std::ffi::OsString;
use std::os::unix::ffi::OsStrExt;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, bucket_path, escape};
use wizefs_api::quantity::size;
use wizefs_api::url::{segment, segments};
use wizefs_api::{self as api, Changed, Entries, Entry, V};
use wizefs_fs::BucketPath;

/// Remove a file.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  wizefs remove docs/report.pdf
  wizefs remove report.pdf docs            the same
  wizefs remove ./report.pdf --dry-run
The transaction id is printed on standard output. The ledger keeps the history of the file.")]
pub struct Args {
    /// BUCKET/PATH, a real path in a mount, or the file's path in BUCKET
    #[arg(value_name = "FILE", add = ArgValueCompleter::new(complete::files))]
    file: OsString,
    /// The bucket, if FILE does not name it
    #[arg(value_name = "BUCKET", add = ArgValueCompleter::new(complete::buckets))]
    origin: Option<String>,
    /// Say what would be removed, and remove nothing
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    message: super::note::Message,
}

/// Remove and print the transaction id.
///
/// # Errors
/// As `Files::remove`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let (bucket, path) = operands(context, args)?;
    if path.is_root() {
        return Err(Error::new(Kind::Usage, "name the file to remove").hint("wizefs remove ORIGIN/PATH"));
    }
    if args.dry_run {
        return foretell(context, &bucket, &path);
    }
    let uri = format!("/v1/buckets/{}/files/{}", segment(bucket.as_str().as_bytes()), segments(path.as_bytes()));
    let removed: Changed = context.with_node(|client| {
        args.message.attach(client).and_then(|()| client.call(Method::DELETE, &uri, None::<&()>))
    })?;
    if context.out.json {
        return context.out.document(&removed);
    }
    let Some(txid) = &removed.txid else {
        context.out.done(&format!("{bucket}/{path} removed; pipes, sockets and devices are not recorded"));
        return Ok(());
    };
    context.out.done(&format!("{bucket}/{path} removed, {}", standing(removed.block)));
    context.out.id(txid)
}

/// The bucket, and the file in it.
fn operands(context: &Context, args: &Args) -> Result<(BucketName, BucketPath)> {
    let Some(origin) = &args.origin else {
        return real_path::certain_target(context, &args.file).map(|target| (target.bucket, target.path));
    };
    let bucket = BucketName::new(origin).map_err(|error| error.hint("remove takes one file at a time"))?;
    Ok((bucket, bucket_path(args.file.as_bytes())?))
}

/// What a remove would delete, or why it would be refused.
fn foretell(context: &Context, bucket: &BucketName, path: &BucketPath) -> Result<()> {
    let uri = format!("/v1/buckets/{}/entries/{}", segment(bucket.as_str().as_bytes()), segments(path.as_bytes()));
    let found: Entries = context.with_node(|client| client.get(&uri))?;
    // For a folder, the reply lists its contents.
    let wanted = api::WirePath::from(path);
    let entry: Option<Entry> = found.entries.into_iter().find(|entry| entry.path == wanted);
    let Some(entry) = entry else {
        return Err(Error::new(Kind::NotAFile, format!("{bucket}/{path} is a folder")));
    };
    if context.out.json {
        return context.out.document(&serde_json::json!({"v": V, "dry_run": true, "bucket": bucket, "entry": entry}));
    }
    let what = if entry.kind == "file" { size(entry.size) } else { entry.kind };
    context.out.line(&escape(&format!("would remove {bucket}/{path} ({what})")))
}
