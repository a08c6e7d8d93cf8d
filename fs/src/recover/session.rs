//! The session file: in which boot the session ran, when it began, and whether it ended cleanly.
//!
//! The modification time of the file is the heartbeat of the session. That of the file `ended` says when it was known to be over.

use crate::error::{FsError, FsResult};
use crate::heartbeat::Heartbeat;
use crate::recorder::Recorder;
use crate::stat::{Stat, change_clock_ns};
use borsh::{BorshDeserialize, BorshSerialize};
use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

/// How long after the last heartbeat a change may still belong to the session.
const AFTER_HEARTBEAT_NS: i64 = 60_000_000_000;
const ENDED: &str = "ended";
const MAGIC: &[u8; 8] = b"wizses\0\x01";

#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
struct Note {
    boot_id: String,
    /// Start of the session, in nanoseconds since 1970.
    began_ns: i64,
    clean: bool,
    /// The number that the next intent would have had, so that numbers keep growing if the intents are lost.
    next_intent: u64,
}

/// The current session.
#[derive(Debug, Clone)]
pub struct Session {
    path: PathBuf,
    boot_id: String,
    began_ns: i64,
    heartbeat: Arc<Heartbeat>,
}

/// What the last session left.
#[derive(Debug, Clone, Default)]
pub(crate) struct Left {
    note: Option<Note>,
    heartbeat_ns: i64,
    /// When it was first found dead.
    found_dead_ns: Option<i64>,
    boot_id: String,
    /// Whether programs can reach the backing without wizefs.
    is_adopted: bool,
}

impl Left {
    /// The same for a backing that is, or is not, an adopted folder.
    pub(crate) fn adopted(self, is_adopted: bool) -> Self {
        Self { is_adopted, ..self }
    }

    /// The latest time at which the session may have changed something.
    fn end_ns(&self) -> i64 {
        if !self.unclean() {
            return self.heartbeat_ns;
        }
        let latest = self.heartbeat_ns.saturating_add(AFTER_HEARTBEAT_NS);
        // An earlier time comes from a clock that was set back.
        self.found_dead_ns.filter(|found| *found >= self.heartbeat_ns).map_or(latest, |found| found.min(latest))
    }

    /// Whether a file was changed when the session was over, so that no intent accounts for it. The change time alone does not say
    /// that of a bucket's own folder, which may have been restored.
    pub(super) fn was_over_at(&self, stat: &Stat) -> bool {
        self.note.is_some() && stat.ctime_ns > self.end_ns() && (self.is_adopted || stat.mtime_ns > self.end_ns())
    }

    /// Whether it did not end cleanly.
    pub(crate) fn unclean(&self) -> bool {
        self.note.as_ref().is_some_and(|note| !note.clean)
    }

    /// Whether it did not end cleanly and the machine has been restarted since, so that unsynced data is lost.
    pub(crate) fn machine_went_down(&self) -> bool {
        self.unclean() && self.note.as_ref().is_some_and(|note| note.boot_id != self.boot_id)
    }

    /// Whether a change at this time belongs to the session. True only after a restart of the machine.
    pub(crate) fn covers(&self, ctime_ns: i64) -> bool {
        let Some(note) = self.note.as_ref().filter(|_| self.machine_went_down()) else { return false };
        // If the clock was set back during the session, only its last minute is known.
        let was_set_back = note.began_ns > self.heartbeat_ns.saturating_add(AFTER_HEARTBEAT_NS);
        let began_ns = if was_set_back { self.heartbeat_ns - AFTER_HEARTBEAT_NS } else { note.began_ns };
        (began_ns..=self.end_ns()).contains(&ctime_ns)
    }

    /// The smallest number for the next intent.
    pub(crate) fn next_intent(&self) -> u64 {
        self.note.as_ref().map_or(1, |note| note.next_intent)
    }
}

impl Session {
    /// Begin a session in the folder `state`, and read what the last one left. Does not write anything yet.
    ///
    /// # Errors
    /// [`FsError::State`] if the session file cannot be read.
    pub(crate) fn begin(state: &Path, boot_id: &str) -> FsResult<(Self, Left)> {
        let path = state.join("session");
        let left = match std::fs::read(&path) {
            Ok(bytes) => Left {
                note: decode(&path, &bytes)?,
                heartbeat_ns: modified_ns(&path)?,
                found_dead_ns: modified_ns(&state.join(ENDED)).ok(),
                boot_id: boot_id.to_owned(),
                is_adopted: false,
            },
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => Left::default(),
            Err(e) => return Err(FsError::os(path.display().to_string(), e)),
        };
        let heartbeat = Arc::new(Heartbeat::new(path.clone()));
        let session = Self { path, boot_id: boot_id.to_owned(), began_ns: change_clock_ns(), heartbeat };
        Ok((session, left))
    }

    /// Note that no session runs in the folder `state`. If the last one did not end cleanly, later changes are not its own.
    pub fn note_none_runs(state: &Path) {
        let path = state.join("session");
        let is_unclean =
            std::fs::read(&path).is_ok_and(|bytes| matches!(decode(&path, &bytes), Ok(Some(note)) if !note.clean));
        // The first note counts. Without one, the heartbeat limits the session.
        if is_unclean && let Err(error) = File::create_new(state.join(ENDED)) {
            tracing::debug!(%error, "the end of the session is not noted now");
        }
    }

    /// Write the session file, and sync it.
    ///
    /// # Errors
    /// The file cannot be written.
    pub(crate) fn write(&self, recorder: &Recorder, clean: bool) -> FsResult<()> {
        let note = Note {
            boot_id: self.boot_id.clone(),
            began_ns: self.began_ns,
            clean,
            next_intent: recorder.intents.next(),
        };
        note.save(&self.path)
    }

    /// Give up the recovery of the session in the folder `state`, because its backing was replaced. What the new one lacks must
    /// not be recorded as removed. Returns whether a recovery was due.
    ///
    /// # Errors
    /// Its files cannot be read or written.
    pub fn abandon(state: &Path) -> FsResult<bool> {
        /// No session has had more intents.
        const MAX_INTENTS: u64 = 1 << 40;
        let (session, left) = Session::begin(state, "")?;
        let Some(note) = left.note.filter(|note| !note.clean) else { return Ok(false) };

        remove_if_there(&state.join("intents"))?;
        Note { clean: true, next_intent: note.next_intent + MAX_INTENTS, ..note }.save(&session.path)?;
        Ok(true)
    }

    /// Write the heartbeat.
    pub fn beat(&self) {
        self.heartbeat.beat();
    }

    pub(crate) fn heartbeat(&self) -> Arc<Heartbeat> {
        Arc::clone(&self.heartbeat)
    }
}

impl Note {
    fn save(&self, path: &Path) -> FsResult<()> {
        let temporary = path.with_extension("new");
        let created = File::create(&temporary);
        let mut file = created.map_err(|e| FsError::os(temporary.display().to_string(), e))?;
        file.write_all(MAGIC)?;
        file.write_all(&borsh::to_vec(self)?)?;
        file.sync_all()?;
        std::fs::rename(&temporary, path)?;
        remove_if_there(&path.with_file_name(ENDED))
    }
}

fn remove_if_there(path: &Path) -> FsResult<()> {
    match std::fs::remove_file(path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error.into()),
        _ => Ok(()),
    }
}

/// A damaged note counts as missing. Changes without an intent are then foreign.
fn decode(path: &Path, bytes: &[u8]) -> FsResult<Option<Note>> {
    if crate::intent::is_other_version(bytes, MAGIC) {
        return Err(FsError::State { path: path.to_owned(), problem: "not a session note".into() });
    }

    let note = bytes.get(MAGIC.len()..).and_then(|body| Note::try_from_slice(body).ok());
    // Intents are numbered from the clock's microseconds, so a number that could overflow comes from damage.
    let note = note.filter(|note| note.next_intent < u64::MAX / 2);
    if note.is_none() {
        tracing::warn!(path = %path.display(), "this file is damaged, so it is ignored");
    }
    Ok(note)
}

fn modified_ns(path: &Path) -> FsResult<i64> {
    Ok(nanos(std::fs::metadata(path)?.modified()?))
}

fn nanos(time: SystemTime) -> i64 {
    time.duration_since(SystemTime::UNIX_EPOCH).map_or(0, |d| i64::try_from(d.as_nanos()).unwrap_or(i64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn left(boot_id: &str, clean: bool) -> Left {
        let note = Note { boot_id: "one".into(), began_ns: 100, clean, next_intent: 7 };
        Left { note: Some(note), heartbeat_ns: 200, boot_id: boot_id.into(), ..Left::default() }
    }

    #[test]
    fn only_an_unclean_end_of_another_boot_covers_changes_and_only_in_its_time() {
        assert!(!left("one", false).covers(150), "the same boot has its intents");
        assert!(!left("two", true).covers(150), "a session that ended in order left nothing");
        let down = left("two", false);
        assert!(down.covers(150) && down.covers(100) && down.covers(200 + AFTER_HEARTBEAT_NS));
        assert!(!down.covers(99) && !down.covers(201 + AFTER_HEARTBEAT_NS));
        assert!(!Left::default().unclean());
    }

    #[test]
    fn a_session_whose_clock_was_set_back_covers_its_last_minute() {
        let mut down = left("two", false);
        down.note.as_mut().unwrap().began_ns = 120 * AFTER_HEARTBEAT_NS;
        assert!(down.covers(150));
        assert!(!down.covers(199 - AFTER_HEARTBEAT_NS));
    }

    #[test]
    fn a_damaged_note_is_ignored_and_a_newer_one_refused() {
        let note = left("one", false).note;
        let with =
            |header: &[u8]| decode(Path::new(""), &[header, &borsh::to_vec(note.as_ref().unwrap()).unwrap()].concat());
        assert_eq!(with(b"wizXes\0\x01").unwrap(), note);
        assert_eq!(with(&[0; 50]).unwrap(), None);
        assert!(with(b"wizses\0\x02").is_err());

        let overflowing = (MAGIC, Note { next_intent: u64::MAX, ..note.unwrap() });
        assert_eq!(decode(Path::new(""), &borsh::to_vec(&overflowing).unwrap()).unwrap(), None);
    }

    #[test]
    fn a_session_is_over_when_it_ends_or_is_found_dead() {
        let end = |clean, found_dead_ns| Left { found_dead_ns, ..left("one", clean) }.end_ns();
        assert_eq!(end(true, None), 200);
        assert_eq!(end(false, Some(300)), 300);
        for found_dead_ns in [None, Some(199), Some(i64::MAX)] {
            assert_eq!(end(false, found_dead_ns), 200 + AFTER_HEARTBEAT_NS);
        }
    }
}
