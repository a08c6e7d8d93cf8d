//! The statements of witnesses in an excerpt, and the time that they confirm for each entry.

use super::excerpt::Date;
use super::invalid;
use jiff::Timestamp;
use std::collections::BTreeSet;
use wizefs_api::error::Result;
use wizefs_api::{self as api, Confirmation, TIME_KEY, WitnessKind, time_key_parts};
use wizefs_ledger::{Checkpoint, Transaction};

/// What a witness has said about the log of some size.
pub struct Statement<'t> {
    pub name: &'t str,
    pub size: u64,
    pub bytes: &'t [u8],
}

impl<'t> Statement<'t> {
    /// The statement in the entry `index`, if it has one.
    pub fn of(index: u64, transaction: &'t Transaction) -> Result<Option<Statement<'t>>> {
        let pair = transaction.pair().filter(|pair| pair.key.starts_with(TIME_KEY));
        let Some((key, bytes)) = pair.and_then(|pair| Some((&pair.key, api::whole_value(pair)?))) else {
            return Ok(None);
        };
        match time_key_parts(key) {
            Some((name, size)) if api::is_plain_name(name) && (1..=index).contains(&size) => {
                Ok(Some(Statement { name, size, bytes }))
            }
            _ => Err(invalid(format!("the statement of a witness in entry {index} is malformed"))),
        }
    }

    /// The files that let openssl check a time stamp.
    pub fn files(&self, checkpoint: &Checkpoint) -> Vec<(String, Vec<u8>)> {
        if crate::proof_check::cosignature_in(self.bytes).is_some() {
            return Vec::new();
        }
        let Statement { name, size, bytes } = self;
        let text = (format!("evidence/time/{size}.txt"), checkpoint.text().into_bytes());
        vec![text, (format!("evidence/time/{size}-{name}.tsr"), bytes.to_vec())]
    }
}

/// A statement that is judged.
#[derive(Debug, Clone)]
pub struct Judged {
    pub name: String,
    pub size: u64,
    pub said: Confirmation,
}

impl Judged {
    /// None for a cosignature without a time.
    pub fn dated(&self) -> Option<Dated> {
        let second = self.said.time.parse().map_or(u64::MAX, |time: Timestamp| time.as_second().unsigned_abs());
        let has_time = self.said.kind == WitnessKind::Authority || second > 0;
        has_time.then(|| Dated { second, name: self.name.clone(), size: self.size })
    }
}

/// The time by which the log had some size, according to a witness, the voters or a main chain.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Dated {
    /// In seconds since 1970.
    pub second: u64,
    pub name: String,
    pub size: u64,
}

impl Dated {
    pub fn of(size: u64, date: &Date) -> Dated {
        Dated { second: date.second, name: date.kind.label(), size }
    }

    pub fn time(&self) -> String {
        super::table::time(self.second.saturating_mul(1_000_000))
    }
}

/// For each size, the earliest time of that size or a larger one.
#[derive(Debug, Default)]
pub struct Times(Vec<Dated>);

impl Times {
    pub fn new(all: impl IntoIterator<Item = Dated>) -> Times {
        let mut earliest: Vec<Dated> = Vec::new();
        for one in BTreeSet::from_iter(all) {
            if earliest.last().is_none_or(|last| last.size < one.size) {
                earliest.push(one);
            }
        }
        Times(earliest)
    }

    /// The earliest time of a log that has this entry.
    pub fn of(&self, index: u64) -> Option<&Dated> {
        self.0.get(self.0.partition_point(|one| one.size <= index))
    }
}
