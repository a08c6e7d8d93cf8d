//! Carries out the steps of a plan. Each leaves a tree from which the same restore can continue.

use super::workers::Meter;
use super::{Job, content_of, is_long_name_folder};
use crate::buckets::rights::Rights;
use crate::chain::marks::Marks;
use crate::history::PastFound;
use crate::ledger_paths::tree_path;
use crate::repositories::fetching_ahead;
use std::collections::{HashMap, HashSet};
use std::io::{self, Read};
use std::sync::OnceLock;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::manifest::Special;
use wizefs_fs::{Applied, BucketPath, FoundKind, FsError, Mark, Observed, Replacing, Source, Verified};
use wizefs_ledger::Content;
use wizefs_runner::parallel::in_parallel;

/// One change, at stored paths.
pub(super) enum Step {
    /// The ledger has something there that the disk lacks.
    RecordRemoval(BucketPath),
    Remove(Observed),
    Move(Observed, BucketPath),
    /// Moves a file to the path at which a later step replaces it.
    MoveToReplace(Observed, BucketPath),
    Write(Box<Write>),
}

/// An entry that is written.
pub(super) struct Write {
    pub(super) path: BucketPath,
    pub(super) what: What,
    pub(super) rights: Rights,
    /// What it replaces or changes, unless that is a folder.
    pub(super) present: Option<Observed>,
    /// Whether it replaces the file of a [`Step::MoveToReplace`].
    pub(super) follows_move: bool,
}

pub(super) enum What {
    /// A file or a symbolic link.
    Leaf(Box<PastFound>),
    /// Another name of the file at this path, which has this BLAKE3.
    Link(BucketPath, [u8; 32]),
    Folder,
    Special(Special),
    Metadata,
}

/// The steps of a restore. The lists are worked off in this order, so that removals make room first.
#[derive(Default)]
pub(super) struct Steps {
    pub(super) clear_way: Vec<Step>,
    pub(super) make_folders: Vec<Step>,
    pub(super) remove_files: Vec<Step>,
    /// Worked off from its end, because a folder comes before those in it.
    pub(super) remove_folders: Vec<Step>,
    /// Worked off by several threads.
    pub(super) put: Vec<Step>,
    /// Hard links, pipes and devices.
    pub(super) link: Vec<Step>,
    /// The modification times of folders, which the other steps change. They count as no change.
    pub(super) folder_times: Vec<(BucketPath, i64)>,
    /// Wanted contents that only a replaced file has, by their BLAKE3. They are opened before the first step.
    pub(super) sources: HashMap<[u8; 32], Verified>,
    /// Those files. They are saved until the last step, because an open file does not outlast a kill.
    pub(super) only_copies: Vec<BucketPath>,
    /// The BLAKE3 of each content that several paths get.
    repeated: OnceLock<HashSet<[u8; 32]>>,
}

impl Steps {
    fn is_repeated(&self, blake3: &[u8; 32]) -> bool {
        let repeated = self.repeated.get_or_init(|| {
            let mut seen: HashSet<[u8; 32]> = HashSet::new();
            let contents = self.put.iter().filter_map(|step| step.leaf()?.entry.hashed());
            contents.map(|(_, blake3)| blake3).filter(|blake3| !seen.insert(*blake3)).collect()
        });
        repeated.contains(blake3)
    }

    /// The steps that are taken one after the other.
    fn of_names(&self) -> impl Iterator<Item = &Step> {
        self.clear_way
            .iter()
            .chain(&self.make_folders)
            .chain(&self.remove_files)
            .chain(self.remove_folders.iter().rev())
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &Step> {
        self.of_names().chain(&self.put).chain(&self.link)
    }
}

impl Step {
    pub(super) fn write(path: BucketPath, what: What, rights: Rights, present: Option<Observed>) -> Step {
        Step::Write(Box::new(Write { path, what, rights, present, follows_move: false }))
    }

    pub(super) fn path(&self) -> &BucketPath {
        match self {
            Step::Remove(old) | Step::MoveToReplace(old, _) => &old.found().path,
            Step::RecordRemoval(path) | Step::Move(_, path) => path,
            Step::Write(write) => &write.path,
        }
    }

    /// The file or symbolic link that it writes.
    pub(super) fn leaf(&self) -> Option<&PastFound> {
        let Step::Write(write) = self else { return None };
        if let What::Leaf(wanted) = &write.what { Some(wanted) } else { None }
    }

    /// Whether it brings back anything but a folder.
    fn restores_file(&self) -> bool {
        match self {
            Step::Write(write) => !matches!((&write.what, &write.present), (What::Folder | What::Metadata, None)),
            Step::Move(..) => true,
            Step::Remove(_) | Step::MoveToReplace(..) | Step::RecordRemoval(_) => false,
        }
    }

    /// The number of bytes that it writes.
    pub(super) fn bytes(&self) -> u64 {
        let Some(wanted) = self.leaf() else { return 0 };
        content_of(&wanted.entry).and_then(Content::file).map_or(0, |(size, _)| size)
    }
}

/// Whether the next steps would fail in the same way.
fn is_fatal(error: &Error) -> bool {
    matches!(error.kind, Kind::NoSpace | Kind::Refused | Kind::LedgerDamaged | Kind::Archive)
}

/// A content on its way into a file.
struct Metered<'a, R> {
    content: R,
    meter: &'a Meter,
    /// Why it has ended early. A put passes on only the error number.
    failure: Option<Error>,
}

impl<R: Read> Read for Metered<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let unread = |error: io::Error| Error::from(error.downcast::<FsError>().unwrap_or_else(FsError::from));
        match self.meter.check().and_then(|()| self.content.read(buffer).map_err(unread)) {
            Ok(count) => {
                self.meter.add(0, count as u64);
                Ok(count)
            }
            Err(error) => Err(io::Error::other(self.failure.insert(error).message.clone())),
        }
    }
}

impl Job<'_> {
    /// Add a step to the numbers of a result.
    pub(super) fn count(&self, step: &Step, result: &mut api::Restored) {
        let is_folder = !is_long_name_folder(&self.then, step.path());
        match step {
            Step::RecordRemoval(_) => {}
            Step::Remove(old) if old.found().kind != FoundKind::Directory => result.removed += 1,
            Step::MoveToReplace(..) => result.removed += 1,
            _ if step.restores_file() => result.restored += 1,
            _ => result.folders += u64::from(is_folder),
        }
    }

    /// Take the steps, and add them to `result`. A step that fails is skipped.
    ///
    /// # Errors
    /// The work was stopped, or nothing more can be changed.
    pub(super) fn take_all(&self, steps: &Steps, meter: &Meter, result: &mut api::Restored) -> Result<()> {
        let take = |step: &Step| {
            meter.check()?;
            let taken = self.take(step, steps, meter);
            meter.add(u64::from(step.restores_file()), 0);
            if taken.as_ref().is_err_and(is_fatal) {
                meter.stop();
            }
            taken
        };
        let contents = steps.put.iter().filter_map(|step| step.leaf()?.entry.hashed());
        let is_new = |step: &&Step| matches!(step, Step::Write(write) if write.present.is_none());
        let new_files: u64 = steps.put.iter().filter(is_new).map(Step::bytes).sum();
        let spools = self.history.repositories.spools(&self.then.id, contents, new_files)?;

        let mut outcomes: Vec<Result<Applied>> = steps.of_names().map(take).collect();
        outcomes.extend(fetching_ahead(&spools, || in_parallel(steps.put.iter().collect(), take)));
        drop(spools);
        outcomes.extend(steps.link.iter().map(take));

        for (step, outcome) in steps.all().zip(outcomes) {
            match outcome {
                Ok(applied) => {
                    self.count(step, result);
                    result.inexact.extend(api::Inexact::problem_of(applied).map(|it| self.inexact(step.path(), it)));
                }
                Err(error) if is_fatal(&error) => {
                    return Err(Error {
                        message: format!("cannot restore {}: {error}", self.shown(step.path())),
                        ..error
                    });
                }
                Err(error) => result.skipped.push(self.skipped(step.path(), &error)),
            }
        }
        self.date_folders(steps, result);
        meter.check()
    }

    /// Give the folders their times, and add the failures to `result`.
    pub(super) fn date_folders(&self, steps: &Steps, result: &mut api::Restored) {
        for (path, mtime_ns) in &steps.folder_times {
            let dated = self.files.metadata(path).and_then(|mut metadata| {
                metadata.mtime_ns = *mtime_ns;
                self.files.write(path, Source::Present, &metadata, Replacing::Anything)
            });
            let problem = match dated {
                Ok(applied) => api::Inexact::problem_of(applied),
                // The result already names a folder that could not be made, or that a program has removed.
                Err(error) if error.errno() == rustix::io::Errno::NOENT => None,
                Err(_) => Some(api::Inexact::TIME),
            };
            result.inexact.extend(problem.map(|problem| self.inexact(path, problem)));
        }
    }

    fn take(&self, step: &Step, steps: &Steps, meter: &Meter) -> Result<Applied> {
        let taken = match step {
            Step::RecordRemoval(path) => self.files.record_removal(path),
            Step::Remove(old) => self.files.remove(old),
            Step::Move(file, to) | Step::MoveToReplace(file, to) => self.files.rename(file, to),
            Step::Write(write) => return self.write(write, steps, meter),
        };
        Ok(taken.map(|()| Applied::default())?)
    }

    fn write(&self, step: &Write, steps: &Steps, meter: &Meter) -> Result<Applied> {
        let Write { path, what, rights, present, follows_move } = step;
        let mut metadata = rights.metadata.clone();
        if let Some((folder, _)) = path.split_last().filter(|_| rights.inherits_owner) {
            let parent = self.files.metadata(&folder)?;
            (metadata.uid, metadata.gid) = (parent.uid, parent.gid);
        }
        let mut mark = Mark::None;
        if let What::Leaf(wanted) = what {
            let marks = Marks::of(&self.history.ledger, &self.then.id);
            marks.note_origin(&wanted.entry, &tree_path(path)?)?;
            mark = marks.mark(&wanted.entry)?;
        }
        let files = self.files.marked(mark);
        let replacing = || if *follows_move { Replacing::Anything } else { present.as_ref().into() };
        let write = |source: Source<'_>| files.write(path, source, &metadata, replacing()).map_err(Error::from);

        let wanted = match what {
            What::Link(other, blake3) => return write(Source::Link(other, *blake3)),
            What::Folder => return write(Source::Folder),
            What::Special(special) => return write(Source::Special(special)),
            What::Metadata => return write(Source::Present),
            What::Leaf(wanted) => wanted,
        };
        if let Some(Content::Symlink { target }) = content_of(&wanted.entry) {
            return write(Source::Symlink(target));
        }

        if let Some((size, blake3)) = wanted.entry.hashed() {
            // Another path would have to find the content again.
            if !steps.is_repeated(&blake3)
                && let Some(applied) = files.move_back(path, (size, blake3), &metadata, replacing())?
            {
                meter.add(0, size);
                return Ok(applied);
            }
            self.protection.make_room(&self.history.versions, size)?;
        }

        let source = match wanted.entry.hashed().and_then(|(_, blake3)| steps.sources.get(&blake3)) {
            Some(source) => source.clone(),
            None => self.then.open_stored(self.history, wanted)?,
        };
        let mut content = Metered { content: source.reader(), meter, failure: None };
        let written = write(Source::Bytes(&mut content));
        written.map_err(|error| content.failure.unwrap_or(error))
    }
}
