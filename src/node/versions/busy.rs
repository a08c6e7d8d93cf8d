//! Limits the share of a file that changes all the time, such as a database or a log.
//!
//! A kept version cannot go before its days are over. So once the packs are crowded, the passes keep only one version of such a file
//! from time to time. A file is known by the place at which it is written, because a rotated log is a new document each time.
//!
//! The files of one folder that live less than a day count together, as a place without a name. If they are busy, a new file there is
//! kept only when it is a day old.

use super::job::Job;
use super::room::percent;
use super::tally::Unkept;
use crate::api::{self, VersionsMode};
use crate::clock::{DAY, HOUR, age};
use crate::error::Result;
use crate::name::bucket_path;
use crate::node::errors;
use crate::node::files::ledger_paths::tree_path;
use crate::node::past::databases::{database_of, journals_of};
use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::{HashMap, HashSet};
use std::time::Duration;
use wizefs_fs::BucketPath;
use wizefs_ledger::state::DirectoryId;
use wizefs_ledger::{Event, EventKind, Past, Replaced, TreePath};

/// Above this percentage of the capacity, the packs are crowded.
const CROWDED: u64 = 70;
/// The percentage that the versions of a frequently saved file may take then,
const SHARE: u64 = 25;
/// and that of any file, once the packs have more than `NEARLY_FULL`.
const MAX_SHARE: u64 = 66;
const NEARLY_FULL: u64 = 85;
/// A file is saved frequently if it has this many versions on one day,
const MANY_VERSIONS: u64 = 24;
/// or this many with more than an eighth of the capacity.
const SEVERAL_VERSIONS: u64 = 3;
/// The number of files of which a bucket remembers that they were busy.
const MAX_REMEMBERED: usize = 32;
/// A busy file gets a version each day, so a search for one ends after this time.
pub(crate) const MAX_BUSY_GAP: Duration = DAY.saturating_mul(2);

/// A replaced content.
pub(super) struct Version {
    /// The place of the transaction that has replaced it.
    pub(super) index: u64,
    time_us: u64,
    pub(super) size: u64,
    pub(super) blake3: [u8; 32],
    /// `None` if its put is erased.
    pub(super) place: Option<Place>,
}

/// The directory and the name under which a content was saved. The name is empty for the short-lived files of that directory.
pub(crate) type Place = (DirectoryId, Vec<u8>);

/// A file whose versions take more than a share.
pub(super) struct Heavy {
    pub(super) place: Place,
    pub(super) is_frequent: bool,
    /// When the last of them was replaced.
    last_us: u64,
    /// The bytes that its versions add to the oldest, and the number of those that add any.
    bytes: u64,
    versions: u64,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) struct BusyFiles {
    files: Vec<BusyFile>,
    /// When they were looked for, and the bytes of the packs then.
    time_us: u64,
    bytes: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
struct BusyFile {
    place: Place,
    /// As it is stored.
    path: Vec<u8>,
    /// When its last version was kept.
    kept_us: u64,
    /// The seconds between two kept versions. `None` if it gets none.
    interval: Option<u64>,
    /// The end of the log when its next version became due. Until one after that is kept, the passes keep it again.
    due_from: Option<u64>,
}

impl BusyFiles {
    /// They come from the ledger, so each is a valid path.
    pub(super) fn paths(&self) -> HashSet<BucketPath> {
        self.files.iter().filter_map(|file| BucketPath::new(&file.path[..]).ok()).collect()
    }

    /// The files whose contents must wait.
    pub(super) fn declined(&self) -> HashSet<BucketPath> {
        let waiting = self.files.iter().filter(|file| file.due_from.is_none());
        waiting.filter_map(|file| BucketPath::new(&file.path[..]).ok()).collect()
    }

    pub(super) fn has(&self, path: &TreePath) -> bool {
        self.files.iter().any(|file| file.path == path.as_bytes()) || self.has_folder_of(path)
    }

    fn has_folder_of(&self, path: &TreePath) -> bool {
        let Some((folder, _)) = path.split() else { return false };
        self.files.iter().any(|file| file.place.1.is_empty() && file.path == folder.as_bytes())
    }

    fn declines(&self, path: &TreePath) -> bool {
        self.files.iter().any(|file| file.path == path.as_bytes() && file.due_from.is_none())
    }
}

fn is_frequent(versions: &[&Version], capacity: u64) -> bool {
    let mut days: HashMap<u64, (u64, u64)> = HashMap::new();
    for version in versions {
        let (count, bytes) = days.entry(version.time_us / 1_000_000 / DAY.as_secs()).or_default();
        *count += 1;
        *bytes = bytes.saturating_add(version.size);
    }
    days.values().any(|(count, bytes)| *count >= MANY_VERSIONS || *count >= SEVERAL_VERSIONS && *bytes > capacity / 8)
}

/// The files that take more than a share with these versions, which are in the order of the log.
pub(super) fn find<'v>(
    job: &Job<'_>,
    versions: impl Iterator<Item = &'v Version>,
    capacity: u64,
) -> Result<Vec<Heavy>> {
    let mut by_place: HashMap<&Place, Vec<&Version>> = HashMap::new();
    for version in versions {
        if let Some(place) = &version.place {
            by_place.entry(place).or_default().push(version);
        }
    }

    let share = percent(SHARE, capacity);
    let mut found: Vec<Heavy> = Vec::new();
    for (place, versions) in by_place {
        if versions.iter().map(|version| version.size).fold(0, u64::saturating_add) <= share {
            continue;
        }

        let last_us = versions.last().map_or(0, |version| version.time_us);
        let mut heavy = Heavy {
            place: place.clone(),
            is_frequent: is_frequent(&versions, capacity),
            last_us,
            bytes: 0,
            versions: 0,
        };
        let mut scale = job.repository.packs.scale();
        for (number, version) in versions.iter().enumerate() {
            let added = scale.add(version.size, &version.blake3).map_err(errors::fs)?;
            if number > 0 && added > 0 {
                heavy.bytes += added;
                heavy.versions += 1;
            }
        }
        found.extend(Some(heavy).filter(|heavy| heavy.bytes > share));
    }
    Ok(found)
}

impl Job<'_> {
    pub(super) fn version(&self, past: &Past, row: &Replaced) -> Result<Version> {
        let events = self.index_of(&row.put)?.map(|put| past.events_at(self.ledger, put));
        let mut written = events.transpose().map_err(errors::ledger)?.and_then(|mut events| events.pop());

        // A temporary name may be used for all documents of a folder.
        if let Some(temporary) = written.take_if(|event| event.kind == EventKind::Temporary) {
            written = past.last_event(self.ledger, temporary.document, row.index).map_err(errors::ledger)?;
        }

        let place = match written {
            Some(event) if self.is_scratch(past, &event, row)? => Some((event.directory, Vec::new())),
            written => written.map(|event| (event.directory, event.name)),
        };
        Ok(Version { index: row.index, time_us: row.time_us, size: row.size, blake3: row.blake3, place })
    }

    /// Whether a content is that of a new file which was deleted within a day.
    fn is_scratch(&self, past: &Past, written: &Event, row: &Replaced) -> Result<bool> {
        if written.kind != EventKind::Created || age(row.time_us, written.time_us) >= DAY {
            return Ok(false);
        }
        let ending = past.events_at(self.ledger, row.index).map_err(errors::ledger)?;
        Ok(ending.iter().all(|event| event.kind == EventKind::Removed))
    }

    /// Whether a present content is not stored yet, because its file or folder is busy. A save or a small file `is_document`.
    pub(super) fn must_wait(&self, row: &Unkept, is_document: bool) -> Result<bool> {
        let busy = self.repository.retention().busy;
        if is_document || !busy.has_folder_of(&row.path) {
            return Ok(busy.declines(&row.path));
        }
        let put = self.ledger.transaction_at(row.index).map_err(errors::ledger)?;
        Ok(put.is_some_and(|put| age(api::now_us(), put.time_us) < DAY))
    }

    /// Let the passes keep the busy files whose next version is due, and stop them when one is kept.
    pub(super) fn pace_busy_files(&self) -> Result<()> {
        let mut retention = self.repository.retention();
        let mut folders: HashMap<DirectoryId, Vec<&mut BusyFile>> = HashMap::new();
        for file in retention.busy.files.iter_mut().filter(|file| file.interval.is_some()) {
            folders.entry(file.place.0).or_default().push(file);
        }

        for files in folders.into_values() {
            self.pace_folder(files)?;
        }
        self.repository.save_retention(self.ledger, &retention)
    }

    /// The files of a folder get their versions together, because a database is useless with the journal of another moment.
    fn pace_folder(&self, files: Vec<&mut BusyFile>) -> Result<()> {
        let now_us = api::now_us();
        let interval = files.iter().filter_map(|file| file.interval).max().unwrap_or(0);
        let mut kept_us = files.iter().map(|file| file.kept_us).min().unwrap_or(now_us);
        let mut due_from = files.iter().find_map(|file| file.due_from);

        match due_from {
            None if age(now_us, kept_us).as_secs() >= interval => due_from = Some(self.ledger.size()),
            Some(from) if self.has_new_versions(&files, from)? => {
                kept_us = now_us;
                due_from = None;
            }
            _ => {}
        }

        for file in files {
            file.kept_us = kept_us;
            file.due_from = due_from;
        }
        Ok(())
    }

    /// Whether all these files are kept as of one moment, and one of them was put from a position on.
    fn has_new_versions(&self, files: &[&mut BusyFile], from: u64) -> Result<bool> {
        let past = self.past()?;
        let paths: Vec<BucketPath> = files.iter().map(|file| bucket_path(&file.path)).collect::<Result<_>>()?;
        let end = match &paths[..] {
            [only] if !self.is_part_of_database(only)? => past.end(),
            _ => self.needed_from()?.min(past.end()),
        };

        let mut is_new = false;
        for path in &paths {
            let Some(entry) = past.entry(self.ledger, end, &tree_path(path)?).map_err(errors::ledger)? else {
                continue;
            };
            let Some((size, blake3)) = entry.hashed() else { continue };
            if !self.is_kept(size, &blake3)? {
                return Ok(false);
            }
            is_new |= self.index_of(&entry.content_txid())?.is_none_or(|index| index >= from);
        }
        Ok(is_new)
    }

    fn is_part_of_database(&self, path: &BucketPath) -> Result<bool> {
        for other in journals_of(path).chain(database_of(path)) {
            if self.ledger.entry(&self.bucket.id, &tree_path(&other)?).map_err(errors::ledger)?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The bytes that cannot leave the disk. An offsite store takes the others, unless it is away.
    fn crowding_bytes(&self) -> u64 {
        let packs = &self.repository.packs;
        if self.has_store() { packs.spread().unsent } else { packs.bytes() }
    }

    /// Look for busy files again, if the packs have changed enough.
    pub(super) fn limit_busy_files(&self) -> Result<()> {
        let mut retention = self.repository.retention();
        let space = self.repository.space();
        // With a store, nothing is swept, so the usual capacity is not measured.
        let capacity = if self.has_store() { space } else { retention.usual_capacity.min(space) };
        let bytes = self.crowding_bytes();
        let now_us = api::now_us();

        if self.repository.settings().mode != VersionsMode::On || bytes <= percent(CROWDED, capacity) {
            retention.busy = BusyFiles::default();
            return self.repository.save_retention(self.ledger, &retention);
        }
        let is_stale = !retention.busy.files.is_empty() && age(now_us, retention.busy.time_us) >= HOUR;
        if bytes.abs_diff(retention.busy.bytes) < capacity / 64 && !is_stale {
            return Ok(());
        }

        let files = self.busy_files(&retention.busy, capacity)?;
        retention.ever_busy.retain(|place| files.iter().all(|file| file.place != *place));
        retention.ever_busy.splice(..0, files.iter().map(|file| file.place.clone()));
        retention.ever_busy.truncate(MAX_REMEMBERED);
        retention.busy = BusyFiles { files, time_us: now_us, bytes };
        self.repository.save_retention(self.ledger, &retention)
    }

    /// Whether the packs would not be crowded without the second copies of large unchanged files.
    fn has_bulk_to_drop(&self, past: &Past, capacity: u64) -> Result<bool> {
        let rest = self.crowding_bytes().saturating_sub(self.bulk_bytes(past)?);
        Ok(rest <= percent(CROWDED, capacity))
    }

    fn busy_files(&self, known: &BusyFiles, capacity: u64) -> Result<Vec<BusyFile>> {
        let past = self.past()?;
        let settings = self.repository.settings();
        let mut versions: Vec<Version> = Vec::new();
        self.each_replaced(&past, self.first_of_days(&past, settings.days)?..past.end(), &mut |row| {
            versions.push(self.version(&past, &row)?);
            Ok(())
        })?;

        let mut files: Vec<BusyFile> = Vec::new();
        for Heavy { place: (directory, name), is_frequent, last_us, bytes, versions } in
            find(self, versions.iter(), capacity)?
        {
            let is_too_heavy = bytes > percent(MAX_SHARE, capacity);
            let path = if name.is_empty() {
                past.directory_path(self.ledger, past.end(), &directory)
            } else {
                past.path(self.ledger, past.end(), &directory, &name)
            };
            let Some(path) = path.map_err(errors::ledger)?.filter(|_| is_frequent || is_too_heavy) else { continue };

            // One clear-out must not leave a folder busy for a month.
            if name.is_empty() && age(api::now_us(), last_us) >= 2 * DAY {
                continue;
            }
            // A few large saves are somebody's work, to which the second copies of large files give way first.
            if !is_too_heavy && versions < MANY_VERSIONS && self.has_bulk_to_drop(&past, capacity)? {
                continue;
            }

            // At this pace, its versions take one share in the bucket's number of days.
            let affordable = (percent(SHARE, capacity) / (bytes / versions.max(1)).max(1)).max(1);
            let interval = (u64::from(settings.days) * DAY.as_secs() / affordable).clamp(HOUR.as_secs(), DAY.as_secs());
            let is_stopped = is_too_heavy && self.crowding_bytes() > percent(NEARLY_FULL, capacity);
            let is_paced = !is_stopped && !name.is_empty();
            let earlier = known.files.iter().find(|file| file.path == path.as_bytes());
            files.push(BusyFile {
                place: (directory, name),
                path: path.as_bytes().to_vec(),
                kept_us: earlier.map_or_else(api::now_us, |file| file.kept_us),
                interval: is_paced.then_some(interval),
                due_from: earlier.and_then(|file| file.due_from).filter(|_| is_paced),
            });
        }
        files.sort_by(|one, other| one.path.cmp(&other.path));
        Ok(files)
    }
}
