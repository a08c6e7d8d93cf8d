//! Rules of ARCHITECTURE.md: which packages may depend on each other, where heavy crates may be used, and the form of files.

use crate::sources::{Source, expect_none, sources, top, walk};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The crates that a package must never depend on. Cargo itself refuses a package that depends on a later one.
const FORBIDDEN: [(&str, &[&str]); 5] = [
    ("wizefs-cluster", &["wizefs-fs", "hyper", "axum", "tonic", "clap", "rocksdb", "fuser", "serde_json"]),
    ("wizefs-fs", &["wizefs-ledger", "tokio", "hyper", "axum", "tonic", "clap", "rocksdb", "serde_json"]),
    ("wizefs-zip", &["wizefs-ledger", "fuser", "tokio", "hyper", "axum", "tonic", "clap", "serde_json"]),
    ("wizefs-ledger", &["wizefs-fs", "wizefs-zip", "tokio", "hyper", "axum", "tonic", "clap", "fuser", "serde_json"]),
    ("wizefs-storage", &["wizefs-cluster", "hyper", "axum", "tonic"]),
];

/// A name, and the only places in the packages' sources where it may appear.
const ROOMS: [(&str, &[&str]); 2] = [("fuser::", &["fs/src/fuse/"]), ("rocksdb::", &["ledger/src/store/rocks"])];

/// Names that do not say what is inside.
const EMPTY_NAMES: [&str; 8] = ["util", "utils", "helper", "helpers", "manager", "common", "misc", "shared"];

/// Texts that finished code does not contain.
const UNFINISHED: [&str; 9] = [
    "todo!(",
    "unimplemented!(",
    "dbg!(",
    "allow(dead_code",
    "allow(unused",
    "FIXME",
    "HACK",
    // Markers of a merge conflict, which also compile inside texts.
    "<<<<<<< ",
    ">>>>>>> ",
];

/// The packages of the workspace, according to cargo.
fn packages() -> Vec<serde_json::Value> {
    let output = Command::new(env!("CARGO"))
        .args(["metadata", "--format-version=1", "--no-deps", "--offline"])
        .current_dir(top())
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let metadata: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    metadata["packages"].as_array().unwrap().clone()
}

#[test]
fn packages_do_not_depend_on_what_they_must_not_know() {
    let packages = packages();
    let mut found = Vec::new();
    for (name, forbidden) in FORBIDDEN {
        let package = packages.iter().find(|package| package["name"] == name).expect(name);
        let names = package["dependencies"].as_array().unwrap().iter().filter_map(|d| d["name"].as_str());
        found.extend(names.filter(|n| forbidden.contains(n)).map(|n| format!("{name} depends on {n}")));
    }
    expect_none("nothing points back (ARCHITECTURE.md)", found);
}

/// Every word of the code below a folder, without comments.
fn words<'a>(sources: &'a [Source], folder: &Path) -> BTreeSet<&'a str> {
    let files = sources.iter().filter(|source| Path::new(&source.path).starts_with(folder));
    let lines = files.flat_map(|source| source.text.lines()).filter(|line| !line.trim_start().starts_with("//"));
    lines.flat_map(|line| line.split(|c: char| !c.is_alphanumeric() && c != '_')).collect()
}

#[test]
fn every_dependency_is_used() {
    let sources = sources();
    // Tests, examples and benchmarks of a package share files with other packages.
    let everywhere = words(&sources, Path::new(""));
    let generated = fs::read_to_string(top().join("crates/server/src/grpc/generated.rs")).unwrap();
    let mut found = Vec::new();
    for package in packages() {
        let folder = Path::new(package["manifest_path"].as_str().unwrap()).parent().unwrap().join("src");
        let own = words(&sources, folder.strip_prefix(top()).unwrap());
        for dependency in package["dependencies"].as_array().unwrap() {
            let name = dependency["rename"].as_str().or(dependency["name"].as_str()).unwrap().replace('-', "_");
            let named = if dependency["kind"].is_null() { &own } else { &everywhere };
            let is_for_one_build = name == "regex_syntax";
            if !is_for_one_build && !named.contains(name.as_str()) && !generated.contains(&format!("{name}::")) {
                found.push(format!("{} depends on {name}", package["name"]));
            }
        }
    }
    expect_none("a dependency that no code names is taken out of Cargo.toml", found);
}

/// The crates that are compiled, each with its version and features.
fn compiled(what: &[&str]) -> BTreeSet<String> {
    let shown = ["tree", "--locked", "--prefix=none", "--format={p} {f}"];
    let output = Command::new(env!("CARGO")).args(shown).args(what).current_dir(top()).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap().lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
}

#[test]
fn nothing_is_compiled_twice_for_the_program_and_its_tests() {
    let program = compiled(&["--edges=normal,build"]);
    assert!(program.iter().any(|name| name.starts_with("librocksdb-sys ")), "{program:?}");
    let tests = compiled(&["--edges=normal,build,dev", "--workspace"]);
    let found = program.difference(&tests).cloned().collect();
    expect_none("tests need the same crates with other features: see \"One build\" in Cargo.toml", found);
}

#[test]
fn heavy_crates_stay_in_their_rooms() {
    let mut found = Vec::new();
    for source in sources() {
        for (name, rooms) in ROOMS {
            let allowed = rooms.iter().any(|room| source.path.starts_with(room));
            let mut lines = source.text.lines().filter(|line| !line.trim_start().starts_with("//"));
            if !allowed && lines.any(|line| line.contains(name)) {
                found.push(format!("{} names {name}", source.path));
            }
        }
    }
    expect_none("a crate is named in one room only", found);
}

#[test]
fn files_open_with_what_they_are_for() {
    let found = sources().into_iter().filter(|source| !source.text.starts_with("//! "));
    expect_none("every file opens with //!", found.map(|source| source.path).collect());
}

#[test]
fn only_generated_code_may_have_long_functions() {
    let found = sources().into_iter().filter(|source| source.text.contains("clippy::too_many_lines"));
    let paths: Vec<String> = found.map(|source| source.path).collect();
    assert_eq!(paths, ["crates/server/src/grpc.rs"], "split the function instead");
}

#[test]
fn tests_take_the_program_and_their_seed_from_the_run() {
    let mut files = Vec::new();
    for folder in ["tests/it", "fs/tests", "ledger/tests", "crates/zip/tests/it", "ui/test"] {
        walk(&top().join(folder), &mut files);
    }
    files.retain(|path| path.extension().is_some_and(|extension| extension == "rs" || extension == "mjs"));
    files.retain(|path| !path.ends_with("it/places.rs"));

    let words = ["CARGO_BIN_EXE", "urandom", "$RANDOM", "Math.random", "randomBytes", "TestRunner::deterministic"];
    expect_none("use `wizefs_bin`, `seed` and `noise`", occurrences(&files, &words));
}

#[test]
fn the_interface_makes_no_markup_of_text() {
    let mut files = Vec::new();
    walk(&top().join("ui/src"), &mut files);

    let words = ["innerHTML", "dangerouslySetInnerHTML", "eval(", "document.write", "insertAdjacentHTML"];
    expect_none("text of users is never markup", occurrences(&files, &words));
}

/// Which of the files contain which of the words.
fn occurrences(files: &[PathBuf], words: &[&str]) -> Vec<String> {
    assert!(files.len() > 30, "only {} files", files.len());
    let mut found = Vec::new();
    for path in files {
        let text = fs::read_to_string(path).unwrap();
        for word in words.iter().filter(|word| text.contains(*word)) {
            found.push(format!("{}: {word}", path.display()));
        }
    }
    found
}

#[test]
fn names_say_what_is_inside() {
    let is_empty = |source: &Source| {
        let names = Path::new(&source.path).iter().filter_map(|part| part.to_str());
        names.map(|name| name.trim_end_matches(".rs")).any(|name| EMPTY_NAMES.contains(&name))
    };
    let found = sources().into_iter().filter(is_empty).map(|source| source.path).collect();
    expect_none("a module is named after what it owns", found);
}

#[test]
fn nothing_is_unfinished_and_programs_do_not_panic() {
    let mut found = Vec::new();
    for source in sources() {
        for word in UNFINISHED.iter().filter(|word| source.text.contains(*word)) {
            found.push(format!("{}: {word}", source.path));
        }
        if source.path.contains("tests/")
            && !source.path.ends_with("/wait.rs")
            && source.text.contains("thread::sleep(")
        {
            found.push(format!("{}: a test that sleeps instead of waiting through wait.rs", source.path));
        }
        for (number, line) in source.program().lines().enumerate() {
            let says_why = !line.contains(".expect(") || line.contains(".expect(\"invariant: ");
            if !line.trim_start().starts_with("//") && (line.contains(".unwrap()") || !says_why) {
                found.push(format!("{}:{}: {}", source.path, number + 1, line.trim()));
            }
        }
    }
    expect_none("finished code, and an error is handled or returned", found);
}
