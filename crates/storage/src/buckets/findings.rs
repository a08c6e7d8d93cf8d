//! What the last check of each bucket has found. It is kept in `buckets/ORIGIN/findings`, so that it outlives the node.

use super::OpenBuckets;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use wizefs_api::count_differences;
use wizefs_api::error::{Error, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, CheckSummary, Difference, EntryState, Finding, Findings, Progress, WirePath};
use wizefs_datadir::state_file;
use wizefs_fs::BucketPath;
use wizefs_ledger::TreePath;

/// The checks of all buckets.
#[derive(Default)]
pub struct Checks {
    all: Mutex<BTreeMap<BucketName, Check>>,
    /// Held while findings are changed and saved, so that no change overwrites another.
    changing: Mutex<()>,
}

#[derive(Clone, Default)]
struct Check {
    last: Option<Arc<Findings>>,
    running: Option<Progress>,
    /// It was mounted, and its outside edits are not kept yet.
    is_comparing: bool,
    /// A folder that the last comparison could not list.
    unreadable_folder: Option<BucketPath>,
    /// Why the saved findings are unknown, until the next check of the whole bucket.
    unreadable: Option<Error>,
    /// From [`Saved::unnamed`], until the first check of the whole bucket.
    unnamed: [u64; 3],
}

#[derive(Serialize, Deserialize)]
struct Saved {
    #[serde(flatten)]
    findings: Findings,
    /// The counts of an encrypted bucket of which only parts were checked.
    #[serde(default)]
    unnamed: [u64; 3],
}

/// A finished check of a path, or of the whole bucket.
pub struct Finished<'a> {
    pub bucket: &'a BucketName,
    pub path: &'a BucketPath,
    /// When it began.
    pub time: String,
    pub files: u64,
    pub findings: Vec<Finding>,
}

fn none(bucket: &BucketName) -> Findings {
    Findings { v: api::V, bucket: bucket.clone(), checked: None, checking: None, findings: Vec::new() }
}

fn at_least(counts: [u64; 3], least: [u64; 3]) -> [u64; 3] {
    std::array::from_fn(|at| counts[at].max(least[at]))
}

/// Take over what a later check has found.
fn update(all: &mut Findings, finished: Finished<'_>) {
    let Finished { path, time, files, findings, .. } = finished;
    if path.is_root() {
        all.checked = Some(CheckSummary { time, files, damaged: 0, missing: 0, foreign: 0 });
    }
    all.replace(|finding| finding.is_in(path), findings);
}

/// What the last check says about the entries of a listing.
pub(crate) struct Verdicts<'a> {
    found: BTreeMap<Vec<u8>, &'a Finding>,
    /// When the last check began, if all its findings are known.
    complete: Option<jiff::Timestamp>,
}

impl<'a> Verdicts<'a> {
    pub(crate) fn of(last: &'a Findings) -> Verdicts<'a> {
        let checked = last.checked.as_ref().filter(|_| last.unnamed() == [0; 3]);
        Verdicts {
            found: last.findings.iter().map(|found| (found.path.bytes(), found)).collect(),
            complete: checked.and_then(|checked| checked.time.parse().ok()),
        }
    }

    /// The state and the damaged ranges of an entry, as far as the check knows them.
    pub(crate) fn state(&self, entry: &api::Entry) -> (EntryState, Vec<(u64, u64)>) {
        let time = |text: &str| text.parse::<jiff::Timestamp>().ok();
        let recorded = entry.recorded.as_deref().and_then(time);
        // What was recorded since then is another content.
        let finding = self.found.get(&entry.path.bytes()).filter(|found| time(&found.time) >= recorded);
        let state = match (finding, recorded) {
            (Some(found), _) if found.difference == Difference::Damaged => EntryState::Damaged,
            (Some(_), _) | (None, None) => EntryState::Foreign,
            (None, Some(at)) if self.complete >= Some(at) => EntryState::Ok,
            (None, Some(_)) => EntryState::Recorded,
        };
        (state, finding.map(|found| found.ranges.clone()).unwrap_or_default())
    }
}

impl OpenBuckets {
    fn findings_file(&self, name: &BucketName) -> PathBuf {
        self.catalog.registry.lock().state_dir(name).join("findings")
    }

    /// What the last check of a bucket has found, and how far one is that runs.
    pub fn findings(&self, name: &BucketName) -> Findings {
        self.list_notices(name);
        let (last, running) = self.last_check(name);
        Findings { checking: running, ..Findings::clone(&last) }
    }

    pub fn last_check(&self, name: &BucketName) -> (Arc<Findings>, Option<Progress>) {
        let known = self.checks.all.lock().get(name).cloned().unwrap_or_default();
        if let Some(last) = known.last {
            return (last, known.running);
        }
        let read = state_file::load::<Option<Saved>>(&self.findings_file(name));
        let mut all = self.checks.all.lock();
        let check = all.entry(name.clone()).or_default();
        let last = check.last.get_or_insert_with(|| {
            check.unreadable = read.as_ref().err().cloned();
            let Ok(Some(saved)) = read else { return Arc::new(none(name)) };
            check.unnamed = saved.unnamed;
            Arc::new(saved.findings)
        });
        (Arc::clone(last), known.running)
    }

    /// The numbers of paths that checks have found damaged, missing and foreign.
    pub fn count_findings(&self, name: &BucketName) -> Result<[u64; 3]> {
        let waiting = self.take_notices(name)?;
        Ok(at_least(self.count_listed(name)?, waiting))
    }

    fn list_notices(&self, name: &BucketName) {
        if let Err(error) = self.take_notices(name) {
            // They stay, and the next inspection reports the error.
            tracing::debug!(bucket = %name, %error, "notices are not listed");
        }
    }

    /// Add findings, unless their paths are listed in the same way, or as damaged.
    pub(crate) fn add_findings(&self, name: &BucketName, new: Vec<Finding>) {
        if self.last_check(name).0.news_among(&new).is_empty() {
            return;
        }

        // A check may have ended since that look. Its findings say more, such as the damaged ranges.
        self.change_findings(name.clone(), |findings| {
            let news = findings.news_among(&new);
            findings.replace(|old| news.contains_key(&old.path.bytes()), news.values().copied().cloned().collect());
        });
    }

    pub fn note_comparing(&self, name: &BucketName, is_comparing: bool) {
        self.checks.all.lock().entry(name.clone()).or_default().is_comparing = is_comparing;
    }

    pub(crate) fn is_comparing(&self, name: &BucketName) -> bool {
        self.checks.all.lock().get(name).is_some_and(|check| check.is_comparing)
    }

    pub(crate) fn note_unreadable_folder(&self, name: &BucketName, folder: Option<BucketPath>) {
        self.checks.all.lock().entry(name.clone()).or_default().unreadable_folder = folder;
    }

    pub(crate) fn unreadable_folder(&self, name: &BucketName) -> Option<BucketPath> {
        self.checks.all.lock().get(name)?.unreadable_folder.clone()
    }

    fn count_listed(&self, name: &BucketName) -> Result<[u64; 3]> {
        let (last, _) = self.last_check(name);
        if let Some(all) = &last.checked {
            return Ok([all.damaged, all.missing, all.foreign]);
        }

        let check = self.checks.all.lock().get(name).cloned().unwrap_or_default();
        match check.unreadable {
            Some(error) => Err(error.hint(format!("wizefs verify {name}"))),
            None => Ok(at_least(count_differences(&last.findings), check.unnamed)),
        }
    }

    /// Keep what a check has found.
    pub fn keep_findings(&self, finished: Finished<'_>) {
        let name = finished.bucket;
        self.change_findings(name.clone(), |findings| update(findings, finished));
        self.list_notices(name);
    }

    /// Forget what the last check found at these very paths, because they are right now.
    pub fn forget_findings(&self, name: &BucketName, paths: &[WirePath]) {
        let paths: BTreeSet<Vec<u8>> = paths.iter().map(WirePath::bytes).collect();
        let is_over = |finding: &Finding| paths.contains(&finding.path.bytes());
        if self.last_check(name).0.findings.iter().any(is_over) {
            self.change_findings(name.clone(), |findings| findings.replace(is_over, Vec::new()));
        }
        self.list_notices(name);
    }

    fn change_findings(&self, name: BucketName, change: impl FnOnce(&mut Findings)) {
        let _one_at_a_time = self.checks.changing.lock();
        let file = self.findings_file(&name);
        let mut findings = Findings::clone(&self.last_check(&name).0);
        change(&mut findings);
        // The names of an encrypted bucket are written to no disk.
        let is_locked = self.catalog.conf(&name).and_then(|conf| self.is_locked(&conf)).unwrap_or(Some(false));
        let has_stored_names = self.open.lock().get(&name).is_some_and(|bucket| bucket.is_locked);
        let is_encrypted = is_locked.is_some() && !has_stored_names;
        let mut lasting = Saved { findings: findings.clone(), unnamed: [0; 3] };
        if is_encrypted {
            let earlier = self.checks.all.lock().get(&name).map_or([0; 3], |check| check.unnamed);
            lasting.unnamed = at_least(count_differences(&findings.findings), earlier);
            lasting.findings.findings.clear();
        }
        if let Err(error) = state_file::save(&file, &lasting) {
            tracing::warn!(bucket = %name, %error, "the result of the check is forgotten when the node ends");
        }
        self.checks.all.lock().entry(name.clone()).or_default().last = Some(Arc::new(findings));
        if is_encrypted && is_locked == Some(true) {
            // It was locked during the check.
            self.forget_checks(&name);
        }
        self.chain.events.verified(self.chain.height(), &name, true);
    }

    /// Forget what the last check found at these paths, because they were repaired.
    pub fn repaired(&self, name: &BucketName, paths: &[TreePath]) {
        let (last, _) = self.last_check(name);
        if last.findings.is_empty() {
            return;
        }
        for path in paths.iter().filter_map(|path| BucketPath::new(path.as_bytes()).ok()) {
            if !path.is_root() && last.findings.iter().any(|finding| finding.is_in(&path)) {
                let time = jiff::Timestamp::now().to_string();
                self.keep_findings(Finished { bucket: name, path: &path, time, files: 0, findings: Vec::new() });
            }
        }
    }

    /// Note how far a check is; `None` when it has ended. Returns false if another one runs already.
    pub fn note_check(&self, name: &BucketName, progress: Option<Progress>, begins: bool) -> bool {
        let mut checks = self.checks.all.lock();
        let check = checks.entry(name.clone()).or_default();
        if begins && check.running.is_some() {
            return false;
        }
        check.running = progress;
        drop(checks);
        if begins || progress.is_none() {
            self.chain.events.verified(self.chain.height(), name, progress.is_none());
        }
        true
    }

    /// The bucket is gone.
    pub(crate) fn forget_checks(&self, name: &BucketName) {
        self.checks.all.lock().remove(name);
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
    fn findings_without_a_name_still_count() {
        let bucket = BucketName::new("docs").unwrap();
        let mut findings = none(&bucket);
        let found = (0..=api::MOST_FINDINGS).map(|number| finding(&number.to_string(), Difference::Damaged)).collect();
        update(
            &mut findings,
            Finished { bucket: &bucket, path: &BucketPath::ROOT, time: api::time(1), files: 3, findings: found },
        );
        assert_eq!(findings.findings.len(), api::MOST_FINDINGS);
        findings.replace(|_| true, Vec::new());
        assert_eq!(findings.checked.as_ref().unwrap().damaged, 1);
        assert_eq!(Verdicts::of(&findings).complete, None, "any file may be the damaged one");
    }

    #[test]
    fn checking_a_path_again_clears_it() {
        let bucket = BucketName::new("docs").unwrap();
        let mut findings = none(&bucket);
        let mut check = |path: &str, found: &[&str]| {
            let path = BucketPath::new(path).unwrap();
            let found = found.iter().map(|path| finding(path, Difference::Damaged)).collect();
            update(
                &mut findings,
                Finished { bucket: &bucket, path: &path, time: api::time(1), files: 3, findings: found },
            );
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
