//! What the last check of each bucket has found. It is kept in `buckets/ORIGIN/findings`, so that it outlives the node.

use crate::api::{self, CheckSummary, Difference, EntryState, Finding, Findings, Progress};
use crate::atomic_file::replace_file;
use crate::error::Result;
use crate::name::BucketName;
use crate::node::Node;
use crate::text_file;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use wizefs_fs::BucketPath;
use wizefs_ledger::TreePath;

/// The most findings of a bucket that are kept.
const MOST: usize = 10_000;

/// The checks of all buckets.
#[derive(Default)]
pub(in crate::node) struct Checks(Mutex<BTreeMap<BucketName, Check>>);

#[derive(Clone, Default)]
struct Check {
    last: Option<Arc<Findings>>,
    running: Option<Progress>,
}

/// A finished check of a path, or of the whole bucket.
pub(crate) struct Finished<'a> {
    pub(crate) bucket: &'a BucketName,
    pub(crate) path: &'a BucketPath,
    /// When it began.
    pub(crate) time: String,
    pub(crate) files: u64,
    pub(crate) findings: Vec<Finding>,
}

fn none(bucket: &BucketName) -> Findings {
    Findings { v: api::V, bucket: bucket.clone(), checked: None, checking: None, findings: Vec::new() }
}

/// Whether a finding is about this path or something in it.
fn is_in(finding: &Finding, path: &BucketPath) -> bool {
    let (found, above) = (finding.path.text(), String::from_utf8_lossy(path.as_bytes()));
    found.strip_prefix(&*above).is_some_and(|rest| rest.is_empty() || rest.starts_with('/') || above.is_empty())
}

impl Findings {
    /// Take over what a later check has found.
    fn update(&mut self, finished: Finished<'_>) {
        let Finished { path, time, files, mut findings, .. } = finished;
        self.findings.retain(|finding| !is_in(finding, path));
        self.findings.append(&mut findings);
        self.findings.truncate(MOST);
        let count = |difference| self.findings.iter().filter(|found| found.difference == difference).count() as u64;
        let (damaged, missing, foreign) =
            (count(Difference::Damaged), count(Difference::Missing), count(Difference::Foreign));
        let last = self.checked.take().map(|last| (last.time, last.files));
        let whole = path.is_root().then_some((time, files));
        self.checked = whole.or(last).map(|(time, files)| CheckSummary { time, files, damaged, missing, foreign });
    }
}

impl Node {
    fn findings_file(&self, name: &BucketName) -> PathBuf {
        self.registry.lock().state_dir(name).join("findings")
    }

    /// What the last check of a bucket has found, and how far one is that runs.
    pub fn findings(&self, name: &BucketName) -> Findings {
        let (last, running) = self.last_check(name);
        Findings { checking: running, ..Findings::clone(&last) }
    }

    fn last_check(&self, name: &BucketName) -> (Arc<Findings>, Option<Progress>) {
        let known = self.checks.0.lock().get(name).cloned().unwrap_or_default();
        if let Some(last) = known.last {
            return (last, known.running);
        }
        let read = std::fs::read(self.findings_file(name)).ok().and_then(|text| text_file::json(&text).ok());
        let last = Arc::new(read.unwrap_or_else(|| none(name)));
        self.checks.0.lock().entry(name.clone()).or_default().last = Some(Arc::clone(&last));
        (last, known.running)
    }

    /// Keep what a check has found.
    pub(crate) fn keep_findings(&self, finished: Finished<'_>) {
        let (name, file) = (finished.bucket.clone(), self.findings_file(finished.bucket));
        let mut findings = Findings::clone(&self.last_check(&name).0);
        findings.update(finished);
        // The names of an encrypted bucket are written to no disk.
        let is_encrypted = self.unlocked.lock().contains_key(&name);
        let lasting =
            if is_encrypted { Findings { findings: Vec::new(), ..findings.clone() } } else { findings.clone() };
        let written = serde_json::to_vec(&lasting)
            .map_err(std::io::Error::from)
            .and_then(|text| replace_file(&file, &text, 0o600));
        if let Err(error) = written {
            tracing::warn!(bucket = %name, %error, "the result of the check is forgotten when the node ends");
        }
        self.checks.0.lock().entry(name.clone()).or_default().last = Some(Arc::new(findings));
        self.events.verified(self.height(), &name, true);
    }

    /// Forget what the last check found at these paths, because they were repaired.
    pub(in crate::node) fn repaired(&self, name: &BucketName, paths: &[TreePath]) {
        let (last, _) = self.last_check(name);
        if last.findings.is_empty() {
            return;
        }
        for path in paths.iter().filter_map(|path| BucketPath::new(path.as_bytes()).ok()) {
            if !path.is_root() && last.findings.iter().any(|finding| is_in(finding, &path)) {
                let time = jiff::Timestamp::now().to_string();
                self.keep_findings(Finished { bucket: name, path: &path, time, files: 0, findings: Vec::new() });
            }
        }
    }

    /// Note how far a check is; `None` when it has ended. Returns false if another one runs already.
    pub(crate) fn note_check(&self, name: &BucketName, progress: Option<Progress>, begins: bool) -> bool {
        let mut checks = self.checks.0.lock();
        let check = checks.entry(name.clone()).or_default();
        if begins && check.running.is_some() {
            return false;
        }
        check.running = progress;
        drop(checks);
        if begins || progress.is_none() {
            self.events.verified(self.height(), name, progress.is_none());
        }
        true
    }

    /// The bucket is gone.
    pub(super) fn forget_checks(&self, name: &BucketName) {
        self.checks.0.lock().remove(name);
    }

    /// Say of each entry what is known of it.
    pub(in crate::node) fn fill_states(
        &self,
        name: &BucketName,
        entries: &mut [api::Entry],
        is_pending: impl Fn(&api::Entry) -> bool,
    ) -> Result<()> {
        let (last, _) = self.last_check(name);
        let found: BTreeMap<&str, &Finding> = last.findings.iter().map(|found| (found.path.text(), found)).collect();
        let time = |text: &str| text.parse::<jiff::Timestamp>().ok();
        let checked = last.checked.as_ref().and_then(|checked| time(&checked.time));
        for entry in entries.iter_mut().filter(|entry| entry.kind == "file" || entry.kind == "symlink") {
            let recorded = entry.recorded.as_deref().and_then(time);
            // What was recorded since then is another content.
            let finding =
                found.get(entry.path.text()).filter(|found| recorded.is_none_or(|at| time(&found.time) >= Some(at)));
            entry.state = Some(match (finding, recorded) {
                (None, None) if is_pending(entry) => EntryState::Pending,
                (None, None) => EntryState::Foreign,
                (Some(found), _) if found.difference == Difference::Damaged => EntryState::Damaged,
                (Some(_), _) => EntryState::Foreign,
                (None, Some(at)) if checked >= Some(at) => EntryState::Ok,
                (None, Some(_)) => EntryState::Recorded,
            });
            entry.ranges = finding.map(|found| found.ranges.clone()).unwrap_or_default();
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn finding(path: &str, difference: Difference) -> Finding {
        let path = api::path_of(path.as_bytes());
        Finding { difference, path, time: api::time(0), block: None, fields: Vec::new(), ranges: Vec::new() }
    }

    #[test]
    fn checking_a_path_again_clears_it() {
        let bucket = BucketName::new("docs").unwrap();
        let mut findings = none(&bucket);
        let mut check = |path: &str, found: &[&str]| {
            let path = BucketPath::new(path).unwrap();
            let found = found.iter().map(|path| finding(path, Difference::Damaged)).collect();
            findings.update(Finished { bucket: &bucket, path: &path, time: api::time(1), files: 3, findings: found });
            let paths: Vec<String> = findings.findings.iter().map(|found| found.path.text().to_owned()).collect();
            (paths.join(" "), findings.checked.as_ref().map(|checked| checked.damaged))
        };
        assert_eq!(check("a", &["a"]), ("a".to_owned(), None), "one path is not the whole bucket");
        assert_eq!(check("", &["a/b", "ab", "c"]), ("a/b ab c".to_owned(), Some(3)));
        assert_eq!(check("a", &[]), ("ab c".to_owned(), Some(2)));
        assert_eq!(check("c", &["c"]), ("ab c".to_owned(), Some(2)));
        assert_eq!(check("", &[]), (String::new(), Some(0)));
    }
}
