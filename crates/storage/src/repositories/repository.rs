//! What this machine keeps of one bucket: the folder `ROOT/versions/BUCKET-ID` with its settings and packs, and their rows.

use super::days::Days;
use super::limits::Stuck;
use super::manifests::Marked;
use super::retention::Retention;
use super::settings::{Settings, Source};
use super::tally::{Obstacle, Tally};
use crate::version_rows::{self, Index};
use jiff::tz::TimeZone;
use parking_lot::{Mutex, MutexGuard, RwLock};
use std::collections::{BTreeMap, VecDeque};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::time::{Duration, Instant};
use wizefs_api::error::Result;
use wizefs_api::{self as api, VersionsMode};
use wizefs_fs::packs::Packs;
use wizefs_fs::{FsError, PIECE_BYTES, Verified};
use wizefs_ledger::{BucketId, BucketKind, Ledger, TreePath};
use wizefs_stores::{Slot, Table};

/// This many large contents stay open, because opening reads all of one, and many clients ask for it in parts.
const OPEN_CONTENTS: usize = 4;
/// Most jobs are shorter than this.
const FREE_TIMEOUT: Duration = Duration::from_secs(2);

pub struct Repository {
    pub id: BucketId,
    pub folder: PathBuf,
    pub ledger: Arc<Ledger>,
    pub packs: Arc<Packs>,
    settings: Mutex<Settings>,
    /// As it is stored. Only a job changes it.
    tally: Mutex<Tally>,
    /// The same.
    retention: RwLock<Retention>,
    days: Mutex<Days>,
    /// What the last erasure has counted.
    pub counted: Mutex<Option<Counted>>,
    /// Held by a job.
    turn: Mutex<()>,
    /// The number of threads that wait for `turn`.
    waiting: AtomicU32,
    pub protections: AtomicU32,
    /// The number of those that move loose files back into the bucket.
    pub restores: AtomicU32,
    /// Of a copy: the size of the log before its last pass.
    pub copied: AtomicU64,
    /// The puts whose files the keeper could not read, by their places in the log, each with the periodic rounds since then.
    pub unreadable: Mutex<BTreeMap<u64, u32>>,
    pub stuck: Mutex<Option<Stuck>>,
    /// Whether a job has found that the bucket is deleted. Nothing is dropped for room then.
    pub is_closed: AtomicBool,
    /// Why the last job failed.
    pub failure: Mutex<Option<String>>,
    /// Whether the root has an offsite store.
    has_store: AtomicBool,
    /// The bytes of the contents that were put since a store has last been served.
    pub unsent: AtomicU64,
    open: Mutex<VecDeque<OpenContent>>,
}

struct OpenContent {
    blake3: [u8; 32],
    packs: Arc<Packs>,
    content: Verified,
}

impl Repository {
    pub(super) fn open(ledger: &Arc<Ledger>, id: BucketId, folder: PathBuf) -> Result<Repository> {
        let packs = Packs::open(folder.clone(), Box::new(Index::new(ledger, &id)), &[])?;
        let key = |tag| version_rows::key(&id, tag, &[]);
        let tally = version_rows::get(ledger, &key(version_rows::TALLY))?;
        let retention = version_rows::get(ledger, &key(version_rows::RETENTION))?;
        let is_in_store = Slot::all().any(|slot| slot.has_rows(ledger, Table::Pack, &id.0).is_ok_and(|has| has));
        let had_packs = packs.bytes() > 0 || packs.has_losses()? || is_in_store && folder.exists();
        Ok(Repository {
            id,
            settings: Mutex::new(Settings::load(&folder, had_packs)),
            tally: Mutex::new(tally.unwrap_or_else(|| Tally::beginning_at(ledger.size()))),
            retention: RwLock::new(retention.unwrap_or_default()),
            days: Mutex::new(version_rows::get(ledger, &key(version_rows::DAYS))?.unwrap_or_default()),
            ledger: Arc::clone(ledger),
            counted: Mutex::default(),
            folder,
            packs,
            turn: Mutex::default(),
            waiting: AtomicU32::default(),
            protections: AtomicU32::default(),
            restores: AtomicU32::default(),
            copied: AtomicU64::default(),
            unreadable: Mutex::default(),
            stuck: Mutex::default(),
            is_closed: AtomicBool::default(),
            failure: Mutex::default(),
            has_store: AtomicBool::default(),
            unsent: AtomicU64::default(),
            open: Mutex::default(),
        })
    }

    pub fn has_store(&self) -> bool {
        self.has_store.load(Ordering::Acquire)
    }

    pub(super) fn set_has_store(&self, has_store: bool) {
        self.has_store.store(has_store, Ordering::Release);
    }

    pub fn settings(&self) -> Settings {
        self.settings.lock().clone()
    }

    pub fn save_settings(&self, settings: Settings) -> Result<()> {
        let settings = Settings { source: Source::File, ..settings };
        settings.save(&self.folder)?;
        self.use_settings(settings);
        Ok(())
    }

    pub(crate) fn use_settings(&self, settings: Settings) {
        *self.settings.lock() = settings;
        self.apply_limits();
    }

    pub(crate) fn tally(&self) -> Tally {
        self.tally.lock().clone()
    }

    /// Store a new tally, together with the rows that it counts.
    pub(crate) fn save_tally(&self, tally: &Tally, mut with: Vec<wizefs_ledger::Row>) -> Result<()> {
        if with.is_empty() && *tally == self.tally() {
            return Ok(());
        }
        with.push(version_rows::set(version_rows::key(&self.id, version_rows::TALLY, &[]), tally)?);
        self.ledger.write_local(&with)?;
        self.tally.lock().clone_from(tally);
        Ok(())
    }

    /// Forget what was counted, and count from `tally` on.
    pub fn reset_tally(&self, tally: &Tally) -> Result<()> {
        self.ledger.clear_local(&version_rows::key(&self.id, version_rows::UNKEPT, &[]))?;
        self.save_tally(tally, vec![(version_rows::key(&self.id, version_rows::UNASKED, &[]), None)])
    }

    pub(crate) fn retention(&self) -> Retention {
        self.retention.read().clone()
    }

    /// The change holds for this process even if it cannot be stored. Readers do not wait for the disk, because `status` must answer
    /// while that hangs.
    pub fn change_retention(&self, change: impl FnOnce(&mut Retention)) -> Result<()> {
        let mut retention = self.retention.upgradable_read();
        let before = retention.clone();
        retention.with_upgraded(change);
        if *retention == before {
            return Ok(());
        }
        let row = version_rows::set(version_rows::key(&self.id, version_rows::RETENTION, &[]), &*retention)?;
        Ok(self.ledger.write_local(&[row])?)
    }

    pub(crate) fn days(&self) -> Days {
        self.days.lock().clone()
    }

    /// Count today, if it is a new date. Versions may have expired then, so what the last sweep has found ends.
    pub(crate) fn note_date(&self) -> Result<()> {
        let tally = self.tally();
        let days = self.days.lock().with(&TimeZone::system(), api::now_us(), tally.followed);
        let Some(days) = days else { return Ok(()) };

        let todays_share = self.budget().share_for_today(self.usage().exempt());
        let key = |tag| version_rows::key(&self.id, tag, &[]);
        self.change_retention(|retention| retention.begin_day(todays_share))?;
        let all = vec![
            version_rows::set(key(version_rows::DAYS), &days)?,
            version_rows::set(key(version_rows::RETENTION), &self.retention())?,
        ];
        self.save_tally(&tally, all)?;

        *self.days.lock() = days;
        *self.stuck.lock() = None;
        Ok(())
    }

    /// Stored paths for a message. That may be logged or mailed, so it has none of an encrypted bucket.
    pub(crate) fn printable(&self, paths: impl IntoIterator<Item = TreePath>) -> Result<Vec<String>> {
        let bucket = self.ledger.bucket(&self.id)?;
        let Some(record) = bucket.map(|it| it.record).filter(|it| it.kind != BucketKind::Sealed) else {
            return Ok(Vec::new());
        };
        Ok(paths.into_iter().map(|path| format!("{}/{path}", record.name)).collect())
    }

    /// Wait until no job runs. The keeper gives way.
    pub fn turn(&self) -> MutexGuard<'_, ()> {
        self.waiting.fetch_add(1, Ordering::AcqRel);
        let turn = self.turn.lock();
        self.waiting.fetch_sub(1, Ordering::AcqRel);
        turn
    }

    /// As [`Repository::turn`], but nobody gives way, and this waits only a moment.
    pub(crate) fn turn_if_free(&self) -> Option<MutexGuard<'_, ()>> {
        self.turn.try_lock_for(FREE_TIMEOUT)
    }

    pub(crate) fn is_awaited(&self) -> bool {
        self.waiting.load(Ordering::Acquire) > 0
    }

    /// Open a content in the local packs, or in those of a store.
    pub(super) fn open_content(&self, packs: &Arc<Packs>, size: u64, blake3: &[u8; 32]) -> Result<Verified, FsError> {
        let is_it =
            |it: &&OpenContent| it.blake3 == *blake3 && it.content.size() == size && Arc::ptr_eq(&it.packs, packs);
        let known = self.open.lock().iter().find(is_it).map(|open| open.content.clone());
        if let Some(content) = known
            && packs.is_kept(size, blake3)?
        {
            return Ok(content);
        }
        let content = packs.open_content(size, blake3)?;
        if size > 8 * PIECE_BYTES {
            let mut open = self.open.lock();
            open.push_front(OpenContent { blake3: *blake3, packs: Arc::clone(packs), content: content.clone() });
            open.truncate(OPEN_CONTENTS);
        }
        Ok(content)
    }

    /// Close the contents that stay open for later readers. A sweep would keep them, and their damage would not be found.
    pub(crate) fn close_contents(&self) {
        self.open.lock().clear();
    }
}

/// What the census of the packs has counted: the present contents at `end`, and the replaced ones from `first` on that are not forgotten.
pub struct Counted {
    pub(crate) end: u64,
    pub(crate) first: u64,
    /// No replaced content after this index lacks a record.
    pub(crate) last_lacking: Option<u64>,
    pub(crate) manifests: Marked,
    pub(crate) taken: Instant,
    pub(crate) erasures: u32,
}

/// How much a job does beside what new changes need.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Effort {
    /// Somebody waits who has asked for something else. The contents that a bucket had at its beginning can wait.
    Changes,
    /// The keeper after a block. Files that could not be read are not tried again, and the mode `present` erases nothing yet.
    Background,
    /// The keeper from time to time. Files that could not be read are not tried again.
    Periodic,
    All,
}

impl Repository {
    /// Whether it is a problem that some present files have no repair copy. It is none if their contents are kept when they go.
    pub(crate) fn lacks_needed_copies(&self, tally: &Tally) -> bool {
        let mode = self.settings().mode;
        if tally.unkept == 0 || mode == VersionsMode::Off {
            return false;
        }
        if tally.obstacle == Obstacle::Unreadable {
            return true;
        }
        // A store reads the files themselves, and reports what it lacks.
        if self.has_store() || mode == VersionsMode::Present {
            return !self.has_store();
        }

        let budget = self.budget();
        let present_bytes = tally.unkept_bytes + budget.bytes.saturating_sub(self.usage().versions);
        budget.is_capped && present_bytes > budget.space
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repositories::retention::Dropped;
    use wizefs_ledger::{LogKey, OpenOptions, Wallet};

    #[test]
    fn migrated_rows_are_read() {
        let folder = tempfile::tempdir().unwrap();
        let options = OpenOptions::new(Wallet::generate().unwrap(), LogKey::generate().unwrap()).create();
        let ledger = Ledger::open(folder.path(), OpenOptions { stamp_bits: 0, ..options }).unwrap();
        let id: BucketId = wizefs_ledger::Hash([7; 32]);
        let key = |tag| version_rows::key(&id, tag, &[]);

        let old_tally = (9u64, false, (true, 1u64, 2u8), Some(8u64), [3u64, 4, 2, 6]);
        let unused = (0u64, None::<u8>, 0u64, None::<u8>, None::<u8>);
        let old_retention = (unused, 5u64, Some([1u64, 2, 3, 4]), true);
        let old =
            [version_rows::set(key(b't'), &old_tally).unwrap(), version_rows::set(key(b'k'), &old_retention).unwrap()];
        ledger.write_local(&old).unwrap();
        crate::migrations::versions::convert_rows_in(&ledger, &id).unwrap();

        let counts = Tally { missed: 3, missed_us: 4, unreported: 2, dropped: 6, ..Tally::default() };
        let tally = Tally { followed: 9, needs_survey: true, gap: Some(8), ..counts };
        assert_eq!(version_rows::get(&ledger, &key(version_rows::TALLY)).unwrap(), Some(tally));

        let dropped = Some(Dropped { time_us: 1, versions: 2, months: 3, second_copies: 4 });
        let retention = Retention { thinned_until: 5, dropped, is_announced: true, ..Retention::default() };
        assert_eq!(version_rows::get(&ledger, &key(version_rows::RETENTION)).unwrap(), Some(retention));
        assert_eq!(ledger.local(&key(b't')).unwrap(), None);
    }
}
