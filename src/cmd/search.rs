//! `wizefs search`.

use super::{Context, complete};
use crate::terminal::{Table, Terminal};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use wizefs_api::error::{Kind, Result};
use wizefs_api::quantity::{short, size};
use wizefs_api::url::segment;
use wizefs_api::{Match, Matches, V};

/// Find files by name, content hash or transaction.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
A pattern with * ? [ ] or { } is a glob. It matches file names, or whole paths if it contains a /, and ** matches any folders. \
A word without these matches any part of a name. Eight or more hexadecimal digits also match the beginning of a BLAKE3 or \
SHA-256 hash or of a transaction id, even if the content no longer exists.

Examples:
  wizefs search '*.pdf'                   in all buckets
  wizefs search 'src/**/*.rs' work        everywhere below src, in one bucket
  wizefs search -i 'invoice [paid]'       as you remember it, also if it is deleted
  wizefs search 50952f7500e9              which files have or had this content")]
pub struct Args {
    /// Glob, part of a name, or the beginning of a hash or transaction id
    #[arg(value_name = "PATTERN")]
    pattern: String,
    /// Search only this bucket [default: all buckets]
    #[arg(value_name = "BUCKET", add = ArgValueCompleter::new(complete::buckets))]
    origin: Option<String>,
    /// Find all these words in any case, with or without accents, and also in the names of deleted files
    #[arg(short = 'i', long)]
    loose: bool,
}

/// Search and print a table. Finding nothing is not a failure.
///
/// # Errors
/// As `Log::search`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let bucket = args.origin.as_deref().map(|typed| super::real_path::bucket(context, typed)).transpose()?;
    let bucket = bucket.map_or_else(String::new, |name| format!("&bucket={}", segment(name.as_str().as_bytes())));
    let uri = format!("/v1/search?pattern={}{bucket}&loose={}", segment(args.pattern.as_bytes()), args.loose);
    let out = context.out;
    let headings = ["BUCKET/PATH", "SIZE", "WHEN", "BLOCK", "CONTENT", "TRANSACTION"];
    let mut table = Table::new(&headings, &[false, true, false, true]);
    let mut entries = Vec::new();
    let mut found = false;
    let searched = context.with_node(|client| {
        client.lines(Method::GET, &uri, None::<&()>, |entry: Match, _| {
            found = true;
            if out.json {
                entries.push(entry);
                return Ok(());
            }
            table.row(&out, cells(&out, &entry))
        })
    });
    if searched.as_ref().is_err_and(|error| error.kind != Kind::Passphrase) {
        return searched;
    }
    let printed = match (out.json, found) {
        (true, _) => out.document(&Matches { v: V, entries }),
        (false, true) => table.flush(&out),
        (false, false) if searched.is_err() => Ok(()),
        (false, false) => {
            let more = if args.loose { "" } else { ", or --loose for other spellings and deleted files" };
            out.hint(&format!("nothing matches {}; try a part of the name{more}", args.pattern));
            Ok(())
        }
    };
    printed.and(searched)
}

fn cells(out: &Terminal, entry: &Match) -> Vec<String> {
    let dash = || out.dash().to_owned();
    let mut what = format!("{}/{}", entry.bucket.as_deref().unwrap_or("?"), entry.path.text());
    if entry.kind.as_deref() == Some("directory") {
        what.push('/');
    }
    if let Some(target) = &entry.target {
        what = format!("{what} -> {target}");
    }
    if !entry.current {
        what.push_str(" (gone)");
    }
    vec![
        what,
        entry.size.map_or_else(dash, size),
        entry.time.as_deref().map_or_else(dash, |time| out.time(time)),
        entry.block.map_or_else(|| "pending".to_owned(), |block| block.to_string()),
        entry.blake3.as_deref().map_or_else(dash, |hash| short(hash).to_owned()),
        short(&entry.txid).to_owned(),
    ]
}
