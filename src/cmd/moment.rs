//! What all commands with a WHEN do: ask the node for its moment, and say which one that is.

use crate::client::{Client, ended_early};
use crate::terminal::{Measure, Progress, Terminal};
use axum::http::Method;
use wizefs_api::clock::local;
use wizefs_api::error::Result;
use wizefs_api::name::BucketName;
use wizefs_api::url::segment;
use wizefs_api::when::When;
use wizefs_api::{Moment, Working};
use wizefs_fs::BucketPath;

/// The help for WHEN.
pub(super) const HELP: &str = "\
WHEN is a block (812 or block:812), a transaction from wizefs versions, a time (2026-03-31 14:05, yesterday 2pm, monday), a span back \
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

/// Find the moment, with progress while the node indexes the history. Further requests use [`query`] of it.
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

    found.ok_or_else(ended_early)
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

/// `after block 815 (2026-12-25 08:02:13 CET)`.
pub(super) fn describe(moment: &Moment) -> String {
    format!("{moment} ({})", local_time(moment))
}

/// The time of a moment in the zone of the user. As a WHEN, it means that moment again.
pub(super) fn local_time(moment: &Moment) -> String {
    local(&moment.time, moment.needs_fraction)
}

/// The time of a change for a table, and the voters' time if that differs.
pub(super) fn time_cell(out: &Terminal, time: &str, block_time: Option<&str>) -> String {
    match block_time {
        Some(voted) => format!("{} (voters: {})", out.time(time), out.time(voted)),
        None => out.time(time),
    }
}
