//! What this root has written to its store, and the order in which it writes.
//!
//! Each object is noted as garbage before it is sent, and a step is saved before it is sent. So after a crash, the step is sent again,
//! and nothing stays in the store that no step names. Only the writer of the last step deletes.

use crate::backup::Backup;
use crate::deletion::garbage_row;
use borsh::{BorshDeserialize, BorshSerialize};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::sync::atomic::Ordering;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, ErrorBody, ErrorFields};
use wizefs_ledger::{Ledger, Row};
use wizefs_storage::versions::remote::Remote;
use wizefs_stores::format::{
    self, Base, Changes, PackName, Step, StoredObject, StoredPack, Writer, both_names, spare_name, step_name,
};
use wizefs_stores::settings::{self, PENDING_FILE};
use wizefs_stores::waiting::Waiting;
use wizefs_stores::{Slot, Stop, Store, Table, Written, identity};

/// A step counts as at least this many bytes, because a rescue needs one request for it.
const LEAST_STEP_BYTES: u64 = 32 << 10;
pub(super) const TAKE_OVER: &str =
    "if this root counts, stop the other one, and run wizefs offsite add --take-over with the address of the store";
pub(super) const RESCUE_NEWER: &str = "to get the newer history, run wizefs offsite rescue with an empty root folder and --from this store, and copy your newest files there";

/// One change of [`Health`] at a time.
static NOTING: Mutex<()> = Mutex::new(());

/// What the store has after the last step of this root.
#[derive(Debug, Clone, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) struct Position {
    pub(super) writer: Writer,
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
}

impl Position {
    /// The position of a writer that has not written yet.
    pub(super) fn new() -> Result<Position> {
        let writer =
            wizefs_api::random::bytes().map_err(|e| Error::io(Kind::Internal, "cannot get random bytes", &e))?;
        Ok(Position { writer, time_us: api::now_us(), ..Position::default() })
    }

    pub(super) fn load(ledger: &Ledger, slot: Slot) -> Result<Position> {
        let row = ledger.local(&slot.key(Table::Position, &[]))?;
        row.and_then(|row| borsh::from_slice(&row).ok()).ok_or_else(|| {
            let error = Error::new(Kind::Refused, "this ledger does not know what its offsite store has");
            error.hint("wizefs offsite add --take-over, with the address of the store")
        })
    }

    pub(super) fn row(&self, slot: Slot) -> Row {
        (slot.key(Table::Position, &[]), borsh::to_vec(self).ok())
    }

    pub(super) fn has_all_blocks(&self, ledger: &Ledger) -> bool {
        self.height == Some(ledger.tip().header.height)
    }

    /// The names of the steps and parts that it needs, with their spare copies.
    pub(super) fn objects(&self) -> BTreeSet<String> {
        let parts = self.base.iter().flat_map(Base::objects).map(|(name, _)| name);
        let twice = (self.first..self.next).map(step_name).chain(parts).flat_map(both_names);
        twice.chain(self.claims.iter().copied().map(step_name)).collect()
    }

    pub(super) fn base_bytes(&self) -> u64 {
        self.base.iter().flat_map(|base| &base.parts).map(|part| part.size).sum()
    }
}

/// What is wrong with the store.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Health {
    /// Why this root does not write to it until a person decides.
    pub(super) stopped: Option<ErrorFields>,
    /// Why the last round has failed.
    pub(super) failure: Option<ErrorFields>,
    /// What the last check has found.
    pub(super) damage: Option<ErrorFields>,
    pub(super) checked_us: Option<u64>,
    /// When a check has last rebuilt the ledger, and left nothing to repair.
    #[serde(default)]
    pub(super) tested_us: Option<u64>,
    /// When each share of the packs was last read.
    #[serde(default)]
    pub(super) shares: crate::shares::Shares,
    /// Why the store has not deleted some objects.
    #[serde(default)]
    pub(super) undeleted: Option<ErrorFields>,
    /// Why a bucket could not be swept.
    #[serde(default)]
    pub(super) unswept: Option<ErrorFields>,
    /// When it was first found unreachable, until it answers again.
    #[serde(default)]
    pub(super) away_since_us: Option<u64>,
    /// Its last step when it came back after an erasure.
    #[serde(default)]
    pub(super) returned_at: Option<u64>,
    /// Whether it has only hidden the objects that were deleted last.
    #[serde(default)]
    pub(super) hides_deleted: bool,
    /// When the store was added or rescued.
    pub(super) since_us: u64,
    /// Whether it was on the disk of the root in the last round. A disk that hangs must not keep `status` from answering.
    pub(super) same_disk: bool,
}

impl Health {
    pub(super) fn row(&self, slot: Slot) -> Row {
        (slot.key(Table::Health, &[]), serde_json::to_vec(self).ok())
    }
}

impl Backup<'_> {
    pub(super) fn health(&self) -> Result<Health> {
        let row = self.offsite.ledger.local(&self.key(Table::Health))?;
        Ok(row.and_then(|row| serde_json::from_slice(&row).ok()).unwrap_or_default())
    }

    pub(super) fn change_health(&self, change: impl FnOnce(&mut Health)) -> Result<()> {
        let _noting = NOTING.lock();
        let before = self.health()?;
        let mut health = before.clone();
        change(&mut health);
        if health == before {
            return Ok(());
        }
        Ok(self.offsite.ledger.write_local(&[health.row(self.slot)])?)
    }

    /// The key of a table that has one row.
    pub(super) fn key(&self, table: Table) -> Vec<u8> {
        self.slot.key(table, &[])
    }

    pub(super) fn has_row(&self, table: Table) -> Result<bool> {
        Ok(self.offsite.ledger.local(&self.key(table))?.is_some())
    }

    /// Whether the answer to a step is not known.
    pub(super) fn has_pending(&self) -> bool {
        self.slot.folder(&self.offsite.root).join(PENDING_FILE).exists()
    }
}

pub(super) fn write(ledger: &Ledger, rows: &[Row]) -> Result<()> {
    if rows.is_empty() {
        return Ok(());
    }
    Ok(ledger.write_local(rows).and_then(|()| ledger.sync())?)
}

pub(super) fn other_writer() -> Error {
    let text = "another machine writes to the store, or this root was restored from a backup, so nothing more is sent from here. \
        Later saves, holds, erasures and token removals are missing here";
    Error::new(Kind::Busy, text).hint(format!("{RESCUE_NEWER}. Otherwise, {TAKE_OVER}"))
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
    /// The new packs, also those in the parts of the base.
    pub(super) added: Vec<(PackName, StoredPack)>,
    /// Further rows that are written here when the store has the step.
    pub(super) rows: Vec<Row>,
}

/// The store, for the one who holds the lock.
pub(super) struct Journal<'a> {
    pub(super) backup: Backup<'a>,
    pub(super) store: Store,
    pub(super) stop: Stop,
    pub(super) position: Position,
    /// As [`Backup::may_be_swapped`].
    may_be_swapped: bool,
    /// Whether the store is known to be the one of this root, and to have no other writer.
    pub(super) is_confirmed: bool,
    has_asked: bool,
}

impl<'a> Journal<'a> {
    pub(super) fn even_if_stopped(backup: Backup<'a>, stop: &Stop) -> Result<Journal<'a>> {
        Ok(Journal {
            backup,
            store: Store::of(&backup.offsite.root, backup.slot, Stop::clone(stop))?,
            stop: Stop::clone(stop),
            position: Position::load(&backup.offsite.ledger, backup.slot)?,
            may_be_swapped: backup.may_be_swapped()?,
            is_confirmed: false,
            has_asked: false,
        })
    }

    pub(super) fn ledger(&self) -> &'a Ledger {
        &self.backup.offsite.ledger
    }

    pub(super) fn has_asked(&self) -> bool {
        self.has_asked
    }

    pub(super) fn expect_running(&self) -> Result<()> {
        let stopped =
            || Error::new(Kind::Unreachable, "the upload takes longer").hint("wizefs sync --offsite waits for it");
        if (self.stop)() { Err(stopped()) } else { Ok(()) }
    }

    /// Write no more, because somebody else does.
    pub(super) fn give_way(&self) -> Error {
        let stopped = Some(ErrorBody::from(&other_writer()).error);
        self.backup.change_health(|health| health.stopped = stopped).err().unwrap_or_else(other_writer)
    }

    /// Refuse the disk of another store of this root, whose steps have the same names.
    fn expect_own_disk(&self) -> Result<()> {
        let Some(last) = self.position.next.checked_sub(1).filter(|_| self.may_be_swapped) else { return Ok(()) };
        match self.store.get_either(&step_name(last), &self.position.previous) {
            Err(error) if error.kind == Kind::Damaged => {
                // The step with which another machine has taken this very store over outlasts its bases.
                if self.store.step(last + 1).is_ok_and(|(claim, _)| claim.previous == self.position.previous) {
                    return Ok(());
                }
                identity::expect_no_other(&self.backup.offsite.root, self.ledger(), self.backup.slot, &self.store)
            }
            read => read.map(drop),
        }
    }

    /// As [`Journal::expect_writer`], also while the answer to a step is not known.
    pub(super) fn expect_there(&mut self) -> Result<()> {
        match self.finish_pending() {
            Err(error) if error.kind != Kind::NoSpace => Err(error),
            // The store has that step, and no room for its spare copy.
            Err(_) if self.backup.has_pending() => Ok(()),
            _ => self.expect_writer(),
        }
    }

    /// Refuse a store that lacks the last step, or has a later one.
    pub(super) fn expect_writer(&mut self) -> Result<()> {
        self.has_asked = true;
        self.expect_own_disk()?;
        let (Position { next, previous, .. }, is_listed) = (&self.position, &self.backup.state.is_listed);
        let Some(last) = next.checked_sub(1).filter(|_| !self.is_confirmed) else { return Ok(()) };
        let is_last = || Ok::<_, Error>(self.store.has(&step_name(last))? && !self.store.has(&step_name(*next))?);
        // A root from a backup may find its next number free, because a later base has replaced that step.
        if !(is_listed.load(Ordering::Relaxed) && is_last()?) {
            self.expect_no_later_step()?;
            // The first step in a store that was attached again follows none.
            if self.position.first < *next {
                self.store.get_either(&step_name(last), previous)?;
            }
            is_listed.store(true, Ordering::Relaxed);
        }
        self.is_confirmed = true;
        Ok(())
    }

    /// A disk that was added after the one from which this root was rescued has the same key, and may have fewer steps.
    fn expect_known_writer(&self, steps: &BTreeSet<u64>) -> Result<()> {
        let Position { first, next, previous, .. } = &self.position;
        if first == next
            || !self.backup.settings()?.is_folder()
            || self.store.get_either(&step_name(next - 1), previous).is_ok()
        {
            return Ok(());
        }
        let writers = identity::writers(self.ledger(), self.backup.slot)?;
        match self.store.last_readable(steps.iter().copied())? {
            Some(last) if !writers.contains(&last.writer) => {
                let error = Error::new(
                    Kind::Busy,
                    "this disk has a backup of this root that it does not know, which may be newer",
                );
                Err(error.hint(format!("mount the right disk; or, {RESCUE_NEWER}")))
            }
            _ => Ok(()),
        }
    }

    /// Returns the numbers of all steps.
    pub(super) fn expect_no_later_step(&self) -> Result<BTreeSet<u64>> {
        let steps = self.store.steps()?;
        self.expect_own_disk()?;
        let Some(later) = steps.last().filter(|later| **later >= self.position.next) else {
            return self.expect_known_writer(&steps).map(|()| steps);
        };
        // The store of another root may be mounted at this place for a moment.
        match self.store.step(*later) {
            Err(error) if error.kind == Kind::Damaged => Err(foreign()),
            step => step.and_then(|_| Err(self.give_way())),
        }
    }

    /// Note objects that are about to be sent. They are deleted unless a step names them.
    pub(super) fn announce(&mut self, names: impl Iterator<Item = String>) -> Result<()> {
        self.expect_running().and_then(|()| self.expect_writer())?;
        write(self.ledger(), &names.map(|name| garbage_row(self.backup.slot, &name, true)).collect::<Vec<_>>())
    }

    /// Send an announced object. `None` if its name has other bytes.
    pub(super) fn send(&self, name: &str, bytes: Vec<u8>) -> Result<Option<StoredObject>> {
        self.expect_running()?;
        let Written::Stored(object) = self.store.put(name, bytes)? else { return Ok(None) };
        self.backup.state.moved.fetch_add(object.size, Ordering::Relaxed);
        Ok(Some(object))
    }

    /// Take the store over, if that is still to do: a step without changes stops any other writer.
    pub(super) fn claim(&mut self) -> Result<()> {
        if !self.backup.has_row(Table::Unclaimed)? {
            return Ok(());
        }
        self.expect_writer()?;

        let root = &self.backup.offsite.root;
        let is_conditional = self.store.probe()?.is_conditional;
        let mut settings = self.backup.settings()?;
        settings.is_conditional = is_conditional;
        settings.save(root)?;

        let mut position = self.position.clone();
        position.claims.push(self.position.next);
        self.commit(Batch { rows: vec![(self.backup.key(Table::Unclaimed), None)], ..Batch::default() }, position)
    }

    /// Let the next round send a new base.
    pub(super) fn request_base(&mut self) -> Result<()> {
        self.note(Position { epoch: [0; 32], ..self.position.clone() })
    }

    /// Write the next step. `position` is the present one, with what the batch changes about blocks and files.
    pub(super) fn commit(&mut self, batch: Batch, mut position: Position) -> Result<()> {
        self.expect_writer()?;
        let Batch { base, changes, added, mut rows } = batch;
        let (old, slot) = (&self.position, self.backup.slot);
        for (pack, stored) in &added {
            let name = pack.object();
            rows.extend([
                Remote::row(slot, pack, Some(stored)),
                garbage_row(slot, &name, false),
                Waiting::row(slot, &name, None),
            ]);
        }
        if let Some(base) = &base {
            let parts = old.base.iter().flat_map(Base::objects).map(|(name, _)| name);
            let replaced = (old.first..old.next).map(step_name).chain(parts).flat_map(both_names);
            let claims: Vec<String> = position.claims.iter().copied().map(step_name).collect();
            rows.extend(replaced.filter(|name| !claims.contains(name)).map(|name| garbage_row(slot, &name, true)));
            rows.extend(
                base.objects().flat_map(|(name, _)| both_names(name)).map(|name| garbage_row(slot, &name, false)),
            );
            rows.push((self.backup.key(Table::HasSpares), Some(Vec::new())));
            (position.base, position.first, position.step_bytes) = (Some(base.clone()), old.next, 0);
        }
        let (number, previous, writer, first) = (old.next, old.previous, old.writer, position.first);
        let step = format::encode(&Step { number, previous, writer, first, base, changes })?;
        (position.next, position.previous) = (number + 1, blake3::hash(&step).into());
        position.step_bytes += LEAST_STEP_BYTES.max(step.len() as u64);
        let commit = Commit { number, step, rows, position, packs: added.into_iter().map(|(pack, _)| pack).collect() };
        let saved = borsh::to_vec(&commit).map_err(|e| Error::io(Kind::Internal, "cannot encode a step", &e))?;
        settings::save_secret(&self.backup.offsite.root, slot, PENDING_FILE, &saved)?;
        self.finish(commit)
    }

    /// Send the step whose answer is not known, if there is one.
    pub(super) fn finish_pending(&mut self) -> Result<()> {
        let path = self.backup.slot.folder(&self.backup.offsite.root).join(PENDING_FILE);
        let saved = match std::fs::read(&path) {
            Err(e) if e.kind() == ErrorKind::NotFound => return Ok(()),
            saved => saved.map_err(|e| Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e))?,
        };
        let commit: Commit = borsh::from_slice(&saved).map_err(|e| wizefs_datadir::config::unreadable(&path, &e))?;
        if commit.number != self.position.next {
            return self.remove_pending();
        }
        self.has_asked = true;
        self.expect_own_disk()?;
        if !self.store.has(&step_name(commit.number))? {
            self.expect_writer()?;
        }
        self.finish(commit)
    }

    fn finish(&mut self, Commit { number, step, mut rows, mut position, packs }: Commit) -> Result<()> {
        let name = step_name(number);
        match self.store.put(&name, step.clone()) {
            Ok(Written::Stored(_)) => {}
            Ok(Written::Taken) => return Err(self.give_way()),
            Ok(Written::Unreadable) => return Err(foreign()),
            // Its packs could never be deleted to make room.
            Err(error) if error.kind == Kind::NoSpace && !self.store.has(&name)? => {
                return self.remove_pending().and(Err(error));
            }
            Err(error) => return Err(error),
        }

        match self.store.put(&spare_name(&name), step) {
            Ok(Written::Stored(_)) => {}
            // The step of another writer had lost its first copy.
            Ok(Written::Taken) => return self.store.delete(&name).and(Err(self.give_way())),
            Err(error) if error.kind != Kind::NoSpace => return Err(error),
            // The step counts, and the next base replaces it.
            Ok(Written::Unreadable) | Err(_) => {
                position.epoch = [0; 32];
                rows.push((self.backup.key(Table::HasSpares), None));
            }
        }

        rows.push(position.row(self.backup.slot));
        write(self.ledger(), &rows)?;
        self.position = position;
        let remote = self.backup.remote();
        for pack in packs {
            let packs = remote.packs(&pack.bucket)?;
            packs.mark_stored(&pack.name);
            packs.evict_all()?;
        }
        self.remove_pending()
    }

    pub(super) fn remove_pending(&self) -> Result<()> {
        settings::remove_file(&self.backup.offsite.root, self.backup.slot, PENDING_FILE)
    }

    /// Change the position without a step.
    pub(super) fn note(&mut self, position: Position) -> Result<()> {
        if position != self.position {
            write(self.ledger(), &[position.row(self.backup.slot)])?;
            self.position = position;
        }
        Ok(())
    }
}

pub(super) fn foreign() -> Error {
    let error = Error::new(Kind::Busy, "the store has steps that the recovery file of this root does not open");
    error.hint("check that it is the store of this root, and that the right disk is mounted")
}
