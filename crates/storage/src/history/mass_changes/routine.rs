//! Recognises the work of builds and version control, which replace many files every day.
//!
//! A program can choose any name, so this does not stop an attacker who knows wizefs.

use crate::history::History;
use crate::ledger_paths::tree_path;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use wizefs_api::Actor;
use wizefs_api::clock::age;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::cipher::BucketKeys;
use wizefs_ledger::{Entry, Logged, Past, Replaced, TreePath};

/// Only tools write into these folders, and into those whose names end with `.git`.
const TOOL_FOLDERS: &str =
    ".hg .svn .jj .cache .gradle .next .tox .venv .mypy_cache __pycache__ node_modules CMakeFiles";
/// These are generated if they are at the top of a project, or anywhere in a repository.
const OUTPUT_FOLDERS: &str = "build _build _site coverage dist htmlcov obj out target venv";
/// A folder with one of these is a project.
const PROJECT_FILES: &str =
    ".git Makefile CMakeLists.txt Cargo.toml package.json pom.xml build.gradle pyproject.toml meson.build";
const GENERATED_EXTENSIONS: &str = "o lo d a so rlib rmeta class pyc gcda gcno";
/// Their output can be rebuilt, whoever deletes it.
const COMPILERS: &str =
    "as ld ld.bfd ld.gold lld cc1 cc1plus clang rustc rustdoc cargo javac go cmake ninja hugo esbuild doxygen";
const OTHER_VERSION_CONTROL: &str = "hg svn jj";
/// A checkout, pull, reset or stash writes one of these. `git status`, `git commit` and `git clean` do not.
const HEADS: [&str; 2] = [".git/HEAD", ".git/ORIG_HEAD"];
/// git never changes this one. A program that does overwrites all files, and so the heads too.
const WRITTEN_ONCE: &str = ".git/description";
/// A commit, a stash or the copying of a repository writes one of these.
const COMMITS: [&str; 3] = [".git/COMMIT_EDITMSG", ".git/refs/stash", ".git/config"];
/// The longest time between such a write and the change of a file.
const CHECKOUT: Duration = Duration::from_secs(120);

pub(super) enum Verdict {
    Loss,
    Routine,
    /// It may be part of a checkout that has not ended.
    TooEarly,
}

fn is_listed(list: &str, name: &[u8]) -> bool {
    list.split(' ').any(|listed| listed.as_bytes() == name)
}

/// Whether all actors have used such a program. Its name may have a target or a version, as in `x86_64-linux-gnu-as` or `clang-14`.
fn have_used(actors: &[Actor], programs: &str) -> bool {
    let is_one = |name: &str| {
        let without_target = name.rsplit_once("-gnu-").map_or(name, |(_, rest)| rest);
        is_listed(programs, without_target.split('-').next().unwrap_or_default().as_bytes())
    };
    !actors.is_empty() && actors.iter().all(|actor| actor.program.as_deref().is_some_and(is_one))
}

/// A file server hides the program of its client.
fn has_program(actors: &[Actor]) -> bool {
    actors.iter().any(|actor| actor.program.as_deref().is_some_and(|name| name != "smbd"))
}

/// The folders above a path, the nearest first, each with the next name on the way to it.
fn steps_above(path: &TreePath) -> Vec<(TreePath, Vec<u8>)> {
    let mut steps = Vec::new();
    let mut rest = path.clone();
    while let Some((folder, name)) = rest.split() {
        steps.push((folder.clone(), name.to_vec()));
        rest = folder;
    }
    steps
}

/// All paths here are decrypted.
pub(super) struct Routine<'a> {
    history: &'a History,
    past: &'a Past,
    pub(super) keys: Option<Arc<BucketKeys>>,
    /// Whether programs can still work in the bucket.
    pub(super) is_open: bool,
    /// Whether a folder is a project.
    projects: HashMap<TreePath, bool>,
}

impl<'a> Routine<'a> {
    pub(super) fn new(
        history: &'a History,
        past: &'a Past,
        keys: Option<Arc<BucketKeys>>,
        is_open: bool,
    ) -> Routine<'a> {
        Routine { history, past, keys, is_open, projects: HashMap::new() }
    }

    fn entry(&self, folder: &TreePath, below: &str, end: u64) -> Result<Option<Entry>> {
        let separator = if folder.is_root() { "" } else { "/" };
        let path =
            wizefs_api::name::bucket_path(&[folder.as_bytes(), separator.as_bytes(), below.as_bytes()].concat())?;
        let stored = match &self.keys {
            Some(keys) => keys.stored_path(&path).map_err(|e| Error::new(Kind::BadPath, e.to_string()))?,
            None => path,
        };
        Ok(self.past.entry(&self.history.ledger, end, &tree_path(&stored)?)?)
    }

    fn is_project(&mut self, folder: &TreePath, end: u64) -> Result<bool> {
        if let Some(known) = self.projects.get(folder) {
            return Ok(*known);
        }

        let mut is_project = false;
        for name in PROJECT_FILES.split(' ') {
            is_project = is_project || self.entry(folder, name, end)?.is_some();
        }
        self.projects.insert(folder.clone(), is_project);
        Ok(is_project)
    }

    /// Whether its name or its place shows that a tool has made the file.
    pub(super) fn is_generated(&mut self, path: &TreePath, end: u64) -> Result<bool> {
        let steps = steps_above(path);
        let Some(((_, name), folders)) = steps.split_first() else { return Ok(false) };

        let extension = name.split(|byte| *byte == b'.').skip(1).last();
        if extension.is_some_and(|extension| is_listed(GENERATED_EXTENSIONS, extension)) {
            return Ok(true);
        }

        let mut is_in_output = false;
        for (depth, (above, name)) in folders.iter().enumerate() {
            // People keep their scripts in `bin` itself, and .NET builds below it.
            let is_output = is_listed(OUTPUT_FOLDERS, name) || (name == b"bin" && depth > 0);
            if name.ends_with(b".git") || is_listed(TOOL_FOLDERS, name) || is_output && self.is_project(above, end)? {
                return Ok(true);
            }
            if is_in_output && self.entry(above, ".git", end)?.is_some() {
                return Ok(true);
            }
            is_in_output |= is_output;
        }
        Ok(false)
    }

    /// Judge a change by `actors` to a content of `authors`.
    pub(super) fn judge(
        &self,
        path: &TreePath,
        row: &Replaced,
        actors: &[Actor],
        authors: &[Actor],
    ) -> Result<Verdict> {
        if have_used(actors, OTHER_VERSION_CONTROL) || have_used(actors, COMPILERS) || have_used(authors, COMPILERS) {
            return Ok(Verdict::Routine);
        }
        if have_used(actors, "git") {
            if have_used(authors, "git") {
                return Ok(Verdict::Routine);
            }
            // git can also delete files that it has never stored.
            return Ok(self.judge_by_repository(path, row, has_program(authors))?.unwrap_or(Verdict::Routine));
        }
        if has_program(actors) {
            return Ok(Verdict::Loss);
        }

        // The program is unknown, as in every encrypted bucket.
        Ok(self.judge_by_repository(path, row, false)?.unwrap_or(Verdict::Loss))
    }

    fn is_near_checkout(&self, repository: &TreePath, row: &Replaced) -> Result<bool> {
        let latest_us = row.time_us.saturating_add(CHECKOUT.as_secs() * 1_000_000);
        let end = self.past.end_at_time(&self.history.ledger, latest_us)?;

        let near_write = |name: &str| -> Result<Option<Logged>> {
            let Some(entry) = self.entry(repository, name, end.unwrap_or(row.index))? else { return Ok(None) };
            let is_near = |put: &Logged| Duration::from_micros(row.time_us.abs_diff(put.time_us)) <= CHECKOUT;
            Ok(self.history.chain.logged(&entry.txid)?.filter(is_near))
        };

        let is_overwrite =
            |put: Logged| put.transaction.is_some_and(|it| it.file().is_some_and(|body| body.prior.is_some()));
        if near_write(WRITTEN_ONCE)?.is_some_and(is_overwrite) {
            return Ok(false);
        }
        for head in HEADS {
            if near_write(head)?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether this deleted a file that was written after the last commit or stash, so that git cannot have stored it.
    fn is_untracked(&self, repository: &TreePath, row: &Replaced) -> Result<bool> {
        if self.past.entry(&self.history.ledger, self.past.end(), &row.path)?.is_some() {
            return Ok(false);
        }

        let written_us = self.history.chain.logged(&row.put)?.map_or(0, |logged| logged.time_us);
        for mark in COMMITS {
            let Some(mark) = self.entry(repository, mark, self.past.end())? else { continue };
            let stored_us = self.history.chain.logged(&mark.txid)?.map_or(0, |logged| logged.time_us);
            // A copy of a repository writes its files in any order.
            if Duration::from_micros(written_us.saturating_sub(stored_us)) < CHECKOUT {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Whether a change belongs to a checkout. `None` if the path is in no repository. `is_by_hand`: git has not written the content.
    fn judge_by_repository(&self, path: &TreePath, row: &Replaced, is_by_hand: bool) -> Result<Option<Verdict>> {
        let end = self.past.end();
        for (folder, _) in steps_above(path) {
            let Some(repository) = self.entry(&folder, ".git", end)? else { continue };
            // The heads of a worktree or a submodule are elsewhere.
            if repository.leaf().is_some() {
                return Ok(Some(Verdict::Routine));
            }

            if is_by_hand && self.is_untracked(&folder, row)? {
                return Ok(Some(Verdict::Loss));
            }
            if self.is_near_checkout(&folder, row)? {
                return Ok(Some(Verdict::Routine));
            }

            let may_continue = self.is_open && age(self.history.runner.now_us(), row.time_us) < CHECKOUT;
            return Ok(Some(if may_continue { Verdict::TooEarly } else { Verdict::Loss }));
        }
        Ok(None)
    }
}
