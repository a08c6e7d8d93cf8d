//! `restore`: brings a file or folder back as it was, by ordinary changes. So it can be repeated and undone.
//!
//! `compare` finds the differences, `plan` refuses what would fail or lose bytes, and `steps` makes the changes. All of them work
//! with stored paths and contents. `recheck` finds what others have changed meanwhile. `export` sends a tree to a client instead.

mod access;
mod account;
mod compare;
mod export;
mod footprint;
mod journals;
mod links;
mod moment;
mod moves;
mod parents;
mod plan;
mod recheck;
mod steps;
mod workers;

pub use export::Export;

use super::{History, PastFound, PastTree, Scope, is_unhashed, mass_changes};
use crate::access::{Action, Caller, Disk};
use crate::buckets::open_bucket::OpenBucket;
use crate::buckets::replaced::Replaced;
use crate::buckets::rights::RightsAt;
use crate::buckets::rights::source::Sources;
use crate::buckets::snapshots;
use crate::exclusions::Exclusions;
use crate::ledger_paths::tree_path;
use crate::repositories::Protection;
use compare::Place;
use footprint::{Footprint, Selection};
use plan::Plan;
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, is_below};
use wizefs_api::{self as api, RestoreLine};
use wizefs_fs::cipher::is_carrier;
use wizefs_fs::sealed::KEY_FILE;
use wizefs_fs::{AnyBucket, BucketPath, FoundKind, Purpose, Restoring};
use wizefs_ledger::{BucketId, Content, Entry};
use workers::Meter;

const OTHERS_DELETED: &str = "it has had other files, which restore --deleted brings back";

/// Gets the lines of a restore. It breaks if nobody reads them any more.
pub type Report<'a> = &'a mut dyn FnMut(RestoreLine) -> ControlFlow<()>;

/// A request to bring something back.
pub struct Restore<'a> {
    pub history: &'a History,
    pub caller: &'a Caller,
    pub name: &'a BucketName,
    pub path: &'a BucketPath,
    pub query: &'a api::RestoreQuery,
    /// With `deleted`: the files that are wanted. If there are none, that is all.
    pub chosen: &'a [BucketPath],
}

/// A restore that has its moment and its open bucket.
struct Job<'a> {
    history: &'a History,
    caller: &'a Caller,
    query: &'a api::RestoreQuery,
    protection: &'a Protection,
    then: PastTree,
    /// The bucket before the first step, to which an undo goes back.
    now: PastTree,
    stored: AnyBucket,
    disk: Disk,
    files: Restoring,
    rights: RightsAt,
    sources: Sources,
    /// The path of the request, or the folder above it if a deleted file comes back beside it.
    path: BucketPath,
    /// With `by`, `deleted` or `undo`, it takes the place of `then`.
    footprint: Option<Footprint>,
    /// What stays as it is.
    exclusions: Exclusions,
    /// Whether unrecorded bytes can still become versions before the first step.
    may_keep: bool,
}

impl Restore<'_> {
    /// Bring the path back, and make the changes final if that is possible.
    ///
    /// # Errors
    /// Before anything is changed, unless it is forced: [`Kind::NotKept`], [`Kind::Busy`], and [`Kind::FileExists`] for bytes that
    /// would be lost. The hint of a later failure says how to undo what was done.
    pub fn run(&self, report: Report<'_>) -> Result<api::Restored> {
        let name = self.name;
        self.history.copy_progress.wait_until_writable(name)?;
        self.history.access.check_access(self.caller, name, self.path, Action::Look)?;
        let bucket = self.history.buckets.bucket(name).map_err(|error| match error.kind {
            Kind::BucketUnknown => error.hint("--to DIR restores the files of a deleted bucket, if they are kept"),
            _ => error,
        })?;
        let protection = self.history.repositories.protect_for_restore(&bucket.id);
        let mut progress = |progress| report(RestoreLine::Progress { progress, plan: None });
        let then = self.tree(&mut progress)?;
        expect_same_bucket(&then, &bucket.id)?;

        let (mut job, mut fs) = self.job(&bucket, &protection, then, true, &mut progress)?;
        let (mut plan, mut top) =
            Meter::watch(&self.history.runner, &mut progress, |meter| job.plan_for(&job.path, meter))?;
        if !plan.to_keep.is_empty() && !self.query.dry_run {
            job.keep_unrecorded(&plan.to_keep);
            drop(fs);
            (job, fs) = self.job(&bucket, &protection, job.then, false, &mut progress)?;
            (plan, top) = Meter::watch(&self.history.runner, &mut progress, |meter| job.plan_for(&job.path, meter))?;
        }
        // Getting files back is the way out of a disk that ransomware has filled.
        let _reserve = job.files.use_reserve();
        let mut result = job.result_before(&plan, &top);
        self.describe_top(&job.then, Some(&job.now), &mut result)?;
        let mut planned = result.clone();
        plan.steps.all().for_each(|step| job.count(step, &mut planned));
        if self.query.dry_run {
            return Ok(api::Restored { plan_id: Some(plan.id()), ..planned });
        }
        if plan.steps.all().next().is_none() {
            job.date_folders(&plan.steps, &mut planned);
            drop(fs);
            return self.finish(&job, &mut planned, &mut progress).map(|()| planned);
        }
        let saved = Replaced::new(&self.history.buckets, name)?;
        let only_copies = &plan.steps.only_copies;
        only_copies.iter().try_for_each(|path| saved.save(&job.stored, path)).inspect_err(|_| saved.discard())?;
        let mark = api::Beginning::after(&job.now.moment).mark();
        (planned.undo, result.undo) = (Some(mark), Some(mark));
        let undo = planned.undo_hint().unwrap_or_default();
        tracing::info!(bucket = %name, at = job.then.moment.at, undo = mark, "restoring");
        let plan_line = api::RestorePlan { bytes: plan.steps.all().map(steps::Step::bytes).sum(), result: planned };
        let progress = api::Progress { files: 0, bytes: 0 };
        if report(RestoreLine::Progress { progress, plan: Some(Box::new(plan_line)) }).is_break() {
            saved.discard();
            return Err(workers::stopped());
        }
        let mut progress = |progress| report(RestoreLine::Progress { progress, plan: None });
        let (taken, finished) = mass_changes::exempting(self.history, name, || {
            let _marked = crate::chain::attribution::restoring_after(mark).act();
            let taken = Meter::watch(&self.history.runner, &mut progress, |meter| {
                job.take_all(&plan.steps, meter, &mut result)
            });
            drop(fs);
            (taken, self.finish(&job, &mut result, &mut progress))
        });
        if taken.is_ok() && finished.is_ok() && result.skipped.len() == plan.skipped.len() {
            saved.discard();
        }
        let saved = saved.folder().map(|folder| format!("; the contents that only replaced files had are in {folder}"));
        let with_saved = |problem: String| problem + saved.as_deref().unwrap_or_default();
        taken.and(finished).map_err(|error| Error { message: with_saved(error.message), ..error }.hint(undo))?;
        if let Some(first) = result.skipped.first_mut() {
            first.problem = with_saved(std::mem::take(&mut first.problem));
        }
        self.history.buckets.forget_findings(name, &job.put_right(&plan, &result));
        Ok(result)
    }

    /// Record the present state, to which an undo goes back. The bucket stays open while the second result lives.
    fn job<'j>(
        &'j self,
        bucket: &'j OpenBucket,
        protection: &'j Protection,
        then: PastTree,
        may_keep: bool,
        progress: &mut dyn FnMut(api::Progress) -> ControlFlow<()>,
    ) -> Result<(Job<'j>, impl Sized + use<'j>)> {
        let Restore { history, name, .. } = *self;
        if let Scope::Snapshot = self.scope(bucket) {
            // An undo needs the present owners and ACLs.
            snapshots::request(&history.buckets, Some(name));
        }
        let now = PastTree::at(history, self.caller, (name, self.scope(bucket)), "now", progress)?;

        let fs = bucket.fs()?;
        let files = Restoring::of(&fs).map_err(|error| Error::cannot("restore", name, self.path, error))?;
        let footprint = self.footprint((&then, &now), (&fs.stored(), &files))?;
        let mut beside = footprint.iter().flat_map(|footprint| &footprint.beside);
        let path = match self.path.split_last() {
            Some((folder, _)) if beside.any(|path| !is_below(path, self.path)) => folder,
            _ => self.path.clone(),
        };
        let job = Job {
            history,
            caller: self.caller,
            query: self.query,
            protection,
            rights: then.rights(&history.buckets)?,
            sources: Sources::default(),
            exclusions: self.exclusions(&then)?,
            path,
            then,
            now,
            stored: fs.stored(),
            disk: Disk::of(&fs),
            files,
            footprint,
            may_keep,
        };
        Ok((job, fs))
    }

    /// None apply to a restore of an excluded path, of files that were deleted before their exclusion, or to an undo.
    fn exclusions(&self, then: &PastTree) -> Result<Exclusions> {
        let exclusions = then.exclusions(&self.history.ledger)?;
        if exclusions.last_change().is_none() {
            return Ok(exclusions);
        }
        let is_folder = then.find(&self.history.ledger, self.path)?.is_some_and(|top| top.entry.is_directory());
        let is_named = exclusions.covered_then_or_now(then.end, then.stored_path(self.path)?.as_bytes(), is_folder);
        Ok(if is_named || self.query.deleted || self.query.undo.is_some() { Exclusions::default() } else { exclusions })
    }

    /// What is recorded before and after the steps. Only a restore of the whole bucket waits for all open files. An archive has
    /// no large ones, and is written by a sync.
    fn scope(&self, bucket: &OpenBucket) -> Scope<'_> {
        match self.query.deleted || self.query.undo.is_some() {
            _ if bucket.is_archive() => Scope::Snapshot,
            true => Scope::Saves(self.path),
            false => Scope::of(self.path),
        }
    }

    fn footprint(
        &self,
        (then, now): (&PastTree, &PastTree),
        (disk, files): (&AnyBucket, &Restoring),
    ) -> Result<Option<Footprint>> {
        let Restore { history, path, query, .. } = *self;
        if let Some(account) = &query.by {
            return Footprint::of(history, account, then, now).map(Some);
        }
        if let Some(mark) = query.undo {
            let top_folder = files.metadata(&BucketPath::ROOT)?;
            return Footprint::of_restore(history, (then, now), (api::Beginning::of(mark), path), &top_folder)
                .map(Some);
        }
        if !query.deleted {
            return Ok(None);
        }

        let selection = match &query.group {
            Some(digits) => Selection::Group(digits),
            None if query.last => Selection::Newest,
            None if self.chosen.is_empty() => Selection::All,
            None => Selection::Paths(self.chosen),
        };
        let since = if query.at.is_some() { then.end } else { 0 };
        Footprint::of_deleted(history, (now, disk), (path, selection), since).map(Some)
    }

    /// Make the changes final, and add those of other programs to `result`.
    fn finish(
        &self,
        job: &Job<'_>,
        result: &mut api::Restored,
        progress: &mut dyn FnMut(api::Progress) -> ControlFlow<()>,
    ) -> Result<()> {
        job.stored.request_snapshot();
        let Restore { history, name, .. } = *self;
        let synced = match self.scope(&*history.buckets.bucket(name)?) {
            Scope::Snapshot if history.chain.is_stalled() => history.files.sync_unsealed(name).map(drop),
            Scope::Snapshot => history.files.sync(Some(name), false).map(drop),
            Scope::Saves(_) if history.chain.is_stalled() => Ok(()),
            Scope::Saves(_) => history.files.sync_path(name, &job.path),
        };
        // The result says what is not final.
        synced.or_else(|error| if error.kind == Kind::NotFinal { Ok(()) } else { Err(error) })?;

        let after = PastTree::at(history, self.caller, (name, Scope::Saves(&job.path)), "now", progress)?;
        result.is_pending = after.moment.is_pending;
        job.recheck(&job.path, &after, result)
    }

    /// Say whether the path was a folder, a file in the middle of a save, or a database with a journal.
    fn describe_top(&self, then: &PastTree, now: Option<&PastTree>, result: &mut api::Restored) -> Result<()> {
        result.former_path = then.former_name().map(|path| (&path).into());
        if self.query.deleted || self.query.undo.is_some() {
            return Ok(());
        }
        if self.query.by.is_none() {
            result.other_path = then.other_path(&self.history.ledger, self.path)?.map(|path| (&path).into());
        }
        if let Some(top) = then.find(&self.history.ledger, self.path)? {
            result.is_folder = top.entry.is_directory();
            if !result.is_folder {
                result.journals =
                    journals::of_file(&self.history.ledger, then, now.filter(|_| !top.was_open), self.path)?;
            }
            if result.is_folder && self.query.at.is_none() && then.lacks_deleted(self.history, self.path)? {
                result.inexact.push(api::Inexact { path: self.path.into(), problem: OTHERS_DELETED.to_owned() });
            }
            if !top.was_open && then.is_partial(&self.history.ledger, &top)? {
                result.were_open.push(self.path.into());
            }
        }
        Ok(())
    }
}

impl Job<'_> {
    /// Make foreign versions of these files.
    fn keep_unrecorded(&self, paths: &[BucketPath]) {
        for path in paths {
            if let Err(error) =
                self.stored.examine(path, Purpose::Check).and_then(|()| self.stored.examine(path, Purpose::Keep))
            {
                // The next plan refuses to give up its bytes.
                tracing::debug!(%path, %error, "a file cannot become a version");
            }
        }
    }

    /// What a path should have. `None` if the restore leaves it alone.
    fn wanted_at(&self, path: &BucketPath) -> Result<Option<Option<PastFound>>> {
        match &self.footprint {
            Some(footprint) => Ok(footprint.wanted.get(self.then.stored_path(path)?.as_bytes()).cloned()),
            None => self.then.find(&self.history.ledger, path).map(Some),
        }
    }

    /// Make the plan for `path`, or refuse. Also returns the highest path that the plan changes.
    fn plan_for(&self, path: &BucketPath, meter: &Meter) -> Result<(Plan, BucketPath)> {
        let stored = self.then.stored_path(path)?;
        let mut left_out: Vec<(BucketPath, Error)> = Vec::new();
        for stored in self.footprint.iter().flat_map(|footprint| &footprint.of_namesakes) {
            let why = "it was in a deleted folder of the same name; restore it by its own path if it belongs here";
            left_out.push((wizefs_api::name::bucket_path(stored.as_bytes())?, Error::new(Kind::FileExists, why)));
        }

        let Some(wanted) = self.wanted_at(path)? else {
            return Ok((Plan { skipped: left_out, ..Plan::default() }, path.clone()));
        };
        let wanted =
            wanted.map(|found| self.then.with_last_attributes(&self.history.ledger, path, found)).transpose()?;
        let place = self.place(stored.as_bytes(), wanted)?;
        let mut missing = Vec::new();
        let top = match (&place.wanted, place.path.split_last()) {
            (None, _) if place.found.is_none() || !self.query.delete => {
                let error = self.then.missing(path);
                return Err(if place.found.is_some() { error.hint("--delete removes it") } else { error });
            }
            (None, Some((folder, _))) if is_long_name_folder(&self.then, &folder) => {
                self.place(folder.as_bytes(), None)?
            }
            (None, _) => place,
            (Some(_), _) => {
                missing = self.missing_folders(&place.path)?;
                place
            }
        };
        // A part of a long name is no path for a user.
        let is_named = |folder: &&Place| !is_long_name_folder(&self.then, &folder.path);
        let highest = missing.iter().find(is_named).map_or_else(|| path.clone(), |folder| self.opened(&folder.path));
        let mut differences: Vec<_> =
            missing.into_iter().filter_map(|place| self.examine(place, None, meter)).collect();
        differences.iter_mut().for_each(|folder| folder.specials.clear());
        let (below, excluded) = self.compare(top, meter)?;
        differences.extend(below);
        self.keep_private(&mut differences)?;
        let differences = self.limit_to_caller(differences)?;
        let mut plan = self.plan(differences, path.is_root(), meter)?;
        plan.journals.extend(self.footprint.iter().flat_map(|footprint| &footprint.unfit_journals).map(Into::into));
        plan.skipped.extend(left_out);
        plan.excluded = excluded;
        self.refuse_unless_forced(&plan)?;
        Ok((plan, highest))
    }

    /// The folders above a stored path that must be made for it, from the highest one on.
    fn missing_folders(&self, path: &BucketPath) -> Result<Vec<Place>> {
        let mut missing = Vec::new();
        let folder_of = |path: &BucketPath| path.split_last().map(|(folder, _)| folder);
        for folder in std::iter::successors(folder_of(path), folder_of) {
            let stored_path = tree_path(&folder)?;
            // A version says nothing about its folders. They may have had other names and permissions then.
            let is_in_moment = self.then.put_path.is_none()
                && self.then.entry(&self.history.ledger, &stored_path)?.is_some_and(|entry| entry.is_directory());
            let tree = if is_in_moment { &self.then } else { &self.now };
            let place = self.place(folder.as_bytes(), Some(tree.last_folder(&self.history.ledger, stored_path)?))?;
            match &place.found {
                None => missing.push(place),
                Some(found) if found.kind == FoundKind::Directory => break,
                Some(_) => {
                    let error = Error::new(Kind::NotAFile, format!("{} is not a folder now", self.shown(&folder)));
                    return Err(error.hint("restore that path with --delete, or use --to DIR"));
                }
            }
        }
        missing.reverse();
        Ok(missing)
    }

    fn refuse_unless_forced(&self, plan: &Plan) -> Result<()> {
        if self.query.plan_id.as_ref().is_some_and(|id| *id != plan.id()) {
            let error = Error::new(Kind::Busy, "nothing was restored, because other files have changed since the plan");
            return Err(error.hint("try again, to see the new plan"));
        }
        if let Some((_, lost)) = plan.lost.first().filter(|_| self.query.force && !self.caller.is_owner()) {
            let text = format!("only the owner can force this restore, because it destroys bytes: {}", lost.message);
            return Err(Error::new(Kind::Unauthorised, text));
        }
        // Deleted files are independent of each other, and an old history always lacks some.
        let skipped = plan.skipped.iter().filter(|_| !self.query.deleted);
        let problems = skipped.chain(&plan.lost).filter(|_| !self.query.force);
        refuse(problems.map(|(path, error)| (self.shown(path), error.clone())).collect())
    }

    fn opened(&self, stored: &BucketPath) -> BucketPath {
        self.then.keys.as_ref().map_or_else(|| stored.clone(), |keys| keys.opened_path(stored))
    }

    /// `ORIGIN/PATH` of a stored path.
    fn shown(&self, stored: &BucketPath) -> String {
        format!("{}/{}", self.then.name, self.opened(stored))
    }

    fn skipped(&self, stored: &BucketPath, error: &Error) -> api::Skipped {
        api::Skipped::new(&self.opened(stored), error)
    }

    fn inexact(&self, stored: &BucketPath, problem: &str) -> api::Inexact {
        api::Inexact { path: (&self.opened(stored)).into(), problem: problem.to_owned() }
    }

    /// The result without any step. `top` is the highest path that the plan changes.
    fn result_before(&self, plan: &Plan, top: &BucketPath) -> api::Restored {
        let of_others = self.footprint.iter().flat_map(|footprint| &footprint.of_others);
        // They may be in folders that an account cannot read.
        let of_others = of_others
            .filter(|_| !self.caller.has_account())
            .flat_map(|path| BucketPath::new(&path[..]))
            .map(|path| self.opened(&path));
        let of_others = of_others.collect::<std::collections::BTreeSet<_>>().into_iter();
        api::Restored {
            newer: plan.newer,
            special: plan.special,
            excluded: plan.excluded,
            of_others: of_others.filter(|path| path == top || is_below(path, top)).map(|path| (&path).into()).collect(),
            lost: plan.lost.len() as u64,
            lost_paths: plan.lost.iter().map(|(path, _)| (&self.opened(path)).into()).collect(),
            not_undone: plan.unrecorded.len() as u64,
            skipped: plan.skipped.iter().map(|(path, error)| self.skipped(path, error)).collect(),
            were_open: plan.were_open.iter().map(|path| (&self.opened(path)).into()).collect(),
            foreign: plan.were_foreign.iter().map(|path| (&self.opened(path)).into()).collect(),
            inexact: plan.doubts.iter().map(|(path, doubt)| self.inexact(path, doubt)).collect(),
            journals: plan.journals.clone(),
            other_access: plan.other_access.iter().map(|path| (&self.opened(path)).into()).collect(),
            beside: self.footprint.iter().flat_map(|footprint| &footprint.beside).map(Into::into).collect(),
            undo_path: top.into(),
            ..empty_result(&self.then, self.query)
        }
    }

    /// The paths that differed from the ledger, and do not any more.
    fn put_right(&self, plan: &Plan, result: &api::Restored) -> Vec<api::WirePath> {
        let changed = plan
            .steps
            .all()
            .map(steps::Step::path)
            .filter(|path| plan.unrecorded.contains(path) || plan.foreign.contains(path));
        let skipped: std::collections::HashSet<_> = result.skipped.iter().map(|it| it.path.bytes()).collect();
        let opened = changed.map(|path| self.opened(path));
        opened.filter(|path| !skipped.contains(path.as_bytes())).map(|path| (&path).into()).collect()
    }
}

fn expect_same_bucket(then: &PastTree, id: &BucketId) -> Result<()> {
    let name = &then.name;
    if then.id != *id {
        let error = Error::new(Kind::Refused, format!("at that time, {name} was another bucket, which was deleted"));
        return Err(error.hint("--to DIR writes its files into a folder"));
    }
    Ok(())
}

fn empty_result(then: &PastTree, query: &api::RestoreQuery) -> api::Restored {
    api::Restored {
        decrypted: false,
        v: api::V,
        bucket: then.name.clone(),
        block: then.moment.block,
        moment: then.moment.clone(),
        restored: 0,
        removed: 0,
        folders: 0,
        newer: 0,
        special: 0,
        excluded: 0,
        of_others: Vec::new(),
        beside: Vec::new(),
        lost: 0,
        lost_paths: Vec::new(),
        skipped: Vec::new(),
        were_open: Vec::new(),
        foreign: Vec::new(),
        inexact: Vec::new(),
        journals: Vec::new(),
        other_access: Vec::new(),
        is_folder: false,
        former_path: None,
        other_path: None,
        is_pending: false,
        undo: None,
        undo_by: query
            .by
            .as_ref()
            .and_then(|_| crate::chain::attribution::describe_client(then.caller.actor()).account()),
        undo_path: (&BucketPath::ROOT).into(),
        not_undone: 0,
        dry_run: query.dry_run,
        plan_id: None,
    }
}

/// Refuse a restore that has these problems, each with its `ORIGIN/PATH`.
fn refuse(problems: Vec<(String, Error)>) -> Result<()> {
    let Some((_, first)) = problems.iter().min_by_key(|(_, error)| api::Skipped::rank(error.kind)) else {
        return Ok(());
    };
    let hint = match first.kind {
        Kind::NotKept if first.hint.is_none() => Some("--force restores the rest".to_owned()),
        Kind::Busy => Some("close the programs that use them, or skip these files with --force".to_owned()),
        Kind::FileExists => {
            Some("--to DIR restores into another folder, and --force gives these bytes up for good".to_owned())
        }
        Kind::Failed => Some("--force skips these paths".to_owned()),
        _ => first.hint.clone(),
    };
    // Bytes that --force would give up must not hide behind many other problems.
    let lost = problems.iter().filter(|(_, error)| error.kind == Kind::FileExists).count();
    let hint = match hint {
        Some(hint) if lost > 0 && first.kind != Kind::FileExists => {
            Some(format!("{hint}; --force also gives up bytes that are not kept, in {lost} of the paths"))
        }
        hint => hint,
    };
    let mut sorted: Vec<_> = problems.iter().collect();
    sorted.sort_by_key(|(_, error)| api::Skipped::rank(error.kind));
    let named: Vec<_> = sorted.iter().map(|(path, error)| format!("{path}: {error}")).collect();
    Err(Error {
        hint,
        ..Error::new(first.kind, format!("nothing was restored: {}", wizefs_api::error::listed(&named)))
    })
}

/// Why the content of a file cannot be read on this machine.
fn unavailable(history: &History, then: &PastTree, wanted: &PastFound) -> Result<Option<Error>> {
    Ok(match content_of(&wanted.entry) {
        _ if is_unhashed(&wanted.entry) => {
            Some(Error::new(Kind::NotKept, "only its size was recorded then").without_hint())
        }
        Some(Content::File { .. }) if !then.has_content(history, wanted)? => {
            match then.fetch(&*history.content_source, wanted) {
                Ok(true) => None,
                Ok(false) => Some(then.lacking(history, "its content of that moment")),
                Err(failed_transfer) => Some(failed_transfer),
            }
        }
        _ => None,
    })
}

fn content_of(entry: &Entry) -> Option<&Content> {
    entry.leaf().map(|leaf| &leaf.content)
}

/// An old key file would bring back an old passphrase.
fn is_key_file(tree: &PastTree, stored: &BucketPath) -> bool {
    tree.keys.is_some() && stored.as_bytes() == KEY_FILE.as_bytes()
}

/// Whether a stored path is the folder that has the first part of a long encrypted name.
fn is_long_name_folder(tree: &PastTree, stored: &BucketPath) -> bool {
    tree.keys.is_some() && stored.components().last().is_some_and(|name| is_carrier(name.as_bytes()))
}
