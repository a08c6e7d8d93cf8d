//! The state of the node and of one bucket, for `status` and `check`.

use super::Inspector;
use wizefs_api as api;
use wizefs_api::error::Result;
use wizefs_api::name::BucketName;
use wizefs_datadir::registry::BucketConf;
use wizefs_storage::buckets::snapshots;
use wizefs_storage::catalog::backing;
use wizefs_storage::catalog::conf::bucket_id;
use wizefs_storage::run_mode::RunMode;

impl Inspector {
    /// Why the node accepts no writes, does not answer the kernel, or makes nothing final. `None` if it works.
    pub fn problem(&self) -> Option<String> {
        let first = super::blockers(self).into_iter().next().or_else(|| self.agreement.stall())?;
        Some(first.message)
    }

    /// The node at a glance, without what [`Inspector::full_status`] and the features add.
    ///
    /// # Errors
    /// The ledger or a bucket's configuration cannot be read.
    pub fn status(&self) -> Result<api::Status> {
        let running = self.run_mode != RunMode::Command;
        let tip = self.ledger.tip();
        let (buckets, witnessed) = (self.buckets.buckets()?, self.log.last_witnessed()?);
        let head_time = i64::try_from(tip.header.time_us).ok().map(api::time);
        // Skip buckets that are being reopened.
        let open = self.buckets.open_buckets();
        let unsettled = open.iter().filter_map(|bucket| Some(bucket.fs_at_once()?.unsettled())).sum();
        let listeners = self.live_config.listeners();
        Ok(api::Status {
            v: api::V,
            node: api::NodeStatus {
                running,
                pid: running.then(std::process::id),
                version: env!("CARGO_PKG_VERSION").to_owned(),
                rest: listeners.rest.map(|address| address.to_string()),
                grpc: listeners.grpc.map(|address| address.to_string()),
                chain: listeners.chain.map(|address| address.to_string()),
                keys: listeners.keys.map(|address| address.to_string()),
                sites: listeners.sites.map(|address| address.to_string()),
                tls: listeners.fingerprint,
                token: listeners.token,
                since: running.then(|| jiff::Timestamp::try_from(self.runner.since()).unwrap_or_default().to_string()),
                problem: self.problem(),
            },
            ledger: api::LedgerStatus {
                chain: self.ledger.chain_id().to_string(),
                vkey: self.ledger.vkey(),
                height: tip.header.height,
                head: tip.hash().to_string(),
                head_time,
                transactions: self.ledger.size(),
                witnessed: witnessed.as_ref().map(|last| last.size),
                witnessed_root: witnessed.as_ref().and_then(|last| last.root.clone()),
                witnessed_time: witnessed.and_then(|last| last.time),
                pending: self.ledger.pending().count(),
                unsettled,
            },
            buckets,
            nodes: self.agreement.nodes().nodes,
            requests: self.mounts.requests(),
            not_recording: Vec::new(),
            witnesses: Vec::new(),
            shard: None,
            offsite: None,
            problems: None,
        })
    }

    /// Check structure and mount state, without reading file contents.
    ///
    /// # Errors
    /// `Kind::BucketUnknown`, and configuration that cannot be read.
    pub fn check(&self, name: &BucketName) -> Result<api::Checked> {
        let status = self.buckets.bucket_status(name)?;
        let (conf, damage) = self.catalog.conf_or_known(name)?;
        let mut problems: Vec<String> = self.flaws(&status)?.into_iter().map(|flaw| flaw.message).collect();
        if let (Some(first), Some(hint)) = (problems.first_mut(), damage.and_then(|error| error.hint)) {
            *first += &format!(": {hint}");
        }
        if !self.buckets.is_in_place(&conf) && !backing::is_there(&conf)? {
            problems.push(format!("the backing {} is missing", conf.originpath.display()));
        } else if let Some(problem) = super::inspect_identity(&self.buckets, &conf) {
            problems.push(problem.message);
        }
        problems.extend(super::blockers(self).into_iter().take(1).map(|problem| problem.message));
        let days_after_deletion = self.versions.days_after_deletion(&bucket_id(&conf)?);
        let BucketConf { originpath: backing, adopted, .. } = conf;
        Ok(api::Checked {
            v: api::V,
            ok: problems.is_empty(),
            bucket: status,
            backing,
            adopted,
            days_after_deletion,
            problems,
        })
    }

    /// The status of the node, with what it does not record.
    ///
    /// # Errors
    /// As [`Inspector::status`].
    pub fn full_status(&self) -> Result<api::Status> {
        let mut status = self.status()?;
        status.not_recording = self.mounts.all_not_recording(&status.buckets);
        for bucket in &mut status.buckets {
            bucket.versions = self.retention.state(&bucket.origin).ok();
            // A ledger that cannot be read is a problem of its own.
            bucket.snapshot =
                snapshots::latest_of(&self.buckets, Some(&bucket.origin), u64::MAX).unwrap_or_default().pop();
            // So is a backing that cannot be read.
            bucket.hashing = snapshots::delaying_files(&self.buckets, &bucket.origin).unwrap_or_default();
        }
        Ok(status)
    }
}
