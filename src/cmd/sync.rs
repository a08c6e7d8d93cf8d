//! `wizefs sync`.

use super::{Context, complete};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use jiff::Timestamp;
use wizefs_api::error::Result;
use wizefs_api::quantity::count;
use wizefs_api::url::segment;
use wizefs_api::{OffsiteStatus, ShardStatus, Synced};

/// Wait until all changes so far are recorded.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Takes a snapshot of each bucket that has changed, open files included. Prints the names of files that are still being written, \
and of large sparse files that are still being hashed.

Examples:
  wizefs sync                             all buckets
  wizefs sync docs --strict               exits with code 13 if a file is still being written
  wizefs sync docs --copies 2             wait until two machines have all files
  wizefs sync --main                      on a shard: wait until the main chain has anchored everything
  wizefs sync --offsite                   wait until the backup has everything")]
pub struct Args {
    /// Wait only for this bucket [default: all buckets]
    #[arg(value_name = "BUCKET", add = ArgValueCompleter::new(complete::buckets))]
    origin: Option<String>,
    /// Exit with code 13 if a file is still being written, and with code 14 if a version is not stored
    #[arg(long)]
    strict: bool,
    /// Also wait until this number of machines have all files
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..))]
    copies: Option<u8>,
    /// On a shard, also wait for an anchor; exits with code 62 if the main chain is away
    #[arg(long)]
    main: bool,
    /// Also wait until the backup has everything; exits with code 14 if it lacks a version, and with 60 if it is away
    #[arg(long)]
    offsite: bool,
}

/// What `--json` prints.
#[derive(serde::Serialize)]
struct Printed<'r> {
    #[serde(flatten)]
    reply: &'r Synced,
    #[serde(skip_serializing_if = "Option::is_none")]
    shard: Option<ShardStatus>,
    #[serde(skip_serializing_if = "Option::is_none")]
    offsite: Option<OffsiteStatus>,
}

/// Sync, and print the files that are still being written.
///
/// # Errors
/// As `Files::sync`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let began = Timestamp::now();
    let bucket = args.origin.as_deref().map(|typed| super::real_path::bucket(context, typed)).transpose()?;
    let scope =
        bucket.as_ref().map_or_else(String::new, |name| format!("/buckets/{}", segment(name.as_str().as_bytes())));
    let copies = args.copies.map_or_else(String::new, |copies| format!("&copies={copies}"));
    let uri = format!("/v1{scope}/sync?strict={}{copies}", args.strict);
    let (reply, offsite, shard): (Synced, _, Option<ShardStatus>) = context.with_node(|client| {
        // The stores come first, because a content that they have counts as kept.
        let send = || super::offsite::sync(&context.out, client, bucket.as_ref());
        let mut offsite = args.offsite.then(send);
        let reply: Synced = client.call(Method::POST, &uri, None::<&()>)?;
        if matches!(&offsite, Some(Ok(status)) if status.block < Some(reply.height)) {
            offsite = Some(send());
        }
        let anchor = || client.call(Method::POST, "/v1/main/anchor", None::<&()>);
        Ok((reply, offsite, args.main.then(anchor).transpose()?))
    })?;
    let Synced { not_recording, snapshots, .. } = &reply;
    let offsite = offsite.transpose()?;
    if context.out.json {
        return context.out.document(&Printed { reply: &reply, shard, offsite });
    }
    let transactions = count(reply.transactions, "transaction");
    let is_all = reply.open_writers.is_empty() && reply.hashing.is_empty() && not_recording.is_empty();
    let rest = if is_all { "" } else { " else" };
    let anchored = shard.map(|shard| format!(", and {} has anchored it", shard.main)).unwrap_or_default();
    let (stored, height) = (if args.offsite { ", and in the store" } else { "" }, reply.height);
    context.out.done(&format!("everything{rest} up to block {height} is final ({transactions}){stored}{anchored}"));
    for snapshot in snapshots.iter().filter(|snapshot| snapshot.time.parse().is_ok_and(|time: Timestamp| time >= began))
    {
        context.out.done(&format!("snapshot {} of {}", snapshot.short(), snapshot.bucket));
    }
    Ok(())
}
