//! Rules of ARCHITECTURE.md for `src/`: features stay out of the core, and each job has one owner.

use crate::module_order::{code, heads};
use crate::sources::{expect_none, sources};
use std::collections::BTreeSet;

/// The folders of the core.
const CORE: [&str; 14] = [
    "access",
    "buckets",
    "chain",
    "cluster",
    "copies",
    "exclusions",
    "files",
    "health",
    "mounts",
    "past",
    "snapshots",
    "stake",
    "versions",
    "wallets",
];

/// The features that may use another one, with their reasons.
const BETWEEN_FEATURES: [(&str, &str, &str); 13] = [
    ("evidence", "offsite", "the store gets the log before anybody else"),
    ("evidence", "shards", "a proof carries its anchor"),
    ("evidence", "witnesses", "they confirm the time of a proof"),
    ("export", "evidence", "a package ends with a proof"),
    ("mail", "evidence", "an attachment has a proof"),
    ("shards", "offsite", "the store gets the log before the main chain"),
    ("witnesses", "offsite", "the store gets the log before a cosigner"),
    ("export", "shards", "their anchors date the entries of a package"),
    ("export", "witnesses", "they confirm the times in a package"),
    ("sites", "tokens", "strangers ask for a token at the address of sites"),
    ("tokens", "mail", "a token can be given to a contact"),
    ("tokens", "evidence", "a token has a proof of ownership"),
    ("witnesses", "mail", "a contact's card has the key of a log, and both are reached at the address of boxes"),
];

/// A piece of code, and the only places that may contain it.
const OWNERS: [(&str, &[&str]); 10] = [
    // A rule in one command would be missing for the interface and for other clients.
    ("/v1/offsite/flush", &["features/offsite/routes.rs"]),
    (".anchor_proofs(", &["features/evidence.rs"]),
    ("node.delete(", &["features/offsite/erasing.rs"]),
    // A route that is not declared through `Routes` is missing in the OpenAPI document, and is not forwarded.
    // A rescue answers the page while there is no node.
    (".route(", &["http/openapi.rs", "port/", "cmd/offsite/rescue/for_page.rs"]),
    ("\"node.conf\"", &["config/file.rs"]),
    ("registry.remove_bucket(", &["node/buckets/removal.rs"]),
    ("lock().remove_bucket(", &[]),
    ("Client::builder(", &["web.rs"]),
    (".consensus()", &["node/cluster", "port/"]),
    // Without a mode, a file of the node can be changed by everybody. `replace_file` takes one.
    ("fs::write(", &["cmd/"]),
];

/// The files of the program: their paths below `src/`, and their text without tests.
fn program() -> Vec<(String, String)> {
    sources()
        .iter()
        .filter_map(|source| Some((source.path.strip_prefix("src/")?.to_owned(), source.program().to_owned())))
        .collect()
}

/// The paths of the files for which `is_wrong` holds. It gets the path, and the code without comments and literals.
fn files_where(is_wrong: impl Fn(&str, &str) -> bool) -> Vec<String> {
    program().into_iter().filter(|(path, text)| is_wrong(path, &code(text))).map(|(path, _)| path).collect()
}

fn is_in(path: &str, module: &str) -> bool {
    path.strip_prefix(module).is_some_and(|rest| rest == ".rs" || rest.starts_with('/'))
}

/// The names that follow `start` in the paths of some code.
fn named_after(code: &str, start: &str) -> Vec<String> {
    code.split(start).skip(1).flat_map(heads).collect()
}

#[test]
fn only_the_core_adds_methods_to_the_node() {
    let found = files_where(|path, code| {
        let has_own_type = ["node/cluster", "node/copies", "node/versions"].iter().any(|module| is_in(path, module));
        let is_allowed = is_in(path, "node") && !has_own_type;
        let is_for_node = |line: &str| line.ends_with(" Node {") || line.ends_with("::Node {");
        !is_allowed && code.lines().any(|line| line.starts_with("impl") && is_for_node(line))
    });
    expect_none("a feature has its own type", found);
}

#[test]
fn the_fields_of_the_node_are_private() {
    let (_, text) = program().into_iter().find(|(path, _)| path == "node.rs").unwrap();
    let fields = text.lines().skip_while(|line| *line != "pub struct Node {").take_while(|line| *line != "}");
    let public: Vec<String> = fields.filter(|line| line.starts_with("    pub")).map(str::to_owned).collect();
    expect_none("other parts reach the node through its methods", public);
}

#[test]
fn the_core_calls_no_feature() {
    let found = files_where(|path, code| match path {
        "node.rs" => {
            named_after(code, "features::") != ["Features"]
                || named_after(code, "Features::") != ["open"]
                || code.contains("features.")
        }
        _ => is_in(path, "node") && code.to_lowercase().contains("features"),
    });
    expect_none("node.rs creates the states of the features, and that is all", found);
}

#[test]
fn the_core_has_its_folders_and_few_files_beside_them() {
    let beside = ["counters", "errors", "listeners", "sessions", "settings"];
    let is_known = |path: &str| CORE.iter().chain(&beside).any(|module| is_in(path, module));
    expect_none(
        "a file of the core lies in the folder of its part",
        files_where(|path, _| path.strip_prefix("node/").is_some_and(|path| !is_known(path))),
    );
}

#[test]
fn features_use_each_other_only_where_that_is_listed() {
    let program = program();
    let features: BTreeSet<&str> =
        program.iter().filter_map(|(path, _)| path.strip_prefix("features/")?.split(['/', '.']).next()).collect();
    let mut found = BTreeSet::new();
    for (path, text) in &program {
        let Some(own) = features.iter().find(|feature| is_in(path, &format!("features/{feature}"))) else { continue };
        let code = code(text);
        let up = "super::".repeat(path.matches('/').count());
        for name in ["features::", "features().", &up].iter().flat_map(|start| named_after(&code, start)) {
            found.extend(features.get(name.as_str()).filter(|other| *other != own).map(|other| (*own, *other)));
        }
    }
    assert_eq!(found, BETWEEN_FEATURES.map(|(from, to, _)| (from, to)).into());
}

#[test]
fn each_job_has_one_owner() {
    let mut found = Vec::new();
    for (path, text) in program() {
        for (piece, owners) in OWNERS {
            if text.contains(piece) && !owners.iter().any(|owner| path.starts_with(owner)) {
                found.push(format!("{path} has {piece}, which belongs to {owners:?}"));
            }
        }
    }
    expect_none("each job has one owner", found);
}
