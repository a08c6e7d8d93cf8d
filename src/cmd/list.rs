//! `wizefs list`.

use super::status::bucket_table;
use super::{Context, complete, missing_root};
use crate::api::{self, Buckets, BucketsReply, Entries, Entry, EntryState};
use crate::client::{segment, segments};
use crate::error::Result;
use crate::name::Target;
use crate::terminal::{Table, Terminal, short, size};
use clap_complete::engine::ArgValueCompleter;
use std::ffi::OsString;

/// List the buckets, or the files of one.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  wizefs list                             the buckets
  wizefs list docs/2026                   a folder in one
  wizefs list docs --json                 for programs")]
pub struct Args {
    /// A bucket, or a folder or file in it [default: list the buckets]
    #[arg(value_name = "ORIGIN[/PATH]", add = ArgValueCompleter::new(complete::targets))]
    target: Option<OsString>,
}

impl Args {
    /// Whether the command lists all buckets.
    pub fn is_of_all(&self) -> bool {
        self.target.is_none()
    }
}

/// Print the buckets, or the files of one, as a table.
///
/// # Errors
/// As `Node::list`.
pub fn run(context: &Context, args: &Args) -> Result<()> {
    let Some(target) = args.target.as_deref().map(Target::parse).transpose()? else {
        let found: BucketsReply = match missing_root(context)? {
            None => context.with_node(|client| client.get("/v1/buckets"))?,
            // Listing buckets must not create a root folder.
            Some(root) => {
                context.out.warn(&format!("there is no root folder {}", root.display()));
                let list = Buckets { v: api::V, buckets: Vec::new() };
                BucketsReply {
                    list,
                    not_recording: Vec::new(),
                    not_imported: Vec::new(),
                    mounted_elsewhere: Vec::new(),
                }
            }
        };
        if context.out.json {
            return context.out.document(&found);
        }
        if found.list.buckets.is_empty() {
            context.out.hint("there are no buckets yet: wizefs create NAME");
            return Ok(());
        }
        return bucket_table(&context.out, &found.list.buckets, &found.not_recording);
    };
    let bucket = segment(target.bucket.as_str().as_bytes());
    let uri = format!("/v1/buckets/{bucket}/entries/{}", segments(target.path.as_bytes()));
    let found: Entries = context.with_node(|client| client.get(&uri))?;
    if context.out.json { context.out.document(&found) } else { table(&context.out, &found.entries) }?;
    let unread = found.entries.iter().filter(|entry| entry.kind == "unreadable");
    super::expect_complete(
        &unread.map(|entry| format!("{}/{} cannot be read", target.bucket, entry.path.text())).collect::<Vec<_>>(),
    )
}

fn table(out: &Terminal, entries: &[Entry]) -> Result<()> {
    if entries.is_empty() {
        return Ok(());
    }
    let mut table = Table::new(&["MODE", "SIZE", "MODIFIED", "BLOCK", "CONTENT", "PATH"], &[false, true, false, true]);
    for entry in entries {
        let mut path = entry.path.text().to_owned();
        match (entry.kind.as_str(), &entry.target) {
            ("directory", _) => path.push('/'),
            (_, Some(target)) => path.extend([" -> ", target]),
            _ => {}
        }
        match entry.state {
            Some(EntryState::Damaged) => path.push_str(" (damaged)"),
            Some(EntryState::Foreign) => path.push_str(" (foreign)"),
            _ => {}
        }
        let is_file = entry.kind == "file";
        table.row(
            out,
            vec![
                format!("{:04o}", entry.mode & 0o7777),
                if is_file { size(entry.size) } else { out.dash().to_owned() },
                out.time(&entry.modified),
                entry.block.map_or(out.dash().to_owned(), |block| block.to_string()),
                entry.blake3.as_deref().map_or(out.dash(), short).to_owned(),
                path,
            ],
        )?;
    }
    table.flush(out)
}
