//! `wizefs check`.

use super::meant::{self, ForPart};
use super::status::last_findings;
use super::{Context, complete};
use clap_complete::engine::ArgValueCompleter;
use wizefs_api::Checked;
use wizefs_api::error::{Kind, Result};
use wizefs_api::quantity::{count, size};
use wizefs_api::url::segment;

/// Check the structure and mount state of a bucket.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Does not read the contents: wizefs verify does that. Exits with code 1 if something is wrong, or if the last verify has \
found a difference.

Examples:
  wizefs check docs")]
pub struct Args {
    /// The bucket
    #[arg(value_name = "BUCKET", add = ArgValueCompleter::new(complete::buckets))]
    origin: String,
}

/// Check a bucket and print its problems; 1 if there are any.
///
/// # Errors
/// As `Inspector::check`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<u8> {
    let name = meant::bucket(context, &args.origin, ForPart::Command("verify"))?;
    let uri = format!("/v1/buckets/{}/check", segment(args.origin.as_bytes()));
    let mut checked: Checked = context.with_node(|client| client.get(&uri))?;
    if let Some(problem) = last_findings(&checked.bucket) {
        checked.problems.push(format!("{}: {}", problem.message, problem.remedy));
        checked.ok = false;
    }
    let exit = if checked.ok { 0 } else { Kind::Failed.exit() };
    if context.out.json {
        context.out.document(&checked)?;
        return Ok(exit);
    }
    let bucket = &checked.bucket;
    let what = format!("{}, {}, {}", bucket.kind.as_str(), count(bucket.files, "file"), size(bucket.bytes));
    if !context.out.quiet || !checked.ok {
        context.out.line(&format!(
            "{} {name}: {what} at {}",
            context.out.mark(checked.ok),
            wizefs_api::name::escape(&checked.backing.display().to_string())
        ))?;
    }
    for problem in &checked.problems {
        context.out.line(&format!("    {}", wizefs_api::name::escape(problem)))?;
    }
    Ok(exit)
}
