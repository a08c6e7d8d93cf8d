//! Keeps a zip archive with a passphrase for the offsite store as it is, because its members would be kept in the clear.
//!
//! It is one content in separate packs, under an id that the ledger does not know. So no sweep of its bucket touches it.

use super::fill::Watched;
use super::job::{Effort, Job};
use super::repository::Repository;
use super::settings::{Settings, Source};
use super::{Versions, rows};
use crate::api::VersionsMode;
use crate::atomic_file::Replacement;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::buckets::conf::bucket_id;
use crate::node::copies::Copies;
use crate::node::{Node, errors};
use crate::offsite::format::PackName;
use crate::offsite::notes::{self, Rows};
use crate::registry::BucketConf;
use borsh::{BorshDeserialize, BorshSerialize};
use std::fs::File;
use std::io::{self, Read, Seek};
use std::path::Path;
use wizefs_fs::ZipBucket;
use wizefs_ledger::{BucketId, Row};

/// The row that describes a stored archive. It outlasts the packs, because the store keeps a deleted bucket for a while.
#[derive(BorshSerialize, BorshDeserialize)]
struct Kept {
    size: u64,
    blake3: [u8; 32],
    /// The private rows of the bucket, with which it opens without another import.
    rows: Rows,
}

#[derive(Clone, Copy)]
pub(crate) struct Archives<'n> {
    node: &'n Node,
}

fn row_key(bucket: &BucketId) -> Vec<u8> {
    [notes::ARCHIVES, &bucket.0].concat()
}

fn hash_of(content: impl Read) -> io::Result<[u8; 32]> {
    Ok(blake3::Hasher::new().update_reader(content)?.finalize().into())
}

impl<'n> Archives<'n> {
    pub(crate) fn of(node: &'n Node) -> Archives<'n> {
        Archives { node }
    }

    /// The id of the packs with the archive of a bucket. It also leads from that id back to the bucket.
    pub(crate) fn packs_id(bucket: &BucketId) -> BucketId {
        wizefs_ledger::Hash(bucket.0.map(|byte| !byte))
    }

    /// The description of a bucket, if it is such an archive. A damaged description is reported elsewhere.
    pub(super) fn protected(&self, name: &BucketName) -> Option<BucketConf> {
        self.node.with_confs(|confs| confs.get(name).filter(|conf| conf.passfile.is_some()).cloned())
    }

    fn repository(&self, bucket: &BucketId) -> Result<std::sync::Arc<Repository>> {
        Versions::of(self.node).repository(&Archives::packs_id(bucket))
    }

    fn kept(&self, bucket: &BucketId) -> Result<Option<Kept>> {
        rows::get(&self.node.ledger, &row_key(bucket))
    }

    /// Whether the archive of a bucket was stored. Parts of it may be lost since.
    pub(crate) fn was_stored(&self, bucket: &BucketId) -> Result<bool> {
        Ok(self.kept(bucket)?.is_some())
    }

    fn has(&self, bucket: &BucketId) -> Result<bool> {
        let Some(kept) = self.kept(bucket)? else { return Ok(false) };
        Versions::of(self.node).is_kept(&Archives::packs_id(bucket), kept.size, &kept.blake3)
    }

    /// Keep a pack that the store had lost, unless its bucket is deleted.
    pub(super) fn take_back(&self, pack: &PackName, bytes: &[u8]) -> Result<bool> {
        let bucket = Archives::packs_id(&pack.bucket);
        if !self.was_stored(&bucket)? || !Versions::of(self.node).remote().has_versions(&bucket) {
            return Ok(false);
        }
        let repository = self.repository(&bucket)?;
        crate::config::save(&repository.folder.join(&pack.name), bytes, 0o600)?;
        repository.packs.reindex().map(|_| true).map_err(errors::fs)
    }

    /// Why the packs lack an archive.
    pub(super) fn shortfall(&self, conf: &BucketConf) -> Result<Option<String>> {
        let id = bucket_id(conf)?;
        if self.has(&id)? {
            return Ok(None);
        }
        let failure = self.repository(&id)?.failure.lock().clone();
        Ok(Some(failure.unwrap_or_else(|| "its archive is still being stored".to_owned())))
    }

    /// Whether more of an archive will fit after an upload.
    pub(super) fn waits_for_upload(&self, name: &BucketName) -> Result<bool> {
        let Some(conf) = self.protected(name) else { return Ok(false) };
        let id = bucket_id(&conf)?;
        Ok(!self.has(&id)? && self.repository(&id)?.packs.spread().unsent > 0)
    }

    pub(super) fn erase(&self, bucket: &BucketId) -> Result<()> {
        if !Versions::of(self.node).remote().has_versions(&Archives::packs_id(bucket)) {
            return Ok(());
        }
        self.repository(bucket)?.packs.erase().map_err(errors::fs)
    }

    /// Write the archive of a bucket to a path that is free, or has it already. Returns whether it is whole. Otherwise its lost
    /// parts are zeros, so that the other members can be read.
    pub(crate) fn write(&self, bucket: &BucketId, path: &Path) -> Result<bool> {
        let kept = self.kept(bucket)?.ok_or_else(|| Error::new(Kind::NOT_KEPT, "the store lacks its archive"))?;
        if path.symlink_metadata().is_ok() {
            let is_same = path.is_file() && File::open(path).and_then(hash_of).is_ok_and(|hash| hash == kept.blake3);
            let taken = Error::new(Kind::FileExists, format!("{} exists", path.display()));
            return if is_same { Ok(true) } else { Err(taken.without_hint()) };
        }

        let unwritten = |e: io::Error| Error::io(Kind::Failed, format!("cannot write {}", path.display()), &e);
        std::fs::create_dir_all(path.parent().unwrap_or(path)).map_err(unwritten)?;
        let (unfinished, mut file) = Replacement::file_beside(path, "rescue").map_err(unwritten)?;
        self.repository(bucket)?.packs.salvage_content(kept.size, &kept.blake3, &mut file).map_err(errors::fs)?;

        let hash = file.rewind().and_then(|()| hash_of(file)).map_err(unwritten)?;
        unfinished.commit_new(path).map_err(unwritten)?;
        Ok(hash == kept.blake3)
    }

    /// Bring a bucket back as its archive: to its old path if it `may_adopt` that and can, and otherwise into the root. Also returns
    /// whether it is whole.
    pub(crate) fn rescue(&self, saved: &BucketConf, may_adopt: bool) -> Result<(BucketConf, bool)> {
        let id = bucket_id(saved)?;
        let mut conf = saved.clone();
        self.node.registry.lock().make_state_dir(&conf.origin)?;

        let is_whole = match may_adopt.then(|| self.write(&id, &conf.originpath)) {
            Some(Ok(is_whole)) => is_whole,
            // If the cause is not that path, the second try reports it.
            _ => {
                conf.adopted = false;
                conf.originpath = self.node.registry.lock().own_backing(&conf.origin, conf.kind()?);
                // An interrupted rescue may have left a damaged one.
                drop(std::fs::remove_file(&conf.originpath));
                self.write(&id, &conf.originpath)?
            }
        };

        let rows = self.kept(&id)?.into_iter().flat_map(|kept| kept.rows);
        let rows: Vec<Row> = rows.map(|(key, value)| (key, Some(value))).collect();
        self.node.ledger.write_local(&rows).and_then(|()| self.node.ledger.sync()).map_err(errors::ledger)?;
        self.node.registry.lock().put_bucket(&conf)?;
        Ok((conf, is_whole))
    }
}

impl Job<'_> {
    /// Keep the archive of this bucket, if it is protected and the root has a store. A failure shows in what the store lacks.
    pub(super) fn keep_archive(&self, effort: Effort) -> Result<()> {
        let archives = Archives::of(self.node);
        let id = &self.bucket.id;
        let Some(conf) = archives.protected(&self.name) else { return Ok(()) };
        if conf.importing || bucket_id(&conf)? != *id || !self.has_store() || archives.has(id)? {
            return Ok(());
        }

        let repository = archives.repository(id)?;
        if effort != Effort::All && !repository.unreadable.lock().is_empty() {
            return Ok(());
        }
        let stored = self.store_archive(&conf, &repository);
        self.advance(0, 0)?;
        *repository.failure.lock() = stored.as_ref().err().map(|error| error.message.clone());
        let Ok(kept) = stored else { return Ok(()) };

        // Version 0.1.0 chose this mode for the store, and so kept the members in the clear.
        let settings = self.repository.settings();
        if settings.mode == VersionsMode::Present && !archives.was_stored(id)? && !self.is_frozen()? {
            self.note_named_erasure()?;
            self.repository.save_settings(Settings { mode: VersionsMode::Off, ..settings })?;
        }
        notes::write_backed_up(self.node.root(), self.ledger, rows::set(row_key(id), &kept)?).map_err(errors::ledger)
    }

    fn store_archive(&self, conf: &BucketConf, repository: &Repository) -> Result<Kept> {
        let path = &conf.originpath;
        let unread = |e: io::Error| Error::io(Kind::FileMissing, format!("cannot read {}", path.display()), &e);
        let recorded = ZipBucket::recorded_archive(&*Copies::of(self.node).sink_of(conf)?).map_err(errors::fs)?;
        let mut file = File::open(path).map_err(unread)?;

        let hash = hash_of(Watched { job: self, content: &file }).map_err(unread)?;
        let Some((size, blake3)) = recorded.filter(|(_, blake3)| *blake3 == hash) else {
            // The keeper need not read it again every minute.
            repository.unreadable.lock().insert(0);
            return Err(Error::new(Kind::Damaged, format!("{} has changed since its import", path.display())));
        };

        let space = self.repository.settings().space;
        repository.save_settings(Settings { space, ..Settings::new(VersionsMode::On, Source::File) })?;
        file.rewind().map_err(unread)?;
        let stored = repository.packs.store(&mut Watched { job: self, content: file }, u64::MAX);
        stored.and_then(|()| repository.packs.sync()).map_err(errors::fs)?;
        Ok(Kept { size, blake3, rows: notes::scan(self.ledger, &self.bucket.id.0).map_err(errors::ledger)? })
    }
}
