//! `wizefs bucket versions` and `wizefs bucket hold`.

use crate::cmd::confirm::{Effect, confirm};
use crate::cmd::{Context, complete, parse_size, real_path};
use crate::terminal::{Measure, Progress, Terminal};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::quantity::{count, size};
use wizefs_api::url::segment;
use wizefs_api::{HoldReply, HoldRequest, KeptSnapshot, VersionsMode, VersionsReply, VersionsRequest, VersionsState};

#[derive(Debug, clap::Args)]
#[command(after_help = "\
What you delete or overwrite stays for the number of days, and then for as long as there is room. Files that were adopted or had not \
changed for 30 days get that time even if the disk fills up. Other versions share a quarter of the disk; large, old and short-lived ones \
go first. Each machine has its own settings, and they take nothing out of a backup. With a backup, off acts as present. A lower mode, fewer days or less space need --yes in a script.

Examples:
  wizefs bucket versions docs                       what is stored
  wizefs bucket versions docs on                    keep versions, and store the current files now
  wizefs bucket versions docs --days 365
  wizefs bucket versions docs --space 200G --yes    set a limit, without a question
  wizefs bucket versions docs off --yes             erase all versions on this machine")]
#[command(group = clap::ArgGroup::new("change").args(["mode", "days", "space"]).multiple(true))]
pub(super) struct VersionsArgs {
    /// The bucket
    #[arg(value_name = "BUCKET", add = ArgValueCompleter::new(complete::buckets))]
    origin: String,
    /// Which versions to store; the others are erased on this machine
    #[arg(value_name = "MODE", value_enum, ignore_case = true)]
    mode: Option<VersionsMode>,
    /// Keep a replaced version for N days [default: 30]
    #[arg(long, value_name = "N")]
    days: Option<u32>,
    /// A limit for all stored versions, such as 50G, or auto for none [default: auto]
    #[arg(long, value_name = "SIZE", value_parser = parse_space)]
    space: Option<Space>,
    /// Change the deleted buckets of this name that this machine still keeps
    #[arg(long, requires = "change")]
    deleted: bool,
    /// Do not ask before this machine keeps less; a script needs this
    #[arg(long, short)]
    yes: bool,
}

#[derive(Debug, clap::Args)]
#[command(after_help = "\
Under a hold, no machine drops a stored version of the bucket. They refuse forget, delete, and the modes present and off. Files \
can still be changed. The hold and its reason are signed and recorded, and cannot be erased.

Examples:
  wizefs bucket hold docs \"Case 17\"
  wizefs bucket hold docs                 show it
  wizefs bucket hold docs --end           without a terminal, add --yes")]
pub(super) struct HoldArgs {
    /// The bucket, or the id of a deleted one
    #[arg(value_name = "BUCKET", add = ArgValueCompleter::new(complete::buckets))]
    origin: String,
    /// Begin a hold for this reason
    #[arg(value_name = "REASON")]
    reason: Option<String>,
    /// End the hold
    #[arg(long, conflicts_with = "reason")]
    end: bool,
    /// Do not ask before the hold ends; a script needs this
    #[arg(long, short)]
    yes: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Space {
    Automatic,
    Bytes(u64),
}

fn parse_space(text: &str) -> Result<Space, String> {
    if text.trim().eq_ignore_ascii_case("auto") { Ok(Space::Automatic) } else { parse_size(text).map(Space::Bytes) }
}

pub(super) fn uri(name: &BucketName, what: &str) -> String {
    format!("/v1/buckets/{}/{what}", segment(name.as_str().as_bytes()))
}

/// Show the settings, or change them first. Fails if a change leaves contents that should be kept and are not.
pub(super) fn versions(context: &Context, args: &VersionsArgs) -> Result<()> {
    let erases = args.mode.is_some_and(|mode| mode != VersionsMode::On);
    if erases {
        context.prepare_erasure()?;
    }
    let name = real_path::bucket(context, &args.origin)?;
    let (uri, out) = (uri(&name, "versions"), &context.out);
    let space = if let Some(Space::Bytes(bytes)) = args.space { Some(bytes) } else { None };
    let automatic_space = args.space == Some(Space::Automatic);
    let request = VersionsRequest { mode: args.mode, days: args.days, space, automatic_space, deleted: args.deleted };
    let is_change = args.mode.is_some() || args.days.is_some() || args.space.is_some();
    if is_change {
        confirm(out, Effect::Loss, args.yes, || {
            let now: VersionsReply = context.with_node(|client| client.get(&uri))?;
            let losses = losses(&request, (!args.deleted).then(|| Retention::of(&now)));
            let bucket = if args.deleted { format!("each deleted {name}") } else { name.to_string() };
            let text = format!("{}, for {bucket} on this machine; backups keep what they have", losses.join(", and "));
            Ok((!losses.is_empty()).then_some(text))
        })?;
    }
    let progress = Progress::start(out, format!("keeping the contents of {name}"), Measure::Bytes, None);
    let reply: VersionsReply = context.with_node(|client| match is_change {
        true => client.work(Method::PUT, &uri, Some(&request), &progress),
        false => client.get(&uri),
    })?;
    drop(progress);
    match args.deleted {
        _ if out.json => out.document(&reply)?,
        true => out.done(&format!("versions of each deleted {name} are {}", promise(&reply.state))),
        false => show(out, &reply)?,
    }
    match reply.state.problem {
        Some(problem) if is_change && reply.state.not_kept > 0 && reply.state.complete_since.is_none() => {
            let error = Error::new(Kind::NotKept, format!("the settings of {name} are changed, but {problem}"));
            return Err(error.without_hint());
        }
        Some(problem) => out.alert(&format!("{name}: {problem}")),
        None => {}
    }
    Ok(())
}

/// How much a machine keeps of a bucket.
#[derive(Clone, Copy)]
struct Retention {
    mode: VersionsMode,
    days: u32,
    /// The limit in bytes, if there is one.
    space: Option<u64>,
    /// The bytes for versions that `auto` would give.
    automatic_space: u64,
}

impl Retention {
    fn of(VersionsReply { state, automatic_space, .. }: &VersionsReply) -> Retention {
        let space = state.is_capped.then_some(state.space);
        Retention { mode: state.mode, days: state.days, space, automatic_space: *automatic_space }
    }
}

/// What a request takes away. If the current retention is unknown, each limit may be lower.
fn losses(request: &VersionsRequest, now: Option<Retention>) -> Vec<String> {
    let mut losses = Vec::new();
    let is_off = now.is_some_and(|now| now.mode == VersionsMode::Off);
    match request.mode {
        Some(VersionsMode::Off) => {
            losses.push("erase all old versions and repair copies, and what repairs have replaced".to_owned())
        }
        Some(VersionsMode::Present) if !is_off => {
            losses.push("erase all old versions, and what repairs have replaced".to_owned())
        }
        _ => {}
    }
    if let Some(days) = request.days.filter(|days| now.is_none_or(|now| *days < now.days)) {
        losses.push(format!("let old versions and deleted files go after {}", count(days.into(), "day")));
    }
    let limit = now.and_then(|now| now.space);
    if let Some(space) = request.space.filter(|space| limit.is_none_or(|limit| *space < limit)) {
        losses.push(format!("drop the versions that do not fit into {}", size(space)));
    }
    let is_above_automatic = |now: Retention| now.space.is_some_and(|limit| limit > now.automatic_space);
    if request.automatic_space && now.is_none_or(is_above_automatic) {
        losses.push("drop versions of new files that do not fit into a quarter of the disk".to_owned());
    }
    losses
}

/// What a bucket keeps, as the end of a sentence.
pub(crate) fn promise(state: &VersionsState) -> String {
    match (state.mode, state.days) {
        (VersionsMode::On, 0) => "on: while there is room".to_owned(),
        (VersionsMode::On, days) => format!("on: at least {}, then while there is room", count(days.into(), "day")),
        (VersionsMode::Present, _) => "present: this machine keeps no old versions".to_owned(),
        (VersionsMode::Off, _) => "off: no contents are kept".to_owned(),
    }
}

fn show(out: &Terminal, reply: &VersionsReply) -> Result<()> {
    let state = &reply.state;
    out.line(&format!("versions  {}", promise(state)))?;
    if state.mode != VersionsMode::Off {
        let here = state.bytes.saturating_sub(state.only_offsite);
        let (bytes, space, replaced) = (size(here), size(state.space), size(reply.replaced_bytes));
        let more = (state.only_offsite > 0).then(|| format!(", and {} only offsite", size(state.only_offsite)));
        out.line(&format!(
            "space     {bytes} of {space}{}; {replaced} of that for replaced contents",
            more.unwrap_or_default()
        ))?;
    }
    match (state.complete_since, &reply.complete_since_time) {
        (Some(block), Some(time)) => out.line(&format!("complete  since block {block} ({})", out.time(time)))?,
        _ if state.mode == VersionsMode::On => out.line("complete  no")?,
        _ => {}
    }
    show_thinning(out, reply)?;
    if reply.deleted_bytes > 0 {
        out.line(&format!("deleted   {} are still kept of an earlier {}", size(reply.deleted_bytes), reply.bucket))?;
        out.hint("wizefs list --deleted");
    }
    if let Some(hold) = &state.hold {
        out.line(&format!("hold      {} ({})", hold.reason, out.time(&hold.time)))?;
    }
    for mount in &state.mounts {
        out.line(&format!("mounted   {}@{} at {}", reply.bucket, mount.block, mount.mountpoint))?;
    }
    explain_limits(out, &reply.bucket, state);
    if state.is_undecided {
        out.hint(&format!("wizefs bucket versions {} on", reply.bucket));
    }
    Ok(())
}

/// Say what a bucket cannot bring back although nothing is wrong, and how to free room.
pub(crate) fn explain_limits(out: &Terminal, name: &BucketName, state: &VersionsState) {
    if state.problem.is_none() && state.not_kept > 0 {
        let files = count(state.not_kept, "file");
        out.hint(&format!(
            "there is no repair copy of {files} of {name}: only a backup undoes damage, or a change that bypasses the mount"
        ));
    }
    if state.is_capped && state.mode == VersionsMode::On {
        out.hint(&format!("a deletion of more than {} is not kept whole; to lift that limit: wizefs bucket versions {name} --space auto", size(state.space)));
    }
    if !state.is_capped && state.mode == VersionsMode::On {
        out.hint("new files get that time as far as their versions fit into a quarter of the disk");
    }
    state.how_to_free(name).iter().for_each(|hint| out.hint(hint));
}

fn show_thinning(out: &Terminal, reply: &VersionsReply) -> Result<()> {
    for (period, unit) in [("hour", "hourly snapshot"), ("day", "daily snapshot"), ("month", "monthly snapshot")] {
        let snapshots: Vec<&KeptSnapshot> = reply.snapshots.iter().filter(|it| it.period == period).collect();
        if let Some(oldest) = snapshots.first() {
            let all = format!("thinned   {} since {}", count(snapshots.len() as u64, unit), out.time(&oldest.time));
            match snapshots.iter().filter(|it| !it.is_complete).count() {
                0 => out.line(&all)?,
                lacking => out.line(&format!("{all}; files are missing in {lacking} of them"))?,
            }
        }
    }

    if let Some(dropped) = &reply.state.dropped {
        out.line(&format!("last      {dropped} ({})", out.time(&dropped.time)))?;
    }
    for path in &reply.busy {
        out.line(&format!("busy      {}/{}: only some versions are kept", reply.bucket, path.text()))?;
    }
    Ok(())
}

/// Begin or end a hold, and show it.
pub(super) fn hold(context: &Context, args: &HoldArgs) -> Result<()> {
    let name = real_path::bucket(context, &args.origin)?;
    let out = &context.out;
    if args.end {
        confirm(out, Effect::Loss, args.yes, || {
            let now: HoldReply = context.with_node(|client| client.get(&uri(&name, "hold")))?;
            let consequence = "so that all machines and backups may drop the old versions that it has kept";
            Ok(now.hold.map(|hold| format!("end the hold of {name} ({}), {consequence}", hold.reason)))
        })?;
    }
    let reply: HoldReply = context.with_node(|client| match &args.reason {
        Some(reason) => client.call(Method::PUT, &uri(&name, "hold"), Some(&HoldRequest { reason: reason.clone() })),
        None if args.end => client.call(Method::DELETE, &uri(&name, "hold"), None::<&()>),
        None => client.get(&uri(&name, "hold")),
    })?;
    match &reply.hold {
        _ if out.json => return out.document(&reply),
        None if args.end => out.done(&format!("the hold of {name} has ended")),
        None => out.line(&format!("{name} is under no hold"))?,
        Some(hold) => {
            let block = hold.block.unwrap_or_default();
            let text =
                format!("{name} is under a hold since block {block} ({}): {}", out.time(&hold.time), hold.reason);
            if args.reason.is_some() { out.done(&text) } else { out.line(&text)? }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use wizefs_api::VersionsMode::Off;
    use wizefs_api::VersionsMode::On;
    use wizefs_api::VersionsMode::Present;

    #[test]
    fn only_a_lower_setting_is_a_loss() {
        let default = Retention { mode: On, days: 30, space: None, automatic_space: 100 };
        let in_mode = |mode| Some(Retention { mode, ..default });
        let limited = |space| Some(Retention { space: Some(space), ..default });
        let mode = |mode| VersionsRequest { mode: Some(mode), ..VersionsRequest::default() };
        let days = |days| VersionsRequest { days: Some(days), ..VersionsRequest::default() };
        let space = |space| VersionsRequest { space: Some(space), ..VersionsRequest::default() };
        let auto = || VersionsRequest { automatic_space: true, ..VersionsRequest::default() };
        for (request, now, expected) in [
            (mode(Off), in_mode(On), 1),
            (mode(Off), in_mode(Present), 1),
            (mode(Present), in_mode(On), 1),
            (mode(Present), in_mode(Off), 0),
            (mode(On), None, 0),
            (days(29), Some(default), 1),
            (days(30), Some(default), 0),
            (days(3650), None, 1),
            (space(u64::MAX), Some(default), 1),
            (space(49), limited(50), 1),
            (space(50), limited(50), 0),
            (auto(), Some(default), 0),
            (auto(), limited(100), 0),
            (auto(), limited(101), 1),
            (VersionsRequest { days: Some(1), space: Some(1), ..mode(Present) }, Some(default), 3),
        ] {
            assert_eq!(losses(&request, now).len(), expected, "{request:?}");
        }
    }
}
