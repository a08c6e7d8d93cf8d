//! `forget`: erases the content of one transaction, or the replaced contents of a path, and says what stays.

use super::choice::{self, Choice};
use super::erase::Erasure;
use super::job::{Job, PAGE};
use super::saved_files::Erasing;
use super::tally::content_put;
use super::{Holds, Versions, rows, unwatched};
use crate::api::lines::Watch;
use crate::api::{self, ErasedFile, VersionsMode, WhyKept};
use crate::error::{Error, Result};
use crate::name::{BucketName, bucket_path};
use crate::node::PastMounts;
use crate::node::access::Caller;
use crate::node::chain::waiting::Behind;
use crate::node::cluster::roles::{Roles, Step};
use crate::node::copies::Copies;
use crate::node::files::replaced::SavedFile;
use crate::node::past::{PastTree, Pending, Scope};
use crate::warning::{self, Warning};
use crate::when::When;
use std::collections::{BTreeMap, HashMap, HashSet};
use wizefs_fs::BucketPath;
use wizefs_ledger::{BucketId, FileBody, FileOp, Past, Replaced, Transaction, TreePath, TxId};

/// The versions of each stored path, by why they stay and because of which other path. Those that go have no reason.
type Plan = BTreeMap<(Option<(WhyKept, TreePath)>, TreePath), (u64, u64)>;

/// Which replaced contents are erased. The default is all.
#[derive(Clone, Copy, Default)]
pub(crate) struct Selection<'a> {
    /// Those that were replaced until this moment.
    pub(crate) before: Option<&'a str>,
    /// Those that were first written after this moment,
    pub(crate) since: Option<&'a str>,
    /// by these accounts.
    pub(crate) by: Option<&'a str>,
}

impl Job<'_> {
    /// Whether the user has erased the content of this version. It may still be kept for another one.
    pub(super) fn is_forgotten(&self, replaced: &Replaced) -> Result<bool> {
        self.is_put_forgotten(&replaced.put)
    }

    pub(super) fn is_put_forgotten(&self, put: &TxId) -> Result<bool> {
        Versions::of(self.node).is_forgotten(&self.bucket.id, put)
    }

    fn forgotten_key(&self, put: &TxId) -> Vec<u8> {
        rows::forgotten(&self.bucket.id, put)
    }

    /// Note these versions, and return those that had no note. The notes stay, so that a content goes with the last version that has it.
    pub(super) fn note_forgotten(&self, versions: Vec<Replaced>) -> Result<Vec<Replaced>> {
        let mut new: Vec<Replaced> = Vec::new();
        // While the home is away, a copy is the only place to erase. It states the tombstones if it takes the bucket over.
        let place: &[u8] = if self.is_home() || !Copies::of(self.node).is_home_reachable(&self.bucket) {
            &[]
        } else {
            super::tombstones::ON_COPY
        };
        for page in versions.chunks(PAGE) {
            self.advance(0, 0)?;
            let mut notes: Vec<wizefs_ledger::Row> = Vec::new();
            for row in page {
                if !self.is_forgotten(row)? {
                    new.push(row.clone());
                }
                let [note, for_store] =
                    crate::offsite::notes::backed_up((self.forgotten_key(&row.put), Some(place.to_vec())));
                notes.push(note);
                notes.extend(self.repository.has_store().then_some(for_store));
                notes.extend(self.xattrs_erasure_of(row)?);
            }
            self.ledger.write_local(&notes)?;
            self.mark_tombstones_due();
        }
        Ok(new)
    }

    /// `ORIGIN/PATH`, decrypted if the bucket is unlocked.
    pub(super) fn shown(&self, stored: &TreePath) -> Result<String> {
        Ok(format!("{}/{}", self.name, self.opened(stored)?))
    }

    pub(super) fn opened(&self, stored: &TreePath) -> Result<BucketPath> {
        let stored = bucket_path(stored.as_bytes())?;
        Ok(self.node.unlocked_keys(&self.bucket.id).map_or_else(|| stored.clone(), |keys| keys.opened_path(&stored)))
    }

    /// Whether a content can be restored: it is kept, or a present file without a repair copy has it.
    pub(super) fn can_return(&self, past: &Past, content @ (size, blake3): (u64, [u8; 32])) -> Result<bool> {
        if size == 0 || self.is_kept(size, &blake3)? {
            return Ok(size > 0);
        }
        if self.repository.tally().unkept == 0 {
            return Ok(false);
        }
        let Some((_, path)) = self.needed_by(past, &blake3, &HashSet::new())? else { return Ok(false) };
        let entry = past.entry(self.ledger, past.end(), &path)?;
        Ok(entry.and_then(|entry| entry.hashed()) == Some(content))
    }

    /// What erasing a choice does to each kept content, and to the saved files that go with it.
    fn plan(&self, past: &Past, choice: &Choice, saved: &[SavedFile]) -> Result<Plan> {
        let going: HashSet<TxId> = choice.chosen.iter().map(|row| row.put).collect();
        let mut reasons: HashMap<[u8; 32], Option<(WhyKept, TreePath)>> = HashMap::new();
        let mut plan = Plan::new();

        let of_others = choice.of_others.iter().map(|(row, home)| (row, Some(home)));
        for (row, home) in choice.chosen.iter().map(|row| (row, None)).chain(of_others) {
            self.advance(0, 0)?;
            if !self.can_return(past, (row.size, row.blake3))? {
                continue;
            }

            let reason = match (home, reasons.get(&row.blake3)) {
                (Some(home), _) => Some((WhyKept::OtherFile, home.clone())),
                (None, Some(known)) => known.clone(),
                (None, None) => {
                    let reason = self.needed_by(past, &row.blake3, &going)?;
                    reasons.insert(row.blake3, reason.clone());
                    reason
                }
            };
            let (versions, bytes) = plan.entry((reason, self.name_of_version(past, row)?)).or_default();
            *versions += 1;
            *bytes += row.size;
        }

        let of_namesakes = choice.of_namesakes.iter().map(|row| (row, WhyKept::EarlierFolder));
        for (row, why) in of_namesakes.chain(choice.spared.iter().map(|(row, why)| (row, *why))) {
            if row.size > 0 && self.is_kept(row.size, &row.blake3)? {
                let path = self.name_of_version(past, row)?;
                let (versions, bytes) = plan.entry((Some((why, path.clone())), path)).or_default();
                *versions += 1;
                *bytes += row.size;
            }
        }
        for file in saved {
            let (versions, bytes) = plan.entry((None, file.path.clone())).or_default();
            *versions += 1;
            *bytes += file.size;
        }
        for (path, size) in &choice.leftovers {
            plan.insert((Some((WhyKept::Present, path.clone())), path.clone()), (1, *size));
        }
        Ok(plan)
    }

    /// The name under which its user knew a version. It may have ended as the backup of a save.
    fn name_of_version(&self, past: &Past, row: &Replaced) -> Result<TreePath> {
        let events = past.events_at(self.ledger, row.index)?;
        let Some(backup) = events.iter().find(|event| event.kind == wizefs_ledger::EventKind::Temporary) else {
            return Ok(row.path.clone());
        };
        let Some(last) = past.last_event(self.ledger, backup.document, row.index)? else {
            return Ok(row.path.clone());
        };
        let path = past.path(self.ledger, row.index, &last.directory, &last.name)?;
        Ok(path.unwrap_or_else(|| row.path.clone()))
    }

    fn describe(&self, plan: Plan, dry_run: bool) -> Result<api::ContentsErased> {
        let mut reply = api::ContentsErased {
            v: api::V,
            bucket: self.name.clone(),
            erased: 0,
            staying: 0,
            content_stays: None,
            freed: 0,
            dry_run,
            files: Vec::new(),
            present: 0,
        };

        for ((reason, path), (versions, bytes)) in plan {
            let because = reason.as_ref().map(|(_, other)| self.shown(other)).transpose()?;
            let stays = reason.map(|(why, _)| why);
            match stays {
                None => reply.erased += versions,
                Some(WhyKept::OtherFile | WhyKept::EarlierFolder | WhyKept::Present) => {}
                Some(WhyKept::NoPredecessor | WhyKept::NotUndone) => {}
                Some(WhyKept::SameContent | WhyKept::Repair) => {
                    reply.staying += versions;
                    reply.content_stays = reply.content_stays.or_else(|| because.clone());
                }
            }
            reply.files.push(ErasedFile { path: (&self.opened(&path)?).into(), versions, bytes, stays, because });
        }
        Ok(reply)
    }
}

impl Versions<'_> {
    /// Let `forget` erase a transaction of a bucket, and then erase its content. Without `forget`, erase nothing. Returns another
    /// version that has the same content, because of which that stays.
    ///
    /// # Errors
    /// [`crate::error::Kind::Refused`] under a hold; the errors of `forget`.
    pub(in crate::node) fn forget(
        &self,
        (id, txid): (&BucketId, &TxId),
        forget: Option<&dyn Fn() -> Result<()>>,
    ) -> Result<Option<String>> {
        let repository = self.repository(id)?;
        let job = Job::begin(*self, &repository, &unwatched)?;
        Holds::of(self.node).refuse(&job.bucket.id)?;

        let transaction = self.node.logged(txid)?.and_then(|logged| logged.transaction);
        let put = match transaction.as_ref().and_then(Transaction::file) {
            // After an erased move, only the earlier path leads to the content.
            Some(FileBody { op: FileOp::Rename { .. }, source: Some(put), .. }) => put,
            _ => txid,
        };
        let content = self.node.logged(put)?.and_then(|logged| Some(content_put(&logged.transaction?)?.0));
        let other = match content {
            Some((size, blake3))
                if repository.settings().mode != VersionsMode::Off
                    && job.can_return(&job.past()?, (size, blake3))? =>
            {
                job.needed_by(&job.past()?, &blake3, &HashSet::from([*txid]))?
            }
            _ => None,
        };
        let other = other.map(|(_, path)| job.shown(&path)).transpose()?;
        let Some(forget) = forget else { return Ok(other) };

        let saved = content.map(|content| job.saved_with(put, content)).transpose()?.unwrap_or_default();
        let forget = || forget().and_then(|()| saved.iter().try_for_each(SavedFile::remove));

        let _paused = PastMounts::of(self.node).before_erasure(id)?;
        if repository.settings().mode == VersionsMode::Off && repository.packs.bytes() == 0 {
            return forget().map(|()| None);
        }
        let xattrs = job.xattrs_erasure_of_put(txid)?;
        // The row of a content that is not kept has its path, and goes when its replacement is counted.
        job.count()?;
        job.note(Erasure::Transaction)?;
        job.note_named_erasure()?;
        forget()?;
        self.node.ledger.write_local(xattrs.as_slice())?;
        job.finish_erasure().map_err(|error| {
            let message = format!("the transaction is erased, but its content is not yet: {error}");
            Error { message, ..error }.hint("wizefs sync tries it again")
        })?;

        match content.filter(|_| other.is_some()) {
            Some(content) if job.can_return(&job.past()?, content)? => Ok(other),
            _ => Ok(None),
        }
    }

    /// Check that versions of a bucket may be erased. The warning names the other machines that keep their own.
    pub(crate) fn check_erasure(&self, name: &BucketName, force: bool) -> Result<Vec<Warning>> {
        let id = self.named(name)?;
        let mut warnings = Roles::of(self.node).check(Step::Erase(&id), force)?;

        if let Some(bucket) = self.node.ledger.bucket(&id)? {
            if Copies::of(self.node).is_frozen(&self.node.ledger.nodes().unwrap_or_default(), &id)? {
                warnings.push(warning::stays_in_frozen_copy(name));
            }
            warnings.extend(self.stays_elsewhere(&bucket)?);
        }
        warnings.extend(self.stays_in_deleted(name)?);
        Ok(warnings)
    }

    /// The warning that names the other machines with versions of a bucket.
    pub(in crate::node) fn stays_elsewhere(&self, bucket: &wizefs_ledger::Bucket) -> Result<Option<Warning>> {
        let machines = Copies::of(self.node).machines_with_any_files(bucket)?;
        let others = machines.iter().filter(|node| node.wallet != *self.node.wallet.public());
        let others: Vec<String> = others.map(|node| node.name.to_string()).collect();
        Ok((!others.is_empty()).then(|| warning::stays_on_machines(&others)))
    }

    /// Erase replaced contents of the documents at or below `path`.
    ///
    /// # Errors
    /// [`crate::error::Kind::Refused`] under a hold; [`crate::error::Kind::Passphrase`] for a path in a locked bucket.
    pub(crate) fn forget_contents(
        &self,
        (name, path): (&BucketName, &BucketPath),
        (selection, dry_run): (Selection<'_>, bool),
        watch: Watch<'_>,
    ) -> Result<api::Warned<api::ContentsErased>> {
        if !dry_run {
            self.node.ledger.prepare_erasure()?;
        }
        selection.before.into_iter().chain(selection.since).try_for_each(When::refuse_year)?;
        let Behind(warning) = self.node.wait_before_erasure(name, path);
        let position = |when: &str| {
            PastTree::final_at(
                self.node,
                Caller::node(),
                (name, Scope::of(path)),
                (when, Pending::LeftOut),
                &mut |progress| watch(progress),
            )
        };
        let before = selection.before.map(position).transpose()?;
        let since = selection.since.map(position).transpose()?;
        let id = self.named(name)?;
        let top = choice::stored_path(self.node, (name, &id), path)?;
        let repository = self.repository(&id)?;
        let job = Job::begin(*self, &repository, watch)?;
        Holds::of(self.node).refuse(&job.bucket.id)?;
        job.finish_erasure()?;

        let past = job.past()?;
        let before = before.map_or(u64::MAX, |tree| tree.end);
        let end = before.min(past.end());
        let mut choice = job.choose(&past, &top, end)?;
        job.add_companions(&past, &top, end, &mut choice)?;
        if let Some(since) = &since {
            job.narrow(&past, &mut choice, since.end, selection.by)?;
        }
        let contents = choice.chosen.iter().map(|row| (row.size, row.blake3)).collect();
        let puts = choice.chosen.iter().map(|row| row.put).collect();
        let all_before = if since.is_none() { before } else { 0 };
        let erasing = Erasing { puts, contents, documents: &choice.documents, top: Some(&top), all_before };
        let saved = job.choose_saved(&past, &erasing)?;
        let mut reply = job.describe(job.plan(&past, &choice, &saved)?, dry_run)?;
        reply.present = job.count_present(&past, &top)?;
        if !dry_run {
            saved.iter().try_for_each(SavedFile::remove)?;
            reply.freed = saved.iter().map(|file| file.size).sum();
        }
        let bytes = repository.packs.bytes();
        // A content may be on its way from another machine.
        if dry_run || bytes == 0 && !repository.has_store() && self.node.ledger.nodes().is_none() {
            return Ok(api::Warned::new(reply, warning));
        }

        let _paused = PastMounts::of(self.node).before_erasure(&id)?;
        // If the notes are interrupted, the census would never hear of them.
        let counted = repository.counted.lock().take();
        let has_chosen = !choice.chosen.is_empty();
        let forgotten = job.note_forgotten(choice.chosen)?;
        if has_chosen { job.note_named_erasure() } else { job.note_erasure() }?;
        *repository.counted.lock() = counted;
        job.erase_released(&forgotten).and_then(|()| job.end_erasure()).map_err(|error| {
            let message = format!("the erasure has begun, but is not finished: {error}");
            Error { message, ..error }.hint("wizefs sync tries it again")
        })?;

        job.state_tombstones();
        reply.freed += bytes.saturating_sub(repository.packs.bytes());
        Ok(api::Warned::new(reply, warning))
    }
}
