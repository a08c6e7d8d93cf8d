//! Records who makes a change. A record on the chain lists the actors once, and the salt of each of their transactions names it.
//!
//! The salt ends with the id of that record, so naming the actors adds no byte to a change.

use parking_lot::Mutex;
use std::collections::HashMap;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use wizefs_api::{self as api, WHO_KEY, WhoRecord};
use wizefs_datadir::accounts;
use wizefs_fs::{Actor, Actors};
use wizefs_ledger::{Draft, Ledger, LedgerError, Logged, Pair, PublicKey, Row, Statement, Transaction, TxId};

/// Begins the private rows that lead from a key and some actors to the id of their record.
const ID_ROW: &[u8] = b"who/";
/// Begins the private rows that count the records of a user.
const COUNT_ROW: &[u8] = b"who#";
/// After this many records for a user, new programs are left out, because anybody can choose their names.
const MAX_RECORDS: u64 = 1000;

pub type Result<T> = std::result::Result<T, LedgerError>;

/// Makes the transactions of a node, and names their actors.
pub struct Attribution {
    ledger: Arc<Ledger>,
    is_on: AtomicBool,
    /// Held from looking for a record until it is stated, so that the same actors get one.
    stating: Mutex<()>,
}

/// New records, and their private rows.
#[derive(Default)]
struct Batch {
    drafts: Vec<Draft>,
    rows: HashMap<Vec<u8>, Vec<u8>>,
}

/// A client of the node, as file systems carry it.
pub(crate) fn client(actor: &api::Actor) -> Actors {
    Actor::Client(serde_json::to_string(actor).unwrap_or_default().into()).into()
}

/// The reverse of [`client`].
fn as_client(actors: &Actors) -> Option<api::Actor> {
    let [Actor::Client(json)] = actors.as_slice() else { return None };
    serde_json::from_str(json).ok()
}

/// The client of this thread, in a restore with this [`api::Beginning::mark`]. An undo finds its changes by that.
pub(crate) fn restoring_after(mark: u64) -> Actors {
    client(&api::Actor { restore: Some(mark), ..client_or_command() })
}

/// The client of this thread, in a repair.
pub fn repairing() -> Actors {
    client(&api::Actor { repair: true, ..client_or_command() })
}

fn client_or_command() -> api::Actor {
    as_client(&Actors::current()).unwrap_or_else(|| api::Actor::via("command"))
}

/// What is recorded about actors if accounts are not: only that a restore or a repair has made the change.
fn describe_anonymously(actors: &Actors) -> Vec<api::Actor> {
    let marked = as_client(actors).filter(|actor| actor.restore.is_some() || actor.repair);
    Vec::from_iter(marked.map(|api::Actor { restore, repair, via, .. }| api::Actor {
        restore,
        repair,
        ..api::Actor::via(&via)
    }))
}

/// The actors of a change as `describe` gives them, each with the mark of an excluded put.
fn describe_marked(actors: &Actors, describe: fn(&Actors) -> Vec<api::Actor>) -> Vec<api::Actor> {
    let Some(Actor::Exclusion(round)) = actors.as_slice().last() else { return describe(actors) };
    let mut described = describe(&actors.without(&Actor::Exclusion(*round).into()));
    if described.is_empty() {
        described.push(api::Actor::via("mount"));
    }
    described.into_iter().map(|actor| api::Actor { excluded: Some(*round), ..actor }).collect()
}

/// The actors with the names of their accounts. Looking for a name may take a second.
pub fn describe(actors: &Actors) -> Vec<api::Actor> {
    let describe = |actor: &Actor| {
        let mut found = match actor {
            Actor::Process { uid, login, program } => {
                api::Actor { uid: Some(*uid), login: *login, program: program.clone(), ..api::Actor::via("mount") }
            }
            Actor::Client(json) => serde_json::from_str(json).unwrap_or_default(),
            _ => api::Actor::via("others"),
        };
        if let (Some(uid), None) = (found.uid, &found.node) {
            found.user = accounts::name_of(uid);
            let other = found.login.filter(|login| *login != uid);
            found.login_user = other.map(|login| accounts::name_of(login).unwrap_or_else(|| login.to_string()));
        }
        found
    };
    actors.as_slice().iter().map(describe).collect()
}

/// As [`describe`], for one client.
pub fn describe_client(actor: &api::Actor) -> api::Actor {
    describe(&client(actor)).pop().unwrap_or_default()
}

fn without_programs(by: &[api::Actor]) -> Vec<api::Actor> {
    let mut rest: Vec<api::Actor> = Vec::new();
    for actor in by.iter().map(|actor| api::Actor { program: None, ..actor.clone() }) {
        rest.extend((!rest.contains(&actor)).then_some(actor));
    }
    rest
}

impl Attribution {
    pub fn new(ledger: Arc<Ledger>, is_on: bool) -> Attribution {
        Attribution { ledger, is_on: is_on.into(), stating: Mutex::default() }
    }

    pub fn is_on(&self) -> bool {
        self.is_on.load(Ordering::Relaxed)
    }

    pub fn switch(&self, is_on: bool) {
        self.is_on.store(is_on, Ordering::Relaxed);
    }

    /// As [`Ledger::submit_own`]. `by` has the actors of each draft. New records come first in the same batch, but their ids are not
    /// returned.
    pub(crate) fn submit(
        &self,
        drafts: Vec<Draft>,
        by: &[Actors],
        has_programs: bool,
        rows: &[Row],
    ) -> Result<Vec<TxId>> {
        let mut described: HashMap<&Actors, Vec<api::Actor>> = HashMap::new();
        let describe = if self.is_on() { describe } else { describe_anonymously };
        for actors in by {
            described.entry(actors).or_insert_with(|| describe_marked(actors, describe));
        }
        described.retain(|_, found| !found.is_empty());
        let Some(time_us) = drafts.first().map(|draft| draft.time_us).filter(|_| !described.is_empty()) else {
            return self.ledger.submit_own(drafts, rows);
        };
        let _stating = self.stating.lock();
        let (mut batch, mut ids, key) = (Batch::default(), HashMap::new(), *self.ledger.signer()?.public());
        let machine = self.own_name();
        for (actors, mut found) in described {
            for actor in found.iter_mut().filter(|actor| actor.node.is_none() && actor.via != "others") {
                actor.node.clone_from(&machine);
            }
            let found = if has_programs { found } else { without_programs(&found) };
            ids.insert(actors, self.id_of(found, &key, time_us, &mut batch)?);
        }
        let records = batch.drafts.len();
        let marks = std::iter::repeat_n(None, records).chain(by.iter().map(|actors| ids.get(actors).copied()));
        let new_rows = batch.rows.into_iter().map(|(key, value)| (key, Some(value)));
        let rows: Vec<Row> = rows.iter().cloned().chain(new_rows).collect();
        batch.drafts.extend(drafts);
        Ok(self.ledger.submit_marked(batch.drafts, &marks.collect::<Vec<_>>(), &rows)?.split_off(records))
    }

    /// The name of this machine, if the chain has others. Each has its own accounts, and a bucket may change its home.
    pub(crate) fn own_name(&self) -> Option<String> {
        let nodes = self.ledger.nodes().filter(|nodes| nodes.list.len() > 1)?;
        nodes.of(self.ledger.own().public()).map(|own| own.name.to_string())
    }

    /// The names under which these accounts are recorded. Commas separate them.
    pub(crate) fn recorded_names(&self, accounts: &str) -> Vec<String> {
        let mut names: Vec<String> = Vec::new();
        for name in accounts.split(',').map(str::trim) {
            names.push(name.to_owned());
            // In a cluster, each account is recorded with its machine.
            names.extend(self.own_name().map(|machine| format!("{name}@{machine}")));
        }
        names
    }

    /// The id of the record of these actors. If `key` has not stated one, it is added to `batch`.
    fn id_of(&self, by: Vec<api::Actor>, key: &PublicKey, time_us: u64, batch: &mut Batch) -> Result<[u8; 8]> {
        let names = serde_json::to_vec(&by).unwrap_or_default();
        let id_row = [ID_ROW, blake3::Hasher::new().update(&key.0).update(&names).finalize().as_bytes()].concat();
        let number = |row: &[u8]| -> Result<Option<[u8; 8]>> {
            let stored = batch.rows.get(row).cloned().map_or_else(|| self.ledger.local(row), |new| Ok(Some(new)))?;
            Ok(stored.and_then(|bytes| bytes.try_into().ok()))
        };
        // A pending record may have been dropped since.
        if let Some(id) = number(&id_row)?
            && (batch.rows.contains_key(&id_row) || record(&self.ledger, id)?.is_some())
        {
            return Ok(id);
        }
        if let Some(uid) =
            by.iter().find(|actor| actor.program.is_some() && actor.restore.is_none()).and_then(|actor| actor.uid)
        {
            let count_row = [COUNT_ROW, &uid.to_be_bytes()].concat();
            let count = number(&count_row)?.map_or(0, u64::from_be_bytes);
            if count >= MAX_RECORDS {
                return self.id_of(without_programs(&by), key, time_us, batch);
            }
            batch.rows.insert(count_row, (count + 1).to_be_bytes().to_vec());
        }
        let (id, value) = self.new_record(by)?;
        let pairs =
            Pair::setting(&[WHO_KEY, &id].concat(), Some(&value)).map_err(|why| LedgerError::Refused(why.into()))?;
        batch.drafts.extend(pairs.into_iter().map(|pair| Draft { time_us, statement: Statement::KeyValue(pair) }));
        batch.rows.insert(id_row, id.to_vec());
        Ok(id)
    }

    /// The id and the value of a new record. Under stake, an id must begin with the low byte of the node's number. That holds from
    /// rules 2 on, because a record may be pending at the switch.
    fn new_record(&self, by: Vec<api::Actor>) -> Result<([u8; 8], Vec<u8>)> {
        let nodes = self.ledger.nodes().filter(|nodes| nodes.list.len() > 1 && nodes.rules >= 2);
        let start = nodes.and_then(|nodes| Some(nodes.of(self.ledger.own().public())?.number.to_le_bytes()[0]));
        let mut record = WhoRecord { blind: String::new(), by };
        loop {
            record.blind = wizefs_api::random::text().map_err(|error| LedgerError::Store(error.into()))?;
            let value = serde_json::to_vec(&record).map_err(|error| LedgerError::Refused(error.to_string()))?;
            let id = WhoRecord::id(&value);
            if start.is_none_or(|start| id[0] == start) {
                return Ok((id, value));
            }
        }
    }

    /// Remove what leads from names to a record that is about to be erased. Those actors get another record from now on.
    pub(crate) fn forget(&self, id: &[u8]) -> Result<()> {
        let _stating = self.stating.lock();
        let mut rows: Vec<Row> = Vec::new();
        self.ledger.local_scan(ID_ROW, &mut |key, value| {
            rows.extend((value == id).then(|| (key.to_vec(), None)));
            ControlFlow::Continue(())
        })?;
        self.ledger.write_local(&rows)
    }
}

/// The transaction of the record with this id, unless that is erased.
fn record(ledger: &Ledger, id: [u8; 8]) -> Result<Option<TxId>> {
    let stored = ledger.pending_value(&[WHO_KEY, &id].concat())?;
    Ok(stored.filter(|stored| !stored.value.is_empty()).map(|stored| stored.txid))
}

/// A record of actors in the log.
#[derive(Debug)]
pub struct Record {
    /// None while it is pending.
    pub index: Option<u64>,
    pub by: Vec<api::Actor>,
}

/// Finds the records that transactions name. Each is read once.
#[derive(Default)]
pub struct Records(HashMap<(PublicKey, [u8; 8]), Record>);

impl Records {
    /// The record that a transaction names, if the same key has stated it before.
    pub fn of(&mut self, ledger: &Ledger, logged: &Logged) -> Result<Option<&Record>> {
        let named = |transaction: &Transaction| transaction.author().copied().zip(transaction.mark());
        let Some((author, id)) = logged.transaction.as_ref().and_then(named) else { return Ok(None) };
        if self.0.get(&(author, id)).is_none_or(|record| record.index.is_none())
            && let Some(txid) = record(ledger, id)?
            && let Some(Logged { index, transaction: Some(stated), .. }) = ledger.transaction(&txid)?
            && let Some((_, by)) = stated.pair().and_then(WhoRecord::parse).filter(|_| stated.author() == Some(&author))
        {
            self.0.insert((author, id), Record { index, by });
        }
        // A pending transaction has an index in a preview.
        let final_index = logged.index.filter(|index| *index < ledger.size());
        let is_earlier = |record: &&Record| final_index.is_none_or(|index| record.index.is_some_and(|own| own < index));
        Ok(self.0.get(&(author, id)).filter(is_earlier))
    }
}
