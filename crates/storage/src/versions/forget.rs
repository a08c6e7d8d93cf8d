//! Marks the versions that `forget` erases, and finds out what stays of them.

use super::choice::Choice;
use super::job::{Job, PAGE};
use crate::buckets::replaced::SavedFile;
use crate::version_rows;
use std::collections::{BTreeMap, HashMap, HashSet};
use wizefs_api::error::Result;
use wizefs_api::name::bucket_path;
use wizefs_api::{self as api, ErasedFile, WhyKept};
use wizefs_fs::BucketPath;
use wizefs_ledger::{Past, Replaced, TreePath, TxId};

/// The versions of each stored path, by why they stay and because of which other path. Those that go have no reason.
pub type Plan = BTreeMap<(Option<(WhyKept, TreePath)>, TreePath), (u64, u64)>;

/// Which replaced contents are erased. The default is all.
#[derive(Clone, Copy, Default)]
pub struct Selection<'a> {
    /// Those that were replaced until this moment.
    pub before: Option<&'a str>,
    /// Those that were first written after this moment,
    pub since: Option<&'a str>,
    /// by these accounts.
    pub by: Option<&'a str>,
}

impl Job<'_> {
    /// Whether the user has erased the content of this version. It may still be kept for another one.
    pub(super) fn is_forgotten(&self, replaced: &Replaced) -> Result<bool> {
        self.is_put_forgotten(&replaced.put)
    }

    pub(super) fn is_put_forgotten(&self, put: &TxId) -> Result<bool> {
        self.versions.repositories.is_forgotten(&self.bucket.id, put)
    }

    fn forgotten_key(&self, put: &TxId) -> Vec<u8> {
        version_rows::forgotten(&self.bucket.id, put)
    }

    /// Note these versions, and return those that had no note. The notes stay, so that a content goes with the last version that has it.
    pub fn note_forgotten(&self, versions: Vec<Replaced>) -> Result<Vec<Replaced>> {
        let mut new: Vec<Replaced> = Vec::new();
        // While the home is away, a copy is the only place to erase. It states the tombstones if it takes the bucket over.
        let place: &[u8] = if self.is_home() || !self.versions.content_source.is_home_reachable(&self.bucket) {
            &[]
        } else {
            crate::repositories::tombstones::ON_COPY
        };
        for page in versions.chunks(PAGE) {
            self.advance(0, 0)?;
            let mut notes: Vec<wizefs_ledger::Row> = Vec::new();
            for row in page {
                if !self.is_forgotten(row)? {
                    new.push(row.clone());
                }
                let [note, for_store] =
                    wizefs_stores::notes::backed_up((self.forgotten_key(&row.put), Some(place.to_vec())));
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
    pub fn shown(&self, stored: &TreePath) -> Result<String> {
        Ok(format!("{}/{}", self.name, self.opened(stored)?))
    }

    pub(super) fn opened(&self, stored: &TreePath) -> Result<BucketPath> {
        let stored = bucket_path(stored.as_bytes())?;
        Ok(self
            .versions
            .buckets
            .unlocked_keys(&self.bucket.id)
            .map_or_else(|| stored.clone(), |keys| keys.opened_path(&stored)))
    }

    /// Whether a content can be restored: it is kept, or a present file without a repair copy has it.
    pub fn can_return(&self, past: &Past, content @ (size, blake3): (u64, [u8; 32])) -> Result<bool> {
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
    pub fn plan(&self, past: &Past, choice: &Choice, saved: &[SavedFile]) -> Result<Plan> {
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

    pub fn describe(&self, plan: Plan, dry_run: bool) -> Result<api::ContentsErased> {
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
