//! What this machine keeps of one bucket: the folder `ROOT/versions/BUCKET-ID` with its settings and packs, and their rows.

use super::erasing_sweep::Counted;
use super::remote;
use super::retention::Retention;
use super::room::{RESERVE, percent};
use super::rows::{self, Index};
use super::settings::{Settings, Source};
use super::tally::Tally;
use crate::api::VersionsMode;
use crate::error::Result;
use crate::node::errors;
use parking_lot::{Mutex, MutexGuard};
use std::collections::{BTreeSet, VecDeque};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::time::{Duration, Instant};
use wizefs_fs::packs::Packs;
use wizefs_fs::{FsError, PIECE_BYTES, Verified};
use wizefs_ledger::{BucketId, Ledger};

/// This many large contents stay open, because opening reads all of one, and many clients ask for it in parts.
const OPEN_CONTENTS: usize = 4;
/// Most jobs are shorter than this.
const FREE_TIMEOUT: Duration = Duration::from_secs(2);
/// The default space on a file system that does not say its size.
const UNKNOWN_DISK_SPACE: u64 = 64 << 30;

pub(super) struct Repository {
    pub(super) id: BucketId,
    pub(super) folder: PathBuf,
    pub(super) packs: Arc<Packs>,
    settings: Mutex<Settings>,
    /// As it is stored. Only a job changes it.
    tally: Mutex<Tally>,
    /// The same.
    retention: Mutex<Retention>,
    /// What the last erasure has counted.
    pub(super) counted: Mutex<Option<Counted>>,
    /// Held by a job.
    turn: Mutex<()>,
    /// The number of threads that wait for `turn`.
    waiting: AtomicU32,
    pub(super) protections: AtomicU32,
    /// Of a copy: the size of the log before its last pass.
    pub(super) copied: AtomicU64,
    /// The puts whose files the keeper could not read, by their places in the log.
    pub(super) unreadable: Mutex<BTreeSet<u64>>,
    /// When a sweep last found that a content would not fit, even without all old versions.
    pub(super) swept_in_vain: Mutex<Option<Instant>>,
    /// The clock when it was opened. A later jump is no pause of the machine.
    pub(super) opened_us: u64,
    /// Why the last job failed.
    pub(super) failure: Mutex<Option<String>>,
    open: Mutex<VecDeque<([u8; 32], Verified)>>,
}

impl Repository {
    pub(super) fn open(ledger: &Arc<Ledger>, id: BucketId, folder: PathBuf) -> Result<Repository> {
        let stored = remote::sizes(&remote::stored(ledger, Some(&id))?);
        let packs =
            Packs::open_stored(folder.clone(), Box::new(Index::new(ledger, &id)), &stored).map_err(errors::fs)?;
        let tally = rows::get(ledger, &rows::key(&id, rows::TALLY, &[]))?;
        let had_packs = packs.bytes() > 0 || packs.has_losses().map_err(errors::fs)?;
        let repository = Repository {
            id,
            settings: Mutex::new(Settings::load(&folder, had_packs)),
            tally: Mutex::new(tally.unwrap_or_else(|| Tally::beginning_at(ledger.size()))),
            retention: Mutex::new(rows::get(ledger, &rows::key(&id, rows::RETENTION, &[]))?.unwrap_or_default()),
            counted: Mutex::default(),
            folder,
            packs,
            turn: Mutex::default(),
            waiting: AtomicU32::default(),
            protections: AtomicU32::default(),
            copied: AtomicU64::default(),
            unreadable: Mutex::default(),
            swept_in_vain: Mutex::default(),
            opened_us: crate::api::now_us(),
            failure: Mutex::default(),
            open: Mutex::default(),
        };
        repository.apply_limit();
        repository.packs.set_declined(repository.retention().busy.declined());
        Ok(repository)
    }

    pub(super) fn settings(&self) -> Settings {
        self.settings.lock().clone()
    }

    pub(super) fn save_settings(&self, settings: Settings) -> Result<()> {
        let settings = Settings { source: Source::File, ..settings };
        settings.save(&self.folder)?;
        self.use_settings(settings);
        Ok(())
    }

    pub(super) fn use_settings(&self, settings: Settings) {
        *self.settings.lock() = settings;
        self.apply_limit();
    }

    pub(super) fn tally(&self) -> Tally {
        self.tally.lock().clone()
    }

    /// Store a new tally, together with the rows that it counts.
    pub(super) fn save_tally(&self, ledger: &Ledger, tally: &Tally, mut with: Vec<wizefs_ledger::Row>) -> Result<()> {
        if with.is_empty() && *tally == self.tally() {
            return Ok(());
        }
        with.push(rows::set(rows::key(&self.id, rows::TALLY, &[]), tally)?);
        ledger.write_local(&with).map_err(errors::ledger)?;
        self.tally.lock().clone_from(tally);
        self.apply_limit();
        Ok(())
    }

    pub(super) fn retention(&self) -> Retention {
        self.retention.lock().clone()
    }

    pub(super) fn save_retention(&self, ledger: &Ledger, retention: &Retention) -> Result<()> {
        if *retention == self.retention() {
            return Ok(());
        }
        let row = rows::set(rows::key(&self.id, rows::RETENTION, &[]), retention)?;
        ledger.write_local(&[row]).map_err(errors::ledger)?;

        self.retention.lock().clone_from(retention);
        self.packs.set_declined(retention.busy.declined());
        Ok(())
    }

    /// Forget what was counted, and count from `tally` on.
    pub(super) fn reset_tally(&self, ledger: &Ledger, tally: &Tally) -> Result<()> {
        ledger.clear_local(&rows::key(&self.id, rows::UNKEPT, &[])).map_err(errors::ledger)?;
        self.save_tally(ledger, tally, vec![(rows::key(&self.id, rows::UNASKED, &[]), None)])
    }

    /// The most bytes that the packs may have by the settings: by default a quarter of their disk.
    pub(super) fn space(&self) -> u64 {
        self.settings().space.unwrap_or_else(|| {
            let disk = self.folder.ancestors().find_map(|folder| rustix::fs::statvfs(folder).ok());
            let bytes = disk.map(|disk| disk.f_blocks.saturating_mul(disk.f_frsize));
            bytes.filter(|bytes| *bytes > 0).map_or(UNKNOWN_DISK_SPACE, |bytes| bytes / 4)
        })
    }

    /// The most bytes to which a content may bring the packs. Those that a bucket has at its beginning must leave room for changes.
    pub(super) fn limit(&self, is_initial: bool) -> u64 {
        if is_initial { self.space() / 2 } else { self.space() }
    }

    /// As [`Repository::limit`], or less if the disk is too full.
    pub(super) fn capacity(&self, is_initial: bool) -> Result<u64> {
        self.packs.capacity(self.limit(is_initial)).map_err(errors::fs)
    }

    fn apply_limit(&self) {
        self.packs.set_keeps_replaced(self.settings().mode == VersionsMode::On);
        self.packs.set_short_packs(self.settings().mode == VersionsMode::Present);
        let is_on = self.settings().mode != VersionsMode::Off;
        let is_initial = self.tally().is_initial;
        self.packs.set_limit(is_on.then(|| self.limit(is_initial)));
        self.packs.set_reserve(if is_initial { 0 } else { percent(RESERVE, self.space()) });
    }

    /// Wait until no job runs. The keeper gives way.
    pub(super) fn turn(&self) -> MutexGuard<'_, ()> {
        self.waiting.fetch_add(1, Ordering::AcqRel);
        let turn = self.turn.lock();
        self.waiting.fetch_sub(1, Ordering::AcqRel);
        turn
    }

    /// As [`Repository::turn`], but nobody gives way, and this waits only a moment.
    pub(super) fn turn_if_free(&self) -> Option<MutexGuard<'_, ()>> {
        self.turn.try_lock_for(FREE_TIMEOUT)
    }

    pub(super) fn is_awaited(&self) -> bool {
        self.waiting.load(Ordering::Acquire) > 0
    }

    pub(super) fn open_content(&self, size: u64, blake3: &[u8; 32]) -> Result<Verified, FsError> {
        let is_it = |(hash, content): &&([u8; 32], Verified)| hash == blake3 && content.size() == size;
        let known = self.open.lock().iter().find(is_it).map(|(_, content)| content.clone());
        if let Some(content) = known
            && self.packs.is_kept(size, blake3)?
        {
            return Ok(content);
        }
        let content = self.packs.open_content(size, blake3)?;
        if size > 8 * PIECE_BYTES {
            let mut open = self.open.lock();
            open.push_front((*blake3, content.clone()));
            open.truncate(OPEN_CONTENTS);
        }
        Ok(content)
    }

    /// Close the contents that stay open for later readers. A sweep would keep them, and their damage would not be found.
    pub(super) fn close_contents(&self) {
        self.open.lock().clear();
    }
}
