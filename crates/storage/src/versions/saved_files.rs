//! The files of a bucket in `ROOT/replaced`. None stays beside a version that has the same bytes, and each erasure reaches them.
//!
//! Damaged bytes have no recorded hash. So a saved file also goes with the version that the ledger had at its path when it was saved.

use super::Versions;
use super::job::Job;
use crate::buckets::replaced::{Replaced, SavedFile};
use crate::catalog::incidents;
use crate::chain::marks::is_foreign;
use crate::repositories::replica::Content;
use crate::repositories::unwatched;
use std::collections::{BTreeSet, HashSet};
use wizefs_api::VersionsMode;
use wizefs_api::error::Result;
use wizefs_api::problem::Code;
use wizefs_fs::{AnyBucket, BucketPath, FoundKind, Purpose};
use wizefs_ledger::{BucketId, Past, TreePath, TxId};

/// What an erasure is about.
pub struct Erasing<'a> {
    /// The puts of its versions, and their contents.
    pub puts: HashSet<TxId>,
    pub contents: BTreeSet<Content>,
    /// Its files are these documents, and all that was at or below `top`.
    pub documents: &'a HashSet<u64>,
    pub top: Option<&'a TreePath>,
    /// All that was saved of them before this position goes, whatever it stood in for.
    pub all_before: u64,
}

fn has_one_of(file: &SavedFile, contents: &BTreeSet<Content>) -> bool {
    let has_size = contents.range((file.size, [0; 32])..=(file.size, [u8::MAX; 32])).next().is_some();
    has_size && file.blake3().is_some_and(|blake3| contents.contains(&(file.size, blake3)))
}

impl Job<'_> {
    /// The saved files that may be erased, each with its time. There is none while work that was set aside waits for its owner.
    fn saved_files(&self) -> Result<Vec<(SavedFile, u64)>> {
        let mut files: Vec<(SavedFile, u64)> = Vec::new();
        if incidents::has_about(&self.versions.root, Code::FILES_SET_ASIDE, self.name.as_str()) {
            return Ok(files);
        }
        for (folder, time_us) in Replaced::folders_of(&self.versions.buckets, &self.name, &self.bucket.id)? {
            files.extend(SavedFile::all_in(&folder)?.into_iter().map(|file| (file, time_us)));
        }
        Ok(files)
    }

    /// The saved files that go with an erasure.
    pub fn choose_saved(&self, past: &Past, erasing: &Erasing<'_>) -> Result<Vec<SavedFile>> {
        let mut chosen: Vec<SavedFile> = Vec::new();
        for (file, time_us) in self.saved_files()? {
            self.advance(0, 0)?;
            if self.stood_in_for_erased(past, &file.path, time_us, erasing)? || has_one_of(&file, &erasing.contents) {
                chosen.push(file);
            }
        }
        Ok(chosen)
    }

    /// Whether an erasure is about what the ledger had at a path at some time.
    fn stood_in_for_erased(&self, past: &Past, path: &TreePath, time_us: u64, erasing: &Erasing<'_>) -> Result<bool> {
        let position = past.end_at_time(self.ledger, time_us)?.unwrap_or(0);
        let document = past.document(self.ledger, position, path)?;
        let is_its_file = erasing.top.is_some_and(|top| path.below(top).is_some())
            || document.is_some_and(|document| erasing.documents.contains(&document));

        // What a copy saves beside a foreign content is the last good one.
        let recorded = past.entry(self.ledger, position, path)?;
        let put = recorded.filter(|entry| !is_foreign(entry)).map(|entry| entry.content_txid());
        let is_its_version = position < erasing.all_before || put.is_some_and(|put| erasing.puts.contains(&put));
        Ok(is_its_file && is_its_version)
    }

    /// The saved files that go with the content of a put. Call this while the ledger still has that.
    pub fn saved_with(&self, put: &TxId, content: Content) -> Result<Vec<SavedFile>> {
        // Without versions, the index of the past may not exist yet.
        if self.saved_files()?.is_empty() {
            return Ok(Vec::new());
        }
        let past = self.past()?;
        let documents: HashSet<u64> = self.document_of_put(&past, put)?.into_iter().collect();
        let (puts, contents) = (HashSet::from([*put]), BTreeSet::from([content]));
        let erasing = Erasing { puts, contents, documents: &documents, top: None, all_before: 0 };
        self.choose_saved(&past, &erasing)
    }

    pub fn erase_all_saved(&self) -> Result<()> {
        self.saved_files()?.iter().try_for_each(|(file, _)| file.remove())
    }

    /// Whether a final transaction has put a content, and the local packs give all its bytes.
    fn is_intact_version(&self, past: &Past, (size, blake3): Content) -> Result<bool> {
        let read = || self.repository.packs.open_content(size, &blake3)?.check();
        Ok(self.needed_by(past, &blake3, &HashSet::new())?.is_some() && read().is_ok())
    }
}

impl Versions {
    /// Record the bytes of a file as a version, when the repair that replaces them has all its content. A file with several names is
    /// left alone, because the others would get these bytes as their recorded content.
    pub fn keep_before_repair(&self, id: &BucketId, stored: &AnyBucket, path: &BucketPath) {
        let AnyBucket::Loopback(files) = stored else { return };
        let has_one_name = files.inode_at(path).is_ok_and(|(_, names)| names == 1);
        let is_file = stored.inspect(path).is_ok_and(|found| found.is_some_and(|found| found.kind == FoundKind::File));
        if self.repositories.mode(id) == VersionsMode::On
            && has_one_name
            && is_file
            && let Err(error) = stored.examine(path, Purpose::Keep)
        {
            tracing::debug!(%error, "a file cannot become a version, and stays among the saved ones");
        }
    }

    /// After a repair: remove the saved files that have become versions. A failure only leaves some.
    pub fn drop_saved_versions(&self, id: &BucketId, saved: &Replaced) {
        let remove = || -> Result<()> {
            let (files, repository) = (saved.files()?, self.repositories.repository(id)?);
            if files.is_empty() || repository.settings().mode != VersionsMode::On {
                return Ok(());
            }
            self.repositories.try_persist(id)?;
            let job = Job::begin(self, &repository, &unwatched)?;
            let past = job.past()?;
            for file in files {
                if let Some(blake3) = file.blake3()
                    && job.is_intact_version(&past, (file.size, blake3))?
                {
                    file.remove()?;
                }
            }
            Ok(())
        };
        if let Err(error) = remove() {
            tracing::debug!(%error, "replaced files stay beside their versions");
        }
    }
}
