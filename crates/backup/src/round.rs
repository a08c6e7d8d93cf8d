//! One round: finds what the store lacks, and sends the packs before the blocks that need them.
//!
//! The changes go into steps, each as soon as it is full. If a new base is due, they go into its parts instead, and one step commits all.
//!
//! A round notes the last block first. The sender then adds the contents that the store lacks, and pauses for an upload whenever
//! the outbox is full. A new base is due after an erasure, a change of a key, `recover` or a very large block, for a store of
//! version 1, and when the steps since the last base are larger than it.
//!
//! Each step and each part of a base is written twice. Keeping the previous base instead would protect neither the first base nor
//! a step, and would keep what an erasure must remove.

use crate::backup::Backup;
use crate::journal::{Batch, Journal, Position};
use crate::retention::Now;
use crate::{adopted_rights, store_list, workers};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::FsError;
use wizefs_ledger::Ledger;
use wizefs_storage::chain::marks::Marks;
use wizefs_storage::files::foreign::Foreign;
use wizefs_storage::version_rows;
use wizefs_storage::versions::outflow::{Outflow, Uploader};
use wizefs_storage::versions::remote::Remote;
use wizefs_storage::versions::store_sweep::Consent;
use wizefs_stores::accounts::{self, Accounts};
use wizefs_stores::format::{self, Base, Changes, PackName, SmallFile, StoredPack, both_names};
use wizefs_stores::small_files::{self, SmallFiles};
use wizefs_stores::spool::Spool;
use wizefs_stores::waiting::{Reason, Waiting};
use wizefs_stores::{Slot, Table, damaged, notes};

/// A step or a part is closed when it has this many bytes. What comes last may have 4 MiB.
const FULL_BYTES: usize = 12 << 20;
/// A block with more bytes goes into a base.
const MAX_BLOCK_BYTES: usize = (4 << 20) + (512 << 10);
/// The packs that are sent before a step commits them, so that an interruption loses little.
const PACKS_AT_ONCE: usize = 12;
/// A base counts as at least this many bytes, or a small one would be sent in every other round.
const LEAST_BASE_BYTES: u64 = 1 << 20;
/// An outbox with this many bytes is emptied before it gets more.
const LEFT_BYTES: u64 = 8 << 20;
/// How often a round begins again, if erasures overtake it.
const TRIES: usize = 8;
/// The name among the small files of private rows: the addresses of the other machines, and the provenance of foreign contents.
pub(super) const PEERS: &str = "peers";
/// The name among the small files for the path of the root.
pub(super) const ROOT_PATH: &str = "root-path";
/// That for the lines which say what the store lacks.
pub(super) const LACKS: &str = "lacks";
/// That for the height of the last block, by which a rescue finds the newest store.
pub(super) const HEIGHT: &str = "height";
/// That for the number of the last step before the erasures that the store has missed, until it has followed them.
pub(super) const BEFORE_ERASURE: &str = "before-erasure";

/// Why an attempt has committed no last step.
enum Retry {
    /// A pack was damaged in the outbox, and with it perhaps a content that the noted block needs.
    Packs,
    /// Steps cannot say what has happened.
    Base,
}

struct Round<'r, 'a> {
    journal: &'r mut Journal<'a>,
    ledger: &'a Arc<Ledger>,
    remote: Remote<'a>,
    batch: Batch,
    /// The bytes of its changes.
    bytes: usize,
    /// What the store has with the batch.
    position: Position,
    packs: BTreeMap<PackName, StoredPack>,
}

/// Bring the store up to the last block, and delete what is due.
pub(super) fn run(journal: &mut Journal<'_>) -> Result<()> {
    journal.sweep(&|_| Consent::NotAsked)?;
    journal.backup.update_waits()?;
    match upload(journal) {
        Err(full) if full.kind == Kind::NoSpace => {
            // A step whose answer is not known may name the packs that look unfinished.
            if journal.backup.has_pending() || !journal.make_room(&inventory(journal.backup.remote())?)? {
                return Err(full);
            }
            upload(journal)?;
        }
        uploaded => uploaded?,
    }
    journal.delete_due()
}

/// Merge the small packs of earlier rounds, because a rescue needs a request for each.
pub(super) fn merge_packs(backup: Backup<'_>) -> Result<()> {
    let remote = backup.remote();
    for packs in remote.all()?.values() {
        let names = packs.merge_small()?;
        if !names.is_empty() {
            let merged = remote.stored()?.into_iter().filter(|(pack, _)| names.contains(&pack.name));
            backup.retire(&Vec::from_iter(merged), Reason::Merged)?;
        }
    }
    Ok(())
}

/// Close all packs, and name them.
pub(super) fn inventory(remote: Remote<'_>) -> Result<Vec<PackName>> {
    let mut names = Vec::new();
    for (bucket, packs) in remote.all()? {
        names.extend(packs.close()?.into_iter().map(|name| PackName { bucket, name }));
    }
    Ok(names)
}

fn upload(journal: &mut Journal<'_>) -> Result<()> {
    journal.finish_pending()?;
    journal.claim()?;
    let mut needs_base = !journal.backup.has_row(Table::HasSpares)?;
    for _ in 0..TRIES {
        match Round::new(journal)?.attempt(needs_base)? {
            None => return Ok(()),
            Some(retry) => needs_base |= matches!(retry, Retry::Base),
        }
    }
    Err(Error::new(Kind::Busy, "contents are erased faster than they can be sent").hint("try again later"))
}

/// Send the packs in the outboxes, and nothing else.
pub(super) fn upload_packs(journal: &mut Journal<'_>) -> Result<()> {
    journal.finish_pending()?;
    journal.claim()?;
    Round::new(journal)?.upload()
}

impl Uploader for Round<'_, '_> {
    fn expect_running(&self) -> Result<()> {
        self.journal.expect_running()
    }

    fn connect(&mut self) -> Result<()> {
        self.journal.expect_writer()
    }

    fn upload(&mut self) -> Result<()> {
        self.send_packs(&inventory(self.remote)?)?;
        self.flush()
    }
}

impl<'r, 'a> Round<'r, 'a> {
    fn new(journal: &'r mut Journal<'a>) -> Result<Round<'r, 'a>> {
        let (ledger, remote) = (&journal.backup.offsite.ledger, journal.backup.remote());
        let (position, packs) = (journal.position.clone(), remote.stored()?);
        Ok(Round { journal, ledger, remote, batch: Batch::default(), bytes: 0, position, packs })
    }

    /// Put the contents up to the last block into packs.
    fn add_contents(&mut self) -> Result<()> {
        let (backup, stop) = (self.journal.backup, self.journal.stop.clone());
        // What an earlier round has left comes first, or the outbox would grow with each failure.
        if backup.remote().all()?.values().any(|packs| packs.spread().unsent >= LEFT_BYTES) {
            self.upload()?;
        }
        backup.remote().send(backup.settings()?.keep, &mut Outflow::new(self, &stop))?;

        if !backup.state.are_doubts_settled.load(Ordering::Relaxed) {
            let replaced = self.remote.remove_replaced()?;
            let stored = replaced.into_iter().filter_map(|pack| Some((*self.packs.get(&pack)?, pack)));
            backup.retire(&Vec::from_iter(stored.map(|(stored, pack)| (pack, stored))), Reason::Replaced)?;
            backup.state.are_doubts_settled.store(true, Ordering::Relaxed);
        }
        Ok(())
    }

    fn files(&self) -> Result<SmallFiles> {
        let root = &self.journal.backup.offsite.root;
        let mut files = small_files::read(root)?;
        // A damaged key would count as a rotation, and replace the good one in the store.
        wizefs_admin::health::expect_keys(&self.journal.backup.offsite.wallets)?;
        let mut peers = wizefs_peer::address_rows(self.ledger)?;
        for bucket in self.remote.all()?.keys() {
            peers.extend(Marks::of(self.ledger, bucket).provenance_rows()?);
        }
        let peers = borsh::to_vec(&peers).ok().filter(|_| !peers.is_empty());
        files.extend(peers.map(|bytes| (PEERS.to_owned(), SmallFile { mode: 0o600, bytes })));
        let bytes = root.path().as_os_str().as_encoded_bytes().to_vec();
        files.insert(ROOT_PATH.to_owned(), SmallFile { mode: 0o600, bytes });
        files.insert(accounts::FILE.to_owned(), Accounts::of_machine().to_file());
        files.insert(store_list::FILE.to_owned(), store_list::file(root, self.ledger, self.journal.backup.slot)?);
        if let Some(step) = self.journal.backup.step_before_erasure()? {
            files.insert(BEFORE_ERASURE.to_owned(), SmallFile::of_number(step));
        }
        files.extend(adopted_rights::files(self.journal.backup.offsite)?);
        Ok(files)
    }

    fn epoch(&self, files: &SmallFiles) -> Result<[u8; 32]> {
        let keys: Vec<_> = files.iter().filter(|(path, _)| small_files::is_key(path)).collect();
        let all = (keys, self.ledger.erasure_mark()?, self.ledger.nodes().map_or(0, |it| it.epoch));
        let mut hasher = blake3::Hasher::new();
        borsh::to_writer(&mut hasher, &all).map_err(|e| Error::io(Kind::Internal, "cannot hash the keys", &e))?;
        Ok(hasher.finalize().into())
    }

    fn attempt(&mut self, needs_base: bool) -> Result<Option<Retry>> {
        let (epoch, old) = (self.epoch(&self.files()?)?, &self.position);
        let is_outgrown = old.step_bytes > old.base_bytes().max(LEAST_BASE_BYTES) && !old.has_all_blocks(self.ledger);
        if needs_base || is_outgrown || old.base.is_none() || epoch != old.epoch {
            // Packs first, because they stay if the base is interrupted.
            self.add_contents()?;
            self.upload()?;
            self.begin_base(epoch)?;
        }
        for _ in 0..TRIES {
            match self.send_rest(epoch)? {
                Some(Retry::Packs) => {}
                outcome => return Ok(outcome),
            }
        }
        Ok(Some(Retry::Packs))
    }

    /// Send all up to the last block, and commit it.
    fn send_rest(&mut self, epoch: [u8; 32]) -> Result<Option<Retry>> {
        let height = self.ledger.tip().header.height;
        self.add_contents()?;
        let lacks = self
            .remote
            .shortfalls(&|name, findings| Foreign::of(&self.journal.backup.offsite.files, name)?.shortfall(findings));
        let (files, inventory) = (self.files()?, inventory(self.remote)?);
        if !self.send_packs(&inventory)? {
            return Ok(Some(Retry::Packs));
        }
        self.position.lacks = lacks;
        if self.epoch(&files)? != epoch || !self.add_blocks(height)? {
            return Ok(Some(Retry::Base));
        }
        self.add_changed_rows()?;
        self.drop_all_but(&BTreeSet::from_iter(inventory))?;
        let stores = files.get(store_list::FILE).filter(|_| self.journal.backup.has_others()).cloned();
        self.add_files(files);
        if self.batch.base.is_none() && self.batch.changes.is_empty() {
            return self.journal.note(self.position.clone()).map(|()| None);
        }
        if self.batch.base.is_some() {
            self.flush()?;
            // A rescue compares the stores by their steps alone.
            self.batch.changes.files.push((HEIGHT.to_owned(), Some(self.height_file())));
        }
        // It also learns of the other stores there, which an old recovery file does not name.
        self.batch.changes.files.extend(stores.map(|file| (store_list::FILE.to_owned(), Some(file))));
        self.position.time_us = api::now_us();
        self.journal.commit(std::mem::take(&mut self.batch), self.position.clone()).map(|()| None)
    }

    fn add_changed_rows(&mut self) -> Result<()> {
        let backup = self.journal.backup;
        notes::distribute(&backup.offsite.root, self.ledger)?;
        for (note, key) in notes::scan(self.ledger, &backup.key(Table::Changed))? {
            let value = self.ledger.local(&key)?;
            self.add_private_row((key, value))?;
            self.batch.rows.push((note, None));
        }
        Ok(())
    }

    fn add_private_row(&mut self, (key, value): wizefs_ledger::Row) -> Result<()> {
        let row = (self.journal.backup.slot.moved_key(&key, Slot::FIRST).unwrap_or(key), value);
        self.grow(borsh::object_length(&row).unwrap_or(0))?;
        self.batch.changes.private.push(row);
        Ok(())
    }

    /// Drop the packs that this machine has given up.
    fn drop_all_but(&mut self, inventory: &BTreeSet<PackName>) -> Result<()> {
        let mut dropped = self.packs.clone();
        dropped.retain(|pack, _| !inventory.contains(pack));
        if dropped.is_empty() {
            return Ok(());
        }
        let (slot, retired) = (self.journal.backup.slot, self.journal.backup.waiting()?);
        let (since_us, doubted) = (Now::read(self.ledger)?.latest_us, self.remote.doubted()?);

        for (pack, stored) in dropped {
            let waiting = Waiting::of_pack(Reason::Removed, since_us, &pack, &stored);
            // It has gone during this round.
            let wait =
                (!retired.contains_key(&pack.object())).then(|| Waiting::row(slot, &pack.object(), Some(&waiting)));
            let doubt = doubted.contains(&pack).then(|| version_rows::mark_row(slot, Table::Doubt, &pack, false));
            for row in wait.into_iter().chain(doubt) {
                self.add_private_row(row.clone())?;
                self.batch.rows.push(row);
            }
            self.batch.rows.push(Remote::row(slot, &pack, None));
            self.batch.changes.dropped.push(pack);
        }
        Ok(())
    }

    /// Send the packs that the store lacks. Returns false if one has gone.
    fn send_packs(&mut self, inventory: &[PackName]) -> Result<bool> {
        let new: Vec<&PackName> = inventory.iter().filter(|pack| !self.packs.contains_key(pack)).collect();
        let mut is_all = true;
        for (number, some) in new.chunks(PACKS_AT_ONCE).enumerate() {
            if number > 0 && self.batch.base.is_none() {
                self.flush()?;
            }
            self.journal.announce(some.iter().map(|pack| pack.object()))?;
            for (pack, sent) in some.iter().zip(workers::each(some, |pack| self.send_pack(pack))?) {
                is_all &= sent.is_some();
                let Some((stored, rows)) = sent else { continue };
                self.grow(rows.len())?;
                self.batch.changes.packs.push(((*pack).clone(), stored));
                self.batch.changes.rows.push((pack.bucket, rows));
                self.batch.added.push(((*pack).clone(), stored));
                self.packs.insert((*pack).clone(), stored);
            }
        }
        Ok(is_all)
    }

    /// Returns its rows too. `None` if it has gone.
    fn send_pack(&self, pack: &PackName) -> Result<Option<(StoredPack, Vec<u8>)>> {
        let packs = self.remote.packs(&pack.bucket)?;
        let Some(outgoing) = packs.outgoing(&pack.name)? else { return Ok(None) };
        let size = outgoing.bytes.len() as u64;

        match self.journal.send(&pack.object(), outgoing.bytes)? {
            Some(object) => Ok(Some((StoredPack { size, object }, outgoing.rows))),
            // No name is written twice, so its records get a new one.
            None => packs.replace(&pack.name, &[]).map(|_| None).map_err(Error::from),
        }
    }

    /// Returns false if a step cannot have one of them.
    fn add_blocks(&mut self, height: u64) -> Result<bool> {
        let missing = self.position.height.map_or(0, |last| last + 1)..=height;
        if !missing.is_empty() {
            // A power cut must not take a block that the store has.
            self.ledger.sync()?;
        }
        for height in missing {
            let block = self.ledger.final_at(height)?.and_then(|it| borsh::to_vec(&it).ok());
            let Some(block) = block.filter(|block| block.len() <= MAX_BLOCK_BYTES) else { return Ok(false) };
            self.grow(block.len())?;
            self.batch.changes.blocks.push(block);
            self.position.height = Some(height);
        }
        Ok(true)
    }

    fn height_file(&self) -> SmallFile {
        SmallFile::of_number(self.position.height.unwrap_or(0))
    }

    fn add_files(&mut self, mut files: SmallFiles) {
        files.insert(HEIGHT.to_owned(), self.height_file());
        if !self.position.lacks.is_empty() {
            files.insert(
                LACKS.to_owned(),
                SmallFile { mode: 0o600, bytes: self.position.lacks.join("\n").into_bytes() },
            );
        }
        let hash = |file: &SmallFile| {
            *blake3::Hasher::new().update(&file.mode.to_le_bytes()).update(&file.bytes).finalize().as_bytes()
        };
        let hashes = files.iter().map(|(path, file)| (path.clone(), hash(file))).collect();
        let old = std::mem::replace(&mut self.position.files, hashes);

        // Without a valid copy here, the store keeps what it has until the next base.
        for (path, file) in &files {
            if small_files::is_valid(path, file) == Some(false)
                && let Some(stored) = old.get(path)
            {
                self.position.files.insert(path.clone(), *stored);
            }
        }

        let removed = old.keys().filter(|path| !files.contains_key(*path)).map(|path| (path.clone(), None));
        self.batch.changes.files.extend(removed);
        let changed = files.into_iter().filter(|(path, _)| old.get(path) != self.position.files.get(path));
        self.batch.changes.files.extend(changed.map(|(path, file)| (path, Some(file))));
    }

    /// Count bytes that are about to be added. The changes so far are sent first if they are many.
    fn grow(&mut self, bytes: usize) -> Result<()> {
        if self.bytes + bytes > FULL_BYTES {
            self.flush()?;
        }
        self.bytes += bytes;
        Ok(())
    }

    /// Send the changes so far, as a step or as a part of the base.
    fn flush(&mut self) -> Result<()> {
        self.bytes = 0;
        if self.batch.changes.is_empty() {
            return Ok(());
        }
        if self.batch.base.is_some() {
            let part = format::encode(&std::mem::take(&mut self.batch.changes))?;
            return self.send_part(&part);
        }
        self.journal.commit(std::mem::take(&mut self.batch), self.position.clone())?;
        self.position = self.journal.position.clone();
        Ok(())
    }

    /// Send the next part, and read it back, because all earlier steps are deleted for it.
    fn send_part(&mut self, part: &[u8]) -> Result<()> {
        let Some(base) = &mut self.batch.base else { return Ok(()) };
        let [name, spare] = both_names(base.part_name(base.parts.len()));
        self.journal.announce([name.clone(), spare.clone()].into_iter())?;

        let taken = || damaged(format!("the store has other bytes as {name}"));
        let object = self.journal.send(&name, part.to_vec())?.ok_or_else(taken)?;
        self.journal.send(&spare, part.to_vec())?.ok_or_else(taken)?;
        self.journal.store.get_exact(&name, &object.hash).map(|_| base.parts.push(object))
    }

    /// Send the chain, and the index of the packs that the store has.
    fn begin_base(&mut self, epoch: [u8; 32]) -> Result<()> {
        self.journal.expect_writer()?;
        let name = wizefs_api::random::text().map_err(|e| Error::io(Kind::Internal, "cannot make a name", &e))?;
        self.batch.base = Some(Base { name, parts: Vec::new() });
        // The export may have later blocks. A rescue passes over those that come again.
        let height = Some(self.ledger.tip().header.height);
        self.position = Position { epoch, height, files: Default::default(), ..self.position.clone() };
        self.export()?.objects().try_for_each(|part| self.send_part(&part?))?;
        for pack in self.remote.stored()? {
            self.grow(borsh::object_length(&pack).unwrap_or(0))?;
            self.batch.changes.packs.push(pack);
        }
        for (bucket, packs) in self.remote.all()? {
            let mut added = Ok(());
            let exported = packs.export_rows(&mut |rows| {
                added = self.grow(rows.len()).map(|()| self.batch.changes.rows.push((bucket, rows)));
                added.as_ref().copied().map_err(|_| FsError::Interrupted)
            });
            added.and(exported.map_err(Error::from))?;
        }

        let mut prefixes: Vec<Vec<u8>> = self.remote.all()?.keys().map(version_rows::forgotten_rows).collect();
        prefixes.extend(self.journal.backup.slot.backed_up_prefixes());
        prefixes.extend(
            [
                notes::KEY_FILES,
                notes::REMOVED_WRITERS,
                notes::ARCHIVES,
                notes::SECOND_HISTORY,
                notes::MAIN_CHAIN.as_bytes(),
            ]
            .map(<[u8]>::to_vec),
        );
        for prefix in &prefixes {
            let mut added = Ok(());
            let scanned = self.ledger.local_scan(prefix, &mut |key, value| {
                added = self.add_private_row((key.to_vec(), Some(value.to_vec())));
                if added.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            });
            added.and(scanned.map_err(Error::from))?;
        }
        Ok(())
    }

    /// Put the chain into parts on the disk, because an erasure waits for the export, and must not wait for the store.
    fn export(&self) -> Result<Spool> {
        let mut spool = Spool::new(&self.journal.backup.slot.folder(&self.journal.backup.offsite.root))?;
        let (mut changes, mut spooled) = (Changes::default(), Ok(()));
        let exported = self.ledger.export(&mut |piece| {
            changes.chain.push(piece);
            if changes.size() > FULL_BYTES {
                spooled = format::encode(&std::mem::take(&mut changes)).and_then(|part| spool.push(&part));
            }
            spooled = spooled.clone().and_then(|()| self.journal.expect_running());
            if spooled.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        spooled.and(exported.and_then(|()| self.ledger.sync()).map_err(Error::from))?;
        spool.push(&format::encode(&changes)?).map(|()| spool)
    }
}
