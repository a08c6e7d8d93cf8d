//! The keys of the rows that have changed since a snapshot last looked. They lead to the entries whose metadata it must read.

use crate::table::RowKey;
use parking_lot::Mutex;
use std::collections::HashSet;

/// Above this many keys, the next snapshot does a full scan instead.
const MAX_KEYS: usize = 200_000;

#[derive(Debug, Default)]
pub(crate) struct Touched(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    is_on: bool,
    keys: HashSet<Vec<u8>>,
    is_incomplete: bool,
}

impl Touched {
    pub(crate) fn set_on(&self, is_on: bool) {
        *self.0.lock() = State { is_on, ..State::default() };
    }

    pub(crate) fn add<'a>(&self, keys: impl IntoIterator<Item = &'a [u8]>) {
        let mut state = self.0.lock();
        if state.is_on {
            state.keys.extend(keys.into_iter().filter(|key| RowKey::of(key).is_some()).map(<[u8]>::to_vec));
        }
        if state.keys.len() > MAX_KEYS {
            state.keys.clear();
            state.is_incomplete = true;
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.0.lock().keys.len()
    }

    /// Take the keys, sorted.
    pub(crate) fn take(&self) -> Vec<Vec<u8>> {
        let keys = std::mem::take(&mut self.0.lock().keys);
        let mut keys = Vec::from_iter(keys);
        keys.sort_unstable();
        keys
    }

    /// Any entry may have changed.
    pub(crate) fn add_all(&self) {
        self.0.lock().is_incomplete = true;
    }

    /// Whether keys are missing since the last call.
    pub(crate) fn take_incomplete(&self) -> bool {
        std::mem::take(&mut self.0.lock().is_incomplete)
    }
}
