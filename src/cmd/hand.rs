//! `wizefs hand`.

use super::meant::{self, ForPart};
use super::{Context, complete};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::quantity::count;
use wizefs_api::url::segment;
use wizefs_api::{HandRequest, Handed};

/// Make another machine the home of a bucket, where it is changed.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Run this on the machine where the bucket is changed now. If that machine is gone for good, run this on another one \
with --force. Files that were never copied are listed, and the command then exits with code 26.

Examples:
  wizefs hand docs lab                    waits until lab has all files
  wizefs hand docs lab --force            its machine is gone")]
pub struct Args {
    /// The bucket
    #[arg(value_name = "BUCKET", add = ArgValueCompleter::new(complete::buckets))]
    origin: String,
    /// Name of a node, as wizefs nodes shows it
    #[arg(value_name = "NODE")]
    node: String,
    /// The current home is gone for good: do not ask it
    #[arg(long)]
    force: bool,
}

/// Hand the bucket over, and print its new home.
///
/// # Errors
/// As `Homes::hand`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let name = meant::bucket(context, &args.origin, ForPart::WholeBucket)?;
    let uri = format!("/v1/buckets/{}/home", segment(name.as_str().as_bytes()));
    let request = HandRequest { node: args.node.clone(), force: args.force };
    let handed: Handed = context.with_node(|client| client.call(Method::PUT, &uri, Some(&request)))?;
    if context.out.json {
        context.out.document(&handed)?;
    }
    context.out.done(&format!("{} is changed on {} from now on", handed.bucket, handed.node));
    if handed.missing == 0 {
        return Ok(());
    }
    let text = if handed.lacking.iter().any(|line| line.path == name.as_str()) {
        format!("{name} is handed over, but {} may lack files of it", handed.node)
    } else {
        format!("{name} is handed over without {} that had not been copied", count(handed.missing, "file"))
    };
    Err(Error::new(Kind::Damaged, text).hint(format!("on {}, wizefs verify {name} names them", handed.node)))
}
