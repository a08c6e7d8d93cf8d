//! `wizefs doctor`: finds problems of this machine and root folder, and says what to do.
//!
//! It changes nothing and also works before the first command. `--fix` repairs what is safe to repair.

mod listed;
mod machine;
mod places;
mod versions;

use super::Context;
use crate::terminal::Terminal;
use serde::Serialize;
use wizefs_api::V;
use wizefs_api::error::{Kind, Result};
use wizefs_api::quantity::count;
use wizefs_datadir::config::{Config, ListenArgs};
use wizefs_datadir::root::Root;

/// Check the installation, and suggest fixes.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Checks the FUSE device and its helper, the folders and their permissions, free space, dead mounts, ports, the clock, the node, the \
ledger and every bucket. Exits with code 1 if something prevents wizefs from working. Warnings count only with --strict.

--fix makes keys private, detaches dead mounts, rebuilds the index of the stored versions, and loads the FUSE module, if it is \
allowed to. The rest is up to you.

Examples:
  wizefs doctor
  wizefs doctor --fix")]
pub struct Args {
    /// Repair what is safe to repair
    #[arg(long)]
    fix: bool,
    /// Fail on warnings too
    #[arg(long)]
    strict: bool,
    #[command(flatten)]
    listen: ListenArgs,
}

/// The result of a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
enum Outcome {
    Ok,
    /// It gets no tick, but may be intended, so it fails nothing.
    #[serde(rename = "ok")]
    Advice,
    Fixed,
    Warning,
    Error,
}

/// A check and its result.
#[derive(Debug, Serialize)]
struct Finding {
    check: String,
    status: Outcome,
    message: String,
    hint: Option<String>,
    /// If it is in the list of problems.
    #[serde(flatten)]
    listed: Option<Box<ProblemId>>,
}

#[derive(Debug, Serialize)]
struct ProblemId {
    code: String,
    subject: String,
}

impl Finding {
    fn ok(check: &str, message: impl Into<String>) -> Finding {
        Finding { check: check.to_owned(), status: Outcome::Ok, message: message.into(), hint: None, listed: None }
    }

    fn fixed(check: &str, message: impl Into<String>) -> Finding {
        Finding { status: Outcome::Fixed, ..Finding::ok(check, message) }
    }

    fn warning(check: &str, message: impl Into<String>, hint: impl Into<String>) -> Finding {
        Finding { status: Outcome::Warning, hint: Some(hint.into()), ..Finding::ok(check, message) }
    }

    fn error(check: &str, message: impl Into<String>, hint: impl Into<String>) -> Finding {
        Finding { status: Outcome::Error, ..Finding::warning(check, message, hint) }
    }

    fn failed(check: &str, error: &wizefs_api::error::Error) -> Finding {
        Finding { status: Outcome::Error, hint: error.hint.clone(), ..Finding::ok(check, &error.message) }
    }
}

/// The complete result.
#[derive(Debug, Serialize)]
struct Report<'a> {
    v: u32,
    ok: bool,
    checks: &'a [Finding],
    exit: u8,
}

/// Run all checks; 1 if something prevents wizefs from working.
///
/// # Errors
/// The result cannot be written.
pub(crate) fn run(context: &Context, args: &Args) -> Result<u8> {
    let mut found = machine::check(args.fix);
    match context.serving_config(&args.listen) {
        Ok(config) => found.extend(root(context, &config, args.fix)),
        Err(error) => found.push(Finding::failed("config", &error)),
    }
    let bad = found
        .iter()
        .any(|finding| finding.status == Outcome::Error || args.strict && finding.status == Outcome::Warning);
    let exit = if bad { Kind::Failed.exit() } else { 0 };
    if context.out.json {
        context.out.document(&Report { v: V, ok: !bad, checks: &found, exit })?;
    } else {
        show(&context.out, &found)?;
    }
    Ok(exit)
}

fn root(context: &Context, config: &Config, fix: bool) -> Vec<Finding> {
    let root = Root::new(&config.root);
    let mut found = vec![places::folders(&root)];
    if fix {
        found.extend(places::make_private(&root));
    }
    found.extend(places::node_and_ledger(context, config, &root, fix));
    if found.iter().any(|finding| finding.check == "keys" && finding.status == Outcome::Fixed) {
        found.retain(|finding| finding.check != "keys" || finding.status != Outcome::Ok);
    }
    // A node that hangs or cannot start has its finding already.
    if fix && root.ledger().is_dir() && found.iter().all(|finding| finding.status != Outcome::Error) {
        found.extend(versions::reindex(context).unwrap_or_else(|error| vec![Finding::failed("versions", &error)]));
    }
    found
}

fn show(out: &Terminal, found: &[Finding]) -> Result<()> {
    let width = found.iter().map(|finding| finding.check.len()).max().unwrap_or(0);
    for Finding { check, status, message, hint, .. } in found {
        if out.quiet && matches!(status, Outcome::Ok | Outcome::Advice | Outcome::Fixed) {
            continue;
        }
        let (mark, word) = match status {
            Outcome::Ok => (out.mark(true), ""),
            Outcome::Fixed => (out.mark(true), "fixed: "),
            Outcome::Advice | Outcome::Warning => ("!", ""),
            Outcome::Error => (out.mark(false), ""),
        };
        out.line(&format!("{mark} {check:width$}  {word}{}", wizefs_api::name::escape(message)))?;
        if let Some(hint) = hint {
            out.hint(hint);
        }
    }
    if out.quiet {
        return Ok(());
    }
    let of = |wanted: Outcome| found.iter().filter(|finding| finding.status == wanted).count() as u64;
    let mut sums = vec![format!("{} ok", of(Outcome::Ok))];
    if of(Outcome::Fixed) > 0 {
        sums.push(format!("{} fixed", of(Outcome::Fixed)));
    }
    for (wanted, word) in [(Outcome::Warning, "warning"), (Outcome::Error, "problem")] {
        if of(wanted) > 0 {
            sums.push(count(of(wanted), word));
        }
    }
    out.line(&sums.join(", "))
}
