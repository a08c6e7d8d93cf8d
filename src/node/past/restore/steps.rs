//! Carries out the steps of a plan. Each leaves a tree from which the same restore can continue.

use super::workers::Meter;
use super::{Job, content_of, is_long_name_folder};
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::node::copies::Copies;
use crate::node::errors;
use crate::node::past::PastFound;
use crate::parallel::in_parallel;
use std::collections::HashMap;
use std::io::{self, Read};
use wizefs_fs::{Attributes, BucketPath, FoundKind, FsError, Observed, Verified};
use wizefs_ledger::Content;

/// One change, at stored paths.
pub(super) enum Step {
    /// The ledger has something there that the disk lacks.
    RecordRemoval(BucketPath),
    Remove(Observed),
    MakeFolder(BucketPath, u32),
    SetFolderMode(BucketPath, u32),
    Move(Observed, BucketPath),
    SetAttributes(Observed, Attributes),
    /// A file or link, and what it replaces.
    Put(BucketPath, Box<PastFound>, Option<Observed>),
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
    /// Wanted contents that only a replaced file has, by their BLAKE3. They are opened before the first step.
    pub(super) sources: HashMap<[u8; 32], Verified>,
    /// Those files. They are saved until the last step, because an open file does not outlast a kill.
    pub(super) only_copies: Vec<BucketPath>,
}

impl Steps {
    /// The steps that are taken one after the other.
    fn of_names(&self) -> impl Iterator<Item = &Step> {
        self.clear_way
            .iter()
            .chain(&self.make_folders)
            .chain(&self.remove_files)
            .chain(self.remove_folders.iter().rev())
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &Step> {
        self.of_names().chain(&self.put)
    }
}

impl Step {
    pub(super) fn path(&self) -> &BucketPath {
        match self {
            Step::Remove(old) | Step::SetAttributes(old, _) => &old.found().path,
            Step::RecordRemoval(path) | Step::MakeFolder(path, _) | Step::SetFolderMode(path, _) => path,
            Step::Move(_, path) | Step::Put(path, ..) => path,
        }
    }

    /// The number of bytes that it writes.
    pub(super) fn bytes(&self) -> u64 {
        let Step::Put(_, wanted, _) = self else { return 0 };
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
        let unread = |error: io::Error| errors::fs(error.downcast::<FsError>().unwrap_or_else(FsError::from));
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
            Step::Remove(_) | Step::MakeFolder(..) | Step::SetFolderMode(..) => result.folders += u64::from(is_folder),
            Step::Move(..) | Step::SetAttributes(..) | Step::Put(..) => result.restored += 1,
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
            meter.add(u64::from(matches!(step, Step::Put(..) | Step::Move(..) | Step::SetAttributes(..))), 0);
            if taken.as_ref().is_err_and(is_fatal) {
                meter.stop();
            }
            taken
        };
        let mut outcomes: Vec<Result<()>> = steps.of_names().map(take).collect();
        outcomes.extend(in_parallel(steps.put.iter().collect(), take));
        for (step, outcome) in steps.all().zip(outcomes) {
            match outcome {
                Ok(()) => self.count(step, result),
                Err(error) if is_fatal(&error) => {
                    return Err(Error {
                        message: format!("cannot restore {}: {error}", self.shown(step.path())),
                        ..error
                    });
                }
                Err(error) => result.skipped.push(self.skipped(step.path(), &error)),
            }
        }
        meter.check()
    }

    fn take(&self, step: &Step, steps: &Steps, meter: &Meter) -> Result<()> {
        let taken = match step {
            Step::RecordRemoval(path) => self.files.record_removal(path),
            Step::Remove(old) => self.files.remove(old),
            Step::MakeFolder(path, mode) => self.files.make_dir(path, *mode),
            Step::SetFolderMode(path, mode) => self.files.set_dir_mode(path, *mode),
            Step::Move(file, to) => self.files.rename(file, to),
            Step::SetAttributes(file, attributes) => self.files.set_attributes(file, *attributes),
            Step::Put(path, wanted, replaced) => {
                let source = wanted.entry.hashed().and_then(|(_, blake3)| steps.sources.get(&blake3));
                return self.put(path, (wanted, source), replaced.as_ref(), meter);
            }
        };
        taken.map_err(errors::fs)
    }

    fn put(
        &self,
        path: &BucketPath,
        (wanted, source): (&PastFound, Option<&Verified>),
        replaced: Option<&Observed>,
        meter: &Meter,
    ) -> Result<()> {
        let attributes = Copies::of(self.node)
            .attributes_to_give(&wanted.entry)
            .ok_or_else(|| Error::new(Kind::Internal, "a folder is no file"))?;
        if let Some(Content::Symlink { target }) = content_of(&wanted.entry) {
            replaced.map_or(Ok(()), |old| self.files.remove(old)).map_err(errors::fs)?;
            return self.files.make_symlink(path, target, attributes).map_err(errors::fs);
        }
        let source = source.cloned().map_or_else(|| self.then.open_stored(self.node, wanted), Ok)?;
        let mut content = Metered { content: source.reader(), meter, failure: None };
        let stored = self.files.put(path, attributes, replaced, &mut content);
        stored.map_err(|error| content.failure.unwrap_or_else(|| errors::fs(error)))
    }
}
