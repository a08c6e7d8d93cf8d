//! `wizefs accept`.

use super::confirm::{Effect, confirm};
use super::{Context, complete, standing};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use std::ffi::OsString;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, Target, escape};
use wizefs_api::quantity::count;
use wizefs_api::url::{route, segment, segments};
use wizefs_api::{
    self as api, AcceptRequest, Accepted, ChangeKind, Changed, ForeignChange, Review, ReviewedPath, Unread,
};
use wizefs_fs::BucketPath;

/// The most bytes of paths in one request.
const REQUEST_BYTES: usize = 64 << 10;
/// What a request needs for a path, besides the path itself.
const ENTRY_BYTES: usize = 32;

/// Accept changes that were made outside wizefs.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  wizefs verify docs                      lists files that were changed outside wizefs
  wizefs accept docs/a.txt                a.txt is as it should be: sign it
  wizefs accept docs --all --dry-run      what changed while docs was not mounted
  wizefs accept docs --all                sign all of that; on a terminal, it asks first

Without --all, a folder is signed without its contents. If something is missing, its removal is signed; for a folder, with \
everything in it. --all leaves files that look damaged and not edited, and then exits with code 26. The ledger marks \
everything that you accept as changed outside wizefs.")]
pub struct Args {
    /// The file, folder or link: its bucket and its path. With --all, also a whole bucket
    #[arg(value_name = "BUCKET[/PATH]", add = ArgValueCompleter::new(complete::targets))]
    target: OsString,
    /// List everything there that is new, changed or removed, and accept it together
    #[arg(long)]
    all: bool,
    /// Do not ask
    #[arg(short, long, requires = "all")]
    yes: bool,
    /// Only list the changes
    #[arg(long, requires = "all", conflicts_with = "yes")]
    dry_run: bool,
    #[command(flatten)]
    message: super::note::Message,
}

/// Accept and print the transaction id.
///
/// # Errors
/// As `Files::accept`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let Target { bucket, path, .. } = super::real_path::target(context, &args.target)?;
    if args.all {
        return accept_all(context, args, &bucket, &path);
    }
    if path.is_root() {
        let error = Error::new(Kind::Usage, "name the file to accept");
        return Err(error.hint(format!("wizefs accept {bucket} --all --dry-run lists all changes")));
    }
    let uri = format!("/v1/buckets/{}/accept/{}", segment(bucket.as_str().as_bytes()), segments(path.as_bytes()));
    let accepted: Changed = context
        .with_node(|client| args.message.attach(client).and_then(|()| client.call(Method::POST, &uri, None::<&()>)))?;
    if context.out.json {
        return context.out.document(&accepted);
    }
    context.out.done(&format!("{bucket}/{path} accepted, {}", standing(accepted.block)));
    accepted.txid.map_or(Ok(()), |txid| context.out.id(&txid))
}

/// Compare, list the changes, and accept those that are no damage.
fn accept_all(context: &Context, args: &Args, bucket: &BucketName, path: &BucketPath) -> Result<()> {
    let out = &context.out;
    let uri = format!("/v1/buckets/{}", segment(bucket.as_str().as_bytes()));
    let Review { changes, .. } =
        context.with_node(|client| client.get(&format!("{}?check=true", route(bucket, "changes", path))))?;
    let print_changes = || changes.iter().try_for_each(|one| out.line(&line(bucket, one)));
    if !out.json && (!out.quiet || args.dry_run) {
        print_changes()?;
    }
    let (damaged, mut edits): (Vec<_>, Vec<_>) = changes.iter().partition(|one| one.change == ChangeKind::Damaged);
    edits.sort_by_key(|one| (one.change != ChangeKind::Removed, one.change == ChangeKind::New));
    // The removal of a folder takes its contents along, so they must not come in a later request.
    let removed = edits.partition_point(|one| one.change == ChangeKind::Removed);
    edits[..removed].reverse();
    if !args.dry_run && !edits.is_empty() {
        confirm(out, Effect::Change, args.yes, || {
            if out.quiet {
                print_changes()?;
            }
            Ok(Some(format!("sign {} as yours?", count(edits.len() as u64, "change"))))
        })?;
    }
    let (accepted, mut left) = if args.dry_run { (0, Vec::new()) } else { send(context, args, &uri, &edits)? };
    let problem = "it looks damaged and not edited";
    left.extend(damaged.iter().map(|one| Unread { path: one.path.clone(), problem: problem.to_owned() }));
    if out.json {
        out.document(&serde_json::json!({
            "v": api::V, "bucket": bucket, "dry_run": args.dry_run, "changes": changes, "accepted": accepted, "left": left,
        }))?;
    } else {
        left.iter().for_each(|one| out.alert(&format!("{bucket}/{} is left: {}", one.path.text(), one.problem)));
    }
    if !left.is_empty() {
        let kind = if damaged.is_empty() { Kind::Failed } else { Kind::Damaged };
        let text = format!("{} accepted, {} left", count(accepted, "change"), left.len());
        let hint = format!(
            "restore a damaged file: wizefs repair {bucket}/PATH --from COPY; or sign it: wizefs accept {bucket}/PATH"
        );
        return Err(Error::new(kind, text).hint(hint));
    }
    if changes.is_empty() {
        out.done("there is nothing to accept");
    } else if !args.dry_run {
        out.done(&format!("{} accepted, and marked as foreign in the history", count(accepted, "change")));
    }
    Ok(())
}

fn line(bucket: &BucketName, one: &ForeignChange) -> String {
    let word = match one.change {
        ChangeKind::New => "new",
        ChangeKind::Changed => "changed",
        ChangeKind::Removed => "removed",
        ChangeKind::Damaged => "damaged",
    };
    format!("{word:8}{bucket}/{}", escape(one.path.text()))
}

/// Accept the changes. Returns how many were accepted, and the others.
fn send(context: &Context, args: &Args, uri: &str, changes: &[&ForeignChange]) -> Result<(u64, Vec<Unread>)> {
    let longest = changes.iter().map(|one| one.path.text().len() + ENTRY_BYTES).max().unwrap_or(1);
    let (mut accepted, mut left) = (0, Vec::new());
    context.with_node(|client| {
        args.message.attach(client)?;
        for part in changes.chunks(REQUEST_BYTES.div_ceil(longest)) {
            let paths = part.iter().map(|one| ReviewedPath { path: one.path.clone(), change: Some(one.change) });
            let request = AcceptRequest { paths: paths.collect() };
            let reply: Accepted = client.call(Method::POST, &format!("{uri}/accept"), Some(&request))?;
            accepted += reply.accepted;
            left.extend(reply.left);
        }
        Ok(())
    })?;
    Ok((accepted, left))
}
