//! Modules depend on each other in one direction only, so that each can be understood after those it uses.

use crate::sources::{Source, expect_none, sources};
use std::collections::{BTreeMap, BTreeSet};

/// Where the modules of a package are; `zip` has two rooms of them. The packages that are not listed have one subject each.
const PACKAGES: [&str; 12] = [
    "fs/src/",
    "ledger/src/",
    "src/",
    "crates/admin/src/",
    "crates/audit/src/",
    "crates/datadir/src/",
    "crates/evidence/src/",
    "crates/replication/src/",
    "crates/server/src/",
    "crates/storage/src/",
    "crates/zip/src/archive/",
    "crates/zip/src/reader/",
];

/// The allowed dependencies in the other direction, with their reasons.
const BACK: [(&str, &str, &str, &str); 3] = [
    ("src/", "cli", "cmd", "clap wants all commands in one type, and commands take the global flags"),
    ("ledger/src/", "address", "wallet", "an address is the hash of a public key, and a wallet has an address"),
    ("ledger/src/", "chain", "fsck", "a chain that is opened reads what the last check found"),
];

/// The modules that each module of a package names, and the first file that does.
type Names = BTreeMap<String, BTreeMap<String, String>>;

/// The code of a file without comments and literals.
fn code(text: &str) -> String {
    let (mut code, mut rest) = (String::new(), text);
    while let Some(at) = rest.find(['/', '"', '\'']) {
        code.push_str(&rest[..at]);
        rest = &rest[at..];
        let end = match rest.as_bytes() {
            [b'/', b'/', ..] => rest.find('\n'),
            [b'"', ..] => end_of_literal(rest, '"'),
            [b'\'', b'\\', ..] => end_of_literal(rest, '\''),
            [b'\'', ..] if rest.chars().nth(2) == Some('\'') => end_of_literal(rest, '\''),
            _ => Some(1),
        };
        rest = &rest[end.unwrap_or(rest.len())..];
    }
    code + rest
}

fn end_of_literal(literal: &str, quote: char) -> Option<usize> {
    let mut escaped = false;
    let end = literal.char_indices().skip(1).find(|(_, char)| {
        let ends = *char == quote && !escaped;
        escaped = *char == '\\' && !escaped;
        ends
    });
    end.map(|(at, _)| at + 1)
}

/// The names that follow in a path: one, or the first of each path in braces.
fn heads(path: &str) -> Vec<String> {
    let word = |text: &str| text.trim_start().chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect();
    let Some(list) = path.strip_prefix('{') else { return vec![word(path)] };
    let (mut depth, mut heads) = (0, vec![word(list)]);
    for (at, char) in list.char_indices() {
        match char {
            '{' => depth += 1,
            '}' if depth == 0 => break,
            '}' => depth -= 1,
            ',' if depth == 0 => heads.push(word(&list[at + 1..])),
            _ => {}
        }
    }
    heads
}

/// The top-level modules of its package that a file names.
fn named(source: &Source, package: &str) -> BTreeSet<String> {
    let code = code(source.program());
    let depth = source.path[package.len()..].trim_end_matches(".rs").split('/').count();
    let mut found = BTreeSet::new();
    for start in ["crate::".to_owned(), "super::".repeat(depth)] {
        for (at, _) in code.match_indices(&start) {
            let before = code[..at].chars().next_back();
            if before.is_none_or(|c| !c.is_alphanumeric() && c != '_' && c != ':') {
                found.extend(heads(&code[at + start.len()..]));
            }
        }
    }
    found
}

fn names(package: &str, sources: &[Source]) -> Names {
    let mut names = Names::new();
    for source in sources.iter().filter(|source| source.path.starts_with(package)) {
        let module = source.path[package.len()..].split('/').next().unwrap().trim_end_matches(".rs");
        let all = names.entry(module.to_owned()).or_default();
        for name in named(source, package) {
            all.entry(name).or_insert_with(|| source.path.clone());
        }
    }
    let modules: BTreeSet<String> =
        names.keys().filter(|module| *module != "lib" && *module != "main").cloned().collect();
    names.retain(|module, _| modules.contains(module));
    for (module, named) in &mut names {
        named.retain(|name, _| modules.contains(name) && name != module);
    }
    names
}

/// The shortest chain of dependencies from one module to another.
fn way(names: &Names, from: &str, to: &str) -> Option<Vec<String>> {
    let mut seen = BTreeSet::from([from.to_owned()]);
    let mut ways = vec![vec![from.to_owned()]];
    while !ways.is_empty() {
        let mut longer = Vec::new();
        for way in ways {
            for next in names[way.last().unwrap()].keys() {
                let longer_way = [way.as_slice(), std::slice::from_ref(next)].concat();
                if next == to {
                    return Some(longer_way);
                }
                if seen.insert(next.clone()) {
                    longer.push(longer_way);
                }
            }
        }
        ways = longer;
    }
    None
}

#[test]
fn modules_point_one_way() {
    let sources = sources();
    let mut found = BTreeSet::new();
    for package in PACKAGES {
        let mut names = names(package, &sources);
        assert!(names.len() > 2, "{package} has {} modules", names.len());
        let back = BACK.iter().filter(|(of, ..)| *of == package);
        for (_, from, to, _) in back.clone() {
            assert!(way(&names, to, from).is_some(), "{package}: {to} does not need {from} any more");
            assert!(
                names.get_mut(*from).unwrap().remove(*to).is_some(),
                "{package}: {from} does not name {to} any more"
            );
        }
        for (module, named) in &names {
            for (name, file) in named {
                if let Some(way) = way(&names, name, module) {
                    found.insert(format!("{file} names {name}, and {}", way.join(" names ")));
                }
            }
        }
    }
    expect_none("modules point one way; ARCHITECTURE.md says which", found.into_iter().collect());
}

#[test]
fn every_way_to_name_a_module_is_seen() {
    for (path, expect) in [
        ("a::B;", vec!["a"]),
        ("{a::{b, c}, d,\n e::F};", vec!["a", "d", "e"]),
        ("a(b)", vec!["a"]),
        ("{a}", vec!["a"]),
    ] {
        assert_eq!(heads(path), expect, "{path}");
    }
}

#[test]
fn comments_and_literals_are_not_code() {
    for (text, expect) in [
        ("a // crate::b\nc", "a \nc"),
        ("a(\"crate::\\\"b\", d)", "a(, d)"),
        ("'\\'' 'x' \"'\" &'a b", "   &a b"),
        ("a / b", "a  b"),
    ] {
        assert_eq!(code(text), expect, "{text}");
    }
}
