//! `wizefs forget`.

use super::confirm::{Effect, confirm};
use super::offsite::erased_where;
use super::{Context, complete, moment};
use crate::client::Client;
use crate::terminal::{Measure, Progress, Terminal};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use std::ffi::{OsStr, OsString};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{Target, pasted};
use wizefs_api::quantity::{count, size};
use wizefs_api::url::{route, segment};
use wizefs_api::when::{self, When};
use wizefs_api::{ContentsErased, ErasedFile, Forgotten, WhyKept};

/// Permanently erase old versions or a ledger entry.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Erases the path, sizes and hashes in the transaction, and the version that it has put. Its own hash, author and time stay, so that \
all other proofs and the checks of the ledger remain valid. Proofs and copies made earlier are not affected. The transaction for \
the current version of a path cannot be erased: remove or replace the file first. This takes as long as wizefs integrity.

The notes about a change are erased with it. TXID may also be a note, or a line `who` of wizefs log.

With --content, the transactions stay, and only replaced versions are erased. That works on one machine of several, too. A WHEN such \
as 2025 could be a year or a block, and is refused: write 2025-12 or block:2025.

Examples:
  wizefs log docs --json                  shows transaction ids
  wizefs forget TXID --dry-run            check whether it can be erased
  wizefs forget TXID --yes                without a terminal, --yes is required
  wizefs forget --content docs/a.txt      all earlier versions of a file
  wizefs forget --content docs --before 2025-12   all that were replaced until the end of 2025
  wizefs forget --content docs --since 3h --by bob   what ransomware has written, after you have restored the files")]
pub struct Args {
    /// The id of the transaction, from wizefs versions or wizefs log --json
    #[arg(value_name = "TXID", required_unless_present = "content")]
    txid: Option<String>,
    /// Erase the replaced versions of this bucket, folder or file on this machine
    #[arg(long, value_name = "BUCKET[/PATH]", conflicts_with = "txid", add = ArgValueCompleter::new(complete::targets))]
    content: Option<OsString>,
    /// With --content: only those that were replaced until WHEN
    #[arg(long, value_name = "WHEN", requires = "content", conflicts_with = "txid")]
    before: Option<String>,
    /// With --content: only those that were first written after WHEN, and whose predecessors are stored
    #[arg(long, value_name = "WHEN", requires = "content", conflicts_with = "txid")]
    since: Option<String>,
    /// With --since: only those that this account has written; commas separate several
    #[arg(long, value_name = "ACCOUNT", requires = "since")]
    by: Option<String>,
    /// Do not ask; a script needs this
    #[arg(long, short)]
    yes: bool,
    /// With --content: go on without a majority of the machines, although a new hold may be unknown here
    #[arg(long, requires = "content", conflicts_with = "txid")]
    force: bool,
    /// List what would be erased and what stays, and erase nothing
    #[arg(long, conflicts_with = "yes")]
    dry_run: bool,
}

/// Ask, and erase.
///
/// # Errors
/// [`wizefs_api::error::Kind::Refused`] for a transaction that is unknown, pending, current or not about a file, and under a hold.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    context.prepare_erasure()?;
    match &args.content {
        Some(target) => forget_contents(context, args, target),
        None => forget_transaction(context, args, args.txid.as_deref().unwrap_or_default()),
    }
}

fn forget_transaction(context: &Context, args: &Args, txid: &str) -> Result<()> {
    let out = &context.out;
    if txid.contains('/') {
        let error = Error::new(Kind::Usage, format!("{txid} is a path, and not the id of a transaction"));
        return Err(error.hint(format!("wizefs forget --content {}", pasted(txid))));
    }
    let ask = |client: &Client, dry_run: bool| {
        let uri = format!("/v1/transactions/{}/forget?dry_run={dry_run}", segment(txid.as_bytes()));
        client.call::<Forgotten>(Method::POST, &uri, None::<&()>)
    };
    if !args.dry_run {
        confirm(out, Effect::Loss, args.yes, || {
            if out.is_interactive() {
                show_transaction(out, &context.with_node(|client| ask(client, true))?)?;
            }
            Ok(Some(format!("erase the transaction {txid} with its version and its notes {}", erased_where(context))))
        })?;
    }

    let reply = context.with_node(|client| ask(client, args.dry_run))?;
    show_transaction(out, &reply)
}

fn show_transaction(out: &Terminal, reply: &Forgotten) -> Result<()> {
    if out.json {
        return out.document(reply);
    }

    let what = format!("transaction {} in block {}", reply.index, reply.block);
    match &reply.transaction {
        _ if !reply.dry_run => out.done(&format!("{what} is erased")),
        Some(line) if line.path.path.is_some() => {
            let bucket = line.bucket.as_deref().unwrap_or_default();
            out.line(&format!(
                "would erase {what}: {} {bucket}/{}, {}",
                line.op,
                line.path.text(),
                out.time(&line.time)
            ))?;
        }
        _ => out.line(&format!("would erase {what}"))?,
    }
    Ok(())
}

/// List what an erasure takes, and what it leaves.
fn show_files(out: &Terminal, reply: &ContentsErased) -> Result<()> {
    for ErasedFile { path, versions, bytes, stays, because } in &reply.files {
        let what = format!("{}/{}: {}, {}", reply.bucket, path.text(), count(*versions, "version"), size(*bytes));
        let other = because.as_deref().unwrap_or_default();
        out.line(&match stays {
            None => format!("erase  {what}"),
            Some(WhyKept::OtherFile) => format!("stays  {what}, of the file that was moved to {other}"),
            Some(WhyKept::EarlierFolder) => format!("stays  {what}, of a deleted folder that had the same name"),
            Some(WhyKept::SameContent) => format!("stays  {what}, with the same content as {other}"),
            Some(WhyKept::Present) => format!("stays  {what}, because this file still exists"),
            Some(WhyKept::NoPredecessor) => format!("stays  {what}, because the content before it is not kept"),
            Some(WhyKept::NotUndone) => {
                format!(
                    "stays  {what}, which may be real work, because no restore has undone it; without --by, it goes too"
                )
            }
            Some(WhyKept::Repair) => format!("stays  {what}, needed to repair {other}"),
        })?;
    }
    if reply.present > 0 {
        out.line(&format!("stays  the content of {}", count(reply.present, "present file")))?;
    }
    Ok(())
}

/// The options that limit an erasure, with the moments that they have meant.
#[derive(Default)]
struct Limits {
    query: String,
    words: String,
}

impl Limits {
    fn of(context: &Context, args: &Args, Target { bucket, path, .. }: &Target) -> Result<Limits> {
        let mut limits = Limits::default();
        let moments = [("before", &args.before, " that were gone"), ("since", &args.since, " that did not exist yet")];
        for (option, when, words) in moments {
            let Some(when) = when else { continue };
            When::refuse_year(when)?;
            let question = moment::Question::about(bucket, path);
            let moment = context.with_node(|client| moment::choose(&context.out, client, question, when))?;
            let prefix = if moment.at.parse::<u64>().is_ok() { when::BLOCK_PREFIX } else { "" };
            limits.query += &format!("&{option}={prefix}{}", moment::query(&moment));
            limits.words += &format!("{words} {}", moment::describe(&moment));
        }
        if let Some(by) = &args.by {
            limits.query += &format!("&by={}", segment(by.as_bytes()));
            limits.words += &format!(", and that {by} has written");
        }
        Ok(limits)
    }
}

fn forget_contents(context: &Context, args: &Args, typed: &OsStr) -> Result<()> {
    let out = &context.out;
    let target = super::real_path::target(context, typed)?;
    let shown = typed.to_string_lossy();
    let Limits { query, words } = Limits::of(context, args, &target)?;
    let force = if args.force { "&force=true" } else { "" };
    let ask = |client: &Client, dry_run: bool| {
        let uri = format!("{}?dry_run={dry_run}{query}{force}", route(&target.bucket, "packs/forget", &target.path));
        let progress = Progress::start(out, format!("erasing contents of {shown}"), Measure::Bytes, None);
        let reply = client.work::<ContentsErased>(Method::POST, &uri, None::<&()>, &progress);
        drop(progress);
        reply
    };

    let mut is_listed = false;
    if !args.dry_run {
        confirm(out, Effect::Loss, args.yes, || {
            if out.is_interactive() {
                show_files(out, &context.with_node(|client| ask(client, true))?)?;
                is_listed = true;
            }
            Ok(Some(format!("erase the old versions of {shown}{words}, {}", erased_where(context))))
        })?;
    }

    let reply = context.with_node(|client| ask(client, args.dry_run))?;
    if !is_listed && !out.json {
        show_files(out, &reply)?;
    }
    let what = format!("{} of {shown}", count(reply.erased, "replaced version"));
    match () {
        () if out.json => out.document(&reply),
        () if args.dry_run => out.line(&format!("would erase {what}")),
        () => {
            out.done(&format!("erased {what} on this machine, {} freed", size(reply.freed)));
            Ok(())
        }
    }
}
