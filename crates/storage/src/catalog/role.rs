//! Whether this machine is the home of a bucket, keeps a copy of it, or is a home that is behind the chain.

use super::Catalog;
use super::conf::bucket_id;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_datadir::registry::BucketConf;
use wizefs_datadir::root::rows::{self, Base, SET_BACK as ROW, bucket_key};
use wizefs_ledger::{Bucket, BucketId};

impl Catalog {
    /// Get the number and name of a bucket's home, if that is another node.
    pub fn home_elsewhere(&self, name: &BucketName) -> Result<Option<(u64, String)>> {
        let Some(bucket) = self.ledger.bucket_named(name.as_str())? else {
            return Ok(None);
        };
        let nodes = self.ledger.nodes().unwrap_or_default();
        let home = nodes.of(&bucket.record.owner).filter(|home| home.wallet != *self.ledger.own().public());
        Ok(home.map(|home| (home.number, home.name.to_string())))
    }

    /// Whether this machine was set back, and has got blocks since then whose files it has not fetched yet.
    pub fn has_outdated_files(&self) -> Result<bool> {
        Ok(self.set_back_as()?.is_some_and(|(_, height)| height < self.ledger.tip().header.height))
    }

    pub fn set_back_as(&self) -> Result<Option<(u64, u64)>> {
        let row = self.ledger.local(ROW)?;
        let numbers = row.as_deref().and_then(|row| Some((row.first_chunk()?, row.last_chunk()?)));
        Ok(numbers.map(|(number, height)| (u64::from_be_bytes(*number), u64::from_be_bytes(*height))))
    }

    /// Whether this machine has a folder for a bucket. An earlier bucket of the same name does not count.
    pub fn has_files_of(&self, bucket: &Bucket) -> bool {
        let conf = BucketName::new(bucket.record.name.as_str()).and_then(|name| self.conf(&name));
        conf.is_ok_and(|conf| conf.id == bucket.id.to_string())
    }

    pub fn bucket_by_id(&self, id: &BucketId) -> Result<(BucketName, Bucket)> {
        let bucket = self.ledger.bucket(id)?;
        let bucket = bucket.ok_or_else(|| Error::new(Kind::BucketUnknown, "there is no such bucket"))?;
        Ok((BucketName::new(bucket.record.name.as_str())?, bucket))
    }

    /// Whether a bucket is changed only from the chain, because it is a copy or behind.
    pub(crate) fn follows(&self, conf: &BucketConf) -> Result<bool> {
        Ok(self.home_of(conf)?.is_some() || self.is_behind(&bucket_id(conf)?)?)
    }

    /// Get the name of a bucket's home, if that is another node.
    pub fn home_of(&self, conf: &BucketConf) -> Result<Option<String>> {
        // A node that is alone has no copies.
        if self.ledger.nodes().is_none() {
            return Ok(None);
        }
        let known = self.ledger.bucket(&bucket_id(conf)?)?;
        Ok(known.and_then(|known| self.members.other_node(&known.record.owner)))
    }

    /// Whether a bucket of this node must get files from the others before it is changed.
    pub fn is_behind(&self, bucket: &BucketId) -> Result<bool> {
        Ok(self.is_copy(bucket)? || self.was_set_back(bucket)? || self.base(bucket)?.is_some())
    }

    /// Whether this is a restored home whose ledger is ahead of its files.
    pub fn awaits_newer_files(&self, id: &BucketId) -> Result<bool> {
        let is_outdated = self.has_outdated_files()? || self.was_set_back(id)?;
        Ok(is_outdated && !self.is_copy(id)?)
    }

    /// Refuse to judge the files of a restored home before it fetches the newer ones. Each of those would look like damage.
    pub fn expect_comparable(&self, name: &BucketName, id: &BucketId) -> Result<()> {
        if self.awaits_newer_files(id)? {
            let error = Error::new(Kind::Busy, format!("{name} is from a backup, and has not got its newer files yet"));
            return Err(error.hint("try again later; wizefs problems says what it waits for"));
        }
        Ok(())
    }

    pub fn was_set_back(&self, bucket: &BucketId) -> Result<bool> {
        // A node that is alone cannot have been set back without losing its history, too.
        let has_nodes = self.ledger.nodes().is_some();
        Ok(has_nodes && self.ledger.local(&rows::behind(bucket))?.is_some())
    }

    /// Whether this node numbers the changes of a bucket, or did so until another node became its home.
    pub fn was_home(&self, bucket: &BucketId) -> Result<bool> {
        Ok(self.ledger.local(&bucket_key(bucket, b'#', &[]))?.is_some())
    }

    pub fn is_unchecked(&self, id: &BucketId) -> Result<bool> {
        Ok(self.ledger.local(&bucket_key(id, UNCHECKED, &[]))?.is_some())
    }

    pub fn base(&self, id: &BucketId) -> Result<Option<Base>> {
        let row = self.ledger.local(&Base::key(id))?;
        Ok(row.and_then(|row| borsh::from_slice(&row).ok()))
    }

    /// Whether this node has only a copy of the bucket.
    pub fn is_copy(&self, id: &BucketId) -> Result<bool> {
        Ok(self.ledger.local(&rows::seen(id))?.is_some())
    }
}

/// Row of a home that has given up fetching its files, until a check has compared all of them.
pub const UNCHECKED: u8 = b'l';
