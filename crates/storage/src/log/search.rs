//! Finds files by name, content hash or transaction.

mod by_hash;

use super::{Log, Names};
use crate::access::{Action, Caller};
use crate::ledger_paths::{opened, opened_content};
use globset::{GlobBuilder, GlobMatcher};
use serde::Deserialize;
use std::collections::HashSet;
use std::ffi::OsStr;
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::lines::Lines;
use wizefs_api::name::{BucketName, bucket_path, folded};
use wizefs_api::{self as api, log_line};
use wizefs_fs::cipher::BucketKeys;
use wizefs_ledger::{BucketId, Content, Entry, FileOp, Hash, LogScope, Logged, Order, TreePath};

/// With fewer digits, the pattern is a name and not a hash; tables show 12.
const HASH_DIGITS: std::ops::RangeInclusive<usize> = 8..=64;

/// A search.
#[derive(Debug, Clone, Deserialize, utoipa::IntoParams)]
pub struct SearchQuery {
    /// A glob, a part of a name, or the beginning of a hash or transaction id.
    pub pattern: String,
    /// Only in this bucket.
    #[serde(default)]
    pub bucket: Option<String>,
}

/// How names are compared.
enum Name {
    Glob(GlobMatcher),
    /// Any part of the name.
    Part(Vec<u8>),
    /// What a person means: all these words, or else this glob, in the folded name.
    Loose(Vec<String>, Option<GlobMatcher>),
}

/// What matches.
struct Pattern {
    name: Name,
    /// Whether to compare the whole path instead of the name.
    whole: bool,
    /// Lower-case hex digits.
    hash: Option<String>,
}

impl Pattern {
    /// A word without wildcards matches any part of a name, as in locate(1).
    fn new(text: &str) -> Result<Pattern> {
        let whole = text.contains('/');
        let name = if text.contains(['*', '?', '[', '{']) {
            let glob = GlobBuilder::new(text).literal_separator(whole).backslash_escape(true).build();
            Name::Glob(glob.map_err(|e| Error::new(Kind::Usage, format!("not a pattern: {e}")))?.compile_matcher())
        } else {
            Name::Part(text.as_bytes().to_vec())
        };
        let is_hash = HASH_DIGITS.contains(&text.len()) && text.bytes().all(|b| b.is_ascii_hexdigit());
        Ok(Pattern { name, whole, hash: is_hash.then(|| text.to_ascii_lowercase()) })
    }

    /// No text is refused, because `[` may be a part of a name.
    fn loose(text: &str) -> Result<Pattern> {
        let text = folded(text);
        let strict = Pattern::new(&text).or_else(|_| Pattern::new(""))?;
        let glob = if let Name::Glob(glob) = strict.name { Some(glob) } else { None };
        let name = Name::Loose(text.split_whitespace().map(str::to_owned).collect(), glob);
        Ok(Pattern { name, whole: text.contains('/'), hash: strict.hash })
    }

    fn of(text: &str, is_loose: bool) -> Result<Pattern> {
        if is_loose { Pattern::loose(text) } else { Pattern::new(text) }
    }

    fn is_name(&self, path: &[u8]) -> bool {
        let name = if self.whole { path } else { path.rsplit(|b| *b == b'/').next().unwrap_or_default() };
        match &self.name {
            Name::Glob(glob) => glob.is_match(Path::new(OsStr::from_bytes(name))),
            Name::Part(part) => part.is_empty() || name.windows(part.len()).any(|window| window == part),
            Name::Loose(words, glob) => {
                let name = folded(&String::from_utf8_lossy(name));
                words.iter().all(|word| name.contains(word)) || glob.as_ref().is_some_and(|glob| glob.is_match(&name))
            }
        }
    }

    /// Whether the pattern begins the id of a transaction, or a hash of its content.
    fn is_hash_of(&self, keys: Option<&BucketKeys>, txid: &Hash, content: Option<&Content>) -> bool {
        let Some(wanted) = &self.hash else { return false };
        let begins = |hash: &[u8; 32]| api::hex(hash).starts_with(wanted);
        match content {
            Some(content @ Content::File { hashes: Some(hashes), is_sealed, .. }) => {
                let is_second = if *is_sealed { self.is_committed(keys, content) } else { begins(&hashes.sha256) };
                begins(&txid.0) || begins(&hashes.blake3) || is_second
            }
            _ => begins(&txid.0),
        }
    }

    fn is_hash_of_entry(&self, keys: Option<&BucketKeys>, entry: &Entry) -> bool {
        self.is_hash_of(keys, &entry.content_txid(), entry.leaf().map(|leaf| &leaf.content))
    }

    /// Whether the pattern is the whole SHA-256 of an encrypted content, of which the ledger has only a commitment.
    fn is_committed(&self, keys: Option<&BucketKeys>, content: &Content) -> bool {
        let (Some(keys), Content::File { hashes: Some(hashes), .. }) = (keys, content) else { return false };
        let wanted = self.hash.as_deref().and_then(api::unhex);
        wanted.is_some_and(|sha256| keys.commitment(&hashes.blake3, &sha256) == hashes.sha256)
    }
}

impl Log {
    /// Whether the search is valid.
    ///
    /// # Errors
    /// [`Kind::Usage`] for a bad pattern, [`Kind::BucketUnknown`].
    pub fn check_search(&self, query: &SearchQuery, is_loose: bool) -> Result<()> {
        Pattern::of(&query.pattern, is_loose)?;
        if let Some(name) = &query.bucket {
            self.buckets.bucket_status(&BucketName::new(name)?)?;
        }
        Ok(())
    }

    /// Write the matches to `lines`: files that buckets contain now and, for a hash, files that they contained earlier.
    /// If it `is_loose`, capitals and accents do not count, and names that are gone are found too.
    ///
    /// # Errors
    /// [`Kind::Usage`] for a bad pattern, [`Kind::BucketUnknown`]; the ledger cannot be read. [`Kind::Passphrase`] after the
    /// matches, if a bucket is locked.
    pub fn search(&self, caller: &Caller, query: &SearchQuery, is_loose: bool, lines: &mut Lines) -> Result<()> {
        let pattern = Pattern::of(&query.pattern, is_loose)?;
        let names = match &query.bucket {
            Some(name) => vec![self.buckets.bucket_status(&BucketName::new(name)?)?.origin],
            None => self.catalog.bucket_names(),
        };
        let pending = self.chain.may_show_pending()?;
        let mut shown = HashSet::new();
        let mut scope = Vec::new();
        for name in &names {
            let Some(bucket) = self.ledger.bucket_named(name.as_str())? else { continue };
            scope.push(bucket.id);
            if self.search_bucket(caller, &pattern, (name, &bucket.id), pending, &mut shown, lines)?.is_break() {
                return Ok(());
            }
        }
        for id in scope.iter().filter(|_| is_loose) {
            self.search_gone(caller, &pattern, id, pending, &mut shown, lines)?;
        }
        if let Some(hash) = &pattern.hash {
            if query.bucket.is_none() {
                scope.extend(self.ledger.all_buckets()?);
                scope.sort_unstable();
                scope.dedup();
            }
            self.search_history(caller, (&pattern, hash), &scope, pending, &shown, lines)?;
        }
        // A copy for another machine is locked for good.
        let is_locked =
            |one: &api::BucketStatus| one.locked == Some(true) && (one.home.is_none() || query.bucket.is_some());
        let buckets = names.iter().filter_map(|name| self.buckets.bucket_status(name).ok());
        let locked: Vec<String> = buckets.filter(is_locked).map(|one| one.origin.to_string()).collect();
        let Some(first) = locked.first() else { return Ok(()) };
        let text = format!("names and contents in locked buckets were not searched: {}", locked.join(", "));
        Err(Error::new(Kind::Passphrase, text).hint(format!("wizefs mount {first}")))
    }

    fn search_bucket(
        &self,
        caller: &Caller,
        pattern: &Pattern,
        (name, id): (&BucketName, &BucketId),
        pending: bool,
        shown: &mut HashSet<Hash>,
        lines: &mut Lines,
    ) -> Result<ControlFlow<()>> {
        let mut flow = Ok(ControlFlow::Continue(()));
        let keys = self.buckets.unlocked_keys(id);
        // The bucket is opened before the ledger is read.
        let bucket = caller.has_account().then(|| self.buckets.bucket(name)).transpose()?;
        let can_find = |path: &TreePath| match &bucket {
            Some(bucket) => bucket.allows(caller, &*bucket.fs()?, &bucket_path(path.as_bytes())?, Action::Find),
            None => Ok(true),
        };
        let mut visit = |path: &TreePath, entry: &Entry| {
            let path = &keys.as_ref().map_or_else(|| path.clone(), |keys| opened(keys, path));
            let by_name = pattern.is_name(path.as_bytes());
            let is_by_hash = || pattern.is_hash_of_entry(keys.as_deref(), entry);
            if !by_name && !is_by_hash() {
                return ControlFlow::Continue(());
            }
            flow = self.current(name, path, keys.as_deref(), entry).and_then(|found| {
                if (!pending && found.block.is_none()) || !can_find(path)? {
                    return Ok(ControlFlow::Continue(()));
                }
                shown.insert(entry.content_txid());
                Ok(lines.line(&found))
            });
            if matches!(flow, Ok(ControlFlow::Continue(()))) {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        };
        match by_hash::present_by_index(self, pattern, id)? {
            Some(found) => drop(found.iter().try_for_each(|(path, entry)| visit(path, entry))),
            None => self.ledger.entries(id, &mut visit)?,
        }
        flow
    }

    /// Files that a bucket contains now.
    fn current(
        &self,
        name: &BucketName,
        path: &TreePath,
        keys: Option<&BucketKeys>,
        entry: &Entry,
    ) -> Result<api::Match> {
        let txid = entry.content_txid();
        let logged = self.ledger.transaction(&txid)?;
        let mut found = api::Match {
            bucket: Some(name.to_string()),
            path: api::path_of(path.as_bytes()),
            kind: Some("directory".to_owned()),
            size: None,
            mode: None,
            blake3: None,
            sha256: None,
            target: None,
            txid: txid.to_string(),
            block: logged.as_ref().and_then(|logged| logged.block),
            time: logged.map(|logged| log_line::line(&logged, None).time),
            current: true,
        };
        if let Some(leaf) = entry.leaf() {
            found.mode = Some(leaf.mode);
            match &keys.map_or_else(|| leaf.content.clone(), |keys| opened_content(keys, &leaf.content)) {
                Content::File { size, hashes, .. } => {
                    found.kind = Some("file".to_owned());
                    found.size = Some(*size);
                    found.blake3 = hashes.map(|hashes| api::hex(&hashes.blake3));
                    found.sha256 = leaf.sha256().map(|sha256| api::hex(&sha256));
                }
                Content::Symlink { target } => {
                    found.kind = Some("symlink".to_owned());
                    found.target = Some(api::text_and_bytes(target).0);
                }
            }
        }
        Ok(found)
    }

    /// The names that a bucket no longer has, each with the last change that gave it a content.
    fn search_gone(
        &self,
        caller: &Caller,
        pattern: &Pattern,
        id: &BucketId,
        pending: bool,
        shown: &mut HashSet<Hash>,
        lines: &mut Lines,
    ) -> Result<()> {
        let keys = self.buckets.unlocked_keys(id);
        if keys.is_none() && self.catalog.is_encrypted(id)? {
            return Ok(());
        }
        let (mut names, mut seen, mut done) = (Names::new(caller), HashSet::new(), Ok(()));
        let mut gone = |logged: &Logged| -> Result<Option<api::Match>> {
            let stored = match logged.transaction.as_ref().and_then(|transaction| Some(&transaction.file()?.op)) {
                Some(FileOp::Put(put) | FileOp::Accept(put)) => &put.path,
                Some(FileOp::Rename { to, .. }) => to,
                _ => return Ok(None),
            };
            let path = keys.as_ref().map_or_else(|| stored.clone(), |keys| opened(keys, stored));
            let is_first = pattern.is_name(path.as_bytes()) && seen.insert(path);
            if !is_first
                || self.ledger.entry(id, stored)?.is_some()
                || !names.shows(&self.history, logged)?
                || !shown.insert(logged.txid)
            {
                return Ok(None);
            }
            names.line(self, logged).map(past).map(Some)
        };
        let visited =
            self.ledger.visit_history(&LogScope::Bucket(*id), Order::NewestFirst, None, &mut |logged| match logged
                .filter(|logged| pending || logged.index.is_some())
                .map_or(Ok(None), |logged| gone(&logged))
            {
                Ok(Some(found)) => lines.line(&found),
                Ok(None) => lines.are_read(),
                Err(error) => {
                    done = Err(error);
                    ControlFlow::Break(())
                }
            });
        visited.map_err(Error::from).and(done)
    }

    /// Files that were put earlier and no longer exist.
    fn search_history(
        &self,
        caller: &Caller,
        (pattern, hash): (&Pattern, &str),
        buckets: &[BucketId],
        pending: bool,
        shown: &HashSet<Hash>,
        lines: &mut Lines,
    ) -> Result<()> {
        let mut found: Vec<Logged> = Vec::new();
        for id in buckets {
            found.extend(by_hash::changes_by_hash(self, (pattern, hash), id)?);
        }
        found.retain(|logged| (pending || logged.index.is_some()) && !shown.contains(&logged.txid));
        found.sort_by_key(|logged| logged.index.unwrap_or(u64::MAX));

        let mut names = Names::new(caller);
        for logged in found {
            if names.shows(&self.history, &logged)? && lines.line(&past(names.line(self, &logged)?)).is_break() {
                break;
            }
        }
        Ok(())
    }
}

fn past(line: api::LogLine) -> api::Match {
    api::Match {
        bucket: line.bucket,
        path: line.path,
        kind: line.kind,
        size: line.size,
        mode: line.mode,
        blake3: line.blake3,
        sha256: line.sha256,
        target: line.target,
        txid: line.txid,
        block: line.block,
        time: Some(line.time),
        current: false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loose_pattern_finds_what_a_person_means() {
        let finds = |pattern: &str, path: &str| Pattern::loose(pattern).unwrap().is_name(path.as_bytes());
        assert!(
            finds("invoice", "a/Invoice 12.pdf") && finds("12 INVOICE", "Invoice 12.pdf") && finds("*.PDF", "a.pdf")
        );
        assert!(finds("Contract [signed].txt", "Contract [signed].txt") && finds("[sig", "Contract [signed].txt"));
        assert!(
            finds("Best\u{e4}tigung", "Besta\u{308}tigung.txt")
                && finds("strasse", "Straße")
                && finds("ДОГОВОР", "договоры")
        );
        assert!(!finds("invoice 13", "Invoice 12.pdf") && !finds("a", "a/b") && !finds("[x", "x"));
    }

    #[test]
    fn patterns_are_globs_words_or_hashes() {
        fn check(pattern: &str, path: &[u8], expect: bool) {
            let found = Pattern::new(pattern).unwrap().is_name(path);
            assert_eq!(found, expect, "{pattern} {}", String::from_utf8_lossy(path));
        }
        check("*.txt", b"a/b/notes.txt", true);
        check("*.txt", b"a.txt/b", false);
        check("notes", b"a/my-notes.md", true);
        check("notes", b"notes/a", false);
        check("a/*.txt", b"a/x.txt", true);
        check("a/*.txt", b"a/b/x.txt", false);
        check("a/**/x.txt", b"a/b/c/x.txt", true);
        check("b/c", b"a/b/c/d", true);
        check("?.{md,txt}", b"z/a.md", true);
        check("*", b"bad\xffname", true);
        check("a\\*b", b"a*b", true);
        check("a\\*b", b"axb", false);
        assert_eq!(Pattern::new("a[").err().map(|e| e.kind), Some(Kind::Usage));
        assert!(Pattern::new("DEADBEEF").unwrap().hash.is_some_and(|hash| hash == "deadbeef"));
        assert!(Pattern::new("deadbee").unwrap().hash.is_none());
    }
}
