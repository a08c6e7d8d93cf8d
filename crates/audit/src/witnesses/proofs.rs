//! Adds the statements of witnesses to proofs.

use super::Witnesses;
use super::ask::at_once;
use super::records::Record;
use std::time::{Duration, Instant};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::warning::{self, Warning};
use wizefs_datadir::config::file::Witness;
use wizefs_evidence::proof_check::dated_part;
use wizefs_ledger::Checkpoint;
use wizefs_ledger::proof::TimeLine;

/// How long a proof waits for a witness.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The most statements in one proof.
const MAX_LINES: usize = 4;

/// What the witnesses have added to a proof.
#[derive(Debug, Default)]
pub struct Confirmed {
    /// Whether a witness confirms the entry of the first text.
    pub is_confirmed: bool,
    /// The witnesses that were asked in vain, and why.
    pub warnings: Vec<Warning>,
}

impl Witnesses {
    /// Add the witnesses to a proof and its state proof, or to one alone. They have one checkpoint. A witness that has not confirmed
    /// their entries is asked now, and each cosigner is asked for the checkpoint.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub(crate) fn confirm<'t>(&self, texts: impl IntoIterator<Item = &'t mut String>) -> Result<Confirmed> {
        let texts: Vec<_> = texts.into_iter().filter_map(|text| Some((dated_part(text)?, text))).collect();
        let Some((newest, _)) = texts.iter().max_by_key(|(dated, _)| dated.index) else {
            return Ok(Confirmed::default());
        };
        let note = newest.checkpoint.clone();
        let checkpoint = Checkpoint::unchecked(&note).map_err(|e| Error::new(Kind::LedgerDamaged, e.to_string()))?;
        let mut warnings = Vec::new();
        let all =
            self.all().inspect_err(|error| warnings.push(warning::witnesses_unreadable(error))).unwrap_or_default();
        let stored = |index| {
            let mut records = self.statements_for(index, &all)?;
            records.retain(|record| record.size <= checkpoint.size);
            Ok::<_, Error>(records)
        };
        let asked = self.choose(&all, &stored(newest.index)?, &mut warnings)?;
        let answers = at_once(&asked, |(witness, is_lacking)| self.ask(witness, &note, *is_lacking, TIMEOUT).statement);
        // These are not stored without a majority of the nodes.
        let mut fresh = Vec::new();
        let mut cosignatures = String::new();
        for ((Witness { name, key, .. }, _), answer) in asked.into_iter().zip(answers) {
            match answer {
                Ok(statement) => {
                    cosignatures.extend(key.map(|_| String::from_utf8_lossy(&statement)));
                    fresh.push(Record { name, size: checkpoint.size, statement, txid: None, is_current: true });
                }
                Err(error) => warnings.push(warning::witness_missing(&name, &error.message)),
            }
        }
        let mut confirmed = Vec::new();
        for (dated, text) in texts {
            let mut records = stored(dated.index)?;
            let lacking = fresh.iter().filter(|new| lack(&records, &new.name)).cloned();
            records.extend(lacking.collect::<Vec<_>>());
            confirmed.push(!records.is_empty());
            let left_out = keep_best(&mut records).into_iter().filter(|record| record.is_current);
            warnings.extend(
                left_out.map(|record| warning::witness_missing(&record.name, &"a proof has room for four witnesses")),
            );
            *text += &(self.lines(records, &checkpoint)? + &cosignatures);
        }
        let is_confirmed = confirmed.first() == Some(&true);
        if !is_confirmed && warnings.is_empty() && !self.statements_for(0, &[])?.is_empty() {
            warnings.push(warning::no_witness_here());
        }
        warnings.sort_by(|one, other| one.message.cmp(&other.message));
        warnings.dedup();
        Ok(Confirmed { is_confirmed, warnings })
    }

    /// A time stamp of a text, from the first authority that gives one. Those whose last request has failed are left alone.
    pub(crate) fn stamp(&self, text: &[u8]) -> Option<Vec<u8>> {
        let works = |witness: &Witness| self.contact(&witness.name).is_ok_and(|contact| contact.failure.is_none());
        let mut authorities = self.all().ok()?.into_iter().filter(|witness| witness.key.is_none() && works(witness));
        authorities.find_map(|witness| {
            self.request(&witness, Instant::now() + TIMEOUT).and_then(|request| request.stamp(text)).ok()
        })
    }

    /// The witnesses to ask, each with whether `records` lack it. Those that are left alone get a warning.
    fn choose(&self, all: &[Witness], records: &[Record], warnings: &mut Vec<Warning>) -> Result<Vec<(Witness, bool)>> {
        let mut asked = Vec::new();
        for witness in all {
            let is_lacking = lack(records, &witness.name);
            if !is_lacking && witness.key.is_none() {
                continue;
            }
            match self.contact(&witness.name)?.failure {
                // A silent authority must not delay each proof that another witness has confirmed.
                Some(failure)
                    if failure.is_fork
                        || witness.key.is_none() && !records.is_empty() && failure.is_recent(api::now_us()) =>
                {
                    warnings.push(warning::witness_missing(&witness.name, &failure.message));
                }
                _ => asked.push((witness.clone(), is_lacking)),
            }
        }
        Ok(asked)
    }

    /// Time stamps come first, so that a script finds one for openssl.
    fn lines(&self, mut records: Vec<Record>, checkpoint: &Checkpoint) -> Result<String> {
        records.sort_by_key(|record| !record.statement.starts_with(&[0x30]));
        let ledger = &self.ledger;
        let line = |Record { size, statement, .. }| {
            let path = ledger.consistency_proof(size, checkpoint.size)?.path;
            let root = ledger.log_root(size)?.unwrap_or_default();
            Ok(TimeLine::new(Checkpoint { size, root, ..checkpoint.clone() }, path, statement).to_text())
        };
        records.into_iter().map(line).collect()
    }
}

/// Keep the oldest statement, the current witnesses, and then the others, as far as a proof has room. Returns the rest.
fn keep_best(records: &mut Vec<Record>) -> Vec<Record> {
    records.sort_by_key(|record| record.size);
    records.get_mut(1..).unwrap_or_default().sort_by_key(|record| !record.is_current);
    records.split_off(MAX_LINES.min(records.len()))
}

fn lack(records: &[Record], name: &str) -> bool {
    !records.iter().any(|record| record.is_current && record.name == name)
}
