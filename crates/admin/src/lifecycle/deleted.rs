//! Lists the deleted buckets that this machine keeps, undeletes them, and erases them.

use super::backing;
use super::conf::bucket_id;
use super::kept::KeptFolder;
use crate::api;
use crate::error::{Error, Kind, Result, listed};
use crate::name::BucketName;
use crate::node::cluster::roles::{Roles, Step};
use crate::node::cluster::{Cluster, membership};
use crate::node::copies::Copies;
use crate::node::exclusions::Exclusions;
use crate::node::versions::{Archives, Holds, Versions};
use crate::node::{Node, PastMounts, Role, WantedMounts};
use crate::quantity::{count, short};
use crate::registry::BucketConf;
use crate::when::When;
use std::ops::ControlFlow;
use wizefs_ledger::{Body, Bucket, BucketId, History, Label, Logged, Order, Statement, Transaction};

impl Node {
    /// The bucket with this id, if it is deleted and this machine still has files or versions of it.
    fn kept_bucket(&self, id: &BucketId) -> Result<Option<Bucket>> {
        let bucket = self.ledger.bucket(id)?;
        Ok(bucket.filter(|bucket| self.is_deleted_here(bucket) && Versions::of(self).has_versions(id)))
    }

    /// As [`Node::kept_bucket`], if this machine is its home.
    pub(in crate::node) fn undeletable_bucket(&self, id: &BucketId) -> Result<Option<Bucket>> {
        Ok(self.kept_bucket(id)?.filter(|bucket| bucket.record.owner == *self.wallet.public()))
    }

    /// As [`Node::kept_bucket`], for one that was listed a moment ago.
    fn still_kept(&self, listed: &api::DeletedBucket) -> Result<Bucket> {
        let bucket = listed.id.parse::<BucketId>().ok().map(|id| self.kept_bucket(&id)).transpose()?.flatten();
        bucket.ok_or_else(|| Error::new(Kind::Busy, format!("{} has just been undeleted or erased", listed.origin)))
    }

    /// Whether a bucket is deleted, and this machine has followed that.
    pub(in crate::node) fn is_deleted_here(&self, bucket: &Bucket) -> bool {
        bucket.record.closed && !self.uses_folder_of(bucket)
    }

    /// The last deletion of a bucket, which may be pending.
    pub(in crate::node) fn last_deletion(&self, id: &BucketId) -> Result<Option<Logged>> {
        let is_deletion = |logged: &Logged| {
            matches!(logged.transaction.as_ref().and_then(Transaction::body), Some(Body::DeleteBucket { .. }))
        };
        let mut deletion = None;
        let visited = self.ledger.visit_history(&History::Bucket(*id), Order::NewestFirst, None, &mut |logged| {
            deletion = logged.filter(is_deletion);
            if deletion.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        visited.map_err(Error::from).map(|()| deletion)
    }

    /// The deleted buckets that this machine keeps.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub(crate) fn deleted_buckets(&self) -> Result<api::DeletedBuckets> {
        let mut found: Vec<(u64, api::DeletedBucket)> = Vec::new();
        for id in Versions::of(self).all() {
            let Some(bucket) = self.kept_bucket(&id)? else { continue };
            let Some(deletion) = self.last_deletion(&id)? else { continue };
            let counts = self.own_files(&bucket)?;
            let conf = KeptFolder::of(&self.root, &id).conf().ok();
            let described = api::DeletedBucket {
                id: id.to_string(),
                origin: BucketName::new(bucket.record.name.as_str())?,
                deleted: api::time_of(deletion.time_us),
                until: Versions::of(self).kept_until_us(&id, &deletion).map(api::time_of),
                files: counts.files,
                bytes: counts.bytes,
                versions_bytes: Versions::of(self).packs(&id).map_or(0, |packs| packs.bytes()),
                home: Cluster::of(self).other_node(&bucket.record.owner),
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
    pub(crate) fn undelete(&self, wanted: &str, new_name: Option<BucketName>) -> Result<api::Undeleted> {
        Cluster::of(self).have_newest()?;
        let unfinished = BucketName::new(wanted).ok().filter(|name| new_name.is_none() && self.awaits_refill(name));
        let name = match unfinished {
            Some(name) => name,
            None => self.reopen(self.deleted_buckets()?.last(wanted)?, new_name)?,
        };
        if self.awaits_refill(&name) {
            self.refill_from_versions(&name)?;
        } else {
            Copies::of(self).wait_until_writable(&name)?;
        }
        let conf = self.conf(&name)?;
        let former_mountpoint = WantedMounts::of(self).former_place(&name);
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
        Cluster::of(self).prepare_undeletion()?;
        let name = new_name.unwrap_or_else(|| listed.origin.clone());

        let _one_at_a_time = self.lifecycle.lock();
        let id = self.still_kept(listed)?.id;
        self.check_name_is_free(&name, &id)?;
        let folder = KeptFolder::of(&self.root, &id);
        if !folder.exists() {
            self.check_files_are_kept(&self.still_kept(listed)?)?;
            Copies::of(self).mark_for_refill(&id)?;
            folder.make_empty(&name, &id)?;
        }
        self.check_place_is_free(&folder)?;

        Versions::of(self).without_jobs(&id, || {
            // Its days may have ended in the meantime.
            self.still_kept(listed)?;
            self.state_undeletion(id, &name)?;
            self.bring_back(&id, &name)
        })?;
        Versions::of(self).undeleted(&id)?;
        Ok(name)
    }

    fn check_name_is_free(&self, name: &BucketName, id: &BucketId) -> Result<()> {
        let hint = format!("choose another name: wizefs bucket undelete {} --as NAME", short(&id.to_string()));
        if self.ledger.bucket_named(name.as_str())?.is_some() {
            return Err(Error::new(Kind::BucketExists, format!("another bucket is called {name} now")).hint(hint));
        }
        self.check_folder_is_free(name).map_err(|error| error.hint(hint))
    }

    /// Refuse while another bucket has the adopted folder of a deleted one, or its task.
    fn check_place_is_free(&self, folder: &KeptFolder) -> Result<()> {
        let conf = folder.conf()?;
        if let Some(other) = conf.role.and_then(|role| self.bucket_for(role)) {
            let error = Error::new(Kind::BucketExists, format!("{other} has the messages of this machine now"));
            return Err(error.hint(format!("delete it first: wizefs delete {other}")));
        }
        if conf.adopted {
            let apart = backing::apart(&conf.originpath, &self.root, &self.backings());
            apart.map_err(|error| {
                error.hint("a folder belongs to one bucket at a time, so delete the other one first")
            })?;
        }
        Ok(())
    }

    fn state_undeletion(&self, id: BucketId, name: &BucketName) -> Result<()> {
        let label = Label::new(name.as_str()).map_err(|e| Error::new(Kind::BucketName, e.to_string()))?;
        self.state_on_ledger(Statement::UndeleteBucket { bucket: id, name: label })?;
        if Cluster::of(self).has_others() { self.seal() } else { self.seal_or_keep() }?;
        match self.ledger.bucket(&id)? {
            Some(bucket) if !bucket.record.closed => Ok(()),
            _ => Err(membership::taken(name, "another node")),
        }
    }

    fn before_deletion(&self, id: &BucketId) -> Result<When> {
        let deletion = self.last_deletion(id)?.map(|deletion| deletion.txid.to_string()).unwrap_or_default();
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
        if Archives::of(self).was_stored(&bucket.id)? {
            let error =
                Error::new(Kind::NotKept, format!("{name} has a passphrase, and only the backup has its archive"));
            let before = self.before_deletion(&bucket.id)?;
            return Err(
                error.hint(format!("to get it: wizefs offsite rescue RECOVERY-FILE {name} --at {before} --to DIR"))
            );
        }

        let is_kept = |(size, blake3): (u64, [u8; 32])| {
            size == 0 || Versions::of(self).is_kept(&bucket.id, size, &blake3) == Ok(true)
        };
        let mut lacking = Vec::new();
        let visited = self.ledger.entries(&bucket.id, &mut |path, entry| {
            if !entry.hashed().is_none_or(is_kept) {
                lacking.push((path.clone(), entry.clone()));
            }
            ControlFlow::Continue(())
        });
        visited?;

        let lacking = Exclusions::of(self, &bucket.id)?.included(self, lacking)?;
        if lacking.is_empty() {
            return Ok(());
        }
        let files = count(lacking.len() as u64, "file");
        let error = Error::new(Kind::NotKept, format!("the folder of {name} is gone, and its versions lack {files}"));
        Err(error.hint(format!("{} --force", self.restoring_hint(bucket)?)))
    }

    /// Whether a bucket of this machine still needs files from its versions, and no worker makes them.
    fn awaits_refill(&self, name: &BucketName) -> bool {
        let copies = Copies::of(self);
        let has_worker = self.role != Role::Command && self.ledger.nodes().is_some();
        let needs_files =
            |conf: BucketConf| Ok::<bool, Error>(copies.home_of(&conf)?.is_none() && copies.needs_refill(&conf)?);
        !has_worker && self.conf(name).and_then(needs_files).unwrap_or(false)
    }

    fn refill_from_versions(&self, name: &BucketName) -> Result<()> {
        let conf = self.conf(name)?;
        let problems = Copies::of(self).refill(&conf)?;
        if let Some((_, first)) = problems.first() {
            let lines = Vec::from_iter(problems.iter().map(|(path, error)| format!("{path}: {error}")));
            let error = Error::new(first.kind, format!("{name} lacks files, and is read-only: {}", listed(&lines)));
            return Err(error.hint(format!("when that is put right, wizefs bucket undelete {name} continues")));
        }
        Copies::of(self).end_refill(&conf, true)?;
        Versions::of(self).changed(&bucket_id(&conf)?);
        Ok(())
    }

    /// Erase the folder and the versions of the deleted bucket with this name or id. `force` goes on without a majority.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::Usage`] if several have the name; [`Kind::Refused`] under a hold; [`Kind::NotFinal`].
    pub(crate) fn erase_deleted(&self, wanted: &str, force: bool) -> Result<api::Warned<api::BucketErased>> {
        self.ledger.prepare_erasure()?;
        let listed = self.deleted_buckets()?.only(wanted)?.clone();
        let warnings = Roles::of(self).check(Step::Erase(&self.still_kept(&listed)?.id), force)?;

        let _one_at_a_time = self.lifecycle.lock();
        let bucket = self.still_kept(&listed)?;
        Holds::of(self).refuse(&bucket.id)?;
        let elsewhere = Versions::of(self).stays_elsewhere(&bucket)?;
        PastMounts::of(self).end_all(&bucket.id)?;
        let erased = Versions::of(self).erase_deleted(&bucket.id);
        // Its files go even if its packs cannot be read.
        self.erase_folder(&bucket.id).and(erased)?;

        let reply = api::BucketErased { v: api::V, bucket: listed.origin, id: listed.id };
        Ok(api::Warned::new(reply, warnings).listing(elsewhere))
    }

    /// Refuse to erase a transaction of a bucket that can still be undeleted. Its folder may have that file.
    pub(in crate::node) fn refuse_while_undeletable(&self, id: &BucketId) -> Result<()> {
        let Some(bucket) = self.undeletable_bucket(id)? else { return Ok(()) };
        let error = Error::new(Kind::Refused, format!("the deleted {} is still kept whole", bucket.record.name));
        Err(error.hint(format!("undelete it first, or erase it: wizefs bucket erase {}", short(&id.to_string()))))
    }
}
