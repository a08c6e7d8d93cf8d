//! The statements of witnesses in an excerpt, and the time that they confirm for each entry.

use super::invalid;
use crate::api::{self, Confirmation, TIME_KEY, WitnessKind, time_key_parts};
use crate::error::Result;
use wizefs_ledger::{Checkpoint, Transaction};

/// What a witness has said about the log of some size.
pub(crate) struct Statement<'t> {
    pub(crate) name: &'t str,
    pub(crate) size: u64,
    pub(crate) bytes: &'t [u8],
}

impl<'t> Statement<'t> {
    /// The statement in the entry `index`, if it has one.
    pub(crate) fn of(index: u64, transaction: &'t Transaction) -> Result<Option<Statement<'t>>> {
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
    pub(crate) fn files(&self, checkpoint: &Checkpoint) -> Vec<(String, Vec<u8>)> {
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
pub(crate) struct Judged {
    pub(crate) name: String,
    pub(crate) size: u64,
    pub(crate) said: Confirmation,
}

/// For each size, the earliest of the statements about that size or a larger one.
#[derive(Debug, Default)]
pub(crate) struct Times(Vec<Judged>);

impl Times {
    pub(crate) fn new<'j>(statements: impl IntoIterator<Item = &'j Judged>) -> Times {
        let is_dated = |one: &&Judged| one.said.kind == WitnessKind::Authority || one.said.time != api::time(0);
        let mut all: Vec<&Judged> = statements.into_iter().filter(is_dated).collect();
        all.sort_by_key(|one| (&one.said.time, &one.name));
        let mut earliest: Vec<Judged> = Vec::new();
        for one in all {
            earliest.extend(earliest.last().is_none_or(|last| last.size < one.size).then(|| one.clone()));
        }
        Times(earliest)
    }

    /// The earliest statement about a log that has this entry.
    pub(crate) fn of(&self, index: u64) -> Option<&Judged> {
        self.0.get(self.0.partition_point(|one| one.size <= index))
    }
}
