//! What all commands with a WHEN do: ask the node for its moment, and say which one that is.

use crate::api::{ClockJump, Moment, Working};
use crate::client::{Client, ended_early, segment};
use crate::error::Result;
use crate::name::BucketName;
use crate::terminal::{Measure, Progress, Terminal};
use crate::when::When;
use axum::http::Method;
use wizefs_fs::BucketPath;

/// The help for WHEN.
pub(super) const HELP: &str = "\
WHEN is a block (812), a transaction from wizefs versions, a time (2026-03-31 14:05, yesterday 2pm, monday), a span back \
from now (90s, 15m, 2h, 3d, 1w), or now. A month, date, minute or second means its end.";

/// What a command asks the node for.
#[derive(Clone, Copy)]
pub(super) struct Question<'a> {
    bucket: &'a BucketName,
    /// The node waits only for the saves at or below it.
    path: Option<&'a BucketPath>,
    is_since: bool,
}

impl<'a> Question<'a> {
    /// The answer pins the moment for the next request. Only that of a whole bucket needs a snapshot.
    pub(super) fn about(bucket: &'a BucketName, path: &'a BucketPath) -> Question<'a> {
        Question { bucket, path: Some(path).filter(|path| !path.is_root()), is_since: false }
    }

    /// The next request has the WHEN again, and takes a snapshot if it needs one.
    pub(super) fn ahead_of(bucket: &'a BucketName, path: &'a BucketPath) -> Question<'a> {
        Question { bucket, path: Some(path), is_since: false }
    }

    /// Whether a time before the bucket means its creation.
    pub(super) fn since(self, is_since: bool) -> Question<'a> {
        Question { is_since, ..self }
    }
}

/// Find the moment, with progress while the node indexes the history. Further requests use [`query`] of it. This comes before each
/// of them, because an older node would ignore the moment and answer with the present.
pub(super) fn find(out: &Terminal, client: &Client, question: Question<'_>, when: &When) -> Result<Moment> {
    let Question { bucket, path, is_since } = question;
    let mut uri = format!("/v1/buckets/{bucket}/moment?at={}&since={is_since}", query_of(when));
    // A query has only text.
    if let Some(path) = path.filter(|path| str::from_utf8(path.as_bytes()).is_ok()) {
        uri += &format!("&path={}", segment(path.as_bytes()));
    }
    let bar = Progress::start(out, format!("reading the history of {bucket}"), Measure::Transactions, None);
    let mut found: Option<Moment> = None;
    client.lines(Method::GET, &uri, None::<&()>, |line, _| {
        match line {
            Working::Progress { progress } => bar.set(progress.files, 0),
            Working::Done(moment) => found = Some(moment),
        }
        Ok(())
    })?;
    drop(bar);

    let moment = found.ok_or_else(ended_early)?;
    if let Some(ClockJump { from, to }) = &moment.clock_jump {
        let [from, to] = [from, to].map(|time| local(time, false));
        out.alert(&format!("the clock went back from {from} to {to}, so this time may mean another moment"));
        out.hint(&format!("a block or a version is certain: wizefs log {bucket} shows them"));
    }
    if let Some(time) = &moment.block_time {
        out.alert(&format!(
            "only the author's clock dates the last change here: the voters signed it on {}",
            local(time, false)
        ));
    }
    Ok(moment)
}

/// As [`find`] for a WHEN as it was typed, and say which moment that is.
pub(super) fn choose(out: &Terminal, client: &Client, question: Question<'_>, typed: &str) -> Result<Moment> {
    let when = When::parse(typed)?;
    let means = if matches!(when, When::Block(_)) { "means the moment" } else { "is" };
    find(out, client, question, &when).inspect(|moment| out.caption(&format!("{typed} {means} {}", describe(moment))))
}

/// The moment as the value of a query.
pub(super) fn query(moment: &Moment) -> String {
    segment(moment.at.as_bytes())
}

/// A WHEN as the value of a query. A span has become a time, so it means the same in each request.
pub(super) fn query_of(when: &When) -> String {
    segment(when.to_string().as_bytes())
}

/// Say that a folder is that of an earlier snapshot, or that it may never have existed.
pub(super) fn warn_if_mixed(out: &Terminal, moment: &Moment) {
    if moment.is_earlier {
        out.warn(&format!("files were changing at that time, so this is the snapshot of {}", local_time(moment)));
    } else if !moment.has_existed {
        let instead = moment.snapshot.as_ref().map(|it| format!("; the snapshot before it is {}", it.short()));
        out.alert(&format!(
            "this is not a snapshot, so files that were open may be inconsistent{}",
            instead.unwrap_or_default()
        ));
    }

    if let Some(lacks) = &moment.lacks {
        out.alert(&lacks.to_string());
    }
}

/// `after block 815 (2026-12-25 08:02:13 CET)`.
pub(super) fn describe(moment: &Moment) -> String {
    format!("{moment} ({})", local_time(moment))
}

/// The time of a moment in the zone of the user. As a WHEN, it means that moment again.
pub(super) fn local_time(moment: &Moment) -> String {
    local(&moment.time, moment.needs_fraction)
}

fn local(time: &str, has_fraction: bool) -> String {
    let form = if has_fraction { "%Y-%m-%d %H:%M:%S%.6f %Z" } else { "%Y-%m-%d %H:%M:%S %Z" };
    match time.parse::<jiff::Timestamp>() {
        Ok(time) => time.to_zoned(jiff::tz::TimeZone::system()).strftime(form).to_string(),
        Err(_) => time.to_owned(),
    }
}

/// The time of a change for a table, and the voters' time if that differs.
pub(super) fn time_cell(out: &Terminal, time: &str, block_time: Option<&str>) -> String {
    match block_time {
        Some(voted) => format!("{} (voters: {})", out.time(time), out.time(voted)),
        None => out.time(time),
    }
}

/// Say that the newest changes are not final, if that is so.
pub(super) fn warn_if_pending(out: &Terminal, is_pending: bool) {
    if is_pending {
        out.warn("the newest changes are stored here, and are not final yet");
    }
}

/// Say that a tree may be incomplete, if that is so.
pub(super) fn alert_if_erased(out: &Terminal, bucket: &BucketName, may_hide_files: bool) {
    if may_hide_files {
        out.alert(&format!("changes of {bucket} were erased, so files that it had then may be missing"));
    }
}
