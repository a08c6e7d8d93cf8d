//! Changes the files of a bucket by path, whether or not it is mounted: put, remove and accept.

pub(crate) mod acls;
mod batch;
pub mod conditions;
pub mod exclusions;
pub mod first_snapshots;
mod folders;
pub mod foreign;
pub mod guard;
mod in_use;
pub mod listing;
pub mod order;
pub mod reading;
pub mod syncing;

use crate::access::{Access, Action, Caller};
use crate::buckets::OpenBuckets;
use crate::buckets::check_times::CheckTimes;
use crate::buckets::open_bucket::{OpenBucket, sha256_of};
use crate::catalog::Catalog;
use crate::chain::Chain;
use crate::chain::consensus::Consensus;
use crate::content_source::CopyProgress;
use crate::holds::Holds;
use crate::repositories::Repositories;
use crate::services::Storage;
use crate::versions::Versions;
use conditions::{Conditional, Conditions};
use guard::Fate;
use parking_lot::Mutex;
use rustix::io::Errno;
use std::io::Read;
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, pasted};
use wizefs_api::{self as api, TxStatus};
use wizefs_fs::{AnyBucket, BucketPath, Found, FoundKind, FsError};
use wizefs_ledger::{Ledger, LogScope, Logged, Order};
use wizefs_runner::Runner;

/// Puts, gets, lists and removes files by path, whether or not their bucket is mounted.
pub struct Files {
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    consensus: Arc<dyn Consensus>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    holds: Arc<Holds>,
    repositories: Arc<Repositories>,
    buckets: Arc<OpenBuckets>,
    check_times: Arc<CheckTimes>,
    access: Arc<Access>,
    copy_progress: Arc<dyn CopyProgress>,
    versions: Arc<Versions>,
    /// So do changes of exclusions.
    excluding: Mutex<()>,
    /// Conditional changes happen one at a time.
    conditional: Mutex<()>,
}

impl Files {
    pub(crate) fn new(
        storage: &Storage,
        copy_progress: &Arc<dyn CopyProgress>,
        versions: &Arc<Versions>,
    ) -> Arc<Files> {
        Arc::new(Files {
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            consensus: Arc::clone(&storage.consensus),
            chain: Arc::clone(&storage.chain),
            catalog: Arc::clone(&storage.catalog),
            holds: Arc::clone(&storage.holds),
            repositories: Arc::clone(&storage.repositories),
            buckets: Arc::clone(&storage.buckets),
            check_times: Arc::clone(&storage.check_times),
            access: Arc::clone(&storage.access),
            copy_progress: Arc::clone(copy_progress),
            versions: Arc::clone(versions),
            excluding: Mutex::default(),
            conditional: Mutex::default(),
        })
    }

    /// Store a file, or replace an existing one.
    ///
    /// # Errors
    /// [`Kind::NotAFile`] if there is a directory at the path, [`Kind::Precondition`] if the conditions do not hold,
    /// [`Kind::NoSpace`], [`Kind::BucketUnknown`].
    pub fn put(
        &self,
        caller: &Caller,
        conditions: &Conditions,
        name: &BucketName,
        path: &BucketPath,
        options: PutOptions,
        content: &mut dyn Read,
    ) -> Result<api::Stored> {
        let (stored, fate) = self.replace(caller, conditions, &|| Ok(()), (name, path), options, content)?;
        self.report_fate(name, path, &fate);
        Ok(stored)
    }

    /// As [`Files::put`], and say what has become of the former content.
    pub fn replace(
        &self,
        caller: &Caller,
        conditions: &Conditions,
        expect_wanted: &dyn Fn() -> Result<()>,
        (name, path): (&BucketName, &BucketPath),
        PutOptions { mode, mtime_ns, stays_pending }: PutOptions,
        content: &mut dyn Read,
    ) -> Result<(api::Stored, Fate)> {
        if path.is_root() {
            return Err(Error::new(Kind::BadPath, "choose a name for the file in the bucket"));
        }
        self.copy_progress.wait_until_writable(name)?;
        let bucket = self.buckets.bucket(name)?;
        let fs = bucket.fs()?;
        bucket.check_put(caller, &fs, path, mode)?;
        self.require(caller, conditions, &bucket, &fs, path)?;
        expect_wanted()?;
        if let Some(found) = fs.inspect(path)?
            && found.kind == FoundKind::Directory
        {
            let error = Error::new(Kind::NotAFile, format!("{name}/{path} is a folder"));
            let place = pasted(format!("{name}/{path}/"));
            return Err(error.hint(format!("to store a file in the folder, end the path with a slash: {place}")));
        }
        let mut turn = None;
        let mut fate = None;
        let mut wanted = || {
            // The end of a content may be read twice.
            if fate.is_none() {
                bucket.check_put(caller, &fs, path, mode)?;
                fate = Some(self.guard(caller, &bucket, &fs, path)?);
                expect_wanted()?;
            }
            turn = (*conditions != Conditions::default()).then(|| self.conditional.lock());
            self.require(caller, conditions, &bucket, &fs, path)
        };
        let mut content = Conditional { content, wanted: &mut wanted, refused: None };
        let stored = caller.uploading(|| fs.put(path, mode, mtime_ns, &mut content))?;
        let stored = stored.map_err(|e| content.refused.unwrap_or_else(|| Error::cannot("store", name, path, e)))?;
        drop((turn, fs));
        let change = if stays_pending {
            None
        } else {
            self.chain.seal_or_keep()?;
            self.change(&bucket, path, stored.number)?
        };
        let stored = api::Stored {
            v: api::V,
            txid: change.as_ref().map(|logged| logged.txid.to_string()),
            status: status_of(change.as_ref()),
            block: change.and_then(|logged| logged.block),
            bucket: name.clone(),
            path: path.into(),
            size: stored.size,
            blake3: api::hex(&stored.hashes.blake3),
            sha256: sha256_of(&bucket, &stored.hashes),
            verified: None,
        };
        Ok((stored, fate.unwrap_or(Fate::Kept)))
    }

    /// Remove a file or symbolic link. The change is final when this returns.
    ///
    /// # Errors
    /// [`Kind::FileMissing`]; [`Kind::NotAFile`] for a directory; [`Kind::Precondition`] if the conditions do not hold.
    pub fn remove(
        &self,
        caller: &Caller,
        conditions: &Conditions,
        name: &BucketName,
        path: &BucketPath,
    ) -> Result<api::Changed> {
        let (changed, fate) = self.remove_file(caller, conditions, name, path)?;
        self.report_fate(name, path, &fate);
        Ok(changed)
    }

    /// As [`Files::remove`], and say what has become of the content.
    pub fn remove_file(
        &self,
        caller: &Caller,
        conditions: &Conditions,
        name: &BucketName,
        path: &BucketPath,
    ) -> Result<(api::Changed, Fate)> {
        let bucket = self.buckets.bucket(name)?;
        let fs = bucket.fs()?;
        bucket.check_access(caller, &fs, path, Action::Remove)?;
        let turn = (*conditions != Conditions::default()).then(|| self.conditional.lock());
        self.require(caller, conditions, &bucket, &fs, path)?;
        let kind = existing(&fs, name, path)?.kind;
        if kind == FoundKind::Directory {
            return Err(Error::new(Kind::NotAFile, format!("{name}/{path} is a folder")));
        }
        let fate = self.guard(caller, &bucket, &fs, path)?;
        let number = fs.remove(path).map_err(|e| Error::cannot("remove", name, path, e))?;
        drop((turn, fs));
        if kind == FoundKind::Special {
            let (bucket, path) = (name.clone(), path.into());
            return Ok((
                api::Changed { v: api::V, txid: None, status: TxStatus::Final, block: None, bucket, path },
                fate,
            ));
        }
        Ok((self.changed(&bucket, path, number)?, fate))
    }

    /// Sign the current state of `path` as the user's own change: a file, a directory without its contents, a symbolic link, or
    /// the removal of what the ledger has there. The warning says which content of an encrypted file is corrected or lost.
    ///
    /// # Errors
    /// [`Kind::FileMissing`] if the ledger has nothing there either; [`Kind::NotAFile`] for special files, which are never
    /// recorded; [`Kind::Busy`] while the file is being written.
    pub fn accept(&self, name: &BucketName, path: &BucketPath) -> Result<api::Warned<api::Changed>> {
        let bucket = self.buckets.bucket(name)?;
        let mut warning = None;
        let number = self.accept_pending(&bucket, path, |fs, path| {
            let AnyBucket::Sealed(encrypted) = fs else { return fs.accept(path) };
            let number;
            (number, warning) = encrypted.accept(path)?;
            Ok(number)
        })?;
        self.buckets.forget_findings(name, &[path.into()]);
        let changed = api::Warned::plain(self.changed(&bucket, path, number)?);
        let listed =
            warning.as_ref().map(|what| wizefs_api::warning::accepted_with_damage(&format!("{name}/{path}"), what));
        Ok(changed.listing(listed))
    }

    /// As [`Files::accept`], without sealing. Returns the number of the change.
    fn accept_pending(
        &self,
        bucket: &OpenBucket,
        path: &BucketPath,
        accept: impl FnOnce(&AnyBucket, &BucketPath) -> Result<u64, FsError>,
    ) -> Result<u64> {
        let name = &bucket.name;
        let fs = bucket.fs()?;
        let mut accepted = accept(&fs, path);
        if accepted.as_ref().is_err_and(|error| error.errno() == Errno::NOENT)
            && let Some(entry) = self.ledger.entry(&bucket.id, &bucket.tree_path(path)?)?
            && let AnyBucket::Loopback(stored) = fs.stored()
        {
            accepted = stored.accept_loss(&bucket.stored_path(path)?, entry.is_directory());
        }
        if let Err(error) = &accepted
            && error.errno() == Errno::NOENT
        {
            existing(&fs, name, path)?;
            let text = format!("{name}/{path} is not a file, folder or symbolic link, so it cannot be recorded");
            return Err(Error::new(Kind::NotAFile, text));
        }
        accepted.map_err(|e| Error::cannot("accept", name, path, e))
    }

    fn changed(&self, bucket: &OpenBucket, path: &BucketPath, number: u64) -> Result<api::Changed> {
        self.chain.seal_or_keep()?;
        let change = self.change(bucket, path, number)?;
        let change = change.ok_or_else(|| Error::new(Kind::Internal, "the change is not in the ledger"))?;
        Ok(api::Changed {
            v: api::V,
            txid: Some(change.txid.to_string()),
            status: status_of(Some(&change)),
            block: change.block,
            bucket: bucket.name.clone(),
            path: path.into(),
        })
    }

    /// The name of a bucket, if another node is its home now.
    fn taken_over(&self, id: &wizefs_ledger::BucketId) -> Result<Option<String>> {
        let known = self.ledger.bucket(id)?;
        Ok(known
            .filter(|known| known.record.owner != *self.ledger.own().public())
            .map(|known| known.record.name.to_string()))
    }

    /// The transaction of the newest change up to this number at this path.
    fn change(&self, bucket: &OpenBucket, path: &BucketPath, number: u64) -> Result<Option<Logged>> {
        let history = LogScope::Path(bucket.id, bucket.tree_path(path)?);
        let is_it = |logged: &Logged| {
            logged.transaction.as_ref().and_then(|tx| tx.file()).is_some_and(|file| file.change <= number)
        };
        // Other programs may have changed the same path since, so skip newer changes.
        let mut found = None;
        let mut look = |logged: Option<Logged>| {
            found = logged.filter(is_it);
            if found.is_none() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        };
        self.ledger.visit_history(&history, Order::NewestFirst, None, &mut look)?;
        // A change that came too late is not in the log, so what was found is an older one, or one of the new home.
        if let Some(name) = self.taken_over(&bucket.id)? {
            let own = found.as_ref().and_then(|logged| logged.transaction.as_ref());
            let own = own.filter(|tx| tx.file().is_some_and(|file| file.change == number)).and_then(|tx| tx.author());
            if own.map(|key| self.ledger.first_key(key)).transpose()? != Some(*self.ledger.own().public()) {
                let text = format!("{name}/{path} is not recorded, because {name} has just got another home");
                return Err(Error::new(Kind::Refused, text).hint("try again"));
            }
        }
        Ok(found)
    }

    /// Remove what is at a path: a file, a link, or an empty folder. The change stays pending, and the caller syncs after the last
    /// one.
    ///
    /// # Errors
    /// [`Kind::FileMissing`]; [`Kind::FileExists`] if a folder is not empty; [`Kind::Precondition`] if the conditions do not hold.
    pub fn remove_pending(
        &self,
        caller: &Caller,
        conditions: &Conditions,
        name: &BucketName,
        path: &BucketPath,
    ) -> Result<()> {
        self.remove_entry(caller, conditions, name, path).map(|fate| self.report_fate(name, path, &fate))
    }

    /// As [`Files::remove_pending`], and say what has become of the content.
    pub fn remove_entry(
        &self,
        caller: &Caller,
        conditions: &Conditions,
        name: &BucketName,
        path: &BucketPath,
    ) -> Result<Fate> {
        let bucket = self.buckets.bucket(name)?;
        let fs = bucket.fs()?;
        bucket.check_access(caller, &fs, path, Action::Remove)?;
        let _turn = (*conditions != Conditions::default()).then(|| self.conditional.lock());
        self.require(caller, conditions, &bucket, &fs, path)?;
        let is_folder = existing(&fs, name, path)?.kind == FoundKind::Directory;
        let fate = self.guard(caller, &bucket, &fs, path)?;
        let removed = if is_folder { fs.remove_dir(path) } else { fs.remove(path).map(drop) };
        removed.map(|()| fate).map_err(|e| Error::cannot("remove", name, path, e))
    }

    /// What is at a path of a bucket; `None` if there is nothing.
    ///
    /// # Errors
    /// The bucket cannot be opened or read.
    pub fn kind_at(&self, name: &BucketName, path: &BucketPath) -> Result<Option<FoundKind>> {
        let found = self.buckets.bucket(name)?.fs()?.inspect(path)?;
        Ok(found.map(|found| found.kind))
    }
}

/// What a put does, apart from storing the content.
#[derive(Debug, Clone, Copy, Default)]
pub struct PutOptions {
    /// Without it, a replaced file keeps its permission bits.
    pub mode: Option<u32>,
    pub mtime_ns: Option<i64>,
    /// Whether the caller syncs later. Otherwise the change is final when the put returns.
    pub stays_pending: bool,
}

/// Bring the ledger's record of `path` up to date. Returns false if that cannot be known, because a program is writing the file.
pub(super) fn establish(fs: &AnyBucket, path: &BucketPath) -> Result<bool> {
    if !fs.is_pending(path) && !fs.is_undelivered(path) {
        return Ok(true);
    }

    fs.record_file(path)?;
    if fs.is_pending(path) {
        return Ok(!fs.record()?.open_writers.contains(path) || !fs.is_pending(path));
    }
    if fs.is_undelivered(path) {
        fs.drain()?;
    }
    Ok(true)
}

fn being_written(name: &BucketName, path: &BucketPath) -> Error {
    Error::new(Kind::Busy, format!("{name}/{path} is still being written"))
}

pub fn existing(fs: &AnyBucket, name: &BucketName, path: &BucketPath) -> Result<Found> {
    let found = fs.inspect(path).map_err(|e| Error::cannot("look at", name, path, e))?;
    found.ok_or_else(|| {
        let error = Error::new(Kind::FileMissing, format!("there is no {path} in {name}"));
        error.hint(format!("wizefs list {name} shows the files"))
    })
}

fn status_of(logged: Option<&Logged>) -> TxStatus {
    if logged.is_some_and(|logged| logged.index.is_some()) { TxStatus::Final } else { TxStatus::Pending }
}
