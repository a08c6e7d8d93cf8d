//! `wizefs diff`.

use super::{Context, complete, moment};
use crate::terminal::{Measure, Progress};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use std::ffi::OsString;
use wizefs_api::error::Result;
use wizefs_api::name::Target;
use wizefs_api::quantity::size;
use wizefs_api::url::route;
use wizefs_api::when::When;
use wizefs_api::{DiffChange, DiffLine, DiffSide};

/// List what was added, changed, removed and moved between two moments.
#[derive(Debug, clap::Args)]
#[command(after_help = format!("\
{}

Only the ledger is read, so this also works for versions that are not stored. Exits with code 0 even if something differs.

Examples:
  wizefs diff docs 1h                     what has changed in the last hour
  wizefs diff docs/2026 2026-12-01        in one folder, since the end of that day
  wizefs diff docs 815 840                between two blocks", moment::HELP))]
pub struct Args {
    /// A bucket, or a folder or file in it
    #[arg(value_name = "BUCKET[/PATH]", add = ArgValueCompleter::new(complete::targets))]
    target: OsString,
    /// The first moment
    #[arg(value_name = "WHEN")]
    from: String,
    /// The second moment
    #[arg(value_name = "WHEN", default_value = "now")]
    to: String,
}

/// Print the differences as they arrive.
pub(super) fn run(context: &Context, args: &Args) -> Result<()> {
    let Target { bucket, path, .. } = super::real_path::target(context, &args.target)?;
    let (from, to) = (When::parse(&args.from)?, When::parse(&args.to)?);
    let out = context.out;
    let mut count = 0;
    context.with_node(|client| {
        let question = moment::Question::about(&bucket, &path);
        let from = moment::find(&out, client, question.since(true), &from)?;
        let to = moment::find(&out, client, question, &to)?;
        let [first, last] = [&from, &to].map(|moment| {
            let place =
                if moment.is_pending { "a pending change".to_owned() } else { format!("block {}", moment.block) };
            format!("{place} ({})", moment::local_time(moment))
        });
        out.caption(&format!("from {first} to {last}"));
        let uri = format!("{}?from={}&to={}", route(&bucket, "diff", &path), moment::query(&from), moment::query(&to));
        let bar = Progress::start(&out, format!("comparing {bucket}"), Measure::Bytes, None);
        client.lines(Method::GET, &uri, None::<&()>, |line: DiffLine, raw| {
            count += 1;
            bar.set(0, count);
            bar.above(|| if out.json { out.raw(&[raw, b"\n"].concat()) } else { out.line(&text(&line)) })
        })
    })?;
    if count == 0 {
        out.caption("nothing has changed");
    }
    Ok(())
}

fn text(line: &DiffLine) -> String {
    let DiffLine { change, path, from, before, after, .. } = line;
    let word = match change {
        DiffChange::Added => "added",
        DiffChange::Changed => "changed",
        DiffChange::Removed => "removed",
        DiffChange::Moved => "moved",
    };
    let slash = if after.as_ref().or(before.as_ref()).is_some_and(|side| side.kind == "directory") { "/" } else { "" };
    let from = from.as_ref().map_or_else(String::new, |from| format!("{from}{slash} -> "));
    let path = if path.text().is_empty() { "." } else { path.text() };
    let mut parts = vec![format!("{word:<7}"), format!("{from}{path}{slash}")];
    if let (Some(before), Some(after)) = (before, after) {
        if (&before.kind, before.size, &before.blake3, &before.target)
            != (&after.kind, after.size, &after.blake3, &after.target)
        {
            parts.push(format!("{} -> {}", content(before), content(after)));
        }
        if before.kind == after.kind && before.mode != after.mode {
            parts.push(format!("mode {:04o} -> {:04o}", before.mode, after.mode));
        }
    }
    if [before, after].into_iter().flatten().any(|side| side.kind == "file" && side.blake3.is_none()) {
        parts.push("(being written)".to_owned());
    }
    if after.as_ref().is_some_and(|side| side.is_foreign) {
        parts.push("(foreign)".to_owned());
    }
    parts.join("  ")
}

fn content(side: &DiffSide) -> String {
    match &side.target {
        Some(target) => format!("link to {target}"),
        None if side.kind == "directory" => "folder".to_owned(),
        None => size(side.size),
    }
}
