//! Prints the warnings of replies. A command that asks twice, for a plan and for its result, shows each warning once.

use super::{Terminal, progress};
use parking_lot::Mutex;
use wizefs_api::warning::Warning;

struct Heard {
    all: Vec<Warning>,
    /// So many of them are in a JSON document.
    documented: usize,
}

static HEARD: Mutex<Heard> = Mutex::new(Heard { all: Vec::new(), documented: 0 });

impl Terminal {
    /// Print those of these warnings that are new.
    pub(crate) fn hear(&self, warnings: impl IntoIterator<Item = Warning>) {
        for warning in warnings {
            let mut heard = HEARD.lock();
            if heard.all.contains(&warning) {
                continue;
            }
            progress::above_any(|| {
                if warning.minor {
                    self.note(&warning.message)
                } else {
                    self.alert(&warning.message)
                }
                warning.hint.iter().for_each(|hint| self.hint(hint));
            });
            heard.all.push(warning);
        }
    }
}

/// All warnings of this process.
pub(crate) fn heard() -> Vec<Warning> {
    HEARD.lock().all.clone()
}

/// The warnings that no JSON document has got yet.
pub(super) fn take_undocumented() -> Vec<Warning> {
    let mut heard = HEARD.lock();
    let new = heard.all[heard.documented..].to_vec();
    heard.documented = heard.all.len();
    new
}
