//! Adds what the chain says to an excerpt: who the signers are, and the dates that voters and main chains have signed.

use super::Export;
use super::choice::Choice;
use crate::evidence::dates::Signer;
use std::collections::{BTreeMap, HashSet};
use wizefs_api::error::{Error, Result};
use wizefs_evidence::package::excerpt::DateKind;
use wizefs_ledger::{Body, Label, PublicKey};

/// The entries within this many seconds share one date, as they share the statement of a witness.
const SHARED_SECONDS: u64 = 3600;

impl Choice {
    /// The first keys of the authors and of the exporter.
    pub(super) fn wallets(&self, export: &Export) -> Result<HashSet<PublicKey>> {
        let ledger = &export.exporter.ledger;
        self.authors
            .iter()
            .chain([ledger.own().public()])
            .map(|key| ledger.first_key(key).map_err(Error::from))
            .collect()
    }

    /// Add the lists of nodes and the rotations of keys that identify the authors and the exporter.
    pub(super) fn add_members(&mut self, export: &Export) -> Result<()> {
        let ledger = &export.exporter.ledger;
        let was_staked = !ledger.stake_keys()?.is_empty();
        if !was_staked && !export.is_alone && export.exporter.shards.first_anchors(0)?.is_empty() {
            return Ok(());
        }

        let wallet_of = |key: &PublicKey| ledger.first_key(key).map_err(Error::from);
        let wallets = self.wallets(export)?;
        let creation = self.entries.first().copied().unwrap_or_default();

        // For each wallet, one list that has it, and one for each name that voters have given it since the creation.
        let mut lists: BTreeMap<PublicKey, Vec<(u64, Option<Label>)>> = BTreeMap::new();
        for (index, body) in ledger.membership_entries()? {
            match body {
                Body::Rotate(handover) if wallets.contains(&wallet_of(&handover.old)?) => {
                    self.entries.insert(index);
                }
                Body::Nodes(nodes) => {
                    for node in nodes.list.iter().filter(|node| wallets.contains(&node.wallet)) {
                        let names = lists.entry(node.wallet).or_default();
                        if index < creation {
                            names.clear();
                        }
                        let name = nodes.is_staked().then(|| node.name.clone());
                        if names.last().is_none_or(|(_, last)| name.is_some() && *last != name) {
                            names.push((index, name));
                        }
                    }
                }
                _ => {}
            }
        }
        self.entries.extend(lists.into_values().flatten().map(|(index, _)| index));
        Ok(())
    }

    /// The last change and the last entry get their first dates, and each other entry one from the hour after its first.
    pub(super) fn add_dates(&mut self, export: &Export) -> Result<()> {
        let exact = [self.last_change, self.entries.last().copied().unwrap_or_default()];
        // Signing the package asks the main chain again, and warns if it is away.
        drop(exact.iter().try_for_each(|index| export.exporter.shards.have_anchor(index + 1)));

        for kind in DateKind::ALL {
            let mut chosen: BTreeMap<u64, Signer> = BTreeMap::new();
            let mut period_start: Option<u64> = None;
            let mut from: u64 = 0;
            while let Some(index) = self.entries.range(from..).next()
                && let Some(first) = Signer::first(&export.exporter.evidence, kind, *index)?.into_iter().next()
            {
                if period_start.is_some_and(|start| first.second().abs_diff(start) <= SHARED_SECONDS) {
                    chosen.pop_last();
                } else {
                    period_start = Some(first.second());
                }
                from = first.size();
                chosen.insert(from, first);
            }

            for index in exact {
                chosen.extend(
                    Signer::first(&export.exporter.evidence, kind, index)?
                        .into_iter()
                        .map(|signer| (signer.size(), signer)),
                );
            }
            for (size, signer) in chosen {
                self.sizes.insert(size);
                self.dates.entry(size).or_default().push(signer.date(&export.exporter.ledger)?);
            }
        }
        Ok(())
    }
}
