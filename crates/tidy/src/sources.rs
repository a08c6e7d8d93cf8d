//! Reads the source files of the repository.

use std::fs;
use std::path::{Path, PathBuf};

/// One source file.
pub(crate) struct Source {
    /// Its path from the top of the repository.
    pub(crate) path: String,
    pub(crate) text: String,
    /// Whether it is compiled only for tests.
    is_test: bool,
}

impl Source {
    /// What is compiled into programs: the text up to a module of tests.
    pub(crate) fn program(&self) -> &str {
        if self.is_test { "" } else { self.text.split("#[cfg(test)]\nmod tests {").next().unwrap() }
    }

    /// Its path without `crates/` and `src/`, if it belongs to the node or the command line: `storage/files.rs`, `cmd/put.rs`.
    pub(crate) fn path_in_program(&self) -> Option<String> {
        let Some(path) = self.path.strip_prefix("crates/") else {
            return self.path.strip_prefix("src/").map(str::to_owned);
        };
        let (package, file) = path.split_once("/src/")?;
        (!["cluster", "tidy", "zip"].contains(&package)).then(|| format!("{package}/{file}"))
    }

    /// The files of modules that are declared only for tests.
    fn test_modules(&self) -> Vec<PathBuf> {
        let path = Path::new(&self.path);
        let dir = match path.file_stem().and_then(|stem| stem.to_str()) {
            Some("lib" | "main" | "mod") => path.parent().unwrap().to_owned(),
            _ => path.with_extension(""),
        };
        let declared = self.text.split("#[cfg(test)]\n").skip(1).filter_map(|rest| rest.lines().next());
        let names = declared.filter_map(|line| line.strip_suffix(';')?.split_once("mod ").map(|(_, name)| name));
        names.map(|name| dir.join(format!("{name}.rs"))).collect()
    }
}

pub(crate) fn top() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap()
}

/// Every Rust file except structure.rs, which contains what it forbids, and the one generated from proto/wizefs.proto.
pub(crate) fn sources() -> Vec<Source> {
    let mut found = Vec::new();
    for room in ["src", "desktop/src", "crates", "fs", "ledger", "tests", "examples", "benches"] {
        walk(&top().join(room), &mut found);
    }
    found.retain(|path| path.extension().is_some_and(|extension| extension == "rs"));
    found.retain(|path| !path.ends_with("crates/tidy/src/structure.rs") && !path.ends_with("grpc/generated.rs"));
    assert!(found.len() > 100, "only {} files found", found.len());
    let read = |path: PathBuf| {
        let text = fs::read_to_string(&path).unwrap();
        let path = path.strip_prefix(top()).unwrap().to_str().unwrap().to_owned();
        let is_test = format!("/{path}").contains("/tests/")
            || path.starts_with("crates/tidy/")
            || path.starts_with("src/fuzzing");
        Source { is_test, path, text }
    };
    let mut sources: Vec<Source> = found.into_iter().map(read).collect();
    let test_modules: Vec<PathBuf> = sources.iter().flat_map(Source::test_modules).collect();
    for source in &mut sources {
        source.is_test |= test_modules.iter().any(|module| module == Path::new(&source.path));
    }
    sources
}

/// Add every file below a folder.
pub(crate) fn walk(dir: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            if !path.ends_with("target") {
                walk(&path, found);
            }
        } else {
            found.push(path);
        }
    }
}

/// Fail with everything that was found, not only with the first.
#[track_caller]
pub(crate) fn expect_none(rule: &str, found: Vec<String>) {
    assert!(found.is_empty(), "{rule}:\n  {}", found.join("\n  "));
}
