//! Creates buckets, and adopts folders and archives.

use super::Lifecycle;
use super::rescue::{Rescue, expect_no_stored_files};
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_datadir::recovery_key;
use wizefs_datadir::registry::{BucketConf, text_of};
use wizefs_fs::{AnyBucket, ImportProgress};
use wizefs_ledger::{BucketId, BucketKey, Label, Statement};
use wizefs_replication::cluster::membership;
use wizefs_storage::buckets::encryption::{failed, may_encrypt};
use wizefs_storage::catalog::backing::{self, resolve};
use wizefs_storage::catalog::conf::bucket_id;
use wizefs_storage::catalog::imports::continuing;
use wizefs_storage::files::exclusions::Excluder;
use wizefs_storage::mounts::guard::Guard;

/// The folder that is copied into a new encrypted bucket.
fn source_of(request: &api::Create) -> Option<PathBuf> {
    Rescue::of_request(request).map(|rescue| rescue.stored).or_else(|| request.from.clone())
}

impl Lifecycle {
    /// Create a bucket. If it adopts a directory or archive, its files are imported. `progress` may interrupt the import, and the
    /// same call resumes it.
    ///
    /// # Errors
    /// [`Kind::BucketExists`], [`Kind::FileMissing`] or [`Kind::ConfigChange`] for a directory or archive that cannot be adopted,
    /// [`Kind::Archive`] if the file is not an archive, [`Kind::Passphrase`] if the archive is locked.
    pub fn create(
        &self,
        request: &api::Create,
        progress: &mut dyn FnMut(api::Progress) -> ControlFlow<()>,
    ) -> Result<api::Created> {
        let kind = request.kind.unwrap_or_else(|| BucketKind::of_name(&request.origin));
        Excluder::of(&self.files, &request.origin).expect_possible(kind, &request.exclude)?;
        if let Some(file) = request.recovery.as_deref().filter(|_| Rescue::of_request(request).is_none()) {
            wizefs_stores::apart::check_recovery_place(&self.root, file, None)?;
        }
        let _running = self.catalog.imports.begin(&request.origin);
        let is_new_copy = request.passphrase.is_some() && !self.catalog.registry.lock().contains(&request.origin);
        // This reads every folder, so it comes before the lock.
        if let Some(from) = request.from.as_ref().filter(|_| is_new_copy && Rescue::of_request(request).is_none()) {
            expect_no_stored_files(&request.origin, &backing::source(from, &self.root)?)?;
        }
        let conf = {
            let _one_at_a_time = self.catalog.lifecycle.lock();
            match self.resumable(request)? {
                Some(conf) if conf.source.is_some() => {
                    let unlocked = self.buckets.unlock(&conf, request.passphrase.as_ref());
                    unlocked.map_err(|error| error.hint(continuing(&conf)))?;
                    let save = |path| recovery_key::save(&self.buckets.key(&conf.origin)?, path);
                    request
                        .recovery
                        .as_deref()
                        .map_or(Ok(()), save)
                        .inspect_err(|_| self.buckets.lock_again(&conf.origin))?;
                    conf
                }
                Some(conf) => self.buckets.with_passfile(conf, request.passfile.as_deref())?,
                None if request.passphrase.is_some() => self.create_encrypted(request)?,
                None => self.create_new(request, None)?,
            }
        };
        self.chain.seal_or_keep()?;
        if request.passphrase.is_none() {
            self.exclude_first(&conf.origin, &request.exclude)?;
        }
        let imported = if conf.importing { self.import(&conf, progress) } else { Ok((None, Vec::new())) };
        if conf.source.is_some() {
            self.buckets.lock_again(&conf.origin);
        }
        let (imported, unread) = imported?;
        let id = bucket_id(&conf)?;
        let logged = self.ledger.transaction(&id)?;
        Ok(api::Created {
            v: api::V,
            bucket: conf.origin.clone(),
            kind: conf.kind()?,
            txid: id.to_string(),
            block: logged.and_then(|logged| logged.block),
            backing: conf.originpath,
            imported,
            unread,
        })
    }

    /// An encrypted bucket must be unlocked.
    pub(super) fn exclude_first(&self, name: &BucketName, patterns: &[String]) -> Result<()> {
        let request = api::ExclusionsRequest { add: patterns.to_vec(), remove: Vec::new() };
        if request.add.is_empty() { Ok(()) } else { Excluder::of(&self.files, name).change(&request).map(drop) }
    }

    /// Find the bucket whose import an earlier, identical call did not finish.
    fn resumable(&self, request: &api::Create) -> Result<Option<BucketConf>> {
        if !self.catalog.registry.lock().contains(&request.origin) {
            return Ok(None);
        }
        let conf = self.catalog.conf(&request.origin)?;
        let source = conf.source.as_ref().unwrap_or(&conf.originpath);
        let is_same = |from: &Path| resolve(from).is_ok_and(|from| from == *source);
        let from = if conf.source.is_some() { source_of(request) } else { request.from.clone() };
        if conf.importing && from.as_deref().is_some_and(is_same) {
            return Ok(Some(conf));
        }
        let error = Error::new(Kind::BucketExists, format!("the bucket {} exists already", request.origin));
        Err(error.hint(match backing::is_possible(&conf) && !conf.originpath.exists() {
            true => format!("choose another name{}", wizefs_storage::buckets::identity::if_moved(&conf)),
            false => "choose another name".to_owned(),
        }))
    }

    /// A new bucket, encrypted with `key` if there is one. Then it adopts nothing: an existing folder is copied into it.
    pub(super) fn create_new(&self, request: &api::Create, key: Option<BucketKey>) -> Result<BucketConf> {
        let name = &request.origin;
        let kind = request.kind.unwrap_or_else(|| BucketKind::of_name(name));
        let others = self.catalog.backings();
        let own = self.catalog.registry.lock().own_backing(name, kind);
        let source = key.as_ref().and_then(|_| source_of(request));
        let source = source.map(|from| backing::source(&from, &self.root)).transpose()?;
        let adopts = request.from.is_some() && source.is_none();
        let backing = match source {
            Some(_) => own,
            None => backing::of_new(request, kind, &self.root, (own, &others))?,
        };
        // Check this before the ledger records the bucket, because the ledger cannot undo that.
        [Some(&backing), request.passfile.as_ref(), source.as_ref()]
            .into_iter()
            .flatten()
            .try_for_each(|path| text_of(path).map(drop))?;
        let copies = match (request.copies, &request.passfile) {
            (Some(2..), Some(_)) => return Err(wizefs_storage::catalog::conf::archive_stays_home(name).without_hint()),
            (None, Some(_)) => Some(1),
            (copies, _) => copies,
        };
        self.catalog.registry.lock().make_state_dir(name)?;
        if adopts {
            Guard::release_at(&self.mounts, &backing);
        } else {
            backing::make(kind, &backing)?;
        }
        let mut conf = BucketConf::new(name.clone(), kind, backing, adopts);
        (conf.importing, conf.source) = (adopts || source.is_some(), source);
        conf.passfile.clone_from(&request.passfile);
        conf.site.clone_from(&request.site);
        conf.role = request.role;
        // Do not hold the registry's lock here. If the mempool is full, this waits for the sealer, which reads the registry.
        let id = self.cluster.claim_name(name, || {
            let id = self.register_on_ledger(name, kind, key.is_some())?;
            copies.map_or(Ok(id), |copies| self.holders.state_copies(id, copies).map(|()| id))
        })?;
        conf.id = id.to_string();
        self.repositories.create(&conf, request.versions)?;
        if let (Some(key), Some(passphrase)) = (key, &request.passphrase) {
            self.buckets.keep_key(&conf, key, passphrase)?;
        }
        self.catalog.registry.lock().put_bucket(&conf)?;
        tracing::info!(bucket = %name, "created");
        Ok(conf)
    }

    /// Register the bucket, and return its id. If a crash left it on the ledger but not in the registry, use that id.
    fn register_on_ledger(&self, name: &BucketName, kind: BucketKind, is_encrypted: bool) -> Result<BucketId> {
        let kind = match kind {
            _ if is_encrypted => wizefs_ledger::BucketKind::Sealed,
            BucketKind::Loopback => wizefs_ledger::BucketKind::Loopback,
            BucketKind::Zip => wizefs_ledger::BucketKind::Zip,
            BucketKind::Lz => wizefs_ledger::BucketKind::Lz,
        };
        if let Some(known) = self.ledger.bucket_named(name.as_str())? {
            if let Some(other) = self.members.other_node(&known.record.owner) {
                return Err(membership::taken(name, &other));
            }
            if self.catalog.uses_folder_of(&known) {
                let error = Error::new(Kind::BucketExists, format!("the bucket {name} is being undeleted"));
                return Err(error.hint("see node.log, and restart the node"));
            }
            if (known.record.kind == wizefs_ledger::BucketKind::Sealed) == is_encrypted {
                return Ok(known.id);
            }
            // Its files would be stored in another way than the ledger says.
            self.chain.state_on_ledger(Statement::DeleteBucket { bucket: known.id })?;
        }
        let name = Label::new(name.as_str()).map_err(|e| Error::new(Kind::BucketName, e.to_string()))?;
        self.chain.state_on_ledger(Statement::CreateBucket { name, kind })
    }

    fn import(
        &self,
        conf: &BucketConf,
        progress: &mut dyn FnMut(api::Progress) -> ControlFlow<()>,
    ) -> Result<(Option<api::Progress>, Vec<api::Unread>)> {
        let bucket = self.buckets.bucket(&conf.origin)?;
        let excluder = Excluder::of(&self.files, &conf.origin);
        excluder.exclude_other_places(&bucket)?;
        let watch = &mut |so_far: &ImportProgress| progress(api::Progress { files: so_far.files, bytes: so_far.bytes });
        let imported = match (&*bucket.fs()?, &conf.source) {
            (AnyBucket::Sealed(sealed), Some(source)) => sealed.copy_from(source, watch),
            (fs, _) => fs.import(watch),
        };
        let (report, unread) = imported?;
        if backing::is_possible(conf) {
            excluder.exclude_unreadable(&bucket, unread.iter().map(|one| one.path.clone()).collect());
        }
        // The first snapshot has the owners and ACLs.
        bucket.fs()?.snapshot()?;
        // The description may have changed during the import.
        self.catalog.update_conf(&conf.origin, |conf| {
            conf.importing = false;
            conf.source = None;
            Ok(())
        })?;
        self.chain.seal_or_keep()?;
        self.versions.imported(&bucket.id, conf.kind()?);
        let unread = unread.into_iter().map(|one| api::Unread { path: (&one.path).into(), problem: one.problem });
        Ok((Some(api::Progress { files: report.files, bytes: report.bytes }), unread.collect()))
    }

    /// A new encrypted bucket, which is locked again: its owner unlocks it when it is mounted. One into which a folder is to be
    /// copied stays unlocked for that.
    fn create_encrypted(&self, request: &api::Create) -> Result<BucketConf> {
        let name = &request.origin;
        may_encrypt(request, request.kind.unwrap_or_else(|| BucketKind::of_name(name)))?;
        let rescue = Rescue::of_request(request);
        let new_recovery = request.recovery.as_ref().filter(|_| rescue.is_none());
        let key = match (&rescue, &request.passphrase) {
            (Some(rescue), Some(passphrase)) => rescue.key(passphrase.bytes())?,
            _ => BucketKey::generate().map_err(|error| failed(name, error))?,
        };
        new_recovery.map_or(Ok(()), |path| recovery_key::save(&key, path))?;
        let created = self.create_new(request, Some(key)).and_then(|conf| {
            let bucket = self.buckets.bucket(name)?;
            self.buckets.restore_key_file(&conf, &bucket)?;
            self.exclude_first(name, &request.exclude)?;
            Ok(conf)
        });
        if !created.as_ref().is_ok_and(|conf| conf.importing) {
            self.buckets.lock_again(name);
        }
        if let (Err(_), Some(recovery)) = (&created, new_recovery)
            && !self.catalog.registry.lock().contains(name)
        {
            // It is the key of nothing.
            drop(std::fs::remove_file(recovery));
        }
        created
    }
}
