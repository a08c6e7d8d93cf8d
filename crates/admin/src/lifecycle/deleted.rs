//! Lists the deleted buckets that this machine keeps, undeletes them, and erases them.

use super::Lifecycle;
use std::ops::ControlFlow;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::name::BucketName;
use wizefs_api::quantity::{count, short};
use wizefs_api::when::When;
use wizefs_datadir::registry::BucketConf;
use wizefs_ledger::{Bucket, BucketId, Label, Statement};
use wizefs_replication::cluster::membership;
use wizefs_replication::roles::Step;
use wizefs_storage::catalog::backing;
use wizefs_storage::catalog::conf::bucket_id;
use wizefs_storage::catalog::kept::KeptFolder;
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::content_source::CopyProgress;
use wizefs_storage::exclusions::Exclusions;
use wizefs_storage::run_mode::RunMode;

impl Lifecycle {
    /// As `Versions::kept_bucket`, for one that was listed a moment ago.
    fn still_kept(&self, listed: &api::DeletedBucket) -> Result<Bucket> {
        let bucket = listed.id.parse::<BucketId>().ok().map(|id| self.versions.kept_bucket(&id)).transpose()?.flatten();
        bucket.ok_or_else(|| Error::new(Kind::Busy, format!("{} has just been undeleted or erased", listed.origin)))
    }

    /// The deleted buckets that this machine keeps.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub fn deleted_buckets(&self) -> Result<api::DeletedBuckets> {
        let mut found: Vec<(u64, api::DeletedBucket)> = Vec::new();
        for id in self.repositories.all() {
            let Some(bucket) = self.versions.kept_bucket(&id)? else { continue };
            let Some(deletion) = self.catalog.last_deletion(&id)? else { continue };
            let counts = self.buckets.own_files(&bucket)?;
            let conf = KeptFolder::of(&self.root, &id).conf().ok();
            let described = api::DeletedBucket {
                id: id.to_string(),
                origin: BucketName::new(bucket.record.name.as_str())?,
                deleted: api::time_of(deletion.time_us),
                until: self.versions.kept_until_us(&id, &deletion).map(api::time_of),
                files: counts.files,
                bytes: counts.bytes,
                versions_bytes: self.repositories.packs(&id).map_or(0, |packs| packs.bytes()),
                home: self.members.other_node(&bucket.record.owner),
                released: conf.filter(|conf| conf.adopted).map(|conf| conf.originpath),
            };
            found.push((deletion.index.unwrap_or(u64::MAX), described));
        }
        found.sort_by_key(|(index, _)| *index);
        Ok(api::DeletedBuckets { v: api::V, buckets: found.into_iter().map(|(_, bucket)| bucket).collect() })
    }

    /// Bring back the last deleted bucket with this name or id, under its name or a new one.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::BucketExists`]; [`Kind::Refused`] away from its home; [`Kind::NotKept`] if its folder is
    /// gone and the versions lack files; [`Kind::NotFinal`] without a majority; [`Kind::Unsupported`] beside older programs.
    pub fn undelete(&self, wanted: &str, new_name: Option<BucketName>) -> Result<api::Undeleted> {
        self.agreement.have_newest()?;
        let unfinished = BucketName::new(wanted).ok().filter(|name| new_name.is_none() && self.awaits_refill(name));
        let name = match unfinished {
            Some(name) => name,
            None => self.reopen(self.deleted_buckets()?.last(wanted)?, new_name)?,
        };
        if self.awaits_refill(&name) {
            self.refill_from_versions(&name)?;
        } else {
            self.local_copies.wait_until_writable(&name)?;
        }
        let conf = self.catalog.conf(&name)?;
        let former_mountpoint = self.mounts.former_place(&name);
        Ok(api::Undeleted { v: api::V, bucket: name, id: conf.id, backing: conf.originpath, former_mountpoint })
    }

    /// Record the undeletion, and give the folder its name, which is returned.
    fn reopen(&self, listed: &api::DeletedBucket, new_name: Option<BucketName>) -> Result<BucketName> {
        if let Some(home) = &listed.home {
            let error = Error::new(
                Kind::Refused,
                format!("{} can be undeleted only at its home, which is {home}", listed.origin),
            );
            return Err(error.hint(self.restoring_hint(&self.still_kept(listed)?)?));
        }
        self.cluster.prepare_undeletion()?;
        let name = new_name.unwrap_or_else(|| listed.origin.clone());

        let _one_at_a_time = self.catalog.lifecycle.lock();
        let id = self.still_kept(listed)?.id;
        self.check_name_is_free(&name, &id)?;
        let folder = KeptFolder::of(&self.root, &id);
        if !folder.exists() {
            self.check_files_are_kept(&self.still_kept(listed)?)?;
            self.copier.mark_for_refill(&id)?;
            folder.make_empty(&name, &id)?;
        }
        self.check_place_is_free(&folder)?;

        self.versions.without_jobs(&id, || {
            // Its days may have ended in the meantime.
            self.still_kept(listed)?;
            self.state_undeletion(id, &name)?;
            self.removal.bring_back(&id, &name)
        })?;
        self.versions.undeleted(&id)?;
        Ok(name)
    }

    fn check_name_is_free(&self, name: &BucketName, id: &BucketId) -> Result<()> {
        let hint = format!("choose another name: wizefs bucket undelete {} --as NAME", short(&id.to_string()));
        if self.ledger.bucket_named(name.as_str())?.is_some() {
            return Err(Error::new(Kind::BucketExists, format!("another bucket is called {name} now")).hint(hint));
        }
        self.catalog.check_folder_is_free(name).map_err(|error| error.hint(hint))
    }

    /// Refuse while another bucket has the adopted folder of a deleted one, or its task.
    fn check_place_is_free(&self, folder: &KeptFolder) -> Result<()> {
        let conf = folder.conf()?;
        if let Some(other) = conf.role.and_then(|role| self.catalog.bucket_for(role)) {
            let error = Error::new(Kind::BucketExists, format!("{other} has the messages of this machine now"));
            return Err(error.hint(format!("delete it first: wizefs delete {other}")));
        }
        if conf.adopted {
            let apart = backing::apart(&conf.originpath, &self.root, &self.catalog.backings());
            apart.map_err(|error| {
                error.hint("a folder belongs to one bucket at a time, so delete the other one first")
            })?;
        }
        Ok(())
    }

    fn state_undeletion(&self, id: BucketId, name: &BucketName) -> Result<()> {
        let label = Label::new(name.as_str()).map_err(|e| Error::new(Kind::BucketName, e.to_string()))?;
        self.chain.state_on_ledger(Statement::UndeleteBucket { bucket: id, name: label })?;
        if self.members.has_others() { self.chain.seal() } else { self.chain.seal_or_keep() }?;
        match self.ledger.bucket(&id)? {
            Some(bucket) if !bucket.record.closed => Ok(()),
            _ => Err(membership::taken(name, "another node")),
        }
    }

    fn before_deletion(&self, id: &BucketId) -> Result<When> {
        let deletion = self.catalog.last_deletion(id)?.map(|deletion| deletion.txid.to_string()).unwrap_or_default();
        Ok(When::Before(short(&deletion).to_owned()))
    }

    /// How to get the last files of a deleted bucket from its versions.
    fn restoring_hint(&self, bucket: &Bucket) -> Result<String> {
        let before = self.before_deletion(&bucket.id)?;
        Ok(format!(
            "to get the files that are stored here: wizefs restore {} --at {before} --to DIR",
            bucket.record.name
        ))
    }

    /// Refuse unless the versions or a backup have all last files of a bucket. A restore from a backup brings no folder for it.
    fn check_files_are_kept(&self, bucket: &Bucket) -> Result<()> {
        let name = &bucket.record.name;
        if self.versions.was_archive_stored(&bucket.id)? {
            let error =
                Error::new(Kind::NotKept, format!("{name} has a passphrase, and only the backup has its archive"));
            let before = self.before_deletion(&bucket.id)?;
            return Err(
                error.hint(format!("to get it: wizefs offsite rescue RECOVERY-FILE {name} --at {before} --to DIR"))
            );
        }

        let is_kept = |(size, blake3): (u64, [u8; 32])| {
            size == 0 || self.repositories.is_kept(&bucket.id, size, &blake3) == Ok(true)
        };
        let mut lacking = Vec::new();
        let visited = self.ledger.entries(&bucket.id, &mut |path, entry| {
            if !entry.hashed().is_none_or(is_kept) {
                lacking.push((path.clone(), entry.clone()));
            }
            ControlFlow::Continue(())
        });
        visited?;

        let lacking = Exclusions::of(&self.buckets, &bucket.id)?.included(&self.chain, lacking)?;
        if lacking.is_empty() {
            return Ok(());
        }
        let files = count(lacking.len() as u64, "file");
        let error = Error::new(Kind::NotKept, format!("the folder of {name} is gone, and its versions lack {files}"));
        Err(error.hint(format!("{} --force", self.restoring_hint(bucket)?)))
    }

    /// Whether a bucket of this machine still needs files from its versions, and no worker makes them.
    fn awaits_refill(&self, name: &BucketName) -> bool {
        let has_worker = self.run_mode != RunMode::Command && self.ledger.nodes().is_some();
        let needs_files = |conf: BucketConf| {
            Ok::<bool, Error>(self.catalog.home_of(&conf)?.is_none() && self.copier.needs_refill(&conf)?)
        };
        !has_worker && self.catalog.conf(name).and_then(needs_files).unwrap_or(false)
    }

    fn refill_from_versions(&self, name: &BucketName) -> Result<()> {
        let conf = self.catalog.conf(name)?;
        let problems = self.copier.refill(&conf)?;
        if let Some((_, first)) = problems.first() {
            let lines = Vec::from_iter(problems.iter().map(|(path, error)| format!("{path}: {error}")));
            let error = Error::new(first.kind, format!("{name} lacks files, and is read-only: {}", listed(&lines)));
            return Err(error.hint(format!("when that is put right, wizefs bucket undelete {name} continues")));
        }
        self.copier.end_refill(&conf, true)?;
        self.repositories.changed(&bucket_id(&conf)?);
        Ok(())
    }

    /// Erase the folder and the versions of the deleted bucket with this name or id. `force` goes on without a majority.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::Usage`] if several have the name; [`Kind::Refused`] under a hold; [`Kind::NotFinal`].
    pub fn erase_deleted(&self, wanted: &str, force: bool) -> Result<api::Warned<api::BucketErased>> {
        self.ledger.prepare_erasure()?;
        let listed = self.deleted_buckets()?.only(wanted)?.clone();
        let warnings = self.roles.check(Step::Erase(&self.still_kept(&listed)?.id), force)?;

        let _one_at_a_time = self.catalog.lifecycle.lock();
        let bucket = self.still_kept(&listed)?;
        self.holds.refuse(&bucket.id)?;
        let elsewhere = self.retention.stays_elsewhere(&bucket)?;
        self.past_mounts.end_all(&bucket.id)?;
        let erased = self.versions.erase_deleted(&bucket.id);
        // Its files go even if its packs cannot be read.
        self.catalog.erase_folder(&bucket.id).and(erased)?;

        let reply = api::BucketErased { v: api::V, bucket: listed.origin, id: listed.id };
        Ok(api::Warned::new(reply, warnings).listing(elsewhere))
    }
}
