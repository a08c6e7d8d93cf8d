//! Compares a whole file with its baseline, in the pass that hashes it.

use super::Hashed;
use crate::baseline::{Baseline, Recorded};
use crate::stat::Stat;
use crate::verified::GROUP_BYTES;
use blake3::hazmat::HasherExt;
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

    pub(crate) fn recorded(&self) -> Option<&Recorded> {
        self.baseline.recorded.as_deref()
    }

    /// Take the next bytes, which are in one group. `hasher` has that group up to their end.
    pub(crate) fn add(&self, bytes: &[u8], hasher: &blake3::Hasher) {
        const GROUP: usize = GROUP_BYTES as usize;
        let state = &mut *self.state.lock();
        let mut group = bytes;
        if group.len() < GROUP {
            state.rest.extend_from_slice(bytes);
            group = &state.rest;
        }

        if group.len() == GROUP {
            state.has_other_group |= self.baseline.differs(state.groups, group, Some(hasher.finalize_non_root()));
            state.groups += 1;
            state.rest.clear();
        }
    }

    pub(crate) fn finish(&self) {
        let state = &mut *self.state.lock();
        state.has_other_group |= !state.rest.is_empty() && self.baseline.differs(state.groups, &state.rest, None);
    }
}
