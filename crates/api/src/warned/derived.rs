//! The warnings that follow from the fields of a reply.

use super::Warns;
use crate::name::BucketName;
use crate::warning::{self, Warning};
use crate::{
    AddressReply, ContentsErased, Difference, Exported, Forgotten, Handed, Inexact, Messages, Moment, Mounted,
    OffsiteAdded, OffsitePruned, OffsiteRemoved, PastFile, Proof, Published, Repaired, Rescued, Restored, Snapshot,
    Synced, WhyKept, WirePath,
};
use std::collections::BTreeMap;
use wizefs_ledger::{FileOp, ProofFile, Transaction};

fn shown(path: &WirePath) -> String {
    if path.text().is_empty() { "." } else { path.text() }.to_owned()
}

/// The warning about these paths, if there are any.
fn about(paths: &[WirePath], warn: fn(&[String]) -> Warning) -> Option<Warning> {
    (!paths.is_empty()).then(|| warn(&Vec::from_iter(paths.iter().map(shown))))
}

/// The warning about so many things, if there are any.
fn about_many(count: u64, warn: fn(u64) -> Warning) -> Option<Warning> {
    (count > 0).then(|| warn(count))
}

/// One warning for each kind of metadata that is missing.
fn of_inexact(all: &[Inexact]) -> Vec<Warning> {
    let mut paths: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for one in all {
        paths.entry(&one.problem).or_default().push(shown(&one.path));
    }
    paths.iter().map(|(problem, paths)| warning::metadata_inexact(problem, paths)).collect()
}

fn of_snapshot(snapshot: &Snapshot) -> Option<Warning> {
    snapshot.flaw().map(|flaw| warning::snapshot_incomplete(&snapshot.bucket, &flaw))
}

impl Moment {
    /// What anybody who looks at this moment should know.
    pub fn warnings(&self, bucket: &BucketName) -> Vec<Warning> {
        let warnings = [
            self.clock_jump.as_ref().map(|jump| warning::clock_went_back(bucket, &jump.from, &jump.to)),
            self.block_time.as_ref().map(|time| warning::dated_by_author(time)),
            self.may_hide_files.then(|| warning::changes_erased(bucket)),
            self.is_pending.then(warning::newest_not_final),
        ];
        warnings.into_iter().flatten().collect()
    }

    /// Whether the files of a whole folder fit together.
    fn warnings_of_folder(&self) -> impl Iterator<Item = Warning> {
        let mixed = match &self.snapshot {
            _ if self.is_earlier => Some(warning::earlier_snapshot(&self.time)),
            _ if self.has_existed => None,
            Some(snapshot) => Some(warning::between_snapshots(&snapshot.short())),
            None => Some(warning::not_a_snapshot()),
        };
        mixed.into_iter().chain(self.lacked_saves())
    }

    pub fn lacked_saves(&self) -> Option<Warning> {
        let lacks = self.lacks.as_ref()?;
        let paths = Vec::from_iter(lacks.paths.iter().map(shown));
        Some(warning::snapshot_lacks_saves(&crate::quantity::short(&lacks.at), lacks.count, &paths))
    }
}

impl PastFile {
    pub fn warnings(&self, path: &str) -> Vec<Warning> {
        let warnings = [
            self.was_open.then(|| warning::content_before_writing(&path)),
            self.is_partial.then(|| warning::content_unfinished(&path)),
            self.is_foreign.then(|| warning::version_foreign(&path)),
        ];
        warnings.into_iter().flatten().collect()
    }
}

impl Warns for Restored {
    fn warnings(&self) -> Vec<Warning> {
        let in_bucket = |path: &WirePath| format!("{}/{}", self.bucket, path.text());
        let mut warnings = self.moment.warnings(&self.bucket);
        if self.is_folder && self.undo_by.is_none() {
            warnings.extend(self.moment.warnings_of_folder());
        }
        warnings.extend(of_inexact(&self.inexact));

        let lacks_metadata = self.moment.snapshot.as_ref().is_some_and(|snapshot| snapshot.lacks_metadata);
        let lost_paths = Vec::from_iter(self.lost_paths.iter().map(shown));
        let not_undone = if self.changes() > 0 { self.not_undone.saturating_sub(self.lost) } else { 0 };
        let others = [
            self.other_path.as_ref().map(|path| warning::other_entry_then(&in_bucket(path))),
            self.former_path.as_ref().map(|path| warning::former_name(&in_bucket(path))),
            lacks_metadata.then(warning::metadata_not_kept),
            about(&self.foreign, warning::restored_foreign),
            about(&self.were_open, warning::restored_while_written),
            about(&self.journals, warning::journal_differs),
            about(&self.other_access, warning::later_access_undone),
            about(&self.of_others, warning::changed_since),
            about(&self.beside, warning::restored_beside),
            (self.lost > 0).then(|| warning::bytes_given_up(self.lost, &lost_paths)),
            about_many(not_undone, warning::undo_inexact),
            about_many(self.newer, warning::newer_left),
            about_many(self.excluded, warning::excluded_left),
            about_many(self.special, warning::special_left),
            (self.is_pending && !self.moment.is_pending).then(warning::newest_not_final),
        ];
        warnings.extend(others.into_iter().flatten());
        warnings
    }
}

impl Warns for Mounted {
    fn warnings(&self) -> Vec<Warning> {
        let mut warnings: Vec<Warning> = Vec::new();
        if let Some(moment) = &self.moment {
            warnings.extend(moment.warnings(&self.bucket));
            warnings.extend(moment.warnings_of_folder());
            warnings.extend(moment.snapshot.as_ref().and_then(of_snapshot));
        }
        if !self.bypassing.is_empty() {
            warnings.push(warning::mount_bypassed(&self.mountpoint.display(), &self.bypassing));
        }
        if self.keeps_root_out {
            warnings.push(warning::root_kept_out(&self.bucket, &self.mountpoint.display()));
        }
        warnings.extend(self.own_path.as_ref().map(|folder| warning::own_path_not_recorded(&self.bucket, folder)));
        warnings
    }
}

impl Warns for Synced {
    fn warnings(&self) -> Vec<Warning> {
        let mut warnings = Vec::from_iter(self.snapshots.iter().filter_map(of_snapshot));
        warnings.extend(self.not_kept.iter().map(|it| warning::versions_missing(&it.bucket, &it.message)));
        warnings.extend(self.dropped.iter().map(|it| warning::versions_dropped(&it.bucket, &it.dropped)));
        warnings.extend(self.not_recording.iter().map(|it| warning::not_recording(&it.bucket, &it.message)));
        warnings.extend(self.open_writers.iter().map(|path| warning::still_written(path)));
        warnings.extend(self.hashing.iter().map(|path| warning::still_hashed(path)));
        warnings
    }
}

impl Proof {
    /// The path that the proof shows, if the file was moved after its last save. The paths of an encrypted bucket show nothing.
    pub fn former_path(&self) -> Option<String> {
        let transaction = Transaction::from_bytes(&ProofFile::parse(self.proof.as_deref()?).ok()?.bytes).ok()?;
        let (FileOp::Put(put) | FileOp::Accept(put)) = &transaction.file()?.op else { return None };
        let is_plain_file = put.content.file().is_some() && !put.content.is_sealed();
        (is_plain_file && put.path.as_bytes() != self.path.bytes()).then(|| put.path.to_string())
    }

    /// `path` is `ORIGIN/PATH`.
    pub fn all_warnings(&self, path: &str) -> Vec<Warning> {
        let on_disk = self.on_disk.map(|difference| match difference {
            Difference::Damaged => "is damaged",
            Difference::Missing => "is missing in the folder",
            Difference::Foreign => "has a change from outside wizefs",
        });
        let of_past = self.past.as_ref().and_then(|past| match past {
            _ if past.was_open => Some(warning::content_before_writing(&path)),
            _ => past.is_partial.then(|| warning::content_unfinished(&path)),
        });
        let on_disk = on_disk.map(|what| warning::differs_from_ledger(&path, &what));
        let moved = self.former_path().map(|former| warning::proof_shows_former_path(&former));
        on_disk.into_iter().chain(of_past).chain(moved).chain(self.warnings.clone()).collect()
    }
}

impl Warns for Repaired {
    fn warnings(&self) -> Vec<Warning> {
        let bucket = &self.bucket;
        let mut warnings = of_inexact(&self.inexact);
        let unhealed = self.versions.as_ref().filter(|checked| checked.damaged == 0);
        warnings.extend(unhealed.map(|checked| warning::versions_damaged(&checked.damage())));
        warnings.extend(self.saved.as_ref().map(|folder| warning::replaced_bytes_saved(folder)));
        warnings
            .extend(self.foreign.iter().map(|path| warning::foreign_file_stays(&format!("{bucket}/{}", path.text()))));
        warnings
    }
}

impl Warns for Forgotten {
    fn warnings(&self) -> Vec<Warning> {
        Vec::from_iter(self.content_stays.as_ref().map(|other| warning::stays_in_other_file(other)))
    }
}

impl Warns for ContentsErased {
    fn warnings(&self) -> Vec<Warning> {
        let staying = |why: WhyKept| self.files.iter().find(|file| file.stays == Some(why));
        let moved = staying(WhyKept::OtherFile).map(|file| file.because.as_deref().unwrap_or_default());
        let warnings = [
            staying(WhyKept::Present).map(|_| warning::stays_in_trash()),
            staying(WhyKept::EarlierFolder).map(|_| warning::stays_in_deleted_folder()),
            moved.map(|other| warning::stays_in_moved_file(&other)),
            self.content_stays.as_ref().map(|other| warning::stays_for_repair(self.staying, other)),
        ];
        warnings.into_iter().flatten().collect()
    }
}

impl Warns for Handed {
    fn warnings(&self) -> Vec<Warning> {
        let lacking = self.lacking.iter().map(|line| warning::home_lacks_file(&line.node, &line.path, &line.reason));
        self.warnings.iter().cloned().chain(lacking).collect()
    }
}

impl AddressReply {
    pub fn warning(&self, machine: &str, address: &str) -> Option<Warning> {
        self.problem.as_ref().map(|problem| warning::address_silent(&machine, &address, problem))
    }
}

impl Warns for OffsiteAdded {
    fn warnings(&self) -> Vec<Warning> {
        let of_store =
            [(!self.conditional).then(warning::store_unconditional), self.same_disk.then(warning::store_on_same_disk)];
        self.warnings.iter().cloned().chain(of_store.into_iter().flatten()).collect()
    }
}

impl Warns for OffsitePruned {
    fn warnings(&self) -> Vec<Warning> {
        let absent = self.absent.iter().map(|store| warning::store_not_pruned(store));
        let unnamed = (self.unknown > 0).then(warning::unnamed_objects_stay);
        self.warnings.iter().cloned().chain(absent).chain(unnamed).collect()
    }
}

impl Warns for OffsiteRemoved {
    fn warnings(&self) -> Vec<Warning> {
        let overfull = self.overfull.iter().map(|bucket| warning::versions_overfull(bucket));
        about_many(self.left, warning::versions_only_in_store).into_iter().chain(overfull).collect()
    }
}

impl Warns for Rescued {
    fn warnings(&self) -> Vec<Warning> {
        let mut warnings = Vec::from_iter(about_many(self.excluded, warning::excluded_not_backed_up));
        warnings.extend(self.warnings.iter().cloned());
        warnings.extend(about_many(self.unnamed, warning::packs_unnamed));
        if !self.trial {
            warnings.extend(self.moved.iter().map(|bucket| warning::folder_moved(bucket)));
            let unsent = self.problem.as_ref();
            warnings
                .extend(unsent.map(|it| Warning { hint: it.hint.clone(), ..warning::not_backed_up_yet(&it.message) }));
            warnings.extend(self.others.then(warning::waits_for_others));
        }
        warnings
    }
}

impl Warns for Exported {
    fn warnings(&self) -> Vec<Warning> {
        let exceptions = self.facts.exceptions.iter();
        let exceptions = exceptions.map(|it| warning::package_exception(&it.code, &it.text, it.count, &it.items));
        self.warnings.iter().cloned().chain(exceptions).collect()
    }
}

impl Warns for Messages {
    fn warnings(&self) -> Vec<Warning> {
        self.problems.iter().map(|problem| warning::left_out_of_message(problem)).collect()
    }
}

impl Warns for Published {
    fn warnings(&self) -> Vec<Warning> {
        self.warnings.clone()
    }
}
