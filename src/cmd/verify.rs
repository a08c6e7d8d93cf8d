//! `wizefs verify`.

mod anchor;
mod offline;
mod package;
mod times;
mod versions;

use super::{Context, complete};
use crate::client::Client;
use crate::passphrase::PassArgs;
use crate::terminal::{Measure, Progress, Terminal};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{Target, escape, pasted};
use wizefs_api::quantity::{count, short, size};
use wizefs_api::url::route;
use wizefs_api::{self as api, Buckets, VerifyLine, VerifyPath, VerifySummary};

/// Compare files with the ledger.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Exits with code 26 if something differs from the ledger: the content, size, mode or kind of a file, a missing file, or a file \
that was changed outside wizefs. Files that are still being written count as pending: they are not compared, and are no damage.

With --proof, a file is compared with a proof instead, without a node or a data directory. PROOF may be a page from \
the interface. If PROOF.state exists, it is checked too. \
Exits with code 27 if the proof is valid, but signed by nobody you trust: give --policy a file with the verifier key of the \
ledger, which its owner prints with `wizefs key`. Under stake, give it the line of `wizefs nodes --policy` instead. \
The line of `wizefs shards --policy` accepts every shard of a main chain, so read the name, or give --shard. With --range, FILE contains only those bytes.

With --export, a whole package is checked in the same way. Exits with code 1 if it leaves out contents. \
--passfile and --extpass open an encrypted package; an encrypted bucket must be mounted instead.

Examples:
  wizefs verify                                        all buckets
  wizefs verify docs/2026 --verbose                    a folder, file by file
  wizefs verify a.txt --proof a.tlog-proof --policy KEYS   a file that somebody gave you
  wizefs verify a.txt --proof a.tlog-proof --before 2027-01-01   and a witness says that it is older than that
  wizefs verify case.zip --export --policy KEYS        a package that somebody gave you")]
pub struct Args {
    /// A bucket, or a path in it [default: all buckets]. With --proof, a file, or the checkpoint that a consistency proof extends
    #[arg(value_name = "BUCKET[/PATH]|FILE", add = ArgValueCompleter::new(complete::targets))]
    target: Option<OsString>,
    /// Compare FILE with this proof
    #[arg(long, value_name = "PROOF", group = "evidence", requires = "target", conflicts_with = "verbose")]
    proof: Option<PathBuf>,
    /// FILE is a package of wizefs export: an archive, or a folder
    #[arg(long, group = "evidence", requires = "target", conflicts_with_all = ["verbose", "versions", "range", "open"])]
    export: bool,
    /// Signers that you trust: one C2SP verifier key or stake key in each line, or a C2SP tlog-policy
    #[arg(long, value_name = "KEYS", requires = "evidence")]
    policy: Option<PathBuf>,
    /// Also trust the cosigners whose keys are in this file. Get those from the cosigners, and not from the ledger's owner
    #[arg(long, value_name = "FILE", requires = "evidence")]
    witnesses: Vec<PathBuf>,
    /// Also trust time stamps under the root certificates in this file
    #[arg(long, value_name = "FILE", requires = "evidence")]
    ca: Vec<PathBuf>,
    /// Exit with code 27 unless a trusted witness or the voters confirm that the proven entry existed before TIME; a day
    /// means its beginning
    #[arg(long, value_name = "TIME", requires = "evidence")]
    before: Option<String>,
    /// Exit with code 27 unless a trusted main chain says that the proof comes from the shard NAME
    #[arg(long, value_name = "NAME", requires = "evidence")]
    shard: Option<String>,
    /// FILE contains only the bytes FIRST to LAST, which PROOF.slice proves
    #[arg(long, value_name = "FIRST-LAST", requires = "proof", value_parser = super::proof::range)]
    range: Option<(u64, u64)>,
    /// FILE is the content of an encrypted file, which this file opens the commitment to
    #[arg(long, value_name = "OPEN", requires = "proof", conflicts_with = "range")]
    open: Option<PathBuf>,
    /// Print every file, not only differences
    #[arg(short, long)]
    verbose: bool,
    /// Also read all stored versions of the bucket, and heal their damage from the current files
    #[arg(long, conflicts_with = "proof")]
    versions: bool,
    /// Check nothing now, but let the node check files, versions and ledger every DAYS days; 0 for never
    #[arg(long, value_name = "DAYS", conflicts_with_all = ["target", "verbose", "versions"], value_parser = clap::value_parser!(u32).range(..=3650))]
    every: Option<u32>,
    #[command(flatten)]
    pass: PassArgs,
}

/// Print each difference as it is found, then a summary. Returns 26 if there are differences.
///
/// # Errors
/// As `verify::run`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<u8> {
    if let Some(days) = args.every {
        return schedule(context, days).map(|()| 0);
    }
    if let (Some(proof), Some(file)) = (&args.proof, &args.target) {
        return offline::run(context, args, Path::new(file), proof);
    }
    if let Some(file) = args.target.as_ref().filter(|_| args.export) {
        return package::run(context, args, Path::new(file));
    }
    compare_buckets(context, args).map_err(|error| package::suggest(error, args))
}

fn schedule(context: &Context, days: u32) -> Result<()> {
    let change = api::SettingsChange { mount: None, verify_every: Some(days), login: None };
    let settings: api::Settings =
        context.with_node(|client| client.call(Method::PATCH, "/v1/settings", Some(&change)))?;

    match days {
        _ if context.out.json => context.out.document(&settings)?,
        0 => context.out.done("regular checks are off"),
        _ => context.out.done(&format!("a running node checks everything every {}", count(days.into(), "day"))),
    }
    Ok(())
}

fn compare_buckets(context: &Context, args: &Args) -> Result<u8> {
    let target = args.target.as_deref().map(|typed| super::real_path::target(context, typed)).transpose()?;
    let scope = match &target {
        None => "/v1/verify".to_owned(),
        Some(Target { bucket, path, .. }) => route(bucket, "verify", path),
    };
    let subject = target.as_ref().map_or_else(
        || "all buckets".to_owned(),
        |t| match t.path.is_root() {
            true => t.bucket.to_string(),
            false => format!("{}/{}", t.bucket, t.path),
        },
    );
    let out = context.out;
    let check_packs = |client: &Client| versions::check(&out, client, target.as_ref().map(|target| &target.bucket));
    let of_packs = if args.versions { context.with_node(check_packs)? } else { None };
    let progress = Progress::start(&out, format!("verifying {subject}"), Measure::Bytes, None);
    let mut exit = None;
    context.with_node(|client| {
        progress.set_total(total(client, target.as_ref())?);
        let uri = format!("{scope}?verbose={}&progress=true", args.verbose);
        client.lines(Method::GET, &uri, None::<&()>, |line: VerifyLine, raw| {
            match &line {
                VerifyLine::Summary(summary) => {
                    let worse = of_packs.filter(|kind| *kind == Kind::Damaged || summary.exit == 0).map(Kind::exit);
                    exit = worse.or(Some(summary.exit));
                    if let (Some(exit), true) = (worse, out.json) {
                        return out.document(&VerifyLine::Summary(VerifySummary { exit, ..summary.clone() }));
                    }
                }
                VerifyLine::Progress(so_far) => {
                    progress.set(so_far.bytes, so_far.files);
                    return Ok(());
                }
                _ => {}
            }
            progress.above(|| match out.json {
                true => out.raw(&[raw, b"\n"].concat()),
                false => show(&out, &subject, &line),
            })
        })
    })?;
    drop(progress);
    exit.ok_or_else(|| Error::new(Kind::Unreachable, "the check ended early"))
}

/// How many bytes will be read; 0 if that is unknown.
fn total(client: &Client, target: Option<&Target>) -> Result<u64> {
    if target.is_some_and(|target| !target.path.is_root()) {
        return Ok(0);
    }
    let all: Buckets = client.get("/v1/buckets")?;
    let wanted = all.buckets.iter().filter(|bucket| target.is_none_or(|target| target.bucket == bucket.origin));
    Ok(wanted.map(|bucket| bucket.bytes).sum())
}

fn show(out: &Terminal, subject: &str, line: &VerifyLine) -> Result<()> {
    let place = |path: &VerifyPath| format!("{}/{}", path.bucket, path.path.text());
    let at = |path: &VerifyPath| escape(&place(path));
    match line {
        VerifyLine::Ok(path) => out.line(&format!("{} {}", out.mark(true), at(path))),
        // Failing disks change bytes, and people change modes.
        VerifyLine::Damaged(path) if path.fields == ["mode"] => {
            damaged(out, &at(path), path).inspect(|()| advise(out, &place(path)))
        }
        VerifyLine::Damaged(path) => damaged(out, &at(path), path).inspect(|()| advise_repair(out, &place(path))),
        VerifyLine::Missing(path) => {
            out.line(&format!("{} {}   is missing{}", out.mark(false), at(path), since(path)))?;
            advise(out, &place(path));
            Ok(())
        }
        VerifyLine::Foreign(path) => {
            out.line(&format!("{} {}   came from outside wizefs", out.mark(false), at(path)))?;
            // Only the node knows whether a foreign entry has a good version before it.
            if path.expected.is_some() {
                out.hint(&format!("if it has replaced a recorded file: wizefs repair {}", pasted(place(path))));
            }
            advise_accept(out, &place(path));
            Ok(())
        }
        VerifyLine::Pending(path) => {
            out.warn(&format!(
                "{} is still being written, settled or copied, or has too many holes for a hash",
                at(path)
            ));
            Ok(())
        }
        VerifyLine::Summary(summary) => summarise(out, subject, summary),
        VerifyLine::Progress(_) => Ok(()),
    }
}

/// `repair` comes first, because it saves what it replaces.
fn advise(out: &Terminal, place: &str) {
    advise_repair(out, place);
    advise_accept(out, place);
}

fn advise_accept(out: &Terminal, place: &str) {
    out.hint(&format!("if the change is right, sign it: wizefs accept {}", pasted(place)));
}

fn advise_repair(out: &Terminal, place: &str) {
    out.hint(&format!("to go back to what was recorded: wizefs repair {}", pasted(place)));
}

fn since(path: &VerifyPath) -> String {
    path.block.map_or_else(String::new, |block| format!(" (block {block})"))
}

fn damaged(out: &Terminal, at: &str, path: &VerifyPath) -> Result<()> {
    let fields = if path.fields.is_empty() { "state".to_owned() } else { path.fields.join(", ") };
    let place = path.block.map_or_else(|| "the ledger".to_owned(), |block| format!("block {block}"));
    out.line(&format!("{} {at}   {fields} differs from {place}", out.mark(false)))?;
    if let Some(expected) = &path.expected {
        out.line(&format!("    expected  {}", escape(readable(expected))))?;
    }
    if let Some(found) = &path.found {
        out.line(&format!("    found     {}", escape(readable(found))))?;
    }
    if !path.ranges.is_empty() {
        let of = path.size.map_or_else(String::new, |size| format!(" of {size}"));
        out.line(&format!("    bytes     {}{of}", ranges(&path.ranges)))?;
    }
    Ok(())
}

/// A hash is shortened, a sentence is not.
fn readable(what: &str) -> &str {
    let is_hash = what.len() == 64 && what.bytes().all(|byte| byte.is_ascii_hexdigit());
    if is_hash { short(what) } else { what }
}

fn ranges(ranges: &[(u64, u64)]) -> String {
    /// The most ranges to print; `--json` has all of them.
    const SHOWN: usize = 8;
    let mut shown: Vec<String> = ranges.iter().take(SHOWN).map(|(first, last)| format!("{first}-{last}")).collect();
    if ranges.len() > SHOWN {
        shown.push(format!("and {} more", ranges.len() - SHOWN));
    }
    shown.join(", ")
}

fn summarise(out: &Terminal, subject: &str, summary: &VerifySummary) -> Result<()> {
    if out.quiet && summary.exit == 0 {
        return Ok(());
    }
    let read = format!("{subject}: {}, {}", count(summary.files, "file"), size(summary.bytes));
    let text = match findings(summary) {
        None => format!("{} {read}, all match the ledger", out.mark(true)),
        Some(found) if summary.exit == 0 => format!("! {read}: {} matching, {found}", summary.ok),
        Some(found) if found.is_empty() => {
            format!("! {read}: these match, but a missing or locked bucket was not compared")
        }
        Some(found) => format!("{read}: {found}"),
    };
    out.line(&format!("{text}   {:.2} s", summary.seconds))
}

/// The numbers of paths that are not known to match; `None` only if all were compared and do match.
fn findings(summary: &VerifySummary) -> Option<String> {
    let VerifySummary { files, ok, damaged, missing, foreign, pending, .. } = *summary;
    let others = files.saturating_sub(ok + damaged + missing + foreign + pending);
    let found = [
        (damaged, "damaged"),
        (missing, "missing"),
        (foreign, "foreign"),
        (pending, "pending and not compared"),
        (others, "not compared"),
    ];
    let found: Vec<String> = found.iter().filter(|(n, _)| *n > 0).map(|(n, word)| format!("{n} {word}")).collect();
    (!found.is_empty() || summary.exit != 0).then(|| found.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hashes_are_cut_short_and_sentences_are_not() {
        fn check(what: &str, expect: &str) {
            assert_eq!(readable(what), expect);
        }
        let hash = "0123456789abcdef".repeat(4);
        check(&hash, short(&hash));
        check("some members are shown under another name", "some members are shown under another name");
        check("directory", "directory");
    }

    #[test]
    fn all_match_only_if_all_were_compared() {
        let found = |ok, pending| findings(&VerifySummary { files: 3, ok, pending, ..VerifySummary::default() });
        assert_eq!(found(3, 0), None);
        assert_eq!(found(2, 1).as_deref(), Some("1 pending and not compared"));
        assert_eq!(found(1, 0).as_deref(), Some("2 not compared"));
    }

    #[test]
    fn many_ranges_are_cut_short() {
        fn check(count: u64, expect: &str) {
            let many: Vec<_> = (0..count).map(|i| (i * 10, i * 10 + 4)).collect();
            assert_eq!(ranges(&many), expect);
        }
        check(2, "0-4, 10-14");
        check(10, "0-4, 10-14, 20-24, 30-34, 40-44, 50-54, 60-64, 70-74, and 2 more");
    }
}
