//! Intents: durable notes that a path may change, written before an operation touches the backing.
//!
//! An intent ends when its changes are in a sealed block. The file is emptied when no intent is left, and rewritten when most of
//! it is obsolete.

mod record;

pub(crate) use record::is_other_version;
pub use record::{At, Intent, Record};

use crate::error::{FsError, FsResult};
use crate::heartbeat::Heartbeat;
use borsh::BorshDeserialize;
use parking_lot::{Mutex, MutexGuard};
use record::{MAGIC, encode, parse};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::Write;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

/// Files smaller than this are not rewritten.
const COMPACT_BYTES: u64 = 4 * 1024 * 1024;
/// An intent is synced this long after it was noted. A disk that is unplugged loses the others, and no new boot says so.
const SYNC_DELAY: Duration = Duration::from_millis(100);
/// Zeros are written ahead of the records. Syncing a file that has grown commits the disk's journal, and syncing an overwrite does not.
static ZEROS: [u8; 64 << 10] = [0; _];

/// The intents of a bucket.
#[derive(Debug)]
pub struct Intents {
    path: PathBuf,
    state: Mutex<State>,
    /// Held while the file is synced. Other threads wait, and then find that their intents are synced too.
    syncing: Mutex<()>,
    heartbeat: OnceLock<Arc<Heartbeat>>,
}

#[derive(Debug)]
struct State {
    file: Arc<File>,
    /// The end of the records.
    bytes: u64,
    /// The end of the zeros behind them, if there are any.
    allocated: u64,
    /// The number of appends so far, and how many of them are on the disk. A rewrite does not reset them.
    appends: u64,
    synced: u64,
    /// When the last background sync begins.
    sync_at: Instant,
    next: u64,
    /// Encoded records of intents that have not ended.
    live: BTreeMap<u64, Vec<u8>>,
    live_bytes: u64,
    /// Intents that end when the change with this number is sealed.
    ending: Vec<(u64, Vec<u64>)>,
    /// All changes up to this number are in sealed blocks.
    sealed: u64,
}

/// An intent found in the file at start.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnfinishedIntent {
    /// Its number.
    pub id: u64,
    /// When it was written, in microseconds since 1970.
    pub time_us: u64,
    /// What may have happened.
    pub intent: Intent,
}

impl Intents {
    /// Open or create the file at `path`. Returns the intents that had not ended, oldest first. New numbers are larger than
    /// `next_at_least`, than those in the file and than the time in microseconds, so that they grow even if the file was lost.
    ///
    /// # Errors
    /// The error of the file system, or [`FsError::State`] if the file has another format.
    pub fn open(path: &Path, next_at_least: u64) -> FsResult<(Self, Vec<UnfinishedIntent>)> {
        let bytes = match std::fs::read(path) {
            Ok(bytes) => bytes,
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => Vec::new(),
            Err(e) => return Err(FsError::os(format!("read {}", path.display()), e)),
        };
        let (live, highest) = parse(&bytes)
            .ok_or_else(|| FsError::State { path: path.to_owned(), problem: "not a file of intents".into() })?;
        let found = live
            .values()
            .filter_map(|body| match Record::try_from_slice(&body[8..]) {
                Ok(Record::Noted { id, time_us, intent, .. }) => Some(UnfinishedIntent { id, time_us, intent }),
                _ => None,
            })
            .collect();
        let live_bytes = live.values().map(|r| r.len() as u64).sum();
        let mut state = State {
            file: File::options()
                .create(true)
                .append(true)
                .open(path)
                .map_err(|e| FsError::os(path.display().to_string(), e))?
                .into(),
            bytes: 0,
            allocated: 0,
            appends: 0,
            synced: 0,
            sync_at: Instant::now(),
            next: highest.wrapping_add(1).max(next_at_least).max(crate::stream::now_us()),
            live,
            live_bytes,
            ending: Vec::new(),
            sealed: 0,
        };
        // Rewrite the file, because records must not be appended to a torn one.
        state.rewrite(path)?;
        let intents = Self {
            path: path.to_owned(),
            state: Mutex::new(state),
            syncing: Mutex::default(),
            heartbeat: OnceLock::new(),
        };
        Ok((intents, found))
    }

    /// From now on, each intent comes after a recent heartbeat.
    pub(crate) fn beat_before_notes(&self, heartbeat: Arc<Heartbeat>) {
        self.heartbeat.get_or_init(|| heartbeat);
    }

    /// Write `intent` to the file. It reaches the disk a moment after this returns.
    ///
    /// # Errors
    /// The intent cannot be written. The operation must not continue.
    pub fn note(&self, intent: Intent, uid: u32, pid: u32) -> FsResult<u64> {
        if let Some(heartbeat) = self.heartbeat.get() {
            heartbeat.before_change();
        }
        let mut state = self.state.lock();
        let id = state.next;
        let record = Record::Noted { id, time_us: crate::stream::now_us(), uid, pid, intent };
        let bytes = encode(&record)?;
        state.append(&bytes)?;
        state.next += 1;
        state.live_bytes += bytes.len() as u64;
        state.live.insert(id, bytes);

        let now = Instant::now();
        if state.sync_at <= now {
            state.sync_at = now + SYNC_DELAY;
            drop(state);
            sync_later(self.path.clone());
        }
        Ok(id)
    }

    /// Bring everything noted so far to the disk.
    ///
    /// # Errors
    /// The error of `fdatasync`.
    pub fn sync(&self) -> FsResult<()> {
        let wanted = self.state.lock().appends;
        let _turn = self.syncing.lock();
        let mut state = self.state.lock();
        if state.synced >= wanted {
            return Ok(());
        }

        state.preallocate();
        let file = Arc::clone(&state.file);
        let appends = state.appends;
        MutexGuard::unlocked(&mut state, || file.sync_data())?;
        state.synced = state.synced.max(appends);
        Ok(())
    }

    /// End these intents at once, because their operation failed or found nothing to report.
    pub(crate) fn end_now(&self, ids: &[u64]) {
        if !ids.is_empty() {
            self.state.lock().end(ids);
        }
    }

    /// End these intents when change `number` is in a sealed block, which may already be the case.
    pub(crate) fn end_after(&self, number: u64, ids: Vec<u64>) {
        let mut state = self.state.lock();
        if number <= state.sealed {
            state.end(&ids);
        } else if !ids.is_empty() {
            state.ending.push((number, ids));
        }
    }

    /// All changes up to `number` are in sealed blocks.
    pub fn retire(&self, number: u64) {
        let mut state = self.state.lock();
        state.sealed = state.sealed.max(number);
        let mut ended = Vec::new();
        state.ending.retain_mut(|(after, ids)| {
            let over = *after <= number;
            if over {
                ended.append(ids);
            }
            !over
        });
        if !ended.is_empty() {
            state.end(&ended);
        }
        if let Err(error) = state.tidy(&self.path) {
            tracing::warn!(%error, "cannot shorten the file of intents");
        }
    }

    /// All reported changes are on the disk, and the next one gets the number after `last`.
    pub(crate) fn renumber(&self, last: u64) {
        self.retire(u64::MAX);
        self.state.lock().sealed = last;
    }

    /// Remove ended intents from the file at once, because they contain paths.
    ///
    /// # Errors
    /// The error of the file system. The intents may still be in the file.
    pub(crate) fn erase_ended(&self) -> FsResult<()> {
        let mut state = self.state.lock();
        if state.bytes > MAGIC.len() as u64 + state.live_bytes { state.rewrite(&self.path) } else { Ok(()) }
    }

    /// The user of the process that has caused an intent. `None` if that was the node.
    pub(crate) fn user_of(&self, id: u64) -> Option<u32> {
        match Record::try_from_slice(self.state.lock().live.get(&id)?.get(8..)?) {
            Ok(Record::Noted { uid, pid, .. }) if pid != 0 => Some(uid),
            _ => None,
        }
    }

    /// Number of intents that have not ended.
    pub(crate) fn live(&self) -> usize {
        self.state.lock().live.len()
    }

    /// The number of the next intent.
    pub fn next(&self) -> u64 {
        self.state.lock().next
    }
}

/// Sync the file after [`SYNC_DELAY`]. With a descriptor of its own, this takes no error away from [`Intents::sync`].
fn sync_later(path: PathBuf) {
    let syncing = crate::threads::spawn("sync-intents", move || {
        std::thread::sleep(SYNC_DELAY);
        // The bucket may be gone. Other errors come again before the next block is sealed.
        if let Err(error) = File::open(path).and_then(|file| file.sync_data()) {
            tracing::debug!(%error, "cannot sync the intents in the background");
        }
    });
    if let Err(error) = syncing {
        tracing::debug!(%error, "the kernel will write the intents in its own time");
    }
}

impl State {
    fn append(&mut self, bytes: &[u8]) -> FsResult<()> {
        let written = self.file.write_all_at(bytes, self.bytes);
        if let Err(error) = written {
            // Cut off a partly written record, because the next one could not be read after it.
            self.allocated = 0;
            self.file.set_len(self.bytes)?;
            return Err(FsError::os("note an intent", error));
        }
        self.bytes += bytes.len() as u64;
        self.appends += 1;
        Ok(())
    }

    fn preallocate(&mut self) {
        if self.bytes < self.allocated {
            return;
        }
        match self.file.write_all_at(&ZEROS, self.bytes) {
            Ok(()) => self.allocated = self.bytes + ZEROS.len() as u64,
            // The zeros only make later syncs faster.
            Err(error) => tracing::debug!(%error, "cannot preallocate the file of intents"),
        }
    }

    fn end(&mut self, ids: &[u64]) {
        for id in ids {
            if let Some(bytes) = self.live.remove(id) {
                self.live_bytes -= bytes.len() as u64;
            }
        }
        for ids in ids.chunks(4096) {
            // Without this record, recovery checks the intent again after a crash, and finds nothing to do.
            let ended = Record::Ended { ids: ids.to_vec() };
            if let Err(error) = encode(&ended).and_then(|bytes| self.append(&bytes)) {
                tracing::debug!(%error, "cannot note the end of intents");
            }
        }
    }

    fn tidy(&mut self, path: &Path) -> FsResult<()> {
        let empty = self.live.is_empty() && self.bytes > 64 * 1024;
        if empty || (self.bytes > COMPACT_BYTES && self.live_bytes < self.bytes / 4) {
            self.rewrite(path)?;
        }
        Ok(())
    }

    /// Replace the file by one with the live records.
    fn rewrite(&mut self, path: &Path) -> FsResult<()> {
        let temporary = path.with_extension("new");
        let mut bytes = MAGIC.to_vec();
        for record in self.live.values() {
            bytes.extend_from_slice(record);
        }
        let mut file = File::create(&temporary)?;
        file.write_all(&bytes)?;
        file.sync_data()?;
        std::fs::rename(&temporary, path)?;
        self.file = Arc::new(file);
        self.bytes = bytes.len() as u64;
        self.allocated = 0;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn create(name: &str) -> Intent {
        Intent::Create { at: (1, name.as_bytes().to_vec()) }
    }

    fn ids(found: &[UnfinishedIntent]) -> Vec<u64> {
        found.iter().map(|f| f.id).collect()
    }

    #[test]
    fn what_has_not_ended_is_found_again() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("intents");
        let (intents, found) = Intents::open(&path, 1).unwrap();
        assert!(found.is_empty());
        let noted = ["a", "b", "c"].map(|name| intents.note(create(name), 0, 0).unwrap());
        intents.end_after(10, vec![noted[0]]);
        intents.end_after(11, vec![noted[2]]);
        intents.retire(10);
        drop(intents);
        let (intents, found) = Intents::open(&path, 1).unwrap();
        assert_eq!(ids(&found), noted[1..]);
        assert!(intents.note(create("d"), 0, 0).unwrap() > noted[2]);
        let (intents, _) = Intents::open(&path, u64::MAX / 2).unwrap();
        assert_eq!(intents.next(), u64::MAX / 2);
    }

    #[test]
    fn what_has_ended_is_erased() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("intents");
        let (intents, _) = Intents::open(&path, 1).unwrap();
        let noted = ["a-secret", "kept"].map(|name| intents.note(create(name), 0, 0).unwrap());
        intents.end_after(1, vec![noted[0]]);
        intents.retire(1);
        let holds = |name: &str| std::fs::read(&path).unwrap().windows(name.len()).any(|at| at == name.as_bytes());
        assert!(holds("a-secret"));
        intents.erase_ended().unwrap();
        assert!(!holds("a-secret") && holds("kept"));
        let next = intents.note(create("next"), 0, 0).unwrap();
        drop(intents);
        let (_, found) = Intents::open(&path, 1).unwrap();
        assert_eq!(ids(&found), [noted[1], next]);
    }

    #[test]
    fn synced_intents_rarely_grow_the_file_and_are_all_found_again() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("intents");
        let (intents, _) = Intents::open(&path, 1).unwrap();
        let mut noted = Vec::new();
        let mut sizes = std::collections::BTreeSet::new();
        for _ in 0..100 {
            noted.push(intents.note(create(&"n".repeat(1_000)), 0, 0).unwrap());
            intents.sync().unwrap();
            sizes.insert(std::fs::metadata(&path).unwrap().len());
        }

        assert_eq!(sizes.len(), 2);
        drop(intents);
        assert_eq!(ids(&Intents::open(&path, 1).unwrap().1), noted);
    }

    #[test]
    fn a_torn_tail_costs_only_itself() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("intents");
        let (intents, _) = Intents::open(&path, 1).unwrap();
        let noted = ["a", "b"].map(|name| intents.note(create(name), 0, 0).unwrap());
        drop(intents);
        let whole = std::fs::read(&path).unwrap();
        for cut in 0..whole.len() {
            std::fs::write(&path, &whole[..cut]).unwrap();
            let (_, found) = Intents::open(&path, 1).unwrap();
            assert!(noted.starts_with(&ids(&found)));
        }
        std::fs::write(&path, b"wizint\0\x02").unwrap();
        assert!(matches!(Intents::open(&path, 1), Err(FsError::State { .. })));
    }

    #[test]
    fn the_file_does_not_grow_with_what_has_ended() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("intents");
        let (intents, _) = Intents::open(&path, 1).unwrap();
        for number in 0..3_000 {
            let id = intents.note(create(&"n".repeat(200)), 0, 0).unwrap();
            intents.end_after(number, vec![id]);
        }
        intents.retire(3_000);
        assert_eq!(intents.live(), 0);
        assert!(std::fs::metadata(&path).unwrap().len() < 100);
    }
}
