//! `wizefs restore`.

mod download;
pub(crate) mod undelete;
mod unpack;

pub(super) use download::{CheckedFolder, Needs};

use super::confirm::{Effect, confirm};
use super::{Context, complete, moment};
use crate::client::{Client, ended_early};
use crate::terminal::{Measure, Progress, Terminal};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use std::ffi::OsString;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use wizefs_api::Warns;
use wizefs_api::error::{Error, Kind, MOST_NAMED, Result, listed};
use wizefs_api::name::Target;
use wizefs_api::quantity::count;
use wizefs_api::url::route;
use wizefs_api::when::When;
use wizefs_api::{self as api, RestoreLine, Restored, Skipped, undo_command};

/// After this time of work, the user is told how to undo it, because the command may be killed.
const LONG: Duration = Duration::from_secs(2);

/// Restore a file or folder to an earlier state.
#[derive(Debug, Default, clap::Args)]
#[command(after_help = format!("\
A restore makes ordinary changes, so it can be repeated and undone. On a terminal, it asks first. It changes nothing and exits \
with code 14 if a version is not stored, with 13 if a file is being written, or with 11 if it would replace bytes that are not stored.

{}

Examples:
  wizefs restore docs/report.txt          the version before the current one
  wizefs restore ./report.txt --at 'yesterday 14:00'
  wizefs restore docs --deleted --last    what was deleted last
  wizefs restore docs/2026 --deleted      all files that were deleted from it
  wizefs restore docs --at 1h --delete    undo the last hour
  wizefs restore docs --at 3d --to old    write the files of three days ago into the folder old", moment::HELP))]
pub struct Args {
    /// A bucket, a file or folder in it, or a real path in a mount
    #[arg(value_name = "BUCKET[/PATH]", add = ArgValueCompleter::new(complete::targets))]
    target: OsString,
    /// A time, a span such as 2h, a block or a version [default for a file: its last other save]
    #[arg(long, value_name = "WHEN")]
    at: Option<String>,
    /// For a folder, use this very time even if files were being written, instead of the snapshot before
    #[arg(long, requires = "at")]
    exact: bool,
    /// Write into this folder, and leave the bucket as it is
    #[arg(long, value_name = "DIR")]
    to: Option<PathBuf>,
    /// Also remove what was not there then
    #[arg(long, conflicts_with = "to")]
    delete: bool,
    /// Restore only the paths that this account has changed, unless others have saved them since; ann,bob names several
    #[arg(long, value_name = "ACCOUNT", conflicts_with = "to", requires = "at")]
    by: Option<String>,
    /// Restore only the deleted files, each as it was last; with --at, those that were deleted since
    #[arg(long, conflicts_with_all = ["to", "delete", "by", "exact"])]
    deleted: bool,
    /// With --deleted: only the newest group of wizefs list --deleted; a file whose name is in use comes back beside the current one
    #[arg(long, requires = "deleted")]
    last: bool,
    /// As --last, for the group with this id
    #[arg(long, value_name = "ID", requires = "deleted", conflicts_with = "last")]
    group: Option<String>,
    /// Revert what the restore after this block has written, except the paths that have changed since
    #[arg(long, value_name = "BLOCK", conflicts_with_all = ["at", "to", "delete", "deleted"])]
    undo: Option<u64>,
    /// Replace bytes that are not stored, and skip what cannot be restored
    #[arg(long)]
    force: bool,
    /// Say what would happen, and change nothing
    #[arg(long)]
    dry_run: bool,
    /// Do not ask
    #[arg(long, short)]
    yes: bool,
    /// Whether `force` only skips, because the node cannot keep what it would replace.
    #[arg(skip)]
    replaces_nothing: bool,
}

/// A request for a restore.
struct Request<'a> {
    args: &'a Args,
    target: Target,
    /// The moment, as the value of a query.
    at: Option<String>,
    /// Whether `at` is the moment that the node has chosen before.
    is_pinned: bool,
    /// The id of the plan to which the user has agreed.
    plan_id: Option<String>,
}

impl Request<'_> {
    fn uri(&self, name: &str, dry_run: bool) -> String {
        self.uri_with(name, dry_run, self.args.force)
    }

    fn uri_with(&self, name: &str, dry_run: bool, force: bool) -> String {
        let Target { bucket, path, .. } = &self.target;
        let Args { delete, deleted, exact, last, .. } = *self.args;
        let exact = exact || self.is_pinned;
        let mut uri = format!("{}?force={force}&dry_run={dry_run}&exact={exact}", route(bucket, name, path));
        uri += &match name {
            "tree" => "&links=true".to_owned(),
            _ => format!("&delete={delete}&deleted={deleted}&last={last}"),
        };

        let encoded = |text: &String| utf8_percent_encode(text.trim(), NON_ALPHANUMERIC).to_string();
        let values = [
            ("at", self.at.clone()),
            ("by", self.args.by.as_ref().map(encoded)),
            ("group", self.args.group.as_ref().map(encoded)),
            ("undo", self.args.undo.map(|block| block.to_string())),
            ("plan_id", self.plan_id.clone()),
        ];
        for (field, value) in values {
            uri.extend(value.map(|value| format!("&{field}={value}")));
        }
        uri
    }

    /// `ORIGIN[/PATH]`.
    fn shown(&self) -> String {
        let Target { bucket, path, .. } = &self.target;
        if path.is_root() { bucket.to_string() } else { format!("{bucket}/{path}") }
    }

    fn question(&self) -> moment::Question<'_> {
        moment::Question::ahead_of(&self.target.bucket, &self.target.path).since(self.args.deleted)
    }

    /// Let the node index the history, and refuse a WHEN that means no moment.
    fn find_moment(&mut self, out: &Terminal, client: &Client, when: Option<&When>) -> Result<()> {
        if self.at.is_none() {
            moment::find(out, client, self.question(), when.unwrap_or(&When::Now))?;
            self.at = when.map(moment::query_of);
        }
        Ok(())
    }

    /// Let the node restore in the bucket.
    fn send(&self, out: &Terminal, client: &Client, dry_run: bool) -> Result<Restored> {
        let before = (!dry_run).then(|| moment::find(out, client, self.question(), &When::Now)).transpose()?;
        let mut progress = Progress::start(out, format!("comparing {}", self.shown()), Measure::Bytes, None);
        let (mut result, mut undo, mut began) = (None, None, None::<Instant>);
        let sent = client.lines(Method::POST, &self.uri("restore", dry_run), None::<&()>, |line: RestoreLine, _| {
            match line {
                RestoreLine::Progress { plan: Some(plan), .. } => {
                    progress =
                        Progress::start(out, format!("restoring {}", self.shown()), Measure::Bytes, Some(plan.bytes));
                    (undo, began) = (plan.result.undo_hint(), Some(Instant::now()));
                }
                RestoreLine::Progress { progress: done, plan: None } => progress.set(done.bytes, done.files),
                RestoreLine::Done(done) => result = Some(*done),
            }
            if let (Some(_), Some(undo)) = (began.take_if(|began| began.elapsed() > LONG), &undo) {
                progress.above(|| out.hint(undo));
            }
            Ok(())
        });
        let Target { bucket, path, .. } = &self.target;
        // A node that is killed may have begun before its plan has left it.
        let if_begun = |error: &Error| {
            let block = before.filter(|_| matches!(error.kind, Kind::Unreachable | Kind::Stopping))?.block;
            Some(format!("if it had begun, this undoes it: {}", undo_command(bucket, path.as_bytes(), block)))
        };
        sent.and_then(|()| result.ok_or_else(ended_early)).map_err(|error| match undo.or_else(|| if_begun(&error)) {
            // A command that is started again would have another moment, and another undo.
            Some(undo) if error.kind == Kind::Stopping => Error::new(Kind::Failed, error.message).hint(undo),
            Some(undo) => error.hint(undo),
            None => error,
        })
    }
}

/// Ask, restore, and say how to undo it.
///
/// # Errors
/// As `Restore::run`; the kind of what was skipped.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let (out, target) = (&context.out, super::real_path::target(context, &args.target)?);
    let when = args.at.as_deref().map(When::parse).transpose()?;
    let mut request = Request { args, target, at: None, is_pinned: false, plan_id: None };
    if args.to.is_none() && !args.dry_run {
        confirm(out, Effect::Change, args.yes, || {
            let planned = context.with_node(|client| {
                request.find_moment(out, client, when.as_ref())?;
                request.send(out, client, true)
            })?;
            // The files may change while the user is reading.
            if !args.deleted && args.undo.is_none() && (args.at.is_some() || !planned.is_folder) {
                request.at = Some(moment::query(&planned.moment));
                request.is_pinned = true;
            }
            request.plan_id.clone_from(&planned.plan_id);
            Ok((planned.changes() > 0).then(|| intention(args, &planned).replacen("restore", "Restore", 1) + "?"))
        })?;
    }
    let result = context.with_node(|client| {
        request.find_moment(out, client, when.as_ref())?;
        match &args.to {
            Some(folder) => download::into_folder(out, client, &request, folder, None),
            None => request.send(out, client, args.dry_run),
        }
    })?;
    report(out, &request, &result)
}

/// As `restore TARGET --at WHEN --to FOLDER`, with the node of `client`.
pub(super) fn to_folder(
    out: &Terminal,
    client: &Client,
    (target, when): (Target, Option<&When>),
    folder: CheckedFolder<'_>,
    force: bool,
) -> Result<()> {
    let args = Args {
        at: when.map(When::to_string),
        replaces_nothing: true,
        to: Some(folder.path.to_owned()),
        force,
        ..Args::default()
    };
    let mut request = Request { args: &args, target, at: None, is_pinned: false, plan_id: None };
    request.find_moment(out, client, when)?;
    report(out, &request, &download::into_folder(out, client, &request, folder.path, Some(folder.check))?)
}

fn report(out: &Terminal, request: &Request<'_>, result: &Restored) -> Result<()> {
    // With `--to`, this process has made the result.
    out.hear(result.warnings());
    if out.json {
        out.document(result)?;
    } else {
        print_result(out, request, result)?;
    }
    expect_none_skipped(out, result)
}

/// `restore 1 file and remove 2`.
fn intention(args: &Args, planned: &Restored) -> String {
    let mut parts = vec![format!("restore {}", count(planned.restored, "file"))];
    parts.extend((planned.removed > 0).then(|| format!("remove {}", planned.removed)));
    parts.extend((planned.folders > 0).then(|| format!("change {}", count(planned.folders, "folder"))));
    if args.deleted {
        return format!("{}, each as it was last", parts.join(" and "));
    }
    if let Some(mark) = args.undo {
        return format!("{}, as before the restore {}", parts.join(" and "), api::Beginning::of(mark));
    }
    format!("{}, as {}", parts.join(" and "), moment::describe(&planned.moment))
}

fn lacks_metadata(result: &Restored) -> bool {
    result.moment.snapshot.as_ref().is_some_and(|snapshot| snapshot.lacks_metadata)
}

fn print_result(out: &Terminal, request: &Request<'_>, result: &Restored) -> Result<()> {
    if result.dry_run {
        return out.line(&format!("would {}", intention(request.args, result)));
    }
    let (what, moment) = (request.shown(), moment::describe(&result.moment));
    let mut done = format!("{} restored", count(result.restored, "file"));
    done.extend((result.removed > 0).then(|| format!(", {} removed", result.removed)));
    let is_exact = result.newer + result.special == 0
        && result.were_open.is_empty()
        && !result.moment.may_hide_files
        && result.inexact.is_empty()
        && result.journals.is_empty()
        && !lacks_metadata(result)
        && result.moment.lacks.is_none()
        && (result.moment.has_existed || !result.is_folder);
    let text = match &request.args.to {
        Some(folder) => format!("{what} {moment}: {done} to {}", folder.display()),
        None if request.args.deleted && result.changes() == 0 && result.skipped.is_empty() => {
            format!("{what} has no such deleted files")
        }
        None if request.args.deleted => format!("{what}: {done}, each as it was last"),
        None if request.args.undo.is_some() => format!("{what}: {done}, as before that restore"),
        None if request.args.by.is_some() => {
            format!("{what}: {done}, as before the changes of {}", request.args.by.as_deref().unwrap_or_default())
        }
        None if !is_exact || !result.skipped.is_empty() => {
            format!("{what}: {done}, as {moment}")
        }
        None if result.changes() == 0 => format!("{what} is as it was {moment}: nothing had to be changed"),
        None => format!("{what} is as it was {moment}: {done}"),
    };
    let is_partly_undone = request.args.undo.is_some() && !result.of_others.is_empty();
    if result.skipped.is_empty() && result.journals.is_empty() && !is_partly_undone {
        out.done(&text);
    } else {
        out.warn(&text);
    }
    if result.skipped.is_empty() {
        result.undo_hint().inspect(|undo| out.hint(undo));
    }
    Ok(())
}

fn expect_none_skipped(out: &Terminal, result: &Restored) -> Result<()> {
    let kinds = result.skipped.iter().map(|skipped| Kind::named(&skipped.kind));
    let Some(kind) = kinds.min_by_key(|kind| Skipped::rank(*kind)) else { return Ok(()) };
    let named = |it: &Skipped| format!("{}/{}: {}", result.bucket, it.path.text(), it.problem);
    let problems: Vec<_> = result.skipped.iter().map(named).collect();
    // The error names the first ones.
    problems.iter().skip(MOST_NAMED).filter(|_| !out.json).for_each(|problem| out.alert(problem));
    let message = format!("{} skipped: {}", count(problems.len() as u64, "path"), listed(&problems));
    Err(Error { hint: result.undo_hint(), ..Error::new(kind, message) })
}
