//! The report of a package: what an auditor reads first, and prints. `report.html` has the text around the facts.

use super::Export;
use super::choice::Choice;
use crate::api::{self, Actor, PackageFacts, WitnessKind};
use crate::package::table::{self, shown};
use crate::package::times::{Judged, Times};
use crate::package::trail::{Payload, Trail};
use crate::package::tree::Entry;
use crate::terminal::{count, size};
use std::collections::BTreeMap;
use wizefs_ledger::{Transaction, TreePath};

const TEMPLATE: &str = include_str!("report.html");
/// The most files in the report.
const MAX_FILES: u64 = 1000;
/// The most examples of one exception.
const MAX_EXAMPLES: usize = 100;
const SECOND_US: u64 = 1_000_000;
const DAY_US: u64 = 86_400 * SECOND_US;

/// What speaks against a file or a change, in the order of the report.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Exception {
    LeftOut,
    Foreign,
    Accepted,
    Recovered,
    Unconfirmed,
    ConfirmedLate,
    Backwards,
}

impl Exception {
    /// What it is counted in, and what it means.
    fn words(self) -> (&'static str, &'static str) {
        match self {
            Exception::LeftOut => ("file", "left out of this package"),
            Exception::Foreign => ("file", "foreign: the content came from outside wizefs, and nobody vouches for it"),
            Exception::Accepted => ("file", "from outside wizefs, and accepted by the owner"),
            Exception::Recovered => ("file", "found after a crash, so wizefs has not seen all of the writing"),
            Exception::Unconfirmed => ("change", "not confirmed by a witness, so only the owner's clock says when"),
            Exception::ConfirmedLate => {
                ("change", "confirmed more than a day after the time that the owner's clock says")
            }
            Exception::Backwards => {
                ("change", "dated before the previous change, so the owner's clock was wrong or was set back")
            }
        }
    }
}

pub(super) struct Report<'a> {
    export: &'a Export,
    times: &'a Times,
    /// How often each occurs, and its first examples.
    exceptions: BTreeMap<Exception, (u64, Vec<String>)>,
    last_time_us: u64,
    /// The rows of the first files.
    rows: String,
    files: u64,
}

fn html(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

fn row(cells: &[&str]) -> String {
    format!("<tr>{}</tr>\n", cells.iter().map(|cell| format!("<td>{}</td>", html(cell))).collect::<String>())
}

/// One row for each witness.
fn witnesses(statements: &[Judged]) -> String {
    let mut all: BTreeMap<(&str, &str, bool), Vec<&str>> = BTreeMap::new();
    for Judged { name, said, .. } in statements {
        all.entry((name, &said.by, said.kind == WitnessKind::Authority)).or_default().push(&said.time);
    }
    let rows = all.iter().map(|((name, by, is_authority), times)| {
        let kind = if *is_authority { "time-stamp authority" } else { "cosigner" };
        let [first, last] = [times.iter().min(), times.iter().max()].map(|time| time.copied().unwrap_or_default());
        row(&[name, &shown(by.as_bytes()), kind, &times.len().to_string(), first, last])
    });
    match all.is_empty() {
        true => "<p>None. Only the owner's clock says when the changes were made.</p>".to_owned(),
        false => format!(
            "<table class=list><thead><tr><th>Name<th>Calls itself<th>Kind<th>Statements<th>First<th>Last</thead>\n{}</table>",
            rows.collect::<String>()
        ),
    }
}

impl<'a> Report<'a> {
    pub(super) fn new(export: &'a Export, times: &'a Times) -> Report<'a> {
        Report { export, times, exceptions: BTreeMap::new(), last_time_us: 0, rows: String::new(), files: 0 }
    }

    fn add(&mut self, exception: Exception, example: impl FnOnce() -> Option<String>) {
        let (count, examples) = self.exceptions.entry(exception).or_default();
        *count += 1;
        examples.extend((examples.len() < MAX_EXAMPLES).then(example).flatten());
    }

    pub(super) fn leave_out(&mut self, path: String, why: String) {
        self.add(Exception::LeftOut, || Some(format!("{path}: {}", shown(why.as_bytes()))));
    }

    pub(super) fn add_change(&mut self, index: u64, transaction: &Transaction) {
        let Some((change, time_us)) = transaction.file().zip(transaction.time_us()) else { return };
        match self.times.of(index) {
            None => self.add(Exception::Unconfirmed, || None),
            Some(one) if one.said.time > table::time(time_us.saturating_add(DAY_US)) => {
                self.add(Exception::ConfirmedLate, || None)
            }
            Some(_) => {}
        }
        if time_us.saturating_add(SECOND_US) < std::mem::replace(&mut self.last_time_us, time_us) {
            self.add(Exception::Backwards, || Some(format!("change {}, {}", change.change, table::time(time_us))));
        }
    }

    pub(super) fn add_file(&mut self, trail: &Trail<'_>, path: &TreePath, entry: &Entry, payload: Option<&Payload>) {
        let Some(put) = entry.put() else { return };
        let path = || shown(&trail.plain_path(path));
        let exceptions =
            [("foreign", Exception::Foreign), ("accepted", Exception::Accepted), ("recovered", Exception::Recovered)];
        if let Some((_, exception)) = exceptions.into_iter().find(|(cause, _)| *cause == put.cause) {
            self.add(exception, || Some(path()));
        }
        self.files += u64::from(payload.is_some());
        if let Some(payload) = payload.filter(|_| self.files <= MAX_FILES) {
            let (path, sha256, bytes) =
                (html(&path()), api::hex(&payload.sha256), trail.size_of(&put.content).unwrap_or_default());
            let (time, confirmed) =
                (table::time(put.time_us), self.times.of(put.index).map_or("–", |one| &one.said.time));
            self.rows += &format!(
                "<tr><td>{path}<br><code>{sha256}</code><td class=number>{bytes}<td>{time}<td>{confirmed}</tr>\n"
            );
        }
    }

    fn exceptions(&self, facts: &PackageFacts) -> String {
        let item = |head: &str, rest: &str, examples: &[String]| {
            let examples: String = examples.iter().map(|example| format!("<li>{}</li>", html(example))).collect();
            format!("<li><b>{head}</b> {rest}.<ul>{examples}</ul></li>\n")
        };
        let mut items: Vec<String> = Vec::new();
        for (exception, (number, examples)) in &self.exceptions {
            let (unit, meaning) = exception.words();
            let is_cut = !examples.is_empty() && *number > examples.len() as u64;
            items.push(item(
                &count(*number, unit),
                &format!("{meaning}{}", if is_cut { ". These are the first" } else { "" }),
                examples,
            ));
        }
        let of_package = [
            (facts.withheld > 0).then(|| {
                item(&count(facts.withheld, "change"), "erased or withheld, so the history is not complete", &[])
            }),
            (facts.withheld_notes > 0).then(|| item(&count(facts.withheld_notes, "note"), "erased or withheld", &[])),
            facts.part.then(|| item("A part:", "only the owner says that no file or change of it is left out", &[])),
            facts
                .encrypted
                .then(|| item("Encrypted:", "the contents are proven, but their names are only the owner's word", &[])),
        ];
        let after = usize::from(self.exceptions.contains_key(&Exception::LeftOut));
        items.splice(after..after, of_package.into_iter().flatten());
        if items.is_empty() { "<p>None.</p>".to_owned() } else { format!("<ul>{}</ul>", items.concat()) }
    }

    pub(super) fn to_html(&self, facts: &PackageFacts, choice: &Choice) -> String {
        let (then, top) = (&self.export.then, &self.export.top.stored_path);
        let part = shown(then.opened_path(top).as_bytes());
        let by = crate::who::describe(&wizefs_fs::Actors::current());
        let stamp =
            choice.statements.iter().filter(|one| one.said.kind == WitnessKind::Authority).max_by_key(|one| one.size);
        let openssl = |Judged { name, size, said }: &Judged| {
            let at = said.time.parse().map_or(0, jiff::Timestamp::as_second);
            format!(
                "\nopenssl ts -verify -data evidence/time/{size}.txt \\\n  -in evidence/time/{size}-{name}.tsr -CAfile ROOT.pem -attime {at}"
            )
        };
        let texts = [
            ("folder", if facts.part { format!("{}/{part}", facts.bucket) } else { facts.bucket.clone() }),
            ("files", format!("{}, {}", count(facts.files, "file"), size(facts.bytes))),
            ("change", facts.change.to_string()),
            (
                "changes",
                format!("{}{}", if facts.complete { "all " } else { "" }, count(choice.changes.len() as u64, "change")),
            ),
            ("created", facts.created.clone()),
            ("time", facts.time.clone()),
            ("exported", table::time(api::now_us())),
            ("by", if by.is_empty() { "an unknown user".to_owned() } else { shown(Actor::list(&by).as_bytes()) }),
            ("version", env!("CARGO_PKG_VERSION").to_owned()),
            ("key", self.export.key.clone()),
            ("bucket", facts.bucket_id.clone()),
            ("openssl", stamp.map(openssl).unwrap_or_default()),
            (
                "shown",
                if self.files > MAX_FILES { format!("These are the first {MAX_FILES}. ") } else { String::new() },
            ),
        ];
        let marked_up = [
            ("exceptions", self.exceptions(facts)),
            ("witnesses", witnesses(&choice.statements)),
            ("rows", self.rows.clone()),
        ];
        let values: BTreeMap<&str, String> =
            texts.into_iter().map(|(name, text)| (name, html(&text))).chain(marked_up).collect();
        // Every second piece of the template is the name of a value.
        let fill = |(at, piece): (usize, &'static str)| {
            values.get(piece).filter(|_| at % 2 == 1).map_or(piece, String::as_str)
        };
        TEMPLATE.split('§').enumerate().map(fill).collect()
    }
}
