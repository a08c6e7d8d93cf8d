//! `wizefs repair`.

use super::{Context, complete};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use std::ffi::OsString;
use std::path::PathBuf;
use wizefs_api::Repaired;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, Target};
use wizefs_api::quantity::count;
use wizefs_api::url::route;

/// Replace damaged files with the recorded content.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Compares the files with the ledger, and takes the content of damaged and missing ones from the stored versions, or else from the \
other machines of the cluster. For a whole bucket, it then heals the stored versions from the files. Other files that were changed \
outside wizefs stay as they are, and the command then exits with code 26. The bytes that are replaced become a version, \
or else are saved in replaced/ in the data directory.

Examples:
  wizefs repair docs/a.txt                one file
  wizefs repair docs                      all files of the bucket
  wizefs repair docs/a.txt --from a.bak   from your own copy, if it has the recorded content")]
pub struct Args {
    /// A bucket, or a file or folder in it
    #[arg(value_name = "BUCKET[/PATH]", add = ArgValueCompleter::new(complete::targets))]
    target: OsString,
    /// Take the content of one file from this copy; another content is refused
    #[arg(long, value_name = "COPY")]
    from: Option<PathBuf>,
}

/// Repair, and print the names of the repaired files.
///
/// # Errors
/// As `verify::repair`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let Target { bucket, path, .. } = super::real_path::target(context, &args.target)?;
    let reply: Repaired = match &args.from {
        None => context.with_node(|client| client.call(Method::POST, &route(&bucket, "repair", &path), None::<&()>))?,
        Some(_) if path.is_root() => return Err(Error::new(Kind::Usage, "name the file that the copy replaces")),
        Some(copy) => {
            let unread = |e| Error::io(Kind::FileMissing, format!("cannot read {}", copy.display()), &e).without_hint();
            let file = std::fs::File::open(copy).map_err(unread)?;
            context.with_node(|client| client.upload(&route(&bucket, "restore", &path), file, |_| ()))?
        }
    };
    if context.out.json {
        context.out.document(&reply)?;
    } else {
        print_result(context, &bucket, &reply);
    }
    if let Some(checked) = reply.versions.as_ref().filter(|checked| checked.not_kept > 0) {
        return Err(Error::new(Kind::Damaged, checked.damage()).hint(format!("wizefs bucket versions {bucket}")));
    }
    if reply.foreign.is_empty() {
        return Ok(());
    }
    let error = Error::new(Kind::Damaged, format!("{} left", count(reply.foreign.len() as u64, "foreign path")));
    Err(error.hint(format!("wizefs accept {bucket} --all --dry-run lists what did not come through wizefs. If programs have written a damaged file, wizefs repair {bucket}/PATH returns to its last good version, and wizefs accept {bucket}/PATH keeps their work")))
}

fn print_result(context: &Context, bucket: &BucketName, reply: &Repaired) {
    let repaired = &reply.repaired;
    for path in repaired {
        context.out.done(&format!("{bucket}/{} has the recorded content again", path.text()));
    }
    if !repaired.is_empty() {
        context.out.done(&format!("{} repaired", count(repaired.len() as u64, "file")));
    } else if reply.foreign.is_empty() && reply.versions.is_none() {
        context.out.done("nothing was damaged");
    }
    if let Some(healed) = reply.versions.as_ref().filter(|checked| checked.damaged > 0 && checked.not_kept == 0) {
        context.out.done(&healed.damage());
    }
}
