//! Decides what to do about each difference, and finds out beforehand what would fail or be lost.

use super::access::NewPaths;
use super::compare::Difference;
use super::links::{Links, Sharing};
use super::steps::{Step, Steps, What};
use super::workers::Meter;
use super::{Job, content_of, is_long_name_folder, journals, unavailable};
use crate::buckets::rights::Rights;
use crate::chain::marks::is_foreign;
use crate::history::{PastFound, is_unhashed};
use crate::ledger_paths::tree_path;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::is_below;
use wizefs_fs::{BucketPath, FoundKind, FsError, Observed};
use wizefs_ledger::Entry;
use wizefs_runner::parallel::in_parallel;

/// The size and the BLAKE3 of a stored content.
pub(super) type Stored = (u64, [u8; 32]);
/// What a file keeps when it is moved: its content, its mode, its time, and whether it is foreign.
type Identity = (Stored, u32, i64, bool);

/// What a restore will do.
#[derive(Default)]
pub(super) struct Plan {
    pub(super) steps: Steps,
    /// The paths that stay as they are, with all below them, and why.
    pub(super) skipped: Vec<(BucketPath, Error)>,
    /// The paths whose bytes would be gone for good, and why.
    pub(super) lost: Vec<(BucketPath, Error)>,
    /// The paths that are not on the disk as they are recorded. No undo puts them back.
    pub(super) unrecorded: BTreeSet<BucketPath>,
    /// The paths whose foreign contents are replaced or removed.
    pub(super) foreign: BTreeSet<BucketPath>,
    /// The files whose unrecorded bytes must become versions first.
    pub(super) to_keep: Vec<BucketPath>,
    pub(super) were_open: Vec<BucketPath>,
    pub(super) were_foreign: Vec<BucketPath>,
    /// The entries whose rights are not all known.
    pub(super) doubts: Vec<(BucketPath, &'static str)>,
    /// The entries that get another owner, group or ACL, or more permissions for others.
    pub(super) other_access: Vec<BucketPath>,
    /// Journals that do not fit their databases, by their decrypted paths.
    pub(super) journals: Vec<api::WirePath>,
    pub(super) newer: u64,
    /// The number of pipes, sockets and devices that stay.
    pub(super) special: u64,
    pub(super) excluded: u64,
}

impl Plan {
    /// A hash of the paths that are changed, and of those whose bytes are given up.
    pub(super) fn id(&self) -> String {
        let changed: BTreeSet<&BucketPath> = self.steps.all().map(Step::path).collect();
        let lost: BTreeSet<&BucketPath> = self.lost.iter().map(|(path, _)| path).collect();
        let mut hasher = blake3::Hasher::new();
        for (class, paths) in [(b'c', changed), (b'l', lost)] {
            for path in paths {
                hasher.update(&[class]).update(path.as_bytes()).update(&[0]);
            }
        }
        api::hex(&hasher.finalize().as_bytes()[..16])
    }
}

struct Planner<'a> {
    job: &'a Job<'a>,
    plan: Plan,
    /// Files that would be removed, by the path to which they go back instead.
    moves: BTreeMap<BucketPath, Difference>,
    /// The recorded contents that the steps replace or remove.
    replaced: BTreeMap<Stored, Vec<BucketPath>>,
    /// The last folder that is removed with all in it.
    removed_folder: Option<BucketPath>,
    links: Links,
    new_paths: NewPaths,
    /// The pipes and devices that are wanted.
    specials: BTreeSet<BucketPath>,
}

fn identity(entry: &Entry) -> Option<Identity> {
    let leaf = entry.leaf()?;
    Some((entry.hashed()?, leaf.mode, leaf.mtime_ns, is_foreign(entry)))
}

fn not_kept(why: &str) -> Error {
    Error::new(Kind::FileExists, why)
}

/// Take the files out of `differences` that were only moved. No name of such a move waits for another step.
fn take_moves(job: &Job<'_>, differences: Vec<Difference>) -> (Vec<Difference>, BTreeMap<BucketPath, Difference>) {
    let mut free = BTreeMap::<Identity, Vec<(BucketPath, Rights)>>::new();
    for it in differences.iter().rev().filter(|it| it.present.is_none() && it.problem.is_none()) {
        if let Some(identity) = it.wanted.as_ref().and_then(|wanted| identity(&wanted.entry)) {
            free.entry(identity).or_default().push((it.path.clone(), it.rights.clone()));
        }
    }
    let (mut rest, mut moves) = (Vec::new(), BTreeMap::new());
    for it in differences {
        let is_as_recorded = |identity: &Identity| {
            let is_at_rest = |file: &Observed| !file.is_written() && file.reported_blake3().is_some();
            it.has_recorded
                && it.present.as_ref().is_some_and(|file| is_at_rest(file) && file.found().mode == identity.1)
        };
        let identity = it.recorded.as_ref().filter(|_| it.wanted.is_none()).and_then(identity).filter(is_as_recorded);
        // A file with other rights, or with none that can be read, is written again.
        let fits = |(_, rights): &mut (BucketPath, Rights)| {
            let is_alone = !rights.has_links() && !it.present.as_ref().is_some_and(Observed::has_other_names);
            !rights.is_listed || (is_alone && job.files.metadata(&it.path).is_ok_and(|now| rights.are_met_by(&now)))
        };
        match identity.and_then(|identity| free.get_mut(&identity)?.pop_if(fits)) {
            Some((to, _)) => drop(moves.insert(to, it)),
            None => rest.push(it),
        }
    }
    (rest, moves)
}

impl Job<'_> {
    /// Make the plan for `differences`, in which each folder comes before what is in it.
    pub(super) fn plan(&self, differences: Vec<Difference>, is_whole: bool, meter: &Meter) -> Result<Plan> {
        // What programs have changed during the comparison must be in the ledger, so that it is noticed.
        self.stored.drain()?;
        let (differences, moves) =
            if self.query.delete { take_moves(self, differences) } else { (differences, BTreeMap::new()) };
        let mut planner = Planner {
            job: self,
            plan: Plan::default(),
            moves,
            replaced: BTreeMap::new(),
            removed_folder: None,
            links: Links::new(&differences, is_whole),
            new_paths: NewPaths::of(self, &differences)?,
            specials: BTreeSet::new(),
        };
        for it in differences {
            meter.check()?;
            if planner.plan.skipped.last().is_some_and(|(skipped, _)| is_below(&it.path, skipped)) {
                continue;
            }
            let path = it.path.clone();
            if let Err(problem) = planner.add(it) {
                planner.plan.skipped.push((path, problem));
            }
        }
        for (to, it) in std::mem::take(&mut planner.moves) {
            let why = format!("it cannot go back to {}", self.shown(&to));
            planner.plan.skipped.push((it.path, Error::new(Kind::Failed, why)));
        }
        planner.check_replaced(meter)?;
        self.move_documents(&mut planner.plan.steps)?;
        Ok(planner.plan)
    }
}

impl Planner<'_> {
    /// Plan the steps for one path. The error says why it must stay as it is.
    fn add(&mut self, mut it: Difference) -> Result<()> {
        if let Some(problem) = it.problem.take() {
            let stays = it.wanted.is_none() && !self.job.query.delete;
            self.plan.newer += u64::from(stays);
            // A lack of permission is no sign of a change outside wizefs.
            if problem.kind != Kind::Unauthorised {
                self.plan.unrecorded.insert(it.path);
            }
            return if stays { Ok(()) } else { Err(problem) };
        }
        let is_in_removed = self.removed_folder.as_ref().is_some_and(|folder| is_below(&it.path, folder));
        if it.kind() == Some(FoundKind::Special) && it.wanted.is_none() && !is_in_removed {
            // The ledger does not say since when a pipe or socket is there.
            it.present = None;
            self.plan.special += u64::from(!self.specials.contains(&it.path));
        }
        let is_written = it.present.as_ref().is_some_and(Observed::is_written);
        if !it.has_recorded && !is_written && (it.present.is_some() || it.recorded.is_some()) {
            self.plan.unrecorded.insert(it.path.clone());
        }
        let is_folder = |entry: &Entry| entry.is_directory();
        let wants_folder = it.wanted.as_ref().map(|wanted| is_folder(&wanted.entry));
        let is_gone =
            it.present.is_none() && it.recorded.is_some() && it.recorded.as_ref().map(is_folder) != wants_folder;
        let gone = (is_gone && (self.job.query.delete || it.wanted.is_some())).then(|| it.path.clone());
        let is_shown = !self.moves.contains_key(&it.path) && !is_long_name_folder(&self.job.then, &it.path);
        let doubt = it.rights.doubt.filter(|_| is_shown).map(|doubt| (it.path.clone(), doubt));
        let other_access = (is_shown && self.new_paths.changes_access(self.job, &it)?).then(|| it.path.clone());
        match it.wanted.take() {
            None if self.job.query.delete => self.remove(it)?,
            None => self.leave(&it)?,
            Some(wanted) if wanted.entry.is_directory() => {
                self.add_folder(Difference { wanted: Some(wanted), ..it })?
            }
            Some(wanted) => self.add_file(Difference { wanted: Some(wanted.clone()), ..it }, wanted)?,
        }
        self.plan.doubts.extend(doubt);
        self.plan.other_access.extend(other_access);
        self.plan.steps.clear_way.extend(gone.map(Step::RecordRemoval));
        Ok(())
    }

    fn leave(&mut self, it: &Difference) -> Result<()> {
        let Some(present) = it.present.as_ref().filter(|_| !is_long_name_folder(&self.job.then, &it.path)) else {
            return Ok(());
        };
        self.plan.newer += 1;

        let path = self.job.opened(&it.path);
        if present.found().size > 0 && journals::is_of_restored(&self.job.history.ledger, &self.job.then, &path)? {
            self.plan.journals.push((&path).into());
        }
        Ok(())
    }

    fn remove(&mut self, it: Difference) -> Result<()> {
        self.give_up(&it)?;
        let Some(present) = it.present else { return Ok(()) };
        if present.found().kind != FoundKind::Directory {
            self.plan.steps.remove_files.push(Step::Remove(present));
            return Ok(());
        }
        if self.removed_folder.as_ref().is_none_or(|folder| !is_below(&it.path, folder)) {
            self.removed_folder = Some(it.path);
        }
        self.plan.steps.remove_folders.push(Step::Remove(present));
        Ok(())
    }

    fn add_folder(&mut self, mut it: Difference) -> Result<()> {
        let step = |what| Step::write(it.path.clone(), what, it.rights.clone(), None);
        match &it.metadata {
            Some(present) if present.has_rights_of(&it.rights.metadata) => {}
            Some(_) => self.plan.steps.make_folders.push(step(What::Metadata)),
            None => {
                if it.present.is_some() {
                    self.expect_delete("it was a folder then, and a newer file is in its place")?;
                }
                self.give_up(&it)?;
                self.plan.steps.make_folders.push(step(What::Folder));
                self.plan.steps.clear_way.extend(it.present.take().map(Step::Remove));
            }
        }

        if it.rights.is_listed {
            self.plan.steps.folder_times.push((it.path.clone(), it.rights.metadata.mtime_ns));
        }
        self.add_specials(it)
    }

    fn add_specials(&mut self, folder: Difference) -> Result<()> {
        for (special, rights) in folder.specials {
            let path = folder.path.join(OsStr::from_bytes(&special.name)).map_err(FsError::from)?;
            self.specials.insert(path.clone());

            match self.job.stored.inspect(&path)? {
                Some(found) if found.kind == FoundKind::Special => {
                    if !self.job.files.metadata(&path)?.has_rights_of(&rights.metadata) {
                        let present = self.job.files.observe(found)?;
                        self.plan.steps.link.push(Step::write(path, What::Metadata, rights, Some(present)));
                    }
                }
                // It counts as a newer path.
                Some(_) if !self.job.query.delete => {}
                _ => self.plan.steps.link.push(Step::write(path, What::Special(special), rights, None)),
            }
        }
        Ok(())
    }

    fn add_file(&mut self, it: Difference, wanted: PastFound) -> Result<()> {
        let (path, was_open) = (it.path.clone(), wanted.was_open);
        let sharing = self.links.sharing(&it);
        let is_right = match sharing {
            Sharing::Own => it.has_right_content() && it.has_right_metadata(),
            Sharing::Done => true,
            Sharing::Split | Sharing::LinkTo(..) => false,
        };

        let was_foreign = is_foreign(&wanted.entry);
        if is_right || (was_open && self.is_still_unhashed(&it)?) {
            self.plan.unrecorded.remove(&path);
        } else if let Some(Difference { present: Some(file), path: from, recorded, .. }) = self.moves.remove(&path) {
            self.expect_unchanged(&from, recorded.as_ref(), &file)?;
            self.plan.steps.remove_files.push(Step::Move(file, path.clone()));
        } else {
            self.add_content(it, wanted, sharing)?;
        }
        self.plan.were_foreign.extend(was_foreign.then(|| path.clone()));
        if was_open {
            self.plan.journals.extend(journals::of_uncaptured(
                &self.job.history.ledger,
                &self.job.then,
                &self.job.opened(&path),
            )?);
            self.plan.were_open.push(path);
        }
        Ok(())
    }

    /// Whether a file has had no hashes from then until now, as one with too many holes. It must not give way to an earlier content.
    fn is_still_unhashed(&self, it: &Difference) -> Result<bool> {
        let (Some(recorded), Some(file)) = (&it.recorded, &it.present) else { return Ok(false) };
        let has_its_size = content_of(recorded).and_then(|content| content.file()) == Some((file.found().size, None));
        Ok(has_its_size
            && self.job.then.entry(&self.job.history.ledger, &tree_path(&it.path)?)?.as_ref() == Some(recorded))
    }

    fn add_content(&mut self, it: Difference, wanted: PastFound, sharing: Sharing) -> Result<()> {
        // Newer names of a file would get its old rights, too.
        let may_stay = |file: &&Observed| {
            (it.rights.has_links() || !file.has_other_names())
                && file.reported_blake3().is_some()
                && it.has_right_content()
        };
        if let (Some(file), Sharing::Own) = (it.present.as_ref().filter(may_stay), &sharing) {
            self.expect_unchanged(&it.path, it.recorded.as_ref(), file)?;
            self.plan.steps.put.push(Step::write(it.path, What::Metadata, it.rights, it.present));
            return Ok(());
        }
        if let Some(problem) = unavailable(self.job.history, &self.job.then, &wanted)? {
            return Err(problem);
        }
        if !matches!(sharing, Sharing::LinkTo(..)) {
            self.links.lead(&it);
            if self.links.has_names_outside(&it) {
                self.plan.doubts.push((it.path.clone(), "fewer hard links, because the other names are not restored"));
            }
        }
        let path = it.path.clone();
        let rights = it.rights.clone();
        let replaced = if it.kind() == Some(FoundKind::Directory) {
            self.expect_delete("it was a file then, and a newer folder is in its place")?;
            self.remove(it).map(|()| None)?
        } else {
            self.give_up(&it).map(|()| it.present)?
        };
        match sharing {
            Sharing::LinkTo(other, blake3) => {
                self.plan.steps.link.push(Step::write(path, What::Link(other, blake3), rights, replaced))
            }
            _ => self.plan.steps.put.push(Step::write(path, What::Leaf(Box::new(wanted)), rights, replaced)),
        }
        Ok(())
    }

    fn expect_delete(&self, why: &str) -> Result<()> {
        let hint = if self.job.query.deleted {
            "rename what is in its place"
        } else {
            "--delete removes what is newer, and --force skips this path"
        };
        let error = || Error::new(Kind::NotAFile, why).hint(hint);
        self.job.query.delete.then_some(()).ok_or_else(error)
    }

    /// Refuse a file that the block of the undo does not have as it is.
    fn expect_unchanged(&self, path: &BucketPath, recorded: Option<&Entry>, file: &Observed) -> Result<()> {
        if file.is_written() {
            return Err(Error::new(Kind::Busy, "it is being written"));
        }
        let newest = self.job.history.ledger.entry(&self.job.now.id, &tree_path(path)?)?;
        if newest.map(|entry| entry.txid) != recorded.map(|entry| entry.txid) {
            return Err(Error::new(Kind::Busy, "another program has just changed it"));
        }
        Ok(())
    }

    /// Note what happens to the bytes at a path that is replaced or removed.
    fn give_up(&mut self, it: &Difference) -> Result<()> {
        let Some(present) = it.present.as_ref().filter(|it| it.found().kind != FoundKind::Directory) else {
            return Ok(());
        };
        self.expect_unchanged(&it.path, it.recorded.as_ref(), present)?;
        if it.recorded.as_ref().is_some_and(is_foreign) {
            self.plan.foreign.insert(it.path.clone());
        }
        let why = match &it.recorded {
            _ if it.has_wanted => return Ok(()),
            Some(recorded) if it.has_recorded => {
                // The ledger itself has the target of a link.
                if let Some(stored) = recorded.hashed().filter(|(size, _)| *size > 0) {
                    self.replaced.entry(stored).or_default().push(it.path.clone());
                }
                return Ok(());
            }
            // The snapshot before the restore has it.
            _ if present.found().kind == FoundKind::Special && self.job.rights.exact().is_some() => return Ok(()),
            _ if present.found().kind == FoundKind::Special => "it is a special file, which is not kept",
            Some(recorded) if is_unhashed(recorded) => "only its size is recorded, so its present bytes are not kept",
            _ if self.can_keep(it) => {
                self.plan.unrecorded.remove(&it.path);
                self.plan.to_keep.push(it.path.clone());
                return Ok(());
            }
            Some(_) => "it is damaged or was changed outside wizefs, so its present bytes are not kept",
            None => "it did not come through wizefs, so its bytes are not kept",
        };
        self.plan.lost.push((it.path.clone(), not_kept(why)));
        Ok(())
    }

    /// Whether the unrecorded bytes at a path can become a foreign version.
    fn can_keep(&self, it: &Difference) -> bool {
        let Job { history, now, stored, may_keep, .. } = self.job;
        let is_stray = now.keys.is_some() && it.recorded.is_none();
        if !may_keep || is_stray || history.repositories.mode(&now.id) != api::VersionsMode::On {
            return false;
        }

        let Some(packs) = history.repositories.packs(&now.id) else { return false };
        // What cannot be read cannot be kept.
        it.kind() == Some(FoundKind::Symlink)
            || stored.open_file(&it.path).and_then(|file| packs.has_room_for_found(&file)).unwrap_or(false)
    }

    /// Read the replaced contents from the packs, because their index may point to damage.
    fn check_replaced(&mut self, meter: &Meter) -> Result<()> {
        let id = &self.job.now.id;
        let is_lacking = |content: Stored| {
            let read = || self.job.history.repositories.open(id, content.0, &content.1)?.check().map_err(Error::from);
            let read = meter
                .check()
                .and_then(|()| if self.job.history.repositories.is_in_store(id, content) { Ok(()) } else { read() });
            meter.add(0, content.0);
            read.is_err().then_some(content)
        };
        let lacking_of = |contents| in_parallel(contents, is_lacking).into_iter().flatten().collect::<Vec<_>>();
        let mut lacking: Vec<_> = self.replaced.keys().copied().collect();
        let mut why = "its present bytes would be gone, because this bucket keeps no replaced contents";
        if self.job.history.repositories.mode(id) == api::VersionsMode::On {
            lacking = lacking_of(lacking);
            let will_be_kept = |content: &Stored| {
                let keep = |path| {
                    meter.check().is_ok()
                        && self.job.history.repositories.keep_file(id, (&self.job.stored, path), *content)
                };
                self.replaced[content].iter().any(keep)
            };
            lacking.retain(|content| !will_be_kept(content));
            why = "its present bytes are not kept, because the packs have no room for them or are damaged";
        }
        for path in lacking.iter().flat_map(|content| &self.replaced[content]) {
            self.plan.unrecorded.insert(path.clone());
            self.plan.lost.push((path.clone(), not_kept(why)));
        }
        meter.check()?;
        if self.job.query.force { self.open_sources(&lacking) } else { Ok(()) }
    }

    /// Open the wanted contents that are among `lacking`, because their files may be replaced before they are read.
    fn open_sources(&mut self, lacking: &[Stored]) -> Result<()> {
        let Steps { put, sources, only_copies, .. } = &mut self.plan.steps;
        for step in put {
            if let Some(wanted) = step.leaf()
                && let Some(content) = wanted.entry.hashed()
                && lacking.binary_search(&content).is_ok()
            {
                sources.insert(content.1, self.job.then.open_stored(self.job.history, wanted)?);
                only_copies.extend(self.replaced[&content].first().cloned());
            }
        }
        Ok(())
    }
}
