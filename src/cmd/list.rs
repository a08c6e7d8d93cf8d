//! `wizefs list`.

use super::status::{bucket_table, last_findings};
use super::{Context, complete, moment};
use crate::terminal::{Table, Terminal};
use clap_complete::engine::ArgValueCompleter;
use std::collections::HashMap;
use std::ffi::OsString;
use wizefs_api::error::Result;
use wizefs_api::name::{Target, escape, pasted};
use wizefs_api::quantity::{count, short, size};
use wizefs_api::url::{segment, segments};
use wizefs_api::when::When;
use wizefs_api::{self as api, Actor, Buckets, Deletion, Entries, Entry, EntryState, PastEntries, PastEntry};
use wizefs_datadir::root::Root;

/// A terminal shows this many files of each group of deleted ones.
const MOST_OF_A_GROUP: usize = 10;

/// List the buckets, or the files of one.
#[derive(Debug, clap::Args)]
#[command(after_help = format!("\
{}

Examples:
  wizefs list                             the buckets
  wizefs list --deleted                   the deleted buckets
  wizefs list docs/2026                   a folder in one
  wizefs list docs --at yesterday         as it was then
  wizefs list docs --deleted              what was deleted from it
  wizefs list docs --json                 for programs", moment::HELP))]
pub struct Args {
    /// A bucket, or a folder or file in it [default: list the buckets]
    #[arg(value_name = "BUCKET[/PATH]", add = ArgValueCompleter::new(complete::targets))]
    target: Option<OsString>,
    /// List the folder as it was at WHEN
    #[arg(long, value_name = "WHEN", requires = "target")]
    at: Option<String>,
    /// List the files that were deleted from the folder and its subfolders, or are in the trash; without a bucket, the deleted buckets
    #[arg(long, conflicts_with = "at")]
    deleted: bool,
    /// With --deleted and --json: print that list, and not only the names in the folder itself
    #[arg(long, requires_all = ["deleted", "target"])]
    recursive: bool,
}

impl Args {
    /// Whether the command lists all current buckets.
    pub(crate) fn is_of_all(&self) -> bool {
        self.target.is_none() && !self.deleted
    }
}

/// Print the buckets, or the files of one, as a table.
///
/// # Errors
/// As `Files::list`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let Some(target) = args.target.as_deref().map(|typed| super::real_path::target(context, typed)).transpose()? else {
        if args.deleted {
            return super::bucket::deleted::list(context);
        }
        let root = Root::new(&context.config()?.root);
        let found: Buckets = if root.is_missing() {
            context.out.warn(&format!("there is no data directory {}", root.path().display()));
            Buckets { v: api::V, ..Buckets::default() }
        } else {
            context.with_node(|client| client.get("/v1/buckets"))?
        };
        if context.out.json {
            return context.out.document(&found);
        }
        if found.buckets.is_empty() {
            context.out.hint("there are no buckets yet: wizefs create NAME");
            return Ok(());
        }
        bucket_table(&context.out, &found.buckets, &found.not_recording)?;
        super::problems::alert(&context.out, found.buckets.iter().filter_map(last_findings));
        found.not_recording.iter().filter_map(|one| one.hint.as_deref()).for_each(|hint| context.out.hint(hint));
        return Ok(());
    };
    let bucket = segment(target.bucket.as_str().as_bytes());
    let uri = format!("/v1/buckets/{bucket}/entries/{}", segments(target.path.as_bytes()));
    if args.at.is_some() || args.deleted {
        return list_past(context, args, &target, &uri);
    }
    let found: Entries = context.with_node(|client| client.get(&uri))?;
    if context.out.json {
        context.out.document(&found)
    } else {
        table(&context.out, found.entries.iter().map(|entry| (entry, String::new())))
    }?;
    let unread = found.entries.iter().filter(|entry| entry.kind == "unreadable");
    super::expect_complete(
        &unread.map(|entry| format!("{}/{} cannot be read", target.bucket, entry.path.text())).collect::<Vec<_>>(),
    )
}

/// Print a folder as it was, or what was deleted from it.
fn list_past(context: &Context, args: &Args, target: &Target, uri: &str) -> Result<()> {
    let (out, bucket) = (&context.out, &target.bucket);
    let when = args.at.as_deref().map_or(Ok(When::Now), When::parse)?;
    let found: PastEntries = context.with_node(|client| {
        let ask = if args.deleted { moment::Question::ahead_of } else { moment::Question::about };
        let moment = moment::find(out, client, ask(bucket, &target.path), &when)?;
        let query = if args.deleted {
            format!("deleted=true&recursive={}", args.recursive || !out.json)
        } else {
            format!("at={}", moment::query(&moment))
        };
        client.get(&format!("{uri}?{query}"))
    })?;
    if out.json {
        return out.document(&found);
    }
    out.caption(&match args.deleted {
        true if found.entries.is_empty() => "nothing was deleted from this folder".to_owned(),
        true if found.moment.is_pending => format!("deleted from {bucket} until now"),
        true => format!("deleted from {bucket} until block {}", found.moment.block),
        false => format!("{bucket} as it was {}", moment::describe(&found.moment)),
    });
    let is_grouped = out.is_read_by_person() && !found.groups.is_empty();
    if is_grouped {
        print_groups(out, &found)?;
    } else {
        let notes = |one: &PastEntry| {
            let how = if one.in_trash { "moved to the trash" } else { "deleted" };
            match &one.deleted {
                Some(time) => format!(" ({how} {}){}", out.time(time), remarks(one)),
                None if one.missing => format!(" (deleted outside wizefs){}", remarks(one)),
                None => remarks(one),
            }
        };
        table(out, found.entries.iter().map(|one| (&one.entry, notes(one))))?;
    }

    let shown = pasted(args.target.as_deref().unwrap_or_default());
    if let Some(temporary @ 1..) = found.temporary {
        out.hint(&format!("without {}; wizefs log {shown} has them", count(temporary, "temporary file")));
    }
    if is_grouped && found.groups.iter().any(|group| group.files > MOST_OF_A_GROUP as u64) {
        out.hint(&format!("to see all files: wizefs list {shown} --deleted | less"));
    }
    if is_grouped {
        out.hint(&format!("to restore the first group: wizefs restore {shown} --deleted --last; another: --group ID"));
    } else if args.deleted && !found.entries.is_empty() {
        out.hint(&format!(
            "to restore what was deleted last: wizefs restore {shown} --deleted --last; without --last, all"
        ));
    }
    Ok(())
}

fn remarks(one: &PastEntry) -> String {
    let all =
        [(one.was_open, " (was being written)"), (!one.kept, " (not kept)"), (one.name_in_use, " (name in use again)")];
    all.into_iter().filter_map(|(applies, remark)| applies.then_some(remark)).collect()
}

fn print_groups(out: &Terminal, found: &PastEntries) -> Result<()> {
    let mut files: HashMap<Option<&String>, Vec<&PastEntry>> = HashMap::new();
    for file in &found.entries {
        files.entry(file.group.as_ref()).or_default().push(file);
    }
    found
        .groups
        .iter()
        .try_for_each(|group| print_group(out, group, &files.remove(&Some(&group.id)).unwrap_or_default()))
}

fn print_group(out: &Terminal, group: &Deletion, files: &[&PastEntry]) -> Result<()> {
    let by = if group.by.is_empty() { String::new() } else { format!(" by {}", Actor::list(&group.by)) };
    let when = group.time.as_ref().map_or_else(|| "outside wizefs".to_owned(), |time| out.time(time));
    out.line(&escape(&format!("{}  {}, {when}{by}", short(&group.id), count(group.files, "file"))))?;

    for file in files.iter().take(MOST_OF_A_GROUP) {
        let trash = if file.in_trash { " (in the trash)" } else { "" };
        out.line(&escape(&format!(
            "    {}  {}{trash}{}",
            file.entry.path.text(),
            size(file.entry.size),
            remarks(file)
        )))?;
    }
    match files.len().saturating_sub(MOST_OF_A_GROUP) {
        0 => Ok(()),
        more => out.line(&format!("    and {more} more")),
    }
}

/// Each entry has the notes that follow its path.
fn table<'a>(out: &Terminal, entries: impl ExactSizeIterator<Item = (&'a Entry, String)>) -> Result<()> {
    if entries.len() == 0 {
        return Ok(());
    }
    let mut table = Table::new(&["MODE", "SIZE", "MODIFIED", "BLOCK", "CONTENT", "PATH"], &[false, true, false, true]);
    for (entry, notes) in entries {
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
        path.push_str(&notes);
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
