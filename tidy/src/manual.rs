//! Checks that the manual and the tests refer to each other.
//!
//! Every section with a promise has a test, and every section that a test names (`// docs: SEMANTICS#rename`) exists. So do the
//! targets of links, and the functions in ARCHITECTURE.md.

use crate::sources::{Source, expect_none, sources, top};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;

/// The pages with promises, and the sections of each that no test here can check.
const PROMISES: [(&str, &[&str]); 12] = [
    ("ARCHIVES", &[]),
    ("EVIDENCE", &[]),
    ("MESSAGES", &[]),
    ("MONITORING", &[]),
    ("OFFSITE", &["against-ransomware"]),
    ("OPERATIONS", &[]),
    ("SECURITY", &["what-is-not-proven", "reporting-a-problem"]),
    ("SEMANTICS", &[]),
    ("SHARDS", &[]),
    ("STAKE", &["what-to-choose"]),
    ("VERSIONS", &[]),
    ("WITNESSES", &[]),
];

/// The beginning of the comment that names the sections of a test.
const TAG: &str = "// docs: ";

/// The sections of a page, by the names that links use, and whether each has text besides its subsections.
fn sections(page: &str) -> BTreeMap<String, bool> {
    let mut sections = BTreeMap::new();
    let (mut current, mut in_code) = (None, false);
    for line in page.lines() {
        in_code ^= line.starts_with("```");
        let heading = line.trim_start_matches('#');
        if !in_code && line.starts_with('#') && heading.starts_with(' ') {
            // The text below the title is an introduction.
            current = line.starts_with("##").then(|| anchor(heading));
            sections.insert(anchor(heading), false);
        } else if let Some(section) = current.as_ref().filter(|_| !line.is_empty()) {
            sections.insert(section.clone(), true);
        }
    }
    sections
}

/// The anchor that GitHub gives a heading.
fn anchor(heading: &str) -> String {
    let kept = heading.trim().chars().filter(|c| c.is_alphanumeric() || " -_".contains(*c));
    kept.collect::<String>().to_lowercase().replace(' ', "-")
}

fn page(name: &str) -> Option<String> {
    fs::read_to_string(top().join("docs").join(name).with_extension("md")).ok()
}

/// The sections that the tests of a file name, and the errors in how they name them.
fn named(source: &Source) -> (Vec<String>, Vec<String>) {
    let (mut named, mut wrong) = (Vec::new(), Vec::new());
    let lines: Vec<&str> = source.text.lines().map(str::trim).collect();
    for (number, line) in lines.iter().enumerate() {
        let Some(list) = line.strip_prefix(TAG) else { continue };
        if !lines.get(number + 1).is_some_and(|next| next.starts_with("#[test]")) {
            wrong.push(format!("{}:{}: no test follows", source.path, number + 1));
        }
        for name in list.split(", ") {
            let (file, section) = name.split_once('#').unwrap_or((name, ""));
            if page(file).is_some_and(|page| sections(&page).contains_key(section)) {
                named.push(name.to_owned());
            } else {
                wrong.push(format!("{}:{}: there is no section {name}", source.path, number + 1));
            }
        }
    }
    (named, wrong)
}

#[test]
fn every_promise_has_a_test_and_every_test_names_a_promise_that_exists() {
    let (mut held, mut wrong) = (BTreeSet::new(), Vec::new());
    for source in sources() {
        let found = named(&source);
        held.extend(found.0);
        wrong.extend(found.1);
    }
    for (name, untested) in PROMISES {
        let sections = sections(&page(name).unwrap());
        for section in untested.iter().filter(|section| !sections.contains_key(**section)) {
            wrong.push(format!("{name}#{section} is excepted and does not exist"));
        }
        let with_text = sections.iter().filter(|(_, has_text)| **has_text).map(|(section, _)| section);
        let promised = with_text.filter(|section| !untested.contains(&section.as_str()));
        for section in promised.filter(|section| !held.contains(&format!("{name}#{section}"))) {
            wrong.push(format!("docs/{name}.md: no test names the section {section}"));
        }
    }
    expect_none("a promise has a test, which names it", wrong);
}

#[test]
fn links_between_the_pages_lead_somewhere() {
    let mut pages: Vec<PathBuf> =
        ["README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "CHANGELOG.md"].map(|name| top().join(name)).into();
    let docs = fs::read_dir(top().join("docs")).unwrap().map(|entry| entry.unwrap().path());
    pages.extend(docs.filter(|path| path.extension().is_some_and(|extension| extension == "md")));
    let (mut count, mut wrong) = (0, Vec::new());
    for path in pages {
        let text = fs::read_to_string(&path).unwrap();
        let links = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
        for link in links.filter(|link| !link.contains("://")) {
            count += 1;
            let (file, section) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() { path.clone() } else { path.parent().unwrap().join(file) };
            let is_there = match section {
                "" => target.exists(),
                _ => fs::read_to_string(&target).is_ok_and(|text| sections(&text).contains_key(section)),
            };
            if !is_there {
                wrong.push(format!("{}: {link}", path.display()));
            }
        }
    }
    assert!(count > 20, "only {count} links");
    expect_none("a link leads to a file and a section that exist", wrong);
}

/// ARCHITECTURE.md follows a write from function to function: `fs/src/settle.rs::work`.
#[test]
fn functions_that_the_pages_name_exist() {
    let text = fs::read_to_string(top().join("ARCHITECTURE.md")).unwrap();
    let codes = text.split('`').skip(1).step_by(2).filter_map(|code| code.split_once(".rs::"));
    let (mut count, mut wrong) = (0, Vec::new());
    for (file, function) in codes {
        count += 1;
        let source = fs::read_to_string(top().join(file).with_extension("rs")).unwrap_or_default();
        if !source.contains(&format!("fn {function}(")) && !source.contains(&format!("fn {function}<")) {
            wrong.push(format!("{file}.rs::{function}"));
        }
    }
    assert!(count > 8, "only {count} functions");
    expect_none("a function that ARCHITECTURE.md names exists", wrong);
}
