//! `wizefs integrity`.

use super::Context;
use crate::client::Client;
use crate::terminal::{Measure, Progress};
use axum::http::Method;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::escape;
use wizefs_api::quantity::count;
use wizefs_api::{Integrity, IntegrityLine, Problem, Replayed};
use wizefs_datadir::root::{Root, RootLock, container};
use wizefs_storage::log::{integrity_of_folder, rebuild_folder};

/// Check the whole ledger, from its first block.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Checks every block again: signatures, sequences, stamps, roots, previous hashes, the state, and everything derived from it. On \
damage, it names the first bad block and transaction, and exits with code 26. To compare files with the ledger, use wizefs verify.

Examples:
  wizefs integrity
  wizefs stop; wizefs integrity --rebuild")]
pub struct Args {
    /// Rebuild damaged tiles, state and index from the blocks. Stop the node first
    #[arg(long)]
    rebuild: bool,
}

/// Check the chain and print the damage; 26 if there is any. This also works for a ledger that does not open, and on a read-only
/// disk.
///
/// # Errors
/// The check could not run.
pub(crate) fn run(context: &Context, args: &Args) -> Result<u8> {
    let what = if args.rebuild { "rebuilding from the chain" } else { "checking the chain" };
    let progress = Progress::start(&context.out, what, Measure::Transactions, None);
    let mut heard = |Replayed { done, total }| {
        progress.set_total(total);
        progress.set(done, 0);
    };
    let root = Root::new(&context.config()?.root);
    let report = if args.rebuild {
        wizefs_datadir::root::format::expect_known_directory(&root)?;
        // A container would start its node again after `wizefs stop`.
        let pause = container::pause(&root)?;
        if pause.is_some() {
            super::stop::end_node(&context.config()?)?;
        }
        // Do not wait for a node that serves.
        let _lock = RootLock::wait(&root, || matches!(wizefs_datadir::root::socket::connect(root.path()), Ok(None)))?;
        rebuild_folder(&root.ledger(), &mut heard)?
    } else {
        match context.with_node(|client| ask(client, &mut heard)) {
            Err(e)
                if e.kind == Kind::LedgerDamaged
                    && matches!(wizefs_datadir::root::socket::connect(root.path()), Ok(None)) =>
            {
                let _lock = RootLock::wait(&root, || true)?;
                integrity_of_folder(&root.ledger(), &mut heard)?
            }
            // On a read-only disk, such as a copy that is kept as evidence, nobody can write, so no lock is needed.
            Err(e) if e.kind == Kind::Root && root.is_read_only() => integrity_of_folder(&root.ledger(), &mut heard)?,
            result => result?,
        }
    };
    drop(progress);
    print_result(context, &report)
}

fn ask(client: &Client, heard: &mut impl FnMut(Replayed)) -> Result<Integrity> {
    let mut report = None;
    client.lines(Method::GET, "/v1/integrity?progress=true", None::<&()>, |line: IntegrityLine, _| {
        match line {
            IntegrityLine::Progress { progress } => heard(progress),
            IntegrityLine::Done(done) => report = Some(done),
        }
        Ok(())
    })?;
    report.ok_or_else(|| Error::new(Kind::Unreachable, "the check ended early"))
}

/// Check the ledger for another command.
pub(super) fn is_damaged(context: &Context, client: &Client) -> Result<bool> {
    context.out.note("checking the ledger of this root");
    ask(client, &mut |_| ()).map(|report| !report.ok)
}

fn print_result(context: &Context, report: &Integrity) -> Result<u8> {
    if context.out.json {
        context.out.document(report)?;
    } else {
        show(context, report)?;
    }
    Ok(report.exit)
}

fn show(context: &Context, report: &Integrity) -> Result<()> {
    let out = &context.out;
    let Integrity { ok, height, transactions, erased, .. } = report;
    for Problem { block, index, problem, .. } in &report.problems {
        let block = block.map_or_else(|| "the ledger".to_owned(), |block| format!("block {block}"));
        let index = index.map_or_else(String::new, |index| format!(", transaction {index}"));
        out.line(&format!("{} {block}{index}: {}", out.mark(false), escape(problem)))?;
    }
    let erased = if *erased > 0 { format!(", {erased} erased") } else { String::new() };
    let what = format!("blocks 0 to {height}, {}{erased}", count(*transactions, "transaction"));
    match ok {
        true if out.quiet => Ok(()),
        true => out.line(&format!("{} the chain is whole: {what}", out.mark(true))),
        false => {
            out.line(&format!("the chain is damaged: {what}, {}", count(report.problems.len() as u64, "problem")))?;
            out.hint(match report.problems.iter().all(|problem| problem.derived) {
                true => "the chain itself is intact, so this repairs the rest: wizefs stop; wizefs integrity --rebuild",
                false => "get the ledger from the offsite store, which keeps your files: wizefs offsite rescue RECOVERY-FILE. \
                    Without a store, stop the node and restore the folder `ledger` from a copy",
            });
            Ok(())
        }
    }
}
