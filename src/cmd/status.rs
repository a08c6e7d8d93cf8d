//! `wizefs status`.

use super::{Context, agree, offsite, problems, shards, stake};
use crate::terminal::{Table, Terminal};
use wizefs_admin::health::differing_files;
use wizefs_api::error::{Result, listed};
use wizefs_api::problem::Problem;
use wizefs_api::quantity::{count, short, size};
use wizefs_api::{
    self as api, BucketStatus, MountState, NodeLine, NodeRole, NotRecording, RequestList, Safety, SafetyState, Status,
    Witness,
};

/// Show the node, the ledger and the buckets.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  wizefs status
  wizefs status --json                    also the verifier key of the ledger, as vkey")]
pub struct Args {}

/// Ask and print.
///
/// # Errors
/// As `Inspector::status`.
pub(crate) fn run(context: &Context, _args: &Args) -> Result<()> {
    let (reply, safety) = context.with_node(|client| {
        let reply: Status = client.get("/v1/status")?;
        let has_verdict = !context.out.json && !reply.buckets.is_empty();
        let safety: Option<Safety> = has_verdict.then(|| client.get("/v1/safety")).transpose()?;
        Ok((reply, safety))
    })?;
    if context.out.json {
        return context.out.document(&reply);
    }
    safety.iter().try_for_each(|safety| show_safety(&context.out, safety))?;
    let is_staked = reply.nodes.len() > 1 && stake::if_staked(context)?.is_some();
    show(&context.out, &reply, is_staked)?;
    if reply.nodes.len() > 1 {
        show_requests(context)?;
    }
    problems::alert(&context.out, reply.problems.into_iter().flatten());
    Ok(())
}

/// The verdict of the page's first screen.
fn show_safety(out: &Terminal, safety: &Safety) -> Result<()> {
    let Safety { recording, check, backup, time, .. } = safety;
    for (title, answer) in [("recording", recording), ("last check", check), ("backup", backup), ("timestamp", time)] {
        let mark = match answer.state {
            SafetyState::Ok => out.mark(true),
            SafetyState::Bad => out.mark(false),
            SafetyState::Warn => "!",
            SafetyState::Busy | SafetyState::None => out.dash(),
        };
        let when = answer.time.as_ref().map_or_else(String::new, |time| format!(" {}", out.time(time)));
        let next = answer.actions.first().filter(|_| answer.state != SafetyState::Ok);
        let next = next.map_or_else(String::new, |action| format!("   ({})", out.pasted(&action.to_string())));
        out.line(&format!("{mark} {title:<11} {}{when}{next}", answer.message))?;
    }
    out.line("")
}

fn show_requests(context: &Context) -> Result<()> {
    let list: RequestList = context.with_node(|client| client.get("/v1/requests"))?;
    if list.requests.is_empty() {
        return Ok(());
    }
    context.out.line("")?;
    agree::table(&context.out, &list.requests)
}

/// Describe the machines in one line.
fn nodes_line(nodes: &[NodeLine], is_staked: bool) -> String {
    let away: Vec<&str> = nodes.iter().filter(|node| !node.reachable).map(|node| node.name.as_str()).collect();
    let master = nodes.iter().find(|node| node.role == NodeRole::Master).map_or("not elected", |node| &node.name);
    let order = if is_staked { "vote by stake".to_owned() } else { format!("master {master}") };
    let line = format!("nodes   {} of {} reachable   {order}", nodes.len() - away.len(), nodes.len());
    if away.is_empty() { line } else { format!("{line}   away: {}", away.join(", ")) }
}

fn show(out: &Terminal, status: &Status, is_staked: bool) -> Result<()> {
    let node = &status.node;
    match node.pid {
        Some(pid) => {
            let since = node.since.as_deref().map(|since| out.time(since)).unwrap_or_default();
            let (rest, grpc) = (node.rest.as_deref().unwrap_or("off"), node.grpc.as_deref().unwrap_or("off"));
            out.line(&format!(
                "node    running, pid {pid}, started {since}   v{}   REST {rest}   gRPC {grpc}",
                node.version
            ))?;
        }
        None => out.line(&format!("node    not running   v{}", node.version))?,
    }
    if status.nodes.len() > 1 {
        out.line(&nodes_line(&status.nodes, is_staked))?;
    }
    let ledger = &status.ledger;
    let sealed = ledger.head_time.as_deref().map(|time| out.time(time)).unwrap_or_default();
    out.line(&format!(
        "ledger  block {}   head {}   {sealed}   {}   pending {}   unsettled {}",
        ledger.height,
        short(&ledger.head),
        count(ledger.transactions, "transaction"),
        ledger.pending,
        ledger.unsettled
    ))?;
    match ledger.witnessed {
        Some(size) => {
            let root =
                ledger.witnessed_root.as_deref().map_or_else(String::new, |root| format!("   root {}", short(root)));
            let when =
                ledger.witnessed_time.as_deref().map_or_else(String::new, |time| format!("   {}", out.time(time)));
            out.line(&format!("        last checkpoint saved: {}{root}{when}", count(size, "transaction")))?;
        }
        None => out.hint("wizefs witness -o FILE saves a checkpoint, so that a rewritten history can be detected"),
    }
    show_witnesses(out, &status.witnesses)?;
    status.shard.iter().try_for_each(|shard| shards::show_status(out, shard))?;
    offsite::show_status(out, status)?;
    if status.buckets.is_empty() {
        out.hint("there are no buckets yet: wizefs create NAME");
        return Ok(());
    }
    out.line("")?;
    bucket_table(out, &status.buckets, &status.not_recording)?;
    show_snapshots(out, status.buckets.iter().filter_map(|bucket| bucket.snapshot.as_ref()))?;
    for bucket in &status.buckets {
        for path in &bucket.hashing {
            out.warn(&format!("hashing {}/{}; later changes become final after that", bucket.origin, path.text()));
        }
    }
    show_versions(out, &status.buckets);
    Ok(())
}

pub(super) fn show_snapshots<'a>(out: &Terminal, snapshots: impl Iterator<Item = &'a api::Snapshot>) -> Result<()> {
    for snapshot in snapshots {
        out.line(&format!("snapshot {} of {}   {}", snapshot.short(), snapshot.bucket, out.time(&snapshot.time)))?;
        snapshot.flaw().inspect(|flaw| out.warn(flaw));
    }
    Ok(())
}

fn show_witnesses(out: &Terminal, witnesses: &[Witness]) -> Result<()> {
    for witness in witnesses {
        let confirmed = match witness.confirmed_size.zip(witness.confirmed_time.as_deref()) {
            Some((size, time)) => format!("has confirmed {}   {}", count(size, "transaction"), out.time(time)),
            None => "has confirmed nothing".to_owned(),
        };
        out.line(&format!("witness {} {confirmed}   unconfirmed {}", witness.name, witness.unconfirmed))?;
    }
    Ok(())
}

/// Name holds, and the first bucket whose owner has not chosen yet.
fn show_versions(out: &Terminal, buckets: &[BucketStatus]) {
    let states = buckets.iter().filter_map(|bucket| Some((&bucket.origin, bucket.versions.as_ref()?)));
    for (name, state) in states.clone() {
        if let Some(hold) = &state.hold {
            out.warn(&format!("{name} is under a hold: {}", hold.reason));
        }
        state.how_to_free(name).iter().for_each(|hint| out.warn(hint));
    }
    let undecided: Vec<String> =
        states.filter(|(_, state)| state.is_undecided).map(|(name, _)| name.to_string()).collect();
    if let Some(first) = undecided.first() {
        out.hint(&format!(
            "old versions are not kept in {}; to choose: wizefs bucket versions {first} on",
            listed(&undecided)
        ));
    }
}

/// The buckets as `status` and `list` show them.
///
/// # Errors
/// stdout cannot be written.
pub(super) fn bucket_table(out: &Terminal, buckets: &[BucketStatus], not_recording: &[NotRecording]) -> Result<()> {
    let mut table =
        Table::new(&["BUCKET", "KIND", "STATE", "FILES", "SIZE", "MOUNTPOINT"], &[false, false, false, true, true]);
    for bucket in buckets {
        let stopped = not_recording.iter().find(|one| one.bucket == bucket.origin);
        let (state, place) = match (bucket.state, &bucket.mountpoint, stopped) {
            _ if bucket.problem.is_some() => ("damaged", format!("! wizefs check {}", bucket.origin)),
            (MountState::Mounted, Some(place), None) => ("mounted", place.display().to_string()),
            (MountState::Stale, _, Some(_)) => ("not recording", "! its node was killed".to_owned()),
            (.., Some(stopped)) => ("not recording", format!("! {}", stopped.message)),
            (MountState::Stale, ..) => ("stale", format!("! its node was killed; run: wizefs mount {}", bucket.origin)),
            _ if bucket.home.is_some() => ("copy", format!("of {}", bucket.home.as_deref().unwrap_or_default())),
            _ if bucket.locked == Some(true) => ("locked", out.dash().to_owned()),
            _ => ("unmounted", out.dash().to_owned()),
        };
        table.row(
            out,
            vec![
                bucket.origin.to_string(),
                bucket.kind.as_str().to_owned(),
                state.to_owned(),
                bucket.files.to_string(),
                size(bucket.bytes),
                place,
            ],
        )?;
    }
    table.flush(out)
}

/// What the last check of a bucket has found, if anything.
pub(super) fn last_findings(bucket: &BucketStatus) -> Option<Problem> {
    let checked = bucket.checked.as_ref()?;
    differing_files(&bucket.origin, [checked.damaged, checked.missing, checked.foreign])
}
