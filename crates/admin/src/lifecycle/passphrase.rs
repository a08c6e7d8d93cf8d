//! Changes the passphrase of an encrypted bucket.

use super::Lifecycle;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_storage::catalog::conf::bucket_id;

impl Lifecycle {
    /// Change the passphrase of an encrypted bucket. No file is encrypted again.
    ///
    /// # Errors
    /// [`Kind::Unsupported`] if it is not encrypted; as `Mounts::mount` for a wrong passphrase; the recovery file is not its own.
    pub fn change_passphrase(&self, name: &BucketName, request: &api::NewPassphrase) -> Result<api::PassphraseChanged> {
        let _one_at_a_time = self.catalog.lifecycle.lock();
        let conf = self.buckets.encrypted_conf(name)?;
        if let Some(home) = self.catalog.home_of(&conf)? {
            let error = Error::new(Kind::Refused, format!("{name} is a copy: its home is {home}"));
            return Err(error.hint(format!("run it there: wizefs bucket passwd {name}")));
        }
        if self.agreement.links().is_set_back() || self.catalog.is_behind(&bucket_id(&conf)?)? {
            let error = Error::new(Kind::Busy, format!("{name} is not up to date on this machine yet"));
            return Err(error.hint("start the other machines, and try again"));
        }
        // Otherwise only one of the two key files would change.
        if self.ledger.space_for_change() != wizefs_ledger::Space::Ample {
            return Err(Error::new(Kind::NoSpace, "the passphrase is not changed, because the disk is full"));
        }
        let was_open = self.buckets.open.lock().contains_key(name);
        let key = match (self.buckets.recovered(&conf, request)?, &request.old) {
            (Some(key), _) => key,
            // Asked for also while it is unlocked: who finds an open terminal is not its owner.
            (None, Some(old)) => self.buckets.open_key_file(&conf, old)?.key,
            (None, None) => return Err(Error::new(Kind::Passphrase, "the old passphrase is missing")),
        };
        let changed = self.buckets.keep_key(&conf, key, &request.new).and_then(|()| {
            let bucket = self.buckets.bucket(name)?;
            self.buckets.restore_key_file(&conf, &bucket)
        });
        if !was_open {
            self.buckets.lock_again(name);
        }
        changed?;
        self.chain.seal_or_keep()?;
        self.versions.erase_key_files(&bucket_id(&conf)?)?;
        Ok(api::PassphraseChanged { v: api::V, bucket: name.clone() })
    }
}
