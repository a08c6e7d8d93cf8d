//! `wizefs bucket exclude`.

use super::versions::uri;
use crate::cmd::{Context, complete, real_path};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{ExclusionsReply, ExclusionsRequest};
use wizefs_datadir::text_file;
use wizefs_storage::files::exclusions::checked;

#[derive(Debug, clap::Args)]
#[command(after_help = "\
Excluded files get no versions, copies or backup. verify and restore leave them alone. Their changes are still recorded. The patterns have \
the rules of gitignore. They are signed, and every package lists them.

Examples:
  wizefs bucket exclude docs node_modules '*.iso'
  wizefs bucket exclude docs /build       only at the top of the bucket
  wizefs bucket exclude docs              show the patterns
  wizefs bucket exclude docs --remove '*.iso'")]
pub(super) struct ExcludeArgs {
    /// The bucket
    #[arg(value_name = "BUCKET", add = ArgValueCompleter::new(complete::buckets))]
    origin: String,
    /// Exclude the paths that match. Quote it, or the shell expands it
    #[arg(value_name = "PATTERN")]
    patterns: Vec<String>,
    /// Also take each line of FILE, except empty ones and comments
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// Remove these patterns instead
    #[arg(long)]
    remove: bool,
}

fn patterns_in(file: &Path) -> Result<Vec<String>> {
    let place = file.display();
    let bytes = std::fs::read(file).map_err(|e| Error::io(Kind::FileMissing, format!("cannot read {place}"), &e))?;
    let text =
        text_file::decode(&bytes).map_err(|why| Error::new(Kind::Usage, format!("cannot read {place}: {why}")))?;

    let lines = text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty() && !line.starts_with('#'));
    let (numbers, patterns): (Vec<usize>, Vec<String>) = lines.map(|(at, line)| (at + 1, line.to_owned())).unzip();
    checked(&patterns, |index| format!("line {} of {place}", numbers[index])).map(|()| patterns)
}

pub(super) fn run(context: &Context, args: &ExcludeArgs) -> Result<()> {
    let name = real_path::bucket(context, &args.origin)?;
    let is_change = !args.patterns.is_empty() || args.file.is_some();
    if args.remove && !is_change {
        return Err(
            Error::new(Kind::Usage, "--remove needs the patterns").hint(format!("wizefs bucket exclude {name}"))
        );
    }

    let mut patterns = args.patterns.clone();
    patterns.extend(args.file.as_deref().map(patterns_in).transpose()?.unwrap_or_default());
    let request = match args.remove {
        true => ExclusionsRequest { remove: patterns, add: Vec::new() },
        false => ExclusionsRequest { add: patterns, remove: Vec::new() },
    };
    let reply: ExclusionsReply = context.with_node(|client| match is_change {
        true => client.call(Method::POST, &uri(&name, "exclusions"), Some(&request)),
        false => client.get(&uri(&name, "exclusions")),
    })?;

    let out = &context.out;
    if out.json {
        return out.document(&reply);
    }
    if is_change || reply.patterns.is_empty() {
        out.done(&summary(&reply));
        return Ok(());
    }
    reply.patterns.iter().try_for_each(|pattern| out.line(pattern))
}

fn summary(ExclusionsReply { bucket, patterns, .. }: &ExclusionsReply) -> String {
    if patterns.is_empty() {
        return format!("{bucket} excludes nothing");
    }
    format!("{bucket} excludes {}", wizefs_api::error::listed(patterns))
}
