//! Decides which differences wizefs can account for.

use super::session::Left;
use crate::baseline::EVERYTHING;
use crate::change::Cause;
use crate::error::FsResult;
use crate::intent::{At, Intent, UnfinishedIntent};
use crate::path::BucketPath;
use crate::ranges::Ranges;
use crate::recorder::Recorder;
use crate::stat::{Id, Stat};
use std::collections::{HashMap, HashSet};
use std::ffi::OsStr;
use std::ops::Range;
use std::os::unix::ffi::OsStrExt;

/// The changes that wizefs can account for.
pub(super) struct Claims<'a> {
    /// Names, with their last intent.
    names: HashMap<&'a At, u64>,
    /// Inodes that may have changed, with their last intent, and whether they had already changed before it.
    inodes: HashMap<u64, (u64, bool)>,
    /// Inodes whose content may have been written, with the last such intent.
    written: HashMap<u64, u64>,
    /// Names at which something may have been created, with the last such intent.
    created: HashMap<&'a At, u64>,
    /// The groups that may be overwritten, for the inodes whose overwrites were noted.
    overwritten: HashMap<u64, Ranges>,
    /// Inodes that were found damaged while they were written.
    damaged: HashSet<u64>,
    /// Inodes that have lost their marked content, as their rows still have it.
    emptied: HashSet<u64>,
    /// Names that may have got another inode.
    changed_names: HashSet<&'a At>,
    /// All intents that name an inode.
    intents_of: HashMap<u64, Vec<u64>>,
    /// Paths of changes whose data a power cut may have destroyed.
    unsealed: HashSet<BucketPath>,
    left: &'a Left,
}

impl<'a> Claims<'a> {
    pub(super) fn new(recorder: &Recorder, found: &'a [UnfinishedIntent], left: &'a Left) -> FsResult<Self> {
        let (names, inodes, written, created, intents_of) = Default::default();
        let mut claims = Self {
            names,
            inodes,
            written,
            created,
            overwritten: HashMap::new(),
            damaged: HashSet::new(),
            emptied: HashSet::new(),
            changed_names: HashSet::new(),
            intents_of,
            unsealed: HashSet::new(),
            left,
        };
        for UnfinishedIntent { id, intent, .. } in found {
            if let Intent::Write { inode, .. } | Intent::Link { inode, .. } | Intent::Rename { inode, .. } = intent {
                claims.intents_of.entry(*inode).or_default().push(*id);
            }
            match intent {
                Intent::Write { inode, at, foreign, .. } => {
                    claims.names.insert(at, *id);
                    claims.written.insert(*inode, *id);
                    let known = claims.inodes.entry(*inode).or_insert((*id, *foreign));
                    *known = (*id, known.1 || *foreign);
                }
                Intent::Overwrite { inode, groups, is_damaged } => {
                    claims.overwritten.entry(*inode).or_default().add(groups.clone());
                    claims.damaged.extend(is_damaged.then_some(*inode));
                }
                Intent::Emptied { inode } => {
                    claims.overwritten.entry(*inode).or_default().add(EVERYTHING);
                    // After a power cut, the old bytes may be back.
                    if !left.machine_went_down() {
                        claims.note_emptied(*inode);
                    }
                }
                Intent::Create { at } | Intent::Stage { at } => {
                    claims.names.insert(at, *id);
                    claims.created.insert(at, *id);
                    claims.changed_names.insert(at);
                }
                Intent::Remove { at, inode } | Intent::Link { at, inode } => {
                    claims.names.insert(at, *id);
                    claims.created.remove(at);
                    claims.touched(*inode, *id);
                }
                Intent::Rename { from, to, inode } => {
                    claims.names.extend([(from, *id), (to, *id)]);
                    claims.intents_of.entry(*inode).or_default().extend(claims.created.remove(from));
                    claims.created.remove(to);
                    claims.changed_names.extend([from, to]);
                    claims.touched(*inode, *id);
                    // A rename removed a name of the replaced file, which changes the change time of its other names.
                    if let Some(row) = recorder.name_row(Id(to.0), OsStr::from_bytes(&to.1))? {
                        claims.touched(row.id, *id);
                    }
                }
            }
        }
        if left.machine_went_down() {
            recorder.stream.sink().unsealed(&mut |path| {
                claims.unsealed.insert(path.clone());
            })?;
        }
        Ok(claims)
    }

    /// The directories in which an intent explains a difference, and all above them. `None` after a power cut, which may have
    /// destroyed intents.
    pub(super) fn directories(&self, recorder: &Recorder) -> FsResult<Option<HashSet<Id>>> {
        if self.left.machine_went_down() {
            return Ok(None);
        }

        // A file may have other names, and the table leads from each inode to its directories.
        let mut left: Vec<u64> = self.names.keys().map(|at| at.0).collect();
        left.extend(self.inodes.keys().chain(self.overwritten.keys()));
        let mut found: HashSet<Id> = HashSet::new();
        while let Some(id) = left.pop() {
            if found.insert(Id(id))
                && let Some(row) = recorder.inode_row(Id(id))?
            {
                left.extend(row.links.iter().map(|link| link.0));
            }
        }
        Ok(Some(found))
    }

    /// Whether the content of an inode may have changed although its times are the same. `settled` is the last intent that its
    /// row covers. An overwrite and its `fdatasync` may have reached the disk before the power cut, but the new change time may
    /// not. If the times of a disk are coarse, a change right after the last report is also not visible.
    pub(super) fn may_be_written(&self, inode: u64, settled: u64) -> bool {
        self.written.get(&inode).is_some_and(|id| *id > settled)
    }

    /// The groups of a file that may differ from its row without damage. A power cut may have lost their intents.
    pub(super) fn overwritten(&self, inode: u64, at: Option<&At>) -> Vec<Range<u64>> {
        let is_new = at.is_some_and(|at| self.created.contains_key(at));
        match self.overwritten.get(&inode) {
            Some(groups) if !self.left.machine_went_down() => groups.all(),
            // It was only moved or linked.
            None if !self.left.machine_went_down() && !self.written.contains_key(&inode) && !is_new => Vec::new(),
            _ => vec![EVERYTHING],
        }
    }

    /// Whether another file has taken a name whose file was only being written. No operation in the mount has put it there.
    pub(super) fn is_intruder(&self, at: &At, inode: u64) -> bool {
        !self.go_by_time() && !self.changed_names.contains(at) && !self.inodes.contains_key(&inode)
    }

    fn note_emptied(&mut self, inode: u64) {
        self.emptied.insert(inode);
        self.damaged.remove(&inode);
        if let Some((_, is_foreign)) = self.inodes.get_mut(&inode) {
            *is_foreign = false;
        }
    }

    pub(super) fn was_emptied(&self, inode: u64) -> bool {
        self.emptied.contains(&inode)
    }

    pub(super) fn is_damaged(&self, inode: u64) -> bool {
        self.damaged.contains(&inode)
    }

    /// The last intent for a name.
    pub(super) fn last_at(&self, at: &At) -> Option<u64> {
        self.names.get(at).copied()
    }

    /// The intents for an inode that has this name now, with that of its creation.
    pub(super) fn intents_of(&self, inode: u64, at: Option<&At>) -> impl Iterator<Item = u64> {
        let created = at.and_then(|at| self.created.get(at));
        created.into_iter().chain(self.intents_of.get(&inode).into_iter().flatten()).copied()
    }

    /// Whether an inode had changed behind the mount before one of its intents.
    pub(super) fn is_foreign(&self, inode: u64) -> bool {
        self.inodes.get(&inode).is_some_and(|(_, is_foreign)| *is_foreign)
    }

    /// Whether a file has changed since the end of the session.
    pub(super) fn is_too_late(&self, stat: &Stat) -> bool {
        self.left.was_over_at(stat)
    }

    /// Paths of changes whose data a power cut may have destroyed.
    pub(super) fn unsealed(&self) -> impl Iterator<Item = &BucketPath> {
        self.unsealed.iter()
    }

    /// Whether differences without an intent may be attributed by their time.
    pub(super) fn go_by_time(&self) -> bool {
        self.left.machine_went_down()
    }

    fn touched(&mut self, ino: u64, id: u64) {
        let known = self.inodes.entry(ino).or_insert((id, false));
        known.0 = id;
    }

    /// The cause for recording a difference at this name. `None` if it is foreign.
    pub(super) fn name(&self, at: &At, path: &BucketPath, ctime_ns: i64) -> Option<Cause> {
        let ours = self.names.contains_key(at) || self.unsealed.contains(path);
        (ours || self.left.covers(ctime_ns)).then_some(Cause::Recovered)
    }

    /// The cause for recording changed content of an inode with this name, whose row covers intents up to `settled`. A file that
    /// was reported while its creator had it open has only an intent for its name.
    pub(super) fn content(&self, ino: u64, at: &At, settled: u64, path: &BucketPath, ctime_ns: i64) -> Option<Cause> {
        let since = |id: &u64| *id > settled;
        match self.inodes.get(&ino) {
            Some((_, true)) => Some(Cause::Foreign),
            Some((id, false)) if since(id) => Some(Cause::Recovered),
            _ if self.names.get(at).is_some_and(since) => Some(Cause::Recovered),
            _ if self.unsealed.contains(path) || self.left.covers(ctime_ns) => Some(Cause::Recovered),
            _ => None,
        }
    }
}
