//! Who has signed the entries of a package, and what the chain calls them.

use std::collections::HashMap;
use wizefs_api::PackageSigner;
use wizefs_ledger::{Body, PublicKey, Transaction};

#[derive(Default)]
pub(super) struct Signers {
    /// The first key of the wallet, for each later key.
    first_keys: HashMap<PublicKey, PublicKey>,
    names: HashMap<PublicKey, Vec<String>>,
    /// The wallets that have signed the creation, a change or a note.
    authors: Vec<PublicKey>,
    /// The index of the last entry that needs a trusted checkpoint. An author's signature is enough for its notes and its rotations.
    pub(super) last_needed: u64,
}

impl Signers {
    fn wallet_of(&self, key: &PublicKey) -> PublicKey {
        *self.first_keys.get(key).unwrap_or(key)
    }

    /// Take the next entry of the excerpt.
    pub(super) fn add(&mut self, index: u64, transaction: &Transaction, is_of_bucket: bool) {
        match transaction.body() {
            Some(Body::Nodes(nodes)) => {
                for node in &nodes.list {
                    let names = self.names.entry(node.wallet).or_default();
                    names.extend(Some(node.name.to_string()).filter(|name| nodes.is_staked() && !names.contains(name)));
                }
                self.last_needed = index;
            }
            Some(Body::Rotate(handover)) => {
                self.first_keys.insert(handover.new, self.wallet_of(&handover.old));
                if transaction.author() != Some(&handover.old) {
                    self.last_needed = index;
                }
            }
            Some(Body::File(_)) => self.last_needed = index,
            _ => {}
        }

        if let Some(wallet) = transaction.author().map(|key| self.wallet_of(key))
            && is_of_bucket
            && !self.authors.contains(&wallet)
        {
            self.authors.push(wallet);
            self.last_needed = index;
        }
    }

    /// Whether a key belongs to an author, or to a node of the chain.
    pub(super) fn knows(&self, key: &PublicKey) -> bool {
        let wallet = self.wallet_of(key);
        self.authors.contains(&wallet) || self.names.contains_key(&wallet)
    }

    /// Unless voters have agreed to the names, the owner has chosen them.
    pub(super) fn describe(&self, key: &PublicKey, are_names_agreed: bool) -> PackageSigner {
        let wallet = self.wallet_of(key);
        let member = self
            .names
            .get(&wallet)
            .filter(|names| are_names_agreed && !names.is_empty())
            .map(|names| names.join(" / "));
        PackageSigner { address: wallet.address().to_string(), member }
    }

    pub(super) fn authors(&self, are_names_agreed: bool) -> Vec<PackageSigner> {
        self.authors.iter().map(|wallet| self.describe(wallet, are_names_agreed)).collect()
    }
}
