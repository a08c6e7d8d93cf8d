//! No test is left out without notice: it is not ignored unless a job runs it, and it does not end early in silence.

use crate::sources::{Source, expect_none, sources, top};
use std::fs;

const IGNORED: &str = "#[ignore = \"long\"]";

/// A function with the attribute `#[test]`.
struct Test<'a> {
    name: &'a str,
    attributes: &'a str,
    body: &'a str,
}

fn tests(text: &str) -> Vec<Test<'_>> {
    let after_attribute = text.split("#[test]\n").skip(1);
    after_attribute
        .filter_map(|rest| {
            let indent = &rest[..rest.len() - rest.trim_start().len()];
            let (attributes, function) = rest.split_once("fn ")?;
            let (name, rest) = function.split_once('(')?;
            let body = rest.split(&format!("\n{indent}}}")).next()?;
            Some(Test { name, attributes, body })
        })
        .collect()
}

/// All sources except these checks, which contain what they forbid.
fn tested_sources() -> Vec<Source> {
    sources().into_iter().filter(|source| !source.path.starts_with("crates/tidy/")).collect()
}

fn is_long(name: &str) -> bool {
    name.contains("campaign") || name.contains("soak")
}

fn returns_nothing(code: &str) -> bool {
    ["return;", "return }", "return,\n"].iter().any(|silent| code.contains(silent))
}

#[test]
fn exactly_the_long_tests_are_ignored() {
    let mut found = Vec::new();
    for source in tested_sources() {
        for test in tests(&source.text).iter().filter(|test| is_long(test.name)) {
            if !test.attributes.contains(IGNORED) {
                found.push(format!("{}: {} lacks {IGNORED}", source.path, test.name));
            }
        }
        for rest in source.text.split("#[ignore").skip(1) {
            let name = rest.split([':', '(']).next().unwrap();
            if !is_long(name) {
                found.push(format!("{}: no job runs #[ignore{name}", source.path));
            }
        }
    }
    expect_none("a test is ignored if its name has `campaign` or `soak`", found);
}

#[test]
fn a_test_that_ends_early_says_so() {
    let mut found = Vec::new();
    for source in tested_sources() {
        // Many tests of the program consist of one call of a function that others share.
        if source.path.starts_with("tests/it/") {
            let lines = source.text.split_inclusive('\n').filter(|line| returns_nothing(line));
            found.extend(lines.map(|line| format!("{}: {}", source.path, line.trim())));
        } else {
            let silent = tests(&source.text).into_iter().filter(|test| returns_nothing(test.body));
            found.extend(silent.map(|test| format!("{}: {}", source.path, test.name)));
        }
    }
    expect_none("use `or_skip!` or `return skipped!(...)` of tests/it/skip.rs", found);
}

#[test]
fn the_main_journeys_exist() {
    let folder = top().join("tests/it");
    let list = fs::read_to_string(folder.join("main_journeys.txt")).unwrap();
    let is_missing = |line: &&str| {
        let (module, _) = line.split_once("::").unwrap();
        let (_, name) = line.rsplit_once("::").unwrap();
        let text = fs::read_to_string(folder.join(format!("{module}.rs"))).unwrap_or_default();
        !text.contains(&format!("fn {name}(")) && !text.contains(&format!(" {name}: "))
    };
    let names = list.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    expect_none("tests/it/main_journeys.txt names tests", names.filter(is_missing).map(str::to_owned).collect());
}

#[test]
fn tests_are_found_with_their_attributes_and_bodies() {
    let text = "    #[test]\n    #[cold]\n    fn a() {\n        if b {\n            return;\n        }\n    }\n\n    fn c() {}\n";
    let found = tests(text);
    assert_eq!(found.len(), 1);
    assert_eq!((found[0].name, found[0].attributes.trim()), ("a", "#[cold]"));
    assert!(returns_nothing(found[0].body) && !found[0].body.contains("fn c"));
}
