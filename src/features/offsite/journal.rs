//! What this root has written to its store, and the order in which it writes.
//!
//! Each object is noted as garbage before it is sent, and a step is saved before it is sent. So after a crash, the step is sent again,
//! and nothing stays in the store that no step names. Only the writer of the last step deletes.

use super::{Offsite, workers};
use crate::api::{self, ErrorBody, ErrorFields};
use crate::error::{Error, Kind, Result};
use crate::node::versions::Remote;
use crate::node::{Node, errors};
use crate::offsite::format::{self, Base, Changes, PackName, Step, StoredObject, StoredPack, step_name};
use crate::offsite::settings;
use crate::offsite::{Stop, Store, Written, damaged};
use borsh::{BorshDeserialize, BorshSerialize};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::ops::ControlFlow;
use std::sync::atomic::Ordering;
use wizefs_ledger::{Ledger, Row};

/// Begins all private rows about the store.
pub(super) const ROWS: &[u8] = b"offsite/";
const POSITION: &[u8] = b"offsite/position";
const HEALTH: &[u8] = b"offsite/health";
/// Begins the row of an object that is to be deleted.
const GARBAGE: &[u8] = b"offsite/garbage/";
/// The file with the step whose answer is not known.
const PENDING: &str = "step";
/// A step counts as at least this many bytes, because a rescue needs one request for it.
const LEAST_STEP_BYTES: u64 = 64 << 10;
/// The objects that are deleted before that is noted.
const DELETED_AT_ONCE: usize = 64;

/// One change of [`Health`] at a time.
static NOTING: Mutex<()> = Mutex::new(());

/// What the store has after the last step of this root.
#[derive(Debug, Clone, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) struct Position {
    pub(super) writer: [u8; 16],
    /// The number of the next step, and the hash of the one before it.
    pub(super) next: u64,
    pub(super) previous: [u8; 32],
    /// The last base, and the number of its step.
    pub(super) base: Option<Base>,
    pub(super) first: u64,
    /// The bytes of the steps since then.
    pub(super) step_bytes: u64,
    /// The steps that rescues have written. They stay, so that an old machine finds its next number taken.
    pub(super) claims: Vec<u64>,
    /// Changes with all that steps cannot say: erasures, keys, and `recover`.
    pub(super) epoch: [u8; 32],
    pub(super) height: Option<u64>,
    /// When that block was sent, or else when the store was added.
    pub(super) time_us: u64,
    /// The hashes of the small files.
    pub(super) files: BTreeMap<String, [u8; 32]>,
    pub(super) lacks: Vec<String>,
    /// The packs that only the store had, and has lost. Somebody may put them back.
    pub(super) lost: Vec<(PackName, StoredPack)>,
}

impl Position {
    /// The position of a writer that has not written yet.
    pub(super) fn new() -> Result<Position> {
        let writer = crate::random::bytes().map_err(|e| Error::io(Kind::Internal, "cannot get random bytes", &e))?;
        Ok(Position { writer, time_us: api::now_us(), ..Position::default() })
    }

    pub(super) fn load(ledger: &Ledger) -> Result<Position> {
        let row = ledger.local(POSITION).map_err(errors::ledger)?;
        row.and_then(|row| borsh::from_slice(&row).ok()).ok_or_else(|| {
            let error = Error::new(Kind::Refused, "this ledger does not know what its offsite store has");
            error.hint("wizefs offsite remove, and then add a store at a new address")
        })
    }

    pub(super) fn row(&self) -> Row {
        (POSITION.to_vec(), borsh::to_vec(self).ok())
    }

    pub(super) fn has_all_blocks(&self, ledger: &Ledger) -> bool {
        self.height == Some(ledger.tip().header.height)
    }

    pub(super) fn base_bytes(&self) -> u64 {
        self.base.iter().flat_map(|base| &base.parts).map(|part| part.size).sum()
    }
}

/// What is wrong with the store.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Health {
    /// Why this root never writes to it again.
    pub(super) stopped: Option<ErrorFields>,
    /// Why the last round has failed.
    pub(super) failure: Option<ErrorFields>,
    /// What the last check has found.
    pub(super) damage: Option<ErrorFields>,
    pub(super) checked_us: Option<u64>,
    /// When a check has last read objects, and not only listed them.
    #[serde(default)]
    pub(super) read_us: Option<u64>,
    /// When the store was added or rescued.
    pub(super) since_us: u64,
    /// Whether it was on the disk of the root in the last round. A disk that hangs must not keep `status` from answering.
    pub(super) same_disk: bool,
}

impl Health {
    pub(super) fn load(ledger: &Ledger) -> Result<Health> {
        let row = ledger.local(HEALTH).map_err(errors::ledger)?;
        Ok(row.and_then(|row| serde_json::from_slice(&row).ok()).unwrap_or_default())
    }

    pub(super) fn row(&self) -> Row {
        (HEALTH.to_vec(), serde_json::to_vec(self).ok())
    }

    pub(super) fn change(node: &Node, change: impl FnOnce(&mut Health)) -> Result<()> {
        let _noting = NOTING.lock();
        let before = Health::load(node.ledger())?;
        let mut health = before.clone();
        change(&mut health);
        if health == before { Ok(()) } else { node.ledger().write_local(&[health.row()]).map_err(errors::ledger) }
    }
}

pub(super) fn garbage_row(name: &str, is_garbage: bool) -> Row {
    ([GARBAGE, name.as_bytes()].concat(), is_garbage.then(Vec::new))
}

pub(super) fn write(ledger: &Ledger, rows: &[Row]) -> Result<()> {
    ledger.write_local(rows).and_then(|()| ledger.sync()).map_err(errors::ledger)
}

pub(super) fn other_writer() -> Error {
    let text = "another machine writes to the store, or this root was restored from a backup, so nothing more is sent from here";
    Error::new(Kind::Busy, text)
        .hint("if this root counts: wizefs offsite remove, and then add a store at a new address")
}

/// A step, and what it changes here.
#[derive(BorshSerialize, BorshDeserialize)]
struct Commit {
    number: u64,
    step: Vec<u8>,
    rows: Vec<Row>,
    position: Position,
    packs: Vec<PackName>,
}

/// What is to be committed.
#[derive(Default)]
pub(super) struct Batch {
    pub(super) base: Option<Base>,
    pub(super) changes: Changes,
    /// The packs that come and go, also by the parts of the base.
    pub(super) added: Vec<(PackName, StoredPack)>,
    pub(super) dropped: Vec<PackName>,
}

/// The store, for the one who holds the lock.
pub(super) struct Journal<'a> {
    pub(super) offsite: Offsite<'a>,
    pub(super) store: Store,
    pub(super) stop: Stop,
    pub(super) position: Position,
    /// Whether the store is known to be the one of this root, and to have no other writer.
    pub(super) is_confirmed: bool,
    has_asked: bool,
}

impl<'a> Journal<'a> {
    pub(super) fn open(offsite: Offsite<'a>, store: Store, stop: Stop) -> Result<Journal<'a>> {
        let ledger = offsite.node.ledger();
        if let Some(error) = Health::load(ledger)?.stopped {
            return Err(ErrorBody { error }.into());
        }
        Ok(Journal { offsite, store, stop, position: Position::load(ledger)?, is_confirmed: false, has_asked: false })
    }

    fn ledger(&self) -> &'a Ledger {
        self.offsite.node.ledger()
    }

    pub(super) fn has_asked(&self) -> bool {
        self.has_asked
    }

    pub(super) fn expect_running(&self) -> Result<()> {
        let stopped =
            || Error::new(Kind::Unreachable, "the upload takes longer").hint("wizefs sync --offsite waits for it");
        if (self.stop)() { Err(stopped()) } else { Ok(()) }
    }

    /// Never write again, because somebody else does.
    pub(super) fn give_way(&self) -> Error {
        let stopped = Some(ErrorBody::from(&other_writer()).error);
        Health::change(self.offsite.node, |health| health.stopped = stopped).err().unwrap_or_else(other_writer)
    }

    /// Refuse a store that lacks the last step, or has a later one.
    pub(super) fn expect_writer(&mut self) -> Result<()> {
        self.has_asked = true;
        let (Position { next, previous, .. }, is_listed) = (&self.position, &self.offsite.state.is_listed);
        let Some(last) = next.checked_sub(1).filter(|_| !self.is_confirmed) else { return Ok(()) };
        let is_last = || Ok::<_, Error>(self.store.has(&step_name(last))? && !self.store.has(&step_name(*next))?);
        // A root from a backup may find its next number free, because a later base has replaced that step.
        if !(is_listed.load(Ordering::Relaxed) && is_last()?) {
            self.expect_no_later_step()?;
            self.store.get_exact(&step_name(last), previous)?;
            is_listed.store(true, Ordering::Relaxed);
        }
        self.is_confirmed = true;
        Ok(())
    }

    /// Returns the numbers of all steps.
    pub(super) fn expect_no_later_step(&self) -> Result<BTreeSet<u64>> {
        let steps = self.store.steps()?;
        let Some(later) = steps.last().filter(|later| **later >= self.position.next) else { return Ok(steps) };
        // The store of another root may be mounted at this place for a moment.
        match self.store.step(*later) {
            Err(error) if error.kind == Kind::Damaged => Err(foreign()),
            step => step.and_then(|_| Err(self.give_way())),
        }
    }

    /// Note objects that are about to be sent. They are deleted unless a step names them.
    pub(super) fn announce(&mut self, names: impl Iterator<Item = String>) -> Result<()> {
        self.expect_running().and_then(|()| self.expect_writer())?;
        write(self.ledger(), &names.map(|name| garbage_row(&name, true)).collect::<Vec<_>>())
    }

    /// Send an announced object. A damaged one of that name is replaced.
    pub(super) fn send(&self, name: &str, mut bytes: impl FnMut() -> Result<Vec<u8>>) -> Result<StoredObject> {
        self.expect_running()?;
        let written = match self.store.put(name, bytes()?)? {
            Written::Unreadable => self.store.delete(name).and_then(|()| self.store.put(name, bytes()?))?,
            written => written,
        };
        let Written::Stored(object) = written else {
            return Err(damaged(format!("the store has other bytes as {name}")));
        };
        self.offsite.state.moved.fetch_add(object.size, Ordering::Relaxed);
        Ok(object)
    }

    /// Write the next step. `position` is the present one, with what the batch changes about blocks and files.
    pub(super) fn commit(&mut self, batch: Batch, mut position: Position) -> Result<()> {
        self.expect_writer()?;
        let Batch { base, changes, added, dropped } = batch;
        let (old, mut rows) = (&self.position, Vec::new());
        for (pack, stored) in &added {
            rows.extend([Remote::row(pack, Some(stored)), garbage_row(&pack.object(), false)]);
        }
        for pack in &dropped {
            rows.extend([Remote::row(pack, None), garbage_row(&pack.object(), true)]);
        }
        if let Some(base) = &base {
            let steps = (old.first..old.next).filter(|number| !old.claims.contains(number)).map(step_name);
            let parts = old.base.iter().flat_map(Base::objects).map(|(name, _)| name);
            rows.extend(steps.chain(parts).map(|name| garbage_row(&name, true)));
            rows.extend(base.objects().map(|(name, _)| garbage_row(&name, false)));
            (position.base, position.first, position.step_bytes) = (Some(base.clone()), old.next, 0);
        }
        let (number, previous, writer, first) = (old.next, old.previous, old.writer, position.first);
        let step = format::encode(&Step { number, previous, writer, first, base, changes })?;
        (position.next, position.previous) = (number + 1, blake3::hash(&step).into());
        position.step_bytes += LEAST_STEP_BYTES.max(step.len() as u64);
        let commit = Commit { number, step, rows, position, packs: added.into_iter().map(|(pack, _)| pack).collect() };
        let saved = borsh::to_vec(&commit).map_err(|e| Error::io(Kind::Internal, "cannot encode a step", &e))?;
        settings::save_secret(self.offsite.node.root(), PENDING, &saved)?;
        self.finish(commit)
    }

    /// Send the step whose answer is not known, if there is one.
    pub(super) fn finish_pending(&mut self) -> Result<()> {
        let path = settings::folder(self.offsite.node.root()).join(PENDING);
        let saved = match std::fs::read(&path) {
            Err(e) if e.kind() == ErrorKind::NotFound => return Ok(()),
            saved => saved.map_err(|e| Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e))?,
        };
        let commit: Commit = borsh::from_slice(&saved).map_err(|e| crate::config::unreadable(&path, &e))?;
        if commit.number != self.position.next {
            return self.remove_pending();
        }
        self.has_asked = true;
        if !self.store.has(&step_name(commit.number))? {
            self.expect_writer()?;
        }
        self.finish(commit)
    }

    fn finish(&mut self, Commit { number, step, mut rows, position, packs }: Commit) -> Result<()> {
        match self.store.put(&step_name(number), step)? {
            Written::Stored(_) => {}
            Written::Taken => return Err(self.give_way()),
            Written::Unreadable => return Err(foreign()),
        }
        rows.push(position.row());
        write(self.ledger(), &rows)?;
        self.position = position;
        let remote = self.offsite.remote();
        for pack in packs {
            remote.packs(&pack.bucket)?.mark_stored(&pack.name);
            remote.wake(&pack.bucket);
        }
        self.remove_pending()
    }

    pub(super) fn remove_pending(&self) -> Result<()> {
        let path = settings::folder(self.offsite.node.root()).join(PENDING);
        match std::fs::remove_file(&path) {
            Err(e) if e.kind() != ErrorKind::NotFound => {
                Err(Error::io(Kind::Failed, format!("cannot remove {}", path.display()), &e))
            }
            _ => Ok(()),
        }
    }

    /// Change the position without a step.
    pub(super) fn note(&mut self, position: Position) -> Result<()> {
        if position != self.position {
            write(self.ledger(), &[position.row()])?;
            self.position = position;
        }
        Ok(())
    }

    /// Note all objects as garbage that no step names. Returns those that were not known as such.
    pub(super) fn find_garbage(&self, packs: &BTreeMap<PackName, StoredPack>) -> Result<Vec<String>> {
        let mut found = unnamed(&self.store, self.position.base.as_ref(), packs)?;
        // Another writer claims the store before it sends anything.
        let (steps, Position { first, claims, .. }) = (self.expect_no_later_step()?, &self.position);
        for number in steps.range(..first).filter(|number| !claims.contains(number)) {
            found.push(step_name(*number));
        }
        let is_known = |name: &String| matches!(self.ledger().local(&garbage_row(name, true).0), Ok(Some(_)));
        found.retain(|name| !is_known(name));
        write(self.ledger(), &found.iter().map(|name| garbage_row(name, true)).collect::<Vec<_>>()).map(|()| found)
    }

    /// Delete the objects that no step names any more.
    pub(super) fn collect_garbage(&mut self) -> Result<()> {
        loop {
            let mut names = Vec::new();
            let scanned = self.ledger().local_scan(GARBAGE, &mut |key, _| {
                names.push(String::from_utf8_lossy(&key[GARBAGE.len()..]).into_owned());
                if names.len() < DELETED_AT_ONCE { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            });
            scanned.map_err(errors::ledger)?;
            if names.is_empty() {
                return Ok(());
            }
            self.expect_running().and_then(|()| self.expect_writer())?;
            workers::each(&names, |name| self.store.delete(name))?;
            write(self.ledger(), &names.iter().map(|name| garbage_row(name, false)).collect::<Vec<_>>())?;
        }
    }
}

pub(super) fn foreign() -> Error {
    let error = Error::new(Kind::Busy, "the store has steps that the recovery file of this root does not open");
    error.hint("check that it is the store of this root, and that the right disk is mounted")
}

/// The packs and parts in a store that are not these.
pub(super) fn unnamed(
    store: &Store,
    base: Option<&Base>,
    packs: &BTreeMap<PackName, StoredPack>,
) -> Result<Vec<String>> {
    let parts = base.into_iter().flat_map(Base::objects).map(|(name, _)| name);
    let named: BTreeSet<String> = parts.chain(packs.keys().map(PackName::object)).collect();
    let listed = store.list(format::BASES)?.into_keys().chain(store.list(format::PACKS)?.into_keys());
    Ok(listed.filter(|name| !named.contains(name) && format::is_own_name(name)).collect())
}
