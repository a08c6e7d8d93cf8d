//! The description of a bucket: its `wizefs.conf` or, if that is damaged, what `wizedb.conf` and the ledger know.
//!
//! A damaged file must not affect other buckets or prevent the node from starting. It is never overwritten. When somebody moves
//! it away, wizefs writes a new one.

use super::Catalog;
use std::collections::BTreeMap;
use std::path::PathBuf;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, BucketRole};
use wizefs_datadir::registry::BucketConf;
use wizefs_ledger::BucketId;

/// Whether wizefs would give this name to a bucket of mail.
pub(crate) fn has_mail_name(name: &BucketName) -> bool {
    matches!(name.as_str().trim_end_matches(|c: char| c.is_ascii_digit() || c == '-'), "messages" | "boxes")
}

impl Catalog {
    /// The description of a bucket. If its `wizefs.conf` is missing, it is written again.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::ConfigOpen`] or [`Kind::ConfigParse`] for a damaged `wizefs.conf`.
    pub fn conf(&self, name: &BucketName) -> Result<BucketConf> {
        match self.conf_or_known(name)? {
            (conf, None) => Ok(conf),
            (conf, Some(_)) if self.registry.lock().lacks_conf(name) && bucket_id(&conf).is_ok() => {
                tracing::warn!(bucket = %name, "wizefs.conf is missing, and is written again");
                self.registry.lock().put_bucket(&conf)?;
                Ok(conf)
            }
            (_, Some(error)) => Err(error),
        }
    }

    /// The description of a bucket, and the problem with its `wizefs.conf`, if there is one.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; the ledger cannot be read.
    pub fn conf_or_known(&self, name: &BucketName) -> Result<(BucketConf, Option<Error>)> {
        // A separate statement, so that the lock of the registry is released before the ledger is asked.
        let written = self.registry.lock().bucket(name).and_then(|conf| conf.kind().map(|_known| conf));
        let error = match written {
            Ok(conf) => return Ok((conf, None)),
            Err(error) if matches!(error.kind, Kind::ConfigOpen | Kind::ConfigParse) => error,
            Err(error) if error.kind == Kind::BucketUnknown => return Err(self.naming_home(name, error)),
            Err(error) => return Err(error),
        };
        let on_ledger = self.ledger.bucket_named(name.as_str())?;
        let id = on_ledger.map(|bucket| bucket.id.to_string()).unwrap_or_default();
        match self.registry.lock().known(name, id) {
            Some(conf) => {
                let hint = "move the file away, and wizefs writes it again from wizedb.conf";
                Ok((conf, Some(error.hint(hint))))
            }
            None => Err(error),
        }
    }

    /// All buckets with their backings.
    pub fn backings(&self) -> Vec<(BucketName, PathBuf)> {
        let registry = self.registry.lock();
        registry.names().filter_map(|name| Some((name.clone(), registry.backing(name)?))).collect()
    }

    /// The backing of the bucket with this id.
    pub(crate) fn backing_of(&self, id: &BucketId) -> Result<Option<PathBuf>> {
        let Some(bucket) = self.ledger.bucket(id)? else { return Ok(None) };
        let name = BucketName::new(bucket.record.name.as_str())?;
        Ok(self.registry.lock().backing(&name))
    }

    /// Look at the descriptions of all buckets. `look` must not call the node, because the registry is locked.
    pub fn with_confs<T>(&self, look: impl FnOnce(&BTreeMap<BucketName, BucketConf>) -> T) -> T {
        look(self.registry.lock().confs())
    }

    /// Change the description of a bucket. Nothing is stored if `change` fails.
    pub fn update_conf<T>(&self, name: &BucketName, change: impl FnOnce(&mut BucketConf) -> Result<T>) -> Result<T> {
        let _one_at_a_time = self.lifecycle.lock();
        let mut conf = self.conf(name)?;
        let changed = change(&mut conf)?;
        self.registry.lock().put_bucket(&conf)?;
        Ok(changed)
    }

    /// Whether a bucket has the messages or boxes of an owner. A copy is known only by its name, and so is one that is about to get its role.
    pub fn is_mail(&self, name: &BucketName) -> bool {
        let awaits_role = || self.bucket_for(BucketRole::Messages).is_none() && self.root.sealing_key().exists();
        let is_copy = || !matches!(self.home_elsewhere(name), Ok(None));
        self.with_confs(|all| all.get(name).is_some_and(|conf| conf.role.is_some()))
            || has_mail_name(name) && (is_copy() || awaits_role())
    }

    /// As [`Catalog::is_mail`], for a bucket of the ledger. A deleted one is known only by its name, too.
    pub(crate) fn was_mail(&self, bucket: &wizefs_ledger::Bucket) -> bool {
        let Ok(name) = BucketName::new(bucket.record.name.as_str()) else { return false };
        if bucket.record.closed { has_mail_name(&name) } else { self.is_mail(&name) }
    }

    /// Whether commands replace and remove the files of a bucket as a part of their work: it has mail, or a site.
    pub fn is_filled_by_wizefs(&self, name: &BucketName) -> bool {
        self.with_confs(|all| all.get(name).is_some_and(|conf| conf.role.is_some() || conf.site.is_some()))
    }

    /// The bucket with this role, if there is one.
    pub fn bucket_for(&self, role: BucketRole) -> Option<BucketName> {
        self.with_confs(|confs| confs.iter().rfind(|(_, conf)| conf.role == Some(role)).map(|(name, _)| name.clone()))
    }

    /// Add to the error about a bucket that is not here where it is, if another machine has it.
    fn naming_home(&self, name: &BucketName, error: Error) -> Error {
        match self.members.has_others().then(|| self.home_elsewhere(name)) {
            Some(Ok(Some((_, home)))) => {
                let error =
                    Error::new(error.kind, format!("{name} is a bucket of {home}, and this machine has no copy"));
                let known = self.ledger.bucket_named(name.as_str()).ok().flatten();
                let is_zip = known.is_some_and(|bucket| bucket.record.kind == wizefs_ledger::BucketKind::Zip);
                error.hint(match is_zip {
                    true => {
                        format!("if it has a passphrase, use it on {home}. Otherwise wizefs mount {name} makes a copy")
                    }
                    false => format!("wizefs mount {name} makes one"),
                })
            }
            _ => error,
        }
    }

    /// Refuse to let another machine read or change the messages of this one, or the members of an archive with a passphrase.
    pub fn refuse_private(&self, name: &BucketName) -> Result<()> {
        if self.with_confs(|confs| confs.get(name).is_some_and(|conf| conf.passfile.is_some())) {
            return Err(archive_stays_home(name));
        }
        if self.bucket_for(BucketRole::Messages).as_ref() != Some(name) {
            return Ok(());
        }
        let error = Error::new(Kind::Refused, format!("{name} has the private messages of one machine"));
        Err(error.hint("other machines keep copies of it only if it is encrypted"))
    }

    /// Refuse copies of the messages or of such an archive on other machines, unless they are encrypted.
    pub fn refuse_readable_copy(&self, name: &BucketName) -> Result<()> {
        let known = self.ledger.bucket_named(name.as_str())?;
        match known {
            Some(known) if self.is_encrypted(&known.id)? => Ok(()),
            _ => self.refuse_private(name),
        }
    }
}

/// A copy of an archive is a folder, which would not have the passphrase.
pub fn archive_stays_home(name: &BucketName) -> Error {
    let text = format!("{name} is an archive with a passphrase, so only its home has its files");
    Error::new(Kind::Refused, text).hint(format!(
        "a backup stores the archive as it is. If copies are expected, run on its home: wizefs bucket copies {name} 1"
    ))
}

/// The bucket's id.
///
/// # Errors
/// [`Kind::ConfigParse`].
pub fn bucket_id(conf: &BucketConf) -> Result<BucketId> {
    let bytes = api::unhex(&conf.id).ok_or_else(|| {
        Error::new(Kind::ConfigParse, format!("wizefs.conf of {} has no valid bucket id", conf.origin))
    })?;
    Ok(wizefs_ledger::Hash(bytes))
}
