//! `wizefs forget`.

use super::{Context, complete, confirm_erasure};
use crate::api::{ContentsErased, ForgetReply};
use crate::client::Client;
use crate::client::{route, segment};
use crate::error::Result;
use crate::name::{Target, pasted};
use crate::terminal::{Measure, Progress, count, size};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use std::ffi::{OsStr, OsString};

/// Erase a transaction and its content, or old contents alone.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Erases the path, sizes and hashes in the transaction, and the version that it has put. Its own hash, author and time stay, so that \
all other proofs and the checks of the log remain valid. Proofs and copies made earlier are not affected. The transaction for the \
present content of a path cannot be erased: remove or replace the file first. This takes as long as wizefs integrity.

The notes about a change are erased with it. TXID may also be a note, or a line `who` of wizefs log.

With --content, the transactions stay, and only replaced contents are erased. That works on one machine of several, too.

Examples:
  wizefs log docs --json                  shows transaction ids
  wizefs forget TXID --dry-run            check whether it can be erased
  wizefs forget TXID --yes                without a terminal, --yes is required
  wizefs forget --content docs/a.txt      all earlier contents of a file
  wizefs forget --content docs --before 2025-12   all that were replaced until the end of 2025")]
pub struct Args {
    /// The id of the transaction, from wizefs log --json
    #[arg(value_name = "TXID", required_unless_present = "content")]
    txid: Option<String>,
    /// Erase the replaced contents of this bucket, folder or file on this machine
    #[arg(long, value_name = "ORIGIN[/PATH]", conflicts_with = "txid", add = ArgValueCompleter::new(complete::targets))]
    content: Option<OsString>,
    /// With --content: only those that were replaced until WHEN
    #[arg(long, value_name = "WHEN", requires = "content", conflicts_with = "txid")]
    before: Option<String>,
    /// Do not ask
    #[arg(long, short)]
    yes: bool,
    /// Say what would be erased, and erase nothing
    #[arg(long, conflicts_with = "yes")]
    dry_run: bool,
}

/// Ask, and erase.
///
/// # Errors
/// [`crate::error::Kind::Refused`] for a transaction that is unknown, pending, current or not about a file, and under a hold.
pub fn run(context: &Context, args: &Args) -> Result<()> {
    match &args.content {
        Some(target) => forget_contents(context, args, target),
        None => forget_transaction(context, args, args.txid.as_deref().unwrap_or_default()),
    }
}

/// Run `erase` with the node, and let the offsite store follow.
fn erasing<T>(context: &Context, args: &Args, erase: impl FnOnce(&Client) -> Result<T>) -> Result<T> {
    context.with_node(|client| {
        let reply = erase(client)?;
        if !args.dry_run {
            super::offsite::flush(&context.out, client, super::offsite::STILL_THERE);
        }
        Ok(reply)
    })
}

fn forget_transaction(context: &Context, args: &Args, txid: &str) -> Result<()> {
    if !args.yes && !args.dry_run {
        confirm_erasure(context, &format!("the content of {txid}"), &format!("wizefs forget --yes {txid}"))?;
    }
    let uri = format!("/v1/transactions/{}/forget?dry_run={}", segment(txid.as_bytes()), args.dry_run);
    let reply: ForgetReply = erasing(context, args, |client| client.call(Method::POST, &uri, None::<&()>))?;
    if let Some(other) = &reply.content_stays {
        context.out.alert(&format!("the content stays: {other} has it too"));
    }
    if context.out.json {
        return context.out.document(&reply);
    }
    let what = format!("transaction {} in block {}", reply.forgotten.index, reply.forgotten.block);
    if args.dry_run {
        return context.out.line(&format!("would erase {what}"));
    }
    context.out.done(&format!("{what} is erased"));
    Ok(())
}

fn forget_contents(context: &Context, args: &Args, typed: &OsStr) -> Result<()> {
    let out = &context.out;
    let Target { bucket, path, .. } = Target::parse(typed)?;
    let shown = typed.to_string_lossy();
    let before = args
        .before
        .as_deref()
        .map(|when| context.with_node(|client| super::moment::choose(out, client, &bucket, when)));
    let before = before.transpose()?;
    if !args.yes && !args.dry_run {
        let until = before.as_ref().map_or_else(String::new, |moment| format!(" --before {}", moment.at));
        let limit = |moment| format!(" that were gone {}", super::moment::describe(moment));
        let limit = before.as_ref().map(limit).unwrap_or_default();
        let again = format!("wizefs forget --yes --content {}{until}", pasted(typed));
        confirm_erasure(context, &format!("the replaced contents of {shown} on this machine{limit}"), &again)?;
    }
    let until = before.map_or_else(String::new, |moment| format!("&before={}", super::moment::query(&moment)));
    let uri = format!("{}?dry_run={}{until}", route(&bucket, "packs/forget", &path), args.dry_run);
    let progress = Progress::start(out, format!("erasing contents of {shown}"), Measure::Bytes, None);
    let reply: ContentsErased =
        erasing(context, args, |client| client.work(Method::POST, &uri, None::<&()>, &progress))?;
    drop(progress);
    if let Some(other) = &reply.content_stays {
        out.alert(&format!(
            "the content of {} stays: {other} has it too, or needs it for a repair",
            count(reply.staying, "version")
        ));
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
