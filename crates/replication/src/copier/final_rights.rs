//! The last step of a rescue or a takeover: every entry gets the rights that the snapshots have for it.
//!
//! A copy always has the recorded modes. Before programs use it, an entry whose group or ACL is unknown or cannot be set is closed.
//! The log gets that mode only if they are unknown.

use super::Copier;
use super::rollback::named;
use std::collections::BTreeMap;
use wizefs_api::error::Result;
use wizefs_api::name::BucketName;
use wizefs_api::warning::{self, Warning};
use wizefs_fs::{Replacing, Restoring, Source};
use wizefs_ledger::{Bucket, Cause, Entry, FileOp, TreePath};
use wizefs_storage::buckets::rights::distrust::{own_user, without_set_id};
use wizefs_storage::buckets::rights::{Rights, RightsAt, top_folder};
use wizefs_storage::exclusions::Exclusions;
use wizefs_storage::ledger_paths::bucket_path;
use wizefs_storage::snapshots::Snapshots;

struct Walk<'a> {
    copier: &'a Copier,
    bucket: &'a Bucket,
    files: Restoring,
    rights: RightsAt,
    /// Whether the entries have got their metadata from the former home, and not by guess.
    is_takeover: bool,
    /// The owner of the top folder, if this node cannot give files away. Its own user takes that place.
    former_user: Option<(u32, u32)>,
    new_modes: Vec<(Cause, FileOp)>,
    /// The paths that are not as they were, by what differs.
    inexact: BTreeMap<String, Vec<String>>,
}

impl Copier {
    /// Returns what the user must know.
    pub(super) fn give_final_rights(
        &self,
        name: &BucketName,
        bucket: &Bucket,
        is_takeover: bool,
    ) -> Result<Vec<Warning>> {
        let past = self.readers.past_of(&bucket.id)?;
        let rights = RightsAt::new(&self.buckets, &past, past.end())?;
        if is_takeover && rights.exact().is_none() {
            return Ok(Vec::new());
        }

        let has_snapshot = Snapshots::of(&self.ledger, &bucket.id).position(past.end())?.snapshot().is_some();
        if has_snapshot && rights.exact().is_none() && !Snapshots::of(&self.ledger, &bucket.id).is_archive()? {
            self.buckets.note_warnings(name, [warning::store_lacks_metadata(name)])?;
        }

        let open = self.buckets.stored_bucket(name)?;
        let fs = open.fs()?;
        let files = Restoring::of(&fs.stored())?;
        let top = top_folder(&bucket.id, bucket.record.mode);
        let owner = rights.of(&self.buckets, &TreePath::root(), &top, None)?.metadata;
        let former_user = (own_user().0 != 0 && owner.uid != own_user().0).then_some((owner.uid, owner.gid));
        let mut walk = Walk {
            copier: self,
            bucket,
            files,
            rights,
            is_takeover,
            former_user,
            new_modes: vec![],
            inexact: BTreeMap::new(),
        };

        let exclusions = Exclusions::of(&self.buckets, &bucket.id)?;
        let mut left = vec![(TreePath::root(), top)];
        while let Some((path, entry)) = left.pop() {
            if entry.is_directory() {
                let children = self.ledger.list(&bucket.id, &path)?.unwrap_or_default();
                let children = children.into_iter().filter_map(|(name, entry)| Some((path.join(&name)?, entry)));
                left.extend(exclusions.included(&self.chain, children.collect())?);
                walk.make_specials(&path, &entry)?;
            }
            walk.give(&path, &entry)?;
        }

        let Walk { new_modes, inexact, .. } = walk;
        fs.sync().and_then(|_| fs.persist())?;
        drop(fs);
        if !new_modes.is_empty() && self.can_state(bucket, is_takeover) {
            self.restate(name, bucket, new_modes)?;
        }
        Ok(inexact
            .iter()
            .map(|(problem, paths)| warning::rights_inexact(&format!("{problem}: {}", named(bucket, paths))))
            .collect())
    }

    /// A rescued machine of a cluster states nothing before it has heard from the others.
    pub(super) fn can_state(&self, bucket: &Bucket, is_takeover: bool) -> bool {
        let is_alone = self.ledger.standing() == wizefs_ledger::Standing::Alone;
        bucket.record.owner == *self.ledger.own().public() && (is_takeover || is_alone)
    }

    pub fn take_warnings(&self, name: &BucketName) -> Vec<Warning> {
        self.buckets.warnings.lock().remove(name).unwrap_or_default()
    }
}

impl Walk<'_> {
    fn make_specials(&mut self, folder: &TreePath, entry: &Entry) -> Result<()> {
        for (special, rights) in self.rights.specials_in(&self.copier.buckets, folder, entry)? {
            let Some(path) = folder.join(&special.name) else { continue };
            // If the error is not that the name is free, writing fails too and names the path.
            if self.files.metadata(&bucket_path(&path)?).is_err() {
                self.write(&path, Source::Special(&special), &rights)?;
            }
        }
        Ok(())
    }

    fn give(&mut self, path: &TreePath, entry: &Entry) -> Result<()> {
        let at = bucket_path(path)?;
        let present = match self.files.metadata(&at) {
            Ok(present) => present,
            // A missing file is named already.
            Err(error) if error.errno() == rustix::io::Errno::NOENT => return Ok(()),
            Err(error) => {
                self.note(path, format!("unchecked permissions ({})", error.errno()));
                return Ok(());
            }
        };

        let recorded = self.files.recorded_metadata(&at)?;
        let known = (self.is_takeover || path.is_root()).then_some(&recorded);
        let mut rights = self.rights.of(&self.copier.buckets, path, entry, known)?.without_revoked();
        if path.is_root() && !rights.is_listed && self.may_have_had_private_top()? {
            rights.close();
            let problem = "lost their ACLs and later changes of owners, because there is no snapshot";
            self.inexact.insert(problem.to_owned(), vec![format!("{}/*", self.bucket.record.name)]);
        }

        let signed = rights.metadata.clone();
        let is_of_former_user = self.former_user == Some((signed.uid, signed.gid));
        if is_of_former_user {
            (rights.metadata.uid, rights.metadata.gid) = (present.uid, present.gid);
        }
        if rights.doubt.is_some() || !rights.are_met_by(&present) {
            self.write(path, Source::Present, &rights)?;
        }
        if is_of_former_user {
            // A rescue has replaced that user. After a takeover, the bucket may go back.
            let recorded = if self.is_takeover { &signed } else { &rights.metadata };
            self.files.stand_in_for(&at, recorded)?;
        }
        self.settle_mode(path, entry)
    }

    /// Make the log agree with the mode that an entry has got. Under stake, this machine has only distrusted the recorded one.
    fn settle_mode(&mut self, path: &TreePath, entry: &Entry) -> Result<()> {
        let at = bucket_path(path)?;
        let mode = self.files.recorded_metadata(&at)?.mode;
        match entry.mode().filter(|_| !path.is_root() && !self.copier.buckets.has_mode(&self.bucket.id, entry, mode)) {
            Some(recorded) if self.copier.ledger.has_strangers() && self.is_takeover => {
                let mut stated = self.files.metadata(&at)?;
                stated.mode = without_set_id(recorded);
                self.files.stand_in_for(&at, &stated)?;
            }
            Some(_) => self.new_modes.push(self.copier.change_to(path, entry, mode)),
            None => {}
        }
        Ok(())
    }

    /// The top folder may have been all that kept other accounts out. The store has that of an adopted folder.
    fn may_have_had_private_top(&self) -> Result<bool> {
        let snapshots = Snapshots::of(&self.copier.ledger, &self.bucket.id);
        let is_adopted = self.copier.catalog.conf(&BucketName::new(self.bucket.record.name.as_str())?)?.adopted;
        Ok(own_user().0 == 0 && !is_adopted && !snapshots.is_archive()? && !snapshots.has_only_commands(0..u64::MAX)?)
    }

    fn write(&mut self, path: &TreePath, source: Source<'_>, rights: &Rights) -> Result<()> {
        let problem = match self.files.write(&bucket_path(path)?, source, &rights.metadata, Replacing::Nothing) {
            Ok(applied) => rights.problem(applied).map(str::to_owned),
            Err(error) => Some(format!("incomplete metadata ({error})")),
        };
        if let Some(problem) = problem {
            self.note(path, problem);
        }
        Ok(())
    }

    fn note(&mut self, path: &TreePath, problem: String) {
        self.inexact.entry(problem).or_default().push(format!("{}/{path}", self.bucket.record.name));
    }
}
