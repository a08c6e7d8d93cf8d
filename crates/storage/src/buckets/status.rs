//! The state of each bucket, for `list` and `status`.

use super::OpenBuckets;
use crate::catalog::conf::bucket_id;
use wizefs_api as api;
use wizefs_api::error::{Kind, Result};
use wizefs_api::name::BucketName;

impl OpenBuckets {
    /// Whether a bucket of that name exists, and whether it is mounted.
    pub fn bucket_state(&self, name: &BucketName) -> (bool, bool) {
        let created = self.catalog.registry.lock().contains(name);
        (created, created && self.mount_state(name).0 == api::MountState::Mounted)
    }

    /// All buckets with their state.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub fn buckets(&self) -> Result<Vec<api::BucketStatus>> {
        let all = self.catalog.bucket_names().into_iter().map(|name| self.bucket_status(&name));
        all.filter(|found| !matches!(found, Err(error) if error.kind == Kind::BucketUnknown)).collect()
    }

    /// One bucket with its state.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; as [`OpenBuckets::buckets`].
    pub fn bucket_status(&self, name: &BucketName) -> Result<api::BucketStatus> {
        let (conf, problem) = self.catalog.conf_or_known(name)?;
        let (state, mountpoint) = self.visible_mount_state(name);
        let counts = match bucket_id(&conf) {
            Ok(id) => match self.ledger.bucket(&id)? {
                Some(bucket) => self.own_files(&bucket)?,
                None => wizefs_ledger::Counts::default(),
            },
            Err(_) => wizefs_ledger::Counts::default(),
        };
        let api::Findings { checked, checking, .. } = self.findings(name);
        Ok(api::BucketStatus {
            origin: name.clone(),
            kind: conf.kind()?,
            state,
            mountpoint,
            files: counts.files,
            bytes: counts.bytes,
            home: if problem.is_none() { self.catalog.home_of(&conf)? } else { None },
            locked: self.is_locked(&conf)?,
            problem: problem.map(|error| error.message),
            importing: self.catalog.importing(&conf),
            checking,
            checked,
            versions: None,
            snapshot: None,
            hashing: Vec::new(),
        })
    }
}
