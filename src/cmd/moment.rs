//! What all commands with a WHEN do: ask the node for its moment, and say which one that is.

use crate::api::{Moment, Working};
use crate::client::{Client, ended_early, segment};
use crate::error::Result;
use crate::name::BucketName;
use crate::terminal::{Measure, Progress, Terminal};
use crate::when::When;
use axum::http::Method;

/// The help for WHEN.
pub(super) const HELP: &str = "\
WHEN is a block (812), a transaction from wizefs versions, a time (2026-03-31 14:05), a span back from now (90s, 15m, 2h, 3d, 1w), \
now or yesterday. A month, date or minute means its end.";

/// Find the moment, with progress while the node indexes the history. Further requests use [`query`] of it. This comes before each
/// of them, because an older node would ignore the moment and answer with the present.
pub(super) fn find(out: &Terminal, client: &Client, bucket: &BucketName, when: &When) -> Result<Moment> {
    let uri = format!("/v1/buckets/{bucket}/moment?at={}", segment(when.to_string().as_bytes()));
    let bar = Progress::start(out, format!("reading the history of {bucket}"), Measure::Transactions, None);
    let mut found = None;
    client.lines(Method::GET, &uri, None::<&()>, |line, _| {
        match line {
            Working::Progress { progress } => bar.set(progress.files, 0),
            Working::Done(moment) => found = Some(moment),
        }
        Ok(())
    })?;
    found.ok_or_else(ended_early)
}

/// As [`find`] for a WHEN as it was typed, and say which moment that is.
pub(super) fn choose(out: &Terminal, client: &Client, bucket: &BucketName, typed: &str) -> Result<Moment> {
    let when = When::parse(typed)?;
    let means = if matches!(when, When::Block(_)) { "means the moment" } else { "is" };
    find(out, client, bucket, &when).inspect(|moment| out.caption(&format!("{typed} {means} {}", describe(moment))))
}

/// The moment as the value of a query.
pub(super) fn query(moment: &Moment) -> String {
    segment(moment.at.as_bytes())
}

/// As [`query`], for a request that may be about a folder. The node decides whether a time means an earlier snapshot.
pub(super) fn query_of_folder(when: &When, moment: &Moment) -> String {
    match when {
        When::Time(_) | When::Now if !moment.has_existed => segment(moment.time.as_bytes()),
        _ => query(moment),
    }
}

/// Say that a folder is that of an earlier snapshot, or that it may never have existed.
pub(super) fn warn_if_mixed(out: &Terminal, moment: &Moment) {
    if moment.is_earlier {
        out.warn(&format!("files were being written at that time, so this is the snapshot of {}", local_time(moment)));
    } else if !moment.has_existed {
        let instead = moment.snapshot.as_ref().map(|it| format!("; the snapshot before it is {}", it.short()));
        out.alert(&format!(
            "this is not a snapshot, so files that were open may be inconsistent{}",
            instead.unwrap_or_default()
        ));
    }
}

/// `after block 815 (2026-12-25 08:02:13 CET)`.
pub(super) fn describe(moment: &Moment) -> String {
    format!("{moment} ({})", local_time(moment))
}

/// The time of a moment in the zone of the user.
pub(super) fn local_time(moment: &Moment) -> String {
    let local = |time: jiff::Timestamp| {
        time.to_zoned(jiff::tz::TimeZone::system()).strftime("%Y-%m-%d %H:%M:%S %Z").to_string()
    };
    moment.time.parse().map_or_else(|_| moment.time.clone(), local)
}

/// Say that a tree may be incomplete, if that is so.
pub(super) fn alert_if_erased(out: &Terminal, bucket: &BucketName, may_hide_files: bool) {
    if may_hide_files {
        out.alert(&format!("changes of {bucket} were erased, so files that it had then may be missing"));
    }
}
