//! Which voters do not hear one another. The others relay votes between them.

use std::collections::BTreeMap;
use std::time::Duration;

/// Each node sends at least two packets in this time.
const SILENCE: Duration = Duration::from_secs(7);

#[derive(Default)]
pub(super) struct Relay {
    /// When the last packet of each node has arrived.
    heard: BTreeMap<u64, Duration>,
    /// For each node, those that it does not hear, and when it has said so.
    requests: BTreeMap<u64, (Vec<u64>, Duration)>,
}

impl Relay {
    pub(super) fn note_packet(&mut self, from: u64, now: Duration) {
        self.heard.insert(from, now);
    }

    pub(super) fn is_silent(&self, node: u64, now: Duration) -> bool {
        self.heard.get(&node).is_none_or(|at| now > *at + SILENCE)
    }

    pub(super) fn note_request(&mut self, from: u64, unheard: Vec<u64>, now: Duration) {
        self.requests.insert(from, (unheard, now));
    }

    /// The nodes that have asked for the votes of `signer`.
    pub(super) fn receivers(&self, signer: u64, now: Duration) -> Vec<u64> {
        let wanting =
            self.requests.iter().filter(|(_, (unheard, at))| now <= *at + SILENCE && unheard.contains(&signer));
        wanting.map(|(node, _)| *node).collect()
    }
}
