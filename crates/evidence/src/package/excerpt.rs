//! Some entries of a log, and the hashes of all that is between them.

use super::invalid;
use super::moved::Moved;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use std::collections::BTreeSet;
use wizefs_api::error::Result;
use wizefs_ledger::Hash;

pub const FIRST_LINE: &str = "wizefs.invalid/excerpt@v2\n";
pub(super) const FIRST_LINE_OF_FORMAT_1: &str = "wizefs.invalid/excerpt@v1\n";
/// The longest line, in bytes, with its end.
pub(super) const MAX_LINE: usize = 1_000_001;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DateKind {
    Voters,
    Anchor,
}

impl DateKind {
    pub const ALL: [DateKind; 2] = [DateKind::Voters, DateKind::Anchor];

    fn word(self) -> &'static str {
        match self {
            DateKind::Voters => "voters",
            DateKind::Anchor => "anchor",
        }
    }

    /// What the tables call it. The name of a witness has no brackets.
    pub fn label(self) -> String {
        format!("({})", self.word())
    }
}

/// The stake line or the anchor line of the log so far.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Date {
    pub kind: DateKind,
    /// The time for the tables, in seconds since 1970.
    pub second: u64,
    /// A signature line, with its end.
    pub line: String,
}

pub(super) fn number(digits: &str) -> Option<u64> {
    digits.parse().ok().filter(|number: &u64| number.to_string() == digits)
}

/// A line after the first.
#[derive(Debug, PartialEq, Eq)]
pub enum Line {
    Entry(Vec<u8>),
    Skip(u64, Hash),
    Date(Date),
    Moved(Box<Moved>),
}

impl Line {
    pub fn to_text(&self) -> String {
        match self {
            Line::Entry(bytes) => format!("entry {}\n", STANDARD.encode(bytes)),
            Line::Skip(count, hash) => format!("skip {count} {}\n", STANDARD.encode(hash.0)),
            Line::Date(Date { kind, second, line }) => format!("{} {second} {line}", kind.word()),
            Line::Moved(moved) => format!("moved {}\n", STANDARD.encode(moved.to_bytes())),
        }
    }

    pub(super) fn parse(line: &[u8]) -> Option<Line> {
        let (word, rest) = str::from_utf8(line).ok()?.strip_suffix('\n')?.split_once(' ')?;
        match word {
            "entry" => STANDARD.decode(rest).ok().map(Line::Entry),
            "moved" => Moved::from_bytes(&STANDARD.decode(rest).ok()?).map(Box::new).map(Line::Moved),
            "skip" => {
                let (digits, hash) = rest.split_once(' ')?;
                let count = number(digits)?;
                Some(Line::Skip(count, Hash(STANDARD.decode(hash).ok()?.try_into().ok()?)))
            }
            _ => {
                let kind = DateKind::ALL.into_iter().find(|kind| kind.word() == word)?;
                let (digits, line) = rest.split_once(' ')?;
                Some(Line::Date(Date { kind, second: number(digits)?, line: format!("{line}\n") }))
            }
        }
    }
}

/// The lines of an excerpt with these entries, which end at each of these sizes. Each is its first index, and the number of entries
/// that it skips.
pub fn plan<'a>(entries: &'a BTreeSet<u64>, sizes: &'a BTreeSet<u64>) -> impl Iterator<Item = (u64, Option<u64>)> {
    let mut next = 0;
    std::iter::from_fn(move || {
        let size = sizes.range(next + 1..).next()?;
        let room = entries.range(next..).next().map_or(size, |entry| entry.min(size)) - next;
        let line = (next, (room > 0).then(|| 1 << room.ilog2().min(next.trailing_zeros())));
        next += line.1.unwrap_or(1);
        Some(line)
    })
}

/// The log, as far as the lines so far have it.
#[derive(Debug, Default)]
pub(super) struct Log {
    pub(super) size: u64,
    /// The complete subtrees, largest first: how many entries each has, and its hash.
    subtrees: Vec<(u64, Hash)>,
}

impl Log {
    pub(super) fn append(&mut self, mut count: u64, mut hash: Hash) -> Result<()> {
        let size = self.size.checked_add(count).filter(|_| count.is_power_of_two() && self.size.is_multiple_of(count));
        self.size = size.ok_or_else(|| invalid("the excerpt of the log skips entries that are no subtree"))?;
        while let Some((_, left)) = self.subtrees.pop_if(|(left, _)| *left == count) {
            (count, hash) = (2 * count, Hash::node(&left, &hash));
        }
        self.subtrees.push((count, hash));
        Ok(())
    }

    /// None while it is empty.
    pub(super) fn root(&self) -> Option<Hash> {
        self.subtrees.iter().rev().map(|(_, hash)| *hash).reduce(|right, left| Hash::node(&left, &right))
    }
}
