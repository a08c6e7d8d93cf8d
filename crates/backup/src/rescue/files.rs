//! The second half of a rescue: each bucket gets its place and its present files.

use super::{Plan, Rescue, former_root, surroundings};
use crate::Offsite;
use crate::round::{LACKS, ROOT_PATH};
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use wizefs_api::ChangeKind;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketKind, BucketName, pasted};
use wizefs_api::quantity::size;
use wizefs_api::warning::{self, Warning};
use wizefs_datadir::registry::BucketConf;
use wizefs_datadir::text_file;
use wizefs_ledger::{Bucket, TreePath};
use wizefs_replication::copier::Needs;
use wizefs_storage::catalog::conf::bucket_id;
use wizefs_storage::repositories::fetching_ahead;
use wizefs_stores::Slot;
use wizefs_stores::format::SmallFile;
use wizefs_stores::small_files::{self, SmallFiles, TOP};

const HOW_TO_CONTINUE: &str =
    "when that is put right, the same command continues; --force leaves out the files that cannot be read";

#[derive(Default)]
pub struct Filled {
    /// The buckets that are at another place now.
    pub moved: Vec<BucketName>,
    /// The changes in surviving folders.
    pub newer: u64,
    /// Whether the last upload lacked something.
    pub is_incomplete: bool,
    pub warnings: Vec<Warning>,
}

struct Filler<'a> {
    offsite: &'a Offsite,
    plan: &'a mut Plan,
    files: SmallFiles,
    from: &'a Rescue,
    filled: Filled,
    /// Those that own files, and do not exist here.
    missing_accounts: BTreeSet<String>,
}

/// Make the files of all buckets that the old machine had. A bucket that fails does not stop the others.
pub fn fill_all(offsite: &Offsite, plan: &mut Plan, from: &Rescue) -> Result<Filled> {
    let files = plan.files.clone().unwrap_or_default();
    let mut filler =
        Filler { offsite, plan, files, from, filled: Filled::default(), missing_accounts: BTreeSet::new() };

    let mut failures: Vec<Error> = Vec::new();
    for bucket in offsite.ledger.buckets()?.iter().filter(|bucket| !bucket.record.closed) {
        let Some(saved) = filler.saved_conf(bucket)? else { continue };
        if let Err(error) = filler.bring_back(&saved) {
            let message = format!("{} with its {} has not come back: {error}", saved.origin, size(bucket.counts.bytes));
            failures.push(Error { message, ..error });
        }
    }
    if let Some(first) = failures.first() {
        let messages: Vec<&str> = failures.iter().map(|error| error.message.as_str()).collect();
        return Err(Error { message: messages.join("; "), ..first.clone() });
    }

    if !filler.missing_accounts.is_empty() {
        let accounts = Vec::from_iter(std::mem::take(&mut filler.missing_accounts)).join(", ");
        filler.filled.warnings.push(warning::accounts_missing(&accounts));
    }
    let lacks = filler.files.get(LACKS).map(|file| String::from_utf8_lossy(&file.bytes)).unwrap_or_default();
    filler.filled.is_incomplete = !lacks.is_empty();
    filler.filled.warnings.extend(lacks.lines().map(|line| warning::upload_incomplete(&line)));

    let invalid = wizefs_datadir::config::file::invalid_path(offsite.root.path());
    if invalid.exists() {
        let advice = format!("correct {}, rename it to node.conf, and restart the node", invalid.display());
        filler.filled.warnings.push(warning::settings_invalid(&advice));
    }
    Ok(filler.filled)
}

impl Filler<'_> {
    fn file(&self, bucket: &BucketName, name: &str) -> Option<&SmallFile> {
        self.files.get(&format!("buckets/{bucket}/{name}"))
    }

    /// `None` for a bucket of another machine, of which the old one had no copy.
    fn saved_conf(&self, bucket: &Bucket) -> Result<Option<BucketConf>> {
        let name = BucketName::new(bucket.record.name.as_str())?;
        let id = bucket.id.to_string();
        let saved = self.file(&name, "wizefs.conf").and_then(|file| text_file::json::<BucketConf>(&file.bytes).ok());
        if let Some(saved) = saved.filter(|conf| conf.id == id) {
            return Ok(Some(saved));
        }

        let is_own = bucket.record.owner == *self.offsite.ledger.own().public();
        Ok(is_own.then(|| BucketConf { id, ..BucketConf::new(name, BucketKind::Loopback, "/".into(), false) }))
    }

    /// Whether the old root is still on this machine with its ledger, and has this bucket.
    fn is_in_old_root(&self, name: &BucketName) -> bool {
        let Some(old) = self.files.get(ROOT_PATH) else { return false };
        let old = Path::new(OsStr::from_bytes(&old.bytes));
        old != self.offsite.root.path()
            && old.join("ledger/CURRENT").exists()
            && old.join("buckets").join(name.as_str()).exists()
    }

    fn bring_back(&mut self, saved: &BucketConf) -> Result<()> {
        let name = &saved.origin;
        // A trial touches nothing outside its root.
        let may_adopt = saved.adopted && !self.from.is_trial;
        let identity = self.file(name, "backing.json").map(|file| file.bytes.clone()).unwrap_or_default();

        if may_adopt {
            surroundings::make_parents(&self.files, saved);
        }
        let former = former_root::last_folder(&self.offsite.root).filter(|_| !saved.adopted);
        let former = former
            .map(|folder| self.offsite.copier.move_survivor_back(saved, &folder.join("buckets").join(name.as_str())));
        let own_survivor = former.transpose()?.flatten();
        let conf = if let Some(conf) = self.archive(saved, may_adopt)? {
            conf
        } else if let Some(conf) = own_survivor.clone() {
            self.offsite.copier.take_back(&conf).map(|()| conf)?
        } else if may_adopt && !self.is_in_old_root(name) && self.offsite.copier.has_survived(saved, &identity)? {
            self.offsite.copier.take_back(saved)?;
            self.filled.warnings.push(warning::folder_survived(name, &saved.originpath.display()));
            saved.clone()
        } else {
            self.offsite.copier.begin_refill(&BucketConf { adopted: may_adopt, ..saved.clone() })?
        };
        if saved.adopted != conf.adopted || saved.kind != conf.kind {
            self.filled.moved.push(name.clone());
        }
        if may_adopt && !conf.adopted && saved.originpath.exists() {
            let path = saved.originpath.display();
            self.filled.warnings.push(warning::folder_not_used(name, &path));
        }

        let history = (!self.from.is_trial).then_some("history.json");
        for file_name in ["wizefs.key", "label", "mass-changes"].into_iter().chain(history) {
            if let Some(file) = self.file(name, file_name) {
                small_files::write(&self.offsite.root, &format!("buckets/{name}/{file_name}"), file)?;
            }
        }
        let warning = match self.file(name, "mount.json") {
            _ if self.from.is_trial => surroundings::absolute_links(&self.offsite.ledger, &conf)?,
            Some(file) => surroundings::restore_mount(&self.offsite.root, &conf, file)?,
            None => None,
        };
        self.filled.warnings.extend(warning);

        let is_adopted_folder = conf.adopted && conf.kind()? == BucketKind::Loopback;
        let may_differ = is_adopted_folder || own_survivor.is_some();
        match self.offsite.copier.needs_refill(&conf)? {
            true if is_adopted_folder => self.fill_adopted(&conf, &identity),
            true => self.fill(&conf),
            false if !may_differ => Ok(()),
            false if self.offsite.catalog.is_encrypted(&bucket_id(&conf)?)? => self.compare_locked(&conf),
            false => self.compare(&conf),
        }
    }

    fn compare_locked(&mut self, conf: &BucketConf) -> Result<()> {
        let (name, differences) = (&conf.origin, self.offsite.copier.count_differences(conf)?);
        if differences > 0 {
            self.filled.newer += differences;
            let advice = format!(", and they cannot be read yet: mount it, and run wizefs accept {name} --all");
            self.filled.warnings.push(warning::newer_than_backup(name, differences, &advice));
        }
        Ok(())
    }

    fn fill_adopted(&mut self, conf: &BucketConf, identity: &[u8]) -> Result<()> {
        small_files::set_top(&conf.originpath, self.file(&conf.origin, TOP));
        // Nobody else may read the first files meanwhile. Filling can set the recorded mode again.
        let warning = surroundings::protect_as_parents_did(&self.files, conf)?;
        self.fill(conf)?;

        self.filled.warnings.extend(surroundings::protect_as_parents_did(&self.files, conf)?.or(warning));
        self.filled.warnings.extend(surroundings::absent_disk(&conf.origin, identity)?);
        Ok(())
    }

    /// Bring back an archive that has a passphrase. `None` for other buckets, and if the store lacks it.
    fn archive(&mut self, saved: &BucketConf, may_adopt: bool) -> Result<Option<BucketConf>> {
        let name = &saved.origin;
        if saved.passfile.is_none() {
            return Ok(None);
        }

        if !self.offsite.versions.was_archive_stored(&bucket_id(saved)?)? {
            self.filled.warnings.push(warning::archive_missing(name));
            return Ok(None);
        }

        let was_there = saved.originpath.exists();
        let (conf, is_whole) = self.offsite.versions.rescue_archive(saved, may_adopt)?;
        if conf.adopted && !was_there {
            small_files::set_top(&conf.originpath, self.file(name, TOP));
        }
        if !is_whole {
            self.plan.is_damaged = true;
            self.plan.lacks.insert(format!(
                "{name}: parts of {} are zeros. If their packs come back, wizefs offsite rescue --to restores the whole archive",
                conf.originpath.display()
            ));
        }
        Ok(Some(conf))
    }

    /// Say how a folder differs that this run has not filled.
    fn compare(&mut self, conf: &BucketConf) -> Result<()> {
        let name = &conf.origin;
        let changes = match self.offsite.copier.later_changes(name) {
            Err(error) if error.kind == Kind::FileMissing => {
                self.plan.lacks.insert(format!("{name}: {error}; {}", error.hint.clone().unwrap_or_default()));
                return Ok(());
            }
            changes => changes?,
        };

        // Beside later work, a missing file is part of that work. A restored journal would undo the commits of a database.
        let has_later_work = changes.iter().any(|it| !matches!(it.change, ChangeKind::Removed | ChangeKind::Damaged));
        let mut newer = 0;
        let mut removed: Vec<String> = Vec::new();
        for change in changes {
            let path = format!("{name}/{}", change.path.text());
            let why = match change.change {
                ChangeKind::Removed if !has_later_work => "missing",
                ChangeKind::Damaged => "damaged",
                kind => {
                    newer += 1;
                    removed.extend((kind == ChangeKind::Removed).then_some(path));
                    continue;
                }
            };
            let folder = if conf.adopted { "adopted" } else { "surviving" };
            self.plan
                .lacks
                .insert(format!("{path}: {why} in the {folder} folder; wizefs repair {} restores it", pasted(&path)));
        }
        if newer == 0 {
            return Ok(());
        }

        let advice = if self.offsite.ledger.standing() == wizefs_ledger::Standing::Together {
            "if the other machines have a later history, it replaces them, and wizefs problems says where they are saved".to_owned()
        } else {
            format!(
                "list them with wizefs verify {name}. Then undo them with wizefs repair {name}, or keep them with wizefs accept {name} --all"
            )
        };
        self.filled.warnings.push(warning::newer_than_backup(name, newer, &format!(": {advice}")));
        if !removed.is_empty() {
            self.filled.warnings.push(warning::removed_since_backup(&removed));
        }
        self.filled.newer += newer;
        Ok(())
    }

    /// Name the files whose last contents are in packs that the store does not list. They may come back as they were before.
    fn note_lost_packs(&mut self, conf: &BucketConf) -> Result<()> {
        let (id, remote) = (bucket_id(conf)?, self.offsite.versions.remote(Slot::FIRST));
        let unlisted = remote.suspects()?;
        if unlisted.iter().all(|pack| pack.bucket != id) {
            return Ok(());
        }
        let mut files: Vec<(TreePath, (u64, [u8; 32]))> = Vec::new();
        let visited = self.offsite.ledger.entries(&id, &mut |path, entry| {
            files.extend(entry.hashed().map(|content| (path.clone(), content)));
            ControlFlow::Continue(())
        });
        visited?;

        for (path, (size, blake3)) in files {
            if let Some(pack) = remote.doubted_pack_of(&id, size, &blake3)?.filter(|pack| unlisted.contains(pack))
                && !self.offsite.repositories.is_kept(&id, size, &blake3)?
            {
                self.plan.lacks.insert(format!("{}/{path}: the store has lost {}", conf.origin, pack.object()));
                self.plan.is_damaged = true;
            }
        }
        self.plan.save(&self.offsite.root)
    }

    /// Make the files of a bucket, if they fit, and go to the right accounts.
    fn fill(&mut self, conf: &BucketConf) -> Result<()> {
        let id = bucket_id(conf)?;
        self.note_lost_packs(conf)?;
        self.offsite.copier.prepare_refill(conf)?;
        let Needs { wanted, bytes, mut accounts } = self.offsite.copier.needs_of_refill(conf)?;
        self.from.expect_room(&conf.originpath, bytes)?;

        let spool = wanted.spool(bytes)?;
        match self
            .offsite
            .repositories
            .spool_manifest(&id, &spool, &mut |entry| accounts.extend(entry.metadata.accounts()))
        {
            Err(error) if !self.from.is_forced => return Err(error.hint(HOW_TO_CONTINUE)),
            // The files report what the store refuses.
            Ok(()) | Err(_) => {}
        }
        self.missing_accounts.extend(self.from.expect_same_accounts(&self.files, &accounts)?);

        let problems = fetching_ahead(std::slice::from_ref(&spool), || self.offsite.copier.refill(conf))?;
        note_problems(self.offsite, &problems, self.plan, self.from.is_forced)?;
        if !self.from.is_trial
            && let Err(error) = self.offsite.versions.remote(Slot::FIRST).retrieve_last_manifest(&id)
        {
            // The store has it, and the files need the room more.
            tracing::info!(bucket = %conf.origin, %error, "the last manifest is only in the store");
        }
        self.offsite.copier.end_refill(conf, problems.is_empty())
    }
}

/// Add the files that have failed to the plan. Fails if they may come back at the next try.
fn note_problems(
    offsite: &Offsite,
    problems: &[(String, Error)],
    plan: &mut Plan,
    skips_unreadable: bool,
) -> Result<()> {
    let may_pass = |error: &&Error| matches!(error.kind, Kind::NoSpace | Kind::Unauthorised | Kind::Overloaded);
    let passing = offsite.versions.remote(Slot::FIRST).failure().filter(|_| !problems.is_empty());
    let mut errors = passing.iter().chain(problems.iter().map(|(_, error)| error).filter(may_pass));
    if let Some(error) = errors.find(|error| !skips_unreadable || error.kind == Kind::NoSpace) {
        return Err(error.clone().hint(HOW_TO_CONTINUE));
    }
    for (path, error) in problems {
        let start = format!("{path}: the store has lost");
        if plan.lacks.range(start.clone()..).next().is_some_and(|line| line.starts_with(&start)) {
            continue;
        }
        // Only other machines were left to ask.
        let is_unkept = error.kind == Kind::NotKept || error.kind == Kind::Unreachable && passing.is_none();
        plan.lacks
            .insert(format!("{path}: {}", if is_unkept { "its content is not in the store" } else { &error.message }));
        plan.is_damaged |= error.kind == Kind::Damaged;
    }
    plan.save(&offsite.root)
}
