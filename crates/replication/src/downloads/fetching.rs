//! Fetches missing versions from the other machines, unless they were erased.

use super::Downloads;
use super::holdings::is_key_file;
use crate::downloads::Download;
use crate::downloads::Room;
use crate::downloads::SMALL_BYTES;
use crate::readers::is_away;
use std::io::Read;
use std::io::{Cursor, Seek};
use std::sync::atomic::Ordering;
use wizefs_api::VersionsMode;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_fs::FsError;
use wizefs_ledger::TxId;
use wizefs_ledger::{Bucket, BucketId, NodeRecord, TreePath};
use wizefs_peer::Wanted;
use wizefs_peer::copying::Source;
use wizefs_peer::copying::{Holding, Item};
use wizefs_runner::ONLY;
use wizefs_storage::content_source::ContentSource;

/// The worker that fetches missing versions.
pub(crate) const FETCHER_NAME: &str = "version-fetch";

/// The result of one attempt to fetch versions.
#[derive(Default)]
pub(crate) struct Attempt {
    pub(crate) has_fetched: bool,
    /// Whether a machine became unreachable, so that a retry may get more.
    pub(crate) is_interrupted: bool,
    pub(crate) last_failure: Option<Error>,
    /// Why it has ended early. That is no failure for a job that fetches what fits.
    pub(crate) no_room: Option<Error>,
}

impl Downloads {
    /// Fetch a version into the packs, unless it is erased.
    pub(crate) fn keep_version(&self, bucket: &Bucket, item: &Item) -> Result<()> {
        if self.is_erased(bucket, &item.put)? {
            return Ok(());
        }

        self.keep_content(bucket, &item.path, item.wanted())?;
        if self.is_erased(bucket, &item.put)? {
            self.repositories.erase_soon(&bucket.id, Vec::new())?;
        }
        Ok(())
    }

    /// Fetch the missing versions that one of `nodes` offers, newest first, as far as they fit.
    pub(crate) fn fetch_items(&self, bucket: &Bucket, nodes: &[NodeRecord], items: &[Item]) -> Result<Attempt> {
        let mut attempt = Attempt::default();
        let found = self.elsewhere(bucket, nodes, items)?;
        for (item, found) in items.iter().zip(found).rev() {
            self.local_copies.updated.fetch_add(1, Ordering::Relaxed);
            attempt.is_interrupted |= found.is_unanswered;
            if !found.is_offered || self.holding(bucket, item)? != Holding::Missing {
                continue;
            }

            match self.keep_version(bucket, item) {
                Ok(()) => attempt.has_fetched = true,
                Err(error) if error.kind == Kind::NoSpace || self.runner.is_stopping() => {
                    let message = format!("another machine has the content, but this one cannot take it: {error}");
                    attempt.no_room = Some(Error { message, ..error });
                    break;
                }
                Err(error) => {
                    let message = format!("an old version in {} has not arrived: {error}", bucket.record.name);
                    attempt.is_interrupted |= is_away(&error);
                    attempt.last_failure = Some(Error { message, ..error });
                }
            }
        }
        Ok(attempt)
    }

    pub(crate) fn can_fetch(&self, id: &BucketId) -> bool {
        self.members.has_others() && self.repositories.mode(id) == VersionsMode::On
    }

    /// Fetch from the other machines, in the background, what this one has lost together with its store.
    pub fn fetch_lost_versions(&self) -> Result<()> {
        for bucket in self.ledger.buckets()? {
            if self.can_fetch(&bucket.id) {
                self.fetches_versions(&bucket.id, true);
            }
        }
        Ok(())
    }

    /// The remedy for lost versions, if another machine may have them.
    pub fn fetch_hint(&self, name: &BucketName) -> Option<String> {
        self.members.has_others().then(|| format!("fetch lost versions from the other machines: wizefs repair {name}"))
    }

    /// Whether `Copier::fetch_versions` is due or runs in the background. With `begin`, it is due from now on, after a check of the packs:
    /// the caller is about to give up its own versions.
    pub fn fetches_versions(&self, id: &BucketId, begin: bool) -> bool {
        if begin {
            self.fetching.lock().insert(*id, true);
            self.runner.hurry(FETCHER_NAME, ONLY);
        }
        self.fetching.lock().contains_key(id)
    }

    /// Fetch a content into the packs, unless they have it.
    pub(crate) fn keep_content(&self, bucket: &Bucket, path: &TreePath, wanted: Wanted) -> Result<()> {
        let is_kept = || self.repositories.is_kept(&bucket.id, wanted.size, &wanted.blake3);
        if wanted.size == 0 || is_kept()? {
            return Ok(());
        }

        self.repositories.store(&bucket.id, &mut self.fetch_replaced(bucket, path, wanted)?)?;
        if is_kept()? { Ok(()) } else { Err(Error::new(Kind::Damaged, "a content has arrived damaged")) }
    }
}

impl ContentSource for Downloads {
    fn fetch_version(&self, id: &BucketId, item: Item) -> Result<bool> {
        if !self.can_fetch(id) {
            return Ok(false);
        }
        let (_, bucket) = self.catalog.bucket_by_id(id)?;
        if is_key_file(&bucket, &item.path) {
            return Ok(false);
        }

        let attempt = self.fetch_items(&bucket, &self.heard_others(), std::slice::from_ref(&item))?;
        // Another reader or a background job may have fetched it meanwhile.
        if self.repositories.is_kept(id, item.size, &item.blake3)? {
            return Ok(true);
        }
        match attempt.last_failure.or(attempt.no_room) {
            Some(error) => Err(error),
            None if attempt.is_interrupted => {
                let text = "this machine lacks the content, and another one that may have it has not answered";
                Err(Error::new(Kind::Unreachable, text).hint("try again; wizefs nodes shows which ones are away"))
            }
            None => Ok(false),
        }
    }

    fn fetch_replaced(&self, bucket: &Bucket, path: &TreePath, wanted: Wanted) -> Result<Box<dyn Read>> {
        let download = Download { downloads: self, bucket, path, wanted };
        let folder = self.root.path();
        let room = Room::new(&self.ledger, bucket, folder);
        if wanted.size < SMALL_BYTES {
            return Ok(Box::new(Cursor::new(download.small(&room)?)));
        }
        let present = || {
            let open = self.buckets.stored_bucket(&BucketName::new(bucket.record.name.as_str()).ok()?).ok()?;
            let fs = open.fs().ok()?.stored();
            fs.open_file(&wizefs_storage::ledger_paths::bucket_path(path).ok()?).ok()
        };
        let mut file = wizefs_datadir::atomic_file::nameless_file(folder).map_err(FsError::from)?;
        download.assemble(&file, present().as_ref(), &room)?;
        file.rewind().map_err(FsError::from)?;
        Ok(Box::new(file))
    }

    fn is_erased(&self, bucket: &Bucket, put: &TxId) -> Result<bool> {
        if self.repositories.tombstones(&bucket.id)?.puts.contains(put) {
            return Ok(true);
        }

        // A held version must be able to move to a machine that has once erased it to free space.
        Ok(self.repositories.is_forgotten(&bucket.id, put)? && !self.is_held(bucket)?)
    }

    fn expect_answer_of_home(&self, bucket: &Bucket) -> Result<()> {
        let Some(home) = self.members.others().into_iter().find(|node| node.wallet == bucket.record.owner) else {
            return Ok(());
        };
        let source = Source { links: self.agreement.links(), node: home.number, bucket: &bucket.id };
        match self.agreement.runtime()?.block_on(source.keeping()) {
            Err(error) if is_away(&error) => Err(error),
            _ => Ok(()),
        }
    }

    fn is_home_reachable(&self, bucket: &Bucket) -> bool {
        self.readers.is_home_reachable(bucket)
    }
}
