//! What witnesses, voters and main chains say in an excerpt, and which of it the user trusts.

use crate::package::times::{Dated, Judged, Times};
use std::collections::{BTreeMap, BTreeSet};
use wizefs_api::{Confirmation, PackageWitness};

/// A checkpoint that voters or a main chain have signed.
pub(super) struct DatedNote {
    pub(super) dated: Dated,
    pub(super) note: String,
    /// Whether a key of the policy confirms that time.
    pub(super) is_trusted: bool,
}

#[derive(Default)]
pub(super) struct Statements {
    pub(super) judged: Vec<Judged>,
    pub(super) dates: Vec<DatedNote>,
    /// The files that repeat the time stamps for openssl.
    pub(super) files: Vec<String>,
}

impl Statements {
    /// The times in the tables.
    pub(super) fn claimed_times(&self) -> Times {
        Times::new(self.judged.iter().filter_map(Judged::dated).chain(self.dates.iter().map(|one| one.dated.clone())))
    }

    /// The owner may have made the cosigners in her own file. `of_proof` is the time of the package's own checkpoint.
    pub(super) fn trusted_times(&self, of_proof: Option<Dated>) -> Times {
        let of_witnesses =
            self.judged.iter().filter(|one| one.said.trusted && !one.said.from_owner).filter_map(Judged::dated);
        let of_chains = self.dates.iter().filter(|one| one.is_trusted).map(|one| one.dated.clone());
        Times::new(of_witnesses.chain(of_chains).chain(of_proof))
    }

    /// The trusted checkpoints that have an entry.
    pub(super) fn notes_with(&self, index: u64) -> Vec<String> {
        self.dates.iter().filter(|one| one.is_trusted && one.dated.size > index).map(|one| one.note.clone()).collect()
    }

    /// What the trusted witnesses of an entry say, the earliest first.
    pub(super) fn confirming(&self, index: u64) -> Vec<Confirmation> {
        let covering = self.judged.iter().filter(|one| one.said.trusted && one.size > index);
        let mut all: Vec<Confirmation> = covering.map(|one| one.said.clone()).collect();
        all.sort_by(|one, other| one.time.cmp(&other.time));
        all
    }

    pub(super) fn unchecked_dates(&self) -> Vec<String> {
        let names: BTreeSet<&String> =
            self.dates.iter().filter(|one| !one.is_trusted).map(|one| &one.dated.name).collect();
        names.into_iter().cloned().collect()
    }

    pub(super) fn witnesses(&self) -> Vec<PackageWitness> {
        let mut all: BTreeMap<_, PackageWitness> = BTreeMap::new();
        for Judged { name, said, .. } in &self.judged {
            let new = || PackageWitness { name: name.clone(), statements: 0, last: said.clone() };
            let witness = all.entry((name, &said.by, &said.key, &said.fingerprint, &said.problem)).or_insert_with(new);
            witness.statements += 1;
            witness.last = said.clone();
        }
        all.into_values().collect()
    }
}
