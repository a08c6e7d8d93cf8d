//! Checks that the links of the manual lead somewhere, and that the functions in ARCHITECTURE.md exist.

use crate::sources::{expect_none, top};
use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

/// The sections of a page, by the names that links use.
fn sections(page: &str) -> BTreeSet<String> {
    let mut sections = BTreeSet::new();
    let mut in_code = false;
    for line in page.lines() {
        in_code ^= line.starts_with("```");
        let heading = line.trim_start_matches('#');
        if !in_code && line.starts_with('#') && heading.starts_with(' ') {
            sections.insert(anchor(heading));
        }
    }
    sections
}

/// The anchor that GitHub gives a heading.
fn anchor(heading: &str) -> String {
    let kept = heading.trim().chars().filter(|c| c.is_alphanumeric() || " -_".contains(*c));
    kept.collect::<String>().to_lowercase().replace(' ', "-")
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
                _ => fs::read_to_string(&target).is_ok_and(|text| sections(&text).contains(section)),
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
