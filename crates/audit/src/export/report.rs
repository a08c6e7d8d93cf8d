//! The report of a package: what an auditor reads first, and prints. `report.html` has the text around the facts.

use super::Export;
use super::choice::Choice;
use std::collections::{BTreeMap, VecDeque};
use wizefs_api::quantity::{count, short, size};
use wizefs_api::{self as api, Actor, Exception, PackageFacts, WitnessKind};
use wizefs_evidence::package::exceptions::shortened;
use wizefs_evidence::package::excerpt::DateKind;
use wizefs_evidence::package::table::{self, shown, unguarded};
use wizefs_evidence::package::times::{Dated, Judged, Times};
use wizefs_evidence::package::trail::{Payload, Row, Trail};
use wizefs_evidence::package::tree::Entry;
use wizefs_evidence::proof_check::fingerprint;
use wizefs_ledger::TreePath;

const TEMPLATE: &str = include_str!("report.html");
/// The most files, changes and notes in the report, of each.
const MAX_ROWS: usize = 1000;
const OPENSSL: &str = r#"
# The authority has stamped these manifests. The time must be that of the export.
# This needs export.tsr and a root in PEM. openssl ts cannot check RSA-PSS.
time=$(openssl ts -reply -in export.tsr -text | sed -n 's/^Time stamp: //p'); echo "$time"
openssl ts -verify -data tagmanifest-sha256.txt -in export.tsr -CAfile ../ROOT.pem \
  -partial_chain -attime "$(date -d "$time" +%s)""#;

pub(super) struct Report<'a> {
    export: &'a Export,
    times: &'a Times,
    /// The newest ones, each with its place among all rows.
    changes: VecDeque<(usize, Row)>,
    notes: VecDeque<(usize, Row)>,
    row_count: usize,
    is_history_cut: bool,
    /// The rows of the first files.
    files: Vec<String>,
}

fn html(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

/// One row for each witness, for the voters, and for the main chain.
fn witnesses(choice: &Choice) -> String {
    let mut all: BTreeMap<[String; 3], Vec<String>> = BTreeMap::new();
    for Judged { name, said, .. } in &choice.statements {
        let kind = if said.kind == WitnessKind::Authority { "time-stamp authority" } else { "cosigner" };
        let claimed = shown(said.key.as_ref().unwrap_or(&said.by).as_bytes());
        all.entry([name.clone(), kind.to_owned(), claimed]).or_default().push(said.time.clone());
    }
    for date in choice.dates.values().flatten() {
        let kind = if date.kind == DateKind::Voters { "voters of the chain" } else { "main chain" };
        all.entry([date.kind.label(), kind.to_owned(), String::new()]).or_default().push(Dated::of(0, date).time());
    }
    if all.is_empty() {
        return "<p>None. Only the owner's clock says when the changes were made.</p>".to_owned();
    }

    let mut text = "<p>These names prove nothing. Only the verdict of a check says who has signed, and whether you trust them.</p>\n\
        <table class=list><thead><tr><th>Owner's label<th>Kind<th>Calls itself<th>Statements<th>First and last</thead>\n".to_owned();
    for (cells, times) in all {
        let [name, kind, claimed] = cells.map(|cell| html(&cell));
        let [first, last] = [times.iter().min(), times.iter().max()].map(|time| time.map_or("", String::as_str));
        text +=
            &format!("<tr><td>{name}<td>{kind}<td>{claimed}<td>{}<td class=time>{first}<br>{last}</tr>\n", times.len());
    }
    text + "</table>"
}

fn exceptions(all: &[Exception]) -> String {
    if all.is_empty() {
        return "<p>None.</p>".to_owned();
    }

    let mut text = String::new();
    for exception in all {
        let items: String = shortened(&exception.items).iter().map(|item| format!("<li>{}</li>", html(item))).collect();
        text += &format!("<li><b>{}</b><ul>{items}</ul></li>\n", html(&exception.text));
    }
    format!("<ul>{text}</ul>")
}

impl<'a> Report<'a> {
    pub(super) fn new(export: &'a Export, times: &'a Times) -> Report<'a> {
        Report {
            export,
            times,
            changes: VecDeque::new(),
            notes: VecDeque::new(),
            row_count: 0,
            is_history_cut: false,
            files: Vec::new(),
        }
    }

    pub(super) fn add_row(&mut self, row: Row) {
        let rows = if row.operation == "note" { &mut self.notes } else { &mut self.changes };
        rows.push_back((self.row_count, row));
        self.row_count += 1;
        if rows.len() > MAX_ROWS {
            rows.pop_front();
            self.is_history_cut = true;
        }
    }

    /// The cell with the owner's time and the confirmed one.
    fn time_cell(&self, index: u64, time_us: u64) -> String {
        let confirmed = self.times.of(index).map_or_else(|| "not confirmed".to_owned(), Dated::time);
        format!("<td class=time>{}<br>{confirmed}", table::time(time_us))
    }

    pub(super) fn add_file(&mut self, trail: &Trail<'_>, path: &TreePath, entry: &Entry, payload: Option<&Payload>) {
        let Some((put, payload)) = entry.put().zip(payload).filter(|_| self.files.len() < MAX_ROWS) else { return };
        self.files.push(format!(
            "<tr><td>{}<br><code>{}</code><td class=number>{}{}</tr>\n",
            html(&trail.shown_path(path)),
            api::hex(&payload.sha256),
            trail.size_of(&put.content).unwrap_or_default(),
            self.time_cell(put.index, put.time_us),
        ));
    }

    fn history(&self) -> String {
        let mut rows: Vec<&(usize, Row)> = self.changes.iter().chain(&self.notes).collect();
        rows.sort_by_key(|(place, _)| *place);

        let mut text = String::new();
        for (_, row) in rows {
            let [user, uid, program, via] = row.actors.each_ref().map(|cell| html(unguarded(cell)));
            let [path, from, note] = [&row.path, &row.from, &row.note].map(|cell| html(unguarded(cell)));
            let change = if row.change == 0 { String::new() } else { row.change.to_string() };
            let user = if user.is_empty() { uid } else { user };
            let program = if program.is_empty() { via } else { program };
            let cause = if ["mount", "put"].contains(&row.cause) { "" } else { row.cause };
            let detail = match row.operation {
                "note" => format!("<q>{note}</q>"),
                "rename" | "exchange" => format!("from {from}"),
                _ if !from.is_empty() => format!("link to {from}"),
                _ => format!("<code>{}</code>", short(&row.sha256)),
            };

            let times = self.time_cell(row.index, row.time_us);
            let operation = row.operation;
            text += &format!(
                "<tr><td class=number>{change}{times}<td class=user>{user}<br>{program}<td class=time>{operation}<br>{cause}<td>{path}<br>{detail}</tr>\n"
            );
        }
        text
    }

    pub(super) fn to_html(&self, facts: &PackageFacts, choice: &Choice) -> String {
        let part = self.export.shown(&self.export.top.stored_path);
        let by = wizefs_storage::chain::attribution::describe(&wizefs_fs::Actors::current());
        let text_if = |applies: bool, text: String| if applies { text } else { String::new() };
        let texts = [
            ("folder", if facts.part { format!("{}/{part}", facts.bucket) } else { facts.bucket.clone() }),
            ("files", format!("{}, {}", count(facts.files, "file"), size(facts.bytes))),
            ("change", facts.change.to_string()),
            ("changes", count(choice.changes.len() as u64, "change")),
            ("created", facts.created.clone()),
            ("time", facts.time.clone()),
            ("exported", table::time(api::now_us())),
            ("by", if by.is_empty() { "an unknown user".to_owned() } else { shown(Actor::list(&by).as_bytes()) }),
            ("version", env!("CARGO_PKG_VERSION").to_owned()),
            ("key", self.export.key.clone()),
            ("fingerprint", fingerprint::of(&self.export.key).unwrap_or_default()),
            ("bucket", facts.bucket_id.clone()),
            ("first", text_if(facts.files > MAX_ROWS as u64, format!("These are the first {MAX_ROWS}. "))),
            (
                "newest",
                text_if(
                    self.is_history_cut,
                    format!("These are only the newest {MAX_ROWS} changes and {MAX_ROWS} notes. "),
                ),
            ),
        ];
        let marked_up = [
            ("exceptions", exceptions(&facts.exceptions)),
            ("witnesses", witnesses(choice)),
            ("openssl", text_if(self.export.exporter.witnesses.has_authority(), OPENSSL.to_owned())),
            ("history", self.history()),
            ("rows", self.files.concat()),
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
