//! `--deleted`: chooses the deleted files that come back, and a free name for each.

use super::{Footprint, Replay};
use crate::history::deleted::{Deleted, Group, Whole};
use crate::history::{History, PastTree};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use std::collections::HashMap;
use std::ops::ControlFlow;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{bucket_path, pasted};
use wizefs_fs::{AnyBucket, BucketPath};
use wizefs_ledger::TreePath;

/// The longest name that file systems take, in bytes.
const MAX_NAME: usize = 255;

/// Which of the deleted files are wanted.
#[derive(Clone, Copy)]
pub(crate) enum Selection<'a> {
    /// Each whose name is free.
    All,
    Newest,
    /// The group with a transaction that begins with these digits.
    Group(&'a str),
    /// The last file of each of these paths.
    Paths(&'a [BucketPath]),
}

/// `scan (deleted 2026-03-31).pdf`. From the second `attempt` on, it has that number too.
fn name_beside(name: &[u8], date: &str, attempt: u32) -> Vec<u8> {
    let number = if attempt > 1 { format!(" {attempt}") } else { String::new() };
    let note = format!(" (deleted {date}{number})");

    let dot = name.iter().rposition(|byte| *byte == b'.').filter(|at| *at > 0 && name.len() - at < MAX_NAME / 2);
    let (stem, extension) = name.split_at(dot.unwrap_or(name.len()));
    let room = MAX_NAME - note.len() - extension.len();
    let length = str::from_utf8(stem).map_or(room.min(stem.len()), |text| text.floor_char_boundary(room));
    [&stem[..length], note.as_bytes(), extension].concat()
}

fn rebased(path: &TreePath, from: &TreePath, to: &TreePath) -> Result<TreePath> {
    path.rebased(from, to).ok_or_else(|| Error::new(Kind::BadPath, format!("a path below {from} is too long")))
}

struct Chooser<'a> {
    history: &'a History,
    now: &'a PastTree,
    top: &'a BucketPath,
    found: Footprint,
    /// The new paths of the folders of programs whose own are in use.
    folders_beside: HashMap<TreePath, TreePath>,
}

impl Chooser<'_> {
    /// `all` has the last file of each path first.
    fn choose(&mut self, all: Vec<Deleted>, selection: Selection<'_>) -> Result<Vec<Deleted>> {
        let Chooser { history, now, top, .. } = *self;
        let stored_top = now.stored_path(top)?;
        let mut chosen: Vec<Deleted> = Vec::new();

        match selection {
            Selection::Paths(paths) => {
                let mut by_path = HashMap::<TreePath, Deleted>::new();
                by_path.extend(all.into_iter().rev().map(|file| (file.path.clone(), file)));
                for path in paths {
                    let text =
                        || format!("nothing was restored, because {}/{path} is not among the deleted files", now.name);
                    let file = by_path.get(&now.stored_path(path)?).cloned();
                    chosen.push(file.ok_or_else(|| Error::new(Kind::FileMissing, text()).without_hint())?);
                }
            }
            Selection::All if all.iter().all(|file| file.path == stored_top) => chosen.extend(all.into_iter().next()),
            Selection::All => {
                for file in self.without_erased(all)?.into_iter().filter(Deleted::needs_no_group) {
                    match now.documents(&history.ledger).namesake(file.found.end, &file.found.stored_path)? {
                        Some(_) if file.path != stored_top => self.found.of_namesakes.push(file.path),
                        _ => chosen.push(file),
                    }
                }
            }
            Selection::Newest | Selection::Group(_) => chosen = self.group(all, selection)?,
        }
        Ok(chosen)
    }

    fn group(&self, all: Vec<Deleted>, selection: Selection<'_>) -> Result<Vec<Deleted>> {
        let is_wanted = |group: &Group| match selection {
            Selection::Group(digits) => group.has_id(digits),
            _ => true,
        };
        if let Some(group) = Group::all_of(self.history, self.now, all)?.into_iter().find(is_wanted) {
            return self.without_erased(group.files.into_iter().map(|(_, file)| file).collect());
        }

        let Selection::Group(digits) = selection else { return Ok(Vec::new()) };
        let target = pasted(format!("{}/{}", self.now.name, self.top));
        let error = Error::new(Kind::FileMissing, format!("no files of the group {digits} are deleted here"));
        Err(error.hint(format!("wizefs list {target} --deleted shows the groups")))
    }

    fn without_erased(&self, files: Vec<Deleted>) -> Result<Vec<Deleted>> {
        let mut rest: Vec<Deleted> = Vec::new();
        for file in files {
            if !self.now.is_erased(&self.history.repositories, &file.found)? {
                rest.push(file);
            }
        }
        Ok(rest)
    }

    fn is_free(&self, stored: &TreePath) -> Result<bool> {
        Ok(!self.found.wanted.contains_key(stored.as_bytes())
            && self.now.entry(&self.history.ledger, stored)?.is_none())
    }

    /// Returns the path that it gets.
    fn add(&mut self, file: &Deleted) -> Result<TreePath> {
        let stored = match &file.part_of {
            Some(Whole::FormerFolder { now, then }) => {
                if !self.folders_beside.contains_key(now) {
                    let beside = self.place_beside(now, file.index)?;
                    self.add_tree(then, file.index, &beside)?;
                    self.folders_beside.insert(now.clone(), beside);
                }
                rebased(&file.path, now, &self.folders_beside[now])?
            }
            _ if file.is_name_in_use && !self.is_free(&file.path)? => self.place_beside(&file.path, file.index)?,
            _ => file.path.clone(),
        };
        self.found.wanted.insert(stored.as_bytes().to_vec(), Some(file.found.clone()));
        Ok(stored)
    }

    /// Add all that a folder had before the removals around `index`. The list lacks the files that its successor has too.
    fn add_tree(&mut self, folder: &TreePath, index: u64, beside: &TreePath) -> Result<()> {
        let Chooser { history, now, .. } = *self;
        let end = now.first_removal_before(&history.ledger, folder, index)?.map_or(index, |(first, _)| first);
        let top = now.past.entry(&history.ledger, end, folder)?;

        let mut entries = Vec::from_iter(top.map(|entry| (folder.clone(), entry)));
        let walked = now.past.walk(&history.ledger, end, folder, &mut |path, entry| {
            entries.push((path.clone(), entry.clone()));
            ControlFlow::Continue(())
        });
        walked?;

        for (path, entry) in entries {
            let place = rebased(&path, folder, beside)?;
            self.found.wanted.insert(place.as_bytes().to_vec(), Some(now.found_at(&history.ledger, end, path, entry)?));
        }
        Ok(())
    }

    /// A journal has the last commits of its database, whoever has deleted it. So it follows that to the path `stored`.
    fn add_journal(&mut self, journal: &Deleted, (database, stored): (&Deleted, &TreePath)) -> Result<()> {
        let now = self.now;
        let journal_path = now.opened_path(&journal.path);
        let Some(suffix) = journal_path.as_bytes().strip_prefix(now.opened_path(&database.path).as_bytes()) else {
            return Ok(());
        };
        let path = now.stored_path(&bucket_path(&[now.opened_path(stored).as_bytes(), suffix].concat())?)?;
        if self.is_free(&path)? {
            self.found.wanted.insert(path.as_bytes().to_vec(), Some(journal.found.clone()));
        }
        Ok(())
    }

    /// Choose a free name beside a stored path whose entry was removed at this place in the log.
    fn place_beside(&mut self, stored: &TreePath, index: u64) -> Result<TreePath> {
        let removal = self.now.transaction_at(&self.history.ledger, index)?;
        let time = Timestamp::from_microsecond(removal.map_or_else(api::now_us, |it| it.time_us).cast_signed());
        let date = time.unwrap_or_default().to_zoned_datetime(TimeZone::system()).date().to_string();

        let path = self.now.opened_path(stored);
        let start = path.as_bytes().iter().rposition(|byte| *byte == b'/').map_or(0, |slash| slash + 1);
        let (folder, name) = path.as_bytes().split_at(start);
        let mut attempt = 1;
        loop {
            let beside = self.now.stored_path(&bucket_path(&[folder, &name_beside(name, &date, attempt)].concat())?)?;
            if self.is_free(&beside)? {
                self.found.beside.push(self.now.opened_path(&beside));
                return Ok(beside);
            }
            attempt += 1;
        }
    }
}

impl Footprint {
    /// The files that were deleted at or below `top` from a position on.
    pub(crate) fn of_deleted(
        history: &History,
        (now, disk): (&PastTree, &AnyBucket),
        (top, selection): (&BucketPath, Selection<'_>),
        since: u64,
    ) -> Result<Footprint> {
        let stored_top = now.stored_path(top)?;
        let mut all = now.deleted_files(history, Some(disk), &stored_top)?.files;
        all.retain(|file| file.index >= since);
        let mut journals: HashMap<u64, Vec<Deleted>> = HashMap::new();
        for file in &all {
            if let Some(Whole::Database(index)) = file.part_of {
                journals.entry(index).or_default().push(file.clone());
            }
        }

        let mut chooser = Chooser { history, now, top, found: Footprint::default(), folders_beside: HashMap::new() };
        let is_group = matches!(selection, Selection::Newest | Selection::Group(_));
        let follows_database = |file: &Deleted| matches!(file.part_of, Some(Whole::Database(_))) && file.is_name_in_use;
        for file in chooser.choose(all, selection)?.iter().filter(|file| !follows_database(file)) {
            let stored = chooser.add(file)?;
            for journal in journals.get(&file.index).into_iter().flatten().filter(|_| is_group || stored != file.path) {
                chooser.add_journal(journal, (file, &stored))?;
            }
        }

        let mut found = chooser.found;
        found.align_databases(&history.ledger, now)?;

        let mut replay = Replay::new(history, Vec::new(), now, found);
        replay.add_folders()?;
        if !matches!(selection, Selection::Paths(_)) {
            replay.add_empty_folders(&stored_top)?;
        }
        Ok(replay.found)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_beside_keeps_its_extension_and_fits_on_a_disk() {
        let beside =
            |name: &str, attempt| String::from_utf8(name_beside(name.as_bytes(), "2026-03-31", attempt)).unwrap();
        assert_eq!(beside("scan.pdf", 1), "scan (deleted 2026-03-31).pdf");
        assert_eq!(beside(".profile", 2), ".profile (deleted 2026-03-31 2)");

        for name in [format!("{}.odt", "ä".repeat(125)), format!("a.{}", "b".repeat(250))] {
            assert!((254..=255).contains(&beside(&name, 1).len()), "{name}");
        }
    }
}
