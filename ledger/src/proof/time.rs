//! The lines with which a proof carries the statements of witnesses about earlier checkpoints.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::ConsistencyProof;
use super::file::{ProofError, Result, decimal, hash};
use crate::checkpoint::{Checkpoint, CheckpointError, NoteLine};
use crate::hash::Hash;

/// The key name and key id of such a line. No key belongs to them, so other verifiers ignore it.
const NAME: &str = "wizefs.invalid/time@v1";
const ID: [u8; 4] = [0x78, 0x18, 0x05, 0x3a];
/// The key name of a line whose statement is a stake line or an anchor line. Older verifiers would take that for a cosignature.
const EARLIER: &str = "wizefs.invalid/earlier@v1";
/// The most lines that a verifier reads.
const MOST_LINES: usize = 8;

/// The statement of a witness, and the way from its checkpoint to that of a proof.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TimeLine {
    /// What the witness has seen.
    pub confirmed: Checkpoint,
    /// The consistency proof from there.
    pub path: Vec<Hash>,
    /// A time stamp or a cosignature.
    pub statement: Vec<u8>,
}

impl TimeLine {
    /// The line for a statement about `confirmed`.
    pub fn new(confirmed: Checkpoint, path: Vec<Hash>, statement: Vec<u8>) -> TimeLine {
        TimeLine { confirmed, path, statement }
    }

    /// The signature line, with its end.
    pub fn to_text(&self) -> String {
        self.named(NAME)
    }

    /// As [`TimeLine::to_text`], if the statement is the stake line or the anchor line of the earlier checkpoint.
    pub fn to_earlier_text(&self) -> String {
        self.named(EARLIER)
    }

    fn named(&self, name: &str) -> String {
        let path = STANDARD.encode(self.path.iter().flat_map(|hash| hash.0).collect::<Vec<u8>>());
        let bytes = [&ID, self.confirmed.text().as_bytes(), path.as_bytes(), b"\n", &self.statement].concat();
        format!("\u{2014} {name} {}\n", STANDARD.encode(bytes))
    }

    /// The lines of a signed note. Each is about a log that the note continues, and that has the entry `index`. Their statements
    /// are not checked.
    ///
    /// # Errors
    /// A line is malformed, or is about another log.
    pub fn all_in(note: &str, index: u64) -> Result<Vec<TimeLine>> {
        TimeLine::all_named(NAME, note, index)
    }

    /// The earlier checkpoints that a signed note carries, each as a signed note that has the entry `index`.
    ///
    /// # Errors
    /// As [`TimeLine::all_in`].
    pub fn earlier_notes(note: &str, index: u64) -> Result<Vec<String>> {
        let lines = TimeLine::all_named(EARLIER, note, index)?;
        lines.iter().map(|line| Ok(line.confirmed.with_line(&line.statement)?)).collect()
    }

    fn all_named(name: &str, note: &str, index: u64) -> Result<Vec<TimeLine>> {
        let (checkpoint, _, signatures) = Checkpoint::parse(note).ok_or(CheckpointError::Malformed)?;
        let lines = signatures.lines().filter_map(NoteLine::parse).filter(|line| line.name == name && line.id == ID);
        let lines: Vec<NoteLine<'_>> = lines.take(MOST_LINES + 1).collect();
        if lines.len() > MOST_LINES {
            return Err(ProofError::Malformed("it has more than eight confirmed times"));
        }
        let read = |line: &NoteLine<'_>| {
            let line = TimeLine::parse(&line.signature).ok_or(ProofError::Malformed("a confirmed time is damaged"))?;
            line.check(&checkpoint, index).map(|()| line)
        };
        lines.iter().map(read).collect()
    }

    fn parse(bytes: &[u8]) -> Option<TimeLine> {
        let mut parts = bytes.splitn(5, |byte| *byte == b'\n');
        let mut line = || str::from_utf8(parts.next()?).ok();
        let confirmed = Checkpoint { origin: line()?.to_owned(), size: decimal(line()?)?, root: hash(line()?)? };
        let joined = STANDARD.decode(line()?).ok()?;
        let (path, []) = joined.as_chunks() else { return None };
        Some(TimeLine { confirmed, path: path.iter().copied().map(Hash).collect(), statement: parts.next()?.to_vec() })
    }

    fn check(&self, checkpoint: &Checkpoint, index: u64) -> Result<()> {
        let proof = ConsistencyProof { old: self.confirmed.size, new: checkpoint.size, path: self.path.clone() };
        if self.confirmed.origin != checkpoint.origin || !proof.verify(&self.confirmed.root, &checkpoint.root) {
            return Err(ProofError::Refuted("a witness has confirmed another history"));
        }
        if index >= self.confirmed.size {
            return Err(ProofError::Refuted("the entry is newer than the log that a witness has confirmed"));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checkpoint::{LogKey, origin};
    use proptest::prelude::*;

    /// A signed log of two entries, and a line about its first entry.
    fn example() -> (String, TimeLine) {
        let (first, second) = (Hash([1; 32]), Hash([2; 32]));
        let log = |size, root| Checkpoint { origin: origin(&Hash::ZERO), size, root };
        let note = log(2, Hash::node(&first, &second)).sign(&LogKey::from_seed(&[9; 32]));
        (note, TimeLine::new(log(1, first), vec![second], b"a\nstatement\n".to_vec()))
    }

    #[test]
    fn a_line_counts_only_for_the_entries_of_its_own_log() {
        let (note, line) = example();
        let read =
            |line: &TimeLine, count, index| TimeLine::all_in(&(note.clone() + &line.to_text().repeat(count)), index);
        assert_eq!(read(&line, 1, 0), Ok(vec![line.clone()]));
        assert_eq!(read(&line, 0, 0), Ok(vec![]));
        assert!(read(&line, 1, 1).is_err() && read(&line, 8, 0).is_ok() && read(&line, 9, 0).is_err());
        let other = |confirmed| TimeLine { confirmed, ..line.clone() };
        for wrong in [
            other(Checkpoint { origin: "other".into(), ..line.confirmed.clone() }),
            other(Checkpoint { root: Hash::ZERO, ..line.confirmed.clone() }),
            other(Checkpoint { size: 3, ..line.confirmed.clone() }),
            TimeLine { path: vec![], ..other(Checkpoint { size: 0, ..line.confirmed.clone() }) },
            TimeLine { path: vec![], ..line.clone() },
        ] {
            assert!(read(&wrong, 1, 0).is_err(), "{wrong:?}");
        }
    }

    proptest! {
        #[test]
        fn an_edited_line_is_refused_or_confirms_the_same_log(at: prop::sample::Index, byte: u8) {
            let (note, line) = example();
            let mut bytes = STANDARD.decode(line.to_text().rsplit(' ').next().unwrap().trim_end()).unwrap();
            *at.get_mut(&mut bytes) = byte;
            let edited = format!("{note}\u{2014} {NAME} {}\n", STANDARD.encode(bytes));
            for found in TimeLine::all_in(&edited, 0).unwrap_or_default() {
                prop_assert_eq!(&found.confirmed, &line.confirmed);
            }
        }
    }
}
