//! Compares a whole file with its baseline, in the pass that hashes it.

use super::Baseline;
use crate::change::ContentWriter;
use crate::hashing::Hashed;
use crate::stat::Stat;
use crate::verified::GROUP_BYTES;
use parking_lot::Mutex;

#[derive(Debug)]
pub(crate) struct Comparison {
    baseline: Baseline,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    groups: u64,
    /// The beginning of the next group.
    rest: Vec<u8>,
    has_other_group: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// Each byte is recorded or was written by a program, as far as that is known.
    Expected,
    /// No program has written the file, but it differs from its record.
    ChangedUnwritten,
    /// It has another size than the writes have given it.
    Resized,
    /// It has a byte that nobody wrote through the mount.
    Altered,
}

impl Comparison {
    pub(crate) fn new(baseline: Baseline) -> Comparison {
        Comparison { baseline, state: Mutex::default() }
    }

    /// The result of a finished pass. `stat` is from after it.
    pub(crate) fn verdict<W>(&self, hashed: &Hashed<W>, stat: &Stat) -> Verdict {
        match &self.baseline.recorded {
            Some(recorded) if self.baseline.is_unwritten(stat) && recorded.blake3 != hashed.hashes.blake3 => {
                Verdict::ChangedUnwritten
            }
            _ if !self.baseline.allows_size(hashed.size) => Verdict::Resized,
            // No program writes a record that cannot be decrypted.
            _ if self.state.lock().has_other_group || !hashed.is_opened => Verdict::Altered,
            _ => Verdict::Expected,
        }
    }
}

impl ContentWriter for Comparison {
    fn write(&self, mut bytes: &[u8]) {
        const GROUP: usize = GROUP_BYTES as usize;
        let state = &mut *self.state.lock();

        while !bytes.is_empty() {
            let (mut group, later) = bytes.split_at(bytes.len().min(GROUP - state.rest.len()));
            bytes = later;
            if group.len() < GROUP {
                state.rest.extend_from_slice(group);
                group = &state.rest;
            }

            if group.len() == GROUP {
                state.has_other_group |= self.baseline.differs(state.groups, group);
                state.groups += 1;
                state.rest.clear();
            }
        }
    }

    fn finish(&self, _blake3: &[u8; 32]) {
        let state = &mut *self.state.lock();
        state.has_other_group |= !state.rest.is_empty() && self.baseline.differs(state.groups, &state.rest);
    }
}
