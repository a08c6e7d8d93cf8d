//! `wizefs problems`, and how other commands show that list.

use super::Context;
use crate::terminal::Terminal;
use axum::http::Method;
use wizefs_api::error::{Kind, Result};
use wizefs_api::problem::{Problem, Severity};
use wizefs_api::{Acknowledgement, ProblemList, Status};

/// List what needs attention, or acknowledge a problem.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
status, doctor, the interface, the log and the metrics show the same list. Exits with code 1 if it is not empty. \
An acknowledged problem returns if its message changes.

Examples:
  wizefs problems
  wizefs problems --ack mass-change docs   the files were deleted on purpose")]
pub struct Args {
    /// Accept the problem with this code instead of repairing it
    #[arg(long, value_name = "CODE")]
    ack: Option<String>,
    /// With --ack: the subject, if several problems have that code
    #[arg(value_name = "SUBJECT", requires = "ack")]
    subject: Option<String>,
}

pub(super) fn run(context: &Context, args: &Args) -> Result<u8> {
    let out = &context.out;
    let list: ProblemList = context.with_node(|client| match args.ack.clone() {
        Some(code) => client.call(
            Method::POST,
            "/v1/problems/acknowledge",
            Some(&Acknowledgement { code, subject: args.subject.clone() }),
        ),
        None => client.get("/v1/problems"),
    })?;

    match &args.ack {
        _ if out.json => out.document(&list)?,
        Some(code) => out.done(&format!("{code} is acknowledged")),
        None => show(out, &list)?,
    }
    Ok(if args.ack.is_some() || list.problems.is_empty() { 0 } else { Kind::Failed.exit() })
}

fn show(out: &Terminal, list: &ProblemList) -> Result<()> {
    let title = |problem: &Problem| format!("{} {}", problem.code, problem.subject).trim_end().to_owned();

    for problem in &list.problems {
        let mark = if problem.severity == Severity::Error { out.mark(false) } else { "!" };
        out.line(&format!("{mark} {}   began {}", title(problem), out.time(&problem.since)))?;
        out.line(&format!("  {}", problem.message))?;
        out.hint(&problem.remedy);
    }
    if out.quiet {
        return Ok(());
    }

    if list.problems.is_empty() {
        out.line(&format!("{} no open problems", out.mark(true)))?;
    }
    for problem in &list.acknowledged {
        out.line(&format!("{} {}   acknowledged: {}", out.dash(), title(problem), problem.message))?;
    }
    Ok(())
}

/// Print problems beside the result of another command.
pub(super) fn alert(out: &Terminal, problems: impl IntoIterator<Item = Problem>) {
    for problem in problems {
        out.alert(&problem.message);
        out.hint(&problem.remedy);
    }
}

/// Print the problems of some areas.
pub(super) fn alert_about(out: &Terminal, status: &Status, areas: &[&str]) {
    alert(out, status.problems.iter().flatten().filter(|problem| areas.contains(&problem.area.as_str())).cloned());
}
