//! `wizefs compact`.

use super::meant::{self, ForPart};
use super::{Context, complete};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use wizefs_api::Compacted;
use wizefs_api::error::Result;
use wizefs_api::quantity::size;
use wizefs_api::url::segment;

/// Rewrite the archive of an lz bucket without holes.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
The files and their history do not change. For other kinds of buckets, the command exits with code 9.

Examples:
  wizefs compact work.zip                 prints the size before and after")]
pub struct Args {
    /// The bucket
    #[arg(value_name = "BUCKET", add = ArgValueCompleter::new(complete::buckets))]
    origin: String,
}

/// Compact the archive, and print what that saved.
///
/// # Errors
/// As `OpenBuckets::compact`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let name = meant::bucket(context, &args.origin, ForPart::WholeBucket)?;
    let uri = format!("/v1/buckets/{}/compact", segment(name.as_str().as_bytes()));
    let compacted: Compacted = context.with_node(|client| client.call(Method::POST, &uri, None::<&()>))?;
    if context.out.json {
        return context.out.document(&compacted);
    }
    let Compacted { archive, bytes_before, bytes, .. } = &compacted;
    context.out.done(&format!("{}: {} before, {} now", archive.display(), size(*bytes_before), size(*bytes)));
    Ok(())
}
