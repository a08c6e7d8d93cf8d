//! `wizefs log`.

use super::{Context, complete};
use crate::terminal::interrupt::unless_interrupted;
use crate::terminal::{Table, Terminal};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use std::ffi::OsString;
use wizefs_api::error::{Kind, Result};
use wizefs_api::name::Target;
use wizefs_api::quantity::{count, short, size};
use wizefs_api::url::route;
use wizefs_api::{Actor, LogLine, Status, TokenEventKind};
use wizefs_datadir::root::{Root, wait_for_user};

/// Show who changed what and when, newest first.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  wizefs log docs -n 20                   the last 20 changes of a bucket
  wizefs log docs/src                     a folder or a file, including its earlier names
  wizefs log --follow --json              every transaction as it becomes final, as JSON")]
pub struct Args {
    /// A bucket, or a path in it [default: the whole ledger]
    #[arg(value_name = "BUCKET[/PATH]", add = ArgValueCompleter::new(complete::targets))]
    target: Option<OsString>,
    /// Print only the newest N
    #[arg(short = 'n', value_name = "N")]
    n: Option<usize>,
    /// Print the oldest first, and then new ones as they appear
    #[arg(short, long)]
    follow: bool,
}

/// Print the lines as they arrive.
///
/// # Errors
/// As `Log::log`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let target = args.target.as_deref().map(|typed| super::real_path::target(context, typed)).transpose()?;
    let scope = match &target {
        None => "/v1/log".to_owned(),
        Some(Target { bucket, path, .. }) => route(bucket, "log", path),
    };
    let out = context.out;
    let whole_chain = target.is_none();
    let headings = ["BLOCK", "WHEN", "BY", "OP", if whole_chain { "BUCKET/PATH" } else { "PATH" }, "SIZE", "CONTENT"];
    let mut table = Table::new(&headings, &[true, false, false, false, false, true]);
    // With `-n 0`, an empty log is not worth a message.
    let mut found = args.n == Some(0);
    let mut next = None;
    loop {
        let asked = context.with_node(|client| {
            let uri = format!("{scope}?{}", query(args, next, !client.is_own()));
            client.lines(Method::GET, &uri, None::<&()>, |line: LogLine, raw| {
                found = true;
                if out.json {
                    return out.raw(&[raw, b"\n"].concat());
                }
                table.row(&out, cells(&out, &line, whole_chain))?;
                if args.follow { table.flush(&out) } else { Ok(()) }
            })?;
            if args.follow && client.is_own() {
                return Ok(Some(client.get::<Status>("/v1/status")?.ledger.transactions));
            }
            Ok(None)
        });
        match asked {
            Ok(None) => break,
            Ok(size) => next = size,
            Err(error) if error.kind == Kind::RootLocked && next.is_some() => {}
            Err(error) => return Err(error),
        }
        // Without a node, this command must not keep the root folder locked against commands that make changes.
        let root = Root::new(&context.config()?.root);
        unless_interrupted(move || wait_for_user(&root))?;
    }
    if let (Some(Target { bucket, path, .. }), false) = (&target, found) {
        out.hint(&format!("the ledger has no transaction about {bucket}/{path}; wizefs list {bucket} shows the files"));
    }
    if out.json { Ok(()) } else { table.flush(&out) }
}

/// The query: with `follow` everything from `next` on, and if a node serves, also what comes later.
fn query(args: &Args, next: Option<u64>, served: bool) -> String {
    // How many existing lines to print first.
    let n = args.n.filter(|_| next.is_none()).map_or(String::new(), |n| format!("&n={n}"));
    let from = if args.follow { format!("&from={}", next.unwrap_or(0)) } else { String::new() };
    format!("follow={}{from}{n}", args.follow && served)
}

/// The wallet that got a token, a loan or a new key.
fn wallet_in(line: &LogLine) -> Option<String> {
    match line.token.as_ref().map(|event| &event.what) {
        Some(TokenEventKind::Transfer { to, .. }) => to.as_ref().map(|to| format!("to {to}")),
        Some(TokenEventKind::UpdateUser { user, expires: 0, .. }) => Some(format!("ended for {user}")),
        Some(TokenEventKind::UpdateUser { user, .. }) => Some(format!("to {user}")),
        None => line.rotated.clone(),
    }
}

fn cells(out: &Terminal, line: &LogLine, whole_chain: bool) -> Vec<String> {
    let dash = || out.dash().to_owned();
    let bucket = line.bucket.as_deref().unwrap_or_default();
    let mut what = match (line.path.path.as_deref(), whole_chain) {
        (Some(path), true) => format!("{bucket}/{path}"),
        (Some(path), false) => path.to_owned(),
        (None, _) if line.bucket.is_some() => bucket.to_owned(),
        (None, _) => wallet_in(line).unwrap_or_else(dash),
    };
    if let Some(from) = &line.from {
        let arrow = if line.op == "exchange" { "<->" } else { "->" };
        what = format!("{from} {arrow} {what}");
    }
    match (&line.target, line.size) {
        (Some(name), Some(entries)) if line.op == "witness" => what = format!("{name} confirms {entries} entries"),
        (Some(name), Some(entries)) if line.op == "anchor" => what = format!("{name} has {entries} entries"),
        (Some(name), _) if line.op.starts_with("shard") => name.clone_into(&mut what),
        (Some(_), _) if line.op == "note" && what.is_empty() => what = bucket.to_owned(),
        (Some(_), _) if line.op == "note" => {}
        (Some(id), _) if line.op.starts_with("agree") => what = format!("request {}", short(id)),
        (Some(target), _) => what = format!("{what} -> {target}"),
        (None, _) => {}
    }
    let mut op = line.op.clone();
    if let Some(cause @ ("foreign" | "recovered")) = line.cause.as_deref() {
        op = format!("{op} ({cause})");
    } else if op == "accept" {
        op += " (foreign)";
    }
    if ["mint", "give", "lend", "burn", "rotate"].contains(&op.as_str())
        && line.token.is_none()
        && line.rotated.is_none()
    {
        op += " (too late)";
    }
    let content = match (line.blake3.as_deref().or(line.sha256.as_deref()), line.evidence.as_deref(), line.amount) {
        (Some(hash), ..) => short(hash).to_owned(),
        (None, Some("open-writers"), _) => "still written".to_owned(),
        (None, _, Some(amount)) => count(amount, "coin"),
        (None, _, None) => line.target.clone().filter(|_| line.op == "note").unwrap_or_else(dash),
    };
    let signer = line.node.as_deref().or(line.wallet.as_deref()).or(line.author.as_deref().map(short));
    // Each machine has accounts of its own.
    let on_its_machine =
        |actor: &Actor| Actor { node: actor.node.clone().or_else(|| line.node.clone()), ..actor.clone() };
    let by: Vec<Actor> = line.by.iter().map(on_its_machine).collect();
    vec![
        line.block.map_or("pending".to_owned(), |block| block.to_string()),
        super::moment::time_cell(out, &line.time, line.block_time.as_deref()),
        if by.is_empty() { signer.map_or_else(dash, str::to_owned) } else { Actor::list(&by) },
        op,
        what,
        line.size.filter(|_| !["witness", "anchor"].contains(&line.op.as_str())).map_or_else(dash, size),
        content,
    ]
}
