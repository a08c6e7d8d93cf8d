//! Derives the facts and the exceptions of a package from the rows of its two tables.

use super::Format;
use super::exceptions::{Code, Exceptions};
use super::moved::UNLOGGED;
use super::table::{self, unguarded};
use super::times::Times;
use super::trail::{Row, Trail};
use super::tree::{Entry, Put};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use wizefs_api::PackageFacts;
use wizefs_ledger::TreePath;

const DAY_SECONDS: u64 = 86_400;
/// The reasons that an exporter may give for a missing content.
const REASONS: [Code; 4] = [Code::Excluded, Code::Trashed, Code::Damaged, Code::NotKept];

pub struct Summary<'a> {
    /// The times that the reader believes.
    trusted: &'a Times,
    exceptions: Exceptions,
    gaps: BTreeSet<String>,
    /// The paths at which files have arrived in a part, and those that their contents have now.
    moved_in: BTreeSet<String>,
    /// The changes that did not come through wizefs, by their origin. The row of a file takes its own out.
    outside: BTreeMap<u64, String>,
    /// The time of the last change, in seconds.
    last_second: u64,
    /// Only what is counted of the files.
    counted: PackageFacts,
}

impl<'a> Summary<'a> {
    pub fn new(trusted: &'a Times) -> Summary<'a> {
        Summary {
            trusted,
            exceptions: Exceptions::default(),
            gaps: BTreeSet::new(),
            moved_in: BTreeSet::new(),
            outside: BTreeMap::new(),
            last_second: 0,
            counted: PackageFacts::default(),
        }
    }

    /// Take the creation, a change, a move or a note.
    pub fn add_row(&mut self, row: &Row) {
        self.gaps.extend(row.gaps.iter().cloned());
        if row.index == UNLOGGED {
            self.moved_in.extend(row.origin.map(|_| unguarded(&row.path).to_owned()));
            return self.exceptions.count(Code::Moves, 1);
        }

        let item = || format!("{} {}: {}", row.operation, unguarded(&row.path), table::time(row.time_us));
        let second = row.time_us / 1_000_000;
        let is_note = row.operation == "note";

        match self.trusted.of(row.index) {
            None => self.exceptions.count(Code::Unconfirmed, 1),
            Some(dated) if dated.second.abs_diff(second) > DAY_SECONDS => {
                let code = if dated.second > second { Code::ConfirmedLate } else { Code::DatedAhead };
                self.exceptions.list(code, [format!("{} / {}", item(), dated.time())]);
            }
            Some(_) => {}
        }
        if second + 1 < self.last_second {
            self.exceptions.list(Code::Backwards, [item()]);
        }
        if !is_note {
            self.last_second = second;
        }

        if row.operation == "accept" || ["foreign", "recovered"].contains(&row.cause) {
            self.outside.entry(row.origin.unwrap_or(row.index)).or_insert_with(item);
        }
        if row.actors.iter().all(String::is_empty) && (is_note || ["mount", "put"].contains(&row.cause)) {
            self.exceptions.count(Code::NoAuthor, 1);
        }
    }

    /// Take a row of `files.csv`.
    pub fn add_file(&mut self, trail: &Trail<'_>, path: &TreePath, entry: &Entry, has_content: bool) {
        let Some(Put { content, cause, mark, index, .. }) = entry.put() else { return };
        if has_content {
            self.counted.files += 1;
            self.counted.bytes = self.counted.bytes.saturating_add(trail.size_of(content).unwrap_or_default());
        } else if content.file().is_some() {
            self.counted.missing.push(trail.shown_path(path));
        }

        self.counted.foreign += u64::from(*cause == "foreign");
        self.counted.recovered += u64::from(*cause == "recovered");
        if *index == UNLOGGED {
            self.moved_in.insert(trail.shown_path(path));
        }
        if let Some(code) = mark {
            self.exceptions.list(*code, [trail.shown_path(path)]);
            self.outside.remove(index);
        }
    }

    /// Complete the facts of the history. `stated` is what the exporter has signed.
    pub fn finish(self, facts: PackageFacts, format: Format, stated: &Exceptions) -> PackageFacts {
        let PackageFacts { files, bytes, mut missing, foreign, recovered, .. } = self.counted;
        let mut all = self.exceptions;

        let explained: HashSet<&String> = REASONS.iter().flat_map(|code| stated.items(*code)).collect();
        all.list(Code::LeftOut, missing.iter().filter(|path| !explained.contains(path)).cloned());
        missing.extend_from_slice(stated.items(Code::Unprovable));

        all.flag(Code::OldFormat, format == Format::First);
        all.flag(Code::Part, facts.part);
        all.flag(Code::Encrypted, facts.encrypted);
        all.count(Code::Withheld, facts.withheld);
        all.count(Code::WithheldNotes, facts.withheld_notes);
        all.list(Code::Unlisted, facts.unlisted.iter().cloned());
        all.list(Code::MovedIn, self.moved_in);
        all.list(Code::Gaps, self.gaps);
        all.list(Code::OutsideChanges, self.outside.into_values());
        all.append(stated);
        PackageFacts { files, bytes, missing, foreign, recovered, exceptions: all.into_list(), ..facts }
    }
}
