//! The statements of witnesses, as values on the chain.

use super::Witnesses;
use std::collections::{BTreeSet, HashSet};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, TIME_KEY, time_key_parts};
use wizefs_datadir::config::file::Witness;
use wizefs_ledger::store::Direction;
use wizefs_ledger::{Body, Draft, Logged, Pair, PublicKey, Standing, Statement, StoredValue, TxId};
use wizefs_storage::chain::consensus::Consensus;

/// The longest name in the key of a statement. A package with a longer one is invalid.
const MAX_NAME: usize = 64;

/// The newest statement of a witness.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Last {
    /// The size of the log that it confirms.
    pub(super) size: u64,
    /// When it was recorded.
    pub(super) time_us: u64,
}

/// A statement, with the name of its witness and the size of the log that it confirms.
#[derive(Clone)]
pub(super) struct Record {
    pub(super) name: String,
    pub(super) size: u64,
    pub(super) statement: Vec<u8>,
    /// None if it is not stored.
    pub(super) txid: Option<TxId>,
    /// Whether it is from a witness that this node asks, with its present settings.
    pub(super) is_current: bool,
}

fn prefix(name: &str) -> Vec<u8> {
    [TIME_KEY, name.as_bytes(), b"/"].concat()
}

fn key(name: &str, size: u64) -> Vec<u8> {
    [&prefix(name)[..], &size.to_be_bytes()].concat()
}

impl Witnesses {
    /// The name under which the statements of a witness are stored. Under stake, each node has the names that begin with its number.
    fn stored_name(&self, name: &str) -> String {
        match self.members.own_number().filter(|_| self.ledger.is_staked()) {
            Some(number) => format!("{number}.{name}").chars().take(MAX_NAME).collect(),
            None => name.to_owned(),
        }
    }

    /// Whether a node that is none of `members` has stated a value under stake. It may have made it up, to spoil the proofs of this one.
    fn is_of_other_member(&self, stored: &StoredValue, members: &HashSet<PublicKey>) -> Result<bool> {
        let ledger = &self.ledger;
        let Some(Logged { block: Some(height), transaction: Some(stated), .. }) = self.chain.logged(&stored.txid)?
        else {
            return Ok(false);
        };
        let is_staked = ledger.block(height)?.is_some_and(|block| block.header.is_staked());
        let wallet = stated.author().filter(|_| is_staked).map(|key| ledger.first_key(key));
        Ok(wallet.transpose()?.is_some_and(|wallet| !members.contains(&wallet)))
    }

    /// Whether this node asks witnesses, or has stored statements of its own.
    pub fn are_used(&self) -> Result<bool> {
        let own = [TIME_KEY, self.stored_name("").as_bytes()].concat();
        Ok(self.all().is_ok_and(|all| !all.is_empty()) || self.nearest(&own, &own, Direction::Forward)?.is_some())
    }

    /// The nearest value from a key on whose key has this prefix.
    fn nearest(&self, prefix: &[u8], from: &[u8], direction: Direction) -> Result<Option<(Vec<u8>, StoredValue)>> {
        let found = self.ledger.nearest_value(from, direction)?;
        Ok(found.filter(|(key, _)| key.starts_with(prefix)))
    }

    pub(super) fn last_statement(&self, name: &str) -> Result<Option<Last>> {
        let stored_name = self.stored_name(name);
        let Some((key, stored)) =
            self.nearest(&prefix(&stored_name), &key(&stored_name, u64::MAX), Direction::Backward)?
        else {
            return Ok(None);
        };
        let time_us = self.chain.logged(&stored.txid)?.map_or(0, |logged| logged.time_us);
        let added_at = self.contact(name)?.added_at;
        Ok(time_key_parts(&key).map(|(_, size)| Last { size, time_us }).filter(|last| last.size >= added_at))
    }

    /// The oldest statement about a log of at least this size: of a current witness, or else under a stored name.
    fn statement_from(
        &self,
        name: &str,
        size: u64,
        is_current: bool,
        members: &HashSet<PublicKey>,
    ) -> Result<Option<Record>> {
        let stored_name = if is_current { self.stored_name(name) } else { name.to_owned() };
        let (key, stored) = match self.nearest(&prefix(&stored_name), &key(&stored_name, size), Direction::Forward)? {
            Some((key, stored)) if !self.is_of_other_member(&stored, members)? => (key, stored),
            _ => return Ok(None),
        };
        let record = |(_, size)| Record {
            name: name.to_owned(),
            size,
            statement: stored.value,
            txid: Some(stored.txid),
            is_current,
        };
        Ok(time_key_parts(&key).map(record))
    }

    /// The oldest statement of each witness whose log has the entry `index`: of the `current` ones, and of all earlier ones.
    pub(super) fn statements_for(&self, index: u64, current: &[Witness]) -> Result<Vec<Record>> {
        self.statements_of(&HashSet::from([*self.ledger.own().public()]), index, current)
    }

    fn statements_of(&self, members: &HashSet<PublicKey>, index: u64, current: &[Witness]) -> Result<Vec<Record>> {
        let mut found = Vec::new();
        for Witness { name, .. } in current {
            found.extend(self.statement_from(name, self.contact(name)?.added_at.max(index + 1), true, members)?);
        }
        let mut from = TIME_KEY.to_vec();
        while let Some((first, stored)) = self.nearest(TIME_KEY, &from, Direction::Forward)? {
            // Another member may have stored any number of names. They all begin with its number and a dot, and '/' follows '.'.
            if let Some(dot) = first.iter().position(|byte| *byte == b'.')
                && self.is_of_other_member(&stored, members)?
            {
                from = [&first[..dot], b"/"].concat();
                continue;
            }
            let Some((name, _)) = time_key_parts(&first) else {
                from = [&first[..], b"\0"].concat();
                continue;
            };
            // Several witnesses may have had this name.
            let contact = self.contact(name.strip_prefix(&self.stored_name("")).unwrap_or(name))?;
            let later = contact.earlier.into_iter().chain([contact.added_at]).filter(|added_at| *added_at > index);
            for size in std::iter::once(index + 1).chain(later) {
                let is_new = |record: &Record| found.iter().all(|other| other.txid != record.txid);
                found.extend(self.statement_from(name, size, false, members)?.filter(is_new));
            }
            from = [&key(name, u64::MAX)[..], b"\0"].concat();
        }
        Ok(found)
    }

    /// The transactions of the oldest statement of each witness for each of these entries. Under stake, only these members count.
    pub(crate) fn first_statements(
        &self,
        entries: &BTreeSet<u64>,
        members: &HashSet<PublicKey>,
    ) -> Result<BTreeSet<TxId>> {
        let (mut found, mut from, current) = (BTreeSet::new(), 0, self.all().unwrap_or_default());
        while let Some(index) = entries.range(from..).next() {
            let records = self.statements_of(members, *index, &current)?;
            // The same statements are the oldest for all entries in the smallest of their logs.
            let Some(size) = records.iter().map(|record| record.size).min() else { break };
            found.extend(records.iter().filter_map(|record| record.txid));
            from = size;
        }
        Ok(found)
    }

    /// Record a statement, unless this witness has one for this size. Without a majority of the nodes it is given up, because
    /// all later proofs would wait for it.
    pub(super) fn record(&self, name: &str, size: u64, statement: &[u8]) -> Result<()> {
        let (ledger, key) = (&self.ledger, key(&self.stored_name(name), size));
        if ledger.standing() == Standing::Together && !self.agreement.try_for_newest() {
            return Err(Error::new(
                Kind::NotFinal,
                "its answer is not stored, because a majority of the machines is away",
            ));
        }
        let is_pending = ledger
            .pending_from(0)
            .iter()
            .any(|(_, _, transaction)| matches!(transaction.body(), Some(Body::KeyValue(pair)) if pair.key == key));
        if is_pending {
            return self.chain.seal();
        }
        if ledger.value(&key)?.is_some() {
            return Ok(());
        }
        let pairs = Pair::setting(&key, Some(statement)).map_err(|why| Error::new(Kind::Internal, why))?;
        let draft = |pair| Draft { time_us: api::now_us(), statement: Statement::KeyValue(pair) };
        let recorded = self.chain.record_and_seal(pairs.into_iter().map(draft).collect());
        recorded.map_err(|error| Error { message: format!("its answer is not stored: {error}"), ..error })
    }
}
