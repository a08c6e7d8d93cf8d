//! `wizefs versions`.

use super::{Context, complete};
use crate::terminal::{Table, Terminal};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use std::ffi::OsString;
use wizefs_api::VersionLine;
use wizefs_api::error::Result;
use wizefs_api::name::{Target, pasted};
use wizefs_api::quantity::{short, size};
use wizefs_api::url::segments;

/// List the versions of a file, even a renamed or deleted one.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
KEPT says whether this machine stores the version. Give VERSION to --at to get that version, whatever name the file had then.

Examples:
  wizefs versions docs/report.txt                      newest first
  wizefs get report.txt docs old.txt --at 7be1c09a44d2   fetch one of them")]
pub struct Args {
    /// A file in a bucket, which may be deleted
    #[arg(value_name = "BUCKET/PATH", add = ArgValueCompleter::new(complete::targets))]
    target: OsString,
    /// Print only the newest N
    #[arg(short = 'n', value_name = "N")]
    n: Option<usize>,
}

/// Print the versions as they arrive.
pub(super) fn run(context: &Context, args: &Args) -> Result<()> {
    let target = super::real_path::target(context, &args.target)?;
    let Target { bucket, path, .. } = &target;
    if path.is_root() {
        return Err(super::meant::needs_file(context, bucket));
    }
    let most = args.n.map_or_else(String::new, |n| format!("?n={n}"));
    let uri = format!("/v1/buckets/{bucket}/versions/{}{most}", segments(path.as_bytes()));
    let out = context.out;
    let mut table = Table::new(&["VERSION", "BLOCK", "WHEN", "SIZE", "KEPT", "NOTE"], &[false, true, false, true]);
    let mut can_restore = false;
    let listed = context.with_node(|client| {
        client.lines(Method::GET, &uri, None::<&()>, |line: VersionLine, raw| {
            can_restore |= line.kept && !line.present && !line.damaged;
            if out.json { out.raw(&[raw, b"\n"].concat()) } else { table.row(&out, cells(&out, &target, &line)) }
        })
    });
    listed?;
    if !out.json {
        table.flush(&out)?;
    }
    if can_restore {
        // The newest of them may be the empty file with which an editor begins a save.
        out.hint(&format!("to restore one: wizefs restore {} --at VERSION", pasted(format!("{bucket}/{path}"))));
    }
    Ok(())
}

fn cells(
    out: &Terminal,
    target: &Target,
    VersionLine { put, kept, present, partial, damaged }: &VersionLine,
) -> Vec<String> {
    let notes = [
        partial.then(|| "being written".to_owned()),
        present.then(|| "present".to_owned()),
        (put.cause.as_deref() == Some("foreign")).then(|| "foreign".to_owned()),
        damaged.then(|| "damaged".to_owned()),
        (put.cause.as_deref() == Some("recovered")).then(|| "recovered".to_owned()),
        (put.op == "accept").then(|| "accepted".to_owned()),
        (put.size.is_some() && put.blake3.is_none()).then(|| "still being written".to_owned()),
        put.target.as_ref().map(|target| format!("link to {target}")),
        (put.path.bytes() != target.path.as_bytes()).then(|| format!("as {}", put.path.text())),
    ];
    vec![
        short(&put.txid).to_owned(),
        put.block.map_or_else(|| "pending".to_owned(), |block| block.to_string()),
        super::moment::time_cell(out, &put.time, put.block_time.as_deref()),
        put.size.map_or_else(|| out.dash().to_owned(), size),
        if *kept { "yes" } else { "no" }.to_owned(),
        notes.into_iter().flatten().collect::<Vec<_>>().join(", "),
    ]
}
