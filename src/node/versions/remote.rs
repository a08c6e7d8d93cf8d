//! The packs that the offsite store has: one row for each, and what it lacks.

use super::job::{Effort, Job};
use super::repository::Repository;
use super::rows::{self, Index};
use super::settings::{Settings, Source};
use super::tally::{Obstacle, Tally};
use super::{Archives, Versions, unwatched};
use crate::api::VersionsMode;
use crate::error::{Error, Result};
use crate::name::BucketName;
use crate::node::copies::Copies;
use crate::node::{Foreign, errors};
use crate::offsite::format::{Changes, PackName, StoredPack};
use crate::offsite::rebuild::Contents;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use wizefs_fs::packs::{Import, Packs};
use wizefs_ledger::{BucketId, Ledger, Row};

/// Ends a shortfall that a copy of a busy bucket often has for a moment.
pub(crate) const COPY_IS_BEHIND: &str = "its copy on this machine is not up to date";

/// Begins the row of a pack. The id of its bucket and its name follow.
const ROWS: &[u8] = b"offsite/pack/";
/// Begins the row of a pack that a reader has found damaged in the store, until a check has looked at it. The same follows.
const SUSPECTS: &[u8] = b"offsite/suspect/";
/// The most paths that are looked at for files that are still being written.
const MOST_OPEN: usize = 100;

pub(super) fn suspect_key(pack: &PackName) -> Vec<u8> {
    [SUSPECTS, &key(pack)[ROWS.len()..]].concat()
}

pub(super) fn key(pack: &PackName) -> Vec<u8> {
    [ROWS, &pack.bucket.0, pack.name.as_bytes()].concat()
}

/// The packs that the store has, of one bucket or of all.
pub(super) fn stored(ledger: &Ledger, bucket: Option<&BucketId>) -> Result<BTreeMap<PackName, StoredPack>> {
    let mut found = BTreeMap::new();
    let decode = |key: &[u8], row: &[u8]| {
        let (bucket, name) = key[ROWS.len()..].split_first_chunk()?;
        let name = PackName { bucket: wizefs_ledger::Hash(*bucket), name: str::from_utf8(name).ok()?.to_owned() };
        Some((name, borsh::from_slice(row).ok()?))
    };
    let scanned = ledger.local_scan(&[ROWS, bucket.map_or(&[], |id| &id.0)].concat(), &mut |key, row| {
        found.extend(decode(key, row));
        ControlFlow::Continue(())
    });
    scanned.map(|()| found).map_err(errors::ledger)
}

/// What the packs of one bucket are opened with.
pub(super) fn sizes<'p>(packs: impl IntoIterator<Item = (&'p PackName, &'p StoredPack)>) -> Vec<(String, u64)> {
    packs.into_iter().map(|(pack, stored)| (pack.name.clone(), stored.size)).collect()
}

/// The versions, as far as they are about the store.
#[derive(Clone, Copy)]
pub(crate) struct Remote<'n>(Versions<'n>);

impl<'n> Versions<'n> {
    pub(crate) fn remote(self) -> Remote<'n> {
        Remote(self)
    }
}

impl Remote<'_> {
    /// The row that says that the store has a pack, or has it no more.
    pub(crate) fn row(pack: &PackName, stored: Option<&StoredPack>) -> Row {
        (key(pack), stored.and_then(|stored| borsh::to_vec(stored).ok()))
    }

    /// Begins the rows of the versions that a person has erased. The store has them, so that a rescue does not revive one.
    pub(crate) fn forgotten_rows(bucket: &BucketId) -> Vec<u8> {
        crate::root::rows::forgotten(bucket)
    }

    /// The row that lets the next job erase all records which no version of a bucket needs.
    pub(crate) fn erasure_row(bucket: &BucketId) -> Result<Row> {
        rows::set(rows::erasure(bucket), &super::erase::Erasure::Contents)
    }

    /// Give a rescued ledger the index of all packs in the store. `former` has rows that no step has any more.
    pub(crate) fn import(ledger: &Arc<Ledger>, contents: &Contents, former: Changes) -> Result<()> {
        let mut imports = BTreeMap::new();
        for bucket in contents.packs.keys().map(|pack| pack.bucket).collect::<BTreeSet<_>>() {
            let own = sizes(contents.packs.iter().filter(|(pack, _)| pack.bucket == bucket));
            imports.insert(bucket, Import::new(Box::new(Index::new(ledger, &bucket)), &own).map_err(errors::fs)?);
        }
        for changes in std::iter::once(Ok(former)).chain(contents.changes()) {
            for (bucket, rows) in changes?.rows {
                imports.get_mut(&bucket).map_or(Ok(()), |import| import.add(&rows)).map_err(errors::fs)?;
            }
        }
        imports.into_values().try_for_each(Import::finish).map_err(errors::fs)?;
        let rows: Vec<Row> = contents.packs.iter().map(|(pack, stored)| Remote::row(pack, Some(stored))).collect();
        ledger.write_local(&rows).map_err(errors::ledger)
    }

    /// The number of present files in a rebuilt ledger whose contents are uploaded, and which its index still cannot find.
    pub(crate) fn count_unindexed(&self, rebuilt: &Arc<Ledger>, empty_folder: &std::path::Path) -> Result<u64> {
        let mut unindexed = 0;
        for (id, here) in self.all()? {
            let stored = sizes(&stored(rebuilt, Some(&id))?);
            let index = Box::new(Index::new(rebuilt, &id));
            let there = Packs::open_stored(empty_folder.to_owned(), index, &stored).map_err(errors::fs)?;

            let mut missing = 0;
            let mut count = |(size, blake3): (u64, [u8; 32])| -> wizefs_fs::error::FsResult<()> {
                missing += u64::from(!there.is_kept(size, &blake3)? && here.is_kept(size, &blake3)?);
                Ok(())
            };
            super::job::visiting(|step| {
                rebuilt
                    .entries(&id, &mut |_, entry| step(entry.hashed().map_or(Ok(()), &mut count).map_err(errors::fs)))
            })?;

            let has_same_packs = sizes(&self::stored(&self.0.node.ledger, Some(&id))?) == stored;
            if has_same_packs && here.spread().unsent == 0 {
                unindexed += missing;
            }
        }
        Ok(unindexed)
    }

    /// Whether this machine has the versions of a bucket. Otherwise the store may have their only copy.
    pub(crate) fn has_versions(&self, id: &BucketId) -> bool {
        self.0.folder().join(id.to_string()).exists()
    }

    /// The buckets whose erasure is not finished here.
    pub(crate) fn erasing(&self) -> Result<Vec<BucketId>> {
        rows::erasures(&self.0.node.ledger)
    }

    /// All packs that the store has.
    pub(crate) fn stored(&self) -> Result<BTreeMap<PackName, StoredPack>> {
        stored(&self.0.node.ledger, None)
    }

    /// Whether a reader has found this pack damaged in the store.
    pub(crate) fn is_suspect(&self, pack: &PackName) -> Result<bool> {
        Ok(self.0.node.ledger.local(&suspect_key(pack)).map_err(errors::ledger)?.is_some())
    }

    /// Whether that is so for any pack of this bucket, or of all.
    pub(crate) fn has_suspects(&self, bucket: Option<&BucketId>) -> Result<bool> {
        let mut has_one = false;
        let scanned =
            self.0.node.ledger.local_scan(&[SUSPECTS, bucket.map_or(&[], |id| &id.0)].concat(), &mut |_, _| {
                has_one = true;
                ControlFlow::Break(())
            });
        scanned.map(|()| has_one).map_err(errors::ledger)
    }

    /// A check has looked at all of them.
    pub(crate) fn clear_suspects(&self) -> Result<()> {
        self.0.node.versions.fetcher.reset();
        self.0.node.ledger.clear_local(SUSPECTS).map_err(errors::ledger)
    }

    /// Prepare the loss of those chosen packs that only the store has, so that they are useful if they come back.
    pub(crate) fn keep_lists(&self, is_chosen: impl Fn(&PackName) -> bool) -> Result<()> {
        for (bucket, packs) in self.all()? {
            let remote = packs.remote_packs().into_iter().map(|(name, _)| PackName { bucket, name });
            let names: Vec<String> = remote.filter(&is_chosen).map(|pack| pack.name).collect();
            packs.keep_lists(&names).map_err(errors::fs)?;
        }
        Ok(())
    }

    /// Keep a pack that the store had lost. What was erased meanwhile is erased in it too.
    pub(crate) fn take_back(&self, pack: &PackName, bytes: &[u8]) -> Result<bool> {
        if self.0.node.ledger.bucket(&pack.bucket).map_err(errors::ledger)?.is_none() {
            return Archives::of(self.0.node).take_back(pack, bytes);
        }
        let repository = self.0.repository(&pack.bucket)?;
        let job = Job::begin(self.0, &repository, &unwatched)?;
        if job.bucket.record.closed || repository.settings().mode == VersionsMode::Off {
            return Ok(false);
        }
        // An erasure looks for new packs first.
        job.note_erasure()?;
        crate::config::save(&repository.folder.join(&pack.name), bytes, 0o600)?;
        job.finish_erasure().and_then(|()| job.recount()).map(|()| true)
    }

    /// The packs of one bucket.
    pub(crate) fn packs(&self, id: &BucketId) -> Result<Arc<Packs>> {
        Ok(Arc::clone(&self.0.repository(id)?.packs))
    }

    /// The packs of each bucket that has some here or in the store.
    pub(crate) fn all(&self) -> Result<BTreeMap<BucketId, Arc<Packs>>> {
        let (mut ids, ledger) = (self.0.all(), &self.0.node.ledger);
        let mut from = Some(ROWS.to_vec());
        // One row of each bucket is enough.
        while let Some(start) = from.take() {
            let scanned = ledger.local_scan_from(ROWS, &start, &mut |key, _| {
                if let Some(id) = key[ROWS.len()..].first_chunk() {
                    ids.insert(wizefs_ledger::Hash(*id));
                    from = Some([ROWS, id, &[u8::MAX]].concat());
                }
                ControlFlow::Break(())
            });
            scanned.map_err(errors::ledger)?;
        }
        ids.into_iter().map(|id| Ok((id, self.packs(&id)?))).collect()
    }

    /// Use the store that the root has now, with its present key.
    pub(crate) fn attach(&self) -> Result<()> {
        self.0.node.versions.fetcher.reset();
        for (id, packs) in self.all()? {
            self.0.attach_store(id, &packs);
            self.0.repository(&id)?.apply_limits();
        }
        Ok(())
    }

    /// Forget what the store has.
    pub(crate) fn detach(&self) -> Result<()> {
        for (id, packs) in self.all()? {
            packs.detach();
            self.0.changed(&id);
        }
        self.0.node.versions.fetcher.reset();
        self.0.node.ledger.clear_local(ROWS).map_err(errors::ledger)
    }

    /// Let the keeper look at a bucket, because packs have reached the store or were lost there.
    pub(crate) fn wake(&self, id: &BucketId) {
        self.0.changed(id);
    }

    /// The bytes that have come from the store since the node started.
    pub(crate) fn fetched_bytes(&self) -> u64 {
        self.0.node.versions.fetcher.bytes.load(Ordering::Relaxed)
    }

    /// Why the store as a whole could not be used when it last failed to give a pack.
    pub(crate) fn failure(&self) -> Option<Error> {
        self.0.node.versions.fetcher.failure()
    }

    /// Whether packs should be sent early, because a bucket will soon have no room for new contents.
    pub(crate) fn is_crowded(&self) -> bool {
        self.0.open_repositories().iter().any(|repository| {
            let unsent = repository.packs.spread().unsent;
            unsent > 0
                && repository.packs.capacity(repository.budget().space).is_ok_and(|capacity| unsent > capacity / 4)
        })
    }

    /// Let the buckets that keep nothing keep their present contents. Returns their names.
    pub(crate) fn keep_present(&self) -> Result<Vec<BucketName>> {
        let mut changed = Vec::new();
        for name in self.0.node.bucket_names() {
            let repository = self.0.repository(&self.0.named(&name)?)?;
            let (_turn, old) = (repository.turn(), repository.settings());
            if Archives::of(self.0.node).protected(&name).is_some() {
                self.0.changed(&repository.id);
            } else if old.mode == VersionsMode::Off && !matches!(old.source, Source::Damaged(_)) {
                repository.reset_tally(&Tally::beginning_at(self.0.node.ledger.size()))?;
                repository.save_settings(Settings { mode: VersionsMode::Present, ..old })?;
                self.0.changed(&repository.id);
                changed.push(name);
            }
        }
        Ok(changed)
    }

    /// Store the present contents that are not kept, as far as there is room. Returns whether more will fit after a round.
    pub(crate) fn fill(&self, watch: crate::api::lines::Watch<'_>) -> Result<bool> {
        let mut has_more = false;
        for name in self.0.node.bucket_names() {
            let Ok(repository) = self.0.named(&name).and_then(|id| self.0.repository(&id)) else { continue };
            let job = Job::begin(self.0, &repository, watch)?;
            let failed_syncs = repository.packs.spread().failed_syncs;
            // Another failure shows in what the store lacks.
            if let Err(error) = job.tend(Effort::All)
                && job.is_stopped()
            {
                return Err(error);
            }
            // Another round would store and lose the same contents.
            if repository.packs.spread().failed_syncs != failed_syncs {
                continue;
            }
            let Tally { unkept, obstacle, .. } = repository.tally();
            let waits_for_room = (unkept > 0 && obstacle != Obstacle::Unreadable) || repository.packs.loose_bytes() > 0;
            has_more |= waits_for_room && repository.packs.spread().unsent > 0;
            has_more |= Archives::of(self.0.node).waits_for_upload(&name)?;
        }
        Ok(has_more)
    }

    /// The final contents of the buckets here that are in no pack, each with the reason.
    pub(crate) fn shortfalls(&self) -> Vec<(BucketName, String)> {
        let of_bucket = |name: BucketName| {
            let found = self.0.named(&name).and_then(|id| self.shortfall(&name, &*self.0.repository(&id)?));
            let found = found.unwrap_or_else(|error| vec![format!("{name}: {error}")]);
            found.into_iter().map(move |line| (name.clone(), line))
        };
        self.0.node.bucket_names().into_iter().flat_map(of_bucket).collect()
    }

    fn shortfall(&self, name: &BucketName, repository: &Repository) -> Result<Vec<String>> {
        let (versions, ledger) = (self.0, &self.0.node.ledger);
        let one = |why: &str| Ok(vec![format!("{name}: {why}")]);
        if let Some(conf) = Archives::of(versions.node).protected(name) {
            return Archives::of(versions.node).shortfall(&conf)?.map_or(Ok(Vec::new()), |why| one(&why));
        }
        if repository.settings().mode == VersionsMode::Off {
            return one("its versions are off, so none of its contents is sent");
        }
        if self.has_suspects(Some(&repository.id))? {
            return one("one of its packs is damaged in the store, and wizefs offsite check repairs what it can");
        }
        if Copies::of(versions.node).awaits_newer_files(&repository.id)? {
            return one("its newer files are still being fetched from the other machines");
        }
        if Copies::of(versions.node).is_unchecked(&repository.id)? {
            return one("some of its files have not come back, and wizefs verify names them");
        }
        if versions.node.is_comparing(name) {
            return one("its folder is still being compared with the ledger");
        }
        if let Some(folder) = versions.node.unreadable_folder(name) {
            return Ok(vec![format!("{name}/{folder}: this folder cannot be read")]);
        }
        let findings = versions.node.findings(name).findings;
        if !findings.is_empty()
            && !versions.node.is_encrypted(&repository.id)?
            && let Some(why) = Foreign::of(versions.node, name)?.shortfall(&findings)?
        {
            return one(&why);
        }

        // The last upload of a node needs this count too, but must not wait long for it.
        let begun = std::time::Instant::now();
        let watch = |_| match versions.node.is_stopping() && begun.elapsed() > crate::clock::SECOND {
            true => ControlFlow::Break(()),
            false => ControlFlow::Continue(()),
        };
        // The keeper would have to begin a large file again.
        let Some(mut job) = Job::begin_if_free(versions, repository, &watch)? else {
            return one("its contents are still being stored");
        };
        job.ends_with_node = false;
        job.count()?;
        let tally = repository.tally();
        if tally.needs_survey || versions.is_behind(repository, &tally)? {
            return one(COPY_IS_BEHIND);
        }
        let mut found = Vec::from_iter(super::report::unkept(repository, &tally).map(|why| format!("{name}: {why}")));
        if repository.packs.loose_bytes() > 0 {
            found.push(format!("{name}: the contents of some removed files are kept only on this machine"));
        }
        let latest = job.snapshots().latest()?;
        if job.bucket.record.owner == *versions.node.wallet.public() && job.snapshots().has_lost_manifest()? {
            found.push(format!("{name}: the owners, ACLs and hard links of its last snapshot, until the next one"));
        }
        // A rescue takes open files from the snapshot.
        if latest.is_some_and(|snapshot| snapshot.record.unsure.is_empty()) {
            return Ok(found);
        }
        let Some(open) = versions.node.open_bucket(&repository.id) else { return Ok(found) };
        for path in open.fs_at_once().map_or(Ok(Vec::new()), |fs| fs.unsealed(MOST_OPEN)).map_err(errors::fs)? {
            let entry = ledger.entry(&repository.id, &crate::node::files::ledger_paths::tree_path(&path)?);
            let content = entry.map_err(errors::ledger)?.and_then(|entry| entry.leaf()?.content.file());
            if content.is_some_and(|(_, blake3)| blake3.is_none()) {
                // These lines are saved, logged and mailed, so they have no name of an encrypted file.
                if open.keys.is_some() {
                    found.push(format!("{name}: files that are still being written"));
                    break;
                }
                found.push(format!("{name}/{path}: still being written"));
            }
        }
        Ok(found)
    }

    /// Whether the bytes of a former pack may have a part of a file that was present at this position of the log.
    pub(crate) fn has_present(&self, id: &BucketId, end: u64, pack: &[u8]) -> Result<bool> {
        if self.0.node.ledger.bucket(id).map_err(errors::ledger)?.is_none() || self.0.mode(id) != VersionsMode::On {
            // All of an archive is present, and without versions the index lacks the files of that time.
            return Ok(true);
        }
        let repository = self.0.repository(id)?;
        let job = Job::begin(self.0, &repository, &unwatched)?;
        let (sweep, past) = job.begin_sweep(wizefs_fs::packs::Purpose::Room)?;
        job.each_present(&past, end.min(past.end()), &mut |file| {
            sweep.mark(file.size, &file.blake3).map_err(errors::fs)
        })?;
        sweep.has_mark_in(pack).map_err(errors::fs)
    }

    /// The buckets whose packs are more than their space, so that they drop versions without a store.
    pub(crate) fn overfull(&self) -> Vec<BucketName> {
        let is_overfull = |name: &BucketName| {
            let repository = self.0.named(name).and_then(|id| self.0.repository(&id));
            repository.is_ok_and(|repository| repository.packs.bytes() > repository.budget().space)
        };
        self.0.node.bucket_names().into_iter().filter(is_overfull).collect()
    }
}
