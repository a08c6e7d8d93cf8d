//! The problems of each bucket.

use super::{Inspector, backings};
use wizefs_api::clock::{MINUTE, WEEK};
use wizefs_api::error::{Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::problem::{Action, Code, Problem};
use wizefs_api::{BucketStatus, NotRecording, NotRecordingReason, Status};
use wizefs_fs::AnyBucket;
use wizefs_storage::buckets::OpenBuckets;
use wizefs_storage::buckets::snapshots;
use wizefs_storage::catalog::Catalog;
use wizefs_storage::catalog::conf::bucket_id;
use wizefs_storage::history::mass_changes;
use wizefs_storage::mounts::guard::Guard;

/// One look at a bucket.
type Inspection = fn(&Inspector, &BucketStatus) -> Result<Option<Problem>>;

/// Each with its area. One that fails hides no other.
const INSPECTIONS: [(&str, Inspection); 10] = [
    ("buckets", structure),
    ("buckets", |inspector, bucket| backings::inspect(inspector, &inspector.catalog.conf_or_known(&bucket.origin)?.0)),
    ("buckets", |inspector, bucket| Guard::of(&inspector.mounts, &bucket.origin).inspect()),
    ("buckets", |inspector, bucket| Ok(inspector.mounts.inspect(&bucket.origin))),
    ("buckets", files),
    ("buckets", |inspector, bucket| mass_changes::inspect(&inspector.history, &bucket.origin)),
    ("versions", versions),
    ("versions", dropped_versions),
    ("versions", |inspector, bucket| snapshots::inspect(&inspector.buckets, bucket)),
    ("buckets", |inspector, bucket| hashing(&inspector.buckets, bucket)),
];

pub(super) fn inspect(inspector: &Inspector, status: &Status) -> Vec<Problem> {
    let mut found: Vec<Problem> = status.not_recording.iter().map(not_recording).collect();

    for bucket in &status.buckets {
        let name = &bucket.origin;
        for (area, inspection) in INSPECTIONS {
            match inspection(inspector, bucket) {
                Ok(problem) => found.extend(problem),
                // It has just been deleted.
                Err(error) if error.kind == Kind::BucketUnknown => {}
                Err(error) => {
                    found.push(Problem::unreadable(area, name, &format!("the state of {name} is unknown"), &error))
                }
            }
        }
    }
    found
}

fn not_recording(stopped: &NotRecording) -> Problem {
    let remedy = stopped.hint.as_deref().unwrap_or("see node.log");
    let problem = Problem::new(Code::NOT_RECORDING, &stopped.bucket, stopped.to_string(), remedy);
    match stopped.reason {
        NotRecordingReason::Mounting => problem.after(MINUTE),
        NotRecordingReason::Elsewhere => problem,
        _ => problem.offering([Action::Mount { bucket: stopped.bucket.clone() }]),
    }
}

fn is_importing(catalog: &Catalog, bucket: &BucketStatus) -> bool {
    bucket.importing.is_some() && catalog.imports.is_running(&bucket.origin)
}

fn structure(inspector: &Inspector, bucket: &BucketStatus) -> Result<Option<Problem>> {
    let name = &bucket.origin;
    let flaws = inspector.flaws(bucket)?;
    let Some(first) = flaws.first().filter(|_| !is_importing(&inspector.catalog, bucket)) else { return Ok(None) };

    let messages: Vec<&str> = flaws.iter().map(|flaw| flaw.message.as_str()).collect();
    let remedy = first.hint.clone().unwrap_or_else(|| format!("wizefs check {name}"));
    Ok(Some(Problem::new(Code::BUCKET_BROKEN, name, format!("{name}: {}", messages.join("; ")), remedy)))
}

fn files(inspector: &Inspector, bucket: &BucketStatus) -> Result<Option<Problem>> {
    let name = &bucket.origin;
    let open = inspector.buckets.open.lock().get(name).cloned();
    let has_notice = match open.as_ref().and_then(|open| open.fs_at_once()).as_deref() {
        Some(AnyBucket::Sealed(encrypted)) => encrypted.take_damage_notice(),
        _ => false,
    };
    if has_notice {
        inspector.check_times.note_damage(name, None);
    }

    Ok(differing_files(name, inspector.buckets.count_findings(name)?))
}

fn hashing(buckets: &OpenBuckets, bucket: &BucketStatus) -> Result<Option<Problem>> {
    let name = &bucket.origin;
    let open = buckets.open.lock().get(name).cloned();
    let Some(why) = open.and_then(|open| open.fs_at_once()?.settle_failure()) else { return Ok(None) };

    let message = format!("changed files of {name} are not recorded: {why}");
    let remedy = format!("{}. If the error stays, wizefs repair {name} names the files", super::CHECK_DISK);
    Ok(Some(Problem::new(Code::NOT_RECORDING, name, message, remedy).after(MINUTE)))
}

/// The problem of a bucket with these numbers of damaged, missing and foreign paths.
pub fn differing_files(name: &BucketName, counts: [u64; 3]) -> Option<Problem> {
    let mut parts = Vec::new();
    for (number, word) in counts.into_iter().zip(["damaged", "missing", "foreign"]) {
        if number > 0 {
            parts.push(format!("{number} {word}"));
        }
    }
    if parts.is_empty() {
        return None;
    }

    let message = format!("the last check of {name} found files that differ from the ledger: {}", parts.join(", "));
    let (repair, accept) = (Action::Repair { bucket: name.clone() }, Action::Accept { bucket: name.clone() });
    let remedy = format!(
        "wizefs verify {name} names them. To restore the recorded files: {repair}. To keep the changes: {accept}"
    );
    let problem = Problem::new(Code::FILES_DIFFER, name, message, remedy).offering([repair, accept]);
    Some(Problem { level: counts.iter().sum(), ..problem })
}

/// A drop is over when it is reported. So it is listed for a week, and each new one is announced again.
fn dropped_versions(inspector: &Inspector, bucket: &BucketStatus) -> Result<Option<Problem>> {
    let Some(dropped) = bucket.versions.as_ref().and_then(|state| state.dropped.as_ref()) else { return Ok(None) };
    let time_us = dropped.time.parse().map_or(0, |time: jiff::Timestamp| time.as_microsecond().unsigned_abs());
    if wizefs_api::clock::age(inspector.runner.now_us(), time_us) >= WEEK {
        return Ok(None);
    }

    let name = &bucket.origin;
    if dropped.versions == 0 && !inspector.versions.lacks_needed_copies(name)? {
        return Ok(None);
    }
    let message = format!("{name}: {dropped} at {}", wizefs_api::clock::timestamp(time_us));
    let settings = Action::SetVersions { bucket: name.clone() };
    let remedy = format!("{settings} shows what is left, and --space SIZE allows more");
    Ok(Some(Problem {
        level: time_us,
        ..Problem::new(Code::VERSIONS_DROPPED, name, message, remedy).offering([settings])
    }))
}

fn versions(inspector: &Inspector, bucket: &BucketStatus) -> Result<Option<Problem>> {
    let name = &bucket.origin;
    if is_importing(&inspector.catalog, bucket) || bucket.problem.is_some() {
        return Ok(None);
    }

    // The status has no place for the error.
    let state = match &bucket.versions {
        Some(state) => state,
        None => &inspector.versions.state(name)?,
    };
    let Some(why) = &state.problem else { return Ok(None) };
    if inspector.catalog.awaits_newer_files(&bucket_id(&inspector.catalog.conf(name)?)?)? {
        return Ok(None);
    }

    let remedy = match (inspector.versions.lacks_needed_copies(name)?, inspector.downloads.fetch_hint(name)) {
        (false, Some(fetch)) => fetch,
        (false, None) => format!("wizefs versions {name}/PATH shows which versions of a file are kept"),
        _ => inspector.versions.remedy(name)?,
    };
    let problem = Problem::new(Code::VERSIONS_MISSING, name, format!("{name}: {why}"), remedy)
        .offering([Action::SetVersions { bucket: name.clone() }]);
    Ok(Some(if inspector.versions.is_storing(name)? { problem.after(10 * MINUTE) } else { problem }))
}
