//! One round: finds what the store lacks, and sends the packs before the blocks that need them.
//!
//! The changes go into steps, each as soon as it is full. If a new base is due, they go into its parts instead, and one step commits all.

use super::journal::{Batch, HAS_SPARES, Journal, Position};
use super::retention::Now;
use super::workers;
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::node::chain::marks::Marks;
use crate::node::errors;
use crate::node::versions::Remote;
use crate::offsite::accounts::{self, Accounts};
use crate::offsite::damaged;
use crate::offsite::format::{self, Base, Changes, PackName, SmallFile, StoredPack, both_names};
use crate::offsite::notes;
use crate::offsite::settings;
use crate::offsite::small_files::{self, SmallFiles};
use crate::offsite::spool::Spool;
use crate::offsite::waiting::{self, Reason, Waiting};
use crate::registry::BucketConf;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_fs::FsError;
use wizefs_ledger::Ledger;

/// A step or a part is closed when it has this many bytes. What comes last may have 4 MiB.
const FULL_BYTES: usize = 12 << 20;
/// A block with more bytes goes into a base.
const MAX_BLOCK_BYTES: usize = (4 << 20) + (512 << 10);
/// The packs that are sent before a step commits them, so that an interruption loses little.
const PACKS_AT_ONCE: usize = 12;
/// A base counts as at least this many bytes, or a small one would be sent in every other round.
const LEAST_BASE_BYTES: u64 = 1 << 20;
/// How often a round begins again, if erasures overtake it.
const TRIES: usize = 8;

/// The name among the small files of private rows: the addresses of the other machines, and the provenance of foreign contents.
pub(super) const PEERS: &str = "peers";
/// The name among the small files for the path of the root.
pub(super) const ROOT_PATH: &str = "root-path";
/// That for the lines which say what the store lacks.
pub(super) const LACKS: &str = "lacks";

/// Why an attempt has committed no last step.
enum Retry {
    /// A pack has gone meanwhile, and with it perhaps a content that the noted block needs.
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
    journal.offsite.update_waits()?;
    match upload(journal) {
        Err(full) if full.kind == Kind::NoSpace => {
            // A step whose answer is not known may name the packs that look unfinished.
            if super::journal::has_pending(journal.offsite.node)
                || !journal.make_room(&inventory(journal.offsite.remote())?)?
            {
                return Err(full);
            }
            upload(journal)?;
        }
        uploaded => uploaded?,
    }
    journal.delete_due()
}

/// Merge the small packs of earlier rounds, because a rescue needs a request for each.
pub(super) fn merge_packs(offsite: super::Offsite<'_>) -> Result<()> {
    let remote = offsite.remote();
    for packs in remote.all()?.values() {
        let names = packs.merge_small().map_err(errors::fs)?;
        if !names.is_empty() {
            let merged = remote.stored()?.into_iter().filter(|(pack, _)| names.contains(&pack.name));
            // Without versions, a record may be gone again before the merged pack is uploaded.
            let reason = if packs.keeps_replaced() { Reason::Merged } else { Reason::Removed };
            offsite.retire(&Vec::from_iter(merged), reason)?;
        }
    }
    Ok(())
}

/// Close all packs, and name them.
pub(super) fn inventory(remote: Remote<'_>) -> Result<Vec<PackName>> {
    let mut names = Vec::new();
    for (bucket, packs) in remote.all()? {
        names.extend(packs.close().map_err(errors::fs)?.into_iter().map(|name| PackName { bucket, name }));
    }
    Ok(names)
}

fn upload(journal: &mut Journal<'_>) -> Result<()> {
    journal.finish_pending()?;
    journal.claim()?;
    let mut needs_base = journal.ledger().local(HAS_SPARES).map_err(errors::ledger)?.is_none();
    for _ in 0..TRIES {
        let (ledger, remote) = (journal.offsite.node.ledger(), journal.offsite.remote());
        let (position, packs) = (journal.position.clone(), remote.stored()?);
        let mut round = Round { journal, ledger, remote, batch: Batch::default(), bytes: 0, position, packs };
        match round.attempt(needs_base)? {
            None => return Ok(()),
            Some(retry) => needs_base |= matches!(retry, Retry::Base),
        }
    }
    Err(Error::new(Kind::Busy, "contents are erased faster than they can be sent").hint("try again later"))
}

impl Round<'_, '_> {
    fn files(&self) -> Result<SmallFiles> {
        let root = self.journal.offsite.node.root();
        let mut files = small_files::read(root)?;
        // A damaged key would count as a rotation, and replace the good one in the store.
        crate::node::health::expect_keys(self.journal.offsite.node)?;
        let mut peers = crate::peer::address_rows(self.ledger)?;
        for bucket in self.remote.all()?.keys() {
            peers.extend(Marks::of(self.ledger, bucket).provenance_rows()?);
        }
        let peers = borsh::to_vec(&peers).ok().filter(|_| !peers.is_empty());
        files.extend(peers.map(|bytes| (PEERS.to_owned(), SmallFile { mode: 0o600, bytes })));
        let bytes = root.path().as_os_str().as_encoded_bytes().to_vec();
        files.insert(ROOT_PATH.to_owned(), SmallFile { mode: 0o600, bytes });
        files.insert(accounts::FILE.to_owned(), Accounts::of_machine().to_file());
        let adopted = |conf: &BucketConf| conf.adopted.then(|| (conf.origin.clone(), conf.originpath.clone()));
        let adopted =
            self.journal.offsite.node.with_confs(|confs| confs.values().filter_map(adopted).collect::<Vec<_>>());
        for (name, path) in
            adopted.iter().filter(|(name, _)| !crate::node::health::is_hanging(self.journal.offsite.node, name))
        {
            for (file, folder) in small_files::tops(name, path) {
                let rights = if folder == path { small_files::top_of(folder) } else { small_files::parent_of(folder) };
                files.extend(rights.map(|rights| (file, rights)));
            }
        }
        Ok(files)
    }

    fn epoch(&self, files: &SmallFiles) -> Result<[u8; 32]> {
        let keys: Vec<_> = files.iter().filter(|(path, _)| small_files::is_key(path)).collect();
        let all =
            (keys, self.ledger.erasure_mark().map_err(errors::ledger)?, self.ledger.nodes().map_or(0, |it| it.epoch));
        let mut hasher = blake3::Hasher::new();
        borsh::to_writer(&mut hasher, &all).map_err(|e| Error::io(Kind::Internal, "cannot hash the keys", &e))?;
        Ok(hasher.finalize().into())
    }

    fn attempt(&mut self, needs_base: bool) -> Result<Option<Retry>> {
        let (epoch, old) = (self.epoch(&self.files()?)?, &self.position);
        let is_outgrown = old.step_bytes > old.base_bytes().max(LEAST_BASE_BYTES) && !old.has_all_blocks(self.ledger);
        if needs_base || is_outgrown || old.base.is_none() || epoch != old.epoch {
            // Packs first, because they stay if the base is interrupted.
            self.send_packs(&inventory(self.remote)?)?;
            self.flush()?;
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

    fn removals(&self) -> Result<u64> {
        Ok(self.remote.all()?.values().map(|packs| packs.spread().removals).sum())
    }

    /// Send all up to the last block, and commit it.
    fn send_rest(&mut self, epoch: [u8; 32]) -> Result<Option<Retry>> {
        let (removals, height) = (self.removals()?, self.ledger.tip().header.height);
        let lacks = self.remote.shortfalls().into_iter().map(|(_, line)| line).collect();
        let (files, inventory) = (self.files()?, inventory(self.remote)?);
        if self.removals()? != removals || !self.send_packs(&inventory)? {
            return Ok(Some(Retry::Packs));
        }
        self.position.lacks = lacks;
        if self.epoch(&files)? != epoch || !self.add_blocks(height)? {
            return Ok(Some(Retry::Base));
        }
        self.add_changed_rows()?;
        self.drop_all_but(&BTreeSet::from_iter(inventory))?;
        self.add_files(files);
        if self.batch.base.is_none() && self.batch.changes.is_empty() {
            return self.journal.note(self.position.clone()).map(|()| None);
        }
        if self.batch.base.is_some() {
            self.flush()?;
        }
        self.position.time_us = api::now_us();
        self.journal.commit(std::mem::take(&mut self.batch), self.position.clone()).map(|()| None)
    }

    fn add_changed_rows(&mut self) -> Result<()> {
        for (note, key) in notes::scan(self.ledger, notes::CHANGED).map_err(errors::ledger)? {
            let value = self.ledger.local(&key).map_err(errors::ledger)?;
            self.add_private_row((key, value))?;
            self.batch.rows.push((note, None));
        }
        Ok(())
    }

    fn add_private_row(&mut self, row: wizefs_ledger::Row) -> Result<()> {
        self.grow(borsh::object_length(&row).unwrap_or(0))?;
        self.batch.changes.private.push(row);
        Ok(())
    }

    /// Drop the packs that this machine has given up.
    fn drop_all_but(&mut self, inventory: &BTreeSet<PackName>) -> Result<()> {
        let dropped: Vec<_> = self.packs.iter().filter(|(pack, _)| !inventory.contains(pack)).collect();
        if dropped.is_empty() {
            return Ok(());
        }
        let retired = self.journal.offsite.waiting()?;
        let since_us = Now::read(self.ledger)?.latest_us;

        for (pack, stored) in dropped {
            // It has gone during this round.
            if !retired.contains_key(&pack.object()) {
                let row =
                    Waiting::row(&pack.object(), Some(&Waiting::of_pack(Reason::Removed, since_us, pack, stored)));
                self.batch.rows.push(row.clone());
                self.batch.changes.private.push(row);
            }
            self.batch.rows.push(Remote::row(pack, None));
            self.batch.changes.dropped.push(pack.clone());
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
        let Some(outgoing) = packs.outgoing(&pack.name).map_err(errors::fs)? else { return Ok(None) };
        let size = outgoing.bytes.len() as u64;

        match self.journal.send(&pack.object(), outgoing.bytes)? {
            Some(object) => Ok(Some((StoredPack { size, object }, outgoing.rows))),
            // No name is written twice, so its records get a new one.
            None => packs.replace(&pack.name, &[]).map(|_| None).map_err(errors::fs),
        }
    }

    /// Returns false if a step cannot have one of them.
    fn add_blocks(&mut self, height: u64) -> Result<bool> {
        let missing = self.position.height.map_or(0, |last| last + 1)..=height;
        if !missing.is_empty() {
            // A power cut must not take a block that the store has.
            self.ledger.sync().map_err(errors::ledger)?;
        }
        for height in missing {
            let block = self.ledger.final_at(height).map_err(errors::ledger)?.and_then(|it| borsh::to_vec(&it).ok());
            let Some(block) = block.filter(|block| block.len() <= MAX_BLOCK_BYTES) else { return Ok(false) };
            self.grow(block.len())?;
            self.batch.changes.blocks.push(block);
            self.position.height = Some(height);
        }
        Ok(true)
    }

    fn add_files(&mut self, mut files: SmallFiles) {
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
        let name = crate::random::text().map_err(|e| Error::io(Kind::Internal, "cannot make a name", &e))?;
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
            added.and(exported.map_err(errors::fs))?;
        }

        let mut prefixes: Vec<Vec<u8>> = self.remote.all()?.keys().map(Remote::forgotten_rows).collect();
        prefixes.extend(
            [waiting::ROWS, notes::KEY_FILES, notes::ARCHIVES, notes::SECOND_HISTORY, notes::MAIN_CHAIN.as_bytes()]
                .map(<[u8]>::to_vec),
        );
        for prefix in &prefixes {
            let mut added = Ok(());
            let scanned = self.ledger.local_scan(prefix, &mut |key, value| {
                added = self.add_private_row((key.to_vec(), Some(value.to_vec())));
                if added.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            });
            added.and(scanned.map_err(errors::ledger))?;
        }
        Ok(())
    }

    /// Put the chain into parts on the disk, because an erasure waits for the export, and must not wait for the store.
    fn export(&self) -> Result<Spool> {
        let mut spool = Spool::new(&settings::folder(self.journal.offsite.node.root()))?;
        let (mut changes, mut spooled) = (Changes::default(), Ok(()));
        let exported = self.ledger.export(&mut |piece| {
            changes.chain.push(piece);
            if changes.size() > FULL_BYTES {
                spooled = format::encode(&std::mem::take(&mut changes)).and_then(|part| spool.push(&part));
            }
            spooled = spooled.clone().and_then(|()| self.journal.expect_running());
            if spooled.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        spooled.and(exported.and_then(|()| self.ledger.sync()).map_err(errors::ledger))?;
        spool.push(&format::encode(&changes)?).map(|()| spool)
    }
}
