//! The one list of all that limits a package. The export, the report and each verifier print it.
//!
//! `summary` derives exceptions from the rows. The exporter signs those that only it knows, in `evidence/stated.txt`.

use std::collections::BTreeMap;
use wizefs_api::Exception;

/// The most items of one exception that are shown to people.
const MAX_SHOWN: usize = 100;

macro_rules! codes {
    ($($code:ident $name:literal $text:literal,)*) => {
        /// The kinds of exceptions, in the order of the list.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Code { $($code),* }

        const CODES: &[(Code, &str, &str)] = &[$((Code::$code, $name, $text)),*];
    };
}

codes! {
    OldFormat "old-format" "An older wizefs made this package, so it does not report a chosen moment, later changes or known differences",
    EarlierMoment "earlier-moment" "This is the folder at an earlier moment, which may not be its present state",
    LaterChanges "later-changes" "Changes after that moment, which the package does not show",
    ChangedLater "changed-later" "Files that were changed, moved or removed later",
    LaterNotes "later-notes" "Notes after that moment, which the package does not show",
    Deleted "deleted" "The folder was deleted before the export",
    Namesakes "namesakes" "Other folders with the same name, which the package does not show",
    OtherPath "other-path" "Another file or folder had this path at the time of the export",
    SecondHistory "second-history" "A cosigner, a main chain or a backup has seen another history of this log",
    Differs "differs" "Paths that were damaged or changed outside wizefs at the time of the export",
    NotCompared "not-compared" "The exporting machine could not compare the folder with its history, so recent changes may be missing",
    NotFinal "not-final" "Changes and notes that were not final yet, and are left out",
    Part "part" "This is a part of the folder, and only the exporter says that it is complete",
    HistoryBegins "history-begins" "Times at which the history of this part begins or resumes. What happened to it under another path, or to what had its path, is not shown",
    AroundPart "around-part" "Other changes and notes about the paths of this part, or the folders above it, which the package does not show",
    Moves "moves" "Moves into or out of this part, which only the exporter states",
    MovedIn "moved-in" "Files that were moved into this part, so that only the exporter says what was recorded for them",
    Exclusions "exclusions" "Patterns of paths that are or were excluded, so that their contents are neither kept nor checked",
    Excluded "excluded" "Files left out because they are excluded",
    Trashed "trashed" "Files left out because they are in the trash",
    Damaged "damaged" "Files left out because they are damaged",
    NotKept "not-kept" "Files left out because their content is not available",
    Unprovable "unprovable" "Files left out because a change that leads to them is erased",
    LeftOut "left-out" "Files left out without a reason",
    Unlisted "unlisted" "Files that the history has, but the package lacks",
    Withheld "withheld" "Changes that are erased or withheld",
    Gaps "gaps" "Paths with an earlier change that is erased or not shown",
    WithheldNotes "withheld-notes" "Notes that are erased or withheld",
    Erasures "erasures" "The folder has erased changes or notes, which may concern these files",
    Foreign "foreign" "Files from outside wizefs, for which nobody vouches",
    Accepted "accepted" "Files from outside wizefs, which the owner has accepted",
    Recovered "recovered" "Files that were found after a crash",
    OutsideChanges "outside-changes" "Other changes that came from outside wizefs, or were found after a crash",
    Unfinished "unfinished" "Files that were being written, and may be unfinished",
    NotSnapshot "not-snapshot" "This is not a snapshot, so files that were open may be inconsistent",
    Encrypted "encrypted" "The folder is encrypted, so the names of its files are only the owner's word",
    NoAuthor "no-author" "Changes and notes without a recorded user",
    Unconfirmed "unconfirmed" "Entries for which only the owner's clock says when",
    ConfirmedLate "confirmed-late" "Entries that were confirmed more than a day after the owner's date",
    DatedAhead "dated-ahead" "Entries that were confirmed more than a day before the owner's date",
    Backwards "backwards" "Entries that are dated before the previous change",
}

impl Code {
    pub fn name(self) -> &'static str {
        CODES[self as usize].1
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Found {
    count: u64,
    items: Vec<String>,
}

/// The exceptions so far. Each item is one line, as [`super::table::shown`] makes it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Exceptions(BTreeMap<Code, Found>);

impl Exceptions {
    pub fn add(&mut self, code: Code, count: u64, items: impl IntoIterator<Item = String>) {
        let found = self.0.entry(code).or_default();
        found.count = found.count.saturating_add(count);
        found.items.extend(items);
    }

    /// Add an exception that counts nothing, if it applies.
    pub fn flag(&mut self, code: Code, applies: bool) {
        if applies {
            self.add(code, 0, None);
        }
    }

    /// Add an exception without items, unless its count is 0.
    pub fn count(&mut self, code: Code, count: u64) {
        if count > 0 {
            self.add(code, count, None);
        }
    }

    /// Add items, each of which counts once.
    pub fn list(&mut self, code: Code, items: impl IntoIterator<Item = String>) {
        for item in items {
            self.add(code, 1, [item]);
        }
    }

    pub fn has(&self, code: Code) -> bool {
        self.0.contains_key(&code)
    }

    pub fn items(&self, code: Code) -> &[String] {
        self.0.get(&code).map_or(&[], |found| &found.items)
    }

    pub(super) fn append(&mut self, other: &Exceptions) {
        for (code, found) in &other.0 {
            self.add(*code, found.count, found.items.iter().cloned());
        }
    }

    /// The text of `evidence/stated.txt`.
    pub fn to_text(&self) -> String {
        let mut text = String::new();
        for (code, found) in &self.0 {
            text += &format!("{} {}\n", code.name(), found.count);
            text.extend(found.items.iter().map(|item| format!("{}: {item}\n", code.name())));
        }
        text
    }

    /// Add a line of that text. None if it is malformed.
    pub fn read(&mut self, line: &[u8]) -> Option<()> {
        let (word, rest) = str::from_utf8(line).ok()?.strip_suffix('\n')?.split_once(' ')?;
        let name = word.strip_suffix(':').unwrap_or(word);
        let (code, ..) = CODES.iter().find(|(_, known, _)| *known == name)?;
        if name == word {
            self.add(*code, super::excerpt::number(rest)?, None);
        } else {
            self.add(*code, 0, [rest.to_owned()]);
        }
        Some(())
    }

    pub(crate) fn into_list(self) -> Vec<Exception> {
        let describe = |(code, Found { count, items }): (Code, Found)| {
            let (_, name, text) = CODES[code as usize];
            let text = if count == 0 { text.to_owned() } else { format!("{text}: {count}") };
            Exception { code: name.to_owned(), count, text, items }
        };
        self.0.into_iter().map(describe).collect()
    }
}

/// The first items, and how many more there are.
pub fn shortened(items: &[String]) -> Vec<String> {
    let (first, rest) = items.split_at(items.len().min(MAX_SHOWN));
    first.iter().cloned().chain((!rest.is_empty()).then(|| format!("and {} more", rest.len()))).collect()
}
