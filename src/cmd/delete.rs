//! `wizefs delete`.

use super::meant::{self, ForPart};
use super::{Context, complete, offsite};
use crate::api::{BucketStatus, Buckets, Checked, Deleted, HoldReply, MountState, OffsiteStatus, V};
use crate::client::segment;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::offsite::waiting::DAYS;
use crate::root::Root;
use crate::terminal::{count, size};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;

/// Delete a bucket; an adopted folder or archive is released, not erased.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  wizefs delete docs --dry-run            what would be deleted, and what would stay
  wizefs delete docs --yes                do not ask
  wizefs delete docs --unmount            unmount it first
The ledger keeps its history. Its old versions are erased on this machine, also those of an adopted folder. A backup \
keeps them for 30 days.")]
pub struct Args {
    /// The bucket
    #[arg(value_name = "BUCKET", add = ArgValueCompleter::new(complete::buckets))]
    origin: String,
    /// Unmount it first if it is mounted
    #[arg(long)]
    unmount: bool,
    /// Drop only this machine's copy of another's bucket, with its versions. A copy that is still wanted is made again
    #[arg(long, conflicts_with = "dry_run")]
    copy: bool,
    /// Do not ask for confirmation (without a terminal, wizefs never asks)
    #[arg(short, long)]
    yes: bool,
    /// Go on without a majority of the machines; with --copy, also under a hold, or if no other machine has its contents
    #[arg(long)]
    force: bool,
    /// Say what would be deleted, and delete nothing
    #[arg(long, conflicts_with = "yes")]
    dry_run: bool,
}

/// Ask a person on a terminal, delete the bucket, and print the result.
///
/// # Errors
/// As `Node::delete`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let for_file = if args.dry_run { "remove --dry-run" } else { "remove" };
    let name = meant::bucket(context, &args.origin, ForPart::Command(for_file))?;
    context.prepare_erasure()?;
    let check = format!("/v1/buckets/{}/check", segment(args.origin.as_bytes()));
    if args.dry_run {
        let checked: Checked = context.with_node(|client| client.get(&check))?;
        let uri = format!("/v1/buckets/{}/hold", segment(args.origin.as_bytes()));
        let HoldReply { hold, .. } = context.with_node(|client| client.get(&uri))?;
        if let Some(hold) = hold {
            return Err(hold.refusal(name.as_str()));
        }
        warn_of_damage(context, &checked.bucket);
        foretell_backup(context, &name)?;
        return foretell(context, args, &checked);
    }
    let asks = !args.yes && context.out.is_interactive();
    if asks {
        // The root folder is not locked while a person thinks.
        let checked: Checked = context.with_node(|client| client.get(&check))?;
        warn_of_damage(context, &checked.bucket);
        foretell_backup(context, &name)?;
        confirm(context, &checked)?;
    }
    let mut home = None;
    let deleted: Deleted = context.with_node(|client| {
        let buckets = client.get::<Buckets>("/v1/buckets").map(|all| all.buckets).unwrap_or_default();
        let bucket = buckets.into_iter().find(|bucket| bucket.origin == name);
        bucket.iter().filter(|_| !asks).for_each(|bucket| warn_of_damage(context, bucket));
        home = bucket.and_then(|bucket| bucket.home);
        let part = if args.copy { "/copy" } else { "" };
        let uri = format!(
            "/v1/buckets/{}{part}?unmount={}&force={}",
            segment(args.origin.as_bytes()),
            args.unmount,
            args.force
        );
        let deleted: Deleted = client.call(Method::DELETE, &uri, None::<&()>)?;
        if deleted.node_ends {
            client.wait_for_end()?;
            offsite::warn_if_unsent(context);
        }
        Ok(deleted)
    })?;
    if context.out.json {
        return context.out.document(&deleted);
    }
    context.out.done(&match &deleted.released {
        None if home.is_some() => format!("the copy of {name} on this machine is deleted, with its old versions"),
        None => format!("bucket {name} deleted with its files; the ledger keeps its history"),
        Some(backing) if home.is_some() => format!(
            "the copy of {name} has ended, and its old versions are erased; {} is left as it is",
            backing.display()
        ),
        Some(backing) if backing.symlink_metadata().is_err() => {
            format!("bucket {name} deleted; {} is not there", backing.display())
        }
        Some(backing) => format!("bucket {name} deleted with its versions; {} is left as it is", backing.display()),
    });
    Ok(())
}

/// An adopted folder stays, but its versions may have the only good content of some files.
fn warn_of_damage(context: &Context, bucket: &BucketStatus) {
    let files = bucket.checked.as_ref().map_or(0, |checked| checked.damaged + checked.missing);
    if files > 0 {
        let name = &bucket.origin;
        context.out.alert(&format!(
            "{name} has damaged or missing files ({files}), and a delete erases the versions that could repair them"
        ));
    }
}

fn foretell_backup(context: &Context, name: &BucketName) -> Result<()> {
    if !offsite::is_used(context) || context.out.json {
        return Ok(());
    }
    let status: OffsiteStatus = context.with_node(|client| client.get("/v1/offsite"))?;
    for line in status.lacks.iter().filter(|line| crate::api::is_about(line, name)) {
        context.out.alert(&format!("the offsite store lacks {line}"));
    }
    context
        .out
        .warn(&format!("the offsite store would keep what it has of {name} for {DAYS} days, and then delete it"));
    Ok(())
}

fn confirm(context: &Context, checked: &Checked) -> Result<()> {
    let (origin, what) = (&checked.bucket.origin, contents(checked));
    if context
        .out
        .confirm(&format!("delete {origin} ({what}) at {}, and its old versions?", checked.backing.display()))?
    {
        Ok(())
    } else {
        Err(Error::new(Kind::Failed, "nothing was deleted"))
    }
}

fn contents(checked: &Checked) -> String {
    format!("{}, {}", count(checked.bucket.files, "file"), size(checked.bucket.bytes))
}

/// What a delete would do, or why it would be refused.
fn foretell(context: &Context, args: &Args, checked: &Checked) -> Result<()> {
    let bucket = &checked.bucket;
    let (origin, backing) = (&bucket.origin, checked.backing.display());
    if bucket.state == MountState::Mounted && !args.unmount {
        let place = bucket.mountpoint.clone().unwrap_or_default();
        let error = Error::new(Kind::AlreadyMounted, format!("{origin} is mounted at {}", place.display()));
        return Err(error.hint(format!("wizefs unmount {origin}, or wizefs delete {origin} --unmount")));
    }
    let own = checked.backing.starts_with(Root::new(&context.config()?.root).buckets());
    if context.out.json {
        return context.out.document(&serde_json::json!({
            "v": V, "dry_run": true, "bucket": origin, "files": bucket.files, "bytes": bucket.bytes,
            "backing": backing.to_string(), "released": (!own).then(|| backing.to_string()),
        }));
    }
    let what = contents(checked);
    context.out.line(&crate::name::escape(&match own {
        true => format!("would delete the bucket {origin} with its files ({what}) at {backing}"),
        false => format!("would delete the bucket {origin} ({what}) with its versions, and leave {backing} as it is"),
    }))
}
