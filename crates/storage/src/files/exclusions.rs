//! Changes the exclusions of a bucket. Files that lose their protection by that are reported.

mod adoption;

use super::Files;
use crate::buckets::open_bucket::OpenBucket;
use crate::catalog::check_files::Target;
use crate::catalog::conf::bucket_id;
use crate::catalog::incidents;
use crate::exclusions::{Exclusions, key_prefix, known, sealed};
use std::ops::ControlFlow;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketKind, BucketName, pasted};
use wizefs_api::problem::{Action, Code, Problem};
use wizefs_api::{self as api, ExclusionsRecord, ExclusionsReply, ExclusionsRequest};
use wizefs_datadir::registry::BucketConf;
use wizefs_fs::{BucketPath, Exclusion};
use wizefs_ledger::{Draft, Pair, Statement};

/// The rules from which all machines know exclusions.
const RULES: u32 = 4;
const MAX_PATTERNS: usize = 1000;
const MAX_PATTERN_BYTES: usize = 4096;

/// Refuse a list with a bad pattern. `place` names the pattern with an index.
pub fn checked(patterns: &[String], place: impl Fn(usize) -> String) -> Result<()> {
    let refused = |text: String| Err(Error::new(Kind::Usage, text).without_hint());
    if patterns.len() > MAX_PATTERNS {
        return refused(format!("a bucket has at most {MAX_PATTERNS} patterns, and these are {}", patterns.len()));
    }
    if let Some(index) = patterns.iter().position(|pattern| pattern.len() > MAX_PATTERN_BYTES) {
        return refused(format!("{} has more than {MAX_PATTERN_BYTES} bytes", place(index)));
    }
    match Exclusion::new(patterns) {
        Ok(_) => Ok(()),
        Err(bad) => {
            refused(format!("{}, {:?}, cannot be used: {}", place(bad.index), patterns[bad.index], bad.problem))
        }
    }
}

fn numbered(index: usize) -> String {
    format!("pattern {}", index + 1)
}

/// The patterns after a request, and whether a path may stop being excluded by it.
fn changed(before: &[String], request: &ExclusionsRequest) -> Result<(Vec<String>, bool)> {
    if let Some(unknown) = request.remove.iter().find(|pattern| !before.contains(pattern)) {
        return Err(Error::new(Kind::NotFound, format!("{unknown:?} is not among the patterns")));
    }
    checked(&request.add, numbered)?;

    let is_exception = |pattern: &String| pattern.starts_with('!');
    let mut after: Vec<String> = before.iter().filter(|it| !request.remove.contains(it)).cloned().collect();
    for pattern in &request.add {
        // The order matters only between patterns and exceptions.
        let later = after.iter().skip_while(|known| *known != pattern);
        if !after.contains(pattern) || later.into_iter().any(|other| is_exception(other) != is_exception(pattern)) {
            after.retain(|known| known != pattern);
            after.push(pattern.clone());
        }
    }
    checked(&after, numbered)?;
    Ok((after, !request.remove.is_empty() || request.add.iter().any(is_exception)))
}

/// The exclusions of one bucket of this machine.
pub struct Excluder<'n> {
    pub(super) files: &'n Files,
    pub(super) name: &'n BucketName,
}

impl<'n> Excluder<'n> {
    pub fn of(files: &'n Files, name: &'n BucketName) -> Excluder<'n> {
        Excluder { files, name }
    }

    /// Refuse the patterns for a new bucket before it is made.
    pub fn expect_possible(&self, kind: BucketKind, patterns: &[String]) -> Result<()> {
        if patterns.is_empty() {
            return Ok(());
        }
        if kind != BucketKind::Loopback {
            let text = format!("{} is an archive, which has all its files, so it cannot have exclusions", self.name);
            return Err(Error::new(Kind::Unsupported, text).without_hint());
        }
        checked(patterns, numbered)?;
        self.files.chain.expect_rules_from(RULES, "an exclusion")
    }

    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::Passphrase`] for a locked bucket with exclusions.
    pub fn show(&self) -> Result<ExclusionsReply> {
        let exclusions = Exclusions::of(&self.files.buckets, &bucket_id(&self.files.catalog.conf(self.name)?)?)?;
        let patterns = exclusions.patterns().ok_or_else(|| crate::buckets::encryption::locked(self.name))?;
        Ok(ExclusionsReply { v: api::V, bucket: self.name.clone(), patterns: patterns.to_vec(), excluded_files: 0 })
    }

    /// The number of recorded files that are excluded.
    pub fn count_files(&self) -> Result<u64> {
        let id = bucket_id(&self.files.catalog.conf(self.name)?)?;
        let exclusions = Exclusions::of(&self.files.buckets, &id)?;
        if exclusions.last_change().is_none() {
            return Ok(0);
        }

        let mut count = Ok(0);
        let visited = self.files.ledger.entries(&id, &mut |path, entry| {
            if let (Ok(before), false) = (&count, entry.is_directory()) {
                count = exclusions
                    .covers_entry(&self.files.chain, path.as_bytes(), entry)
                    .map(|is_one| before + u64::from(is_one));
            }
            ControlFlow::Continue(())
        });
        visited.map_err(Error::from).and(count)
    }

    /// The change is final when this returns.
    ///
    /// # Errors
    /// [`Kind::Usage`] for a bad pattern; [`Kind::Refused`] for recorded files under a hold; [`Kind::NotFinal`].
    pub fn change(&self, request: &ExclusionsRequest) -> Result<ExclusionsReply> {
        let Excluder { files, name } = *self;
        let (conf, bucket) = (files.catalog.conf(name)?, files.buckets.bucket(name)?);
        self.expect_own(&conf, &request.add)?;

        let _one_at_a_time = files.excluding.lock();
        let before = Exclusions::of(&files.buckets, &bucket.id)?;
        let (patterns, may_end) = changed(before.patterns().unwrap_or_default(), request)?;
        if before.patterns() == Some(&patterns) {
            return self.show();
        }

        files.consensus.have_newest()?;
        let mut record = ExclusionsRecord { round: before.round() + u64::from(may_end), patterns, sealed: None };
        if let Some(keys) = &bucket.keys {
            record.sealed = Some(sealed(keys, &std::mem::take(&mut record.patterns)));
        }
        let excluded_files = self.report_unprotected(&bucket, &before, &record)?;

        // Keys are in the order of the log.
        let key = [&key_prefix(&bucket.id)[..], &files.ledger.size().to_be_bytes()].concat();
        let value = serde_json::to_vec(&record).unwrap_or_default();
        let pairs = Pair::setting(&key, Some(&value)).map_err(|why| Error::new(Kind::Usage, why))?;
        let draft = |pair| Draft { time_us: api::now_us(), statement: Statement::KeyValue(pair) };
        files.chain.record_and_seal(pairs.into_iter().map(draft).collect())?;

        self.follow(&bucket, may_end)?;
        Ok(ExclusionsReply { excluded_files, ..self.show()? })
    }

    fn expect_own(&self, conf: &BucketConf, patterns: &[String]) -> Result<()> {
        let name = self.name;
        if conf.site.is_some() || conf.role.is_some() {
            return Err(Error::new(
                Kind::Unsupported,
                format!("wizefs itself fills {name}, so it cannot have exclusions"),
            ));
        }
        if let Some((_, home)) = self.files.catalog.home_elsewhere(name)? {
            return Err(Error::new(Kind::Refused, format!("the exclusions of {name} are changed on {home}")));
        }
        self.expect_possible(conf.kind()?, patterns)
    }

    /// Count the recorded files that a record is going to exclude. The problem comes first, so that no crash can hide them.
    fn report_unprotected(&self, bucket: &OpenBucket, before: &Exclusions, record: &ExclusionsRecord) -> Result<u64> {
        let Excluder { files, name } = *self;
        let Some((_, after)) = known(record.clone(), bucket.keys.as_ref()) else { return Ok(0) };
        files.sync_path(name, &BucketPath::ROOT)?;

        let mut count = 0;
        let visited = files.ledger.entries(&bucket.id, &mut |path, entry| {
            let is_new = after.covers(path.as_bytes(), false) && !before.covers(path.as_bytes(), false);
            count += u64::from(is_new && !entry.is_directory());
            ControlFlow::Continue(())
        });
        visited?;
        if count == 0 {
            return Ok(0);
        }

        if let Some(hold) = files.holds.get(&bucket.id)? {
            let text =
                format!("no recorded file of {name} may be excluded, because it is under a hold: {}", hold.reason);
            return Err(Error { message: text, ..hold.refusal(name.as_str()) });
        }
        let by = api::Actor::list(&crate::chain::attribution::describe(&wizefs_fs::Actors::current()));
        let by = if by.is_empty() { "wizefs" } else { &by };
        let message = format!(
            "that {by} has excluded recorded files of {name} ({count}), whose changes get no versions and no backup"
        );
        let remedy = format!(
            "if that was intended, acknowledge it. Otherwise: wizefs bucket exclude {} --remove PATTERN",
            pasted(name.as_str())
        );
        let problem = Problem::new(Code::FILES_EXCLUDED, name, message, remedy);
        incidents::add(
            &files.catalog,
            problem.offering([Action::SetVersions { bucket: name.clone() }]),
            files.runner.now_us(),
        )?;
        Ok(count)
    }

    /// Bring the recorder, the findings and the versions in line with a new record.
    fn follow(&self, bucket: &OpenBucket, may_end: bool) -> Result<()> {
        let Excluder { files, name } = *self;
        let exclusions = Exclusions::of(&files.buckets, &bucket.id)?;
        exclusions.apply(&*bucket.fs()?);

        let mut over: Vec<api::WirePath> = Vec::new();
        for finding in files.buckets.findings(name).below(&BucketPath::ROOT) {
            let path = wizefs_api::name::bucket_path(&finding.path.bytes())?;
            let is_folder = files.kind_at(name, &path).is_ok_and(|kind| kind == Some(wizefs_fs::FoundKind::Directory));
            over.extend(exclusions.covers(bucket.stored_path(&path)?.as_bytes(), is_folder).then_some(finding.path));
        }
        files.buckets.forget_findings(name, &over);

        if may_end {
            // It finds the bytes that were never recorded.
            files.catalog.request_check(&Target::Files(name.clone()));
        }
        files.versions.follow_exclusions(&bucket.id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(before: &str, add: &str, remove: &str) -> Result<(String, bool)> {
        let list = |text: &str| text.split_whitespace().map(str::to_owned).collect::<Vec<_>>();
        let (after, may_end) = changed(&list(before), &ExclusionsRequest { add: list(add), remove: list(remove) })?;
        Ok((after.join(" "), may_end))
    }

    #[test]
    fn a_repeated_pattern_moves_only_where_that_changes_its_meaning() {
        assert_eq!(after("a b", "a c", "").unwrap(), ("a b c".to_owned(), false));
        assert_eq!(after("*.iso !a.iso", "*.iso", "").unwrap(), ("!a.iso *.iso".to_owned(), false));
        assert_eq!(after("a b", "!c", "").unwrap(), ("a b !c".to_owned(), true));
        assert_eq!(after("a b", "", "a").unwrap(), ("b".to_owned(), true));
        assert_eq!(after("a", "", "b").unwrap_err().kind, Kind::NotFound);
        assert!(after("a", "b [c", "").unwrap_err().message.starts_with("pattern 2, \"[c\", cannot be used: unclosed"));
    }
}
