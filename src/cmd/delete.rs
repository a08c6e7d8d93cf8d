//! `wizefs delete`.

use super::confirm::{Effect, confirm};
use super::meant::{self, ForPart};
use super::{Context, complete, offsite};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::quantity::{count, size};
use wizefs_api::url::segment;
use wizefs_api::{Buckets, Checked, Deleted, HoldReply, MountState, V};
use wizefs_datadir::root::Root;

/// Delete a bucket, which can be undone for its days; an adopted folder or archive is released.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  wizefs delete docs --dry-run            what would be deleted, and what would stay
  wizefs delete docs --yes                do not ask
  wizefs delete docs --unmount            unmount it first
The bucket is kept with its versions for its days, 30 by default, so this frees no space yet. wizefs undelete docs brings it back, and \
wizefs bucket erase docs erases it now.")]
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
    /// Do not ask for confirmation; a script needs this only for --copy --force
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
/// As `Lifecycle::delete`.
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
        return foretell(context, args, &checked);
    }
    let may_be_last_copy = args.copy && args.force;
    let effect = if may_be_last_copy { Effect::Loss } else { Effect::Change };
    confirm(&context.out, effect, args.yes, || {
        // The root folder is not locked while a person thinks.
        let checked: Checked = context.with_node(|client| client.get(&check))?;
        if may_be_last_copy {
            let what = contents(&checked);
            return Ok(Some(format!(
                "erase this copy of {name} ({what}) and its versions, even if no other machine has them"
            )));
        }
        Ok(Some(question(&checked)))
    })?;
    let mut home = None;
    let deleted: Deleted = context.with_node(|client| {
        let buckets = client.get::<Buckets>("/v1/buckets").map(|all| all.buckets).unwrap_or_default();
        let bucket = buckets.into_iter().find(|bucket| bucket.origin == name);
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
    let what = match (&home, deleted.days) {
        (_, 0) => format!("the copy of {name} on this machine is deleted, with its old versions"),
        (Some(_), days) => format!("the copy of {name} is deleted, and its versions are kept for {}", in_days(days)),
        (None, days) => format!("bucket {name} deleted, and kept for {}", in_days(days)),
    };
    context.out.done(&match &deleted.released {
        None => what,
        Some(backing) if backing.symlink_metadata().is_err() => format!("{what}; {} is not there", backing.display()),
        Some(backing) => format!("{what}; {} is left as it is", backing.display()),
    });
    if home.is_none() && deleted.days > 0 {
        context.out.hint(&format!("to bring it back: wizefs undelete {name}"));
    }
    Ok(())
}

fn in_days(days: u32) -> String {
    count(days.into(), "day")
}

fn question(checked: &Checked) -> String {
    let (origin, what) = (&checked.bucket.origin, contents(checked));
    match checked.bucket.home {
        Some(_) => format!("erase the copy of {origin} ({what}) on this machine, and its old versions?"),
        None => format!("delete {origin} ({what})? That can be undone for {}.", in_days(checked.days_after_deletion)),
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
    let days = checked.days_after_deletion;
    if context.out.json {
        return context.out.document(&serde_json::json!({
            "v": V, "dry_run": true, "bucket": origin, "files": bucket.files, "bytes": bucket.bytes, "days": days,
            "backing": backing.to_string(), "released": (!own).then(|| backing.to_string()),
        }));
    }
    let what = format!("would delete the bucket {origin} ({}), and keep it for {}", contents(checked), in_days(days));
    context.out.line(&wizefs_api::name::escape(&if own {
        what
    } else {
        format!("{what}, and leave {backing} as it is")
    }))
}
