//! Checks whether an account may see an old entry: it needs the permissions of that time, and those of today, so that a revoked access
//! also ends for the past. In the history mount, the kernel checks the old ones.

use super::{History, PastFound, PastTree, join};
use crate::access::{Action, Disk, Permission, Way, denied};
use parking_lot::Mutex;
use std::collections::HashSet;
use std::time::Instant;
use wizefs_api::clock::SECOND;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::bucket_path;
use wizefs_fs::cipher::is_carrier;
use wizefs_fs::vfs::{Caller, Ino};
use wizefs_fs::{BucketPath, Credentials, Metadata};
use wizefs_ledger::{Entry, Ledger, TreePath};

impl PastTree {
    /// Whether the account of the tree's caller, if it has one, may do this with an entry.
    pub(super) fn allows(&self, history: &History, found: &PastFound, action: Action) -> Result<bool> {
        if !self.caller.has_account() {
            return Ok(true);
        }
        let bucket = history.buckets.stored_bucket(&self.name)?;
        let fs = bucket.fs()?;
        self.allows_on(history, &Disk::of(&fs), found, action)
    }

    /// As `PastTree::allows`, while the bucket is in use.
    pub(super) fn allows_on(&self, history: &History, disk: &Disk, found: &PastFound, action: Action) -> Result<bool> {
        let Some(who) = self.caller.credentials()? else { return Ok(true) };
        let check = Check::new(history, self, disk, who, Permission::of(action, found.entry.is_directory()))?;
        Ok(check.is_admitted_now(found)? && check.was_admitted(found.end, &found.stored_path)?)
    }

    /// As `PastTree::allows` for what is at a path, with an error in place of false. If nothing was there, the caller may learn that.
    pub fn check_access(&self, history: &History, path: &BucketPath, action: Action) -> Result<()> {
        if !self.caller.has_account() {
            return Ok(());
        }
        history.access.check_access(&self.caller, &self.name, path, Action::Look)?;
        match self.find(&history.ledger, path)? {
            Some(found) if !self.allows(history, &found, action)? => Err(denied(&self.name, path)),
            _ => Ok(()),
        }
    }

    /// Whether a process has these permission bits for an entry today.
    pub(super) fn is_admitted_now(
        &self,
        history: &History,
        found: &PastFound,
        (process, wanted): (Caller, u32),
    ) -> Result<bool> {
        let bucket = history.buckets.stored_bucket(&self.name)?;
        let fs = bucket.fs()?;
        let (disk, who) = (Disk::of(&fs), Credentials::of_process(process));
        Check::new(history, self, &disk, &who, Permission::on_entry(wanted))?.is_admitted_now(found)
    }
}

/// One question about the permissions of an account.
struct Check<'a> {
    history: &'a History,
    /// The bucket after its last block.
    now: PastTree,
    disk: &'a Disk,
    who: &'a Credentials,
    wanted: Permission,
}

impl<'a> Check<'a> {
    fn new(
        history: &'a History,
        tree: &PastTree,
        disk: &'a Disk,
        who: &'a Credentials,
        wanted: Permission,
    ) -> Result<Self> {
        let past = tree.newest_past(&history.ledger)?;
        Ok(Check { history, now: PastTree { end: past.end(), past, ..tree.clone() }, disk, who, wanted })
    }

    /// Whether the account is admitted at the places that stand for an entry today. If it is gone from there, the account must also
    /// have been admitted last, because deleting a closed folder must not open its past.
    fn is_admitted_now(&self, found: &PastFound) -> Result<bool> {
        let Places { today, last } = places(&self.history.ledger, &self.now, found)?;

        let mut is_gone = last.as_ref().is_some_and(|(end, _)| *end < self.now.end);
        for place in today {
            let place = self.now.after_pending_moves(&self.history.ledger, place);
            let way = self.disk.way(&bucket_path(place.as_bytes())?)?;
            let is_admitted = if way.entry.is_some() && way.is_folder == found.entry.is_directory() {
                way.permits(self.who, self.wanted)
            } else {
                is_gone = true;
                way.above().permits(self.who, self.wanted.on_folder_above())
            };
            if !is_admitted {
                return Ok(false);
            }
        }
        match last.filter(|_| is_gone) {
            Some((end, path)) => self.was_admitted(end, &path),
            None => Ok(true),
        }
    }

    /// Whether the recorded permissions of a path and of the folders above it have admitted the account at a position in the log.
    fn was_admitted(&self, end: u64, path: &TreePath) -> Result<bool> {
        let then = PastTree { end, ..self.now.clone() };
        let rights = then.rights(&self.history.buckets)?;
        let mut way = Way::default();

        for step in std::iter::successors(Some(path.clone()), |path| Some(path.split()?.0)) {
            let is_part_of_name = self.disk.is_encrypted() && step.split().is_some_and(|(_, name)| is_carrier(name));
            let Some(entry) = then.entry(&self.history.ledger, &step)?.filter(|_| !is_part_of_name) else { continue };

            let present = self.present_metadata(&step, &entry)?;
            let metadata =
                rights.of(&self.history.buckets, &step, &entry, present.as_ref())?.without_revoked().metadata;
            if step == *path { way.entry = Some(metadata) } else { way.folders.push(metadata) }
        }
        Ok(way.permits(self.who, self.wanted))
    }

    /// The metadata on the disk, if the path still has the same folder, or a file. It stands in until a snapshot has the entry.
    fn present_metadata(&self, path: &TreePath, entry: &Entry) -> Result<Option<Metadata>> {
        let now = self.now.entry(&self.history.ledger, path)?;
        if now.is_none_or(|now| now.directory_id() != entry.directory_id()) {
            return Ok(None);
        }
        let found = self.disk.entry(&bucket_path(path.as_bytes())?)?;
        Ok(found.filter(|(_, is_folder)| *is_folder == entry.is_directory()).map(|(metadata, _)| metadata))
    }
}

struct Places {
    /// Where an entry is, or would be. For a file also where its old name is, which another one may have taken.
    today: Vec<TreePath>,
    /// The last position at which the ledger has it outside the trash, and its path then.
    last: Option<(u64, TreePath)>,
}

fn places(ledger: &Ledger, now: &PastTree, found: &PastFound) -> Result<Places> {
    let documents = now.documents(ledger);
    // What is in the trash counts as deleted.
    let today =
        |end: u64, path: &TreePath| documents.home(end, path)?.map_or_else(|| documents.path_now(end, path), Ok);

    if found.entry.is_directory() {
        let Some((place, _)) = today(found.end, &join(&found.stored_path, b"-")?)?.split() else {
            return Err(Error::new(Kind::Internal, "a folder has no path"));
        };
        let last = match now.entry(ledger, &place)? {
            Some(entry) if entry.is_directory() => Some(now.end),
            _ => now.before_last_change(ledger, &place)?.map(|last| last.end),
        };
        return Ok(Places { last: last.map(|end| (end, place.clone())), today: vec![place] });
    }

    let mut places = Places { today: vec![today(found.end, &found.stored_path)?], last: None };
    if let Some(document) = now.past.document(ledger, found.end, &found.stored_path)?
        && let Some((_, end, path)) = documents.last_place(document)?
    {
        places.today.push(today(end, &path)?);
        places.today.dedup();
        places.last = documents.before_trash(end, &path)?;
    }
    Ok(places)
}

/// The folders that processes have just been admitted to. Each path leads through all its folders again.
#[derive(Default)]
pub(super) struct Admitted(Mutex<Option<(u64, Instant, HashSet<Question>)>>);

/// A folder, the user, group and id of a process, and the wanted permissions.
type Question = (Ino, [u32; 4]);

impl Admitted {
    /// Call `ask`, unless it has agreed within the last second, and the bucket has had no change since. `change` numbers those.
    pub(super) fn ask(
        &self,
        (ino, who, wanted): (Ino, Caller, u32),
        change: u64,
        ask: impl FnOnce() -> Result<bool>,
    ) -> Result<bool> {
        let question = (ino, [who.uid, who.gid, who.pid, wanted]);
        let mut known = self.0.lock();
        known.take_if(|(last, since, _)| *last != change || since.elapsed() > SECOND);
        if known.get_or_insert_with(|| (change, Instant::now(), HashSet::new())).2.contains(&question) {
            return Ok(true);
        }
        drop(known);

        let is_admitted = ask()?;
        if let Some((_, _, admitted)) = self.0.lock().as_mut().filter(|(last, ..)| is_admitted && *last == change) {
            admitted.insert(question);
        }
        Ok(is_admitted)
    }
}
